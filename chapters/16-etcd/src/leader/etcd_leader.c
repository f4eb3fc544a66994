/* etcd_leader.c - admits requests to the queue, parks polls, and follows changes of leadership. */
#include <utlist.h>

#include "etcd_leader_internal.h"
#include "mem.h"

/* A poll is answered after this long even without events, which tells the gateway that there is a
 * leader. */
#define POLL_TIMEOUT_NS NS_PER_S
/* Time for gateways to fetch the last events before a compaction deletes them. */
#define PURGE_DELAY_NS NS_PER_S

enum { PENDING_MAX_BYTES = 256 * 1024 * 1024, PENDING_OVERHEAD_BYTES = 4096 };

static struct etcd_leader *leader_of(struct store_extension *extension) {
    return CONTAINER_OF(extension, struct etcd_leader, extension);
}

struct etcd_pending *etcd_pending_new(void) {
    struct etcd_pending *pending = MEM_NEW(struct etcd_pending);
    arena_init(&pending->arena, 0);
    pending->caller = request_init(REQUEST_NO_DEADLINE);
    return pending;
}

static void answer(struct etcd_leader *leader, struct etcd_pending *pending,
                   const struct error *error) {
    static const struct error no_error = {.status = STATUS_OK};
    struct store_result result = {
        .reply = buf_slice(&pending->reply), .error = &no_error, .reply_memory = &pending->reply};
    if (error != NULL) result = (struct store_result){.status = error->status, .error = error};
    leader->pending_bytes -= pending->size_bytes;
    if (pending->callback != NULL) pending->callback(pending->arg, &result);
    arena_deinit(&pending->arena);
    buf_deinit(&pending->reply);
    mem_free(pending);
}

void etcd_pending_finish(struct etcd_leader *leader, struct etcd_pending **list,
                         struct etcd_pending *pending, const struct error *error) {
    DL_DELETE(*list, pending);
    answer(leader, pending, error);
}

static void finish_all(struct etcd_leader *leader, struct etcd_pending **list,
                       const struct error *error) {
    while (*list != NULL)
        etcd_pending_finish(leader, list, *list, error);
}

/* ---- polls ---------------------------------------------------------------------------------- */

/* Hands the poll over to the read command. */
static void serve_poll(struct etcd_leader *leader, struct etcd_pending *poll) {
    struct request request = request_init(poll->caller.deadline_ns);
    struct buf payload = BUF_INIT;
    put_u8(&payload, ETCD_OP_EVENTS);
    rpc_pack(&payload, poll->request.message);
    store_execute(leader->store, ETCD_COMMAND_READ, buf_slice(&payload), &request, poll->callback,
                  poll->arg);
    buf_deinit(&payload);
    poll->callback = NULL;
    answer(leader, poll, NULL);
}

static void serve_polls(void *arg) {
    struct etcd_leader *leader = arg;
    struct etcd_pending *polls = leader->polls, *poll, *next;
    leader->polls = NULL;
    env_timer_stop(&leader->poll_timer);
    DL_FOREACH_SAFE(polls, poll, next) { serve_poll(leader, poll); }
}

static void add_poll(struct etcd_leader *leader, struct etcd_pending *poll) {
    const Cairn__EtcdEventsRequest *request = poll->request.message;
    struct env *env = leader->options.env;
    if (request->start_revision <= leader->state.revision) {
        serve_poll(leader, poll);
        return;
    }
    if (leader->polls == NULL)
        env_timer_start(env, &leader->poll_timer, env_deadline_ns(env, POLL_TIMEOUT_NS));
    DL_APPEND(leader->polls, poll);
}

/* ---- admission ------------------------------------------------------------------------------ */

static const struct error *refusal(const struct etcd_leader *leader) {
    static const struct error wrong_range = {STATUS_WRONG_RANGE, false,
                                             "the range does not hold the etcd span", CAUSE_NONE};
    static const struct error busy = {STATUS_BUSY, true, "too many etcd requests are queued",
                                      CAUSE_NONE};
    if (!leader->active) return &wrong_range;
    return leader->pending_bytes > PENDING_MAX_BYTES ? &busy : leader->damage;
}

static void answer_failure(struct etcd_leader *leader, struct etcd_pending *pending,
                           enum etcd_error failure) {
    etcd_reply_begin(&pending->reply, failure, 0, 0);
    answer(leader, pending, NULL);
}

static void admit(struct etcd_leader *leader, struct etcd_pending *pending) {
    if (leader->lessor.next_to_load != 0) {
        DL_APPEND(leader->held, pending);
        return;
    }
    enum etcd_error failure = etcd_lessor_admit(&leader->lessor, &pending->request);
    if (failure != ETCD_OK) {
        answer_failure(leader, pending, failure);
        return;
    }
    DL_APPEND(leader->queue, pending);
    env_post(leader->options.env, &leader->batch_task);
}

static void enqueue(struct store_extension *extension, struct slice payload,
                    const struct request *request, store_callback callback, void *arg) {
    struct etcd_leader *leader = leader_of(extension);
    struct etcd_pending *pending = etcd_pending_new();
    pending->caller = *request;
    pending->callback = callback;
    pending->arg = arg;
    if (refusal(leader) != NULL) {
        answer(leader, pending, refusal(leader));
        return;
    }
    enum etcd_error failure = etcd_request_parse(payload, &pending->arena, &pending->request);
    pending->size_bytes = pending->arena.used_bytes + PENDING_OVERHEAD_BYTES;
    leader->pending_bytes += pending->size_bytes;
    if (failure != ETCD_OK)
        answer_failure(leader, pending, failure);
    else if (pending->request.op == ETCD_OP_EVENTS)
        add_poll(leader, pending);
    else
        admit(leader, pending);
}

/* ---- the state ------------------------------------------------------------------------------ */

static void start_purge(void *arg) {
    struct etcd_leader *leader = arg;
    leader->purge_due = true;
    env_post(leader->options.env, &leader->batch_task);
}

void etcd_leader_schedule_purge(struct etcd_leader *leader) {
    struct env *env = leader->options.env;
    if (leader->state.purged < leader->state.compacted && !env_timer_started(&leader->purge_timer))
        env_timer_start(env, &leader->purge_timer, env_deadline_ns(env, PURGE_DELAY_NS));
}

/* Damage stops etcd writes at this leader, but not the SQL tables that share its node. Runs
 * once for each portion of the leases. */
static void load_state(struct etcd_leader *leader) {
    struct store_reader reader = {.engine = store_engine(leader->store)};
    struct etcd_view view;
    struct error error;
    enum status status = etcd_view_open(&view, &reader, &error);
    leader->state = view.stored;
    if (status == STATUS_OK && view.stored.size_bytes > 0 && !view.stored.restoring)
        status = etcd_lessor_load(&leader->lessor, &view);
    etcd_view_close(&view);
    struct env *env = leader->options.env;
    if (status == STATUS_OK) {
        if (leader->lessor.next_to_load != 0)
            env_timer_start(env, &leader->load_timer, env_deadline_ns(env, NS_PER_MS));
        return;
    }
    log_error(env_log(env), "etcd", "cannot load the key space reason=\"%s\"", error.message);
    leader->lessor.next_to_load = 0;
    leader->damage = mem_dup(&error, sizeof error);
    finish_all(leader, &leader->held, leader->damage);
}

static void continue_loading(void *arg) {
    struct etcd_leader *leader = arg;
    load_state(leader);
    if (leader->lessor.next_to_load != 0) return;
    env_post(leader->options.env, &leader->batch_task);
    while (leader->held != NULL) {
        struct etcd_pending *pending = leader->held;
        DL_DELETE(leader->held, pending);
        admit(leader, pending);
    }
}

void etcd_leader_advance(struct etcd_leader *leader, const struct etcd_state *state) {
    struct etcd_state before = leader->state;
    leader->state = *state;
    if (state->restored_pages != before.restored_pages && !state->restoring) {
        etcd_lessor_clear(&leader->lessor);
        load_state(leader);
    }
    if (state->alarm && !before.alarm)
        log_warn(env_log(leader->options.env), "etcd",
                 "NOSPACE alarm raised: puts are refused until it is disarmed");
    if (state->revision != before.revision) serve_polls(leader);
    if (state->purged >= state->compacted || state->restoring) {
        leader->purge_due = false;
        env_timer_stop(&leader->purge_timer);
        finish_all(leader, &leader->purgers, NULL);
    } else if (leader->purgers != NULL) {
        leader->purge_due = true;
    }
}

/* The store answers the batch in flight. The next leader continues the purge. */
static void deactivate(struct etcd_leader *leader) {
    static const struct error moved = {STATUS_NOT_LEADER, true, "the etcd span has another leader",
                                       CAUSE_NONE};
    env_timer_stop(&leader->poll_timer);
    env_timer_stop(&leader->purge_timer);
    env_timer_stop(&leader->load_timer);
    env_unpost(leader->options.env, &leader->batch_task);
    etcd_lessor_clear(&leader->lessor);
    mem_free(leader->damage);
    leader->damage = NULL;
    leader->purge_due = false;
    finish_all(leader, &leader->held, &moved);
    finish_all(leader, &leader->queue, &moved);
    finish_all(leader, &leader->polls, &moved);
    while (leader->purgers != NULL) {
        bool committed = leader->purgers->request.op == ETCD_OP_COMPACT;
        etcd_pending_finish(leader, &leader->purgers, leader->purgers, committed ? NULL : &moved);
    }
}

static void on_store_change(struct store_extension *extension, bool leads) {
    struct etcd_leader *leader = leader_of(extension);
    bool active = leads && etcd_span_is_in(leader->store);
    if (active == leader->active) return;
    leader->active = active;
    if (active) {
        load_state(leader);
        etcd_leader_schedule_purge(leader);
    } else {
        deactivate(leader);
    }
}

static void free_leader(struct store_extension *extension) {
    etcd_read_deinit(leader_of(extension));
    mem_free(leader_of(extension));
}

void etcd_leader_install(struct store *store, const struct etcd_leader_options *options) {
    struct etcd_leader *leader = MEM_NEW(struct etcd_leader);
    leader->extension = (struct store_extension){.reserved = ETCD_SPAN,
                                                 .command_id = ETCD_COMMAND_ENQUEUE,
                                                 .enqueue = enqueue,
                                                 .on_change = on_store_change,
                                                 .free = free_leader};
    leader->options = *options;
    if (options->quota_bytes == 0) leader->options.quota_bytes = ETCD_DEFAULT_QUOTA_BYTES;
    leader->store = store;
    leader->lessor = (struct etcd_lessor){.env = options->env, .on_due = &leader->batch_task};
    env_timer_init(&leader->poll_timer, serve_polls, leader);
    env_timer_init(&leader->purge_timer, start_purge, leader);
    env_timer_init(&leader->load_timer, continue_loading, leader);
    etcd_batch_init(leader);
    etcd_read_init(leader);
    store_extend(store, &leader->extension);
}
