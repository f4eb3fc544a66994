/* top_statements.c - see the header. */
#include "top_statements.h"

#include <stdlib.h>

#include "mem.h"
#include "sql_activity_service.h"
#include "sql_statement_stats.h"

#define CALL_TIMEOUT_NS (2 * NS_PER_S)
#define PAUSE_PER_ENTRY_NS (3 * NS_PER_MS) /* long lists are fetched less often */

static void clear_lists(void *arg) {
    struct top_statements *top = arg;
    for (; top->count > 0; top->count--) {
        mem_free(top->by_total[top->count - 1].query);
        mem_free(top->by_slowest_call[top->count - 1].query);
    }
}

static int by_falling_total(const void *a, const void *b) {
    uint64_t first = (*(Cairn__StatementStats *const *)a)->total_ns;
    uint64_t second = (*(Cairn__StatementStats *const *)b)->total_ns;
    return (first < second) - (first > second);
}

static int by_falling_maximum(const void *a, const void *b) {
    uint64_t first = (*(Cairn__StatementStats *const *)a)->max_ns;
    uint64_t second = (*(Cairn__StatementStats *const *)b)->max_ns;
    return (first < second) - (first > second);
}

static void copy_first(Cairn__SessionList *list, int (*order)(const void *, const void *),
                       Cairn__StatementStats *out, size_t count) {
    if (count == 0) return;
    qsort(list->statements, list->n_statements, sizeof(Cairn__StatementStats *), order);
    for (size_t i = 0; i < count; i++) {
        out[i] = *list->statements[i];
        out[i].query = mem_strdup(out[i].query);
    }
}

static void poll_statements(void *arg) {
    struct top_statements *top = arg;
    struct env *env = top->sql->options.env;
    Cairn__SessionListRequest message = CAIRN__SESSION_LIST_REQUEST__INIT;
    Cairn__SessionList list;
    struct arena arena;
    message.statements = true;
    arena_init(&arena, 0);
    sql_activity_poll(top->sql, &message, request_init(env_deadline_ns(env, CALL_TIMEOUT_NS)),
                      &arena, &list);
    top->fresh_until_ns = env_deadline_ns(env, list.n_statements * PAUSE_PER_ENTRY_NS);
    for (size_t i = 0; i < list.n_statements; i++)
        list.statements[i]->database_id = list.statements[i]->role = 0;
    sql_statement_stats_merge(&list);
    clear_lists(top);
    top->count = list.n_statements < TOP_STATEMENTS_MAX ? list.n_statements : TOP_STATEMENTS_MAX;
    copy_first(&list, by_falling_total, top->by_total, top->count);
    copy_first(&list, by_falling_maximum, top->by_slowest_call, top->count);
    arena_deinit(&arena);
}

void top_statements_refresh(struct top_statements *top, struct sql_server *sql) {
    if (top->poll || env_now_ns(sql->options.env) < top->fresh_until_ns) return;
    top->sql = sql;
    task_start(sql->options.tasks, poll_statements, top, &top->poll);
}

struct top_statements *top_statements_new(struct tasks *tasks) {
    return TASKS_NEW(tasks, struct top_statements, clear_lists);
}
