/* txn_leader.c - the steps of a commit or a PREPARE at the leader of its range. */
#include "txn_steps.h"

/* ---- latches -------------------------------------------------------------------------------- */

static bool is_in_the_way(const struct world *world, int t, int u, int key) {
    const struct seat *seat = &world->place[key].seat[u];
    if (u == t || seat->latch == FREE || seat->latch == STRAY || has(world->unseen[key], u))
        return false;
    if (dropped(world, MODEL_LATCHED_UNTIL_APPLIED) && seat->latch == PROPOSED &&
        !is_multi_range(&world->txn[u]))
        return false;
    if (dropped(world, MODEL_PREDICATES_ARE_LATCHED) &&
        has(world->txn[t].searches | world->txn[u].searches, key))
        return false;
    return conflict(&world->txn[t], &world->txn[u], key);
}

void join_queue(struct world *world, int t, int key) {
    for (int k = 0; k < MODEL_KEYS; k++) {
        if (!has(part_at(&world->txn[t], key), k)) continue;
        struct seat *seat = &world->place[k].seat[t];
        seat->latch = QUEUED;
        for (int u = 0; u < MODEL_TXNS; u++)
            if (is_in_the_way(world, t, u, k)) seat->waits_for |= bit(u);
    }
}

static void let_others_pass(struct world *world, int t, int key) {
    for (int u = 0; u < MODEL_TXNS; u++)
        world->place[key].seat[u].waits_for &= (uint8_t)~bit(t);
}

void release(struct world *world, int t, int key) {
    for (int k = 0; k < MODEL_KEYS; k++) {
        if (!has(part_at(&world->txn[t], key), k)) continue;
        struct seat *seat = &world->place[k].seat[t];
        seat->latch = FREE;
        seat->waits_for = seat->known_ticket = 0;
        world->unseen[k] &= (uint8_t)~bit(t);
        let_others_pass(world, t, k);
    }
}

/* For whom it waits, at all keys of the part. */
static uint8_t waits_for(const struct world *world, int t, int key) {
    uint8_t ahead = 0;
    for (int k = 0; k < MODEL_KEYS; k++)
        if (has(part_at(&world->txn[t], key), k)) ahead |= world->place[k].seat[t].waits_for;
    return ahead;
}

/* Rule 7: whether it would wait, through the whole queue, for an older transaction that may itself
 * wait elsewhere, or for another piece of its own. T1 is the oldest. */
static bool waits_for_older(const struct world *world, int t, int key) {
    uint8_t ahead = waits_for(world, t, key);
    for (int i = 0; i < MODEL_TXNS; i++)
        for (int u = 0; u < MODEL_TXNS; u++)
            if (has(ahead, u)) ahead |= waits_for(world, u, world->txn[u].joint ? 0 : key);
    for (int u = 0; u <= t; u++)
        if (has(ahead, u) && is_multi_range(&world->txn[u])) return true;
    return false;
}

/* ---- refusals ------------------------------------------------------------------------------- */

/* Rule 5: who refuses a PREPARE remembers it, lest a copy that comes later succeeds. */
static void refuse(struct world *world, int t, int key) {
    struct seat *seat = &world->place[key].seat[t];
    release(world, t, key);
    seat->ticket = 0;
    if (!dropped(world, MODEL_REFUSALS_RECORDED) && seat->record == NO_RECORD)
        seat->record = REFUSED;
    hear_no(world, t);
}

static bool is_below_floor(const struct world *world, int t, int key) {
    return has(world->refused[key], t) && !dropped(world, MODEL_FLOOR_REFUSES);
}

/* ---- the way of a request ------------------------------------------------------------------- */

/* A part that lies in two ranges now has no effect. */
static bool comes_too_late(struct search *search, const struct world *world, int t, bool again) {
    if (!world->txn[t].joint || world->joined) return false;
    if (again) return true;
    struct world next = *world;
    send_in_two_parts(&next, t);
    ADD(search, next, "T%d finds its range split, and is sent in two parts", T(t));
    return true;
}

void receive(struct search *search, const struct world *world, int t, int key) {
    const struct txn *txn = &world->txn[t];
    const struct seat *seat = &world->place[key].seat[t];
    bool again = has(world->repeats[key], t) && txn->letter[key] >= ARRIVED && seat->latch == FREE;
    if (txn->letter[key] != ON_ITS_WAY && !again) return;
    if (again && (seat->record != NO_RECORD || !part_at(txn, key))) return; /* changes nothing */
    if (comes_too_late(search, world, t, again)) return;
    struct world next = *world;
    if (again) next.repeats[key] &= (uint8_t)~bit(t);
    if (!again) next.txn[t].letter[key] = ARRIVED;
    const char *what = again ? "a second request" : "the request";
    if (seat->record != NO_RECORD || is_below_floor(world, t, key)) {
        refuse(&next, t, key);
        ADD(search, next, "T%d is rejected at %c: %s", T(t), K(key),
            seat->record != NO_RECORD ? "it has a record already" : "its id is below the floor");
        return;
    }
    join_queue(&next, t, key);
    if (is_multi_range(txn) && !dropped(world, MODEL_WAIT_FOR_YOUNGER) &&
        waits_for_older(&next, t, key)) {
        refuse(&next, t, key);
        ADD(search, next, "T%d is rejected at %c: it would wait for an older one", T(t), K(key));
        return;
    }
    if (dropped(world, MODEL_TICKET_AFTER_LATCHES))
        next.place[key].seat[t].ticket = new_ticket(world);
    ADD(search, next, "%s of T%d to commit arrives at %c%s", what, T(t), K(key),
        waits_for(&next, t, key) ? " and waits for latches" : "");
}

void grant(struct search *search, const struct world *world, int t, int key) {
    uint8_t part = part_at(&world->txn[t], key);
    if (world->txn[t].point || part == 0 || world->place[key].seat[t].latch != QUEUED) return;
    if (waits_for(world, t, key) != 0) return;
    struct world next = *world;
    for (int k = 0; k < MODEL_KEYS; k++) {
        if (!has(part, k)) continue;
        next.place[k].seat[t].latch = GRANTED;
        next.place[k].seat[t].known_ticket = world_last_ticket(world);
    }
    ADD(search, next, "T%d has its latches at %c", T(t), K(key));
}

/* Only the newest version is tested: a match that has been overwritten is no conflict. */
static bool has_new_match(const struct world *world, int t, int key) {
    uint8_t newest = newest_version(&world->place[key], UINT8_MAX);
    return is_match(world, newest, key) &&
           world->place[key].seat[newest - 1].version > world->txn[t].snapshot;
}

static bool read_is_outdated(const struct world *world, int t, int key) {
    if (has(world->txn[t].filters, key)) return filter_conflicts(world, t, key, UINT8_MAX);
    if (has(world->txn[t].searches, key))
        return !dropped(world, MODEL_PREDICATES_ARE_VALIDATED) && has_new_match(world, t, key);
    if (needs_existence(world, t, key))
        return !dropped(world, MODEL_EXISTENCE_IS_VALIDATED) &&
               !is_live(world, newest_version(&world->place[key], UINT8_MAX), key);
    for (int u = 0; u < MODEL_TXNS; u++)
        if (u != t && world->place[key].seat[u].version > world->txn[t].snapshot) return true;
    return false;
}

/* Rule 4: something that it read in this range is no longer true. */
static bool is_outdated(const struct world *world, int t, int key) {
    const struct txn *txn = &world->txn[t];
    for (int k = 0; k < MODEL_KEYS; k++)
        if (has(part_at(txn, key) & txn->reads, k) && read_is_outdated(world, t, k)) return true;
    return false;
}

static void propose(struct search *search, const struct world *world, int t, int key) {
    struct world next = *world;
    uint8_t ticket = world->place[key].seat[t].ticket;
    if (ticket == 0) ticket = new_ticket(world);
    for (int k = 0; k < MODEL_KEYS; k++) {
        if (!has(part_at(&world->txn[t], key), k)) continue;
        next.place[k].seat[t].latch = PROPOSED;
        next.place[k].seat[t].ticket = ticket;
        next.behind[k][t] = world->deciding[k];
        if (dropped(world, MODEL_LATCHED_UNTIL_APPLIED) && !is_multi_range(&world->txn[t]))
            let_others_pass(&next, t, k);
    }
    ADD(search, next, "T%d gets timestamp %d at %c and is proposed", T(t), ticket, K(key));
}

void evaluate(struct search *search, const struct world *world, int t, int key) {
    const struct seat *seat = &world->place[key].seat[t];
    const char *reason = NULL;
    if (seat->latch != GRANTED || !part_at(&world->txn[t], key)) return;
    if (seat->record == REFUSED)
        reason = "a rejection is on record";
    else if (is_below_floor(world, t, key))
        reason = "its id is below the floor now";
    else if (is_outdated(world, t, key) && !dropped(world, MODEL_READS_ARE_VALIDATED))
        reason = "what it read has changed";
    if (reason == NULL) {
        propose(search, world, t, key);
        return;
    }
    struct world next = *world;
    refuse(&next, t, key);
    ADD(search, next, "T%d is rejected at %c: %s", T(t), K(key), reason);
}

/* One range: it is committed. Several: it is prepared, and keeps its latches. */
void apply(struct world *world, int t, int key) {
    struct txn *txn = &world->txn[t];
    struct seat *seat = &world->place[key].seat[t];
    if (is_multi_range(txn)) {
        seat->record = PREPARED;
        seat->latch = HELD;
        if (dropped(world, MODEL_READ_RANGES_STAY_LATCHED) && !has(txn->writes, key))
            release(world, t, key);
        return;
    }
    for (int k = 0; k < MODEL_KEYS; k++)
        if (has(txn->writes, k)) world->place[k].seat[t].version = seat->ticket;
    if (!dropped(world, MODEL_ONE_RANGE_RECORDED)) seat->record = DECIDED_COMMIT;
    release(world, t, key);
}

void replicate(struct search *search, const struct world *world, int t, int key) {
    const struct seat *seat = &world->place[key].seat[t];
    const char *how = is_multi_range(&world->txn[t]) ? "prepared" : "committed";
    if (!part_at(&world->txn[t], key)) return;
    if (seat->latch != PROPOSED && seat->latch != STRAY) return;
    if (seat->latch == STRAY && seat->record != NO_RECORD) return;
    for (int k = 0; k < MODEL_KEYS; k++)
        if (has(part_at(&world->txn[t], key), k) && world->behind[k][t] != 0) return;
    struct world next = *world;
    apply(&next, t, key);
    struct world heard = next;
    ADD(search, next, "T%d is %s at %c, and the answer is lost", T(t), how, K(key));
    if (world->txn[t].phase != COMMITTING) return;
    hear_yes(&heard, t, key);
    ADD(search, heard, "T%d is %s at %c%s", T(t), how, K(key),
        heard.txn[t].phase == COMMITTED ? ", and its client gets COMMITTED" : "");
}

/* ---- the outcome ---------------------------------------------------------------------------- */

static bool somebody_wants_to_know(const struct world *world, int t) {
    return world->txn[t].phase == COMMITTING ||
           (world->txn[t].phase > COMMITTING && is_prepared(world, t));
}

/* Rule 5: whoever waited too long asks a range that has not answered. What it finds there, or puts
 * there, is final. */
void probe(struct search *search, const struct world *world, int t, int key) {
    const struct seat *seat = &world->place[key].seat[t];
    /* The story about unrecorded rejections should not take a shortcut through a recorded one. */
    if (dropped(world, MODEL_REFUSALS_RECORDED) && world->txn[t].letter[key] == ON_ITS_WAY) return;
    if (!somebody_wants_to_know(world, t) || !part_at(&world->txn[t], key)) return;
    if (record_at(world, t, key) != NO_RECORD) return;
    struct world next = *world;
    if (seat->latch == FREE) {
        if (dropped(world, MODEL_PROBES_RECORDED)) {
            if (world->txn[t].phase != COMMITTING) return;
            hear_no(&next, t);
            ADD(search, next, "a probe finds nothing of T%d at %c: its client gets ABORTED", T(t),
                K(key));
            return;
        }
        next.place[key].seat[t].record = REFUSED;
        ADD(search, next, "a probe finds nothing of T%d at %c and records a rejection", T(t),
            K(key));
    } else if (seat->latch == PROPOSED && dropped(world, MODEL_PROBES_WAIT)) {
        apply(&next, t, key);
        release(&next, t, key);
        if (world->txn[t].phase == COMMITTING) hear_yes(&next, t, key);
        next.place[key].seat[t].record = REFUSED;
        ADD(search, next, "a probe overtakes T%d at %c: the log has both", T(t), K(key));
    }
}

/* Somebody can know that it is committed. */
static bool all_have_prepared(const struct world *world, int t) {
    if (world->txn[t].phase == COMMITTED) return true;
    for (int key = 0; key < MODEL_KEYS; key++) {
        enum record record = record_at(world, t, key);
        if (record != PREPARED && record != DECIDED_COMMIT) return false;
    }
    return true;
}

void set_version(struct world *world, int t, int key, uint8_t ticket) {
    if (has(world->txn[t].writes, key)) world->place[key].seat[t].version = ticket;
}

/* The exception to rule 1: a DECIDE that commits only repeats what the records say already. So the
 * leader may show the versions and release the latches before the entry is replicated. The record
 * says PREPARED until then, and whatever this leader proposes next is behind the DECIDE. */
void apply_early(struct search *search, const struct world *world, int t, int key) {
    if (world->place[key].seat[t].latch != HELD) return;
    if (!all_have_prepared(world, t) && !dropped(world, MODEL_EARLY_ONLY_IF_COMMITTED)) return;
    struct world next = *world;
    uint8_t ticket = commit_ticket(world, t);
    set_version(&next, t, key, ticket);
    release(&next, t, key);
    next.deciding[key] |= bit(t);
    if (has(world->txn[t].writes, key)) next.shown[key] |= bit(t);
    ADD(search, next, "T%d is applied early at %c, at %d, and releases its latches", T(t), K(key),
        ticket);
}

static void decide_as(struct search *search, const struct world *world, int t, int key,
                      uint8_t ticket) {
    struct world next = *world;
    set_version(&next, t, key, ticket);
    next.place[key].seat[t].record = ticket != 0 ? DECIDED_COMMIT : DECIDED_ABORT;
    release(&next, t, key);
    next.deciding[key] &= (uint8_t)~bit(t);
    next.shown[key] &= (uint8_t)~bit(t);
    for (int u = 0; u < MODEL_TXNS; u++)
        next.behind[key][u] &= (uint8_t)~bit(t);
    if (ticket != 0)
        ADD(search, next, "T%d is decided at %c: committed at %d", T(t), K(key), ticket);
    else
        ADD(search, next, "T%d is decided at %c: aborted", T(t), K(key));
}

/* DECIDE, from whoever has seen enough records, is replicated and applied. */
void decide(struct search *search, const struct world *world, int t, int key) {
    const struct txn *txn = &world->txn[t];
    if (world->place[key].seat[t].record != PREPARED) return;
    bool refused = txn->phase == ABORTED;
    for (int other = 0; other < MODEL_KEYS; other++) {
        enum record record = record_at(world, t, other);
        refused = refused || record == REFUSED || record == DECIDED_ABORT;
    }
    if (dropped(world, MODEL_ONLY_REFUSALS_ABORT) && txn->phase == COMMITTING) refused = true;
    uint8_t ticket = commit_ticket(world, t);
    if (dropped(world, MODEL_ONE_TICKET)) ticket = world->place[key].seat[t].ticket;
    if (all_have_prepared(world, t)) decide_as(search, world, t, key, ticket);
    if (refused) decide_as(search, world, t, key, 0);
}
