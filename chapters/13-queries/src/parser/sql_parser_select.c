/* sql_parser_select.c - SELECT: targets, FROM, grouping. What stands around it is in
 * sql_parser_query.c. sql_parser_clauses.c puts these parts together.
 *
 * Nesting (subqueries in FROM, parentheses around joins and around whole queries) counts toward the
 * same bound as expressions do. */
#include "mem.h"
#include "sql_parser_internal.h"

static struct ast_from *joins_after(struct parser *parser, struct ast_from *left);

/* ---- targets -------------------------------------------------------------------------------- */

/* AS label; or, without AS, a name that cannot be taken for something else. */
void parser_alias(struct parser *parser, struct ast_target *target) {
    const struct sql_token *token = parser_peek(parser, 0);
    bool is_bare = token->kind == TOKEN_IDENTIFIER ||
                   (token->kind == TOKEN_KEYWORD && sql_keyword_is_bare_label(token->keyword));
    target->alias_position = token->position;
    target->name = is_bare || parser_accept(parser, KW_AS) ? parser_label(parser) : NULL;
}

/* ---- FROM ----------------------------------------------------------------------------------- */

static struct ast_from *from_node(struct parser *parser, enum ast_from_kind kind) {
    struct ast_from *node = ARENA_NEW(parser->arena, struct ast_from);
    node->kind = kind;
    node->position = parser_position(parser);
    node->depth = 1;
    return node;
}

/* (a int, b text) */
static void column_definitions(struct parser *parser, struct ast_from *node) {
    struct ast_names *names = &node->alias_columns;
    parser_expect_self(parser, '(');
    do {
        size_t i = names->count++;
        names->items = parser_grow(parser, names->items, i, sizeof(*names->items));
        names->positions = parser_grow(parser, names->positions, i, sizeof(*names->positions));
        node->alias_types = parser_grow(parser, node->alias_types, i, sizeof(*node->alias_types));
        names->positions[i] = parser_position(parser);
        names->items[i] = parser_name(parser);
        node->alias_types[i] = parser_type(parser);
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
}

/* [AS] alias [(columns)] */
static void from_alias(struct parser *parser, struct ast_from *node) {
    if (parser_at_as_of(parser)) return;
    bool as = parser_accept(parser, KW_AS);
    if (!as && !parser_at_name(parser)) return;
    bool function = node->kind == AST_FROM_FUNCTION;
    if (!function || !parser_at_self(parser, '(')) node->alias = parser_name(parser);
    if (function && parser_at_self(parser, '(') && parser_peek(parser, 2)->name != NULL) {
        column_definitions(parser, node);
        return;
    }
    if (node->alias == NULL) parser_syntax_error(parser);
    if (parser_at_self(parser, '(')) node->alias_columns = parser_name_list(parser);
}

/* SELECT * FROM node */
static struct ast_select *select_all(struct parser *parser, struct ast_from *node) {
    struct ast_select *select = ARENA_NEW(parser->arena, struct ast_select);
    select->position = node->position;
    select->from = ARENA_ARRAY(parser->arena, struct ast_from *, 1);
    select->from[0] = node;
    select->from_count = 1;
    select->targets = ARENA_NEW(parser->arena, struct ast_target);
    select->targets[0].value = parser_node(parser, AST_STAR, node->position);
    select->target_count = 1;
    return select;
}

static void function_alias(struct parser *parser, struct ast_from *node) {
    if (parser_at(parser, KW_WITH) && parser_at_ahead(parser, 1, KW_ORDINALITY)) {
        parser_advance(parser);
        parser_advance(parser);
        node->ordinality = true;
    }
    node->alias_position = parser_position(parser);
    from_alias(parser, node);
}

/* unnest(a, b) stands for ROWS FROM (unnest(a), unnest(b)). */
static void add_calls(struct parser *parser, struct ast_from *node, struct ast_expr *call) {
    bool several = !parser_failed(parser) && call->kind == AST_CALL && call->args.count > 1 &&
                   strcmp(call->name, "unnest") == 0 &&
                   (!call->schema || strcmp(call->schema, "pg_catalog") == 0);
    for (size_t i = 0; several && i < call->args.count; i++) {
        struct ast_expr *one = arena_dup(parser->arena, call, sizeof(*call));
        one->args = (struct ast_exprs){&call->args.items[i], 1};
        parser_append(parser, &node->calls, one);
    }
    if (!several) parser_append(parser, &node->calls, call);
}

static struct ast_from *from_function(struct parser *parser, struct ast_from *node,
                                      struct ast_expr *call) {
    node->kind = AST_FROM_FUNCTION;
    add_calls(parser, node, call);
    function_alias(parser, node);
    return node;
}

/* ROWS FROM (f(...), g(...)) */
static struct ast_from *rows_from(struct parser *parser) {
    struct ast_from *node = from_node(parser, AST_FROM_FUNCTION);
    parser_advance(parser);
    parser_advance(parser);
    parser_expect_self(parser, '(');
    node->calls = parser_expr_list(parser);
    parser_expect_self(parser, ')');
    function_alias(parser, node);
    return node;
}

static struct ast_from *from_table(struct parser *parser) {
    struct ast_from *node = from_node(parser, AST_FROM_TABLE);
    bool word = parser_peek(parser, 0)->kind == TOKEN_KEYWORD && !parser_at(parser, KW_ONLY) &&
                !parser_at_name(parser);
    if (word && !parser_failed(parser)) { /* current_user, coalesce(...) */
        return from_function(parser, node, parser_primary(parser));
    }
    (void)parser_accept(parser, KW_ONLY);
    node->relation = parser_relation(parser);
    if (parser_at_call(parser, node->relation.schema)) {
        return from_function(parser, node,
                             parser_call(parser, node->relation.schema, node->relation.name,
                                         node->relation.position));
    }
    (void)parser_accept_operator(parser, "*");
    from_alias(parser, node);
    parser_refuse_if(parser, KW_TABLESAMPLE, "TABLESAMPLE is");
    return node;
}

/* Behind the parentheses: the alias, which a query must have. */
static struct ast_from *from_subquery(struct parser *parser, struct ast_select *query,
                                      int position) {
    struct ast_from *node = from_node(parser, AST_FROM_SUBQUERY);
    node->position = position;
    node->subquery = query;
    from_alias(parser, node);
    if (!parser_failed(parser) && node->alias == NULL) {
        bool values = query->rows != NULL;
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR, "%s in FROM must have an alias",
                     values ? "VALUES" : "subquery");
        sql_error_hint(parser->error, "For example, FROM (%s ...) [AS] foo.",
                       values ? "VALUES" : "SELECT");
    }
    return node;
}

static bool at_alias(struct parser *parser) {
    return (parser_at(parser, KW_AS) && !parser_at_as_of(parser)) || parser_at_name(parser);
}

/* What stands in parentheses: a join, or a query (then *query, and NULL). Only what follows the
 * inner ones of ((SELECT ...) ...) tells. (a JOIN b ...) AS j hides a and b: it is
 * (SELECT * FROM a JOIN b ...) AS j. */
static struct ast_from *parenthesised(struct parser *parser, struct ast_select **query) {
    struct ast_from *item = NULL;
    int position = parser_position(parser);
    parser_enter(parser);
    parser_expect_self(parser, '(');
    *query = NULL;
    if (parser_at_select(parser, 0)) {
        *query = parser_select(parser);
    } else if (parser_at_self(parser, '(')) {
        int inner = parser_position(parser);
        item = parenthesised(parser, query);
        if (*query != NULL && !at_alias(parser)) {
            *query = parser_select_after(parser, *query);
        } else {
            if (*query != NULL) item = from_subquery(parser, *query, inner);
            *query = NULL;
            if (!parser_failed(parser)) item = joins_after(parser, item);
        }
    } else {
        item = parser_from_item(parser);
    }
    bool table = item != NULL && item->kind == AST_FROM_TABLE;
    if (table && !parser_failed(parser)) parser_syntax_error(parser);
    parser_expect_self(parser, ')');
    parser_leave(parser);
    if (*query != NULL || parser_failed(parser) || !at_alias(parser)) return item;
    struct ast_select *join = select_all(parser, item);
    join->is_join = true;
    return from_subquery(parser, join, position);
}

static struct ast_from *from_primary(struct parser *parser) {
    int position = parser_position(parser);
    struct ast_select *query = NULL;
    bool lateral = parser_accept(parser, KW_LATERAL);
    if (parser_at(parser, KW_ROWS) && parser_at_ahead(parser, 1, KW_FROM)) return rows_from(parser);
    struct ast_from *item = NULL;
    if (parser_at_self(parser, '(')) {
        item = parenthesised(parser, &query);
        if (query != NULL) item = from_subquery(parser, query, position);
    } else {
        item = from_table(parser);
    }
    if (parser_failed(parser)) return item;
    item->lateral = lateral;
    bool query_or_function = query != NULL || item->kind == AST_FROM_FUNCTION;
    if (lateral && !query_or_function) parser_syntax_error(parser);
    return item;
}

/* [INNER | LEFT | RIGHT | FULL] [OUTER] JOIN: which. False if no join starts here. */
static bool join_kind(struct parser *parser, enum ast_join *kind) {
    *kind = AST_JOIN_INNER;
    if (parser_accept(parser, KW_LEFT))
        *kind = AST_JOIN_LEFT;
    else if (parser_accept(parser, KW_RIGHT))
        *kind = AST_JOIN_RIGHT;
    else if (parser_accept(parser, KW_FULL))
        *kind = AST_JOIN_FULL;
    else if (!parser_accept(parser, KW_INNER) && !parser_at(parser, KW_JOIN))
        return false;
    if (*kind != AST_JOIN_INNER) (void)parser_accept(parser, KW_OUTER);
    parser_expect(parser, KW_JOIN);
    return true;
}

static void join_condition(struct parser *parser, struct ast_from *join) {
    if (parser_accept(parser, KW_ON)) {
        join->on = parser_expr(parser);
    } else {
        parser_expect(parser, KW_USING);
        join->using_columns = parser_name_list(parser);
        if (!parser_at_as_of(parser)) parser_refuse_if(parser, KW_AS, "an alias for JOIN USING is");
    }
}

static void join_account(struct parser *parser, struct ast_from *join) {
    if (parser_failed(parser)) return;
    uint32_t deeper =
        join->left->depth > join->right->depth ? join->left->depth : join->right->depth;
    join->depth = deeper + 1;
    if (join->depth > SQL_DEPTH_MAX) {
        parser_error(parser, 0, SQLSTATE_STATEMENT_TOO_COMPLEX, "stack depth limit exceeded");
        sql_error_hint(parser->error, "At most %d tables may be joined.", SQL_DEPTH_MAX);
    }
}

/* The joins that follow a table. A join that still waits for its condition takes those that come
 * before it for its right side: a JOIN b JOIN c ON y ON x. */
static struct ast_from *joins_after(struct parser *parser, struct ast_from *left) {
    while (!parser_failed(parser)) {
        enum ast_join kind = AST_JOIN_INNER;
        bool cross = parser_accept(parser, KW_CROSS);
        bool natural = !cross && parser_accept(parser, KW_NATURAL);
        if (cross) {
            parser_expect(parser, KW_JOIN);
        } else if (!join_kind(parser, &kind)) {
            if (natural) parser_syntax_error(parser);
            break;
        }
        struct ast_from *join = from_node(parser, AST_FROM_JOIN);
        join->join = kind;
        join->natural = natural;
        join->left = left;
        join->right = from_primary(parser);
        if (!cross && !natural) {
            parser_enter(parser);
            join->right = joins_after(parser, join->right);
            parser_leave(parser);
            join_condition(parser, join);
        }
        join_account(parser, join);
        left = join;
    }
    return left;
}

struct ast_from *parser_from_item(struct parser *parser) {
    parser_enter(parser);
    struct ast_from *item = joins_after(parser, from_primary(parser));
    parser_leave(parser);
    return item;
}

/* ---- the clauses --------------------------------------------------------------------------- */

static struct ast_expr *group_item(struct parser *parser) {
    int position = parser_position(parser);
    bool list_follows = parser_peek(parser, 1)->self == '(';
    enum ast_expr_kind kind = AST_ROW;
    if (list_follows && parser_accept(parser, KW_ROLLUP)) {
        kind = AST_ROLLUP;
    } else if (list_follows && parser_accept(parser, KW_CUBE)) {
        kind = AST_CUBE;
    } else if (parser_at_ahead(parser, 1, KW_SETS) && parser_accept(parser, KW_GROUPING)) {
        parser_advance(parser);
        kind = AST_GROUPING_SETS;
    } else if (!parser_at_self(parser, '(') || parser_peek(parser, 1)->self != ')') {
        return parser_expr(parser);
    }
    struct ast_expr *node = parser_node(parser, kind, position);
    parser_enter(parser);
    parser_expect_self(parser, '(');
    for (bool more = kind != AST_ROW; more; more = parser_accept_self(parser, ','))
        parser_add_arg(parser, node,
                       kind == AST_GROUPING_SETS ? group_item(parser) : parser_expr(parser));
    parser_expect_self(parser, ')');
    parser_leave(parser);
    return node;
}

void parser_group_keys(struct parser *parser, struct ast_select *select) {
    parser_refuse_if(parser, KW_DISTINCT, "GROUP BY DISTINCT is");
    do {
        parser_append(parser, &select->group_by, group_item(parser));
    } while (parser_accept_self(parser, ','));
}

/* Is there a target list? It may be left out: SELECT FROM t. */
bool parser_at_targets(struct parser *parser) {
    const struct sql_token *token = parser_peek(parser, 0);
    if (token->kind == TOKEN_END) return false;
    if (token->kind == TOKEN_SELF) return token->self == '(';
    if (token->kind != TOKEN_KEYWORD) return true;
    switch (token->keyword) {
    case KW_FROM:
    case KW_WHERE:
    case KW_GROUP:
    case KW_HAVING:
    case KW_ORDER:
    case KW_LIMIT:
    case KW_OFFSET:
    case KW_FETCH:
    case KW_FOR:
    case KW_WINDOW:
    case KW_UNION:
    case KW_INTERSECT:
    case KW_EXCEPT:
    case KW_INTO:
        return false;
    default:
        return true;
    }
}

/* TABLE t */
struct ast_select *parser_table_command(struct parser *parser) {
    struct ast_from *node = from_node(parser, AST_FROM_TABLE);
    parser_expect(parser, KW_TABLE);
    node->relation = parser_relation(parser);
    struct ast_select *select = select_all(parser, node);
    select->targets[0].value->name = "TABLE"; /* the word that stands for the `*` */
    return select;
}
