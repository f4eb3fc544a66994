/* terminal.h - the line editor of every prompt, and output that cannot control a terminal.
 *
 * 1. A line consists of exactly the bytes that were typed, in any locale. Bytes that are not UTF-8
 *    are neither dropped nor converted; the SQL layer refuses them. A pasted tab stays a tab.
 * 2. Ctrl-C at an idle prompt is a key, so it does not reach make or a chapter's servers. During a
 *    command or a paste it is a signal, unless the program has called terminal_keep_ctrl_c.
 * 3. The terminal's mode is restored when the process exits or a signal ends it.
 *
 * A process has one editor. Any thread may read from it, but only one at a time. */
#ifndef CAIRN_TERMINAL_H
#define CAIRN_TERMINAL_H

#include <stdio.h>

#include "buf.h"
#include "status.h"

/* ---- input; standard input must be a terminal ------------------------------------------------ */

/* Replaces `line` by the next line, without its end. A recalled statement may have several lines.
 * CANCELLED: Ctrl-C, now or since the last call; NOT_FOUND: Ctrl-D, or the terminal was closed. The
 * first call wraps the handlers of fatal signals, so install yours before it. */
enum status terminal_read(const char *prompt, struct buf *line) MUST_CHECK;

/* For a program that cannot cancel its commands: Ctrl-C remains a key while one runs. It discards
 * the input that is waiting, and a second one during the same command sends SIGINT. Input is read
 * ahead to find it, but not beyond a line that `is_quit`, because that input is the shell's. Do not
 * use the next two functions after this one. */
void terminal_keep_ctrl_c(bool (*is_quit)(const char *line));

/* Whether more input has been typed or pasted already. */
bool terminal_has_input(void);
/* Discards that input, including the rest of a paste that is still arriving. */
void terminal_discard_input(void);

struct terminal_completion {
    struct slice before, after; /* the line, split at the cursor */
    /* The results, which start empty. */
    size_t replaced; /* `text` replaces so many bytes at the end of `before` */
    struct buf text;
    struct buf choices; /* lines to show below the input */
};
/* Makes a typed Tab call `complete`, which returns false to insert the tab. A tab counts as pasted
 * if other input follows it at once, or if it arrives together with an earlier line or tab. */
void terminal_use_completion(bool (*complete)(void *arg, struct terminal_completion *completion),
                             void *arg);

/* Loads the history from a file, and appends each new entry to it. Several processes may share the
 * file. `path` is borrowed. */
void terminal_use_history_file(const char *path);
void terminal_add_history(struct slice text);
/* Adds an entry that can be recalled, but is not written to the file. */
void terminal_add_secret_history(struct slice text);

/* ---- output ---------------------------------------------------------------------------------- */

/* Appends the text with its control characters written as \x1B, except newlines and tabs. */
void terminal_escape(struct buf *out, struct slice text);
/* Writes the text: escaped if the file is a terminal, otherwise unchanged. */
void terminal_print(FILE *file, struct slice text);

#endif
