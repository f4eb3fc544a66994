/* sql_parser_ddl.c - CREATE and DROP: of what; the kinds that we have not are refused by name. What
 * stands between the parentheses of a table is sql_parser_table.c, indexes are
 * sql_parser_index.c. */
#include "mem.h"
#include "sql_parser_internal.h"

bool parser_if_exists(struct parser *parser, bool no) {
    if (!parser_at(parser, KW_IF) || !parser_at_ahead(parser, 1, no ? KW_NOT : KW_EXISTS)) {
        return false;
    }
    parser_advance(parser);
    parser_advance(parser);
    if (no) parser_expect(parser, KW_EXISTS);
    return true;
}

/* WITH [NO] DATA, if it is there. True with NO. */
static bool with_no_data(struct parser *parser) {
    if (!parser_accept(parser, KW_WITH)) return false;
    bool no = parser_accept(parser, KW_NO);
    parser_expect(parser, KW_DATA);
    return no;
}

/* AS query, behind CREATE VIEW v or CREATE TABLE t. */
static void create_as(struct parser *parser, struct ast_statement *statement,
                      const struct ast_create_as *options) {
    struct ast_create_as *create = arena_dup(parser->arena, options, sizeof(*options));
    statement->kind = AST_CREATE_AS;
    statement->create_as = create;
    parser_expect(parser, KW_AS);
    create->query_position = parser_position(parser);
    size_t begin = parser_begin(parser);
    const struct ast_statement *query = parser_statement(parser);
    if (!parser_failed(parser) && query->kind != AST_SELECT)
        parser_refuse(parser, create->query_position, "this kind of query here is");
    create->query = arena_string(parser->arena, parser_text_from(parser, begin));
    if (create->kind == AST_VIEW && parser_accept(parser, KW_WITH))
        parser_refuse(parser, parser_position(parser), "CHECK OPTION is");
    create->no_data = with_no_data(parser);
}

/* Returns the value of security_invoker. */
static bool view_options(struct parser *parser) {
    int position = parser_position(parser);
    struct ast_parameters options = parser_parameters(parser, false);
    struct sql_datum value = {0};
    struct sql_error invalid;
    if (parser_failed(parser)) return false;
    if (options.count > 1 || strcmp(options.names[0], "security_invoker") != 0)
        parser_refuse(parser, position, "a view option other than security_invoker is");
    else if (sql_datum_parse(parser->arena, NULL, SQL_TYPED(SQL_BOOL),
                             slice_of_string(options.values[0]), &value, &invalid) != STATUS_OK)
        parser_error(parser, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "security_invoker must be a boolean");
    return value.boolean;
}

static void create_view(struct parser *parser, struct ast_statement *statement, bool replace,
                        bool temporary) {
    struct ast_create_as create = {.kind = AST_VIEW, .replace = replace, .temporary = temporary};
    parser_expect(parser, KW_VIEW);
    create.relation = parser_relation(parser);
    if (parser_at_self(parser, '(')) create.columns = parser_name_list(parser);
    if (parser_accept(parser, KW_WITH)) create.security_invoker = view_options(parser);
    create_as(parser, statement, &create);
}

/* After the word MATERIALIZED. */
static void create_materialized(struct parser *parser, struct ast_statement *statement) {
    struct ast_create_as create = {.kind = AST_MATERIALIZED_VIEW};
    parser_expect(parser, KW_VIEW);
    create.if_not_exists = parser_if_exists(parser, true);
    create.relation = parser_relation(parser);
    if (parser_at_self(parser, '(')) create.columns = parser_name_list(parser);
    parser_refuse_if(parser, KW_USING, "USING (access method) is");
    if (parser_accept(parser, KW_WITH)) create.options = parser_table_options(parser, false);
    parser_tablespace(parser);
    create_as(parser, statement, &create);
}

void parser_refresh(struct parser *parser, struct ast_statement *statement) {
    struct ast_refresh *refresh = ARENA_NEW(parser->arena, struct ast_refresh);
    statement->kind = AST_REFRESH;
    statement->refresh = refresh;
    parser_expect(parser, KW_REFRESH);
    parser_expect(parser, KW_MATERIALIZED);
    parser_expect(parser, KW_VIEW);
    refresh->concurrently = parser_accept(parser, KW_CONCURRENTLY);
    refresh->relation = parser_relation(parser);
    refresh->no_data = with_no_data(parser);
}

static void create_schema(struct parser *parser, struct ast_statement *statement) {
    struct ast_create_schema *create = ARENA_NEW(parser->arena, struct ast_create_schema);
    statement->kind = AST_CREATE_SCHEMA;
    statement->create_schema = create;
    create->if_not_exists = parser_if_exists(parser, true);
    if (parser_accept(parser, KW_AUTHORIZATION)) {
        create->owner = create->name = parser_name(parser);
    } else {
        create->name = parser_name(parser);
        if (parser_accept(parser, KW_AUTHORIZATION)) create->owner = parser_label(parser);
    }
    parser_refuse_if(parser, KW_CREATE, "CREATE SCHEMA with what belongs to it is");
}

static enum ast_on_commit on_commit(struct parser *parser) {
    if (!parser_accept(parser, KW_ON)) return AST_ON_COMMIT_DEFAULT;
    parser_expect(parser, KW_COMMIT);
    if (parser_accept(parser, KW_DROP)) return AST_DROP_TABLE;
    bool deletes = parser_accept(parser, KW_DELETE);
    if (!deletes) parser_expect(parser, KW_PRESERVE);
    parser_expect(parser, KW_ROWS);
    return deletes ? AST_DELETE_ROWS : AST_PRESERVE_ROWS;
}

/* WITH (...), WITHOUT OIDS, or nothing. */
static struct ast_table_options table_options(struct parser *parser) {
    if (parser_accept(parser, KW_WITH)) return parser_table_options(parser, false);
    if (parser_accept(parser, KW_WITHOUT) && !parser_accept_word(parser, "oids"))
        parser_syntax_error(parser);
    return (struct ast_table_options){0};
}

static void create_table(struct parser *parser, struct ast_statement *statement, bool temporary,
                         bool unlogged) {
    struct ast_create_table *create = ARENA_NEW(parser->arena, struct ast_create_table);
    statement->kind = AST_CREATE_TABLE;
    statement->create_table = create;
    create->if_not_exists = parser_if_exists(parser, true);
    create->temporary = temporary;
    create->unlogged = unlogged;
    create->relation = parser_relation(parser);
    struct ast_create_as as = {.relation = create->relation,
                               .temporary = temporary,
                               .unlogged = unlogged,
                               .if_not_exists = create->if_not_exists};
    if (parser_names_without_types(parser, &as.columns) || parser_at(parser, KW_AS) ||
        parser_at(parser, KW_WITH) || parser_at(parser, KW_WITHOUT) || parser_at(parser, KW_ON) ||
        parser_at_word(parser, "tablespace")) {
        as.options = table_options(parser);
        as.on_commit = on_commit(parser);
        parser_tablespace(parser);
        create_as(parser, statement, &as);
        return;
    }
    parser_refuse_if(parser, KW_OF, "CREATE TABLE ... OF is");
    parser_refuse_if(parser, KW_PARTITION, "PARTITION OF is");
    parser_table_elements(parser, create);
    static const struct parser_refusal suffixes[] = {
        {KW_INHERITS, "INHERITS is"},
        {KW_PARTITION, "PARTITION BY is"},
        {KW_USING, "USING (access method) is"},
    };
    create->options = table_options(parser);
    parser_refuse_any(parser, suffixes, ARRAY_LEN(suffixes));
    create->on_commit = on_commit(parser);
    parser_tablespace(parser);
}

void parser_refuse_word(struct parser *parser, int position, const char *command) {
    const struct sql_token *token = parser_peek(parser, 0);
    if (token->kind != TOKEN_IDENTIFIER && token->kind != TOKEN_KEYWORD) {
        parser_syntax_error(parser);
        return;
    }
    char what[SQL_NAME_MAX + 1];
    size_t len = strlen(token->name);
    for (size_t i = 0; i <= len; i++) {
        char c = token->name[i];
        what[i] = (char)(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
    }
    parser_error(parser, position, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s %s is not supported",
                 command, what);
}

/* After the word EXTENSION. Options and comments have no effect on a built-in extension. */
static void extension(struct parser *parser, struct ast_statement *statement, const char *tag,
                      enum sql_keyword command) {
    struct ast_extension *out = ARENA_NEW(parser->arena, struct ast_extension);
    statement->kind = AST_EXTENSION;
    statement->extension = out;
    out->tag = tag;
    out->drop = command == KW_DROP;
    out->if_exists = command != KW_COMMENT && parser_if_exists(parser, !out->drop);
    out->names = parser_names(parser);
    if (command == KW_COMMENT) return;
    if (command == KW_CREATE) {
        (void)parser_accept(parser, KW_WITH);
        if (parser_accept(parser, KW_SCHEMA)) (void)parser_name(parser);
        if (parser_accept_word(parser, "version")) (void)parser_primary(parser);
    }
    if (!parser_accept(parser, KW_CASCADE) && out->drop) (void)parser_accept(parser, KW_RESTRICT);
}

static bool accept_unlogged(struct parser *parser) {
    if (!parser_accept(parser, KW_UNLOGGED)) return false;
    if (parser_at(parser, KW_VIEW))
        parser_error(parser, 0, SQLSTATE_SYNTAX_ERROR,
                     "views cannot be unlogged because they do not have storage");
    if (!parser_at(parser, KW_TABLE) && !parser_at(parser, KW_SEQUENCE))
        parser_syntax_error(parser);
    return true;
}

void parser_create(struct parser *parser, struct ast_statement *statement) {
    int position = parser_position(parser);
    parser_expect(parser, KW_CREATE);
    if (parser_global(parser, statement, "CREATE")) return;
    bool replace = parser_accept(parser, KW_OR);
    if (replace) parser_expect(parser, KW_REPLACE);
    bool unlogged = accept_unlogged(parser);
    if (!parser_accept(parser, KW_LOCAL)) (void)parser_accept(parser, KW_GLOBAL);
    bool temporary = parser_accept(parser, KW_TEMPORARY) || parser_accept(parser, KW_TEMP);
    if (parser_at(parser, KW_VIEW)) {
        create_view(parser, statement, replace, temporary);
    } else if (replace) {
        parser_refuse_word(parser, position, "CREATE OR REPLACE");
    } else if (parser_accept(parser, KW_TABLE)) {
        create_table(parser, statement, temporary, unlogged);
    } else if (!temporary && parser_accept(parser, KW_MATERIALIZED)) {
        create_materialized(parser, statement);
    } else if (!temporary && parser_accept(parser, KW_SCHEMA)) {
        create_schema(parser, statement);
    } else if (!temporary && parser_accept(parser, KW_TYPE)) {
        parser_create_type(parser, statement);
    } else if (!temporary && parser_accept_word(parser, "domain")) {
        parser_create_domain(parser, statement);
    } else if (!temporary && parser_accept_word(parser, "extension")) {
        extension(parser, statement, "CREATE EXTENSION", KW_CREATE);
    } else if (parser_accept(parser, KW_SEQUENCE)) {
        bool if_not_exists = parser_if_exists(parser, true);
        statement->kind = AST_CREATE_SEQUENCE;
        parser_sequence(parser, statement, parser_relation(parser), if_not_exists);
        statement->sequence->temporary = temporary;
        if (unlogged) statement->sequence->options.logging = AST_UNLOGGED;
    } else if (parser_at(parser, KW_UNIQUE) || parser_at(parser, KW_INDEX)) {
        parser_create_index(parser, statement);
    } else {
        parser_refuse_word(parser, position, "CREATE");
    }
}

/* False: another word stands there, and the command is refused. */
static bool relation_kind(struct parser *parser, int position, const char *command,
                          enum ast_relation_kind *kind) {
    for (*kind = 0; *kind < AST_RELATION_KINDS; (*kind)++) {
        const char *word = ast_kind_words(*kind)->word;
        if (word && parser_accept_word(parser, word)) return true;
    }
    *kind = AST_MATERIALIZED_VIEW;
    if (parser_accept(parser, KW_MATERIALIZED)) {
        parser_expect(parser, KW_VIEW);
        return true;
    }
    parser_refuse_word(parser, position, command);
    return false;
}

/* A schema's name cannot be qualified. */
static struct ast_relation object_name(struct parser *parser, enum ast_relation_kind kind) {
    if (kind != AST_SCHEMA) return parser_relation(parser);
    int position = parser_position(parser);
    return (struct ast_relation){.name = parser_name(parser), .position = position};
}

/* Behind OWNER. */
static void set_owner(struct parser *parser, struct ast_statement *statement,
                      const struct ast_alter_table *alter) {
    parser_expect(parser, KW_TO);
    statement->kind = AST_SET_OWNER;
    statement->annotation = ARENA_NEW(parser->arena, struct ast_annotation);
    *statement->annotation = (struct ast_annotation){
        .kind = alter->kind, .relation = alter->relation, .owner = parser_label(parser)};
    statement->annotation->if_exists = alter->if_exists;
}

void parser_alter(struct parser *parser, struct ast_statement *statement) {
    struct ast_alter_table *alter = ARENA_NEW(parser->arena, struct ast_alter_table);
    int position = parser_position(parser);
    parser_expect(parser, KW_ALTER);
    if (parser_global(parser, statement, "ALTER")) return;
    if (parser_accept(parser, KW_DEFAULT)) {
        parser_default_privileges(parser, statement);
        return;
    }
    if (!relation_kind(parser, position, "ALTER", &alter->kind)) return;
    enum ast_relation_kind kind = alter->kind;
    alter->if_exists = parser_if_exists(parser, false);
    if (kind == AST_TABLE) (void)parser_accept(parser, KW_ONLY);
    alter->relation = object_name(parser, kind);
    bool renames =
        parser_at(parser, KW_RENAME) && (kind == AST_VIEW || parser_at_ahead(parser, 1, KW_TO));
    renames |= kind != AST_SCHEMA && kind != AST_INDEX && parser_at(parser, KW_SET) &&
               parser_at_ahead(parser, 1, KW_SCHEMA);
    bool sets_logging = kind == AST_SEQUENCE && parser_at_set_logging(parser);
    bool sets_options = kind == AST_INDEX && parser_peek(parser, 1)->self == '(' &&
                        (parser_at(parser, KW_SET) || parser_at(parser, KW_RESET));
    if (kind != AST_INDEX && parser_accept(parser, KW_OWNER)) {
        set_owner(parser, statement, alter);
    } else if (kind == AST_TABLE || kind == AST_MATERIALIZED_VIEW || sets_logging || sets_options ||
               renames) {
        parser_alter_table(parser, statement, alter);
    } else if (kind == AST_TYPE) {
        parser_alter_type(parser, statement, alter->relation);
    } else if (kind == AST_SEQUENCE && !parser_at(parser, KW_SET)) {
        statement->kind = AST_ALTER_SEQUENCE;
        parser_sequence(parser, statement, alter->relation, alter->if_exists);
    } else {
        parser_refuse_word(parser, position,
                           arena_printf(parser->arena, "%s ...", ast_kind_words(kind)->alter_tag));
    }
}

void parser_comment(struct parser *parser, struct ast_statement *statement) {
    struct ast_annotation *on = ARENA_NEW(parser->arena, struct ast_annotation);
    int position = parser_position(parser);
    statement->kind = AST_COMMENT;
    statement->annotation = on;
    parser_expect(parser, KW_COMMENT);
    parser_expect(parser, KW_ON);
    if (parser_accept(parser, KW_COLUMN)) {
        on->column = parser_column_of(parser, &on->relation);
        if (on->relation.name == NULL)
            parser_error(parser, 0, SQLSTATE_SYNTAX_ERROR, "column name must be qualified");
    } else if (parser_accept(parser, KW_CONSTRAINT)) {
        on->constraint = parser_name(parser);
        parser_expect(parser, KW_ON);
        if (parser_at_name_ahead(parser, 1) && parser_accept_word(parser, "domain"))
            on->kind = AST_DOMAIN;
        on->relation = parser_relation(parser);
    } else if (parser_accept_word(parser, "extension")) {
        extension(parser, statement, "COMMENT", KW_COMMENT);
    } else if (relation_kind(parser, position, "COMMENT ON", &on->kind)) {
        on->relation = object_name(parser, on->kind);
    }
    parser_expect(parser, KW_IS);
    if (parser_accept(parser, KW_NULL)) return;
    if (parser_peek(parser, 0)->kind != TOKEN_STRING) parser_syntax_error(parser);
    if (parser_failed(parser)) return;
    on->comment = arena_string(parser->arena, parser_peek(parser, 0)->value);
    parser_advance(parser);
}

struct ast_relation *parser_dropped(struct parser *parser, enum ast_relation_kind kind,
                                    size_t *count, bool *cascade) {
    struct ast_relation *relations = NULL;
    do {
        relations = parser_grow(parser, relations, *count, sizeof(*relations));
        relations[(*count)++] = object_name(parser, kind);
    } while (parser_accept_self(parser, ','));
    *cascade = parser_accept(parser, KW_CASCADE);
    if (!*cascade) (void)parser_accept(parser, KW_RESTRICT);
    return relations;
}

void parser_truncate(struct parser *parser, struct ast_statement *statement) {
    struct ast_truncate *truncate = ARENA_NEW(parser->arena, struct ast_truncate);
    statement->kind = AST_TRUNCATE;
    statement->truncate = truncate;
    parser_expect(parser, KW_TRUNCATE);
    (void)parser_accept(parser, KW_TABLE);
    do {
        (void)parser_accept(parser, KW_ONLY);
        truncate->relations = parser_grow(parser, truncate->relations, truncate->relation_count,
                                          sizeof(struct ast_relation));
        truncate->relations[truncate->relation_count++] = parser_relation(parser);
        (void)parser_accept_operator(parser, "*");
    } while (parser_accept_self(parser, ','));
    truncate->restart = parser_accept(parser, KW_RESTART);
    if (truncate->restart || parser_accept(parser, KW_CONTINUE)) parser_expect(parser, KW_IDENTITY);
    truncate->cascade = parser_accept(parser, KW_CASCADE);
    if (!truncate->cascade) (void)parser_accept(parser, KW_RESTRICT);
}

void parser_drop(struct parser *parser, struct ast_statement *statement) {
    enum ast_relation_kind kind;
    int position = parser_position(parser);
    parser_expect(parser, KW_DROP);
    if (parser_global(parser, statement, "DROP")) return;
    if (parser_accept(parser, KW_INDEX)) {
        parser_drop_index(parser, statement);
        return;
    }
    if (parser_accept_word(parser, "extension")) {
        extension(parser, statement, "DROP EXTENSION", KW_DROP);
        return;
    }
    if (!relation_kind(parser, position, "DROP", &kind)) return;
    struct ast_drop *drop = ARENA_NEW(parser->arena, struct ast_drop);
    statement->kind = AST_DROP;
    statement->drop = drop;
    drop->kind = kind;
    drop->if_exists = parser_if_exists(parser, false);
    drop->relations = parser_dropped(parser, kind, &drop->relation_count, &drop->cascade);
}
