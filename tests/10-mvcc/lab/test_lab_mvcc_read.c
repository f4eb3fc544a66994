/* test_lab_mvcc_read.c - grades the lab against a table of every key at every timestamp. A test's
 * step is its group. */
#include "mvcc.h"

#include <stdio.h>

#include "array_engine.h"
#include "lab_meter.h"
#include "mem.h"
#include "mvcc_internal.h"
#include "property.h"
#include "skip_scan.h"

enum { KEYS = 7, LAST = 40 /* the highest timestamp of a version */, KEY_BYTES = 12 };
enum cell { NO_VERSION, VALUE, DELETION, EMPTY_VALUE };

struct model {
    struct array_engine engine;
    enum cell cells[KEYS][LAST + 1];
};

/* In order. KEYS stands for the end of the key space. */
static struct slice key_of(int key) {
    const struct slice keys[KEYS + 1] = {
        SLICE_EMPTY,         SLICE_LITERAL("a"), SLICE_LITERAL("b"),    SLICE_LITERAL("b\0"),
        SLICE_LITERAL("bb"), SLICE_LITERAL("c"), SLICE_LITERAL("\xff"), SLICE_EMPTY};
    return keys[key];
}

static int draw_key(void) { return (int)draw_below(KEYS); }

static hlc_timestamp draw_timestamp(void) {
    return draw_chance(10) ? UINT64_MAX : draw_below(LAST + 1);
}

static void add_version(struct array_engine *engine, struct slice key, hlc_timestamp timestamp,
                        enum mvcc_kind kind, struct slice value) {
    struct buf encoded = BUF_INIT, stored = BUF_INIT;
    mvcc_encode(&encoded, key, timestamp);
    buf_append_byte(&stored, (uint8_t)kind);
    buf_append_slice(&stored, value);
    array_engine_add(engine, buf_slice(&encoded), buf_slice(&stored));
    buf_deinit(&encoded);
    buf_deinit(&stored);
}

static struct mvcc_version visible(struct model *model, int key, hlc_timestamp timestamp) {
    hlc_timestamp at = timestamp < LAST ? timestamp : LAST;
    while (at > 0 && model->cells[key][at] == NO_VERSION)
        at--;
    enum cell cell = model->cells[key][at];
    struct mvcc_version version = {.timestamp = at, .found = cell == VALUE || cell == EMPTY_VALUE};
    if (cell == VALUE)
        version.value = slice_of_string(arena_printf(&model->engine.arena, "v%d.%d", key, (int)at));
    return version;
}

static void draw_model(struct model *model) {
    static const char *const verbs[] = {"", "written", "deleted", "set to \"\""};
    lab_allow(LAB_SMALL_CASE_STEPS);
    *model = (struct model){0};
    array_engine_init(&model->engine, draw_bool());
    if (draw_bool()) {
        static const uint8_t below[] = {STORE_SPACE_DATA - 1, 'x'},
                             above[] = {STORE_SPACE_DATA + 1, 'x'};
        note("the engine also holds keys of other key spaces, which are not versions");
        array_engine_add(&model->engine, slice_of(below, sizeof(below)), SLICE_EMPTY);
        array_engine_add(&model->engine, slice_of(above, sizeof(above)), SLICE_EMPTY);
    }
    for (size_t i = 0; draw_more(i, 12); i++) {
        int key = draw_key();
        enum cell cell = (enum cell)(1 + draw_below(3));
        size_t first = 1 + draw_below(LAST), last = draw_chance(40) ? draw_u64(first, LAST) : first;
        if (first == last)
            note("%s is %s at %zu", quoted(key_of(key)), verbs[cell], first);
        else
            note("%s is %s at each of %zu to %zu", quoted(key_of(key)), verbs[cell], first, last);
        for (size_t at = first; at <= last; at++)
            model->cells[key][at] = cell;
    }
    for (int key = 0; key < KEYS; key++) {
        struct mvcc_version version = visible(model, key, LAST);
        for (; version.timestamp > 0; version = visible(model, key, version.timestamp - 1))
            add_version(&model->engine, key_of(key), version.timestamp,
                        version.found ? MVCC_VALUE : MVCC_TOMBSTONE, version.value);
    }
}

static void draw_failure(struct array_engine *engine, size_t moves) {
    engine->failing_move = 1 + draw_below(moves);
    engine->failure = engine->reader.no_wait ? STATUS_WOULD_BLOCK : STATUS_IO;
    note("move %ju of the engine's iterator will fail with %s", (uintmax_t)engine->failing_move,
         status_name(engine->failure));
}

static bool has_failed(const struct array_engine *engine) {
    return engine->failing_move > 0 && engine->moves >= engine->failing_move;
}

static void expect_failure(enum status expected, enum status status, const struct error *error) {
    assert_status(expected, status);
    assert_holds(0, status == STATUS_WOULD_BLOCK || error->status == status,
                 "the status is %s, but *error was not filled in", status_name(status));
}

static void expect_version(struct mvcc_version expected, struct mvcc_version version) {
    assert_model(2, expected.timestamp, version.timestamp);
    assert_model(2, expected.found, version.found);
    if (expected.found) assert_slice_equal(expected.value, version.value);
}

/* ---- point reads ---------------------------------------------------------------------------- */

PROPERTY_TEST("1", 2, a_read_sees_the_newest_version_at_or_below_its_timestamp, 200) {
    struct model model;
    struct mvcc_points points;
    struct error error;
    draw_model(&model);
    mvcc_points_init(&points, &model.engine.reader);
    for (size_t i = 0; draw_more(i, 10); i++) {
        int key = draw_key();
        hlc_timestamp at = draw_timestamp();
        struct mvcc_version expected = visible(&model, key, at),
                            version = {.timestamp = 999, .found = true};
        bool exact = draw_chance(20);
        note("mvcc_points_%s(&points, %s, %ju, &version)", exact ? "get" : "read",
             quoted(key_of(key)), (uintmax_t)at);
        enum status status = (exact ? mvcc_points_get : mvcc_points_read)(&points, key_of(key), at,
                                                                          &version, &error);
        bool missing = exact && (at == 0 || expected.timestamp != at);
        assert_status(missing ? STATUS_NOT_FOUND : STATUS_OK, status);
        if (!missing) expect_version(expected, version);
    }
    assert_holds(0, model.engine.iterators <= 1,
                 "the reads must share one iterator, to see one state");
    mvcc_points_deinit(&points);
    array_engine_deinit(&model.engine);
}

/* ---- scans ---------------------------------------------------------------------------------- */

struct cursor {
    struct model *model;
    struct mvcc_scan *scan;
    struct mvcc_scan_options options;
    int start, end;
    int position; /* the bound before this key */
    bool met_newer;
};

static struct cursor draw_cursor(struct model *model, bool reverse) {
    struct cursor cursor = {.model = model, .start = draw_bool() ? draw_key() : 0};
    cursor.end = draw_bool() ? KEYS - draw_key() : KEYS;
    cursor.position = reverse ? cursor.end : cursor.start;
    cursor.options = (struct mvcc_scan_options){.start = key_of(cursor.start),
                                                .end = key_of(cursor.end),
                                                .reverse = reverse,
                                                .tombstones = draw_bool()};
    cursor.options.timestamp = draw_timestamp();
    struct mvcc_scan_options *options = mem_dup(&cursor.options, sizeof(*options));
    struct store_reader *reader = mem_dup(&model->engine.reader, sizeof(*reader));
    note("scan = mvcc_scan_new([%s, %s) at %ju%s%s)", quoted(options->start), quoted(options->end),
         (uintmax_t)options->timestamp, reverse ? ", reverse" : "",
         options->tombstones ? ", with tombstones" : "");
    cursor.scan = mvcc_scan_new(reader, options);
    mem_free(options);
    mem_free(reader);
    return cursor;
}

/* Returns the key of the next row, or -1. */
static int model_step(struct cursor *cursor, bool *passed_newer) {
    const struct mvcc_scan_options *options = &cursor->options;
    while (options->reverse ? cursor->position > 0 : cursor->position < KEYS) {
        int key = options->reverse ? --cursor->position : cursor->position++;
        if (key < cursor->start || key >= cursor->end) continue;
        if (visible(cursor->model, key, LAST).timestamp > options->timestamp)
            cursor->met_newer = *passed_newer = true;
        struct mvcc_version version = visible(cursor->model, key, options->timestamp);
        if (version.found || (options->tombstones && version.timestamp > 0)) return key;
    }
    return -1;
}

static void check_row(const struct cursor *cursor, int key, bool is_decoded) {
    struct mvcc_scan *scan = cursor->scan;
    struct slice value = mvcc_scan_value(scan), prefix = mvcc_scan_prefix(scan);
    if (!is_decoded || draw_chance(10)) {
        note("mvcc_scan_decode_key(scan)");
        assert_model(0, true, mvcc_scan_decode_key(scan));
    }
    assert_holds(2, key >= 0, "the scan returns %s, expected its end", quoted(mvcc_scan_key(scan)));
    assert_slice_equal(key_of(key), mvcc_scan_key(scan));
    struct mvcc_version expected = visible(cursor->model, key, cursor->options.timestamp);
    assert_model(2, expected.timestamp, mvcc_scan_version(scan));
    assert_model(2, !expected.found, mvcc_scan_is_tombstone(scan));
    assert_slice_equal(expected.value, value);
    struct buf encoded = BUF_INIT;
    mvcc_encode_prefix(&encoded, key_of(key));
    assert_slice_equal(buf_slice(&encoded), prefix);
    buf_deinit(&encoded);
}

/* Returns whether there was a row. */
static bool check_step(struct cursor *cursor) {
    enum { NEXT, STEP, NOTING };
    static const char *const calls[] = {"next(scan)", "step(scan)",
                                        "step_noting_newer(scan, &passed_newer)"};
    const struct array_engine *engine = &cursor->model->engine;
    struct mvcc_scan *scan = cursor->scan;
    struct error error = {0};
    bool expected_newer = false;
    int key = model_step(cursor, &expected_newer);
    bool passed_newer = !expected_newer;
    size_t call = draw_below(ARRAY_LEN(calls));
    note("mvcc_scan_%s", calls[call]);
    bool has_row = call == NOTING ? mvcc_scan_step_noting_newer(scan, &passed_newer)
                                  : (call == STEP ? mvcc_scan_step : mvcc_scan_next)(scan);
    if (!has_row && has_failed(engine)) {
        note("status = mvcc_scan_status(scan, &error)");
        expect_failure(engine->failure, mvcc_scan_status(scan, &error), &error);
        return false;
    }
    if (!has_failed(engine)) assert_status(STATUS_OK, mvcc_scan_status(scan, NULL));
    assert_holds(2, has_row || key < 0, "the scan ends, expected the key %s", quoted(key_of(key)));
    if (has_row) check_row(cursor, key, call == NEXT);
    if (has_row && call == NOTING) assert_model(0, expected_newer, passed_newer);
    assert_model(0, cursor->met_newer, mvcc_scan_met_newer(scan));
    return has_row;
}

static void draw_seek(struct cursor *cursor) {
    enum { KEY, BEFORE, AFTER, END, KINDS };
    struct buf prefix = BUF_INIT, bound = BUF_INIT;
    size_t kind = draw_below(KINDS);
    cursor->position = draw_key();
    struct slice key = key_of(cursor->position);
    mvcc_encode_prefix(&prefix, key);
    if (kind == KEY) {
        note("mvcc_scan_seek(scan, %s)", quoted(key));
        mvcc_scan_seek(cursor->scan, key);
    } else if (kind == BEFORE) {
        note("mvcc_scan_seek_bound(scan, the bound before %s)", quoted(key));
        mvcc_scan_seek_bound(cursor->scan, buf_slice(&prefix));
    } else if (kind == AFTER) {
        note("mvcc_scan_seek_bound(scan, the bound after %s)", quoted(key));
        mvcc_bound_after(&bound, buf_slice(&prefix));
        mvcc_scan_seek_bound(cursor->scan, buf_slice(&bound));
        cursor->position++;
    } else {
        note("mvcc_scan_seek_bound(scan, the bound after all keys)");
        mvcc_encode_end(&bound, SLICE_EMPTY);
        mvcc_scan_seek_bound(cursor->scan, buf_slice(&bound));
        cursor->position = KEYS;
    }
    buf_deinit(&prefix);
    buf_deinit(&bound);
}

static void check_scan(bool reverse, size_t seeks, bool fails) {
    struct model model;
    draw_model(&model);
    if (fails) draw_failure(&model.engine, 16);
    struct cursor cursor = draw_cursor(&model, reverse);
    assert_holds(
        0, model.engine.iterators > 0 || cursor.start >= cursor.end,
        "mvcc_scan_new must create the iterator, which fixes the state that the scan sees");
    assert_holds(0, !model.engine.has_prefix_iterator, "a scan cannot use ENGINE_SAME_PREFIX");
    for (size_t i = 0; draw_more(i, seeks); i++) {
        size_t steps = draw_below(4);
        while (steps > 0 && check_step(&cursor))
            steps--;
        draw_seek(&cursor);
    }
    while (check_step(&cursor)) {
    }
    assert_model(3, model.engine.moves, mvcc_scan_moves(cursor.scan));
    assert_holds(0, model.engine.iterators <= 1, "a scan must keep one iterator, to see one state");
    mvcc_scan_free(cursor.scan);
    skip_scan_deinit(&(struct skip_scan){0}); /* as after a cached scan; it must not pass NULL on */
    array_engine_deinit(&model.engine);
}

PROPERTY_TEST("2", 2, a_scan_returns_the_visible_version_of_each_key, 500) {
    check_scan(false, 0, false);
}

PROPERTY_TEST("2", 2, two_scans_do_not_affect_each_other, 50) {
    struct model model;
    draw_model(&model);
    struct cursor first = draw_cursor(&model, false);
    struct cursor second = draw_cursor(&model, false);
    note("the two scans take turns");
    while (check_step(&first) && check_step(&second)) {
    }
    mvcc_scan_free(first.scan);
    mvcc_scan_free(second.scan);
    array_engine_deinit(&model.engine);
}

PROPERTY_TEST("2", 0, changed_finds_a_version_between_two_timestamps, 200) {
    struct model model;
    struct mvcc_points points;
    struct error error;
    draw_model(&model);
    mvcc_points_init(&points, &model.engine.reader);
    int start = draw_key(), end = start + 1 + (int)draw_below((size_t)(KEYS - start));
    struct span span = {.point = end == start + 1, .start = key_of(start), .end = key_of(end)};
    hlc_timestamp after = draw_below(LAST), upto = draw_u64(after, LAST);
    points.threshold = after + draw_chance(20);
    note("mvcc_changed(%s %s to %s, after %d, upto %d), with threshold %d",
         span.point ? "point" : "span", quoted(span.start),
         quoted(span.point ? span.start : span.end), (int)after, (int)upto, (int)points.threshold);
    bool unknown =
        after < points.threshold && (!span.point || visible(&model, start, upto).timestamp == 0);
    int first = start;
    while (!unknown && first < end && visible(&model, first, upto).timestamp <= after)
        first++;
    bool changed;
    struct buf key = BUF_INIT;
    assert_ok(mvcc_changed(&points, &span, after, upto, &changed, &key, &error), &error);
    assert_model(0, first < end, changed);
    if (changed) assert_slice_equal(key_of(first), buf_slice(&key));
    buf_deinit(&key);
    mvcc_points_deinit(&points);
    array_engine_deinit(&model.engine);
}

PROPERTY_TEST("3", 2, a_reverse_scan_returns_the_same_rows_backwards, 500) {
    check_scan(true, 0, false);
}

PROPERTY_TEST("3", 2, a_scan_continues_from_any_bound, 500) { check_scan(draw_bool(), 4, false); }

/* ---- real sizes ----------------------------------------------------------------------------- */

/* Real timestamps do not fit in 32 bits, and neither do their differences. */
#define EPOCH (UINT64_C(1) << 60)
#define TICK (UINT64_C(1) << 32)

enum { LARGE_KEYS = 3, LARGE_VERSIONS = 12, LARGE_VALUE_BYTES = 70000 };

/* Valid until the next call. Zero bytes take twice the room in an engine key. */
static struct slice large_key(size_t len, unsigned number) {
    static uint8_t bytes[MVCC_MAX_KEY_BYTES];
    bytes[sizeof(bytes) - 1] = (uint8_t)(1 + number);
    return slice_of(bytes + sizeof(bytes) - len, len);
}

static struct slice large_value(unsigned key, unsigned version) {
    static uint8_t bytes[LARGE_VALUE_BYTES];
    bytes[sizeof(bytes) - 1] = (uint8_t)(key * LARGE_VERSIONS + version);
    return slice_of(bytes, sizeof(bytes));
}

struct large_rows {
    struct array_engine engine;
    size_t key_len;
    unsigned version; /* that the reads see */
    hlc_timestamp read_at;
};

static void draw_large_rows(struct large_rows *rows) {
    static const size_t lengths[] = {20, 300, MVCC_MAX_KEY_BYTES};
    static const unsigned versions[] = {1, LARGE_VERSIONS - 1};
    rows->key_len = draw_from(lengths);
    rows->version = draw_from(versions);
    rows->read_at = EPOCH + rows->version * TICK + 1;
    note("%d keys of %zu bytes differ only in their last byte", LARGE_KEYS, rows->key_len);
    note("each has %d versions of %d bytes, at 2^60 + n * 2^32; the reads see n = %u",
         LARGE_VERSIONS, LARGE_VALUE_BYTES, rows->version);
    lab_allow(10 * (uint64_t)LAB_SMALL_CASE_STEPS);
    array_engine_init(&rows->engine, false);
    for (unsigned key = 0; key < LARGE_KEYS; key++)
        for (unsigned n = LARGE_VERSIONS; n > 0; n--)
            add_version(&rows->engine, large_key(rows->key_len, key), EPOCH + n * TICK, MVCC_VALUE,
                        large_value(key, n));
}

static void expect_large_row(const struct large_rows *rows, unsigned key, hlc_timestamp timestamp,
                             struct slice value) {
    assert_model(2, EPOCH + rows->version * TICK, timestamp);
    assert_holds(2, slice_equal(large_value(key, rows->version), value),
                 "key %u has another value, of %zu bytes", key + 1, value.len);
}

EXHAUSTIVE_TEST("1", 2, a_read_takes_large_keys_values_and_timestamps) {
    struct large_rows rows;
    struct mvcc_points points;
    struct mvcc_version version;
    draw_large_rows(&rows);
    mvcc_points_init(&points, &rows.engine.reader);
    struct slice key = large_key(rows.key_len, 1);
    assert_status(STATUS_OK, mvcc_points_read(&points, key, rows.read_at, &version, NULL));
    expect_large_row(&rows, 1, version.timestamp, version.value);
    note("then key 2 is read before its first version");
    assert_status(STATUS_OK, mvcc_points_read(&points, key, EPOCH, &version, NULL));
    expect_version((struct mvcc_version){0}, version);
    mvcc_points_deinit(&points);
    array_engine_deinit(&rows.engine);
}

static void check_large_scan(bool reverse) {
    struct large_rows rows;
    draw_large_rows(&rows);
    struct mvcc_scan_options options = {.reverse = reverse, .timestamp = rows.read_at};
    struct mvcc_scan *scan = mvcc_scan_new(&rows.engine.reader, &options);
    for (unsigned i = 0; i < LARGE_KEYS; i++) {
        unsigned key = reverse ? LARGE_KEYS - 1 - i : i;
        assert_holds(2,
                     mvcc_scan_next(scan) &&
                         slice_equal(large_key(rows.key_len, key), mvcc_scan_key(scan)),
                     "step %u does not return key %u", i + 1, key + 1);
        expect_large_row(&rows, key, mvcc_scan_version(scan), mvcc_scan_value(scan));
    }
    assert_model(2, false, mvcc_scan_next(scan));
    assert_model(0, true, mvcc_scan_met_newer(scan));
    if (reverse) {
        note("mvcc_scan_seek(scan, key 3)");
        mvcc_scan_seek(scan, large_key(rows.key_len, 2));
        assert_model(2, true, mvcc_scan_next(scan));
        expect_large_row(&rows, 1, mvcc_scan_version(scan), mvcc_scan_value(scan));
    }
    mvcc_scan_free(scan);
    array_engine_deinit(&rows.engine);
}

EXHAUSTIVE_TEST("2", 2, a_scan_takes_large_keys_values_and_timestamps) { check_large_scan(false); }

EXHAUSTIVE_TEST("3", 2, a_reverse_scan_takes_large_keys_values_and_timestamps) {
    check_large_scan(true);
}

/* ---- failures ------------------------------------------------------------------------------- */

PROPERTY_TEST("4", 2, a_failed_move_causes_no_wrong_row_and_is_reported, 1000) {
    check_scan(draw_bool(), 0, true);
}

static enum status read_key(struct array_engine *engine, struct slice key, hlc_timestamp at,
                            struct error *error) {
    struct mvcc_points points;
    struct mvcc_version version;
    mvcc_points_init(&points, &engine->reader);
    enum status status = mvcc_points_read(&points, key, at, &version, error);
    mvcc_points_deinit(&points);
    return status;
}

EXHAUSTIVE_TEST("4", 0, a_failed_read_is_not_taken_for_a_missing_key) {
    struct array_engine engine;
    struct error error = {0};
    array_engine_init(&engine, draw_bool());
    draw_failure(&engine, 1);
    note("status = mvcc_points_read(&points, \"a\", 1, &version, &error)");
    expect_failure(engine.failure, read_key(&engine, SLICE_LITERAL("a"), 1, &error), &error);
    array_engine_deinit(&engine);
}

EXHAUSTIVE_TEST("4", 0, a_malformed_version_is_reported_as_corrupt) {
    enum { NO_KIND, SHORT_KEY, UNDECODABLE_KEY, KINDS };
    struct array_engine engine;
    struct error error = {0};
    struct buf key = BUF_INIT;
    array_engine_init(&engine, false);
    size_t damage = draw_below(KINDS);
    mvcc_encode(&key, SLICE_LITERAL("a"), 1);
    if (damage == SHORT_KEY) key.len = 2;
    if (damage == UNDECODABLE_KEY) key.data[2] = 'x';
    struct slice stored = damage == NO_KIND ? SLICE_EMPTY : SLICE_LITERAL("\1v");
    note("the engine holds %s = %s", quoted(buf_slice(&key)), quoted(stored));
    array_engine_add(&engine, buf_slice(&key), stored);
    if (damage == NO_KIND && draw_bool()) {
        note("status = mvcc_points_read(&points, \"a\", 1, &version, &error)");
        expect_failure(STATUS_CORRUPT, read_key(&engine, SLICE_LITERAL("a"), 1, &error), &error);
    } else {
        struct mvcc_scan_options options = {.timestamp = 1, .reverse = draw_bool()};
        note("a %s scan at 1", options.reverse ? "reverse" : "forward");
        struct mvcc_scan *scan = mvcc_scan_new(&engine.reader, &options);
        assert_model(0, false, mvcc_scan_next(scan));
        expect_failure(STATUS_CORRUPT, mvcc_scan_status(scan, &error), &error);
        mvcc_scan_free(scan);
    }
    buf_deinit(&key);
    array_engine_deinit(&engine);
}

static struct slice numbered(unsigned number, char out[KEY_BYTES]) {
    return slice_of(out, (size_t)snprintf(out, KEY_BYTES, "%05u", number));
}

static void fill(struct array_engine *engine, unsigned keys, unsigned versions) {
    char key[KEY_BYTES];
    note("%u keys have %u version(s) each", keys, versions);
    array_engine_init(engine, false);
    for (unsigned i = 0; i < keys; i++)
        for (unsigned at = versions; at > 0; at--)
            add_version(engine, numbered(i, key), EPOCH + at, MVCC_VALUE, SLICE_EMPTY);
}

static void check_long_scan(struct array_engine *engine, bool reverse, bool no_wait,
                            bool sees_rows) {
    enum { TOLERANCE = 64 };
    uint64_t limit = reverse ? 4096 : 16384;
    struct mvcc_scan_options options = {.reverse = reverse, .timestamp = EPOCH + sees_rows};
    note("a %s scan %s no_wait, which sees %s of them", reverse ? "reverse" : "forward",
         no_wait ? "with" : "without", sees_rows ? "all" : "none");
    lab_allow(40 * (uint64_t)LAB_SMALL_CASE_STEPS);
    engine->moves = 0;
    engine->reader.no_wait = no_wait;
    struct mvcc_scan *scan = mvcc_scan_new(&engine->reader, &options);
    while (mvcc_scan_step(scan)) {
    }
    assert_status(no_wait ? STATUS_WOULD_BLOCK : STATUS_OK, mvcc_scan_status(scan, NULL));
    assert_model(3, engine->moves, mvcc_scan_moves(scan));
    assert_holds(
        0, !no_wait || (engine->moves + TOLERANCE >= limit && engine->moves <= limit + TOLERANCE),
        "it stops after %ju moves, expected about %ju", (uintmax_t)engine->moves, (uintmax_t)limit);
    mvcc_scan_free(scan);
}

TEST("4", 0, a_long_scan_leaves_the_event_loop) {
    struct array_engine engine;
    fill(&engine, 70000, 1);
    for (int reverse = 0; reverse < 2; reverse++) {
        check_long_scan(&engine, reverse, true, true);
        check_long_scan(&engine, reverse, true, false);
        check_long_scan(&engine, reverse, false, false);
    }
    array_engine_deinit(&engine);
}

/* ---- cost ----------------------------------------------------------------------------------- */

enum { MOVES_PER_KEY_MAX = 40 };

static void report_moves(struct array_engine *engine, const char *what, unsigned keys, int limit) {
    double moves = (double)engine->moves / keys;
    assert_holds(3, moves <= limit, "%s: %.1f, expected at most %d", what, moves, limit);
    lab_cost(what, moves, 2);
    lab_cost("  of which seeks", (double)engine->seeks / keys, limit);
    engine->moves = engine->seeks = 0;
}

static void scan_all(struct array_engine *engine, bool reverse, unsigned version, unsigned keys) {
    struct mvcc_scan_options options = {.reverse = reverse, .timestamp = EPOCH + version};
    struct mvcc_scan *scan = mvcc_scan_new(&engine->reader, &options);
    unsigned rows = 0;
    for (; mvcc_scan_next(scan); rows++)
        assert_model(2, options.timestamp, mvcc_scan_version(scan));
    assert_model(2, version > 0 ? keys : 0, rows);
    mvcc_scan_free(scan);
}

static void many_versions(unsigned versions) {
    enum { ROWS = 10 };
    struct array_engine engine;
    struct error error;
    fill(&engine, ROWS, versions);
    note("the scans read before, amid and after these versions, and after a deletion of each key");
    for (unsigned i = 0; i < ROWS; i++) {
        char key[KEY_BYTES];
        add_version(&engine, numbered(i, key), EPOCH + versions + 1, MVCC_TOMBSTONE, SLICE_EMPTY);
    }
    for (int reverse = 0; reverse < 2; reverse++) {
        for (unsigned version = 0; version <= versions; version += versions / 2)
            scan_all(&engine, reverse, version, ROWS);
        scan_all(&engine, reverse, versions + 1, 0);
        report_moves(&engine, reverse ? "moves per key, reverse" : "moves per key, forward",
                     4 * ROWS, MOVES_PER_KEY_MAX);
    }
    assert_ok(read_key(&engine, SLICE_LITERAL("00005"), EPOCH + versions / 2, &error), &error);
    report_moves(&engine, "moves per point read", 1, MOVES_PER_KEY_MAX);
    array_engine_deinit(&engine);
}

TEST("5", 3, the_number_of_versions_does_not_matter) {
    lab_at_two_sizes(many_versions, 40, 2000, "versions");
}

static void many_keys(unsigned keys) {
    struct array_engine engine;
    fill(&engine, keys, 1);
    lab_measure_begin("steps per row", 2 * keys);
    scan_all(&engine, false, 1, keys);
    scan_all(&engine, true, 1, keys);
    lab_measure_end();
    report_moves(&engine, "moves per key with one version", 2 * keys, 4);
    for (int reverse = 0; reverse < 2; reverse++) {
        char key[KEY_BYTES];
        struct mvcc_scan_options options = {.reverse = reverse, .timestamp = UINT64_MAX};
        struct mvcc_scan *scan = mvcc_scan_new(&engine.reader, &options);
        assert_model(2, true, mvcc_scan_next(scan));
        mvcc_scan_seek(scan, numbered(keys / 2, key));
        assert_model(2, true, mvcc_scan_next(scan));
        mvcc_scan_free(scan);
    }
    report_moves(&engine, "moves to a first row, or after a seek", 4, MOVES_PER_KEY_MAX);
    for (int reverse = 0; reverse < 2; reverse++) {
        char start[KEY_BYTES], end[KEY_BYTES];
        struct mvcc_scan_options options = {.start = numbered(keys / 2, start),
                                            .end = numbered(keys / 2 + 1, end),
                                            .reverse = reverse,
                                            .timestamp = EPOCH};
        struct mvcc_scan *scan = mvcc_scan_new(&engine.reader, &options);
        assert_model(2, false, mvcc_scan_next(scan));
        mvcc_scan_free(scan);
    }
    report_moves(&engine, "moves for a short span amid newer keys", 2, MOVES_PER_KEY_MAX);
    array_engine_deinit(&engine);
}

TEST("5", 3, a_scan_pays_only_for_the_keys_that_it_passes) {
    lab_at_two_sizes(many_keys, 100, 5000, "keys");
}
