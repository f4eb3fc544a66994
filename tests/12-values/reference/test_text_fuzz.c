/* Seeded properties of the parsers of dates, intervals and client encodings. */
#include "harness.h"

#include "date_cases.h"
#include "fuzz_text.h"
#include "mem.h"
#include "prng.h"
#include "sql_datetime.h"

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

TEST("5", 0, an_interval_is_read_as_it_was_printed_in_either_style) {
    struct prng prng;
    prng_seed(&prng, 1);
    for (int i = 0; i < ROUNDS; i++) {
        struct sql_clock clock = {.iso_intervals = i % 2};
        struct sql_datum value = {.type = SQL_INTERVAL};
        struct buf text = BUF_INIT;
        value.interval.us = random_integer(&prng);
        value.interval.days = (int32_t)random_integer(&prng);
        value.interval.months = (int32_t)random_integer(&prng);
        sql_datum_print(&value, &clock, &text);
        struct sql_datum read = parse(NULL, SQL_INTERVAL, &text);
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
