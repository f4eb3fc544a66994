/* sql_ddl_reference.c - foreign keys as they come and go: the other table must know of them. */
#include "sql_access.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_ddl_global.h"
#include "sql_references.h"

static bool refers_to(const struct sql_table *table, uint64_t parent_id) {
    for (uint32_t i = 0; table != NULL && i < table->foreign_key_count; i++) {
        if (table->foreign_keys[i].parent_id == parent_id) return true;
    }
    return false;
}

/* Adds the child to the parent's list, or takes it away. */
static enum status list_child(struct ddl *ddl, uint64_t parent_id, uint64_t child_id, bool add,
                              enum sql_writers writers) {
    const struct sql_table *parent;
    enum status status = sql_catalog_view_read_id(ddl->catalog, parent_id, &parent, ddl->error);
    if (status == STATUS_NOT_FOUND) return STATUS_OK; /* it went, too */
    TRY(status);
    if (!add) TRY(ddl_lock(ddl, parent, AST_LOCK_ACCESS_EXCLUSIVE));
    struct sql_table changed = *parent;
    uint64_t *referrers = ARENA_ARRAY(ddl->arena, uint64_t, (size_t)parent->referrer_count + 1);
    changed.referrers = referrers;
    changed.referrer_count = 0;
    for (uint32_t i = 0; i < parent->referrer_count; i++) {
        if (parent->referrers[i] != child_id)
            referrers[changed.referrer_count++] = parent->referrers[i];
    }
    if (add) referrers[changed.referrer_count++] = child_id;
    return sql_catalog_change_object(ddl->catalog, &changed.object, writers, ddl->error);
}

enum status ddl_check_references(struct ddl *ddl, const struct sql_table *before,
                                 const struct sql_table *after) {
    for (uint32_t i = 0; i < after->foreign_key_count; i++) {
        struct sql_foreign_key *key = SQL_EDIT(struct sql_foreign_key, after->foreign_keys[i]);
        struct sql_table parent = {0};
        if (key->parent_id == 0 || (before && sql_table_find_foreign_key(before, key->name) >= 0))
            continue;
        enum status status = sql_catalog_read_uncached(ddl->catalog->txn, key->parent_id,
                                                       ddl->arena, &parent, ddl->error);
        TRY(status == STATUS_NOT_FOUND ? sql_error_from_status(ddl->error, STATUS_CONFLICT)
                                       : status);
        if (!ddl_same_lifetime(&after->object, &parent.object) ||
            (parent.unlogged && !after->unlogged)) {
            const char *kind = ddl_is_temporary(&after->object) ? "temporary" : "permanent";
            return sql_error_set(ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                                 "constraints on %s tables may reference only %s tables",
                                 after->unlogged ? "unlogged" : kind,
                                 after->unlogged ? "permanent or unlogged" : kind);
        }
        if (!sql_role_has(ddl->context, SQL_SUPERUSER))
            TRY(sql_access_check_table(ddl->context, &parent.object, SQL_PRIVILEGE_REFERENCES,
                                       ddl->error));
        TRY(ddl_lock(ddl, &parent, AST_LOCK_SHARE_ROW_EXCLUSIVE));
        key->enabled_on_child = after->references_disabled;
        key->enabled_on_parent = parent.references_disabled;
    }
    return STATUS_OK;
}

enum status ddl_tell_parents(struct ddl *ddl, const struct sql_table *before,
                             const struct sql_table *after, enum sql_writers writers) {
    const struct sql_table *both[] = {before, after};
    for (size_t side = 0; side < 2; side++) {
        for (uint32_t i = 0; both[side] != NULL && i < both[side]->foreign_key_count; i++) {
            uint64_t parent_id = both[side]->foreign_keys[i].parent_id;
            bool now = refers_to(after, parent_id);
            if (now == refers_to(before, parent_id)) continue;
            TRY(list_child(ddl, parent_id, both[side]->object.id, now, writers));
        }
    }
    return STATUS_OK;
}

enum status ddl_check_foreign_key(struct ddl *ddl, const struct sql_table *table,
                                  const struct sql_foreign_key *key) {
    const struct sql_table *parent;
    TRY(sql_catalog_view_read_id(ddl->catalog, key->parent_id, &parent, ddl->error));
    for (uint32_t i = 0; i < key->column_count; i++) {
        TRY(sql_check_reference(
            ddl->arena, key->name, sql_references_column(table, key->column_ids[i]),
            sql_references_column(parent, key->parent_column_ids[i]), ddl->error));
    }
    if (key->not_valid) return STATUS_OK;
    return sql_references_validate(ddl->context, table, parent, key, ddl->arena->budget,
                                   ddl->error);
}
