/* sim_lab_internal.h - what the cluster (sim_lab.c) and its client (sim_lab_client.c) share. */
#ifndef CAIRN_SIM_LAB_INTERNAL_H
#define CAIRN_SIM_LAB_INTERNAL_H

#include "group_node.h"
#include "linearizable.h"
#include "rpc_caller.h"
#include "sim_lab.h"

enum { LAB_DECISIONS = 12 };

struct lab_node {
    struct group_node_options options;
    char address[32];
    /* As told last. */
    bool on;
    uint64_t leads_term; /* 0: it does not lead */
    uint64_t vote, vote_term;
};

enum lab_outcome { LAB_PENDING, LAB_WRITTEN, LAB_NOT_WRITTEN, LAB_UNKNOWN, LAB_OUTCOME_COUNT };

struct lab_write {
    struct buf key, value;
    uint64_t *moments; /* the client's */
    struct key_op op;  /* what of it is judged */
    enum lab_outcome outcome;
    bool ended;         /* outcome is no longer LAB_PENDING */
    struct error error; /* of one that is not written, as far as anybody knows */
};

/* A read that was answered. */
struct lab_seen {
    struct buf key;
    struct key_op op;
};

/* One read that has ended. */
struct lab_read {
    bool ended, found;
    struct buf value;
    struct error error; /* of a read that failed */
};

struct lab_client {
    struct env *env;
    struct metrics *metrics;
    struct rpc_context rpc;
    struct rpc_pool *pool;
    struct rpc_caller *filler; /* of the puts in the background */
    struct lab_write **writes; /* in the order in which they were begun */
    size_t count, capacity;
    struct lab_seen *seen;
    size_t seen_count, seen_capacity;
    uint64_t moments; /* calls and answers so far: their order, also where no time has passed */
    struct env_timer next_fill;
    uint64_t filled, fill_end;
};

/* What a node decided, and when. */
struct lab_decision {
    uint64_t time_ns;
    struct raft_decision decision;
};

struct sim_lab {
    uint64_t seed, start_ns;
    struct sim *sim;
    struct buf *out, *film;
    uint64_t node_count;
    struct lab_node nodes[SIM_LAB_NODES_MAX + 1]; /* by id */
    const char *addresses[SIM_LAB_NODES_MAX];
    bool cut[SIM_LAB_NODES_MAX + 1][SIM_LAB_NODES_MAX + 1];
    struct buf complaint; /* of the last check: the first thing that was wrong */
    struct lab_client client;
    struct lab_decision decisions[LAB_DECISIONS]; /* the latest ones, in a ring */
    size_t decision_count;                        /* of all so far */
    const bool *awaited; /* time passes until it is true; NULL: until it is up */
};

/* Lets time pass until the client's callback has set `done`; each call has a deadline. */
void sim_lab_await(struct sim_lab *lab, const bool *done);

void lab_client_open(struct sim_lab *lab);
void lab_client_close(struct sim_lab *lab);
void lab_client_status(struct sim_lab *lab);
/* Lets time pass until there is an answer. The caller frees out->value. */
void lab_client_read(struct sim_lab *lab, struct slice key, struct lab_read *out);
void lab_film_read(struct sim_lab *lab, struct slice key, const struct lab_read *read);

/* Something that a film shows: where, and the lanes that had a part in it, as bits 1 << lane. */
struct lab_event {
    const char *kind;
    uint64_t lane;
    unsigned others;
};
/* Behind those of the nodes. */
uint64_t lab_client_lane(const struct sim_lab *lab);
/* A sentence of at most 255 bytes. No-op if nobody watches. */
void lab_film(struct sim_lab *lab, struct lab_event event, const char *format, ...)
    PRINTF_LIKE(3, 4);

#endif
