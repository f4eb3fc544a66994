/* env_impl.h - for those who implement an env: the tables, the base structs, the shared parts.
 *
 * Nobody else includes this. An implementation embeds `struct env`, `struct stream`, `struct file`,
 * `struct listener` and `struct dir_lock` first in its own structs and fills in the tables; timers,
 * tasks, turn hooks and the rules of streams are shared code, so that all implementations agree.
 *
 * A wrapper (env_fault) shares the core of the env it wraps. A stream made of another stream (TLS)
 * is an implementation of `struct stream_ops`. */
#ifndef CAIRN_ENV_IMPL_H
#define CAIRN_ENV_IMPL_H

#include "env.h"
#include "env_datagram.h"
#include "places.h"
#include "run_queue.h"

/* ---- the core: timers, tasks, hooks --------------------------------------------------------- */

/* Frees an object that outlives its owner, if the env ends first. `run` must leave the place. */
struct env_cleanup {
    void (*run)(struct env_cleanup *cleanup);
    struct place place;
};

struct env_core {
    struct env_timer **heap; /* heap[1] is the earliest; heap[0] is not used */
    size_t heap_len;         /* timers in it */
    size_t heap_capacity;
    uint64_t next_sequence;

    uint64_t turns; /* that have begun */
    struct env_task *first_task;
    struct env_task *last_task;
    struct run_queue run_queue;

    struct env_turn_hook *hooks;       /* in order */
    struct env_turn_hook *hook_cursor; /* the next to run, so that hooks may be removed meanwhile */

    struct places readers; /* streams with unread input, in the order of their last progress */
    size_t unread_bytes;   /* of all of them */
    size_t unread_limit_bytes;

    struct places cleanups;
    struct env_dialer *dialer;     /* env_security.h */
    struct tracer *tracer;         /* trace.h */
    struct loop_monitor *monitor;  /* loop_monitor.h */
    struct thresholds *thresholds; /* threshold.h */
};

void env_core_init(struct env_core *core);
/* Drops what is queued and started. Its streams are gone already. */
void env_core_deinit(struct env_core *core);
/* UINT64_MAX: no timer is started. */
uint64_t env_core_next_deadline_ns(const struct env_core *core);
/* Fires the timers that were due when it was called, in order; not those that they start. */
void env_core_fire_timers(struct env_core *core, uint64_t now_ns);
/* The middle of a turn (env.h, invariant 3): tasks and hooks until no task is left. */
void env_core_run_turn(struct env_core *core);
bool env_core_has_tasks(const struct env_core *core);
/* Calls the work's `run`, with env_is_on_lane true meanwhile. */
void env_work_run(struct env_work *work);

/* ---- tables --------------------------------------------------------------------------------- */

/* Each entry is the function of env.h with the same name. */
struct env_ops {
    uint64_t (*now_ns)(struct env *env);
    uint64_t (*wall_ns)(struct env *env);
    void (*random)(struct env *env, const char *component, struct prng *out);
    void (*random_bytes)(struct env *env, void *out, size_t len);
    void (*work_submit)(struct env *env, enum work_lane lane, struct env_work *work);

    enum status (*listen)(struct env *env, const char *host, uint16_t port,
                          void (*on_accept)(void *arg, struct stream *stream), void *arg,
                          struct listener **out, struct error *error);
    uint16_t (*listener_port)(const struct listener *listener);
    void (*listener_close)(struct listener *listener);
    struct stream *(*dial)(struct env *env, const char *host, uint16_t port, uint64_t timeout_ns,
                           const struct stream_handler *handler, void *arg);
    /* env_datagram.h. May be NULL. */
    enum status (*datagram_open)(struct env *env, const struct datagram_options *options,
                                 struct datagram_socket **out, struct error *error);

    enum status (*file_open)(struct env *env, const char *path, enum file_mode mode,
                             struct file **out, struct error *error);
    enum status (*file_rename)(struct env *env, const char *from, const char *to,
                               struct error *error);
    enum status (*file_remove)(struct env *env, const char *path, struct error *error);
    bool (*file_exists)(struct env *env, const char *path);
    enum status (*dir_create)(struct env *env, const char *path, struct error *error);
    enum status (*dir_list)(struct env *env, const char *path,
                            void (*visit)(void *arg, const char *name), void *arg,
                            struct error *error);
    enum status (*dir_sync)(struct env *env, const char *path, struct error *error);
    uint64_t (*disk_free_bytes)(struct env *env, const char *path);
    enum status (*dir_lock)(struct env *env, const char *path, struct dir_lock **out,
                            struct error *error);
    void (*dir_unlock)(struct dir_lock *lock);

    void (*run)(struct env *env);
    void (*stop)(struct env *env);
    /* The message is in the log already. */
    void (*fatal)(struct env *env);
};

struct env {
    const struct env_ops *ops;
    struct env_core *core;
    struct log *log;
};

struct listener {
    struct env *env;
};

struct datagram_ops {
    enum status (*receive)(struct datagram_socket *socket, void *out, size_t capacity, size_t *len,
                           struct datagram_address *from);
    void (*send)(struct datagram_socket *socket, const struct datagram_address *to,
                 struct slice data);
    void (*close)(struct datagram_socket *socket);
};

struct datagram_socket {
    const struct datagram_ops *ops;
    struct datagram_address peer;
};

struct dir_lock {
    struct env *env;
};

struct file_ops {
    void (*close)(struct file *file);
    enum status (*write_at)(struct file *file, uint64_t offset, struct slice data,
                            struct error *error);
    enum status (*read_at)(struct file *file, uint64_t offset, void *out, size_t len, size_t *read,
                           struct error *error);
    enum status (*size)(struct file *file, uint64_t *out, struct error *error);
    enum status (*truncate)(struct file *file, uint64_t size, struct error *error);
    /* May be NULL. */
    enum status (*allocate)(struct file *file, uint64_t size, struct error *error);
    enum status (*sync)(struct file *file, struct error *error);
    void (*sync_start)(struct file *file, struct file_sync_op *op);
};

struct file {
    const struct file_ops *ops;
    struct env *env;
    char *path; /* owned */
};

/* For sync_start: calls ops->sync on the sync lane of the file's env. */
void file_sync_start_on_lane(struct file *file, struct file_sync_op *op);

/* ---- streams -------------------------------------------------------------------------------- */

/* What a transport does for its streams. Each may be called at any time between stream_init and
 * close, except that `read` is first called after stream_opened. */
struct stream_ops {
    /* Start or stop calling stream_received. */
    void (*read)(struct stream *stream, bool on);
    /* `output` has become non-empty: write it at the end of the turn, then call stream_sent. */
    void (*flush)(struct stream *stream);
    /* The owner is gone, or the stream ended. Unless `at_once`, send what is pending first. Free
     * the stream in a later step of the loop (stream_deinit, then its memory). */
    void (*close)(struct stream *stream, bool at_once);
};

/* What a stream is to its owner.
 *
 *   DIALLING   the connection is there                      stream_opened    CONNECTED
 *   DIALLING   it was accepted: nothing to announce         stream_opened    OPEN
 *   CONNECTED  on_open is called                            deliver_one      OPEN
 *   any        the stream has ended, on_close is called     report_end       CLOSED
 *   any        the owner closes or aborts it                close_by_owner   CLOSED
 *
 * The end of the stream (end_reason) is another matter: it waits until all input is announced, and
 * when the peer ended in order, output is still sent. */
enum stream_state { STREAM_DIALLING, STREAM_CONNECTED, STREAM_OPEN, STREAM_CLOSED };

/* How full the output is, for the owner who has to wait.
 *
 *   FREE     a write reaches the high watermark                    stream_write  FULL
 *   FULL     less than the low one is left                         stream_sent   DRAINED
 *   DRAINED  on_drain is called                                    deliver_one   FREE
 *   DRAINED  it was written to meanwhile: on_drain has to wait     deliver_one   FULL */
enum stream_output { OUTPUT_FREE, OUTPUT_FULL, OUTPUT_DRAINED };

struct stream {
    const struct stream_ops *ops;
    struct env *env;
    struct stream_handler handler;
    void *arg;

    uint8_t *input; /* unread: input[input_start .. input_end) */
    size_t input_start;
    size_t input_end;
    size_t input_capacity;
    size_t read_limit;
    struct place place; /* among the core's readers */

    struct buf output;                        /* not yet taken by the transport */
    struct queued_output *queue, *queue_last; /* what follows `output` (env_stream_queue.h) */
    size_t queued_bytes;
    size_t in_flight; /* taken by the transport, not yet by the system */

    struct env_task task; /* delivers what may not be delivered inside a call */
    enum stream_state state;
    enum stream_output fullness;
    enum status end_reason; /* no more input will come, and why; OK: it has not ended */
    bool reading;           /* what the transport was last told */
    bool paused;
    bool unannounced; /* unread input that the handler has not been told about */
    bool delivering;  /* inside a callback */
    bool filled_up;   /* input once filled its buffer: a bulk stream */

    char peer[64];

    /* A stream that wraps another counts the pending output of both. NULL without a wrapper. */
    struct stream *upper, *lower;
    const struct stream_security *security; /* env_security.h */
};

/* No more callbacks, and what arrives is dropped. */
static inline bool stream_is_closed(const struct stream *stream) {
    return stream->state == STREAM_CLOSED;
}
static inline bool stream_has_ended(const struct stream *stream) {
    return stream->end_reason != STATUS_OK;
}

/* A stream without a connection yet; an accepted one is opened at once by stream_opened. */
void stream_init(struct stream *stream, const struct stream_ops *ops, struct env *env);
void stream_deinit(struct stream *stream);
void stream_set_peer(struct stream *stream, const char *host, uint16_t port);

/* From the transport, in a step of the loop of its own (not inside a call of the owner). */
void stream_opened(struct stream *stream, bool announce);
/* Room for input, at least 4 KiB; stream_received then takes `len` bytes written there. */
uint8_t *stream_input_space(struct stream *stream, size_t *len);
void stream_received(struct stream *stream, size_t len);
/* `output` or `in_flight` became smaller. May be called at the end of a turn. */
void stream_sent(struct stream *stream);
/* No more input will come. CLOSED: in order, after all input. Any other reason: it broke. Reported
 * in a later step, so that it may be called inside a call of the owner. */
void stream_ended(struct stream *stream, enum status reason);

#endif
