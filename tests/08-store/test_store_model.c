/* test_store_model.c - entries, evaluations and commands against what their contracts say. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mem.h"
#include "plain_commands.h"
#include "plain_kv.pb-c.h"
#include "property.h"
#include "rpc.h"
#include "store.pb-c.h"
#include "store_fixture.h"

enum { TURNS = 5 /* more than any command needs when nothing is held back */, CMD_SCRIPTED = 105 };

PROPERTY_TEST("evaluation.1", 4, an_entry_adds_its_writes_only_in_the_term_of_its_evaluation, 60) {
    Cairn__StoreEntry message = CAIRN__STORE_ENTRY__INIT;
    struct write_batch writes, batch;
    struct buf payload = BUF_INIT, expected = BUF_INIT;
    struct error error;
    struct box box;
    harness_memory_tmpdir();
    box_start(&box, NULL, 0);
    write_batch_init(&writes);
    write_batch_init(&batch);
    write_batch_put(&batch, SLICE_LITERAL("\x30other"), SLICE_LITERAL("of an earlier entry"));
    for (size_t i = 0; draw_more(i, 3); i++)
        write_batch_put(&writes, SLICE_LITERAL("\x30k"), draw_slice(2, NULL));
    message.term = draw_u64(1, UINT64_MAX);
    uint64_t logged = draw_bool() ? message.term ^ UINT64_C(1) << draw_below(64) : message.term;
    bool is_cut = writes.count > 0 && logged == message.term && draw_chance(20);
    rpc_pack_head(&payload, &message.base);
    buf_append_slice(&payload, write_batch_encoded(&writes));
    buf_append_slice(&expected, write_batch_encoded(&batch));
    if (logged == message.term) buf_append_slice(&expected, write_batch_encoded(&writes));
    note("apply_writes: %u puts%s, entry->term %" PRIu64 ", applied->term %" PRIu64
         ", and a batch that has one put already",
         (unsigned)writes.count, is_cut ? " without their last byte" : "", message.term, logged);
    struct applied_entry entry = {
        .index = 1, .term = logged, .payload = slice_of(payload.data, payload.len - is_cut)};
    enum status status = store_state_machine.apply(box.store, &entry, &batch, &error);
    assert_status(is_cut ? STATUS_CORRUPT : STATUS_OK, status);
    if (!is_cut) assert_model(4, 1 + (logged == message.term ? writes.count : 0), batch.count);
    if (!is_cut) assert_slice_equal(buf_slice(&expected), write_batch_encoded(&batch));
    buf_deinit(&payload);
    buf_deinit(&expected);
    write_batch_deinit(&writes);
    write_batch_deinit(&batch);
    box_stop(&box);
}

/* ---- the path of a command ------------------------------------------------------------------ */

static struct replicator_ops solo_ops, counting_ops;
static unsigned proposals, barriers;

static void count_proposal(struct replicator *self, struct proposal *proposal) {
    proposals++;
    solo_ops.propose(self, proposal);
}

static void count_barrier(struct replicator *self, struct read_barrier *barrier) {
    barriers++;
    solo_ops.read_barrier(self, barrier);
}

static void start_counting(struct box *box, unsigned would_block_percent) {
    harness_memory_tmpdir();
    box_start(box, NULL, would_block_percent);
    counting_ops = solo_ops = *solo_replicator_replicator(box->solo)->ops;
    counting_ops.propose = count_proposal;
    counting_ops.read_barrier = count_barrier;
    solo_replicator_replicator(box->solo)->ops = &counting_ops;
    proposals = barriers = 0;
}

struct script {
    enum status status;
    size_t puts;
    bool needs_barrier;
};

static enum status declare_scripted(struct evaluation *evaluation, struct error *error) {
    const struct script *script = evaluation->command->context;
    (void)error;
    evaluation->needs_barrier = evaluation->command->kind != COMMAND_WRITE && script->needs_barrier;
    return STATUS_OK;
}

static enum status evaluate_scripted(struct evaluation *evaluation, struct error *error) {
    const struct script *script = evaluation->command->context;
    barriers = 0;
    evaluation->needs_barrier = script->needs_barrier;
    for (size_t i = 0; i < script->puts; i++)
        write_batch_put(evaluation->batch, SLICE_LITERAL("\x30k"), SLICE_EMPTY);
    return script->status == STATUS_OK ? STATUS_OK : error_set(error, script->status, "scripted");
}

EXHAUSTIVE_TEST("evaluation.2", 5, every_kind_of_evaluation_takes_exactly_the_path_that_it_needs) {
    static const enum command_kind kinds[] = {COMMAND_WRITE, COMMAND_READ, COMMAND_LOCK};
    static const char *const names[] = {"COMMAND_WRITE", "COMMAND_READ", "COMMAND_LOCK"};
    static const enum status statuses[] = {STATUS_OK, STATUS_INVALID, STATUS_NOT_FOUND};
    size_t kind = draw_below(ARRAY_LEN(kinds));
    bool writes = kinds[kind] == COMMAND_WRITE;
    struct script script = {.status = draw_from(statuses)};
    script.puts = writes ? draw_below(3) : 0;
    script.needs_barrier = draw_bool();
    struct command command = {CMD_SCRIPTED, kinds[kind],      "scripted",
                              &script,      declare_scripted, evaluate_scripted};
    struct box box;
    struct ask request;
    start_counting(&box, 0);
    store_register(box.store, &command);
    note("operation_conclude(operation, %s) for a %s with batch.count %zu and needs_barrier %d",
         status_name(script.status), names[kind], script.puts, script.needs_barrier);
    ask(&box, &request, CMD_SCRIPTED, "");
    box_turns(&box, TURNS);
    bool replicates = script.status == STATUS_OK && script.puts > 0;
    unsigned leadership_checks = barriers;
    assert_model(0, replicates, proposals);
    assert_model(5, writes && !replicates && script.needs_barrier, leadership_checks);
    assert_model(3, 1, request.answers);
    assert_status(script.status, request.status);
    box_stop(&box);
}

/* ---- cas and add, on one key ---------------------------------------------------------------- */

struct value {
    bool exists;
    size_t len;
    char bytes[32];
};

struct outcome {
    struct box *box;
    enum status status;
    bool refused;
    struct value value;
};

static struct value value_of(struct slice bytes) {
    struct value value = {.exists = true, .len = bytes.len};
    assert_true(bytes.len < sizeof(value.bytes));
    if (bytes.len > 0) memcpy(value.bytes, bytes.data, bytes.len);
    return value;
}

static struct slice bytes_of(const struct value *value) {
    return slice_of(value->bytes, value->len);
}

static void on_result(void *arg, const struct store_result *result) {
    struct outcome *outcome = arg;
    outcome->status = result->status;
    if (result->status == STATUS_OK) {
        Cairn__PlainReply *reply =
            cairn__plain_reply__unpack(NULL, result->reply.len, result->reply.data);
        outcome->refused = reply->refused;
        if (reply->n_rows > 0) outcome->value = value_of(rpc_slice(reply->rows[0]->value));
        cairn__plain_reply__free_unpacked(reply, NULL);
    }
    outcome->box->open--;
    env_stop(outcome->box->env);
}

static struct outcome run(struct box *box, uint32_t command, struct slice expected,
                          struct slice value) {
    Cairn__PlainRequest message = CAIRN__PLAIN_REQUEST__INIT;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    struct buf payload = BUF_INIT;
    struct outcome outcome = {.box = box};
    message.key = rpc_bytes(SLICE_LITERAL("k"));
    message.expected = rpc_bytes(expected);
    message.value = rpc_bytes(value);
    rpc_pack(&payload, &message.base);
    proposals = barriers = 0;
    box->open++;
    store_execute(box->store, command, buf_slice(&payload), &request, on_result, &outcome);
    box_settle(box);
    buf_deinit(&payload);
    return outcome;
}

static void check_value(const char *what, const struct value *expected,
                        const struct value *actual) {
    assert_holds(
        0, expected->exists == actual->exists && slice_equal(bytes_of(expected), bytes_of(actual)),
        "%s should hold %s, not %s", what,
        expected->exists ? quoted(bytes_of(expected)) : "no value",
        actual->exists ? quoted(bytes_of(actual)) : "no value");
}

static void check_effect(struct box *box, bool writes, const struct value *stored) {
    assert_model(0, writes, proposals);
    assert_holds(5, writes || barriers == 1,
                 "the command wrote nothing, and was answered without a leadership check");
    struct outcome read = run(box, PLAIN_GET, SLICE_EMPTY, SLICE_EMPTY);
    check_value("the key", stored, &read.value);
}

static void put(struct box *box, struct value *stored, struct slice value) {
    note("put k %s", quoted(value));
    run(box, PLAIN_PUT, SLICE_EMPTY, value);
    *stored = value_of(value);
}

static void cas(struct box *box, struct value *stored, struct slice expected, struct slice value) {
    bool matches = slice_equal(expected, bytes_of(stored));
    note("cas k %s %s", quoted(expected), quoted(value));
    struct outcome reply = run(box, PLAIN_CAS, expected, value);
    assert_status(STATUS_OK, reply.status);
    assert_model(0, !matches, reply.refused);
    check_value("the reply", stored, &reply.value);
    if (matches) *stored = value_of(value);
    check_effect(box, matches, stored);
}

static bool is_number(const struct value *value, int64_t *out) {
    char canonical[32];
    *out = strtoll(value->bytes, NULL, 10);
    snprintf(canonical, sizeof(canonical), "%" PRId64, *out);
    return strcmp(canonical, value->bytes) == 0;
}

static void add(struct box *box, struct value *stored, struct slice amount) {
    struct value text = value_of(amount);
    int64_t a = 0, b = 0;
    bool fits = (!stored->exists || is_number(stored, &a)) && is_number(&text, &b) &&
                (b < 0 ? a >= INT64_MIN - b : a <= INT64_MAX - b);
    note("add k %s", quoted(amount));
    struct outcome reply = run(box, PLAIN_ADD, SLICE_EMPTY, amount);
    assert_status(fits ? STATUS_OK : STATUS_INVALID, reply.status);
    if (fits) {
        snprintf(text.bytes, sizeof(text.bytes), "%" PRId64, a + b);
        *stored = value_of(slice_of_string(text.bytes));
        assert_model(0, false, reply.refused);
        check_value("the reply", stored, &reply.value);
    }
    check_effect(box, fits, stored);
}

RANDOM_TEST("evaluation.3", 5,
            the_commands_of_the_worked_trace_take_the_paths_that_the_lesson_shows) {
    struct box box;
    struct value stored = {0};
    start_counting(&box, 0);
    plain_commands_register(box.store);
    put(&box, &stored, SLICE_LITERAL("7"));
    add(&box, &stored, SLICE_LITERAL("1"));
    assert_string_equal("8", stored.bytes);
    cas(&box, &stored, SLICE_LITERAL("8"), SLICE_LITERAL("0"));
    cas(&box, &stored, SLICE_LITERAL("8"), SLICE_LITERAL("9"));
    assert_string_equal("0", stored.bytes);
    put(&box, &stored, SLICE_LITERAL("anna"));
    add(&box, &stored, SLICE_LITERAL("1"));
    box_stop(&box);
}

static struct value draw_value(void) {
    static const struct value others[] = {{true, 0, ""},     {true, 1, "x"},
                                          {true, 2, "xy"},   {true, 3, "x\0y"},
                                          {true, 3, "x\0z"}, {true, 19, "9223372036854775808"}};
    struct value number = {.exists = true};
    if (draw_chance(35)) return draw_from(others);
    number.len = (size_t)snprintf(number.bytes, sizeof(number.bytes), "%" PRId64,
                                  draw_i64(INT64_MIN, INT64_MAX));
    return number;
}

PROPERTY_TEST("evaluation.3", 0, cas_and_add_do_what_they_would_do_to_a_variable, 80) {
    struct box box;
    struct value stored = {0};
    bool blocks = draw_chance(10);
    if (blocks) note("half of the engine's reads return WOULD_BLOCK");
    start_counting(&box, blocks ? 50 : 0);
    plain_commands_register(box.store);
    for (size_t i = 0; draw_more(i, 30); i++) {
        struct value value = draw_value();
        size_t choice = draw_below(8);
        if (choice < 2) {
            put(&box, &stored, bytes_of(&value));
        } else if (choice < 5) {
            add(&box, &stored, bytes_of(&value));
        } else if (choice < 7) {
            struct value expected = draw_bool() ? draw_value() : stored;
            if (expected.len > 0 && draw_chance(25))
                expected.bytes[expected.len - 1] ^= 1;
            else if (expected.len > 0 && draw_chance(25))
                expected.len--;
            cas(&box, &stored, bytes_of(&expected), bytes_of(&value));
        } else {
            note("delete k");
            run(&box, PLAIN_DELETE, SLICE_EMPTY, SLICE_EMPTY);
            stored = (struct value){0};
        }
    }
    box_stop(&box);
}
