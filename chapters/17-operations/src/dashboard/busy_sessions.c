/* busy_sessions.c - see the header. */
#include "busy_sessions.h"

#include <stdlib.h>

#include "calendar.h"
#include "cluster_time.h"
#include "sql_activity_service.h"
#include "sql_locks.h"

#define CALL_TIMEOUT_NS NS_PER_S
#define PAUSE_PER_SESSION_NS NS_PER_MS /* long lists are fetched less often */
#define GRACE_NS (3 * NS_PER_S)

static bool is_running(const Cairn__SessionActivity *session) {
    return strcmp(session->state, "active") == 0;
}

static int running_and_longest_first(const void *a, const void *b) {
    const struct busy_session *first = a, *second = b;
    int order = is_running(second->activity) - is_running(first->activity);
    if (order != 0) return order;
    return (first->elapsed_us < second->elapsed_us) - (first->elapsed_us > second->elapsed_us);
}

static void add_item(struct busy_sessions *busy, const Cairn__SessionActivity *session,
                     int64_t now_us) {
    int64_t since_us = session->state_change_us;
    uint64_t elapsed_us = since_us > 0 && since_us < now_us ? (uint64_t)(now_us - since_us) : 0;
    busy->items[busy->count++] =
        (struct busy_session){.activity = session, .elapsed_us = elapsed_us};
}

static bool is_listed(const struct busy_sessions *busy, uint32_t pid) {
    for (size_t i = 0; i < busy->count; i++)
        if (busy->items[i].activity->pid == pid) return true;
    return false;
}

static void add_blockers(struct busy_sessions *busy, const struct sql_locks *locks,
                         int64_t now_us) {
    size_t *found = ARENA_ARRAY(&busy->arena, size_t, locks->session_count);
    for (struct busy_session *item = busy->items; item < busy->items + busy->count; item++) {
        size_t count = sql_locks_blockers(locks, sql_locks_find(locks, item->activity->pid), found);
        for (size_t i = 0; i < count && i < BUSY_BLOCKERS_MAX; i++) {
            const Cairn__SessionActivity *blocker = locks->sessions[found[i]];
            item->blockers[item->blocker_count++] = blocker->pid;
            if (busy->count == 2 * BUSY_SESSIONS_MAX || is_listed(busy, blocker->pid)) continue;
            add_item(busy, blocker, now_us);
            busy->omitted -= strcmp(blocker->state, "idle") != 0;
        }
    }
}

static void choose_items(struct busy_sessions *busy, const struct sql_locks *locks,
                         int64_t now_us) {
    busy->items = ARENA_ARRAY(&busy->arena, struct busy_session, locks->session_count + 1);
    busy->count = 0;
    for (size_t i = 0; i < locks->session_count; i++)
        if (strcmp(locks->sessions[i]->state, "idle") != 0)
            add_item(busy, locks->sessions[i], now_us);
    qsort(busy->items, busy->count, sizeof(*busy->items), running_and_longest_first);
    busy->omitted = busy->count > BUSY_SESSIONS_MAX ? busy->count - BUSY_SESSIONS_MAX : 0;
    busy->count -= busy->omitted;
    add_blockers(busy, locks, now_us);
}

static void poll_sessions(void *arg) {
    struct busy_sessions *busy = arg;
    const struct sql_server_options *options = &busy->sql->options;
    Cairn__SessionListRequest message = CAIRN__SESSION_LIST_REQUEST__INIT;
    Cairn__SessionList list;
    struct sql_locks locks;
    struct arena arena;
    message.locks = true;
    arena_init(&arena, 0);
    int64_t now_us = (int64_t)(cluster_time_now_ns(options->tickets, options->env) / NS_PER_US) +
                     CALENDAR_UNIX_EPOCH * US_PER_DAY;
    struct request request = request_init(env_deadline_ns(options->env, CALL_TIMEOUT_NS));
    size_t missing_nodes = sql_activity_poll(busy->sql, &message, request, &arena, &list);

    request = request_init(env_deadline_ns(options->env, CALL_TIMEOUT_NS));
    struct txn *txn = txn_begin(options->txns, &request);
    sql_locks_collect_waits(&list, txn, &arena, &locks);
    txn_free(txn);

    arena_deinit(&busy->arena);
    busy->arena = arena;
    choose_items(busy, &locks, now_us);
    busy->missing_nodes = missing_nodes;
    busy->fresh_until_ns = env_deadline_ns(options->env, list.n_sessions * PAUSE_PER_SESSION_NS);
}

void busy_sessions_refresh(struct busy_sessions *busy, struct sql_server *sql) {
    if (busy->poll || env_now_ns(sql->options.env) < busy->fresh_until_ns) return;
    busy->sql = sql;
    task_start(sql->options.tasks, poll_sessions, busy, &busy->poll);
}

bool busy_sessions_are_current(const struct busy_sessions *busy) {
    return busy->items && env_now_ns(busy->sql->options.env) < busy->fresh_until_ns + GRACE_NS;
}

static void deinit(void *busy) { arena_deinit(&((struct busy_sessions *)busy)->arena); }

struct busy_sessions *busy_sessions_new(struct tasks *tasks) {
    return TASKS_NEW(tasks, struct busy_sessions, deinit);
}
