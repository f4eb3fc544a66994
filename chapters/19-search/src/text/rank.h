/* rank.h - how well a document fits a query: ts_rank and ts_rank_cd.
 *
 * Applications compare ranks with thresholds, so the formulas and their precision are PostgreSQL's.
 * The arena is used as in matcher.h. */
#ifndef CAIRN_RANK_H
#define CAIRN_RANK_H

#include "sql_tsquery.h"

enum { RANK_WEIGHTS = 4 };

/* Each bit divides the rank by something, in this order. */
enum rank_normalization {
    RANK_BY_LOG_LENGTH = 1,
    RANK_BY_LENGTH = 2,
    RANK_BY_COVER_DISTANCE = 4, /* ts_rank_cd only */
    RANK_BY_LEXEMES = 8,
    RANK_BY_LOG_LEXEMES = 16,
    RANK_BY_ITSELF_PLUS_ONE = 32
};

struct rank_request {
    struct slice vector, query;
    float weights[RANK_WEIGHTS]; /* of D, C, B and A, from 0 to 1 */
    uint32_t normalization;
};

/* Implements ts_rank: ranks by how often the query's lexemes occur, or for AND and phrases by how
 * close together they are. */
float rank_by_frequency(struct arena *arena, const struct rank_request *request);
/* Implements ts_rank_cd: ranks by the shortest passages that match (Clarke, Cormack and Tudhope,
 * "Relevance ranking for one to three term queries", 2000). */
float rank_by_covers(struct arena *arena, const struct rank_request *request);

#endif
