/* sql_server_options.h - how a node configures its SQL layer. Clients include sql_session.h. */
#ifndef CAIRN_SQL_SERVER_OPTIONS_H
#define CAIRN_SQL_SERVER_OPTIONS_H

#include "arena.h"
#include "co.h"
#include "engine.h"
#include "env.h"
#include "metrics.h"
#include "sql_error.h"
#include "sql_plugin.h"
#include "task.h"
#include "txn.h"

struct sql_server;
struct sql_session;
struct sql_execution_request;

enum { SQL_VERIFIER_MAX = 256 };

/* Sizes for online index builds (sql_sorted_build.h). Tests lower them. */
struct sql_sorted_build_sizes {
    uint32_t unsorted_rows; /* that a job backfills before it begins to sort */
    uint32_t run_rows;      /* of its first sorted run */
    uint32_t batch_entries; /* of one commit */
};

struct sql_server_options {
    struct env *env;
    struct txn_manager *txns;
    struct ticket_clock *tickets; /* the manager's */
    /* Table sizes come from the ranges behind `kv`. If `kv` is NULL they come from `engine`, which
     * then holds all data. The engine also reports whether the disk is nearly full. */
    struct kv *kv;
    struct engine *engine;
    /* Tells a bulk load whether others are writing (store_traffic.h). NULL: there are no ranges. */
    const struct counter *applied_entries;
    struct metrics *metrics;
    uint64_t node_id;
    const struct node_directory *nodes;  /* for the names of regions; may be NULL */
    const struct feature_gate *features; /* feature_level.h; NULL: everything is enabled */
    struct co_pool *coroutines;          /* for the helpers of statements; may be NULL */
    /* The node's group, for background work such as deleting the rows of dropped tables. Required,
     * and borrowed. */
    struct tasks *tasks;
    /* Returns a number that changes whenever this node's replica of the catalog does. While it is
     * unchanged, the sweeper does not search for unfinished work (sql_sweep.c). If NULL, the
     * sweeper always searches. */
    uint64_t (*catalog_progress)(void *arg);
    void *catalog_progress_arg;
    uint64_t retention_ns;     /* of the ranges (mvcc_collect.h); 0: the default */
    uint64_t snapshot_hold_ns; /* sql_retention.h; 0: six hours */
    /* Runs the statements for change feeds, which belong to a higher layer. May be NULL. */
    enum status (*execute_feed)(struct sql_session *session,
                                const struct sql_execution_request *request, struct arena *arena,
                                char *tag, struct sql_error *error);
    const struct sql_plugin *plugins[SQL_PLUGINS_MAX]; /* unused places come last */
    /* The memory limit of all sessions together; 0: 1 GiB. One session may use half of it, and one
     * statement a quarter, unless the client sets statement_memory. Exceeding a limit is error
     * 53200. */
    uint64_t memory_bytes;
    bool large_transactions; /* the write limit follows memory_bytes; false: it is 64 MiB */
    const char *hint_dir;    /* for the counts of sql_changes.h; borrowed. NULL: none are saved */
    const char *spill_dir;   /* for temporary files; copied. NULL: nothing spills */
    /* The limit of all temporary files together (error 53400); 0: 16 GiB. */
    uint64_t spill_bytes;
    /* The delay before a much-changed table is analyzed (sql_analyzer.h); 0: never. */
    uint64_t analyze_after_ns;
    const struct sql_sorted_build_sizes *sorted_build; /* borrowed; NULL: the defaults */
    /* Applies unless the client sets its own timeout. 0: 60 s to find a leader, and no other
     * limit. */
    uint64_t statement_timeout_ns;
    /* Clients must authenticate, and no other name stands for the administrator. */
    bool authenticates;
    /* The Unix user that runs the node (sql_role_stands_for_administrator); borrowed. NULL, as in
     * the chapters' nodes: any name may be that user's. */
    const char *owner_name;
    /* Makes a SCRAM verifier in PostgreSQL's format, on the session's coroutine. NULL: passwords
 * are accepted only as verifiers. */
    enum status (*derive_verifier)(void *arg, const char *password, char out[SQL_VERIFIER_MAX]);
    void *derive_verifier_arg;
};

#endif
