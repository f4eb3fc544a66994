/* node_pages.h - what a node says of itself to those who run it.
 *
 *   GET /health    200 while clients can be served here, else 503 and why: for load balancers
 *   GET /health/storage
 *                  the same, but also 503 while the disk is full, damaged or slow, or the etcd
 *                  alarm is raised: for alerts
 *   GET /health/live
 *                  200 as long as the event loop runs: for a supervisor that restarts the node
 *   GET /metrics   everything that is counted or measured, in Prometheus's text format 0.0.4
 *
 * The others are made of the same NodeStatus (node_status.proto) that `cairn status` asks for, so
 * that they tell the same story. */
#ifndef CAIRN_NODE_PAGES_H
#define CAIRN_NODE_PAGES_H

#include "arena.h"
#include "http_pages.h"
#include "node_status.pb-c.h"
#include "replica.h"

enum node_page { NODE_PAGE_HEALTH, NODE_PAGE_METRICS };

struct node_pages {
    const struct metrics *metrics;
    /* The node as it is at this moment, in `arena`. */
    const NodeStatus *(*look)(void *arg, struct arena *arena);
    void *arg;
    /* Appends further metrics. May be NULL. */
    void (*more_metrics)(void *arg, struct buf *out);
    /* False: the page has to wait, until the owner calls http_server_resume. May be NULL. */
    bool (*prepare)(void *arg, enum node_page page);
};

/* `pages` must outlive the server. */
void node_pages_add(struct http_pages *http, struct node_pages *pages);

/* ---- what they are made of ------------------------------------------------------------------ */

/* One group as its replica sees it, for `look`. */
GroupStatus *group_status_new(const struct replica *replica, uint64_t group, struct arena *arena);
/* Why clients cannot be served, as a sentence without quotes; NULL: they can. The readiness
 * probe decides. A node without one, such as a chapter's, must know a leader for each group. */
const char *node_trouble(const NodeStatus *status, struct arena *arena);
/* Appends what no counter holds, as gauges. */
void node_gauges(const NodeStatus *status, struct arena *arena, struct buf *out);

#endif
