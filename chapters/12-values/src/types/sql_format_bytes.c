/* sql_format_bytes.c - formats of what is held as bytes and is no text: bytea, uuid, json,
 * jsonb. */
#include "mem.h"
#include "scan.h"
#include "sql_format.h"
#include "sql_json.h"
#include "sql_text.h"

/* ---- digits --------------------------------------------------------------------------------- */

void sql_put_hex(struct slice bytes, struct buf *out) {
    static const char digits[] = "0123456789abcdef";
    uint8_t *to = buf_extend(out, 2 * bytes.len);
    for (size_t i = 0; i < bytes.len; i++) {
        *to++ = (uint8_t)digits[bytes.data[i] >> 4];
        *to++ = (uint8_t)digits[bytes.data[i] & 15];
    }
}

enum status sql_read_hex(struct arena *arena, struct slice text, struct slice *out,
                         struct sql_error *error) {
    TRY(sql_budget_check(arena->budget, text.len / 2, error));
    uint8_t *room = arena_zalloc(arena, text.len / 2 + 1);
    size_t digits = 0;
    for (size_t i = 0; i < text.len && pace_step(arena_pace(arena), 1); i++) {
        if (strchr(" \n\t\r", text.data[i]) != NULL) {
            if (digits % 2 == 0) continue;
            break; /* not between the digits of a byte */
        }
        int value = hex_value(text.data[i]);
        if (value < 0)
            return sql_error_set(
                error, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid hexadecimal digit: \"%.*s\"",
                (int)sql_utf8_offset(slice_from(text, i), 1), (const char *)text.data + i);
        room[digits / 2] = (uint8_t)(room[digits / 2] << 4 | value);
        digits++;
    }
    TRY(sql_pace_check(arena_pace(arena), error));
    if (digits % 2 != 0)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "invalid hexadecimal data: odd number of digits");
    *out = slice_of(room, digits / 2);
    return STATUS_OK;
}

/* ---- bytea ---------------------------------------------------------------------------------- */

static bool is_octal(struct slice text, size_t at) {
    return text.len - at >= 3 && text.data[at] >= '0' && text.data[at] <= '3' &&
           (text.data[at + 1] & 0xF8) == '0' && (text.data[at + 2] & 0xF8) == '0';
}

enum status sql_read_escaped(struct arena *arena, struct slice text, struct slice *out,
                             struct sql_error *error) {
    TRY(sql_budget_check(arena->budget, text.len, error));
    uint8_t *room = arena_alloc(arena, text.len + 1);
    size_t len = 0;
    for (size_t i = 0; i < text.len && pace_step(arena_pace(arena), 1); i++) {
        uint8_t c = text.data[i];
        if (c == '\\' && is_octal(text, i + 1)) {
            c = (uint8_t)((text.data[i + 1] & 3) << 6 | (text.data[i + 2] & 7) << 3 |
                          (text.data[i + 3] & 7));
            i += 3;
        } else if (c == '\\' && (++i == text.len || text.data[i] != '\\')) {
            return sql_error_set(error, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                                 "invalid input syntax for type bytea");
        }
        room[len++] = c;
    }
    *out = slice_of(room, len);
    return STATUS_OK;
}

static void put_escaped(struct slice bytes, struct buf *out) {
    for (size_t i = 0; i < bytes.len; i++) {
        uint8_t c = bytes.data[i];
        if (c >= ' ' && c <= '~') {
            if (c == '\\') buf_append_byte(out, c);
            buf_append_byte(out, c);
        } else {
            uint8_t octal[] = {'\\', '0' + (c >> 6), '0' + (c >> 3 & 7), '0' + (c & 7)};
            buf_append(out, octal, sizeof octal);
        }
    }
}

void sql_bytea_print(const struct sql_datum *value, const struct sql_clock *clock,
                     struct buf *out) {
    if (clock && clock->escapes_bytea) {
        put_escaped(value->text, out);
        return;
    }
    buf_append_string(out, "\\x");
    sql_put_hex(value->text, out);
}

enum status sql_bytea_parse(const struct sql_input *input, struct slice text, struct sql_datum *out,
                            struct sql_error *error) {
    if (slice_has_prefix(text, SLICE_LITERAL("\\x")))
        return sql_read_hex(input->arena, slice_from(text, 2), &out->text, error);
    return sql_read_escaped(input->arena, text, &out->text, error);
}

void sql_bytes_send(const struct sql_datum *value, struct buf *out) {
    buf_append_slice(out, value->text);
}

enum status sql_bytes_recv(const struct sql_input *input, struct slice bytes, struct sql_datum *out,
                           struct sql_error *error) {
    int16_t len = sql_type_info(input->type.type)->length_bytes;
    out->text = bytes;
    return len < 0 || (size_t)len == bytes.len ? STATUS_OK
                                               : sql_binary_error(input->type.type, error);
}

/* ---- uuid ----------------------------------------------------------------------------------- */

enum { UUID_BYTES = 16 };

void sql_uuid_print(const struct sql_datum *value, const struct sql_clock *clock, struct buf *out) {
    static const uint8_t parts[] = {4, 2, 2, 2, 6};
    const uint8_t *at = value->text.data;
    (void)clock;
    for (size_t i = 0; i < sizeof parts && value->text.len == UUID_BYTES; i++) {
        if (i > 0) buf_append_byte(out, '-');
        sql_put_hex(slice_of(at, parts[i]), out);
        at += parts[i];
    }
}

/* With hyphens behind any group of four digits, or without; perhaps in braces. */
enum status sql_uuid_parse(const struct sql_input *input, struct slice text, struct sql_datum *out,
                           struct sql_error *error) {
    uint8_t *bytes = arena_zalloc(input->arena, UUID_BYTES);
    bool braces = text.len > 0 && text.data[0] == '{';
    size_t at = braces;
    for (size_t digit = 0; digit < 2 * UUID_BYTES; digit++) {
        if (digit > 0 && digit % 4 == 0 && at < text.len && text.data[at] == '-') at++;
        int value = at < text.len ? hex_value(text.data[at++]) : -1;
        if (value < 0) return sql_syntax_error(SQL_UUID, text, error);
        bytes[digit / 2] = (uint8_t)(bytes[digit / 2] << 4 | value);
    }
    if (braces && (at == text.len || text.data[at++] != '}'))
        return sql_syntax_error(SQL_UUID, text, error);
    out->text = slice_of(bytes, UUID_BYTES);
    return at == text.len ? STATUS_OK : sql_syntax_error(SQL_UUID, text, error);
}

/* ---- json ----------------------------------------------------------------------------------- */

enum status sql_json_read(const struct sql_input *input, struct slice text, struct sql_datum *out,
                          struct sql_error *error) {
    struct buf canonical = BUF_INIT;
    out->text = text;
    if (input->type.type == SQL_JSON) return json_check(input->arena, text, error);
    enum status status = json_put_canonical(input->arena, text, &canonical, error);
    if (status == STATUS_OK) out->text = arena_dup_slice(input->arena, buf_slice(&canonical));
    buf_deinit(&canonical);
    return status;
}

/* The binary format of jsonb and jsonpath is a version and the text. */
enum { JSONB_VERSION = 1 };

void sql_json_send(const struct sql_datum *value, struct buf *out) {
    if (value->type != SQL_JSON) buf_append_byte(out, JSONB_VERSION);
    buf_append_slice(out, value->text);
}

enum status sql_json_recv(const struct sql_input *input, struct slice bytes, struct sql_datum *out,
                          struct sql_error *error) {
    if (input->type.type != SQL_JSON) {
        if (bytes.len == 0 || bytes.data[0] != JSONB_VERSION)
            return sql_error_set(
                error, SQLSTATE_INVALID_BINARY_REPRESENTATION, "unsupported %s version number %d",
                sql_type_info(input->type.type)->name, bytes.len > 0 ? bytes.data[0] : 0);
        bytes = slice_from(bytes, 1);
    }
    return sql_datum_parse(input->arena, NULL, SQL_TYPED(input->type.type), bytes, out, error);
}
