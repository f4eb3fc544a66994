/* sql_planner_join.c - FROM and WHERE: the inputs, the order of joins, where each condition is
 * tested.
 *
 * Greedy: from a first input (sql_planner_order.c), always add the one that makes the smallest
 * result, those connected by an equality before others. A condition is tested as soon as all it
 * speaks of is there: an equality between what was joined and what is added is a key of a hash
 * join. Each join may look rows up instead (sql_planner_lookup.c), and under a LIMIT the inputs are
 * joined a second time, for their first rows (sql_planner_page.c).
 *
 * Invariants (1 is the binder's: a name means one column, of the innermost query that has one)
 *  2. Every condition is tested once, at the lowest node that has all the tables it speaks of.
 *  3. A join key is an equality with one side over each input.
 *  4. No input is joined without a key while another one could be joined with one. */

#include "sql_planner_internal.h"

/* ---- inputs --------------------------------------------------------------------------------- */

static struct sql_plan *add_mark(struct planner *planner, struct sql_plan *input) {
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_PROJECT, input, NULL);
    struct sql_build build = {.arena = planner->arena};
    plan->column_count = input->column_count + 1;
    plan->project.exprs = ARENA_ARRAY(planner->arena, struct sql_expr *, plan->column_count);
    for (uint32_t i = 0; i < input->column_count; i++)
        plan->project.exprs[i] = planner_column(planner, input, i);
    plan->project.exprs[input->column_count] = sql_build_const(&build, sql_datum_bool(true), 0);
    planner_estimate(plan);
    return plan;
}

/* A relation that is no table: what it yields has a plan of its own. */
static enum status plan_subquery(struct planner *planner, uint32_t relation, struct planned *out) {
    const struct bound_relation *bound = NULL;
    TRY(planner_narrow(planner, relation, &bound));
    *out = (struct planned){.relations = (relation_set)1 << relation};
    if (bound->kind == BOUND_SET) {
        TRY(planner_set(planner, bound->set, &out->plan));
    } else if (bound->kind == BOUND_WITH) {
        TRY(planner_with(planner, bound, &out->plan));
    } else if (bound->kind == BOUND_RECEIVED) {
        out->plan = planner_node(planner, SQL_PLAN_RECEIVE, NULL, NULL);
        out->plan->column_count = bound->column_count;
        planner_estimate(out->plan);
    } else if (bound->kind == BOUND_FUNCTION) {
        out->plan = planner_functions(planner, bound);
    } else {
        TRY(planner_query(planner, bound->subquery, &out->plan));
        out->outer = bound->subquery->outer;
        out->outer_count = bound->subquery->outer_count;
    }
    if (bound->marked) out->plan = add_mark(planner, out->plan);
    uint32_t count = out->plan->column_count;
    out->layout = ARENA_ARRAY(planner->arena, struct layout_column, count + 1);
    struct sql_plan_column *columns =
        ARENA_ARRAY(planner->arena, struct sql_plan_column, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        out->layout[i] = (struct layout_column){relation, i};
        columns[i] = (struct sql_plan_column){
            .type = bound->columns[i].type, .name = bound->columns[i].name, .origin = bound->name};
    }
    out->plan->columns = columns;
    return STATUS_OK;
}

/* All unused conjuncts that speak of nothing but `relations`, over the columns of `input`. Those
 * that speak of no relation at all are tested once something is there to be filtered. */
static struct sql_expr *take_conditions(struct planner *planner, const struct planned *input,
                                        bool steady) {
    struct sql_expr **list =
        ARENA_ARRAY(planner->arena, struct sql_expr *, planner->conjunct_count + 1);
    uint32_t count = 0;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        struct conjunct *conjunct = &planner->conjuncts[i];
        if (conjunct->used || (conjunct->relations & ~input->relations) != 0) continue;
        if (steady && planner_has_outer(conjunct->expr)) continue;
        list[count++] = planner_remap(planner, conjunct->expr, input);
        conjunct->used = true;
    }
    return planner_conjunction(planner, list, count);
}

/* ---- joins ---------------------------------------------------------------------------------- */

static void concat_columns(struct planner *planner, const struct planned *left,
                           const struct planned *right, struct planned *out) {
    uint32_t count = left->plan->column_count + right->plan->column_count;
    struct sql_plan_column *columns =
        ARENA_ARRAY(planner->arena, struct sql_plan_column, count + 1);
    out->layout = ARENA_ARRAY(planner->arena, struct layout_column, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        bool from_left = i < left->plan->column_count;
        const struct planned *side = from_left ? left : right;
        uint32_t at = from_left ? i : i - left->plan->column_count;
        columns[i] = side->plan->columns[at];
        out->layout[i] = side->layout[at];
    }
    out->plan->columns = columns;
    out->plan->column_count = count;
    out->relations = left->relations | right->relations;
}

/* Is it an equality between the two? Then *a is over `left`, *b over `right`. */
static bool is_join_key(const struct conjunct *conjunct, relation_set left, relation_set right,
                        const struct sql_expr **a, const struct sql_expr **b) {
    const char *op = sql_expr_operator(conjunct->expr);
    if (conjunct->used || op == NULL || strcmp(op, "=") != 0) return false;
    *a = conjunct->expr->args[0];
    *b = conjunct->expr->args[1];
    relation_set of_a = planner_relations(*a);
    relation_set of_b = planner_relations(*b);
    if (of_a == 0 || of_b == 0) return false;
    if ((of_a & ~left) == 0 && (of_b & ~right) == 0) return true;
    if ((of_a & ~right) != 0 || (of_b & ~left) != 0) return false;
    const struct sql_expr *swap = *a;
    *a = *b;
    *b = swap;
    return true;
}

/* Equal values hash equal only within a type: an int2 is widened to meet an int8. NULL if the two
 * have no type in common that the hash join could use. */
static struct sql_expr *as_type(struct planner *planner, struct sql_expr *expr,
                                enum sql_type type) {
    if (expr->type == type) return expr;
    if (!sql_type_is_integer(expr->type) || !sql_type_is_integer(type)) return NULL;
    struct sql_expr *cast = ARENA_NEW(planner->arena, struct sql_expr);
    *cast = (struct sql_expr){.kind = SQL_EXPR_CAST, .type = type, .typmod = -1, .arg_count = 1};
    cast->args = ARENA_ARRAY(planner->arena, struct sql_expr *, 1);
    cast->args[0] = expr;
    cast->cast.cast = sql_find_cast(expr->type, type, SQL_CAST_IMPLICIT);
    cast->cast.context = SQL_CAST_IMPLICIT;
    return cast->cast.cast != NULL ? cast : NULL;
}

static bool unify_keys(struct planner *planner, struct sql_expr **a, struct sql_expr **b) {
    bool a_wider =
        sql_type_info((*a)->type)->length_bytes >= sql_type_info((*b)->type)->length_bytes;
    struct sql_expr *left = as_type(planner, *a, a_wider ? (*a)->type : (*b)->type);
    struct sql_expr *right = as_type(planner, *b, a_wider ? (*a)->type : (*b)->type);
    if (left == NULL || right == NULL) return false;
    *a = left;
    *b = right;
    return true;
}

static void take_keys(struct planner *planner, const struct planned *left,
                      const struct planned *right, struct sql_plan_join *join) {
    join->left_keys = ARENA_ARRAY(planner->arena, struct sql_expr *, planner->conjunct_count + 1);
    join->right_keys = ARENA_ARRAY(planner->arena, struct sql_expr *, planner->conjunct_count + 1);
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct sql_expr *a = NULL;
        const struct sql_expr *b = NULL;
        struct conjunct *conjunct = &planner->conjuncts[i];
        if (!is_join_key(conjunct, left->relations, right->relations, &a, &b)) continue;
        struct sql_expr *left_key = planner_remap(planner, a, left);
        struct sql_expr *right_key = planner_remap(planner, b, right);
        if (!unify_keys(planner, &left_key, &right_key)) continue;
        join->key_values =
            planner_key_values(planner, join->key_values, a, left->plan, b, right->plan);
        join->left_keys[join->key_count] = left_key;
        join->right_keys[join->key_count++] = right_key;
        conjunct->used = true;
    }
}

enum sql_join_kind planner_mirrored(enum sql_join_kind kind) { return sql_join_mirrored(kind); }

struct planned planner_pair(struct planner *planner, struct planned left, struct planned right,
                            enum sql_join_kind kind, bool hashed) {
    struct planned out = {0};
    if (!planner_pass(planner)) planner->conjunct_count = 0;
    (void)planner_step(planner, left.plan->column_count + right.plan->column_count);
    out.plan = planner_node(planner, SQL_PLAN_NESTED_LOOP, left.plan, right.plan);
    out.plan->join.kind = kind;
    concat_columns(planner, &left, &right, &out);
    planner_apply(planner, &left, &right, &out);
    if (out.plan->join.asked_count > 0)
        out.plan->kind = SQL_PLAN_APPLY;
    else if (hashed)
        take_keys(planner, &left, &right, &out.plan->join);
    if (out.plan->join.key_count > 0) out.plan->kind = SQL_PLAN_HASH_JOIN;
    out.plan->join.condition = take_conditions(planner, &out, false);
    planner_estimate(out.plan);
    return out;
}

struct planner *planner_trial(const struct planner *planner) {
    struct planner *trial = arena_dup(planner->arena, planner, sizeof(*planner));
    if (!planner_pass(planner)) trial->conjunct_count = 0;
    trial->conjuncts = arena_dup(planner->arena, planner->conjuncts,
                                 trial->conjunct_count * sizeof(*planner->conjuncts));
    return trial;
}

/* Does it wait for LATERAL values, or begin with rows made of outer values, as unnest(o.tags)? */
static bool follows_outer_row(const struct planner *planner, const struct planned *input) {
    const struct sql_plan *first = input->plan;
    while (first->left)
        first = first->left;
    return input->outer_count > 0 ||
           (planner->select->correlated && first->kind == SQL_PLAN_RESULT &&
            sql_plan_dependencies(planner->arena, input->plan).outer_count > 0);
}

/* A join that runs for each outer row should keep the side that does not change, even if that is
 * the larger one. The executor swaps the sides if it does not fit. */
static bool should_keep(const struct planner *planner, struct planned kept, struct planned other) {
    enum { ROWS_A_KEY_MAX = 1000 };
    if (!planner_may(planner, SQL_SWITCH_HASHJOIN) || !follows_outer_row(planner, &other) ||
        !sql_plan_is_repeatable(sql_plan_dependencies(planner->arena, kept.plan)))
        return false;
    const struct sql_plan_join *join =
        &planner_pair(planner_trial(planner), other, kept, SQL_JOIN_INNER, true).plan->join;
    return join->key_count > 0 && kept.plan->rows <= ROWS_A_KEY_MAX * join->key_values;
}

/* Whether every run keeps the same rows under the same keys. */
static bool has_same_right_side(const struct planner *planner, const struct sql_plan *plan) {
    for (uint32_t i = 0; i < plan->join.key_count; i++) {
        struct sql_expr *key = plan->join.right_keys[i];
        if (planner_has_outer(key) || planner_has_query(key) || !planner_may_repeat(key))
            return false;
    }
    return sql_plan_is_repeatable(sql_plan_dependencies(planner->arena, plan->right));
}

/* Both inputs are read whole, with the smaller one on the right, where it is kept in memory; unless
 * it is cheaper that the rows of one look up those of the other. */
struct planned planner_join_cheapest(struct planner *planner, struct planned a, struct planned b,
                                     enum sql_join_kind kind) {
    bool swap =
        a.plan->rows < b.plan->rows ? !should_keep(planner, b, a) : should_keep(planner, a, b);
    swap = !planner_asks(&b, &a) && (planner_asks(&a, &b) || swap);
    bool hashed = planner_may(planner, SQL_SWITCH_HASHJOIN);
    struct planned lookups[2] = {planner_look_up(planner_trial(planner), a, b, kind, false)};
    if (kind == SQL_JOIN_INNER)
        lookups[1] = planner_look_up(planner_trial(planner), b, a, kind, false);
    struct planned out = swap ? planner_pair(planner, b, a, planner_mirrored(kind), hashed)
                              : planner_pair(planner, a, b, kind, hashed);
    if (out.outer_count > 0 || planner->select->correlated)
        out.plan->join.reuses_right = has_same_right_side(planner, out.plan);
    out.plan->join.may_swap = out.plan->left->rows < out.plan->right->rows;
    for (int i = 0; i < 2; i++)
        if (lookups[i].plan && planner_worth_lookups(lookups[i].plan, out.plan)) out = lookups[i];
    return out;
}

struct planned planner_join(struct planner *planner, struct planned a, struct planned b,
                            enum sql_join_kind kind) {
    struct page *page =
        planner_page_join(planner_trial(planner), planner_page_of(planner, &a), b, kind);
    struct planned out = planner_join_cheapest(planner, a, b, kind);
    out.page = page;
    if (page) page->instead_of = out.plan;
    return out;
}

static uint32_t count_keys(const struct planner *planner, relation_set left, relation_set right) {
    uint32_t count = 0;
    if (!planner_pass(planner)) return 0;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct sql_expr *a = NULL;
        const struct sql_expr *b = NULL;
        if ((planner->conjuncts[i].relations & right) == 0) continue;
        if (is_join_key(&planner->conjuncts[i], left, right, &a, &b)) count++;
    }
    return count;
}

static double joined_rows(const struct planner *planner, const struct planned *left,
                          const struct planned *right) {
    double values = 0;
    if (!planner_pass(planner)) return 1;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct sql_expr *a = NULL, *b = NULL;
        if ((planner->conjuncts[i].relations & right->relations) == 0) continue;
        if (planner_is_implied(planner, i, left->relations | right->relations)) continue;
        if (is_join_key(&planner->conjuncts[i], left->relations, right->relations, &a, &b))
            values = planner_key_values(planner, values, a, left->plan, b, right->plan);
    }
    return planner_join_rows(left->plan, right->plan, values);
}

/* Which of the inputs to add next. `all`: what they and those joined already are. */
static uint32_t choose(const struct planner *planner, relation_set all,
                       const struct planned *joined, const struct planned *inputs, uint32_t count) {
    uint32_t best = UINT32_MAX;
    uint32_t best_keys = 0;
    double best_rows = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (planner_waits(&inputs[i], all, joined->relations)) continue;
        uint32_t keys = count_keys(planner, joined->relations, inputs[i].relations);
        double rows = joined_rows(planner, joined, &inputs[i]);
        bool connects = keys > 0 && best_keys == 0;
        bool alike = (keys > 0) == (best_keys > 0);
        bool first = best == UINT32_MAX;
        if (!first && !connects && !(alike && rows < best_rows)) continue;
        best = i;
        best_keys = keys;
        best_rows = rows;
    }
    return best;
}

static struct planned take(struct planned *inputs, uint32_t *count, uint32_t i) {
    struct planned taken = inputs[i];
    for (uint32_t j = i + 1; j < *count; j++)
        inputs[j - 1] = inputs[j];
    (*count)--;
    return taken;
}

struct planned *planner_others(struct planner *planner, const struct planned *inputs,
                               uint32_t count, uint32_t first) {
    struct planned *others = arena_dup(planner->arena, inputs, count * sizeof(*inputs));
    (void)take(others, &count, first);
    return others;
}

struct planned planner_take_next(struct planner *planner, const struct planned *joined,
                                 struct planned *others, uint32_t *count) {
    relation_set all = joined->relations;
    for (uint32_t i = 0; i < *count; i++)
        all |= others[i].relations;
    uint32_t chosen = choose(planner, all, joined, others, *count);
    /* A LATERAL input has no key, but it is no cross join, and may have the keys of others. */
    for (uint32_t i = 0; i < *count; i++)
        if (planner_asks(&others[i], joined) &&
            !planner_waits(&others[i], all, joined->relations) &&
            !planner_asks(&others[chosen], joined) &&
            count_keys(planner, joined->relations, others[chosen].relations) == 0)
            chosen = i;
    struct planned next = take(others, count, chosen);
    for (uint32_t i = 0; i < planner->conjunct_count; i++)
        planner->conjuncts[i].used |=
            planner_is_implied(planner, i, joined->relations | next.relations);
    return next;
}

/* ---- everything in FROM --------------------------------------------------------------------- */

/* No rows, but with the columns that the part above wants. */
static void plan_never(struct planner *planner, relation_set relations, struct planned *out) {
    const struct bound_select *select = planner->select;
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_VALUES, NULL, NULL);
    uint32_t total = 0;
    for (uint32_t i = 0; i < select->relation_count; i++) {
        total += select->relations[i].column_count;
    }
    struct sql_plan_column *columns =
        ARENA_ARRAY(planner->arena, struct sql_plan_column, total + 1);
    out->layout = ARENA_ARRAY(planner->arena, struct layout_column, total + 1);
    for (uint32_t i = 0; i < select->relation_count; i++) {
        for (uint32_t j = 0; j < select->relations[i].column_count; j++) {
            const struct bound_column *column = &select->relations[i].columns[j];
            if (!planner->needed[i][j] || (relations >> i & 1) == 0) continue;
            out->layout[plan->column_count] = (struct layout_column){i, j};
            columns[plan->column_count++] =
                (struct sql_plan_column){column->type, column->name, select->relations[i].name};
        }
    }
    plan->columns = columns;
    planner_estimate(plan);
    out->plan = plan;
    out->relations = relations;
}

static enum status plan_relation(struct planner *planner, uint32_t relation, struct planned *out) {
    TRY(planner_check(planner->arena, planner->error));
    if (planner->select->relations[relation].kind == BOUND_TABLE) {
        *out = planner_scan(planner, relation, planner->writes && relation == 0);
        planner_note_scan(planner, relation, out->plan);
        planner_try_arms(planner, relation, out);
        return STATUS_OK;
    }
    return plan_subquery(planner, relation, out);
}

/* Conditions on one input that ask queries: these become semi-joins. */
static void mark_asking(struct planner *planner, relation_set input) {
    uint32_t relations = *planner->relation_total; /* each query becomes one more */
    for (uint32_t i = 0; i < planner->conjunct_count && relations < PLANNER_RELATIONS_MAX; i++) {
        struct conjunct *conjunct = &planner->conjuncts[i];
        if (conjunct->used || conjunct->relations == 0 || (conjunct->relations & ~input) != 0)
            continue;
        if (planner_must_retest(planner, conjunct->expr)) continue;
        conjunct->asks = conjunct->used = planner_can_unnest(conjunct->expr);
        relations += conjunct->asks;
    }
}

static enum status plan_asked(struct planner *planner, uint32_t input, struct join_inputs *all) {
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        if (!planner->conjuncts[i].asks) continue;
        planner->conjuncts[i].asks = false;
        ARENA_GROW(planner->arena, all->semi_joins, all->semi_join_count);
        struct semi_join *semi = &all->semi_joins[all->semi_join_count++];
        TRY(planner_unnest(planner, planner->conjuncts[i].expr, semi));
        semi->input = input;
    }
    return STATUS_OK;
}

/* A query that is asked again and again reads what does not depend on the question once. */
static void keep_steady(struct planner *planner, uint32_t relation, struct planned *input) {
    if (!planner_worth_keeping(planner, relation, input)) return;
    struct sql_expr *condition = take_conditions(planner, input, true);
    input->plan = planner_filter(planner, input->plan, condition);
    planner_keep(planner, input);
}

/* Each input by itself, with the conditions that speak of it alone. */
static enum status plan_inputs(struct planner *planner, struct bound_from *from,
                               struct join_inputs *out) {
    struct planned *inputs = out->items;
    for (uint32_t i = 0; i < from->relation_count; i++)
        TRY(plan_relation(planner, from->relations[i], &inputs[i]));
    inputs += from->relation_count;
    for (uint32_t i = 0; i < from->join_count; i++)
        TRY(planner_outer_join(planner, from->joins[i], &inputs[i]));
    inputs -= from->relation_count;
    for (uint32_t i = 0; i < from->relation_count + from->join_count; i++) {
        if (!planner_pass(planner)) return planner_check(planner->arena, planner->error);
        /* A semi-join below an APPLY would run for each outer row. */
        if (planner_may(planner, SQL_SWITCH_SEMIJOIN) &&
            !planner_waits(&inputs[i], ~planner_from_relations(from), 0))
            mark_asking(planner, inputs[i].relations);
        if (from->relation_count == 1 && from->join_count == 0)
            keep_steady(planner, from->relations[0], &inputs[i]);
        struct sql_expr *condition = take_conditions(planner, &inputs[i], false);
        inputs[i].plan = planner_filter(planner, inputs[i].plan, condition);
        TRY(plan_asked(planner, i, out));
    }
    return STATUS_OK;
}

/* SELECT without FROM. */
static void plan_nothing(struct planner *planner, struct planned *out) {
    *out = (struct planned){.plan = planner_node(planner, SQL_PLAN_RESULT, NULL, NULL)};
    planner_estimate(out->plan);
    out->plan = planner_filter(planner, out->plan, take_conditions(planner, out, false));
}

/* A condition such as random() < 0.1 names no relation, but must be tested for each joined row. */
static void postpone_volatile(struct planner *planner, const struct bound_from *from) {
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        struct conjunct *conjunct = &planner->conjuncts[i];
        if (conjunct->relations == 0 && sql_expr_is_volatile(conjunct->expr))
            conjunct->relations = planner_from_relations(from);
    }
}

enum status planner_joins(struct planner *above, struct bound_from *from, struct planned *out) {
    struct planner *planner = planner_below(above);
    for (uint32_t i = 0; i < from->conjunct_count; i++)
        planner_add_folded(planner, from->conjuncts[i]);
    planner_make_inner(planner, from);
    planner_derive(planner);
    postpone_volatile(planner, from);
    uint32_t count = from->relation_count + from->join_count;
    if (planner->never) {
        plan_never(planner, planner_from_relations(from), out);
        return STATUS_OK;
    }
    if (count == 0) {
        plan_nothing(planner, out);
        return STATUS_OK;
    }
    struct join_inputs inputs = {.items = ARENA_ARRAY(planner->arena, struct planned, count),
                                 .count = count};
    TRY(plan_inputs(planner, from, &inputs));
    *out = planner_order_joins(planner, &inputs);
    out->plan = planner_spread_guards(planner, out->plan);
    return STATUS_OK;
}
