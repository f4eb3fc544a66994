/* sql_functions_acl.c - aclexplode: a row for each privilege in a list such as {anna=r*w/bert}.
 *
 * There are no composite types. In FROM the binder calls ACLEXPLODE, which has four columns.
 * Elsewhere a row is the text of a record, "(10,10,SELECT,f)", whose fields the parser takes with
 * GRANT_FIELD. */
#include "scan.h"
#include "sql_array.h"
#include "sql_registry.h"

static const struct sql_rows_column columns[] = {{"grantor", SQL_OID},
                                                 {"grantee", SQL_OID},
                                                 {"privilege_type", SQL_TEXT},
                                                 {"is_grantable", SQL_BOOL}};

struct explosion {
    struct sql_array items;
    uint32_t next;
    struct slice letters; /* those of the current item that are left */
    int64_t grantee, grantor;
};

/* Takes the name of a role, up to `end` or the end of the text. An empty one is PUBLIC. */
static enum status take_role(struct sql_eval_context *context, struct slice *rest, uint8_t end,
                             int64_t *out, struct sql_error *error) {
    size_t len = 0;
    for (bool quoted = false; len < rest->len && (quoted || rest->data[len] != end); len++)
        quoted ^= rest->data[len] == '"';
    const char *name = arena_string(context->arena, slice_of(rest->data, len));
    if (name[0] != '"') name = arena_printf(context->arena, "\"%s\"", name);
    struct sql_datum text = sql_datum_text(SQL_TEXT, slice_of_string(name));
    struct sql_datum role = {.type = SQL_REGROLE};
    *rest = slice_from(*rest, len);
    if (len > 0)
        TRY(sql_object_ask(context->objects, SQL_ASK_OID, &text, 1, context->arena, &role, error));
    *out = role.integer;
    return STATUS_OK;
}

static enum status open_item(struct sql_eval_context *context, struct explosion *state,
                             struct sql_error *error) {
    const struct sql_datum *item = &state->items.elements[state->next++];
    if (item->is_null)
        return sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                             "ACL arrays must not contain null values");
    struct slice rest = item->text;
    TRY(take_role(context, &rest, '=', &state->grantee, error));
    const uint8_t *slash = scan_take(&rest, '=') ? memchr(rest.data, '/', rest.len) : NULL;
    if (!slash) return sql_error_set(error, "22P02", "an ACL item has the form grantee=rw/grantor");
    state->letters = slice_of(rest.data, (size_t)(slash - rest.data));
    rest = slice_from(rest, state->letters.len + 1);
    return take_role(context, &rest, 0, &state->grantor, error);
}

static enum status explode(struct sql_eval_context *context, struct sql_rows *rows,
                           struct sql_datum *out, bool *more, struct sql_error *error) {
    static const char letters[] = "arwdDxtXUCTc";
    static const char *const names[] = {"INSERT",   "SELECT",     "UPDATE",    "DELETE",
                                        "TRUNCATE", "REFERENCES", "TRIGGER",   "EXECUTE",
                                        "USAGE",    "CREATE",     "TEMPORARY", "CONNECT"};
    struct explosion *state = rows->state;
    if (!state) {
        state = rows->state = ARENA_NEW(rows->arena, struct explosion);
        TRY(sql_array_open(rows->arena, &rows->args[0], &state->items, error));
    }
    while (state->letters.len == 0 && state->next < state->items.count)
        TRY(open_item(context, state, error));
    *more = state->letters.len > 0;
    if (!*more) return STATUS_OK;
    const char *letter = memchr(letters, scan_peek(state->letters), ARRAY_LEN(names));
    if (!letter)
        return sql_error_set(error, "22P02", "invalid mode character: must be one of \"%s\"",
                             letters);
    state->letters = slice_from(state->letters, 1);
    out[0] = sql_datum_int(SQL_OID, state->grantor);
    out[1] = sql_datum_int(SQL_OID, state->grantee);
    out[2] = sql_datum_text(SQL_TEXT, slice_of_string(names[letter - letters]));
    out[3] = sql_datum_bool(scan_take(&state->letters, '*'));
    return STATUS_OK;
}

static enum status explode_to_text(struct sql_eval_context *context, struct sql_rows *rows,
                                   struct sql_datum *out, bool *more, struct sql_error *error) {
    struct sql_datum fields[ARRAY_LEN(columns)];
    struct buf record = BUF_INIT;
    TRY(explode(context, rows, fields, more, error));
    if (!*more) return STATUS_OK;
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        buf_append_byte(&record, i == 0 ? '(' : ',');
        sql_datum_print(&fields[i], NULL, &record);
    }
    buf_append_byte(&record, ')');
    return sql_text_take(context, &record, STATUS_OK, out, error);
}

/* (record, the number of a field from 0) */
SCALAR(grant_field) {
    const char *field = arena_string(context->arena, args[0].text);
    for (int64_t i = 0; i <= args[1].integer && field; i++) {
        field = strchr(field, i == 0 ? '(' : ',');
        if (field) field++;
    }
    if (!field)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "selecting a field of a value is not supported");
    out->text = slice_of(field, strcspn(field, ",)"));
    return STATUS_OK;
}

static const struct sql_function functions[] = {
    TYPED_ROW("aclexplode", SQL_TEXT, (SQL_ARRAY(SQL_TEXT)), .volatility = SQL_STABLE,
              .rows = explode_to_text),
    TYPED_ROW("ACLEXPLODE", SQL_OID, (SQL_ARRAY(SQL_TEXT)), .volatility = SQL_STABLE,
              .rows = explode, .columns = columns, .column_count = ARRAY_LEN(columns)),
    TYPED_ROW("GRANT_FIELD", SQL_TEXT, (SQL_TEXT, SQL_INT4), .scalar = grant_field),
};

const struct sql_function_table sql_functions_acl = {functions, ARRAY_LEN(functions)};
