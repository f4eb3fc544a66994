/* sql_explain_json.c - the lines of a plan as nested objects, with PostgreSQL's names for their
 * members. Subplans become children of the root. */
#include "sql_explain_json.h"

#include <float.h>
#include <math.h>

#include "mem.h"
#include "sql_explain_internal.h"
#include "sql_json.h"

struct writer {
    struct buf out;
    struct sql_explain_options options;
    const struct explain_line *next, *end;
    int depth;
    bool first; /* nothing has been written since the last opening bracket */
};

/* Begins a member of an object, or without a name an element of an array. */
static void begin(struct writer *writer, const char *name) {
    buf_printf(&writer->out, "%s\n%*s", writer->first ? "" : ",", 2 * writer->depth, "");
    if (name) buf_printf(&writer->out, "\"%s\": ", name);
    writer->first = false;
}

static void open_bracket(struct writer *writer, const char *name, char bracket) {
    begin(writer, name);
    buf_append_byte(&writer->out, (uint8_t)bracket);
    writer->depth++;
    writer->first = true;
}

static void close_bracket(struct writer *writer, char bracket) {
    buf_printf(&writer->out, "\n%*s%c", 2 * --writer->depth, "", bracket);
}

static void put_text(struct writer *writer, const char *name, const char *value) {
    begin(writer, name);
    json_put_string(NULL, slice_of_string(value), &writer->out);
}

static void put_number(struct writer *writer, const char *name, int decimals, double value) {
    begin(writer, name);
    buf_printf(&writer->out, "%.*f", decimals, value);
}

/* ---- a node ---------------------------------------------------------------------------------- */

/* What the text format says in a node's name, JSON says in several members. The first row whose
 * prefix begins the name counts. A name without a row is the node's type. */
static const struct node_type {
    const char *prefix, *type;
    const char *members[4]; /* names and values */
} node_types[] = {
    {"Seq Scan", "Seq Scan", {NULL}},
    {"Index Only Scan", "Index Only Scan", {NULL}},
    {"Index Scan", "Index Scan", {NULL}},
    {"Inverted", "Index Scan", {NULL}},
    {"CTE Scan", "CTE Scan", {NULL}},
    {"WorkTable Scan", "WorkTable Scan", {NULL}},
    {"Nested Loop", "Nested Loop", {NULL}},
    {"Hash ", "Hash Join", {NULL}},
    {"Aggregate", "Aggregate", {"Strategy", "Plain"}},
    {"HashAggregate", "Aggregate", {"Strategy", "Hashed"}},
    {"GroupAggregate", "Aggregate", {"Strategy", "Sorted"}},
    {"HashSetOp Intersect All", "SetOp", {"Strategy", "Hashed", "Command", "Intersect All"}},
    {"HashSetOp Intersect", "SetOp", {"Strategy", "Hashed", "Command", "Intersect"}},
    {"HashSetOp Except All", "SetOp", {"Strategy", "Hashed", "Command", "Except All"}},
    {"HashSetOp Except", "SetOp", {"Strategy", "Hashed", "Command", "Except"}},
    {"Top-N Sort", "Sort", {"Sort Method", "top-N heapsort"}},
    {"Insert", "ModifyTable", {"Operation", "Insert"}},
    {"Update", "ModifyTable", {"Operation", "Update"}},
    {"Delete", "ModifyTable", {"Operation", "Delete"}},
};

static void put_type(struct writer *writer, const char *name) {
    const struct node_type *row = node_types, *end = row + ARRAY_LEN(node_types);
    while (row < end && strncmp(name, row->prefix, strlen(row->prefix)) != 0)
        row++;
    put_text(writer, "Node Type", row < end ? row->type : name);
    for (size_t i = 0; row < end && i < ARRAY_LEN(row->members) && row->members[i]; i += 2)
        put_text(writer, row->members[i], row->members[i + 1]);
}

static const char *join_type(const char *name) {
    static const char *const types[] = {"Right Semi", "Right Anti", "Right", "Left",
                                        "Full",       "Semi",       "Anti"};
    for (size_t i = 0; i < ARRAY_LEN(types); i++)
        if (strstr(name, types[i])) return types[i];
    return "Inner";
}

static void put_table(struct writer *writer, const struct sql_table *table, const char *alias) {
    put_text(writer, "Relation Name", table->object.name);
    if (writer->options.verbose) put_text(writer, "Schema", table->object.schema);
    put_text(writer, "Alias", alias);
}

static void put_subject(struct writer *writer, const struct explain_node *node) {
    const struct sql_plan *plan = node->plan;
    if (plan->kind == SQL_PLAN_SCAN) {
        const struct sql_plan_scan *scan = &plan->scan;
        if (strncmp(node->name, "Seq", 3) != 0) {
            put_text(writer, "Scan Direction", scan->reverse ? "Backward" : "Forward");
            put_text(writer, "Index Name",
                     scan->index->name ? scan->index->name : scan->table->object.name);
        }
        put_table(writer, scan->table, scan->name);
    } else if (sql_plan_writes(plan->kind)) {
        put_table(writer, plan->write.table, plan->write.table->object.name);
    } else if (plan->kind == SQL_PLAN_SHARED && plan->shared.name) {
        put_text(writer, "CTE Name", plan->shared.name);
    } else if (plan->kind == SQL_PLAN_ROWS && plan->functions.calls[0]->kind == SQL_EXPR_CALL) {
        put_text(writer, "Function Name", plan->functions.calls[0]->call.function->name);
    } else if (strncmp(node->name, "Nested Loop", 11) == 0 || plan->kind == SQL_PLAN_HASH_JOIN) {
        put_text(writer, "Join Type", join_type(node->name));
    }
}

static void put_figures(struct writer *writer, const struct explain_node *node) {
    const struct sql_measure *measure = node->measure;
    if (writer->options.costs) {
        put_number(writer, "Startup Cost", 2, 0);
        put_number(writer, "Total Cost", 2, fmin(node->plan->cost, DBL_MAX));
        put_number(writer, "Plan Rows", 0, fmin(node->plan->rows, DBL_MAX));
        put_number(writer, "Plan Width", 0, explain_row_width(node->plan));
    }
    if (!measure) return;
    double loops = measure->loops > 0 ? (double)measure->loops : 1;
    if (writer->options.timing) {
        put_number(writer, "Actual Startup Time", 3, (double)measure->first_ns / 1e6 / loops);
        put_number(writer, "Actual Total Time", 3, (double)measure->total_ns / 1e6 / loops);
    }
    put_number(writer, "Actual Rows", 0, (double)measure->rows / loops);
    put_number(writer, "Actual Loops", 0, (double)measure->loops);
}

static void put_detail(struct writer *writer, const struct explain_line *line) {
    int label_len = (int)strcspn(line->text, ":");
    const char *value = line->text + label_len + strspn(line->text + label_len, ": ");
    begin(writer, NULL);
    buf_printf(&writer->out, "\"%.*s\": ", label_len, line->text);
    for (size_t i = 0; i < line->item_count; i++) {
        buf_append_string(&writer->out, i == 0 ? "[" : ", ");
        json_put_string(NULL, slice_of_string(line->items[i]), &writer->out);
    }
    if (line->item_count > 0)
        buf_append_byte(&writer->out, ']');
    else if (strncmp(line->text, "Rows Removed", 12) == 0)
        buf_append_string(&writer->out, value);
    else
        json_put_string(NULL, slice_of_string(value), &writer->out);
}

/* ---- the tree -------------------------------------------------------------------------------- */

static bool at_child(const struct writer *writer, const struct explain_node *parent) {
    if (writer->next == writer->end) return false;
    return writer->next->is_heading ? parent->level == 0 : writer->next->node.level > parent->level;
}

/* Consumes the lines of a node and its descendants. `relationship` and `subplan` may be NULL. */
static void put_node(struct writer *writer, const char *relationship, const char *subplan) {
    const struct explain_node *node = &writer->next++->node;
    open_bracket(writer, node->level == 0 ? "Plan" : NULL, '{');
    put_type(writer, node->name);
    if (relationship) put_text(writer, "Parent Relationship", relationship);
    if (subplan) put_text(writer, "Subplan Name", subplan);
    put_subject(writer, node);
    put_figures(writer, node);
    while (writer->next < writer->end && !writer->next->node.plan && !writer->next->is_heading)
        put_detail(writer, writer->next++);
    bool has_children = at_child(writer, node);
    const char *heading = NULL;
    if (has_children) open_bracket(writer, "Plans", '[');
    for (const char *side = "Outer"; at_child(writer, node); side = "Inner") {
        if (writer->next->is_heading) heading = writer->next++->text;
        if (node->plan->kind == SQL_PLAN_APPEND) side = "Member";
        if (heading) side = strncmp(heading, "CTE", 3) == 0 ? "InitPlan" : "SubPlan";
        put_node(writer, side, heading);
    }
    if (has_children) close_bracket(writer, ']');
    close_bracket(writer, '}');
}

struct slice sql_explain_json(struct arena *arena, const struct sql_plan *plan,
                              struct sql_explain_options options, const double *execution_ms) {
    size_t count;
    const struct explain_line *lines = explain_lines(arena, plan, options, &count);
    struct writer writer = {BUF_INIT, options, lines, lines + count, .depth = 1, .first = true};
    buf_append_byte(&writer.out, '[');
    open_bracket(&writer, NULL, '{');
    put_node(&writer, NULL, NULL);
    if (execution_ms) put_number(&writer, "Execution Time", 3, *execution_ms);
    close_bracket(&writer, '}');
    close_bracket(&writer, ']');
    struct slice text = arena_dup_slice(arena, buf_slice(&writer.out));
    buf_deinit(&writer.out);
    return text;
}
