/* txn_lease_reads.c - an empty read for each range of a span. */
#include "txn_lease_reads.h"

#include "mem.h"
#include "mvcc_commands.h"
#include "txn_future.h"
#include "txn_internal.h"

/* Of more ranges than the maximum, the last leases would expire before the scan got there. */
enum { RANGES_MIN = 6, RANGES_MAX = 64 };

struct txn_lease_reads {
    struct txn_future *futures[RANGES_MAX];
};

/* Lists a key in each range of the scan, in the arena. */
static size_t list_ranges(struct kv *kv, const struct txn_scan *scan, struct arena *arena,
                          struct slice keys[RANGES_MAX]) {
    size_t count = 0;
    for (struct slice key = scan->start; count < RANGES_MAX;) {
        keys[count++] = arena_dup_slice(arena, key);
        key = kv_locate(kv, key, false).end;
        if (key.len == 0 || (scan->end.len > 0 && slice_compare(key, scan->end) >= 0)) break;
    }
    return count;
}

struct txn_lease_reads *txn_lease_reads_start(struct txn *txn, const struct txn_scan *scan) {
    if (scan->program.len == 0 || scan->gap_count > 0 || !scan->to_end) return NULL;
    struct slice keys[RANGES_MAX];
    struct arena arena;
    arena_init(&arena, 0);
    size_t count = list_ranges(txn->manager->options.kv, scan, &arena, keys);
    struct txn_lease_reads *reads = count >= RANGES_MIN ? MEM_NEW(struct txn_lease_reads) : NULL;
    Cairn__KvGet get = CAIRN__KV_GET__INIT;
    get.read_timestamp = txn->read_timestamp;
    for (size_t i = 0; reads != NULL && i < count; i++)
        reads->futures[i] = txn_future_send(txn, MVCC_GET, keys[i], &get.base);
    arena_deinit(&arena);
    return reads;
}

void txn_lease_reads_free(struct txn_lease_reads *reads) {
    for (size_t i = 0; reads != NULL && i < RANGES_MAX; i++)
        txn_future_free(reads->futures[i]);
    mem_free(reads);
}
