/* test_internal_key.c - the order that everything stored with a version relies on. */
#include "internal_key.h"

#include "property.h"

static struct slice text(const char *string) { return slice_of_string(string); }

/* The order of two versions: "before", "equal to" or "after". */
static void expect(const char *a, uint64_t a_sequence, const char *expected, const char *b,
                   uint64_t b_sequence) {
    static const char *const words[] = {"before", "equal to", "after"};
    struct buf first = BUF_INIT, second = BUF_INIT;
    int order = internal_key_compare(internal_key_make(&first, text(a), a_sequence, WRITE_PUT),
                                     internal_key_make(&second, text(b), b_sequence, WRITE_PUT));
    const char *found = words[(order > 0) - (order < 0) + 1];
    if (strcmp(expected, found) != 0)
        fail_msg("(%s, %llu) sorts %s (%s, %llu), not %s it", a, (unsigned long long)a_sequence,
                 found, b, (unsigned long long)b_sequence, expected);
    buf_deinit(&first);
    buf_deinit(&second);
}

TEST("interface", 1, versions_of_one_key_stand_newest_first_however_far_the_numbers_are_apart) {
    expect("chalk", 2, "before", "chalk", 1);
    expect("chalk", 1, "after", "chalk", 2);
    expect("chalk", 2, "equal to", "chalk", 2);
    expect("chalk", UINT64_MAX, "before", "chalk", 1);
    expect("chalk", 0, "after", "chalk", 1);
    expect("chalk", (uint64_t)1 << 32, "before", "chalk", 0);
    expect("chalk", 0, "after", "chalk", (uint64_t)1 << 63);
}

TEST("interface", 1, users_keys_come_before_sequence_numbers_in_the_order) {
    expect("chalk", 1, "before", "slate", 2);
    expect("slate", 2, "after", "chalk", 1);
    expect("a", 1, "before", "ab", 2);
    expect("a", UINT64_MAX, "before", "ab", 1);
    expect("ab", 1, "after", "a", UINT64_MAX);
}

TEST("interface", 1, kind_takes_no_part_in_the_order) {
    struct buf put = BUF_INIT, gone = BUF_INIT;
    struct slice a = internal_key_make(&put, text("chalk"), 5, WRITE_PUT);
    struct slice b = internal_key_make(&gone, text("chalk"), 5, WRITE_DELETE);
    if (internal_key_compare(a, b) != 0)
        fail_msg(
            "(chalk, 5) compares differently as a deletion; the comparison must ignore the kind");
    buf_deinit(&put);
    buf_deinit(&gone);
}

PROPERTY_TEST("interface", 1, any_two_versions_sort_by_user_key_and_then_newest_first, 2000) {
    struct buf a = BUF_INIT, b = BUF_INIT;
    struct slice a_user = draw_slice(3, NULL), b_user = draw_bool() ? draw_slice(3, NULL) : a_user;
    uint64_t a_sequence = draw_u64(0, UINT64_MAX), b_sequence = draw_u64(0, UINT64_MAX);
    bool a_deleted = draw_bool(), b_deleted = draw_bool();
    note("internal_key_compare((%s, %ju, %s), (%s, %ju, %s))", quoted(a_user),
         (uintmax_t)a_sequence, a_deleted ? "delete" : "put", quoted(b_user), (uintmax_t)b_sequence,
         b_deleted ? "delete" : "put");
    int found = internal_key_compare(
        internal_key_make(&a, a_user, a_sequence, a_deleted ? WRITE_DELETE : WRITE_PUT),
        internal_key_make(&b, b_user, b_sequence, b_deleted ? WRITE_DELETE : WRITE_PUT));
    int expected = slice_compare(a_user, b_user);
    if (expected == 0 && a_sequence != b_sequence) expected = a_sequence > b_sequence ? -1 : 1;
    assert_holds(1, (found < 0) == (expected < 0) && (found > 0) == (expected > 0),
                 "returns %d, expected %s", found,
                 expected < 0   ? "a negative number"
                 : expected > 0 ? "a positive number"
                                : "0");
    buf_deinit(&a);
    buf_deinit(&b);
}
