/* saturation.h - when a cluster of three nodes should stop keeping its leaders together.
 *
 * Spreading the leaders costs about a quarter more CPU in all, since timestamps and two-range
 * commits then cross the network. It pays only if the leaders' node has no CPU left, the others
 * have, and the work comes from clients of other nodes. Each node judges itself, and gossip carries
 * the verdict to the placer (placer.h). Pure. */
#ifndef CAIRN_SATURATION_H
#define CAIRN_SATURATION_H

#include <stdint.h>

struct saturation_sample {
    uint32_t cpu_percent, others_cpu_percent; /* of one core: this node, and the busiest other */
    uint64_t led_per_s, cluster_per_s;        /* commands that this node leads, and all nodes */
    uint64_t sent_per_s;                      /* commands of this node's own clients */
};

/* Zero-filled, the node is not saturated. */
struct saturation {
    bool saturated;
    uint64_t onset_per_s; /* cluster_per_s when the saturation began */
    unsigned contrary;    /* consecutive samples that contradict `saturated` */
};

/* Updates state->saturated, which changes only after several consecutive samples contradict it.
 * Call it every few seconds. */
void saturation_update(struct saturation *state, const struct saturation_sample *sample);

#endif
