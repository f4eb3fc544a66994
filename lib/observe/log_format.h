/* log_format.h - lets a program replace the layout of its log lines. */
#ifndef CAIRN_LOG_FORMAT_H
#define CAIRN_LOG_FORMAT_H

#include <stdarg.h>

#include "buf.h"
#include "log.h"

/* One call of log_write. */
struct log_event {
    struct slice time; /* RFC 3339; empty if the log has no clock */
    const char *level, *module;
    uint64_t node_id;    /* 0: not known */
    const char *message; /* the expansion of `format`, truncated, control characters as blanks */
    const char *format;
    va_list arguments; /* of `format`; read them through va_copy */
};

/* Appends the line, without a newline. */
typedef void log_formatter(struct log_event *event, struct buf *line);

/* For every log of the process; NULL restores plain text. Call it before starting threads. */
void log_set_formatter(log_formatter *formatter);

/* Starts each line of every log with the text for its level. The array is indexed by enum
 * log_level, and must stay valid. Call it before starting threads. */
void log_set_prefixes(const char *const *by_level);

/* Asked before each line of any log of the process is formatted; false drops it. NULL: none. */
typedef bool log_gate(struct log *log, enum log_level level);
void log_set_gate(log_gate *gate);

#endif
