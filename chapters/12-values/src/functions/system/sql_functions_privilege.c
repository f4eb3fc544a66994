/* sql_functions_privilege.c - has_table_privilege and the other privilege inquiry functions.
 *
 * The arguments are checked here, as PostgreSQL does: an unknown name or privilege is an error, and
 * an unknown OID gives NULL. The catalog has the answer. Everyone may use functions and types. */
#include <ctype.h>

#include "scan.h"
#include "sql_datetime.h"
#include "sql_registry.h"

/* One privilege, in any case, with or without a grant option. `known`: as for sql_is_among. */
static bool is_privilege(struct slice text, const char *known) {
    char lower[48];
    if (text.len == 0 || text.len >= sizeof lower) return false;
    for (size_t i = 0; i < text.len; i++)
        lower[i] = (char)tolower(text.data[i]);
    lower[text.len] = '\0';
    size_t len = strcspn(lower, " ");
    bool of_role = strstr(known, " member ") != NULL;
    return sql_is_among(slice_of(lower, len), known) &&
           (len == text.len || strcmp(lower + len, " with grant option") == 0 ||
            (of_role && strcmp(lower + len, " with admin option") == 0));
}

/* Who is asked about, and on what. */
struct inquiry {
    enum sql_question question;
    struct sql_datum user, object;
};

/* The user is the first argument if there are more than `without_user`. */
#define USER(without_user) (arg_count > (without_user) ? args[0] : sql_datum_null(SQL_OID))

static enum status ask(struct sql_eval_context *context, const struct inquiry *inquiry,
                       struct slice privilege, struct sql_datum *out, struct sql_error *error) {
    size_t len = strcspn(arena_string(context->arena, privilege), " ");
    const struct sql_datum args[] = {inquiry->user, inquiry->object,
                                     sql_datum_text(SQL_TEXT, slice_of(privilege.data, len)),
                                     sql_datum_bool(len < privilege.len)};
    return sql_object_ask(context->objects, inquiry->question, args, ARRAY_LEN(args),
                          context->arena, out, error);
}

/* Answers whether any privilege of the comma-separated `list` is held. */
static enum status grant(struct sql_eval_context *context, struct inquiry inquiry,
                         struct slice list, const char *known, struct sql_datum *out,
                         struct sql_error *error) {
    bool built_in = inquiry.object.type == SQL_REGPROC && inquiry.object.integer < SQL_USER_TYPES;
    out->boolean = built_in || inquiry.object.type == SQL_REGTYPE;
    do {
        size_t len = 0;
        while (len < list.len && list.data[len] != ',')
            len++;
        struct slice item = scan_trim(slice_of(list.data, len));
        if (!is_privilege(item, known)) {
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                 "unrecognized privilege type: \"%.*s\"", (int)item.len,
                                 (const char *)item.data);
        }
        if (!out->boolean && !out->is_null) TRY(ask(context, &inquiry, item, out, error));
        list = slice_from(list, len);
    } while (scan_take(&list, ','));
    return STATUS_OK;
}

struct object {
    struct sql_datum oid;
    struct sql_datum name; /* NULL: nothing has this OID */
};

/* `arg` is a name or an OID; `kind` is REGCLASS or a type like it. */
static enum status find_object(struct sql_eval_context *context, enum sql_type kind,
                               const struct sql_datum *arg, struct object *out,
                               struct sql_error *error) {
    *out = (struct object){.oid = {.type = kind}, .name = {.type = SQL_TEXT}};
    if (arg->type == SQL_TEXT)
        TRY(sql_object_ask(context->objects, SQL_ASK_OID, arg, 1, context->arena, &out->oid,
                           error));
    else
        out->oid.integer = arg->integer;
    return sql_object_ask(context->objects, SQL_ASK_NAME, &out->oid, 1, context->arena, &out->name,
                          error);
}

/* `args`: the object and the list of privileges. */
static enum status grant_on(struct sql_eval_context *context, struct sql_datum user,
                            enum sql_type kind, const struct sql_datum *args, const char *known,
                            struct sql_datum *out, struct sql_error *error) {
    struct object object;
    TRY(find_object(context, kind, &args[0], &object, error));
    out->is_null = object.name.is_null;
    return grant(context, (struct inquiry){SQL_ASK_PRIVILEGE, user, object.oid}, args[1].text,
                 known, out, error);
}

static const char column_privileges[] = " select insert update references ";

SCALAR(on_table) {
    return grant_on(context, USER(2), SQL_REGCLASS, args + arg_count - 2,
                    " select insert update delete truncate references trigger rule ", out, error);
}

SCALAR(on_any_column) {
    return grant_on(context, USER(2), SQL_REGCLASS, args + arg_count - 2, column_privileges, out,
                    error);
}

SCALAR(on_column) {
    struct object table;
    TRY(find_object(context, SQL_REGCLASS, &args[arg_count - 3], &table, error));
    const struct sql_datum column = args[arg_count - 2], question[] = {table.oid, column};
    struct sql_datum found = {.type = SQL_TEXT};
    TRY(sql_object_ask(context->objects, SQL_ASK_COLUMN, question, 2, context->arena, &found,
                       error));
    if (found.is_null && !table.name.is_null && column.type == SQL_TEXT) {
        return sql_error_set(error, SQLSTATE_UNDEFINED_COLUMN,
                             "column \"%s\" of relation \"%s\" does not exist",
                             arena_string(context->arena, column.text),
                             arena_string(context->arena, table.name.text));
    }
    out->is_null = found.is_null;
    return grant(context, (struct inquiry){SQL_ASK_PRIVILEGE, USER(3), table.oid},
                 args[arg_count - 1].text, column_privileges, out, error);
}

SCALAR(on_sequence) {
    struct object sequence;
    TRY(find_object(context, SQL_REGCLASS, &args[arg_count - 2], &sequence, error));
    TRY(sql_object_ask(context->objects, SQL_ASK_IS_SEQUENCE, &sequence.oid, 1, context->arena, out,
                       error));
    out->is_null = sequence.name.is_null;
    if (!out->is_null && !out->boolean) {
        return sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a sequence",
                             arena_string(context->arena, sequence.name.text));
    }
    return grant(context, (struct inquiry){SQL_ASK_PRIVILEGE, USER(2), sequence.oid},
                 args[arg_count - 1].text, " usage select update ", out, error);
}

/* Unlike the other names, that of a schema is not parsed as an identifier. */
SCALAR(on_schema) {
    struct sql_datum quoted[] = {args[arg_count - 2], args[arg_count - 1]};
    if (quoted[0].type == SQL_TEXT) {
        TRY(sql_object_ask(context->objects, SQL_ASK_IDENTIFIER, &args[arg_count - 2], 1,
                           context->arena, &quoted[0], error));
    }
    return grant_on(context, USER(2), SQL_REGNAMESPACE, quoted, " create usage ", out, error);
}

/* For a built-in function the name is enough, because its signature may not be PostgreSQL's. */
SCALAR(on_function) {
    struct sql_datum named[] = {args[arg_count - 2], args[arg_count - 1]},
                     oid = {.type = SQL_REGPROC};
    struct sql_error ignored = {0};
    enum status status = grant_on(context, USER(2), SQL_REGPROC, named, " execute ", out, error);
    if (status == STATUS_OK || named[0].type != SQL_TEXT ||
        strcmp(error->sqlstate, SQLSTATE_UNDEFINED_FUNCTION) != 0)
        return status;
    named[0].text.len = strcspn(arena_string(context->arena, named[0].text), "(");
    if (sql_object_ask(context->objects, SQL_ASK_OID, named, 1, context->arena, &oid, &ignored) !=
            STATUS_OK ||
        oid.integer >= SQL_USER_TYPES)
        return status;
    sql_error_clear(error);
    return grant_on(context, USER(2), SQL_REGPROC, named, " execute ", out, error);
}

SCALAR(on_type) {
    return grant_on(context, USER(2), SQL_REGTYPE, args + arg_count - 2, " usage ", out, error);
}

SCALAR(on_database) {
    return grant(context, (struct inquiry){SQL_ASK_PRIVILEGE, USER(2), args[arg_count - 2]},
                 args[arg_count - 1].text, " create connect temporary temp ", out, error);
}

SCALAR(on_role) {
    return grant(context, (struct inquiry){SQL_ASK_MEMBERSHIP, USER(2), args[arg_count - 2]},
                 args[arg_count - 1].text, " member usage ", out, error);
}

/* The user is the current one, or is given by name or by OID. */
#define FOR_USERS(name, function, ...)                                                             \
    STABLE_ROW(name, SQL_BOOL, function, __VA_ARGS__),                                             \
        STABLE_ROW(name, SQL_BOOL, function, SQL_NAME, __VA_ARGS__),                               \
        STABLE_ROW(name, SQL_BOOL, function, SQL_OID, __VA_ARGS__)
/* The object is given by name or by OID. */
#define INQUIRY(name, function, ...)                                                               \
    FOR_USERS(name, function, SQL_TEXT, __VA_ARGS__),                                              \
        FOR_USERS(name, function, SQL_OID, __VA_ARGS__)

static const struct sql_function functions[] = {
    INQUIRY("has_table_privilege", on_table, SQL_TEXT),
    INQUIRY("has_any_column_privilege", on_any_column, SQL_TEXT),
    INQUIRY("has_column_privilege", on_column, SQL_TEXT, SQL_TEXT),
    INQUIRY("has_column_privilege", on_column, SQL_INT4, SQL_TEXT),
    INQUIRY("has_sequence_privilege", on_sequence, SQL_TEXT),
    INQUIRY("has_schema_privilege", on_schema, SQL_TEXT),
    INQUIRY("has_function_privilege", on_function, SQL_TEXT),
    INQUIRY("has_type_privilege", on_type, SQL_TEXT),
    INQUIRY("has_database_privilege", on_database, SQL_TEXT),
    INQUIRY("pg_has_role", on_role, SQL_TEXT),
};

const struct sql_function_table sql_functions_privilege = {functions, ARRAY_LEN(functions)};
