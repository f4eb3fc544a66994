/* sql_analyze.c - goes over a table's rows and keeps some of them. */
#include "sql_analyze.h"

#include "sql_catalog_store.h"
#include "sql_changes.h"
#include "sql_examples.h"
#include "sql_path.h"
#include "sql_roles.h"
#include "sql_sampler.h"
#include "sql_shards.h"
#include "sql_system.h"
#include "sql_walk.h"
#include "txn_history.h"

enum { SLICE_ROWS = 10000 };

static enum status take_rows(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    struct sql_sample *sample = arg;
    sql_sample_add(sample, rows);
    return sql_arena_check(sample->arena, error);
}

/* No snapshot is held for long: parts of the table may be from different moments. The first
 * rows fill the sample, so they all travel. The ranges sample the rest. */
static enum status read_table(const struct sql_server_options *options,
                              const struct request *request, const struct sql_table *table,
                              struct sql_sample *sample, struct sql_error *error) {
    struct sql_walk walk = {.table = table};
    enum status status = STATUS_OK;
    bool ranges_sample = true;
    while (status == STATUS_OK && !walk.done) {
        if (ranges_sample && sample->rows >= SLICE_ROWS) {
            status = sql_sampler_read(&walk, options, request, sample, error);
            ranges_sample = status != STATUS_UNSUPPORTED;
            if (!ranges_sample) status = STATUS_OK;
            continue;
        }
        struct txn *txn = txn_begin(options->txns, request);
        status = sql_walk_bound(&walk, txn, error);
        if (status == STATUS_OK)
            status = sql_walk_rows(&walk, txn, 0, SLICE_ROWS, sample->arena->budget, take_rows,
                                   sample, error);
        txn_free(txn);
        if (status == STATUS_OK && !pace_step(arena_pace(sample->arena), PACE_STEPS))
            status = sql_pace_check(arena_pace(sample->arena), error);
    }
    sql_walk_deinit(&walk);
    return status;
}

enum status sql_analyze_rows(const struct sql_server *server, const struct request *request,
                             struct sql_table *table, struct arena *arena,
                             struct sql_error *error) {
    struct sql_sample sample;
    struct sql_table_column *columns =
        arena_dup(arena, table->columns, sizeof(*columns) * table->column_count);
    sql_sample_init(&sample, arena, table->column_count, table->object.id);
    sql_examples_enable(&sample);
    TRY(read_table(&server->options, request, table, &sample, error));
    for (uint32_t c = 0; c < table->column_count && pace_step(arena_pace(arena), PACE_STEPS); c++)
        columns[c].statistics = sql_sample_column(&sample, c);
    table->columns = columns;
    table->rows = (double)sample.rows;
    return sql_arena_check(arena, error);
}

/* The analysis does not see the rows in the session's write buffer. */
static bool may_have_own_rows(const struct sql_context *context, const struct sql_table *table) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    sql_index_span(table, SQL_PRIMARY_INDEX_ID, &start, &end);
    bool written = txn_has_written(context->txn, buf_slice(&start), buf_slice(&end));
    buf_deinit(&start);
    buf_deinit(&end);
    return written;
}

/* ANALYZE often follows a load, which has sampled the same rows. The ranges can usually tell from
 * memory that nothing was written since. Any failure means no. */
static bool is_as_loaded(struct sql_context *context, const struct sql_table *table,
                         struct arena *arena) {
    const struct sql_server_options *options = &context->server->options;
    struct txn_changes cursor = {.after = sql_changes_loaded_at(context->server, table),
                                 .limit = 1};
    hlc_timestamp now = txn_read_timestamp(context->txn);
    if (cursor.after == 0 || now < cursor.after) return false;
    struct txn *txn = txn_begin_at(options->txns, &context->request, now);
    struct buf end = BUF_INIT;
    sql_index_span(table, SQL_PRIMARY_INDEX_ID, &cursor.start, &end);
    cursor.end = buf_slice(&end);
    bool unchanged = true;
    while (unchanged && !cursor.done) {
        const Cairn__KvChangesReply *page;
        unchanged =
            txn_changes_next(txn, &cursor, arena, &page, NULL) == STATUS_OK && page->n_changes == 0;
    }
    buf_deinit(&cursor.start);
    buf_deinit(&end);
    txn_free(txn);
    return unchanged;
}

static enum status analyze_table(struct sql_context *context, const struct sql_table *table,
                                 struct arena *arena, struct sql_error *error) {
    struct sql_table changed = *table;
    if (!sql_has_rows(&table->object)) return STATUS_OK;
    sql_changes_note_analysis(context, table);
    if (!is_as_loaded(context, table, arena))
        TRY(sql_analyze_rows(context->server, &context->request, &changed, arena, error));
    if (changed.rows == 0) { /* new or empty: nothing to go by, but an old count is wrong */
        changed.columns = table->columns;
    }
    bool is_unknown = changed.rows == 0 && table->rows == 0 &&
                      (table->query || may_have_own_rows(context, table));
    /* The session bypasses the cache from now on, and evicts the table from it at the end. */
    context->catalog.changed = true;
    return sql_catalog_write_statistics(context->catalog.txn, table->object.id,
                                        is_unknown ? NULL : &changed, error);
}

static enum status analyze_owned(struct sql_context *context, const struct sql_table *table,
                                 struct arena *arena, struct sql_error *error) {
    const struct sql_role_set *roles = sql_roles_current(context);
    if (sql_roles_include(roles, sql_acl_owner(&table->object.acl)) ||
        sql_roles_include(roles, SQL_ROLE_DATABASE_OWNER)) {
        struct arena sample; /* megabytes, so it must not last until the statement ends */
        arena_init_from(&sample, arena->budget);
        enum status status = analyze_table(context, table, &sample, error);
        arena_deinit(&sample);
        return status;
    }
    if (sql_has_rows(&table->object))
        sql_notice(context, SQL_WARNING, "01000",
                   arena_printf(arena,
                                "skipping \"%s\" --- only table or database owner can analyze it",
                                table->object.name));
    return STATUS_OK;
}

/* Every name is checked first. System catalogs and indexes are skipped. */
static enum status analyze_named(struct sql_context *context, const struct ast_tables *names,
                                 struct arena *arena, struct sql_error *error) {
    const struct sql_table **tables = ARENA_ARRAY(arena, const struct sql_table *, names->count);
    for (size_t i = 0; i < names->count; i++) {
        const struct ast_relation *name = &names->items[i];
        struct sql_error why = {0};
        if (sql_system_has_table(context, name->schema, name->name)) continue;
        enum status status =
            sql_catalog_read_relation(&context->catalog, name, false, &tables[i], &why);
        status = sql_catalog_skip_wrong_kind(status, &why, error);
        if (status != STATUS_NOT_FOUND) TRY(status);
    }
    for (size_t i = 0; names->analyze && i < names->count; i++)
        if (tables[i]) TRY(analyze_owned(context, tables[i], arena, error));
    return STATUS_OK;
}

static enum status analyze_all(struct sql_context *context, struct arena *arena,
                               struct sql_error *error) {
    struct sql_catalog_objects tables;
    TRY(sql_catalog_read_all(&context->catalog, arena, &tables, error));
    for (size_t i = 0; i < tables.count; i++) {
        const struct sql_table *table; /* with its statistics */
        if (!sql_has_rows(tables.items[i]) ||
            sql_path_is_of_other_session(context, tables.items[i]->schema))
            continue;
        TRY(sql_catalog_view_read_id(&context->catalog, tables.items[i]->id, &table, error));
        TRY(analyze_owned(context, table, arena, error));
    }
    return STATUS_OK;
}

enum status sql_analyze(struct sql_context *context, const struct ast_tables *tables,
                        struct arena *arena, struct sql_error *error) {
    struct sql_catalog_pins pins = {0};
    context->catalog.pins = &pins;
    enum status status = tables->count == 0 && tables->analyze
                             ? analyze_all(context, arena, error)
                             : analyze_named(context, tables, arena, error);
    context->catalog.pins = NULL;
    sql_catalog_pins_release(&pins);
    return status;
}
