/* cli.h - the parts of `cairn`, the command line: flags, tables, and a function for each
 * command. */
#ifndef CAIRN_CLI_H
#define CAIRN_CLI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "buf.h"
#include "env.h"
#include "node_status.pb-c.h"

enum { CLI_NODES_MAX = 15, CLI_CELL_MAX = 64 * 1024 };

/* Those that are passed on to cairnd, as they are written there. */
enum { CLI_NODE_FLAGS_MAX = 64 };
struct cli_node_flags {
    char items[CLI_NODE_FLAGS_MAX][128];
    size_t count;
};

/* "--name=value" or "--name", in place of any other of that name. */
void cli_set_node_flag(struct cli_node_flags *flags, const char *flag);

struct cli_feed_options {
    const char *name, *cursor, *until; /* NULL: not given */
    bool initial_scan;
};

struct cli_backup_options {
    const char *to, *from, *at; /* NULL: not given */
    bool full;
};

enum { CLI_SQL_MAX = 256 };
#define CLI_TTL_MAX_S (UINT64_C(999999999) * 86400)

/* Which of its ports a command may use (cli_target.h). */
enum cli_reach {
    CLI_REACH_ALL,         /* --nodes or a list of hosts says that they form one cluster */
    CLI_REACH_DIR,         /* those of the nodes that run in --dir */
    CLI_REACH_SAME_CLUSTER /* the first, and those that are known to share its cluster */
};

/* What the flags said; commands use what concerns them. */
struct cli_options {
    const char *host;     /* --host, 127.0.0.1 */
    uint16_t port;        /* --port; what the directory remembers; 9001 */
    unsigned nodes;       /* --nodes; what the directory remembers; 3 */
    unsigned known_nodes; /* `nodes` if they are known to form one cluster, else 1 */
    enum cli_reach reach;
    bool borrows_port;          /* no flag names a cluster, and no node of `dir` is seen to run */
    uint16_t first_port;        /* of node 1 of the directory */
    unsigned gateways;          /* --gateways */
    bool has_gateways;          /* that flag was given */
    unsigned gateway_mask;      /* bit k: node k of the directory is a gateway; `nodes` counts it */
    const char *dir;            /* --dir, data */
    bool targets_local_cluster; /* host and port are those of a node in `dir` */
    bool secure;                /* --secure */
    const char *certs;          /* --certs, or as cli_security_open finds it; NULL: plaintext */
    const char *user;           /* --user, NULL */
    const char *database;       /* --database, cairn */
    bool has_data_flag;         /* it was written as --data, which is also a flag of cairnd */
    bool has_node_flag;         /* --nodes was written as --node */
    bool has_host;              /* --host was given */
    struct cli_node_flags node_flags;
    struct cli_feed_options feed;
    struct cli_backup_options backup;
    const char *sql[CLI_SQL_MAX]; /* each -c; none: a prompt */
    size_t sql_count;
    const char *script;       /* -f, NULL */
    unsigned wait_s;          /* --wait, 60 */
    bool force;               /* --force */
    bool even_if_alive;       /* --even-if-alive */
    unsigned faults;          /* --faults; 0: the default */
    bool scratch;             /* on Linux, the nodes started exit with this process */
    bool help;                /* --help */
    bool remove;              /* --remove */
    const char *regions;      /* --regions, NULL */
    unsigned round_trip_ms;   /* --round-trip; 0: not given */
    bool follow;              /* --follow */
    unsigned log_lines;       /* --lines, 20 */
    int64_t ttl_s;            /* --ttl; 0: none */
    int64_t revision;         /* --revision; 0: none */
    const char *program;      /* argv[0], to find cairnd beside it */
    const char *output;       /* --output, NULL */
    const char *const *list;  /* of a command that takes "NAME..."; ends with NULL */
    const char *arguments[3]; /* what follows the command; NULL: nothing */
};

/* A decimal number from 1 to `max`. False for anything else, NULL included. */
bool cli_parse_number(const char *text, unsigned long max, unsigned long *out);

/* Runs the loop for that long. */
void cli_pause(struct env *env, uint64_t duration_ns);
/* The same, but only until somebody sets `*done` and stops the loop. */
void cli_pause_until(struct env *env, uint64_t duration_ns, const bool *done);

/* Port and nodes that no flag gave (0): those of the cluster in the directory, if there is one.
 * Returns whether there is. */
bool cli_recall_cluster(struct cli_options *options);
/* False, after a line on stderr, if the host or port contradicts the cluster in the directory. */
bool cli_check_local_address(const struct cli_options *options);

/* Each returns the exit status of the process: 0, or 1 after a line on stderr that says why. */
int cli_backup(const struct cli_options *options);
int cli_backup_list(const struct cli_options *options);
int cli_backup_verify(const struct cli_options *options);
int cli_restore(const struct cli_options *options);
int cli_cert_ca(const struct cli_options *options);
int cli_cert_node(const struct cli_options *options);
int cli_cert_client(const struct cli_options *options);
int cli_cert_list(const struct cli_options *options);
int cli_cluster_start(const struct cli_options *options);
int cli_cluster_add(const struct cli_options *options);
int cli_cluster_restart(const struct cli_options *options);
int cli_cluster_stop(const struct cli_options *options);
int cli_cluster_status(const struct cli_options *options);
int cli_cluster_logs(const struct cli_options *options);
int cli_status(const struct cli_options *options);
/* OK: the node can serve whatever is asked of it, and has this id (`node_id` may be NULL).
 * UNAVAILABLE, and why: not yet. */
enum status cli_ask_health(struct env *env, const char *host, uint16_t port, uint64_t *node_id,
                           struct error *error) MUST_CHECK;
/* Whether every group has a leader, and all its voters count towards "N more may fail". */
bool cli_groups_are_healthy(const struct cli_options *options, struct env *env);
int cli_cluster_wait(const struct cli_options *options);
int cli_cluster_level(const struct cli_options *options);
int cli_cluster_upgrade(const struct cli_options *options);
int cli_feed(const struct cli_options *options);
int cli_migrate(const struct cli_options *options);
int cli_node_list(const struct cli_options *options);
int cli_node_drain(const struct cli_options *options);
int cli_node_remove(const struct cli_options *options);
int cli_node_resume(const struct cli_options *options);
/* Calls `interrupt` at a moment when the cluster can do without the node at that port: all other
 * replicas are up, and it is drained. Afterwards it has the standing that it had before. A gateway
 * node is interrupted at once. */
int cli_node_interrupt(const struct cli_options *options, uint16_t port,
                       bool (*interrupt)(void *arg), void *arg);
/* Finishes such calls that were cut short, for the local nodes that run again. */
bool cli_node_resume_interrupted(const struct cli_options *options);
int cli_range_list(const struct cli_options *options);
int cli_range_split(const struct cli_options *options);
int cli_range_transfer(const struct cli_options *options);
int cli_range_merge(const struct cli_options *options);
int cli_range_move(const struct cli_options *options);
int cli_recover(const struct cli_options *options);
int cli_snapshot_restore(const struct cli_options *options);
int cli_sql(const struct cli_options *options);
int cli_version(const struct cli_options *options);
/* 1: no such key; 2: wrong usage; 3: any other failure. */
int cli_kv_prompt(const struct cli_options *options);
int cli_kv_put(const struct cli_options *options);
int cli_kv_get(const struct cli_options *options);
int cli_kv_delete(const struct cli_options *options);
int cli_kv_scan(const struct cli_options *options);
int cli_kv_watch(const struct cli_options *options);
/* 0: no differences; 1: a difference or damage; 3: none found, but the check is incomplete. */
int cli_check(const struct cli_options *options);
/* 1: a violation, or the cluster did not recover; 2: wrong usage; 3: no verdict. */
int cli_chaos(const struct cli_options *options);

/* ---- tables ---------------------------------------------------------------------------------- */

/* Cells of text, printed in aligned columns as psql does. */
struct cli_table {
    struct buf cells; /* each: u32 length (UINT32_MAX: NULL), bytes */
    size_t columns;
    size_t rows;         /* without the header */
    bool *right_aligned; /* columns of them */
    bool splits_lines;   /* a cell with newlines takes several lines, which end with + */
};

/* The first `columns` cells added are the header. */
void cli_table_init(struct cli_table *table, size_t columns);
void cli_table_deinit(struct cli_table *table);
void cli_table_add(struct cli_table *table, struct slice cell);
void cli_table_add_null(struct cli_table *table);
void cli_table_printf(struct cli_table *table, const char *format, ...) PRINTF_LIKE(2, 3);
/* Appends " a | b\n---+---\n 1 | 2\n"; footer adds "(1 row)\n". */
void cli_table_render(const struct cli_table *table, bool footer, struct buf *out);
/* Appends each row as "-[ RECORD 1 ]\na | 1\nb | 2\n". */
void cli_table_render_records(const struct cli_table *table, struct buf *out);
/* Columns on a terminal: code points, wide ones counted twice. */
size_t cli_text_width(struct slice text);

#endif
