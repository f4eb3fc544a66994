/* sql_functions_bit.c - operators, functions and casts of bit strings.
 *
 * A bit is a byte, '0' or '1' (sql_format_bit.c). So length, substring and overlay are those of
 * bytea, and their rows are in sql_functions_bytes.c. */
#include "sql_registry.h"

static enum status new_bits(struct sql_eval_context *context, uint64_t count, uint8_t **bits,
                            struct sql_datum *out, struct sql_error *error) {
    TRY(sql_bits_check_length(count, error));
    TRY(sql_text_room(context, count, bits, error));
    out->text = slice_of(*bits, count);
    return STATUS_OK;
}

/* ---- integers ------------------------------------------------------------------------------- */

/* What a cast to bit(n) calls: the last n bits of an integer, whose sign extends to the left. */
SCALAR(from_integer) {
    uint8_t *bits;
    int64_t count = args[1].integer > 0 ? args[1].integer : 1;
    TRY(new_bits(context, (uint64_t)count, &bits, out, error));
    for (int64_t i = 0; i < count; i++)
        bits[count - 1 - i] = (uint64_t)args[0].integer >> (i < 63 ? i : 63) & 1 ? '1' : '0';
    return STATUS_OK;
}

enum status sql_bits_to_integer(UNUSED struct sql_eval_context *context,
                                const struct sql_datum *from, struct sql_datum *out,
                                struct sql_error *error) {
    uint64_t value = 0;
    if (from->text.len > 8 * (size_t)sql_type_info(out->type)->length_bytes)
        return sql_integer_range_error(out->type, error);
    for (size_t i = 0; i < from->text.len; i++)
        value = value << 1 | (from->text.data[i] & 1U);
    out->integer = out->type == SQL_INT4 ? (int32_t)(uint32_t)value : (int64_t)value;
    return STATUS_OK;
}

/* ---- operators ------------------------------------------------------------------------------ */

#define BITWISE(name, word, operator)                                                              \
    SCALAR(name) {                                                                                 \
        uint8_t *bits;                                                                             \
        struct slice a = args[0].text, b = args[1].text;                                           \
        if (a.len != b.len)                                                                        \
            return sql_error_set(error, "22026",                                                   \
                                 "cannot " word " bit strings of different sizes");                \
        TRY(new_bits(context, a.len, &bits, out, error));                                          \
        for (size_t i = 0; i < a.len; i++)                                                         \
            bits[i] = (a.data[i] operator b.data[i]) & 1 ? '1' : '0';                              \
        return STATUS_OK;                                                                          \
    }

BITWISE(bits_and, "AND", &)
BITWISE(bits_or, "OR", |)
BITWISE(bits_xor, "XOR", ^)

SCALAR(bits_not) {
    uint8_t *bits;
    TRY(new_bits(context, args[0].text.len, &bits, out, error));
    for (size_t i = 0; i < out->text.len; i++)
        bits[i] = args[0].text.data[i] ^ 1;
    return STATUS_OK;
}

#define SHIFT(name, direction)                                                                     \
    SCALAR(name) {                                                                                 \
        uint8_t *bits;                                                                             \
        TRY(new_bits(context, args[0].text.len, &bits, out, error));                               \
        for (int64_t i = 0, count = (int64_t)out->text.len; i < count; i++) {                      \
            int64_t from = i + args[1].integer * (direction);                                      \
            bits[i] = from >= 0 && from < count ? args[0].text.data[from] : '0';                   \
        }                                                                                          \
        return STATUS_OK;                                                                          \
    }

SHIFT(shift_left, 1)
SHIFT(shift_right, -1)

SCALAR(concatenate) {
    uint8_t *bits;
    TRY(new_bits(context, (uint64_t)args[0].text.len + args[1].text.len, &bits, out, error));
    (void)sql_text_put(context, sql_text_put(context, bits, args[0].text), args[1].text);
    return STATUS_OK;
}

/* ---- functions ------------------------------------------------------------------------------ */

static enum status check_index(const struct sql_datum *args, struct sql_error *error) {
    if (args[1].integer >= 0 && (size_t)args[1].integer < args[0].text.len) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                         "bit index %d out of valid range (0..%d)", (int)args[1].integer,
                         (int)args[0].text.len - 1);
}

SCALAR(get_bit) {
    TRY(check_index(args, error));
    out->integer = args[0].text.data[args[1].integer] & 1;
    return STATUS_OK;
}

SCALAR(set_bit) {
    uint8_t *bits;
    TRY(check_index(args, error));
    if (args[2].integer != 0 && args[2].integer != 1)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "new bit must be 0 or 1");
    TRY(new_bits(context, args[0].text.len, &bits, out, error));
    (void)sql_text_put(context, bits, args[0].text);
    bits[args[1].integer] = args[2].integer ? '1' : '0';
    return STATUS_OK;
}

SCALAR(bit_count) {
    for (size_t i = 0; i < args[0].text.len; i++)
        out->integer += args[0].text.data[i] & 1;
    return STATUS_OK;
}

SCALAR(octet_length) {
    out->integer = ((int64_t)args[0].text.len + 7) / 8;
    return STATUS_OK;
}

/* Unlike a text, an empty bit string does not contain itself. */
SCALAR(position) {
    size_t at = sql_text_find(context, args[0].text, args[1].text, 0);
    out->integer = at == SIZE_MAX || args[0].text.len == 0 ? 0 : (int64_t)at + 1;
    return STATUS_OK;
}

#define B SQL_BIT
#define I SQL_INT4

static const struct sql_function functions[] = {
    TYPED_ROW("bit", B, (I, I), .scalar = from_integer),
    TYPED_ROW("bit", B, (SQL_INT8, I), .scalar = from_integer),
    TYPED_ROW("&", B, (B, B), .scalar = bits_and),
    TYPED_ROW("|", B, (B, B), .scalar = bits_or),
    TYPED_ROW("#", B, (B, B), .scalar = bits_xor),
    TYPED_ROW("~", B, (B), .scalar = bits_not),
    TYPED_ROW("<<", B, (B, I), .scalar = shift_left),
    TYPED_ROW(">>", B, (B, I), .scalar = shift_right),
    TYPED_ROW("||", SQL_VARBIT, (SQL_VARBIT, SQL_VARBIT), .scalar = concatenate),
    TYPED_ROW("get_bit", I, (B, I), .scalar = get_bit),
    TYPED_ROW("set_bit", B, (B, I, I), .scalar = set_bit),
    TYPED_ROW("bit_count", SQL_INT8, (B), .scalar = bit_count),
    TYPED_ROW("octet_length", I, (B), .scalar = octet_length),
    TYPED_ROW("position", I, (B, B), .scalar = position),
};

const struct sql_function_table sql_functions_bit = {functions, ARRAY_LEN(functions)};
