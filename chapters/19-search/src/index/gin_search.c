/* gin_search.c - posting lists from the index's keys, and the search's rows back to the scan.
 *
 * The transaction remembers each span that it reads, and not only the keys that it found there.
 * That is all it takes to prevent phantoms (txn.h). */
#include "gin_search.h"

#include <utlist.h>

#include "mem.h"
#include "row_codec.h"

/* Pages start small, for rare words and for LIMIT, and grow while a search goes on. */
enum { FIRST_PAGE_ROWS = 64, SKIPPING_PAGE_ROWS = 8 };

struct stored_list {
    struct gin_postings postings;
    const struct sql_search_request *request;
    struct slice start, end; /* of the term's keys */
    uint32_t page_rows;
    struct arena page;
    struct stored_list *next;
};

struct sql_search {
    struct sql_search_request request;
    struct gin_query query;
    struct gin_postings *root;
    struct buf target; /* just above the last row that was returned */
    uint32_t page_rows;
    struct arena page;
};

static uint32_t grown(uint32_t page_rows) {
    return 2 * page_rows < SQL_BATCH_ROWS ? 2 * page_rows : SQL_BATCH_ROWS;
}

static struct slice join(struct arena *arena, struct slice front, struct slice back) {
    uint8_t *bytes = arena_alloc(arena, front.len + back.len);
    memcpy(bytes, front.data, front.len);
    if (back.len > 0) memcpy(bytes + front.len, back.data, back.len);
    return slice_of(bytes, front.len + back.len);
}

/* ---- reading --------------------------------------------------------------------------------- */

static enum status collect_rows(const struct sql_search_request *request, struct txn_cursor *cursor,
                                struct gin_terms *rows, struct sql_error *error) {
    for (;;) {
        const struct txn_row *entries;
        size_t count;
        struct error lower;
        if (txn_scan_next(cursor, &entries, &count, &lower) != STATUS_OK)
            return sql_error_from(error, &lower);
        if (count == 0) return STATUS_OK;
        for (size_t i = 0; i < count; i++) {
            struct slice row, fields;
            if (!row_entry_read(entries[i].key, entries[i].value, &row, &fields) || row.len == 0) {
                (void)sql_error_set(error, SQLSTATE_DATA_CORRUPTED,
                                    "malformed entry in index \"%s\"", request->scan->index->name);
                return STATUS_CORRUPT;
            }
            ARENA_GROW(rows->arena, rows->items, rows->count);
            rows->items[rows->count++] = arena_dup_slice(rows->arena, row);
        }
        TRY(sql_arena_check(rows->arena, error));
    }
}

/* The row keys of the first `limit` entries in [start, end). */
static enum status read_rows(const struct sql_search_request *request, struct slice start,
                             struct slice end, uint32_t limit, struct gin_terms *rows,
                             struct sql_error *error) {
    struct txn_scan scan = {.start = start,
                            .end = end,
                            .limit = limit,
                            .flags = request->flags,
                            .page_rows = SQL_BATCH_ROWS,
                            .savepoint = request->savepoint};
    struct txn_cursor *cursor = txn_scan_open(request->txn, &scan);
    enum status status = collect_rows(request, cursor, rows, error);
    txn_scan_close(cursor);
    return status;
}

static enum status read_term(struct gin_postings *term, struct slice from,
                             struct sql_error *error) {
    struct stored_list *list = CONTAINER_OF(term, struct stored_list, postings);
    struct gin_terms rows = {.arena = &list->page};
    if (term->page.count > 0) { /* a list that is being skipped wastes most of a large page */
        bool walked = term->moves > 1 + term->page.count / 32;
        list->page_rows = walked ? grown(list->page_rows) : SKIPPING_PAGE_ROWS;
    }
    term->moves = 0;
    arena_reset(&list->page);
    TRY(read_rows(list->request, join(&list->page, list->start, from), list->end, list->page_rows,
                  &rows, error));
    term->page = (struct gin_page){
        .rows = rows.items, .count = rows.count, .last = rows.count < list->page_rows};
    return STATUS_OK;
}

/* ---- lists ----------------------------------------------------------------------------------- */

/* What the keys of this term begin with; unless `whole`, also those of terms that begin with it. */
static struct slice term_start(struct gin_query *query, struct slice term, bool whole) {
    enum { TERMINATOR_BYTES = 2 };
    const struct sql_plan_scan *scan = query->request->scan;
    struct buf key = BUF_INIT;
    if (!whole && term.len > GIN_TERM_BYTES) term.len = GIN_TERM_BYTES;
    gin_put_column(&key, scan->table, scan->index, query->column);
    put_ordered_bytes(&key, term);
    if (!whole) key.len -= TERMINATOR_BYTES;
    struct slice copy = arena_dup_slice(&query->arena, buf_slice(&key));
    buf_deinit(&key);
    return copy;
}

static struct slice prefix_end(struct arena *arena, struct slice prefix) {
    struct buf end = BUF_INIT;
    struct slice copy =
        put_prefix_end(&end, prefix) ? arena_dup_slice(arena, buf_slice(&end)) : SLICE_EMPTY;
    buf_deinit(&end);
    return copy;
}

struct gin_postings *gin_open_term(struct gin_query *query, struct slice term) {
    if (query->term_count == GIN_SEARCH_TERMS_MAX) return NULL;
    struct stored_list *list = ARENA_NEW(&query->arena, struct stored_list);
    *list = (struct stored_list){.postings = {.arena = &query->arena, .read = read_term},
                                 .request = query->request,
                                 .start = term_start(query, term, true),
                                 .page_rows = FIRST_PAGE_ROWS};
    list->end = prefix_end(&query->arena, list->start);
    arena_init_from(&list->page, query->request->memory);
    LL_PREPEND(query->open, list);
    query->term_count++;
    return &list->postings;
}

/* The entries of several terms are not in the order of their rows, so there is no seeking in them:
 * they are all read now, and become one last page. */
enum status gin_open_range(struct gin_query *query, struct slice low, struct slice high,
                           struct gin_postings **out, struct sql_error *error) {
    struct slice start = term_start(query, low, false);
    struct slice end = prefix_end(&query->arena, term_start(query, high, false));
    struct gin_terms rows = {.arena = &query->arena};
    *out = NULL;
    if (query->range_entries > GIN_RANGE_ENTRIES_MAX) return STATUS_OK;
    if (slice_compare(start, end) < 0)
        TRY(read_rows(query->request, start, end, GIN_RANGE_ENTRIES_MAX + 1 - query->range_entries,
                      &rows, error));
    query->range_entries += rows.count;
    if (query->range_entries > GIN_RANGE_ENTRIES_MAX) return STATUS_OK;
    TRY(gin_terms_sort(&rows, error));
    *out = gin_open_term(query, SLICE_EMPTY);
    if (*out)
        (*out)->page = (struct gin_page){.rows = rows.items, .count = rows.count, .last = true};
    return STATUS_OK;
}

/* ---- the search ------------------------------------------------------------------------------ */

enum status gin_search_open(const struct sql_search_request *request, struct sql_search **out,
                            struct sql_error *error) {
    struct sql_search *search = MEM_NEW(struct sql_search);
    *search = (struct sql_search){.request = *request, .page_rows = FIRST_PAGE_ROWS};
    search->query.request = &search->request;
    arena_init_from(&search->query.arena, request->memory);
    arena_init_from(&search->page, request->memory);
    enum status status = gin_query_build(&search->query, &search->root, error);
    *out = status == STATUS_OK && search->root != NULL ? search : NULL;
    if (*out == NULL) gin_search_close(search);
    return status;
}

/* An entry for the row, without a term: the scan wants only the row's key. */
static void put_entry(struct sql_search *search, struct slice row, struct slice *key,
                      struct slice *value) {
    const struct sql_plan_scan *scan = search->request.scan;
    struct buf *scratch = &search->target;
    buf_clear(scratch);
    row_key_prefix(scratch, sql_table_storage(scan->table), scan->index->id);
    *key = join(&search->page, buf_slice(scratch), row);
    buf_clear(scratch);
    put_varint(scratch, row.len);
    *value = arena_dup_slice(&search->page, buf_slice(scratch));
}

enum status gin_search_next(struct sql_search *search, uint32_t max_rows, struct slice *keys,
                            struct slice *values, uint32_t *count, struct sql_error *error) {
    struct gin_postings *root = search->root;
    arena_reset(&search->page);
    for (*count = 0; *count < max_rows && *count < search->page_rows; (*count)++) {
        TRY(gin_seek(root, buf_slice(&search->target), error));
        if (root->done) break;
        put_entry(search, root->row, &keys[*count], &values[*count]);
        buf_clear(&search->target);
        buf_append_slice(&search->target, root->row);
        buf_append_byte(&search->target, 0);
    }
    search->page_rows = grown(search->page_rows);
    return STATUS_OK;
}

void gin_search_close(struct sql_search *search) {
    for (struct stored_list *list = search->query.open; list != NULL; list = list->next)
        arena_deinit(&list->page);
    arena_deinit(&search->query.arena);
    arena_deinit(&search->page);
    buf_deinit(&search->target);
    mem_free(search);
}
