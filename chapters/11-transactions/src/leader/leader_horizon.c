/* leader_horizon.c - up to where all ranges agree that records may be forgotten.
 *
 * The leader of the first range walks over all ranges, some at a time, and the others ask it. Each
 * range on the walk is told to raise its floor to the goal, and is then asked whether anything
 * below the goal is undecided there. Where one is not that far yet, the walk stops, and later goes
 * on from there: those before it have answered for good, and may sleep on.
 *
 * No range may be left out, or its transactions would ask for records that are gone. So the walk
 * goes from border to border, and each range confirms that it holds all keys between them. */
#include "leader_internal.h"
#include "mem.h"
#include "txn_round.h"

#define STEP_PAUSE_NS (500 * NS_PER_MS) /* each step wakes groups that sleep */
#define STEP_LIMIT_NS NS_PER_S
enum { RANGES_AT_ONCE = 64 };

struct leader_horizon {
    struct env *env;
    struct leader_commands *commands;
    struct kv *kv;
    struct txn_round *round; /* NULL: nobody is being asked */
    struct env_timer step;   /* to the next ones */
    struct buf start, end;   /* of the keys whose ranges are asked; end empty: to the last */
    hlc_timestamp goal;      /* all ranges below `start` have reached it */
};

static void set(struct buf *buf, struct slice slice) {
    buf_clear(buf);
    buf_append_slice(buf, slice);
}

/* Where the walk goes on. False: it is over, or has to wait for a range. */
static bool take_answers(struct leader_horizon *horizon, const struct txn_round *round) {
    for (size_t i = 0; i < round->count; i++) {
        const struct txn_round_part *part = &round->parts[i];
        if (part->status == STATUS_OK && part->timestamp >= horizon->goal) continue;
        set(&horizon->start, part->key);
        return part->status == STATUS_WRONG_RANGE; /* it was split */
    }
    if (horizon->end.len > 0) {
        set(&horizon->start, buf_slice(&horizon->end));
        return true;
    }
    /* What nobody will ask for, nobody will ask for later. */
    horizon->commands->horizon = horizon->goal;
    return false;
}

static void answered(void *arg) {
    struct leader_horizon *horizon = arg;
    struct txn_round *round = horizon->round;
    horizon->round = NULL;
    if (take_answers(horizon, round))
        env_timer_start(horizon->env, &horizon->step, env_deadline_ns(horizon->env, STEP_PAUSE_NS));
    txn_round_free(round);
}

static void ask(struct leader_horizon *horizon, uint32_t command, void (*done)(void *arg)) {
    struct request request = request_init(env_deadline_ns(horizon->env, STEP_LIMIT_NS));
    txn_round_start(horizon->round, horizon->kv, command, &request, done, horizon);
}

/* Whether a floor did rise shows in the answer to this question. */
static void ask_how_far(void *arg) {
    struct leader_horizon *horizon = arg;
    struct txn_round *round = horizon->round;
    for (size_t i = 0; i < round->count; i++) {
        struct txn_round_part *part = &round->parts[i];
        Cairn__TxnHorizon message = CAIRN__TXN_HORIZON__INIT;
        message.start = rpc_bytes(part->key);
        message.end = rpc_bytes(i + 1 < round->count ? part[1].key : buf_slice(&horizon->end));
        buf_clear(&part->payload);
        rpc_pack(&part->payload, &message.base);
    }
    ask(horizon, TXN_HORIZON, answered);
}

/* Of the next ranges, as far as this node knows their borders. */
static void raise_floors(void *arg) {
    struct leader_horizon *horizon = arg;
    struct txn_round *round = horizon->round = txn_round_new(RANGES_AT_ONCE);
    struct slice key = arena_dup_slice(&round->arena, buf_slice(&horizon->start));
    Cairn__TxnCollect message = CAIRN__TXN_COLLECT__INIT;
    message.floor = horizon->goal;
    message.at_most = true;
    round->count = 0;
    do {
        struct txn_round_part *part = &round->parts[round->count++];
        part->key = key;
        rpc_pack(&part->payload, &message.base);
        key = arena_dup_slice(&round->arena, kv_locate(horizon->kv, key, false).end);
    } while (key.len > 0 && round->count < RANGES_AT_ONCE);
    set(&horizon->end, key);
    ask(horizon, TXN_COLLECT, ask_how_far);
}

static void walk(struct leader_horizon *horizon, hlc_timestamp goal) {
    if (horizon->goal <= horizon->commands->horizon) { /* the last walk has come to its end */
        horizon->goal = goal;
        buf_clear(&horizon->start);
    }
    raise_floors(horizon);
}

/* ---- the others ----------------------------------------------------------------------------- */

static void heard(void *arg) {
    struct leader_horizon *horizon = arg;
    const struct txn_round_part *part = &horizon->round->parts[0];
    if (part->status == STATUS_OK && part->timestamp > horizon->commands->horizon)
        horizon->commands->horizon = part->timestamp;
    txn_round_free(horizon->round);
    horizon->round = NULL;
}

static void ask_first_range(struct leader_horizon *horizon) {
    struct txn_round *round = horizon->round = txn_round_new(1);
    Cairn__TxnHorizon message = CAIRN__TXN_HORIZON__INIT;
    message.of_all = true;
    rpc_pack(&round->parts[0].payload, &message.base);
    ask(horizon, TXN_HORIZON, heard);
}

/* ---- the interface -------------------------------------------------------------------------- */

void leader_horizon_ask(struct leader_horizon *horizon, hlc_timestamp goal) {
    if (horizon->round != NULL || env_timer_started(&horizon->step)) return;
    if (store_span(horizon->commands->mvcc->store).start.len == 0)
        walk(horizon, goal);
    else
        ask_first_range(horizon);
}

struct leader_horizon *leader_horizon_new(struct env *env, struct leader_commands *commands,
                                          struct kv *kv) {
    struct leader_horizon *horizon = MEM_NEW(struct leader_horizon);
    horizon->env = env;
    horizon->commands = commands;
    horizon->kv = kv;
    env_timer_init(&horizon->step, raise_floors, horizon);
    return horizon;
}

void leader_horizon_free(struct leader_horizon *horizon) {
    env_timer_stop(&horizon->step);
    if (horizon->round != NULL) horizon->round->done = NULL; /* it frees itself */
    buf_deinit(&horizon->start);
    buf_deinit(&horizon->end);
    mem_free(horizon);
}
