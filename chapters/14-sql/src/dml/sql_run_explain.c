/* sql_run_explain.c - EXPLAIN: its rows are the lines of a plan. With ANALYZE the statement runs
 * first, writes included, and what it returns is dropped. */
#include "sql_dml.h"
#include "sql_explain_json.h"

static uint64_t profile_now_ns(void *env) { return env_now_ns(env); }

static enum status run_to_end(struct sql_context *context,
                              const struct sql_execution_request *request,
                              struct sql_error *error) {
    const struct sql_prepared *prepared = request->prepared;
    struct sql_run *run = NULL;
    uint64_t written = 0;
    enum status status = sql_plan_writes(prepared->plan->kind) || prepared->bound->write_count > 0
                             ? sql_dml_execute(context, request, &written, &run, error)
                             : sql_run_start(context, request, &run, error);
    while (status == STATUS_OK && run) {
        const struct sql_batch *batch;
        status = sql_run_next(run, 0, &batch, error);
        if (status != STATUS_OK || sql_batch_rows(batch) == 0) break;
        (void)pace_step(&context->pace, PACE_STEPS / SQL_BATCH_ROWS * sql_batch_rows(batch));
        status = sql_pace_check(&context->pace, error);
    }
    sql_run_free(run);
    return status;
}

static void keep_line(struct sql_run *run, enum sql_type type, struct slice line) {
    const struct sql_column *column = &(struct sql_column){.type = type, .texts = &line};
    sql_run_keep(run, &column, 0);
}

static enum status explain_into(struct sql_context *context, struct sql_execution_request request,
                                struct arena *arena, struct sql_run *out, struct sql_error *error) {
    const struct ast_explain *explain = request.prepared->statement->explain;
    struct env *env = context->server->options.env;
    struct sql_profile profile = {.arena = arena, .now_ns = profile_now_ns, .arg = env};
    uint64_t start_ns = env_now_ns(env);
    if (explain->analyze) {
        request.profile = &profile;
        TRY(run_to_end(context, &request, error));
    }
    double took_ms = (double)(env_now_ns(env) - start_ns) / NS_PER_MS;
    struct sql_explain_options options = {.costs = explain->costs,
                                          .verbose = explain->verbose,
                                          .timing = explain->timing,
                                          .statement = request.prepared->bound,
                                          .profile = request.profile};
    const struct sql_plan *plan = request.prepared->plan;
    bool summary = explain->analyze && explain->summary;
    if (explain->json) {
        keep_line(out, SQL_JSON, sql_explain_json(arena, plan, options, summary ? &took_ms : NULL));
        return sql_arena_check(arena, error);
    }
    struct slice *lines;
    size_t count;
    sql_explain(arena, plan, options, &lines, &count);
    for (size_t i = 0; i < count; i++)
        keep_line(out, SQL_TEXT, lines[i]);
    if (summary)
        keep_line(out, SQL_TEXT,
                  slice_of_string(arena_printf(arena, "Execution Time: %.3f ms", took_ms)));
    return sql_arena_check(arena, error);
}

enum status sql_run_explain(struct sql_context *context,
                            const struct sql_execution_request *request, struct sql_run **out,
                            struct sql_error *error) {
    struct arena arena;
    arena_init_from(&arena, request->memory);
    *out = sql_run_kept(request->memory, &request->prepared->columns[0].type.type, 1);
    enum status status = explain_into(context, *request, &arena, *out, error);
    arena_deinit(&arena);
    return status;
}
