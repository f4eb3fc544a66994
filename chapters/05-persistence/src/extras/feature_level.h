/* feature_level.h - which formats and messages the nodes of a cluster may use.
 *
 * During a rolling upgrade two releases share a cluster, and any node may be rolled back. So every
 * addition to what nodes store or send belongs to a feature level, and stays unused until the
 * cluster activates that level (level_service.h). A node has three levels:
 *
 *   supported   the highest that its binary understands; sent in the handshake
 *   format      what a binary must support to open its data directory; a WAL record
 *   active      the cluster's level, as far as this node knows; part of its node state
 *
 * Invariants
 *  1. active <= format <= supported. The first two never decrease.
 *  2. A level is active on any node only if it is the durable format of every serving node.
 *
 * No node serves below FEATURE_LEVEL_MIN, so what the levels up to that one added needs no check. A
 * node raises an older directory when it opens it, which rewrites no data.
 *
 * Check the gate where something new originates, never where it is received or applied: nodes learn
 * of an activation a few seconds apart, and by invariant 2 the receiver understands it anyway.
 *
 * On the loop. */
#ifndef CAIRN_FEATURE_LEVEL_H
#define CAIRN_FEATURE_LEVEL_H

#include "status.h"

/* The numbers are stored. final/docs/upgrading.md has the level of each release. */
enum {
    FEATURE_LEVEL_MIN = 7,
    FEATURE_LEVEL_8 = 8,   /* release 0.12 */
    FEATURE_LEVEL_9 = 9,   /* release 0.13 */
    FEATURE_LEVEL_10 = 10, /* release 0.14 */
    FEATURE_LEVEL_MAX = FEATURE_LEVEL_10
};

/* Owned and kept current by the log store (log_store_features). */
struct feature_gate {
    uint32_t active_level;
};

/* A NULL gate enables everything: a node without a cluster has no peers to wait for. */
bool feature_enabled(const struct feature_gate *gate, uint32_t level);
/* UNSUPPORTED unless the level is enabled. The message begins with `feature`, for example
 * "CREATE DATABASE", and names the command that activates the level. */
enum status feature_require(const struct feature_gate *gate, uint32_t level, const char *feature,
                            struct error *error) MUST_CHECK;
/* UNSUPPORTED if a node whose binary supports only `supported_level` is too old for the cluster. */
enum status feature_check_node(uint32_t active_level, uint32_t supported_level,
                               struct error *error) MUST_CHECK;
/* UNSUPPORTED, with the way to upgrade, if the running node at `address` supports less than
 * `lowest_level`. */
enum status feature_check_peer(uint32_t lowest_level, uint32_t supported_level, const char *address,
                               struct error *error) MUST_CHECK;
/* UNSUPPORTED if a binary of `supported_level` is too old for a data directory. */
enum status feature_check_format(uint32_t format_level, uint32_t supported_level,
                                 struct error *error) MUST_CHECK;

#endif
