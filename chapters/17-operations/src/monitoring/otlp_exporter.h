/* otlp_exporter.h - sends a node's spans to an OpenTelemetry collector, in batches.
 *
 * Invariants
 *  1. No request waits for the collector.
 *  2. At most OTLP_QUEUE_SPANS spans are queued; further ones are dropped and counted.
 *  3. No trace begins while the queue is half full. The other half is for traces in progress.
 *
 * Loop only; nothing suspends. */
#ifndef CAIRN_OTLP_EXPORTER_H
#define CAIRN_OTLP_EXPORTER_H

#include "metrics.h"
#include "otlp.h"

enum { OTLP_BATCH_SPANS = 512, OTLP_QUEUE_SPANS = 16384 };

struct otlp_exporter;

/* Turns tracing on for `env`. The endpoint is copied; `metrics` must outlive the exporter. */
struct otlp_exporter *otlp_exporter_new(struct env *env, struct metrics *metrics,
                                        const struct otlp_endpoint *endpoint, double sample_rate);
/* For a shutdown: sends the queue, then calls `done` in a later step. Gives up after half a second,
 * or as soon as the collector is known to fail. */
void otlp_exporter_flush(struct otlp_exporter *exporter, void (*done)(void *arg), void *arg);
/* Turns tracing off and discards the queue. NULL is fine. */
void otlp_exporter_free(struct otlp_exporter *exporter);

#endif
