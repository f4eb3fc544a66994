/* sql_changes.h - how many rows of each table have changed since its last ANALYZE.
 *
 * A transaction counts its changes in its context. The commit adds them to the node's counts, from
 * which the analyzer decides which tables are due (sql_analyzer.h). Without an analyzer nothing is
 * counted. The node's counts survive a restart, in a hint file (hint_file.h). Nothing here
 * suspends. */
#ifndef CAIRN_SQL_CHANGES_H
#define CAIRN_SQL_CHANGES_H

#include "sql_context.h"

struct sampled_load {
    uint64_t storage_id, rows;
    hlc_timestamp timestamp;
};

struct sql_table_changes {
    uint64_t table_id;
    /* The number of changed rows, and the number at which ANALYZE is due. */
    uint64_t rows, enough_rows;
    uint64_t analyzed_rows; /* in a session: the node's `rows` when its ANALYZE began */
    uint64_t due_ns;        /* when to analyze; 0: too few changes at the last poll */
    uint64_t not_before_ns; /* the last analysis is too recent until then */
    bool is_large;          /* whatever its statistics say: reading it took long */
    bool is_being_analyzed;
    struct sampled_load load;
};

/* The table's entry, which is added if there is none. */
struct sql_table_changes *sql_changes_of(struct sql_changes *changes, uint64_t table_id);
void sql_changes_add(struct sql_changes *changes, struct sql_table_changes more);
/* An upper estimate of the table's rows: those in its statistics, plus those changed since. */
uint64_t sql_changes_rows_at_most(const struct sql_table_changes *table);

/* Reads the node's counts from the hint file, if there is one. */
void sql_changes_load(struct sql_server *server);
/* Writes the node's counts to the hint file, unless the file has them already. A commit calls this
 * when it makes a table due for ANALYZE. */
void sql_changes_save(struct sql_server *server);

/* Records that the session's transaction has inserted, updated or deleted `rows` rows. */
void sql_changes_note(struct sql_context *context, const struct sql_table *table, uint64_t rows);
/* Adds the transaction's counts to the node's. Call it after the commit. */
void sql_changes_commit(struct sql_context *context);
/* The session begins to analyze the table itself. If it commits, the changes that were counted
 * until now no longer count. */
void sql_changes_note_analysis(struct sql_context *context, const struct sql_table *table);
/* Records that a bulk load has saved statistics (sql_bulk.h) on the rows that the table had at
 * `timestamp`. */
void sql_changes_note_load(struct sql_server *server, const struct sql_table *table, uint64_t rows,
                           hlc_timestamp timestamp);
/* Returns the timestamp from sql_changes_note_load, or 0 if this node knows none or the table no
 * longer has those statistics. */
hlc_timestamp sql_changes_loaded_at(struct sql_server *server, const struct sql_table *table);

#endif
