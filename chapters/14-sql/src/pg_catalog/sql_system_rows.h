/* sql_system_rows.h - lists the rows of a system table from a statement's snapshot of the
 * catalog. */
#ifndef CAIRN_SQL_SYSTEM_ROWS_H
#define CAIRN_SQL_SYSTEM_ROWS_H

#include "sql_catalog_store.h"
#include "sql_context.h"
#include "sql_system.h"

/* A table or an index. */
struct system_relation {
    uint32_t oid;
    const char *name;
    const struct sql_table *table;
    const struct sql_index *index; /* NULL: the table itself */
};

/* Which descriptors a lookup needs to read. */
enum system_scope {
    SYSTEM_NOTHING,
    SYSTEM_SCHEMAS,
    SYSTEM_BY_OID,
    SYSTEM_BY_NAME,         /* of a relation or a type, in any schema */
    SYSTEM_BY_PARENT,       /* the tables with a foreign key to this OID */
    SYSTEM_BY_NAME_RANGE,   /* the relations with a name between two values */
    SYSTEM_BY_FUNCTION,     /* the functions of this name */
    SYSTEM_WITH_NEEDED,     /* the object or default with this OID, and what it depends on */
    SYSTEM_WITH_DEPENDENTS, /* the object with this OID, and what depends on it directly */
    SYSTEM_TYPES,           /* all enum types and domains */
    SYSTEM_ALL
};

struct sql_system {
    unsigned references;
    struct sql_system *older; /* of the same statement */
    enum system_scope scope;
    struct sql_catalog_ids subjects; /* unless SYSTEM_ALL: the objects that are fully described */
    bool names_arrays;               /* as in its lookup */
    bool has_built_in;               /* the system's own tables are among the relations */
    bool has_locales;                /* pg_collation lists the linguistic collations too */
    struct sql_context *context;     /* while its statement runs */
    struct arena arena;
    struct sql_catalog_objects stored;       /* of all kinds, by ID */
    const struct system_relation *relations; /* by OID */
    const struct system_relation *by_name;   /* the same, by name and schema */
    size_t relation_count;
    const struct system_constraint *constraints; /* by OID */
    size_t constraint_count;
    struct system_rows *made;          /* the tables that were read */
    const struct sql_object **schemas; /* excluding those that every database has */
    size_t schema_count;
    const struct sql_object **types; /* by OID */
    size_t type_count;
    const struct sql_stored_function **functions; /* stored ones, by OID */
    size_t function_count;
    /* The first failure to read the catalog while a definition was printed. */
    enum status status;
    struct sql_error *error;
};

/* All rows of one table, on their way to the executor's format. */
struct system_rows {
    struct system_rows *next;
    struct sql_system *system;
    const struct sql_table *table;
    const struct sql_datum *constants; /* by column; type UNKNOWN: given for each row */
    struct slice *keys, *values;
    struct sql_row_page page;
    struct system_entry **entries; /* for each index; NULL while there is no row */
    enum status status;            /* of reading more than descriptors; with `error` */
    struct sql_error *error;
};

/* Returns a snapshot of the catalog, as the running statement sees it, that describes the object
 * `oid` and perhaps others. May suspend. */
enum status system_about(struct sql_context *context, uint32_t oid, struct sql_system **out,
                         struct sql_error *error) MUST_CHECK;
/* NULL if there is none. */
const struct system_relation *system_find_relation(const struct sql_system *system, uint32_t oid);
/* By the OID of the type or of its array type. NULL if there is none. */
const struct sql_object *system_find_type(const struct sql_system *system, uint32_t oid);
/* The OID of a relation's row type; its array type has the next one. 0: it has none. */
uint32_t system_row_type(const struct system_relation *relation);
uint32_t system_schema_oid(const struct sql_system *system, const char *schema);
/* Returns the OID of the first built-in function of this name, or 0 if there is none. */
uint32_t system_function_oid(const char *name);
/* Is this relation the first of its name along the search path? */
bool system_is_visible(const struct sql_system *system, const char *schema, const char *name);
/* Returns the name of a built-in or user-defined type, as format_type prints it; NULL if there is
 * no such type. */
const char *system_type_name(struct sql_system *system, uint32_t oid);
/* Brings the session's snapshot of databases and roles up to date, once for each statement. */
enum status system_read_globals(struct sql_context *context, struct sql_error *error) MUST_CHECK;
/* An array literal such as {anna=arw/anna,=r/anna}; NULL if the default privileges apply. */
struct sql_datum system_acl_text(const struct sql_context *context, const struct sql_acl *acl,
                                 struct arena *arena);

static inline struct sql_datum number(int64_t value) { return sql_datum_int(SQL_INT8, value); }
static inline struct sql_datum truth(bool value) { return sql_datum_bool(value); }
/* A NULL pointer yields SQL's NULL. */
static inline struct sql_datum text(const char *value) {
    return value == NULL ? sql_datum_null(SQL_TEXT)
                         : sql_datum_text(SQL_TEXT, slice_of_string(value));
}

/* Adds a row: values for the columns that have no constant, in their order. */
#define ROW(rows, ...)                                                                             \
    system_add_row((rows), (const struct sql_datum[]){__VA_ARGS__},                                \
                   sizeof((const struct sql_datum[]){__VA_ARGS__}) / sizeof(struct sql_datum))
void system_add_row(struct system_rows *rows, const struct sql_datum *values, size_t count);

#endif
