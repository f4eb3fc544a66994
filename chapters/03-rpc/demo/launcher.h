/* launcher.h - runs the servers of `make run CH=NN` as child processes of the prompt.
 *
 * Node N listens on PORT + N - 1, keeps its data in DIR/nN and logs to DIR/nN.log. The servers are
 * killed when the prompt ends: whatever they have acknowledged must survive that. */
#ifndef CAIRN_LAUNCHER_H
#define CAIRN_LAUNCHER_H

#include "shell.h"

extern const struct shell_layer rpc_layer;
extern const struct prompt_command launcher_commands[]; /* kill and restart */

/* A layer's `run`. Fails if a port is taken or a server does not start. */
enum status launcher_run(struct error *error) MUST_CHECK;

static inline unsigned launcher_port(unsigned node) { return shell.port + node - 1; }
/* HOST:PORT,... of all servers, in shell.arena. */
const char *launcher_addresses(void);

/* The commands `status` and `restart`. They suspend the shell's coroutine. */
enum status launcher_status(void *arg, const struct slice *words, struct error *error);
enum status launcher_restart(void *arg, const struct slice *words, struct error *error);

#endif
