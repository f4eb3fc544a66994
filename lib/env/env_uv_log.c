/* env_uv_log.c - see the header. */
#include "env_uv_log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "log.h"
#include "log_format.h"
#include "mem.h"

enum {
    PIPE_WANTED_BYTES = 1024 * 1024,
    PIPE_ASSUMED_BYTES = 16 * 1024, /* where the system does not tell */
    COPY_BYTES = 16 * 1024,
    FINISH_LIMIT_MS = 3000
};

static struct {
    int source, sink; /* the pipe's read end, and the real standard error */
    int capacity_bytes;
    atomic_bool started, drained;
    uint64_t unreported; /* lines dropped since the last warning */
    struct counter *drops;
    pthread_t loop_thread; /* the only one that may use these two */
} relay;

/* ---- the thread ----------------------------------------------------------------------------- */

/* What cannot be written at all is discarded, so that the pipe keeps draining. */
static void write_to_sink(const char *bytes, size_t len) {
    while (len > 0) {
        ssize_t written = write(relay.sink, bytes, len);
        if (written > 0) {
            bytes += written;
            len -= (size_t)written;
        } else if (written < 0 && errno == EAGAIN) {
            poll(&(struct pollfd){.fd = relay.sink, .events = POLLOUT}, 1, -1);
        } else {
            return;
        }
    }
}

static void *copy_until_end(void *arg) {
    static char bytes[COPY_BYTES];
    for (ssize_t len; (len = read(relay.source, bytes, sizeof(bytes))) != 0;) {
        if (len > 0)
            write_to_sink(bytes, (size_t)len);
        else if (errno != EINTR)
            break;
    }
    relay.drained = true;
    return arg;
}

/* With all signals blocked: a handler that ran on this thread would wait for itself. */
static bool start_thread(void) {
    sigset_t all, before;
    pthread_t thread;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool started = pthread_create(&thread, NULL, copy_until_end, NULL) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (started) pthread_detach(thread);
    return started;
}

/* ---- dropping ------------------------------------------------------------------------------- */

/* A pipe holds less than its capacity, because lines do not fill its pages. */
static bool has_room(enum log_level level) {
    int queued_bytes = 0;
    if (ioctl(relay.source, FIONREAD, &queued_bytes) != 0) return true;
    return queued_bytes < relay.capacity_bytes / 8 * (level == LOG_ERROR ? 5 : 4);
}

static bool admit_line(struct log *log, enum log_level level) {
    static bool reporting;
    if (!pthread_equal(pthread_self(), relay.loop_thread)) return has_room(level);
    if (reporting) return true;
    if (!has_room(level)) {
        relay.unreported++;
        if (relay.drops != NULL) counter_add(relay.drops, 1);
        return false;
    }
    if (relay.unreported == 0) return true;
    reporting = true;
    log_warn(log, "log", "standard error was not read in time dropped_lines=%" PRIu64,
             relay.unreported);
    reporting = false;
    relay.unreported = 0;
    return true;
}

void env_uv_log_count_drops(struct counter *counter) { relay.drops = counter; }

/* ---- start and end -------------------------------------------------------------------------- */

/* Restoring descriptor 2 closes the pipe, so the thread ends when it has copied everything. */
void env_uv_log_finish(void) {
    if (!atomic_exchange(&relay.started, false)) return;
    dup2(relay.sink, STDERR_FILENO);
    for (int waited_ms = 0; !relay.drained && waited_ms < FINISH_LIMIT_MS; waited_ms++)
        poll(NULL, 0, 1);
}

static void on_crash(int signal_number) {
    env_uv_log_finish();
    raise(signal_number);
}

/* A sanitizer keeps its own handlers. */
static void catch_crashes(void) {
    static const int crashes[] = {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
    struct sigaction action = {.sa_handler = on_crash, .sa_flags = (int)SA_RESETHAND}, before;
    for (size_t i = 0; i < ARRAY_LEN(crashes); i++)
        if (sigaction(crashes[i], NULL, &before) == 0 && before.sa_handler == SIG_DFL)
            sigaction(crashes[i], &action, NULL);
}

static int enlarge_pipe(int descriptor) {
#ifdef F_SETPIPE_SZ
    fcntl(descriptor, F_SETPIPE_SZ, PIPE_WANTED_BYTES);
    return fcntl(descriptor, F_GETPIPE_SZ);
#else
    (void)descriptor;
    return PIPE_ASSUMED_BYTES;
#endif
}

void env_uv_log_start(void) {
    int ends[2];
    relay.sink = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    if (relay.sink < 0 || pipe(ends) != 0) return;
    relay.source = ends[0];
    relay.capacity_bytes = enlarge_pipe(ends[1]);
    relay.started = fcntl(ends[1], F_SETFL, O_NONBLOCK) == 0 && start_thread() &&
                    dup2(ends[1], STDERR_FILENO) >= 0;
    close(ends[1]);
    if (!relay.started) return;
    relay.loop_thread = pthread_self();
    log_set_gate(admit_line);
    catch_crashes();
    atexit(env_uv_log_finish);
}
