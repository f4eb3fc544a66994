/* etcd_request.h - operations as they travel from a gateway to the range that stores the keys.
 *
 *   request   etcd_op (1 byte) | packed request message
 *   reply     etcd_error (1 byte) | revision (varint) | term (varint) | packed response message
 *
 * The response has no header. The gateway puts one in front without unpacking the rest. Pure. */
#ifndef CAIRN_ETCD_REQUEST_H
#define CAIRN_ETCD_REQUEST_H

#include "command_ids.h"
#include "etcd_api.h"

/* RPC methods that take a request and return a reply. */
enum {
    METHOD_ETCD_CALL = 0x1601,        /* the node acts as the gateway */
    METHOD_ETCD_READ_REPLICA = 0x1602 /* the node reads its own replica, or says UNAVAILABLE */
};

/* Sent between nodes: only append. The table in etcd_request.c gives their messages. */
enum etcd_op {
    ETCD_OP_RANGE,
    ETCD_OP_PUT,
    ETCD_OP_DELETE_RANGE,
    ETCD_OP_TXN,
    ETCD_OP_COMPACT,
    ETCD_OP_GRANT,
    ETCD_OP_REVOKE,
    ETCD_OP_KEEP_ALIVE,
    ETCD_OP_TIME_TO_LIVE,
    ETCD_OP_LEASES,
    ETCD_OP_ALARM,
    ETCD_OP_STATUS,
    ETCD_OP_REVISION,      /* reads the current and the compacted revision */
    ETCD_OP_EVENTS,        /* reads a page of events; waits briefly if there are none yet */
    ETCD_OP_AWAIT_PURGE,   /* waits until all compacted history is deleted */
    ETCD_OP_EXPORT_LEASES, /* the first page of a snapshot */
    ETCD_OP_EXPORT_KEYS,   /* a later page */
    ETCD_OP_RESTORE,       /* loads a page */
    ETCD_OP_CHECKPOINT,    /* stores the remaining TTL of a lease */
    ETCD_OP_PURGE,         /* deletes some compacted history */
    ETCD_OP_COUNT
};

enum etcd_route {
    ETCD_ROUTE_REPLICA, /* a read at any replica */
    ETCD_ROUTE_READ,    /* a linearizable read at the leader */
    ETCD_ROUTE_QUEUE,   /* through the leader's queue; safe to repeat */
    ETCD_ROUTE_WRITE,   /* through the leader's queue, at most once */
    ETCD_ROUTE_NONE     /* created by the leader only */
};

struct etcd_request {
    enum etcd_op op;
    enum etcd_route route;
    void *message;
    /* What the leader knows beyond the stored data, or -1: */
    int64_t remaining_s; /* TIME_TO_LIVE */
    int64_t count;       /* RANGE: the number of keys in the interval */
};

/* Unpacks into the arena and applies every check that needs no stored data. */
enum etcd_error etcd_request_parse(struct slice payload, struct arena *arena,
                                   struct etcd_request *out) MUST_CHECK;
/* A request whose message has default values. */
struct etcd_request etcd_request_new(enum etcd_op op, struct arena *arena);
const ProtobufCMessageDescriptor *etcd_response_descriptor(enum etcd_op op);

struct etcd_reply {
    enum etcd_error error;
    const char *text; /* of the error */
    int64_t revision;
    uint64_t term;
    struct slice response;
};

/* Appends everything but the response. */
void etcd_reply_begin(struct buf *out, enum etcd_error error, int64_t revision, uint64_t term);
/* Borrows from `bytes`. The error is ETCD_INTERNAL if they are malformed. */
struct etcd_reply etcd_reply_parse(struct slice bytes);
struct etcd_reply etcd_reply_of_error(enum etcd_error error);

#endif
