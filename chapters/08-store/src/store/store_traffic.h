/* store_traffic.h - how much the ranges of a node write. Implemented in store.c. */
#ifndef CAIRN_STORE_TRAFFIC_H
#define CAIRN_STORE_TRAFFIC_H

#include "metrics.h"

/* The count of the log entries that all stores with these metrics have applied. It lives as long as
 * `metrics`, and may be taken before the first store exists. */
struct counter *store_applied_entries(struct metrics *metrics);

#endif
