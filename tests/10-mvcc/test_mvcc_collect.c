/* test_mvcc_collect.c - collecting old versions changes no read that is still allowed. */
#include <stdio.h>

#include "engine_impl.h"
#include "harness.h"
#include "mvcc_fixture.h"
#include "prng.h"
#include "recent_writes.h"
#include "rpc.h"

/* The whole range, with this threshold; from how many keys something went. */
static uint64_t collect(struct fixture *fixture, hlc_timestamp threshold) {
    Cairn__KvCollect message = CAIRN__KV_COLLECT__INIT;
    uint64_t keys = 0;
    fixture->node.mvcc.threshold.allowed = threshold;
    for (bool more = true; more;) {
        assert_status(STATUS_OK, call(fixture, MVCC_COLLECT, &message.base));
        const Cairn__KvCollectReply *reply = answer(fixture, &cairn__kv_collect_reply__descriptor);
        message.start = reply->resume_key;
        keys += reply->keys;
        more = reply->more;
    }
    return keys;
}

static size_t versions_stored(const struct fixture *fixture) {
    struct engine_iterator_options options = {.lower = SLICE_LITERAL("\x30"),
                                              .upper = SLICE_LITERAL("\x31")};
    struct engine_iterator *it = engine_iterator_new(fixture->node.engine, &options);
    size_t count = 0;
    for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it))
        count++;
    engine_iterator_free(it);
    return count;
}

/* ---- what goes, and what stays -------------------------------------------------------------- */

TEST("6", 1, what_a_read_at_the_threshold_sees_stays) {
    struct fixture fixture;
    start(&fixture);
    write_key(&fixture, "k", "old");
    hlc_timestamp seen = write_key(&fixture, "k", "seen");
    write_key(&fixture, "k", "new");
    assert_int_equal(1, collect(&fixture, seen));
    assert_int_equal(2, versions_stored(&fixture));
    ProtobufCBinaryData keys[] = {rpc_bytes(SLICE_LITERAL("k"))};
    Cairn__KvGet get = CAIRN__KV_GET__INIT;
    get.read_timestamp = seen;
    get.n_keys = 1;
    get.keys = keys;
    assert_status(STATUS_OK, call(&fixture, MVCC_GET, &get.base));
    const Cairn__KvGetReply *reply = answer(&fixture, &cairn__kv_get_reply__descriptor);
    assert_slice_equal(SLICE_LITERAL("seen"), rpc_slice(reply->values[0]->value));
    finish(&fixture);
}

TEST("6", 1, a_deleted_row_leaves_nothing_behind) {
    struct fixture fixture;
    start(&fixture);
    for (int i = 0; i < 40; i++)
        write_key(&fixture, "k", "value");
    hlc_timestamp deleted = write_key(&fixture, "k", NULL);
    assert_int_equal(0, collect(&fixture, 1));
    collect(&fixture, deleted);
    assert_int_equal(0, versions_stored(&fixture));
    finish(&fixture);
}

TEST("6", 1, a_read_below_the_threshold_is_a_conflict_and_not_a_wrong_answer) {
    struct fixture fixture;
    start(&fixture);
    hlc_timestamp first = write_key(&fixture, "k", "1"), second = write_key(&fixture, "k", "2");
    collect(&fixture, second);
    Cairn__KvScan scan = CAIRN__KV_SCAN__INIT;
    scan.read_timestamp = second;
    assert_status(STATUS_OK, call(&fixture, MVCC_SCAN, &scan.base));
    scan.read_timestamp = first;
    assert_status(STATUS_CONFLICT, call(&fixture, MVCC_SCAN, &scan.base));
    finish(&fixture);
}

TEST("6", 1, the_next_leader_knows_the_threshold) {
    struct fixture fixture;
    start(&fixture);
    hlc_timestamp first = write_key(&fixture, "k", "1"), second = write_key(&fixture, "k", "2");
    collect(&fixture, second);
    solo_replicator_depose(fixture.node.solo, false);
    fixture.node.mvcc.threshold.value = 0;
    solo_node_lead(&fixture.node);
    Cairn__KvScan scan = CAIRN__KV_SCAN__INIT;
    scan.read_timestamp = first;
    assert_status(STATUS_CONFLICT, call(&fixture, MVCC_SCAN, &scan.base));
    finish(&fixture);
}

TEST("6", 1, what_was_deleted_and_collected_has_changed_since_before) {
    struct fixture fixture;
    start(&fixture);
    hlc_timestamp written = write_key(&fixture, "k", "1"), deleted = write_key(&fixture, "k", NULL);
    collect(&fixture, deleted);
    struct mvcc_points points;
    struct store_reader reader = {fixture.node.engine, NULL, false, NULL};
    mvcc_points_init(&points, &reader);
    points.threshold = deleted;
    struct span spans[] = {span_point(STORE_SPACE_DATA, SLICE_LITERAL("k")),
                           span_range(STORE_SPACE_DATA, SLICE_LITERAL("a"), SLICE_LITERAL("z"))};
    for (int i = 0; i < 2; i++) {
        bool changed;
        struct error error;
        assert_ok(mvcc_changed(&points, &spans[i], written, HLC_MAX, &changed, NULL, &error),
                  &error);
        assert_true(changed);
        assert_ok(mvcc_changed(&points, &spans[i], deleted, HLC_MAX, &changed, NULL, &error),
                  &error);
        assert_false(changed);
    }
    mvcc_points_deinit(&points);
    finish(&fixture);
}

/* Many deleted neighbours go as one range. A row that is born among them at this very moment is
 * proposed, but not in the engine yet. */
TEST("6", 1, a_row_that_is_written_between_deleted_ones_survives_their_collection) {
    struct fixture fixture;
    start(&fixture);
    char key[8];
    hlc_timestamp last = 0;
    for (int i = 0; i < 80; i += 2) {
        snprintf(key, sizeof key, "k%02d", i);
        write_key(&fixture, key, "1");
        last = write_key(&fixture, key, NULL);
    }
    struct fixture writer = {.env = fixture.env, .node = fixture.node};
    Cairn__KvPut put = CAIRN__KV_PUT__INIT;
    put.key = rpc_bytes(SLICE_LITERAL("k33"));
    put.value = rpc_bytes(SLICE_LITERAL("newborn"));
    solo_replicator_hold(fixture.node.solo, true);
    ask(&writer, MVCC_PUT, &put.base);
    fixture.node.mvcc.threshold.allowed = last;
    Cairn__KvCollect message = CAIRN__KV_COLLECT__INIT;
    ask(&fixture, MVCC_COLLECT, &message.base);
    solo_replicator_hold(fixture.node.solo, false);
    while (!writer.answered || !fixture.answered)
        env_run(fixture.env);
    assert_status(STATUS_OK, writer.status);
    assert_int_equal(1, versions_stored(&fixture));
    buf_deinit(&writer.reply);
    finish(&fixture);
}

/* ---- the model: every write ever made ------------------------------------------------------- */

enum { KEYS = 60, WRITES = 3000, ROUNDS = 12 };

struct model_write {
    hlc_timestamp timestamp;
    int key;
    bool deleted;
};
static struct model_write writes[WRITES];

/* The value of each key is the number of its write. */
static void check_moment(struct fixture *fixture, int count, hlc_timestamp moment) {
    int newest[KEYS];
    for (int key = 0; key < KEYS; key++)
        newest[key] = -1;
    for (int i = 0; i < count && writes[i].timestamp <= moment; i++)
        newest[writes[i].key] = i;
    Cairn__KvScan scan = CAIRN__KV_SCAN__INIT;
    scan.read_timestamp = moment;
    assert_status(STATUS_OK, call(fixture, MVCC_SCAN, &scan.base));
    const Cairn__KvScanReply *reply = answer(fixture, &cairn__kv_scan_reply__descriptor);
    size_t row = 0;
    for (int key = 0; key < KEYS; key++) {
        if (newest[key] < 0 || writes[newest[key]].deleted) continue;
        char name[16], value[16];
        snprintf(name, sizeof name, "k%03d", key);
        snprintf(value, sizeof value, "%d", newest[key]);
        assert_true(row < reply->n_rows);
        assert_slice_equal(slice_of_string(name), rpc_slice(reply->rows[row]->key));
        assert_slice_equal(slice_of_string(value), rpc_slice(reply->rows[row]->value));
        row++;
    }
    assert_int_equal(row, reply->n_rows);
    arena_reset(&fixture->arena);
}

static void write_some(struct fixture *fixture, struct prng *prng, int from, int to) {
    for (int i = from; i < to; i++) {
        /* A few keys are written often; whole regions are deleted now and then. */
        int key = (int)(prng_below(prng, 3) == 0 ? prng_below(prng, 3) : prng_below(prng, KEYS));
        bool deleted = prng_below(prng, 10) < (uint64_t)(i / 400 % 2 == 0 ? 2 : 9);
        char name[16], value[16];
        snprintf(name, sizeof name, "k%03d", key);
        snprintf(value, sizeof value, "%d", i);
        writes[i] = (struct model_write){0, key, deleted};
        writes[i].timestamp = write_key(fixture, name, deleted ? NULL : value);
        arena_reset(&fixture->arena);
    }
}

TEST("6", 1, no_read_at_or_above_the_threshold_changes_by_a_collection) {
    TEST_LIMIT(60000);
    struct fixture fixture;
    start(&fixture);
    struct prng prng;
    prng_seed(&prng, 7);
    int threshold = 0;
    for (int round = 1; round <= ROUNDS; round++) {
        int count = WRITES / ROUNDS * round;
        write_some(&fixture, &prng, WRITES / ROUNDS * (round - 1), count);
        threshold += (int)prng_below(&prng, (uint64_t)(count - threshold));
        collect(&fixture, writes[threshold].timestamp);
        check_moment(&fixture, count, writes[threshold].timestamp);
        for (int i = 0; i < 60; i++) {
            int moment = threshold + (int)prng_below(&prng, (uint64_t)(count - threshold));
            check_moment(&fixture, count, writes[moment].timestamp);
        }
        assert_true(versions_stored(&fixture) <= (size_t)(KEYS + count - threshold));
    }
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
        assert_false(version.found);
        mvcc_points_deinit(&points);
    }
    return STATUS_OK;
}

TEST("5", 0, a_deleted_row_does_not_come_back_while_its_collection_is_applied) {
    struct fixture fixture;
    start(&fixture);
    write_key(&fixture, "k", "1");
    hlc_timestamp deleted = write_key(&fixture, "k", NULL);
    real_ops = fixture.node.engine->ops;
    struct engine_ops ops = *real_ops;
    ops.write = write_in_portions;
    fixture.node.engine->ops = &ops;
    assert_int_equal(1, collect(&fixture, deleted));
    finish(&fixture);
}
