/* sql_prefetch_cache.c - see the header. */
#include "sql_prefetch_cache.h"

#include <uthash.h>
#include <utlist.h>

#include "mem.h"

/* What the windows have for one scan, or for one correlated query. */
struct entry {
    const void *key; /* its plan */
    struct sql_cached_pages *pages;
    struct sql_forecast *forecasts;
    UT_hash_handle hh;
};

struct sql_prefetch_cache {
    struct arena *arena;
    const struct sql_row_source *storage;
    struct entry *entries;
};

struct sql_prefetch_cache *sql_prefetch_cache_new(struct arena *arena,
                                                  const struct sql_row_source *storage) {
    struct sql_prefetch_cache *cache = ARENA_NEW(arena, struct sql_prefetch_cache);
    cache->arena = arena;
    cache->storage = storage;
    return cache;
}

void sql_prefetch_cache_end(struct sql_prefetch_cache *cache) { HASH_CLEAR(hh, cache->entries); }

static struct entry *find_entry(const struct sql_prefetch_cache *cache, const void *key) {
    struct entry *entry = NULL;
    if (cache) HASH_FIND_PTR(cache->entries, &key, entry);
    return entry;
}

static struct entry *make_entry(struct sql_prefetch_cache *cache, const void *key) {
    struct entry *entry = find_entry(cache, key);
    if (entry) return entry;
    entry = ARENA_NEW(cache->arena, struct entry);
    entry->key = key;
    HASH_ADD_PTR(cache->entries, key, entry);
    return entry;
}

/* ---- windows --------------------------------------------------------------------------------- */

struct sql_prefetch_window *sql_prefetch_window_new(struct budget *memory) {
    struct sql_prefetch_window *window = MEM_NEW(struct sql_prefetch_window);
    arena_init_from(&window->arena, memory);
    window->references = 1;
    return window;
}

static void release_window(struct sql_prefetch_window *window) {
    if (--window->references > 0) return;
    arena_deinit(&window->arena);
    mem_free(window);
}

void sql_prefetch_add_pages(struct sql_prefetch_cache *cache, struct sql_prefetch_window *window,
                            struct sql_cached_pages *pages) {
    struct entry *entry = make_entry(cache, pages->scan);
    pages->window = window;
    LL_PREPEND2(window->pages, pages, next_in_window);
    LL_PREPEND2(entry->pages, pages, next_of_scan);
}

void sql_prefetch_add_forecast(struct sql_prefetch_cache *cache, struct sql_prefetch_window *window,
                               struct sql_forecast *forecast) {
    struct entry *entry = make_entry(cache, forecast->plan);
    LL_PREPEND2(window->forecasts, forecast, next_in_window);
    LL_PREPEND2(entry->forecasts, forecast, next_of_plan);
}

void sql_prefetch_window_drop(struct sql_prefetch_cache *cache,
                              struct sql_prefetch_window *window) {
    if (!window) return;
    for (struct sql_cached_pages *pages = window->pages; pages; pages = pages->next_in_window) {
        struct entry *entry = make_entry(cache, pages->scan);
        LL_DELETE2(entry->pages, pages, next_of_scan);
    }
    for (struct sql_forecast *runs = window->forecasts; runs; runs = runs->next_in_window) {
        struct entry *entry = make_entry(cache, runs->plan);
        LL_DELETE2(entry->forecasts, runs, next_of_plan);
    }
    release_window(window);
}

bool sql_prefetch_follow_forecast(struct sql_prefetch_cache *cache, const struct sql_plan *plan,
                                  uint64_t hash) {
    const struct entry *entry = find_entry(cache, plan);
    for (struct sql_forecast *runs = entry ? entry->forecasts : NULL; runs;
         runs = runs->next_of_plan) {
        for (size_t i = runs->last; i < runs->count; i++) {
            if (runs->hashes[i] != hash) continue;
            runs->last = i;
            return true;
        }
    }
    return false;
}

/* ---- finding pages --------------------------------------------------------------------------- */

struct place {
    struct sql_cached_pages *pages; /* NULL: the span has not been tried */
    size_t index;
};

static bool is_same_end(const struct sql_datum *a, const struct sql_datum *b) {
    if (!a || !b) return a == b;
    return a->is_null || b->is_null ? a->is_null == b->is_null : sql_datum_compare(a, b) == 0;
}

/* The ends may depend on a setting, which can change while a cursor is open. */
static bool has_same_ends(const struct sql_span *a, const struct sql_span *b) {
    return is_same_end(a->low, b->low) && is_same_end(a->high, b->high) &&
           is_same_end(a->low_next, b->low_next) && is_same_end(a->high_next, b->high_next) &&
           a->low_inclusive == b->low_inclusive && a->high_inclusive == b->high_inclusive;
}

static struct place find_span(const struct entry *entry, const struct sql_scan_request *request,
                              size_t span) {
    const struct sql_span *wanted = &request->spans[span];
    if (!entry || wanted->prefix_count != request->scan->bounds.equal_count)
        return (struct place){0};
    for (struct sql_cached_pages *pages = entry->pages; pages; pages = pages->next_of_scan) {
        const struct sql_span *found = sql_spans_find(pages->spans, pages->span_count, wanted);
        if (found && pages->rows_wanted == request->rows_wanted && has_same_ends(found, wanted))
            return (struct place){pages, (size_t)(found - pages->spans)};
    }
    return (struct place){0};
}

bool sql_prefetch_was_tried(const struct sql_prefetch_cache *cache,
                            const struct sql_scan_request *request, size_t span) {
    return find_span(find_entry(cache, request->scan), request, span).pages != NULL;
}

/* Several spans make up one page only if all of their rows fit into it. */
bool sql_prefetch_has_page(const struct sql_prefetch_cache *cache,
                           const struct sql_scan_request *request) {
    const struct entry *entry = find_entry(cache, request->scan);
    size_t rows = 0;
    if (!entry || (request->span_count > 1 && request->rows_wanted > 0)) return false;
    for (size_t i = 0; i < request->span_count; i++) {
        struct place place = find_span(entry, request, i);
        if (!place.pages || !place.pages->pages[place.index].is_usable) return false;
        rows += place.pages->pages[place.index].page.count;
    }
    return rows <= SQL_BATCH_ROWS;
}

/* ---- cursors --------------------------------------------------------------------------------- */

struct cursor {
    struct sql_scan_request request;
    struct slice *keys, *values; /* the first page */
    uint32_t row_count, given;
    const struct sql_row_source *storage; /* NULL: nothing follows the first page */
    void *rest;                           /* a cursor of the storage; or NULL */
    size_t place_count;
    struct place places[]; /* each holds a reference to its window */
};

static struct cursor *open_cursor(const struct sql_prefetch_cache *cache,
                                  const struct sql_scan_request *request) {
    const struct entry *entry = find_entry(cache, request->scan);
    size_t count = request->span_count, rows = 0;
    struct cursor *cursor = mem_zalloc(sizeof(*cursor) + count * sizeof(*cursor->places));
    cursor->request = *request;
    cursor->place_count = count;
    for (size_t i = 0; i < count; i++) {
        struct place place = find_span(entry, request, request->scan->reverse ? count - 1 - i : i);
        place.pages->window->references++;
        rows += place.pages->pages[place.index].page.count;
        cursor->places[i] = place;
    }
    cursor->keys = mem_alloc((2 * rows + 1) * sizeof(*cursor->keys));
    cursor->values = cursor->keys + rows;
    for (size_t i = 0; i < count; i++) {
        struct sql_row_page page = cursor->places[i].pages->pages[cursor->places[i].index].page;
        for (uint32_t row = 0; row < page.count; row++, cursor->row_count++) {
            cursor->keys[cursor->row_count] = page.keys[row];
            cursor->values[cursor->row_count] = page.values[row];
        }
    }
    return cursor;
}

static void scan_close(void *arg) {
    struct cursor *cursor = arg;
    if (!cursor) return;
    if (cursor->rest) cursor->storage->scan_close(cursor->rest);
    for (size_t i = 0; i < cursor->place_count; i++)
        release_window(cursor->places[i].pages->window);
    mem_free(cursor->keys);
    mem_free(cursor);
}

/* Reads the first page again, whose rows cannot have changed now that they count as read. */
static enum status open_rest(struct cursor *cursor, struct sql_error *error) {
    const struct sql_row_source *storage = cursor->storage;
    const struct sql_scan_request *request = &cursor->request;
    cursor->places[0].pages->was_useful[cursor->places[0].index] = false;
    TRY(storage->scan_open(storage->context, request->scan, request->spans, request->span_count,
                           request->rows_wanted, &cursor->rest, error));
    for (uint32_t left = cursor->row_count; left > 0;) {
        struct sql_row_page page = {NULL, NULL, 0};
        TRY(storage->scan_next(cursor->rest, left, &page, error));
        left = page.count == 0 ? 0 : left - page.count;
    }
    return STATUS_OK;
}

static enum status scan_next(void *arg, uint32_t max_rows, struct sql_row_page *page,
                             struct sql_error *error) {
    struct cursor *cursor = arg;
    *page = (struct sql_row_page){NULL, NULL, 0};
    if (!cursor) return STATUS_OK;
    uint32_t left = cursor->row_count - cursor->given;
    if (left == 0 && cursor->storage) {
        if (!cursor->rest) TRY(open_rest(cursor, error));
        return cursor->storage->scan_next(cursor->rest, max_rows, page, error);
    }
    *page = (struct sql_row_page){cursor->keys + cursor->given, cursor->values + cursor->given,
                                  left < max_rows ? left : max_rows};
    cursor->given += page->count;
    return STATUS_OK;
}

const struct sql_row_source sql_prefetched_rows = {.scan_next = scan_next,
                                                   .scan_close = scan_close};

enum status sql_prefetch_open(struct sql_prefetch_cache *cache,
                              const struct sql_scan_request *request, void **out,
                              struct sql_error *error) {
    *out = NULL;
    if (!sql_prefetch_has_page(cache, request)) return STATUS_OK;
    const struct sql_row_source *storage = cache->storage;
    struct cursor *cursor = open_cursor(cache, request);
    enum status status = STATUS_OK;
    bool is_current = true;
    for (size_t i = 0; i < cursor->place_count && status == STATUS_OK && is_current; i++) {
        struct place place = cursor->places[i];
        const struct sql_prefetched *page = &place.pages->pages[place.index];
        status = storage->use_prefetched(storage->context, request->scan, page, &is_current, error);
        place.pages->was_useful[place.index] |= is_current;
        if (page->has_more) cursor->storage = storage;
    }
    if (status == STATUS_OK && is_current)
        *out = cursor;
    else
        scan_close(cursor);
    return status;
}

void *sql_prefetch_peek(struct sql_prefetch_cache *cache, const struct sql_scan_request *request) {
    return sql_prefetch_has_page(cache, request) ? open_cursor(cache, request) : NULL;
}
