/* sql_draw_bound.c - bound statements, drawn (sql_draw.h). */
#include "sql_draw_internal.h"

/* ---- expressions ---------------------------------------------------------------------------- */

/* Of the kinds whose name says it all. */
static const char *const expr_names[] = {
    [SQL_EXPR_AND] = "and",
    [SQL_EXPR_OR] = "or",
    [SQL_EXPR_NOT] = "not",
    [SQL_EXPR_IS_NULL] = "is null",
    [SQL_EXPR_IS_TRUE] = "is true",
    [SQL_EXPR_IS_FALSE] = "is false",
    [SQL_EXPR_DISTINCT] = "is distinct from",
    [SQL_EXPR_CASE] = "case",
    [SQL_EXPR_COALESCE] = "coalesce",
    [SQL_EXPR_NULLIF] = "nullif",
    [SQL_EXPR_GREATEST] = "greatest",
    [SQL_EXPR_LEAST] = "least",
    [SQL_EXPR_IN] = "in",
    [SQL_EXPR_WINDOW] = "over",
    [SQL_EXPR_QUANTIFIED] = "any",
    [SQL_EXPR_OUTER] = "outer",
};

static void print_constant(const struct sql_datum *value, struct buf *out) {
    bool quoted = !value->is_null && sql_type_storage(value->type) == SQL_STORE_BYTES;
    if (quoted) buf_append_byte(out, '\'');
    if (value->is_null)
        buf_append_string(out, "null");
    else
        sql_datum_print(value, NULL, out);
    if (quoted) buf_append_byte(out, '\'');
}

static void print_expr_line(const struct sql_expr *expr, const struct bound_select *block,
                            struct buf *out) {
    if (expr->negated) buf_append_string(out, "not ");
    switch (expr->kind) {
    case SQL_EXPR_CONST:
        print_constant(&expr->constant, out);
        break;
    case SQL_EXPR_COLUMN:
        buf_printf(out, "%s.%s", block->relations[expr->column.relation].name,
                   expr->column.name ? expr->column.name : "?column?");
        break;
    case SQL_EXPR_SUBQUERY:
        buf_printf(out, "query %u", expr->subquery->number + 1);
        break;
    case SQL_EXPR_PARAM:
        buf_printf(out, "$%u", expr->param + 1);
        break;
    case SQL_EXPR_CALL:
        buf_printf(out, "%s%s", expr->call.function->name, expr->call.is_operator ? "" : "()");
        break;
    case SQL_EXPR_CAST:
        buf_append_string(out, expr->cast.context == SQL_CAST_EXPLICIT ? "cast" : "cast, implicit");
        break;
    case SQL_EXPR_AGGREGATE:
        buf_printf(out, "%s(%s)", expr->aggregate.aggregate->name, expr->aggregate.star ? "*" : "");
        break;
    default:
        buf_append_string(out, expr_names[expr->kind]);
        break;
    }
}

static void print_type(struct sql_typed type, struct buf *out) {
    struct arena arena;
    arena_init(&arena, 0);
    buf_printf(out, "   %s\n", sql_type_format(&arena, type.type, type.typmod));
    arena_deinit(&arena);
}

static void draw_expr(const char *label, const struct sql_expr *expr,
                      const struct bound_select *block, unsigned depth, struct buf *out) {
    if (!expr) return;
    sql_draw_begin(out, depth);
    buf_append_string(out, label);
    print_expr_line(expr, block, out);
    print_type((struct sql_typed){expr->type, expr->typmod}, out);
    for (uint32_t i = 0; i < expr->arg_count; i++)
        draw_expr("", expr->args[i], block, depth + 1, out);
    if (expr->kind == SQL_EXPR_AGGREGATE)
        draw_expr("filter ", expr->aggregate.filter, block, depth + 1, out);
}

/* ---- blocks --------------------------------------------------------------------------------- */

static void draw_block(const struct bound_select *block, unsigned depth, struct buf *out);

static void draw_relations(const struct bound_select *block, unsigned depth, struct buf *out) {
    for (uint32_t i = 0; i < block->relation_count; i++) {
        const struct bound_relation *relation = &block->relations[i];
        sql_draw_begin(out, depth);
        buf_printf(out, "from %s", relation->name);
        if (relation->kind == BOUND_TABLE)
            buf_printf(out, ", table %llu\n", (unsigned long long)relation->table->object.id);
        else
            buf_append_byte(out, '\n');
        if (relation->kind == BOUND_SUBQUERY) draw_block(relation->subquery, depth + 1, out);
        for (uint32_t q = 0; relation->kind == BOUND_SET && q < relation->set->count; q++)
            draw_block(relation->set->queries[q], depth + 1, out);
    }
}

static void draw_side(const char *label, const struct bound_from *from,
                      const struct bound_select *block, unsigned depth, struct buf *out);

/* What joins the relations. */
static void draw_from(const struct bound_from *from, const struct bound_select *block,
                      unsigned depth, struct buf *out) {
    for (uint32_t i = 0; i < from->join_count; i++) {
        const struct bound_join *join = from->joins[i];
        sql_draw_begin(out, depth);
        buf_append_string(out, join->full ? "full join\n" : "left join\n");
        draw_side("left ", &join->left, block, depth + 1, out);
        draw_side("right ", &join->right, block, depth + 1, out);
        for (uint32_t c = 0; c < join->on_count; c++)
            draw_expr("on ", join->on[c], block, depth + 1, out);
    }
    for (uint32_t i = 0; i < from->conjunct_count; i++)
        draw_expr("where ", from->conjuncts[i], block, depth, out);
}

static void draw_side(const char *label, const struct bound_from *from,
                      const struct bound_select *block, unsigned depth, struct buf *out) {
    for (uint32_t i = 0; i < from->relation_count; i++) {
        sql_draw_begin(out, depth);
        buf_printf(out, "%s%s\n", label, block->relations[from->relations[i]].name);
    }
    draw_from(from, block, depth, out);
}

static void draw_conditions(const struct bound_select *block, unsigned depth, struct buf *out) {
    draw_from(&block->from, block, depth, out);
    for (uint32_t i = 0; i < block->group_count; i++)
        draw_expr("group by ", block->groups[i], block, depth, out);
    draw_expr("having ", block->having, block, depth, out);
}

static void draw_block(const struct bound_select *block, unsigned depth, struct buf *out) {
    draw_relations(block, depth, out);
    draw_conditions(block, depth, out);
    for (size_t row = 0; row < block->row_count; row++) {
        sql_draw_begin(out, depth);
        buf_append_string(out, "row\n");
        for (uint32_t i = 0; i < block->output_count; i++)
            draw_expr("", block->rows[row][i], block, depth + 1, out);
    }
    for (uint32_t i = 0; i < block->output_count && block->row_count == 0; i++) {
        const char *name = block->outputs[i].column.name;
        sql_draw_begin(out, depth);
        buf_printf(out, "%s %s\n", i < block->visible_count ? "output" : "to sort by", name);
        draw_expr("", block->outputs[i].expr, block, depth + 1, out);
    }
    for (uint32_t i = 0; i < block->order_count; i++) {
        sql_draw_begin(out, depth);
        buf_printf(out, "order by output %u%s\n", block->order[i].column + 1,
                   block->order[i].descending ? ", descending" : "");
    }
    draw_expr("limit ", block->limit, block, depth, out);
    draw_expr("offset ", block->offset, block, depth, out);
}

/* ---- statements ----------------------------------------------------------------------------- */

static void draw_update(const struct bound_update *update, struct buf *out) {
    for (uint32_t i = 0; i < update->assignments.count; i++) {
        const struct sql_plan_assignment *assignment = &update->assignments.items[i];
        buf_printf(out, "set %s\n", update->table->columns[assignment->column].name);
        draw_expr("", assignment->value, update->rows, 1, out);
    }
    draw_relations(update->rows, 0, out);
    draw_conditions(update->rows, 0, out);
}

static void draw_table(const struct sql_table *table, struct buf *out) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        buf_printf(out, "column %s%s%s", column->name, column->not_null ? ", not null" : "",
                   column->hidden ? ", hidden" : "");
        print_type(column->type, out);
    }
    for (uint32_t i = 0; i < table->key_count; i++)
        buf_printf(out, "key %s\n", table->columns[table->key[i]].name);
}

void sql_draw_bound(const struct bound_statement *statement, struct buf *out) {
    switch (statement->kind) {
    case AST_SELECT:
        draw_block(statement->select, 0, out);
        break;
    case AST_INSERT:
        buf_printf(out, "into %s\n", statement->insert->table->object.name);
        draw_block(statement->insert->source, 0, out);
        break;
    case AST_UPDATE:
        draw_update(statement->update, out);
        break;
    case AST_DELETE:
        draw_relations(statement->delete_->rows, 0, out);
        draw_conditions(statement->delete_->rows, 0, out);
        break;
    case AST_CREATE_TABLE:
        draw_table(statement->create_table->table, out);
        break;
    default: /* needs no binding */
        break;
    }
}
