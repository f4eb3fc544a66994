/* sql_prepare.c - prepared statements: a text's tree, and its binding to the catalog as a
 * transaction sees it.
 *
 * The tree is made once. The binding (types, plan) is made again whenever the catalog or the
 * search path has changed, which a client notices only if the result would have other columns than
 * it was told. */
#include "sql_prepare.h"

#include <string.h>

#include "codec.h"
#include "mem.h"
#include "sql_access.h"
#include "sql_catalog_expiry.h"
#include "sql_catalog_store.h"
#include "sql_client_text.h"
#include "sql_database.h"
#include "sql_ddl_object.h"
#include "sql_domain.h"
#include "sql_gather.h"
#include "sql_history.h"
#include "sql_parser.h"
#include "sql_portal.h"
#include "sql_row_version.h"
#include "sql_session_internal.h"
#include "sql_statement.h"
#include "sql_system.h"
#include "sql_transaction.h"
#include "txn_history.h"

/* ---- binding --------------------------------------------------------------------------------- */

static enum status declare_parameters(const struct sql_session *session,
                                      struct sql_prepared *prepared, struct sql_error *error) {
    struct sql_build *build = &prepared->build;
    uint32_t count = prepared->simple ? 0 : prepared->statement->param_count;
    if (prepared->type_count > count) count = prepared->type_count;
    const struct sql_clock *clock = prepared->inputs.clock;
    *build = (struct sql_build){
        .arena = &prepared->arena,
        .clock = clock ? clock : &session->context.clock,
        .locale = session->context.catalog.locale,
        .answers = sql_server_answers(session->context.server),
        .row_versions = sql_row_versions_enabled(session->context.server->options.features),
        .below_level_10 =
            !feature_enabled(session->context.server->options.features, FEATURE_LEVEL_10),
        .objects = &session->context.objects,
        .expansions = prepared->expansions,
        .variables = prepared->variables,
        .param_count = count,
        .params_fixed = prepared->simple};
    build->param_types = ARENA_ARRAY(&prepared->arena, enum sql_type, (size_t)count + 1);
    for (uint32_t i = 0; i < count; i++) {
        build->param_types[i] = SQL_UNKNOWN;
        if (i >= prepared->type_count || prepared->type_oids[i] == 0) continue;
        if (!sql_type_by_oid(prepared->type_oids[i], &build->param_types[i]))
            return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                                 "type with OID %u does not exist", prepared->type_oids[i]);
    }
    return STATUS_OK;
}

static void take_columns(struct sql_prepared *prepared, const struct bound_statement *bound) {
    uint32_t count = 0;
    const struct bound_column *columns = bound_statement_columns(&prepared->arena, bound, &count);
    prepared->columns = ARENA_ARRAY(&prepared->arena, struct sql_result_column, (size_t)count + 1);
    prepared->column_count = count;
    for (uint32_t i = 0; i < count; i++) {
        prepared->columns[i] = (struct sql_result_column){.name = columns[i].name,
                                                          .type = columns[i].type,
                                                          .table_id = columns[i].table_id,
                                                          .column_id = columns[i].column_id,
                                                          .collation = columns[i].collation,
                                                          .domain = columns[i].domain,
                                                          .is_record = columns[i].is_record};
    }
}

/* Is it a FETCH or an EXECUTE, whose columns are those of the cursor or statement that it names? */
static bool borrows_columns(const struct ast_statement *statement) {
    return statement->kind == AST_FETCH ||
           (statement->kind == AST_EXECUTE && statement->named->explain == NULL);
}

/* Copies those columns, because their owner may be gone sooner. A missing one has none. */
static void copy_columns(struct sql_session *session, struct sql_prepared *prepared,
                         struct arena *arena) {
    const char *name = prepared->statement->named->name;
    const struct sql_prepared *from = NULL;
    if (prepared->statement->kind == AST_EXECUTE) {
        from = sql_session_prepared(session, name);
    } else {
        const struct sql_portal *cursor = sql_session_portal(session, name);
        if (cursor != NULL) from = cursor->prepared;
    }
    size_t count = 0;
    const struct sql_result_column *columns = from ? sql_prepared_columns(from, &count) : NULL;
    prepared->forwards_rows = from != NULL && sql_prepared_returns_rows(from);
    prepared->columns = ARENA_ARRAY(arena, struct sql_result_column, count + 1);
    prepared->column_count = count;
    for (size_t i = 0; i < count; i++) {
        prepared->columns[i] = columns[i];
        prepared->columns[i].name = arena_strdup(arena, columns[i].name);
    }
}

struct sql_prepared *sql_prepared_for_portal(struct sql_session *session,
                                             struct sql_prepared *prepared, struct arena *arena) {
    if (prepared->statement == NULL || !borrows_columns(prepared->statement)) {
        prepared->references++;
        return prepared;
    }
    struct sql_prepared *fork = sql_prepared_fork(prepared);
    copy_columns(session, fork, arena);
    fork->told = fork->columns;
    fork->told_count = fork->column_count;
    return fork;
}

void sql_describe_texts(struct sql_prepared *prepared, const char *const *names) {
    size_t count = 0;
    while (names[count] != NULL)
        count++;
    prepared->columns = ARENA_ARRAY(&prepared->arena, struct sql_result_column, count);
    prepared->column_count = count;
    for (size_t i = 0; i < count; i++)
        prepared->columns[i] =
            (struct sql_result_column){.name = names[i], .type = SQL_TYPED(SQL_TEXT)};
}

static enum status refuse_system(const struct sql_table *table, struct sql_error *error) {
    if (!sql_system_is(&table->object)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                         "permission denied: \"%s\" is a system catalog", table->object.name);
}

static bool is_pinned(const struct sql_catalog_pins *pins, const struct sql_catalog_entry *entry) {
    for (size_t i = 0; i < pins->count; i++)
        if (pins->entries[i] == entry) return true;
    return false;
}

/* The generic plan has been authorized, so a custom plan must use the very same objects. */
static enum status substitute_values(struct sql_prepared *custom, struct sql_error *error) {
    for (size_t i = 0; i < custom->pins.count; i++)
        if (!is_pinned(&custom->origin->pins, custom->pins.entries[i]))
            return sql_error_from_status(error, STATUS_UNSUPPORTED);
    return sql_build_substitute_params(&custom->build, custom->values, error);
}

static enum status bind_names(struct sql_session *session, struct sql_prepared *prepared,
                              const struct ast_statement *statement, struct sql_error *error) {
    struct sql_catalog catalog = {.context = &session->context,
                                  .find_table = sql_system_find_table};
    session->context.catalog.pins = &prepared->pins;
    prepared->build.for_client = prepared->expansions == NULL;
    enum status status = sql_bind_param_domains(&prepared->build, error);
    if (status == STATUS_OK)
        status = sql_bind(&prepared->build, &catalog, statement, &prepared->bound, error);
    if (status == STATUS_OK && prepared->values) status = substitute_values(prepared, error);
    session->context.catalog.pins = NULL;
    TRY(status);
    take_columns(prepared, prepared->bound);
    return STATUS_OK;
}

static enum status bind_planned(struct sql_session *session, struct sql_prepared *prepared,
                                const struct ast_statement *statement, struct sql_error *error) {
    TRY(bind_names(session, prepared, statement, error));
    if (prepared->for_cursor) prepared->bound->select->for_cursor = true;
    /* The statements of foreign keys and schema changes always use their indexes. */
    if (!session->context.frame.runs_inner)
        prepared->bound->switches_off = session->context.switches_off;
    TRY(sql_plan_statement(&prepared->arena, prepared->bound, &prepared->plan, error));
    prepared->plan = sql_gather(&prepared->arena, prepared->bound, prepared->plan);
    const struct sql_plan *plan = prepared->plan;
    for (uint32_t i = 0; i < prepared->bound->write_count; i++)
        TRY(refuse_system(prepared->bound->writes[i]->shared.first->write.table, error));
    return sql_plan_writes(plan->kind) ? refuse_system(plan->write.table, error) : STATUS_OK;
}

enum status sql_describe_plan(struct sql_session *session, struct sql_prepared *prepared,
                              struct sql_error *error) {
    return bind_planned(session, prepared, prepared->statement, error);
}

enum status sql_describe_as(struct sql_session *session, struct sql_prepared *prepared,
                            const struct ast_statement *query, struct sql_error *error) {
    return bind_planned(session, prepared, query, error);
}

enum status sql_describe_copy(struct sql_session *session, struct sql_prepared *prepared,
                              struct sql_error *error) {
    TRY(bind_planned(session, prepared, prepared->statement, error));
    prepared->column_count = 0; /* its rows are no result */
    return STATUS_OK;
}

static void describe_explanation(struct sql_prepared *prepared, const struct ast_explain *explain) {
    sql_describe_texts(prepared, (const char *[]){"QUERY PLAN", NULL});
    if (explain->json) prepared->columns[0].type = SQL_TYPED(SQL_JSON);
}

enum status sql_describe_explain(struct sql_session *session, struct sql_prepared *prepared,
                                 struct sql_error *error) {
    TRY(bind_planned(session, prepared, prepared->statement->explain->statement, error));
    describe_explanation(prepared, prepared->statement->explain);
    return STATUS_OK;
}

enum status sql_describe_index(struct sql_session *session, struct sql_prepared *prepared,
                               struct sql_error *error) {
    struct sql_context *context = &session->context;
    struct sql_definition_scope definition = {.arena = &prepared->arena};
    struct sql_definition_scope *outer = context->catalog.definition;
    struct ddl ddl = {.context = context, .arena = &prepared->arena};
    prepared->build.objects = ddl_build(&ddl)->objects; /* which lists overloads afresh */
    context->catalog.definition = &definition;
    enum status status = bind_names(session, prepared, prepared->statement, error);
    context->catalog.definition = outer;
    TRY(status);
    return refuse_system(prepared->bound->create_index->table, error);
}

/* Only to infer the types of its parameters; the cursor gets a plan of its own. */
enum status sql_describe_declare(struct sql_session *session, struct sql_prepared *prepared,
                                 struct sql_error *error) {
    if (prepared->build.param_count == 0) return STATUS_OK;
    TRY(bind_planned(session, prepared, prepared->statement->named->statement, error));
    prepared->plan = NULL;
    prepared->column_count = 0;
    return STATUS_OK;
}

enum status sql_describe_execute(struct sql_session *session, struct sql_prepared *prepared,
                                 struct sql_error *error) {
    const struct ast_named *named = prepared->statement->named;
    (void)error;
    if (named->explain)
        describe_explanation(prepared, named->explain);
    else
        copy_columns(session, prepared, &prepared->arena);
    return STATUS_OK;
}

enum status sql_describe_fetch(struct sql_session *session, struct sql_prepared *prepared,
                               struct sql_error *error) {
    (void)error;
    copy_columns(session, prepared, &prepared->arena);
    return STATUS_OK;
}

static enum status bind_statement(struct sql_session *session, struct sql_prepared *prepared,
                                  struct sql_error *error) {
    const struct sql_statement_kind *kind = sql_statement_kind(prepared->statement);
    TRY(declare_parameters(session, prepared, error));
    TRY(sql_history_bind(prepared, error));
    if (kind->columns) sql_describe_texts(prepared, kind->columns);
    return kind->describe ? kind->describe(session, prepared, error) : STATUS_OK;
}

/* ---- binding again --------------------------------------------------------------------------- */

/* What a client was told by the first binding; it outlives the later ones. */
static void remember(struct sql_prepared *prepared) {
    struct arena *arena = &prepared->syntax;
    prepared->told_count = prepared->column_count;
    prepared->told = ARENA_ARRAY(arena, struct sql_result_column, prepared->told_count + 1);
    for (size_t i = 0; i < prepared->told_count; i++) {
        prepared->told[i] = prepared->columns[i];
        prepared->told[i].name = arena_strdup(arena, prepared->columns[i].name);
    }
    /* Values are read as these types before a later binding could choose others. */
    uint32_t *oids = ARENA_ARRAY(arena, uint32_t, prepared->build.param_count + 1);
    const uint32_t *domains = prepared->build.param_domains;
    for (uint32_t i = 0; i < prepared->build.param_count; i++)
        oids[i] = sql_declared_oid(sql_type_oid(prepared->build.param_types[i]),
                                   domains ? domains[i] : 0);
    prepared->type_oids = oids;
    prepared->type_count = prepared->build.param_count;
}

static bool still_true(const struct sql_prepared *prepared) {
    /* If the cursor or statement is gone, the execution reports that. */
    if (borrows_columns(prepared->statement) && !prepared->forwards_rows) return true;
    if (prepared->column_count != prepared->told_count) return false;
    for (size_t i = 0; i < prepared->told_count; i++) {
        const struct sql_result_column *now = &prepared->columns[i];
        const struct sql_result_column *told = &prepared->told[i];
        bool same = now->type.type == told->type.type && now->type.typmod == told->type.typmod &&
                    strcmp(now->name, told->name) == 0;
        if (!same) return false;
    }
    return true;
}

static void unbind(struct sql_prepared *prepared) {
    prepared->bound_for_all = false;
    sql_catalog_pins_release(&prepared->pins);
    arena_reset(&prepared->arena);
    prepared->plan = NULL;
    prepared->bound = NULL;
    prepared->inputs = (struct sql_binding_inputs){0};
    prepared->columns = NULL;
    prepared->column_count = 0;
}

/* The statement may name a column, say, that was added after the transaction's snapshot. */
static enum status bind_or_catch_up(struct sql_session *session, struct sql_prepared *prepared,
                                    struct sql_error *error) {
    enum status status = bind_statement(session, prepared, error);
    bool moved = false;
    if (status == STATUS_INVALID)
        TRY(sql_catalog_view_catch_up(&session->context.catalog, &prepared->pins, &moved, error));
    if (!moved) return status;
    unbind(prepared);
    *error = (struct sql_error){0};
    return bind_statement(session, prepared, error);
}

/* Suspended portals still need the plan, so they take it over. */
static void leave_to_portals(struct sql_session *session, struct sql_prepared *prepared) {
    struct sql_prepared *detached = NULL;
    if (prepared->bound == NULL) return;
    for (struct sql_portal *portal = session->portals; portal != NULL; portal = portal->next) {
        if (portal->prepared != prepared || portal->run == NULL) continue;
        if (detached != NULL) detached->references++;
        portal->prepared = detached = detached ? detached : sql_prepared_detach(prepared);
        sql_prepared_release(prepared);
    }
}

static uint64_t globals_version(const struct sql_context *context) {
    return context->identity.globals ? context->identity.globals->version : 0;
}

/* Would the statement's calls and names be bound as they were? */
static bool is_bound_for(const struct sql_prepared *prepared, const struct sql_context *context) {
    const struct sql_build *build = &prepared->build;
    if (build->only_for_role != 0 && build->only_for_role != context->identity.role) return false;
    if (build->needs_usage && (prepared->role != context->identity.role ||
                               prepared->globals_version != globals_version(context)))
        return false;
    if (build->reads_settings &&
        prepared->changed_settings != sql_changed_settings(&context->clock))
        return false;
    return build->answers == sql_server_answers(context->server) &&
           build->row_versions == sql_row_versions_enabled(context->server->options.features);
}

static void note_inputs(struct sql_prepared *prepared, const struct sql_clock *now) {
    prepared->inputs = (struct sql_binding_inputs){prepared->type_oids, prepared->type_count, NULL};
    if (!prepared->build.has_moment) return;
    struct sql_clock *clock = arena_dup(&prepared->arena, now, sizeof(*now));
    if (now->zone) clock->zone = arena_dup(&prepared->arena, now->zone, sizeof(*now->zone));
    prepared->inputs.clock = clock;
}

enum status sql_prepared_bind(struct sql_session *session, struct sql_prepared *prepared,
                              struct sql_error *error) {
    struct sql_context *context = &session->context;
    if (prepared->statement == NULL) return STATUS_OK;
    TRY(sql_session_resolve(session, prepared->statement, error));
    sql_transaction(context);
    /* Some indexes serve only the default styles. A historical read has its own plan, because one
     * of the present may depend on a poll, which needs a quorum. */
    uint64_t settings_hash = context->path.hash + sql_has_default_styles(&context->clock) +
                             2 * (uint64_t)txn_is_historical(context->txn) +
                             4 * (uint64_t)context->switches_off;
    if (prepared->pins.missed == SQL_SCOPE_CLUSTER && prepared->settings_hash == settings_hash)
        TRY(sql_catalog_poll(context->server, &context->request, SQL_GLOBALS_MAX_AGE_NS, error));
    if (prepared->bound_for_all && prepared->settings_hash == settings_hash &&
        is_bound_for(prepared, context) &&
        sql_catalog_view_reuse(&context->catalog, &prepared->pins))
        return STATUS_OK;
    leave_to_portals(session, prepared);
    unbind(prepared);
    prepared->settings_hash = settings_hash;
    prepared->changed_settings = sql_changed_settings(&context->clock);
    prepared->role = context->identity.role;
    prepared->globals_version = globals_version(context);
    TRY(bind_or_catch_up(session, prepared, error));
    note_inputs(prepared, &context->clock);
    if (prepared->told == NULL || prepared->describes_anew) {
        remember(prepared);
    } else if (!still_true(prepared)) {
        (void)sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "cached plan must not change result type");
        return sql_error_routine(error, "RevalidateCachedQuery");
    }
    prepared->bound_for_all =
        !context->catalog.changed && !sql_statement_is(prepared->statement, SQL_REBINDS);
    return STATUS_OK;
}

enum status sql_prepared_bind_custom(struct sql_session *session, struct sql_prepared *generic,
                                     const struct sql_datum *values, struct sql_prepared **out,
                                     struct sql_error *error) {
    struct sql_prepared *custom = sql_prepared_fork(generic);
    custom->type_oids = generic->inputs.type_oids;
    custom->type_count = generic->inputs.type_count;
    custom->values = values;
    enum status status = bind_statement(session, custom, error);
    if (status != STATUS_OK) sql_prepared_release(custom);
    *out = status == STATUS_OK ? custom : NULL;
    return status;
}

/* ---- the session's list ---------------------------------------------------------------------- */

static uint64_t hash_of_name(const char *name) { return checksum64(slice_of_string(name), 0); }

/* Every Bind looks one up. The hashes lie side by side, so no other statement is touched. */
static struct sql_prepared_entry *find_entry(const struct sql_session *session, const char *name) {
    uint64_t hash = hash_of_name(name);
    for (unsigned i = 0; i < session->prepared_count; i++) {
        struct sql_prepared_entry *entry = &session->prepared[i];
        if (entry->name_hash == hash && strcmp(entry->prepared->name, name) == 0) return entry;
    }
    return NULL;
}

struct sql_prepared *sql_session_prepared(struct sql_session *session, const char *name) {
    struct sql_prepared_entry *entry = find_entry(session, name);
    return entry ? entry->prepared : NULL;
}

void sql_prepared_add(struct sql_session *session, struct sql_prepared *prepared) {
    size_t size_bytes = (session->prepared_count + 1) * sizeof(*session->prepared);
    session->prepared = mem_realloc(session->prepared, size_bytes);
    session->prepared[session->prepared_count++] =
        (struct sql_prepared_entry){hash_of_name(prepared->name), prepared};
}

void sql_session_close_prepared(struct sql_session *session, const char *name) {
    struct sql_prepared_entry *entry = find_entry(session, name);
    if (!entry) return;
    sql_prepared_release(entry->prepared);
    *entry = session->prepared[--session->prepared_count];
}

void sql_prepared_close_all(struct sql_session *session) {
    while (session->prepared_count > 0)
        sql_prepared_release(session->prepared[--session->prepared_count].prepared);
    mem_free(session->prepared);
    session->prepared = NULL;
}

enum status sql_session_parse(struct sql_session *session, struct arena *arena, struct slice text,
                              struct ast_script *out, struct sql_error *error) {
    *out = (struct ast_script){0};
    TRY(sql_client_text_normalize(&session->context, arena, &text, error));
    struct sql_grammar plugins = {sql_plugins_parse, session->context.server};
    enum status status = sql_parse_with(plugins, arena, text, out, error);
    for (size_t i = 0; i < out->notice_count; i++)
        sql_notice(&session->context, SQL_NOTICE, "42622", out->notices[i]);
    for (size_t i = 0; i < out->databases.count && status == STATUS_OK; i++)
        status = sql_database_check_qualifier(&session->context, out->databases.items[i], error);
    if (status != STATUS_OK || !out->has_unicode_string) return status;
    /* The client may take a backslash before a quote for an escape, and see the string go on. */
    if (session->context.client_text.backslash_escapes)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "U&'...' is unsafe while standard_conforming_strings is off");
    return STATUS_OK;
}

static enum status parse_one(struct sql_session *session, struct sql_prepared *prepared,
                             struct slice text, struct sql_error *error) {
    struct ast_script script;
    text = arena_dup_slice(&prepared->syntax, text);
    prepared->source = text;
    prepared->created_us = session->context.clock.statement_us;
    TRY(sql_session_parse(session, &prepared->syntax, text, &script, error));
    if (script.count > 1) {
        return sql_error_set(error, SQLSTATE_SYNTAX_ERROR,
                             "cannot insert multiple commands into a prepared statement");
    }
    prepared->statement = script.count == 0 ? NULL : script.statements[0];
    return STATUS_OK;
}

static void declare_types(struct sql_prepared *prepared, const uint32_t *type_oids, size_t count) {
    uint32_t *declared = arena_dup(&prepared->syntax, type_oids, count * sizeof *type_oids);
    for (size_t i = 0; i < count; i++) {
        if (declared[i] == sql_type_oid(SQL_UNKNOWN)) declared[i] = 0;
    }
    prepared->type_oids = declared;
    prepared->type_count = (uint32_t)count;
}

/* A named statement keeps its column and parameter types for good, so they must not come from an
 * outdated cache. The unnamed one trusts the cache: execution checks it. */
static enum status bind_current(struct sql_session *session, struct sql_prepared *prepared,
                                struct sql_error *error) {
    const uint32_t *declared = prepared->type_oids;
    uint32_t declared_count = prepared->type_count;
    bool outdated = false;
    TRY(sql_prepared_bind(session, prepared, error));
    if (prepared->name[0] != '\0')
        TRY(sql_catalog_view_verify(&session->context.catalog, &prepared->pins, &outdated, error));
    if (!outdated) return STATUS_OK;
    unbind(prepared);
    prepared->told = NULL;
    prepared->type_oids = declared;
    prepared->type_count = declared_count;
    txn_read_at(session->context.txn, 0);
    return sql_prepared_bind(session, prepared, error);
}

static enum status bind_first(struct sql_session *session, struct sql_prepared *prepared,
                              struct sql_error *error) {
    struct sql_context *context = &session->context;
    bool borrowed = context->txn != NULL;
    bool control =
        prepared->statement != NULL && sql_statement_is(prepared->statement, SQL_CONTROL);
    if (prepared->statement == NULL || control) return STATUS_OK;
    if (context->state == TRANSACTION_FAILED) return sql_refuse_failed(error);
    struct sql_execution_request request = {.prepared = prepared, .memory = &prepared->memory};
    TRY(sql_history_enter(session, &request, error));
    if (context->txn) txn_read_at(context->txn, 0); /* not the snapshot of the last statement */
    TRY(sql_access_find_user_schema(context, error));
    enum status status = bind_current(session, prepared, error);
    status = sql_statement_confirm(context, status, error);
    if (status == STATUS_CONFLICT && sql_retry_way_here(&context->retry) == SQL_RETRY_REPEAT) {
        sql_transaction_restart(session); /* the cache was out of date */
        status = sql_prepared_bind(session, prepared, error);
    } else if (status == STATUS_CONFLICT && sql_catalog_view_resume(&context->catalog)) {
        status = sql_prepared_bind(session, prepared, error);
    }
    if (!borrowed && context->state == TRANSACTION_IDLE) sql_transaction_discard(session);
    return status;
}

enum status sql_prepared_check_name(struct sql_session *session, const char *name,
                                    struct sql_error *error) {
    if (name[0] == '\0') return STATUS_OK;
    if (sql_session_prepared(session, name) != NULL) {
        return sql_error_set(error, SQLSTATE_DUPLICATE_PREPARED_STATEMENT,
                             "prepared statement \"%s\" already exists", name);
    }
    if (session->prepared_count < SQL_PREPARED_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "a session can have at most %d prepared statements", SQL_PREPARED_MAX);
}

enum status sql_session_prepare(struct sql_session *session, const char *name, struct slice text,
                                const uint32_t *type_oids, size_t type_count,
                                struct sql_prepared **out, struct sql_error *error) {
    enum status status = sql_prepared_check_name(session, name, error);
    if (status != STATUS_OK) {
        sql_transaction_fail(session);
        return status;
    }
    if (name[0] == '\0') sql_session_close_prepared(session, name); /* even if the new one fails */
    struct sql_prepared *prepared =
        sql_prepared_new(&session->context, &session->context.memory, name);
    declare_types(prepared, type_oids, type_count);
    sql_statement_begin(session);
    status = parse_one(session, prepared, text, error);
    if (status == STATUS_OK) status = bind_first(session, prepared, error);
    status = sql_statement_end(session, status, error);
    if (status != STATUS_OK) {
        sql_prepared_release(prepared);
        sql_transaction_fail(session);
        return status;
    }
    sql_prepared_add(session, prepared);
    *out = prepared;
    return STATUS_OK;
}

/* ---- looking --------------------------------------------------------------------------------- */

size_t sql_prepared_parameter_count(const struct sql_prepared *prepared) {
    return prepared->statement == NULL ? 0 : prepared->build.param_count;
}

struct sql_typed sql_prepared_parameter(const struct sql_prepared *prepared, size_t i) {
    return SQL_TYPED(prepared->build.param_types[i]);
}

bool sql_prepared_returns_rows(const struct sql_prepared *prepared) {
    size_t count;
    (void)sql_prepared_columns(prepared, &count);
    return count > 0 || prepared->forwards_rows ||
           (prepared->statement != NULL && prepared->statement->kind == AST_SELECT);
}

const struct sql_result_column *sql_prepared_columns(const struct sql_prepared *prepared,
                                                     size_t *count) {
    /* After a binding has failed, the next one that succeeds has the columns of the first. */
    bool has_failed = !prepared->bound_for_all && prepared->told && !still_true(prepared);
    *count = has_failed ? prepared->told_count : prepared->column_count;
    return has_failed ? prepared->told : prepared->columns;
}
