/* env_uv.h - the real machine: libuv's loop and streams, POSIX files, threads for the lanes. */
#ifndef CAIRN_ENV_UV_H
#define CAIRN_ENV_UV_H

#include "env.h"

/* `log` is copied. Ignores SIGPIPE and SIGXFSZ for the process, and lets it open as many files
 * as it may. */
struct env *env_uv_new(const struct log *log);
/* Waits for work under way; open streams, listeners and started timers are dropped. */
void env_uv_free(struct env *env);
/* The loop has ended and its node is to be freed: waits until no work is under way on the lanes.
 * Reports are delivered, and what they submit is waited for too, but no input, no timer and no
 * task: nothing else can begin meanwhile. */
void env_uv_settle(struct env *env);
/* Calls back on the loop when the process gets SIGINT or SIGTERM. */
void env_uv_on_terminate(struct env *env, void (*callback)(void *arg), void *arg);
/* Likewise for SIGHUP. */
void env_uv_on_reload(struct env *env, void (*callback)(void *arg), void *arg);
/* Call it a moment before closing the listeners, which resets the connections that the kernel has
 * completed and the loop has not yet accepted. From now on the kernel completes none: a client
 * repeats its attempt after a second, and is then refused. Only Linux can do this. */
void env_uv_pause_listeners(struct env *env);
/* Memory that this process may use: the machine's, or less where a container or a service has a
 * limit. */
uint64_t env_uv_memory_bytes(void);
/* Cores that this process may use, likewise; a fraction counts as one. */
unsigned env_uv_cores(void);
/* Gives LANE_SCAN from 1 to ENV_UV_SCAN_THREADS_MAX threads. Call it before any work is submitted
 * and before the watchdog starts. */
enum { ENV_UV_SCAN_THREADS_MAX = 64 };
void env_uv_set_scan_threads(struct env *env, unsigned count);
/* File descriptors that this process may have open, once env_uv_new has raised the limit. The last
 * quarter of them is never given to incoming connections. */
size_t env_uv_descriptor_limit(void);
/* Processor time that all threads of this process have used. */
uint64_t env_uv_cpu_ns(void);
/* Processor time that the calling thread has used. */
uint64_t env_uv_thread_cpu_ns(void);

#endif
