/* crash.c - when the code under test crashes or loops, saves the trace and adds the call stack.
 * Nothing here is async-signal-safe, which is tolerable in a process that is about to die. */
#include <signal.h>
#include <stdio.h>
#include <unwind.h>

#include "invariants.h"

enum { FRAMES_MAX = 24 };

/* Addresses are relative to node_start, so they do not depend on where the program was loaded. */
static _Unwind_Reason_Code trace_frame(struct _Unwind_Context *context, void *arg) {
    unsigned *count = arg;
    int is_exact = 0;
    uintptr_t address = _Unwind_GetIPInfo(context, &is_exact);
    cluster_trace_active_node();
    trace_format("frame", 0, "%" PRIdPTR, (intptr_t)(address - !is_exact - (uintptr_t)node_start));
    /* A replay is compared with this trace only up to the first frame. */
    if (*count == 0) invariants_trace_states();
    fflush(NULL);
    return ++*count < FRAMES_MAX ? _URC_NO_REASON : _URC_END_OF_STACK;
}

static void on_signal(int number) {
    unsigned count = 0;
    signal(number, SIG_DFL);
    fflush(NULL);
    _Unwind_Backtrace(trace_frame, &count);
    raise(number);
}

bool crash_handlers_install(void) {
    static const int fatal[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL, SIGTRAP, SIGXCPU};
    static char stack[256 * 1024]; /* the stack that was in use may have overflowed */
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_ONSTACK}, old;
    if (sigaction(SIGSEGV, NULL, &old) != 0 || old.sa_handler != SIG_DFL) return false;
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof(stack)}, NULL);
    for (size_t i = 0; i < ARRAY_LEN(fatal); i++)
        sigaction(fatal[i], &action, NULL);
    return true;
}
