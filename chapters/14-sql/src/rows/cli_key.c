/* cli_key.c - see the header. */
#include "cli_key.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "row_codec.h"
#include "sql_lexer.h"

/* ---- to text -------------------------------------------------------------------------------- */

static void print_rest(struct slice rest, struct buf *out) {
    buf_append_string(out, "/x'");
    for (size_t i = 0; i < rest.len; i++)
        buf_printf(out, "%02x", rest.data[i]);
    buf_append_byte(out, '\'');
}

static bool is_readable(struct slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] < ' ' || text.data[i] == 0x7f) return false;
    struct sql_error ignored;
    return sql_text_check(text, &ignored) == STATUS_OK;
}

static void print_text(struct slice text, struct buf *out) {
    buf_append_string(out, "/'");
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '\'') buf_append_byte(out, '\'');
        buf_append_byte(out, text.data[i]);
    }
    buf_append_byte(out, '\'');
}

/* False if the column is neither. */
static bool print_column(struct reader *reader, struct arena *arena, struct buf *out) {
    struct reader as_text = *reader, as_integer = *reader;
    struct sql_datum text = row_key_get(&as_text, SQL_TEXT, arena);
    if (reader_ok(&as_text) && !text.is_null && is_readable(text.text)) {
        print_text(text.text, out);
        *reader = as_text;
        return true;
    }
    struct sql_datum integer = row_key_get(&as_integer, SQL_INT8, arena);
    if (!reader_ok(&as_integer)) return false;
    if (integer.is_null)
        buf_append_string(out, "/NULL");
    else
        buf_printf(out, "/%" PRId64, integer.integer);
    *reader = as_integer;
    return true;
}

void cli_key_print(struct slice key, struct buf *out) {
    struct reader reader = reader_of(key);
    uint64_t table = get_ordered_u64(&reader);
    if (!reader_ok(&reader)) {
        print_rest(key, out);
        return;
    }
    buf_printf(out, "/%" PRIu64, table);
    if (reader.len == 0) return;
    struct reader columns = reader;
    uint32_t index = get_u32be(&columns);
    if (reader_ok(&columns)) {
        if (index >= ROW_FIRST_SHARD_ID)
            buf_printf(out, "/shard%" PRIu32, index - ROW_FIRST_SHARD_ID);
        else
            buf_printf(out, "/%" PRIu32, index);
        struct arena arena;
        arena_init(&arena, 0);
        reader = columns;
        bool spread = reader.len > 0 && row_is_shard_marker(reader.data[0]);
        if (spread) buf_printf(out, "/shard%d", get_u8(&reader) - ROW_FIRST_SHARD_MARKER);
        while (!spread && reader.len > 0 && print_column(&reader, &arena, out))
            continue;
        arena_deinit(&arena);
    }
    if (reader.len > 0) print_rest(slice_of(reader.data, reader.len), out);
}

void cli_key_print_without_values(struct slice key, struct buf *out) {
    constexpr size_t prefix_bytes = sizeof(uint64_t) + sizeof(uint32_t); /* table | index */
    bool has_values = key.len > prefix_bytes;
    cli_key_print(has_values ? slice_of(key.data, prefix_bytes) : key, out);
    if (has_values) buf_append_string(out, "/\u2026");
}

/* ---- from text ------------------------------------------------------------------------------ */

static enum status malformed(const char *at, struct error *error) {
    return error_set(
        error, STATUS_INVALID,
        "cannot read \"%.40s\": a key is /TABLE/INDEX/VALUE, say /104/1/42 or \"/104/1/'text'\" "
        "(with both kinds of quotes). TABLE is the table's relfilenode in pg_class",
        at);
}

static bool parse_number(const char **at, uint64_t max, uint64_t *out) {
    char *end;
    if (**at < '0' || **at > '9') return false;
    errno = 0;
    *out = strtoull(*at, &end, 10);
    *at = end;
    return errno == 0 && *out <= max && (*end == '/' || *end == '\0');
}

static bool parse_text(const char **at, struct buf *out) {
    struct buf text = BUF_INIT;
    const char *in = *at + 1;
    for (; *in != '\0' && (*in != '\'' || in[1] == '\''); in++) {
        if (*in == '\'') in++;
        buf_append_byte(&text, (uint8_t)*in);
    }
    bool ends = *in == '\'';
    struct sql_datum datum = {.type = SQL_TEXT, .text = buf_slice(&text)};
    if (ends) row_key_put(out, &datum);
    buf_deinit(&text);
    *at = in + ends;
    return ends;
}

static int digit(char c) {
    static const char digits[] = "0123456789abcdef";
    const char *found = c != '\0' ? strchr(digits, c) : NULL;
    return found != NULL ? (int)(found - digits) : -1;
}

static bool parse_rest(const char **at, struct buf *out) {
    const char *in = *at + 2;
    for (; digit(in[0]) >= 0 && digit(in[1]) >= 0; in += 2)
        buf_append_byte(out, (uint8_t)(digit(in[0]) << 4 | digit(in[1])));
    *at = in + 1;
    return in[0] == '\'' && in[1] == '\0';
}

static bool parse_column(const char **at, struct buf *out) {
    if (**at == '\'') return parse_text(at, out);
    if (strncmp(*at, "x'", 2) == 0) return parse_rest(at, out);
    char *end;
    errno = 0;
    struct sql_datum datum = {.type = SQL_INT8, .integer = strtoll(*at, &end, 10)};
    if (end == *at || errno != 0) return false;
    row_key_put(out, &datum);
    *at = end;
    return true;
}

enum status cli_key_parse(const char *text, struct buf *out, struct error *error) {
    const char *at = text;
    uint64_t number;
    if (*at++ != '/' || !parse_number(&at, UINT64_MAX, &number)) return malformed(text, error);
    put_ordered_u64(out, number);
    if (*at == '\0') return STATUS_OK;
    const char *part = ++at;
    uint32_t first = strncmp(at, "shard", strlen("shard")) == 0 ? ROW_FIRST_SHARD_ID : 0;
    if (first != 0) at += strlen("shard");
    if (!parse_number(&at, UINT32_MAX - first, &number)) return malformed(part, error);
    put_u32be(out, first + (uint32_t)number);
    if (strncmp(at, "/shard", strlen("/shard")) == 0) {
        part = at + 1;
        at += strlen("/shard");
        if (!parse_number(&at, ROW_SHARD_MARKERS - 1, &number)) return malformed(part, error);
        put_u8(out, (uint8_t)(ROW_FIRST_SHARD_MARKER + number));
    }
    while (*at == '/') {
        part = ++at;
        if (!parse_column(&at, out)) return malformed(part, error);
    }
    return *at == '\0' ? STATUS_OK : malformed(at, error);
}
