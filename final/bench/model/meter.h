/* meter.h - makes computing take time in the simulator, where it is otherwise free.
 *
 * The meter counts the work that each node does, and keeps the node busy for the price of that
 * work. So queues form and batches grow as they do on a saturated machine. A node has one core for
 * its event loop and its syncs, and one for each scan thread. Flushes and compactions are free.
 *
 * bench.mk compiles the node with -fsanitize-coverage=trace-pc, which reports every basic block to
 * the meter, and lets the linker divert some of the node's calls to it. */
#ifndef CAIRN_METER_H
#define CAIRN_METER_H

#include "env_sim.h"

enum { METER_SCAN_THREADS = 2 };

/* In the order of WORK in model_simulation.py. */
enum work_kind {
    WORK_BLOCKS,  /* basic blocks of code outside the storage engine */
    WORK_PUTS,    /* keys written to the engine */
    WORK_LOOKUPS, /* gets and seeks in the engine */
    WORK_CALLS,   /* system calls that send, receive or wait for events */
    WORK_SYNCS,
    WORK_KINDS
};

struct work {
    uint64_t counts[WORK_KINDS];
};

/* Call it once, before a node starts. With `saturated`, three nodes spread their leaders at once,
 * as they do after ten seconds of saturation, which would take too long to simulate. */
void meter_init(struct sim *sim, bool saturated);
/* Sets the time that one unit of this kind of work takes. Until then, such work is free. */
void meter_set_price(enum work_kind kind, double price_ns);
/* Like sim_run, but nodes are charged for their work. Machines without a node are not. */
void meter_run(uint64_t duration_ns);
/* Whether the machine is still paying for earlier work. Messages leave at the start of a turn, so a
 * client can have its answer while the machine is still busy. */
bool meter_is_busy(uint64_t machine);
/* What the machine has been charged for since the previous call. */
struct work meter_take(uint64_t machine);

#endif
