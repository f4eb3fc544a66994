/* sql_parser_query.c - queries as wholes: what stands before, between and behind SELECTs.
 *
 * WITH names queries; UNION, INTERSECT and EXCEPT combine them; ORDER BY and LIMIT count for all
 * that was combined. Parentheses may stand around any of it. */
#include "mem.h"
#include "sql_parser_internal.h"

/* ---- order and limits ------------------------------------------------------------------------ */

void parser_direction(struct parser *parser, struct ast_order *order) {
    if (order->op != NULL) {
        order->descending = strchr(order->op, '>') != NULL;
    } else if (parser_accept(parser, KW_DESC)) {
        order->descending = true;
    } else {
        (void)parser_accept(parser, KW_ASC);
    }
    if (!parser_accept(parser, KW_NULLS)) return;
    if (parser_accept(parser, KW_FIRST)) {
        order->nulls = AST_NULLS_FIRST;
    } else {
        parser_expect(parser, KW_LAST);
        order->nulls = AST_NULLS_LAST;
    }
}

void parser_order(struct parser *parser, struct ast_order **items, size_t *count) {
    parser_expect(parser, KW_BY);
    do {
        struct ast_order item = {.value = parser_expr(parser)};
        if (parser_accept(parser, KW_USING)) {
            const struct sql_token *token = parser_peek(parser, 0);
            item.op = token->name;
            item.op_position = token->position;
            if (token->kind == TOKEN_IDENTIFIER && strcmp(token->name, "operator") == 0)
                parser_refuse(parser, token->position, "ORDER BY USING OPERATOR is");
            if (token->kind != TOKEN_OPERATOR) parser_syntax_error(parser);
            parser_advance(parser);
        }
        parser_direction(parser, &item);
        *items = parser_grow(parser, *items, *count, sizeof(item));
        (*items)[(*count)++] = item;
    } while (parser_accept_self(parser, ','));
}

/* One clause of a kind: a second one at the same level is a syntax error, one behind a query in
 * parentheses that has its own is an error of its own. */
static void once(struct parser *parser, bool *seen_here, const struct ast_expr *seen,
                 const char *what) {
    if (*seen_here) parser_syntax_error(parser);
    *seen_here = true;
    if (seen == NULL) return;
    parser_error(parser, parser_position(parser), SQLSTATE_SYNTAX_ERROR,
                 "multiple %s clauses not allowed", what);
}

/* FETCH FIRST [n] ROWS ONLY, the standard's LIMIT. */
static struct ast_expr *fetch_clause(struct parser *parser, bool *ties) {
    int position = parser_position(parser);
    if (!parser_accept(parser, KW_FIRST)) parser_expect(parser, KW_NEXT);
    struct ast_expr *count = NULL;
    if (parser_at(parser, KW_ROW) || parser_at(parser, KW_ROWS)) {
        count = parser_node(parser, AST_INTEGER, position);
        count->integer = 1;
        count->text = SLICE_LITERAL("1");
    } else if (parser_at_operator(parser, "+") || parser_at_operator(parser, "-")) {
        count = parser_restricted_expr(parser);
    } else {
        count = parser_primary(parser);
    }
    if (!parser_accept(parser, KW_ROW)) parser_expect(parser, KW_ROWS);
    *ties = parser_accept(parser, KW_WITH);
    parser_expect(parser, *ties ? KW_TIES : KW_ONLY);
    return count;
}

static void limit_clause(struct parser *parser, struct ast_select *select) {
    int position = parser_position(parser);
    parser_advance(parser);
    if (parser_accept(parser, KW_ALL)) return;
    select->limit = parser_expr(parser);
    if (parser_at_self(parser, ',')) {
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR, "LIMIT #,# syntax is not supported");
        sql_error_hint(parser->error, "Use separate LIMIT and OFFSET clauses.");
    }
}

/* LIMIT and OFFSET in either order. */
static void limit_clauses(struct parser *parser, struct ast_select *select) {
    bool limit_here = false;
    bool offset_here = false;
    while (!parser_failed(parser)) {
        if (parser_at(parser, KW_LIMIT)) {
            once(parser, &limit_here, select->limit, "LIMIT");
            limit_clause(parser, select);
        } else if (parser_at(parser, KW_FETCH)) {
            once(parser, &limit_here, select->limit, "LIMIT");
            parser_advance(parser);
            select->limit = fetch_clause(parser, &select->ties);
        } else if (parser_at(parser, KW_OFFSET)) {
            once(parser, &offset_here, select->offset, "OFFSET");
            parser_advance(parser);
            select->offset = parser_expr(parser);
            if (!parser_accept(parser, KW_ROW)) (void)parser_accept(parser, KW_ROWS);
        } else {
            return;
        }
    }
}

/* ---- locks ----------------------------------------------------------------------------------- */

static enum ast_lock_strength lock_strength(struct parser *parser) {
    bool key = parser_accept(parser, KW_KEY);
    if (key || parser_at(parser, KW_SHARE)) {
        parser_expect(parser, KW_SHARE);
        return key ? AST_KEY_SHARE : AST_SHARE;
    }
    bool no_key = parser_accept(parser, KW_NO);
    if (no_key) parser_expect(parser, KW_KEY);
    parser_expect(parser, KW_UPDATE);
    return no_key ? AST_NO_KEY_UPDATE : AST_UPDATE_LOCK;
}

/* FOR UPDATE OF a, b SKIP LOCKED; several for several tables. False: there is none. */
static bool locking_clauses(struct parser *parser, struct ast_select *select) {
    if (parser_at(parser, KW_FOR) && parser_at_ahead(parser, 1, KW_READ)) {
        parser_advance(parser);
        parser_advance(parser);
        parser_expect(parser, KW_ONLY);
        return true;
    }
    while (parser_accept(parser, KW_FOR)) {
        struct ast_lock lock = {.strength = lock_strength(parser)};
        if (parser_accept(parser, KW_OF)) lock.of = parser_names(parser);
        if (parser_accept(parser, KW_NOWAIT)) lock.wait = AST_LOCK_NOWAIT;
        if (parser_accept(parser, KW_SKIP)) {
            parser_expect(parser, KW_LOCKED);
            lock.wait = AST_LOCK_SKIP;
        }
        select->locks = parser_grow(parser, select->locks, select->lock_count, sizeof(lock));
        select->locks[select->lock_count++] = lock;
    }
    return select->lock_count > 0;
}

/* ---- one query ------------------------------------------------------------------------------ */

bool parser_at_select(struct parser *parser, uint32_t n) {
    const struct sql_token *token = parser_peek(parser, n);
    if (token->kind != TOKEN_KEYWORD) return false;
    return token->keyword == KW_SELECT || token->keyword == KW_VALUES ||
           token->keyword == KW_WITH || token->keyword == KW_TABLE;
}

static void values_clause(struct parser *parser, struct ast_select *select) {
    do {
        struct ast_exprs row = {0};
        parser_expect_self(parser, '(');
        row = parser_expr_list(parser);
        parser_expect_self(parser, ')');
        select->rows = parser_grow(parser, select->rows, select->row_count, sizeof(row));
        select->rows[select->row_count++] = row;
    } while (parser_accept_self(parser, ','));
}

/* [ALL | DISTINCT [ON (expressions)]] */
static void distinct_clause(struct parser *parser, struct ast_select *select) {
    select->distinct = parser_accept(parser, KW_DISTINCT);
    if (!select->distinct) {
        (void)parser_accept(parser, KW_ALL);
        return;
    }
    if (parser_accept(parser, KW_ON)) {
        parser_expect_self(parser, '(');
        select->distinct_on = parser_expr_list(parser);
        parser_expect_self(parser, ')');
    }
    if (!parser_at_targets(parser)) parser_syntax_error(parser);
}

/* SELECT, VALUES, TABLE, or anything in parentheses. */
static struct ast_select *operand(struct parser *parser) {
    struct ast_select *select = NULL;
    int position = parser_position(parser);
    if (parser_accept_self(parser, '(')) {
        if (!parser_at_self(parser, '(') && !parser_at_select(parser, 0)) {
            parser_syntax_error(parser);
        }
        if (!parser_failed(parser)) select = parser_select(parser);
        parser_expect_self(parser, ')');
        if (select != NULL) return select;
    }
    select = ARENA_NEW(parser->arena, struct ast_select);
    select->position = position;
    if (parser_accept(parser, KW_SELECT)) {
        distinct_clause(parser, select);
        parser_select_clauses(parser, select);
        if (parser_accept(parser, KW_WINDOW)) parser_windows(parser, select);
    } else if (parser_accept(parser, KW_VALUES)) {
        values_clause(parser, select);
    } else if (parser_at(parser, KW_TABLE)) {
        select = parser_table_command(parser);
    } else {
        parser_syntax_error(parser);
    }
    return select;
}

/* ---- set operations -------------------------------------------------------------------------- */

static void add_operand(struct parser *parser, struct ast_select *set, struct ast_select *query) {
    set->operands =
        parser_grow(parser, set->operands, set->operand_count, sizeof(struct ast_select *));
    set->operands[set->operand_count++] = query;
    if (set->depth <= query->depth) set->depth = query->depth + 1;
    if (set->depth <= SQL_DEPTH_MAX) return;
    parser_error(parser, 0, SQLSTATE_STATEMENT_TOO_COMPLEX, "stack depth limit exceeded");
}

/* A chain of one operation is one node, however long. */
static struct ast_select *combine(struct parser *parser, struct ast_select *left, enum ast_set kind,
                                  bool all, struct ast_select *right) {
    bool bare = left->with == NULL && left->order_count == 0 && left->limit == NULL &&
                left->offset == NULL && left->lock_count == 0;
    struct ast_select *set = left;
    if (left->set != kind || left->all != all || !bare) {
        set = ARENA_NEW(parser->arena, struct ast_select);
        set->position = left->position;
        set->set = kind;
        set->all = all;
        add_operand(parser, set, left);
    }
    add_operand(parser, set, right);
    return set;
}

/* The operations behind `left`: INTERSECT if `tight`, which goes before UNION and EXCEPT. */
static struct ast_select *set_chain(struct parser *parser, struct ast_select *left, bool tight) {
    while (!parser_failed(parser)) {
        enum ast_set kind = AST_SET_NONE;
        if (tight && parser_accept(parser, KW_INTERSECT)) kind = AST_INTERSECT;
        if (!tight && parser_accept(parser, KW_UNION)) kind = AST_UNION;
        if (!tight && kind == AST_SET_NONE && parser_accept(parser, KW_EXCEPT)) kind = AST_EXCEPT;
        if (kind == AST_SET_NONE) break;
        bool all = parser_accept(parser, KW_ALL);
        if (!all) (void)parser_accept(parser, KW_DISTINCT);
        struct ast_select *right = operand(parser);
        if (!tight) right = set_chain(parser, right, true);
        if (!parser_failed(parser)) left = combine(parser, left, kind, all, right);
    }
    return left;
}

struct ast_select *parser_select_after(struct parser *parser, struct ast_select *first) {
    struct ast_select *select = set_chain(parser, set_chain(parser, first, true), false);
    int order = parser_position(parser);
    if (parser_accept(parser, KW_ORDER)) {
        if (select->order_count > 0) {
            parser_error(parser, order, SQLSTATE_SYNTAX_ERROR,
                         "multiple ORDER BY clauses not allowed");
        }
        parser_order(parser, &select->order_by, &select->order_count);
    }
    limit_clauses(parser, select);
    if (locking_clauses(parser, select)) limit_clauses(parser, select);
    return select;
}

/* ---- WITH ------------------------------------------------------------------------------------ */

bool parser_at_write(struct parser *parser) {
    return parser_at(parser, KW_INSERT) || parser_at(parser, KW_UPDATE) ||
           parser_at(parser, KW_DELETE);
}

static void with_body(struct parser *parser, struct ast_with_item *item) {
    parser_enter(parser);
    const struct ast_with *with = parser_with(parser);
    if (parser_at_write(parser))
        item->write = parser_write(parser, with);
    else
        item->query = parser_select_with(parser, with);
    parser_leave(parser);
}

static struct ast_with_item with_item(struct parser *parser, bool recursive) {
    struct ast_with_item item = {.position = parser_position(parser), .recursive = recursive};
    item.name = parser_name(parser);
    if (parser_at_self(parser, '(')) item.columns = parser_name_list(parser);
    parser_expect(parser, KW_AS);
    bool negated = parser_accept(parser, KW_NOT);
    bool said = negated || parser_at(parser, KW_MATERIALIZED);
    if (said) parser_expect(parser, KW_MATERIALIZED);
    item.materialized = said && !negated;
    parser_expect_self(parser, '(');
    with_body(parser, &item);
    parser_expect_self(parser, ')');
    if (parser_at_word(parser, "search") || parser_at_word(parser, "cycle"))
        parser_refuse(parser, parser_position(parser), "SEARCH and CYCLE are");
    return item;
}

const struct ast_with *parser_with(struct parser *parser) {
    int position = parser_position(parser);
    if (!parser_accept(parser, KW_WITH)) return NULL;
    struct ast_with *with = ARENA_NEW(parser->arena, struct ast_with);
    with->position = position;
    bool recursive = parser_accept(parser, KW_RECURSIVE);
    do {
        with->items = parser_grow(parser, with->items, with->count, sizeof(*with->items));
        with->items[with->count++] = with_item(parser, recursive);
    } while (parser_accept_self(parser, ','));
    return with;
}

struct ast_select *parser_select_with(struct parser *parser, const struct ast_with *with) {
    struct ast_select *select = parser_select_after(parser, operand(parser));
    if (with == NULL || parser_failed(parser)) return select;
    if (select->with != NULL) {
        parser_error(parser, with->position, SQLSTATE_SYNTAX_ERROR,
                     "multiple WITH clauses not allowed");
    }
    select->with = with;
    return select;
}

struct ast_select *parser_select(struct parser *parser) {
    parser_enter(parser);
    struct ast_select *select = parser_select_with(parser, parser_with(parser));
    parser_leave(parser);
    return select;
}
