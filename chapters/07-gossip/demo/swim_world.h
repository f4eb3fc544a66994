/* swim_world.h - many gossip cores in memory, on a network that loses what it is told to.
 *
 * For tests, measurements and play. The simulator of 06-simulation has streams, which break but do
 * not lose single messages, and a few machines; here are hundreds of nodes and nothing but letters.
 * Each is packed and unpacked on its way, and takes 1 to 3 ms. The period is a second. The same
 * seed and the same calls give the same history. */
#ifndef CAIRN_SWIM_WORLD_H
#define CAIRN_SWIM_WORLD_H

#include "swim.h"

enum { SWIM_WORLD_NODES_MAX = 400 }; /* their ids begin with 1 */

struct swim_world;

/* Each may be NULL. None may change the world. */
struct swim_watcher {
    void (*on_letter)(void *arg, const struct swim_message *message, bool is_lost);
    void (*on_change)(void *arg, uint64_t observer, const struct swim_change *change);
    swim_listener on_decision;
    void *arg;
};

struct swim_traffic {
    uint64_t messages, bytes; /* sent, whether they arrived or not */
};

/* No node runs yet. `watcher` is copied, and may be NULL. */
struct swim_world *swim_world_new(uint64_t seed, const struct swim_watcher *watcher);
void swim_world_free(struct swim_world *world);

/* The nodes that are started from now on have the option `plain`. */
void swim_world_make_plain(struct swim_world *world);
/* Starts a node that does not run. It remembers nothing, and has the address of `contact` (0:
 * none). */
void swim_world_start(struct swim_world *world, uint64_t id, uint64_t contact);
/* Starts the nodes 1 to `count`, each with an earlier one for contact. */
void swim_world_populate(struct swim_world *world, uint64_t count);
/* Without a word to the others. */
void swim_world_stop(struct swim_world *world, uint64_t id);
/* A node that does not run gets another address. */
void swim_world_move(struct swim_world *world, uint64_t id);
/* Gives a running node an event, whose times are filled in. */
void swim_world_step(struct swim_world *world, uint64_t id, struct swim_event event);

/* Nothing passes between the two, in either direction, until the world is healed. */
void swim_world_cut(struct swim_world *world, uint64_t a, uint64_t b);
void swim_world_heal(struct swim_world *world);
void swim_world_set_loss(struct swim_world *world, unsigned percent);
/* Letters from and to this node take so much longer. */
void swim_world_set_delay(struct swim_world *world, uint64_t id, uint64_t delay_ns);

void swim_world_run(struct swim_world *world, uint64_t duration_ns);
/* Until every running node has the running ones alive at their addresses, and all others that it
 * knows of dead. Looks ten times a second. False: not within the limit. */
bool swim_world_settle(struct swim_world *world, uint64_t limit_ns) MUST_CHECK;

uint64_t swim_world_now_ns(const struct swim_world *world); /* 0 at first */
struct swim_traffic swim_world_traffic(const struct swim_world *world);
/* NULL: it does not run. */
const struct swim *swim_world_node(const struct swim_world *world, uint64_t id);

#endif
