/* sql_parser_named.c - what a session gives names to: prepared statements and cursors. And
 * statements that name tables, and need nothing done here. */
#include "mem.h"
#include "sql_parser_internal.h"

static struct ast_named *named(struct parser *parser, struct ast_statement *statement,
                               enum ast_statement_kind kind) {
    parser_advance(parser);
    statement->kind = kind;
    return statement->named = ARENA_NEW(parser->arena, struct ast_named);
}

/* A query, or with `writes` INSERT, UPDATE, DELETE too. */
static const struct ast_statement *inner(struct parser *parser, bool writes) {
    bool fits = parser_at_select(parser, 0) || parser_at_self(parser, '(') ||
                (writes && (parser_at(parser, KW_INSERT) || parser_at(parser, KW_UPDATE) ||
                            parser_at(parser, KW_DELETE)));
    int position = parser_position(parser);
    uint32_t outer_params = parser->param_count;
    parser->param_count = 0;
    if (!fits) parser_syntax_error(parser);
    size_t begin = parser_begin(parser);
    struct ast_statement *statement = parser_statement(parser);
    statement->text = parser_text_from(parser, begin);
    if (!writes && statement->kind != AST_SELECT) /* it began with WITH */
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR, "a cursor must be for a query");
    statement->param_count = parser->param_count;
    parser->param_count = outer_params;
    return statement;
}

/* ---- prepared statements --------------------------------------------------------------------- */

void parser_prepare(struct parser *parser, struct ast_statement *statement) {
    struct ast_named *prepare = named(parser, statement, AST_PREPARE);
    if (parser_at(parser, KW_TRANSACTION) && parser_peek(parser, 1)->kind == TOKEN_STRING)
        parser_refuse(parser, parser_position(parser), "PREPARE TRANSACTION is");
    prepare->name = parser_name(parser);
    if (parser_accept_self(parser, '(')) {
        do {
            prepare->types = parser_grow(parser, prepare->types, prepare->type_count,
                                         sizeof(const struct ast_type *));
            prepare->types[prepare->type_count++] = parser_type(parser);
        } while (parser_accept_self(parser, ','));
        parser_expect_self(parser, ')');
    }
    parser_expect(parser, KW_AS);
    prepare->statement = inner(parser, true);
}

void parser_execute(struct parser *parser, struct ast_statement *statement) {
    struct ast_named *execute = named(parser, statement, AST_EXECUTE);
    execute->name = parser_name(parser);
    if (!parser_accept_self(parser, '(')) return;
    execute->args = parser_expr_list(parser);
    parser_expect_self(parser, ')');
}

void parser_deallocate(struct parser *parser, struct ast_statement *statement) {
    struct ast_named *deallocate = named(parser, statement, AST_DEALLOCATE);
    (void)parser_accept(parser, KW_PREPARE);
    if (!parser_accept(parser, KW_ALL)) deallocate->name = parser_name(parser);
}

/* ---- cursors --------------------------------------------------------------------------------- */

void parser_declare(struct parser *parser, struct ast_statement *statement) {
    struct ast_named *cursor = named(parser, statement, AST_DECLARE);
    bool no_scroll = false;
    cursor->name = parser_name(parser);
    if (parser_at_word(parser, "binary")) {
        parser_refuse(parser, parser_position(parser), "BINARY CURSOR is");
    }
    while (!parser_accept_word(parser, "cursor") && !parser_failed(parser)) {
        bool no = parser_accept(parser, KW_NO);
        if (parser_accept_word(parser, "scroll")) {
            cursor->scroll |= !no;
            no_scroll |= no;
        } else if (no || (!parser_accept_word(parser, "insensitive") &&
                          !parser_accept_word(parser, "asensitive"))) {
            parser_syntax_error(parser);
        }
    }
    bool without = parser_accept(parser, KW_WITHOUT);
    if (without || parser_accept(parser, KW_WITH)) {
        if (!parser_accept_word(parser, "hold")) parser_syntax_error(parser);
        cursor->hold = !without;
    }
    parser_expect(parser, KW_FOR);
    cursor->statement = inner(parser, false);
    parser->param_count = cursor->statement->param_count;
    if (cursor->scroll && no_scroll)
        parser_error(parser, 0, "42P11", "cannot specify both SCROLL and NO SCROLL");
}

/* A number, perhaps negative. False: there is none. */
static bool count(struct parser *parser, int64_t *out) {
    bool negative = parser_accept_operator(parser, "-");
    const struct sql_token *token = parser_peek(parser, 0);
    if (token->kind != TOKEN_INTEGER) {
        if (negative) parser_syntax_error(parser);
        return false;
    }
    *out = negative ? -token->integer : token->integer;
    parser_advance(parser);
    return true;
}

/* FETCH and MOVE: NEXT, LAST, ABSOLUTE 3, BACKWARD ALL, 5... */
void parser_fetch(struct parser *parser, struct ast_statement *statement) {
    static const struct {
        const char *word;
        enum ast_fetch fetch;
        int64_t rows;
        bool takes_count;
    } words[] = {{"next", AST_FETCH_ON, 1, false},     {"prior", AST_FETCH_ON, -1, false},
                 {"first", AST_FETCH_ROW, 1, false},   {"last", AST_FETCH_ROW, -1, false},
                 {"absolute", AST_FETCH_ROW, 0, true}, {"relative", AST_FETCH_FROM_HERE, 0, true},
                 {"forward", AST_FETCH_ON, 1, true},   {"backward", AST_FETCH_ON, -1, true}};
    bool move = parser_at(parser, KW_MOVE);
    struct ast_named *fetch = named(parser, statement, move ? AST_MOVE : AST_FETCH);
    size_t i = 0;
    int64_t rows = 1;
    while (i < ARRAY_LEN(words) && !parser_at_word(parser, words[i].word))
        i++;
    if (i < ARRAY_LEN(words)) parser_advance(parser);
    fetch->fetch = i < ARRAY_LEN(words) ? words[i].fetch : AST_FETCH_ON;
    fetch->rows = i < ARRAY_LEN(words) ? words[i].rows : 1;
    if (i == ARRAY_LEN(words) || words[i].takes_count) {
        bool all = fetch->fetch == AST_FETCH_ON && parser_accept(parser, KW_ALL);
        bool given = all || count(parser, &rows);
        if (all) rows = INT64_MAX;
        if (given) fetch->rows = fetch->rows < 0 ? -rows : rows;
        if (!given && fetch->fetch != AST_FETCH_ON) parser_syntax_error(parser);
    }
    if (!parser_accept(parser, KW_FROM)) (void)parser_accept(parser, KW_IN);
    fetch->name = parser_name(parser);
}

void parser_close(struct parser *parser, struct ast_statement *statement) {
    struct ast_named *close = named(parser, statement, AST_CLOSE);
    if (!parser_accept(parser, KW_ALL)) close->name = parser_name(parser);
}

/* ---- tables that are only named -------------------------------------------------------------- */

static struct ast_tables *tables(struct parser *parser, struct ast_statement *statement,
                                 const char *command) {
    parser_advance(parser);
    statement->kind = AST_TABLES;
    statement->tables = ARENA_NEW(parser->arena, struct ast_tables);
    statement->tables->command = command;
    return statement->tables;
}

static void add_tables(struct parser *parser, struct ast_tables *tables, bool with_columns) {
    do {
        (void)parser_accept(parser, KW_ONLY);
        tables->items =
            parser_grow(parser, tables->items, tables->count, sizeof(struct ast_relation));
        tables->items[tables->count++] = parser_relation(parser);
        (void)parser_accept_operator(parser, "*");
        if (with_columns && parser_at_self(parser, '(')) (void)parser_name_list(parser);
    } while (parser_accept_self(parser, ','));
}

static bool accept_analyze(struct parser *parser) {
    return parser_accept(parser, KW_ANALYZE) || parser_accept(parser, KW_ANALYSE);
}

/* VACUUM (FULL, ANALYZE) t, ANALYZE VERBOSE t (a): old versions of rows are collected all the time,
 * so that only ANALYZE has something to do; all columns cost it no more than one. */
void parser_vacuum(struct parser *parser, struct ast_statement *statement) {
    static const char *const options[] = {"full", "freeze", "verbose"};
    bool analyze = !parser_at(parser, KW_VACUUM);
    struct ast_tables *vacuum = tables(parser, statement, analyze ? "ANALYZE" : "VACUUM");
    vacuum->analyze = analyze;
    if (parser_accept_self(parser, '(')) {
        while (!parser_accept_self(parser, ')') && !parser_failed(parser)) {
            if (parser_peek(parser, 0)->kind == TOKEN_END) parser_syntax_error(parser);
            if (accept_analyze(parser)) {
                vacuum->analyze = true;
            } else {
                parser_advance(parser);
            }
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(options);)
        i = parser_accept_word(parser, options[i]) ? 0 : i + 1;
    vacuum->analyze |= accept_analyze(parser);
    if (parser_at_name(parser)) add_tables(parser, vacuum, true);
}

/* CLUSTER [VERBOSE] [t [USING i]]. It moves no rows, so with a table it is an ALTER TABLE. */
void parser_cluster(struct parser *parser, struct ast_statement *statement) {
    (void)tables(parser, statement, "CLUSTER");
    if (parser_accept_self(parser, '(')) {
        do {
            parser_expect(parser, KW_VERBOSE);
            /* its value */
            if (!parser_at_self(parser, ')') && !parser_at_self(parser, ','))
                parser_advance(parser);
        } while (parser_accept_self(parser, ','));
        parser_expect_self(parser, ')');
    } else {
        (void)parser_accept(parser, KW_VERBOSE);
    }
    if (!parser_at_name(parser)) return;
    struct ast_alter_action *action = ARENA_NEW(parser->arena, struct ast_alter_action);
    struct ast_alter_table alter = {.kind = AST_TABLE, .actions = action, .action_count = 1};
    alter.relation = parser_relation(parser);
    action->kind = AST_CLUSTER;
    if (parser_accept(parser, KW_USING)) action->name = parser_name(parser);
    statement->kind = AST_ALTER_TABLE;
    statement->alter_table = arena_dup(parser->arena, &alter, sizeof alter);
}

/* IN ... MODE */
static enum ast_table_lock lock_mode(struct parser *parser) {
    if (parser_accept_word(parser, "exclusive")) return AST_LOCK_EXCLUSIVE;
    enum ast_table_lock mode = AST_LOCK_SHARE;
    if (parser_accept(parser, KW_ACCESS)) {
        if (parser_accept(parser, KW_SHARE)) return AST_LOCK_ACCESS_SHARE;
        mode = AST_LOCK_ACCESS_EXCLUSIVE;
    } else if (parser_accept(parser, KW_ROW)) {
        if (parser_accept(parser, KW_SHARE)) return AST_LOCK_ROW_SHARE;
        mode = AST_LOCK_ROW_EXCLUSIVE;
    } else {
        parser_expect(parser, KW_SHARE);
        if (parser_accept(parser, KW_UPDATE))
            mode = AST_LOCK_SHARE_UPDATE_EXCLUSIVE;
        else if (parser_accept(parser, KW_ROW))
            mode = AST_LOCK_SHARE_ROW_EXCLUSIVE;
    }
    if (mode != AST_LOCK_SHARE && !parser_accept_word(parser, "exclusive"))
        parser_syntax_error(parser);
    return mode;
}

void parser_lock(struct parser *parser, struct ast_statement *statement) {
    struct ast_tables *lock = tables(parser, statement, "LOCK TABLE");
    statement->kind = AST_LOCK_TABLE;
    (void)parser_accept(parser, KW_TABLE);
    add_tables(parser, lock, false);
    lock->mode = AST_LOCK_ACCESS_EXCLUSIVE;
    if (parser_accept(parser, KW_IN)) {
        lock->mode = lock_mode(parser);
        if (!parser_accept_word(parser, "mode")) parser_syntax_error(parser);
    }
    lock->nowait = parser_accept(parser, KW_NOWAIT);
}
