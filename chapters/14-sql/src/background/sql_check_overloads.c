/* sql_check_overloads.c - see the header. */
#include "sql_check_overloads.h"

#include <string.h>

#include "sql_lexer.h"
#include "sql_routine.h"

struct search {
    uint64_t database_id;
    struct sql_catalog_objects all;
    struct arena *arena;
    const struct sql_stored_function **found;
};

static const struct sql_stored_function *
find_function(const struct search *search, const char *name, const RoutineDescriptor *caller) {
    for (size_t i = 0; i < search->all.count; i++) {
        const struct sql_object *other = search->all.items[i];
        const RoutineDescriptor *routine = sql_object_routine(other);
        if (routine && other->database_id == search->database_id && other->id != caller->id &&
            strcmp(routine->name, name) == 0)
            return sql_object_function(other);
    }
    return NULL;
}

/* A test for sql_expr_find. A call is a name before a parenthesis. */
static bool calls_overload(const void *arg, const struct sql_expr *node) {
    const struct search *search = arg;
    const RoutineDescriptor *routine = sql_expr_routine(node);
    if (!routine || routine->bound_body) return false;
    struct sql_lexer lexer;
    struct sql_token token, previous = {0};
    struct sql_error ignored = {0};
    bool in_catalog = false; /* `previous` is part of pg_catalog.name */
    sql_lexer_init(&lexer, search->arena, slice_of_string(routine->body));
    while (sql_lexer_next(&lexer, &token, &ignored) == STATUS_OK && token.kind != TOKEN_END) {
        if (token.self == '(' && previous.name && !in_catalog)
            *search->found = find_function(search, previous.name, routine);
        if (*search->found) return true;
        if (token.self != '.' && previous.self != '.')
            in_catalog = token.name && strcmp(token.name, "pg_catalog") == 0;
        previous = token;
    }
    return false;
}

const struct sql_stored_function *sql_check_find_overload(const struct sql_table *table,
                                                          const struct sql_index *index,
                                                          struct sql_catalog_objects all,
                                                          struct arena *arena) {
    const struct sql_stored_function *found = NULL;
    struct search search = {table->object.database_id, all, arena, &found};
    sql_expr_find(index->bound_predicate, calls_overload, &search);
    for (uint32_t i = 0; i < index->column_count && !found; i++)
        sql_expr_find(index->columns[i].bound, calls_overload, &search);
    return found;
}
