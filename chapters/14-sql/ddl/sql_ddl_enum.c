/* sql_ddl_enum.c - CREATE TYPE and ALTER TYPE, and the columns that DROP TYPE cascades to.
 *
 * ALTER TYPE also stores every descriptor that uses the type (sql_catalog_enum.h). Expressions and
 * views are kept as text, so a rename binds them with the old definition and writes them out with
 * the new one. */
#include "feature_level.h"
#include "mem.h"
#include "sql_catalog_enum.h"
#include "sql_ddl_alter.h"
#include "sql_tree.h"

#define DUPLICATE_OBJECT "42710"

static enum status check_type_name(struct ddl *ddl, const struct ast_relation *name,
                                   struct sql_enum *type) {
    struct sql_catalog_name existing;
    if (name->schema && strncmp(name->schema, "pg_temp", strlen("pg_temp")) == 0) {
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "temporary types are not supported");
    }
    type->name = name->name;
    TRY(ddl_choose_schema(ddl, name, false, &type->schema));
    enum status status =
        sql_catalog_read_name(ddl->catalog, type->schema, type->name, &existing, ddl->error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return sql_error_set(ddl->error, DUPLICATE_OBJECT, "type \"%s\" already exists", type->name);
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

enum status ddl_create_type(struct ddl *ddl) {
    const struct ast_enum *create = ddl->statement->enumeration;
    struct slice *values = ARENA_ARRAY(ddl->arena, struct slice, create->label_count);
    struct sql_enum type = {.values = values};
    struct error lower;
    if (feature_require(ddl->context->server->options.features, FEATURE_LEVEL_1, "CREATE TYPE",
                        &lower) != STATUS_OK)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", lower.message);
    TRY(check_type_name(ddl, &create->name, &type));
    for (size_t i = 0; i < create->label_count; i++)
        TRY(insert_label(ddl, &type, values, type.count, create->labels[i]));
    struct sql_table descriptor = ddl_rowless(AST_TYPE, type.schema, type.name);
    TRY(sql_catalog_new_id(ddl->catalog, &descriptor.id, ddl->error));
    type.type = (enum sql_type)sql_table_oid(descriptor.id);
    descriptor.enums = &type;
    descriptor.enum_count = 1;
    return sql_catalog_create_table(ddl->catalog, &descriptor, ddl->error);
}

static enum status change_definition(struct ddl *ddl, struct sql_enum *type) {
    const struct ast_enum *alter = ddl->statement->enumeration;
    if (alter->action == AST_ENUM_RENAME) {
        struct ast_relation name = alter->new_name;
        if (!name.schema) name.schema = type->schema;
        if (!name.name) name.name = type->name;
        return check_type_name(ddl, &name, type);
    }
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

static enum status rename_in_table(struct ddl *ddl, const struct sql_enum *type,
                                   struct sql_table *table) {
    struct sql_build *build = ddl_build(ddl);
    struct sql_error *error = ddl->error;
    struct sql_table_column *columns =
        arena_dup(ddl->arena, table->columns, table->column_count * sizeof(*columns));
    struct sql_table_check *checks =
        arena_dup(ddl->arena, table->checks, table->check_count * sizeof(*checks));
    struct sql_index *indexes =
        arena_dup(ddl->arena, table->indexes, table->index_count * sizeof(*indexes));
    TRY(sql_alter_refuse_busy(table, error));
    table->columns = columns;
    table->checks = checks;
    table->indexes = indexes;
    for (uint32_t i = 0; i < table->column_count; i++)
        TRY(sql_bind_renamed(build, table, type, columns[i].type.type, &columns[i].default_text,
                             error));
    for (uint32_t i = 0; i < table->check_count; i++)
        TRY(sql_bind_renamed(build, table, type, SQL_UNKNOWN, &checks[i].text, error));
    for (uint32_t i = 0; i < table->index_count; i++) {
        struct sql_index_column *keys =
            arena_dup(ddl->arena, indexes[i].columns, indexes[i].column_count * sizeof(*keys));
        indexes[i].columns = keys;
        TRY(sql_bind_renamed(build, table, type, SQL_UNKNOWN, &indexes[i].predicate, error));
        for (uint32_t k = 0; k < indexes[i].column_count; k++)
            TRY(sql_bind_renamed(build, table, type, SQL_UNKNOWN, &keys[k].expression, error));
    }
    return STATUS_OK;
}

/* The descriptors that change with the type, in their new form. */
static enum status find_dependents(struct ddl *ddl, const struct sql_enum *type,
                                   struct sql_catalog_tables *out) {
    bool renames = ddl->statement->enumeration->action != AST_ENUM_ADD_VALUE;
    size_t count = 0;
    TRY(ddl_search_all(ddl, out));
    TRY(ddl_watch(ddl, sql_table_id(type->type)));
    for (size_t i = 0; i < out->count; i++) {
        struct sql_table table = *out->items[i];
        bool changes =
            table.kind != AST_TYPE && sql_table_has_enum(&table, sql_table_id(type->type));
        if (renames && changes && table.kind != AST_VIEW) TRY(rename_in_table(ddl, type, &table));
        if (renames && table.query != NULL) {
            TRY(ddl_rename_in_view(ddl, type, &table));
            changes |= strcmp(table.query, out->items[i]->query) != 0;
        }
        if (!changes) continue;
        TRY(ddl_watch(ddl, table.id));
        out->items[count++] = arena_dup(ddl->arena, &table, sizeof table);
    }
    out->count = count;
    return STATUS_OK;
}

/* array_replace(column::text[], 'old', 'new')::type[] */
static struct ast_expr *relabel_array(struct ddl *ddl, const struct sql_enum *type,
                                      const char *column) {
    struct arena *arena = ddl->arena;
    struct ast_type from = {.name = "text", .array = true};
    struct ast_type to = {.schema = type->schema, .name = type->name, .array = true};
    struct ast_expr *args[] = {tree_cast(arena, tree_column(arena, column), from),
                               tree_string(arena, ddl->statement->enumeration->old_label),
                               tree_string(arena, ddl->statement->enumeration->new_label)};
    struct ast_expr *call = tree_node(arena, AST_CALL, args, ARRAY_LEN(args));
    call->name = "array_replace";
    return tree_cast(arena, call, to);
}

/* CASE column::text WHEN 'old' THEN 'new' ELSE column END */
static struct ast_expr *relabel_value(struct ddl *ddl, const char *column) {
    struct arena *arena = ddl->arena;
    struct ast_expr *args[] = {tree_string(arena, ddl->statement->enumeration->old_label),
                               tree_string(arena, ddl->statement->enumeration->new_label)};
    struct ast_expr *choice = tree_node(arena, AST_CASE, args, ARRAY_LEN(args));
    choice->else_result = tree_column(arena, column);
    choice->operand = tree_cast(arena, choice->else_result, (struct ast_type){.name = "text"});
    return choice;
}

static enum status relabel_rows(struct ddl *ddl, const struct sql_enum *type,
                                const struct sql_table *table) {
    struct alter alter = {.ddl = ddl, .table = table};
    struct ast_expr **values = ARENA_ARRAY(ddl->arena, struct ast_expr *, table->column_count);
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        if (column->type.type == type->type) values[i] = relabel_value(ddl, column->name);
        if (column->type.type == SQL_ARRAY(type->type))
            values[i] = relabel_array(ddl, type, column->name);
    }
    TRY(ddl_lock(ddl, table, AST_LOCK_ACCESS_EXCLUSIVE)); /* PostgreSQL rewrites no rows */
    TRY(ddl->context->upcalls->query.refuse_use(ddl->context, table, "ALTER TABLE", ddl->arena,
                                                ddl->error));
    return alter_rewrite(&alter, table, values);
}

static enum status store_type(struct ddl *ddl, const struct sql_table *old,
                              const struct sql_enum *type) {
    struct sql_table changed = *old;
    struct sql_catalog_name name = {.table_id = old->id};
    changed.schema = type->schema;
    changed.name = type->name;
    changed.enums = type;
    TRY(sql_catalog_write_name(ddl->catalog, old->schema, old->name, NULL, ddl->error));
    TRY(sql_catalog_write_name(ddl->catalog, type->schema, type->name, &name, ddl->error));
    return sql_catalog_change_table(ddl->catalog, &changed, ddl->error);
}

enum status ddl_alter_type(struct ddl *ddl) {
    const struct ast_enum *alter = ddl->statement->enumeration;
    const struct sql_table *old;
    struct sql_catalog_tables dependents;
    enum status status = ddl_find(ddl, &alter->name, &old);
    if (status == STATUS_NOT_FOUND) {
        return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_OBJECT, "type \"%s\" does not exist",
                             alter->name.name);
    }
    TRY(status);
    if (old->kind != AST_TYPE)
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "%s is not an enum",
                             old->name);
    struct sql_enum type = old->enums[0];
    if (alter->if_not_exists && sql_enum_find(&type, slice_of_string(alter->new_label)) >= 0) {
        ddl_notice_skip(ddl, DUPLICATE_OBJECT, "enum label", alter->new_label, "already exists");
        return STATUS_OK;
    }
    TRY(change_definition(ddl, &type));
    TRY(find_dependents(ddl, &type, &dependents));
    TRY(store_type(ddl, old, &type));
    for (size_t i = 0; i < dependents.count; i++) {
        const struct sql_table *table = dependents.items[i];
        bool rewrites = alter->action == AST_ENUM_RENAME_VALUE && sql_has_rows(table);
        TRY(rewrites ? relabel_rows(ddl, &type, table)
                     : sql_catalog_change_table(ddl->catalog, table, ddl->error));
    }
    return STATUS_OK;
}

enum status ddl_drop_enum_columns(struct ddl *ddl, uint64_t table_id,
                                  const struct sql_table *type) {
    struct ast_alter_action action = {.kind = AST_DROP_COLUMN};
    struct alter alter = {.ddl = ddl, .action = &action};
    TRY(sql_catalog_view_read_id(ddl->catalog, table_id, &alter.table, ddl->error));
    const struct sql_table *before = alter.table;
    alter.original = before;
    TRY(ddl_lock(ddl, before, AST_LOCK_ACCESS_EXCLUSIVE));
    TRY(sql_alter_refuse_busy(before, ddl->error));
    TRY(ddl->context->upcalls->query.refuse_use(ddl->context, before, "ALTER TABLE", ddl->arena,
                                                ddl->error));
    for (uint32_t i = before->column_count; i > 0; i--) {
        if (!sql_column_needs_enum(&before->columns[i - 1], type->enums->type)) continue;
        action.name = before->columns[i - 1].name;
        TRY(alter_note_views(&alter));
        TRY(alter_act(&alter, &action));
        TRY(alter_check_views(&alter));
    }
    TRY(alter_end_drops(&alter));
    if (!sql_table_has_enum(alter.table, type->id)) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "CASCADE to an expression of table %s is not supported", before->name);
}
