/* sql_parser_array.c - what is written about arrays: ARRAY[...], a[1], a[2:3]. */
#include "mem.h"
#include "sql_parser_internal.h"

/* [a, b] or [[a], [b]]: at the bracket. */
static struct ast_expr *elements(struct parser *parser, int position) {
    parser_enter(parser);
    struct ast_expr *node = parser_node(parser, AST_ARRAY, position);
    parser_expect_self(parser, '[');
    while (!parser_failed(parser) && !parser_at_self(parser, ']')) {
        bool nested = parser_at_self(parser, '[');
        parser_add_arg(parser, node,
                       nested ? elements(parser, parser_position(parser)) : parser_expr(parser));
        if (!parser_accept_self(parser, ',')) break;
        if (parser_at_self(parser, ']')) parser_syntax_error(parser);
    }
    parser_expect_self(parser, ']');
    parser_leave(parser);
    return parser_failed(parser) ? NULL : node;
}

struct ast_expr *parser_array(struct parser *parser) {
    int position = parser_position(parser);
    parser_advance(parser);
    if (parser_at_self(parser, '(')) return parser_subquery(parser, AST_COLLECT, position);
    return elements(parser, position);
}

/* A bound, or DEFAULT where it is left out. */
static struct ast_expr *bound(struct parser *parser) {
    bool absent = parser_at_self(parser, ':') || parser_at_self(parser, ']');
    return absent ? parser_node(parser, AST_DEFAULT, parser_position(parser)) : parser_expr(parser);
}

struct ast_expr *parser_subscripts(struct parser *parser, struct ast_expr *value) {
    struct ast_expr *node = parser_node(parser, AST_SUBSCRIPT, parser_position(parser));
    parser_add_arg(parser, node, value);
    while (!parser_failed(parser) && parser_accept_self(parser, '[')) {
        if (parser_at_self(parser, ']')) parser_syntax_error(parser);
        struct ast_expr *low = bound(parser);
        struct ast_expr *high = low;
        if (parser_accept_self(parser, ':')) high = bound(parser);
        parser_add_arg(parser, node, low);
        parser_add_arg(parser, node, high);
        parser_expect_self(parser, ']');
    }
    return node;
}

static bool is_trigger_row(const struct ast_expr *value) {
    return value->kind == AST_COLUMN && value->table == NULL &&
           (strcmp(value->name, "old") == 0 || strcmp(value->name, "new") == 0);
}

/* Outside FROM, aclexplode returns the text of a record with these fields. */
static const struct {
    const char *name;
    struct ast_type type;
} grant_fields[] = {{"grantor", {.name = "oid"}},
                    {"grantee", {.name = "oid"}},
                    {"privilege_type", {.name = "text"}},
                    {"is_grantable", {.name = "bool"}}};

static struct ast_expr *grant_field(struct parser *parser, struct ast_expr *value, size_t field,
                                    int position) {
    struct ast_expr *place = parser_node(parser, AST_INTEGER, position);
    struct ast_expr *call = parser_binary(parser, AST_CALL, position, value, place);
    struct ast_expr *cast = parser_unary(parser, AST_CAST, position, call);
    if (parser_failed(parser)) return NULL;
    place->integer = (int64_t)field;
    call->name = "GRANT_FIELD";
    cast->type = &grant_fields[field].type;
    cast->name = grant_fields[field].name;
    return cast;
}

/* `name` NULL: all fields. */
static struct ast_expr *row_field(struct parser *parser, struct ast_expr *row, const char *name,
                                  int position) {
    struct ast_expr *node = parser_unary(parser, AST_FIELD, position, row);
    if (parser_failed(parser)) return NULL;
    node->name = name;
    node->star = name == NULL;
    return node;
}

static bool may_call_row_function(const struct ast_expr *value) {
    return value->kind == AST_CALL && strcmp(value->name, "aclexplode") != 0 &&
           strcmp(value->name, "_pg_expandarray") != 0;
}

/* (OLD).a is OLD.a. The binder takes other rows apart, except for two kinds: grants, and what
 * information_schema._pg_expandarray returns, by which JDBC asks for the columns of keys: an
 * array of x and n. */
struct ast_expr *parser_field(struct parser *parser, struct ast_expr *value) {
    int position = parser_position(parser);
    parser_expect_self(parser, '.');
    const char *name = parser_accept_operator(parser, "*") ? NULL : parser_label(parser);
    if (parser_failed(parser)) return NULL;
    if (!name && value->kind == AST_CALL && !may_call_row_function(value)) /* as in FROM */
        value->name = strcmp(value->name, "aclexplode") == 0 ? "ACLEXPLODE" : "PG_EXPANDARRAY";
    if (!name || may_call_row_function(value)) return row_field(parser, value, name, position);
    if (is_trigger_row(value)) {
        value->table = value->name;
        value->name = name;
        value->is_parenthesized_field = true;
        return value;
    }
    for (size_t i = 0; i < ARRAY_LEN(grant_fields) && !parser_failed(parser); i++)
        if (strcmp(name, grant_fields[i].name) == 0) return grant_field(parser, value, i, position);
    bool known = !parser_failed(parser) && (strcmp(name, "x") == 0 || strcmp(name, "n") == 0);
    if (!known) return row_field(parser, value, name, position);
    struct ast_expr *node = parser_node(parser, AST_SUBSCRIPT, position);
    struct ast_expr *place = parser_node(parser, AST_INTEGER, position);
    if (parser_failed(parser)) return NULL;
    node->name = name;
    place->integer = name[0] == 'n' ? 2 : 1;
    parser_add_arg(parser, node, value);
    parser_add_arg(parser, node, place);
    parser_add_arg(parser, node, place);
    return node;
}
