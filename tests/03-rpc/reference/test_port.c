/* test_port.c - one port, several protocols (port.h). */
#include <stdio.h>

#include "mem.h"
#include "property.h"
#include "rpc_fixture.h"

/* A protocol whose clients begin with a certain word; keeps what it is given. */
struct word_protocol {
    size_t accepted;
    struct stream *stream;
    struct buf first_bytes;
};

static enum port_match match_word(struct slice first, const char *word) {
    size_t have = first.len < strlen(word) ? first.len : strlen(word);
    if (memcmp(first.data, word, have) != 0) return PORT_NO;
    return have == strlen(word) ? PORT_YES : PORT_NEED_MORE;
}
static enum port_match match_get(struct slice first) { return match_word(first, "GET "); }
static enum port_match match_gex(struct slice first) { return match_word(first, "GEX"); }
static enum port_match match_g(struct slice first) { return match_word(first, "G"); }

static void word_on_input(void *arg, struct stream *stream) {
    struct word_protocol *protocol = arg;
    buf_append_slice(&protocol->first_bytes, stream_input(stream));
    stream_consume(stream, stream_input(stream).len);
}
static void word_on_close(void *arg, struct stream *stream, enum status reason) {
    (void)stream;
    (void)reason;
    ((struct word_protocol *)arg)->stream = NULL;
}
static const struct stream_handler word_handler = {NULL, word_on_input, NULL, word_on_close};

static void word_accept(void *arg, struct stream *stream) {
    struct word_protocol *protocol = arg;
    protocol->accepted++;
    protocol->stream = stream;
    stream_set_handler(stream, &word_handler, protocol);
}

struct word_port {
    struct fixture fixture; /* its own server is not used */
    struct port *port;
    struct word_protocol get, gex;
};

static void word_port_init(struct word_port *w, const struct port_options *base) {
    *w = (struct word_port){0};
    fixture_init(&w->fixture);
    struct port_options options = base ? *base : port_options_default();
    options.host = "127.0.0.1";
    struct error error;
    assert_ok(port_listen(w->fixture.env, &options, &w->port, &error), &error);
    port_add(w->port, &(struct port_protocol){"get", match_get, word_accept, &w->get});
    port_add(w->port, &(struct port_protocol){"gex", match_gex, word_accept, &w->gex});
    w->fixture.port_number = port_number(w->port);
}

static void word_port_deinit(struct word_port *w) {
    if (w->get.stream) stream_abort(w->get.stream);
    if (w->gex.stream) stream_abort(w->gex.stream);
    buf_deinit(&w->get.first_bytes);
    buf_deinit(&w->gex.first_bytes);
    port_free(w->port);
    fixture_deinit(&w->fixture);
}

static bool get_has_bytes(void *arg) { return ((struct word_port *)arg)->get.first_bytes.len > 0; }
static bool gex_has_bytes(void *arg) { return ((struct word_port *)arg)->gex.first_bytes.len > 0; }

/* A client that has said something, and the protocol whose word it is. */
struct speaker {
    struct raw_peer *peer;
    struct word_protocol *protocol;
};

static bool is_judged(void *arg) {
    struct speaker *speaker = arg;
    return speaker->protocol->first_bytes.len > 0 || raw_peer_closed(speaker->peer);
}

static void expect_handed_over(struct word_port *w, struct raw_peer *peer,
                               struct word_protocol *protocol, const char *said) {
    struct speaker speaker = {peer, protocol};
    fixture_run(&w->fixture, is_judged, &speaker);
    if (protocol->first_bytes.len == 0)
        fail_msg("a client sent %s, and the port closed the connection instead of passing it to "
                 "its protocol",
                 said);
}

TEST("1", 1, each_protocol_gets_its_streams_with_all_their_bytes) {
    struct word_port w;
    word_port_init(&w, NULL);
    struct raw_peer one, two;
    raw_peer_dial(&w.fixture, &one);
    raw_peer_dial(&w.fixture, &two);
    stream_write(one.stream, SLICE_LITERAL("GET / HTTP/1.1"));
    stream_write(two.stream, SLICE_LITERAL("GEX and more"));
    expect_handed_over(&w, &one, &w.get, "\"GET / HTTP/1.1\"");
    expect_handed_over(&w, &two, &w.gex, "\"GEX and more\"");
    assert_slice_equal(SLICE_LITERAL("GET / HTTP/1.1"), buf_slice(&w.get.first_bytes));
    assert_slice_equal(SLICE_LITERAL("GEX and more"), buf_slice(&w.gex.first_bytes));
    assert_int_equal(0, port_strangers(w.port));
    raw_peer_deinit(&one);
    raw_peer_deinit(&two);
    word_port_deinit(&w);
}

struct typist {
    struct word_port *port;
    struct raw_peer peer;
    const char *text;
    size_t typed;
    struct env_timer timer;
};

static void type_one(void *arg) {
    struct typist *typist = arg;
    if (!typist->text[typist->typed] || !typist->peer.stream) return;
    stream_write(typist->peer.stream, slice_of(typist->text + typist->typed++, 1));
    env_timer_start(typist->port->fixture.env, &typist->timer,
                    env_now_ns(typist->port->fixture.env) + NS_PER_MS);
}

TEST("1", 1, protocol_is_recognized_when_its_first_bytes_come_one_by_one) {
    struct word_port w;
    word_port_init(&w, NULL);
    struct typist typist = {.port = &w, .text = "GEX"};
    raw_peer_dial(&w.fixture, &typist.peer);
    env_timer_init(&typist.timer, type_one, &typist);
    type_one(&typist);
    expect_handed_over(&w, &typist.peer, &w.gex, "G, then E, then X");
    if (w.get.accepted > 0) fail_msg("a client sent GEX and was passed to the protocol of GET");
    env_timer_stop(&typist.timer);
    raw_peer_deinit(&typist.peer);
    word_port_deinit(&w);
}

TEST("1", 1, protocol_that_is_sure_does_not_wait_for_one_that_is_not) {
    struct word_port w;
    word_port_init(&w, NULL);
    struct word_protocol sure = {0};
    port_add(w.port, &(struct port_protocol){"g", match_g, word_accept, &sure});
    struct raw_peer peer;
    raw_peer_dial(&w.fixture, &peer);
    stream_write(peer.stream, SLICE_LITERAL("G"));
    struct speaker speaker = {&peer, &sure};
    const char *complaint =
        "a client sent G: one protocol said YES and others NEED_MORE, but none got the connection";
    fixture_await(&w.fixture, is_judged, &speaker, complaint);
    if (sure.accepted != 1) fail_msg("%s", complaint); /* the port's deadline came before ours */
    if (sure.stream) stream_abort(sure.stream);
    buf_deinit(&sure.first_bytes);
    raw_peer_deinit(&peer);
    word_port_deinit(&w);
}

TEST("1", 1, random_bytes_on_the_port_are_closed) {
    struct word_port w;
    word_port_init(&w, NULL);
    struct prng prng;
    prng_seed(&prng, 5);
    for (int i = 0; i < 30; i++) {
        uint64_t noise[16];
        for (size_t k = 0; k < ARRAY_LEN(noise); k++)
            noise[k] = prng_u64(&prng);
        struct raw_peer peer;
        raw_peer_dial(&w.fixture, &peer);
        stream_write(peer.stream, slice_of(noise, sizeof(noise)));
        fixture_run(&w.fixture, raw_peer_closed, &peer);
        raw_peer_deinit(&peer);
    }
    assert_int_equal(0, w.get.accepted + w.gex.accepted);
    assert_int_equal(0, port_strangers(w.port));
    word_port_deinit(&w);
}

TEST("1", 2, client_that_shows_no_protocol_in_time_is_closed) {
    struct port_options options = port_options_default();
    options.first_bytes_timeout_ns = 30 * NS_PER_MS;
    struct word_port w;
    word_port_init(&w, &options);
    struct raw_peer silent, halting;
    raw_peer_dial(&w.fixture, &silent);
    raw_peer_dial(&w.fixture, &halting);
    stream_write(halting.stream, SLICE_LITERAL("GE"));
    fixture_run(&w.fixture, raw_peer_closed, &silent);
    fixture_run(&w.fixture, raw_peer_closed, &halting);
    assert_int_equal(0, port_strangers(w.port));
    raw_peer_deinit(&silent);
    raw_peer_deinit(&halting);
    word_port_deinit(&w);
}

TEST("1", 3, oldest_stranger_makes_room_for_the_next) {
    struct port_options options = port_options_default();
    options.max_strangers = 2;
    struct word_port w;
    word_port_init(&w, &options);
    struct raw_peer strangers[3];
    for (size_t i = 0; i < ARRAY_LEN(strangers); i++)
        raw_peer_dial(&w.fixture, &strangers[i]);
    fixture_run(&w.fixture, raw_peer_closed, &strangers[0]);
    assert_false(raw_peer_closed(&strangers[1]));
    assert_false(raw_peer_closed(&strangers[2]));
    assert_int_equal(2, port_strangers(w.port));
    stream_write(strangers[1].stream, SLICE_LITERAL("GET "));
    fixture_run(&w.fixture, get_has_bytes, &w);
    for (size_t i = 0; i < ARRAY_LEN(strangers); i++)
        raw_peer_deinit(&strangers[i]);
    word_port_deinit(&w);
}

TEST("1", 3, client_that_speaks_at_once_gets_in_through_any_crowd) {
    struct word_port w;
    word_port_init(&w, NULL);
    static struct raw_peer crowd[1200];
    struct raw_peer speaker;
    /* They knock together, the speaker first: all others come between its knock and its word. */
    raw_peer_start(&w.fixture, &speaker);
    stream_write(speaker.stream, SLICE_LITERAL("GET "));
    for (size_t i = 0; i < ARRAY_LEN(crowd); i++)
        raw_peer_start(&w.fixture, &crowd[i]);
    fixture_run(&w.fixture, get_has_bytes, &w);
    assert_int_equal(1, w.get.accepted);
    for (size_t i = 0; i < ARRAY_LEN(crowd); i++)
        raw_peer_deinit(&crowd[i]);
    raw_peer_deinit(&speaker);
    word_port_deinit(&w);
}

TEST("1", 0, port_that_is_taken_is_said_to_be_in_use_and_its_owner_goes_on) {
    struct word_port w;
    word_port_init(&w, NULL);
    struct port_options options = port_options_default();
    options.host = "127.0.0.1";
    options.port = w.fixture.port_number;
    struct port *port;
    struct error error;
    assert_status(STATUS_IN_USE, port_listen(w.fixture.env, &options, &port, &error));
    char number[8];
    snprintf(number, sizeof(number), "%u", (unsigned)options.port);
    assert_non_null(strstr(error.message, number));
    struct raw_peer peer;
    raw_peer_dial(&w.fixture, &peer);
    stream_write(peer.stream, SLICE_LITERAL("GEX"));
    fixture_run(&w.fixture, gex_has_bytes, &w);
    raw_peer_deinit(&peer);
    word_port_deinit(&w);
}

/* ---- every combination of three recognizers ------------------------------------------------- */

static struct {
    enum port_match answers[3]; /* to one byte; NEED_MORE becomes YES with the second */
    bool asked;
    struct word_protocol protocols[3];
    struct raw_peer peer;
} trio;

static enum port_match answer_of(size_t index, struct slice first) {
    trio.asked = true;
    return first.len > 1 && trio.answers[index] == PORT_NEED_MORE ? PORT_YES : trio.answers[index];
}

static enum port_match match_0(struct slice first) { return answer_of(0, first); }
static enum port_match match_1(struct slice first) { return answer_of(1, first); }
static enum port_match match_2(struct slice first) { return answer_of(2, first); }

/* The protocol that got the stream; 3: none. */
static size_t trio_winner(void) {
    size_t index = 0;
    while (index < 3 && trio.protocols[index].accepted == 0)
        index++;
    return index;
}

static bool trio_has_decided(void *arg) { return trio_winner() < 3 || raw_peer_closed(arg); }
static bool trio_was_asked(void *arg) { return trio.asked || raw_peer_closed(arg); }

EXHAUSTIVE_TEST("1", 1,
                first_protocol_that_accepts_wins_and_any_undecided_one_prevents_a_rejection) {
    static const enum port_match matches[] = {PORT_NO, PORT_NEED_MORE, PORT_YES};
    static const char *const names[] = {"PORT_NO", "PORT_NEED_MORE", "PORT_YES"};
    enum port_match (*const recognizers[])(struct slice) = {match_0, match_1, match_2};
    struct word_port w;
    word_port_init(&w, NULL); /* its two protocols reject a '?' */
    memset(&trio, 0, sizeof(trio));
    size_t best = 0, expected = 3;
    for (size_t i = 0; i < 3; i++) {
        size_t answer = draw_below(3);
        note("protocol %zu answers the first byte with %s%s", i, names[answer],
             answer == 1 ? ", and two bytes with PORT_YES" : "");
        trio.answers[i] = matches[answer];
        if (answer > best) best = answer, expected = i;
        port_add(w.port,
                 &(struct port_protocol){"trio", recognizers[i], word_accept, &trio.protocols[i]});
    }
    raw_peer_dial(&w.fixture, &trio.peer);
    stream_write(trio.peer.stream, SLICE_LITERAL("?"));
    fixture_await(&w.fixture, trio_was_asked, &trio.peer, "none of these protocols was asked");
    if (trio.peer.stream) stream_write(trio.peer.stream, SLICE_LITERAL("?"));
    fixture_await(&w.fixture, trio_has_decided, &trio.peer, "the port still waits for more bytes");
    assert_holds(1, trio_winner() == expected,
                 "the stream goes to protocol %zu, expected %zu (3: it is closed)", trio_winner(),
                 expected);
    if (expected < 3 && trio.protocols[expected].stream)
        stream_abort(trio.protocols[expected].stream);
    if (expected < 3) buf_deinit(&trio.protocols[expected].first_bytes);
    raw_peer_deinit(&trio.peer);
    word_port_deinit(&w);
}
