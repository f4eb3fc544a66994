/* sql_explain_expr.c - bound expressions as SQL text, in the manner of PostgreSQL's ruleutils.c. */
#include <ctype.h>
#include <strings.h>

#include "mem.h"
#include "sql_collated.h"
#include "sql_datetime.h"
#include "sql_explain_internal.h"
#include "sql_lexer.h"
#include "sql_overload.h"
#include "sql_planner.h"

/* A plan omits the casts that were not written and keep the value's storage. A definition shows
 * those that chose an operator or function, so that it keeps its meaning if a column changes its
 * type. Among numbers and among dates, PostgreSQL's operators need no cast. */
static bool is_cast_shown(const struct sql_expr *expr, const struct explain_scope *scope) {
    if (expr->cast.context == SQL_CAST_EXPLICIT || expr->cast.cast == NULL ||
        sql_type_storage(expr->type) != sql_type_storage(expr->args[0]->type))
        return true;
    return scope->style != EXPLAIN_PLAN && expr->cast.context == SQL_CAST_IMPLICIT &&
           (sql_type_is_string(expr->type) || expr->type == SQL_INET || expr->type == SQL_OID ||
            expr->args[0]->kind == SQL_EXPR_CONST);
}

static bool is_operator(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_CALL && expr->call.is_operator;
}

static bool is_logic(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_AND || expr->kind == SQL_EXPR_OR || expr->kind == SQL_EXPR_NOT;
}

/* These stand in parentheses, of which the pretty style omits some. */
static bool is_compound(const struct sql_expr *expr) {
    return is_operator(expr) || (expr->kind >= SQL_EXPR_AND && expr->kind <= SQL_EXPR_DISTINCT) ||
           expr->kind == SQL_EXPR_IN || expr->kind == SQL_EXPR_QUANTIFIED;
}

/* 1 for a sum, 2 for a product, otherwise 0. */
static int arithmetic_precedence(const struct sql_expr *expr) {
    if (!is_operator(expr) || expr->arg_count != 2 || expr->call.function->name[1]) return 0;
    char name = expr->call.function->name[0];
    return strchr("+-", name) ? 1 : strchr("*/%", name) ? 2 : 0;
}

static bool needs_parentheses(const struct sql_expr *parent, const struct sql_expr *child,
                              bool is_left) {
    if (child->collated) return parent->kind == SQL_EXPR_CAST || sql_expr_checked_domain(parent);
    if (child->kind == SQL_EXPR_CAST) /* from or to text, it counts as its argument */
        return (sql_type_is_string(child->type) || sql_type_is_string(child->args[0]->type)) &&
               is_compound(child->args[0]);
    if (!is_compound(child)) return false;
    if (is_logic(child))
        return parent->kind != SQL_EXPR_OR &&
               (parent->kind != SQL_EXPR_AND || child->kind == SQL_EXPR_OR);
    if (is_logic(parent)) return child->kind == SQL_EXPR_IN || child->kind == SQL_EXPR_QUANTIFIED;
    int outer = arithmetic_precedence(parent), inner = arithmetic_precedence(child);
    return outer == 0 || inner < outer || (inner == outer && !is_left);
}

/* PostgreSQL compares a name with a text without a cast. */
static void print_operand(const struct sql_expr *parent, uint32_t i,
                          const struct explain_scope *scope, struct buf *out) {
    const struct sql_expr *child = parent->args[i];
    if (child->type == SQL_COLLATED) child = sql_expr_strip_collated(child);
    while (child->kind == SQL_EXPR_CAST &&
           (!is_cast_shown(child, scope) ||
            (is_operator(parent) && child->cast.context == SQL_CAST_IMPLICIT &&
             child->args[0]->type == SQL_NAME)))
        child = child->args[0];
    bool enclosed = scope->style == EXPLAIN_PRETTY && needs_parentheses(parent, child, i == 0);
    if (enclosed) buf_append_byte(out, '(');
    explain_expr(child, scope, out);
    if (enclosed) buf_append_byte(out, ')');
}

static void print_list(const struct sql_expr *expr, uint32_t from, const char *separator,
                       const struct explain_scope *scope, struct buf *out) {
    for (uint32_t i = from; i < expr->arg_count; i++) {
        if (i > from) buf_append_string(out, separator);
        explain_expr(expr->args[i], scope, out);
    }
}

static void print_quoted(struct slice text, struct buf *out) {
    buf_append_byte(out, '\'');
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '\'') buf_append_byte(out, '\'');
        buf_append_byte(out, text.data[i]);
    }
    buf_append_byte(out, '\'');
}

static void print_type(enum sql_type type, int32_t typmod, struct buf *out) {
    struct arena arena;
    arena_init(&arena, 0);
    buf_append_string(out, sql_type_format(&arena, type, typmod));
    arena_deinit(&arena);
}

static void print_type_of(const struct sql_expr *expr, struct buf *out) {
    if (!expr->enumeration) {
        print_type(expr->type, expr->typmod, out);
        return;
    }
    sql_put_qualified(out, expr->enumeration->schema, expr->enumeration->name);
    if (sql_type_is_array(expr->type)) buf_append_string(out, "[]");
}

/* Booleans speak for themselves, and so do numbers without a sign; all else says its type. A
 * definition is parsed again, so its whole numerics must not look like integers. */
static void print_constant(const struct sql_expr *expr, enum explain_style style, struct buf *out) {
    const struct sql_datum *value = &expr->constant;
    struct buf text = BUF_INIT;
    if (!value->is_null) sql_datum_print(value, NULL, &text);
    bool number = expr->type == SQL_INT4 ||
                  (expr->type == SQL_NUMERIC &&
                   (style == EXPLAIN_PLAN || (text.len > 0 && memchr(text.data, '.', text.len))));
    bool plain = expr->type == SQL_BOOL ||
                 (number && text.len > 0 && text.data[0] <= '9' && text.data[0] >= '0');
    if (value->is_null) {
        buf_append_string(out, "NULL");
        plain = false;
    } else if (expr->type == SQL_BOOL) { /* t and f are for results */
        buf_append_string(out, value->boolean ? "true" : "false");
    } else if (plain) {
        buf_append_slice(out, buf_slice(&text));
    } else {
        print_quoted(buf_slice(&text), out);
    }
    buf_deinit(&text);
    if (plain || expr->type == SQL_UNKNOWN) return;
    buf_append_string(out, "::");
    print_type_of(expr, out);
}

/* a[1], a[1:2] */
static void print_subscripts(const struct sql_expr *expr, const struct explain_scope *scope,
                             struct buf *out) {
    bool slice = expr->call.function->name[1] == ':';
    bool enclosed = expr->args[0]->kind != SQL_EXPR_COLUMN || expr->args[0]->collated;
    if (enclosed) buf_append_byte(out, '(');
    explain_expr(expr->args[0], scope, out);
    if (enclosed) buf_append_byte(out, ')');
    for (uint32_t i = 1; i < expr->arg_count; i++) {
        buf_append_byte(out, slice && i % 2 == 0 ? ':' : '[');
        explain_expr(expr->args[i], scope, out);
        if (!slice || i % 2 == 0) buf_append_byte(out, ']');
    }
}

/* A function that is named like a keyword needs quotes, unless the keyword alone calls it. */
static void print_function(const struct sql_expr *expr, const struct explain_scope *scope,
                           struct buf *out) {
    static const char *const bare[] = {"CURRENT_DATE",   "CURRENT_TIMESTAMP", "LOCALTIME",
                                       "LOCALTIMESTAMP", "CURRENT_USER",      "SESSION_USER",
                                       "USER",           "CURRENT_CATALOG",   "CURRENT_TIME",
                                       "VALUE"};
    const char *name = expr->call.function->name;
    for (size_t i = 0; i < ARRAY_LEN(bare); i++) {
        if (strcasecmp(name, bare[i]) != 0) continue;
        buf_append_string(out, bare[i]);
        return;
    }
    if (strcmp(name, "RECORD_TEXT") == 0) {
        buf_append_string(out, "(ROW(");
        print_list(expr, true, ", ", scope, out);
        buf_append_string(out, "))::text");
        return;
    }
    bool array = strcmp(name, "ARRAY") == 0;
    if (expr->call.function->is_hidden) buf_append_string(out, "pg_catalog.");
    if (!array) sql_put_identifier(out, name);
    buf_append_string(out, array ? "ARRAY[" : "(");
    /* The first argument of enum_range and its relatives comes from the binder. */
    print_list(expr, strncmp(name, "enum_", 5) == 0, ", ", scope, out);
    buf_append_byte(out, array ? ']' : ')');
    if (!array || expr->arg_count > 0) return;
    buf_append_string(out, "::");
    print_type_of(expr, out);
}

static bool is_word(struct slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (!isalpha(text.data[i])) return false;
    return text.len > 0;
}

/* EXTRACT and AT TIME ZONE, which the parser turns into calls. False: it is neither. */
static bool print_date_syntax(const struct sql_expr *expr, const struct explain_scope *scope,
                              struct buf *out) {
    const char *name = expr->call.function->name;
    if (scope->style == EXPLAIN_PLAN || expr->arg_count != 2) return false;
    const struct sql_expr *first = expr->args[0];
    if (strcmp(name, "timezone") == 0 && expr->args[1]->position < first->position) {
        buf_append_byte(out, '(');
        print_operand(expr, 1, scope, out);
        buf_append_string(out, " AT TIME ZONE ");
        print_operand(expr, 0, scope, out);
    } else if (strcmp(name, "extract") == 0 && first->kind == SQL_EXPR_CONST &&
               !first->constant.is_null && is_word(first->constant.text)) {
        buf_append_string(out, "EXTRACT(");
        buf_append_slice(out, first->constant.text);
        buf_append_string(out, " FROM ");
        explain_expr(expr->args[1], scope, out);
    } else {
        return false;
    }
    buf_append_byte(out, ')');
    return true;
}

/* A definition has the arguments that were written, with every cast that chose the overload. */
static void print_written_arguments(const struct sql_expr *call, const struct explain_scope *scope,
                                    struct buf *out) {
    for (uint32_t i = 0; i < call->call.function->arg_count; i++) {
        const struct sql_parameter *parameter = &call->call.function->parameters[i];
        struct sql_expr arg = *call->args[parameter->place];
        if (arg.kind == SQL_EXPR_CAST) arg.cast.context = SQL_CAST_EXPLICIT;
        if (i > 0) buf_append_string(out, ", ");
        if (parameter->name) {
            sql_put_identifier(out, parameter->name);
            buf_append_string(out, " => ");
        }
        explain_expr(&arg, scope, out);
    }
}

static void print_operator_name(const struct sql_expr *call, struct buf *out) {
    buf_printf(out, call->call.overrides_collation ? "~%s~" : "%s", call->call.function->name);
}

static void print_call(const struct sql_expr *expr, const struct explain_scope *scope,
                       struct buf *out) {
    if (sql_expr_strip_collated(expr) != expr) {
        explain_expr(expr->args[0], scope, out);
        return;
    }
    const char *name = expr->call.function->name, *schema = expr->call.function->schema;
    if (schema) {
        struct sql_expr written = *expr;
        written.arg_count--;
        sql_put_qualified(out, schema[0] ? schema : NULL, name);
        uint32_t slot = scope->style == EXPLAIN_STORED ? sql_expr_routine(expr)->slot : 0;
        if (slot != 0) buf_printf(out, "#%u", slot == SQL_ANY_SLOT ? 0 : slot);
        buf_append_byte(out, '(');
        if (scope->style == EXPLAIN_PLAN)
            print_list(&written, false, ", ", scope, out);
        else
            print_written_arguments(expr, scope, out);
        buf_append_byte(out, ')');
        return;
    }
    if (name[0] == '[') {
        print_subscripts(expr, scope, out);
        return;
    }
    if (!expr->call.is_operator) {
        if (!print_date_syntax(expr, scope, out)) print_function(expr, scope, out);
        return;
    }
    if (expr->arg_count == 2) {
        print_operand(expr, 0, scope, out);
        buf_append_byte(out, ' ');
    }
    print_operator_name(expr, out);
    buf_append_byte(out, ' ');
    print_operand(expr, expr->arg_count - 1, scope, out);
}

/* (x)::type, or CURRENT_TIMESTAMP(3) */
static void print_cast(const struct sql_expr *expr, const struct explain_scope *scope,
                       struct buf *out) {
    bool bare = scope->style == EXPLAIN_PRETTY;
    const struct sql_expr *arg = expr->args[0];
    if (!expr->cast.cast && arg->kind == SQL_EXPR_CALL && !arg->call.function->schema &&
        sql_is_among(slice_of_string(arg->call.function->name),
                     " current_timestamp localtimestamp localtime ")) {
        explain_expr(arg, scope, out);
        buf_printf(out, "(%d)", expr->typmod);
        return;
    }
    if (!is_cast_shown(expr, scope)) {
        explain_expr(expr->args[0], scope, out);
        return;
    }
    if (!bare) buf_append_byte(out, '(');
    print_operand(expr, 0, scope, out);
    buf_append_string(out, bare ? "::" : ")::");
    print_type_of(expr, out);
}

static void print_domain_cast(const struct sql_expr *expr, const struct explain_scope *scope,
                              struct buf *out) {
    bool bare = scope->style == EXPLAIN_PRETTY;
    if (!bare) buf_append_byte(out, '(');
    print_operand(expr, 0, scope, out);
    buf_append_string(out, bare ? "::" : ")::");
    sql_put_qualified(out, expr->call.domain->schema, expr->call.domain->name);
    if (expr->type != expr->call.domain->domain->value.type.type) buf_append_string(out, "[]");
}

static void print_case(const struct sql_expr *expr, const struct explain_scope *scope,
                       struct buf *out) {
    buf_append_string(out, "CASE");
    for (uint32_t i = 0; i + 1 < expr->arg_count; i += 2) {
        buf_append_string(out, " WHEN ");
        explain_expr(expr->args[i], scope, out);
        buf_append_string(out, " THEN ");
        explain_expr(expr->args[i + 1], scope, out);
    }
    buf_append_string(out, " ELSE ");
    explain_expr(expr->args[expr->arg_count - 1], scope, out);
    buf_append_string(out, " END");
}

void explain_direction(struct sql_window_order order, struct buf *out) {
    if (order.descending) buf_append_string(out, " DESC");
    if (order.descending != order.nulls_first)
        buf_append_string(out, order.nulls_first ? " NULLS FIRST" : " NULLS LAST");
}

static void print_aggregate(const struct sql_expr *expr, const struct explain_scope *scope,
                            struct buf *out) {
    buf_append_string(out, expr->aggregate.aggregate->name);
    buf_append_byte(out, '(');
    if (expr->aggregate.distinct) buf_append_string(out, "DISTINCT ");
    if (expr->aggregate.star) buf_append_byte(out, '*');
    uint32_t own = expr->arg_count - expr->aggregate.order_count;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        if (i > 0) buf_append_string(out, i == own ? " ORDER BY " : ", ");
        explain_expr(expr->args[i], scope, out);
        if (i >= own) explain_direction(expr->aggregate.order[i - own], out);
    }
    buf_append_byte(out, ')');
    if (expr->aggregate.filter == NULL) return;
    buf_append_string(out, " FILTER (WHERE ");
    explain_expr(expr->aggregate.filter, scope, out);
    buf_append_byte(out, ')');
}

/* What stands between, behind or before the arguments. */
static const char *const words[] = {
    [SQL_EXPR_AND] = " AND ",         [SQL_EXPR_OR] = " OR ",
    [SQL_EXPR_IS_NULL] = "NULL",      [SQL_EXPR_IS_TRUE] = "TRUE",
    [SQL_EXPR_IS_FALSE] = "FALSE",    [SQL_EXPR_DISTINCT] = "DISTINCT FROM",
    [SQL_EXPR_COALESCE] = "COALESCE", [SQL_EXPR_NULLIF] = "NULLIF",
    [SQL_EXPR_GREATEST] = "GREATEST", [SQL_EXPR_LEAST] = "LEAST",
};

static void print_test(const struct sql_expr *expr, const struct explain_scope *scope,
                       struct buf *out) {
    print_operand(expr, 0, scope, out);
    buf_printf(out, " IS %s%s", expr->negated ? "NOT " : "", words[expr->kind]);
    if (expr->kind == SQL_EXPR_DISTINCT) {
        buf_append_byte(out, ' ');
        print_operand(expr, 1, scope, out);
    }
}

/* (x op ANY (array)); of IN the list may be one too. */
static void print_quantified(const struct sql_expr *expr, const struct explain_scope *scope,
                             struct buf *out) {
    print_operand(expr, 0, scope, out);
    buf_append_byte(out, ' ');
    print_operator_name(expr->quantified.test, out);
    buf_append_string(out, expr->negated ? " ALL (" : " ANY (");
    explain_expr(expr->args[1], scope, out);
    buf_append_byte(out, ')');
}

static void print_in(const struct sql_expr *expr, const struct explain_scope *scope,
                     struct buf *out) {
    if (expr->quantified.test != NULL) {
        print_quantified(expr, scope, out);
        return;
    }
    print_operand(expr, 0, scope, out);
    buf_append_string(out, expr->negated ? " NOT IN (" : " IN (");
    print_list(expr, 1, ", ", scope, out);
    buf_append_byte(out, ')');
}

static void print_named(const struct sql_expr *expr, const struct explain_scope *scope,
                        struct buf *out) {
    uint32_t first = expr->kind == SQL_EXPR_NULLIF; /* its args[0] is the result, again */
    buf_append_string(out, words[expr->kind]);
    buf_append_byte(out, '(');
    print_list(expr, first, ", ", scope, out);
    buf_append_byte(out, ')');
}

static void print_infix(const struct sql_expr *expr, const struct explain_scope *scope,
                        struct buf *out) {
    if (scope->style != EXPLAIN_PLAN && expr->args[0]->kind == expr->kind)
        print_infix(expr->args[0], scope, out);
    else
        print_operand(expr, 0, scope, out);
    for (uint32_t i = 1; i < expr->arg_count; i++) {
        buf_append_string(out, words[expr->kind]);
        print_operand(expr, i, scope, out);
    }
}

static void print_scoped_column(const struct sql_expr *expr, const struct explain_scope *scope,
                                struct buf *out) {
    uint32_t index = expr->column.index;
    const struct sql_plan *plan = scope->left;
    if (plan != NULL && index >= plan->column_count && scope->right != NULL) {
        index -= plan->column_count;
        plan = scope->right;
    }
    if (plan == NULL || index >= plan->column_count) {
        sql_put_identifier(out, expr->column.name != NULL ? expr->column.name : "?column?");
        return;
    }
    explain_column(plan, index, scope->qualify, out);
}

static void print_subquery(const struct sql_expr *expr, const struct explain_scope *scope,
                           struct buf *out) {
    buf_printf(out, "(SubPlan %u", expr->subquery->number + 1);
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        buf_printf(out, "%s $outer%u = ", i == 0 ? " with" : ",", expr->subquery->slots[i]);
        explain_expr(expr->args[i], scope, out);
    }
    buf_append_byte(out, ')');
}

static void print_node(const struct sql_expr *expr, const struct explain_scope *scope,
                       struct buf *out) {
    switch (expr->kind) {
    case SQL_EXPR_CONST:
        print_constant(expr, scope->style, out);
        break;
    case SQL_EXPR_COLUMN:
        print_scoped_column(expr, scope, out);
        break;
    case SQL_EXPR_PARAM:
        buf_printf(out, "$%u", expr->param + 1);
        break;
    case SQL_EXPR_CALL:
        (expr->call.domain ? print_domain_cast : print_call)(expr, scope, out);
        break;
    case SQL_EXPR_CAST:
        print_cast(expr, scope, out);
        break;
    case SQL_EXPR_AND:
    case SQL_EXPR_OR:
        print_infix(expr, scope, out);
        break;
    case SQL_EXPR_NOT:
        buf_append_string(out, "NOT ");
        print_operand(expr, 0, scope, out);
        break;
    case SQL_EXPR_IS_NULL:
    case SQL_EXPR_IS_TRUE:
    case SQL_EXPR_IS_FALSE:
    case SQL_EXPR_DISTINCT:
        print_test(expr, scope, out);
        break;
    case SQL_EXPR_CASE:
        print_case(expr, scope, out);
        break;
    case SQL_EXPR_COALESCE:
    case SQL_EXPR_NULLIF:
    case SQL_EXPR_GREATEST:
    case SQL_EXPR_LEAST:
        print_named(expr, scope, out);
        break;
    case SQL_EXPR_IN:
    case SQL_EXPR_QUANTIFIED:
        print_in(expr, scope, out);
        break;
    case SQL_EXPR_OUTER:
        buf_printf(out, "$outer%u", expr->outer);
        break;
    case SQL_EXPR_SUBQUERY:
        print_subquery(expr, scope, out);
        break;
    case SQL_EXPR_AGGREGATE:
        print_aggregate(expr, scope, out);
        break;
    case SQL_EXPR_WINDOW:
        break; /* the plan has columns for them */
    }
}

void explain_expr(const struct sql_expr *expr, const struct explain_scope *scope, struct buf *out) {
    bool collated = expr->collated && scope->style != EXPLAIN_PLAN;
    bool pretty = scope->style == EXPLAIN_PRETTY;
    bool enclosed = (collated || !pretty) && is_compound(expr);
    if (collated && !pretty) buf_append_byte(out, '(');
    if (enclosed) buf_append_byte(out, '(');
    print_node(expr, scope, out);
    if (enclosed) buf_append_byte(out, ')');
    if (collated)
        buf_printf(out, " COLLATE \"%s\"%s",
                   sql_collation_name(expr->collation).text, pretty ? "" : ")");
}

void explain_column(const struct sql_plan *plan, uint32_t index, bool qualify, struct buf *out) {
    const struct sql_plan_column *column = &plan->columns[index];
    if (column->name != NULL) {
        if (qualify && column->origin != NULL) buf_printf(out, "%s.", column->origin);
        sql_put_identifier(out, column->name);
        return;
    }
    struct explain_scope scope = {plan->left, plan->right, qualify, EXPLAIN_PLAN};
    if (plan->kind != SQL_PLAN_AGGREGATE) {
        struct sql_expr passed_on = {.kind = SQL_EXPR_COLUMN, .column.index = index};
        explain_expr(plan->kind == SQL_PLAN_PROJECT ? plan->project.exprs[index] : &passed_on,
                     &scope, out);
        return;
    }
    const struct sql_plan_aggregate *node = &plan->aggregate;
    const struct sql_expr *expr = index < node->group_count
                                      ? node->groups[index]
                                      : node->aggregates[index - node->group_count];
    buf_append_byte(out, '(');
    explain_expr(expr, &scope, out);
    buf_append_byte(out, ')');
}

void sql_print_expr(const struct sql_expr *expr, bool pretty, struct buf *out) {
    struct explain_scope scope = {.style = pretty ? EXPLAIN_PRETTY : EXPLAIN_DEFINITION};
    explain_expr(expr, &scope, out);
}

static const char *text_of(struct arena *arena, const struct sql_expr *expr,
                           enum explain_style style) {
    struct buf text = BUF_INIT;
    if (expr == NULL) return NULL;
    explain_expr(expr, &(struct explain_scope){.style = style}, &text);
    const char *copy = arena_string(arena, buf_slice(&text));
    buf_deinit(&text);
    return copy;
}

const char *sql_expr_text(struct arena *arena, const struct sql_expr *expr) {
    return text_of(arena, expr, EXPLAIN_DEFINITION);
}

const char *sql_expr_stored_text(struct arena *arena, const struct sql_expr *expr) {
    return text_of(arena, expr, EXPLAIN_STORED);
}

void sql_explain_index_column(const struct sql_table *table, const struct sql_index_column *column,
                              bool pretty, struct buf *out) {
    struct explain_scope scope = {.style = pretty ? EXPLAIN_PRETTY : EXPLAIN_DEFINITION};
    if (column->bound == NULL) {
        sql_put_identifier(out, table->columns[column->column].name);
        return;
    }
    const struct sql_expr *key = column->bound;
    /* Only what looks like a call stands alone, and not a[1], ARRAY[a] or a cast to a domain. */
    bool enclosed =
        key->kind == SQL_EXPR_CALL
            ? is_operator(key) || key->call.domain || strchr("[A", key->call.function->name[0])
            : key->kind < SQL_EXPR_COALESCE || key->kind > SQL_EXPR_LEAST;
    if (enclosed) buf_append_byte(out, '(');
    explain_expr(key, &scope, out);
    if (enclosed) buf_append_byte(out, ')');
}
