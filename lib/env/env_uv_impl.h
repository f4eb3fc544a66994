/* env_uv_impl.h - what the files of env_uv share with one another. Nobody else includes this. */
#ifndef CAIRN_ENV_UV_IMPL_H
#define CAIRN_ENV_UV_IMPL_H

#include <stdatomic.h>
#include <uv.h>

#include "env_impl.h"
#include "env_uv.h"
#include "places.h"

enum { LANE_THREADS_MAX = ENV_UV_SCAN_THREADS_MAX };

/* What a thread publishes for env_uv_watchdog.c. */
struct thread_activity {
    atomic_long id;       /* watchdog_thread_id */
    _Atomic uint64_t job; /* different for each job; 0: idle */
};

/* The caller's number in /proc; 0 on other systems. */
long watchdog_thread_id(void);
/* Reports a failed file operation if `number` is a device error. Any thread. */
void watchdog_note_errno(int number, const char *verb, const char *path);

/* Threads that take work from one queue, first in first out. */
struct uv_lane {
    struct uv_machine *machine;
    uv_mutex_t mutex; /* guards what follows */
    uv_cond_t wake;
    struct env_work *first;
    struct env_work *last;
    bool stopping; /* threads end when the queue is empty */
    uv_thread_t threads[LANE_THREADS_MAX];
    int thread_count;
    struct thread_activity activity[LANE_THREADS_MAX];
    atomic_int started_count;
};

/* The real machine of one node. */
struct uv_machine {
    struct env base;
    struct env_core core;
    struct log log;

    uv_loop_t loop;
    uv_prepare_t turn_end;
    uv_idle_t busy;        /* active while tasks wait for the next turn: polling must not block */
    uv_timer_t wake_timer; /* wakes the poll for the earliest deadline */
    uint64_t armed_ms;     /* what wake_timer is set to; UINT64_MAX: nothing */
    bool stopped;

    uv_signal_t signals[3]; /* SIGINT, SIGTERM, SIGHUP */
    void (*on_reload)(void *arg);
    void *reload_arg;
    void (*on_terminate)(void *arg);
    void *terminate_arg;

    struct uv_lane lanes[LANE_COUNT];
    uv_async_t work_done;
    size_t work_under_way; /* submitted, not yet reported */
    uv_mutex_t done_mutex; /* guards the list of work that has run */
    uv_cond_t done_wake;   /* it is not empty any more */
    struct env_work *done_first;
    struct env_work *done_last;

    struct uv_stream *streams; /* all of them */
    struct uv_stream *dirty;   /* with output to write at the end of the turn */
    struct places finishing;   /* streams closed by their owners, with the peer's end to come */
    struct uv_listener *listeners;
    struct places names; /* that were dialled (env_uv_resolver.c) */
    uv_async_t lookup_done;
    size_t descriptor_limit;
};

struct uv_addresses {
    struct sockaddr_storage *items;
    size_t count;
};

/* A dial that waits for the addresses of its host. */
struct uv_name_wait {
    /* `addresses` is borrowed and has no ports. It is empty if the name is unknown. */
    void (*done)(struct uv_name_wait *wait, const struct uv_addresses *addresses);
    struct uv_name *name;
    struct place place;
    struct env_timer timer;
};

/* What is left to do with a connection.
 *
 *   IN_USE     its owner has closed it                         stream_close_transport  FINISHING
 *   FINISHING  all output is sent: our end follows             finish_if_sent          ENDING
 *   ENDING     our end is sent                                 on_shut_down            ENDED
 *   ENDED      the peer has ended, too                         on_read                 RELEASED
 *   any        it is aborted or broken, or it takes too long   uv_stream_release       RELEASED */
enum uv_stream_state {
    UV_STREAM_IN_USE,
    UV_STREAM_FINISHING,
    UV_STREAM_ENDING,
    UV_STREAM_ENDED,
    UV_STREAM_RELEASED /* to be freed when nothing of libuv refers to it */
};

struct uv_stream {
    struct stream base;
    struct uv_machine *machine;
    struct uv_stream *next, *prev;
    struct uv_stream *next_dirty;
    bool dirty;

    uv_tcp_t tcp;
    enum uv_stream_state state;
    struct env_timer deadline; /* of the dial, or of finishing */
    struct place place;        /* among those that finish */
    size_t undelivered_bytes;  /* when the deadline of finishing was last extended */

    uv_write_t write;
    struct buf sending; /* what `write` points into; in_flight bytes of it are left */
    size_t writing;     /* of those, the bytes that `write` has */
    uv_shutdown_t shutdown;

    /* A dial that is under way. */
    struct uv_attempt *attempts;
    struct env_timer next_attempt;
    uint64_t timeout_ns;
    struct uv_name_wait name_wait;
    uint16_t port;
    struct uv_addresses addresses; /* owned */
    size_t addresses_tried;
};

struct uv_listener {
    struct listener base;
    struct uv_machine *machine;
    struct uv_listener *next, *prev;
    uv_tcp_t tcp;
    uint16_t port;
    unsigned accepted_in_turn;
    bool one_waits;           /* a connection, for the next turn */
    uint64_t silent_until_ns; /* no complaints before */
    void (*on_accept)(void *arg, struct stream *stream);
    void *arg;
};

static inline struct uv_machine *machine_of(struct env *env) { return (struct uv_machine *)env; }

/* env_uv_work.c */
void machine_work_start(struct uv_machine *machine);
/* Reports work until none is under way; blocks the loop. */
void machine_work_settle(struct uv_machine *machine);
/* Runs what is queued, reports it, ends the threads. */
void machine_work_stop(struct uv_machine *machine);
void machine_work_submit(struct env *env, enum work_lane lane, struct env_work *work);

/* env_uv_stream.c */
struct uv_stream *uv_stream_new(struct uv_machine *machine);
void uv_stream_release(struct uv_stream *stream);
void uv_stream_broke(struct uv_stream *stream);
void machine_flush(struct uv_machine *machine);

/* env_uv_net.c */
/* False if `host` is a name. */
bool machine_parse_address(const char *host, uint16_t port, struct sockaddr_storage *out);
/* Blocks to look up a name. Returns 0 or an error of libuv. */
int machine_listen_address(struct uv_machine *machine, const char *host, uint16_t port,
                           struct sockaddr_storage *out);
enum status machine_listen(struct env *env, const char *host, uint16_t port,
                           void (*on_accept)(void *arg, struct stream *stream), void *arg,
                           struct listener **out, struct error *error);
uint16_t machine_listener_port(const struct listener *listener);
void machine_listener_close(struct listener *listener);
/* At the beginning of a turn. */
void machine_accept_waiting(struct uv_machine *machine);
/* Ends the stream's dial, if one is under way, and stops its deadline. Reports nothing. */
void uv_dial_stop(struct uv_stream *stream);
struct stream *machine_dial(struct env *env, const char *host, uint16_t port, uint64_t timeout_ns,
                            const struct stream_handler *handler, void *arg);

/* env_uv_datagram.c */
enum status machine_datagram_open(struct env *env, const struct datagram_options *options,
                                  struct datagram_socket **out, struct error *error);

/* env_uv_resolver.c */
/* wait->done is called in a later step, unless the wait is cancelled. False: `host` is no name. */
bool machine_resolve(struct uv_machine *machine, const char *host, struct uv_name_wait *wait);
/* No-op if it does not wait. */
void uv_name_wait_cancel(struct uv_name_wait *wait);
/* Cancels the lookups that have not begun. The loop runs until the others end; then free. */
void machine_resolver_start(struct uv_machine *machine);
void machine_resolver_stop(struct uv_machine *machine);

/* env_uv_file.c */
enum status machine_file_open(struct env *env, const char *path, enum file_mode mode,
                              struct file **out, struct error *error);

/* env_uv_dir.c */
enum status machine_file_rename(struct env *env, const char *from, const char *to,
                                struct error *error);
enum status machine_file_remove(struct env *env, const char *path, struct error *error);
bool machine_file_exists(struct env *env, const char *path);
enum status machine_dir_create(struct env *env, const char *path, struct error *error);
enum status machine_dir_list(struct env *env, const char *path,
                             void (*visit)(void *arg, const char *name), void *arg,
                             struct error *error);
enum status machine_dir_sync(struct env *env, const char *path, struct error *error);
uint64_t machine_disk_free_bytes(struct env *env, const char *path);
enum status machine_dir_lock(struct env *env, const char *path, struct dir_lock **out,
                             struct error *error);
void machine_dir_unlock(struct dir_lock *lock);

/* "cannot VERB PATH: reason", with the status that errno stands for. */
enum status error_from_errno(struct error *error, const char *verb, const char *path);
/* What makes a file or directory durable on this system: 0, or -1 with errno. */
int sync_descriptor(int descriptor);

/* env_uv_memory.c: the least memory limit of the control groups that the file `membership` names,
 * with their hierarchy at `mount`. UINT64_MAX: none. */
uint64_t env_uv_group_limit(const char *membership, const char *mount);
/* Likewise their least CPU quota, in cores, rounded up. */
uint64_t env_uv_group_cores(const char *membership, const char *mount);

#endif
