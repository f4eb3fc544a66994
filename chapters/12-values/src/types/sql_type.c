/* sql_type.c - the table of types, and names with modifiers. What values do is in sql_datum.c. */
#include "sql_type.h"

#include "expect.h"
#include "mem.h"
#include "numeric.h"

/* A type, and the one of its arrays. */
#define TYPE(type, storage, format, comparison, extremes, name, shown, oid, array_oid, length,     \
             category, preferred, class)                                                           \
    [type] = {name, shown, oid, length, category, preferred, SQL_STORE_##storage, class},          \
    [SQL_ARRAY(type)] = {"_" name, shown "[]", array_oid, -1, 'A', false, SQL_STORE_BYTES, 0},
#define PSEUDO(type, name, shown, oid, class)                                                      \
    [type] = {name, shown, oid, 4, 'P', false, SQL_STORE_BYTES, class}

static const struct sql_type_info types[] = {
    PSEUDO(SQL_ANY, "any", "\"any\"", 2276, 0),
    PSEUDO(SQL_ANYELEMENT, "anyelement", "anyelement", 2283, 0),
    PSEUDO(SQL_ANYNONARRAY, "anynonarray", "anynonarray", 2776, 0),
    PSEUDO(SQL_ANYENUM, "anyenum", "anyenum", 3500, 10069),
    PSEUDO(SQL_ANYARRAY, "anyarray", "anyarray", 2277, 10000),
    PSEUDO(SQL_ANYCOMPATIBLE, "anycompatible", "anycompatible", 5077, 0),
    PSEUDO(SQL_ANYCOMPATIBLEARRAY, "anycompatiblearray", "anycompatiblearray", 5078, 0),
    SQL_TYPES(TYPE)};

enum { OIDS_PER_ENUM = 256 }; /* the first is its own, the second that of its array type */

bool sql_type_is_pseudo(enum sql_type type) { return type >= SQL_ANY && type < SQL_USER_TYPES; }

bool sql_type_is_enum(enum sql_type type) {
    return type > SQL_USER_TYPES && type % OIDS_PER_ENUM == 0;
}

enum sql_type sql_type_enum(enum sql_type type) {
    return type > SQL_USER_TYPES ? (enum sql_type)(type - type % OIDS_PER_ENUM) : SQL_UNKNOWN;
}

uint32_t sql_type_oid(enum sql_type type) {
    if (type < SQL_USER_TYPES) return types[type].oid;
    return sql_type_is_enum(type) ? type : sql_type_enum(type) + 1;
}

const struct sql_type_info *sql_type_info(enum sql_type type) {
    static const struct sql_type_info enums[] = {
        {"_enum", "enum[]", 0, -1, 'A', false, SQL_STORE_BYTES, 0},
        {"enum", "enum", 0, 4, 'E', false, SQL_STORE_BYTES, 0}};
    if (type > SQL_USER_TYPES) return &enums[sql_type_is_enum(type)];
    if (!EXPECTED((size_t)type < ARRAY_LEN(types))) return &types[SQL_UNKNOWN];
    return &types[type];
}

enum sql_storage sql_type_storage(enum sql_type type) { return sql_type_info(type)->storage; }

bool sql_type_is_integer(enum sql_type type) {
    return sql_type_storage(type) == SQL_STORE_INT && sql_type_info(type)->category != 'D';
}

bool sql_type_holds(enum sql_type type, int64_t value) {
    int16_t len = sql_type_info(type)->length_bytes;
    if (len == 8) return true;
    if (len == 2) return value == (int16_t)value;
    bool is_signed = type == SQL_INT4 || type == SQL_DATE;
    return is_signed ? value == (int32_t)value : value == (uint32_t)value;
}

bool sql_type_is_object(enum sql_type type) { return type >= SQL_REGCLASS && type <= SQL_REGROLE; }

bool sql_type_is_array(enum sql_type type) {
    if (type > SQL_USER_TYPES) return !sql_type_is_enum(type);
    bool vector = type == SQL_INT2VECTOR || type == SQL_OIDVECTOR;
    return vector || (type >= SQL_SCALAR_COUNT && type < SQL_TYPE_COUNT);
}

bool sql_type_is_comparable(enum sql_type type) {
    return type != SQL_JSON && type != SQL_JSONPATH && type != SQL_POINT &&
           type != SQL_ARRAY(SQL_POINT);
}

enum sql_type sql_type_element(enum sql_type type) {
    if (!EXPECTED(sql_type_is_array(type))) return type;
    if (type == SQL_INT2VECTOR) return SQL_INT2;
    if (type == SQL_OIDVECTOR) return SQL_OID;
    return (enum sql_type)(type - SQL_SCALAR_COUNT);
}

bool sql_type_has_names(enum sql_type type) {
    return sql_type_is_object(sql_type_is_array(type) ? sql_type_element(type) : type);
}

bool sql_type_is_string(enum sql_type type) { return sql_type_info(type)->category == 'S'; }

bool sql_type_is_bits(enum sql_type type) { return type == SQL_BIT || type == SQL_VARBIT; }

bool sql_type_by_oid(uint32_t oid, enum sql_type *out) {
    if (oid >= SQL_USER_TYPES + OIDS_PER_ENUM && oid % OIDS_PER_ENUM <= 1) {
        *out = oid % OIDS_PER_ENUM == 0 ? (enum sql_type)oid : SQL_ARRAY(oid - 1);
        return true;
    }
    for (int type = 0; type < SQL_TYPE_COUNT && oid != 0; type++) {
        if (types[type].oid == oid && type != SQL_COLLATED) {
            *out = (enum sql_type)type;
            return true;
        }
    }
    return false;
}

bool sql_types_have_oids(const enum sql_type *args, uint32_t arg_count, enum sql_type result,
                         const uint32_t *oids, uint32_t count) {
    if (count != arg_count + 1 || oids[arg_count] != sql_type_info(result)->oid) return false;
    for (uint32_t i = 0; i < arg_count; i++)
        if (oids[i] != sql_type_info(args[i])->oid) return false;
    return true;
}

/* Spellings other than the catalog's own. */
static const struct {
    const char *name;
    enum sql_type type;
} aliases[] = {
    {"boolean", SQL_BOOL},
    {"smallint", SQL_INT2},
    {"int", SQL_INT4},
    {"integer", SQL_INT4},
    {"bigint", SQL_INT8},
    {"float", SQL_FLOAT8},
    {"double precision", SQL_FLOAT8},
    {"decimal", SQL_NUMERIC},
    {"dec", SQL_NUMERIC},
    {"character varying", SQL_VARCHAR},
    {"time without time zone", SQL_TIME},
    {"timestamp without time zone", SQL_TIMESTAMP},
    {"timestamp with time zone", SQL_TIMESTAMPTZ},
    {"real", SQL_FLOAT4},
    {"character", SQL_BPCHAR},
    {"bit varying", SQL_VARBIT},
    {"regprocedure", SQL_REGPROC}, /* for psql; without the types of the arguments */
    {"regoperator", SQL_REGPROC},
};

bool sql_type_by_name(struct slice name, enum sql_type *out) {
    for (int type = SQL_BOOL; type < SQL_TYPE_COUNT; type++) {
        bool is_internal = type == SQL_COLLATED || type == SQL_ARRAY(SQL_COLLATED);
        if (!is_internal && slice_equal(name, slice_of_string(types[type].name))) {
            *out = (enum sql_type)type;
            return true;
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(aliases); i++) {
        if (slice_equal(name, slice_of_string(aliases[i].name))) {
            *out = aliases[i].type;
            return true;
        }
    }
    return false;
}

/* ---- modifiers ------------------------------------------------------------------------------ */

enum {
    TYPMOD_BASE = 4, /* VARHDRSZ: modifiers count from there */
    VARCHAR_MAX = 10485760,
    SCALE_BITS = 11,
    SCALE_SIGN = 1 << (SCALE_BITS - 1),
    SCALE_MASK = (1 << SCALE_BITS) - 1
};

int32_t sql_varchar_limit(int32_t typmod) {
    return typmod < TYPMOD_BASE ? -1 : typmod - TYPMOD_BASE;
}

bool sql_numeric_limits(int32_t typmod, int32_t *precision, int32_t *scale) {
    *precision = *scale = 0;
    if (typmod < TYPMOD_BASE) return false;
    int32_t packed = typmod - TYPMOD_BASE;
    *precision = packed >> 16;
    *scale = ((packed & SCALE_MASK) ^ SCALE_SIGN) - SCALE_SIGN;
    return true;
}

static bool takes_precision(enum sql_type type) {
    return type == SQL_TIME || type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ;
}

/* "interval day to second(3)" */
static const char *format_interval(struct arena *arena, int32_t typmod) {
    static const struct {
        int32_t field;
        const char *name;
    } fields[] = {{SQL_FIELD_YEAR, "year"},     {SQL_FIELD_MONTH, "month"},
                  {SQL_FIELD_DAY, "day"},       {SQL_FIELD_HOUR, "hour"},
                  {SQL_FIELD_MINUTE, "minute"}, {SQL_FIELD_SECOND, "second"}};
    const char *first = "", *last = "", *text = "interval";
    for (size_t i = 0; i < ARRAY_LEN(fields) && typmod >> 16 != SQL_FIELDS_ALL; i++) {
        if ((typmod >> 16 & fields[i].field) == 0) continue;
        if (first[0] == 0) first = fields[i].name;
        last = fields[i].name;
    }
    if (first[0] != 0) text = arena_printf(arena, "%s %s", text, first);
    if (first != last) text = arena_printf(arena, "%s to %s", text, last);
    int32_t digits = typmod & SQL_PRECISION_ANY;
    return digits == SQL_PRECISION_ANY ? text : arena_printf(arena, "%s(%d)", text, digits);
}

static bool has_length(enum sql_type type) { return type == SQL_VARCHAR || type == SQL_BPCHAR; }

const char *sql_type_format(struct arena *arena, enum sql_type type, int32_t typmod) {
    if (sql_type_is_array(type))
        return arena_printf(arena, "%s[]", sql_type_format(arena, sql_type_element(type), typmod));
    const char *name = sql_type_info(type)->format_name;
    int32_t precision, scale;
    if (has_length(type) && sql_varchar_limit(typmod) >= 0) {
        return arena_printf(arena, "%s(%d)", name, sql_varchar_limit(typmod));
    }
    if (type == SQL_BPCHAR) return "bpchar"; /* "character" alone means character(1) */
    if (sql_type_is_bits(type) && typmod >= 0) return arena_printf(arena, "%s(%d)", name, typmod);
    if (type == SQL_BIT) return "\"bit\""; /* likewise */
    if (type == SQL_NUMERIC && sql_numeric_limits(typmod, &precision, &scale)) {
        return arena_printf(arena, "%s(%d,%d)", name, precision, scale);
    }
    if (type == SQL_INTERVAL && typmod >= 0) return format_interval(arena, typmod);
    if (takes_precision(type) && typmod >= 0) { /* "time(3) without time zone" */
        const char *rest = strchr(name, ' ');
        return arena_printf(arena, "%.*s(%d)%s", (int)(rest - name), name, typmod, rest);
    }
    return name;
}

static enum status make_length(enum sql_type type, const int64_t *values, size_t count,
                               int position, int32_t *out, struct sql_error *error) {
    const char *name = type == SQL_BPCHAR ? "char" : sql_type_info(type)->name;
    int most = sql_type_is_bits(type) ? SQL_BITS_MAX : VARCHAR_MAX;
    if (count != 1) {
        return sql_error_set_at(error, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                                "invalid type modifier");
    }
    if (values[0] < 1) {
        return sql_error_set_at(error, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                                "length for type %s must be at least 1", name);
    }
    if (values[0] > most) {
        return sql_error_set_at(error, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                                "length for type %s cannot exceed %d", name, most);
    }
    *out = (int32_t)values[0] + (sql_type_is_bits(type) ? 0 : TYPMOD_BASE);
    return STATUS_OK;
}

static enum status make_numeric(const int64_t *values, size_t count, int position, int32_t *out,
                                struct sql_error *error) {
    if (count > 2) {
        return sql_error_set_at(error, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                                "invalid NUMERIC type modifier");
    }
    int64_t scale = count == 2 ? values[1] : 0;
    if (values[0] < 1 || values[0] > NUMERIC_MAX_PRECISION) {
        return sql_error_set_at(error, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                                "NUMERIC precision %lld must be between 1 and %d",
                                (long long)values[0], NUMERIC_MAX_PRECISION);
    }
    if (scale < -NUMERIC_MAX_PRECISION || scale > NUMERIC_MAX_PRECISION) {
        return sql_error_set_at(error, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                                "NUMERIC scale %lld must be between %d and %d", (long long)scale,
                                -NUMERIC_MAX_PRECISION, NUMERIC_MAX_PRECISION);
    }
    *out = (((int32_t)values[0] << 16) | ((int32_t)scale & SCALE_MASK)) + TYPMOD_BASE;
    return STATUS_OK;
}

/* More digits than there are become as many as there are. */
static enum status make_precision(const int64_t *values, size_t count, int position, int32_t *out,
                                  struct sql_error *error) {
    if (count != 1) {
        return sql_error_set_at(error, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                                "invalid type modifier");
    }
    *out = values[0] < SQL_SECOND_DIGITS ? (int32_t)values[0] : SQL_SECOND_DIGITS;
    return STATUS_OK;
}

/* The fields, and perhaps the digits of a second. */
static enum status make_interval(const int64_t *values, size_t count, int position, int32_t *out,
                                 struct sql_error *error) {
    int32_t digits = SQL_PRECISION_ANY;
    if (count > 1) TRY(make_precision(values + 1, count - 1, position, &digits, error));
    *out = (int32_t)values[0] << 16 | digits;
    return STATUS_OK;
}

enum status sql_type_make_typmod(enum sql_type type, const int64_t *values, size_t count,
                                 int position, int32_t *out, struct sql_error *error) {
    *out = -1;
    if (count == 0) return STATUS_OK;
    if (has_length(type) || sql_type_is_bits(type))
        return make_length(type, values, count, position, out, error);
    if (type == SQL_NUMERIC) return make_numeric(values, count, position, out, error);
    if (type == SQL_INTERVAL) return make_interval(values, count, position, out, error);
    if (takes_precision(type)) return make_precision(values, count, position, out, error);
    return sql_error_set_at(error, position, SQLSTATE_SYNTAX_ERROR,
                            "type modifier is not allowed for type \"%s\"",
                            sql_type_info(type)->name);
}
