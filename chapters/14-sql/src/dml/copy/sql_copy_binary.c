/* sql_copy_binary.c - COPY's binary format; and what all formats share. */
#include "codec.h"
#include "mem.h"
#include "sql_copy_format.h"

static const struct slice signature = {(const uint8_t *)"PGCOPY\n\377\r\n\0", 11};

/* ---- writing --------------------------------------------------------------------------------- */

void sql_copy_put_begin(const struct sql_copy_format *format, struct buf *out) {
    if (format->kind != SQL_COPY_BINARY) {
        if (format->header != SQL_COPY_NO_HEADER) sql_copy_put_names(format, out);
        return;
    }
    buf_append_slice(out, signature);
    put_u32be(out, 0); /* flags */
    put_u32be(out, 0); /* bytes of what older readers may pass over */
}

void sql_copy_put_row(const struct sql_copy_format *format, const struct sql_batch *batch,
                      uint32_t row, const struct sql_clock *clock, struct buf *out) {
    if (format->kind != SQL_COPY_BINARY) {
        sql_copy_put_texts(format, batch, row, clock, out);
        return;
    }
    put_u16be(out, (uint16_t)format->column_count);
    for (uint32_t c = 0; c < format->column_count; c++) {
        struct sql_datum value = sql_column_get(&batch->columns[c], row);
        size_t at = out->len;
        put_u32be(out, UINT32_MAX); /* NULL */
        if (value.is_null) continue;
        sql_datum_send_at(clock ? clock->pace : NULL, &value, out);
        store_u32be(out->data + at, (uint32_t)(out->len - at - 4));
    }
}

void sql_copy_put_end(const struct sql_copy_format *format, struct buf *out) {
    if (format->kind == SQL_COPY_BINARY) put_u16be(out, UINT16_MAX);
}

/* ---- reading --------------------------------------------------------------------------------- */

void sql_copy_reader_init(struct sql_copy_reader *reader, const struct sql_copy_format *format) {
    *reader = (struct sql_copy_reader){.format = format};
}

void sql_copy_reader_deinit(struct sql_copy_reader *reader) { buf_deinit(&reader->input); }

void sql_copy_feed(struct sql_copy_reader *reader, struct slice data) {
    size_t left = reader->input.len - reader->at;
    if (reader->at > 0) memmove(reader->input.data, reader->input.data + reader->at, left);
    reader->input.len = left;
    reader->looked -= reader->at;
    reader->at = 0;
    buf_append_slice(&reader->input, data);
    reader->complete = data.len == 0;
}

static enum status malformed(struct sql_error *error, const char *what) {
    return sql_error_set(error, "22P04", "%s", what);
}

/* WOULD_BLOCK, or the error if there will be no more. */
static enum status too_short(const struct sql_copy_reader *reader, struct sql_error *error) {
    return reader->complete ? malformed(error, "unexpected EOF in COPY data") : STATUS_WOULD_BLOCK;
}

static struct slice take(struct reader *input, size_t len) {
    struct slice bytes = slice_of(input->data, len);
    input->failed |= len > input->len;
    if (input->failed) return SLICE_EMPTY;
    input->data += len;
    input->len -= len;
    return bytes;
}

static enum status read_begin(struct sql_copy_reader *reader, struct sql_error *error) {
    struct reader input = reader_of(slice_from(buf_slice(&reader->input), reader->at));
    struct slice begin = take(&input, signature.len);
    uint32_t flags = get_u32be(&input);
    (void)take(&input, get_u32be(&input));
    if (input.failed) return too_short(reader, error);
    if (!slice_equal(begin, signature))
        return malformed(error, "COPY file signature not recognized");
    /* Readers must ignore the lower sixteen. */
    if (flags >> 16 != 0)
        return malformed(error, "unrecognized critical flags in COPY file header");
    reader->at = reader->input.len - input.len;
    reader->begun = true;
    return STATUS_OK;
}

static enum status next_binary(struct sql_copy_reader *reader, struct arena *arena,
                               struct sql_copy_field *fields, struct sql_error *error) {
    if (!reader->begun) TRY(read_begin(reader, error));
    struct reader input = reader_of(slice_from(buf_slice(&reader->input), reader->at));
    uint32_t expected = reader->format->column_count;
    uint16_t count = get_u16be(&input);
    if (input.failed && reader->complete && reader->at == reader->input.len)
        return STATUS_NOT_FOUND;
    if (!input.failed && count == UINT16_MAX) {
        if (input.len > 0) return malformed(error, "received copy data after EOF marker");
        return reader->complete ? STATUS_NOT_FOUND : STATUS_WOULD_BLOCK;
    }
    if (!input.failed && count != expected) {
        return sql_error_set(error, "22P04", "row field count is %d, expected %u", (int16_t)count,
                             expected);
    }
    for (uint32_t c = 0; c < expected; c++) {
        uint32_t len = get_u32be(&input);
        fields[c].is_null = len == UINT32_MAX;
        fields[c].bytes = fields[c].is_null ? SLICE_EMPTY : take(&input, len);
    }
    if (input.failed) return too_short(reader, error);
    for (uint32_t c = 0; c < expected; c++)
        fields[c].bytes = arena_dup_slice(arena, fields[c].bytes);
    reader->at = reader->input.len - input.len;
    reader->line++;
    return STATUS_OK;
}

enum status sql_copy_next(struct sql_copy_reader *reader, struct arena *arena,
                          struct sql_copy_field *fields, struct sql_error *error) {
    if (reader->ended) return STATUS_NOT_FOUND;
    enum status status = reader->format->kind == SQL_COPY_BINARY
                             ? next_binary(reader, arena, fields, error)
                             : sql_copy_next_text(reader, arena, fields, error);
    reader->ended = status == STATUS_NOT_FOUND;
    return status;
}
