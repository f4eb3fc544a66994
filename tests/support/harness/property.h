/* property.h - property tests: generated inputs, a model or stated property, and a shrunk failure.
 *
 *   PROPERTY_TEST("1.2", 3, table_agrees_with_an_array, 500) {
 *       struct table *table = table_new();
 *       for (size_t i = 0; draw_more(i, 30); i++) {
 *           struct slice key = draw_slice(3, "ab");
 *           note("table_put(table, %s)", quoted(key));
 *           ...
 *           assert_model(3, model.count, table_count(table));
 *       }
 *       table_free(table);
 *   }
 *
 * The body is one case. It takes all its input from the draw_ functions, and notes each call before
 * it makes it. It keeps no state between cases and frees what it allocates; harness_tmpdir starts
 * afresh in each case.
 *
 * The cases run in a child process. A case may therefore fail in any way (an assertion, a crash,
 * an infinite loop) and need not clean up if it does. Its draws are then shrunk, and the smallest
 * failing case runs again in the test's own process, where a debugger sees it. The failure shows
 * that case's notes. The seed comes from graded_seed, so a correct solution must pass every case
 * that can be drawn. */
#ifndef CAIRN_PROPERTY_H
#define CAIRN_PROPERTY_H

#include "harness.h"

/* Runs the body with `cases` random inputs. */
#define PROPERTY_TEST(step, invariant, name, cases)                                                \
    static void test_##name(void);                                                                 \
    static void cases_of_##name(void) { property_check(test_##name, (cases)); }                    \
    HARNESS_REGISTER(step, invariant, name, cases_of_##name, true)                                 \
    static void test_##name(void)

/* Runs the body with every possible sequence of draws, so keep their ranges small. */
#define EXHAUSTIVE_TEST(step, invariant, name) PROPERTY_TEST(step, invariant, name, 0)

/* ---- drawing the input; each function says what a value shrinks to -------------------------- */

/* Uniform in [0, count), for choosing among operations. Shrinks to 0. */
size_t draw_below(size_t count);
/* An element of an array. Shrinks to the first. */
#define draw_from(array) ((array)[draw_below(sizeof(array) / sizeof((array)[0]))])
/* In [low, high]. Favours both ends, powers of two, and earlier draws and their neighbours.
 * Shrinks to `low`. */
uint64_t draw_u64(uint64_t low, uint64_t high);
/* The same, with a sign. Shrinks to the value nearest zero. */
int64_t draw_i64(int64_t low, int64_t high);
/* Both shrink to false. */
bool draw_bool(void);
bool draw_chance(unsigned percent);
/* The condition of a loop that has run `done` times and may run `most` times. Shrinking removes
 * whole iterations. */
#define draw_more(done, most) property_draw_more((done), (most), __LINE__)
/* Up to `most` characters of `alphabet`; if that is NULL, any bytes, often 0x00 and 0xff. They are
 * valid until the case ends, in a block of exactly their size. Shrinks to no bytes. */
struct slice draw_slice(size_t most, const char *alphabet);

/* ---- showing it ----------------------------------------------------------------------------- */

/* Adds a line, in printf's format, to the input that a failure shows. */
#define note(...) harness_note(__VA_ARGS__)
/* The bytes as a C string literal, abbreviated if long. Valid until the case ends. */
const char *quoted(struct slice bytes);

/* ---- checking; any other assertion works too, but names no invariant ------------------------ */

/* Fails with a message in printf's format. Invariant 0: it checks none. */
#define assert_holds(invariant, condition, ...)                                                    \
    ((condition) ? (void)0 : property_fail((invariant), __FILE__, __LINE__, __VA_ARGS__))
/* Compares integers or booleans, and prints the expression `actual` with both values. */
#define assert_model(invariant, expected, actual)                                                  \
    property_compare(                                                                              \
        (invariant), (uint64_t)(expected), (uint64_t)(actual), #actual,                            \
        _Generic((actual), bool: 'b', unsigned long: 'u', unsigned long long: 'u', default: 'i'),  \
        __FILE__, __LINE__)

/* For the macros above. */
void property_check(void (*body)(void), unsigned cases);
bool property_draw_more(size_t done, size_t most, int loop);
[[noreturn]] __attribute__((format(printf, 4, 5))) void
property_fail(int invariant, const char *file, int line, const char *format, ...);
void property_compare(int invariant, uint64_t expected, uint64_t actual, const char *expression,
                      char type, const char *file, int line);

#endif
