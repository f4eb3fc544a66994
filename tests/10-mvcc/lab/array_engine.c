/* array_engine.c - see the header. */
#include "array_engine.h"

#include "lab_meter.h"
#include "mem.h"

struct array_iterator {
    struct engine_iterator base;
    struct array_engine *engine;
    size_t first, end, at;
    bool seeks_only;
    enum status status;
    uint8_t *key, *value; /* copies; NULL if it is not valid */
};

static struct array_iterator *of(const struct engine_iterator *it) {
    return CONTAINER_OF(it, struct array_iterator, base);
}

static size_t count_below(const struct array_engine *engine, struct slice key, bool or_equal) {
    size_t low = 0, high = engine->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        int order = slice_compare(engine->entries[middle].key, key);
        if (order < 0 || (or_equal && order == 0))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

enum move { STEP, SEEK, REVERSE_SEEK };

static void move_to(struct array_iterator *it, size_t at, enum move move) {
    struct array_engine *engine = it->engine;
    if (it->seeks_only && move != SEEK)
        lab_stop("an iterator with ENGINE_SAME_PREFIX allows only engine_iterator_seek");
    engine->seeks += move != STEP;
    it->status = ++engine->moves == engine->failing_move ? engine->failure : STATUS_OK;
    it->at = at;
    mem_free(it->key);
    mem_free(it->value);
    it->key = it->value = NULL;
    if (it->status != STATUS_OK || at < it->first || at >= it->end) return;
    it->key = mem_dup(engine->entries[at].key.data, engine->entries[at].key.len);
    it->value = mem_dup(engine->entries[at].value.data, engine->entries[at].value.len);
}

static void seek_first(struct engine_iterator *it) { move_to(of(it), of(it)->first, SEEK); }
static void next(struct engine_iterator *it) { move_to(of(it), of(it)->at + 1, STEP); }
static void prev(struct engine_iterator *it) { move_to(of(it), of(it)->at - 1, STEP); }
static bool valid(const struct engine_iterator *it) { return of(it)->key != NULL; }

static void seek_last(struct engine_iterator *it) {
    move_to(of(it), of(it)->end - 1, REVERSE_SEEK);
}

static void seek(struct engine_iterator *it, struct slice key) {
    move_to(of(it), count_below(of(it)->engine, key, false), SEEK);
}

static void seek_for_prev(struct engine_iterator *it, struct slice key) {
    move_to(of(it), count_below(of(it)->engine, key, true) - 1, REVERSE_SEEK);
}

static struct slice key_at(const struct engine_iterator *it) {
    return slice_of(of(it)->key, of(it)->engine->entries[of(it)->at].key.len);
}

static struct slice value_at(const struct engine_iterator *it) {
    return slice_of(of(it)->value, of(it)->engine->entries[of(it)->at].value.len);
}

static enum status status_of(const struct engine_iterator *it, struct error *error) {
    if (error && of(it)->status == STATUS_IO) return error_set(error, STATUS_IO, "the disk failed");
    return of(it)->status;
}

static void iterator_free(struct engine_iterator *it) {
    engine_iterator_deinit(it);
    mem_free(of(it)->key);
    mem_free(of(it)->value);
    mem_free(of(it));
}

static void check_options(const struct array_engine *engine, const struct engine_snapshot *snapshot,
                          unsigned flags) {
    if (snapshot != engine->reader.snapshot) lab_stop("the read does not use reader->snapshot");
    if (((flags & ENGINE_NO_WAIT) != 0) != engine->reader.no_wait)
        lab_stop("ENGINE_NO_WAIT must be set if and only if reader->no_wait is");
}

static struct engine_iterator *iterator_new(struct engine *base,
                                            const struct engine_iterator_options *options) {
    static const struct engine_iterator_ops ops = {.free = iterator_free,
                                                   .seek_first = seek_first,
                                                   .seek_last = seek_last,
                                                   .seek = seek,
                                                   .seek_for_prev = seek_for_prev,
                                                   .next = next,
                                                   .prev = prev,
                                                   .valid = valid,
                                                   .key = key_at,
                                                   .value = value_at,
                                                   .status = status_of};
    struct array_engine *engine = CONTAINER_OF(base, struct array_engine, base);
    check_options(engine, options->snapshot, options->flags);
    engine->iterators++;
    struct array_iterator *it = MEM_NEW(struct array_iterator);
    engine_iterator_init(&it->base, &ops, options);
    it->engine = engine;
    it->seeks_only = (options->flags & ENGINE_SAME_PREFIX) != 0;
    engine->has_prefix_iterator |= it->seeks_only;
    it->first = count_below(engine, options->lower, false);
    it->end = options->upper.len > 0 ? count_below(engine, options->upper, false) : engine->count;
    return &it->base;
}

static enum status get(struct engine *base, const struct engine_snapshot *snapshot,
                       struct slice key, unsigned flags, struct buf *out, struct error *error) {
    (void)error;
    struct array_engine *engine = CONTAINER_OF(base, struct array_engine, base);
    check_options(engine, snapshot, flags);
    engine->moves++;
    size_t at = count_below(engine, key, false);
    if (at == count_below(engine, key, true)) return STATUS_NOT_FOUND;
    buf_clear(out);
    buf_append_slice(out, engine->entries[at].value);
    return STATUS_OK;
}

void array_engine_init(struct array_engine *engine, bool no_wait) {
    static const struct engine_ops ops = {
        .kind = "array", .get = get, .iterator_new = iterator_new};
    *engine = (struct array_engine){.base.ops = &ops};
    arena_init(&engine->arena, 0);
    engine->reader = (struct store_reader){.engine = &engine->base, .no_wait = no_wait};
    if (!no_wait) engine->reader.snapshot = arena_alloc(&engine->arena, 1); /* only compared */
}

void array_engine_deinit(struct array_engine *engine) { arena_deinit(&engine->arena); }

void array_engine_add(struct array_engine *engine, struct slice key, struct slice value) {
    ARENA_GROW(&engine->arena, engine->entries, engine->count);
    size_t at = engine->count++;
    for (; at > 0 && slice_compare(engine->entries[at - 1].key, key) > 0; at--)
        engine->entries[at] = engine->entries[at - 1];
    engine->entries[at].key = arena_dup_slice(&engine->arena, key);
    engine->entries[at].value = arena_dup_slice(&engine->arena, value);
}
