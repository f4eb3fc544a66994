/* moments.h - watches what nodes do through their env, so that a fault can strike at the worst
 * moment. It sees connections and file operations, but never looks at their bytes. */
#ifndef PROJECT_MOMENTS_H
#define PROJECT_MOMENTS_H

#include "env_impl.h"
#include "grader.h"

/* moments.c */

enum moment {
    MOMENT_SENDS,          /* to a node of its group */
    MOMENT_FORWARDS,       /* to a node of another group */
    MOMENT_REPLIES,        /* to a client */
    MOMENT_VOTES,          /* from reports; otherwise guessed from who sends to all its peers */
    MOMENT_ELECTED,        /* likewise */
    MOMENT_COMMITS,        /* from reports only */
    MOMENT_SYNCS,          /* a file */
    MOMENT_SENDS_UNSYNCED, /* to anyone, while a power cut could still undo something */
    MOMENT_CREATES,        /* a file */
    MOMENT_RENAMES,        /* a file */
    MOMENT_COUNT
};

struct trap {
    enum moment moment;
    unsigned group, node, peer; /* each 0 for any; `node` and `peer` are set when it springs */
    unsigned skips;             /* so many matching moments pass first */
    /* Called inside the node's turn, before its messages leave. May be NULL. */
    void (*strike)(unsigned node);
};

/* Runs the cluster to the end of the turn in which the trap springs. False after `limit_ms`. */
bool moment_await(struct trap *trap, unsigned limit_ms);
void moment_happens(enum moment moment, unsigned node, unsigned peer);
/* Called for each write to an idle connection. `peer` is 0 for a client. */
void moments_note_send(struct env *env, unsigned peer);
/* Whether the node has written to `peer` in this turn, or to any node if `peer` is itself. */
bool moments_is_sending(unsigned node, unsigned peer);
/* The reported leader, or else the node that last sent to all its peers, or else any member. */
unsigned moments_leader(unsigned group);

/* disks.c */

/* Replaces the file operations in the table of a node's env. */
void disks_watch(struct env_ops *ops);
bool disks_syncs_in_background(unsigned node);
bool disks_has_unsynced(unsigned node);
/* Traces the operations that no sync has covered, and forgets them. */
void disks_lose_power(unsigned node, enum crash_loss loss);

/* connections.c: faults of single connections, for the main stack only. */

/* Replaces the network operations in the table of a node's env. */
void connections_watch(struct env_ops *ops);
void connections_forget(unsigned node);
/* What `from` sends to `to` on their present connections no longer arrives. A trap may call it. */
void connections_stall(unsigned from, unsigned to);
bool connections_is_stalled(const struct stream *stream);
/* `from` sees those connections break, and may dial again. Their bytes are still held back. */
void connections_time_out(unsigned from, unsigned to);
/* Delivers or discards those bytes. */
void connections_release(unsigned from, unsigned to, bool delivers);
/* Breaks all connections between the two. What they held back behind a cut is lost. */
void connections_reset(unsigned a, unsigned b);

#endif
