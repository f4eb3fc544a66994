/* sql_type.h - the types of SQL values: names, PostgreSQL's OIDs, categories, storage.
 *
 * A type is a row of sql_type_list.h. Names, OIDs, categories and preferred types are those of
 * PostgreSQL 15's pg_type. Catalog and wire protocol name types by OID; the enum is internal. */
#ifndef CAIRN_SQL_TYPE_H
#define CAIRN_SQL_TYPE_H

#include "arena.h"
#include "slice.h"
#include "sql_error.h"
#include "sql_type_list.h"

#define SQL_TYPE_MEMBER(type, ...) type,
enum sql_type {
    SQL_TYPES(SQL_TYPE_MEMBER) SQL_SCALAR_COUNT,
    /* Behind them their arrays, in the same order: SQL_ARRAY(SQL_INT4) is int4[]. */
    SQL_TYPE_COUNT = 2 * SQL_SCALAR_COUNT,
    /* Only in signatures of functions. All ANYELEMENT, ANYNONARRAY and ANYARRAY of a call stand for
     * one type and its arrays; those of ANYCOMPATIBLE are cast to a common one. */
    SQL_ANY = SQL_TYPE_COUNT,
    SQL_ANYELEMENT,
    SQL_ANYNONARRAY,
    SQL_ANYENUM,
    SQL_ANYARRAY,
    SQL_ANYCOMPATIBLE,
    SQL_ANYCOMPATIBLEARRAY,
    /* The number of an enum type (sql_enum.h) is its OID: a multiple of 256 above this one. */
    SQL_USER_TYPES = 16384
};
#define SQL_ARRAY(element) ((enum sql_type)(SQL_SCALAR_COUNT + (element)))

/* How a column vector holds the type. */
enum sql_storage {
    SQL_STORE_INT,      /* int64_t: INT2, INT4, INT8, OID and its kin, DATE, TIME, TIMESTAMP... */
    SQL_STORE_FLOAT,    /* double */
    SQL_STORE_BOOL,     /* uint8_t, 0 or 1 */
    SQL_STORE_NUMERIC,  /* struct numeric */
    SQL_STORE_INTERVAL, /* struct sql_interval */
    SQL_STORE_BYTES     /* struct slice: TEXT, VARCHAR, NAME, UNKNOWN and others */
};

enum { SQL_BITS_MAX = 1 << 20 }; /* in a bit string; the modifier of its type is its length */

/* A type with its modifier, as columns and expressions have it. typmod -1: none; VARCHAR, BPCHAR: n
 * + 4; NUMERIC: ((precision << 16) | scale) + 4, as in PostgreSQL. */
/* For TIME and TIMESTAMPs the digits of a second; for INTERVAL which fields it has (as bits, from
 * the greatest to the least), and below 16 bits of digits. */
enum {
    SQL_FIELD_MONTH = 1 << 1,
    SQL_FIELD_YEAR = 1 << 2,
    SQL_FIELD_DAY = 1 << 3,
    SQL_FIELD_HOUR = 1 << 10,
    SQL_FIELD_MINUTE = 1 << 11,
    SQL_FIELD_SECOND = 1 << 12,
    SQL_FIELDS_ALL = 0x7fff,
    SQL_PRECISION_ANY = 0xffff,
    SQL_SECOND_DIGITS = 6
};

struct sql_typed {
    enum sql_type type;
    int32_t typmod;
};
#define SQL_TYPED(type) ((struct sql_typed){(type), -1})

struct sql_type_info {
    const char *name;        /* pg_type.typname: "int4" */
    const char *format_name; /* as format_type prints it: "integer" */
    uint32_t oid;
    int16_t length_bytes; /* pg_type.typlen: -1 variable, -2 C string */
    /* 'B' boolean, 'D' date or time, 'T' interval, 'N' numeric, 'S' string, 'X' unknown,
     * 'P' pseudo */
    char category;
    bool preferred; /* within its category */
    enum sql_storage storage;
    uint32_t operator_class; /* the OID of its default btree class, or 0 */
};

/* Valid for every type and pseudo type. Never NULL. All enum types share one row, with OID 0. */
const struct sql_type_info *sql_type_info(enum sql_type type);
enum sql_storage sql_type_storage(enum sql_type type);
bool sql_type_is_integer(enum sql_type type); /* OID and its kin too; no dates */
/* Is the value in the type's range? Of an integer type. */
bool sql_type_holds(enum sql_type type, int64_t value);
bool sql_type_is_object(enum sql_type type); /* REGCLASS and its kin */
bool sql_type_has_names(enum sql_type type); /* the same, and their arrays */
bool sql_type_is_string(enum sql_type type); /* TEXT, VARCHAR, NAME */
bool sql_type_is_bits(enum sql_type type);   /* BIT, VARBIT */
bool sql_type_is_array(enum sql_type type);
/* False if its values can be neither sorted nor tested for equality. */
bool sql_type_is_comparable(enum sql_type type);
enum sql_type sql_type_element(enum sql_type type); /* of an array type */

bool sql_type_is_pseudo(enum sql_type type);
bool sql_type_is_enum(enum sql_type type);
/* The enum type that `type` is, or is an array of; else SQL_UNKNOWN. */
enum sql_type sql_type_enum(enum sql_type type);

uint32_t sql_type_oid(enum sql_type type);
/* False if no type can have this OID. Only the catalog knows whether an enum type exists. */
bool sql_type_by_oid(uint32_t oid, enum sql_type *out) MUST_CHECK;
/* Are these the OIDs of a function's arguments, the last one that of its result? */
bool sql_types_have_oids(const enum sql_type *args, uint32_t arg_count, enum sql_type result,
                         const uint32_t *oids, uint32_t count);
/* By a name as the parser sees it, lower case: "int", "integer", "int4", "float8", "decimal",
 * "varchar", "character varying", "double precision", "text", "bool", ... */
bool sql_type_by_name(struct slice name, enum sql_type *out) MUST_CHECK;

/* "character varying(10)", "numeric(8,2)", "integer": allocated in `arena`. */
const char *sql_type_format(struct arena *arena, enum sql_type type, int32_t typmod);

/* The modifier for `varchar(n)`, `numeric(p)`, `numeric(p,s)`, with PostgreSQL's errors: 22023 for
 * a value out of range, 42601 for a type that takes none or for too many. count 0: *out = -1. */
enum status sql_type_make_typmod(enum sql_type type, const int64_t *values, size_t count,
                                 int position, int32_t *out, struct sql_error *error) MUST_CHECK;
/* -1 if unlimited. Characters, not bytes. */
int32_t sql_varchar_limit(int32_t typmod);
/* False if the modifier sets no precision. */
bool sql_numeric_limits(int32_t typmod, int32_t *precision, int32_t *scale);

#endif
