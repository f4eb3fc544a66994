/* engine_warming.c - see the header. */
#include "engine_warming.h"

#include <utlist.h>

#include "codec.h"
#include "engine_impl.h"
#include "mem.h"

/* A compaction's output is not cached either, and RocksDB rewrites every table that was ingested
 * while a snapshot was open, once that is released. A short pause may not be the end of the load,
 * so each run is read again after a long one. That costs little if it is still cached. */
#define SHORT_PAUSE_NS (100 * NS_PER_MS)
#define LONG_PAUSE_NS (2 * NS_PER_S)
enum { STRIDE_BYTES = 8 * 1024 }; /* of a run; each of RocksDB's blocks holds more */

struct sampled_run {
    struct sampled_run *next, *prev;
    size_t size_bytes;
    bool was_read;
    struct buf keys; /* ascending, each by put_bytes */
    struct buf end;  /* above the last of them */
};

struct engine_warming {
    struct env *env;
    struct engine *engine;
    struct sampled_run *unread, *read_once; /* both oldest first */
    size_t runs_bytes, cache_bytes;
    uint64_t busy_ns; /* when a run last arrived, or the engine was found compacting */
    struct env_timer timer;
    struct sampled_run *current; /* a worker reads it; NULL: none does */
    struct engine_snapshot *snapshot;
    struct env_work work;
};

static void free_run(struct sampled_run *run) {
    buf_deinit(&run->keys);
    buf_deinit(&run->end);
    mem_free(run);
}

static void append(struct engine_warming *warming, struct sampled_run **list,
                   struct sampled_run *run) {
    DL_APPEND(*list, run);
    warming->runs_bytes += run->size_bytes;
}

static struct sampled_run *take_first(struct engine_warming *warming, struct sampled_run **list) {
    struct sampled_run *run = *list;
    DL_DELETE(*list, run);
    warming->runs_bytes -= run->size_bytes;
    return run;
}

static void forget_oldest(struct engine_warming *warming, size_t kept_bytes) {
    while (warming->runs_bytes > kept_bytes)
        free_run(take_first(warming, warming->read_once ? &warming->read_once : &warming->unread));
}

static void schedule(struct engine_warming *warming) {
    if (warming->current != NULL) return;
    if (warming->runs_bytes == 0) {
        env_timer_stop(&warming->timer);
        return;
    }
    uint64_t pause_ns = warming->unread != NULL ? SHORT_PAUSE_NS : LONG_PAUSE_NS;
    env_timer_start(warming->env, &warming->timer, warming->busy_ns + pause_ns);
}

/* If keys were deleted meanwhile, no seek passes them twice. An error is left to whoever needs the
 * data. */
static void read_blocks(void *arg) {
    const struct engine_warming *warming = arg;
    struct engine_iterator_options options = {.upper = buf_slice(&warming->current->end),
                                              .snapshot = warming->snapshot};
    struct engine_iterator *it = engine_iterator_new(warming->engine, &options);
    struct reader keys = reader_of(buf_slice(&warming->current->keys));
    bool is_valid = engine_iterator_seek(it, get_bytes(&keys));
    while (is_valid && keys.len > 0) {
        struct slice key = get_bytes(&keys);
        if (slice_compare(engine_iterator_key(it), key) < 0)
            is_valid = engine_iterator_seek(it, key);
    }
    engine_iterator_free(it);
}

static void on_read(void *arg) {
    struct engine_warming *warming = arg;
    engine_snapshot_release(warming->engine, warming->snapshot);
    struct sampled_run *run = warming->current;
    warming->current = NULL;
    if (run->was_read) {
        free_run(run);
    } else {
        run->was_read = true;
        append(warming, &warming->read_once, run);
    }
    schedule(warming);
}

static void read_next_run(void *arg) {
    struct engine_warming *warming = arg;
    struct engine *engine = warming->engine;
    if (engine->ops->is_compacting && engine->ops->is_compacting(engine)) {
        warming->busy_ns = env_now_ns(warming->env);
        schedule(warming);
        return;
    }
    warming->current =
        take_first(warming, warming->unread ? &warming->unread : &warming->read_once);
    warming->snapshot = engine_snapshot_new(engine);
    warming->work = (struct env_work){.run = read_blocks, .done = on_read, .arg = warming};
    env_work_submit(warming->env, LANE_BACKGROUND, &warming->work);
}

static struct sampled_run *sample_keys(struct slice puts) {
    struct sampled_run *run = MEM_NEW(struct sampled_run);
    run->size_bytes = puts.len;
    size_t sampled_len = SIZE_MAX; /* what was left of the puts at the last sample */
    for (struct write_op put; write_batch_next(&puts, &put);) {
        if (puts.len > 0 && sampled_len - puts.len < STRIDE_BYTES) continue;
        sampled_len = puts.len;
        put_bytes(&run->keys, put.key);
        if (puts.len == 0) buf_append_slice(&run->end, put.key);
    }
    buf_append_byte(&run->end, 0);
    return run;
}

void engine_warming_add(struct engine_warming *warming, struct slice run) {
    append(warming, &warming->unread, sample_keys(run));
    forget_oldest(warming, warming->cache_bytes);
    warming->busy_ns = env_now_ns(warming->env);
    schedule(warming);
}

struct engine_warming *engine_warming_new(struct env *env, struct engine *engine,
                                          size_t cache_bytes) {
    struct engine_warming *warming = MEM_NEW(struct engine_warming);
    *warming = (struct engine_warming){.env = env, .engine = engine, .cache_bytes = cache_bytes};
    env_timer_init(&warming->timer, read_next_run, warming);
    return warming;
}

void engine_warming_free(struct engine_warming *warming) {
    if (warming == NULL) return;
    env_timer_stop(&warming->timer);
    forget_oldest(warming, 0);
    mem_free(warming);
}
