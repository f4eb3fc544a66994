/* sql_build_domain.c - the expression that checks values as they enter a domain.
 *
 * It is a call, whose second argument is a constant with the address of the domain's descriptor.
 * That lives as long as the expression. No statement can name the function, and the call is
 * neither folded nor sent to another node. */
#include "sql_domain.h"

#include "sql_array.h"
#include "sql_build_internal.h"
#include "sql_expect.h"
#include "sql_lexer.h"
#include "sql_overload.h"

/* `check` NULL: the value is NULL. */
static enum status refuse(const struct sql_domain *domain, const struct sql_table_check *check,
                          uint32_t row, struct arena *arena, struct sql_error *error) {
    const char *schema =
        strcmp(domain->object.schema, "public") == 0 ? NULL : domain->object.schema;
    const char *name = sql_quote_qualified(arena, schema, domain->object.name);
    if (check)
        (void)sql_error_set(error, SQLSTATE_CHECK_VIOLATION,
                            "value for domain %s violates check constraint \"%s\"", name,
                            check->name);
    else
        (void)sql_error_set(error, SQLSTATE_NOT_NULL_VIOLATION,
                            "domain %s does not allow null values", name);
    if (!error) return STATUS_INVALID;
    sql_error_blame_schema(error, domain->object.schema);
    sql_error_blame(error, "", "", check ? check->name : "");
    error->cause = CAUSE_NONE; /* it is not about a row of a table */
    error->row = row + 1;
    return STATUS_INVALID;
}

/* After a violation only earlier rows are checked further, so the first bad row is reported. */
static enum status check_values(struct sql_eval_context *context,
                                const struct sql_column *const *args, struct sql_selection rows,
                                struct sql_column *out, struct sql_error *error) {
    struct sql_column values = *args[0];
    struct sql_batch batch = {.columns = &values, .column_count = 1, .selection = rows};
    enum status status = STATUS_OK;
    if (rows.count == 0) return STATUS_OK;
    struct sql_datum address = sql_column_get(args[1], sql_selected(rows, 0));
    const struct sql_domain *domain;
    SQL_EXPECT(!address.is_null, error);
    memcpy((void *)&domain, address.text.data, sizeof(void *));
    for (uint32_t i = 0; i < batch.selection.count; i++) {
        uint32_t row = sql_selected(rows, i);
        struct sql_datum value = sql_column_get(&values, row);
        sql_column_set(out, row, &value);
        if (row >= batch.row_count) batch.row_count = row + 1;
        if (!value.is_null || !domain->value.not_null) continue;
        status = refuse(domain, NULL, row, context->arena, error);
        batch.selection.count = i;
    }
    for (uint32_t c = 0; c < domain->check_count && batch.selection.count > 0; c++) {
        struct sql_expr_state *state = sql_expr_state_new(context->arena, domain->checks[c].bound);
        const struct sql_column *truth;
        TRY(sql_expr_eval(state, context, &batch, &truth, error));
        for (uint32_t i = 0; i < batch.selection.count; i++) {
            uint32_t row = sql_selected(rows, i);
            if (sql_column_is_null(truth, row) || sql_column_get(truth, row).boolean) continue;
            status = refuse(domain, &domain->checks[c], row, context->arena, error);
            batch.selection.count = i;
        }
    }
    return status;
}

static bool is_mutable(const struct sql_expr *node) { return !sql_expr_node_is_immutable(node); }

static enum sql_volatility volatility_of(const struct sql_domain *domain) {
    enum sql_volatility volatility = SQL_IMMUTABLE;
    for (uint32_t i = 0; i < domain->check_count; i++) {
        if (sql_expr_is_volatile(domain->checks[i].bound)) return SQL_VOLATILE;
        if (sql_expr_any(domain->checks[i].bound, is_mutable)) volatility = SQL_STABLE;
    }
    return volatility;
}

enum status sql_build_domain(struct sql_build *build, uint32_t domain, struct sql_expr **value,
                             struct sql_error *error) {
    const struct sql_enum *type;
    if (domain == 0 || (*value)->domain == domain) return STATUS_OK;
    TRY(sql_build_find_enum(build, (struct sql_enum_key){.type = domain}, &type, error));
    const struct sql_table_column *base = &type->domain->value;
    struct sql_function function = {.name = "DOMAIN",
                                    .result = base->type.type,
                                    .not_strict = true,
                                    .volatility = volatility_of(type->domain),
                                    .vector = check_values};
    struct slice address = slice_of((const void *)&type->domain, sizeof(void *));
    struct sql_expr *call =
        sql_build_node(build, SQL_EXPR_CALL, base->type.type, 2, (*value)->position);
    TRY(sql_build_assignment(build, *value, base->type, base->name, &call->args[0], error));
    call->args[1] = sql_build_const(build, sql_datum_text(SQL_BYTEA, address), 0);
    call->call.function = arena_dup(build->arena, &function, sizeof function);
    call->call.domain = type;
    call->typmod = base->type.typmod;
    call->collation = base->collation;
    call->domain = domain;
    *value = call;
    return STATUS_OK;
}

/* Checks the elements in batches, as if they were rows. */
static enum status check_elements(struct sql_eval_context *context, const struct sql_datum *args,
                                  uint32_t arg_count, struct sql_datum *out,
                                  struct sql_error *error) {
    struct sql_array array;
    struct sql_column elements, address;
    const struct sql_column *columns[] = {&elements, &address};
    (void)arg_count;
    TRY(sql_array_open(context->arena, &args[0], &array, error));
    sql_column_init_constant(&address, context->arena, &args[1]);
    for (uint32_t done = 0, count; done < array.count; done += count) {
        count = array.count - done < SQL_BATCH_ROWS ? array.count - done : SQL_BATCH_ROWS;
        sql_column_init(&elements, context->arena, array.element, count);
        for (uint32_t i = 0; i < count; i++)
            sql_column_set(&elements, i, &array.elements[done + i]);
        enum status status = check_values(context, columns, (struct sql_selection){.count = count},
                                          &elements, error);
        if (status != STATUS_OK && error) error->row = 0; /* it numbers an element */
        TRY(status);
    }
    *out = args[0];
    return STATUS_OK;
}

enum status sql_build_domain_array(struct sql_build *build, uint32_t domain,
                                   struct sql_expr **value, struct sql_error *error) {
    struct sql_expr *array = *value;
    /* The call for one element has all but the type and the function. */
    struct sql_expr *call =
        sql_build_const(build, sql_datum_null(sql_type_element(array->type)), array->position);
    TRY(sql_build_domain(build, domain, &call, error));
    struct sql_function function = {.name = "DOMAIN",
                                    .result = array->type,
                                    .volatility = call->call.function->volatility,
                                    .scalar = check_elements};
    call->call.function = arena_dup(build->arena, &function, sizeof function);
    call->args[0] = array;
    call->type = array->type;
    call->typmod = -1;
    call->domain = 0;
    *value = call;
    return STATUS_OK;
}

/* Only a printed definition needs a node for it. */
struct sql_expr *sql_build_base_value(struct sql_build *build, struct sql_expr *value) {
    if (value->domain == 0) return value;
    if (!build->as_written) {
        value = arena_dup(build->arena, value, sizeof(*value));
        value->domain = 0;
        sql_build_note_param(build, value);
        return value;
    }
    struct sql_expr *cast = sql_build_node(build, SQL_EXPR_CAST, value->type, 1, value->position);
    cast->args[0] = value;
    cast->enumeration = sql_enum_search(build->enums, build->enum_count,
                                        (struct sql_enum_key){.type = sql_type_enum(value->type)});
    return cast;
}

bool sql_build_base_arguments(void *build, struct sql_expr *node) {
    for (uint32_t i = 0; sql_expr_routine(node) && i < node->call.function->arg_count; i++) {
        struct sql_parameter to = node->call.function->parameters[i];
        if (to.domain == 0 && !sql_type_is_pseudo(to.type))
            node->args[to.place] = sql_build_base_value(build, node->args[to.place]);
    }
    return true;
}
