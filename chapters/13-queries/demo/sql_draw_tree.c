/* sql_draw_tree.c - tokens and syntax trees, drawn (sql_draw.h). */
#include "sql_draw_internal.h"
#include "sql_lexer.h"

/* ---- tokens --------------------------------------------------------------------------------- */

static const char *const token_names[] = {
    [TOKEN_IDENTIFIER] = "name",   [TOKEN_KEYWORD] = "keyword", [TOKEN_INTEGER] = "integer",
    [TOKEN_NUMERIC] = "numeric",   [TOKEN_STRING] = "string",   [TOKEN_PARAM] = "parameter",
    [TOKEN_OPERATOR] = "operator", [TOKEN_SELF] = "",           [TOKEN_TYPECAST] = "cast",
    [TOKEN_BITS] = "bits",         [TOKEN_OTHER] = "other",
};

enum { TOKENS_WIDTH = 96 };

enum status sql_draw_tokens(struct arena *arena, struct slice text, struct buf *out,
                            struct sql_error *error) {
    struct sql_lexer lexer;
    struct sql_token token;
    size_t line_start = out->len;
    TRY(sql_text_check(text, error));
    sql_lexer_init(&lexer, arena, text);
    for (;;) {
        TRY(sql_lexer_next(&lexer, &token, error));
        if (token.kind == TOKEN_END) break;
        const char *name = token_names[token.kind];
        bool first = out->len == line_start;
        if (!first && out->len - line_start + strlen(name) + token.source.len > TOKENS_WIDTH) {
            buf_append_byte(out, '\n');
            line_start = out->len;
            first = true;
        }
        buf_printf(out, "%s%s%s%.*s", first ? "" : "   ", name, *name ? " " : "",
                   (int)token.source.len, (const char *)token.source.data);
    }
    buf_append_byte(out, '\n');
    return STATUS_OK;
}

/* ---- expressions ---------------------------------------------------------------------------- */

/* Of the kinds whose name says it all. */
static const char *const expr_names[] = {
    [AST_NULL] = "null",
    [AST_DEFAULT] = "default",
    [AST_AND] = "and",
    [AST_OR] = "or",
    [AST_NOT] = "not",
    [AST_IS_NULL] = "is null",
    [AST_IS_TRUE] = "is true",
    [AST_IS_FALSE] = "is false",
    [AST_IS_UNKNOWN] = "is unknown",
    [AST_DISTINCT_FROM] = "is distinct from",
    [AST_BETWEEN] = "between",
    [AST_IN] = "in",
    [AST_CASE] = "case",
    [AST_COALESCE] = "coalesce",
    [AST_NULLIF] = "nullif",
    [AST_GREATEST] = "greatest",
    [AST_LEAST] = "least",
    [AST_ROW] = "row",
    [AST_FIELD] = "field",
    [AST_ARRAY] = "array",
    [AST_SUBSCRIPT] = "subscript",
    [AST_SUBQUERY] = "value of",
    [AST_EXISTS] = "exists",
    [AST_COLLECT] = "array of",
    [AST_GROUPING] = "grouping",
    [AST_ROLLUP] = "rollup",
    [AST_CUBE] = "cube",
    [AST_GROUPING_SETS] = "grouping sets",
};

static void print_name(const struct ast_expr *expr, struct buf *out) {
    if (expr->schema) buf_printf(out, "%s.", expr->schema);
    if (expr->kind != AST_CALL && expr->table) buf_printf(out, "%s.", expr->table);
    buf_append_string(out, expr->kind == AST_STAR ? "*" : expr->name);
}

static void print_type(const struct ast_type *type, struct buf *out) {
    buf_append_string(out, type->name);
    for (size_t i = 0; i < type->modifier_count; i++)
        buf_printf(out, "%s%lld", i == 0 ? "(" : ", ", (long long)type->modifiers[i]);
    if (type->modifier_count > 0) buf_append_byte(out, ')');
}

static void print_expr_line(const struct ast_expr *expr, struct buf *out) {
    if (expr->negated) buf_append_string(out, "not ");
    switch (expr->kind) {
    case AST_INTEGER:
    case AST_NUMERIC:
        buf_append_slice(out, expr->text);
        break;
    case AST_STRING:
        buf_printf(out, "'%.*s'", (int)expr->text.len, (const char *)expr->text.data);
        break;
    case AST_BOOLEAN:
        buf_append_string(out, expr->truth ? "true" : "false");
        break;
    case AST_PARAM:
        buf_printf(out, "$%u", expr->param_number);
        break;
    case AST_COLUMN:
    case AST_STAR:
        print_name(expr, out);
        break;
    case AST_UNARY:
    case AST_BINARY:
        buf_append_string(out, expr->op);
        break;
    case AST_QUANTIFIED:
        buf_printf(out, "%s %s", expr->op, expr->negated ? "all" : "any");
        break;
    case AST_ANY:
    case AST_ALL:
        buf_printf(out, "%s %s", expr->op, expr->kind == AST_ANY ? "any" : "all");
        break;
    case AST_CAST:
        buf_append_string(out, "cast to ");
        print_type(expr->type, out);
        break;
    case AST_NAMED:
        buf_printf(out, "%s =>", expr->name);
        break;
    case AST_CALL:
        print_name(expr, out);
        buf_append_string(out, expr->star ? "(*)" : expr->distinct ? "(distinct)" : "()");
        break;
    default:
        buf_append_string(out, expr_names[expr->kind]);
        break;
    }
}

static void draw_select(const struct ast_select *select, unsigned depth, struct buf *out);

static void draw_expr(const char *label, const struct ast_expr *expr, unsigned depth,
                      struct buf *out);

static void draw_window(const struct ast_window *window, unsigned depth, struct buf *out) {
    sql_draw_begin(out, depth);
    buf_printf(out, "over%s%s\n", window->base ? " " : "", window->base ? window->base : "");
    for (size_t i = 0; i < window->partition.count; i++)
        draw_expr("partition by ", window->partition.items[i], depth + 1, out);
    for (size_t i = 0; i < window->order_count; i++)
        draw_expr("order by ", window->order[i].value, depth + 1, out);
}

static void draw_expr(const char *label, const struct ast_expr *expr, unsigned depth,
                      struct buf *out) {
    if (!expr) return;
    sql_draw_begin(out, depth);
    buf_append_string(out, label);
    print_expr_line(expr, out);
    buf_append_byte(out, '\n');
    if (expr->kind == AST_CASE) draw_expr("of ", expr->operand, depth + 1, out);
    for (size_t i = 0; i < expr->args.count; i++)
        draw_expr(expr->kind != AST_CASE ? ""
                  : i % 2 == 0           ? "when "
                                         : "then ",
                  expr->args.items[i], depth + 1, out);
    if (expr->kind == AST_CASE) draw_expr("else ", expr->else_result, depth + 1, out);
    if (expr->kind == AST_CALL) draw_expr("filter ", expr->filter, depth + 1, out);
    if (expr->kind == AST_CALL && expr->over) draw_window(expr->over, depth + 1, out);
    if (expr->kind >= AST_SUBQUERY && expr->kind <= AST_ALL)
        draw_select(expr->query, depth + 1, out);
}

/* ---- clauses -------------------------------------------------------------------------------- */

static void draw_line(const char *label, const char *text, unsigned depth, struct buf *out) {
    if (!text) return;
    sql_draw_begin(out, depth);
    buf_printf(out, "%s%s\n", label, text);
}

static void draw_targets(const char *label, const struct ast_target *targets, size_t count,
                         unsigned depth, struct buf *out) {
    for (size_t i = 0; i < count; i++) {
        draw_expr(label, targets[i].value, depth, out);
        draw_line("as ", targets[i].name, depth + 1, out);
    }
}

static void draw_from(const struct ast_from *from, unsigned depth, struct buf *out) {
    bool table = from->kind == AST_FROM_TABLE;
    sql_draw_begin(out, depth);
    buf_append_string(out, from->kind == AST_FROM_JOIN ? "join" : "from ");
    buf_append_string(out, table ? from->relation.name : "");
    if (from->alias) buf_printf(out, "%sas %s", table ? " " : "", from->alias);
    buf_append_byte(out, '\n');
    if (from->kind == AST_FROM_SUBQUERY) draw_select(from->subquery, depth + 1, out);
    if (from->kind != AST_FROM_JOIN) return;
    draw_from(from->left, depth + 1, out);
    draw_from(from->right, depth + 1, out);
    draw_expr("on ", from->on, depth + 1, out);
    for (size_t i = 0; i < from->using_columns.count; i++)
        draw_line("using ", from->using_columns.items[i], depth + 1, out);
}

static void draw_exprs(const char *label, const struct ast_exprs *exprs, unsigned depth,
                       struct buf *out) {
    for (size_t i = 0; i < exprs->count; i++)
        draw_expr(label, exprs->items[i], depth, out);
}

static void draw_select(const struct ast_select *select, unsigned depth, struct buf *out) {
    static const char *const sets[] = {"select", "union", "intersect", "except"};
    draw_line(select->rows ? "rows" : sets[select->set],
              select->distinct ? " distinct"
              : select->all    ? " all"
                               : "",
              depth++, out);
    for (size_t i = 0; i < select->operand_count; i++)
        draw_select(select->operands[i], depth, out);
    draw_targets("", select->targets, select->target_count, depth, out);
    for (size_t i = 0; i < select->row_count; i++) {
        draw_line("", "row", depth, out);
        draw_exprs("", &select->rows[i], depth + 1, out);
    }
    for (size_t i = 0; i < select->from_count; i++)
        draw_from(select->from[i], depth, out);
    draw_expr("where ", select->where, depth, out);
    draw_exprs("group by ", &select->group_by, depth, out);
    draw_expr("having ", select->having, depth, out);
    for (size_t i = 0; i < select->order_count; i++)
        draw_expr(select->order_by[i].descending ? "order by, descending, " : "order by ",
                  select->order_by[i].value, depth, out);
    draw_expr("limit ", select->limit, depth, out);
    draw_expr("offset ", select->offset, depth, out);
}

/* ---- statements ----------------------------------------------------------------------------- */

static void draw_insert(const struct ast_insert *insert, struct buf *out) {
    draw_line("insert into ", insert->relation.name, 0, out);
    for (size_t i = 0; i < insert->columns.count; i++)
        draw_line("column ", insert->columns.items[i], 1, out);
    if (insert->source)
        draw_select(insert->source, 1, out);
    else
        draw_line("", "default values", 1, out);
    draw_targets("returning ", insert->returning, insert->returning_count, 1, out);
}

static void draw_update(const struct ast_update *update, struct buf *out) {
    draw_line("update ", update->relation.name, 0, out);
    for (size_t i = 0; i < update->assignments.count; i++) {
        draw_line("set ", update->assignments.items[i].column, 1, out);
        draw_expr("", update->assignments.items[i].value, 2, out);
    }
    draw_expr("where ", update->where, 1, out);
    draw_targets("returning ", update->returning, update->returning_count, 1, out);
}

static void draw_create(const struct ast_create_table *create, struct buf *out) {
    draw_line("create table ", create->relation.name, 0, out);
    for (size_t i = 0; i < create->column_count; i++) {
        const struct ast_column_def *column = &create->columns[i];
        sql_draw_begin(out, 1);
        buf_printf(out, "column %s ", column->name);
        print_type(column->type, out);
        buf_printf(out, "%s\n", column->not_null ? ", not null" : "");
        draw_expr("default ", column->default_value, 2, out);
    }
    for (size_t i = 0; i < create->constraint_count; i++) {
        static const char *const kinds[] = {"primary key", "unique", "check", "foreign key"};
        const struct ast_constraint *constraint = &create->constraints[i];
        draw_line("", kinds[constraint->kind], 1, out);
        for (size_t c = 0; c < constraint->columns.count && constraint->kind != AST_CHECK; c++)
            draw_line("", constraint->columns.items[c], 2, out);
        draw_expr("", constraint->check, 2, out);
    }
}

void sql_draw_tree(const struct ast_statement *statement, struct buf *out) {
    switch (statement->kind) {
    case AST_SELECT:
        draw_select(statement->select, 0, out);
        break;
    case AST_INSERT:
        draw_insert(statement->insert, out);
        break;
    case AST_UPDATE:
        draw_update(statement->update, out);
        break;
    case AST_DELETE:
        draw_line("delete from ", statement->delete_->relation.name, 0, out);
        draw_expr("where ", statement->delete_->where, 1, out);
        draw_targets("returning ", statement->delete_->returning,
                     statement->delete_->returning_count, 1, out);
        break;
    case AST_CREATE_TABLE:
        draw_create(statement->create_table, out);
        break;
    case AST_EXPLAIN:
        draw_line("", "explain", 0, out);
        sql_draw_tree(statement->explain->statement, out);
        break;
    default: /* words without a tree */
        buf_append_slice(out, statement->text);
        buf_append_byte(out, '\n');
        break;
    }
}
