/* sql_parser_session.c - statements about the session: transactions, SET and SHOW, EXPLAIN; and the
 * choice of what a statement is by its first word.
 *
 * What a variable means is the session's matter; here a value is a text. */
#include "buf.h"
#include "mem.h"
#include "sql_datetime.h"
#include "sql_parser_internal.h"

/* ---- transactions --------------------------------------------------------------------------- */

static enum ast_isolation isolation_level(struct parser *parser) {
    if (parser_accept(parser, KW_SERIALIZABLE)) return AST_SERIALIZABLE;
    if (parser_accept(parser, KW_REPEATABLE)) {
        parser_expect(parser, KW_READ);
        return AST_REPEATABLE_READ;
    }
    parser_expect(parser, KW_READ);
    if (parser_accept(parser, KW_COMMITTED)) return AST_READ_COMMITTED;
    parser_expect(parser, KW_UNCOMMITTED);
    return AST_READ_UNCOMMITTED;
}

/* One mode; false if there is none here. */
static bool transaction_mode(struct parser *parser, struct ast_transaction *transaction) {
    if (parser_accept(parser, KW_ISOLATION)) {
        parser_expect(parser, KW_LEVEL);
        transaction->isolation = isolation_level(parser);
    } else if (parser_at(parser, KW_READ)) {
        parser_advance(parser);
        if (parser_accept(parser, KW_ONLY)) {
            transaction->access = AST_READ_ONLY;
        } else {
            parser_expect(parser, KW_WRITE);
            transaction->access = AST_READ_WRITE;
        }
    } else if (parser_at(parser, KW_NOT)) {
        parser_advance(parser);
        parser_expect(parser, KW_DEFERRABLE);
        transaction->not_deferrable = true;
    } else if (parser_accept(parser, KW_DEFERRABLE)) {
        transaction->deferrable = true;
    } else {
        return parser_accept_as_of(parser);
    }
    return true;
}

/* Modes, with or without commas between them. */
static void transaction_modes(struct parser *parser, struct ast_transaction *transaction,
                              bool required) {
    if (!transaction_mode(parser, transaction)) {
        if (required) parser_syntax_error(parser);
        return;
    }
    for (;;) {
        bool comma = parser_accept_self(parser, ',');
        if (!transaction_mode(parser, transaction)) {
            if (comma) parser_syntax_error(parser);
            return;
        }
    }
}

static struct ast_transaction *transaction_node(struct parser *parser,
                                                struct ast_statement *statement,
                                                enum ast_statement_kind kind) {
    statement->kind = kind;
    statement->transaction = ARENA_NEW(parser->arena, struct ast_transaction);
    return statement->transaction;
}

static void work_or_transaction(struct parser *parser) {
    if (!parser_accept(parser, KW_WORK)) (void)parser_accept(parser, KW_TRANSACTION);
}

static void begin_statement(struct parser *parser, struct ast_statement *statement) {
    struct ast_transaction *transaction = transaction_node(parser, statement, AST_BEGIN);
    transaction->start = parser_at(parser, KW_START);
    parser_advance(parser);
    if (transaction->start) {
        parser_expect(parser, KW_TRANSACTION);
    } else {
        work_or_transaction(parser);
    }
    transaction_modes(parser, transaction, false);
}

/* [SAVEPOINT] name: a savepoint may be called so, too. */
static const char *savepoint_name(struct parser *parser) {
    if (parser_at(parser, KW_SAVEPOINT) && parser_at_name_ahead(parser, 1)) parser_advance(parser);
    return parser_name(parser);
}

static void savepoint_statement(struct parser *parser, struct ast_statement *statement) {
    bool make = parser_at(parser, KW_SAVEPOINT);
    struct ast_transaction *transaction =
        transaction_node(parser, statement, make ? AST_SAVEPOINT : AST_RELEASE);
    parser_advance(parser);
    transaction->savepoint = make ? parser_name(parser) : savepoint_name(parser);
}

/* COMMIT, END, ROLLBACK, ABORT. */
static void end_statement(struct parser *parser, struct ast_statement *statement, bool commit) {
    struct ast_transaction *transaction =
        transaction_node(parser, statement, commit ? AST_COMMIT : AST_ROLLBACK);
    int position = parser_position(parser);
    parser_advance(parser);
    if (parser_at(parser, KW_PREPARED))
        parser_refuse(parser, position, commit ? "COMMIT PREPARED is" : "ROLLBACK PREPARED is");
    work_or_transaction(parser);
    if (!commit && parser_accept(parser, KW_TO)) {
        statement->kind = AST_ROLLBACK_TO;
        transaction->savepoint = savepoint_name(parser);
        return;
    }
    if (parser_accept(parser, KW_AND)) {
        transaction->chain = !parser_accept(parser, KW_NO);
        parser_expect(parser, KW_CHAIN);
    }
}

/* ---- variables ------------------------------------------------------------------------------ */

static struct ast_variable *variable_node(struct parser *parser, struct ast_statement *statement,
                                          enum ast_statement_kind kind) {
    statement->kind = kind;
    statement->variable = ARENA_NEW(parser->arena, struct ast_variable);
    statement->variable->position = parser_position(parser);
    return statement->variable;
}

/* name, or prefix.name for variables of extensions. Variables ignore case even when quoted. */
static const char *variable_name(struct parser *parser) {
    char *name = arena_strdup(parser->arena, parser_name(parser));
    while (parser_accept_self(parser, '.')) {
        name = arena_printf(parser->arena, "%s.%s", name, parser_name(parser));
    }
    for (char *c = name; *c != '\0'; c++) {
        if (*c >= 'A' && *c <= 'Z') *c = (char)(*c - 'A' + 'a');
    }
    return name;
}

/* One value: a word, a string, a number. */
static const char *variable_value(struct parser *parser) {
    const char *sign = "";
    if (parser_accept_operator(parser, "-")) {
        sign = "-";
    } else {
        (void)parser_accept_operator(parser, "+");
    }
    const struct sql_token *token = parser_peek(parser, 0);
    bool number = token->kind == TOKEN_INTEGER || token->kind == TOKEN_NUMERIC;
    if (number || (token->kind == TOKEN_STRING && sign[0] == '\0')) {
        const char *text = arena_string(parser->arena, token->value);
        parser_advance(parser);
        return sign[0] == '\0' ? text : arena_printf(parser->arena, "-%s", text);
    }
    bool is_boolean =
        parser_at(parser, KW_TRUE) || parser_at(parser, KW_FALSE) || parser_at(parser, KW_ON);
    if (sign[0] != '\0' ||
        (!is_boolean && !parser_at_function_name(parser) && !parser_at_name(parser))) {
        parser_syntax_error(parser);
    }
    return parser_label(parser);
}

/* Those of search_path are names, which keep their quotes. */
static const char *variable_values(struct parser *parser, const char *name) {
    bool names = strcmp(name, "search_path") == 0;
    struct buf all = BUF_INIT;
    do {
        const char *value = variable_value(parser);
        if (all.len > 0) buf_append_string(&all, ", ");
        buf_append_string(&all, names ? sql_quote_name(parser->arena, value) : value);
    } while (parser_accept_self(parser, ','));
    const char *joined = arena_string(parser->arena, buf_slice(&all));
    buf_deinit(&all);
    return joined;
}

/* A zone's name, or INTERVAL '...' [HOUR [TO MINUTE]], which becomes a number of hours. */
static const char *zone_value(struct parser *parser) {
    if (!parser_accept(parser, KW_INTERVAL)) return variable_value(parser);
    if (parser_peek(parser, 0)->kind != TOKEN_STRING) parser_syntax_error(parser);
    const char *text = variable_value(parser);
    int32_t fields = parser_accept(parser, KW_HOUR) ? SQL_FIELD_HOUR : SQL_FIELDS_ALL;
    if (fields == SQL_FIELD_HOUR && parser_accept(parser, KW_TO)) {
        parser_expect(parser, KW_MINUTE);
        fields |= SQL_FIELD_MINUTE;
    }
    if (parser_failed(parser)) return text;
    struct sql_typed type = {.type = SQL_INTERVAL, .typmod = fields << 16 | SQL_PRECISION_ANY};
    struct sql_datum offset = {0};
    struct sql_error error;
    if (sql_datum_parse(parser->arena, NULL, type, slice_of_string(text), &offset, &error) !=
        STATUS_OK)
        parser_error(parser, 0, error.sqlstate, "%s", error.message);
    else if (offset.interval.months != 0 || offset.interval.days != 0)
        parser_error(parser, 0, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "a time zone interval cannot have months or days");
    return arena_printf(parser->arena, "%f", (double)offset.interval.us / (double)US_PER_HOUR);
}

/* SET TIME ZONE x, SET NAMES x, SET SCHEMA x: spellings of their own. False if it is none. */
static bool set_special(struct parser *parser, struct ast_variable *variable) {
    if (parser_at(parser, KW_TIME) && parser_at_ahead(parser, 1, KW_ZONE)) {
        parser_advance(parser);
        parser_advance(parser);
        variable->name = "timezone";
        bool to_default = parser_accept(parser, KW_DEFAULT) || parser_accept(parser, KW_LOCAL);
        if (!to_default) variable->value = zone_value(parser);
        return true;
    }
    if (parser_at(parser, KW_NAMES)) {
        parser_advance(parser);
        variable->name = "client_encoding";
        bool value = parser_peek(parser, 0)->kind == TOKEN_STRING;
        if (value) variable->value = variable_value(parser);
        if (!value) (void)parser_accept(parser, KW_DEFAULT);
        return true;
    }
    if (parser_at(parser, KW_SCHEMA) && parser_peek(parser, 1)->kind == TOKEN_STRING) {
        parser_advance(parser);
        variable->name = "search_path";
        variable->value = sql_quote_name(parser->arena, variable_value(parser));
        return true;
    }
    return false;
}

static bool accept_session_authorization(struct parser *parser) {
    return parser_at_ahead(parser, 1, KW_AUTHORIZATION) && parser_accept(parser, KW_SESSION) &&
           parser_accept(parser, KW_AUTHORIZATION);
}

/* SET ROLE x, SET SESSION AUTHORIZATION x. False if it is neither. */
static bool set_role(struct parser *parser, struct ast_variable *variable) {
    bool has_value =
        parser_peek(parser, 1)->kind == TOKEN_STRING || parser_at_name_ahead(parser, 1);
    if (accept_session_authorization(parser))
        variable->name = "session_authorization";
    else if (has_value && parser_accept_word(parser, "role"))
        variable->name = "role";
    else
        return false;
    if (!parser_accept(parser, KW_DEFAULT)) variable->value = variable_value(parser);
    return true;
}

static void set_variable(struct parser *parser, struct ast_variable *variable) {
    if (set_special(parser, variable) || set_role(parser, variable)) return;
    variable->position = parser_position(parser);
    variable->name = variable_name(parser);
    if (!parser_accept(parser, KW_TO) && !parser_accept_operator(parser, "=")) {
        parser_syntax_error(parser);
    }
    if (!parser_accept(parser, KW_DEFAULT))
        variable->value = variable_values(parser, variable->name);
}

const char *parser_variable_value(struct parser *parser) { return variable_value(parser); }

const struct ast_variable *parser_stored_setting(struct parser *parser) {
    struct ast_variable *variable = ARENA_NEW(parser->arena, struct ast_variable);
    if (parser_accept(parser, KW_RESET)) {
        variable->name = parser_accept(parser, KW_ALL) ? "all" : variable_name(parser);
    } else {
        parser_expect(parser, KW_SET);
        set_variable(parser, variable);
    }
    return variable;
}

static void set_constraints(struct parser *parser, struct ast_statement *statement) {
    struct ast_tables *names = ARENA_NEW(parser->arena, struct ast_tables);
    statement->kind = AST_SET_CONSTRAINTS;
    statement->tables = names;
    for (bool more = !parser_accept(parser, KW_ALL); more; more = parser_accept_self(parser, ',')) {
        names->items = parser_grow(parser, names->items, names->count, sizeof(*names->items));
        names->items[names->count++] = parser_relation(parser);
    }
    names->deferred = parser_accept(parser, KW_DEFERRED);
    if (!names->deferred) parser_expect(parser, KW_IMMEDIATE);
}

static void set_statement(struct parser *parser, struct ast_statement *statement) {
    parser_advance(parser);
    if (parser_at(parser, KW_TRANSACTION)) {
        parser_advance(parser);
        struct ast_transaction *modes = transaction_node(parser, statement, AST_SET_TRANSACTION);
        if (!parser_accept_snapshot(parser)) transaction_modes(parser, modes, true);
        return;
    }
    bool local = parser_accept(parser, KW_LOCAL);
    bool session = !local && parser_at(parser, KW_SESSION) && parser_at_name_ahead(parser, 1);
    if (session) parser_advance(parser);
    if (session && parser_at(parser, KW_CHARACTERISTICS)) {
        parser_advance(parser);
        parser_expect(parser, KW_AS);
        parser_expect(parser, KW_TRANSACTION);
        transaction_modes(
            parser, transaction_node(parser, statement, AST_SET_SESSION_CHARACTERISTICS), true);
        return;
    }
    if (parser_accept(parser, KW_CONSTRAINTS)) {
        set_constraints(parser, statement);
        return;
    }
    struct ast_variable *variable = variable_node(parser, statement, AST_SET);
    variable->local = local;
    set_variable(parser, variable);
}

static bool cancel_job(struct parser *parser, struct ast_statement *statement) {
    if (!parser_accept_word(parser, "cancel")) return false;
    if (!parser_accept_word(parser, "job") || parser_peek(parser, 0)->kind != TOKEN_INTEGER)
        parser_syntax_error(parser);
    statement->kind = AST_CANCEL_JOB;
    statement->job_id = (uint64_t)parser_peek(parser, 0)->integer;
    parser_advance(parser);
    return true;
}

/* SHOW TABLES, SHOW JOBS, SHOW COLUMNS FROM t: words that are no keywords of PostgreSQL's. */
static bool show_catalog(struct parser *parser, struct ast_statement *statement) {
    if (parser_at_word(parser, "tables") || parser_at_word(parser, "jobs")) {
        statement->kind = parser_at_word(parser, "jobs") ? AST_SHOW_JOBS : AST_SHOW_TABLES;
        parser_advance(parser);
        return true;
    }
    if (!parser_at_word(parser, "columns") || !parser_at_ahead(parser, 1, KW_FROM)) return false;
    parser_advance(parser);
    parser_advance(parser);
    statement->kind = AST_SHOW_COLUMNS;
    statement->relation = ARENA_NEW(parser->arena, struct ast_relation);
    *statement->relation = parser_relation(parser);
    return true;
}

static void show_statement(struct parser *parser, struct ast_statement *statement,
                           enum ast_statement_kind kind) {
    parser_advance(parser);
    if (kind == AST_SHOW && show_catalog(parser, statement)) return;
    struct ast_variable *variable = variable_node(parser, statement, kind);
    if (parser_accept(parser, KW_ALL)) {
        variable->name = "all";
    } else if (accept_session_authorization(parser)) {
        variable->name = "session_authorization";
    } else if (parser_at(parser, KW_TIME) && parser_at_ahead(parser, 1, KW_ZONE)) {
        parser_advance(parser);
        parser_advance(parser);
        variable->name = "timezone";
    } else if (parser_at(parser, KW_TRANSACTION) && parser_at_ahead(parser, 1, KW_ISOLATION)) {
        parser_advance(parser);
        parser_advance(parser);
        parser_expect(parser, KW_LEVEL);
        variable->name = "transaction_isolation";
    } else {
        variable->name = variable_name(parser);
    }
}

static void discard_statement(struct parser *parser, struct ast_statement *statement) {
    parser_advance(parser);
    statement->kind = AST_DISCARD;
    if (parser_accept(parser, KW_PLANS) || parser_accept(parser, KW_SEQUENCES) ||
        parser_accept(parser, KW_TEMP) || parser_accept(parser, KW_TEMPORARY)) {
        statement->discard_all = false;
        return;
    }
    parser_expect(parser, KW_ALL);
    statement->discard_all = true;
}

/* ---- EXPLAIN -------------------------------------------------------------------------------- */

static bool explain_boolean(struct parser *parser, const char *option) {
    if (parser_at_self(parser, ',') || parser_at_self(parser, ')')) return true;
    const char *value = variable_value(parser);
    if (parser_failed(parser)) return false;
    if (strcmp(value, "true") == 0 || strcmp(value, "on") == 0 || strcmp(value, "1") == 0) {
        return true;
    }
    if (strcmp(value, "false") != 0 && strcmp(value, "off") != 0 && strcmp(value, "0") != 0) {
        parser_error(parser, 0, SQLSTATE_SYNTAX_ERROR, "%s requires a Boolean value", option);
    }
    return false;
}

static void explain_option(struct parser *parser, struct ast_explain *explain) {
    int position = parser_position(parser);
    static const char *const ignored[] = {"buffers", "settings", "wal"};
    /* ANALYZE is a reserved word. */
    const char *name = parser_at(parser, KW_ANALYZE) || parser_at(parser, KW_ANALYSE)
                           ? "analyze"
                           : (parser_at(parser, KW_VERBOSE) ? "verbose" : NULL);
    if (name != NULL) {
        parser_advance(parser);
    } else {
        name = parser_name(parser);
    }
    if (strcmp(name, "analyze") == 0) {
        explain->analyze = explain_boolean(parser, name);
    } else if (strcmp(name, "verbose") == 0) {
        explain->verbose = explain_boolean(parser, name);
    } else if (strcmp(name, "costs") == 0) {
        explain->costs = explain_boolean(parser, name);
    } else if (strcmp(name, "timing") == 0) {
        explain->timing = explain_boolean(parser, name);
    } else if (strcmp(name, "summary") == 0) {
        explain->summary = explain_boolean(parser, name);
    } else if (strcmp(name, "format") == 0) {
        const char *format = variable_value(parser);
        explain->json = !parser_failed(parser) && strcmp(format, "json") == 0;
        if (!parser_failed(parser) && !explain->json && strcmp(format, "text") != 0) {
            parser_refuse(parser, position, "EXPLAIN in a format other than TEXT or JSON is");
        }
    } else {
        bool known = false;
        for (size_t i = 0; i < ARRAY_LEN(ignored); i++) {
            if (strcmp(name, ignored[i]) == 0) known = true;
        }
        if (known) {
            (void)explain_boolean(parser, name);
        } else {
            parser_error(parser, position, SQLSTATE_SYNTAX_ERROR,
                         "unrecognized EXPLAIN option \"%s\"", name);
        }
    }
}

static void explain_statement(struct parser *parser, struct ast_statement *statement) {
    struct ast_explain *explain = ARENA_NEW(parser->arena, struct ast_explain);
    statement->kind = AST_EXPLAIN;
    statement->explain = explain;
    explain->costs = explain->timing = explain->summary = true;
    parser_advance(parser);
    if (parser_at_self(parser, '(') && !parser_at_select(parser, 1) &&
        parser_peek(parser, 1)->self != '(') {
        parser_advance(parser);
        do {
            explain_option(parser, explain);
        } while (parser_accept_self(parser, ','));
        parser_expect_self(parser, ')');
    } else {
        if (parser_accept(parser, KW_ANALYZE) || parser_accept(parser, KW_ANALYSE)) {
            explain->analyze = true;
        }
        if (parser_accept(parser, KW_VERBOSE)) explain->verbose = true;
    }
    if (parser_at(parser, KW_EXECUTE)) { /* only the session knows which statement that is */
        parser_execute(parser, statement);
        statement->named->explain = explain;
        return;
    }
    bool explainable = parser_at_select(parser, 0) || parser_at_self(parser, '(') ||
                       parser_at(parser, KW_INSERT) || parser_at(parser, KW_UPDATE) ||
                       parser_at(parser, KW_DELETE);
    if (!explainable) parser_syntax_error(parser);
    if (!parser_failed(parser)) explain->statement = parser_statement(parser);
}

/* ---- which statement ------------------------------------------------------------------------ */

/* Statements of PostgreSQL that we have not. */
static void refuse_statement(struct parser *parser) {
    static const struct parser_refusal refused[] = {
        {KW_CALL, "CALL is"},     {KW_CHECKPOINT, "CHECKPOINT is"},
        {KW_IMPORT, "IMPORT is"}, {KW_LISTEN, "LISTEN is"},
        {KW_LOAD, "LOAD is"},     {KW_MERGE, "MERGE is"},
        {KW_NOTIFY, "NOTIFY is"}, {KW_SECURITY, "SECURITY LABEL is"},
    };
    parser_refuse_any(parser, refused, ARRAY_LEN(refused));
    parser_syntax_error(parser);
}

/* BEGIN, SET, SHOW, EXPLAIN... False (nothing consumed) if the statement is none of these. */
static bool session_statement(struct parser *parser, struct ast_statement *statement) {
    switch (parser_peek(parser, 0)->keyword) {
    case KW_BEGIN:
    case KW_START:
        begin_statement(parser, statement);
        return true;
    case KW_COMMIT:
    case KW_END:
        end_statement(parser, statement, true);
        return true;
    case KW_ROLLBACK:
    case KW_ABORT:
        end_statement(parser, statement, false);
        return true;
    case KW_SAVEPOINT:
    case KW_RELEASE:
        savepoint_statement(parser, statement);
        return true;
    case KW_SET:
        set_statement(parser, statement);
        return true;
    case KW_SHOW:
        show_statement(parser, statement, AST_SHOW);
        return true;
    case KW_RESET:
        show_statement(parser, statement, AST_RESET);
        return true;
    case KW_UNLISTEN:
        parser_advance(parser);
        statement->kind = AST_UNLISTEN;
        if (!parser_accept_operator(parser, "*")) (void)parser_name(parser);
        return true;
    case KW_DISCARD:
        discard_statement(parser, statement);
        return true;
    case KW_EXPLAIN:
        explain_statement(parser, statement);
        return true;
    default:
        return cancel_job(parser, statement);
    }
}

struct ast_statement *parser_statement(struct parser *parser) {
    static const struct {
        enum sql_keyword keyword;
        void (*parse)(struct parser *parser, struct ast_statement *statement);
    } statements[] = {
        {KW_INSERT, parser_insert},     {KW_UPDATE, parser_update},
        {KW_DELETE, parser_delete},     {KW_CREATE, parser_create},
        {KW_DROP, parser_drop},         {KW_ALTER, parser_alter},
        {KW_COPY, parser_copy},         {KW_PREPARE, parser_prepare},
        {KW_EXECUTE, parser_execute},   {KW_DEALLOCATE, parser_deallocate},
        {KW_DECLARE, parser_declare},   {KW_FETCH, parser_fetch},
        {KW_MOVE, parser_fetch},        {KW_CLOSE, parser_close},
        {KW_VACUUM, parser_vacuum},     {KW_ANALYZE, parser_vacuum},
        {KW_ANALYSE, parser_vacuum},    {KW_LOCK, parser_lock},
        {KW_TRUNCATE, parser_truncate}, {KW_COMMENT, parser_comment},
        {KW_GRANT, parser_grant},       {KW_REVOKE, parser_grant},
        {KW_REASSIGN, parser_reassign}, {KW_DO, parser_do},
        {KW_REINDEX, parser_reindex},   {KW_REFRESH, parser_refresh},
        {KW_CLUSTER, parser_cluster},
    };
    struct ast_statement *statement = ARENA_NEW(parser->arena, struct ast_statement);
    parser_enter(parser);
    const struct ast_with *with = statement->with = parser_with(parser);
    enum sql_keyword keyword = parser_peek(parser, 0)->keyword;
    size_t i = 0;
    while (i < ARRAY_LEN(statements) && statements[i].keyword != keyword)
        i++;
    if (parser_at_select(parser, 0) || parser_at_self(parser, '(')) {
        statement->kind = AST_SELECT;
        statement->with = NULL;
        statement->select = parser_select_with(parser, with);
    } else if (with != NULL && !parser_at_write(parser)) {
        parser_syntax_error(parser);
    } else if (parser_at_feed(parser)) {
        parser_feed(parser, statement);
    } else if (i < ARRAY_LEN(statements)) {
        statements[i].parse(parser, statement);
    } else if (!session_statement(parser, statement)) {
        refuse_statement(parser);
    }
    parser_attach_as_of(parser, statement);
    parser_leave(parser);
    return statement;
}
