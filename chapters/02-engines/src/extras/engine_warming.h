/* engine_warming.h - reads ingested tables into the engine's cache, once a load pauses.
 *
 * What a flush writes stays in the cache, but an ingested table (engine_ingest.h) does not. After a
 * load, the first read of each block would then have to go to a worker thread, which costs more
 * than the read itself. One seek for each block prevents that.
 *
 * Nothing is read while runs keep arriving or the engine compacts, and only the newest runs are
 * remembered. So the work does not compete with the load, and is bounded by the size of the cache.
 *
 * On the loop. */
#ifndef CAIRN_ENGINE_WARMING_H
#define CAIRN_ENGINE_WARMING_H

#include "engine.h"

struct engine_warming;

/* `cache_bytes` is the size of the engine's cache. The engine must outlive the result. */
struct engine_warming *engine_warming_new(struct env *env, struct engine *engine,
                                          size_t cache_bytes);
/* No worker may be running. NULL is fine. */
void engine_warming_free(struct engine_warming *warming);

/* `run` holds ascending puts, at least one, which the engine has or is about to get.
 * Some of its keys are copied. */
void engine_warming_add(struct engine_warming *warming, struct slice run);

#endif
