/* sql_ddl_as.c - tables and views made from queries: CREATE [MATERIALIZED] VIEW, CREATE TABLE
 * AS. */
#include <stdio.h>

#include "feature_level.h"
#include "sql_access.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_ddl_global.h"
#include "sql_inner.h"
#include "sql_lexer.h"
#include "sql_parser.h"
#include "sql_placement.h"
#include "sql_system.h"

/* ---- what the query yields ------------------------------------------------------------------- */

static enum status name_columns(struct ddl *ddl, const struct ast_create_as *create,
                                const struct sql_table *table, struct sql_table_column *columns) {
    uint32_t count = table->column_count - 1;
    if (create->columns.count > count) {
        return sql_error_set(ddl->error, SQLSTATE_SYNTAX_ERROR,
                             create->kind == AST_VIEW
                                 ? "CREATE VIEW specifies more column names than columns"
                                 : "too many column names were specified");
    }
    for (uint32_t i = 0; i < count; i++) {
        if (i < create->columns.count) columns[i].name = create->columns.items[i];
        if (sql_has_rows(&table->object)) TRY(sql_check_column_name(columns[i].name, ddl->error));
        for (uint32_t j = 0; j < i; j++) {
            if (strcmp(columns[i].name, columns[j].name) != 0) continue;
            return sql_error_set(ddl->error, SQLSTATE_DUPLICATE_COLUMN,
                                 "column \"%s\" specified more than once", columns[i].name);
        }
    }
    return STATUS_OK;
}

static enum status check_collations(struct ddl *ddl, const struct sql_prepared *prepared) {
    for (size_t i = 0; i < prepared->column_count; i++) {
        if (prepared->columns[i].collation != SQL_COLLATION_CONFLICT) continue;
        (void)sql_error_set(ddl->error, "42P22", "no collation was derived for column \"%s\"",
                            prepared->columns[i].name);
        sql_error_hint(ddl->error, "Use the COLLATE clause to set the collation explicitly.");
        return STATUS_INVALID;
    }
    return STATUS_OK;
}

static void take_columns(struct ddl *ddl, const struct sql_prepared *prepared,
                         struct sql_table *table, struct sql_table_column **out) {
    uint32_t count = (uint32_t)prepared->column_count;
    struct sql_table_column *columns =
        ARENA_ARRAY(ddl->arena, struct sql_table_column, (size_t)count + 1);
    uint32_t *key = ARENA_ARRAY(ddl->arena, uint32_t, 1);
    for (uint32_t i = 0; i < count; i++) {
        columns[i].id = i + 1;
        columns[i].name = arena_strdup(ddl->arena, prepared->columns[i].name);
        columns[i].type = prepared->columns[i].type;
        columns[i].collation = prepared->columns[i].collation;
        columns[i].domain = prepared->columns[i].domain;
    }
    columns[count] = (struct sql_table_column){.id = count + 1,
                                               .name = SQL_ROWID_NAME,
                                               .type = SQL_TYPED(SQL_INT8),
                                               .not_null = true,
                                               .hidden = true};
    key[0] = count;
    table->columns = *out = columns;
    table->column_count = count + 1;
    table->key = key;
    table->key_count = 1;
    table->next_column_id = count + 2;
    table->next_index_id = SQL_PRIMARY_INDEX_ID + 1;
}

/* nextval('s') is stored as nextval('public.s'), so that it does not depend on the search path. */
static enum status qualify_object_name(struct ddl *ddl, const struct sql_mention *literal,
                                       struct sql_expansions *expansions) {
    static const char *const empty_path[] = {NULL};
    const char *const *path = ddl->catalog->path;
    struct sql_eval_context eval = {.arena = ddl->arena, .objects = &ddl->context->objects};
    struct sql_datum name;
    if (literal->value.type == SQL_REGPROC && literal->id != 0) { /* its name finds only slot 1 */
        const struct sql_object *object;
        enum status found = sql_catalog_read_object(ddl->catalog->txn, literal->id, ddl->arena,
                                                    &object, ddl->error);
        if (found != STATUS_NOT_FOUND) TRY(found);
        const RoutineDescriptor *function = found == STATUS_OK ? sql_object_routine(object) : NULL;
        if (function && function->slot != 0)
            return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "storing the OID of an overloaded function is not supported");
    }
    ddl->catalog->path = empty_path;
    enum status status = sql_cast_datum(&eval, &literal->value, SQL_TYPED(SQL_TEXT),
                                        SQL_CAST_EXPLICIT, &name, ddl->error);
    ddl->catalog->path = path;
    TRY(status);
    const char *quoted = sql_quote_literal(ddl->arena, name.text);
    sql_expansions_add(ddl->arena, expansions,
                       (struct sql_expansion){literal->position, 1, quoted, false});
    return STATUS_OK;
}

enum status ddl_write_out(struct ddl *ddl, const char *query, struct sql_expansions *expansions,
                          const char **out) {
    for (size_t i = 0; i < expansions->mention_count; i++) {
        const struct sql_mention *mention = &expansions->mentions[i];
        if (mention->kind == SQL_MENTION_LITERAL && !sql_type_enum(mention->value.type))
            TRY(qualify_object_name(ddl, mention, expansions));
    }
    return sql_expand(ddl->arena, slice_of_string(query), expansions, out, ddl->error);
}

/* Binds the query, as it would be if a client asked it. */
static enum status describe_query(struct ddl *ddl, const struct ast_create_as *create,
                                  struct sql_table *table) {
    struct ast_script script;
    bool is_new = create == ddl->statement->create_as;
    bool keeps_query = create->kind != AST_TABLE;
    struct sql_expansions expansions = {.is_stored = is_new && keeps_query, .is_pinned = !is_new};
    struct sql_table_column *columns;
    struct sql_catalog_pins *outer = ddl->catalog->pins;
    struct sql_prepared *prepared = sql_prepared_new(ddl->context, ddl->arena->budget, "");
    prepared->simple = true;
    prepared->expansions = &expansions;
    enum status status =
        sql_parse(&prepared->syntax, slice_of_string(create->query), &script, ddl->error);
    if (status == STATUS_OK) {
        prepared->statement = script.statements[0];
        status = ddl->context->upcalls->query.bind(ddl->context, prepared, ddl->error);
    }
    if (status == STATUS_OK && is_new) {
        status = sql_access_check_query(ddl->context, prepared->bound, false, ddl->error);
    }
    if (status == STATUS_OK && prepared->bound->write_count > 0) {
        status = sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                               "%s must not contain data-modifying statements in WITH",
                               keeps_query ? "views" : "CREATE TABLE AS");
    }
    if (status == STATUS_OK) status = check_collations(ddl, prepared);
    if (status == STATUS_OK) {
        struct sql_catalog_ids uses = {0};
        take_columns(ddl, prepared, table, &columns);
        sql_mentioned_ids(ddl->arena, &expansions, &uses.items, &uses.count);
        table->object.uses = uses.items;
        table->object.use_count = (uint32_t)uses.count;
        status = name_columns(ddl, create, table, columns);
    } else if (ddl->error->position > 0) {
        ddl->error->position += create->query_position - 1;
    }
    if (status == STATUS_OK && keeps_query)
        status = ddl_write_out(ddl, create->query, &expansions, &table->query);
    table->needs_keys = keeps_query && expansions.needs_keys;
    ddl->catalog->pins = outer;
    sql_prepared_release(prepared);
    return status;
}

/* ---- views ----------------------------------------------------------------------------------- */

/* The columns that a view has it keeps: others may have been told of them. */
static enum status check_replaced(struct ddl *ddl, const struct sql_table *old,
                                  const struct sql_table *new_view, bool same_query) {
    if (old->object.kind != AST_VIEW && !same_query) {
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a view",
                             old->object.name);
    }
    if (new_view->column_count < old->column_count) {
        return sql_error_set(ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                             "cannot drop columns from view");
    }
    for (uint32_t i = 0; i + 1 < old->column_count; i++) {
        const struct sql_table_column *was = &old->columns[i];
        const struct sql_table_column *is = &new_view->columns[i];
        if (strcmp(was->name, is->name) != 0) {
            (void)sql_error_set(ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                                "cannot change name of view column \"%s\" to \"%s\"", was->name,
                                is->name);
            sql_error_hint(ddl->error,
                           "Use ALTER VIEW ... RENAME COLUMN ... to change name of view "
                           "column instead.");
            return STATUS_INVALID;
        }
        enum sql_collation had = sql_collation_of(was->type.type, was->collation);
        enum sql_collation has = sql_collation_of(is->type.type, is->collation);
        /* Below feature level 8, a view's column did not take the collation of its COLLATE. */
        if (was->type.type == is->type.type && had != has && was->collation != SQL_COLLATION_NONE) {
            return sql_error_set(
                ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                "cannot change collation of view column \"%s\" from \"%s\" to \"%s\"", was->name,
                sql_collation_name(had).text, sql_collation_name(has).text);
        }
        /* Losing a domain is allowed: PostgreSQL's dumps declare one for more expressions. */
        if (is->domain != 0 && is->domain != was->domain)
            return sql_error_set(ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                                 "cannot change data type of view column \"%s\" to %s", was->name,
                                 sql_build_type_name(ddl_build(ddl), is->domain));
        /* Release 0.3 stored the modifier of a column that the query casts to a type without. */
        bool same_typmod =
            was->type.typmod == is->type.typmod || (same_query && is->type.typmod < 0);
        /* A function's result has its domain, but not the domain's modifier. */
        same_typmod |= was->domain != 0 && (is->domain != 0 || is->type.typmod < 0);
        if (was->type.type == is->type.type && same_typmod) continue;
        return sql_error_set(ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                             "cannot change data type of view column \"%s\" from %s to %s",
                             was->name,
                             sql_type_format(ddl->arena, was->type.type, was->type.typmod),
                             sql_type_format(ddl->arena, is->type.type, is->type.typmod));
    }
    return STATUS_OK;
}

/* To the views above it, the new query is no change, but a new column is. */
static enum status replace_view(struct ddl *ddl, const struct sql_table *old,
                                const struct sql_table *view) {
    struct sql_table narrow = *old;
    struct sql_graph graph;
    narrow.query = view->query;
    TRY(sql_catalog_change_table(ddl->catalog, view, ddl->error));
    if (view->column_count == old->column_count) return STATUS_OK;
    TRY(ddl_read_readers(ddl, &view->object, &graph));
    return ddl_keep_readers(ddl, &graph, &narrow, view, NULL, SQL_EXCLUDE_WRITERS);
}

static enum status create_view(struct ddl *ddl, const struct ast_create_as *create,
                               struct sql_table *view) {
    const struct sql_table *old = NULL;
    struct error lower;
    if (create->security_invoker &&
        feature_require(ddl->context->server->options.features, FEATURE_LEVEL_10,
                        "security_invoker", &lower) != STATUS_OK)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", lower.message);
    view->security_invoker = create->security_invoker;
    view->renames = create->columns.count > 0;
    if (create->replace) {
        struct ast_relation name = {.schema = view->object.schema, .name = view->object.name};
        enum status status = sql_catalog_read_relation(ddl->catalog, &name, true, &old, ddl->error);
        if (status != STATUS_OK && status != STATUS_NOT_FOUND) return status;
    }
    if (old != NULL) {
        if (!sql_roles_include(sql_roles_current(ddl->context), sql_acl_owner(&old->object.acl)))
            return sql_error_set(ddl->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                                 "must be owner of %s %s", sql_kind(old->object.kind)->name,
                                 old->object.name);
        TRY(sql_lock_table(ddl->context, old, AST_LOCK_ACCESS_EXCLUSIVE, ddl->error));
        TRY(check_replaced(ddl, old, view,
                           old->object.kind == AST_VIEW && strcmp(old->query, view->query) == 0));
        struct sql_table_column *columns = (struct sql_table_column *)(uintptr_t)view->columns;
        for (uint32_t i = 0; i < old->column_count; i++)
            columns[i].comment = old->columns[i].comment;
        view->object.comment = old->object.comment;
        view->object.id = old->object.id;
        view->object.database_id = old->object.database_id;
        view->object.locale = old->object.locale;
        view->object.acl = old->object.acl;
        view->object.version = old->object.version;
        return replace_view(ddl, old, view);
    }
    TRY(ddl_require_free(ddl, AST_VIEW, view->object.schema, view->object.name));
    return ddl_create_object(ddl, &view->object);
}

/* A view of something temporary is temporary too. */
static enum status settle_schema(struct ddl *ddl, const struct ast_create_as *create,
                                 struct sql_table *view) {
    for (uint32_t i = 0; i < view->object.use_count; i++) {
        const struct sql_object *used;
        TRY(sql_catalog_view_read_object(ddl->catalog, view->object.uses[i], &used, ddl->error));
        if (create->temporary || !ddl_is_temporary(used)) continue;
        ddl_notice(ddl, "00000", "view \"%s\" will be a temporary view", view->object.name);
        return ddl_choose_schema(ddl, &create->relation, true, &view->object.schema);
    }
    return STATUS_OK;
}

/* The names that a `*` stands for may be ambiguous. */
static enum status check_written_out(struct ddl *ddl, const struct sql_table *view) {
    const char **names = ARENA_ARRAY(ddl->arena, const char *, view->column_count);
    struct ast_create_as again = {
        .kind = AST_TABLE, .query = view->query, .columns = {names, NULL, view->column_count - 1}};
    struct sql_table now = {.object.kind = AST_VIEW};
    for (uint32_t i = 0; i + 1 < view->column_count; i++)
        names[i] = view->columns[i].name;
    TRY(describe_query(ddl, &again, &now));
    return check_replaced(ddl, view, &now, true);
}

static enum status create_materialized(struct ddl *ddl, const struct ast_create_as *create,
                                       struct sql_table *view) {
    bool lasts = !ddl_is_temporary(&view->object);
    uint64_t rows;
    for (uint32_t i = 0; i < view->object.use_count; i++) {
        const struct sql_object *used;
        TRY(sql_catalog_view_read_object(ddl->catalog, view->object.uses[i], &used, ddl->error));
        lasts &= !ddl_is_temporary(used);
    }
    if (!lasts)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "materialized views must not use temporary tables or views");
    view->renames = create->columns.count > 0;
    view->unpopulated = create->no_data;
    TRY(check_written_out(ddl, view));
    TRY(ddl_take_options(ddl, view, create->options));
    TRY(ddl_create_object(ddl, &view->object));
    TRY(sql_placement_check(ddl->catalog->txn, view, ddl->error));
    if (create->no_data) return STATUS_OK;
    TRY(ddl_populate(ddl, view, &rows));
    sql_set_counted_tag(ddl->context, ddl->tag, "SELECT", rows);
    return STATUS_OK;
}

/* ---- tables ---------------------------------------------------------------------------------- */

/* The query is bound before the table exists, because the new name may hide one that it uses. */
static enum status create_table(struct ddl *ddl, const struct ast_create_as *create,
                                struct sql_table *table) {
    struct sql_catalog catalog = {.context = ddl->context, .find_table = sql_system_find_table};
    struct sql_inner inner = {.arena = ddl->arena, .checks_privileges = true, .unvalidated = true};
    const struct sql_table *created;
    struct ast_script script;
    TRY(sql_parse(ddl->arena, slice_of_string(create->query), &script, ddl->error));
    TRY(sql_bind(ddl_build(ddl), &catalog, script.statements[0], &inner.bound, ddl->error));
    table->object.use_count = 0; /* its rows are its own */
    TRY(ddl_take_options(ddl, table, create->options));
    TRY(ddl_set_unlogged(ddl, table, create->unlogged));
    TRY(ddl_create_object(ddl, &table->object));
    TRY(ddl_set_on_commit(ddl, table, create->on_commit));
    TRY(sql_placement_check(ddl->catalog->txn, table, ddl->error));
    if (create->no_data) return STATUS_OK;
    TRY(sql_catalog_view_read_id(ddl->catalog, table->object.id, &created, ddl->error));
    inner.bound->switches_off = ddl->context->switches_off;
    TRY(sql_bind_into(inner.bound, created, ddl->error));
    /* Nobody else can read the new rows yet, so alone it serializes at its snapshot. */
    ddl->context->frame.loose_reads = ddl->alone;
    enum status status = sql_inner_run(ddl->context, &inner, ddl->error);
    ddl->context->frame.loose_reads = false;
    TRY(status);
    sql_set_counted_tag(ddl->context, ddl->tag, "SELECT", inner.rows);
    return STATUS_OK;
}

enum status ddl_create_as(struct ddl *ddl) {
    static const struct sql_index primary = {.id = SQL_PRIMARY_INDEX_ID};
    const struct ast_create_as *create = ddl->statement->create_as;
    struct sql_table table = {.object.kind = create->kind,
                              .object.name = create->relation.name,
                              .indexes = &primary,
                              .index_count = 1};
    bool is_free = true;
    TRY(ddl_choose_schema(ddl, &create->relation, create->temporary, &table.object.schema));
    if (create->kind != AST_VIEW)
        TRY(ddl_check_free(ddl, table.object.schema, table.object.name, create->if_not_exists,
                           &is_free));
    if (!is_free) return STATUS_OK;
    /* A table's query is bound twice, and must not find a cached descriptor only once. */
    if (create->kind != AST_VIEW) ddl->catalog->changed = true;
    TRY(describe_query(ddl, create, &table));
    if (create->kind == AST_MATERIALIZED_VIEW) return create_materialized(ddl, create, &table);
    if (create->kind == AST_VIEW) {
        TRY(settle_schema(ddl, create, &table));
        TRY(check_written_out(ddl, &table));
    }
    return create->kind == AST_VIEW ? create_view(ddl, create, &table)
                                    : create_table(ddl, create, &table);
}
