/* test_plain_counter_client.c - the client's side of plain_counter.h, against a scripted server. */
#include "plain_counter.h"

#include <dlfcn.h>
#include <inttypes.h>

#include "co.h"
#include "env_impl.h"
#include "mem.h"
#include "property.h"
#include "rpc_fixture.h"

#define LONG_NS (1000 * NS_PER_S)
/* In a script, these two stand for misbehaviour. Any other status is the answer. */
#define NO_ANSWER STATUS_WOULD_BLOCK
#define MALFORMED_ANSWER STATUS_CORRUPT

enum { CLIENT_ID = 77, AMOUNT = -5, TOTAL = 42 };

struct attempt {
    enum status answer;
    uint64_t sequence, arrived_ns, deadline_ns;
};

static struct {
    struct fixture fixture;
    struct co_pool *coroutines;
    struct counter_client client;
    struct attempt script[COUNTER_ATTEMPTS];
    size_t attempts;
    bool retries, is_done;
    uint64_t pause_ns[COUNTER_ATTEMPTS + 1]; /* requested after this many attempts */
    enum status status;
    int64_t total;
    struct error error;
} world;

/* The env of counter_increment. Its clock advances only by the pauses that the client requests. */
static struct {
    struct env env;
    struct env_core core;
    uint64_t now_ns;
} virtual_time;

static uint64_t virtual_now_ns(struct env *env) {
    (void)env;
    return virtual_time.now_ns;
}

static void virtual_random(struct env *env, const char *component, struct prng *out) {
    (void)env;
    env_random(world.fixture.env, component, out);
}

static void virtual_random_bytes(struct env *env, void *out, size_t len) {
    (void)env;
    env_random_bytes(world.fixture.env, out, len);
}

static void open_virtual_time(void) {
    static const struct env_ops ops = {.now_ns = virtual_now_ns,
                                       .wall_ns = virtual_now_ns,
                                       .random = virtual_random,
                                       .random_bytes = virtual_random_bytes};
    env_core_init(&virtual_time.core);
    virtual_time.env = (struct env){&ops, &virtual_time.core, env_log(world.fixture.env)};
    virtual_time.now_ns = env_now_ns(world.fixture.env);
}

/* If the client is pausing, records for how long, and ends the pause at once. */
static void skip_pause(void) {
    uint64_t deadline_ns = env_core_next_deadline_ns(&virtual_time.core);
    if (deadline_ns == UINT64_MAX) return;
    world.pause_ns[world.attempts] += deadline_ns - virtual_time.now_ns;
    virtual_time.now_ns = deadline_ns;
    env_core_fire_timers(&virtual_time.core, deadline_ns);
}

static void on_add(void *arg, struct rpc_call *call, struct slice payload) {
    CounterRequest *request = counter_request__unpack(NULL, payload.len, payload.data);
    CounterReply reply = COUNTER_REPLY__INIT;
    struct error error;
    (void)arg;
    assert_holds(0, world.attempts < COUNTER_ATTEMPTS, "there are more than %d attempts",
                 COUNTER_ATTEMPTS);
    assert_holds(0, request != NULL, "the payload is not a packed CounterRequest");
    assert_int_equal(CLIENT_ID, request->client_id);
    assert_string_equal("stones", request->name);
    assert_int_equal(AMOUNT, request->amount);
    struct attempt *attempt = &world.script[world.attempts++];
    attempt->sequence = reply.sequence = request->sequence;
    attempt->arrived_ns = env_now_ns(world.fixture.env);
    attempt->deadline_ns = rpc_call_request(call)->deadline_ns;
    counter_request__free_unpacked(request, NULL);
    note("attempt %zu has sequence number %" PRIu64 "; its answer is %s", world.attempts,
         attempt->sequence,
         attempt->answer == MALFORMED_ANSWER ? "malformed"
         : attempt->answer == NO_ANSWER      ? "never sent"
                                             : status_name(attempt->answer));
    reply.total = TOTAL;
    error_set(&error, attempt->answer, "as scripted");
    if (attempt->answer == STATUS_OK)
        rpc_reply_message(call, &reply.base);
    else if (attempt->answer == MALFORMED_ANSWER)
        rpc_reply(call, SLICE_LITERAL("\x08\xff"));
    else if (attempt->answer == NO_ANSWER)
        world.fixture.held[world.fixture.held_count++] = call;
    else
        rpc_reply_error(call, &error);
}

static void open_world(void) {
    memset(&world, 0, sizeof(world));
    fixture_init(&world.fixture);
    struct rpc_method add = {COUNTER_METHOD__COUNTER_ADD, "add", .on_call = on_add};
    rpc_server_register(world.fixture.server, &add);
    world.coroutines = co_pool_new(world.fixture.env, 1);
    open_virtual_time();
    world.client = (struct counter_client){.connection = fixture_client(&world.fixture, NULL),
                                           .id = CLIENT_ID,
                                           .timeout_ns = LONG_NS,
                                           .backoff_min_ns = NS_PER_S,
                                           .backoff_max_ns = 20 * NS_PER_S};
    env_random(world.fixture.env, "counter", &world.client.prng);
    fixture_connect(&world.fixture, world.client.connection);
}

static void close_world(void) {
    while (world.fixture.held_count > 0)
        rpc_reply(world.fixture.held[--world.fixture.held_count], SLICE_EMPTY);
    rpc_client_free(world.client.connection);
    co_pool_free(world.coroutines);
    env_core_deinit(&virtual_time.core);
    fixture_deinit(&world.fixture);
}

static void run_client(void *arg) {
    CounterRequest request = COUNTER_REQUEST__INIT;
    (void)arg;
    request.client_id = CLIENT_ID;
    request.sequence = 3;
    request.name = "stones";
    request.amount = AMOUNT;
    if (world.retries)
        world.status =
            counter_increment(&world.client, "stones", AMOUNT, &world.total, &world.error);
    else
        world.status = counter_call(&world.client, &request, &world.total, &world.error);
    world.is_done = true;
}

static bool is_done(void *arg) {
    skip_pause();
    return *(bool *)arg;
}

static enum status run(bool retries) {
    world.retries = retries;
    world.is_done = false;
    world.attempts = 0;
    world.total = 0;
    world.error = (struct error){0};
    world.client.env = retries ? &virtual_time.env : world.fixture.env;
    memset(world.pause_ns, 0, sizeof(world.pause_ns));
    assert_ok(co_spawn(world.coroutines, run_client, NULL, NULL), NULL);
    fixture_await(&world.fixture, is_done, &world.is_done, "the client's function never returned");
    return world.status;
}

static enum status call(void) { return run(false); }
static enum status increment(void) { return run(true); }

static void assert_attempts(size_t count, uint64_t sequence) {
    assert_holds(0, world.attempts == count, "there should be %zu attempts, but there were %zu",
                 count, world.attempts);
    for (size_t i = 0; i < count; i++)
        assert_holds(5, world.script[i].sequence == sequence,
                     "attempt %zu should have sequence number %" PRIu64 ", but has %" PRIu64, i + 1,
                     sequence, world.script[i].sequence);
}

/* ---- counter_call --------------------------------------------------------------------------- */

TEST("service.5", 0, an_attempt_returns_the_total) {
    open_world();
    assert_status(STATUS_OK, call());
    assert_int_equal(TOTAL, world.total);
    assert_attempts(1, 3);
    close_world();
}

TEST("service.5", 0, an_attempt_returns_the_error_of_the_server) {
    open_world();
    world.script[0].answer = STATUS_BUSY;
    assert_status(STATUS_BUSY, call());
    assert_attempts(1, 3);
    close_world();
}

TEST("service.5", 0, a_malformed_reply_is_invalid) {
    open_world();
    world.script[0].answer = MALFORMED_ANSWER;
    assert_status(STATUS_INVALID, call());
    assert_holds(0, world.error.status == STATUS_INVALID,
                 "the error was not filled in with error_set");
    close_world();
}

TEST("service.5", 0, an_unanswered_attempt_ends_at_its_deadline) {
    open_world();
    assert_status(STATUS_OK, call());
    uint64_t left_ns = world.script[0].deadline_ns - world.script[0].arrived_ns;
    assert_holds(0, left_ns > LONG_NS / 2 && left_ns < LONG_NS + NS_PER_S,
                 "the call's deadline should be client->timeout_ns from now");
    world.script[0].answer = NO_ANSWER;
    world.client.timeout_ns = NS_PER_MS;
    assert_status(STATUS_DEADLINE, call());
    close_world();
}

/* The grader's leak check misses what a coroutine allocates, so ask its allocator. */
static size_t allocated_bytes(void) {
    size_t (*count)(void) =
        (size_t (*)(void))dlsym(RTLD_DEFAULT, "__sanitizer_get_current_allocated_bytes");
    return count != NULL ? count() : 0;
}

TEST("service.5", 0, attempts_do_not_leak_memory) {
    enum { WARM_UP = 10, ROUNDS = 50, SMALLEST_LEAK_BYTES = 8 };
    static const enum status answers[] = {STATUS_OK, STATUS_BUSY, MALFORMED_ANSWER};
    size_t before = 0;
    open_world();
    for (int round = -WARM_UP; round < ROUNDS; round++) {
        if (round == 0) before = allocated_bytes();
        for (size_t i = 0; i < ARRAY_LEN(answers); i++) {
            world.script[0].answer = answers[i];
            assert_status(answers[i] == MALFORMED_ANSWER ? STATUS_INVALID : answers[i], call());
        }
    }
    size_t after = allocated_bytes();
    harness_begin_case(); /* the notes would not help */
    assert_holds(0, after < before + ROUNDS * SMALLEST_LEAK_BYTES,
                 "counter_call leaks a buffer or a message, after a reply or after a failure");
    close_world();
}

/* ---- counter_increment ---------------------------------------------------------------------- */

TEST("service.6", 5, three_attempts_have_one_sequence_number) {
    open_world();
    world.script[0].answer = STATUS_DEADLINE;
    world.script[1].answer = STATUS_UNKNOWN_OUTCOME;
    assert_status(STATUS_OK, increment());
    assert_attempts(3, 1);
    assert_int_equal(TOTAL, world.total);
    close_world();
}

TEST("service.6", 5, a_request_that_is_given_up_uses_up_its_number) {
    open_world();
    for (size_t i = 0; i < COUNTER_ATTEMPTS; i++)
        world.script[i].answer = STATUS_DEADLINE;
    assert_status(STATUS_DEADLINE, increment());
    assert_attempts(COUNTER_ATTEMPTS, 1);
    world.script[0].answer = STATUS_OK;
    assert_status(STATUS_OK, increment());
    assert_attempts(1, 2);
    close_world();
}

static void fail_every_attempt(void) {
    harness_begin_case();
    note("backoff_min_ns is 1 s, and backoff_max_ns is 20 s");
    for (size_t i = 0; i < COUNTER_ATTEMPTS; i++)
        world.script[i].answer = i % 2 ? STATUS_DEADLINE : STATUS_BUSY;
    assert_status(STATUS_DEADLINE, increment());
    assert_attempts(COUNTER_ATTEMPTS, world.script[0].sequence);
}

static uint64_t ceiling_ns(size_t doublings) {
    uint64_t doubled_ns = world.client.backoff_min_ns << doublings;
    return doubled_ns < world.client.backoff_max_ns ? doubled_ns : world.client.backoff_max_ns;
}

static double seconds(uint64_t duration_ns) { return (double)duration_ns / (double)NS_PER_S; }

/* The first pause may already count as one doubling. */
TEST("service.6", 0, the_pause_between_attempts_grows) {
    open_world();
    for (uint64_t seed = 1; seed <= 8; seed++) {
        prng_seed(&world.client.prng, seed);
        fail_every_attempt();
        for (size_t i = 1; i < COUNTER_ATTEMPTS; i++) {
            assert_holds(0, world.pause_ns[i] >= ceiling_ns(i - 1) / 2,
                         "the pause after attempt %zu is shorter than half its ceiling: %.2f s, "
                         "with a ceiling of %.0f s",
                         i, seconds(world.pause_ns[i]), seconds(ceiling_ns(i - 1)));
            assert_holds(0, world.pause_ns[i] <= ceiling_ns(i),
                         "the pause after attempt %zu is longer than its ceiling: %.2f s, with a "
                         "ceiling of %.0f s",
                         i, seconds(world.pause_ns[i]), seconds(ceiling_ns(i - 1)));
        }
    }
    close_world();
}

TEST("service.6", 0, clients_that_fail_together_do_not_return_together) {
    enum { CLIENTS = 8 };
    uint64_t first_ns[COUNTER_ATTEMPTS];
    bool differs[COUNTER_ATTEMPTS] = {0};
    open_world();
    for (uint64_t seed = 1; seed <= CLIENTS; seed++) {
        prng_seed(&world.client.prng, seed);
        fail_every_attempt();
        if (seed == 1) memcpy(first_ns, world.pause_ns, sizeof(first_ns));
        for (size_t i = 1; i < COUNTER_ATTEMPTS; i++)
            differs[i] |= world.pause_ns[i] != first_ns[i];
    }
    for (size_t i = 1; i < COUNTER_ATTEMPTS; i++)
        assert_holds(0, differs[i],
                     "the pause after attempt %zu has no jitter: it was %.2f s for each of %d "
                     "different states of client->prng",
                     i, seconds(first_ns[i]), CLIENTS);
    close_world();
}

TEST("service.6", 0, no_pause_follows_the_last_attempt) {
    open_world();
    fail_every_attempt();
    assert_holds(0, world.pause_ns[COUNTER_ATTEMPTS] == 0,
                 "that was the last attempt, so counter_increment must return without a pause");
    close_world();
}

PROPERTY_TEST("service.6", 5, any_failures_are_retried_only_if_that_may_help, 25) {
    static const enum status curable[] = {STATUS_DEADLINE, STATUS_UNKNOWN_OUTCOME, STATUS_BUSY,
                                          STATUS_UNAVAILABLE, STATUS_CLOSED};
    static const enum status final[] = {STATUS_OK, STATUS_INVALID, STATUS_IO};
    open_world();
    for (uint64_t sequence = 1; sequence == 1 || draw_more(sequence, 4); sequence++) {
        size_t failures = (size_t)draw_u64(0, COUNTER_ATTEMPTS);
        size_t last = failures < COUNTER_ATTEMPTS ? failures : COUNTER_ATTEMPTS - 1;
        for (size_t i = 0; i < COUNTER_ATTEMPTS; i++)
            world.script[i].answer = i < failures ? draw_from(curable) : STATUS_OK;
        if (failures < COUNTER_ATTEMPTS) world.script[last].answer = draw_from(final);
        note("counter_increment");
        enum status status = increment();
        assert_attempts(last + 1, sequence);
        assert_status(world.script[last].answer, status);
        assert_holds(0, world.pause_ns[last + 1] == 0, "a pause followed the last attempt");
    }
    close_world();
}
