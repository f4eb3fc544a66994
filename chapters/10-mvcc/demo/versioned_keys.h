/* versioned_keys.h - this chapter's cluster: ranges of versioned keys, and the shell's commands. */
#ifndef CAIRN_VERSIONED_KEYS_H
#define CAIRN_VERSIONED_KEYS_H

#include "sharding_prompt.h"

extern const struct shell_layer mvcc_layer;
extern const struct node_assembly versioned_assembly;
extern const struct prompt_store versioned_keys;
extern const struct prompt_command version_commands[];

/* As sharding_serve, but tells the engine that its keys end in timestamps. */
int versioned_serve(const struct node_assembly *assembly, int argc, char **argv);

/* Runs `add KEY NUMBER` as a get and a compare-and-set, until that is not refused. Prints the sum.
 * INVALID: a number is not an int64. Suspends. */
enum status add_command(cas_function *cas, const struct slice *words,
                        struct error *error) MUST_CHECK;

#endif
