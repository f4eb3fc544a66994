/* gossip_kv.h - the servers of `make run CH=07`: the replicated key-value store of 05-persistence,
 * whose nodes also watch each other by gossip.
 *
 * A process runs one such server. On the loop; nothing suspends. */
#ifndef CAIRN_GOSSIP_KV_H
#define CAIRN_GOSSIP_KV_H

#include "launcher.h"
#include "node_directory.h"

/* Has no request, and replies with a struct gossip_view. The prompt and its servers are the same
 * program, so the struct needs no encoding. */
enum { METHOD_GOSSIP_VIEW = 0x0702 };

/* One server's membership list, indexed by node ID. */
struct gossip_view {
    enum node_health health[SERVERS_MAX + 1];
    uint64_t incarnation[SERVERS_MAX + 1];
};

/* The main function of `node --serve`. */
int gossip_kv_serve(int argc, char **argv);

extern const struct shell_layer gossip_layer;

#endif
