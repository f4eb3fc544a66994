/* sql_inverted.h - what the SQL layer needs from inverted indexes, which 19-search implements.
 *
 * Such an index is one of table->indexes, but a row has many entries in it. sql_entry_make makes
 * none of them. Builds and checks get them from sql_row_entries.h.
 * Each entry ends with its row's key, as in any index that is not unique (row_codec.h).
 *
 * All but search_close may suspend. */
#ifndef CAIRN_SQL_INVERTED_H
#define CAIRN_SQL_INVERTED_H

#include "sql_plan.h"
#include "txn.h"

struct sql_context;
struct sql_row_writer;
struct sql_search;

/* The entries of one row in one index. */
struct sql_entry_list {
    struct slice *keys; /* strictly ascending */
    uint32_t count;
    struct slice value; /* of each */
};

/* Everything that the request points to must outlive the search. */
struct sql_search_request {
    struct sql_context *context;
    struct txn *txn;
    struct budget *memory;
    const struct sql_plan_scan *scan;
    const struct sql_datum *operands; /* of scan->bounds.search; none is NULL */
    unsigned flags;                   /* these two as in struct txn_scan */
    const txn_savepoint_id *savepoint;
};

struct sql_inverted_ops {
    /* `out` is in `arena`. 54000 for too many terms; also fails as the index's expressions do. */
    enum status (*entries)(struct arena *arena, const struct sql_table *table,
                           const struct sql_index *index, const struct sql_datum *row,
                           struct sql_entry_list *out, struct sql_error *error);
    /* Maintains all inverted indexes of the writer's table, as the row writer does the others. An
     * insert has no `old_row`, and a delete no `new_row`. */
    enum status (*write)(struct sql_row_writer *writer, const struct sql_datum *old_row,
                         const struct sql_datum *new_row, struct sql_error *error);

    /* *out is NULL after a failure, or if the index cannot narrow the search: read all rows. */
    enum status (*search_open)(const struct sql_search_request *request, struct sql_search **out,
                               struct sql_error *error);
    /* An entry for each of at most `max_rows` rows that may match; none at the end. They are valid
     * until the next call. */
    enum status (*search_next)(struct sql_search *search, uint32_t max_rows, struct slice *keys,
                               struct slice *values, uint32_t *count, struct sql_error *error);
    void (*search_close)(struct sql_search *search);
};

#endif
