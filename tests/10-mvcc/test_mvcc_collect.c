/* test_mvcc_collect.c - collecting old versions changes no read that is still allowed. */
#include "mvcc_collect.h"

#include <stdio.h>

#include "engine_impl.h"
#include "harness.h"
#include "mvcc_fixture.h"
#include "rpc.h"

enum { MANY = 40 /* versions or keys: more than are deleted one by one */ };

/* Returns how many versions the engine holds, and appends their values, "new (tombstone) old". */
static size_t list_versions(const struct fixture *fixture, struct buf *values) {
    struct engine_iterator_options options = {.lower = SLICE_LITERAL("\x30"),
                                              .upper = SLICE_LITERAL("\x31")};
    struct engine_iterator *it = engine_iterator_new(fixture->node.engine, &options);
    size_t count = 0;
    for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it)) {
        struct slice value = slice_from(engine_iterator_value(it), 1);
        if (count++ > 0) buf_append_byte(values, ' ');
        buf_append_slice(values, value.len > 0 ? value : SLICE_LITERAL("(tombstone)"));
    }
    engine_iterator_free(it);
    return count;
}

static void expect_left(const struct fixture *fixture, const char *expected, const char *story) {
    struct buf values = BUF_INIT;
    list_versions(fixture, &values);
    buf_append_byte(&values, 0);
    if (strcmp(expected, (const char *)values.data) != 0)
        fail_msg("%s; the collection leaves [%.80s], not [%s]", story, (const char *)values.data,
                 expected);
    buf_deinit(&values);
}

static void expect_scan(struct fixture *fixture, hlc_timestamp moment, enum status expected,
                        const char *which) {
    Cairn__KvScan scan = CAIRN__KV_SCAN__INIT;
    scan.read_timestamp = moment;
    enum status status = call(fixture, MVCC_SCAN, &scan.base);
    if (status != expected)
        fail_msg("a scan %s is answered %s, not %s", which, status_name(status),
                 status_name(expected));
}

/* Returns the first timestamp. */
static hlc_timestamp write_often(struct fixture *fixture, const char *key, const char *value,
                                 int times) {
    hlc_timestamp first = write_key(fixture, key, value);
    for (int i = 1; i < times; i++)
        write_key(fixture, key, value);
    return first;
}

/* k00, k02, k04 and so on are written and deleted. Returns the last timestamp. */
static hlc_timestamp bury_many(struct fixture *fixture) {
    hlc_timestamp last = 0;
    for (int i = 0; i < MANY; i++) {
        char key[8];
        snprintf(key, sizeof key, "k%02d", 2 * i);
        write_key(fixture, key, "dead");
        last = write_key(fixture, key, NULL);
    }
    return last;
}

/* ---- who may still read ---------------------------------------------------------------------- */

TEST("garbage.1", 0, a_read_below_the_threshold_is_refused_and_one_at_it_is_not) {
    struct fixture fixture;
    start(&fixture);
    hlc_timestamp first = write_key(&fixture, "k", "1"), second = write_key(&fixture, "k", "2");
    expect_scan(&fixture, first, STATUS_OK, "before anything was collected");
    fixture.node.mvcc.threshold.value = second;
    expect_scan(&fixture, first, STATUS_CONFLICT, "below the threshold");
    expect_scan(&fixture, second, STATUS_OK, "exactly at the threshold");
    expect_scan(&fixture, 0, STATUS_OK, "of \"now\", whose timestamp is 0,");
    finish(&fixture);
}

/* ---- what stays ------------------------------------------------------------------------------ */

TEST("garbage.2", 1, a_row_that_was_written_once_stays_however_old_it_is) {
    struct fixture fixture;
    start(&fixture);
    write_key(&fixture, "anna", "hers");
    uint64_t keys = collect_up_to(&fixture, write_key(&fixture, "bert", "his"));
    expect_left(&fixture, "hers his", "two keys have one version each, at or below the threshold");
    if (keys > 0)
        fail_msg("find_doomed reports garbage for a key whose only version must be kept: what "
                 "follows that version is another key's");
    finish(&fixture);
}

TEST("garbage.2", 1, nothing_goes_that_is_above_the_threshold_or_seen_at_it) {
    struct fixture fixture;
    start(&fixture);
    hlc_timestamp threshold = write_key(&fixture, "a", "seen");
    write_key(&fixture, "a", NULL);
    write_key(&fixture, "b", "young");
    write_key(&fixture, "b", "younger");
    collect_up_to(&fixture, threshold);
    expect_left(&fixture, "(tombstone) seen younger young",
                "all versions but \"seen\" are above the threshold");
    finish(&fixture);
}

TEST("garbage.2", 0, thousands_of_new_versions_are_passed_with_one_seek) {
    struct fixture fixture;
    struct write_batch batch;
    struct error error;
    start(&fixture);
    write_batch_init(&batch);
    for (hlc_timestamp t = 2; t < 10000; t++)
        mvcc_write_put(&batch, SLICE_LITERAL("busy"), t, SLICE_LITERAL("v"));
    assert_ok(engine_write(fixture.node.engine, &batch, &error), &error);
    write_batch_deinit(&batch);
    write_key(&fixture, "quiet", "v");
    fixture.node.mvcc.threshold.allowed = 1;
    Cairn__KvCollect message = CAIRN__KV_COLLECT__INIT;
    assert_status(STATUS_OK, call(&fixture, MVCC_COLLECT, &message.base));
    const Cairn__KvCollectReply *reply = answer(&fixture, &cairn__kv_collect_reply__descriptor);
    if (reply->more)
        fail_msg("one key with 10,000 versions above the threshold has used up the whole budget of "
                 "a GC command: it steps where it should seek");
    finish(&fixture);
}

/* ---- what goes ------------------------------------------------------------------------------- */

TEST("garbage.3", 0, after_a_collection_its_leader_and_the_next_refuse_the_past) {
    struct fixture fixture;
    start(&fixture);
    hlc_timestamp first = write_often(&fixture, "k", "old", MANY);
    hlc_timestamp last = write_key(&fixture, "k", "new");
    collect_up_to(&fixture, last);
    expect_scan(&fixture, first, STATUS_CONFLICT,
                "of collected versions, at the leader that collected them,");
    solo_replicator_depose(fixture.node.solo, false);
    fixture.node.mvcc.threshold.value = 0;
    solo_node_lead(&fixture.node);
    expect_scan(&fixture, first, STATUS_CONFLICT, "of collected versions, at the next leader,");
    expect_scan(&fixture, last, STATUS_OK, "at the threshold, at the next leader,");
    finish(&fixture);
}

TEST("garbage.3", 1, what_a_read_at_the_threshold_sees_stays) {
    struct fixture fixture;
    start(&fixture);
    write_often(&fixture, "k", "old", MANY);
    hlc_timestamp seen = write_key(&fixture, "k", "seen");
    write_key(&fixture, "k", "new");
    assert_int_equal(1, collect_up_to(&fixture, seen));
    expect_left(&fixture, "new seen", "k was old, then seen, then new; the threshold is at seen");
    finish(&fixture);
}

TEST("garbage.3", 0, a_deleted_row_leaves_nothing_behind) {
    struct fixture fixture;
    start(&fixture);
    write_often(&fixture, "k", "old", MANY);
    collect_up_to(&fixture, write_key(&fixture, "k", NULL));
    expect_left(&fixture, "", "k was deleted at the threshold");
    finish(&fixture);
}

TEST("garbage.4", 1, a_few_old_versions_go_one_by_one) {
    struct fixture fixture;
    start(&fixture);
    write_key(&fixture, "k", "first");
    write_key(&fixture, "k", "second");
    collect_up_to(&fixture, write_key(&fixture, "k", "third"));
    expect_left(&fixture, "third", "k was written three times; the threshold is at the third");
    finish(&fixture);
}

static const struct engine_ops *real_ops;

/* As the replicator applies a large batch, but in the smallest portions; a read after each. */
static enum status write_in_portions(struct engine *engine, const struct write_batch *batch,
                                     struct error *error) {
    struct slice rest = write_batch_encoded(batch);
    struct write_op op;
    while (write_batch_next(&rest, &op)) {
        struct write_batch portion;
        struct mvcc_points points;
        struct mvcc_version version;
        write_batch_init(&portion);
        if (op.kind == WRITE_PUT)
            write_batch_put(&portion, op.key, op.value);
        else
            write_batch_delete(&portion, op.key);
        assert_ok(real_ops->write(engine, &portion, error), error);
        write_batch_deinit(&portion);
        mvcc_points_init(&points, &(struct store_reader){.engine = engine});
        assert_ok(mvcc_points_read(&points, SLICE_LITERAL("k"), HLC_MAX, &version, error), error);
        if (version.found)
            fail_msg("k was deleted, but reappears for a read while the GC batch is being applied: "
                     "its tombstone was deleted before the value that it hides");
        mvcc_points_deinit(&points);
    }
    return STATUS_OK;
}

TEST("garbage.4", 0, a_deleted_row_does_not_come_back_while_its_collection_is_applied) {
    struct fixture fixture;
    start(&fixture);
    write_key(&fixture, "k", "1");
    hlc_timestamp deleted = write_key(&fixture, "k", NULL);
    real_ops = fixture.node.engine->ops;
    struct engine_ops ops = *real_ops;
    ops.write = write_in_portions;
    fixture.node.engine->ops = &ops;
    assert_int_equal(1, collect_up_to(&fixture, deleted));
    finish(&fixture);
}

/* Whoever takes a snapshot between two portions learns the threshold from that snapshot. */
static enum status write_threshold_first(struct engine *engine, const struct write_batch *batch,
                                         struct error *error) {
    struct slice rest = write_batch_encoded(batch);
    struct write_op op;
    bool is_raised = false;
    while (write_batch_next(&rest, &op)) {
        if (op.kind == WRITE_PUT)
            is_raised = true;
        else if (!is_raised)
            fail_msg("a version is deleted before the threshold is written: a read in between sees "
                     "an incomplete snapshot, and is not rejected");
    }
    return real_ops->write(engine, batch, error);
}

TEST("garbage.4", 0, the_threshold_is_written_before_the_first_version_goes) {
    struct fixture fixture;
    start(&fixture);
    write_key(&fixture, "k", "1");
    hlc_timestamp second = write_key(&fixture, "k", "2");
    real_ops = fixture.node.engine->ops;
    struct engine_ops ops = *real_ops;
    ops.write = write_threshold_first;
    fixture.node.engine->ops = &ops;
    assert_int_equal(1, collect_up_to(&fixture, second));
    finish(&fixture);
}

/* ---- many keys as one range ------------------------------------------------------------------ */

TEST("garbage.5", 0, many_dead_neighbours_go_as_one_range) {
    struct fixture fixture;
    start(&fixture);
    collect_up_to(&fixture, bury_many(&fixture));
    expect_left(&fixture, "", "many keys were deleted below the threshold");
    uint64_t deletions = store_churn(fixture.node.mvcc.store).deletions;
    if (deletions != 1)
        fail_msg(
            "no write is in flight, and yet %d adjacent deleted keys took %d deletions, not one",
            MANY, (int)deletions);
    finish(&fixture);
}

TEST("garbage.5", 1, a_row_that_lives_among_dead_ones_is_not_part_of_their_range) {
    struct fixture fixture;
    start(&fixture);
    write_key(&fixture, "k21", "replaced");
    write_key(&fixture, "k21", "lives");
    hlc_timestamp threshold = bury_many(&fixture);
    write_key(&fixture, "k60", "reborn");
    collect_up_to(&fixture, threshold);
    expect_left(&fixture, "lives reborn",
                "among deleted keys, two have both live versions and garbage (see *kept)");
    finish(&fixture);
}

/* The put is proposed, but not in the engine yet, when the collection is evaluated. */
static void collect_while_writing(const char *key, const char *story) {
    struct fixture fixture;
    start(&fixture);
    fixture.node.mvcc.threshold.allowed = bury_many(&fixture);
    struct fixture writer = {.env = fixture.env, .node = fixture.node};
    Cairn__KvPut put = CAIRN__KV_PUT__INIT;
    put.key = rpc_bytes(slice_of_string(key));
    put.value = rpc_bytes(SLICE_LITERAL("newborn"));
    solo_replicator_hold(fixture.node.solo, true);
    ask(&writer, MVCC_PUT, &put.base);
    Cairn__KvCollect message = CAIRN__KV_COLLECT__INIT;
    ask(&fixture, MVCC_COLLECT, &message.base);
    solo_replicator_hold(fixture.node.solo, false);
    while (!writer.answered || !fixture.answered)
        env_run(fixture.env);
    assert_status(STATUS_OK, writer.status);
    expect_left(&fixture, "newborn", story);
    buf_deinit(&writer.reply);
    finish(&fixture);
}

TEST("garbage.5", 1, a_row_that_is_written_between_deleted_ones_survives_their_collection) {
    collect_while_writing("k33", "a put of a new key between deleted ones was in flight");
}

TEST("garbage.5", 1, a_deleted_row_that_is_written_again_survives_its_collection) {
    collect_while_writing("k78", "a put of the last of many deleted keys was in flight");
}
