/* sql_sequence_usage.c - counts calls of nextval, and closes the windows of idle sequences. */
#include "sql_sequence_usage.h"

#include <assert.h>
#include <uthash.h>

#include "feature_level.h"
#include "mem.h"
#include "sql_sequence_store.h"
#include "sql_server.h"

enum { BUSY_CALLS = 16 };
#define IDLE_NS (100 * NS_PER_MS)
#define CLOSE_TIMEOUT_NS (5 * NS_PER_S)

struct sql_sequence_usage {
    uint64_t id;
    struct sql_server *server;
    uint64_t calls;    /* since it was last idle */
    unsigned running;  /* calls that have not ended */
    uint64_t idle_ns;  /* when it becomes idle, unless a call is running */
    struct co *closer; /* NULL: it is not busy */
    struct task_event wake_closer;
    UT_hash_handle hh;
};

static bool is_idle(const struct sql_sequence_usage *usage) {
    return usage->running == 0 && env_now_ns(usage->server->options.env) >= usage->idle_ns;
}

static struct sql_sequence_usage *find(const struct sql_server *server, uint64_t id) {
    struct sql_sequence_usage *usage;
    HASH_FIND(hh, server->sequence_usage, &id, sizeof id, usage);
    return usage;
}

static void forget(struct sql_sequence_usage *usage) {
    HASH_DELETE(hh, usage->server->sequence_usage, usage);
    mem_free(usage);
}

/* ---- closing a window ------------------------------------------------------------------------ */

static enum status write_back(struct txn *txn, uint64_t id, struct sql_error *error) {
    struct sql_sequence sequence;
    uint32_t window;
    TRY(sql_sequence_read(txn, id, TXN_FOR_UPDATE, &sequence, &window, error));
    if (window == 0) return STATUS_OK;
    TRY(sql_sequence_read_exact(txn, id, TXN_FOR_UPDATE, &sequence, error));
    TRY(sql_sequence_put(txn, id, &sequence, 0, error));
    return txn_commit(txn, NULL);
}

/* Returns false if it should be tried again. Any other failure leaves a window, which is safe. */
static bool close_window(const struct sql_sequence_usage *usage) {
    const struct sql_server_options *options = &usage->server->options;
    struct request request = request_init(env_deadline_ns(options->env, CLOSE_TIMEOUT_NS));
    struct txn *txn = txn_begin(options->txns, &request);
    struct sql_error error = {0};
    enum status status = write_back(txn, usage->id, &error);
    txn_free(txn);
    return status != STATUS_DEADLINE && status != STATUS_CONFLICT;
}

static void run_closer(void *arg) {
    struct sql_sequence_usage *usage = arg;
    struct env *env = usage->server->options.env;
    while (task_event_wait(&usage->wake_closer, env, env_deadline_ns(env, IDLE_NS / 4)) !=
           STATUS_CANCELLED) {
        if (!is_idle(usage)) continue;
        uint64_t calls = usage->calls;
        if (close_window(usage) && usage->calls == calls) break;
    }
    usage->calls = 0;
}

/* ---- counting -------------------------------------------------------------------------------- */

static struct sql_sequence_usage *add(struct sql_server *server, uint64_t id) {
    struct sql_sequence_usage *usage, *next;
    HASH_ITER(hh, server->sequence_usage, usage, next) {
        if (usage->closer == NULL && is_idle(usage)) forget(usage);
    }
    usage = MEM_NEW(struct sql_sequence_usage);
    usage->id = id;
    usage->server = server;
    HASH_ADD(hh, server->sequence_usage, id, sizeof id, usage);
    return usage;
}

bool sql_sequence_usage_begin(struct sql_server *server, uint64_t id) {
    const struct sql_server_options *options = &server->options;
    struct sql_sequence_usage *usage = find(server, id);
    if (usage == NULL) usage = add(server, id);
    if (usage->closer == NULL && is_idle(usage)) usage->calls = 0;
    usage->calls++;
    usage->running++;
    if (usage->closer != NULL) return true;
    return usage->calls >= BUSY_CALLS && feature_enabled(options->features, FEATURE_LEVEL_8) &&
           task_start(options->tasks, run_closer, usage, &usage->closer);
}

void sql_sequence_usage_end(struct sql_server *server, uint64_t id) {
    struct sql_sequence_usage *usage = find(server, id);
    assert(usage != NULL && usage->running > 0);
    usage->running--;
    usage->idle_ns = env_deadline_ns(server->options.env, IDLE_NS);
}

void sql_sequence_usage_write_back(struct sql_server *server) {
    for (struct sql_sequence_usage *usage = server->sequence_usage; usage; usage = usage->hh.next) {
        usage->idle_ns = 0;
        task_event_set(&usage->wake_closer);
    }
}

bool sql_sequence_usage_any_busy(const struct sql_server *server) {
    const struct sql_sequence_usage *usage = server->sequence_usage;
    while (usage != NULL && usage->closer == NULL)
        usage = usage->hh.next;
    return usage != NULL;
}

void sql_sequence_usage_stop(struct sql_server *server) {
    struct sql_sequence_usage *usage, *next;
    HASH_ITER(hh, server->sequence_usage, usage, next) { forget(usage); }
}
