/* sql_binder_lock.c - FOR UPDATE, NO KEY UPDATE, SHARE, KEY SHARE: which tables' rows are
 * locked. */
#include "sql_binder_internal.h"

static const char *const clauses[] = {[AST_KEY_SHARE] = "FOR KEY SHARE",
                                      [AST_SHARE] = "FOR SHARE",
                                      [AST_NO_KEY_UPDATE] = "FOR NO KEY UPDATE",
                                      [AST_UPDATE_LOCK] = "FOR UPDATE"};

const char *sql_lock_clause(const struct ast_lock *lock) { return clauses[lock->strength]; }

static enum status refuse(struct binder *binder, const struct ast_lock *lock, const char *why) {
    return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s %s",
                         clauses[lock->strength], why);
}

/* A row of the result must be one row of each table. */
static enum status check_query(struct binder *binder, const struct ast_select *select,
                               const struct ast_lock *lock) {
    if (select->set != AST_SET_NONE)
        return refuse(binder, lock, "is not allowed with UNION/INTERSECT/EXCEPT");
    if (select->rows != NULL) return refuse(binder, lock, "cannot be applied to VALUES");
    if (select->distinct) return refuse(binder, lock, "is not allowed with DISTINCT clause");
    if (select->group_by.count > 0)
        return refuse(binder, lock, "is not allowed with GROUP BY clause");
    if (select->having != NULL) return refuse(binder, lock, "is not allowed with HAVING clause");
    if (binder->block->select->windowed)
        return refuse(binder, lock, "is not allowed with window functions");
    if (select->ties) return refuse(binder, lock, "beside WITH TIES is not supported");
    if (binder->write_count > 0)
        return refuse(binder, lock, "beside writing in WITH is not supported");
    if (!binder->block->select->grouped) return STATUS_OK;
    return refuse(binder, lock, "is not allowed with aggregate functions");
}

/* Is there a row of it for every row of what is joined? */
static bool is_always_there(const struct bound_from *from, uint32_t relation) {
    for (uint32_t i = 0; i < from->relation_count; i++) {
        if (from->relations[i] == relation) return true;
    }
    for (uint32_t i = 0; i < from->join_count; i++) {
        const struct bound_join *join = from->joins[i];
        if (!join->full && is_always_there(&join->left, relation)) return true;
    }
    return false;
}

static enum status lock_relation(struct binder *binder, const struct ast_lock *lock,
                                 uint32_t relation) {
    struct bound_select *select = binder->block->select;
    if (!is_always_there(&select->from, relation))
        return refuse(binder, lock, "cannot be applied to the nullable side of an outer join");
    if (select->relations[relation].kind != BOUND_TABLE)
        return refuse(binder, lock, "of a subquery is not supported");
    const struct sql_table *table = select->relations[relation].table;
    if (table->object.kind == AST_MATERIALIZED_VIEW || table->object.kind == AST_SEQUENCE)
        return sql_error_set(binder->error, SQLSTATE_WRONG_OBJECT_TYPE,
                             "cannot lock rows in %s \"%s\"", sql_kind(table->object.kind)->name,
                             table->object.name);
    bind_require(binder, &table->object, SQL_PRIVILEGE_UPDATE);
    if (table->object.id >= SQL_SYSTEM_TABLES) return STATUS_OK; /* computed rows have no locks */
    for (uint32_t i = 0; i < select->lock_count; i++) {
        struct bound_lock *known = &select->locks[i];
        if (known->relation != relation) continue;
        if (lock->wait > known->wait) known->wait = lock->wait; /* the more impatient one counts */
        if (lock->strength > known->strength) known->strength = lock->strength;
        return STATUS_OK;
    }
    struct bound_lock new = {relation, lock->wait, lock->strength};
    BIND_APPEND(binder, select->locks, select->lock_count, new);
    return STATUS_OK;
}

static enum status lock_named(struct binder *binder, const struct ast_lock *lock, size_t i) {
    const struct bound_select *select = binder->block->select;
    for (uint32_t r = 0; r < select->relation_count; r++) {
        if (strcmp(select->relations[r].name, lock->of.items[i]) == 0)
            return lock_relation(binder, lock, r);
    }
    return sql_error_set_at(binder->error, lock->of.positions[i], SQLSTATE_UNDEFINED_TABLE,
                            "relation \"%s\" in %s clause not found in FROM clause",
                            lock->of.items[i], clauses[lock->strength]);
}

enum status bind_locks(struct binder *binder, const struct ast_select *select) {
    for (size_t i = 0; i < select->lock_count; i++) {
        const struct ast_lock *lock = &select->locks[i];
        TRY(check_query(binder, select, lock));
        for (size_t name = 0; name < lock->of.count; name++)
            TRY(lock_named(binder, lock, name));
        for (uint32_t r = 0; lock->of.count == 0 && r < binder->block->select->relation_count; r++)
            TRY(lock_relation(binder, lock, r));
    }
    return STATUS_OK;
}
