/* observer.h - what a load balancer, an operator and a client see of a simulated cluster.
 *
 * Everything goes through the nodes' ports: /health, /cluster.json and SQL. */
#ifndef CAIRN_OBSERVER_H
#define CAIRN_OBSERVER_H

#include "sim_client.h"

struct page_request {
    struct stream *stream; /* NULL: none is under way */
    struct buf answer;
    uint64_t sent_ns;
};

/* What one node has shown since observer_reset. */
struct node_view {
    int ready, not_ready; /* answers of /health; no answer in two seconds counts as the second */
    uint64_t last_ready_ns, last_not_ready_ns;
    int commits, failures; /* of a statement that writes and reads a large value */
    uint64_t slowest_ns;   /* of these, finished or not */
};

struct observer {
    struct sim_cluster *cluster;
    struct observed_node {
        struct node_view view;
        struct page_request poll;
        struct sim_client client;
        uint64_t started_ns; /* of the client's statement; 0: none is running */
        uint64_t next_ns;
    } nodes[SIM_CLUSTER_MACHINES_MAX + 1]; /* by machine */
};

enum observation { POLL_ONLY, POLL_AND_WRITE };

/* Creates the table `seen`. */
void observer_init(struct observer *observer, struct sim_cluster *cluster);
void observer_deinit(struct observer *observer);
/* Forgets what was seen, and abandons the statements that are running. */
void observer_reset(struct observer *observer);
/* Runs the cluster, and polls every node twice a second. */
void observer_run(struct observer *observer, uint64_t duration_ns, enum observation observation);
/* The number after `name` in a page of that node; -1 if there is none within five seconds. */
long observer_read(struct observer *observer, uint64_t node, const char *path, const char *name);

#endif
