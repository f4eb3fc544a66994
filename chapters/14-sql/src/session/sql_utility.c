/* sql_utility.c - statements without a plan: SET, SHOW, DISCARD, and calls into other modules.
 *
 * Transaction control is sql_transaction.c; the settings themselves are sql_settings.c. */
#include "sql_utility.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#include "mem.h"
#include "sql_access.h"
#include "sql_advisory.h"
#include "sql_analyze.h"
#include "sql_catalog_store.h"
#include "sql_index_ddl.h"
#include "sql_job.h"
#include "sql_path.h"
#include "sql_portal.h"
#include "sql_references.h"
#include "sql_sequences.h"
#include "sql_settings.h"
#include "sql_sweep.h"
#include "sql_system_internal.h"
#include "sql_transaction.h"
#include "txn_fence.h"

/* ---- rows of text ---------------------------------------------------------------------------- */

/* A result that is made here: rows[i][column]; NULL is NULL. */
struct text_rows {
    struct arena *arena;
    const char ***rows;
    size_t count;
    size_t column_count;
};

static struct text_rows rows_of(const struct sql_command *command) {
    return (struct text_rows){.arena = command->arena,
                              .column_count = command->request->prepared->column_count};
}

static const char **add_row(struct text_rows *rows) {
    ARENA_GROW(rows->arena, rows->rows, rows->count);
    const char **row = ARENA_ARRAY(rows->arena, const char *, rows->column_count);
    rows->rows[rows->count++] = row;
    return row;
}

static enum status give_batch(struct sql_session *session, const struct text_rows *rows,
                              size_t first, uint32_t count, struct sql_error *error) {
    uint32_t column_count = (uint32_t)rows->column_count;
    enum sql_type *types = ARENA_ARRAY(rows->arena, enum sql_type, column_count);
    struct sql_batch batch;
    for (uint32_t c = 0; c < column_count; c++)
        types[c] = SQL_TEXT;
    sql_batch_init(&batch, rows->arena, types, column_count, count);
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t c = 0; c < column_count; c++) {
            const char *text = rows->rows[first + i][c];
            struct sql_datum datum = text == NULL ? sql_datum_null(SQL_TEXT)
                                                  : sql_datum_text(SQL_TEXT, slice_of_string(text));
            sql_column_set(&batch.columns[c], i, &datum);
        }
    }
    sql_batch_set_rows(&batch, count);
    return sql_give_rows(&session->context, &batch, error);
}

static enum status give_texts(struct sql_command *command, const struct text_rows *rows) {
    const struct sql_execution_request *request = command->request;
    if (request->describe)
        TRY(sql_give_columns(&command->session->context, request->prepared, command->error));
    for (size_t first = 0; first < rows->count; first += SQL_BATCH_ROWS) {
        size_t count = rows->count - first;
        if (count > SQL_BATCH_ROWS) count = SQL_BATCH_ROWS;
        TRY(give_batch(command->session, rows, first, (uint32_t)count, command->error));
    }
    return STATUS_OK;
}

/* ---- what a statement returns ---------------------------------------------------------------- */

enum status sql_describe_show(struct sql_session *session, struct sql_prepared *prepared,
                              struct sql_error *error) {
    const char *name = prepared->statement->variable->name;
    (void)session, (void)error;
    if (strcmp(name, "all") == 0)
        sql_describe_texts(prepared, (const char *[]){"name", "setting", "description", NULL});
    else
        sql_describe_texts(prepared, (const char *[]){sql_settings_title(name), NULL});
    return STATUS_OK;
}

enum status sql_describe_feed(struct sql_session *session, struct sql_prepared *prepared,
                              struct sql_error *error) {
    static const char *const holds[] = {"name", "timestamp", "time", "expires", "state", NULL};
    enum ast_feed_action action = prepared->statement->feed->action;
    (void)session, (void)error;
    if (action == AST_FEED_READ) sql_describe_texts(prepared, (const char *[]){"message", NULL});
    if (action == AST_HOLD_SHOW) sql_describe_texts(prepared, holds);
    return STATUS_OK;
}

/* ---- tables ---------------------------------------------------------------------------------- */

enum status sql_command_show_tables(struct sql_command *command) {
    struct sql_session *session = command->session;
    struct text_rows rows = rows_of(command);
    struct sql_catalog_names names;
    sql_transaction(&session->context);
    TRY(sql_catalog_list(&session->context.catalog, command->arena, &names, command->error));
    for (size_t i = 0; i < names.count; i++) {
        enum ast_relation_kind kind;
        if (names.items[i].schema[0] == '\0') continue;
        enum status status = sql_catalog_read_kind(&session->context.catalog, names.items[i].what,
                                                   &kind, command->error);
        if (status != STATUS_NOT_FOUND) TRY(status);
        if (status == STATUS_NOT_FOUND || kind == AST_INDEX || !sql_kind(kind)->relkind) continue;
        const char **row = add_row(&rows);
        row[0] = names.items[i].schema;
        row[1] = names.items[i].name;
    }
    return give_texts(command, &rows);
}

/* The message may quote a row, so a role that only monitors others sees just the code. */
static const char *job_error(struct sql_command *command, const JobDescriptor *job, uint32_t role) {
    if (sql_roles_include(sql_roles_current(&command->session->context), role)) return job->message;
    return arena_printf(command->arena, "SQLSTATE %s", job->sqlstate);
}

enum status sql_command_show_jobs(struct sql_command *command) {
    struct sql_session *session = command->session;
    struct text_rows rows = rows_of(command);
    struct error lower;
    JobDescriptor **jobs;
    size_t count;
    enum status status =
        sql_job_list(sql_transaction(&session->context), command->arena, &jobs, &count, &lower);
    if (status != STATUS_OK) return sql_error_from(command->error, &lower);
    for (size_t i = 0; i < count; i++) {
        uint32_t role = jobs[i]->role != 0 ? jobs[i]->role : SQL_ROLE_ADMINISTRATOR;
        if (!sql_access_may_observe(&session->context, role)) continue;
        const char **row = add_row(&rows);
        bool failed = jobs[i]->sqlstate[0] != '\0';
        row[0] = arena_printf(command->arena, "%" PRIu64, jobs[i]->id);
        row[1] = arena_printf(command->arena, "%s %s", jobs[i]->kind, jobs[i]->what);
        row[2] = arena_printf(command->arena, "%" PRIu64, jobs[i]->rows + jobs[i]->run_entries);
        row[3] = !jobs[i]->finished ? "running" : failed ? "taken back" : "done";
        row[4] = arena_printf(command->arena, "%" PRIu64, jobs[i]->node_id);
        row[5] = failed ? job_error(command, jobs[i], role) : NULL;
    }
    return give_texts(command, &rows);
}

static const char *key_position(const struct sql_table *table, uint32_t column,
                                struct arena *arena) {
    for (uint32_t k = 0; k < table->key_count; k++) {
        if (table->key[k] == column) return arena_printf(arena, "%u", k + 1);
    }
    return NULL;
}

enum status sql_command_show_columns(struct sql_command *command) {
    struct sql_session *session = command->session;
    struct text_rows rows = rows_of(command);
    const struct ast_relation *relation = command->statement->relation;
    struct sql_catalog_pins pins = {0};
    const struct sql_table *table;
    sql_transaction(&session->context);
    session->context.catalog.pins = &pins;
    enum status status = sql_catalog_read_relation(&session->context.catalog, relation, false,
                                                   &table, command->error);
    session->context.catalog.pins = NULL;
    if (status == STATUS_INVALID) sql_error_locate(command->error, relation->position);
    for (uint32_t c = 0; status == STATUS_OK && c < table->column_count; c++) {
        const struct sql_table_column *column = &table->columns[c];
        if (!sql_column_is_visible(column)) continue;
        const char **row = add_row(&rows);
        row[0] = column->name;
        row[1] = sql_type_format(command->arena, column->type.type, column->type.typmod);
        struct sql_build build = {.arena = command->arena,
                                  .enums = table->object.copies.enums,
                                  .enum_count = table->object.copies.enum_count};
        if (sql_type_enum(column->type.type))
            row[1] = sql_build_type_name(&build, column->type.type);
        if (column->domain) row[1] = sql_build_type_name(&build, column->domain);
        row[2] = column->not_null ? "not null" : "";
        row[3] = column->default_text;
        row[4] = key_position(table, c, command->arena);
    }
    if (status == STATUS_OK) status = give_texts(command, &rows);
    sql_catalog_pins_release(&pins);
    return status;
}

/* ---- settings -------------------------------------------------------------------------------- */

/* A change of the session's user undoes SET ROLE. */
static void end_role_with(struct sql_session *session, const struct ast_variable *variable) {
    struct sql_error ignored;
    if (strcmp(variable->name, "session_authorization") != 0) return;
    sql_settings_remember(session, "role", variable->local);
    (void)!sql_session_set(session, "role", "none", &ignored);
}

enum status sql_command_set(struct sql_command *command) {
    struct sql_session *session = command->session;
    const struct ast_variable *variable = command->statement->variable;
    /* In a pipeline it still holds until the Sync. */
    if (variable->local && !sql_command_is_in_block(command)) {
        sql_notice(&session->context, SQL_WARNING, SQLSTATE_NO_ACTIVE_TRANSACTION,
                   "SET LOCAL can only be used in transaction blocks");
    }
    sql_settings_remember(session, variable->name, variable->local);
    end_role_with(session, variable);
    if (variable->value == NULL) return sql_settings_reset(session, variable->name, command->error);
    return sql_session_set(session, variable->name, variable->value, command->error);
}

enum status sql_command_reset(struct sql_command *command) {
    struct sql_session *session = command->session;
    const struct ast_variable *variable = command->statement->variable;
    bool all = strcmp(variable->name, "all") == 0;
    sql_settings_remember(session, all ? NULL : variable->name, false);
    end_role_with(session, variable);
    if (!all) return sql_settings_reset(session, variable->name, command->error);
    sql_settings_reset_all(session);
    return STATUS_OK;
}

static enum status show_all(struct sql_command *command) {
    struct text_rows rows = rows_of(command);
    for (size_t i = 0; sql_settings_name(i) != NULL; i++) {
        const char **row = add_row(&rows);
        row[0] = sql_settings_name(i);
        row[1] = sql_session_show(command->session, row[0]);
        row[2] = "";
    }
    return give_texts(command, &rows);
}

enum status sql_command_show(struct sql_command *command) {
    struct sql_session *session = command->session;
    struct text_rows rows = rows_of(command);
    const struct ast_variable *variable = command->statement->variable;
    if (strcmp(variable->name, "all") == 0) return show_all(command);
    const char *value = sql_session_show(session, variable->name);
    if (value == NULL) return sql_settings_unknown(variable->name, command->error);
    add_row(&rows)[0] = value;
    return give_texts(command, &rows);
}

static bool ends_with_word(struct slice text, const char *word) {
    size_t len = strlen(word);
    return text.len > len && strncasecmp((const char *)text.data + text.len - len, word, len) == 0;
}

static void discard_temporary(struct sql_context *context) {
    sql_sweep_note_temporary(context);
    sql_path_discard_temporary(context);
}

/* Of plans, sequences and temporary tables there is nothing to discard. The running statement is
 * not in the session's list, or a portal holds it. */
enum status sql_command_discard(struct sql_command *command) {
    struct sql_session *session = command->session;
    struct sql_context *context = &session->context;
    const struct ast_statement *statement = command->statement;
    sql_set_tag(command->tag, statement->discard_all                         ? "DISCARD ALL"
                              : ends_with_word(statement->text, "plans")     ? "DISCARD PLANS"
                              : ends_with_word(statement->text, "sequences") ? "DISCARD SEQUENCES"
                                                                             : "DISCARD TEMP");
    if (statement->discard_all || ends_with_word(statement->text, "sequences"))
        sql_sequences_forget(context);
    bool temporary = strcmp(command->tag, "DISCARD TEMP") == 0;
    if (temporary && context->state != TRANSACTION_IDLE) {
        return sql_error_set(command->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "DISCARD TEMP inside a transaction block is not supported");
    }
    if (temporary) discard_temporary(context);
    if (!statement->discard_all) return STATUS_OK;
    if (context->state != TRANSACTION_IDLE) {
        return sql_error_set(command->error, SQLSTATE_ACTIVE_TRANSACTION,
                             "DISCARD ALL cannot run inside a transaction block");
    }
    sql_portals_close(session, SQL_PORTALS_DECLARED);
    sql_prepared_close_all(session);
    TRY(sql_settings_reset(session, "session_authorization", command->error));
    TRY(sql_settings_reset(session, "role", command->error));
    sql_settings_reset_all(session);
    discard_temporary(context);
    sql_advisory_end(session, SQL_ADVISORY_UNLOCK_ALL);
    sql_advisory_settle(session);
    return sql_plugins_discard(context, command->error);
}

/* ---- VACUUM, ANALYZE, CLUSTER ---------------------------------------------------------------- */

/* Only ANALYZE has something to do; but the tables must be there, and the place be right. */
enum status sql_command_tables(struct sql_command *command) {
    struct sql_session *session = command->session;
    const struct ast_tables *tables = command->statement->tables;
    bool in_block = session->context.state != TRANSACTION_IDLE;
    if (strcmp(tables->command, "VACUUM") == 0 && in_block) {
        return sql_error_set(command->error, SQLSTATE_ACTIVE_TRANSACTION,
                             "VACUUM cannot run inside a transaction block");
    }
    return sql_analyze(&session->context, tables, command->arena, command->error);
}

/* ---- others ---------------------------------------------------------------------------------- */

enum status sql_command_cancel_job(struct sql_command *command) {
    return sql_job_cancel(&command->session->context, command->statement->job_id, command->error);
}

enum status sql_command_create_index(struct sql_command *command) {
    struct sql_context *context = &command->session->context;
    const struct sql_inverted_ops *unused;
    const struct bound_create_index *create = command->request->prepared->bound->create_index;
    /* The binding may come from the cache. Taking the lock repeats the statement if it is stale. */
    if (!create->concurrently && !sql_is_alone(context, command->request->last))
        TRY(sql_lock_for_change(context, create->table, AST_LOCK_SHARE, false, command->error));
    if (create->index.method == SQL_GIN)
        TRY(sql_plugins_inverted(context->server, &unused, command->error));
    TRY(sql_create_index(context, command->request, command->error));
    const char *method = command->statement->create_index->method;
    if (method && strcmp(method, "gist") == 0)
        sql_notice(context, SQL_NOTICE, "00000", "substituting access method \"gin\" for \"gist\"");
    return STATUS_OK;
}

/* Sets the mode of all constraints of that name in one schema. */
static enum status set_constraints_in(struct sql_command *command, const char *schema,
                                      const char *name, bool *found) {
    struct sql_context *context = &command->session->context;
    bool deferred = command->statement->tables->deferred;
    struct sql_system *system;
    TRY(system_for(context, &(struct system_lookup){.scope = SYSTEM_ALL}, &system, command->error));
    for (size_t i = 0; i < system->constraint_count; i++) {
        const struct system_constraint *constraint = &system->constraints[i];
        if (strcmp(constraint->name, name) != 0 || strcmp(constraint->object->schema, schema) != 0)
            continue;
        *found = true;
        if (constraint->key && constraint->key->deferrable)
            TRY(sql_references_set_mode(context, constraint->object->id, name, deferred,
                                        command->error));
        else if (deferred)
            return sql_error_set(command->error, SQLSTATE_WRONG_OBJECT_TYPE,
                                 "constraint \"%s\" is not deferrable", name);
    }
    return STATUS_OK;
}

static enum status set_constraints(struct sql_command *command) {
    struct sql_context *context = &command->session->context;
    const struct ast_tables *names = command->statement->tables;
    if (names->count == 0)
        return sql_references_set_mode(context, 0, NULL, names->deferred, command->error);
    for (size_t i = 0; i < names->count; i++) {
        const struct ast_relation *name = &names->items[i];
        const char *const written[] = {name->schema, NULL};
        bool found = false;
        for (const char *const *at = name->schema ? written : context->path.names; *at && !found;
             at++)
            TRY(set_constraints_in(command, *at, name->name, &found));
        if (found) continue;
        TRY(sql_catalog_check_schema(&context->catalog, name->schema, command->error));
        return sql_error_set(command->error, SQLSTATE_UNDEFINED_OBJECT,
                             "constraint \"%s\" does not exist", name->name);
    }
    return STATUS_OK;
}

/* Its checks cannot be repeated, so they pass the fences that those at the commit would pass. */
enum status sql_command_set_constraints(struct sql_command *command) {
    struct sql_context *context = &command->session->context;
    if (context->txn != NULL) txn_let_reads_pass(context->txn, true);
    enum status status = set_constraints(command);
    if (context->txn != NULL) txn_let_reads_pass(context->txn, false);
    return status;
}

/* Without a plug-in LISTEN is refused, so there is never a subscription to end. */
enum status sql_command_unlisten(struct sql_command *command) {
    (void)command;
    return STATUS_OK;
}

enum status sql_command_feed(struct sql_command *command) {
    const struct sql_server_options *options = &command->session->context.server->options;
    if (options->execute_feed == NULL) return sql_command_unsupported(command);
    return options->execute_feed(command->session, command->request, command->arena, command->tag,
                                 command->error);
}

enum status sql_command_unsupported(struct sql_command *command) {
    return sql_error_set(command->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "this statement is not supported");
}
