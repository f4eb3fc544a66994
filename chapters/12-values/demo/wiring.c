/* wiring.c - the database after this chapter: the same servers, and a prompt that knows types. */
#include "txn_keys.h"
#include "value_commands.h"

const struct shell_layer values_layer = {
    .below = &txn_layer,
    .title = "12: values and keys have types",
    .commands = value_commands, /* calc and key */
};
