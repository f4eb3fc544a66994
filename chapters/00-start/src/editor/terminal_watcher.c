/* terminal_watcher.c - see terminal_watcher_internal.h. */
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <termios.h>
#include <unistd.h>

#include "terminal_watcher_internal.h"

static struct {
    struct terminal_watch watch;
    pthread_t thread;
    int stop_pipe[2]; /* a byte in it stops the thread */
    bool has_pipe, is_running, saw_ctrl_c;
} watcher;

static void make_ctrl_c_a_signal(void) {
    struct termios mode;
    if (tcgetattr(STDIN_FILENO, &mode) != 0) return;
    mode.c_cc[VINTR] = watcher.watch.ctrl_c;
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &mode);
}

static bool is_line_end(uint8_t byte) { return byte == '\n' || byte == '\r'; }

static bool is_quit(struct slice line) {
    char text[32];
    if (line.len == 0 || line.len >= sizeof(text)) return false;
    (void)snprintf(text, sizeof(text), "%.*s", (int)line.len, (const char *)line.data);
    return watcher.watch.is_quit(text);
}

static bool may_read_ahead(void) {
    const struct buf *unread = watcher.watch.unread;
    if (unread->len >= UNREAD_BYTES_MAX) return false;
    if (unread->len == 0 || !is_line_end(unread->data[unread->len - 1])) return true;
    size_t end = unread->len - 1, start = end;
    while (start > 0 && !is_line_end(unread->data[start - 1]))
        start--;
    return !is_quit(slice_of(unread->data + start, end - start));
}

static void on_ctrl_c(bool command_runs) {
    static const char hint[] = "\nThe command continues. Press Ctrl-C again to end the program.\n";
    buf_clear(watcher.watch.unread);
    if (command_runs && watcher.saw_ctrl_c)
        (void)kill(0, SIGINT);
    else if (command_runs)
        (void)!write(STDOUT_FILENO, hint, strlen(hint));
    watcher.saw_ctrl_c = true;
}

/* Reads what is waiting before it stops, so that Ctrl-C also ends a paste of short commands. */
static void *watch_input(void *arg) {
    (void)arg;
    while (may_read_ahead()) {
        struct pollfd input_and_stop[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                                          {.fd = watcher.stop_pipe[0], .events = POLLIN}};
        uint8_t byte;
        if (poll(input_and_stop, 2, -1) < 0) continue;
        if (input_and_stop[0].revents == 0 || read(STDIN_FILENO, &byte, 1) != 1) return NULL;
        if (byte == watcher.watch.ctrl_c)
            on_ctrl_c(input_and_stop[1].revents == 0);
        else
            buf_append_byte(watcher.watch.unread, byte);
    }
    make_ctrl_c_a_signal();
    return NULL;
}

static bool start_thread(void) {
    sigset_t all, original;
    if (!watcher.has_pipe && pipe(watcher.stop_pipe) != 0) return false;
    watcher.has_pipe = true;
    (void)fcntl(watcher.stop_pipe[0], F_SETFD, FD_CLOEXEC);
    (void)fcntl(watcher.stop_pipe[1], F_SETFD, FD_CLOEXEC);
    sigfillset(&all); /* the program's own threads handle the signals */
    pthread_sigmask(SIG_SETMASK, &all, &original);
    bool started = pthread_create(&watcher.thread, NULL, watch_input, NULL) == 0;
    pthread_sigmask(SIG_SETMASK, &original, NULL);
    return started;
}

void terminal_watcher_start(const struct terminal_watch *watch, const struct buf *line) {
    watcher.watch = *watch;
    watcher.saw_ctrl_c = false;
    watcher.is_running = line != NULL && !is_quit(buf_slice(line)) && start_thread();
    if (!watcher.is_running) make_ctrl_c_a_signal();
}

bool terminal_watcher_stop(void) {
    char byte = 0;
    if (!watcher.is_running) return false;
    (void)!write(watcher.stop_pipe[1], &byte, 1);
    pthread_join(watcher.thread, NULL);
    (void)!read(watcher.stop_pipe[0], &byte, 1);
    watcher.is_running = false;
    return watcher.saw_ctrl_c;
}
