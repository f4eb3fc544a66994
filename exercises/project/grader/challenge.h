/* challenge.h - what the scenarios of a challenge use, in addition to grader.h: prices for syncs
 * and messages, a meter, and a score. All figures are counts or simulated time. */
#ifndef PROJECT_CHALLENGE_H
#define PROJECT_CHALLENGE_H

#include "moments.h"

/* challenge.c */

struct challenge {
    const char *name; /* of its folder in exercises/project/challenges */
    const struct scenario *scenarios;
    struct challenge *next;
};

/* Adds a challenge to the grader. The names of its scenarios must be unique in the whole grader. */
#define CHALLENGE(name, scenarios)                                                                 \
    __attribute__((constructor)) static void register_challenge(void) {                            \
        static struct challenge challenge = {name, scenarios, NULL};                               \
        challenge_register(&challenge);                                                            \
    }

void challenge_register(struct challenge *challenge);
const struct challenge *challenge_first(void);
/* The figure of this run; lower is better. One scenario of a challenge calls it, once. */
void challenge_score(double figure);
/* For nine nodes. Calls `check` three times, each time with another node of every group switched
 * off, and with a client of a node that is on. */
void challenge_with_nodes_down(void (*check)(struct client *client));
/* Calls `request` several times, and fails if it takes longer than the limit in most of them. */
void challenge_require_prompt(struct client *client, void (*request)(struct client *client),
                              unsigned limit_ms);

/* costs.c */

struct costs {
    unsigned message_min_us, message_max_us; /* one way */
    unsigned sync_us;
};

/* From now on every sync takes time: of a file or a directory, on the loop or on any lane. What a
 * node sends in a turn leaves when that turn's syncs have ended. */
void costs_charge(struct costs costs);
/* Each sync of the node takes at least so long, also after a restart. 0 repairs the disk. */
void cluster_slow_disk(unsigned node, unsigned ms);

/* Replaces the operations that change files. It must precede disks_watch. */
void costs_watch(struct env_ops *ops);
void costs_after_event(void);

/* meter.c */

/* Of all nodes together. A message is what a node writes to one connection to another node in one
 * turn. */
struct cost {
    uint64_t requests, syncs, messages, bytes, disk_peak_bytes, elapsed_ns;
    uint64_t latency_mean_ns, latency_median_ns, latency_max_ns;
    uint64_t written_bytes;                         /* to files */
    uint64_t received_bytes[PROJECT_NODES_MAX + 1]; /* by node, from other nodes */
};

/* Begins a phase, which is one row of the score's table. Give each kind of request its own. */
void meter_start(const char *label);
/* Counts a request that has just been answered. Does nothing outside a phase. */
void meter_request(uint64_t began_ns);
struct cost meter_stop(void);

void meter_note_sync(void);
void meter_note_write(size_t bytes);
/* Called before files shrink. */
void meter_note_disk(void);
void meter_note_messages(void);

#endif
