/* leader_participant.h - the participant of occ.h and two_phase.h: one command that a leader
 * evaluates. It lives on the stack, for one call of a rule. */
#ifndef CAIRN_LEADER_PARTICIPANT_H
#define CAIRN_LEADER_PARTICIPANT_H

#include "leader_internal.h"
#include "two_phase.h"

struct participant {
    struct evaluation *evaluation;
    struct txn_id commit_id;
    struct slice name;
    const Cairn__TxnCommit *part; /* NULL for a PROBE */
    enum vote_kind logged;        /* the vote that an earlier command has logged */
    bool has_reason;              /* `rejection` is final, whatever validation finds */
    struct error *error;          /* NULL if no action can fail */

    /* What the actions leave for the caller of the rule: */
    enum status status;                     /* of the first read that has failed */
    Cairn__TxnCommitReply rejection;        /* the reply to an abort or a no, with its reason */
    const struct leader_prepared *prepared; /* once a yes is logged */
    bool keeps_latches;
};

/* For a PROBE, which has only these two names. */
struct participant participant_named(struct evaluation *evaluation, struct txn_id commit_id,
                                     struct slice name);
struct participant participant_of(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                  struct error *error);
/* Both take a record that leader_find has found. A commit, and a forgotten outcome, have replaced
 * the vote; any other record has one. Recalling it also sets `logged`, and the reason of a no. */
bool participant_has_vote(const Cairn__TxnCommitReply *record);
struct vote participant_recall_vote(struct participant *participant,
                                    const Cairn__TxnCommitReply *record);
/* Puts the vote into the reply, and holds the latches that are to be kept. */
void participant_send_vote(const struct participant *participant, struct vote vote,
                           Cairn__TxnCommitReply *reply);

#endif
