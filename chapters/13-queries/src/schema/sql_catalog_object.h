/* sql_catalog_object.h - what all catalog objects have in common, whatever their kind.
 *
 * A struct sql_object is always the first member of the struct of its kind, and is never copied by
 * itself (sql_object_dup). An accessor such as sql_object_enum asserts the kind and returns that
 * struct. Relations and domains are in sql_catalog.h. */
#ifndef CAIRN_SQL_CATALOG_OBJECT_H
#define CAIRN_SQL_CATALOG_OBJECT_H

#include <assert.h>

#include "sql_collation.h"
#include "sql_enum.h"
#include "sql_kinds.h"
#include "sql_routine.pb-c.h"

/* Privileges (sql_ast_access.h) that one role has given to another. Roles are named by OID. */
struct sql_grant {
    uint32_t grantee; /* 0: PUBLIC */
    uint32_t grantor;
    uint32_t privileges;
    uint32_t grantable; /* those held WITH GRANT OPTION */
};

/* The owner and the access control list of an object. */
struct sql_acl {
    uint32_t owner;   /* 0: the administrator */
    bool is_explicit; /* false: the default privileges apply, and there are no grants */
    const struct sql_grant *grants;
    uint32_t grant_count;
};

/* The copies of other objects in a descriptor, with which it is decoded without the catalog. */
struct sql_copies {
    const struct sql_enum *enums; /* enum types and domains (sql_catalog_enum.h) */
    uint32_t enum_count;
    RoutineDescriptor **routines; /* stored functions (sql_routine.h) */
    uint32_t routine_count;
};

/* NULL if none matches. */
static inline const struct sql_enum *sql_copies_find_type(const struct sql_copies *copies,
                                                          struct sql_enum_key key) {
    return sql_enum_search(copies->enums, copies->enum_count, key);
}

struct sql_object {
    enum ast_relation_kind kind;
    uint64_t id; /* never reused */
    uint64_t version;
    uint64_t database_id;     /* 0: the default database */
    struct sql_locale locale; /* of that database */
    const char *schema;       /* "public"; of a schema, "" */
    const char *name;
    const char *comment; /* NULL: none */
    struct sql_acl acl;
    const uint64_t *uses; /* IDs of the objects that a view's query or a domain's default names */
    uint32_t use_count;
    struct sql_copies copies;
};

struct sql_schema {
    struct sql_object object;
};

struct sql_enum_type {
    struct sql_object object;
    const struct sql_enum *type;
};

/* A function, a procedure or an aggregate. */
struct sql_stored_function {
    struct sql_object object;
    RoutineDescriptor *function;
};

static inline const struct sql_enum_type *sql_object_enum(const struct sql_object *object) {
    assert(object->kind == AST_TYPE);
    return (const struct sql_enum_type *)object;
}

static inline const struct sql_stored_function *
sql_object_function(const struct sql_object *object) {
    assert(object->kind == AST_FUNCTION);
    return (const struct sql_stored_function *)object;
}

/* Returns the definition of a stored function, and NULL for any other object. */
static inline RoutineDescriptor *sql_object_routine(const struct sql_object *object) {
    return object->kind == AST_FUNCTION ? sql_object_function(object)->function : NULL;
}

/* Returns a shallow copy of the object, with the rest of its kind's struct. */
static inline struct sql_object *sql_object_dup(struct arena *arena,
                                                const struct sql_object *object) {
    return arena_dup(arena, object, sql_kind(object->kind)->size_bytes);
}

/* False for a schema, a type and a function. */
static inline bool sql_is_relation(const struct sql_object *object) {
    return sql_kind(object->kind)->relkind != NULL;
}

static inline bool sql_has_rows(const struct sql_object *object) {
    return sql_kind(object->kind)->has_rows;
}

static inline bool sql_has_row_type(const struct sql_object *object) {
    return sql_kind(object->kind)->has_row_type;
}

/* The schema that the object lies in, or is. */
static inline const char *sql_object_schema(const struct sql_object *object) {
    return object->kind == AST_SCHEMA ? object->name : object->schema;
}

#endif
