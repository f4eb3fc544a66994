/* terminal_watcher_internal.h - a thread that looks for Ctrl-C in the input while a command runs.
 *
 * As a signal, Ctrl-C would reach the whole process group, and end make and a chapter's servers.
 * As a key it reaches only this process, but somebody has to read it. */
#ifndef CAIRN_TERMINAL_WATCHER_INTERNAL_H
#define CAIRN_TERMINAL_WATCHER_INTERNAL_H

#include "buf.h"

enum { UNREAD_BYTES_MAX = 64 * 1024 }; /* no more input is read ahead */

struct terminal_watch {
    /* Receives all other input; the caller must not touch it until the watcher stops. */
    struct buf *unread;
    uint8_t ctrl_c;
    bool (*is_quit)(const char *line);
};

/* Starts the thread while the command `line` runs; a NULL `line` stands for the end of the input.
 * When the thread can read no further (after the last line, or if `unread` is full), Ctrl-C becomes
 * a signal again. */
void terminal_watcher_start(const struct terminal_watch *watch, const struct buf *line);
/* Stops the thread. Returns whether Ctrl-C was pressed; false if the thread was not started. */
bool terminal_watcher_stop(void);

#endif
