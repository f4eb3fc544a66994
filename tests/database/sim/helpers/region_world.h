/* region_world.h - a simulated cluster in three regions, with a round trip of 150 ms between them.
 * Node i (from 0) is in region i % 3, so nodes EU, US and ASIA are in the regions of those
 * names. */
#ifndef CAIRN_REGION_WORLD_H
#define CAIRN_REGION_WORLD_H

#include "cairn_node_internal.h"
#include "sim_client.h"

enum { EU, US, ASIA, REGIONS, WORLD_NODES_MAX = 9, ROUND_TRIP_MS = 150 };

struct region_world {
    struct sim_cluster cluster;
    struct sim *sim;
    struct sim_client client;
    size_t count;
    uint64_t machines[WORLD_NODES_MAX];
};

/* The nodes are off, so their options may be changed. */
struct region_world *regions_prepare(uint64_t seed, size_t nodes);
/* Starts them with the settings of `cairn cluster start --regions=eu,us,asia`. */
void regions_start(struct region_world *world);
void regions_free(struct region_world *world);

/* NULL while it is off. */
struct cairn_node *regions_node(const struct region_world *world, size_t node);
/* Both start the change through a node that is up, and do not wait for it. */
void regions_set(struct region_world *world, const char *name, const char *value);
void regions_set_state(struct region_world *world, size_t region, enum node_standing state);
/* Cuts every link between the region and the others. */
void regions_isolate(struct region_world *world, size_t region);
void regions_crash(struct region_world *world, size_t region);
/* Heals all links and starts the nodes that are off. */
void regions_mend(struct region_world *world);

/* The node's replica for a key such as "/101/1/5"; NULL if it has none. */
const struct local_range *regions_replica(const struct region_world *world, size_t node,
                                          const char *key);
/* The region that leads the key, or with NULL the clock; REGIONS if none does. */
size_t regions_leading(const struct region_world *world, const char *key);
/* The sum of a counter over the nodes that are up. */
uint64_t regions_count(const struct region_world *world, const char *metric);
/* The statement must succeed and return `rows`. Returns its latency in milliseconds. */
double regions_expect(struct region_world *world, size_t node, const char *sql, const char *rows);

#endif
