/* wiring.c - the database after this chapter: transactions over any number of ranges. */
#include "txn_cluster.h"
#include "txn_keys.h"

static int serve(int argc, char **argv) { return versioned_serve(&txn_assembly, argc, argv); }

static void open_gateway(void) {
    static struct txn_tap_story story;
    sharding_open_router();
    txn_tap_init(&shell_gateway.tap, "the gateway", shell_router, &story);
    shell_gateway.tap.output = TXN_TAP_KEEP_LAST_COMMIT;
    shell_gateway.timestamps = ticket_local_new(shell.env);
    struct txn_manager_options options = {.kv = &shell_gateway.tap.kv,
                                          .env = shell.env,
                                          .tickets = shell_gateway.timestamps,
                                          .metrics = shell_client.metrics};
    shell_gateway.txns = txn_manager_new(&options);
}

const struct shell_layer txn_layer = {
    .below = &mvcc_layer,
    .title = "11: transactions are atomic across ranges",
    .commands = transaction_commands,
    .keys = &txn_keys,
    .on_error = shell_txn_on_error, /* after a failed write, commit rolls back */
    .serve = serve,                 /* the ranges validate and vote */
    .open_client = open_gateway,    /* the prompt coordinates */
};
