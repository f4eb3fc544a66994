/* sql_server.h - the SQL state that all sessions of a node share. sql_session.h creates it. */
#ifndef CAIRN_SQL_SERVER_H
#define CAIRN_SQL_SERVER_H

#include "hlc.h"
#include "prng.h"
#include "sql_encoding.h"
#include "sql_identity.h"
#include "sql_server_options.h"

struct sql_activity_registry {
    struct sql_activity *sessions; /* oldest first */
    uint64_t pids_issued;
    unsigned forwarded_cancels; /* cancel requests on their way to other nodes */
    struct peers *peers;        /* NULL: there are no other nodes */
    uint64_t unanswered_ns;     /* when the last announcement began that some node did not answer */
    struct sql_statement_stats *statements;
};

enum { SQL_LOCK_EPOCHS = 1024 };

struct sql_server {
    struct sql_server_options options;
    const struct sql_upcalls *upcalls;
    struct budget memory;           /* of all sessions */
    struct budget superuser_memory; /* between `memory` and their sessions */
    struct sql_spill_space *spill;
    struct sql_catalog_cache *catalog;
    struct sql_globals_cache globals;
    struct sql_zones *zones;
    struct sql_system_shapes *system;
    struct prng prng;         /* backoff */
    uint64_t last_rowid_time; /* sql_rowid_next */
    size_t sessions;
    /* As SHOW gives them; empty: no server accepts clients. */
    char max_connections[24], reserved_connections[24];
    struct sql_activity_registry registry;
    struct sql_converter *converters[SQL_ENCODING_COUNT]; /* opened on first use */
    struct sql_advisory *advisory;
    /* How many table locks were announced to this node, by table id modulo the size. */
    uint32_t lock_epochs[SQL_LOCK_EPOCHS];
    struct sql_context *temporary; /* sessions with temporary tables */
    bool leftovers;                /* temporary tables of ended sessions may remain */
    struct sql_sweep *sweep;
    struct sql_analyzer *analyzer;      /* NULL: it analyzes only when told to */
    struct sql_spreader *spreader;      /* NULL: it has never been needed */
    struct sql_changes *changes;        /* the analyzer's counts; NULL without one */
    struct span_rules_call *rules_call; /* sql_placement.c */
    struct sql_retention *retention;
    struct sql_sequence_waiter *sequence_queue;
    struct sql_sequence_usage *sequence_usage; /* by ID */
    struct sql_offload_turn *offload_queue;    /* the first one has the worker thread */
    struct sql_counters *counters;             /* sql_counters.h */
    int64_t started_us;                        /* as a timestamptz */
    struct counter *statements, *errors, *retries, *descriptors_read;
    struct histogram *latency_ns;
    void *plugin_states[SQL_PLUGINS_MAX];
};

/* Returns a row ID for the hidden primary key: unique in the cluster, and increasing on this
 * node. */
int64_t sql_rowid_next(struct sql_server *server);
/* Returns the smallest row ID that any node could have generated `ago_ns` ago. */
int64_t sql_rowid_before(struct sql_server *server, uint64_t ago_ns);
/* Returns a number that is the same for all row IDs that one node generates within a period of 62
 * ms. It decides where rows are stored (sql_shards.h), so the computation must never change. */
uint64_t sql_rowid_run(int64_t rowid);
/* Fills server->converters[encoding] unless that has been done. Errors as for sql_converter_new. */
enum status sql_server_open_converter(struct sql_server *server, int encoding,
                                      struct sql_error *error) MUST_CHECK;

#endif
