/* sql_ddl_enum.c - CREATE TYPE, CREATE DOMAIN, and ALTER TYPE ... ADD VALUE and RENAME VALUE. */
#include "sql_access.h"
#include "sql_binder.h"
#include "sql_catalog_codec.h"
#include "sql_ddl_alter.h"
#include "sql_ddl_global.h"
#include "sql_domain.h"
#include "sql_roles.h"

#define DUPLICATE_OBJECT "42710"

static enum status check_type_name(struct ddl *ddl, const struct ast_relation *name,
                                   struct sql_enum *type) {
    if (name->schema && strncmp(name->schema, "pg_temp", strlen("pg_temp")) == 0) {
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "temporary types are not supported");
    }
    type->name = name->name;
    TRY(ddl_choose_schema(ddl, name, false, &type->schema));
    return ddl_require_free(ddl, AST_TYPE, type->schema, type->name);
}

static enum status check_label(struct ddl *ddl, const struct sql_enum *type, const char *label) {
    if (strlen(label) > SQL_NAME_MAX) {
        (void)sql_error_set(ddl->error, "42602", "invalid enum label \"%s\"", label);
        sql_error_detail(ddl->error, "Labels must be %d bytes or less.", SQL_NAME_MAX);
        return STATUS_INVALID;
    }
    if (sql_enum_find(type, slice_of_string(label)) < 0) return STATUS_OK;
    bool creates = ddl->statement->kind == AST_CREATE_TYPE;
    return sql_error_set(ddl->error, creates ? SQLSTATE_UNIQUE_VIOLATION : DUPLICATE_OBJECT,
                         "enum label \"%s\" already exists", label);
}

/* `values` is type->values, with room for one more. */
static enum status insert_label(struct ddl *ddl, struct sql_enum *type, struct slice *values,
                                uint32_t index, const char *label) {
    const struct slice none = {0};
    TRY(check_label(ddl, type, label));
    if (type->count == SQL_ENUM_LABELS_MAX) {
        return sql_error_set(ddl->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "an enum type can have at most %d labels", SQL_ENUM_LABELS_MAX);
    }
    memmove(values + index + 1, values + index, (type->count - index) * sizeof(*values));
    values[index] =
        sql_enum_between(ddl->arena, index > 0 ? values[index - 1] : none,
                         index < type->count ? values[index] : none, slice_of_string(label));
    type->count++;
    (void)pace_step(arena_pace(ddl->arena), type->count);
    return sql_arena_check(ddl->arena, ddl->error);
}

/* Also sets type->type. */
static enum status store_new_type(struct ddl *ddl, struct sql_object *object,
                                  struct sql_enum *type) {
    TRY(sql_catalog_new_id(ddl->catalog, &object->id, ddl->error));
    type->type = (enum sql_type)sql_table_oid(object->id);
    object->acl.owner = sql_roles_stored_owner(ddl->context);
    return sql_catalog_create_object(ddl->catalog, object, ddl->error);
}

enum status ddl_create_type(struct ddl *ddl) {
    const struct ast_enum *create = ddl->statement->enumeration;
    struct slice *values = ARENA_ARRAY(ddl->arena, struct slice, create->label_count);
    struct sql_enum type = {.values = values};
    TRY(check_type_name(ddl, &create->name, &type));
    for (size_t i = 0; i < create->label_count; i++)
        TRY(insert_label(ddl, &type, values, type.count, create->labels[i]));
    struct sql_enum_type descriptor = {{.kind = AST_TYPE, .schema = type.schema, .name = type.name},
                                       &type};
    return store_new_type(ddl, &descriptor.object, &type);
}

/* The end of the session would drop the domain, and with it columns of permanent tables. */
static enum status refuse_temporary_default(struct ddl *ddl, const struct sql_table_column *value) {
    const char *rest = value->default_text;
    for (uint64_t id = value->sequence_id; id != 0; id = sql_default_next_relation(&rest)) {
        struct sql_catalog_objects named = {0};
        TRY(sql_catalog_read_some(ddl->catalog, (struct sql_catalog_ids){&id, 1}, ddl->arena,
                                  &named, ddl->error));
        if (named.count > 0 && ddl_is_temporary(named.items[0]))
            return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "domains that use temporary objects are not supported");
    }
    return STATUS_OK;
}

enum status ddl_create_domain(struct ddl *ddl) {
    const struct ast_create_table *create = ddl->statement->create_table;
    struct sql_enum type = {0};
    TRY(check_type_name(ddl, &create->relation, &type));
    struct sql_domain domain = {
        .object = {.kind = AST_DOMAIN, .schema = type.schema, .name = type.name}, .type = &type};
    ddl->catalog->changed = true; /* soon; the cache may hold names that are free by now */
    TRY(sql_bind_domain(ddl_build(ddl), create, &domain, ddl->error));
    TRY(sql_access_check_names(ddl->context, NULL, create->columns->default_value, ddl->error));
    TRY(refuse_temporary_default(ddl, &domain.value));
    TRY(store_new_type(ddl, &domain.object, &type));
    /* A check such as 't'::regclass binds here, but would make the descriptor unreadable. */
    return sql_catalog_read_object(ddl->catalog->txn, sql_table_id(type.type), ddl->arena,
                                   &(const struct sql_object *){0}, ddl->error);
}

static enum status change_definition(struct ddl *ddl, struct sql_enum *type) {
    const struct ast_enum *alter = ddl->statement->enumeration;
    struct slice *values = ARENA_ARRAY(ddl->arena, struct slice, (size_t)type->count + 1);
    for (uint32_t i = 0; i < type->count; i++)
        values[i] = type->values[i];
    type->values = values;
    if (!alter->old_label) return insert_label(ddl, type, values, type->count, alter->new_label);
    int index = sql_enum_find(type, slice_of_string(alter->old_label));
    if (index < 0) {
        return sql_error_set(ddl->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "\"%s\" is not an existing enum label", alter->old_label);
    }
    if (alter->action == AST_ENUM_ADD_VALUE)
        return insert_label(ddl, type, values, (uint32_t)index + !alter->before, alter->new_label);
    TRY(check_label(ddl, type, alter->new_label));
    values[index] = sql_enum_relabel(ddl->arena, values[index], slice_of_string(alter->new_label));
    return STATUS_OK;
}

static bool has_enum_type(const void *type, const struct sql_expr *node) {
    return sql_type_enum(node->type) == *(const enum sql_type *)type;
}

/* Marks the generated columns whose expressions use the type. *marks stays NULL if there are
 * none. */
static enum status find_label_readers(struct ddl *ddl, const struct sql_table *table,
                                      enum sql_type type, bool **marks) {
    for (uint32_t c = 0; c < table->column_count; c++) {
        const struct sql_table_column *column = &table->columns[c];
        if (column->generation != AST_STORED) continue;
        /* In bound_value, the cast of a literal label has been folded. */
        struct sql_build build = {.arena = ddl->arena, .as_written = true};
        struct sql_expr *written = NULL;
        TRY(sql_bind_table_text(&build, table, column->default_text, "rules of a table", &written,
                                ddl->error));
        if (!sql_expr_find(written, has_enum_type, &type)) continue;
        if (!*marks) *marks = ARENA_ARRAY(ddl->arena, bool, table->column_count);
        (*marks)[c] = true;
    }
    return STATUS_OK;
}

/* Storing a value gives it its current label (sql_row_rules.h), so a plain copy is enough for the
 * columns of the type itself. */
static enum status relabel_rows(struct ddl *ddl, uint64_t id, enum sql_type type,
                                bool **regenerated) {
    const struct sql_table *table;
    TRY(sql_catalog_view_read_id(ddl->catalog, id, &table, ddl->error));
    struct alter alter = {.ddl = ddl, .table = table};
    TRY(ddl_lock(ddl, table, AST_LOCK_ACCESS_EXCLUSIVE)); /* PostgreSQL rewrites no rows */
    TRY(sql_alter_refuse_busy(table, ddl->error));
    TRY(ddl_refuse_use(ddl, &table->object, "ALTER TABLE"));
    TRY(find_label_readers(ddl, table, type, regenerated));
    return alter_regenerate(&alter, *regenerated);
}

/* Constraints are validated last, because both ends of a foreign key may get the new label. */
static enum status relabel_tables(struct ddl *ddl, const struct sql_graph *graph,
                                  enum sql_type type) {
    bool **regenerated = ARENA_ARRAY(ddl->arena, bool *, graph->count);
    for (size_t i = 0; i < graph->count; i++) {
        const struct sql_object *object = graph->nodes[i].object;
        struct sql_enum_key key = {.type = type};
        if (sql_has_rows(object) && sql_copies_find_type(&object->copies, key))
            TRY(relabel_rows(ddl, object->id, type, &regenerated[i]));
    }
    for (size_t i = 0; i < graph->count; i++) {
        if (!regenerated[i]) continue;
        struct alter alter = {.ddl = ddl};
        TRY(sql_catalog_view_read_id(ddl->catalog, graph->nodes[i].object->id, &alter.table,
                                     ddl->error));
        TRY(alter_check_changed(&alter, regenerated[i]));
    }
    return STATUS_OK;
}

enum status ddl_alter_type(struct ddl *ddl) {
    const struct ast_enum *alter = ddl->statement->enumeration;
    const struct sql_object *old;
    struct sql_graph graph;
    TRY(ddl_find_object(ddl, AST_TYPE, &alter->name, false, &old, &(struct sql_part){0}));
    if (old->kind != AST_TYPE)
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "%s is not an enum",
                             alter->name.name);
    struct sql_enum type = *sql_object_type(old);
    if (alter->if_not_exists && sql_enum_find(&type, slice_of_string(alter->new_label)) >= 0) {
        ddl_notice_skip(ddl, DUPLICATE_OBJECT, "enum label", alter->new_label, "already exists");
        return STATUS_OK;
    }
    TRY(change_definition(ddl, &type));
    struct sql_enum_type changed = *sql_object_enum(old);
    changed.type = &type;
    /* The values that open transactions have written stay valid. */
    if (alter->action == AST_ENUM_ADD_VALUE)
        return ddl_store(ddl, &changed.object, SQL_SPARE_WRITERS);
    ddl->catalog->renamed_label = true;
    TRY(ddl_read_graph(ddl, old, &graph));
    sql_graph_find(&graph, old->id)->changed = &changed.object;
    TRY(ddl_store_changes(ddl, &graph, true, SQL_EXCLUDE_WRITERS));
    return relabel_tables(ddl, &graph, type.type);
}
