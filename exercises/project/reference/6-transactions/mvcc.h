/* mvcc.h - multi-version storage in an ordered map. An empty value is a deletion (a tombstone).
 *
 * A span is the set of keys with a given prefix. Every stored key ends with KEY_END, so the span
 * "stone" KEY_END is exactly one key, and point reads need no code apart from scans. */
#ifndef PROJECT_MVCC_H
#define PROJECT_MVCC_H

#include "map.h"

#define KEY_END "\001"

void mvcc_write(struct map *versions, const char *key, int64_t timestamp, const char *value);
/* The newest value at or before the timestamp, or "". Valid until the next write. */
const char *mvcc_read(const struct map *versions, const char *key, int64_t timestamp);
/* Appends a line of key, KEY_END and value for each key in the span, as of the timestamp. */
void mvcc_scan(const struct map *versions, const char *span, int64_t timestamp, struct buf *out);
/* Whether any key in the span was created, changed or deleted after the timestamp. */
bool mvcc_changed_since(const struct map *versions, const char *span, int64_t timestamp);

#endif
