/* trace.c - samples, numbers and times spans. Exporting them is the job of a later chapter. */
#include "trace.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <utlist.h>

#include "codec.h"
#include "env_impl.h"
#include "mem.h"

#define CALL_MASK UINT64_C(0xfff)
enum { SYNCS_MAX = 4096 /* spans that wait for an fsync; further ones are left out */ };

static_assert(TRACE_CALLS_MAX <= CALL_MASK, "a context can number every call");

struct tracer *tracer_of(const struct env *env) { return env->core->tracer; }

void tracer_install(struct env *env, struct tracer *tracer) {
    env_random(env, "tracer", &tracer->prng);
    env->core->tracer = tracer;
}

void tracer_remove(struct env *env) {
    struct tracer *tracer = tracer_of(env);
    struct trace_span *span, *next;
    DL_FOREACH_SAFE(tracer->syncs, span, next) { trace_span_free(span); }
    tracer->syncs = NULL;
    env->core->tracer = NULL;
}

static struct trace_span *begin_span(struct env *env, uint64_t context, enum trace_kind kind,
                                     const char *name) {
    struct trace_span *span = MEM_NEW(struct trace_span);
    span->env = env;
    span->root_id = context & ~CALL_MASK;
    span->parent_id = context;
    span->id = prng_u64(&tracer_of(env)->prng) | 1;
    span->kind = kind;
    span->start_ns = env_now_ns(env);
    (void)snprintf(span->name, sizeof span->name, "%s", name);
    return span;
}

static bool is_sampled(struct tracer *tracer) {
    return (double)(prng_u64(&tracer->prng) >> 11) * 0x1p-53 < tracer->sample_rate;
}

struct trace_span *trace_begin_root(struct env *env, const char *name, bool forced) {
    struct tracer *tracer = tracer_of(env);
    if (tracer == NULL || tracer->suspended || !(forced || is_sampled(tracer))) return NULL;
    struct trace_span *root = begin_span(env, 0, TRACE_SERVER, name);
    root->id = root->root_id = prng_between(&tracer->prng, CALL_MASK + 1, UINT64_MAX) & ~CALL_MASK;
    DL_PREPEND(tracer->roots, root);
    return root;
}

struct trace_span *trace_begin_call(struct env *env, uint64_t *context, const char *name) {
    if (*context == 0) return NULL;
    struct trace_span *root = NULL;
    if (tracer_of(env) != NULL) DL_SEARCH_SCALAR(tracer_of(env)->roots, root, id, *context);
    *context = 0;
    if (root == NULL || ++root->calls > TRACE_CALLS_MAX) return NULL;
    struct trace_span *span = begin_span(env, root->id, TRACE_CLIENT, name);
    *context = span->id = root->id | root->calls;
    return span;
}

struct trace_span *trace_begin_server(struct env *env, uint64_t context, const char *name) {
    if (context == 0 || tracer_of(env) == NULL) return NULL;
    return begin_span(env, context, TRACE_SERVER, name);
}

struct trace_span *trace_begin_child(const struct trace_span *parent, const char *name) {
    if (parent == NULL || tracer_of(parent->env) == NULL) return NULL;
    struct trace_span *span = begin_span(parent->env, parent->root_id, TRACE_INTERNAL, name);
    span->parent_id = parent->id;
    return span;
}

static void add_attribute(struct trace_span *span, struct trace_attribute attribute) {
    assert(span->attribute_count < TRACE_ATTRIBUTES_MAX);
    span->attributes[span->attribute_count++] = attribute;
}

void trace_set_number(struct trace_span *span, const char *key, uint64_t number) {
    if (span != NULL) add_attribute(span, (struct trace_attribute){key, NULL, number});
}

void trace_set_text(struct trace_span *span, const char *key, const char *text) {
    if (span != NULL) add_attribute(span, (struct trace_attribute){key, mem_strdup(text), 0});
}

void trace_set_error(struct trace_span *span, const char *code) {
    if (span != NULL) span->failed = true;
    trace_set_text(span, "error.type", code);
}

void trace_end(struct trace_span *span, enum status status) {
    if (span == NULL) return;
    struct tracer *tracer = tracer_of(span->env);
    if (tracer == NULL) {
        trace_span_free(span);
        return;
    }
    span->end_ns = env_now_ns(span->env);
    if (status != STATUS_OK) trace_set_error(span, status_name(status));
    if (span->parent_id == 0) {
        DL_DELETE(tracer->roots, span);
        trace_set_number(span, "cairn.calls", span->calls);
    }
    tracer->on_span(tracer, span);
}

void trace_span_free(struct trace_span *span) {
    for (size_t i = 0; span != NULL && i < span->attribute_count; i++)
        mem_free(span->attributes[i].text);
    mem_free(span);
}

void trace_follow_sync(const struct trace_span *parent) {
    struct tracer *tracer = parent != NULL ? tracer_of(parent->env) : NULL;
    if (tracer == NULL || tracer->sync_count == SYNCS_MAX) return;
    struct trace_span *span = trace_begin_child(parent, "wal.fsync");
    DL_PREPEND(tracer->syncs, span);
    tracer->sync_count++;
}

void trace_sync_done(struct env *env, uint64_t start_ns) {
    struct tracer *tracer = tracer_of(env);
    if (tracer == NULL) return;
    struct trace_span *span, *next;
    DL_FOREACH_SAFE(tracer->syncs, span, next) {
        if (span->start_ns > start_ns) continue;
        DL_DELETE(tracer->syncs, span);
        tracer->sync_count--;
        span->start_ns = start_ns;
        trace_end(span, STATUS_OK);
    }
}

/* Collectors sample and shard by the last bytes, so these must look random. */
void trace_id_bytes(uint64_t context, uint8_t out[TRACE_ID_BYTES]) {
    store_u64be(out, context & ~CALL_MASK);
    store_u64be(out + 8, checksum64(slice_of(out, 8), 0));
}

struct trace_id_text trace_id_format(uint64_t context) {
    struct trace_id_text id;
    uint8_t bytes[TRACE_ID_BYTES];
    trace_id_bytes(context, bytes);
    (void)snprintf(id.text, sizeof id.text, "%016" PRIx64 "%016" PRIx64, load_u64be(bytes),
                   load_u64be(bytes + 8));
    return id;
}
