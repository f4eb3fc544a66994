/* plain_sql_system.c - recognizes queries of the system catalog, such as those of psql's \d. */
#include "plain_sql_internal.h"
#include "sql_ast_walk.h"

struct table_counts {
    size_t system, other;
};

static void count_query(struct table_counts *counts, const struct ast_select *select);

static enum status count_subquery(void *counts, const struct ast_expr *node) {
    enum ast_expr_kind kind = node->kind;
    if (kind == AST_SUBQUERY || kind == AST_EXISTS || kind == AST_COLLECT || kind == AST_ANY ||
        kind == AST_ALL)
        count_query(counts, node->query);
    return STATUS_OK;
}

static void count_expr(struct table_counts *counts, const struct ast_expr *expr) {
    (void)!ast_expr_walk(expr, count_subquery, counts);
}

static void count_exprs(struct table_counts *counts, struct ast_exprs exprs) {
    for (size_t i = 0; i < exprs.count; i++)
        count_expr(counts, exprs.items[i]);
}

static bool is_system_table(const struct ast_relation *table) {
    if (table->schema == NULL) return strncmp(table->name, "pg_", 3) == 0;
    return strcmp(table->schema, "pg_catalog") == 0 ||
           strcmp(table->schema, "information_schema") == 0;
}

static void count_from(struct table_counts *counts, const struct ast_from *from) {
    if (from->kind == AST_FROM_TABLE)
        ++*(is_system_table(&from->relation) ? &counts->system : &counts->other);
    if (from->kind == AST_FROM_SUBQUERY) count_query(counts, from->subquery);
    if (from->kind == AST_FROM_FUNCTION) count_exprs(counts, from->calls);
    if (from->kind != AST_FROM_JOIN) return;
    count_from(counts, from->left);
    count_from(counts, from->right);
    count_expr(counts, from->on);
}

static void count_query(struct table_counts *counts, const struct ast_select *select) {
    if (select->with || select->window_count > 0 || select->distinct_on.count > 0)
        counts->other++; /* \d has none of these clauses, so they are not searched */
    for (size_t i = 0; i < select->operand_count; i++)
        count_query(counts, select->operands[i]);
    for (size_t i = 0; i < select->from_count; i++)
        count_from(counts, select->from[i]);
    for (size_t i = 0; i < select->target_count; i++)
        count_expr(counts, select->targets[i].value);
    for (size_t i = 0; i < select->row_count; i++)
        count_exprs(counts, select->rows[i]);
    for (size_t i = 0; i < select->order_count; i++)
        count_expr(counts, select->order_by[i].value);
    count_exprs(counts, select->group_by);
    count_expr(counts, select->where);
    count_expr(counts, select->having);
    count_expr(counts, select->limit);
    count_expr(counts, select->offset);
}

bool plain_reads_only_catalog(const struct ast_select *select) {
    struct table_counts counts = {0};
    count_query(&counts, select);
    return counts.system > 0 && counts.other == 0;
}
