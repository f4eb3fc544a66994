/* sql_ddl_alter_name.c - renames indexes and constraints. */
#include "sql_ddl_alter.h"

bool alter_has_constraint(const struct sql_table *table, const char *name) {
    return sql_table_find_constraint(table, name, &(struct sql_part){0});
}

enum status alter_refuse_taken(struct alter *alter, const char *name) {
    if (!alter_has_constraint(alter->table, name)) return STATUS_OK;
    return sql_error_set(alter->ddl->error, "42710",
                         "constraint \"%s\" for relation \"%s\" already exists", name,
                         alter->table->object.name);
}

enum status alter_rename_index(struct alter *alter, uint32_t place) {
    struct ddl *ddl = alter->ddl;
    struct sql_table *changed = sql_table_copy(ddl->arena, alter->table);
    const char *name = alter->action->new_name;
    struct sql_graph graph;
    TRY(ddl_require_free(ddl, AST_INDEX, changed->object.schema, name));
    if (changed->indexes[place].constraint) TRY(alter_refuse_taken(alter, name));
    SQL_EDIT(struct sql_index, changed->indexes[place])->name = name;
    if (place == 0) changed->key_name = name;
    TRY(ddl_read_graph(ddl, &changed->object, &graph));
    sql_graph_find(&graph, changed->object.id)->changed = &changed->object;
    return ddl_store_changes(ddl, &graph, true, alter->writers);
}

enum status alter_rename_constraint(struct alter *alter) {
    struct sql_table *changed = sql_table_copy(alter->ddl->arena, alter->table);
    const char *name = alter->action->new_name;
    struct sql_part part;
    TRY(ddl_find_constraint(alter->ddl, changed, alter->action->name, &part));
    if (part.kind == SQL_PART_INDEX) return alter_rename_index(alter, part.place);
    TRY(alter_refuse_taken(alter, name));
    if (part.kind == SQL_PART_CHECK)
        SQL_EDIT(struct sql_table_check, changed->checks[part.place])->name = name;
    else
        SQL_EDIT(struct sql_foreign_key, changed->foreign_keys[part.place])->name = name;
    return alter_save(alter, changed);
}
