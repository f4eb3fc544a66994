/* sql_binder_aggregate.c - calls of user-defined aggregates.
 *
 * agg(x ORDER BY y) is bound as a scalar call, agg(array_agg(x ORDER BY y)), which folds the array.
 * So DISTINCT, FILTER and OVER need no code of their own, but a group must fit in memory. */
#include "sql_binder_internal.h"

static uint32_t actual_type(uint32_t declared, enum sql_type element) {
    enum sql_type type = sql_routine_type(declared);
    if (!sql_type_is_pseudo(type)) return declared;
    return sql_type_oid(type == SQL_ANYARRAY ? SQL_ARRAY(element) : element);
}

static RoutineArgument **with_actual_types(struct arena *arena, RoutineArgument *const *list,
                                           size_t count, enum sql_type element) {
    RoutineArgument **copies = ARENA_ARRAY(arena, RoutineArgument *, count + 1);
    for (size_t i = 0; i < count; i++) {
        copies[i] = arena_dup(arena, list[i], sizeof(RoutineArgument));
        copies[i]->type_oid = actual_type(list[i]->type_oid, element);
    }
    return copies;
}

/* The call carries the current definition, and its statement is bound again when that changes. */
static enum status attach_routine(struct binder *binder, enum sql_type element, uint32_t collation,
                                  AggregateFunction *function) {
    const struct sql_objects *objects = binder->build->objects;
    const struct sql_object *descriptor;
    enum status status =
        objects->find_by_id(objects->context, function->id, &descriptor, binder->error);
    if (status == STATUS_NOT_FOUND) /* it was dropped, and the aggregate with it */
        return sql_error_set(binder->error, SQLSTATE_UNDEFINED_FUNCTION,
                             "the aggregate's function no longer exists");
    TRY(status);
    RoutineDescriptor *routine =
        arena_dup(binder->arena, sql_object_function(descriptor)->function, sizeof *routine);
    routine->args = with_actual_types(binder->arena, routine->args, routine->n_args, element);
    routine->outputs =
        with_actual_types(binder->arena, routine->outputs, routine->n_outputs, element);
    routine->result_oid = actual_type(routine->result_oid, element);
    routine->collation = collation;
    function->routine = routine;
    bind_effects_of_routine(binder, routine);
    return STATUS_OK;
}

static enum status attach_functions(struct binder *binder, enum sql_collation collation,
                                    struct sql_expr *fold) {
    RoutineDescriptor definition = *sql_expr_routine(fold);
    AggregateDescriptor aggregate = *definition.aggregate;
    enum sql_type element = sql_routine_type(definition.args[0]->type_oid);
    /* Where everything sorts by bytes, its functions map case as they always have. */
    if (sql_build_is_linguistic(binder->build)) definition.collation = collation;
    aggregate.state_oid = actual_type(aggregate.state_oid, element);
    aggregate.functions = ARENA_ARRAY(binder->arena, AggregateFunction *, aggregate.n_functions);
    for (size_t i = 0; i < aggregate.n_functions; i++) {
        aggregate.functions[i] =
            arena_dup(binder->arena, definition.aggregate->functions[i], sizeof(AggregateFunction));
        if (aggregate.functions[i]->id != 0)
            TRY(attach_routine(binder, element, definition.collation, aggregate.functions[i]));
    }
    definition.aggregate = &aggregate;
    fold->args[1] = bind_definition_argument(binder, &definition);
    return STATUS_OK;
}

enum status bind_user_aggregate(struct binder *binder, const struct ast_expr *call,
                                struct sql_call_options options, uint32_t first_slot,
                                struct sql_expr *fold) {
    struct sql_expr *input = fold->args[0], **array = &fold->args[0];
    enum sql_collation collation = sql_expr_collation(input);
    if (call->within)
        return sql_error_set_at(
            binder->error, call->position, SQLSTATE_WRONG_OBJECT_TYPE,
            "%s is not an ordered-set aggregate, so it cannot have WITHIN GROUP", call->name);
    if (sql_type_is_array(input->type))
        return sql_error_set_at(
            binder->error, call->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "an array as the argument of a user-defined aggregate is not supported");
    TRY(sql_build_function(binder->build, SLICE_LITERAL("array_agg"), &input, 1, options,
                           call->position, array, binder->error));
    if (call->ordered) TRY(bind_fold_order(binder, call, *array));
    TRY(options.over ? bind_over(binder, call, array)
                     : bind_finish_aggregate(binder, first_slot, array));
    TRY(bind_check_count(binder, ++binder->gather_count, "aggregates and window functions"));
    TRY(bind_check_count(binder, (*array)->arg_count, "keys in one call"));
    return attach_functions(binder, collation, fold);
}
