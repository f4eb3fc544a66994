/* txn_round.c - sending to all parts, and collecting the answers. txn_coordinator.c says what
 * they mean. */
#include "txn_round.h"

#include "co.h"
#include "leader_commands.h"
#include "mem.h"
#include "rpc.h"
#include "txn_internal.h"

#define DECIDE_LIMIT_NS (5 * NS_PER_S)
#define GRACE_A_PIECE_NS (250 * NS_PER_MS)
#define GRACE_MAX_NS (20 * NS_PER_S)
#define HEARTBEAT_INTERVAL_NS NS_PER_S
#define HEARTBEAT_LIMIT_NS (5 * NS_PER_S)

struct txn_round *txn_round_new(size_t count) {
    struct txn_round *round = MEM_NEW(struct txn_round);
    round->parts = mem_zalloc(count * sizeof(*round->parts));
    round->count = count;
    round->window_bytes = (uint64_t)TXN_PIECES_AT_ONCE * TXN_PIECE_BYTES;
    arena_init(&round->arena, 0);
    return round;
}

void txn_round_free(struct txn_round *round) {
    if (round == NULL) return;
    for (size_t i = 0; i < round->count; i++)
        buf_deinit(&round->parts[i].payload);
    mem_free(round->parts);
    arena_deinit(&round->arena);
    mem_free(round);
}

uint64_t txn_round_grace_ns(uint64_t size_bytes) {
    uint64_t pieces = size_bytes / TXN_PIECE_BYTES;
    return pieces < GRACE_MAX_NS / GRACE_A_PIECE_NS ? pieces * GRACE_A_PIECE_NS : GRACE_MAX_NS;
}

/* ---- heartbeats ----------------------------------------------------------------------------- */

static bool share_range(const struct txn_round *round, size_t a, size_t b) {
    uint64_t range = kv_locate(round->kv, round->parts[a].key, false).id;
    return range == kv_locate(round->kv, round->parts[b].key, false).id;
}

/* One message for each run of parts that lie in the same range. */
static void send_heartbeats(void *arg) {
    struct txn_round *round = arg;
    struct txn_round_heartbeat *heartbeat = &round->heartbeat;
    struct txn_round *beats = txn_round_new(round->count);
    Cairn__TxnIds message = CAIRN__TXN_IDS__INIT;
    message.ids = ARENA_ARRAY(&beats->arena, Cairn__TxnId *, round->count);
    beats->count = 0;
    for (size_t i = 0; i < round->count; i++) {
        Cairn__TxnId *id = message.ids[message.n_ids++] = ARENA_NEW(&beats->arena, Cairn__TxnId);
        txn_fill_id(id, leader_part_id(heartbeat->commit_id, round->parts[i].key));
        if (i + 1 < round->count && share_range(round, i, i + 1)) continue;
        struct txn_round_part *beat = &beats->parts[beats->count++];
        beat->key = arena_dup_slice(&beats->arena, round->parts[i].key);
        beat->size_bytes = beats->window_bytes / TXN_PARTS_AT_ONCE;
        rpc_pack(&beat->payload, &message.base);
        message.n_ids = 0;
    }
    struct env *env = heartbeat->env;
    struct request request = request_init(env_deadline_ns(env, HEARTBEAT_LIMIT_NS));
    env_timer_start(env, &heartbeat->timer, env_deadline_ns(env, HEARTBEAT_INTERVAL_NS));
    txn_round_start(beats, round->kv, TXN_HEARTBEAT, &request, NULL, NULL);
}

void txn_round_keep_alive(struct txn_round *round, struct env *env, struct txn_id commit_id) {
    uint64_t size_bytes = 0;
    for (size_t i = 0; i < round->count; i++)
        size_bytes += round->parts[i].size_bytes;
    if (txn_round_grace_ns(size_bytes) == 0) return;
    round->heartbeat.env = env;
    round->heartbeat.commit_id = commit_id;
    env_timer_init(&round->heartbeat.timer, send_heartbeats, round);
    env_timer_start(env, &round->heartbeat.timer, env_deadline_ns(env, HEARTBEAT_INTERVAL_NS));
}

static void renew_deadline(struct txn_round *round) {
    const struct txn_round_heartbeat *heartbeat = &round->heartbeat;
    if (heartbeat->env != NULL && heartbeat->renewal_ns != 0)
        round->deadline_ns = env_deadline_ns(heartbeat->env, heartbeat->renewal_ns);
}

/* ---- sending -------------------------------------------------------------------------------- */

static void take_answer(struct txn_round_part *part, struct slice bytes) {
    struct arena *arena = &part->round->arena;
    const Cairn__TxnCommitReply *reply = (Cairn__TxnCommitReply *)rpc_unpack(
        &cairn__txn_commit_reply__descriptor, arena_dup_slice(arena, bytes), arena);
    if (reply == NULL) {
        part->status = error_set(&part->error, STATUS_INVALID, "a range's answer is malformed");
        return;
    }
    part->outcome = reply->outcome;
    part->timestamp = reply->commit_timestamp;
    part->failed_key = rpc_slice(reply->key);
}

static bool has_room(const struct txn_round *round, const struct txn_round_part *part) {
    return round->sent_bytes == 0 || round->sent_bytes + part->size_bytes <= round->window_bytes;
}

/* Sends what fits into the window, and ends the round if all have answered. */
static void go_on(struct txn_round *round) {
    if (round->sending) return;
    round->sending = true;
    while (round->sent < round->count && has_room(round, &round->parts[round->sent])) {
        struct txn_round_part *part = &round->parts[round->sent++];
        round->sent_bytes += part->size_bytes;
        if (round->pack != NULL) round->pack(round->pack_arg, round->sent - 1, &part->payload);
        part->call.payload = buf_slice(&part->payload);
        part->call.request.deadline_ns = round->deadline_ns;
        kv_start(round->kv, &part->call);
    }
    round->sending = false;
    if (round->left > 0) return;
    if (round->heartbeat.env != NULL) env_timer_stop(&round->heartbeat.timer);
    if (round->done != NULL)
        round->done(round->arg);
    else
        txn_round_free(round);
}

/* One PREPARE that fails ends the attempt, so the rest of a large transaction is not sent. */
static bool ends_attempt(const struct txn_round_part *part) {
    if (part->call.command != TXN_PREPARE || part->round->heartbeat.env == NULL) return false;
    return part->status != STATUS_OK || (part->outcome != CAIRN__TXN_OUTCOME__TXN_PREPARED &&
                                         part->outcome != CAIRN__TXN_OUTCOME__TXN_COMMITTED);
}

static void cancel_unsent(struct txn_round *round, const struct error *error) {
    for (; round->sent < round->count; round->sent++, round->left--) {
        round->parts[round->sent].status = STATUS_CANCELLED;
        round->parts[round->sent].error = *error;
    }
}

static void part_done(struct kv_call *call, enum status status, struct slice reply,
                      const struct error *error) {
    struct txn_round_part *part = call->arg;
    struct txn_round *round = part->round;
    part->status = status;
    if (status == STATUS_OK)
        take_answer(part, reply);
    else
        part->error = *error;
    if (status == STATUS_OK) renew_deadline(round);
    if (status == STATUS_CANCELLED) cancel_unsent(round, error); /* the kv takes no more calls */
    if (round->sent < round->count && ends_attempt(part)) {
        round->cut_short = true;
        cancel_unsent(round, &part->error);
    }
    if (round->pack != NULL) buf_deinit(&part->payload);
    round->sent_bytes -= part->size_bytes;
    round->left--;
    go_on(round);
}

void txn_round_start(struct txn_round *round, struct kv *kv, uint32_t command,
                     const struct request *request, void (*done)(void *arg), void *arg) {
    round->sent = 0;
    round->left = round->count;
    round->deadline_ns = request->deadline_ns;
    round->kv = kv;
    round->done = done;
    round->arg = arg;
    for (size_t i = 0; i < round->count; i++) {
        struct txn_round_part *part = &round->parts[i];
        part->round = round;
        part->call = (struct kv_call){.command = command,
                                      .key = part->key,
                                      .idempotent = true,
                                      .request = *request,
                                      .done = part_done,
                                      .arg = part};
    }
    go_on(round);
}

static void wake(void *co) { co_wake(co); }

enum status txn_round_await(struct txn_round *round, struct kv *kv, uint32_t command,
                            const struct request *request) {
    txn_round_start(round, kv, command, request, wake, co_self());
    while (round->left > 0) {
        if (co_await() == STATUS_OK || round->left == 0) continue;
        round->done = NULL;
        if (round->pack != NULL) cancel_unsent(round, &(struct error){.status = STATUS_CANCELLED});
        return STATUS_CANCELLED;
    }
    return STATUS_OK;
}

/* ---- DECIDE and PROBE ----------------------------------------------------------------------- */

void txn_round_decide(const struct txn_round *round, struct kv *kv, struct env *env,
                      struct txn_id commit_id, hlc_timestamp timestamp) {
    struct txn_round *decision = txn_round_new(round->count);
    decision->window_bytes = round->window_bytes;
    uint64_t size_bytes = 0;
    Cairn__TxnId id = CAIRN__TXN_ID__INIT;
    id.begin = commit_id.begin;
    id.random = commit_id.random;
    Cairn__TxnDecide message = CAIRN__TXN_DECIDE__INIT;
    message.commit_id = &id;
    message.commit_timestamp = timestamp;
    for (size_t i = 0; i < round->count; i++) {
        decision->parts[i].key = arena_dup_slice(&decision->arena, round->parts[i].key);
        decision->parts[i].size_bytes = round->parts[i].size_bytes;
        size_bytes += round->parts[i].size_bytes;
        message.participant = rpc_bytes(decision->parts[i].key);
        rpc_pack(&decision->parts[i].payload, &message.base);
    }
    uint64_t limit_ns = DECIDE_LIMIT_NS + txn_round_grace_ns(size_bytes);
    struct request request = request_init(env_deadline_ns(env, limit_ns));
    request.priority = PRIORITY_HIGH;
    txn_round_keep_alive(decision, env, commit_id);
    decision->heartbeat.renewal_ns = limit_ns;
    txn_round_start(decision, kv, TXN_DECIDE, &request, NULL, NULL);
}

struct txn_round *txn_round_probe(struct txn_id commit_id, const struct slice *participants,
                                  size_t count) {
    struct txn_round *round = txn_round_new(count);
    Cairn__TxnId id = CAIRN__TXN_ID__INIT;
    id.begin = commit_id.begin;
    id.random = commit_id.random;
    Cairn__TxnProbe message = CAIRN__TXN_PROBE__INIT;
    message.commit_id = &id;
    for (size_t i = 0; i < count; i++) {
        round->parts[i].key = arena_dup_slice(&round->arena, participants[i]);
        message.participant = rpc_bytes(round->parts[i].key);
        rpc_pack(&round->parts[i].payload, &message.base);
    }
    return round;
}
