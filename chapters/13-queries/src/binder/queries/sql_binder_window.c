/* sql_binder_window.c - OVER (...): which rows a function looks at, with whom, in which order.
 *
 * A WINDOW node has everything among its args: what the planner does to expressions it does to
 * these as well. RANGE x PRECEDING is a value, the row's own less x, that others are compared
 * with. */
#include "sql_binder_internal.h"
#include "sql_collated.h"

#define SQLSTATE_WINDOWING_ERROR "42P20"

static enum status refuse(struct binder *binder, int position, const char *text) {
    return sql_error_set_at(binder->error, position, SQLSTATE_WINDOWING_ERROR, "%s", text);
}

/* ---- names ---------------------------------------------------------------------------------- */

/* A definition that begins with another window has what that has. */
static enum status complete(struct binder *binder, const struct ast_window *given,
                            struct ast_window *out) {
    const struct block *block = binder->block;
    const struct ast_window *base = NULL;
    *out = *given;
    if (given->base == NULL) return STATUS_OK;
    for (size_t i = 0; i < block->window_count; i++) {
        if (strcmp(block->windows[i].name, given->base) == 0) base = &block->windows[i];
    }
    if (base == NULL)
        return sql_error_set_at(binder->error, given->position, SQLSTATE_UNDEFINED_OBJECT,
                                "window \"%s\" does not exist", given->base);
    const char *clause = given->partition.count > 0                        ? "PARTITION BY"
                         : given->order_count > 0 && base->order_count > 0 ? "ORDER BY"
                                                                           : NULL;
    if (clause != NULL)
        return sql_error_set_at(binder->error, given->position, SQLSTATE_WINDOWING_ERROR,
                                "cannot override %s clause of window \"%s\"", clause, base->name);
    if (given->whole) {
        *out = *base;
        return STATUS_OK;
    }
    if (base->has_frame) {
        (void)sql_error_set_at(binder->error, given->position, SQLSTATE_WINDOWING_ERROR,
                               "cannot copy window \"%s\" because it has a frame clause",
                               base->name);
        if (given->order_count == 0 && !given->has_frame)
            sql_error_hint(binder->error, "Omit the parentheses in this OVER clause.");
        return STATUS_INVALID;
    }
    out->partition = base->partition;
    if (base->order_count == 0) return STATUS_OK;
    out->order = base->order;
    out->order_count = base->order_count;
    return STATUS_OK;
}

/* ---- definitions ---------------------------------------------------------------------------- */

/* The args of a WINDOW node, one by one. */
struct parts {
    struct sql_expr **items;
    uint32_t count;
};

static enum status add_part(struct binder *binder, const struct ast_expr *item,
                            struct parts *parts) {
    struct sql_expr *expr = NULL;
    TRY(bind_expr(binder, item, &expr));
    const struct sql_expr *inner = bound_find(expr, SQL_EXPR_WINDOW);
    if (inner != NULL)
        return refuse(binder, inner->position,
                      "window functions are not allowed in window definitions");
    TRY(sql_build_output(binder->build, expr, &expr, binder->error));
    BIND_APPEND(binder, parts->items, parts->count, expr);
    return STATUS_OK;
}

static bool is_integer(enum sql_type type) {
    return type == SQL_INT2 || type == SQL_INT4 || type == SQL_INT8;
}

/* The type of a RANGE offset for a sort key; UNKNOWN if the key takes none. */
static enum sql_type offset_type(enum sql_type key) {
    char category = sql_type_info(key)->category;
    if (category == 'D' || category == 'T') return SQL_INTERVAL;
    if (key == SQL_FLOAT4 || key == SQL_FLOAT8) return SQL_FLOAT8;
    return is_integer(key) ? SQL_INT8 : key == SQL_NUMERIC ? SQL_NUMERIC : SQL_UNKNOWN;
}

/* A key that cannot be compared with the frame's bound is converted, which keeps its order. */
static enum status bind_range_offset(struct binder *binder, const struct ast_expr *offset,
                                     struct sql_expr **key, struct sql_expr **out) {
    enum sql_type key_type = sql_expr_strip_collated(*key)->type, type = offset_type(key_type);
    if (type == SQL_UNKNOWN)
        return sql_error_set_at(binder->error, offset->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "RANGE with offset PRECEDING/FOLLOWING is not supported for "
                                "column type %s",
                                sql_type_info(key_type)->format_name);
    TRY(bind_expr_in(binder, offset, "RANGE", out));
    enum sql_type given = sql_build_type(binder->build, *out);
    if (type == SQL_NUMERIC && offset_type(given) == SQL_FLOAT8) type = SQL_FLOAT8;
    if (!sql_can_cast(given, type, SQL_CAST_IMPLICIT)) {
        (void)sql_error_set_at(binder->error, offset->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                               "RANGE with offset PRECEDING/FOLLOWING is not supported for "
                               "column type %s and offset type %s",
                               sql_type_info(key_type)->format_name,
                               sql_type_info(given)->format_name);
        sql_error_hint(binder->error, "Cast the offset value to an appropriate type.");
        return STATUS_INVALID;
    }
    if (key_type == SQL_DATE || type == SQL_FLOAT8)
        TRY(sql_build_implicit(binder->build, *key, key_type == SQL_DATE ? SQL_TIMESTAMP : type,
                               key, binder->error));
    return sql_build_implicit(binder->build, *out, type, out, binder->error);
}

static enum status bind_frame(struct binder *binder, const struct ast_window *window,
                              struct parts *parts) {
    static const char *const modes[] = {"RANGE", "ROWS", "GROUPS"};
    const struct ast_expr *const offsets[] = {window->start, window->end};
    bool range = window->frame.mode == SQL_FRAME_RANGE;
    if (range && (window->start != NULL || window->end != NULL) && window->order_count != 1)
        return refuse(binder, window->position,
                      "RANGE with offset PRECEDING/FOLLOWING requires "
                      "exactly one ORDER BY column");
    if (window->frame.mode == SQL_FRAME_GROUPS && window->order_count == 0)
        return refuse(binder, window->position, "GROUPS mode requires an ORDER BY clause");
    uint32_t key = parts->count - 1;
    for (int i = 0; i < 2; i++) {
        struct sql_expr *end = NULL;
        if (offsets[i] == NULL) continue;
        if (range) {
            TRY(bind_range_offset(binder, offsets[i], &parts->items[key], &end));
        } else {
            TRY(bind_count(binder, offsets[i], modes[window->frame.mode], &end));
        }
        BIND_APPEND(binder, parts->items, parts->count, bind_once(binder, end));
    }
    /* The second offset may have turned a numeric key into a float. */
    if (range && parts->count == key + 3 && parts->items[key]->type == SQL_FLOAT8)
        TRY(sql_build_implicit(binder->build, parts->items[key + 1], SQL_FLOAT8,
                               &parts->items[key + 1], binder->error));
    return STATUS_OK;
}

static enum status bind_definition(struct binder *binder, const struct ast_window *window,
                                   struct parts *parts, struct sql_window *out) {
    struct sql_window_order *order =
        ARENA_ARRAY(binder->arena, struct sql_window_order, window->order_count + 1);
    for (size_t i = 0; i < window->partition.count; i++) {
        TRY(add_part(binder, window->partition.items[i], parts));
        TRY(sql_build_refuse_points(parts->items[parts->count - 1], false, binder->error));
    }
    for (size_t i = 0; i < window->order_count; i++) {
        const struct ast_order *item = &window->order[i];
        TRY(add_part(binder, item->value, parts));
        TRY(bind_check_order(binder, item, parts->items[parts->count - 1]));
        struct sql_expr **key = &parts->items[parts->count - 1];
        TRY(sql_build_sort_key(binder->build, bind_orders_by_bytes(item) ? NULL : *key, key,
                               &order[i].bytewise, binder->error));
        order[i].descending = item->descending;
        order[i].nulls_first =
            item->nulls == AST_NULLS_DEFAULT ? item->descending : item->nulls == AST_NULLS_FIRST;
    }
    *out = (struct sql_window){.partition_count = (uint32_t)window->partition.count,
                               .order_count = (uint32_t)window->order_count,
                               .order = order,
                               .frame = window->frame};
    return bind_frame(binder, window, parts);
}

enum status bind_windows(struct binder *binder, const struct ast_select *select) {
    struct block *block = binder->block;
    block->windows = ARENA_ARRAY(binder->arena, struct ast_window, select->window_count + 1);
    for (size_t i = 0; i < select->window_count; i++) {
        const struct ast_window *window = select->windows[i];
        struct parts parts = {0};
        struct sql_window unused;
        TRY(bind_check_count(binder, select->window_count, "windows"));
        for (size_t j = 0; j < i; j++) {
            if (strcmp(block->windows[j].name, window->name) == 0)
                return sql_error_set_at(binder->error, window->position, SQLSTATE_WINDOWING_ERROR,
                                        "window \"%s\" is already defined", window->name);
        }
        TRY(complete(binder, window, &block->windows[i]));
        block->window_count++;
        TRY(bind_definition(binder, &block->windows[i], &parts, &unused));
    }
    return STATUS_OK;
}

/* ---- calls ---------------------------------------------------------------------------------- */

enum status bind_over(struct binder *binder, const struct ast_expr *call, struct sql_expr **out) {
    struct sql_expr *function = *out;
    struct parts parts = {0};
    struct ast_window window;
    struct sql_window *over = ARENA_NEW(binder->arena, struct sql_window);
    bool aggregate = function->kind == SQL_EXPR_AGGREGATE;
    if (!aggregate && (function->kind != SQL_EXPR_CALL || function->call.function->window == NULL))
        return sql_error_set_at(binder->error, call->position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "OVER specified, but %s is not a window function nor an aggregate "
                                "function",
                                call->name);
    if (call->distinct)
        return sql_error_set_at(binder->error, call->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "DISTINCT is not implemented for window functions");
    if (binder->block->clause != NULL)
        return sql_error_set_at(binder->error, call->position, SQLSTATE_WINDOWING_ERROR,
                                "window functions are not allowed in %s", binder->block->clause);
    for (uint32_t i = 0; i < function->arg_count; i++) {
        const struct sql_expr *inner = bound_find(function->args[i], SQL_EXPR_WINDOW);
        if (inner != NULL)
            return refuse(binder, inner->position, "window function calls cannot be nested");
        BIND_APPEND(binder, parts.items, parts.count, function->args[i]);
    }
    TRY(complete(binder, call->over, &window));
    TRY(bind_definition(binder, &window, &parts, over));
    struct sql_expr *filter = aggregate ? function->aggregate.filter : NULL;
    if (filter != NULL) BIND_APPEND(binder, parts.items, parts.count, filter);
    *out = sql_build_node(binder->build, SQL_EXPR_WINDOW, function->type, 0, call->position);
    (*out)->typmod = function->typmod;
    (*out)->args = parts.items;
    (*out)->arg_count = parts.count;
    (*out)->window.function = aggregate ? NULL : function->call.function;
    (*out)->window.aggregate = aggregate ? function->aggregate.aggregate : NULL;
    (*out)->window.arg_count = function->arg_count;
    (*out)->window.has_filter = filter != NULL;
    (*out)->window.keys_apart = sql_build_is_linguistic(binder->build);
    (*out)->window.over = over;
    binder->block->select->windowed = true;
    TRY(sql_build_ordering(binder->build, out, binder->error));
    return bind_refuse_rows(binder, *out,
                            "window function calls cannot contain set-returning function calls");
}
