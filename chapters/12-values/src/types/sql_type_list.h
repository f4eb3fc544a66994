/* sql_type_list.h - the built-in scalar types, one row each.
 *
 * The enum, the catalog, the formats, the comparison operators, min and max, and the operator
 * classes are all made from this list. Every type also gets an array type.
 *
 * The first line of a row says how the type behaves:
 *   type        its member of enum sql_type
 *   storage     how a column vector holds it (enum sql_storage)
 *   format      sql_format_<format> prints, parses and sorts its values (sql_format.h)
 *   comparison  the kernels of = <> < <= > >= (sql_functions_compare.c): those of its storage,
 *               `own` if its format has `sorted`, or NONE if it has no operators of its own
 *   extremes    MIN_MAX if it has the aggregates min and max, or NONE
 *
 * The second line has the values of PostgreSQL 15's catalog (struct sql_type_info): name, name in
 * format_type, OID, OID of the array type, length, category, whether it is the category's preferred
 * type, and the OID of its btree operator class. An OID of 0 means that there is none. */
#ifndef CAIRN_SQL_TYPE_LIST_H
#define CAIRN_SQL_TYPE_LIST_H

/* clang-format off */
#define SQL_TYPES(X)                                                                               \
    /* An untyped literal or NULL, whose type the context decides. */                              \
    X(SQL_UNKNOWN, BYTES, text, NONE, NONE,                                                        \
      "unknown", "unknown", 705, 0, -2, 'X', false, 0)                                             \
    X(SQL_BOOL, BOOL, bool, booleans, NONE,                                                        \
      "bool", "boolean", 16, 1000, 1, 'B', true, 10003)                                            \
    X(SQL_INT2, INT, integer, integers, MIN_MAX,                                                   \
      "int2", "smallint", 21, 1005, 2, 'N', false, 1979)                                           \
    X(SQL_INT4, INT, integer, integers, MIN_MAX,                                                   \
      "int4", "integer", 23, 1007, 4, 'N', false, 1978)                                            \
    X(SQL_INT8, INT, integer, integers, MIN_MAX,                                                   \
      "int8", "bigint", 20, 1016, 8, 'N', false, 3124)                                             \
    X(SQL_FLOAT8, FLOAT, float, floats, MIN_MAX,                                                   \
      "float8", "double precision", 701, 1022, 8, 'N', true, 3123)                                 \
    X(SQL_NUMERIC, NUMERIC, numeric, numerics, MIN_MAX,                                            \
      "numeric", "numeric", 1700, 1231, -1, 'N', false, 3125)                                      \
    X(SQL_TEXT, BYTES, text, texts, MIN_MAX,                                                       \
      "text", "text", 25, 1009, -1, 'S', true, 3126)                                               \
    X(SQL_VARCHAR, BYTES, text, NONE, NONE,                                                        \
      "varchar", "character varying", 1043, 1015, -1, 'S', false, 0)                               \
    /* The name of an object: at most 63 bytes. */                                                 \
    X(SQL_NAME, BYTES, text, NONE, NONE,                                                           \
      "name", "name", 19, 1003, 64, 'S', false, 10028)                                             \
    /* One character: codes in the system catalogs. */                                             \
    X(SQL_CHAR, BYTES, text, NONE, NONE,                                                           \
      "char", "\"char\"", 18, 1002, 1, 'Z', false, 0)                                              \
    /* An expression, stored as its text. */                                                       \
    X(SQL_NODE_TREE, BYTES, text, NONE, NONE,                                                      \
      "pg_node_tree", "pg_node_tree", 194, 0, -1, 'Z', false, 0)                                   \
    X(SQL_OID, INT, integer, integers, MIN_MAX,                                                    \
      "oid", "oid", 26, 1028, 4, 'N', true, 1981)                                                  \
    X(SQL_XID, INT, integer, NONE, NONE,                                                           \
      "xid", "xid", 28, 1011, 4, 'U', false, 0)                                                    \
    /* The identity of a row: the value of ctid. */                                                \
    X(SQL_TID, BYTES, tid, texts, MIN_MAX,                                                         \
      "tid", "tid", 27, 1010, -1, 'U', false, 10050)                                               \
    /* int2[] and oid[] that are written "1 3" and numbered from 0. */                             \
    X(SQL_INT2VECTOR, BYTES, vector, NONE, NONE,                                                   \
      "int2vector", "int2vector", 22, 1006, -1, 'A', false, 0)                                     \
    X(SQL_OIDVECTOR, BYTES, vector, NONE, NONE,                                                    \
      "oidvector", "oidvector", 30, 1013, -1, 'A', false, 0)                                       \
    /* OIDs that are shown as the name of their object. These five stay together. */               \
    X(SQL_REGCLASS, INT, integer, NONE, NONE,                                                      \
      "regclass", "regclass", 2205, 2210, 4, 'N', false, 0)                                        \
    X(SQL_REGTYPE, INT, integer, NONE, NONE,                                                       \
      "regtype", "regtype", 2206, 2211, 4, 'N', false, 0)                                          \
    X(SQL_REGPROC, INT, integer, NONE, NONE,                                                       \
      "regproc", "regproc", 24, 1008, 4, 'N', false, 0)                                            \
    X(SQL_REGNAMESPACE, INT, integer, NONE, NONE,                                                  \
      "regnamespace", "regnamespace", 4089, 4090, 4, 'N', false, 0)                                \
    X(SQL_REGROLE, INT, integer, NONE, NONE,                                                       \
      "regrole", "regrole", 4096, 4097, 4, 'N', false, 0)                                          \
    X(SQL_DATE, INT, date, integers, MIN_MAX,                                                      \
      "date", "date", 1082, 1182, 4, 'D', false, 3122)                                             \
    X(SQL_TIME, INT, date, integers, MIN_MAX,                                                      \
      "time", "time without time zone", 1083, 1183, 8, 'D', false, 10038)                          \
    X(SQL_TIMESTAMP, INT, date, integers, MIN_MAX,                                                 \
      "timestamp", "timestamp without time zone", 1114, 1115, 8, 'D', false, 3128)                 \
    X(SQL_TIMESTAMPTZ, INT, date, integers, MIN_MAX,                                               \
      "timestamptz", "timestamp with time zone", 1184, 1185, 8, 'D', true, 3127)                   \
    X(SQL_INTERVAL, INTERVAL, interval, intervals, MIN_MAX,                                        \
      "interval", "interval", 1186, 1187, 16, 'T', true, 10022)                                    \
    /* A double that a float holds exactly. */                                                     \
    X(SQL_FLOAT4, FLOAT, float, floats, MIN_MAX,                                                   \
      "float4", "real", 700, 1021, 4, 'N', false, 10012)                                           \
    /* char(n): stored with its padding, which comparisons ignore. */                              \
    X(SQL_BPCHAR, BYTES, padded, own, MIN_MAX,                                                     \
      "bpchar", "character", 1042, 1014, -1, 'S', false, 10004)                                    \
    X(SQL_BYTEA, BYTES, bytea, texts, NONE,                                                        \
      "bytea", "bytea", 17, 1001, -1, 'U', false, 10006)                                           \
    X(SQL_UUID, BYTES, uuid, texts, NONE,                                                          \
      "uuid", "uuid", 2950, 2951, 16, 'U', false, 10065)                                           \
    X(SQL_JSON, BYTES, json, NONE, NONE,                                                           \
      "json", "json", 114, 199, -1, 'U', false, 0)                                                 \
    X(SQL_JSONB, BYTES, jsonb, own, NONE,                                                          \
      "jsonb", "jsonb", 3802, 3807, -1, 'U', false, 10088)                                         \
    X(SQL_JSONPATH, BYTES, jsonpath, NONE, NONE,                                                   \
      "jsonpath", "jsonpath", 4072, 4073, -1, 'U', false, 0)                                       \
    X(SQL_BIT, BYTES, bit, texts, NONE,                                                            \
      "bit", "bit", 1560, 1561, -1, 'V', false, 10002)                                             \
    X(SQL_VARBIT, BYTES, bit, texts, NONE,                                                         \
      "varbit", "bit varying", 1562, 1563, -1, 'V', true, 10043)                                   \
    /* An IP address, and a network (sql_inet.h). A cidr is compared as an inet. */                \
    X(SQL_INET, BYTES, inet, texts, MIN_MAX,                                                       \
      "inet", "inet", 869, 1041, -1, 'I', true, 10015)                                             \
    X(SQL_CIDR, BYTES, inet, NONE, NONE,                                                           \
      "cidr", "cidr", 650, 651, -1, 'I', false, 0)                                                 \
    X(SQL_LSN, BYTES, lsn, texts, MIN_MAX,                                                         \
      "pg_lsn", "pg_lsn", 3220, 3221, 8, 'U', false, 10067)                                        \
    /* Text search (sql_tsvector.h, sql_tsquery.h). */                                             \
    X(SQL_TSVECTOR, BYTES, tsvector, texts, NONE,                                                  \
      "tsvector", "tsvector", 3614, 3643, -1, 'U', false, 10071)                                   \
    X(SQL_TSQUERY, BYTES, tsquery, texts, NONE,                                                    \
      "tsquery", "tsquery", 3615, 3645, -1, 'U', false, 10074)                                     \
    X(SQL_REGCONFIG, BYTES, regconfig, texts, NONE,                                                \
      "regconfig", "regconfig", 3734, 3735, 4, 'U', false, 0)                                      \
    /* Two doubles. It is the only geometric type. */                                              \
    X(SQL_POINT, BYTES, point, NONE, NONE,                                                         \
      "point", "point", 600, 1017, 16, 'G', false, 0)                                              \
    /* A value with its collation (sql_collated.h). Only plans have it; no client can name it. */  \
    X(SQL_COLLATED, BYTES, collated, NONE, NONE,                                                   \
      "collated", "collated", 9999, 0, -1, 'U', false, 0)
/* clang-format on */

#endif
