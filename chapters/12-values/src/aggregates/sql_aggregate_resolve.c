/* sql_aggregate_resolve.c - which aggregate a call means. */
#include "sql_aggregate_internal.h"
#include "sql_candidates.h"
#include "sql_expect.h"

static const struct sql_aggregate_table *const tables[] = {
    &sql_aggregates_basic,
    &sql_aggregates_lists,
    &sql_aggregates_statistics,
};

const struct sql_aggregate *sql_aggregate_at(size_t i) {
    for (size_t t = 0; t < ARRAY_LEN(tables); t++) {
        if (i < tables[t]->count) return &tables[t]->aggregates[i];
        i -= tables[t]->count;
    }
    return NULL;
}

/* Every call is looked up here, and most names differ in the first letter. */
static bool is_named(const struct sql_aggregate *aggregate, struct slice name) {
    return name.len > 0 && aggregate->name[0] == (char)name.data[0] &&
           slice_equal(name, slice_of_string(aggregate->name));
}

bool sql_aggregate_exists(struct slice name) {
    for (size_t t = 0; t < ARRAY_LEN(tables); t++) {
        for (size_t i = 0; i < tables[t]->count; i++) {
            if (is_named(&tables[t]->aggregates[i], name)) return true;
        }
    }
    return false;
}

const struct sql_aggregate *sql_find_aggregate(struct slice name, const uint32_t *oids,
                                               uint32_t count) {
    for (size_t t = 0; t < ARRAY_LEN(tables); t++) {
        for (size_t i = 0; i < tables[t]->count; i++) {
            const struct sql_aggregate *row = &tables[t]->aggregates[i];
            if (is_named(row, name) &&
                sql_types_have_oids(row->args, row->arg_count, row->result, oids, count))
                return row;
        }
    }
    return NULL;
}

/* An argument of unknown type must not match the forms of a percentile for arrays and intervals, or
 * its calls, which views may store, would be ambiguous. */
static bool fits_known_types(const struct sql_aggregate *aggregate, const enum sql_type *args,
                             uint32_t arg_count) {
    for (uint32_t i = 0; i < arg_count && i < aggregate->arg_count; i++) {
        enum sql_type declared = aggregate->args[i];
        if (args[i] == SQL_UNKNOWN && (sql_type_is_array(declared) || declared == SQL_INTERVAL))
            return false;
    }
    return true;
}

/* PostgreSQL resolves aggregates as it resolves functions: so those of this name are shown as
 * functions. */
static size_t list_forms(struct slice name, const enum sql_type *args, uint32_t arg_count,
                         struct sql_function *functions, const struct sql_aggregate **shown) {
    size_t count = 0;
    for (size_t t = 0; t < ARRAY_LEN(tables); t++) {
        for (size_t i = 0; i < tables[t]->count; i++) {
            const struct sql_aggregate *aggregate = &tables[t]->aggregates[i];
            if (!is_named(aggregate, name)) continue;
            if (aggregate->needs_known_types && !fits_known_types(aggregate, args, arg_count))
                continue;
            if (!EXPECTED(count < SQL_AGGREGATE_FORMS_MAX)) break;
            functions[count] = (struct sql_function){.name = aggregate->name,
                                                     .result = aggregate->result,
                                                     .arg_count = aggregate->arg_count};
            memcpy(functions[count].args, aggregate->args, sizeof aggregate->args);
            shown[count++] = aggregate;
        }
    }
    return count;
}

void sql_collect_aggregates(struct slice name, const enum sql_type *args, uint32_t arg_count,
                            struct sql_function forms[SQL_AGGREGATE_FORMS_MAX],
                            struct sql_candidates *out) {
    const struct sql_aggregate *shown[SQL_AGGREGATE_FORMS_MAX];
    const struct sql_function_table table = {forms,
                                             list_forms(name, args, arg_count, forms, shown)};
    const struct sql_function_table end = {NULL, 0}, *const both[] = {&table, &end};
    sql_collect_functions(both, name, args, arg_count, out);
}

enum status sql_resolve_aggregate(struct slice name, const enum sql_type *args, uint32_t arg_count,
                                  bool star, int position, const struct sql_aggregate **out,
                                  enum sql_type *arg_types, enum sql_type *result,
                                  struct sql_error *error) {
    struct sql_function functions[SQL_AGGREGATE_FORMS_MAX];
    const struct sql_aggregate *shown[SQL_AGGREGATE_FORMS_MAX];
    size_t count = list_forms(name, args, arg_count, functions, shown);
    if (arg_count == 0 && !star && slice_equal(name, SLICE_LITERAL("count"))) {
        return sql_error_set_at(error, position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "count(*) must be used to call a parameterless aggregate function");
    }
    const struct sql_function_table table = {functions, count};
    const struct sql_function_table end = {NULL, 0};
    const struct sql_function_table *const both[] = {&table, &end};
    struct sql_resolved resolved;
    TRY(sql_resolve_among(both, name, args, arg_count, position, &resolved, error));
    *out = shown[resolved.function - functions];
    *result = resolved.result;
    memcpy(arg_types, resolved.arg_types, arg_count * sizeof *arg_types);
    return STATUS_OK;
}
