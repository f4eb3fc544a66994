/* txn_deadlock.c - finding deadlocks that span several ranges.
 *
 * A leader refuses the wait that would close a cycle in its own lock table. But when A waits for B
 * in one range and B waits for A in another, neither leader sees a cycle. A timeout would break it,
 * and would also abort everyone who merely waits behind a slow transaction.
 *
 * So we chase the edges (Chandy, Misra and Haas, "Distributed Deadlock Detection", 1983). A
 * transaction that has waited for a while, and that holds locks in other ranges,
 *
 *   1. tells those ranges where it waits (TXN_WAITS);
 *   2. asks the range in which it waits who is in its way and where that one waits, then asks the
 *      same there, and so on (TXN_CHASE).
 *
 * If the chain leads back to the searcher, it gives up its locks. A search stops when it meets a
 * younger transaction, so a cycle has exactly one victim: its youngest searcher. Lost messages only
 * delay the verdict, since the search is repeated. The deadline of the request bounds any wait. */
#include "leader_commands.h"
#include "rpc.h"
#include "txn_internal.h"

#define LOOK_INTERVAL_NS (100 * NS_PER_MS)
enum {
    LOOKS_PER_NOTE = 5,
    STEPS_MAX = 256, /* the chain may run into a cycle that the searcher is not part of */
    REPLY_MEMORY_BYTES = 128 * 1024
};

/* ---- following the chain --------------------------------------------------------------------- */

static bool is_younger(struct txn_id a, struct txn_id b) {
    return a.begin != b.begin ? a.begin > b.begin : a.random > b.random;
}

/* The release ends the victim's own wait, too. */
static void break_cycle(struct txn_manager *manager, struct txn_id victim) {
    for (struct txn *txn = manager->first; txn; txn = txn->next) {
        if (!txn_id_equal(txn->id, victim) || !txn->wait) continue;
        txn->wait->is_victim = true;
        txn_release_locks(txn);
    }
}

static void on_chased(struct txn_manager *manager, struct slice reply);

static void take_step(struct txn_manager *manager, const Cairn__TxnChase *chase) {
    txn_send_notice(manager, TXN_CHASE, rpc_slice(chase->wait->key), &chase->base, on_chased);
}

static void on_chased(struct txn_manager *manager, struct slice reply) {
    struct arena arena;
    arena_init(&arena, REPLY_MEMORY_BYTES);
    const Cairn__TxnChase *chase =
        (Cairn__TxnChase *)rpc_unpack(&cairn__txn_chase__descriptor, reply, &arena);
    if (chase && chase->searcher && chase->wait && chase->wait->id) {
        struct txn_id searcher = {chase->searcher->begin, chase->searcher->random};
        struct txn_id blocker = {chase->wait->id->begin, chase->wait->id->random};
        if (txn_id_equal(blocker, searcher))
            break_cycle(manager, searcher);
        else if (is_younger(searcher, blocker) && chase->steps < STEPS_MAX)
            take_step(manager, chase);
    }
    arena_deinit(&arena);
}

/* ---- who searches, and when ------------------------------------------------------------------ */

static bool has_locks_elsewhere(const struct txn *txn) {
    struct kv_range here = kv_locate(txn->manager->options.kv, txn->wait->key, false);
    for (const struct txn_locked *locked = txn->locked; locked; locked = locked->next)
        if (!slice_equal(locked->start, here.start) || !slice_equal(locked->end, here.end))
            return true;
    return false;
}

static void search_from(const struct txn *txn) {
    Cairn__TxnId id;
    Cairn__TxnWait wait = CAIRN__TXN_WAIT__INIT;
    Cairn__TxnChase chase = CAIRN__TXN_CHASE__INIT;
    txn_fill_id(&id, txn->id);
    wait.id = chase.searcher = &id;
    wait.key = rpc_bytes(txn->wait->key);
    chase.wait = &wait;
    if (txn->wait->looks % LOOKS_PER_NOTE == 1) txn_notify_locked(txn, TXN_WAITS, &wait.base);
    take_step(txn->manager, &chase);
}

static void look_soon(struct txn_manager *manager) {
    struct env *env = manager->options.env;
    if (!env_timer_started(&manager->deadlock_search))
        env_timer_start(env, &manager->deadlock_search, env_deadline_ns(env, LOOK_INTERVAL_NS));
}

/* Most waits are over before the second look, and cost no message. */
void txn_search_deadlocks(void *arg) {
    struct txn_manager *manager = arg;
    for (struct txn *txn = manager->first; txn; txn = txn->next) {
        if (!txn->wait) continue;
        if (txn->wait->looks > 0 && has_locks_elsewhere(txn)) search_from(txn);
        txn->wait->looks++;
        look_soon(manager);
    }
}

void txn_set_lock_alarm(struct txn *txn, struct env_timer *alarm, uint64_t limit_ns) {
    txn->lock_alarm = limit_ns > 0 ? alarm : NULL;
    txn->lock_limit_ns = limit_ns;
}

/* Two timeouts so close together come from different sessions. */
static void note_lock_timeout(struct txn *txn) {
    struct txn_manager *manager = txn->manager;
    uint64_t now_ns = env_now_ns(manager->options.env);
    if (now_ns - manager->lock_timed_out_ns < txn->lock_limit_ns / 2)
        manager->locks_congested_until_ns = now_ns + txn->lock_limit_ns;
    manager->lock_timed_out_ns = now_ns;
}

/* Under overload, each waiter would reach the head of the queue just before its timeout, and time
 * out while the reply travels. So while waits keep timing out, a waiter asks anew after three
 * quarters of its time: it learns that it has the lock, or goes to the back of the queue. */
static enum status await_with_alarm(struct txn *txn, const struct kv_call *call,
                                    struct error *error) {
    struct txn_manager *manager = txn->manager;
    struct env *env = manager->options.env;
    struct kv_call first = *call;
    first.request.deadline_ns = env_deadline_ns(env, txn->lock_limit_ns / 4 * 3);
    env_timer_start(env, txn->lock_alarm, env_deadline_ns(env, txn->lock_limit_ns));
    enum status status = STATUS_DEADLINE;
    if (env_now_ns(env) < manager->locks_congested_until_ns &&
        first.request.deadline_ns < call->request.deadline_ns)
        status = kv_await(manager->options.kv, &first, &txn->reply, error);
    if (status == STATUS_DEADLINE) status = kv_await(manager->options.kv, call, &txn->reply, error);
    if (!env_timer_started(txn->lock_alarm)) note_lock_timeout(txn);
    env_timer_stop(txn->lock_alarm);
    return status;
}

enum status txn_await_locks(struct txn *txn, const struct kv_call *call, struct error *error) {
    struct txn_wait wait = {.key = call->key};
    txn->wait = &wait;
    look_soon(txn->manager);
    enum status status = txn->lock_alarm
                             ? await_with_alarm(txn, call, error)
                             : kv_await(txn->manager->options.kv, call, &txn->reply, error);
    txn->wait = NULL;
    if (wait.is_victim) counter_add(txn->manager->deadlocks, 1);
    return wait.is_victim ? error_set(error, STATUS_DEADLOCK, "deadlock detected") : status;
}
