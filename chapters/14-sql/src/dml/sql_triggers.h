/* sql_triggers.h - how statements that write call the plug-in that runs triggers. */
#ifndef CAIRN_SQL_TRIGGERS_H
#define CAIRN_SQL_TRIGGERS_H

#include "sql_dml.h"
#include "sql_routine.h"

/* A statement's writes share this with its foreign keys' actions, so that a statement trigger fires
 * once for all of them. It outlives the queued AFTER triggers. */
struct sql_trigger_log {
    struct arena arena;
    struct statement_event *events; /* the plug-in's; NULL at first */
};

/* One statement's write to one table. */
struct sql_trigger_write {
    struct sql_context *context;
    const struct sql_execution_request *request;
    const struct sql_plan_write *plan;
    struct arena *scratch; /* reset after each batch */
    uint64_t writes_begun; /* the context's count when the statement began to write */
    void *state;           /* the plug-in's; NULL at first */
};

/* Has the statement already written this old row, so that it will skip it? */
bool sql_trigger_row_is_written(struct sql_trigger_write *write, const struct sql_datum *row);

/* Called only for tables that have triggers. All but `end` may suspend. */
struct sql_trigger_ops {
    /* Runs the BEFORE triggers for the selected `rows`, and unselects those that are to be skipped.
     * For INSERT and UPDATE these are the new rows, whose columns it may replace. Column c of the
     * old rows is old->columns[places[c]]. */
    enum status (*before)(struct sql_trigger_write *write, enum sql_row_event event,
                          const struct sql_batch *old, const uint32_t *places,
                          struct sql_batch *rows, struct sql_error *error);
    /* Records a written row for the AFTER triggers. The rows are as for sql_references_note. */
    enum status (*after)(struct sql_trigger_write *write, const struct sql_datum *old_row,
                         const struct sql_datum *new_row, struct sql_error *error);
    /* Called when the write has succeeded or failed. Queues the AFTER triggers, and frees
     * write->state. */
    void (*end)(struct sql_trigger_write *write);
    /* Before the first row, even if there is none: runs the BEFORE STATEMENT triggers. */
    enum status (*begin)(struct sql_trigger_write *write, enum sql_plan_kind kind,
                         struct sql_error *error);
    /* Runs the BEFORE or the AFTER TRUNCATE triggers. */
    enum status (*truncate)(struct sql_context *context, const struct sql_table *table, bool before,
                            struct sql_error *error);
};

#endif
