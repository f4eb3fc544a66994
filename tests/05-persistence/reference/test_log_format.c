/* test_log_format.c - the format record of the log, and the feature gate that the store keeps. */
#include <string.h>

#include "env_uv.h"
#include "harness.h"
#include "log_store.h"
#include "wal.h"

struct fixture {
    struct env *env;
    const char *dir;
    struct log_store *store;
    struct error error;
};

static enum status open_store(struct fixture *f) {
    return log_store_open(f->env, f->dir, 16384, NULL, &f->store, &f->error);
}

static void setup(struct fixture *f) {
    struct log log;
    log_init_stderr(&log, LOG_ERROR);
    *f = (struct fixture){.env = env_uv_new(&log), .dir = harness_tmpdir()};
    assert_ok(open_store(f), &f->error);
    log_store_set_node(f->store, &(struct node_state){.node_id = 1, .instance_id = 1});
}

static void close_store(struct fixture *f) {
    assert_ok(log_store_sync_blocking(f->store, &f->error), &f->error);
    env_uv_settle(f->env);
    log_store_close(f->store);
    f->store = NULL;
}

static void teardown(struct fixture *f) {
    log_store_close(f->store);
    env_uv_free(f->env);
}

/* Fills several segments, closes the store and removes all but the last one. */
static void roll_and_truncate(struct fixture *f) {
    struct node_state node = *log_store_node(f->store);
    struct wal *wal;
    uint64_t position = 0;
    while (position < 3 * 16384)
        position = log_store_set_node(f->store, &node);
    close_store(f);
    assert_ok(wal_open(f->env, f->dir, &(struct wal_options){0}, NULL, NULL, &wal, &f->error),
              &f->error);
    wal_truncate_before(wal, position);
    assert_true(wal_start(wal) > 0);
    wal_close(wal);
}

static enum status replay_as_level_0(void *arg, uint64_t position, uint8_t type,
                                     struct slice payload, struct error *error) {
    (void)arg, (void)position, (void)payload;
    return type <= LOG_RECORD_ENTRY ? STATUS_OK : error_set(error, STATUS_CORRUPT, "type %u", type);
}

TEST("1", 0, a_log_at_level_0_has_no_record_that_the_release_of_that_level_lacks) {
    struct fixture f;
    struct wal *wal;
    setup(&f);
    roll_and_truncate(&f);
    assert_ok(
        wal_open(f.env, f.dir, &(struct wal_options){0}, replay_as_level_0, NULL, &wal, &f.error),
        &f.error);
    wal_close(wal);
    teardown(&f);
}

TEST("1", 0, the_format_counts_once_it_is_synced_and_survives_truncation) {
    struct fixture f;
    setup(&f);
    log_store_raise_format(f.store, 1);
    assert_int_equal(0, log_store_durable_format(f.store));
    assert_ok(log_store_sync_blocking(f.store, &f.error), &f.error);
    assert_int_equal(1, log_store_durable_format(f.store));
    roll_and_truncate(&f);
    assert_ok(open_store(&f), &f.error);
    assert_int_equal(1, log_store_durable_format(f.store));
    assert_false(feature_enabled(log_store_features(f.store), 1));
    teardown(&f);
}

TEST("1", 0, a_newer_format_is_refused_by_name) {
    struct fixture f;
    setup(&f);
    log_store_raise_format(f.store, 99);
    close_store(&f);
    assert_int_equal(STATUS_UNSUPPORTED, open_store(&f));
    assert_non_null(strstr(f.error.message, "format of feature level 99"));
    teardown(&f);
}

TEST("1", 0, a_feature_names_the_upgrade_command_until_its_level_is_active) {
    struct fixture f;
    setup(&f);
    const struct feature_gate *gate = log_store_features(f.store);
    assert_int_equal(STATUS_UNSUPPORTED, feature_require(gate, 1, "LISTEN", &f.error));
    assert_non_null(strstr(f.error.message, "LISTEN requires feature level 1"));
    assert_non_null(strstr(f.error.message, "cairn cluster upgrade"));
    log_store_activate_level(f.store, 1);
    assert_ok(feature_require(gate, 1, "LISTEN", &f.error), &f.error);
    close_store(&f);
    assert_ok(open_store(&f), &f.error);
    assert_true(feature_enabled(log_store_features(f.store), 1));
    assert_int_equal(1, log_store_durable_format(f.store));
    teardown(&f);
}
