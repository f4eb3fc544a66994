/* env_uv_log.h - a standard error that never blocks the process.
 *
 * The reader of standard error may stall: a journal on a hung disk, a container runtime, a paused
 * terminal. So descriptor 2 becomes a non-blocking pipe, and a thread copies from that pipe to the
 * real standard error. Log lines, failed assertions and the messages of libraries keep their order.
 *
 * Invariants
 *  1. The pipe is the only buffer. Log lines that find it half full are dropped and counted, and
 *     the next line that fits is preceded by a warning with their number.
 *  2. The other half is reserved for errors and for what does not go through the log.
 *  3. At exit, env_fatal, abort or a crash, the process waits up to 3 s for the buffer to drain. */
#ifndef CAIRN_ENV_UV_LOG_H
#define CAIRN_ENV_UV_LOG_H

#include "metrics.h"

/* Once per process, after log_init_stderr. If it fails, standard error stays as it was. */
void env_uv_log_start(void);
/* Dropped lines are added to `counter` from now on. NULL: to none. */
void env_uv_log_count_drops(struct counter *counter);
/* Waits up to 3 s for the buffer to drain (invariant 3); call it before _exit. Async-signal-safe.
 * Does nothing without env_uv_log_start. */
void env_uv_log_finish(void);

#endif
