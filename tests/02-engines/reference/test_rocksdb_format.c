/* test_rocksdb_format.c - the format of the files does not depend on the library's defaults. */
#include <glob.h>
#include <stdio.h>

#include "engine_fixture.h"
#include "engine_rocksdb.h"

/* Does each of the OPTIONS files, in which RocksDB records what it uses, have this line? */
static bool has_option(const char *dir, const char *option) {
    char pattern[600];
    char line[1024];
    glob_t paths;
    size_t matches = 0;
    (void)snprintf(pattern, sizeof(pattern), "%s/OPTIONS-*", dir);
    assert_int_equal(0, glob(pattern, 0, NULL, &paths));
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        FILE *file = fopen(paths.gl_pathv[i], "r");
        assert_non_null(file);
        while (fscanf(file, "%1023s", line) == 1)
            matches += strcmp(line, option) == 0;
        assert_int_equal(0, fclose(file));
    }
    bool all_match = matches == paths.gl_pathc;
    globfree(&paths);
    return all_match;
}

static void expect_pinned_format(const char *dir) {
    assert_true(has_option(dir, "format_version=5"));
    assert_true(has_option(dir, "checksum=kXXH3"));
    assert_true(has_option(dir, "optimize_filters_for_memory=false"));
    assert_true(has_option(dir, "write_dbid_to_manifest=false"));
    assert_true(has_option(dir, "wal_compression=kNoCompression"));
}

TEST("8", 0, the_pinned_format_replaces_other_defaults_and_keeps_the_other_options) {
    static const char other_defaults[] =
        "create_if_missing=true;write_dbid_to_manifest=true;wal_compression=kZSTD;"
        "block_based_table_factory={format_version=4;checksum=kCRC32c;"
        "optimize_filters_for_memory=true;block_size=1234}";
    struct fixture f;
    char dir[sizeof(f.dir) + 8];
    char *message = NULL;
    setup(&f, "mem");
    (void)snprintf(dir, sizeof(dir), "%s/other", f.dir);
    rocksdb_options_t *defaults = rocksdb_options_create();
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_get_options_from_string(defaults, other_defaults, options, &message);
    assert_null(message);
    assert_ok(engine_rocksdb_pin_format(&options, &f.error), &f.error);
    rocksdb_t *db = rocksdb_open(options, dir, &message);
    assert_null(message);
    rocksdb_close(db);
    expect_pinned_format(dir);
    assert_true(has_option(dir, "block_size=1234"));
    rocksdb_options_destroy(options);
    rocksdb_options_destroy(defaults);
    teardown(&f);
}

/* This can fail only with a newer library, as in `make soak CH=build`. */
TEST("8", 0, the_engine_opens_with_the_pinned_format) {
    struct fixture f;
    setup(&f, "rocksdb");
    expect_pinned_format(f.dir);
    assert_true(has_option(f.dir, "block_size_deviation=99"));
    teardown(&f);
}
