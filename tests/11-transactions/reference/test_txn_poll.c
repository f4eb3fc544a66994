/* test_txn_poll.c - looking for markers while their transaction commits. */
#include "harness.h"
#include "prepare_fixture.h"
#include "txn_marker.h"

static hlc_timestamp expect_poll(struct node *node, hlc_timestamp after, enum status status,
                                 bool has_marker) {
    struct txn *txn = node_begin(node);
    bool found;
    assert_status(status, txn_poll_marker(txn, SLICE_LITERAL("k"), after, &found, NULL));
    assert_int_equal(has_marker, found);
    hlc_timestamp now = txn_read_timestamp(txn);
    txn_free(txn);
    return now;
}

static void poll_a_prepared_marker(void *arg) {
    struct node *node = arg;
    hlc_timestamp start = expect_poll(node, 0, STATUS_OK, true);
    struct part part = {.id = new_id(node), .deletes = "k1"};
    struct verdict verdict = prepare(node, &part);
    expect_poll(node, start, STATUS_WOULD_BLOCK, true);
    assert_status(STATUS_OK, decide(node, &part, verdict.timestamp));
    expect_poll(node, expect_poll(node, start, STATUS_OK, true), STATUS_OK, false);
}
TEST("10", 2, a_poll_does_not_wait_for_a_prepared_marker) { run_prepared(poll_a_prepared_marker); }
