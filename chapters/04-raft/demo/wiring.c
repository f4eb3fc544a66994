/* wiring.c - the database after this chapter: three servers (node.c) with a Raft log in memory. */
#include "cluster_commands.h"
#include "log_keys.h"

static void server_flags(unsigned node, const char **flags) {
    unsigned next = node % 3 + 1, last = next % 3 + 1;
    flags[0] = arena_printf(&shell.arena, "--node-id=%u", node);
    flags[1] = arena_printf(&shell.arena, "--port=%u", launcher_port(node));
    flags[2] = arena_printf(&shell.arena, "--peers=%u@127.0.0.1:%u,%u@127.0.0.1:%u", next,
                            launcher_port(next), last, launcher_port(last));
    flags[3] = "--quiet";
}

const struct shell_layer raft_layer = {
    .below = &rpc_layer,
    .title = "04: three nodes, and the leader may die",
    .commands = cluster_commands,
    .keys = &log_keys, /* each write is now an entry of the Raft log */
    .servers = 3,
    .server_flags = server_flags,
    .find_leader = cluster_find_leader,
    .after_line = cluster_after_line,
};
