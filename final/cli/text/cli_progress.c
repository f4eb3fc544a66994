/* cli_progress.c - see the header. */
#include "cli_progress.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define DELAY_NS (2 * NS_PER_S)
#define REDRAW_NS (250 * NS_PER_MS)

static struct {
    struct env *env; /* NULL: no work is shown */
    struct env_timer timer;
    uint64_t started_ns, due_ns;
    char activity[72];
    void (*refresh)(void *arg);
    void *arg;
    bool is_shown;
} progress;

static bool is_background_job(void) {
    pid_t foreground = tcgetpgrp(STDERR_FILENO);
    return foreground > 0 && foreground != getpgrp();
}

int cli_terminal_columns(int fd) {
    struct winsize size = {0};
    return ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

static void redraw(void) {
    char line[96];
    uint64_t now_ns = env_now_ns(progress.env);
    progress.due_ns = now_ns + REDRAW_NS;
    env_timer_start(progress.env, &progress.timer, progress.due_ns);
    progress.is_shown = !is_background_job(); /* it would overwrite what the user is typing */
    if (!progress.is_shown) return;
    (void)snprintf(line, sizeof(line), "%u s: %s",
                   (unsigned)((now_ns - progress.started_ns) / NS_PER_S), progress.activity);
    (void)fflush(stdout);
    /* A line that wraps could not be erased. */
    (void)fprintf(stderr, "\033[K%.*s\r", cli_terminal_columns(STDERR_FILENO) - 1, line);
}

static void on_timer(void *arg) {
    (void)arg;
    if (progress.refresh != NULL) progress.refresh(progress.arg);
    redraw();
}

void cli_progress_begin(struct env *env, const char *activity, void (*refresh)(void *arg),
                        void *arg) {
    const char *terminal = getenv("TERM");
    if (!isatty(STDERR_FILENO) || (terminal != NULL && strcmp(terminal, "dumb") == 0)) return;
    progress.env = env;
    progress.refresh = refresh;
    progress.arg = arg;
    progress.started_ns = env_now_ns(env);
    progress.due_ns = progress.started_ns + DELAY_NS;
    env_timer_init(&progress.timer, on_timer, NULL);
    env_timer_start(env, &progress.timer, progress.due_ns);
    cli_progress_set("%s", activity);
}

void cli_progress_set(const char *format, ...) {
    if (progress.env == NULL) return;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(progress.activity, sizeof(progress.activity), format, arguments);
    va_end(arguments);
    progress.activity[strcspn(progress.activity, "\n")] = '\0';
    /* Work that keeps the loop busy delays the timer. */
    if (env_now_ns(progress.env) >= progress.due_ns + REDRAW_NS) redraw();
}

void cli_progress_hide(void) {
    if (progress.is_shown) (void)fputs("\033[K", stderr);
    progress.is_shown = false;
}

void cli_progress_end(void) {
    if (progress.env != NULL) env_timer_stop(&progress.timer);
    progress.env = NULL;
    cli_progress_hide();
}

static void wake(void *arg) { env_stop(arg); }

/* Every answer stops the loop, and so does every question that is withdrawn. */
void cli_pause_until(struct env *env, uint64_t duration_ns, const bool *done) {
    struct env_timer timer = {0};
    env_timer_init(&timer, wake, env);
    env_timer_start(env, &timer, env_now_ns(env) + duration_ns);
    while (env_timer_started(&timer) && !*done)
        env_run(env);
    env_timer_stop(&timer);
}

void cli_pause(struct env *env, uint64_t duration_ns) {
    const bool never = false;
    cli_pause_until(env, duration_ns, &never);
}
