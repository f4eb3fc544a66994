/* plain_counter.h - a service with one method, from its storage to its client.
 *
 * The engine holds packed CounterReply messages: the latest one of each counter, and of each
 * client. Nothing is kept in memory.
 *
 * Invariants
 *  1. The handler answers every call exactly once, even a malformed one.
 *  2. A request takes effect at most once, however often it arrives, and across crashes.
 *  3. A duplicate of a client's latest request gets the original reply. An older one is INVALID.
 *  4. A reply is sent only when its effect is durable.
 *  5. All attempts of one request have the same sequence number, and no two requests do. */
#ifndef CAIRN_PLAIN_COUNTER_H
#define CAIRN_PLAIN_COUNTER_H

#include "engine.h"
#include "plain_counter.pb-c.h"
#include "rpc_client.h"
#include "rpc_server.h"

enum { COUNTER_ATTEMPTS = 8, COUNTER_NAME_BYTES_MAX = 100 };

/* A client has at most one request in progress. */
struct counter_client {
    struct env *env;
    struct rpc_client *connection;
    uint64_t id;         /* unique among clients */
    uint64_t sequence;   /* of its latest request; 0 at first */
    uint64_t timeout_ns; /* of one attempt */
    uint64_t backoff_min_ns, backoff_max_ns;
    struct prng prng; /* for jitter */
};

/* The server. The contracts are in plain_counter.c. */
enum status counter_load(struct engine *engine, struct slice key, CounterReply *out,
                         struct error *error) MUST_CHECK;
enum status counter_save(struct engine *engine, const CounterRequest *request,
                         const CounterReply *reply, struct error *error) MUST_CHECK;
enum status counter_apply(struct engine *engine, const CounterRequest *request, CounterReply *reply,
                          struct error *error) MUST_CHECK;
void counter_on_add(void *engine, struct rpc_call *call, struct slice payload);

/* The client. Both functions suspend the calling coroutine. */
enum status counter_call(struct counter_client *client, const CounterRequest *request,
                         int64_t *total, struct error *error) MUST_CHECK;
enum status counter_increment(struct counter_client *client, char *name, int64_t amount,
                              int64_t *total, struct error *error) MUST_CHECK;

/* Provided by plain_counter_support.c: */

/* Makes the server answer COUNTER_ADD. The engine has a log of its own, and outlives the server. */
void counter_register(struct rpc_server *server, struct engine *engine);

struct counter_key {
    char bytes[COUNTER_NAME_BYTES_MAX + 3];
};
/* Both return bytes in `storage`. A name has at most COUNTER_NAME_BYTES_MAX bytes. */
struct slice counter_name_key(struct counter_key *storage, const char *name);
struct slice counter_client_key(struct counter_key *storage, uint64_t client_id);

#endif
