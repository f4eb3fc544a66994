/* placer.h - keeps the replicas and leaders of a cluster where the allocator wants them.
 *
 * Every node has one, and the one on the leader of the first range works. A round is a census
 * (range_census.h), a plan (allocator.h, on the lane of repairs), and its steps, a few at a time
 * (placer_steps.h). Two placers at once do no harm beyond some moves too many: each range's leader
 * checks what it is asked for.
 *
 * Invariants
 *  1. A cluster at rest is counted seldom: a round begins when a node's health or standing has
 *     changed or a rule has (placer_rules.h), when the last one has left something to do, or after
 *     a long pause.
 *  2. No step begins on a plan that is more than a few seconds old, or older than such a change.
 *  3. A node that is leaving is marked as removed only when the leaders of all ranges and of the
 *     clock have said that they do without it.
 *  4. Gateway nodes are left out of the census, and the allocator sees them as removed.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_PLACER_H
#define CAIRN_PLACER_H

#include "allocator.h"
#include "node_directory.h"
#include "node_roster.h"
#include "range_census.h"
#include "span_rules.h"

#define DEAD_AFTER_DEFAULT_NS (300 * NS_PER_S)
/* Half of what overloads a node: a range with less is no obstacle to an even load. */
enum { RANGE_LOAD_DEFAULT_PER_S = 1000 };

/* What a node knows of its cluster, and how it reaches it. All of it lasts until the node stops. */
struct placer_options {
    struct env *env;
    struct metrics *metrics;
    uint64_t node_id;
    const struct range_service *local;
    struct peers *peers;
    struct node_roster *roster;
    const struct node_directory *directory;
    struct span_rule_source rules;
    uint64_t dead_after_ns;    /* allocator_input; not 0 */
    bool leaders_stay;         /* likewise */
    uint64_t range_size_bytes; /* as in range_splitter_options */
    uint64_t range_load_per_s; /* commands at which a range is split (load_splitter.h); 0: never */
    /* Told of a busy range that no split helps, with a typical key and the number of active nodes.
     * May be NULL. */
    void (*on_hot_key)(void *arg, struct slice key, size_t nodes);
    void *on_hot_key_arg;
};

struct placer;

struct placer *placer_new(const struct placer_options *options);
/* Asserts that none of its calls is under way: the kv, the peers and the ranges answer those as
 * they end. No work of it may be on a lane (env.h: env_work). NULL is fine. */
void placer_free(struct placer *placer);

/* METHOD_PLACER_RESTS begins a round, and is answered when that ends: with nothing if it found the
 * cluster at rest, else with a sentence that says what is going on. NOT_LEADER: this placer is not
 * the one that works. BUSY: somebody else is waiting for the answer. */
enum { METHOD_PLACER_RESTS = 0x0932 };
void placer_register(struct placer *placer, struct rpc_server *server);

/* For colocation_set_gate, with the placer as its argument: the cluster is small, no node is
 * saturated, and that node is active and in this node's region. Any node's placer can tell. */
bool placer_lets_leaders_gather(void *placer, uint64_t node_id);

/* Whether a live node says that it cannot lead everything (saturation.h). */
bool placer_sees_saturation(const struct placer_options *options);

/* A row of the registry, together with what gossip says of that node. */
struct allocator_node placer_see_node(const struct placer_options *options,
                                      const struct node_row *row);
/* A census of the nodes in `rows` that are neither removed nor gateways; as range_census_take. */
struct range_census *placer_take_census(const struct placer_options *options,
                                        const struct node_row *rows, size_t count,
                                        void (*done)(void *arg, const struct census *census),
                                        void *arg);
/* Its parts: how this node reaches the others, and the IDs of those to ask, for mem_free. */
struct range_census_options placer_census_options(const struct placer_options *options);
uint64_t *placer_storage_nodes(const struct node_row *rows, size_t count, size_t *node_count);

#endif
