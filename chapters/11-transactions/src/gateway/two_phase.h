/* two_phase.h - the rules of two-phase commit, and the actions from which they are made.
 *
 * The rules (two_phase.c, two_phase_answer.c) know nothing of messages, IDs, deadlines or the
 * engine. Their callers deal with those, and with the rare cases: txn_coordinator.c for a
 * coordinator, and leader_participant.c for a participant.
 *
 * Invariants
 *  1. A transaction commits if all participants vote yes, and aborts if one votes no. A missing
 *     vote decides nothing.
 *  2. It commits at the largest timestamp among the votes.
 *  3. A participant keeps its latches from its yes vote until the decision.
 *  4. A vote is logged before it is sent, and never changes.
 *  5. A PREPARE never waits for an older transaction: it gets a no instead. */
#ifndef CAIRN_TWO_PHASE_H
#define CAIRN_TWO_PHASE_H

#include <stddef.h>

#include "occ.h"

enum vote_kind { VOTE_MISSING, VOTE_YES, VOTE_NO };

struct vote {
    enum vote_kind kind;
    hlc_timestamp timestamp; /* of a yes */
};

/* One for each participant. */
struct votes {
    const struct vote *items;
    size_t count;
};

/* ---- what a participant can do, beside the actions of occ.h ---------------------------------- */

/* A yes is logged with the transaction's reads and writes in this range. Logging the same vote
 * again has no effect. */
void participant_log_vote(struct participant *participant, struct vote vote);
/* Otherwise the latches of a PREPARE are released when it has been answered. */
void participant_keep_latches(struct participant *participant);
void participant_release_latches(struct participant *participant);

/* ---- what a coordinator can do --------------------------------------------------------------- */

/* The gateway, or a range that has taken over from it. */
struct coordinator;

/* Only at the gateway. Both send to all participants, and suspend until each has replied or timed
 * out. The votes are valid until the next call. An attempt sends PREPARE once. */
struct votes coordinator_send_prepare(struct coordinator *coordinator);
struct votes coordinator_send_probe(struct coordinator *coordinator);
/* Sends a commit or an abort to all participants, and does not wait. Not for two_phase_keep_asking,
 * whose caller does that. */
void coordinator_send_decide(struct coordinator *coordinator, struct outcome outcome);
/* Only at the gateway, when votes are missing: finds out the outcome with two_phase_keep_asking. */
struct outcome coordinator_recover(struct coordinator *coordinator);
/* Only at the gateway. Suspends for a moment. False: give up, because time has run out or asking
 * again cannot help. */
bool coordinator_pause(struct coordinator *coordinator);

/* ---- the rules ------------------------------------------------------------------------------- */

struct outcome two_phase_count_votes(struct votes votes);
struct vote two_phase_on_prepare(struct participant *participant, bool can_commit,
                                 hlc_timestamp now);
struct vote two_phase_answer_prepare(struct participant *participant, struct vote logged,
                                     bool would_wait_for_older, hlc_timestamp now);
void two_phase_on_decide(struct participant *participant, struct outcome outcome);
struct outcome two_phase_coordinate(struct coordinator *coordinator);

struct vote two_phase_on_probe(struct participant *participant, struct vote logged);
void two_phase_take_over(struct coordinator *coordinator, struct votes votes);
struct outcome two_phase_keep_asking(struct coordinator *coordinator);

#endif
