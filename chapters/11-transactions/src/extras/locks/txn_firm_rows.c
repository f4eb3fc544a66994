/* txn_firm_rows.c - see the header. */
#include "txn_firm_rows.h"

#include "mem.h"

struct txn_firm_entry {
    uint64_t request;
    struct span span;
};

void txn_firm_rows_deinit(struct txn_firm_rows *rows) {
    mem_free(rows->log);
    arena_deinit(&rows->keys);
    read_set_deinit(&rows->older);
    read_set_deinit(&rows->answer);
}

static void add_to_set(struct read_set *set, struct span span) {
    if (span.point)
        read_set_add_key(set, span.start);
    else
        read_set_add_range(set, span.start, span.end);
}

static void empty_log(struct txn_firm_rows *rows) {
    for (size_t i = 0; i < rows->count; i++) {
        add_to_set(&rows->older, rows->log[i].span);
        rows->older_request = rows->log[i].request;
    }
    rows->count = 0;
    arena_reset(&rows->keys);
}

void txn_firm_rows_add(struct txn_firm_rows *rows, uint64_t request, struct span span) {
    if (rows->count == TXN_FIRM_LOG_MAX || rows->keys.used_bytes >= READ_SET_BYTES_MAX / 2)
        empty_log(rows);
    span.start = arena_dup_slice(&rows->keys, span.start);
    span.end = arena_dup_slice(&rows->keys, span.end);
    MEM_GROW(rows->log, rows->count, rows->capacity);
    rows->log[rows->count++] = (struct txn_firm_entry){request, span};
}

const struct read_set *txn_firm_rows_since(struct txn_firm_rows *rows, uint64_t request) {
    if (rows->older_request > request) {
        empty_log(rows);
        read_set_compact(&rows->older);
        return &rows->older;
    }
    read_set_deinit(&rows->answer);
    read_set_init(&rows->answer);
    for (size_t i = rows->count; i > 0 && rows->log[i - 1].request > request; i--)
        add_to_set(&rows->answer, rows->log[i - 1].span);
    read_set_compact(&rows->answer);
    return &rows->answer;
}
