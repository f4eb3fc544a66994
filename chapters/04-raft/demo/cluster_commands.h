/* cluster_commands.h - the prompt's `status`, `isolate` and `heal`. The functions suspend. */
#ifndef CAIRN_CLUSTER_COMMANDS_H
#define CAIRN_CLUSTER_COMMANDS_H

#include "cluster_view.h"

extern const struct prompt_command cluster_commands[];

/* For shell_layer.find_leader and shell_layer.after_line. */
unsigned cluster_find_leader(void);
void cluster_after_line(enum status status);

/* The command `restart`, which also waits until the nodes have caught up with their leaders. */
enum status cluster_restart(void *arg, const struct slice *words, struct error *error);

/* Prints a table for each group, after calling `print_heading` unless that is NULL. */
void cluster_print_groups(void (*print_heading)(uint64_t group));
/* Runs `isolate leader KEY VALUE` on the group that holds the key. If it fails, it has isolated no
 * node. */
enum status cluster_isolate_and_put(const struct prompt_store *keys, uint64_t group,
                                    const struct slice *words, struct error *error) MUST_CHECK;

#endif
