/* env_sim.h - a whole cluster in one process: virtual time, a network and disks in memory, faults,
 * everything driven by one seed.
 *
 * A sim holds machines, numbered from 1. Each has an env (env.h) that node code runs on unchanged,
 * a disk that outlives its crashes, and an address "10.0.0.<number>". One loop takes the earliest
 * event of all machines, so that there is one order of events, and time passes only between them.
 *
 * Invariants
 *  1. The same seed and the same calls give the same history: the same trace hash.
 *  2. Events happen in the order of their times; those of one instant in the order in which they
 *     were scheduled.
 *  3. What was scheduled before a crash does not happen to the machine after its next start.
 *  4. A turn of a machine takes virtual time, so that no loop of events stands still.
 *  5. A stream delivers bytes in order, or breaks. A partition delays them; a crash breaks them, at
 *     once or only when the other side next sends (the machine is gone without a word).
 *  6. After a crash the disk holds what was synced, and of the rest what enum crash_loss says.
 *  7. What a crashed node still does, until it is freed, reaches neither disk nor network: the
 *     answers to its work are given to it, as on the real machine, before its memory goes.
 *
 * Everything on one thread. (The idea: FoundationDB, Zhou et al., 2021; Will Wilson's "Testing
 * Distributed Systems w/ Deterministic Simulation", 2014.) */
#ifndef CAIRN_ENV_SIM_H
#define CAIRN_ENV_SIM_H

#include "env.h"
#include "env_fault.h"

struct sim;

enum {
    SIM_MAX_MACHINES = 104,
    /* A machine's monotonic clock runs fast or slow by at most so many millionths, drawn at each
     * start. Two cheap crystals are further apart than that only when one is broken. */
    SIM_MAX_DRIFT_PPM = 200
};

struct sim_options {
    uint64_t seed;
    /* 0: the default. Each is drawn uniformly from its range. */
    uint64_t latency_min_ns, latency_max_ns; /* of the network, one way; 50 us to 500 us */
    uint64_t sync_min_ns, sync_max_ns;       /* of a disk's sync; 200 us to 2 ms */
    uint64_t work_min_ns, work_max_ns;       /* of work on the other lanes; 20 us to 500 us */
    struct log log; /* copied for each machine, with its number and clock; write NULL: discarded */
};

/* What runs on a machine. */
struct node_ops {
    /* Starts the node; NULL and `error` if it cannot. `options` is what sim_add was given. */
    void *(*start)(struct env *env, const void *options, struct error *error);
    /* An orderly end: frees the node. Work under way has reported, and the node submits none any
     * more (an assert); streams that it closes still send what they hold. */
    void (*stop)(void *node);
    /* The machine has lost its power: frees the node. Work under way has reported (files fail);
     * whatever it asks of its env has no effect; its timers, tasks, hooks, streams and files must
     * be given back as always. NULL: the node's memory is abandoned. */
    void (*crash)(void *node);
};

struct sim *sim_new(const struct sim_options *options);
/* Crashes what is up, then frees everything. */
void sim_free(struct sim *sim);

/* ---- machines ------------------------------------------------------------------------------- */

/* Its number. It is off until sim_start. ops NULL: a machine without a node, up at once, on whose
 * env a test runs its clients. `options` must outlive the sim. */
uint64_t sim_add(struct sim *sim, const struct node_ops *ops, const void *options);
/* Valid while the machine is up, and anew after each start. */
struct env *sim_env(struct sim *sim, uint64_t machine);
const char *sim_address(const struct sim *sim, uint64_t machine);
/* The running node; NULL while the machine is off. */
void *sim_node(const struct sim *sim, uint64_t machine);
bool sim_is_up(const struct sim *sim, uint64_t machine);

/* Never from inside a node's callbacks. Statuses of start: IO with the node's error. */
enum status sim_start(struct sim *sim, uint64_t machine, struct error *error) MUST_CHECK;
void sim_stop(struct sim *sim, uint64_t machine);
/* No-op if it is off. A node that calls env_fatal crashes so, with LOSE_NONE, and stays off. */
void sim_crash(struct sim *sim, uint64_t machine, enum crash_loss loss);

/* Replaces a directory with a copy of another one, as a snapshot of the file system would show it
 * at this instant. Copying a node's data away and back later is the fault "old disk". Neither
 * directory may contain the other, and no running node may be using the target. */
void sim_copy_directory(struct sim *sim, uint64_t from, const char *from_path, uint64_t to,
                        const char *to_path);

/* While cut, nothing passes between the two, and new connections are not answered. What was sent
 * meanwhile arrives when the cut is healed. */
void sim_cut(struct sim *sim, uint64_t a, uint64_t b, bool cut);
/* The same in one direction: `from` still hears `to` on the connections that they have. */
void sim_cut_one_way(struct sim *sim, uint64_t from, uint64_t to, bool cut);
/* Adds so much latency in each direction. It can only be raised, or bytes would be reordered. */
void sim_set_delay(struct sim *sim, uint64_t a, uint64_t b, uint64_t delay_ns);
/* Ends all cuts. */
void sim_heal(struct sim *sim);
/* Models TCP's retransmission: connections with unacknowledged data for an earlier boot of this
 * machine are reset. Without it, a sender whose window is full never notices the restart. */
void sim_retransmit_to(struct sim *sim, uint64_t machine);
/* Moves the machine's wall clock. */
void sim_set_wall_offset(struct sim *sim, uint64_t machine, int64_t offset_ns);
/* An overloaded machine: each byte that it reads from the network keeps it busy for so long, so
 * that it falls behind when it is sent too much. At first 0. */
void sim_set_slowness(struct sim *sim, uint64_t machine, uint64_t per_byte_ns);
/* The loop of a machine that is up stands still for so long, as on a host that is busy. */
void sim_pause(struct sim *sim, uint64_t machine, uint64_t duration_ns);
/* A slow disk: a sync, and any other work that writes, takes at least so long, also if it is under
 * way already. A sync on the loop blocks the whole machine. At first 0; a restart keeps it. */
void sim_set_disk_delay(struct sim *sim, uint64_t machine, uint64_t delay_ns);
/* As that delay: nothing finishes until the delay is lowered. */
#define SIM_DISK_STALLED_NS (UINT64_C(365) * 24 * 3600 * NS_PER_S)
/* How often the machine has synced a file or a directory on its loop. */
uint64_t sim_loop_syncs(const struct sim *sim, uint64_t machine);

/* ---- looking at the network ----------------------------------------------------------------- */

/* Bytes of a connection on their way, or held behind a cut. */
struct sim_message {
    uint64_t number; /* the same as long as it is on its way */
    uint64_t from, to;
    uint64_t sent_ns, arrives_ns; /* arrives_ns 0: held */
    size_t size_bytes;
    struct slice data; /* borrowed for the visit */
};
/* In no particular order. `visit` changes nothing. */
void sim_each_message(const struct sim *sim,
                      void (*visit)(void *arg, const struct sim_message *message), void *arg);

/* ---- time ----------------------------------------------------------------------------------- */

uint64_t sim_now_ns(const struct sim *sim);
void sim_run(struct sim *sim, uint64_t duration_ns);
/* Runs until `done` says so, asked after each event; false if the time is up before. */
bool sim_run_until(struct sim *sim, bool (*done)(void *arg), void *arg,
                   uint64_t limit_ns) MUST_CHECK;

/* For the scenario's own choices: one more stream of the seed. */
struct prng *sim_prng(struct sim *sim);

/* Of all events so far: their times, machines, kinds and bytes. */
uint64_t sim_trace_hash(const struct sim *sim);
uint64_t sim_event_count(const struct sim *sim);

#endif
