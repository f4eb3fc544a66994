/* commit_ages.h - which commits are older than a given time, for a node's garbage collectors.
 *
 * A timestamp cannot tell its own age, because the wall clock may have jumped since. So the node
 * notes when it had applied which timestamp, by the time that it has been running. That time
 * continues after a restart, from a hint file (hint_file.h).
 *
 * Invariant: no age is overestimated. Time for which the node was off does not count, and a hint
 * file that is old or lost makes commits look younger. */
#ifndef CAIRN_COMMIT_AGES_H
#define CAIRN_COMMIT_AGES_H

#include "env.h"
#include "hlc.h"

/* Ages are recorded with a resolution of the retention period divided by this number. */
enum { COMMIT_AGE_PERIODS = 30 };

struct commit_note {
    uint64_t uptime_ns;
    hlc_timestamp applied;
};

/* The last note of each period in which there was one, newest first. */
struct commit_notes {
    struct commit_note notes[COMMIT_AGE_PERIODS + 2];
};

/* Embedded in its owner, who may set the first two members and zeroes the rest. */
struct commit_ages {
    const char *dir; /* NULL: nothing survives a restart */

    bool is_loaded;
    uint64_t uptime_offset_ns; /* added to env_now_ns */
    uint64_t saved_ns;         /* the uptime in the file */
    struct commit_notes for_retention, for_short_retention;
};

/* Records that a range has applied the timestamp `applied` by now. `retention_ns` must be the same
 * in every call. */
void commit_ages_note(struct commit_ages *ages, struct env *env, hlc_timestamp applied,
                      uint64_t retention_ns);
/* The newest timestamp that was noted at least `age_ns` ago, which is the retention or
 * SHORT_RETENTION_NS; 0 if there is none. */
hlc_timestamp commit_ages_older_than(const struct commit_ages *ages, struct env *env,
                                     uint64_t age_ns);

#endif
