/* node_registry.h - which nodes belong to the cluster: rows of the first range.
 *
 * Gossip says who is alive and where; that may be wrong for a while, and is forgotten. What all
 * must agree on for good is here: who has which id, and whether the operator still wants it. The
 * rows are part of the first range's own state, which no split copies. Those of the founders are
 * written by the range's first entry.
 *
 * Commands of the first range (a kv_call with an empty key; all are idempotent):
 *
 *   NODE_REGISTER      NodeRow -> NodeRow   an id for this data directory; the id in the
 *                                                 request is a wish. TOO_LARGE: see below;
 *                                                 INVALID: invariant 9 or 10
 *   NODE_LIST          NodeList -> NodeRows    all rows, ascending by id, removed nodes too.
 *                                                 With an empty payload a linearizable read
 *   NODE_SET_STANDING  NodeRow -> NodeRow   sets only the standing. NOT_FOUND: no such
 *                                                 node; INVALID: invariant 3, 8 or 11
 *   NODE_SET_LEVEL     NodeSetLevel -> nothing    raises the active feature level, which is
 *                                                 stored beside the rows. INVALID: invariant 9
 *   NODE_SET_SETTING   SettingChange -> nothing   see cluster_settings.h
 *
 * Invariants (4 to 7 are in range_merge.h)
 *  1. An id is given once, to one data directory. No row is ever deleted.
 *  2. A data directory that asks again gets the same id.
 *  3. Only a node that is leaving is removed, and it stays so. The other standings follow each
 *     other freely.
 *  8. Only nodes change rows (PRINCIPAL_NODE), for they first look whether a newcomer can be
 *     reached (node_join.h), or whether the data can do without a node (node_service.h).
 *  9. A feature level is activated only if every node that is not removed has prepared for it. A
 *     node that does not support the active level cannot register (INVALID).
 * 10. A node's role, gateway or storage node, never changes. A gateway holds no replicas, so one
 *     that is told to leave is removed at once.
 * 11. A standing is changed only while `others_needed` other storage nodes have a lower one. So two
 *     changes that were checked at the same time cannot each count on the other's node. */
#ifndef CAIRN_NODE_REGISTRY_H
#define CAIRN_NODE_REGISTRY_H

#include "arena.h"
#include "cluster_settings.h"
#include "command_ids.h"
#include "engine.h"
#include "node_state.h"
#include "write_batch.h"

enum {
    NODE_ID_MAX = 4095,          /* the hidden keys of rows have twelve bits for their node */
    NODE_ROWS_MAX = NODE_ID_MAX, /* in the life of a cluster */
    /* Not removed. A machine that starts empty again and again does not use up all ids. */
    NODES_AT_ONCE_MAX = 500
};

/* The numbers are stored. */
enum node_standing {
    NODE_ACTIVE = 0,
    NODE_DRAINING = 1, /* is to lead nothing and to get nothing new, but keeps its replicas */
    NODE_LEAVING = 2,  /* its replicas are to go elsewhere */
    NODE_REMOVED = 3   /* the others refuse it, and it ends when it hears of it */
};

struct node_row {
    uint64_t node_id;
    uint64_t instance_id;             /* of its data directory */
    char address[MEMBER_ADDRESS_MAX]; /* where it last registered; gossip may know better */
    enum node_standing standing;
    bool gateway;
    /* Not stored. In NODE_REGISTER the level that the node supports; in the reply the active
     * one. */
    uint32_t feature_level;
    uint32_t others_needed; /* not stored; a condition of NODE_SET_STANDING */
};

/* "active", "draining", "leaving", "removed". */
const char *node_standing_name(enum node_standing standing);

/* OUTDATED, with a message for that node: it is removed. */
enum status node_row_check_standing(const struct node_row *row, struct error *error) MUST_CHECK;

/* INVALID, with a message for that node: it has one role, and was started with the other. */
enum status node_check_role(uint64_t node_id, bool is_gateway, bool started_as_gateway,
                            struct error *error) MUST_CHECK;

/* Appends a NodeRow. */
void node_row_encode(const struct node_row *row, struct buf *out);
/* INVALID: malformed. */
enum status node_row_decode(struct slice bytes, struct node_row *out,
                            struct error *error) MUST_CHECK;
/* The reply to NODE_LIST, as an array in the arena. INVALID: malformed. */
enum status node_rows_decode(struct slice bytes, struct arena *arena, struct node_row **out,
                             size_t *count, struct error *error) MUST_CHECK;
/* The active feature level in such a reply; 0 if it is malformed. */
uint32_t node_rows_level(struct slice bytes, struct arena *arena);
/* Its `progress` (node_registry.proto); 0 if it has none or is malformed. */
uint64_t node_rows_progress(struct slice bytes, struct arena *arena);
/* The settings in such a reply; the defaults if it is malformed. */
struct cluster_settings node_rows_settings(struct slice bytes, struct arena *arena);

/* Adds the rows of the founders to the first entry of the first range. */
void node_registry_put_founders(const struct member *founders, size_t count,
                                struct write_batch *batch);
/* Adds the active feature level. Level 0 is not stored. */
void node_registry_put_level(uint32_t level, struct write_batch *batch);

/* Offline: marks every node in the engine's registry as removed, and registers `successor`. Its ID
 * is changed if it has been used. TOO_LARGE: no ID is left; CORRUPT, IO. */
enum status node_registry_replace_members(struct engine *engine, struct member *successor,
                                          struct write_batch *batch,
                                          struct error *error) MUST_CHECK;

#endif
