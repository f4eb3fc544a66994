/* log.c - one line per event, for people first and for machines second (logfmt).
 *
 * A line is built in a fixed buffer and written at once, so that lines of several processes on one
 * terminal do not mix. Which clock and where to write belong to the log's owner. */
#include "log.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "buf.h"
#include "log_format.h"

enum { LOG_LINE_MAX = 1024 };

static const struct {
    const char *name;
    const char *padded;
    const char *colour;
} levels[] = {
    [LOG_DEBUG] = {"debug", "debug", "\033[2m"},
    [LOG_INFO] = {"info", "info ", "\033[32m"},
    [LOG_WARN] = {"warn", "warn ", "\033[33m"},
    [LOG_ERROR] = {"error", "error", "\033[31m"},
};

static void write_stderr(void *arg, struct slice line) {
    (void)arg;
    while (line.len > 0) {
        ssize_t written = write(STDERR_FILENO, line.data, line.len);
        if (written <= 0) return; /* there is nobody left to tell */
        line = slice_from(line, (size_t)written);
    }
}

void log_init_stderr(struct log *log, enum log_level level) {
    const char *no_colour = getenv("NO_COLOR");
    bool colour = isatty(STDERR_FILENO) && (no_colour == NULL || no_colour[0] == '\0');
    *log = (struct log){.level = level, .colour = colour, .write = write_stderr};
}

void log_init_null(struct log *log) { *log = (struct log){.level = LOG_ERROR}; }

static void append_time(struct buf *line, uint64_t wall_ns) {
    uint64_t ms = wall_ns / 1000000;
    time_t seconds = (time_t)(ms / 1000);
    struct tm utc;
    char text[sizeof("1970-01-01T00:00:00")];
    (void)strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &utc));
    buf_printf(line, "%s.%03uZ", text, (unsigned)(ms % 1000));
}

/* Where the key=value pairs begin: at the blank before the first key, or at the end. */
static size_t find_pairs(const char *text) {
    size_t blank = 0;
    size_t i = 0;
    for (; text[i] != '\0'; i++) {
        if (text[i] == ' ') blank = i;
        if (text[i] == '=' && i > 0 && text[i - 1] != ' ') return blank;
    }
    return i;
}

/* A message may carry bytes from outside: they must not forge lines or move the cursor. */
static void defuse(char *text) {
    for (; *text != '\0'; text++) {
        unsigned char c = (unsigned char)*text;
        if (c < 0x20 || c == 0x7f) *text = ' ';
    }
}

static log_formatter *custom_formatter;

void log_set_formatter(log_formatter *formatter) { custom_formatter = formatter; }

static const char *const *prefixes;

void log_set_prefixes(const char *const *by_level) { prefixes = by_level; }

static log_gate *line_gate;

void log_set_gate(log_gate *gate) { line_gate = gate; }

static void format_text(const struct log *log, enum log_level level, const struct log_event *event,
                        struct buf *line) {
    const char *message = event->message;
    buf_append_slice(line, event->time);
    if (event->time.len > 0) buf_append_byte(line, ' ');
    if (log->colour) buf_append_string(line, levels[level].colour);
    buf_append_string(line, levels[level].padded);
    if (log->colour) buf_append_string(line, "\033[0m");
    buf_printf(line, " %s: ", event->module);
    size_t pairs = find_pairs(message);
    buf_append(line, message, pairs);
    if (log->node_id != 0) {
        buf_printf(line, "%snode=%llu", pairs > 0 ? " " : "", (unsigned long long)log->node_id);
        if (pairs == 0 && message[0] != '\0') buf_append_byte(line, ' ');
    }
    buf_append_string(line, message + pairs);
}

void log_write(struct log *log, enum log_level level, const char *module, const char *format, ...) {
    if (log == NULL || log->write == NULL || level < log->level) return;
    if (line_gate != NULL && !line_gate(log, level)) return;
    char message[LOG_LINE_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    defuse(message);

    struct buf line = BUF_INIT, time = BUF_INIT;
    if (log->wall_ns != NULL) append_time(&time, log->wall_ns(log->wall_arg));
    struct log_event event = {.time = buf_slice(&time),
                              .level = levels[level].name,
                              .module = module,
                              .node_id = log->node_id,
                              .message = message,
                              .format = format};
    if (prefixes != NULL) buf_append_string(&line, prefixes[level]);
    va_start(event.arguments, format);
    if (custom_formatter != NULL)
        custom_formatter(&event, &line);
    else
        format_text(log, level, &event, &line);
    va_end(event.arguments);
    buf_deinit(&time);
    buf_append_byte(&line, '\n');
    log->write(log->write_arg, buf_slice(&line));
    buf_deinit(&line);
}

bool log_level_parse(const char *text, enum log_level *out) {
    for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++) {
        if (strcmp(text, levels[i].name) == 0) {
            *out = (enum log_level)i;
            return true;
        }
    }
    return false;
}
