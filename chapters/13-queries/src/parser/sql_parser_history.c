/* sql_parser_history.c - AS OF SYSTEM TIME, and the statements for change feeds and GC holds.
 *
 *   READ FEED { name | FOR table, ... } [ WITH (option [= value], ...) ]
 *   COPY (READ FEED ...) TO STDOUT
 *   CREATE FEED [ IF NOT EXISTS ] name FOR table, ... [ WITH (...) ]
 *   ACKNOWLEDGE FEED name TO value
 *   DROP FEED [ IF EXISTS ] name
 *   DROP HOLD [ IF EXISTS ] 'name'
 *   SHOW HOLDS */
#include "mem.h"
#include "sql_parser_internal.h"

bool parser_at_as_of(struct parser *parser) {
    return parser_at(parser, KW_AS) && parser_at_ahead(parser, 1, KW_OF) &&
           parser_at_ahead(parser, 2, KW_SYSTEM);
}

bool parser_accept_as_of(struct parser *parser) {
    if (!parser_at_as_of(parser)) return false;
    int position = parser_position(parser);
    parser_expect(parser, KW_AS);
    parser_expect(parser, KW_OF);
    parser_expect(parser, KW_SYSTEM);
    parser_expect(parser, KW_TIME);
    size_t begin = parser_begin(parser);
    uint32_t earlier_params = parser->param_count;
    parser->param_count = 0;
    const struct ast_expr *expr = parser_restricted_expr(parser);
    struct slice text = parser_text_from(parser, begin);
    if (parser->as_of.expr != NULL && !slice_equal(text, parser->as_of.text))
        parser_refuse(parser, position, "AS OF SYSTEM TIME with different timestamps is");
    parser->as_of = (struct parser_as_of){expr, text, position, parser->param_count > 0};
    if (earlier_params > parser->param_count) parser->param_count = earlier_params;
    return true;
}

/* SET TRANSACTION SNAPSHOT is AS OF SYSTEM TIME for an absolute time. With a relative one, each
 * worker of pg_dump would get a different snapshot. */
bool parser_accept_snapshot(struct parser *parser) {
    enum { YEAR_DIGITS = 4 };
    if (!parser_accept(parser, KW_SNAPSHOT)) return false;
    int position = parser_position(parser);
    if (parser_peek(parser, 0)->kind != TOKEN_STRING) parser_syntax_error(parser);
    const char *text = arena_string(parser->arena, parser_peek(parser, 0)->value);
    size_t digits = strspn(text, "0123456789");
    if (digits < YEAR_DIGITS || (text[digits] != '.' && text[digits] != '-'))
        parser_error(parser, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "a snapshot must be a value of pg_export_snapshot(), or a date and time");
    parser->as_of =
        (struct parser_as_of){.expr = parser_restricted_expr(parser), .position = position};
    return true;
}

static bool has_as_of(const struct ast_select *select) {
    for (size_t i = 0; i < select->operand_count; i++)
        if (!has_as_of(select->operands[i])) return false;
    return select->has_as_of || select->operand_count > 0;
}

void parser_attach_as_of(struct parser *parser, struct ast_statement *statement) {
    int position = parser->as_of.position;
    if (parser->as_of.expr == NULL || parser_failed(parser)) return;
    switch (statement->kind) {
    case AST_SELECT:
        /* The timestamp applies to the whole statement, so the text must not suggest otherwise. */
        if (!has_as_of(statement->select))
            parser_refuse(parser, position, "AS OF SYSTEM TIME for only a part of a query is");
        break;
    case AST_BEGIN:
    case AST_SET_TRANSACTION:
        if (statement->transaction->access == AST_READ_WRITE)
            parser_refuse(parser, position, "AS OF SYSTEM TIME with READ WRITE is");
        break;
    case AST_EXPLAIN:
    case AST_COPY:
    case AST_DECLARE:
        break;
    case AST_PREPARE:
        return; /* it takes effect at EXECUTE */
    default:
        parser_refuse(parser, position, "AS OF SYSTEM TIME in this statement is");
    }
    statement->as_of = parser->as_of.expr;
    statement->as_of_has_parameters = parser->as_of.has_parameters;
}

static bool option_applies(const struct ast_feed *feed, enum ast_feed_option option) {
    switch (option) {
    case AST_FEED_INITIAL_SCAN:
        return feed->table_count > 0;
    case AST_FEED_TTL:
        return feed->action == AST_FEED_CREATE;
    case AST_FEED_UNTIL:
        return feed->action != AST_FEED_CREATE;
    case AST_FEED_MAX_ROWS:
    case AST_FEED_WAIT:
        return feed->action == AST_FEED_READ;
    default:
        return true;
    }
}

static void feed_option(struct parser *parser, struct ast_feed *feed) {
    static const char *const names[AST_FEED_OPTIONS] = {
        [AST_FEED_CURSOR] = "cursor", [AST_FEED_INITIAL_SCAN] = "initial_scan",
        [AST_FEED_UNTIL] = "until",   [AST_FEED_MAX_ROWS] = "max_rows",
        [AST_FEED_WAIT] = "wait",     [AST_FEED_TTL] = "ttl"};
    int position = parser_position(parser);
    const char *name = parser_label(parser);
    enum ast_feed_option option = 0;
    while (option < AST_FEED_OPTIONS && strcmp(names[option], name) != 0)
        option++;
    const char *problem = option == AST_FEED_OPTIONS      ? "is not recognized"
                          : !option_applies(feed, option) ? "does not apply to this statement"
                          : feed->options[option] != NULL ? "is specified more than once"
                                                          : NULL;
    if (problem != NULL) {
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR, "option \"%s\" %s", name, problem);
    } else if (parser_accept_operator(parser, "=")) {
        feed->options[option] = parser_expr(parser);
    } else if (option == AST_FEED_INITIAL_SCAN) {
        feed->options[option] = parser_node(parser, AST_BOOLEAN, position);
        feed->options[option]->truth = true;
    } else {
        parser_syntax_error(parser);
    }
}

static void feed_options(struct parser *parser, struct ast_feed *feed) {
    if (!parser_accept(parser, KW_WITH)) return;
    parser_expect_self(parser, '(');
    do {
        feed_option(parser, feed);
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
}

static void feed_tables(struct parser *parser, struct ast_feed *feed) {
    parser_expect(parser, KW_FOR);
    (void)parser_accept(parser, KW_TABLE);
    do {
        feed->tables = parser_grow(parser, feed->tables, feed->table_count, sizeof(*feed->tables));
        feed->tables[feed->table_count++] = parser_relation(parser);
    } while (parser_accept_self(parser, ','));
}

static void read_feed(struct parser *parser, struct ast_feed *feed) {
    if (parser_at(parser, KW_FOR))
        feed_tables(parser, feed);
    else
        feed->name = parser_name(parser);
    feed_options(parser, feed);
}

/* Parses what follows the first two tokens. */
static void feed_arguments(struct parser *parser, struct ast_feed *feed) {
    switch (feed->action) {
    case AST_FEED_READ:
        read_feed(parser, feed);
        break;
    case AST_FEED_COPY:
        parser_expect(parser, KW_READ);
        if (!parser_accept_word(parser, "feed")) parser_syntax_error(parser);
        read_feed(parser, feed);
        parser_expect_self(parser, ')');
        parser_expect(parser, KW_TO);
        if (!parser_accept_word(parser, "stdout")) parser_syntax_error(parser);
        break;
    case AST_FEED_CREATE:
        feed->if_exists = parser_if_exists(parser, true);
        feed->name = parser_name(parser);
        feed_tables(parser, feed);
        feed_options(parser, feed);
        break;
    case AST_FEED_ACKNOWLEDGE:
        feed->name = parser_name(parser);
        parser_expect(parser, KW_TO);
        feed->options[AST_FEED_CURSOR] = parser_expr(parser);
        break;
    case AST_FEED_DROP:
        feed->if_exists = parser_if_exists(parser, false);
        feed->name = parser_name(parser);
        break;
    case AST_HOLD_DROP:
        feed->if_exists = parser_if_exists(parser, false);
        if (parser_peek(parser, 0)->kind != TOKEN_STRING) parser_syntax_error(parser);
        feed->name = arena_string(parser->arena, parser_peek(parser, 0)->value);
        parser_advance(parser);
        break;
    case AST_HOLD_SHOW:
        break;
    }
}

static bool find_action(struct parser *parser, enum ast_feed_action *action) {
    static const struct {
        const char *verb, *noun;
        enum ast_feed_action action;
    } commands[] = {{"read", "feed", AST_FEED_READ},
                    {"create", "feed", AST_FEED_CREATE},
                    {"acknowledge", "feed", AST_FEED_ACKNOWLEDGE},
                    {"drop", "feed", AST_FEED_DROP},
                    {"drop", "hold", AST_HOLD_DROP},
                    {"show", "holds", AST_HOLD_SHOW}};
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        *action = commands[i].action;
        if (parser_at_word(parser, commands[i].verb) && parser_at_name_ahead(parser, 1) &&
            strcmp(parser_peek(parser, 1)->name, commands[i].noun) == 0)
            return parser_peek(parser, 2)->self != '.';
    }
    *action = AST_FEED_COPY;
    return parser_at(parser, KW_COPY) && parser_peek(parser, 1)->self == '(' &&
           parser_at_ahead(parser, 2, KW_READ);
}

bool parser_at_feed(struct parser *parser) {
    enum ast_feed_action action = AST_FEED_READ;
    return find_action(parser, &action);
}

void parser_feed(struct parser *parser, struct ast_statement *statement) {
    statement->kind = AST_FEED;
    statement->feed = ARENA_NEW(parser->arena, struct ast_feed);
    (void)find_action(parser, &statement->feed->action);
    parser_advance(parser);
    parser_advance(parser);
    feed_arguments(parser, statement->feed);
}
