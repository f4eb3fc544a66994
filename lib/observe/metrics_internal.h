/* metrics_internal.h - counters that share a name and differ in a label. */
#ifndef CAIRN_METRICS_INTERNAL_H
#define CAIRN_METRICS_INTERNAL_H

#include "metrics.h"

/* As metrics_counter. `labels` is static text in Prometheus's format: {reason="error"}. */
struct counter *metrics_labelled_counter(struct metrics *metrics, const char *name,
                                         const char *help, const char *labels);

#endif
