/* sql_ddl_alter_name.c - ALTER TABLE: RENAME, of what is more than a word in a description. */
#include "mem.h"
#include "sql_catalog_store.h"
#include "sql_ddl_alter.h"

static enum status give_name(struct alter *alter, const char *old_name, uint32_t index_id) {
    struct ddl *ddl = alter->ddl;
    const char *schema = alter->table->schema;
    const char *name = alter->action->new_name;
    struct sql_catalog_name what = {.table_id = alter->table->id, .index_id = index_id};
    bool is_free;
    TRY(ddl_check_free(ddl, schema, name, false, &is_free));
    TRY(sql_catalog_write_name(ddl->catalog, schema, old_name, NULL, ddl->error));
    return sql_catalog_write_name(ddl->catalog, schema, name, &what, ddl->error);
}

enum status alter_rename_table(struct alter *alter) {
    struct sql_table changed = *alter->table;
    TRY(give_name(alter, changed.name, 0));
    changed.name = alter->action->new_name;
    return alter_save(alter, &changed);
}

bool alter_has_constraint(const struct sql_table *table, const char *name) {
    bool taken =
        sql_table_find_check(table, name) >= 0 || sql_table_find_foreign_key(table, name) >= 0;
    for (uint32_t i = 0; i < table->index_count; i++)
        taken |= table->indexes[i].constraint && strcmp(table->indexes[i].name, name) == 0;
    return taken;
}

enum status alter_refuse_taken(struct alter *alter, const char *name) {
    if (!alter_has_constraint(alter->table, name)) return STATUS_OK;
    return sql_error_set(alter->ddl->error, "42710",
                         "constraint \"%s\" for relation \"%s\" already exists", name,
                         alter->table->name);
}

static enum status rename_index(struct alter *alter, uint32_t place) {
    struct sql_table changed = *alter->table;
    struct sql_index *indexes =
        arena_dup(alter->ddl->arena, changed.indexes, changed.index_count * sizeof *indexes);
    TRY(give_name(alter, indexes[place].name, indexes[place].id));
    if (indexes[place].constraint) TRY(alter_refuse_taken(alter, alter->action->new_name));
    indexes[place].name = alter->action->new_name;
    changed.indexes = indexes;
    if (place == 0) changed.key_name = alter->action->new_name;
    return alter_save(alter, &changed);
}

enum status alter_index(struct alter *alter, struct sql_catalog_name index) {
    struct ddl *ddl = alter->ddl;
    uint32_t place = 0;
    alter->action = &ddl->statement->alter_table->actions[0];
    TRY(sql_catalog_view_read_id(ddl->catalog, index.table_id, &alter->table, ddl->error));
    TRY(sql_alter_refuse_busy(alter->table, ddl->error));
    while (alter->table->indexes[place].id != index.index_id)
        place++;
    if (alter->action->kind == AST_SET_INDEX_OPTIONS) return alter_index_options(alter, place);
    return rename_index(alter, place);
}

enum status alter_rename_constraint(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    struct sql_table changed = *alter->table;
    const char *name = alter->action->name, *new_name = alter->action->new_name;
    struct sql_table_check *checks =
        arena_dup(ddl->arena, changed.checks, changed.check_count * sizeof *checks);
    struct sql_foreign_key *keys =
        arena_dup(ddl->arena, changed.foreign_keys, changed.foreign_key_count * sizeof *keys);
    changed.checks = checks;
    changed.foreign_keys = keys;
    for (uint32_t i = 0; i < changed.index_count; i++) {
        const struct sql_index *index = &changed.indexes[i];
        if (index->constraint && strcmp(index->name, name) == 0) return rename_index(alter, i);
    }
    if (!alter_has_constraint(alter->table, name)) {
        return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_OBJECT,
                             "constraint \"%s\" for table \"%s\" does not exist", name,
                             changed.name);
    }
    TRY(alter_refuse_taken(alter, alter->action->new_name));
    for (uint32_t i = 0; i < changed.check_count; i++) {
        if (strcmp(checks[i].name, name) == 0) checks[i].name = new_name;
    }
    for (uint32_t i = 0; i < changed.foreign_key_count; i++) {
        if (strcmp(keys[i].name, name) == 0) keys[i].name = new_name;
    }
    return alter_save(alter, &changed);
}
