/* Seeded properties of the parsers of dates, intervals, addresses and client encodings. */
#include "harness.h"

#include "date_cases.h"
#include "fuzz_text.h"
#include "mem.h"
#include "prng.h"
#include "sql_datetime.h"
#include "sql_inet.h"

enum { ROUNDS = 20000 };

static struct sql_datum parse(const struct sql_clock *clock, enum sql_type type, struct buf *text) {
    struct sql_datum value;
    struct sql_error error = {0};
    struct arena arena = {0};
    if (sql_datum_parse(&arena, clock, (struct sql_typed){type, -1}, buf_slice(text), &value,
                        &error) != STATUS_OK)
        fail_msg("%s", error.message);
    arena_deinit(&arena);
    buf_deinit(text);
    return value;
}

/* Of any magnitude. */
static int64_t random_integer(struct prng *prng) {
    int64_t value = (int64_t)prng_u64(prng);
    return value >> prng_below(prng, 64);
}

TEST("5", 0, an_interval_is_read_as_it_was_printed_in_any_style) {
    struct prng prng;
    prng_seed(&prng, 1);
    for (int i = 0; i < ROUNDS; i++) {
        struct sql_clock clock = {.interval_style = (enum sql_interval_style)(i % 4)};
        struct sql_datum value = {.type = SQL_INTERVAL};
        struct buf text = BUF_INIT;
        value.interval.us = random_integer(&prng);
        value.interval.days = (int32_t)random_integer(&prng);
        value.interval.months = (int32_t)random_integer(&prng);
        sql_datum_print(&value, &clock, &text);
        struct sql_datum read = parse(&clock, SQL_INTERVAL, &text);
        assert_memory_equal(&value.interval, &read.interval, sizeof read.interval);
    }
}

TEST("5", 0, a_date_is_read_in_the_order_of_datestyle) {
    struct prng prng;
    prng_seed(&prng, 2);
    for (int i = 0; i < ROUNDS; i++) {
        struct sql_clock clock = {.date_order = (enum sql_date_order)(i % 3)};
        int64_t day = (int64_t)prng_below(&prng, 600000) - 300000;
        struct civil_time date = calendar_civil(day);
        int y = (int)date.year, m = date.month, d = date.day;
        const int orders[][3] = {
            [SQL_DATE_MDY] = {m, d, y}, [SQL_DATE_DMY] = {d, m, y}, [SQL_DATE_YMD] = {y, m, d}};
        const int *fields = orders[clock.date_order];
        char separator = "-/."[prng_below(&prng, 3)];
        struct buf text = BUF_INIT;
        buf_printf(&text, "%d%c%d%c%d", fields[0], separator, fields[1], separator, fields[2]);
        assert_int_equal(day, parse(&clock, SQL_DATE, &text).integer);
    }
}

TEST("5", 0, mutated_dates_and_intervals_are_refused_or_survive_printing) {
    static const char alphabet[] = "0123456789-+:./ PTYMWDHS";
    struct prng prng;
    int accepted = 0;
    prng_seed(&prng, 3);
    for (int i = 0; i < ROUNDS; i++) {
        struct buf text = BUF_INIT;
        for (const char *at = date_cases[prng_below(&prng, ARRAY_LEN(date_cases))].text; *at;
             at++) {
            while (prng_below(&prng, 16) == 0)
                buf_append(&text, &alphabet[prng_below(&prng, sizeof alphabet)], 1);
            if (prng_below(&prng, 16) > 0) buf_append(&text, at, 1);
        }
        accepted += fuzz_datetime((uint8_t)i, buf_slice(&text));
        buf_deinit(&text);
    }
    assert_in_range(accepted, ROUNDS / 20, ROUNDS - ROUNDS / 20);
}

/* Of few different bytes, so that addresses share prefixes and have runs of zeros. */
static struct sql_inet random_inet(struct prng *prng) {
    static const uint8_t bytes[] = {0, 0, 0, 0, 1, 128, 255};
    struct sql_inet inet = {.size_bytes = prng_below(prng, 2) ? SQL_IPV4_BYTES : SQL_IPV6_BYTES};
    for (size_t i = 0; i < inet.size_bytes; i++)
        inet.address[i] = bytes[prng_below(prng, sizeof bytes)];
    inet.mask_bits = (uint8_t)prng_below(prng, sql_inet_address_bits(inet) + 1U);
    return inet;
}

static int compare_bits(struct sql_inet a, struct sql_inet b, unsigned count) {
    int order = 0;
    for (unsigned i = 0; i < count && order == 0; i++)
        order = (a.address[i / 8] >> (7 - i % 8) & 1) - (b.address[i / 8] >> (7 - i % 8) & 1);
    return order;
}

TEST("5", 0, addresses_sort_by_family_then_common_prefix_then_netmask_then_host) {
    struct prng prng;
    prng_seed(&prng, 5);
    for (int i = 0; i < ROUNDS; i++) {
        struct arena arena = {0};
        struct sql_inet a = random_inet(&prng), b = random_inet(&prng);
        int expected = a.size_bytes - b.size_bytes;
        unsigned common = a.mask_bits < b.mask_bits ? a.mask_bits : b.mask_bits;
        if (expected == 0) expected = compare_bits(a, b, common);
        if (expected == 0) expected = a.mask_bits - b.mask_bits;
        if (expected == 0) expected = compare_bits(a, b, sql_inet_address_bits(a));
        int order = slice_compare(sql_inet_encode(&arena, a), sql_inet_encode(&arena, b));
        assert_int_equal((expected > 0) - (expected < 0), (order > 0) - (order < 0));
        arena_deinit(&arena);
    }
}

TEST("5", 0, addresses_are_read_as_printed_and_mutated_ones_are_refused_or_survive_printing) {
    static const char alphabet[] = "0123456789af:./ ";
    struct prng prng;
    int accepted = 0;
    prng_seed(&prng, 6);
    for (int i = 0; i < ROUNDS; i++) {
        struct arena arena = {0};
        struct buf text = BUF_INIT;
        struct sql_datum read;
        struct sql_error error = {0};
        struct sql_inet inet = random_inet(&prng);
        sql_inet_print(inet, true, &text);
        assert_int_equal(STATUS_OK, sql_datum_parse(&arena, NULL, SQL_TYPED(SQL_INET),
                                                    buf_slice(&text), &read, &error));
        assert_true(slice_equal(sql_inet_encode(&arena, inet), read.text));
        text.data[prng_below(&prng, text.len)] =
            (uint8_t)alphabet[prng_below(&prng, sizeof alphabet)];
        text.len -= prng_below(&prng, 4);
        accepted += fuzz_network((uint8_t)(i % 2), buf_slice(&text));
        buf_deinit(&text);
        arena_deinit(&arena);
    }
    assert_in_range(accepted, ROUNDS / 20, ROUNDS - ROUNDS / 20);
}

TEST("5", 0, random_bytes_decode_alike_whole_and_in_pieces) {
    struct prng prng;
    int accepted = 0;
    prng_seed(&prng, 4);
    for (int i = 0; i < ROUNDS; i++) {
        uint64_t bytes = prng_u64(&prng);
        accepted +=
            fuzz_encoding((uint8_t)i, slice_of(&bytes, 1 + prng_below(&prng, sizeof bytes)));
    }
    assert_in_range(accepted, ROUNDS / 20, ROUNDS - ROUNDS / 20);
}
