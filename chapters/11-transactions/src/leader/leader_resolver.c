/* leader_resolver.c - finishes transactions that were prepared here and that nobody decides: their
 * gateway died, or could not be heard.
 *
 * Whoever is still undecided at the second look, half a second later, is asked about at all its
 * participants. A range that has not seen it refuses it from then on, so there is always an answer
 * once all ranges have a leader. Where nothing is prepared nobody looks. A large transaction
 * gets more time, because its later parts may not even have been sent yet, and it is left alone
 * while its gateway sends heartbeats.
 *
 * If a thousand participants each asked all others, that would be a million messages. So the
 * gateway arranges many of them in a tree: the first asks all, and each of the others only its
 * parent. A parent that knows no outcome is undecided itself, and is asking, too. */
#include <inttypes.h>

#include "leader_internal.h"
#include "mem.h"
#include "store_held.h"
#include "txn_round.h"

#define LOOK_INTERVAL_NS (500 * NS_PER_MS)
/* A busy range always has undecided transactions, but only young ones. It is spared the listing,
 * which has to step over the tombstones of all those that were decided lately. */
#define OVERDUE_NS (100 * NS_PER_MS)
#define PROBE_LIMIT_NS (2 * NS_PER_S)
#define HEARTBEAT_TIMEOUT_NS (5 * NS_PER_S) /* as for row locks */
enum {
    LOOKED_MAX = 64,
    /* What a message counts for in a round's window. */
    PART_BYTES_MIN = TXN_PIECES_AT_ONCE * TXN_PIECE_BYTES / TXN_PARTS_AT_ONCE
};

/* A transaction that is being asked about. */
struct inquiry {
    struct leader_resolver *resolver; /* NULL: gone */
    struct txn_id commit_id, part_id;
    hlc_timestamp ticket; /* of its PREPARE here */
    uint64_t part_bytes;  /* on average */
    struct txn_round *round;
    bool asks_all; /* else its parent and itself */
    struct inquiry *next, *prev;
};

struct leader_resolver {
    struct env *env;
    struct leader_commands *commands;
    struct kv *kv;
    struct env_timer timer;
    struct txn_id after;            /* where the page begins that is looked at; 0: the first */
    struct txn_id seen[LOOKED_MAX]; /* undecided at the last look at this page */
    size_t seen_count;
    uint64_t term; /* at the last look */
    struct inquiry *inquiries;
    bool is_first_look; /* in that term */
    bool looking;
    bool freed; /* while looking: the answer frees it */
};

/* ---- asking the participants ---------------------------------------------------------------- */

static void inquiry_end(struct inquiry *inquiry) {
    struct leader_resolver *resolver = inquiry->resolver;
    if (inquiry->prev != NULL)
        inquiry->prev->next = inquiry->next;
    else
        resolver->inquiries = inquiry->next;
    if (inquiry->next != NULL) inquiry->next->prev = inquiry->prev;
    txn_round_free(inquiry->round);
    mem_free(inquiry);
}

/* A commit from before this part was prepared is another one that has had the same id. Ours can
 * never be prepared there, and a DECIDE at that ticket would be refused for ever. */
static void discount_namesakes(const struct inquiry *inquiry) {
    for (size_t i = 0; i < inquiry->round->count; i++) {
        struct txn_round_part *part = &inquiry->round->parts[i];
        if (part->outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED && part->timestamp < inquiry->ticket)
            part->outcome = CAIRN__TXN_OUTCOME__TXN_ABANDONED;
    }
}

static void answered(void *arg) {
    struct inquiry *inquiry = arg;
    struct leader_resolver *resolver = inquiry->resolver;
    for (size_t i = 0; i < inquiry->round->count; i++)
        inquiry->round->parts[i].size_bytes = inquiry->part_bytes;
    discount_namesakes(inquiry);
    enum txn_fate fate = txn_round_resolve(inquiry->round, inquiry->asks_all, resolver->kv,
                                           resolver->env, inquiry->commit_id);
    if (fate == TXN_FATE_FORGOTTEN) {
        log_error(env_log(resolver->env), "txn",
                  "the outcome of a prepared transaction is no longer recorded begun=%" PRIu64,
                  inquiry->commit_id.begin);
    } else if (fate != TXN_FATE_OPEN) { /* else it is asked about again */
        counter_add(resolver->commands->resolved, 1);
    }
    inquiry_end(inquiry);
}

static void ask(struct leader_resolver *resolver, struct txn_id part_id,
                const Cairn__TxnPrepared *entry) {
    for (const struct inquiry *i = resolver->inquiries; i != NULL; i = i->next)
        if (txn_id_equal(i->part_id, part_id)) return;
    struct inquiry *inquiry = MEM_NEW(struct inquiry);
    struct slice *names = mem_alloc((entry->n_participants + 1) * sizeof *names);
    for (size_t i = 0; i < entry->n_participants; i++)
        names[i] = rpc_slice(entry->participants[i]);
    inquiry->resolver = resolver;
    inquiry->commit_id = leader_txn_id(entry->commit_id);
    inquiry->part_id = part_id;
    inquiry->ticket = entry->ticket;
    inquiry->part_bytes = entry->size_bytes / entry->n_participants;
    if (inquiry->part_bytes < PART_BYTES_MIN) inquiry->part_bytes = PART_BYTES_MIN;
    inquiry->asks_all = !entry->names_parent;
    inquiry->round = txn_round_probe(inquiry->commit_id, names, entry->n_participants);
    mem_free(names);
    for (size_t i = 0; i < entry->n_participants; i++)
        inquiry->round->parts[i].size_bytes = PART_BYTES_MIN;
    inquiry->next = resolver->inquiries;
    if (inquiry->next != NULL) inquiry->next->prev = inquiry;
    resolver->inquiries = inquiry;
    struct request request = request_init(env_deadline_ns(resolver->env, PROBE_LIMIT_NS));
    request.priority = PRIORITY_HIGH;
    txn_round_start(inquiry->round, resolver->kv, TXN_PROBE, &request, answered, inquiry);
}

/* ---- looking for them ----------------------------------------------------------------------- */

static bool was_seen(const struct leader_resolver *resolver, struct txn_id id) {
    for (size_t i = 0; i < resolver->seen_count; i++)
        if (txn_id_equal(resolver->seen[i], id)) return true;
    return false;
}

/* Each page is looked at twice, then it is the next one's turn: those that nobody can decide at the
 * moment must not hide the others. A single page is looked at all the time. */
static void remember(struct leader_resolver *resolver, const struct txn_id *undecided, size_t count,
                     bool more) {
    bool only_page = !more && !txn_id_is_set(resolver->after);
    if (only_page || resolver->seen_count == 0) {
        memcpy(resolver->seen, undecided, count * sizeof undecided[0]);
        resolver->seen_count = count;
    } else {
        resolver->after = more ? undecided[count - 1] : (struct txn_id){0, 0};
        resolver->seen_count = 0;
    }
    if (count == 0) resolver->after = (struct txn_id){0, 0};
}

/* Where leaders keep changing, no node may get a second look. So a new leader goes by the time of
 * day in the PREPARE's ticket. A wrong clock does no harm here: asking is always safe. */
static bool is_overdue(const struct leader_resolver *resolver, struct txn_id id,
                       const Cairn__TxnPrepared *entry) {
    uint64_t grace_ns = txn_round_grace_ns(entry->size_bytes);
    const struct store *store = resolver->commands->mvcc->store;
    if (was_seen(resolver, id) && store_undecided_ns(store) >= grace_ns)
        return grace_ns == 0 || store_held_idle_ns(store, id) >= HEARTBEAT_TIMEOUT_NS;
    uint64_t due_ns = hlc_to_wall_ns(entry->ticket) + 2 * LOOK_INTERVAL_NS + grace_ns;
    return resolver->is_first_look && env_wall_ns(resolver->env) >= due_ns;
}

static void take_list(struct leader_resolver *resolver, const Cairn__TxnUndecidedReply *reply) {
    struct txn_id undecided[LOOKED_MAX];
    size_t count = 0;
    for (size_t i = 0; i < reply->n_entries && count < LOOKED_MAX; i++) {
        const Cairn__TxnPrepared *entry = reply->entries[i];
        struct txn_id id =
            leader_part_id(leader_txn_id(entry->commit_id), rpc_slice(entry->participant));
        undecided[count++] = id;
        if (is_overdue(resolver, id, entry)) ask(resolver, id, entry);
    }
    remember(resolver, undecided, count, reply->more && count > 0);
}

static void on_list(void *arg, const struct store_result *result) {
    struct leader_resolver *resolver = arg;
    resolver->looking = false;
    if (resolver->freed) {
        mem_free(resolver);
        return;
    }
    if (result->status != STATUS_OK) return;
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__TxnUndecidedReply *reply = (Cairn__TxnUndecidedReply *)rpc_unpack(
        &cairn__txn_undecided_reply__descriptor, result->reply, &arena);
    if (reply != NULL) take_list(resolver, reply);
    arena_deinit(&arena);
}

static void look_soon(struct leader_resolver *resolver) {
    if (!env_timer_started(&resolver->timer))
        env_timer_start(resolver->env, &resolver->timer,
                        env_deadline_ns(resolver->env, LOOK_INTERVAL_NS));
}

void leader_resolver_wake(struct leader_commands *commands) {
    if (commands->resolver != NULL) look_soon(commands->resolver);
}

void leader_resolver_hurry(struct leader_commands *commands) {
    struct leader_resolver *resolver = commands->resolver;
    if (resolver != NULL)
        env_timer_start(resolver->env, &resolver->timer, env_now_ns(resolver->env));
}

static void look(void *arg) {
    struct leader_resolver *resolver = arg;
    struct store *store = resolver->commands->mvcc->store;
    struct store_status status = store_status(store);
    /* Among the requests may be a PREPARE that is not applied yet. */
    if (status.undecided > 0 || status.requests > 0) look_soon(resolver);
    if (resolver->looking) return;
    /* A new leader cannot tell how long they have waited. */
    resolver->is_first_look = status.term != resolver->term;
    resolver->term = status.term;
    if (status.undecided == 0 ||
        (!resolver->is_first_look && store_undecided_ns(store) < OVERDUE_NS)) {
        resolver->seen_count = 0;
        return;
    }
    struct request request = request_init(env_deadline_ns(resolver->env, PROBE_LIMIT_NS));
    request.priority = PRIORITY_HIGH;
    resolver->looking = true;
    Cairn__TxnId after = CAIRN__TXN_ID__INIT;
    after.begin = resolver->after.begin;
    after.random = resolver->after.random;
    Cairn__TxnUndecided message = CAIRN__TXN_UNDECIDED__INIT;
    if (txn_id_is_set(resolver->after)) message.after = &after;
    struct buf payload = BUF_INIT;
    rpc_pack(&payload, &message.base);
    store_execute(store, TXN_UNDECIDED, buf_slice(&payload), &request, on_list, resolver);
    buf_deinit(&payload);
}

struct leader_resolver *leader_resolver_new(struct env *env, struct leader_commands *commands,
                                            struct kv *kv) {
    struct leader_resolver *resolver = MEM_NEW(struct leader_resolver);
    resolver->env = env;
    resolver->commands = commands;
    resolver->kv = kv;
    env_timer_init(&resolver->timer, look, resolver);
    commands->resolver = resolver;
    look_soon(resolver);
    return resolver;
}

void leader_resolver_free(struct leader_resolver *resolver) {
    if (resolver == NULL) return;
    env_timer_stop(&resolver->timer);
    resolver->commands->resolver = NULL;
    while (resolver->inquiries != NULL) {
        struct inquiry *inquiry = resolver->inquiries;
        inquiry->round->done = NULL; /* it frees itself */
        inquiry->round = NULL;
        inquiry_end(inquiry);
    }
    if (resolver->looking)
        resolver->freed = true;
    else
        mem_free(resolver);
}
