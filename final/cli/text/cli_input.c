/* cli_input.c - reads lines and blocks of a script. */
#include "cli_input.h"

#include <errno.h>

#include "cli_statement.h"

static int next_byte(struct cli_input *input) {
    if (input->ahead.len == 0) return getc_unlocked(input->file);
    int c = input->ahead.data[input->ahead_used++];
    if (input->ahead_used < input->ahead.len) return c;
    cli_input_deinit(input);
    return c;
}

static int peek_byte(struct cli_input *input) {
    return input->ahead.len > 0 ? input->ahead.data[input->ahead_used]
                                : ungetc(getc(input->file), input->file);
}

void cli_input_deinit(struct cli_input *input) {
    buf_deinit(&input->ahead);
    input->ahead_used = 0;
}

void cli_input_begin_script(struct cli_input *input, bool escapes_in_all_strings) {
    struct cli_statement statement = {.escapes_in_all_strings = escapes_in_all_strings};
    struct buf *ahead = &input->ahead;
    size_t scanned = 0;
    while (input->line_ends == CLI_ENDS_UNKNOWN && ahead->len < CLI_INPUT_BYTES_MAX) {
        int c = getc_unlocked(input->file);
        if (c == EOF) break;
        buf_append_byte(ahead, (uint8_t)c);
        if (c == 0) break;
        if (c != '\n' && c != '\r') continue;
        struct slice line = slice_of(ahead->data + scanned, ahead->len - 1 - scanned);
        scanned = ahead->len;
        (void)cli_statement_add_sql(&statement, &line);
        if (statement.quote_len > 0) continue;
        input->line_ends = c == '\n'                                        ? CLI_ENDS_LF
                           : ungetc(getc(input->file), input->file) == '\n' ? CLI_ENDS_CRLF
                                                                            : CLI_ENDS_CR;
    }
    cli_statement_reset(&statement);
}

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
    int next = peek_byte(input);
    if (first) input->line_ends = next == '\n' ? CLI_ENDS_CRLF : CLI_ENDS_CR;
    if (next == '\n') {
        (void)next_byte(input);
        return "\r\n";
    }
    return next == EOF || input->line_ends == CLI_ENDS_CR ? "\r" : NULL;
}

enum status cli_input_line(struct cli_input *input, struct buf *line, struct error *error) {
    input->reads++;
    int c = next_byte(input);
    buf_clear(line);
    for (; (input->last_end = take_line_end(input, c)) == NULL; c = next_byte(input)) {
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
    while (input->ahead.len > 0 && block->len < BLOCK_BYTES)
        buf_append_byte(block, (uint8_t)next_byte(input));
    block->len += fread(block->data + block->len, 1, BLOCK_BYTES - block->len, input->file);
    return finish_read(input, block, error);
}
