/* slow_machine.c - preloaded into a node (LD_PRELOAD), runs it in slow motion, so that many
 * saturated nodes fit on a few cores. final/bench/scale_out.py compiles it and sets SLOWDOWN.
 *
 * The event loop sleeps until each iteration has taken SLOWDOWN times its CPU time. The node's
 * clocks slow down by the same factor, so its heartbeats and timeouts keep their proportion to its
 * work. A sync takes at least SYNC_NS on those clocks.
 *
 * The file $SLOW_FROM has a 64-bit time for each clock ID, from which that clock is slow. While it
 * holds zeros, the node runs at full speed. */
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#ifndef SLOWDOWN
#define SLOWDOWN 1
#endif
#define MS INT64_C(1000000)
#define SECOND (1000 * MS)
#define SYNC_NS (MS / 2)
#define CREDIT_MAX_NS (10 * MS) /* a loop that had to wait for a core may catch up by so much */
enum { CLOCKS = CLOCK_BOOTTIME + 1 };

static const volatile int64_t *slow_from_ns;
static int (*real_clock_gettime)(clockid_t, struct timespec *);
static thread_local bool is_loop;

__attribute__((constructor)) static void set_up(void) {
    const char *path = getenv("SLOW_FROM");
    int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    slow_from_ns = mmap(NULL, CLOCKS * sizeof(int64_t), PROT_READ, MAP_SHARED, file, 0);
    if (slow_from_ns == MAP_FAILED) abort();
    is_loop = true; /* the main thread */
}

static struct timespec timespec_of(int64_t time_ns) {
    return (struct timespec){time_ns / SECOND, time_ns % SECOND};
}

static int64_t real_ns(clockid_t clock) {
    struct timespec now;
    real_clock_gettime(clock, &now);
    return now.tv_sec * SECOND + now.tv_nsec;
}

static bool is_slow(clockid_t clock) {
    return clock >= 0 && clock < CLOCKS && slow_from_ns[clock] != 0;
}

static void sleep_until(int64_t end_ns) {
    struct timespec end = timespec_of(end_ns);
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL);
}

/* Other threads pass absolute deadlines to the kernel, so for them only env_now_ns is slow. */
int clock_gettime(clockid_t clock, struct timespec *out) {
    if (slow_from_ns == NULL) return (int)syscall(SYS_clock_gettime, clock, out);
    if (!is_slow(clock) || (!is_loop && clock != CLOCK_BOOTTIME))
        return real_clock_gettime(clock, out);
    int64_t now_ns = real_ns(clock), from_ns = slow_from_ns[clock];
    *out = timespec_of(now_ns < from_ns ? now_ns : from_ns + (now_ns - from_ns) / SLOWDOWN);
    return 0;
}

int fdatasync(int file) {
    int64_t began_ns = real_ns(CLOCK_MONOTONIC);
    int result = (int)syscall(SYS_fdatasync, file);
    if (is_slow(CLOCK_MONOTONIC)) sleep_until(began_ns + SLOWDOWN * SYNC_NS);
    return result;
}

/* Stretches the iteration that began at `began_ns`. Returns the milliseconds that it slept. */
static int finish_iteration(int64_t began_ns) {
    static int64_t last_cpu_ns, credit_ns;
    int64_t work_ns = last_cpu_ns ? real_ns(CLOCK_THREAD_CPUTIME_ID) - last_cpu_ns : 0;
    int64_t end_ns = began_ns + SLOWDOWN * work_ns - credit_ns;
    int64_t before_ns = real_ns(CLOCK_MONOTONIC);
    if (before_ns < end_ns) sleep_until(end_ns);
    int64_t after_ns = real_ns(CLOCK_MONOTONIC);
    credit_ns = after_ns - end_ns < CREDIT_MAX_NS ? after_ns - end_ns : CREDIT_MAX_NS;
    last_cpu_ns = real_ns(CLOCK_THREAD_CPUTIME_ID);
    return (int)((after_ns - before_ns) / MS);
}

int epoll_pwait(int poll, struct epoll_event *events, int count, int timeout_ms,
                const sigset_t *mask) {
    static thread_local int64_t began_ns;
    if (is_loop && is_slow(CLOCK_MONOTONIC)) {
        int remaining_ms = SLOWDOWN * timeout_ms - finish_iteration(began_ns);
        if (timeout_ms > 0) timeout_ms = remaining_ms > 0 ? remaining_ms : 0;
    }
    int result = (int)syscall(SYS_epoll_pwait, poll, events, count, timeout_ms, mask, NSIG / 8);
    began_ns = real_ns(CLOCK_MONOTONIC);
    return result;
}

/* Before version 1.45, libuv calls this one. */
int epoll_wait(int poll, struct epoll_event *events, int count, int timeout_ms) {
    return epoll_pwait(poll, events, count, timeout_ms, NULL);
}
