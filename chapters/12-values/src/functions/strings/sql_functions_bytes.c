/* sql_functions_bytes.c - bytea: its operators and functions, and its encodings as text. */
#include "sql_datetime.h"
#include "sql_encoding.h"
#include "sql_registry.h"

/* ---- parts ---------------------------------------------------------------------------------- */

SCALAR(length) {
    out->integer = (int64_t)args[0].text.len;
    return STATUS_OK;
}

SCALAR(bit_length) {
    out->integer = (int64_t)args[0].text.len * 8;
    return STATUS_OK;
}

/* The length of the type, or else that of the uncompressed value with PostgreSQL's headers. */
SCALAR(column_size) {
    enum { HEADER_BYTES = 4, NUMERIC_HEADER_BYTES = 6 };
    out->integer = sql_type_info(args[0].type)->length_bytes;
    if (args[0].type == SQL_NUMERIC)
        out->integer = NUMERIC_HEADER_BYTES + 2 * (int64_t)args[0].numeric.digit_count;
    else if (out->integer < 0)
        out->integer = HEADER_BYTES + (int64_t)args[0].text.len;
    return STATUS_OK;
}

SCALAR(concatenate) {
    uint8_t *room;
    TRY(sql_text_room(context, (uint64_t)args[0].text.len + args[1].text.len, &room, error));
    out->text = slice_of(room, args[0].text.len + args[1].text.len);
    (void)sql_text_put(context, sql_text_put(context, room, args[0].text), args[1].text);
    return STATUS_OK;
}

/* (bytes, from [, count]), counted from 1 */
SCALAR(substring) {
    int64_t len = (int64_t)args[0].text.len;
    int64_t low = args[1].integer - 1;
    int64_t high = arg_count > 2 ? low + args[2].integer : len;
    if (arg_count > 2 && args[2].integer < 0)
        return sql_error_set(error, SQLSTATE_SUBSTRING_ERROR,
                             "negative substring length not allowed");
    if (low < 0) low = 0;
    if (high > len) high = len;
    if (low < high) out->text = slice_of(args[0].text.data + low, (size_t)(high - low));
    return STATUS_OK;
}

/* overlay(bytes, by, from [, count]) */
SCALAR(overlay) {
    int64_t count = arg_count > 3 ? args[3].integer : (int64_t)args[1].text.len;
    struct sql_datum before[3] = {args[0], sql_datum_int(SQL_INT4, 1),
                                  sql_datum_int(SQL_INT4, args[2].integer - 1)};
    struct sql_datum behind[2] = {args[0], sql_datum_int(SQL_INT4, args[2].integer + count)};
    struct sql_datum first[2] = {{.type = SQL_BYTEA}, args[1]};
    struct sql_datum both[2] = {{.type = SQL_BYTEA}, {.type = SQL_BYTEA}};
    TRY(substring(context, before, 3, &first[0], error));
    TRY(concatenate(context, first, 2, &both[0], error));
    TRY(substring(context, behind, 2, &both[1], error));
    return concatenate(context, both, 2, out, error);
}

SCALAR(overlay_bits) {
    TRY(overlay(context, args, arg_count, out, error));
    return sql_bits_check_length(out->text.len, error);
}

SCALAR(bit_count) {
    for (size_t i = 0; i < args[0].text.len; i++)
        out->integer += __builtin_popcount(args[0].text.data[i]);
    return STATUS_OK;
}

SCALAR(position) {
    size_t at = sql_text_find(context, args[0].text, args[1].text, 0);
    out->integer = at == SIZE_MAX ? 0 : (int64_t)at + 1;
    return STATUS_OK;
}

SCALAR(trim) {
    struct slice text = args[0].text, set = args[1].text;
    bool in_set[UINT8_MAX + 1] = {0};
    for (size_t i = 0; i < set.len; i++)
        in_set[set.data[i]] = true;
    while (text.len > 0 && in_set[text.data[0]])
        text = slice_from(text, 1);
    while (text.len > 0 && in_set[text.data[text.len - 1]])
        text.len--;
    out->text = text;
    return STATUS_OK;
}

/* One bit (unit 1) or byte (unit 8): *at is the byte, *shift the bit in it. */
static enum status locate(const struct sql_datum *args, int64_t unit, size_t *at, int *shift,
                          struct sql_error *error) {
    int64_t count = (int64_t)args[0].text.len * 8 / unit;
    if (args[1].integer < 0 || args[1].integer >= count)
        return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                             "index %lld out of valid range, 0..%lld", (long long)args[1].integer,
                             (long long)count - 1);
    *at = (size_t)(args[1].integer * unit / 8);
    *shift = (int)(args[1].integer * unit % 8);
    return STATUS_OK;
}

#define UNIT(get, set, unit, mask)                                                                 \
    SCALAR(get) {                                                                                  \
        size_t at = 0;                                                                             \
        int shift = 0;                                                                             \
        TRY(locate(args, unit, &at, &shift, error));                                               \
        out->integer = args[0].text.data[at] >> shift & (mask);                                    \
        return STATUS_OK;                                                                          \
    }                                                                                              \
    SCALAR(set) {                                                                                  \
        size_t at = 0;                                                                             \
        int shift = 0;                                                                             \
        TRY(locate(args, unit, &at, &shift, error));                                               \
        if ((unit) == 1 && (args[2].integer < 0 || args[2].integer > 1))                           \
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,                          \
                                 "new bit must be 0 or 1");                                        \
        TRY(sql_text_result(context, args[0].text, out, error));                                   \
        uint8_t *byte = (uint8_t *)(uintptr_t)out->text.data + at;                                 \
        *byte = (uint8_t)((*byte & ~((mask) << shift)) | ((args[2].integer & (mask)) << shift));   \
        return STATUS_OK;                                                                          \
    }

UNIT(get_bit, set_bit, 1, 1)
UNIT(get_byte, set_byte, 8, 0xFF)

/* ---- encodings ------------------------------------------------------------------------------ */

static const char base64_digits[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

static void put_base64(struct slice bytes, struct buf *out) {
    enum { LINE_CHARACTERS = 76 };
    for (size_t i = 0; i < bytes.len; i += 3) {
        size_t left = bytes.len - i;
        uint32_t bits = (uint32_t)bytes.data[i] << 16;
        if (left > 1) bits |= (uint32_t)bytes.data[i + 1] << 8;
        if (left > 2) bits |= bytes.data[i + 2];
        if (i > 0 && i / 3 * 4 % LINE_CHARACTERS == 0) buf_append_byte(out, '\n');
        for (size_t j = 0; j < 4; j++)
            buf_append_byte(out,
                            j <= left ? (uint8_t)base64_digits[bits >> (18 - 6 * j) & 63] : '=');
    }
}

static enum status read_base64(struct arena *arena, struct slice text, struct slice *out,
                               struct sql_error *error) {
    TRY(sql_budget_check(arena->budget, text.len, error));
    uint8_t *room = arena_alloc(arena, text.len + 1);
    size_t len = 0, count = 0, padding = 0;
    uint32_t bits = 0;
    for (size_t i = 0; i < text.len && pace_step(arena_pace(arena), 1); i++) {
        uint8_t c = text.data[i];
        const char *digit = strchr(base64_digits, c);
        if (strchr(" \t\n\r", c) != NULL) continue;
        if (c == '=' && count % 4 < 2)
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                 "unexpected \"=\" while decoding base64 sequence");
        if (c != '=' && (digit == NULL || padding > 0))
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                 "invalid symbol \"%.*s\" found while decoding base64 sequence",
                                 (int)sql_utf8_offset(slice_from(text, i), 1),
                                 (const char *)text.data + i);
        padding += c == '=';
        bits = bits << 6 | (c == '=' ? 0 : (uint32_t)(digit - base64_digits));
        if (++count % 4 != 0) continue;
        for (size_t j = 0; j + padding < 3; j++)
            room[len++] = (uint8_t)(bits >> (16 - 8 * j));
        bits = 0;
    }
    *out = slice_of(room, len);
    if (count % 4 == 0) return STATUS_OK;
    enum status status =
        sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid base64 end sequence");
    sql_error_hint(error,
                   "Input data is missing padding, is truncated, or is otherwise corrupted.");
    return status;
}

static void put_escaped(struct slice bytes, struct buf *out) {
    for (size_t i = 0; i < bytes.len; i++) {
        uint8_t c = bytes.data[i];
        if (c == 0 || c >= 0x80)
            buf_printf(out, "\\%03o", c);
        else
            buf_printf(out, c == '\\' ? "\\\\" : "%c", c);
    }
}

static const struct encoding {
    const char *name; /* between blanks */
    void (*put)(struct slice bytes, struct buf *out);
    enum status (*read)(struct arena *arena, struct slice text, struct slice *out,
                        struct sql_error *error);
} encodings[] = {
    {" hex ", sql_put_hex, sql_read_hex},
    {" base64 ", put_base64, read_base64},
    {" escape ", put_escaped, sql_read_escaped},
};

static enum status find_encoding(struct slice name, const struct encoding **out,
                                 struct sql_error *error) {
    for (size_t i = 0; i < ARRAY_LEN(encodings); i++) {
        *out = &encodings[i];
        if (sql_is_among(name, encodings[i].name)) return STATUS_OK;
    }
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "unrecognized encoding: \"%.*s\"",
                         (int)name.len, (const char *)name.data);
}

SCALAR(encode) {
    enum { PORTION_BYTES = 57 << 10 }; /* whole lines of base64 */
    const struct encoding *encoding;
    struct buf text = BUF_INIT;
    enum status status = STATUS_OK;
    TRY(find_encoding(args[1].text, &encoding, error));
    for (struct slice rest = args[0].text; rest.len > 0 && status == STATUS_OK;) {
        struct slice part =
            slice_of(rest.data, rest.len < PORTION_BYTES ? rest.len : PORTION_BYTES);
        if (text.len > 0 && encoding->put == put_base64) buf_append_byte(&text, '\n');
        encoding->put(part, &text);
        rest = slice_from(rest, part.len);
        (void)pace_step(arena_pace(context->arena), part.len);
        status = sql_text_may_grow(context->arena, &text, error);
    }
    return sql_text_take(context, &text, status, out, error);
}

SCALAR(decode) {
    const struct encoding *encoding;
    TRY(find_encoding(args[1].text, &encoding, error));
    return encoding->read(context->arena, args[0].text, &out->text, error);
}

static enum status convert(struct sql_eval_context *context, enum sql_direction direction,
                           const struct sql_datum *args, struct sql_datum *out,
                           struct sql_error *error) {
    struct sql_converter *converter;
    struct buf converted = BUF_INIT;
    int encoding = sql_encoding_find(args[1].text);
    if (encoding < 0)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "invalid %s encoding name \"%.*s\"",
                             direction == SQL_TO_UTF8 ? "source" : "destination",
                             (int)args[1].text.len, (const char *)args[1].text.data);
    TRY(sql_converter_new(encoding, &converter, error));
    out->text = args[0].text;
    if (!converter) return STATUS_OK;
    enum status status =
        sql_budget_check(context->arena->budget, 3 * (uint64_t)out->text.len, error);
    if (status == STATUS_OK)
        status = sql_convert(converter, direction, out->text, &converted, error);
    sql_converter_free(converter);
    return sql_text_take(context, &converted, status, out, error);
}

SCALAR(convert_from) {
    TRY(convert(context, SQL_TO_UTF8, args, out, error));
    return sql_datum_parse(context->arena, NULL, SQL_TYPED(SQL_TEXT), out->text, out, error);
}

SCALAR(convert_to) { return convert(context, SQL_FROM_UTF8, args, out, error); }

/* ---- the table ------------------------------------------------------------------------------ */

#define T SQL_TEXT
#define I SQL_INT4
#define B SQL_BYTEA

static const struct sql_function functions[] = {
    SCALAR_ROW("||", B, concatenate, B, B),
    SCALAR_ROW("length", I, length, B),
    SCALAR_ROW("octet_length", I, length, B),
    SCALAR_ROW("octet_length", I, length, SQL_BPCHAR),
    SCALAR_ROW("bit_length", I, bit_length, B),
    SCALAR_ROW("substr", B, substring, B, I),
    SCALAR_ROW("substr", B, substring, B, I, I),
    SCALAR_ROW("substring", B, substring, B, I),
    SCALAR_ROW("substring", B, substring, B, I, I),
    SCALAR_ROW("overlay", B, overlay, B, B, I),
    SCALAR_ROW("overlay", B, overlay, B, B, I, I),
    SCALAR_ROW("bit_count", SQL_INT8, bit_count, B),
    SCALAR_ROW("position", I, position, B, B),
    SCALAR_ROW("btrim", B, trim, B, B),
    SCALAR_ROW("get_bit", I, get_bit, B, SQL_INT8),
    SCALAR_ROW("set_bit", B, set_bit, B, SQL_INT8, I),
    SCALAR_ROW("get_byte", I, get_byte, B, I),
    SCALAR_ROW("set_byte", B, set_byte, B, I, I),
    SCALAR_ROW("encode", T, encode, B, T),
    SCALAR_ROW("decode", B, decode, T, T),
    SCALAR_ROW("convert_from", T, convert_from, B, T),
    SCALAR_ROW("convert_to", B, convert_to, T, T),
    TYPED_ROW("pg_column_size", I, (SQL_ANY), .scalar = column_size, .volatility = SQL_STABLE),
    /* A bit string has a byte for each bit. */
    TYPED_ROW("length", I, (SQL_BIT), .scalar = length),
    TYPED_ROW("bit_length", I, (SQL_BIT), .scalar = length),
    TYPED_ROW("substring", SQL_BIT, (SQL_BIT, I), .scalar = substring),
    TYPED_ROW("substring", SQL_BIT, (SQL_BIT, I, I), .scalar = substring),
    TYPED_ROW("overlay", SQL_BIT, (SQL_BIT, SQL_BIT, I), .scalar = overlay_bits),
    TYPED_ROW("overlay", SQL_BIT, (SQL_BIT, SQL_BIT, I, I), .scalar = overlay_bits),
};

const struct sql_function_table sql_functions_bytes = {functions, ARRAY_LEN(functions)};
