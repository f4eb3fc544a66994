/* engine_ingest.c - the part of ingestion that does not depend on the engine. */
#include "engine_ingest.h"

#include <assert.h>

#include "engine_impl.h"

static bool continues_run(const struct write_op *previous, const struct write_op *op) {
    return previous->kind == WRITE_PUT && op->kind == WRITE_PUT && previous->key.len > 0 &&
           slice_compare(previous->key, op->key) < 0 && previous->key.data[0] == op->key.data[0];
}

struct slice engine_ingest_find_run_of(struct slice writes, size_t keys_min, size_t bytes_min) {
    assert(keys_min >= 2); /* a lone deletion would count as a run */
    struct write_op previous = {.kind = WRITE_DELETE}, op;
    const uint8_t *start = writes.data, *end = writes.data;
    size_t keys = 0;
    for (; write_batch_next(&writes, &op); previous = op, end = writes.data, keys++) {
        if (continues_run(&previous, &op)) continue;
        if (keys >= keys_min && (size_t)(end - start) >= bytes_min) break;
        start = end;
        keys = 0;
    }
    struct slice run = slice_of(start, (size_t)(end - start));
    return keys >= keys_min && run.len >= bytes_min ? run : writes;
}

struct slice engine_ingest_find_run(struct slice writes) {
    return engine_ingest_find_run_of(writes, ENGINE_INGEST_KEYS_MIN, 0);
}

bool engine_ingest_begin(struct engine *engine) {
    assert(!engine->is_ingesting);
    engine->ingest_report = (struct ingest_report){.fallback = INGEST_UNAVAILABLE};
    engine->is_ingesting = engine->ops->ingest && engine->ops->prepare_ingest(engine);
    return engine->is_ingesting;
}

void engine_ingest_end(struct engine *engine) { engine->is_ingesting = false; }

enum status engine_ingest(struct engine *engine, struct slice run, size_t *bytes,
                          struct error *error) {
    assert(engine->is_ingesting && run.len > 0);
    *bytes = 0;
    return engine->ops->ingest(engine, run, bytes, error);
}

struct ingest_report engine_ingest_report(const struct engine *engine) {
    assert(!engine->is_ingesting);
    return engine->ingest_report;
}
