/* test_rpc_link.c - one end of a connection (rpc_link.h): whole frames out of a stream, and a peer
 * that does not read. The other end speaks bytes. */
#include "rpc_link.h"

#include "mem.h"
#include "property.h"
#include "rpc_fixture.h"

/* The accepting end, and the frames that it hands out. */
struct end {
    struct fixture fixture; /* its own server is not used */
    struct listener *listener;
    struct rpc_link *link;
    bool ready;
    bool closes; /* the link, as soon as a frame comes */
    size_t frame_count;
    struct buf payloads; /* of the frames, a blank behind each */
    struct raw_peer peer;
};

static void on_ready(void *arg, const struct rpc_identity *peer) {
    (void)peer;
    ((struct end *)arg)->ready = true;
}

static void on_frame(void *arg, const struct frame *frame) {
    struct end *end = arg;
    end->frame_count++;
    buf_append_slice(&end->payloads, frame->payload);
    buf_append_byte(&end->payloads, ' ');
    if (!end->closes) return;
    rpc_link_close(end->link);
    end->link = NULL;
}

static void on_close(void *arg, const struct error *reason) {
    (void)reason;
    ((struct end *)arg)->link = NULL;
}

static void on_accept(void *arg, struct stream *stream) {
    static const struct rpc_link_handler handler = {on_ready, on_frame, on_close, NULL};
    struct end *end = arg;
    end->link = rpc_link_accept(&end->fixture.server_context, stream, &handler, end);
}

/* A peer is connected; it has said nothing yet. */
static void end_init(struct end *end) {
    *end = (struct end){0};
    fixture_init(&end->fixture);
    struct error error;
    assert_ok(env_listen(end->fixture.env, "127.0.0.1", 0, on_accept, end, &end->listener, &error),
              &error);
    end->fixture.port_number = listener_port(end->listener);
    raw_peer_dial(&end->fixture, &end->peer);
}

static void end_deinit(struct end *end) {
    if (end->link) rpc_link_close(end->link);
    raw_peer_deinit(&end->peer);
    listener_close(end->listener);
    buf_deinit(&end->payloads);
    fixture_deinit(&end->fixture);
}

static void append_message(struct buf *bytes, const char *payload) {
    frame_append(bytes,
                 &(struct frame){.kind = FRAME_MESSAGE, .payload = slice_of_string(payload)});
}

static void say(struct end *end, struct slice bytes) { stream_write(end->peer.stream, bytes); }

static bool is_ready(void *end) { return ((struct end *)end)->ready; }
static bool has_a_frame(void *end) { return ((struct end *)end)->frame_count > 0; }
static bool has_two_frames(void *end) { return ((struct end *)end)->frame_count >= 2; }

static void introduce(struct end *end) {
    raw_peer_send_handshake(&end->peer);
    fixture_await(&end->fixture, is_ready, end, "the peer's handshake was not dispatched");
}

static void expect_payloads(const struct end *end, const char *expected) {
    if (slice_compare(slice_of_string(expected), buf_slice(&end->payloads)) != 0)
        fail_msg("the frames \"%s\" were sent, and \"%.*s\" were dispatched", expected,
                 (int)end->payloads.len, (const char *)end->payloads.data);
}

TEST("limits.1", 0, every_whole_frame_of_a_delivery_is_handed_out) {
    struct end end;
    end_init(&end);
    introduce(&end);
    struct buf bytes = BUF_INIT;
    append_message(&bytes, "slate");
    append_message(&bytes, "chalk");
    say(&end, buf_slice(&bytes));
    fixture_await(&end.fixture, has_two_frames, &end,
                  "two frames arrived in one read, but not both were dispatched");
    expect_payloads(&end, "slate chalk ");
    buf_deinit(&bytes);
    end_deinit(&end);
}

/* One and a half frames, then the other half. */
TEST("limits.1", 0, frame_is_handed_out_once_however_it_is_cut) {
    struct end end;
    end_init(&end);
    introduce(&end);
    struct buf bytes = BUF_INIT;
    append_message(&bytes, "slate");
    append_message(&bytes, "chalk");
    size_t cut = bytes.len - 20;
    say(&end, slice_of(bytes.data, cut));
    fixture_await(&end.fixture, has_a_frame, &end,
                  "one and a half frames arrived, but none was dispatched");
    say(&end, slice_from(buf_slice(&bytes), cut));
    fixture_await(&end.fixture, has_two_frames, &end,
                  "the second half of a frame arrived, but the frame was not dispatched");
    expect_payloads(&end, "slate chalk ");
    buf_deinit(&bytes);
    end_deinit(&end);
}

TEST("limits.1", 0, nothing_is_handed_out_after_the_link_was_closed) {
    struct end end;
    end_init(&end);
    introduce(&end);
    end.closes = true;
    struct buf bytes = BUF_INIT;
    append_message(&bytes, "slate");
    append_message(&bytes, "chalk");
    say(&end, buf_slice(&bytes));
    fixture_run(&end.fixture, raw_peer_closed, &end.peer);
    if (end.frame_count != 1)
        fail_msg(
            "the first frame made the owner close the link, but the second was still dispatched");
    buf_deinit(&bytes);
    end_deinit(&end);
}

static bool has_a_pong(void *arg) {
    const struct buf *received = &((struct end *)arg)->peer.received;
    return received->len > FRAME_HEADER_BYTES &&
           received->data[received->len - FRAME_HEADER_BYTES + 4] == FRAME_PONG;
}

TEST("limits.2", 3, ping_is_answered) {
    struct end end;
    end_init(&end);
    introduce(&end);
    struct buf bytes = BUF_INIT;
    frame_append(&bytes, &(struct frame){.kind = FRAME_PING});
    say(&end, buf_slice(&bytes));
    fixture_await(&end.fixture, has_a_pong, &end, "the peer got no answer to its PING");
    buf_deinit(&bytes);
    end_deinit(&end);
}

static bool all_is_sent(void *end) { return rpc_link_pending(((struct end *)end)->link) == 0; }

/* Sixteen megabytes are sent to a peer that reads none of them. Then it says something. */
TEST("limits.2", 0, nothing_is_read_from_a_peer_that_does_not_read) {
    struct end end;
    end_init(&end);
    introduce(&end);
    stream_pause(end.peer.stream);
    struct buf megabyte = BUF_INIT, bytes = BUF_INIT;
    buf_append_zeros(&megabyte, 1024 * 1024);
    for (int i = 0; i < 16; i++)
        rpc_link_send(end.link, &(struct frame){.kind = FRAME_MESSAGE}, buf_slice(&megabyte),
                      SLICE_EMPTY);
    append_message(&bytes, "slate");
    say(&end, buf_slice(&bytes));
    fixture_run_for(&end.fixture, 50 * NS_PER_MS);
    if (end.frame_count > 0)
        fail_msg(
            "16 MB are queued for a peer that does not read, but the link still reads from it");
    stream_resume(end.peer.stream);
    fixture_await(&end.fixture, all_is_sent, &end, "the peer reads again, and gets nothing");
    fixture_await(&end.fixture, has_a_frame, &end,
                  "the peer has read everything, but the link has not resumed reading from it");
    expect_payloads(&end, "slate ");
    buf_deinit(&megabyte);
    buf_deinit(&bytes);
    end_deinit(&end);
}

/* ---- any frames, cut anywhere --------------------------------------------------------------- */

static bool has_closed(void *end) { return ((struct end *)end)->link == NULL; }

/* The frames may arrive together with the handshake, which raises the limit. The last one is over
 * the limit, so the connection ends when all others have been dispatched. */
PROPERTY_TEST("limits.1", 0, frames_up_to_the_limit_are_dispatched_in_order_however_they_are_cut,
              40) {
    struct end end;
    end_init(&end);
    size_t limit = draw_bool() ? 2 * FRAME_HANDSHAKE_LIMIT : 100, count = 0;
    end.fixture.server_context.payload_limit_bytes = limit;
    note("payload_limit_bytes = %zu; the peer sends its handshake, and then", limit);
    struct buf bytes = BUF_INIT, expected = BUF_INIT;
    for (; draw_more(count, 5); count++) {
        size_t len = (size_t)draw_u64(0, limit);
        note("a frame with a payload of %zu bytes", len);
        uint8_t *payload = memset(buf_extend(&expected, len + 1), 'a' + (int)count, len + 1);
        payload[len] = ' ';
        frame_append(&bytes,
                     &(struct frame){.kind = FRAME_MESSAGE, .payload = slice_of(payload, len)});
    }
    note("a header that announces %zu bytes", limit + 1);
    frame_encode_header(&(struct frame){.kind = FRAME_MESSAGE}, limit + 1,
                        buf_extend(&bytes, FRAME_HEADER_BYTES));
    raw_peer_send_handshake(&end.peer);
    struct slice rest = buf_slice(&bytes);
    for (size_t i = 0; draw_more(i, 3); i++) {
        size_t len = (size_t)draw_u64(0, rest.len - 1);
        note("(it pauses after %zu bytes of these frames)", bytes.len - rest.len + len);
        if (end.peer.stream) say(&end, slice_of(rest.data, len));
        rest = slice_from(rest, len);
        fixture_run_for(&end.fixture, NS_PER_US);
    }
    if (end.peer.stream) say(&end, rest);
    fixture_await(&end.fixture, is_ready, &end, "the peer's handshake was not dispatched");
    fixture_await(&end.fixture, has_closed, &end,
                  "a frame over the limit did not end the connection");
    assert_model(0, count, end.frame_count);
    assert_slice_equal(buf_slice(&expected), buf_slice(&end.payloads));
    buf_deinit(&bytes);
    buf_deinit(&expected);
    end_deinit(&end);
}
