/* gin_search.h - a search of an inverted index: a tree of posting lists over a transaction.
 *
 * The tree yields every row that meets the conditions, and perhaps others; the scan rechecks
 * each. So any part of a query may be replaced by "all rows", for which NULL stands here. That is
 * how negation is handled, and a query beyond the limits below. */
#ifndef CAIRN_GIN_SEARCH_H
#define CAIRN_GIN_SEARCH_H

#include "gin_postings.h"
#include "gin_terms.h"

enum {
    GIN_SEARCH_TERMS_MAX = 1024,
    GIN_SEARCH_DEPTH_MAX = 128,
    GIN_RANGE_ENTRIES_MAX = 65536 /* of all ranges of one search, which are sorted in memory */
};

/* As in sql_inverted_ops. */
enum status gin_search_open(const struct sql_search_request *request, struct sql_search **out,
                            struct sql_error *error) MUST_CHECK;
enum status gin_search_next(struct sql_search *search, uint32_t max_rows, struct slice *keys,
                            struct slice *values, uint32_t *count,
                            struct sql_error *error) MUST_CHECK;
void gin_search_close(struct sql_search *search);

/* ---- between gin_search.c, which reads lists, and gin_query.c, which chooses them ------------ */

struct gin_query {
    const struct sql_search_request *request;
    struct arena arena;       /* of the tree */
    uint32_t column;          /* of the index, that the next lists belong to */
    struct stored_list *open; /* all terms, as a list */
    uint32_t term_count, range_entries;
};

/* The rows that have this term, as gin_terms_add leaves it. Reads nothing yet. */
struct gin_postings *gin_open_term(struct gin_query *query, struct slice term);
/* The rows with a term from `low` up to the last that begins with `high`. May suspend. */
enum status gin_open_range(struct gin_query *query, struct slice low, struct slice high,
                           struct gin_postings **out, struct sql_error *error) MUST_CHECK;
/* The tree for all conditions of the request. May suspend. */
enum status gin_query_build(struct gin_query *query, struct gin_postings **out,
                            struct sql_error *error) MUST_CHECK;

#endif
