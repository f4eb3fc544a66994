/* engine_rocksdb_room.c - the room that RocksDB needs on the disk. What lives here: how much of it
 * is kept free, and how deleted bytes are given back. What must not: reads and writes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "codec.h"
#include "engine_rocksdb.h"

/* A compaction may rewrite all tables, and every fourth flush brings one. So it takes much garbage
 * to be worth either: a share of what the tables hold, and more than a little. */
enum {
    GARBAGE_SHARE = 4,
    LITTLE_BYTES = 256 * 1024,
    FEW_KEYS = 4096,
    MEASURED_KEYS = 1024,
    KEYS_PER_SAMPLE = 31,             /* a prime, because tombstones and values alternate */
    MEMTABLE_BYTES = 8 * 1024 * 1024, /* beyond this it slows scans down, whatever the tables */
    /* Deleted ranges are also in the way by their number: so many, and one per MiB of tables. */
    MANY_RANGES = 64,
    BYTES_PER_RANGE = 1024 * 1024,
    LARGE_RANGE_BYTES = 2 * 1024 * 1024,
    LARGE_RANGES_MAX = 16 * 1024,
    LARGE_RANGES_PER_FLUSH = 4 /* the flush waits for them, and log truncation for the flush */
};

#define LOOK_INTERVAL_NS (10 * NS_PER_MS)
/* What one compaction writes beside its inputs, before it can remove them: at most this much, or
 * all there is. */
#define COMPACTION_BYTES (UINT64_C(384) * 1024 * 1024)
#define SPARE_BYTES (UINT64_C(8) * 1024 * 1024) /* small files, and what others write meanwhile */

static uint64_t property(const struct engine_rocksdb *engine, const char *name) {
    return engine_rocksdb_property(engine, name);
}

/* Any thread. */
static struct disk_room measure(const struct engine_rocksdb *engine) {
    uint64_t tables = property(engine, "rocksdb.live-sst-files-size");
    return (struct disk_room){.free = env_disk_free_bytes(engine->env, engine->dir),
                              .flush = property(engine, "rocksdb.cur-size-all-mem-tables"),
                              .compaction = tables < COMPACTION_BYTES ? tables : COMPACTION_BYTES};
}

static const struct disk_room *look(struct engine_rocksdb *engine) {
    uint64_t now_ns = env_now_ns(engine->env);
    if (now_ns >= engine->look_ns) {
        engine->room = measure(engine);
        engine->look_ns = now_ns + LOOK_INTERVAL_NS;
    }
    return &engine->room;
}

/* RocksDB does not live through a flush for which the disk has no room. So the room is kept: what
 * is in memory becomes a table, and that is compacted, too. */
static bool is_short(const struct engine_rocksdb *engine, const struct disk_room *room) {
    return room->free < engine->reserve_bytes + room->flush + room->compaction;
}

enum status engine_rocksdb_writable(struct engine *base) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    return is_short(engine, look(engine)) ? STATUS_NO_SPACE : STATUS_OK;
}

enum status engine_rocksdb_reserve_writable(struct engine *base) {
    const struct disk_room *room = look(rocksdb_of(base));
    return room->free < room->flush + SPARE_BYTES ? STATUS_NO_SPACE : STATUS_OK;
}

/* ---- what was deleted ----------------------------------------------------------------------- */

/* A deletion does not say how wide the value was. RocksDB's estimate is the size of a block for its
 * last key and zero for the others, which adds up correctly. It costs a search of the indexes, so
 * after the first keys only a sample is measured. */
static uint64_t estimate_deleted_bytes(struct engine_rocksdb *engine, struct slice key) {
    uint64_t weight = ++engine->garbage.deletions <= MEASURED_KEYS ? 1 : KEYS_PER_SAMPLE;
    if (engine->garbage.deletions % weight != 0) return 0;
    struct buf end = BUF_INIT;
    buf_append_slice(&end, key);
    buf_append_byte(&end, 0);
    uint64_t bytes = engine_size_estimate(&engine->base, key, buf_slice(&end));
    buf_deinit(&end);
    return bytes * weight;
}

void engine_rocksdb_note_garbage(struct engine_rocksdb *engine, const struct write_batch *batch) {
    struct garbage *garbage = &engine->garbage;
    struct slice rest = write_batch_encoded(batch);
    struct write_op op;
    garbage->written_bytes += rest.len;
    while (write_batch_next(&rest, &op)) {
        if (op.kind == WRITE_DELETE) {
            garbage->keys++;
            garbage->table_bytes += estimate_deleted_bytes(engine, op.key);
        } else if (op.kind == WRITE_DELETE_RANGE) {
            garbage->any_range = true;
            uint64_t bytes = engine_size_estimate(&engine->base, op.key, op.value);
            garbage->table_bytes += bytes;
            if (bytes >= LARGE_RANGE_BYTES && garbage->large.count < LARGE_RANGES_MAX)
                write_batch_delete_range(&garbage->large, op.key, op.value);
        }
    }
}

static uint64_t share_of(const struct engine_rocksdb *engine, const char *name, uint64_t least) {
    uint64_t share = property(engine, name) / GARBAGE_SHARE;
    return share > least ? share : least;
}

static bool tables_hold_garbage(const struct engine_rocksdb *engine) {
    const struct garbage *garbage = &engine->garbage;
    return garbage->table_bytes >= share_of(engine, "rocksdb.live-sst-files-size", LITTLE_BYTES) ||
           garbage->keys >= share_of(engine, "rocksdb.estimate-num-keys", FEW_KEYS);
}

/* How much of it lies under the deleted ranges, RocksDB does not say. */
static bool memtable_may_hold_garbage(const struct engine_rocksdb *engine) {
    uint64_t written = engine->garbage.written_bytes;
    if (!engine->garbage.any_range) return false;
    return written >= MEMTABLE_BYTES ||
           written >= share_of(engine, "rocksdb.live-sst-files-size", LITTLE_BYTES);
}

static unsigned long count_tables(const struct engine_rocksdb *engine, int level) {
    char name[64];
    snprintf(name, sizeof(name), "rocksdb.num-files-at-level%d", level);
    char *text = rocksdb_property_value(engine->db, name);
    unsigned long count = text != NULL ? strtoul(text, NULL, 10) : 0;
    rocksdb_free(text);
    return count;
}

unsigned engine_rocksdb_lower_levels(const struct engine_rocksdb *engine) {
    unsigned count = 0;
    for (int level = 1; level < rocksdb_options_get_num_levels(engine->options); level++)
        count += count_tables(engine, level) > 0;
    return count;
}

static bool is_compacting(const struct engine_rocksdb *engine) {
    return property(engine, "rocksdb.compaction-pending") > 0 ||
           property(engine, "rocksdb.num-running-compactions") > 0;
}

bool engine_rocksdb_is_compacting(struct engine *base) { return is_compacting(rocksdb_of(base)); }

/* A compaction writes only what survives it. */
static bool round_fits(const struct engine_rocksdb *engine, const struct disk_room *room) {
    uint64_t surviving = atomic_load(&engine->garbage.surviving_bytes);
    return room->free >= room->compaction ||
           (surviving > 0 && room->free >= surviving + engine->reserve_bytes);
}

/* RocksDB compacts the marked tables in the background, in random order. Any thread. */
static void mark_all_tables(struct engine_rocksdb *engine) {
    char *message = NULL;
    rocksdb_suggest_compact_range(engine->db, NULL, 0, NULL, 0, &message);
    rocksdb_free(message);
}

/* A round after a flush may not move the deletions: if the new table is compacted first, that
 * rewrites the level below it, whose tables lose their marks. Without a flush, each round empties
 * the highest level in use, so the deletions are certain to reach the lowest. */
static void compact_while_idle(struct engine_rocksdb *engine) {
    struct garbage *garbage = &engine->garbage;
    if (garbage->idle_rounds == 0 || engine->flushes > 0 || is_compacting(engine)) return;
    if (count_tables(engine, 0) == 0 && engine_rocksdb_lower_levels(engine) <= 1) {
        garbage->rounds = garbage->idle_rounds = 0;
    } else if (round_fits(engine, look(engine))) {
        garbage->idle_rounds--;
        mark_all_tables(engine);
    }
}

/* Ingestion adds levels (engine_rocksdb_ingest.c), and before version 8.2 RocksDB keeps them. A
 * store that fits into its base level is cheap to merge again; a larger one grows into them. */
static void merge_extra_levels(struct engine_rocksdb *engine) {
    bool is_small =
        property(engine, "rocksdb.live-sst-files-size") < engine_rocksdb_base_level_bytes(engine);
    if (is_small && engine_rocksdb_lower_levels(engine) > 1 && engine->flushes == 0 &&
        !is_compacting(engine) && round_fits(engine, look(engine)))
        mark_all_tables(engine);
}

bool engine_rocksdb_wants_flush(struct engine *base) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    compact_while_idle(engine);
    merge_extra_levels(engine);
    if (atomic_load(&engine->garbage.rounds) > 0 || engine->garbage.large.count > 0)
        return !is_compacting(engine);
    return tables_hold_garbage(engine) || memtable_may_hold_garbage(engine);
}

static void assign_large_ranges(struct garbage *garbage) {
    struct write_batch all = garbage->large;
    struct slice rest = write_batch_encoded(&all);
    write_batch_init(&garbage->large);
    write_batch_clear(&garbage->assigned);
    write_batch_append_next(&garbage->assigned, &rest, LARGE_RANGES_PER_FLUSH);
    write_batch_append_next(&garbage->large, &rest, SIZE_MAX);
    write_batch_deinit(&all);
}

/* A round takes the deletions one level down, and what they hide may lie on the lowest. The first
 * round may take them to a level that is still empty. */
void engine_rocksdb_plan_room(struct engine_rocksdb *engine) {
    if (engine->flushes == 1) assign_large_ranges(&engine->garbage);
    if (atomic_load(&engine->garbage.surviving_bytes) > 0)
        atomic_fetch_add(&engine->garbage.surviving_bytes, engine->garbage.written_bytes);
    engine->garbage.written_bytes = engine->garbage.deletions = 0;
    engine->garbage.any_range = false;
    if (!tables_hold_garbage(engine)) return;
    uint64_t tables = property(engine, "rocksdb.live-sst-files-size");
    uint64_t deleted = engine->garbage.table_bytes < tables ? engine->garbage.table_bytes : tables;
    atomic_store(&engine->garbage.surviving_bytes, tables - deleted + 1);
    engine->garbage.table_bytes = engine->garbage.keys = 0;
    atomic_store(&engine->garbage.rounds, engine_rocksdb_lower_levels(engine) + 1);
    engine->garbage.idle_rounds = (unsigned)rocksdb_options_get_num_levels(engine->options);
}

/* In all tables; the C API has them in a text only. */
static uint64_t count_deleted_ranges(const struct engine_rocksdb *engine) {
    static const char label[] = "# range deletions=";
    char *text = rocksdb_property_value(engine->db, "rocksdb.aggregated-table-properties");
    const char *at = text != NULL ? strstr(text, label) : NULL;
    uint64_t count = at != NULL ? strtoull(at + strlen(label), NULL, 10) : 0;
    rocksdb_free(text);
    return count;
}

static bool has_many_deleted_ranges(const struct engine_rocksdb *engine) {
    uint64_t count = count_deleted_ranges(engine);
    return count >= MANY_RANGES &&
           count >= property(engine, "rocksdb.live-sst-files-size") / BYTES_PER_RANGE;
}

static void compact_and_wait(struct engine_rocksdb *engine, const char *first, const char *last,
                             size_t len) {
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    rocksdb_compact_range_opt(engine->db, options, first, len, last, len);
    rocksdb_compactoptions_destroy(options);
}

/* A compaction of a single key that no caller can have, for it is too long. It stands behind all
 * others, and is another one each time, so that it overlaps no table but its own. */
static void compact_one_key(struct engine_rocksdb *engine, uint64_t number) {
    struct buf key = BUF_INIT;
    buf_append_zeros(&key, WRITE_KEY_MAX);
    memset(key.data, 0xff, key.len);
    put_u64be(&key, number);
    const char *text = (const char *)key.data;
    char *message = NULL;
    rocksdb_delete(engine->db, engine->write_options, text, key.len, &message);
    if (message == NULL) rocksdb_flush(engine->db, engine->flush_options, &message);
    if (message == NULL) compact_and_wait(engine, text, text, key.len);
    rocksdb_free(message); /* what fails is tried again after the next flush */
    buf_deinit(&key);
}

static bool can_wake_compaction(const struct engine_rocksdb *engine, const struct disk_room *room) {
    return property(engine, "rocksdb.background-errors") != engine->failures &&
           room->free >= engine->reserve_bytes;
}

/* Once a compaction has met a full disk, RocksDB begins none for whose inputs there is no room. If
 * most of them was deleted, little would be written; but it waits, and goes on only when there is
 * room for as much as its last compaction read. So let that be a small one. (SstFileManagerImpl in
 * rocksdb/file/sst_file_manager_impl.cc: EnoughRoomForCompaction and ClearError.) */
static void wake_compaction(struct engine_rocksdb *engine, const struct disk_room *room) {
    if (!can_wake_compaction(engine, room)) return;
    engine->failures = property(engine, "rocksdb.background-errors");
    compact_one_key(engine, engine->failures);
}

/* One for each memtable, and one for wake_compaction. */
enum { TABLES_PER_FLUSH_MAX = 4 };

unsigned long engine_rocksdb_level0_tables(const struct engine_rocksdb *engine) {
    return count_tables(engine, 0);
}

bool engine_rocksdb_level0_is_crowded(const struct engine_rocksdb *engine) {
    return count_tables(engine, 0) + TABLES_PER_FLUSH_MAX >= LEVEL0_SLOWDOWN;
}

/* A node that is short of space flushes often. If nothing is compacted, level 0 would soon stop all
 * writes, deletions included. Its remaining slots are kept for flushes that restart compaction. */
enum status engine_rocksdb_admit_flush(const struct engine_rocksdb *engine, struct error *error) {
    struct disk_room room = measure(engine);
    bool has_slot = count_tables(engine, 0) + TABLES_PER_FLUSH_MAX < LEVEL0_STOP;
    if (!is_short(engine, &room) || (has_slot && can_wake_compaction(engine, &room)))
        return STATUS_OK;
    return error_set(error, STATUS_NO_SPACE, "not enough disk space to compact %s", engine->dir);
}

/* RocksDB takes a suggestion for all levels but the lowest in use: for none, if that is level 0.
 * Then there are only a few tables, and it does no harm to wait for them. */
static void compact_a_round(struct engine_rocksdb *engine) {
    if (engine_rocksdb_lower_levels(engine) == 0)
        compact_and_wait(engine, NULL, NULL, 0);
    else
        mark_all_tables(engine);
}

/* Unlike a round, this takes a deletion through all levels, and leaves other keys' tables alone. */
static void compact_large_ranges(struct engine_rocksdb *engine) {
    struct slice rest = write_batch_encoded(&engine->garbage.assigned);
    struct write_op op;
    while (write_batch_next(&rest, &op))
        engine_compact(&engine->base, op.key, op.value);
    write_batch_clear(&engine->garbage.assigned);
}

/* What was deleted stands in the way of every scan, and keeps its room, until it is compacted.
 * RocksDB does that once enough is written: on a full disk or a quiet node, never. */
void engine_rocksdb_make_room(struct engine_rocksdb *engine) {
    struct disk_room room = measure(engine);
    bool planned = atomic_load(&engine->garbage.rounds) > 0;
    if (planned) atomic_fetch_sub(&engine->garbage.rounds, 1);
    wake_compaction(engine, &room);
    if (!round_fits(engine, &room)) return;
    if (!is_short(engine, &room)) compact_large_ranges(engine);
    if (!is_short(engine, &room)) engine_rocksdb_merge_small_tables(engine);
    if (planned || is_short(engine, &room) || has_many_deleted_ranges(engine))
        compact_a_round(engine);
}
