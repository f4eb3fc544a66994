/* Histories of transactions that append to lists, and whether some order explains them. */
#include "serializable.h"

#include <inttypes.h>
#include <string.h>

#include "mem.h"
#include "orders.h"
#include "property.h"

static struct history_txn plain(uint64_t began, uint64_t ended) {
    struct history_txn txn = {.fate = FATE_COMMITTED, .began = began, .ended = ended};
    for (int k = 0; k < HISTORY_KEYS; k++)
        txn.seen[k] = txn.last_seen[k] = -1;
    return txn;
}

TEST("0", 0, the_checker_accepts_a_serial_history) {
    struct history_txn txns[2] = {plain(1, 2), plain(3, 4)};
    txns[0].seen[0] = 0;
    txns[0].appended[0] = true;
    txns[1].seen[0] = 1;
    txns[1].last_seen[0] = 0;
    struct history history = {.txns = txns, .count = 2, .lists = {{0}}, .lengths = {1}};
    assert_null(history_check(&history));
}

TEST("0", 0, the_checker_finds_write_skew) {
    struct history_txn txns[2] = {plain(1, 4), plain(2, 3)};
    for (int t = 0; t < 2; t++)
        txns[t].seen[0] = txns[t].seen[1] = 0;
    txns[0].appended[0] = txns[1].appended[1] = true;
    struct history history = {.txns = txns, .count = 2, .lists = {{0}, {1}}, .lengths = {1, 1}};
    assert_non_null(history_check(&history));
}

TEST("0", 0, the_checker_finds_a_stale_read) {
    struct history_txn txns[2] = {plain(1, 2), plain(3, 4)};
    txns[0].appended[0] = true;
    txns[1].seen[0] = 0;
    struct history history = {.txns = txns, .count = 2, .lists = {{0}}, .lengths = {1}};
    assert_non_null(history_check(&history));
}

TEST("0", 0, the_checker_finds_a_lost_append) {
    struct history_txn txns[1] = {plain(1, 2)};
    txns[0].seen[0] = 0;
    txns[0].appended[0] = true;
    struct history history = {.txns = txns, .count = 1, .lists = {{0}}, .lengths = {1}};
    assert_null(history_check(&history));
    history.lengths[0] = 0;
    assert_non_null(history_check(&history));
}

TEST("0", 0, the_checker_finds_a_read_of_half_a_transaction) {
    struct history_txn txns[2] = {plain(1, 4), plain(2, 3)};
    txns[0].appended[0] = txns[0].appended[1] = true;
    txns[1].seen[0] = 1;
    txns[1].last_seen[0] = 0;
    txns[1].seen[1] = 0;
    struct history history = {.txns = txns, .count = 2, .lists = {{0}, {0}}, .lengths = {1, 1}};
    if (history_check(&history) == NULL)
        fail_msg("a reader saw one append of a concurrent transaction and missed the other, but "
                 "the history was accepted: a reader comes after the writer of what it saw");
}

/* ---- against a model ------------------------------------------------------------------------ */

enum { SHORT = 6 };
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

PROPERTY_TEST("0", 0, a_history_is_serializable_if_one_of_all_its_orders_explains_it, 1000) {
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
        assert_holds(0, reason == NULL, "a serial order exists, but the checker finds %s", reason);
    else
        assert_holds(0, reason != NULL, "no serial order exists, but the checker finds no cycle");
    assert_holds(0, reason == NULL || strstr(reason, "cycle"), "tell_cycle was not called");
}
