/* txn_lock_log.c - reads whose validation can be withdrawn, or concerns only existence.
 *
 * A read set sorts and joins its spans, so nothing can be removed from it. The log keeps such reads
 * in order of time instead. When it is full, further reads go to the read set: that can cost a
 * needless conflict or a lock held too long, never a missed conflict. */
#include "mem.h"
#include "rpc.h"
#include "txn_internal.h"

enum {
    LOG_ENTRIES_MAX = 100 * 1000,
    LOG_KEY_BYTES_MAX = 4 * 1024 * 1024,
    RECENT_ENTRIES = 8 /* searched for a repetition: consecutive inserts often share a parent */
};

/* ---- recording ------------------------------------------------------------------------------- */

static bool repeats_recent(const struct txn_lock_log *log, struct txn_log_entry entry) {
    if (entry.validation != TXN_VALIDATE_EXISTENCE || entry.tentative) return false;
    for (size_t back = 1; back <= RECENT_ENTRIES && back <= log->count; back++) {
        const struct txn_log_entry *other = &log->entries[log->count - back];
        if (other->validation == entry.validation && !other->tentative &&
            slice_equal(other->span.start, entry.span.start))
            return true;
    }
    return false;
}

/* False: the log is full. */
static bool log_append(struct txn_lock_log *log, struct txn_log_entry entry) {
    if (entry.validation == TXN_VALIDATE_NOTHING && !entry.tentative) return true;
    if (repeats_recent(log, entry)) return true;
    if (log->count == LOG_ENTRIES_MAX || log->key_bytes >= LOG_KEY_BYTES_MAX) return false;
    struct slice start = entry.span.start, end = entry.span.end;
    uint8_t *bytes = mem_alloc(start.len + end.len + 1);
    if (start.len > 0) memcpy(bytes, start.data, start.len);
    if (end.len > 0) memcpy(bytes + start.len, end.data, end.len);
    entry.span.start.data = bytes;
    entry.span.end.data = bytes + start.len;
    log->key_bytes += start.len + end.len;
    MEM_GROW(log->entries, log->count, log->capacity);
    log->entries[log->count++] = entry;
    return true;
}

void txn_log_free_entry(struct txn_lock_log *log, const struct txn_log_entry *entry) {
    log->key_bytes -= entry->span.start.len + entry->span.end.len;
    mem_free((void *)entry->span.start.data);
}

void txn_log_truncate(struct txn_lock_log *log, size_t count) {
    buf_deinit(&log->last.row);
    while (log->count > count)
        txn_log_free_entry(log, &log->entries[--log->count]);
}

void txn_log_version(struct txn *txn, unsigned flags, hlc_timestamp version) {
    if ((flags & TXN_FOR_UPDATE) && version > txn->lock_log.newest) txn->lock_log.newest = version;
}

/* A serializable transaction may end without writes, and then all that it saw must be true at its
 * read timestamp. */
bool txn_ignores_version(const struct txn *txn, unsigned flags) {
    return txn->lock_log.enabled && (flags & TXN_EXISTENCE) && txn->isolation != TXN_SERIALIZABLE;
}

static enum txn_validation validation_of(const struct txn *txn, unsigned flags, bool found) {
    bool existence = found && (flags & TXN_EXISTENCE);
    /* the read set has it */
    if (txn->isolation == TXN_SERIALIZABLE)
        return existence ? TXN_VALIDATE_EXISTENCE : TXN_VALIDATE_NOTHING;
    if (!found || !(flags & TXN_FOR_UPDATE))
        return flags & TXN_KEEP ? TXN_VALIDATE_VERSION : TXN_VALIDATE_NOTHING;
    if (txn_mode_of(flags) == LOCK_CHECK) return TXN_VALIDATE_NOTHING;
    return existence ? TXN_VALIDATE_EXISTENCE : TXN_VALIDATE_VERSION;
}

bool txn_log_key(struct txn *txn, unsigned flags, struct slice key, bool found) {
    if (!txn->lock_log.enabled) return false;
    if (found && (flags & TXN_WHILE_LOCKED)) {
        struct txn_log_entry locked = {span_point(0, key), TXN_VALIDATE_VERSION, false};
        return log_append(&txn->lock_log, locked);
    }
    bool held = found ? txn_mode_of(flags) != LOCK_CHECK : (flags & TXN_RESERVE) != 0;
    struct txn_log_entry entry = {span_point(0, key), validation_of(txn, flags, found),
                                  held && (flags & TXN_TENTATIVE)};
    if (!log_append(&txn->lock_log, entry)) return false;
    if (entry.tentative && found && (flags & TXN_KEEP)) return false; /* outlasts its lock */
    return txn->isolation != TXN_SERIALIZABLE || entry.validation == TXN_VALIDATE_EXISTENCE;
}

bool txn_log_page(struct txn *txn, unsigned flags, struct span span,
                  const Cairn__KvScanReply *page) {
    if (!txn->lock_log.enabled) return false;
    bool logged = txn->isolation != TXN_SERIALIZABLE;
    if (logged && (flags & TXN_KEEP))
        logged =
            log_append(&txn->lock_log, (struct txn_log_entry){span, TXN_VALIDATE_VERSION, false});
    for (size_t i = 0; (flags & TXN_FOR_UPDATE) && i < page->n_rows; i++)
        logged &=
            txn_log_key(txn, flags & ~(unsigned)TXN_KEEP, rpc_slice(page->rows[i]->key), true);
    return logged || txn_keep_filtered(txn, flags, span);
}

enum status txn_watch_span(struct txn *txn, struct slice start, struct slice end,
                           struct error *error) {
    TRY(txn_enter(txn, error));
    arena_reset(&txn->call_arena);
    hlc_timestamp moment = txn->read_timestamp;
    enum status status = txn_validate_late_span(txn, TXN_KEEP, start, end, &moment, error);
    if (status == STATUS_OK) status = txn_reconcile(txn, TXN_KEEP, moment, moment, error);
    TRY(txn_leave(txn, status));
    struct txn_log_entry entry = {span_range(0, start, end), TXN_VALIDATE_VERSION, false};
    if (txn->lock_log.enabled && log_append(&txn->lock_log, entry)) return STATUS_OK;
    read_set_add_range(&txn->reads, start, end);
    if (txn->isolation == TXN_SNAPSHOT) read_set_add_range(&txn->seen, start, end);
    return STATUS_OK;
}
