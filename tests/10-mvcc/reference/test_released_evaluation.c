/* test_released_evaluation.c - functions that a release offered to commands, and that Cairn's own
 * commands no longer call. */
#include "harness.h"
#include "mvcc_commands.h"
#include "mvcc_fixture.h"
#include "rpc.h"

enum { TEST_COMMAND = 0xfff0 };

static hlc_timestamp first_write;

static enum status declare_everything(struct evaluation *evaluation, struct error *error) {
    (void)error;
    declaration_add(evaluation, (struct span){0}, SPAN_READ);
    return STATUS_OK;
}

static void run_command(enum status (*evaluate)(struct evaluation *, struct error *)) {
    struct command command = {.id = TEST_COMMAND,
                              .kind = COMMAND_LOCK,
                              .name = "test",
                              .declare = declare_everything,
                              .evaluate = evaluate};
    Cairn__KvScan unused = CAIRN__KV_SCAN__INIT;
    struct fixture fixture;
    start(&fixture);
    store_register(fixture.node.mvcc.store, &command);
    first_write = write_key(&fixture, "a", "old");
    write_key(&fixture, "a", "new");
    assert_status(STATUS_OK, call(&fixture, TEST_COMMAND, &unused.base));
    finish(&fixture);
}

static enum status scan_the_past(struct evaluation *evaluation, struct error *error) {
    Cairn__KvScan request = CAIRN__KV_SCAN__INIT;
    Cairn__KvScanReply reply = CAIRN__KV_SCAN_REPLY__INIT;
    TRY(mvcc_evaluate_scan(evaluation, first_write, &request, &reply, error));
    assert_int_equal(1, reply.n_rows);
    assert_true(slice_equal(SLICE_LITERAL("old"), rpc_slice(reply.rows[0]->value)));
    return STATUS_OK;
}

TEST("1", 0, mvcc_evaluate_scan_reads_at_its_timestamp) { run_command(scan_the_past); }

static enum status lock_twice(struct evaluation *evaluation, struct error *error) {
    (void)error;
    assert_true(evaluation_try_lock(evaluation, (struct txn_id){1, 1}, SLICE_LITERAL("a")));
    assert_false(evaluation_try_lock(evaluation, (struct txn_id){2, 2}, SLICE_LITERAL("a")));
    return STATUS_OK;
}

TEST("1", 0, evaluation_try_lock_refuses_a_second_transaction) { run_command(lock_twice); }
