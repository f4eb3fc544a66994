/* test_raft_snapshot.c - compacting the log, and deciding which follower needs a snapshot. */
#include "raft_state.h"

/* ---- compaction ----------------------------------------------------------------------------- */

static void expect_start(const struct raft_log *log, uint64_t index, uint64_t term) {
    assert_holds(1, log->start_index == index && log->start_term == term,
                 "start_index is %ju and start_term %ju, but the last discarded entry is %ju, of "
                 "term %ju",
                 (uintmax_t)log->start_index, (uintmax_t)log->start_term, (uintmax_t)index,
                 (uintmax_t)term);
}

TEST("snapshots", 1, a_compacted_log_remembers_the_last_discarded_entry_and_keeps_the_rest) {
    struct fixture f = fixture_plain(3, 4, 0, "1 2 3 4", 3);
    raft_log_compact(&f.raft->log, 2);
    expect_start(&f.raft->log, 2, 2);
    assert_log(&f, "3 4");
    fixture_free(&f);
}

PROPERTY_TEST("snapshots", 1, any_log_can_be_compacted_repeatedly_and_still_grow, 500) {
    enum { STEPS_MAX = 12, APPEND_MAX = 40 };
    static const uint64_t starts[] = {0, 3, UINT32_MAX - 1};
    uint64_t base = draw_from(starts), start = 0, last = 0; /* the latter two count from base */
    uint64_t terms[STEPS_MAX * APPEND_MAX + 1] = {base / 2};
    struct raft_log log;
    raft_log_init(&log, base, terms[0], nullptr, 0);
    note("an empty log starts after entry %ju", (uintmax_t)base);
    for (size_t i = 0; draw_more(i, STEPS_MAX); i++) {
        for (uint64_t added = draw_u64(0, APPEND_MAX); added > 0; added--) {
            terms[last + 1] = terms[last] + 1;
            last++;
            raft_log_append(&log, &(struct raft_entry){.term = terms[last]});
        }
        start = draw_u64(start, last);
        note("the log now ends at %ju; raft_log_compact(log, %ju)", (uintmax_t)(base + last),
             (uintmax_t)(base + start));
        raft_log_compact(&log, base + start);
        expect_start(&log, base + start, terms[start]);
        assert_model(1, base + last, raft_log_last(&log));
        for (uint64_t kept = start + 1; kept <= last; kept++)
            assert_model(1, terms[kept], raft_log_at(&log, base + kept)->term);
    }
    raft_log_deinit(&log);
}

/* ---- which follower needs a snapshot -------------------------------------------------------- */

enum follower_case { REPLICATING, WINDOW_IS_FULL, PROBE_ANSWERED, PROBE_UNANSWERED, IN_TRANSFER };

/* Whether a leader that has discarded entries 1 to 5 requests a snapshot for this follower. */
static bool requests_snapshot(enum follower_case which, uint64_t next, uint64_t match) {
    static const char *const words[] = {
        [REPLICATING] = "PROGRESS_REPLICATE",
        [WINDOW_IS_FULL] = "PROGRESS_REPLICATE, with a full window of unanswered appends",
        [PROBE_ANSWERED] = "PROGRESS_PROBE, and probe_sent is false",
        [PROBE_UNANSWERED] = "PROGRESS_PROBE, and probe_sent is true",
        [IN_TRANSFER] = "PROGRESS_SNAPSHOT"};
    struct fixture f = fixture_plain(2, 1, 0, "1 1 1 1 1 1 1", 6);
    raft_log_compact(&f.raft->log, 5);
    f.raft->role = RAFT_LEADER;
    f.raft->leader = f.raft->vote = 1;
    struct progress *follower = &f.raft->quorum.peers[0];
    progress_reset(follower, next, f.now_ns);
    follower->match = match;
    follower->probe_sent = which == PROBE_UNANSWERED;
    if (which == REPLICATING || which == WINDOW_IS_FULL) follower->state = PROGRESS_REPLICATE;
    if (which == WINDOW_IS_FULL) follower->window_bytes = follower->window_limit_bytes;
    if (which == IN_TRANSFER) progress_need_snapshot(follower);
    note("the log's start_index is 5; a follower has next %ju and match %ju", (uintmax_t)next,
         (uintmax_t)match);
    note("its state is %s", words[which]);
    raft_send_snapshots(f.raft, &f.update);
    bool is_requested = f.update.snapshot_to_count > 0;
    fixture_free(&f);
    return is_requested;
}

EXHAUSTIVE_TEST("snapshots", 0, a_follower_whose_next_entry_is_in_the_log_gets_no_snapshot) {
    enum follower_case which = (enum follower_case)draw_below(IN_TRANSFER + 1);
    uint64_t next = 6 + draw_below(3), match = draw_bool() ? 0 : next - 1;
    assert_holds(0, !requests_snapshot(which, next, match),
                 "a snapshot is requested, although the follower needs no discarded entry");
}

EXHAUSTIVE_TEST("snapshots", 0, no_transfer_starts_during_another_or_while_a_probe_is_unanswered) {
    enum follower_case which = draw_bool() ? IN_TRANSFER : PROBE_UNANSWERED;
    assert_holds(0, !requests_snapshot(which, 1 + draw_below(5), 0),
                 "a snapshot is requested, although the leader should wait");
}

EXHAUSTIVE_TEST("snapshots", 0, any_other_follower_whose_next_entry_is_discarded_gets_a_snapshot) {
    enum follower_case which = (enum follower_case)draw_below(PROBE_ANSWERED + 1);
    uint64_t next = 1 + draw_below(5), match = draw_bool() ? 0 : next - 1;
    assert_holds(0, requests_snapshot(which, next, match),
                 "no snapshot is requested, although the follower's next entry is discarded");
}
