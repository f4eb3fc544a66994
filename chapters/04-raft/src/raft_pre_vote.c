/* raft_pre_vote.c - what keeps a working leader in place: pre-vote, stickiness, check-quorum
 * (Thesis 4.2.3, 6.2, 9.6). None of it is in Figure 2, and none of it is needed to be safe.
 *
 *              timeout                 majority would
 *   FOLLOWER -------------> PRE_CANDIDATE ---------> CANDIDATE
 *
 * Pre-vote keeps a node that cannot win from raising the term of those it disturbs. Stickiness
 * keeps a working leader: to answer it is to promise it no vote for anybody for one election
 * timeout. The promise also holds when we learn of a newer term meanwhile, and it survives a crash:
 * a node that starts may have given it just before, and gives no votes for one timeout either. So a
 * leader may count on the time that a majority has promised it. Check-quorum is the other half: a
 * leader that no majority answers stands down, so that nobody holds on to a leader that is gone.
 *
 * Invariants
 *  1. To ask changes nothing: a node enters a new term of its own accord only when a majority has
 *     said that it would vote for it.
 *  2. Who heard from a leader votes for nobody for one election timeout, whatever term begins and
 *     whether or not it restarts.
 *  3. Who has had no answer from a majority for one election timeout does not lead. */
#include "raft_internal.h"

/* ---- a promise to the leader ---------------------------------------------------------------- */

/* RAFT_VOTES if we are free to vote, or why not: VOTE_LEADS_ITSELF, VOTE_LEADER_IS_ALIVE (a leader,
 * of whatever term, was heard from less than an election timeout ago), VOTE_JUST_STARTED. */
static enum raft_decision_type recall_promise(const struct raft *raft) {
    if (raft->role == RAFT_LEADER) return RAFT_VOTE_LEADS_ITSELF; /* check-quorum sees to it */
    if (raft->now_ns >= raft->heard_ns + raft->election_timeout_ns) return RAFT_VOTES;
    return raft->heard_from ? RAFT_VOTE_LEADER_IS_ALIVE : RAFT_VOTE_JUST_STARTED;
}

bool raft_withholds_vote(struct raft *raft, const struct raft_message *message,
                         struct raft_update *update) {
    (void)update;
    if (raft->plain || message->term < raft->term) return false;
    enum raft_decision_type verdict = recall_promise(raft);
    if (verdict == RAFT_VOTES) return false;
    raft_tell_vote(raft, message, verdict);
    return true;
}

/* ---- a question that changes nothing -------------------------------------------------------- */

static void count_pre_votes(struct raft *raft, struct raft_update *update) {
    enum raft_election election = raft_quorum_election(&raft->quorum);
    if (election == RAFT_ELECTION_WON) raft_stand(raft, update);
    if (election == RAFT_ELECTION_LOST) {
        raft_tell(raft, RAFT_NOBODY_WOULD_VOTE, 0, 0, 0);
        raft_become_follower(raft, raft->term, 0);
    }
}

/* In place of an election: ask who would vote for us in the next term. */
static void ask_first(struct raft *raft, struct raft_update *update) {
    raft_reset_election_deadline(raft);
    raft_tell(raft, RAFT_ASKS_FIRST, 0, 0, raft_silence_ms(raft));
    raft->role = RAFT_PRE_CANDIDATE;
    raft->leader = 0;
    raft_ask_for_votes(raft, RAFT_MESSAGE_PRE_VOTE, raft->term + 1, update);
    count_pre_votes(raft, update);
}

/* RAFT_WOULD_VOTE, or why not. */
static enum raft_decision_type judge_pre_vote(const struct raft *raft,
                                              const struct raft_message *message) {
    enum raft_decision_type promise = recall_promise(raft);
    if (message->term <= raft->term) return RAFT_VOTE_TERM_IS_OLD;
    if (promise != RAFT_VOTES) return promise;
    if (!raft_log_up_to_date(&raft->log, message->log_index, message->log_term))
        return RAFT_VOTE_LOG_IS_OLDER;
    return RAFT_WOULD_VOTE;
}

/* The message's term is the one in which the sender would stand; a grant repeats it, a refusal
 * carries our own, from which a sender that is behind learns. */
enum status raft_on_pre_vote(struct raft *raft, const struct raft_message *message,
                             struct raft_update *update) {
    enum raft_decision_type verdict = judge_pre_vote(raft, message);
    raft_tell_vote(raft, message, verdict);
    struct raft_message *reply =
        raft_post(raft, update, RAFT_MESSAGE_PRE_VOTE_REPLY, message->from);
    reply->reject = verdict != RAFT_WOULD_VOTE;
    if (!reply->reject) reply->term = message->term;
    return STATUS_OK;
}

enum status raft_on_pre_vote_reply(struct raft *raft, const struct raft_message *message,
                                   struct raft_update *update) {
    if (raft->role != RAFT_PRE_CANDIDATE) return STATUS_OK;
    /* A grant is of the election that we asked about, or it is late. */
    if (!message->reject && message->term != raft->term + 1) return STATUS_OK;
    raft_quorum_count_vote(&raft->quorum, message->from, !message->reject);
    count_pre_votes(raft, update);
    return STATUS_OK;
}

/* ---- check-quorum --------------------------------------------------------------------------- */

static uint64_t heard_of(const struct progress *peer) { return peer->heard_ns; }

/* When a majority, ourselves among it, was last heard from. */
static uint64_t quorum_heard_ns(const struct raft *raft) {
    return raft_quorum_reached(&raft->quorum, raft->now_ns, heard_of);
}

uint64_t raft_quorum_deadline(const struct raft *raft) {
    return raft->plain ? UINT64_MAX : quorum_heard_ns(raft) + raft->election_timeout_ns;
}

static void check_quorum(struct raft *raft) {
    if (raft->now_ns < raft_quorum_deadline(raft)) return;
    uint64_t silence_ns = raft->now_ns - quorum_heard_ns(raft);
    raft_tell(raft, RAFT_STANDS_DOWN, 0, 0, silence_ns / 1000000);
    raft_become_follower(raft, raft->term, 0);
}

bool raft_guard_leader(struct raft *raft, const struct raft_event *event,
                       struct raft_update *update) {
    (void)event;
    if (raft->plain) return false;
    if (raft->role == RAFT_LEADER)
        check_quorum(raft);
    else if (raft->now_ns >= raft->election_deadline_ns)
        ask_first(raft, update);
    return true;
}
