/* etcd_gateway.h - shared by the sources of this folder. */
#ifndef CAIRN_ETCD_GATEWAY_H
#define CAIRN_ETCD_GATEWAY_H

#include "etcd_backlog.h"
#include "etcd_layout.h"
#include "etcd_read_budget.h"
#include "etcd_request.h"
#include "etcd_server.h"
#include "range_cut.h"

/* For the requests behind a stream. Without a reply in this time there is no leader. */
#define ETCD_STREAM_TIMEOUT_NS (3 * NS_PER_S)

enum etcd_boundary { ETCD_BOUNDARY_UNKNOWN, ETCD_BOUNDARY_REQUESTED, ETCD_BOUNDARY_PINNED };

#define ETCD_REVISION_UNKNOWN INT64_MAX

struct etcd_restart {
    int64_t revision; /* no earlier run of this node has shown a higher one */
    struct env_timer timer;
    bool stopped;
};

/* This gateway's writes that are at the leader, and those that wait for room (etcd_forward.c). */
struct etcd_write_window {
    size_t count, bytes;
    struct etcd_forward *waiting;
    bool is_advancing;
    struct etcd_backlog backlog; /* counts both kinds of writes */
};

struct etcd_feed;
struct etcd_defragment;

struct etcd_server {
    struct grpc_service service;
    struct env *env;
    struct etcd_server_sources sources; /* kv is NULL until attached */
    struct counter *requests, *watchers;
    int64_t revision; /* the highest in any reply, and likewise the term */
    uint64_t term;
    uint64_t leader_silent_until_ns; /* see etcd_forward.c */
    struct etcd_restart restart;
    size_t forward_bytes;
    struct etcd_write_window writes;
    struct etcd_read_budget read_budget;
    struct arena parse_arena;
    struct etcd_feed *feed;
    struct etcd_defragment *defragment; /* NULL unless one is running */
    enum etcd_boundary boundary;        /* at the end of the etcd span */
    struct range_cut cut;
    struct etcd_usage usage; /* as last read */
    bool reads_usage;
};

/* ---- etcd_server.c -------------------------------------------------------------------------- */

static inline struct etcd_server *etcd_server_of(const struct grpc_call *call) {
    return call->service->context;
}
/* ETCD_OK, or why no request can be served. */
struct etcd_reply etcd_server_check(const struct etcd_server *server);
/* Splits the etcd span from the SQL tables, once, in the background. */
void etcd_server_isolate_span(struct etcd_server *server);
Etcdserverpb__ResponseHeader etcd_header(const struct etcd_server *server, int64_t revision);

/* Returns false, and finishes the call with an error, if the server cannot serve yet. */
bool etcd_call_admit(struct grpc_call *call) MUST_CHECK;
/* Whether the client prefers an error to waiting for a leader. */
bool etcd_call_requires_leader(const struct grpc_call *call);
/* Sends the reply's response, with a header. */
void etcd_call_send(struct grpc_call *call, const struct etcd_reply *reply);
/* Each finishes the call with the error's code and text, which may be ETCD_OK. */
void etcd_call_finish(struct grpc_call *call, const struct etcd_reply *reply);
void etcd_call_finish_with(struct grpc_call *call, enum etcd_error error);

/* ---- etcd_forward.c: one request on its way to the data ------------------------------------- */

struct etcd_forward;
/* The reply is valid during the callback, after which the forward is freed. */
typedef void (*etcd_reply_callback)(void *arg, const struct etcd_reply *reply);

/* Both create a request for etcd_forward_start, with a copy of the message. */
struct etcd_forward *etcd_forward_new(struct etcd_server *server, enum etcd_op op,
                                      struct slice message);
struct etcd_forward *etcd_forward_of(struct etcd_server *server, enum etcd_op op,
                                     const ProtobufCMessage *message);
/* `done` runs once, possibly before this returns. */
void etcd_forward_start(struct etcd_forward *forward, uint64_t deadline_ns,
                        etcd_reply_callback done, void *arg);
/* Gives up on the request: `done` will not run, but the request may still take effect. Accepts
 * NULL. */
void etcd_forward_abandon(struct etcd_forward *forward);
/* Unpacks the response to `op`. NULL if the reply is an error or malformed. */
void *etcd_reply_unpack(const struct etcd_reply *reply, enum etcd_op op, struct arena *arena);

/* ---- etcd_replica.c ------------------------------------------------------------------------- */

/* Evaluates a request of ETCD_ROUTE_REPLICA on this node's replica. `done` runs once, possibly
 * before this returns: OK, UNAVAILABLE (no readable replica, or one that has not caught up since
 * the restart), INVALID, IO, CORRUPT, or a refusal of etcd_read_budget.h. `caller` is NULL, or
 * borrowed until then. */
void etcd_replica_read(struct etcd_server *server, struct slice payload,
                       const struct request *caller, rpc_callback done, void *arg);

/* ---- etcd_restart.c ------------------------------------------------------------------------- */

/* Call it after a restart. Sets restart.revision to ETCD_REVISION_UNKNOWN until the leader has
 * reported its revision. */
void etcd_restart_begin(struct etcd_server *server);
/* Passes in the leader's reply to an ETCD_OP_REVISION, for restart.revision. */
void etcd_restart_note(struct etcd_server *server, const struct etcd_reply *reply);

/* ---- the services --------------------------------------------------------------------------- */

struct etcd_feed *etcd_feed_new(struct etcd_server *server);
void etcd_feed_free(struct etcd_feed *feed);

extern const struct grpc_handler etcd_watch_handler, etcd_keep_alive_handler, etcd_snapshot_handler,
    etcd_member_list_handler, etcd_defragment_handler;

#endif
