/* sql_planner_page.c - the first rows of a join, without making all of them.
 *
 * Under a LIMIT a second plan grows beside the cheapest one: the table that ORDER BY speaks of is
 * read in that order, and its rows look up those of all others. It needs no sort and ends when the
 * page is full, so it may win although it would cost more if it ran to its end (Carey and Kossmann
 * 1997; the "interesting orders" of Selinger et al. 1979). */
#include "sql_planner_internal.h"

/* Are the first rows of the block those of the join, and is their order one of `input`? */
static bool can_drive(const struct bound_select *select, const struct planned *input) {
    if (!select->limit || select->grouped || select->windowed || select->distinct) return false;
    for (uint32_t i = 0; i < select->output_count; i++)
        if (planner_has_rows(select->outputs[i].expr)) return false;
    for (uint32_t i = 0; i < select->order_count; i++) {
        struct sql_expr *key = select->outputs[select->order[i].column].expr;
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
    wish->outputs = ARENA_ARRAY(planner->arena, struct bound_output, select->output_count + 1);
    wish->order = select->order;
    wish->order_count = select->order_count;
    wish->limit = limit;
    for (uint32_t i = 0; i < select->order_count; i++) {
        uint32_t key = select->order[i].column;
        wish->outputs[key].expr = planner_of_table(table, select->outputs[key].expr, input);
    }
    table->select = wish;
    struct planned scan = planner_scan_again(table, input, false);
    return scan.sorted || select->order_count == 0 ? scan.plan : NULL;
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
    if (!old) return NULL;
    /* A search by pattern, or for rows without a partner, mostly finds too few to end early. */
    bool searches = old->scan.filter && !sql_expr_walk(old->scan.filter, is_no_pattern, NULL);
    if (kind == SQL_JOIN_ANTI || (searches && kind != SQL_JOIN_LEFT)) return NULL;
    struct page next = *page;
    next.joined = planner_look_up(planner, page->joined, inner, kind, true);
    struct sql_plan *join = next.joined.plan;
    if (!join) return NULL;
    bool filtered = old->scan.filter || old->scan.bounded ||
                    (join->join.condition && join->join.condition->kind == SQL_EXPR_AND);
    next.doubts += filtered && kind != SQL_JOIN_LEFT;
    planner_estimate_page(join, page->joined.plan, old, kind);
    return arena_dup(planner->arena, &next, sizeof(next));
}

void planner_choose_page(struct planner *planner, struct planned *input) {
    const struct page *page = input->page;
    if (!page || page->instead_of != input->plan) return;
    int64_t rows = planner_page_rows(page, planner->select);
    if (rows == 0) return;
    if (!page->driver->scan.filter) page->driver->scan.limit = planner_row_count(planner, rows);
    *input = page->joined;
    input->sorted = true;
}
