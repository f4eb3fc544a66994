/* cli_arguments.h - parses the arguments of psql's backslash commands: patterns, and those of
 * \copy and \echo.
 *
 * The text need not be UTF-8. No I/O. */
#ifndef CAIRN_CLI_ARGUMENTS_H
#define CAIRN_CLI_ARGUMENTS_H

#include "buf.h"

/* Takes a pattern up to its next dot, and sets `regex` to an equivalent regular expression. Outside
 * double quotes, * and ? are wildcards, and letters are folded to lower case. Returns whether a dot
 * follows. */
bool cli_take_pattern(struct slice *pattern, struct buf *regex);

/* Zero-filled is empty. */
struct cli_copy_command {
    bool is_from;
    /* INPUT: the script or terminal that the command came from, or standard output. STDIN: standard
     * input, even in a script. */
    enum { CLI_COPY_INPUT, CLI_COPY_STDIN, CLI_COPY_FILE, CLI_COPY_PROGRAM } place;
    struct buf name; /* of a file, or a program's command line; ends with a NUL */
    struct buf sql;  /* COPY ... FROM STDIN, or TO STDOUT */
};

/* Parses what follows \copy into an empty command. False if it is malformed. Either way, the caller
 * calls cli_copy_command_deinit. */
bool cli_parse_copy(struct slice arguments, struct cli_copy_command *command);
void cli_copy_command_deinit(struct cli_copy_command *command);

enum cli_echo { CLI_ECHO_OK, CLI_ECHO_OPEN_QUOTE, CLI_ECHO_RUNS_SHELL /* it has backticks */ };

/* Appends what \echo prints: its words between single blanks, and a newline unless -n comes first.
 * Single quotes are removed, and may hold C's escapes; double quotes stay. There are no variables.
 * `out` is incomplete unless the result is CLI_ECHO_OK. */
enum cli_echo cli_parse_echo(struct slice arguments, struct buf *out);

#endif
