/* node.c - client connections. Every request goes through the log, as a random ID and the line.
 * A node without a quorum does not reply. */
#include <utlist.h>

#include "codec.h"
#include "mem.h"
#include "paxos.h"
#include "state.h"

struct node {
    struct env *env;
    struct paxos *paxos;
    struct state state;
    struct connection *connections;
};

struct connection {
    struct connection *next;
    struct node *node;
    struct stream *stream;
    uint64_t request_id;
    struct buf request; /* encoded; empty if none is in progress */
};

static void collect_requests(void *arg, struct buf *batch) {
    struct node *node = arg;
    for (struct connection *each = node->connections; each != NULL; each = each->next)
        if (batch->len + each->request.len <= PAXOS_BATCH_MAX)
            buf_append_slice(batch, buf_slice(&each->request));
}

static void apply_requests(void *arg, struct slice value) {
    struct node *node = arg;
    struct reader reader = reader_of(value);
    while (reader.len > 0) {
        uint64_t id = get_u64le(&reader);
        struct slice line = get_bytes(&reader);
        if (!reader_ok(&reader) || line.len > PROJECT_LINE_MAX) {
            env_fatal(node->env, "malformed request in the log");
            return;
        }
        struct buf reply = BUF_INIT;
        state_execute(&node->state, line, &reply);
        buf_append_byte(&reply, '\n');
        for (struct connection *each = node->connections; each != NULL; each = each->next) {
            if (each->request.len == 0 || each->request_id != id) continue;
            buf_clear(&each->request);
            stream_write(each->stream, buf_slice(&reply));
            stream_resume(each->stream);
        }
        buf_deinit(&reply);
    }
}

static void client_closed(void *arg, struct stream *stream, enum status reason) {
    (void)stream;
    (void)reason;
    struct connection *connection = arg;
    LL_DELETE(connection->node->connections, connection);
    buf_deinit(&connection->request);
    mem_free(connection);
}

static void client_input(void *arg, struct stream *stream) {
    struct connection *connection = arg;
    struct slice input = stream_input(stream);
    size_t len = 0;
    while (len < input.len && input.data[len] != '\n')
        len++;
    if (len > PROJECT_LINE_MAX || !stream_writable(stream)) {
        stream_close(stream);
        client_closed(connection, stream, STATUS_CLOSED);
        return;
    }
    if (len == input.len) return;
    env_random_bytes(connection->node->env, &connection->request_id,
                     sizeof(connection->request_id));
    put_u64le(&connection->request, connection->request_id);
    put_bytes(&connection->request, slice_of(input.data, len));
    stream_consume(stream, len + 1);
    stream_pause(stream);
    paxos_wake(connection->node->paxos);
}

static void client_accepted(void *arg, struct stream *stream) {
    static const struct stream_handler handler = {.on_input = client_input,
                                                  .on_close = client_closed};
    struct node *node = arg;
    struct connection *connection = MEM_NEW(struct connection);
    *connection = (struct connection){.node = node, .stream = stream};
    LL_PREPEND(node->connections, connection);
    stream_set_handler(stream, &handler, connection);
}

enum status node_start(struct env *env, const struct node_config *config, struct error *error) {
    struct node *node = MEM_NEW(struct node);
    node->env = env;
    struct paxos_owner owner = {.collect = collect_requests, .apply = apply_requests, .arg = node};
    TRY(paxos_start(env, config, owner, &node->paxos, error));
    const struct node_address *self = &config->nodes[config->id];
    struct listener *listener = NULL;
    return env_listen(env, self->host, self->client_port, client_accepted, node, &listener, error);
}
