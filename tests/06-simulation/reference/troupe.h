/* troupe.h - one group whose members change, on simulated machines whose replica sets are connected
 * directly, so that single messages and chunks can be lost.
 *
 * Whoever leads steers the members towards `wanted`, and writes numbered keys. At all times the
 * troupe checks that a term has one leader, and that all agree on the entry and the members at an
 * index. A node destroys its replica when it is told that it is removed. */
#ifndef CAIRN_TROUPE_H
#define CAIRN_TROUPE_H

#include "env_sim.h"
#include "replica.h"

enum { TROUPE_NODES = 6, TROUPE_GROUP = 1, TROUPE_MAX = 20000 /* keys, entries, terms */ };
/* Sets of nodes are masks. */
#define NODE(id) (1u << (id))

struct troupe_node {
    struct troupe *troupe;
    uint64_t id;
    bool cut;          /* nothing reaches or leaves it */
    bool deaf;         /* the same, but only for this group */
    uint64_t received; /* messages and chunks that were sent to it */
    uint64_t births;   /* replicas that a stranger's chunk has made here */
    struct env *env;   /* NULL: down, and all below is gone */
    struct metrics *metrics;
    struct log_store *log;
    struct engine *engine;
    struct replica_set *set;
    struct replica *replica; /* NULL: none, or it is being destroyed */
    struct packet *packets;
    struct env_timer timer;
    struct proposal write, change; /* under way while .done is set */
    uint64_t key;                  /* of that write */
};

enum chunk_fate { CHUNK_ARRIVES, CHUNK_IS_LOST, ANSWER_IS_LOST };

struct troupe {
    /* Set before troupe_start; 0 for the defaults. */
    uint64_t seed, sleep_after_ns, flush_log_bytes, snapshot_bytes_per_s;
    uint64_t work_ns; /* of a flush, or a sync in the background */
    size_t value_bytes;
    bool neighbour; /* the founders have a second group, which stays as it is */
    /* At any time. */
    unsigned wanted;   /* the voters; 0: nobody steers */
    unsigned learners; /* wanted besides */
    bool hasty;        /* learners are promoted whether or not they have anything */
    uint64_t keys_wanted;
    unsigned loss_percent;
    enum chunk_fate (*on_chunk)(struct troupe *troupe, uint64_t from, uint64_t to,
                                struct slice chunk);
    void *arg;

    struct sim *sim;
    size_t founders;
    struct troupe_node nodes[TROUPE_NODES + 1];
    uint64_t keys, keys_acknowledged, calls;
    bool acknowledged[TROUPE_MAX];
    uint64_t leader_of[TROUPE_MAX], entry_at[TROUPE_MAX], members_at[TROUPE_MAX];
};

/* Nodes 1 to `founders` are the group's voters; the others are up, and have nothing. */
struct troupe *troupe_start(const struct troupe *options, size_t founders);
void troupe_free(struct troupe *troupe);
void troupe_restart(struct troupe *troupe, uint64_t node, enum crash_loss loss);
void troupe_up(struct troupe *troupe, uint64_t node);

/* Fails the test after a simulated minute. */
void troupe_until(struct troupe *troupe, bool (*condition)(void *troupe), const char *what);
/* Of those that are up and not cut off; NULL: none. */
struct troupe_node *troupe_leader(struct troupe *troupe);
/* So many more keys are acknowledged. */
void troupe_write(struct troupe *troupe, uint64_t keys);
/* The members are as wanted, for the leader; and of those within reach, the members have applied
 * all, and the others have no replica. */
bool troupe_is_settled(void *troupe);
/* Steers to these voters and waits for that. Then members have every acknowledged key, and the
 * others have no key and no staged snapshot. */
void troupe_settle(struct troupe *troupe, unsigned voters);
size_t troupe_staged_files(const struct troupe_node *node);

#endif
