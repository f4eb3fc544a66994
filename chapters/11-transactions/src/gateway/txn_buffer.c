/* txn_buffer.c - the size and limit of the write buffer, and discarding its writes. */
#include "txn_buffer.h"

#include <string.h>
#include <utlist.h>

#include "mem.h"
#include "txn_internal.h"

enum { KEYS_PER_TURN = 4096, FREED_AT_ONCE_MAX = 8 * KEYS_PER_TURN };

size_t txn_buffer_bytes(const struct txn *txn) { return txn->writes.bytes; }

void txn_buffer_on_sending(struct txn *txn, void (*sending)(void *arg), void *arg) {
    txn->on_sending = sending;
    txn->on_sending_arg = arg;
}

void txn_buffer_note_sending(const struct txn *txn) {
    if (txn->on_sending != NULL) txn->on_sending(txn->on_sending_arg);
}

bool txn_buffer_follows(const struct txn *txn, const struct txn *earlier) {
    struct write_iterator first = write_set_seek(&txn->writes, SLICE_EMPTY, false, UINT64_MAX);
    struct write_iterator last = write_set_seek(&earlier->writes, SLICE_EMPTY, true, UINT64_MAX);
    return write_iterator_valid(&first) &&
           (!write_iterator_valid(&last) ||
            slice_compare(write_iterator_key(&first), write_iterator_key(&last)) > 0);
}

enum status txn_buffer_visit(const struct txn *txn, struct slice start, struct slice end,
                             txn_savepoint_id savepoint, txn_write_visitor *visit, void *arg) {
    struct write_iterator it = write_set_seek(&txn->writes, start, false, UINT64_MAX);
    for (; write_iterator_valid(&it); write_iterator_next(&it, false)) {
        const struct write_version *version = write_iterator_version(&it);
        struct slice key = write_iterator_key(&it);
        if (slice_compare(key, end) >= 0) break;
        if (version->number > savepoint) TRY(visit(arg, key, write_version_value(version)));
    }
    return STATUS_OK;
}

size_t txn_buffer_set_limit(struct txn *txn, size_t limit_bytes) {
    size_t old_bytes = txn->writes.limit_bytes;
    txn->writes.limit_bytes = limit_bytes;
    return old_bytes;
}

enum status txn_buffer_check(const struct txn *txn, struct error *error) {
    return write_set_check_room(&txn->writes, 0, error);
}

/* Copies the writes made since the savepoint to keys that lack the prefix. */
static enum status copy_other_writes(struct write_set *to, const struct write_set *from,
                                     struct slice prefix, txn_savepoint_id savepoint,
                                     struct error *error) {
    struct write_iterator it = write_set_seek(from, SLICE_EMPTY, false, UINT64_MAX);
    for (size_t count = 1; write_iterator_valid(&it); write_iterator_next(&it, false), count++) {
        if (count % KEYS_PER_TURN == 0) txn_let_others_run();
        const struct write_version *version = write_iterator_version(&it);
        struct slice key = write_iterator_key(&it);
        if (version->number <= savepoint || slice_has_prefix(key, prefix)) continue;
        TRY(write_set_add(to, key, write_version_value(version), version->deleted,
                          version->must_be_absent, error));
    }
    return STATUS_OK;
}

static void prune_undone_keys(struct write_set *writes) {
    struct write_entry *entry = writes->first;
    for (size_t count = 1; entry != NULL; count++) {
        entry = write_set_prune(writes, entry);
        if (count % KEYS_PER_TURN == 0) txn_let_others_run();
    }
}

/* Pruning visits every key, so it waits until a good part of them is undone. */
void txn_buffer_undo(struct txn *txn, txn_savepoint_id savepoint) {
    struct write_set *writes = &txn->writes;
    while (write_set_undo_some(writes, savepoint, KEYS_PER_TURN))
        txn_let_others_run();
    if (writes->key_count > writes->log_len + writes->log_len / 16 + KEYS_PER_TURN)
        prune_undone_keys(writes);
}

enum status txn_buffer_discard(struct txn *txn, struct slice prefix, txn_savepoint_id savepoint,
                               struct error *error) {
    struct write_set kept;
    write_set_init(&kept, txn->writes.seed, SIZE_MAX);
    enum status status = copy_other_writes(&kept, &txn->writes, prefix, savepoint, error);
    if (status == STATUS_OK) {
        txn_buffer_undo(txn, savepoint);
        prune_undone_keys(&txn->writes);
        status = copy_other_writes(&txn->writes, &kept, prefix, 0, error);
    }
    write_set_deinit(&kept);
    return status;
}

/* ---- freeing in slices ---------------------------------------------------------------------- */

struct retired_buffer {
    struct txn_manager *manager;
    struct write_set writes;
    struct env_timer timer;
    struct retired_buffer *next;
};

static bool is_small(const struct write_set *writes) {
    return writes->log_len <= FREED_AT_ONCE_MAX && writes->key_count <= FREED_AT_ONCE_MAX;
}

static void free_retired(struct txn_manager *manager, struct retired_buffer *retired) {
    LL_DELETE(manager->retired, retired);
    env_timer_stop(&retired->timer);
    write_set_deinit(&retired->writes);
    mem_free(retired);
}

/* All versions first, and then the keys. */
static void free_slice(void *arg) {
    struct retired_buffer *retired = arg;
    struct env *env = retired->manager->options.env;
    if (is_small(&retired->writes)) {
        free_retired(retired->manager, retired);
        return;
    }
    env_timer_start(env, &retired->timer, env_now_ns(env));
    if (write_set_undo_some(&retired->writes, 0, FREED_AT_ONCE_MAX)) return;
    struct write_entry *entry = retired->writes.first;
    for (size_t count = 0; count < FREED_AT_ONCE_MAX / 2 && entry != NULL; count++)
        entry = write_set_prune(&retired->writes, entry);
}

void txn_buffer_free(struct txn *txn) {
    if (is_small(&txn->writes)) {
        write_set_deinit(&txn->writes);
        return;
    }
    struct retired_buffer *retired = MEM_NEW(struct retired_buffer);
    retired->manager = txn->manager;
    retired->writes = txn->writes;
    env_timer_init(&retired->timer, free_slice, retired);
    LL_PREPEND(txn->manager->retired, retired);
    free_slice(retired);
}

void txn_buffer_free_retired(struct txn_manager *manager) {
    while (manager->retired != NULL)
        free_retired(manager, manager->retired);
}
