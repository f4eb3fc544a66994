/* sql_parser_alter.c - ALTER TABLE: a list of actions, each with its own words. */
#include "mem.h"
#include "sql_datetime.h"
#include "sql_parser_internal.h"

static const struct parser_refusal refused_actions[] = {
    {KW_OWNER, "this form of OWNER TO is"},
    {KW_ENABLE, "ALTER TABLE ... ENABLE is"},
    {KW_DISABLE, "ALTER TABLE ... DISABLE is"},
    {KW_REPLICA, "ALTER TABLE ... REPLICA is"},
};

/* Features that a word among the first three of an action stands for, after one of `leaders`. */
static void refuse_feature(struct parser *parser) {
    static const char leaders[] = " enable disable force no attach detach always replica ";
    static const struct {
        const char *word, *what;
    } features[] = {{"row", "row-level security is"},
                    {"rule", "rules are"},
                    {"inherit", "table inheritance is"},
                    {"partition", "partitioning is"}};
    for (uint32_t n = 0; n < 3; n++) {
        const char *word = parser_peek(parser, n)->name;
        if (word == NULL) return;
        for (size_t i = 0; i < ARRAY_LEN(features); i++)
            if (strcmp(word, features[i].word) == 0)
                parser_refuse(parser, parser_position(parser), features[i].what);
        if (!sql_is_among(slice_of_string(word), leaders)) return;
    }
}

static void add(struct parser *parser, struct ast_alter_table *alter,
                struct ast_alter_action *action) {
    bool constraint = parser_at_table_constraint(parser);
    bool named = parser_accept(parser, KW_COLUMN);
    action->kind = constraint ? AST_ADD_CONSTRAINT : AST_ADD_COLUMN;
    action->if_exists = (named || !constraint) && parser_if_exists(parser, true);
    action->add = ARENA_NEW(parser->arena, struct ast_create_table);
    action->add->relation = alter->relation;
    parser_table_element(parser, action->add);
}

static void drop(struct parser *parser, struct ast_alter_action *action) {
    bool constraint = parser_accept(parser, KW_CONSTRAINT);
    action->kind = constraint ? AST_DROP_CONSTRAINT : AST_DROP_COLUMN;
    if (!constraint) (void)parser_accept(parser, KW_COLUMN);
    action->if_exists = parser_if_exists(parser, false);
    action->name = parser_name(parser);
    action->cascade = parser_accept(parser, KW_CASCADE);
    if (!action->cascade) (void)parser_accept(parser, KW_RESTRICT);
}

/* ALTER COLUMN a TYPE t USING x */
static void set_type(struct parser *parser, struct ast_alter_action *action) {
    action->kind = AST_SET_TYPE;
    action->column.type = parser_type(parser);
    action->column.collate = parser_collation(parser);
    if (!parser_accept(parser, KW_USING)) return;
    size_t begin = parser_begin(parser);
    action->column.default_value = parser_expr(parser);
    action->column.default_text = parser_text_from(parser, begin);
}

static void column_options(struct parser *parser, struct ast_alter_action *action, bool reset) {
    action->kind = AST_SET_COLUMN_OPTIONS;
    action->parameters = parser_parameters(parser, reset);
}

static void set_statistics(struct parser *parser, struct ast_alter_action *action) {
    bool negative = parser_accept_operator(parser, "-");
    if (!negative) (void)parser_accept_operator(parser, "+");
    const struct sql_token *token = parser_peek(parser, 0);
    action->kind = AST_SET_STATISTICS;
    if (token->kind != TOKEN_INTEGER || token->integer > INT32_MAX) {
        parser_syntax_error(parser);
        return;
    }
    action->statistics_target = (int32_t)(negative ? -token->integer : token->integer);
    parser_advance(parser);
}

static void alter_constraint(struct parser *parser, struct ast_alter_action *action) {
    struct ast_constraint key = {.kind = AST_FOREIGN_KEY};
    action->kind = AST_ALTER_CONSTRAINT;
    action->name = parser_name(parser);
    parser_constraint_attributes(parser, &key);
    action->deferrable = key.deferrable;
    action->deferred = key.deferred;
    if (key.not_valid)
        parser_error(parser, 0, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "FOREIGN KEY constraints cannot be marked NOT VALID");
}

static bool at_identity_option(struct parser *parser) {
    static const enum sql_keyword words[] = {KW_GENERATED, KW_INCREMENT, KW_MINVALUE, KW_MAXVALUE,
                                             KW_START,     KW_CACHE,     KW_CYCLE,    KW_NO};
    for (size_t i = 0; i < ARRAY_LEN(words) && parser_at(parser, KW_SET); i++)
        if (parser_at_ahead(parser, 1, words[i])) return true;
    return parser_at(parser, KW_RESTART);
}

/* Any of SET GENERATED ..., SET sequence_option and RESTART, without commas. */
static void set_identity(struct parser *parser, struct ast_alter_action *action) {
    struct ast_sequence_options *options = ARENA_NEW(parser->arena, struct ast_sequence_options);
    action->kind = AST_SET_IDENTITY;
    while (at_identity_option(parser)) {
        (void)parser_accept(parser, KW_SET);
        if (!parser_accept(parser, KW_GENERATED)) {
            (void)parser_sequence_option(parser, options);
            action->column.identity = options;
            continue;
        }
        if (action->column.generation != AST_DEFAULTED)
            parser_error(parser, 0, SQLSTATE_SYNTAX_ERROR, "conflicting or redundant options");
        bool always = !parser_accept(parser, KW_BY);
        parser_expect(parser, always ? KW_ALWAYS : KW_DEFAULT);
        action->column.generation = always ? AST_IDENTITY_ALWAYS : AST_IDENTITY;
    }
}

static void alter_column(struct parser *parser, struct ast_alter_action *action) {
    (void)parser_accept(parser, KW_COLUMN);
    action->column.position = parser_position(parser);
    action->column.name = action->name = parser_name(parser);
    if (parser_accept(parser, KW_TYPE)) {
        set_type(parser, action);
        return;
    }
    if (parser_accept(parser, KW_ADD)) {
        action->kind = AST_ADD_IDENTITY;
        parser_expect(parser, KW_GENERATED);
        parser_generated(parser, &action->column, action->column.position, "");
        if (action->column.identity == NULL) parser_syntax_error(parser);
        return;
    }
    if (parser_accept(parser, KW_RESET)) {
        column_options(parser, action, true);
        return;
    }
    if (at_identity_option(parser)) {
        set_identity(parser, action);
        return;
    }
    bool set = parser_accept(parser, KW_SET);
    if (!set) parser_expect(parser, KW_DROP);
    if (parser_accept(parser, KW_NOT)) {
        parser_expect(parser, KW_NULL);
        action->kind = set ? AST_SET_NOT_NULL : AST_DROP_NOT_NULL;
    } else if (parser_accept(parser, KW_DEFAULT)) {
        action->kind = AST_CHANGE_DEFAULT;
        if (!set) return;
        size_t begin = parser_begin(parser);
        action->column.default_value = parser_expr(parser);
        action->column.default_text = parser_text_from(parser, begin);
    } else if (!set && parser_accept(parser, KW_IDENTITY)) {
        action->kind = AST_DROP_IDENTITY;
        action->if_exists = parser_if_exists(parser, false);
    } else if (!set && parser_accept_word(parser, "expression")) {
        action->kind = AST_DROP_EXPRESSION;
        action->if_exists = parser_if_exists(parser, false);
    } else if (set && parser_at_self(parser, '(')) {
        column_options(parser, action, false);
    } else if (set && parser_accept(parser, KW_STATISTICS)) {
        set_statistics(parser, action);
    } else if (set && parser_accept_word(parser, "storage")) {
        action->kind = AST_SET_STORAGE;
        action->storage = parser_name(parser);
    } else if (set && parser_accept(parser, KW_DATA)) {
        parser_expect(parser, KW_TYPE);
        set_type(parser, action);
    } else {
        parser_refuse_word(parser, parser_position(parser),
                           set ? "ALTER COLUMN ... SET" : "ALTER COLUMN ... DROP");
    }
}

/* SET SCHEMA s, RENAME TO b, RENAME a TO b, RENAME CONSTRAINT a TO b */
static void rename_something(struct parser *parser, struct ast_alter_action *action) {
    action->kind = AST_RENAME_TABLE;
    if (!parser_accept(parser, KW_RENAME)) {
        parser_expect(parser, KW_SET);
        parser_expect(parser, KW_SCHEMA);
        action->new_schema = parser_name(parser);
        return;
    }
    if (!parser_accept(parser, KW_TO)) {
        bool constraint = parser_accept(parser, KW_CONSTRAINT);
        if (!constraint) (void)parser_accept(parser, KW_COLUMN);
        action->kind = constraint ? AST_RENAME_CONSTRAINT : AST_RENAME_COLUMN;
        action->name = parser_name(parser);
        parser_expect(parser, KW_TO);
    }
    action->new_name = parser_name(parser);
}

bool parser_at_set_logging(struct parser *parser) {
    const struct sql_token *word = parser_peek(parser, 1);
    return parser_at(parser, KW_SET) &&
           (word->keyword == KW_UNLOGGED || (word->name && strcmp(word->name, "logged") == 0));
}

static void one_action(struct parser *parser, struct ast_alter_table *alter,
                       struct ast_alter_action *action) {
    refuse_feature(parser);
    parser_refuse_any(parser, refused_actions, ARRAY_LEN(refused_actions));
    if (parser_accept(parser, KW_ADD)) {
        add(parser, alter, action);
    } else if (parser_accept(parser, KW_DROP)) {
        drop(parser, action);
    } else if (parser_accept(parser, KW_ALTER)) {
        if (parser_accept(parser, KW_CONSTRAINT))
            alter_constraint(parser, action);
        else
            alter_column(parser, action);
    } else if (parser_accept(parser, KW_VALIDATE)) {
        parser_expect(parser, KW_CONSTRAINT);
        action->kind = AST_VALIDATE_CONSTRAINT;
        action->name = parser_name(parser);
    } else if (parser_accept(parser, KW_CLUSTER)) {
        parser_expect(parser, KW_ON);
        action->kind = AST_CLUSTER_ON;
        action->name = parser_name(parser);
    } else if (parser_at(parser, KW_SET) && parser_at_ahead(parser, 1, KW_WITHOUT)) {
        parser_expect(parser, KW_SET);
        parser_expect(parser, KW_WITHOUT);
        bool oids = alter->kind != AST_INDEX && parser_accept_word(parser, "oids");
        if (!oids) parser_expect(parser, KW_CLUSTER);
        action->kind = oids ? AST_SET_OPTIONS : AST_CLUSTER_ON;
    } else if (parser_at_set_logging(parser)) {
        parser_advance(parser);
        action->kind = parser_at(parser, KW_UNLOGGED) ? AST_SET_UNLOGGED : AST_SET_LOGGED;
        parser_advance(parser);
    } else if (parser_at(parser, KW_SET) || parser_at(parser, KW_RESET)) {
        bool reset = parser_at(parser, KW_RESET);
        parser_advance(parser);
        if (!reset && !parser_at_self(parser, '('))
            parser_refuse_word(parser, parser_position(parser), "ALTER TABLE ... SET");
        action->kind = alter->kind == AST_INDEX ? AST_SET_INDEX_OPTIONS : AST_SET_OPTIONS;
        if (alter->kind == AST_INDEX)
            action->parameters = parser_parameters(parser, reset);
        else
            action->options = parser_table_options(parser, reset);
    } else {
        parser_syntax_error(parser);
    }
}

void parser_alter_table(struct parser *parser, struct ast_statement *statement,
                        struct ast_alter_table *alter) {
    statement->kind = AST_ALTER_TABLE;
    statement->alter_table = alter;
    bool renames = parser_at(parser, KW_RENAME) ||
                   (parser_at(parser, KW_SET) && parser_at_ahead(parser, 1, KW_SCHEMA));
    do {
        struct ast_alter_action action = {0};
        if (renames) {
            rename_something(parser, &action);
        } else {
            one_action(parser, alter, &action);
        }
        alter->actions =
            parser_grow(parser, alter->actions, alter->action_count, sizeof(*alter->actions));
        alter->actions[alter->action_count++] = action;
    } while (!renames && alter->kind != AST_SEQUENCE && alter->kind != AST_INDEX &&
             parser_accept_self(parser, ','));
}
