/* test_raft_replication.c - the cases of log replication, one at a time. The grader shows these
 * tests first, so each failure names the rule that was broken. */
#include <string.h>

#include "raft_state.h"

/* ---- next and match ------------------------------------------------------------------------- */

static struct progress follower_at(uint64_t match, uint64_t next) {
    return (struct progress){.state = PROGRESS_REPLICATE, .match = match, .next = next};
}

static void expect_indexes(struct progress before, const char *event, struct progress after,
                           uint64_t match, uint64_t next, const char *rule) {
    if (after.match != match || after.next != next)
        fail_msg("with match %d and next %d, %s. Now match is %d and next is %d, but they should "
                 "be %d and %d: %s",
                 (int)before.match, (int)before.next, event, (int)after.match, (int)after.next,
                 (int)match, (int)next, rule);
}

TEST("replication", 0, an_acceptance_raises_match_and_moves_next_past_it) {
    struct progress before = follower_at(2, 5), after = before;
    progress_accepted(&after, 4, 5);
    expect_indexes(before, "the follower acknowledges the log up to 5", after, 5, 6,
                   "an acknowledged entry is not sent again");
}

TEST("replication", 0, an_acceptance_does_not_resend_the_entries_in_flight) {
    struct progress before = follower_at(2, 10), after = before;
    progress_accepted(&after, 2, 5);
    expect_indexes(before, "the follower acknowledges the log up to 5", after, 5, 10,
                   "entries 6 to 9 are sent, but not acknowledged yet");
}

TEST("replication", 0, an_old_acceptance_lowers_neither_index) {
    struct progress before = follower_at(7, 8), after = before;
    progress_accepted(&after, 2, 5);
    expect_indexes(before, "an old reply acknowledges the log up to 5", after, 7, 8,
                   "the follower still has what it acknowledged later");
}

TEST("replication", 0, a_rejection_moves_next_to_the_entry_after_the_hint) {
    struct progress before = follower_at(0, 11), after = before;
    progress_refused(&after, 10, 3);
    expect_indexes(before, "a rejection leads to the hint 3", after, 0, 4,
                   "entry 3 may match, but only an acceptance proves that");
}

TEST("replication", 0, a_rejection_does_not_move_next_back_to_an_acknowledged_entry) {
    struct progress before = follower_at(6, 11), after = before;
    progress_refused(&after, 10, 3);
    expect_indexes(before, "a delayed rejection leads to the hint 3", after, 6, 7,
                   "the follower has acknowledged the entries up to 6 since");
}

/* ---- the follower --------------------------------------------------------------------------- */

/* Logs and entries are written as their terms. */
struct append_case {
    const char *log;
    int previous, previous_term;
    const char *entries;
    bool is_rejected;
    const char *log_after;
    const char *rule;
};

static void write_terms(const struct raft_log *log, char *out) {
    for (uint64_t index = 1; index <= raft_log_last(log); index++) {
        if (index > 1) *out++ = ' ';
        *out++ = (char)('0' + raft_log_at(log, index)->term);
    }
    *out = '\0';
}

static struct fixture expect_append(struct append_case append) {
    struct fixture f = fixture_plain(3, 5, 0, append.log, 0);
    assert_status(STATUS_OK, fixture_append(&f, 5, (uint64_t)append.previous,
                                            (uint64_t)append.previous_term, append.entries, 0));
    char log[100];
    assert_in_range(raft_log_last(&f.raft->log), 0, sizeof(log) / 2 - 1);
    write_terms(&f.raft->log, log);
    bool is_rejected = fixture_sent(&f, RAFT_MESSAGE_APPEND_REPLY, 2)->reject;
    if (is_rejected != append.is_rejected || strcmp(log, append.log_after) != 0)
        fail_msg("a follower with the terms [%s] gets the entries [%s] after (%d, term %d). It %s "
                 "them and has [%s], but should %s them and have [%s]: %s",
                 append.log, append.entries, append.previous, append.previous_term,
                 is_rejected ? "rejects" : "accepts", log, append.is_rejected ? "reject" : "accept",
                 append.log_after, append.rule);
    return f;
}

static void check_append(struct append_case append) {
    struct fixture f = expect_append(append);
    fixture_free(&f);
}

TEST("replication", 3, the_consistency_check_compares_the_index_and_the_term) {
    check_append((struct append_case){"1 1", 3, 1, "1", true, "1 1", "its log has no entry 3"});
    check_append(
        (struct append_case){"1 1", 2, 2, "2", true, "1 1", "its entry 2 has another term"});
    check_append((struct append_case){"1 1", 2, 2, "", true, "1 1",
                                      "the consistency check applies to heartbeats too"});
}

TEST("replication", 3, new_entries_are_stored_after_the_previous_entry) {
    check_append(
        (struct append_case){"1 1", 2, 1, "2 3", false, "1 1 2 3", "the entries continue its log"});
    check_append((struct append_case){"", 0, 0, "1 2", false, "1 2",
                                      "every log has the previous entry (0, term 0)"});
}

TEST("replication", 3, entries_beyond_the_end_of_the_log_need_no_truncation) {
    struct fixture f = expect_append(
        (struct append_case){"1 1", 2, 1, "2", false, "1 1 2", "the entry continues its log"});
    if (f.raft->durable.term_floor != 0)
        fail_msg("the log ended at entry 2, and was truncated at entry 3, which did not exist");
    fixture_free(&f);
}

TEST("replication", 3, a_conflict_removes_the_entry_and_all_later_ones) {
    check_append((struct append_case){"1 2 2 2", 1, 1, "3", false, "1 3",
                                      "entry 2 conflicts, so the later ones are stale too"});
    check_append((struct append_case){"1 2 2 2", 0, 0, "1 2 3", false, "1 2 3",
                                      "the first conflict is at entry 3"});
}

TEST("replication", 3, a_delayed_append_or_heartbeat_does_not_shorten_the_log) {
    const char *rule = "nothing conflicts, and the later entries may have been acknowledged";
    check_append((struct append_case){"1 1 1 1", 1, 1, "1", false, "1 1 1 1", rule});
    check_append((struct append_case){"1 1 1 1", 2, 1, "", false, "1 1 1 1", rule});
}

TEST("replication", 5, entries_that_the_log_has_are_not_removed_and_stored_again) {
    struct fixture f = expect_append(
        (struct append_case){"1 1 2", 1, 1, "1 2 3", false, "1 1 2 3", "only entry 4 is new"});
    if (raft_stored(f.raft).first != 4)
        fail_msg("the log had entries 2 and 3 already, but they were removed and stored again. A "
                 "crash in between would lose acknowledged entries");
    fixture_free(&f);
}

static void expect_match(const char *log, uint64_t previous, const char *entries, uint64_t match) {
    struct fixture f = fixture_plain(3, 1, 0, log, 0);
    assert_status(STATUS_OK, fixture_append(&f, 1, previous, 1, entries, 0));
    uint64_t reported = fixture_sent(&f, RAFT_MESSAGE_APPEND_REPLY, 2)->match_index;
    if (reported != match)
        fail_msg("a follower with the terms [%s] accepts the entries [%s] after entry %d, and "
                 "acknowledges its log up to %d. The append proves a match up to %d; any later "
                 "entries may differ from the leader's",
                 log, entries, (int)previous, (int)reported, (int)match);
    fixture_free(&f);
}

TEST("replication", 5, an_acceptance_acknowledges_the_log_up_to_the_end_of_the_append) {
    expect_match("1", 1, "1 1", 3);
    expect_match("1 1 1 1", 1, "1", 2);
    expect_match("1 1 1 1", 2, "", 2);
}

static void expect_commit(const char *entries, uint64_t leader_commit, uint64_t commit,
                          const char *rule) {
    struct fixture f = fixture_plain(3, 1, 0, "1 1 1 1", 0);
    assert_status(STATUS_OK, fixture_append(&f, 1, 2, 1, entries, leader_commit));
    if (f.raft->commit != commit)
        fail_msg("a follower with 4 entries accepts the entries [%s] after entry 2, with the "
                 "leader's commit index %d. Its commit index is %d, and should be %d: %s",
                 entries, (int)leader_commit, (int)f.raft->commit, (int)commit, rule);
    fixture_free(&f);
}

TEST("replication", 5, a_follower_adopts_the_commit_index_as_far_as_the_append_proves_a_match) {
    expect_commit("1", 2, 2, "it adopts the leader's commit index");
    expect_commit("1", 4, 3, "the append verifies the log up to entry 3, and no further");
    expect_commit("", 2, 2, "a heartbeat carries the commit index too");
}

/* ---- the leader ----------------------------------------------------------------------------- */

TEST("replication", 0, a_new_leader_sends_its_no_op_first) {
    struct fixture f = fixture_plain(3, 1, 0, "1 1 1", 0);
    fixture_win(&f);
    if (raft_log_last(&f.raft->log) != 4)
        fail_msg("a node with 3 entries became leader, and has %d now: it must append one no-op",
                 (int)raft_log_last(&f.raft->log));
    for (size_t i = 0; i < f.raft->quorum.peer_count; i++)
        if (f.raft->quorum.peers[i].next != 4)
            fail_msg("a new leader's no-op is entry 4, but `next` of peers[%zu] is %d: every "
                     "follower is to be sent the no-op first",
                     i, (int)f.raft->quorum.peers[i].next);
    fixture_free(&f);
}

TEST("replication", 3, an_append_carries_the_previous_entry_and_the_commit_index) {
    struct fixture f = fixture_plain(3, 4, 0, "1 1 2", 2);
    fixture_become_leader(&f);
    const struct raft_message *append = fixture_sent(&f, RAFT_MESSAGE_APPEND, 2);
    if (append->log_index != 3 || append->log_term != 2)
        fail_msg("a new leader has the terms [1 1 2 5], and sends entry 4. The previous entry is "
                 "(3, term 2), but the append names (%d, term %d)",
                 (int)append->log_index, (int)append->log_term);
    if (append->first_index != 4 || append->entry_count != 1)
        fail_msg("an append of entry 4 alone has first_index %d and entry_count %d",
                 (int)append->first_index, (int)append->entry_count);
    if (append->commit != 2)
        fail_msg("the leader's commit index is 2, but its append carries %d", (int)append->commit);
    fixture_free(&f);
}

/* Without that heartbeat, losing the appends in flight would cut the follower off for good. */
TEST("replication", 0, a_follower_whose_window_is_full_still_gets_heartbeats) {
    struct fixture f = fixture_plain(3, 0, 0, "", 0);
    fixture_become_ready(&f);
    for (size_t i = 0; i <= f.raft->quorum.peers[0].window_capacity; i++) {
        assert_status(STATUS_OK, fixture_propose(&f, 1));
        fixture_finish(&f);
        fixture_clear(&f);
    }
    if (progress_may_send(&f.raft->quorum.peers[0]))
        fail_msg("the leader has entries that node 2 lacks, and room in its window, but has not "
                 "sent them");
    fixture_pass(&f, HEARTBEAT_NS);
    fixture_finish(&f);
    if (fixture_count(&f, RAFT_MESSAGE_APPEND) != 2)
        fail_msg("both followers' windows are full of unanswered appends. 50 ms later the leader "
                 "sends %zu heartbeats, not 2: one is due even while no entries may be sent",
                 fixture_count(&f, RAFT_MESSAGE_APPEND));
    fixture_free(&f);
}
