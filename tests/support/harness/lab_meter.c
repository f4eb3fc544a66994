/* lab_meter.c - the hooks that instrumented code calls, and the comparison of costs.
 * exercises/tool/grading/lab.py reads the lines that start with "cost:", "stopped:" and "too
 * costly:". */
#include "lab_meter.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>

#include "lab_hooks.h"
#include "property.h"

enum {
    BYTES_PER_STEP = 16,
    GROWTH_MAX = 3,
    SLACK_STEPS = 200,
    OPERATION_STEPS_MAX = 10000,
    UNMEASURED_STEPS = 100000000,
    COSTS_MAX = 16
};

static uint64_t steps, last_step = LAB_SMALL_CASE_STEPS;

struct access {
    const char *function, *file; /* NULL: none */
    int line;
};

static struct {
    void (*handler)(void *arg);
    void *arg;
    bool running;
    struct access latest, before_switch;
} interruption;

static struct {
    unsigned small, large, size;
    const char *unit;
    double at_small[COSTS_MAX];
    size_t next;
} costs;

static struct {
    const char *what; /* NULL: nothing is being measured */
    unsigned operations;
    uint64_t first_step;
    double limit;
} measure;

uint64_t lab_steps(void) { return steps; }
void lab_allow(uint64_t more) { last_step = steps + more; }

[[noreturn]] static void stop(const char *kind, const char *format, va_list arguments) {
    fprintf(stderr, "%s: ", kind);
    vfprintf(stderr, format, arguments);
    fputs("\n", stderr);
    abort();
}

void lab_stop(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    stop("stopped", format, arguments);
}

void lab_stop_for_cost(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    stop("too costly", format, arguments);
}

[[noreturn]] static void stop_at_limit(void) {
    if (!measure.what && costs.unit)
        lab_stop_for_cost("far too many steps with %u %s", costs.size, costs.unit);
    if (!measure.what) lab_stop("it does not end: an infinite loop, or far too many steps");
    if (costs.size == costs.large)
        fprintf(stderr, "too costly: %s: %.0f with %u %s\n", measure.what,
                costs.at_small[costs.next], costs.small, costs.unit);
    lab_stop_for_cost("%s: over the limit of %.0f with %u %s", measure.what, measure.limit,
                      costs.size, costs.unit);
}

void lab_interrupt(void (*handler)(void *arg), void *arg) {
    interruption.handler = handler;
    interruption.arg = arg;
    interruption.latest = interruption.before_switch = (struct access){0};
}

void lab_record_access(const char *function, const char *file, int line) {
    if (!interruption.running) interruption.latest = (struct access){function, file, line};
}

void lab_mark_switch(void) { interruption.before_switch = interruption.latest; }

void lab_note_switch(void) {
    struct access last = interruption.before_switch;
    if (last.file)
        note("the threads switch after the atomic access in %s, %s:%d", last.function, last.file,
             last.line);
}

void lab_interruption_point(void) {
    if (!interruption.handler || interruption.running) return;
    interruption.running = true;
    interruption.handler(interruption.arg);
    interruption.running = false;
}

void __sanitizer_cov_trace_pc(void);
void __sanitizer_cov_trace_pc(void) {
    if (++steps > last_step) stop_at_limit();
    if (interruption.handler) lab_interruption_point();
}

void *lab_copy(void *(*copy)(void *, const void *, size_t), void *to, const void *from,
               size_t size_bytes) {
    steps += size_bytes / BYTES_PER_STEP;
    if (steps > last_step) stop_at_limit();
    return copy(to, from, size_bytes);
}

size_t lab_heap_bytes(void) {
    size_t (*allocated)(void) = dlsym(RTLD_DEFAULT, "__sanitizer_get_current_allocated_bytes");
    return allocated ? allocated() : 0;
}

void lab_check_leaks(void) {
    void (*check)(void) = dlsym(RTLD_DEFAULT, "__lsan_do_leak_check");
    if (check) check();
}

void lab_at_two_sizes(void (*workload)(unsigned size), unsigned small, unsigned large,
                      const char *unit) {
    costs.small = small;
    costs.large = large;
    costs.unit = unit;
    for (int run = 0; run < 2; run++) {
        costs.size = run == 0 ? small : large;
        costs.next = 0;
        lab_allow(UNMEASURED_STEPS);
        workload(costs.size);
    }
    costs.unit = NULL;
}

void lab_cost(const char *what, double count, double slack) {
    assert_true(costs.next < COSTS_MAX);
    double *at_small = &costs.at_small[costs.next++];
    if (costs.size == costs.small) {
        *at_small = count;
        return;
    }
    double limit = GROWTH_MAX * *at_small + slack;
    if (count > limit)
        lab_stop_for_cost("%s: %.1f with %u %s, but %.1f with %u; the limit is %.1f", what,
                          *at_small, costs.small, costs.unit, count, costs.large, limit);
    printf("cost: %s\t%u %s\t%u %s\t%.1f\t%.1f\n", what, costs.small, costs.unit, costs.large,
           costs.unit, *at_small, count);
}

void lab_measure_begin(const char *what, unsigned operations) {
    assert_true(costs.next < COSTS_MAX);
    measure.what = what;
    measure.operations = operations;
    measure.first_step = steps;
    measure.limit = GROWTH_MAX * costs.at_small[costs.next] + SLACK_STEPS;
    if (costs.size == costs.small || measure.limit > OPERATION_STEPS_MAX)
        measure.limit = OPERATION_STEPS_MAX;
    lab_allow((uint64_t)(measure.limit * operations));
}

void lab_measure_end(void) {
    assert_holds(0, steps > measure.first_step, "the module is not instrumented: use make lab");
    lab_cost(measure.what, (double)(steps - measure.first_step) / measure.operations, SLACK_STEPS);
    measure.what = NULL;
    lab_allow(UNMEASURED_STEPS);
}
