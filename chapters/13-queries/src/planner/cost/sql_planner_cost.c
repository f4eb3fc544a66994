/* sql_planner_cost.c - the cost of each operator, and the choices that depend on costs.
 *
 * The unit is a request to a range's leader. `make bench QUERIES=1 ARGS=--calibrate` measures the
 * costs of reading. The constants lie between its figures for a cached and an uncached table, and a
 * request allows for the network. sql_selectivity.c estimates how many rows are read. */
#include "sql_selectivity_internal.h"
#include "sql_statistics.h"

static const double TABLE_ROWS = 1000;
static const double GROUP_FRACTION = 0.2;
static const double FUNCTION_ROWS = 100;
static const double ROW_COST = 0.01;
static const double BACKWARD_COST = 0.035;   /* more for a row that is read against the index */
static const double FETCH_COST = 1.0;        /* one more key or range to ask for */
static const double BUILD_COST = 0.02;       /* a row put into a hash table */
static const double LOOKUP_COST = 0.015;     /* a row that is sent to the gateway, one of many */
static const double INDEXED_ROW_COST = 0.15; /* a row fetched by its index entry */
static const double SEEK_COST = 0.08;        /* one more span in a request, or key of a join */
static const double SORT_COST = 0.01;
static const double WALK_CAUTION = 10; /* the rows that a filter keeps may all lie at the far end */
static const double PAIR_COST = 0.0001;  /* tested in a nested loop */
static const double BAND_FRACTION = 0.2; /* of a BETWEEN, if a join supplies both ends */
static const double PAGE_DOUBT = 0.02;   /* of the rows that a filter is thought to let pass */
/* grouping run by run is neither batched nor pushed down */
static const double PAGE_GROUP_WEIGHT = 4;
static const double PAGE_RISK = 0.01;         /* that a page is not full before all is read */
static const double PAGE_MARGIN = 1.25;       /* the first request reads more rows than estimated */
static const double FALLBACK_SHARE = 0.15;    /* of the whole plan's cost, which a page may waste */
static const double FALLBACK_COST_MIN = 200;  /* or this much, if the whole plan costs half of it */
static const double GAMBLE_LOSS_MAX = 3;      /* times the safe plan's cost */
static const double CURSOR_FRACTION = 0.1;    /* of its rows are fetched, as PostgreSQL assumes */
static const double PUSHED_DOWN_ROWS = 20000; /* a pushed-down filter reads so many at a time */

/* A table without statistics may be far larger than TABLE_ROWS. Needless index probes waste
 * microseconds, whereas a needless full scan has no bound. So the probes of a list or an OR are
 * weighed as if the table were 100 times larger, and a list never covers most of it. */
static const double UNANALYZED_PROBE_WEIGHT = 0.01;
static const double UNANALYZED_LIST_MAX = 40; /* values that count */

/* Unique keys are fetched in one request per range, so most of a long list are cheap lookups. */
static const double POINT_FETCHES_MAX = 8;

static const size_t POINTS_MAX = 16384;

bool planner_worth_points(size_t points, size_t count) { return points * count <= POINTS_MAX; }

static double at_least_one(double rows) { return larger(rows, 1); }

static double table_rows(const struct sql_table *table) {
    return table->rows > 0 ? table->rows : TABLE_ROWS;
}

static double filter_fraction(const struct sql_plan_scan *scan) {
    if (scan->filter == NULL) return 1;
    return scan->table->rows == 0 ? FILTER_FRACTION : selectivity_of_condition(scan, scan->filter);
}

/* ---- operators ------------------------------------------------------------------------------- */

/* If the number of rows is a guess, an index gets the benefit of the doubt. So it does for a write,
 * whose table scan may lock every row and conflicts with every other writer. */
static bool favors_index(const struct sql_plan_scan *scan) {
    return scan->table->rows == 0 || scan->for_write || selectivity_is_guess(scan);
}

/* Of fetching the rows that so many index entries point to. */
static double indexed_rows_cost(const struct sql_plan_scan *scan, double rows) {
    double cost = INDEXED_ROW_COST * rows;
    if (!favors_index(scan)) return cost;
    return smaller(cost, LOOKUP_COST * rows + ROW_COST * scan->table->rows / 10);
}

/* The entries within the bounds, of which `rows` meet the equalities. */
static double entries_read(const struct sql_plan_scan *scan, double rows) {
    double all = scan->table->rows;
    rows *= selectivity_of_ranges(scan);
    if (all > 0 && scan->index->bound_predicate)
        rows = all * selectivity_with_predicate(scan, rows / all);
    return at_least_one(rows);
}

/* Without statistics, reading forward and sorting is no safer. */
static double backward_cost(const struct sql_plan_scan *scan) {
    return scan->reverse && !scan->points && scan->table->rows > 0 ? BACKWARD_COST : 0;
}

static bool is_full_scan(const struct sql_plan_scan *scan) {
    return scan->bounds.equal_count == 0 && !scan->bounds.low && !scan->bounds.high &&
           scan->bounds.search_count == 0;
}

bool sql_plan_size_is_unknown(const struct sql_plan_scan *scan) {
    bool bounded = !is_full_scan(scan) || scan->bounds.not_null || scan->index->bound_predicate;
    return bounded && !scan->points && !scan->lookup && scan->table->object.id < SQL_SYSTEM_TABLES;
}

double sql_plan_read_cost(const struct sql_plan_scan *scan, size_t spans, size_t rows) {
    bool fetches_rows = scan->index != &scan->table->indexes[0] && !scan->index_only;
    double row_cost =
        ROW_COST + backward_cost(scan) + (fetches_rows ? INDEXED_ROW_COST : LOOKUP_COST);
    return (spans > 0 ? FETCH_COST : 0) + SEEK_COST * (double)spans + row_cost * (double)rows;
}

double sql_plan_key_cost(const struct sql_plan *lookup) {
    if (!lookup) return 0;
    if (lookup->kind != SQL_PLAN_SCAN)
        return sql_plan_key_cost(lookup->left) + sql_plan_key_cost(lookup->right);
    const struct sql_plan_scan *scan = &lookup->scan;
    if (!scan->lookup || scan->table->rows == 0) return 0;
    return SEEK_COST +
           sql_plan_read_cost(scan, 0, 1) * lookup->rows / at_least_one(scan->lookup->rows);
}

double sql_plan_kept_share(const struct sql_plan *scan) {
    return scan->scan.filter ? smaller(1, ROW_COST * scan->rows / scan->cost) : 1;
}

static void estimate_scan(struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    const struct sql_scan_bounds *bounds = &scan->bounds;
    double spans = 1;
    for (uint32_t i = 0; i < bounds->equal_count; i++)
        spans *= (double)bounds->equal[i].count;
    double rows = scan->points
                      ? spans
                      : larger(table_rows(scan->table) * selectivity_of_equalities(scan), spans);
    double counted = 1;
    if (scan->table->rows == 0 && spans > 1) {
        counted = smaller(1, UNANALYZED_LIST_MAX / spans);
        spans = 1 + (spans * counted - 1) * UNANALYZED_PROBE_WEIGHT;
    } else if (scan->points && spans > POINT_FETCHES_MAX) {
        spans = POINT_FETCHES_MAX + (spans - POINT_FETCHES_MAX) * LOOKUP_COST / FETCH_COST;
    } else if (!scan->points) {
        spans = 1 + (spans - 1) * SEEK_COST / FETCH_COST;
    }
    rows = entries_read(scan, rows);
    plan->cost = FETCH_COST * spans + (ROW_COST + backward_cost(scan)) * rows * counted;
    if (scan->index != &scan->table->indexes[0] && !scan->index_only)
        plan->cost += FETCH_COST + indexed_rows_cost(scan, rows * counted);
    /* Nothing is pushed down to an index. A sort would need its rows at the gateway too. */
    if (scan->index_only && !scan->ordered && !favors_index(scan)) plan->cost += LOOKUP_COST * rows;
    if (scan->discouraged && is_full_scan(scan) && !bounds->not_null && !scan->ordered &&
        !scan->index_only && !scan->index->bound_predicate)
        plan->cost += PLANNER_DISABLED_COST;
    plan->rows = at_least_one(rows * filter_fraction(scan));
}

static void estimate_search(struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    double rows = entries_read(scan, table_rows(scan->table));
    plan->cost = FETCH_COST * (scan->bounds.search_count + 1) + 2 * ROW_COST * rows +
                 indexed_rows_cost(scan, rows);
    plan->rows = at_least_one(rows * filter_fraction(scan));
}

struct key_estimate {
    double values, rows; /* of a whole table: what filters leave of them is taken to be any */
};

/* One side of a key. Of what is no column of an analyzed table, each row is taken to differ. */
static struct key_estimate estimate_key(const struct planner *planner, const struct sql_expr *side,
                                        const struct sql_plan *input) {
    struct key_estimate unknown = {input->rows, input->rows};
    side = sql_expr_strip_widening(side);
    if (side->kind != SQL_EXPR_COLUMN || side->column.relation >= planner->select->relation_count)
        return unknown;
    const struct bound_relation *relation = &planner->select->relations[side->column.relation];
    const struct sql_column_statistics *column =
        relation->kind == BOUND_TABLE ? relation->table->columns[side->column.index].statistics
                                      : NULL;
    return column ? (struct key_estimate){column->distinct, table_rows(relation->table)} : unknown;
}

/* The side with fewer values is taken to have only such as the other has. Several keys multiply,
 * but not beyond the rows of the smaller table: they may be its primary key. */
double planner_key_values(const struct planner *planner, double so_far, const struct sql_expr *a,
                          const struct sql_plan *left, const struct sql_expr *b,
                          const struct sql_plan *right) {
    struct key_estimate x = estimate_key(planner, a, left), y = estimate_key(planner, b, right);
    double values = larger(x.values, y.values);
    return larger(larger(so_far, values), smaller(so_far * values, smaller(x.rows, y.rows)));
}

double planner_join_rows(const struct sql_plan *left, const struct sql_plan *right,
                         double key_values) {
    return at_least_one(left->rows * right->rows / at_least_one(key_values));
}

static void estimate_join(struct sql_plan *plan) {
    double pairs = planner_join_rows(plan->left, plan->right, plan->join.key_values);
    plan->cost = plan->left->cost + plan->right->cost + BUILD_COST * plan->right->rows;
    plan->cost += ROW_COST * (plan->join.key_count > 0 ? plan->left->rows : 0) + ROW_COST * pairs;
    plan->rows = plan->join.condition != NULL ? at_least_one(pairs * FILTER_FRACTION) : pairs;
    enum sql_join_kind kind = plan->join.kind;
    if (kind == SQL_JOIN_SEMI || kind == SQL_JOIN_ANTI)
        plan->rows = smaller(plan->rows, plan->left->rows);
    if (kind == SQL_JOIN_RIGHT_SEMI || kind == SQL_JOIN_RIGHT_ANTI)
        plan->rows = smaller(plan->rows, plan->right->rows);
    if (kind == SQL_JOIN_ANTI || kind == SQL_JOIN_RIGHT_ANTI) {
        double tested = (kind == SQL_JOIN_ANTI ? plan->left : plan->right)->rows;
        plan->rows = at_least_one(larger(tested - plan->rows, tested * FILTER_FRACTION));
    }
    if (kind == SQL_JOIN_LEFT || kind == SQL_JOIN_FULL)
        plan->rows = larger(plan->rows, plan->left->rows);
    if (kind == SQL_JOIN_RIGHT || kind == SQL_JOIN_FULL)
        plan->rows = larger(plan->rows, plan->right->rows);
}

unsigned planner_asked_ends(const struct sql_plan_scan *scan) {
    const struct sql_expr *low = scan->bounds.low, *high = scan->bounds.high;
    return (low && planner_relations(low) ? 1U : 0) + (high && planner_relations(high) ? 1U : 0);
}

void planner_estimate_lookup(struct sql_plan *scan, bool batched) {
    double asked = batched ? scan->scan.lookup->rows : 1;
    double found = scan->rows;
    if (planner_asked_ends(&scan->scan) == 2) found = at_least_one(found * BAND_FRACTION);
    found *= asked;
    unsigned shards = scan->scan.points ? 0 : sql_index_shards(scan->scan.table, scan->scan.index);
    double trips = (1 + asked / SQL_BATCH_ROWS) * at_least_one(shards);
    double seeks = asked * at_least_one(shards) - 1;
    scan->rows = found;
    scan->cost = FETCH_COST * trips + (ROW_COST + LOOKUP_COST) * found;
    if (scan->scan.index != &scan->scan.table->indexes[0] && !scan->scan.index_only) {
        scan->cost += FETCH_COST + LOOKUP_COST * found;
        seeks += found;
    }
    bool guessed = scan->scan.table->rows == 0 && scan->scan.points;
    scan->cost += SEEK_COST * seeks * (guessed ? UNANALYZED_PROBE_WEIGHT : 1);
}

void planner_estimate_lookups(struct sql_plan *join, const struct sql_plan *found) {
    const struct sql_plan *left = join->left;
    double cost = found->cost + ROW_COST * found->rows;
    if (join->kind == SQL_PLAN_HASH_JOIN) {
        join->cost += cost - (left->cost + ROW_COST * left->rows);
        return;
    }
    join->cost = left->cost + left->rows * cost;
    join->rows = smaller(join->rows, left->rows * found->rows);
}

/* The estimate of a nested loop counts each pair as a row; most are only tested, at a
 * cost for each operator of the condition. Those of a search cost as much as a row. */
bool planner_worth_lookups(const struct sql_plan *join, const struct sql_plan *other) {
    const struct sql_plan *found = join->right;
    bool searches = found->kind == SQL_PLAN_SCAN && found->scan.bounds.search_count > 0;
    if (other->kind != SQL_PLAN_NESTED_LOOP || searches) return join->cost < other->cost;
    double pairs = other->left->rows * other->right->rows;
    double operators =
        other->join.condition ? at_least_one(sql_expr_cost(other->join.condition)) : 1;
    return join->cost < other->cost - (ROW_COST - smaller(ROW_COST, PAIR_COST * operators)) * pairs;
}

/* A whole unique key is taken to be a foreign key: each row has a partner. */
void planner_estimate_page(struct sql_plan *join, const struct sql_plan *outer,
                           const struct sql_plan *inner, enum sql_join_kind kind) {
    join->rows = outer->rows;
    if (kind == SQL_JOIN_LEFT) return;
    const struct sql_plan *found = planner_scan_below(join->left);
    bool unique = join->kind == SQL_PLAN_HASH_JOIN && found && found->scan.points &&
                  inner->kind == SQL_PLAN_SCAN;
    double met = unique ? outer->rows * inner->rows / table_rows(inner->scan.table)
                        : smaller(outer->rows, inner->rows);
    if (kind == SQL_JOIN_ANTI) met = larger(outer->rows - met, outer->rows * FILTER_FRACTION);
    join->rows = at_least_one(met);
}

static double page_rows(const struct sql_expr *count) {
    return !count ? 0 : known(count) ? (double)count->constant.integer : PAGE_ROWS;
}

bool planner_wants_few(const struct bound_select *select, const struct sql_plan *input) {
    return GAMBLE_LOSS_MAX * (page_rows(select->limit) + page_rows(select->offset)) < input->rows;
}

/* A lower bound of the groups: the distinct values of the keys that the driver is sorted by. */
static double page_groups(const struct planner *planner, const struct page *page) {
    double groups = 1;
    for (uint32_t i = 0; i < page->key_count; i++)
        groups *= estimate_key(planner, planner_page_key(planner->select, i), page->driver).values;
    if (!is_full_scan(&page->driver->scan)) /* the bounds may be on these very keys */
        groups *= page->driver->rows / table_rows(page->driver->scan.table);
    return at_least_one(smaller(groups, smaller(page->driver->rows, page->joined.plan->rows)));
}

/* The share of its rows that the driver reads until the LIMIT is reached. */
static double page_share(const struct planner *planner, const struct page *page) {
    const struct bound_select *select = planner->select;
    double wanted = at_least_one(page_rows(select->limit) + page_rows(select->offset));
    if (!select->limit) wanted += CURSOR_FRACTION * page->joined.plan->rows;
    if (select->having) wanted /= PAGE_DOUBT;
    if (select->grouped || select->distinct)
        return PAGE_GROUP_WEIGHT * wanted / page_groups(planner, page);
    bool reads_whole_run = page->key_count < select->order_count;
    return wanted / page->joined.plan->rows +
           (reads_whole_run ? 1 / page_groups(planner, page) : 0);
}

/* What the scans of a plan cost even if their bounds turn out to hold nothing. A query for each
 * row dwarfs the scan, so a share of its estimate counts too. */
static double assured_cost(const struct sql_plan *plan) {
    if (!plan) return 0;
    if (plan->kind == SQL_PLAN_SHARED) return plan->cost;
    if (plan->kind == SQL_PLAN_CHOICE) return assured_cost(plan->left);
    if (plan->kind == SQL_PLAN_APPLY) {
        double left = assured_cost(plan->left),
               known = smaller(1, left / at_least_one(plan->left->cost));
        return left + known * FALLBACK_SHARE * (plan->cost - plan->left->cost);
    }
    if (plan->kind != SQL_PLAN_SCAN) return assured_cost(plan->left) + assured_cost(plan->right);
    if (plan->scan.lookup) return FETCH_COST;
    return sql_plan_size_is_unknown(&plan->scan) ? 2 * FETCH_COST : plan->cost;
}

struct sql_plan_fallback planner_bound_gamble(const struct sql_plan *safe, double to_end) {
    double assured = assured_cost(safe) + FETCH_COST; /* a statement costs something, too */
    double budget = larger(FALLBACK_COST_MIN, FALLBACK_SHARE * safe->cost);
    return (struct sql_plan_fallback){to_end > GAMBLE_LOSS_MAX * assured ? budget : 0, assured};
}

/* The budget of a page that costs `to_end` at worst, and `expected` if the estimates are right. */
static struct sql_plan_fallback page_budget(const struct planner *planner, const struct page *page,
                                            const struct planned *whole, double to_end,
                                            double expected) {
    const struct bound_select *select = planner->select;
    const struct sql_plan *scan = planner_scan_below(whole->plan);
    struct sql_plan_fallback out = planner_bound_gamble(whole->plan, to_end);
    bool same_scan = scan && scan->scan.index == page->driver->scan.index &&
                     scan->scan.reverse == page->driver->scan.reverse;
    if (same_scan) out = (struct sql_plan_fallback){0, whole->plan->cost};
    /* Little is wasted if the whole plan stops early too. */
    bool streams = scan && !select->grouped && (whole->sorted || select->order_count == 0);
    double budget = larger(larger(FALLBACK_COST_MIN, 2 * expected),
                           streams ? 0 : FALLBACK_SHARE * whole->plan->cost);
    out.budget =
        out.budget > 0 || page->regroups || to_end > whole->plan->cost + budget ? budget : 0;
    return out;
}

/* A cursor that is fetched to its end costs at most 1 / CURSOR_FRACTION times as much as `all`. */
static struct page_estimate weigh_cursor(const struct page *page, double share, double all) {
    double cost = FETCH_COST + page->joined.plan->cost * share;
    if (share >= 1 || cost >= all) return (struct page_estimate){0};
    int64_t first_rows = planner_may_hint(&page->driver->scan) ? (int64_t)PAGE_ROWS : 0;
    return (struct page_estimate){.wins = true, .first_rows = first_rows, .cost = cost};
}

/* With a fallback, a wrong estimate does bounded harm. Without one, assume the worst. */
struct page_estimate planner_weigh_page(const struct planner *planner, const struct page *page,
                                        const struct planned *whole) {
    const struct bound_select *select = planner->select;
    double share = page_share(planner, page), to_end = page->joined.plan->cost;
    double all = whole->plan->cost + (select->order_count > 0 ? SORT_COST * whole->plan->rows : 0);
    if (select->order_count > 0 && !whole->sorted && !planner_may(planner, SQL_SWITCH_SORT))
        all += PLANNER_DISABLED_COST;
    if (!select->limit) return weigh_cursor(page, share, all);
    for (uint32_t i = 0; !page->may_fall_back && i < page->doubts; i++)
        share /= PAGE_DOUBT;
    double rows = smaller(SQL_BATCH_ROWS, 2 + PAGE_MARGIN * share * page->driver_rows);
    bool pushes_down = !planner_may_hint(&page->driver->scan);
    struct page_estimate out = {.wins = true, .cost = FETCH_COST + to_end * share};
    if (page->may_fall_back) out.fallback = page_budget(planner, page, whole, to_end, out.cost);
    /* A pushed-down filter reads many rows at a time, which is a waste if few are needed. */
    if (pushes_down && page->may_fall_back && rows < SQL_BATCH_ROWS &&
        page->driver_rows > PUSHED_DOWN_ROWS)
        out.fallback.budget = larger(out.fallback.budget, FALLBACK_COST_MIN);
    /* Nothing is pushed down under a budget, because it could not be charged. */
    if (pushes_down && out.fallback.budget > 0) {
        to_end += LOOKUP_COST * page->driver_rows;
        out.cost = FETCH_COST + to_end * share;
        out.fallback.budget = larger(out.fallback.budget, 2 * out.cost);
    }
    double cautious = page->may_fall_back ? PAGE_MARGIN * share : share + PAGE_RISK;
    if (share >= 1 || to_end * cautious >= all) return (struct page_estimate){0};
    /* A join whose filters may be far stricter than estimated is tried only if that is cheap. */
    bool risky = page->doubts > 0 && !planner_scan_below(page->joined.plan) && to_end > all;
    if (risky && 2 * out.cost > larger(FALLBACK_COST_MIN, FALLBACK_SHARE * all))
        return (struct page_estimate){0};
    if (!pushes_down || out.fallback.budget > 0) out.first_rows = (int64_t)rows;
    return out;
}

bool planner_is_cheap(const struct sql_plan *plan) { return plan->cost < 5 * FETCH_COST; }

/* The value of a LIMIT if it is known now. */
static double limit_rows(const struct sql_expr *limit, double rows) {
    return known(limit) ? smaller((double)limit->constant.integer, rows) : rows;
}

/* What share of its `rows` a scan in the block's order reads until the LIMIT is reached, if its
 * filter keeps `kept` of them. */
static double share_read(double rows, double kept, const struct bound_select *select) {
    if (!select->limit) return 1;
    double wanted = known(select->limit) ? limit_rows(select->limit, rows) : PAGE_ROWS;
    if (known(select->offset)) wanted += limit_rows(select->offset, rows);
    double read = wanted * (1 + WALK_CAUTION * (rows - kept) / kept);
    return read < rows ? read / rows : 1;
}

/* Equal entries of a secondary index are in primary key order, but that key is never a bound. So
 * `id > 500 ORDER BY id` reads this share of them before it finds its first row. */
static double share_skipped(const struct sql_plan_scan *scan, struct sql_expr *filter,
                            const struct bound_select *select) {
    if (!filter || !scan->ordered || scan->points || scan->table->rows == 0 ||
        scan->bounds.equal_count < scan->index->column_count || select->order_count == 0)
        return 0;
    double share = 0;
    for (uint32_t i = 0; filter->kind == SQL_EXPR_AND && i < filter->arg_count; i++)
        share = larger(share, share_skipped(scan, filter->args[i], select));
    struct comparison test = planner_comparison(filter);
    const struct sql_expr *key =
        sql_expr_strip_widening(select->outputs[select->order->column].expr);
    bool is_start = test.op[0] == (scan->reverse ? '<' : '>') && strcmp(test.op, "<>") != 0 &&
                    sql_expr_equal(test.side, key);
    return is_start ? 1 - selectivity_of_condition(scan, filter) : share;
}

double planner_ordered_cost(const struct sql_plan *plan, struct sql_expr *filter, bool sorted,
                            const struct bound_select *select) {
    double kept = at_least_one(plan->rows * selectivity_of_condition(&plan->scan, filter));
    if (!sorted) return plan->cost + SORT_COST * kept;
    double share =
        larger(share_read(plan->rows, kept, select), share_skipped(&plan->scan, filter, select));
    /* Without a LIMIT, rows that need no sort are worth their direction: they take no memory. */
    double cost = plan->cost - (select->limit ? 0 : backward_cost(&plan->scan) * kept);
    return FETCH_COST + (cost - FETCH_COST) * share;
}

bool planner_stops_early(const struct sql_plan *scan, const struct bound_select *select) {
    struct sql_plan whole = *scan;
    whole.scan.filter = NULL;
    estimate_scan(&whole);
    double fraction = selectivity_of_condition(&scan->scan, scan->scan.filter);
    return share_read(whole.rows, at_least_one(whole.rows * fraction), select) < 1;
}

/* The fixed costs of the scans in a plan. */
static double probe_cost(const struct sql_plan *plan) {
    if (plan == NULL) return 0;
    if (plan->kind != SQL_PLAN_SCAN) return probe_cost(plan->left) + probe_cost(plan->right);
    const struct sql_plan_scan *scan = &plan->scan;
    if (is_full_scan(scan)) return 0;
    bool fetches_rows = scan->index != &scan->table->indexes[0] && !scan->index_only;
    return fetches_rows ? 2 * FETCH_COST : FETCH_COST;
}

bool planner_worth_arms(const struct sql_plan *arms, const struct planned *scan,
                        struct sql_expr *either, const struct bound_select *select) {
    double cost = arms->cost;
    if (scan->plan->scan.table->rows == 0 && is_full_scan(&scan->plan->scan))
        cost -= (1 - UNANALYZED_PROBE_WEIGHT) * larger(0, probe_cost(arms) - FETCH_COST);
    if (!scan->sorted) return cost < scan->plan->cost;
    return cost + SORT_COST * arms->rows < planner_ordered_cost(scan->plan, either, true, select);
}

/* A scalar function in FROM, such as to_tsquery, gives one row. */
static double function_rows(const struct sql_plan_functions *functions) {
    for (uint32_t i = 0; i < functions->count; i++)
        if (sql_expr_returns_rows(functions->calls[i])) return FUNCTION_ROWS;
    return 1;
}

void planner_estimate(struct sql_plan *plan) {
    const struct sql_plan *input = plan->left;
    if (input != NULL) {
        plan->rows = input->rows;
        plan->cost = input->cost + ROW_COST * input->rows;
    }
    switch (plan->kind) {
    case SQL_PLAN_RESULT:
        plan->rows = 1;
        break;
    case SQL_PLAN_VALUES:
        plan->rows = (double)plan->values.row_count;
        plan->cost = ROW_COST * plan->rows;
        break;
    case SQL_PLAN_SCAN:
        (plan->scan.bounds.search_count > 0 ? estimate_search : estimate_scan)(plan);
        break;
    case SQL_PLAN_FILTER:
        plan->rows = at_least_one(input->rows * FILTER_FRACTION);
        break;
    case SQL_PLAN_AGGREGATE:
        plan->rows =
            plan->aggregate.group_count == 0 ? 1 : at_least_one(input->rows * GROUP_FRACTION);
        break;
    case SQL_PLAN_DISTINCT:
        plan->rows = at_least_one(input->rows * GROUP_FRACTION);
        break;
    case SQL_PLAN_LIMIT:
        plan->rows = limit_rows(plan->limit.limit, input->rows);
        plan->cost = input->cost;
        break;
    case SQL_PLAN_APPLY:
        plan->rows = input->rows * plan->right->rows;
        plan->cost = input->cost + input->rows * plan->right->cost;
        break;
    case SQL_PLAN_SHARED:
        plan->rows = plan->shared.query->first->rows;
        plan->cost = ROW_COST * plan->rows;
        break;
    case SQL_PLAN_ROWS:
        plan->rows = input->rows * function_rows(&plan->functions);
        break;
    case SQL_PLAN_APPEND:
        plan->rows += plan->right->rows;
        plan->cost = input->cost + plan->right->cost;
        break;
    case SQL_PLAN_INTERSECT:
    case SQL_PLAN_EXCEPT:
        plan->cost += plan->right->cost + BUILD_COST * plan->right->rows;
        break;
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
        estimate_join(plan);
        break;
    default:
        break;
    }
}
