/* sql_writer_wait.c - see the header. */
#include "sql_writer_wait.h"

#include "codec.h"
#include "feature_level.h"
#include "sql_activity_service.h"
#include "sql_advisory.h"
#include "sql_catalog_store.h"
#include "sql_locks.h"
#include "sql_revocation.h"
#include "sql_table_locks_internal.h"
#include "txn_fence.h"

/* It passes SHARE: as in PostgreSQL, an index can be built while another session holds that. */
static struct sql_table_request request_for(uint64_t table_id) {
    return (struct sql_table_request){.lock = {table_id, AST_LOCK_EXCLUSIVE, .replicated = true},
                                      .passes = 1U << AST_LOCK_SHARE,
                                      .spares_writers = true,
                                      .before_fence = true};
}

/* Unlike the answer to an announcement, this list tells a session's transactions apart. */
static enum status list_writers(struct sql_session *session, uint64_t table_id, struct arena *arena,
                                Cairn__SessionList *out, struct sql_error *error) {
    TRY(sql_activity_list(&session->context, true, false, arena, out, error));
    size_t count = 0;
    for (size_t i = 0; i < out->n_sessions; i++) {
        Cairn__SessionActivity *other = out->sessions[i];
        if (other->pid != session->context.pid && other->locks &&
            sql_locks_delay_fence(other->locks, table_id))
            out->sessions[count++] = other;
    }
    out->n_sessions = count;
    return STATUS_OK;
}

/* The end of a session's transaction, or of its locking queries. */
struct awaited {
    const Cairn__SessionActivity *session;
    bool only_queries;
};

static bool goes_on(const Cairn__SessionList *list, const struct awaited *awaited) {
    for (size_t i = 0; i < list->n_sessions; i++) {
        const Cairn__SessionActivity *other = list->sessions[i];
        if (other->pid == awaited->session->pid &&
            other->transaction_start_us == awaited->session->transaction_start_us)
            return !awaited->only_queries || other->locks->locks_through_functions;
    }
    return false;
}

static enum status poll_writer(struct sql_session *session, const struct sql_table_request *request,
                               struct sql_error *error) {
    Cairn__SessionList present;
    struct arena arena = {0};
    enum status status = list_writers(session, request->lock.table_id, &arena, &present, error);
    if (status == STATUS_OK && goes_on(&present, request->poll_arg)) status = STATUS_WOULD_BLOCK;
    arena_deinit(&arena);
    return status;
}

/* One at a time, so that the search for deadlocks sees no edge to a later writer. */
static enum status await_writer(struct sql_session *session, uint64_t table_id,
                                struct awaited awaited, struct sql_error *error) {
    struct sql_table_request request = request_for(table_id);
    request.poll = poll_writer;
    request.poll_arg = &awaited;
    if (feature_enabled(session->context.server->options.features, FEATURE_LEVEL_9))
        request.awaited_pid = awaited.session->pid;
    return sql_table_locks_acquire(session, &request, error);
}

enum status sql_writer_wait_for_earlier(struct sql_context *context, uint64_t table_id,
                                        struct sql_error *error) {
    struct sql_session *session = sql_session_of(context);
    struct sql_table_request request = request_for(table_id);
    bool all_answered;
    enum status status = sql_table_locks_probe(session, &request, &all_answered, error);
    if (status != STATUS_WOULD_BLOCK) return status;
    Cairn__SessionList earlier;
    struct arena arena = {0};
    status = list_writers(session, table_id, &arena, &earlier, error);
    for (size_t i = 0; status == STATUS_OK && i < earlier.n_sessions; i++)
        status = await_writer(session, table_id, (struct awaited){.session = earlier.sessions[i]},
                              error);
    arena_deinit(&arena);
    return status;
}

static enum status await_if_concerned(struct sql_session *session,
                                      const Cairn__SessionActivity *other,
                                      struct sql_error *error) {
    const Cairn__SessionLocks *locks = other->locks;
    if (other->pid == session->context.pid || !locks) return STATUS_OK;
    uint64_t queried_id = 0;
    for (size_t i = 0; i < locks->n_tables; i++) {
        uint64_t id = locks->tables[i]->table_id;
        bool is_unspared = locks->cannot_be_spared || locks->tables[i]->replicated;
        if ((!is_unspared && !locks->locks_through_functions) ||
            !sql_catalog_was_written(&session->context.catalog, id, 0) ||
            !sql_locks_delay_fence(locks, id))
            continue;
        if (is_unspared)
            return await_writer(session, id, (struct awaited){.session = other}, error);
        queried_id = id;
    }
    if (queried_id == 0 || sql_revocation_is_due(&session->context)) return STATUS_OK;
    return await_writer(session, queried_id,
                        (struct awaited){.session = other, .only_queries = true}, error);
}

/* A transaction that changes the catalog validates the descriptors that it uses, so no fence can
 * spare it. One with a strong lock may be about to. The fence would refuse a statement that a COPY
 * or a locking query runs through a function, and those cannot be repeated. But an open cursor must
 * not delay a loss of rights. One list serves all tables. */
static enum status await_unspared(struct sql_context *context, struct sql_error *error) {
    Cairn__SessionList all;
    struct arena arena = {0};
    enum status status = sql_activity_list(context, true, false, &arena, &all, error);
    for (size_t i = 0; status == STATUS_OK && i < all.n_sessions; i++)
        status = await_if_concerned(sql_session_of(context), all.sessions[i], error);
    arena_deinit(&arena);
    return status;
}

static enum status await_unless_excluded(struct sql_context *context, uint64_t table_id,
                                         struct sql_error *error) {
    struct sql_table_lock lock = request_for(table_id).lock;
    if (!sql_table_locks_should_claim(sql_session_of(context), &lock)) return STATUS_OK;
    return sql_writer_wait_for_earlier(context, table_id, error);
}

static enum status exclude_writers(struct sql_context *context, uint64_t table_id,
                                   struct sql_error *error) {
    struct sql_session *session = sql_session_of(context);
    struct sql_table_request request = request_for(table_id);
    if (!sql_table_locks_should_claim(session, &request.lock)) return STATUS_OK;
    uint64_t mark = sql_advisory_mark(session);
    enum status status = sql_table_locks_acquire(session, &request, error);
    if (status != STATUS_OK) sql_advisory_go_back(session, mark);
    if (status != STATUS_NO_SPACE) return status;
    sql_error_clear(error); /* DROP TABLE must work on a full disk */
    return STATUS_OK;
}

static bool fails_writers(const struct sql_context *context, struct sql_fenced_table table) {
    uint8_t prefix[sizeof(uint64_t)];
    store_u64be(prefix, table.storage_id);
    return txn_fence_fails_writers(context->txn, slice_of(prefix, sizeof(prefix)));
}

/* No table is locked before the long waits are over. */
enum status sql_writer_wait_for_fenced(struct sql_context *context, struct sql_error *error) {
    const struct sql_fenced_tables *fenced = &context->catalog.fenced;
    if (context->catalog.has_spared) TRY(await_unspared(context, error));
    for (size_t i = 0; i < fenced->count; i++) {
        if (fails_writers(context, fenced->items[i]))
            TRY(await_unless_excluded(context, fenced->items[i].id, error));
    }
    for (size_t i = 0; i < fenced->count; i++) {
        if (fails_writers(context, fenced->items[i]))
            TRY(exclude_writers(context, fenced->items[i].id, error));
    }
    return STATUS_OK;
}

enum status sql_writer_wait_for_table(struct sql_context *context, uint64_t table_id,
                                      struct sql_error *error) {
    TRY(await_unless_excluded(context, table_id, error));
    return exclude_writers(context, table_id, error);
}
