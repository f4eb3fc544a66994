/* wiring.c - the database after this chapter: transactions over any number of ranges. */
#include "txn_cluster.h"
#include "txn_keys.h"

static int serve(int argc, char **argv) { return sharding_serve(&txn_assembly, argc, argv); }

static void open_gateway(void) {
    sharding_open_router();
    shell_gateway.timestamps = ticket_local_new(shell.env);
    struct txn_manager_options options = {.kv = shell_router,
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
    .serve = serve,              /* the ranges validate and vote */
    .open_client = open_gateway, /* the prompt coordinates */
};
