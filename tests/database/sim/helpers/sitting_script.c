/* sitting_script.c - see sitting_script.h. Every seed leaves out some kinds of moves, and has more
 * of the others: many bugs need the same few things to happen often (Groce et al., "Swarm Testing",
 * 2012). */
#include "sitting_script.h"

#include "prng.h"
#include "serializable.h"

enum { FIRST_MOVES = 16, MORE_MOVES_A_SEED = 8, CALM_TRANSACTIONS = 300 };

static const uint64_t usual_odds[MOVE_KINDS] = {
    [MOVE_TRANSACTION] = 40, [MOVE_STEP] = 8,    [MOVE_ANSWER] = 12,  [MOVE_QUIET] = 2,
    [MOVE_WAIT] = 3,         [MOVE_SPLIT] = 5,   [MOVE_MERGE] = 4,    [MOVE_TRANSFER] = 8,
    [MOVE_JOIN] = 1,         [MOVE_REPLICA] = 4, [MOVE_CRASH] = 3,    [MOVE_BLACKOUT] = 2,
    [MOVE_CUT] = 3,          [MOVE_CLOCK] = 1,   [MOVE_BAD_DISK] = 1, [MOVE_LOST_DISK] = 1,
    [MOVE_MEND] = 6};

static void add(struct script *script, enum move_kind kind, struct prng *prng) {
    if (script->count < SCRIPT_MOVES_MAX)
        script->moves[script->count++] = (struct move){kind, prng_u64(prng)};
}

static void add_borders(struct script *script, struct prng *prng) {
    for (int i = 0; i < 2; i++) {
        add(script, MOVE_SPLIT, prng);
        add(script, MOVE_WAIT, prng);
    }
}

static void draw_calm(struct script *script, struct prng *prng) {
    script->rows = HISTORY_KEYS;
    add_borders(script, prng);
    for (int i = 0; i < CALM_TRANSACTIONS; i++)
        add(script, MOVE_TRANSACTION, prng);
}

static enum move_kind draw_kind(const uint64_t odds[MOVE_KINDS], struct prng *prng) {
    uint64_t total = 0;
    for (int kind = 0; kind < MOVE_KINDS; kind++)
        total += odds[kind];
    enum move_kind kind = 0;
    for (uint64_t left = prng_below(prng, total); left >= odds[kind]; kind++)
        left -= odds[kind];
    return kind;
}

void script_draw(struct script *script, uint64_t seed) {
    struct prng prng;
    uint64_t odds[MOVE_KINDS];
    prng_seed(&prng, seed);
    *script = (struct script){.seed = seed};
    if (seed == SEED_CALM) {
        draw_calm(script, &prng);
        return;
    }
    script->rows = (int)prng_between(&prng, 2, HISTORY_KEYS);
    script->inserts = prng_below(&prng, 2) == 0;
    for (int kind = 0; kind < MOVE_KINDS; kind++) {
        bool may_lack = kind >= MOVE_SPLIT && kind != MOVE_MEND;
        odds[kind] = may_lack && prng_below(&prng, 3) == 0 ? 0 : usual_odds[kind];
    }
    if (prng_below(&prng, 2) == 0) odds[MOVE_TRANSACTION] *= 3;
    if (prng_below(&prng, 2) == 0) add_borders(script, &prng);
    uint64_t length = FIRST_MOVES + MORE_MOVES_A_SEED * seed;
    while (script->count < length && script->count < SCRIPT_MOVES_MAX) {
        enum move_kind kind = draw_kind(odds, &prng);
        /* Faults like the moment after an answer, and a cluster needs time to get over them. */
        if (kind == MOVE_BLACKOUT || kind == MOVE_CRASH) add(script, MOVE_ANSWER, &prng);
        add(script, kind, &prng);
        if (kind == MOVE_BLACKOUT) add(script, MOVE_MEND, &prng);
        if (kind >= MOVE_CRASH && prng_below(&prng, 2) == 0) add(script, MOVE_WAIT, &prng);
    }
}
