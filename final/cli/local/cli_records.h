/* cli_records.h - the small files that a local cluster keeps beside the directories of its nodes.
 *
 * DIR/cluster holds a struct cli_shape. It must end with an empty line, or the `cairn` of 0.11
 * discards the nodes' flags after a rollback. Node k has these:
 *
 *   nk.pid         its process ID; the process holds a lock on this file
 *   nk.id          the node ID that it reported when it last began to serve
 *   nk.flags.new   the flags of a process that has not served yet
 *   nk.flags       those with which it last served, or that it was last given
 *   nk.removed     1 if it was removed from the cluster
 *   nk.restarting  a `cluster restart` has not finished with it; an enum cli_restart */
#ifndef CAIRN_CLI_RECORDS_H
#define CAIRN_CLI_RECORDS_H

#include "buf.h"
#include "cli_defaults.h"

enum { CLI_PATH_BYTES = 512, CLI_NODE_FLAGS_MAX = 64 };
enum cli_restart { CLI_RESTART_NONE, CLI_RESTART_BEGUN, CLI_RESTART_DRAINED };

/* The directory of a local cluster. Node k listens on port + k - 1. */
struct cli_dir {
    const char *path;
    uint16_t port;
    unsigned nodes;        /* those that the command works on */
    unsigned gateway_mask; /* bit k: node k is a gateway; `nodes` counts it */
};

/* Flags that are passed on to cairnd, as they are written there. */
struct cli_node_flags {
    char items[CLI_NODE_FLAGS_MAX][128];
    size_t count;
};

struct cli_shape {
    unsigned nodes, port, founders;
    unsigned founded;      /* 0 or 1 */
    unsigned gateway_mask; /* as in cli_dir */
    struct cli_node_flags flags;
};

/* Reads DIR/cluster. Returns false if no cluster was started in the directory. */
bool cli_shape_read(const struct cli_dir *dir, struct cli_shape *out);
/* Writes DIR/cluster. Returns false after a message on standard error. */
bool cli_shape_write(const struct cli_dir *dir, const struct cli_shape *shape);
unsigned cli_shape_gateways(const struct cli_shape *shape);

/* Replaces a file atomically. It writes nothing if the text is unchanged, so that a full disk does
 * not prevent a start. False after a line on stderr. */
bool cli_file_replace(const char *path, const struct buf *text);

/* False, after a line on stderr, if Cairn did not write DIR/`name` (user_path_check_file). */
bool cli_file_may_replace(const struct cli_dir *dir, const char *name, const char *pattern);
/* Like cli_file_may_replace, for all the files listed at the top of this header. */
bool cli_records_may_replace(const struct cli_dir *dir, unsigned node);

/* Writes the path of the node's file with this suffix, such as ".pid", to `out`, which has room for
 * CLI_PATH_BYTES. Returns `out`. */
char *cli_record_path(const struct cli_dir *dir, unsigned node, const char *suffix, char *out);
/* Returns the number in the node's file with this suffix; 0 if there is no such file or number. */
long cli_record_read(const struct cli_dir *dir, unsigned node, const char *suffix);
/* Writes the number to that file; 0 deletes the file. Returns false after a message on standard
 * error. */
bool cli_record_write(const struct cli_dir *dir, unsigned node, const char *suffix, long number);

/* Adds `flag`, which is "--name=value" or "--name", and replaces any flag of the same name. */
void cli_set_node_flag(struct cli_node_flags *flags, const char *flag);
/* Whether there is a flag with the name of `flag`. */
bool cli_node_flags_have(const struct cli_node_flags *flags, const char *flag);
/* Removes the flag with the name of `flag`, if there is one. */
void cli_node_flags_remove(struct cli_node_flags *flags, const char *flag);
/* Adds the flags of `given` to `flags`, replacing those of the same name. */
void cli_node_flags_merge(struct cli_node_flags *flags, const struct cli_node_flags *given);
/* Reads nk.flags. Without that file, `flags` is left as it is. */
void cli_node_flags_recall(const struct cli_dir *dir, unsigned node, struct cli_node_flags *flags);
/* Deletes the recorded flags of nodes 1 to `nodes`, so that the flags in DIR/cluster apply. */
void cli_node_flags_forget(const struct cli_dir *dir, unsigned nodes);
/* Writes the flags to the node's file with this suffix. A failure is only reported, because the
 * node can run without the file. */
void cli_node_flags_record(const struct cli_dir *dir, unsigned node, const char *suffix,
                           const struct cli_node_flags *flags);

#endif
