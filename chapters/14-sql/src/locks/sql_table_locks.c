/* sql_table_locks.c - see sql_table_locks.h. */
#include "sql_table_locks_internal.h"

#include "co.h"
#include "codec.h"
#include "feature_level.h"
#include "retry.h"
#include "sql_activity_service.h"
#include "sql_advisory.h"
#include "sql_catalog_store.h"
#include "sql_ddl_on_commit.h"
#include "sql_deadlock.h"
#include "sql_job_row.h"
#include "sql_locks.h"
#include "sql_path.h"
#include "sql_retention.h"
#include "sql_shards.h"
#include "sql_walk.h"
#include "txn_fence.h"
#include "txn_history.h"
#include "txn_locks.h"
#include "txn_reserve_internal.h"
#include "txn_snapshot.h"

#define REORDER_NS (SQL_DEADLOCK_SEARCH_NS / 5)
#define PAUSE_MIN_NS (2 * NS_PER_MS)
#define PAUSE_MAX_NS (100 * NS_PER_MS)

static void add(struct sql_table_locks *locks, struct sql_table_lock lock) {
    MEM_GROW(locks->items, locks->count, locks->capacity);
    locks->items[locks->count++] = lock;
}

static struct slice storage_prefix(uint64_t storage_id, uint8_t out[sizeof(uint64_t)]) {
    store_u64be(out, storage_id);
    return slice_of(out, sizeof(uint64_t));
}

static enum status refuse_lost(struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                        "a lock was lost because nodes could not reach each other");
    sql_error_hint(error, "The transaction might succeed if retried.");
    return STATUS_CONFLICT;
}

static Cairn__SessionTableLock *describe(const struct sql_table_lock *lock, struct arena *arena) {
    Cairn__SessionTableLock *out = ARENA_NEW(arena, Cairn__SessionTableLock);
    cairn__session_table_lock__init(out);
    out->table_id = lock->table_id;
    out->mode = lock->mode;
    out->replicated = lock->replicated;
    return out;
}

static void describe_request(const struct sql_table_request *request, struct arena *arena,
                             Cairn__SessionLocks *out) {
    out->table_wanted = describe(&request->lock, arena);
    out->table_claimed = request->claimed;
    out->wanted_since_us = request->since_us;
    out->before_fence = request->before_fence;
    out->awaited_pid = request->awaited_pid;
}

/* ---- local locks ----------------------------------------------------------------------------- */

/* These attempts return WOULD_BLOCK if they are to be repeated. */
static enum status try_local(struct sql_session *session, struct sql_table_request *request,
                             struct sql_error *error) {
    struct sql_context *context = &session->context;
    const uint32_t *epoch =
        &context->server->lock_epochs[request->table->object.id % SQL_LOCK_EPOCHS];
    struct sql_catalog_unlocked *known =
        sql_catalog_view_unlocked(&context->catalog, request->table);
    struct sql_catalog_unlocked found = known ? *known : (struct sql_catalog_unlocked){0};
    struct sql_table_claims claims = {0};
    while (found.at == 0 || found.epoch != *epoch) {
        found.epoch = *epoch;
        TRY(sql_advisory_read_claims(session, request->table->object.id, &claims, error));
        found.at = claims.at;
    }
    bool announced = known && known->at != 0 && known->epoch != found.epoch;
    if (known && (claims.own | claims.others) == 0)
        *(announced && request->finding ? request->finding : known) = found;
    unsigned conflicts = claims.others & sql_lock_conflicts(request->lock.mode);
    if (conflicts & ~request->passes) return STATUS_WOULD_BLOCK;
    request->lock.checked_at = conflicts ? request->passes_since : found.at;
    add(&session->table_locks, request->lock);
    return STATUS_OK;
}

/* ---- replicated locks ------------------------------------------------------------------------ */

static enum status raise_fence(struct sql_catalog_view *view, uint64_t table_id,
                               struct arena *arena, struct sql_table *stored,
                               struct sql_error *error) {
    uint8_t key[SQL_ADVISORY_KEY_BYTES], now[sizeof(hlc_timestamp)];
    struct error lower;
    TRY(sql_catalog_read_uncached(view->txn, table_id, arena, stored, error));
    sql_catalog_raise_fence(view, stored, 0);
    store_u64be(now, txn_read_timestamp(view->txn));
    if (txn_put(view->txn, sql_advisory_key(key, SQL_ADVISORY_TABLE_BROKEN, table_id),
                slice_of(now, sizeof(now)), &lower) != STATUS_OK ||
        txn_use_reserve(view->txn, &lower) != STATUS_OK)
        return sql_error_from(error, &lower);
    return sql_catalog_commit_beside(view->txn, error);
}

/* Invariant 3. The fence must not end the session's own transaction. */
static enum status break_locks(struct sql_context *context, uint64_t table_id,
                               struct sql_error *error) {
    struct txn *txn = txn_begin_beside(context->txn);
    struct sql_catalog_view view;
    struct sql_table stored = {0};
    struct arena arena = {0};
    uint8_t prefix[sizeof(uint64_t)];
    sql_catalog_view_init(&view, context->server->catalog);
    sql_catalog_view_begin(&view, txn);
    enum status status = raise_fence(&view, table_id, &arena, &stored, error);
    if (status == STATUS_OK)
        txn_expect_version(context->txn, storage_prefix(sql_table_storage(&stored), prefix),
                           stored.object.version, txn_commit_timestamp(txn));
    sql_catalog_view_end(&view);
    txn_free(txn);
    arena_deinit(&arena);
    if (status == STATUS_NOT_FOUND) return STATUS_OK; /* the caller finds it dropped */
    return status == STATUS_CONFLICT ? STATUS_WOULD_BLOCK : status;
}

/* The silent node may have granted a conflicting claim: one that this request has passed, or one
 * that has passed it. Of the two requests, the one that passed gives up. */
static enum status finish_without_answer(struct sql_session *session,
                                         const struct sql_table_request *request,
                                         struct sql_error *error) {
    struct sql_table_claims claims;
    TRY(sql_advisory_read_claims(session, request->table->object.id, &claims, error));
    unsigned conflicts = claims.others & sql_lock_conflicts(request->lock.mode);
    if (conflicts & request->passes) return refuse_lost(error);
    if (conflicts != 0) return STATUS_WOULD_BLOCK;
    return break_locks(&session->context, request->table->object.id, error);
}

enum status sql_table_locks_probe(struct sql_session *session,
                                  const struct sql_table_request *request, bool *all_answered,
                                  struct sql_error *error) {
    const struct sql_table_lock *lock = &request->lock;
    Cairn__SessionLocks own = CAIRN__SESSION_LOCKS__INIT;
    Cairn__SessionList list;
    struct arena arena;
    arena_init_from(&arena, &session->context.memory);
    sql_table_locks_describe(session, lock->table_id, &arena, &own);
    describe_request(request, &arena, &own);
    enum status status = sql_activity_announce(&session->context, lock->table_id, &arena, &list,
                                               all_answered, error);
    for (size_t s = 0; status == STATUS_OK && s < list.n_sessions; s++) {
        const Cairn__SessionActivity *other = list.sessions[s];
        if (other->pid != session->context.pid && other->locks &&
            sql_locks_hold_up(other->locks, &own))
            status = STATUS_WOULD_BLOCK;
    }
    arena_deinit(&arena);
    return status;
}

static enum status try_replicated(struct sql_session *session, struct sql_table_request *request,
                                  struct sql_error *error) {
    bool all_answered;
    if (!request->claimed)
        TRY(sql_advisory_claim(session, request->lock.table_id, request->lock.mode,
                               sql_lock_conflicts(request->lock.mode) & ~request->passes,
                               &request->claimed, error));
    if (!request->claimed) return STATUS_WOULD_BLOCK;
    TRY(sql_table_locks_probe(session, request, &all_answered, error));
    add(&session->table_locks, request->lock); /* already now, so that later claims see it */
    enum status status = all_answered || request->spares_writers
                             ? STATUS_OK
                             : finish_without_answer(session, request, error);
    if (status != STATUS_OK) session->table_locks.count--;
    return status;
}

/* ---- waiting --------------------------------------------------------------------------------- */

static enum status try_job(struct sql_session *session, const struct sql_table_request *request,
                           struct sql_error *error) {
    uint64_t table_id = *(const uint64_t *)request->poll_arg;
    struct txn *txn = txn_begin(session->context.server->options.txns, &session->context.request);
    struct sql_table table = {0};
    struct arena arena = {0};
    enum status status = sql_catalog_read_uncached(txn, table_id, &arena, &table, error);
    if (status == STATUS_OK) status = sql_alter_refuse_busy(&table, error);
    if (status == STATUS_OK) status = sql_job_refuse_undoing(txn, table_id, error);
    Cairn__SessionLocks own = CAIRN__SESSION_LOCKS__INIT;
    sql_table_locks_describe(session, table_id, &arena, &own);
    if (status == STATUS_CONFLICT && /* the mode is that of the job's last step */
        !sql_locks_hold_against(&own, table_id, AST_LOCK_SHARE_UPDATE_EXCLUSIVE, false)) {
        sql_error_clear(error);
        status = STATUS_WOULD_BLOCK;
    }
    txn_free(txn);
    arena_deinit(&arena);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status attempt(struct sql_session *session, struct sql_table_request *request,
                           struct sql_error *error) {
    if (request->poll) return request->poll(session, request, error);
    return (request->lock.replicated ? try_replicated : try_local)(session, request, error);
}

static enum status retry_until_granted(struct sql_session *session,
                                       struct sql_table_request *request, struct sql_error *error) {
    struct sql_context *context = &session->context;
    struct env *env = context->server->options.env;
    uint64_t start_ns = env_now_ns(env), search_ns = start_ns + SQL_DEADLOCK_SEARCH_NS;
    for (unsigned attempts = 0;; attempts++) {
        if (context->lock_timeout_ns > 0 && env_now_ns(env) - start_ns >= context->lock_timeout_ns)
            return sql_error_set(error, "55P03", "canceling statement due to lock timeout");
        if (request->give_up_ns > 0 && env_now_ns(env) - start_ns >= request->give_up_ns)
            return STATUS_WOULD_BLOCK;
        if (env_now_ns(env) >= search_ns) {
            TRY(sql_locks_check_deadlock(session, error));
            search_ns = env_deadline_ns(env, SQL_DEADLOCK_SEARCH_NS);
        }
        uint64_t pause_ns =
            backoff_pause_ns(&context->server->prng, PAUSE_MIN_NS, PAUSE_MAX_NS, attempts);
        if (co_sleep(env, pause_ns) != STATUS_OK || context->cancel.cancelled ||
            (context->request.cancel && context->request.cancel->cancelled))
            return sql_error_from_status(error, STATUS_CANCELLED);
        sql_statement_go_on(context);
        enum status status = attempt(session, request, error);
        if (status != STATUS_WOULD_BLOCK) return status;
    }
}

static enum status wait_for(struct sql_session *session, struct sql_table_request *request,
                            struct sql_error *error) {
    request->waited = true;
    request->since_us = session->context.clock.now_us(session);
    session->table_locks.wanted = request;
    enum status status = retry_until_granted(session, request, error);
    session->table_locks.wanted = NULL;
    return status;
}

/* Sets `passes` and `passes_since`. True if the session has the lock already. */
static bool compare_with_held(const struct sql_table_locks *locks,
                              struct sql_table_request *request) {
    for (size_t i = 0; i < locks->count; i++) {
        const struct sql_table_lock *held = &locks->items[i];
        if (held->table_id != request->lock.table_id) continue;
        if (held->mode == request->lock.mode && held->replicated == request->lock.replicated &&
            !held->escalated)
            return true;
        request->passes |= sql_lock_conflicts(held->mode);
        if (request->passes_since == 0) request->passes_since = held->checked_at;
    }
    return false;
}

static bool has_created(const struct sql_context *context, uint64_t table_id) {
    uint8_t prefix[sizeof(uint64_t)];
    return txn_owns(context->txn, storage_prefix(table_id, prefix), NULL);
}

/* No other session can use a temporary table, or one that this transaction has created. */
static bool is_private(const struct sql_context *context, const struct sql_table *table) {
    return strcmp(table->object.schema, context->path.temporary) == 0 ||
           has_created(context, table->object.id);
}

static enum status attempt_and_wait(struct sql_session *session, struct sql_table_request *request,
                                    struct sql_error *error) {
    enum status status = attempt(session, request, error);
    if (status != STATUS_WOULD_BLOCK) return status;
    if (request->nowait)
        return sql_error_set(error, "55P03", "could not obtain lock on relation \"%s\"",
                             request->table->object.name);
    return wait_for(session, request, error);
}

enum status sql_table_locks_acquire(struct sql_session *session, struct sql_table_request *request,
                                    struct sql_error *error) {
    if (compare_with_held(&session->table_locks, request)) return STATUS_OK;
    return attempt_and_wait(session, request, error);
}

static enum status acquire(struct sql_session *session, struct sql_table_request *request,
                           struct sql_error *error) {
    struct sql_context *context = &session->context;
    const struct sql_table *table = request->table;
    if (sql_system_is(&table->object) || !sql_has_row_type(&table->object) ||
        txn_is_historical(context->txn) || compare_with_held(&session->table_locks, request))
        return STATUS_OK;
    if (is_private(context, table)) {
        if (sql_lock_standard_mode(request->lock.mode) >= AST_LOCK_ROW_EXCLUSIVE)
            sql_on_commit_note_write(context, table->object.id);
        add(&session->table_locks, request->lock);
        return STATUS_OK;
    }
    return attempt_and_wait(session, request, error);
}

static enum status acquire_or_withdraw(struct sql_session *session,
                                       struct sql_table_request *request, struct sql_error *error) {
    uint64_t mark = sql_advisory_mark(session);
    enum status status = acquire(session, request, error);
    if (status != STATUS_OK && request->claimed) sql_advisory_go_back(session, mark);
    return status;
}

enum status sql_table_locks_catch_up(struct sql_context *context, struct sql_error *error) {
    txn_snapshot_renew(context->txn);
    if (txn_isolation_level(context->txn) == TXN_READ_COMMITTED ||
        txn_read_timestamp(context->txn) == 0)
        return STATUS_OK;
    return sql_catalog_catch_up_now(context->txn, error);
}

/* The same for a statement whose reads of the catalog are validated. If the table has changed, READ
 * COMMITTED repeats the statement before that validation can end the transaction. */
static enum status catch_up_with_table(struct sql_context *context, const struct sql_table *table,
                                       struct sql_error *error) {
    struct txn *present = txn_begin_beside(context->txn);
    struct sql_table stored = {0};
    struct arena arena = {0};
    struct error lower;
    enum status status =
        sql_catalog_read_uncached(present, table->object.id, &arena, &stored, error);
    hlc_timestamp now = txn_read_timestamp(present);
    txn_free(present);
    arena_deinit(&arena);
    if (status != STATUS_NOT_FOUND) TRY(status);
    if (status == STATUS_NOT_FOUND || stored.object.version > table->object.version) {
        sql_catalog_forget(context->server->catalog, &table->object);
        (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE, "table \"%s\" has changed",
                            table->object.name);
        sql_error_set_cause(error, CAUSE_LOCK_QUEUE, table->object.id);
        return STATUS_CONFLICT;
    }
    status = txn_catch_up(context->txn, now, &lower);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

/* The lock's last holder may have altered the table. Now the statement can still be repeated. */
static enum status check_after_wait(struct sql_context *context, const struct sql_table *table,
                                    struct sql_error *error) {
    TRY(context->catalog.changed ? catch_up_with_table(context, table, error)
                                 : sql_table_locks_catch_up(context, error));
    return sql_statement_check(context, error);
}

/* A function or a foreign key may need a lock in the middle of a statement. At READ COMMITTED the
 * statement then keeps its snapshot, as in PostgreSQL, and only the check takes a new one. */
static enum status resume_after_wait(struct sql_context *context, const struct sql_table *table,
                                     struct sql_error *error) {
    if (!txn_snapshot_is_pinned(context->txn)) return check_after_wait(context, table, error);
    struct txn_snapshot snapshot = txn_snapshot_push(context->txn);
    enum status status = check_after_wait(context, table, error);
    txn_snapshot_pop(context->txn, snapshot);
    return status;
}

/* A schema change may have committed and released its claim since the descriptor was confirmed. A
 * buffered write would notice that only in the commit, which READ COMMITTED cannot repeat. Also
 * makes the next check test the request's version of the descriptor, so call it after a wait
 * too. */
static bool may_have_missed_change(const struct sql_context *context,
                                   const struct sql_table_request *request) {
    uint8_t bytes[sizeof(uint64_t)];
    if (request->lock.mode == AST_LOCK_ACCESS_SHARE || request->lock.checked_at == 0 ||
        context->catalog.changed || txn_isolation_level(context->txn) != TXN_READ_COMMITTED)
        return false;
    struct slice prefix = storage_prefix(sql_table_storage(request->table), bytes);
    /* The statement may have seen a newer version since it was bound, but it writes with this. */
    txn_expect_version(context->txn, prefix, request->table->object.version, 0);
    return txn_fence_since(context->txn, prefix) < request->lock.checked_at;
}

/* A statement may lock hundreds of tables one by one, so without a wait each lock checks only its
 * own table. */
static enum status check_late_lock(struct sql_context *context,
                                   const struct sql_table_request *request,
                                   struct sql_error *error) {
    uint8_t bytes[sizeof(uint64_t)];
    struct error lower;
    if (request->waited) return resume_after_wait(context, request->table, error);
    txn_snapshot_renew(context->txn);
    struct slice prefix = storage_prefix(sql_table_storage(request->table), bytes);
    enum status status = txn_check_fence_now(context->txn, prefix, &lower);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

enum status sql_table_locks_take(struct sql_context *context, const struct sql_table *table,
                                 enum ast_table_lock mode, struct sql_error *error) {
    struct sql_table_request request = {.table = table,
                                        .lock = {.table_id = table->object.id, .mode = mode}};
    bool may_move = txn_isolation_level(sql_transaction(context)) == TXN_READ_COMMITTED ||
                    !context->retry.has_statement;
    struct sql_catalog_unlocked finding = {0};
    request.finding = may_move ? &finding : NULL;
    /* A function may write, although the client's statement is only a query. */
    if (mode != AST_LOCK_ACCESS_SHARE) sql_retention_keep(context->server, context->txn);
    TRY(acquire(sql_session_of(context), &request, error));
    bool is_late = may_have_missed_change(context, &request) || request.waited;
    if (!may_move || (!is_late && finding.at == 0)) return STATUS_OK;
    TRY(is_late ? check_late_lock(context, &request, error) : sql_statement_check(context, error));
    struct sql_catalog_unlocked *known = sql_catalog_view_unlocked(&context->catalog, table);
    if (known && finding.at != 0) *known = finding;
    return STATUS_OK;
}

enum status sql_table_locks_request(struct sql_session *session, const struct sql_table *table,
                                    enum ast_table_lock mode, bool nowait, bool *excluded,
                                    struct sql_error *error) {
    struct sql_table_request request = {.table = table,
                                        .lock = {.table_id = table->object.id,
                                                 .mode = mode,
                                                 .replicated = mode > AST_LOCK_ROW_EXCLUSIVE},
                                        .nowait = nowait};
    enum status status = acquire_or_withdraw(session, &request, error);
    *excluded |= request.waited || request.claimed;
    return status;
}

/* ---- schema changes -------------------------------------------------------------------------- */

/* A lock of the session that is at least as strong as `wanted`; or NULL. */
static struct sql_table_lock *find_covering(const struct sql_table_locks *locks,
                                            const struct sql_table_lock *wanted) {
    for (size_t i = 0; i < locks->count; i++) {
        struct sql_table_lock *held = &locks->items[i];
        if (held->table_id == wanted->table_id && held->replicated >= wanted->replicated &&
            held->escalated <= wanted->escalated &&
            (sql_lock_conflicts(wanted->mode) & ~sql_lock_conflicts(held->mode)) == 0)
            return held;
    }
    return NULL;
}

/* A new foreign key locks two tables, which writers use in either order. If a second lock is not
 * granted soon, the statement is repeated and takes that one first, before a deadlock is found. */
static enum status acquire_in_any_order(struct sql_session *session,
                                        struct sql_table_request *request,
                                        struct sql_error *error) {
    struct sql_table_locks *locks = &session->table_locks;
    if (locks->first_id != 0) {
        struct sql_table other = *request->table; /* only its ID matters */
        struct sql_table_request first = {.table = &other, .lock = request->lock};
        other.object.id = first.lock.table_id = locks->first_id;
        locks->first_id = 0;
        TRY(acquire_or_withdraw(session, &first, error));
    }
    for (size_t i = locks->count_before; locks->reorders_left > 0 && i < locks->count; i++)
        if (locks->items[i].replicated && sql_retry_allows(&session->context.retry, SQL_RETRY_UNDO))
            request->give_up_ns = REORDER_NS;
    enum status status = acquire_or_withdraw(session, request, error);
    if (status != STATUS_WOULD_BLOCK) return status;
    locks->reorders_left--;
    locks->first_id = request->lock.table_id;
    (void)sql_error_from_status(error, STATUS_CONFLICT);
    sql_error_set_cause(error, CAUSE_LOCK_QUEUE, locks->first_id);
    return STATUS_CONFLICT;
}

/* SHARE ROW EXCLUSIVE would keep writers out too. But it admits SELECT FOR UPDATE, and the UPDATE
 * that follows would deadlock with that of a migration. */
enum status sql_table_locks_for_change(struct sql_context *context, const struct sql_table *table,
                                       enum ast_table_lock mode, struct sql_error *error) {
    struct sql_session *session = sql_session_of(context);
    if (!sql_has_rows(&table->object) || sql_system_is(&table->object) ||
        is_private(context, table))
        return sql_table_locks_take(context, table, mode, error);
    struct sql_table_lock wanted = {.table_id = table->object.id,
                                    .mode = mode >= AST_LOCK_SHARE ? AST_LOCK_EXCLUSIVE : mode,
                                    .replicated = sql_advisory_has_room_for_claim(context->server)};
    if (mode == AST_LOCK_SHARE && !find_covering(&session->table_locks, &wanted)) {
        struct sql_table_claims claims; /* an index build must not wait for LOCK IN SHARE MODE */
        TRY(sql_advisory_read_claims(session, table->object.id, &claims, error));
        if (claims.others & 1U << AST_LOCK_SHARE) wanted.mode = AST_LOCK_SHARE;
    }
    struct sql_table_request request = {
        .table = table, .lock = wanted, .spares_writers = mode < AST_LOCK_SHARE};
    if (!find_covering(&session->table_locks, &wanted))
        TRY(mode == AST_LOCK_EXCLUSIVE ? acquire_in_any_order(session, &request, error)
                                       : acquire_or_withdraw(session, &request, error));
    if (request.spares_writers) {
        bool keeps_snapshot =
            txn_isolation_level(context->txn) == TXN_SNAPSHOT && context->retry.has_statement;
        return keeps_snapshot ? STATUS_OK : catch_up_with_table(context, table, error);
    }
    struct sql_table_lock *held = find_covering(&session->table_locks, &wanted);
    if (held->watched) return STATUS_OK;
    TRY(catch_up_with_table(context, table, error));
    TRY(sql_watch_rows(context->txn, table, error)); /* invariant 4 */
    held->watched = true;
    return STATUS_OK;
}

/* Its ID is no table's, but pg_locks shows it as the table's OID. */
static struct sql_table_lock job_lock(uint64_t table_id) {
    return (struct sql_table_lock){.table_id = UINT64_C(1) << 63 | sql_table_oid(table_id),
                                   .mode = AST_LOCK_SHARE_UPDATE_EXCLUSIVE,
                                   .replicated = true};
}

void sql_table_locks_enter_job(struct sql_context *context, uint64_t table_id) {
    struct sql_table_locks *locks = &sql_session_of(context)->table_locks;
    locks->is_job_step = true;
    add(locks, job_lock(table_id));
}

enum status sql_table_locks_await_job(struct sql_session *session, uint64_t table_id,
                                      struct sql_error *error) {
    struct sql_table_request request = {
        .lock = job_lock(table_id), .poll = try_job, .poll_arg = &table_id};
    sql_error_clear(error);
    return wait_for(session, &request, error);
}

/* ---- escalation ------------------------------------------------------------------------------ */

bool sql_table_locks_should_claim(struct sql_session *session, const struct sql_table_lock *lock) {
    return sql_advisory_has_room_for_claim(session->context.server) &&
           !has_created(&session->context, lock->table_id) &&
           !find_covering(&session->table_locks, lock);
}

enum status sql_table_locks_escalate(struct sql_context *context, const struct sql_table *table,
                                     enum ast_table_lock mode, bool *taken,
                                     struct sql_error *error) {
    struct sql_session *session = sql_session_of(context);
    struct sql_table_lock lock = {table->object.id, mode, .replicated = true, .escalated = true};
    struct sql_table_request request = {.lock = lock};
    *taken = false;
    if (is_private(context, table) || !sql_table_locks_should_claim(session, &lock) ||
        compare_with_held(&session->table_locks, &request))
        return STATUS_OK;
    TRY(sql_advisory_claim(session, table->object.id, lock.mode,
                           sql_lock_conflicts(lock.mode) & ~request.passes, taken, error));
    if (*taken) add(&session->table_locks, lock);
    return STATUS_OK;
}

bool sql_table_locks_release_escalated(struct sql_session *session, uint64_t table_id) {
    struct sql_table_locks *locks = &session->table_locks;
    const struct sql_table_lock *wanted = locks->wanted ? &locks->wanted->lock : NULL;
    bool released = false;
    for (size_t i = 0; i < locks->count; i++) {
        struct sql_table_lock *held = &locks->items[i];
        if (!held->escalated || held->table_id != table_id) continue;
        /* An ordinary lock in the same mode shares the claim. */
        struct sql_table_lock ordinary = {table_id, held->mode, .replicated = true};
        if (find_covering(locks, &ordinary) ||
            (wanted && wanted->table_id == table_id && wanted->mode == held->mode))
            continue;
        sql_advisory_release_claim(session, table_id, held->mode);
        *held = (struct sql_table_lock){0};
        released = true;
    }
    return released;
}

/* ---- the commit ------------------------------------------------------------------------------ */

static bool has_replicated(const struct sql_table_locks *locks, uint64_t table_id) {
    for (size_t i = 0; i < locks->count; i++) {
        const struct sql_table_lock *held = &locks->items[i];
        if (held->replicated && !held->escalated && held->table_id == table_id) return true;
    }
    return false;
}

/* The fence ends the transaction, unless it has moved on to a descriptor that was read later, or
 * has changed the catalog and so relies on no fence. */
static bool may_miss_fence(const struct sql_session *session, const struct sql_table_lock *lock) {
    const struct sql_catalog_view *view = &session->context.catalog;
    return sql_lock_standard_mode(lock->mode) >= AST_LOCK_ROW_EXCLUSIVE && lock->checked_at != 0 &&
           (view->changed || sql_catalog_view_reloaded(view, lock->table_id, lock->checked_at)) &&
           !has_replicated(&session->table_locks, lock->table_id);
}

static enum status check_unbroken(struct txn *txn, const struct sql_table_lock *lock,
                                  struct sql_error *error) {
    uint8_t key[SQL_ADVISORY_KEY_BYTES];
    struct buf value = BUF_INIT;
    struct error lower;
    enum status status =
        txn_get(txn, sql_advisory_key(key, SQL_ADVISORY_TABLE_BROKEN, lock->table_id), TXN_KEEP,
                &value, &lower);
    struct reader reader = reader_of(buf_slice(&value));
    bool broken = status == STATUS_OK && get_u64be(&reader) >= lock->checked_at;
    buf_deinit(&value);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) return sql_error_from(error, &lower);
    return broken ? refuse_lost(error) : STATUS_OK;
}

enum status sql_table_locks_confirm(struct sql_session *session, struct sql_error *error) {
    const struct sql_table_locks *locks = &session->table_locks;
    for (size_t i = 0; i < locks->count && txn_has_writes(session->context.txn); i++) {
        if (may_miss_fence(session, &locks->items[i]))
            TRY(check_unbroken(session->context.txn, &locks->items[i], error));
    }
    return sql_advisory_has_lost_lock(session) ? refuse_lost(error) : STATUS_OK;
}

/* ---- listing --------------------------------------------------------------------------------- */

/* A fence would refuse a statement of its triggers or defaults, and the COPY cannot be repeated. */
static bool copies_through_functions(const struct sql_context *context) {
    const struct sql_statement_frame *frame = &context->frame;
    const struct sql_running *running = context->running;
    while (frame->outer)
        frame = frame->outer;
    while (running && running->outer)
        running = running->outer;
    return frame->copy && running && running->bound->effects == SQL_EFFECTS_INTERLEAVED;
}

void sql_table_locks_describe(const struct sql_session *session, uint64_t table_id,
                              struct arena *arena, Cairn__SessionLocks *out) {
    const struct sql_table_locks *locks = &session->table_locks;
    for (size_t i = 0; i < locks->count; i++) {
        if (table_id != 0 && locks->items[i].table_id != table_id) continue;
        ARENA_GROW(arena, out->tables, out->n_tables);
        out->tables[out->n_tables++] = describe(&locks->items[i], arena);
    }
    const struct txn *txn = session->context.txn;
    out->expects_retries = txn && txn_isolation_level(txn) != TXN_READ_COMMITTED;
    out->cannot_be_spared =
        txn && (session->context.catalog.changed || copies_through_functions(&session->context)) &&
        feature_enabled(session->context.server->options.features, FEATURE_LEVEL_9);
    out->changed_schema = sql_locks_is_migration(session);
    out->locks_through_functions =
        session->context.locking_queries > 0 &&
        feature_enabled(session->context.server->options.features, FEATURE_LEVEL_10);
    if (locks->wanted) describe_request(locks->wanted, arena, out);
}

void sql_table_locks_announce(struct sql_server *server, uint64_t table_id, struct arena *arena,
                              Cairn__SessionList *list) {
    server->lock_epochs[table_id % SQL_LOCK_EPOCHS]++;
    for (const struct sql_activity *at = server->registry.sessions; at; at = at->next) {
        Cairn__SessionLocks locks = CAIRN__SESSION_LOCKS__INIT;
        Cairn__SessionActivity row = CAIRN__SESSION_ACTIVITY__INIT;
        sql_table_locks_describe(at->session, table_id, arena, &locks);
        if (locks.n_tables == 0) continue;
        const struct txn *txn = at->session->context.txn;
        if (txn && txn_awaits_lock(txn)) locks.wait_number = txn_lock_state(txn, arena).wait_number;
        row.pid = at->session->context.pid;
        row.locks = arena_dup(arena, &locks, sizeof(locks));
        ARENA_GROW(arena, list->sessions, list->n_sessions);
        list->sessions[list->n_sessions++] = arena_dup(arena, &row, sizeof(row));
    }
}
