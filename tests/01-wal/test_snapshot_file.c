/* test_snapshot_file.c - a map as one file: it is there as a whole or not at all, whatever
 * fails. */
#include "snapshot_file.h"

#include <stdio.h>

#include "env_fault.h"
#include "env_uv.h"
#include "property.h"

struct fixture {
    struct env *real;
    struct env *env; /* with faults */
    char path[600];
    struct error error;
    struct buf text; /* what the file holds: "a=1 b=2 " */
    uint64_t mark;
};

static void setup(struct fixture *f) {
    memset(f, 0, sizeof(*f));
    struct log log;
    log_init_null(&log);
    f->real = env_uv_new(&log);
    f->env = env_fault_new(f->real, 1);
    snprintf(f->path, sizeof(f->path), "%s/stones.map", harness_memory_tmpdir());
}

static void teardown(struct fixture *f) {
    env_fault_free(f->env);
    env_uv_free(f->real);
    buf_deinit(&f->text);
}

/* One entry a letter, with `value`. */
static enum status write_file(struct fixture *f, uint64_t mark, const char *keys,
                              const char *value) {
    struct snapshot_writer *writer;
    assert_ok(snapshot_writer_open(f->env, f->path, mark, &writer, &f->error), &f->error);
    for (const char *key = keys; *key != '\0'; key++)
        assert_ok(snapshot_writer_add(writer, slice_of(key, 1), slice_of_string(value), &f->error),
                  &f->error);
    return snapshot_writer_commit(writer, &f->error);
}

static enum status note_entry(void *arg, struct slice key, struct slice value,
                              struct error *error) {
    struct fixture *f = arg;
    (void)error;
    buf_append_slice(&f->text, key);
    buf_append_byte(&f->text, '=');
    buf_append_slice(&f->text, value);
    buf_append_byte(&f->text, ' ');
    return STATUS_OK;
}

static void expect_file(struct fixture *f, uint64_t mark, const char *text, const char *when) {
    buf_clear(&f->text);
    if (snapshot_file_read(f->env, f->path, note_entry, f, &f->mark, &f->error) != STATUS_OK)
        fail_msg("%s the file cannot be read: %s", when, f->error.message);
    if (!slice_equal(buf_slice(&f->text), slice_of_string(text)))
        fail_msg("%s the file holds %.*s, not %s", when, (int)f->text.len,
                 (const char *)f->text.data, text);
    assert_int_equal(mark, f->mark);
}

static void expect_no_temporary(struct fixture *f, const char *when) {
    char path[610];
    snprintf(path, sizeof(path), "%s.tmp", f->path);
    if (env_file_exists(f->env, path)) fail_msg("%s stones.map.tmp is still there", when);
}

TEST("truncation.2", 0, committed_file_holds_all_entries_and_the_mark) {
    struct fixture f;
    setup(&f);
    assert_ok(write_file(&f, 640, "abc", "1"), &f.error);
    expect_file(&f, 640, "a=1 b=1 c=1 ", "after the commit");
    expect_no_temporary(&f, "after the commit");
    teardown(&f);
}

TEST("truncation.2", 3, committed_file_survives_a_power_failure) {
    struct fixture f;
    setup(&f);
    assert_ok(write_file(&f, 640, "abc", "1"), &f.error);
    env_fault_power_loss(f.env, LOSE_ALL_UNSYNCED);
    expect_file(&f, 640, "a=1 b=1 c=1 ", "after the commit and a power failure");
    teardown(&f);
}

TEST("truncation.2", 3, file_that_cannot_be_completed_leaves_the_old_one_alone) {
    struct fixture f;
    setup(&f);
    assert_ok(write_file(&f, 640, "ab", "1"), &f.error);
    env_fault_arm(f.env, FAULT_SYNC_ERROR, env_fault_operations(f.env));
    if (write_file(&f, 704, "abc", "2") == STATUS_OK)
        fail_msg("the new file could not be synced, and the commit returned OK");
    expect_file(&f, 640, "a=1 b=1 ", "after a commit that failed");
    expect_no_temporary(&f, "after a commit that failed");
    teardown(&f);
}

/* Either file is fine, half a one is not. */
TEST("truncation.2", 3, power_failure_at_any_moment_leaves_the_old_file_or_the_new_one) {
    struct fixture f;
    setup(&f);
    bool failed = true;
    for (uint64_t at = 0; failed; at++) {
        assert_ok(write_file(&f, 1, "ab", "old"), &f.error);
        struct snapshot_writer *writer;
        assert_ok(snapshot_writer_open(f.env, f.path, 2, &writer, &f.error), &f.error);
        assert_ok(snapshot_writer_add(writer, SLICE_LITERAL("a"), SLICE_LITERAL("new"), &f.error),
                  &f.error);
        env_fault_arm(f.env, FAULT_CRASH, env_fault_operations(f.env) + at);
        failed = snapshot_writer_commit(writer, &f.error) != STATUS_OK;
        env_fault_clear(f.env);
        env_fault_power_loss(f.env, LOSE_ALL_UNSYNCED);
        buf_clear(&f.text);
        if (snapshot_file_read(f.env, f.path, note_entry, &f, &f.mark, &f.error) != STATUS_OK)
            fail_msg(
                "the power failed during a commit, and neither the old file nor the new one is "
                "there: %s",
                f.error.message);
        if (!failed && f.mark != 2)
            fail_msg("the commit returned OK, the power failed, and the old file is back");
    }
    teardown(&f);
}

EXHAUSTIVE_TEST("truncation.2", 3, every_fault_in_a_commit_leaves_one_complete_file) {
    static const enum fault_kind faults[] = {FAULT_WRITE_ERROR, FAULT_SYNC_ERROR, FAULT_CRASH};
    static const char *const names[] = {"the next write fails", "the next sync fails",
                                        "all operations fail"};
    struct fixture f;
    setup(&f);
    assert_ok(write_file(&f, 1, "a", "old"), &f.error);
    struct snapshot_writer *writer;
    assert_ok(snapshot_writer_open(f.env, f.path, 2, &writer, &f.error), &f.error);
    size_t fault = draw_below(3), at = draw_below(6);
    note("snapshot_writer_commit(writer, &error), where after %zu disk operations %s", at,
         names[fault]);
    env_fault_arm(f.env, faults[fault], env_fault_operations(f.env) + at);
    bool committed = snapshot_writer_commit(writer, &f.error) == STATUS_OK;
    env_fault_clear(f.env);
    if (faults[fault] != FAULT_CRASH) expect_no_temporary(&f, "after the call");
    env_fault_power_loss(f.env, LOSE_ALL_UNSYNCED);
    assert_ok(snapshot_file_read(f.env, f.path, note_entry, &f, &f.mark, &f.error), &f.error);
    assert_holds(3, !committed || f.mark == 2,
                 "the commit returned OK, but a power failure brings the old file back");
    teardown(&f);
}
