/* trace.h - spans: the timed steps of a sampled request (Sigelman et al., "Dapper", 2010).
 *
 * The node at which a request arrives decides whether to trace it, and begins the root span. From
 * there on `request.trace_id`, which every RPC frame carries, holds a *context*:
 *
 *     52 bits: the trace        12 bits: 0 for the root span, n for its nth call
 *
 * A context is also the ID of that span, so the receiver learns its trace and its parent from one
 * word. Other spans have random IDs.
 *
 * An untraced request has context 0 and NULL spans; every function that takes a span accepts NULL.
 * Spans must hold no keys, values or error messages, which can quote them. Loop only; nothing
 * suspends. */
#ifndef CAIRN_TRACE_H
#define CAIRN_TRACE_H

#include "env.h"

enum {
    TRACE_CALLS_MAX = 1000, /* per trace; further calls are only counted */
    TRACE_ATTRIBUTES_MAX = 6,
    TRACE_NAME_BYTES = 32,
    TRACE_ID_BYTES = 16
};

/* Numbered as in OpenTelemetry. */
enum trace_kind { TRACE_INTERNAL = 1, TRACE_SERVER, TRACE_CLIENT };

struct trace_attribute {
    const char *key; /* static */
    char *text;      /* owned; NULL: the value is `number` */
    uint64_t number;
};

struct trace_span {
    struct env *env;
    uint64_t root_id, id, parent_id; /* a root's parent is 0 */
    uint64_t start_ns, end_ns;       /* by env_now_ns */
    char name[TRACE_NAME_BYTES];
    enum trace_kind kind;
    bool failed;
    struct trace_attribute attributes[TRACE_ATTRIBUTES_MAX];
    size_t attribute_count;
    uint64_t calls;                 /* of a root */
    struct trace_span *prev, *next; /* in the tracer's lists, and later in the exporter's */
};

/* Embedded in its exporter. Zero what is not set. */
struct tracer {
    double sample_rate; /* 0 to 1 */
    bool suspended;     /* the exporter is behind: no trace begins */
    /* Takes over a span that has ended, and releases it with trace_span_free. */
    void (*on_span)(struct tracer *tracer, struct trace_span *span);
    /* Private. */
    struct prng prng;
    struct trace_span *roots, *syncs;
    size_t sync_count;
};

/* At most once per env. The tracer is borrowed until tracer_remove, after which open spans are
 * discarded when they end. */
void tracer_install(struct env *env, struct tracer *tracer);
void tracer_remove(struct env *env);
/* NULL: tracing is off. */
struct tracer *tracer_of(const struct env *env);

/* NULL unless the request is sampled. `forced` overrides the sample rate. */
struct trace_span *trace_begin_root(struct env *env, const char *name, bool forced);
/* Begins the span of an outgoing call, for a root span that is open on this node. Replaces *context
 * with the context to send, which is 0 if the result is NULL. */
struct trace_span *trace_begin_call(struct env *env, uint64_t *context, const char *name);
/* The receiving side of a call, on any node. */
struct trace_span *trace_begin_server(struct env *env, uint64_t context, const char *name);
struct trace_span *trace_begin_child(const struct trace_span *parent, const char *name);

/* Each adds one of at most TRACE_ATTRIBUTES_MAX attributes. Text is copied, and must be UTF-8. */
void trace_set_number(struct trace_span *span, const char *key, uint64_t number);
void trace_set_text(struct trace_span *span, const char *key, const char *text);
void trace_set_error(struct trace_span *span, const char *code);
/* Passes the span to the tracer. Any status but OK is set as its error. */
void trace_end(struct trace_span *span, enum status status);
void trace_span_free(struct trace_span *span);

/* One fsync serves many requests, which the WAL does not know. This gives `parent` a child for the
 * next fsync that begins, even if the parent ends first. */
void trace_follow_sync(const struct trace_span *parent);
/* For the WAL: the fsync that began at `start_ns` has ended. */
void trace_sync_done(struct env *env, uint64_t start_ns);

/* The ID under which collectors know the trace of a context. */
void trace_id_bytes(uint64_t context, uint8_t out[TRACE_ID_BYTES]);
struct trace_id_text {
    char text[2 * TRACE_ID_BYTES + 1];
};
struct trace_id_text trace_id_format(uint64_t context);

#endif
