/* gossip.c - the gossip core on a real clock and real connections.
 *
 * Every letter is a call, and the core's answer to it, if it has one, is the reply. So an answer
 * needs no connection of its own, which matters just when a node has restarted or moved. */
#include "gossip.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mem.h"
#include "places.h"
#include "redirect.h"
#include "swim_wire.h"

/* At either bound the oldest goes: the protocol expects letters to be lost. */
enum { CALLS_MAX = 256, OWN_CONNECTIONS_MAX = 32, CALL_TIMEOUT_PERIODS = 5 };

struct own_connection {
    struct place place;
    struct rpc_client *client;
    char address[NODE_ADDRESS_MAX];
    uint64_t used_ns;
};

struct gossip_call {
    struct place place;
    struct gossip *gossip;
    struct rpc_client *client;
    struct rpc_pending *pending;
};

struct gossip {
    struct gossip_options options;
    struct env *env;
    struct swim *swim;
    struct env_timer timer;
    struct places calls, own_connections;

    struct gossip_listener *listeners;
    struct swim_change *untold; /* of this turn of the loop */
    size_t untold_count, untold_capacity;
    struct env_task tell;
};

static void step(struct gossip *gossip, struct swim_event event, struct buf *answer);

/* ---- connections ---------------------------------------------------------------------------- */

static void hang_up(struct place *place) {
    struct own_connection *own = CONTAINER_OF(place, struct own_connection, place);
    place_leave(place);
    rpc_client_free(own->client);
    mem_free(own);
}

static struct own_connection *dial(struct gossip *gossip, const char *address) {
    char host[RPC_ADDRESS_MAX];
    uint16_t port;
    bool is_address = address_split(address, host, &port);
    assert(is_address);
    struct rpc_client_options options = rpc_client_options_default();
    options.wait_for_ready = true;
    struct own_connection *own = MEM_NEW(struct own_connection);
    own->client = rpc_client_new(gossip->options.rpc, host, port, &options);
    snprintf(own->address, sizeof(own->address), "%s", address);
    return own;
}

static struct rpc_client *own_connection_to(struct gossip *gossip, const char *address) {
    struct own_connection *own = NULL;
    for (struct place *place = gossip->own_connections.newest; place && !own;
         place = place->older) {
        struct own_connection *other = CONTAINER_OF(place, struct own_connection, place);
        if (strcmp(other->address, address) == 0) own = other;
    }
    if (!own) own = dial(gossip, address);
    own->used_ns = env_now_ns(gossip->env);
    struct place *oldest = places_take(&gossip->own_connections, &own->place, OWN_CONNECTIONS_MAX);
    if (oldest) hang_up(oldest);
    return own->client;
}

/* A contact that has done its duty, an address that a node has left. */
static void hang_up_unused(struct gossip *gossip) {
    uint64_t limit_ns = 2 * CALL_TIMEOUT_PERIODS * gossip->options.period_ns;
    for (struct place *place; (place = gossip->own_connections.oldest); hang_up(place)) {
        const struct own_connection *own = CONTAINER_OF(place, struct own_connection, place);
        if (env_now_ns(gossip->env) - own->used_ns < limit_ns) return;
    }
}

static struct rpc_client *connection_for(struct gossip *gossip, const struct swim_letter *letter) {
    const struct gossip_options *options = &gossip->options;
    if (options->connection && letter->message.to != 0) {
        struct rpc_client *lent = options->connection(options->arg, letter->message.to);
        if (lent && strcmp(rpc_client_address(lent), letter->address) == 0) return lent;
    }
    return own_connection_to(gossip, letter->address);
}

/* ---- messages ------------------------------------------------------------------------------- */

/* Invariant 1. A founder may have had no cluster id yet when we dialled it. If it answers, it has
 * found ours to be its own. */
static bool is_of_our_cluster(const struct gossip *gossip, const struct rpc_identity *peer,
                              bool has_answered) {
    if (!peer || peer->node_id == 0) return false;
    return peer->cluster_id == gossip->options.rpc->self.cluster_id ||
           (has_answered && peer->cluster_id == 0);
}

/* `answer` is NULL if `bytes` are an answer themselves. */
static enum status receive(struct gossip *gossip, const struct rpc_identity *peer,
                           struct slice bytes, struct buf *answer, struct error *error) {
    if (!is_of_our_cluster(gossip, peer, !answer))
        return error_set(error, STATUS_INVALID,
                         "only nodes of this cluster take part in its gossip");
    struct arena arena;
    struct swim_message message;
    arena_init(&arena, 0);
    enum status status = swim_message_unpack(bytes, &arena, &message, error);
    if (status == STATUS_OK && message.news[0].record.id != peer->node_id)
        status = error_set(error, STATUS_INVALID, "gossip in the name of another node");
    if (status == STATUS_OK)
        step(gossip, (struct swim_event){.type = SWIM_RECEIVE, .message = &message}, answer);
    arena_deinit(&arena);
    return status;
}

static void on_call(void *arg, struct rpc_call *call, struct slice payload) {
    struct buf answer = BUF_INIT;
    struct error error;
    if (receive(arg, rpc_call_peer(call), payload, &answer, &error) == STATUS_OK)
        rpc_reply(call, buf_slice(&answer));
    else
        rpc_reply_error(call, &error);
    buf_deinit(&answer);
}

/* A call that failed is a letter that was lost: the core notices the silence. */
static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error) {
    struct gossip_call *call = arg;
    struct gossip *gossip = call->gossip;
    struct rpc_client *client = call->client;
    struct error refusal;
    (void)error;
    place_leave(&call->place);
    mem_free(call);
    if (status != STATUS_OK || reply.len == 0) return;
    if (receive(gossip, rpc_client_peer(client), reply, NULL, &refusal) != STATUS_OK)
        log_debug(env_log(gossip->env), "gossip", "an answer is ignored: %s", refusal.message);
}

static void abandon(struct place *place) {
    struct gossip_call *call = CONTAINER_OF(place, struct gossip_call, place);
    place_leave(place);
    rpc_cancel(call->pending);
    mem_free(call);
}

static void send_letter(struct gossip *gossip, const struct swim_letter *letter) {
    struct buf bytes = BUF_INIT;
    swim_message_pack(&letter->message, &bytes);
    struct request request = request_init(
        env_deadline_ns(gossip->env, CALL_TIMEOUT_PERIODS * gossip->options.period_ns));
    struct gossip_call *call = MEM_NEW(struct gossip_call);
    call->gossip = gossip;
    call->client = connection_for(gossip, letter);
    call->pending =
        rpc_call(call->client, METHOD_GOSSIP, buf_slice(&bytes), &request, on_reply, call);
    struct place *oldest = places_take(&gossip->calls, &call->place, CALLS_MAX);
    if (oldest) abandon(oldest);
    buf_deinit(&bytes);
}

/* ---- steps ---------------------------------------------------------------------------------- */

/* Invariant 2. A listener may cause further changes, which move the array. */
static void tell_listeners(void *arg) {
    struct gossip *gossip = arg;
    for (size_t i = 0; i < gossip->untold_count; i++) {
        struct swim_change told = gossip->untold[i];
        log_info(env_log(gossip->env), "gossip", "node %" PRIu64 " %s address=%s",
                 told.node.record.id, node_change_text(told.change), told.node.record.address);
        for (struct gossip_listener *listener = gossip->listeners; listener;
             listener = listener->next)
            listener->on_change(listener->arg, &told.node, told.change);
    }
    gossip->untold_count = 0;
}

/* `answer` may be NULL: there is no way back. */
static void step(struct gossip *gossip, struct swim_event event, struct buf *answer) {
    struct swim_update update = {0};
    event.now_ns = env_now_ns(gossip->env);
    event.wall_ns = env_wall_ns(gossip->env);
    swim_step(gossip->swim, &event, &update);
    env_timer_start(gossip->env, &gossip->timer, swim_deadline_ns(gossip->swim));

    for (size_t i = 0; i < update.change_count; i++) {
        MEM_GROW(gossip->untold, gossip->untold_count, gossip->untold_capacity);
        gossip->untold[gossip->untold_count++] = update.changes[i];
        env_post(gossip->env, &gossip->tell);
    }
    for (size_t i = 0; i < update.letter_count; i++) {
        const struct swim_letter *letter = &update.letters[i];
        if (!letter->is_answer)
            send_letter(gossip, letter);
        else if (answer)
            swim_message_pack(&letter->message, answer);
    }
    swim_update_clear(&update);
}

static void on_timer(void *arg) {
    step(arg, (struct swim_event){.type = SWIM_TICK}, NULL);
    hang_up_unused(arg);
}

/* ---- the owner ------------------------------------------------------------------------------ */

struct gossip *gossip_new(const struct gossip_options *options) {
    assert(options->self.id == options->rpc->self.node_id);
    struct gossip *gossip = MEM_NEW(struct gossip);
    struct env *env = gossip->env = options->rpc->env;
    gossip->options = *options;
    if (options->period_ns == 0) gossip->options.period_ns = NS_PER_S;

    struct error error;
    if (node_record_check(&options->self, &error) != STATUS_OK)
        log_error(env_log(env), "gossip", "no node will accept our record: %s", error.message);
    struct prng prng;
    env_random(env, "gossip", &prng);
    struct swim_options core = {.self = options->self,
                                .now_ns = env_now_ns(env),
                                .period_ns = gossip->options.period_ns,
                                .seed = prng_u64(&prng),
                                .listener = options->trace,
                                .listener_arg = options->arg};
    if (core.self.started_wall_ns == 0) core.self.started_wall_ns = env_wall_ns(env);
    gossip->swim = swim_new(&core);

    gossip->tell = (struct env_task){.callback = tell_listeners, .arg = gossip};
    env_timer_init(&gossip->timer, on_timer, gossip);
    env_timer_start(env, &gossip->timer, swim_deadline_ns(gossip->swim));
    struct rpc_method method = {
        .id = METHOD_GOSSIP, .name = "gossip", .on_call = on_call, .arg = gossip};
    rpc_server_register(options->server, &method);
    return gossip;
}

void gossip_free(struct gossip *gossip) {
    if (!gossip) return;
    while (gossip->calls.oldest)
        abandon(gossip->calls.oldest);
    while (gossip->own_connections.oldest)
        hang_up(gossip->own_connections.oldest);
    env_timer_stop(&gossip->timer);
    env_unpost(gossip->env, &gossip->tell);
    swim_free(gossip->swim);
    mem_free(gossip->untold);
    mem_free(gossip);
}

const struct node_directory *gossip_directory(const struct gossip *gossip) {
    return swim_directory(gossip->swim);
}

const struct node_entry *gossip_self(const struct gossip *gossip) {
    return swim_self(gossip->swim);
}

void gossip_update(struct gossip *gossip, const struct node_record *self) {
    struct node_record record = *self;
    if (record.started_wall_ns == 0)
        record.started_wall_ns = gossip_self(gossip)->record.started_wall_ns;
    step(gossip, (struct swim_event){.type = SWIM_UPDATE, .record = &record}, NULL);
}

/* A record that has nothing but these two. */
static enum status bare_record(uint64_t node_id, const char *address, struct node_record *out,
                               struct error *error) {
    *out = (struct node_record){.id = node_id};
    if (strlen(address) >= sizeof(out->address))
        return error_set(error, STATUS_INVALID, "the address \"%.40s...\" is too long", address);
    memcpy(out->address, address, strlen(address));
    return node_record_check(out, error);
}

enum status gossip_add_contact(struct gossip *gossip, const char *address, struct error *error) {
    struct node_record record;
    TRY(bare_record(gossip->options.self.id, address, &record, error));
    if (swim_add_contact(gossip->swim, address)) return STATUS_OK;
    return error_set(error, STATUS_TOO_LARGE, "more than %d addresses to join", SWIM_CONTACTS_MAX);
}

void gossip_seed(struct gossip *gossip, uint64_t node_id, const char *address) {
    struct node_record record;
    if (bare_record(node_id, address, &record, NULL) == STATUS_OK)
        step(gossip, (struct swim_event){.type = SWIM_SEED, .record = &record}, NULL);
}

void gossip_forget(struct gossip *gossip, uint64_t node_id) {
    struct node_record record = {.id = node_id};
    step(gossip, (struct swim_event){.type = SWIM_FORGET, .record = &record}, NULL);
}

void gossip_listen(struct gossip *gossip, struct gossip_listener *listener) {
    listener->next = gossip->listeners;
    gossip->listeners = listener;
}

void gossip_unlisten(struct gossip *gossip, struct gossip_listener *listener) {
    struct gossip_listener **link = &gossip->listeners;
    while (*link && *link != listener)
        link = &(*link)->next;
    if (*link) *link = listener->next;
}
