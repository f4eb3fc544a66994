/* engine_rocksdb_tables.c - the format of RocksDB's tables, and their sizes and boundaries, which
 * are chosen so that a bulk load does not rewrite what was loaded before.
 *
 * Every flush holds some range-local keys, which sort below all data. So a table on level 0 spans
 * the store from its first key to the newest row, and compacting it rewrites the whole base level,
 * the first one in use below level 0. Two settings limit the cost:
 *
 * - The base level is small, in keys as well as in bytes. A compaction's cost is by the key, and
 *   millions of index entries may compress to a few megabytes.
 * - Below level 0, no table holds keys with different first bytes. The tables of new rows then
 *   overlap nothing on the lower levels, and move there without being rewritten.
 *
 * A small base level needs small tables. But a table that is only moved keeps its size, and each
 * takes a file descriptor, so the size of new tables grows with the store. */
#include <inttypes.h>
#include <stdio.h>

#include "engine_rocksdb.h"

enum {
    BASE_LEVEL_BUFFERS = 2,      /* the size of the base level, in write buffers */
    BASE_BYTES_PER_KEY = 64,     /* with smaller keys, the base level shrinks in proportion */
    SMALL_TABLES_PER_BUFFER = 4, /* 8 MiB with the default write buffer */
    TABLE_GROWTH_MAX = 8,        /* up to 64 MiB, RocksDB's default */
    TABLES_PER_STORE = 256,      /* the size doubles when the store fills twice as many */
    TABLES_PER_COMPACTION = 25   /* RocksDB's default, which it would apply to the small size */
};

/* Newer libraries have other defaults, and older ones cannot read all of them. These are the
 * defaults of RocksDB 7.8. A change needs a feature level, or a node could not be rolled back. */
enum status engine_rocksdb_pin_format(rocksdb_options_t **options, struct error *error) {
    static const char format[] = "block_based_table_factory={format_version=5;checksum=kXXH3;"
                                 "optimize_filters_for_memory=false};"
                                 "write_dbid_to_manifest=false;wal_compression=kNoCompression";
    char *message = NULL;
    rocksdb_options_t *pinned = rocksdb_options_create();
    rocksdb_get_options_from_string(*options, format, pinned, &message);
    rocksdb_options_destroy(*options);
    *options = pinned;
    if (message == NULL) return STATUS_OK;
    enum status status = error_set(error, STATUS_INVALID, "rocksdb: %s", message);
    rocksdb_free(message);
    return status;
}

void engine_rocksdb_shape_tables(struct engine_rocksdb *engine, size_t buffer_bytes) {
    struct table_size *size = &engine->table_size;
    size->bytes = buffer_bytes / SMALL_TABLES_PER_BUFFER;
    size->max_bytes = size->bytes * TABLE_GROWTH_MAX;
    rocksdb_options_t *o = engine->options;
    rocksdb_options_set_target_file_size_base(o, size->bytes);
    rocksdb_options_set_max_bytes_for_level_base(o, BASE_LEVEL_BUFFERS * (uint64_t)buffer_bytes);
    size->base_level_bytes = rocksdb_options_get_max_bytes_for_level_base(o);
    rocksdb_options_set_max_compaction_bytes(o, TABLES_PER_COMPACTION * size->max_bytes);
    /* As text, because the C API of RocksDB 7 has no call for it. A longer prefix would make a
     * table for every etcd key. A library that refuses the option only compacts more. */
    static const char partitioner[] =
        "sst_partitioner_factory={id=SstPartitionerFixedPrefixFactory;length=1}";
    char *message = NULL;
    engine->options = rocksdb_options_create();
    rocksdb_get_options_from_string(o, partitioner, engine->options, &message);
    if (message != NULL) {
        log_warn(env_log(engine->env), "engine", "no table partitioner reason=\"%s\"", message);
        rocksdb_options_destroy(engine->options);
        engine->options = o;
    } else {
        rocksdb_options_destroy(o);
    }
    rocksdb_free(message);
}

/* The size changes by powers of two, so that RocksDB is rarely told. */
uint64_t engine_rocksdb_base_level_bytes(const struct engine_rocksdb *engine) {
    uint64_t bytes = rocksdb_options_get_max_bytes_for_level_base(engine->options);
    uint64_t store_bytes = engine_rocksdb_property(engine, "rocksdb.live-sst-files-size");
    uint64_t keys = engine_rocksdb_property(engine, "rocksdb.estimate-num-keys");
    if (engine->table_size.max_bytes == 0 || keys * BASE_BYTES_PER_KEY < bytes) return bytes;
    for (uint64_t per_key = BASE_BYTES_PER_KEY; per_key > 1 && store_bytes < keys * per_key;
         per_key /= 2)
        bytes /= 2;
    return bytes;
}

/* `current` is the value that RocksDB has. */
static void set_size(struct engine_rocksdb *engine, const char *name, _Atomic uint64_t *current,
                     uint64_t bytes) {
    if (atomic_exchange(current, bytes) == bytes) return;
    char text[24], *message = NULL;
    snprintf(text, sizeof(text), "%" PRIu64, bytes);
    const char *value = text;
    rocksdb_set_options(engine->db, 1, &name, &value, &message);
    rocksdb_free(message); /* it takes effect even if the OPTIONS file cannot be written */
}

void engine_rocksdb_adapt_sizes(struct engine_rocksdb *engine) {
    struct table_size *size = &engine->table_size;
    if (size->max_bytes == 0) return;
    uint64_t store_bytes = engine_rocksdb_property(engine, "rocksdb.live-sst-files-size");
    uint64_t bytes = size->bytes;
    while (bytes < size->max_bytes && store_bytes / TABLES_PER_STORE >= 2 * bytes)
        bytes *= 2;
    set_size(engine, "target_file_size_base", &size->bytes, bytes);
    set_size(engine, "max_bytes_for_level_base", &size->base_level_bytes,
             engine_rocksdb_base_level_bytes(engine));
}
