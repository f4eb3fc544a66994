/* sql_locks.c - collecting the waits-for graph of the cluster's sessions, and searching it. */
#include "sql_locks.h"

#include <stdlib.h>

#include "rpc.h"

/* ---- collecting ------------------------------------------------------------------------------ */

static struct txn_id txn_of(const Cairn__SessionActivity *session) {
    return (struct txn_id){session->locks->txn_begin, session->locks->txn_random};
}

static int compare_id_with_session(const void *id, const void *session) {
    struct txn_id a = *(const struct txn_id *)id;
    struct txn_id b = txn_of(*(Cairn__SessionActivity *const *)session);
    if (a.begin != b.begin) return a.begin < b.begin ? -1 : 1;
    return (a.random > b.random) - (a.random < b.random);
}

static int compare_sessions(const void *a, const void *b) {
    struct txn_id id = txn_of(*(Cairn__SessionActivity *const *)a);
    return compare_id_with_session(&id, b);
}

static enum status collect_rows(struct txn *txn, bool waits_only, struct arena *arena,
                                struct sql_locks *out, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    struct span *spans = NULL;
    size_t count = 0;
    for (size_t i = 0; i < out->session_count; i++) {
        const Cairn__SessionLocks *locks = out->sessions[i]->locks;
        if (locks->wait_number != 0) {
            ARENA_GROW(arena, spans, count);
            spans[count++] = span_point(0, rpc_slice(locks->wait_key));
        }
        for (size_t s = 0; !waits_only && s < locks->n_spans; s++) {
            ARENA_GROW(arena, spans, count);
            spans[count++] =
                span_range(0, rpc_slice(locks->spans[s]->start), rpc_slice(locks->spans[s]->end));
        }
    }
    enum status status =
        txn_list_locks(txn, spans, count, waits_only, arena, &out->rows, &out->row_count, &lower);
    TRY(sql_arena_check(arena, error));
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

static void sort_sessions(const Cairn__SessionList *list, struct sql_locks *out) {
    *out = (struct sql_locks){.sessions = list->sessions};
    for (size_t i = 0; i < list->n_sessions; i++)
        if (list->sessions[i]->locks) out->sessions[out->session_count++] = list->sessions[i];
    if (out->session_count == 0) return;
    qsort(out->sessions, out->session_count, sizeof(Cairn__SessionActivity *), compare_sessions);
}

enum status sql_locks_collect(struct sql_context *context, bool waits_only, struct arena *arena,
                              struct sql_locks *out, struct sql_error *error) {
    Cairn__SessionList list;
    TRY(context->upcalls->activity.list(context, true, !waits_only, arena, &list, error));
    sort_sessions(&list, out);
    if (out->session_count == 0) return STATUS_OK;
    struct txn *txn = sql_transaction(context);
    return txn_has_lock_modes(txn) ? collect_rows(txn, waits_only, arena, out, error) : STATUS_OK;
}

void sql_locks_collect_waits(const Cairn__SessionList *list, struct txn *txn, struct arena *arena,
                             struct sql_locks *out) {
    struct sql_error ignored;
    sort_sessions(list, out);
    (void)collect_rows(txn, true, arena, out, &ignored);
}

/* ---- the graph ------------------------------------------------------------------------------- */

const Cairn__SessionActivity *sql_locks_owner(const struct sql_locks *locks, struct txn_id txn) {
    Cairn__SessionActivity *const *found =
        bsearch(&txn, locks->sessions, locks->session_count, sizeof(Cairn__SessionActivity *),
                compare_id_with_session);
    return found ? *found : NULL;
}

size_t sql_locks_find(const struct sql_locks *locks, uint32_t pid) {
    size_t i = 0;
    while (i < locks->session_count && locks->sessions[i]->pid != pid)
        i++;
    return i;
}

static bool holds_against(const Cairn__SessionLocks *locks,
                          const Cairn__SessionAdvisoryLock *wanted) {
    for (size_t i = 0; wanted && i < locks->n_held; i++) {
        const Cairn__SessionAdvisoryLock *held = locks->held[i];
        if (held->lock_class == wanted->lock_class && held->key == wanted->key &&
            !(held->shared && wanted->shared))
            return true;
    }
    return false;
}

unsigned sql_lock_conflicts(uint32_t mode) {
    static const char *const conflicts[] = {
        [AST_LOCK_ACCESS_SHARE] = ".......x..",  [AST_LOCK_ROW_SHARE] = "......xx.x",
        [AST_LOCK_ROW_EXCLUSIVE] = "....xxxx.x", [AST_LOCK_SHARE_UPDATE_EXCLUSIVE] = "...xxxxx.x",
        [AST_LOCK_SHARE] = "..xx.xxx.x",         [AST_LOCK_SHARE_ROW_EXCLUSIVE] = "..xxxxxx.x",
        [AST_LOCK_EXCLUSIVE] = ".xxxxxxxxx",     [AST_LOCK_ACCESS_EXCLUSIVE] = "xxxxxxxxxx",
        [AST_LOCK_KEY_CHECK] = "......xx..",     [AST_LOCK_NO_KEY_EXCLUSIVE] = ".xxxxxxx.x"};
    unsigned modes = 0;
    if (mode < AST_LOCK_ACCESS_SHARE || mode > AST_LOCK_LAST) return 0;
    for (unsigned other = AST_LOCK_ACCESS_SHARE; other <= AST_LOCK_LAST; other++)
        modes |= (unsigned)(conflicts[mode][other - 1] == 'x') << other;
    return modes;
}

enum ast_table_lock sql_lock_standard_mode(uint32_t mode) {
    if (mode == AST_LOCK_KEY_CHECK) return AST_LOCK_ROW_SHARE;
    return mode == AST_LOCK_NO_KEY_EXCLUSIVE ? AST_LOCK_EXCLUSIVE : (enum ast_table_lock)mode;
}

static bool keeps_out(const Cairn__SessionTableLock *lock, uint64_t table_id, uint32_t mode,
                      bool replicated) {
    return lock->table_id == table_id && (lock->replicated || replicated) &&
           lock->mode <= AST_LOCK_LAST && (sql_lock_conflicts(mode) >> lock->mode & 1);
}

bool sql_locks_hold_against(const Cairn__SessionLocks *locks, uint64_t table_id, uint32_t mode,
                            bool replicated) {
    for (size_t i = 0; i < locks->n_tables; i++) {
        if (keeps_out(locks->tables[i], table_id, mode, replicated)) return true;
    }
    return false;
}

bool sql_locks_delay_fence(const Cairn__SessionLocks *locks, uint64_t table_id) {
    for (size_t i = 0; i < locks->n_tables; i++) {
        const Cairn__SessionTableLock *lock = locks->tables[i];
        if (lock->table_id != table_id) continue;
        enum ast_table_lock mode = sql_lock_standard_mode(lock->mode);
        bool writes = mode == AST_LOCK_ROW_SHARE || mode == AST_LOCK_ROW_EXCLUSIVE;
        if (lock->replicated ? mode != AST_LOCK_SHARE : writes && !locks->expects_retries)
            return true;
    }
    return false;
}

bool sql_locks_hold_up(const Cairn__SessionLocks *other, const Cairn__SessionLocks *waiter) {
    const Cairn__SessionTableLock *wanted = waiter->table_wanted;
    if (waiter->before_fence) return sql_locks_delay_fence(other, wanted->table_id);
    /* A writer passes the local lock of a schema change that is waiting for it. */
    bool passes_local = other->before_fence && sql_locks_delay_fence(waiter, wanted->table_id);
    return sql_locks_hold_against(other, wanted->table_id, wanted->mode,
                                  wanted->replicated && !passes_local);
}

/* By a lock that `other` holds, or by a claim that is ahead of the waiter. */
static bool blocks_table(const Cairn__SessionLocks *other, const Cairn__SessionLocks *waiter) {
    const Cairn__SessionTableLock *wanted = waiter->table_wanted, *claim = other->table_wanted;
    if (!wanted) return false;
    if (sql_locks_hold_up(other, waiter)) return true;
    return claim && other->table_claimed && !waiter->table_claimed &&
           keeps_out(claim, wanted->table_id, wanted->mode, true) &&
           !sql_locks_hold_against(waiter, claim->table_id, claim->mode, true);
}

size_t sql_locks_blockers(const struct sql_locks *locks, size_t waiter, size_t *out) {
    const Cairn__SessionActivity *session = locks->sessions[waiter], *row_holder = NULL;
    struct txn_id txn = {session->locks->waiter_begin, session->locks->waiter_random};
    if (!txn_id_is_set(txn)) txn = txn_of(session);
    bool awaits_more = session->locks->wanted || session->locks->table_wanted;
    size_t count = 0;
    for (size_t i = 0; session->locks->wait_number != 0 && !row_holder && i < locks->row_count;
         i++) {
        const struct lock_info *row = &locks->rows[i];
        if (txn_id_equal(row->txn, txn) && txn_id_is_set(row->blocker))
            row_holder = sql_locks_owner(locks, row->blocker);
    }
    for (size_t i = 0; i < locks->session_count; i++) {
        const Cairn__SessionActivity *other = locks->sessions[i];
        if (other != row_holder && !awaits_more) continue;
        if (session->locks->awaited_pid != 0 && other->pid != session->locks->awaited_pid) continue;
        if (i != waiter &&
            (other == row_holder || holds_against(other->locks, session->locks->wanted) ||
             blocks_table(other->locks, session->locks)))
            out[count++] = i;
    }
    return count;
}
