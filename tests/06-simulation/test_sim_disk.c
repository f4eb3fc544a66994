/* Simulated disks: what a crash takes, and what it leaves. */
#include <string.h>

#include "buf.h"
#include "harness.h"
#include "mem.h"
#include "sim_fixture.h"

/* ---- a node that keeps lines in a file ------------------------------------------------------ */

struct notes {
    struct env *env;
    struct file *file;
    struct file_sync_op sync;
    bool syncing;
    uint64_t size;
    int syncs;
};

static void *notes_start(struct env *env, const void *options, struct error *error) {
    (void)options;
    struct notes *notes = MEM_NEW(struct notes);
    notes->env = env;
    if (env_dir_create(env, "data", error) != STATUS_OK ||
        env_file_open(env, "data/notes", FILE_READ_WRITE, &notes->file, error) != STATUS_OK ||
        env_dir_sync(env, "data", error) != STATUS_OK ||
        file_size(notes->file, &notes->size, error) != STATUS_OK) {
        mem_free(notes);
        return NULL;
    }
    return notes;
}

static void notes_end(void *node) {
    struct notes *notes = node;
    file_close(notes->file);
    mem_free(notes);
}

static const struct node_ops notes_ops = {notes_start, notes_end, notes_end};

static void note(struct notes *notes, const char *text) {
    struct error error;
    assert_ok(file_write_at(notes->file, notes->size, slice_of_string(text), &error), &error);
    notes->size += strlen(text);
}

static void note_synced(void *arg, enum status status, const struct error *error) {
    struct notes *notes = arg;
    (void)error;
    assert_status(STATUS_OK, status);
    notes->syncing = false;
    notes->syncs++;
}

static void sync_notes(struct notes *notes) {
    notes->syncing = true;
    notes->sync.done = note_synced;
    notes->sync.arg = notes;
    file_sync_start(notes->file, &notes->sync);
}

static char *read_notes(const struct notes *notes) {
    static char text[4096];
    size_t len = 0;
    struct error error;
    assert_ok(file_read_at(notes->file, 0, text, sizeof(text) - 1, &len, &error), &error);
    text[len] = '\0';
    return text;
}

static struct notes *start_notes(struct sim *sim, uint64_t machine) {
    struct error error;
    assert_ok(sim_start(sim, machine, &error), &error);
    return sim_node(sim, machine);
}

TEST("faults", 6, what_was_not_synced_is_lost_at_a_crash) {
    struct sim *sim = new_sim(1);
    uint64_t machine = sim_add(sim, &notes_ops, NULL);
    struct notes *notes = start_notes(sim, machine);
    note(notes, "synced ");
    sync_notes(notes);
    sim_run(sim, 50 * NS_PER_MS);
    assert_int_equal(1, notes->syncs);
    note(notes, "not synced");
    sim_crash(sim, machine, LOSE_ALL_UNSYNCED);
    assert_false(sim_is_up(sim, machine));
    assert_null(sim_node(sim, machine));
    notes = start_notes(sim, machine);
    assert_string_equal("synced ", read_notes(notes));
    sim_free(sim);
}

TEST("faults", 6, a_sync_under_way_at_a_crash_makes_nothing_durable) {
    struct sim *sim = new_sim(1);
    uint64_t machine = sim_add(sim, &notes_ops, NULL);
    struct notes *notes = start_notes(sim, machine);
    note(notes, "lost");
    sync_notes(notes);
    sim_crash(sim, machine, LOSE_ALL_UNSYNCED);
    notes = start_notes(sim, machine);
    sim_run(sim, NS_PER_S);
    assert_int_equal(0, notes->syncs);
    assert_string_equal("", read_notes(notes));
    sim_free(sim);
}

static void write_while_crashing(void *node) {
    struct notes *notes = node;
    struct error error;
    expect(file_write_at(notes->file, 0, SLICE_LITERAL("too late"), &error) != STATUS_OK,
           "the power has failed, but the disk still accepts a write");
    notes_end(notes);
}

TEST("faults", 6, a_disk_accepts_no_write_after_the_power_has_failed) {
    struct node_ops ops = notes_ops;
    ops.crash = write_while_crashing;
    struct sim *sim = new_sim(1);
    uint64_t machine = sim_add(sim, &ops, NULL);
    start_notes(sim, machine);
    sim_crash(sim, machine, LOSE_ALL_UNSYNCED);
    sim_free(sim);
}

TEST("faults", 6, a_sync_covers_only_what_was_written_before_it) {
    struct sim *sim = new_sim(1);
    uint64_t machine = sim_add(sim, &notes_ops, NULL);
    struct notes *notes = start_notes(sim, machine);
    note(notes, "before ");
    sync_notes(notes);
    note(notes, "after");
    sim_run(sim, 50 * NS_PER_MS);
    sim_crash(sim, machine, LOSE_ALL_UNSYNCED);
    assert_string_equal("before ", read_notes(start_notes(sim, machine)));
    sim_free(sim);
}

TEST("faults", 6, what_was_written_survives_an_orderly_stop_but_not_the_power_failure_after_it) {
    struct sim *sim = new_sim(1);
    uint64_t machine = sim_add(sim, &notes_ops, NULL);
    note(start_notes(sim, machine), "in the page cache");
    sim_stop(sim, machine);
    assert_string_equal("in the page cache", read_notes(start_notes(sim, machine)));
    sim_crash(sim, machine, LOSE_ALL_UNSYNCED);
    assert_string_equal("", read_notes(start_notes(sim, machine)));
    sim_free(sim);
}

TEST("faults", 6, a_name_that_was_not_synced_is_lost_at_a_crash) {
    struct sim *sim = new_sim(1);
    uint64_t machine = sim_add(sim, &notes_ops, NULL);
    struct notes *notes = start_notes(sim, machine);
    struct error error;
    struct file *file = NULL;
    assert_ok(env_file_open(notes->env, "data/new", FILE_CREATE, &file, &error), &error);
    assert_ok(file_sync(file, &error), &error);
    file_close(file);
    assert_true(env_file_exists(notes->env, "data/new"));
    sim_crash(sim, machine, LOSE_ALL_UNSYNCED);
    notes = start_notes(sim, machine);
    assert_false(env_file_exists(notes->env, "data/new"));
    assert_true(env_file_exists(notes->env, "data/notes"));
    sim_free(sim);
}

TEST("faults", 6, sectors_tear_at_a_crash) {
    bool torn = false;
    for (uint64_t seed = 1; seed < 40 && !torn; seed++) {
        struct sim *sim = new_sim(seed);
        uint64_t machine = sim_add(sim, &notes_ops, NULL);
        struct notes *notes = start_notes(sim, machine);
        char block[2049];
        memset(block, 'x', 2048);
        block[2048] = '\0';
        note(notes, block);
        sim_crash(sim, machine, LOSE_SOME);
        const char *text = read_notes(start_notes(sim, machine));
        size_t kept = strspn(text, "x");
        torn = kept > 0 && kept < 2048 && kept % 512 == 0;
        sim_free(sim);
    }
    assert_true(torn);
}

static void die(void *arg) {
    struct notes *notes = arg;
    env_fatal(notes->env, "%s", "beyond repair");
    note(notes, "and on it writes");
}

TEST("seeds", 7, a_node_that_finds_itself_damaged_crashes_and_stays_off) {
    struct sim *sim = new_sim(1);
    uint64_t machine = sim_add(sim, &notes_ops, NULL);
    struct notes *notes = start_notes(sim, machine);
    struct env_timer timer;
    env_timer_init(&timer, die, notes);
    env_timer_start(notes->env, &timer, env_now_ns(notes->env) + NS_PER_MS);
    sim_run(sim, NS_PER_S);
    assert_false(sim_is_up(sim, machine));
    sim_free(sim);
}

TEST("seeds", 0, a_directory_in_use_is_refused_and_free_after_a_crash) {
    struct sim *sim = new_sim(1);
    uint64_t machine = sim_add(sim, &notes_ops, NULL);
    struct notes *notes = start_notes(sim, machine);
    struct dir_lock *lock = NULL, *second = NULL;
    struct error error;
    assert_ok(env_dir_lock(notes->env, "data", &lock, &error), &error);
    assert_status(STATUS_IN_USE, env_dir_lock(notes->env, "data", &second, &error));
    sim_crash(sim, machine, LOSE_NONE);
    notes = start_notes(sim, machine);
    assert_ok(env_dir_lock(notes->env, "data", &lock, &error), &error);
    dir_unlock(lock);
    sim_free(sim);
}

static void list_name(void *arg, const char *name) {
    buf_append_string(arg, name);
    buf_append_byte(arg, ' ');
}

TEST("seeds", 0, files_are_renamed_removed_listed_and_cut) {
    struct sim *sim = new_sim(1);
    uint64_t machine = sim_add(sim, NULL, NULL);
    struct env *env = sim_env(sim, machine);
    struct error error;
    struct file *file = NULL;
    struct buf names = BUF_INIT;
    assert_status(STATUS_NOT_FOUND, env_file_open(env, "a/b/x", FILE_READ_WRITE, &file, &error));
    assert_ok(env_dir_create(env, "a/b", &error), &error);
    assert_ok(env_file_open(env, "a/b/x", FILE_CREATE, &file, &error), &error);
    assert_status(STATUS_EXISTS, env_file_open(env, "a/b/x", FILE_CREATE, &file, &error));
    assert_ok(file_write_at(file, 5000, SLICE_LITERAL("tail"), &error), &error);
    assert_ok(file_truncate(file, 5002, &error), &error);
    uint8_t bytes[16];
    size_t got = 0;
    assert_ok(file_read_at(file, 4998, bytes, sizeof(bytes), &got, &error), &error);
    assert_slice_equal(SLICE_LITERAL("\0\0ta"), slice_of(bytes, got));
    assert_ok(env_file_rename(env, "a/b/x", "a/b/y", &error), &error);
    assert_ok(env_dir_create(env, "a/b/sub", &error), &error);
    assert_ok(env_dir_list(env, "a/b", list_name, &names, &error), &error);
    assert_slice_equal(SLICE_LITERAL("sub y "), buf_slice(&names));
    assert_ok(env_file_remove(env, "a/b/y", &error), &error);
    assert_false(env_file_exists(env, "a/b/y"));
    assert_ok(file_read_at(file, 5000, bytes, sizeof(bytes), &got, &error), &error);
    assert_slice_equal(SLICE_LITERAL("ta"), slice_of(bytes, got)); /* still open */
    file_close(file);
    buf_deinit(&names);
    sim_free(sim);
}
