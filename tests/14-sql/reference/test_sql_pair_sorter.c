/* test_sql_pair_sorter.c - abbreviated keys never change the order of pairs. */
#include "harness.h"
#include "prng.h"
#include "sql_pair_sorter.h"

enum { SEEDS = 200, PAIRS = 200, KEY_BYTES_MAX = 140 };

/* Keys with common prefixes of any length, and with zeros where a shorter key has ended. */
static struct slice random_key(struct prng *prng, uint8_t key[KEY_BYTES_MAX]) {
    static const uint8_t bytes[] = {0, 0, 1, 0x7f, 0x80, 0xff};
    size_t len = (size_t)prng_below(prng, KEY_BYTES_MAX + 1);
    size_t common = len - (size_t)prng_below(prng, (len < 12 ? len : 12) + 1);
    for (size_t i = 0; i < len; i++)
        key[i] = bytes[i < common ? i % sizeof bytes : prng_below(prng, sizeof bytes)];
    return slice_of(key, len);
}

static enum status go_on(void *arg) {
    (void)arg;
    return STATUS_OK;
}

static void sort_random_keys(uint64_t seed) {
    struct prng prng;
    struct pace pace = {.ask = go_on};
    struct budget memory;
    struct sql_error error = {0};
    prng_seed(&prng, seed);
    budget_init(&memory, "test", 0, NULL);
    memory.pace = &pace;
    struct sql_pair_sorter *sorter = sql_pair_sorter_new(&memory, NULL, 0);
    for (int i = 0; i < PAIRS; i++) {
        uint8_t bytes[KEY_BYTES_MAX];
        struct slice key = random_key(&prng, bytes);
        assert_status(STATUS_OK, sql_pair_sorter_add(sorter, (struct sql_pair){key, key}, &error));
    }
    struct buf previous = BUF_INIT;
    const struct sql_pair *pair;
    for (int i = 0; i < PAIRS; i++) {
        assert_status(STATUS_OK, sql_pair_sorter_next(sorter, &pair, &error));
        assert_non_null(pair);
        assert_true(slice_equal(pair->key, pair->value));
        assert_true(slice_compare(buf_slice(&previous), pair->key) <= 0);
        buf_clear(&previous);
        buf_append_slice(&previous, pair->key);
    }
    assert_status(STATUS_OK, sql_pair_sorter_next(sorter, &pair, &error));
    assert_null(pair);
    buf_deinit(&previous);
    sql_pair_sorter_free(sorter);
    budget_deinit(&memory);
}

TEST("6", 0, pairs_come_out_in_key_order_whichever_key_is_the_pivot) {
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        sort_random_keys(seed);
}
