/* sql_planner_page.c - the first rows of a join, without making all of them.
 *
 * Under a LIMIT a second plan grows beside the cheapest one: the table that ORDER BY speaks of is
 * read in that order, and its rows look up those of all others. It needs no sort and ends when the
 * page is full, so it may win although it would cost more if it ran to its end (Carey and Kossmann
 * 1997; the "interesting orders" of Selinger et al. 1979).
 *
 * GROUP BY and DISTINCT can end early too, also over one table, if its rows arrive sorted by
 * grouping columns. If an index has only the first keys of ORDER BY, an incremental sort adds the
 * rest.
 *
 * No estimate can tell whether the matching rows come early, late or never. So a page gets a
 * budget, and the executor falls back on the whole join when that is spent, or when the page has
 * cost twice as much as the whole join turns out to (sql_exec_fallback.c).
 *
 * A sorted cursor without a LIMIT gets a page too. That has no fallback, because rows that the
 * client has fetched cannot be taken back. */
#include "sql_planner_internal.h"

enum { PREFIX_KEYS_MAX = 3 }; /* for an incremental sort; the table is planned again for each */

static uint32_t key_count(const struct bound_select *select) {
    return select->order_count == 0 && select->group_count > 0 ? 1 : select->order_count;
}

struct sql_expr *planner_page_key(const struct bound_select *select, uint32_t i) {
    return select->order_count > 0 ? select->outputs[select->order[i].column].expr
                                   : select->groups[i];
}

/* Without a sort a cursor has its first rows soon anyway, and groups are cheaper all at once. */
static bool is_sorted_cursor(const struct bound_select *select) {
    return select->for_cursor && !select->limit && select->order_count > 0 && !select->grouped &&
           !select->distinct && !select->fickle;
}

/* Are the first rows of the block those of the join? */
static bool can_drive(const struct bound_select *select, const struct planned *input) {
    bool groups = select->grouped || select->distinct;
    if (!select->limit && !is_sorted_cursor(select)) return false;
    if (select->windowed || (groups && key_count(select) == 0)) return false;
    if (select->sets || select->distinct_on_count > select->order_count) return false;
    for (uint32_t i = 0; i < select->output_count; i++)
        if (planner_has_rows(select->outputs[i].expr)) return false;
    for (uint32_t i = 0; i < select->group_count; i++)
        if (planner_has_rows(select->groups[i])) return false;
    for (const struct sql_plan *plan = input->plan; plan; plan = plan->left)
        if (plan->kind == SQL_PLAN_DISTINCT) return false; /* it keeps no order if it spills */
    return true;
}

/* How many of the first keys an index of the input's table could provide. */
static uint32_t own_keys(const struct bound_select *select, const struct planned *input) {
    uint32_t count = 0;
    for (; count < key_count(select); count++) {
        struct sql_expr *key = planner_page_key(select, count);
        /* outside aggregates: grouped by */
        if ((select->grouped || select->distinct) && key->kind != SQL_EXPR_COLUMN) break;
        if ((planner_relations(key) & ~input->relations) != 0 || !planner_may_repeat(key)) break;
    }
    return count;
}

/* The input's table through the index that is best for `limit` rows in the order of the first
 * `count` keys; NULL if that is unsorted. `insists`: any index with that order is better. */
static struct sql_plan *scan_in_order(struct planner *planner, const struct planned *input,
                                      uint32_t count, struct sql_expr *limit, bool insists) {
    const struct bound_select *select = planner->select;
    struct planner *table = planner_reopen(planner, input);
    if (!table) return NULL;
    struct bound_select *wish = arena_dup(planner->arena, table->select, sizeof(*wish));
    wish->order_count = count;
    wish->outputs = ARENA_ARRAY(planner->arena, struct bound_output, count + 1);
    wish->order = ARENA_ARRAY(planner->arena, struct sql_sort_key, count + 1);
    wish->limit = limit;
    for (uint32_t i = 0; i < count; i++) {
        if (select->order_count > 0) wish->order[i] = select->order[i];
        wish->order[i].column = i;
        wish->outputs[i].expr = planner_of_table(table, planner_page_key(select, i), input);
    }
    table->select = wish;
    table->any_first_rows = count == 0 && limit;
    table->wants_order = insists;
    struct planned scan = planner_scan_again(table, input, false);
    return scan.sorted || count == 0 ? scan.plan : NULL;
}

static bool find_driver(struct planner *planner, struct page *page, uint32_t count) {
    page->key_count = count;
    if (count > 0 || !page->may_fall_back)
        page->driver = scan_in_order(planner, &page->joined, count, NULL, false);
    if (page->driver && page->joined.sorted) { /* another may reach its first rows sooner */
        struct sql_plan *sooner =
            scan_in_order(planner, &page->joined, count, planner->select->limit, false);
        if (sooner) page->driver = sooner;
    }
    if (page->driver) return true; /* the index that is best anyway has the order */
    page->driver = scan_in_order(planner, &page->joined, count, planner_row_count(planner, 1),
                                 page->may_fall_back);
    page->doubts = planner_scan_below(page->joined.plan)->scan.bounded != NULL;
    return page->driver != NULL;
}

/* A condition above an outer join, such as IS NULL, filters its page too. */
static struct page *filter_page(struct planner *planner, const struct planned *input) {
    if (!input->page->may_fall_back) return NULL;
    struct page *page = arena_dup(planner->arena, input->page, sizeof(*page));
    struct sql_expr *filter = planner_unmap(planner, input->plan->filter, input);
    page->joined.plan =
        planner_filter(planner, page->joined.plan, planner_remap(planner, filter, &page->joined));
    return page;
}

struct page *planner_page_of(struct planner *planner, const struct planned *input) {
    const struct bound_select *select = planner->select;
    const struct sql_plan *plan = input->plan;
    if (input->page && input->page->instead_of == plan) return input->page;
    if (input->page && input->page->instead_of == plan->left && plan->kind == SQL_PLAN_FILTER)
        return filter_page(planner, input);
    if (input->outer_count > 0 || !can_drive(select, input) ||
        !planner_may(planner, SQL_SWITCH_FIRST_ROWS))
        return NULL;
    /* Planning the table again would lose the order of a query in FROM. */
    bool needs_order =
        key_count(select) == 0 || (!select->sorted_inputs && planner_block_consumes_order(select));
    if (needs_order && sql_plan_order(planner->arena, plan).promised) return NULL;
    struct page page = {.joined = planner_without_arms(planner, *input)};
    const struct sql_plan *old = planner_scan_below(page.joined.plan);
    if (!old) return NULL;
    /* A budget needs statistics, and side effects must not be repeated. */
    bool is_analyzed = old->scan.table->rows > 0;
    page.may_fall_back =
        is_analyzed && select->limit && !select->fickle && !bound_limit_has_effects(select);
    uint32_t own = own_keys(select, input), all = key_count(select);
    bool found = own == all && find_driver(planner, &page, all);
    bool sorts_runs = (page.may_fall_back || (is_analyzed && !select->limit)) &&
                      planner_may(planner, SQL_SWITCH_INCREMENTAL_SORT);
    for (uint32_t count = PREFIX_KEYS_MAX; !found && sorts_runs && count > 0; count--)
        found = count <= own && count < all && find_driver(planner, &page, count);
    if (!found) return NULL;
    page.driver_rows = page.driver->rows;
    page.driver->rows = old->rows;
    page.joined.plan = planner_replace_scan(planner, page.joined.plan, page.driver);
    return arena_dup(planner->arena, &page, sizeof(page));
}

static bool is_no_pattern(void *arg, struct sql_expr *node) {
    (void)arg;
    const char *op = sql_expr_operator(node);
    return !op || op[0] != '~';
}

/* A LATERAL query runs for one row after the other anyway. */
static struct page *join_lateral(struct planner *planner, struct page page, struct planned inner,
                                 enum sql_join_kind kind) {
    if (!page.may_fall_back || kind == SQL_JOIN_FULL) return NULL;
    inner.plan = planner_copy_plan(planner, inner.plan);
    page.joined = planner_pair(planner, page.joined, inner, kind, false);
    return page.joined.outer_count == 0 ? arena_dup(planner->arena, &page, sizeof(page)) : NULL;
}

static bool has_aggregate(const struct sql_plan *plan) {
    return plan && (plan->kind == SQL_PLAN_AGGREGATE || has_aggregate(plan->left) ||
                    has_aggregate(plan->right));
}

struct page *planner_page_join(struct planner *planner, const struct page *page,
                               struct planned inner, enum sql_join_kind kind) {
    if (!page) return NULL;
    if (planner_asks(&inner, &page->joined)) return join_lateral(planner, *page, inner, kind);
    inner = planner_without_arms(planner, inner);
    const struct sql_plan *old = planner_scan_below(inner.plan);
    if (!old && kind != SQL_JOIN_LEFT && !page->may_fall_back) return NULL;
    /* A search by pattern, or for rows without a partner, often finds too few to end early. */
    bool searches = kind != SQL_JOIN_LEFT && old && old->scan.filter &&
                    !sql_expr_walk(old->scan.filter, is_no_pattern, NULL);
    if (!page->may_fall_back && (kind == SQL_JOIN_ANTI || searches)) return NULL;
    struct page next = *page;
    next.joined = planner_look_up(planner, page->joined, inner, kind, true);
    struct sql_plan *join = next.joined.plan;
    if (!join) return NULL;
    next.regroups |= has_aggregate(inner.plan);
    if (kind != SQL_JOIN_LEFT)
        next.doubts += !old || old->scan.filter || old->scan.bounded ||
                       (join->join.condition && join->join.condition->kind == SQL_EXPR_AND);
    planner_estimate_page(join, page->joined.plan, old ? old : inner.plan, kind);
    return arena_dup(planner->arena, &next, sizeof(next));
}

/* The index of a single table was chosen with the LIMIT in mind. A page can still add an
 * incremental sort, or a fallback for a filter. */
static bool needs_page(const struct bound_select *select, const struct planned *input) {
    if (input->page || select->grouped || select->distinct) return true;
    if (planner_is_cheap(input->plan)) return false;
    if (!select->limit) return is_sorted_cursor(select) && !input->sorted;
    const struct sql_plan *scan =
        planner_scan_below(input->one_scan ? input->one_scan->plan : input->plan);
    return scan && scan->scan.table->rows > 0 && !select->fickle &&
           (scan->scan.filter || (select->order_count > 0 && !input->sorted));
}

struct page_estimate planner_choose_page(struct planner *planner, struct planned *input,
                                         struct planned *whole) {
    struct page *page = needs_page(planner->select, input) ? planner_page_of(planner, input) : NULL;
    if (!page) return (struct page_estimate){0};
    *whole = planner_unordered(planner, *input);
    struct page_estimate estimate = planner_weigh_page(planner, page, whole);
    if (!estimate.wins) {
        /* The input itself may be a scan that was chosen in the hope of stopping early. */
        if (page->may_fall_back && input->plan->cost > whole->plan->cost &&
            planner_bound_gamble(whole->plan, input->plan->cost).budget > 0)
            *input = *whole;
        return estimate;
    }
    if (estimate.first_rows > 0)
        page->driver->scan.limit = planner_row_count(planner, estimate.first_rows);
    *input = page->joined;
    input->sorted_keys = page->key_count;
    input->sorted = page->key_count == key_count(planner->select);
    return estimate;
}

struct sql_presorted planner_presorted(struct planner *planner, const struct planned *input,
                                       uint32_t count) {
    const struct bound_select *select = planner->select;
    if (!input && select->order_count == 0) count = 0;
    uint32_t *columns = ARENA_ARRAY(planner->arena, uint32_t, count + 1);
    for (uint32_t i = 0; i < count; i++)
        columns[i] = input
                         ? planner_remap(planner, planner_page_key(select, i), input)->column.index
                         : select->order[i].column;
    return (struct sql_presorted){columns, count};
}
