/* sql_system_internal.h - what the files of the system's tables share. */
#ifndef CAIRN_SQL_SYSTEM_INTERNAL_H
#define CAIRN_SQL_SYSTEM_INTERNAL_H

#include "row_codec.h"
#include "sql_system_rows.h"

/* OIDs that PostgreSQL gives to these. */
enum {
    OID_PG_CATALOG = 11,
    OID_PG_TYPE = 1247,
    OID_PG_PROC = 1255,
    OID_PG_CLASS = 1259,
    OID_PG_ATTRDEF = 2604,
    OID_PG_CONSTRAINT = 2606,
    OID_PG_NAMESPACE = 2615,
    OID_PG_REWRITE = 2618,
    OID_PG_TRIGGER = 2620,
    OID_TRIGGER = 2279, /* a type that psql asks about */
    OID_PUBLIC = 2200,
    OID_FIRST_VIEW = 12000, /* below it are the catalogs proper */
    OID_INFORMATION_SCHEMA = 13000,
    OID_HEAP = 2
};

/* A table of the system. */
struct system_table {
    uint32_t oid; /* PostgreSQL's where it is fixed */
    const char *name;
    /* "oid oid, amname name, amhandler regproc=0, amtype char": names and types; a name without a
     * type has that of the one before. After `=` stands what all rows have there. Or the query of a
     * view. */
    const char *columns;
    void (*list)(struct system_rows *rows); /* NULL: there are never any */
};

struct system_schema {
    const char *name;
    const struct system_table *tables;
    size_t count;
};

/* One for each file. */
extern const struct system_schema system_relations, system_sequences, system_depend, system_types,
    system_server, system_views, system_standard;
extern const struct system_schema system_enums, system_extensions, system_standard_empty,
    system_statistics, system_time_zones;

/* SQL_ASK_EXTENSION. NULL after the last row. */
const char *system_extension_field(size_t row, size_t column);
/* SQL_ASK_LAST_VALUE; `relation` may be NULL. May suspend. */
enum status system_last_value(struct sql_context *context, const struct system_relation *relation,
                              struct sql_datum *out, struct sql_error *error) MUST_CHECK;

/* sql_system_activity.c: pg_stat_activity, and SQL_ASK_TO_CANCEL and SQL_ASK_TO_TERMINATE. */
extern const struct system_schema system_activity;
enum status system_signal_backend(struct sql_context *context, enum sql_question asked,
                                  const struct sql_datum *args, uint32_t arg_count, bool *done,
                                  struct sql_error *error) MUST_CHECK;

/* PRIMARY KEY, UNIQUE, CHECK, FOREIGN KEY: the member of its kind is not NULL. */
struct system_constraint {
    uint32_t oid;
    const char *name;
    const char *type;                /* pg_constraint.contype */
    const struct sql_object *object; /* a table; for a check, perhaps a domain */
    const struct sql_index *index;
    const struct sql_table_check *check;
    const struct sql_foreign_key *key;
};

struct system_lookup {
    enum system_scope scope;
    const struct sql_datum *values;
    size_t count;
    bool names_arrays; /* it is for pg_type, where an array type's name depends on other types */
};

/* The estimate of the last ANALYZE; 0 if there is none, or if `relation` is NULL or has no rows. */
enum status system_row_count(struct sql_system *system, const struct system_relation *relation,
                             int64_t *out, struct sql_error *error) MUST_CHECK;

/* The value of `loose` in the catalog view while a system table or function reads it. As in
 * PostgreSQL, such reads cause no serialization failure. Those of a read-only transaction are
 * validated if its snapshot moves, so that a dump never mixes two schemas. */
bool system_reads_loosely(const struct sql_context *context);
/* For a query of a system table. Above READ COMMITTED, fails with 40001 if the snapshot has moved
 * since the transaction's first such query, and what `lookup` finds has changed in between. */
enum status system_check_repeatable(struct sql_context *context, const struct system_lookup *lookup,
                                    struct sql_error *error) MUST_CHECK;
/* What the running statement sees of these objects, and perhaps of others. May suspend. */
enum status system_for(struct sql_context *context, const struct system_lookup *lookup,
                       struct sql_system **out, struct sql_error *error) MUST_CHECK;
/* The system's own tables; NULL after the last. */
const struct sql_table *system_table_at(struct sql_context *context, size_t i);
bool system_is_empty(const struct sql_table *table); /* it never has rows */
bool system_has_relation(const struct sql_system *system, const char *schema, const char *name);
const struct system_constraint *system_find_constraint(const struct sql_system *system,
                                                       uint32_t oid);
/* Numbers above 255 are given again; more than that many indexes at once no table has. */
uint32_t system_default_oid(uint32_t table_oid, uint32_t column_id); /* in pg_attrdef */
uint32_t system_index_oid(uint64_t table_id, uint32_t index_id);
const char *system_schema_name(const struct sql_system *system, uint32_t oid); /* or NULL */

/* Of a type; as pg_type and pg_attribute have them. */
bool system_type_by_value(const struct sql_type_info *type);
const char *system_type_alignment(const struct sql_type_info *type);
const char *system_type_storage(const struct sql_type_info *type);

/* By the OID of the row type or of its array type. NULL if there is none. */
const struct system_relation *system_find_row_type(const struct sql_system *system, uint32_t oid);
bool system_is_row_type_visible(const struct sql_system *system,
                                const struct system_relation *relation);

/* Adds a built-in function to pg_proc. */
void system_add_function(struct system_rows *rows, uint32_t oid,
                         const struct sql_function *function);

/* sql_system_support.c: the functions that pg_type names. Nobody can call them. */
enum system_support { SYSTEM_INPUT, SYSTEM_OUTPUT, SYSTEM_RECEIVE, SYSTEM_SEND };
/* Of a type's name, or of "array", "enum" or "record". 0: it has none. */
uint32_t system_support_function(const char *type, enum system_support which);
uint32_t system_support_oid(const char *name);      /* 0: there is none */
const char *system_support_name(uint32_t oid);      /* NULL: there is none */
void system_list_support(struct system_rows *rows); /* for pg_proc */

/* NULL: there is none. */
const struct sql_function *system_function(uint32_t oid);
const char *system_function_name(uint32_t oid);

/* ---- names ----------------------------------------------------------------------------------- */

/* What 'text'::regclass and its kin mean. `needs_usage`: on the schema of a relation. */
enum status system_find_oid(struct sql_context *context, struct arena *arena, enum sql_type type,
                            struct slice text, bool needs_usage, uint32_t *out,
                            struct sql_error *error) MUST_CHECK;
/* Of an object, or of its column with this id unless that is 0. A key's constraint and its index
 * have the same OID. NULL: none. */
const char *system_comment(const struct sql_system *system, uint32_t oid, uint32_t column_id,
                           bool of_constraint);
/* The sequence that a column owns, for pg_get_serial_sequence; *out NULL: none. */
enum status system_serial_sequence(struct sql_context *context, struct arena *arena,
                                   struct slice table, const char *column,
                                   const struct system_relation **out,
                                   struct sql_error *error) MUST_CHECK;
/* NULL if there is none. */
const char *system_name_of(struct sql_system *system, enum sql_type type, uint32_t oid);

/* What a type's name, or a function's name with its argument types, stands for. */
enum status system_parse_type(struct sql_context *context, struct arena *arena, struct slice text,
                              uint32_t *out, struct sql_error *error) MUST_CHECK;

/* ---- enum types ------------------------------------------------------------------------------ */

/* Does its name find it without a schema? */
bool system_is_enum_visible(const struct sql_system *system, const struct sql_enum *type);

/* A stored expression of a table or a domain, bound for printing; a bare literal gets `type`. NULL
 * if `text` is NULL or can be bound only in a statement. */
struct sql_expr *system_definition(struct sql_system *system, const struct sql_object *object,
                                   const char *text, struct sql_typed type);
/* The same for a CHECK or an index predicate, with `bound` in place of NULL. */
const struct sql_expr *system_condition(struct sql_system *system, const struct sql_object *object,
                                        const char *text, const struct sql_expr *bound);
/* The default of a column or domain, as the catalogs print it. NULL if there is none. */
const char *system_default_text(struct system_rows *rows, const struct sql_object *object,
                                const struct sql_table_column *column);
/* As sql_index_declared, with such an expression. */
struct sql_index_column system_index_column(struct sql_system *system,
                                            const struct sql_table *table,
                                            const struct sql_index_column *stored);

/* ---- making rows ----------------------------------------------------------------------------- */

void system_list_domains(struct system_rows *rows);
void system_list_schemas(struct system_rows *rows);
void system_list_nothing(struct system_rows *rows); /* for a table that only plug-ins fill */
/* The table's rows, made when it is read for the first time. May suspend. */
enum status system_make_rows(struct sql_system *system, const struct sql_table *table,
                             const struct system_rows **out, struct sql_error *error) MUST_CHECK;

/* Gives a system table its secondary indexes, and `columns`, which are its own, statistics. */
void system_add_indexes(struct arena *arena, struct sql_table *table,
                        struct sql_table_column *columns);
/* For each row before it is counted; and after the last row. */
void system_index_row(struct system_rows *rows, const struct row_field *fields);
void system_sort_entries(struct system_rows *rows);

#endif
