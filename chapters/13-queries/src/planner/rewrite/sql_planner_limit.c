/* sql_planner_limit.c - pushes a LIMIT into subqueries and UNION ALL, and below windows and
 * volatile outputs. Also derives one from a condition on row_number().
 *
 * The inner query gets an ORDER BY and a LIMIT of its own, and is then planned for its first rows.
 * The block still sorts and limits those few rows. */
#include "sql_datetime.h"
#include "sql_planner_internal.h"

static bool is_plain_count(struct sql_expr *count) {
    return !planner_has_outer(count) && !planner_has_query(count) && planner_may_repeat(count);
}

/* Does the block yield one row for each input row, before its LIMIT? */
static bool keeps_rows(const struct bound_select *select) {
    for (uint32_t i = 0; i < select->output_count; i++)
        if (planner_has_rows(select->outputs[i].expr)) return false;
    return !select->grouped && !select->distinct && select->lock_count == 0;
}

static bool has_plain_limit(const struct bound_select *select) {
    return select->limit && keeps_rows(select) && is_plain_count(select->limit) &&
           is_plain_count(select->offset);
}

bool planner_limits_its_input(const struct bound_select *select) {
    return !select->fickle && has_plain_limit(select);
}

/* LEAST or GREATEST, which ignore a NULL. */
static struct sql_expr *clamp(struct planner *planner, enum sql_expr_kind kind,
                              struct sql_expr *count, int64_t bound) {
    struct sql_expr *args[] = {count, planner_row_count(planner, bound)};
    struct sql_expr expr = {.kind = kind, .type = SQL_INT8, .typmod = -1, .arg_count = 2};
    expr.args = arena_dup(planner->arena, args, sizeof(args));
    return arena_dup(planner->arena, &expr, sizeof(expr));
}

/* LIMIT + OFFSET, without overflow. */
static struct sql_expr *rows_wanted(struct planner *planner) {
    const struct bound_select *select = planner->select;
    if (!select->offset) return select->limit;
    struct sql_build build = {.arena = planner->arena};
    struct sql_error ignored = {0};
    struct sql_expr *sum = NULL, *offset = clamp(planner, SQL_EXPR_GREATEST, select->offset, 0);
    enum status status = sql_build_operator(
        &build, SLICE_LITERAL("+"), clamp(planner, SQL_EXPR_LEAST, select->limit, INT64_MAX / 2),
        clamp(planner, SQL_EXPR_LEAST, offset, INT64_MAX / 2), 0, &sum, &ignored);
    return status == STATUS_OK ? sum : NULL;
}

/* ---- subqueries ------------------------------------------------------------------------------ */

/* Is it a column, perhaps under a cast that keeps its order? */
static bool sorts_as_column(const struct sql_expr *value) {
    bool may_strip =
        sql_type_is_integer(value->type) || value->type == SQL_TEXT || value->type == SQL_VARCHAR;
    return (may_strip ? sql_expr_strip_widening(value) : value)->kind == SQL_EXPR_COLUMN;
}

void planner_sink_limit(struct planner *planner, struct bound_select *query,
                        struct sql_expr *const *values) {
    const struct bound_select *select = planner->select;
    uint32_t count = select->order_count;
    if (!planner_may(planner, SQL_SWITCH_LIMIT_PUSHDOWN)) return;
    if (select->relation_count > 1 || select->windowed || !planner_limits_its_input(select)) return;
    if (query->relation_count == 0 || query->limit || query->offset || query->fickle ||
        query->lock_count > 0)
        return;
    if (query->relations[0].kind == BOUND_FUNCTION) return; /* it has no index */
    if (count > 0 && (query->order_count > 0 || query->distinct_on_count > 0)) return;
    for (uint32_t i = 0; i < planner->conjunct_count; i++)
        if (!planner->conjuncts[i].used) return;
    struct sql_sort_key *order = ARENA_ARRAY(planner->arena, struct sql_sort_key, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        const struct sql_expr *key = select->outputs[select->order[i].column].expr;
        if (key->kind != SQL_EXPR_COLUMN || key->column.index >= query->visible_count) return;
        if (values && !sorts_as_column(values[key->column.index])) return;
        order[i] = select->order[i];
        order[i].column = key->column.index;
    }
    if (count > 0) {
        query->order = order;
        query->order_count = count;
    }
    query->limit = rows_wanted(planner);
    query->ties = select->ties;
}

const struct bound_select *planner_simplify_exists(struct planner *around,
                                                   const struct bound_select *query) {
    bool plain = query->relation_count > 0 && !query->grouped && !query->offset && !query->fickle &&
                 query->lock_count == 0;
    for (uint32_t i = 0; i < query->output_count && plain; i++)
        plain = !planner_has_rows(query->outputs[i].expr);
    if (!plain) return query;
    struct bound_select *simple = arena_dup(around->arena, query, sizeof(*query));
    simple->output_count = simple->visible_count = 0;
    simple->order_count = simple->distinct_on_count = 0;
    simple->distinct = simple->windowed = simple->ties = false;
    simple->tests_exists = true;
    if (!query->limit && !query->correlated && planner_may(around, SQL_SWITCH_LIMIT_PUSHDOWN))
        simple->limit = planner_row_count(around, 1);
    return simple;
}

/* ---- the first rows of FROM and WHERE ------------------------------------------------------- */

static void add_output(struct arena *arena, struct bound_select *query,
                       const struct sql_expr *expr) {
    struct bound_column column = {.type = {expr->type, expr->typmod}};
    if (expr->kind == SQL_EXPR_COLUMN) column.name = expr->column.name;
    ARENA_GROW(arena, query->outputs, query->output_count);
    query->outputs[query->output_count++] =
        (struct bound_output){sql_expr_copy(arena, expr), column};
}

/* Makes the columns that the block needs the outputs of `query`. */
static struct layout_column *output_needed(struct planner *planner, struct bound_select *query) {
    struct layout_column *layout = NULL;
    query->outputs = NULL;
    query->output_count = query->visible_count = 0;
    for (uint32_t r = 0; r < query->relation_count; r++) {
        for (uint32_t c = 0; c < query->relations[r].column_count; c++) {
            const struct bound_column *column = &query->relations[r].columns[c];
            if (!planner->needed[r][c]) continue;
            add_output(planner->arena, query,
                       &(struct sql_expr){.kind = SQL_EXPR_COLUMN,
                                          .type = column->type.type,
                                          .typmod = column->type.typmod,
                                          .column = {c, r, column->name}});
            ARENA_GROW(planner->arena, layout, query->visible_count);
            layout[query->visible_count++] = (struct layout_column){r, c};
        }
    }
    return layout;
}

struct bound_select *planner_input_query(struct planner *planner, struct planned *out) {
    const struct bound_select *select = planner->select;
    struct bound_select *query = arena_dup(planner->arena, select, sizeof(*query));
    *out = (struct planned){.layout = output_needed(planner, query),
                            .relations = planner_from_relations(&select->from)};
    query->order = ARENA_ARRAY(planner->arena, struct sql_sort_key, select->order_count + 1);
    for (uint32_t i = 0; i < select->order_count; i++) {
        query->order[i] = select->order[i];
        query->order[i].column = query->output_count;
        add_output(planner->arena, query, select->outputs[select->order[i].column].expr);
    }
    query->windowed = query->fickle = false;
    query->limit = rows_wanted(planner);
    query->offset = NULL;
    return out->layout ? query : NULL;
}

/* Is an output volatile, and neither a sort key nor a query in FROM? */
static bool has_late_volatile_output(const struct bound_select *select) {
    for (uint32_t i = 0; i < select->order_count; i++)
        if (!planner_may_repeat(select->outputs[select->order[i].column].expr)) return false;
    for (uint32_t i = 0; i < select->relation_count; i++) {
        const struct bound_relation *relation = &select->relations[i];
        const struct bound_select *query =
            relation->kind == BOUND_WITH ? relation->with->query : relation->subquery;
        if (query && query->fickle) return false;
    }
    for (uint32_t i = 0; i < select->output_count; i++)
        if (!planner_may_repeat(select->outputs[i].expr)) return true;
    return false;
}

/* The input includes the rows that OFFSET skips: PostgreSQL calls nextval for those too. */
enum status planner_volatile_input(struct planner *planner, struct planned *out) {
    const struct bound_select *select = planner->select;
    if (!select->limit || select->windowed || select->ties ||
        (select->order_count == 0 && !planner_may_have_join(select)) ||
        !planner_may(planner, SQL_SWITCH_FIRST_ROWS))
        return STATUS_OK;
    if (!has_late_volatile_output(select)) return STATUS_OK;
    struct planned input = {0};
    struct bound_select *query =
        has_plain_limit(select) ? planner_input_query(planner, &input) : NULL;
    if (!query) return STATUS_OK;
    TRY(planner_query(planner, query, &input.plan));
    input.sorted = select->order_count > 0;
    /* Otherwise it is not only the outputs that are volatile. */
    if (!sql_plan_dependencies(planner->arena, input.plan).is_volatile) *out = input;
    return STATUS_OK;
}

/* ---- windows --------------------------------------------------------------------------------- */

/* May the result for a row depend on rows behind its last peer? */
static bool looks_ahead(const struct sql_expr *call) {
    const struct sql_function *function = call->window.function;
    if (call->window.over->frame.end > SQL_BOUND_CURRENT) return true;
    if (!function) return false;
    if (strcmp(function->name, "lag") != 0)
        return !sql_is_among(slice_of_string(function->name),
                             " row_number rank dense_rank first_value last_value nth_value ");
    if (call->window.arg_count == 1) return false;
    const struct sql_expr *offset = call->args[1];
    return offset->kind != SQL_EXPR_CONST || offset->constant.is_null ||
           offset->constant.integer < 0;
}

/* Shortens the order of the `input` query until its first rows, with ties, have all that this
 * window needs for them: whole partitions, or else the beginning of each partition. */
static bool fit_order(void *input, struct sql_expr *call) {
    struct bound_select *query = input;
    if (call->kind != SQL_EXPR_WINDOW) return true;
    const struct sql_window *over = call->window.over;
    struct sql_expr **partition = call->args + call->window.arg_count;
    for (uint32_t i = 0, next = 0; i < query->order_count; i++) {
        struct sql_sort_key key = query->order[i];
        const struct sql_expr *value = query->outputs[key.column].expr;
        bool fits = false;
        for (uint32_t p = 0; p < over->partition_count; p++)
            fits |= sql_expr_equal(partition[p], value);
        if (fits) continue;
        fits = next < over->order_count && !looks_ahead(call) &&
               sql_expr_equal(partition[over->partition_count + next], value) &&
               over->order[next].descending == key.descending &&
               over->order[next].nulls_first == key.nulls_first;
        next++;
        if (!fits) query->order_count = i;
    }
    return true;
}

static bool is_window(const void *arg, const struct sql_expr *node) {
    (void)arg;
    return node->kind == SQL_EXPR_WINDOW;
}

/* Without ORDER BY any rows will do, so take those that come first in this window. */
static void order_by_window(struct arena *arena, struct bound_select *query,
                            const struct sql_expr *call) {
    const struct sql_window *over = call->window.over;
    if (over->partition_count + over->order_count == 0) return;
    struct sql_window_order order =
        over->partition_count > 0 ? (struct sql_window_order){.bytewise = true} : over->order[0];
    query->order[query->order_count++] = (struct sql_sort_key){
        query->output_count, order.descending, order.nulls_first, order.bytewise};
    add_output(arena, query, call->args[call->window.arg_count]);
}

enum status planner_window_input(struct planner *planner, struct planned *out) {
    enum { KEYS_MAX = 4 };
    const struct bound_select *select = planner->select;
    if (!planner_limits_its_input(select) || !planner_may(planner, SQL_SWITCH_LIMIT_PUSHDOWN))
        return STATUS_OK;
    for (uint32_t i = 0; i < select->relation_count; i++) {
        const struct bound_select *own = planner_own_query(&select->relations[i]);
        if (own && own->order_count > 0 && planner_block_consumes_order(select)) return STATUS_OK;
    }
    struct planned input = {0};
    struct bound_select *query = planner_input_query(planner, &input);
    if (!query) return STATUS_OK;
    if (query->order_count > KEYS_MAX) query->order_count = KEYS_MAX;
    const struct sql_expr *first = NULL;
    for (uint32_t i = 0; i < select->output_count && !first; i++)
        first = sql_expr_find(select->outputs[i].expr, is_window, NULL);
    if (first && select->order_count == 0) order_by_window(planner->arena, query, first);
    for (uint32_t i = 0; i < select->output_count; i++)
        (void)sql_expr_walk(select->outputs[i].expr, fit_order, query);
    if (query->order_count == 0) return STATUS_OK;
    query->output_count = query->visible_count + query->order_count;
    query->ties = true;
    *out = input;
    return planner_query(planner, query, &out->plan);
}

/* ---- row_number() <= n ----------------------------------------------------------------------- */

/* Is it row_number() or rank() over all rows, in some order? */
static bool numbers_all_rows(const struct sql_expr *call) {
    return call->kind == SQL_EXPR_WINDOW && call->window.function &&
           call->window.over->partition_count == 0 && call->window.over->order_count > 0 &&
           sql_is_among(slice_of_string(call->window.function->name), " row_number rank ");
}

/* Is the query's ORDER BY absent, or a prefix of that of the window? */
static bool may_take_order(const struct bound_select *query, const struct sql_expr *call) {
    const struct sql_window *over = call->window.over;
    bool may = query->order_count <= over->order_count;
    for (uint32_t i = 0; i < query->order_count && may; i++) {
        struct sql_sort_key key = query->order[i];
        may = sql_expr_equal(query->outputs[key.column].expr, call->args[i]) &&
              key.descending == over->order[i].descending &&
              key.nulls_first == over->order[i].nulls_first;
    }
    return may;
}

static void take_order(struct arena *arena, struct bound_select *query,
                       const struct sql_expr *call) {
    const struct sql_window *over = call->window.over;
    const struct bound_output *outputs = query->outputs;
    uint32_t count = query->output_count;
    query->outputs = NULL;
    for (query->output_count = 0; query->output_count < count; query->output_count++) {
        ARENA_GROW(arena, query->outputs, query->output_count);
        query->outputs[query->output_count] = outputs[query->output_count];
    }
    query->order_count = over->order_count;
    query->order = ARENA_ARRAY(arena, struct sql_sort_key, over->order_count);
    for (uint32_t i = 0; i < over->order_count; i++) {
        query->order[i] =
            (struct sql_sort_key){query->output_count, over->order[i].descending,
                                  over->order[i].nulls_first, over->order[i].bytewise};
        add_output(arena, query, call->args[i]);
    }
}

/* The first n rows in the window's order, with their ties, include all whose number or rank is at
 * most n. The condition is still tested on them. */
void planner_derive_limit(struct planner *planner, struct bound_select *query,
                          const struct sql_expr *condition) {
    if (!query->windowed || query->limit || query->offset || query->fickle || !keeps_rows(query) ||
        !planner_may(planner, SQL_SWITCH_LIMIT_PUSHDOWN))
        return;
    struct comparison test = planner_comparison(condition);
    if ((test.op[0] != '<' && test.op[0] != '=') || test.side->kind != SQL_EXPR_COLUMN ||
        test.side->column.index >= query->visible_count)
        return;
    const struct sql_expr *call = query->outputs[test.side->column.index].expr;
    enum sql_expr_kind kind = sql_expr_strip_widening(test.value)->kind; /* these cannot fail */
    if ((kind != SQL_EXPR_CONST && kind != SQL_EXPR_PARAM) ||
        !sql_type_is_integer(test.value->type) || !numbers_all_rows(call) ||
        !may_take_order(query, call))
        return;
    struct sql_build build = {.arena = planner->arena};
    struct sql_error ignored = {0};
    struct sql_expr *count = NULL;
    if (sql_build_coerce(&build, test.value, SQL_TYPED(SQL_INT8), SQL_CAST_IMPLICIT, &count,
                         &ignored) != STATUS_OK)
        return;
    take_order(planner->arena, query, call);
    query->limit = clamp(planner, SQL_EXPR_GREATEST, count, 0);
    query->ties = true;
}
