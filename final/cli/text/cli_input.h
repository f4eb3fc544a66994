/* cli_input.h - reads a SQL script or COPY data from a file, as editors on any system save it.
 *
 * A UTF-8 byte order mark at the start is dropped. The first line break decides how lines end: with
 * LF, CRLF or CR. In a file with LF a carriage return is data, so the strings in a dump keep
 * theirs. */
#ifndef CAIRN_CLI_INPUT_H
#define CAIRN_CLI_INPUT_H

#include <stdio.h>

#include "buf.h"
#include "status.h"

/* The limit for a line, and for a statement. */
enum { CLI_INPUT_BYTES_MAX = 256 << 20 };

/* Set `file` and leave the rest zero. */
struct cli_input {
    FILE *file;
    size_t reads;         /* lines and blocks so far */
    const char *last_end; /* what ended the last line; "" at the end of the file */
    enum { CLI_ENDS_UNKNOWN, CLI_ENDS_LF, CLI_ENDS_CRLF, CLI_ENDS_CR } line_ends;
    struct buf ahead; /* read by cli_input_begin_script */
    size_t ahead_used;
};

/* Reads ahead to the first line break outside a quoted string or name, and lets that one decide
 * how lines end. Call cli_input_deinit afterwards. */
void cli_input_begin_script(struct cli_input *input, bool escapes_in_all_strings);
/* Leaves the file open. */
void cli_input_deinit(struct cli_input *input);

/* Replaces `line` by the next line, without its line ending. NOT_FOUND: the file has ended.
 * INVALID: the line has a zero byte. TOO_LARGE: the line exceeds CLI_INPUT_BYTES_MAX. IO: the read
 * failed. */
enum status cli_input_line(struct cli_input *input, struct buf *line,
                           struct error *error) MUST_CHECK;
/* Replaces `block` by the next bytes, line endings included; it is empty at the end of the file.
 * IO: the read failed. */
enum status cli_input_block(struct cli_input *input, struct buf *block,
                            struct error *error) MUST_CHECK;

#endif
