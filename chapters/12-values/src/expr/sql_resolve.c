/* sql_resolve.c - which function or operator is meant: PostgreSQL 15, ch. 10.
 *
 * The steps are those of "Operator Type Resolution" (10.2), "Function Type Resolution" (10.3) and
 * "UNION, CASE, and Related Constructs" (10.5), in their order. */
#include "sql_candidates.h"
#include "sql_datetime.h"
#include "sql_expect.h"
#include "sql_registry.h"

/* Functions that programs know from PostgreSQL and we have not: "does not exist" would mislead. */
static const char left_out[] =
    " cube daterange inet_client_addr inet_server_addr "
    "inet_server_port int4range int8range json_populate_record json_populate_recordset "
    "json_strip_nulls jsonb_contains jsonb_exists jsonb_exists_all jsonb_exists_any "
    "jsonb_path_exists_tz jsonb_path_match_tz jsonb_path_query_tz jsonb_path_query_array_tz "
    "jsonb_path_query_first_tz jsonb_populate_record jsonb_populate_recordset jsonb_set_lax "
    "numrange "
    "pg_current_xact_id pg_get_functiondef "
    "pg_size_bytes "
    "plainto_tsquery point rollup setseed timeofday to_number to_tsquery to_tsvector ts_rank "
    "tsrange tstzrange txid_current websearch_to_tsquery "
    "json_to_tsvector jsonb_to_tsvector querytree ts_debug ts_parse ts_rewrite ts_stat "
    "ts_token_type strict_word_similarity word_similarity "
    "gen_random_bytes hmac pgp_sym_decrypt pgp_sym_encrypt "
    "uuid_generate_v1 uuid_generate_v1mc uuid_generate_v3 uuid_generate_v5 ";

/* ---- candidates ----------------------------------------------------------------------------- */

static bool is_operator_name(struct slice name) {
    return name.len > 0 && memchr("+-*/<>=~!@#%^&|`?", name.data[0], 17) != NULL;
}

/* There are a thousand rows to look at: most differ in the first letter. */
static bool is_named(const char *known, struct slice name) {
    return name.len > 0 && known[0] == (char)name.data[0] &&
           slice_equal(name, slice_of_string(known));
}

bool sql_function_exists(struct slice name) {
    for (size_t t = 0; sql_function_tables[t]->functions != NULL; t++) {
        for (size_t i = 0; i < sql_function_tables[t]->count; i++) {
            if (is_named(sql_function_tables[t]->functions[i].name, name)) return true;
        }
    }
    return false;
}

static bool takes(const struct sql_function *function, uint32_t arg_count) {
    if (function->variadic) return arg_count >= function->arg_count;
    return function->arg_count == arg_count;
}

static bool is_any_array(enum sql_type declared) {
    return declared == SQL_ANYARRAY || declared == SQL_ANYCOMPATIBLEARRAY;
}

/* What ANYELEMENT and its kin stand for in a call, ANYARRAY being an array of it; UNKNOWN if only
 * literals would say it. False if the arguments contradict each other. */
static bool settle_element(const struct sql_function *function, const enum sql_type *args,
                           uint32_t arg_count, enum sql_type *out) {
    *out = SQL_UNKNOWN;
    for (uint32_t i = 0; i < arg_count; i++) {
        enum sql_type declared = sql_parameter_type(function, i);
        enum sql_type types[2] = {*out, args[i]};
        if (declared <= SQL_ANY || args[i] == SQL_UNKNOWN) continue;
        if (sql_type_is_array(args[i]) ? declared == SQL_ANYNONARRAY : is_any_array(declared))
            return false;
        if (declared == SQL_ANYENUM && !sql_type_is_enum(args[i])) return false;
        if (is_any_array(declared)) types[1] = sql_type_element(args[i]);
        if (*out != SQL_UNKNOWN && *out != types[1] && declared < SQL_ANYCOMPATIBLE) return false;
        struct sql_error ignored;
        if (sql_resolve_common_type(types, 2, "", out, NULL, &ignored) != STATUS_OK) return false;
    }
    return true;
}

/* Literals alone never choose a function of bit strings: get_bit('\x01', 0) is that of bytea, and
 * descriptors may hold such calls. */
static bool lacks_bit_string(const struct sql_function *function, const enum sql_type *args,
                             uint32_t arg_count) {
    for (uint32_t i = 0; i < arg_count; i++) {
        if (sql_type_is_bits(args[i])) return false;
    }
    return arg_count > 0 && sql_type_is_bits(function->args[0]);
}

static bool reachable(const struct sql_function *function, const enum sql_type *args,
                      uint32_t arg_count) {
    if (lacks_bit_string(function, args, arg_count)) return false;
    for (uint32_t i = 0; i < arg_count; i++) {
        if (!sql_can_cast(args[i], sql_parameter_type(function, i), SQL_CAST_IMPLICIT))
            return false;
    }
    enum sql_type element;
    if (!settle_element(function, args, arg_count, &element)) return false;
    return function->args[0] != SQL_ANYENUM || element != SQL_UNKNOWN;
}

static bool exact(const struct sql_function *function, const enum sql_type *args,
                  uint32_t arg_count) {
    for (uint32_t i = 0; i < arg_count; i++) {
        if (sql_parameter_type(function, i) != args[i]) return false;
    }
    return !function->variadic;
}

/* Collects what could be called; returns the exact match alone if there is one. */
static const struct sql_function *collect(const struct sql_function_table *const *tables,
                                          struct slice name, const enum sql_type *args,
                                          uint32_t arg_count, struct sql_candidates *out) {
    out->count = 0;
    for (size_t t = 0; tables[t]->functions != NULL; t++) {
        for (size_t i = 0; i < tables[t]->count; i++) {
            const struct sql_function *function = &tables[t]->functions[i];
            if (!is_named(function->name, name) || !takes(function, arg_count)) continue;
            if (exact(function, args, arg_count)) return function;
            if (!reachable(function, args, arg_count)) continue;
            if (!EXPECTED(out->count < SQL_CANDIDATES_MAX)) return NULL;
            out->items[out->count++] = function;
        }
    }
    return NULL;
}

void sql_collect_functions(const struct sql_function_table *const *tables, struct slice name,
                           const enum sql_type *args, uint32_t arg_count,
                           struct sql_candidates *out) {
    out->count = 0;
    const struct sql_function *found =
        is_operator_name(name) ? NULL : collect(tables, name, args, arg_count, out);
    if (found == NULL) return;
    out->items[0] = found;
    out->count = 1;
}

/* ---- choosing ------------------------------------------------------------------------------- */

/* A domain has the category of its base type, but does not match it and is never preferred. */
static bool takes_domain(const struct sql_function *function, uint32_t i) {
    return function->parameters && function->parameters[i].domain != 0;
}

static bool preferred_in(char category, enum sql_type type) {
    const struct sql_type_info *info = sql_type_info(type);
    return info->category == category && info->preferred;
}

/* 10.3 step 4c and 4d: keep those with the most exact matches; then with the most exact or
 * preferred ones of the input's category. */
static void keep_best_matches(struct sql_candidates *c, const enum sql_type *args,
                              uint32_t arg_count, bool count_preferred) {
    uint32_t best = 0;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t matches = 0;
        for (uint32_t a = 0; a < arg_count; a++) {
            if (args[a] == SQL_UNKNOWN || takes_domain(c->items[i], a)) continue;
            enum sql_type type = sql_parameter_type(c->items[i], a);
            bool preferred =
                count_preferred && preferred_in(sql_type_info(args[a])->category, type);
            matches += type == args[a] || preferred;
        }
        if (matches > best || kept == 0) {
            best = matches;
            kept = 0;
        }
        if (matches == best) c->items[kept++] = c->items[i];
    }
    c->count = kept;
}

/* Step 4e: the category for an unknown literal. String if any candidate takes it, else the one that
 * all agree on. */
static bool category_of_slot(const struct sql_candidates *c, uint32_t arg, char *category,
                             bool *has_preferred) {
    bool conflict = false;
    *category = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        const struct sql_type_info *info = sql_type_info(sql_parameter_type(c->items[i], arg));
        bool preferred = info->preferred && !takes_domain(c->items[i], arg);
        if (*category == 0) {
            *category = info->category;
            *has_preferred = preferred;
        } else if (*category == info->category) {
            *has_preferred |= preferred;
        } else if (info->category == 'S') {
            *category = 'S';
            *has_preferred = preferred;
        } else {
            conflict = true;
        }
    }
    return !conflict || *category == 'S';
}

static void keep_by_category(struct sql_candidates *c, const enum sql_type *args,
                             uint32_t arg_count) {
    char category[SQL_FUNCTION_ARGS_MAX];
    bool has_preferred[SQL_FUNCTION_ARGS_MAX];
    for (uint32_t a = 0; a < arg_count; a++) {
        if (args[a] == SQL_UNKNOWN && !category_of_slot(c, a, &category[a], &has_preferred[a])) {
            return;
        }
    }
    struct sql_candidates kept = {.count = 0};
    for (uint32_t i = 0; i < c->count; i++) {
        bool keep = true;
        for (uint32_t a = 0; a < arg_count && keep; a++) {
            if (args[a] != SQL_UNKNOWN) continue;
            const struct sql_type_info *info = sql_type_info(sql_parameter_type(c->items[i], a));
            bool preferred = info->preferred && !takes_domain(c->items[i], a);
            keep = info->category == category[a] && (!has_preferred[a] || preferred);
        }
        if (keep) kept.items[kept.count++] = c->items[i];
    }
    if (kept.count > 0) *c = kept;
}

/* Step 4f: if all known types are the same, take the unknown ones as that type too. */
static void keep_by_known_type(struct sql_candidates *c, const enum sql_type *args,
                               uint32_t arg_count) {
    enum sql_type known = SQL_UNKNOWN;
    for (uint32_t a = 0; a < arg_count; a++) {
        if (args[a] == SQL_UNKNOWN) continue;
        if (known != SQL_UNKNOWN && known != args[a]) return;
        known = args[a];
    }
    if (known == SQL_UNKNOWN) return;
    enum sql_type all[SQL_FUNCTION_ARGS_MAX];
    for (uint32_t a = 0; a < arg_count; a++)
        all[a] = known;
    const struct sql_function *found = NULL;
    for (uint32_t i = 0; i < c->count; i++) {
        if (!reachable(c->items[i], all, arg_count)) continue;
        if (found != NULL) return;
        found = c->items[i];
    }
    if (found == NULL) return;
    c->items[0] = found;
    c->count = 1;
}

void sql_rank_candidates(struct sql_candidates *c, const enum sql_type *args, uint32_t arg_count) {
    bool has_unknown = false;
    for (uint32_t a = 0; a < arg_count; a++)
        has_unknown |= args[a] == SQL_UNKNOWN;
    if (c->count > 1) keep_best_matches(c, args, arg_count, false);
    if (c->count > 1) keep_best_matches(c, args, arg_count, true);
    if (c->count > 1 && has_unknown) keep_by_category(c, args, arg_count);
    if (c->count > 1 && has_unknown) keep_by_known_type(c, args, arg_count);
}

static void choose(struct sql_candidates *c, struct slice name, const enum sql_type *args,
                   uint32_t arg_count) {
    /* PostgreSQL has this for addresses, too, so that a literal alone does not decide. */
    if (slice_equal(name, SLICE_LITERAL("trunc")) && args[0] == SQL_UNKNOWN) return;
    sql_rank_candidates(c, args, arg_count);
}

/* "any" takes the argument as it is. */
static enum sql_type actual_type(enum sql_type declared, enum sql_type arg, enum sql_type element) {
    if (declared < SQL_TYPE_COUNT) return declared;
    if (declared == SQL_ANY) return arg;
    return is_any_array(declared) ? SQL_ARRAY(element) : element;
}

static enum status fill(const struct sql_function *function, const enum sql_type *args,
                        uint32_t arg_count, struct sql_resolved *out, struct sql_error *error) {
    enum sql_type element;
    (void)settle_element(function, args, arg_count, &element);
    for (uint32_t i = 0; i < arg_count && element == SQL_UNKNOWN; i++) {
        enum sql_type declared = sql_parameter_type(function, i);
        if (declared == SQL_ANYELEMENT || declared == SQL_ANYARRAY)
            return sql_error_set(error, SQLSTATE_DATATYPE_MISMATCH,
                                 "could not determine polymorphic type because input has type "
                                 "unknown");
    }
    for (uint32_t i = 0; i < arg_count && sql_type_is_array(element); i++) {
        if (is_any_array(sql_parameter_type(function, i)) || is_any_array(function->result))
            return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                                 "could not find array type for data type %s",
                                 sql_type_info(element)->format_name);
    }
    if (element == SQL_UNKNOWN) element = SQL_TEXT;
    out->function = function;
    out->result = actual_type(function->result, SQL_UNKNOWN, element);
    for (uint32_t i = 0; i < arg_count; i++)
        out->arg_types[i] = actual_type(sql_parameter_type(function, i), args[i], element);
    return STATUS_OK;
}

bool sql_function_accepts(const struct sql_function *function, const enum sql_type *args,
                          uint32_t arg_count, enum sql_type result) {
    struct sql_resolved call;
    struct sql_error ignored;
    return takes(function, arg_count) && reachable(function, args, arg_count) &&
           fill(function, args, arg_count, &call, &ignored) == STATUS_OK && call.result == result &&
           memcmp(call.arg_types, args, arg_count * sizeof(*args)) == 0;
}

/* ---- operators ------------------------------------------------------------------------------ */

static enum status operator_error(struct slice name, const enum sql_type *args, uint32_t arg_count,
                                  int position, bool ambiguous, struct sql_error *error) {
    const char *left = arg_count == 2 ? sql_type_info(args[0])->format_name : "";
    const char *right = sql_type_info(args[arg_count - 1])->format_name;
    enum status status = sql_error_set_at(
        error, position, ambiguous ? SQLSTATE_AMBIGUOUS_FUNCTION : SQLSTATE_UNDEFINED_FUNCTION,
        "operator %s: %s%s%.*s %s", ambiguous ? "is not unique" : "does not exist", left,
        arg_count == 2 ? " " : "", (int)name.len, (const char *)name.data, right);
    if (ambiguous) {
        sql_error_hint(error, "Could not choose a best candidate operator. "
                              "You might need to add explicit type casts.");
    } else {
        sql_error_hint(error,
                       "No operator matches the given name and argument type%s. "
                       "You might need to add %s.",
                       arg_count == 2 ? "s" : "",
                       arg_count == 2 ? "explicit type casts" : "an explicit type cast");
    }
    return status;
}

enum status sql_resolve_operator(struct slice name, const enum sql_type *left, enum sql_type right,
                                 int position, struct sql_resolved *out, struct sql_error *error) {
    enum sql_type args[2] = {left != NULL ? *left : right, right};
    uint32_t arg_count = left != NULL ? 2 : 1;
    struct sql_candidates c = {.count = 0};
    if (is_operator_name(name)) {
        /* 10.2 step 2a: an unknown side is first taken to be of the other side's type. */
        enum sql_type same[2] = {args[0] == SQL_UNKNOWN ? right : args[0],
                                 right == SQL_UNKNOWN ? args[0] : right};
        const struct sql_function *found = collect(sql_function_tables, name, same, arg_count, &c);
        if (found == NULL) found = collect(sql_function_tables, name, args, arg_count, &c);
        if (found != NULL) return fill(found, args, arg_count, out, error);
    }
    bool any = c.count > 0;
    choose(&c, name, args, arg_count);
    if (c.count != 1) return operator_error(name, args, arg_count, position, any, error);
    return fill(c.items[0], args, arg_count, out, error);
}

/* ---- functions ------------------------------------------------------------------------------ */

static void print_types(const enum sql_type *args, uint32_t arg_count, char *out, size_t size) {
    size_t len = 0;
    out[0] = 0;
    for (uint32_t i = 0; i < arg_count && len + 24 < size; i++) {
        const char *name = sql_type_info(args[i])->format_name;
        if (i > 0) {
            memcpy(out + len, ", ", 3);
            len += 2;
        }
        memcpy(out + len, name, strlen(name) + 1);
        len += strlen(name);
    }
}

enum status sql_resolve_among(const struct sql_function_table *const *tables, struct slice name,
                              const enum sql_type *args, uint32_t arg_count, int position,
                              struct sql_resolved *out, struct sql_error *error) {
    struct sql_candidates c = {.count = 0};
    if (arg_count > SQL_FUNCTION_ARGS_MAX) {
        return sql_error_set_at(error, position, "54023",
                                "cannot pass more than %d arguments to a function",
                                SQL_FUNCTION_ARGS_MAX);
    }
    sql_collect_functions(tables, name, args, arg_count, &c);
    bool any = c.count > 0;
    if (c.count > 1) choose(&c, name, args, arg_count);
    if (c.count == 1) return fill(c.items[0], args, arg_count, out, error);
    if (!any && sql_is_among(name, left_out) && !sql_function_exists(name)) {
        return sql_error_set_at(error, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "function %.*s is not supported", (int)name.len,
                                (const char *)name.data);
    }
    char types[256];
    print_types(args, arg_count, types, sizeof types);
    enum status status = sql_error_set_at(
        error, position, any ? SQLSTATE_AMBIGUOUS_FUNCTION : SQLSTATE_UNDEFINED_FUNCTION,
        "function %.*s(%s) %s", (int)name.len, (const char *)name.data, types,
        any ? "is not unique" : "does not exist");
    sql_error_hint(error, "%s You might need to add explicit type casts.",
                   any ? "Could not choose a best candidate function."
                       : "No function matches the given name and argument types.");
    return status;
}

enum status sql_resolve_function(struct slice name, const enum sql_type *args, uint32_t arg_count,
                                 int position, struct sql_resolved *out, struct sql_error *error) {
    return sql_resolve_among(sql_function_tables, name, args, arg_count, position, out, error);
}

/* ---- common type ---------------------------------------------------------------------------- */

enum status sql_resolve_common_type(const enum sql_type *types, uint32_t count, const char *what,
                                    enum sql_type *out, uint32_t *which, struct sql_error *error) {
    SQL_EXPECT(count > 0, error);
    enum sql_type common = types[0];
    for (uint32_t i = 1; i < count; i++) {
        enum sql_type next = types[i];
        if (next == SQL_UNKNOWN || next == common) continue;
        if (common == SQL_UNKNOWN) {
            common = next;
            continue;
        }
        if (sql_type_info(next)->category != sql_type_info(common)->category) {
            if (which != NULL) *which = i;
            return sql_error_set(
                error, SQLSTATE_DATATYPE_MISMATCH, "%s types %s and %s cannot be matched", what,
                sql_type_info(common)->format_name, sql_type_info(next)->format_name);
        }
        if (!sql_type_info(common)->preferred && sql_can_cast(common, next, SQL_CAST_IMPLICIT) &&
            !sql_can_cast(next, common, SQL_CAST_IMPLICIT)) {
            common = next;
        }
    }
    *out = common == SQL_UNKNOWN ? SQL_TEXT : common;
    return STATUS_OK;
}
