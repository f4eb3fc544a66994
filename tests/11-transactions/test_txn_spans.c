/* Step 4: what a scan leaves in the read set, and how that stays small. */
#include <stdio.h>

#include "harness.h"
#include "read_set.h"
#include "txn_stage.h"

static struct read_set set;

static void add_range(const char *start, const char *end) {
    read_set_add_range(&set, slice_of_string(start), slice_of_string(end));
}

static bool covers(const char *key) {
    for (size_t i = 0; i < set.count; i++)
        if (span_contains(&set.spans[i], slice_of_string(key))) return true;
    return false;
}

static void expect_covered(bool expected, const char *key, const char *story) {
    if (covers(key) != expected)
        fail_msg("%s.\nThe read set %s \"%s\".", story,
                 expected ? "does not cover" : "needlessly covers", key);
}

/* ---- read_set_add_range --------------------------------------------------------------------- */

static void expect_one_span_from_b_to_h(const char *story) {
    expect_covered(true, "b", story);
    expect_covered(true, "gz", story);
    expect_covered(false, "a", story);
    expect_covered(false, "h", story);
    if (set.count != 1) fail_msg("%s.\nThey are %zu spans, and should be one.", story, set.count);
    read_set_deinit(&set);
}

TEST("phantoms.1", 2, the_pages_of_a_scan_become_one_span) {
    read_set_init(&set);
    add_range("b", "d");
    add_range("d", "f");
    add_range("f", "h");
    expect_one_span_from_b_to_h("Three pages were read: [b, d), [d, f), [f, h)");
}

TEST("phantoms.1", 2, the_pages_of_a_backward_scan_become_one_span) {
    read_set_init(&set);
    add_range("f", "h");
    add_range("d", "f");
    add_range("b", "d");
    expect_one_span_from_b_to_h("Three pages were read: [f, h), [d, f), [b, d)");
}

TEST("phantoms.1", 2, an_empty_end_is_the_end_of_all_keys_and_an_empty_start_their_beginning) {
    const char *story = "Two scans were made: from x to the last key, and from the first key to c";
    for (int order = 0; order < 2; order++) {
        read_set_init(&set);
        add_range(order ? "" : "x", order ? "c" : "");
        add_range(order ? "x" : "", order ? "" : "c");
        expect_covered(true, "a", story);
        expect_covered(true, "z", story);
        read_set_deinit(&set);
    }
}

TEST("phantoms.1", 2, a_single_key_is_not_lost_to_the_span_that_ends_before_it) {
    read_set_init(&set);
    read_set_add_key(&set, SLICE_LITERAL("d"));
    add_range("b", "d");
    expect_covered(true, "d", "The key d was read, and then [b, d)");
    expect_covered(true, "c", "The key d was read, and then [b, d)");
    read_set_deinit(&set);
}

TEST("phantoms.1", 2, the_read_set_keeps_its_own_copy_of_a_bound) {
    char bound[] = "f", other[] = "a";
    read_set_init(&set);
    add_range("b", "d");
    add_range("d", bound);
    add_range(other, "b");
    bound[0] = other[0] = 'c';
    expect_covered(true, "e",
                   "[b, d) and [d, f) were read, and the scan has reused the memory of \"f\"");
    expect_covered(true, "a",
                   "[b, d) and [a, b) were read, and the scan has reused the memory of \"a\"");
    read_set_deinit(&set);
}

/* ---- keep_page ------------------------------------------------------------------------------ */

/* Alice looks at who is on leave, with the flags given, and adds herself. */
static struct txn *alice_takes_leave(enum txn_isolation level, unsigned flags) {
    struct txn *alice = begins();
    txn_isolate(alice, level);
    scans(alice, (struct txn_scan){.start = SLICE_LITERAL("leave/"),
                                   .end = SLICE_LITERAL("leave0"),
                                   .flags = flags});
    writes(alice, "leave/alice", "yes");
    return alice;
}

TEST("phantoms.2", 1, a_row_that_appears_where_a_scan_found_none_is_a_conflict) {
    stage_open((struct node_options){0});
    struct txn *alice = alice_takes_leave(TXN_SERIALIZABLE, 0);
    somebody_writes("leave/bob", "yes");
    expect_commit(STATUS_CONFLICT, alice,
                  "Alice scanned the list of doctors on leave, and it was empty. Bob has added "
                  "himself since");
    stage_close();
}

TEST("phantoms.2", 1, a_row_that_appears_before_or_behind_those_that_were_found_is_a_conflict) {
    static const char *const phantoms[] = {"leave/bob", "leave/zoe"};
    stage_open((struct node_options){0});
    somebody_writes("leave/max", "yes");
    for (size_t i = 0; i < ARRAY_LEN(phantoms); i++) {
        struct txn *alice = alice_takes_leave(TXN_SERIALIZABLE, i == 0 ? 0 : TXN_FOR_UPDATE);
        somebody_writes(phantoms[i], "yes");
        expect_commit(STATUS_CONFLICT, alice,
                      "Alice scanned the list of doctors on leave. Since then a row has appeared "
                      "beside those that she found");
    }
    stage_close();
}

TEST("phantoms.2", 1, a_row_that_appears_outside_the_span_is_no_conflict) {
    stage_open((struct node_options){0});
    struct txn *alice = alice_takes_leave(TXN_SERIALIZABLE, 0);
    somebody_writes("leave0", "yes");
    expect_commit(
        STATUS_OK, alice,
        "Alice scanned the list of doctors on leave. The first key after that list was written");
    stage_close();
}

TEST("phantoms.2", 3, at_a_weaker_level_a_plain_scan_promises_nothing) {
    stage_open((struct node_options){0});
    somebody_writes("leave/max", "yes");
    struct txn *alice = alice_takes_leave(TXN_READ_COMMITTED, 0);
    somebody_writes("leave/max", "no");
    expect_commit(
        STATUS_OK, alice,
        "At READ COMMITTED Alice scanned a list without locking it, and a row of it has changed");
    stage_close();
}

TEST("phantoms.2", 3, at_a_weaker_level_the_rows_that_were_locked_must_not_change_and_no_others) {
    stage_open((struct node_options){0});
    somebody_writes("leave/max", "yes");
    struct txn *alice = alice_takes_leave(TXN_READ_COMMITTED, TXN_FOR_UPDATE);
    somebody_writes("leave/bob", "yes");
    expect_commit(STATUS_OK, alice,
                  "At READ COMMITTED Alice locked the rows of a list, and a new one has appeared");
    alice = alice_takes_leave(TXN_READ_COMMITTED, TXN_FOR_UPDATE);
    stage_change_leader(0);
    somebody_writes("leave/max", "no");
    expect_commit(STATUS_CONFLICT, alice,
                  "At READ COMMITTED Alice locked the rows of a list. Her locks were lost with a "
                  "leader, and one row has changed");
    stage_close();
}

TEST("phantoms.2", 3, at_a_weaker_level_a_row_that_was_locked_by_its_key_must_not_change) {
    stage_open((struct node_options){0});
    somebody_writes("bob", "on");
    struct txn *alice = begins();
    txn_isolate(alice, TXN_READ_COMMITTED);
    scans(alice, (struct txn_scan){0});
    reads(alice, "bob", TXN_FOR_UPDATE);
    writes(alice, "alice", "home");
    stage_change_leader(0);
    somebody_writes("bob", "home");
    expect_commit(
        STATUS_CONFLICT, alice,
        "At READ COMMITTED Alice locked \"bob\". Her lock was lost with a leader, and the "
        "row has changed");
    stage_close();
}

/* ---- join ----------------------------------------------------------------------------------- */

TEST("phantoms.3", 2, spans_that_overlap_become_one) {
    read_set_init(&set);
    add_range("d", "h");
    add_range("b", "f");
    read_set_compact(&set);
    expect_one_span_from_b_to_h("[d, h) and [b, f) were read, and joined");
}

TEST("phantoms.3", 2, a_span_without_an_end_has_none_after_it_is_joined) {
    read_set_init(&set);
    add_range("b", "f");
    add_range("d", "");
    read_set_compact(&set);
    expect_covered(true, "z", "[b, f) and everything from d on were read, and joined");
    read_set_deinit(&set);
}

/* ---- join_neighbours ------------------------------------------------------------------------ */

static void name_key(char *key, size_t size, int number) { snprintf(key, size, "k%05d", number); }

/* The set is full, with `distinct` different keys, when one more comes. */
static void overfill(int distinct) {
    char key[16];
    read_set_init(&set);
    for (int i = 0; i < READ_SET_MAX; i++) {
        name_key(key, sizeof(key), i % distinct);
        read_set_add_key(&set, slice_of_string(key));
    }
    read_set_add_key(&set, SLICE_LITERAL("z"));
    if (set.count > READ_SET_MAX / 2 + 1)
        fail_msg("A full read set was to be halved, and still has %zu spans.", set.count);
    const int samples[] = {0, 1, 2, 3, distinct / 2, distinct - 3, distinct - 2, distinct - 1};
    for (size_t i = 0; i < ARRAY_LEN(samples); i++) {
        name_key(key, sizeof(key), samples[i]);
        expect_covered(true, key, "Thousands of single keys were read, and neighbours were joined");
    }
    expect_covered(false, "l",
                   "Thousands of keys that begin with k were read, and neighbours were joined");
    read_set_deinit(&set);
}

TEST("phantoms.4", 2, a_full_read_set_is_halved_and_forgets_no_key) { overfill(READ_SET_MAX); }

TEST("phantoms.4", 2, the_last_of_an_odd_number_of_spans_stays) { overfill(READ_SET_MAX - 1); }
