/* sql_format.c - values as clients see them: the table of formats, numbers, booleans and texts.
 *
 * Input comes from outside: every byte is checked, and errors carry PostgreSQL's words. */
#include "sql_format.h"

#include <errno.h>
#include <math.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "expect.h"
#include "mem.h"
#include "scan.h"
#include "sql_enum.h"
#include "sql_json.h"
#include "sql_text.h"

/* ---- text out ------------------------------------------------------------------------------- */

static void put_integer(int64_t value, struct buf *out) {
    char text[24];
    char *at = text + sizeof text;
    uint64_t rest = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    do {
        *--at = (char)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    if (value < 0) *--at = '-';
    buf_append(out, at, (size_t)(text + sizeof text - at));
}

static void print_integer(const struct sql_datum *value, const struct sql_clock *clock,
                          struct buf *out) {
    (void)clock;
    put_integer(value->integer, out);
}

/* What tells REAL and DOUBLE PRECISION apart. */
struct precision {
    int digits;      /* that any value keeps: FLT_DIG, DBL_DIG */
    int bits;        /* of the significand */
    double smallest; /* below it there may be fewer */
};
static const struct precision single_precision = {6, 24, 1.2e-38},
                              double_precision = {15, 53, 2.3e-308};

static const struct precision *precision_of(enum sql_type type) {
    return type == SQL_FLOAT4 ? &single_precision : &double_precision;
}

/* Does "d.ddde-xx" lie exactly between two floats? It does if it is a power of two times an odd
 * integer that has one bit more than their significands. */
static bool is_midpoint(const char *text, int bits) {
    uint64_t odd = 0;
    long exponent = 1;
    for (; *text != 'e'; text++) {
        if (*text < '0' || *text > '9') continue;
        odd = odd * 10 + (uint64_t)(*text - '0');
        exponent--;
    }
    exponent += strtol(text + 1, NULL, 10);
    while (odd != 0 && odd % 2 == 0)
        odd /= 2;
    for (; exponent < 0 && odd % 5 == 0; exponent++)
        odd /= 5;
    for (; exponent > 0 && odd >> bits == 0; exponent--)
        odd *= 5;
    return exponent == 0 && odd >> bits == 1;
}

/* A midpoint reads back only because ties go to even, which PostgreSQL does not count on. */
static bool reads_back(const char *text, double value, const struct precision *precision) {
    double read = precision == &single_precision ? (double)strtof(text, NULL) : strtod(text, NULL);
    return read == value && !is_midpoint(text, precision->bits);
}

/* "d.ddde-xx", with as few significant digits as read back as `value`. */
static void shortest(double value, const struct precision *precision, char *out, size_t size) {
    int exponent, first = fabs(value) < precision->smallest ? 1 : precision->digits;
    bool is_power_of_two = frexp(fabs(value), &exponent) == 0.5;
    for (int digits = first; digits <= 17; digits++) {
        (void)snprintf(out, size, "%.*e", digits - 1, value);
        if (reads_back(out, value, precision)) return;
        /* Floats are twice as far apart above a power of two as below it, so the next decimal
         * up may read back although the nearest one does not. */
        char *last = strchr(out, 'e') - 1;
        if (!is_power_of_two || *last == '9') continue;
        ++*last;
        if (reads_back(out, value, precision)) return;
    }
}

/* PostgreSQL shows plain digits for exponents from -4 to below `digits`, scientific notation
 * beyond. */
static void print_float(const struct sql_datum *datum, const struct sql_clock *clock,
                        struct buf *out) {
    double value = datum->float8;
    if (isnan(value)) {
        buf_append_string(out, "NaN");
        return;
    }
    if (isinf(value)) {
        buf_append_string(out, value > 0 ? "Infinity" : "-Infinity");
        return;
    }
    const struct precision *precision = precision_of(datum->type);
    if (clock && clock->rounds_floats) {
        int significant = precision->digits + clock->extra_float_digits;
        buf_printf(out, "%.*g", significant > 1 ? significant : 1, value);
        return;
    }
    double plain = precision == &single_precision ? 1e6 : 1e15;
    if (fabs(value) < plain && value == floor(value) && (value != 0 || !signbit(value))) {
        put_integer((int64_t)value, out); /* the common case, and it costs a tenth */
        return;
    }
    char text[40];
    shortest(value, precision, text, sizeof text);
    char digits[24];
    size_t count = 0;
    const char *at = text;
    if (*at == '-') {
        buf_append_byte(out, '-');
        at++;
    }
    for (; *at != 'e'; at++) {
        if (*at != '.') digits[count++] = *at;
    }
    long exponent = strtol(at + 1, NULL, 10);
    while (count > 1 && digits[count - 1] == '0')
        count--;
    if (exponent < -4 || exponent >= precision->digits) {
        buf_append_byte(out, (uint8_t)digits[0]);
        if (count > 1) buf_append_byte(out, '.');
        buf_append(out, digits + 1, count - 1);
        buf_printf(out, "e%+03ld", exponent);
        return;
    }
    if (exponent < 0) buf_append_string(out, "0.");
    for (long i = exponent + 1; i < 0; i++)
        buf_append_byte(out, '0');
    for (long i = 0; i < (long)count || i <= exponent; i++) {
        if (i > 0 && i == exponent + 1) buf_append_byte(out, '.');
        buf_append_byte(out, (uint8_t)(i < (long)count ? digits[i] : '0'));
    }
}

static void print_bool(const struct sql_datum *value, const struct sql_clock *clock,
                       struct buf *out) {
    (void)clock;
    buf_append_byte(out, value->boolean ? 't' : 'f');
}

static void print_numeric(const struct sql_datum *value, const struct sql_clock *clock,
                          struct buf *out) {
    (void)clock;
    numeric_print(&value->numeric, out);
}

static void print_text(const struct sql_datum *value, const struct sql_clock *clock,
                       struct buf *out) {
    (void)clock;
    buf_append_slice(out, value->text);
}

/* ---- text in -------------------------------------------------------------------------------- */

int sql_shown_bytes(struct slice text) {
    return text.len < SQL_MESSAGE_MAX ? (int)text.len : SQL_MESSAGE_MAX;
}

enum status sql_syntax_error(enum sql_type type, struct slice text, struct sql_error *error) {
    return sql_error_set(
        error, SQLSTATE_INVALID_TEXT_REPRESENTATION, "invalid input syntax for type %s: \"%.*s\"",
        sql_type_info(type)->format_name, sql_shown_bytes(text), (const char *)text.data);
}

static enum status out_of_range(enum sql_type type, struct slice text, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                         "value \"%.*s\" is out of range for type %s", sql_shown_bytes(text),
                         (const char *)text.data, sql_type_info(type)->format_name);
}

static enum status parse_integer(const struct sql_input *input, struct slice text,
                                 struct sql_datum *out, struct sql_error *error) {
    enum sql_type type = input->type.type;
    struct slice rest = scan_trim(text);
    bool negative = rest.len > 0 && rest.data[0] == '-';
    if (rest.len > 0 && (rest.data[0] == '-' || rest.data[0] == '+')) rest = slice_from(rest, 1);
    if (rest.len == 0) return sql_syntax_error(type, text, error);
    int64_t value = 0; /* at or below zero, because that side reaches one further */
    bool overflow = false;
    for (size_t i = 0; i < rest.len; i++) {
        if (rest.data[i] < '0' || rest.data[i] > '9') return sql_syntax_error(type, text, error);
        overflow |= ckd_mul(&value, value, (int64_t)10);
        overflow |= ckd_sub(&value, value, (int64_t)(rest.data[i] - '0'));
    }
    if (!negative) overflow |= ckd_sub(&value, (int64_t)0, value);
    if (type == SQL_OID && value < 0 && value >= INT32_MIN) value = (uint32_t)value; /* wraps */
    out->integer = value;
    overflow |= !sql_type_holds(type, value);
    return overflow ? out_of_range(type, text, error) : STATUS_OK;
}

static enum status parse_float(const struct sql_input *input, struct slice text,
                               struct sql_datum *out, struct sql_error *error) {
    struct slice body = scan_trim(text);
    const char *string = arena_string(input->arena, body);
    char *end;
    errno = 0;
    bool single = input->type.type == SQL_FLOAT4;
    out->float8 = single ? (double)strtof(string, &end) : strtod(string, &end);
    if (body.len == 0 || end != string + body.len)
        return sql_syntax_error(input->type.type, text, error);
    if (errno == ERANGE && (out->float8 == 0 || isinf(out->float8))) {
        return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                             "\"%.*s\" is out of range for type %s", sql_shown_bytes(body), string,
                             sql_type_info(input->type.type)->format_name);
    }
    return STATUS_OK;
}

/* A beginning of `word`, at least `least` characters. */
static bool abbreviates(struct slice text, const char *word, size_t least) {
    if (text.len < least || text.len > strlen(word)) return false;
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        if (c >= 'A' && c <= 'Z') c = (uint8_t)(c | 0x20);
        if (c != (uint8_t)word[i]) return false;
    }
    return true;
}

static enum status parse_bool(const struct sql_input *input, struct slice text,
                              struct sql_datum *out, struct sql_error *error) {
    struct slice word = scan_trim(text);
    out->boolean = abbreviates(word, "true", 1) || abbreviates(word, "yes", 1) ||
                   abbreviates(word, "on", 2) || abbreviates(word, "1", 1);
    bool no = abbreviates(word, "false", 1) || abbreviates(word, "no", 1) ||
              abbreviates(word, "off", 2) || abbreviates(word, "0", 1);
    return out->boolean || no ? STATUS_OK : sql_syntax_error(input->type.type, text, error);
}

static enum status parse_numeric(const struct sql_input *input, struct slice text,
                                 struct sql_datum *out, struct sql_error *error) {
    switch (numeric_parse(input->arena, text, &out->numeric)) {
    case STATUS_OK:
        return STATUS_OK;
    case STATUS_TOO_LARGE:
        return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                             "value overflows numeric format");
    default:
        return sql_syntax_error(SQL_NUMERIC, text, error);
    }
}

/* Length of the character at the start of `text`, 0 if it is malformed (RFC 3629, section 4). */
static size_t character_length(struct slice text) {
    uint8_t lead = text.data[0];
    if (lead < 0x80) return lead != 0;
    size_t len = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2;
    if (lead < 0xC2 || lead > 0xF4 || text.len < len) return 0;
    uint8_t low = lead == 0xE0 ? 0xA0 : lead == 0xF0 ? 0x90 : 0x80;
    uint8_t high = lead == 0xED ? 0x9F : lead == 0xF4 ? 0x8F : 0xBF;
    if (text.data[1] < low || text.data[1] > high) return 0;
    for (size_t i = 2; i < len; i++) {
        if ((text.data[i] & 0xC0) != 0x80) return 0;
    }
    return len;
}

/* Most text is: then it needs no closer look. A borrow out of a byte that is 0, or from 0x80 on,
 * leaves its highest bit set. */
static bool is_plain_word(const uint8_t *bytes) {
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    return (((word - ones) | word) & (ones << 7)) == 0;
}

/* The part from the first malformed character on; empty if there is none. */
static struct slice find_malformed(struct slice text) {
    while (text.len > 0) {
        size_t len = text.len >= 8 && is_plain_word(text.data) ? 8 : character_length(text);
        if (len == 0) break;
        text = slice_from(text, len);
    }
    return text;
}

bool sql_text_valid(struct slice text) { return find_malformed(text).len == 0; }

static enum status check_text(struct pace *pace, struct slice text, struct sql_error *error) {
    enum { PORTION_BYTES = 1 << 20, CHARACTER_BYTES_MAX = 4 };
    while (text.len > PORTION_BYTES) {
        size_t left = find_malformed(slice_of(text.data, PORTION_BYTES)).len;
        text = slice_from(text, PORTION_BYTES - left);
        if (left >= CHARACTER_BYTES_MAX) break; /* not just cut off by the end of the portion */
        pace_give_way(pace, PORTION_BYTES);
    }
    struct slice bad = find_malformed(text);
    if (bad.len == 0) return STATUS_OK;
    size_t len = bad.data[0] >= 0xF0 ? 4 : bad.data[0] >= 0xE0 ? 3 : bad.data[0] >= 0xC0 ? 2 : 1;
    char hex[24] = "";
    for (size_t i = 0; i < len && i < bad.len; i++) {
        (void)snprintf(hex + 5 * i, sizeof hex - 5 * i, " 0x%02x", bad.data[i]);
    }
    return sql_error_set(error, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                         "invalid byte sequence for encoding \"UTF8\":%s", hex);
}

static enum status parse_text(const struct sql_input *input, struct slice text,
                              struct sql_datum *out, struct sql_error *error) {
    (void)error;
    out->text = sql_text_fit(input->type.type, text);
    return STATUS_OK;
}

/* ---- binary --------------------------------------------------------------------------------- */

void sql_send_integer(const struct sql_datum *value, struct buf *out) {
    int16_t len = sql_type_info(value->type)->length_bytes;
    if (len == 2)
        put_u16be(out, (uint16_t)value->integer);
    else if (len == 4)
        put_u32be(out, (uint32_t)value->integer);
    else
        put_u64be(out, (uint64_t)value->integer);
}

enum status sql_binary_error(enum sql_type type, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                         "incorrect binary data format for type %s",
                         sql_type_info(type)->format_name);
}

enum status sql_recv_integer(const struct sql_input *input, struct slice bytes,
                             struct sql_datum *out, struct sql_error *error) {
    size_t len = (size_t)sql_type_info(input->type.type)->length_bytes;
    if (bytes.len != len) return sql_binary_error(input->type.type, error);
    uint64_t bits = (bytes.data[0] & 0x80) != 0 ? UINT64_MAX : 0; /* the sign */
    for (size_t i = 0; i < len; i++)
        bits = bits << 8 | bytes.data[i];
    out->integer = (int64_t)bits;
    if (!sql_type_holds(input->type.type, out->integer)) out->integer &= UINT32_MAX; /* an OID */
    return STATUS_OK;
}

static void send_float(const struct sql_datum *value, struct buf *out) {
    uint64_t bits;
    if (value->type == SQL_FLOAT4) {
        float single = (float)value->float8;
        uint32_t half;
        memcpy(&half, &single, sizeof half);
        put_u32be(out, half);
        return;
    }
    memcpy(&bits, &value->float8, sizeof bits);
    put_u64be(out, bits);
}

static enum status recv_float(const struct sql_input *input, struct slice bytes,
                              struct sql_datum *out, struct sql_error *error) {
    struct reader reader = reader_of(bytes);
    if (input->type.type == SQL_FLOAT4) {
        uint32_t half = get_u32be(&reader);
        float single;
        memcpy(&single, &half, sizeof single);
        out->float8 = (double)single;
    } else {
        uint64_t bits = get_u64be(&reader);
        memcpy(&out->float8, &bits, sizeof bits);
    }
    return reader_done(&reader) ? STATUS_OK : sql_binary_error(input->type.type, error);
}

static void send_bool(const struct sql_datum *value, struct buf *out) {
    put_u8(out, value->boolean);
}

static enum status recv_bool(const struct sql_input *input, struct slice bytes,
                             struct sql_datum *out, struct sql_error *error) {
    if (bytes.len != 1) return sql_binary_error(input->type.type, error);
    out->boolean = bytes.data[0] != 0;
    return STATUS_OK;
}

static void send_numeric(const struct sql_datum *value, struct buf *out) {
    numeric_send(&value->numeric, out);
}

static enum status recv_numeric(const struct sql_input *input, struct slice bytes,
                                struct sql_datum *out, struct sql_error *error) {
    bool valid = numeric_recv(input->arena, bytes, &out->numeric) == STATUS_OK;
    return valid ? STATUS_OK : sql_binary_error(input->type.type, error);
}

static void send_text(const struct sql_datum *value, struct buf *out) {
    if (value->type == SQL_CHAR && value->text.len == 0) buf_append_byte(out, 0);
    buf_append_slice(out, value->text);
}

static enum status recv_text(const struct sql_input *input, struct slice bytes,
                             struct sql_datum *out, struct sql_error *error) {
    if (input->type.type == SQL_CHAR && bytes.len == 1 && bytes.data[0] == 0) bytes.len = 0;
    TRY(check_text(arena_pace(input->arena), bytes, error));
    return parse_text(input, bytes, out, error);
}

static void send_enum(const struct sql_datum *value, struct buf *out) {
    buf_append_slice(out, sql_enum_label(value->text));
}

static void print_enum(const struct sql_datum *value, const struct sql_clock *clock,
                       struct buf *out) {
    (void)clock;
    send_enum(value, out);
}

/* Input needs the type's definition: see sql_enum_input_type. */
static enum status refuse_enum(const struct sql_input *input, struct slice text,
                               struct sql_datum *out, struct sql_error *error) {
    (void)input;
    (void)text;
    (void)out;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED, "enum input is not supported here");
}

/* ---- the table ------------------------------------------------------------------------------ */

static struct slice sorted_padded(const struct sql_datum *value, struct buf *scratch) {
    (void)scratch;
    return sql_text_without_blanks(value->text);
}

static struct slice sorted_json(const struct sql_datum *value, struct buf *scratch) {
    json_put_sorted(value->text, scratch);
    return buf_slice(scratch);
}

const struct sql_format sql_format_integer = {print_integer, parse_integer, sql_send_integer,
                                              sql_recv_integer, NULL};
const struct sql_format sql_format_text = {print_text, parse_text, send_text, recv_text, NULL};
const struct sql_format sql_format_padded = {print_text, parse_text, send_text, recv_text,
                                             sorted_padded};
const struct sql_format sql_format_vector = {sql_vector_print, sql_vector_parse, sql_array_send,
                                             sql_array_recv, sql_array_sorted};
const struct sql_format sql_format_date = {sql_date_print, sql_date_parse, sql_send_integer,
                                           sql_date_recv, NULL};
const struct sql_format sql_format_bool = {print_bool, parse_bool, send_bool, recv_bool, NULL};
const struct sql_format sql_format_float = {print_float, parse_float, send_float, recv_float, NULL};
const struct sql_format sql_format_numeric = {print_numeric, parse_numeric, send_numeric,
                                              recv_numeric, NULL};
const struct sql_format sql_format_interval = {sql_interval_print, sql_interval_parse,
                                               sql_interval_send, sql_interval_recv, NULL};
const struct sql_format sql_format_bytea = {sql_bytea_print, sql_bytea_parse, sql_bytes_send,
                                            sql_bytes_recv, NULL};
const struct sql_format sql_format_uuid = {sql_uuid_print, sql_uuid_parse, sql_bytes_send,
                                           sql_bytes_recv, NULL};
const struct sql_format sql_format_json = {print_text, sql_json_read, sql_json_send, sql_json_recv,
                                           NULL};
const struct sql_format sql_format_jsonb = {print_text, sql_json_read, sql_json_send, sql_json_recv,
                                            sorted_json};

#define FORMAT(type, storage, format, ...) &sql_format_##format,
static const struct sql_format *const formats[] = {SQL_TYPES(FORMAT)};

static const struct sql_format *format_of(enum sql_type type) {
    static const struct sql_format array = {sql_array_print, sql_array_parse, sql_array_send,
                                            sql_array_recv, sql_array_sorted};
    static const struct sql_format enumeration = {print_enum, refuse_enum, send_enum, refuse_enum,
                                                  NULL};
    if (type < SQL_SCALAR_COUNT) return formats[type];
    return sql_type_is_enum(type) ? &enumeration : &array;
}

sql_sorted_bytes *sql_type_sorted_bytes(enum sql_type type) {
    return sql_type_is_pseudo(type) ? NULL : format_of(type)->sorted;
}

void sql_datum_print(const struct sql_datum *datum, const struct sql_clock *clock,
                     struct buf *out) {
    if (!EXPECTED(!datum->is_null)) return;
    format_of(datum->type)->print(datum, clock, out);
}

void sql_datum_send(const struct sql_datum *datum, struct buf *out) {
    if (!EXPECTED(!datum->is_null)) return;
    format_of(datum->type)->send(datum, out);
}

enum status sql_datum_parse(struct arena *arena, const struct sql_clock *clock,
                            struct sql_typed type, struct slice text, struct sql_datum *out,
                            struct sql_error *error) {
    struct sql_input input = {arena, clock, type};
    *out = (struct sql_datum){.type = type.type};
    TRY(check_text(arena != NULL ? arena_pace(arena) : NULL, text, error));
    TRY(format_of(type.type)->parse(&input, text, out, error));
    return sql_datum_apply_typmod(arena, type.typmod, false, out, error);
}

enum status sql_datum_recv(struct arena *arena, struct sql_typed type, struct slice bytes,
                           struct sql_datum *out, struct sql_error *error) {
    struct sql_input input = {arena, NULL, type};
    *out = (struct sql_datum){.type = type.type};
    TRY(format_of(type.type)->recv(&input, bytes, out, error));
    return sql_datum_apply_typmod(arena, type.typmod, false, out, error);
}

static bool is_whole_number(struct slice text) {
    for (size_t i = 0; i < text.len; i++) {
        bool sign = i == 0 && text.data[i] == '-';
        if (!sign && (text.data[i] < '0' || text.data[i] > '9')) return false;
    }
    return true;
}

enum status sql_datum_parse_number(struct arena *arena, struct slice text, struct sql_datum *out,
                                   struct sql_error *error) {
    static const enum sql_type integers[] = {SQL_INT4, SQL_INT8};
    for (size_t i = 0; is_whole_number(text) && i < ARRAY_LEN(integers); i++) {
        struct sql_error too_large;
        if (sql_datum_parse(arena, NULL, SQL_TYPED(integers[i]), text, out, &too_large) ==
            STATUS_OK)
            return STATUS_OK;
    }
    return sql_datum_parse(arena, NULL, SQL_TYPED(SQL_NUMERIC), text, out, error);
}
