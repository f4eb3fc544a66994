/* sql_source_locks.c - see the header. */
#include "sql_source_locks.h"

#include "sql_binder.h"
#include "txn_marker.h"

unsigned sql_source_lock_flags(const struct sql_source *source, const struct bound_lock *clause) {
    static const enum lock_mode modes[] = {[AST_KEY_SHARE] = LOCK_KEY_SHARE,
                                           [AST_SHARE] = LOCK_SHARE,
                                           [AST_NO_KEY_UPDATE] = LOCK_NO_KEY_UPDATE,
                                           [AST_UPDATE_LOCK] = LOCK_UPDATE};
    if (clause == NULL) return source->write_flags;
    /* At the stricter levels the client may rely on the other columns that it has seen. */
    bool key_only =
        clause->strength == AST_KEY_SHARE && txn_isolation_level(source->txn) == TXN_READ_COMMITTED;
    return txn_lock_flags(modes[clause->strength]) | (key_only ? TXN_EXISTENCE : 0);
}

/* A write goes on to its end first (sql_moves_verdict). */
static enum status stop_query(const struct sql_source *source, struct sql_error *error) {
    return source->write_flags != 0 ? STATUS_OK : sql_moves_verdict(source->context, error);
}

enum status sql_source_check_moves(struct sql_source *source, const struct sql_table *table,
                                   struct sql_error *error) {
    if (source->by_keys) return STATUS_OK;
    TRY(sql_moves_check(&source->moves, source->context, table, error));
    return stop_query(source, error);
}

static enum status lock_all(struct sql_source *source, const struct sql_plan_lock *lock,
                            const struct slice *keys, uint32_t count, struct arena *arena,
                            struct sql_locked_row *rows, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    struct txn_value *found = ARENA_ARRAY(arena, struct txn_value, count);
    enum status status =
        txn_get_many(source->txn, keys, count, sql_source_lock_flags(source, lock->clause), arena,
                     found, &lower);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    for (uint32_t i = 0; i < count; i++) {
        /* A statement writes a row once, however often a join finds it. */
        bool done = !lock->clause && source->since &&
                    txn_has_written_since(source->txn, keys[i], *source->since);
        rows[i] = (struct sql_locked_row){found[i].found && !done, found[i].value};
    }
    return sql_source_check_moves(source, lock->table, error);
}

enum status sql_source_lock_rows(void *context, const struct sql_plan_lock *lock,
                                 const struct slice *keys, uint32_t count, uint64_t wanted,
                                 struct arena *arena, struct sql_locked_row *rows, uint32_t *tried,
                                 struct sql_error *error) {
    struct sql_source *source = context;
    struct error lower = {.status = STATUS_OK};
    if (lock->wait != AST_LOCK_SKIP && wanted < count) count = (uint32_t)wanted;
    *tried = count;
    if (lock->wait == AST_LOCK_WAIT) return lock_all(source, lock, keys, count, arena, rows, error);
    struct txn_free_row *free = ARENA_ARRAY(arena, struct txn_free_row, count);
    size_t dealt_with;
    if (lock->wait == AST_LOCK_SKIP) {
        sql_skip_locked_note_lock(&source->skip_locked, lock);
        txn_collect_candidates(source->txn, source->skip_locked.set);
    }
    enum status status = txn_lock_free_as(source->txn, sql_source_lock_flags(source, lock->clause),
                                          keys, count, wanted, arena, free, &dealt_with, &lower);
    txn_collect_candidates(source->txn, NULL);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    *tried = (uint32_t)dealt_with;
    for (uint32_t i = 0; i < *tried; i++) {
        rows[i] = (struct sql_locked_row){free[i].locked && free[i].row.found, free[i].row.value};
        if (free[i].locked || lock->wait == AST_LOCK_SKIP) continue;
        return sql_error_set(error, "55P03", "could not obtain lock on row in relation \"%s\"",
                             lock->table->object.name);
    }
    return lock->wait == AST_LOCK_SKIP ? STATUS_OK
                                       : sql_source_check_moves(source, lock->table, error);
}

enum status sql_source_restart(void *context, struct sql_error *error) {
    struct sql_source *source = context;
    if (txn_has_locked_newer(source->txn))
        sql_retry_note(&source->context->retry, SQL_EVENT_ROW_MISSED);
    return stop_query(source, error);
}

enum status sql_source_accept_changed(void *context, struct sql_error *error) {
    const struct sql_source *source = context;
    if (txn_isolation_level(source->txn) != TXN_SERIALIZABLE) return STATUS_OK;
    struct error conflict;
    error_set(&conflict, STATUS_CONFLICT, "a concurrent transaction changed a candidate row");
    return sql_error_from(error, &conflict);
}
