/* test_primary_backup.c - a pair of nodes (primary_backup.h): what it keeps, and what it does not.
 *
 * The second half asserts that things go wrong. Those tests are no mistake, and no change to
 * primary_backup.c turns them round without losing something else: they are why Raft exists.
 */
#include "primary_backup.h"

#include <stdio.h>

#include "mem.h"
#include "pair_world.h"

/* Large: not on the stack. */
static struct pair_world *world_new(bool wait_for_backup) {
    struct pair_world *world = mem_alloc(sizeof(*world));
    world_init(world, wait_for_backup);
    return world;
}

static void world_free(struct pair_world *world) {
    world_deinit(world);
    mem_free(world);
}

/* ---- one node, event by event --------------------------------------------------------------- */

enum { HISTORY = 7, OTHER_HISTORY = 8 };

static struct primary_backup *node_new(enum pb_role role) {
    struct pb_options options = {.role = role,
                                 .history = HISTORY,
                                 .wait_for_backup = true,
                                 .silence_ns = (uint64_t)SILENCE_MS * MS};
    return pb_new(&options, 0);
}

static void describe(const struct pb_effect *effect, char *out, size_t size) {
    static const char *const kinds[] = {
        [PB_UPDATE] = "UPDATE", [PB_HEARTBEAT] = "HEARTBEAT", [PB_ACK] = "ACK", [PB_COPY] = "COPY"};
    const struct pb_message *message = &effect->message;
    int position = (int)message->position;
    switch (effect->kind) {
    case PB_APPLY:
        snprintf(out, size, "apply %.*s", (int)message->payload.len, (char *)message->payload.data);
        break;
    case PB_ANSWER:
        snprintf(out, size, "answer %d: %s", (int)effect->request, status_name(effect->status));
        break;
    case PB_SEND:
        snprintf(out, size, "send %s %d", kinds[message->kind], position);
        break;
    case PB_SEND_COPY:
        snprintf(out, size, "send a copy as of %d", position);
        break;
    case PB_LOAD_COPY:
        snprintf(out, size, "load the copy");
        break;
    case PB_TAKE_OVER:
        snprintf(out, size, "take over");
        break;
    case PB_ALONE:
        snprintf(out, size, "continue alone");
        break;
    case PB_JOINED:
        snprintf(out, size, "a backup follows");
        break;
    case PB_RIVAL:
        snprintf(out, size, "meet a rival");
        break;
    }
}

/* Whether both texts name the same things, with commas between them, in any order. */
static bool same_things(const char *expected, const char *done) {
    char rest[512];
    size_t len = strlen(expected);
    if (len != strlen(done)) return false;
    snprintf(rest, sizeof(rest), "%s", expected);
    for (char *thing = strtok(rest, ","); thing; thing = strtok(NULL, ","))
        if (!strstr(done, thing + (*thing == ' '))) return false;
    return true;
}

/* What a node does after an event. A write is applied first; else the order is free. The effects
 * are used up. */
static void expect(struct pb_effects *effects, const char *event, const char *expected) {
    char done[512] = "";
    for (size_t i = 0; i < effects->count; i++) {
        size_t len = strlen(done);
        if (i > 0) len += (size_t)snprintf(done + len, sizeof(done) - len, ", ");
        describe(&effects->items[i], done + len, sizeof(done) - len);
        if (i > 0 && effects->items[i].kind == PB_APPLY)
            fail_msg("%s, and the write is sent or answered before it is applied: %s", event, done);
    }
    if (!same_things(expected, done))
        fail_msg("%s. The node does this: %s. It should do this: %s", event,
                 done[0] ? done : "nothing", expected[0] ? expected : "nothing");
    pb_effects_deinit(effects);
}

static void write_at(struct primary_backup *pb, uint64_t request, const char *write,
                     const char *event, const char *expected) {
    struct pb_effects effects = {0};
    pb_write(pb, request, slice_of_string(write), &effects);
    expect(&effects, event, expected);
}

static void receive(struct primary_backup *pb, struct pb_message message, const char *event,
                    const char *expected) {
    struct pb_effects effects = {0};
    pb_receive(pb, &message, 0, &effects);
    expect(&effects, event, expected);
}

TEST("primary-backup.1", 2, primary_without_a_backup_applies_a_write_and_answers_it) {
    struct primary_backup *pb = node_new(PB_PRIMARY);
    write_at(pb, 1, "x=1", "A client writes x=1", "apply x=1, answer 1: OK");
    write_at(pb, 2, "x=2", "A client writes x=2", "apply x=2, answer 2: OK");
    if (pb_position(pb) != 2)
        fail_msg("two writes were applied, and the position is %d", (int)pb_position(pb));
    pb_free(pb);
}

TEST("primary-backup.1", 0, backup_names_no_write_its_own) {
    struct primary_backup *pb = node_new(PB_BACKUP);
    write_at(pb, 1, "x=1", "A client writes to a backup", "answer 1: NOT_LEADER");
    if (pb_position(pb) != 0) fail_msg("a backup assigned a position to a client's write");
    pb_free(pb);
}

/* A backup that has a copy as of position 1. */
static struct primary_backup *backup_with_a_copy(void) {
    struct primary_backup *pb = node_new(PB_BACKUP);
    receive(pb, (struct pb_message){PB_COPY, OTHER_HISTORY, 1, SLICE_EMPTY},
            "A copy as of 1 arrives", "load the copy, send ACK 1");
    return pb;
}

/* It may say how far it is, or nothing. */
static void refuse(struct primary_backup *pb, struct pb_message update, const char *event) {
    struct pb_effects effects = {0};
    uint64_t before = pb_position(pb);
    pb_receive(pb, &update, 0, &effects);
    for (size_t i = 0; i < effects.count; i++)
        if (effects.items[i].kind == PB_APPLY) fail_msg("%s: it is applied", event);
    if (pb_position(pb) != before)
        fail_msg("%s: now it says that it is at %d", event, (int)pb_position(pb));
    pb_effects_deinit(&effects);
}

TEST("primary-backup.2", 1, backup_applies_the_next_write_and_no_other) {
    struct primary_backup *pb = backup_with_a_copy();
    struct pb_message update = {PB_UPDATE, OTHER_HISTORY, 2, SLICE_LITERAL("x=2")};
    receive(pb, update, "The backup is at 1, update 2 arrives", "apply x=2, send ACK 2");
    refuse(pb, update, "The backup is at 2, and update 2 arrives again");
    update.position = 4;
    refuse(pb, update, "The backup is at 2, and update 4 arrives");
    update.position = 3;
    update.history = 99;
    refuse(pb, update, "The backup is at 2, and update 3 of another history arrives");
    pb_free(pb);
}

TEST("primary-backup.3", 4, backup_takes_over_when_it_has_a_copy_and_hears_nothing) {
    struct primary_backup *pb = backup_with_a_copy();
    struct pb_effects effects = {0};
    pb_tick(pb, (uint64_t)SILENCE_MS * MS - 1, &effects);
    expect(&effects, "The primary has just sent a message", "send ACK 1");
    pb_tick(pb, (uint64_t)SILENCE_MS * MS, &effects);
    expect(&effects, "The primary is silent for too long", "take over, send HEARTBEAT 1");
    if (pb_role(pb) != PB_PRIMARY) fail_msg("it has taken over, and is still a backup");
    pb_free(pb);
}

TEST("primary-backup.4", 0, backup_that_cannot_follow_gets_a_copy) {
    struct pb_message acks[] = {{PB_ACK, 0, 0, SLICE_EMPTY},
                                {PB_ACK, OTHER_HISTORY, 0, SLICE_EMPTY},
                                {PB_ACK, HISTORY, 1, SLICE_EMPTY}};
    const char *const events[] = {"The primary is at 0, a backup with nothing reports",
                                  "The primary is at 0, a backup at 0 of another history reports",
                                  "The primary is at 0, a backup at 1 reports"};
    for (size_t i = 0; i < ARRAY_LEN(acks); i++) {
        struct primary_backup *pb = node_new(PB_PRIMARY);
        receive(pb, acks[i], events[i], "send a copy as of 0");
        pb_free(pb);
    }
}

TEST("primary-backup.4", 0, backup_that_lacks_what_nobody_remembers_gets_a_copy) {
    struct primary_backup *pb = node_new(PB_PRIMARY);
    write_at(pb, 1, "x=1", "A client writes x=1", "apply x=1, answer 1: OK");
    receive(pb, (struct pb_message){PB_ACK, HISTORY, 0, SLICE_EMPTY},
            "The primary is at 1 and has retained no writes, a backup at 0 reports",
            "send a copy as of 1");
    pb_free(pb);
}

/* The old primary may have numbered writes that its backup never got. */
TEST("primary-backup.4", 1, old_primary_that_comes_back_as_a_backup_gets_a_copy) {
    struct primary_backup *pb = backup_with_a_copy();
    struct pb_effects effects = {0};
    pb_tick(pb, (uint64_t)SILENCE_MS * MS, &effects);
    pb_effects_deinit(&effects);
    receive(pb, (struct pb_message){PB_ACK, OTHER_HISTORY, 1, SLICE_EMPTY},
            "The new primary is at 1, the old one reports at 1 of its own history",
            "send a copy as of 1");
    pb_free(pb);
}

TEST("primary-backup.5", 2, primary_does_as_in_the_example_of_the_lesson) {
    struct primary_backup *pb = node_new(PB_PRIMARY);
    write_at(pb, 1, "x=1", "There is no backup, a client writes", "apply x=1, answer 1: OK");
    receive(pb, (struct pb_message){PB_ACK, 0, 0, SLICE_EMPTY}, "A backup with nothing reports",
            "send a copy as of 1");
    write_at(pb, 2, "x=2", "The copy is on its way, a client writes",
             "apply x=2, send UPDATE 2, answer 2: OK");
    receive(pb, (struct pb_message){PB_ACK, HISTORY, 1, SLICE_EMPTY}, "The backup has the copy",
            "a backup follows");
    write_at(pb, 3, "x=3", "A backup follows, a client writes", "apply x=3, send UPDATE 3");
    receive(pb, (struct pb_message){PB_ACK, HISTORY, 2, SLICE_EMPTY}, "The backup has 2", "");
    receive(pb, (struct pb_message){PB_ACK, HISTORY, 3, SLICE_EMPTY}, "The backup has 3",
            "answer 3: OK");
    if (pb_unacked(pb) > 0)
        fail_msg("the backup has every write, and %zu are still retained", pb_unacked(pb));
    pb_free(pb);
}

TEST("primary-backup.6", 2, primary_goes_on_alone_when_its_backup_is_silent) {
    struct primary_backup *pb = node_new(PB_PRIMARY);
    receive(pb, (struct pb_message){PB_ACK, HISTORY, 0, SLICE_EMPTY}, "A backup reports",
            "a backup follows");
    write_at(pb, 1, "x=1", "A backup follows, a client writes", "apply x=1, send UPDATE 1");
    struct pb_effects effects = {0};
    pb_tick(pb, (uint64_t)SILENCE_MS * MS, &effects);
    expect(&effects, "The backup is silent for too long, and a client waits",
           "continue alone, answer 1: OK, send HEARTBEAT 1");
    write_at(pb, 2, "x=2", "A client writes to a primary that is alone", "apply x=2, answer 2: OK");
    pb_free(pb);
}

/* ---- what holds ----------------------------------------------------------------------------- */

TEST("primary-backup", 1, backup_applies_the_writes_of_its_primary_in_their_order) {
    struct pair_world *w = world_new(false);
    world_write(w, A, "x=1");
    world_write(w, A, "x=2");
    world_write(w, A, "x=3");
    world_run_ms(w, 10);
    assert_store(w, A, "x=1 x=2 x=3");
    assert_store(w, B, "x=1 x=2 x=3");
    assert_int_equal(0, pb_unacked(w->nodes[A].pb));
    world_free(w);
}

TEST("primary-backup", 1, write_that_arrives_twice_is_applied_once) {
    struct pair_world *w = world_new(false);
    world_write(w, A, "x=1");
    struct pb_message again = w->nodes[B].inbox[w->nodes[B].inbox_len - 1].message;
    again.payload = SLICE_LITERAL("x=1");
    world_run_ms(w, 10);
    world_inject(w, B, &again);
    world_run_ms(w, 10);
    assert_store(w, B, "x=1");
    assert_int_equal(pb_position(w->nodes[A].pb), pb_position(w->nodes[B].pb));
    world_free(w);
}

TEST("primary-backup", 1, write_behind_a_gap_waits_until_the_lost_one_is_sent_again) {
    struct pair_world *w = world_new(false);
    w->cut[B] = true;
    world_write(w, A, "x=1");
    w->cut[B] = false;
    world_write(w, A, "x=2");
    world_run_ms(w, 5);
    assert_store(w, B, "");
    world_run_ms(w, (uint64_t)4 * TICK_MS);
    assert_store(w, B, "x=1 x=2");
    assert_int_equal(0, pb_unacked(w->nodes[A].pb));
    world_free(w);
}

TEST("primary-backup", 1, write_of_another_history_is_not_applied) {
    struct pair_world *w = world_new(false);
    world_write(w, A, "x=1");
    world_run_ms(w, 10);
    struct pb_message stray = {PB_UPDATE, 7, pb_position(w->nodes[B].pb) + 1, SLICE_LITERAL("y")};
    world_inject(w, B, &stray);
    assert_store(w, B, "x=1");
    world_free(w);
}

TEST("primary-backup", 2, without_waiting_a_write_is_answered_at_once) {
    struct pair_world *w = world_new(false);
    assert_true(world_acknowledged(w, world_write(w, A, "x=1")));
    world_free(w);
}

TEST("primary-backup", 2, with_waiting_a_write_is_answered_when_the_backup_has_it) {
    struct pair_world *w = world_new(true);
    w->delay_ns = (uint64_t)10 * MS;
    uint64_t request = world_write(w, A, "x=1");
    world_run_ms(w, 19);
    assert_true(world_holds(w, B, "x=1"));
    assert_false(world_acknowledged(w, request));
    world_run_ms(w, 2);
    assert_true(world_acknowledged(w, request));
    world_free(w);
}

TEST("primary-backup", 2, with_waiting_a_write_behind_a_gap_is_answered_when_the_gap_is_closed) {
    struct pair_world *w = world_new(true);
    w->cut[B] = true;
    uint64_t lost = world_write(w, A, "x=1");
    w->cut[B] = false;
    uint64_t behind = world_write(w, A, "x=2");
    world_run_ms(w, 5);
    assert_false(world_acknowledged(w, lost));
    assert_false(world_acknowledged(w, behind));
    world_run_ms(w, (uint64_t)4 * TICK_MS);
    assert_true(world_acknowledged(w, lost));
    assert_true(world_acknowledged(w, behind));
    assert_store(w, B, "x=1 x=2");
    world_free(w);
}

TEST("primary-backup", 2, primary_gives_a_silent_backup_up_and_answers_who_waits) {
    struct pair_world *w = world_new(true);
    world_kill(w, B);
    uint64_t request = world_write(w, A, "x=1");
    world_run_ms(w, SILENCE_MS / 2);
    assert_false(world_acknowledged(w, request));
    world_run_ms(w, SILENCE_MS);
    assert_true(world_acknowledged(w, request));
    assert_true(pb_alone(w->nodes[A].pb));
    assert_true(world_acknowledged(w, world_write(w, A, "x=2"))); /* alone: at once */
    world_free(w);
}

TEST("primary-backup", 3, more_unacknowledged_writes_than_the_bound_are_busy) {
    struct pair_world *w = world_new(true);
    w->cut[B] = true;
    uint64_t request = 0;
    for (int i = 0; i < PB_UNACKED_MAX + 1; i++)
        request = world_write(w, A, "x");
    assert_true(w->answered[request]);
    assert_status(STATUS_BUSY, w->answers[request]);
    assert_int_equal(PB_UNACKED_MAX, pb_unacked(w->nodes[A].pb));
    assert_int_equal(PB_UNACKED_MAX, w->nodes[A].store_len);
    world_free(w);
}

/* More writes than the list holds: none of them may be kept for a copy that never comes. */
TEST("primary-backup", 3, primary_whose_copy_cannot_be_sent_goes_on_alone_and_is_never_busy) {
    struct pair_world *w = world_new(true);
    world_kill(w, B);
    world_run_ms(w, (uint64_t)2 * SILENCE_MS);
    struct pb_message nothing_yet = {.kind = PB_ACK};
    struct pb_effects effects = {0};
    pb_receive(w->nodes[A].pb, &nothing_yet, w->now_ns, &effects);
    assert_int_equal(1, effects.count);
    assert_int_equal(PB_SEND_COPY, effects.items[0].kind);
    pb_not_done(w->nodes[A].pb, PB_SEND_COPY, &effects);
    for (int i = 0; i < PB_UNACKED_MAX + 1; i++)
        assert_true(world_acknowledged(w, world_write(w, A, "x")));
    assert_int_equal(0, pb_unacked(w->nodes[A].pb));

    pb_effects_clear(&effects);
    pb_receive(w->nodes[A].pb, &nothing_yet, w->now_ns, &effects);
    assert_int_equal(0, effects.count); /* not again at once */
    pb_receive(w->nodes[A].pb, &nothing_yet, w->now_ns + (uint64_t)SILENCE_MS * MS, &effects);
    assert_int_equal(1, effects.count);
    assert_int_equal(PB_SEND_COPY, effects.items[0].kind);
    pb_effects_deinit(&effects);
    world_free(w);
}

TEST("primary-backup", 2, write_that_the_store_refuses_was_never_numbered) {
    struct pair_world *w = world_new(true);
    uint64_t before = pb_position(w->nodes[A].pb);
    struct pb_effects effects = {0};
    pb_write(w->nodes[A].pb, 1, SLICE_LITERAL("x=refused"), &effects);
    assert_int_equal(PB_APPLY, effects.items[0].kind);
    pb_not_done(w->nodes[A].pb, PB_APPLY, &effects);
    pb_effects_deinit(&effects);
    assert_int_equal(before, pb_position(w->nodes[A].pb));
    assert_int_equal(0, pb_unacked(w->nodes[A].pb));
    uint64_t next = world_write(w, A, "x=1");
    world_run_ms(w, 10);
    assert_true(world_acknowledged(w, next));
    assert_store(w, B, "x=1");
    world_free(w);
}

TEST("primary-backup", 0, backup_refuses_writes) {
    struct pair_world *w = world_new(false);
    uint64_t request = world_write(w, B, "x=1");
    assert_status(STATUS_NOT_LEADER, w->answers[request]);
    assert_store(w, B, "");
    world_free(w);
}

TEST("primary-backup", 0,
     backup_takes_over_when_the_primary_dies_and_has_everything_it_acknowledged) {
    struct pair_world *w = world_new(false);
    world_write(w, A, "x=1");
    world_run_ms(w, 10);
    world_kill(w, A);
    world_run_ms(w, SILENCE_MS / 2);
    assert_false(world_primary(w, B));
    world_run_ms(w, SILENCE_MS);
    assert_true(world_primary(w, B));
    assert_true(world_acknowledged(w, world_write(w, B, "x=2")));
    assert_store(w, B, "x=1 x=2");
    world_free(w);
}

TEST("primary-backup", 4, backup_without_a_copy_never_takes_over) {
    struct pair_world *w = world_new(false);
    world_write(w, A, "x=1");
    world_kill(w, B);
    world_run_ms(w, 10);
    world_kill(w, A);
    world_start(w, B, PB_BACKUP, false);
    world_run_ms(w, (uint64_t)10 * SILENCE_MS);
    assert_false(world_primary(w, B));
    world_free(w);
}

TEST("primary-backup", 1, backup_that_comes_back_gets_a_copy_and_follows_though_writes_go_on) {
    struct pair_world *w = world_new(false);
    world_kill(w, B);
    world_write(w, A, "x=1");
    world_run_ms(w, (uint64_t)2 * SILENCE_MS);
    world_start(w, B, PB_BACKUP, false);
    char write[16];
    for (int i = 2; i <= 100; i++) {
        (void)snprintf(write, sizeof(write), "x=%d", i);
        world_write(w, A, write);
        world_run_ms(w, 1);
    }
    world_run_ms(w, (uint64_t)4 * TICK_MS);
    assert_false(pb_alone(w->nodes[A].pb));
    assert_int_equal(100, w->nodes[B].store_len);
    assert_string_equal("x=100", world_read(w, B));
    world_free(w);
}

TEST("primary-backup", 2, clients_of_a_node_that_stops_learn_that_nobody_knows) {
    struct pair_world *w = world_new(true);
    uint64_t request = world_write(w, A, "x=1");
    struct pb_effects effects = {0};
    pb_stop(w->nodes[A].pb, &effects);
    assert_int_equal(1, effects.count);
    assert_int_equal(request, effects.items[0].request);
    assert_status(STATUS_UNKNOWN_OUTCOME, effects.items[0].status);
    pb_effects_deinit(&effects);
    world_free(w);
}

/* ---- what does not hold --------------------------------------------------------------------- */

/* The write was answered and on its way when the primary died. */
TEST("primary-backup", 0,
     anomaly_write_acknowledged_without_waiting_is_lost_when_the_primary_dies) {
    struct pair_world *w = world_new(false);
    world_write(w, A, "x=1");
    world_run_ms(w, 10);
    w->cut[B] = true; /* the last bytes of a dying machine */
    uint64_t lost = world_write(w, A, "x=2");
    world_kill(w, A);
    w->cut[B] = false;
    world_run_ms(w, (uint64_t)2 * SILENCE_MS);

    assert_true(world_acknowledged(w, lost));
    assert_true(world_primary(w, B));
    assert_string_equal("x=1", world_read(w, B));
    world_free(w);
}

/* Waiting for the backup does not help: a primary that cannot reach it has to stop or go on. */
TEST("primary-backup", 0,
     anomaly_write_acknowledged_after_giving_up_the_backup_is_lost_when_the_primary_dies) {
    struct pair_world *w = world_new(true);
    world_partition(w);
    uint64_t lost = world_write(w, A, "x=1");
    world_run_ms(w, (uint64_t)2 * SILENCE_MS);
    world_kill(w, A);
    world_heal(w);
    world_run_ms(w, (uint64_t)2 * SILENCE_MS);

    assert_true(world_acknowledged(w, lost));
    assert_true(world_primary(w, B));
    assert_false(world_holds(w, B, "x=1"));
    world_free(w);
}

static void split_the_brain(struct pair_world *w) {
    world_write(w, A, "x=1");
    world_run_ms(w, 10);
    world_partition(w);
    world_run_ms(w, (uint64_t)2 * SILENCE_MS);
}

TEST("primary-backup", 0,
     anomaly_both_nodes_are_primary_during_a_partition_and_both_accept_writes) {
    struct pair_world *w = world_new(true);
    split_the_brain(w);
    uint64_t at_a = world_write(w, A, "x=from a");
    uint64_t at_b = world_write(w, B, "x=from b");

    assert_true(world_primary(w, A) && world_primary(w, B));
    assert_true(world_acknowledged(w, at_a) && world_acknowledged(w, at_b));
    assert_store(w, A, "x=1 x=from a");
    assert_store(w, B, "x=1 x=from b");
    world_free(w);
}

TEST("primary-backup", 0, anomaly_histories_stay_apart_when_the_partition_heals) {
    struct pair_world *w = world_new(true);
    split_the_brain(w);
    world_write(w, A, "x=from a");
    world_write(w, B, "x=from b");
    world_heal(w);
    world_run_ms(w, (uint64_t)10 * SILENCE_MS);

    assert_true(w->nodes[A].rival_seen && w->nodes[B].rival_seen);
    assert_true(world_primary(w, A) && world_primary(w, B));
    assert_store(w, A, "x=1 x=from a");
    assert_store(w, B, "x=1 x=from b");
    world_free(w);
}

TEST("primary-backup", 0, anomaly_mending_the_split_by_hand_loses_what_one_side_acknowledged) {
    struct pair_world *w = world_new(true);
    split_the_brain(w);
    uint64_t at_a = world_write(w, A, "x=from a");
    world_write(w, B, "x=from b");
    world_heal(w);
    world_kill(w, A);
    world_start(w, A, PB_BACKUP, true); /* somebody has to be wrong */
    world_run_ms(w, (uint64_t)2 * SILENCE_MS);

    assert_true(world_acknowledged(w, at_a));
    assert_store(w, A, "x=1 x=from b");
    assert_store(w, B, "x=1 x=from b");
    world_free(w);
}

TEST("primary-backup", 0,
     anomaly_old_primary_gives_a_stale_read_after_the_new_one_acknowledged_a_write) {
    struct pair_world *w = world_new(true);
    split_the_brain(w);
    assert_true(world_acknowledged(w, world_write(w, B, "x=2")));

    assert_true(world_primary(w, A)); /* so it answers */
    assert_string_equal("x=1", world_read(w, A));
    world_free(w);
}

/* No message is lost and nobody dies: a pause longer than the timeout is enough. */
TEST("primary-backup", 0, anomaly_slow_network_alone_makes_two_primaries) {
    struct pair_world *w = world_new(false);
    w->delay_ns = (uint64_t)2 * SILENCE_MS * MS;
    world_run_ms(w, (uint64_t)3 * SILENCE_MS);
    assert_true(world_primary(w, A) && world_primary(w, B));
    world_free(w);
}
