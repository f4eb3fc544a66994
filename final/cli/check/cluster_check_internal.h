/* cluster_check_internal.h - what the files of the check share. Not for other modules. */
#ifndef CAIRN_CLUSTER_CHECK_INTERNAL_H
#define CAIRN_CLUSTER_CHECK_INTERNAL_H

#include "cluster_check.h"

struct check {
    const struct check_options *options;
    struct env *env;
    struct prng prng;
    struct rpc_client **clients; /* in the order of the nodes */
    struct check_totals totals;
};

/* The attempts at one step; zero-filled before the first. */
struct check_retry {
    uint64_t deadline_ns;
    unsigned failures;
};

struct check_call {
    uint32_t method;
    uint64_t timeout_ns;
    const ProtobufCMessage *request;              /* NULL: none */
    const ProtobufCMessageDescriptor *reply_type; /* NULL: none */
    struct arena *arena;
    const void *reply; /* on success; in the arena */
};

/* cluster_check_calls.c */
/* Returns the connection to that node, or NULL if the node is unknown. */
struct rpc_client *check_client(void *check, uint64_t node_id);
enum status check_call(struct check *check, uint64_t node_id, struct check_call *call,
                       struct error *error) MUST_CHECK;
/* After a failure: backs off and returns true, or returns false when the time is up. */
bool check_may_retry(struct check *check, struct check_retry *retry);
void check_report(struct check *check, enum check_finding kind, const char *format, ...)
    PRINTF_LIKE(3, 4);
void check_report_progress(const struct check *check);
/* Text with its control characters replaced, and a key as `cairn range list` prints it. */
const char *check_printable(struct slice text, struct arena *arena);
const char *check_key_text(struct slice key, struct arena *arena);

/* cluster_check_replicas.c. Compares the replicas of every range. Returns false if some range has
 * no quorum. */
bool check_replicas(struct check *check);

/* cluster_check_indexes.c */
void check_indexes(struct check *check);

#endif
