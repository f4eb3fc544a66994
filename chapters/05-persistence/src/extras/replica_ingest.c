/* replica_ingest.c - finds the runs in the turn's batch, and hands them to a worker. */
#include <assert.h>

#include "metrics_internal.h"
#include "replica_internal.h"
#include "threshold.h"

#define EXPECTED_NS (60 * NS_PER_MS)
#define EXCESS_MAX_NS (2 * NS_PER_S)
#define PAUSE_NS (60 * NS_PER_S)

/* An ingestion holds up all groups for several syncs, so the memtable is better on a slow disk.
 * Fast ingestions make up for an occasional slow one. Building the table does not count: if CPU
 * time is short, the memtable costs even more. */
static void pause_if_slow(struct apply_ingestion *ingestion, uint64_t sync_ns, uint64_t now_ns) {
    uint64_t total_ns = ingestion->excess_ns + sync_ns;
    ingestion->excess_ns = total_ns > EXPECTED_NS ? total_ns - EXPECTED_NS : 0;
    if (ingestion->excess_ns < EXCESS_MAX_NS) return;
    ingestion->excess_ns = 0;
    ingestion->paused_until_ns = now_ns + PAUSE_NS;
    ingestion->pause_reason = INGEST_SLOW_DISK;
}

static void pause_after_error(struct apply_ingestion *ingestion, struct env *env) {
    bool is_transient = ingestion->status != STATUS_UNSUPPORTED;
    ingestion->paused_until_ns = is_transient ? env_now_ns(env) + PAUSE_NS : UINT64_MAX;
    ingestion->pause_reason = INGEST_ERROR;
    log_warn(env_log(env), "replica", "ingestion failed; using the memtable %s error=\"%s\"",
             is_transient ? "for a minute" : "until restart", ingestion->error.message);
}

static void ingest_run(void *arg) {
    struct replica_set *set = arg;
    struct apply_ingestion *ingestion = &set->ingestion;
    ingestion->status = engine_ingest(set->options.engine, buf_slice(&ingestion->run),
                                      &ingestion->taken_bytes, &ingestion->error);
}

/* Only a leader is likely to read the run soon. One that goes through the memtable counts too,
 * because a compaction may have rewritten it by the end of the load. */
static void warm_later(struct replica_set *set, struct slice run) {
    for (const struct replica *each = set->applying; each != NULL; each = each->next_applying) {
        if (!each->leads || each->collected == each->applied) continue;
        engine_warming_add(set->ingestion.warming, run);
        return;
    }
}

static void on_ingested(void *arg) {
    struct replica_set *set = arg;
    struct apply_ingestion *ingestion = &set->ingestion;
    assert(ingestion->taken_bytes <= ingestion->run.len);
    assert(set->written_bytes + ingestion->run.len == ingestion->ordinary_end);
    engine_ingest_end(set->options.engine);
    struct ingest_report report = engine_ingest_report(set->options.engine);
    pause_if_slow(ingestion, report.sync_ns, env_now_ns(set->env));
    if (ingestion->status != STATUS_OK) {
        pause_after_error(ingestion, set->env);
        report.fallback = INGEST_ERROR;
    }
    if (ingestion->taken_bytes == 0) counter_add(ingestion->fallbacks[report.fallback], 1);
    counter_add(ingestion->ingested_bytes, ingestion->taken_bytes);
    set->written_bytes += ingestion->taken_bytes;
    if (ingestion->taken_bytes > 0) ingestion->ordinary_end = set->written_bytes;
    warm_later(set, buf_slice(&ingestion->run));
    buf_deinit(&ingestion->run);
    env_post(set->env, &set->again_task);
}

static const char *const fallback_labels[INGEST_FALLBACK_COUNT] = {
    [INGEST_UNAVAILABLE] = "{reason=\"unavailable\"}",
    [INGEST_OVERLAP] = "{reason=\"overlap\"}",
    [INGEST_LEVEL0] = "{reason=\"level0\"}",
    [INGEST_FILE_LIMIT] = "{reason=\"file_limit\"}",
    [INGEST_SLOW_DISK] = "{reason=\"slow_disk\"}",
    [INGEST_ERROR] = "{reason=\"error\"}"};

void replica_ingest_enable(struct replica_set *set, size_t cache_bytes) {
    set->ingestion.is_enabled = true;
    set->ingestion.warming = engine_warming_new(set->env, set->options.engine, cache_bytes);
    set->ingestion.work = (struct env_work){.run = ingest_run, .done = on_ingested, .arg = set};
    set->ingestion.ingested_bytes =
        metrics_counter(set->options.metrics, "cairn_raft_ingested_bytes_total",
                        "Bytes of sorted writes that bypassed the memtable.");
    for (size_t i = 0; i < INGEST_FALLBACK_COUNT; i++)
        set->ingestion.fallbacks[i] = metrics_labelled_counter(
            set->options.metrics, "cairn_raft_ingest_fallbacks_total",
            "Sorted runs that were not ingested, by reason.", fallback_labels[i]);
}

/* A simulation lowers both minimums to the same value, so that only the keys count. */
static struct slice find_run(const struct env *env, struct slice writes) {
    size_t keys_min = threshold_value(env, THRESHOLD_INGEST_RUN, ENGINE_INGEST_KEYS_MIN);
    size_t bytes_min = threshold_value(env, THRESHOLD_INGEST_RUN, ENGINE_INGEST_BYTES_MIN);
    return engine_ingest_find_run_of(writes, keys_min, bytes_min);
}

/* The applied indexes of several groups can form a run, but must not be durable before the data. */
static bool holds_data(struct slice run) {
    struct write_op first;
    return write_batch_next(&run, &first) && slice_compare(first.key, REPLICA_LOCAL_KEYS_END) >= 0;
}

/* If the run cannot be ingested now, counts the reason. */
static bool try_begin(struct replica_set *set) {
    enum ingest_fallback reason = set->ingestion.pause_reason;
    if (env_now_ns(set->env) >= set->ingestion.paused_until_ns) {
        if (engine_ingest_begin(set->options.engine)) return true;
        reason = engine_ingest_report(set->options.engine).fallback;
    }
    counter_add(set->ingestion.fallbacks[reason], 1);
    return false;
}

enum status replica_ingest_next(struct replica_set *set, struct slice *rest) {
    struct apply_ingestion *ingestion = &set->ingestion;
    assert(set->written_bytes + rest->len == set->batch->bytes.len);
    if (!ingestion->is_enabled) return STATUS_OK;
    if (ingestion->ordinary_end <= set->written_bytes) {
        struct slice run = find_run(set->env, *rest);
        size_t before_bytes = (size_t)(run.data - rest->data);
        ingestion->ordinary_end = set->written_bytes + (before_bytes > 0 ? before_bytes : run.len);
        bool is_next = before_bytes == 0 && holds_data(run);
        if (is_next && try_begin(set)) {
            threshold_note(set->env, THRESHOLD_INGEST_RUN);
            buf_append_slice(&ingestion->run, run); /* the batch may grow and move meanwhile */
            /* All groups wait for this work, so it must not queue behind a flush. */
            env_work_submit(set->env, LANE_READ, &ingestion->work);
            return STATUS_BUSY;
        }
        if (is_next) warm_later(set, run);
    }
    assert(set->written_bytes < ingestion->ordinary_end);
    assert(ingestion->ordinary_end <= set->batch->bytes.len);
    rest->len = ingestion->ordinary_end - set->written_bytes;
    return STATUS_OK;
}
