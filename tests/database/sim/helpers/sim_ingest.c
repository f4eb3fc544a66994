/* sim_ingest.c - see sim_ingest.h. A run is added to the file of the engine's last flush, so a
 * restart and `cairn recover` find it with the unchanged engine. */
#include "sim_ingest.h"

#include "engine_mem.h"
#include "mem.h"

static struct sim_ingest_counts counts;

struct sim_ingest_counts sim_ingest_counts(void) { return counts; }

/* The part of the run below the first existing key in [its first key, its last key). */
static struct slice cut_run(struct engine *engine, struct slice run) {
    struct slice rest = run, part = slice_of(run.data, 0);
    struct engine_iterator *it =
        engine->ops->iterator_new(engine, &(struct engine_iterator_options){0});
    struct write_op op;
    while (write_batch_next(&rest, &op)) {
        if (part.len == 0) engine_iterator_seek(it, op.key);
        int order = engine_iterator_valid(it) ? slice_compare(op.key, engine_iterator_key(it)) : -1;
        if (order == 0 && part.len == 0 && slice_equal(op.value, engine_iterator_value(it)))
            counts.replayed++;
        if (order > 0 || (order == 0 && rest.len > 0)) break;
        part.len = run.len - rest.len;
    }
    engine_iterator_free(it);
    return part;
}

static enum status copy_entry(void *writer, struct slice key, struct slice value,
                              struct error *error) {
    return snapshot_writer_add(writer, key, value, error);
}

/* The engine loads the entries as a sequence of puts, so they need not be sorted. */
static enum status append_to_file(struct engine_mem *engine, struct slice run,
                                  struct error *error) {
    struct snapshot_writer *writer;
    struct write_op op;
    uint64_t mark;
    TRY(snapshot_writer_open(engine->env, engine->path, 0, &writer, error));
    enum status status =
        snapshot_file_read(engine->env, engine->path, copy_entry, writer, &mark, error);
    if (status == STATUS_NOT_FOUND) status = STATUS_OK;
    while (status == STATUS_OK && write_batch_next(&run, &op))
        status = snapshot_writer_add(writer, op.key, op.value, error);
    if (status == STATUS_OK) return snapshot_writer_commit(writer, error);
    snapshot_writer_abandon(writer);
    return status;
}

/* Publishes the run's sequence number in advance, so that new snapshots will see the run. */
static bool prepare_ingest(struct engine *base) {
    struct engine_mem *engine = CONTAINER_OF(base, struct engine_mem, base);
    if (prng_below(&engine->prng, 4) == 0) return false; /* replicas decide independently */
    engine->sequence++;
    return true;
}

static enum status ingest(struct engine *base, struct slice run, size_t *bytes,
                          struct error *error) {
    struct engine_mem *engine = CONTAINER_OF(base, struct engine_mem, base);
    struct slice part = cut_run(base, run);
    if (part.len == 0 || engine->flush.running) return STATUS_OK; /* a flush replaces the file */
    TRY(append_to_file(engine, part, error));
    engine->sequence--;
    mem_apply(engine, part);
    if (part.len == run.len)
        counts.whole++;
    else
        counts.partial++;
    *bytes = part.len;
    return STATUS_OK;
}

static void add_ingestion(struct engine *engine) {
    static struct engine_ops ops;
    if (engine->ops != &engine_mem_ops) return;
    ops = engine_mem_ops;
    ops.prepare_ingest = prepare_ingest;
    ops.ingest = ingest;
    engine->ops = &ops;
}

void sim_ingest_enable(struct sim_cluster *cluster, struct thresholds *thresholds) {
    uint32_t keys_min = (uint32_t)thresholds->values[THRESHOLD_INGEST_RUN];
    if (keys_min == 0) return;
    for (uint64_t node = 1; node <= cluster->node_count; node++) {
        struct cairn_node_options *options = &cluster->options[node];
        options->thresholds = thresholds;
        options->on_engine_open = add_ingestion;
        options->writes_per_turn = keys_min; /* only a larger batch is searched for runs */
    }
}
