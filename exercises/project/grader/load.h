/* load.h - many clients that read and write as fast as they can, with every reply checked.
 *
 * Each key has one writer, and its values are numbered. So the history is linearizable exactly if
 * no read returns a number that was not sent, or a lower one than was known when the read began. */
#ifndef PROJECT_LOAD_H
#define PROJECT_LOAD_H

#include "challenge.h"

struct cell;

/* A new key. It is written with PUT or with ADD, always with ONCE. */
struct cell *cell_new(void);
/* Each of these is one attempt on the client's node. False if its outcome is unknown; the next
 * write is then the same request again. */
bool cell_write(struct client *client, struct cell *cell);
bool cell_read(struct client *client, struct cell *cell);
/* Repeats one of the above on one node after another. Fails after `limit_ms`. */
void cell_retry(bool (*attempt)(struct client *client, struct cell *cell), struct client *client,
                struct cell *cell, unsigned limit_ms);

/* The node that serves a write soonest, which is the leader if the design has one. */
unsigned load_fastest_node(void);

struct load {
    unsigned node; /* that all clients begin with */
    unsigned writers, readers;
    unsigned repeaters; /* send a writer's request again on another connection, without waiting */
    unsigned pause_us;  /* after a reply, a client waits for up to so long */
    bool has_large_values; /* so that a batch spans many sectors, and logs are compacted often */
    unsigned limit_ms;     /* for any request with its retries; 0: only progress is required */
};

/* workers_stop ends it. */
void load_start(struct load load);
void load_await(unsigned replies);
/* While held, its clients send nothing, so that no retry hides a loss. */
void load_hold(bool holds);
/* Reads every key of the load. */
void load_audit(void);
/* Runs a load, and meters it for so many replies once it has warmed up. */
struct cost load_measure(const char *label, struct load load, unsigned replies);
/* Measures a load of one client beside idle connections, and fails if it is slow on average. */
void load_require_prompt(const char *label, struct load load, unsigned limit_us);
/* Runs the load with all its clients, with fewer, and with few that pause for long. Fails if reads
 * or writes take on average 10 ms more than one sync for each client, as the reference needs. */
void load_require_near_plain(struct load load, unsigned sync_ms);
/* For three nodes: the same with each node down in turn, and writes go on within 1.5 s of the
 * leader's crash, whether it was idle or had this load. */
void load_require_near_plain_in_outages(struct load load);

/* overlap.c */

/* Cuts the power as soon as a reply has shown a write, to its client or to another. */
void overlap_with_power_cuts(void);
/* Many clients write the same keys at once, with ONCE and two copies of each request. */
void overlap_on_shared_keys(void);

/* The prices of the challenges with three nodes. */
#define GROUP_COSTS ((struct costs){.message_min_us = 200, .message_max_us = 300, .sync_us = 1000})

/* Points per request: one for a message, and four for a sync, which takes four times as long. */
static inline double points_of(struct cost cost) {
    return (double)(cost.messages + 4 * cost.syncs) / (double)cost.requests;
}

#endif
