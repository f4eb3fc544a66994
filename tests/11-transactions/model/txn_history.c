/* txn_history.c - did the clients see a strictly serializable database?
 *
 * Knows nothing of the protocol. It tries all orders of the committed transactions: one of them
 * must keep to real time (who began after another one was answered comes later), explain every read
 * by the last write before it, and end with what the ranges hold. Where a client was told UNKNOWN,
 * it may have happened or not. */
#include "txn_world.h"

static bool has_seen(const struct world *world, const struct txn *txn, int key, uint8_t version) {
    if (has(txn->searches, key)) return !is_match(world, version, key);
    if (has(txn->filters, key) && !is_match(world, txn->saw[key], key))
        return !is_match(world, version, key);
    if (!has(txn->checks, key)) return txn->saw[key] == version;
    return is_live(world, txn->saw[key], key) == is_live(world, version, key);
}

static bool can_come_next(const struct world *world, uint8_t done, int t, const uint8_t *holds) {
    const struct txn *txn = &world->txn[t];
    if ((txn->after & ~done) != 0) return false;
    for (int key = 0; key < MODEL_KEYS; key++)
        if (has(txn->reads, key) && !has_seen(world, txn, key, holds[key])) return false;
    return true;
}

static bool explains(const struct world *world, uint8_t done, const uint8_t *holds) {
    bool all = true;
    for (int t = 0; t < MODEL_TXNS; t++) {
        uint8_t phase = world->txn[t].phase;
        if (has(done, t) || (phase != COMMITTED && phase != UNKNOWN)) continue;
        if (phase == COMMITTED) all = false;
        if (!can_come_next(world, done, t, holds)) continue;
        uint8_t after[MODEL_KEYS];
        for (int key = 0; key < MODEL_KEYS; key++)
            after[key] = has(world->txn[t].writes, key) ? (uint8_t)(t + 1) : holds[key];
        if (explains(world, done | bit(t), after)) return true;
    }
    for (int key = 0; key < MODEL_KEYS && all; key++)
        all = newest_version(&world->place[key], UINT8_MAX) == holds[key];
    return all;
}

const char *world_verdict(const void *world) {
    static const uint8_t empty[MODEL_KEYS] = {0};
    return explains(world, 0, empty) ? NULL : "and no order of the transactions explains this";
}
