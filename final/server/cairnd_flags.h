/* cairnd_flags.h - the command line of cairnd (final/docs/configuration.md). */
#ifndef CAIRN_CAIRND_FLAGS_H
#define CAIRN_CAIRND_FLAGS_H

#include "cairn_node.h"
#include "otlp.h"

struct address_list {
    const char *items[RAFT_MAX_VOTERS];
    size_t count;
    char *text; /* a copy to take apart: ps shows argv */
};

struct cairnd_flags {
    struct cairn_node_options node;
    struct address_list founders, join;
    char *host; /* owns node.host */
    bool insecure;
    enum log_level log_level;
    bool logs_json;
    struct otlp_endpoint collector; /* port 0: tracing is off */
    double trace_sample_rate;
    const char *simulated_network;
};

/* Fills in `flags`, which borrows from argv and must not be moved. Exits with status 0 after --help
 * or --version, and with status 2 and a message if the command line is wrong. */
void cairnd_flags_parse(int argc, char **argv, struct cairnd_flags *flags);
void cairnd_flags_deinit(struct cairnd_flags *flags);
/* Whether only this machine can reach the node. */
bool cairnd_listens_on_loopback(const struct cairnd_flags *flags);

#endif
