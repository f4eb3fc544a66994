/* two_phase.c - two-phase commit without a coordinator's log: the votes alone determine the
 * outcome, so anybody who can read them can finish the transaction. */
#include "two_phase.h"

/* Returns the outcome that the votes determine, or OUTCOME_UNKNOWN. */
struct outcome two_phase_count_votes(struct votes votes) {
    struct outcome outcome = {OUTCOME_COMMIT, 0};
    for (size_t i = 0; i < votes.count; i++) {
        struct vote vote = votes.items[i];
        if (vote.kind == VOTE_NO) return (struct outcome){OUTCOME_ABORT, 0};
        if (vote.kind == VOTE_MISSING)
            outcome.kind = OUTCOME_UNKNOWN;
        else if (vote.timestamp > outcome.timestamp)
            outcome.timestamp = vote.timestamp;
    }
    return outcome;
}

/* Returns the vote of a participant that has not voted yet. `now` is the timestamp for a yes. */
struct vote two_phase_on_prepare(struct participant *participant, bool can_commit,
                                 hlc_timestamp now) {
    struct vote vote = {VOTE_NO, 0};
    if (can_commit) {
        vote = (struct vote){VOTE_YES, now};
        participant_keep_latches(participant);
    }
    participant_log_vote(participant, vote);
    return vote;
}

/* A participant that has voted yes learns the outcome, which is a commit or an abort. */
void two_phase_on_decide(struct participant *participant, struct outcome outcome) {
    if (outcome.kind == OUTCOME_COMMIT) participant_write(participant, outcome.timestamp);
    participant_log_outcome(participant, outcome);
    participant_release_latches(participant);
}

/* Takes a transaction through both phases. Returns what the client is told. */
struct outcome two_phase_coordinate(struct coordinator *coordinator) {
    struct outcome outcome = two_phase_count_votes(coordinator_send_prepare(coordinator));
    if (outcome.kind == OUTCOME_UNKNOWN) outcome = coordinator_recover(coordinator);
    if (outcome.kind != OUTCOME_UNKNOWN) coordinator_send_decide(coordinator, outcome);
    return outcome;
}

/* ---- recovery -------------------------------------------------------------------------------- */

/* Returns a vote that cannot change. `logged` is VOTE_MISSING if there has been no vote. */
struct vote two_phase_on_probe(struct participant *participant, struct vote logged) {
    if (logged.kind != VOTE_MISSING) return logged;
    struct vote no = {VOTE_NO, 0};
    participant_log_vote(participant, no);
    return no;
}

/* A participant has waited too long for DECIDE, and has probed. These are the replies. */
void two_phase_take_over(struct coordinator *coordinator, struct votes votes) {
    struct outcome outcome = two_phase_count_votes(votes);
    if (outcome.kind != OUTCOME_UNKNOWN) coordinator_send_decide(coordinator, outcome);
}

/* The gateway misses a vote. It probes until it knows the outcome, or must give up. */
struct outcome two_phase_keep_asking(struct coordinator *coordinator) {
    struct outcome outcome;
    do {
        outcome = two_phase_count_votes(coordinator_send_probe(coordinator));
    } while (outcome.kind == OUTCOME_UNKNOWN && coordinator_pause(coordinator));
    return outcome;
}
