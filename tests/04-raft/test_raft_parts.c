/* The pure parts of the core, each alone: quorums and the log. */
#include <stdlib.h>

#include "harness.h"
#include "raft_log.h"
#include "raft_quorum.h"

/* ---- quorums -------------------------------------------------------------------------------- */

/* Of voters 1 to `count`, as number 1 sees them. */
static struct raft_quorum new_quorum(size_t count) {
    struct raft_quorum quorum;
    uint64_t voters[RAFT_MAX_VOTERS];
    for (size_t i = 0; i < count; i++)
        voters[i] = i + 1;
    raft_quorum_init(&quorum, voters, count, 1, 1, 1);
    return quorum;
}

/* How many voters, the candidate among them, win an election. */
static size_t votes_needed(size_t voters) {
    struct raft_quorum quorum = new_quorum(voters);
    size_t granted = 1;
    raft_quorum_begin_election(&quorum);
    while (raft_quorum_election(&quorum) != RAFT_ELECTION_WON)
        raft_quorum_count_vote(&quorum, ++granted, true);
    raft_quorum_deinit(&quorum);
    return granted;
}

TEST("elections", 0, two_majorities_always_share_a_voter) {
    for (size_t voters = 1; voters <= RAFT_MAX_VOTERS; voters++)
        if (2 * votes_needed(voters) <= voters)
            fail_msg("of %zu voters %zu are enough to win, so two candidates can win at once",
                     voters, votes_needed(voters));
}

TEST("elections", 0, a_majority_is_no_larger_than_needed) {
    assert_int_equal(1, votes_needed(1));
    assert_int_equal(2, votes_needed(2));
    assert_int_equal(2, votes_needed(3));
    assert_int_equal(3, votes_needed(4));
    assert_int_equal(3, votes_needed(5));
}

static void assert_election(const struct raft_quorum *quorum, enum raft_election expected) {
    static const char *const names[] = {"open", "won", "lost"};
    size_t granted = 1, refused = 0;
    for (size_t i = 0; i < quorum->peer_count; i++) {
        granted += quorum->votes[i] == RAFT_VOTE_GRANTED;
        refused += quorum->votes[i] == RAFT_VOTE_REFUSED;
    }
    enum raft_election election = raft_quorum_election(quorum);
    if (election != expected)
        fail_msg("of %zu voters %zu are for the candidate, itself included, and %zu against it: "
                 "the election is %s, and should be %s",
                 quorum->peer_count + 1, granted, refused, names[election], names[expected]);
}

TEST("elections", 0, an_election_is_won_by_a_majority_of_all_voters_not_of_those_who_answered) {
    struct raft_quorum quorum = new_quorum(5);
    raft_quorum_begin_election(&quorum);
    raft_quorum_count_vote(&quorum, 2, true);
    raft_quorum_count_vote(&quorum, 2, true);
    assert_election(&quorum, RAFT_ELECTION_OPEN);
    raft_quorum_count_vote(&quorum, 5, true);
    assert_election(&quorum, RAFT_ELECTION_WON);
    raft_quorum_deinit(&quorum);
}

TEST("elections", 0, an_election_is_lost_when_a_majority_can_no_longer_be_had) {
    struct raft_quorum quorum = new_quorum(4);
    raft_quorum_begin_election(&quorum);
    raft_quorum_count_vote(&quorum, 2, false);
    assert_election(&quorum, RAFT_ELECTION_OPEN);
    raft_quorum_count_vote(&quorum, 3, false); /* two of four cannot be three */
    assert_election(&quorum, RAFT_ELECTION_LOST);
    raft_quorum_deinit(&quorum);
}

/* ---- the log -------------------------------------------------------------------------------- */

static void append_terms(struct raft_log *log, const char *terms) {
    char *end;
    for (;; terms = end) {
        struct raft_entry entry = {.term = strtoul(terms, &end, 10)};
        if (end == terms) return;
        raft_log_append(log, &entry);
    }
}

TEST("elections", 0, a_log_is_up_to_date_by_its_last_term_first_and_its_length_second) {
    struct raft_log log;
    raft_log_init(&log, 0, 0, NULL, 0);
    append_terms(&log, "1 2 2");
    assert_true(raft_log_up_to_date(&log, 3, 2));
    assert_true(raft_log_up_to_date(&log, 1, 3));
    assert_false(raft_log_up_to_date(&log, 2, 2));
    assert_false(raft_log_up_to_date(&log, 9, 1));
    raft_log_deinit(&log);
}
