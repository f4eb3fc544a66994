/* env_uv_watchdog.c - see the header. */
#include "env_uv_watchdog.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "env_uv.h"
#include "env_uv_impl.h"
#include "mem.h"

enum {
    SAMPLES_PER_S = 4,
    FOREGROUND_SAMPLES = 2 * SAMPLES_PER_S, /* until a thread that clients wait for hangs */
    BACKGROUND_SAMPLES = 5 * SAMPLES_PER_S,
    SHUTDOWN_SAMPLES = 3 * SAMPLES_PER_S,
    PROGRESS_BYTES = 4096, /* read or written between two samples */
    THREADS_MAX = 32 + ENV_UV_SCAN_THREADS_MAX,
    PINS_MAX = 4,
    PROC_TEXT_BYTES = 256,
    DESCRIPTORS_MAX = 1 << 20
};

struct thread_role {
    const char *name;
    unsigned limit_samples;
    bool may_wait; /* for other threads; they are watched themselves */
};

static const struct thread_role loop_role = {"event_loop", FOREGROUND_SAMPLES, false};
static const struct thread_role shutdown_role = {"shutdown", BACKGROUND_SAMPLES, true};
static const struct thread_role engine_role = {"engine", BACKGROUND_SAMPLES, true};
static const struct thread_role lane_roles[LANE_COUNT] = {
    [LANE_SYNC] = {"sync", FOREGROUND_SAMPLES, false},
    [LANE_READ] = {"read", FOREGROUND_SAMPLES, false},
    [LANE_BACKGROUND] = {"background", BACKGROUND_SAMPLES, true},
    [LANE_SCAN] = {"scan", FOREGROUND_SAMPLES, true},
    [LANE_SEGMENT] = {"segment", BACKGROUND_SAMPLES, false},
    [LANE_REPAIR] = {"repair", BACKGROUND_SAMPLES, true},
    [LANE_LOGIN] = {"login", FOREGROUND_SAMPLES, true}};

struct watched_thread {
    const struct thread_role *_Atomic role;
    struct thread_activity *activity; /* a lane's, or `own` */
    struct thread_activity own;
    uint64_t job, io_bytes; /* at the last sample */
    unsigned blocked_samples;
};

struct pin {
    char *path;
    struct stat info;
};

static struct {
    struct env *env;
    void (*report)(void *arg, const struct disk_report *report);
    void *arg;
    struct env_timer timer;
    struct pin pins[PINS_MAX];
    struct watched_thread threads[THREADS_MAX]; /* the first is the main thread */
    size_t pin_count, thread_count;
    struct sigaction loop_handler;
    uv_thread_t thread;
    uv_mutex_t mutex;
    uv_cond_t wake;
    atomic_bool stopping, terminating, hangs, is_flushing;
    atomic_bool failure_claimed, failure_published;
    struct error failure;
    _Atomic uint64_t hang_limit_samples; /* of the loop; 0: none */
    _Atomic uint64_t silent_samples;     /* since the loop's last report */
} watchdog;

/* ---- what Linux says about a thread ---------------------------------------------------------- */

enum thread_state { THREAD_UNKNOWN, THREAD_RUNNABLE, THREAD_WAITING, THREAD_BLOCKED };

/* Returns what follows `label` in one of the thread's files; "" if either is missing. */
static const char *read_proc(long id, const char *file, const char *label,
                             char text[PROC_TEXT_BYTES]) {
    (void)snprintf(text, PROC_TEXT_BYTES, "/proc/self/task/%ld/%s", id, file);
    int descriptor = open(text, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return "";
    ssize_t len = read(descriptor, text, PROC_TEXT_BYTES - 1);
    close(descriptor);
    text[len > 0 ? len : 0] = '\0';
    const char *found = strstr(text, label);
    return found ? found + strlen(label) : "";
}

/* WAITING: for a mutex or a condition variable. BLOCKED: in any other system call. */
static enum thread_state read_state(long id, uint64_t *io_bytes) {
    char text[PROC_TEXT_BYTES];
    const char *function = read_proc(id, "wchan", "", text);
    if (strstr(function, "futex")) return THREAD_WAITING;
    bool is_known = strlen(function) > 1;
    char state = *read_proc(id, "stat", ") ", text);
    const char *written = read_proc(id, "io", "wchar:", text);
    if (*written != '\0')
        *io_bytes = strtoull(text + strlen("rchar:"), NULL, 10) + strtoull(written, NULL, 10);
    if (state == 'R') return THREAD_RUNNABLE;
    return *written != '\0' && (is_known || state == 'D') ? THREAD_BLOCKED : THREAD_UNKNOWN;
}

long watchdog_thread_id(void) {
    char link[64] = "";
    if (readlink("/proc/thread-self", link, sizeof(link) - 1) <= 0) return 0;
    return strtol(strrchr(link, '/') + 1, NULL, 10);
}

/* ---- the watchdog's thread ------------------------------------------------------------------- */

/* Returns whether the thread hangs. */
static bool sample_thread(struct watched_thread *thread) {
    const struct thread_role *role = thread->role;
    uint64_t job = thread->activity->job, io_bytes = thread->io_bytes;
    bool is_same_job = job != 0 && job == thread->job;
    enum thread_state state =
        is_same_job ? read_state(thread->activity->id, &io_bytes) : THREAD_UNKNOWN;
    bool has_progressed = job != thread->job || io_bytes - thread->io_bytes >= PROGRESS_BYTES;
    thread->job = job;
    thread->io_bytes = io_bytes;
    if ((role == &engine_role || role == &lane_roles[LANE_BACKGROUND]) &&
        (has_progressed || state == THREAD_RUNNABLE))
        watchdog.is_flushing = true;
    if (job == 0 || has_progressed || (role->may_wait && state == THREAD_WAITING)) {
        thread->blocked_samples = 0;
        return false;
    }
    if (state == THREAD_RUNNABLE || (role->may_wait && state == THREAD_UNKNOWN)) return false;
    if (++thread->blocked_samples == role->limit_samples)
        log_warn(env_log(watchdog.env), "watchdog",
                 "a thread is blocked; the disk may be stalled thread=%s blocked_s=%u", role->name,
                 role->limit_samples / SAMPLES_PER_S);
    return thread->blocked_samples >= role->limit_samples;
}

/* The kernel may have assigned a signal to a thread that hangs. Unblocking delivers it here. */
static void take_pending_signals(void) {
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

/* A thread that hangs in the kernel outlives exit, and keeps all descriptors open. So the sockets
 * are shut down first. */
static void exit_if_loop_hangs(void) {
    char text[PROC_TEXT_BYTES];
    uint64_t limit = watchdog.hang_limit_samples;
    if (limit == 0 || ++watchdog.silent_samples <= limit + SAMPLES_PER_S / 2) return;
    if (strtol(read_proc(watchdog.threads[0].own.id, "status", "TracerPid:", text), NULL, 10)) {
        watchdog.silent_samples = 0;
        return;
    }
    size_t count = env_uv_descriptor_limit();
    for (int socket = STDERR_FILENO + 1; (size_t)socket < count && socket < DESCRIPTORS_MAX;
         socket++)
        shutdown(socket, SHUT_RDWR);
    env_fatal(watchdog.env,
              "the event loop has hung for %" PRIu64
              " s; exiting, so that clients move to other nodes (--hang-timeout)",
              limit / SAMPLES_PER_S);
}

static void run_watchdog(void *arg) {
    (void)arg;
    unsigned shutdown_samples = 0;
    uv_mutex_lock(&watchdog.mutex);
    while (!watchdog.stopping) {
        if (uv_cond_timedwait(&watchdog.wake, &watchdog.mutex, NS_PER_S / SAMPLES_PER_S) == 0)
            continue;
        exit_if_loop_hangs();
        bool hangs = false;
        for (size_t i = 0; i < watchdog.thread_count; i++)
            hangs |= sample_thread(&watchdog.threads[i]);
        if (!hangs) continue;
        watchdog.hangs = true;
        take_pending_signals();
        if (watchdog.terminating && ++shutdown_samples == SHUTDOWN_SAMPLES)
            env_fatal(watchdog.env, "cannot shut down cleanly, because a disk operation hangs");
    }
    uv_mutex_unlock(&watchdog.mutex);
}

static void on_terminate(int number) {
    watchdog.terminating = true;
    watchdog.loop_handler.sa_handler(number);
}

/* ---- failures and reports -------------------------------------------------------------------- */

void watchdog_note_errno(int number, const char *verb, const char *path) {
    if (number != EIO && number != EROFS && number != ESTALE) return;
    if (atomic_exchange(&watchdog.failure_claimed, true)) return;
    error_set(&watchdog.failure, STATUS_IO, "cannot %s %s: %s", verb, path, strerror(number));
    watchdog.failure_published = true;
}

void env_uv_watchdog_pin(const char *dir, const char *name) {
    assert(watchdog.pin_count < PINS_MAX);
    struct pin *pin = &watchdog.pins[watchdog.pin_count++];
    pin->path = mem_printf("%s/%s", dir, name);
    if (stat(pin->path, &pin->info) != 0)
        env_fatal(watchdog.env, "cannot examine %s: %s", pin->path, strerror(errno));
}

static bool is_in_place(const struct pin *pin) {
    struct stat info;
    if (stat(pin->path, &info) == 0)
        return info.st_dev == pin->info.st_dev && info.st_ino == pin->info.st_ino;
    if (errno == ENOENT || errno == ENOTDIR) return false;
    watchdog_note_errno(errno, "examine", pin->path);
    return true;
}

static void send_report(void *arg) {
    struct env *env = arg;
    watchdog.threads[0].own.job++;
    watchdog.silent_samples = 0;
    for (size_t i = 0; i < watchdog.pin_count; i++)
        if (!is_in_place(&watchdog.pins[i]))
            env_fatal(env, "%s was deleted or replaced while in use", watchdog.pins[i].path);
    struct disk_report report = {.hangs = atomic_exchange(&watchdog.hangs, false),
                                 .is_flushing = atomic_exchange(&watchdog.is_flushing, false),
                                 .failure = watchdog.failure_published ? &watchdog.failure : NULL};
    watchdog.report(watchdog.arg, &report);
    env_timer_start(env, &watchdog.timer, env_next_period_ns(env, DISK_REPORT_INTERVAL_NS));
}

/* ---- start and stop -------------------------------------------------------------------------- */

/* Without `activity`, the thread `id` is treated as running one endless job. */
static void add_thread(const struct thread_role *role, struct thread_activity *activity, long id) {
    if (watchdog.thread_count == THREADS_MAX) return;
    struct watched_thread *thread = &watchdog.threads[watchdog.thread_count++];
    thread->role = role;
    thread->activity = activity ? activity : &thread->own;
    thread->own.id = id;
    thread->own.job = 1;
}

static void add_if_engine_thread(void *arg, const char *name) {
    (void)arg;
    char text[PROC_TEXT_BYTES];
    long id = strtol(name, NULL, 10);
    if (*read_proc(id, "comm", "rocksdb:", text) != '\0') add_thread(&engine_role, NULL, id);
}

void env_uv_watchdog_start(struct env *env, void (*report)(void *arg, const struct disk_report *),
                           void *arg) {
    watchdog.env = env;
    watchdog.report = report;
    watchdog.arg = arg;
    add_thread(&loop_role, NULL, watchdog_thread_id());
    for (int lane = 0; lane < LANE_COUNT; lane++)
        for (int i = 0; i < machine_of(env)->lanes[lane].thread_count; i++)
            add_thread(&lane_roles[lane], &machine_of(env)->lanes[lane].activity[i], 0);
    struct error error;
    if (env_dir_list(env, "/proc/self/task", add_if_engine_thread, NULL, &error) != STATUS_OK)
        log_debug(env_log(env), "watchdog", "%s", error.message);

    sigaction(SIGTERM, NULL, &watchdog.loop_handler);
    struct sigaction action = watchdog.loop_handler;
    action.sa_handler = on_terminate;
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);

    env_timer_init(&watchdog.timer, send_report, env);
    env_timer_start(env, &watchdog.timer, env_next_period_ns(env, DISK_REPORT_INTERVAL_NS));
    if (uv_mutex_init(&watchdog.mutex) != 0 || uv_cond_init(&watchdog.wake) != 0 ||
        uv_thread_create(&watchdog.thread, run_watchdog, NULL) != 0)
        env_fatal(env, "cannot start the watchdog");
}

void env_uv_watchdog_limit_hang(uint64_t limit_ns) {
    watchdog.hang_limit_samples = limit_ns / (NS_PER_S / SAMPLES_PER_S);
}

void env_uv_watchdog_leave_loop(void) {
    watchdog.hang_limit_samples = 0;
    env_timer_stop(&watchdog.timer);
    watchdog.threads[0].role = &shutdown_role;
}

void env_uv_watchdog_stop(void) {
    uv_mutex_lock(&watchdog.mutex);
    watchdog.stopping = true;
    uv_cond_signal(&watchdog.wake);
    uv_mutex_unlock(&watchdog.mutex);
    uv_thread_join(&watchdog.thread);
    for (size_t i = 0; i < watchdog.pin_count; i++)
        mem_free(watchdog.pins[i].path);
}
