/* test_history_copy.c - a snapshot plus intervals of changes. */
#include "harness.h"
#include "history_copy.h"

static void add(struct history_copy *copy, const char *key, hlc_timestamp timestamp,
                const char *value) {
    history_copy_add(copy, (struct history_version){slice_of_string(key),
                                                    slice_of_string(value ? value : ""), timestamp,
                                                    value == NULL});
}

static void expect_extend(struct history_copy *copy, unsigned after, unsigned upto, bool accepted,
                          unsigned resolved) {
    unsigned before = (unsigned)copy->resolved;
    if (history_copy_extend(copy, after, upto) != accepted)
        fail_msg("with %u resolved, the interval (%u, %u] %s", before, after, upto,
                 accepted ? "leaves no gap, but was refused" : "leaves a gap, but was accepted");
    if (copy->resolved != resolved)
        fail_msg("with %u resolved, the interval (%u, %u] must leave %u resolved, not %u", before,
                 after, upto, resolved, (unsigned)copy->resolved);
}

static void expect_read(struct history_copy *copy, const char *key, unsigned timestamp,
                        const char *expected, const char *reason) {
    struct slice value = SLICE_EMPTY;
    enum status status = history_copy_read(copy, slice_of_string(key), timestamp, &value);
    const char *actual = status == STATUS_OK          ? arena_string(&copy->arena, value)
                         : status == STATUS_NOT_FOUND ? "not found"
                         : status == STATUS_INVALID   ? "refused"
                                                      : status_text(status);
    if (strcmp(expected, actual) != 0)
        fail_msg("reading %s at %u gave \"%s\" instead of \"%s\": %s", key, timestamp, actual,
                 expected, reason);
}

static void fill(struct history_copy *copy) {
    history_copy_init(copy, 10);
    add(copy, "alice", 10, "100");
    add(copy, "alice", 14, "70");
    add(copy, "alice", 17, NULL);
    add(copy, "bob", 12, "");
    expect_extend(copy, 10, 20, true, 20);
}

TEST("backups.1", 1, intervals_may_overlap_or_repeat_but_not_leave_a_gap) {
    struct history_copy copy;
    fill(&copy);
    expect_extend(&copy, 21, 30, false, 20);
    expect_extend(&copy, 10, 15, true, 20);
    expect_extend(&copy, 15, 25, true, 25);
    history_copy_deinit(&copy);
}

TEST("backups.2", 2, a_read_sees_the_newest_version_up_to_its_timestamp) {
    struct history_copy copy;
    fill(&copy);
    expect_read(&copy, "alice", 10, "100", "that is her value in the snapshot at 10");
    expect_read(&copy, "alice", 13, "100", "she was not updated until 14");
    expect_read(&copy, "alice", 14, "70", "she was updated at 14");
    expect_read(&copy, "alice", 17, "not found", "her tombstone at 17 hides the older versions");
    expect_read(&copy, "bob", 11, "not found", "he was not created until 12");
    expect_read(&copy, "bob", 20, "", "he has had an empty value since 12, and 20 is resolved");
    history_copy_deinit(&copy);
}

TEST("backups.2", 2, a_version_that_is_delivered_again_changes_nothing) {
    struct history_copy copy;
    fill(&copy);
    add(&copy, "alice", 10, "100");
    expect_read(&copy, "alice", 15, "70",
                "the version at 10 arrived last, but that at 14 is newer");
    history_copy_deinit(&copy);
}

TEST("backups.2", 2, a_read_outside_the_covered_period_is_refused) {
    struct history_copy copy;
    fill(&copy);
    add(&copy, "bob", 21, "5");
    expect_read(&copy, "bob", 21, "refused", "only 20 is resolved, so changes may be missing");
    expect_read(&copy, "alice", 9, "refused", "the snapshot at 10 has no older versions");
    history_copy_deinit(&copy);
}

static void expect_reads(struct history_copy *copy, const char *at_15, const char *at_20) {
    expect_read(copy, "alice", 15, at_15, "see the lesson's worked trace");
    expect_read(copy, "alice", 20, at_20, "see the lesson's worked trace");
}

TEST("backups.2", 2, the_worked_trace_of_the_backups_lesson_holds) {
    struct history_copy copy;
    history_copy_init(&copy, 10);
    add(&copy, "alice", 10, "100");
    expect_reads(&copy, "refused", "refused");
    add(&copy, "alice", 14, "70");
    add(&copy, "alice", 17, NULL);
    expect_reads(&copy, "refused", "refused");
    expect_extend(&copy, 10, 20, true, 20);
    expect_reads(&copy, "70", "not found");
    add(&copy, "alice", 14, "70");
    expect_extend(&copy, 10, 15, true, 20);
    expect_reads(&copy, "70", "not found");
    expect_extend(&copy, 25, 30, false, 20);
    expect_reads(&copy, "70", "not found");
    history_copy_deinit(&copy);
}
