/* replica_ingest.h - applies the sorted runs of a large batch by ingestion (engine_ingest.h).
 *
 * Each replica decides for itself: the log is the same either way. A worker ingests the run while
 * the rest of the batch waits, so writes reach the engine in log order. Whatever it leaves, also
 * after an error, is written in the ordinary way. An error pauses ingestion for a minute. Without
 * hard links, it stays off until the node restarts.
 *
 * A run is durable before the applied index is. After a crash, the engine may therefore hold keys
 * of committed entries above that index. Replay reaches the same state, provided that the state
 * machine's writes depend on the entry alone, as those of the store do.
 *
 * On the loop. */
#ifndef CAIRN_REPLICA_INGEST_H
#define CAIRN_REPLICA_INGEST_H

#include "buf.h"
#include "engine_ingest_internal.h"
#include "engine_warming.h"
#include "env.h"
#include "metrics.h"

struct replica_set;

struct apply_ingestion {
    bool is_enabled;
    struct counter *ingested_bytes, *fallbacks[INGEST_FALLBACK_COUNT];
    size_t ordinary_end; /* the batch has nothing more to ingest below this offset */
    struct buf run;      /* the worker's copy of the run; empty unless a worker is ingesting */
    struct env_work work;
    struct engine_warming *warming;
    uint64_t excess_ns, paused_until_ns; /* see pause_if_slow */
    enum ingest_fallback pause_reason;
    size_t taken_bytes;
    enum status status;
    struct error error;
};

/* Turns ingestion on. A leader reads what it has ingested into the engine's cache, which has
 * `cache_bytes` (engine_warming.h). No worker may be running when the set is freed. */
void replica_ingest_enable(struct replica_set *set, size_t cache_bytes);

/* `rest` is the unwritten part of the turn's batch. BUSY: a worker is ingesting its beginning, and
 * will advance set->written_bytes. OK: `rest` now ends before the next run. */
enum status replica_ingest_next(struct replica_set *set, struct slice *rest) MUST_CHECK;

#endif
