/* line_editor.h - the prompt that all chapter nodes share.
 *
 * On a terminal, lines can be edited and recalled (terminal.h). Otherwise no prompt or greeting is
 * printed, so that a script can drive a node. A process has one editor. Any thread may read from
 * it, but only one at a time. */
#ifndef CAIRN_LINE_EDITOR_H
#define CAIRN_LINE_EDITOR_H

#include "status.h"

enum { LINE_EDITOR_BYTES_MAX = 64 * 1024 * 1024 };

#define UNKNOWN_COMMAND "INVALID: no such command; try help"

/* Whether standard input and output are both terminals. */
bool line_editor_is_interactive(void);

/* On a terminal, suggests `example` as a first command. */
void line_editor_greet(const char *example);

/* For a server, which has no prompt: says how to connect, if its output and log go to a terminal.
 * The arguments format the client's command line. */
void line_editor_greet_server(const char *format, ...) PRINTF_LIKE(1, 2);

/* Blocks for the next line and returns it without its line ending, valid until the next call.
 * Returns NULL at the end of the input, and at Ctrl-C. A line above LINE_EDITOR_BYTES_MAX ends the
 * process with a message and status 1. */
const char *line_editor_read(const char *prompt);

/* Says which of a chapter's two prompts this is, and how to start the other. */
extern const char *line_editor_help_heading;

/* Like line_editor_read, but skips blank and cancelled lines, and also returns NULL if
 * line_is_quit. Before it returns the command `help`, it prints line_editor_help_heading on a
 * terminal. */
const char *line_editor_read_command(const char *prompt);

/* For input that ends in the middle of a statement. At a terminal, says that the statement is
 * discarded and returns true. In a script it should run: the last semicolon is optional. */
bool line_editor_discard_unfinished(void);

/* Whether the line consists of `word`, apart from case, blanks and a final semicolon. */
bool line_is(const char *line, const char *word);

/* Whether the line is `quit`, `exit` or `\q`. */
bool line_is_quit(const char *line);

/* Whether the line consists of letters only, as a mistyped command does. */
bool line_is_one_word(const char *line);

#endif
