/* test_mvcc_read.c - reading as of a timestamp: one key, a scan, and both against a list of every
 * write ever made. */
#include "mvcc.h"

#include <stdio.h>

#include "harness.h"
#include "mvcc_shelf.h"

enum { TEXT_BYTES = 128, MOVES_A_ROW = 16 };

/* value NULL: there is none. `held` says what the shelf holds. */
static void expect_read(struct shelf *shelf, const char *key, hlc_timestamp timestamp,
                        const char *value, const char *held) {
    struct mvcc_points points;
    struct mvcc_version version = {
        .timestamp = 1, .found = true, .value = SLICE_LITERAL("what *out held before")};
    struct error error;
    char found[TEXT_BYTES] = "nothing", wanted[TEXT_BYTES] = "nothing";
    mvcc_points_init(&points, &shelf->reader);
    assert_ok(mvcc_points_read(&points, slice_of_string(key), timestamp, &version, &error), &error);
    if (version.found) {
        char printed[TEXT_BYTES / 2];
        snprintf(found, sizeof(found), "\"%s\"",
                 slice_print(version.value, printed, sizeof(printed)));
    }
    if (value) snprintf(wanted, sizeof(wanted), "\"%s\"", value);
    if (strcmp(found, wanted) != 0)
        fail_msg("a read of %s at %d finds %s, not %s (%s)", key, (int)timestamp, found, wanted,
                 held);
    mvcc_points_deinit(&points);
}

/* The version of a key that a scan should see, according to a point read. */
static struct mvcc_version visible_version(struct shelf *shelf, struct slice key,
                                           hlc_timestamp timestamp) {
    struct mvcc_points points;
    struct mvcc_version version;
    mvcc_points_init(&points, &shelf->reader);
    assert_ok(mvcc_points_read(&points, key, timestamp, &version, NULL), NULL);
    mvcc_points_deinit(&points);
    return (struct mvcc_version){.timestamp = version.timestamp, .found = version.found};
}

/* Why the scan's current row does not belong in it; NULL if it does. */
static const char *fault_of_row(struct shelf *shelf, const struct mvcc_scan *scan,
                                struct mvcc_scan_options options, bool repeats_key) {
    struct mvcc_version visible = visible_version(shelf, mvcc_scan_key(scan), options.timestamp);
    if (mvcc_scan_version(scan) > options.timestamp) return "a row is newer than the snapshot";
    if (repeats_key) return "a key appears twice, so move_to_next_key has not left it";
    if (mvcc_scan_is_tombstone(scan) && !options.tombstones)
        return "a tombstone is a row, although with_tombstones is false";
    if (mvcc_scan_version(scan) == visible.timestamp) return NULL;
    if (visible.timestamp == options.timestamp && visible.found)
        return "a version at exactly the snapshot's timestamp is visible, but was skipped";
    return visible.found ? "a row is older than its key's visible version"
                         : "a tombstone hides all older versions of its key, but one is a row";
}

/* Why the first key of `rows` that `found` lacks may have been skipped. */
static const char *fault_of_missing_row(struct shelf *shelf, struct mvcc_scan_options options,
                                        const char *rows, const char *found) {
    const char *row = rows;
    for (size_t i = 0; rows[i] != 0 && (rows[i] == found[i] || (rows[i] == ' ' && !found[i]));
         i++) {
        if (rows[i] == ' ') row = rows + i + 1;
        if (found[i] == 0) break;
    }
    struct slice key = slice_of(row, strcspn(row, "="));
    struct mvcc_version visible = visible_version(shelf, key, options.timestamp);
    if (!visible.found) return "a tombstone is missing, although with_tombstones is true";
    if (visible.timestamp == options.timestamp)
        return "a version at exactly the snapshot's timestamp is visible, but was skipped";
    return "a key was skipped: after a move that leaves one key, the cursor is already on the next";
}

/* rows: "a=1 b=(tombstone)" */
static void expect_scan(struct shelf *shelf, struct mvcc_scan_options options, const char *rows,
                        const char *held) {
    struct mvcc_scan *scan = mvcc_scan_new(&shelf->reader, &options);
    struct buf found = BUF_INIT, previous = BUF_INIT;
    const char *fault = NULL;
    while (found.len < TEXT_BYTES && mvcc_scan_next(scan)) {
        struct slice key = mvcc_scan_key(scan);
        if (!fault)
            fault = fault_of_row(shelf, scan, options, slice_equal(key, buf_slice(&previous)));
        buf_clear(&previous);
        buf_append_slice(&previous, key);
        if (found.len > 0) buf_append_byte(&found, ' ');
        buf_append_slice(&found, key);
        buf_append_byte(&found, '=');
        buf_append_slice(&found, mvcc_scan_is_tombstone(scan) ? SLICE_LITERAL("(tombstone)")
                                                              : mvcc_scan_value(scan));
    }
    buf_append_byte(&found, 0);
    const char *text = (const char *)found.data;
    if (strcmp(rows, text) != 0)
        fail_msg("a scan at %d finds [%s], not [%s] (%s):\n%s", (int)options.timestamp, text, rows,
                 held, fault ? fault : fault_of_missing_row(shelf, options, rows, text));
    buf_deinit(&found);
    buf_deinit(&previous);
    mvcc_scan_free(scan);
}

static struct mvcc_scan_options at(hlc_timestamp timestamp) {
    return (struct mvcc_scan_options){.timestamp = timestamp};
}

/* ---- one key --------------------------------------------------------------------------------- */

TEST("versions.1", 2, a_read_sees_the_newest_version_at_or_below_its_timestamp) {
    static const char held[] = "k was written at 10 and at 30";
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "k", 10, "ten");
    shelf_write(&shelf, "k", 30, "thirty");
    expect_read(&shelf, "k", 99, "thirty", held);
    expect_read(&shelf, "k", 29, "ten", held);
    expect_read(&shelf, "k", 10, "ten", held);
    expect_read(&shelf, "k", 9, NULL, held);
    shelf_stop(&shelf);
}

TEST("versions.1", 2, a_key_that_is_not_there_yet_does_not_get_its_neighbours_value) {
    static const char held[] = "anna was written at 20, bert at 10";
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "anna", 20, "hers");
    shelf_write(&shelf, "bert", 10, "his");
    expect_read(&shelf, "anna", 15, NULL, held);
    expect_read(&shelf, "ann", 99, NULL, held);
    expect_read(&shelf, "carl", 99, NULL, held);
    shelf_stop(&shelf);
}

TEST("versions.1", 2, a_tombstone_hides_what_is_older_and_an_empty_value_is_a_value) {
    static const char held[] = "k was written at 10, deleted at 20, and set to \"\" at 30";
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "k", 10, "ten");
    shelf_write(&shelf, "k", 20, NULL);
    shelf_write(&shelf, "k", 30, "");
    expect_read(&shelf, "k", 19, "ten", held);
    expect_read(&shelf, "k", 20, NULL, held);
    expect_read(&shelf, "k", 30, "", held);
    shelf_stop(&shelf);
}

TEST("versions.1", 0, a_read_tells_when_its_version_was_written_even_if_it_is_a_tombstone) {
    struct shelf shelf;
    struct mvcc_points points;
    struct mvcc_version version;
    struct error error;
    shelf_start(&shelf);
    shelf_write(&shelf, "j", 10, "ten");
    shelf_write(&shelf, "k", 20, NULL);
    mvcc_points_init(&points, &shelf.reader);
    assert_ok(mvcc_points_read(&points, SLICE_LITERAL("k"), 25, &version, &error), &error);
    if (version.timestamp != 20)
        fail_msg("k was deleted at 20, but a read at 25 says that its version is of %d",
                 (int)version.timestamp);
    assert_ok(mvcc_points_read(&points, SLICE_LITERAL("j"), 25, &version, &error), &error);
    if (version.timestamp != 10)
        fail_msg("a second read with the same mvcc_points does not find j, which was written at "
                 "10: is the key of the first seek still in the buffer?");
    assert_ok(mvcc_points_read(&points, SLICE_LITERAL("j"), 5, &version, &error), &error);
    if (version.timestamp != 0)
        fail_msg("j has no version at 5, but the read names one of %d", (int)version.timestamp);
    mvcc_points_deinit(&points);
    shelf_stop(&shelf);
}

TEST("versions.1", 0, a_seek_that_would_block_is_not_taken_for_a_missing_key) {
    struct shelf shelf;
    struct mvcc_points points;
    struct mvcc_version version;
    struct error error;
    shelf_start_slow(&shelf);
    shelf_write(&shelf, "k", 10, "ten");
    mvcc_points_init(&points, &shelf.reader);
    enum status status = mvcc_points_read(&points, SLICE_LITERAL("k"), 25, &version, &error);
    if (status != STATUS_WOULD_BLOCK)
        fail_msg("the engine would have had to wait for its disk, and the read answers %s: ask the "
                 "iterator why its seek has failed",
                 status_name(status));
    mvcc_points_deinit(&points);
    shelf_stop(&shelf);
}

/* ---- scans ----------------------------------------------------------------------------------- */

TEST("versions.2", 2, a_scan_of_an_empty_engine_has_no_row) {
    struct shelf shelf;
    shelf_start(&shelf);
    expect_scan(&shelf, at(99), "", "nothing was written");
    shelf_stop(&shelf);
}

TEST("versions.3", 2, the_first_row_is_the_newest_version_at_or_below_the_snapshot) {
    struct shelf shelf;
    shelf_start(&shelf);
    for (hlc_timestamp timestamp = 10; timestamp <= 90; timestamp += 10)
        shelf_write(&shelf, "k", timestamp, "v");
    for (int snapshot = 95; snapshot >= 10; snapshot -= 5) {
        struct mvcc_scan_options options = at((hlc_timestamp)snapshot);
        struct mvcc_scan *scan = mvcc_scan_new(&shelf.reader, &options);
        if (!mvcc_scan_next(scan))
            fail_msg("k was written at 10, 20, ... 90, but a scan at %d finds no row", snapshot);
        const char *fault = fault_of_row(&shelf, scan, options, false);
        if (fault)
            fail_msg("k was written at 10, 20, ... 90, and a scan at %d finds k @%d:\n%s", snapshot,
                     (int)mvcc_scan_version(scan), fault);
        mvcc_scan_free(scan);
    }
    shelf_stop(&shelf);
}

TEST("versions.4", 2, a_scan_shows_each_key_once_with_its_newest_value) {
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "a", 10, "old");
    shelf_write(&shelf, "a", 20, "new");
    shelf_write(&shelf, "b", 10, "only");
    expect_scan(&shelf, at(99), "a=new b=only", "a was written twice, b once");
    shelf_stop(&shelf);
}

TEST("versions.4", 2, a_scan_leaves_a_key_however_many_older_versions_it_has) {
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "b", 1, "old");
    shelf_write(&shelf, "b", 50, "new");
    for (hlc_timestamp timestamp = 1; timestamp <= 20; timestamp++) {
        char held[TEXT_BYTES];
        snprintf(held, sizeof(held), "a was written at each timestamp from 1 to %d",
                 (int)timestamp);
        shelf_write(&shelf, "a", timestamp, "v");
        expect_scan(&shelf, at(99), "a=v b=new", held);
    }
    shelf_stop(&shelf);
}

TEST("versions.4", 2, a_scan_leaves_out_deleted_keys_unless_it_is_asked_for_tombstones) {
    static const char held[] = "a, b and c were written, then b was deleted";
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "a", 10, "1");
    shelf_write(&shelf, "b", 10, "2");
    shelf_write(&shelf, "c", 10, "3");
    shelf_write(&shelf, "b", 20, NULL);
    expect_scan(&shelf, at(99), "a=1 c=3", held);
    expect_scan(&shelf, (struct mvcc_scan_options){.timestamp = 99, .tombstones = true},
                "a=1 b=(tombstone) c=3", "this scan has asked for tombstones");
    shelf_stop(&shelf);
}

TEST("versions.4", 2, a_report_adds_up_though_money_has_moved_since_it_began) {
    static const char held[] = "both had 100 at 10; 30 moved at 20";
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "anna", 10, "100");
    shelf_write(&shelf, "bert", 10, "100");
    shelf_write(&shelf, "anna", 20, "70");
    shelf_write(&shelf, "bert", 20, "130");
    expect_scan(&shelf, at(15), "anna=100 bert=100", held);
    expect_scan(&shelf, at(10), "anna=100 bert=100", held);
    expect_scan(&shelf, at(20), "anna=70 bert=130", held);
    shelf_stop(&shelf);
}

TEST("versions.4", 2, a_scan_passes_keys_that_did_not_exist_yet_and_misses_none_behind_them) {
    static const char held[] = "c and d were written at 10; a, b, c, cc and e at 20";
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "c", 10, "old");
    shelf_write(&shelf, "d", 10, "old");
    shelf_write(&shelf, "a", 20, "new");
    shelf_write(&shelf, "b", 20, "new");
    shelf_write(&shelf, "c", 20, "new");
    shelf_write(&shelf, "cc", 20, "new");
    shelf_write(&shelf, "e", 20, "new");
    expect_scan(&shelf, at(15), "c=old d=old", held);
    shelf_stop(&shelf);
}

TEST("versions.4", 2, a_key_with_many_versions_that_are_all_too_new_has_no_row) {
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "b", 10, "old");
    shelf_write(&shelf, "b", 50, "new");
    for (hlc_timestamp timestamp = 21; timestamp <= 40; timestamp++) {
        shelf_write(&shelf, "a", timestamp, "new");
        expect_scan(&shelf, at(15), "b=old", "a was written only after 20; b at 10 and 50");
    }
    shelf_stop(&shelf);
}

TEST("versions.4", 0, a_scan_knows_whether_it_has_passed_something_newer) {
    struct shelf shelf;
    shelf_start(&shelf);
    shelf_write(&shelf, "k", 10, "old");
    shelf_write(&shelf, "k", 20, "new");
    for (hlc_timestamp timestamp = 19; timestamp <= 20; timestamp++) {
        struct mvcc_scan *scan =
            mvcc_scan_new(&shelf.reader, &(struct mvcc_scan_options){.timestamp = timestamp});
        assert_true(mvcc_scan_next(scan));
        if (mvcc_scan_met_newer(scan) != (timestamp < 20))
            fail_msg("k was written at 20, and after a scan at %d met_newer is %s", (int)timestamp,
                     mvcc_scan_met_newer(scan) ? "true" : "false");
        mvcc_scan_free(scan);
    }
    shelf_stop(&shelf);
}

/* The moves of a whole scan over one key with a version at each timestamp from 1 to 1000. */
static int moves_over_one_key(hlc_timestamp snapshot) {
    struct shelf shelf;
    shelf_start(&shelf);
    for (hlc_timestamp timestamp = 1; timestamp <= 1000; timestamp++)
        shelf_write(&shelf, "k", timestamp, "v");
    expect_scan(&shelf, at(snapshot), "k=v", "k was written at each timestamp from 1 to 1000");
    struct mvcc_scan_options options = at(snapshot);
    struct mvcc_scan *scan = mvcc_scan_new(&shelf.reader, &options);
    assert_true(mvcc_scan_next(scan) && !mvcc_scan_next(scan));
    int moves = (int)mvcc_scan_moves(scan);
    mvcc_scan_free(scan);
    shelf_stop(&shelf);
    return moves;
}

TEST("versions.4", 3, a_scan_seeks_past_many_newer_versions) {
    int moves = moves_over_one_key(1);
    if (moves > MOVES_A_ROW)
        fail_msg("a scan took %d moves for a key with 999 versions that are too new: "
                 "move_to_visible steps where it should seek",
                 moves);
}

TEST("versions.4", 3, a_scan_seeks_past_many_older_versions) {
    int moves = moves_over_one_key(1000);
    if (moves > MOVES_A_ROW)
        fail_msg("a scan took %d moves for a key with 999 versions below the visible one: "
                 "move_to_next_key steps where it should seek",
                 moves);
}

TEST("versions.4", 3, a_scan_over_rows_with_many_versions_takes_few_steps) {
    enum { ROWS = 20, VERSIONS = 1000 };
    struct shelf shelf;
    char key[16];
    shelf_start(&shelf);
    for (int row = 0; row < ROWS; row++) {
        snprintf(key, sizeof key, "k%02d", row);
        for (hlc_timestamp t = 1; t <= VERSIONS; t++)
            shelf_write(&shelf, key, t, "v");
    }
    for (int i = 0; i < 2; i++) {
        struct mvcc_scan_options options = {.reverse = i == 1, .timestamp = VERSIONS / 2};
        struct mvcc_scan *scan = mvcc_scan_new(&shelf.reader, &options);
        int rows = 0;
        while (rows <= ROWS && mvcc_scan_next(scan)) {
            rows++;
            if (mvcc_scan_version(scan) != VERSIONS / 2)
                fail_msg(
                    "each key has a version at every timestamp, but a scan at %d finds one of %d",
                    VERSIONS / 2, (int)mvcc_scan_version(scan));
        }
        assert_int_equal(ROWS, rows);
        if (mvcc_scan_moves(scan) >= ROWS * MOVES_A_ROW)
            fail_msg(
                "a scan of %d rows with %d versions each moved the iterator %d times: it steps "
                "where it should seek",
                ROWS, VERSIONS, (int)mvcc_scan_moves(scan));
        mvcc_scan_free(scan);
    }
    shelf_stop(&shelf);
}
