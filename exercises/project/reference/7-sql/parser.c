/* parser.c - recursive descent for statements, precedence climbing for expressions. After the first
 * error the parser sees only the end of the input, so every loop ends without checks of its own. */
#include "parser.h"

#include "lexer.h"
#include "mem.h"
#include "text.h"

/* Bounds the depth of an expression, and so the recursion here and in expr.c. */
enum { OPERANDS_MAX = 200 };

struct parser {
    struct arena *arena;
    const char *input;
    struct token token;
    unsigned operands; /* of the current expression */
    const char *error;
};

static const struct binary_operator {
    const char *text;
    enum expr_kind kind;
    int precedence;
} operators[] = {
    {"or", EXPR_OR, 1}, {"and", EXPR_AND, 2},    {"=", EXPR_EQ, 3}, {"<>", EXPR_NE, 3},
    {"<", EXPR_LT, 3},  {"<=", EXPR_LE, 3},      {">", EXPR_GT, 3}, {">=", EXPR_GE, 3},
    {"+", EXPR_ADD, 4}, {"-", EXPR_SUBTRACT, 4},
};

/* Returns the text of the token that it steps past. */
static const char *advance(struct parser *parser) {
    const char *text = parser->token.text;
    parser->token = lexer_next(parser->arena, &parser->input);
    return text;
}

static void fail(struct parser *parser, const char *expected) {
    if (!parser->error)
        parser->error =
            arena_printf(parser->arena, "expected %s at \"%s\"", expected, parser->token.text);
    parser->input = "";
    advance(parser);
}

static bool match(struct parser *parser, const char *text) {
    if (parser->token.kind == TOKEN_STRING || !text_equal(parser->token.text, text)) return false;
    advance(parser);
    return true;
}

static void expect(struct parser *parser, const char *text) {
    if (!match(parser, text)) fail(parser, text);
}

static const char *parse_name(struct parser *parser) {
    if (parser->token.kind != TOKEN_WORD) fail(parser, "a name");
    return advance(parser);
}

static struct expr *new_expr(struct parser *parser, struct expr expr) {
    return arena_dup(parser->arena, &expr, sizeof(expr));
}

static struct expr *parse_column(struct parser *parser) {
    struct expr expr = {.kind = EXPR_COLUMN, .column = parse_name(parser)};
    if (match(parser, ".")) {
        expr.table = expr.column;
        expr.column = parse_name(parser);
    }
    return new_expr(parser, expr);
}

static struct expr *parse_literal(struct parser *parser) {
    struct expr expr = {.kind = EXPR_LITERAL};
    if (parser->token.kind == TOKEN_STRING) {
        expr.literal.text = parser->token.text;
    } else {
        const char *sign = match(parser, "-") ? "-" : "";
        const char *number = arena_printf(parser->arena, "%s%s", sign, parser->token.text);
        if (parser->token.kind != TOKEN_INTEGER || !text_to_integer(number, &expr.literal.integer))
            fail(parser, "a string or a 64-bit integer");
    }
    advance(parser);
    return new_expr(parser, expr);
}

static struct expr *parse_binary(struct parser *parser, int min_precedence);

static struct expr *parse_operand(struct parser *parser) {
    if (++parser->operands > OPERANDS_MAX) fail(parser, "a shorter expression");
    if (parser->token.kind == TOKEN_WORD) return parse_column(parser);
    if (!match(parser, "(")) return parse_literal(parser);
    struct expr *expr = parse_binary(parser, 1);
    expect(parser, ")");
    return expr;
}

static const struct binary_operator *match_operator(struct parser *parser, int min_precedence) {
    for (size_t i = 0; i < ARRAY_LEN(operators); i++)
        if (operators[i].precedence >= min_precedence && match(parser, operators[i].text))
            return &operators[i];
    return NULL;
}

/* The right operand takes only tighter operators, which makes a - b - c mean (a - b) - c. */
static struct expr *parse_binary(struct parser *parser, int min_precedence) {
    struct expr *left = parse_operand(parser);
    for (const struct binary_operator *op; (op = match_operator(parser, min_precedence));) {
        struct expr *right = parse_binary(parser, op->precedence + 1);
        left = new_expr(parser, (struct expr){.kind = op->kind, .left = left, .right = right});
    }
    return left;
}

static struct expr *parse_expr(struct parser *parser) {
    parser->operands = 0;
    return parse_binary(parser, 1);
}

static void append(struct parser *parser, struct expr_list *list, struct expr *expr) {
    ARENA_GROW(parser->arena, list->items, list->count);
    list->items[list->count++] = expr;
}

static void parse_list(struct parser *parser, struct expr_list *list) {
    do {
        append(parser, list, parse_expr(parser));
    } while (match(parser, ","));
}

static void parse_create(struct parser *parser, struct statement *out) {
    struct table *table = &out->table;
    expect(parser, "table");
    table->name = parse_name(parser);
    expect(parser, "(");
    do {
        struct column *column = &table->columns[table->column_count++];
        column->name = parse_name(parser);
        column->type = match(parser, "text") ? TYPE_TEXT : TYPE_INT;
        if (column->type == TYPE_INT && !match(parser, "int")) fail(parser, "INT or TEXT");
        if (table->column_count == 1) {
            expect(parser, "primary");
            expect(parser, "key");
        }
    } while (table->column_count < COLUMNS_MAX && match(parser, ","));
    expect(parser, ")");
}

static void parse_insert(struct parser *parser, struct statement *out) {
    expect(parser, "into");
    out->table.name = parse_name(parser);
    expect(parser, "values");
    do {
        ARENA_GROW(parser->arena, out->rows, out->row_count);
        expect(parser, "(");
        parse_list(parser, &out->rows[out->row_count++]);
        expect(parser, ")");
    } while (match(parser, ","));
}

/* For an inner join, ON a WHERE b means the same as WHERE a AND b. */
static void parse_where(struct parser *parser, struct statement *out) {
    if (!match(parser, "where")) return;
    struct expr *where = parse_expr(parser);
    if (out->where)
        where =
            new_expr(parser, (struct expr){.kind = EXPR_AND, .left = out->where, .right = where});
    out->where = where;
}

static void parse_update(struct parser *parser, struct statement *out) {
    out->table.name = parse_name(parser);
    expect(parser, "set");
    do {
        append(parser, &out->targets, parse_column(parser));
        expect(parser, "=");
        append(parser, &out->values, parse_expr(parser));
    } while (match(parser, ","));
    parse_where(parser, out);
}

static void parse_select(struct parser *parser, struct statement *out) {
    if (!match(parser, "*")) parse_list(parser, &out->values);
    expect(parser, "from");
    out->table.name = parse_name(parser);
    if (match(parser, "join")) {
        out->joined = parse_name(parser);
        expect(parser, "on");
        out->where = parse_expr(parser);
    }
    parse_where(parser, out);
}

static const struct statement_syntax {
    const char *keyword;
    enum statement_kind kind;
    void (*parse)(struct parser *parser, struct statement *out);
} statements[] = {
    {"create", STATEMENT_CREATE, parse_create},
    {"insert", STATEMENT_INSERT, parse_insert},
    {"update", STATEMENT_UPDATE, parse_update},
    {"select", STATEMENT_SELECT, parse_select},
};

static const struct statement_syntax *match_first_word(struct parser *parser) {
    advance(parser);
    for (size_t i = 0; i < ARRAY_LEN(statements); i++)
        if (match(parser, statements[i].keyword)) return &statements[i];
    return NULL;
}

bool parser_recognizes(struct arena *arena, const char *text) {
    return match_first_word(&(struct parser){.arena = arena, .input = text}) != NULL;
}

enum status parser_parse(struct arena *arena, const char *text, struct statement *out,
                         struct error *error) {
    struct parser parser = {.arena = arena, .input = text};
    const struct statement_syntax *syntax = match_first_word(&parser);
    if (!syntax) return error_set(error, STATUS_INVALID, "unknown statement");
    *out = (struct statement){.kind = syntax->kind};
    syntax->parse(&parser, out);
    match(&parser, ";");
    if (parser.token.kind != TOKEN_END) fail(&parser, "the end of the statement");
    return parser.error ? error_set(error, STATUS_INVALID, "%s", parser.error) : STATUS_OK;
}
