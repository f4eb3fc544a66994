/* replica_bench.h - the parts of one node around a replica_set, on real files: for tests that play
 * the other nodes themselves, or that need many groups. */
#ifndef CAIRN_REPLICA_BENCH_H
#define CAIRN_REPLICA_BENCH_H

#include "replica.h"

struct replica_bench {
    struct env *env;
    struct env *machine; /* the real env behind `env`, or `env` itself */
    struct node_folders folders;
    struct metrics *metrics;
    struct log_store *log;
    struct engine *engine;
    struct replica_set *set;
    bool is_forged; /* the test has made up a state that breaks the invariants */
};

/* `options` says what differs from a plain node 1 with short election timeouts. */
void bench_open(struct replica_bench *bench, struct replica_set_options options);
/* The same behind env_fault, where env_fatal returns, and with log segments of 1 MiB. */
void bench_open_faulty(struct replica_bench *bench, struct replica_set_options options);
/* Of a faulty bench: the power fails, and the node starts again. No replica is open afterwards. */
void bench_crash(struct replica_bench *bench);
void bench_close(struct replica_bench *bench);

/* Opens a group of the nodes 1 to `voters`, and creates it first if it is new. */
struct replica *bench_group(struct replica_bench *bench, uint64_t group, size_t voters,
                            const struct state_machine_ops *machine, void *machine_arg);
/* Opens one that the log store has. */
struct replica *bench_replica(struct replica_bench *bench, const struct replica_options *options);

/* Records the state of a node with one group, for a film (event_log.h). */
void record_replica(const struct replica_set *set);
/* Fails the test if a replica of a node that is running breaks an invariant (replica_check.h). */
void expect_invariants(const struct replica_set *set);

/* Runs the loop until the condition holds. Looks every millisecond, and checks the invariants. */
#define bench_until(bench, condition, arg) bench_await((bench), (condition), (arg), #condition)
void bench_await(struct replica_bench *bench, bool (*condition)(void *arg), void *arg,
                 const char *name);
/* Runs the loop until everything received so far is in the log and synced. */
void bench_sync(struct replica_bench *bench);
/* Of a faulty bench: the same, and until the log has prepared its next segment. Before that, a
 * worker thread's writes and syncs count as operations of the disk, and may meet an armed fault. */
void bench_settle(struct replica_bench *bench);
/* Calls replica_turn_apply without the loop, and without a limit on the turn's time: only the loop
 * would begin the next slice, so a slow machine would decide the result. */
void bench_turn_apply(struct replica_bench *bench);

#endif
