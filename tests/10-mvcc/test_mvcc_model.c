/* test_mvcc_model.c - reads and garbage collection against a table of versions. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "codec.h"
#include "engine_impl.h"
#include "mvcc_fixture.h"
#include "mvcc_internal.h"
#include "mvcc_shelf.h"
#include "property.h"
#include "rpc.h"

enum { KEYS = 9, VERSIONS = 24, MOVES_A_KEY = 16 };

#define KEY(text) {(const uint8_t *)(text), sizeof(text) - 1}
static const struct slice keys[KEYS] = {KEY(""),        KEY("a"),  KEY("a\0"),
                                        KEY("a\0\x01"), KEY("ab"), KEY("a\xff"),
                                        KEY("b"),       KEY("c"),  KEY("d")};

struct version {
    hlc_timestamp timestamp;
    bool is_tombstone;
    char value[4];
};

/* The versions of each key, oldest first. */
static struct table {
    struct version versions[KEYS][VERSIONS + 1];
    size_t counts[KEYS];
} table;

static void encode_by_hand(struct buf *out, struct slice key) {
    buf_append_byte(out, STORE_SPACE_DATA);
    for (size_t i = 0; i < key.len; i++) {
        buf_append_byte(out, key.data[i]);
        if (key.data[i] == 0) buf_append_byte(out, 0xff);
    }
    buf_append(out, "\x00\x01", 2);
}

PROPERTY_TEST("versions.1", 0, an_engine_key_is_appended_in_the_format_of_the_lesson, 200) {
    struct buf expected = BUF_INIT, out = BUF_INIT;
    struct slice before = draw_slice(2, "x"), key = draw_slice(6, NULL);
    hlc_timestamp timestamp = draw_u64(0, HLC_MAX);
    buf_append_slice(&expected, before);
    buf_append_slice(&out, before);
    note("out holds %s", quoted(before));
    note("mvcc_encode_prefix(&out, %s)", quoted(key));
    mvcc_encode_prefix(&out, key);
    encode_by_hand(&expected, key);
    assert_slice_equal(buf_slice(&expected), buf_slice(&out));
    note("mvcc_encode(&out, %s, %" PRIu64 ")", quoted(key), timestamp);
    mvcc_encode(&out, key, timestamp);
    encode_by_hand(&expected, key);
    put_u64be(&expected, ~timestamp);
    assert_slice_equal(buf_slice(&expected), buf_slice(&out));
    buf_deinit(&expected);
    buf_deinit(&out);
}

static void check_write(struct slice key, hlc_timestamp timestamp, bool deletes,
                        struct slice value) {
    struct write_batch batch;
    write_batch_init(&batch);
    note("write_version(batch, %s, %" PRIu64 ", %s, %s)", quoted(key), timestamp,
         deletes ? "MVCC_TOMBSTONE" : "MVCC_VALUE", quoted(value));
    if (deletes)
        mvcc_write_delete(&batch, key, timestamp);
    else
        mvcc_write_put(&batch, key, timestamp, value);

    struct slice rest = write_batch_encoded(&batch);
    struct write_op op;
    assert_holds(1, write_batch_next(&rest, &op), "the batch is still empty");
    assert_holds(1, op.kind == WRITE_PUT, "the batch deletes a key; a tombstone is a put");
    struct buf encoded = BUF_INIT;
    mvcc_encode(&encoded, key, timestamp);
    assert_holds(1, slice_equal(buf_slice(&encoded), op.key), "the engine key is %s, not %s",
                 quoted(op.key), quoted(buf_slice(&encoded)));
    assert_holds(0, op.value.len > 0 && op.value.data[0] == (deletes ? MVCC_TOMBSTONE : MVCC_VALUE),
                 "the stored value %s does not begin with its kind", quoted(op.value));
    assert_holds(0, slice_equal(value, slice_from(op.value, 1)),
                 "the kind byte is followed by %s, not by the value",
                 quoted(slice_from(op.value, 1)));
    assert_holds(1, !write_batch_next(&rest, &op), "the batch has more than one operation");
    buf_deinit(&encoded);
    write_batch_deinit(&batch);
}

TEST("versions.1", 1, a_value_and_a_tombstone_are_written_under_their_engine_keys) {
    check_write(SLICE_LITERAL("b"), 4, false, SLICE_LITERAL("flint"));
    check_write(SLICE_LITERAL("c"), 3, true, SLICE_EMPTY);
}

TEST("versions.1", 0, an_empty_value_is_not_written_as_a_tombstone) {
    check_write(SLICE_LITERAL("b"), 4, false, SLICE_EMPTY);
}

PROPERTY_TEST("versions.1", 1, a_put_or_a_delete_adds_one_version_to_the_batch, 200) {
    struct slice key = draw_slice(6, NULL);
    hlc_timestamp timestamp = draw_u64(1, HLC_MAX);
    bool deletes = draw_bool();
    check_write(key, timestamp, deletes, deletes ? SLICE_EMPTY : draw_slice(300, NULL));
}

static void add_version(struct engine *engine, size_t key, hlc_timestamp timestamp, bool deletes) {
    struct version *version = &table.versions[key][table.counts[key]++];
    struct write_batch batch;
    *version = (struct version){timestamp, deletes, ""};
    if (!deletes && table.counts[key] != 2) /* the second is empty */
        snprintf(version->value, sizeof(version->value), "%c%d", (char)('a' + key),
                 (int)(table.counts[key] % 100));
    note("%s @%" PRIu64 " %s", quoted(keys[key]), timestamp,
         deletes ? "is a tombstone" : quoted(slice_of_string(version->value)));
    write_batch_init(&batch);
    if (deletes)
        mvcc_write_delete(&batch, keys[key], timestamp);
    else
        mvcc_write_put(&batch, keys[key], timestamp, slice_of_string(version->value));
    assert_ok(engine_write(engine, &batch, NULL), NULL);
    write_batch_deinit(&batch);
}

/* All timestamps lie in (base, base + 2 * VERSIONS]. Returns the base. */
static hlc_timestamp draw_versions(struct engine *engine, hlc_timestamp limit) {
    static const unsigned tombstone_percents[] = {25, 90};
    hlc_timestamp base = draw_u64(0, limit - 2 * VERSIONS);
    unsigned tombstone_percent = draw_from(tombstone_percents);
    memset(&table, 0, sizeof(table));
    for (size_t key = 0; key < KEYS; key++) {
        hlc_timestamp timestamp = base;
        for (size_t i = 0, most = draw_chance(30) ? VERSIONS : 3; draw_more(i, most); i++) {
            timestamp += 1 + draw_below(2);
            add_version(engine, key, timestamp, draw_chance(tombstone_percent));
        }
    }
    return base;
}

static struct version visible(size_t key, hlc_timestamp timestamp) {
    struct version found = {.is_tombstone = true};
    for (size_t i = 0; i < table.counts[key] && table.versions[key][i].timestamp <= timestamp; i++)
        found = table.versions[key][i];
    return found;
}

static hlc_timestamp draw_moment(hlc_timestamp base) {
    return draw_chance(10) ? draw_u64(0, HLC_MAX) : base + draw_u64(0, 2 * VERSIONS);
}

PROPERTY_TEST("versions.1", 2, a_point_read_describes_the_newest_version_at_or_below_its_timestamp,
              80) {
    struct shelf shelf;
    struct mvcc_points points;
    struct error error;
    harness_memory_tmpdir();
    shelf_start(&shelf);
    hlc_timestamp base = draw_versions(shelf.engine, HLC_MAX);
    mvcc_points_init(&points, &shelf.reader);
    for (size_t i = 0; draw_more(i, 40); i++) {
        size_t key = draw_below(KEYS);
        hlc_timestamp timestamp = draw_moment(base);
        struct version expected = visible(key, timestamp);
        struct mvcc_version out = {99, true, SLICE_LITERAL("left over")};
        note("mvcc_points_read(&points, %s, %" PRIu64 ", &out)", quoted(keys[key]), timestamp);
        assert_ok(mvcc_points_read(&points, keys[key], timestamp, &out, &error), &error);
        assert_model(2, expected.timestamp, out.timestamp);
        assert_model(2, !expected.is_tombstone, out.found);
        if (out.found || out.timestamp == 0)
            assert_slice_equal(slice_of_string(expected.value), out.value);
    }
    mvcc_points_deinit(&points);
    shelf_stop(&shelf);
}

TEST("versions.1", 0, a_stored_version_without_its_kind_byte_is_corruption) {
    struct shelf shelf;
    struct mvcc_points points;
    struct mvcc_version out;
    struct write_batch batch;
    struct buf key = BUF_INIT;
    struct error error;
    shelf_start(&shelf);
    write_batch_init(&batch);
    mvcc_encode(&key, SLICE_LITERAL("a"), 1);
    write_batch_put(&batch, buf_slice(&key), SLICE_EMPTY);
    assert_ok(engine_write(shelf.engine, &batch, &error), &error);
    mvcc_points_init(&points, &shelf.reader);
    assert_status(STATUS_CORRUPT, mvcc_points_read(&points, SLICE_LITERAL("a"), 1, &out, &error));
    mvcc_points_deinit(&points);
    write_batch_deinit(&batch);
    buf_deinit(&key);
    shelf_stop(&shelf);
}

/* Of keys[first] to keys[end - 1]. Returns the number of rows. */
static size_t check_scan(struct shelf *shelf, size_t first, size_t end,
                         struct mvcc_scan_options options) {
    size_t rows = 0;
    bool has_newer = false;
    options.start = keys[first];
    options.end = end < KEYS ? keys[end] : SLICE_EMPTY;
    note("scan from %s to %s at %" PRIu64 "%s%s", quoted(options.start),
         end < KEYS ? quoted(options.end) : "the end", options.timestamp,
         options.tombstones ? ", with tombstones" : "", options.reverse ? ", backwards" : "");
    struct mvcc_scan *scan = mvcc_scan_new(&shelf->reader, &options);
    for (size_t i = first; i < end; i++) {
        size_t key = options.reverse ? first + end - 1 - i : i;
        struct version expected = visible(key, options.timestamp);
        has_newer |= visible(key, HLC_MAX).timestamp > options.timestamp;
        if (expected.timestamp == 0 || (expected.is_tombstone && !options.tombstones)) continue;
        assert_holds(2, mvcc_scan_next(scan), "the scan ends without %s", quoted(keys[key]));
        assert_holds(2, slice_equal(keys[key], mvcc_scan_key(scan)),
                     "the next row should be %s @%" PRIu64 ", but is %s @%" PRIu64,
                     quoted(keys[key]), expected.timestamp, quoted(mvcc_scan_key(scan)),
                     mvcc_scan_version(scan));
        assert_model(2, expected.timestamp, mvcc_scan_version(scan));
        assert_model(2, expected.is_tombstone, mvcc_scan_is_tombstone(scan));
        if (!expected.is_tombstone)
            assert_slice_equal(slice_of_string(expected.value), mvcc_scan_value(scan));
        rows++;
    }
    assert_holds(2, !mvcc_scan_next(scan), "the scan has a row too many: %s @%" PRIu64,
                 quoted(mvcc_scan_key(scan)), mvcc_scan_version(scan));
    assert_ok(mvcc_scan_status(scan, NULL), NULL);
    assert_model(0, has_newer, mvcc_scan_met_newer(scan));
    assert_holds(3, mvcc_scan_moves(scan) <= MOVES_A_KEY * (end - first),
                 "the scan moved %" PRIu64 " times for %zu keys", mvcc_scan_moves(scan),
                 end - first);
    mvcc_scan_free(scan);
    return rows;
}

RANDOM_TEST("versions.4", 2, the_scan_in_the_example_of_the_lesson_yields_its_two_rows) {
    enum { A = 1, B = 6, C, D };
    struct shelf shelf;
    shelf_start(&shelf);
    add_version(shelf.engine, A, 7, false);
    add_version(shelf.engine, B, 1, false);
    add_version(shelf.engine, B, 4, false);
    add_version(shelf.engine, B, 6, false);
    add_version(shelf.engine, C, 2, false);
    add_version(shelf.engine, C, 3, true);
    add_version(shelf.engine, D, 5, false);
    assert_int_equal(2, check_scan(&shelf, 0, KEYS, (struct mvcc_scan_options){.timestamp = 5}));
    shelf_stop(&shelf);
}

PROPERTY_TEST("versions.4", 2, a_scan_yields_the_visible_version_of_each_key_in_few_moves, 100) {
    struct shelf shelf;
    harness_memory_tmpdir();
    shelf_start(&shelf);
    hlc_timestamp base = draw_versions(shelf.engine, HLC_MAX);
    for (size_t i = 0; draw_more(i, 30); i++) {
        struct mvcc_scan_options options = {.timestamp = draw_moment(base)};
        size_t first = draw_below(KEYS), end = KEYS - draw_below(KEYS - first);
        options.tombstones = draw_bool();
        options.reverse = draw_chance(20);
        check_scan(&shelf, first, end, options);
    }
    shelf_stop(&shelf);
}

/* ---- garbage collection --------------------------------------------------------------------- */

PROPERTY_TEST("garbage.1", 0, a_read_is_admitted_exactly_if_it_is_at_or_above_the_threshold, 100) {
    struct shelf shelf;
    struct write_batch batch;
    struct error error = {0};
    uint8_t key[STORE_LOCAL_KEY_BYTES], stored[8];
    hlc_timestamp threshold = draw_u64(0, HLC_MAX), ticket = draw_u64(1, HLC_MAX);
    hlc_timestamp timestamp = draw_bool() ? draw_u64(1, HLC_MAX) : 0;
    bool is_cached = !draw_bool(), is_damaged = !is_cached && draw_chance(20);
    harness_memory_tmpdir();
    shelf_start(&shelf);
    write_batch_init(&batch);
    store_u64le(stored, threshold);
    write_batch_put(&batch, store_local_key(7, 'v', key), slice_of(stored, is_damaged ? 7 : 8));
    assert_ok(engine_write(shelf.engine, &batch, &error), &error);
    struct mvcc_store mvcc = {
        .threshold = {.range = 7, .value = is_cached ? threshold : 0, .term = is_cached}};
    struct evaluation evaluation = {.ticket = ticket, .term = 1, .reader = shelf.reader};
    note("the threshold is %" PRIu64 "%s%s", threshold, is_cached ? "" : ", only in the engine",
         is_damaged ? ", where it cannot be read" : "");
    note("mvcc_check_moment(timestamp %" PRIu64 "), with evaluation->ticket %" PRIu64, timestamp,
         ticket);
    bool is_old = (timestamp != 0 ? timestamp : ticket) < threshold;
    enum status expected = is_damaged ? STATUS_CORRUPT : is_old ? STATUS_CONFLICT : STATUS_OK;
    assert_status(expected, mvcc_check_moment(&evaluation, &mvcc, timestamp, &error));
    assert_holds(
        0, expected != STATUS_CONFLICT || strncmp(error.message, "snapshot too old: ", 18) == 0,
        "the message should begin with \"snapshot too old: \", and is \"%s\"", error.message);
    write_batch_deinit(&batch);
    shelf_stop(&shelf);
}

PROPERTY_TEST("garbage.3", 0, a_threshold_goes_into_the_batch_and_except_in_a_dry_run_into_memory,
              100) {
    struct mvcc_threshold threshold = {.range = draw_u64(1, UINT64_MAX), .term = 3, .allowed = 5};
    struct write_batch batch, expected;
    struct evaluation evaluation = {.batch = &batch, .term = 3, .rehearsal = draw_bool()};
    uint8_t key[STORE_LOCAL_KEY_BYTES], stored[8];
    hlc_timestamp value = draw_u64(1, HLC_MAX);
    write_batch_init(&batch);
    write_batch_init(&expected);
    store_u64le(stored, value);
    write_batch_put(&expected, store_local_key(threshold.range, 'v', key), slice_of(stored, 8));
    note("raise_threshold(%" PRIu64 ") from 0, in range %" PRIu64 ", with rehearsal %d", value,
         threshold.range, evaluation.rehearsal);
    mvcc_threshold_raise(&evaluation, &threshold, value);
    assert_slice_equal(write_batch_encoded(&expected), write_batch_encoded(&batch));
    assert_model(0, evaluation.rehearsal ? 0 : value, threshold.value);
    assert_model(0, 3, threshold.term);
    assert_model(0, 5, threshold.allowed);
    write_batch_deinit(&batch);
    write_batch_deinit(&expected);
}

static const struct engine_ops *real_ops;
static hlc_timestamp gc_threshold;

/* Applies one operation at a time, and reads at the threshold after each. */
static enum status write_and_read(struct engine *engine, const struct write_batch *batch,
                                  struct error *error) {
    for (struct slice rest = write_batch_encoded(batch); rest.len > 0;) {
        struct write_batch portion;
        struct mvcc_points points;
        write_batch_init(&portion);
        write_batch_append_next(&portion, &rest, 1);
        assert_ok(real_ops->write(engine, &portion, error), error);
        write_batch_deinit(&portion);
        mvcc_points_init(&points, &(struct store_reader){.engine = engine});
        for (size_t key = 0; key < KEYS; key++) {
            struct version expected = visible(key, gc_threshold);
            struct mvcc_version out;
            assert_ok(mvcc_points_read(&points, keys[key], gc_threshold, &out, error), error);
            assert_holds(1, out.found ? out.timestamp == expected.timestamp : expected.is_tombstone,
                         "while the batch is applied, a read of %s at the threshold finds %s",
                         quoted(keys[key]), out.found ? "an older value" : "nothing");
        }
        mvcc_points_deinit(&points);
    }
    return STATUS_OK;
}

/* A dry run follows. It has no operation, so it crashes if it looks at the latches. */
static enum status collect_and_rehearse(struct evaluation *evaluation, struct error *error) {
    struct evaluation rehearsal = *evaluation;
    struct write_batch batch;
    struct buf reply = BUF_INIT;
    write_batch_init(&batch);
    rehearsal.rehearsal = true;
    rehearsal.operation = NULL;
    rehearsal.batch = &batch;
    rehearsal.reply = &reply;
    TRY(mvcc_collect_evaluate(evaluation, error));
    note("a dry run of the same command, which must not access the latches");
    assert_ok(mvcc_collect_evaluate(&rehearsal, error), error);
    note("the dry run has passed; now the deletions that the real run chose are applied and "
         "checked");
    write_batch_deinit(&batch);
    buf_deinit(&reply);
    return STATUS_OK;
}

static bool is_stored(struct fixture *fixture, size_t key, hlc_timestamp timestamp) {
    struct buf encoded = BUF_INIT, value = BUF_INIT;
    mvcc_encode(&encoded, keys[key], timestamp);
    enum status status =
        engine_get(fixture->node.engine, NULL, buf_slice(&encoded), 0, &value, NULL);
    buf_deinit(&encoded);
    buf_deinit(&value);
    return status == STATUS_OK;
}

/* Returns the number of keys that had garbage. */
static size_t check_survivors(struct fixture *fixture) {
    size_t cleaned = 0;
    for (size_t key = 0; key < KEYS; key++) {
        struct version seen = visible(key, gc_threshold);
        bool had_garbage = false;
        for (size_t i = 0; i < table.counts[key]; i++) {
            hlc_timestamp timestamp = table.versions[key][i].timestamp;
            bool stays =
                timestamp > gc_threshold || (timestamp == seen.timestamp && !seen.is_tombstone);
            assert_holds(stays ? 1 : 2, is_stored(fixture, key, timestamp) == stays,
                         "%s @%" PRIu64 " %s", quoted(keys[key]), timestamp,
                         stays ? "must be kept, and was deleted" : "is garbage, and was kept");
            had_garbage |= !stays;
        }
        cleaned += had_garbage;
    }
    return cleaned;
}

/* With a put in flight of keys[written], unless that is KEYS. Returns as check_survivors. */
static size_t check_collection(struct fixture *fixture, hlc_timestamp threshold, size_t written) {
    static struct engine_ops ops;
    struct fixture writer = {.env = fixture->env, .node = fixture->node};
    Cairn__KvCollect collect = CAIRN__KV_COLLECT__INIT;
    Cairn__KvPut put = CAIRN__KV_PUT__INIT;
    real_ops = fixture->node.engine->ops;
    ops = *real_ops;
    ops.write = write_and_read;
    fixture->node.engine->ops = &ops;
    struct command *command = fixture->node.mvcc.commands;
    while (command->id != MVCC_COLLECT)
        command++;
    command->evaluate = collect_and_rehearse;
    fixture->node.mvcc.threshold.allowed = gc_threshold = threshold;
    solo_replicator_hold(fixture->node.solo, true);
    if (written < KEYS) {
        note("a put of %s is in flight", quoted(keys[written]));
        put.key = rpc_bytes(keys[written]);
        ask(&writer, MVCC_PUT, &put.base);
    }
    note("collect with the threshold at %" PRIu64, threshold);
    ask(fixture, MVCC_COLLECT, &collect.base);
    solo_replicator_hold(fixture->node.solo, false);
    while (!fixture->answered || (written < KEYS && !writer.answered))
        env_run(fixture->env);
    assert_status(STATUS_OK, fixture->status);
    if (written < KEYS) {
        const Cairn__KvWriteReply *reply = (const Cairn__KvWriteReply *)rpc_unpack(
            &cairn__kv_write_reply__descriptor, buf_slice(&writer.reply), &fixture->arena);
        assert_holds(1, is_stored(fixture, written, reply->commit_timestamp),
                     "a range deletion has erased the put: see nothing_under_way");
    }
    buf_deinit(&writer.reply);
    const Cairn__KvCollectReply *reply = answer(fixture, &cairn__kv_collect_reply__descriptor);
    size_t keys_with_garbage = check_survivors(fixture);
    assert_holds(0, reply->keys == keys_with_garbage,
                 "%zu keys had garbage, but find_doomed returned true for %" PRIu64,
                 keys_with_garbage, reply->keys);
    return keys_with_garbage;
}

RANDOM_TEST("garbage.5", 1, the_collection_of_the_worked_trace_cleans_two_of_its_three_keys) {
    enum { ANNA = 1, BERT = 6, CARL };
    struct fixture fixture;
    start(&fixture);
    for (hlc_timestamp timestamp = 1; timestamp <= 7; timestamp += 3)
        add_version(fixture.node.engine, ANNA, timestamp, false);
    add_version(fixture.node.engine, BERT, 2, false);
    add_version(fixture.node.engine, CARL, 3, false);
    add_version(fixture.node.engine, CARL, 5, true);
    assert_int_equal(2, check_collection(&fixture, 6, KEYS));
    finish(&fixture);
}

PROPERTY_TEST("garbage.5", 1, a_collection_deletes_exactly_the_garbage_and_changes_no_read, 200) {
    struct fixture fixture;
    harness_memory_tmpdir();
    start(&fixture);
    hlc_timestamp base = draw_versions(fixture.node.engine, UINT64_C(1) << 60);
    hlc_timestamp threshold = base + 2 * VERSIONS - draw_u64(0, 2 * VERSIONS - 1);
    check_collection(&fixture, threshold, KEYS - draw_below(KEYS));
    finish(&fixture);
}
