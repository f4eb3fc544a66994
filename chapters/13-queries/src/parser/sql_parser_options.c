/* sql_parser_options.c - a table's storage parameters: WITH (hash_shards = 16, replicas = 5), and
 * the same behind SET and RESET. */
#include "locality.h"
#include "sql_datetime.h"
#include "sql_parser_internal.h"

/* A scan asks every shard, and a write waits for a majority of the replicas. */
enum { SHARDS_MIN = 2, SHARDS_MAX = 64, REPLICAS_MIN = 3, REPLICAS_MAX = 9 };

/* `= 16`, or as pg_dump writes it, `= '16'`. */
static int option_value(struct parser *parser, const char *name, int min, int max) {
    if (!parser_accept_operator(parser, "=")) parser_syntax_error(parser);
    const struct sql_token *token = parser_peek(parser, 0);
    int64_t value = token->kind == TOKEN_INTEGER ? token->integer : 0;
    for (size_t i = 0; token->kind == TOKEN_STRING && i < token->value.len && value <= max; i++) {
        uint8_t digit = token->value.data[i];
        value = digit >= '0' && digit <= '9' ? 10 * value + (digit - '0') : INT64_MAX;
    }
    if (value < min || value > max) {
        parser_error(parser, token->position, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "%s must be an integer from %d to %d", name, min, max);
        return min;
    }
    parser_advance(parser);
    return (int)value;
}

/* `= 'eu'`, or as pg_dump writes it, `= eu`. */
static const char *region_value(struct parser *parser) {
    if (!parser_accept_operator(parser, "=")) parser_syntax_error(parser);
    const struct sql_token *token = parser_peek(parser, 0);
    const char *name =
        token->kind == TOKEN_IDENTIFIER || token->kind == TOKEN_KEYWORD ? token->name : "";
    if (token->kind == TOKEN_STRING && token->value.len > 0 && token->value.len < LOCALITY_NAME_MAX)
        name = arena_printf(parser->arena, "%.*s", (int)token->value.len,
                            (const char *)token->value.data);
    if (locality_name_is_valid(name))
        parser_advance(parser);
    else
        parser_error(parser, token->position, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "leader_region must have 1 to %d letters, digits, '.', '-' or '_'",
                     LOCALITY_NAME_MAX - 1);
    return name;
}

/* They tune PostgreSQL's vacuum, TOAST and workers, which Cairn does not have. */
static const char ignored_flags[] =
    " autovacuum_enabled oids vacuum_index_cleanup vacuum_truncate ";
static const char ignored_numbers[] =
    " autovacuum_analyze_scale_factor autovacuum_analyze_threshold autovacuum_freeze_max_age"
    " autovacuum_freeze_min_age autovacuum_freeze_table_age autovacuum_multixact_freeze_max_age"
    " autovacuum_multixact_freeze_min_age autovacuum_multixact_freeze_table_age"
    " autovacuum_vacuum_cost_delay autovacuum_vacuum_cost_limit"
    " autovacuum_vacuum_insert_scale_factor autovacuum_vacuum_insert_threshold"
    " autovacuum_vacuum_scale_factor autovacuum_vacuum_threshold log_autovacuum_min_duration"
    " parallel_workers toast_tuple_target ";

/* Consumes such a parameter and checks the type of its value. False if it is another one. */
static bool ignored_option(struct parser *parser, bool reset) {
    int position = parser_position(parser);
    if (parser_accept_word(parser, "toast")) parser_expect_self(parser, '.');
    const char *name = parser_label(parser);
    if (parser_failed(parser)) return true;
    bool is_flag = sql_is_among(slice_of_string(name), ignored_flags);
    if (!is_flag && !sql_is_among(slice_of_string(name), ignored_numbers)) return false;
    if (reset) return true;
    const char *text = parser_accept_operator(parser, "=") ? parser_variable_value(parser) : "true";
    if (parser_failed(parser)) return true;
    if (strcmp(name, "vacuum_index_cleanup") == 0 && strcmp(text, "auto") == 0) return true;
    struct sql_datum value;
    struct sql_error invalid;
    if (sql_datum_parse(parser->arena, NULL, SQL_TYPED(is_flag ? SQL_BOOL : SQL_FLOAT8),
                        slice_of_string(text), &value, &invalid) != STATUS_OK)
        parser_error(parser, position, SQLSTATE_INVALID_PARAMETER_VALUE, "%s must be a %s", name,
                     is_flag ? "boolean" : "number");
    else if (strcmp(name, "oids") == 0 && value.boolean)
        parser_refuse(parser, position, "a table WITH OIDS is");
    return true;
}

static void one_option(struct parser *parser, bool reset, struct ast_table_options *options) {
    int position = parser_position(parser);
    struct ast_table_options before = *options;
    if (parser_accept_word(parser, "fillfactor")) {
        /* How full PostgreSQL packs its pages. Here there are none of that kind. */
        if (!reset) (void)option_value(parser, "fillfactor", 10, 100);
    } else if (parser_accept_word(parser, "hash_shards")) {
        options->hash_shards =
            reset ? AST_OPTION_RESET : option_value(parser, "hash_shards", SHARDS_MIN, SHARDS_MAX);
    } else if (parser_accept_word(parser, "replicas")) {
        options->replicas =
            reset ? AST_OPTION_RESET : option_value(parser, "replicas", REPLICAS_MIN, REPLICAS_MAX);
    } else if (parser_accept_word(parser, "leader_region")) {
        options->leader_region = reset ? "" : region_value(parser);
    } else if (!ignored_option(parser, reset)) {
        parser_error(parser, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "this storage parameter is not supported: there are hash_shards, "
                     "leader_region and replicas");
    }
    if ((before.hash_shards != 0 && before.hash_shards != options->hash_shards) ||
        (before.leader_region && strcmp(before.leader_region, options->leader_region) != 0) ||
        (before.replicas != 0 && before.replicas != options->replicas))
        parser_error(parser, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "this parameter has been given another value already");
    if (options->replicas > 0 && options->replicas % 2 == 0)
        parser_error(parser, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "replicas must be odd: %d survive no more failures than %d", options->replicas,
                     options->replicas - 1);
}

struct ast_table_options parser_table_options(struct parser *parser, bool reset) {
    struct ast_table_options options = {0};
    parser_expect_self(parser, '(');
    do {
        one_option(parser, reset, &options);
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
    return options;
}

void parser_tablespace(struct parser *parser) {
    int position = parser_position(parser);
    if (!parser_accept_word(parser, "tablespace")) return;
    const char *name = parser_name(parser);
    if (!parser_failed(parser) && strcmp(name, "pg_default") != 0)
        parser_refuse(parser, position, "a TABLESPACE other than pg_default is");
}

struct ast_parameters parser_parameters(struct parser *parser, bool reset) {
    struct ast_parameters list = {.reset = reset};
    parser_expect_self(parser, '(');
    do {
        size_t i = list.count++;
        list.names = parser_grow(parser, list.names, i, sizeof(*list.names));
        list.values = parser_grow(parser, list.values, i, sizeof(*list.values));
        list.names[i] = parser_label(parser);
        bool has_value = parser_accept_operator(parser, "=");
        list.values[i] = has_value ? parser_variable_value(parser) : "true";
        if (has_value && reset)
            parser_error(parser, 0, SQLSTATE_SYNTAX_ERROR,
                         "RESET must not include values for parameters");
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
    return list;
}
