/* engine.c - the kinds of engine there are, and the thin calls through their tables. What lives
 * here: what is the same for every kind (choosing by name, clamping seeks to bounds). What must
 * not: any kind. */
#include <assert.h>

#include "codec.h"
#include "engine_impl.h"
#include "mem.h"

static const struct engine_ops *const kinds[] = {&engine_mem_ops, &engine_lsm_ops,
                                                 &engine_btree_ops, &engine_rocksdb_ops};
enum { KIND_COUNT = sizeof(kinds) / sizeof(kinds[0]) };

const char *engine_kinds(void) { return "mem, lsm, btree, rocksdb"; }

enum status engine_open(struct env *env, const char *kind, const struct engine_options *options,
                        struct engine **out, struct error *error) {
    for (size_t i = 0; i < KIND_COUNT; i++) {
        if (strcmp(kinds[i]->kind, kind) != 0) continue;
        TRY(kinds[i]->open(env, options, out, error));
        /* RocksDB stays within a prefix by itself. */
        if (kinds[i] != &engine_rocksdb_ops) (*out)->seek_prefix = options->prefix;
        return STATUS_OK;
    }
    return error_set(error, STATUS_INVALID, "there is no engine \"%s\"; choose one of: %s", kind,
                     engine_kinds());
}

enum status engine_open_log(struct env *env, const struct engine_options *options,
                            wal_replay replay, void *arg, struct wal **out, struct error *error) {
    char *dir = mem_printf("%s/log", options->dir);
    struct wal_options log_options = {.segment_bytes = options->log_segment_bytes};
    enum status status = STATUS_OK;
    if (options->own_log)
        status = wal_open(env, dir, &log_options, replay, arg, out, error);
    else if (env_file_exists(env, dir))
        status =
            error_set(error, STATUS_INVALID,
                      "%s was made with a log of its own and must be opened with it", options->dir);
    mem_free(dir);
    return status;
}

void engine_close(struct engine *engine) {
    assert(!env_is_on_lane());
    if (engine != NULL) engine->ops->close(engine);
}

const char *engine_kind_of(const struct engine *engine) { return engine->ops->kind; }

enum status engine_write(struct engine *engine, const struct write_batch *batch,
                         struct error *error) {
    assert(!env_is_on_lane()); /* worker threads may only read */
    return batch->count > 0 ? engine->ops->write(engine, batch, error) : STATUS_OK;
}

enum status engine_writable(struct engine *engine) {
    assert(!env_is_on_lane());
    return engine->ops->writable == NULL ? STATUS_OK : engine->ops->writable(engine);
}

enum status engine_reserve_writable(struct engine *engine) {
    assert(!env_is_on_lane());
    bool always = engine->ops->reserve_writable == NULL;
    return always ? STATUS_OK : engine->ops->reserve_writable(engine);
}

bool engine_wants_flush(struct engine *engine) {
    assert(!env_is_on_lane());
    return engine->ops->wants_flush != NULL && engine->ops->wants_flush(engine);
}

enum status engine_sync(struct engine *engine, struct error *error) {
    assert(!env_is_on_lane());
    return engine->ops->sync(engine, error);
}

void engine_flush_start(struct engine *engine, struct engine_flush_op *op) {
    assert(!env_is_on_lane());
    op->engine = engine;
    op->next = NULL;
    op->status = STATUS_OK;
    engine->ops->flush_start(engine, op);
}

enum status engine_flush(struct engine *engine, struct error *error) {
    assert(!env_is_on_lane());
    return engine->ops->flush(engine, error);
}

/* Returns `status`. `error` may be NULL. */
static enum status record_damage(struct engine *engine, enum status status,
                                 const struct error *error) {
    if (status != STATUS_CORRUPT && status != STATUS_IO) return status;
    if (engine == NULL || atomic_exchange(&engine->damage.claimed, true)) return status;
    error_set(&engine->damage.error, status, "%s", error ? error->message : status_text(status));
    atomic_store(&engine->damage.published, true);
    return status;
}

const struct error *engine_damage(const struct engine *engine) {
    return atomic_load(&engine->damage.published) ? &engine->damage.error : NULL;
}

static bool may_read_here(const struct engine_snapshot *snapshot, unsigned flags) {
    return !env_is_on_lane() || (snapshot != NULL && !(flags & ENGINE_NO_WAIT));
}

enum status engine_get(struct engine *engine, const struct engine_snapshot *snapshot,
                       struct slice key, unsigned flags, struct buf *out, struct error *error) {
    assert(may_read_here(snapshot, flags));
    return record_damage(engine, engine->ops->get(engine, snapshot, key, flags, out, error), error);
}

enum status engine_persisted_get(struct engine *engine, struct slice key, struct buf *out,
                                 struct error *error) {
    assert(!env_is_on_lane());
    return engine->ops->persisted_get(engine, key, out, error);
}

struct engine_snapshot *engine_snapshot_new(struct engine *engine) {
    assert(!env_is_on_lane());
    return engine->ops->snapshot_new(engine);
}

void engine_snapshot_release(struct engine *engine, struct engine_snapshot *snapshot) {
    if (snapshot == NULL) return;
    assert(!env_is_on_lane());
    engine->ops->snapshot_release(engine, snapshot);
}

enum status engine_checkpoint(struct engine *engine, const char *dir, struct error *error) {
    assert(!env_is_on_lane());
    return engine->ops->checkpoint(engine, dir, error);
}

void engine_compact(struct engine *engine, struct slice start, struct slice end) {
    if (engine->ops->compact != NULL) engine->ops->compact(engine, start, end);
}

uint64_t engine_size_estimate(struct engine *engine, struct slice start, struct slice end) {
    assert(!env_is_on_lane());
    if (end.len > 0 && slice_compare(start, end) >= 0) return 0;
    return engine->ops->size_estimate(engine, start, end);
}

/* ---- iterators ------------------------------------------------------------------------------ */

void engine_iterator_init(struct engine_iterator *it, const struct engine_iterator_ops *ops,
                          const struct engine_iterator_options *options) {
    it->ops = ops;
    it->engine = NULL;
    it->seek_prefix = NULL;
    it->valid = false;
    it->lower = BUF_INIT;
    it->upper = BUF_INIT;
    buf_append_slice(&it->lower, options->lower);
    buf_append_slice(&it->upper, options->upper);
}

void engine_iterator_deinit(struct engine_iterator *it) {
    buf_deinit(&it->lower);
    buf_deinit(&it->upper);
}

struct engine_iterator *engine_iterator_new(struct engine *engine,
                                            const struct engine_iterator_options *options) {
    static const struct engine_iterator_options everything = {0};
    if (options == NULL) options = &everything;
    assert(may_read_here(options->snapshot, options->flags));
    struct engine_iterator *it = engine->ops->iterator_new(engine, options);
    it->engine = engine;
    if (engine->seek_prefix && (options->flags & ENGINE_SAME_PREFIX) && options->upper.len == 0)
        it->seek_prefix = engine->seek_prefix;
    return it;
}

void engine_iterator_free(struct engine_iterator *it) {
    if (it != NULL) it->ops->free(it);
}

bool engine_iterator_refresh(struct engine_iterator *it) {
    assert(!env_is_on_lane());
    if (it->ops->refresh == NULL || !it->ops->refresh(it)) return false;
    it->valid = false;
    return true;
}

/* After each move: callers ask again and again. */
static bool look(struct engine_iterator *it) {
    it->valid = it->ops->valid(it);
    return it->valid;
}

bool engine_iterator_seek_first(struct engine_iterator *it) {
    it->ops->seek_first(it);
    return look(it);
}

bool engine_iterator_seek_last(struct engine_iterator *it) {
    it->ops->seek_last(it);
    return look(it);
}

/* Without this bound, a seek for a missing key would walk all deleted keys that follow it. */
static void bound_at_prefix(struct engine_iterator *it, struct slice key) {
    buf_clear(&it->upper);
    bool has_end = put_prefix_end(&it->upper, slice_of(key.data, it->seek_prefix->length(key)));
    (void)has_end; /* if not, `upper` stays empty, which means no bound */
}

bool engine_iterator_seek(struct engine_iterator *it, struct slice key) {
    if (it->seek_prefix != NULL) bound_at_prefix(it, key);
    if (slice_compare(key, buf_slice(&it->lower)) <= 0)
        it->ops->seek_first(it);
    else
        it->ops->seek(it, key);
    if (!look(it)) return false;
    assert(slice_compare(it->ops->key(it), key) >= 0 && "a seek has landed before its key");
    return true;
}

bool engine_iterator_seek_for_prev(struct engine_iterator *it, struct slice key) {
    if (it->upper.len > 0 && slice_compare(key, buf_slice(&it->upper)) >= 0)
        return engine_iterator_seek_last(it);
    it->ops->seek_for_prev(it, key);
    return look(it);
}

bool engine_iterator_next(struct engine_iterator *it) {
    assert(it->valid);
    it->ops->next(it);
    return look(it);
}

bool engine_iterator_prev(struct engine_iterator *it) {
    assert(it->valid);
    it->ops->prev(it);
    return look(it);
}

bool engine_iterator_valid(const struct engine_iterator *it) { return it->valid; }

struct slice engine_iterator_key(const struct engine_iterator *it) {
    assert(it->valid);
    return it->ops->key(it);
}

struct slice engine_iterator_value(const struct engine_iterator *it) {
    assert(it->valid);
    return it->ops->value(it);
}

enum status engine_iterator_status(const struct engine_iterator *it, struct error *error) {
    return record_damage(it->engine, it->ops->status(it, error), error);
}
