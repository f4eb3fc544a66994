/* migrate.h - the two halves of `cairn migrate` (cli_migrate.c), which moves the data of release
 * 94d2ae3, format 1, into a new cluster.
 *
 * The catalog, the log entries and some engine files of that release differ from today's, so only
 * its own binary interprets them. It serves a copy of the data, and the tables are copied by SQL.
 *
 * Invariants
 *  1. The old directory is only read.
 *  2. The copies never contact the addresses of the old cluster.
 *  3. The new directory appears only after every table has been read back and compared.
 *
 * Every function blocks. */
#ifndef CAIRN_MIGRATE_H
#define CAIRN_MIGRATE_H

#include <signal.h>

#include "arena.h"
#include "cli_process.h"

/* ---- migrate_source.c: the old binary on a copy of the old data ------------------------------ */

struct migrate_node {
    uint64_t id;
    uint16_t port;
    const char *dir; /* the copy; NULL: this member's directory was not given */
    const char *engine;
    pid_t pid; /* 0: not running */
};

struct migrate_source {
    /* Set by the caller. */
    struct env *env;
    struct arena *arena;
    const char *work_dir; /* exists; receives the copies and their logs */
    uint16_t first_port;  /* of the new cluster; the copies take the ports after its last node */

    /* Set by migrate_source_copy. */
    bool is_node_dir; /* the old directory is that of one node, not a parent of several */
    uint64_t cluster_id;
    struct migrate_node members[CLI_NODES_MAX];
    size_t member_count;
    const struct migrate_node *gateway; /* a member that has a copy */
};

/* Copies the old nodes' data into work_dir. IN_USE: an old node is running. INVALID: `old_dir` does
 * not hold a majority of one cluster in format 1. CORRUPT, IO or NO_SPACE: the data cannot be read
 * or copied. */
enum status migrate_source_copy(struct migrate_source *source, const char *old_dir,
                                struct error *error) MUST_CHECK;
/* Starts `program` on every copy and waits until the gateway serves. DEADLINE: it does not serve
 * within `wait_s`. Call migrate_source_stop even after a failure. */
enum status migrate_source_start(struct migrate_source *source, const char *program,
                                 unsigned wait_s, struct error *error) MUST_CHECK;
void migrate_source_stop(struct migrate_source *source);

/* ---- migrate_tables.c: the logical copy ------------------------------------------------------ */

/* Copies and verifies every table, between two ports of this machine, and prints a line for each.
 * CORRUPT: a table reads back differently. CANCELLED: `*interrupted` was set. INVALID: a statement
 * failed. Otherwise the statuses of sql_client.h. */
enum status migrate_tables(uint16_t old_port, uint16_t new_port,
                           const volatile sig_atomic_t *interrupted,
                           struct error *error) MUST_CHECK;

#endif
