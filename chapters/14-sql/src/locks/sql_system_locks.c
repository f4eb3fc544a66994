/* sql_system_locks.c - pg_locks and pg_blocking_pids.
 *
 * As in PostgreSQL, a wait for a row appears as a wait for its holder's transaction id, which is
 * what monitoring queries join on. Granted row locks are listed in addition. */
#include <inttypes.h>

#include "mem.h"
#include "row_codec.h"
#include "sql_array.h"
#include "sql_catalog_store.h"
#include "sql_globals.h"
#include "sql_locks.h"
#include "sql_system_internal.h"

static struct sql_datum no_number(void) { return sql_datum_null(SQL_INT8); }

static struct sql_datum virtual_transaction(struct system_rows *rows,
                                            const Cairn__SessionActivity *session) {
    return text(arena_printf(&rows->system->arena, "%" PRIu32 "/%" PRIu32, session->pid,
                             (uint32_t)session->locks->txn_random));
}

static void add_advisory(struct system_rows *rows, const Cairn__SessionActivity *session,
                         const Cairn__SessionAdvisoryLock *lock, bool granted) {
    ROW(rows, text("advisory"), number(sql_database_oid(session->database_id)), no_number(),
        no_number(), number((uint32_t)(lock->key >> 32)), number((uint32_t)lock->key),
        number(lock->lock_class % 2 ? 2 : 1), virtual_transaction(rows, session),
        number(session->pid), text(lock->shared ? "ShareLock" : "ExclusiveLock"), truth(granted),
        granted ? no_number() : number(session->locks->wanted_since_us));
}

static void add_table_lock(struct system_rows *rows, const Cairn__SessionActivity *session,
                           const Cairn__SessionTableLock *lock, bool granted) {
    static const char *const modes[] = {
        "AccessShareLock", "RowShareLock",          "RowExclusiveLock", "ShareUpdateExclusiveLock",
        "ShareLock",       "ShareRowExclusiveLock", "ExclusiveLock",    "AccessExclusiveLock"};
    size_t mode = sql_lock_standard_mode(lock->mode);
    if (mode == 0 || mode > ARRAY_LEN(modes)) return;
    ROW(rows, text("relation"), number(sql_database_oid(session->database_id)),
        number(sql_table_oid(lock->table_id)), no_number(), no_number(), no_number(), no_number(),
        virtual_transaction(rows, session), number(session->pid), text(modes[mode - 1]),
        truth(granted), granted ? no_number() : number(session->locks->wanted_since_us));
}

static void add_transaction(struct system_rows *rows, const Cairn__SessionActivity *session,
                            uint64_t txn_random, bool granted) {
    ROW(rows, text("transactionid"), no_number(), no_number(), number((uint32_t)txn_random),
        no_number(), no_number(), no_number(), virtual_transaction(rows, session),
        number(session->pid), text(granted ? "ExclusiveLock" : "ShareLock"), truth(granted),
        no_number());
}

/* NULL unless the key belongs to a table of this database. */
static struct sql_datum relation_of(const struct sql_system *system, struct slice key) {
    uint64_t storage_id;
    uint32_t index_id;
    if (!row_key_read_prefix(key, &storage_id, &index_id)) return no_number();
    for (size_t i = 0; i < system->relation_count; i++) {
        const struct system_relation *relation = &system->relations[i];
        if (!relation->index && !sql_system_is(&relation->table->object) &&
            sql_table_storage(relation->table) == storage_id)
            return number(relation->oid);
    }
    return no_number();
}

static void add_row_lock(struct system_rows *rows, const Cairn__SessionActivity *session,
                         const struct lock_info *lock) {
    static const char *const modes[] = {
        [LOCK_CHECK] = "AccessShareLock",      [LOCK_KEY_SHARE] = "AccessShareLock",
        [LOCK_SHARE] = "RowShareLock",         [LOCK_NO_KEY_UPDATE] = "ExclusiveLock",
        [LOCK_UPDATE] = "AccessExclusiveLock", [LOCK_KEY_WRITE] = "AccessExclusiveLock"};
    ROW(rows, text("tuple"), number(sql_database_oid(session->database_id)),
        relation_of(rows->system, lock->key), no_number(), no_number(), no_number(), no_number(),
        virtual_transaction(rows, session), number(session->pid), text(modes[lock->mode]),
        truth(true), no_number());
}

static void list_locks(struct system_rows *rows) {
    struct sql_locks locks;
    rows->status =
        sql_locks_collect(rows->system->context, false, &rows->system->arena, &locks, rows->error);
    if (rows->status != STATUS_OK) return;
    for (size_t i = 0; i < locks.session_count; i++) {
        const Cairn__SessionActivity *session = locks.sessions[i];
        const Cairn__SessionLocks *own = session->locks;
        if (own->n_spans > 0) add_transaction(rows, session, own->txn_random, true);
        for (size_t h = 0; h < own->n_held; h++)
            add_advisory(rows, session, own->held[h], true);
        if (own->wanted) add_advisory(rows, session, own->wanted, false);
        for (size_t t = 0; t < own->n_tables; t++)
            add_table_lock(rows, session, own->tables[t], true);
        if (own->table_wanted) add_table_lock(rows, session, own->table_wanted, false);
    }
    for (size_t i = 0; i < locks.row_count; i++) {
        const struct lock_info *lock = &locks.rows[i];
        const Cairn__SessionActivity *session = sql_locks_owner(&locks, lock->txn);
        if (!session) continue;
        if (txn_id_is_set(lock->blocker))
            add_transaction(rows, session, lock->blocker.random, false);
        else
            add_row_lock(rows, session, lock);
    }
}

static const struct system_table tables[] = {
    {12073, "pg_locks",
     "locktype text, database oid, relation, page int4=NULL, tuple int2=NULL, "
     "virtualxid text=NULL, transactionid xid, classid oid, objid, objsubid int2, "
     "virtualtransaction text, pid int4, mode text, granted bool, fastpath=f, "
     "waitstart timestamptz",
     list_locks},
};

const struct system_schema system_locks = {"pg_catalog", tables, ARRAY_LEN(tables)};

/* A query calls pg_blocking_pids for every session, so its calls share one collection. That
 * expires, because a statement may also poll. */
#define LOCK_WAITS_LIFETIME_NS (100 * NS_PER_MS)

struct sql_lock_waits {
    struct arena arena;
    struct sql_locks locks;
    size_t *blockers; /* room for all sessions */
    uint64_t expires_ns;
};

void sql_locks_forget_waits(struct sql_context *context) {
    if (!context->frame.lock_waits) return;
    arena_deinit(&context->frame.lock_waits->arena);
    mem_free(context->frame.lock_waits);
    context->frame.lock_waits = NULL;
}

static enum status collect_lock_waits(struct sql_context *context, struct sql_error *error) {
    struct env *env = context->server->options.env;
    struct sql_lock_waits *waits = context->frame.lock_waits;
    if (waits && env_now_ns(env) < waits->expires_ns) return STATUS_OK;
    sql_locks_forget_waits(context);
    waits = context->frame.lock_waits = MEM_NEW(struct sql_lock_waits);
    arena_init_from(&waits->arena, &context->memory);
    TRY(sql_locks_collect(context, true, &waits->arena, &waits->locks, error));
    waits->blockers = ARENA_ARRAY(&waits->arena, size_t, waits->locks.session_count);
    waits->expires_ns = env_deadline_ns(env, LOCK_WAITS_LIFETIME_NS);
    return STATUS_OK;
}

enum status system_blocking_pids(struct sql_context *context, uint32_t pid, struct arena *arena,
                                 struct sql_datum *out, struct sql_error *error) {
    TRY(collect_lock_waits(context, error));
    const struct sql_locks *locks = &context->frame.lock_waits->locks;
    size_t *blockers = context->frame.lock_waits->blockers;
    size_t waiter = sql_locks_find(locks, pid);
    size_t count = waiter < locks->session_count ? sql_locks_blockers(locks, waiter, blockers) : 0;
    struct sql_datum *pids = ARENA_ARRAY(arena, struct sql_datum, count);
    for (size_t i = 0; i < count; i++)
        pids[i] = sql_datum_int(SQL_INT4, locks->sessions[blockers[i]]->pid);
    struct sql_array array = sql_array_of(SQL_INT4, pids, (uint32_t)count);
    return sql_array_close(arena, &array, out, error);
}
