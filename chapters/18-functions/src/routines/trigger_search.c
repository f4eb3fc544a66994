/* trigger_search.c - tsvector_update_trigger(vector_column, configuration, text_column, ...).
 *
 * As in PostgreSQL, the arguments are plain strings, which are checked when the trigger fires. */
#include "mem.h"
#include "sql_text.h"
#include "trigger.h"

enum { ARG_VECTOR, ARG_CONFIGURATION, ARG_FIRST_TEXT };

static enum status find_column(const struct sql_table *table, const char *name, bool is_vector,
                               uint32_t *out, struct sql_error *error) {
    int place = sql_table_find_column(table, name);
    if (place < 0)
        return sql_error_set(error, SQLSTATE_UNDEFINED_COLUMN, "%scolumn \"%s\" does not exist",
                             is_vector ? "tsvector " : "", name);
    enum sql_type type = table->columns[place].type.type;
    *out = (uint32_t)place;
    if (is_vector ? type == SQL_TSVECTOR : type == SQL_TEXT || type == SQL_VARCHAR)
        return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATATYPE_MISMATCH, "column \"%s\" is not of %s type", name,
                         is_vector ? "tsvector" : "a character");
}

/* A later chapter defines to_tsvector, so it is called through the registry. */
static enum status to_vector(struct sql_eval_context *eval, const char *configuration,
                             struct slice document, struct sql_datum *out,
                             struct sql_error *error) {
    const enum sql_type types[] = {SQL_REGCONFIG, SQL_TEXT};
    struct sql_datum args[] = {sql_datum_null(SQL_REGCONFIG), sql_datum_text(SQL_TEXT, document)};
    struct sql_resolved resolved;
    if (!strchr(configuration, '.'))
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "text search configuration name \"%s\" must be schema-qualified",
                             configuration);
    TRY(sql_datum_parse(eval->arena, NULL, SQL_TYPED(SQL_REGCONFIG), slice_of_string(configuration),
                        &args[0], error));
    TRY(sql_resolve_function(SLICE_LITERAL("to_tsvector"), types, ARRAY_LEN(types), 0, &resolved,
                             error));
    *out = (struct sql_datum){.type = SQL_TSVECTOR};
    return resolved.function->scalar(eval, args, ARRAY_LEN(args), out, error);
}

enum status trigger_update_vector(struct sql_eval_context *eval, const struct sql_table *table,
                                  const TriggerDescriptor *trigger,
                                  const struct sql_plan_write *update, struct sql_datum *row,
                                  struct sql_error *error) {
    if (!row || trigger->n_args <= ARG_FIRST_TEXT)
        return sql_error_set(error, "39P01", TRIGGER_SEARCH_FUNCTION " %s",
                             row ? "needs a tsvector column, a configuration and a text column"
                                 : "must be fired BEFORE INSERT OR UPDATE, FOR EACH ROW");
    struct buf document = BUF_INIT;
    uint32_t vector = 0, text = 0;
    bool is_stale = !update;
    enum status status = find_column(table, trigger->args[ARG_VECTOR], true, &vector, error);
    for (size_t i = ARG_FIRST_TEXT; i < trigger->n_args && status == STATUS_OK; i++) {
        status = find_column(table, trigger->args[i], false, &text, error);
        for (uint32_t a = 0; update && a < update->assignment_count; a++)
            is_stale |= update->assignments[a].column == text;
        if (status != STATUS_OK || row[text].is_null) continue;
        buf_append_slice(&document, row[text].text);
        buf_append_byte(&document, '\0'); /* ends any markup that the column leaves open */
        status = sql_text_may_grow(eval->arena, &document, error);
    }
    if (status == STATUS_OK && is_stale)
        status = to_vector(eval, trigger->args[ARG_CONFIGURATION], buf_slice(&document),
                           &row[vector], error);
    buf_deinit(&document);
    return status;
}
