/* sql_prefetch_cache.h - the pages that an execution has prefetched (sql_exec_prefetch.h), and the
 * cursors through which its scans read them. */
#ifndef CAIRN_SQL_PREFETCH_CACHE_H
#define CAIRN_SQL_PREFETCH_CACHE_H

#include "sql_exec.h"

struct sql_prefetch_cache; /* one per execution */

/* What was read for one scan at one time. */
struct sql_cached_pages {
    const struct sql_plan_scan *scan;
    uint64_t rows_wanted;   /* as in scan_open */
    struct sql_span *spans; /* merged */
    size_t span_count;
    struct sql_prefetched *pages; /* by span */
    bool *was_useful;             /* by span: its page has saved the scan a request */
    int64_t *credit;              /* for the owner of the window */
    struct sql_prefetch_window *window;
    struct sql_cached_pages *next_in_window, *next_of_scan;
};

/* The runs of a correlated query that a window has read for. */
struct sql_forecast {
    const struct sql_plan *plan;
    const uint64_t *hashes; /* of their outer values, in order */
    size_t count;
    size_t last; /* that has begun */
    struct sql_forecast *next_in_window, *next_of_plan;
};

/* All that was read ahead for some outer rows. Cursors keep it alive after it has been dropped. */
struct sql_prefetch_window {
    struct arena arena;
    unsigned references;
    struct sql_cached_pages *pages;
    struct sql_forecast *forecasts;
};

/* `arena` and `storage` outlive the cache. */
struct sql_prefetch_cache *sql_prefetch_cache_new(struct arena *arena,
                                                  const struct sql_row_source *storage);
/* All windows must have been dropped. */
void sql_prefetch_cache_end(struct sql_prefetch_cache *cache);

struct sql_prefetch_window *sql_prefetch_window_new(struct budget *memory);
/* Both take an object in the window's arena. */
void sql_prefetch_add_pages(struct sql_prefetch_cache *cache, struct sql_prefetch_window *window,
                            struct sql_cached_pages *pages);
void sql_prefetch_add_forecast(struct sql_prefetch_cache *cache, struct sql_prefetch_window *window,
                               struct sql_forecast *forecast);
/* NULL is fine. */
void sql_prefetch_window_drop(struct sql_prefetch_cache *cache, struct sql_prefetch_window *window);

/* Does a forecast of the plan have a run with this hash, at or after its last one? */
bool sql_prefetch_follow_forecast(struct sql_prefetch_cache *cache, const struct sql_plan *plan,
                                  uint64_t hash);

/* The arguments of scan_open. */
struct sql_scan_request {
    const struct sql_plan_scan *scan;
    const struct sql_span *spans;
    size_t span_count;
    uint64_t rows_wanted;
};

/* Has this one of its spans been tried, with or without success? */
bool sql_prefetch_was_tried(const struct sql_prefetch_cache *cache,
                            const struct sql_scan_request *request, size_t span);
/* Is the scan's first page in memory? `cache` may be NULL. */
bool sql_prefetch_has_page(const struct sql_prefetch_cache *cache,
                           const struct sql_scan_request *request);
/* If it is, opens a cursor of sql_prefetched_rows, which goes on in storage behind that page.
 * Otherwise *cursor is NULL. `cache` may be NULL. May suspend. */
enum status sql_prefetch_open(struct sql_prefetch_cache *cache,
                              const struct sql_scan_request *request, void **cursor,
                              struct sql_error *error) MUST_CHECK;
/* For the rehearsal: a cursor over that page alone, which does not count as read. Or NULL. */
void *sql_prefetch_peek(struct sql_prefetch_cache *cache, const struct sql_scan_request *request);

/* Has only scan_next and scan_close, for which a NULL cursor has no rows. */
extern const struct sql_row_source sql_prefetched_rows;

#endif
