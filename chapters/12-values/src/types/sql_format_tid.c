/* sql_format_tid.c - tid, the type of ctid: the bytes that identify a row, written as "(0a1b...)".
 *
 * PostgreSQL's tid is a page and a slot, "(0,1)". Rows have neither here, so that form is refused
 * in text, and so are its six bytes in binary. */
#include "scan.h"
#include "sql_format.h"
#include "sql_text.h"

enum { PAGE_AND_SLOT_BYTES = 6 };

static enum status refuse_page_and_slot(struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "a tid with a page and a slot is not supported");
    sql_error_hint(error, "Use a value that a query has returned for ctid.");
    return STATUS_UNSUPPORTED;
}

static void print_tid(const struct sql_datum *value, const struct sql_clock *clock,
                      struct buf *out) {
    (void)clock;
    buf_append_byte(out, '(');
    sql_put_hex(value->text, out);
    buf_append_byte(out, ')');
}

static enum status parse_tid(const struct sql_input *input, struct slice text,
                             struct sql_datum *out, struct sql_error *error) {
    struct slice rest = text;
    if (!scan_take(&rest, '(')) return sql_syntax_error(SQL_TID, text, error);
    if (memchr(text.data, ',', text.len)) return refuse_page_and_slot(error);
    uint8_t *bytes = arena_alloc(input->arena, text.len / 2 + 1);
    size_t count = 0;
    for (; rest.len > 2 && is_hex(rest.data[0]) && is_hex(rest.data[1]); rest = slice_from(rest, 2))
        bytes[count++] = (uint8_t)(hex_value(rest.data[0]) << 4 | hex_value(rest.data[1]));
    if (count <= PAGE_AND_SLOT_BYTES || !scan_take(&rest, ')') || rest.len > 0)
        return sql_syntax_error(SQL_TID, text, error);
    out->text = slice_of(bytes, count);
    return STATUS_OK;
}

static enum status recv_tid(const struct sql_input *input, struct slice bytes,
                            struct sql_datum *out, struct sql_error *error) {
    if (bytes.len <= PAGE_AND_SLOT_BYTES) return refuse_page_and_slot(error);
    return sql_bytes_recv(input, bytes, out, error);
}

const struct sql_format sql_format_tid = {print_tid, parse_tid, sql_bytes_send, recv_tid, NULL};
