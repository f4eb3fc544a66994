/* test_mvcc_fence.c - whoever works with keys whose meaning has changed is told, and nobody
 * else. */
#include <stdio.h>

#include "env_uv.h"
#include "harness.h"
#include "mem.h"
#include "memtable.h"
#include "prng.h"
#include "rpc.h"
#include "solo_node.h"

/* A command that does nothing but raise the fence that its payload names. */
enum { RAISE = 60 };

struct fixture {
    struct env *env;
    struct solo_node node;
    struct command raise;
    const char *dir;
    bool survives; /* what it wrote is there when it starts again */
    struct buf reply;
};

static enum status declare_raise(struct evaluation *evaluation, struct error *error) {
    (void)error;
    struct slice *prefix = ARENA_NEW(evaluation->arena, struct slice);
    *prefix = arena_dup_slice(evaluation->arena, evaluation->payload);
    evaluation->decoded = prefix;
    evaluation->needs_ticket = true;
    declaration_add(evaluation,
                    mvcc_fence_span(evaluation->command->context, *prefix, evaluation->arena),
                    SPAN_WRITE);
    return STATUS_OK;
}

static enum status evaluate_raise(struct evaluation *evaluation, struct error *error) {
    (void)error;
    const struct slice *prefix = evaluation->decoded;
    evaluation_stamps(evaluation, evaluation->ticket);
    mvcc_fence_raise(evaluation, evaluation->command->context, *prefix, evaluation->ticket, 0);
    mvcc_fences_sweep(evaluation, evaluation->command->context, 1);
    buf_append(evaluation->reply, &evaluation->ticket, sizeof evaluation->ticket);
    return STATUS_OK;
}

static enum status load(void *mvcc, struct error *error) { return mvcc_fences_load(mvcc, error); }

static void open_node(struct fixture *fixture) {
    struct engine_options options = {.dir = fixture->dir, .own_log = fixture->survives};
    struct error error;
    assert_ok(solo_node_open(&fixture->node, fixture->env, "mem", &options, &error), &error);
    struct mvcc_store *mvcc = &fixture->node.mvcc;
    fixture->raise =
        (struct command){RAISE, COMMAND_WRITE, "raise", mvcc, declare_raise, evaluate_raise};
    store_register(mvcc->store, &fixture->raise);
    store_on_lead(mvcc->store, load, mvcc);
    solo_node_lead(&fixture->node);
}

static void start(struct fixture *fixture, bool survives) {
    *fixture = (struct fixture){.dir = harness_tmpdir(), .survives = survives};
    struct log log;
    log_init_null(&log);
    fixture->env = env_uv_new(&log);
    open_node(fixture);
}

static void finish(struct fixture *fixture) {
    solo_node_close(&fixture->node);
    env_uv_free(fixture->env);
    buf_deinit(&fixture->reply);
}

/* ---- one command ---------------------------------------------------------------------------- */

struct asking {
    struct fixture *fixture;
    bool answered;
    enum status status;
};

static void on_answer(void *arg, const struct store_result *result) {
    struct asking *asking = arg;
    asking->answered = true;
    asking->status = result->status;
    buf_clear(&asking->fixture->reply);
    buf_append_slice(&asking->fixture->reply, result->reply);
    env_stop(asking->fixture->env);
}

static void ask(struct fixture *fixture, uint32_t command, struct slice payload,
                struct asking *asking) {
    struct request request = request_init(REQUEST_NO_DEADLINE);
    *asking = (struct asking){.fixture = fixture};
    store_execute(fixture->node.mvcc.store, command, payload, &request, on_answer, asking);
}

static enum status await(struct asking *asking) {
    while (!asking->answered)
        env_run(asking->fixture->env);
    return asking->status;
}

static hlc_timestamp raise_fence(struct fixture *fixture, const char *prefix) {
    struct asking asking;
    hlc_timestamp ticket;
    ask(fixture, RAISE, slice_of_string(prefix), &asking);
    assert_status(STATUS_OK, await(&asking));
    memcpy(&ticket, fixture->reply.data, sizeof ticket);
    return ticket;
}

static hlc_timestamp now(struct fixture *fixture) { return fixture->node.tickets->known; }

/* A read of a key by somebody who knew at `since` what the keys with the prefix mean. */
static void ask_to_read(struct fixture *fixture, const char *prefix, hlc_timestamp since,
                        hlc_timestamp moment, struct asking *asking) {
    Cairn__KvFence fence = CAIRN__KV_FENCE__INIT, *fences[] = {&fence};
    Cairn__KvGet message = CAIRN__KV_GET__INIT;
    struct buf payload = BUF_INIT;
    fence.prefix = rpc_bytes(slice_of_string(prefix));
    fence.since = since;
    message.read_timestamp = moment;
    message.fences = fences;
    message.n_fences = 1;
    rpc_pack(&payload, &message.base);
    ask(fixture, MVCC_GET, buf_slice(&payload), asking);
    buf_deinit(&payload);
}

/* moment 0: now. */
static enum status read_as_of(struct fixture *fixture, const char *prefix, hlc_timestamp since,
                              hlc_timestamp moment) {
    struct asking asking;
    ask_to_read(fixture, prefix, since, moment, &asking);
    return await(&asking);
}

/* ---- who is told ---------------------------------------------------------------------------- */

TEST("11", 1, a_reader_who_has_not_heard_of_a_fence_is_told_and_others_are_not) {
    struct fixture fixture;
    start(&fixture, false);
    hlc_timestamp before = raise_fence(&fixture, "another"), raised = raise_fence(&fixture, "t");
    assert_status(STATUS_OUTDATED, read_as_of(&fixture, "t", before, 0));
    assert_status(STATUS_OK, read_as_of(&fixture, "t", raised, 0));
    assert_status(STATUS_OK, read_as_of(&fixture, "tt", before, 0));
    assert_status(STATUS_OK, read_as_of(&fixture, "", before, 0));
    finish(&fixture);
}

TEST("11", 1, a_snapshot_meets_the_fences_of_its_time) {
    struct fixture fixture;
    start(&fixture, false);
    hlc_timestamp first = raise_fence(&fixture, "t"), between = raise_fence(&fixture, "other");
    hlc_timestamp second = raise_fence(&fixture, "t");
    assert_status(STATUS_OK, read_as_of(&fixture, "t", first, between));
    assert_status(STATUS_OUTDATED, read_as_of(&fixture, "t", first - 1, between));
    assert_status(STATUS_OUTDATED, read_as_of(&fixture, "t", first, second));
    finish(&fixture);
}

TEST("11", 1, a_reader_meets_a_fence_that_is_not_applied_yet) {
    struct fixture fixture;
    struct asking raising, reading;
    start(&fixture, false);
    hlc_timestamp before = raise_fence(&fixture, "other");
    solo_replicator_hold(fixture.node.solo, true);
    ask(&fixture, RAISE, SLICE_LITERAL("t"), &raising);
    ask_to_read(&fixture, "t", before, 0, &reading);
    solo_replicator_hold(fixture.node.solo, false);
    assert_status(STATUS_OUTDATED, await(&reading));
    assert_status(STATUS_OK, await(&raising));
    finish(&fixture);
}

TEST("11", 0, a_new_leader_and_a_node_that_starts_again_know_the_fences) {
    struct fixture fixture;
    start(&fixture, true);
    hlc_timestamp before = raise_fence(&fixture, "other"), raised = raise_fence(&fixture, "t");
    for (int i = 0; i < 2; i++) {
        if (i == 0) {
            solo_replicator_depose(fixture.node.solo, false);
            solo_node_lead(&fixture.node);
        } else {
            solo_node_close(&fixture.node);
            open_node(&fixture);
        }
        assert_status(STATUS_OUTDATED, read_as_of(&fixture, "t", before, 0));
        assert_status(STATUS_OK, read_as_of(&fixture, "t", raised, 0));
    }
    finish(&fixture);
}

TEST("11", 0, a_node_that_leads_again_knows_the_fence_that_another_leader_raised) {
    struct fixture fixture;
    struct write_batch batch;
    struct evaluation elsewhere = {.batch = &batch, .rehearsal = true};
    start(&fixture, false);
    hlc_timestamp before = raise_fence(&fixture, "other"), later = raise_fence(&fixture, "other");
    assert_status(STATUS_OK, read_as_of(&fixture, "t", before, 0));
    solo_replicator_depose(fixture.node.solo, false);
    write_batch_init(&batch);
    mvcc_fence_raise(&elsewhere, &fixture.node.mvcc, SLICE_LITERAL("t"), later, 0);
    assert_status(STATUS_OK, engine_write(fixture.node.engine, &batch, NULL));
    write_batch_deinit(&batch);
    solo_node_lead(&fixture.node);
    assert_status(STATUS_OUTDATED, read_as_of(&fixture, "t", before, 0));
    finish(&fixture);
}

TEST("11", 1, an_old_reader_who_passes_a_rising_fence_does_not_hide_it_from_later_ones) {
    struct fixture fixture;
    struct asking other, raising, reading;
    start(&fixture, false);
    hlc_timestamp before = raise_fence(&fixture, "other");
    assert_status(STATUS_OK, read_as_of(&fixture, "t", before, 0));
    solo_replicator_pace(fixture.node.solo, 1);
    ask(&fixture, RAISE, SLICE_LITERAL("ahead of it"), &other);
    ask(&fixture, RAISE, SLICE_LITERAL("t"), &raising);
    ask_to_read(&fixture, "t", before, before, &reading);
    assert_status(STATUS_OK, await(&reading));
    assert_status(STATUS_OK, await(&raising));
    assert_status(STATUS_OUTDATED, read_as_of(&fixture, "t", before, 0));
    finish(&fixture);
}

/* Hundreds of ranges that each read thousands of fences at an election once held a node's loop for
 * so long that they lost their leaders again, for minutes. */
TEST("11", 0, a_new_leader_has_in_memory_only_what_it_is_asked_about_and_that_within_a_limit) {
    enum { TABLES = 10000 };
    struct fixture fixture;
    char prefix[16];
    start(&fixture, false);
    const struct mvcc_fences *fences = &fixture.node.mvcc.fences;
    for (int i = 0; i < TABLES; i++) {
        snprintf(prefix, sizeof(prefix), "t%d", i);
        (void)raise_fence(&fixture, prefix);
    }
    solo_node_lead(&fixture.node);
    assert_int_equal(0, memtable_count(fences->known));
    for (int i = 0; i < TABLES; i++) {
        snprintf(prefix, sizeof(prefix), "t%d", i);
        assert_status(STATUS_OUTDATED, read_as_of(&fixture, prefix, 1, 0));
    }
    assert_in_range(memtable_count(fences->known), 1, TABLES - 1);
    finish(&fixture);
}

TEST("11", 0, a_read_that_names_more_fences_than_anybody_needs_is_refused) {
    static Cairn__KvFence fence = CAIRN__KV_FENCE__INIT, *fences[MVCC_MAX_FENCES + 1];
    struct fixture fixture;
    struct asking asking;
    struct buf payload = BUF_INIT;
    Cairn__KvGet message = CAIRN__KV_GET__INIT;
    start(&fixture, false);
    fence.prefix = rpc_bytes(SLICE_LITERAL("a table's prefix"));
    for (message.fences = fences; message.n_fences < ARRAY_LEN(fences);)
        fences[message.n_fences++] = &fence;
    rpc_pack(&payload, &message.base);
    ask(&fixture, MVCC_GET, buf_slice(&payload), &asking);
    assert_status(STATUS_TOO_LARGE, await(&asking));
    buf_deinit(&payload);
    finish(&fixture);
}

/* ---- forgetting ----------------------------------------------------------------------------- */

static size_t count_stored(struct fixture *fixture) {
    uint8_t lower[STORE_LOCAL_KEY_BYTES], upper[STORE_LOCAL_KEY_BYTES];
    uint64_t range = store_range(fixture->node.mvcc.store);
    struct engine_iterator_options options = {.lower = store_local_key(range, 's', lower),
                                              .upper = store_local_key(range, 's' + 1, upper)};
    struct engine_iterator *it = engine_iterator_new(fixture->node.engine, &options);
    size_t count = 0;
    for (bool any = engine_iterator_seek_first(it); any; any = engine_iterator_next(it))
        count++;
    engine_iterator_free(it);
    return count;
}

TEST("11", 2, fences_older_than_any_snapshot_are_forgotten) {
    enum { CHANGES = 2000 };
    struct fixture fixture;
    char prefix[16];
    start(&fixture, false);
    struct mvcc_store *mvcc = &fixture.node.mvcc;
    hlc_timestamp first = raise_fence(&fixture, "t");
    for (int i = 0; i < CHANGES; i++) {
        snprintf(prefix, sizeof prefix, "t%d", i);
        mvcc->threshold.allowed = now(&fixture);
        (void)raise_fence(&fixture, prefix);
    }
    assert_in_range(count_stored(&fixture), 1, 40);
    solo_node_lead(&fixture.node);
    assert_status(STATUS_OUTDATED, read_as_of(&fixture, "t", first - 1, 0));
    assert_status(STATUS_OK, read_as_of(&fixture, "t", now(&fixture), 0));
    finish(&fixture);
}

/* Beside a list of all fences ever raised. */
TEST("11", 2, nobody_misses_a_fence_however_many_are_forgotten) {
    enum { STEPS = 3000, PREFIXES = 5 };
    struct fixture fixture;
    struct prng prng;
    hlc_timestamp raised[STEPS], oldest = 0; /* no snapshot is older */
    size_t of[STEPS], count = 0, told = 0, needlessly = 0;
    static const char *const prefixes[PREFIXES] = {"a", "ab", "b", "ba", "c"};
    start(&fixture, false);
    prng_seed(&prng, 11);
    while (count < STEPS) {
        size_t prefix = prng_below(&prng, PREFIXES);
        if (prng_below(&prng, 3) == 0 || count < 2) {
            of[count] = prefix;
            raised[count++] = raise_fence(&fixture, prefixes[prefix]);
            if (prng_below(&prng, 10) == 0 && count > 20)
                fixture.node.mvcc.threshold.allowed = oldest = raised[count - 20];
            if (prng_below(&prng, 100) == 0) solo_node_lead(&fixture.node);
            continue;
        }
        hlc_timestamp since = raised[count - 1 - prng_below(&prng, count < 40 ? count : 40)];
        hlc_timestamp moment = raised[count - 1 - prng_below(&prng, count < 20 ? count : 20)];
        if (moment < oldest) continue;
        bool changed = false;
        for (size_t i = 0; i < count; i++)
            changed |= of[i] == prefix && raised[i] > since && raised[i] <= moment;
        enum status status = read_as_of(&fixture, prefixes[prefix], since, moment);
        if (changed) assert_status(STATUS_OUTDATED, status);
        told += status == STATUS_OUTDATED;
        needlessly += status == STATUS_OUTDATED && !changed;
        if (since >= oldest && !changed) assert_status(STATUS_OK, status);
    }
    assert_true(told > 100 && needlessly < told);
    finish(&fixture);
}
