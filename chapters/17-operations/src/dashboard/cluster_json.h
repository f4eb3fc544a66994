/* cluster_json.h - a picture of the cluster and its feed as one JSON document, /cluster.json. Pure.
 *
 *   node                  id of the node that has looked
 *   time_ms               when, since 1970 by its clock
 *   refresh_ms            asking again sooner gives the same document
 *   may_fail              how many more nodes may fail (fault_tolerance.h)
 *   nodes[]               ascending by id; removed ones are left out
 *     id, address, locality, version
 *     answered            it has told of its ranges for this document
 *     health              what gossip thinks: "alive", "suspect", "dead"
 *     storage             what storage_state_name says, such as "disk full"; absent if it is "ok"
 *     state, clients      as in `cairn status`; absent without an answer, or below feature level 9
 *     warnings[]          sentences about its disk, clock, links and etcd quota; absent if none
 *     standing            what the operator wants: "active", "draining", "leaving"
 *     gateway             true for a gateway node; otherwise absent
 *     uptime_ms           null unless it has answered and its start is known
 *     cpu_percent         of one core; this and the next two come by gossip, some seconds late
 *     used_bytes          an estimate of its data and log, without preallocated space
 *     capacity_bytes      that plus the free space of its disk; 0: not known
 *   ranges[]              the clock's group, then the ranges in the order of their keys
 *     id
 *     clock               true for the clock's group; else absent
 *     from, to            keys as `cairn range list` prints them; `to` is exclusive, "" is no
 *                         bound. One that is long, or whose values the viewer may not see, ends in
 *                         an ellipsis
 *     contents, names[]   its tables and indexes (range_names.h): a summary, and all of them;
 *                         absent if none is known
 *     state               "settled", "moving", "under_replicated", "leaderless"
 *     verdict             the worst of its replicas', whatever its state; absent if they agree
 *     leader              id of a node; 0: none, or no majority of its voters has answered
 *     wanted              with fewer voters up it is under-replicated
 *     size_bytes          of keys and values, before compression
 *     size_is_guess       true while its leader has not measured it, and it may be far larger;
 *                         else absent
 *     commands_per_s
 *     replicas[]
 *       node, up
 *       learner           true for a learner; else absent
 *       verdict           "outvoted": its data differs from the majority's; "disputed": the
 *                         replicas differ, and none has a majority; else absent
 *       lag               entries of the leader's log that it lacks; null if no leader knows
 *   statements[]          the most expensive first (top_statements.h)
 *     id                  its rank, from 1
 *     query, calls, rows, retries, total_us, max_us
 *   slowest[]             the same, by max_us
 *   sessions[]            busy_sessions.h; absent, like the next two, if they are not known yet
 *     id, node            its pid, and its gateway
 *     user, database, state, query   as in pg_stat_activity
 *     truncated           the query has the maximum length, so its end is probably missing
 *     elapsed_us          how long it has been in this state
 *     awaits_lock, blockers[]        the pids may be missing although it waits
 *   sessions_omitted      how many more sessions are busy
 *   sessions_missing_nodes   how many nodes have not listed their sessions
 *   gaps                  how many stretches of keys are in no range that anybody has reported
 *   events[]              the newest first; cluster_feed.h says what the fields mean for each kind
 *     id, range, clock, node, other, text, more
 *     kind                "election", "leaderless", "split", "merge", "learner", "move", "join",
 *                         "silence", "return", "standing"
 *     after_ms, at_ms     it happened between these times
 *
 * The document is valid JSON in valid UTF-8 whatever the keys are. It is not safe as HTML. */
#ifndef CAIRN_CLUSTER_JSON_H
#define CAIRN_CLUSTER_JSON_H

#include "busy_sessions.h"
#include "cluster_feed.h"
#include "range_names.h"
#include "top_statements.h"

/* A document in the making. Its owner sets the first group of fields and zeroes the rest. */
struct cluster_json {
    const struct cluster_picture *picture;
    const struct cluster_picture *before; /* NULL: there is none to compare it with */
    struct cluster_feed *feed;            /* gets what has changed since then */
    uint64_t refresh_ms;
    const Cairn__NamedSpans *names;          /* may be NULL, and may change between parts */
    const struct top_statements *statements; /* likewise */
    const struct busy_sessions *sessions;    /* likewise */

    struct feed_comparison comparison;
    size_t ranges_written, gaps;
};

/* Appends the next part, which takes about a millisecond. True: that was the last. */
bool cluster_json_continue(struct cluster_json *json, struct buf *out);

#endif
