/* test_write_batch.c - a batch is its encoding, and what comes from outside is checked. */
#include "write_batch.h"

#include <stdio.h>
#include <stdlib.h>

#include "codec.h"
#include "mem.h"
#include "property.h"

static struct slice text(const char *string) { return slice_of_string(string); }

static void fill(struct write_batch *batch) {
    write_batch_init(batch);
    write_batch_put(batch, text("key"), text("value"));
    write_batch_put(batch, SLICE_EMPTY, SLICE_EMPTY);
    write_batch_delete(batch, text("gone"));
    write_batch_delete_range(batch, text("a"), text("b"));
}

/* Takes the next operation off `rest` and compares it: "put key = value", "delete key", "delete a
 * to b", or "the end". */
static void expect_next(struct slice *rest, const char *expected) {
    char found[64] = "the end";
    struct write_op op;
    if (write_batch_next(rest, &op)) {
        const char *verb = op.kind == WRITE_PUT ? "put" : "delete";
        const char *between = op.kind == WRITE_PUT            ? " = "
                              : op.kind == WRITE_DELETE_RANGE ? " to "
                                                              : "";
        snprintf(found, sizeof(found), "%s %.*s%s%.*s", verb, (int)op.key.len,
                 (const char *)op.key.data, between, (int)op.value.len,
                 (const char *)op.value.data);
    }
    if (strcmp(expected, found) != 0)
        fail_msg("the next operation of the batch reads \"%s\", not \"%s\"", found, expected);
}

TEST("interface", 1, operations_come_back_in_the_order_in_which_they_were_added) {
    struct write_batch batch;
    fill(&batch);
    struct slice rest = write_batch_encoded(&batch);
    expect_next(&rest, "put key = value");
    expect_next(&rest, "put  = ");
    expect_next(&rest, "delete gone");
    expect_next(&rest, "delete a to b");
    expect_next(&rest, "the end");
    write_batch_deinit(&batch);
}

TEST("interface", 0, range_that_ends_at_its_start_is_not_recorded) {
    struct write_batch batch;
    write_batch_init(&batch);
    write_batch_delete_range(&batch, text("b"), text("b"));
    write_batch_delete_range(&batch, text("c"), text("b"));
    assert_int_equal(0, batch.count);
    write_batch_delete_range(&batch, text("b"), text("c"));
    struct slice rest = write_batch_encoded(&batch);
    expect_next(&rest, "delete b to c");
    expect_next(&rest, "the end");
    write_batch_deinit(&batch);
}

TEST("interface", 1, encoded_batch_from_outside_is_taken_whole) {
    struct write_batch batch, copy;
    fill(&batch);
    write_batch_init(&copy);
    assert_status(STATUS_OK, write_batch_append_encoded(&copy, write_batch_encoded(&batch), NULL));
    write_batch_append(&copy, &batch);
    assert_int_equal(8, copy.count);
    size_t count;
    assert_status(STATUS_OK, write_batch_validate(write_batch_encoded(&copy), &count, NULL));
    assert_int_equal(8, count);
    write_batch_deinit(&batch);
    write_batch_deinit(&copy);
}

TEST("interface", 1, batch_cut_at_any_byte_is_refused_or_ends_between_operations) {
    struct write_batch batch, copy;
    fill(&batch);
    write_batch_init(&copy);
    struct slice encoded = write_batch_encoded(&batch);
    size_t accepted = 0;
    for (size_t len = 0; len < encoded.len; len++) {
        size_t count;
        uint8_t *cut = mem_dup(encoded.data, len); /* its own memory: a sanitizer sees overruns */
        enum status status = write_batch_validate(slice_of(cut, len), &count, NULL);
        if (status == STATUS_OK) accepted++;
        mem_free(cut);
    }
    if (accepted != 4) /* before each of the four */
        fail_msg("a batch of four operations was truncated at every byte; %zu prefixes were "
                 "accepted, not just the 4 that end between operations",
                 accepted);
    assert_status(STATUS_INVALID,
                  write_batch_append_encoded(&copy, slice_of(encoded.data, 3), NULL));
    assert_int_equal(0, copy.count);
    assert_int_equal(0, write_batch_encoded(&copy).len);
    write_batch_deinit(&batch);
    write_batch_deinit(&copy);
}

TEST("interface", 1, range_without_keys_and_oversized_keys_from_outside_are_refused) {
    struct write_batch batch;
    write_batch_init(&batch);
    static const uint8_t backwards[] = {WRITE_DELETE_RANGE, 1, 'b', 1, 'a'};
    assert_status(STATUS_INVALID,
                  write_batch_append_encoded(&batch, slice_of(backwards, sizeof(backwards)), NULL));
    struct buf big = BUF_INIT;
    buf_append_byte(&big, WRITE_DELETE);
    buf_append(&big, "\x81\x80\x04", 3); /* 65537 */
    buf_append_zeros(&big, WRITE_KEY_MAX + 1);
    assert_status(STATUS_TOO_LARGE, write_batch_append_encoded(&batch, buf_slice(&big), NULL));
    buf_deinit(&big);
    write_batch_deinit(&batch);
}

/* The operation is followed by another, is cut short, or has an unknown kind. */
PROPERTY_TEST("interface", 1, any_operation_is_decoded_if_it_is_complete_and_of_a_known_kind,
              2000) {
    static const uint8_t kinds[] = {WRITE_PUT, WRITE_DELETE, WRITE_DELETE_RANGE};
    uint8_t kind = draw_chance(25) ? (uint8_t)draw_u64(0, 255) : draw_from(kinds);
    struct slice key = draw_slice(draw_chance(3) ? 200 : 3, "ab");
    struct slice value = kind == WRITE_DELETE_RANGE ? text("c")
                         : kind == WRITE_DELETE     ? SLICE_EMPTY
                                                    : draw_slice(3, NULL);
    struct buf bytes = BUF_INIT;
    buf_append_byte(&bytes, kind);
    put_bytes(&bytes, key);
    if (kind != WRITE_DELETE) put_bytes(&bytes, value);
    size_t missing = draw_bool() ? draw_below(bytes.len) : 0, count = 0;
    bytes.len -= missing;
    size_t following = missing == 0 && draw_bool() ? 3 : 0;
    buf_append(&bytes, (uint8_t[]){WRITE_DELETE, 1, 'z'}, following);
    struct slice encoded = buf_slice(&bytes);
    note("a batch of %s: kind %u, key %s, value %s; %zu bytes are missing, %zu follow",
         quoted(encoded), kind, quoted(key), quoted(value), missing, following);
    bool valid = missing == 0 && memchr(kinds, kind, sizeof(kinds));
    assert_status(valid ? STATUS_OK : STATUS_INVALID, write_batch_validate(encoded, &count, NULL));
    if (valid) {
        struct write_op op = {.value = text("the value of an earlier operation")};
        assert_true(write_batch_next(&encoded, &op));
        assert_model(1, kind, op.kind);
        assert_slice_equal(key, op.key);
        assert_slice_equal(value, op.value);
        assert_model(1, following, encoded.len);
    }
    buf_deinit(&bytes);
}
