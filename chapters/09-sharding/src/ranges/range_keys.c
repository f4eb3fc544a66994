/* range_keys.c - see the header. */
#include "range_keys.h"

#include "codec.h"

static void put_local_prefix(struct buf *out, uint64_t range) {
    put_u8(out, STORE_SPACE_LOCAL);
    put_u64be(out, range);
}

void range_local_key(struct buf *out, uint64_t range, const char *name) {
    put_local_prefix(out, range);
    buf_append_string(out, name);
}

/* Where the keys of a space begin that belong to `key` and what follows it. */
static void put_border(struct buf *out, uint8_t space, struct slice key,
                       const struct range_layout *layout) {
    put_u8(out, space);
    if (key.len > 0) layout->encode(out, key);
}

void range_spans_init(struct range_spans *spans, const struct range_descriptor *range,
                      const struct range_layout *layout) {
    size_t ends[2 * (1 + RANGE_SPACES_MAX) + 1] = {0}, count = 0;
    spans->keys = BUF_INIT;
    put_local_prefix(&spans->keys, range->id);
    ends[++count] = spans->keys.len;
    put_local_prefix(&spans->keys, range->id + 1);
    ends[++count] = spans->keys.len;
    for (size_t i = 0; i < RANGE_SPACES_MAX && layout->spaces[i] != 0; i++) {
        uint8_t space = layout->spaces[i];
        put_border(&spans->keys, space, range->start, layout);
        ends[++count] = spans->keys.len;
        put_border(&spans->keys, range->end.len > 0 ? space : space + 1, range->end, layout);
        ends[++count] = spans->keys.len;
    }
    /* The buffer does not move any more. */
    spans->count = count / 2;
    for (size_t i = 0; i < spans->count; i++) {
        const uint8_t *keys = spans->keys.data;
        const size_t *at = &ends[2 * i];
        spans->spans[i].start = slice_of(keys + at[0], at[1] - at[0]);
        spans->spans[i].end = slice_of(keys + at[1], at[2] - at[1]);
    }
}

void range_spans_deinit(struct range_spans *spans) { buf_deinit(&spans->keys); }
