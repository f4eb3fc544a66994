/* sql_explain.c - a plan as lines of text, laid out as PostgreSQL's EXPLAIN does.
 *
 * Node names are PostgreSQL's where the operator is the same: a scan that reads a part of the
 * primary key is an "Index Scan using t_pkey", one that reads it all a "Seq Scan", as the rows lie
 * there. */
#include <inttypes.h>

#include "sql_explain_internal.h"
#include "sql_index_method.h"
#include "sql_planner.h"

struct explain {
    struct arena *arena;
    struct sql_explain_options options;
    bool qualify;
    struct explain_line *lines;
    size_t count;
    uint32_t margin;               /* of the tree that is being printed */
    const struct sql_plan *gather; /* whose fragment has the node at hand; or NULL */
    struct sql_plan_shared *ctes;  /* the queries of WITH met so far */
    size_t cte_count;
};

static struct explain_line *add_text(struct explain *explain, uint32_t indent, const char *text) {
    ARENA_GROW(explain->arena, explain->lines, explain->count);
    explain->lines[explain->count] =
        (struct explain_line){.indent = explain->margin + indent, .text = text};
    return &explain->lines[explain->count++];
}

/* Frees the text. */
static struct explain_line *add_line(struct explain *explain, uint32_t indent, struct buf *text) {
    const char *copy = arena_string(explain->arena, buf_slice(text));
    buf_deinit(text);
    return add_text(explain, indent, copy);
}

/* Adds an item to a line that began as "Label:". Frees the text. */
static void add_item(struct explain *explain, struct explain_line *line, struct buf *text) {
    ARENA_GROW(explain->arena, line->items, line->item_count);
    line->items[line->item_count++] = arena_string(explain->arena, buf_slice(text));
    buf_deinit(text);
}

/* ---- what a node is called ------------------------------------------------------------------ */

static bool reads_part(const struct sql_plan_scan *scan) {
    return scan->bounds.equal_count > 0 || scan->bounds.low != NULL || scan->bounds.high != NULL ||
           scan->bounds.not_null;
}

static void print_scan_name(const struct sql_plan_scan *scan, struct buf *out) {
    const char *name = scan->index->name;
    bool rows = scan->index == &scan->table->indexes[0];
    if (scan->bounds.search_count > 0) buf_append_string(out, "Inverted ");
    if (!rows || reads_part(scan) || scan->reverse) {
        buf_printf(out, "Index%s Scan%s using %s", scan->index_only ? " Only" : "",
                   scan->reverse ? " Backward" : "",
                   name != NULL ? name : scan->table->object.name);
    } else {
        buf_append_string(out, "Seq Scan");
    }
    buf_printf(out, " on %s", scan->table->object.name);
    if (strcmp(scan->name, scan->table->object.name) != 0) buf_printf(out, " %s", scan->name);
}

static const char *const join_names[] = {
    [SQL_JOIN_INNER] = "",
    [SQL_JOIN_LEFT] = " Left",
    [SQL_JOIN_RIGHT] = " Right",
    [SQL_JOIN_FULL] = " Full",
    [SQL_JOIN_SEMI] = " Semi",
    [SQL_JOIN_ANTI] = " Anti",
    [SQL_JOIN_RIGHT_SEMI] = " Right Semi",
    [SQL_JOIN_RIGHT_ANTI] = " Right Anti",
};

/* PostgreSQL has the rows that ask on the left. */
static void print_join_name(const struct sql_plan *plan, struct buf *out) {
    if (sql_plan_is_batched_lookup(plan) && plan->join.kind == SQL_JOIN_RIGHT_ANTI)
        buf_append_string(out, "Nested Loop Anti Join");
    else if (sql_plan_is_batched_lookup(plan))
        buf_printf(out, "Nested Loop%s", plan->join.kind == SQL_JOIN_RIGHT ? " Left Join" : "");
    else if (plan->kind == SQL_PLAN_HASH_JOIN)
        buf_printf(out, "Hash%s Join", join_names[plan->join.kind]);
    else
        buf_printf(out, "Nested Loop%s%s", join_names[plan->join.kind],
                   plan->join.kind != SQL_JOIN_INNER ? " Join" : "");
}

/* What follows the name depends on the node; `print_node_name` says it. */
static const char *const node_names[] = {
    [SQL_PLAN_RESULT] = "Result",
    [SQL_PLAN_VALUES] = "Values Scan",
    [SQL_PLAN_FILTER] = "Filter",
    [SQL_PLAN_PROJECT] = "Project",
    [SQL_PLAN_AGGREGATE] = "Aggregate",
    [SQL_PLAN_WINDOW] = "WindowAgg",
    [SQL_PLAN_DISTINCT] = "Unique",
    [SQL_PLAN_GATHER] = "Gather from Ranges",
    [SQL_PLAN_SORT] = "Sort",
    [SQL_PLAN_LIMIT] = "Limit",
    [SQL_PLAN_RECEIVE] = "Receive",
    [SQL_PLAN_LOCK] = "LockRows",
    [SQL_PLAN_ROWS] = "ProjectSet",
    [SQL_PLAN_APPEND] = "Append",
    [SQL_PLAN_INTERSECT] = "HashSetOp Intersect",
    [SQL_PLAN_EXCEPT] = "HashSetOp Except",
    [SQL_PLAN_INSERT] = "Insert",
    [SQL_PLAN_UPDATE] = "Update",
    [SQL_PLAN_DELETE] = "Delete",
    [SQL_PLAN_EXPAND] = "Expand",
    [SQL_PLAN_ALTERNATIVE] = "Alternatives",
    [SQL_PLAN_FALLBACK] = "Fallback",
    [SQL_PLAN_BROADCAST] = "Broadcast",
    [SQL_PLAN_CHOICE] = "Lookup or Scan",
    [SQL_PLAN_PREFIX] = "Sorted Prefix",
};

static void print_node_name(const struct sql_plan *plan, struct buf *out) {
    const char *name = node_names[plan->kind];
    switch (plan->kind) {
    case SQL_PLAN_SCAN:
        print_scan_name(&plan->scan, out);
        return;
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
    case SQL_PLAN_APPLY:
        print_join_name(plan, out);
        return;
    case SQL_PLAN_SHARED:
        if (plan->shared.name == NULL)
            buf_append_string(out, plan->shared.keys.count > 0 ? "Hash" : "Materialize");
        else
            buf_printf(out, "%s Scan on %s", plan->shared.last_rows ? "WorkTable" : "CTE",
                       plan->shared.name);
        return;
    case SQL_PLAN_INSERT:
    case SQL_PLAN_UPDATE:
    case SQL_PLAN_DELETE:
        buf_printf(out, "%s on %s", name, plan->write.table->object.name);
        return;
    case SQL_PLAN_INTERSECT:
    case SQL_PLAN_EXCEPT:
        buf_printf(out, "%s%s", name, plan->all ? " All" : "");
        return;
    case SQL_PLAN_EXPAND:
        buf_printf(out, "%s to %u Grouping Sets", name, plan->expand.sets->count);
        return;
    case SQL_PLAN_VALUES:
        if (plan->values.row_count == 0) name = "Result";
        break;
    case SQL_PLAN_AGGREGATE:
        if (plan->aggregate.group_count > 0) name = "HashAggregate";
        if (plan->aggregate.presorted.count > 0) name = "GroupAggregate";
        break;
    case SQL_PLAN_SORT:
        if (plan->sort.limit != NULL) name = "Top-N Sort";
        if (plan->sort.presorted.count > 0) name = "Incremental Sort";
        break;
    case SQL_PLAN_ROWS:
        if (plan->left->kind == SQL_PLAN_RESULT) name = "Function Scan";
        break;
    default:
        break;
    }
    buf_append_string(out, name);
}

/* ---- what is said below the name ------------------------------------------------------------ */

static void add_detail(struct explain *explain, uint32_t indent, const char *label,
                       const struct sql_expr *expr, const struct explain_scope *scope) {
    if (expr == NULL) return;
    struct buf text = BUF_INIT;
    buf_printf(&text, "%s: ", label);
    explain_expr(expr, scope, &text);
    add_line(explain, indent, &text);
}

static void print_key_name(const struct explain *explain, const struct sql_plan_scan *scan,
                           uint32_t i, struct buf *out) {
    struct sql_index_column column = sql_index_declared(&scan->index->columns[i]);
    if (explain->qualify && column.expression == NULL) buf_printf(out, "%s.", scan->name);
    sql_explain_index_column(scan->table, &column, true, out);
}

static void print_bound(const struct explain *explain, const struct sql_plan_scan *scan, uint32_t i,
                        const char *op, const struct sql_expr *value, bool *first,
                        struct buf *out) {
    struct explain_scope asking = {.left = scan->lookup, .qualify = explain->qualify};
    if (value == NULL) return;
    if (!*first) buf_append_string(out, " AND ");
    *first = false;
    buf_append_byte(out, '(');
    print_key_name(explain, scan, i, out);
    const struct sql_index_column *column = &scan->index->columns[i];
    enum sql_type key = column->bound ? sql_hash_unwrap(column->bound)->type
                                      : scan->table->columns[column->column].type.type;
    bool any = sql_type_is_array(value->type) && !sql_type_is_array(key);
    buf_printf(out, any ? " %s ANY (" : " %s ", op);
    explain_expr(value, &asking, out);
    buf_append_string(out, any ? "))" : ")");
}

static void print_test(const struct explain *explain, const struct sql_plan_scan *scan, uint32_t i,
                       const char *test, struct buf *out) {
    buf_append_string(out, i > 0 ? " AND (" : "(");
    print_key_name(explain, scan, i, out);
    buf_printf(out, " %s)", test);
}

static void print_values(const struct explain *explain, const struct sql_plan_scan *scan,
                         uint32_t i, bool *first, struct buf *out) {
    enum { SHOWN_MAX = 10 };
    const struct sql_key_values *list = &scan->bounds.equal[i];
    if (list->is_null) {
        print_test(explain, scan, i, "IS NULL", out);
        *first = false;
        return;
    }
    struct explain_scope asking = {.left = scan->lookup, .qualify = explain->qualify};
    if (list->count == 1) {
        print_bound(explain, scan, i, "=", list->values[0], first, out);
        return;
    }
    if (!*first) buf_append_string(out, " AND ");
    *first = false;
    buf_append_byte(out, '(');
    print_key_name(explain, scan, i, out);
    buf_append_string(out, " IN (");
    for (uint32_t j = 0; j < list->count && j < SHOWN_MAX; j++) {
        if (j > 0) buf_append_string(out, ", ");
        explain_expr(list->values[j], &asking, out);
    }
    if (list->count > SHOWN_MAX) buf_printf(out, ", ... %u more", list->count - SHOWN_MAX);
    buf_append_string(out, "))");
}

static void print_range(const struct explain *explain, const struct sql_plan_scan *scan,
                        const struct sql_scan_bounds *range, bool first, struct buf *out) {
    uint32_t i = scan->bounds.equal_count;
    print_bound(explain, scan, i, range->low_inclusive ? ">=" : ">", range->low, &first, out);
    print_bound(explain, scan, i, range->high_inclusive ? "<=" : "<", range->high, &first, out);
}

static void print_ranges(const struct explain *explain, const struct sql_plan_scan *scan,
                         bool first, struct buf *out) {
    buf_append_string(out, first ? "(" : " AND (");
    for (const struct sql_scan_bounds *range = &scan->bounds; range; range = range->or_range) {
        if (range->low && range->high) buf_append_byte(out, '(');
        print_range(explain, scan, range, true, out);
        if (range->low && range->high) buf_append_byte(out, ')');
        buf_append_string(out, range->or_range ? " OR " : ")");
    }
}

static void add_search(struct explain *explain, uint32_t indent, const struct sql_plan_scan *scan) {
    struct explain_scope asking = {.left = scan->lookup, .qualify = explain->qualify};
    struct buf text = BUF_INIT;
    uint32_t count = scan->bounds.search_count;
    buf_printf(&text, "Index Cond: %s", count > 1 ? "(" : "");
    for (uint32_t i = 0; i < count; i++) {
        const struct sql_search_condition *condition = &scan->bounds.search[i];
        buf_append_string(&text, i > 0 ? " AND (" : "(");
        print_key_name(explain, scan, condition->column, &text);
        buf_printf(&text, " %s ", condition->op);
        explain_expr(condition->operand, &asking, &text);
        buf_append_byte(&text, ')');
    }
    if (count > 1) buf_append_byte(&text, ')');
    add_line(explain, indent, &text);
}

static void add_scan_details(struct explain *explain, uint32_t indent,
                             const struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    const struct sql_scan_bounds *bounds = &scan->bounds;
    if (reads_part(scan)) {
        struct buf text = BUF_INIT;
        bool first = true;
        uint32_t terms =
            bounds->equal_count + (bounds->low != NULL) + (bounds->high != NULL) + bounds->not_null;
        if (bounds->or_range) terms = bounds->equal_count + 1;
        buf_printf(&text, "Index Cond: %s", terms > 1 ? "(" : "");
        for (uint32_t i = 0; i < bounds->equal_count; i++) {
            print_values(explain, scan, i, &first, &text);
        }
        if (bounds->or_range)
            print_ranges(explain, scan, first, &text);
        else
            print_range(explain, scan, bounds, first, &text);
        if (bounds->not_null) print_test(explain, scan, bounds->equal_count, "IS NOT NULL", &text);
        if (terms > 1) buf_append_byte(&text, ')');
        add_line(explain, indent, &text);
    }
    if (bounds->search_count > 0) add_search(explain, indent, scan);
    unsigned shards = sql_index_shards(scan->table, scan->index);
    if (shards > 0 && !scan->points)
        add_text(explain, indent, arena_printf(explain->arena, "Hash Shards: all %u", shards));
    struct explain_scope own = {.left = plan, .qualify = explain->qualify};
    if (bounds->search) add_detail(explain, indent, "Recheck Cond", scan->recheck, &own);
    add_detail(explain, indent, "Filter", scan->filter, &own);
}

static void add_join_details(struct explain *explain, uint32_t indent,
                             const struct sql_plan *plan) {
    const struct sql_plan_join *join = &plan->join;
    struct explain_scope left = {.left = plan->left, .qualify = explain->qualify};
    struct explain_scope right = {.left = plan->right, .qualify = explain->qualify};
    struct explain_scope both = {plan->left, plan->right, explain->qualify, EXPLAIN_PLAN};
    if (join->key_count > join->looked_up) {
        struct buf text = BUF_INIT;
        buf_printf(&text, "%s: %s", join->looked_up > 0 ? "Join Filter" : "Hash Cond",
                   join->key_count > 1 ? "(" : "");
        for (uint32_t i = 0; i < join->key_count; i++) {
            buf_append_string(&text, i > 0 ? " AND (" : "(");
            explain_expr(join->left_keys[i], &left, &text);
            buf_append_string(&text, " = ");
            explain_expr(join->right_keys[i], &right, &text);
            buf_append_string(&text, join->nulls_meet_all ? ") IS NOT FALSE" : ")");
        }
        if (join->key_count > 1) buf_append_byte(&text, ')');
        add_line(explain, indent, &text);
    }
    add_detail(explain, indent, "Join Filter", join->condition, &both);
}

static void add_sort_details(struct explain *explain, uint32_t indent,
                             const struct sql_plan *plan) {
    struct explain_line *line = add_text(explain, indent, "Sort Key:");
    for (uint32_t i = 0; i < plan->sort.key_count; i++) {
        const struct sql_sort_key *key = &plan->sort.keys[i];
        struct buf text = BUF_INIT;
        explain_column(plan->left, key->column, explain->qualify, &text);
        struct sql_window_order order = {key->descending, key->nulls_first, key->bytewise};
        explain_direction(order, &text);
        add_item(explain, line, &text);
    }
}

static void add_expr_list(struct explain *explain, uint32_t indent, const char *label,
                          struct sql_expr *const *exprs, uint32_t count,
                          const struct sql_plan *input) {
    if (count == 0) return;
    struct explain_scope scope = {.left = input, .qualify = explain->qualify};
    struct explain_line *line =
        add_text(explain, indent, arena_printf(explain->arena, "%s:", label));
    for (uint32_t i = 0; i < count; i++) {
        struct buf text = BUF_INIT;
        explain_expr(exprs[i], &scope, &text);
        add_item(explain, line, &text);
    }
}

static void add_details(struct explain *explain, uint32_t indent, const struct sql_plan *plan) {
    struct explain_scope below = {.left = plan->left, .qualify = explain->qualify};
    switch (plan->kind) {
    case SQL_PLAN_SCAN:
        add_scan_details(explain, indent, plan);
        break;
    case SQL_PLAN_FILTER:
        add_detail(explain, indent, "Filter", plan->filter, &below);
        break;
    case SQL_PLAN_PROJECT:
        if (!explain->options.verbose) break;
        add_expr_list(explain, indent, "Output", plan->project.exprs, plan->column_count,
                      plan->left);
        break;
    case SQL_PLAN_AGGREGATE:
        add_expr_list(explain, indent, "Group Key", plan->aggregate.groups,
                      plan->aggregate.group_count, plan->left);
        if (!explain->options.verbose) break;
        add_expr_list(explain, indent, "Aggregates", plan->aggregate.aggregates,
                      plan->aggregate.aggregate_count, plan->left);
        break;
    case SQL_PLAN_SORT:
        add_sort_details(explain, indent, plan);
        break;
    case SQL_PLAN_SHARED:
        add_expr_list(explain, indent, "Hash Key", plan->shared.keys.columns,
                      plan->shared.keys.count, plan);
        break;
    case SQL_PLAN_ROWS:
        add_expr_list(explain, indent, "Function Call", plan->functions.calls,
                      plan->functions.count, plan->left);
        break;
    case SQL_PLAN_APPLY:
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
        add_join_details(explain, indent, plan);
        break;
    case SQL_PLAN_VALUES:
        if (plan->values.row_count == 0) add_text(explain, indent, "One-Time Filter: false");
        break;
    default:
        break;
    }
}

/* ---- what a run has measured ----------------------------------------------------------------- */

static uint64_t loops_of(const struct explain *explain, const struct sql_plan *plan) {
    return explain->options.profile ? sql_profile_of(explain->options.profile, plan)->loops : 0;
}

/* Times and rows are averages of the loops, so that they compare with the estimates. */
static void print_actual(const struct explain *explain, const struct sql_measure *measure,
                         struct buf *out) {
    double loops = (double)measure->loops;
    if (measure->loops == 0) {
        const struct sql_plan *gather = explain->gather;
        bool is_remote = gather && loops_of(explain, gather) > loops_of(explain, gather->left);
        buf_append_string(out, is_remote ? " (at the ranges)" : " (never executed)");
        return;
    }
    buf_append_string(out, " (actual ");
    if (explain->options.timing)
        buf_printf(out, "time=%.3f..%.3f ", (double)measure->first_ns / 1e6 / loops,
                   (double)measure->total_ns / 1e6 / loops);
    buf_printf(out, "rows=%.0f loops=%.0f)", (double)measure->rows / loops, loops);
}

/* Memory is worth a line where it is more than any small statement needs. */
static void add_usage(struct explain *explain, uint32_t indent, const struct sql_measure *measure) {
    enum { KB = 1024, NOTABLE_BYTES = 64 * KB };
    struct arena *arena = explain->arena;
    if (measure->removed > 0) {
        add_text(explain, indent,
                 arena_printf(arena, "Rows Removed by %sFilter: %.0f",
                              measure->plan->right ? "Join " : "",
                              (double)measure->removed / (double)measure->loops));
    }
    if (measure->memory_bytes >= NOTABLE_BYTES)
        add_text(explain, indent,
                 arena_printf(arena, "Memory Usage: %" PRIu64 "kB", measure->memory_bytes / KB));
    if (measure->spilled_bytes > 0)
        add_text(explain, indent,
                 arena_printf(arena, "Spilled to Disk: %" PRIu64 "kB",
                              (measure->spilled_bytes + KB - 1) / KB));
}

/* ---- the tree ------------------------------------------------------------------------------- */

unsigned explain_row_width(const struct sql_plan *plan) {
    unsigned width = 0;
    for (uint32_t i = 0; i < plan->column_count; i++) {
        int16_t length = sql_type_info(plan->columns[i].type.type)->length_bytes;
        width += length > 0 ? (unsigned)length : 32;
    }
    return width;
}

static void note_cte(struct explain *explain, struct sql_plan_shared cte) {
    for (size_t i = 0; i < explain->cte_count; i++)
        if (explain->ctes[i].query == cte.query) return;
    ARENA_GROW(explain->arena, explain->ctes, explain->cte_count);
    explain->ctes[explain->cte_count++] = cte;
}

static void add_plan(struct explain *explain, uint32_t level, const struct sql_plan *plan);

/* Those of a long UNION are a tree: shown as one list. */
static void add_inputs(struct explain *explain, uint32_t level, const struct sql_plan *plan) {
    bool asks = sql_plan_is_batched_lookup(plan);
    const struct sql_plan *inputs[2] = {asks ? plan->right : plan->left,
                                        asks ? plan->left : plan->right};
    if (plan->kind == SQL_PLAN_SHARED && plan->shared.name == NULL)
        inputs[0] = plan->shared.query->first;
    else if (plan->kind == SQL_PLAN_SHARED)
        note_cte(explain, plan->shared);
    for (int i = 0; i < 2; i++) {
        if (inputs[i] == NULL) continue;
        if (plan->kind == SQL_PLAN_APPEND && inputs[i]->kind == SQL_PLAN_APPEND)
            add_inputs(explain, level, inputs[i]);
        else
            add_plan(explain, level, inputs[i]);
    }
}

static void add_plan(struct explain *explain, uint32_t level, const struct sql_plan *plan) {
    /* A projection that only computes is not worth a line: PostgreSQL has no such node. A GATHER
     * within a fragment matters only if the fragment has run at the gateway. */
    if ((plan->kind == SQL_PLAN_PROJECT && !explain->options.verbose) ||
        (plan->kind == SQL_PLAN_GATHER && explain->gather && loops_of(explain, plan) == 0)) {
        add_plan(explain, level, plan->left);
        return;
    }
    struct buf text = BUF_INIT;
    if (level > 0) buf_append_string(&text, "->  ");
    size_t name_at = text.len;
    print_node_name(plan, &text);
    const char *name = arena_string(explain->arena, slice_from(buf_slice(&text), name_at));
    if (explain->options.costs) {
        buf_printf(&text, "  (cost=0.00..%.2f rows=%.0f width=%u)", plan->cost, plan->rows,
                   explain_row_width(plan));
    }
    struct sql_profile *profile = explain->options.profile;
    const struct sql_measure *measure = profile ? sql_profile_of(profile, plan) : NULL;
    if (measure) print_actual(explain, measure, &text);
    bool unmeasured = explain->gather && measure && !measure->loops; /* ranges report no figures */
    add_line(explain, level == 0 ? 0 : level * 6 - 4, &text)->node =
        (struct explain_node){plan, name, level, unmeasured ? NULL : measure};
    add_details(explain, level * 6 + 2, plan);
    if (measure) add_usage(explain, level * 6 + 2, measure);
    const struct sql_plan *around = explain->gather;
    if (plan->kind == SQL_PLAN_GATHER) explain->gather = plan;
    if (plan->kind == SQL_PLAN_BROADCAST) explain->gather = NULL;
    add_inputs(explain, level + 1, plan);
    explain->gather = around;
}

/* Subqueries and the queries of WITH follow the main tree, which refers to them by number or
 * name. */
static void add_subplans(struct explain *explain, const struct bound_statement *statement) {
    explain->margin = 2;
    for (uint32_t i = 0; i < statement->subquery_count; i++) {
        const struct sql_subquery *subquery = statement->subqueries[i];
        if (subquery->joined) continue;
        add_text(explain, 0, arena_printf(explain->arena, "SubPlan %u", subquery->number + 1))
            ->is_heading = true;
        add_plan(explain, 1, subquery->plan);
    }
    for (uint32_t i = 0; i < statement->write_count; i++) {
        struct bound_with *with = statement->writes[i];
        note_cte(explain, (struct sql_plan_shared){.query = &with->shared, .name = with->name});
    }
    for (size_t i = 0; i < explain->cte_count; i++) {
        struct sql_plan_shared cte = explain->ctes[i];
        add_text(explain, 0, arena_printf(explain->arena, "CTE %s", cte.name))->is_heading = true;
        add_plan(explain, 1, cte.query->first);
        if (cte.query->step) add_plan(explain, 1, cte.query->step);
    }
}

static uint32_t count_scans(const struct sql_plan *plan) {
    if (plan == NULL) return 0;
    return (plan->left == NULL) + count_scans(plan->left) + count_scans(plan->right);
}

struct explain_line *explain_lines(struct arena *arena, const struct sql_plan *plan,
                                   struct sql_explain_options options, size_t *count) {
    struct explain explain = {.arena = arena, .options = options};
    explain.qualify = options.verbose || count_scans(plan) > 1;
    add_plan(&explain, 0, plan);
    if (options.statement) add_subplans(&explain, options.statement);
    *count = explain.count;
    return explain.lines;
}

void sql_explain(struct arena *arena, const struct sql_plan *plan,
                 struct sql_explain_options options, struct slice **lines, size_t *count) {
    const struct explain_line *line = explain_lines(arena, plan, options, count);
    *lines = ARENA_ARRAY(arena, struct slice, *count);
    for (size_t i = 0; i < *count; i++, line++) {
        struct buf text = BUF_INIT;
        buf_printf(&text, "%*s%s", (int)line->indent, "", line->text);
        for (size_t item = 0; item < line->item_count; item++)
            buf_printf(&text, "%s %s", item > 0 ? "," : "", line->items[item]);
        (*lines)[i] = slice_of_string(arena_string(arena, buf_slice(&text)));
        buf_deinit(&text);
    }
}
