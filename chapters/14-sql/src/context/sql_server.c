/* sql_server.c - row IDs and encoding converters. */
#include "sql_server.h"

#include <assert.h>

#include "cluster_time.h"
#include "node_registry.h"

/* 63 bits: 47 of time, 4 of a counter within one tick of the clock, 12 of the node. Time is the
 * cluster's, or that of the latest ticket if that is ahead of it: ticks of 15.3 us since
 * 2020, enough until 2088. More than 16 rows a tick (a million rows a second) run ahead of the
 * clock. Were two nodes' ids to agree in their low bits and both to draw the same number, the later
 * commit would find the key taken and be repeated with another. */
enum { ROWID_COUNTER_BITS = 4, ROWID_NODE_BITS = 12, HLC_LOGICAL_BITS = 16 };
static_assert(NODE_ID_MAX < 1 << ROWID_NODE_BITS, "two nodes could make the same key");
#define ROWID_EPOCH_SECONDS UINT64_C(1577836800)

static uint64_t rowid_time(struct sql_server *server, uint64_t ago_ns) {
    hlc_timestamp now = cluster_time_timestamp(server->options.tickets, server->options.env);
    uint64_t epoch = hlc_from_wall(ROWID_EPOCH_SECONDS * NS_PER_S + ago_ns);
    uint64_t ticks = now > epoch ? (now - epoch) >> HLC_LOGICAL_BITS : 0;
    return ticks << ROWID_COUNTER_BITS;
}

int64_t sql_rowid_before(struct sql_server *server, uint64_t ago_ns) {
    return (int64_t)(rowid_time(server, ago_ns) << ROWID_NODE_BITS & INT64_MAX);
}

uint64_t sql_rowid_run(int64_t rowid) {
    enum { RUN_TICK_BITS = 12 };
    uint64_t within_run = (UINT64_C(1) << (RUN_TICK_BITS + ROWID_COUNTER_BITS)) - 1;
    return (uint64_t)rowid & ~(within_run << ROWID_NODE_BITS);
}

int64_t sql_rowid_next(struct sql_server *server) {
    uint64_t time = rowid_time(server, 0);
    if (time <= server->last_rowid_time) time = server->last_rowid_time + 1;
    server->last_rowid_time = time;
    uint64_t node = server->options.node_id & ((UINT64_C(1) << ROWID_NODE_BITS) - 1);
    return (int64_t)((time << ROWID_NODE_BITS | node) & INT64_MAX);
}

enum status sql_server_open_converter(struct sql_server *server, int encoding,
                                      struct sql_error *error) {
    if (server->converters[encoding]) return STATUS_OK;
    return sql_converter_new(encoding, &server->converters[encoding], error);
}
