/* test_store_early.c - a decision that the leader applies before it is in the log: who may go on,
 * who still waits, and how the entry gets there.
 *
 * Transaction 1 has locked the key k and prepared it, which leaves a note. DECIDE writes "1" to k
 * and deletes the note. */
#include "engine_impl.h"
#include "harness.h"
#include "mem.h"
#include "store_fixture.h"

enum { CMD_PREPARE = 105, CMD_DECIDE, CMD_SPLIT };

static const struct txn_id txn = {1, 1};

struct scene {
    struct box box;
    struct piggyback piggyback;
    struct command commands[3];
    struct ask decision;
};

/* ---- the commands --------------------------------------------------------------------------- */

static struct slice note_key(void) {
    static uint8_t key[STORE_LOCAL_KEY_BYTES];
    return store_local_key(1, 'n', key);
}

static enum status write_note(struct evaluation *evaluation, struct error *error) {
    (void)error;
    write_batch_put(evaluation->batch, note_key(), SLICE_EMPTY);
    return STATUS_OK;
}

static enum status prepare_evaluate(struct evaluation *evaluation, struct error *error) {
    evaluation_hold(evaluation, txn, 0, NULL);
    return write_note(evaluation, error);
}

static enum status declare_nothing(struct evaluation *evaluation, struct error *error) {
    (void)evaluation, (void)error;
    return STATUS_OK;
}

static enum status decide_evaluate(struct evaluation *evaluation, struct error *error) {
    (void)error;
    static const uint8_t key[] = {STORE_SPACE_DATA, 'k'};
    write_batch_put(evaluation->batch, slice_of(key, sizeof(key)), SLICE_LITERAL("1"));
    write_batch_delete(evaluation->batch, note_key());
    evaluation_let_go(evaluation, txn);
    evaluation_release(evaluation, txn);
    evaluation->is_foregone = true;
    return STATUS_OK;
}

/* As a split, it latches everything. */
static enum status split_declare(struct evaluation *evaluation, struct error *error) {
    (void)error;
    declaration_add(evaluation, span_range(STORE_SPACE_LOCAL, SLICE_EMPTY, SLICE_EMPTY),
                    SPAN_WRITE);
    declaration_add(evaluation, span_range(STORE_SPACE_DATA, SLICE_EMPTY, SLICE_EMPTY), SPAN_WRITE);
    return STATUS_OK;
}

/* ---- the scene ------------------------------------------------------------------------------ */

static void prepare(struct scene *scene) {
    struct box *box = &scene->box;
    *scene = (struct scene){0};
    box_start(box, &(struct store_options){.piggyback = &scene->piggyback}, 0);
    struct command commands[] = {
        {CMD_PREPARE, COMMAND_WRITE, "prepare", box, box->commands[0].declare, prepare_evaluate},
        {CMD_DECIDE, COMMAND_WRITE, "decide", box, declare_nothing, decide_evaluate},
        {CMD_SPLIT, COMMAND_WRITE, "split", box, split_declare, write_note},
    };
    memcpy(scene->commands, commands, sizeof(commands));
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        store_register(box->store, &scene->commands[i]);
    struct ask lock, prepared;
    ask(box, &lock, CMD_LOCK, "1:k");
    ask(box, &prepared, CMD_PREPARE, "k=");
    box_settle(box);
}

static void decide(struct scene *scene) { ask(&scene->box, &scene->decision, CMD_DECIDE, ""); }

static void decide_early(struct scene *scene) {
    prepare(scene);
    decide(scene);
    assert_non_null(scene->piggyback.riders);
}

/* ---- who goes on ---------------------------------------------------------------------------- */

TEST("4", 0, the_next_transaction_gets_the_row_before_the_decision_is_replicated) {
    struct scene scene;
    struct ask lock;
    prepare(&scene);
    ask(&scene.box, &lock, CMD_LOCK, "2:k");
    box_turns(&scene.box, 2);
    assert_int_equal(0, lock.answers);
    solo_replicator_hold(scene.box.solo, true);
    decide(&scene);
    box_turns(&scene.box, 2);
    assert_int_equal(1, lock.answers);
    assert_status(STATUS_OK, lock.status);
    assert_int_equal(0, scene.decision.answers);
    box_stop(&scene.box);
}

TEST("4", 0, a_write_that_has_seen_the_decision_follows_it_in_the_log) {
    struct scene scene;
    struct ask write, after;
    prepare(&scene);
    solo_replicator_hold(scene.box.solo, true);
    decide(&scene);
    ask(&scene.box, &write, CMD_APPEND, "k=2");
    assert_int_equal(2, solo_replicator_held(scene.box.solo));
    solo_replicator_hold(scene.box.solo, false);
    ask(&scene.box, &after, CMD_READ, "k");
    box_settle(&scene.box);
    assert_string_equal("12", after.reply);
    box_stop(&scene.box);
}

TEST("4", 0, a_read_sees_the_decision_although_it_is_not_proposed_yet) {
    struct scene scene;
    struct ask before, after;
    prepare(&scene);
    ask(&scene.box, &before, CMD_READ, "x"); /* leaves an iterator that does not know k */
    box_settle(&scene.box);
    decide(&scene);
    ask(&scene.box, &after, CMD_READ, "k");
    box_settle(&scene.box);
    assert_string_equal("1", after.reply);
    box_stop(&scene.box);
}

static void count_write(void *count, const struct write_op *op) {
    (void)op;
    ++*(int *)count;
}

TEST("4", 0, whoever_caches_rows_hears_of_the_decision_as_soon_as_it_can_be_read) {
    struct scene scene;
    int heard = 0;
    prepare(&scene);
    store_set_watcher(scene.box.store, count_write, &heard);
    decide(&scene);
    assert_int_equal(1, heard);
    box_stop(&scene.box);
}

/* ---- who waits ------------------------------------------------------------------------------ */

TEST("4", 0, a_split_waits_until_the_decision_is_applied) {
    struct scene scene;
    struct ask split;
    decide_early(&scene);
    solo_replicator_hold(scene.box.solo, true);
    ask(&scene.box, &split, CMD_SPLIT, "");
    assert_null(scene.piggyback.riders); /* but not for company */
    box_turns(&scene.box, 2);
    assert_int_equal(1, solo_replicator_held(scene.box.solo));
    solo_replicator_hold(scene.box.solo, false);
    box_settle(&scene.box);
    assert_status(STATUS_OK, split.status);
    box_stop(&scene.box);
}

TEST("4", 0, a_split_that_came_first_waits_as_long) {
    struct scene scene;
    struct ask split;
    prepare(&scene);
    solo_replicator_hold(scene.box.solo, true);
    ask(&scene.box, &split, CMD_SPLIT, "");
    decide(&scene);
    box_turns(&scene.box, 2);
    assert_int_equal(1, solo_replicator_held(scene.box.solo));
    solo_replicator_hold(scene.box.solo, false);
    box_settle(&scene.box);
    assert_status(STATUS_OK, split.status);
    assert_true(scene.decision.order < split.order);
    box_stop(&scene.box);
}

static const struct engine_ops *usual_engine;

static enum status refuse_one_write(struct engine *engine, const struct write_batch *batch,
                                    struct error *error) {
    (void)batch;
    engine->ops = usual_engine;
    return error_set(error, STATUS_BUSY, "the memtables are full");
}

TEST("4", 0, the_row_stays_latched_if_the_engine_does_not_take_the_decision_early) {
    struct scene scene;
    struct ask write;
    prepare(&scene);
    usual_engine = scene.box.engine->ops;
    struct engine_ops busy = *usual_engine;
    busy.write = refuse_one_write;
    scene.box.engine->ops = &busy;
    decide(&scene);
    ask(&scene.box, &write, CMD_APPEND, "k=2");
    box_settle(&scene.box);
    assert_string_equal("12", write.reply);
    box_stop(&scene.box);
}

/* ---- a log that refuses --------------------------------------------------------------------- */

/* While `refuses`, it has no room for the first proposal that it is offered, but for any other. */
static struct {
    struct replicator_ops usual, picky;
    bool refuses;
    struct proposal *refused;
    struct env *env;
    struct env_task answer;
} disk;

static void answer_refused(void *arg) {
    (void)arg;
    disk.refused->done(disk.refused, STATUS_NO_SPACE, 0);
}

static void propose_if_there_is_room(struct replicator *self, struct proposal *proposal) {
    if (!disk.refused) disk.refused = proposal;
    if (!disk.refuses || proposal != disk.refused) {
        disk.usual.propose(self, proposal);
        return;
    }
    proposal->refusal = STATUS_NO_SPACE;
    env_post(disk.env, &disk.answer);
}

static void refuse_next_proposal(struct scene *scene) {
    struct replicator *replicator = solo_replicator_replicator(scene->box.solo);
    disk.usual = disk.picky = *replicator->ops;
    disk.picky.propose = propose_if_there_is_room;
    disk.refuses = true;
    disk.env = scene->box.env;
    disk.answer = (struct env_task){.callback = answer_refused};
    replicator->ops = &disk.picky;
}

TEST("4", 0, no_write_overtakes_a_decision_that_the_log_has_refused) {
    struct scene scene;
    struct ask early, late, read;
    decide_early(&scene);
    refuse_next_proposal(&scene);
    ask(&scene.box, &early, CMD_APPEND, "k=2");
    box_turns(&scene.box, 2);
    assert_status(STATUS_NO_SPACE, early.status);
    assert_int_equal(0, scene.decision.answers);
    disk.refuses = false;
    ask(&scene.box, &late, CMD_APPEND, "k=3");
    ask(&scene.box, &read, CMD_READ, "k");
    box_settle(&scene.box);
    assert_status(STATUS_OK, scene.decision.status);
    assert_string_equal("13", read.reply);
    box_stop(&scene.box);
}

TEST("4", 0, a_refused_decision_is_given_up_with_the_leadership) {
    struct scene scene;
    struct ask write;
    decide_early(&scene);
    refuse_next_proposal(&scene);
    piggyback_depart(&scene.piggyback);
    solo_replicator_depose(scene.box.solo, false);
    box_settle(&scene.box);
    assert_status(STATUS_NO_SPACE, scene.decision.status);
    disk.refuses = false;
    solo_replicator_lead(scene.box.solo);
    ask(&scene.box, &write, CMD_APPEND, "x=1");
    box_settle(&scene.box);
    assert_status(STATUS_OK, write.status);
    box_stop(&scene.box);
}

/* The write gets the memory that the decision had. */
TEST("4", 0, a_refused_write_is_not_taken_for_an_earlier_decision) {
    struct scene scene;
    struct ask write;
    decide_early(&scene);
    box_settle(&scene.box);
    refuse_next_proposal(&scene);
    ask(&scene.box, &write, CMD_APPEND, "k=2");
    box_turns(&scene.box, 2);
    assert_int_equal(1, write.answers);
    assert_status(STATUS_NO_SPACE, write.status);
    box_stop(&scene.box);
}

/* ---- the way into the log ------------------------------------------------------------------- */

TEST("4", 0, a_deferred_proposal_departs_with_the_next_write) {
    struct scene scene;
    struct ask write;
    decide_early(&scene);
    ask(&scene.box, &write, CMD_APPEND, "x=1");
    assert_null(scene.piggyback.riders);
    box_settle(&scene.box);
    assert_status(STATUS_OK, scene.decision.status);
    box_stop(&scene.box);
}

TEST("4", 0, a_decision_that_comes_twice_is_applied_early_once) {
    struct scene scene;
    struct ask copy;
    decide_early(&scene);
    ask(&scene.box, &copy, CMD_DECIDE, "");
    assert_null(scene.piggyback.riders);
    box_settle(&scene.box);
    assert_status(STATUS_OK, copy.status);
    assert_int_equal(0, store_status(scene.box.store).undecided);
    box_stop(&scene.box);
}

TEST("4", 0, a_deferred_proposal_is_not_made_in_a_later_term) {
    struct scene scene;
    decide_early(&scene);
    solo_replicator_depose(scene.box.solo, false);
    solo_replicator_lead(scene.box.solo);
    box_settle(&scene.box);
    assert_status(STATUS_NOT_LEADER, scene.decision.status);
    box_stop(&scene.box);
}

/* Or it would serve the row, when it leads again, as if nothing were left to do, and the other
 * replicas would never get the version. */
TEST("4", 0, a_leader_that_falls_before_its_decision_is_logged_still_finds_the_part_prepared) {
    struct scene scene;
    struct buf note = BUF_INIT;
    decide_early(&scene);
    solo_replicator_depose(scene.box.solo, false);
    box_settle(&scene.box);
    assert_status(STATUS_OK, engine_get(scene.box.engine, NULL, note_key(), 0, &note, NULL));
    buf_deinit(&note);
    box_stop(&scene.box);
}

TEST("4", 0, a_store_that_is_freed_takes_back_its_deferred_proposal) {
    struct scene scene;
    decide_early(&scene);
    box_stop(&scene.box);
    assert_status(STATUS_CANCELLED, scene.decision.status);
    assert_null(scene.piggyback.riders);
}
