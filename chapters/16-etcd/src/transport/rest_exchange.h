/* rest_exchange.h - one HTTP request, the service calls that it makes, and its response.
 *
 * A route either responds at once, or starts a call and continues in the call's `on_response`.
 * Errors of the service are turned into responses here, unless the route has set `on_error`.
 * Internal to the REST service. */
#ifndef CAIRN_REST_EXCHANGE_H
#define CAIRN_REST_EXCHANGE_H

#include <jansson.h>

#include "grpc_call.h"
#include "http_server.h"
#include "rest_request.h"

enum exchange_state {
    EXCHANGE_ROUTING,    /* ended by rest_call, or by a response */
    EXCHANGE_DELIVERING, /* the call has requests left to deliver */
    EXCHANGE_WAITING,    /* for the service to finish the call */
    EXCHANGE_RETURNED,   /* a unary call has ended; the route continues in the next step */
    EXCHANGE_CONVERTING, /* a worker prints its large response as JSON */
};

struct rest_exchange {
    struct http_exchange *http;
    const struct grpc_service *service;
    enum exchange_state state;
    struct grpc_call call;
    struct buf frames; /* the call's requests */
    size_t delivered_bytes;
    enum grpc_code code; /* of a unary call */
    struct buf response; /* of a unary call: the packed message, or the text of its error */
    void (*on_response)(struct rest_exchange *exchange, const ProtobufCMessage *response);
    void (*on_error)(struct rest_exchange *exchange, enum grpc_code code, const char *text);
    struct rest_conversion *conversion; /* while EXCHANGE_CONVERTING */

    /* Of /kv/KEY. */
    struct buf key; /* decoded */
    int64_t lease;  /* granted for this put, or 0 */
    struct {
        enum grpc_code code;
        char *text;
    } refusal; /* to be sent once the lease is revoked */
};

/* Calls the method with `frames` as its requests. The messages of a server-streaming method are
 * sent as lines of JSON; the response of any other goes to `on_response`, or is sent as JSON if
 * that is NULL. */
void rest_call(struct rest_exchange *exchange, const struct grpc_method *method,
               void (*on_response)(struct rest_exchange *, const ProtobufCMessage *));

/* `headers` are lines that end with CR LF and include Content-Type. */
void rest_respond(struct rest_exchange *exchange, unsigned status, const char *headers,
                  struct slice body);
/* Responds with status 200 and this JSON body, whose reference it releases. */
void rest_respond_json(struct rest_exchange *exchange, json_t *body);
/* Responds with an error, with the HTTP status that corresponds to the gRPC code. */
void rest_fail(struct rest_exchange *exchange, enum grpc_code code, const char *text);
/* Responds with status 413 if the error is TOO_LARGE, and otherwise with 400. */
void rest_refuse_input(struct rest_exchange *exchange, const struct error *error);
/* Status 415, for a body with a content coding. */
void rest_refuse_coding(struct rest_exchange *exchange);
/* Status 405; `allowed` is a list such as "GET, HEAD". */
void rest_refuse_method(struct rest_exchange *exchange, const char *allowed);

/* rest_routes.c: handles a complete request. */
void rest_route(struct rest_exchange *exchange);

/* POST /v3/ROUTE calls the gRPC method. The table ends with NULLs. */
struct rest_gateway_route {
    const char *route, *method;
};
extern const struct rest_gateway_route rest_gateway_routes[];

#endif
