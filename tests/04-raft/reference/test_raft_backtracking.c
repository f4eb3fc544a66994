/* test_raft_backtracking.c - how a rejection's hint is found, and how it moves a leader back. */
#include <stdlib.h>

#include "raft_state.h"

/* ---- the log -------------------------------------------------------------------------------- */

static void append_terms(struct raft_log *log, const char *terms) {
    char *end;
    for (;; terms = end) {
        struct raft_entry entry = {.term = strtoul(terms, &end, 10)};
        if (end == terms) return;
        raft_log_append(log, &entry);
    }
}

/* Raft 5.3: the follower's log of the paper's Figure 7 (f), the leader's at the top of it. */
TEST("3", 0, a_conflict_is_found_in_one_step_a_term) {
    struct raft_log leader, follower;
    raft_log_init(&leader, 0, 0, NULL, 0);
    raft_log_init(&follower, 0, 0, NULL, 0);
    append_terms(&leader, "1 1 1 4 4 5 5 6 6 6");
    append_terms(&follower, "1 1 1 2 2 2 3 3 3 3 3");
    uint64_t hint = raft_log_conflict(&follower, 10, 6); /* refuses what comes after (10, 6) */
    assert_int_equal(10, hint);
    uint64_t agree = raft_log_conflict(&leader, hint, 3);
    assert_int_equal(3, agree);
    assert_true(raft_log_has(&follower, agree, 1));
    raft_log_deinit(&leader);
    raft_log_deinit(&follower);
}

TEST("3", 0, an_index_before_the_start_of_the_log_is_taken_as_it_is) {
    struct raft_log log;
    raft_log_init(&log, 10, 2, NULL, 0);
    append_terms(&log, "2 3");
    uint64_t found = raft_log_conflict(&log, 7, 1);
    if (found != 7)
        fail_msg("the log starts after entry 10, so entry 7 cannot be compared: raft_log_conflict "
                 "gives %d instead of 7",
                 (int)found);
    raft_log_deinit(&log);
}

static uint64_t conflict_slowly(const struct raft_log *log, uint64_t index, uint64_t term) {
    uint64_t at = index < raft_log_last(log) ? index : raft_log_last(log);
    while (at > log->start_index && raft_log_at(log, at)->term > term)
        at--;
    return at > log->start_index ? at : log->start_index;
}

RANDOM_TEST("3", 1, the_log_agrees_with_a_plain_array) {
    enum { LIMIT = 4000 };
    struct prng prng;
    struct raft_log log;
    static uint64_t model[LIMIT]; /* terms by index */
    prng_seed(&prng, 9);
    raft_log_init(&log, 0, 0, NULL, 0);
    uint64_t start = 0, last = 0, term = 1;
    model[0] = 0;
    for (int round = 0; round < 30000; round++) {
        uint64_t kind = prng_below(&prng, 100);
        if (kind < 80 && last + 1 < LIMIT) {
            term += prng_below(&prng, 10) == 0;
            struct raft_entry entry = {.term = term};
            raft_log_append(&log, &entry);
            model[++last] = term;
        } else if (kind < 90 && last > start) {
            last = prng_between(&prng, start + 1, last) - 1;
            raft_log_truncate(&log, last + 1);
        } else if (kind < 95) {
            start = prng_between(&prng, start, last);
            raft_log_compact(&log, start);
        }
        assert_int_equal(start, log.start_index);
        assert_int_equal(last, raft_log_last(&log));
        assert_int_equal(model[last], raft_log_last_term(&log));
        uint64_t index = prng_between(&prng, start, last), found = 0;
        assert_true(raft_log_term(&log, index, &found));
        assert_int_equal(model[index], found);
        uint64_t about = prng_between(&prng, index, last + 3), of = prng_below(&prng, term + 1);
        assert_int_equal(conflict_slowly(&log, about, of), raft_log_conflict(&log, about, of));
        assert_false(raft_log_term(&log, last + 1, &found));
    }
    raft_log_deinit(&log);
}

PROPERTY_TEST("3", 3, conflict_search_agrees_with_a_linear_search_on_any_log, 1000) {
    struct drawn_node node;
    draw_node(&node, RAFT_FOLLOWER, 0);
    uint64_t index =
        draw_chance(10) ? draw_u64(0, UINT64_MAX) : draw_near(draw_u64(node.start, node.last + 1));
    uint64_t term = draw_near(term_at(&node, draw_u64(node.start, node.last)));
    note("raft_log_conflict(log, %ju, %ju)", (uintmax_t)index, (uintmax_t)term);
    assert_model(3, model_conflict(&node, index, term),
                 raft_log_conflict(&node.raft->log, index, term));
    expect_state(&node, 0);
}

/* ---- progress ------------------------------------------------------------------------------- */

static struct progress new_progress(size_t window, uint64_t window_bytes, uint64_t next) {
    struct progress progress;
    progress_init(&progress, 2, window, window_bytes);
    progress_reset(&progress, next, 0);
    return progress;
}

TEST("3", 0, a_refused_probe_goes_back_to_where_the_logs_may_agree) {
    struct progress p = new_progress(4, 1000, 9);
    progress_sent(&p, 9, 10);
    assert_true(progress_refused(&p, 8, 3));
    assert_int_equal(4, p.next);
    assert_true(progress_may_send(&p));
    progress_deinit(&p);
}

TEST("3", 0, a_refused_probe_is_not_repeated) {
    struct progress p = new_progress(4, 1000, 9);
    progress_sent(&p, 9, 10);
    assert_true(progress_refused(&p, 8, 8)); /* "we may agree on the very entry you named" */
    if (p.next > 8)
        fail_msg("the append after entry 8 was rejected, and the next would follow entry %d: the "
                 "leader must go back at least one entry, or it will retry forever",
                 (int)p.next - 1);
    progress_deinit(&p);
}

TEST("3", 0, an_old_refusal_does_not_disturb_a_probe) {
    struct progress p = new_progress(4, 1000, 9);
    progress_sent(&p, 9, 10);
    assert_false(progress_refused(&p, 5, 2));
    assert_int_equal(9, p.next);
    progress_deinit(&p);
}

static struct progress replicating(size_t window, uint64_t window_bytes) {
    struct progress p = new_progress(window, window_bytes, 1);
    progress_sent(&p, 1, 10);
    progress_accepted(&p, 0, 1);
    assert_int_equal(PROGRESS_REPLICATE, p.state);
    return p;
}

TEST("3", 0, a_refusal_while_replicating_means_that_something_was_lost) {
    struct progress p = replicating(4, 1000);
    progress_sent(&p, 5, 10);
    progress_sent(&p, 9, 10);
    assert_true(progress_refused(&p, 5, 1)); /* the first was lost, the second did not fit */
    assert_int_equal(PROGRESS_PROBE, p.state);
    assert_int_equal(2, p.next);
    assert_int_equal(0, p.window_count);
    progress_deinit(&p);
}

TEST("3", 0, a_refusal_takes_nothing_back_that_was_accepted) {
    struct progress p = replicating(4, 1000); /* entry 1 is accepted */
    progress_sent(&p, 5, 10);
    assert_true(progress_refused(&p, 5, 0));
    assert_int_equal(1, p.match);
    assert_int_equal(2, p.next);
    progress_deinit(&p);
}

TEST("3", 0, a_refusal_from_before_what_was_accepted_is_ignored) {
    struct progress p = replicating(4, 1000);
    progress_sent(&p, 9, 10);
    progress_accepted(&p, 1, 9);
    assert_false(progress_refused(&p, 7, 2));
    assert_int_equal(PROGRESS_REPLICATE, p.state);
    progress_need_snapshot(&p);
    if (progress_refused(&p, 12, 2))
        fail_msg("a follower that waits for a snapshot rejected an older append: the snapshot is "
                 "given up, and its transfer starts over");
    progress_deinit(&p);
}

EXHAUSTIVE_TEST("3", 3, every_rejection_moves_next_back_or_is_stale) {
    struct progress progress = {.state = (enum progress_state)draw_below(3), .probe_sent = true};
    progress.match = draw_below(3);
    progress.next = progress.match + 1 + draw_below(5);
    uint64_t previous = draw_below(8), agree = draw_below(9);
    struct progress expected = progress;
    note("progress = {%s, .match = %ju, .next = %ju, .probe_sent = true}",
         progress_state_name(progress.state), (uintmax_t)progress.match, (uintmax_t)progress.next);
    note("progress_refused(&progress, %ju, %ju)", (uintmax_t)previous, (uintmax_t)agree);
    assert_model(3, model_refused(&expected, previous, agree),
                 progress_refused(&progress, previous, agree));
    assert_string_equal(progress_state_name(expected.state), progress_state_name(progress.state));
    assert_model(3, expected.match, progress.match);
    assert_model(3, expected.next, progress.next);
    assert_model(3, expected.probe_sent, progress.probe_sent);
}
