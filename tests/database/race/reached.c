/* reached.c - appends the address of each function that runs on a worker to the file
 * $CAIRN_REACHED, for workers.py. The linker sends the calls of env_work_run here. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "env.h"

enum { FUNCTIONS_MAX = 256 };

void real_work_run(struct env_work *work) __asm__("__real_env_work_run");
void record_and_run(struct env_work *work) __asm__("__wrap_env_work_run");

/* The list is per thread, because a lock would order the workers and hide races between them. */
static bool is_new(uintptr_t address) {
    static thread_local uintptr_t seen[FUNCTIONS_MAX];
    static thread_local size_t count;
    for (size_t i = 0; i < count; i++)
        if (seen[i] == address) return false;
    assert(count < FUNCTIONS_MAX);
    seen[count++] = address;
    return true;
}

static void record(uintptr_t address) {
    const char *path = getenv("CAIRN_REACHED");
    FILE *file = path != NULL ? fopen(path, "a") : NULL;
    if (file == NULL) return;
    fprintf(file, "%" PRIxPTR "\n", address);
    fclose(file);
}

void record_and_run(struct env_work *work) {
    if (is_new((uintptr_t)work->run)) record((uintptr_t)work->run);
    real_work_run(work);
}
