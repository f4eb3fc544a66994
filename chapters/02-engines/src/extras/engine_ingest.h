/* engine_ingest.h - adds a sorted run of puts to an engine as one finished table. That saves the
 * memtable, the flush and most compactions. It is optional, and only RocksDB supports it.
 *
 * Ingestion weakens invariant 2 of engine.h: the table is durable at once, so a crash may keep it
 * and lose earlier writes to other keys. The caller must replay its own log after a crash. The
 * writes to each single key stay in order.
 *
 * It also weakens invariant 3: the run may appear at any moment in a snapshot that was taken during
 * the ingestion. Earlier snapshots never see it. */
#ifndef CAIRN_ENGINE_INGEST_H
#define CAIRN_ENGINE_INGEST_H

#include "engine.h"

/* A run with fewer keys or bytes is not worth a file and its syncs. A large load of the narrowest
 * rows arrives in runs of about 350 KiB. */
enum { ENGINE_INGEST_KEYS_MIN = 2048, ENGINE_INGEST_BYTES_MIN = 320 * 1024 };

/* Finds the first run in an encoded write batch: puts whose keys strictly ascend and have the same
 * first byte, and which reach both minimums. If there is none, the result is empty and lies at the
 * end of `writes`. `keys_min` is at least 2. */
struct slice engine_ingest_find_run_of(struct slice writes, size_t keys_min, size_t bytes_min);
/* The same with ENGINE_INGEST_KEYS_MIN keys of any size. */
struct slice engine_ingest_find_run(struct slice writes);

/* Begins an ingestion; call it on the event loop. Returns false if the engine cannot ingest now.
 * Otherwise the engine must stay open and get no write until engine_ingest_end. A combining engine
 * enforces that by returning BUSY for writes. */
bool engine_ingest_begin(struct engine *engine) MUST_CHECK;
void engine_ingest_end(struct engine *engine);

/* Between those two calls, on any thread; blocks. Ingests the run up to the first existing key in
 * [its first key, its last key), and sets *bytes to the length of that part. It is 0 if the part is
 * too short or overlaps the memtable, and after an error: IO, NO_SPACE, CORRUPT, or UNSUPPORTED if
 * the file system has no hard links. The caller writes the rest with engine_write, which also
 * reports whether the engine is still usable. */
enum status engine_ingest(struct engine *engine, struct slice run, size_t *bytes,
                          struct error *error) MUST_CHECK;

#endif
