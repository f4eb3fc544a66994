/* sql_utility.c - statements without a plan: SET, SHOW, DISCARD. Those that change
 * the catalog are sql_ddl.c.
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
#include "sql_ddl.h"
#include "sql_index_ddl.h"
#include "sql_job.h"
#include "sql_portal.h"
#include "sql_settings.h"
#include "sql_transaction.h"

void sql_notice_skip(struct sql_session *session, const char *sqlstate, const char *what,
                     const char *name, const char *why) {
    char message[SQL_MESSAGE_MAX];
    snprintf(message, sizeof message, "%s \"%s\" %s, skipping", what, name, why);
    sql_notice(session, SQL_NOTICE, sqlstate, message);
}

/* ---- rows of text ---------------------------------------------------------------------------- */

/* A result that is made here: rows[i][column]; NULL is NULL. */
struct text_rows {
    struct arena *arena;
    const char ***rows;
    size_t count;
    size_t column_count;
};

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
    return sql_give_rows(session, &batch, error);
}

static enum status give_texts(struct sql_session *session,
                              const struct sql_execution_request *request,
                              const struct text_rows *rows, struct sql_error *error) {
    if (request->describe) TRY(sql_give_columns(session, request->prepared, error));
    for (size_t first = 0; first < rows->count; first += SQL_BATCH_ROWS) {
        size_t count = rows->count - first;
        if (count > SQL_BATCH_ROWS) count = SQL_BATCH_ROWS;
        TRY(give_batch(session, rows, first, (uint32_t)count, error));
    }
    return STATUS_OK;
}

/* ---- what a statement returns ---------------------------------------------------------------- */

static const char *const show_all_columns[] = {"name", "setting", "description"};
static const char *const read_feed_columns[] = {"message"};
static const char *const show_holds_columns[] = {"name", "timestamp", "time", "expires", "state"};
static const char *const show_tables_columns[] = {"schema", "name"};
static const char *const show_jobs_columns[] = {"job", "what", "rows", "state", "node", "error"};
static const char *const show_columns_columns[] = {"column", "type", "nullable", "default",
                                                   "primary_key"};

static void describe(struct sql_prepared *prepared, const char *const *names, size_t count) {
    prepared->columns = ARENA_ARRAY(&prepared->arena, struct sql_result_column, count + 1);
    prepared->column_count = count;
    for (size_t i = 0; i < count; i++) {
        prepared->columns[i] =
            (struct sql_result_column){.name = names[i], .type = SQL_TYPED(SQL_TEXT)};
    }
}

#define DESCRIBE(prepared, names) describe((prepared), (names), ARRAY_LEN(names))

void sql_utility_describe(struct sql_prepared *prepared) {
    const struct ast_statement *statement = prepared->statement;
    prepared->column_count = 0;
    if (statement->kind == AST_SHOW_TABLES) {
        DESCRIBE(prepared, show_tables_columns);
    } else if (statement->kind == AST_FEED && statement->feed->action == AST_FEED_READ) {
        DESCRIBE(prepared, read_feed_columns);
    } else if (statement->kind == AST_FEED && statement->feed->action == AST_HOLD_SHOW) {
        DESCRIBE(prepared, show_holds_columns);
    } else if (statement->kind == AST_SHOW_JOBS) {
        DESCRIBE(prepared, show_jobs_columns);
    } else if (statement->kind == AST_SHOW_COLUMNS) {
        DESCRIBE(prepared, show_columns_columns);
    } else if (statement->kind == AST_SHOW && strcmp(statement->variable->name, "all") == 0) {
        DESCRIBE(prepared, show_all_columns);
    } else if (statement->kind == AST_SHOW) {
        const char *title = sql_settings_title(statement->variable->name);
        describe(prepared, &title, 1);
    }
}

/* ---- tables ---------------------------------------------------------------------------------- */

static enum status find_table(struct sql_session *session, struct sql_catalog_pins *pins,
                              const struct ast_relation *relation, const struct sql_table **out,
                              struct sql_error *error) {
    session->catalog.pins = pins;
    enum status status =
        sql_catalog_view_read(&session->catalog, relation->schema, relation->name, out, error);
    session->catalog.pins = NULL;
    return status;
}

static enum status show_tables(struct sql_session *session,
                               const struct sql_execution_request *request, struct text_rows *rows,
                               struct sql_error *error) {
    struct sql_catalog_names names;
    sql_transaction(session);
    TRY(sql_catalog_list(&session->catalog, rows->arena, &names, error));
    for (size_t i = 0; i < names.count; i++) {
        if (names.items[i].what.index_id != 0 || names.items[i].schema[0] == '\0') continue;
        struct sql_table table = {0};
        TRY(sql_catalog_read_uncached(session->txn, names.items[i].what.table_id, rows->arena,
                                      &table, error));
        if (table.kind == AST_TYPE) continue;
        const char **row = add_row(rows);
        row[0] = names.items[i].schema;
        row[1] = names.items[i].name;
    }
    return give_texts(session, request, rows, error);
}

static enum status show_jobs(struct sql_session *session,
                             const struct sql_execution_request *request, struct text_rows *rows,
                             struct sql_error *error) {
    struct error lower;
    JobDescriptor **jobs;
    size_t count;
    enum status status = sql_job_list(sql_transaction(session), rows->arena, &jobs, &count, &lower);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    for (size_t i = 0; i < count; i++) {
        uint32_t role = jobs[i]->role != 0 ? jobs[i]->role : SQL_ROLE_ADMINISTRATOR;
        if (!sql_access_may_observe(session, role)) continue;
        const char **row = add_row(rows);
        bool failed = jobs[i]->sqlstate[0] != '\0';
        row[0] = arena_printf(rows->arena, "%" PRIu64, jobs[i]->id);
        row[1] = arena_printf(rows->arena, "%s %s", jobs[i]->kind, jobs[i]->what);
        row[2] = arena_printf(rows->arena, "%" PRIu64, jobs[i]->rows);
        row[3] = failed ? "taken back" : jobs[i]->finished ? "done" : "running";
        row[4] = arena_printf(rows->arena, "%" PRIu64, jobs[i]->node_id);
        row[5] = failed ? jobs[i]->message : NULL;
    }
    return give_texts(session, request, rows, error);
}

static const char *key_position(const struct sql_table *table, uint32_t column,
                                struct arena *arena) {
    for (uint32_t k = 0; k < table->key_count; k++) {
        if (table->key[k] == column) return arena_printf(arena, "%u", k + 1);
    }
    return NULL;
}

static enum status show_columns(struct sql_session *session,
                                const struct sql_execution_request *request, struct text_rows *rows,
                                struct sql_error *error) {
    const struct ast_relation *relation = request->prepared->statement->relation;
    struct sql_catalog_pins pins = {0};
    const struct sql_table *table;
    sql_transaction(session);
    enum status status = find_table(session, &pins, relation, &table, error);
    if (status == STATUS_NOT_FOUND) {
        return sql_error_set_at(error, relation->position, SQLSTATE_UNDEFINED_TABLE,
                                "relation \"%s\" does not exist", relation->name);
    }
    TRY(status);
    for (uint32_t c = 0; c < table->column_count; c++) {
        const struct sql_table_column *column = &table->columns[c];
        if (!sql_column_is_visible(column)) continue;
        const char **row = add_row(rows);
        row[0] = column->name;
        row[1] = sql_type_format(rows->arena, column->type.type, column->type.typmod);
        struct sql_build build = {
            .arena = rows->arena, .enums = table->enums, .enum_count = table->enum_count};
        if (sql_type_enum(column->type.type))
            row[1] = sql_build_type_name(&build, column->type.type);
        row[2] = column->not_null ? "not null" : "";
        row[3] = column->default_text;
        row[4] = key_position(table, c, rows->arena);
    }
    status = give_texts(session, request, rows, error);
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

static enum status set_variable(struct sql_session *session, const struct ast_variable *variable,
                                char *tag, struct sql_error *error) {
    sql_set_tag(tag, "SET");
    if (variable->local && session->state == TRANSACTION_IDLE) {
        sql_notice(session, SQL_WARNING, SQLSTATE_NO_ACTIVE_TRANSACTION,
                   "SET LOCAL can only be used in transaction blocks");
        return STATUS_OK;
    }
    sql_settings_remember(session, variable->name, variable->local);
    end_role_with(session, variable);
    if (variable->value == NULL) return sql_settings_reset(session, variable->name, error);
    return sql_session_set(session, variable->name, variable->value, error);
}

static enum status reset_variable(struct sql_session *session, const struct ast_variable *variable,
                                  char *tag, struct sql_error *error) {
    sql_set_tag(tag, "RESET");
    bool all = strcmp(variable->name, "all") == 0;
    sql_settings_remember(session, all ? NULL : variable->name, false);
    end_role_with(session, variable);
    if (!all) return sql_settings_reset(session, variable->name, error);
    sql_settings_reset_all(session);
    return STATUS_OK;
}

static enum status show_all(struct sql_session *session,
                            const struct sql_execution_request *request, struct text_rows *rows,
                            struct sql_error *error) {
    for (size_t i = 0; i < sql_settings_count(); i++) {
        const char **row = add_row(rows);
        row[0] = sql_settings_name(i);
        row[1] = sql_session_show(session, row[0]);
        row[2] = "";
    }
    return give_texts(session, request, rows, error);
}

static enum status show_variable(struct sql_session *session,
                                 const struct sql_execution_request *request,
                                 struct text_rows *rows, struct sql_error *error) {
    const struct ast_variable *variable = request->prepared->statement->variable;
    if (strcmp(variable->name, "all") == 0) return show_all(session, request, rows, error);
    const char *value = sql_session_show(session, variable->name);
    if (value == NULL) return sql_settings_unknown(variable->name, error);
    add_row(rows)[0] = value;
    return give_texts(session, request, rows, error);
}

static bool ends_with_word(struct slice text, const char *word) {
    size_t len = strlen(word);
    return text.len > len && strncasecmp((const char *)text.data + text.len - len, word, len) == 0;
}

/* Of plans, sequences and temporary tables there is nothing to discard. The running statement is
 * not in the session's list, or a portal holds it. */
static enum status discard(struct sql_session *session, const struct ast_statement *statement,
                           char *tag, struct sql_error *error) {
    sql_set_tag(tag, statement->discard_all                         ? "DISCARD ALL"
                     : ends_with_word(statement->text, "plans")     ? "DISCARD PLANS"
                     : ends_with_word(statement->text, "sequences") ? "DISCARD SEQUENCES"
                                                                    : "DISCARD TEMP");
    if (statement->discard_all || ends_with_word(statement->text, "sequences"))
        sql_sequences_forget(session);
    bool temporary = strcmp(tag, "DISCARD TEMP") == 0;
    if (temporary && session->state != TRANSACTION_IDLE) {
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "DISCARD TEMP inside a transaction block is not supported");
    }
    if (temporary) sql_path_discard_temporary(session);
    if (!statement->discard_all) return STATUS_OK;
    if (session->state != TRANSACTION_IDLE) {
        return sql_error_set(error, SQLSTATE_ACTIVE_TRANSACTION,
                             "DISCARD ALL cannot run inside a transaction block");
    }
    sql_portals_close(session, SQL_PORTALS_DECLARED);
    sql_prepared_close_all(session);
    TRY(sql_settings_reset(session, "session_authorization", error));
    TRY(sql_settings_reset(session, "role", error));
    sql_settings_reset_all(session);
    sql_path_discard_temporary(session);
    sql_advisory_end(session, SQL_ADVISORY_UNLOCK_ALL);
    sql_advisory_settle(session);
    return STATUS_OK;
}

/* ---- VACUUM, ANALYZE, LOCK TABLE ------------------------------------------------------------- */

/* Only ANALYZE has something to do; but the tables must be there, and the place be right. */
static enum status look_at_tables(struct sql_session *session, const struct ast_tables *tables,
                                  struct arena *arena, char *tag, struct sql_error *error) {
    bool in_block = session->state != TRANSACTION_IDLE;
    sql_set_tag(tag, tables->command);
    if (strcmp(tables->command, "VACUUM") == 0 && in_block) {
        return sql_error_set(error, SQLSTATE_ACTIVE_TRANSACTION,
                             "VACUUM cannot run inside a transaction block");
    }
    if (strcmp(tables->command, "LOCK TABLE") == 0 && !in_block) {
        return sql_error_set(error, SQLSTATE_NO_ACTIVE_TRANSACTION,
                             "LOCK TABLE can only be used in transaction blocks");
    }
    for (size_t i = 0; i < tables->count; i++) {
        struct sql_catalog_pins pins = {0};
        const struct sql_table *table;
        enum status status = find_table(session, &pins, &tables->items[i], &table, error);
        sql_catalog_pins_release(&pins);
        if (status != STATUS_NOT_FOUND) TRY(status);
        if (status == STATUS_OK) continue;
        return sql_error_set(error, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" does not exist",
                             tables->items[i].name);
    }
    return tables->analyze ? sql_analyze(session, tables, arena, error) : STATUS_OK;
}

/* ---- which ----------------------------------------------------------------------------------- */

static enum status execute(struct sql_session *session, const struct sql_execution_request *request,
                           struct arena *arena, char *tag, struct sql_error *error) {
    const struct ast_statement *statement = request->prepared->statement;
    struct text_rows rows = {.arena = arena, .column_count = request->prepared->column_count};
    if (sql_ddl_tag(statement) != NULL) {
        sql_set_tag(tag, sql_ddl_tag(statement));
        return sql_ddl_execute(session, request, arena, tag, error);
    }
    if (statement->kind == AST_FEED && session->server->options.execute_feed != NULL)
        return session->server->options.execute_feed(session, request, arena, tag, error);
    switch (statement->kind) {
    case AST_CREATE_INDEX:
        sql_set_tag(tag, "CREATE INDEX");
        return sql_create_index(session, request, error);
    case AST_DROP_INDEX:
        sql_set_tag(tag, "DROP INDEX");
        return sql_drop_index(session, statement->drop_index, request->last, arena, error);
    case AST_TABLES:
        return look_at_tables(session, statement->tables, arena, tag, error);
    case AST_SET:
        return set_variable(session, statement->variable, tag, error);
    case AST_RESET:
        return reset_variable(session, statement->variable, tag, error);
    case AST_SET_CONSTRAINTS:
        sql_set_tag(tag, "SET CONSTRAINTS");
        session->deferral.mode = statement->deferred ? CONSTRAINTS_DEFERRED : CONSTRAINTS_IMMEDIATE;
        return statement->deferred ? STATUS_OK : sql_references_settle_deferred(session, error);
    case AST_UNLISTEN: /* LISTEN is refused, so there is never a subscription to end */
        sql_set_tag(tag, "UNLISTEN");
        return STATUS_OK;
    case AST_DISCARD:
        return discard(session, statement, tag, error);
    case AST_SHOW:
        sql_set_tag(tag, "SHOW");
        return show_variable(session, request, &rows, error);
    case AST_SHOW_TABLES:
        sql_set_tag(tag, "SHOW");
        return show_tables(session, request, &rows, error);
    case AST_SHOW_JOBS:
        sql_set_tag(tag, "SHOW");
        return show_jobs(session, request, &rows, error);
    case AST_SHOW_COLUMNS:
        sql_set_tag(tag, "SHOW");
        return show_columns(session, request, &rows, error);
    default:
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "this statement is not supported");
    }
}

enum status sql_utility_execute(struct sql_session *session,
                                const struct sql_execution_request *request, char *tag,
                                struct sql_error *error) {
    struct arena arena;
    arena_init_from(&arena, request->memory);
    enum status status = execute(session, request, &arena, tag, error);
    arena_deinit(&arena);
    return status;
}
