/* sql_escalation.c - see the header. */
#include "sql_escalation.h"

#include "codec.h"
#include "sql_table_locks.h"
#include "threshold.h"
#include "txn_marker.h"

enum {
    FEW_ROWS = 1000,      /* a statement with fewer of a table never locks it */
    MANY_ROWS = 80000,    /* of a transaction; the limit on row locks is 100,000 */
    CONFLICTS_FOR_FEW = 3 /* with many rows, one is enough */
};

static struct sql_escalation *escalation_of(const struct sql_context *context) {
    return &CONTAINER_OF(context, struct sql_session, context)->escalation;
}

static uint64_t few_rows(const struct sql_context *context) {
    return threshold_value(context->server->options.env, THRESHOLD_ESCALATION_FEW_ROWS, FEW_ROWS);
}

static uint64_t many_rows(const struct sql_context *context) {
    return threshold_value(context->server->options.env, THRESHOLD_ESCALATION_MANY_ROWS, MANY_ROWS);
}

static uint64_t count_rows(const struct sql_escalation *escalation) {
    uint64_t rows = escalation->earlier_rows;
    for (size_t i = 0; i < escalation->table_count; i++)
        rows += escalation->tables[i].rows;
    return rows;
}

static struct sql_escalation_table *find_table(struct sql_escalation *escalation, uint64_t id) {
    for (size_t i = 0; i < escalation->table_count; i++)
        if (escalation->tables[i].id == id) return &escalation->tables[i];
    return NULL;
}

void sql_escalation_begin_statement(struct sql_context *context, bool may_interrupt) {
    struct sql_escalation *escalation = escalation_of(context);
    bool is_first = context->txn == NULL || context->statements_done == 0;
    escalation->earlier_rows = is_first ? 0 : count_rows(escalation);
    /* If the lock was refused, the following statements do not all wait for it again. */
    for (size_t i = 0; i < escalation->table_count; i++)
        if (escalation->tables[i].state == SQL_HAS_ASKED) escalation->earlier_rows = 0;
    escalation->table_count = 0;
    escalation->may_interrupt = may_interrupt;
}

bool sql_escalation_begin_attempt(struct sql_context *context, unsigned conflicts) {
    struct sql_escalation *escalation = escalation_of(context);
    bool starves =
        conflicts >= (count_rows(escalation) >= many_rows(context) ? 1 : CONFLICTS_FOR_FEW);
    bool wants_any = false;
    for (size_t i = 0; i < escalation->table_count; i++) {
        struct sql_escalation_table *table = &escalation->tables[i];
        if (table->state == SQL_HAS_ASKED || (starves && table->rows >= few_rows(context)))
            table->state = SQL_WANTS_TABLE;
        wants_any |= table->state == SQL_WANTS_TABLE;
        table->rows = 0;
    }
    return wants_any;
}

bool sql_escalation_is_large(const struct sql_context *context) {
    return count_rows(escalation_of(context)) >= 10 * few_rows(context);
}

enum status sql_escalation_lock_table(struct sql_context *context, const struct sql_table *table,
                                      enum ast_table_lock mode, struct sql_error *error) {
    struct sql_escalation_table *changed = find_table(escalation_of(context), table->id);
    if (changed != NULL && changed->state == SQL_WANTS_TABLE) {
        changed->state = SQL_HAS_ASKED;
        threshold_note(context->server->options.env, THRESHOLD_ESCALATION_FEW_ROWS);
        TRY(sql_table_locks_exclude_writers(context, table, error));
    }
    return sql_table_locks_take(context, table, mode, error);
}

/* Takes the table lock in the middle of the statement. That is as good as a repetition, unless
 * another transaction has written a row since the snapshot: then CONFLICT. */
static enum status lock_in_place(struct sql_context *context, const struct sql_table *table,
                                 struct sql_error *error) {
    TRY(sql_table_locks_exclude_writers_now(context, table, error));
    struct txn *present = txn_begin_beside(context->txn);
    uint8_t prefix[sizeof(uint64_t)];
    struct error lower;
    bool was_written = false;
    store_u64be(prefix, sql_table_storage(table));
    enum status status =
        txn_has_marker_since(present, slice_of(prefix, sizeof(prefix)),
                             txn_read_timestamp(context->txn), &was_written, &lower);
    txn_free(present);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    return was_written ? STATUS_CONFLICT : STATUS_OK;
}

enum status sql_escalation_note_rows(struct sql_context *context, const struct sql_table *table,
                                     uint64_t rows, struct sql_error *error) {
    struct sql_escalation *escalation = escalation_of(context);
    struct sql_escalation_table *changed = find_table(escalation, table->id);
    if (changed == NULL && escalation->table_count == SQL_ESCALATION_TABLES_MAX) return STATUS_OK;
    if (changed == NULL) {
        changed = &escalation->tables[escalation->table_count++];
        *changed = (struct sql_escalation_table){.id = table->id};
    }
    changed->rows += rows;
    bool may_repeat =
        !context->cannot_repeat && !(context->statements_done == 0 && context->gave_out);
    if (!escalation->may_interrupt || !may_repeat || changed->state != SQL_LOCKS_ROWS ||
        changed->rows < few_rows(context) || count_rows(escalation) < many_rows(context) ||
        !sql_table_locks_may_exclude_writers(context, table))
        return STATUS_OK;
    changed->state = SQL_HAS_ASKED;
    threshold_note(context->server->options.env, THRESHOLD_ESCALATION_MANY_ROWS);
    enum status status = lock_in_place(context, table, error);
    if (status == STATUS_OK || status == STATUS_CANCELLED) return status;
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                        "the statement needs a lock on table \"%s\"", table->name);
    error->cause = CAUSE_LOCK_QUEUE;
    return STATUS_CONFLICT;
}
