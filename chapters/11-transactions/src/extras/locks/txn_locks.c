/* txn_locks.c - the gateway's requests to take locks in a mode, to release some, and to list them.
 *
 * Locking reads are numbered, and a lock remembers the number of the read that took it. A release
 * names an interval of numbers, so it spares a lock that was held before, and a delayed copy of it
 * spares a lock that was taken again. */
#include <stdlib.h>

#include "co.h"
#include "leader_commands.h"
#include "pace_sort.h"
#include "rpc.h"
#include "txn_internal.h"
#include "txn_read_pieces.h"

#define RELEASE_WAIT_NS (500 * NS_PER_MS)
enum { KEYS_PER_UNLOCK = 1024 };

void txn_enable_lock_modes(struct txn *txn) { txn->lock_log.enabled = true; }
bool txn_has_lock_modes(const struct txn *txn) { return txn->lock_log.enabled; }
enum txn_isolation txn_isolation_level(const struct txn *txn) { return txn->isolation; }

bool txn_has_written_since(const struct txn *txn, struct slice key, txn_savepoint_id savepoint) {
    const struct write_version *own = write_set_find(&txn->writes, key, UINT64_MAX);
    return own && own->number > savepoint;
}

/* ---- taking ---------------------------------------------------------------------------------- */

enum lock_mode txn_mode_of(unsigned flags) {
    unsigned field = (flags & TXN_MODE_MASK) >> TXN_MODE_SHIFT;
    return field == 0 ? LOCK_UPDATE : (enum lock_mode)(field - 1);
}

Cairn__TxnLockOptions *txn_lock_options(struct txn *txn, unsigned flags) {
    if (!txn->lock_log.enabled) return NULL;
    Cairn__TxnLockOptions *options = ARENA_NEW(&txn->call_arena, Cairn__TxnLockOptions);
    cairn__txn_lock_options__init(options);
    options->number = ++txn->lock_log.requests;
    options->mode = txn_mode_of(flags);
    options->wants_receipt = feature_enabled(txn->manager->features, FEATURE_LEVEL_10);
    if (!(flags & TXN_MODE_MASK)) options->absent_mode = LOCK_UPDATE;
    if (flags & TXN_RESERVE) options->absent_mode = LOCK_KEY_WRITE;
    if (flags & TXN_LOCK_MATCHES) options->filter = rpc_bytes(txn_filter_program(txn, flags));
    return options;
}

enum status txn_put_locked(struct txn *txn, struct slice key, struct slice value,
                           struct error *error) {
    if (!txn->lock_log.enabled || txn->isolation != TXN_SNAPSHOT)
        return txn_put(txn, key, value, error);
    return write_set_add(&txn->writes, key, value, false, false, error);
}

bool txn_may_reserve(struct txn *txn, size_t count) {
    struct txn_lock_log *log = &txn->lock_log;
    if (!log->enabled || log->reserved + count > TXN_RESERVED_KEYS_MAX) return false;
    log->reserved += count;
    return true;
}

void txn_decline_commit_wait(struct txn *txn) { txn->lock_log.declines_wait = true; }

struct slice txn_contended_key(const struct txn *txn) { return txn->lock_log.contended; }

enum status txn_await_contended(struct txn *txn, struct error *error) {
    if (txn->lock_log.declines_wait)
        return error_set(error, STATUS_CONFLICT, "another transaction has reserved a key");
    struct slice key = txn->lock_log.contended;
    txn->lock_log.contended = SLICE_EMPTY;
    return txn_lock_key(txn, key, txn_lock_flags(LOCK_CHECK) | TXN_RESERVE | TXN_LOOSE, error);
}

/* ---- releasing ------------------------------------------------------------------------------- */

static enum status call_range(struct txn *txn, uint32_t command, ProtobufCBinaryData key,
                              const ProtobufCMessage *request, struct arena *arena,
                              Cairn__TxnLocksReply **reply, struct error *error) {
    for (unsigned times = 0;;) {
        ProtobufCMessage *message = NULL;
        enum status status = txn_call(txn, command, rpc_slice(key), request,
                                      &cairn__txn_locks_reply__descriptor, arena, &message, error);
        *reply = (Cairn__TxnLocksReply *)message;
        if (status != STATUS_WRONG_RANGE) return status;
        TRY(txn_follow_borders(txn, &times, error));
    }
}

/* In the range that holds *position, which then becomes that range's end. */
static enum status unlock_range(struct txn *txn, struct txn_lock_mark mark,
                                ProtobufCBinaryData *keys, size_t count, struct slice *position,
                                struct error *error) {
    Cairn__TxnId id;
    Cairn__TxnUnlock unlock = CAIRN__TXN_UNLOCK__INIT;
    Cairn__TxnLocksReply *reply;
    txn_fill_id(&id, txn->id);
    unlock.id = &id;
    unlock.start = rpc_bytes(*position);
    unlock.first = mark.requests + 1;
    unlock.last = txn->lock_log.requests;
    unlock.keys = keys;
    unlock.n_keys = count;
    TRY(call_range(txn, TXN_UNLOCK, unlock.start, &unlock.base, &txn->call_arena, &reply, error));
    *position = rpc_slice(reply->end);
    return STATUS_OK;
}

static enum status unlock_everywhere(struct txn *txn, struct txn_lock_mark mark,
                                     struct error *error) {
    for (const struct txn_locked *locked = txn->locked; locked; locked = locked->next) {
        struct span span = span_range(0, locked->start, locked->end);
        struct slice position = locked->start;
        do
            TRY(unlock_range(txn, mark, NULL, 0, &position, error));
        while (position.len > 0 && span_contains(&span, position));
    }
    return STATUS_OK;
}

struct txn_lock_mark txn_lock_mark(struct txn *txn) {
    return (struct txn_lock_mark){txn->lock_log.requests, txn->lock_log.count};
}

enum status txn_release_since(struct txn *txn, struct txn_lock_mark mark, struct error *error) {
    txn_log_truncate(&txn->lock_log, mark.entries);
    txn_withdraw_exclusions(&txn->lock_log, mark.requests);
    txn_filter_forget_since(txn, mark.requests);
    txn_withdraw_claims(txn, mark.requests);
    if (mark.requests == txn->lock_log.requests) return STATUS_OK;
    TRY(txn_enter(txn, error));
    arena_reset(&txn->call_arena);
    return txn_leave(txn, unlock_everywhere(txn, mark, error));
}

void txn_free_and_await_release(struct txn *txn) {
    struct txn_manager *manager = txn->manager;
    struct txn_id id = txn->id;
    bool has_locked = txn->lock_log.requests > 0;
    txn_free(txn);
    if (has_locked && co_self() != NULL && !co_cancelled(co_self()))
        txn_await_releases(manager, id, env_deadline_ns(manager->options.env, RELEASE_WAIT_NS));
}

static int compare_keys(const void *a, const void *b) {
    return slice_compare(rpc_slice(*(const ProtobufCBinaryData *)a),
                         rpc_slice(*(const ProtobufCBinaryData *)b));
}

/* A range ignores the keys beyond its end, which are then sent to the next one. */
static enum status unlock_keys(struct txn *txn, struct txn_lock_mark mark,
                               ProtobufCBinaryData *keys, size_t count, struct error *error) {
    struct pace pace = txn_pace();
    pace_sort(&pace, keys, count, sizeof(*keys), compare_keys);
    for (size_t done = 0; done < count;) {
        size_t sent = count - done < KEYS_PER_UNLOCK ? count : done + KEYS_PER_UNLOCK;
        struct slice end = rpc_slice(keys[done]);
        TRY(unlock_range(txn, mark, keys + done, sent - done, &end, error));
        while (done < sent && (end.len == 0 || slice_compare(rpc_slice(keys[done]), end) < 0))
            done++;
    }
    return STATUS_OK;
}

static int compare_disjoint(const void *a, const void *b) {
    return span_overlaps(a, b) ? 0 : span_compare_start(a, b);
}

static bool covers(const struct read_set *set, const struct span *key) {
    return set->count > 0 &&
           bsearch(key, set->spans, set->count, sizeof(*set->spans), compare_disjoint);
}

/* A subquery or a trigger may have locked a row that the statement itself has only scanned. */
enum status txn_release_tentative(struct txn *txn, struct txn_lock_mark mark, struct error *error) {
    struct txn_lock_log *log = &txn->lock_log;
    if (log->count == mark.entries) return STATUS_OK;
    TRY(txn_enter(txn, error));
    arena_reset(&txn->call_arena);
    ProtobufCBinaryData *keys =
        ARENA_ARRAY(&txn->call_arena, ProtobufCBinaryData, log->count - mark.entries);
    const struct read_set *firm = NULL;
    size_t count = 0, kept = mark.entries;
    for (size_t i = mark.entries; i < log->count; i++) {
        struct txn_log_entry entry = log->entries[i];
        bool unwritten =
            entry.tentative && !write_set_find(&txn->writes, entry.span.start, UINT64_MAX);
        if (unwritten && !firm) firm = txn_firm_rows_since(&log->firm, mark.requests);
        if (unwritten && !covers(firm, &entry.span)) {
            keys[count++] = rpc_bytes(arena_dup_slice(&txn->call_arena, entry.span.start));
            entry.validation = TXN_VALIDATE_NOTHING;
        } else if (entry.tentative && !unwritten) {
            txn_filter_note_write(txn, entry.span.start);
        }
        entry.tentative = false;
        if (entry.validation == TXN_VALIDATE_NOTHING)
            txn_log_free_entry(log, &entry);
        else
            log->entries[kept++] = entry;
    }
    log->count = kept;
    return txn_leave(txn, unlock_keys(txn, mark, keys, count, error));
}

/* ---- listing --------------------------------------------------------------------------------- */

bool txn_awaits_lock(const struct txn *txn) { return txn->wait != NULL; }

struct txn_lock_state txn_lock_state(const struct txn *txn, struct arena *arena) {
    struct txn_lock_state state = {.id = txn->id};
    for (const struct txn_locked *locked = txn->locked; locked; locked = locked->next) {
        ARENA_GROW(arena, state.spans, state.span_count);
        state.spans[state.span_count++] = span_range(0, arena_dup_slice(arena, locked->start),
                                                     arena_dup_slice(arena, locked->end));
    }
    if (!txn->wait) return state;
    state.wait_key = arena_dup_slice(arena, txn->wait->key);
    state.wait_number = txn->lock_log.requests;
    return state;
}

static int compare_starts(const void *a, const void *b) { return span_compare_start(a, b); }

static struct txn_id id_of(const Cairn__TxnId *id) {
    return id ? (struct txn_id){id->begin, id->random} : (struct txn_id){0};
}

enum status txn_list_locks(struct txn *txn, struct span *spans, size_t span_count, bool waits_only,
                           struct arena *arena, struct lock_info **locks, size_t *count,
                           struct error *error) {
    Cairn__TxnLocks request = CAIRN__TXN_LOCKS__INIT;
    request.waits_only = waits_only;
    *locks = NULL;
    *count = 0;
    if (span_count > 1) qsort(spans, span_count, sizeof(*spans), compare_starts);
    for (size_t s = 0; s < span_count; s++) {
        if (slice_compare(rpc_slice(request.start), spans[s].start) < 0)
            request.start = rpc_bytes(spans[s].start);
        while (span_contains(&spans[s], rpc_slice(request.start))) {
            Cairn__TxnLocksReply *reply;
            TRY(call_range(txn, TXN_LOCKS, request.start, &request.base, arena, &reply, error));
            for (size_t i = 0; i < reply->n_locks; i++) {
                const Cairn__TxnLockInfo *lock = reply->locks[i];
                if (lock->mode > LOCK_KEY_WRITE)
                    return error_set(error, STATUS_INVALID, "unknown lock mode");
                ARENA_GROW(arena, *locks, *count);
                (*locks)[(*count)++] =
                    (struct lock_info){id_of(lock->id), id_of(lock->blocker),
                                       (enum lock_mode)lock->mode, rpc_slice(lock->key)};
            }
            if (reply->end.len == 0) return STATUS_OK;
            request.start = reply->end;
        }
    }
    return STATUS_OK;
}
