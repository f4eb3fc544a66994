/* sql_build_stored.c - the feature level of constant arguments in expressions that are stored.
 *
 * A function's own level is in its row. But a release may also know a function and not all that it
 * can be given. Such a call works in a query; in a descriptor it would break the older release. */
#include "feature_level.h"
#include "mem.h"
#include "sql_array.h"
#include "sql_build_internal.h"
#include "sql_datetime.h"
#include "sql_expansion.h"
#include "sql_json_path.h"
#include "sql_regex.h"

/* A malformed pattern fails in every release. */
static uint32_t level_of_regex(struct arena *arena, struct slice pattern) {
    struct sql_regex *regex;
    struct sql_error ignored;
    if (sql_regex_compile(arena, pattern, SLICE_EMPTY, &regex, &ignored) != STATUS_OK) return 0;
    return sql_regex_level(regex);
}

static uint32_t level_of_json_path(struct arena *arena, struct slice text) {
    struct json_path path;
    struct sql_error ignored;
    if (json_path_parse(arena, text, &path, &ignored) != STATUS_OK) return 0;
    return path.has_regex ? FEATURE_LEVEL_6 : 0;
}

static const struct gate {
    const char *names; /* of functions and operators, for sql_is_among */
    uint32_t argument; /* 0 is the first */
    enum sql_type type;
    uint32_t (*level)(struct arena *arena, struct slice value);
    const char *what;
} gates[] = {
    {" ~ !~ ~* !~* regexp_count regexp_instr regexp_like regexp_match regexp_matches "
     "regexp_replace regexp_split_to_array regexp_split_to_table regexp_substr substring ",
     1, SQL_TEXT, level_of_regex, "storing this regular expression"},
    {" @? @@ jsonb_path_exists jsonb_path_match jsonb_path_query jsonb_path_query_array "
     "jsonb_path_query_first ",
     1, SQL_JSONPATH, level_of_json_path, "storing like_regex"},
};

/* The argument is one value, or an array of them after ANY or ALL. */
static enum status check_argument(const struct sql_build *build, const struct gate *gate,
                                  struct sql_expr *argument, struct sql_error *error) {
    if (argument->type != gate->type && argument->type != SQL_ARRAY(gate->type)) return STATUS_OK;
    struct sql_expr *folded = sql_expr_fold(build->arena, argument);
    struct sql_array values;
    if (folded->kind != SQL_EXPR_CONST || folded->constant.is_null) return STATUS_OK;
    TRY(sql_array_members(build->arena, &folded->constant, gate->type, &values, error));
    for (uint32_t i = 0; i < values.count; i++) {
        if (values.elements[i].is_null) continue;
        uint32_t level = gate->level(build->arena, values.elements[i].text);
        TRY(sql_build_require_level(build, level, gate->what, argument->position, error));
    }
    return STATUS_OK;
}

static enum status check_template(const struct sql_build *build,
                                  const struct sql_function *function, struct sql_expr *argument,
                                  struct sql_error *error) {
    const struct sql_expr *folded = sql_expr_fold(build->arena, argument);
    if (folded->kind != SQL_EXPR_CONST || folded->constant.is_null) return STATUS_OK;
    uint32_t level = function->template_level(function->args[0], folded->constant.text);
    return sql_build_require_level(build, level, "storing this template", argument->position,
                                   error);
}

enum status sql_build_check_stored(const struct sql_build *build, const struct sql_expr *call,
                                   struct sql_expr *const *args, struct sql_error *error) {
    if (!build->expansions || !build->expansions->is_stored || call->kind != SQL_EXPR_CALL ||
        !build->objects || feature_enabled(build->objects->features, FEATURE_LEVEL_MAX))
        return STATUS_OK;
    if (call->call.function->template_level)
        return check_template(build, call->call.function, args[1], error);
    for (const struct gate *gate = gates; gate < gates + ARRAY_LEN(gates); gate++) {
        if (gate->argument < call->arg_count &&
            sql_is_among(slice_of_string(call->call.function->name), gate->names))
            TRY(check_argument(build, gate, args[gate->argument], error));
    }
    return STATUS_OK;
}
