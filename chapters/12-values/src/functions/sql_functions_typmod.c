/* sql_functions_typmod.c - information_schema's functions that decode a type modifier. */
#include "sql_registry.h"
#include "sql_typmod.h"

enum { TEXT_BYTES_MAX = 1 << 30, CHARACTER_BYTES_MAX = 4, SCALE_BITS = 0xffff, SCALE_BASE = 4 };

static struct sql_datum integer(int64_t value) {
    return value <= INT32_MAX ? sql_datum_int(SQL_INT4, value) : sql_datum_null(SQL_INT4);
}

struct sql_modifiers sql_modifiers_of(struct sql_typed typed) {
    const struct sql_datum null = sql_datum_null(SQL_INT4);
    const struct sql_type_info *info = sql_type_info(typed.type);
    struct sql_modifiers out = {null, null, null, null, null, null};
    enum sql_type type = typed.type;
    int32_t precision, scale;
    if (type == SQL_TEXT || type == SQL_VARCHAR || type == SQL_BPCHAR) {
        int64_t limit = sql_varchar_limit(typed.typmod);
        if (limit >= 0) out.characters = integer(limit);
        out.octets = integer(limit >= 0 ? limit * CHARACTER_BYTES_MAX : TEXT_BYTES_MAX);
    } else if (sql_type_is_bits(type) && typed.typmod > 0) {
        out.characters = integer(typed.typmod);
    } else if (type == SQL_INT2 || type == SQL_INT4 || type == SQL_INT8) {
        out.precision = integer((int64_t)info->length_bytes * 8);
        out.radix = integer(2);
        out.scale = integer(0);
    } else if (type == SQL_FLOAT4 || type == SQL_FLOAT8) {
        out.precision = integer(type == SQL_FLOAT4 ? 24 : 53);
        out.radix = integer(2);
    } else if (type == SQL_NUMERIC) {
        out.radix = integer(10);
        if (!sql_numeric_limits(typed.typmod, &precision, &scale)) return out;
        out.precision = integer(precision);
        /* PostgreSQL reports the stored bits, even those of a negative scale. */
        out.scale = integer((typed.typmod - SCALE_BASE) & SCALE_BITS);
    } else if (info->category == 'D' || info->category == 'T') {
        int32_t digits = type == SQL_DATE ? 0 : typed.typmod & SQL_PRECISION_ANY;
        out.second_digits = integer(digits == SQL_PRECISION_ANY ? SQL_SECOND_DIGITS : digits);
    }
    return out;
}

/* The arguments are a type's OID and a modifier. */
static struct sql_modifiers modifiers_of(const struct sql_datum *args) {
    struct sql_typed typed = {.typmod = (int32_t)args[1].integer};
    if (!sql_type_by_oid((uint32_t)args[0].integer, &typed.type)) typed.type = SQL_BOOL;
    return sql_modifiers_of(typed);
}

#define DECODER(field)                                                                             \
    SCALAR(decode_##field) {                                                                       \
        *out = modifiers_of(args).field;                                                           \
        return STATUS_OK;                                                                          \
    }
DECODER(characters)
DECODER(octets)
DECODER(precision)
DECODER(radix)
DECODER(scale)
DECODER(second_digits)

static const struct sql_function functions[] = {
    SCALAR_ROW("_pg_char_max_length", SQL_INT4, decode_characters, SQL_OID, SQL_INT4),
    SCALAR_ROW("_pg_char_octet_length", SQL_INT4, decode_octets, SQL_OID, SQL_INT4),
    SCALAR_ROW("_pg_numeric_precision", SQL_INT4, decode_precision, SQL_OID, SQL_INT4),
    SCALAR_ROW("_pg_numeric_precision_radix", SQL_INT4, decode_radix, SQL_OID, SQL_INT4),
    SCALAR_ROW("_pg_numeric_scale", SQL_INT4, decode_scale, SQL_OID, SQL_INT4),
    SCALAR_ROW("_pg_datetime_precision", SQL_INT4, decode_second_digits, SQL_OID, SQL_INT4),
};

const struct sql_function_table sql_functions_typmod = {functions, ARRAY_LEN(functions)};
