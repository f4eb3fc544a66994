/* occ.c - a commit in one range: latch, validate and write. */
#include "occ.h"

/* Requests the latches that the transaction holds until its commit is applied. */
void occ_latch(struct participant *participant) {
    participant_latch(participant, READ_SET, SPAN_READ);
    participant_latch(participant, WRITE_SET, SPAN_WRITE);
}

/* Runs under the latches, for every copy of the request, each time with a new timestamp `now`.
 * Returns what the client is told, which is a commit or an abort. */
struct outcome occ_commit(struct participant *participant, hlc_timestamp now) {
    struct outcome outcome = participant_find_outcome(participant);
    if (outcome.kind != OUTCOME_UNKNOWN) return outcome;
    if (!participant_can_commit(participant)) return (struct outcome){OUTCOME_ABORT, 0};
    outcome = (struct outcome){OUTCOME_COMMIT, now};
    participant_write(participant, now);
    participant_log_outcome(participant, outcome);
    return outcome;
}

/* Whether a transaction that ran at `snapshot` can be serialized after all commits so far. */
bool occ_validate(struct participant *participant, hlc_timestamp snapshot) {
    return !participant_changed_since(participant, READ_SET, snapshot);
}
