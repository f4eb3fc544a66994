/* sql_sweep.c - the background coroutine that reclaims dropped storage (sql_reclaim.h).
 *
 * DROP and TRUNCATE only note ids (sql_catalog_store.h), so that they cost the same for every
 * table. So does whoever fills storage that may never be needed (sql_load.h). One
 * coroutine of each node looks for such notes: when a statement of its own node changed the
 * catalog, and now and then, for what a node that has died left behind. Two nodes at work on one
 * table meet in a conflict, and one of them comes back later. The same coroutine adopts jobs.
 *
 * Reading the catalog wakes its Raft group. So a node that has found nothing looks again only
 * after its replica of the catalog has changed. */
#include "sql_sweep.h"
#include "mem.h"
#include "sql_context.h"
#include "sql_database.h"
#include "sql_ddl_temporary.h"
#include "sql_job.h"
#include "sql_path.h"
#include "sql_reclaim.h"

#define REST_NS (10 * NS_PER_S)
#define WATCH_NS (1 * NS_PER_S) /* the rest while another node runs a job */

struct sql_sweep {
    struct sql_server *server;
    struct task_event wanted;
    uint64_t clean_at; /* catalog_progress before the last look, if that found nothing; or 0 */
    struct sql_reclaim reclaim;
    struct sql_ended_schema *ended; /* since the last clean-up began */
    uint64_t *removed;              /* ids of nodes */
    size_t removed_count, removed_capacity;
};

static uint64_t catalog_progress(const struct sql_sweep *sweep) {
    const struct sql_server_options *options = &sweep->server->options;
    if (options->catalog_progress == NULL) return 0;
    return options->catalog_progress(options->catalog_progress_arg);
}

/* False: the server goes away. */
static bool rest(struct sql_sweep *sweep, uint64_t rest_ns) {
    struct env *env = sweep->server->options.env;
    for (;; rest_ns = REST_NS) {
        enum status status = task_event_wait(&sweep->wanted, env, env_deadline_ns(env, rest_ns));
        if (status != STATUS_DEADLINE) return status == STATUS_OK;
        if (sweep->clean_at == 0 || sweep->clean_at != catalog_progress(sweep)) return true;
    }
}

/* Of the sessions of other nodes we know only that a removed node has none. A session that ends
 * during a clean-up is left to the next one, whose snapshot has all of its objects. */
static bool is_leftover(struct sql_server *server, const char *schema) {
    unsigned node = sql_path_temporary_node(schema);
    bool is_ours_to_drop = node == server->options.node_id;
    for (size_t i = 0; node != 0 && i < server->sweep->removed_count; i++)
        is_ours_to_drop = is_ours_to_drop || server->sweep->removed[i] == node;
    for (const struct sql_ended_schema *at = server->sweep->ended; at && is_ours_to_drop;
         at = at->next)
        is_ours_to_drop = strcmp(at->name, schema) != 0;
    return is_ours_to_drop && sql_path_is_abandoned(&server->temporary, node, schema);
}

static void free_ended(struct sql_ended_schema *schema) {
    for (struct sql_ended_schema *next; schema != NULL; schema = next) {
        next = schema->next;
        mem_free(schema);
    }
}

/* The whole catalog is searched only after a start, a failure or the removal of a node, or if a
 * permanent object may depend on a temporary one. */
static void drop_leftovers(struct sql_sweep *sweep) {
    struct sql_server *server = sweep->server;
    struct sql_ended_schema *ended = sweep->ended;
    bool searches = server->leftovers;
    sweep->ended = NULL;
    server->leftovers = false;
    if (sql_ddl_drop_temporary(server, searches ? NULL : ended, is_leftover) != STATUS_OK)
        server->leftovers = true;
    free_ended(ended);
}

static bool is_sparable_writer(const Cairn__SessionLocks *locks) {
    for (size_t i = 0; locks && !locks->expects_retries && i < locks->n_tables; i++)
        if (locks->tables[i]->mode != AST_LOCK_ACCESS_SHARE) return true;
    return false;
}

/* For sql_reclaim.h. */
static enum status find_oldest_writer(void *arg, hlc_timestamp *began) {
    struct sql_server *server = arg;
    struct sql_context *context = server->upcalls->node.open(server);
    struct sql_error error = {0};
    struct arena arena = {0};
    Cairn__SessionList list;
    enum status status =
        context->upcalls->activity.list(context, true, false, &arena, &list, &error);
    if (status == STATUS_OK) *began = HLC_MAX;
    for (size_t i = 0; status == STATUS_OK && i < list.n_sessions; i++) {
        const Cairn__SessionLocks *locks = list.sessions[i]->locks;
        if (is_sparable_writer(locks) && locks->txn_begin < *began) *began = locks->txn_begin;
    }
    arena_deinit(&arena);
    return server->upcalls->node.close(context, status, &error);
}

static void run(void *arg) {
    struct sql_sweep *sweep = arg;
    enum status adopted = STATUS_NOT_FOUND, swept;
    while (rest(sweep, adopted == STATUS_BUSY ? WATCH_NS : REST_NS)) {
        uint64_t progress = catalog_progress(sweep);
        if (sweep->server->leftovers || sweep->ended) drop_leftovers(sweep);
        struct sql_error ignored;
        bool purged = sql_database_purge(sweep->server, &ignored) == STATUS_OK;
        do { /* in turns, so that no job waits for a large table to be swept */
            swept = sql_reclaim_step(&sweep->reclaim);
            if (co_cancelled(co_self())) return;
            adopted = sql_job_adopt(sweep->server);
        } while (!co_cancelled(co_self()) && (swept == STATUS_OK || adopted == STATUS_OK));
        bool clean = purged && swept == STATUS_NOT_FOUND && adopted == STATUS_NOT_FOUND;
        sweep->clean_at = clean && !sweep->server->leftovers ? progress : 0;
    }
}

static void deinit(void *arg) {
    struct sql_sweep *sweep = arg;
    sql_reclaim_deinit(&sweep->reclaim);
    free_ended(sweep->ended);
    mem_free(sweep->removed);
}

void sql_sweep_start(struct sql_server *server) {
    struct tasks *tasks = server->options.tasks;
    struct sql_sweep *sweep = server->sweep = TASKS_NEW(tasks, struct sql_sweep, deinit);
    sweep->server = server;
    sql_reclaim_init(&sweep->reclaim, &server->options);
    sweep->reclaim.find_oldest_writer = find_oldest_writer;
    sweep->reclaim.arg = server;
    task_start(tasks, run, sweep, NULL);
}

void sql_sweep_wake(struct sql_server *server) { task_event_set(&server->sweep->wanted); }

void sql_sweep_note_temporary(struct sql_context *context) {
    struct sql_sweep *sweep = context->server->sweep;
    size_t length = strlen(context->path.temporary);
    if (length == 0) return;
    struct sql_ended_schema *schema = mem_alloc(sizeof(*schema) + length + 1);
    *schema = (struct sql_ended_schema){sweep->ended, context->catalog.database_id};
    memcpy(schema->name, context->path.temporary, length + 1);
    sweep->ended = schema;
}

void sql_sweep_node_removed(struct sql_server *server, uint64_t node_id) {
    struct sql_sweep *sweep = server->sweep;
    MEM_GROW(sweep->removed, sweep->removed_count, sweep->removed_capacity);
    sweep->removed[sweep->removed_count++] = node_id;
    server->leftovers = true;
    sql_sweep_wake(server);
}
