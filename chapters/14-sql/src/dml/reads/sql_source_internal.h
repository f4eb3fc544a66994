/* sql_source_internal.h - the parts of sql_source.c that other readers of rows share. */
#ifndef CAIRN_SQL_SOURCE_INTERNAL_H
#define CAIRN_SQL_SOURCE_INTERNAL_H

#include "sql_exec.h"
#include "txn.h"

struct sql_source;

enum { REQUEST_SPANS_MAX = 256, REQUEST_KEY_BYTES_MAX = 64 * 1024 };

static inline uint32_t sql_source_first_page_rows(const struct sql_plan_scan *scan,
                                                  uint64_t rows_wanted) {
    enum { FILTERED_PAGE_ROWS = 32 }; /* at least, since a filter may reject most */
    if (rows_wanted == 0 || rows_wanted > SQL_BATCH_ROWS) return SQL_BATCH_ROWS;
    return scan->filter && rows_wanted < FILTERED_PAGE_ROWS ? FILTERED_PAGE_ROWS
                                                            : (uint32_t)rows_wanted;
}

/* The span's keys, in the arena, and the scan's direction. An empty span may have start >= end. */
struct txn_scan sql_source_encode_span(struct arena *arena, const struct sql_plan_scan *scan,
                                       const struct sql_span *span);
/* Replaces an entry's key by that of its row; or, if the entry is all that is wanted, by its own
 * key, ending with that of the row. *value: the fields that are left. CORRUPT: it is malformed. */
enum status sql_source_resolve_entry(const struct sql_plan_scan *scan, struct buf *scratch,
                                     struct arena *arena, struct slice *key, struct slice *value,
                                     struct sql_error *error) MUST_CHECK;
/* txn_queue_rescan for a scan that is about to read these keys. May suspend. */
enum status sql_source_queue_rescan(struct sql_source *source, const struct sql_plan_scan *scan,
                                    const struct txn_scan *keys,
                                    struct sql_error *error) MUST_CHECK;

/* sql_source_prefetch.c: `prefetch` and `use_prefetched` of struct sql_row_source. */
enum status sql_source_prefetch(void *context, const struct sql_prefetch_request *request,
                                struct sql_prefetched *out, struct sql_error *error) MUST_CHECK;
enum status sql_source_use_prefetched(void *context, const struct sql_plan_scan *scan,
                                      const struct sql_prefetched *prefetched, bool *is_current,
                                      struct sql_error *error) MUST_CHECK;

#endif
