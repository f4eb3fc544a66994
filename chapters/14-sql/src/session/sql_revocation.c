/* sql_revocation.c - see sql_revocation.h. */
#include "sql_revocation.h"

#include "codec.h"
#include "feature_level.h"
#include "mem.h"
#include "peers.h"
#include "rpc_client.h"
#include "rpc_service.h"
#include "sql_catalog_shadow.h"
#include "sql_globals.h"
#include "sql_login.h"
#include "txn_fence_lease.h"

/* Another node's clock may run slower than ours. */
#define CLOCK_MARGIN_NS (20 * NS_PER_MS)

static uint64_t hash_node(uint64_t node_id) {
    uint8_t bytes[sizeof node_id];
    store_u64be(bytes, node_id);
    return checksum64(slice_of(bytes, sizeof bytes), 0);
}

/* The same on all nodes that know the same nodes. */
static uint64_t hash_nodes(const struct sql_server *server) {
    uint64_t hash = hash_node(server->options.node_id);
    for (size_t i = 0; i < peers_count(server->registry.peers); i++)
        hash ^= hash_node(peers_at(server->registry.peers, i));
    return hash;
}

static enum status serve_expire(void *arg, struct rpc_job *job, struct error *error) {
    struct sql_server *server = arg;
    sql_globals_note_revocation(server);
    txn_manager_end_leases(server->options.txns);
    if (job->payload.len == sizeof(uint64_t) && load_u64be(job->payload.data) == hash_nodes(server))
        return STATUS_OK;
    return error_set(error, STATUS_OUTDATED, "the lists of nodes differ");
}

void sql_revocation_serve(struct sql_server *server, struct rpc_server *rpc) {
    static const struct rpc_procedure table[] = {
        {METHOD_RIGHTS_EXPIRE, "rights expire", .run = serve_expire}};
    struct rpc_service service = {table, ARRAY_LEN(table), .arg = server};
    rpc_serve(rpc, server->options.tasks, &service);
}

struct expire_call {
    struct co *co;
    struct rpc_pending *pending; /* NULL: it has ended */
    bool confirmed;
};

static void on_expired(void *arg, enum status status, struct slice reply,
                       const struct error *error) {
    struct expire_call *call = arg;
    (void)reply;
    (void)error;
    call->pending = NULL;
    call->confirmed = status == STATUS_OK;
    co_wake(call->co);
}

/* Calls all peers in parallel. Returns whether all have confirmed before the deadline. */
static bool expire_peers(struct sql_server *server, uint64_t deadline_ns) {
    struct peers *peers = server->registry.peers;
    struct request request = request_init(deadline_ns);
    size_t count = peers_count(peers);
    struct expire_call *calls = mem_zalloc(count * sizeof *calls);
    uint8_t hash[sizeof(uint64_t)];
    store_u64be(hash, hash_nodes(server));
    for (size_t i = 0; i < count; i++) {
        struct rpc_client *client = peers_client(peers, peers_at(peers, i));
        calls[i].co = co_self();
        if (client)
            calls[i].pending = rpc_call(client, METHOD_RIGHTS_EXPIRE, slice_of(hash, sizeof hash),
                                        &request, on_expired, &calls[i]);
    }
    enum status status = STATUS_OK;
    bool all_confirmed = true;
    for (size_t i = 0; i < count; i++) {
        while (calls[i].pending && status == STATUS_OK)
            status = co_await();
        if (calls[i].pending) rpc_cancel(calls[i].pending);
        all_confirmed &= calls[i].confirmed;
    }
    mem_free(calls);
    return all_confirmed;
}

/* `max_age_ns`: of what another node may have cached. */
static void announce(struct sql_server *server, uint64_t max_age_ns) {
    struct env *env = server->options.env;
    uint64_t expiry_ns = env_deadline_ns(env, max_age_ns + CLOCK_MARGIN_NS);
    bool may_call = feature_enabled(server->options.features, FEATURE_LEVEL_9);
    if (may_call && expire_peers(server, expiry_ns)) return;
    for (uint64_t now_ns; (now_ns = env_now_ns(env)) < expiry_ns;)
        if (co_sleep(env, expiry_ns - now_ns) != STATUS_OK) return;
}

bool sql_revocation_is_due(const struct sql_context *context) {
    return context->identity.changed_globals && context->identity.may_revoke;
}

bool sql_revocation_ends_leases(const struct sql_context *context) {
    return context->catalog.has_spared || context->catalog.fenced.count > 0;
}

void sql_revocation_after_commit(struct sql_server *server, bool revokes, bool ends_leases,
                                 const struct sql_new_name *new_names) {
    if (revokes) sql_globals_note_revocation(server);
    if (ends_leases) txn_manager_end_leases(server->options.txns);
    if (!server->registry.peers || peers_count(server->registry.peers) == 0) return;
    uint64_t login_ns = server->options.authenticates ? SQL_LOGIN_MAX_AGE_NS : 0;
    if (revokes || sql_new_names_may_shadow(server, new_names))
        announce(server, SQL_GLOBALS_MAX_AGE_NS + login_ns);
    /* Not level 10, because another node may have heard of that level before this one. */
    else if (ends_leases && feature_enabled(server->options.features, FEATURE_LEVEL_9))
        announce(server, TXN_FENCE_LEASE_NS);
}
