/* cli_region_local.h - the simulated regions of `cairn cluster start --regions`.
 *
 * DIR/regions holds the round trip and the names: "150 eu,us,asia". Nodes are assigned to them in
 * turn. DIR/network (simulated_network.h) also covers the nodes that may be added later. */
#ifndef CAIRN_CLI_REGION_LOCAL_H
#define CAIRN_CLI_REGION_LOCAL_H

#include "cli_records.h"
#include "locality.h"

enum { CLI_REGION_FLAGS_MAX = 3 };

struct cli_regions {
    char names[CLI_NODES_MAX][LOCALITY_NAME_MAX];
    unsigned count, round_trip_ms;
};

/* Adds the names of --regions to `regions`, which has none. False if the list is malformed. */
bool cli_regions_parse(const char *list, struct cli_regions *regions);
/* Compares a well-formed --regions and --round-trip, which are NULL and 0 if not given, with DIR,
 * or records them if it has no cluster yet. False after a line on stderr. */
bool cli_regions_prepare(const struct cli_dir *dir, const char *list, unsigned round_trip_ms,
                         bool is_new);
/* Reads DIR/regions. Returns false if the cluster has no simulated regions. */
bool cli_regions_load(const struct cli_dir *dir, struct cli_regions *out);
/* In the child that becomes the node: stores up to CLI_REGION_FLAGS_MAX flags for cairnd. */
void cli_regions_add_flags(const struct cli_dir *dir, unsigned node, char **argv);

#endif
