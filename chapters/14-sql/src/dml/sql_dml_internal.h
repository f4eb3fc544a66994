/* sql_dml_internal.h - one INSERT, UPDATE or DELETE under way, for the files that run it. */
#ifndef CAIRN_SQL_DML_INTERNAL_H
#define CAIRN_SQL_DML_INTERNAL_H

#include "read_set.h"
#include "sql_dml.h"
#include "sql_load.h"
#include "sql_returning.h"
#include "sql_row_rules.h"
#include "sql_row_store.h"
#include "sql_row_writer.h"
#include "sql_triggers.h"

/* Keys of rows, each once. */
struct dml_keys {
    struct sql_row_store keys;
    struct sql_row_index index;
};

/* What the writes of a statement share: there are several if WITH has some. */
struct dml_statement {
    struct sql_context *context;
    const struct sql_execution_request *request;
    struct sql_run *run;
    uint64_t writes_begun; /* the context's, with this one */
    bool several;
    struct read_set skipped; /* rows that matched, and that a BEFORE trigger has left unwritten */
    struct arena arena;      /* if there are several: */
    struct dml_keys written; /* each row is written once */
};

struct dml {
    struct sql_context *context;
    const struct sql_execution_request *request;
    const struct sql_plan_write *plan;
    struct sql_run *run;
    struct read_set *skipped; /* the statement's */
    bool meets_written;       /* the input may have rows that this statement has written */
    struct arena arena;       /* of the execution */
    struct arena scratch;     /* of one batch: results of expressions */
    struct sql_row_writer writer;
    struct sql_load load;
    struct sql_row_rules inserted, changed; /* have the new rows of the batch */
    struct sql_returning returning;
    struct sql_expr_state **states;         /* by assignment */
    struct dml_keys own, *written;          /* where a row may be met again */
    struct sql_datum *row;                  /* one value for each column of the table */
    struct sql_datum *old;                  /* the one that is updated, as it was */
    struct sql_references *references;      /* NULL: no foreign key is concerned */
    const struct sql_trigger_ops *triggers; /* NULL: the table has none */
    struct sql_trigger_write trigger_write;
    const struct sql_inverted_ops *inverted; /* NULL: the table has no such index */
    txn_savepoint_id read_at;                /* the old rows are as the transaction had them then */
    uint64_t writes_begun;                   /* the statement's */
    uint64_t count;                          /* rows written */
};

void dml_keys_init(struct dml_keys *keys, struct arena *arena);
/* Runs one write, whose input the statement's run gives; as sql_dml_execute. */
enum status dml_write(struct dml_statement *statement, const struct sql_plan *plan, uint64_t *rows,
                      struct sql_run **returned, struct sql_error *error) MUST_CHECK;

/* What is done with one batch of the input. */
typedef enum status (*take_batch)(struct dml *dml, struct sql_eval_context *context,
                                  const struct sql_batch *batch, struct sql_error *error);

/* False: this row was written before. */
bool dml_mark_written(struct dml *dml, struct slice key);
bool dml_was_written(struct dml *dml, struct slice key);
/* Row `at` of the input was written, as dml->row. */
void dml_count(struct dml *dml, uint32_t at);
/* Tells inverted indexes, foreign keys and AFTER triggers of a row, as sql_references_note. */
enum status dml_note(struct dml *dml, const struct sql_datum *old_row,
                     const struct sql_datum *new_row, struct sql_error *error) MUST_CHECK;
/* Row `at` of those to be inserted, with a hidden key of its own if it has one: to dml->row. */
void dml_take_inserted(struct dml *dml, uint32_t at);
/* Applies the assignments to the rows of a batch: dml->changed, which keep to the table's rules.
 * Column c of the table is the batch's places[c]. */
enum status dml_assign(struct dml *dml, struct sql_eval_context *context,
                       const struct sql_batch *batch, const uint32_t *places,
                       struct sql_error *error) MUST_CHECK;
/* Puts the changed row `at` in the place of row `at` of the batch. */
enum status dml_replace(struct dml *dml, const struct sql_batch *batch, const uint32_t *places,
                        uint32_t at, struct sql_error *error) MUST_CHECK;

/* INSERT ... ON CONFLICT (sql_dml_conflict.c). */
enum status dml_insert_or(struct dml *dml, struct sql_eval_context *context,
                          const struct sql_batch *batch, struct sql_error *error) MUST_CHECK;

#endif
