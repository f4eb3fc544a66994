/* test_frame.c - frames as bytes (frame.h). What is taken apart here was laid out by hand, so that
 * frame_decode is tested without frame_encode_header. */
#include "frame.h"

#include <stdio.h>

#include "codec.h"
#include "mem.h"
#include "prng.h"
#include "property.h"

static struct frame sample(struct slice payload) {
    return (struct frame){.kind = FRAME_REQUEST,
                          .flags = 2,
                          .method = 0x01020304,
                          .timeout_ms = 1500,
                          .request_id = UINT64_C(0x1122334455667788),
                          .clock = UINT64_C(0xfedcba9876543210),
                          .trace_id = 42,
                          .payload = payload};
}

/* The low bits of the checksum, its own two bytes taken as 0. */
static unsigned check_of(const uint8_t header[FRAME_HEADER_BYTES]) {
    uint8_t copy[FRAME_HEADER_BYTES];
    memcpy(copy, header, sizeof(copy));
    copy[6] = copy[7] = 0;
    return checksum64(slice_of(copy, sizeof(copy)), 0) & 0xffff;
}

/* As the table in frame.h says. */
static void lay_out(const struct frame *frame, size_t payload_len,
                    uint8_t out[FRAME_HEADER_BYTES]) {
    store_u32le(out, (uint32_t)payload_len);
    out[4] = (uint8_t)frame->kind;
    out[5] = frame->flags;
    store_u32le(out + 8, frame->method);
    store_u32le(out + 12, frame->timeout_ms);
    store_u64le(out + 16, frame->request_id);
    store_u64le(out + 24, frame->clock);
    store_u64le(out + 32, frame->trace_id);
    unsigned check = check_of(out);
    out[6] = (uint8_t)(check & 0xff);
    out[7] = (uint8_t)(check >> 8);
}

static void append(struct buf *bytes, const struct frame *frame) {
    lay_out(frame, frame->payload.len, buf_extend(bytes, FRAME_HEADER_BYTES));
    buf_append_slice(bytes, frame->payload);
}

/* frame_decode with a limit of 100 bytes has to say `expected` of `input`. */
static void expect(enum status expected, struct slice input, const char *what) {
    struct frame got;
    size_t size;
    enum status status = frame_decode(input, 100, &got, &size, NULL);
    if (status != expected)
        fail_msg("%s: frame_decode says %s, not %s", what, status_name(status),
                 status_name(expected));
}

TEST("frames.1", 0, header_holds_each_field_in_its_place) {
    uint8_t header[FRAME_HEADER_BYTES];
    struct frame sent = sample(SLICE_EMPTY);
    memset(header, 0xee, sizeof(header));
    frame_encode_header(&sent, 300, header);
    if (load_u32le(header) != 300)
        fail_msg("the length at byte 0 is %u, not 300, which was given as `payload_len`",
                 load_u32le(header));
    if (header[4] != FRAME_REQUEST) fail_msg("the kind is not at byte 4");
    if (header[5] != 2) fail_msg("the flags are not at byte 5");
    if (load_u32le(header + 8) != 0x01020304) fail_msg("the method is not at byte 8");
    if (load_u32le(header + 12) != 1500) fail_msg("the timeout is not at byte 12");
    if (load_u64le(header + 16) != sent.request_id) fail_msg("the request id is not at byte 16");
    if (load_u64le(header + 24) != sent.clock) fail_msg("the clock is not at byte 24");
    if (load_u64le(header + 32) != 42) fail_msg("the trace id is not at byte 32");
}

TEST("frames.1", 3, check_covers_the_finished_header) {
    uint8_t header[FRAME_HEADER_BYTES];
    struct frame sent = sample(SLICE_EMPTY);
    memset(header, 0xee, sizeof(header));
    frame_encode_header(&sent, 300, header);
    unsigned check = check_of(header), found = header[6] | (unsigned)header[7] << 8;
    if (found == (check >> 8 | (check & 0xff) << 8))
        fail_msg("the two bytes of the checksum are swapped: the low byte belongs at offset 6");
    if (found != check)
        fail_msg("the checksum at byte 6 is 0x%04x, but the finished header, with zeros in the "
                 "checksum field, gives 0x%04x",
                 found, check);
}

TEST("frames.2", 0, frame_is_taken_apart_field_by_field) {
    struct buf bytes = BUF_INIT;
    struct frame sent = sample(SLICE_LITERAL("hello")), got;
    append(&bytes, &sent);
    size_t size;
    assert_status(STATUS_OK, frame_decode(buf_slice(&bytes), 100, &got, &size, NULL));
    if (size != 45) fail_msg("a header and \"hello\" are 45 bytes, not %zu", size);
    if (got.kind != sent.kind || got.flags != sent.flags) fail_msg("kind or flags are lost");
    if (got.method != sent.method) fail_msg("the method is lost");
    if (got.timeout_ms != sent.timeout_ms) fail_msg("the timeout is lost");
    if (got.request_id != sent.request_id) fail_msg("the request id is lost");
    if (got.clock != sent.clock) fail_msg("the clock is lost");
    if (got.trace_id != sent.trace_id) fail_msg("the trace id is lost");
    assert_slice_equal(sent.payload, got.payload);
    if (got.payload.data != bytes.data + FRAME_HEADER_BYTES)
        fail_msg("the payload is a copy; it has to be a slice of the input");
    buf_deinit(&bytes);
}

TEST("frames.2", 0, frame_cut_at_any_byte_is_incomplete_and_says_how_much_it_needs) {
    struct buf bytes = BUF_INIT;
    struct frame sent = sample(SLICE_LITERAL("hello")), got;
    append(&bytes, &sent);
    for (size_t cut = 0; cut < bytes.len; cut++) {
        size_t size = 0, needed = cut < FRAME_HEADER_BYTES ? FRAME_HEADER_BYTES : 45;
        enum status status = frame_decode(slice_of(bytes.data, cut), 100, &got, &size, NULL);
        if (status != STATUS_WOULD_BLOCK)
            fail_msg("the input has %zu bytes of a frame of 45, and frame_decode says %s, not "
                     "WOULD_BLOCK",
                     cut, status_name(status));
        if (size != needed)
            fail_msg("the input has %zu bytes of a frame of 45, and frame_decode asks for %zu, "
                     "not %zu",
                     cut, size, needed);
    }
    buf_deinit(&bytes);
}

TEST("frames.2", 0, frames_that_follow_one_another_come_out_one_by_one) {
    struct buf bytes = BUF_INIT;
    for (uint64_t i = 0; i < 10; i++) {
        struct frame sent = sample(slice_of("0123456789", i));
        sent.request_id = i;
        append(&bytes, &sent);
    }
    struct slice rest = buf_slice(&bytes);
    for (uint64_t i = 0; i < 10; i++) {
        struct frame got;
        size_t size;
        assert_status(STATUS_OK, frame_decode(rest, 100, &got, &size, NULL));
        if (got.request_id != i || got.payload.len != i)
            fail_msg("the frame whose request id and payload length are both %llu is decoded with "
                     "id %llu and %zu bytes",
                     (unsigned long long)i, (unsigned long long)got.request_id, got.payload.len);
        rest = slice_from(rest, size);
    }
    if (rest.len > 0) fail_msg("%zu bytes remain after the last frame", rest.len);
    buf_deinit(&bytes);
}

TEST("frames.2", 2, oversize_frame_is_refused_from_its_header_alone) {
    uint8_t header[FRAME_HEADER_BYTES];
    struct frame sent = sample(SLICE_EMPTY), got;
    lay_out(&sent, 101, header);
    size_t size;
    struct error error = {0};
    enum status status = frame_decode(slice_of(header, sizeof(header)), 100, &got, &size, &error);
    if (status == STATUS_WOULD_BLOCK)
        fail_msg("a header announces 101 bytes where 100 are allowed, and frame_decode waits for "
                 "them");
    assert_status(STATUS_TOO_LARGE, status);
    if (!strstr(error.message, "101") || !strstr(error.message, "100"))
        fail_msg("the message must name both numbers, 101 and 100: \"%s\"", error.message);
    lay_out(&sent, 100, header);
    expect(STATUS_WOULD_BLOCK, slice_of(header, sizeof(header)), "100 bytes where 100 are allowed");
}

TEST("frames.2", 3, header_with_any_bit_flipped_is_found) {
    struct buf bytes = BUF_INIT;
    struct frame sent = sample(SLICE_LITERAL("hello"));
    append(&bytes, &sent);
    for (size_t bit = 0; bit < FRAME_HEADER_BYTES * 8; bit++) {
        char what[64];
        (void)snprintf(what, sizeof(what), "a bit of byte %zu has flipped", bit / 8);
        bytes.data[bit / 8] ^= (uint8_t)(1U << bit % 8);
        expect(STATUS_INVALID, buf_slice(&bytes), what);
        bytes.data[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    buf_deinit(&bytes);
}

TEST("frames.2", 3, header_read_one_byte_out_of_step_is_found) {
    struct buf bytes = BUF_INIT;
    struct frame sent = sample(SLICE_LITERAL("hello"));
    append(&bytes, &sent);
    append(&bytes, &sent);
    for (size_t offset = 1; offset < FRAME_HEADER_BYTES; offset++)
        expect(STATUS_INVALID, slice_from(buf_slice(&bytes), offset), "the reader is misaligned");
    buf_deinit(&bytes);
}

TEST("frames.2", 3, unknown_kind_or_flag_is_refused_even_with_a_right_check) {
    uint8_t header[FRAME_HEADER_BYTES];
    struct frame sent = sample(SLICE_EMPTY);
    sent.kind = FRAME_KIND_END;
    lay_out(&sent, 0, header);
    expect(STATUS_INVALID, slice_of(header, sizeof(header)), "the kind is unknown");
    sent.kind = (enum frame_kind)0;
    lay_out(&sent, 0, header);
    expect(STATUS_INVALID, slice_of(header, sizeof(header)), "the kind is 0");
    sent = sample(SLICE_EMPTY);
    sent.flags = FRAME_FLAG_PRIORITY_MASK + 1;
    lay_out(&sent, 0, header);
    expect(STATUS_INVALID, slice_of(header, sizeof(header)), "a flag is unknown");
}

TEST("frames.2", 3, random_bytes_are_no_frame) {
    struct prng prng;
    prng_seed(&prng, 3);
    for (int round = 0; round < 20000; round++) {
        uint64_t bytes[8];
        for (size_t i = 0; i < 8; i++)
            bytes[i] = prng_u64(&prng);
        struct frame got;
        size_t size;
        enum status status = frame_decode(slice_of(bytes, sizeof(bytes)), 100, &got, &size, NULL);
        if (status == STATUS_OK || status == STATUS_WOULD_BLOCK)
            fail_msg("random bytes were not rejected: frame_decode says %s", status_name(status));
    }
}

TEST("frames.2", 0, frame_comes_back_as_it_was_sent) {
    struct buf bytes = BUF_INIT;
    struct frame sent = sample(SLICE_LITERAL("hello")), got;
    frame_append(&bytes, &sent);
    size_t size;
    assert_status(STATUS_OK, frame_decode(buf_slice(&bytes), 100, &got, &size, NULL));
    if (got.request_id != sent.request_id || got.clock != sent.clock)
        fail_msg("request id or clock are not what was sent");
    assert_slice_equal(sent.payload, got.payload);
    buf_deinit(&bytes);
}

TEST("frames.2", 0, input_is_decoded_as_in_the_example_of_the_lesson) {
    static const struct {
        size_t from, len;
        enum status status;
        size_t size_bytes;
    } rows[] = {{0, 10, STATUS_WOULD_BLOCK, 40},
                {0, 40, STATUS_WOULD_BLOCK, 45},
                {0, 60, STATUS_OK, 45},
                {45, 15, STATUS_WOULD_BLOCK, 40},
                {45, 42, STATUS_OK, 42}};
    struct buf bytes = BUF_INIT;
    struct frame frame = sample(SLICE_LITERAL("hello"));
    append(&bytes, &frame);
    frame.payload = SLICE_LITERAL("hi");
    append(&bytes, &frame);
    size_t size_bytes = 0;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_status(rows[i].status, frame_decode(slice_of(bytes.data + rows[i].from, rows[i].len),
                                                   100, &frame, &size_bytes, NULL));
        assert_int_equal(rows[i].size_bytes, size_bytes);
    }
    assert_slice_equal(SLICE_LITERAL("hi"), frame.payload);
    lay_out(&frame, 101, bytes.data);
    assert_status(STATUS_TOO_LARGE,
                  frame_decode(slice_of(bytes.data, 40), 100, &frame, &size_bytes, NULL));
    buf_deinit(&bytes);
}

/* ---- any fields ----------------------------------------------------------------------------- */

static struct frame draw_frame(bool may_be_invalid) {
    struct frame frame = {.kind = (enum frame_kind)draw_u64(FRAME_HANDSHAKE, FRAME_KIND_END - 1)};
    frame.flags = (uint8_t)draw_below(FRAME_FLAG_PRIORITY_MASK + 1);
    if (may_be_invalid && draw_chance(10))
        frame.kind = (enum frame_kind)draw_u64(0, draw_bool() ? 255 : FRAME_KIND_END);
    if (may_be_invalid && draw_chance(10)) frame.flags |= (uint8_t)(1 << draw_below(8));
    frame.method = (uint32_t)draw_u64(0, UINT32_MAX);
    frame.timeout_ms = (uint32_t)draw_u64(0, UINT32_MAX);
    frame.request_id = draw_u64(0, UINT64_MAX);
    frame.clock = draw_u64(0, UINT64_MAX);
    frame.trace_id = draw_u64(0, UINT64_MAX);
    note("frame = {.kind = %d, .flags = %u, .method = %u, .timeout_ms = %u,", frame.kind,
         frame.flags, frame.method, frame.timeout_ms);
    note("         .request_id = %ju, .clock = %ju, .trace_id = %ju}", (uintmax_t)frame.request_id,
         (uintmax_t)frame.clock, (uintmax_t)frame.trace_id);
    return frame;
}

PROPERTY_TEST("frames.1", 0, any_header_has_the_documented_bytes, 1000) {
    struct frame frame = draw_frame(false);
    size_t payload_len = (size_t)draw_u64(0, UINT32_MAX);
    uint8_t expected[FRAME_HEADER_BYTES], header[FRAME_HEADER_BYTES];
    lay_out(&frame, payload_len, expected);
    note("frame_encode_header(&frame, %zu, header)", payload_len);
    frame_encode_header(&frame, payload_len, memset(header, 0xee, sizeof(header)));
    for (size_t i = 8; i < 8 + sizeof(header); i++) { /* the checksum last */
        size_t at = i % sizeof(header);
        assert_holds(0, header[at] == expected[at], "header[%zu] is 0x%02x, expected 0x%02x", at,
                     header[at], expected[at]);
    }
}

PROPERTY_TEST("frames.2", 0, any_input_is_classified_by_its_header_its_length_and_the_limit, 3000) {
    struct frame frame = draw_frame(true), out;
    size_t limit = draw_chance(20) ? SIZE_MAX : (size_t)draw_u64(0, 300);
    size_t payload_len = (size_t)draw_u64(0, draw_chance(20) ? UINT32_MAX : 300);
    size_t len = FRAME_HEADER_BYTES + (size_t)draw_u64(0, 300), size_bytes = 0;
    if (draw_chance(10)) len = (size_t)draw_u64(0, FRAME_HEADER_BYTES - 1);
    uint8_t header[FRAME_HEADER_BYTES], *input = mem_zalloc(len + !len);
    lay_out(&frame, payload_len, header);
    bool corrupt = draw_chance(10);
    if (corrupt) header[6 + draw_bool()] ^= 1;
    memcpy(input, header, len < sizeof(header) ? len : sizeof(header));
    note("its header announces %zu bytes%s", payload_len,
         corrupt ? ", and has a wrong checksum" : "");
    note("frame_decode(%zu bytes, limit = %zu, &out, &size_bytes, NULL)", len, limit);
    enum status status = frame_decode(slice_of(input, len), limit, &out, &size_bytes, NULL);

    bool invalid = corrupt || frame.kind < FRAME_HANDSHAKE || frame.kind >= FRAME_KIND_END ||
                   frame.flags > FRAME_FLAG_PRIORITY_MASK;
    size_t needed = FRAME_HEADER_BYTES + (len < FRAME_HEADER_BYTES ? 0 : payload_len);
    if (len >= FRAME_HEADER_BYTES && (invalid || payload_len > limit)) {
        bool either = invalid && !corrupt && payload_len > limit && status == STATUS_TOO_LARGE;
        harness_blame(invalid ? 3 : 2);
        assert_status(invalid && !either ? STATUS_INVALID : STATUS_TOO_LARGE, status);
    } else {
        assert_status(len < needed ? STATUS_WOULD_BLOCK : STATUS_OK, status);
        assert_model(0, needed, size_bytes);
    }
    if (status == STATUS_OK) {
        assert_model(0, frame.kind, out.kind);
        assert_model(0, frame.flags, out.flags);
        assert_model(0, frame.method, out.method);
        assert_model(0, frame.timeout_ms, out.timeout_ms);
        assert_model(0, frame.request_id, out.request_id);
        assert_model(1, frame.clock, out.clock);
        assert_model(0, frame.trace_id, out.trace_id);
        assert_model(0, payload_len, out.payload.len);
        assert_true(payload_len == 0 || out.payload.data == input + FRAME_HEADER_BYTES);
    }
    mem_free(input);
}
