/* txn_gateway.c - the steps of a transaction at its gateway: it reads, asks to commit, and finds
 * out what became of that. */
#include "txn_steps.h"

static void answer_client(struct world *world, int t, enum phase outcome) {
    world->txn[t].phase = (uint8_t)outcome;
}

static void send_commit(struct world *world, int t) {
    struct txn *txn = &world->txn[t];
    txn->phase = COMMITTING;
    txn->joint = world->joined && !txn->pieces && keys_of(txn) == (bit(0) | bit(1));
    for (int key = 0; key < MODEL_KEYS; key++)
        if (part_at(txn, key))
            txn->letter[key] = ON_ITS_WAY;
        else
            world->repeats[key] &= (uint8_t)~bit(t);
}

void begin(struct search *search, const struct world *world, int t) {
    struct world next = *world;
    struct txn *txn = &next.txn[t];
    if (txn->phase != IDLE) return;
    for (int u = 0; u < MODEL_TXNS; u++)
        if (world->txn[u].phase == COMMITTED) txn->after |= bit(u);
    txn->unread = txn->reads;
    if (txn->point) {
        txn->phase = POINT_READING;
        for (int key = 0; key < MODEL_KEYS; key++)
            if (part_at(txn, key)) join_queue(&next, t, key);
        ADD(search, next, "T%d asks for the newest version", T(t));
    } else if (txn->reads != 0) {
        txn->phase = READING;
        txn->snapshot = new_ticket(world);
        ADD(search, next, "T%d begins: its snapshot is at %d", T(t), txn->snapshot);
    } else {
        send_commit(&next, t);
        ADD(search, next, "T%d writes without reading and asks to commit", T(t));
    }
}

/* ---- reading -------------------------------------------------------------------------------- */

static bool has_found_match(const struct world *world, const struct txn *txn) {
    for (int key = 0; key < MODEL_KEYS; key++)
        if (has(txn->searches, key) && is_match(world, txn->saw[key], key)) return true;
    return false;
}

static void go_on(struct world *world, int t) {
    struct txn *txn = &world->txn[t];
    if (txn->phase == MOVING || txn->unread != 0) return;
    if (has_found_match(world, txn))
        answer_client(world, t, ABORTED);
    else if (txn->writes != 0)
        send_commit(world, t);
    else
        answer_client(world, t, COMMITTED);
}

static void take_version(struct world *world, int t, int key, const struct place *from,
                         uint8_t up_to) {
    world->txn[t].saw[key] = newest_version(from, up_to);
    world->txn[t].unread &= (uint8_t)~bit(key);
}

/* Rule 2: a write that has its latches may still get a ticket below the moment of reading, unless
 * we know better: its ticket is above, or it got its latches after a larger ticket was known
 * here. */
static bool must_wait(const struct world *world, const struct place *leader, int t, int key,
                      uint8_t moment) {
    for (int u = 0; u < MODEL_TXNS; u++) {
        const struct seat *seat = &leader->seat[u];
        if (u == t || !has(world->txn[u].writes, key) || seat->latch < GRANTED) continue;
        if (has(world->unseen[key], u)) continue;
        if (seat->ticket <= moment && seat->known_ticket < moment) return true;
    }
    return false;
}

void read_snapshot(struct search *search, const struct world *world, int t, int key) {
    const struct txn *txn = &world->txn[t];
    const struct place *leader = &world->place[key], *deposed = &world->deposed[key];
    if (txn->phase != READING || !has(txn->unread, key) || has(txn->locks, key)) return;
    if (dropped(world, MODEL_READS_WAIT) || !must_wait(world, leader, t, key, txn->snapshot)) {
        struct world next = *world;
        take_version(&next, t, key, leader, txn->snapshot);
        go_on(&next, t);
        ADD(search, next, "T%d reads %c at %d", T(t), K(key), txn->snapshot);
    }
    if (world->proof[key] == 0 || must_wait(world, deposed, t, key, txn->snapshot)) return;
    if (txn->snapshot < world->proof[key] || dropped(world, MODEL_READS_NEED_PROOF)) {
        struct world next = *world;
        take_version(&next, t, key, deposed, txn->snapshot);
        go_on(&next, t);
        ADD(search, next, "T%d reads %c at %d from the leader that was deposed", T(t), K(key),
            txn->snapshot);
    }
}

void read_newest(struct search *search, const struct world *world, int t, int key) {
    const struct seat *seat = &world->place[key].seat[t];
    if (world->txn[t].phase != POINT_READING || !part_at(&world->txn[t], key)) return;
    if (seat->waits_for == 0 || dropped(world, MODEL_POINT_READS_WAIT)) {
        struct world next = *world;
        release(&next, t, key);
        take_version(&next, t, key, &world->place[key], UINT8_MAX);
        go_on(&next, t);
        ADD(search, next, "T%d reads the newest version of %c", T(t), K(key));
    }
    if (world->proof[key] == 0 || !dropped(world, MODEL_POINT_READS_NEED_PROOF)) return;
    struct world next = *world;
    release(&next, t, key);
    take_version(&next, t, key, &world->deposed[key], UINT8_MAX);
    go_on(&next, t);
    ADD(search, next, "T%d reads %c from the leader that was deposed", T(t), K(key));
}

/* ---- locking reads -------------------------------------------------------------------------- */

/* Rule 8: behind the row's lock the newest version is read, as of a new ticket. If that version is
 * newer than the snapshot, the snapshot has to move up to this ticket. */
void read_with_lock(struct search *search, const struct world *world, int t, int key) {
    const struct txn *txn = &world->txn[t];
    const struct place *leader = &world->place[key];
    uint8_t ticket = new_ticket(world);
    if (txn->phase != READING || !has(txn->unread, key) || !has(txn->locks, key)) return;
    if (must_wait(world, leader, t, key, ticket)) return;
    struct world next = *world;
    struct txn *mine = &next.txn[t];
    take_version(&next, t, key, leader, ticket);
    bool moves = newest_version(leader, ticket) != newest_version(leader, txn->snapshot);
    if (moves && dropped(world, MODEL_MOVES_ARE_CHECKED)) {
        mine->snapshot = ticket;
    } else if (moves) {
        mine->phase = MOVING;
        mine->target = dropped(world, MODEL_MOVES_TO_THE_READ) ? 0 : ticket;
        mine->unconfirmed = txn->reads & (uint8_t)~txn->unread;
    }
    go_on(&next, t);
    ADD(search, next, "T%d locks %c and reads its newest version%s", T(t), K(key),
        moves ? ", which is newer than its snapshot" : "");
}

static bool has_changed(const struct world *world, int t, int key) {
    const struct txn *txn = &world->txn[t];
    if (has(txn->filters, key))
        return filter_conflicts(world, t, key,
                                dropped(world, MODEL_FILTERS_MOVE_AS_OF) ? UINT8_MAX : txn->target);
    if (needs_existence(world, t, key))
        return !is_live(world, newest_version(&world->place[key], txn->target), key);
    for (int u = 0; u < MODEL_TXNS; u++) {
        uint8_t version = world->place[key].seat[u].version;
        if (version > txn->snapshot && version <= txn->target) return true;
    }
    return false;
}

static void arrive(struct search *search, const struct world *world, int t) {
    struct world next = *world;
    struct txn *txn = &next.txn[t];
    txn->phase = READING;
    txn->snapshot = txn->target;
    txn->target = 0;
    go_on(&next, t);
    ADD(search, next, "T%d has moved its snapshot up to %d", T(t), world->txn[t].target);
}

void confirm_read(struct search *search, const struct world *world, int t, int key) {
    const struct txn *txn = &world->txn[t];
    if (txn->phase != MOVING || (key > 0 && (txn->target == 0 || txn->unconfirmed == 0))) return;
    struct world next = *world;
    if (txn->target == 0) {
        next.txn[t].target = new_ticket(world);
        ADD(search, next, "T%d gets timestamp %d for its new snapshot", T(t), next.txn[t].target);
    } else if (txn->unconfirmed == 0) {
        arrive(search, world, t);
    } else if (has(txn->unconfirmed, key) &&
               !must_wait(world, &world->place[key], t, key, txn->target)) {
        next.txn[t].unconfirmed &= (uint8_t)~bit(key);
        bool changed = has_changed(world, t, key);
        if (changed) answer_client(&next, t, ABORTED);
        ADD(search, next, "T%d asks whether %c has changed up to %d: %s", T(t), K(key), txn->target,
            changed ? "yes, and it is aborted" : "no");
    }
}

/* ---- the answer ----------------------------------------------------------------------------- */

void hear_yes(struct world *world, int t, int key) {
    struct txn *txn = &world->txn[t];
    txn->letter[key] = ACCEPTED;
    for (int other = 0; other < MODEL_KEYS; other++)
        if (part_at(txn, other) && txn->letter[other] != ACCEPTED) return;
    answer_client(world, t, COMMITTED);
}

void hear_no(struct world *world, int t) {
    if (world->txn[t].phase == COMMITTING) answer_client(world, t, ABORTED);
}

void send_in_two_parts(struct world *world, int t) {
    world->txn[t].joint = false;
    for (int key = 0; key < MODEL_KEYS; key++)
        world->txn[t].letter[key] = ON_ITS_WAY;
}

/* Rule 5: an answer was lost, but the records tell. They lie under the first key of each part. */
void learn_outcome(struct search *search, const struct world *world, int t) {
    bool all_prepared = true, committed = false, refused = false, gone = false;
    if (world->txn[t].phase != COMMITTING) return;
    for (int key = 0; key < MODEL_KEYS; key++) {
        enum record record = record_at(world, t, key);
        if (!part_at(&world->txn[t], key)) continue;
        gone = gone || record == GONE;
        committed = committed || record == DECIDED_COMMIT;
        all_prepared = all_prepared && (record == PREPARED || record == DECIDED_COMMIT);
        refused = refused || record == REFUSED || record == DECIDED_ABORT;
    }
    committed = committed || all_prepared;
    if (!committed && !refused && !gone) return;
    struct world next = *world;
    answer_client(&next, t, refused ? ABORTED : committed ? COMMITTED : UNKNOWN);
    ADD(search, next, "T%d's gateway queries the records: %s", T(t),
        refused     ? "ABORTED"
        : committed ? "COMMITTED"
                    : "they are gone, the outcome is UNKNOWN");
}

/* Without rule 5 a gateway that lost an answer would do this. In the same range the commit would
 * recognise itself; in two parts it cannot. */
void send_again(struct search *search, const struct world *world, int t) {
    const struct txn *txn = &world->txn[t];
    if (!dropped(world, MODEL_ASKS_BEFORE_AGAIN) || txn->phase != COMMITTING) return;
    if (!txn->joint || world->joined || txn->letter[0] != ARRIVED) return;
    if (world->place[0].seat[t].latch != FREE) return;
    struct world next = *world;
    send_in_two_parts(&next, t);
    for (int key = 0; key < MODEL_KEYS; key++) /* it has a new id */
        next.place[key].seat[t].record = NO_RECORD;
    ADD(search, next, "T%d is sent again, in two parts", T(t));
}
