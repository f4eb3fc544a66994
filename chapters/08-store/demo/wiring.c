/* wiring.c - the database after this chapter: the leader evaluates commands under latches. */
#include "group_process.h"
#include "plain_commands.h"
#include "plain_prompt.h"

static int serve(int argc, char **argv) { return group_process_serve(&plain_store, argc, argv); }

const struct shell_layer store_layer = {
    .below = &persistence_layer,
    .title = "08: no update is lost",
    .commands = atomic_commands, /* cas and add */
    .keys = &plain_keys,
    .serve = serve, /* the state machine is now a store */
    .open_client = shell_router_open_single,
    .find_leader = plain_find_leader,
};
