/* txn_read_pieces.c - see the header. */
#include "txn_read_pieces.h"

#include "pace_sort.h"
#include "rpc.h"
#include "threshold.h"
#include "txn_internal.h"

enum { STEPS_PER_READ = 100 }; /* of one pass over the list (budget.h) */

struct txn_listed_read {
    struct span span;
    bool exists; /* a key that only has to exist still */
};

static enum status let_others_run(void *arg) {
    (void)arg;
    txn_let_others_run();
    return STATUS_OK;
}

struct pace txn_pace(void) { return (struct pace){.ask = let_others_run}; }

static uint64_t piece_reads(const struct txn *txn) {
    const struct env *env = txn->manager->options.env;
    return threshold_value(env, THRESHOLD_COMMIT_PIECE_READS, TXN_PIECE_READS);
}

/* ---- listing --------------------------------------------------------------------------------- */

/* A read comes after those that make it unnecessary. */
static int compare_reads(const void *first, const void *second) {
    const struct txn_listed_read *a = first, *b = second;
    int order = span_compare_start(&a->span, &b->span);
    if (order == 0) order = span_compare_end(&b->span, &a->span);
    return order != 0 ? order : (int)a->exists - (int)b->exists;
}

/* Makes a sorted list disjoint. A key within an unchanged span still exists, so it needs no entry
 * of its own. Two reads that overlap in part are both intervals. */
static void merge_overlaps(struct txn_read_list *list, struct pace *pace) {
    size_t kept = 0;
    for (size_t i = 0; i < list->count; i++) {
        pace_give_way(pace, STEPS_PER_READ);
        const struct span *span = &list->reads[i].span;
        struct span *last = kept > 0 ? &list->reads[kept - 1].span : NULL;
        if (last && span_compare_end(span, last) <= 0) continue;
        if (last && span_overlaps(last, span))
            last->end = span->end;
        else
            list->reads[kept++] = list->reads[i];
    }
    list->count = kept;
}

static void merge_log(struct txn_read_list *list, const struct txn_lock_log *log) {
    struct pace pace = txn_pace();
    for (size_t i = 0; i < log->count; i++) {
        pace_give_way(&pace, STEPS_PER_READ);
        const struct txn_log_entry *entry = &log->entries[i];
        if (entry->validation == TXN_VALIDATE_NOTHING) continue;
        list->reads[list->count++] =
            (struct txn_listed_read){entry->span, entry->validation == TXN_VALIDATE_EXISTENCE};
    }
    pace_sort(&pace, list->reads, list->count, sizeof(*list->reads), compare_reads);
    merge_overlaps(list, &pace);
}

static uint64_t cost_of(const struct txn_listed_read *read) {
    return txn_read_cost(read->span.point, read->span.start.len + read->span.end.len);
}

struct txn_read_list txn_list_reads(const struct txn *txn, struct read_set *set,
                                    struct arena *arena) {
    struct txn_read_list list = {0};
    if (txn->unchanged_timestamp == 0) return list; /* written blindly: nothing could change */
    read_set_compact(set);
    struct read_set all = txn_candidates_join(txn, set, arena);
    list.reads = ARENA_ARRAY(arena, struct txn_listed_read, all.count + txn->lock_log.count);
    for (size_t i = 0; i < all.count; i++)
        list.reads[list.count++] = (struct txn_listed_read){all.spans[i], false};
    if (txn->lock_log.count > 0) merge_log(&list, &txn->lock_log);
    for (size_t i = 0; i < list.count; i++)
        list.cost += cost_of(&list.reads[i]);
    return list;
}

/* ---- cutting --------------------------------------------------------------------------------- */

void txn_cut_reads(const struct txn *txn, const struct txn_read_list *list,
                   struct txn_parts *parts) {
    uint64_t limit = piece_reads(txn), piece = 0;
    if (list->cost <= limit) return;
    threshold_note(txn->manager->options.env, THRESHOLD_COMMIT_PIECE_READS);
    parts->counts_inserts = true;
    for (size_t i = 0; i < list->count; i++) {
        if (piece > 0 && piece + cost_of(&list->reads[i]) > limit) {
            txn_parts_add_border(parts, list->reads[i].span.start);
            piece = 0;
        }
        piece += cost_of(&list->reads[i]);
    }
}

void txn_add_reads(const struct txn *txn, const struct txn_read_list *list,
                   struct txn_parts *parts) {
    if (txn->unchanged_timestamp == 0) return;
    struct pace pace = txn_pace();
    for (size_t i = 0; i < list->count; i++) {
        pace_give_way(&pace, STEPS_PER_READ);
        const struct txn_listed_read *read = &list->reads[i];
        Cairn__TxnSpan message = CAIRN__TXN_SPAN__INIT;
        message.start = rpc_bytes(read->span.start);
        message.end = rpc_bytes(read->span.end);
        message.point = read->span.point;
        message.exists = read->exists;
        txn_parts_add_read(parts, &message);
    }
    txn_split_filters(txn, parts);
}

/* ---- sending --------------------------------------------------------------------------------- */

uint64_t txn_reads_as_bytes(const struct txn *txn, uint64_t cost) {
    return cost * txn->manager->options.piece_bytes / piece_reads(txn);
}

size_t txn_parts_at_once(const struct txn *txn, const struct txn_part *parts, size_t count) {
    uint64_t limit = TXN_PIECES_AT_ONCE * piece_reads(txn), cost = parts[0].read_cost;
    size_t taken = 1;
    while (taken < count && cost + parts[taken].read_cost <= limit)
        cost += parts[taken++].read_cost;
    return taken;
}
