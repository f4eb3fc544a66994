/* wiring.c - the database after this chapter: every write adds a version. */
#include "clock_node.h"
#include "group_process.h"
#include "mvcc.h"
#include "versioned_keys.h"

int versioned_serve(const struct node_assembly *assembly, int argc, char **argv) {
    struct group_machine machine = sharding_node(assembly);
    machine.prefix = &mvcc_engine_prefix;
    return group_process_serve(&machine, argc, argv);
}

static int serve(int argc, char **argv) { return versioned_serve(&versioned_assembly, argc, argv); }

const struct shell_layer mvcc_layer = {
    .below = &sharding_layer,
    .title = "10: keys have a history",
    .commands = version_commands,
    .keys = &versioned_keys,
    .serve = serve, /* each range is now an mvcc_store */
};
