/* wiring.c - the database after this chapter: one server (node.c), and the prompt as its client. */
#include "kv_prompt.h"
#include "launcher.h"
#include "shell_client.h"

static void server_flags(unsigned node, const char **flags) {
    flags[0] = arena_printf(&shell.arena, "--port=%u", launcher_port(node));
    flags[1] = arena_printf(&shell.arena, "--data=%s/n%u", shell.directory, node);
    flags[2] = arena_printf(&shell.arena, "--engine=%s", shell.engine);
}

const struct shell_layer rpc_layer = {
    .below = &wal_layer,
    .title = "03: the prompt is a client of a server",
    .commands = launcher_commands,
    .keys = &remote_keys, /* each command is now an RPC */
    .run = launcher_run,
    .servers = 1,
    .server_flags = server_flags,
    .find_leader = shell_client_find_leader,
    .after_line = launcher_after_line,
};
