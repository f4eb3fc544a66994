/* plain_prompt.h - the client of this chapter's node: get put delete cas add scan, and a race of
 * many clients for one key. */
#ifndef CAIRN_PLAIN_PROMPT_H
#define CAIRN_PLAIN_PROMPT_H

#include "kv_ranges.h"
#include "plain_kv.pb-c.h"
#include "shell_client.h"

/* For group_process. `addresses`: HOST:PORT,... of nodes 1, 2, ... in this order. Returns the exit
 * status: 0, or 2 with a line on stderr if they are malformed. */
int plain_prompt_run(struct rpc_context *context, const char *addresses);

struct plain_prompt_options {
    const char *prompt;
    const struct prompt_command *commands; /* beside its own */
    void (*open_router)(void);             /* calls shell_router_open */
    bool names_ranges;                     /* each answer begins with its range */
};

/* The same for a cluster of many ranges. */
int plain_prompt_run_with(struct rpc_context *context, const char *addresses,
                          const struct plain_prompt_options *options);

/* ---- for the layers of shell.h; calls suspend the shell's coroutine -------------------------- */

extern const struct shell_layer store_layer;
extern const struct prompt_store plain_keys;
extern const struct prompt_command atomic_commands[]; /* cas and add */
extern struct kv *shell_router;

/* Sets shell_router. `ranges` may be NULL if there is one range. */
void shell_router_open(struct kv_ranges *ranges);
void shell_router_open_single(void);
/* Runs a command at the leader of the key's range. The reply is in shell.arena. Fails as kv_await
 * does. */
enum status shell_route(uint32_t command, struct slice key, const ProtobufCMessage *message,
                        enum rpc_repeat repeat, struct slice *reply,
                        struct error *error) MUST_CHECK;
unsigned plain_find_leader(void);

struct cas_result {
    bool refused, found;
    struct slice old_value; /* in shell.arena */
};

/* Compare-and-set. A missing key counts as an empty value. */
typedef enum status cas_function(struct slice key, struct slice expected, struct slice value,
                                 struct cas_result *result, struct error *error);
cas_function plain_cas;
/* Runs `cas KEY OLD NEW` with that function, and prints the reply. */
enum status cas_command(cas_function *cas, const struct slice *words,
                        struct error *error) MUST_CHECK;

#endif
