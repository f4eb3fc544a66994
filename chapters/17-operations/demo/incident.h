/* incident.h - runs UPDATE statements on three simulated SQL nodes, with a fault, and records their
 * metrics and spans. The client's gateway is a follower of the only range. */
#ifndef CAIRN_INCIDENT_H
#define CAIRN_INCIDENT_H

#include "trace.h"

enum incident_fault {
    INCIDENT_HEALTHY,
    INCIDENT_ROW_LOCK,
    INCIDENT_SLOW_DISKS,
    INCIDENT_DISTANT_GATEWAY,
    INCIDENT_FAULT_COUNT
};

enum { INCIDENT_NODES = 3, INCIDENT_STATEMENTS = 200 };

struct incident {
    struct buf before[INCIDENT_NODES], after[INCIDENT_NODES]; /* /metrics, NUL-terminated */
    /* Linked by `next`, with times on the simulation's clock. Their envs are gone. */
    struct trace_span *spans;
};

/* Overwrites `out`. Ends the process if a statement fails. */
void incident_run(enum incident_fault fault, double sample_rate, struct incident *out);
void incident_deinit(struct incident *incident);

#endif
