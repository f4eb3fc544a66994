/* test_kvstore.c - the key-value store: what was committed is there after any crash, and nothing
 * else is. */
#include "kvstore.h"

#include <stdio.h>
#include <stdlib.h>

#include "env_fault.h"
#include "env_uv.h"
#include "property.h"
#include "snapshot_file.h"
#include "wal.h"

struct fixture {
    struct env *inner;
    struct env *env; /* with faults */
    char dir[512];
    struct kvstore *store;
    struct kvstore_options options;
    struct error error;
};

static void setup_in(struct fixture *f, const char *dir, uint64_t seed) {
    memset(f, 0, sizeof(*f));
    struct log log;
    log_init_null(&log);
    f->inner = env_uv_new(&log);
    f->env = env_fault_new(f->inner, seed);
    snprintf(f->dir, sizeof(f->dir), "%s/store-%llu", dir, (unsigned long long)seed);
    f->options.dir = f->dir;
    f->options.segment_bytes = 8192;
}

static void setup(struct fixture *f) {
    setup_in(f, harness_tmpdir(), 1);
    assert_ok(kvstore_open(f->env, &f->options, &f->store, &f->error), &f->error);
}

static void teardown(struct fixture *f) {
    kvstore_close(f->store);
    env_uv_free(f->inner); /* waits for what is under way */
    env_fault_free(f->env);
}

static void reopen(struct fixture *f) {
    kvstore_close(f->store);
    f->store = NULL;
    assert_ok(kvstore_open(f->env, &f->options, &f->store, &f->error), &f->error);
}

static struct slice text(const char *string) { return slice_of_string(string); }

static void put(struct fixture *f, const char *key, const char *value) {
    assert_ok(kvstore_put(f->store, text(key), text(value), &f->error), &f->error);
}

/* value NULL: the key is not there. */
static void expect(struct fixture *f, const char *key, const char *value) {
    struct slice found;
    bool is_there = kvstore_get(f->store, text(key), &found) == STATUS_OK;
    if (value == NULL && is_there)
        fail_msg("%s was deleted, and get(%s) finds it: \"%.*s\"", key, key, (int)found.len,
                 (const char *)found.data);
    if (value != NULL && !is_there)
        fail_msg("%s = \"%s\" was written, and get(%s) finds nothing", key, value, key);
    if (value != NULL && !slice_equal(text(value), found))
        fail_msg("%s = \"%s\" was written, and get(%s) finds \"%.*s\"", key, value, key,
                 (int)found.len, (const char *)found.data);
}

static bool append_key(void *arg, struct slice key, struct slice value) {
    (void)value;
    strncat(arg, (const char *)key.data, key.len);
    return true;
}

TEST("truncation.1", 1, committed_writes_are_there_after_reopening) {
    struct fixture f;
    setup(&f);
    put(&f, "a", "1");
    put(&f, "b", "");
    put(&f, "c", "3");
    assert_ok(kvstore_delete(f.store, text("c"), &f.error), &f.error);
    assert_status(STATUS_NOT_FOUND, kvstore_delete(f.store, text("x"), &f.error));
    assert_ok(kvstore_commit(f.store, &f.error), &f.error);
    reopen(&f);
    expect(&f, "a", "1");
    expect(&f, "b", "");
    expect(&f, "c", NULL);
    assert_int_equal(2, kvstore_count(f.store));
    teardown(&f);
}

TEST("truncation.1", 0, restart_knows_how_much_log_there_is) {
    struct fixture f;
    setup(&f);
    put(&f, "a", "1");
    assert_ok(kvstore_commit(f.store, &f.error), &f.error);
    uint64_t log_bytes = kvstore_log_bytes(f.store);
    reopen(&f);
    if (kvstore_log_bytes(f.store) != log_bytes)
        fail_msg("there are %llu bytes of records in the log, and after a restart the store counts "
                 "%llu: the next snapshot would come late",
                 (unsigned long long)log_bytes, (unsigned long long)kvstore_log_bytes(f.store));
    teardown(&f);
}

/* As if the power had failed after the snapshot got its name, and before the log was cut. */
TEST("truncation.2", 0, record_that_the_snapshot_holds_is_not_applied_again) {
    struct fixture f;
    char path[600];
    struct snapshot_writer *writer;
    setup(&f);
    put(&f, "a", "old");
    assert_ok(kvstore_commit(f.store, &f.error), &f.error);
    kvstore_close(f.store);
    f.store = NULL;
    snprintf(path, sizeof(path), "%s/snapshot.map", f.dir);
    assert_ok(snapshot_writer_open(f.env, path, 4096, &writer, &f.error), &f.error);
    assert_ok(snapshot_writer_add(writer, text("a"), text("new"), &f.error), &f.error);
    assert_ok(snapshot_writer_commit(writer, &f.error), &f.error);
    reopen(&f);
    expect(&f, "a", "new");
    assert_int_equal(0, kvstore_log_bytes(f.store));
    teardown(&f);
}

TEST("group-commit.5", 0, scan_visits_the_range_in_order_without_its_end) {
    struct fixture f;
    setup(&f);
    for (const char *key = "dbeac"; *key != '\0'; key++)
        assert_ok(kvstore_put(f.store, slice_of(key, 1), text("v"), &f.error), &f.error);
    char met[20] = "";
    kvstore_scan(f.store, text("b"), text("d"), append_key, met);
    assert_string_equal("bc", met);
    met[0] = '\0';
    kvstore_scan(f.store, SLICE_EMPTY, SLICE_EMPTY, append_key, met);
    assert_string_equal("abcde", met);
    teardown(&f);
}

static void count_file(void *arg, const char *name) {
    (void)name;
    ++*(size_t *)arg;
}

static size_t count_segments(struct fixture *f) {
    char dir[600];
    size_t count = 0;
    snprintf(dir, sizeof(dir), "%s/log", f->dir);
    assert_ok(env_dir_list(f->env, dir, count_file, &count, &f->error), &f->error);
    return count;
}

TEST("truncation.4", 3, snapshot_empties_the_log) {
    struct fixture f;
    char path[600];
    setup(&f);
    put(&f, "a", "1");
    assert_ok(kvstore_snapshot(f.store, &f.error), &f.error);
    snprintf(path, sizeof(path), "%s/log/wal-%016llx.seg", f.dir, 0ull);
    if (env_file_exists(f.env, path))
        fail_msg("the snapshot holds everything, and the segment with its records is still there");
    reopen(&f);
    expect(&f, "a", "1");
    teardown(&f);
}

TEST("truncation.4", 3, snapshot_replaces_the_log_before_it) {
    struct fixture f;
    setup(&f);
    char key[16];
    for (int i = 0; i < 1000; i++) {
        snprintf(key, sizeof(key), "%d", i % 10);
        put(&f, key, "some value that takes room in the log");
    }
    put(&f, "last", "before the snapshot");
    assert_ok(kvstore_snapshot(f.store, &f.error), &f.error);
    if (kvstore_log_bytes(f.store) != 0)
        fail_msg(
            "the snapshot holds everything, and the store still counts %llu bytes of log that a "
            "restart would replay",
            (unsigned long long)kvstore_log_bytes(f.store));
    if (count_segments(&f) != 1)
        fail_msg("the snapshot holds everything, and the log still has %zu segments",
                 count_segments(&f));
    put(&f, "last", "after the snapshot");
    assert_ok(kvstore_commit(f.store, &f.error), &f.error);
    reopen(&f);
    assert_int_equal(11, kvstore_count(f.store));
    expect(&f, "last", "after the snapshot");
    assert_true(kvstore_log_bytes(f.store) < 100);
    teardown(&f);
}

TEST("truncation.4", 3, power_failure_at_any_moment_of_a_snapshot_loses_nothing) {
    struct fixture f;
    setup(&f);
    put(&f, "a", "1");
    bool failed = true;
    for (uint64_t at = 0; failed; at++) {
        put(&f, "b", at % 2 == 0 ? "even" : "odd");
        assert_ok(kvstore_commit(f.store, &f.error), &f.error);
        put(&f, "c", "is not committed, and takes more room than the next record");
        env_fault_arm(f.env, FAULT_CRASH, env_fault_operations(f.env) + at);
        failed = kvstore_snapshot(f.store, &f.error) != STATUS_OK;
        kvstore_close(f.store);
        f.store = NULL;
        env_fault_clear(f.env);
        env_fault_power_loss(f.env, LOSE_ALL_UNSYNCED);
        assert_ok(kvstore_open(f.env, &f.options, &f.store, &f.error), &f.error);
        expect(&f, "a", "1");
        expect(&f, "b", at % 2 == 0 ? "even" : "odd");
        put(&f, "d", at % 2 == 0 ? "even" : "odd");
        assert_ok(kvstore_commit(f.store, &f.error), &f.error);
        reopen(&f); /* the record may have got a place that c had before */
        expect(&f, "d", at % 2 == 0 ? "even" : "odd");
    }
    teardown(&f);
}

TEST("truncation.4", 3, commit_takes_a_snapshot_when_the_log_has_grown) {
    struct fixture f;
    setup_in(&f, harness_memory_tmpdir(), 1);
    f.options.snapshot_log_bytes = 20000;
    assert_ok(kvstore_open(f.env, &f.options, &f.store, &f.error), &f.error);
    for (int i = 0; i < 2000; i++) {
        put(&f, "key", "forty bytes of value, or perhaps a few more");
        assert_ok(kvstore_commit(f.store, &f.error), &f.error);
        assert_true(kvstore_log_bytes(f.store) < 20000);
    }
    teardown(&f);
}

TEST("group-commit.5", 0, limits_are_refused_with_a_message_and_change_nothing) {
    struct fixture f;
    setup_in(&f, harness_tmpdir(), 1);
    f.options.memory_limit_bytes = 4000;
    assert_ok(kvstore_open(f.env, &f.options, &f.store, &f.error), &f.error);
    static const uint8_t big[KVSTORE_KEY_MAX + 1];
    assert_status(STATUS_TOO_LARGE,
                  kvstore_put(f.store, slice_of(big, sizeof(big)), text("v"), &f.error));
    put(&f, "a", "1");
    assert_status(STATUS_BUSY, kvstore_put(f.store, text("a"), slice_of(big, 4000), &f.error));
    expect(&f, "a", "1");
    struct kvstore *second;
    assert_status(STATUS_IN_USE, kvstore_open(f.env, &f.options, &second, &f.error));
    teardown(&f);
}

static enum status note_type(void *arg, uint64_t position, uint8_t type, struct slice payload,
                             struct error *error) {
    (void)position, (void)payload, (void)error;
    *(uint8_t *)arg = type;
    return STATUS_OK;
}

/* Appends a record to the log of a closed store, of the type that the store gives to its own. */
static void append_to_log(struct fixture *f, struct slice payload) {
    char dir[600];
    struct wal *wal;
    uint8_t type = 0;
    snprintf(dir, sizeof(dir), "%s/log", f->dir);
    assert_ok(wal_open(f->env, dir, NULL, note_type, &type, &wal, &f->error), &f->error);
    assert_ok(wal_append(wal, type, payload, NULL, &f->error), &f->error);
    assert_ok(wal_sync_blocking(wal, &f->error), &f->error);
    wal_close(wal);
}

/* Fields that nobody knows take two bytes each here, and fifty times as much when they are unpacked
 * one by one. */
TEST("truncation.1", 0, record_that_grows_out_of_all_bounds_when_it_is_unpacked_is_refused) {
    struct fixture f;
    setup(&f);
    put(&f, "a", "1");
    assert_ok(kvstore_commit(f.store, &f.error), &f.error);
    kvstore_close(f.store);
    f.store = NULL;
    struct buf fields = BUF_INIT;
    for (int i = 0; i < 1000000; i++)
        buf_append(&fields, "\x78\x00", 2);
    append_to_log(&f, buf_slice(&fields));
    buf_deinit(&fields);
    if (kvstore_open(f.env, &f.options, &f.store, &f.error) != STATUS_CORRUPT)
        fail_msg("a record of two megabytes was unpacked into a hundred");
    teardown(&f);
}

/* ---- group commit --------------------------------------------------------------------------- */

struct client {
    struct fixture *f;
    struct kvstore_commit_op op;
    char key[16];
    int left;
    int *running;
};

static void client_next(void *arg) {
    struct client *client = arg;
    if (client->left-- == 0) {
        if (--*client->running == 0) env_stop(client->f->env);
        return;
    }
    snprintf(client->key + 4, sizeof(client->key) - 4, "%d", client->left);
    put(client->f, client->key, "v");
    kvstore_commit_start(client->f->store, &client->op);
}

TEST("truncation.1", 1, many_clients_share_a_sync) {
    struct fixture f;
    setup_in(&f, harness_tmpdir(), 1);
    f.options.on_loop = true;
    assert_ok(kvstore_open(f.env, &f.options, &f.store, &f.error), &f.error);
    struct client clients[20];
    int running = 20;
    for (int i = 0; i < 20; i++) {
        clients[i] = (struct client){.f = &f, .left = 25, .running = &running};
        clients[i].op = (struct kvstore_commit_op){.done = client_next, .arg = &clients[i]};
        snprintf(clients[i].key, sizeof(clients[i].key), "%03d-", i);
        client_next(&clients[i]);
    }
    uint64_t before = env_fault_operations(f.env);
    env_run(f.env);
    assert_true(env_fault_operations(f.env) - before < 200); /* not 500 writes and 500 syncs */
    f.options.on_loop = false;
    reopen(&f);
    assert_int_equal(500, kvstore_count(f.store));
    teardown(&f);
}

static void count_done(void *arg) {
    struct fixture *f = ((struct client *)arg)->f;
    env_stop(f->env);
}

TEST("group-commit.5", 0, commit_with_nothing_to_sync_reports_too) {
    struct fixture f;
    setup_in(&f, harness_tmpdir(), 1);
    f.options.on_loop = true;
    assert_ok(kvstore_open(f.env, &f.options, &f.store, &f.error), &f.error);
    struct client client = {.f = &f};
    client.op = (struct kvstore_commit_op){.done = count_done, .arg = &client};
    kvstore_commit_start(f.store, &client.op);
    env_run(f.env);
    teardown(&f);
}

/* ---- crashes -------------------------------------------------------------------------------- */

/* Step i sets key i%13 to i, or deletes it; a commit every third step, a snapshot every 25th. */
static enum status one_step(struct kvstore *store, uint64_t i, struct error *error) {
    char key[16], value[200];
    snprintf(key, sizeof(key), "%llu", (unsigned long long)(i % 13));
    int len = snprintf(value, sizeof(value), "%0*llu", 1 + (int)(i % 150), (unsigned long long)i);
    if (i % 5 == 4) {
        enum status status = kvstore_delete(store, text(key), error);
        if (status != STATUS_OK && status != STATUS_NOT_FOUND) return status;
    } else {
        TRY(kvstore_put(store, text(key), slice_of(value, (size_t)len), error));
    }
    if (i % 25 == 24) return kvstore_snapshot(store, error);
    return i % 3 == 2 ? kvstore_commit(store, error) : STATUS_OK;
}

/* The last step whose writes are committed when one_step(i) returned OK. */
static bool commits(uint64_t i) { return i % 25 == 24 || i % 3 == 2; }

static bool append_pair(void *arg, struct slice key, struct slice value) {
    struct buf *out = arg;
    buf_append_slice(out, key);
    buf_append_byte(out, '=');
    buf_append_slice(out, value);
    buf_append_byte(out, '\n');
    return true;
}

enum { STEPS = 55 };

struct states {
    struct buf after[STEPS + 1]; /* after[n]: everything, after n steps */
};

static void record_states(struct states *states, const char *dir) {
    struct fixture f;
    setup_in(&f, dir, 1000000);
    assert_ok(kvstore_open(f.env, &f.options, &f.store, &f.error), &f.error);
    for (uint64_t i = 0; i <= STEPS; i++) {
        kvstore_scan(f.store, SLICE_EMPTY, SLICE_EMPTY, append_pair, &states->after[i]);
        if (i < STEPS) assert_ok(one_step(f.store, i, &f.error), &f.error);
    }
    teardown(&f);
}

/* Runs until the disk fails; returns how many steps are committed. *ended is false if it never
 * failed. */
static uint64_t run_until_crash(struct fixture *f, bool *ended) {
    uint64_t committed = 0;
    *ended = true;
    if (kvstore_open(f->env, &f->options, &f->store, &f->error) != STATUS_OK) return 0;
    for (uint64_t i = 0; i < STEPS; i++) {
        if (one_step(f->store, i, &f->error) != STATUS_OK) return committed;
        if (commits(i)) committed = i + 1;
    }
    *ended = false;
    return committed;
}

static void expect_prefix(struct fixture *f, const struct states *states, uint64_t committed,
                          uint64_t at) {
    struct buf now = BUF_INIT;
    kvstore_scan(f->store, SLICE_EMPTY, SLICE_EMPTY, append_pair, &now);
    bool found = false;
    for (uint64_t n = committed; n <= STEPS && !found; n++)
        found = slice_equal(buf_slice(&now), buf_slice(&states->after[n]));
    if (!found)
        fail_msg("crash at operation %llu: not the state after %llu steps or more",
                 (unsigned long long)at, (unsigned long long)committed);
    buf_deinit(&now);
}

static void crash_everywhere(enum crash_loss loss) {
    TEST_LIMIT(120000);
    const char *dir = harness_memory_tmpdir();
    struct states states = {0};
    record_states(&states, dir);
    bool crashed = true;
    uint64_t stride = harness_sanitized() ? 3 : 1;
    uint64_t rounds = 0;
    for (uint64_t at = 0; crashed; at += stride, rounds++) {
        struct fixture f;
        setup_in(&f, dir, at);
        env_fault_arm(f.env, FAULT_CRASH, at);
        uint64_t committed = run_until_crash(&f, &crashed);
        kvstore_close(f.store);
        f.store = NULL;
        env_fault_power_loss(f.env, loss);
        env_fault_clear(f.env);
        assert_ok(kvstore_open(f.env, &f.options, &f.store, &f.error), &f.error);
        expect_prefix(&f, &states, committed, at);
        teardown(&f);
    }
    assert_true(rounds * stride > 50);
    for (size_t i = 0; i <= STEPS; i++)
        buf_deinit(&states.after[i]);
}

TEST("truncation.5", 2, crash_at_every_operation_leaves_a_prefix_with_all_that_was_committed) {
    crash_everywhere(LOSE_ALL_UNSYNCED);
}

TEST("truncation.5", 2, torn_writes_at_every_operation_leave_a_prefix_with_all_that_was_committed) {
    crash_everywhere(LOSE_SOME);
}

TEST("truncation.4", 0, flipped_byte_in_the_snapshot_is_reported_with_file_and_offset) {
    struct fixture f;
    setup(&f);
    put(&f, "key", "value");
    assert_ok(kvstore_snapshot(f.store, &f.error), &f.error);
    kvstore_close(f.store);
    f.store = NULL;
    char path[600];
    snprintf(path, sizeof(path), "%s/snapshot.map", f.dir);
    for (long offset = 0; offset < 80; offset += 3) {
        FILE *file = fopen(path, "r+b");
        assert_non_null(file);
        fseek(file, offset, SEEK_SET);
        int byte = fgetc(file);
        fseek(file, offset, SEEK_SET);
        fputc(byte ^ 1, file);
        fclose(file);
        assert_status(STATUS_CORRUPT, kvstore_open(f.env, &f.options, &f.store, &f.error));
        assert_non_null(strstr(f.error.message, path));
        file = fopen(path, "r+b");
        assert_non_null(file);
        fseek(file, offset, SEEK_SET);
        fputc(byte, file);
        fclose(file);
    }
    reopen(&f);
    expect(&f, "key", "value");
    teardown(&f);
}

static enum status ignore_entry(void *arg, struct slice key, struct slice value,
                                struct error *error) {
    (void)arg, (void)key, (void)value, (void)error;
    return STATUS_OK;
}

TEST("truncation.4", 3, snapshot_proceeds_as_in_the_example_of_the_lesson) {
    struct fixture f;
    setup_in(&f, harness_memory_tmpdir(), 1);
    f.options.segment_bytes = 0;
    reopen(&f);
    const char *const keys[] = {"slate", "chalk", "flint"};
    for (size_t i = 0; i < 3; i++) {
        put(&f, keys[i], "grey");
        assert_ok(kvstore_commit(f.store, &f.error), &f.error);
    }
    assert_ok(kvstore_snapshot(f.store, &f.error), &f.error);
    char path[600];
    uint64_t replay_from = 0;
    snprintf(path, sizeof(path), "%s/snapshot.map", f.dir);
    assert_ok(snapshot_file_read(f.env, path, ignore_entry, NULL, &replay_from, &f.error),
              &f.error);
    assert_int_equal(704, replay_from);
    assert_int_equal(1, count_segments(&f));
    snprintf(path, sizeof(path), "%s/log/wal-%016x.seg", f.dir, 16777216);
    assert_true(env_file_exists(f.env, path));
    teardown(&f);
}

/* ---- against a model ------------------------------------------------------------------------ */

enum { WRITES_MAX = 16 };

/* The contents after each write: for the keys a, b and c a digit, 'e' for an empty value, or
 * '-'. */
struct store_model {
    char states[WRITES_MAX + 1][4];
    size_t writes, committed;
    bool log_bytes_known; /* not after a snapshot that may have failed */
};

static void write_drawn(struct fixture *f, struct store_model *model) {
    size_t index = draw_below(3);
    char key[] = {(char)('a' + index), 0}, value[] = {"12e-"[draw_below(4)], 0};
    if (value[0] == '-' && model->states[model->writes][index] == '-') return;
    memcpy(model->states[model->writes + 1], model->states[model->writes], 4);
    model->states[++model->writes][index] = value[0];
    if (value[0] == 'e') value[0] = 0;
    note(value[0] == '-' ? "kvstore_delete(store, \"%s\")" : "kvstore_put(store, \"%s\", \"%s\")",
         key, value);
    if (value[0] == '-')
        assert_ok(kvstore_delete(f->store, text(key), &f->error), &f->error);
    else
        put(f, key, value);
}

static void crash_and_compare(struct fixture *f, struct store_model *model) {
    bool power = draw_bool();
    note(power ? "(the power fails; the store is opened again)"
               : "(the process is killed; the store is opened again)");
    uint64_t log_bytes = kvstore_log_bytes(f->store);
    env_fault_arm(f->env, FAULT_CRASH, 0);
    kvstore_close(f->store);
    f->store = NULL;
    env_fault_power_loss(f->env, power ? LOSE_ALL_UNSYNCED : LOSE_NONE);
    env_fault_clear(f->env);
    reopen(f);
    char found[4] = "---";
    for (size_t i = 0; i < 3; i++) {
        struct slice value;
        if (kvstore_get(f->store, slice_of(&"abc"[i], 1), &value) == STATUS_OK)
            found[i] = value.len > 0 ? (char)value.data[0] : 'e';
    }
    size_t kept = model->writes;
    while (kept > model->committed && strcmp(found, model->states[kept]) != 0)
        kept--;
    assert_holds(
        1, strcmp(found, model->states[kept]) == 0,
        "a, b and c hold %s, expected the committed %s or a later state (-: absent, e: empty)",
        found, model->states[kept]);
    if (model->log_bytes_known && model->committed == model->writes)
        assert_model(0, log_bytes, kvstore_log_bytes(f->store));
    model->writes = model->committed = kept;
    model->log_bytes_known = true;
}

static void snapshot_with_a_fault(struct fixture *f, struct store_model *model) {
    static const enum fault_kind faults[] = {FAULT_CRASH, FAULT_WRITE_ERROR, FAULT_SYNC_ERROR};
    static const char *const names[] = {"all operations fail", "the next write fails",
                                        "the next sync fails"};
    size_t fault = draw_below(3), at = draw_below(18);
    note("kvstore_snapshot(store), where after %zu disk operations %s", at, names[fault]);
    env_fault_arm(f->env, faults[fault], env_fault_operations(f->env) + at);
    if (kvstore_snapshot(f->store, &f->error) == STATUS_OK) model->committed = model->writes;
    model->log_bytes_known = false;
    crash_and_compare(f, model);
}

PROPERTY_TEST("truncation.4", 1, random_writes_snapshots_and_crashes_keep_what_was_committed, 120) {
    struct fixture f;
    setup_in(&f, harness_memory_tmpdir(), 1);
    reopen(&f);
    struct store_model model = {.states = {"---"}, .log_bytes_known = true};
    for (size_t i = 0; draw_more(i, WRITES_MAX); i++) {
        size_t operation = draw_below(9);
        if (operation < 4) write_drawn(&f, &model);
        if (operation == 4 || operation == 5) {
            note("kvstore_commit(store)");
            assert_ok(kvstore_commit(f.store, &f.error), &f.error);
            model.committed = model.writes;
        } else if (operation == 6) {
            note("kvstore_snapshot(store)");
            assert_ok(kvstore_snapshot(f.store, &f.error), &f.error);
            model.committed = model.writes;
            assert_model(3, 0, kvstore_log_bytes(f.store));
            assert_model(3, 1, count_segments(&f));
        }
        if (operation == 7) crash_and_compare(&f, &model);
        if (operation == 8) snapshot_with_a_fault(&f, &model);
    }
    crash_and_compare(&f, &model);
    teardown(&f);
}
