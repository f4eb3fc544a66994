/* sql_stored_function.h - the names and types in the definition of a stored function
 * (sql_routine.proto). sql_routine.h has what the binder does with one. */
#ifndef CAIRN_SQL_STORED_FUNCTION_H
#define CAIRN_SQL_STORED_FUNCTION_H

#include "sql_catalog.h"

/* The name of the descriptor of the first overload. */
const char *sql_routine_key(struct arena *arena, const char *name);
/* Returns the object's copy of the function with this ID, or NULL. */
const RoutineDescriptor *sql_object_find_routine(const struct sql_object *object, uint64_t id);
/* Returns the type of an argument or a result with this OID. Void is represented as text. */
enum sql_type sql_routine_type(uint32_t oid);
static inline const char *sql_routine_noun(bool is_procedure) {
    return is_procedure ? "procedure" : "function";
}

/* Returns the descriptor name of the overload in `slot`, such as "f()2". Here and below, slot 0
 * stands for slot 1. */
const char *sql_slot_key(struct arena *arena, const char *name, uint32_t slot);
static inline bool sql_same_slot(uint32_t a, uint32_t b) { return a == b || (a <= 1 && b <= 1); }

/* The OID that the catalogs show for something of this type and domain, which may be 0. */
static inline uint32_t sql_declared_oid(uint32_t type_oid, uint32_t domain) {
    return domain != 0 ? domain : type_oid;
}

static inline uint32_t sql_argument_oid(const RoutineArgument *arg) {
    return sql_declared_oid(arg->type_oid, arg->domain_oid);
}

static inline uint32_t sql_result_oid(const RoutineDescriptor *routine) {
    return sql_declared_oid(routine->result_oid, routine->result_domain_oid);
}

#endif
