/* sql_explain_internal.h - expressions as text, and the lines of a plan. */
#ifndef CAIRN_SQL_EXPLAIN_INTERNAL_H
#define CAIRN_SQL_EXPLAIN_INTERNAL_H

#include "buf.h"
#include "sql_planner.h"

/* A definition in the catalog shows where a varchar is taken as text: (a)::text, or pretty
 * a::text. */
enum explain_style { EXPLAIN_PLAN, EXPLAIN_DEFINITION, EXPLAIN_PRETTY, EXPLAIN_STORED };

/* Where an expression's columns are: the left input's, then the right one's. */
struct explain_scope {
    const struct sql_plan *left, *right; /* either may be NULL */
    bool qualify;                        /* "t.a" rather than "a" */
    enum explain_style style;
};

/* As PostgreSQL's ruleutils prints it: every operator in parentheses. */
void explain_expr(const struct sql_expr *expr, const struct explain_scope *scope, struct buf *out);
/* A column of a plan's output; of an aggregation, what it was made from. */
void explain_column(const struct sql_plan *plan, uint32_t index, bool qualify, struct buf *out);
/* What follows a sort key. */
void explain_direction(struct sql_window_order order, struct buf *out);

struct explain_node {
    const struct sql_plan *plan;
    const char *name;                  /* "Index Scan using t_pkey on t" */
    uint32_t level;                    /* 0: the root */
    const struct sql_measure *measure; /* NULL without ANALYZE */
};

/* A node, the heading of a subplan, or else a detail of the last node: "Label: value". */
struct explain_line {
    uint32_t indent;
    const char *text;
    const char **items; /* of a detail that is a list; `text` is then "Label:" */
    size_t item_count;
    struct explain_node node; /* node.plan is NULL in other lines */
    bool is_heading;
};

/* The lines of EXPLAIN in their order, in `arena`. */
struct explain_line *explain_lines(struct arena *arena, const struct sql_plan *plan,
                                   struct sql_explain_options options, size_t *count);
/* Bytes of a row, as a guess: what a reader of PostgreSQL's plans expects to see. */
unsigned explain_row_width(const struct sql_plan *plan);

#endif
