/* sql_statistics.h - what ANALYZE notes of a table, from a sample of its rows, and what it says of
 * conditions.
 *
 * Of each column: how many values are NULL, how many differ, and a hundred of the sorted values at
 * equal distances. That last list says both which values are common (they stand there several
 * times) and what lies between two bounds. Pure.
 *
 * Invariants
 *  1. A selectivity is a fraction of all rows, between 0 and 1. NULLs satisfy no comparison.
 *  2. Statistics describe the table, not the sample. */
#ifndef CAIRN_SQL_STATISTICS_H
#define CAIRN_SQL_STATISTICS_H

#include "buf.h"
#include "prng.h"
#include "sql_batch.h"
#include "sql_catalog.h"

struct sql_column_statistics {
    double nulls;               /* a fraction of the rows */
    double distinct;            /* values, NULL aside */
    const struct slice *spread; /* the values at equal distances: sql_statistics_put */
    uint32_t spread_count;
    struct slice examples; /* a few whole values, to try patterns on: sql_examples.h */
};

/* A value as it stands in a spread: bytes that sort as the values do, cut if they are many. */
void sql_statistics_put(struct buf *out, const struct sql_datum *value);

/* ---- collecting ------------------------------------------------------------------------------ */

/* So many rows of a table, each with the same chance (Vitter's algorithm R). */
struct sql_sample {
    struct arena *arena;
    struct prng prng;
    uint32_t column_count, capacity;
    uint64_t rows;          /* that were seen */
    struct slice *values;   /* of the rows kept, one after the other; empty: NULL */
    struct slice *examples; /* NULL: none are kept (sql_examples.h) */
};

void sql_sample_init(struct sql_sample *sample, struct arena *arena, uint32_t column_count,
                     uint64_t seed);
/* Looks at rows that have a column for each of the table's. */
void sql_sample_add(struct sql_sample *sample, const struct sql_batch *rows);
/* What it says of one column; in the arena. Sorts the sample's values. */
struct sql_column_statistics *sql_sample_column(struct sql_sample *sample, uint32_t column);

/* ---- conditions ------------------------------------------------------------------------------ */

/* The fraction of the rows whose value equals this one; NULL: one that is not known yet. */
double sql_statistics_equal(const struct sql_column_statistics *column,
                            const struct sql_datum *value);
/* The fraction whose value is below. */
double sql_statistics_below(const struct sql_column_statistics *column,
                            const struct sql_datum *value);

#endif
