/* node_join.c - see the header. */
#include "node_join.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "kv_ask.h"
#include "mem.h"
#include "node_registry.h"
#include "rpc_service.h"
#include "store.h"

#define ASK_INTERVAL_NS (50 * NS_PER_MS)
#define ANSWER_TIMEOUT_NS (5 * NS_PER_S)
#define COMPLAIN_INTERVAL_NS (5 * NS_PER_S)
#define CALL_BACK_LIMIT_NS (2 * NS_PER_S)
enum { CALLS_BACK_MAX = 32 };

/* ---- the newcomer --------------------------------------------------------------------------- */

struct node_join {
    struct node_join_options options;
    struct rpc_client *clients[RAFT_MAX_VOTERS];
    size_t client_count, turn;
    struct rpc_pending *call; /* one at a time */
    struct env_timer timer;   /* runs while there is none */
    struct error trouble;     /* the last */
    uint64_t complain_ns;
};

static void hang_up(struct node_join *join) {
    env_timer_stop(&join->timer);
    if (join->call) rpc_cancel(join->call);
    join->call = NULL;
    while (join->client_count > 0)
        rpc_client_free(join->clients[--join->client_count]);
}

static void ask_again_later(struct node_join *join) {
    struct env *env = join->options.rpc->env;
    if (env_now_ns(env) >= join->complain_ns) {
        log_info(env_log(env), "cluster", "waiting to join: %s", join->trouble.message);
        join->complain_ns = env_deadline_ns(env, COMPLAIN_INTERVAL_NS);
    }
    env_timer_start(env, &join->timer, env_deadline_ns(env, ASK_INTERVAL_NS));
}

static void take_place(struct node_join *join, struct slice reply) {
    const struct node_join_options *options = &join->options;
    struct env *env = options->rpc->env;
    struct node_state state;
    if (node_state_decode(reply, &state) != STATUS_OK || state.node_id == 0 ||
        state.cluster_id == 0 || state.instance_id != options->rpc->self.instance_id) {
        env_fatal(env, "cannot join: the answer is malformed");
        return;
    }
    if (options->wish != 0 && options->wish != state.node_id)
        log_warn(env_log(env), "cluster",
                 "node ID %" PRIu64 " is not available: this is node %" PRIu64, options->wish,
                 state.node_id);
    hang_up(join);
    cluster_adopt(options->cluster, &state);
}

static void on_answer(void *arg, enum status status, struct slice reply,
                      const struct error *error) {
    struct node_join *join = arg;
    join->call = NULL;
    if (status == STATUS_OK) {
        take_place(join, reply);
    } else if (status == STATUS_OUTDATED || status == STATUS_INVALID ||
               status == STATUS_TOO_LARGE) {
        env_fatal(join->options.rpc->env, "cannot join: %s", error->message);
    } else if (status == STATUS_UNSUPPORTED) {
        /* A node serves this method only once it is in a cluster. */
        (void)error_set(&join->trouble, status,
                        "the node that answered belongs to no cluster yet; to create one, start "
                        "the nodes with --found instead of --join");
        ask_again_later(join);
    } else {
        join->trouble = *error;
        ask_again_later(join);
    }
}

/* The next in turn that can be reached; NULL: there is none at the moment. */
static struct rpc_client *choose_client(struct node_join *join) {
    for (size_t i = 0; i < join->client_count; i++) {
        struct rpc_client *client = join->clients[join->turn++ % join->client_count];
        if (rpc_client_connected(client)) return client;
        if (rpc_client_last_error(client)->status != STATUS_OK)
            join->trouble = *rpc_client_last_error(client);
    }
    return NULL;
}

static void ask(void *arg) {
    struct node_join *join = arg;
    const struct rpc_context *rpc = join->options.rpc;
    struct rpc_client *client = choose_client(join);
    if (!client) {
        ask_again_later(join);
        return;
    }
    if (feature_check_peer(join->options.min_feature_level, rpc_client_peer(client)->feature_level,
                           rpc_client_address(client), &join->trouble) != STATUS_OK) {
        env_fatal(rpc->env, "cannot join: %s", join->trouble.message);
        return;
    }
    struct request request = request_init(env_deadline_ns(rpc->env, ANSWER_TIMEOUT_NS));
    struct node_row row = {.node_id = join->options.wish,
                           .instance_id = rpc->self.instance_id,
                           .gateway = join->options.gateway};
    struct buf payload = BUF_INIT;
    snprintf(row.address, sizeof(row.address), "%s", rpc->self.listen_address);
    node_row_encode(&row, &payload);
    join->call = rpc_call(client, METHOD_NODE_JOIN, buf_slice(&payload), &request, on_answer, join);
    buf_deinit(&payload);
}

struct node_join *node_join_start(const struct node_join_options *options) {
    struct env *env = options->rpc->env;
    struct node_join *join = MEM_NEW(struct node_join);
    assert(options->address_count <= RAFT_MAX_VOTERS);
    join->options = *options;
    for (size_t i = 0; i < options->address_count; i++) {
        char host[MEMBER_ADDRESS_MAX];
        uint16_t port;
        if (strcmp(options->addresses[i], options->rpc->self.listen_address) != 0 &&
            address_parse(options->addresses[i], host, &port, NULL) == STATUS_OK)
            join->clients[join->client_count++] = rpc_client_new(options->rpc, host, port, NULL);
    }
    (void)error_set(&join->trouble, STATUS_UNAVAILABLE, "no other node has answered");
    join->complain_ns = env_deadline_ns(env, NS_PER_S);
    env_timer_init(&join->timer, ask, join);
    ask_again_later(join);
    return join;
}

void node_join_free(struct node_join *join) {
    if (!join) return;
    hang_up(join);
    mem_free(join);
}

/* ---- the node that is asked ----------------------------------------------------------------- */

/* While the newcomer is called back. */
struct call_back {
    struct place place;
    struct node_row *asked;
    bool is_decided;
    const char *trouble; /* NULL: the right node has answered */
    struct task_event decided;
};

static void decide(struct call_back *call_back, const char *trouble) {
    place_leave(&call_back->place);
    call_back->is_decided = true;
    call_back->trouble = trouble;
    task_event_set(&call_back->decided);
}

/* Invariant 3. */
static void on_called_back(void *arg, struct rpc_client *client, const struct rpc_identity *peer,
                           const struct error *reason) {
    struct call_back *call_back = arg;
    (void)client, (void)reason;
    /* The first call reports the connection. Only a later one can report its loss, with no peer. */
    if (call_back->is_decided) return;
    bool is_right = peer->cluster_id == 0 && peer->instance_id == call_back->asked->instance_id;
    call_back->asked->feature_level = peer->feature_level;
    decide(call_back,
           is_right ? NULL : "another node answers; is that the right address for --advertise?");
}

/* Sets asked->feature_level. After UNAVAILABLE, the newcomer will ask again. */
static enum status call_newcomer(struct node_join_service *service, struct node_row *asked,
                                 struct error *error) {
    struct env *env = service->rpc->env;
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    TRY(address_parse(asked->address, host, &port, error));
    struct call_back call_back = {.asked = asked};
    struct rpc_client_options options = rpc_client_options_default();
    options.on_state = on_called_back;
    options.on_state_arg = &call_back;
    struct rpc_client *client = rpc_client_new(service->rpc, host, port, &options);
    struct place *oldest = places_take(&service->calling_back, &call_back.place, CALLS_BACK_MAX);
    if (oldest)
        decide(CONTAINER_OF(oldest, struct call_back, place), "too many want to join at once");
    enum status status =
        task_event_wait(&call_back.decided, env, env_deadline_ns(env, CALL_BACK_LIMIT_NS));
    if (status == STATUS_DEADLINE)
        decide(&call_back, "no node answers; is that the right address for --advertise?");
    if (status == STATUS_CANCELLED) decide(&call_back, "the node that was asked stops");
    rpc_client_free(client);
    if (call_back.trouble == NULL) return STATUS_OK;
    return error_set(error, STATUS_UNAVAILABLE, "the cluster has called back at %s, but %s",
                     asked->address, call_back.trouble);
}

/* Replaces the row by the one that the registry has stored. */
static enum status register_row(struct kv *kv, struct request request, struct node_row *row,
                                struct error *error) {
    struct buf payload = BUF_INIT, reply = BUF_INIT;
    node_row_encode(row, &payload);
    request.principal = PRINCIPAL_NODE;
    enum status status =
        kv_ask(kv, NODE_REGISTER, SLICE_EMPTY, buf_slice(&payload), request, &reply, error);
    if (status == STATUS_OK) status = node_row_decode(buf_slice(&reply), row, error);
    buf_deinit(&payload);
    buf_deinit(&reply);
    return status;
}

static void welcome(const struct node_join_service *service, const struct node_row *row,
                    struct buf *reply) {
    struct node_state state = *cluster_state(service->cluster);
    struct member self = {.node_id = service->rpc->self.node_id};
    snprintf(self.address, sizeof(self.address), "%s", service->rpc->self.listen_address);
    state.node_id = row->node_id;
    state.instance_id = row->instance_id;
    state.has_first_groups = false;
    state.gateway = row->gateway;
    state.feature_level = row->feature_level;
    if (state.contact_count < RAFT_MAX_VOTERS) state.contact_count++;
    state.contacts[state.contact_count - 1] = self;
    node_state_encode(&state, reply);
}

static enum status admit(void *arg, struct rpc_job *job, struct error *error) {
    struct node_join_service *service = arg;
    struct node_row row;
    TRY(node_row_decode(job->payload, &row, error));
    TRY(call_newcomer(service, &row, error));
    TRY(register_row(service->kv, *job->request, &row, error));
    TRY(node_row_check_standing(&row, error));
    welcome(service, &row, &job->reply);
    return STATUS_OK;
}

void node_join_service_register(struct node_join_service *service, struct rpc_server *server,
                                struct tasks *tasks) {
    static const struct rpc_procedure join = {METHOD_NODE_JOIN, "node join", admit,
                                              .suspends = true};
    rpc_serve(server, tasks, &(struct rpc_service){&join, 1, .arg = service});
}
