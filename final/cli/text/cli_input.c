/* cli_input.c - reads lines and blocks of a script. */
#include "cli_input.h"

#include <errno.h>

static enum status finish_read(struct cli_input *input, struct buf *data, struct error *error) {
    struct slice mark = SLICE_LITERAL("\xEF\xBB\xBF");
    if (ferror(input->file))
        return error_set(error, STATUS_IO, "cannot read the input: %s", strerror(errno));
    if (input->reads == 1 && slice_has_prefix(buf_slice(data), mark)) buf_consume(data, mark.len);
    return STATUS_OK;
}

/* The line end that begins with `c`, or NULL. Consumes the LF of a CRLF. */
static const char *take_line_end(struct cli_input *input, int c) {
    bool first = input->line_ends == CLI_ENDS_UNKNOWN;
    if (c == EOF) return "";
    if (c == '\n' && first) input->line_ends = CLI_ENDS_LF;
    if (c != '\r' || input->line_ends == CLI_ENDS_LF) return c == '\n' ? "\n" : NULL;
    int next = getc(input->file);
    if (first) input->line_ends = next == '\n' ? CLI_ENDS_CRLF : CLI_ENDS_CR;
    if (next == '\n') return "\r\n";
    (void)ungetc(next, input->file);
    return next == EOF || input->line_ends == CLI_ENDS_CR ? "\r" : NULL;
}

/* What a file is, if its first bytes show that it is not UTF-8 text; otherwise NULL. */
static const char *recognize_format(struct slice start) {
    if (slice_equal(start, SLICE_LITERAL("\x1f\x8b"))) return "compressed; pipe it through gunzip";
    if (slice_equal(start, SLICE_LITERAL("PGDMP"))) return "an archive; load it with pg_restore";
    bool is_utf16 =
        start.len == 2 && (start.data[1] == 0 || (start.data[0] & start.data[1]) == 0xfe);
    return is_utf16 ? "UTF-16; save it as UTF-8" : NULL;
}

enum status cli_input_line(struct cli_input *input, struct buf *line, struct error *error) {
    bool is_first = input->reads++ == 0;
    int c = getc_unlocked(input->file);
    buf_clear(line);
    for (; (input->last_end = take_line_end(input, c)) == NULL; c = getc_unlocked(input->file)) {
        if (line->len == CLI_INPUT_BYTES_MAX)
            return error_set(error, STATUS_TOO_LARGE, "the line is longer than %d MiB",
                             CLI_INPUT_BYTES_MAX >> 20);
        buf_append_byte(line, (uint8_t)c);
        const char *format = is_first ? recognize_format(buf_slice(line)) : NULL;
        if (format != NULL) return error_set(error, STATUS_INVALID, "the input is %s", format);
        if (c == 0) return error_set(error, STATUS_INVALID, "the line contains a zero byte");
    }
    TRY(finish_read(input, line, error));
    return c == EOF && line->len == 0 ? STATUS_NOT_FOUND : STATUS_OK;
}

enum status cli_input_block(struct cli_input *input, struct buf *block, struct error *error) {
    enum { BLOCK_BYTES = 64 << 10 };
    input->reads++;
    buf_clear(block);
    buf_reserve(block, BLOCK_BYTES);
    block->len = fread(block->data, 1, BLOCK_BYTES, input->file);
    return finish_read(input, block, error);
}
