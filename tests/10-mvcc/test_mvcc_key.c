/* test_mvcc_key.c - engine keys: the versions of a key are neighbours, the newest first. */
#include "mvcc.h"

#include "harness.h"
#include "mem.h"

enum { KEYS = 6 };

/* In ascending order. */
static struct slice key_at(size_t i) {
    const struct slice keys[KEYS] = {SLICE_LITERAL("a"),      SLICE_LITERAL("ab"),
                                     SLICE_LITERAL("ab\0"),   SLICE_LITERAL("ab\0\1"),
                                     SLICE_LITERAL("ab\xff"), SLICE_LITERAL("b")};
    return keys[i];
}

static const char *name_at(size_t i) {
    static char names[KEYS][16];
    return slice_print(key_at(i), names[i], sizeof(names[i]));
}

/* An engine key without its last eight bytes. */
static void encode_prefix(struct buf *out, struct slice key) {
    mvcc_encode(out, key, 1);
    if (out->len < sizeof(hlc_timestamp))
        fail_msg("an engine key has only %zu bytes, but the timestamp alone takes 8", out->len);
    out->len -= sizeof(hlc_timestamp);
}

TEST("versions.1", 0, a_prefix_lies_in_the_space_of_the_data) {
    struct buf prefix = BUF_INIT;
    encode_prefix(&prefix, SLICE_LITERAL("anna"));
    if (prefix.len == 0 || prefix.data[0] != STORE_SPACE_DATA)
        fail_msg("the engine key of anna does not begin with its prefix: see mvcc_encode_prefix");
    buf_deinit(&prefix);
}

TEST("versions.1", 0, prefixes_sort_as_their_keys_and_none_begins_with_another) {
    for (size_t i = 1; i < KEYS; i++) {
        struct buf lower = BUF_INIT, higher = BUF_INIT;
        encode_prefix(&lower, key_at(i - 1));
        encode_prefix(&higher, key_at(i));
        if (higher.len >= lower.len && memcmp(higher.data, lower.data, lower.len) == 0)
            fail_msg("the prefix of %s begins with that of %s: with timestamps appended, their "
                     "versions would be mixed up",
                     name_at(i), name_at(i - 1));
        if (slice_compare(buf_slice(&lower), buf_slice(&higher)) > 0)
            fail_msg("the prefix of %s sorts before that of %s", name_at(i), name_at(i - 1));
        buf_deinit(&lower);
        buf_deinit(&higher);
    }
}

TEST("versions.1", 0, keys_order_by_user_key_then_newest_first) {
    static const hlc_timestamp moments[] = {HLC_MAX, 256, 255, 1};
    struct buf previous = BUF_INIT, next = BUF_INIT;
    for (size_t i = 0; i < KEYS; i++) {
        for (size_t m = 0; m < ARRAY_LEN(moments); m++) {
            buf_clear(&next);
            mvcc_encode(&next, key_at(i), moments[m]);
            if (slice_compare(buf_slice(&previous), buf_slice(&next)) >= 0)
                fail_msg(
                    "the version of %s at %llu does not sort after %s", name_at(i),
                    (unsigned long long)moments[m],
                    m > 0
                        ? "a newer one: the timestamp's bytes must descend, most significant first"
                        : "those of a lower key");
            buf_swap(&previous, &next);
        }
    }
    buf_deinit(&previous);
    buf_deinit(&next);
}

TEST("versions.1", 0, an_engine_key_comes_apart_into_key_and_timestamp) {
    for (size_t i = 0; i < KEYS; i++) {
        struct buf encoded = BUF_INIT, decoded = BUF_INIT;
        hlc_timestamp timestamp;
        mvcc_encode(&encoded, key_at(i), 42);
        if (!mvcc_decode(buf_slice(&encoded), &decoded, &timestamp) || timestamp != 42)
            fail_msg("the engine key of %s at 42 cannot be decoded: after the prefix, it needs "
                     "eight bytes that are all zero for the largest timestamp",
                     name_at(i));
        assert_slice_equal(key_at(i), buf_slice(&decoded));
        encoded.len--;
        assert_false(mvcc_decode(buf_slice(&encoded), &decoded, &timestamp));
        buf_deinit(&encoded);
        buf_deinit(&decoded);
    }
}
