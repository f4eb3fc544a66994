/* sql_inner.c - see sql_inner.h. */
#include "sql_inner.h"

#include <assert.h>
#include <stdio.h>

#include "sql_access.h"
#include "sql_catalog_store.h"
#include "sql_dml.h"
#include "sql_gather.h"
#include "sql_path.h"
#include "sql_references.h"
#include "sql_row_version.h"
#include "sql_run.h"
#include "sql_shards.h"
#include "sql_system.h"
#include "txn_locks.h"
#include "txn_snapshot.h"

void sql_frame_push(struct sql_context *context, struct sql_statement_frame *outer) {
    *outer = context->frame;
    outer->pins = context->catalog.pins;
    outer->loose_catalog = context->catalog.loose;
    outer->snapshot_was_pinned = txn_snapshot_is_pinned(sql_transaction(context));
    context->frame = (struct sql_statement_frame){.outer = outer};
    context->catalog.pins = NULL;
    context->catalog.loose = false;
}

void sql_frame_pop(struct sql_context *context, const struct sql_statement_frame *outer) {
    struct sql_references *unsettled = context->frame.references;
    assert(context->frame.outer == outer && !context->frame.copy);
    sql_system_forget(context);
    context->frame = *outer;
    context->catalog.pins = outer->pins;
    context->catalog.loose = outer->loose_catalog;
    txn_snapshot_set_pinned(context->txn, outer->snapshot_was_pinned);
    sql_references_add(context, unsettled);
}

static void record_tables(struct txn *txn, const struct bound_statement *bound) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    for (uint32_t i = 0; i < bound->access_count; i++) {
        const struct sql_object *object = bound->accesses[i].object;
        if (!sql_has_rows(object) || sql_system_is(object)) continue;
        buf_clear(&start);
        buf_clear(&end);
        sql_index_span(sql_object_table(object), SQL_PRIMARY_INDEX_ID, &start, &end);
        txn_snapshot_record(txn, buf_slice(&start), buf_slice(&end));
    }
    buf_deinit(&start);
    buf_deinit(&end);
}

void sql_frame_end_loose_reads(struct sql_context *context) {
    if (txn_isolation_level(context->txn) == TXN_READ_COMMITTED) return;
    for (struct sql_statement_frame *at = context->frame.outer; at; at = at->outer) {
        if (at->loose_reads && at->inner_query) record_tables(context->txn, at->inner_query);
        at->loose_reads = at->snapshot_was_pinned = false;
    }
    txn_snapshot_set_pinned(context->txn, false);
}

static enum status find_rows(struct sql_context *context,
                             const struct sql_execution_request *request, struct sql_inner *inner,
                             struct sql_error *error) {
    const struct sql_batch *batch;
    struct sql_run *run;
    TRY(sql_run_start(context, request, &run, error));
    enum status status = sql_run_next(run, 0, &batch, error);
    if (status == STATUS_OK && sql_batch_rows(batch) > 0) {
        uint32_t at = sql_selected(batch->selection, 0);
        inner->rows = sql_batch_rows(batch);
        inner->first = ARENA_ARRAY(inner->arena, struct sql_datum, batch->column_count);
        for (uint32_t c = 0; c < batch->column_count; c++) {
            struct sql_datum value = sql_column_get(&batch->columns[c], at);
            inner->first[c] = sql_datum_dup(inner->arena, &value);
        }
    }
    sql_run_free(run);
    return status;
}

static bool filters_rows(const struct sql_plan *plan) {
    if (!plan) return false;
    if (plan->kind == SQL_PLAN_SCAN) return plan->scan.filter != NULL;
    return plan->kind == SQL_PLAN_FILTER || filters_rows(plan->left);
}

struct inner_catalog {
    struct sql_context *context;
    const struct sql_inner *inner;
};

static enum status find_table(void *arg, const char *schema, const char *name,
                              const struct sql_object **out, struct sql_error *error) {
    const struct inner_catalog *catalog = arg;
    int number = tree_table_number(name);
    if (number < 0) return sql_system_find_table(catalog->context, schema, name, out, error);
    *out = &catalog->inner->tables[number]->object;
    return STATUS_OK;
}

static enum status bind_tree(struct sql_context *context, struct sql_prepared *prepared,
                             const struct sql_inner *inner, struct sql_error *error) {
    struct sql_catalog catalog = {&(struct inner_catalog){context, inner}, find_table};
    prepared->statement = inner->statement;
    prepared->build = (struct sql_build){
        .arena = &prepared->arena,
        .clock = &context->clock,
        .locale = context->catalog.locale,
        .answers = sql_server_answers(context->server),
        .row_versions = sql_row_versions_enabled(context->server->options.features),
        .below_level_10 = !feature_enabled(context->server->options.features, FEATURE_LEVEL_10),
        .objects = &context->objects,
        .sees_write_only = inner->sees_write_only,
        .param_count = inner->value_count,
        .param_types = ARENA_ARRAY(&prepared->arena, enum sql_type, (size_t)inner->value_count + 1),
        .params_fixed = true};
    for (uint32_t i = 0; i < inner->value_count; i++)
        prepared->build.param_types[i] = inner->values[i].type;
    context->catalog.pins = &prepared->pins;
    enum status status =
        sql_bind(&prepared->build, &catalog, prepared->statement, &prepared->bound, error);
    context->catalog.pins = NULL;
    return status;
}

static enum status prepare(struct sql_context *context, struct sql_prepared *prepared,
                           const struct sql_inner *inner, struct sql_error *error) {
    prepared->bound = inner->bound;
    if (!inner->bound) TRY(bind_tree(context, prepared, inner, error));
    TRY(sql_plan_statement(&prepared->arena, prepared->bound, &prepared->plan, error));
    prepared->plan = sql_gather(&prepared->arena, prepared->bound, prepared->plan);
    return STATUS_OK;
}

struct inner_run {
    struct sql_context *context;
    struct sql_prepared *prepared;
    struct sql_inner *inner;
};

static enum status run_statement(void *arg, struct sql_error *error) {
    const struct inner_run *run = arg;
    struct sql_context *context = run->context;
    struct sql_prepared *prepared = run->prepared;
    struct sql_inner *inner = run->inner;
    struct sql_run *returned = NULL;
    struct sql_execution_request request = {
        .prepared = prepared, .values = inner->values, .memory = inner->arena->budget};
    TRY(prepare(context, prepared, inner, error));
    context->frame.inner_query = prepared->bound;
    inner->by_predicate &= filters_rows(prepared->plan);
    context->frame.keeps_reads = !inner->by_predicate && !inner->unvalidated;
    if (inner->checks_privileges)
        TRY(sql_access_check_query(context, prepared->bound, true, error));
    if (prepared->bound->kind == AST_SELECT) return find_rows(context, &request, inner, error);
    enum status status = sql_dml_execute(context, &request, &inner->rows, &returned, error);
    sql_catalog_view_keep(&context->catalog, &prepared->pins);
    sql_run_free(returned);
    return status;
}

enum status sql_inner_become(struct sql_context *context, uint32_t role,
                             struct sql_identity *caller, struct sql_error *error) {
    struct sql_identity *identity = &context->identity;
    TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, error));
    if (!sql_role_name(context, role)) TRY(sql_globals_refresh(context, 0, error));
    const char *name = sql_role_name(context, role);
    *caller = *identity;
    context->borrowed_roles++;
    identity->role = role;
    (void)snprintf(identity->name, sizeof identity->name, "%s", name ? name : "");
    identity->has_user_schema = false; /* until sql_access_find_user_schema */
    sql_path_follow_role(context);
    return STATUS_OK;
}

void sql_inner_return(struct sql_context *context, const struct sql_identity *caller) {
    struct sql_identity *identity = &context->identity;
    identity->role = caller->role;
    context->borrowed_roles--;
    memcpy(identity->name, caller->name, sizeof identity->name);
    identity->has_user_schema = caller->has_user_schema;
    sql_path_follow_role(context);
}

static bool has_rights_of(const struct sql_context *context, uint32_t member, uint32_t role) {
    struct arena arena = {0};
    bool has = sql_roles_include(sql_roles_in_session(context, member, true, &arena), role);
    arena_deinit(&arena);
    return has;
}

static enum status call_as(struct sql_context *context, uint32_t role, bool restricted,
                           const char *schema, sql_owner_code *run, void *arg, struct arena *arena,
                           struct sql_error *error) {
    struct sql_identity caller;
    const char *const *caller_path = sql_owner_path_of_caller(context, arena);
    const struct sql_setting_undo *settings = context->upcalls->settings.mark(context);
    TRY(sql_inner_become(context, role, &caller, error));
    context->restrictions += restricted;
    enum status status =
        has_rights_of(context, caller.role, role)
            ? run(arg, error)
            : sql_owner_path_run(context, caller.role, caller_path, schema, run, arg, error);
    context->restrictions -= restricted;
    sql_inner_return(context, &caller);
    if (restricted) context->upcalls->settings.go_back(context, settings);
    return status;
}

enum status sql_inner_call(struct sql_context *context, uint32_t role, bool restricted,
                           const char *schema, sql_owner_code *run, void *arg,
                           struct sql_error *error) {
    if (role == 0 || (role == context->identity.role && !restricted)) return run(arg, error);
    struct arena arena = {0};
    enum status status = call_as(context, role, restricted, schema, run, arg, &arena, error);
    arena_deinit(&arena);
    return status;
}

enum status sql_inner_run(struct sql_context *context, struct sql_inner *inner,
                          struct sql_error *error) {
    struct sql_statement_frame outer;
    struct sql_prepared *prepared = sql_prepared_new(context, inner->arena->budget, "");
    inner->rows = 0;
    inner->first = NULL;
    sql_frame_push(context, &outer);
    context->frame.keeps_reads = context->frame.runs_inner = true;
    context->frame.load_kind = inner->unvalidated ? SQL_LOAD_CREATE_AS : SQL_LOAD_REWRITE;
    context->frame.loose_reads = outer.loose_reads;
    context->frame.trigger_log = outer.trigger_log;
    const char *schema = inner->tables[0] ? inner->tables[0]->object.schema : "public";
    enum status status =
        sql_inner_call(context, inner->role, inner->restricted, schema, run_statement,
                       &(struct inner_run){context, prepared, inner}, error);
    sql_frame_pop(context, &outer);
    sql_prepared_release(prepared);
    if (status != STATUS_OK) error->position = 0; /* in a text that nobody has seen */
    return status;
}
