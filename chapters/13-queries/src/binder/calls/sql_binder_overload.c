/* sql_binder_overload.c - chooses the function that a call means (PostgreSQL 15, 10.3).
 *
 * 1. Collect the built-in functions, aggregates and casts of the name, and the stored functions in
 *    all schemas of the search path. An exact match in pg_catalog needs no look at the catalog.
 * 2. Fit: keep those that can take the arguments, by number, names, defaults and implicit casts.
 * 3. Guard: drop those by which one role would capture the calls of another. PostgreSQL does not.
 *    So if that drops the best match of a call in a client's own statement, the call fails.
 * 4. Rank by the types of the arguments. Of two equal signatures, the earlier schema wins.
 * 5. Build the call according to the winner's kind.
 *
 * A text in a descriptor has been through this already, and names its winners
 * (sql_binder_pin.c). */
#include "sql_binder_internal.h"
#include "sql_candidates.h"
#include "sql_datetime.h"

/* Dumps qualify these with the schema in which their extension was installed. */
#define EXTENSION_FUNCTIONS                                                                        \
    " crypt digest gen_random_bytes gen_salt set_limit show_limit show_trgm similarity "           \
    "uuid_generate_v1 uuid_generate_v1mc uuid_generate_v4 "

/* In PostgreSQL, the parameters of these have names too. */
#define NAMED_IN_POSTGRES                                                                          \
    " jsonb_insert jsonb_path_exists jsonb_path_match jsonb_path_query jsonb_path_query_array "    \
    "jsonb_path_query_first jsonb_set make_date make_time make_timestamp make_timestamptz "

struct candidate {
    struct sql_function function;                 /* first, because ranking returns its address */
    const struct sql_stored_function *descriptor; /* NULL: it is built-in */
    uint32_t position;                            /* as in struct sql_overload */
    enum sql_trust trust;
    bool is_dropped; /* by the guard */
};

struct resolution {
    struct binder *binder;
    const struct ast_expr *call;
    struct slice name;
    struct sql_expr *const *args;
    const enum sql_type *types;
    uint32_t arg_count;
    const struct sql_overload_ops *ops; /* NULL without a catalog */
    bool is_special;                    /* the built-in candidate has no signature of its own */
    bool built_in_decides;     /* without stored functions, the call would have a meaning */
    bool is_strict;            /* fail rather than differ from PostgreSQL's choice */
    bool replaces_caller_path; /* as in struct sql_overloads */
    struct candidate *candidates;
    size_t count;
};

bool bind_has_user_schema(const struct ast_expr *call) {
    return call->schema && strcmp(call->schema, "information_schema") != 0 &&
           strcmp(call->schema, "pg_catalog") != 0;
}

static bool has_names(const struct ast_expr *call) {
    for (size_t i = 0; i < call->args.count; i++)
        if (call->args.items[i]->kind == AST_NAMED) return true;
    return false;
}

static bool is_make_interval(const struct ast_expr *call) {
    return strcmp(call->name, "make_interval") == 0 && !bind_has_user_schema(call);
}

/* ---- 1 and 2: collect and fit ---------------------------------------------------------------- */

/* The calls that sql_build_function rewrites: casts such as date(x), and functions of enum
 * types. */
static bool is_special(const struct resolution *r) {
    enum sql_type to;
    if (r->arg_count == 0 || r->arg_count > 2) return false;
    if (r->arg_count == 1 && sql_type_by_name(r->name, &to))
        return !sql_function_exists(r->name) && sql_can_cast(r->types[0], to, SQL_CAST_EXPLICIT);
    return (sql_type_is_enum(r->types[0]) || sql_type_is_enum(r->types[r->arg_count - 1])) &&
           sql_is_among(r->name, " enum_first enum_last enum_range ");
}

static struct sql_parameter *exact_parameters(const struct resolution *r) {
    struct sql_parameter *exact =
        ARENA_ARRAY(r->binder->arena, struct sql_parameter, r->arg_count + 1);
    for (uint32_t i = 0; i < r->arg_count; i++)
        exact[i] = (struct sql_parameter){.type = r->types[i], .domain = r->args[i]->domain};
    return exact;
}

/* `forms` is room for the signatures that are not rows of the function tables. */
static void collect_built_ins(struct resolution *r, struct sql_function *forms,
                              struct sql_candidates *out) {
    const struct sql_parameter *parameters = NULL;
    out->count = 0;
    if (r->call->schema || r->call->of_procedure) return;
    if (is_make_interval(r->call)) {
        parameters =
            bind_fit(r->binder, r->call, bind_interval_signature(r->binder->arena), r->args);
    } else if (!has_names(r->call)) {
        sql_collect_aggregates(r->name, r->types, r->arg_count, forms, out);
        if (out->count == 0)
            sql_collect_functions(sql_function_tables, r->name, r->types, r->arg_count, out);
        r->is_special = out->count == 0 && is_special(r);
        if (r->is_special) parameters = exact_parameters(r);
    }
    if (!parameters) return;
    forms[0] = (struct sql_function){.parameters = parameters};
    out->items[out->count++] = forms;
}

/* NULL if there is none. */
static const struct sql_function *best_built_in(const struct resolution *r,
                                                struct sql_candidates built_ins) {
    sql_rank_candidates(&built_ins, r->types, r->arg_count);
    return built_ins.count == 1 ? built_ins.items[0] : NULL;
}

/* Can a stored function do no better than tie with this one, and lose unless its schema precedes
 * pg_catalog? */
static bool is_best_possible(const struct resolution *r, const struct sql_function *function) {
    for (uint32_t i = 0; i < r->arg_count; i++) {
        enum sql_type wanted = r->types[i] == SQL_UNKNOWN ? SQL_TEXT : r->types[i];
        if (sql_parameter_type(function, i) != wanted || r->args[i]->domain != 0) return false;
    }
    return !r->is_special && !sql_is_among(r->name, EXTENSION_FUNCTIONS);
}

/* The first clause that only an aggregate or window function can have, or NULL. */
static const char *aggregate_clause(const struct ast_expr *call) {
    if (call->star || call->distinct) return call->star ? "*" : "DISTINCT";
    if (call->over) return call->ordered ? "ORDER BY" : "OVER";
    return call->filter ? "FILTER" : NULL;
}

static enum status collect_stored(struct resolution *r, enum sql_overload_search search,
                                  struct sql_overloads *found) {
    struct binder *binder = r->binder;
    TRY(r->ops->list(binder->build, r->call->schema, r->call->name, search, found, binder->error));
    r->replaces_caller_path = found->replaces_caller_path;
    for (size_t n = 0; n < found->count; n++) {
        const struct sql_overload *at = &found->items[n];
        const RoutineDescriptor *routine = at->descriptor->function;
        bool would_fail = routine->procedure || (aggregate_clause(r->call) && !routine->aggregate);
        struct sql_parameter *parameters = bind_fit(binder, r->call, routine, r->args);
        if (would_fail && r->built_in_decides) parameters = NULL;
        if (!parameters) continue;
        struct candidate candidate = {.function.parameters = parameters,
                                      .descriptor = at->descriptor,
                                      .position = at->position};
        BIND_APPEND(binder, r->candidates, r->count, candidate);
    }
    return STATUS_OK;
}

static void add_built_ins(struct resolution *r, const struct sql_candidates *built_ins,
                          const struct sql_overloads *path) {
    uint32_t position = sql_is_among(r->name, EXTENSION_FUNCTIONS) ? path->extension_position
                                                                   : path->catalog_position;
    if (r->is_special) position = UINT32_MAX; /* it yields to an exact match, and to no other */
    for (uint32_t i = 0; i < built_ins->count; i++) {
        struct candidate candidate = {.function = *built_ins->items[i], .position = position};
        BIND_APPEND(r->binder, r->candidates, r->count, candidate);
    }
}

/* ---- 3: guard -------------------------------------------------------------------------------- */

static uint32_t owner_of(const struct candidate *stored) {
    return stored->descriptor->object.acl.owner;
}

/* Without a stored function, public.digest(...) means that of the extension. A quoted body is bound
 * again and again, so such a call needs the guard in spite of its schema. */
static bool is_extension_call_in_body(const struct resolution *r) {
    const struct sql_build *build = r->binder->build;
    struct sql_candidates built_ins = {.count = 0};
    if (!r->call->schema || strcmp(r->call->schema, "public") != 0 ||
        !sql_is_among(r->name, UUID_FUNCTIONS EXTENSION_FUNCTIONS))
        return false;
    if (r->call->of_procedure || has_names(r->call) || build->expansions ||
        bind_is_pinned(r->binder) || !r->ops->is_in_function(build))
        return false;
    sql_collect_functions(sql_function_tables, r->name, r->types, r->arg_count, &built_ins);
    return built_ins.count > 0;
}

/* The incumbent is the built-in function if that decides the call. Otherwise it is the first fit on
 * the path, with trusted owners first within a schema. Its rivals need its owner or a trusted
 * one. An untrusted incumbent has no precedence within its schema, so slots do not decide. */
static enum status guard(struct resolution *r) {
    struct candidate incumbent = {0};
    size_t kept = 0;
    for (struct candidate *at = r->candidates; at < r->candidates + r->count; at++) {
        TRY(r->ops->trust(r->binder->build, at->descriptor, &at->trust, r->binder->error));
        bool is_first = !incumbent.descriptor || at->position == incumbent.position;
        if (!r->built_in_decides && is_first && at->trust > incumbent.trust) incumbent = *at;
    }
    for (struct candidate *at = r->candidates; at < r->candidates + r->count; at++) {
        bool shares_owner = incumbent.descriptor && owner_of(at) == owner_of(&incumbent);
        bool is_peer = incumbent.trust == SQL_UNTRUSTED && at->position == incumbent.position;
        at->is_dropped = at->trust == SQL_UNTRUSTED && !shares_owner && !is_peer;
        if (at->trust != SQL_NO_USAGE) r->candidates[kept++] = *at;
    }
    r->count = kept;
    return STATUS_OK;
}

static bool has_dropped(const struct resolution *r) {
    for (size_t i = 0; i < r->count; i++)
        if (r->candidates[i].is_dropped) return true;
    return false;
}

static void remove_dropped(struct resolution *r) {
    size_t kept = 0;
    for (size_t i = 0; i < r->count; i++)
        if (!r->candidates[i].is_dropped) r->candidates[kept++] = r->candidates[i];
    r->count = kept;
}

/* ---- 4: rank --------------------------------------------------------------------------------- */

static bool same_types(const struct resolution *r, const struct sql_function *a,
                       const struct sql_function *b) {
    for (uint32_t i = 0; i < r->arg_count; i++) {
        uint32_t domain_a = a->parameters ? a->parameters[i].domain : 0;
        uint32_t domain_b = b->parameters ? b->parameters[i].domain : 0;
        if (sql_parameter_type(a, i) != sql_parameter_type(b, i)) return false;
        if (domain_a != domain_b) return false;
    }
    return true;
}

static bool is_shadowed(const struct resolution *r, const struct candidate *candidate) {
    for (const struct candidate *at = r->candidates; at < r->candidates + r->count; at++)
        if (at->position < candidate->position &&
            same_types(r, &at->function, &candidate->function))
            return true;
    return false;
}

static enum status rank(const struct resolution *r, struct call_choice *out) {
    const struct sql_function exact = {.parameters = exact_parameters(r)};
    struct sql_candidates best = {.count = 0};
    bool has_exact = false;
    for (size_t i = 0; i < r->count; i++)
        has_exact |= same_types(r, &r->candidates[i].function, &exact);
    for (const struct candidate *at = r->candidates; at < r->candidates + r->count; at++) {
        if ((has_exact && !same_types(r, &at->function, &exact)) || is_shadowed(r, at)) continue;
        if (best.count == SQL_CANDIDATES_MAX)
            return sql_error_set_at(r->binder->error, r->call->position,
                                    SQLSTATE_STATEMENT_TOO_COMPLEX,
                                    "more than %d functions match this call", SQL_CANDIDATES_MAX);
        best.items[best.count++] = &at->function;
    }
    sql_rank_candidates(&best, r->types, r->arg_count);
    assert(best.count > 0); /* the earliest of equal signatures is never shadowed */
    out->is_ambiguous = best.count > 1;
    if (best.count == 1) out->descriptor = ((const struct candidate *)best.items[0])->descriptor;
    if (out->descriptor) out->routine = out->descriptor->function;
    return STATUS_OK;
}

/* ---- the resolution -------------------------------------------------------------------------- */

/* A function's body and an existing definition mean the same for every caller, and must keep
 * working when another role creates a function. */
static bool is_clients_statement(const struct resolution *r) {
    const struct sql_build *build = r->binder->build;
    return !sql_build_reads_stored_text(build) && !r->ops->is_in_function(build);
}

/* `r` is a copy, whose candidates still include those that the guard has dropped. */
static enum status check_best_is_kept(struct resolution r, const struct sql_candidates *built_ins,
                                      const struct sql_overloads *path) {
    struct binder *binder = r.binder;
    const struct candidate *stored = r.candidates;
    size_t stored_count = r.count;
    struct call_choice best = {0};
    r.candidates = NULL;
    r.count = 0;
    for (size_t i = 0; i < stored_count; i++)
        BIND_APPEND(binder, r.candidates, r.count, stored[i]);
    add_built_ins(&r, built_ins, path);
    TRY(rank(&r, &best));
    for (size_t i = 0; i < stored_count; i++) {
        if (stored[i].descriptor != best.descriptor || !stored[i].is_dropped) continue;
        const char *name =
            sql_quote_qualified(binder->arena, best.descriptor->object.schema, r.call->name);
        (void)sql_error_set_at(
            binder->error, r.call->position, SQLSTATE_AMBIGUOUS_FUNCTION,
            "function %s is not unique: the best match, %s, belongs to another role", r.call->name,
            name);
        sql_error_hint(
            binder->error,
            "Qualify the call with a schema, which is pg_catalog for a built-in function. "
            "Or rename the function, or make a superuser its owner.");
        return STATUS_INVALID;
    }
    return STATUS_OK;
}

static enum status resolve(struct resolution *r, bool prefers_built_ins, struct call_choice *out) {
    struct sql_build *build = r->binder->build;
    struct sql_function forms[SQL_AGGREGATE_FORMS_MAX];
    struct sql_candidates built_ins;
    struct sql_overloads found;
    collect_built_ins(r, forms, &built_ins);
    const struct sql_function *built_in = best_built_in(r, built_ins);
    if (built_in && prefers_built_ins) return STATUS_OK;
    if (built_in && is_best_possible(r, built_in) &&
        (!r->ops || r->ops->is_catalog_first(build->objects)))
        return STATUS_OK;
    build->may_overload = true;
    r->built_in_decides = built_in || (r->arg_count == 0 && sql_is_among(r->name, UUID_FUNCTIONS));
    if (!r->ops) return STATUS_OK;

    TRY(collect_stored(r, r->built_in_decides ? SQL_SEARCH_CACHED : SQL_SEARCH_EXPECTED, &found));
    if (r->count == 0 && !r->built_in_decides) TRY(collect_stored(r, SQL_SEARCH_FRESH, &found));
    bool means_extension = is_extension_call_in_body(r);
    r->built_in_decides |= means_extension;
    if ((!r->call->schema || means_extension) && r->count > (r->built_in_decides ? 0 : 1))
        TRY(guard(r));
    if (r->is_strict && has_dropped(r) && is_clients_statement(r))
        TRY(check_best_is_kept(*r, &built_ins, &found));
    remove_dropped(r);
    if (r->count == 0) return STATUS_OK;
    add_built_ins(r, &built_ins, &found);
    return rank(r, out);
}

static const char *schema_of(const struct call_choice *choice) {
    return choice->descriptor ? choice->descriptor->object.schema : "pg_catalog";
}

/* The call was resolved on the path of a table's owner. The caller's must not give another
 * function. `r` is a copy. */
static enum status check_caller_path(struct resolution r, const struct call_choice *chosen) {
    struct sql_overload_ops ops = *r.ops;
    struct call_choice other = {0};
    if (chosen->is_ambiguous || (!chosen->descriptor && !r.built_in_decides)) return STATUS_OK;
    ops.list = ops.list_for_caller;
    r.ops = &ops;
    r.candidates = NULL;
    r.count = 0;
    TRY(resolve(&r, false, &other));
    if (other.is_ambiguous || (!other.descriptor && !r.built_in_decides)) return STATUS_OK;
    uint64_t chosen_id = chosen->descriptor ? chosen->descriptor->object.id : 0;
    if (chosen_id == (other.descriptor ? other.descriptor->object.id : 0)) return STATUS_OK;
    struct sql_error *error = r.binder->error;
    (void)sql_error_set_at(error, r.call->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "function %s is ambiguous in code that runs as a table's owner",
                           r.call->name);
    sql_error_detail(
        error, "The owner's search path finds it in schema \"%s\", and the session's in \"%s\".",
        schema_of(chosen), schema_of(&other));
    sql_error_hint(error, "Qualify the name, or give the function a SET search_path clause.");
    return STATUS_UNSUPPORTED;
}

static enum status resolve_call(struct binder *binder, const struct ast_expr *call,
                                struct sql_expr *const *args, bool prefers_built_ins,
                                bool is_strict, struct call_choice *out) {
    const struct sql_objects *objects = binder->build->objects;
    enum sql_type types[SQL_FUNCTION_ARGS_MAX];
    struct resolution r = {.binder = binder,
                           .call = call,
                           .name = slice_of_string(call->name),
                           .args = args,
                           .types = types,
                           .arg_count = (uint32_t)call->args.count,
                           .is_strict = is_strict,
                           .ops = objects ? objects->overloads : NULL};
    *out = (struct call_choice){0};
    if (!call->is_plain_call || (call->schema && !bind_has_user_schema(call)) ||
        r.arg_count > SQL_FUNCTION_ARGS_MAX)
        return STATUS_OK;
    for (uint32_t i = 0; i < r.arg_count; i++)
        types[i] = sql_build_type(binder->build, args[i]);
    TRY(resolve(&r, prefers_built_ins, out));
    return is_strict && r.replaces_caller_path ? check_caller_path(r, out) : STATUS_OK;
}

enum status bind_resolve_call(struct binder *binder, const struct ast_expr *call,
                              struct sql_expr *const *args, bool prefers_built_ins,
                              struct call_choice *out) {
    return resolve_call(binder, call, args, prefers_built_ins, false, out);
}

/* ---- 5: build -------------------------------------------------------------------------------- */

static enum status build_interval(struct binder *binder, const struct ast_expr *call,
                                  struct sql_expr **args, struct sql_call_options options,
                                  struct sql_expr **out) {
    const RoutineDescriptor *signature = bind_interval_signature(binder->arena);
    const struct sql_parameter *parameters = bind_fit(binder, call, signature, args);
    struct sql_expr *all[SQL_FUNCTION_DECLARED_MAX];
    if (!parameters) return bind_refuse_call(binder, call, args, CALL_UNDEFINED);
    for (size_t i = 0; i < signature->n_args; i++)
        all[i] = sql_build_const(binder->build, sql_datum_int(SQL_INT4, 0), call->position);
    for (size_t i = 0; i < call->args.count; i++)
        all[parameters[i].place] = args[i];
    return sql_build_function(binder->build, slice_of_string(call->name), all,
                              (uint32_t)signature->n_args, options, call->position, out,
                              binder->error);
}

#define TYPMOD_FUNCTIONS                                                                           \
    " _pg_char_max_length _pg_char_octet_length _pg_datetime_precision _pg_numeric_precision"      \
    " _pg_numeric_precision_radix _pg_numeric_scale "

/* Also reports that there is no such function. sql_build_function picks the form among the built-in
 * ones alone, as it must when the call is read from a descriptor. */
static enum status build_built_in(struct binder *binder, const struct ast_expr *call,
                                  const char *name, struct sql_expr **args,
                                  struct sql_call_options options, struct sql_expr **out) {
    struct slice written = slice_of_string(name);
    if (call->of_procedure) {
        bool exists =
            !call->schema && (sql_function_exists(written) || sql_aggregate_exists(written));
        return bind_refuse_call(binder, call, args, exists ? CALL_OF_OTHER_CLASS : CALL_UNDEFINED);
    }
    if (bind_has_user_schema(call) && !sql_is_among(written, UUID_FUNCTIONS EXTENSION_FUNCTIONS))
        TRY(bind_qualify(binder, call->schema, call->position, &name));
    /* In a pinned text, the schema would mean a stored function. */
    if (binder->build->expansions && bind_has_user_schema(call))
        bind_respell_call(binder->arena, binder->build->expansions, call, name);
    if (sql_is_among(written, TYPMOD_FUNCTIONS))
        TRY(bind_check_new_name(binder, name, call->position));
    if (is_make_interval(call)) return build_interval(binder, call, args, options, out);
    if (has_names(call) && sql_is_among(slice_of_string(name), NAMED_IN_POSTGRES))
        return sql_error_set_at(binder->error, call->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "calling %s with named arguments is not supported", name);
    if (has_names(call)) return bind_refuse_call(binder, call, args, CALL_UNDEFINED);
    for (size_t i = 0; i < call->args.count; i++)
        if (args[i]->type == SQL_REGPROC && sql_is_among(written, " concat concat_ws format "))
            TRY(sql_show_signature(binder->build, call->args.items[i], &args[i], binder->error));
    return sql_build_function(binder->build, slice_of_string(name), args,
                              (uint32_t)call->args.count, options, call->position, out,
                              binder->error);
}

static enum status build_stored(struct binder *binder, const struct ast_expr *call,
                                struct call_choice winner, struct sql_expr **args,
                                struct sql_expr **out) {
    if (call->of_procedure != (bool)winner.routine->procedure)
        return bind_refuse_call(binder, call, args, CALL_OF_OTHER_CLASS);
    if (aggregate_clause(call) && !winner.routine->aggregate)
        return sql_error_set_at(binder->error, call->position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "%s specified, but %s is not an aggregate function",
                                aggregate_clause(call), call->name);
    return bind_routine_call(binder, call, winner.descriptor, args, out);
}

enum status bind_find_call(struct binder *binder, const struct ast_expr *call, const char *name,
                           struct sql_expr **args, struct sql_call_options options,
                           struct sql_expr **out) {
    struct sql_build *build = binder->build;
    struct call_choice winner = {0};
    bool is_pinned = bind_is_pinned(binder);
    /* Only a function's texts can have been stored unresolved. */
    if (bind_has_user_schema(call) && (is_pinned || call->slot != 0))
        TRY(bind_follow_pin(binder, call, args, &winner));
    else if (name == call->name && (!is_pinned || bind_routine_of_text(binder)))
        TRY(resolve_call(binder, call, args, is_pinned || binder->prefers_built_ins, !is_pinned,
                         &winner));
    if (has_names(call) && !is_pinned && build->objects)
        TRY(bind_check_argument_names(binder, call));
    if (winner.is_ambiguous) return bind_refuse_call(binder, call, args, CALL_AMBIGUOUS);
    if (build->expansions && build->expansions->shown)
        TRY(bind_note_shown(binder, call, args, winner.routine));
    return winner.routine ? build_stored(binder, call, winner, args, out)
                          : build_built_in(binder, call, name, args, options, out);
}
