/* sql_writer_wait.c - see the header. */
#include "sql_writer_wait.h"

#include "sql_activity_service.h"
#include "sql_advisory.h"
#include "sql_locks.h"
#include "sql_table_locks_internal.h"

enum { ROUNDS_MAX = 30 };
#define CLAIM_TIMEOUT_MIN_NS (250 * NS_PER_MS)
#define CLAIM_TIMEOUT_MAX_NS (16 * NS_PER_S)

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

static bool has_transaction(const Cairn__SessionList *list, const Cairn__SessionActivity *of) {
    for (size_t i = 0; i < list->n_sessions; i++) {
        if (list->sessions[i]->pid == of->pid &&
            list->sessions[i]->transaction_start_us == of->transaction_start_us)
            return true;
    }
    return false;
}

static enum status poll_earlier(struct sql_session *session,
                                const struct sql_table_request *request, struct sql_error *error) {
    const Cairn__SessionList *earlier = request->poll_arg;
    Cairn__SessionList present;
    struct arena arena = {0};
    enum status status = list_writers(session, request->lock.table_id, &arena, &present, error);
    for (size_t i = 0; status == STATUS_OK && i < earlier->n_sessions; i++)
        if (has_transaction(&present, earlier->sessions[i])) status = STATUS_WOULD_BLOCK;
    arena_deinit(&arena);
    return status;
}

/* Step 1. WOULD_BLOCK: a deadlock. */
static enum status await_earlier(struct sql_session *session, uint64_t table_id,
                                 struct sql_error *error) {
    struct sql_table_request request = request_for(table_id);
    bool all_answered;
    enum status status = sql_table_locks_probe(session, &request, &all_answered, error);
    if (status != STATUS_WOULD_BLOCK) return status;
    Cairn__SessionList earlier;
    struct arena arena = {0};
    request.poll = poll_earlier;
    request.poll_arg = &earlier;
    status = list_writers(session, table_id, &arena, &earlier, error);
    if (status == STATUS_OK) status = sql_table_locks_acquire(session, &request, error);
    arena_deinit(&arena);
    return status;
}

/* Step 2, for all tables or none. WOULD_BLOCK: table *refused timed out, or was in a deadlock. */
static enum status lock_all(struct sql_session *session, const uint64_t *ids, size_t count,
                            uint64_t timeout_ns, size_t *refused, struct sql_error *error) {
    size_t held = session->table_locks.count;
    uint64_t mark = sql_advisory_mark(session);
    for (*refused = 0; *refused < count; ++*refused) {
        struct sql_table_request request = request_for(ids[*refused]);
        request.give_up_ns = timeout_ns;
        if (!sql_table_locks_should_claim(session, &request.lock)) continue;
        enum status status = sql_table_locks_acquire(session, &request, error);
        if (status == STATUS_OK) continue;
        sql_table_locks_go_back(session, held);
        sql_advisory_go_back(session, mark);
        return status;
    }
    return STATUS_OK;
}

static enum status run_rounds(struct sql_session *session, uint64_t *ids, size_t count,
                              struct sql_error *error) {
    uint64_t timeout_ns = CLAIM_TIMEOUT_MIN_NS;
    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        for (size_t i = 0; i < count; i++) {
            struct sql_table_lock lock = request_for(ids[i]).lock;
            if (sql_table_locks_should_claim(session, &lock))
                TRY(await_earlier(session, ids[i], error));
        }
        size_t refused;
        enum status status = lock_all(session, ids, count, timeout_ns, &refused, error);
        if (status != STATUS_WOULD_BLOCK) return status;
        if (refused == 0 && timeout_ns < CLAIM_TIMEOUT_MAX_NS) timeout_ns *= 2;
        /* Its writers may have been waiting for a table before it, so it goes first next time. */
        uint64_t first = ids[refused];
        memmove(ids + 1, ids, refused * sizeof(*ids));
        ids[0] = first;
    }
    return STATUS_WOULD_BLOCK;
}

/* Reorders `ids`. */
static enum status wait_for_writers(struct sql_session *session, uint64_t *ids, size_t count,
                                    struct sql_error *error) {
    enum status status = run_rounds(session, ids, count, error);
    bool timed_out = status == STATUS_INVALID && strcmp(error->sqlstate, "55P03") == 0;
    if (timed_out || status == STATUS_CANCELLED) return status;
    sql_error_clear(error);
    return STATUS_OK;
}

enum status sql_writer_wait_for_fenced(struct sql_context *context, struct sql_error *error) {
    struct sql_session *session = sql_session_of(context);
    struct sql_fenced_tables *fenced = &context->catalog.fenced;
    if (fenced->count == 0 || session->table_locks.is_job_step) return STATUS_OK;
    return wait_for_writers(session, fenced->ids, fenced->count, error);
}

enum status sql_writer_wait_for_table(struct sql_context *context, uint64_t table_id,
                                      struct sql_error *error) {
    return wait_for_writers(sql_session_of(context), &table_id, 1, error);
}
