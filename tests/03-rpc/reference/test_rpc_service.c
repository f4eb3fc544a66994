/* test_rpc_service.c - a table of handlers: its answers, its limits, and the stop of its tasks. */
#include "mem.h"
#include "rpc.pb-c.h"
#include "rpc_fixture.h"
#include "rpc_service.h"

enum { METHOD_QUOTE = 10, METHOD_AWAIT = 11, METHOD_RELEASE = 12, BYTES_MAX = 1024 };

static struct fixture fixture;
static struct tasks *tasks;
static struct rpc_client *client;
static struct task_event release;
static struct outcome first, second;

static enum status quote(void *arg, struct rpc_job *job, struct error *error) {
    const RpcError *request = job->message;
    (void)arg;
    if (request->retryable) return error_set(error, STATUS_NOT_FOUND, "%s", request->message);
    buf_append_string(&job->reply, request->message);
    return STATUS_OK;
}

static enum status echo_when_released(void *arg, struct rpc_job *job, struct error *error) {
    (void)arg;
    if (task_event_wait(&release, fixture.env, UINT64_MAX) != STATUS_OK)
        return error_set(error, STATUS_CANCELLED, "stopped");
    buf_append_slice(&job->reply, job->payload);
    return STATUS_OK;
}

static enum status set_release(void *arg, struct rpc_job *job, struct error *error) {
    (void)arg, (void)error;
    assert_slice_equal(SLICE_LITERAL("now"), job->payload);
    task_event_set(&release);
    return STATUS_OK;
}

static void start(void) {
    static const struct rpc_procedure table[] = {
        {METHOD_QUOTE, "quote", quote, .takes = &rpc_error__descriptor},
        {METHOD_AWAIT, "await", echo_when_released, .suspends = true}};
    struct rpc_service service = {table, ARRAY_LEN(table), .message_bytes_max = BYTES_MAX,
                                  .suspended_max = 1};
    release = (struct task_event){0};
    first = second = (struct outcome){0};
    fixture_init(&fixture);
    tasks = tasks_new(fixture.env);
    rpc_serve(fixture.server, tasks, &service);
    client = fixture_client(&fixture, NULL);
}

static void finish(void) {
    rpc_client_free(client);
    tasks_free(tasks);
    fixture_deinit(&fixture);
    buf_deinit(&first.reply);
    buf_deinit(&second.reply);
}

static enum status answer_to(struct outcome *outcome) {
    fixture_run(&fixture, outcome_known, outcome);
    outcome->count = 0;
    return outcome->status;
}

static enum status ask(uint32_t method, struct slice payload) {
    rpc_call(client, method, payload, NULL, outcome_record, &second);
    return answer_to(&second);
}

static bool is_suspended(void *event) { return ((struct task_event *)event)->waiter != NULL; }

static void suspend_a_call(void) {
    rpc_call(client, METHOD_AWAIT, SLICE_LITERAL("granite"), NULL, outcome_record, &first);
    fixture_run(&fixture, is_suspended, &release);
}

TEST("1", 0, a_handler_gets_its_message_and_answers_with_its_reply_or_its_error) {
    RpcError request = RPC_ERROR__INIT;
    start();
    request.message = (char[]){"slate"};
    rpc_call_message(client, METHOD_QUOTE, &request.base, NULL, outcome_record, &first);
    assert_status(STATUS_OK, answer_to(&first));
    assert_slice_equal(SLICE_LITERAL("slate"), buf_slice(&first.reply));
    request.retryable = true;
    rpc_call_message(client, METHOD_QUOTE, &request.base, NULL, outcome_record, &first);
    assert_status(STATUS_NOT_FOUND, answer_to(&first));
    assert_string_equal("slate", first.error.message);
    finish();
}

TEST("1", 0, malformed_and_oversized_requests_reach_no_handler) {
    static const uint8_t large[BYTES_MAX + 1];
    start();
    assert_status(STATUS_INVALID, ask(METHOD_QUOTE, SLICE_LITERAL("\xff")));
    assert_status(STATUS_TOO_LARGE, ask(METHOD_AWAIT, slice_of(large, sizeof(large))));
    finish();
}

TEST("1", 0, a_suspended_call_keeps_its_payload_and_its_place_until_it_ends) {
    start();
    suspend_a_call();
    assert_status(STATUS_BUSY, ask(METHOD_AWAIT, SLICE_LITERAL("another payload")));
    task_event_set(&release);
    assert_status(STATUS_OK, answer_to(&first));
    assert_slice_equal(SLICE_LITERAL("granite"), buf_slice(&first.reply));
    task_event_set(&release);
    assert_status(STATUS_OK, ask(METHOD_AWAIT, SLICE_EMPTY));
    finish();
}

TEST("1", 0, a_one_way_service_takes_messages_and_no_calls) {
    static const struct rpc_procedure row = {METHOD_RELEASE, "release", .run = set_release};
    start();
    rpc_serve(fixture.server, tasks, &(struct rpc_service){&row, 1, .is_one_way = true});
    suspend_a_call();
    assert_status(STATUS_UNSUPPORTED, ask(METHOD_RELEASE, SLICE_LITERAL("now")));
    assert_true(rpc_send(client, METHOD_RELEASE, SLICE_LITERAL("now")));
    assert_status(STATUS_OK, answer_to(&first));
    finish();
}

TEST("1", 0, a_stop_answers_the_suspended_calls_and_refuses_later_ones) {
    start();
    suspend_a_call();
    tasks_stop(tasks);
    assert_status(STATUS_CANCELLED, answer_to(&first));
    assert_status(STATUS_UNAVAILABLE, ask(METHOD_QUOTE, SLICE_EMPTY));
    finish();
}
