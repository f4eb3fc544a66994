/* test_rpc_client.c - what travels with a call, and how it is given up (rpc_client.h). */
#include "rpc_client.h"

#include "co.h"
#include "mem.h"
#include "rpc_fixture.h"

#define HELLO SLICE_LITERAL("hello")

static struct error cancelled_error(void) {
    struct error error;
    (void)error_set(&error, STATUS_CANCELLED, "cancelled");
    return error;
}

TEST("client.4", 0, time_that_is_left_travels_with_the_call) {
    struct fixture f;
    fixture_init(&f);
    struct rpc_client *client = fixture_client(&f, NULL);
    fixture_connect(&f, client);
    struct outcome outcomes[8] = {{0}};
    struct request request = request_init(env_now_ns(f.env) + 60 * NS_PER_S);
    for (size_t i = 0; i < ARRAY_LEN(outcomes); i++) {
        request.deadline_ns += NS_PER_MS / 8; /* all parts of a millisecond */
        rpc_call(client, METHOD_HOLD, HELLO, &request, outcome_record, &outcomes[i]);
        while (f.held_count <= i)
            fixture_run_for(&f, NS_PER_US);
        uint64_t seen_ns = rpc_call_request(f.held[i])->deadline_ns;
        if (seen_ns == REQUEST_NO_DEADLINE)
            fail_msg("a call with 60 s left arrived without a deadline");
        if (seen_ns < request.deadline_ns)
            fail_msg("the server's deadline is %llu us before the caller's: the remaining time "
                     "must be rounded up",
                     (unsigned long long)((request.deadline_ns - seen_ns) / 1000));
        if (seen_ns > request.deadline_ns + 30 * NS_PER_S)
            fail_msg("the server's deadline is long after the caller's");
    }
    rpc_client_free(client);
    for (size_t i = 0; i < ARRAY_LEN(outcomes); i++)
        rpc_reply(f.held[i], HELLO);
    fixture_deinit(&f);
}

TEST("client", 1, call_past_its_deadline_ends_with_deadline_and_the_handler_is_cancelled) {
    struct fixture f;
    fixture_init(&f);
    struct rpc_client *client = fixture_client(&f, NULL);
    fixture_connect(&f, client);
    struct outcome outcome = {0};
    /* Long enough for the call to arrive first, also on a busy machine. */
    struct request request = request_init(env_now_ns(f.env) + NS_PER_S);
    rpc_call(client, METHOD_HOLD, HELLO, &request, outcome_record, &outcome);
    fixture_run(&f, fixture_holds_a_call, &f);
    const struct request *seen = rpc_call_request(f.held[0]);
    assert_true(seen->deadline_ns != REQUEST_NO_DEADLINE);
    assert_false(seen->cancel->cancelled);
    fixture_run(&f, outcome_known, &outcome);
    assert_status(STATUS_DEADLINE, outcome.status);
    assert_true(env_now_ns(f.env) >= request.deadline_ns);

    struct outcome after = {0}; /* follows the cancel frame on the same connection */
    rpc_call(client, METHOD_ECHO, HELLO, NULL, outcome_record, &after);
    fixture_run(&f, outcome_known, &after);
    assert_handler_was_told(f.held[0]);
    rpc_reply(f.held[0], HELLO);
    assert_int_equal(1, outcome.count);
    buf_deinit(&after.reply);
    rpc_client_free(client);
    fixture_deinit(&f);
}

TEST("client.5", 1, cancelled_call_has_no_callback_and_its_handler_is_told) {
    struct fixture f;
    fixture_init(&f);
    struct rpc_client *client = fixture_client(&f, NULL);
    fixture_connect(&f, client);
    struct outcome outcome = {0};
    struct rpc_pending *pending =
        rpc_call(client, METHOD_HOLD, HELLO, NULL, outcome_record, &outcome);
    fixture_run(&f, fixture_holds_a_call, &f);
    rpc_cancel(pending);
    struct outcome after = {0};
    rpc_call(client, METHOD_ECHO, HELLO, NULL, outcome_record, &after);
    fixture_run(&f, outcome_known, &after);
    assert_handler_was_told(f.held[0]);
    struct error error = cancelled_error();
    rpc_reply_error(f.held[0], &error);
    assert_int_equal(0, outcome.count);
    buf_deinit(&after.reply);
    rpc_client_free(client);
    fixture_deinit(&f);
}

static bool two_are_held(void *arg) { return ((struct fixture *)arg)->held_count == 2; }

TEST("client", 1, answer_that_crosses_its_cancel_is_nobodys) {
    struct fixture f;
    fixture_init(&f);
    struct rpc_client *client = fixture_client(&f, NULL);
    fixture_connect(&f, client);
    struct outcome first = {0};
    struct outcome second = {0};
    struct rpc_pending *pending =
        rpc_call(client, METHOD_HOLD, HELLO, NULL, outcome_record, &first);
    rpc_call(client, METHOD_HOLD, HELLO, NULL, outcome_record, &second);
    fixture_run(&f, two_are_held, &f);
    rpc_reply(f.held[0], SLICE_LITERAL("for the first"));
    rpc_cancel(pending);
    struct outcome after = {0}; /* its answer follows that of the first */
    rpc_call(client, METHOD_ECHO, HELLO, NULL, outcome_record, &after);
    fixture_run(&f, outcome_known, &after);
    assert_int_equal(0, first.count + second.count);
    assert_slice_equal(HELLO, buf_slice(&after.reply));
    rpc_reply(f.held[1], SLICE_LITERAL("for the second"));
    fixture_run(&f, outcome_known, &second);
    assert_slice_equal(SLICE_LITERAL("for the second"), buf_slice(&second.reply));
    buf_deinit(&after.reply);
    buf_deinit(&second.reply);
    rpc_client_free(client);
    fixture_deinit(&f);
}

TEST("client", 1, token_of_the_request_cancels_the_call) {
    struct fixture f;
    fixture_init(&f);
    struct rpc_client *client = fixture_client(&f, NULL);
    fixture_connect(&f, client);
    struct cancel_token token;
    cancel_token_init(&token);
    struct request request = request_init(REQUEST_NO_DEADLINE);
    request.cancel = &token;
    struct outcome outcome = {0};
    rpc_call(client, METHOD_HOLD, HELLO, &request, outcome_record, &outcome);
    fixture_run(&f, fixture_holds_a_call, &f);
    cancel_token_cancel(&token);
    assert_int_equal(0, outcome.count); /* in a later step */
    fixture_run(&f, outcome_known, &outcome);
    assert_status(STATUS_CANCELLED, outcome.status);
    rpc_reply(f.held[0], HELLO);
    rpc_client_free(client);
    fixture_deinit(&f);
}

/* ---- from a coroutine ----------------------------------------------------------------------- */

struct awaiting {
    struct rpc_client *client;
    uint32_t method;
    struct outcome outcome;
};

static void await_answer(void *arg) {
    struct awaiting *awaiting = arg;
    awaiting->outcome.status = rpc_call_co(awaiting->client, awaiting->method, HELLO, NULL,
                                           &awaiting->outcome.reply, &awaiting->outcome.error);
    awaiting->outcome.count++;
}

TEST("client", 1, cancelled_coroutine_gives_up_its_call) {
    struct fixture f;
    fixture_init(&f);
    struct co_pool *pool = co_pool_new(f.env, 4);
    struct rpc_client *client = fixture_client(&f, NULL);
    struct awaiting awaiting = {.client = client, .method = METHOD_HOLD};
    struct co *co;
    assert_status(STATUS_OK, co_spawn(pool, await_answer, &awaiting, &co));
    fixture_run(&f, fixture_holds_a_call, &f);
    co_cancel(co);
    fixture_run(&f, outcome_known, &awaiting.outcome);
    assert_status(STATUS_CANCELLED, awaiting.outcome.status);
    rpc_reply(f.held[0], HELLO);
    rpc_client_free(client);
    co_pool_free(pool);
    fixture_deinit(&f);
}
