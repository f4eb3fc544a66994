/* test_txn_forged.c - commits, PREPAREs and PROBEs that no gateway sends. None of them may end a
 * leader, hold its loop, or keep latches for good. */
#include "harness.h"
#include "prepare_fixture.h"
#include "rpc.h"

/* A part under the name "b" that writes nothing, to the first range. */
struct forgery {
    Cairn__TxnId id;
    ProtobufCBinaryData names[2];
    Cairn__TxnCommit part;
};

static void forge(struct forgery *forgery, struct node *node) {
    struct txn_id id = new_id(node);
    *forgery = (struct forgery){CAIRN__TXN_ID__INIT, {{0}}, CAIRN__TXN_COMMIT__INIT};
    forgery->id.begin = id.begin;
    forgery->id.random = id.random;
    forgery->names[0] = rpc_bytes(SLICE_LITERAL("a"));
    forgery->names[1] = forgery->part.participant = rpc_bytes(SLICE_LITERAL("b"));
    forgery->part.id = forgery->part.commit_id = &forgery->id;
    forgery->part.participants = forgery->names;
    forgery->part.n_participants = ARRAY_LEN(forgery->names);
    forgery->part.rank = 1;
}

static enum status send_forgery(struct node *node, uint32_t command,
                                const struct forgery *forgery) {
    struct buf payload = BUF_INIT, reply = BUF_INIT;
    rpc_pack(&payload, &forgery->part.base);
    struct kv_call call = {
        .command = command, .payload = buf_slice(&payload), .request = node_request(node)};
    enum status status = kv_await(node->ranges->kv, &call, &reply, NULL);
    buf_deinit(&payload);
    buf_deinit(&reply);
    return status;
}

static void name_overlong(void *node) {
    static char overlong[5 * MVCC_MAX_KEY_BYTES];
    struct forgery forgery;
    memset(overlong, 'b', sizeof(overlong) - 1);
    struct part part = {.id = new_id(node), .writes = overlong};
    assert_status(STATUS_INVALID, probe(node, &part).status);
    forge(&forgery, node);
    forgery.part.participant = rpc_bytes(slice_of_string(overlong));
    assert_status(STATUS_INVALID, send_forgery(node, TXN_COMMIT, &forgery));
}
TEST("10", 0, no_record_is_written_under_an_overlong_key) { run_prepared(name_overlong); }

/* Each copy of a key would conflict with each copy in the next commit. */
static void repeat_keys(void *node) {
    Cairn__TxnWrite write = CAIRN__TXN_WRITE__INIT, *writes[] = {&write, &write};
    Cairn__TxnSpan wide = CAIRN__TXN_SPAN__INIT, inner = CAIRN__TXN_SPAN__INIT;
    Cairn__TxnSpan *reads[] = {&wide, &inner};
    struct forgery forgery;
    write.key = wide.start = rpc_bytes(SLICE_LITERAL("b"));
    inner.start = rpc_bytes(SLICE_LITERAL("c"));
    wide.end = inner.end = rpc_bytes(SLICE_LITERAL("d"));
    forge(&forgery, node);
    forgery.part.writes = writes;
    forgery.part.n_writes = ARRAY_LEN(writes);
    assert_status(STATUS_INVALID, send_forgery(node, TXN_COMMIT, &forgery));
    forge(&forgery, node);
    forgery.part.reads = reads;
    forgery.part.n_reads = ARRAY_LEN(reads);
    assert_status(STATUS_INVALID, send_forgery(node, TXN_COMMIT, &forgery));
}
TEST("10", 0, a_commit_reads_a_key_once_and_writes_it_once) { run_prepared(repeat_keys); }

static void name_too_many(void *node) {
    static ProtobufCBinaryData names[100 * 1000];
    static const uint8_t name[MVCC_MAX_KEY_BYTES];
    struct forgery forgery;
    forge(&forgery, node);
    names[0] = forgery.part.participant;
    forgery.part.participants = names;
    forgery.part.n_participants = ARRAY_LEN(names);
    assert_status(STATUS_TOO_LARGE, send_forgery(node, TXN_PREPARE, &forgery));
    forgery.part.n_participants = 2100;
    for (size_t i = 1; i < forgery.part.n_participants; i++)
        names[i] = rpc_bytes(slice_of(name, sizeof(name)));
    assert_status(STATUS_TOO_LARGE, send_forgery(node, TXN_PREPARE, &forgery));
}
TEST("10", 0, a_prepare_that_cannot_be_kept_or_asked_about_is_refused) {
    run_prepared(name_too_many);
}

static void name_parents(void *node) {
    struct forgery forgery;
    forge(&forgery, node);
    forgery.part.names_parent = true;
    forgery.names[0] = forgery.part.participant;
    assert_status(STATUS_INVALID, send_forgery(node, TXN_PREPARE, &forgery));
    forgery.names[0] = rpc_bytes(SLICE_LITERAL("c"));
    assert_status(STATUS_INVALID, send_forgery(node, TXN_PREPARE, &forgery));
    assert_int_equal(0, store_status(((struct node *)node)->ranges->mvcc.store).undecided);
}
TEST("10", 0, parts_cannot_be_each_others_parents) { run_prepared(name_parents); }

static void use_an_id_twice(void *node) {
    char value[16];
    put_alone(node, "k", "old");
    struct part whole = {.range = 1, .id = new_id(node), .writes = "z", .value = "1"};
    struct part part = {.id = whole.id, .writes = "k", .value = "new", .other = "z"};
    assert_true(commit_part(node, &whole).timestamp != 0);
    assert_int_equal(CAIRN__TXN_OUTCOME__TXN_PREPARED, prepare(node, &part).outcome);
    assert_string_equal("old", get_alone(node, "k", value));
}
TEST("10", 0, a_prepare_under_the_id_of_an_earlier_commit_is_aborted) {
    struct node node;
    node_start(&node, &(struct node_options){.borders = {"m"}});
    node_spawn(&node, use_an_id_twice, &node);
    node_run(&node);
    node_stop(&node);
}

static void raise_twice(void *node) {
    Cairn__TxnSpan keys = CAIRN__TXN_SPAN__INIT;
    Cairn__TxnFence fence = CAIRN__TXN_FENCE__INIT, *fences[] = {&fence, &fence};
    struct forgery forgery;
    fence.prefix = keys.start = rpc_bytes(SLICE_LITERAL("b"));
    keys.end = rpc_bytes(SLICE_LITERAL("c"));
    fence.keys = &keys;
    forge(&forgery, node);
    forgery.part.raised = fences;
    forgery.part.n_raised = ARRAY_LEN(fences);
    assert_status(STATUS_INVALID, send_forgery(node, TXN_COMMIT, &forgery));
    struct txn *txn = node_begin(node);
    txn_raise_fence(txn, SLICE_LITERAL("b"));
    txn_raise_fence(txn, SLICE_LITERAL("b"));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}
TEST("10", 0, a_commit_raises_a_fence_once) { run_prepared(raise_twice); }
