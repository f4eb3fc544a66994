/* sql_binder_select.c - SELECT and VALUES: FROM and its joins, the select list, WHERE, limits.
 *
 * Clauses are bound in PostgreSQL's order, since the first error is the one reported: FROM, select
 * list, WHERE, HAVING, ORDER BY, GROUP BY, DISTINCT, OFFSET, LIMIT; the rules of grouping come
 * last. Ordering and grouping are in sql_binder_group.c. */
#include "sql_binder_internal.h"
#include "sql_domain.h"

/* ---- joins ---------------------------------------------------------------------------------- */

/* Where conditions go. */
struct condition_list {
    struct sql_expr ***items;
    uint32_t *count;
};

static enum status bind_from_item(struct binder *binder, const struct ast_from *from,
                                  struct scope *scope);

/* Where in `scope` a column named in USING is; 42703 or 42702 (as in PostgreSQL, without
 * position). */
static enum status using_column(struct binder *binder, const struct scope *scope, const char *name,
                                const char *side, size_t *out) {
    enum { STEPS_A_NAME = 10 };
    size_t found = 0;
    pace_give_way(arena_pace(binder->arena), scope->column_count * STEPS_A_NAME);
    for (size_t i = 0; i < scope->column_count; i++) {
        if (strcmp(scope->columns[i].name, name) != 0) continue;
        *out = i;
        found++;
    }
    if (found == 1) return STATUS_OK;
    if (found == 0) {
        return sql_error_set(binder->error, SQLSTATE_UNDEFINED_COLUMN,
                             "column \"%s\" specified in USING clause does not exist in %s table",
                             name, side);
    }
    return sql_error_set(binder->error, SQLSTATE_AMBIGUOUS_COLUMN,
                         "common column name \"%s\" appears more than once in %s table", name,
                         side);
}

/* left.x = right.x, brought to a common type. */
static enum status using_condition(struct binder *binder, struct sql_expr **sides,
                                   struct condition_list *list) {
    struct sql_typed common;
    TRY(sql_build_common(binder->build, sides, 2, "JOIN/USING", &common, binder->error));
    struct sql_expr *equal = NULL;
    TRY(sql_build_operator(binder->build, SLICE_LITERAL("="), sides[0], sides[1], 0, &equal,
                           binder->error));
    BIND_APPEND(binder, *list->items, *list->count, equal);
    return STATUS_OK;
}

/* What stands for both: the side that is there in every row, or whichever is. */
static enum status merged_column(struct binder *binder, enum ast_join join, struct sql_expr **sides,
                                 struct sql_expr **out) {
    static const struct sql_call_options none = {0};
    bool plain_right = sides[0]->kind != SQL_EXPR_COLUMN && sides[1]->kind == SQL_EXPR_COLUMN;
    for (int i = 0; i < 2 && sides[0]->domain != sides[1]->domain; i++)
        sides[i] = sql_build_base_value(binder->build, sides[i]);
    bool right = join == AST_JOIN_RIGHT || (join == AST_JOIN_INNER && plain_right);
    *out = sides[right ? 1 : 0];
    if (join != AST_JOIN_FULL) return STATUS_OK;
    TRY(sql_build_function(binder->build, SLICE_LITERAL("coalesce"), sides, 2, none, 0, out,
                           binder->error));
    (*out)->domain = sides[0]->domain;
    return STATUS_OK;
}

/* The names that both sides have, in the order of the left one. */
static void natural_names(struct binder *binder, const struct scope *left,
                          const struct scope *right, struct ast_names *names) {
    names->items = ARENA_ARRAY(binder->arena, const char *, left->column_count + 1);
    for (size_t i = 0; i < left->column_count; i++) {
        bool common = false;
        bool seen = false;
        for (size_t j = 0; j < right->column_count; j++)
            common |= strcmp(left->columns[i].name, right->columns[j].name) == 0;
        for (size_t j = 0; j < names->count; j++)
            seen |= strcmp(left->columns[i].name, names->items[j]) == 0;
        if (common && !seen) names->items[names->count++] = left->columns[i].name;
    }
}

/* Of a JOIN ... USING, `*` shows the common columns first and once, then the others. */
static enum status bind_using(struct binder *binder, enum ast_join join,
                              const struct ast_names *names, const struct scope *left,
                              const struct scope *right, struct condition_list *list,
                              struct scope *both) {
    struct scope_column *columns =
        ARENA_ARRAY(binder->arena, struct scope_column, both->column_count + 1);
    bool *merged = ARENA_ARRAY(binder->arena, bool, both->column_count + 1);
    size_t count = 0;
    for (size_t i = 0; i < names->count; i++) {
        const char *name = names->items[i];
        size_t at_left = 0;
        size_t at_right = 0;
        for (size_t j = 0; j < i; j++) {
            if (strcmp(names->items[j], name) != 0) continue;
            return sql_error_set(binder->error, SQLSTATE_DUPLICATE_COLUMN,
                                 "column name \"%s\" appears more than once in USING clause", name);
        }
        TRY(using_column(binder, left, name, "left", &at_left));
        TRY(using_column(binder, right, name, "right", &at_right));
        struct sql_expr *sides[2] = {scope_named_expr(binder, &left->columns[at_left], 0),
                                     scope_named_expr(binder, &right->columns[at_right], 0)};
        TRY(using_condition(binder, sides, list));
        merged[at_left] = merged[left->column_count + at_right] = true;
        columns[count].name = name;
        TRY(merged_column(binder, join, sides, &columns[count++].merged));
    }
    for (size_t i = 0; i < both->column_count; i++) {
        if (!merged[i]) columns[count++] = both->columns[i];
    }
    both->columns = columns;
    both->column_count = count;
    return STATUS_OK;
}

static enum status bind_on(struct binder *binder, const struct ast_from *join,
                           const struct scope *left, const struct scope *right,
                           struct condition_list *list, struct scope *scope) {
    struct block *block = binder->block;
    struct ast_names names = join->using_columns;
    if (join->natural) natural_names(binder, left, right, &names);
    if (names.count > 0) {
        return bind_using(binder, join->join, &names, left, right, list, scope);
    }
    if (join->on == NULL) return STATUS_OK;
    struct scope outer = block->scope;
    block->scope = *scope;
    enum status status =
        bind_condition(binder, join->on, "JOIN/ON", "JOIN conditions", list->items, list->count);
    block->scope = outer;
    return status;
}

/* One side of a join; what it brings goes to `from`. */
static enum status bind_side(struct binder *binder, const struct ast_from *item,
                             struct bound_from *from, struct scope *scope) {
    struct bound_from *outer = binder->block->from;
    binder->block->from = from;
    enum status status = bind_from_item(binder, item, scope);
    binder->block->from = outer;
    return status;
}

static enum status bind_join(struct binder *binder, const struct ast_from *join,
                             struct scope *scope) {
    struct bound_from *from = bind_from_here(binder);
    struct bound_from *sides[2] = {from, from};
    struct condition_list list = {&from->conjuncts, &from->conjunct_count};
    struct scope left;
    struct scope right;
    if (join->join != AST_JOIN_INNER) {
        struct bound_join *outer = ARENA_NEW(binder->arena, struct bound_join);
        bool mirrored = join->join == AST_JOIN_RIGHT;
        outer->full = join->join == AST_JOIN_FULL;
        sides[0] = mirrored ? &outer->right : &outer->left;
        sides[1] = mirrored ? &outer->left : &outer->right;
        list = (struct condition_list){&outer->on, &outer->on_count};
        BIND_APPEND(binder, from->joins, from->join_count, outer);
    }
    struct scope visible = binder->block->scope;
    bool lateral = join->join == AST_JOIN_INNER || join->join == AST_JOIN_LEFT;
    bool nullable = binder->block->nullable;
    binder->block->nullable = nullable || !lateral;
    TRY(bind_side(binder, join->left, sides[0], &left));
    binder->block->nullable =
        nullable || join->join == AST_JOIN_LEFT || join->join == AST_JOIN_FULL;
    TRY(scope_concat(binder, &visible, &left, &binder->block->scope));
    scope_set_reach(binder, &left, lateral ? BOUND_REACHABLE : BOUND_ACROSS_JOIN);
    TRY(bind_side(binder, join->right, sides[1], &right));
    scope_set_reach(binder, &left, BOUND_REACHABLE);
    binder->block->scope = visible;
    binder->block->nullable = nullable;
    TRY(scope_concat(binder, &left, &right, scope));
    return bind_on(binder, join, &left, &right, &list, scope);
}

static enum status bind_from_item(struct binder *binder, const struct ast_from *from,
                                  struct scope *scope) {
    if (from->kind == AST_FROM_JOIN) return bind_join(binder, from, scope);
    struct bound_relation relation;
    if (from->kind == AST_FROM_TABLE) {
        const struct sql_table *table = NULL;
        bool found = false;
        TRY(bind_with_reference(binder, from, &relation, &found));
        if (!found) TRY(bind_table(binder, &from->relation, &table));
        if (!found) bind_require(binder, &table->object, SQL_PRIVILEGE_SELECT);
        if (!found)
            sql_build_mention(
                binder->build,
                (struct sql_mention){SQL_MENTION_FROM, from->relation.position, table->object.id,
                                     .name = from->alias ? NULL : table->object.name});
        if (!found) relation = bound_table_relation(binder, table, from->alias);
        if (!found && sql_is_view(table)) TRY(bind_view(binder, table, from->alias, &relation));
    } else if (from->kind == AST_FROM_FUNCTION) {
        TRY(bind_function(binder, from, &relation));
    } else {
        struct bound_select *subquery = NULL;
        struct scope visible = binder->block->scope;
        if (!from->lateral) binder->block->scope = (struct scope){0};
        TRY(bind_select(binder, from->subquery, SELECT_IN_FROM, &subquery));
        binder->block->scope = visible;
        relation = bound_subquery_relation(binder, subquery, from->alias);
    }
    return scope_of_relation(binder, relation, &from->alias_columns, scope);
}

enum status bind_from(struct binder *binder, struct ast_from *const *items, size_t count) {
    struct scope all = binder->block->scope;
    for (size_t i = 0; i < count; i++) {
        struct scope item;
        struct scope joined;
        TRY(bind_check_count(binder, count, "tables in FROM"));
        TRY(bind_from_item(binder, items[i], &item));
        TRY(scope_concat(binder, &all, &item, &joined));
        binder->block->scope = all = joined;
    }
    return STATUS_OK;
}

/* ---- the select list ------------------------------------------------------------------------ */

struct bound_output *bind_add_output(struct binder *binder, struct sql_expr *expr,
                                     const char *name) {
    struct bound_select *select = binder->block->select;
    struct bound_output output = {.expr = expr, .column = {.name = name}};
    if (expr != NULL && expr->kind == SQL_EXPR_COLUMN) {
        const struct bound_relation *relation = &select->relations[expr->column.relation];
        if (expr->column.index < relation->column_count) /* else xmax */
            output.column = relation->columns[expr->column.index];
        output.column.name = name;
    }
    if (expr != NULL) output.column.type = (struct sql_typed){expr->type, expr->typmod};
    if (expr != NULL) output.column.collation = sql_expr_collation(expr);
    if (expr != NULL) output.column.domain = expr->domain;
    BIND_APPEND(binder, select->outputs, select->output_count, output);
    return &select->outputs[select->output_count - 1];
}

/* `t.*` may name a relation of a query around this one. *outer says whether it does. */
static enum status expand_star(struct binder *binder, const struct ast_expr *star,
                               struct scope_column **columns, size_t *count, bool *outer) {
    struct block *block = binder->block;
    enum status status = scope_star(binder, star, columns, count);
    if (status == STATUS_OK) note_star(binder, star, *columns, *count);
    if (status == STATUS_OK || !block->around ||
        strcmp(binder->error->sqlstate, SQLSTATE_UNDEFINED_TABLE) != 0)
        return status;
    *outer = true;
    binder->block = block->around;
    status = expand_star(binder, star, columns, count, outer);
    binder->block = block;
    return status == STATUS_OK ? status : scope_star(binder, star, columns, count);
}

enum status bind_star(struct binder *binder, const struct ast_expr *star) {
    const struct ast_expr *record = bind_variable_fields(binder, star);
    for (size_t i = 0; record && i < record->args.count; i++) {
        struct sql_expr *field = NULL;
        TRY(bind_name(binder, record->args.items[i], &field));
        bind_add_output(binder, field, record->args.items[i]->name);
    }
    if (record) return STATUS_OK;
    struct scope_column *columns = NULL;
    size_t count = 0;
    bool outer = false;
    TRY(expand_star(binder, star, &columns, &count, &outer));
    for (size_t i = 0; i < count; i++) {
        struct ast_expr name = *star;
        struct sql_expr *value = NULL;
        name.kind = AST_COLUMN;
        name.name = columns[i].name;
        if (outer) TRY(bind_column(binder, &name, &value));
        if (!outer) value = scope_column_expr(binder, &columns[i], star->position);
        bind_add_output(binder, value, columns[i].name);
    }
    return STATUS_OK;
}

enum status bind_targets(struct binder *binder, const struct ast_target *targets, size_t count) {
    for (size_t i = 0; i < count; i++) {
        const struct ast_target *target = &targets[i];
        if (target->value->kind == AST_STAR) {
            TRY(bind_star(binder, target->value));
            continue;
        }
        if (target->value->kind == AST_FIELD && target->value->star) {
            TRY(bind_all_fields(binder, target->value));
            continue;
        }
        struct sql_expr *expr = NULL;
        bool is_record = false;
        TRY(targets == binder->final_targets
                ? bind_or_print(binder, target->value, &expr, &is_record)
                : bind_select_item(binder, target->value, &expr));
        const char *name = target->name != NULL ? target->name : bind_output_name(target->value);
        if (!target->name)
            sql_build_mention(
                binder->build,
                (struct sql_mention){SQL_MENTION_OUTPUT, target->alias_position, .name = name});
        struct bound_output *output = bind_add_output(binder, expr, name);
        output->column.is_record = is_record;
        /* A cast of numeric(6,2) to numeric needs no node, but the result has no modifier. */
        if (target->value->kind == AST_CAST) {
            struct sql_typed written;
            TRY(bind_type(binder, target->value->type, &written));
            output->column.type.typmod = written.typmod;
        }
    }
    binder->block->select->visible_count = binder->block->select->output_count;
    if (binder->block->select->visible_count <= 1664) return STATUS_OK;
    return sql_error_set(binder->error, SQLSTATE_TOO_MANY_COLUMNS,
                         "target lists can have at most 1664 entries");
}

enum status bind_settle_outputs(struct binder *binder) {
    struct bound_select *select = binder->block->select;
    for (uint32_t i = 0; i < select->output_count; i++) {
        struct bound_output *output = &select->outputs[i];
        TRY(sql_build_output(binder->build, output->expr, &output->expr, binder->error));
        if (output->column.type.type != output->expr->type)
            output->column.type = (struct sql_typed){output->expr->type, output->expr->typmod};
    }
    return STATUS_OK;
}

/* ---- limits --------------------------------------------------------------------------------- */

enum status bind_count(struct binder *binder, const struct ast_expr *expr, const char *clause,
                       struct sql_expr **out) {
    if (expr == NULL) return STATUS_OK;
    TRY(bind_expr_in(binder, expr, clause, out));
    TRY(sql_build_bigint(binder->build, *out, clause, out, binder->error));
    const struct sql_expr *column = bound_find(*out, SQL_EXPR_COLUMN);
    if (column == NULL) return STATUS_OK;
    return sql_error_set_at(binder->error, column->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                            "argument of %s must not contain variables", clause);
}

static enum status check_ties(struct binder *binder, const struct ast_select *select) {
    const char *why = NULL;
    for (size_t i = 0; i < select->lock_count; i++) {
        if (select->locks[i].wait == AST_LOCK_SKIP)
            why = "SKIP LOCKED and WITH TIES options cannot be used together";
    }
    if (select->order_count == 0) why = "WITH TIES cannot be specified without ORDER BY clause";
    if (why != NULL) return sql_error_set(binder->error, SQLSTATE_SYNTAX_ERROR, "%s", why);
    if (select->limit->kind != AST_NULL) return STATUS_OK;
    return sql_error_set(binder->error, SQLSTATE_INVALID_ROW_COUNT_IN_LIMIT,
                         "row count cannot be null in FETCH FIRST ... WITH TIES clause");
}

static enum status bind_limits(struct binder *binder, const struct ast_select *select) {
    struct bound_select *bound = binder->block->select;
    if (select->ties) TRY(check_ties(binder, select));
    bound->ties = select->ties;
    TRY(bind_count(binder, select->offset, "OFFSET", &bound->offset));
    return bind_count(binder, select->limit, "LIMIT", &bound->limit);
}

/* ---- VALUES --------------------------------------------------------------------------------- */

/* Brings one column of all rows to its common type. */
static enum status settle_values_column(struct binder *binder, struct bound_select *values,
                                        uint32_t column, struct sql_expr **scratch,
                                        struct sql_typed *type) {
    for (size_t i = 0; i < values->row_count; i++)
        scratch[i] = values->rows[i][column];
    TRY(sql_build_common(binder->build, scratch, (uint32_t)values->row_count, "VALUES", type,
                         binder->error));
    for (size_t i = 0; i < values->row_count; i++)
        values->rows[i][column] = scratch[i];
    return STATUS_OK;
}

/* The rows alone: outputs have no expressions, the rows have. */
static enum status bind_rows(struct binder *binder, const struct ast_select *select) {
    struct bound_select *values = binder->block->select;
    const struct ast_exprs *rows = bind_values_rows(binder, select);
    size_t width = rows[0].count;
    values->row_count = select->row_count;
    values->rows = ARENA_ARRAY(binder->arena, struct sql_expr **, select->row_count);
    for (size_t i = 0; i < select->row_count; i++) {
        const struct ast_exprs *row = &rows[i];
        if (row->count != width) {
            return sql_error_set_at(binder->error, row->items[0]->position, SQLSTATE_SYNTAX_ERROR,
                                    "VALUES lists must all be the same length");
        }
        values->rows[i] = ARENA_ARRAY(binder->arena, struct sql_expr *, width);
        for (size_t j = 0; j < width; j++) {
            TRY(bind_expr_in(binder, row->items[j], "VALUES", &values->rows[i][j]));
        }
    }
    struct sql_expr **scratch = ARENA_ARRAY(binder->arena, struct sql_expr *, values->row_count);
    for (uint32_t j = 0; j < width; j++) {
        struct sql_typed type;
        TRY(settle_values_column(binder, values, j, scratch, &type));
        const char *name = arena_printf(binder->arena, "column%u", j + 1);
        struct bound_column *column = &bind_add_output(binder, NULL, name)->column;
        column->type = type;
        for (size_t i = 0; i < values->row_count && !column->collation; i++)
            column->collation = sql_expr_collation(values->rows[i][j]);
        column->collation = sql_build_common_collation(
            binder->build, scratch, (uint32_t)values->row_count, column->collation);
    }
    values->visible_count = values->output_count;
    return STATUS_OK;
}

/* VALUES with ORDER BY or LIMIT is SELECT * FROM (VALUES ...), and so is a set operation. */
static enum status wrap_relation(struct binder *binder, const struct ast_select *select,
                                 struct bound_relation relation) {
    static const struct ast_expr star = {.kind = AST_STAR, .depth = 1};
    TRY(scope_of_relation(binder, relation, NULL, &binder->block->scope));
    TRY(bind_star(binder, &star));
    binder->block->select->visible_count = binder->block->select->output_count;
    TRY(bind_order(binder, select));
    return bind_limits(binder, select);
}

/* ---- any query ------------------------------------------------------------------------------ */

static enum status bind_query(struct binder *binder, const struct ast_select *select,
                              unsigned flags) {
    struct bound_select *bound = binder->block->select;
    TRY(bind_from(binder, select->from, select->from_count));
    TRY(bind_windows(binder, select));
    TRY(bind_targets(binder, select->targets, select->target_count));
    if (select->where != NULL) {
        TRY(bind_condition(binder, select->where, "WHERE", "WHERE", &bound->from.conjuncts,
                           &bound->from.conjunct_count));
    }
    if (select->having != NULL) {
        binder->block->no_rows = "HAVING";
        TRY(bind_expr(binder, select->having, &bound->having));
        binder->block->no_rows = NULL;
        const struct sql_expr *window = bound_find(bound->having, SQL_EXPR_WINDOW);
        if (window != NULL)
            return sql_error_set_at(binder->error, window->position, "42P20",
                                    "window functions are not allowed in HAVING");
        TRY(sql_build_boolean(binder->build, bound->having, "HAVING", &bound->having,
                              binder->error));
    }
    TRY(bind_order(binder, select));
    TRY(bind_groups(binder, select));
    bound->distinct = select->distinct;
    bound->is_join = select->is_join;
    TRY(bind_distinct(binder, select));
    TRY(bind_limits(binder, select));
    if ((flags & SELECT_KEEP_UNKNOWN) == 0) TRY(bind_settle_outputs(binder));
    return bind_check_groups(binder);
}

static enum status bind_values(struct binder *binder, const struct ast_select *select) {
    bool wrapped = select->order_count > 0 || select->limit != NULL || select->offset != NULL;
    if (!wrapped) return bind_rows(binder, select);
    struct block *outer = binder->block;
    struct block inner = {
        .select = ARENA_NEW(binder->arena, struct bound_select), .around = outer, .in_from = true};
    binder->block = &inner;
    enum status status = bind_rows(binder, select);
    binder->block = outer;
    if (status != STATUS_OK) return status;
    TRY(wrap_relation(binder, select, bound_subquery_relation(binder, inner.select, "*VALUES*")));
    if (!outer->has_aggregates) return STATUS_OK;
    return sql_error_set(binder->error, SQLSTATE_GROUPING_ERROR,
                         "aggregate functions are not allowed in VALUES");
}

static enum status bind_set_operation(struct binder *binder, const struct ast_select *select) {
    struct bound_relation relation;
    TRY(bind_set(binder, select, &relation));
    return wrap_relation(binder, select, relation);
}

static enum status bind_any(struct binder *binder, const struct ast_select *select,
                            unsigned flags) {
    if (select->set != AST_SET_NONE) {
        TRY(bind_set_operation(binder, select));
    } else if (select->rows != NULL) {
        TRY(bind_values(binder, select));
    } else {
        TRY(bind_query(binder, select, flags));
    }
    TRY(bind_collate_order(binder));
    return bind_locks(binder, select);
}

enum status bind_select(struct binder *binder, const struct ast_select *select, unsigned flags,
                        struct bound_select **out) {
    enum { STEPS_A_BLOCK = 2000 };
    struct pace *pace = arena_pace(binder->arena);
    TRY(sql_stack_check(binder->error));
    if (!pace_step(pace, STEPS_A_BLOCK)) return sql_pace_check(pace, binder->error);
    struct block *outer = binder->block;
    struct block *block = ARENA_NEW(binder->arena, struct block);
    block->around = outer;
    block->in_from = (flags & SELECT_IN_FROM) != 0;
    block->select = ARENA_NEW(binder->arena, struct bound_select);
    uint32_t nesting = binder->nesting; /* its expressions are trees of their own */
    binder->block = block;
    binder->nesting = 0;
    struct bound_with *withs = binder->withs;
    uint32_t fickle_calls = binder->fickle_calls;
    uint32_t nextval_before = binder->effects.nextval_calls;
    enum status status = bind_with(binder, select->with);
    if (status == STATUS_OK) status = bind_any(binder, select, flags);
    binder->withs = withs;
    block->select->fickle = binder->fickle_calls > fickle_calls;
    uint32_t nextval_calls = binder->effects.nextval_calls - nextval_before;
    block->select->calls_nextval = nextval_calls > 0;
    if (status == STATUS_OK) bind_effects_of_select(binder, block->select, nextval_calls);
    binder->block = outer;
    binder->nesting = nesting;
    *out = block->select;
    return status;
}
