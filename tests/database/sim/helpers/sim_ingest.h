/* sim_ingest.h - gives the in-memory engine of simulated nodes the ingestion of engine_ingest.h.
 *
 * As in RocksDB, a run is durable at once, while a crash still loses the writes before it, and it
 * appears in the snapshots that were taken during the ingestion. */
#ifndef CAIRN_SIM_INGEST_H
#define CAIRN_SIM_INGEST_H

#include "sim_cluster.h"
#include "threshold.h"

/* Runs, on all nodes since the test began. */
struct sim_ingest_counts {
    uint64_t whole;
    uint64_t partial;  /* ingested up to an existing key */
    uint64_t replayed; /* the engine already had the first key, with the same value */
};

/* Before the cluster is formed. Does nothing unless THRESHOLD_INGEST_RUN is lowered. `thresholds`
 * must outlive the cluster. Nodes with another engine do not ingest. */
void sim_ingest_enable(struct sim_cluster *cluster, struct thresholds *thresholds);
struct sim_ingest_counts sim_ingest_counts(void);

#endif
