/* sql_ddl_alter_constraint.c - ALTER TABLE: VALIDATE CONSTRAINT, ALTER CONSTRAINT, and keys that
 * are added USING INDEX. */
#include "sql_binder.h"
#include "sql_ddl_alter.h"
#include "sql_references.h"

/* `wanted`: the kinds of constraint that the action applies to. */
static enum status refuse_constraint(struct alter *alter, const char *wanted) {
    const char *name = alter->action->name;
    bool exists = alter_has_constraint(alter->table, name);
    return sql_error_set(alter->ddl->error,
                         exists ? SQLSTATE_WRONG_OBJECT_TYPE : SQLSTATE_UNDEFINED_OBJECT,
                         "constraint \"%s\" of relation \"%s\" %s", name, alter->table->object.name,
                         exists ? wanted : "does not exist");
}

/* Writers obey a constraint whether or not it is valid, so VALIDATE need not disturb them. */
static enum status save(struct alter *alter, const struct sql_table *changed) {
    struct ddl *ddl = alter->ddl;
    if (alter->action->kind != AST_VALIDATE_CONSTRAINT) return alter_save(alter, changed);
    TRY(sql_catalog_amend_object(ddl->catalog, &changed->object, ddl->error));
    return sql_catalog_view_read_id(ddl->catalog, changed->object.id, &alter->table, ddl->error);
}

static enum status save_foreign_key(struct alter *alter, int number,
                                    const struct sql_foreign_key *key) {
    struct sql_table changed = *alter->table;
    struct sql_foreign_key *keys = arena_dup(alter->ddl->arena, changed.foreign_keys,
                                             changed.foreign_key_count * sizeof(*keys));
    keys[number] = *key;
    changed.foreign_keys = keys;
    return save(alter, &changed);
}

/* ---- VALIDATE CONSTRAINT --------------------------------------------------------------------- */

/* Once a constraint is committed, every writer obeys it, and a row that conforms stays so. The
 * commit then need not validate the scan, and other sessions can write meanwhile. That is not so
 * if this transaction has added the constraint. */

/* The table as other transactions see it. Without constraints if its columns differ. */
static enum status read_committed(struct alter *alter, struct sql_table *out) {
    struct ddl *ddl = alter->ddl;
    struct txn *txn = txn_begin_beside(ddl->catalog->txn);
    enum status status =
        sql_catalog_read_uncached(txn, alter->table->object.id, ddl->arena, out, ddl->error);
    txn_free(txn);
    if (status != STATUS_OK || out->next_column_id != alter->table->next_column_id ||
        out->column_count != alter->table->column_count)
        *out = (struct sql_table){0};
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static bool has_check(const struct sql_table *table, const struct sql_table_check *check) {
    int number = sql_table_find_check(table, check->name);
    return number >= 0 && sql_expr_equal(table->checks[number].bound, check->bound);
}

static bool has_foreign_key(const struct sql_table *table, const struct sql_foreign_key *key) {
    int number = sql_table_find_foreign_key(table, key->name);
    return number >= 0 && sql_references_same_key(&table->foreign_keys[number], key);
}

static enum status validate_check(struct alter *alter, int number,
                                  const struct sql_table *committed) {
    struct sql_table changed = *alter->table;
    struct sql_table_check *checks =
        arena_dup(alter->ddl->arena, changed.checks, changed.check_count * sizeof(*checks));
    if (!checks[number].not_valid) return STATUS_OK;
    alter->ddl->context->frame.loose_reads = has_check(committed, &checks[number]);
    enum status status = alter_check_condition(alter, &checks[number], true);
    alter->ddl->context->frame.loose_reads = false;
    TRY(status);
    checks[number].not_valid = false;
    changed.checks = checks;
    return save(alter, &changed);
}

static enum status validate_foreign_key(struct alter *alter, int number,
                                        const struct sql_table *committed) {
    struct sql_foreign_key key = alter->table->foreign_keys[number];
    if (!key.not_valid) return STATUS_OK;
    key.not_valid = false;
    alter->ddl->context->frame.loose_reads = has_foreign_key(committed, &key);
    enum status status = ddl_check_foreign_key(alter->ddl, alter->table, &key);
    alter->ddl->context->frame.loose_reads = false;
    TRY(status);
    return save_foreign_key(alter, number, &key);
}

enum status alter_validate_constraint(struct alter *alter) {
    struct sql_table committed = {0};
    int check = sql_table_find_check(alter->table, alter->action->name);
    int key = sql_table_find_foreign_key(alter->table, alter->action->name);
    if (check < 0 && key < 0)
        return refuse_constraint(alter, "is not a foreign key or check constraint");
    TRY(read_committed(alter, &committed));
    return check >= 0 ? validate_check(alter, check, &committed)
                      : validate_foreign_key(alter, key, &committed);
}

/* ---- ALTER CONSTRAINT ------------------------------------------------------------------------ */

enum status alter_constraint_timing(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *parent;
    int number = sql_table_find_foreign_key(alter->table, alter->action->name);
    if (number < 0) return refuse_constraint(alter, "is not a foreign key constraint");
    struct sql_foreign_key key = alter->table->foreign_keys[number];
    key.deferrable = alter->action->deferrable;
    key.deferred = alter->action->deferred;
    if (key.parent_id !=
        alter->table->object.id) { /* its writers go by the key too: raise its fence */
        TRY(sql_catalog_view_read_id(ddl->catalog, key.parent_id, &parent, ddl->error));
        TRY(sql_catalog_change_table(ddl->catalog, parent, ddl->error));
    }
    return save_foreign_key(alter, number, &key);
}

/* ---- USING INDEX ----------------------------------------------------------------------------- */

#define NOT_IN_PREREQUISITE_STATE "55000"

static enum status find_index(struct alter *alter, const char *name, uint32_t *number) {
    struct ddl *ddl = alter->ddl;
    struct sql_catalog_name found;
    enum status status =
        sql_catalog_read_index(ddl->catalog, alter->table->object.schema, name, &found, ddl->error);
    if (status == STATUS_NOT_FOUND) {
        return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_OBJECT, "index \"%s\" does not exist",
                             name);
    }
    TRY(status);
    if (found.table_id != alter->table->object.id) {
        return sql_error_set(ddl->error, NOT_IN_PREREQUISITE_STATE,
                             "index \"%s\" does not belong to table \"%s\"", name,
                             alter->table->object.name);
    }
    for (*number = 0; alter->table->indexes[*number].id != found.index_id;)
        ++*number;
    return STATUS_OK;
}

static bool sorts_by_default(const struct sql_table *table, const struct sql_index_column *column) {
    return !column->descending && !column->nulls_first &&
           (column->collation == SQL_COLLATION_NONE ||
            column->collation == table->columns[column->column].collation);
}

/* It must be the index that the constraint would have created, or a dump would change it. */
static enum status check_index(struct ddl *ddl, const struct sql_table *table,
                               const struct sql_index *index) {
    const char *name = index->name, *why = NULL;
    if (index->constraint || index->state != SQL_PUBLIC) {
        return sql_error_set(ddl->error, NOT_IN_PREREQUISITE_STATE, "index \"%s\" is %s", name,
                             index->constraint ? "already associated with a constraint"
                                               : "not valid");
    }
    /* Each reason replaces those before it. */
    for (uint32_t i = index->column_count; i > 0; i--) {
        if (sorts_by_default(table, &index->columns[i - 1])) continue;
        why = arena_printf(ddl->arena,
                           "index \"%s\" column number %u does not have default sorting behavior",
                           name, i);
    }
    if (index->predicate) why = arena_printf(ddl->arena, "\"%s\" is a partial index", name);
    for (uint32_t i = 0; i < index->column_count; i++) {
        if (index->columns[i].expression)
            why = arena_printf(ddl->arena, "index \"%s\" contains expressions", name);
    }
    if (!index->unique) why = arena_printf(ddl->arena, "\"%s\" is not a unique index", name);
    if (why == NULL) return STATUS_OK;
    (void)sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "%s", why);
    sql_error_detail(ddl->error,
                     "Cannot create a primary key or unique constraint using such an index.");
    return STATUS_INVALID;
}

static enum status adopt_as_unique(struct alter *alter, uint32_t number, const char *name) {
    struct ddl *ddl = alter->ddl;
    struct sql_table changed = *alter->table;
    struct sql_index *indexes =
        arena_dup(ddl->arena, changed.indexes, changed.index_count * sizeof(*indexes));
    indexes[number].name = name;
    indexes[number].constraint = true;
    changed.indexes = indexes;
    TRY(sql_catalog_name_index(ddl->catalog, &changed, &indexes[number], ddl->error));
    return alter_save(alter, &changed);
}

/* Rows lie in the order of their primary key, so they are rewritten as for any new one. The index
 * goes with the old storage. */
static enum status adopt_as_primary(struct alter *alter, uint32_t number, const char *name) {
    struct arena *arena = alter->ddl->arena;
    const struct ast_alter_action *written = alter->action;
    struct sql_table *rest = arena_dup(arena, alter->table, sizeof(*rest));
    const struct sql_index *index = &rest->indexes[number];
    struct ast_constraint key = {.kind = AST_PRIMARY_KEY, .name = name};
    struct ast_create_table add = {.constraints = &key, .constraint_count = 1};
    key.columns.items = ARENA_ARRAY(arena, const char *, index->column_count);
    for (uint32_t i = 0; i < index->column_count; i++)
        key.columns.items[key.columns.count++] = rest->columns[index->columns[i].column].name;
    struct sql_index *indexes =
        arena_dup(arena, rest->indexes, rest->index_count * sizeof(*indexes));
    rest->index_count--;
    memmove(&indexes[number], &indexes[number + 1],
            (rest->index_count - number) * sizeof(*indexes));
    rest->indexes = indexes;
    alter->table = rest;
    enum status status =
        alter_act(alter, &(struct ast_alter_action){.kind = AST_ADD_CONSTRAINT, .add = &add});
    alter->action = written;
    if (status != STATUS_OK || (index->comment == NULL && !index->clustered)) return status;
    struct sql_table *keyed = sql_table_copy(arena, alter->table);
    SQL_EDIT(struct sql_index, keyed->indexes[0])->comment = index->comment;
    SQL_EDIT(struct sql_index, keyed->indexes[0])->clustered = index->clustered;
    return alter_save(alter, keyed);
}

enum status alter_adopt_index(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    const struct ast_constraint *key = &alter->action->add->constraints[0];
    const char *name = key->name != NULL ? key->name : key->index;
    uint32_t number = 0;
    enum status status = find_index(alter, key->index, &number);
    if (status == STATUS_OK)
        status = check_index(ddl, alter->table, &alter->table->indexes[number]);
    if (status != STATUS_OK) sql_error_locate(ddl->error, key->position);
    TRY(status);
    if (strcmp(name, key->index) != 0) {
        ddl_notice(ddl, "00000",
                   "ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index \"%s\" to \"%s\"",
                   key->index, name);
        TRY(ddl_require_free(ddl, AST_INDEX, alter->table->object.schema, name));
    }
    TRY(alter_refuse_taken(alter, name));
    TRY(sql_catalog_write_name(ddl->catalog, alter->table->object.schema, key->index, NULL,
                               ddl->error));
    return key->kind == AST_UNIQUE ? adopt_as_unique(alter, number, name)
                                   : adopt_as_primary(alter, number, name);
}
