/* wiring.c - the database after this chapter: every write adds a version. */
#include "versioned_keys.h"

static int serve(int argc, char **argv) { return sharding_serve(&versioned_assembly, argc, argv); }

const struct shell_layer mvcc_layer = {
    .below = &sharding_layer,
    .title = "10: keys have a history",
    .commands = version_commands,
    .keys = &versioned_keys,
    .serve = serve, /* each range is now an mvcc_store */
};
