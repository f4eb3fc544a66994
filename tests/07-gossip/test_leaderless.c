/* test_leaderless.c - quorums, read repair, and what the store does not guarantee. */
#include "leaderless.h"

#include "harness.h"
#include "leaderless_play.h"
#include "linearizable.h"

enum { A, B, C };
enum { MILK, EGGS, TEA };

static void expect_cart(const char *what, const struct or_set *cart, const char *expected) {
    struct buf out = BUF_INIT;
    char actual[160];
    leaderless_describe(cart, &out);
    slice_print(buf_slice(&out), actual, sizeof(actual));
    buf_deinit(&out);
    if (strcmp(actual, expected) != 0)
        fail_msg("%s should be\n  %s\nbut is\n  %s", what, expected, actual);
}

static struct leaderless store_without_c(unsigned read_quorum, unsigned write_quorum) {
    return (struct leaderless){
        .read_quorum = read_quorum, .write_quorum = write_quorum, .isolated[C] = true};
}

TEST("leaderless.4", 4, a_write_goes_to_every_reachable_replica_and_to_no_other) {
    struct leaderless store = store_without_c(1, 1);
    assert_status(STATUS_OK, leaderless_write(&store, B, OR_SET_ADD, MILK));
    expect_cart("the copy of B, the coordinator,", &store.copies[B], "milk(B1) [A0 B1 C0]");
    expect_cart("the copy of A, which B can reach,", &store.copies[A], "milk(B1) [A0 B1 C0]");
    expect_cart("the copy of C, which is isolated,", &store.copies[C], "[A0 B0 C0]");
}

TEST("leaderless.4", 4, a_write_that_reaches_two_replicas_succeeds_only_if_w_is_at_most_two) {
    struct leaderless w2 = store_without_c(3, 2), w3 = store_without_c(1, 3);
    assert_status(STATUS_OK, leaderless_write(&w2, A, OR_SET_ADD, MILK));
    assert_status(STATUS_UNKNOWN_OUTCOME, leaderless_write(&w3, A, OR_SET_ADD, MILK));
}

TEST("leaderless.4", 0, a_write_without_a_quorum_is_not_undone) {
    struct leaderless store = store_without_c(2, 2);
    assert_status(STATUS_UNKNOWN_OUTCOME, leaderless_write(&store, C, OR_SET_ADD, TEA));
    expect_cart("the coordinator's copy", &store.copies[C], "tea(C1) [A0 B0 C1]");
}

TEST("leaderless.4", 2, a_write_does_not_overwrite_what_its_coordinator_has_not_seen) {
    struct leaderless store = store_without_c(1, 1);
    assert_status(STATUS_OK, leaderless_write(&store, C, OR_SET_ADD, TEA));
    store.isolated[C] = false;
    assert_status(STATUS_OK, leaderless_write(&store, A, OR_SET_ADD, MILK));
    expect_cart("the copy of C, which added tea and then received milk,", &store.copies[C],
                "milk(A1) tea(C1) [A1 B0 C1]");
}

TEST("leaderless.4", 3, both_sides_of_a_partition_accept_writes_and_converge) {
    struct leaderless store = {.read_quorum = 1, .write_quorum = 1};
    assert_status(STATUS_OK, leaderless_write(&store, A, OR_SET_ADD, MILK));
    store.isolated[C] = true;
    assert_status(STATUS_OK, leaderless_write(&store, A, OR_SET_REMOVE, MILK));
    assert_status(STATUS_OK, leaderless_write(&store, C, OR_SET_ADD, TEA));
    store.isolated[C] = false;
    leaderless_sync(&store);
    for (unsigned replica = A; replica <= C; replica++)
        expect_cart("every copy after anti-entropy", &store.copies[replica], "tea(C1) [A2 B0 C1]");
}

/* A and B have milk, and C has tea. */
static struct leaderless diverged(unsigned read_quorum) {
    struct leaderless store = store_without_c(read_quorum, 1);
    assert_status(STATUS_OK, leaderless_write(&store, A, OR_SET_ADD, MILK));
    assert_status(STATUS_OK, leaderless_write(&store, C, OR_SET_ADD, TEA));
    return store;
}

TEST("leaderless.5", 4, a_read_that_reaches_two_replicas_succeeds_only_if_r_is_at_most_two) {
    struct leaderless r2 = diverged(2), r3 = diverged(3);
    struct or_set cart = r2.copies[C]; /* the read must not depend on what `out` held */
    assert_status(STATUS_OK, leaderless_read(&r2, A, &cart));
    expect_cart("a read through A while C is isolated", &cart, "milk(A1) [A1 B0 C0]");
    assert_status(STATUS_UNAVAILABLE, leaderless_read(&r3, A, &cart));
}

TEST("leaderless.5", 5, a_read_merges_concurrent_responses) {
    struct leaderless store = diverged(1);
    struct or_set cart = {0};
    store.isolated[C] = false;
    assert_status(STATUS_OK, leaderless_read(&store, B, &cart));
    expect_cart("the result of the read", &cart, "milk(A1) tea(C1) [A1 B0 C1]");
}

TEST("leaderless.5", 5, a_read_repairs_the_replicas_that_responded) {
    struct leaderless store = diverged(2);
    struct or_set cart = {0};
    store.isolated[A] = true;
    store.isolated[C] = false;
    assert_status(STATUS_OK, leaderless_read(&store, C, &cart));
    for (unsigned replica = B; replica <= C; replica++)
        expect_cart("each responder's copy after the read", &store.copies[replica],
                    "milk(A1) tea(C1) [A1 B0 C1]");
    expect_cart("the copy of A, which is isolated,", &store.copies[A], "milk(A1) [A1 B0 C0]");
}

TEST("leaderless.5", 0, a_read_without_a_quorum_changes_no_copy) {
    struct leaderless store = diverged(3);
    struct or_set cart = {0};
    store.isolated[A] = true;
    store.isolated[C] = false;
    assert_status(STATUS_UNAVAILABLE, leaderless_read(&store, C, &cart));
    expect_cart("the coordinator's copy", &store.copies[C], "tea(C1) [A0 B0 C1]");
}

/* Adds milk through A while C is isolated, then isolates A and B instead, or only A, and reads. */
static enum verdict add_then_read_elsewhere(unsigned quorum) {
    struct leaderless store = store_without_c(quorum, quorum);
    struct or_set cart = {0};
    assert_status(STATUS_OK, leaderless_write(&store, A, OR_SET_ADD, MILK));
    store.isolated[A] = true;
    store.isolated[B] = quorum == 1;
    store.isolated[C] = false;
    assert_status(STATUS_OK, leaderless_read(&store, C, &cart));
    struct key_op history[] = {{.writes = true, .value = 1, .began = 1, .answered = 2},
                               {.value = or_set_contains(&cart, MILK), .began = 3, .answered = 4}};
    return linearizable(history, 2, 1000);
}

TEST("leaderless.5", 5, overlapping_quorums_show_an_acknowledged_add_to_the_next_read) {
    if (add_then_read_elsewhere(2) != VERDICT_YES)
        fail_msg("with R = W = 2, A and B acknowledged milk, but a read of B and C missed it");
}

TEST("leaderless.5", 0, quorums_of_one_allow_a_history_that_is_not_linearizable) {
    if (add_then_read_elsewhere(1) != VERDICT_NO)
        fail_msg("a read through C returned milk, although C never reached a replica that has it");
}
