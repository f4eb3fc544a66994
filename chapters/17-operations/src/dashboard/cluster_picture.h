/* cluster_picture.h - a whole cluster as one of its nodes saw it at one moment, and what to make of
 * a range in it. Plain data, pure. */
#ifndef CAIRN_CLUSTER_PICTURE_H
#define CAIRN_CLUSTER_PICTURE_H

#include "node_directory.h"
#include "node_registry.h"
#include "range_census.h"

struct picture_node {
    struct node_record record; /* by gossip; only id and address, if it has not been heard of */
    enum node_health health;   /* by gossip, which takes some seconds to make up its mind */
    enum node_standing standing;
    bool gateway;
    bool answered; /* the census, just now */
    enum storage_state storage;
    const char *const *warnings; /* node_warnings.h */
    size_t warning_count;
    const char *state; /* node_warnings.h; NULL: not reported, nor are the clients */
    uint64_t sql_clients;
};

struct cluster_picture {
    uint64_t node_id; /* who looked */
    uint64_t wall_ns;
    const struct picture_node *nodes; /* ascending by id */
    size_t node_count;
    const struct census *census;
    /* Appends a key as people read it. What keys mean is known only above the ranges. */
    void (*print_key)(struct slice key, struct buf *out);
};

/* The worst comes last, and the worst that applies counts. */
enum range_condition { RANGE_SETTLED, RANGE_MOVING, RANGE_UNDER_REPLICATED, RANGE_LEADERLESS };

enum { PICTURE_KEY_MAX = 120 }; /* bytes of a key's text */

/* NULL: not in the picture. */
const struct picture_node *picture_find_node(const struct cluster_picture *picture, uint64_t id);
/* The last range that begins at `key` or before it; NULL: none does. */
const struct census_range *picture_find_range(const struct cluster_picture *picture,
                                              struct slice key);
/* Its node has answered, and is neither full nor damaged, and a voter is not stuck. Of a node that
 * is too new to be in the picture, the leader is believed. */
bool picture_replica_is_up(const struct cluster_picture *picture,
                           const struct census_replica *replica);
/* 0 if it has none, or if no majority of its voters has answered: a quiesced leader takes many
 * seconds to notice that. */
uint64_t picture_range_leader(const struct cluster_picture *picture,
                              const struct census_range *range);
/* How many voters have to be up for the range to lack nothing: all that it has, and at least three
 * where there are three nodes. */
size_t picture_wanted_voters(const struct cluster_picture *picture,
                             const struct census_range *range);
enum range_condition picture_range_condition(const struct cluster_picture *picture,
                                             const struct census_range *range);
/* Appends valid UTF-8, at most PICTURE_KEY_MAX bytes of it; nothing for the empty key. */
void picture_print_key(const struct cluster_picture *picture, struct slice key, struct buf *out);

#endif
