/* terminal_watcher_internal.h - a thread that looks for Ctrl-C in the input while a command runs.
 *
 * As a signal, Ctrl-C would reach the whole process group, and end make and a chapter's servers.
 * As a key it reaches only this process, but somebody has to read it. */
#ifndef CAIRN_TERMINAL_WATCHER_INTERNAL_H
#define CAIRN_TERMINAL_WATCHER_INTERNAL_H

#include "buf.h"

enum { UNREAD_BYTES_MAX = 64 * 1024 }; /* no more input is read ahead */

struct terminal_watch {
    struct buf *unread; /* receives the other input; it is the watcher's until that is stopped */
    uint8_t ctrl_c;
    bool (*is_quit)(const char *line);
};

/* Watches while the command `line` runs; NULL stands for the end of the input. Where the watcher
 * cannot read on, it makes Ctrl-C a signal again: after the last line, or if `unread` is full. */
void terminal_watcher_start(const struct terminal_watch *watch, const struct buf *line);
/* Whether Ctrl-C was pressed since the start. False if the watcher was not started. */
bool terminal_watcher_stop(void);

#endif
