/* sql_escalation.c - see the header. */
#include "sql_escalation.h"

#include "co.h"
#include "retry.h"
#include "sql_activity_service.h"
#include "sql_locks.h"
#include "sql_table_locks.h"
#include "threshold.h"

#define SHORT_WAIT_NS (200 * NS_PER_MS)
#define LONG_WAIT_NS (5 * NS_PER_S)
#define PAUSE_MIN_NS (2 * NS_PER_MS)
#define PAUSE_MAX_NS (100 * NS_PER_MS)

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
    bool is_first = context->txn == NULL || !context->retry.has_statement;
    escalation->earlier_rows = is_first ? 0 : count_rows(escalation);
    if (is_first) escalation->has_relocated = false;
    /* If the lock was refused or released, the following statements do not all ask again. */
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
    const struct sql_escalation *escalation = escalation_of(context);
    return escalation->has_relocated || count_rows(escalation) >= 10 * few_rows(context);
}

void sql_escalation_note_relocation(struct sql_context *context) {
    escalation_of(context)->has_relocated = true;
}

/* Announces the lock. WOULD_BLOCK if another transaction can still write the table. */
static enum status poll_writers(struct sql_context *context, uint64_t table_id, bool skips_blocked,
                                struct sql_error *error) {
    struct arena arena;
    Cairn__SessionList list;
    bool all_answered;
    arena_init_from(&arena, &context->memory);
    enum status status =
        sql_activity_announce(context, table_id, &arena, &list, &all_answered, error);
    for (size_t i = 0; status == STATUS_OK && i < list.n_sessions; i++) {
        const Cairn__SessionLocks *locks = list.sessions[i]->locks;
        if (!locks || list.sessions[i]->pid == context->pid) continue;
        if (skips_blocked && (locks->wait_number != 0 || locks->table_wanted)) continue;
        if (sql_locks_hold_against(locks, table_id, AST_LOCK_NO_KEY_EXCLUSIVE, true))
            status = STATUS_WOULD_BLOCK;
    }
    arena_deinit(&arena);
    return status;
}

/* Takes the lock, and gives earlier writers a few seconds to finish. Those that wait for a lock
 * get only a short time, because it is probably one of this transaction's. */
static enum status escalate(struct sql_context *context, const struct sql_table *table, bool *taken,
                            struct sql_error *error) {
    struct env *env = context->server->options.env;
    struct sql_escalation_table *changed = find_table(escalation_of(context), table->object.id);
    enum ast_table_lock mode =
        changed->removes_keys ? AST_LOCK_EXCLUSIVE : AST_LOCK_NO_KEY_EXCLUSIVE;
    changed->state = SQL_HAS_ASKED;
    TRY(sql_table_locks_escalate(context, table, mode, taken, error));
    if (!*taken) return STATUS_OK;
    uint64_t wait_ns = LONG_WAIT_NS;
    if (context->lock_timeout_ns > 0 && context->lock_timeout_ns < wait_ns)
        wait_ns = context->lock_timeout_ns;
    uint64_t start_ns = env_now_ns(env);
    for (unsigned polls = 0;; polls++) {
        uint64_t waited_ns = env_now_ns(env) - start_ns;
        enum status status =
            poll_writers(context, table->object.id, waited_ns >= SHORT_WAIT_NS, error);
        if (status != STATUS_WOULD_BLOCK) return status;
        if (waited_ns >= wait_ns) return STATUS_OK;
        uint64_t pause_ns =
            backoff_pause_ns(&context->server->prng, PAUSE_MIN_NS, PAUSE_MAX_NS, polls);
        if (co_sleep(env, pause_ns) != STATUS_OK)
            return sql_error_from_status(error, STATUS_CANCELLED);
        sql_statement_go_on(context);
    }
}

enum status sql_escalation_lock_table(struct sql_context *context, const struct sql_table *table,
                                      enum ast_table_lock mode, struct sql_error *error) {
    TRY(sql_table_locks_take(context, table, mode, error));
    const struct sql_escalation_table *changed =
        find_table(escalation_of(context), table->object.id);
    if (!changed || changed->state != SQL_WANTS_TABLE || mode != AST_LOCK_ROW_EXCLUSIVE)
        return STATUS_OK;
    bool taken;
    threshold_note(context->server->options.env, THRESHOLD_ESCALATION_FEW_ROWS);
    TRY(escalate(context, table, &taken, error));
    return taken ? sql_table_locks_catch_up(context, error) : STATUS_OK;
}

/* In the middle of the statement, whose rows so far are locked. At SERIALIZABLE, a row that an
 * earlier writer inserts among them is a conflict too. It must be found before the statement
 * ends. */
static enum status lock_in_place(struct sql_context *context, const struct sql_table *table,
                                 struct sql_error *error) {
    bool taken, serializable = txn_isolation_level(context->txn) == TXN_SERIALIZABLE;
    threshold_note(context->server->options.env, THRESHOLD_ESCALATION_MANY_ROWS);
    TRY(escalate(context, table, &taken, error));
    return taken && serializable ? sql_table_locks_catch_up(context, error) : STATUS_OK;
}

enum status sql_escalation_note_rows(struct sql_context *context, const struct sql_table *table,
                                     uint64_t rows, bool removes_keys, struct sql_error *error) {
    struct sql_escalation *escalation = escalation_of(context);
    struct sql_escalation_table *changed = find_table(escalation, table->object.id);
    if (changed == NULL && escalation->table_count == SQL_ESCALATION_TABLES_MAX) return STATUS_OK;
    if (changed == NULL) {
        changed = &escalation->tables[escalation->table_count++];
        *changed = (struct sql_escalation_table){.id = table->object.id};
    }
    changed->rows += rows;
    changed->removes_keys |= removes_keys;
    bool may_repeat = sql_retry_allows(&context->retry, SQL_RETRY_ON_CONFLICT);
    if (!escalation->may_interrupt || !may_repeat || changed->state != SQL_LOCKS_ROWS ||
        changed->rows < few_rows(context) || count_rows(escalation) < many_rows(context))
        return STATUS_OK;
    return lock_in_place(context, table, error);
}
