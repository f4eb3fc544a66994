/* sql_deadlock.c - a session's locks, and the search for a cycle in the waits-for graph. */
#include "sql_deadlock.h"

#include "codec.h"
#include "feature_level.h"
#include "rpc.h"
#include "sql_activity_service.h"
#include "sql_advisory.h"
#include "sql_locks.h"
#include "sql_table_locks.h"

const struct txn *sql_locks_row_waiter(const struct sql_context *context) {
    const struct txn *txn =
        context->sequences.changing ? context->sequences.changing : context->txn;
    return txn && txn_awaits_lock(txn) ? txn : NULL;
}

static void describe_row_wait(const struct sql_context *context, struct arena *arena,
                              Cairn__SessionLocks *out) {
    const struct txn *waiter = sql_locks_row_waiter(context);
    if (!waiter) return;
    struct txn_lock_state state = txn_lock_state(waiter, arena);
    out->wait_key = rpc_bytes(state.wait_key);
    out->wait_number = state.wait_number;
    if (waiter == context->txn) return;
    out->wait_number = 1; /* it makes one request, and does not count it */
    out->waiter_begin = state.id.begin;
    out->waiter_random = state.id.random;
}

Cairn__SessionLocks *sql_locks_describe(const struct sql_session *session, struct arena *arena) {
    Cairn__SessionLocks *out = ARENA_NEW(arena, Cairn__SessionLocks);
    cairn__session_locks__init(out);
    sql_advisory_describe(session, arena, out);
    sql_table_locks_describe(session, 0, arena, out);
    describe_row_wait(&session->context, arena, out);
    if (!session->context.txn) return out;
    struct txn_lock_state state = txn_lock_state(session->context.txn, arena);
    out->txn_begin = state.id.begin;
    out->txn_random = state.id.random;
    out->spans = ARENA_ARRAY(arena, Cairn__SessionSpan *, state.span_count);
    out->n_spans = state.span_count;
    for (size_t i = 0; i < state.span_count; i++) {
        out->spans[i] = ARENA_NEW(arena, Cairn__SessionSpan);
        cairn__session_span__init(out->spans[i]);
        out->spans[i]->start = rpc_bytes(state.spans[i].start);
        out->spans[i]->end = rpc_bytes(state.spans[i].end);
    }
    return out;
}

/* Below feature level 10, some nodes would rank the waiters differently. */
bool sql_locks_is_migration(const struct sql_session *session) {
    const struct sql_context *context = &session->context;
    return (context->catalog.outdates == SQL_SCOPE_CLUSTER || session->table_locks.is_job_step) &&
           feature_enabled(context->server->options.features, FEATURE_LEVEL_10);
}

/* Every waiter for an advisory or table lock searches. A cycle has one victim because only the best
 * one follows it: the latest of those that are not migrations, if there is any. Under steady
 * traffic, a migration would otherwise fail at every attempt. */
static bool is_better_victim(const Cairn__SessionActivity *a, const Cairn__SessionActivity *b) {
    int64_t a_us = a->locks->wanted_since_us, b_us = b->locks->wanted_since_us;
    if (!a->locks->wanted && !a->locks->table_wanted) return false;
    if (a->locks->changed_schema != b->locks->changed_schema) return b->locks->changed_schema;
    return a_us != b_us ? a_us > b_us : a->pid > b->pid;
}

/* Extends the fingerprint of a path by a session's present wait. Never 0. */
static uint64_t add_wait(uint64_t path, const Cairn__SessionActivity *session) {
    const Cairn__SessionLocks *locks = session->locks;
    uint64_t wait[] = {session->pid, locks->txn_random, locks->waiter_random, locks->wait_number,
                       (uint64_t)locks->wanted_since_us};
    return checksum64(slice_of(wait, sizeof wait), path) | 1;
}

/* Breadth first. Returns the fingerprint of a cycle through `start`; 0 if there is none.
 * In the cycle, session waiters[i] waits for session i. */
static uint64_t find_cycle(const struct sql_locks *locks, size_t start, size_t *waiters,
                           struct arena *arena) {
    uint64_t *paths = ARENA_ARRAY(arena, uint64_t, locks->session_count);
    size_t *queue = ARENA_ARRAY(arena, size_t, locks->session_count);
    size_t *blockers = ARENA_ARRAY(arena, size_t, locks->session_count);
    queue[0] = start;
    for (size_t head = 0, tail = 1; head < tail; head++) {
        size_t waiter = queue[head], count = sql_locks_blockers(locks, waiter, blockers);
        for (size_t i = 0; i < count; i++) {
            size_t next = blockers[i];
            if (paths[next] == 0) waiters[next] = waiter;
            if (next == start) return paths[waiter];
            if (paths[next] != 0 || is_better_victim(locks->sessions[next], locks->sessions[start]))
                continue;
            paths[next] = add_wait(paths[waiter], locks->sessions[next]);
            queue[tail++] = next;
        }
    }
    return 0;
}

/* Breaks the cycle without a victim, if an escalated lock is part of it. */
static bool release_escalated(struct sql_context *context, const struct sql_locks *locks,
                              size_t start, const size_t *waiters) {
    size_t holder = start;
    do {
        const Cairn__SessionTableLock *wanted =
            locks->sessions[waiters[holder]]->locks->table_wanted;
        const Cairn__SessionActivity *session = locks->sessions[holder];
        if (wanted && sql_activity_release_escalated(context, session->pid, wanted->table_id))
            return true;
        holder = waiters[holder];
    } while (holder != start);
    return false;
}

/* A search that fails returns 0, and is repeated later. So does one that finds the cycle
 * `previous` again and breaks it. */
static uint64_t search_cluster(struct sql_session *session, uint64_t previous) {
    struct arena arena;
    struct sql_locks locks;
    struct sql_error ignored;
    uint64_t cycle = 0;
    arena_init_from(&arena, &session->context.memory);
    const Cairn__SessionLocks *own = sql_locks_describe(session, &arena);
    bool may_block_others =
        own->n_held > 0 || own->n_spans > 0 || own->n_tables > 0 || own->table_claimed;
    if (may_block_others &&
        sql_locks_collect(&session->context, true, &arena, &locks, &ignored) == STATUS_OK) {
        size_t start = sql_locks_find(&locks, session->context.pid);
        size_t *waiters = ARENA_ARRAY(&arena, size_t, locks.session_count);
        if (start < locks.session_count) cycle = find_cycle(&locks, start, waiters, &arena);
        if (cycle != 0 && cycle == previous &&
            release_escalated(&session->context, &locks, start, waiters))
            cycle = 0;
    }
    arena_deinit(&arena);
    return cycle;
}

/* The edges of one search may never have existed together. Those that two searches find did. */
enum status sql_locks_check_deadlock(struct sql_session *session, struct sql_error *error) {
    uint64_t cycle = search_cluster(session, 0);
    if (cycle == 0 || search_cluster(session, cycle) != cycle) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DEADLOCK_DETECTED, "deadlock detected");
}
