/* replica_ingest.c - finds the runs in the turn's batch, and hands them to a worker. */
#include "engine_ingest.h"
#include "feature_level.h"
#include "replica_internal.h"

#define EXPECTED_NS (60 * NS_PER_MS)
#define EXCESS_MAX_NS (2 * NS_PER_S)
#define PAUSE_NS (60 * NS_PER_S)

/* An ingestion holds up all groups for several syncs, so the memtable is better on a slow disk.
 * Fast ingestions make up for an occasional slow one. */
static void pause_if_slow(struct apply_ingestion *ingestion, uint64_t now_ns) {
    uint64_t total_ns = ingestion->excess_ns + (now_ns - ingestion->started_ns);
    ingestion->excess_ns = total_ns > EXPECTED_NS ? total_ns - EXPECTED_NS : 0;
    if (ingestion->excess_ns < EXCESS_MAX_NS) return;
    ingestion->excess_ns = 0;
    ingestion->paused_until_ns = now_ns + PAUSE_NS;
}

static void ingest_run(void *arg) {
    struct replica_set *set = arg;
    struct apply_ingestion *ingestion = &set->ingestion;
    ingestion->status = engine_ingest(set->options.engine, buf_slice(&ingestion->run),
                                      &ingestion->taken_bytes, &ingestion->error);
}

static void on_ingested(void *arg) {
    struct replica_set *set = arg;
    struct apply_ingestion *ingestion = &set->ingestion;
    engine_ingest_end(set->options.engine);
    pause_if_slow(ingestion, env_now_ns(set->env));
    if (ingestion->status != STATUS_OK)
        log_warn(env_log(set->env), "replica", "ingestion failed; using the memtable error=\"%s\"",
                 ingestion->error.message);
    counter_add(ingestion->ingested_bytes, ingestion->taken_bytes);
    set->written_bytes += ingestion->taken_bytes;
    if (ingestion->taken_bytes > 0) ingestion->ordinary_end = set->written_bytes;
    buf_deinit(&ingestion->run);
    env_post(set->env, &set->again_task);
}

void replica_ingest_enable(struct replica_set *set) {
    set->ingestion.work = (struct env_work){.run = ingest_run, .done = on_ingested, .arg = set};
    set->ingestion.ingested_bytes =
        metrics_counter(set->options.metrics, "cairn_raft_ingested_bytes_total",
                        "Bytes of sorted writes that bypassed the memtable.");
}

enum status replica_ingest_next(struct replica_set *set, struct slice *rest) {
    struct apply_ingestion *ingestion = &set->ingestion;
    if (ingestion->ingested_bytes == NULL || env_now_ns(set->env) < ingestion->paused_until_ns ||
        !feature_enabled(log_store_features(set->options.log), FEATURE_LEVEL_6))
        return STATUS_OK;
    if (ingestion->ordinary_end <= set->written_bytes) {
        struct slice run = engine_ingest_find_run(*rest);
        size_t before_bytes = (size_t)(run.data - rest->data);
        ingestion->ordinary_end = set->written_bytes + (before_bytes > 0 ? before_bytes : run.len);
        if (before_bytes == 0 && engine_ingest_begin(set->options.engine)) {
            ingestion->started_ns = env_now_ns(set->env);
            buf_append_slice(&ingestion->run, run); /* the batch may grow and move meanwhile */
            /* All groups wait for this work, so it must not queue behind a flush. */
            env_work_submit(set->env, LANE_READ, &ingestion->work);
            return STATUS_BUSY;
        }
    }
    rest->len = ingestion->ordinary_end - set->written_bytes;
    return STATUS_OK;
}
