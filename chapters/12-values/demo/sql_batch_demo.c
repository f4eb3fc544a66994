/* sql_batch_demo.c - a postfix parser for expression trees, a sample batch, and a naive filter. */
#include "sql_batch_demo.h"

#include "scan.h"
#include "sql_calculator.h"

/* ---- parsing -------------------------------------------------------------------------------- */

struct parser {
    struct arena *arena;
    const char *const *names;
    const struct sql_batch *batch;
    struct sql_expr *stack[SQL_BATCH_DEMO_WORDS_MAX];
    uint32_t count;
    struct sql_error *error;
};

static bool is(struct slice word, const char *text) {
    return slice_equal(word, slice_of_string(text));
}

/* Replaces the top `arg_count` nodes of the stack by a new node that has them as its arguments. */
static struct sql_expr *push(struct parser *parser, enum sql_expr_kind kind, enum sql_type type,
                             uint32_t arg_count) {
    struct sql_expr *expr = ARENA_NEW(parser->arena, struct sql_expr);
    *expr = (struct sql_expr){.kind = kind, .type = type, .typmod = -1, .arg_count = arg_count};
    expr->args = ARENA_ARRAY(parser->arena, struct sql_expr *, SQL_BATCH_DEMO_WORDS_MAX);
    parser->count -= arg_count;
    for (uint32_t i = 0; i < arg_count; i++)
        expr->args[i] = parser->stack[parser->count + i];
    parser->stack[parser->count++] = expr;
    return expr;
}

/* The literal null takes the type that is required of it. */
static enum status require_type(struct sql_expr *expr, enum sql_type type,
                                struct sql_error *error) {
    if (expr->type == SQL_UNKNOWN) expr->type = expr->constant.type = type;
    if (expr->type == type) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATATYPE_MISMATCH, "expected %s, not %s",
                         sql_type_info(type)->format_name, sql_type_info(expr->type)->format_name);
}

static enum status require_operands(const struct parser *parser, uint32_t count) {
    if (parser->count >= count) return STATUS_OK;
    return sql_error_set(parser->error, SQLSTATE_SYNTAX_ERROR, "an operand is missing");
}

static enum status parse_logic(struct parser *parser, enum sql_expr_kind kind, uint32_t arg_count) {
    TRY(require_operands(parser, arg_count));
    struct sql_expr **args = &parser->stack[parser->count - arg_count];
    for (uint32_t i = 0; i < arg_count; i++) {
        if (kind != SQL_EXPR_IS_NULL || args[i]->type == SQL_UNKNOWN)
            TRY(require_type(args[i], SQL_BOOL, parser->error));
    }
    if (arg_count == 2 && args[0]->kind == kind)
        args[0]->args[args[0]->arg_count++] = parser->stack[--parser->count];
    else
        push(parser, kind, SQL_BOOL, arg_count);
    return STATUS_OK;
}

static enum status parse_operator(struct parser *parser, struct slice word) {
    struct sql_resolved resolved;
    TRY(require_operands(parser, 2));
    struct sql_expr **args = &parser->stack[parser->count - 2];
    TRY(sql_resolve_operator(word, &args[0]->type, args[1]->type, 0, &resolved, parser->error));
    for (uint32_t i = 0; i < 2; i++)
        TRY(require_type(args[i], resolved.arg_types[i], parser->error));
    push(parser, SQL_EXPR_CALL, resolved.result, 2)->call.function = resolved.function;
    return STATUS_OK;
}

static enum status parse_constant(struct parser *parser, struct slice word) {
    struct sql_datum value = sql_datum_null(SQL_UNKNOWN);
    if (is(word, "true") || is(word, "false"))
        value = sql_datum_bool(is(word, "true"));
    else if (!is(word, "null"))
        TRY(sql_datum_parse(parser->arena, NULL, SQL_TYPED(SQL_INT4), word, &value, parser->error));
    push(parser, SQL_EXPR_CONST, value.type, 0)->constant = value;
    return STATUS_OK;
}

static enum status parse_word(struct parser *parser, struct slice word) {
    for (uint32_t i = 0; i < parser->batch->column_count; i++) {
        if (!is(word, parser->names[i])) continue;
        push(parser, SQL_EXPR_COLUMN, parser->batch->columns[i].type, 0)->column.index = i;
        return STATUS_OK;
    }
    if (is(word, "and")) return parse_logic(parser, SQL_EXPR_AND, 2);
    if (is(word, "or")) return parse_logic(parser, SQL_EXPR_OR, 2);
    if (is(word, "not")) return parse_logic(parser, SQL_EXPR_NOT, 1);
    if (is(word, "isnull")) return parse_logic(parser, SQL_EXPR_IS_NULL, 1);
    if (strchr("+-*/%<>=", word.data[word.len - 1])) return parse_operator(parser, word);
    return parse_constant(parser, word);
}

enum status sql_batch_demo_parse(struct arena *arena, struct slice line, const char *const *names,
                                 const struct sql_batch *batch, struct sql_expr **out,
                                 struct sql_error *error) {
    struct parser parser = {.arena = arena, .names = names, .batch = batch, .error = error};
    uint32_t words = 0;
    for (size_t at = 0; at < line.len; at++) {
        size_t start = at;
        while (at < line.len && !is_blank(line.data[at]))
            at++;
        if (at == start) continue;
        if (++words > SQL_BATCH_DEMO_WORDS_MAX)
            return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "more than %d words",
                                 SQL_BATCH_DEMO_WORDS_MAX);
        struct slice word = slice_of(line.data + start, at - start);
        TRY(parse_word(&parser, sql_calculator_fold(arena, word)));
    }
    if (parser.count != 1)
        return sql_error_set(error, SQLSTATE_SYNTAX_ERROR, "expected exactly one expression");
    *out = parser.stack[0];
    return (*out)->type == SQL_UNKNOWN ? require_type(*out, SQL_BOOL, error) : STATUS_OK;
}

/* ---- the sample batch ----------------------------------------------------------------------- */

enum { SAMPLE_ROWS = 6, SAMPLE_COLUMNS = 2, MISSING = -1 };

static const char *const sample_names[SAMPLE_COLUMNS] = {"kilos", "pieces"};

static void make_sample(struct arena *arena, struct sql_batch *batch) {
    static const enum sql_type types[SAMPLE_COLUMNS] = {SQL_INT4, SQL_INT4};
    static const int values[SAMPLE_COLUMNS][SAMPLE_ROWS] = {{12, 8, MISSING, 30, 5, MISSING},
                                                            {3, 0, 2, MISSING, 5, 0}};
    sql_batch_init(batch, arena, types, SAMPLE_COLUMNS, SAMPLE_ROWS);
    for (uint32_t column = 0; column < SAMPLE_COLUMNS; column++) {
        for (uint32_t row = 0; row < SAMPLE_ROWS; row++) {
            struct sql_datum value = sql_datum_int(SQL_INT4, values[column][row]);
            value.is_null = values[column][row] == MISSING;
            sql_column_set(&batch->columns[column], row, &value);
        }
    }
    sql_batch_set_rows(batch, SAMPLE_ROWS);
}

/* Wrong in two ways: it turns NULL into false at once, and evaluates every argument for every row.
 * Bit i of `out` is the result for row i. */
static enum status evaluate_naively(const struct sql_expr *expr, struct sql_eval_context *context,
                                    const struct sql_batch *batch, uint32_t *out,
                                    struct sql_error *error) {
    if (expr->kind == SQL_EXPR_AND || expr->kind == SQL_EXPR_OR || expr->kind == SQL_EXPR_NOT) {
        TRY(evaluate_naively(expr->args[0], context, batch, out, error));
        if (expr->kind == SQL_EXPR_NOT) *out = ~*out;
        for (uint32_t i = 1; i < expr->arg_count; i++) {
            uint32_t bits = 0;
            TRY(evaluate_naively(expr->args[i], context, batch, &bits, error));
            *out = expr->kind == SQL_EXPR_AND ? *out & bits : *out | bits;
        }
        return STATUS_OK;
    }
    const struct sql_column *column;
    TRY(sql_expr_eval(sql_expr_state_new(context->arena, expr), context, batch, &column, error));
    *out = 0;
    for (uint32_t row = 0; row < batch->row_count; row++) {
        struct sql_datum value = sql_column_get(column, row);
        if (!value.is_null && value.boolean) *out |= 1U << row;
    }
    return STATUS_OK;
}

static enum status filter(const struct sql_expr *expr, bool naively,
                          struct sql_eval_context *context, struct sql_batch *batch,
                          struct sql_error *error) {
    uint16_t *rows = ARENA_ARRAY(context->arena, uint16_t, SQL_BATCH_ROWS);
    uint32_t bits = 0, count = 0;
    if (!naively)
        return sql_expr_filter(sql_expr_state_new(context->arena, expr), context, batch, rows,
                               error);
    TRY(evaluate_naively(expr, context, batch, &bits, error));
    for (uint32_t row = 0; row < batch->row_count; row++) {
        if (bits & (1U << row)) rows[count++] = (uint16_t)row;
    }
    batch->selection = (struct sql_selection){rows, count};
    return STATUS_OK;
}

static void print_cell(const struct sql_column *column, uint32_t row, struct buf *out) {
    struct sql_datum value = sql_column_get(column, row);
    struct buf text = BUF_INIT;
    if (value.is_null)
        buf_append_string(&text, "NULL");
    else if (value.type == SQL_BOOL)
        buf_append_string(&text, value.boolean ? "true" : "false");
    else
        sql_datum_print(&value, NULL, &text);
    buf_append_byte(&text, '\0');
    buf_printf(out, " %7s", (const char *)text.data);
    buf_deinit(&text);
}

enum status sql_batch_demo_run(struct arena *arena, enum sql_batch_demo_mode mode,
                               struct slice line, struct buf *out, struct sql_error *error) {
    struct sql_eval_context context = {.arena = arena};
    const struct sql_column *result = NULL;
    struct sql_expr *expr = NULL;
    struct sql_batch batch;
    make_sample(arena, &batch);
    if (mode != SQL_BATCH_DEMO_EVAL) {
        TRY(sql_batch_demo_parse(arena, line, sample_names, &batch, &expr, error));
        TRY(require_type(expr, SQL_BOOL, error));
        TRY(filter(expr, mode == SQL_BATCH_DEMO_NAIVE, &context, &batch, error));
    } else if (line.len > 0) {
        TRY(sql_batch_demo_parse(arena, line, sample_names, &batch, &expr, error));
        TRY(sql_expr_eval(sql_expr_state_new(arena, expr), &context, &batch, &result, error));
    }
    buf_printf(out, "row   kilos  pieces%s\n", result ? "  result" : "");
    for (uint32_t i = 0; i < batch.selection.count; i++) {
        uint32_t row = sql_selected(batch.selection, i);
        buf_printf(out, "%3u", row);
        for (uint32_t column = 0; column < SAMPLE_COLUMNS; column++)
            print_cell(&batch.columns[column], row, out);
        if (result) print_cell(result, row, out);
        buf_append_byte(out, '\n');
    }
    return STATUS_OK;
}
