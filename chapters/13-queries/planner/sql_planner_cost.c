/* sql_planner_cost.c - every number that a choice of the planner rests on.
 *
 * Tables that were analyzed say what conditions let through (sql_statistics.h). The others are
 * taken to be alike, and the fractions are those that Selinger et al. (1979) proposed for that
 * case. A row handled by an operator costs 1, a row fetched by its own key costs a visit to the
 * range's leader. */
#include "calendar.h"
#include "sql_datetime.h"
#include "sql_index_method.h"
#include "sql_planner_internal.h"
#include "sql_statistics.h"

static const double TABLE_ROWS = 1000;
static const double EQUAL_FRACTION = 0.005;
static const double RANGE_FRACTION = 1.0 / 3.0;
static const double BETWEEN_FRACTION = 0.005; /* both ends are given; as in PostgreSQL */
static const double LIKE_FRACTION = 0.005;
static const double SEARCH_FRACTION = 0.005; /* there are no statistics of terms */
static const double FILTER_FRACTION = 1.0 / 3.0;
static const double GROUP_FRACTION = 0.2;
static const double FUNCTION_ROWS = 100;
static const double ROW_COST = 0.01;
static const double FETCH_COST = 1.0;    /* one more key or range to ask for */
static const double BUILD_COST = 0.02;   /* a row put into a hash table */
static const double LOOKUP_COST = 0.015; /* a row fetched by an entry, one of many */
static const double SEEK_COST = 0.08;    /* one more span in a request, or key of a join */
static const double SORT_COST = 0.01;
static const double WALK_CAUTION = 10; /* the rows that a filter keeps may all lie at the far end */
static const double JOINED_ARMS_COST = 20; /* at most: a join cannot look rows up in an OR's arms */
static const double PAIR_COST = 0.0001;    /* tested in a nested loop */
static const double BAND_FRACTION = 0.2;   /* of a BETWEEN, if a join supplies both ends */
static const double PAGE_ROWS = 50;        /* a LIMIT or OFFSET that is not known yet */
static const double PAGE_DOUBT = 0.02;     /* of the rows that a filter is thought to let pass */
/* grouping run by run is neither batched nor pushed down */
static const double PAGE_GROUP_WEIGHT = 4;
static const double PAGE_RISK = 0.01; /* that a page is not full before all is read */

/* A table without statistics may be far larger than TABLE_ROWS. Needless index probes waste
 * microseconds, whereas a needless full scan has no bound. So the probes of a list or an OR are
 * weighed as if the table were 100 times larger, and a list never covers most of it. */
static const double UNANALYZED_PROBE_WEIGHT = 0.01;
static const double UNANALYZED_LIST_MAX = 40; /* values that count */

/* Unique keys are fetched in one request per range, so most of a long list are cheap lookups. */
static const double POINT_FETCHES_MAX = 8;

static const size_t POINTS_MAX = 16384;

/* An estimate cannot yield, so it looks at so many values of a list, or parts of a condition. */
enum { ESTIMATED_MAX = 1024, UPPER_END_PARTS_MAX = 64 };

bool planner_worth_points(size_t points, size_t count) { return points * count <= POINTS_MAX; }

static double larger(double a, double b) { return a > b ? a : b; }

static double smaller(double a, double b) { return a < b ? a : b; }

static double at_least_one(double rows) { return rows < 1 ? 1 : rows; }

/* ---- what conditions let through ------------------------------------------------------------ */

static double table_rows(const struct sql_table *table) {
    return table->rows > 0 ? table->rows : TABLE_ROWS;
}

/* A value that is known now. */
static const struct sql_datum *known(const struct sql_expr *value) {
    bool constant = value != NULL && value->kind == SQL_EXPR_CONST && !value->constant.is_null;
    return constant ? &value->constant : NULL;
}

static double equal_fraction(const struct sql_column_statistics *column,
                             const struct sql_expr *value) {
    return column == NULL ? EQUAL_FRACTION : sql_statistics_equal(column, known(value));
}

/* Of a long list, evenly spaced values stand for the others. */
static double list_fraction(const struct sql_column_statistics *column,
                            struct sql_expr *const *values, uint32_t count) {
    uint32_t sampled = count < ESTIMATED_MAX ? count : ESTIMATED_MAX;
    double fraction = 0;
    for (uint64_t i = 0; i < sampled; i++)
        fraction += equal_fraction(column, values[i * count / sampled]);
    return sampled == count ? fraction : fraction * count / sampled;
}

static double null_fraction(const struct sql_column_statistics *column) {
    return column ? column->nulls : FILTER_FRACTION;
}

/* low, high: NULL where there is none. */
static double range_fraction(const struct sql_column_statistics *column, const struct sql_expr *low,
                             const struct sql_expr *high) {
    if (low && low == high) return equal_fraction(column, low); /* an equality within an OR */
    bool unknown = (low != NULL && known(low) == NULL) || (high != NULL && known(high) == NULL);
    if (column == NULL || unknown) return low && high ? BETWEEN_FRACTION : RANGE_FRACTION;
    double below = high != NULL ? sql_statistics_below(column, known(high)) : 1 - column->nulls;
    double above = low != NULL ? sql_statistics_below(column, known(low)) : 0;
    double least = 1 / (2 * column->distinct + 1);
    return larger(below - above, least);
}

/* Of a column of an index; NULL: nothing is known. */
static const struct sql_column_statistics *statistics_of(const struct sql_plan_scan *scan,
                                                         uint32_t i) {
    struct sql_index_column column = sql_index_declared(&scan->index->columns[i]);
    return column.expression != NULL ? NULL : scan->table->columns[column.column].statistics;
}

/* Of what a filter compares. A scan that has no columns yet speaks of the table's. */
static const struct sql_column_statistics *statistics_for(const struct sql_plan_scan *scan,
                                                          const struct sql_expr *expr) {
    if (expr->kind != SQL_EXPR_COLUMN) return NULL;
    uint32_t column = scan->columns ? scan->columns[expr->column.index] : expr->column.index;
    return scan->table->columns[column].statistics;
}

/* day < date '2020-01-01' + interval '1 year' casts the column, whose statistics still apply. */
static const struct sql_expr *strip_date_cast(const struct sql_expr *side) {
    bool cast = side->kind == SQL_EXPR_CAST && side->type == SQL_TIMESTAMP;
    return cast && side->args[0]->type == SQL_DATE ? side->args[0] : side;
}

/* The upper end that a part of the filter sets to `side`; or NULL. */
static const struct sql_expr *upper_end(const struct sql_expr *filter,
                                        const struct sql_expr *side) {
    if (filter->kind != SQL_EXPR_AND) return NULL;
    for (uint32_t i = 0; i < filter->arg_count && i < UPPER_END_PARTS_MAX; i++) {
        struct comparison other = planner_comparison(filter->args[i]);
        if (other.op[0] == '<' && sql_expr_equal(strip_date_cast(other.side), side))
            return other.value;
    }
    return NULL;
}

/* A timestamp constant as a date, in `room`; anything else as it is. */
static const struct sql_expr *as_date(const struct sql_expr *value, struct sql_expr *room) {
    if (!known(value) || value->type != SQL_TIMESTAMP) return value;
    *room = *value;
    room->type = room->constant.type = SQL_DATE;
    room->constant.integer /= US_PER_DAY;
    return room;
}

/* As the same condition would count in bounds. A lower end counts among the rows that its upper end
 * lets through: the two are far from independent. */
static double comparison_fraction(const struct sql_plan_scan *scan, struct comparison test) {
    if (test.op[0] == 0) return FILTER_FRACTION;
    const struct sql_expr *side = strip_date_cast(test.side), *value = test.value;
    const struct sql_expr *high = test.op[0] == '>' ? upper_end(scan->filter, side) : NULL;
    struct sql_expr dates[2];
    if (side->type == SQL_DATE) {
        value = as_date(value, &dates[0]);
        high = as_date(high, &dates[1]);
    }
    const struct sql_column_statistics *column = statistics_for(scan, side);
    if (test.op[0] == '=') return equal_fraction(column, value);
    if (test.op[0] == '<') return range_fraction(column, NULL, value);
    return range_fraction(column, value, high) / (high ? range_fraction(column, NULL, high) : 1);
}

/* Whoever has built an inverted index expects its operators to select few rows. */
static bool is_search(const struct sql_plan_scan *scan, const struct sql_expr *expr) {
    const char *op = planner_operator(expr);
    return op && sql_is_among(slice_of_string(op), " @@ @> <@ && ? ?| ?& % ~~* ") &&
           sql_table_has_inverted(scan->table);
}

/* *parts_left: those beyond it count as unknown conditions. */
static double part_fraction(const struct sql_plan_scan *scan, const struct sql_expr *expr,
                            int64_t *parts_left) {
    if (*parts_left <= 0) return FILTER_FRACTION;
    *parts_left -= expr->kind == SQL_EXPR_IN ? expr->arg_count / 8 + 1 : 1;
    double fraction = expr->kind == SQL_EXPR_AND ? 1 : 0;
    if (expr->kind == SQL_EXPR_AND) {
        for (uint32_t i = 0; i < expr->arg_count; i++)
            fraction *= part_fraction(scan, expr->args[i], parts_left);
    } else if (expr->kind == SQL_EXPR_OR) {
        for (uint32_t i = 0; i < expr->arg_count; i++)
            fraction += (1 - fraction) * part_fraction(scan, expr->args[i], parts_left);
    } else if (expr->kind == SQL_EXPR_IN && !expr->negated) {
        fraction = list_fraction(statistics_for(scan, planner_strip(expr->args[0])), expr->args + 1,
                                 expr->arg_count - 1);
    } else if (expr->kind == SQL_EXPR_IS_NULL && !expr->negated) {
        fraction = null_fraction(statistics_for(scan, planner_strip(expr->args[0])));
    } else if (planner_operator(expr) && strcmp(planner_operator(expr), "~~") == 0) {
        fraction = LIKE_FRACTION;
    } else if (planner_operator(expr) && strcmp(planner_operator(expr), "!~~") == 0) {
        fraction = 1 - LIKE_FRACTION;
    } else if (is_search(scan, expr)) {
        fraction = SEARCH_FRACTION;
    } else {
        fraction = comparison_fraction(scan, planner_comparison(expr));
    }
    return smaller(fraction, 1);
}

static double condition_fraction(const struct sql_plan_scan *scan, const struct sql_expr *expr) {
    int64_t parts_left = ESTIMATED_MAX;
    return part_fraction(scan, expr, &parts_left);
}

static double filter_fraction(const struct sql_plan_scan *scan) {
    if (scan->filter == NULL) return 1;
    return scan->table->rows == 0 ? FILTER_FRACTION : condition_fraction(scan, scan->filter);
}

/* ---- operators ------------------------------------------------------------------------------- */

static double ranges_fraction(const struct sql_plan_scan *scan) {
    const struct sql_column_statistics *column = statistics_of(scan, scan->bounds.equal_count);
    double fraction = 0;
    for (const struct sql_scan_bounds *range = &scan->bounds; range; range = range->or_range)
        fraction += (1 - fraction) * range_fraction(column, range->low, range->high);
    return fraction;
}

static void estimate_scan(struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    const struct sql_scan_bounds *bounds = &scan->bounds;
    double spans = 1;
    double rows = table_rows(scan->table);
    for (uint32_t i = 0; i < bounds->equal_count; i++) {
        spans *= (double)bounds->equal[i].count;
        if (scan->points) continue; /* one row each, whatever the statistics say */
        double fraction =
            list_fraction(statistics_of(scan, i), bounds->equal[i].values, bounds->equal[i].count);
        if (bounds->equal[i].is_null) fraction = null_fraction(statistics_of(scan, i));
        rows *= fraction;
    }
    rows = scan->points ? spans : larger(rows, spans);
    double counted = 1;
    if (scan->table->rows == 0 && spans > 1) {
        counted = smaller(1, UNANALYZED_LIST_MAX / spans);
        spans = 1 + (spans * counted - 1) * UNANALYZED_PROBE_WEIGHT;
    } else if (scan->points && spans > POINT_FETCHES_MAX) {
        spans = POINT_FETCHES_MAX + (spans - POINT_FETCHES_MAX) * LOOKUP_COST / FETCH_COST;
    } else if (!scan->points) {
        spans = 1 + (spans - 1) * SEEK_COST / FETCH_COST;
    }
    if (bounds->low != NULL || bounds->high != NULL) rows *= ranges_fraction(scan);
    rows = at_least_one(rows);
    plan->cost = FETCH_COST * spans + ROW_COST * rows * counted;
    if (scan->index != &scan->table->indexes[0] && !scan->index_only)
        plan->cost += FETCH_COST + LOOKUP_COST * rows * counted;
    plan->rows = at_least_one(rows * filter_fraction(scan));
}

static double search_fraction(const struct sql_plan_scan *scan,
                              const struct sql_search_condition *condition) {
    if (sql_gin_class_of(&scan->index->columns[condition->column]) != SQL_GIN_SCALAR)
        return SEARCH_FRACTION;
    const struct sql_column_statistics *column = statistics_of(scan, condition->column);
    if (condition->op[0] == '=') return equal_fraction(column, condition->operand);
    return condition->op[0] == '<' ? range_fraction(column, NULL, condition->operand)
                                   : range_fraction(column, condition->operand, NULL);
}

static void estimate_search(struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    double rows = table_rows(scan->table);
    for (uint32_t i = 0; i < scan->bounds.search_count; i++)
        rows *= search_fraction(scan, &scan->bounds.search[i]);
    rows = at_least_one(rows);
    plan->cost = FETCH_COST * (scan->bounds.search_count + 1) + (2 * ROW_COST + LOOKUP_COST) * rows;
    plan->rows = at_least_one(rows * filter_fraction(scan));
}

struct key_estimate {
    double values, rows; /* of a whole table: what filters leave of them is taken to be any */
};

/* One side of a key. Of what is no column of an analyzed table, each row is taken to differ. */
static struct key_estimate estimate_key(const struct planner *planner, const struct sql_expr *side,
                                        const struct sql_plan *input) {
    struct key_estimate unknown = {input->rows, input->rows};
    side = planner_strip(side);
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
    double met = join->join.in_order ? outer->rows * inner->rows / table_rows(inner->scan.table)
                                     : smaller(outer->rows, inner->rows);
    join->rows = at_least_one(met);
}

static double page_rows(const struct sql_expr *count) {
    return !count ? 0 : known(count) ? (double)count->constant.integer : PAGE_ROWS;
}

static bool is_full_scan(const struct sql_plan_scan *scan) {
    return scan->bounds.equal_count == 0 && !scan->bounds.low && !scan->bounds.high &&
           scan->bounds.search_count == 0;
}

/* A lower bound of the groups: the distinct values of the keys that the driver is sorted by. */
static double page_groups(const struct planner *planner, const struct page *page) {
    double groups = 1;
    for (uint32_t i = 0; i < planner_page_key_count(planner->select); i++)
        groups *= estimate_key(planner, planner_page_key(planner->select, i), page->driver).values;
    if (!is_full_scan(&page->driver->scan)) /* the bounds may be on these very keys */
        groups *= page->driver->rows / table_rows(page->driver->scan.table);
    return at_least_one(smaller(groups, smaller(page->driver->rows, page->joined.plan->rows)));
}

int64_t planner_page_rows(const struct planner *planner, const struct page *page) {
    const struct bound_select *select = planner->select;
    const struct sql_plan *plan = page->joined.plan, *other = page->instead_of;
    double wanted = at_least_one(page_rows(select->limit) + page_rows(select->offset));
    double share = wanted / plan->rows;
    if (select->grouped || select->distinct)
        share = PAGE_GROUP_WEIGHT * wanted / page_groups(planner, page);
    if (select->having) share /= PAGE_DOUBT;
    for (uint32_t i = 0; i < page->doubts; i++)
        share /= PAGE_DOUBT;
    double all = other->cost + (select->order_count > 0 ? SORT_COST * other->rows : 0);
    if (share >= 1 || plan->cost * (share + PAGE_RISK) >= all) return 0;
    double rows = PAGE_ROWS + share * page->driver->rows;
    return rows < SQL_BATCH_ROWS ? (int64_t)rows : SQL_BATCH_ROWS;
}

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

double planner_ordered_cost(const struct sql_plan *plan, struct sql_expr *filter, bool sorted,
                            const struct bound_select *select) {
    struct sql_plan_scan scan = plan->scan;
    scan.filter = filter;
    double kept = at_least_one(plan->rows * (filter ? condition_fraction(&scan, filter) : 1));
    if (!sorted) return plan->cost + SORT_COST * kept;
    return FETCH_COST + (plan->cost - FETCH_COST) * share_read(plan->rows, kept, select);
}

bool planner_stops_early(const struct sql_plan *scan, const struct bound_select *select) {
    struct sql_plan whole = *scan;
    whole.scan.filter = NULL;
    estimate_scan(&whole);
    double fraction = scan->scan.filter ? condition_fraction(&scan->scan, scan->scan.filter) : 1;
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
    if (select->relation_count > 1 && arms->cost > JOINED_ARMS_COST) return false;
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
