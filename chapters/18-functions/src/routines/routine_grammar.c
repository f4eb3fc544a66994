/* routine_grammar.c - parses DO, CALL and the statements on routines and triggers. A body is a
 * string here. */
#include "mem.h"
#include "routine_statements.h"
#include "sql_datetime.h"
#include "sql_plugin_api.h"

#define APPEND(parser, array, count, ...)                                                          \
    ((array) = parser_grow((parser), (array), (count), sizeof(*(array))),                          \
     (array)[(count)++] = (__VA_ARGS__))

/* ---- tokens ---------------------------------------------------------------------------------- */

/* Is that token one of these words, each of which stands between blanks? */
static bool at_ahead(struct parser *parser, uint32_t n, const char *words) {
    const struct sql_token *token = parser_peek(parser, n);
    bool is_word = token->kind == TOKEN_IDENTIFIER || token->kind == TOKEN_KEYWORD;
    return is_word && sql_is_among(token->source, words);
}

static bool at(struct parser *parser, const char *words) { return at_ahead(parser, 0, words); }

static bool take(struct parser *parser, const char *words) {
    bool found = at(parser, words);
    if (found) parser_advance(parser);
    return found;
}

static void expect(struct parser *parser, const char *words) {
    if (!take(parser, words)) parser_syntax_error(parser);
}

static void refuse_at(struct parser *parser, const char *words, const char *what) {
    if (at(parser, words)) parser_refuse(parser, parser_position(parser), what);
}

static bool at_string(struct parser *parser) {
    return parser_peek(parser, 0)->kind == TOKEN_STRING;
}

static const char *string(struct parser *parser) {
    if (!at_string(parser)) parser_syntax_error(parser);
    const char *text =
        parser_failed(parser) ? "" : arena_string(parser->arena, parser_peek(parser, 0)->value);
    parser_advance(parser);
    return text;
}

/* A number, a string or a word. */
static const char *constant_text(struct parser *parser) {
    const struct sql_token token = *parser_peek(parser, 0);
    bool is_number = token.kind == TOKEN_INTEGER || token.kind == TOKEN_NUMERIC;
    if (is_number) parser_advance(parser);
    return is_number                    ? arena_string(parser->arena, token.source)
           : token.kind == TOKEN_STRING ? string(parser)
                                        : parser_label(parser);
}

/* For looking ahead: a copy whose errors nobody sees. */
static struct parser probe_of(const struct parser *parser, struct sql_error *ignored) {
    struct parser probe = *parser;
    probe.error = ignored;
    return probe;
}

/* An expression that is stored, and bound later. Its $1 is not a parameter of the statement. */
static const char *expression_text(struct parser *parser, const struct ast_expr **expr) {
    size_t begin = parser_begin(parser);
    uint32_t outer_params = parser->param_count;
    *expr = parser_expr(parser);
    parser->param_count = outer_params;
    return arena_string(parser->arena, parser_text_from(parser, begin));
}

static const char *comment_text(struct parser *parser) {
    expect(parser, " is ");
    return take(parser, " null ") ? NULL : string(parser);
}

/* ---- functions ------------------------------------------------------------------------------- */

static void argument_type(struct parser *parser, struct ast_argument *argument) {
    refuse_at(parser, " setof ", "SETOF in a parameter is");
    argument->type = parser_type(parser);
    argument->of_column = parser_accept_operator(parser, "%");
    if (argument->of_column) expect(parser, " type ");
}

/* In `double precision` the first word is no name, although a word follows it. */
static bool at_argument_name(struct parser *parser) {
    struct sql_error ignored = {0};
    enum sql_token_kind next = parser_peek(parser, 1)->kind;
    if ((next != TOKEN_IDENTIFIER && next != TOKEN_KEYWORD) || at_ahead(parser, 1, " default "))
        return false;
    struct parser probe = probe_of(parser, &ignored);
    (void)parser_type(&probe);
    return parser_failed(&probe) || !(parser_at_self(&probe, ',') || parser_at_self(&probe, ')') ||
                                      at(&probe, " default ") || parser_at_operator(&probe, "="));
}

static void argument_mode(struct parser *parser, struct ast_argument *argument) {
    if (!argument->has_mode && at(parser, " in out inout ")) {
        bool is_input = take(parser, " in ") || at(parser, " inout ");
        argument->has_mode = true;
        if (take(parser, " out inout ")) argument->mode = is_input ? SQL_MODE_INOUT : SQL_MODE_OUT;
    }
    refuse_at(parser, " variadic ", "VARIADIC is");
}

static struct ast_argument argument(struct parser *parser) {
    struct ast_argument parsed = {0};
    const struct ast_expr *ignored;
    argument_mode(parser, &parsed);
    if (at_argument_name(parser)) parsed.name = parser_label(parser);
    argument_mode(parser, &parsed);
    argument_type(parser, &parsed);
    if (take(parser, " default ") || parser_accept_operator(parser, "="))
        parsed.default_text = expression_text(parser, &ignored);
    return parsed;
}

static void add_signature(struct parser *parser, struct ast_function *function) {
    struct ast_signature parsed = {.name = parser_relation(parser), .class = function->class};
    parsed.has_args = parser_accept_self(parser, '(');
    if (function->class == AST_ONLY_AGGREGATE &&
        (parser_at_operator(parser, "*") || at(parser, " order basetype sfunc stype ")))
        parser_refuse(parser, parser_position(parser), "this form of an aggregate is");
    while (parsed.has_args && !parser_failed(parser) && !parser_accept_self(parser, ')')) {
        if (parsed.arg_count > 0) parser_expect_self(parser, ',');
        struct ast_argument next = argument(parser);
        APPEND(parser, parsed.args, parsed.arg_count, next);
    }
    APPEND(parser, function->functions, function->function_count, parsed);
}

enum status routine_parse_signature(struct arena *arena, struct slice text,
                                    enum ast_routine_class class, struct ast_signature *out,
                                    struct sql_error *error) {
    struct parser parser = {.arena = arena, .error = error};
    struct ast_function function = {.class = class};
    sql_lexer_init(&parser.lexer, arena, text);
    add_signature(&parser, &function);
    if (parser_peek(&parser, 0)->kind != TOKEN_END) parser_syntax_error(&parser);
    *out = function.functions[0];
    error->position = 0; /* it would not be one in the statement */
    return parser.status;
}

static void set_once(struct parser *parser, int *option, int value) {
    if (*option != AST_NOT_WRITTEN)
        parser_error(parser, 0, SQLSTATE_SYNTAX_ERROR, "conflicting or redundant options");
    *option = value;
}

static bool null_option(struct parser *parser, struct ast_function *function) {
    bool returns_null = at(parser, " returns ") && at_ahead(parser, 1, " null ");
    if (!returns_null && !at(parser, " strict called ")) return false;
    set_once(parser, &function->strict, !at(parser, " called "));
    if (take(parser, " strict ")) return true;
    parser_advance(parser);
    if (returns_null) parser_advance(parser);
    expect(parser, " on ");
    expect(parser, " null ");
    expect(parser, " input ");
    return true;
}

static void parallel_mode(struct parser *parser, struct ast_function *function) {
    function->parallel = at(parser, " safe ") ? "s" : at(parser, " unsafe ") ? "u" : "r";
    expect(parser, " safe unsafe restricted ");
}

/* Of CREATE and ALTER. False if there is none here. */
static bool function_option(struct parser *parser, struct ast_function *function) {
    if (function->class == AST_ONLY_PROCEDURE && at(parser, " window support leakproof not cost "))
        parser_error(parser, 0, "42P13", "invalid attribute in procedure definition");
    refuse_at(parser, " window support transform leakproof ", "this option of a function is");
    if (at(parser, " immutable stable volatile ")) {
        set_once(parser, &function->volatility,
                 at(parser, " immutable ") ? SQL_IMMUTABLE
                 : at(parser, " stable ")  ? SQL_STABLE
                                           : SQL_VOLATILE);
        parser_advance(parser);
    } else if (take(parser, " external ") || at(parser, " security ")) {
        expect(parser, " security ");
        set_once(parser, &function->security_definer, at(parser, " definer "));
        expect(parser, " definer invoker ");
    } else if (take(parser, " parallel ")) {
        parallel_mode(parser, function);
    } else if (at(parser, " cost rows ")) {
        function->has_rows |= at(parser, " rows ");
        parser_advance(parser);
        enum sql_token_kind kind = parser_peek(parser, 0)->kind;
        if (kind != TOKEN_INTEGER && kind != TOKEN_NUMERIC) parser_syntax_error(parser);
        parser_advance(parser);
    } else if (take(parser, " not ")) {
        expect(parser, " leakproof ");
    } else if (at(parser, " set reset ")) {
        if (at_ahead(parser, 2, " from "))
            parser_refuse(parser, parser_position(parser), "SET ... FROM CURRENT is");
        const struct ast_variable *setting = parser_stored_setting(parser);
        APPEND(parser, function->settings, function->setting_count, setting);
    } else {
        return null_option(parser, function);
    }
    return true;
}

static bool language(struct parser *parser, struct ast_function *function) {
    if (!take(parser, " language ")) return false;
    function->language = at_string(parser) ? string(parser) : parser_label(parser);
    return true;
}

static bool body(struct parser *parser, struct ast_function *function) {
    const struct ast_expr *ignored;
    refuse_at(parser, " begin ", "BEGIN ATOMIC is");
    if (function->body || !at(parser, " as return ")) return false;
    if (take(parser, " as ")) {
        function->body = string(parser);
        if (parser_accept_self(parser, ',')) (void)string(parser); /* of a function in C */
        return true;
    }
    parser_advance(parser);
    function->body = arena_printf(parser->arena, "SELECT %s", expression_text(parser, &ignored));
    function->is_return = true;
    if (!function->language) function->language = "sql";
    return true;
}

/* After RETURNS. */
static void result_type(struct parser *parser, struct ast_function *function) {
    struct ast_signature *signature = function->functions;
    function->returns_set = at(parser, " setof table ");
    if (!take(parser, " table ")) {
        (void)take(parser, " setof ");
        argument_type(parser, &function->result);
        return;
    }
    for (size_t i = 0; i < signature->arg_count; i++) {
        if (signature->args[i].mode != SQL_MODE_IN)
            parser_error(parser, 0, SQLSTATE_SYNTAX_ERROR,
                         "OUT and INOUT arguments aren't allowed in TABLE functions");
    }
    parser_expect_self(parser, '(');
    do {
        struct ast_argument column = {.name = parser_label(parser), .mode = SQL_MODE_TABLE};
        argument_type(parser, &column);
        APPEND(parser, signature->args, signature->arg_count, column);
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
}

static void create_function(struct parser *parser, struct ast_function *function) {
    add_signature(parser, function);
    if (!function->functions[0].has_args) parser_syntax_error(parser);
    if (function->class == AST_ONLY_FUNCTION && !at_ahead(parser, 1, " null ") &&
        take(parser, " returns "))
        result_type(parser, function);
    while (!parser_failed(parser) && (language(parser, function) || body(parser, function) ||
                                      function_option(parser, function))) {
    }
}

static void alter_function(struct parser *parser, struct ast_function *function) {
    add_signature(parser, function);
    if (take(parser, " rename ")) {
        expect(parser, " to ");
        function->new_name.name = parser_label(parser);
    } else if (take(parser, " owner ")) {
        expect(parser, " to ");
        function->owner = parser_label(parser);
    } else if (at(parser, " set ") && at_ahead(parser, 1, " schema ")) {
        parser_advance(parser);
        parser_advance(parser);
        function->new_name.schema = parser_name(parser);
    } else {
        if (!function_option(parser, function)) parser_syntax_error(parser);
        while (!parser_failed(parser) && function_option(parser, function)) {
        }
        (void)take(parser, " restrict ");
    }
}

static void drop_function(struct parser *parser, struct ast_function *function) {
    function->if_exists = parser_if_exists(parser, false);
    do {
        add_signature(parser, function);
    } while (parser_accept_self(parser, ','));
    function->cascade = at(parser, " cascade ");
    (void)take(parser, " cascade restrict ");
}

static void comment_on_function(struct parser *parser, struct ast_function *function) {
    add_signature(parser, function);
    function->comment = comment_text(parser);
}

static void do_block(struct parser *parser, struct ast_function *block) {
    (void)language(parser, block);
    block->body = string(parser);
    if (!block->language) (void)language(parser, block);
}

/* ---- aggregates ------------------------------------------------------------------------------ */

static void aggregate_option(struct parser *parser, struct ast_function *aggregate) {
    int position = parser_position(parser);
    const char *name = parser_label(parser);
    if (!parser_accept_operator(parser, "=") && !parser_at_self(parser, ',') &&
        !parser_at_self(parser, ')'))
        parser_syntax_error(parser);
    if (parser_failed(parser)) return;
    if (strcmp(name, "sfunc") == 0) {
        aggregate->transition = parser_relation(parser);
    } else if (strcmp(name, "finalfunc") == 0) {
        aggregate->final = parser_relation(parser);
    } else if (strcmp(name, "stype") == 0) {
        argument_type(parser, &aggregate->result);
    } else if (strcmp(name, "initcond") == 0) {
        const char *sign = parser_accept_operator(parser, "-") ? "-" : "";
        const char *value = constant_text(parser);
        if (!parser_failed(parser))
            aggregate->initial = arena_printf(parser->arena, "%s%s", sign, value);
    } else if (strcmp(name, "parallel") == 0) {
        parallel_mode(parser, aggregate);
    } else {
        parser_refuse(parser, position,
                      arena_printf(parser->arena, "aggregate attribute \"%s\" is", name));
    }
}

static void create_aggregate(struct parser *parser, struct ast_function *aggregate) {
    add_signature(parser, aggregate);
    parser_expect_self(parser, '(');
    do {
        aggregate_option(parser, aggregate);
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
}

/* ---- triggers -------------------------------------------------------------------------------- */

static void trigger_events(struct parser *parser, struct ast_trigger *trigger) {
    refuse_at(parser, " instead ", "INSTEAD OF triggers are");
    trigger->before = at(parser, " before ");
    expect(parser, " before after ");
    do {
        uint32_t event = at(parser, " insert ")     ? SQL_ON_INSERT
                         : at(parser, " delete ")   ? SQL_ON_DELETE
                         : at(parser, " truncate ") ? SQL_ON_TRUNCATE
                                                    : SQL_ON_UPDATE;
        expect(parser, " insert delete truncate update ");
        if (trigger->events & event)
            parser_error(parser, 0, SQLSTATE_SYNTAX_ERROR, "duplicate trigger events specified");
        trigger->events |= event;
        if (event == SQL_ON_UPDATE && take(parser, " of ")) trigger->columns = parser_names(parser);
    } while (take(parser, " or "));
}

static void trigger_call(struct parser *parser, struct ast_trigger *trigger) {
    expect(parser, " execute ");
    expect(parser, " function procedure ");
    trigger->function = parser_relation(parser);
    parser_expect_self(parser, '(');
    while (!parser_failed(parser) && !parser_accept_self(parser, ')')) {
        if (trigger->args.count > 0) parser_expect_self(parser, ',');
        const char *value = constant_text(parser);
        APPEND(parser, trigger->args.items, trigger->args.count, value);
    }
}

static void create_trigger(struct parser *parser, struct ast_trigger *trigger) {
    trigger->name = parser_name(parser);
    trigger_events(parser, trigger);
    expect(parser, " on ");
    trigger->table = parser_relation(parser);
    refuse_at(parser, " referencing ", "transition tables are");
    trigger->per_statement = true;
    if (take(parser, " for ")) {
        (void)take(parser, " each ");
        trigger->per_statement = at(parser, " statement ");
        expect(parser, " row statement ");
    }
    if (take(parser, " when ")) {
        parser_expect_self(parser, '(');
        trigger->condition_text = expression_text(parser, &trigger->condition);
        parser_expect_self(parser, ')');
    }
    trigger_call(parser, trigger);
}

static void name_trigger(struct parser *parser, struct ast_trigger *trigger) {
    trigger->name = parser_name(parser);
    expect(parser, " on ");
    trigger->table = parser_relation(parser);
}

static void rename_trigger(struct parser *parser, struct ast_trigger *trigger) {
    name_trigger(parser, trigger);
    expect(parser, " rename ");
    expect(parser, " to ");
    trigger->new_name = parser_name(parser);
}

static void drop_trigger(struct parser *parser, struct ast_trigger *trigger) {
    trigger->if_exists = parser_if_exists(parser, false);
    name_trigger(parser, trigger);
    (void)take(parser, " cascade restrict ");
}

static void comment_on_trigger(struct parser *parser, struct ast_trigger *trigger) {
    name_trigger(parser, trigger);
    trigger->comment = comment_text(parser);
}

static void altered_table(struct parser *parser, struct ast_trigger *trigger) {
    trigger->if_exists = parser_if_exists(parser, false);
    (void)take(parser, " only ");
    trigger->table = parser_relation(parser);
}

static bool at_switch(struct parser *parser) {
    return at(parser, " enable disable ") &&
           (at_ahead(parser, 1, " trigger ") || at_ahead(parser, 2, " trigger "));
}

/* After ALTER TABLE. */
static void switch_triggers(struct parser *parser, struct ast_trigger *trigger) {
    altered_table(parser, trigger);
    do {
        struct ast_trigger_switch action = {.enabled = at(parser, " enable ") ? "O" : "D"};
        if (!at_switch(parser))
            parser_refuse(parser, parser_position(parser),
                          "ENABLE or DISABLE TRIGGER with other actions is");
        parser_advance(parser);
        if (action.enabled[0] == 'O' && take(parser, " always ")) action.enabled = "A";
        if (action.enabled[0] == 'O' && take(parser, " replica ")) action.enabled = "R";
        expect(parser, " trigger ");
        action.all = at(parser, " all ");
        if (!take(parser, " all user ")) action.name = parser_name(parser);
        APPEND(parser, trigger->switches, trigger->switch_count, action);
    } while (parser_accept_self(parser, ','));
}

/* ---- which statement ------------------------------------------------------------------------- */

static const struct form {
    enum sql_keyword verb;
    const char *object;
    const struct sql_statement_kind *row;
    void (*function)(struct parser *parser, struct ast_function *function); /* or */
    void (*trigger)(struct parser *parser, struct ast_trigger *trigger);
} forms[] = {
    {KW_CREATE, " function procedure ", &routine_create, create_function, NULL},
    {KW_CREATE, " aggregate ", &routine_create, create_aggregate, NULL},
    {KW_ALTER, " aggregate function procedure routine ", &routine_alter, alter_function, NULL},
    {KW_DROP, " aggregate function procedure routine ", &routine_drop, drop_function, NULL},
    {KW_COMMENT, " aggregate function procedure routine ", &routine_comment, comment_on_function,
     NULL},
    {KW_CREATE, " trigger ", &trigger_create, NULL, create_trigger},
    {KW_ALTER, " trigger ", &trigger_rename, NULL, rename_trigger},
    {KW_DROP, " trigger ", &trigger_drop, NULL, drop_trigger},
    {KW_COMMENT, " trigger ", &trigger_comment, NULL, comment_on_trigger},
    {KW_ALTER, " table ", &trigger_switch, NULL, switch_triggers},
};

static void parse_form(struct parser *parser, const struct form *form, bool replace,
                       enum ast_routine_class class, struct ast_statement *statement) {
    statement->plugin.row = form->row;
    if (form->trigger) {
        struct ast_trigger *trigger = ARENA_NEW(parser->arena, struct ast_trigger);
        trigger->replace = replace;
        statement->plugin.tree = trigger;
        form->trigger(parser, trigger);
        return;
    }
    struct ast_function *function = ARENA_NEW(parser->arena, struct ast_function);
    function->replace = replace;
    function->class = class;
    function->volatility = function->strict = function->security_definer = AST_NOT_WRITTEN;
    statement->plugin.tree = function;
    form->function(parser, function);
}

/* The built-in grammar has one form of DO, which is left to it. */
static bool parse_do(struct parser *parser, struct ast_statement *statement) {
    struct sql_error ignored = {0};
    struct parser probe = probe_of(parser, &ignored);
    parser_do(&probe, &(struct ast_statement){0});
    if (!parser_failed(&probe) && !at(&probe, " language ")) return false;
    parser_advance(parser);
    parse_form(parser, &(struct form){.row = &routine_do, .function = do_block}, false,
               AST_ANY_ROUTINE, statement);
    return true;
}

static bool parse_ddl(struct parser *parser, enum sql_keyword verb,
                      struct ast_statement *statement) {
    struct sql_error ignored = {0};
    struct parser probe = probe_of(parser, &ignored);
    parser_advance(&probe);
    bool replace = verb == KW_CREATE && take(&probe, " or ") && take(&probe, " replace ");
    if (verb == KW_COMMENT && !take(&probe, " on ")) return false;
    if (verb == KW_CREATE && at(&probe, " constraint ")) {
        parser_refuse(parser, parser_position(parser), "constraint triggers are");
        return true;
    }
    enum ast_routine_class class = at(&probe, " function ")    ? AST_ONLY_FUNCTION
                                   : at(&probe, " procedure ") ? AST_ONLY_PROCEDURE
                                   : at(&probe, " aggregate ") ? AST_ONLY_AGGREGATE
                                                               : AST_ANY_ROUTINE;
    const struct form *form = forms;
    while (form < forms + ARRAY_LEN(forms) && (form->verb != verb || !take(&probe, form->object)))
        form++;
    if (form == forms + ARRAY_LEN(forms)) return false;
    struct parser after_object = probe;
    if (form->row == &trigger_switch) {
        altered_table(&probe, &(struct ast_trigger){0});
        if (!at_switch(&probe)) return false;
    }
    if (parser_failed(&probe)) return false; /* the built-in grammar reports it */
    after_object.error = parser->error;
    *parser = after_object;
    parse_form(parser, form, replace, class, statement);
    return true;
}

static bool parse_call(struct parser *parser, struct ast_statement *statement) {
    parser_advance(parser);
    const struct ast_expr *call = parser_primary(parser);
    if (!parser_failed(parser) && (call->kind != AST_CALL || !call->is_plain_call))
        parser_syntax_error(parser);
    statement->plugin.row = &routine_call;
    statement->plugin.tree = call;
    return true;
}

bool routine_parse_statement(struct parser *parser, struct ast_statement *statement) {
    enum sql_keyword verb = parser_peek(parser, 0)->keyword;
    if (verb == KW_CALL) return parse_call(parser, statement);
    if (verb == KW_DO) return parse_do(parser, statement);
    return (verb == KW_CREATE || verb == KW_ALTER || verb == KW_DROP || verb == KW_COMMENT) &&
           parse_ddl(parser, verb, statement);
}
