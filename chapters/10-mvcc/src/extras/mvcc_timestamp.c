/* mvcc_timestamp.c - converts between timestamps and decimal numbers. */
#include "mvcc_timestamp.h"

#include <inttypes.h>
#include <stdio.h>

enum { WALL_DIGITS = 19, LOGICAL_DIGITS = 10, LOGICAL_MAX = 0xFFFF };

struct mvcc_timestamp_text mvcc_timestamp_format(hlc_timestamp timestamp) {
    struct mvcc_timestamp_text out;
    uint64_t logical = timestamp & LOGICAL_MAX;
    uint64_t wall_ns = hlc_to_wall_ns(timestamp);
    /* Round up, because parsing rounds down. */
    if (hlc_from_wall(wall_ns) < timestamp - logical) wall_ns++;
    (void)snprintf(out.text, sizeof(out.text), "%" PRIu64 ".%010" PRIu64, wall_ns, logical);
    return out;
}

/* Consumes at most `limit` digits and returns their count. */
static size_t take_digits(struct slice *text, size_t limit, uint64_t *value) {
    size_t count = 0;
    for (; count < limit && text->len > 0 && *text->data >= '0' && *text->data <= '9'; count++) {
        *value = *value * 10 + (uint64_t)(*text->data - '0');
        *text = slice_from(*text, 1);
    }
    return count;
}

bool mvcc_timestamp_parse(struct slice text, hlc_timestamp *out) {
    uint64_t wall_ns = 0, logical = 0;
    if (take_digits(&text, WALL_DIGITS, &wall_ns) == 0) return false;
    if (text.len > 0 && *text.data == '.') {
        text = slice_from(text, 1);
        for (size_t i = take_digits(&text, LOGICAL_DIGITS, &logical); i < LOGICAL_DIGITS; i++)
            logical *= 10;
    }
    if (text.len > 0 || logical > LOGICAL_MAX || wall_ns > hlc_to_wall_ns(HLC_MAX) + 1)
        return false;
    *out = hlc_from_wall(wall_ns) + logical;
    return true;
}
