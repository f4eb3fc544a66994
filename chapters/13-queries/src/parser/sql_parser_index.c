/* sql_parser_index.c - CREATE INDEX, DROP INDEX and REINDEX. */
#include <strings.h>

#include "mem.h"
#include "sql_parser_internal.h"

struct ast_names parser_included(struct parser *parser) {
    if (!parser_accept(parser, KW_INCLUDE)) return (struct ast_names){0};
    return parser_name_list(parser);
}

bool parser_nulls_not_distinct(struct parser *parser) {
    if (!parser_accept(parser, KW_NULLS)) return false;
    bool negated = parser_accept(parser, KW_NOT);
    parser_expect(parser, KW_DISTINCT);
    return negated;
}

/* ---- CREATE INDEX ---------------------------------------------------------------------------- */

/* A name, a call of a function, or any expression in parentheses. */
static struct ast_expr *indexed_value(struct parser *parser, struct slice *text) {
    struct ast_expr *value = NULL;
    bool parentheses = parser_accept_self(parser, '(');
    size_t begin = parser_begin(parser);
    char next = parser_peek(parser, 1)->self;
    if (parentheses) {
        value = parser_expr(parser);
    } else if (parser_at_name(parser) && next != '(' && next != '.') {
        value = parser_node(parser, AST_COLUMN, parser_position(parser));
        value->name = parser_name(parser);
    } else if (parser_at_function_name(parser) || parser_peek(parser, 0)->kind == TOKEN_KEYWORD) {
        value = parser_primary(parser);
        if (!parser_failed(parser) && value->kind == AST_COLUMN) parser_syntax_error(parser);
    } else {
        parser_syntax_error(parser);
    }
    *text = parser_text_from(parser, begin);
    if (parentheses) parser_expect_self(parser, ')');
    return value;
}

/* All classes are built in, so the schema that pg_dump writes before one of an extension is
 * ignored. */
static const char *operator_class(struct parser *parser) {
    if (!parser_at_name(parser) || parser_at(parser, KW_NULLS)) return NULL;
    const char *name = parser_relation(parser).name;
    if (parser_at_self(parser, '('))
        parser_refuse(parser, parser_position(parser), "a parameter of an operator class is");
    return name;
}

static void index_columns(struct parser *parser, struct ast_create_index *create) {
    parser_expect_self(parser, '(');
    do {
        struct ast_index_column column = {0};
        column.order.value = indexed_value(parser, &column.text);
        column.collate = parser_collation(parser);
        column.operator_class = operator_class(parser);
        parser_direction(parser, &column.order);
        create->columns =
            parser_grow(parser, create->columns, create->column_count, sizeof(column));
        create->columns[create->column_count++] = column;
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
}

void parser_create_index(struct parser *parser, struct ast_statement *statement) {
    struct ast_create_index *create = ARENA_NEW(parser->arena, struct ast_create_index);
    statement->kind = AST_CREATE_INDEX;
    statement->create_index = create;
    create->unique = parser_accept(parser, KW_UNIQUE);
    parser_expect(parser, KW_INDEX);
    create->concurrently = parser_accept(parser, KW_CONCURRENTLY);
    create->if_not_exists = parser_if_exists(parser, true);
    if (create->if_not_exists || !parser_at(parser, KW_ON)) create->name = parser_name(parser);
    parser_expect(parser, KW_ON);
    parser_refuse_if(parser, KW_ONLY, "CREATE INDEX ON ONLY is");
    create->relation = parser_relation(parser);
    create->method = parser_accept(parser, KW_USING) ? parser_name(parser) : "btree";
    index_columns(parser, create);
    create->included = parser_included(parser);
    create->nulls_not_distinct = parser_nulls_not_distinct(parser);
    if (parser_accept(parser, KW_WITH)) create->parameters = parser_parameters(parser, false);
    parser_tablespace(parser);
    if (!parser_accept(parser, KW_WHERE)) return;
    size_t begin = parser_begin(parser);
    create->where = parser_expr(parser);
    create->where_text = parser_text_from(parser, begin);
}

void parser_drop_index(struct parser *parser, struct ast_statement *statement) {
    struct ast_drop_index *drop = ARENA_NEW(parser->arena, struct ast_drop_index);
    statement->kind = AST_DROP_INDEX;
    statement->drop_index = drop;
    drop->concurrently = parser_accept(parser, KW_CONCURRENTLY);
    drop->if_exists = parser_if_exists(parser, false);
    drop->relations = parser_dropped(parser, AST_INDEX, &drop->relation_count, &drop->cascade);
}

/* ---- REINDEX --------------------------------------------------------------------------------- */

/* VERBOSE is accepted and reports nothing. */
static void reindex_option(struct parser *parser, struct ast_reindex *reindex) {
    int position = parser_position(parser);
    bool on = true;
    if (parser_at_word(parser, "tablespace")) parser_refuse(parser, position, "TABLESPACE is");
    const char *name = parser_label(parser);
    bool bare = parser_at_self(parser, ',') || parser_at_self(parser, ')');
    const char *value = bare ? "true" : parser_variable_value(parser);
    if (parser_failed(parser)) return;
    if (strcmp(name, "concurrently") != 0 && strcmp(name, "verbose") != 0)
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR, "unrecognized REINDEX option \"%s\"",
                     name);
    if (!strcasecmp(value, "false") || !strcasecmp(value, "off") || !strcmp(value, "0"))
        on = false;
    else if (strcasecmp(value, "true") != 0 && strcasecmp(value, "on") != 0 &&
             strcmp(value, "1") != 0)
        parser_error(parser, 0, SQLSTATE_SYNTAX_ERROR, "%s requires a Boolean value", name);
    if (strcmp(name, "concurrently") == 0) reindex->concurrently = on;
}

void parser_reindex(struct parser *parser, struct ast_statement *statement) {
    struct ast_reindex *reindex = ARENA_NEW(parser->arena, struct ast_reindex);
    statement->kind = AST_REINDEX;
    statement->reindex = reindex;
    parser_expect(parser, KW_REINDEX);
    if (parser_accept_self(parser, '(')) {
        do {
            reindex_option(parser, reindex);
        } while (parser_accept_self(parser, ','));
        parser_expect_self(parser, ')');
    }
    if (parser_at_word(parser, "system"))
        parser_refuse(parser, parser_position(parser), "REINDEX SYSTEM is");
    if (parser_accept(parser, KW_SCHEMA))
        reindex->scope = AST_REINDEX_SCHEMA;
    else if (parser_accept_word(parser, "database"))
        reindex->scope = AST_REINDEX_DATABASE;
    else if (parser_accept(parser, KW_INDEX))
        reindex->is_index = true;
    else
        parser_expect(parser, KW_TABLE);
    reindex->concurrently |= parser_accept(parser, KW_CONCURRENTLY);
    if (reindex->scope == AST_REINDEX_RELATION)
        reindex->relation = parser_relation(parser);
    else
        reindex->relation.name = parser_name(parser);
}
