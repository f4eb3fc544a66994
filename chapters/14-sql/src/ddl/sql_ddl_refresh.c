/* sql_ddl_refresh.c - REFRESH MATERIALIZED VIEW.
 *
 * A materialized view has both a query and rows. Filling it is an ordinary INSERT, which knows it
 * under two names: `stored` is a table with its rows, and `query` is a view with its query. Neither
 * can hide a table that the query reads, because those are stored with their schemas.
 *
 * A plain refresh loads new storage, of any size. CONCURRENTLY writes only the rows that differ and
 * leaves the descriptor alone, so that readers notice nothing but a commit. */
#include "sql_acl.h"
#include "sql_binder.h"
#include "sql_ddl_internal.h"
#include "sql_inner.h"
#include "sql_parser.h"
#include "sql_system.h"

struct refresh {
    struct ddl *ddl;
    const struct sql_table *view;
};

static enum status find_table(void *arg, const char *schema, const char *name,
                              const struct sql_object **out, struct sql_error *error) {
    const struct refresh *refresh = arg;
    struct sql_context *context = refresh->ddl->context;
    bool is_query = strcmp(name, "query") == 0;
    if (schema != NULL || (!is_query && strcmp(name, "stored") != 0))
        return sql_system_find_table(context, schema, name, out, error);
    const struct sql_table *view;
    TRY(sql_catalog_view_read_id(&context->catalog, refresh->view->object.id, &view, error));
    struct sql_table *part = arena_dup(refresh->ddl->arena, view, sizeof(*part));
    part->object.kind = is_query ? AST_VIEW : AST_TABLE;
    part->unpopulated = false;
    part->object.acl =
        (struct sql_acl){.owner = part->object.acl.owner}; /* the owner needs no grant */
    if (!is_query) part->query = NULL;
    *out = &part->object;
    return STATUS_OK;
}

static enum status bind_and_run(struct refresh *refresh, const char *text,
                                struct sql_inner *inner) {
    struct ddl *ddl = refresh->ddl;
    struct sql_catalog catalog = {.context = refresh, .find_table = find_table};
    struct ast_script script;
    TRY(sql_parse(ddl->arena, slice_of_string(text), &script, ddl->error));
    struct sql_build *build = ddl_build(ddl);
    build->stored_text = true;
    TRY(sql_bind(build, &catalog, script.statements[0], &inner->bound, ddl->error));
    return sql_inner_run(ddl->context, inner, ddl->error);
}

/* Runs as the owner, whose functions must not get the privileges of whoever refreshes. Alone, it
 * does not validate its reads: a view of a busy table is out of date when it commits anyway. */
static enum status run(struct ddl *ddl, const struct sql_table *view, const char *text,
                       bool is_emptied, uint64_t *rows) {
    struct sql_context *context = ddl->context;
    struct refresh refresh = {ddl, view};
    struct sql_refreshing refreshing = {context->refreshing, is_emptied ? view->object.id : 0};
    struct sql_inner inner = {.arena = ddl->arena,
                              .checks_privileges = true,
                              .role = sql_acl_owner(&view->object.acl),
                              .restricted = true,
                              .unvalidated = true};
    context->refreshing = &refreshing;
    context->frame.loose_reads = ddl->alone;
    enum status status = bind_and_run(&refresh, text, &inner);
    context->frame.loose_reads = false;
    context->refreshing = refreshing.outer;
    if (status != STATUS_OK) ddl->error->position = 0;
    *rows = inner.rows;
    return status;
}

enum status ddl_populate(struct ddl *ddl, const struct sql_table *view, uint64_t *rows) {
    return alter_say_of_old(ddl->error,
                            run(ddl, view, "INSERT INTO stored TABLE query", true, rows));
}

/* ---- CONCURRENTLY ---------------------------------------------------------------------------- */

/* Rows are compared as arrays of texts, which tells 1.0 from 1.00, matches NULLs, and works for
 * types without equality. A cast to text would drop the trailing blanks of a bpchar. Equal rows are
 * numbered. Reading `gone` makes the DELETE run first. */
static const char *difference_text(struct arena *arena, const struct sql_table *view) {
    const char *names = "c1", *texts = "format('%L', c1)";
    for (uint32_t i = 2; i < view->column_count; i++) {
        names = arena_printf(arena, "%s, c%u", names, i);
        texts = arena_printf(arena, "%s, format('%%L', c%u)", texts, i);
    }
    const char *image = arena_printf(
        arena, "ARRAY[%s] AS image, row_number() OVER (PARTITION BY ARRAY[%s]) AS n", texts, texts);
    return arena_printf(
        arena,
        "WITH fresh AS MATERIALIZED (SELECT *, %s FROM query q(%s)), "
        "stale AS MATERIALIZED (SELECT ctid AS id, %s FROM stored s(%s)), "
        "gone AS (DELETE FROM stored WHERE ctid IN (SELECT id FROM stale s WHERE NOT EXISTS "
        "(SELECT FROM fresh f WHERE f.image = s.image AND f.n = s.n)) RETURNING 1) "
        "INSERT INTO stored SELECT %s FROM fresh f WHERE (SELECT count(*) FROM gone) >= 0 AND "
        "NOT EXISTS (SELECT FROM stale s WHERE f.image = s.image AND f.n = s.n)",
        image, names, image, names, names);
}

static bool has_plain_unique_index(const struct sql_table *view) {
    for (uint32_t i = 1; i < view->index_count; i++) {
        const struct sql_index *index = &view->indexes[i];
        bool plain = index->unique && index->state == SQL_PUBLIC && index->predicate == NULL;
        for (uint32_t c = 0; c < index->column_count; c++)
            plain &= index->columns[c].expression == NULL;
        if (plain) return true;
    }
    return false;
}

static enum status write_difference(struct ddl *ddl, const struct sql_table *view) {
    uint64_t rows;
    enum status status = run(ddl, view, difference_text(ddl->arena, view), false, &rows);
    if (status != STATUS_OK && strcmp(ddl->error->sqlstate, SQLSTATE_PROGRAM_LIMIT_EXCEEDED) == 0)
        sql_error_hint(ddl->error, "Without CONCURRENTLY, a refresh can write any number of rows.");
    return status;
}

/* The unique index is not needed here. Requiring it keeps schemas portable to PostgreSQL. */
static enum status check_concurrently(struct ddl *ddl, const struct sql_table *view) {
    if (view->unpopulated)
        return sql_error_set(
            ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "CONCURRENTLY cannot be used when the materialized view is not populated");
    if (ddl->statement->refresh->no_data)
        return sql_error_set(ddl->error, SQLSTATE_SYNTAX_ERROR,
                             "CONCURRENTLY and WITH NO DATA options cannot be used together");
    if (!has_plain_unique_index(view)) {
        (void)sql_error_set(ddl->error, "55000",
                            "cannot refresh materialized view \"%s.%s\" concurrently",
                            view->object.schema, view->object.name);
        sql_error_hint(ddl->error, "Create a unique index with no WHERE clause on one or more "
                                   "columns of the materialized view.");
        return STATUS_INVALID;
    }
    return STATUS_OK;
}

/* ---- the statement --------------------------------------------------------------------------- */

enum status ddl_refresh(struct ddl *ddl) {
    const struct ast_refresh *statement = ddl->statement->refresh;
    const struct sql_table *view;
    uint64_t rows;
    TRY(ddl_find_relation(ddl, &statement->relation, &view));
    if (!sql_has_rows(&view->object))
        return ddl_refuse_kind(ddl, view->object.name, AST_MATERIALIZED_VIEW);
    if (view->object.kind != AST_MATERIALIZED_VIEW)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "\"%s\" is not a materialized view", view->object.name);
    /* Even alone it excludes other refreshes, on all nodes: they would add the same rows. */
    TRY(sql_lock_for_change(ddl->context, view,
                            statement->concurrently ? AST_LOCK_EXCLUSIVE
                                                    : AST_LOCK_ACCESS_EXCLUSIVE,
                            false, ddl->error));
    TRY(ddl_refuse_use(ddl, &view->object, "REFRESH MATERIALIZED VIEW"));
    if (statement->concurrently) TRY(check_concurrently(ddl, view));
    /* With extra_float_digits below 1, different floats can have the same text. */
    if (statement->concurrently && !ddl->context->clock.rounds_floats)
        return write_difference(ddl, view);
    struct sql_table changed = *view;
    changed.unpopulated = statement->no_data;
    TRY(sql_catalog_new_storage(ddl->catalog, &changed, ddl->error));
    return statement->no_data ? STATUS_OK : ddl_populate(ddl, view, &rows);
}
