/* sql_traffic.h - one SQL statement that arrives at a fixed rate, through a pool of connections. */
#ifndef CAIRN_SQL_TRAFFIC_H
#define CAIRN_SQL_TRAFFIC_H

#include "arrivals.h"
#include "sim_client.h"

enum { SQL_TRAFFIC_CONNECTIONS = 400 }; /* a request that finds them all busy fails */

struct sql_traffic_options {
    const char *statement; /* a format; up to two %d get the same random number from 1 to `keys` */
    uint64_t keys;
    const char *role;    /* NULL: a superuser */
    const char *rows;    /* that every success must return; NULL: any */
    uint64_t timeout_ns; /* after which the client disconnects; 0: five seconds */
    bool stops_reading;  /* after it has sent the statement */
    bool one_at_a_time;  /* a request fails while an earlier one is running */
};

struct sql_traffic {
    struct arrivals arrivals;
    struct sql_traffic_options options;
    uint64_t out_of_memory; /* failures with 53200 */
    char last_sqlstate[6];  /* of the last failure; empty if it had no answer */
    struct pooled_client {
        struct sim_client client;
        bool busy;
    } pool[SQL_TRAFFIC_CONNECTIONS];
    size_t pool_size;
    struct env_timer poll;
};

/* Continue with arrivals_set_rate. An internal error (class XX) fails the test. */
struct sql_traffic *sql_traffic_new(struct sim_cluster *cluster,
                                    struct sql_traffic_options options);
/* Before the cluster is stopped. */
void sql_traffic_free(struct sql_traffic *traffic);

#endif
