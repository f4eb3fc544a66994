/* sql_binder_collation.c - COLLATE, and the collations of the sorts that a query asks for. */
#include "sql_binder_internal.h"
#include "sql_collated.h"

/* ---- COLLATE -------------------------------------------------------------------------------- */

enum status bind_collation(struct binder *binder, struct ast_collate collate, enum sql_type type,
                           enum sql_collation inherited, enum sql_collation *out) {
    *out = SQL_COLLATION_NONE;
    inherited = sql_collation_of(type, inherited);
    if (collate.collation == SQL_COLLATION_NONE && inherited == SQL_COLLATION_CONFLICT)
        return sql_error_set(binder->error, "42P22",
                             "could not determine which collation to use for index expression");
    if (collate.collation == SQL_COLLATION_NONE || collate.collation == inherited) return STATUS_OK;
    if (inherited == SQL_COLLATION_NONE) {
        return sql_error_set_at(binder->error, collate.position, SQLSTATE_DATATYPE_MISMATCH,
                                "collations are not supported by type %s",
                                sql_build_type_name(binder->build, type));
    }
    *out = collate.collation;
    return sql_build_check_collation(binder->build, *out, collate.position, binder->error);
}

static bool has_collation(enum sql_type type) {
    return sql_collation_of(type, SQL_COLLATION_NONE) != SQL_COLLATION_NONE;
}

void bind_note_collation(struct binder *binder, struct sql_expr *value) {
    struct sql_build *build = binder->build;
    build->names_linguistic |=
        sql_collation_is_linguistic(value->collation) || value->collation == SQL_COLLATION_CONFLICT;
    if (!sql_collation_is_linguistic(build->locale.collation) || value->collation ||
        sql_collation_of(value->type, SQL_COLLATION_NONE) != SQL_COLLATION_C)
        return;
    for (uint32_t i = 0; i < value->arg_count && value->kind != SQL_EXPR_SUBQUERY; i++)
        if (has_collation(value->args[i]->type) || value->args[i]->type == SQL_COLLATED) return;
    value->collation = SQL_COLLATION_C;
}

enum status bind_collate(struct binder *binder, const struct ast_expr *written,
                         struct sql_expr *value) {
    bind_note_collation(binder, value);
    if (written->collation == SQL_COLLATION_NONE) return STATUS_OK;
    TRY(sql_build_check_collation(binder->build, written->collation, written->position,
                                  binder->error));
    if (value->type != SQL_UNKNOWN && !has_collation(value->type)) return STATUS_OK;
    if (binder->build->answers == SQL_ANSWERS_0_11) return STATUS_OK;
    value->collation = written->collation;
    value->collated = true;
    return STATUS_OK;
}

/* ---- sorts ---------------------------------------------------------------------------------- */

/* Replaces *column, an output that is sorted by, if that needs a wrapper. DISTINCT ON follows,
 * since wrapped values are equal whenever the plain ones are. */
static enum status collate_output(struct binder *binder, struct sql_expr *written, uint32_t *column,
                                  bool *bytewise) {
    struct bound_select *select = binder->block->select;
    uint32_t plain = *column;
    struct sql_expr *key = select->outputs[plain].expr;
    TRY(sql_build_sort_key(binder->build, written, &key, bytewise, binder->error));
    if (*bytewise) return STATUS_OK;
    *column = select->output_count;
    for (uint32_t i = 0; i < select->distinct_on_count; i++)
        if (select->distinct_on[i] == plain) select->distinct_on[i] = *column;
    bind_add_output(binder, key, select->outputs[plain].column.name);
    return STATUS_OK;
}

enum status bind_collate_order(struct binder *binder) {
    struct bound_select *select = binder->block->select;
    for (uint32_t i = 0; i < select->order_count; i++)
        TRY(collate_output(binder, binder->block->written_keys[i], &select->order[i].column,
                           &select->order[i].bytewise));
    /* DISTINCT ON also sorts by those of its keys that ORDER BY omits. */
    for (uint32_t i = 0; i < select->distinct_on_count; i++) {
        uint32_t *column = &select->distinct_on[i];
        bool is_ordered = false;
        for (uint32_t k = 0; k < select->order_count; k++)
            is_ordered |= select->order[k].column == *column;
        if (!is_ordered)
            TRY(collate_output(binder, select->outputs[*column].expr, column, &(bool){false}));
    }
    return STATUS_OK;
}

/* With DISTINCT, the executor sorts by the ORDER BY keys and then by the bytes of the arguments.
 * If an argument needs another order, all of them become keys. */
static enum status order_by_arguments(struct binder *binder, struct sql_expr *call) {
    uint32_t given = call->aggregate.order_count, own = call->arg_count - given;
    struct sql_expr **args = ARENA_ARRAY(binder->arena, struct sql_expr *, call->arg_count + own);
    struct sql_window_order *order =
        ARENA_ARRAY(binder->arena, struct sql_window_order, given + own);
    bool is_needed = false;
    for (uint32_t i = 0; i < call->arg_count; i++) {
        args[i] = call->args[i];
        if (i >= own) order[i - own] = call->aggregate.order[i - own];
    }
    for (uint32_t i = 0; i < own; i++) {
        struct sql_expr **key = &args[call->arg_count + i];
        *key = args[i];
        TRY(sql_build_sort_key(binder->build, *key, key, &order[given + i].bytewise,
                               binder->error));
        is_needed |= !order[given + i].bytewise && args[i]->kind != SQL_EXPR_CONST;
    }
    call->bytewise = true;
    if (!is_needed) return STATUS_OK;
    call->args = args;
    call->arg_count += own;
    call->aggregate.order = order;
    call->aggregate.order_count += own;
    return STATUS_OK;
}

enum status bind_finish_aggregate(struct binder *binder, uint32_t first_slot,
                                  struct sql_expr **out) {
    struct sql_expr *call = *out;
    bool sees_order =
        !sql_aggregate_split(call->aggregate.aggregate, &(struct sql_aggregate_split){0});
    if (call->aggregate.distinct && sees_order) TRY(order_by_arguments(binder, call));
    TRY(sql_build_ordering(binder->build, out, binder->error));
    return bind_place_aggregate(binder, binder->block, first_slot,
                                *out == call ? out : &(*out)->args[0]);
}
