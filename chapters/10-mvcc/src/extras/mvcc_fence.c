/* mvcc_fence.c - fences in the engine, and the newest of each prefix in memory.
 *
 * There is one for each change of a description that is younger than the oldest snapshot: mostly a
 * few, but thousands where a program makes and drops tables all day. So a new leader reads none of
 * them. It looks a prefix up when it is first asked about it, and remembers the answer. Only a
 * command older than the newest fence needs a look-up each time. Look-ups may wait for the disk on
 * the loop, but they go to the same few blocks again and again. */
#include "mvcc_fence.h"

#include "codec.h"
#include "memtable.h"
#include "mvcc_commands.h"
#include "rpc.h"

enum {
    KNOWN_BYTES_MAX = 256 * 1024, /* of some thousand tables; then all are looked up anew */
    /* more than one, so that the old ones go faster than new ones come */
    SWEPT_PER_RAISE = 8
};

void mvcc_fences_init(struct mvcc_fences *fences, struct env *env) {
    struct memtable_options options = {.limit_bytes = KNOWN_BYTES_MAX};
    *fences = (struct mvcc_fences){.env = env, .known = memtable_new(&options)};
}

void mvcc_fences_deinit(struct mvcc_fences *fences) {
    memtable_free(fences->known);
    buf_deinit(&fences->swept);
    fences->known = NULL;
}

/* ---- keys ----------------------------------------------------------------------------------- */

/* The floor lies under this key, and all fences behind it. */
static void put_floor_key(struct buf *out, const struct mvcc_store *mvcc) {
    uint8_t local[STORE_LOCAL_KEY_BYTES];
    buf_append_slice(out, store_local_key(store_range(mvcc->store), 's', local));
}

/* The versions of a fence are neighbours, newest first. */
static void put_fence_key(struct buf *out, const struct mvcc_store *mvcc, struct slice prefix,
                          hlc_timestamp timestamp) {
    put_floor_key(out, mvcc);
    put_ordered_bytes(out, prefix);
    put_ordered_u64_desc(out, timestamp);
}

static hlc_timestamp version_of(struct slice key) {
    return ~load_u64be(key.data + key.len - sizeof(hlc_timestamp));
}

struct span mvcc_fence_span(const struct mvcc_store *mvcc, struct slice prefix,
                            struct arena *arena) {
    uint8_t *key = arena_alloc(arena, STORE_LOCAL_KEY_BYTES + prefix.len);
    (void)store_local_key(store_range(mvcc->store), 's', key);
    if (prefix.len > 0) memcpy(key + STORE_LOCAL_KEY_BYTES, prefix.data, prefix.len);
    return span_point(STORE_SPACE_LOCAL, slice_of(key, STORE_LOCAL_KEY_BYTES + prefix.len));
}

/* ---- the engine ----------------------------------------------------------------------------- */

static struct engine_iterator *fences_between(const struct mvcc_store *mvcc, struct slice lower,
                                              struct slice upper) {
    struct engine_iterator_options options = {.lower = lower, .upper = upper};
    struct engine_iterator *it = engine_iterator_new(store_engine(mvcc->store), &options);
    (void)engine_iterator_seek_first(it);
    return it;
}

/* A leader that cannot read its fences must not serve. False: the node is stopping. */
static bool end_reading(const struct mvcc_store *mvcc, struct engine_iterator *it) {
    struct error error;
    bool is_sound = engine_iterator_valid(it) || engine_iterator_status(it, &error) == STATUS_OK;
    if (!is_sound) env_fatal(mvcc->fences.env, "cannot read the fences: %s", error.message);
    engine_iterator_free(it);
    return is_sound;
}

/* The newest; 0: none. */
static hlc_timestamp look_up(const struct mvcc_store *mvcc, struct slice prefix) {
    struct buf lower = BUF_INIT, upper = BUF_INIT;
    put_fence_key(&lower, mvcc, prefix, HLC_MAX);
    put_fence_key(&upper, mvcc, prefix, 0);
    struct engine_iterator *it = fences_between(mvcc, buf_slice(&lower), buf_slice(&upper));
    hlc_timestamp found = engine_iterator_valid(it) ? version_of(engine_iterator_key(it)) : 0;
    buf_deinit(&lower);
    buf_deinit(&upper);
    return end_reading(mvcc, it) ? found : HLC_MAX;
}

enum status mvcc_fences_load(struct mvcc_store *mvcc, struct error *error) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    put_floor_key(&key, mvcc);
    enum status status =
        engine_get(store_engine(mvcc->store), NULL, buf_slice(&key), 0, &value, error);
    if (status == STATUS_OK && value.len != sizeof(hlc_timestamp))
        status = error_set(error, STATUS_CORRUPT, "the floor of the fences is malformed");
    mvcc->fences.floor = status == STATUS_OK ? load_u64le(value.data) : 0;
    memtable_clear(mvcc->fences.known);
    buf_deinit(&key);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* ---- asking --------------------------------------------------------------------------------- */

enum status mvcc_check_fence_count(size_t count, struct error *error) {
    if (count <= MVCC_MAX_FENCES) return STATUS_OK;
    return error_set(error, STATUS_TOO_LARGE,
                     "a transaction may use or change at most %d tables in one range",
                     MVCC_MAX_FENCES);
}

void mvcc_fences_declare(struct evaluation *evaluation, const struct mvcc_store *mvcc,
                         Cairn__KvFence *const *fences, size_t count) {
    for (size_t i = 0; i < count; i++) {
        struct slice prefix = rpc_slice(fences[i]->prefix);
        declaration_add(evaluation, mvcc_fence_span(mvcc, prefix, evaluation->arena), SPAN_READ);
    }
}

/* The prefix's newest fence, whatever its ticket. While another one is going up, the answer will
 * soon be wrong and is not remembered. */
static hlc_timestamp newest(const struct evaluation *evaluation, const struct mvcc_store *mvcc,
                            struct slice prefix) {
    struct memtable *known = mvcc->fences.known;
    struct slice remembered;
    if (memtable_get(known, prefix, &remembered)) return load_u64le(remembered.data);
    hlc_timestamp version = look_up(mvcc, prefix);
    struct span span = mvcc_fence_span(mvcc, prefix, evaluation->arena);
    if (evaluation_write_under_way(evaluation, &span)) return version;
    uint8_t bytes[sizeof(version)];
    store_u64le(bytes, version);
    if (memtable_put(known, prefix, slice_of(bytes, sizeof(bytes))) != STATUS_OK)
        memtable_clear(known);
    return version;
}

/* Whether the asker may pass every fence after `since` and up to `upto`. */
static bool is_spared(const struct mvcc_store *mvcc, const Cairn__KvFence *fence,
                      hlc_timestamp upto) {
    struct buf lower = BUF_INIT, upper = BUF_INIT;
    put_fence_key(&lower, mvcc, rpc_slice(fence->prefix), upto);
    put_fence_key(&upper, mvcc, rpc_slice(fence->prefix), fence->since);
    struct engine_iterator *it = fences_between(mvcc, buf_slice(&lower), buf_slice(&upper));
    bool spared = true;
    for (; spared && engine_iterator_valid(it); (void)engine_iterator_next(it)) {
        struct slice value = engine_iterator_value(it);
        spared = version_of(engine_iterator_key(it)) <= fence->passes_until &&
                 value.len == sizeof(hlc_timestamp) && load_u64le(value.data) <= fence->since;
    }
    buf_deinit(&lower);
    buf_deinit(&upper);
    return end_reading(mvcc, it) && spared;
}

static bool holds(const struct evaluation *evaluation, const struct mvcc_store *mvcc,
                  const Cairn__KvFence *fence, hlc_timestamp upto) {
    struct slice prefix = rpc_slice(fence->prefix);
    if (fence->since < mvcc->fences.floor) return false;
    hlc_timestamp version = newest(evaluation, mvcc, prefix);
    if (version <= fence->since || upto <= fence->since) return true;
    return is_spared(mvcc, fence, upto);
}

/* On a lane there is nothing left to ask. A read comes there from the loop, which has asked at the
 * same ticket; and what else is evaluated there is evaluated on the loop again. */
enum status mvcc_fences_check(const struct evaluation *evaluation, const struct mvcc_store *mvcc,
                              Cairn__KvFence *const *fences, size_t count, hlc_timestamp upto,
                              struct error *error) {
    if (evaluation->reader.snapshot != NULL) return STATUS_OK;
    TRY(mvcc_check_fence_count(count, error));
    for (size_t i = 0; i < count; i++) {
        if (fences[i]->prefix.len > MVCC_MAX_KEY_BYTES)
            return error_set(error, STATUS_TOO_LARGE, "a fence's prefix is longer than any key");
        if (!holds(evaluation, mvcc, fences[i], upto))
            return error_set(error, STATUS_OUTDATED, "%s", status_text(STATUS_OUTDATED));
    }
    return STATUS_OK;
}

/* ---- raising -------------------------------------------------------------------------------- */

/* In memory at once: should the batch be refused for lack of room, some learn a description again
 * that has not changed. */
static void forget(struct evaluation *evaluation, struct mvcc_store *mvcc, struct slice key) {
    struct mvcc_fences *fences = &mvcc->fences;
    struct buf floor_key = BUF_INIT;
    uint8_t floor[sizeof(fences->floor)];
    if (version_of(key) > fences->floor) fences->floor = version_of(key);
    store_u64le(floor, fences->floor);
    put_floor_key(&floor_key, mvcc);
    write_batch_put(evaluation->batch, buf_slice(&floor_key), slice_of(floor, sizeof(floor)));
    write_batch_delete(evaluation->batch, key);
    buf_deinit(&floor_key);
}

/* Looks at the next few fences, round and round, and forgets those that no snapshot meets any more:
 * the collector of old versions says how far that is. */
void mvcc_fences_sweep(struct evaluation *evaluation, struct mvcc_store *mvcc, size_t raised) {
    if (raised == 0 || evaluation->rehearsal) return;
    struct buf *swept = &mvcc->fences.swept;
    uint8_t behind[STORE_LOCAL_KEY_BYTES];
    if (swept->len == 0) put_floor_key(swept, mvcc);
    put_u8(swept, 0); /* the very next key */
    struct engine_iterator *it = fences_between(
        mvcc, buf_slice(swept), store_local_key(store_range(mvcc->store), 's' + 1, behind));
    for (size_t i = 0; i < SWEPT_PER_RAISE * raised && engine_iterator_valid(it); i++) {
        struct slice key = engine_iterator_key(it);
        if (version_of(key) <= mvcc->threshold.allowed) forget(evaluation, mvcc, key);
        buf_clear(swept);
        buf_append_slice(swept, key);
        (void)engine_iterator_next(it);
    }
    if (!engine_iterator_valid(it)) buf_clear(swept);
    (void)end_reading(mvcc, it);
}

/* Until it is applied, the latch keeps away all who might meet it. */
void mvcc_fence_raise(struct evaluation *evaluation, struct mvcc_store *mvcc, struct slice prefix,
                      hlc_timestamp timestamp, hlc_timestamp spares_since) {
    struct buf key = BUF_INIT;
    uint8_t value[sizeof(spares_since)];
    put_fence_key(&key, mvcc, prefix, timestamp);
    store_u64le(value, spares_since);
    write_batch_put(evaluation->batch, buf_slice(&key),
                    slice_of(value, spares_since != 0 ? sizeof(value) : 0));
    buf_deinit(&key);
    if (evaluation->rehearsal) return;
    (void)memtable_remove(mvcc->fences.known, prefix);
}
