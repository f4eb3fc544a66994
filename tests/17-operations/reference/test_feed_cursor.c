/* test_feed_cursor.c - seeded tokens, intact and damaged. */
#include "feed_cursor.h"
#include "fuzz_feed_cursor.h"
#include "harness.h"
#include "prng.h"

TEST("1", 0, a_token_round_trips_and_any_damage_is_refused) {
    struct prng prng;
    prng_seed(&prng, 1);
    for (int round = 0; round < 2000; round++) {
        struct feed_cursor cursor = {.upto = prng_u64(&prng) | 1, .table_id = (uint64_t)round};
        struct buf token = BUF_INIT;
        cursor.after = prng_below(&prng, cursor.upto);
        cursor.resume_after = prng_below(&prng, cursor.upto);
        for (int i = 0; i < round % 40; i++)
            buf_append_byte(&cursor.key, (uint8_t)prng_u64(&prng));
        feed_cursor_format(&cursor, &token);
        assert_true(fuzz_feed_cursor(buf_slice(&token)));
        size_t at = prng_below(&prng, token.len);
        assert_false(fuzz_feed_cursor(slice_of(token.data, at)));
        token.data[at] ^= (uint8_t)(1U << prng_below(&prng, 8));
        assert_false(fuzz_feed_cursor(buf_slice(&token)));
        buf_deinit(&token);
        buf_deinit(&cursor.key);
    }
}
