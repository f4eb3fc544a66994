/* sql_ddl_unlogged.c - UNLOGGED tables and sequences.
 *
 * They are logged and replicated like all others. The flag is kept, and PostgreSQL's rules for it
 * are enforced, so that a dump loads there. */
#include "sql_ddl_alter.h"
#include "sql_ddl_global.h"

enum status ddl_set_unlogged(struct ddl *ddl, struct sql_table *table, bool unlogged) {
    table->unlogged = unlogged;
    if (!unlogged) return STATUS_OK;
    if (ddl_is_temporary(&table->object))
        return sql_error_set(ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                             "only temporary relations may be created in temporary schemas");
    return STATUS_OK;
}

/* No logged table may refer to an unlogged one. */
static enum status check_neighbors(struct ddl *ddl, const struct sql_table *table, bool unlogged) {
    uint32_t count = unlogged ? table->referrer_count : table->foreign_key_count;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t id = unlogged ? table->referrers[i] : table->foreign_keys[i].parent_id;
        const struct sql_table *other;
        TRY(sql_catalog_view_read_id(ddl->catalog, id, &other, ddl->error));
        if (id == table->object.id || other->unlogged == unlogged) continue;
        return sql_error_set(ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                             "could not change table \"%s\" to %s because it references %s table "
                             "\"%s\"",
                             table->object.name, unlogged ? "unlogged" : "logged",
                             unlogged ? "logged" : "unlogged", other->object.name);
    }
    return STATUS_OK;
}

static enum status change_owned_sequences(struct ddl *ddl, uint64_t table_id, bool unlogged) {
    struct sql_catalog_objects all;
    TRY(ddl_search_dependents(ddl, (struct sql_catalog_ids){&table_id, 1}, &all));
    TRY(ddl_watch(ddl, table_id));
    for (size_t i = 0; i < all.count; i++) {
        if (!sql_is_relation(all.items[i])) continue;
        struct sql_table sequence = *sql_object_table(all.items[i]);
        if (sequence.owner_id != table_id || sequence.unlogged == unlogged) continue;
        sequence.unlogged = unlogged;
        TRY(sql_catalog_change_table(ddl->catalog, &sequence, ddl->error));
    }
    return STATUS_OK;
}

enum status alter_set_logging(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    struct sql_table changed = *alter->table;
    bool unlogged = alter->action->kind == AST_SET_UNLOGGED;
    if (ddl_is_temporary(&changed.object))
        return sql_error_set(ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                             "cannot change logged status of table \"%s\" because it is temporary",
                             changed.object.name);
    if (changed.unlogged == unlogged) return STATUS_OK;
    TRY(ddl_set_unlogged(ddl, &changed, unlogged));
    TRY(check_neighbors(ddl, &changed, unlogged));
    if (changed.object.kind == AST_TABLE)
        TRY(change_owned_sequences(ddl, changed.object.id, unlogged));
    return alter_save(alter, &changed);
}
