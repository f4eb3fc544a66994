/* load_commands.h - commands of the shell that put a workload on the cluster, and split its busiest
 * range where the finder (load_finder.h) says.
 *
 * The prompt samples its own requests. In the finished database each leader samples those of all
 * clients (load_splitter.h). Both commands suspend the shell's coroutine, and fail as a get
 * does. */
#ifndef CAIRN_LOAD_COMMANDS_H
#define CAIRN_LOAD_COMMANDS_H

#include "shell.h"

/* `load KIND` reads the keys of a workload (workloads.h), and prints each range's share. INVALID if
 * there is no such workload. */
enum status load_command_run(void *arg, const struct slice *words, struct error *error) MUST_CHECK;
/* `autosplit` repeats the last load, samples the range that was busiest, and splits it if the
 * finder has a key. INVALID before the first load; also fails as sharding_split does. */
enum status load_command_autosplit(void *arg, const struct slice *words,
                                   struct error *error) MUST_CHECK;

#endif
