/* sql_changes.h - how many rows of each table have changed since its last ANALYZE.
 *
 * A transaction counts in its context. The commit adds its counts to the node's, on which the
 * analyzer acts (sql_analyzer.h). Without an analyzer nothing is counted. From feature level 5 the
 * node's counts survive a restart, in a hint file (hint_file.h). Nothing here suspends. */
#ifndef CAIRN_SQL_CHANGES_H
#define CAIRN_SQL_CHANGES_H

#include "sql_context.h"

struct sampled_load {
    uint64_t storage_id, rows;
    hlc_timestamp timestamp;
};

struct sql_table_changes {
    uint64_t table_id;
    uint64_t rows, enough_rows;
    uint64_t analyzed_rows; /* of a session: so many of the node's rows its ANALYZE has seen */
    uint64_t due_ns;        /* 0: there were not enough at the last look */
    uint64_t not_before_ns; /* the last analysis is too recent until then */
    bool is_large;          /* whatever its statistics say: reading it took long */
    bool is_being_analyzed;
    struct sampled_load load;
};

/* The table's entry, which is added if there is none. */
struct sql_table_changes *sql_changes_of(struct sql_changes *changes, uint64_t table_id);
void sql_changes_add(struct sql_changes *changes, struct sql_table_changes more);
/* The rows in its statistics, and those that have changed since. */
uint64_t sql_changes_rows_at_most(const struct sql_table_changes *table);

void sql_changes_load(struct sql_server *server);
/* Does nothing if the file has these counts already. A commit that makes a table due calls it. */
void sql_changes_save(struct sql_server *server);

/* The session's transaction has inserted, updated or deleted so many rows. */
void sql_changes_note(struct sql_context *context, const struct sql_table *table, uint64_t rows);
/* It has committed: now they count. */
void sql_changes_commit(struct sql_context *context);
/* The session begins to analyze the table itself. If it commits, the changes that were counted
 * until now no longer count. */
void sql_changes_note_analysis(struct sql_context *context, const struct sql_table *table);
/* A load has saved statistics (sql_bulk.h) on the rows that the table had at `timestamp`. */
void sql_changes_note_load(struct sql_server *server, const struct sql_table *table, uint64_t rows,
                           hlc_timestamp timestamp);
/* That timestamp, if this node knows it and the table still has those statistics; otherwise 0. */
hlc_timestamp sql_changes_loaded_at(struct sql_server *server, const struct sql_table *table);

#endif
