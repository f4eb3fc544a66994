/* engine_combining.h - an engine in front of another, that turns many small batches into few large
 * ones. It keeps every promise of engine.h, but has no picture and no description. */
#ifndef CAIRN_ENGINE_COMBINING_H
#define CAIRN_ENGINE_COMBINING_H

#include "engine.h"

/* RocksDB holds the loop for about 3 ms to take this many random keys, and at worst for 6. That is
 * longer than we like, but with 256 a cluster inserts about a tenth fewer rows. */
enum { COMBINED_WRITES_MAX = 1024 };

/* Takes `below` over: use, and close, only what it returns. Up to `capacity` puts and deletes, at
 * most COMBINED_WRITES_MAX (0: that many), wait in memory. They are lost with the process unless a
 * flush or a sync follows, and `below` gets the chance to refuse a write only when they are handed
 * to it. If it does, they stay in memory and can still be read. Until it takes them, every write,
 * flush, sync and checkpoint offers them again, and fails as `below` does. */
struct engine *engine_combining_new(struct engine *below, size_t capacity);
/* Writes an empty batch to the engine below, which reports a failed flush or compaction only to its
 * next writer. Results as for engine_write. */
enum status engine_combining_probe(struct engine *base, struct error *error) MUST_CHECK;

#endif
