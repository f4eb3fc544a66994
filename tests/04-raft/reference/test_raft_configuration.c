/* Configurations as values (raft_configuration.h). */
#include "raft_configuration.h"

#include "harness.h"
#include "mem.h"

static const uint64_t NODES[RAFT_MAX_VOTERS] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};

/* A digit is a voter, and with an `l` behind it a learner. */
static struct raft_configuration wish(const char *text) {
    struct raft_configuration wanted = {0};
    for (; *text; text++) {
        if (*text == 'l') wanted.members[wanted.count - 1].suffrage = RAFT_LEARNER;
        if (*text >= '0' && *text <= '9')
            wanted.members[wanted.count++].node = (uint64_t)(*text - '0');
    }
    return wanted;
}

static struct raft_configuration towards(struct raft_configuration current, const char *text) {
    struct raft_configuration wanted = wish(text), next;
    struct error error;
    assert_ok(raft_configuration_towards(&current, &wanted, &next, &error), &error);
    return next;
}

static void assert_refused(struct raft_configuration current, const char *text, const char *why) {
    struct raft_configuration wanted = wish(text), next;
    struct error error;
    assert_status(STATUS_INVALID, raft_configuration_towards(&current, &wanted, &next, &error));
    assert_string_equal(why, error.message);
}

static void assert_members(struct raft_configuration configuration, const char *expected) {
    struct buf text = BUF_INIT;
    raft_configuration_dump(&configuration, &text);
    assert_slice_equal(slice_of_string(expected), buf_slice(&text));
    buf_deinit(&text);
}

TEST("8", 0, learners_come_and_go_without_a_joint_configuration) {
    struct raft_configuration next = towards(raft_configuration_of(NODES, 3), "1 2 3 4l");
    assert_members(next, "1 2 3 4(learner)");
    assert_false(raft_configuration_is_joint(&next));
    assert_members(towards(next, "1 2 3 5l"), "1 2 3 5(learner)");
}

TEST("8", 0, a_change_of_voters_is_joint_until_it_is_left) {
    struct raft_configuration joint =
        towards(towards(raft_configuration_of(NODES, 3), "1 2 3 4l 5l"), "4 5l 2 1");
    assert_members(joint, "1 2 3(outgoing) 4(incoming) 5(learner)");
    assert_true(raft_configuration_is_joint(&joint));
    assert_members(raft_configuration_leave(&joint), "1 2 4 5(learner)");
    assert_refused(joint, "1 2", "the last change of members is not complete");
}

TEST("8", 2, a_node_that_comes_back_gets_a_new_replica_id_and_the_old_one_stays_removed) {
    struct raft_configuration first = towards(raft_configuration_of(NODES, 1), "1 2l");
    struct raft_configuration second = towards(towards(first, "1"), "1 2l");
    assert_int_equal(2, raft_configuration_find(&first, 2)->replica);
    assert_int_equal(3, raft_configuration_find(&second, 2)->replica);
    assert_true(raft_configuration_has_removed(&second, 2, 2));
    assert_false(raft_configuration_has_removed(&second, 2, 3));
}

TEST("8", 2, a_configuration_proves_nothing_about_a_replica_that_was_added_after_it) {
    struct raft_configuration old = raft_configuration_of(NODES, 3), unknown = {0};
    assert_false(raft_configuration_has_removed(&old, 4, 4));
    assert_false(raft_configuration_has_removed(&old, 3, 4));
    assert_false(raft_configuration_has_removed(&unknown, 1, 1));
}

TEST("8", 3, a_wish_that_cannot_be_granted_is_refused_with_the_reason) {
    struct raft_configuration three = raft_configuration_of(NODES, 3);
    assert_refused(three, "1 2 3 4", "node 4 must be a learner before it can vote");
    assert_refused(three, "1 2 3l", "node 3 votes, and cannot become a learner again");
    assert_refused(three, "1 2 2", "node 2 is named twice");
    assert_refused(three, "4l", "a group needs a voter");
    assert_refused(three, "", "0 members: 1 to 15 are possible");
    assert_refused(three, "1 0l", "a member has node id 0");
}

TEST("8", 0, those_who_are_going_count_against_the_limit_of_members) {
    struct raft_configuration full = raft_configuration_of(NODES, RAFT_MAX_VOTERS), wanted = full;
    struct raft_configuration next;
    wanted.members[0] = (struct raft_member){.node = 16, .suffrage = RAFT_LEARNER};
    assert_status(STATUS_INVALID, raft_configuration_towards(&full, &wanted, &next, NULL));
}

TEST("8", 0, a_configuration_is_read_back_as_it_was_written) {
    const struct raft_configuration all[] = {
        {.count = 0},
        raft_configuration_of(NODES, RAFT_MAX_VOTERS),
        towards(towards(raft_configuration_of(NODES, 2), "1 2 3l 4l"), "1 3 4l")};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        struct buf bytes = BUF_INIT;
        struct raft_configuration read;
        raft_configuration_encode(&all[i], &bytes);
        assert_status(STATUS_OK, raft_configuration_decode(buf_slice(&bytes), &read));
        assert_true(raft_configuration_equal(&all[i], &read));
        for (size_t len = 1; len < bytes.len; len++)
            assert_status(STATUS_INVALID,
                          raft_configuration_decode(slice_of(bytes.data, len), &read));
        buf_deinit(&bytes);
    }
}

TEST("8", 0, bytes_that_describe_no_possible_group_are_refused) {
    const struct slice wrong[] = {
        SLICE_LITERAL("\2\20"),            /* sixteen members */
        SLICE_LITERAL("\2\1\1\1\4"),       /* an unknown suffrage */
        SLICE_LITERAL("\2\1\1\2\0"),       /* a replica id that is not given out */
        SLICE_LITERAL("\2\1\1\1\2"),       /* no old voter */
        SLICE_LITERAL("\2\1\1\1\3"),       /* no new voter */
        SLICE_LITERAL("\3\2\1\1\0\2\1\0"), /* one replica twice */
        SLICE_LITERAL("\3\2\1\1\0\1\2\0"), /* one node twice */
        SLICE_LITERAL("\2\1\1\1\0\0")};    /* it goes on */
    struct raft_configuration read;
    assert_status(STATUS_OK, raft_configuration_decode(SLICE_LITERAL("\2\1\1\1\0"), &read));
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        assert_status(STATUS_INVALID, raft_configuration_decode(wrong[i], &read));
}
