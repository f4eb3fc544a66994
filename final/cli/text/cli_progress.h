/* cli_progress.h - one line on standard error that says what long work is doing, and for how long.
 *
 * It appears after two seconds, and only on a terminal that can erase it. It is redrawn while the
 * env's loop runs. A process shows the progress of one piece of work at a time. */
#ifndef CAIRN_CLI_PROGRESS_H
#define CAIRN_CLI_PROGRESS_H

#include "env.h"

/* `refresh` may be NULL. Otherwise it is called on the loop before the line is redrawn. */
void cli_progress_begin(struct env *env, const char *activity, void (*refresh)(void *arg),
                        void *arg);
/* Replaces the activity. */
void cli_progress_set(const char *format, ...) PRINTF_LIKE(1, 2);
/* Erases the line, so that other output can follow. The line reappears at the next redraw. */
void cli_progress_hide(void);
void cli_progress_end(void);

/* The width of the terminal at `fd`, or 80 if it is unknown. */
int cli_terminal_columns(int fd);

/* Runs the loop for that long. */
void cli_pause(struct env *env, uint64_t duration_ns);
/* Like cli_pause, but returns early if a callback sets `*done` and stops the loop. */
void cli_pause_until(struct env *env, uint64_t duration_ns, const bool *done);

#endif
