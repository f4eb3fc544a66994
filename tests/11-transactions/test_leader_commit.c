/* Step 1: a commit in one range. */
#include <stdio.h>

#include "property.h"
#include "recent_writes.h"
#include "txn_stage.h"

/* ---- occ_latch ------------------------------------------------------------------------------- */

/* Alice has read "bob", and writes "alice". */
static struct txn *alice_goes_home(void) {
    struct txn *alice = begins();
    reads(alice, "bob", 0);
    writes(alice, "alice", "home");
    return alice;
}

TEST("validation.1", 1, a_commit_waits_for_a_write_under_way_to_a_key_that_it_has_read) {
    stage_open((struct node_options){.nobody_resolves = true});
    struct txn *alice = alice_goes_home();
    somebody_latches("bob", SPAN_WRITE);
    expect_commit(STATUS_DEADLINE, alice,
                  "Alice has read \"bob\". She commits while a write to \"bob\" is on its way "
                  "through the log");
    stage_close();
}

TEST("validation.1", 1, a_commit_waits_for_another_one_that_has_read_what_it_writes) {
    stage_open((struct node_options){.nobody_resolves = true});
    struct txn *alice = alice_goes_home();
    somebody_latches("alice", SPAN_READ);
    expect_commit(STATUS_DEADLINE, alice,
                  "Alice writes \"alice\" while a commit that has read that key is on its way "
                  "through the log");
    stage_close();
}

TEST("validation.1", 1, a_commit_latches_every_key_that_it_reads_or_writes) {
    static const char *const keys[] = {"read 1",  "read 2",  "read 3",
                                       "write 1", "write 2", "write 3"};
    char story[96];
    for (size_t busy = 0; busy < ARRAY_LEN(keys); busy++) {
        stage_open((struct node_options){.nobody_resolves = true});
        struct txn *txn = begins();
        for (size_t i = 0; i < 3; i++) {
            reads(txn, keys[i], 0);
            writes(txn, keys[3 + i], "1");
        }
        somebody_latches(keys[busy], SPAN_WRITE);
        snprintf(
            story, sizeof(story),
            "A commit has three reads and three writes, and another one is writing the key \"%s\"",
            keys[busy]);
        expect_commit(STATUS_DEADLINE, txn, story);
        stage_close();
    }
}

/* Has scanned from "b" to "d". */
static struct part scanner(void) {
    return (struct part){.id = new_id(&stage),
                         .reads = "b",
                         .reads_end = "d",
                         .read_timestamp = this_moment(),
                         .writes = "alice",
                         .value = "home"};
}

TEST("validation.1", 1, a_commit_latches_the_whole_of_a_span_that_it_has_read) {
    stage_open((struct node_options){.nobody_resolves = true});
    struct part part = scanner();
    somebody_latches("carol", SPAN_WRITE);
    if (sends_commit(&part).status != STATUS_DEADLINE)
        fail_msg("A commit has read the span [b, d), but does not wait for a write to \"carol\" "
                 "that is on its way through the log.");
    stage_close();
}

static bool skipped_write_waits_for(enum span_access access) {
    stage_open((struct node_options){.nobody_resolves = true});
    struct part part = {
        .id = new_id(&stage), .deletes = "bob", .must_be_absent = true, .skip = true};
    somebody_latches("bob", access);
    bool waits = sends_commit(&part).status == STATUS_DEADLINE;
    stage_close();
    return waits;
}

TEST("validation.2", 1, a_commit_latches_a_skipped_write_as_a_read) {
    if (!skipped_write_waits_for(SPAN_WRITE))
        fail_msg("A write with `skip` set relies on its key being absent, but does not wait for a "
                 "write to that key.");
    if (skipped_write_waits_for(SPAN_READ))
        fail_msg("A write with `skip` set writes nothing, but waits for a reader of its key.");
}

/* ---- occ_commit ------------------------------------------------------------------------------ */

TEST("validation.2", 3, all_writes_of_a_commit_appear_and_its_client_learns_when) {
    stage_open((struct node_options){0});
    hlc_timestamp before = this_moment();
    struct txn *txn = begins();
    writes(txn, "alice", "on");
    writes(txn, "bob", "on");
    expect_commit(STATUS_OK, txn, "A transaction writes two keys, without any conflict");
    expect_read("on", "alice", "\"alice\" and \"bob\" were committed together");
    expect_read("on", "bob", "\"alice\" and \"bob\" were committed together");
    if (txn_commit_timestamp(txn) <= before)
        fail_msg("The outcome of a commit does not carry the timestamp `now`.");
    stage_close();
}

TEST("validation.2", 3, a_snapshot_from_before_a_commit_does_not_show_it) {
    stage_open((struct node_options){0});
    struct txn *early = begins();
    reads(early, "bob", 0);
    somebody_writes("alice", "on");
    if (strcmp(reads(early, "alice", 0), NOTHING) != 0)
        fail_msg("A reader sees a commit that came after its snapshot: its versions have too small "
                 "a timestamp.");
    stage_close();
}

TEST("validation.2", 4, the_record_of_a_commit_is_found_under_its_commit_id) {
    stage_open((struct node_options){0});
    struct part part = {.id = new_id(&stage), .writes = "alice", .value = "home"};
    struct verdict first = sends_commit(&part);
    if (sends_commit(&part).timestamp != first.timestamp)
        fail_msg("A commit arrives twice, and gets another timestamp the second time.\n"
                 "Is its outcome logged, and does the duplicate get the logged one?");
    stage_close();
}

TEST("validation.2", 4, a_commit_that_arrives_twice_takes_effect_once) {
    stage_open((struct node_options){0});
    struct part leave = {.id = new_id(&stage), .writes = "alice", .value = "home"};
    struct verdict first = sends_commit(&leave);
    somebody_writes("alice", "back");
    struct verdict second = sends_commit(&leave);
    expect_read(
        "back", "alice",
        "Alice went home and came back. Then a delayed duplicate of her first commit arrived");
    expect_answer(OUTCOME(COMMITTED), second, "A delayed duplicate of a commit arrives");
    if (first.timestamp != second.timestamp)
        fail_msg(
            "A duplicate of a commit gets a different timestamp than the original: what is in the "
            "record?");
    stage_close();
}

static size_t count_recent_writes(hlc_timestamp after) {
    struct write_history history =
        write_history_begin(stage.ranges[0].commands.recent, after, HLC_MAX, 1);
    struct slice key;
    hlc_timestamp timestamp;
    size_t count = 0;
    while (write_history_next(&history, &key, &timestamp))
        count++;
    return count;
}

TEST("validation.2", 4, a_duplicate_of_a_commit_writes_nothing) {
    stage_open((struct node_options){0});
    struct part part = {.id = new_id(&stage), .writes = "alice", .value = "home"};
    hlc_timestamp before = this_moment();
    sends_commit(&part);
    sends_commit(&part);
    size_t count = count_recent_writes(before);
    assert_holds(4, count == 1, "a commit of one key arrives twice, and writes %zu versions",
                 count);
    stage_close();
}

static void do_raise_floor(void *arg) {
    (void)arg;
    raise_floor(&stage, 0, 0);
}

TEST("validation.2", 4, a_commit_whose_abort_is_on_record_stays_aborted) {
    stage_open((struct node_options){.nobody_resolves = true});
    struct part part = {.id = new_id(&stage), .writes = "alice", .value = "home"};
    somebody_writes("bob", "on");
    node_spawn(&stage, do_raise_floor, NULL);
    node_run(&stage);
    expect_answer(OUTCOME(TOO_OLD), sends_commit(&part),
                  "A commit arrives very late, and the range has already given it up as aborted");
    stage_close();
}

/* ---- occ_validate ---------------------------------------------------------------------------- */

TEST("validation.4", 2, of_two_doctors_who_each_rely_on_the_other_only_one_goes_home) {
    stage_open((struct node_options){0});
    somebody_writes("alice", "on");
    somebody_writes("bob", "on");
    struct txn *alice = alice_goes_home(), *bob = begins();
    reads(bob, "alice", 0);
    writes(bob, "bob", "home");
    expect_commit(STATUS_OK, alice, "Alice sees that Bob is on call, and goes home");
    expect_commit(STATUS_CONFLICT, bob,
                  "Bob saw Alice on call. She has gone home since, and now he commits");
    expect_read("on", "bob", "Bob's commit was rejected");
    stage_close();
}

TEST("validation.4", 4, a_duplicate_of_a_commit_is_not_validated_again) {
    stage_open((struct node_options){0});
    struct part part = {.id = new_id(&stage),
                        .reads = "alice",
                        .read_timestamp = this_moment(),
                        .writes = "alice",
                        .value = "home"};
    expect_answer(OUTCOME(COMMITTED), sends_commit(&part),
                  "A commit has read \"alice\" and writes it, without any conflict");
    expect_answer(OUTCOME(COMMITTED), sends_commit(&part),
                  "A commit has read and written \"alice\". Its duplicate arrives, and would fail "
                  "validation because of that very write");
    stage_close();
}

TEST("validation.4", 2, a_commit_does_not_mind_changes_to_what_it_has_not_read) {
    stage_open((struct node_options){0});
    somebody_writes("bob", "on");
    struct txn *alice = alice_goes_home();
    somebody_writes("carol", "on");
    somebody_writes("alice", "late");
    expect_commit(STATUS_OK, alice,
                  "Alice has read only \"bob\", which has not changed since. Another client has "
                  "changed \"alice\", which she writes without having read it");
    stage_close();
}

TEST("validation.4", 2, a_key_that_was_absent_must_still_be_absent) {
    stage_open((struct node_options){0});
    struct txn *alice = alice_goes_home();
    somebody_writes("bob", "on");
    expect_commit(STATUS_CONFLICT, alice,
                  "Alice found nothing under \"bob\". Another client has written it since");
    stage_close();
}

TEST("validation.4", 2, a_key_that_appears_in_a_scanned_span_is_a_conflict) {
    stage_open((struct node_options){0});
    somebody_writes("bob", "on");
    struct part part = scanner();
    somebody_writes("carol", "on");
    expect_answer(OUTCOME(CONFLICT), sends_commit(&part),
                  "A commit has read the span [b, d). \"carol\" has been inserted there since");
    stage_close();
}

TEST("validation.4", 2, a_write_exactly_at_the_snapshot_is_no_conflict) {
    stage_open((struct node_options){0});
    struct part first = {.id = new_id(&stage), .writes = "bob", .value = "on"};
    hlc_timestamp written = sends_commit(&first).timestamp;
    struct part part = scanner();
    part.read_timestamp = written;
    expect_answer(OUTCOME(COMMITTED), sends_commit(&part),
                  "A commit has read \"bob\" at the very timestamp of its newest version");
    stage_close();
}

TEST("validation.4", 0, a_conflict_names_the_key_that_has_changed) {
    stage_open((struct node_options){0});
    struct part part = {.id = new_id(&stage),
                        .reads = "bob",
                        .read_timestamp = this_moment(),
                        .writes = "alice",
                        .value = "home"};
    somebody_writes("bob", "home");
    struct verdict verdict = sends_commit(&part);
    expect_answer(OUTCOME(CONFLICT), verdict, "A commit has read \"bob\", which has changed since");
    if (strcmp(verdict.key, "bob") != 0)
        fail_msg(
            "A commit is rejected because \"bob\" has changed, but the reply names the key \"%s\".",
            verdict.key);
    stage_close();
}

TEST("validation.4", 1, two_commits_that_have_read_the_same_key_do_not_wait_for_each_other) {
    stage_open((struct node_options){.nobody_resolves = true});
    struct txn *alice = alice_goes_home();
    somebody_latches("bob", SPAN_READ);
    expect_commit(STATUS_OK, alice,
                  "Alice has only read \"bob\", and so has another commit that is in flight");
    stage_close();
}

/* ---- occ_validate, when the leader must search the engine ------------------------------------ */

/* She reads three keys. Then a key changes, and a new leader remembers nothing. */
static struct txn *reads_three_and_loses_her_leader(const char *changed) {
    stage_open((struct node_options){0});
    somebody_writes("bob", "on");
    somebody_writes("carol", "on");
    somebody_writes("dave", "on");
    struct txn *alice = alice_goes_home();
    reads(alice, "carol", 0);
    reads(alice, "dave", 0);
    somebody_writes(changed, "home");
    stage_change_leader(0);
    return alice;
}

TEST("validation.4", 2, a_new_leader_finds_a_change_in_the_engine) {
    expect_commit(STATUS_CONFLICT, reads_three_and_loses_her_leader("carol"),
                  "Alice has read \"bob\", \"carol\" and \"dave\". The second of them has changed, "
                  "under an earlier leader");
    stage_close();
}

TEST("validation.4", 2, a_new_leader_looks_at_the_last_of_the_reads_too) {
    expect_commit(STATUS_CONFLICT, reads_three_and_loses_her_leader("dave"),
                  "Alice has read \"bob\", \"carol\" and \"dave\". The last of them has changed, "
                  "under an earlier leader");
    stage_close();
}

TEST("validation.4", 2, a_new_leader_does_not_take_old_versions_for_changes) {
    expect_commit(STATUS_OK, reads_three_and_loses_her_leader("erin"),
                  "Alice has read three keys, and none has changed. Her range has a new leader");
    stage_close();
}

TEST("validation.4", 2, a_new_leader_searches_the_whole_of_a_span) {
    stage_open((struct node_options){0});
    struct part part = scanner();
    somebody_writes("carol", "on");
    stage_change_leader(0);
    expect_answer(
        OUTCOME(CONFLICT), sends_commit(&part),
        "A commit has read the span [b, d). \"carol\" has appeared there, under an earlier leader");
    stage_close();
}

static void refresh_up_to_own_snapshot(void *arg) {
    const struct part *part = arg;
    if (refresh(&stage, part, part->read_timestamp + 1))
        fail_msg("\"bob\" has one version exactly at `after` and one above `upto`, and counts as "
                 "changed. Only versions in (after, upto] are changes.");
}

TEST("validation.4", 0, only_versions_within_the_interval_are_changes) {
    stage_open((struct node_options){0});
    struct part first = {.id = new_id(&stage), .writes = "bob", .value = "on"};
    struct part reader = {.reads = "bob", .read_timestamp = sends_commit(&first).timestamp};
    stage_pass_ms(10);
    somebody_writes("bob", "home");
    stage_change_leader(0);
    node_spawn(&stage, refresh_up_to_own_snapshot, &reader);
    node_run(&stage);
    stage_close();
}

TEST("validation.4", 2, a_read_that_the_engine_cannot_do_at_once_does_not_count_as_unchanged) {
    stage_open((struct node_options){.would_block_percent = 50});
    for (int i = 0; i < 20; i++) {
        struct part part = scanner();
        somebody_writes("carol", "on");
        stage_change_leader(0);
        expect_answer(OUTCOME(CONFLICT), sends_commit(&part),
                      "What a commit has read has changed. The engine says WOULD_BLOCK, which "
                      "validation must return like any failure");
    }
    stage_close();
}

TEST("validation.4", 2, a_search_that_is_too_long_for_the_event_loop_misses_nothing) {
    char key[16];
    stage_open((struct node_options){0});
    struct txn *alice = alice_goes_home();
    for (int i = 0; i < MVCC_LOOKS_ON_LOOP_MAX + 100; i++) {
        snprintf(key, sizeof(key), "k%05d", i);
        reads(alice, key, 0);
    }
    somebody_writes(key, "on");
    stage_change_leader(0);
    expect_commit(STATUS_CONFLICT, alice,
                  "Alice has read many keys, and the last has changed. On the way there "
                  "mvcc_changed says WOULD_BLOCK, which the search must return like any failure");
    stage_close();
}

/* ---- what stands around your functions ------------------------------------------------------- */

static void insert_in_vain(void *txn) { assert_status(STATUS_EXISTS, txn_commit(txn, NULL)); }

TEST("validation", 0, an_insert_is_not_told_that_its_key_exists_by_a_leader_that_may_be_deposed) {
    stage_open((struct node_options){0});
    somebody_writes("alice", "on");
    struct txn *txn = begins();
    assert_status(STATUS_OK,
                  txn_put_absent(txn, SLICE_LITERAL("alice"), SLICE_LITERAL("on"), 0, NULL));
    solo_replicator_hold(stage.ranges[0].solo, true);
    node_spawn(&stage, insert_in_vain, txn);
    stage_pass_ms(100);
    if (stage.running == 0)
        fail_msg("A leader that cannot reach a majority says that a key exists.");
    solo_replicator_hold(stage.ranges[0].solo, false);
    node_run(&stage);
    stage_close();
}

TEST("validation", 0, a_commit_is_refused_when_its_keys_have_changed_their_meaning) {
    stage_open((struct node_options){0});
    struct txn *txn = begins(), *change = begins();
    txn_expect_fence(txn, SLICE_LITERAL("t"), this_moment());
    reads(txn, "t1", 0);
    writes(txn, "t2", "1");
    txn_raise_fence(change, SLICE_LITERAL("t"));
    expect_commit(STATUS_OK, change, "A table is altered");
    expect_commit(STATUS_CONFLICT, txn,
                  "A transaction writes to a table that was altered after its first read");
    stage_close();
}
