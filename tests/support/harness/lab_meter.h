/* lab_meter.h - counts, limits and interrupts the steps of a lab's module.
 *
 * `make lab` compiles the module with -fsanitize-coverage=trace-pc, which inserts a call into every
 * basic block. Such a block is a step; lab_hooks.h adds steps for copies. */
#ifndef CAIRN_LAB_METER_H
#define CAIRN_LAB_METER_H

#include <stddef.h>
#include <stdint.h>

enum { LAB_SMALL_CASE_STEPS = 3000000 };

uint64_t lab_steps(void);
/* Fails the test, with a stack trace, if the module takes so many further steps. */
void lab_allow(uint64_t steps);
/* Fails the test with a message and a stack trace. */
[[noreturn]] __attribute__((format(printf, 1, 2))) void lab_stop(const char *format, ...);
/* The same without a trace, for a sum that exceeds its limit: the line that happens to be running
 * need not be the cause. */
[[noreturn]] __attribute__((format(printf, 1, 2))) void lab_stop_for_cost(const char *format, ...);
/* Runs `handler` between any two steps, except those of its own calls. NULL ends that. */
void lab_interrupt(void (*handler)(void *arg), void *arg);
/* For a handler that acts now: remembers the last atomic access of the interrupted code. */
void lab_mark_switch(void);
/* Adds that access, if there is one since lab_interrupt, to the input that a failure shows. */
void lab_note_switch(void);

/* These need AddressSanitizer. Without it, the first returns 0 and the second does nothing. */
size_t lab_heap_bytes(void);
void lab_check_leaks(void);

/* A workload runs at the small size and then at the large one, with the same measurements in the
 * same order. `unit` says what the sizes count. */
void lab_at_two_sizes(void (*workload)(unsigned size), unsigned small, unsigned large,
                      const char *unit);
/* Adds a row to the table of costs. At the large size, the count may be at most three times that at
 * the small size, plus `slack`. */
void lab_cost(const char *what, double count, double slack);
/* The same for the average steps of the operations between these two calls. It also has an absolute
 * limit. A slow module is stopped as soon as it exceeds either. */
void lab_measure_begin(const char *what, unsigned operations);
void lab_measure_end(void);

#endif
