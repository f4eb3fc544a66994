/* sim_lab.h - a few nodes of 05-persistence on simulated machines, a client, and a person who
 * breaks things.
 *
 * Time stands still between the calls: `run`, and whatever waits for an answer, lets it pass. What
 * happens meanwhile is told in lines of text, with the virtual time where it is not the call's own
 * answer.
 *
 * Invariants
 *  1. The same seed and the same calls give the same lines and the same hash.
 *  2. The client keeps what it was told about each write, and sim_lab_check holds the cluster to
 *     it: an answered write is there unless a later one replaced it; one without an answer may be
 *     there. */
#ifndef CAIRN_SIM_LAB_H
#define CAIRN_SIM_LAB_H

#include "buf.h"
#include "env_sim.h"

enum { SIM_LAB_NODES_MAX = 5 };

struct sim_lab;

struct sim_lab_options {
    uint64_t seed;
    uint64_t nodes;   /* 1 to SIM_LAB_NODES_MAX; 0: three */
    bool stale_reads; /* plants a bug: every node answers reads from its own copy */
    enum log_level level;
    struct buf *out;  /* takes the lines, those of the nodes' log included; outlives the lab */
    struct buf *film; /* takes what sim_lab_film.c tells of each event; NULL: nobody watches */
};

struct sim_lab *sim_lab_new(const struct sim_lab_options *options);
void sim_lab_free(struct sim_lab *lab);

void sim_lab_run(struct sim_lab *lab, uint64_t duration_ns);

/* The client's; each lets time pass until there is an answer, 10 s at most. */
void sim_lab_put(struct sim_lab *lab, struct slice key, struct slice value);
void sim_lab_get(struct sim_lab *lab, struct slice key);

/* All but the first are failures. */
enum sim_lab_verdict {
    SIM_LAB_RIGHT,
    SIM_LAB_LOST,    /* an answered write is not there */
    SIM_LAB_WRONG,   /* no order of all that was done to a key explains what was read of it */
    SIM_LAB_UNKNOWN, /* the cluster does not answer, or too much was done to judge it */
};
/* Reads everything and compares, then has each key judged (linearizable.h). */
enum sim_lab_verdict sim_lab_check(struct sim_lab *lab);

/* Begins `count` puts, one a millisecond, and returns at once: they go on while time passes. */
void sim_lab_fill(struct sim_lab *lab, uint64_t count);

/* The film's last line. */
void sim_lab_film_end(struct sim_lab *lab, enum sim_lab_verdict verdict);

/* Nodes count from 1. The client reaches every node, whatever is cut. `other` 0: all others. */
void sim_lab_cut(struct sim_lab *lab, uint64_t node, uint64_t other);
/* A one-way partition: the node hears no other, but they still hear it. */
void sim_lab_deafen(struct sim_lab *lab, uint64_t node);
/* No sync of its disk finishes; the node keeps running. */
void sim_lab_stall(struct sim_lab *lab, uint64_t node);
/* Ends all partitions and stalls. */
void sim_lab_heal(struct sim_lab *lab);
/* The power fails: what is not synced is gone. */
void sim_lab_crash(struct sim_lab *lab, uint64_t node);
void sim_lab_start(struct sim_lab *lab, uint64_t node);
/* From now on the node's disk says "synced" and writes nothing, until it loses its power. */
void sim_lab_lie(struct sim_lab *lab, uint64_t node);

void sim_lab_status(struct sim_lab *lab);
/* The latest decisions of the nodes' Raft cores, and why they fell so. */
void sim_lab_why(struct sim_lab *lab);
/* The node that leads the highest term; 0: none does. */
uint64_t sim_lab_leader(const struct sim_lab *lab);
uint64_t sim_lab_nodes(const struct sim_lab *lab);
/* Since the lab began. */
uint64_t sim_lab_time_ns(const struct sim_lab *lab);
uint64_t sim_lab_hash(const struct sim_lab *lab);

#endif
