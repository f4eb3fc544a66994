/* sql_ddl_alter_drop.c - ALTER TABLE: DROP COLUMN and DROP CONSTRAINT. */
#include "sql_ddl_alter.h"

static enum status drop_part(struct alter *alter, struct sql_part part) {
    struct ddl *ddl = alter->ddl;
    struct ddl_drop drop = {&part, 1, .mode = alter->action->cascade ? DDL_CASCADE : DDL_RESTRICT};
    bool had_key = alter->table->key_name != NULL;
    struct sql_graph graph;
    TRY(ddl_read_graph(ddl, &alter->table->object, &graph));
    TRY(ddl_drop_parts(ddl, &graph, &drop));
    TRY(sql_catalog_view_read_id(ddl->catalog, part.id, &alter->table, ddl->error));
    alter->rewrites |= had_key && alter->table->key_name == NULL;
    return STATUS_OK;
}

static enum status report_missing(struct alter *alter, const char *kind, const char *sqlstate) {
    struct ddl *ddl = alter->ddl;
    const char *what = arena_printf(ddl->arena, "%s \"%s\" of relation", kind, alter->action->name);
    if (!alter->action->if_exists)
        return sql_error_set(ddl->error, sqlstate, "%s \"%s\" does not exist", what,
                             alter->table->object.name);
    ddl_notice_skip(ddl, "00000", what, alter->table->object.name, "does not exist");
    return STATUS_OK;
}

enum status alter_drop_column(struct alter *alter) {
    int place = sql_table_find_column(alter->table, alter->action->name);
    if (place < 0) return report_missing(alter, "column", SQLSTATE_UNDEFINED_COLUMN);
    return drop_part(alter,
                     (struct sql_part){alter->table->object.id, SQL_PART_COLUMN, (uint32_t)place});
}

enum status alter_drop_constraint(struct alter *alter) {
    struct sql_part part;
    if (sql_table_find_constraint(alter->table, alter->action->name, &part))
        return drop_part(alter, part);
    return report_missing(alter, "constraint", SQLSTATE_UNDEFINED_OBJECT);
}

enum status alter_end_drops(struct alter *alter) {
    const struct sql_table *after = alter->table;
    if (!alter->rewrites) return STATUS_OK;
    alter->table = alter->original;
    return alter_rewrite(alter, after, NULL);
}
