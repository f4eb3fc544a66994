/* range_move.c - see the header. Every few milliseconds a move looks at its group:
 *
 *   the new node is no member     let it learn
 *   it is a learner, and behind   wait; take it out again if it stays silent
 *   it has caught up              let it vote, and the old one go
 *   the old one is this node      hand over */
#include "range_move.h"

#include <inttypes.h>

#include "mem.h"
#include "range_hand_over.h"
#include "ranges_internal.h"
#include "store_quiesce.h"

#define LOOK_INTERVAL_NS (10 * NS_PER_MS)
#define SILENCE_NS (10 * NS_PER_S)
/* Row locks do not move with a leadership. So long we wait for a moment without any. */
#define LOCK_PATIENCE_NS (2 * NS_PER_S)
enum { MOVES_MAX = 64, CAUGHT_UP_ENTRIES = 256, HEIRS_ASKED_MAX = 4 };

struct move {
    struct ranges *ranges;
    struct env *env;
    struct move *next;
    struct range_move wish;
    uint64_t silent_node; /* was to be added, but we have given up on it; else 0 */
    struct request request;
    uint64_t began_ns, heard_ns; /* heard: of the learner, last */
    size_t heirs_asked;
    struct env_timer timer; /* of the next look; stands while a change is proposed */
    struct members_change change;
    enum status changed; /* how the last one has ended; WOULD_BLOCK: not yet */
    void (*done)(void *arg, enum status status, const struct error *error);
    void *arg;
};

/* What the leader sees of its group at one look. */
struct sight {
    struct replica *replica;
    struct raft_status status;
    struct raft_configuration members;
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    size_t peer_count;
};

/* ---- members -------------------------------------------------------------------------------- */

static void leave_out(struct raft_configuration *members, uint64_t node) {
    size_t kept = 0;
    for (size_t i = 0; i < members->count; i++)
        if (members->members[i].node != node) members->members[kept++] = members->members[i];
    members->count = kept;
}

static void let_vote(struct raft_configuration *members, uint64_t node) {
    for (size_t i = 0; i < members->count; i++)
        if (members->members[i].node == node) members->members[i].suffrage = RAFT_VOTER;
}

static bool is_learner(const struct raft_configuration *members, uint64_t node) {
    const struct raft_member *member = raft_configuration_find(members, node);
    return member && member->suffrage == RAFT_LEARNER;
}

static bool is_voter(const struct raft_configuration *members, uint64_t node) {
    return raft_configuration_find(members, node) && !is_learner(members, node);
}

static size_t count_voters(const struct raft_configuration *members) {
    size_t voters = 0;
    for (size_t i = 0; i < members->count; i++)
        voters += members->members[i].suffrage == RAFT_VOTER;
    return voters;
}

/* One that nothing is known of is silent and has nothing. */
static struct raft_progress_view progress_of(const struct sight *sight, uint64_t node) {
    for (size_t i = 0; i < sight->peer_count; i++)
        if (sight->peers[i].node == node) return sight->peers[i];
    return (struct raft_progress_view){.node = node};
}

static bool has_caught_up(const struct sight *sight, uint64_t node) {
    struct raft_progress_view peer = progress_of(sight, node);
    return peer.active && !peer.snapshot && peer.match > 0 &&
           peer.match + CAUGHT_UP_ENTRIES >= sight->status.commit;
}

/* Invariant 1: more than half of the voters in `wanted` could acknowledge an entry now. */
static bool has_live_majority(const struct sight *sight, const struct raft_configuration *wanted) {
    size_t live = 0;
    for (size_t i = 0; i < wanted->count; i++) {
        const struct raft_member *member = &wanted->members[i];
        if (member->suffrage != RAFT_VOTER) continue;
        struct raft_progress_view peer = progress_of(sight, member->node);
        bool answers = peer.active && !peer.snapshot && peer.match > 0;
        live += member->node == sight->status.leader || answers;
    }
    return live > count_voters(wanted) / 2;
}

/* A new leader takes every peer for active until an election timeout has passed. */
static bool awaits_first_answer(const struct sight *sight) {
    for (size_t i = 0; i < sight->peer_count; i++) {
        const struct raft_progress_view *peer = &sight->peers[i];
        if (peer->active && !peer->snapshot && peer->match == 0) return true;
    }
    return false;
}

/* ---- steps ---------------------------------------------------------------------------------- */

static void look_soon(struct move *move) {
    env_timer_start(move->env, &move->timer, env_deadline_ns(move->env, LOOK_INTERVAL_NS));
}

/* Whatever the answer, the next look tells where the group stands. */
static void on_changed(struct members_change *change, enum status status) {
    struct move *move = CONTAINER_OF(change, struct move, change);
    move->changed = status;
    look_soon(move);
}

/* This and the steps below return WOULD_BLOCK if the move goes on, else how it has ended. */
static enum status change_members(struct move *move, const struct raft_configuration *wanted) {
    move->changed = STATUS_WOULD_BLOCK;
    move->change = (struct members_change){.wanted = *wanted, .done = on_changed};
    ranges_change_members(move->ranges, move->wish.group, &move->change);
    return STATUS_WOULD_BLOCK;
}

static enum status add_learner(struct move *move, const struct sight *sight, struct error *error) {
    struct raft_configuration wanted = sight->members;
    if (wanted.count == RAFT_MAX_VOTERS)
        return error_set(error, STATUS_INVALID, "a range has at most %d replicas", RAFT_MAX_VOTERS);
    wanted.members[wanted.count++] =
        (struct raft_member){.node = move->wish.add_node, .suffrage = RAFT_LEARNER};
    return change_members(move, &wanted);
}

/* From then on it is another move: one that takes the learner out. */
static enum status await_learner(struct move *move, const struct sight *sight) {
    uint64_t now_ns = env_now_ns(move->env), learner = move->wish.add_node;
    if (progress_of(sight, learner).active) move->heard_ns = now_ns;
    if (now_ns - move->heard_ns > SILENCE_NS) {
        move->silent_node = learner;
        move->wish = (struct range_move){.group = move->wish.group, .remove_node = learner};
    }
    return STATUS_WOULD_BLOCK;
}

static enum status change_voters(struct move *move, const struct sight *sight, uint64_t leaver,
                                 struct error *error) {
    struct raft_configuration wanted = sight->members;
    let_vote(&wanted, move->wish.add_node);
    leave_out(&wanted, leaver);
    if (has_live_majority(sight, &wanted)) return change_members(move, &wanted);
    if (awaits_first_answer(sight)) return STATUS_WOULD_BLOCK;
    return error_set(error, STATUS_UNAVAILABLE,
                     "range %" PRIu64 " would be left without a majority of replicas that answer",
                     move->wish.group);
}

static bool spares_locks(const struct move *move) {
    const struct local_range *range = ranges_find(move->ranges, move->wish.group);
    if (range && store_is_quiescing(range->store)) return true;
    return range && store_has_lock_holders(range->store) &&
           env_now_ns(move->env) - move->began_ns < LOCK_PATIENCE_NS;
}

/* Quiescing would delay the other transactions for nothing. */
static bool has_long_holder(const struct move *move) {
    const struct local_range *range = ranges_find(move->ranges, move->wish.group);
    return range && store_status(range->store).oldest_lock_ns >= STORE_QUIESCE_LIMIT_NS;
}

/* The move ends when a look finds another leader. */
static enum status hand_over(struct move *move, const struct sight *sight, struct error *error) {
    if (sight->status.heir != 0 || spares_locks(move)) return STATUS_WOULD_BLOCK;
    if (move->wish.is_optional && has_long_holder(move))
        return error_set(error, STATUS_BUSY, "a transaction holds row locks in range %" PRIu64,
                         move->wish.group);
    for (size_t i = 0; i < sight->peer_count && move->heirs_asked < HEIRS_ASKED_MAX; i++) {
        size_t next = (move->wish.group + move->heirs_asked + i) % sight->peer_count;
        uint64_t group = move->wish.group, target = sight->peers[next].node;
        enum status status = move->wish.is_optional ? range_offer(move->ranges, group, target)
                                                    : range_hand_over(move->ranges, group, target);
        if (status != STATUS_OK) continue;
        move->heirs_asked++;
        return STATUS_WOULD_BLOCK;
    }
    return error_set(error, STATUS_UNAVAILABLE, "no other replica of range %" PRIu64 " can lead it",
                     move->wish.group);
}

static enum status conclude(const struct move *move, struct error *error) {
    if (move->silent_node == 0) return STATUS_OK;
    return error_set(error, STATUS_UNAVAILABLE,
                     "node %" PRIu64 " does not take range %" PRIu64 "; is it up?",
                     move->silent_node, move->wish.group);
}

/* One change lets the new node vote and the old one go. So if both vote, the wish was made with an
 * old picture of the group, and would leave it with a copy less. Only a sole voter goes that
 * way. */
static bool both_vote(const struct raft_configuration *members, uint64_t add, uint64_t remove) {
    return is_voter(members, add) && is_voter(members, remove) && count_voters(members) > 2;
}

static bool leaves_too_few(const struct raft_configuration *members, struct range_move wish) {
    bool one_comes = wish.add_node != 0 && !is_voter(members, wish.add_node);
    return is_voter(members, wish.remove_node) &&
           count_voters(members) + one_comes <= wish.voters_min;
}

static enum status check_wish(const struct move *move, const struct raft_configuration *members,
                              struct error *error) {
    uint64_t add = move->wish.add_node, remove = move->wish.remove_node;
    if (both_vote(members, add, remove))
        return error_set(error, STATUS_INVALID,
                         "node %" PRIu64 " has a replica of range %" PRIu64 " already", add,
                         move->wish.group);
    if (leaves_too_few(members, move->wish))
        return error_set(error, STATUS_INVALID,
                         "range %" PRIu64 " needs its replica on node %" PRIu64, move->wish.group,
                         remove);
    return STATUS_OK;
}

static enum status keep_last_replica(const struct move *move, struct error *error) {
    return error_set(error, STATUS_INVALID,
                     "node %" PRIu64 " has the last replica of range %" PRIu64,
                     move->wish.remove_node, move->wish.group);
}

/* Takes the one step that follows from the members as they are. A sole voter that is to go needs an
 * heir first: it lets the new node vote beside it. */
static enum status choose_step(struct move *move, const struct sight *sight, struct error *error) {
    const struct raft_configuration *members = &sight->members;
    uint64_t add = move->wish.add_node, remove = move->wish.remove_node;
    bool leader_goes = remove == sight->status.leader;
    if (leader_goes && count_voters(members) > 1) return hand_over(move, sight, error);
    if (add != 0 && !raft_configuration_find(members, add)) return add_learner(move, sight, error);
    if (is_learner(members, add) && !has_caught_up(sight, add)) return await_learner(move, sight);
    if (is_learner(members, add))
        return change_voters(move, sight, leader_goes ? 0 : remove, error);
    if (leader_goes) return keep_last_replica(move, error);
    if (raft_configuration_find(members, remove)) return change_voters(move, sight, remove, error);
    return conclude(move, error);
}

static enum status take_step(struct move *move, struct error *error) {
    uint64_t group = move->wish.group;
    struct sight sight = {.replica = ranges_find_replica(move->ranges, group)};
    enum status status = request_check(&move->request, env_now_ns(move->env));
    if (status != STATUS_OK)
        return error_set(error, status, "range %" PRIu64 " is not moved yet: %s", group,
                         status_text(status));
    if (move->changed == STATUS_NO_SPACE || move->changed == STATUS_INVALID)
        return error_set(error, move->changed, "the members of range %" PRIu64 " stay: %s", group,
                         status_text(move->changed));
    if (!sight.replica)
        return error_set(error, STATUS_NOT_FOUND, "there is no range %" PRIu64, group);
    sight.status = replica_raft_status(sight.replica);
    if (sight.status.role != RAFT_LEADER)
        return error_set(error, STATUS_NOT_LEADER, "range %" PRIu64 " is not led by this node",
                         group);
    if (!sight.status.leader_ready || replica_changes_members(sight.replica))
        return STATUS_WOULD_BLOCK;
    sight.members = *replica_configuration(sight.replica);
    sight.peer_count = replica_progress(sight.replica, sight.peers, ARRAY_LEN(sight.peers));
    TRY(check_wish(move, &sight.members, error));
    return choose_step(move, &sight, error);
}

/* ---- a move's life -------------------------------------------------------------------------- */

static void end_move(struct move *move, enum status status, const struct error *error) {
    struct move **at = &move->ranges->moves;
    while (*at != move)
        at = &(*at)->next;
    *at = move->next;
    env_timer_stop(&move->timer);
    move->done(move->arg, status, error);
    mem_free(move);
}

static void look(void *arg) {
    struct move *move = arg;
    struct error error = {0};
    enum status status = take_step(move, &error);
    if (status != STATUS_WOULD_BLOCK)
        end_move(move, status, &error);
    else if (move->changed != STATUS_WOULD_BLOCK)
        look_soon(move);
}

static enum status admit_move(const struct ranges *ranges, struct range_move wish,
                              struct error *error) {
    if (wish.add_node == wish.remove_node)
        return error_set(error, STATUS_INVALID, "a move needs two different nodes");
    size_t count = 0;
    for (const struct move *move = ranges->moves; move; move = move->next, count++)
        if (move->wish.group == wish.group)
            return error_set(error, STATUS_BUSY, "range %" PRIu64 " is being moved already",
                             wish.group);
    if (count < MOVES_MAX) return STATUS_OK;
    return error_set(error, STATUS_BUSY, "this node moves %d ranges already", MOVES_MAX);
}

void range_move_start(struct ranges *ranges, struct range_move wish, const struct request *request,
                      void (*done)(void *arg, enum status status, const struct error *error),
                      void *arg) {
    struct error error;
    if (admit_move(ranges, wish, &error) != STATUS_OK) {
        done(arg, error.status, &error);
        return;
    }
    struct move *move = MEM_NEW(struct move);
    *move = (struct move){.ranges = ranges,
                          .env = ranges->options.env,
                          .next = ranges->moves,
                          .wish = wish,
                          .request = *request,
                          .done = done,
                          .arg = arg};
    move->began_ns = move->heard_ns = env_now_ns(move->env);
    ranges->moves = move;
    env_timer_init(&move->timer, look, move);
    look(move);
}

void ranges_end_moves(struct ranges *ranges) {
    struct error error;
    error_set(&error, STATUS_CANCELLED, "the node is stopping");
    while (ranges->moves)
        end_move(ranges->moves, STATUS_CANCELLED, &error);
}
