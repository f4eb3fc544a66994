/* test_lsm_job.c - a flush of the LSM tree, stage by stage: what it writes, what is durable when,
 * and what readers see at its end. */
#include "lsm_job.h"

#include <stdio.h>

#include "engine_faulty.h"
#include "mem.h"
#include "property.h"

/* Just as much of an engine as a flush looks at: a full memtable, one that takes the writes, and a
 * table on level 1 whose keys go from a to d. */
struct flushing {
    struct faulty f;
    struct engine_lsm engine;
    struct lsm_job *job;
};

static void add_version(struct memtable *table, const char *key, uint64_t sequence,
                        enum write_kind kind, const char *value) {
    struct buf internal = BUF_INIT;
    internal_key_make(&internal, faulty_text(key), sequence, kind);
    assert_status(STATUS_OK, memtable_put(table, buf_slice(&internal), faulty_text(value)));
    buf_deinit(&internal);
}

static void setup(struct flushing *flushing) {
    memset(flushing, 0, sizeof(*flushing));
    faulty_setup_in(&flushing->f, "lsm", harness_memory_tmpdir(), 1);
    assert_ok(env_dir_create(flushing->f.env, flushing->f.dir, NULL), NULL);
    struct lsm_memtable *memtables[] = {lsm_memtable_new(1), lsm_memtable_new(2)};
    struct memtable *full = memtables[1]->table;
    add_version(full, "chalk", 4, WRITE_DELETE, "");
    add_version(full, "granite", 5, WRITE_PUT, "harder");
    add_version(full, "granite", 2, WRITE_PUT, "hard");
    add_version(full, "marble", 3, WRITE_PUT, "white");
    add_version(full, "slate", 7, WRITE_DELETE, "");
    add_version(full, "slate", 6, WRITE_PUT, "grey");
    add_version(memtables[1]->ranges, "m", 8, WRITE_DELETE_RANGE, "n");
    memtables[1]->last_sequence = 8;
    struct lsm_version *version = lsm_version_new();
    struct lsm_table *table = lsm_table_new(1);
    internal_key_make(&table->meta.smallest, faulty_text("a"), 1, WRITE_PUT);
    internal_key_make(&table->meta.largest, faulty_text("d"), 1, WRITE_PUT);
    lsm_version_add_table(version, 1, table);
    flushing->engine = (struct engine_lsm){
        .env = flushing->f.env, .dir = flushing->f.dir, .next_number = 2, .sequence = 8};
    flushing->engine.view = lsm_view_new(version, memtables, 2);
    lsm_version_unref(version, NULL, NULL);
    flushing->job = lsm_job_new_flush(&flushing->engine);
}

static void teardown(struct flushing *flushing) {
    if (flushing->job != NULL) lsm_job_free(flushing->job);
    lsm_view_unref(flushing->engine.view, flushing->f.env, NULL);
    lsm_manifest_unref(flushing->engine.manifest);
    faulty_teardown(&flushing->f);
}

/* ---- what a flush writes -------------------------------------------------------------------- */

static void expect_kept(struct flushing *flushing, const char *key, uint64_t sequence,
                        enum write_kind kind, bool kept, const char *why) {
    struct buf internal = BUF_INIT;
    internal_key_make(&internal, faulty_text(key), sequence, kind);
    if (flushing->job->kind->keeps(flushing->job, buf_slice(&internal)) != kept)
        fail_msg("the flush %s %s %d: %s", kept ? "leaves out" : "writes", key, (int)sequence, why);
    buf_deinit(&internal);
}

TEST("manifest", 0, flush_keeps_what_a_reader_of_the_tables_can_need) {
    struct flushing flushing;
    setup(&flushing);
    expect_kept(&flushing, "chalk", 4, WRITE_DELETE, true,
                "it is a deletion, and a table below may hold the chalk that it hides");
    expect_kept(&flushing, "granite", 5, WRITE_PUT, true, "it is the newest version of its key");
    expect_kept(&flushing, "granite", 2, WRITE_PUT, false, "there is a newer one, granite 5");
    expect_kept(&flushing, "marble", 3, WRITE_PUT, false, "the range m to n was deleted at 8");
    expect_kept(&flushing, "slate", 7, WRITE_DELETE, false,
                "it is a deletion, and no table holds a slate that it could hide");
    expect_kept(&flushing, "slate", 6, WRITE_PUT, false, "it was deleted at 7");
    teardown(&flushing);
}

/* ---- what is durable when ------------------------------------------------------------------- */

/* To the end of the stage in which the tables are synced. */
static void write_table(struct flushing *flushing) {
    struct lsm_job *job = flushing->job;
    while (job->stage == LSM_PRODUCE) {
        lsm_job_work(job);
        assert_ok(job->status, &job->error);
        lsm_job_advance(job);
        assert_ok(job->status, &job->error);
    }
    lsm_job_work(job);
    assert_ok(job->status, &job->error);
}

TEST("manifest", 0, new_table_is_open_and_durable_with_its_name_before_an_edit_names_it) {
    struct flushing flushing;
    setup(&flushing);
    write_table(&flushing);
    assert_int_equal(1, flushing.job->output_count);
    if (env_fault_unsynced(flushing.f.env) > 0) fail_msg("the table was written, but not synced");
    if (flushing.job->outputs[0].table->reader == NULL)
        fail_msg("the table is on the disk, and no reader was opened on it");
    if (flushing.job->outputs[0].file != NULL)
        fail_msg("the file belongs to the table's reader now, and `output` still has it: it would "
                 "be closed twice");
    lsm_job_free(flushing.job);
    flushing.job = NULL;
    env_fault_power_loss(flushing.f.env, LOSE_ALL_UNSYNCED);
    char *path = lsm_table_path(flushing.f.dir, 2);
    if (!env_file_exists(flushing.f.env, path))
        fail_msg("the table was synced, but not the directory: after a power failure the file may "
                 "be missing");
    mem_free(path);
    teardown(&flushing);
}

/* ---- what readers see ----------------------------------------------------------------------- */

TEST("manifest", 0, table_takes_the_place_of_its_memtable_when_its_edit_is_durable) {
    struct flushing flushing;
    struct engine_lsm *engine = &flushing.engine;
    struct error error = {0};
    setup(&flushing);
    struct lsm_edit nothing;
    lsm_edit_init(&nothing);
    assert_ok(lsm_manifest_create(engine->env, engine->dir, 9, &nothing, &engine->manifest, &error),
              &error);
    write_table(&flushing);
    lsm_job_advance(flushing.job);
    lsm_job_work(flushing.job);
    assert_ok(flushing.job->status, &flushing.job->error);
    assert_ok(lsm_job_install(flushing.job, &error), &error);
    if (engine->view->version->table_count[0] != 1)
        fail_msg("the edit is durable, and the engine's view has %zu tables on level 0, not the "
                 "new one",
                 engine->view->version->table_count[0]);
    if (engine->view->memtable_count != 1)
        fail_msg("the memtable that was flushed is still in the engine's view");
    if (engine->view->version->refs != 1)
        fail_msg("the new version has %u references, but only the view should hold one",
                 engine->view->version->refs);
    teardown(&flushing);
}

/* The fixture's memtable deletes the range from m to n at 8, and its table covers a to d. */
PROPERTY_TEST("manifest", 0, flush_keeps_only_the_newest_visible_version_and_needed_tombstones,
              60) {
    static const char *const keys[] = {"a", "d", "e", "k", "m", "mm", "n"};
    struct flushing flushing;
    setup(&flushing);
    unsigned level = (unsigned)draw_below(LSM_LEVELS - 1);
    level += level > 0;
    struct lsm_table *table = lsm_table_new(9);
    internal_key_make(&table->meta.smallest, faulty_text("k"), 1, WRITE_PUT);
    internal_key_make(&table->meta.largest, faulty_text("m"), 1, WRITE_PUT);
    lsm_version_add_table(flushing.engine.view->version, level, table);
    note("tables: a to d on level 1, k to m on level %u; the range from m to n was deleted at 8",
         level);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        uint64_t sequence = 7 + draw_below(3);
        for (size_t older = 0; draw_more(older, 3); older++, sequence--) {
            bool deleted = draw_bool(), hidden = keys[i][0] == 'm' && sequence < 8;
            bool below = strchr("adkm", keys[i][0]) && keys[i][1] == '\0';
            note("flush_keeps(job, %s %ju%s)", keys[i], (uintmax_t)sequence,
                 deleted ? " deleted" : "");
            expect_kept(&flushing, keys[i], sequence, deleted ? WRITE_DELETE : WRITE_PUT,
                        !older && !hidden && (!deleted || below),
                        older      ? "a newer version came before it"
                        : hidden   ? "the range deletion hides it"
                        : !deleted ? "it is the newest version"
                        : below    ? "a table may hold the key"
                                   : "no table can hold the key");
        }
    }
    teardown(&flushing);
}

EXHAUSTIVE_TEST("manifest", 0, failed_sync_of_a_new_table_or_its_directory_fails_the_flush) {
    struct flushing flushing;
    setup(&flushing);
    struct lsm_job *job = flushing.job;
    while (job->stage == LSM_PRODUCE) {
        lsm_job_work(job);
        lsm_job_advance(job);
    }
    size_t at = draw_below(2);
    note("sync_outputs(job, &error), where the %s sync fails", at ? "second" : "first");
    env_fault_arm(flushing.f.env, FAULT_SYNC_ERROR, env_fault_operations(flushing.f.env) + at);
    lsm_job_work(job);
    assert_status(STATUS_IO, job->status);
    assert_holds(0, !job->outputs[0].file != !job->outputs[0].table->reader,
                 "the file must have one owner: `output->file` or the reader");
    teardown(&flushing);
}
