/* sql_binder_subquery.c - queries within expressions, and the columns of enclosing queries in them.
 *
 * A column that no relation of a block has may belong to a block around it. The query is then asked
 * with that value, for each row anew: the value becomes an argument of the expression that asks
 * (PostgreSQL's "correlation vars"), and in the query it is an OUTER.
 *
 *   x op ANY (query)    is the query  SELECT x op q.column FROM (query) q,  asked with x
 *   x op ALL (query)    is NOT (x "not op" ANY (query))
 *   x IN (query)        is x = ANY (query)
 *
 * so that there are four things only that an answer can be: a value, all values in an array,
 * whether there is a row, and whether any row is true. */
#include "sql_binder_internal.h"

struct sql_expr *bind_outer(struct binder *binder, struct block *block, struct sql_expr *value) {
    struct bound_select *select = block->select;
    if (value->kind == SQL_EXPR_CONST || value->kind == SQL_EXPR_PARAM) return value;
    select->correlated = true;
    if (block->in_from && value->kind == SQL_EXPR_OUTER) return value;
    struct sql_expr *outer =
        sql_build_node(binder->build, SQL_EXPR_OUTER, value->type, 0, value->position);
    outer->typmod = value->typmod;
    outer->domain = value->domain;
    outer->collation = sql_expr_collation(value);
    outer->collated =
        sql_build_is_linguistic(binder->build) && sql_derive_collation(&value, 1).is_explicit;
    if (outer->collated && !outer->collation) outer->collation = SQL_COLLATION_DEFAULT;
    for (uint32_t i = 0; i < select->outer_count && !sql_expr_is_volatile(value); i++) {
        outer->outer = select->outer[i].slot;
        if (sql_expr_equal_at(arena_pace(binder->arena), select->outer[i].value, value))
            return outer;
    }
    outer->outer = binder->outer_count++;
    BIND_APPEND(binder, select->outer, select->outer_count,
                ((struct bound_outer){value, outer->outer}));
    return outer;
}

/* ---- asking ---------------------------------------------------------------------------------- */

static struct sql_expr *ask(struct binder *binder, enum sql_subquery_kind kind,
                            const struct bound_select *query, struct sql_typed type, int position) {
    struct sql_expr *expr =
        sql_build_node(binder->build, SQL_EXPR_SUBQUERY, type.type, query->outer_count, position);
    struct sql_subquery *subquery = ARENA_NEW(binder->arena, struct sql_subquery);
    uint32_t *slots = ARENA_ARRAY(binder->arena, uint32_t, query->outer_count + 1);
    for (uint32_t i = 0; i < query->outer_count; i++) {
        expr->args[i] = query->outer[i].value;
        slots[i] = query->outer[i].slot;
    }
    *subquery = (struct sql_subquery){
        .kind = kind, .number = binder->subquery_count, .slots = slots, .query = query};
    subquery->fickle = query->fickle && query->outer_count > 0; /* else it is asked but once */
    if (kind == SQL_SUBQUERY_EXISTS || kind == SQL_SUBQUERY_ANY)
        bind_effects_of_partial_read(binder, query);
    BIND_APPEND(binder, binder->subqueries, binder->subquery_count, subquery);
    expr->typmod = type.typmod;
    expr->subquery = subquery;
    return expr;
}

/* (query), EXISTS (query), ARRAY(query) */
static enum status bind_plain(struct binder *binder, const struct ast_expr *expr,
                              struct sql_expr **out) {
    struct bound_select *query = NULL;
    TRY(bind_select(binder, expr->query, 0, &query));
    if (expr->kind == AST_EXISTS) {
        *out = ask(binder, SQL_SUBQUERY_EXISTS, query, SQL_TYPED(SQL_BOOL), expr->position);
        return STATUS_OK;
    }
    if (query->visible_count != 1) {
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_SYNTAX_ERROR,
                                "subquery must return only one column");
    }
    struct sql_typed type = query->outputs[0].column.type;
    bool collects = expr->kind == AST_COLLECT;
    if (collects && sql_type_is_array(type.type)) {
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "an ARRAY of arrays from a subquery is not supported");
    }
    if (collects) type.type = SQL_ARRAY(type.type);
    *out = ask(binder, collects ? SQL_SUBQUERY_ARRAY : SQL_SUBQUERY_VALUE, query, type,
               expr->position);
    (*out)->collation = query->outputs[0].column.collation;
    if (!collects) (*out)->domain = query->outputs[0].column.domain;
    return STATUS_OK;
}

static struct sql_expr *select_value(struct binder *binder, struct block *block,
                                     struct sql_expr *value) {
    struct block *around = binder->block;
    binder->block = block;
    struct sql_typed type = bind_add_output(binder, value, "?column?")->column.type;
    binder->block = around;
    block->select->visible_count = 1;
    return ask(binder, SQL_SUBQUERY_VALUE, block->select, type, value->position);
}

struct sql_expr *bind_once(struct binder *binder, struct sql_expr *value) {
    if (!sql_expr_is_volatile(value) || bound_find(value, SQL_EXPR_OUTER) ||
        bound_find(value, SQL_EXPR_COLUMN))
        return value;
    struct block block = {.select = ARENA_NEW(binder->arena, struct bound_select)};
    return select_value(binder, &block, value);
}

struct sql_expr *bind_call_as_subquery(struct binder *binder, struct sql_expr *value,
                                       struct sql_expr *call) {
    struct bound_select *select = ARENA_NEW(binder->arena, struct bound_select);
    struct block block = {.select = select};
    for (uint32_t i = 0; i < call->arg_count; i++)
        call->args[i] = bind_outer(binder, &block, call->args[i]);
    select->fickle = call->call.function->volatility == SQL_VOLATILE;
    if (select->fickle && select->outer_count == 0) { /* uncorrelated, it would run only once */
        struct bound_outer unused = {sql_build_const(binder->build, sql_datum_bool(true), 0),
                                     binder->outer_count++};
        BIND_APPEND(binder, select->outer, select->outer_count, unused);
        select->correlated = true;
    }
    return select_value(binder, &block, value);
}

enum status bind_row_query(struct binder *binder, const struct ast_expr *expr, uint32_t width,
                           struct sql_expr ***out) {
    struct bound_select *query = NULL;
    const char *clause = binder->block->clause;
    binder->block->clause = "UPDATE";
    enum status status = bind_select(binder, expr->query, 0, &query);
    binder->block->clause = clause;
    TRY(status);
    if (query->visible_count != width) {
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_SYNTAX_ERROR,
                                "number of columns does not match number of values");
    }
    struct sql_expr *first =
        ask(binder, SQL_SUBQUERY_VALUE, query, query->outputs[0].column.type, expr->position);
    *out = ARENA_ARRAY(binder->arena, struct sql_expr *, width);
    (*out)[0] = first;
    for (uint32_t c = 1; c < width; c++) {
        struct sql_expr *value = (*out)[c] = arena_dup(binder->arena, first, sizeof *first);
        value->type = query->outputs[c].column.type.type;
        value->typmod = query->outputs[c].column.type.typmod;
        value->subquery = arena_dup(binder->arena, first->subquery, sizeof *first->subquery);
        value->subquery->column = c;
    }
    return STATUS_OK;
}

/* ---- comparing ------------------------------------------------------------------------------- */

/* One value, or the values of a row. */
static struct ast_exprs values_of(struct ast_expr *const *value) {
    if ((*value)->kind == AST_ROW) return (*value)->args;
    return (struct ast_exprs){.items = (struct ast_expr **)value, .count = 1};
}

/* In the block that has the query for its only relation: the values to the left, compared with its
 * columns. */
static enum status compare_columns(struct binder *binder, const struct ast_expr *expr,
                                   struct sql_expr **left, const struct bound_select *query,
                                   struct sql_expr **out) {
    struct block *block = binder->block;
    uint32_t count = query->visible_count;
    struct sql_expr **right = ARENA_ARRAY(binder->arena, struct sql_expr *, count);
    for (uint32_t i = 0; i < count; i++) {
        left[i] = bind_outer(binder, block, left[i]);
        right[i] = scope_column_expr(binder, &block->scope.columns[i], expr->position);
    }
    TRY(bind_row_operator(binder, expr->op, left, right, count, expr->position, out));
    if ((*out)->type == SQL_BOOL) return STATUS_OK;
    return sql_error_set_at(binder->error, expr->position, SQLSTATE_DATATYPE_MISMATCH,
                            "row comparison operator must yield type boolean, not type %s",
                            sql_type_info((*out)->type)->format_name);
}

static enum status bind_compared(struct binder *binder, const struct ast_expr *expr,
                                 struct block *block, struct sql_expr **test) {
    struct block *around = binder->block;
    struct ast_exprs values = values_of(&expr->args.items[0]);
    bool row = expr->kind == AST_BINARY; /* (a, b) = (query) */
    struct bound_select *query = NULL;
    binder->block = block;
    TRY(bind_select(binder, row ? expr->args.items[1]->query : expr->query, SELECT_IN_FROM,
                    &query));
    TRY(scope_of_relation(binder, bound_subquery_relation(binder, query, "ANY_subquery"), NULL,
                          &block->scope));
    binder->block = around;
    struct sql_expr **left = ARENA_ARRAY(binder->arena, struct sql_expr *, values.count);
    for (size_t i = 0; i < values.count; i++)
        TRY(bind_expr(binder, values.items[i], &left[i]));
    if (query->visible_count != values.count) {
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_SYNTAX_ERROR,
                                "subquery has too %s columns",
                                query->visible_count < values.count ? "few" : "many");
    }
    binder->block = block;
    return compare_columns(binder, expr, left, query, test);
}

enum status bind_subquery(struct binder *binder, const struct ast_expr *expr,
                          struct sql_expr **out) {
    struct block *around = binder->block;
    if (around->no_queries) { /* the clause is named in the plural */
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "cannot use subquery in %.*s", (int)strlen(around->clause) - 1,
                                around->clause);
    }
    if (expr->kind >= AST_SUBQUERY && expr->kind <= AST_COLLECT)
        return bind_plain(binder, expr, out);
    struct block *block = ARENA_NEW(binder->arena, struct block);
    struct sql_expr *test = NULL;
    block->select = ARENA_NEW(binder->arena, struct bound_select);
    block->around = around;
    TRY(bind_compared(binder, expr, block, &test));
    if (expr->kind == AST_ALL)
        TRY(sql_build_not(binder->build, test, expr->position, &test, binder->error));
    bind_add_output(binder, test, "?column?");
    block->select->visible_count = 1;
    binder->block = around;
    enum sql_subquery_kind kind = expr->kind == AST_BINARY ? SQL_SUBQUERY_VALUE : SQL_SUBQUERY_ANY;
    block->select->tests_any = kind == SQL_SUBQUERY_ANY;
    *out = ask(binder, kind, block->select, SQL_TYPED(SQL_BOOL), expr->position);
    if (expr->kind != AST_ALL && !expr->negated) return STATUS_OK;
    return sql_build_not(binder->build, *out, expr->position, out, binder->error);
}
