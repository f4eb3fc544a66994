/* test_grpc_wire.c - gRPC's message framing and timeouts. */
#include <inttypes.h>

#include "env.h"
#include "grpc_wire.h"
#include "harness.h"
#include "mem.h"

TEST("grpc.1", 0, a_message_is_written_behind_a_flag_and_a_big_endian_length) {
    static const uint8_t large[0x010203];
    struct buf out = BUF_INIT;
    grpc_frame_write(&out, SLICE_LITERAL("stone"));
    grpc_frame_write(&out, SLICE_EMPTY);
    assert_slice_equal(SLICE_LITERAL("\0\0\0\0\5stone\0\0\0\0\0"), buf_slice(&out));
    buf_clear(&out);
    grpc_frame_write(&out, slice_of(large, sizeof(large)));
    assert_slice_equal(SLICE_LITERAL("\0\0\1\2\3"), slice_of(out.data, GRPC_PREFIX_BYTES));
    buf_deinit(&out);
}

TEST("grpc.2", 1, a_message_is_read_only_when_it_is_complete) {
    struct slice input = SLICE_LITERAL("\0\0\0\0\5stone\0\0\0\0\0"), message;
    for (size_t len = 0; len < 10; len++)
        if (grpc_frame_read(slice_of(input.data, len), 5, &message) != STATUS_WOULD_BLOCK)
            fail_msg("with %zu of a frame's 10 bytes, the reader must wait for more", len);
    if (grpc_frame_read(input, 5, &message) != STATUS_OK)
        fail_msg("a complete message of 5 bytes was not read, with a limit of 5 bytes");
    assert_slice_equal(SLICE_LITERAL("stone"), message);
    if (grpc_frame_read(slice_from(input, 10), 5, &message) != STATUS_OK)
        fail_msg("an empty message was not read, although its prefix is complete");
    assert_slice_equal(SLICE_EMPTY, message);
}

static void expect_refusal(const char *prefix, const char *what, enum status expected) {
    struct slice message;
    enum status status = grpc_frame_read(slice_of(prefix, GRPC_PREFIX_BYTES), 5, &message);
    if (status != expected)
        fail_msg("with a limit of 5 bytes, a prefix that %s gets %s instead of %s", what,
                 status_name(status), status_name(expected));
}

TEST("grpc.2", 2, a_message_is_refused_by_its_prefix_alone) {
    expect_refusal("\0\0\0\0\6", "announces 6 bytes", STATUS_TOO_LARGE);
    expect_refusal("\0\xff\xff\xff\xff", "announces 4 GiB", STATUS_TOO_LARGE);
    expect_refusal("\1\0\0\0\1", "announces a compressed message", STATUS_UNSUPPORTED);
    expect_refusal("\2\0\0\0\1", "has the flag 2", STATUS_INVALID);
}

RANDOM_TEST("grpc.2", 1, messages_do_not_depend_on_how_the_input_is_divided) {
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct prng prng;
        prng_seed(&prng, seed);
        uint8_t bytes[600];
        struct slice sent[8], message;
        struct buf wire = BUF_INIT;
        for (size_t i = 0; i < sizeof(bytes); i++)
            bytes[i] = (uint8_t)prng_u64(&prng);
        for (size_t i = 0; i < ARRAY_LEN(sent); i++) {
            sent[i] = slice_of(bytes + i, prng_below(&prng, 500));
            grpc_frame_write(&wire, sent[i]);
        }
        size_t arrived = 0, used = 0, count = 0;
        while (arrived < wire.len) {
            arrived += prng_between(&prng, 1, wire.len - arrived);
            while (count < ARRAY_LEN(sent) &&
                   grpc_frame_read(slice_of(wire.data + used, arrived - used), 500, &message) ==
                       STATUS_OK) {
                assert_slice_equal(sent[count++], message);
                used += GRPC_PREFIX_BYTES + message.len;
            }
        }
        if (count != ARRAY_LEN(sent))
            fail_msg("seed %" PRIu64 ": read %zu of 8 messages", seed, count);
        buf_deinit(&wire);
    }
}

TEST("grpc.2", 1, the_worked_trace_of_the_grpc_lesson_holds) {
    const char *bytes = "\0\0\0\0\6\n\1a\22\1x\0\0\0\0\0";
    struct slice message;
    assert_status(STATUS_WOULD_BLOCK, grpc_frame_read(slice_of(bytes, 3), 100, &message));
    assert_status(STATUS_OK, grpc_frame_read(slice_of(bytes, 13), 100, &message));
    assert_slice_equal(slice_of(bytes + 5, 6), message);
    assert_status(STATUS_WOULD_BLOCK, grpc_frame_read(slice_of(bytes + 11, 2), 100, &message));
    assert_status(STATUS_OK, grpc_frame_read(slice_of(bytes + 11, 5), 100, &message));
    assert_int_equal(0, message.len);
    assert_status(STATUS_WOULD_BLOCK, grpc_frame_read(SLICE_EMPTY, 100, &message));
}

static uint64_t timeout_of(const char *text) {
    uint64_t ns = 0;
    if (!grpc_timeout_parse(slice_of_string(text), &ns)) fail_msg("timeout %s was refused", text);
    return ns;
}

static void expect_timeout(const char *text, uint64_t expected_ns) {
    if (timeout_of(text) != expected_ns)
        fail_msg("timeout %s became %" PRIu64 " ns instead of %" PRIu64 " ns", text,
                 timeout_of(text), expected_ns);
}

TEST("grpc.3", 0, a_timeout_has_one_of_six_units) {
    expect_timeout("0n", 0);
    expect_timeout("99999999n", 99999999);
    expect_timeout("010u", 10 * NS_PER_US);
    expect_timeout("250m", 250 * NS_PER_MS);
    expect_timeout("5S", 5 * NS_PER_S);
    expect_timeout("2M", 120 * NS_PER_S);
    expect_timeout("1H", 3600 * NS_PER_S);
}

TEST("grpc.3", 0, a_malformed_timeout_is_refused) {
    static const char *const texts[] = {"",    "S",   "5",    "55",  "5s",        "-5S",
                                        "+5S", " 5S", "1.5S", "5Sm", "123456789n"};
    uint64_t ns;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (grpc_timeout_parse(slice_of_string(texts[i]), &ns))
            fail_msg("timeout \"%s\" was accepted", texts[i]);
}

TEST("grpc.3", 3, a_timeout_is_never_shortened) {
    expect_timeout("5124095H", 3600 * NS_PER_S * 5124095);
    expect_timeout("5124096H", UINT64_MAX);
    expect_timeout("99999999H", UINT64_MAX);
    struct prng prng;
    prng_seed(&prng, 1);
    for (unsigned i = 0; i < 10000; i++) {
        uint64_t ns = prng_u64(&prng) >> i % 64;
        char text[GRPC_TIMEOUT_TEXT_MAX];
        grpc_timeout_format(ns, text);
        if (timeout_of(text) < ns || timeout_of(text) - ns > ns / 10000)
            fail_msg("%" PRIu64 " ns became %s, then %" PRIu64 " ns", ns, text, timeout_of(text));
    }
}
