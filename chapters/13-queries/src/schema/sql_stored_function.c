/* sql_stored_function.c - see sql_stored_function.h. */
#include "sql_stored_function.h"

const char *sql_routine_key(struct arena *arena, const char *name) {
    return arena_printf(arena, "%s()", name);
}

const RoutineDescriptor *sql_object_find_routine(const struct sql_object *object, uint64_t id) {
    for (uint32_t i = 0; i < object->copies.routine_count; i++)
        if (object->copies.routines[i]->id == id) return object->copies.routines[i];
    return NULL;
}

enum sql_type sql_routine_type(uint32_t oid) {
    enum sql_type type;
    if (sql_type_by_oid(oid, &type)) return type;
    for (type = SQL_ANYELEMENT; type <= SQL_ANYARRAY; type++)
        if (sql_type_oid(type) == oid) return type;
    return SQL_TEXT; /* void is an empty text */
}

const char *sql_slot_key(struct arena *arena, const char *name, uint32_t slot) {
    const char *key = sql_routine_key(arena, name);
    return slot > 1 ? arena_printf(arena, "%s%u", key, slot) : key;
}
