/* sql_format_bit.c - bit and bit varying.
 *
 * A value is stored as its text, one '0' or '1' for each bit, which sorts as bit strings do. That
 * takes eight times the space, but the flags and hashes that programs keep in them are short. */
#include "codec.h"
#include "scan.h"
#include "sql_format.h"
#include "sql_text.h"

static void print_bits(const struct sql_datum *value, const struct sql_clock *clock,
                       struct buf *out) {
    (void)clock;
    buf_append_slice(out, value->text);
}

static enum status make_room(struct arena *arena, uint64_t count, uint8_t **bits,
                             struct sql_datum *out, struct sql_error *error) {
    TRY(sql_bits_check_length(count, error));
    TRY(sql_budget_check(arena->budget, count, error));
    *bits = arena_alloc(arena, count + 1);
    out->text = slice_of(*bits, count);
    return STATUS_OK;
}

/* Binary digits, perhaps after a "b", or hexadecimal digits after an "x". */
static enum status parse_bits(const struct sql_input *input, struct slice text,
                              struct sql_datum *out, struct sql_error *error) {
    uint8_t prefix = scan_peek(text) | ' ', *bits = NULL;
    int width = prefix == 'x' ? 4 : 1;
    if (prefix == 'x' || prefix == 'b') text = slice_from(text, 1);
    TRY(make_room(input->arena, (uint64_t)text.len * (uint64_t)width, &bits, out, error));
    for (size_t i = 0; i < text.len; i++) {
        int digit = hex_value(text.data[i]);
        if (digit < 0 || digit >> width != 0)
            return sql_error_set(error, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                                 "\"%.*s\" is not a valid %s digit",
                                 (int)sql_utf8_offset(slice_from(text, i), 1),
                                 (const char *)text.data + i, width > 1 ? "hexadecimal" : "binary");
        for (int shift = width - 1; shift >= 0; shift--)
            *bits++ = digit >> shift & 1 ? '1' : '0';
    }
    return STATUS_OK;
}

/* The number of bits, then the bits from the most significant one of the first byte on. */
static void send_bits(const struct sql_datum *value, struct buf *out) {
    struct slice bits = value->text;
    put_u32be(out, (uint32_t)bits.len);
    for (size_t i = 0; i < bits.len; i++) {
        if (i % 8 == 0) buf_append_byte(out, 0);
        if (bits.data[i] == '1') out->data[out->len - 1] |= (uint8_t)(0x80 >> i % 8);
    }
}

static enum status recv_bits(const struct sql_input *input, struct slice bytes,
                             struct sql_datum *out, struct sql_error *error) {
    uint8_t *bits = NULL;
    uint64_t count = bytes.len < sizeof(uint32_t) ? 0 : load_u32be(bytes.data);
    if (bytes.len != sizeof(uint32_t) + (count + 7) / 8) return sql_binary_error(out->type, error);
    TRY(make_room(input->arena, count, &bits, out, error));
    for (size_t i = 0; i < count; i++)
        bits[i] = bytes.data[sizeof(uint32_t) + i / 8] & 0x80 >> i % 8 ? '1' : '0';
    return STATUS_OK;
}

const struct sql_format sql_format_bit = {print_bits, parse_bits, send_bits, recv_bits, NULL};

enum status sql_bits_check_length(uint64_t count, struct sql_error *error) {
    if (count <= SQL_BITS_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "bit string length exceeds the maximum allowed (%d)", SQL_BITS_MAX);
}

enum status sql_bits_apply_typmod(struct arena *arena, int32_t typmod, bool explicit_cast,
                                  struct sql_datum *datum, struct sql_error *error) {
    struct slice old = datum->text;
    size_t count = (size_t)typmod;
    uint8_t *bits = NULL;
    if (old.len == count || (datum->type == SQL_VARBIT && old.len < count)) return STATUS_OK;
    if (!explicit_cast && datum->type == SQL_VARBIT)
        return sql_error_set(error, SQLSTATE_STRING_DATA_RIGHT_TRUNCATION,
                             "bit string too long for type bit varying(%d)", typmod);
    if (!explicit_cast)
        return sql_error_set(error, "22026", "bit string length %zu does not match type bit(%d)",
                             old.len, typmod);
    TRY(make_room(arena, count, &bits, datum, error));
    for (size_t i = 0; i < count; i++)
        bits[i] = i < old.len ? old.data[i] : '0';
    return STATUS_OK;
}
