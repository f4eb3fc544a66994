/* cli_process.h - the nodes of a cluster on this machine, as processes.
 *
 * Node k keeps its data in DIR/nk and its output in DIR/nk.log; cli_records.h lists its other
 * files. It has the ID k, unless it has joined again with an empty directory or found k taken.
 * Whatever fails says why on stderr. */
#ifndef CAIRN_CLI_PROCESS_H
#define CAIRN_CLI_PROCESS_H

#include <sys/types.h>

#include "cli_records.h"
#include "env.h"

/* How a node is started. */
struct cli_node_setup {
    const char *program; /* argv[0], to find cairnd beside it */
    const char *certs;   /* NULL: plaintext */
    struct cli_node_flags flags;
    bool is_scratch; /* on Linux, the node exits with this process */
};

/* With the directories above it. */
bool cli_make_dir(const char *path);
/* With everything in it; symbolic links are not followed. Prints nothing, and sets errno. */
bool cli_remove_dir(const char *path);

/* The number by which people know it: its id in the cluster, or `node` until it has told one. */
unsigned cli_process_id(const struct cli_dir *dir, unsigned node);
/* `out` has room for CLI_PATH_BYTES. */
void cli_process_log_path(const struct cli_dir *dir, unsigned node, char *out);
bool cli_process_is_gateway(const struct cli_dir *dir, unsigned node);

enum cli_process_state {
    CLI_PROCESS_STOPPED,
    CLI_PROCESS_MANAGED,      /* `cairn` has started it, and may signal it */
    CLI_PROCESS_BY_HAND,      /* it runs, but its pid file does not name it */
    CLI_PROCESS_UNIDENTIFIED, /* it runs, as another user or in another PID namespace */
    CLI_PROCESS_UNKNOWN       /* this user cannot read its lock */
};
enum cli_process_state cli_process_state(const struct cli_dir *dir, unsigned node);
/* 0 unless it is managed. */
pid_t cli_process_pid(const struct cli_dir *dir, unsigned node);
/* Whether it holds a lock, whoever has started it. */
bool cli_process_runs(const struct cli_dir *dir, unsigned node);
bool cli_process_any_runs(const struct cli_dir *dir);
/* Whether no node is seen to run, but one might. */
bool cli_process_any_is_unknown(const struct cli_dir *dir);
/* False if a node is unidentified or unknown, and so must be neither signalled nor started. */
bool cli_process_check_identified(const struct cli_dir *dir, struct env *env);
/* Whether it has been started in its directory. */
bool cli_process_has_data(const struct cli_dir *dir, unsigned node);
/* Whether it is known to have been removed from the cluster, and has ended. */
bool cli_process_is_removed(const struct cli_dir *dir, unsigned node);
/* Whoever listens on the port of a node that does not run would be taken for that node. */
bool cli_ports_are_free(const struct cli_dir *dir, struct env *env);

/* Asks the cairnd beside this program about a flag that depends on how it was built. */
bool cli_cairnd_accepts(const struct cli_node_setup *setup, const char *flag);
/* It founds the cluster with the first `founders` nodes; 0: it joins. Returns 0 if it cannot. */
pid_t cli_process_start(const struct cli_dir *dir, const struct cli_node_setup *setup,
                        unsigned node, unsigned founders);
/* Whether a node has ended unexpectedly. started: by node, the pids of those that were started
 * here, else 0. */
bool cli_process_one_has_ended(const struct cli_dir *dir, const pid_t *started);
/* Prints the last lines, for a person who wants to know why the node does not run. */
void cli_process_show_log(const struct cli_dir *dir, unsigned node);
/* It has been sent SIGTERM; if it takes too long, it is killed. */
void cli_process_await_end(const struct cli_dir *dir, struct env *env, unsigned node, pid_t pid);

#endif
