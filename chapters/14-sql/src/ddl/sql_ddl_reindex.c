/* sql_ddl_reindex.c - REINDEX: each index is built again from the rows, under a new id.
 *
 * The copy is a write-only index that names its original (`replaces`). Queries use the original
 * until one change of the descriptor puts the copy in its place. Outside a transaction block a job
 * fills the copies while others write the table. The primary key is the rows themselves, and has
 * nothing to rebuild. */
#include "sql_backfill.h"
#include "sql_database.h"
#include "sql_ddl_global.h"
#include "sql_index_ddl.h"
#include "sql_job.h"
#include "sql_system.h"

/* ---- the copies ------------------------------------------------------------------------------ */

static enum status add_copy(struct ddl *ddl, const struct sql_table **table,
                            struct sql_index copy) {
    struct sql_table changed;
    copy.replaces = copy.id;
    copy.constraint = false;
    enum sql_answers answers = sql_server_answers(ddl->context->server);
    if (answers < copy.answers) copy.answers = answers; /* this node may learn the level late */
    copy.state = SQL_WRITE_ONLY;
    enum sql_writers writers = ddl->alone ? SQL_SPARE_WRITERS : SQL_EXCLUDE_WRITERS;
    TRY(sql_catalog_append_index(ddl->catalog, *table, &copy, writers, ddl->arena, &changed,
                                 ddl->error));
    return sql_catalog_view_read_id(ddl->catalog, changed.object.id, table, ddl->error);
}

/* Drops the originals if the copies are complete, and otherwise the copies. */
static enum status end_copies(struct sql_catalog_view *catalog, const struct sql_table *table,
                              bool complete, struct arena *arena, struct sql_error *error) {
    struct sql_table changed = *table;
    struct sql_index *kept = ARENA_ARRAY(arena, struct sql_index, table->index_count);
    changed.indexes = kept;
    changed.index_count = 0;
    for (uint32_t i = 0; i < table->index_count; i++) {
        const struct sql_index *copy = &table->indexes[i];
        struct sql_catalog_name dropped = {sql_table_storage(table), copy->id};
        if (copy->replaces == 0) {
            kept[changed.index_count++] = *copy;
            continue;
        }
        for (uint32_t k = 0; complete && k < changed.index_count; k++) {
            if (kept[k].id != copy->replaces) continue;
            struct sql_catalog_name named = {table->object.id, copy->id};
            dropped.index_id = kept[k].id;
            kept[k].id = copy->id;
            kept[k].answers = copy->answers;
            TRY(sql_catalog_write_name(catalog, table->object.schema, kept[k].name, &named, error));
        }
        TRY(sql_catalog_note_dropped(catalog, dropped, error));
    }
    /* Open transactions rely on the originals. */
    return sql_catalog_change_object(catalog, &changed.object,
                                     complete ? SQL_EXCLUDE_WRITERS : SQL_SPARE_WRITERS, error);
}

/* ---- the job --------------------------------------------------------------------------------- */

static enum status fill(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    const struct sql_job_slice *slice = arg;
    for (uint32_t i = 0; i < slice->table->index_count; i++) {
        if (slice->table->indexes[i].replaces != 0)
            TRY(sql_backfill(slice->context, slice->table, i, rows, error));
    }
    return STATUS_OK;
}

static sql_visit_rows pass(const struct sql_table *table, uint32_t number) {
    (void)table;
    return number == 0 ? fill : NULL;
}

static enum status publish(struct sql_job_slice *slice, struct sql_error *error) {
    return end_copies(&slice->context->catalog, slice->table, true, slice->arena, error);
}

static enum status give_up(struct sql_job_slice *slice, struct sql_error *error) {
    return end_copies(&slice->context->catalog, slice->table, false, slice->arena, error);
}

const struct sql_job_kind sql_job_reindex = {"REINDEX", pass, publish, give_up};

/* ---- the statement --------------------------------------------------------------------------- */

static enum status fill_now(struct ddl *ddl, const struct sql_table **table) {
    uint64_t id = (*table)->object.id;
    TRY(sql_index_fill(ddl->context, *table, ddl->arena->budget, ddl->error));
    TRY(sql_catalog_view_read_id(ddl->catalog, id, table, ddl->error));
    TRY(end_copies(ddl->catalog, *table, true, ddl->arena, ddl->error));
    return sql_catalog_view_read_id(ddl->catalog, id, table, ddl->error);
}

/* One index, or with index_id 0 all of the table's. Online, it commits the transaction. */
static enum status rebuild(struct ddl *ddl, const struct sql_table *before, uint32_t index_id) {
    const struct sql_table *table = before;
    const char *what = before->object.name;
    bool online = ddl->alone;
    TRY(sql_lock_for_change(ddl->context, before, AST_LOCK_SHARE, online, ddl->error));
    TRY(sql_alter_refuse_busy(before, ddl->error));
    TRY(ddl_refuse_use(ddl, &before->object, "REINDEX INDEX"));
    for (uint32_t i = 1; i < before->index_count; i++) {
        const struct sql_index *index = &before->indexes[i];
        if (index->state != SQL_PUBLIC || (index_id != 0 && index->id != index_id)) continue;
        if (index_id != 0) what = index->name;
        TRY(add_copy(ddl, &table, *index));
        if (!online) TRY(fill_now(ddl, &table));
    }
    if (!online || table == before) return STATUS_OK;
    return sql_job_run(ddl->context, &sql_job_reindex, table->object.id, 0, what, ddl->error);
}

static enum status rebuild_relation(struct ddl *ddl, const struct ast_reindex *reindex) {
    const struct ast_relation *name = &reindex->relation;
    const struct sql_object *object;
    struct sql_part part;
    if (!reindex->is_index && sql_system_has_table(ddl->context, name->schema, name->name))
        return STATUS_OK; /* system catalogs are computed, and have no stored index */
    TRY(ddl_find_object(ddl, AST_TABLE, name, false, &object, &part));
    if (!sql_has_rows(object) || reindex->is_index != (part.kind == SQL_PART_INDEX)) {
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not %s", name->name,
                             reindex->is_index ? "an index" : "a table or materialized view");
    }
    const struct sql_table *table = sql_object_table(object);
    if (table->key_name == NULL && table->index_count == 1)
        ddl_notice(ddl, "00000", "table \"%s\" has no indexes %s", table->object.name,
                   reindex->concurrently ? "that can be reindexed concurrently" : "to reindex");
    return rebuild(ddl, table, reindex->is_index ? table->indexes[part.place].id : 0);
}

static enum status check_schema(struct ddl *ddl, const char *name) {
    bool exists;
    TRY(sql_path_has_schema(ddl->context, name, &exists, ddl->error));
    if (exists || sql_system_has_schema(name)) return STATUS_OK;
    return sql_error_set(ddl->error, "3F000", "schema \"%s\" does not exist", name);
}

static enum status check_database(struct ddl *ddl, const char *name) {
    const DatabaseDescriptor *database;
    if (strcmp(name, ddl->context->database) != 0) {
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "can only reindex the currently open database");
    }
    if (sql_role_has(ddl->context, SQL_SUPERUSER)) return STATUS_OK;
    TRY(sql_database_find(ddl->context, name, &database, ddl->error));
    if (sql_roles_include(sql_roles_current(ddl->context), sql_database_owner(database)))
        return STATUS_OK;
    return ddl_deny(ddl, "must be owner of database %s", name);
}

/* Online, each table has a transaction and a job of its own. schema NULL: all. */
static enum status rebuild_all(struct ddl *ddl, const char *schema) {
    struct sql_catalog_objects all;
    TRY(ddl_search_all(ddl, schema, &all));
    for (size_t i = 0; i < all.count; i++) {
        const struct sql_table *table = sql_object_relation(all.items[i]);
        if (!sql_has_rows(all.items[i]) || table->index_count == 1) continue;
        if (!schema && ddl_is_temporary(&table->object)) continue;
        sql_statement_go_on(ddl->context);
        sql_transaction(ddl->context);
        enum status status =
            sql_catalog_view_read_id(ddl->catalog, table->object.id, &table, ddl->error);
        if (status == STATUS_NOT_FOUND) continue; /* dropped meanwhile */
        TRY(status);
        TRY(rebuild(ddl, table, 0));
    }
    return STATUS_OK;
}

enum status ddl_reindex(struct ddl *ddl) {
    const struct ast_reindex *reindex = ddl->statement->reindex;
    const char *name = reindex->relation.name;
    bool of_schema = reindex->scope == AST_REINDEX_SCHEMA;
    if (!ddl->alone && (reindex->concurrently || reindex->scope != AST_REINDEX_RELATION)) {
        return sql_error_set(ddl->error, SQLSTATE_ACTIVE_TRANSACTION,
                             "REINDEX %s cannot run inside a transaction block",
                             reindex->concurrently ? "CONCURRENTLY"
                             : of_schema           ? "SCHEMA"
                                                   : "DATABASE");
    }
    if (reindex->scope == AST_REINDEX_RELATION) return rebuild_relation(ddl, reindex);
    TRY(of_schema ? check_schema(ddl, name) : check_database(ddl, name));
    return rebuild_all(ddl, of_schema ? name : NULL);
}
