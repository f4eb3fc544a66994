/* replica_hand_over.c - a node gives leaderships away: all when it is about to stop or its disk is
 * full, damaged or slow, one when it is asked to.
 *
 * If it just stopped, the others would notice only when their patience ends, and nobody writes for
 * that long. If it led with a full disk, nobody would write at all, though the others have room. */
#include <assert.h>
#include <inttypes.h>

#include "mem.h"
#include "replica_internal.h"

enum { MAX_LAG_ENTRIES = 256 };
/* Doubled after each try, up to a minute: perhaps all disks are full. */
#define GIVE_WAY_PAUSE_NS NS_PER_S
/* Doubled likewise, up to 8 s. Writes wait while a stalled node leads. */
#define STALLED_PAUSE_NS (500 * NS_PER_MS)

/* The followers that may lead, and will still be members then. */
static size_t list_heirs(const struct replica *replica,
                         struct raft_progress_view peers[RAFT_MAX_VOTERS]) {
    size_t count = replica_progress(replica, peers, RAFT_MAX_VOTERS), kept = 0;
    for (size_t i = 0; i < count; i++)
        if (peers[i].suffrage == RAFT_VOTER || peers[i].suffrage == RAFT_INCOMING)
            peers[kept++] = peers[i];
    return kept;
}

uint64_t replica_choose_heir(const struct replica *replica) {
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    size_t count = list_heirs(replica, peers);
    const struct raft_progress_view *best = NULL;
    for (size_t i = 0; i < count; i++) {
        if (!peers[i].active || peers[i].snapshot) continue;
        if (replica_is_quarantined(replica, peers[i].node)) continue;
        if (best == NULL || peers[i].match > best->match) best = &peers[i];
    }
    return best == NULL ? 0 : best->node;
}

void replica_set_before_hand_over(struct replica_set *set, void (*prepare)(void *arg), void *arg) {
    set->shutdown.prepare = prepare;
    set->shutdown.prepare_arg = arg;
}

void replica_set_hand_over(struct replica_set *set, void (*done)(void *arg), void *arg) {
    assert(set->shutdown.done == NULL && done != NULL);
    set->shutdown.done = done;
    set->shutdown.done_arg = arg;
    if (set->shutdown.prepare != NULL)
        set->shutdown.prepare(set->shutdown.prepare_arg);
    else
        replica_set_finish_hand_over(set);
}

void replica_set_finish_hand_over(struct replica_set *set) {
    for (struct replica *replica = set->replicas; replica != NULL; replica = replica->next) {
        struct raft_event event = {.type = RAFT_EVENT_TRANSFER,
                                   .node = replica_choose_heir(replica)};
        if (event.node != 0 && replica_step(replica, &event, NULL) == STATUS_INVALID) assert(false);
    }
    set->shutdown.have_started = true;
    env_post(set->env, &set->again_task); /* a turn ends soon, whatever there is to do */
}

/* An heir that stands does not need us any more: without our vote it wins if a majority is left,
 * and otherwise nobody could lead anyway. */
void replica_note_handed_over(struct replica_set *set) {
    if (set->shutdown.done == NULL || !set->shutdown.have_started) return;
    for (const struct replica *replica = set->replicas; replica != NULL; replica = replica->next)
        if (raft_status(replica->raft).heir != 0) return;
    void (*done)(void *arg) = set->shutdown.done;
    set->shutdown.done = NULL;
    done(set->shutdown.done_arg);
}

/* Proposals are refused until the heir has caught up. */
static bool can_take_over(const struct replica *replica, uint64_t heir) {
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    size_t count = list_heirs(replica, peers);
    uint64_t last = raft_status(replica->raft).last_index;
    if (replica_is_quarantined(replica, heir)) return false;
    for (size_t i = 0; i < count; i++)
        if (peers[i].node == heir)
            return peers[i].active && !peers[i].snapshot &&
                   peers[i].match + MAX_LAG_ENTRIES >= last;
    return false;
}

enum status replica_check_heir(const struct replica *replica, uint64_t heir) {
    if (!replica->leads) return STATUS_NOT_LEADER;
    return can_take_over(replica, heir) ? STATUS_OK : STATUS_UNAVAILABLE;
}

enum status replica_hand_over(struct replica *replica, uint64_t heir) {
    TRY(replica_check_heir(replica, heir));
    struct raft_event event = {.type = RAFT_EVENT_TRANSFER, .node = heir};
    return replica_step(replica, &event, NULL);
}

/* ---- a full, damaged or stalled disk -------------------------------------------------------- */

enum storage_state replica_set_storage_state(const struct replica_set *set) {
    struct engine *engine = set->options.engine;
    if (set->engine_full || engine_reserve_writable(engine) != STATUS_OK ||
        log_store_writable(set->options.log) == STATUS_NO_SPACE)
        return STORAGE_FULL;
    if (replica_set_damage(set) != NULL) return STORAGE_DAMAGED;
    if (replica_set_is_stalled(set)) return STORAGE_STALLED;
    /* An engine that waits for space looks as if it hung. */
    if (engine_writable(engine) != STATUS_OK) return STORAGE_LOW;
    if (set->disk.hang) return STORAGE_STALLED;
    return replica_set_lags(set) ? STORAGE_LAGGING : STORAGE_OK;
}

const char *storage_state_name(enum storage_state state) {
    static const char *const names[] = {[STORAGE_OK] = "ok",
                                        [STORAGE_LOW] = "low on disk",
                                        [STORAGE_DAMAGED] = "damaged",
                                        [STORAGE_FULL] = "disk full",
                                        [STORAGE_STALLED] = "disk stalled",
                                        [STORAGE_LAGGING] = "lagging"};
    return (size_t)state < ARRAY_LEN(names) ? names[state] : "unknown";
}

/* When all disks become slow together, the leader may notice first. */
bool replica_set_can_lead(const struct replica_set *set) {
    return replica_set_storage_state(set) == STORAGE_OK && !replica_set_sync_is_slow(set) &&
           !replica_set_may_lag(set);
}

/* Any disk is better than a leader that serves nothing. */
bool replica_accepts_transfer(const struct replica *replica, uint64_t leader) {
    return replica_set_can_lead(replica->set) || replica_is_quarantined(replica, leader);
}

static void log_storage_change(struct replica_set *set, enum storage_state state) {
    struct log *log = env_log(set->env);
    enum storage_state before = set->logged_storage;
    if (state == before) return;
    set->logged_storage = state;
    if (state == STORAGE_OK && before == STORAGE_LAGGING)
        log_info(log, "replica", "the engine keeps up again");
    else if (state == STORAGE_LAGGING)
        log_warn(log, "replica",
                 "lagging: the engine applies committed entries too slowly; this node leads only "
                 "where no other can");
    else if (state == STORAGE_OK)
        log_info(log, "replica", "the disk %s again",
                 before == STORAGE_STALLED ? "responds" : "has room");
    else if (state == STORAGE_STALLED && set->disk.hang)
        log_warn(log, "replica", "disk stalled: %s; this node leads only where no other can",
                 set->disk.hang);
    else if (state == STORAGE_STALLED)
        log_warn(log, "replica",
                 "disk stalled: a sync of the WAL is overdue; this node leads only where no other "
                 "can waited_ms=%" PRIu64,
                 replica_set_sync_age_ns(set) / NS_PER_MS);
    else if (state == STORAGE_DAMAGED)
        log_error(log, "replica",
                  "storage is damaged: this node stops leading; run cairn check, then replace the "
                  "node error=\"%s\"",
                  replica_set_damage(set)->message);
    else
        log_warn(log, "replica", "%s: this node refuses writes%s", storage_state_name(state),
                 state == STORAGE_FULL ? "" : " as a leader");
}

/* Nobody tells whether the others have room: one after the other is asked, and who has none
 * declines by its silence. */
uint64_t replica_next_heir(const struct replica *replica, uint64_t tries) {
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    size_t count = list_heirs(replica, peers);
    for (size_t i = 0; i < count; i++) {
        uint64_t node = peers[(i + tries) % count].node;
        if (can_take_over(replica, node)) return node;
    }
    return 0;
}

/* Otherwise the election and every later commit would still wait for this node's disk. */
static bool has_majority_without_us(const struct replica *replica) {
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    size_t count = list_heirs(replica, peers), active = 0;
    for (size_t i = 0; i < count; i++)
        active += peers[i].active;
    return active > (count + 1) / 2;
}

static uint64_t give_way_pause_ns(enum storage_state state, uint64_t tries) {
    if (state == STORAGE_STALLED || state == STORAGE_LAGGING)
        return STALLED_PAUSE_NS << (tries < 4 ? tries : 4);
    return GIVE_WAY_PAUSE_NS << (tries < 6 ? tries : 6);
}

static bool leads_any_group(const struct replica_set *set) {
    for (const struct replica *replica = set->replicas; replica != NULL; replica = replica->next)
        if (raft_status(replica->raft).role == RAFT_LEADER) return true;
    return false;
}

/* Such a node still stands for election, because it may have the only complete log. If it wins, it
 * brings a follower up to date and hands over. */
void replica_set_give_way(struct replica_set *set) {
    uint64_t now_ns = env_now_ns(set->env);
    enum storage_state state = replica_set_storage_state(set);
    log_storage_change(set, state);
    if (state == STORAGE_OK || !leads_any_group(set)) {
        set->give_way_tries = 0;
        return;
    }
    if (set->give_way_tries > 0 && now_ns < set->give_way_due_ns) return;
    /* If only the engine is slow, this node still counts towards a majority. */
    bool cannot_log =
        state == STORAGE_STALLED && (replica_set_is_stalled(set) || !replica_set_lags(set));
    uint64_t given = 0;
    for (struct replica *replica = set->replicas; replica != NULL; replica = replica->next) {
        if (raft_status(replica->raft).role != RAFT_LEADER) continue;
        if (cannot_log && !has_majority_without_us(replica)) continue;
        struct raft_event event = {.type = RAFT_EVENT_TRANSFER,
                                   .node = replica_next_heir(replica, set->give_way_tries)};
        if (event.node != 0 && replica_step(replica, &event, NULL) == STATUS_OK) given++;
    }
    if (given == 0) return;
    set->give_way_due_ns = now_ns + give_way_pause_ns(state, set->give_way_tries++);
    const char *trouble = state == STORAGE_DAMAGED   ? "damaged"
                          : state == STORAGE_LAGGING ? "slow"
                                                     : "full";
    log_warn(env_log(set->env), "replica",
             "the disk is %s: transferring leaderships groups=%" PRIu64,
             state == STORAGE_STALLED ? "stalled" : trouble, given);
}
