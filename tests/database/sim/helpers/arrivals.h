/* arrivals.h - open-loop load: requests arrive at a fixed rate, whether or not earlier ones have
 * been answered. Clients that wait for each reply slow down with the server, and cannot overload
 * it.
 *
 * The load runs on timers of the clients' machine, so it goes on whenever the simulation runs. */
#ifndef CAIRN_ARRIVALS_H
#define CAIRN_ARRIVALS_H

#include "sim_cluster.h"

struct outcome_counts {
    uint64_t succeeded;
    uint64_t failed;  /* without any effect */
    uint64_t unknown; /* timed out or disconnected: it may have taken effect */
};

struct arrivals {
    struct sim_cluster *cluster;
    struct env *env;  /* of the clients' machine */
    uint64_t gateway; /* the machine that gets all requests; 0: the nodes take turns */
    uint64_t started;
    struct outcome_counts counts; /* the owner counts each request when it ends */

    void (*start)(void *arg, uint64_t machine);
    void *arg;
    uint64_t interval_ns, next_ns;
    struct env_timer timer;
};

/* The rate is 0 at first, and must be 0 again before the struct goes away. */
void arrivals_init(struct arrivals *arrivals, struct sim_cluster *cluster,
                   void (*start)(void *arg, uint64_t machine), void *arg);
void arrivals_set_rate(struct arrivals *arrivals, uint64_t per_s);
/* Runs the simulation, and returns the outcomes of the requests that ended meanwhile. */
struct outcome_counts arrivals_measure(struct arrivals *arrivals, uint64_t duration_ns);
/* Sets the rate to 0, and runs the simulation until every request has ended. */
void arrivals_drain(struct arrivals *arrivals);

/* The machine of the node with that index, counted from 0 and modulo the number of nodes. */
uint64_t machine_of_index(const struct sim_cluster *cluster, uint64_t index);

#endif
