/* test_rpc_server.c - what a server makes of requests (rpc_server.h). The caller speaks bytes. */
#include "rpc_server.h"

#include <stdio.h>

#include "property.h"
#include "rpc_fixture.h"
#include "rpc_link.h"

#define HELLO SLICE_LITERAL("hello")

struct caller {
    struct fixture fixture;
    struct raw_peer peer;
    uint64_t awaited_id;
    struct frame answer; /* to that id; its payload borrows from peer.received */
};

static void caller_init(struct caller *caller) {
    *caller = (struct caller){0};
    fixture_init(&caller->fixture);
    raw_peer_dial(&caller->fixture, &caller->peer);
    raw_peer_send_handshake(&caller->peer);
}

static void caller_deinit(struct caller *caller) {
    raw_peer_deinit(&caller->peer);
    fixture_deinit(&caller->fixture);
}

static void say(struct caller *caller, struct frame frame) {
    struct buf bytes = BUF_INIT;
    frame_append(&bytes, &frame);
    stream_write(caller->peer.stream, buf_slice(&bytes));
    buf_deinit(&bytes);
}

static void request(struct caller *caller, uint32_t method, uint64_t id) {
    say(caller, (struct frame){.kind = FRAME_REQUEST, .method = method, .request_id = id});
}

/* The last answer to the awaited id, if there is one. */
static bool is_answered(void *arg) {
    struct caller *caller = arg;
    struct slice rest = buf_slice(&caller->peer.received);
    struct frame frame;
    size_t size;
    bool found = false;
    if (rest.len < FRAME_PREFACE_BYTES) return false;
    for (rest = slice_from(rest, FRAME_PREFACE_BYTES);
         frame_decode(rest, SIZE_MAX, &frame, &size, NULL) == STATUS_OK;
         rest = slice_from(rest, size)) {
        bool answers = frame.kind == FRAME_REPLY || frame.kind == FRAME_ERROR;
        if (!answers || frame.request_id != caller->awaited_id) continue;
        caller->answer = frame;
        found = true;
    }
    return found;
}

/* `what` was asked under the id, and the answer has to be `expected`. */
static void expect_answer(struct caller *caller, uint64_t id, enum status expected,
                          const char *what) {
    char else_what[128];
    (void)snprintf(else_what, sizeof(else_what), "%s got no answer", what);
    caller->awaited_id = id;
    fixture_await(&caller->fixture, is_answered, caller, else_what);
    struct error error = {0};
    if (caller->answer.kind == FRAME_ERROR) rpc_error_unpack(caller->answer.payload, &error);
    if (error.status != expected)
        fail_msg("%s was answered %s, not %s", what, status_name(error.status),
                 status_name(expected));
}

/* The handler keeps the call; it is the `count`th. */
static struct rpc_call *held(struct caller *caller, size_t count) {
    fixture_await(&caller->fixture, fixture_holds_a_call, &caller->fixture,
                  "a request came, and its handler was not called");
    assert_int_equal(count, caller->fixture.held_count);
    return caller->fixture.held[count - 1];
}

/* Ends a call without an answer: its caller has hung up. */
static void hang_up(struct caller *caller, struct rpc_call *call) {
    stream_abort(caller->peer.stream);
    caller->peer.stream = NULL;
    fixture_run(&caller->fixture, fixture_is_deserted, &caller->fixture);
    rpc_reply(call, HELLO);
}

TEST("limits.3", 0, unknown_method_is_answered_unsupported) {
    struct caller caller;
    caller_init(&caller);
    request(&caller, 999, 1);
    expect_answer(&caller, 1, STATUS_UNSUPPORTED, "a call of an unregistered method");
    caller_deinit(&caller);
}

TEST("limits.4", 0, time_left_in_a_request_is_a_deadline_on_the_clock_of_the_server) {
    struct caller caller;
    caller_init(&caller);
    uint64_t before_ns = env_now_ns(caller.fixture.env);
    say(&caller, (struct frame){.kind = FRAME_REQUEST, .method = METHOD_HOLD, .timeout_ms = 60000});
    struct rpc_call *call = held(&caller, 1);
    uint64_t deadline_ns = rpc_call_request(call)->deadline_ns;
    uint64_t latest_ns = env_now_ns(caller.fixture.env) + 60000 * NS_PER_MS;
    if (deadline_ns < before_ns)
        fail_msg("a request with 60 s left got a deadline that has passed already");
    if (deadline_ns < before_ns + 60000 * NS_PER_MS || deadline_ns > latest_ns)
        fail_msg("a request with 60 s left got a deadline in %llu ms",
                 (unsigned long long)((deadline_ns - before_ns) / NS_PER_MS));
    hang_up(&caller, call);
    caller_deinit(&caller);
}

TEST("limits.4", 0, timeout_of_zero_is_no_deadline) {
    struct caller caller;
    caller_init(&caller);
    request(&caller, METHOD_HOLD, 1);
    struct rpc_call *call = held(&caller, 1);
    if (rpc_call_request(call)->deadline_ns != REQUEST_NO_DEADLINE)
        fail_msg("a request with a timeout of 0 has no deadline, but its call got one");
    hang_up(&caller, call);
    caller_deinit(&caller);
}

TEST("limits.5", 1, call_that_is_kept_is_answered_later) {
    struct caller caller;
    caller_init(&caller);
    request(&caller, METHOD_HOLD, 1);
    rpc_reply(held(&caller, 1), HELLO);
    expect_answer(&caller, 1, STATUS_OK, "a call that its handler kept for a while");
    assert_slice_equal(HELLO, caller.answer.payload);
    caller_deinit(&caller);
}

static bool is_cancelled(void *call) { return rpc_call_request(call)->cancel->cancelled; }

TEST("limits.6", 3, cancel_frame_fires_the_token_of_its_call_and_no_answer_is_sent) {
    struct caller caller;
    caller_init(&caller);
    request(&caller, METHOD_HOLD, 5);
    struct rpc_call *call = held(&caller, 1);
    say(&caller, (struct frame){.kind = FRAME_CANCEL, .request_id = 6}); /* nobody's */
    say(&caller, (struct frame){.kind = FRAME_CANCEL, .request_id = 5});
    fixture_await(&caller.fixture, is_cancelled, call,
                  "the caller cancelled, and the handler's token has not fired");
    uint64_t frames = caller.fixture.server_context.frames_out->value;
    rpc_reply(call, HELLO);
    if (caller.fixture.server_context.frames_out->value > frames)
        fail_msg("a call was cancelled, but its reply was still sent");
    caller_deinit(&caller);
}

TEST("limits.6", 2, calls_in_flight_are_as_in_the_example_of_the_lesson) {
    struct caller caller;
    caller_init(&caller);
    caller.fixture.server_context.max_calls_per_connection = 2;
    request(&caller, METHOD_HOLD, 1);
    request(&caller, METHOD_HOLD, 2);
    request(&caller, METHOD_HOLD, 3);
    expect_answer(&caller, 3, STATUS_BUSY, "a third call, where two may be in flight,");
    struct rpc_call *second = held(&caller, 2), *first = caller.fixture.held[0];
    say(&caller, (struct frame){.kind = FRAME_CANCEL, .request_id = 1});
    fixture_await(&caller.fixture, is_cancelled, first,
                  "the caller cancelled, and the handler's token has not fired");
    rpc_reply(first, HELLO);
    request(&caller, METHOD_HOLD, 2);
    expect_answer(&caller, 2, STATUS_INVALID, "a request id that was in use");
    if (is_cancelled(second)) fail_msg("the call that had the id first was cancelled");
    rpc_reply(second, HELLO);
    say(&caller, (struct frame){.kind = FRAME_CANCEL, .request_id = 2});
    request(&caller, METHOD_ECHO, 4);
    expect_answer(&caller, 4, STATUS_OK, "a call after the others had ended");
    expect_answer(&caller, 2, STATUS_OK, "the call that had the id first");
    caller_deinit(&caller);
}

/* ---- against a model ------------------------------------------------------------------------ */

enum { IDS = 4, METHOD_UNKNOWN = 77 };

/* Two of them differ only above bit 32. */
static const uint64_t ids[IDS] = {1, 2, (UINT64_C(1) << 32) + 1, UINT64_MAX};

struct calls_model {
    struct rpc_call *calls[IDS]; /* in flight */
    bool cancelled[IDS];
    size_t count;
    uint64_t probes;
};

/* Frames are handled in order, so the answer to this shows that all earlier ones have been. */
static void catch_up(struct caller *caller, struct calls_model *model) {
    uint64_t id = 1000 + model->probes++;
    request(caller, METHOD_UNKNOWN, id);
    expect_answer(caller, id, STATUS_UNSUPPORTED, "a further request, for an unknown method,");
}

static void request_drawn(struct caller *caller, struct calls_model *model, size_t which) {
    static const uint32_t methods[] = {METHOD_HOLD, METHOD_HOLD, METHOD_HOLD, METHOD_ECHO,
                                       METHOD_COLLECT};
    struct fixture *f = &caller->fixture;
    struct frame frame = {
        .kind = FRAME_REQUEST, .method = draw_from(methods), .request_id = ids[which]};
    frame.timeout_ms = (uint32_t)draw_u64(0, UINT32_MAX);
    note("REQUEST %ju, timeout_ms = %u, for a method %s", (uintmax_t)ids[which], frame.timeout_ms,
         frame.method == METHOD_HOLD   ? "that replies later"
         : frame.method == METHOD_ECHO ? "that replies at once"
                                       : "without on_call");
    enum status expected = STATUS_OK;
    if (model->calls[which]) expected = STATUS_INVALID;
    if (model->count == f->server_context.max_calls_per_connection) expected = STATUS_BUSY;
    if (frame.method == METHOD_COLLECT) expected = STATUS_UNSUPPORTED;
    bool stays = expected == STATUS_OK && frame.method == METHOD_HOLD;
    uint64_t before_ns = env_now_ns(f->env), timeout_ns = frame.timeout_ms * NS_PER_MS;
    f->held_count = 0;
    say(caller, frame);
    catch_up(caller, model);
    assert_holds(2, f->held_count == stays, "the handler was %scalled", stays ? "not " : "");
    if (!stays) {
        expect_answer(caller, ids[which], expected, "this request");
        return;
    }
    model->calls[which] = f->held[0];
    model->cancelled[which] = false;
    model->count++;
    uint64_t deadline_ns = rpc_call_request(f->held[0])->deadline_ns;
    assert_holds(0,
                 timeout_ns == 0 ? deadline_ns == REQUEST_NO_DEADLINE
                                 : deadline_ns >= before_ns + timeout_ns &&
                                       deadline_ns <= env_now_ns(f->env) + timeout_ns,
                 "deadline_of returns %ju at about %ju ns, expected %s", (uintmax_t)deadline_ns,
                 (uintmax_t)before_ns,
                 timeout_ns == 0 ? "REQUEST_NO_DEADLINE" : "that time plus the timeout");
}

PROPERTY_TEST("limits.6", 0, random_requests_cancels_and_replies_agree_with_a_set_of_calls, 40) {
    struct caller caller;
    caller_init(&caller);
    struct calls_model model = {0};
    size_t most = caller.fixture.server_context.max_calls_per_connection = 1 + draw_below(3);
    note("max_calls_per_connection = %zu", most);
    for (size_t i = 0; draw_more(i, 20); i++) {
        size_t which = draw_below(IDS), operation = draw_below(4);
        if (operation < 2) {
            request_drawn(&caller, &model, which);
        } else if (operation == 2) {
            note("CANCEL %ju", (uintmax_t)ids[which]);
            say(&caller, (struct frame){.kind = FRAME_CANCEL, .request_id = ids[which]});
            model.cancelled[which] = true;
            catch_up(&caller, &model);
        } else if (model.calls[which]) {
            note("the handler replies to call %ju", (uintmax_t)ids[which]);
            rpc_reply(model.calls[which], HELLO);
            model.calls[which] = NULL;
            model.count--;
        }
        for (size_t k = 0; k < IDS; k++)
            assert_holds(3, !model.calls[k] || is_cancelled(model.calls[k]) == model.cancelled[k],
                         "the token of call %ju has %sfired", (uintmax_t)ids[k],
                         model.cancelled[k] ? "not " : "");
    }
    for (size_t k = 0; k < IDS; k++)
        if (model.calls[k]) rpc_reply(model.calls[k], HELLO);
    caller_deinit(&caller);
}
