/* dashboard.h - a page to watch the cluster, on any of its nodes.
 *
 *   GET /               the page; it and its files (embed/) are part of the program
 *   GET /cluster.json   what it shows (cluster_json.h); 503 and {"trouble": why} before this node
 *                       belongs to a cluster, and also "expelled": true when it no longer does
 *
 * Invariants
 *  1. While nobody asks, nothing is done.
 *  2. All who ask this node share one document. The next is made when it is older than its
 *     refresh_ms and somebody asks, who waits for it. So a hundred pages cost the other nodes what
 *     one costs.
 *  3. The browser is told to load nothing from anywhere else, and to run no script but ours.
 *  4. In secure mode, only superusers see the values in keys. All others share a second document.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_DASHBOARD_H
#define CAIRN_DASHBOARD_H

#include "http_pages.h"
#include "node_roster.h"
#include "range_service.h"

struct dashboard;

/* Adds its pages to the server. The dashboard and its polls of SQL belong to `tasks`. */
struct dashboard *dashboard_new(struct env *env, struct tasks *tasks, struct metrics *metrics,
                                struct http_pages *http);

struct dashboard_sources {
    uint64_t node_id;
    const struct node_directory *directory;
    const struct node_roster *roster;
    const struct range_service *local;
    struct peers *peers;
    struct range_names *names;                                     /* may be NULL */
    struct sql_server *sql;                                        /* likewise */
    void (*print_key)(struct slice key, struct buf *out);          /* cluster_picture.h */
    void (*print_redacted_key)(struct slice key, struct buf *out); /* invariant 4 */
};

/* Once, when the node belongs to a cluster. The struct is copied. */
void dashboard_attach(struct dashboard *dashboard, const struct dashboard_sources *sources);
/* The document's `may_fail`. False: a new document is being made, and http_server_resume will be
 * called. Only after dashboard_attach. */
bool dashboard_count_may_fail(struct dashboard *dashboard, size_t *out);
/* The cluster has removed or rejected this node. From now on, the page shows only the reason. */
void dashboard_expel(struct dashboard *dashboard, const struct error *reason);
/* Whether an open page may still come for that reason. False a few seconds later. */
bool dashboard_has_farewell(const struct dashboard *dashboard);

#endif
