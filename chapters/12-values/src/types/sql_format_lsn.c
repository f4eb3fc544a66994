/* sql_format_lsn.c - pg_lsn, a position in PostgreSQL's WAL: 64 bits, written as "16/B374D848".
 *
 * Cairn has no such log. The type exists because monitoring tools use it in their queries. */
#include "codec.h"
#include "scan.h"
#include "sql_format.h"

enum { LSN_BYTES = 8, HALF_DIGITS = 8 };

static void print_lsn(const struct sql_datum *value, const struct sql_clock *clock,
                      struct buf *out) {
    (void)clock;
    struct reader reader = reader_of(value->text);
    uint32_t high = get_u32be(&reader), low = get_u32be(&reader);
    buf_printf(out, "%X/%X", high, low);
}

/* Reads one to eight hexadecimal digits into four bytes, most significant first. */
static bool take_half(struct slice *rest, uint8_t *out) {
    uint32_t value = 0;
    size_t digits = 0;
    for (; digits < HALF_DIGITS && is_hex(scan_peek(*rest)); digits++) {
        value = value << 4 | (uint32_t)hex_value(scan_peek(*rest));
        *rest = slice_from(*rest, 1);
    }
    for (size_t i = 0; i < sizeof value; i++)
        out[i] = (uint8_t)(value >> (24 - 8 * i));
    return digits > 0;
}

static enum status parse_lsn(const struct sql_input *input, struct slice text,
                             struct sql_datum *out, struct sql_error *error) {
    uint8_t *bytes = arena_alloc(input->arena, LSN_BYTES);
    struct slice rest = text;
    if (!take_half(&rest, bytes) || !scan_take(&rest, '/') ||
        !take_half(&rest, bytes + LSN_BYTES / 2) || rest.len > 0)
        return sql_syntax_error(SQL_LSN, text, error);
    out->text = slice_of(bytes, LSN_BYTES);
    return STATUS_OK;
}

const struct sql_format sql_format_lsn = {print_lsn, parse_lsn, sql_bytes_send, sql_bytes_recv,
                                          NULL};
