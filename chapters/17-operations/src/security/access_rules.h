/* access_rules.h - which right each gRPC method and HTTP page needs in a secure cluster.
 *
 * REST routes call gRPC methods and so share their rules. RPC has a single rule, which its
 * handshake enforces (rpc_link.c), and SQL has its own privileges. Pure. */
#ifndef CAIRN_ACCESS_RULES_H
#define CAIRN_ACCESS_RULES_H

#include "slice.h"

/* A caller has a set of these. */
enum access_right {
    RIGHT_NONE = 0, /* as a rule: open to everyone */
    RIGHT_LOGIN = 1 << 0,
    RIGHT_READ_KEYS = 1 << 1,
    RIGHT_WRITE_KEYS = 1 << 2,
    RIGHT_MONITOR = 1 << 3,
    RIGHT_ADMINISTER = 1 << 4,
    RIGHTS_ALL = (1 << 5) - 1
};

struct access_rule {
    const char *path;
    enum access_right right;
    bool lists_if_empty; /* an empty request only reads, and needs no more than RIGHT_LOGIN */
};

/* Never NULL. A path that is not listed gets a rule without a path, for administrators only. */
const struct access_rule *access_rule_find(struct slice path);

#endif
