/* engine_rocksdb_tables.c - the format of RocksDB's tables, and their sizes and boundaries, which
 * are chosen so that a bulk load does not rewrite what was loaded before.
 *
 * Every flush holds some range-local keys, which sort below all data. So a table on level 0 spans
 * the store from its first key to the newest row, and compacting it rewrites the whole base level,
 * the first one in use below level 0. Two settings limit the cost:
 *
 * - The base level is small.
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

void engine_rocksdb_grow_tables(struct engine_rocksdb *engine) {
    struct table_size *size = &engine->table_size;
    uint64_t store_bytes = 0, bytes = size->bytes;
    if (rocksdb_property_int(engine->db, "rocksdb.live-sst-files-size", &store_bytes) != 0) return;
    while (bytes < size->max_bytes && store_bytes / TABLES_PER_STORE >= 2 * bytes)
        bytes *= 2;
    if (bytes == size->bytes) return;
    size->bytes = bytes;
    char text[24], *message = NULL;
    snprintf(text, sizeof(text), "%" PRIu64, bytes);
    const char *names[] = {"target_file_size_base"}, *values[] = {text};
    rocksdb_set_options(engine->db, 1, names, values, &message);
    rocksdb_free(message); /* it takes effect even if the OPTIONS file cannot be written */
}
