/* two_phase_answer.c - a participant's answer to a PREPARE, which may be a duplicate. */
#include "two_phase.h"

/* Returns the vote for this copy of the PREPARE. `logged` is VOTE_MISSING if there has been no
 * vote. `would_wait_for_older`: an older transaction holds a latch that it needs, so it has none.
 * `now` is the timestamp for a first yes. */
struct vote two_phase_answer_prepare(struct participant *participant, struct vote logged,
                                     bool would_wait_for_older, hlc_timestamp now) {
    if (logged.kind != VOTE_MISSING) return logged;
    bool can_commit = !would_wait_for_older && participant_can_commit(participant);
    return two_phase_on_prepare(participant, can_commit, now);
}
