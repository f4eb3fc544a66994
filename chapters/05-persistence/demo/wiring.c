/* wiring.c - the database after this chapter: three servers with a Raft log and an engine on
 * disk. */
#include "cluster_commands.h"
#include "group_process.h"
#include "kv_prompt.h"
#include "log_keys.h"
#include "replicated_kv.h"

static void server_flags(unsigned node, const char **flags) {
    if (shell.is_plain) *flags++ = "--plain";
    flags[0] = "--serve";
    flags[1] = arena_printf(&shell.arena, "--node-id=%u", node);
    flags[2] = arena_printf(&shell.arena, "--join=%s", launcher_addresses());
    rpc_layer.server_flags(node, flags + 3);
}

/* A restart is safe now, so it needs no warning. */
static const struct prompt_command commands[] = {{"restart", 1, 2, cluster_restart, NULL}, {0}};

static int serve(int argc, char **argv) { return group_process_serve(&replicated_kv, argc, argv); }

const struct shell_layer persistence_layer = {
    .below = &raft_layer,
    .title = "05: all three nodes may die",
    .commands = commands,
    .keys = &remote_keys,
    .server_flags = server_flags,
    .serve = serve, /* replicas that keep their log and their data on disk */
};
