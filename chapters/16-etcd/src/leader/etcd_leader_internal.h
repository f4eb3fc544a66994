/* etcd_leader_internal.h - shared by etcd_leader.c, etcd_batch.c and etcd_read.c. */
#ifndef CAIRN_ETCD_LEADER_INTERNAL_H
#define CAIRN_ETCD_LEADER_INTERNAL_H

#include "etcd_leader.h"
#include "etcd_lessor.h"

/* A request that the leader has not answered yet. */
struct etcd_pending {
    struct arena arena;
    struct etcd_request request;
    size_t size_bytes;
    struct request caller;
    store_callback callback; /* NULL: the leader's own request */
    void *arg;
    struct buf reply; /* this and the flags are set by evaluation */
    bool evaluated, succeeded, grows;
    struct etcd_pending *prev, *next;
};

struct etcd_count_cache;

struct etcd_leader {
    struct store_extension extension;
    struct etcd_leader_options options;
    struct store *store;
    struct command read_command, batch_command;

    bool active;             /* the store leads and holds the span */
    struct error *damage;    /* why the state could not be loaded; NULL if it was */
    struct etcd_state state; /* as applied */
    struct etcd_lessor lessor;
    struct etcd_count_cache *counts;

    size_t pending_bytes;      /* of these five lists: */
    struct etcd_pending *held; /* wait to be admitted until the leases are loaded */
    struct etcd_pending *queue;
    struct etcd_pending *batch;   /* in flight; a lane may be using it */
    struct etcd_pending *polls;   /* wait for a new revision */
    struct etcd_pending *purgers; /* committed; their replies wait for the purge */

    struct etcd_state batch_state; /* after the batch */
    bool starting_batch;
    bool purge_due;
    struct env_task batch_task;
    struct env_timer poll_timer, purge_timer, load_timer;
};

/* etcd_leader.c */
struct etcd_pending *etcd_pending_new(void);
/* Removes the request from `list`, sends its reply (or `error`, if not NULL), and frees the
 * request. */
void etcd_pending_finish(struct etcd_leader *leader, struct etcd_pending **list,
                         struct etcd_pending *pending, const struct error *error);
/* Call it when a batch has been applied, with the resulting state. */
void etcd_leader_advance(struct etcd_leader *leader, const struct etcd_state *state);
/* Starts the delay before the next purge, if one is needed. */
void etcd_leader_schedule_purge(struct etcd_leader *leader);

/* etcd_batch.c and etcd_read.c: each registers its command. */
void etcd_batch_init(struct etcd_leader *leader);
void etcd_read_init(struct etcd_leader *leader);
void etcd_read_deinit(struct etcd_leader *leader);

#endif
