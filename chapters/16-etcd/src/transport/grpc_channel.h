/* grpc_channel.h - a gRPC client on env: connects on demand, and again after a connection is lost.
 * It never repeats a call. Loop only. */
#ifndef CAIRN_GRPC_CHANNEL_H
#define CAIRN_GRPC_CHANNEL_H

#include "env.h"
#include "grpc_client.h"

struct grpc_channel;

struct grpc_channel *grpc_channel_new(struct env *env, const char *host, uint16_t port);
/* Ends the remaining calls with GRPC_UNAVAILABLE; their callbacks must not start new ones. Must not
 * be called from a call's callback. */
void grpc_channel_free(struct grpc_channel *channel);

/* Never NULL: a failure to connect is reported by on_end. Continue with grpc_client_send. */
struct grpc_client_call *grpc_channel_start(struct grpc_channel *channel,
                                            const struct grpc_call_options *options);
/* Starts a call, sends its only request and half-closes it. */
struct grpc_client_call *grpc_channel_unary(struct grpc_channel *channel,
                                            const struct grpc_call_options *options,
                                            const ProtobufCMessage *request);

#endif
