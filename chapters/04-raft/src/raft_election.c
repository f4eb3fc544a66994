/* raft_election.c - who leads: Figure 2's rules for all servers, candidates and RequestVote (Raft
 * 5.1, 5.2, 5.4.1). Role, term and vote change here and nowhere else.
 *
 *               timeout                majority
 *   FOLLOWER -------------> CANDIDATE ----------> LEADER
 *      ^                     |     ^ |              |
 *      |                     |     +-+ timeout      |
 *      +---------------------+----------------------+
 *        a newer term, a leader of this term, a majority refused */
#include <assert.h>

#include "raft_internal.h"

/* Randomized in [t, 2t), so that rarely two nodes stand at once (Raft 5.2). */
void raft_reset_election_deadline(struct raft *raft) {
    raft->election_deadline_ns = raft->now_ns + raft->election_timeout_ns +
                                 prng_below(&raft->prng, raft->election_timeout_ns);
}

/* ---- followers ------------------------------------------------------------------------------ */

/* A new term begins without a vote. A follower's election timer runs on; a candidate or leader that
 * becomes one starts it anew. */
void raft_become_follower(struct raft *raft, uint64_t term, uint64_t leader) {
    assert(term >= raft->term);
    if (term > raft->term) raft->vote = 0;
    if (raft->role != RAFT_FOLLOWER) raft_reset_election_deadline(raft);
    raft->term = term;
    raft->role = RAFT_FOLLOWER;
    raft->leader = leader;
}

enum status raft_follow(struct raft *raft, uint64_t leader) {
    if (raft->role == RAFT_LEADER) return STATUS_INVALID;
    if (raft->leader != 0 && raft->leader != leader) return STATUS_INVALID;
    raft_become_follower(raft, raft->term, leader);
    raft->heard_from = leader;
    raft->heard_ns = raft->now_ns;
    raft_reset_election_deadline(raft);
    return STATUS_OK;
}

/* Figure 2, followers and candidates: the election timeout elapses without word from a leader. */
enum status raft_on_tick(struct raft *raft, const struct raft_event *event,
                         struct raft_update *update) {
    (void)event;
    if (raft->role != RAFT_LEADER && raft->now_ns >= raft->election_deadline_ns)
        raft_stand(raft, update);
    return STATUS_OK;
}

/* ---- candidates ----------------------------------------------------------------------------- */

void raft_ask_for_votes(struct raft *raft, enum raft_message_type type, uint64_t term,
                        struct raft_update *update) {
    raft_quorum_begin_election(&raft->quorum);
    for (size_t i = 0; i < raft->quorum.peer_count; i++) {
        struct raft_message *message = raft_post(raft, update, type, raft->quorum.peers[i].node);
        message->term = term;
        message->log_index = raft_log_last(&raft->log);
        message->log_term = raft_log_last_term(&raft->log);
    }
}

/* With votes from a majority: lead. When a majority refused: follow again. A voter that is alone
 * has a majority as soon as it stands. */
static void count_votes(struct raft *raft) {
    enum raft_election election = raft_quorum_election(&raft->quorum);
    if (election == RAFT_ELECTION_WON) {
        raft->role = RAFT_LEADER;
        raft->leader = raft->node_id;
        raft_tell(raft, RAFT_LEADS, 0, 0, 0);
    } else if (election == RAFT_ELECTION_LOST) {
        raft_tell(raft, RAFT_LOSES, 0, 0, 0);
        raft_become_follower(raft, raft->term, 0);
    }
}

/* Figure 2, candidates: raise the term, vote for oneself, reset the timer, ask the others. */
void raft_stand(struct raft *raft, struct raft_update *update) {
    raft->role = RAFT_CANDIDATE;
    raft->leader = 0;
    raft->term++;
    raft->vote = raft->node_id;
    raft_reset_election_deadline(raft);
    raft_tell(raft, RAFT_STANDS, 0, 0, raft_silence_ms(raft));
    raft_ask_for_votes(raft, RAFT_MESSAGE_VOTE, raft->term, update);
    count_votes(raft);
}

/* A reply of our term. Only a candidate counts it. */
enum status raft_on_vote_reply(struct raft *raft, const struct raft_message *message,
                               struct raft_update *update) {
    (void)update;
    if (raft->role != RAFT_CANDIDATE) return STATUS_OK;
    raft_quorum_count_vote(&raft->quorum, message->from, !message->reject);
    count_votes(raft);
    return STATUS_OK;
}

/* ---- RequestVote, receiver ------------------------------------------------------------------ */

/* Figure 2, RequestVote: RAFT_VOTES, or the reason against it: VOTE_TERM_IS_OLD (1.), VOTE_IS_GIVEN
 * to another candidate of this term, or VOTE_LOG_IS_OLDER than ours (2.). A newer term has been
 * taken over already. */
static enum raft_decision_type judge_candidate(const struct raft *raft,
                                               const struct raft_message *message) {
    if (message->term < raft->term) return RAFT_VOTE_TERM_IS_OLD;
    if (raft->vote != 0 && raft->vote != message->from) return RAFT_VOTE_IS_GIVEN;
    if (!raft_log_up_to_date(&raft->log, message->log_index, message->log_term))
        return RAFT_VOTE_LOG_IS_OLDER;
    return RAFT_VOTES;
}

/* Every request gets a reply. Only a granted vote changes our vote and restarts our timer. */
enum status raft_on_vote(struct raft *raft, const struct raft_message *message,
                         struct raft_update *update) {
    enum raft_decision_type verdict = judge_candidate(raft, message);
    raft_tell_vote(raft, message, verdict);
    if (verdict == RAFT_VOTES) {
        raft->vote = message->from;
        raft_reset_election_deadline(raft);
    }
    struct raft_message *reply = raft_post(raft, update, RAFT_MESSAGE_VOTE_REPLY, message->from);
    reply->reject = verdict != RAFT_VOTES;
    return STATUS_OK;
}
