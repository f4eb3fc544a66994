/* old_peers.c - see the header. It dials as a client, to which a node of any release tells its
 * cluster and its feature level in the handshake. */
#include "old_peers.h"

#include "cairn_node_internal.h"
#include "certificate.h"
#include "tls_stream.h"

enum { ADDRESSES_MAX = 4 * RAFT_MAX_VOTERS }; /* members, contacts, --found and --join */

struct survey {
    const struct cairn_node *node;
    struct rpc_context rpc;
    struct rpc_client *clients[ADDRESSES_MAX];
    size_t count;
    struct env_timer poll;
};

#define POLL_NS (5 * NS_PER_MS)

static void dial(struct survey *survey, const char *address) {
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    if (address_parse(address, host, &port, NULL) == STATUS_OK)
        survey->clients[survey->count++] = rpc_client_new(&survey->rpc, host, port, NULL);
}

static void dial_all(struct survey *survey) {
    const struct cairn_node_options *flags = &survey->node->options;
    const struct node_state *state = log_store_node(survey->node->log);
    for (size_t i = 0; i < state->member_count; i++)
        if (state->members[i].node_id != state->node_id) dial(survey, state->members[i].address);
    for (size_t i = 0; i < state->contact_count; i++)
        dial(survey, state->contacts[i].address);
    for (size_t i = 0; i < flags->founder_count; i++)
        dial(survey, flags->founders[i]);
    for (size_t i = 0; i < flags->join_count; i++)
        dial(survey, flags->join[i]);
}

/* A client's own timeouts bound the wait. */
static void stop_when_all_are_known(void *arg) {
    struct survey *survey = arg;
    struct env *env = survey->node->env;
    for (size_t i = 0; i < survey->count; i++) {
        const struct rpc_client *client = survey->clients[i];
        if (!rpc_client_connected(client) && rpc_client_last_error(client)->status == STATUS_OK) {
            env_timer_start(env, &survey->poll, env_deadline_ns(env, POLL_NS));
            return;
        }
    }
    env_stop(env);
}

static enum status check_answers(const struct survey *survey, struct error *error) {
    uint64_t cluster_id = log_store_node(survey->node->log)->cluster_id;
    for (size_t i = 0; i < survey->count; i++) {
        const struct rpc_identity *peer = rpc_client_peer(survey->clients[i]);
        if (peer != NULL && peer->cluster_id == cluster_id)
            TRY(feature_check_peer(survey->node->options.min_feature_level, peer->feature_level,
                                   rpc_client_address(survey->clients[i]), error));
    }
    return STATUS_OK;
}

static enum status ask_peers(const struct cairn_node *node, struct error *error) {
    struct survey survey = {.node = node};
    rpc_context_init(&survey.rpc, node->env, node->metrics);
    dial_all(&survey);
    env_timer_init(&survey.poll, stop_when_all_are_known, &survey);
    env_timer_start(node->env, &survey.poll, env_now_ns(node->env));
    env_run(node->env);
    enum status status = check_answers(&survey, error);
    for (size_t i = 0; i < survey.count; i++)
        rpc_client_free(survey.clients[i]);
    return status;
}

enum status old_peers_check(const struct cairn_node *node, struct error *error) {
    if (node->options.certs_dir == NULL) return ask_peers(node, error);
    struct certificate_paths paths;
    struct tls_files files =
        certificate_files(node->options.certs_dir, CERTIFICATE_NODE, NULL, &paths);
    struct tls_context *context;
    struct tls_endpoint endpoint;
    TRY(tls_context_load(&files, &context, error));
    tls_endpoint_init(&endpoint, context);
    env_set_dialer(node->env, &endpoint.dialer);
    enum status status = ask_peers(node, error);
    env_set_dialer(node->env, NULL);
    tls_context_free(context);
    return status;
}
