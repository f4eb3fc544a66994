/* sql_advisory.c - advisory locks: taking, keeping, letting go. */
#include "sql_advisory.h"

#include <stdio.h>
#include <stdlib.h>

#include "codec.h"
#include "mem.h"
#include "retry.h"
#include "sql_activity.h"
#include "sql_catalog_store.h"
#include "sql_deadlock.h"
#include "sql_object.h"
#include "sql_statement.h"
#include "sql_transaction.h"
#include "txn_reserve_internal.h"

enum { BATCH_LOCKS = 256 };
#define RENEW_NS (SQL_ADVISORY_LEASE_NS / 3)
#define PAUSE_MIN_NS (10 * NS_PER_MS)
#define PAUSE_MAX_NS (250 * NS_PER_MS)

enum { EXCLUSIVE, SHARED }; /* the modes of an advisory lock, as stored */

/* One that a session has, or that is still to be let go. */
struct advisory_lock {
    struct advisory_lock *next;
    struct sql_session *session; /* NULL: to be let go */
    uint64_t owner;              /* of the session, at random */
    uint64_t class, key;         /* class: twice the database id, plus 1 for a pair of numbers */
    uint8_t mode;
    unsigned blockers;   /* the modes that keep it out: bit n stands for mode n */
    uint64_t renewed_ns; /* its lease has had no gap, and began anew after this time */
    bool found;          /* its entry was in the row when that was last changed */
    bool leaving;        /* its entry is being deleted */
    bool visited;        /* by the search for a deadlock */
    unsigned count[2];   /* how often the session has it, and how often its transaction */
    unsigned recent;     /* how much of count[0] the running statement has added */
    uint64_t number;     /* of the request that raised count[1] from zero */
    int64_t wanted_since_us;
};

struct sql_advisory {
    struct sql_server *server;
    struct task_event has_work;
    struct advisory_lock *locks;
    size_t count, claim_count; /* advisory locks, and claims */
    uint64_t requests;         /* granted so far */
};

/* ---- the row --------------------------------------------------------------------------------- */

enum wish { HAVE, RENEW, LOSE };

static bool is_claim(const struct advisory_lock *lock) {
    return lock->class == SQL_ADVISORY_TABLE_CLAIMS;
}

struct slice sql_advisory_key(uint8_t out[SQL_ADVISORY_KEY_BYTES], uint64_t class, uint64_t key) {
    (void)sql_catalog_key(out, KEY_ADVISORY, class);
    store_u64be(out + SQL_CATALOG_KEY_BYTES, key);
    return slice_of(out, SQL_ADVISORY_KEY_BYTES);
}

/* Copies the other entries that have not run out, and returns their modes. */
static struct sql_table_claims copy_others(const struct advisory_lock *lock, struct slice row,
                                           hlc_timestamp now, struct buf *out, bool *found) {
    struct reader reader = reader_of(row);
    struct sql_table_claims modes = {.at = now};
    while (reader.len > 0 && reader_ok(&reader)) {
        uint64_t owner = get_u64be(&reader), until_ns = get_u64be(&reader);
        uint8_t mode = get_u8(&reader);
        bool mine = owner == lock->owner, same = mine && mode == lock->mode;
        *found |= same;
        if (until_ns < hlc_to_wall_ns(now) || same || mode > AST_LOCK_LAST) continue;
        *(mine ? &modes.own : &modes.others) |= 1U << mode;
        put_u64be(out, owner);
        put_u64be(out, until_ns);
        put_u8(out, mode);
    }
    return modes;
}

/* Sets lock->found. BUSY: it is to HAVE what another session has. */
static enum status change_row(struct txn *txn, struct slice key, struct slice row,
                              struct advisory_lock *lock, enum wish wish, struct error *error) {
    struct buf changed = BUF_INIT;
    hlc_timestamp now = txn_read_timestamp(txn);
    lock->found = false;
    unsigned others = copy_others(lock, row, now, &changed, &lock->found).others;
    if (wish == HAVE || (wish == RENEW && lock->found)) {
        put_u64be(&changed, lock->owner);
        put_u64be(&changed, hlc_to_wall_ns(now) + SQL_ADVISORY_LEASE_NS);
        put_u8(&changed, lock->mode);
    }
    enum status status = STATUS_BUSY;
    if (wish != HAVE || !(others & lock->blockers))
        status = changed.len > 0 ? txn_put(txn, key, buf_slice(&changed), error)
                                 : txn_delete(txn, key, error);
    buf_deinit(&changed);
    return status;
}

static enum status change_rows(struct txn *txn, struct advisory_lock *locks, size_t count,
                               enum wish wish, struct arena *arena, struct error *error) {
    struct slice *keys = ARENA_ARRAY(arena, struct slice, count);
    struct txn_value *rows = ARENA_ARRAY(arena, struct txn_value, count);
    for (size_t i = 0; i < count; i++)
        keys[i] = sql_advisory_key(arena_alloc(arena, SQL_ADVISORY_KEY_BYTES), locks[i].class,
                                   locks[i].key);
    TRY(txn_get_many(txn, keys, count, TXN_FOR_UPDATE | TXN_KEEP, arena, rows, error));
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && slice_equal(keys[i], keys[i - 1])) /* it has just been written */
            TRY(txn_get_many(txn, &keys[i], 1, 0, arena, &rows[i], error));
        TRY(change_row(txn, keys[i], rows[i].value, &locks[i], wish, error));
    }
    return txn_commit(txn, error);
}

static int compare_locks(const void *left, const void *right) {
    const struct advisory_lock *a = left, *b = right;
    if (a->class != b->class) return a->class < b->class ? -1 : 1;
    if (a->key != b->key) return a->key < b->key ? -1 : 1;
    if (a->owner != b->owner) return a->owner < b->owner ? -1 : 1;
    return a->mode - b->mode;
}

/* DROP and TRUNCATE make such a claim in a transaction block, and must work on a full disk. */
static bool may_use_reserve(const struct advisory_lock *locks, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (is_claim(&locks[i]) && locks[i].mode == AST_LOCK_EXCLUSIVE) return true;
    return false;
}

/* In one transaction. Sorts `locks`, so that two batches cannot deadlock. */
static enum status change(struct sql_server *server, const struct request *request,
                          struct advisory_lock *locks, size_t count, enum wish wish,
                          struct error *error) {
    struct txn *txn = txn_begin(server->options.txns, request);
    struct arena arena = {0};
    qsort(locks, count, sizeof(*locks), compare_locks);
    enum status status = change_rows(txn, locks, count, wish, &arena, error);
    if (status == STATUS_NO_SPACE && may_use_reserve(locks, count)) {
        txn_free(txn);
        txn = txn_begin(server->options.txns, request);
        status = txn_use_reserve(txn, error);
        if (status == STATUS_OK) status = change_rows(txn, locks, count, wish, &arena, error);
    }
    arena_deinit(&arena);
    txn_free(txn);
    return status;
}

/* ---- the keeper ------------------------------------------------------------------------------ */

static size_t *count_of(struct sql_advisory *advisory, const struct advisory_lock *lock) {
    return is_claim(lock) ? &advisory->claim_count : &advisory->count;
}

static void forget(struct sql_advisory *advisory, struct advisory_lock *lock) {
    struct advisory_lock **at = &advisory->locks;
    while (*at != lock)
        at = &(*at)->next;
    *at = lock->next;
    --*count_of(advisory, lock);
    mem_free(lock);
}

/* Those that are to go: of one session, or (owner 0) of all. */
static enum status let_go(struct sql_advisory *advisory, const struct request *request,
                          uint64_t owner) {
    struct advisory_lock *leaving[BATCH_LOCKS];
    for (;;) {
        size_t count = 0;
        for (struct advisory_lock *lock = advisory->locks; lock && count < BATCH_LOCKS;
             lock = lock->next) {
            if (lock->session || lock->leaving || (owner != 0 && lock->owner != owner)) continue;
            lock->leaving = true;
            leaving[count++] = lock;
        }
        if (count == 0) return STATUS_OK;
        struct advisory_lock *copies = mem_alloc(count * sizeof(*copies));
        for (size_t i = 0; i < count; i++)
            copies[i] = *leaving[i];
        enum status status = change(advisory->server, request, copies, count, LOSE, NULL);
        mem_free(copies);
        for (size_t i = 0; i < count; i++) {
            leaving[i]->leaving = false;
            if (status == STATUS_OK) forget(advisory, leaving[i]);
        }
        TRY(status);
    }
}

static bool has_run_out(const struct sql_advisory *advisory, const struct advisory_lock *lock) {
    return env_now_ns(advisory->server->options.env) - lock->renewed_ns >= SQL_ADVISORY_LEASE_NS;
}

/* A lock that is lost stays lost. */
static bool renew_batch(struct sql_advisory *advisory, struct advisory_lock *copies, size_t count) {
    struct env *env = advisory->server->options.env;
    struct request request = request_init(env_deadline_ns(env, RENEW_NS));
    uint64_t start_ns = env_now_ns(env);
    if (change(advisory->server, &request, copies, count, RENEW, NULL) != STATUS_OK) return false;
    for (struct advisory_lock *lock = advisory->locks; lock; lock = lock->next) {
        const struct advisory_lock *renewed =
            bsearch(lock, copies, count, sizeof(*copies), compare_locks);
        /* It may have been released and taken again since the copy was made. */
        if (!renewed || renewed->renewed_ns != lock->renewed_ns || has_run_out(advisory, lock))
            continue;
        lock->renewed_ns = renewed->found ? start_ns : start_ns - SQL_ADVISORY_LEASE_NS;
    }
    return true;
}

/* False if a batch failed. Sessions add and drop locks whenever this waits, so it works on copies.
 */
static bool renew(struct sql_advisory *advisory) {
    if (advisory->locks == NULL) return true;
    struct advisory_lock *copies =
        mem_alloc((advisory->count + advisory->claim_count) * sizeof(*copies));
    size_t count = 0;
    bool all_renewed = true;
    for (const struct advisory_lock *lock = advisory->locks; lock; lock = lock->next)
        if (lock->session && !has_run_out(advisory, lock)) copies[count++] = *lock;
    for (size_t done = 0; done < count && !co_cancelled(co_self()); done += BATCH_LOCKS)
        all_renewed &= renew_batch(advisory, copies + done,
                                   count - done < BATCH_LOCKS ? count - done : BATCH_LOCKS);
    mem_free(copies);
    return all_renewed;
}

/* As in PostgreSQL, a session does not outlive its advisory lock. */
static void end_holder_if_lost(const struct sql_advisory *advisory,
                               const struct advisory_lock *lock) {
    if (lock->session && !is_claim(lock) && has_run_out(advisory, lock))
        sql_activity_terminate(lock->session, "57P01", "the loss of an advisory lock");
}

static void run(void *arg) {
    struct sql_advisory *advisory = arg;
    struct env *env = advisory->server->options.env;
    uint64_t due_ns = env_deadline_ns(env, RENEW_NS);
    while (!co_cancelled(co_self())) {
        uint64_t now_ns = env_now_ns(env);
        if (now_ns >= due_ns) due_ns = now_ns + (renew(advisory) ? RENEW_NS : PAUSE_MAX_NS);
        for (const struct advisory_lock *lock = advisory->locks; lock; lock = lock->next)
            end_holder_if_lost(advisory, lock);
        /* Last, because it also covers the locks that end meanwhile; has_work is cleared below. */
        struct request request = request_init(env_deadline_ns(env, RENEW_NS));
        bool all_gone = let_go(advisory, &request, 0) == STATUS_OK;
        uint64_t wake_ns = all_gone ? due_ns : env_deadline_ns(env, PAUSE_MAX_NS);
        advisory->has_work.is_set = false;
        if (task_event_wait(&advisory->has_work, env, wake_ns) == STATUS_CANCELLED) return;
    }
}

void sql_advisory_start(struct sql_server *server) {
    struct sql_advisory *advisory = MEM_NEW(struct sql_advisory);
    advisory->server = server;
    task_start(server->options.tasks, run, advisory, NULL);
    server->advisory = advisory;
}

void sql_advisory_stop(struct sql_server *server) {
    struct sql_advisory *advisory = server->advisory;
    while (advisory->locks != NULL) /* they run out */
        forget(advisory, advisory->locks);
    mem_free(advisory);
    server->advisory = NULL;
}

bool sql_advisory_any_held(const struct sql_server *server) {
    return server->advisory->locks != NULL;
}

/* ---- sessions -------------------------------------------------------------------------------- */

void sql_advisory_begin_statement(struct sql_session *session) {
    if (session->advisory_owner == 0) return;
    for (struct advisory_lock *lock = session->context.server->advisory->locks; lock;
         lock = lock->next) {
        if (lock->session != session) continue;
        lock->recent = 0;
        end_holder_if_lost(session->context.server->advisory, lock);
    }
}

void sql_advisory_end(struct sql_session *session, enum sql_advisory_end end) {
    struct sql_advisory *advisory = session->context.server->advisory;
    if (session->advisory_owner == 0) return;
    for (struct advisory_lock *lock = advisory->locks; lock != NULL; lock = lock->next) {
        if (lock->session != session) continue;
        if (end == SQL_ADVISORY_STATEMENT) {
            lock->count[0] -= lock->recent;
            lock->recent = 0;
        } else if (end != SQL_ADVISORY_TRANSACTION) {
            if (lock->count[0] > lock->recent)
                sql_retry_note(&session->context.retry, SQL_EVENT_SIDE_EFFECT);
            lock->count[0] = lock->recent = 0;
        }
        if (end != SQL_ADVISORY_UNLOCK_ALL && end != SQL_ADVISORY_STATEMENT) lock->count[1] = 0;
        if (lock->count[0] + lock->count[1] > 0) continue;
        lock->session = NULL;
        task_event_set(&advisory->has_work);
    }
}

void sql_advisory_settle(struct sql_session *session) {
    struct sql_advisory *advisory = session->context.server->advisory;
    if (session->advisory_owner == 0) return;
    if (let_go(advisory, &session->context.request, session->advisory_owner) != STATUS_OK)
        task_event_set(&advisory->has_work);
}

uint64_t sql_advisory_mark(const struct sql_session *session) {
    return session->context.server->advisory->requests;
}

void sql_advisory_go_back(struct sql_session *session, uint64_t mark) {
    if (session->advisory_owner == 0) return;
    for (struct advisory_lock *lock = session->context.server->advisory->locks; lock;
         lock = lock->next) {
        if (lock->session != session || lock->number <= mark) continue;
        lock->count[1] = 0;
        if (lock->count[0] == 0) lock->session = NULL;
    }
    sql_advisory_settle(session);
}

static Cairn__SessionAdvisoryLock *describe_lock(const struct advisory_lock *lock,
                                                 struct arena *arena) {
    Cairn__SessionAdvisoryLock *out = ARENA_NEW(arena, Cairn__SessionAdvisoryLock);
    cairn__session_advisory_lock__init(out);
    out->lock_class = lock->class;
    out->key = lock->key;
    out->shared = lock->mode == SHARED;
    return out;
}

void sql_advisory_describe(const struct sql_session *session, struct arena *arena,
                           Cairn__SessionLocks *out) {
    if (session->advisory_owner == 0) return;
    for (struct advisory_lock *lock = session->context.server->advisory->locks; lock;
         lock = lock->next) {
        if (lock->session != session || is_claim(lock)) continue;
        ARENA_GROW(arena, out->held, out->n_held);
        out->held[out->n_held++] = describe_lock(lock, arena);
    }
    if (!session->advisory_wanted) return;
    out->wanted = describe_lock(session->advisory_wanted, arena);
    out->wanted_since_us = session->advisory_wanted->wanted_since_us;
}

static struct advisory_lock *find(const struct sql_session *session,
                                  const struct advisory_lock *like) {
    struct advisory_lock *lock = session->context.server->advisory->locks;
    while (lock != NULL && (lock->owner != session->advisory_owner || lock->class != like->class ||
                            lock->key != like->key || lock->mode != like->mode))
        lock = lock->next;
    return lock;
}

/* Does `waiter` wait for a lock of `goal`, itself or through other sessions of this node? */
static bool waits_for(const struct sql_session *waiter, const struct sql_session *goal) {
    const struct advisory_lock *wanted = waiter->advisory_wanted;
    struct advisory_lock *lock = wanted ? waiter->context.server->advisory->locks : NULL;
    for (; lock; lock = lock->next) {
        if (lock->visited || !lock->session || lock->session == waiter ||
            lock->class != wanted->class || lock->key != wanted->key ||
            !(wanted->blockers >> lock->mode & 1))
            continue;
        lock->visited = true;
        if (lock->session == goal || waits_for(lock->session, goal)) return true;
    }
    return false;
}

/* Only a new wait can close a cycle, so one search at its beginning is enough. A migration leaves
 * the cycle to the search of the cluster, which prefers another victim. */
static enum status begin_wait(struct sql_session *session, const struct advisory_lock *wanted,
                              struct sql_error *error) {
    session->advisory_wanted = wanted;
    for (struct advisory_lock *lock = session->context.server->advisory->locks; lock;
         lock = lock->next)
        lock->visited = false;
    if (sql_locks_is_migration(session) || !waits_for(session, session)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DEADLOCK_DETECTED, "deadlock detected");
}

static bool is_overdue(const struct sql_advisory *advisory, const struct advisory_lock *lock) {
    return env_now_ns(advisory->server->options.env) - lock->renewed_ns > RENEW_NS;
}

/* Waits for others unless it is to `try`. *got: it has it. */
static enum status acquire(struct sql_session *session, struct advisory_lock *lock, bool try,
                           bool *got, struct sql_error *error) {
    struct sql_context *context = &session->context;
    struct sql_server *server = context->server;
    struct error lower = {.status = STATUS_OK};
    uint64_t search_ns = env_deadline_ns(server->options.env, SQL_DEADLOCK_SEARCH_NS);
    if (!try) TRY(begin_wait(session, lock, error));
    for (unsigned attempts = 0;; attempts++) {
        sql_statement_go_on(context);
        lock->renewed_ns = env_now_ns(server->options.env);
        enum status status = change(server, &context->request, lock, 1, HAVE, &lower);
        /* After a long wait for a leader, too little of the lease may be left to renew it. */
        if (status == STATUS_OK && is_overdue(server->advisory, lock)) continue;
        *got = status == STATUS_OK;
        if (status == STATUS_OK || (status == STATUS_BUSY && try)) return STATUS_OK;
        if (status != STATUS_BUSY && status != STATUS_CONFLICT && status != STATUS_DEADLOCK)
            return sql_error_from(error, &lower);
        if (attempts == 0 && !try && context->lock_timeout_ns > 0)
            env_timer_start(server->options.env, &context->lock_timer,
                            env_deadline_ns(server->options.env, context->lock_timeout_ns));
        if (!try && env_now_ns(server->options.env) >= search_ns) {
            TRY(sql_locks_check_deadlock(session, error));
            search_ns = env_deadline_ns(server->options.env, SQL_DEADLOCK_SEARCH_NS);
        }
        uint64_t pause_ns = backoff_pause_ns(&server->prng, PAUSE_MIN_NS, PAUSE_MAX_NS, attempts);
        if (co_sleep(server->options.env, pause_ns) != STATUS_OK || context->cancel.cancelled)
            return sql_error_from_status(error, STATUS_CANCELLED);
    }
}

static enum status take(struct sql_session *session, const struct advisory_lock *wanted,
                        unsigned wish, bool *got, struct sql_error *error) {
    struct sql_context *context = &session->context;
    struct sql_advisory *advisory = context->server->advisory;
    struct advisory_lock *lock;
    *got = true;
    while (session->advisory_owner == 0)
        session->advisory_owner = prng_u64(&context->server->prng);
    /* A lock is never taken back from the keeper, which no longer renews it. Others may also be
     * queued behind a claim by now. */
    sql_advisory_settle(session);
    while ((lock = find(session, wanted)) != NULL && !lock->session) {
        if (co_sleep(context->server->options.env, PAUSE_MIN_NS) != STATUS_OK ||
            context->cancel.cancelled)
            return sql_error_from_status(error, STATUS_CANCELLED);
    }
    size_t limit = is_claim(wanted) ? SQL_TABLE_CLAIMS_MAX : SQL_ADVISORY_LOCKS_MAX;
    if (!lock && *count_of(advisory, wanted) >= limit) {
        return sql_error_set(error, SQLSTATE_OUT_OF_MEMORY, "a node can keep at most %zu %s locks",
                             limit, is_claim(wanted) ? "table" : "advisory");
    }
    if (lock == NULL) {
        struct advisory_lock new = *wanted;
        new.wanted_since_us = context->clock.now_us(session);
        new.owner = session->advisory_owner;
        enum status status = acquire(session, &new, (wish & SQL_LOCK_TRY) != 0, got, error);
        env_timer_stop(&context->lock_timer);
        session->advisory_wanted = NULL;
        if (status != STATUS_OK || !*got) return status;
        lock = mem_alloc(sizeof *lock);
        *lock = new;
        lock->next = advisory->locks;
        advisory->locks = lock;
        ++*count_of(advisory, lock);
    }
    lock->session = session;
    if (lock->count[1] == 0) lock->number = ++advisory->requests;
    lock->count[(wish & SQL_LOCK_TRANSACTION) != 0]++;
    lock->recent += (wish & SQL_LOCK_TRANSACTION) == 0;
    return STATUS_OK;
}

static bool release(struct sql_session *session, const struct advisory_lock *wanted) {
    struct advisory_lock *lock = find(session, wanted);
    if (lock == NULL || lock->count[0] == 0) {
        char message[64];
        (void)snprintf(message, sizeof message, "you don't own a lock of type %s",
                       wanted->mode == SHARED ? "ShareLock" : "ExclusiveLock");
        sql_notice(&session->context, SQL_WARNING, "01000", message);
        return false;
    }
    /* A lock that an earlier statement took cannot be taken back: another session may get it. */
    if (lock->recent == 0) sql_retry_note(&session->context.retry, SQL_EVENT_SIDE_EFFECT);
    if (lock->recent > 0) lock->recent--;
    if (--lock->count[0] + lock->count[1] > 0) return true;
    lock->session = NULL;
    sql_advisory_settle(session);
    return true;
}

enum status sql_advisory_ask(struct sql_session *session, const struct sql_datum *args,
                             uint32_t arg_count, struct sql_datum *out, struct sql_error *error) {
    unsigned wish = (unsigned)args[0].integer;
    struct advisory_lock wanted = {.mode = wish & SQL_LOCK_SHARED ? SHARED : EXCLUSIVE};
    wanted.blockers = 1U << EXCLUSIVE | (unsigned)(wanted.mode == EXCLUSIVE) << SHARED;
    bool done = true;
    wanted.class = 2 * session->context.catalog.database_id + (arg_count > 2);
    wanted.key = arg_count < 2   ? 0
                 : arg_count > 2 ? (uint64_t)args[1].integer << 32 | (uint32_t)args[2].integer
                                 : (uint64_t)args[1].integer;
    if (arg_count == 1) {
        sql_advisory_end(session, SQL_ADVISORY_UNLOCK_ALL);
        sql_advisory_settle(session);
    } else if (wish & SQL_LOCK_RELEASE) {
        done = release(session, &wanted);
    } else {
        TRY(take(session, &wanted, wish, &done, error));
    }
    if (out->type == SQL_BOOL)
        out->boolean = done;
    else
        out->text = SLICE_EMPTY;
    return STATUS_OK;
}

/* ---- claims of table locks ------------------------------------------------------------------- */

enum status sql_advisory_read_claims(struct sql_session *session, uint64_t table_id,
                                     struct sql_table_claims *out, struct sql_error *error) {
    struct txn *txn = txn_begin(session->context.server->options.txns, &session->context.request);
    struct advisory_lock reader = {.owner = session->advisory_owner};
    uint8_t key[SQL_ADVISORY_KEY_BYTES];
    struct buf row = BUF_INIT, ignored = BUF_INIT;
    struct error lower;
    bool found = false;
    enum status status =
        txn_peek(txn, sql_advisory_key(key, SQL_ADVISORY_TABLE_CLAIMS, table_id), &row, &lower);
    *out = copy_others(&reader, buf_slice(&row), txn_read_timestamp(txn), &ignored, &found);
    buf_deinit(&row);
    buf_deinit(&ignored);
    txn_free(txn);
    return status == STATUS_OK || status == STATUS_NOT_FOUND ? STATUS_OK
                                                             : sql_error_from(error, &lower);
}

enum status sql_advisory_claim(struct sql_session *session, uint64_t table_id,
                               enum ast_table_lock mode, unsigned blockers, bool *got,
                               struct sql_error *error) {
    struct advisory_lock wanted = {.class = SQL_ADVISORY_TABLE_CLAIMS,
                                   .key = table_id,
                                   .mode = (uint8_t)mode,
                                   .blockers = blockers};
    bool taken = false;
    TRY(take(session, &wanted, SQL_LOCK_TRY | SQL_LOCK_TRANSACTION, &taken, error));
    *got = taken;
    return STATUS_OK;
}

void sql_advisory_release_claim(struct sql_session *session, uint64_t table_id,
                                enum ast_table_lock mode) {
    struct advisory_lock like = {
        .class = SQL_ADVISORY_TABLE_CLAIMS, .key = table_id, .mode = (uint8_t)mode};
    struct advisory_lock *claim = find(session, &like);
    if (!claim) return;
    claim->session = NULL;
    task_event_set(&session->context.server->advisory->has_work);
}

bool sql_advisory_has_room_for_claim(const struct sql_server *server) {
    return server->advisory->claim_count < SQL_TABLE_CLAIMS_MAX;
}

bool sql_advisory_has_lost_lock(const struct sql_session *session) {
    const struct sql_advisory *advisory = session->context.server->advisory;
    if (session->advisory_owner == 0) return false;
    for (const struct advisory_lock *lock = advisory->locks; lock; lock = lock->next) {
        if (lock->session == session && has_run_out(advisory, lock)) return true;
    }
    return false;
}
