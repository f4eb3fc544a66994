/* test_lsm_manifest.c - the manifest: edits come back as they were written, a torn one is cut, a
 * damaged one is named, and CURRENT always names a whole one. */
#include "lsm_manifest.h"

#include <stdio.h>

#include "engine_faulty.h"
#include "mem.h"
#include "property.h"

static struct lsm_table *table_of(uint64_t number, const char *smallest, const char *largest) {
    struct lsm_table *table = lsm_table_new(number);
    internal_key_make(&table->meta.smallest, faulty_text(smallest), 9, WRITE_PUT);
    internal_key_make(&table->meta.largest, faulty_text(largest), 1, WRITE_PUT);
    table->meta.size_bytes = 100;
    table->meta.clean_sequence = 10;
    return table;
}

static void manifest_setup_in(struct faulty *f, const char *dir, uint64_t seed) {
    faulty_setup_in(f, "lsm", dir, seed);
    assert_ok(env_dir_create(f->env, f->dir, &f->error), &f->error);
}

static void manifest_setup(struct faulty *f) { manifest_setup_in(f, harness_memory_tmpdir(), 1); }

/* An edit that adds one table. */
static enum status append(struct faulty *f, struct lsm_manifest *manifest, uint64_t number) {
    struct lsm_edit edit;
    lsm_edit_init(&edit);
    lsm_edit_add(&edit, 0, table_of(number, "a", "b"));
    enum status status = lsm_manifest_append(manifest, &edit, &f->error);
    if (status == STATUS_OK) status = lsm_manifest_sync(manifest, &f->error);
    if (status == STATUS_OK) status = lsm_manifest_synced(manifest, &f->error);
    lsm_edit_deinit(&edit);
    return status;
}

static enum status create(struct faulty *f, uint64_t number, uint64_t table,
                          struct lsm_manifest **out) {
    struct lsm_edit whole;
    lsm_edit_init(&whole);
    lsm_edit_add(&whole, 0, table_of(table, "a", "b"));
    enum status status = lsm_manifest_create(f->env, f->dir, number, &whole, out, &f->error);
    lsm_edit_deinit(&whole);
    return status;
}

static enum status note_tables(void *arg, struct lsm_edit *edit, struct error *error) {
    char *met = arg;
    size_t len = strlen(met);
    (void)error;
    for (size_t i = 0; i < edit->added_count; i++)
        snprintf(met + len, 20, "%llu ", (unsigned long long)edit->added[i].table->meta.number);
    return STATUS_OK;
}

static void expect_tables(struct faulty *f, const char *expected) {
    char met[200] = "";
    assert_ok(lsm_manifest_read(f->env, f->dir, note_tables, met, &f->error), &f->error);
    if (strcmp(expected, met) != 0)
        fail_msg("the manifest names the tables \"%s\" when it is read back, not \"%s\"", met,
                 expected);
}

static uint64_t size_of_manifest(struct faulty *f, uint64_t number) {
    struct file *file;
    uint64_t size;
    char *path = lsm_manifest_path(f->dir, number);
    assert_ok(env_file_open(f->env, path, FILE_READ, &file, &f->error), &f->error);
    assert_ok(file_size(file, &size, &f->error), &f->error);
    file_close(file);
    mem_free(path);
    return size;
}

/* Tables 1 to 4, an edit each; where each edit ends. */
static void write_four_edits(struct faulty *f, uint64_t ends[4]) {
    struct lsm_manifest *manifest;
    assert_ok(create(f, 1, 1, &manifest), &f->error);
    ends[0] = size_of_manifest(f, 1);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_ok(append(f, manifest, i + 1), &f->error);
        ends[i] = size_of_manifest(f, 1);
    }
    lsm_manifest_unref(manifest);
}

TEST("manifest", 0, current_holds_the_name_of_the_new_manifest) {
    struct faulty f;
    struct lsm_manifest *manifest;
    struct file *file;
    char line[40] = "";
    size_t read = 0;
    manifest_setup(&f);
    assert_ok(create(&f, 7, 42, &manifest), &f.error);
    lsm_manifest_unref(manifest);
    char *path = mem_printf("%s/CURRENT", f.dir), *temporary = mem_printf("%s/CURRENT.tmp", f.dir);
    if (!env_file_exists(f.env, path)) fail_msg("a manifest was made, and there is no CURRENT");
    assert_ok(env_file_open(f.env, path, FILE_READ, &file, &f.error), &f.error);
    assert_ok(file_read_at(file, 0, line, sizeof(line) - 1, &read, &f.error), &f.error);
    file_close(file);
    if (strcmp(line, "MANIFEST-000007\n") != 0)
        fail_msg("CURRENT holds \"%s\", not the line \"MANIFEST-000007\"", line);
    if (env_file_exists(f.env, temporary)) fail_msg("CURRENT.tmp is still there");
    mem_free(path);
    mem_free(temporary);
    faulty_teardown(&f);
}

TEST("manifest", 0, directory_without_a_store_has_no_manifest_and_a_new_one_is_found) {
    struct faulty f;
    struct lsm_manifest *manifest;
    manifest_setup(&f);
    assert_status(STATUS_NOT_FOUND, lsm_manifest_read(f.env, f.dir, note_tables, NULL, &f.error));
    assert_ok(create(&f, 7, 42, &manifest), &f.error);
    assert_int_equal(7, lsm_manifest_number(manifest));
    lsm_manifest_unref(manifest);
    expect_tables(&f, "42 ");
    faulty_teardown(&f);
}

static enum status compare_edit(void *arg, struct lsm_edit *edit, struct error *error) {
    size_t *edits = arg;
    (void)error;
    if ((*edits)++ > 0) return STATUS_OK;
    assert_int_equal(11, edit->flushed_sequence);
    assert_int_equal(12, edit->log_position);
    assert_int_equal(13, edit->next_number);
    assert_int_equal(2, edit->added_count);
    assert_int_equal(3, edit->added[1].level);
    assert_int_equal(8, edit->added[1].table->meta.number);
    assert_int_equal(10, edit->added[1].table->meta.clean_sequence);
    assert_slice_equal(faulty_text("c"), lsm_table_smallest_user(edit->added[1].table));
    assert_slice_equal(faulty_text("d"), lsm_table_largest_user(edit->added[1].table));
    assert_int_equal(1, edit->removed_count);
    assert_int_equal(5, edit->removed[0]);
    assert_int_equal(1, edit->tombstone_count);
    assert_int_equal(77, edit->tombstones[0]->sequence);
    assert_slice_equal(faulty_text("e"), buf_slice(&edit->tombstones[0]->start));
    assert_slice_equal(faulty_text("f"), buf_slice(&edit->tombstones[0]->end));
    return STATUS_OK;
}

TEST("manifest", 0, edit_is_read_back_with_all_that_was_written) {
    struct faulty f;
    struct lsm_manifest *manifest;
    struct lsm_edit edit;
    size_t edits = 0;
    manifest_setup(&f);
    lsm_edit_init(&edit);
    edit.flushed_sequence = 11;
    edit.log_position = 12;
    edit.next_number = 13;
    lsm_edit_add(&edit, 0, table_of(7, "a", "b"));
    lsm_edit_add(&edit, 3, table_of(8, "c", "d"));
    lsm_edit_remove(&edit, 5);
    lsm_edit_add_tombstone(&edit, faulty_text("e"), faulty_text("f"), 77);
    assert_ok(lsm_manifest_create(f.env, f.dir, 1, &edit, &manifest, &f.error), &f.error);
    lsm_edit_deinit(&edit);
    lsm_manifest_unref(manifest);
    assert_ok(lsm_manifest_read(f.env, f.dir, compare_edit, &edits, &f.error), &f.error);
    assert_int_equal(1, edits);
    faulty_teardown(&f);
}

static struct file *open_manifest(struct faulty *f) {
    struct file *file;
    char *path = lsm_manifest_path(f->dir, 1);
    assert_ok(env_file_open(f->env, path, FILE_READ_WRITE, &file, &f->error), &f->error);
    mem_free(path);
    return file;
}

/* The power fails while the edit of table 4 is written: whatever part of it reached the disk. */
TEST("manifest", 1, edits_come_back_in_order_and_a_torn_last_one_is_cut) {
    struct faulty f;
    struct lsm_manifest *manifest;
    struct lsm_edit edit;
    manifest_setup(&f);
    assert_ok(create(&f, 1, 1, &manifest), &f.error);
    assert_ok(append(&f, manifest, 2), &f.error);
    assert_ok(append(&f, manifest, 3), &f.error);
    expect_tables(&f, "1 2 3 ");
    uint64_t synced = size_of_manifest(&f, 1);
    lsm_edit_init(&edit);
    lsm_edit_add(&edit, 0, table_of(4, "a", "b"));
    assert_ok(lsm_manifest_append(manifest, &edit, &f.error), &f.error);
    lsm_edit_deinit(&edit);
    lsm_manifest_unref(manifest);
    expect_tables(&f, "1 2 3 4 ");
    struct file *file = open_manifest(&f);
    /* Its padding may be gone, which carries nothing. */
    for (uint64_t size = size_of_manifest(&f, 1) - 8; size >= synced; size--) {
        assert_ok(file_truncate(file, size, &f.error), &f.error);
        expect_tables(&f, "1 2 3 ");
    }
    file_close(file);
    faulty_teardown(&f);
}

/* All four edits or CORRUPT with the place; never the first few in silence. */
static void expect_all_or_corrupt(struct faulty *f, const char *what, uint64_t at) {
    char met[200] = "";
    enum status status = lsm_manifest_read(f->env, f->dir, note_tables, met, &f->error);
    if (status == STATUS_OK && strcmp(met, "1 2 3 4 ") != 0)
        fail_msg("%s at byte %llu: opens with the tables %sof 1 2 3 4", what,
                 (unsigned long long)at, met);
    if (status == STATUS_OK) return;
    assert_status(STATUS_CORRUPT, status);
    if (!strstr(f->error.message, "MANIFEST-000001: damaged at offset "))
        fail_msg("%s at byte %llu: the error names no file and offset: %s", what,
                 (unsigned long long)at, f->error.message);
}

TEST("manifest", 1, synced_edits_that_are_cut_off_or_zeroed_are_corrupt_and_named) {
    struct faulty f;
    uint64_t ends[4];
    uint8_t whole[1024], zeros[1024] = {0};
    size_t size;
    manifest_setup(&f);
    write_four_edits(&f, ends);
    struct file *file = open_manifest(&f);
    assert_ok(file_read_at(file, 0, whole, sizeof(whole), &size, &f.error), &f.error);
    assert_int_equal(ends[3], size);
    for (uint64_t at = 0; at < size; at++) {
        assert_ok(file_truncate(file, at, &f.error), &f.error);
        expect_all_or_corrupt(&f, "cut", at);
        assert_ok(file_write_at(file, at, slice_of(zeros, size - at), &f.error), &f.error);
        expect_all_or_corrupt(&f, "zeroed", at);
        assert_ok(file_write_at(file, 0, slice_of(whole, size), &f.error), &f.error);
    }
    file_close(file);
    faulty_teardown(&f);
}

TEST("manifest", 1, damage_to_an_edit_with_another_behind_it_is_corrupt_and_named) {
    struct faulty f;
    uint64_t ends[4];
    manifest_setup(&f);
    write_four_edits(&f, ends);
    char *path = lsm_manifest_path(f.dir, 1);
    struct file *file;
    assert_ok(env_file_open(f.env, path, FILE_READ_WRITE, &file, &f.error), &f.error);
    for (uint64_t at = ends[0]; at < ends[1] + 16; at++) {
        uint8_t byte;
        size_t read;
        char met[200] = "";
        assert_ok(file_read_at(file, at, &byte, 1, &read, &f.error), &f.error);
        uint8_t damaged = byte ^ 0x10;
        if (at >= ends[1] - 8 && byte == 0) continue; /* padding carries nothing */
        assert_ok(file_write_at(file, at, slice_of(&damaged, 1), &f.error), &f.error);
        assert_status(STATUS_CORRUPT, lsm_manifest_read(f.env, f.dir, note_tables, met, &f.error));
        assert_non_null(strstr(f.error.message, "MANIFEST-000001"));
        assert_ok(file_write_at(file, at, slice_of(&byte, 1), &f.error), &f.error);
    }
    file_close(file);
    mem_free(path);
    faulty_teardown(&f);
}

TEST("manifest", 1, manifest_whose_first_edit_is_gone_is_corrupt) {
    struct faulty f;
    uint64_t ends[4];
    struct file *file;
    char met[200] = "";
    manifest_setup(&f);
    write_four_edits(&f, ends);
    char *path = lsm_manifest_path(f.dir, 1);
    assert_ok(env_file_open(f.env, path, FILE_READ_WRITE, &file, &f.error), &f.error);
    assert_ok(file_truncate(file, ends[0] - 16, &f.error), &f.error);
    file_close(file);
    assert_status(STATUS_CORRUPT, lsm_manifest_read(f.env, f.dir, note_tables, met, &f.error));
    mem_free(path);
    faulty_teardown(&f);
}

static enum status refuse_table_3(void *arg, struct lsm_edit *edit, struct error *error) {
    ++*(size_t *)arg;
    if (edit->added[0].table->meta.number < 3) return STATUS_OK;
    return error_set(error, STATUS_CORRUPT, "it does not fit");
}

TEST("manifest", 0, edit_that_is_refused_ends_the_reading) {
    struct faulty f;
    uint64_t ends[4];
    size_t edits = 0;
    manifest_setup(&f);
    write_four_edits(&f, ends);
    assert_status(STATUS_CORRUPT,
                  lsm_manifest_read(f.env, f.dir, refuse_table_3, &edits, &f.error));
    assert_int_equal(3, edits);
    faulty_teardown(&f);
}

/* A store with table 1; the next manifest names table 2, then 3 is added. What is read back after
 * a crash anywhere in between must be one of the three states. */
static void switch_manifests(struct faulty *f, uint64_t at, bool *crashed, size_t *promised) {
    struct lsm_manifest *first, *second = NULL;
    assert_ok(create(f, 1, 1, &first), &f->error);
    lsm_manifest_unref(first);
    env_fault_arm(f->env, FAULT_CRASH, env_fault_operations(f->env) + at);
    *promised = 1;
    *crashed = create(f, 2, 2, &second) != STATUS_OK;
    if (*crashed) return;
    *promised = 2;
    *crashed = append(f, second, 3) != STATUS_OK;
    if (!*crashed) *promised = 3;
    lsm_manifest_unref(second);
}

static void crash_between_manifests(enum crash_loss loss) {
    const char *dir = harness_memory_tmpdir();
    static const char *const states[] = {"1 ", "2 ", "2 3 "};
    bool crashed = true;
    uint64_t at = 0;
    for (; crashed; at++) {
        struct faulty f;
        char met[200] = "";
        size_t promised, state = 0;
        manifest_setup_in(&f, dir, at + 100 * (uint64_t)loss);
        switch_manifests(&f, at, &crashed, &promised);
        env_fault_power_loss(f.env, loss);
        env_fault_clear(f.env);
        if (lsm_manifest_read(f.env, f.dir, note_tables, met, &f.error) != STATUS_OK)
            fail_msg(
                "the power failed while CURRENT changed from one manifest to the next, and the "
                "store does not open any more: %s",
                f.error.message);
        while (state < 3 && strcmp(states[state], met) != 0)
            state++;
        if (state + 1 < promised || state == 3)
            fail_msg("the power failed after the tables \"%s\" had been committed, and the "
                     "manifest names \"%s\"",
                     states[promised - 1], met);
        faulty_teardown(&f);
    }
    assert_true(at > 8);
}

TEST("manifest", 2, after_a_crash_anywhere_current_names_a_whole_manifest) {
    crash_between_manifests(LOSE_ALL_UNSYNCED);
    crash_between_manifests(LOSE_SOME);
}

/* Keys of every length give records with every amount of padding. */
PROPERTY_TEST("manifest", 1, random_manifest_is_replayed_completely_or_reported_as_corrupt, 100) {
    struct faulty f;
    struct lsm_manifest *manifest;
    manifest_setup(&f);
    uint64_t number = draw_u64(1, 9999999), starts[6];
    note("lsm_manifest_create(number %ju, with table 1)", (uintmax_t)number);
    assert_ok(create(&f, number, 1, &manifest), &f.error);
    char expected[40] = "1 ";
    size_t count = 0;
    for (; draw_more(count, 5); count++) {
        const char *key = &"abcdefgh"[draw_below(8)];
        starts[count] = size_of_manifest(&f, number);
        note("an edit at offset %ju adds table %zu; it is synced", (uintmax_t)starts[count],
             count + 2);
        struct lsm_edit edit;
        lsm_edit_init(&edit);
        lsm_edit_add(&edit, 0, table_of(count + 2, key, "z"));
        assert_ok(lsm_manifest_append(manifest, &edit, &f.error), &f.error);
        assert_ok(lsm_manifest_sync(manifest, &f.error), &f.error);
        assert_ok(lsm_manifest_synced(manifest, &f.error), &f.error);
        lsm_edit_deinit(&edit);
        snprintf(expected + strlen(expected), 4, "%c ", (char)('2' + count));
    }
    lsm_manifest_unref(manifest);
    starts[count] = size_of_manifest(&f, number);
    size_t harmed = count - draw_below(count + 1);
    uint64_t at = starts[harmed] + draw_below(8);
    note("four bytes are overwritten at offset %ju; the file had %ju", (uintmax_t)at,
         (uintmax_t)starts[count]);
    struct file *file;
    char *path = lsm_manifest_path(f.dir, number);
    assert_ok(env_file_open(f.env, path, FILE_READ_WRITE, &file, &f.error), &f.error);
    assert_ok(file_write_at(file, at, SLICE_LITERAL("\xaa\xaa\xaa\xaa"), &f.error), &f.error);
    file_close(file);
    if (harmed == count) {
        expect_tables(&f, expected);
    } else {
        char met[200] = "", message[700];
        assert_status(STATUS_CORRUPT, lsm_manifest_read(f.env, f.dir, note_tables, met, &f.error));
        int len = snprintf(message, sizeof(message), "%s: damaged at offset %ju", path,
                           (uintmax_t)starts[harmed]);
        assert_holds(1, !strncmp(f.error.message, message, (size_t)len),
                     "the message is \"%s\", expected \"%s\"", f.error.message, message);
    }
    mem_free(path);
    faulty_teardown(&f);
}

EXHAUSTIVE_TEST("manifest", 2, every_fault_in_a_change_of_manifests_leaves_the_old_one_or_the_new) {
    static const enum fault_kind faults[] = {FAULT_WRITE_ERROR, FAULT_SYNC_ERROR};
    struct faulty f;
    struct lsm_manifest *manifest;
    manifest_setup(&f);
    assert_ok(create(&f, 1, 1, &manifest), &f.error);
    lsm_manifest_unref(manifest);
    size_t fault = draw_below(2), at = draw_below(12);
    note("point_current for a second manifest; from its creation's disk operation %zu on, one %s "
         "fails",
         at, fault ? "sync" : "write");
    env_fault_arm(f.env, faults[fault], env_fault_operations(f.env) + at);
    bool created = create(&f, 2, 2, &manifest) == STATUS_OK;
    if (created) lsm_manifest_unref(manifest);
    note("(it %s; the power fails)", created ? "returns OK" : "fails");
    env_fault_clear(f.env);
    env_fault_power_loss(f.env, LOSE_ALL_UNSYNCED);
    char met[200] = "";
    assert_ok(lsm_manifest_read(f.env, f.dir, note_tables, met, &f.error), &f.error);
    assert_holds(2, strcmp(met, "2 ") == 0 || (!created && strcmp(met, "1 ") == 0),
                 "CURRENT does not name the new manifest");
    faulty_teardown(&f);
}
