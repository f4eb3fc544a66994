/* sql_build_array.c - arrays: made of their elements, taken apart, searched by = ANY. */
#include "sql_build_internal.h"
#include "sql_datetime.h"
#include "sql_lexer.h"
#include "sql_routine.h"

static struct slice constructor(void) { return SLICE_LITERAL("ARRAY"); }

enum status sql_build_array(struct sql_build *build, struct sql_expr **args, uint32_t count,
                            enum sql_type type, int position, struct sql_expr **out,
                            struct sql_error *error) {
    struct sql_typed common = SQL_TYPED(type);
    struct sql_resolved resolved;
    if (count == 0 && type == SQL_UNKNOWN) {
        (void)sql_error_set_at(error, position, SQLSTATE_INDETERMINATE_DATATYPE,
                               "cannot determine type of empty array");
        sql_error_hint(error, "Explicitly cast to the desired type, for example "
                              "ARRAY[]::integer[].");
        return STATUS_INVALID;
    }
    if (type == SQL_UNKNOWN) TRY(sql_build_common(build, args, count, "ARRAY", &common, error));
    enum sql_type element =
        sql_type_is_array(common.type) ? sql_type_element(common.type) : common.type;
    TRY(sql_resolve_function(constructor(), &element, 1, position, &resolved, error));
    struct sql_expr *expr =
        sql_build_node(build, SQL_EXPR_CALL, SQL_ARRAY(element), count, position);
    expr->call.function = resolved.function;
    TRY(sql_build_attach_enum(build, expr, error));
    for (uint32_t i = 0; i < count; i++)
        TRY(sql_build_cast(build, args[i], SQL_TYPED(common.type), args[i]->position,
                           &expr->args[i], error));
    *out = expr;
    return STATUS_OK;
}

enum status sql_build_subscript(struct sql_build *build, struct sql_expr **args, uint32_t count,
                                bool slice, int position, struct sql_expr **out,
                                struct sql_error *error) {
    enum sql_type type = sql_build_type(build, args[0]);
    struct slice name = slice ? SLICE_LITERAL("[:]") : SLICE_LITERAL("[]");
    enum sql_type index_type = SQL_INT4;
    if (type == SQL_JSONB && !slice) {
        name = SLICE_LITERAL("jsonb_extract_path");
        index_type = SQL_TEXT;
    }
    if (!sql_type_is_array(type) && index_type != SQL_TEXT && (type != SQL_NAME || slice))
        return sql_error_set_at(error, args[0]->position, SQLSTATE_DATATYPE_MISMATCH,
                                "cannot subscript type %s because it does not support subscripting",
                                sql_type_info(type)->format_name);
    for (uint32_t i = 1; i < count; i++) {
        struct sql_expr *index;
        TRY(sql_build_coerce(build, args[i], SQL_TYPED(index_type), SQL_CAST_ASSIGNMENT, &index,
                             error));
        if (index == NULL)
            return sql_error_set_at(error, args[i]->position, SQLSTATE_DATATYPE_MISMATCH,
                                    "array subscript must have type integer");
        args[i] = index;
    }
    return sql_build_function(build, name, args, count, (struct sql_call_options){0}, position, out,
                              error);
}

/* ---- ANY and ALL ---------------------------------------------------------------------------- */

/* What the operator takes on the right of `left`. PostgreSQL compares names and "char" values with
 * operators of their own, which are those of text here. An OID may be written as a name. */
static enum sql_type operand_type(struct slice op, enum sql_type left) {
    struct sql_resolved resolved;
    bool keeps_type = sql_is_among(op, " = <> < <= > >= ") &&
                      (left == SQL_NAME || left == SQL_CHAR || sql_type_is_object(left));
    if (keeps_type || sql_resolve_operator(op, &left, SQL_UNKNOWN, 0, &resolved,
                                           &(struct sql_error){0}) != STATUS_OK)
        return left;
    return resolved.arg_types[1];
}

/* Could release 0.9 have stored this text, or built an index with it? */
static bool may_be_old_text(const struct sql_build *build) {
    const struct sql_variables *variables = build->variables;
    if (build->expansions && build->expansions->is_stored) return false;
    if (build->stored_text || build->sees_write_only || (variables && variables->is_stored))
        return true;
    if (build->expansions) return build->expansions->is_pinned;
    return build->answers == SQL_ANSWERS_0_11 && variables && variables->routine &&
           variables->routine->volatility == SQL_IMMUTABLE;
}

/* Releases up to 0.9 give an untyped array the type of the left side. False if they fail. */
static bool settle_as_left(struct sql_build *build, struct slice op, enum sql_type left,
                           struct sql_expr **array) {
    struct sql_error ignored = {0};
    struct sql_resolved resolved;
    struct sql_expr *settled;
    if (sql_resolve_operator(op, &left, left, 0, &resolved, &ignored) != STATUS_OK ||
        sql_build_implicit(build, *array, SQL_ARRAY(left), &settled, &ignored) != STATUS_OK)
        return false;
    *array = settled;
    return true;
}

/* An older definition keeps its meaning, so a new one gets a cast. A cidr keeps it in every text,
 * because a short form like '10.1' is no inet. */
static enum status settle_array(struct sql_build *build, struct slice op, enum sql_type left,
                                struct sql_expr **array, struct sql_error *error) {
    if (left == SQL_UNKNOWN) left = SQL_TEXT;
    if (sql_type_is_array(left)) left = sql_type_element(left);
    enum sql_type element = operand_type(op, left);
    if (sql_type_is_array(element)) element = left;
    bool differs = element != left && left != SQL_VARCHAR && (*array)->kind == SQL_EXPR_CONST;
    if (differs && (left == SQL_CIDR || may_be_old_text(build)) &&
        settle_as_left(build, op, left, array)) {
        if (element != SQL_TEXT) return STATUS_OK; /* as text, it can match a query's predicate */
    } else if (differs && build->expansions) {
        const struct sql_datum *value = &(*array)->constant;
        const char *literal =
            value->is_null ? "NULL" : sql_quote_literal(build->arena, value->text);
        const char *cast =
            arena_printf(build->arena, "%s::%s[]", literal, sql_type_info(element)->name);
        sql_expansions_add(build->arena, build->expansions,
                           (struct sql_expansion){(*array)->position, 1, cast, false});
    }
    return sql_build_implicit(build, *array, SQL_ARRAY(element), array, error);
}

enum status sql_build_quantified(struct sql_build *build, struct slice op, struct sql_expr *left,
                                 struct sql_expr *array, bool all, int position,
                                 struct sql_expr **out, struct sql_error *error) {
    struct sql_expr *expr = sql_build_node(build, SQL_EXPR_QUANTIFIED, SQL_BOOL, 2, position);
    enum sql_type type = sql_build_type(build, left);
    if (sql_build_type(build, array) == SQL_UNKNOWN)
        TRY(settle_array(build, op, type, &array, error));
    struct sql_expr both = {.args = (struct sql_expr *[]){left, array}, .arg_count = 2};
    enum sql_collation collation = sql_expr_input_collation(&both); /* folding would lose it */
    if (!build->as_written) array = sql_expr_fold(build->arena, array);
    if (!sql_type_is_array(array->type))
        return sql_error_set_at(error, position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "op ANY/ALL (array) requires array on right side");
    enum sql_type element = sql_type_element(array->type);
    if (left->type == SQL_UNKNOWN) TRY(sql_build_implicit(build, left, element, &left, error));
    struct sql_expr *columns[2] = {
        sql_build_column(build, 0, 0, SQL_TYPED(left->type), NULL, position),
        sql_build_column(build, 0, 1, SQL_TYPED(element), NULL, position)};
    if (build->answers < SQL_ANSWERS_0_11) columns[0]->collation = collation;
    TRY(sql_build_operator(build, op, columns[0], columns[1], position, &expr->quantified.test,
                           error));
    if (expr->quantified.test->type != SQL_BOOL)
        return sql_error_set_at(error, position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "op ANY/ALL (array) requires operator to yield boolean");
    expr->negated = all;
    expr->args[0] = left;
    expr->args[1] = array;
    /* x = ANY (array) asks what x IN (...) asks, if the list is known before the first row. */
    if (sql_expr_is_membership(expr) && sql_expr_is_fixed(array)) expr->kind = SQL_EXPR_IN;
    *out = expr;
    return STATUS_OK;
}
