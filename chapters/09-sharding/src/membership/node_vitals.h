/* node_vitals.h - measures how full and how busy this node is, and lets gossip tell the others.
 *
 * Looking wakes no group. One task; no function here suspends. */
#ifndef CAIRN_NODE_VITALS_H
#define CAIRN_NODE_VITALS_H

#include "gossip.h"
#include "ranges.h"
#include "saturation.h"

/* Embedded in its owner, who sets the first members. All are borrowed until the tasks stop. */
struct node_vitals {
    struct env *env;
    struct gossip *gossip;
    const struct ranges *ranges;
    struct engine *engine;
    const struct log_store *log;
    const char *data_dir;
    uint64_t (*cpu_ns)(void); /* that the process has used so far; NULL: nobody knows */
    const struct kv *router;  /* kv_router.h; NULL while there is none */

    uint64_t measured_ns, measured_cpu_ns, measured_commands;
    struct saturation saturation;
};

/* Measures now, and every few seconds. */
void node_vitals_start(struct node_vitals *vitals, struct tasks *tasks);

#endif
