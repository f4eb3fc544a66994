/* cli_ask.c - see the header. */
#include "cli_ask.h"

static void on_answer(void *arg, enum status status, struct slice reply,
                      const struct error *error) {
    struct cli_ask *ask = arg;
    ask->answered = true;
    ask->status = status;
    if (status == STATUS_OK) {
        buf_append_slice(&ask->reply, reply);
    } else {
        ask->error = *error;
    }
    env_stop(ask->env);
}

void cli_tell_node(struct rpc_context *rpc, const char *host, uint16_t port, uint32_t method,
                   struct slice payload, uint64_t timeout_ns, struct cli_ask *ask) {
    struct rpc_client_options options = rpc_client_options_default();
    struct request request = request_init(env_now_ns(rpc->env) + timeout_ns);
    rpc->self.admin_tool = true;
    *ask = (struct cli_ask){.env = rpc->env, .client = rpc_client_new(rpc, host, port, &options)};
    rpc_call(ask->client, method, payload, &request, on_answer, ask);
}

void cli_ask_node(struct rpc_context *rpc, const char *host, uint16_t port, uint32_t method,
                  struct cli_ask *ask) {
    cli_tell_node(rpc, host, port, method, SLICE_EMPTY, CLI_ANSWER_TIMEOUT_NS, ask);
}

enum status cli_ask_await(struct cli_ask *ask, struct error *error) {
    while (!ask->answered)
        env_run(ask->env);
    const struct error *refusal = rpc_client_last_error(ask->client);
    if (ask->status == STATUS_UNAVAILABLE &&
        (refusal->status == STATUS_UNSUPPORTED || refusal->status == STATUS_BUSY))
        return error_set(error, STATUS_UNAVAILABLE, "%s", refusal->message);
    if (ask->status == STATUS_DEADLINE || ask->status == STATUS_UNAVAILABLE)
        return error_set(error, STATUS_UNAVAILABLE, "no node answers at %s",
                         rpc_client_address(ask->client));
    if (ask->status != STATUS_OK) *error = ask->error;
    return ask->status;
}

void cli_asks_deinit(struct cli_ask *asks, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (asks[i].client != NULL) rpc_client_free(asks[i].client);
        buf_deinit(&asks[i].reply);
    }
}

static void on_probe_open(void *arg, struct stream *stream) {
    struct cli_ask *probe = arg;
    probe->answered = true;
    stream_close(stream);
    env_stop(probe->env);
}

static void on_probe_close(void *arg, struct stream *stream, enum status reason) {
    struct cli_ask *probe = arg;
    (void)stream, (void)reason;
    probe->answered = true;
    probe->status = STATUS_UNAVAILABLE;
    env_stop(probe->env);
}

bool cli_port_accepts(struct env *env, const char *host, uint16_t port) {
    static const struct stream_handler handler = {.on_open = on_probe_open,
                                                  .on_close = on_probe_close};
    struct cli_ask probe = {.env = env};
    (void)env_dial(env, host, port, CLI_ANSWER_TIMEOUT_NS, &handler, &probe);
    while (!probe.answered)
        env_run(env);
    return probe.status == STATUS_OK;
}
