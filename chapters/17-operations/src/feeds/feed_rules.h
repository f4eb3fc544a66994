/* feed_rules.h - the decisions of a change feed. Pure.
 *
 * A feed covers time in consecutive intervals (after, upto]. It sends the changes of an interval
 * and then announces `upto` as resolved.
 *
 * Invariants, after those of history_copy.h
 *  3. One table descriptor is valid throughout an interval. A schema change gets an interval of its
 *     own, which contains only its timestamp.
 *  4. A feed's GC hold advances only to a timestamp that the consumer has acknowledged, and never
 *     moves back. */
#ifndef CAIRN_FEED_RULES_H
#define CAIRN_FEED_RULES_H

#include "hlc.h"
#include "sql_catalog.h"

/* The end of the interval (after, upto], shortened as little as possible for a schema change at
 * `change`, which may be any timestamp. */
hlc_timestamp feed_cut_interval(hlc_timestamp after, hlc_timestamp upto, hlc_timestamp change);

/* Whether a schema change alters the rows that a consumer sees without writing versions of them:
 * the storage differs, or the visible columns do. */
bool feed_needs_reset(const struct sql_table *before, const struct sql_table *after);

/* The stored position of a named feed. */
struct feed_progress {
    hlc_timestamp held;   /* reading resumes here, and garbage collection stops here */
    hlc_timestamp expiry; /* of the hold */
    hlc_timestamp ttl;    /* a duration, in the units of timestamps */
    bool scan_pending;    /* the consumer still needs the snapshot at `held` */
};

/* The consumer has stored everything up to `resolved`. Any accepted acknowledgement, even an old
 * one, renews the hold. False, and no effect, if `resolved` is in the future. */
bool feed_acknowledge(struct feed_progress *progress, hlc_timestamp resolved,
                      hlc_timestamp now) MUST_CHECK;

#endif
