/* cluster_check_indexes.c - has a node compare each index with its table, page by page. */
#include <inttypes.h>

#include "cluster_check_internal.h"
#include "mem.h"
#include "sql_check.h"
#include "sql_check_service.h"

#define CALL_TIMEOUT_NS (30 * NS_PER_S)

struct index_walk {
    struct check *check;
    size_t gateway; /* the position of the node that is asked */
    struct arena arena;
};

/* After a failure the next node is asked. CORRUPT is retried too: a damaged leader hands over. */
static enum status ask_gateway(struct index_walk *walk, struct check_call *call,
                               struct error *error) {
    const struct cli_nodes *nodes = walk->check->options->nodes;
    struct check_retry retry = {0};
    call->timeout_ns = CALL_TIMEOUT_NS;
    for (size_t unsupported = 0;; walk->gateway = (walk->gateway + 1) % nodes->count) {
        enum status status = check_call(walk->check, nodes->items[walk->gateway].id, call, error);
        unsupported += status == STATUS_UNSUPPORTED;
        bool is_final = status == STATUS_OK || status == STATUS_NOT_FOUND ||
                        status == STATUS_TOO_LARGE || status == STATUS_INVALID ||
                        unsupported == nodes->count;
        if (is_final || !check_may_retry(walk->check, &retry)) return status;
    }
}

/* The buckets of an inverted index (sql_check.h). */
struct buckets {
    size_t count;                            /* 0 for other indexes */
    uint64_t differences[SQL_CHECK_BUCKETS]; /* the table's sums minus the index's */
    uint8_t skipped[SQL_CHECK_BUCKETS];
};

struct pass {
    struct buckets *buckets;
    Cairn__IndexCheckRequest request;
    struct buf next;
    uint64_t mismatches;
    const char *first_mismatch;
};

static enum status check_next_page(struct index_walk *walk, struct pass *pass, struct arena *arena,
                                   struct error *error) {
    struct check_call call = {.method = METHOD_INDEX_CHECK,
                              .request = &pass->request.base,
                              .reply_type = &cairn__index_check_reply__descriptor,
                              .arena = arena};
    pass->request.start = rpc_bytes(buf_slice(&pass->next));
    enum status status = ask_gateway(walk, &call, error);
    while (status == STATUS_TOO_LARGE && pass->request.limit > 1) {
        pass->request.limit /= 2;
        status = ask_gateway(walk, &call, error);
    }
    TRY(status);
    const Cairn__IndexCheckReply *reply = call.reply;
    bool of_labels = pass->request.index_id == SQL_PRIMARY_INDEX_ID;
    if (pass->mismatches == 0 && reply->mismatches > 0)
        pass->first_mismatch = (of_labels ? check_printable : check_key_text)(
            rpc_slice(reply->first_mismatch), &walk->arena);
    pass->mismatches += reply->mismatches;
    if (reply->n_sums == SQL_CHECK_BUCKETS) {
        pass->buckets->count = SQL_CHECK_BUCKETS;
        for (size_t b = 0; b < SQL_CHECK_BUCKETS; b++)
            pass->buckets->differences[b] +=
                pass->request.scans_index ? -reply->sums[b] : reply->sums[b];
    }
    /* large rows may be rare */
    if (pass->request.limit < SQL_CHECK_PAGE_MAX) pass->request.limit++;
    buf_clear(&pass->next);
    buf_append_slice(&pass->next, rpc_slice(reply->next));
    walk->check->totals.index_keys += reply->scanned;
    check_report_progress(walk->check);
    return STATUS_OK;
}

static const char *describe(const Cairn__CheckedIndex *index, struct arena *arena) {
    const char *text = index->index_id == SQL_PRIMARY_INDEX_ID
                           ? arena_printf(arena, "table \"%s\"", index->table_name)
                           : arena_printf(arena, "index \"%s\" of table \"%s\"", index->index_name,
                                          index->table_name);
    return check_printable(slice_of_string(text), arena);
}

static enum status run_pass(struct index_walk *walk, const Cairn__CheckedIndex *index,
                            bool scans_index, struct buckets *buckets, struct error *error) {
    struct pass pass = {.buckets = buckets, .request = CAIRN__INDEX_CHECK_REQUEST__INIT};
    pass.request.table_id = index->table_id;
    pass.request.index_id = index->index_id;
    pass.request.scans_index = scans_index;
    pass.request.limit = SQL_CHECK_PAGE_MAX;
    pass.request.skipped = rpc_bytes(slice_of(buckets->skipped, buckets->count));
    enum status status;
    do {
        struct arena arena;
        arena_init(&arena, 0);
        status = check_next_page(walk, &pass, &arena, error);
        arena_deinit(&arena);
    } while (status == STATUS_OK && pass.next.len > 0);
    buf_deinit(&pass.next);
    if (pass.mismatches > 0 && index->index_id == SQL_PRIMARY_INDEX_ID)
        check_report(walk->check, CHECK_UNKNOWN_LABEL,
                     "%s: values with a label that their enum type lacks: %" PRIu64
                     ", the first \"%s\"",
                     describe(index, &walk->arena), pass.mismatches, pass.first_mismatch);
    else if (pass.mismatches > 0)
        check_report(walk->check, CHECK_INDEX_DIFFERS, "%s: %s: %" PRIu64 ", the first at %s",
                     describe(index, &walk->arena),
                     scans_index ? "entries without a matching row"
                                 : "rows with a missing or wrong entry",
                     pass.mismatches, pass.first_mismatch);
    return status;
}

static enum status run_passes(struct index_walk *walk, const Cairn__CheckedIndex *index,
                              struct buckets *buckets, struct error *error) {
    TRY(run_pass(walk, index, false, buckets, error));
    if (index->index_id == SQL_PRIMARY_INDEX_ID) return STATUS_OK;
    memset(buckets->skipped, true, buckets->count);
    TRY(run_pass(walk, index, true, buckets, error));
    bool all_agree = true;
    for (size_t b = 0; b < buckets->count; b++) {
        buckets->skipped[b] = buckets->differences[b] == 0;
        all_agree = all_agree && buckets->skipped[b];
    }
    return all_agree ? STATUS_OK : run_pass(walk, index, true, buckets, error);
}

static void check_index(struct index_walk *walk, const Cairn__CheckedIndex *index) {
    struct error error;
    if (index->overload[0] != '\0')
        check_report(walk->check, CHECK_INDEX_SKIPPED,
                     "%s: queries may skip it, because %s overloads a function that it calls",
                     describe(index, &walk->arena),
                     check_printable(slice_of_string(index->overload), &walk->arena));
    if (index->outdated)
        check_report(walk->check, CHECK_INDEX_OUTDATED,
                     "%s: queries skip it, because it was built at a lower feature level",
                     describe(index, &walk->arena));
    struct buckets *buckets = MEM_NEW(struct buckets);
    enum status status = run_passes(walk, index, buckets, &error);
    mem_free(buckets);
    if (status == STATUS_OK)
        walk->check->totals.indexes += index->index_id != SQL_PRIMARY_INDEX_ID;
    else if (status != STATUS_NOT_FOUND) /* else it was dropped meanwhile */
        check_report(walk->check, CHECK_UNCHECKED, "%s: not checked: %s",
                     describe(index, &walk->arena),
                     check_printable(slice_of_string(error.message), &walk->arena));
}

void check_indexes(struct check *check) {
    struct index_walk walk = {.check = check};
    struct check_call call = {.method = METHOD_INDEX_LIST,
                              .reply_type = &cairn__checked_indexes__descriptor,
                              .arena = &walk.arena};
    struct error error;
    arena_init(&walk.arena, 0);
    if (ask_gateway(&walk, &call, &error) == STATUS_OK) {
        const Cairn__CheckedIndexes *list = call.reply;
        /* A table is listed for its enum labels, and does not count as an index. */
        for (size_t i = 0; i < list->n_indexes; i++)
            check->totals.indexes_left += list->indexes[i]->index_id != SQL_PRIMARY_INDEX_ID;
        for (size_t i = 0; i < list->n_indexes; i++) {
            check_index(&walk, list->indexes[i]);
            check->totals.indexes_left -= list->indexes[i]->index_id != SQL_PRIMARY_INDEX_ID;
        }
    } else {
        check_report(check, CHECK_UNCHECKED, "indexes: not checked: %s", error.message);
    }
    arena_deinit(&walk.arena);
}
