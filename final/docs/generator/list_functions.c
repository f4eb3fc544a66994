/* list_functions.c - prints the registry of built-in functions, for
 * exercises/tool/pages/function_list.py.
 *
 * Each line has a category, a name, the argument types and the result, separated by tabs. */
#include "sql_aggregate_internal.h"

#include <stdio.h>

static const struct {
    const struct sql_function_table *table;
    const char *category;
} categories[] = {
    {&sql_functions_compare, "Comparison"},
    {&sql_functions_arithmetic, "Numbers"},
    {&sql_functions_float, "Numbers"},
    {&sql_functions_numeric, "Numbers"},
    {&sql_functions_date, "Dates and times"},
    {&sql_functions_date_part, "Dates and times"},
    {&sql_functions_date_make, "Dates and times"},
    {&sql_functions_date_format, "Formatting"},
    {&sql_functions_date_parse, "Formatting"},
    {&sql_functions_number_format, "Formatting"},
    {&sql_functions_text, "Text"},
    {&sql_functions_quote, "Text"},
    {&sql_functions_pattern, "Pattern matching"},
    {&sql_functions_regex, "Pattern matching"},
    {&sql_functions_bytes, "Binary strings"},
    {&sql_functions_bit, "Bit strings"},
    {&sql_functions_digest, "Hashes"},
    {&sql_functions_crypt, "Hashes"},
    {&sql_functions_hash, "Hashes"},
    {&sql_functions_array, "Arrays and series"},
    {&sql_functions_rows, "Arrays and series"},
    {&sql_functions_json, "JSON"},
    {&sql_functions_json_edit, "JSON"},
    {&sql_functions_json_make, "JSON"},
    {&sql_functions_json_rows, "JSON"},
    {&sql_functions_json_path, "JSON"},
    {&sql_functions_record, "JSON"},
    {&sql_functions_search, "Search"},
    {&sql_functions_inet, "Network addresses"},
    {&sql_functions_point, "Points"},
    {&sql_functions_enum, "Enums"},
    {&sql_functions_sequence, "Sequences"},
    {&sql_functions_window, "Window functions"},
    {&sql_functions_lock, "Advisory locks"},
    {&sql_functions_system, "Sessions and the server"},
    {&sql_functions_session, "Sessions and the server"},
    {&sql_functions_monitoring, "Monitoring"},
    {&sql_functions_privilege, "Privileges"},
    {&sql_functions_acl, "Privileges"},
    {&sql_functions_object, "Catalogs"},
    {&sql_functions_typmod, "Catalogs"},
};

/* Empty for a table that is missing above. The reader of the output reports that. */
static const char *category_of(const struct sql_function_table *table) {
    for (size_t i = 0; i < ARRAY_LEN(categories); i++) {
        if (categories[i].table == table) return categories[i].category;
    }
    return "";
}

static const char *type_name(enum sql_type type) { return sql_type_info(type)->format_name; }

static void print_types(const enum sql_type *types, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        printf("%s%s", i > 0 ? ", " : "", type_name(types[i]));
}

static void print_function(const char *category, const struct sql_function *function) {
    printf("%s\t%s\t", category, function->name);
    print_types(function->args, function->arg_count);
    printf("%s\t%s", function->variadic ? ", ..." : "", function->rows ? "setof " : "");
    for (uint32_t i = 0; i < function->column_count; i++) {
        const struct sql_rows_column *column = &function->columns[i];
        printf("%s%s %s", i > 0 ? ", " : "(", column->name, type_name(column->type));
    }
    puts(function->column_count > 0 ? ")" : type_name(function->result));
}

static void print_aggregate(const struct sql_aggregate *aggregate) {
    printf("Aggregates\t%s\t", aggregate->name);
    print_types(aggregate->args, aggregate->arg_count);
    printf("%s\t%s\n", aggregate->arg_count == 0 ? "*" : "", type_name(aggregate->result));
}

int main(void) {
    for (size_t t = 0; sql_function_tables[t]->functions != NULL; t++) {
        const struct sql_function_table *table = sql_function_tables[t];
        for (size_t i = 0; i < table->count; i++)
            print_function(category_of(table), &table->functions[i]);
    }
    /* The binder replaces this call by the view, so the registry has no row for it. */
    printf("%s\tpg_show_all_settings\t\tsetof pg_settings\n", category_of(&sql_functions_session));
    const struct sql_aggregate *aggregate;
    for (size_t i = 0; (aggregate = sql_aggregate_at(i)) != NULL; i++)
        print_aggregate(aggregate);
    return 0;
}
