/* env_uv_watchdog.h - detects disk operations that hang or fail, on any thread of the process.
 *
 * A thread samples the event loop, the lanes and RocksDB's threads. One of them hangs if it stays
 * blocked without finishing a job or transferring data. Elapsed time alone would not tell a hung
 * disk from a long job or a busy processor, so the state of a thread comes from Linux's /proc.
 * Without that, only the loop and the lanes of short jobs are watched, by elapsed time.
 *
 * Invariants
 *  1. Time is counted in samples, so a process that was paused has not seen a hung disk.
 *  2. The watchdog's own thread never touches the disk. It logs each hang, also one of the loop.
 *  3. After SIGINT or SIGTERM, a hang that prevents the shutdown ends the process with status 1.
 *  4. So does a loop that stands still for longer than its limit, whether it is blocked or
 *     computes, unless a debugger is attached. */
#ifndef CAIRN_ENV_UV_WATCHDOG_H
#define CAIRN_ENV_UV_WATCHDOG_H

#include "disk_report.h"
#include "env.h"

/* Once per process, on the main thread, after the engine is open and after env_uv_on_terminate.
 * `report` is called on the loop every DISK_REPORT_INTERVAL_NS. */
void env_uv_watchdog_start(struct env *env, void (*report)(void *arg, const struct disk_report *),
                           void *arg);
/* From now on the process exits with env_fatal if `dir`/`name` is deleted, moved or replaced. Open
 * files would still accept writes and syncs, but a restart would not find them. Up to four
 * paths. */
void env_uv_watchdog_pin(const char *dir, const char *name);
/* Sets the limit of invariant 4. At first it is 0, which means none. */
void env_uv_watchdog_limit_hang(uint64_t limit_ns);
/* Call this when env_run has returned. The main thread may then wait for other threads. */
void env_uv_watchdog_leave_loop(void);
/* Stops the watchdog. Call it before env_uv_free. */
void env_uv_watchdog_stop(void);

#endif
