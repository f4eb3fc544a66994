/* engine_ingest_internal.h - what an engine reports about its latest attempt to ingest a run. */
#ifndef CAIRN_ENGINE_INGEST_INTERNAL_H
#define CAIRN_ENGINE_INGEST_INTERNAL_H

#include "engine_ingest.h"

/* Why a run goes through the memtable instead. The last two are the caller's decisions. */
enum ingest_fallback {
    INGEST_UNAVAILABLE, /* the engine has no ingestion, or accepts no writes now */
    INGEST_OVERLAP,     /* the run's span has keys, or deletions that are not flushed */
    INGEST_LEVEL0,      /* an earlier table stayed on level 0, or that level is crowded */
    INGEST_FILE_LIMIT,  /* there are too many small tables, or too few file descriptors */
    INGEST_SLOW_DISK,
    INGEST_ERROR,
    INGEST_FALLBACK_COUNT
};

struct ingest_report {
    enum ingest_fallback fallback; /* meaningful if nothing was ingested */
    uint64_t sync_ns;              /* for syncing and adding the table, not for building it */
};

/* Call it on the event loop, after engine_ingest_begin has returned false, or after
 * engine_ingest_end. */
struct ingest_report engine_ingest_report(const struct engine *engine);

#endif
