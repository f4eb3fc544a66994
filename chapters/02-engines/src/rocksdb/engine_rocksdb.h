/* engine_rocksdb.h - what the files of the RocksDB engine share. Internal to it. */
#ifndef CAIRN_ENGINE_ROCKSDB_H
#define CAIRN_ENGINE_ROCKSDB_H

#include <rocksdb/c.h>
#include <stdatomic.h>

#include "engine_impl.h"
#include "mem.h"

enum { /* where a read may look: RocksDB's ReadTier */
       TIER_ALL = 0,
       TIER_BLOCK_CACHE = 1, /* only what is in memory, else Incomplete */
       TIER_PERSISTED = 2,   /* skips memtables that no log covers */
       TIER_COUNT = 3
};

/* Tables on level 0 at which RocksDB slows writes down, and stops them: its defaults. */
enum { LEVEL0_SLOWDOWN = 20, LEVEL0_STOP = 36 };

/* Of the disk, in bytes. */
struct disk_room {
    uint64_t free;
    uint64_t flush;      /* may be written by a flush of what is in memory now */
    uint64_t compaction; /* and by a compaction after it */
};

/* What was deleted, and is not compacted yet. */
struct garbage {
    /* Since the last flush was started: */
    uint64_t written_bytes;
    bool any_range;
    uint64_t deletions; /* of single keys */
    /* Since a compaction was last planned: */
    uint64_t keys;        /* deleted one by one */
    uint64_t table_bytes; /* of those keys and under deleted ranges; an estimate */
    atomic_uint rounds;   /* of compaction that are still to come, one after each flush */
    unsigned idle_rounds; /* at most so many more, without flushes, while the engine is idle */
    /* An estimate of what survives those rounds, plus all that was written since. 0: unknown. */
    _Atomic uint64_t surviving_bytes;
    /* Deletions of large ranges, whose tables are compacted whatever their share of the store: */
    struct write_batch large;    /* on the loop */
    struct write_batch assigned; /* to the flushes under way, whose thread owns it */
};

/* The target sizes of new tables and of the base level. Zero with a tiny write buffer, where they
 * are fixed. */
struct table_size {
    _Atomic uint64_t bytes;
    uint64_t max_bytes;
    _Atomic uint64_t base_level_bytes;
};

/* State of engine_rocksdb_ingest.c. */
struct ingestion_state {
    atomic_uint small_tables; /* counted after each flush, plus those ingested since */
    bool wants_level;         /* the last table stayed on level 0; the next may start a new level */
    atomic_bool awaits_flush; /* the last table stayed on level 0, and there is no remedy */
    atomic_uint refusals;     /* consecutive tables that overlapped the memtable */
};

struct engine_rocksdb {
    struct engine base;
    struct env *env;
    bool own_log;
    rocksdb_t *db;
    rocksdb_options_t *options;
    rocksdb_writeoptions_t *write_options;
    rocksdb_flushoptions_t *flush_options;
    rocksdb_readoptions_t *newest[TIER_COUNT]; /* for point reads of the newest state */
    char *dir;
    uint64_t reserve_bytes; /* of the disk: all memtables must find room */
    struct disk_room room;  /* as of the last look */
    uint64_t look_ns;       /* when to look again */
    uint64_t failures;      /* of RocksDB's own work, when it was last woken */
    struct garbage garbage;
    struct table_size table_size;
    struct ingestion_state ingestion;
    size_t flushes; /* under way */
    bool closed;    /* freed when the last of them has ended */
};

/* State of engine_rocksdb_guard.c. */
struct iterator_guard {
    const struct engine_iterator_ops *plain; /* the unguarded operations */
    int trail_move; /* the step, NEXT or PREV, that the verifier follows without seeking; or 0 */
    rocksdb_t *db;
    bool no_wait;
    const void *thread; /* identifies the thread that `counters` belong to */
    rocksdb_perfcontext_t *counters;
    rocksdb_iterator_t *verifier; /* created on first use */
    struct buf origin;            /* the key at which the last move began */
    enum status status;           /* the first failure */
    struct error error;
};

struct rocksdb_iterator {
    struct engine_iterator base;
    rocksdb_iterator_t *handle;
    rocksdb_readoptions_t *options;
    struct iterator_guard guard;
};

static inline struct engine_rocksdb *rocksdb_of(struct engine *base) {
    return CONTAINER_OF(base, struct engine_rocksdb, base);
}

/* One of RocksDB's integer properties, or 0 if it is unknown. Any thread. */
static inline uint64_t engine_rocksdb_property(const struct engine_rocksdb *engine,
                                               const char *name) {
    uint64_t value = 0;
    return rocksdb_property_int(engine->db, name, &value) == 0 ? value : 0;
}

/* The status that RocksDB reports for the iterator. */
enum status engine_rocksdb_iterator_status(const rocksdb_iterator_t *handle,
                                           struct error *error) MUST_CHECK;

/* ---- engine_rocksdb_guard.c ----------------------------------------------------------------- */

/* The index type and the default read options that are safe with this version of the library. */
const char *engine_rocksdb_index_type(void);
rocksdb_readoptions_t *engine_rocksdb_read_options_new(void);
/* True if the linked library may lose an iterator's errors. Any thread. */
bool engine_rocksdb_needs_guard(void);
/* Makes a new iterator report them. */
void engine_rocksdb_guard(struct engine_rocksdb *engine, struct engine_iterator *base,
                          bool no_wait);

/* ---- engine_rocksdb_tables.c ---------------------------------------------------------------- */

/* Replaces *options by a copy that sets the format of new files, whatever the library's defaults
 * are. INVALID if the library does not know that format. */
enum status engine_rocksdb_pin_format(rocksdb_options_t **options, struct error *error) MUST_CHECK;
/* Before the store is opened. Replaces engine->options. */
void engine_rocksdb_shape_tables(struct engine_rocksdb *engine, size_t buffer_bytes);
/* The size that suits the base level of this store. Any thread. */
uint64_t engine_rocksdb_base_level_bytes(const struct engine_rocksdb *engine);
/* Adapts the sizes of new tables and of the base level to the store. May wait for the disk; any
 * thread. */
void engine_rocksdb_adapt_sizes(struct engine_rocksdb *engine);

/* ---- engine_rocksdb_ingest.c ---------------------------------------------------------------- */

bool engine_rocksdb_prepare_ingest(struct engine *base);
enum status engine_rocksdb_ingest(struct engine *base, struct slice run, size_t *bytes,
                                  struct error *error) MUST_CHECK;
/* After rocksdb_open. If that failed because of an ingestion, repairs and opens the store, and
 * clears *message. */
void engine_rocksdb_recover_ingest(struct engine_rocksdb *engine, char **message);
/* After a flush, on its thread. Also resumes ingestion if that was waiting for a flush. */
void engine_rocksdb_merge_small_tables(struct engine_rocksdb *engine);

/* ---- engine_rocksdb_room.c ------------------------------------------------------------------ */

enum status engine_rocksdb_writable(struct engine *base) MUST_CHECK;
enum status engine_rocksdb_reserve_writable(struct engine *base) MUST_CHECK;
bool engine_rocksdb_wants_flush(struct engine *base);
bool engine_rocksdb_is_compacting(struct engine *base);
/* After a batch was written. */
void engine_rocksdb_note_garbage(struct engine_rocksdb *engine, const struct write_batch *batch);
/* Before a flush, on the loop. */
void engine_rocksdb_plan_room(struct engine_rocksdb *engine);
/* Any thread. */
unsigned long engine_rocksdb_level0_tables(const struct engine_rocksdb *engine);
/* The number of levels below level 0 that hold tables. Any thread. */
unsigned engine_rocksdb_lower_levels(const struct engine_rocksdb *engine);
/* True if a flush might have to wait for a compaction of level 0. Any thread. */
bool engine_rocksdb_level0_is_crowded(const struct engine_rocksdb *engine);
/* Whether to flush even so: OK or NO_SPACE. On the flush's thread. */
enum status engine_rocksdb_admit_flush(const struct engine_rocksdb *engine,
                                       struct error *error) MUST_CHECK;
/* After a flush, on its thread. */
void engine_rocksdb_make_room(struct engine_rocksdb *engine);

#endif
