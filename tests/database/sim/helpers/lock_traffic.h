/* lock_traffic.h - SQL clients that lock a few rows in every way, and record a lock_history.
 *
 * They mix the four locking reads, SKIP LOCKED, the locks of UPDATE, ON CONFLICT, foreign keys and
 * triggers, savepoints, and commits without writes. With CAIRN_SIM_LOG set, they print every
 * statement. */
#ifndef CAIRN_LOCK_TRAFFIC_H
#define CAIRN_LOCK_TRAFFIC_H

#include "lock_history.h"
#include "sim_client.h"

enum { LOCK_TRAFFIC_ROWS = 24 }; /* of the table "item", which is created first */

struct lock_traffic_options {
    /* Only READ COMMITTED, without lock timeouts, and each transaction locks rows in ascending
     * order. On a healthy cluster, none of them fails. */
    bool is_orderly;
    uint64_t long_ns;      /* not 0: the first client keeps its transactions open for so long */
    uint64_t without_node; /* not 0: no client connects to it */
};

struct lock_traffic_counts {
    size_t commits, skipped_rows;
    size_t failures; /* of any kind, but not deadlocks */
};

struct lock_traffic;

/* Creates the tables. */
struct lock_traffic *lock_traffic_new(struct sim_cluster *cluster,
                                      struct lock_traffic_options options);
void lock_traffic_free(struct lock_traffic *traffic);
/* Runs the simulation while the clients work. */
void lock_traffic_run(struct lock_traffic *traffic, uint64_t duration_ns);
/* Runs it until they have finished their transactions. */
void lock_traffic_finish(struct lock_traffic *traffic);

const struct lock_history *lock_traffic_history(const struct lock_traffic *traffic);
struct lock_traffic_counts lock_traffic_counts(const struct lock_traffic *traffic);
/* How many seats were sold twice by "lock the row, count its bookings, insert one". */
size_t lock_traffic_count_overbookings(struct lock_traffic *traffic);

#endif
