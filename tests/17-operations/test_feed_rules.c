/* test_feed_rules.c - intervals, resets and acknowledgements. */
#include "feed_rules.h"
#include "harness.h"

static void expect_cut(unsigned change, unsigned expected, const char *reason) {
    unsigned actual = (unsigned)feed_cut_interval(10, 20, change);
    if (actual != expected)
        fail_msg("with a schema change at %u, (10, 20] must end at %u, not %u: %s", change,
                 expected, actual, reason);
}

TEST("backups.3", 3, a_schema_change_gets_an_interval_of_its_own) {
    expect_cut(10, 20, "the change belongs to the previous interval");
    expect_cut(25, 20, "the change belongs to a later interval");
    expect_cut(12, 11, "earlier rows need the old descriptor");
    expect_cut(20, 19, "earlier rows need the old descriptor");
    expect_cut(11, 11, "the feed must pass the change, and nothing else");
}

static void expect_reset(bool expected, const struct sql_table *before,
                         const struct sql_table *after, const char *change) {
    if (feed_needs_reset(before, after) != expected)
        fail_msg("%s %s", change,
                 expected ? "changes the visible rows, so it needs a reset"
                          : "changes no visible row, so it needs no reset");
}

TEST("backups.4", 0, rows_are_sent_again_only_if_they_look_different) {
    struct sql_table_column columns[] = {{.id = 1, .name = "id"}, {.id = 2, .name = "v"}};
    struct sql_table_column renamed = {.id = 1, .name = "number"};
    struct sql_table table = {.object.id = 101, .columns = columns, .column_count = 1},
                     changed = table;
    changed.object.version++;
    expect_reset(false, &table, &changed, "CREATE INDEX");
    changed.column_count = 2;
    expect_reset(true, &table, &changed, "ADD COLUMN");
    expect_reset(true, &changed, &table, "DROP COLUMN");
    columns[1].state = SQL_WRITE_ONLY;
    expect_reset(false, &table, &changed, "a column that is still being backfilled");
    changed = table;
    changed.columns = &renamed;
    expect_reset(true, &table, &changed, "RENAME COLUMN");
    changed = table;
    changed.storage_id = 102;
    expect_reset(true, &table, &changed, "TRUNCATE");
}

/* At time 50, on a feed that was created at 10 with an initial scan and a TTL of 100. */
static void expect_acknowledge(unsigned resolved, unsigned held, unsigned expiry,
                               bool scan_pending) {
    struct feed_progress progress = {.held = 10, .expiry = 110, .ttl = 100, .scan_pending = true};
    if (feed_acknowledge(&progress, resolved, 50) != (resolved <= 50))
        fail_msg("at time 50, acknowledging %u must be %s", resolved,
                 resolved <= 50 ? "accepted" : "refused");
    if (progress.held != held)
        fail_msg("with a hold at 10, acknowledging %u at time 50 must leave the hold at %u, not %u",
                 resolved, held, (unsigned)progress.held);
    if (progress.expiry != expiry)
        fail_msg(
            "with a TTL of 100, acknowledging %u at time 50 must leave the expiry at %u, not %u",
            resolved, expiry, (unsigned)progress.expiry);
    if (progress.scan_pending != scan_pending)
        fail_msg("after acknowledging %u at time 50, the initial scan at 10 must be %s", resolved,
                 scan_pending ? "pending" : "complete");
}

TEST("backups.5", 4, an_acknowledgement_advances_and_renews_the_hold) {
    expect_acknowledge(30, 30, 150, false);
    expect_acknowledge(50, 50, 150, false);
    expect_acknowledge(10, 10, 150, false);
}

TEST("backups.5", 4, the_hold_moves_neither_back_nor_into_the_future) {
    expect_acknowledge(9, 10, 150, true);
    expect_acknowledge(51, 10, 110, true);
}
