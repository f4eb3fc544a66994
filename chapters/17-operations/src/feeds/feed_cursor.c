/* feed_cursor.c - a token is "v1x" and, in hexadecimal, the cursor's fields and their checksum. */
#include "feed_cursor.h"

#include "codec.h"

#define PREFIX SLICE_LITERAL("v1x")
enum { TOKEN_BYTES_MAX = 64 * 1024, HEX_BASE = 16 };
static const char digits[] = "0123456789abcdef";

void feed_cursor_format(const struct feed_cursor *cursor, struct buf *out) {
    struct buf bytes = BUF_INIT;
    put_varint(&bytes, cursor->after);
    put_varint(&bytes, cursor->upto);
    put_varint(&bytes, cursor->table_id);
    put_bytes(&bytes, buf_slice(&cursor->key));
    put_varint(&bytes, cursor->resume_after);
    put_u64le(&bytes, checksum64(buf_slice(&bytes), 0));
    buf_append_slice(out, PREFIX);
    for (size_t i = 0; i < bytes.len; i++)
        buf_printf(out, "%02x", bytes.data[i]);
    buf_deinit(&bytes);
}

bool feed_cursor_is_token(struct slice text) { return slice_has_prefix(text, PREFIX); }

static bool decode_hex(struct slice text, struct buf *out) {
    for (size_t i = 0; i + 1 < text.len; i += 2) {
        const char *high = memchr(digits, text.data[i], HEX_BASE);
        const char *low = memchr(digits, text.data[i + 1], HEX_BASE);
        if (high == NULL || low == NULL) return false;
        buf_append_byte(out, (uint8_t)((high - digits) * HEX_BASE + (low - digits)));
    }
    return text.len % 2 == 0;
}

static bool decode_fields(struct slice bytes, struct feed_cursor *cursor) {
    struct reader reader = reader_of(bytes);
    cursor->after = get_varint(&reader);
    cursor->upto = get_varint(&reader);
    cursor->table_id = get_varint(&reader);
    buf_clear(&cursor->key);
    buf_append_slice(&cursor->key, get_bytes(&reader));
    cursor->resume_after = get_varint(&reader);
    uint64_t checksum = get_u64le(&reader);
    return reader_done(&reader) && cursor->after < cursor->upto &&
           checksum == checksum64(slice_of(bytes.data, bytes.len - sizeof(checksum)), 0);
}

bool feed_cursor_parse(struct slice text, struct feed_cursor *cursor) {
    struct buf bytes = BUF_INIT;
    bool valid = feed_cursor_is_token(text) && text.len <= TOKEN_BYTES_MAX &&
                 decode_hex(slice_from(text, PREFIX.len), &bytes) &&
                 decode_fields(buf_slice(&bytes), cursor);
    buf_deinit(&bytes);
    return valid;
}
