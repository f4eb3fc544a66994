/* sql_binder_expr.c - expressions: walks a syntax tree and has each node built with its type.
 *
 * Resolution of operators and functions and all casts are sql_build's; here is which builder a node
 * calls, and where aggregates may stand. Recursion is bounded by the parser (SQL_DEPTH_MAX). */
#include "mem.h"
#include "sql_binder_internal.h"
#include "sql_collated.h"
#include "sql_datetime.h"
#include "sql_expect.h"
#include "sql_lexer.h"

/* ---- types ---------------------------------------------------------------------------------- */

/* Types that PostgreSQL has and we have not: a better answer than "does not exist". By the name in
 * the catalog; as format_type prints it where that is another. NULL: not one of these. */
static const char *foreign_type(const char *name) {
    static const struct {
        const char *name, *shown;
    } types[] = {
        {"timetz", "time with time zone"},
    };
    static const char *const others[] = {
        "xml",         "money",   "serial",    "serial4",   "serial8",   "bigserial",
        "smallserial", "macaddr", "int4range", "int8range", "daterange", "numrange",
        "tsrange",     "box",     "circle",    "line",      "lseg",      "path",
        "polygon",     "record",  "tstzrange", "void",
    };
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        if (strcmp(types[i].name, name) == 0) return types[i].shown;
    }
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        if (strcmp(others[i], name) == 0) return others[i];
    }
    return NULL;
}

static enum status check_schema(struct binder *binder, const char *schema) {
    struct slice quoted = slice_of_string(sql_quote_name(binder->arena, schema));
    struct sql_datum name = sql_datum_text(SQL_TEXT, quoted), oid = {.type = SQL_REGNAMESPACE};
    return sql_object_ask(binder->build->objects, SQL_ASK_OID, &name, 1, binder->arena, &oid,
                          binder->error);
}

/* No schema but pg_catalog has built-in types and functions: a name in another one is looked up
 * with its schema, and not found. 3F000 if there is no such schema. */
enum status bind_qualify(struct binder *binder, const char *schema, int position,
                         const char **name) {
    const struct sql_catalog *catalog = binder->catalog;
    const struct sql_object *found;
    if (schema == NULL || strcmp(schema, "pg_catalog") == 0) return STATUS_OK;
    *name = arena_printf(binder->arena, "%s.%s", schema, *name);
    if (strcmp(schema, "public") == 0 || strcmp(schema, "information_schema") == 0)
        return STATUS_OK;
    if (!catalog && binder->build->objects) return check_schema(binder, schema);
    enum status status = STATUS_NOT_FOUND;
    if (catalog != NULL)
        status = catalog->find_table(catalog->context, "", schema, &found, binder->error);
    if (status != STATUS_NOT_FOUND) return status;
    return sql_error_set_at(binder->error, position, "3F000", "schema \"%s\" does not exist",
                            schema);
}

/* Stored texts name an enum type with its schema. NOT_FOUND leaves the error alone. */
static enum status bind_enum(struct binder *binder, const struct ast_type *type, enum sql_type *out,
                             const struct sql_domain **domain) {
    const struct sql_variables *variables = binder->build->variables;
    bool is_stored =
        binder->build->stored_text || type->has_typmod || (variables && variables->is_stored);
    struct sql_enum_key key = {
        .schema = type->schema, .name = type->name, .needs_usage = !is_stored};
    struct sql_expansions *expansions = binder->build->expansions;
    const struct sql_enum *found;
    enum status status = sql_build_find_enum(binder->build, key, &found, binder->error);
    /* In the catalog, the array type has its element's name after an underscore. */
    bool array = status == STATUS_NOT_FOUND && key.name[0] == '_';
    key.name += array;
    TRY(array ? sql_build_find_enum(binder->build, key, &found, binder->error) : status);
    *out = array ? SQL_ARRAY(found->type) : found->type;
    *domain = found->domain;
    if (type->modifier_count > 0)
        return sql_error_set_at(binder->error, type->position, SQLSTATE_SYNTAX_ERROR,
                                "type modifier is not allowed for type \"%s\"", type->name);
    if (!sql_enum_search(binder->enums, binder->enum_count,
                         (struct sql_enum_key){.type = found->type}))
        BIND_APPEND(binder, binder->enums, binder->enum_count, *found);
    if (!expansions) return STATUS_OK;
    const char *name = sql_quote_qualified(binder->arena, found->schema, found->name);
    if (array) name = arena_printf(binder->arena, "%s[]", name);
    sql_expansions_add(binder->arena, expansions,
                       (struct sql_expansion){type->position, type->schema ? 3 : 1, name, true});
    sql_build_mention(binder->build, (struct sql_mention){SQL_MENTION_NAME, type->position,
                                                          .id = sql_table_id(found->type)});
    return STATUS_OK;
}

static enum status refuse_domain_array(struct binder *binder, const struct ast_type *type) {
    return sql_error_set_at(binder->error, type->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "arrays of domains are not supported");
}

/* As bind_declared_type, but *domain may be the array type of a domain. */
static enum status bind_cast_type(struct binder *binder, const struct ast_type *type,
                                  struct sql_typed *out, uint32_t *domain) {
    const struct sql_domain *definition = NULL;
    const char *name = type->name;
    bool found = (!type->schema || strcmp(type->schema, "pg_catalog") == 0) &&
                 sql_type_by_name(slice_of_string(name), &out->type);
    if (!found) {
        enum status status = bind_enum(binder, type, &out->type, &definition);
        found = status == STATUS_OK;
        TRY(status == STATUS_NOT_FOUND ? bind_qualify(binder, type->schema, type->position, &name)
                                       : status);
    }
    if (!found && strcmp(name, "regdictionary") == 0) { /* in dumped calls of ts_lexize */
        out->type = SQL_TEXT;
        found = true;
    }
    if (!found && strcmp(name, "information_schema.character_data") == 0) { /* tools cast to it */
        TRY(bind_check_new_name(binder, name, type->position));
        out->type = SQL_VARCHAR;
        found = true;
    }
    const char *foreign = found ? NULL : foreign_type(name);
    if (foreign != NULL) {
        return sql_error_set_at(binder->error, type->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "type %s is not supported", foreign);
    }
    if (!found) {
        return sql_error_set_at(binder->error, type->position, SQLSTATE_UNDEFINED_OBJECT,
                                "type \"%s\" does not exist", name);
    }
    TRY(sql_type_make_typmod(out->type, type->modifiers, type->modifier_count, type->position,
                             &out->typmod, binder->error));
    if (type->has_typmod) out->typmod = type->typmod;
    if (type->array && !sql_type_is_array(out->type)) out->type = SQL_ARRAY(out->type);
    *domain = definition ? out->type : 0;
    if (definition) *out = definition->value.type;
    if (!sql_type_is_array(*domain)) return STATUS_OK;
    if (sql_type_is_array(out->type)) return refuse_domain_array(binder, type);
    out->type = SQL_ARRAY(out->type);
    return STATUS_OK;
}

enum status bind_type(struct binder *binder, const struct ast_type *type, struct sql_typed *out) {
    uint32_t domain = 0;
    TRY(bind_cast_type(binder, type, out, &domain));
    if (sql_type_is_array(domain)) out->typmod = -1;
    return STATUS_OK;
}

enum status bind_declared_type(struct binder *binder, const struct ast_type *type,
                               struct sql_typed *out, uint32_t *domain) {
    TRY(bind_cast_type(binder, type, out, domain));
    return sql_type_is_array(*domain) ? refuse_domain_array(binder, type) : STATUS_OK;
}

/* ---- leaves --------------------------------------------------------------------------------- */

static enum status bind_integer(struct binder *binder, const struct ast_expr *expr,
                                struct sql_expr **out) {
    bool small = expr->integer >= INT32_MIN && expr->integer <= INT32_MAX;
    struct sql_datum value = sql_datum_int(small ? SQL_INT4 : SQL_INT8, expr->integer);
    *out = sql_build_const(binder->build, value, expr->position);
    return STATUS_OK;
}

static enum status bind_leaf(struct binder *binder, const struct ast_expr *expr,
                             struct sql_expr **out) {
    switch (expr->kind) {
    case AST_INTEGER:
        return bind_integer(binder, expr, out);
    case AST_NUMERIC:
        return sql_build_number(binder->build, expr->text, expr->position, out, binder->error);
    case AST_STRING:
        *out = sql_build_string(binder->build, expr->text, expr->position);
        return STATUS_OK;
    case AST_BOOLEAN:
        *out = sql_build_const(binder->build, sql_datum_bool(expr->truth), expr->position);
        return STATUS_OK;
    case AST_NULL:
        *out = sql_build_null(binder->build, expr->position);
        return STATUS_OK;
    case AST_PARAM:
    case AST_COLUMN:
        return bind_name(binder, expr, out);
    case AST_STAR:
        if (bind_variable_fields(binder, expr))
            return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "%s.* is not supported here", expr->table);
        if (expr->table) return bind_column(binder, expr, out);
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "a whole row is not supported here");
    default:
        SQL_EXPECT(expr->kind == AST_DEFAULT, binder->error);
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_SYNTAX_ERROR,
                                "DEFAULT is not allowed in this context");
    }
}

/* ---- operators and predicates --------------------------------------------------------------- */

enum status bind_args(struct binder *binder, const struct ast_expr *expr, struct sql_expr ***out) {
    *out = ARENA_ARRAY(binder->arena, struct sql_expr *, expr->args.count + 1);
    for (size_t i = 0; i < expr->args.count; i++) {
        TRY(bind_expr(binder, expr->args.items[i], &(*out)[i]));
    }
    return STATUS_OK;
}

/* x BETWEEN SYMMETRIC a AND b: between a and b, or between b and a. */
static enum status bind_symmetric(struct binder *binder, const struct ast_expr *expr,
                                  struct sql_expr **args, struct sql_expr **out) {
    struct sql_build *build = binder->build;
    struct sql_expr *both[2];
    TRY(sql_build_between(build, args[0], args[1], args[2], false, expr->position, &both[0],
                          binder->error));
    TRY(sql_build_between(build, args[0], args[2], args[1], false, expr->position, &both[1],
                          binder->error));
    TRY(sql_build_or(build, both, 2, expr->position, out, binder->error));
    if (!expr->negated) return STATUS_OK;
    return sql_build_not(build, *out, expr->position, out, binder->error);
}

static enum status bind_predicate(struct binder *binder, const struct ast_expr *expr,
                                  struct sql_expr **args, struct sql_expr **out) {
    struct sql_build *build = binder->build;
    struct sql_error *error = binder->error;
    int at = expr->position;
    bool negated = expr->negated;
    switch (expr->kind) {
    case AST_IS_NULL:
        return sql_build_test(build, SQL_EXPR_IS_NULL, negated, false, args[0], at, out, error);
    case AST_IS_UNKNOWN:
        return sql_build_test(build, SQL_EXPR_IS_NULL, negated, true, args[0], at, out, error);
    case AST_IS_TRUE:
        return sql_build_test(build, SQL_EXPR_IS_TRUE, negated, false, args[0], at, out, error);
    case AST_IS_FALSE:
        return sql_build_test(build, SQL_EXPR_IS_FALSE, negated, false, args[0], at, out, error);
    case AST_DISTINCT_FROM:
        return sql_build_distinct(build, args[0], args[1], negated, at, out, error);
    case AST_BETWEEN:
        if (expr->symmetric) return bind_symmetric(binder, expr, args, out);
        return sql_build_between(build, args[0], args[1], args[2], negated, at, out, error);
    default:
        SQL_EXPECT(expr->kind == AST_IN, error);
        return sql_build_in(build, args[0], args + 1, (uint32_t)(expr->args.count - 1), negated, at,
                            out, error);
    }
}

enum status bind_as_regtype(struct binder *binder, const struct ast_expr *written,
                            struct sql_expr **expr) {
    bool is_typeof = written->kind == AST_CALL && strcmp(written->name, "pg_typeof") == 0;
    if (!is_typeof || binder->build->stored_text || !binder->build->for_client) return STATUS_OK;
    return sql_build_cast(binder->build, *expr, SQL_TYPED(SQL_REGTYPE), written->position, expr,
                          binder->error);
}

static enum status bind_operator(struct binder *binder, const struct ast_expr *expr,
                                 struct sql_expr **args, struct sql_expr **out) {
    struct sql_build *build = binder->build;
    struct sql_error *error = binder->error;
    switch (expr->kind) {
    case AST_UNARY:
        return sql_build_operator(build, slice_of_string(expr->op), NULL, args[0], expr->position,
                                  out, error);
    case AST_BINARY:
        for (int i = 0; i < 2 && (strcmp(expr->op, "=") == 0 || strcmp(expr->op, "<>") == 0); i++)
            if (sql_type_info(args[1 - i]->type)->category == 'N')
                TRY(bind_as_regtype(binder, expr->args.items[i], &args[i]));
        for (int i = 0; i < 2 && strcmp(expr->op, "||") == 0; i++)
            if (!sql_type_is_array(args[1 - i]->type))
                TRY(sql_show_signature(build, expr->args.items[i], &args[i], error));
        return sql_build_operator(build, slice_of_string(expr->op), args[0], args[1],
                                  expr->position, out, error);
    case AST_AND:
        return sql_build_and(build, args, (uint32_t)expr->args.count, expr->position, out, error);
    case AST_OR:
        return sql_build_or(build, args, (uint32_t)expr->args.count, expr->position, out, error);
    case AST_QUANTIFIED:
        return sql_build_quantified(build, slice_of_string(expr->op), args[0], args[1],
                                    expr->negated, expr->position, out, error);
    default:
        SQL_EXPECT(expr->kind == AST_NOT, error);
        return sql_build_not(build, args[0], expr->position, out, error);
    }
}

/* ---- calls ---------------------------------------------------------------------------------- */

static bool is_aggregate(const struct ast_expr *expr) {
    return sql_aggregate_exists(slice_of_string(expr->name));
}

static enum status bind_filter(struct binder *binder, const struct ast_expr *expr,
                               struct sql_expr **out) {
    struct sql_expr *filter = NULL;
    TRY(bind_expr_in(binder, expr, "FILTER", &filter));
    return sql_build_boolean(binder->build, filter, "FILTER", out, binder->error);
}

/* Those that need their values in order say so in the table, and take nothing else by row. */
static enum status check_within(struct binder *binder, const struct ast_expr *expr,
                                const struct sql_expr *aggregate) {
    bool needed = aggregate->aggregate.aggregate->within_group;
    if (needed != expr->within)
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_WRONG_OBJECT_TYPE,
                                needed ? "WITHIN GROUP is required for ordered-set aggregate %s"
                                       : "%s is not an ordered-set aggregate, so it cannot have "
                                         "WITHIN GROUP",
                                expr->name);
    if (!needed || aggregate->arg_count < 2) return STATUS_OK;
    if (bound_find(aggregate->args[0], SQL_EXPR_COLUMN) == NULL) return STATUS_OK;
    return sql_error_set_at(binder->error, expr->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "columns as direct arguments of %s are not supported", expr->name);
}

static enum status bind_call(struct binder *binder, const struct ast_expr *expr,
                             struct sql_expr **out) {
    struct sql_call_options options = {.distinct = expr->distinct,
                                       .star = expr->star,
                                       .over = expr->over != NULL && !expr->ordered};
    struct sql_expr **args = NULL;
    const char *name;
    uint32_t first_slot = binder->outer_count;
    TRY(bind_call_args(binder, expr, &args, &name));
    if (expr->filter != NULL) TRY(bind_filter(binder, expr->filter, &options.filter));
    TRY(bind_find_call(binder, expr, name, args, options, out));
    if (sql_expr_routine(*out) && sql_expr_routine(*out)->aggregate)
        return bind_user_aggregate(binder, expr, options, first_slot, *out);
    bind_effects_of_call(binder, *out);
    if (options.over) return bind_over(binder, expr, out);
    if (is_aggregate(expr) && (*out)->kind == SQL_EXPR_AGGREGATE) {
        TRY(check_within(binder, expr, *out));
        if (expr->ordered) TRY(bind_fold_order(binder, expr, *out));
        return bind_finish_aggregate(binder, first_slot, out);
    }
    if (expr->ordered) {
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "ORDER BY specified, but %s is not an aggregate function",
                                expr->name);
    }
    if ((*out)->kind == SQL_EXPR_CALL && (*out)->call.function->window != NULL)
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "window function %s requires an OVER clause", expr->name);
    return bind_check_rows(binder, *out);
}

/* The domain that all the values have, or 0. */
static uint32_t common_domain(struct sql_expr *const *values, size_t count) {
    for (size_t i = 1; i < count; i++)
        if (values[i]->domain != values[0]->domain) return 0;
    return values[0]->domain;
}

static enum status bind_conditional(struct binder *binder, const struct ast_expr *expr,
                                    struct sql_expr **args, struct sql_expr **out) {
    static const struct sql_call_options none = {0};
    const char *name = bind_output_name(expr);
    TRY(sql_build_function(binder->build, slice_of_string(name), args, (uint32_t)expr->args.count,
                           none, expr->position, out, binder->error));
    if (expr->kind != AST_NULLIF) (*out)->domain = common_domain(args, expr->args.count);
    if (expr->kind != AST_COALESCE) return STATUS_OK;
    return bind_refuse_rows(binder, *out, "set-returning functions are not allowed in COALESCE");
}

/* Counts what has arguments, and more for many of them, until *left is used up. */
static bool count_nodes(const struct sql_expr *expr, uint32_t *left) {
    if (expr->arg_count == 0) return true;
    uint32_t parts = 1 + expr->arg_count / 8;
    if (*left < parts) return false;
    *left -= parts;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        if (!count_nodes(expr->args[i], left)) return false;
    }
    return true;
}

/* Before anybody walks it. Only a whole expression uses up what the statement may have. */
static enum status check_size(struct binder *binder, const struct sql_expr *expr, int position) {
    enum { STEPS_A_PART = 20, BYTES_A_PART = 400 };
    uint32_t left = binder->nodes_left;
    if (!count_nodes(expr, &left)) {
        return sql_error_set_at(binder->error, position, SQLSTATE_STATEMENT_TOO_COMPLEX,
                                "an expression has more than %d parts", BIND_NODES_MAX);
    }
    uint64_t parts = binder->nodes_left - left;
    (void)pace_step(arena_pace(binder->arena), parts * STEPS_A_PART);
    if (binder->nesting > 0) return STATUS_OK;
    binder->nodes_left = left;
    /* An operand that is used twice lies here once, but has its state twice when it is
     * evaluated. */
    return sql_budget_check(binder->arena->budget, parts * BYTES_A_PART, binder->error);
}

static enum status bind_case(struct binder *binder, const struct ast_expr *expr,
                             struct sql_expr **out) {
    uint32_t count = (uint32_t)(expr->args.count / 2);
    struct sql_expr *operand = NULL;
    struct sql_expr *otherwise = NULL;
    struct sql_expr **whens = ARENA_ARRAY(binder->arena, struct sql_expr *, count);
    struct sql_expr **thens = ARENA_ARRAY(binder->arena, struct sql_expr *, count);
    if (expr->operand != NULL) TRY(bind_expr(binder, expr->operand, &operand));
    for (uint32_t i = 0; i < count; i++) {
        TRY(bind_expr(binder, expr->args.items[2 * i], &whens[i]));
        TRY(bind_expr(binder, expr->args.items[2 * i + 1], &thens[i]));
    }
    if (expr->else_result != NULL) TRY(bind_expr(binder, expr->else_result, &otherwise));
    TRY(sql_build_case(binder->build, operand, whens, thens, count, otherwise, expr->position, out,
                       binder->error));
    if (otherwise && otherwise->domain == common_domain(thens, count))
        (*out)->domain = otherwise->domain;
    TRY(check_size(binder, *out, expr->position));
    return bind_refuse_rows(binder, *out, "set-returning functions are not allowed in CASE");
}

/* `element`: the type of the elements if a cast says so, else UNKNOWN. */
static enum status bind_array(struct binder *binder, const struct ast_expr *expr,
                              struct sql_typed element, struct sql_expr **out) {
    struct sql_expr **args = ARENA_ARRAY(binder->arena, struct sql_expr *, expr->args.count + 1);
    bool nested = false;
    for (size_t i = 0; i < expr->args.count; i++) {
        const struct ast_expr *arg = expr->args.items[i];
        if (arg->kind == AST_ARRAY) TRY(bind_array(binder, arg, element, &args[i]));
        if (arg->kind != AST_ARRAY) TRY(bind_expr(binder, arg, &args[i]));
        nested |= sql_type_is_array(args[i]->type);
        /* The bits of an integer depend on the length, so that cannot be applied afterwards. */
        if (element.type == SQL_BIT && (args[i]->type == SQL_INT4 || args[i]->type == SQL_INT8))
            TRY(sql_build_cast(binder->build, args[i], element, arg->position, &args[i],
                               binder->error));
    }
    enum sql_type type = element.type;
    if (nested && type != SQL_UNKNOWN) type = SQL_ARRAY(type);
    return sql_build_array(binder->build, args, (uint32_t)expr->args.count, type, expr->position,
                           out, binder->error);
}

/* Bounds that are left out reach as far as there is something. */
static enum status bind_subscript(struct binder *binder, const struct ast_expr *expr,
                                  struct sql_expr **out) {
    struct ast_expr *const *items = expr->args.items;
    if (expr->name && bind_may_name_row(binder, items[0])) return bind_field(binder, expr, out);
    struct sql_expr **args = ARENA_ARRAY(binder->arena, struct sql_expr *, expr->args.count);
    uint32_t count = 1;
    bool slice = false;
    for (size_t i = 1; i < expr->args.count; i += 2)
        slice |= items[i] != items[i + 1];
    TRY(bind_expr(binder, items[0], &args[0]));
    for (size_t i = 1; i < expr->args.count; i++) {
        bool low = i % 2 == 1;
        bool single = items[i] == items[low ? i + 1 : i - 1];
        struct sql_datum end = sql_datum_int(SQL_INT4, single ? 1 : low ? INT32_MIN : INT32_MAX);
        if (single && low && !slice) continue;
        if ((single && low) || items[i]->kind == AST_DEFAULT)
            args[count++] = sql_build_const(binder->build, end, items[i]->position);
        else
            TRY(bind_expr(binder, items[i], &args[count++]));
    }
    return sql_build_subscript(binder->build, args, count, slice, expr->position, out,
                               binder->error);
}

static enum status bind_cast(struct binder *binder, const struct ast_expr *expr,
                             struct sql_expr **out) {
    struct sql_typed type;
    struct sql_expr *arg = NULL;
    uint32_t domain = 0;
    const struct ast_expr *call = expr->args.items[0];
    if (expr->name && call->kind == AST_CALL && strcmp(call->name, "GRANT_FIELD") == 0 &&
        bind_may_name_row(binder, call->args.items[0])) {
        struct ast_expr field = *expr; /* the parser took (t).grantor for a field of a grant */
        field.args = call->args;
        return bind_field(binder, &field, out);
    }
    TRY(bind_cast_type(binder, expr->type, &type, &domain));
    if (expr->args.items[0]->kind == AST_ARRAY && sql_type_is_array(type.type)) {
        struct sql_typed element = {sql_type_element(type.type), type.typmod};
        TRY(bind_array(binder, expr->args.items[0], element, &arg));
    } else if (type.type == SQL_TEXT || type.type == SQL_VARCHAR) {
        TRY(bind_or_print(binder, expr->args.items[0], &arg, &(bool){false}));
        TRY(sql_show_signature(binder->build, expr->args.items[0], &arg, binder->error));
    } else {
        TRY(bind_expr(binder, expr->args.items[0], &arg));
    }
    if (sql_type_info(type.type)->category == 'N')
        TRY(bind_as_regtype(binder, expr->args.items[0], &arg));
    if (domain != 0) TRY(bind_domain_input(binder, type, &arg));
    TRY(sql_build_cast(binder->build, arg, type, expr->position, out, binder->error));
    if (domain == 0) *out = sql_build_base_value(binder->build, *out);
    return bind_domain(binder, domain, out);
}

/* ---- any expression ------------------------------------------------------------------------- */

static enum status bind_inner(struct binder *binder, const struct ast_expr *expr,
                              struct sql_expr **out) {
    struct sql_expr **args = NULL;
    TRY(bind_args(binder, expr, &args));
    switch (expr->kind) {
    case AST_UNARY:
    case AST_BINARY:
    case AST_AND:
    case AST_OR:
    case AST_NOT:
    case AST_QUANTIFIED:
        return bind_operator(binder, expr, args, out);
    case AST_COALESCE:
    case AST_NULLIF:
    case AST_GREATEST:
    case AST_LEAST:
        return bind_conditional(binder, expr, args, out);
    case AST_NAMED:
        *out = args[0];
        return STATUS_OK;
    default:
        return bind_predicate(binder, expr, args, out);
    }
}

/* Or a row beside one: (a, b) = (SELECT ...). */
static bool is_subquery(const struct ast_expr *expr) {
    if (expr->kind >= AST_SUBQUERY && expr->kind <= AST_ALL) return true;
    return expr->kind == AST_BINARY && expr->args.items[0]->kind == AST_ROW &&
           expr->args.items[1]->kind == AST_SUBQUERY;
}

static enum status bind_node(struct binder *binder, const struct ast_expr *expr,
                             struct sql_expr **out) {
    enum status status = bind_row_test(binder, expr, out);
    if (status != STATUS_NOT_FOUND) return status;
    if (expr->kind == AST_FIELD) return bind_field(binder, expr, out);
    if (expr->kind <= AST_DEFAULT) return bind_leaf(binder, expr, out);
    if (expr->kind == AST_CASE) return bind_case(binder, expr, out);
    if (expr->kind == AST_CAST) return bind_cast(binder, expr, out);
    if (expr->kind == AST_CALL) return bind_call(binder, expr, out);
    if (expr->kind == AST_GROUPING) return bind_grouping_call(binder, expr, out);
    if (expr->kind == AST_ARRAY) return bind_array(binder, expr, SQL_TYPED(SQL_UNKNOWN), out);
    if (expr->kind == AST_SUBSCRIPT) return bind_subscript(binder, expr, out);
    if (is_subquery(expr)) return bind_subquery(binder, expr, out);
    if (is_row_comparison(expr)) return bind_row_comparison(binder, expr, out);
    if (expr->kind == AST_ROW) {
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "row expressions are not supported here");
    }
    return bind_inner(binder, expr, out);
}

/* BETWEEN and CASE use an operand several times: nested in each other they make trees that are
 * exponentially larger than the text. Whoever walks a bound tree relies on this limit. */
enum status bind_expr(struct binder *binder, const struct ast_expr *expr, struct sql_expr **out) {
    enum { STEPS_A_NODE = 100, STEPS_A_NAME = 5 };
    struct pace *pace = arena_pace(binder->arena);
    if (expr->is_parenthesized_field) TRY(bind_check_parenthesized_field(binder, expr));
    size_t names = expr->kind == AST_COLUMN ? binder->block->scope.column_count : 0;
    if (!pace_step(pace, STEPS_A_NODE + names * STEPS_A_NAME))
        return sql_pace_check(pace, binder->error);
    bool is_leaf = expr->kind <= AST_DEFAULT;
    binder->nesting += !is_leaf;
    enum status status = is_leaf ? bind_leaf(binder, expr, out) : bind_node(binder, expr, out);
    binder->nesting -= !is_leaf;
    TRY(status);
    TRY(bind_collate(binder, expr, *out));
    if (is_leaf) return STATUS_OK;
    const struct sql_expr *call = sql_expr_strip_collated(*out);
    if (call->kind == SQL_EXPR_AGGREGATE || call->kind == SQL_EXPR_WINDOW) {
        TRY(bind_check_count(binder, ++binder->gather_count, "aggregates and window functions"));
        TRY(bind_check_count(binder, call->arg_count, "keys in one call"));
    }
    return check_size(binder, *out, expr->position);
}

enum status bind_expr_in(struct binder *binder, const struct ast_expr *expr, const char *clause,
                         struct sql_expr **out) {
    const char *outer = binder->block->clause;
    binder->block->clause = clause;
    enum status status = bind_expr(binder, expr, out);
    binder->block->clause = outer;
    return status;
}

static void append_conjuncts(struct binder *binder, struct sql_expr *expr, struct sql_expr ***list,
                             uint32_t *count) {
    if (expr->kind != SQL_EXPR_AND) {
        BIND_APPEND(binder, *list, *count, expr);
        return;
    }
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        append_conjuncts(binder, expr->args[i], list, count);
    }
}

enum status bind_condition(struct binder *binder, const struct ast_expr *expr, const char *clause,
                           const char *aggregate_clause, struct sql_expr ***list, uint32_t *count) {
    struct sql_expr *condition = NULL;
    TRY(bind_expr_in(binder, expr, aggregate_clause, &condition));
    TRY(sql_build_boolean(binder->build, condition, clause, &condition, binder->error));
    append_conjuncts(binder, condition, list, count);
    return STATUS_OK;
}

/* ---- looking at what was built -------------------------------------------------------------- */

static bool is_of_kind(const void *kind, const struct sql_expr *node) {
    return node->kind == *(const enum sql_expr_kind *)kind;
}

const struct sql_expr *bound_find(const struct sql_expr *expr, enum sql_expr_kind kind) {
    return sql_expr_find(expr, is_of_kind, &kind);
}

int bound_start(const struct sql_expr *expr) {
    int start = expr->position;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        int first = bound_start(expr->args[i]);
        if (first > 0 && (start == 0 || first < start)) start = first;
    }
    return start;
}
