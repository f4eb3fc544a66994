/* txn_world.c - looking at a state, and making equal what makes no difference. */
#include "txn_world.h"

#include <assert.h>
#include <string.h>

uint8_t part_at(const struct txn *txn, int key) {
    if (!txn->joint) return keys_of(txn) & bit(key);
    return key == 0 ? keys_of(txn) : 0;
}

bool is_multi_range(const struct txn *txn) {
    return !txn->joint && has(keys_of(txn), 0) && has(keys_of(txn), 1);
}

bool conflict(const struct txn *a, const struct txn *b, int key) {
    return has((a->writes & keys_of(b)) | (b->writes & keys_of(a)), key);
}

uint8_t newest_version(const struct place *place, uint8_t up_to) {
    uint8_t whose = 0, newest = 0;
    for (int t = 0; t < MODEL_TXNS; t++) {
        uint8_t version = place->seat[t].version;
        if (version <= newest || version > up_to) continue;
        newest = version;
        whose = (uint8_t)(t + 1);
    }
    return whose;
}

bool is_live(const struct world *world, uint8_t version, int key) {
    return version == 0 || !has(world->txn[version - 1].deletes, key);
}

bool is_match(const struct world *world, uint8_t version, int key) {
    return has(version == 0 ? world->matching : world->txn[version - 1].matches, key);
}

bool filter_conflicts(const struct world *world, int t, int key, uint8_t up_to) {
    uint8_t before = newest_version(&world->place[key], world->txn[t].snapshot);
    uint8_t after = newest_version(&world->place[key], up_to);
    if (before == after) return false;
    return (world->without != MODEL_FILTERS_TEST_OLD_ROWS && is_match(world, before, key)) ||
           (world->without != MODEL_FILTERS_TEST_NEW_ROWS && is_match(world, after, key));
}

bool needs_existence(const struct world *world, int t, int key) {
    return has(world->txn[t].checks, key) && is_live(world, world->txn[t].saw[key], key);
}

uint8_t commit_ticket(const struct world *world, int t) {
    uint8_t at_a = world->place[0].seat[t].ticket, at_b = world->place[1].seat[t].ticket;
    return at_a > at_b ? at_a : at_b;
}

/* Below the floor nothing can come any more: that is a refusal, even without a record. But where
 * records are gone there may have been one. */
enum record record_at(const struct world *world, int t, int key) {
    const struct seat *seat = &world->place[key].seat[t];
    if (seat->record == GONE && world->without == MODEL_GONE_IS_NO_REFUSAL) return REFUSED;
    if (seat->record != NO_RECORD || seat->latch != FREE) return seat->record;
    bool refused = has(world->refused[key], t) && world->without != MODEL_FLOOR_REFUSES;
    return refused ? REFUSED : NO_RECORD;
}

static bool is_answered(const struct txn *txn) { return txn->phase >= COMMITTED; }

static bool has_latch(const struct world *world, int t) {
    for (int key = 0; key < MODEL_KEYS; key++)
        if (world->place[key].seat[t].latch != FREE) return true;
    return false;
}

bool is_prepared(const struct world *world, int t) {
    for (int key = 0; key < MODEL_KEYS; key++)
        if (world->place[key].seat[t].record == PREPARED) return true;
    return false;
}

bool world_is_over(const void *state) {
    const struct world *world = state;
    for (int t = 0; t < MODEL_TXNS; t++)
        if (!is_answered(&world->txn[t]) || has_latch(world, t) || is_prepared(world, t))
            return false;
    return true;
}

/* ---- what no longer matters ----------------------------------------------------------------- */

/* Whether a message of it may still arrive somewhere. */
static bool may_arrive(const struct world *world, int t) {
    for (int key = 0; key < MODEL_KEYS; key++)
        if (world->txn[t].letter[key] == ON_ITS_WAY || has(world->repeats[key], t)) return true;
    return false;
}

static void forget_decided(struct world *world, int t) {
    struct txn *txn = &world->txn[t];
    if (has_latch(world, t) || is_prepared(world, t)) return;
    for (int key = 0; key < MODEL_KEYS; key++)
        world->place[key].seat[t].ticket = 0;
    if (!is_answered(txn) || may_arrive(world, t)) return;
    txn->snapshot = txn->joint = 0;
    for (int key = 0; key < MODEL_KEYS; key++) {
        txn->letter[key] = world->place[key].seat[t].record = 0;
        world->refused[key] &= (uint8_t)~bit(t);
    }
}

static void forget_aborted_reads(struct txn *txn) {
    if (txn->phase != ABORTED) return;
    memset(txn->saw, 0, sizeof(txn->saw));
    txn->after = txn->target = txn->unread = txn->unconfirmed = 0;
}

/* A deposed leader matters as long as somebody may read from it. */
static void forget_deposed(struct world *world) {
    for (int t = 0; t < MODEL_TXNS; t++)
        if (world->txn[t].phase < COMMITTING) return;
    memset(world->deposed, 0, sizeof(world->deposed));
    memset(world->proof, 0, sizeof(world->proof));
}

/* ---- tickets -------------------------------------------------------------------------------- */

/* Every place that holds a ticket. */
enum { TICKETS = 2 * MODEL_TXNS + MODEL_KEYS * (1 + 2 * 3 * MODEL_TXNS) };

static void list_tickets(struct world *world, uint8_t *places[TICKETS]) {
    size_t count = 0;
    for (int t = 0; t < MODEL_TXNS; t++) {
        places[count++] = &world->txn[t].snapshot;
        places[count++] = &world->txn[t].target;
    }
    for (int key = 0; key < MODEL_KEYS; key++) {
        places[count++] = &world->proof[key];
        for (int t = 0; t < MODEL_TXNS; t++) {
            struct seat *seats[] = {&world->place[key].seat[t], &world->deposed[key].seat[t]};
            for (int i = 0; i < 2; i++) {
                places[count++] = &seats[i]->known_ticket;
                places[count++] = &seats[i]->ticket;
                places[count++] = &seats[i]->version;
            }
        }
    }
}

uint8_t world_last_ticket(const struct world *world) {
    struct world copy = *world;
    uint8_t *places[TICKETS], last = 0;
    list_tickets(&copy, places);
    for (size_t i = 0; i < TICKETS; i++)
        if (*places[i] > last) last = *places[i];
    return last;
}

/* What a leader knew is only ever compared with moments of reading: the largest one below it says
 * as much. */
static uint8_t as_moment(const struct world *world, uint8_t known) {
    uint8_t largest = 0;
    for (int t = 0; t < MODEL_TXNS; t++) {
        const uint8_t moments[] = {world->txn[t].snapshot, world->txn[t].target};
        for (int i = 0; i < 2; i++)
            if (moments[i] <= known && moments[i] > largest) largest = moments[i];
    }
    return largest;
}

static void simplify_known(struct world *world) {
    for (int key = 0; key < MODEL_KEYS; key++) {
        for (int t = 0; t < MODEL_TXNS; t++) {
            struct seat *now = &world->place[key].seat[t], *then = &world->deposed[key].seat[t];
            now->known_ticket = as_moment(world, now->known_ticket);
            then->known_ticket = as_moment(world, then->known_ticket);
        }
    }
}

/* A step draws one ticket at most, and they are numbered after each: so none is above TICKETS. */
static void number_tickets(struct world *world) {
    uint8_t *places[TICKETS], number[TICKETS + 2] = {0}, next = 0;
    list_tickets(world, places);
    for (size_t i = 0; i < TICKETS; i++)
        number[*places[i]] = 1;
    for (int ticket = 1; ticket < TICKETS + 2; ticket++)
        if (number[ticket]) number[ticket] = ++next;
    number[0] = 0;
    for (size_t i = 0; i < TICKETS; i++)
        *places[i] = number[*places[i]];
}

void world_simplify(struct world *world) {
    if (world->next_timestamp != 0 && world_last_ticket(world) >= world->next_timestamp)
        world->next_timestamp++;
    for (int t = 0; t < MODEL_TXNS; t++) {
        forget_decided(world, t);
        forget_aborted_reads(&world->txn[t]);
    }
    forget_deposed(world);
    simplify_known(world);
    if (world->next_timestamp == 0) number_tickets(world);
}

void world_normalize(void *state) {
    struct world *world = state;
    assert(world->next_timestamp <= TICKETS);
    world->next_timestamp = 0;
    number_tickets(world);
}
