/* test_plain_counter.c - the server's side of plain_counter.h, on an engine that can fail. */
#include "plain_counter.h"

#include <inttypes.h>

#include "engine_impl.h"
#include "env_fault.h"
#include "property.h"
#include "rpc_fixture.h"

static struct {
    struct env *real, *env;
    const char *dir;
    struct engine *engine;
    struct engine_ops ops; /* the engine's own, with the three functions below */
    const struct engine_ops *inner;
    enum status get_result, write_result, sync_result; /* not OK: every such call fails */
    unsigned gets_before_failure, writes;
} store;

static struct error error;

static enum status spy_get(struct engine *engine, const struct engine_snapshot *snapshot,
                           struct slice key, unsigned flags, struct buf *out, struct error *cause) {
    if (store.get_result != STATUS_OK && store.gets_before_failure-- == 0)
        return error_set(cause, store.get_result, "the read failed");
    return store.inner->get(engine, snapshot, key, flags, out, cause);
}

static enum status spy_write(struct engine *engine, const struct write_batch *batch,
                             struct error *cause) {
    if (store.write_result != STATUS_OK)
        return error_set(cause, store.write_result, "the write failed");
    store.writes++;
    return store.inner->write(engine, batch, cause);
}

static enum status spy_sync(struct engine *engine, struct error *cause) {
    if (store.sync_result != STATUS_OK)
        return error_set(cause, store.sync_result, "the sync failed");
    return store.inner->sync(engine, cause);
}

static void open_engine(void) {
    struct engine_options options = {.dir = store.dir, .own_log = true, .log_segment_bytes = 65536};
    assert_ok(engine_open(store.env, "mem", &options, &store.engine, &error), &error);
    store.inner = store.engine->ops;
    store.ops = *store.inner;
    store.ops.get = spy_get;
    store.ops.write = spy_write;
    store.ops.sync = spy_sync;
    store.engine->ops = &store.ops;
}

static void open_store(void) {
    struct log log;
    log_init_stderr(&log, LOG_ERROR);
    memset(&store, 0, sizeof(store));
    store.real = env_uv_new(&log);
    store.env = env_fault_new(store.real, 1);
    store.dir = harness_memory_tmpdir();
    open_engine();
}

static void close_store(void) {
    engine_close(store.engine);
    env_fault_free(store.env);
    env_uv_free(store.real);
}

static void lose_power(void) {
    note("the power fails, and the server restarts");
    engine_close(store.engine);
    env_fault_power_loss(store.env, LOSE_ALL_UNSYNCED);
    open_engine();
}

static void put_raw(struct slice key, struct slice value) {
    struct write_batch batch;
    write_batch_init(&batch);
    write_batch_put(&batch, key, value);
    assert_ok(store.inner->write(store.engine, &batch, &error), &error);
    write_batch_deinit(&batch);
}

static CounterReply reply_of(uint64_t sequence, int64_t total) {
    CounterReply reply = COUNTER_REPLY__INIT;
    reply.sequence = sequence;
    reply.total = total;
    return reply;
}

static CounterRequest request_of(uint64_t client, uint64_t sequence, char *name, int64_t amount) {
    CounterRequest request = COUNTER_REQUEST__INIT;
    request.client_id = client;
    request.sequence = sequence;
    request.name = name;
    request.amount = amount;
    return request;
}

static void put_reply(struct slice key, uint64_t sequence, int64_t total) {
    CounterReply reply = reply_of(sequence, total);
    struct buf bytes = BUF_INIT;
    rpc_pack(&bytes, &reply.base);
    put_raw(key, buf_slice(&bytes));
    buf_deinit(&bytes);
}

static void assert_reply(int invariant, const char *what, const CounterReply *reply,
                         uint64_t sequence, int64_t total) {
    assert_holds(invariant, reply->sequence == sequence && reply->total == total,
                 "%s should have sequence %" PRIu64 " and total %" PRId64 ", but has %" PRIu64
                 " and %" PRId64,
                 what, sequence, total, reply->sequence, reply->total);
}

static void assert_packed(int invariant, const char *what, struct slice bytes, uint64_t sequence,
                          int64_t total) {
    CounterReply *reply = counter_reply__unpack(NULL, bytes.len, bytes.data);
    assert_holds(0, reply != NULL, "%s is not a packed CounterReply", what);
    assert_reply(invariant, what, reply, sequence, total);
    counter_reply__free_unpacked(reply, NULL);
}

static void assert_stored(int invariant, const char *what, struct slice key, uint64_t sequence,
                          int64_t total) {
    struct buf bytes = BUF_INIT;
    enum status status = store.inner->get(store.engine, NULL, key, 0, &bytes, NULL);
    assert_holds(invariant, status == STATUS_OK, "%s is not in the engine", what);
    assert_packed(invariant, what, buf_slice(&bytes), sequence, total);
    buf_deinit(&bytes);
}

#define KEY SLICE_LITERAL("key")
#define MALFORMED SLICE_LITERAL("\x08\xff")

/* ---- counter_load --------------------------------------------------------------------------- */

TEST("service.1", 0, a_stored_reply_is_loaded) {
    CounterReply reply = COUNTER_REPLY__INIT;
    open_store();
    put_reply(KEY, 300, -7);
    assert_ok(counter_load(store.engine, KEY, &reply, &error), &error);
    assert_reply(0, "the loaded reply", &reply, 300, -7);
    close_store();
}

TEST("service.1", 0, a_missing_key_loads_as_zero) {
    CounterReply reply = {.sequence = 9, .total = 9};
    open_store();
    assert_status(STATUS_OK, counter_load(store.engine, KEY, &reply, &error));
    assert_reply(0, "the reply for a missing key", &reply, 0, 0);
    assert_holds(0, reply.base.descriptor == &counter_reply__descriptor,
                 "the message was not initialized with COUNTER_REPLY__INIT");
    close_store();
}

TEST("service.1", 0, a_loaded_reply_does_not_point_into_freed_memory) {
    CounterReply reply = COUNTER_REPLY__INIT;
    open_store();
    note("a newer program stored sequence 3, total -7, and a field with the unknown number 3");
    put_raw(KEY, SLICE_LITERAL("\x08\x03\x10\x0d\x18\x01"));
    assert_ok(counter_load(store.engine, KEY, &reply, &error), &error);
    assert_reply(0, "the loaded reply", &reply, 3, -7);
    assert_holds(0, reply.base.n_unknown_fields == 0,
                 "`out` is a shallow copy of the unpacked message: its `base` still points to the "
                 "unknown field, which is freed with that message. Copy only sequence and total");
    close_store();
}

TEST("service.1", 0, malformed_stored_bytes_are_corrupt) {
    CounterReply reply = COUNTER_REPLY__INIT;
    open_store();
    put_raw(KEY, MALFORMED);
    assert_status(STATUS_CORRUPT, counter_load(store.engine, KEY, &reply, &error));
    assert_holds(0, error.status == STATUS_CORRUPT, "the error was not filled in with error_set");
    close_store();
}

TEST("service.1", 0, a_failed_read_is_not_taken_for_zero) {
    CounterReply reply = COUNTER_REPLY__INIT;
    open_store();
    store.get_result = STATUS_IO;
    assert_status(STATUS_IO, counter_load(store.engine, KEY, &reply, &error));
    close_store();
}

/* ---- counter_save --------------------------------------------------------------------------- */

static enum status save_twelve(void) {
    CounterRequest request = request_of(7, 3, "stones", 5);
    CounterReply reply = reply_of(3, 12);
    return counter_save(store.engine, &request, &reply, &error);
}

TEST("service.2", 4, a_saved_reply_survives_a_power_failure) {
    struct counter_key key;
    open_store();
    assert_ok(save_twelve(), &error);
    lose_power();
    assert_stored(4, "the counter's record", counter_name_key(&key, "stones"), 3, 12);
    assert_stored(2, "the client's record", counter_client_key(&key, 7), 3, 12);
    close_store();
}

TEST("service.2", 2, both_keys_are_written_in_one_batch) {
    open_store();
    assert_ok(save_twelve(), &error);
    assert_holds(2, store.writes == 1, "%u batches were written, and a crash can separate them",
                 store.writes);
    close_store();
}

TEST("service.2", 4, save_returns_the_error_of_a_failed_write_or_sync) {
    open_store();
    store.write_result = STATUS_BUSY;
    assert_status(STATUS_BUSY, save_twelve());
    store.write_result = STATUS_OK;
    store.sync_result = STATUS_IO;
    assert_status(STATUS_IO, save_twelve());
    close_store();
}

/* ---- counter_apply -------------------------------------------------------------------------- */

static enum status apply(uint64_t client, uint64_t sequence, char *name, int64_t amount,
                         CounterReply *reply) {
    CounterRequest request = request_of(client, sequence, name, amount);
    *reply = reply_of(0, 0);
    note("client %" PRIu64 ", request %" PRIu64 ": add %" PRId64 " to \"%.12s\"", client, sequence,
         amount, name);
    return counter_apply(store.engine, &request, reply, &error);
}

static void assert_adds(int invariant, uint64_t client, uint64_t sequence, char *name,
                        int64_t amount, int64_t total) {
    CounterReply reply;
    assert_ok(apply(client, sequence, name, amount, &reply), &error);
    assert_reply(invariant, "the reply", &reply, sequence, total);
}

static void assert_refused(int invariant, uint64_t client, uint64_t sequence, char *name,
                           int64_t amount) {
    CounterReply reply;
    unsigned writes = store.writes;
    error = (struct error){0};
    enum status status = apply(client, sequence, name, amount, &reply);
    assert_holds(invariant, status == STATUS_INVALID, "the request should be INVALID, but is %s",
                 status_name(status));
    assert_holds(invariant, store.writes == writes, "a refused request was written to the engine");
    assert_holds(0, error.status == STATUS_INVALID, "the error was not filled in with error_set");
}

TEST("service.3", 3, requests_go_as_in_the_example_of_the_lesson) {
    open_store();
    assert_adds(0, 7, 1, "stones", 5, 5);
    assert_adds(0, 9, 1, "stones", 2, 7);
    assert_adds(3, 7, 1, "stones", 5, 5);
    assert_adds(2, 7, 2, "stones", 1, 8);
    assert_refused(3, 7, 1, "stones", 5);
    close_store();
}

TEST("service.3", 2, a_duplicate_is_recognized_from_the_engine_alone) {
    struct counter_key key;
    open_store();
    note("before a restart, client 7's request 4 got the total 30; \"stones\" is now 50");
    put_reply(counter_client_key(&key, 7), 4, 30);
    put_reply(counter_name_key(&key, "stones"), 1, 50);
    assert_adds(2, 7, 4, "stones", 5, 30);
    assert_stored(2, "the counter's record", counter_name_key(&key, "stones"), 1, 50);
    assert_holds(2, store.writes == 0, "a duplicate was written to the engine");
    close_store();
}

TEST("service.3", 4, a_duplicate_is_not_acknowledged_while_syncs_fail) {
    CounterReply reply;
    open_store();
    note("every sync fails");
    store.sync_result = STATUS_IO;
    assert_status(STATUS_IO, apply(7, 1, "stones", 5, &reply));
    assert_holds(4, apply(7, 1, "stones", 5, &reply) == STATUS_IO,
                 "the duplicate should fail with IO, because nothing was synced");
    close_store();
}

TEST("service.3", 0, apply_returns_the_error_of_either_read) {
    CounterReply reply;
    open_store();
    store.get_result = STATUS_IO;
    for (unsigned good_reads = 0; good_reads < 2; good_reads++) {
        store.gets_before_failure = good_reads;
        assert_status(STATUS_IO, apply(7, 1, "stones", 5, &reply));
    }
    assert_int_equal(0, store.writes);
    close_store();
}

TEST("service.3", 0, sequence_zero_and_a_long_name_are_invalid) {
    char name[COUNTER_NAME_BYTES_MAX + 2] = {0};
    open_store();
    assert_refused(0, 7, 0, "stones", 5);
    memset(name, 'n', COUNTER_NAME_BYTES_MAX);
    assert_adds(0, 7, 1, name, 5, 5);
    name[COUNTER_NAME_BYTES_MAX] = 'n';
    assert_refused(0, 7, 2, name, 5);
    close_store();
}

TEST("service.3", 0, a_total_that_would_overflow_is_invalid) {
    open_store();
    assert_adds(0, 7, 1, "high", INT64_MAX, INT64_MAX);
    assert_refused(0, 7, 2, "high", 1);
    assert_adds(0, 7, 3, "low", INT64_MIN, INT64_MIN);
    assert_refused(0, 7, 4, "low", -1);
    close_store();
}

TEST("service.3", 3, the_largest_numbers_are_stored_whole) {
    open_store();
    assert_adds(0, UINT64_MAX, 1, "stones", INT64_MIN, INT64_MIN);
    assert_adds(0, UINT64_MAX, UINT64_MAX, "stones", 1, INT64_MIN + 1);
    assert_adds(3, UINT64_MAX, UINT64_MAX, "stones", 1, INT64_MIN + 1);
    assert_refused(3, UINT64_MAX, 1, "stones", INT64_MIN);
    close_store();
}

PROPERTY_TEST("service.3", 2, any_requests_and_power_failures_add_once, 150) {
    enum { CLIENTS = 3, NAMES = 2 };
    char *names[NAMES] = {"a", "b"};
    int64_t totals[NAMES] = {0};
    struct {
        uint64_t sequence;
        size_t name;
        int64_t amount, total;
    } latest[CLIENTS] = {0};
    open_store();
    for (size_t i = 0; draw_more(i, 25); i++) {
        size_t id = draw_below(CLIENTS), kind = draw_below(6);
        uint64_t sequence = latest[id].sequence;
        if (kind == 5) {
            lose_power();
        } else if (kind == 4 && sequence > 1) {
            assert_refused(3, id, draw_u64(1, sequence - 1), "a", 1);
        } else if (kind == 3 && sequence > 0) {
            assert_adds(3, id, sequence, names[latest[id].name], latest[id].amount,
                        latest[id].total);
        } else {
            size_t name = latest[id].name = draw_below(NAMES);
            latest[id].sequence += draw_u64(1, 3); /* lost requests leave gaps */
            latest[id].amount = draw_i64(-1000, 1000);
            latest[id].total = totals[name] += latest[id].amount;
            assert_adds(2, id, latest[id].sequence, names[name], latest[id].amount, totals[name]);
        }
    }
    close_store();
}

/* ---- counter_on_add ------------------------------------------------------------------------- */

static struct {
    struct fixture fixture;
    struct rpc_client *client;
    struct outcome outcome;
} net;

static void open_server(void) {
    open_store();
    fixture_init(&net.fixture);
    counter_register(net.fixture.server, store.engine);
    net.client = fixture_client(&net.fixture, NULL);
}

static void close_server(void) {
    rpc_client_free(net.client);
    buf_deinit(&net.outcome.reply);
    fixture_deinit(&net.fixture);
    close_store();
}

/* Calls are handled in order, so the reply to the second one marks the handler's return. */
static enum status call_with(struct slice payload) {
    struct outcome echo = {0};
    net.outcome.count = 0;
    rpc_call(net.client, COUNTER_METHOD__COUNTER_ADD, payload, NULL, outcome_record, &net.outcome);
    rpc_call(net.client, METHOD_ECHO, SLICE_EMPTY, NULL, outcome_record, &echo);
    fixture_run(&net.fixture, outcome_known, &echo);
    buf_deinit(&echo.reply);
    assert_holds(1, net.outcome.count == 1, "the handler returned without answering the call");
    return net.outcome.status;
}

static enum status call_add(uint64_t sequence, int64_t amount) {
    CounterRequest request = request_of(7, sequence, "stones", amount);
    struct buf payload = BUF_INIT;
    rpc_pack(&payload, &request.base);
    enum status status = call_with(buf_slice(&payload));
    buf_deinit(&payload);
    return status;
}

TEST("service.4", 1, a_call_is_answered_with_the_total) {
    open_server();
    assert_status(STATUS_OK, call_add(1, 5));
    assert_status(STATUS_OK, call_add(2, -8));
    assert_packed(0, "the reply", buf_slice(&net.outcome.reply), 2, -3);
    close_server();
}

TEST("service.4", 1, a_malformed_call_is_answered_with_invalid) {
    open_server();
    assert_status(STATUS_INVALID, call_with(MALFORMED));
    assert_status(STATUS_INVALID, call_with(SLICE_EMPTY));
    close_server();
}

TEST("service.4", 4, a_call_whose_sync_fails_is_answered_with_that_error) {
    open_server();
    store.sync_result = STATUS_IO;
    enum status status = call_add(1, 5);
    assert_holds(4, status == STATUS_IO, "the sync failed with IO, but the answer is %s",
                 status_name(status));
    close_server();
}
