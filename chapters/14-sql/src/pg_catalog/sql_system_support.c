/* sql_system_support.c - the names of PostgreSQL's functions that read and print each type.
 *
 * Drivers recognize a type by these names in pg_type, so the catalogs have them. Nobody can call
 * them. */
#include "mem.h"
#include "sql_system_globals.h"

#define FORMATS(prefix) prefix "in", prefix "out", prefix "recv", prefix "send"
#define TEXT_FORMATS(prefix) prefix "in", prefix "out", NULL, NULL
#define MODIFIERS(type) type "typmodin", type "typmodout"

/* Four for each type, in the order of enum system_support; then the others. */
static const char *const names[] = {
    /* clang-format off */
    FORMATS("array_"), FORMATS("record_"), FORMATS("enum_"), FORMATS("bool"), FORMATS("int2"),
    FORMATS("int4"), FORMATS("int8"), FORMATS("float4"), FORMATS("float8"), FORMATS("numeric_"),
    FORMATS("text"), FORMATS("varchar"), FORMATS("bpchar"), FORMATS("name"), FORMATS("char"),
    FORMATS("unknown"), FORMATS("pg_node_tree_"), FORMATS("oid"), FORMATS("xid"), FORMATS("tid"),
    FORMATS("int2vector"), FORMATS("oidvector"), FORMATS("regclass"), FORMATS("regtype"),
    FORMATS("regproc"), FORMATS("regnamespace"), FORMATS("regrole"), FORMATS("regconfig"),
    FORMATS("date_"), FORMATS("time_"), FORMATS("timestamp_"), FORMATS("timestamptz_"),
    FORMATS("interval_"), FORMATS("bytea"), FORMATS("uuid_"), FORMATS("json_"), FORMATS("jsonb_"),
    FORMATS("jsonpath_"), FORMATS("bit_"), FORMATS("varbit_"), FORMATS("inet_"), FORMATS("cidr_"),
    FORMATS("pg_lsn_"), FORMATS("tsvector"), FORMATS("tsquery"), FORMATS("point_"),
    FORMATS("void_"), FORMATS("anyarray_"), FORMATS("anycompatiblearray_"),
    TEXT_FORMATS("trigger_"), TEXT_FORMATS("any_"), TEXT_FORMATS("anyelement_"),
    TEXT_FORMATS("anynonarray_"), TEXT_FORMATS("anyenum_"), TEXT_FORMATS("anycompatible_"),
    MODIFIERS("numeric"), MODIFIERS("varchar"), MODIFIERS("bpchar"), MODIFIERS("bit"),
    MODIFIERS("varbit"), MODIFIERS("time"), MODIFIERS("timestamp"), MODIFIERS("timestamptz"),
    MODIFIERS("interval"), "array_typanalyze", "ts_typanalyze", "array_subscript_handler",
    "raw_array_subscript_handler", "jsonb_subscript_handler", "domain_in", "domain_recv",
    "tsvector_update_trigger",
    /* clang-format on */
};

/* Those of arrays have PostgreSQL's OIDs. */
static uint32_t oid_at(size_t place) {
    enum { FIRST_OID = 7000 };
    static const uint32_t of_arrays[] = {750, 751, 2400, 2401};
    return place < ARRAY_LEN(of_arrays) ? of_arrays[place] : FIRST_OID + (uint32_t)place;
}

uint32_t system_support_function(const char *type, enum system_support which) {
    size_t len = strlen(type);
    for (size_t i = 0; i < ARRAY_LEN(names); i += SYSTEM_SEND + 1) {
        const char *input = names[i];
        if (input[0] == type[0] && strncmp(input, type, len) == 0 &&
            strcmp(input + len + (input[len] == '_'), "in") == 0)
            return names[i + which] ? oid_at(i + which) : 0;
    }
    return 0;
}

uint32_t system_support_oid(const char *name) {
    for (size_t i = ARRAY_LEN(names); i-- > 0;)
        if (names[i] && names[i][0] == name[0] && strcmp(names[i], name) == 0) return oid_at(i);
    return 0;
}

const char *system_support_name(uint32_t oid) {
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (oid_at(i) == oid) return names[i];
    return NULL;
}

void system_list_support(struct system_rows *rows) {
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        const struct sql_function function = {.name = names[i], .result = SQL_ANY};
        if (names[i]) system_add_function(rows, oid_at(i), &function);
    }
}
