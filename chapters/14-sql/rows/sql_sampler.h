/* sql_sampler.h - samples a table at its ranges, so that only a few thousand rows travel.
 *
 * This is reservoir sampling (sql_statistics.h) with a hash of the key as the random number. Row
 * number n takes the place hash * n, and is kept if the sample has such a place. A range does not
 * know n, because pages are read ahead. But it is told a lower bound, and so can drop nearly all
 * the rows that the gateway would. The sample does not depend on where pages or ranges end.
 *
 * The caller checks that feature level 5 is active. */
#ifndef CAIRN_SQL_SAMPLER_H
#define CAIRN_SQL_SAMPLER_H

#include "sql_server_options.h"
#include "sql_statistics.h"
#include "sql_walk.h"

struct mvcc_feed;

/* Adds the next rows of the walk to the sample, which must be full: as many as one
 * snapshot yields in ten seconds. It suspends the coroutine, and works at the pace of the sample's
 * arena, which may renew `request`. UNSUPPORTED, without an error message: the ranges cannot
 * sample, and the walk stands at the first row that is left. */
enum status sql_sampler_read(struct sql_walk *walk, const struct sql_server_options *options,
                             const struct request *request, struct sql_sample *sample,
                             struct sql_error *error) MUST_CHECK;

/* At a range, for its digester (mvcc_digest.h). False: the program is not a sampler's. */
bool sql_sampler_digest(struct slice program, struct mvcc_feed *feed);

#endif
