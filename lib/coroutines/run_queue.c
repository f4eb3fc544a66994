/* run_queue.c - see the header. */
#include "run_queue.h"

#include <utlist.h>

#include "env_impl.h"
#include "loop_monitor.h"

/* Short statements get the largest budget, because a turn of many makes large batches for Raft. The
 * middle level keeps a statement of a few milliseconds from waiting behind reports. */
static const struct {
    uint64_t used_below_ns, budget_ns;
} limits[RUN_LEVELS] = {
    {2 * NS_PER_MS, 8 * NS_PER_MS}, {32 * NS_PER_MS, 2 * NS_PER_MS}, {UINT64_MAX, 2 * NS_PER_MS}};

static size_t level_of(const struct run_account *account) {
    size_t level = 0;
    while (account != NULL && !account->is_urgent &&
           account->used_ns >= limits[level].used_below_ns)
        level++;
    return level;
}

/* With the budgets of the current turn. */
static struct run_queue *queue_of(struct env_core *core) {
    struct run_queue *queue = &core->run_queue;
    for (size_t level = 0; level < RUN_LEVELS && queue->turn != core->turns; level++)
        queue->levels[level].spent_ns = 0;
    queue->turn = core->turns;
    return queue;
}

static void run(struct run_queue *queue, struct run_item *item, size_t level, uint64_t since_ns) {
    struct env *env = item->env;
    struct run_account *account = item->account;
    uint64_t start_ns = env_now_ns(env);
    loop_note_wait(env, since_ns < start_ns ? start_ns - since_ns : 0);
    if (account != NULL) account->turn = queue->turn;
    queue->charged_ns = 0;
    item->callback(item->arg);
    run_queue_charge(env, env_now_ns(env) - start_ns);
    queue->levels[level].spent_ns += queue->charged_ns;
    /* Unless the callback has begun a new request. */
    if (account != NULL && account->is_metered && account->turn == queue->turn)
        account->used_ns += queue->charged_ns;
}

static void stop_waiting(struct run_item *item) {
    DL_DELETE(item->waits_in->waiting, item);
    item->waits_in = NULL;
    if (!run_queue_has_backlog(item->env)) env_timer_stop(&item->env->core->run_queue.next_turn);
}

/* Runs one waiting item, and comes back after the tasks that it has posted. */
static void dispatch(void *core) {
    struct run_queue *queue = queue_of(core);
    for (size_t level = 0; level < RUN_LEVELS; level++) {
        struct run_item *item = queue->levels[level].waiting;
        if (item == NULL || queue->levels[level].spent_ns >= limits[level].budget_ns) continue;
        struct env *env = item->env;
        stop_waiting(item);
        run(queue, item, level, item->since_ns);
        env_post(env, &queue->dispatch);
        return;
    }
}

static void on_next_turn(void *arg) {
    struct env *env = arg;
    struct run_queue *queue = &env->core->run_queue;
    queue->dispatch.callback = dispatch;
    queue->dispatch.arg = env->core;
    env_post(env, &queue->dispatch);
    env_timer_start(env, &queue->next_turn, env_now_ns(env));
}

static void start_waiting(struct run_queue *queue, struct run_item *item, size_t level) {
    item->since_ns = env_now_ns(item->env);
    item->waits_in = &queue->levels[level];
    DL_APPEND(item->waits_in->waiting, item);
    if (env_timer_started(&queue->next_turn)) return;
    env_timer_init(&queue->next_turn, on_next_turn, item->env);
    env_timer_start(item->env, &queue->next_turn, item->since_ns);
}

/* A request that has run in this turn may go on ahead of those that wait. Otherwise each call of a
 * function, and each read of a local range, would cost it a round of the whole level. */
static void on_posted(void *arg) {
    struct run_item *item = arg;
    struct run_queue *queue = queue_of(item->env->core);
    size_t level = level_of(item->account);
    uint64_t spent_ns = queue->levels[level].spent_ns, budget_ns = limits[level].budget_ns;
    bool continues = item->account != NULL && item->account->turn == queue->turn;
    bool is_next = queue->levels[level].waiting == NULL;
    if (continues ? spent_ns < 2 * budget_ns : is_next && spent_ns < budget_ns)
        run(queue, item, level, UINT64_MAX);
    else
        start_waiting(queue, item, level);
}

void run_queue_post(struct run_item *item) {
    if (item->waits_in != NULL) return;
    item->task.callback = on_posted;
    item->task.arg = item;
    env_post(item->env, &item->task);
}

void run_queue_unpost(struct run_item *item) {
    env_unpost(item->env, &item->task);
    if (item->waits_in != NULL) stop_waiting(item);
}

bool run_queue_has_backlog(const struct env *env) {
    for (size_t level = 0; level < RUN_LEVELS; level++)
        if (env->core->run_queue.levels[level].waiting != NULL) return true;
    return false;
}

void run_queue_charge(struct env *env, uint64_t duration_ns) {
    env->core->run_queue.charged_ns += duration_ns;
}
