/* sql_planner_page.c - the first rows of a join, without making all of them.
 *
 * Under a LIMIT a second plan grows beside the cheapest one: the table that ORDER BY speaks of is
 * read in that order, and its rows look up those of all others. It needs no sort and ends when the
 * page is full, so it may win although it would cost more if it ran to its end (Carey and Kossmann
 * 1997; the "interesting orders" of Selinger et al. 1979).
 *
 * GROUP BY and DISTINCT can end early too, also over one table, if its rows arrive sorted by
 * grouping columns. */
#include "sql_planner_internal.h"

uint32_t planner_page_key_count(const struct bound_select *select) {
    return select->order_count == 0 && select->group_count > 0 ? 1 : select->order_count;
}

struct sql_expr *planner_page_key(const struct bound_select *select, uint32_t i) {
    return select->order_count > 0 ? select->outputs[select->order[i].column].expr
                                   : select->groups[i];
}

/* Are the first rows of the block those of the join, and is their order one of `input`? */
static bool can_drive(const struct bound_select *select, const struct planned *input) {
    bool groups = select->grouped || select->distinct;
    uint32_t key_count = planner_page_key_count(select);
    if (!select->limit || select->windowed || (groups && key_count == 0)) return false;
    if (select->sets || select->distinct_on_count > select->order_count) return false;
    for (uint32_t i = 0; i < select->output_count; i++)
        if (planner_has_rows(select->outputs[i].expr)) return false;
    for (uint32_t i = 0; i < key_count; i++) {
        struct sql_expr *key = planner_page_key(select, i);
        /* outside aggregates: grouped by */
        if (groups && key->kind != SQL_EXPR_COLUMN) return false;
        if ((planner_relations(key) & ~input->relations) != 0 || !planner_may_repeat(key))
            return false;
    }
    for (const struct sql_plan *plan = input->plan; plan; plan = plan->left)
        if (plan->kind == SQL_PLAN_DISTINCT) return false; /* it keeps no order if it spills */
    return true;
}

/* The input's table through the index that is best for `limit` rows; NULL if that is unsorted. */
static struct sql_plan *scan_in_order(struct planner *planner, const struct planned *input,
                                      struct sql_expr *limit) {
    const struct bound_select *select = planner->select;
    struct planner *table = planner_reopen(planner, input);
    if (!table) return NULL;
    struct bound_select *wish = arena_dup(planner->arena, table->select, sizeof(*wish));
    uint32_t count = wish->order_count = planner_page_key_count(select);
    wish->outputs = ARENA_ARRAY(planner->arena, struct bound_output, count + 1);
    wish->order = ARENA_ARRAY(planner->arena, struct sql_sort_key, count + 1);
    wish->limit = limit;
    for (uint32_t i = 0; i < count; i++) {
        if (select->order_count > 0) wish->order[i] = select->order[i];
        wish->order[i].column = i;
        wish->outputs[i].expr = planner_of_table(table, planner_page_key(select, i), input);
    }
    table->select = wish;
    struct planned scan = planner_scan_again(table, input, false);
    return scan.sorted || count == 0 ? scan.plan : NULL;
}

struct page *planner_page_of(struct planner *planner, const struct planned *input) {
    if (input->page && input->page->instead_of == input->plan) return input->page;
    if (input->outer_count > 0 || !can_drive(planner->select, input)) return NULL;
    struct page page = {.joined = *input, .driver = scan_in_order(planner, input, NULL)};
    bool best = page.driver != NULL; /* the index that is best anyway has the order */
    if (!best) page.driver = scan_in_order(planner, input, planner_row_count(planner, 1));
    if (!page.driver) return NULL;
    const struct sql_plan *old = planner_scan_below(input->plan);
    page.doubts = !best && old->scan.bounded;
    page.driver->rows = old->rows;
    page.joined.plan = planner_replace_scan(planner, input->plan, page.driver);
    return arena_dup(planner->arena, &page, sizeof(page));
}

static bool is_no_pattern(void *arg, struct sql_expr *node) {
    (void)arg;
    const char *op = planner_operator(node);
    return !op || op[0] != '~';
}

struct page *planner_page_join(struct planner *planner, const struct page *page,
                               struct planned inner, enum sql_join_kind kind) {
    const struct sql_plan *old = page ? planner_scan_below(inner.plan) : NULL;
    if (!page || (!old && kind != SQL_JOIN_LEFT)) return NULL;
    /* A search by pattern, or for rows without a partner, mostly finds too few to end early. */
    bool searches = kind != SQL_JOIN_LEFT && old->scan.filter &&
                    !sql_expr_walk(old->scan.filter, is_no_pattern, NULL);
    if (kind == SQL_JOIN_ANTI || searches) return NULL;
    struct page next = *page;
    next.joined = planner_look_up(planner, page->joined, inner, kind, true);
    struct sql_plan *join = next.joined.plan;
    if (!join) return NULL;
    if (kind != SQL_JOIN_LEFT)
        next.doubts += old->scan.filter || old->scan.bounded ||
                       (join->join.condition && join->join.condition->kind == SQL_EXPR_AND);
    planner_estimate_page(join, page->joined.plan, old, kind);
    return arena_dup(planner->arena, &next, sizeof(next));
}

void planner_choose_page(struct planner *planner, struct planned *input) {
    struct page *page = input->page;
    if (!page && (planner->select->grouped || planner->select->distinct)) {
        page = planner_page_of(planner, input);
        if (page) page->instead_of = input->plan;
    }
    if (!page || page->instead_of != input->plan) return;
    int64_t rows = planner_page_rows(planner, page);
    if (rows == 0) return;
    if (!page->driver->scan.filter) page->driver->scan.limit = planner_row_count(planner, rows);
    *input = page->joined;
    input->sorted = true;
}

struct sql_presorted planner_presorted(struct planner *planner, const struct planned *input) {
    const struct bound_select *select = planner->select;
    uint32_t count = input ? planner_page_key_count(select) : select->order_count;
    uint32_t *columns = ARENA_ARRAY(planner->arena, uint32_t, count + 1);
    for (uint32_t i = 0; i < count; i++)
        columns[i] = input
                         ? planner_remap(planner, planner_page_key(select, i), input)->column.index
                         : select->order[i].column;
    return (struct sql_presorted){columns, count};
}
