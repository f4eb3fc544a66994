/* test_gin_diff.c - which entries a change of a row writes. */
#include <stdio.h>

#include "gin_diff.h"
#include "harness.h"
#include "mem.h"

/* Each letter is a key. The array has exactly that size, so reading beyond it is caught. */
static struct gin_keys keys_of(const char *letters) {
    struct gin_keys keys = {.count = (uint32_t)strlen(letters)};
    if (keys.count > 0) keys.items = mem_alloc(keys.count * sizeof(*keys.items));
    for (uint32_t i = 0; i < keys.count; i++)
        keys.items[i] = slice_of(&letters[i], 1);
    return keys;
}

static void append_letters(char *text, char sign, struct gin_keys keys) {
    size_t len = strlen(text);
    text[len++] = sign;
    for (uint32_t i = 0; i < keys.count; i++)
        text[len++] = (char)keys.items[i].data[0];
    text[len] = '\0';
}

/* "-REMOVED+ADDED" */
static const char *diff(const char *before, const char *after) {
    static char text[128];
    struct slice removed_room[32], added_room[32];
    struct gin_keys old_keys = keys_of(before), new_keys = keys_of(after);
    struct gin_keys removed = {.items = removed_room}, added = {.items = added_room};
    gin_diff(old_keys, new_keys, &removed, &added);
    text[0] = '\0';
    append_letters(text, '-', removed);
    append_letters(text, '+', added);
    mem_free(old_keys.items);
    mem_free(new_keys.items);
    return text;
}

TEST("inverted-index.1", 1, an_insert_puts_every_key) {
    assert_string_equal("-+abc", diff("", "abc"));
}

TEST("inverted-index.1", 1, a_delete_removes_every_key) {
    assert_string_equal("-abc+", diff("abc", ""));
}

TEST("inverted-index.1", 1, an_update_leaves_shared_keys_alone) {
    assert_string_equal("-c+d", diff("abce", "abde"));
    assert_string_equal("-+", diff("abc", "abc"));
}

TEST("inverted-index.1", 1, keys_after_the_end_of_the_other_list_count_too) {
    assert_string_equal("-xyz+a", diff("bxyz", "ab"));
    assert_string_equal("-a+xyz", diff("ab", "bxyz"));
}

TEST("inverted-index.1", 1, a_key_differs_from_one_that_begins_with_it) {
    struct slice before = SLICE_LITERAL("cat"), after = SLICE_LITERAL("cats"), room[2];
    struct gin_keys removed = {.items = &room[0]}, added = {.items = &room[1]};
    gin_diff((struct gin_keys){&before, 1}, (struct gin_keys){&after, 1}, &removed, &added);
    assert_int_equal(1, removed.count);
    assert_int_equal(1, added.count);
}
