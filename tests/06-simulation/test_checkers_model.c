/* test_checkers_model.c - both checkers against a search through every order of a short history. */
#include <inttypes.h>
#include <string.h>

#include "linearizable.h"
#include "mem.h"
#include "property.h"
#include "serializable.h"

enum { SHORT = 6, STEPS = 100000 };

static void swap(size_t *order, size_t i, size_t j) {
    size_t kept = order[i];
    order[i] = order[j];
    order[j] = kept;
}

/* Whether `is_legal` accepts a permutation of `order` that leaves the first `fixed` in place. */
static bool has_order(size_t *order, size_t count, size_t fixed,
                      bool (*is_legal)(const void *history, const size_t *order, size_t count),
                      const void *history) {
    bool found = fixed == count && is_legal(history, order, count);
    for (size_t i = fixed; i < count && !found; i++) {
        swap(order, fixed, i);
        found = has_order(order, count, fixed + 1, is_legal, history);
        swap(order, fixed, i);
    }
    return found;
}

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

/* ---- transactions --------------------------------------------------------------------------- */

static const int lists[] = {0, 1, HISTORY_KEYS - 1};

/* Runs the transactions one after the other, and compares what they read and leave. */
static bool is_serial_order(const void *arg, const size_t *order, size_t count) {
    const struct history *history = arg;
    int lengths[HISTORY_KEYS] = {0};
    uint64_t latest_begin = 0;
    for (size_t i = 0; i < count; i++) {
        const struct history_txn *txn = &history->txns[order[i]];
        if (txn->ended < latest_begin) return false;
        if (txn->began > latest_begin) latest_begin = txn->began;
        for (size_t l = 0; l < ARRAY_LEN(lists); l++) {
            int list = lists[l], before = lengths[list];
            if (txn->appended[list] && history->lists[list][lengths[list]++] != (int)order[i])
                return false;
            if (txn->seen[list] >= 0 && txn->seen[list] != before &&
                txn->seen[list] != lengths[list])
                return false;
        }
    }
    return true;
}

static void draw_list(struct history *history, int list) {
    size_t writers[SHORT] = {0, 1, 2, 3, 4, 5}, length = draw_below(history->count + 1) % 4;
    for (size_t i = 0; i < length; i++) {
        swap(writers, i, i + draw_below(history->count - i));
        history->lists[list][history->lengths[list]++] = (int)writers[i];
        history->txns[writers[i]].appended[list] = true;
        note("transaction %zu appends entry %zu of list %d", writers[i], i + 1, list);
    }
    for (size_t t = 0; t < history->count; t++) {
        if (!draw_chance(25)) continue;
        int seen = history->txns[t].seen[list] = (int)draw_below(length + 1);
        history->txns[t].last_seen[list] = seen > 0 ? history->lists[list][seen - 1] : -1;
        note("transaction %zu sees %d entries of list %d", t, seen, list);
    }
}

PROPERTY_TEST("consistency", 4, a_history_is_serializable_if_one_of_all_its_orders_explains_it,
              1000) {
    struct history_txn txns[SHORT];
    struct history history = {.txns = txns, .count = 1 + draw_below(SHORT - 1)};
    size_t order[SHORT];
    for (size_t t = 0; t < history.count; t++) {
        txns[t] = (struct history_txn){.fate = FATE_COMMITTED, .began = draw_below(4)};
        txns[t].ended = draw_chance(25) ? txns[t].began : 9;
        for (int list = 0; list < HISTORY_KEYS; list++)
            txns[t].seen[list] = txns[t].last_seen[list] = -1;
        order[t] = t;
        note("transaction %zu runs from %" PRIu64 " to %" PRIu64, t, txns[t].began, txns[t].ended);
    }
    for (size_t l = 0; l < ARRAY_LEN(lists); l++)
        draw_list(&history, lists[l]);
    const char *reason = history_check(&history);
    if (has_order(order, history.count, 0, is_serial_order, &history))
        assert_holds(4, reason == NULL, "a serial order exists, but the checker finds %s", reason);
    else
        assert_holds(4, reason != NULL, "no serial order exists, but the checker finds no cycle");
    assert_holds(4, reason == NULL || strstr(reason, "cycle"), "tell_cycle was not called");
}
