/* test_sql_precedence_model.c - generated expressions, against a parser that splits its text at the
 * loosest operator. A tree is written in parentheses, with each node's position in brackets. */
#include "buf.h"
#include "mem.h"
#include "property.h"
#include "sql_parser.h"

enum { OPERATORS_MAX = 5, COMPARISON = 2 };

static const struct binary {
    const char *name;
    int level;
} binaries[] = {{"+", 4},  {"-", 4},  {"*", 5},  {"/", 5},   {"%", 5},   {"^", 6},   {"<", 2},
                {">", 2},  {"=", 2},  {"<=", 2}, {">=", 2},  {"<>", 2},  {"||", 3},  {"->", 3},
                {"<<", 3}, {"<@", 3}, {"^@", 3}, {"&", 3},   {"~", 3},   {">>=", 3}, {"*~", 3},
                {"or", 0}, {"or", 0}, {"or", 0}, {"and", 1}, {"and", 1}, {"and", 1}};
enum { SYMBOLS = ARRAY_LEN(binaries) - 6 };

/* operands[0] operators[0] operands[1] ... */
struct sequence {
    const char *operands[OPERATORS_MAX + 1];
    struct binary operators[OPERATORS_MAX];
    size_t positions[OPERATORS_MAX];
};

struct expression {
    struct arena arena;
    struct buf text;
    size_t operator_count; /* of `binaries` that may occur */
    bool chains_comparisons;
    char last_name;
};

/* The tree of the operands from `first` to `last`. */
static const char *group(struct expression *e, const struct sequence *s, size_t first,
                         size_t last) {
    if (first == last) return s->operands[first];
    size_t leftmost = first, rightmost = first;
    for (size_t i = first; i < last; i++) {
        if (s->operators[i].level < s->operators[leftmost].level) leftmost = i;
        if (s->operators[i].level == s->operators[leftmost].level) rightmost = i;
    }
    struct binary op = s->operators[rightmost];
    e->chains_comparisons |= op.level == COMPARISON && leftmost != rightmost;
    size_t split = op.level < COMPARISON ? leftmost : rightmost;
    const char *tree = group(e, s, first, split);
    for (size_t at = split, next = at + 1; at < last; at = next++) {
        while (next < last && s->operators[next].level != op.level)
            next++;
        tree = arena_printf(&e->arena, "%s %s[%zu] %s", tree, op.name, s->positions[split],
                            group(e, s, at + 1, next));
    }
    return arena_printf(&e->arena, "(%s)", tree);
}

static const char *draw_expression(struct expression *e, int depth);

static const char *draw_operand(struct expression *e, int depth) {
    bool negative = draw_chance(10);
    const char *tree;
    if (negative) buf_append_string(&e->text, "- ");
    if (depth > 0 && draw_chance(15)) {
        buf_append_byte(&e->text, '(');
        tree = draw_expression(e, depth - 1);
        buf_append_byte(&e->text, ')');
    } else {
        e->last_name = (char)(e->last_name == 'z' ? 'a' : e->last_name + 1);
        tree = arena_printf(&e->arena, "%c", e->last_name);
        buf_append_string(&e->text, tree);
    }
    return negative ? arena_printf(&e->arena, "(- %s)", tree) : tree;
}

static const char *draw_expression(struct expression *e, int depth) {
    struct sequence s = {.operands = {draw_operand(e, depth)}};
    size_t count = 0;
    for (; draw_more(count, OPERATORS_MAX); count++) {
        s.operators[count] = binaries[draw_below(e->operator_count)];
        s.positions[count] = e->text.len + 2;
        buf_printf(&e->text, " %s ", s.operators[count].name);
        s.operands[count + 1] = draw_operand(e, depth);
    }
    return group(e, &s, 0, count);
}

static const char *tree_of(struct arena *arena, const struct ast_expr *expr) {
    if (!expr) return "NULL";
    if (expr->args.count == 0) return expr->kind == AST_COLUMN ? expr->name : "()";
    const char *tree = tree_of(arena, expr->args.items[0]);
    const char *op = expr->kind == AST_AND ? "and" : expr->kind == AST_OR ? "or" : expr->op;
    if (expr->args.count == 1) return arena_printf(arena, "(%s %s)", op, tree);
    for (size_t i = 1; i < expr->args.count; i++)
        tree = arena_printf(arena, "%s %s[%d] %s", tree, op, expr->position,
                            tree_of(arena, expr->args.items[i]));
    return arena_printf(arena, "(%s)", tree);
}

static void check_expression(size_t operator_count) {
    struct expression e = {.operator_count = operator_count, .last_name = 'z'};
    struct ast_expr *expr = NULL;
    struct sql_error error = {0};
    arena_init(&e.arena, 0);
    const char *expected = draw_expression(&e, 1);
    note("%.*s", (int)e.text.len, (const char *)e.text.data);
    enum status status = sql_parse_expression(&e.arena, buf_slice(&e.text), &expr, &error);
    const char *actual = status == STATUS_OK ? tree_of(&e.arena, expr) : error.message;
    if (e.chains_comparisons)
        assert_holds(2, status != STATUS_OK, "two comparisons in a row were read as %s", actual);
    else
        assert_holds(1, strcmp(expected, actual) == 0,
                     "was read as %s\nand means   %s\nwhere [n] is a node's position", actual,
                     expected);
    buf_deinit(&e.text);
    arena_deinit(&e.arena);
}

PROPERTY_TEST("precedence.3", 1, any_symbolic_operators_group_by_their_levels, 2000) {
    check_expression(SYMBOLS);
}

PROPERTY_TEST("precedence.4", 1, any_expression_with_and_and_or_groups_by_its_levels, 2000) {
    check_expression(ARRAY_LEN(binaries));
}
