/* sql_binder_group.c - ORDER BY, GROUP BY, DISTINCT: what their items mean, and what they forbid.
 *
 * An item is an output's name, an output's number, or an expression: SQL-92's rule first, then
 * SQL-99's, as PostgreSQL's findTargetlistEntrySQL92 has it. */
#include "sql_binder_internal.h"
#include "sql_binder_match.h"
#include "sql_datetime.h"

/* Lists of thousands of expressions are compared with each other. */
static bool is_same(const struct binder *binder, const struct sql_expr *a,
                    const struct sql_expr *b) {
    struct pace *pace = arena_pace(binder->arena);
    return sql_expr_equal_at(pace, a, b) ||
           (binder->subquery_count > 1 && bound_exprs_match(pace, a, b));
}

/* ---- what an item means --------------------------------------------------------------------- */

/* The visible output of that name, or -1; 42702 if two different ones have it. */
static enum status output_by_name(struct binder *binder, const struct ast_expr *name,
                                  const char *clause, int *out) {
    const struct bound_select *select = binder->block->select;
    *out = -1;
    for (uint32_t i = 0; i < select->visible_count; i++) {
        if (strcmp(select->outputs[i].column.name, name->name) != 0) continue;
        if (*out >= 0 && !is_same(binder, select->outputs[*out].expr, select->outputs[i].expr)) {
            return sql_error_set_at(binder->error, name->position, SQLSTATE_AMBIGUOUS_COLUMN,
                                    "%s \"%s\" is ambiguous", clause, name->name);
        }
        if (*out < 0) *out = (int)i;
    }
    return STATUS_OK;
}

static enum status output_by_number(struct binder *binder, const struct ast_expr *number,
                                    const char *clause, int *out) {
    const struct bound_select *select = binder->block->select;
    if (number->kind != AST_INTEGER || number->integer != (int32_t)number->integer) {
        return sql_error_set_at(binder->error, number->position, SQLSTATE_SYNTAX_ERROR,
                                "non-integer constant in %s", clause);
    }
    if (number->integer < 1 || number->integer > select->visible_count) {
        return sql_error_set_at(binder->error, number->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                                "%s position %lld is not in select list", clause,
                                (long long)number->integer);
    }
    *out = (int)number->integer - 1;
    return STATUS_OK;
}

static bool is_constant(const struct ast_expr *item) {
    return item->kind == AST_INTEGER || item->kind == AST_NUMERIC || item->kind == AST_STRING ||
           item->kind == AST_NULL;
}

static bool names_input(const struct binder *binder, const char *name) {
    const struct scope *scope = &binder->block->scope;
    for (size_t i = 0; i < scope->column_count; i++) {
        if (strcmp(scope->columns[i].name, name) == 0) return true;
    }
    return false;
}

/* *output: which output the item is; -1: none, then *expr is a new expression. */
static enum status resolve_item(struct binder *binder, const struct ast_expr *item,
                                const char *clause, bool inputs_first, int *output,
                                struct sql_expr **expr) {
    *output = -1;
    if (item->kind == AST_COLUMN && item->table == NULL &&
        !(inputs_first && names_input(binder, item->name))) {
        TRY(output_by_name(binder, item, clause, output));
        if (*output >= 0) return STATUS_OK;
    }
    if (is_constant(item)) return output_by_number(binder, item, clause, output);
    TRY(bind_expr(binder, item, expr));
    const struct bound_select *select = binder->block->select;
    for (uint32_t i = 0; i < select->output_count; i++) {
        if (!is_same(binder, select->outputs[i].expr, *expr)) continue;
        *output = (int)i;
        return STATUS_OK;
    }
    return STATUS_OK;
}

enum status bind_check_comparable(struct binder *binder, const struct sql_expr *key, bool ordered) {
    if (key == NULL || sql_type_is_comparable(key->type)) return STATUS_OK;
    (void)sql_error_set_at(binder->error, bound_start(key), SQLSTATE_UNDEFINED_FUNCTION,
                           "could not identify an %s operator for type %s",
                           ordered ? "ordering" : "equality",
                           sql_type_info(key->type)->format_name);
    if (ordered)
        sql_error_hint(binder->error, "Use an explicit ordering operator or modify the query.");
    return STATUS_INVALID;
}

/* ---- ORDER BY ------------------------------------------------------------------------------- */

enum status bind_check_order(struct binder *binder, const struct ast_order *item,
                             struct sql_expr *key) {
    if (item->op == NULL) return bind_check_comparable(binder, key, true);
    struct slice name = slice_of_string(item->op);
    struct sql_expr *comparison;
    TRY(sql_build_operator(binder->build, name, key, key, item->op_position, &comparison,
                           binder->error));
    if (sql_is_among(name, " < > ~<~ ~>~ ")) return STATUS_OK;
    (void)sql_error_set_at(binder->error, item->op_position, SQLSTATE_WRONG_OBJECT_TYPE,
                           "operator %s is not a valid ordering operator", item->op);
    sql_error_hint(binder->error,
                   "Ordering operators must be \"<\" or \">\" members of btree operator families.");
    return STATUS_INVALID;
}

static struct sql_sort_key sort_key(const struct ast_order *item, uint32_t column) {
    bool nulls_first =
        item->nulls == AST_NULLS_DEFAULT ? item->descending : item->nulls == AST_NULLS_FIRST;
    return (struct sql_sort_key){column, item->descending, .nulls_first = nulls_first};
}

static enum status order_of_set(struct binder *binder, const struct sql_expr *expr) {
    (void)sql_error_set_at(binder->error, bound_start(expr), SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "invalid UNION/INTERSECT/EXCEPT ORDER BY clause");
    sql_error_detail(binder->error,
                     "Only result column names can be used, not expressions or functions.");
    sql_error_hint(binder->error, "Add the expression/function to every SELECT, or move the UNION "
                                  "into a FROM clause.");
    return STATUS_INVALID;
}

/* An item may be an output but for a COLLATE, which still decides the order. `expr` is NULL if the
 * item is the output's name or number. */
static enum status note_written_key(struct binder *binder, const struct ast_order *item,
                                    struct sql_expr *expr, uint32_t output) {
    const struct bound_select *bound = binder->block->select;
    if (!expr) expr = bound->outputs[output].expr;
    if (item->value->collation != SQL_COLLATION_NONE) {
        expr = arena_dup(binder->arena, expr, sizeof *expr);
        TRY(bind_collate(binder, item->value, expr));
    }
    binder->block->written_keys[bound->order_count] = bind_orders_by_bytes(item) ? NULL : expr;
    return STATUS_OK;
}

enum status bind_order(struct binder *binder, const struct ast_select *select) {
    struct bound_select *bound = binder->block->select;
    bound->order = ARENA_ARRAY(binder->arena, struct sql_sort_key, select->order_count + 1);
    binder->block->written_keys =
        ARENA_ARRAY(binder->arena, struct sql_expr *, select->order_count + 1);
    for (size_t i = 0; i < select->order_count; i++) {
        const struct ast_order *item = &select->order_by[i];
        int output = -1;
        struct sql_expr *expr = NULL;
        /* With COLLATE, a name is an expression over the input. */
        enum sql_collation collation = item->value->collation;
        bool inputs_first = sql_collation_is_linguistic(collation) ||
                            (collation && sql_build_is_linguistic(binder->build));
        TRY(resolve_item(binder, item->value, "ORDER BY", inputs_first, &output, &expr));
        if (output < 0 && select->set != AST_SET_NONE) return order_of_set(binder, expr);
        if (output < 0) {
            output = (int)bound->output_count;
            TRY(sql_build_output(binder->build, expr, &expr, binder->error));
            bind_add_output(binder, expr, bind_output_name(item->value));
        }
        TRY(bind_check_order(binder, item, bound->outputs[output].expr));
        TRY(note_written_key(binder, item, expr, (uint32_t)output));
        struct sql_sort_key key = sort_key(item, (uint32_t)output);
        bool repeated = false; /* sorting twice by the same changes nothing */
        for (uint32_t j = 0; j < bound->order_count; j++) {
            if (bound->order[j].column == key.column) repeated = true;
        }
        if (!repeated) bound->order[bound->order_count++] = key;
    }
    return STATUS_OK;
}

static bool is_distinct_on(const struct bound_select *bound, uint32_t output) {
    for (uint32_t i = 0; i < bound->distinct_on_count; i++) {
        if (bound->distinct_on[i] == output) return true;
    }
    return false;
}

/* DISTINCT ON goes by the first rows in the order of ORDER BY, which must begin with the same. */
static enum status bind_distinct_on(struct binder *binder, const struct ast_exprs *items) {
    struct bound_select *bound = binder->block->select;
    bound->distinct_on = ARENA_ARRAY(binder->arena, uint32_t, items->count);
    for (size_t i = 0; i < items->count; i++) {
        int output = -1;
        struct sql_expr *expr = NULL;
        TRY(resolve_item(binder, items->items[i], "DISTINCT ON", false, &output, &expr));
        if (output < 0) {
            output = (int)bound->output_count;
            bind_add_output(binder, expr, bind_output_name(items->items[i]));
        }
        expr = bound->outputs[output].expr;
        if (expr) TRY(sql_build_refuse_points(expr, false, binder->error));
        if (!is_distinct_on(bound, (uint32_t)output))
            bound->distinct_on[bound->distinct_on_count++] = (uint32_t)output;
    }
    for (uint32_t i = 0; i < bound->order_count && i < bound->distinct_on_count; i++) {
        if (is_distinct_on(bound, bound->order[i].column)) continue;
        return sql_error_set_at(
            binder->error, items->items[i]->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
            "SELECT DISTINCT ON expressions must match initial ORDER BY expressions");
    }
    return STATUS_OK;
}

enum status bind_distinct(struct binder *binder, const struct ast_select *select) {
    const struct bound_select *bound = binder->block->select;
    if (!bound->distinct) return STATUS_OK;
    if (select->distinct_on.count > 0) return bind_distinct_on(binder, &select->distinct_on);
    for (uint32_t i = 0; i < bound->visible_count; i++)
        TRY(bind_check_comparable(binder, bound->outputs[i].expr, false));
    for (uint32_t i = 0; i < bound->order_count; i++) {
        if (bound->order[i].column < bound->visible_count) continue;
        const struct sql_expr *expr = bound->outputs[bound->order[i].column].expr;
        return sql_error_set_at(
            binder->error, bound_start(expr), SQLSTATE_INVALID_COLUMN_REFERENCE,
            "for SELECT DISTINCT, ORDER BY expressions must appear in select list");
    }
    return STATUS_OK;
}

/* ---- aggregates ------------------------------------------------------------------------------ */

static enum status misplaced_aggregate(struct binder *binder, const struct sql_expr *aggregate,
                                       const char *clause) {
    const char *what = bound_is_grouping(aggregate) ? "grouping operations" : "aggregate functions";
    return sql_error_set_at(binder->error, aggregate->position, SQLSTATE_GROUPING_ERROR,
                            "%s are not allowed in %s", what, clause);
}

/* Makes it an aggregate of `block`. */
static enum status check_aggregate(struct binder *binder, struct block *block,
                                   const struct sql_expr *aggregate) {
    /* An aggregate in FILTER gets here if it belongs to the same outer query. */
    const struct sql_expr *filter = aggregate->aggregate.filter;
    const struct sql_expr *nested = filter ? bound_find(filter, SQL_EXPR_AGGREGATE) : NULL;
    for (uint32_t i = 0; i < aggregate->arg_count && nested == NULL; i++)
        nested = bound_find(aggregate->args[i], SQL_EXPR_AGGREGATE);
    if (nested != NULL) {
        return sql_error_set_at(binder->error, nested->position, SQLSTATE_GROUPING_ERROR,
                                "aggregate function calls cannot be nested");
    }
    for (uint32_t i = 0; i < aggregate->arg_count; i++) {
        const struct sql_expr *inner = bound_find(aggregate->args[i], SQL_EXPR_WINDOW);
        if (inner == NULL) continue;
        return sql_error_set_at(binder->error, inner->position, SQLSTATE_GROUPING_ERROR,
                                "aggregate function calls cannot contain window function calls");
    }
    if (block->clause != NULL) return misplaced_aggregate(binder, aggregate, block->clause);
    block->has_aggregates = true;
    return bind_refuse_rows(binder, aggregate,
                            "aggregate function calls cannot contain set-returning function calls");
}

/* Undoes bind_outer: the expression as the block around `select` sees it. */
static struct sql_expr *as_outside(void *arg, struct sql_expr *node) {
    const struct bound_select *select = arg;
    for (uint32_t i = 0; node->kind == SQL_EXPR_OUTER && i < select->outer_count; i++)
        if (select->outer[i].slot == node->outer) return select->outer[i].value;
    return NULL;
}

enum status bind_place_aggregate(struct binder *binder, struct block *block, uint32_t first_slot,
                                 struct sql_expr **out) {
    struct bound_select *select = block->select;
    if (bound_find(*out, SQL_EXPR_COLUMN) || !bound_find(*out, SQL_EXPR_OUTER) || !block->around)
        return check_aggregate(binder, block, *out);
    if ((*out)->aggregate.aggregate->within_group)
        return sql_error_set_at(binder->error, (*out)->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "ordered-set aggregates of an outer query are not supported");
    *out = sql_expr_rewrite(*out, as_outside, select);
    if (block->in_from && bound_find(*out, SQL_EXPR_COLUMN))
        return misplaced_aggregate(binder, *out, "FROM clause of their own query level");
    while (select->outer_count > 0 && select->outer[select->outer_count - 1].slot >= first_slot)
        select->outer_count--;
    TRY(bind_place_aggregate(binder, block->around, first_slot, out));
    *out = bind_outer(binder, block, *out);
    return bind_check_count(binder, ++binder->gather_count, "aggregates and window functions");
}

/* An argument as it was written: without implicit casts, the cast that sql_build_json_names adds,
 * or the cast to the input type of a user-defined aggregate, for which array_agg collects
 * values. */
static struct sql_expr *written_argument(const struct ast_expr *call,
                                         const struct sql_expr *aggregate, uint32_t number) {
    struct sql_expr *arg = aggregate->args[number];
    bool makes_json = aggregate->type == SQL_JSON || aggregate->type == SQL_JSONB;
    bool is_name = arg->kind == SQL_EXPR_CAST && sql_type_has_names(arg->args[0]->type) &&
                   arg->position == arg->args[0]->position;
    bool is_input = arg->kind == SQL_EXPR_CAST && strcmp(call->name, "array_agg") != 0 &&
                    strcmp(aggregate->aggregate.aggregate->name, "array_agg") == 0;
    if ((makes_json && is_name) || is_input) arg = arg->args[0];
    while (arg->kind == SQL_EXPR_CAST && arg->cast.context == SQL_CAST_IMPLICIT)
        arg = arg->args[0];
    return arg;
}

enum status bind_fold_order(struct binder *binder, const struct ast_expr *call,
                            struct sql_expr *aggregate) {
    uint32_t count = (uint32_t)call->over->order_count;
    struct sql_expr **args =
        ARENA_ARRAY(binder->arena, struct sql_expr *, aggregate->arg_count + count);
    struct sql_expr **by = args + aggregate->arg_count;
    struct sql_window_order *order = ARENA_ARRAY(binder->arena, struct sql_window_order, count);
    memcpy(args, aggregate->args, aggregate->arg_count * sizeof(*args));
    for (uint32_t i = 0; i < count; i++) {
        TRY(bind_expr_in(binder, call->over->order[i].value, "ORDER BY of an aggregate", &by[i]));
        TRY(sql_build_output(binder->build, by[i], &by[i], binder->error));
        TRY(sql_build_refuse_points(by[i], true, binder->error));
        if (call->over->order[i].op) TRY(bind_check_order(binder, &call->over->order[i], by[i]));
        struct sql_sort_key key = sort_key(&call->over->order[i], i);
        order[i] = (struct sql_window_order){key.descending, .nulls_first = key.nulls_first};
        bool argument = !aggregate->aggregate.distinct;
        for (uint32_t a = 0; a < aggregate->arg_count; a++)
            argument |= is_same(binder, aggregate->args[a], by[i]) ||
                        is_same(binder, written_argument(call, aggregate, a), by[i]);
        if (!argument) {
            return sql_error_set_at(binder->error, by[i]->position,
                                    SQLSTATE_INVALID_COLUMN_REFERENCE,
                                    "in an aggregate with DISTINCT, ORDER BY expressions must "
                                    "appear in argument list");
        }
        TRY(sql_build_sort_key(binder->build,
                               bind_orders_by_bytes(&call->over->order[i]) ? NULL : by[i], &by[i],
                               &order[i].bytewise, binder->error));
    }
    aggregate->args = args;
    aggregate->arg_count += count;
    aggregate->aggregate.order = order;
    aggregate->aggregate.order_count = count;
    return STATUS_OK;
}

/* ---- GROUP BY ------------------------------------------------------------------------------- */

enum status bind_group_key(struct binder *binder, const struct ast_expr *item, uint32_t *key) {
    struct block *block = binder->block;
    struct bound_select *bound = block->select;
    int output = -1;
    struct sql_expr *expr = NULL;
    const char *outer = block->clause;
    block->clause = "GROUP BY";
    block->may_fan_out = true;
    enum status status = resolve_item(binder, item, "GROUP BY", true, &output, &expr);
    block->clause = outer;
    block->may_fan_out = false;
    if (status != STATUS_OK) return status;
    if (output >= 0) {
        struct bound_output *found = &bound->outputs[output];
        TRY(sql_build_output(binder->build, found->expr, &found->expr, binder->error));
        expr = found->expr;
        found->column.type.type = expr->type;
    } else {
        TRY(sql_build_output(binder->build, expr, &expr, binder->error));
    }
    const struct sql_expr *aggregate = bound_find(expr, SQL_EXPR_AGGREGATE);
    if (aggregate != NULL) return misplaced_aggregate(binder, aggregate, "GROUP BY");
    const struct sql_expr *window = bound_find(expr, SQL_EXPR_WINDOW);
    if (window) {
        return sql_error_set_at(binder->error, window->position, "42P20",
                                "window functions are not allowed in GROUP BY");
    }
    TRY(bind_check_comparable(binder, expr, false));
    /* Two outputs with equal expressions can be in different grouping sets. */
    bool by_output = bound->sets && output >= 0;
    for (*key = 0; *key < bound->group_count; (*key)++) {
        const struct sql_expr *group = bound->groups[*key];
        if (is_same(binder, group, expr) && (!by_output || group == expr)) return STATUS_OK;
    }
    BIND_APPEND(binder, bound->groups, bound->group_count, expr);
    return STATUS_OK;
}

enum status bind_groups(struct binder *binder, const struct ast_select *select) {
    const struct ast_exprs *items = &select->group_by;
    uint32_t key;
    binder->block->select->grouped = items->count > 0 || select->having != NULL;
    for (size_t i = 0; i < items->count; i++)
        if (bind_is_grouping_set(items->items[i])) return bind_grouping_sets(binder, select);
    for (size_t i = 0; i < items->count; i++)
        TRY(bind_group_key(binder, items->items[i], &key));
    return STATUS_OK;
}

/* An expression that is a group takes its subqueries, so that the planner finds them equal. */
static bool match_group(const struct binder *binder, struct sql_expr *expr, uint32_t group_count) {
    const struct bound_select *select = binder->block->select;
    for (uint32_t i = 0; i < group_count; i++) {
        if (!is_same(binder, select->groups[i], expr)) continue;
        if (!sql_expr_equal(select->groups[i], expr))
            *expr = *sql_build_copy(binder->build, select->groups[i]);
        return true;
    }
    return false;
}

/* All columns of a table follow from its primary key: if that is grouped by, they may stand alone
 * (SQL-99, feature T301). */
static bool follows_from_key(const struct bound_select *select, const struct sql_expr *column) {
    const struct bound_relation *relation = &select->relations[column->column.relation];
    if (relation->kind != BOUND_TABLE || relation->table->key_name == NULL) return false;
    for (uint32_t i = 0; i < relation->table->key_count; i++) {
        bool grouped = false;
        for (uint32_t j = 0; j < select->group_count; j++) {
            const struct sql_expr *group = select->groups[j];
            if (group->kind == SQL_EXPR_COLUMN &&
                group->column.relation == column->column.relation &&
                group->column.index == relation->table->key[i] &&
                bound_always_groups_by(select, j)) {
                grouped = true;
            }
        }
        if (!grouped) return false;
    }
    return true;
}

/* Without grouping sets no key is ever omitted, so the call becomes 0. */
static enum status check_grouping_call(struct binder *binder, struct sql_expr *call) {
    for (uint32_t i = 0; i < call->arg_count; i++) {
        if (match_group(binder, call->args[i], binder->block->named_group_count)) continue;
        return sql_error_set_at(
            binder->error, bound_start(call->args[i]), SQLSTATE_GROUPING_ERROR,
            "arguments to GROUPING must be grouping expressions of the associated query level");
    }
    if (!binder->block->select->sets)
        *call = *sql_build_const(binder->build, sql_datum_int(SQL_INT4, 0), call->position);
    return STATUS_OK;
}

/* A grouping set does not blank the fields of a whole row: they become keys of their own, which
 * are in every set. */
static bool keep_whole_row(struct binder *binder, struct sql_expr *expr) {
    struct bound_select *select = binder->block->select;
    if (!select->sets || expr->kind != SQL_EXPR_CALL ||
        strcmp(expr->call.function->name, "ROW") != 0 || expr->args[0]->kind != SQL_EXPR_COLUMN ||
        !follows_from_key(select, expr->args[0]))
        return false;
    if (binder->build->expansions) binder->build->expansions->needs_keys = true;
    for (uint32_t i = 0; i < expr->arg_count; i += 2)
        BIND_APPEND(binder, select->groups, select->group_count, expr->args[i]);
    return true;
}

static enum status check_grouped(struct binder *binder, struct sql_expr *expr, bool in_subquery) {
    struct bound_select *select = binder->block->select;
    struct pace *pace = arena_pace(binder->arena);
    if (!pace_step(pace, 1)) return sql_pace_check(pace, binder->error);
    if (bound_is_grouping(expr)) return check_grouping_call(binder, expr);
    if (expr->kind == SQL_EXPR_AGGREGATE || match_group(binder, expr, select->group_count) ||
        keep_whole_row(binder, expr))
        return STATUS_OK;
    if (expr->kind == SQL_EXPR_COLUMN) {
        if (follows_from_key(select, expr)) {
            if (binder->build->expansions) binder->build->expansions->needs_keys = true;
            BIND_APPEND(binder, select->groups, select->group_count, expr);
            return STATUS_OK;
        }
        const struct bound_relation *relation = &select->relations[expr->column.relation];
        if (in_subquery) {
            return sql_error_set_at(binder->error, expr->position, SQLSTATE_GROUPING_ERROR,
                                    "subquery uses ungrouped column \"%s.%s\" from outer query",
                                    relation->name, relation->columns[expr->column.index].name);
        }
        return sql_error_set_at(
            binder->error, expr->position, SQLSTATE_GROUPING_ERROR,
            "column \"%s.%s\" must appear in the GROUP BY clause or be used in an aggregate "
            "function",
            relation->name, relation->columns[expr->column.index].name);
    }
    for (uint32_t i = 0; i < expr->arg_count; i++)
        TRY(check_grouped(binder, expr->args[i], expr->kind == SQL_EXPR_SUBQUERY));
    return STATUS_OK;
}

/* A grouping set blanks whatever equals a key that it omits. With values in place of parameters,
 * a + $1 could become equal to a + $2, or to a + 1. */
static void keep_grouped_params(struct sql_build *build, const struct bound_select *select) {
    for (uint32_t i = 0; i < select->group_count; i++)
        sql_build_keep_params(build, select->groups[i]);
    for (uint32_t i = 0; i < select->output_count; i++)
        sql_build_keep_params(build, select->outputs[i].expr);
    sql_build_keep_params(build, select->having);
}

enum status bind_check_groups(struct binder *binder) {
    struct bound_select *select = binder->block->select;
    select->grouped = select->grouped || binder->block->has_aggregates;
    if (!select->grouped) return STATUS_OK;
    if (select->sets) keep_grouped_params(binder->build, select);
    binder->block->named_group_count = select->group_count;
    for (uint32_t i = 0; i < select->relation_count && binder->block->has_aggregates; i++) {
        if (!select->relations[i].last_rows) continue;
        return sql_error_set(
            binder->error, "42P19",
            "aggregate functions are not allowed in a recursive query's recursive term");
    }
    for (uint32_t i = 0; i < select->output_count; i++) {
        TRY(check_grouped(binder, select->outputs[i].expr, false));
    }
    return select->having != NULL ? check_grouped(binder, select->having, false) : STATUS_OK;
}
