/* txn_manager.c - a gateway's transactions together: signs of life for their locks, and notices
 * that locks are given up. */
#include <assert.h>
#include <stdlib.h>

#include "leader_commands.h"
#include "mem.h"
#include "rpc.h"
#include "task.h"
#include "threshold.h"
#include "txn_ahead.h"
#include "txn_internal.h"

#define DEFAULT_HEARTBEAT_NS NS_PER_S
#define NOTICE_DEADLINE_NS (2 * NS_PER_S)

/* A call whose answer nobody waits for. */
struct notice {
    struct kv_call call;
    struct txn_manager *manager; /* NULL: gone */
    txn_reply_callback on_reply;
    struct txn_id released;      /* the transaction of a TXN_RELEASE; otherwise not set */
    struct task_event *answered; /* of txn_await_releases; or NULL */
    struct buf payload;
    struct notice *next, *prev;
};

static void beat(void *arg);

struct txn_manager *txn_manager_new(const struct txn_manager_options *options) {
    struct txn_manager *manager = MEM_NEW(struct txn_manager);
    manager->options = *options;
    manager->keep_asking = txn_keep_asking;
    if (manager->options.heartbeat_interval_ns == 0)
        manager->options.heartbeat_interval_ns = DEFAULT_HEARTBEAT_NS;
    if (manager->options.piece_bytes == 0)
        manager->options.piece_bytes =
            threshold_value(options->env, THRESHOLD_COMMIT_PIECE_BYTES, TXN_PIECE_BYTES);
    budget_init(&manager->blocks, "transactions", 0, NULL);
    budget_init(&manager->replies, "replies", 0, NULL);
    env_random(options->env, "txn", &manager->prng);
    env_timer_init(&manager->heartbeat, beat, manager);
    env_timer_init(&manager->deadlock_search, txn_search_deadlocks, manager);
    struct metrics *metrics = options->metrics;
    manager->begun =
        metrics_counter(metrics, "cairn_txn_begun_total", "Transactions begun on this node.");
    manager->committed = metrics_counter(metrics, "cairn_txn_commits_total",
                                         "Transactions of this node that committed writes.");
    manager->conflicts = metrics_counter(metrics, "cairn_txn_conflicts_total",
                                         "Commits refused because of concurrent transactions.");
    manager->duplicates = metrics_counter(metrics, "cairn_txn_duplicate_keys_total",
                                          "Commits refused: a key to be inserted existed.");
    manager->refreshed = metrics_counter(metrics, "cairn_txn_refreshes_total",
                                         "Read timestamps advanced after a lock wait.");
    manager->dead = metrics_counter(metrics, "cairn_txn_died_total",
                                    "Transactions ended by a conflict or a deadlock.");
    manager->deadlocks = metrics_counter(metrics, "cairn_txn_deadlocks_total",
                                         "Victims of deadlocks that span several ranges.");
    manager->retried = metrics_counter(metrics, "cairn_txn_lost_answers_total",
                                       "Status queries sent because a commit's reply was lost.");
    manager->unknown = metrics_counter(metrics, "cairn_txn_unknown_outcomes_total",
                                       "Commits whose outcome could not be learnt in time.");
    return manager;
}

void txn_manager_limit_replies(struct txn_manager *manager, uint64_t limit_bytes) {
    manager->replies.limit_bytes =
        limit_bytes > TXN_AHEAD_GATEWAY_BYTES ? limit_bytes : TXN_AHEAD_GATEWAY_BYTES;
}

void txn_manager_free(struct txn_manager *manager) {
    if (manager == NULL) return;
    assert(manager->count == 0);
    env_timer_stop(&manager->heartbeat);
    env_timer_stop(&manager->deadlock_search);
    for (struct notice *notice = manager->notices; notice != NULL; notice = notice->next)
        notice->manager = NULL;
    txn_buffer_free_retired(manager);
    budget_deinit(&manager->blocks);
    budget_deinit(&manager->replies);
    mem_free(manager);
}

/* ---- notices -------------------------------------------------------------------------------- */

static void notice_done(struct kv_call *call, enum status status, struct slice reply,
                        const struct error *error) {
    (void)error; /* locks that are not released expire */
    struct notice *notice = call->arg;
    if (notice->manager != NULL) {
        if (notice->prev != NULL)
            notice->prev->next = notice->next;
        else
            notice->manager->notices = notice->next;
        if (notice->next != NULL) notice->next->prev = notice->prev;
        if (status == STATUS_OK && notice->on_reply) notice->on_reply(notice->manager, reply);
    }
    if (notice->answered != NULL) task_event_set(notice->answered);
    buf_deinit(&notice->payload);
    mem_free(notice);
}

void txn_send_notice(struct txn_manager *manager, uint32_t command, struct slice key,
                     const ProtobufCMessage *message, txn_reply_callback on_reply) {
    struct notice *notice = MEM_NEW(struct notice);
    buf_append_slice(&notice->payload, key);
    rpc_pack(&notice->payload, message);
    notice->call = (struct kv_call){
        .command = command,
        .key = slice_of(notice->payload.data, key.len),
        .payload = slice_from(buf_slice(&notice->payload), key.len),
        .idempotent = true,
        .request = request_init(env_now_ns(manager->options.env) + NOTICE_DEADLINE_NS),
        .done = notice_done,
        .arg = notice};
    notice->manager = manager;
    notice->on_reply = on_reply;
    if (command == TXN_RELEASE) {
        const Cairn__TxnId *id = ((const Cairn__TxnRelease *)message)->id;
        notice->released = (struct txn_id){id->begin, id->random};
    }
    notice->next = manager->notices;
    if (manager->notices != NULL) manager->notices->prev = notice;
    manager->notices = notice;
    kv_start(manager->options.kv, &notice->call);
}

/* To the next of the ranges that hold keys of [key, end). False: there is none. */
static bool next_range(struct txn_manager *manager, struct slice *key, struct slice end,
                       struct arena *arena) {
    struct slice border = kv_locate(manager->options.kv, *key, false).end;
    if (border.len == 0 || (end.len > 0 && slice_compare(border, end) >= 0)) return false;
    *key = arena_dup_slice(arena, border);
    return true;
}

/* When the locks were taken it may have been one range. */
void txn_notify_locked(const struct txn *txn, uint32_t command, const ProtobufCMessage *message) {
    struct arena arena;
    arena_init(&arena, 0);
    for (const struct txn_locked *locked = txn->locked; locked; locked = locked->next) {
        struct slice key = locked->start;
        do
            txn_send_notice(txn->manager, command, key, message, NULL);
        while (next_range(txn->manager, &key, locked->end, &arena));
    }
    arena_deinit(&arena);
}

static void on_released(struct txn_manager *manager, struct slice reply);

static void send_release(struct txn_manager *manager, const Cairn__TxnRelease *release) {
    txn_send_notice(manager, TXN_RELEASE, rpc_slice(release->start), &release->base, on_released);
}

/* A split takes locks along, and this node may not have heard of it yet. */
static void on_released(struct txn_manager *manager, struct slice reply) {
    if (reply.len == 0) return;
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__TxnRelease *rest =
        (Cairn__TxnRelease *)rpc_unpack(&cairn__txn_release__descriptor, reply, &arena);
    if (rest && rest->id) send_release(manager, rest);
    arena_deinit(&arena);
}

void txn_release_locks(const struct txn *txn) {
    Cairn__TxnId id;
    Cairn__TxnRelease release = CAIRN__TXN_RELEASE__INIT;
    txn_fill_id(&id, txn->id);
    release.id = &id;
    for (const struct txn_locked *locked = txn->locked; locked; locked = locked->next) {
        release.start = rpc_bytes(locked->start);
        release.end = rpc_bytes(locked->end);
        send_release(txn->manager, &release);
    }
}

void txn_give_up_locks(struct txn *txn) {
    if (txn->locked) txn_release_locks(txn);
    txn->locked = NULL;
}

static struct notice *find_release(const struct txn_manager *manager, struct txn_id id) {
    struct notice *notice = manager->notices;
    while (notice != NULL && !txn_id_equal(notice->released, id))
        notice = notice->next;
    return notice;
}

void txn_await_releases(struct txn_manager *manager, struct txn_id id, uint64_t deadline_ns) {
    for (struct notice *notice; (notice = find_release(manager, id)) != NULL;) {
        struct task_event answered = {0};
        notice->answered = &answered;
        enum status status = task_event_wait(&answered, manager->options.env, deadline_ns);
        if (status == STATUS_OK) continue;
        if (!answered.is_set) notice->answered = NULL;
        if (status == STATUS_CANCELLED) co_cancel(co_self()); /* leave it to the next await */
        return;
    }
}

/* ---- heartbeats ----------------------------------------------------------------------------- */

static void start_heartbeat(struct txn_manager *manager) {
    if (env_timer_started(&manager->heartbeat)) return;
    struct env *env = manager->options.env;
    env_timer_start(env, &manager->heartbeat,
                    env_now_ns(env) + manager->options.heartbeat_interval_ns);
}

void txn_note_locked(struct txn *txn, struct slice key) {
    for (const struct txn_locked *locked = txn->locked; locked != NULL; locked = locked->next) {
        struct span span = span_range(0, locked->start, locked->end);
        if (span_contains(&span, key)) return;
    }
    struct kv_range range = kv_locate(txn->manager->options.kv, key, false);
    struct txn_locked *locked = ARENA_NEW(&txn->arena, struct txn_locked);
    *locked = (struct txn_locked){arena_dup_slice(&txn->arena, range.start),
                                  arena_dup_slice(&txn->arena, range.end), txn->locked};
    txn->locked = locked;
    start_heartbeat(txn->manager);
}

/* A transaction, and a range in which it may have locks. */
struct beat {
    struct slice start; /* of the range */
    struct txn_id id;
};

struct beats {
    struct beat *items;
    size_t count;
};

static void add_beats(struct beats *beats, const struct txn *txn, struct arena *arena) {
    for (const struct txn_locked *locked = txn->locked; locked; locked = locked->next) {
        struct slice start = locked->start;
        do {
            ARENA_GROW(arena, beats->items, beats->count);
            beats->items[beats->count++] = (struct beat){start, txn->id};
        } while (next_range(txn->manager, &start, locked->end, arena));
    }
}

static int compare_beats(const void *a, const void *b) {
    return slice_compare(((const struct beat *)a)->start, ((const struct beat *)b)->start);
}

/* Like on_released: without heartbeats, the locks that a split has moved would expire. */
static void on_heartbeat_answered(struct txn_manager *manager, struct slice reply) {
    if (reply.len == 0) return;
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__TxnIds *rest =
        (Cairn__TxnIds *)rpc_unpack(&cairn__txn_ids__descriptor, reply, &arena);
    if (rest && rest->span)
        txn_send_notice(manager, TXN_HEARTBEAT, rpc_slice(rest->span->start), &rest->base,
                        on_heartbeat_answered);
    arena_deinit(&arena);
}

/* Sends one message for all beats of the first one's range. Returns how many those were. */
static size_t send_beats(struct txn_manager *manager, const struct beat *beats, size_t count,
                         struct arena *arena) {
    Cairn__TxnIds ids = CAIRN__TXN_IDS__INIT;
    for (size_t i = 0; i < count && slice_equal(beats[i].start, beats[0].start); i++) {
        Cairn__TxnId *id = ARENA_NEW(arena, Cairn__TxnId);
        txn_fill_id(id, beats[i].id);
        ARENA_GROW(arena, ids.ids, ids.n_ids);
        ids.ids[ids.n_ids++] = id;
    }
    Cairn__TxnSpan span = CAIRN__TXN_SPAN__INIT;
    span.start = rpc_bytes(beats[0].start);
    span.end = rpc_bytes(kv_locate(manager->options.kv, beats[0].start, false).end);
    if (feature_enabled(manager->features, FEATURE_LEVEL_9)) ids.span = &span;
    txn_send_notice(manager, TXN_HEARTBEAT, beats[0].start, &ids.base, on_heartbeat_answered);
    return ids.n_ids;
}

/* Without locks the timer rests until someone takes one. */
static void beat(void *arg) {
    struct txn_manager *manager = arg;
    struct arena arena;
    struct beats all = {0};
    arena_init(&arena, 0);
    for (const struct txn *txn = manager->first; txn != NULL; txn = txn->next)
        add_beats(&all, txn, &arena);
    if (all.count > 0) {
        start_heartbeat(manager);
        qsort(all.items, all.count, sizeof(*all.items), compare_beats);
    }
    for (size_t sent = 0; sent < all.count;)
        sent += send_beats(manager, all.items + sent, all.count - sent, &arena);
    arena_deinit(&arena);
}
