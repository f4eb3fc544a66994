/* cairnd_service.c - see cairnd_service_internal.h. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cairnd_service_internal.h"
#include "log_format.h"

enum { ATTEMPTS_PER_WARNING = 60 };

/* JOURNAL_STREAM is inherited, so it counts only if it names this very file (systemd.exec(5)). */
static bool logs_to_journal(void) {
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat info;
    char own[48];
    if (stream == NULL || fstat(STDERR_FILENO, &info) != 0) return false;
    (void)snprintf(own, sizeof own, "%ju:%ju", (uintmax_t)info.st_dev, (uintmax_t)info.st_ino);
    return strcmp(stream, own) == 0;
}

const char *cairnd_service_mark_priorities(void) {
    static const char *const syslog_priorities[] = {
        [LOG_DEBUG] = "<7>", [LOG_INFO] = "<6>", [LOG_WARN] = "<4>", [LOG_ERROR] = "<3>"};
    if (!logs_to_journal()) return "";
    log_set_prefixes(syslog_priorities);
    return syslog_priorities[LOG_ERROR];
}

static void refuse_stream(void *arg, struct stream *stream) {
    (void)arg;
    stream_abort(stream);
}

static void stop_loop(void *env) { env_stop(env); }

void cairnd_service_await_address(struct env *env, const char *host) {
    struct listener *listener;
    struct env_timer pause;
    struct error error;
    env_timer_init(&pause, stop_loop, env);
    unsigned attempts = 0;
    /* Port 0 is any free port, so only the address can be at fault. */
    while (env_listen(env, host, 0, refuse_stream, NULL, &listener, &error) != STATUS_OK) {
        if (attempts++ % ATTEMPTS_PER_WARNING == 0)
            log_warn(env_log(env), "node", "waiting for the address %s: %s", host, error.message);
        env_timer_start(env, &pause, env_deadline_ns(env, NS_PER_S));
        env_run(env);
    }
    listener_close(listener);
}
