/* sql_parser_primary.c - what operators work on: constants, columns, calls, CASE, parentheses.
 *
 * PostgreSQL's c_expr and func_expr, with the calls that have a syntax of their own: these become
 * plain calls or nodes here, so that nobody behind the parser knows how they were written. */
#include "mem.h"
#include "sql_parser_internal.h"

/* What running a query within another takes of the stack, in levels of a tree. */
enum { LEVELS_A_QUERY = 4 };

struct ast_expr *parser_subquery(struct parser *parser, enum ast_expr_kind kind, int position) {
    uint32_t tallest = parser->tallest;
    struct ast_expr *node = parser_node(parser, kind, position);
    parser->tallest = 1;
    parser_expect_self(parser, '(');
    node->query = parser_select(parser);
    parser_expect_self(parser, ')');
    node->depth = parser->tallest + LEVELS_A_QUERY;
    parser->tallest = tallest > node->depth ? tallest : node->depth;
    return parser_failed(parser) ? NULL : node;
}

struct ast_expr *parser_expr_or_query(struct parser *parser) {
    struct ast_expr *node = parser_expr(parser);
    if (parser_failed(parser) || node->kind != AST_SUBQUERY) return node;
    if (parser_at_self(parser, ')') || parser_at_self(parser, ',')) return node;
    node->query = parser_select_after(parser, node->query);
    if (parser->tallest >= node->depth) node->depth = parser->tallest + LEVELS_A_QUERY;
    return node;
}

/* ---- constants ------------------------------------------------------------------------------ */

static struct ast_expr *string_node(struct parser *parser) {
    const struct sql_token *token = parser_peek(parser, 0);
    if (token->kind != TOKEN_STRING) parser_syntax_error(parser);
    struct ast_expr *node = parser_node(parser, AST_STRING, token->position);
    node->text = token->value;
    parser_advance(parser);
    return node;
}

static struct ast_expr *constant(struct parser *parser) {
    const struct sql_token *token = parser_peek(parser, 0);
    if (token->kind == TOKEN_STRING) return string_node(parser);
    enum ast_expr_kind kind = token->kind == TOKEN_INTEGER ? AST_INTEGER : AST_NUMERIC;
    struct ast_expr *node = parser_node(parser, kind, token->position);
    node->text = token->value;
    node->integer = kind == AST_INTEGER ? token->integer : 0;
    parser_advance(parser);
    return node;
}

/* X'1f' becomes "bit" 'X1f', with the type at the position of the string. */
static struct ast_expr *bit_string(struct parser *parser) {
    const struct sql_token *token = parser_peek(parser, 0);
    struct ast_type type = {.name = "bit", .position = token->position};
    struct ast_expr *text = parser_node(parser, AST_STRING, token->position);
    text->text = slice_of_string(arena_printf(parser->arena, "%c%s", token->source.data[0],
                                              arena_string(parser->arena, token->value)));
    parser_advance(parser);
    struct ast_expr *node = parser_unary(parser, AST_CAST, type.position, text);
    if (node != NULL) node->type = arena_dup(parser->arena, &type, sizeof type);
    return node;
}

static struct ast_expr *param(struct parser *parser) {
    const struct sql_token *token = parser_peek(parser, 0);
    struct ast_expr *node = parser_node(parser, AST_PARAM, token->position);
    if (token->integer > SQL_PARAM_MAX) {
        parser_error(parser, token->position, SQLSTATE_UNDEFINED_PARAMETER,
                     "there is no parameter $%lld", (long long)token->integer);
        return NULL;
    }
    node->param_number = (uint32_t)token->integer;
    if (node->param_number > parser->param_count) parser->param_count = node->param_number;
    parser_advance(parser);
    return node;
}

static struct ast_expr *word(struct parser *parser, enum ast_expr_kind kind, bool truth) {
    struct ast_expr *node = parser_node(parser, kind, parser_position(parser));
    if (kind == AST_BOOLEAN) node->truth = truth;
    parser_advance(parser);
    return node;
}

/* type 'text': the string is a constant of that type. */
static struct ast_expr *typed_string(struct parser *parser, const struct ast_type *type) {
    struct ast_expr *text = string_node(parser);
    if (parser_failed(parser)) return NULL;
    if (strcmp(type->name, "interval") == 0 && type->modifier_count == 0) {
        struct ast_type *with_fields = arena_dup(parser->arena, type, sizeof(*type));
        parser_interval_fields(parser, with_fields);
        type = with_fields;
    }
    struct ast_expr *node = parser_unary(parser, AST_CAST, type->position, text);
    if (node != NULL) node->type = type;
    return node;
}

/* ---- calls ---------------------------------------------------------------------------------- */

static struct ast_expr *call_node(struct parser *parser, const char *name, int position) {
    struct ast_expr *node = parser_node(parser, AST_CALL, position);
    node->name = name;
    return node;
}

static void add_next(struct parser *parser, struct ast_expr *node) {
    parser_add_arg(parser, node, parser_expr(parser));
}

static void add_rest(struct parser *parser, struct ast_expr *node) {
    while (parser_accept_self(parser, ','))
        add_next(parser, node);
}

/* Of an aggregate, behind its arguments. */
static void call_order(struct parser *parser, struct ast_expr *node) {
    struct ast_window *over = ARENA_NEW(parser->arena, struct ast_window);
    parser_order(parser, &over->order, &over->order_count);
    for (size_t i = 0; i < over->order_count && !parser_failed(parser); i++)
        parser_account(parser, node, over->order[i].value);
    node->ordered = true;
    node->over = over;
}

/* WITHIN GROUP (ORDER BY ...) */
static void call_within(struct parser *parser, struct ast_expr *node) {
    parser_advance(parser);
    parser_expect(parser, KW_GROUP);
    parser_expect_self(parser, '(');
    parser_expect(parser, KW_ORDER);
    call_order(parser, node);
    parser_expect_self(parser, ')');
    node->within = true;
    for (size_t i = 0; !parser_failed(parser) && i < node->over->order_count; i++)
        parser_add_arg(parser, node, node->over->order[i].value);
}

/* WITHIN GROUP, FILTER (WHERE ...) and OVER, behind the closing parenthesis. */
static void call_suffix(struct parser *parser, struct ast_expr *node) {
    if (parser_at(parser, KW_WITHIN) && !node->ordered) call_within(parser, node);
    if (parser_at(parser, KW_FILTER) && parser_peek(parser, 1)->self == '(') {
        parser_advance(parser);
        parser_advance(parser);
        parser_expect(parser, KW_WHERE);
        struct ast_expr *filter = parser_expr(parser);
        parser_expect_self(parser, ')');
        if (parser_failed(parser)) return;
        node->filter = filter;
        parser_account(parser, node, filter);
    }
    if (!parser_at(parser, KW_OVER)) return;
    if (node->ordered) {
        parser_refuse(parser, node->position, "ORDER BY in an aggregate with OVER is");
    }
    parser_over(parser, node);
}

/* value, name => value, or name := value */
static struct ast_expr *call_argument(struct parser *parser) {
    const struct sql_token *next = parser_at_function_name(parser) ? parser_peek(parser, 1) : NULL;
    if (!next || next->kind != TOKEN_OTHER || !memchr(next->source.data, '=', next->source.len))
        return parser_expr(parser);
    struct ast_expr *named = parser_node(parser, AST_NAMED, parser_position(parser));
    named->name = parser_label(parser);
    parser_advance(parser);
    add_next(parser, named);
    return named;
}

bool parser_at_call(struct parser *parser, const char *schema) {
    if (parser_at_self(parser, '(')) return true;
    if (!schema || !parser_at_operator(parser, "#") || strcmp(schema, "pg_catalog") == 0 ||
        strcmp(schema, "information_schema") == 0)
        return false;
    const struct sql_token *slot = parser_peek(parser, 1);
    return slot->kind == TOKEN_INTEGER && slot->integer <= SQL_SLOTS_MAX &&
           parser_peek(parser, 2)->self == '(';
}

struct ast_expr *parser_call(struct parser *parser, const char *schema, const char *name,
                             int position) {
    struct ast_expr *node = call_node(parser, name, position);
    node->is_plain_call = true;
    node->schema = schema;
    if (parser_accept_operator(parser, "#")) {
        int64_t slot = parser_peek(parser, 0)->integer;
        node->slot = slot == 0 ? SQL_ANY_SLOT : (uint8_t)slot;
        parser_advance(parser);
    }
    parser_expect_self(parser, '(');
    if (parser_accept_operator(parser, "*")) {
        node->star = true;
    } else if (!parser_at_self(parser, ')')) {
        parser_refuse_if(parser, KW_VARIADIC, "VARIADIC is");
        node->distinct = parser_accept(parser, KW_DISTINCT);
        if (!node->distinct) (void)parser_accept(parser, KW_ALL);
        do {
            parser_add_arg(parser, node, call_argument(parser));
        } while (parser_accept_self(parser, ','));
        if (parser_accept(parser, KW_ORDER)) call_order(parser, node);
    }
    parser_expect_self(parser, ')');
    call_suffix(parser, node);
    return node;
}

/* COALESCE, GREATEST, LEAST, NULLIF, GROUPING. */
static struct ast_expr *conditional(struct parser *parser, enum ast_expr_kind kind) {
    struct ast_expr *node = parser_node(parser, kind, parser_position(parser));
    parser_advance(parser);
    parser_expect_self(parser, '(');
    add_next(parser, node);
    if (kind == AST_NULLIF) {
        parser_expect_self(parser, ',');
        add_next(parser, node);
    } else {
        add_rest(parser, node);
    }
    parser_expect_self(parser, ')');
    return node;
}

static struct ast_expr *cast(struct parser *parser) {
    int position = parser_position(parser);
    parser_advance(parser);
    parser_expect_self(parser, '(');
    struct ast_expr *arg = parser_expr(parser);
    parser_expect(parser, KW_AS);
    const struct ast_type *type = parser_type(parser);
    parser_expect_self(parser, ')');
    struct ast_expr *node = parser_unary(parser, AST_CAST, position, arg);
    if (node != NULL) node->type = type;
    return node;
}

/* A call whose arguments have words between them, up to its parenthesis. */
static struct ast_expr *open_call(struct parser *parser, const char *name) {
    struct ast_expr *node = call_node(parser, name, parser_position(parser));
    parser_advance(parser);
    parser_expect_self(parser, '(');
    return node;
}

/* position(needle IN text): the function takes the text first. */
static struct ast_expr *position_call(struct parser *parser) {
    struct ast_expr *node = open_call(parser, "position");
    struct ast_expr *needle = parser_restricted_expr(parser);
    parser_expect(parser, KW_IN);
    parser_add_arg(parser, node, parser_restricted_expr(parser));
    parser_add_arg(parser, node, needle);
    parser_expect_self(parser, ')');
    return node;
}

/* substring(text FROM start FOR length), substring(text SIMILAR pattern ESCAPE character),
 * substring(text, start, length). */
static struct ast_expr *substring_call(struct parser *parser) {
    struct ast_expr *node = open_call(parser, "substring");
    add_next(parser, node);
    if (parser_accept(parser, KW_FROM)) {
        add_next(parser, node);
        if (parser_accept(parser, KW_FOR)) add_next(parser, node);
    } else if (parser_accept(parser, KW_FOR)) {
        struct ast_expr *one = parser_node(parser, AST_INTEGER, parser_position(parser));
        one->integer = 1;
        one->text = SLICE_LITERAL("1");
        parser_add_arg(parser, node, one);
        add_next(parser, node);
    } else if (parser_accept(parser, KW_SIMILAR)) {
        add_next(parser, node);
        parser_expect(parser, KW_ESCAPE);
        add_next(parser, node);
    } else {
        node->is_plain_call = true;
        add_rest(parser, node);
    }
    parser_expect_self(parser, ')');
    return node;
}

/* overlay(text PLACING by FROM start [FOR length]) */
static struct ast_expr *overlay_call(struct parser *parser) {
    struct ast_expr *node = open_call(parser, "overlay");
    add_next(parser, node);
    if (parser_accept(parser, KW_PLACING)) {
        add_next(parser, node);
        parser_expect(parser, KW_FROM);
        add_next(parser, node);
        if (parser_accept(parser, KW_FOR)) add_next(parser, node);
    } else {
        node->is_plain_call = true;
        add_rest(parser, node);
    }
    parser_expect_self(parser, ')');
    return node;
}

/* trim([BOTH | LEADING | TRAILING] [characters] FROM text), trim(text, characters). */
static struct ast_expr *trim_call(struct parser *parser) {
    struct ast_expr *node = open_call(parser, "btrim");
    if (parser_accept(parser, KW_LEADING)) {
        node->name = "ltrim";
    } else if (parser_accept(parser, KW_TRAILING)) {
        node->name = "rtrim";
    } else {
        (void)parser_accept(parser, KW_BOTH);
    }
    struct ast_expr *characters = parser_at(parser, KW_FROM) ? NULL : parser_expr(parser);
    if (parser_accept(parser, KW_FROM)) add_next(parser, node);
    if (characters != NULL) parser_add_arg(parser, node, characters);
    add_rest(parser, node);
    parser_expect_self(parser, ')');
    return node;
}

/* CURRENT_USER and the like: calls without parentheses. */
static struct ast_expr *bare_call(struct parser *parser, const char *name) {
    struct ast_expr *node = call_node(parser, name, parser_position(parser));
    parser_advance(parser);
    return node;
}

/* Words that start an expression by a syntax of their own. NULL if this is not one. */
static struct ast_expr *special_call(struct parser *parser, enum sql_keyword keyword) {
    int position = parser_position(parser);
    switch (keyword) {
    case KW_COALESCE:
        return conditional(parser, AST_COALESCE);
    case KW_GREATEST:
        return conditional(parser, AST_GREATEST);
    case KW_LEAST:
        return conditional(parser, AST_LEAST);
    case KW_GROUPING:
        return conditional(parser, AST_GROUPING);
    case KW_NULLIF:
        return conditional(parser, AST_NULLIF);
    case KW_CAST:
    case KW_TREAT:
        return cast(parser);
    case KW_ARRAY:
        return parser_array(parser);
    case KW_EXISTS:
        parser_advance(parser);
        return parser_subquery(parser, AST_EXISTS, position);
    case KW_POSITION:
        return position_call(parser);
    case KW_SUBSTRING:
        return substring_call(parser);
    case KW_OVERLAY:
        return overlay_call(parser);
    case KW_TRIM:
        return trim_call(parser);
    case KW_EXTRACT:
        return parser_extract(parser);
    case KW_CURRENT_DATE:
    case KW_CURRENT_TIMESTAMP:
    case KW_LOCALTIME:
    case KW_LOCALTIMESTAMP:
        return parser_now(parser, keyword);
    case KW_CURRENT_USER:
    case KW_CURRENT_ROLE:
        return bare_call(parser, "current_user");
    case KW_USER:
    case KW_SESSION_USER:
    case KW_CURRENT_CATALOG:
        return bare_call(parser, sql_keyword_spelling(keyword));
    default:
        return NULL;
    }
}

/* Expressions that PostgreSQL has and we have not. */
static void refuse_special(struct parser *parser) {
    static const struct parser_refusal refused[] = {
        {KW_NORMALIZE, "NORMALIZE is"}, {KW_CURRENT_TIME, "CURRENT_TIME is"},
        {KW_XMLCONCAT, "XML is"},       {KW_XMLELEMENT, "XML is"},
        {KW_XMLEXISTS, "XML is"},       {KW_XMLFOREST, "XML is"},
        {KW_XMLPARSE, "XML is"},        {KW_XMLPI, "XML is"},
        {KW_XMLROOT, "XML is"},         {KW_XMLSERIALIZE, "XML is"},
    };
    parser_refuse_any(parser, refused, ARRAY_LEN(refused));
}

/* ---- names ---------------------------------------------------------------------------------- */

/* a, a.b, a.b.c, a.*, f(...), a.f(...), t 'text': all start with a name. */
static struct ast_expr *name_expr(struct parser *parser) {
    int position = parser_position(parser);
    const char *names[3] = {NULL, NULL, NULL};
    size_t count = 0;
    bool star = false;
    bool function = parser_at_function_name(parser);
    bool column = parser_at_name(parser);
    names[count++] = parser_label(parser);
    while (!star && parser_accept_self(parser, '.')) {
        column = function = true;
        if (parser_accept_operator(parser, "*")) {
            star = true;
        } else if (count < ARRAY_LEN(names)) {
            names[count++] = parser_label(parser);
        } else {
            parser_refuse(parser, position, "cross-database references are");
        }
    }
    const char *name = names[count - 1];
    const char *qualifier = count > 1 ? names[count - 2] : NULL;
    if (!star && function && parser_at_call(parser, qualifier)) {
        return parser_call(parser, qualifier, name, position);
    }
    if (!column) parser_syntax_error(parser);
    struct ast_expr *node = parser_node(parser, star ? AST_STAR : AST_COLUMN, position);
    node->name = star ? NULL : name;
    node->table = star ? name : qualifier;
    node->schema = star ? qualifier : count > 2 ? names[0] : NULL;
    return node;
}

/* What looked like a call was a type with modifiers: timestamptz(3) '2000-01-01'. */
static struct ast_expr *typed_by_call(struct parser *parser, const struct ast_expr *call) {
    struct ast_type *type = ARENA_NEW(parser->arena, struct ast_type);
    int64_t *values = ARENA_ARRAY(parser->arena, int64_t, call->args.count + 1);
    *type = (struct ast_type){.schema = call->schema,
                              .name = call->name,
                              .modifiers = values,
                              .modifier_count = call->args.count,
                              .position = call->position};
    for (size_t i = 0; i < call->args.count; i++) {
        if (call->args.items[i]->kind != AST_INTEGER) parser_syntax_error(parser);
        values[i] = call->args.items[i]->integer;
    }
    return parser_failed(parser) ? NULL : typed_string(parser, type);
}

/* `name 'text'` and `name(3) 'text'` are typed constants. */
static struct ast_expr *name_or_typed_string(struct parser *parser) {
    if (parser_at_function_name(parser) && parser_peek(parser, 1)->kind == TOKEN_STRING) {
        const struct ast_type *type = parser_type(parser);
        return parser_failed(parser) ? NULL : typed_string(parser, type);
    }
    struct ast_expr *node = name_expr(parser);
    bool typed = parser_peek(parser, 0)->kind == TOKEN_STRING && node != NULL;
    if (typed && node->kind == AST_COLUMN && !node->schema) { /* schema.type 'text' */
        node->schema = node->table;
        return typed_by_call(parser, node);
    }
    return typed && node->kind == AST_CALL ? typed_by_call(parser, node) : node;
}

/* ---- the rest ------------------------------------------------------------------------------- */

static struct ast_expr *case_expr(struct parser *parser) {
    struct ast_expr *node = parser_node(parser, AST_CASE, parser_position(parser));
    parser_advance(parser);
    if (!parser_at(parser, KW_WHEN)) {
        node->operand = parser_expr(parser);
        parser_account(parser, node, node->operand);
    }
    if (!parser_at(parser, KW_WHEN)) parser_syntax_error(parser);
    while (parser_accept(parser, KW_WHEN)) {
        add_next(parser, node);
        parser_expect(parser, KW_THEN);
        add_next(parser, node);
    }
    if (parser_accept(parser, KW_ELSE)) {
        node->else_result = parser_expr(parser);
        parser_account(parser, node, node->else_result);
    }
    parser_expect(parser, KW_END);
    return node;
}

/* What follows the first value of (a, b) or ROW(a, b). */
static struct ast_expr *row_rest(struct parser *parser, struct ast_expr *first, int position) {
    struct ast_expr *row = parser_node(parser, AST_ROW, position);
    parser_add_arg(parser, row, first);
    add_rest(parser, row);
    return row;
}

static struct ast_expr *parenthesised(struct parser *parser) {
    int position = parser_position(parser);
    if (parser_at_select(parser, 1)) return parser_subquery(parser, AST_SUBQUERY, position);
    parser_advance(parser);
    struct ast_expr *inner = parser_expr_or_query(parser);
    if (parser_at_self(parser, ',')) inner = row_rest(parser, inner, position);
    parser_expect_self(parser, ')');
    return parser_at_self(parser, '.') ? parser_field(parser, inner) : inner;
}

static struct ast_expr *row_constructor(struct parser *parser) {
    int position = parser_position(parser);
    parser_advance(parser);
    parser_expect_self(parser, '(');
    if (parser_at_self(parser, ')')) parser_refuse(parser, position, "empty row expressions are");
    struct ast_expr *row = row_rest(parser, parser_expr(parser), position);
    parser_expect_self(parser, ')');
    return row;
}

static struct ast_expr *keyword_expr(struct parser *parser, enum sql_keyword keyword) {
    switch (keyword) {
    case KW_NULL:
        return word(parser, AST_NULL, false);
    case KW_TRUE:
        return word(parser, AST_BOOLEAN, true);
    case KW_FALSE:
        return word(parser, AST_BOOLEAN, false);
    case KW_DEFAULT:
        return word(parser, AST_DEFAULT, false);
    case KW_CASE:
        return case_expr(parser);
    default:
        break;
    }
    enum sql_keyword_class class = sql_keyword_class(keyword);
    bool call_follows = parser_peek(parser, 1)->self == '(';
    if (keyword == KW_ROW && call_follows) return row_constructor(parser);
    if (class == SQL_KEYWORD_RESERVED || call_follows) {
        struct ast_expr *node = special_call(parser, keyword);
        if (node != NULL) return node;
        refuse_special(parser);
    }
    if (keyword == KW_CURRENT_SCHEMA && !call_follows) return bare_call(parser, "current_schema");
    if (class == SQL_KEYWORD_RESERVED) {
        parser_syntax_error(parser);
        return NULL;
    }
    if (parser_at_type_keyword(parser) && parser_peek(parser, 1)->self != '.') {
        /* INTEGER '1'; but also a column named "time", which is no reserved word. */
        bool literal = call_follows || parser_peek(parser, 1)->kind == TOKEN_STRING ||
                       keyword == KW_DOUBLE || parser_at_ahead(parser, 1, KW_VARYING);
        if (keyword == KW_DOUBLE) literal = parser_at_ahead(parser, 1, KW_PRECISION);
        bool zone_follows =
            (parser_at_ahead(parser, 1, KW_WITH) || parser_at_ahead(parser, 1, KW_WITHOUT)) &&
            parser_at_ahead(parser, 2, KW_TIME);
        if (literal || zone_follows) {
            const struct ast_type *type = parser_type(parser);
            return parser_failed(parser) ? NULL : typed_string(parser, type);
        }
    }
    return name_or_typed_string(parser);
}

struct ast_expr *parser_primary(struct parser *parser) {
    const struct sql_token *token = parser_peek(parser, 0);
    switch (token->kind) {
    case TOKEN_INTEGER:
    case TOKEN_NUMERIC:
    case TOKEN_STRING:
        return constant(parser);
    case TOKEN_BITS:
        return bit_string(parser);
    case TOKEN_PARAM:
        return param(parser);
    case TOKEN_IDENTIFIER:
        return name_or_typed_string(parser);
    case TOKEN_KEYWORD:
        return keyword_expr(parser, token->keyword);
    case TOKEN_SELF:
        if (token->self == '(') return parenthesised(parser);
        break;
    default:
        break;
    }
    parser_syntax_error(parser);
    return NULL;
}
