/* grader.c - runs one scenario and writes its trace, which exercises/tool/project/project_trace.py
 * reads. A line of the trace has five columns separated by tabs: kind, milliseconds, node, topic,
 * text. A line of the kind "fields" holds the fields of the next line. */
#include "grader.h"

#include <stdarg.h>
#include <stdio.h>

#include "challenge.h"
#include "codec.h"
#include "invariants.h"
#include "recorder.h"

enum { WORD_SHOWN_MAX = 32, TUPLES_SHOWN_MAX = 120, QUOTE_MAX = 400 };

static const struct scenario *const stages[] = {
    wal_scenarios,         rpc_scenarios,      raft_scenarios,
    persistence_scenarios, sharding_scenarios, transaction_scenarios,
    sql_scenarios,         moving_scenarios,   postgres_scenarios};
static FILE *trace;
static struct buf fields, blamed; /* of the next event, and of the failure */
static struct {
    const char *kind;
    unsigned count;
} totals[] = {{"send", 0}, {"crash", 0}, {"cut", 0}, {"fault", 0}};

static void append_field(struct buf *out, const char *name, const char *format, va_list arguments) {
    char value[1024];
    vsnprintf(value, sizeof(value), format, arguments);
    if (out->len > 0) buf_append_byte(out, '\n');
    buf_append_string(out, name);
    buf_append_byte(out, '=');
    buf_append_string(out, value);
}

void trace_field(const char *name, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    append_field(&fields, name, format, arguments);
    va_end(arguments);
}

void grader_blame(const char *name, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    append_field(&blamed, name, format, arguments);
    va_end(arguments);
}

static void write_line(const char *kind, unsigned node, const char *topic, const char *text) {
    fprintf(trace, "%s\t%" PRIu64 "\t%u\t%s\t", kind, cluster_now_ms(), node, topic);
    for (const char *end; (end = strchr(text, '\n')); text = end + 1)
        fprintf(trace, "%.*s\v", (int)(end - text), text);
    fputs(text, trace);
    fputc('\n', trace);
}

void trace_event(const char *kind, unsigned node, const char *topic, const char *text) {
    recorder_trace(kind, node);
    if (fields.len > 0) {
        buf_append_byte(&fields, 0);
        write_line("fields", node, "", (const char *)fields.data);
        buf_clear(&fields);
    }
    write_line(kind, node, topic, text);
    for (size_t i = 0; i < ARRAY_LEN(totals); i++)
        if (strcmp(totals[i].kind, kind) == 0) totals[i].count++;
}

void trace_format(const char *kind, unsigned node, const char *format, ...) {
    char text[4096];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    trace_event(kind, node, "", text);
}

void grader_fail(enum failure_kind kind, const char *topic, const char *format, ...) {
    static const char *const names[] = {[FAILURE_WRONG_REPLY] = "wrong-reply",
                                        [FAILURE_NO_PROGRESS] = "no-progress",
                                        [FAILURE_BAD_HISTORY] = "bad-history",
                                        [FAILURE_TOO_SLOW] = "too-slow",
                                        [FAILURE_TOO_LARGE] = "too-large",
                                        [FAILURE_BROKEN_RULE] = "broken-rule",
                                        [FAILURE_NOT_LOGGED] = "not-logged",
                                        [FAILURE_CRASH] = "crash",
                                        [FAILURE_STORM] = "storm"};
    char text[4096];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    invariants_trace_states();
    fields = blamed;
    trace_field("kind", "%s", names[kind]);
    trace_field("check", "%" PRIx64, checksum64(slice_of_string(format), 0));
    trace_event("failed", 0, topic, text);
    fflush(NULL);
    _Exit(1);
}

const char *grader_quote(const char *text) {
    if (!text) return "no reply";
    struct buf out = BUF_INIT;
    buf_append_byte(&out, '"');
    while (*text && out.len < QUOTE_MAX) {
        char shown[4 * TUPLES_SHOWN_MAX + 8];
        if (*text == '\n' || *text == '\t') {
            buf_append_string(&out, *text++ == '\n' ? "\\n" : "\\t");
            continue;
        }
        size_t len = *text == ' ' ? 1 : strcspn(text, " \n\t");
        if (strspn(text, " ") > WORD_SHOWN_MAX) {
            buf_printf(&out, " [%zu spaces] ", strspn(text, " "));
            text += strspn(text, " ");
            continue;
        }
        /* A long word is a random value, unless it is SQL without spaces. */
        bool shorten = len > (memchr(text, '(', len) ? TUPLES_SHOWN_MAX : WORD_SHOWN_MAX);
        buf_append_string(&out,
                          slice_print(slice_of(text, shorten ? 10 : len), shown, sizeof(shown)));
        if (shorten) buf_printf(&out, "...[%zu bytes]", len);
        text += len;
    }
    buf_append_string(&out, *text ? "...\"" : "\"");
    buf_append_byte(&out, 0);
    return (const char *)out.data;
}

static int run(const struct scenario *scenario, const char *seed, const char *trace_path,
               const char *rounds) {
    trace = trace_path ? fopen(trace_path, "w") : stdout;
    if (!trace) {
        perror(trace_path);
        return 2;
    }
    /* The code under test may crash at any moment. */
    if (!crash_handlers_install()) setvbuf(trace, NULL, _IOLBF, 0);
    recorder_start();
    cluster_create(scenario->node_count, strtoull(seed, NULL, 10), rounds);
    scenario->run();
    for (size_t i = 0; i < ARRAY_LEN(totals); i++)
        trace_field(totals[i].kind, "%u", totals[i].count);
    trace_event("passed", 0, "", scenario->requirement);
    fflush(NULL);
    /* Skips the leak check of a sanitizer: nodes have no shutdown code. */
    _Exit(0);
}

int main(int argc, char **argv) {
    for (size_t i = 0; i < ARRAY_LEN(stages); i++) {
        for (const struct scenario *each = stages[i]; each->name; each++) {
            if (argc == 1)
                printf("%zu\t%s\t%u\t%u\t%s\n", i + 1, each->name, each->node_count, each->seeds,
                       each->requirement);
            else if (argc >= 3 && strcmp(argv[1], each->name) == 0)
                return run(each, argv[2], argv[3], argc > 4 ? argv[4] : NULL);
        }
    }
    bool lists = argc == 2 && strcmp(argv[1], "challenges") == 0;
    for (const struct challenge *owner = challenge_first(); owner; owner = owner->next) {
        for (const struct scenario *each = owner->scenarios; each->name; each++) {
            if (lists)
                printf("%s\t%s\t%u\t%u\t%s\n", owner->name, each->name, each->node_count,
                       each->seeds, each->requirement);
            else if (argc >= 3 && strcmp(argv[1], each->name) == 0)
                return run(each, argv[2], argv[3], argc > 4 ? argv[4] : NULL);
        }
    }
    if (lists) return 0;
    if (argc > 1) fprintf(stderr, "usage: %s [SCENARIO SEED [TRACE_FILE [ROUNDS]]]\n", argv[0]);
    return argc > 1 ? 2 : 0;
}
