/* test_json_scan.c - scanning JSON finds what the parser finds. */
#include <stdio.h>
#include <stdlib.h>

#include "fuzz_text.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "sql_json_internal.h"

static void put_string(struct prng *prng, struct buf *out) {
    static const char *const pieces[] = {"a",  "\\u0061", "\\\"", "\\\\", "]}",
                                         "{[", ",",       ": ",   "é"};
    buf_append_byte(out, '"');
    for (uint64_t n = prng_below(prng, prng_below(prng, 8) ? 3 : 200); n > 0; n--)
        buf_append_string(out, pieces[prng_below(prng, ARRAY_LEN(pieces))]);
    buf_append_byte(out, '"');
}

static void put_value(struct prng *prng, unsigned depth, struct buf *out) {
    static const char *const words[] = {"null", "true", "false", "0", "-1.50e3"};
    enum { WORD, STRING, ARRAY, OBJECT };
    uint64_t kind = prng_below(prng, depth > 0 ? OBJECT + 1 : ARRAY);
    buf_append(out, " \n", prng_below(prng, 3));
    if (kind == WORD) buf_append_string(out, words[prng_below(prng, ARRAY_LEN(words))]);
    if (kind == STRING) put_string(prng, out);
    if (kind >= ARRAY) {
        buf_append_string(out, kind == OBJECT ? "{ " : "[");
        for (uint64_t n = prng_below(prng, 6); n > 0; n--) {
            if (kind == OBJECT) put_string(prng, out);
            if (kind == OBJECT) buf_append_string(out, " :");
            put_value(prng, depth - 1, out);
            if (n > 1) buf_append_byte(out, ',');
        }
        buf_append_string(out, kind == OBJECT ? "}" : "]");
    }
    buf_append(out, "\t\r", prng_below(prng, 3));
}

TEST("1", 0, scans_agree_with_the_parser_and_survive_damaged_text) {
    const char *chosen = getenv("CAIRN_SEED");
    unsigned long long seed = chosen ? strtoull(chosen, NULL, 10) : 1;
    struct prng prng;
    printf("CAIRN_SEED=%llu\n", seed);
    prng_seed(&prng, seed);
    for (int round = 0; round < 3000; round++) {
        struct buf text = BUF_INIT;
        put_value(&prng, 4, &text);
        assert_true(fuzz_json_scan(buf_slice(&text)));
        size_t at = prng_below(&prng, text.len);
        text.data[at] = (uint8_t)"\\\"{}[],:u"[prng_below(&prng, 9)];
        (void)fuzz_json_scan(buf_slice(&text));
        (void)fuzz_json_scan(slice_of(text.data, at + 1));
        buf_deinit(&text);
    }
}

static enum status cancel(void *arg) {
    (void)arg;
    return STATUS_CANCELLED;
}

TEST("1", 0, a_scan_can_be_cancelled_within_a_long_string) {
    struct pace pace = {.ask = cancel};
    struct buf text = BUF_INIT;
    buf_printf(&text, "[\"%*s\", 1]", (int)(2 * PACE_STEPS), "");
    assert_int_equal(2, json_scan_count(NULL, buf_slice(&text)));
    assert_int_equal(0, json_scan_count(&pace, buf_slice(&text)));
    assert_true(pace_stopped(&pace));
    buf_deinit(&text);
}
