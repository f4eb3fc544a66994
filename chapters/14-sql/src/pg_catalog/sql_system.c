/* sql_system.c - the system's tables: their descriptors, and their rows in the
 * form in which the executor takes them. What the tables say is in sql_system_*.c. */
#include "sql_system.h"

#include <assert.h>
#include <stdlib.h>

#include "mem.h"
#include "row_codec.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_datetime.h"
#include "sql_parser.h"
#include "sql_system_calls.h"
#include "sql_system_globals.h"

/* ---- descriptors ----------------------------------------------------------------------------- */

struct shape {
    struct sql_table table;
    const struct system_table *source;
    const struct sql_datum *constants;
};

struct sql_system_shapes {
    struct arena arena;
    struct shape *shapes; /* NULL: not needed yet */
    size_t count;
};

void sql_system_shapes_free(struct sql_system_shapes *shapes) {
    arena_deinit(&shapes->arena);
    mem_free(shapes);
}

/* "amtype char=i"; without a type: *type as it is. */
static void parse_column(struct arena *arena, char *text, enum sql_type *type,
                         struct sql_table_column *column, struct sql_datum *constant) {
    struct sql_error error;
    char *value = strchr(text, '=');
    if (value != NULL) *value++ = '\0';
    char *type_name = strchr(text, ' ');
    if (type_name != NULL) *type_name++ = '\0';
    /* What we have no type for is shown as text. */
    if (type_name != NULL && !sql_type_by_name(slice_of_string(type_name), type))
        *type = type_name[0] == '_' ? SQL_ARRAY(SQL_TEXT) : SQL_TEXT;
    column->name = text;
    column->type = SQL_TYPED(*type);
    *constant = sql_datum_null(value == NULL ? SQL_UNKNOWN : *type);
    if (value == NULL || strcmp(value, "NULL") == 0) return;
    enum status status =
        sql_datum_parse(arena, NULL, SQL_TYPED(*type), slice_of_string(value), constant, &error);
    assert(status == STATUS_OK);
}

/* Among those that are made already. */
static enum status find_before(void *context, const char *schema, const char *name,
                               const struct sql_object **out, struct sql_error *error) {
    const struct sql_system_shapes *shapes = context;
    (void)error;
    if (schema == NULL) schema = "pg_catalog";
    for (size_t i = 0; i < shapes->count; i++) {
        *out = &shapes->shapes[i].table.object;
        if (strcmp((*out)->name, name) == 0 && strcmp((*out)->schema, schema) == 0)
            return STATUS_OK;
    }
    *out = NULL;
    return STATUS_NOT_FOUND;
}

/* Sets columns and constants. */
static void parse_columns(struct arena *arena, const char *text, struct shape *shape) {
    uint32_t count = 0;
    struct sql_table_column *columns = NULL;
    struct sql_datum *constants = NULL;
    enum sql_type type = SQL_TEXT;
    char *rest = arena_strdup(arena, text);
    while (rest != NULL) {
        char *column = rest;
        rest = strstr(rest, ", ");
        if (rest != NULL) *rest = '\0', rest += 2;
        ARENA_GROW(arena, columns, count);
        ARENA_GROW(arena, constants, count);
        parse_column(arena, column, &type, &columns[count], &constants[count]);
        count++;
    }
    shape->table.columns = columns;
    shape->table.column_count = count;
    shape->constants = constants;
}

/* A view has the columns of its query, which knows the tables before it. */
static void bind_columns(struct sql_system_shapes *shapes, struct shape *shape) {
    struct arena *arena = &shapes->arena;
    struct sql_catalog catalog = {shapes, find_before};
    struct sql_build build = {.arena = arena, .params_fixed = true};
    struct sql_error error;
    struct ast_script script;
    struct bound_statement *bound;
    shape->table.query = shape->source->columns;
    enum status status = sql_parse(arena, slice_of_string(shape->table.query), &script, &error);
    if (status == STATUS_OK)
        status = sql_bind(&build, &catalog, script.statements[0], &bound, &error);
    assert(status == STATUS_OK);
    uint32_t count;
    const struct bound_column *from = bound_statement_columns(arena, bound, &count);
    struct sql_table_column *columns = ARENA_ARRAY(arena, struct sql_table_column, count);
    for (uint32_t i = 0; i < count; i++)
        columns[i] = (struct sql_table_column){.name = from[i].name, .type = from[i].type};
    shape->table.columns = columns;
    shape->table.column_count = count;
}

/* The hidden key of tables that declare none. */
static void add_key(struct arena *arena, struct sql_table *table) {
    uint32_t count = table->column_count;
    struct sql_table_column *columns = ARENA_ARRAY(arena, struct sql_table_column, count + 1);
    uint32_t *key = ARENA_ARRAY(arena, uint32_t, 1);
    memcpy(columns, table->columns, sizeof(*columns) * count);
    columns[count] = (struct sql_table_column){
        .name = SQL_ROWID_NAME, .type = SQL_TYPED(SQL_INT8), .not_null = true, .hidden = true};
    for (uint32_t i = 0; i <= count; i++)
        columns[i].id = i + 1;
    *key = count;
    table->columns = columns;
    table->column_count = count + 1;
    table->key = key;
    table->key_count = 1;
    system_add_indexes(arena, table, columns);
}

static void make_shape(struct sql_system_shapes *shapes, const struct system_schema *schema,
                       const struct system_table *source) {
    struct shape *shape = &shapes->shapes[shapes->count];
    struct sql_error error;
    shape->source = source;
    shape->table = (struct sql_table){.object.id = SQL_SYSTEM_TABLES + source->oid,
                                      .object.schema = schema->name,
                                      .object.name = source->name};
    if (strncmp(source->columns, "SELECT ", 7) == 0)
        bind_columns(shapes, shape);
    else
        parse_columns(&shapes->arena, source->columns, shape);
    add_key(&shapes->arena, &shape->table);
    enum status status = sql_bind_indexes(&shapes->arena, &shape->table, &error);
    assert(status == STATUS_OK);
    shapes->count++;
}

/* Not at their first use: a deeply nested statement may have too little stack left for that. */
struct sql_system_shapes *sql_system_shapes_new(const struct sql_upcalls *upcalls) {
    const struct system_schema *const system_schemas[] = {
        &system_relations,      &system_sequences, &system_depend,        &system_types,
        &system_server,         &system_globals,   &system_enums,         &system_extensions,
        &system_standard_empty, &system_activity,  upcalls->locks_tables, &system_privileges,
        &system_views,          &system_standard,  &system_statistics,    upcalls->session_tables,
        &system_time_zones};
    struct sql_system_shapes *shapes = MEM_NEW(struct sql_system_shapes);
    size_t count = 0;
    for (size_t s = 0; s < ARRAY_LEN(system_schemas); s++)
        count += system_schemas[s]->count;
    shapes->shapes = ARENA_ARRAY(&shapes->arena, struct shape, count);
    for (size_t s = 0; s < ARRAY_LEN(system_schemas); s++) {
        for (size_t i = 0; i < system_schemas[s]->count; i++) {
            make_shape(shapes, system_schemas[s], &system_schemas[s]->tables[i]);
        }
    }
    return shapes;
}

/* As if pg_catalog stood first in the search path. */
static const struct sql_table *find_shape(struct sql_system_shapes *shapes, const char *schema,
                                          const char *name) {
    const struct sql_object *found = NULL;
    struct sql_error ignored;
    if (schema == NULL && strncmp(name, "pg_", 3) != 0) return NULL;
    if (schema != NULL && strcmp(schema, "public") == 0) return NULL;
    (void)!find_before(shapes, schema, name, &found, &ignored);
    return found ? sql_object_table(found) : NULL;
}

/* Views that programs know from PostgreSQL and we have not: "does not exist" would mislead. */
static const char left_out[] = " pg_stats ";

enum status sql_system_find_table(void *arg, const char *schema, const char *name,
                                  const struct sql_object **out, struct sql_error *error) {
    struct sql_context *context = arg;
    const struct sql_table *shape = find_shape(context->server->system, schema, name);
    *out = shape ? &shape->object : NULL;
    if (shape) return STATUS_OK;
    bool in_catalog = schema == NULL || strcmp(schema, "pg_catalog") == 0;
    if (in_catalog && strncmp(name, "pg_", 3) == 0 &&
        sql_is_among(slice_of_string(name), left_out)) {
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED, "view %s is not supported",
                             name);
    }
    return sql_catalog_view_find(&context->catalog, schema, name, out, error);
}

bool sql_system_has_schema(const char *name) {
    return strcmp(name, "pg_catalog") == 0 || strcmp(name, "information_schema") == 0;
}

bool sql_system_has_table(struct sql_context *context, const char *schema, const char *name) {
    return find_shape(context->server->system, schema, name) != NULL;
}

const struct sql_table *system_table_at(struct sql_context *context, size_t i) {
    struct sql_system_shapes *shapes = context->server->system;
    return i < shapes->count ? &shapes->shapes[i].table : NULL;
}

bool system_is_empty(const struct sql_table *table) {
    return CONTAINER_OF(table, struct shape, table)->source->list == NULL;
}

/* ---- rows ------------------------------------------------------------------------------------ */

static bool may_add(struct system_rows *rows) {
    enum { STEPS_A_ROW = 1000 };
    struct arena *arena = &rows->system->arena;
    if (rows->status == STATUS_OK) rows->status = sql_budget_check(arena->budget, 0, rows->error);
    return rows->status == STATUS_OK && pace_step(arena_pace(arena), STEPS_A_ROW);
}

/* Integers and texts take the column's type as they are; an array comes as a text. */
static struct sql_datum to_type(struct system_rows *rows, struct sql_datum value,
                                enum sql_type type) {
    if (value.is_null || !sql_type_is_array(type)) {
        value.type = type;
        return value;
    }
    if (rows->status == STATUS_OK)
        rows->status = sql_datum_parse(&rows->system->arena, NULL, SQL_TYPED(type), value.text,
                                       &value, rows->error);
    return rows->status == STATUS_OK ? value : sql_datum_null(type);
}

void system_add_row(struct system_rows *rows, const struct sql_datum *values, size_t count) {
    const struct sql_table *table = rows->table;
    struct arena *arena = &rows->system->arena;
    uint32_t visible = table->column_count - 1;
    uint32_t row = rows->page.count;
    struct sql_datum key = number(row);
    struct buf bytes = BUF_INIT;
    size_t given = 0;
    if (!may_add(rows)) return; /* whoever made the cursor finds out why */
    struct row_field *fields = mem_zalloc(sizeof(*fields) * visible);
    for (uint32_t c = 0; c < visible; c++) {
        bool constant = rows->constants[c].type != SQL_UNKNOWN;
        fields[c].column_id = c + 1;
        fields[c].value = constant ? rows->constants[c]
                                   : to_type(rows, values[given++], table->columns[c].type.type);
    }
    assert(given == count);
    ARENA_GROW(arena, rows->keys, row);
    ARENA_GROW(arena, rows->values, row);
    row_key_prefix(&bytes, table->object.id, SQL_PRIMARY_INDEX_ID);
    row_key_put(&bytes, &key);
    rows->keys[row] = arena_dup_slice(arena, buf_slice(&bytes));
    buf_clear(&bytes);
    row_value_encode(&bytes, fields, visible);
    rows->values[row] = arena_dup_slice(arena, buf_slice(&bytes));
    system_index_row(rows, fields);
    rows->page.count++;
    buf_deinit(&bytes);
    mem_free(fields);
}

void system_list_nothing(struct system_rows *rows) { (void)rows; }

enum status system_make_rows(struct sql_system *system, const struct sql_table *table,
                             const struct system_rows **out, struct sql_error *error) {
    const struct shape *shape = CONTAINER_OF(table, struct shape, table);
    struct system_rows *rows = system->made;
    while (rows != NULL && rows->table != table)
        rows = rows->next;
    if (rows == NULL) {
        rows = ARENA_NEW(&system->arena, struct system_rows);
        *rows = (struct system_rows){.system = system, .table = table, .next = system->made};
        rows->constants = shape->constants;
        rows->error = error;
        if (shape->source->list != NULL) {
            shape->source->list(rows);
            sql_plugins_list_rows(system->context->server, rows);
        }
        TRY(rows->status);
        TRY(system_check_calls(system, error));
        TRY(sql_pace_check(arena_pace(&system->arena), error));
        TRY(sql_arena_check(&system->arena, error));
        rows->page.keys = rows->keys;
        rows->page.values = rows->values;
        system_sort_entries(rows);
        system->made = rows;
    }
    *out = rows;
    return STATUS_OK;
}
