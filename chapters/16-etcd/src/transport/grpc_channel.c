/* grpc_channel.c - moves bytes between a grpc_client and a stream of env. */
#include "grpc_channel.h"

#include "env_security.h"
#include "mem.h"
#include "places.h"

#define DIAL_TIMEOUT_NS (5 * NS_PER_S)

struct grpc_channel {
    struct env *env;
    char *host;
    uint16_t port;
    struct places links; /* the newest takes new calls; older ones finish theirs after a GOAWAY */
};

struct link {
    struct env *env;
    struct place place;
    struct stream *socket;
    struct grpc_client *client;
    struct env_task flush;
};

static void link_free(struct link *link) {
    place_leave(&link->place);
    stream_close(link->socket);
    grpc_client_free(link->client);
    env_unpost(link->env, &link->flush);
    mem_free(link);
}

static void link_flush(void *arg) {
    struct link *link = arg;
    struct slice bytes;
    while ((bytes = grpc_client_output(link->client)).len > 0)
        stream_write(link->socket, bytes);
}

static void on_output(void *arg) {
    struct link *link = arg;
    env_post(link->env, &link->flush);
}

static void on_input(void *arg, struct stream *socket) {
    struct link *link = arg;
    struct slice input = stream_input(socket);
    if (grpc_client_receive(link->client, input))
        stream_consume(socket, input.len);
    else
        link_free(link);
}

static void on_close(void *arg, struct stream *socket, enum status reason) {
    (void)socket;
    (void)reason;
    link_free(arg);
}

static struct link *link_new(struct grpc_channel *channel) {
    static const struct stream_handler handler = {.on_input = on_input, .on_close = on_close};
    struct link *link = MEM_NEW(struct link);
    char *authority =
        mem_printf(strchr(channel->host, ':') ? "[%s]:%u" : "%s:%u", channel->host, channel->port);
    link->env = channel->env;
    link->flush = (struct env_task){.callback = link_flush, .arg = link};
    link->client = grpc_client_new(authority, on_output, link);
    link->socket =
        env_dial_node(channel->env, channel->host, channel->port, DIAL_TIMEOUT_NS, &handler, link);
    (void)places_take(&channel->links, &link->place, SIZE_MAX);
    mem_free(authority);
    return link;
}

struct grpc_channel *grpc_channel_new(struct env *env, const char *host, uint16_t port) {
    struct grpc_channel *channel = MEM_NEW(struct grpc_channel);
    *channel = (struct grpc_channel){.env = env, .host = mem_strdup(host), .port = port};
    return channel;
}

void grpc_channel_free(struct grpc_channel *channel) {
    while (channel->links.oldest != NULL)
        link_free(CONTAINER_OF(channel->links.oldest, struct link, place));
    mem_free(channel->host);
    mem_free(channel);
}

struct grpc_client_call *grpc_channel_start(struct grpc_channel *channel,
                                            const struct grpc_call_options *options) {
    struct place *newest = channel->links.newest;
    struct grpc_client_call *call = NULL;
    if (newest != NULL)
        call = grpc_client_start(CONTAINER_OF(newest, struct link, place)->client, options);
    return call != NULL ? call : grpc_client_start(link_new(channel)->client, options);
}

struct grpc_client_call *grpc_channel_unary(struct grpc_channel *channel,
                                            const struct grpc_call_options *options,
                                            const ProtobufCMessage *request) {
    struct grpc_client_call *call = grpc_channel_start(channel, options);
    grpc_client_send_message(call, request);
    grpc_client_half_close(call);
    return call;
}
