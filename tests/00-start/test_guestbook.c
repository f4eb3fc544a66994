/* test_guestbook.c - the guest book: who is counted, what is copied, what is refused. */
#include "guestbook.h"

#include <stdio.h>

#include "codec.h"
#include "property.h"

enum { UNTOUCHED = 77 }; /* what the caller has in its number before a call */

static struct error error;

/* `name` says hello, and it should be its visit number `expected`. */
static void hello(struct guestbook *book, struct slice name, unsigned expected) {
    char printed[200];
    uint64_t visits = UNTOUCHED;
    size_t count = guestbook_count(book);
    enum status status = guestbook_greet(book, name, &visits, &error);
    if (expected > 1 && guestbook_count(book) > count) harness_blame(1);
    slice_print(name, printed, sizeof(printed));
    if (status != STATUS_OK)
        fail_msg("visit %u of %s was refused: %s, %s", expected, printed, status_name(status),
                 error.message);
    else if (visits != expected)
        fail_msg("visit %u of %s was counted as visit %u", expected, printed, (unsigned)visits);
}

/* `who` says hello, and it should be refused. */
static void expect_refusal(struct guestbook *book, struct slice name, enum status expected,
                           const char *who) {
    uint64_t visits = UNTOUCHED;
    enum status status = guestbook_greet(book, name, &visits, &error);
    if (status == STATUS_OK && expected == STATUS_BUSY) harness_blame(4);
    if (status == expected && visits != UNTOUCHED) harness_blame(3);
    if (status == STATUS_OK)
        fail_msg("%s was greeted, and should be refused with %s", who, status_name(expected));
    else if (status != expected)
        fail_msg("%s was refused with %s, not %s", who, status_name(status), status_name(expected));
    else if (visits != UNTOUCHED)
        fail_msg("%s was refused, but the caller's number was changed to %u", who,
                 (unsigned)visits);
}

static void append_guest(void *arg, struct slice name, uint64_t visits) {
    char printed[200], *list = arg;
    size_t len = strlen(list);
    snprintf(list + len, 200 - len, "%s%s %u", len > 0 ? ", " : "",
             slice_print(name, printed, sizeof(printed)), (unsigned)visits);
}

/* The names and their visits, in the order of arrival. */
static void expect_book(const struct guestbook *book, const char *expected) {
    char list[200] = "";
    guestbook_each(book, append_guest, list);
    if (strcmp(expected, list) != 0)
        fail_msg("the book says \"%s\", and should say \"%s\"", list, expected);
}

TEST("hello", 0, a_new_guest_enters_the_book_with_visit_1) {
    struct guestbook *book = guestbook_new(10);
    hello(book, SLICE_LITERAL("granite"), 1);
    hello(book, SLICE_LITERAL("slate"), 1);
    expect_book(book, "granite 1, slate 1");
    guestbook_free(book);
}

TEST("hello", 1, a_guest_who_comes_again_is_counted_and_not_entered_again) {
    struct guestbook *book = guestbook_new(10);
    hello(book, SLICE_LITERAL("granite"), 1);
    hello(book, SLICE_LITERAL("granite"), 2);
    assert_int_equal(1, guestbook_count(book));
    hello(book, SLICE_LITERAL("slate"), 1);
    hello(book, SLICE_LITERAL("granite"), 3);
    expect_book(book, "granite 3, slate 1");
    guestbook_free(book);
}

TEST("hello", 0, names_that_begin_alike_and_names_with_zero_bytes_are_told_apart) {
    struct guestbook *book = guestbook_new(10);
    hello(book, SLICE_LITERAL("slate"), 1);
    hello(book, SLICE_LITERAL("slates"), 1);
    hello(book, SLICE_LITERAL("slate\0"), 1);
    hello(book, SLICE_LITERAL("Slate"), 1);
    guestbook_free(book);
}

TEST("hello", 2, the_book_keeps_a_copy_of_a_name) {
    struct guestbook *book = guestbook_new(10);
    char line[8] = "granite";
    hello(book, slice_of(line, 7), 1);
    memcpy(line, "basalt!", 7); /* the next line is read into the same memory */
    harness_blame(2);
    expect_book(book, "granite 1");
    guestbook_free(book);
}

TEST("hello", 0, two_thousand_guests_come_twice) {
    struct guestbook *book = guestbook_new(2000);
    char name[32];
    for (unsigned round = 1; round <= 2; round++) {
        for (int i = 0; i < 2000; i++) {
            snprintf(name, sizeof(name), "guest-%d", i);
            hello(book, slice_of_string(name), round);
        }
    }
    if (guestbook_count(book) != 2000)
        fail_msg("the book counts %zu guests, not 2000", guestbook_count(book));
    guestbook_free(book);
}

TEST("hello", 4, a_full_book_refuses_a_new_guest_and_greets_a_known_one) {
    struct guestbook *book = guestbook_new(2);
    hello(book, SLICE_LITERAL("granite"), 1);
    hello(book, SLICE_LITERAL("slate"), 1);
    expect_refusal(book, SLICE_LITERAL("chalk"), STATUS_BUSY, "a third guest in a book for two");
    expect_book(book, "granite 1, slate 1");
    hello(book, SLICE_LITERAL("slate"), 2);
    guestbook_free(book);
}

TEST("hello", 3, a_name_that_is_empty_or_too_long_is_refused_and_changes_nothing) {
    struct guestbook *book = guestbook_new(2);
    static const uint8_t letters[GUESTBOOK_NAME_MAX + 1] = {'x'};
    expect_refusal(book, SLICE_EMPTY, STATUS_INVALID, "a guest without a name");
    expect_refusal(book, slice_of(letters, sizeof(letters)), STATUS_TOO_LARGE,
                   "a guest whose name is a byte too long");
    expect_book(book, "");
    hello(book, slice_of(letters, GUESTBOOK_NAME_MAX), 1);
    guestbook_free(book);
}

TEST("hello", 0, the_bytes_of_a_book_are_names_and_visits_and_a_checksum) {
    struct guestbook *book = guestbook_new(10);
    hello(book, SLICE_LITERAL("slate"), 1);
    hello(book, SLICE_LITERAL("slate"), 2);
    hello(book, SLICE_LITERAL("chalk"), 1);
    struct buf bytes = BUF_INIT;
    guestbook_encode(book, &bytes);
    struct slice expected = SLICE_LITERAL("\005slate\002\005chalk\001");
    assert_int_equal(expected.len + 8, bytes.len);
    assert_slice_equal(expected, slice_of(bytes.data, expected.len));
    assert_int_equal(checksum64(expected, 0), load_u64le(bytes.data + expected.len));
    buf_deinit(&bytes);
    guestbook_free(book);
}

TEST("hello", 0, visits_go_as_in_the_example_of_the_lesson) {
    struct guestbook *book = guestbook_new(2);
    hello(book, SLICE_LITERAL("granite"), 1);
    hello(book, SLICE_LITERAL("slate"), 1);
    hello(book, SLICE_LITERAL("granite"), 2);
    expect_refusal(book, SLICE_LITERAL("chalk"), STATUS_BUSY, "a third guest in a book for two");
    expect_refusal(book, SLICE_EMPTY, STATUS_INVALID, "a guest without a name");
    expect_book(book, "granite 2, slate 1");
    guestbook_free(book);
}

/* Few names, so that guests return; the longest are at the limit and one byte over it. */
PROPERTY_TEST("hello", 0, random_visits_agree_with_a_list_of_counts, 300) {
    static const char letters[GUESTBOOK_NAME_MAX + 1] = "ab\0c";
    static const size_t lengths[] = {1, 2, 3, 4, 0, GUESTBOOK_NAME_MAX, GUESTBOOK_NAME_MAX + 1};
    uint64_t counts[sizeof(letters) + 1] = {0}; /* by the name's length */
    size_t guests = 0, guests_max = 1 + draw_below(5);
    note("book = guestbook_new(%zu)", guests_max);
    struct guestbook *book = guestbook_new(guests_max);
    for (size_t i = 0; draw_more(i, 20); i++) {
        struct slice name = slice_of(letters, draw_from(lengths));
        enum status expected = STATUS_OK;
        if (counts[name.len] == 0 && guests == guests_max) expected = STATUS_BUSY;
        if (name.len == 0) expected = STATUS_INVALID;
        if (name.len > GUESTBOOK_NAME_MAX) expected = STATUS_TOO_LARGE;
        if (expected == STATUS_OK && counts[name.len]++ == 0) guests++;

        uint64_t visits = UNTOUCHED;
        note("guestbook_greet(book, %s, &visits, &error)", quoted(name));
        assert_status(expected, guestbook_greet(book, name, &visits, &error));
        if (expected == STATUS_OK)
            assert_model(1, counts[name.len], visits);
        else
            assert_holds(3, visits == UNTOUCHED, "the call failed, but it changed *visits");
        assert_model(expected == STATUS_OK ? 1 : 3, guests, guestbook_count(book));
    }
    guestbook_free(book);
}
