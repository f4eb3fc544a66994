/* sql_build_enum.c - expressions that need the definition of an enum type. */
#include "sql_array.h"
#include "sql_build_internal.h"
#include "sql_catalog.h"
#include "sql_datetime.h"
#include "sql_lexer.h"

enum status sql_build_find_enum(const struct sql_build *build, struct sql_enum_key key,
                                const struct sql_enum **out, struct sql_error *error) {
    const struct sql_objects *objects = build->objects;
    *out = sql_enum_search(build->enums, build->enum_count, key);
    if (*out) return STATUS_OK;
    enum status status = STATUS_NOT_FOUND;
    if (objects && objects->find_enum)
        status = objects->find_enum(objects->context, key, out, error);
    if (status != STATUS_NOT_FOUND || key.name) return status;
    (void)sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT, "type with OID %u does not exist",
                        sql_type_oid(key.type));
    return STATUS_INVALID;
}

const char *sql_build_type_name(const struct sql_build *build, enum sql_type type) {
    struct sql_enum_key key = {.type = sql_type_enum(type)};
    const struct sql_enum *found;
    struct sql_error ignored;
    if (!key.type || sql_build_find_enum(build, key, &found, &ignored) != STATUS_OK)
        return sql_type_info(type)->format_name;
    return arena_printf(build->arena, "%s%s", sql_quote_name(build->arena, found->name),
                        type == key.type ? "" : "[]");
}

enum status sql_build_attach_enum(struct sql_build *build, struct sql_expr *expr,
                                  struct sql_error *error) {
    struct sql_enum_key key = {.type = sql_type_enum(expr->type)};
    return key.type ? sql_build_find_enum(build, key, &expr->enumeration, error) : STATUS_OK;
}

enum status sql_build_enum_literal(struct sql_build *build, const struct sql_expr *literal,
                                   struct sql_expr *constant, struct sql_error *error) {
    struct sql_eval_context context = {.arena = build->arena};
    if (!literal->constant.is_null) {
        constant->constant = literal->constant;
        enum status status = sql_cast_to_enum(&context, constant->enumeration, constant->type,
                                              &constant->constant, error);
        if (status != STATUS_OK) sql_error_locate(error, literal->position);
        TRY(status);
    } else if (!build->expansions || !build->expansions->of_rule) {
        return STATUS_OK; /* only a rule may have to cast a NULL */
    }
    sql_build_mention(build, (struct sql_mention){SQL_MENTION_LITERAL, constant->position,
                                                  sql_table_id(constant->enumeration->type),
                                                  .value = constant->constant});
    return STATUS_OK;
}

/* With its schema, unless the search path finds it. */
static enum status name_domain(struct sql_build *build, uint32_t oid, struct slice *out,
                               struct sql_error *error) {
    const struct sql_enum *domain, *found;
    TRY(sql_build_find_enum(build, (struct sql_enum_key){.type = oid}, &domain, error));
    enum status status =
        sql_build_find_enum(build, (struct sql_enum_key){.name = domain->name}, &found, error);
    if (status != STATUS_NOT_FOUND) TRY(status);
    bool visible = status == STATUS_OK && found->type == domain->type;
    *out = slice_of_string(
        sql_quote_qualified(build->arena, visible ? NULL : domain->schema, domain->name));
    return STATUS_OK;
}

enum status sql_build_enum_call(struct sql_build *build, struct slice name, struct sql_expr **args,
                                uint32_t arg_count, int position, struct sql_expr **out,
                                struct sql_error *error) {
    if (arg_count == 0 || arg_count > 2) return STATUS_NOT_FOUND;
    struct sql_expr *last = args[arg_count - 1];
    enum sql_type type = args[0]->type == SQL_UNKNOWN ? last->type : args[0]->type;
    if ((sql_type_enum(type) || last->domain) && arg_count == 1 &&
        slice_equal(name, SLICE_LITERAL("pg_typeof"))) {
        struct slice text = slice_of_string(sql_build_type_name(build, type));
        if (last->domain) TRY(name_domain(build, last->domain, &text, error));
        struct sql_expr *format[] = {sql_build_string(build, SLICE_LITERAL("%s"), position),
                                     sql_build_string(build, text, position), last};
        /* The unused argument stays, because it may be an aggregate or return a set. */
        return sql_build_function(build, SLICE_LITERAL("format"), format, 3,
                                  (struct sql_call_options){0}, position, out, error);
    }
    if (!sql_type_is_enum(type) || !sql_is_among(name, " enum_first enum_last enum_range "))
        return STATUS_NOT_FOUND;

    struct sql_expr *all = sql_build_node(build, SQL_EXPR_CONST, SQL_ARRAY(type), 0, position);
    TRY(sql_build_attach_enum(build, all, error));
    uint32_t count = all->enumeration->count;
    struct sql_datum *values = ARENA_ARRAY(build->arena, struct sql_datum, count);
    for (uint32_t i = 0; i < count; i++)
        values[i] = sql_datum_text(type, all->enumeration->values[i]);
    struct sql_array array = sql_array_of(type, values, count);
    TRY(sql_array_close(build->arena, &array, &all->constant, error));
    struct sql_expr *extended[] = {all, args[0], last};
    return sql_build_function(build, name, extended, arg_count + 1, (struct sql_call_options){0},
                              position, out, error);
}
