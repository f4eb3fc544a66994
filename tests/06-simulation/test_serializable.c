/* Histories of transactions that append to lists, and whether some order explains them. */
#include "serializable.h"

#include "harness.h"

static struct history_txn plain(uint64_t began, uint64_t ended) {
    struct history_txn txn = {.fate = FATE_COMMITTED, .began = began, .ended = ended};
    for (int k = 0; k < HISTORY_KEYS; k++)
        txn.seen[k] = txn.last_seen[k] = -1;
    return txn;
}

TEST("consistency", 4, the_checker_accepts_a_serial_history) {
    struct history_txn txns[2] = {plain(1, 2), plain(3, 4)};
    txns[0].seen[0] = 0;
    txns[0].appended[0] = true;
    txns[1].seen[0] = 1;
    txns[1].last_seen[0] = 0;
    struct history history = {.txns = txns, .count = 2, .lists = {{0}}, .lengths = {1}};
    assert_null(history_check(&history));
}

TEST("consistency", 4, the_checker_finds_write_skew) {
    struct history_txn txns[2] = {plain(1, 4), plain(2, 3)};
    for (int t = 0; t < 2; t++)
        txns[t].seen[0] = txns[t].seen[1] = 0;
    txns[0].appended[0] = txns[1].appended[1] = true;
    struct history history = {.txns = txns, .count = 2, .lists = {{0}, {1}}, .lengths = {1, 1}};
    assert_non_null(history_check(&history));
}

TEST("consistency", 4, the_checker_finds_a_stale_read) {
    struct history_txn txns[2] = {plain(1, 2), plain(3, 4)};
    txns[0].appended[0] = true;
    txns[1].seen[0] = 0;
    struct history history = {.txns = txns, .count = 2, .lists = {{0}}, .lengths = {1}};
    assert_non_null(history_check(&history));
}

TEST("consistency", 4, the_checker_finds_a_lost_append) {
    struct history_txn txns[1] = {plain(1, 2)};
    txns[0].seen[0] = 0;
    txns[0].appended[0] = true;
    struct history history = {.txns = txns, .count = 1, .lists = {{0}}, .lengths = {1}};
    assert_null(history_check(&history));
    history.lengths[0] = 0;
    assert_non_null(history_check(&history));
}

TEST("consistency", 4, the_checker_finds_a_read_of_half_a_transaction) {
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
