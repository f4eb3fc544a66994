/* wiring.c - the database after this chapter: each range of keys is a Raft group of its own. */
#include "clock_node.h"
#include "group_process.h"
#include "plain_ranges.h"
#include "sharding_prompt.h"

int sharding_serve(const struct node_assembly *assembly, int argc, char **argv) {
    struct group_machine machine = sharding_node(assembly);
    return group_process_serve(&machine, argc, argv);
}

static int serve(int argc, char **argv) { return sharding_serve(&plain_assembly, argc, argv); }

const struct shell_layer sharding_layer = {
    .below = &store_layer,
    .title = "09: several Raft groups share the keys",
    .commands = sharding_commands,
    .serve = serve,                      /* a store for each range */
    .open_client = sharding_open_router, /* finds a key's range */
    .find_leader = sharding_find_leader,
    .after_line = sharding_after_line,
    .divide_scan = sharding_scan,
};
