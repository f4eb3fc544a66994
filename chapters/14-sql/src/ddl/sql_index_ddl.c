/* sql_index_ddl.c - CREATE INDEX and DROP INDEX.
 *
 * Within a transaction the index is built by that transaction; by itself, CREATE INDEX lets others
 * write the table meanwhile (sql_job.h). */
#include "sql_index_ddl.h"

#include <stdio.h>

#include "sql_access.h"
#include "sql_backfill.h"
#include "sql_catalog_store.h"
#include "sql_ddl.h"
#include "sql_inner.h"
#include "sql_job_row.h"
#include "txn_history.h"

static enum status check_concurrently(const struct sql_context *context, bool concurrently,
                                      bool last, const char *command, struct sql_error *error) {
    if (!concurrently || sql_is_alone(context, last)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_ACTIVE_TRANSACTION,
                         "%s INDEX CONCURRENTLY cannot run inside a transaction block", command);
}

/* ---- CREATE INDEX ---------------------------------------------------------------------------- */

/* NOT_FOUND: it was dropped. */
static enum status find_built(const struct sql_job_slice *slice, uint32_t *index) {
    for (*index = 0; *index < slice->table->index_count; (*index)++) {
        if (slice->table->indexes[*index].id == slice->object_id) return STATUS_OK;
    }
    return STATUS_NOT_FOUND;
}

static enum status fill(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    const struct sql_job_slice *slice = arg;
    uint32_t index;
    TRY(find_built(slice, &index));
    return sql_backfill(slice->context, slice->table, index, rows, error);
}

/* The statement was bound to what the table is no more: it is to be repeated. */
static enum status refuse_changed(const struct sql_table *table, struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE, "table \"%s\" has changed",
                        table->object.name);
    return STATUS_CONFLICT;
}

/* Others write the table meanwhile: the index is added for writing, and a job does the rest. */
static enum status build_beside_others(struct sql_context *context, const struct sql_table *table,
                                       struct sql_index index, struct arena *arena,
                                       struct sql_error *error) {
    struct sql_table changed;
    index.state = SQL_WRITE_ONLY;
    TRY(sql_catalog_add_index_sparing(&context->catalog, table, &index, arena, &changed, error));
    return sql_job_run(context, &sql_job_create_index, table->object.id,
                       changed.indexes[changed.index_count - 1].id, index.name, error);
}

/* As in PostgreSQL, EXECUTE is not needed while there is no row to compute an entry for. */
static enum status check_calls(struct sql_context *context, const struct bound_statement *bound,
                               struct arena *arena, struct sql_error *error) {
    struct sql_error refusal = {0};
    const struct sql_table *table = bound->create_index->table;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < bound->access_count && status == STATUS_OK; i++) {
        const RoutineDescriptor *used = sql_object_routine(bound->accesses[i].object);
        if (used) status = sql_access_check_call(context, used, &refusal);
    }
    if (status == STATUS_OK) return STATUS_OK;
    struct ast_expr one = {.kind = AST_INTEGER, .depth = 1, .integer = 1};
    struct ast_statement query = {.kind = AST_SELECT, .select = tree_select(arena, 0, NULL)};
    struct sql_inner any = {.arena = arena, .statement = &query, .tables = {table}};
    query.select->limit = &one;
    TRY(sql_inner_run(context, &any, error));
    if (any.rows == 0) return STATUS_OK;
    *error = refusal;
    return status;
}

static enum status create_on(struct sql_context *context, const struct sql_table *table,
                             const struct sql_execution_request *request, struct sql_error *error) {
    const struct bound_create_index *create = request->prepared->bound->create_index;
    struct sql_table changed;
    struct arena arena;
    enum status status;
    if (table->object.version != create->table->object.version) return refuse_changed(table, error);
    TRY(sql_lock_for_change(context, table,
                            create->concurrently ? AST_LOCK_SHARE_UPDATE_EXCLUSIVE : AST_LOCK_SHARE,
                            sql_is_alone(context, request->last), error));
    TRY(sql_alter_refuse_busy(table, error));
    arena_init_from(&arena, request->memory);
    status = check_calls(context, request->prepared->bound, &arena, error);
    if (status == STATUS_OK && sql_is_alone(context, request->last)) {
        status = build_beside_others(context, table, create->index, &arena, error);
    } else if (status == STATUS_OK) {
        status = context->upcalls->query.refuse_use(context, &table->object, "CREATE INDEX", &arena,
                                                    error);
        if (status == STATUS_OK)
            status = sql_catalog_append_index(&context->catalog, table, &create->index,
                                              SQL_EXCLUDE_WRITERS, &arena, &changed, error);
        if (status == STATUS_OK) status = sql_index_fill(context, &changed, request->memory, error);
    }
    arena_deinit(&arena);
    return status;
}

/* The retry of a statement that has timed out waits until the undo has freed the index's name. */
static enum status await_name(struct sql_context *context, const struct bound_create_index *create,
                              struct sql_error *error) {
    struct sql_catalog_name other;
    if (!create->index.name) return STATUS_OK;
    enum status status = sql_catalog_read_name(&context->catalog, create->table->object.schema,
                                               create->index.name, &other, error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    hlc_timestamp snapshot = txn_read_timestamp(context->txn);
    if (snapshot == 0) return STATUS_OK; /* the name came from its own writes */
    struct txn *txn = txn_begin_at(context->server->options.txns, &context->request, snapshot);
    status = sql_job_refuse_undoing(txn, other.table_id, error);
    txn_free(txn);
    return status;
}

static enum status exists_already(struct sql_context *context,
                                  const struct bound_create_index *create, bool *exists,
                                  struct sql_error *error) {
    const char *name = create->index.name;
    struct sql_catalog_name other;
    *exists = false;
    if (!create->if_not_exists) return STATUS_OK;
    enum status status =
        sql_catalog_read_name(&context->catalog, create->table->object.schema, name, &other, error);
    *exists = status == STATUS_OK;
    if (*exists)
        sql_notice_skip(context, SQLSTATE_DUPLICATE_TABLE, "relation", name, "already exists");
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status sql_create_index(struct sql_context *context,
                             const struct sql_execution_request *request, struct sql_error *error) {
    const struct bound_create_index *create = request->prepared->bound->create_index;
    struct sql_catalog_pins pins = {0};
    const struct sql_table *table;
    bool exists;
    TRY(check_concurrently(context, create->concurrently, request->last, "CREATE", error));
    TRY(await_name(context, create, error));
    TRY(exists_already(context, create, &exists, error));
    if (exists) return STATUS_OK;
    context->catalog.pins = &pins;
    enum status status =
        sql_catalog_view_read_id(&context->catalog, create->table->object.id, &table, error);
    context->catalog.pins = NULL;
    if (status == STATUS_NOT_FOUND) { /* only its fence makes the cache forget a dropped table */
        status = sql_statement_check(context, error);
        if (status == STATUS_OK) status = refuse_changed(create->table, error);
    }
    if (status == STATUS_OK) status = create_on(context, table, request, error);
    sql_catalog_pins_release(&pins);
    return status;
}

/* ---- the job --------------------------------------------------------------------------------- */

static sql_visit_rows pass(const struct sql_table *table, uint32_t number) {
    (void)table;
    return number == 0 ? fill : NULL;
}

/* Lets readers use the index. NOT_FOUND: it was dropped. */
static enum status publish(struct sql_job_slice *slice, struct sql_error *error) {
    struct sql_table changed = *slice->table;
    struct sql_index *indexes =
        arena_dup(slice->arena, changed.indexes, sizeof(*indexes) * changed.index_count);
    uint32_t index;
    TRY(find_built(slice, &index));
    indexes[index].state = SQL_PUBLIC;
    changed.indexes = indexes;
    return sql_catalog_change_table_sparing(&slice->context->catalog, &changed, error);
}

/* Removes an index that cannot be completed. NOT_FOUND: it was dropped. */
static enum status give_up(struct sql_job_slice *slice, struct sql_error *error) {
    uint32_t index;
    TRY(find_built(slice, &index));
    return sql_catalog_drop_index_sparing(&slice->context->catalog, slice->table, index,
                                          slice->arena, error);
}

const struct sql_job_kind sql_job_create_index = {"CREATE INDEX", pass, publish, give_up};

/* ---- DROP INDEX ------------------------------------------------------------------------------ */

static enum status drop_from(struct sql_context *context, const struct sql_table *table,
                             uint32_t id, struct arena *arena, struct sql_error *error) {
    uint32_t i = 0;
    while (table->indexes[i].id != id)
        i++;
    const char *name = table->indexes[i].name;
    if (!table->indexes[i].constraint)
        return sql_catalog_remove_index(&context->catalog, table, i, SQL_EXCLUDE_WRITERS, arena,
                                        error);
    (void)sql_error_set(error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                        "cannot drop index %s because constraint %s on table %s requires it", name,
                        name, table->object.name);
    sql_error_hint(error, "You can drop constraint %s on table %s instead.", name,
                   table->object.name);
    return STATUS_INVALID;
}

/* Leaves *what unchanged if IF EXISTS skips the name. */
static enum status find_dropped(struct sql_context *context, const struct ast_relation *name,
                                const struct ast_drop_index *drop, struct sql_catalog_name *what,
                                struct sql_error *error) {
    struct sql_catalog_name found;
    enum status status =
        sql_catalog_read_index(&context->catalog, name->schema, name->name, &found, error);
    if (status == STATUS_OK) *what = found;
    if (status == STATUS_INVALID && strcmp(error->sqlstate, SQLSTATE_WRONG_OBJECT_TYPE) == 0)
        sql_error_hint(error, "Use DROP TABLE to remove a table.");
    if (status != STATUS_NOT_FOUND) return status;
    if (drop->if_exists) {
        sql_notice_skip(context, "00000", "index", name->name, "does not exist");
        return STATUS_OK;
    }
    TRY(sql_catalog_check_schema(&context->catalog, name->schema, error));
    return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT, "index \"%s\" does not exist",
                         name->name);
}

/* An index that is named twice is gone the second time. */
static enum status drop_one(struct sql_context *context, struct sql_catalog_name what, bool alone,
                            struct arena *arena, struct sql_error *error) {
    struct sql_catalog_pins pins = {0};
    const struct sql_table *table;
    context->catalog.pins = &pins;
    enum status status = sql_catalog_view_read_id(&context->catalog, what.table_id, &table, error);
    context->catalog.pins = NULL;
    if (status == STATUS_OK)
        status = sql_lock_for_change(context, table, AST_LOCK_ACCESS_EXCLUSIVE, alone, error);
    for (uint32_t i = 0; status == STATUS_OK && i < table->index_count; i++) {
        if (table->indexes[i].id == what.index_id)
            status = drop_from(context, table, what.index_id, arena, error);
    }
    sql_catalog_pins_release(&pins);
    return status;
}

enum status sql_drop_index(struct sql_context *context, const struct ast_drop_index *drop,
                           bool last, struct arena *arena, struct sql_error *error) {
    TRY(check_concurrently(context, drop->concurrently, last, "DROP", error));
    /* Dropping an index can uncover one later in the search path, whose owner was not checked. */
    struct sql_catalog_name *found =
        ARENA_ARRAY(arena, struct sql_catalog_name, drop->relation_count);
    for (size_t i = 0; i < drop->relation_count; i++)
        TRY(find_dropped(context, &drop->relations[i], drop, &found[i], error));
    for (size_t i = 0; i < drop->relation_count; i++) {
        if (found[i].index_id != 0)
            TRY(drop_one(context, found[i], sql_is_alone(context, last), arena, error));
    }
    return STATUS_OK;
}
