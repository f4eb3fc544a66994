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

enum status cli_input_line(struct cli_input *input, struct buf *line, struct error *error) {
    input->reads++;
    int c = getc_unlocked(input->file);
    buf_clear(line);
    for (; (input->last_end = take_line_end(input, c)) == NULL; c = getc_unlocked(input->file)) {
        if (line->len == CLI_INPUT_BYTES_MAX)
            return error_set(error, STATUS_TOO_LARGE, "the line is longer than %d MiB",
                             CLI_INPUT_BYTES_MAX >> 20);
        if (c == 0)
            return error_set(error, STATUS_INVALID,
                             "the line contains a zero byte; save UTF-16 as UTF-8, pipe a "
                             "compressed file through gunzip, or load an archive with pg_restore");
        buf_append_byte(line, (uint8_t)c);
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
