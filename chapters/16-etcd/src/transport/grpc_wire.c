/* grpc_wire.c - encodes and decodes gRPC's own formats. Knows nothing of HTTP/2. */
#include "grpc_wire.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "codec.h"
#include "env.h"
#include "mem.h"

void grpc_frame_write(struct buf *out, struct slice message) {
    assert(message.len <= UINT32_MAX);
    put_u8(out, 0);
    put_u32be(out, (uint32_t)message.len);
    buf_append_slice(out, message);
}

enum status grpc_frame_read(struct slice input, size_t max_bytes, struct slice *message) {
    if (input.len < GRPC_PREFIX_BYTES) return STATUS_WOULD_BLOCK;
    uint8_t compressed = input.data[0];
    size_t len = load_u32be(input.data + 1);
    if (compressed != 0) return compressed == 1 ? STATUS_UNSUPPORTED : STATUS_INVALID;
    if (len > max_bytes) return STATUS_TOO_LARGE;
    if (len > input.len - GRPC_PREFIX_BYTES) return STATUS_WOULD_BLOCK;
    *message = slice_of(input.data + GRPC_PREFIX_BYTES, len);
    return STATUS_OK;
}

/* From the smallest to the largest. */
static const struct timeout_unit {
    uint8_t letter;
    uint64_t ns;
} timeout_units[] = {{'n', 1},        {'u', NS_PER_US},     {'m', NS_PER_MS},
                     {'S', NS_PER_S}, {'M', 60 * NS_PER_S}, {'H', 3600 * NS_PER_S}};

bool grpc_timeout_parse(struct slice text, uint64_t *timeout_ns) {
    if (text.len < 2 || text.len > GRPC_TIMEOUT_DIGITS + 1) return false;
    uint64_t count = 0;
    for (size_t i = 0; i + 1 < text.len; i++) {
        if (!isdigit(text.data[i])) return false;
        count = count * 10 + (uint64_t)(text.data[i] - '0');
    }
    for (size_t i = 0; i < ARRAY_LEN(timeout_units); i++) {
        const struct timeout_unit *unit = &timeout_units[i];
        if (unit->letter != text.data[text.len - 1]) continue;
        *timeout_ns = count > UINT64_MAX / unit->ns ? UINT64_MAX : count * unit->ns;
        return true;
    }
    return false;
}

void grpc_timeout_format(uint64_t timeout_ns, char out[GRPC_TIMEOUT_TEXT_MAX]) {
    for (size_t i = 0; i < ARRAY_LEN(timeout_units); i++) {
        const struct timeout_unit *unit = &timeout_units[i];
        uint64_t count = timeout_ns / unit->ns + (timeout_ns % unit->ns != 0);
        int len = snprintf(out, GRPC_TIMEOUT_TEXT_MAX, "%" PRIu64 "%c", count, unit->letter);
        if (len <= GRPC_TIMEOUT_DIGITS + 1) return;
    }
}

void percent_encode(struct buf *out, struct slice text) {
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.data[i];
        /* HTTP/2 forbids a header value that begins or ends with a space. */
        bool is_outer_space = byte == ' ' && (i == 0 || i + 1 == text.len);
        if (byte < ' ' || byte > '~' || byte == '%' || is_outer_space)
            buf_printf(out, "%%%02X", byte);
        else
            buf_append_byte(out, byte);
    }
}

bool percent_decode(struct buf *out, struct slice text) {
    bool valid = true;
    for (size_t i = 0; i < text.len; i++) {
        const uint8_t *at = text.data + i;
        if (at[0] == '%' && i + 2 < text.len && isxdigit(at[1]) && isxdigit(at[2])) {
            char digits[] = {(char)at[1], (char)at[2], '\0'};
            buf_append_byte(out, (uint8_t)strtoul(digits, NULL, 16));
            i += 2;
        } else {
            valid = valid && at[0] != '%';
            buf_append_byte(out, at[0]);
        }
    }
    return valid;
}
