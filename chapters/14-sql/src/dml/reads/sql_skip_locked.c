/* sql_skip_locked.c - see the header. */
#include "sql_skip_locked.h"

#include "mem.h"
#include "sql_shards.h"

void sql_skip_locked_open_scan(struct sql_skip_locked *skip, struct txn *txn) {
    if (!skip->set) skip->set = txn_candidates_new(txn);
    skip->scans++;
}

void sql_skip_locked_note_lock(struct sql_skip_locked *skip, const struct sql_plan_lock *lock) {
    const struct sql_plan *input = CONTAINER_OF(lock, const struct sql_plan, lock)->left;
    if (input->kind == SQL_PLAN_GATHER) input = input->left;
    bool is_direct = input->kind == SQL_PLAN_SCAN && input->scan.bounds.search_count == 0;
    skip->direct = is_direct ? &input->scan : NULL;
}

/* Exempts the keys of one index or shard that the scan would have met after `last`. */
static void exempt_after(struct txn_candidates *set, const struct sql_plan_scan *scan,
                         uint32_t index_id, struct slice last) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    row_key_prefix(&start, sql_table_storage(scan->table), index_id);
    row_key_prefix(&end, sql_table_storage(scan->table), scan->reverse ? index_id : index_id + 1);
    buf_append_slice(scan->reverse ? &end : &start, slice_from(last, ROW_KEY_PREFIX_BYTES));
    txn_candidates_exempt(set, span_range(0, buf_slice(&start), buf_slice(&end)));
    buf_deinit(&start);
    buf_deinit(&end);
}

static void exempt_unused(struct txn_candidates *set, const struct sql_plan_scan *scan) {
    bool has_entries = scan->index->id != SQL_PRIMARY_INDEX_ID;
    uint32_t shards = has_entries ? 0 : scan->table->hash_shards;
    struct slice last = txn_candidates_stop(set, has_entries);
    if (last.len == 0) return;
    if (shards == 0) exempt_after(set, scan, scan->index->id, last);
    for (uint32_t shard = 0; shard < shards; shard++)
        exempt_after(set, scan, ROW_FIRST_SHARD_ID + shard, last);
}

void sql_skip_locked_close_scan(struct sql_skip_locked *skip, const struct sql_plan_scan *scan,
                                bool is_exhausted) {
    if (!skip->set || skip->scans > 1 || skip->direct != scan) return;
    if (!is_exhausted) exempt_unused(skip->set, scan);
    sql_skip_locked_end(skip); /* the scan may be opened again, with other parameters */
}

void sql_skip_locked_end(struct sql_skip_locked *skip) {
    txn_candidates_free(skip->set);
    *skip = (struct sql_skip_locked){0};
}
