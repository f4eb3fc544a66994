/* sql_selectivity.c - estimates how many rows meet a condition.
 *
 * Analyzed tables have statistics (sql_statistics.h). Without them, the fractions are constants, as
 * in Selinger et al. (1979). Conditions are assumed to be independent. */
#include "calendar.h"
#include "row_codec.h"
#include "sql_array.h"
#include "sql_datetime.h"
#include "sql_examples.h"
#include "sql_index_method.h"
#include "sql_selectivity_internal.h"

static const double EQUAL_FRACTION = 0.005;
static const double RANGE_FRACTION = 1.0 / 3.0;
static const double BETWEEN_FRACTION = 0.005; /* both ends are given; as in PostgreSQL */
static const double SEARCH_FRACTION = 0.005;  /* a pattern or term that is not known to be common */

/* An estimate cannot yield, so it looks at so many values of a list, or parts of a condition. */
enum { ESTIMATED_MAX = 1024, UPPER_END_PARTS_MAX = 64, PARTS_PER_SEARCH = 128 };

/* The value that an expression has or is likely to have; NULL if it is unknown or NULL. */
static const struct sql_datum *expected_value(const struct sql_expr *expr) {
    return expr && expr->expected ? expr->expected : known(expr);
}

/* Even if common values fill the whole histogram, others may fit between two of its entries. */
static double value_fraction(const struct sql_column_statistics *column,
                             const struct sql_datum *value) {
    double fraction = sql_statistics_equal(column, value);
    if (fraction > 0 || column->spread_count == 0) return fraction;
    return (1 - column->nulls) / (2 * column->spread_count * column->distinct);
}

/* Estimates a long list of known values with one binary search for each. */
struct list_estimate {
    const struct sql_column_statistics *column;
    struct buf value;
    uint32_t hits;   /* entries of the histogram that equal a value of the list */
    double fraction; /* the sum of the values' fractions */
    double rare;     /* that of a value with at most one entry; 0 until one is met */
};

static bool is_long_list(const struct sql_column_statistics *column, uint32_t values) {
    enum { VALUES_MIN = 16, VALUES_MAX = 16 * 1024 };
    return column && column->spread_count > 0 && values >= VALUES_MIN && values <= VALUES_MAX;
}

static uint32_t count_entries(const struct sql_column_statistics *column, struct slice value) {
    uint32_t low = 0, high = column->spread_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (slice_compare(column->spread[middle], value) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    while (high < column->spread_count && slice_equal(column->spread[high], value))
        high++;
    return high - low;
}

static void add_to_list(struct list_estimate *list, const struct sql_datum *value) {
    const struct sql_column_statistics *column = list->column;
    buf_clear(&list->value);
    sql_statistics_put(&list->value, value);
    uint32_t entries = count_entries(column, buf_slice(&list->value));
    if (entries <= 1 && list->rare == 0) list->rare = value_fraction(column, value);
    list->hits += entries;
    list->fraction +=
        entries <= 1 ? list->rare : (1 - column->nulls) * entries / column->spread_count;
}

/* The entries of a histogram are a sample of the rows. If a list contains few of them, it matches
 * few rows, even though it has as many values as the column. */
static double finish_list(struct list_estimate *list) {
    const struct sql_column_statistics *column = list->column;
    buf_deinit(&list->value);
    return smaller(list->fraction, (1 - column->nulls) * (list->hits + 1) / column->spread_count);
}

/* Of = ANY (array). Beyond a long list, its first elements stand for the others. */
static double array_fraction(const struct sql_column_statistics *column,
                             const struct sql_datum *value) {
    enum { ELEMENTS_MAX = 16 };
    struct arena arena;
    struct sql_array array;
    struct reader reader = sql_array_read(value, &array);
    struct list_estimate list = {.column = column};
    bool is_long = is_long_list(column, array.count);
    double fraction = 0;
    arena_init(&arena, 0);
    for (uint32_t i = 0; i < array.count && (is_long || i < ELEMENTS_MAX); i++) {
        struct sql_datum element = row_element_get(&reader, array.element, &arena);
        if (element.is_null) continue;
        if (is_long)
            add_to_list(&list, &element);
        else
            fraction += value_fraction(column, &element);
    }
    arena_deinit(&arena);
    return is_long ? finish_list(&list) : fraction * larger(1, (double)array.count / ELEMENTS_MAX);
}

static double equal_fraction(const struct sql_column_statistics *column,
                             const struct sql_expr *value) {
    return column == NULL ? EQUAL_FRACTION : value_fraction(column, expected_value(value));
}

static bool are_known(struct sql_expr *const *values, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        if (values[i]->kind != SQL_EXPR_CONST && !values[i]->expected) return false;
    return true;
}

/* If the list is very long or has unknown values, evenly spaced ones stand for the others. */
static double list_fraction(const struct sql_column_statistics *column, enum sql_type type,
                            struct sql_expr *const *values, uint32_t count) {
    if (column && count == 1 && expected_value(values[0]) && sql_type_is_array(values[0]->type) &&
        !sql_type_is_array(type))
        return array_fraction(column, expected_value(values[0]));
    if (is_long_list(column, count) && are_known(values, count)) {
        struct list_estimate list = {.column = column};
        for (uint32_t i = 0; i < count; i++)
            if (expected_value(values[i])) add_to_list(&list, expected_value(values[i]));
        return finish_list(&list);
    }
    uint32_t sampled = count < ESTIMATED_MAX ? count : ESTIMATED_MAX;
    double fraction = 0;
    for (uint64_t i = 0; i < sampled; i++)
        fraction += equal_fraction(column, values[i * count / sampled]);
    return sampled == count ? fraction : fraction * count / sampled;
}

static double null_fraction(const struct sql_column_statistics *column) {
    return column ? column->nulls : FILTER_FRACTION;
}

/* Eight bytes of an encoded value, from `start` on, as a number. */
static double as_number(struct slice value, size_t start) {
    double number = 0;
    for (size_t i = start; i < start + sizeof(uint64_t); i++)
        number = number * 256 + (i < value.len ? value.data[i] : 0);
    return number;
}

/* Where a value lies on the scale that has `low` at 0 and `high` at 1. */
static double interpolate(struct slice low, struct slice high, struct slice value) {
    size_t same = 0;
    while (same < low.len && same < high.len && same < value.len &&
           low.data[same] == high.data[same] && low.data[same] == value.data[same])
        same++;
    return (as_number(value, same) - as_number(low, same)) /
           larger(1, as_number(high, same) - as_number(low, same));
}

/* sql_statistics_below puts a value in the middle of its bucket. This assumes instead that the
 * values between two entries are evenly distributed, and likewise for half a bucket beyond each
 * end. */
static double below_fraction(const struct sql_column_statistics *column,
                             const struct sql_datum *value) {
    double fraction = sql_statistics_below(column, value);
    uint32_t count = column->spread_count, high = 1;
    if (column->distinct <= count || count < 2) return fraction;
    struct buf bytes = BUF_INIT;
    sql_statistics_put(&bytes, value);
    const struct slice *spread = column->spread, key = buf_slice(&bytes);
    while (high + 1 < count && slice_compare(spread[high], key) < 0)
        high++;
    if (!slice_equal(spread[high], key)) {
        double position = high - 0.5 + interpolate(spread[high - 1], spread[high], key);
        fraction = larger(0, smaller(1, position / count)) * (1 - column->nulls);
    }
    buf_deinit(&bytes);
    return fraction;
}

/* low, high: NULL where there is none. */
static double range_fraction(const struct sql_column_statistics *column, const struct sql_expr *low,
                             const struct sql_expr *high) {
    if (low && low == high) return equal_fraction(column, low); /* an equality within an OR */
    bool unknown = (low != NULL && expected_value(low) == NULL) ||
                   (high != NULL && expected_value(high) == NULL);
    if (column == NULL || unknown) return low && high ? BETWEEN_FRACTION : RANGE_FRACTION;
    double below = high != NULL ? below_fraction(column, expected_value(high)) : 1 - column->nulls;
    double above = low != NULL ? below_fraction(column, expected_value(low)) : 0;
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

static bool is_timestamp(enum sql_type type) {
    return type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ;
}

/* day < date '2020-01-01' + interval '1 year' casts the column, whose statistics still apply. */
static const struct sql_expr *strip_date_cast(const struct sql_expr *side) {
    bool cast = side->kind == SQL_EXPR_CAST && is_timestamp(side->type);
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
    if (!expected_value(value) || !is_timestamp(value->type)) return value;
    *room = (struct sql_expr){.kind = SQL_EXPR_CONST, .constant = *expected_value(value)};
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
    const char *op = sql_expr_operator(expr);
    return op && sql_is_among(slice_of_string(op), " @@ @> <@ && ? ?| ?& % ~~* ") &&
           sql_table_has_inverted(scan->table);
}

/* The rows for which a test of `side` is false, given those for which it is true. */
static double opposite_fraction(const struct sql_plan_scan *scan, const struct sql_expr *side,
                                double fraction) {
    const struct sql_column_statistics *column =
        statistics_for(scan, sql_expr_strip_widening(side));
    return larger(0, 1 - fraction - (column ? column->nulls : 0));
}

static double example_fraction(const struct sql_plan_scan *scan, const struct sql_expr *expr,
                               double otherwise) {
    const struct sql_expr *side = sql_examples_column(expr);
    const struct sql_column_statistics *column = side ? statistics_for(scan, side) : NULL;
    double fraction;
    if (!column || !sql_examples_match(column->examples, expr, scan->pace, &fraction))
        return otherwise;
    return larger(fraction, SEARCH_FRACTION) * (1 - column->nulls);
}

static double operator_fraction(const struct sql_plan_scan *scan, const struct sql_expr *expr,
                                int64_t *parts_left) {
    const char *op = sql_expr_operator(expr);
    if (!op) return FILTER_FRACTION;
    if (strcmp(op, "<>") == 0) {
        bool reversed = sql_expr_is_runtime_constant(expr->args[0]);
        const struct sql_expr *side = sql_expr_strip_widening(expr->args[reversed]);
        return opposite_fraction(scan, side,
                                 equal_fraction(statistics_for(scan, side), expr->args[!reversed]));
    }
    struct comparison test = planner_comparison(expr);
    double fraction = comparison_fraction(scan, test);
    if (test.side && test.side->kind == SQL_EXPR_COLUMN) return fraction;
    if (strncmp(op, "~~", 2) == 0 || is_search(scan, expr)) fraction = SEARCH_FRACTION;
    if (strncmp(op, "!~~", 3) == 0) fraction = 1 - SEARCH_FRACTION;
    if (sql_examples_column(expr)) *parts_left -= PARTS_PER_SEARCH;
    return example_fraction(scan, expr, fraction);
}

static double truth_fraction(const struct sql_column_statistics *column, bool truth) {
    struct sql_datum value = sql_datum_bool(truth);
    return column ? value_fraction(column, &value) : FILTER_FRACTION;
}

/* *parts_left: those beyond it count as unknown conditions. */
static double part_fraction(const struct sql_plan_scan *scan, const struct sql_expr *expr,
                            int64_t *parts_left) {
    if (*parts_left <= 0) return FILTER_FRACTION;
    *parts_left -= expr->kind == SQL_EXPR_IN ? expr->arg_count / 8 + 1 : 1;
    const struct sql_expr *side =
        expr->arg_count > 0 ? sql_expr_strip_widening(expr->args[0]) : expr;
    const struct sql_column_statistics *column = statistics_for(scan, side);
    double fraction = expr->kind == SQL_EXPR_AND ? 1 : 0;
    switch (expr->kind) {
    case SQL_EXPR_AND:
        for (uint32_t i = 0; i < expr->arg_count; i++)
            fraction *= part_fraction(scan, expr->args[i], parts_left);
        return fraction;
    case SQL_EXPR_OR:
        for (uint32_t i = 0; i < expr->arg_count; i++)
            fraction += (1 - fraction) * part_fraction(scan, expr->args[i], parts_left);
        return fraction;
    case SQL_EXPR_IN:
        fraction =
            smaller(1, list_fraction(column, side->type, expr->args + 1, expr->arg_count - 1));
        return expr->negated ? opposite_fraction(scan, side, fraction) : fraction;
    case SQL_EXPR_COLUMN:
        return truth_fraction(column, true);
    case SQL_EXPR_IS_NULL:
        fraction = null_fraction(column);
        break;
    case SQL_EXPR_IS_TRUE:
        fraction = part_fraction(scan, side, parts_left);
        break;
    case SQL_EXPR_NOT:
    case SQL_EXPR_IS_FALSE:
        if (column) {
            fraction = truth_fraction(column, false);
        } else {
            bool strict = side->kind == SQL_EXPR_IN || sql_expr_operator(side);
            fraction = opposite_fraction(scan, strict ? side->args[0] : side,
                                         part_fraction(scan, side, parts_left));
        }
        break;
    default:
        return smaller(1, operator_fraction(scan, expr, parts_left));
    }
    return expr->negated ? 1 - fraction : fraction;
}

static bool is_in_predicate(const void *arg, const struct sql_expr *node) {
    const struct sql_plan_scan *scan = arg;
    if (node->kind != SQL_EXPR_COLUMN) return false;
    uint32_t column = scan->columns ? scan->columns[node->column.index] : node->column.index;
    return sql_expr_uses_column(scan->index->bound_predicate, column);
}

static double predicate_fraction(const struct sql_plan_scan *scan) {
    return selectivity_of_condition(
        &(struct sql_plan_scan){.table = scan->table, .pace = scan->pace},
        (struct sql_expr *)scan->index->bound_predicate);
}

double selectivity_of_condition(const struct sql_plan_scan *scan, struct sql_expr *condition) {
    struct sql_plan_scan filtered = {
        .table = scan->table, .columns = scan->columns, .filter = condition, .pace = scan->pace};
    int64_t parts_left = ESTIMATED_MAX;
    if (!condition) return 1;
    double fraction = part_fraction(&filtered, condition, &parts_left);
    /* What has implied the predicate of a partial index counts among that index's rows. */
    if (scan->index && scan->table->rows > 0 && scan->index->bound_predicate &&
        sql_expr_find(condition, is_in_predicate, scan))
        fraction = smaller(1, fraction / larger(predicate_fraction(scan), 1e-9));
    return fraction;
}

/* ---- bounds ---------------------------------------------------------------------------------- */

double selectivity_of_equalities(const struct sql_plan_scan *scan) {
    double fraction = 1;
    for (uint32_t i = 0; i < scan->bounds.equal_count; i++) {
        const struct sql_key_values *list = &scan->bounds.equal[i];
        const struct sql_column_statistics *column = statistics_of(scan, i);
        enum sql_type type = sql_index_declared(&scan->index->columns[i]).type.type;
        fraction *= list->is_null ? null_fraction(column)
                                  : list_fraction(column, type, list->values, list->count);
    }
    return fraction;
}

static double ranges_fraction(const struct sql_plan_scan *scan) {
    const struct sql_column_statistics *column = statistics_of(scan, scan->bounds.equal_count);
    double fraction = 0;
    for (const struct sql_scan_bounds *range = &scan->bounds; range; range = range->or_range)
        fraction += (1 - fraction) * range_fraction(column, range->low, range->high);
    return fraction;
}

static double search_fraction(const struct sql_plan_scan *scan,
                              const struct sql_search_condition *condition) {
    if (sql_gin_class_of(&scan->index->columns[condition->column]) != SQL_GIN_SCALAR)
        return example_fraction(&(struct sql_plan_scan){.table = scan->table, .pace = scan->pace},
                                condition->test, SEARCH_FRACTION);
    const struct sql_column_statistics *column = statistics_of(scan, condition->column);
    if (condition->op[0] == '=') return equal_fraction(column, condition->operand);
    return condition->op[0] == '<' ? range_fraction(column, NULL, condition->operand)
                                   : range_fraction(column, condition->operand, NULL);
}

double selectivity_of_ranges(const struct sql_plan_scan *scan) {
    const struct sql_scan_bounds *bounds = &scan->bounds;
    if (bounds->low || bounds->high) return ranges_fraction(scan);
    const struct sql_column_statistics *column =
        bounds->not_null ? statistics_of(scan, bounds->equal_count) : NULL;
    double fraction = column ? 1 - column->nulls : 1;
    for (uint32_t i = 0; i < bounds->search_count; i++)
        fraction *= search_fraction(scan, &bounds->search[i]);
    return fraction;
}

static uint32_t bounded_columns(const struct sql_scan_bounds *bounds) {
    return bounds->equal_count + (bounds->low || bounds->high || bounds->not_null);
}

double selectivity_with_predicate(const struct sql_plan_scan *scan, double bounded) {
    struct sql_expr *predicate = (struct sql_expr *)scan->index->bound_predicate;
    double fraction = predicate_fraction(scan);
    for (uint32_t i = 0; i < bounded_columns(&scan->bounds); i++) {
        const struct sql_index_column *column = &scan->index->columns[i];
        if (!column->expression && sql_expr_uses_column(predicate, column->column))
            return smaller(bounded, fraction); /* they are not independent */
    }
    return bounded * fraction;
}

bool selectivity_ends_beyond_histogram(const struct sql_plan_scan *scan) {
    const struct sql_scan_bounds *bounds = &scan->bounds;
    if (bounds->equal_count > 0 || bounds->low || bounds->or_range || !expected_value(bounds->high))
        return false;
    const struct sql_column_statistics *column = statistics_of(scan, 0);
    return column && column->distinct > column->spread_count &&
           sql_statistics_below(column, expected_value(bounds->high)) >= 1 - column->nulls;
}

bool selectivity_is_guess(const struct sql_plan_scan *scan) {
    const struct sql_scan_bounds *bounds = &scan->bounds;
    for (uint32_t i = 0; i < bounded_columns(bounds); i++)
        if (!statistics_of(scan, i)) return true;
    for (uint32_t i = 0; i < bounds->equal_count; i++) {
        const struct sql_expr *value = bounds->equal[i].values[0];
        if (value->kind != SQL_EXPR_CONST && !value->expected) return true;
    }
    for (uint32_t i = 0; i < bounds->search_count; i++)
        if (!expected_value(bounds->search[i].operand)) return true;
    return (bounds->low && !expected_value(bounds->low)) ||
           (bounds->high && !expected_value(bounds->high));
}
