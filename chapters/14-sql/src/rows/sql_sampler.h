/* sql_sampler.h - samples a table at its ranges, so that only a few thousand rows travel.
 *
 * This is reservoir sampling (sql_statistics.h) with a hash of the key as the random number. Row
 * number n takes the place hash * n, and is kept if the sample has such a place. A range does not
 * know n, because pages are read ahead. But it is told a lower bound, and so can drop nearly all
 * the rows that the gateway would. The sample does not depend on where pages or ranges end. */
#ifndef CAIRN_SQL_SAMPLER_H
#define CAIRN_SQL_SAMPLER_H

#include "sql_server_options.h"
#include "sql_statistics.h"
#include "sql_walk.h"

struct mvcc_feed;

/* Adds the next rows of the walk to the sample, which must be full: as many rows as one snapshot
 * yields in ten seconds. Suspends, and yields through the pace of the sample's arena, which may
 * renew `request`. Returns UNSUPPORTED, without an error message, if the ranges cannot sample; the
 * walk is then positioned at the first unread row. */
enum status sql_sampler_read(struct sql_walk *walk, const struct sql_server_options *options,
                             const struct request *request, struct sql_sample *sample,
                             struct sql_error *error) MUST_CHECK;

/* Runs a sampler's program at a range, for the digester (mvcc_digest.h). Returns false if the
 * program is of another kind. */
bool sql_sampler_digest(struct slice program, struct mvcc_feed *feed);

#endif
