/* aggregate_fold.c - computes a user-defined aggregate from the array of a group's values. */
#include <assert.h>

#include "mem.h"
#include "routine_call.h"
#include "sql_access.h"
#include "sql_array.h"
#include "sql_inner.h"

/* The transition function or the final function, ready to be called. */
struct callee {
    struct routine_entry *stored; /* or */
    struct sql_expr *builtin;     /* over parameters */
    uint32_t arg_count;
    enum sql_type result;
    bool strict;
};

struct fold {
    struct sql_context *context;
    struct sql_eval_context eval;
    struct callee transition, final;
    enum sql_collation collation; /* of the aggregate's argument */
    struct arena arena;
    struct arena states[2]; /* each call frees the state before the one that it receives */
    uint64_t call_count;
    struct sql_datum args[2]; /* the state and the next value */
    struct sql_error *error;
};

static enum status prepare(struct fold *fold, const AggregateFunction *function,
                           struct callee *callee) {
    if (function->routine) {
        callee->strict = function->routine->strict;
        return routine_acquire(fold->context, function->routine, &callee->stored, fold->error);
    }
    enum sql_type types[] = {fold->args[0].type, fold->args[1].type};
    struct sql_build build = {.arena = &fold->arena,
                              .clock = fold->eval.clock,
                              .locale = fold->eval.locale,
                              .answers = fold->eval.answers,
                              .objects = fold->eval.objects,
                              .param_types = types,
                              .param_count = ARRAY_LEN(types),
                              .params_fixed = true};
    struct sql_expr *params[ARRAY_LEN(types)];
    struct slice name = slice_of_string(function->builtin);
    struct sql_resolved resolved;
    for (uint32_t i = 0; i < ARRAY_LEN(params); i++) {
        TRY(sql_build_param(&build, i + 1, 0, &params[i], fold->error));
        if (sql_collation_of(types[i], SQL_COLLATION_NONE)) params[i]->collation = fold->collation;
    }
    TRY(sql_resolve_function(name, types, callee->arg_count, 0, &resolved, fold->error));
    callee->strict = !resolved.function->not_strict;
    return sql_build_function(&build, name, params, callee->arg_count, (struct sql_call_options){0},
                              0, &callee->builtin, fold->error);
}

/* Replaces the state with the function's result. */
static enum status call(struct fold *fold, const struct callee *callee) {
    enum { STEPS_A_CALL = 100 };
    struct sql_eval_context eval = fold->eval;
    struct sql_datum result = {.type = callee->result};
    if (callee->strict && fold->args[0].is_null) return STATUS_OK;
    eval.arena = &fold->states[fold->call_count++ % ARRAY_LEN(fold->states)];
    eval.params = fold->args;
    eval.param_count = callee->arg_count;
    arena_reset(eval.arena);
    if (callee->stored) {
        TRY(routine_call_entry(fold->context, callee->stored, &eval, fold->args, &result,
                               fold->error));
    } else {
        TRY(sql_expr_eval_datum(callee->builtin, &eval, &result, fold->error));
        result = sql_datum_dup(eval.arena, &result); /* it may borrow from the old state */
    }
    fold->args[0] = result;
    (void)pace_step(arena_pace(eval.arena), STEPS_A_CALL + eval.arena->used_bytes / STEPS_A_CALL);
    return sql_arena_check(eval.arena, fold->error);
}

enum status aggregate_initial_state(const struct sql_eval_context *eval,
                                    const AggregateDescriptor *aggregate, struct sql_datum *out,
                                    struct sql_error *error) {
    struct sql_eval_context own = *eval;
    struct sql_build build = {.arena = eval->arena, .clock = eval->clock, .objects = eval->objects};
    *out = sql_datum_null(sql_routine_type(aggregate->state_oid));
    if (!aggregate->has_initial) return STATUS_OK;
    struct sql_expr *value = sql_build_string(&build, slice_of_string(aggregate->initial), 0);
    TRY(sql_build_cast(&build, value, SQL_TYPED(out->type), 0, &value, error));
    return sql_expr_eval_datum(value, &own, out, error);
}

/* A strict transition function skips NULLs. Without INITCOND, its first value becomes the state. */
static enum status run(struct fold *fold, const AggregateDescriptor *aggregate,
                       const struct sql_datum *values) {
    struct sql_array array = {0};
    TRY(aggregate_initial_state(&fold->eval, aggregate, &fold->args[0], fold->error));
    TRY(prepare(fold, aggregate->functions[0], &fold->transition));
    if (aggregate->n_functions > 1) TRY(prepare(fold, aggregate->functions[1], &fold->final));
    if (!values->is_null) TRY(sql_array_open(&fold->arena, values, &array, fold->error));
    bool takes_first = fold->transition.strict && !aggregate->has_initial;
    /* after ALTER FUNCTION ... STRICT */
    if (takes_first && fold->args[0].type != fold->args[1].type)
        return sql_error_set(fold->error, "42P13",
                             "aggregate needs to have compatible input type and transition type");
    for (uint32_t i = 0; i < array.count; i++) {
        if (fold->transition.strict && array.elements[i].is_null) continue;
        fold->args[takes_first ? 0 : 1] = array.elements[i];
        if (!takes_first) TRY(call(fold, &fold->transition));
        takes_first = false;
    }
    return aggregate->n_functions > 1 ? call(fold, &fold->final) : STATUS_OK;
}

static enum status compute(struct sql_context *context, const RoutineDescriptor *routine,
                           const struct sql_eval_context *eval, const struct sql_datum *values,
                           struct sql_datum *out, struct sql_error *error) {
    struct fold fold = {.context = context, .eval = *eval, .error = error};
    fold.collation = (enum sql_collation)routine->collation;
    fold.transition =
        (struct callee){.arg_count = 2, .result = sql_routine_type(routine->aggregate->state_oid)};
    fold.final = (struct callee){.arg_count = 1, .result = out->type};
    fold.args[1] = sql_datum_null(sql_routine_type(routine->args[0]->type_oid));
    fold.eval.arena = &fold.arena;
    struct arena *arenas[] = {&fold.arena, &fold.states[0], &fold.states[1]};
    for (size_t i = 0; i < ARRAY_LEN(arenas); i++)
        arena_init_from(arenas[i], eval->arena->budget);
    enum status status = run(&fold, routine->aggregate, values);
    if (status == STATUS_OK)
        *out = fold.args[0].is_null ? sql_datum_null(out->type)
                                    : sql_datum_dup(eval->arena, &fold.args[0]);
    routine_release(fold.transition.stored);
    routine_release(fold.final.stored);
    for (size_t i = 0; i < ARRAY_LEN(arenas); i++)
        arena_deinit(arenas[i]);
    return status;
}

/* The latest results of immutable aggregates. A window passes its frame again for each row of the
 * partition, and folding it each time would be quadratic. */
enum { CACHED_FOLDS = 8 };
struct fold_cache {
    struct cached_fold {
        struct arena arena;
        struct slice definition, values;
        struct sql_datum result;
        uint64_t epoch; /* a built-in function may depend on settings */
    } items[CACHED_FOLDS];
    uint64_t added;
};

void aggregate_clear_cache(struct routine_session *session) {
    if (!session || !session->folds) return;
    for (size_t i = 0; i < CACHED_FOLDS; i++)
        arena_deinit(&session->folds->items[i].arena);
    mem_free(session->folds);
    session->folds = NULL;
}

static bool is_immutable(const AggregateDescriptor *aggregate) {
    for (size_t i = 0; i < aggregate->n_functions; i++) {
        const RoutineDescriptor *function = aggregate->functions[i]->routine;
        if (function && function->volatility != SQL_IMMUTABLE) return false;
    }
    return true;
}

enum status aggregate_fold(struct sql_context *context, const struct routine_entry *entry,
                           const struct sql_eval_context *eval, const struct sql_datum *values,
                           struct sql_datum *out, struct sql_error *error) {
    assert(context); /* no index can have an aggregate */
    const RoutineDescriptor *routine = entry->function.program.routine;
    struct routine_session *session = routine_session_of(context);
    if (values->is_null || !is_immutable(routine->aggregate))
        return compute(context, routine, eval, values, out, error);
    for (size_t i = 0; session->folds && i < CACHED_FOLDS; i++) {
        const struct cached_fold *item = &session->folds->items[i];
        if (item->epoch != context->epoch || !slice_equal(item->definition, entry->packed) ||
            !slice_equal(item->values, values->text))
            continue;
        *out = sql_datum_dup(eval->arena, &item->result);
        return STATUS_OK;
    }
    TRY(compute(context, routine, eval, values, out, error));
    if (!session->folds) session->folds = MEM_NEW(struct fold_cache);
    struct cached_fold *item = &session->folds->items[session->folds->added++ % CACHED_FOLDS];
    arena_deinit(&item->arena);
    arena_init_from(&item->arena, &context->memory);
    item->definition = arena_dup_slice(&item->arena, entry->packed);
    item->values = arena_dup_slice(&item->arena, values->text);
    item->result = sql_datum_dup(&item->arena, out);
    item->epoch = context->epoch;
    return sql_arena_check(&item->arena, error);
}

enum status aggregate_check_owner(struct sql_context *context, const RoutineDescriptor *routine,
                                  struct sql_error *error) {
    struct sql_identity caller;
    uint32_t owner;
    TRY(sql_access_find_definer(context, routine, &owner, error));
    TRY(sql_inner_become(context, owner, &caller, error));
    enum status status = STATUS_OK;
    for (size_t i = 0; i < routine->aggregate->n_functions && status == STATUS_OK; i++) {
        const RoutineDescriptor *function = routine->aggregate->functions[i]->routine;
        if (function) status = sql_access_check_call(context, function, error);
    }
    sql_inner_return(context, &caller);
    return status;
}
