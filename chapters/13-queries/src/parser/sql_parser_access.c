/* sql_parser_access.c - statements on databases and roles; GRANT and REVOKE. */
#include "mem.h"
#include "sql_ast_access.h"
#include "sql_parser_internal.h"

static void expect_word(struct parser *parser, const char *word) {
    if (!parser_accept_word(parser, word)) parser_syntax_error(parser);
}

/* A list of names in which reserved words are allowed: SELECT, CURRENT_USER. */
static struct ast_names labels(struct parser *parser) {
    struct ast_names names = {0};
    do {
        (void)parser_accept(parser, KW_GROUP);
        names.items = parser_grow(parser, names.items, names.count, sizeof(*names.items));
        names.items[names.count++] = parser_label(parser);
    } while (parser_accept_self(parser, ','));
    return names;
}

static const char *string_value(struct parser *parser) {
    if (parser_peek(parser, 0)->kind != TOKEN_STRING) parser_syntax_error(parser);
    return parser_variable_value(parser);
}

/* ---- options --------------------------------------------------------------------------------- */

static void database_option(struct parser *parser, struct ast_global_option *option) {
    option->name = parser_label(parser);
    if (strcmp(option->name, "connection") == 0 && parser_accept(parser, KW_LIMIT))
        option->name = "connection_limit";
    (void)parser_accept_operator(parser, "=");
    if (!parser_accept(parser, KW_DEFAULT)) option->value = parser_variable_value(parser);
}

static void role_attribute(struct parser *parser, struct ast_global_option *option) {
    static const char *const attributes[] = {"superuser", "createdb",    "createrole", "inherit",
                                             "login",     "replication", "bypassrls"};
    const char *word = parser_label(parser);
    bool negated = strncmp(word, "no", 2) == 0;
    option->name = negated ? word + 2 : word;
    option->value = negated ? "false" : "true";
    for (size_t i = 0; i < ARRAY_LEN(attributes); i++) {
        if (strcmp(option->name, attributes[i]) == 0) return;
    }
    parser_error(parser, option->position, SQLSTATE_SYNTAX_ERROR, "unrecognized role option \"%s\"",
                 word);
}

static void role_option(struct parser *parser, bool creates, struct ast_global_option *option) {
    if (parser_accept_word(parser, "encrypted") || parser_at_word(parser, "password")) {
        expect_word(parser, "password");
        option->name = "password";
        if (!parser_accept(parser, KW_NULL)) option->value = string_value(parser);
    } else if (parser_accept_word(parser, "valid")) {
        expect_word(parser, "until");
        option->name = "valid_until";
        option->value = string_value(parser);
    } else if (parser_accept_word(parser, "connection")) {
        parser_expect(parser, KW_LIMIT);
        option->name = "connection_limit";
        option->value = parser_variable_value(parser);
    } else if (creates && parser_accept(parser, KW_IN)) {
        if (!parser_accept(parser, KW_GROUP)) expect_word(parser, "role");
        option->name = "in_role";
        option->roles = labels(parser);
    } else if (creates && (parser_at_word(parser, "role") || parser_at_word(parser, "admin"))) {
        option->name = parser_label(parser);
        option->roles = labels(parser);
    } else {
        role_attribute(parser, option);
    }
}

static void options(struct parser *parser, const struct ast_statement *statement) {
    enum { OPTIONS_MAX = 32 };
    struct ast_global *global = statement->global;
    global->options = ARENA_ARRAY(parser->arena, struct ast_global_option, OPTIONS_MAX);
    (void)parser_accept(parser, KW_WITH);
    while (parser_peek(parser, 0)->kind != TOKEN_END && !parser_at_self(parser, ';') &&
           global->option_count < OPTIONS_MAX) {
        struct ast_global_option option = {.position = parser_position(parser)};
        if (statement->kind == AST_DATABASE)
            database_option(parser, &option);
        else
            role_option(parser, global->action == AST_GLOBAL_CREATE, &option);
        for (size_t i = 0; i < global->option_count; i++) {
            if (strcmp(global->options[i].name, option.name) != 0) continue;
            parser_error(parser, option.position, SQLSTATE_SYNTAX_ERROR,
                         "conflicting or redundant options");
        }
        global->options[global->option_count++] = option;
    }
}

/* ---- CREATE, ALTER, DROP --------------------------------------------------------------------- */

static void alter_global(struct parser *parser, struct ast_statement *statement) {
    struct ast_global *global = statement->global;
    bool is_role = statement->kind == AST_ROLE;
    bool all_roles = is_role && parser_accept(parser, KW_ALL);
    if (!all_roles) global->name = parser_label(parser);
    if (is_role && parser_accept(parser, KW_IN)) {
        expect_word(parser, "database");
        global->database = parser_name(parser);
    }
    if (all_roles && global->database) { /* another spelling of ALTER DATABASE */
        statement->kind = AST_DATABASE;
        global->name = global->database;
    }
    if (all_roles || global->database || parser_at(parser, KW_SET) || parser_at(parser, KW_RESET)) {
        global->action = AST_GLOBAL_SET;
        global->variable = parser_stored_setting(parser);
    } else if (parser_at(parser, KW_RENAME) || (!is_role && parser_at(parser, KW_OWNER))) {
        global->action = parser_at(parser, KW_RENAME) ? AST_GLOBAL_RENAME : AST_GLOBAL_SET_OWNER;
        parser_advance(parser);
        parser_expect(parser, KW_TO);
        global->target = parser_label(parser);
    } else {
        global->action = AST_GLOBAL_ALTER;
        options(parser, statement);
    }
}

static void drop_global(struct parser *parser, const struct ast_statement *statement) {
    struct ast_global *global = statement->global;
    global->action = AST_GLOBAL_DROP;
    global->if_exists = parser_if_exists(parser, false);
    if (statement->kind == AST_ROLE) {
        global->dropped = labels(parser);
        return;
    }
    global->name = parser_name(parser);
    if (!parser_accept(parser, KW_WITH) && !parser_at_self(parser, '(')) return;
    parser_expect_self(parser, '(');
    expect_word(parser, "force");
    global->force = true;
    parser_expect_self(parser, ')');
}

static void owned(struct parser *parser, struct ast_statement *statement, bool drops) {
    struct ast_global *global = ARENA_NEW(parser->arena, struct ast_global);
    statement->kind = AST_ROLE;
    statement->global = global;
    global->action = drops ? AST_GLOBAL_DROP_OWNED : AST_GLOBAL_REASSIGN_OWNED;
    global->tag = drops ? "DROP OWNED" : "REASSIGN OWNED";
    expect_word(parser, "owned");
    parser_expect(parser, KW_BY);
    global->owners = labels(parser);
    if (!drops) {
        parser_expect(parser, KW_TO);
        global->target = parser_label(parser);
    } else if (!parser_accept(parser, KW_RESTRICT)) {
        global->cascade = parser_accept(parser, KW_CASCADE);
    }
}

void parser_reassign(struct parser *parser, struct ast_statement *statement) {
    parser_expect(parser, KW_REASSIGN);
    owned(parser, statement, false);
}

bool parser_global(struct parser *parser, struct ast_statement *statement, const char *verb) {
    if (strcmp(verb, "DROP") == 0 && parser_at_word(parser, "owned")) {
        owned(parser, statement, true);
        return true;
    }
    bool is_database = parser_at_word(parser, "database");
    bool is_user = parser_at_word(parser, "user");
    if (!is_database && !is_user && !parser_at_word(parser, "role") && !parser_at(parser, KW_GROUP))
        return false;
    parser_advance(parser);
    if (is_user && parser_at_word(parser, "mapping") && parser_at_ahead(parser, 1, KW_FOR))
        parser_refuse(parser, parser_position(parser), "USER MAPPING is");
    struct ast_global *global = ARENA_NEW(parser->arena, struct ast_global);
    statement->kind = is_database ? AST_DATABASE : AST_ROLE;
    statement->global = global;
    global->is_user = is_user;
    global->tag = arena_printf(parser->arena, "%s %s", verb, is_database ? "DATABASE" : "ROLE");
    if (strcmp(verb, "ALTER") == 0) {
        alter_global(parser, statement);
    } else if (strcmp(verb, "DROP") == 0) {
        drop_global(parser, statement);
    } else {
        global->name = is_database ? parser_name(parser) : parser_label(parser);
        options(parser, statement);
    }
    return true;
}

/* ---- GRANT and REVOKE ------------------------------------------------------------------------ */

static enum ast_grant_target plural_target(struct parser *parser, bool defaults) {
    if (parser_accept(parser, KW_SEQUENCES)) return AST_ON_SEQUENCE;
    if (defaults && parser_accept_word(parser, "schemas")) return AST_ON_SCHEMA;
    if (parser_accept_word(parser, "functions") || parser_accept_word(parser, "routines") ||
        parser_accept_word(parser, "procedures"))
        return AST_ON_FUNCTIONS;
    if (!parser_accept_word(parser, "tables"))
        parser_refuse_word(parser, parser_position(parser), "a privilege on");
    return AST_ON_TABLE;
}

static enum ast_routine_class routine_class(struct parser *parser, bool plural) {
    if (parser_at_word(parser, plural ? "functions" : "function")) return AST_ONLY_FUNCTION;
    if (parser_at_word(parser, plural ? "procedures" : "procedure")) return AST_ONLY_PROCEDURE;
    return AST_ANY_ROUTINE;
}

/* After ON. A word is a kind of object only if a name follows it. */
static void grant_target(struct parser *parser, struct ast_grant *grant) {
    int position = parser_position(parser);
    grant->target = AST_ON_TABLE;
    grant->in_schemas = parser_accept(parser, KW_ALL);
    grant->routines = routine_class(parser, grant->in_schemas);
    if (grant->in_schemas) {
        grant->target = plural_target(parser, false);
        parser_expect(parser, KW_IN);
        parser_expect(parser, KW_SCHEMA);
    } else if (!parser_accept(parser, KW_TABLE) && parser_at_name_ahead(parser, 1)) {
        if (parser_accept(parser, KW_SEQUENCE))
            grant->target = AST_ON_SEQUENCE;
        else if (parser_accept(parser, KW_SCHEMA))
            grant->target = AST_ON_SCHEMA;
        else if (parser_accept_word(parser, "database"))
            grant->target = AST_ON_DATABASE;
        else if (parser_accept_word(parser, "function") || parser_accept_word(parser, "routine") ||
                 parser_accept_word(parser, "procedure"))
            grant->target = AST_ON_FUNCTIONS;
        else
            parser_refuse_word(parser, position, "a privilege on a");
    }
}

/* The signature is kept as text, because its grammar belongs to a plug-in. */
static struct ast_relation granted_function(struct parser *parser) {
    size_t begin = parser_begin(parser);
    struct ast_relation function = parser_relation(parser);
    for (int open = parser_accept_self(parser, '('); open > 0 && !parser_failed(parser);) {
        if (parser_peek(parser, 0)->kind == TOKEN_END) parser_syntax_error(parser);
        open += parser_at_self(parser, '(') - parser_at_self(parser, ')');
        parser_advance(parser);
    }
    function.name = arena_string(parser->arena, parser_text_from(parser, begin));
    return function;
}

static void grant_objects(struct parser *parser, struct ast_grant *grant) {
    bool functions = !grant->in_schemas && grant->target == AST_ON_FUNCTIONS;
    bool qualified = !grant->in_schemas && grant->target <= AST_ON_SEQUENCE;
    do {
        grant->objects =
            parser_grow(parser, grant->objects, grant->object_count, sizeof(*grant->objects));
        grant->objects[grant->object_count++] =
            functions   ? granted_function(parser)
            : qualified ? parser_relation(parser)
                        : (struct ast_relation){.name = parser_name(parser)};
    } while (parser_accept_self(parser, ','));
}

static void member_options(struct parser *parser, struct ast_grant *grant) {
    do {
        enum ast_member_option *option = &grant->admin;
        if (parser_accept(parser, KW_SET))
            option = &grant->set;
        else if (parser_accept_word(parser, "inherit"))
            option = &grant->inherit;
        else
            expect_word(parser, "admin");
        *option = parser_accept(parser, KW_FALSE) ? AST_MEMBER_FALSE : AST_MEMBER_TRUE;
        if (*option == AST_MEMBER_TRUE && !parser_accept(parser, KW_TRUE))
            expect_word(parser, "option");
    } while (parser_accept_self(parser, ','));
    grant->option = grant->admin == AST_MEMBER_TRUE;
}

static void grant_or_revoke(struct parser *parser, struct ast_statement *statement,
                            struct ast_grant *grant) {
    statement->kind = AST_GRANT;
    statement->grant = grant;
    grant->revoke = parser_accept(parser, KW_REVOKE);
    if (!grant->revoke) parser_expect(parser, KW_GRANT);
    if (grant->revoke && parser_at_ahead(parser, 2, KW_FOR)) {
        if (parser_at(parser, KW_SET) || parser_at_word(parser, "inherit"))
            parser_refuse(parser, parser_position(parser), "revoking this option is");
        if (!parser_accept(parser, KW_GRANT)) expect_word(parser, "admin");
        expect_word(parser, "option");
        parser_advance(parser);
        grant->option = true;
    }
    if (parser_accept(parser, KW_ALL))
        (void)parser_accept_word(parser, "privileges");
    else
        grant->granted = labels(parser);
    if (parser_at_self(parser, '('))
        parser_refuse(parser, parser_position(parser), "column privileges are");
    grant->target = AST_ON_ROLE;
    if (grant->defaults) {
        parser_expect(parser, KW_ON);
        grant->target = plural_target(parser, true);
    } else if (grant->granted.count == 0 || parser_at(parser, KW_ON)) {
        parser_expect(parser, KW_ON);
        grant_target(parser, grant);
        grant_objects(parser, grant);
    }
    parser_expect(parser, grant->revoke ? KW_FROM : KW_TO);
    grant->grantees = labels(parser);
    bool has_options = !grant->revoke && parser_accept(parser, KW_WITH);
    if (has_options && grant->target == AST_ON_ROLE) {
        member_options(parser, grant);
    } else if (has_options) {
        expect_word(parser, "grant");
        expect_word(parser, "option");
        grant->option = true;
    }
    if (!grant->defaults && parser_accept_word(parser, "granted")) {
        parser_expect(parser, KW_BY);
        grant->grantor = parser_label(parser);
    }
    if (grant->revoke && !parser_accept(parser, KW_RESTRICT))
        grant->cascade = parser_accept(parser, KW_CASCADE);
}

void parser_grant(struct parser *parser, struct ast_statement *statement) {
    grant_or_revoke(parser, statement, ARENA_NEW(parser->arena, struct ast_grant));
}

void parser_default_privileges(struct parser *parser, struct ast_statement *statement) {
    struct ast_grant *grant = ARENA_NEW(parser->arena, struct ast_grant);
    grant->defaults = grant->in_schemas = true;
    expect_word(parser, "privileges");
    for (;;) {
        if (grant->creators.count == 0 && parser_accept(parser, KW_FOR)) {
            if (!parser_accept_word(parser, "user")) expect_word(parser, "role");
            grant->creators = labels(parser);
        } else if (grant->object_count == 0 && parser_accept(parser, KW_IN)) {
            parser_expect(parser, KW_SCHEMA);
            grant_objects(parser, grant);
        } else {
            break;
        }
    }
    grant_or_revoke(parser, statement, grant);
}
