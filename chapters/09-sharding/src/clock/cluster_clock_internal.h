/* cluster_clock_internal.h - what the files of the cluster's clock share. Not for other modules. */
#ifndef CAIRN_CLUSTER_CLOCK_INTERNAL_H
#define CAIRN_CLUSTER_CLOCK_INTERNAL_H

#include "clock_core.h"
#include "cluster_clock.h"
#include "leader_poll.h"

/* Of the draws that this node has asked for. From IDLE and PAUSES by attempt; back to IDLE by
 * end_draws; from the other two to PAUSES by pause_draws. */
enum draw_state {
    DRAW_IDLE,        /* nothing is asked for */
    DRAW_FROM_SELF,   /* this node leads, and waits for a proof or for room below the bound */
    DRAW_FROM_LEADER, /* `call` is under way to node `leader` */
    DRAW_PAUSES       /* nobody leads, as far as we know, or the leader could not answer */
};

struct draws {
    enum draw_state state;
    struct ticket_wait *waiting; /* not asked for yet, the latest first */
    struct ticket_wait *asked;
    uint32_t count; /* asked for; who has left is among them */
    struct rpc_pending *call;
    uint64_t leader;
    uint64_t sent_ns;
    struct leader_poll poll;
    uint64_t claimant; /* says that it leads, and Raft does not say so here; 0: nobody */
    uint64_t give_up_ns;
    unsigned pauses;
    struct prng prng;
    struct env_timer timer;    /* runs in all states but IDLE */
    struct env_task task;      /* a turn has another end when something was drawn in the last */
    struct env_turn_hook hook; /* asks */
    struct counter *messages;
};

/* A node that waits for tickets from this one. */
struct clock_caller {
    uint64_t node_id;
    struct rpc_call *call;
};

/* How far beyond CLOCK_AHEAD_NS the bound is raised. */
struct clock_margin {
    uint64_t configured_ns;
    uint64_t proposed_ns; /* when the latest raise began */
    uint64_t took_ns;     /* how long the one before it took to commit */
};

struct cluster_clock {
    struct ticket_clock tickets;
    struct cluster_clock_options options;
    struct replicator *replicator; /* NULL: this node has no replica of the group */
    struct rpc_context *rpc;       /* whose frames carry tickets; NULL: none do */
    uint64_t term;                 /* of the last leadership */
    uint64_t (*wall_ns)(void *arg);
    void *wall_arg;
    struct clock_core core;
    hlc_timestamp applying; /* the bound in the turn's batch */
    struct env_timer tick;
    struct proposal proposal;
    struct clock_margin margin;
    struct read_barrier barrier;
    struct clock_caller callers[CLOCK_ASKERS_MAX];
    size_t caller_count;
    struct {
        uint64_t since_ns, count, per_s; /* the last: of the period before */
    } requests;
    struct counter *bounds;
    struct draws draws;
};

/* cluster_clock.c */
/* The moment and the lease, for the core. */
struct clock_event clock_event_now(const struct cluster_clock *clock, enum clock_event_type type);
/* Gives it to the core and does what follows. */
void clock_handle(struct cluster_clock *clock, const struct clock_event *event);

/* cluster_clock_draw.c */
void draws_init(struct cluster_clock *clock);
void draws_deinit(struct cluster_clock *clock);
enum status draws_add(struct ticket_clock *tickets, struct ticket_wait *wait, hlc_timestamp *out);
/* This node's own core has answered. first 0: not now. */
void draws_answered(struct cluster_clock *clock, hlc_timestamp first);

#endif
