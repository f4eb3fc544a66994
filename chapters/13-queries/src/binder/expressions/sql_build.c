/* sql_build.c - bound expressions from their parts: leaves, operators, functions, aggregates.
 *
 * Conversions are in sql_build_convert.c, constructs with a syntax of their own (CASE, IN, BETWEEN)
 * in sql_build_special.c. */
#include <stdio.h>

#include "sql_build_internal.h"
#include "sql_datetime.h"
#include "time_zone.h"

/* ---- leaves --------------------------------------------------------------------------------- */

struct sql_expr *sql_build_const(struct sql_build *build, struct sql_datum value, int position) {
    struct sql_expr *expr = sql_build_node(build, SQL_EXPR_CONST, value.type, 0, position);
    expr->constant = value;
    return expr;
}

struct sql_expr *sql_build_null(struct sql_build *build, int position) {
    return sql_build_const(build, sql_datum_null(SQL_UNKNOWN), position);
}

struct sql_expr *sql_build_string(struct sql_build *build, struct slice text, int position) {
    return sql_build_const(build, sql_datum_text(SQL_UNKNOWN, text), position);
}

enum status sql_build_number(struct sql_build *build, struct slice text, int position,
                             struct sql_expr **out, struct sql_error *error) {
    struct sql_datum value;
    enum status status = sql_datum_parse_number(build->arena, text, &value, error);
    if (status != STATUS_OK) {
        sql_error_locate(error, position);
        return status;
    }
    *out = sql_build_const(build, value, position);
    return STATUS_OK;
}

struct sql_expr *sql_build_column(struct sql_build *build, uint32_t relation, uint32_t index,
                                  struct sql_typed type, const char *name, int position) {
    struct sql_expr *expr = sql_build_node(build, SQL_EXPR_COLUMN, type.type, 0, position);
    expr->typmod = type.typmod;
    expr->column.relation = relation;
    expr->column.index = index;
    expr->column.name = name;
    return expr;
}

enum { PARAMS_MAX = 65535 }; /* as the wire protocol counts them */

enum status sql_build_param(struct sql_build *build, uint32_t number, int position,
                            struct sql_expr **out, struct sql_error *error) {
    bool allowed = number >= 1 && number <= PARAMS_MAX;
    if (!allowed || (build->params_fixed && number > build->param_count)) {
        return sql_error_set_at(error, position, SQLSTATE_UNDEFINED_PARAMETER,
                                "there is no parameter $%u", number);
    }
    if (number > build->param_count) {
        enum sql_type *grown = ARENA_ARRAY(build->arena, enum sql_type, number);
        for (uint32_t i = 0; i < number; i++) {
            grown[i] = i < build->param_count ? build->param_types[i] : SQL_UNKNOWN;
        }
        build->param_types = grown;
        build->param_count = number;
    }
    enum sql_type type = build->param_types[number - 1];
    struct sql_expr *expr = sql_build_node(build, SQL_EXPR_PARAM, type, 0, position);
    expr->param = number - 1;
    sql_build_note_param(build, expr);
    *out = expr;
    return STATUS_OK;
}

void sql_build_note_param(struct sql_build *build, struct sql_expr *node) {
    if (node->kind != SQL_EXPR_PARAM) return;
    ARENA_GROW(build->arena, build->param_uses, build->param_use_count);
    build->param_uses[build->param_use_count++] = node;
}

static bool note_param(void *build, struct sql_expr *node) {
    sql_build_note_param(build, node);
    return true;
}

struct sql_expr *sql_build_copy(struct sql_build *build, const struct sql_expr *expr) {
    struct sql_expr *copy = sql_expr_copy(build->arena, expr);
    (void)sql_expr_walk(copy, note_param, build);
    return copy;
}

static bool keep_param(void *arg, struct sql_expr *node) {
    struct sql_build *build = arg;
    if (node->kind != SQL_EXPR_PARAM) return true;
    ARENA_GROW(build->arena, build->kept_params, build->kept_param_count);
    build->kept_params[build->kept_param_count++] = node->param;
    return true;
}

void sql_build_keep_params(struct sql_build *build, struct sql_expr *expr) {
    (void)sql_expr_walk(expr, keep_param, build);
}

enum status sql_build_substitute_params(struct sql_build *build, const struct sql_datum *values,
                                        struct sql_error *error) {
    bool *kept = ARENA_ARRAY(build->arena, bool, build->param_count + 1);
    for (size_t i = 0; i < build->kept_param_count; i++)
        kept[build->kept_params[i]] = true;
    for (size_t i = 0; i < build->param_use_count; i++) {
        struct sql_expr *use = build->param_uses[i];
        if (use->kind != SQL_EXPR_PARAM || kept[use->param]) continue;
        struct sql_enum_key key = {.type = sql_type_enum(use->type)};
        if (key.type) TRY(sql_build_find_enum(build, key, &use->enumeration, error));
        sql_expr_substitute_param(use, values);
    }
    return STATUS_OK;
}

/* ---- operators ------------------------------------------------------------------------------ */

static bool is_param(const struct sql_expr *node) { return node->kind == SQL_EXPR_PARAM; }

static bool needs_zone_history(const struct sql_expr *call) {
    if (strcmp(call->call.function->name, "timezone") != 0) return false;
    const struct sql_expr *zone = call->args[0];
    if (zone->type == SQL_TEXT && sql_expr_any(zone, is_param)) return true; /* any zone may come */
    return zone->kind == SQL_EXPR_CONST && zone->type == SQL_TEXT && !zone->constant.is_null &&
           time_zone_abbreviation_varies(zone->constant.text);
}

enum status sql_build_refuse_points(const struct sql_expr *key, bool ordered,
                                    struct sql_error *error) {
    if (key->type != SQL_POINT && key->type != SQL_ARRAY(SQL_POINT)) return STATUS_OK;
    return sql_error_set_at(error, key->position, SQLSTATE_UNDEFINED_FUNCTION,
                            "could not identify an %s operator for type point",
                            ordered ? "ordering" : "equality");
}

/* Refuses the functions that would compare the elements of an array of points. */
static enum status check_array_call(const char *name, const struct sql_expr *first,
                                    struct sql_error *error) {
    static const char comparing[] = " = <> < <= > >= @> <@ && max min array_position "
                                    "array_positions array_remove array_replace ";
    if (first->type != SQL_ARRAY(SQL_POINT) || !sql_is_among(slice_of_string(name), comparing))
        return STATUS_OK;
    return sql_build_refuse_points(first, false, error);
}

static enum status make_call(struct sql_build *build, const struct sql_resolved *resolved,
                             struct sql_expr *const *args, uint32_t arg_count, int position,
                             struct sql_expr **out, struct sql_error *error) {
    struct sql_expr *call =
        sql_build_node(build, SQL_EXPR_CALL, resolved->result, arg_count, position);
    call->call.function = resolved->function;
    for (uint32_t i = 0; i < arg_count; i++) {
        TRY(sql_build_implicit(build, args[i], resolved->arg_types[i], &call->args[i], error));
    }
    if (arg_count > 0) TRY(check_array_call(resolved->function->name, call->args[0], error));
    TRY(sql_build_letter_rules(build, call, error));
    call->call.answers = build->answers;
    call->call.zone_history = build->clock && needs_zone_history(call);
    *out = call;
    return STATUS_OK;
}

/* "char" is compared as text, but a literal on the other side is a "char" first: one character.
 * Likewise it is cut to the length of a name. A parameter stays text, and is not cut. */
static enum status settle_char_literal(struct sql_build *build, struct slice name,
                                       struct sql_expr **args, struct sql_error *error) {
    if (name.len > 2 || !strchr("<=>", name.data[0]) || !strchr("=<>", name.data[name.len - 1]))
        return STATUS_OK;
    for (int i = 0; i < 2; i++) {
        bool is_literal = args[i]->kind == SQL_EXPR_CONST && args[i]->type == SQL_UNKNOWN;
        enum sql_type other = args[1 - i]->type;
        struct slice text = args[i]->constant.text;
        if (args[i]->kind == SQL_EXPR_PARAM && (other == SQL_CHAR || other == SQL_NAME))
            build->has_uncut_param = true;
        if (is_literal && sql_text_fit(other, text).len != text.len)
            TRY(sql_build_implicit(build, args[i], other, &args[i], error));
    }
    return STATUS_OK;
}

/* ~<~ and its relatives compare texts by bytes. They are bound as the plain operators, without a
 * collation, so that indexes serve them. */
static bool is_bytewise_comparison(struct slice name, enum sql_type left, enum sql_type right) {
    return sql_is_among(name, " ~<~ ~<=~ ~>=~ ~>~ ") &&
           (left == SQL_UNKNOWN || sql_type_is_string(left)) &&
           (right == SQL_UNKNOWN || sql_type_is_string(right));
}

enum status sql_build_operator(struct sql_build *build, struct slice name, struct sql_expr *left,
                               struct sql_expr *right, int position, struct sql_expr **out,
                               struct sql_error *error) {
    struct sql_resolved resolved;
    enum sql_type right_type = sql_build_type(build, right);
    enum sql_type left_type = left != NULL ? sql_build_type(build, left) : SQL_UNKNOWN;
    bool is_bytewise = left != NULL && is_bytewise_comparison(name, left_type, right_type);
    if (is_bytewise) name = slice_of(name.data + 1, name.len - 2);
    enum status status = sql_resolve_operator(name, left != NULL ? &left_type : NULL, right_type,
                                              position, &resolved, error);
    if (status != STATUS_OK && left && (sql_type_enum(left_type) || sql_type_enum(right_type))) {
        snprintf(error->message, sizeof error->message, "operator does not exist: %s %.*s %s",
                 sql_build_type_name(build, left_type), (int)name.len, (const char *)name.data,
                 sql_build_type_name(build, right_type));
    }
    TRY(status);
    struct sql_expr *args[2] = {left != NULL ? left : right, right};
    if (left != NULL) TRY(settle_char_literal(build, name, args, error));
    TRY(make_call(build, &resolved, args, left != NULL ? 2 : 1, position, out, error));
    (*out)->call.is_operator = true;
    (*out)->call.overrides_collation = is_bytewise && sql_build_is_linguistic(build);
    /* "char" is compared as text, but has no collation. */
    bool are_chars = (args[0]->type == SQL_CHAR && !sql_type_is_string(right_type)) ||
                     (args[1]->type == SQL_CHAR && !sql_type_is_string(left_type));
    (*out)->bytewise = is_bytewise || are_chars;
    return (*out)->bytewise ? STATUS_OK : sql_build_ordering(build, out, error);
}

/* ---- functions ------------------------------------------------------------------------------ */

static enum status not_an_aggregate(struct slice name, struct sql_call_options options,
                                    int position, struct sql_error *error) {
    int len = (int)name.len;
    const char *text = (const char *)name.data;
    if (options.star) {
        return sql_error_set_at(error, position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "%.*s(*) specified, but %.*s is not an aggregate function", len,
                                text, len, text);
    }
    return sql_error_set_at(error, position, SQLSTATE_WRONG_OBJECT_TYPE,
                            "%s specified, but %.*s is not an aggregate function",
                            options.distinct ? "DISTINCT" : "FILTER", len, text);
}

static bool stop_at_aggregate(void *arg, struct sql_expr *node) {
    int *position = arg;
    if (node->kind != SQL_EXPR_AGGREGATE) return true;
    *position = node->position;
    return false;
}

static enum status build_aggregate(struct sql_build *build, struct slice name,
                                   struct sql_expr **args, const enum sql_type *types,
                                   uint32_t arg_count, struct sql_call_options options,
                                   int position, struct sql_expr **out, struct sql_error *error) {
    const struct sql_aggregate *aggregate;
    enum sql_type result;
    enum sql_type arg_types[SQL_FUNCTION_ARGS_MAX];
    for (uint32_t i = 0; i < arg_count; i++) {
        int inner = position;
        if (!options.over && !sql_expr_walk(args[i], stop_at_aggregate, &inner)) {
            return sql_error_set_at(error, inner, SQLSTATE_GROUPING_ERROR,
                                    "aggregate function calls cannot be nested");
        }
    }
    TRY(sql_resolve_aggregate(name, types, arg_count, options.star, position, &aggregate, arg_types,
                              &result, error));
    struct sql_expr *expr = sql_build_node(build, SQL_EXPR_AGGREGATE, result, arg_count, position);
    for (uint32_t i = 0; i < arg_count; i++) {
        TRY(sql_build_implicit(build, args[i], arg_types[i], &expr->args[i], error));
        TRY(check_array_call(aggregate->name, expr->args[i], error));
        if (options.distinct) TRY(sql_build_refuse_points(expr->args[i], false, error));
    }
    expr->aggregate.aggregate = aggregate;
    expr->aggregate.distinct = options.distinct;
    expr->aggregate.star = options.star;
    expr->aggregate.keys_apart = sql_build_is_linguistic(build);
    if (options.filter != NULL) {
        TRY(sql_build_boolean(build, options.filter, "FILTER", &expr->aggregate.filter, error));
    }
    *out = expr;
    return sql_build_json_names(build, expr, error);
}

/* int4('7'), text(5): a type's catalog name called like a function is a cast (10.3, step 3). */
static bool is_cast_call(struct slice name, const enum sql_type *types, uint32_t arg_count,
                         enum sql_type *to) {
    if (arg_count != 1 || !sql_type_by_name(name, to)) return false;
    return sql_can_cast(types[0], *to, SQL_CAST_EXPLICIT);
}

static enum status build_extreme(struct sql_build *build, enum sql_expr_kind kind, const char *what,
                                 struct sql_expr **args, uint32_t arg_count, int position,
                                 struct sql_expr **out, struct sql_error *error) {
    struct sql_expr *expr = sql_build_node(build, kind, SQL_UNKNOWN, arg_count, position);
    memcpy(expr->args, args, arg_count * sizeof *args);
    struct sql_typed common;
    TRY(sql_build_common(build, expr->args, arg_count, what, &common, error));
    expr->type = common.type;
    expr->typmod = common.typmod;
    *out = expr;
    if (kind == SQL_EXPR_COALESCE) return STATUS_OK;
    TRY(sql_build_refuse_points(expr, true, error));
    return sql_build_ordering(build, out, error);
}

/* NULLIF's type is that of its left side as the operator = takes it. */
static enum status build_nullif(struct sql_build *build, struct sql_expr **args, int position,
                                struct sql_expr **out, struct sql_error *error) {
    struct sql_expr *equal;
    TRY(sql_build_operator(build, SLICE_LITERAL("="), args[0], args[1], position, &equal, error));
    struct sql_expr *left = equal->args[0];
    struct sql_expr *expr = sql_build_node(build, SQL_EXPR_NULLIF, left->type, 3, position);
    expr->typmod = left->typmod;
    expr->args[0] = left;
    expr->args[1] = left;
    expr->args[2] = equal->args[1];
    expr->call.function = equal->call.function;
    *out = expr;
    return STATUS_OK;
}

static const struct {
    const char *name, *what;
    enum sql_expr_kind kind;
} special_calls[] = {
    {"coalesce", "COALESCE", SQL_EXPR_COALESCE},
    {"greatest", "GREATEST", SQL_EXPR_GREATEST},
    {"least", "LEAST", SQL_EXPR_LEAST},
};

static enum status build_plain(struct sql_build *build, struct slice name, struct sql_expr **args,
                               const enum sql_type *types, uint32_t arg_count,
                               struct sql_call_options options, int position, struct sql_expr **out,
                               struct sql_error *error) {
    enum sql_type to;
    struct sql_resolved resolved;
    if (!sql_function_exists(name) && is_cast_call(name, types, arg_count, &to))
        return sql_build_cast(build, args[0], SQL_TYPED(to), position, out, error);
    enum status status = sql_build_enum_call(build, name, args, arg_count, position, out, error);
    if (status != STATUS_NOT_FOUND) return status;
    TRY(sql_resolve_function(name, types, arg_count, position, &resolved, error));
    if (options.over && options.filter != NULL && resolved.function->window != NULL) {
        return sql_error_set_at(error, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "FILTER is not implemented for non-aggregate window functions");
    }
    if (options.star || options.distinct || options.filter != NULL) {
        return not_an_aggregate(name, options, position, error);
    }
    TRY(make_call(build, &resolved, args, arg_count, position, out, error));
    TRY(sql_build_json_names(build, *out, error));
    return sql_build_ordering(build, out, error);
}

enum status sql_build_json_names(struct sql_build *build, struct sql_expr *call,
                                 struct sql_error *error) {
    if (call->type != SQL_JSON && call->type != SQL_JSONB) return STATUS_OK;
    for (uint32_t i = 0; i < call->arg_count; i++) {
        struct sql_expr *arg = call->args[i];
        if (!sql_type_has_names(arg->type)) continue;
        enum sql_type text = sql_type_is_array(arg->type) ? SQL_ARRAY(SQL_TEXT) : SQL_TEXT;
        TRY(sql_build_cast(build, arg, SQL_TYPED(text), arg->position, &call->args[i], error));
    }
    return STATUS_OK;
}

enum status sql_build_function(struct sql_build *build, struct slice name, struct sql_expr **args,
                               uint32_t arg_count, struct sql_call_options options, int position,
                               struct sql_expr **out, struct sql_error *error) {
    enum sql_type types[SQL_FUNCTION_ARGS_MAX];
    if (arg_count > SQL_FUNCTION_ARGS_MAX) {
        return sql_error_set_at(error, position, "54023",
                                "cannot pass more than %d arguments to a function",
                                SQL_FUNCTION_ARGS_MAX);
    }
    for (uint32_t i = 0; i < arg_count; i++)
        types[i] = sql_build_type(build, args[i]);
    if (sql_aggregate_exists(name)) {
        return build_aggregate(build, name, args, types, arg_count, options, position, out, error);
    }
    for (size_t i = 0; i < sizeof special_calls / sizeof special_calls[0] && arg_count > 0; i++) {
        if (!slice_equal(name, slice_of_string(special_calls[i].name))) continue;
        return build_extreme(build, special_calls[i].kind, special_calls[i].what, args, arg_count,
                             position, out, error);
    }
    if (arg_count == 2 && slice_equal(name, SLICE_LITERAL("nullif"))) {
        return build_nullif(build, args, position, out, error);
    }
    return build_plain(build, name, args, types, arg_count, options, position, out, error);
}
