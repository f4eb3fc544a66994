/* cli_region.h - the commands for regions and cluster settings, and the simulated regions of a
 * local cluster. Failures are reported on stderr. */
#ifndef CAIRN_CLI_REGION_H
#define CAIRN_CLI_REGION_H

#include "cli.h"

enum { CLI_ROUND_TRIP_MAX_MS = 300, CLI_REGION_FLAGS_MAX = 3 };

/* Each returns the exit status. */
int cli_region_list(const struct cli_options *options);
int cli_region_evacuate(const struct cli_options *options);
int cli_region_resume(const struct cli_options *options);
int cli_cluster_settings(const struct cli_options *options);
int cli_cluster_set(const struct cli_options *options);
/* Changes a setting, without checking that a region exists. */
int cli_change_setting(const struct cli_options *options, const char *name, const char *value);

/* Before `cluster start` starts nodes: checks --regions and --round-trip, and records them in
 * DIR/regions and DIR/network. `is_new`: DIR has no cluster yet. */
bool cli_regions_prepare(const struct cli_options *options, bool is_new);
/* In the child that becomes the node: stores up to CLI_REGION_FLAGS_MAX flags for cairnd. */
void cli_regions_add_flags(const struct cli_options *options, unsigned node, char **argv);
/* Once a new cluster serves: chooses the settings for its regions, if it has any. */
bool cli_regions_configure(const struct cli_options *options);

#endif
