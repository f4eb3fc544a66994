/* sql_async_commit.c - a coroutine for each commit. */
#include "sql_async_commit.h"

#include "co_join.h"
#include "feature_level.h"
#include "mem.h"
#include "sql_catalog_store.h"
#include "txn_buffer.h"

enum {
    HEADROOM_BYTES = 20 << 20, /* three batches, and the input of the last */
    COMMITS_MAX = 2,           /* under way */
    QUIET_BATCHES = 3
};

struct sql_async_commit {
    struct txn *txn;
    struct budget *memory;
    size_t charged_bytes;
    struct co *co;      /* NULL: it has ended */
    struct co *starter; /* waits in give_head_start; or NULL */
    enum status status;
    struct sql_error error;
};

static void end_head_start(void *arg) {
    struct sql_async_commit *commit = arg;
    if (commit->starter != NULL) co_wake(commit->starter);
    commit->starter = NULL;
}

static void run_commit(void *arg) {
    struct sql_async_commit *commit = arg;
    txn_buffer_on_sending(commit->txn, end_head_start, commit);
    commit->status = sql_catalog_commit_beside(commit->txn, &commit->error);
    txn_buffer_on_sending(commit->txn, NULL, NULL);
    end_head_start(commit);
    commit->co = NULL;
}

/* A batch in one range is one log entry, so any further entries are taken for those of others. */
bool sql_async_commit_is_alone(const struct sql_context *context,
                               struct sql_write_traffic *traffic) {
    const struct counter *counter = context->server->options.applied_entries;
    uint64_t applied = counter != NULL ? counter->value : 0;
    uint64_t entries = traffic->applied != 0 ? applied - traffic->applied : 0;
    traffic->applied = applied;
    if (entries > traffic->unapplied) {
        traffic->unapplied = 0;
        traffic->quiet_batches = QUIET_BATCHES;
    } else {
        traffic->unapplied -= (unsigned)entries;
        if (traffic->quiet_batches > 0) traffic->quiet_batches--;
    }
    if (traffic->unapplied < COMMITS_MAX) traffic->unapplied++;
    return traffic->quiet_batches == 0;
}

bool sql_async_commit_has_room(const struct sql_context *context) {
    return budget_exceeded(&context->memory, HEADROOM_BYTES) == NULL;
}

bool sql_async_commit_may_grow(const struct sql_context *context,
                               const struct sql_write_traffic *traffic) {
    return traffic->quiet_batches == 0 && sql_async_commit_has_room(context) &&
           feature_enabled(context->server->options.features, FEATURE_LEVEL_10);
}

/* txn_commit yields many times while it builds its request. If the statement used those turns, its
 * next batch would be ready before this one was sent, and it would have nothing to do during the
 * wait. So it waits until the commit sends, or ends. */
static void give_head_start(struct sql_async_commit *commit) {
    commit->starter = co_self();
    while (commit->starter != NULL) {
        if (co_await() == STATUS_OK) continue;
        commit->starter = NULL;
        co_cancel(co_self()); /* for the caller's next await */
    }
}

struct sql_async_commit *sql_async_commit_start(struct sql_context *context, struct txn *txn) {
    struct co_pool *pool = context->server->options.coroutines;
    if (pool == NULL || !sql_async_commit_has_room(context)) return NULL;
    struct sql_async_commit *commit = MEM_NEW(struct sql_async_commit);
    if (co_spawn(pool, run_commit, commit, &commit->co) != STATUS_OK) {
        mem_free(commit);
        return NULL;
    }
    commit->txn = txn;
    commit->memory = &context->memory;
    commit->charged_bytes = txn_buffer_bytes(txn);
    budget_charge(commit->memory, commit->charged_bytes);
    give_head_start(commit);
    return commit;
}

enum status sql_async_commit_finish(struct sql_async_commit *commit, struct sql_error *error) {
    if (commit->co != NULL) co_join(commit->co);
    enum status status = commit->status;
    if (status != STATUS_OK) *error = commit->error;
    budget_release(commit->memory, commit->charged_bytes);
    mem_free(commit);
    return status;
}
