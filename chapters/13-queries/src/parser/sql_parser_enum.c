/* sql_parser_enum.c - CREATE TYPE ... AS ENUM and ALTER TYPE. */
#include "sql_parser_internal.h"

static const char *enum_label(struct parser *parser) {
    if (parser_peek(parser, 0)->kind != TOKEN_STRING) parser_syntax_error(parser);
    if (parser_failed(parser)) return "";
    const char *label = arena_string(parser->arena, parser_peek(parser, 0)->value);
    parser_advance(parser);
    return label;
}

void parser_create_type(struct parser *parser, struct ast_statement *statement) {
    struct ast_enum *create = ARENA_NEW(parser->arena, struct ast_enum);
    statement->kind = AST_CREATE_TYPE;
    statement->enumeration = create;
    create->name = parser_relation(parser);
    if (!parser_accept(parser, KW_AS) || !parser_accept(parser, KW_ENUM))
        parser_refuse(parser, parser_position(parser), "CREATE TYPE other than AS ENUM is");
    parser_expect_self(parser, '(');
    if (parser_accept_self(parser, ')')) return;
    do {
        create->labels = parser_grow(parser, create->labels, create->label_count, sizeof(char *));
        create->labels[create->label_count++] = enum_label(parser);
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
}

void parser_alter_type(struct parser *parser, struct ast_statement *statement,
                       struct ast_relation name) {
    struct ast_enum *alter = ARENA_NEW(parser->arena, struct ast_enum);
    statement->kind = AST_ALTER_TYPE;
    statement->enumeration = alter;
    *alter = (struct ast_enum){.name = name, .action = AST_ENUM_RENAME_VALUE};
    if (parser_accept(parser, KW_ADD)) {
        parser_expect(parser, KW_VALUE);
        alter->action = AST_ENUM_ADD_VALUE;
        alter->if_not_exists = parser_if_exists(parser, true);
        alter->new_label = enum_label(parser);
        alter->before = parser_accept_word(parser, "before");
        if (alter->before || parser_accept_word(parser, "after"))
            alter->old_label = enum_label(parser);
    } else if (!parser_accept(parser, KW_RENAME)) {
        parser_refuse_word(parser, parser_position(parser), "ALTER TYPE ...");
    } else {
        parser_expect(parser, KW_VALUE);
        alter->old_label = enum_label(parser);
        parser_expect(parser, KW_TO);
        alter->new_label = enum_label(parser);
    }
}
