/* cluster_settings.h - settings that apply to all nodes of a cluster.
 *
 * They are stored beside the node registry, and reach each node with its copy of it
 * (node_roster.h). Nodes therefore disagree for some seconds after a change, and a node that is
 * down misses it. Every setting must be safe under such disagreement. Pure. */
#ifndef CAIRN_CLUSTER_SETTINGS_H
#define CAIRN_CLUSTER_SETTINGS_H

#include "buf.h"
#include "locality.h"

/* The minimums are also the defaults. */
enum { ELECTION_TIMEOUT_MIN_MS = 250, CLOCK_BOUND_MIN_MS = 200, SETTING_TIME_MAX_MS = 5000 };

#define INTERVAL_DEFAULT_MS (24 * 3600 * 1000)
#define INTERVAL_OFF UINT32_MAX

struct cluster_settings {
    uint64_t version; /* the number of changes so far */
    uint32_t election_timeout_ms;
    uint32_t clock_bound_ms; /* how far the clock's bound is ahead of the wall clock */
    /* Where the clock is led, and every range without a leader region of its own; "": anywhere. */
    char home_region[LOCALITY_NAME_MAX];
    uint32_t check_interval_ms; /* of consistency_check.h, or INTERVAL_OFF */
};

struct cluster_settings cluster_settings_default(void);
/* Changes one setting and increments the version. The value "default" resets it. INVALID, without a
 * change: an unknown name or a bad value. */
enum status cluster_settings_set(struct cluster_settings *settings, const char *name,
                                 const char *value, struct error *error) MUST_CHECK;
/* Parses digits and one of the units ms, s, m, h and d. */
bool duration_parse_ms(const char *text, uint64_t *out_ms);
/* Parses "750ms" or "2s". False unless it is between `min_ms` and SETTING_TIME_MAX_MS. */
bool setting_parse_time(const char *text, uint32_t min_ms, uint32_t *out_ms);

/* These append a line for each setting: its name, and its value or its description. */
void cluster_settings_print(const struct cluster_settings *settings, struct buf *out);
void cluster_settings_help(struct buf *out);

void cluster_settings_encode(const struct cluster_settings *settings, struct buf *out);
/* Empty input gives the defaults. CORRUPT: malformed. */
enum status cluster_settings_decode(struct slice bytes, struct cluster_settings *out,
                                    struct error *error) MUST_CHECK;

#endif
