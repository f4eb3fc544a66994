/* scans.h - scenarios of the challenge pushdown that have tables of their own. */
#ifndef PROJECT_SCANS_H
#define PROJECT_SCANS_H

#include "challenge.h"
#include "sql_client.h"

#define SCAN_COSTS ((struct costs){.message_min_us = 400, .message_max_us = 600, .sync_us = 500})

/* scan_snapshots.c */

void scenario_held_scans(void);
void scenario_stale_scans(void);

/* scan_values.c */

void scenario_edge_values(void);

#endif
