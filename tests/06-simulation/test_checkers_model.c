/* test_checkers_model.c - the linearizability checker against a search through every order of a
 * short history. */
#include <inttypes.h>
#include <string.h>

#include "linearizable.h"
#include "mem.h"
#include "orders.h"
#include "property.h"

enum { SHORT = 6, STEPS = 100000 };

/* A write that never took effect is the same as one that comes last. */
static bool is_linearization(const void *history, const size_t *order, size_t count) {
    const struct key_op *ops = history;
    uint64_t value = 0, latest_invocation = 0;
    for (size_t i = 0; i < count; i++) {
        const struct key_op *op = &ops[order[i]];
        if (op->answered < latest_invocation) return false;
        if (op->began > latest_invocation) latest_invocation = op->began;
        if (op->writes)
            value = op->value;
        else if (op->answered != KEY_OP_PENDING && op->value != value)
            return false;
    }
    return true;
}

static struct key_op draw_op(uint64_t start) {
    static const uint64_t values[] = {0, 1, (UINT64_C(1) << 32) + 1};
    struct key_op op = {.writes = draw_bool()};
    op.value = draw_from(values);
    op.began = start + draw_below(8);
    op.answered = draw_chance(15) ? KEY_OP_PENDING : op.began + draw_below(5);
    if (op.answered == KEY_OP_PENDING)
        note("%s %" PRIu64 ", from %" PRIu64 ", without a response", op.writes ? "put" : "get",
             op.value, op.began);
    else
        note("%s %" PRIu64 ", from %" PRIu64 " to %" PRIu64, op.writes ? "put" : "get", op.value,
             op.began, op.answered);
    return op;
}

PROPERTY_TEST("consistency", 1, a_history_is_linearizable_if_one_of_all_its_orders_is_legal, 1500) {
    static const char *const words[] = {"yes", "no", "unknown"};
    static const uint64_t starts[] = {KEY_OPS_MAX, UINT32_MAX - 4, (uint64_t)INT64_MAX - 4};
    struct key_op all[KEY_OPS_MAX];
    size_t padding = draw_u64(0, KEY_OPS_MAX - SHORT), count = 0, order[SHORT];
    uint64_t start = draw_from(starts);
    if (padding > 0) note("%zu operations, one after the other, get 0", padding);
    for (size_t i = 0; i < padding; i++)
        all[i] = (struct key_op){.began = i, .answered = i};
    for (; draw_more(count, SHORT); count++) {
        all[padding + count] = draw_op(start);
        order[count] = count;
    }
    const char *expected =
        has_order(order, count, 0, is_linearization, all + padding) ? "yes" : "no";
    const char *verdict = words[linearizable(all, padding + count, STEPS)];
    assert_string_equal(expected, verdict);

    uint64_t steps = draw_below(padding + 12);
    note("the same with %" PRIu64 " steps", steps);
    verdict = words[linearizable(all, padding + count, steps)];
    assert_holds(3, strcmp(verdict, "unknown") == 0 || strcmp(verdict, expected) == 0,
                 "the verdict is %s, and should be %s or unknown", verdict, expected);
    assert_holds(3, steps >= padding || strcmp(verdict, "unknown") == 0,
                 "the search has placed more operations than it had steps");
}

/* There are 9! orders, but only 9 * 2^8 states. */
TEST("consistency", 3, no_state_is_explored_twice) {
    struct key_op ops[10] = {[9] = {false, 99, 200, 210}};
    for (size_t i = 0; i < 9; i++)
        ops[i] = (struct key_op){true, i + 1, 0, 100};
    if (linearizable(ops, 10, STEPS) != VERDICT_NO)
        fail_msg("nine concurrent writes and a read of another value were not rejected within "
                 "100,000 steps: see was_here");
}

RANDOM_TEST("consistency", 1,
            the_histories_of_the_worked_trace_and_the_predictions_get_their_verdicts) {
    struct key_op ops[] = {
        {true, 1, 0, 10}, {true, 2, 20, 50}, {false, 1, 30, 40}, {false, 1, 60, 70}};
    assert_int_equal(VERDICT_YES, linearizable(ops, 3, STEPS));
    assert_int_equal(VERDICT_NO, linearizable(ops, 4, STEPS));
    ops[1].answered = KEY_OP_PENDING;
    assert_int_equal(VERDICT_YES, linearizable(ops, 4, STEPS));
}
