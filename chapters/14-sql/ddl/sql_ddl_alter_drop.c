/* sql_ddl_alter_drop.c - ALTER TABLE: DROP COLUMN and DROP CONSTRAINT.
 *
 * PostgreSQL's dependency rules apply. The indexes and constraints that contain a column go with
 * it. Generated columns, views and the foreign keys that refer to it go only with CASCADE. */
#include "sql_binder.h"
#include "sql_catalog_routine.h"
#include "sql_ddl_alter.h"

enum status alter_refuse_drop(struct alter *alter, const char *dropped, const char *dependent,
                              const char *needed) {
    struct sql_error *error = alter->ddl->error;
    (void)sql_error_set(error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                        "cannot drop %s because other objects depend on it", dropped);
    sql_error_detail(error, "%s depends on %s", dependent, needed);
    sql_error_hint(error, "Use DROP ... CASCADE to drop the dependent objects too.");
    return STATUS_INVALID;
}

/* Notes that the caller drops `dependent` too; without CASCADE, refuses that. */
static enum status cascade_to(struct alter *alter, const char *dependent, const char *dropped,
                              const char *needed) {
    struct ddl_cascade *cascade = &alter->cascade;
    if (!alter->action->cascade) return alter_refuse_drop(alter, dropped, dependent, needed);
    ARENA_GROW(alter->ddl->arena, cascade->dropped, cascade->dropped_count);
    cascade->dropped[cascade->dropped_count++] = dependent;
    return STATUS_OK;
}

static enum status read_again(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    return sql_catalog_view_read_id(ddl->catalog, alter->table->id, &alter->table, ddl->error);
}

static const char *column_title(const struct alter *alter, const char *name) {
    return arena_printf(alter->ddl->arena, "column %s of table %s", name, alter->table->name);
}

/* ---- foreign keys ---------------------------------------------------------------------------- */

static bool has_id(const uint32_t *ids, uint32_t count, uint32_t id) {
    for (uint32_t i = 0; i < count; i++)
        if (ids[i] == id) return true;
    return false;
}

/* Of any table. Reads alter->table again, which may be the child or the parent. */
static enum status drop_foreign_key(struct alter *alter, uint64_t child_id, const char *name) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *child;
    TRY(sql_catalog_view_read_id(ddl->catalog, child_id, &child, ddl->error));
    TRY(ddl_lock(ddl, child, AST_LOCK_ACCESS_EXCLUSIVE));
    struct sql_table changed = *child;
    struct sql_foreign_key *keys =
        ARENA_ARRAY(ddl->arena, struct sql_foreign_key, child->foreign_key_count);
    changed.foreign_keys = keys;
    changed.foreign_key_count = 0;
    for (uint32_t i = 0; i < child->foreign_key_count; i++) {
        if (strcmp(child->foreign_keys[i].name, name) != 0)
            keys[changed.foreign_key_count++] = child->foreign_keys[i];
    }
    TRY(sql_catalog_change_table(ddl->catalog, &changed, ddl->error));
    TRY(ddl_tell_parents(ddl, child, &changed));
    return read_again(alter);
}

/* What foreign keys may need of the table: a column, or else a unique index. */
struct referent {
    uint32_t column_id, index_id;
    const char *dropped, *title; /* for messages */
};

/* A key can go on with another index of the same columns. */
static bool needs(const struct alter *alter, const struct sql_foreign_key *key,
                  const struct referent *referent) {
    if (key->parent_id != alter->table->id) return false;
    if (referent->column_id != 0)
        return has_id(key->parent_column_ids, key->column_count, referent->column_id);
    const struct sql_index *index = sql_catalog_referred_index(alter->table, key, NULL);
    return index != NULL && index->id == referent->index_id &&
           !sql_catalog_referred_index(alter->table, key, index);
}

static enum status drop_referring_keys(struct alter *alter, const struct referent *referent) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *table = alter->table;
    for (uint32_t i = 0; i < table->referrer_count; i++) {
        const struct sql_table *child;
        TRY(sql_catalog_view_read_id(ddl->catalog, table->referrers[i], &child, ddl->error));
        for (uint32_t k = 0; k < child->foreign_key_count; k++) {
            const struct sql_foreign_key *key = &child->foreign_keys[k];
            if (!needs(alter, key, referent)) continue;
            const char *title =
                arena_printf(ddl->arena, "constraint %s on table %s", key->name, child->name);
            TRY(cascade_to(alter, title, referent->dropped, referent->title));
            TRY(sql_alter_refuse_busy(child, ddl->error));
            TRY(drop_foreign_key(alter, child->id, key->name));
        }
    }
    return STATUS_OK;
}

/* ---- indexes --------------------------------------------------------------------------------- */

static bool index_uses(const struct sql_index *index, uint32_t place) {
    bool uses = sql_expr_uses_column(sql_index_predicate(index), place);
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column *column = &index->columns[i];
        uses |= column->expression == NULL ? column->column == place
                                           : sql_expr_uses_column(column->bound, place);
    }
    return uses || has_id(index->included, index->included_count, place);
}

/* By its number; 0 is the primary key. */
static enum status drop_index(struct alter *alter, uint32_t number, const char *dropped) {
    struct ddl *ddl = alter->ddl;
    const struct sql_index *index = &alter->table->indexes[number];
    struct referent referent = {.index_id = index->id,
                                .dropped = dropped,
                                .title = arena_printf(ddl->arena, "index %s", index->name)};
    TRY(drop_referring_keys(alter, &referent));
    /* PostgreSQL would drop a key that has a second index if it was created with this one, which
     * our catalog does not record. */
    enum status status =
        sql_catalog_refuse_referred(ddl->catalog, alter->table, &alter->table->indexes[number],
                                    alter->action->cascade, ddl->arena, ddl->error);
    if (status == STATUS_INVALID) {
        return sql_error_set(
            ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "CASCADE to a foreign key that can use another index is not supported");
    }
    TRY(status);
    if (number == 0) return alter_drop_key(alter);
    TRY(sql_catalog_drop_index(ddl->catalog, alter->table, number, false, ddl->arena, ddl->error));
    return read_again(alter);
}

/* ---- columns --------------------------------------------------------------------------------- */

static enum status drop_keys_and_indexes(struct alter *alter, uint32_t place) {
    const struct sql_table *table = alter->table;
    const char *title = column_title(alter, table->columns[place].name);
    struct referent column = {table->columns[place].id, 0, title, title};
    for (uint32_t i = 0; i < table->foreign_key_count; i++) {
        const struct sql_foreign_key *key = &table->foreign_keys[i];
        if (has_id(key->column_ids, key->column_count, column.column_id))
            TRY(drop_foreign_key(alter, table->id, key->name));
    }
    TRY(drop_referring_keys(alter, &column));
    for (uint32_t i = table->index_count; i-- > 0;)
        if (index_uses(&table->indexes[i], place)) TRY(drop_index(alter, i, title));
    return STATUS_OK;
}

/* Descriptors name columns in SQL, so the checks on a column must go in the same step. */
static enum status remove_column(struct alter *alter, const char *name) {
    struct ddl *ddl = alter->ddl;
    struct ast_alter_action action = {.kind = AST_DROP_COLUMN, .name = name};
    struct bound_create_table *bound;
    uint32_t place = (uint32_t)sql_table_find_column(alter->table, name);
    uint32_t column_id = alter->table->columns[place].id;
    TRY(drop_keys_and_indexes(alter, place));
    struct sql_table rest = *alter->table;
    for (uint32_t i = rest.trigger_count; i > 0; i--) {
        const TriggerDescriptor *trigger = rest.triggers[i - 1];
        if (!sql_trigger_uses_column(trigger, column_id)) continue;
        const char *title = column_title(alter, name);
        TRY(cascade_to(alter,
                       arena_printf(ddl->arena, "trigger %s on table %s", trigger->name, rest.name),
                       title, title));
        sql_table_remove_trigger(&rest, i - 1, ddl->arena);
    }
    struct sql_table_check *checks =
        arena_dup(ddl->arena, rest.checks, rest.check_count * sizeof *checks);
    rest.checks = checks;
    rest.check_count = 0;
    for (uint32_t i = 0; i < alter->table->check_count; i++) {
        if (!sql_expr_uses_column(checks[i].bound, place)) checks[rest.check_count++] = checks[i];
    }
    TRY(alter_describe(&(struct alter){.ddl = ddl, .action = &action, .table = &rest}, &bound));
    TRY(alter_save(alter, bound->table));
    return ddl_drop_owned(ddl, alter->table->id, column_id, alter->action->cascade);
}

enum status alter_drop_column(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *table = alter->table;
    const char *name = alter->action->name;
    int place = sql_table_find_column(table, name);
    if (place < 0) {
        const char *what = arena_printf(ddl->arena, "column \"%s\" of relation", name);
        if (!alter->action->if_exists) {
            return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_COLUMN, "%s \"%s\" does not exist",
                                 what, table->name);
        }
        ddl_notice_skip(ddl, "00000", what, table->name, "does not exist");
        return STATUS_OK;
    }
    const char *title = column_title(alter, name);
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *generated = &table->columns[i];
        if (!sql_expr_uses_column(generated->bound_value, (uint32_t)place)) continue;
        TRY(cascade_to(alter, column_title(alter, generated->name), title, title));
        TRY(remove_column(alter, generated->name));
    }
    return remove_column(alter, name);
}

enum status alter_end_drops(struct alter *alter) {
    const struct sql_table *after = alter->table;
    if (!alter->rewrites) return STATUS_OK;
    alter->table = alter->original;
    return alter_rewrite(alter, after, NULL);
}

/* ---- constraints ----------------------------------------------------------------------------- */

enum status alter_drop_constraint(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    const char *name = alter->action->name;
    const struct sql_table *table = alter->table;
    struct bound_create_table *bound;
    for (uint32_t i = 0; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        if (!index->constraint || strcmp(index->name, name) != 0) continue;
        return drop_index(alter, i,
                          arena_printf(ddl->arena, "constraint %s on table %s", name, table->name));
    }
    if (sql_table_find_foreign_key(table, name) >= 0)
        return drop_foreign_key(alter, table->id, name);
    if (sql_table_find_check(table, name) >= 0) {
        TRY(alter_describe(alter, &bound));
        return alter_save(alter, bound->table);
    }
    const char *what = arena_printf(ddl->arena, "constraint \"%s\" of relation", name);
    if (alter->action->if_exists) {
        ddl_notice_skip(ddl, "00000", what, table->name, "does not exist");
        return STATUS_OK;
    }
    return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_OBJECT, "%s \"%s\" does not exist", what,
                         table->name);
}
