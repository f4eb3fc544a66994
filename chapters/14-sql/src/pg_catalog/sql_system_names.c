/* sql_system_names.c - names to OIDs and back: what regclass and its kin print and read. */
#include "mem.h"
#include "sql_access.h"
#include "sql_catalog_store.h"
#include "sql_database.h"
#include "sql_lexer.h"
#include "sql_system_calls.h"
#include "sql_system_globals.h"

/* ---- identifiers ----------------------------------------------------------------------------- */

static const char *skip_blanks(const char *text) { return text + strspn(text, " \t\n\r\f\v"); }

/* One identifier, quoted or not, from the beginning of *text into `out`. */
static bool take_identifier(const char **text, char *out) {
    const char *at = skip_blanks(*text);
    bool quoted = *at == '"';
    size_t len = 0;
    bool closed = false;
    if (quoted) at++;
    for (; *at != '\0'; at++) {
        closed = quoted && *at == '"' && *++at != '"';
        if (closed) break;
        if (!quoted && (*at == '.' || skip_blanks(at) != at)) break;
        bool upper = !quoted && *at >= 'A' && *at <= 'Z';
        out[len++] = upper ? (char)(*at | 0x20) : *at;
    }
    out[len] = '\0';
    *text = skip_blanks(at);
    return closed == quoted && len > 0;
}

enum { PARTS_MAX = 3, NAME_TEXT_MAX_BYTES = 1000 };

/* 'public."Stone"' to its parts, of which it keeps the first three. 0: it is no name. */
static size_t split_name(struct arena *arena, struct slice name, const char *parts[PARTS_MAX]) {
    size_t count = 0;
    if (name.len > NAME_TEXT_MAX_BYTES) return 0;
    const char *text = arena_string(arena, name);
    do {
        char *part = arena_alloc(arena, strlen(text) + 1);
        if (!take_identifier(&text, part)) return 0;
        part[sql_text_fit(SQL_NAME, slice_of_string(part)).len] = '\0';
        if (count < PARTS_MAX) parts[count] = part;
        count++;
    } while (*text == '.' && text++);
    return *text == '\0' ? count : 0;
}

/* ---- schemas --------------------------------------------------------------------------------- */

static const struct {
    const char *name;
    uint32_t oid;
} schemas[] = {{"pg_catalog", OID_PG_CATALOG},
               {"public", OID_PUBLIC},
               {"information_schema", OID_INFORMATION_SCHEMA}};

uint32_t system_schema_oid(const struct sql_system *system, const char *schema) {
    for (size_t i = 0; i < system->schema_count; i++) {
        if (strcmp(system->schemas[i]->name, schema) == 0)
            return sql_table_oid(system->schemas[i]->id);
    }
    for (size_t i = 0; i < ARRAY_LEN(schemas); i++) {
        if (strcmp(schemas[i].name, schema) == 0) return schemas[i].oid;
    }
    return 0;
}

static void add_schema(struct system_rows *rows, uint32_t oid, const char *name,
                       struct sql_acl acl) {
    ROW(rows, number(oid), text(name), number(sql_acl_owner(&acl)),
        system_acl_text(rows->system->context, &acl, &rows->system->arena));
}

void system_list_schemas(struct system_rows *rows) {
    const struct sql_context *context = rows->system->context;
    const DatabaseDescriptor *database =
        sql_database_by_id(context->identity.globals, context->catalog.database_id);
    struct sql_acl public = sql_acl_of_public_schema(database, &rows->system->arena), none = {0};
    for (size_t i = 0; i < ARRAY_LEN(schemas); i++)
        add_schema(rows, schemas[i].oid, schemas[i].name,
                   schemas[i].oid == OID_PUBLIC ? public : none);
    for (size_t i = 0; i < rows->system->schema_count; i++) {
        const struct sql_object *schema = rows->system->schemas[i];
        add_schema(rows, sql_table_oid(schema->id), schema->name, schema->acl);
    }
}

const char *system_schema_name(const struct sql_system *system, uint32_t oid) {
    for (size_t i = 0; i < system->schema_count; i++) {
        if (sql_table_oid(system->schemas[i]->id) == oid) return system->schemas[i]->name;
    }
    for (size_t i = 0; i < ARRAY_LEN(schemas); i++) {
        if (schemas[i].oid == oid) return schemas[i].name;
    }
    return NULL;
}

/* ---- from names ------------------------------------------------------------------------------ */

/* PostgreSQL's word for what a type of OIDs stands for, and its SQLSTATE where there is none. */
static enum status not_found(enum sql_type type, const char *name, struct sql_error *error) {
    switch (type) {
    case SQL_REGCLASS:
        return sql_error_set(error, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" does not exist",
                             name);
    case SQL_REGPROC:
        return sql_error_set(error, SQLSTATE_UNDEFINED_FUNCTION, "function \"%s\" does not exist",
                             name);
    case SQL_REGNAMESPACE:
        return sql_error_set(error, "3F000", "schema \"%s\" does not exist", name);
    case SQL_REGROLE:
        return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT, "role \"%s\" does not exist", name);
    default:
        return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT, "type \"%s\" does not exist", name);
    }
}

static enum status find_index(struct sql_context *context, const char *schema, const char *name,
                              bool needs_usage, uint32_t *out, struct sql_error *error) {
    struct sql_catalog_name what;
    const struct sql_object *table;
    TRY(sql_catalog_read_name(&context->catalog, schema, name, &what, error));
    *out = system_index_oid(what.table_id, what.index_id);
    if (!needs_usage || context->identity.role == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    TRY(sql_catalog_view_find_object(&context->catalog, what.table_id, &table, error));
    return sql_access_check_usage(context, table, error);
}

/* *out stays as it is if there is none. */
static enum status find_relation(struct sql_context *context, const char *schema, const char *name,
                                 bool needs_usage, uint32_t *out, struct sql_error *error) {
    struct sql_catalog_pins pins = {0};
    struct sql_catalog_pins *outer = context->catalog.pins;
    const struct sql_object *object;
    context->catalog.pins = outer != NULL ? outer : &pins; /* a binding needs it for longer */
    context->catalog.loose = system_reads_loosely(context);
    enum status status = sql_system_find_table(context, schema, name, &object, error);
    context->catalog.loose = false;
    if (status == STATUS_NOT_FOUND) {
        status = STATUS_OK;
    } else if (status == STATUS_INVALID) {
        status = find_index(context, schema, name, needs_usage, out, error);
    } else if (status == STATUS_OK && sql_is_relation(object)) {
        *out = sql_table_oid(object->id);
        if (needs_usage) status = sql_access_check_usage(context, object, error);
    }
    context->catalog.pins = outer;
    sql_catalog_pins_release(&pins);
    return status;
}

static enum status find_schema(struct sql_context *context, const char *name, uint32_t *out,
                               struct sql_error *error) {
    struct sql_system *system;
    TRY(system_for(context, &(struct system_lookup){.scope = SYSTEM_SCHEMAS}, &system, error));
    *out = system_schema_oid(system, name);
    return STATUS_OK;
}

static enum status find_role(struct sql_context *context, const char *name, uint32_t *out,
                             struct sql_error *error) {
    const RoleDescriptor *role;
    TRY(system_read_globals(context, error));
    TRY(sql_role_find(context, name, &role, error));
    *out = role->oid;
    return STATUS_OK;
}

enum status system_find_oid(struct sql_context *context, struct arena *arena, enum sql_type type,
                            struct slice text, bool needs_usage, uint32_t *out,
                            struct sql_error *error) {
    enum sql_type named;
    const char *parts[PARTS_MAX];
    size_t count = split_name(arena, text, parts);
    size_t most = type == SQL_REGNAMESPACE || type == SQL_REGROLE ? 1 : PARTS_MAX;
    bool is_unknown = slice_equal(text, SLICE_LITERAL("unknown")); /* as pg_typeof says it */
    /* double precision */
    if (type == SQL_REGTYPE && (is_unknown || sql_type_by_name(text, &named))) {
        *out = sql_type_info(is_unknown ? SQL_UNKNOWN : named)->oid;
        return STATUS_OK;
    }
    if (type == SQL_REGTYPE) return system_parse_type(context, arena, text, out, error);
    if (type == SQL_REGPROC && text.len > 0 && text.data[text.len - 1] == ')')
        return system_parse_signature(arena, text, out, error);
    if (count == 0 || (count > 1 && most == 1))
        return sql_error_set(error, "42602", "invalid name syntax");
    if (count > most) {
        return sql_error_set(error, SQLSTATE_SYNTAX_ERROR,
                             "improper relation name (too many dotted names): %.*s", (int)text.len,
                             (const char *)text.data);
    }
    if (count == PARTS_MAX) TRY(sql_database_check_qualifier(context, parts[0], error));
    const char *schema = count >= 2 ? parts[count - 2] : NULL;
    const char *name = parts[count - 1];
    bool in_catalog = schema == NULL || strcmp(schema, "pg_catalog") == 0;
    *out = 0;
    if (type == SQL_REGCLASS) TRY(find_relation(context, schema, name, needs_usage, out, error));
    if (type == SQL_REGPROC && in_catalog) *out = system_function_oid(name);
    if (type == SQL_REGNAMESPACE) TRY(find_schema(context, name, out, error));
    if (type == SQL_REGROLE) TRY(find_role(context, name, out, error));
    if (*out != 0) return STATUS_OK;
    uint32_t schema_oid = 0;
    if (schema == NULL) return not_found(type, name, error);
    TRY(find_schema(context, schema, &schema_oid, error));
    if (schema_oid == 0) return not_found(SQL_REGNAMESPACE, schema, error);
    return not_found(type, arena_printf(arena, "%s.%s", schema, name), error);
}

/* ---- from OIDs ------------------------------------------------------------------------------- */

bool system_is_visible(const struct sql_system *system, const char *schema, const char *name) {
    const char *const *path = system->context->catalog.path, *const *at = path;
    if (strcmp(schema, "pg_catalog") == 0) return true;
    while (*at != NULL && strcmp(*at, schema) != 0)
        at++;
    if (*at == NULL || sql_system_has_table(system->context, NULL, name)) return false;
    while (path < at && !system_has_relation(system, *path, name))
        path++;
    return path == at;
}

/* Without quotes; *schema stays NULL if the name alone finds it. */
static const char *plain_name(const struct sql_system *system, enum sql_type type, uint32_t oid,
                              const char **schema) {
    const struct system_relation *relation = system_find_relation(system, oid);
    switch (type) {
    case SQL_REGCLASS:
        if (relation == NULL) return NULL;
        if (!system_is_visible(system, relation->table->object.schema, relation->name))
            *schema = relation->table->object.schema;
        return relation->name;
    case SQL_REGPROC:
        return system_function_name(oid);
    case SQL_REGNAMESPACE:
        return system_schema_name(system, oid);
    default: /* REGROLE */
        return sql_role_name(system->context, oid);
    }
}

const char *system_name_of(struct sql_system *system, enum sql_type type, uint32_t oid) {
    const char *schema = NULL;
    if (type == SQL_REGTYPE) return system_type_name(system, oid);
    const char *name = plain_name(system, type, oid, &schema);
    return name == NULL ? NULL : sql_quote_qualified(&system->arena, schema, name);
}

/* ---- for clients ----------------------------------------------------------------------------- */

static enum status show_column(struct sql_context *context, struct arena *names,
                               const struct sql_batch *batch, struct sql_column *column,
                               struct sql_error *error) {
    struct sql_eval_context eval = {.arena = names, .objects = &context->objects};
    struct sql_column oids = *column;
    sql_column_init(column, names, SQL_TEXT, batch->row_count);
    for (uint32_t i = 0; i < batch->selection.count; i++) {
        uint32_t row = sql_selected(batch->selection, i);
        struct sql_datum value = sql_column_get(&oids, row);
        TRY(sql_cast_datum(&eval, &value, SQL_TYPED(SQL_TEXT), SQL_CAST_EXPLICIT, &value, error));
        sql_column_set(column, row, &value);
    }
    return sql_arena_check(names, error);
}

enum status sql_system_show(struct sql_context *context, struct arena *names,
                            bool (*is_binary)(const struct sql_context *context, size_t column),
                            struct sql_batch *batch, struct sql_error *error) {
    struct sql_column *columns = NULL;
    for (uint32_t c = 0; c < batch->column_count; c++) {
        if (!sql_type_has_names(batch->columns[c].type) || is_binary(context, c)) continue;
        if (columns == NULL)
            columns = arena_dup(names, batch->columns, sizeof(*columns) * batch->column_count);
        TRY(show_column(context, names, batch, &columns[c], error));
    }
    if (columns != NULL) batch->columns = columns;
    return STATUS_OK;
}
