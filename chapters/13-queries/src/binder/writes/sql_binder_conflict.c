/* sql_binder_conflict.c - ON CONFLICT: which keys a row may find taken, and what is done then.
 *
 * Expressions of DO UPDATE see the row that is there (relation 0) and the one that would have been
 * inserted (relation 1, "excluded"). */
#include "sql_binder_internal.h"

/* ---- which index ---------------------------------------------------------------------------- */

static bool is_part(const struct sql_index_column *part, const struct sql_expr *expr) {
    if (part->expression != NULL) return sql_expr_equal(part->bound, expr);
    return expr->kind == SQL_EXPR_COLUMN && expr->column.index == part->column;
}

/* Unique over these columns and expressions, in any order. */
static bool is_over(const struct sql_index *index, struct sql_expr *const *targets,
                    uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        bool found = false;
        for (uint32_t c = 0; c < index->column_count; c++)
            found |= is_part(&index->columns[c], targets[i]);
        if (!found) return false;
    }
    for (uint32_t c = 0; c < index->column_count; c++) {
        bool named = false;
        for (uint32_t i = 0; i < count; i++)
            named |= is_part(&index->columns[c], targets[i]);
        if (!named) return false;
    }
    return index->unique && index->state == SQL_PUBLIC;
}

/* Does the clause's WHERE imply an index's predicate? Either may be NULL. */
static bool implies(const struct sql_expr *where, const struct sql_expr *predicate) {
    return predicate == NULL || (where != NULL && sql_expr_implies(where, predicate));
}

static bool forget_session(void *arg, struct sql_expr *node) {
    (void)arg;
    if (node->kind == SQL_EXPR_CALL) node->call.zone_history = false;
    node->styled = false;
    return true;
}

/* Folded and without the tz database, as the expressions of an index are. A target only names an
 * index, and is never evaluated. */
static enum status bind_target(struct binder *binder, const struct ast_expr *target,
                               struct sql_expr **out) {
    TRY(bind_expr_in(binder, target, "ON CONFLICT", out));
    (void)sql_expr_walk(*out, forget_session, NULL);
    *out = sql_expr_fold(binder->arena, *out);
    return STATUS_OK;
}

static void add_arbiter(struct binder *binder, struct bound_conflict *out, uint32_t index) {
    BIND_APPEND(binder, out->indexes, out->index_count, index);
}

struct target {
    struct sql_expr **keys;
    struct sql_expr *where; /* or NULL */
};

static enum status bind_targets_as(struct binder *binder, const struct ast_conflict *conflict,
                                   enum sql_answers answers, struct target *out) {
    enum sql_answers of_statement = binder->build->answers;
    enum status status = STATUS_OK;
    binder->build->answers = answers;
    out->keys = ARENA_ARRAY(binder->arena, struct sql_expr *, conflict->target.count);
    for (size_t i = 0; i < conflict->target.count && status == STATUS_OK; i++)
        status = bind_target(binder, conflict->target.items[i], &out->keys[i]);
    if (status == STATUS_OK && conflict->target_where != NULL)
        status = bind_target(binder, conflict->target_where, &out->where);
    binder->build->answers = of_statement;
    return status;
}

/* The target is bound as each index was (sql_corrections.h), so that it names old ones too. */
static enum status by_columns(struct binder *binder, const struct ast_conflict *conflict,
                              const struct sql_table *table, struct bound_conflict *out) {
    struct target targets[SQL_ANSWERS_COUNT] = {0};
    for (uint32_t i = 0; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        struct target *target = &targets[index->answers];
        if (!target->keys) TRY(bind_targets_as(binder, conflict, index->answers, target));
        if (is_over(index, target->keys, (uint32_t)conflict->target.count) &&
            implies(target->where, index->bound_predicate))
            add_arbiter(binder, out, i);
    }
    if (out->index_count > 0) return STATUS_OK;
    return sql_error_set(binder->error, "42P10",
                         "there is no unique or exclusion constraint matching the ON CONFLICT "
                         "specification");
}

/* An index keeps its built-in function after a stored one has taken over such calls. */
static enum status by_target(struct binder *binder, const struct ast_conflict *conflict,
                             const struct sql_table *table, struct bound_conflict *out) {
    binder->names_index = true;
    struct binder before = *binder;
    enum status status = by_columns(binder, conflict, table, out);
    if (status == STATUS_INVALID && binder->build->may_overload) {
        sql_error_clear(binder->error);
        *binder = before;
        binder->prefers_built_ins = true;
        status = by_columns(binder, conflict, table, out);
    }
    binder->names_index = binder->prefers_built_ins = false;
    return status;
}

static enum status by_constraint(struct binder *binder, const struct ast_conflict *conflict,
                                 const struct sql_table *table, struct bound_conflict *out) {
    for (uint32_t i = 0; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        if (!index->constraint || index->name == NULL || index->state != SQL_PUBLIC) continue;
        if (strcmp(index->name, conflict->constraint) == 0) add_arbiter(binder, out, i);
    }
    if (out->index_count > 0) return STATUS_OK;
    if (sql_table_find_check(table, conflict->constraint) >= 0 ||
        sql_table_find_foreign_key(table, conflict->constraint) >= 0) {
        return sql_error_set(binder->error, SQLSTATE_WRONG_OBJECT_TYPE,
                             "constraint in ON CONFLICT clause has no associated index");
    }
    return sql_error_set(binder->error, SQLSTATE_UNDEFINED_OBJECT,
                         "constraint \"%s\" for table \"%s\" does not exist", conflict->constraint,
                         table->object.name);
}

static enum status by_any(struct binder *binder, const struct ast_conflict *conflict,
                          const struct sql_table *table, struct bound_conflict *out) {
    for (uint32_t i = 0; i < table->index_count; i++) {
        if (table->indexes[i].unique && table->indexes[i].name != NULL) add_arbiter(binder, out, i);
    }
    if (!conflict->update) return STATUS_OK;
    (void)sql_error_set_at(binder->error, conflict->position, SQLSTATE_SYNTAX_ERROR,
                           "ON CONFLICT DO UPDATE requires inference specification or constraint "
                           "name");
    sql_error_hint(binder->error, "For example, ON CONFLICT (column_name).");
    return STATUS_INVALID;
}

/* ---- the clause ------------------------------------------------------------------------------ */

static enum status bind_action(struct binder *binder, const struct ast_conflict *conflict,
                               const struct sql_table *table, struct bound_conflict *out) {
    struct scope excluded;
    TRY(scope_of_relation(binder, bound_table_relation(binder, table, "excluded"), NULL,
                          &excluded));
    binder->block->scope = scope_both(binder, &binder->block->scope, &excluded);
    TRY(bind_assignments(binder, table, &conflict->assignments, &out->assignments));
    if (conflict->where == NULL) return STATUS_OK;
    TRY(bind_expr_in(binder, conflict->where, "WHERE", &out->where));
    return sql_build_boolean(binder->build, out->where, "WHERE", &out->where, binder->error);
}

enum status bind_conflict(struct binder *binder, const struct ast_conflict *conflict,
                          struct bound_insert *insert) {
    struct bound_conflict *out = ARENA_NEW(binder->arena, struct bound_conflict);
    const struct sql_table *table = insert->table;
    insert->conflict = out;
    out->update = conflict->update;
    if (conflict->target.count > 0) {
        TRY(by_target(binder, conflict, table, out));
    } else if (conflict->constraint != NULL) {
        bind_require(binder, &table->object, SQL_PRIVILEGE_SELECT);
        TRY(by_constraint(binder, conflict, table, out));
    } else {
        TRY(by_any(binder, conflict, table, out));
    }
    if (!conflict->update) return STATUS_OK;
    struct scope outer = binder->block->scope;
    enum status status = bind_action(binder, conflict, table, out);
    binder->block->scope = outer;
    return status;
}
