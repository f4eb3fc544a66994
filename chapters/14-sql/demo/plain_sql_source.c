/* plain_sql_source.c - lets the executor read tables through plain_next_row. */
#include "mem.h"
#include "plain_sql_internal.h"
#include "sql_source_internal.h"

struct source_scan {
    struct plain_table_scan scan;
    struct arena arena; /* of the spans */
};

static enum status scan_open(void *context, const struct sql_plan_scan *plan,
                             const struct sql_span *spans, size_t span_count, uint64_t rows_wanted,
                             void **cursor, struct sql_error *error) {
    struct plain_statement *statement = context;
    struct source_scan *source = MEM_NEW(struct source_scan);
    (void)rows_wanted, (void)error;
    arena_init_from(&source->arena, &statement->memory);
    struct txn_scan *encoded = ARENA_ARRAY(&source->arena, struct txn_scan, span_count);
    source->scan = (struct plain_table_scan){.txn = statement->db.txn, .spans = encoded};
    for (size_t i = 0; i < span_count; i++) {
        const struct sql_span *span = &spans[plan->reverse ? span_count - 1 - i : i];
        struct txn_scan keys = sql_source_encode_span(&source->arena, plan, span);
        if (span->prefix_count == 1) plain_span_of_key(&keys, &source->arena);
        keys.savepoint = &statement->start;
        if (slice_compare(keys.start, keys.end) < 0) encoded[source->scan.span_count++] = keys;
    }
    *cursor = source;
    return STATUS_OK;
}

static enum status scan_next(void *cursor, uint32_t max_rows, struct sql_row_page *page,
                             struct sql_error *error) {
    struct source_scan *source = cursor;
    const struct txn_row *row = NULL;
    struct error lower = {0};
    (void)max_rows;
    lower.status = plain_next_row(&source->scan, &row, &lower);
    if (lower.status != STATUS_OK) return sql_error_from(error, &lower);
    *page = row ? (struct sql_row_page){&row->key, &row->value, 1} : (struct sql_row_page){0};
    return STATUS_OK;
}

static void scan_close(void *cursor) {
    struct source_scan *source = cursor;
    if (source->scan.cursor != NULL) plain_sql_scan_close(source->scan.cursor);
    arena_deinit(&source->arena);
    mem_free(source);
}

struct sql_row_source plain_row_source(struct plain_statement *statement) {
    return (struct sql_row_source){.context = statement,
                                   .scan_open = scan_open,
                                   .scan_next = scan_next,
                                   .scan_close = scan_close};
}
