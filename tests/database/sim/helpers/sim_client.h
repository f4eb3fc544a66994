/* sim_client.h - clients that speak SQL byte by byte to the nodes of a simulated cluster, and what
 * a test asks of such a cluster. */
#ifndef CAIRN_SIM_CLIENT_H
#define CAIRN_SIM_CLIENT_H

#include "buf.h"
#include "sim_cluster.h"

/* Forms the cluster: returns when it answers SQL. */
void sim_cluster_start(struct sim_cluster *cluster, const struct sim_options *options,
                       uint64_t nodes);
/* Its second half, after sim_cluster_prepare. */
void sim_cluster_form(struct sim_cluster *cluster);
void sim_cluster_restart(struct sim_cluster *cluster, uint64_t node);

/* NULL while the node is off, or has not joined the others. */
const struct ranges *sim_cluster_ranges(const struct sim_cluster *cluster, uint64_t node);
/* Begins a split through that node, if it is up. As with `cairn range split`, whose way to write
 * keys this takes, the border is pinned. */
void sim_cluster_split(struct sim_cluster *cluster, uint64_t node, const char *key);

/* The invariants of raft.h and store.h inside each node, and across those that are up: one leader a
 * term, equal entries where terms are equal. */
void sim_cluster_check(const struct sim_cluster *cluster);

/* ---- clients -------------------------------------------------------------------------------- */

enum sim_outcome {
    SIM_RUNNING,
    SIM_OK,     /* the server said that the statement is complete */
    SIM_FAILED, /* it said that it failed: nothing happened */
    /* the connection broke, the time was up, or SQLSTATE 40003: it may have happened */
    SIM_UNKNOWN,
    SIM_REFUSED /* there was no connection: nothing was asked */
};

/* One connection at a time, one statement at a time. */
struct sim_client {
    struct sim_cluster *cluster;
    uint64_t node; /* connected to; 0: to none */
    struct stream *stream;
    struct buf sql;
    bool asked, ready, failed, broken;
    uint64_t deadline_ns; /* of the statement */
    char sqlstate[6];
    int descriptions;         /* RowDescription messages of this answer */
    struct buf rows;          /* values joined by '|', rows ended by '\n'; NULL is "~" */
    struct buf notifications; /* the payloads so far, each ended by '\n' */
    const char *role;         /* to log in as; NULL: a superuser */
};

void sim_client_init(struct sim_client *client, struct sim_cluster *cluster);
void sim_client_deinit(struct sim_client *client);

/* Begins one statement on that node, connecting first if need be. Then run the sim and look. */
void sim_client_start(struct sim_client *client, uint64_t node, const char *sql,
                      uint64_t timeout_ns);
/* What became of it; once it is not SIM_RUNNING another may be started. Its yield is in `rows`. */
enum sim_outcome sim_client_look(struct sim_client *client);
/* Both, running the sim meanwhile. */
enum sim_outcome sim_client_run(struct sim_client *client, uint64_t node, const char *sql,
                                uint64_t timeout_ns);
/* Tries until it is OK, on any node that is up; fails the test after a minute. */
void sim_client_surely(struct sim_client *client, const char *sql);
/* The same, but with CAIRN_HASH_SHARDS=n a table that it makes has so many shards. */
void sim_client_set_up(struct sim_client *client, const char *sql);

#endif
