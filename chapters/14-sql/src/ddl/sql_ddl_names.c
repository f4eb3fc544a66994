/* sql_ddl_names.c - objects of any kind, as statements and messages name them. */
#include "sql_ddl_global.h"
#include "sql_domain.h"
#include "sql_lexer.h"
#include "sql_system.h"

/* Only DROP says which kind of relation it has not found, or that it skips a missing schema. */
static enum status report_missing(struct ddl *ddl, enum ast_relation_kind kind,
                                  const struct ast_relation *name, bool if_exists) {
    const struct sql_kind *row = sql_kind(kind);
    bool drops = ddl->statement->kind == AST_DROP;
    enum status status = STATUS_OK;
    if (drops || !if_exists)
        status = sql_catalog_check_schema(ddl->catalog, name->schema, ddl->error);
    if (status == STATUS_OK)
        status = sql_error_set(ddl->error, row->undefined, "%s \"%s\" does not exist",
                               row->relkind && !drops ? "relation" : row->name, name->name);
    if (status != STATUS_INVALID || !if_exists) return status;
    ddl_notice(ddl, "00000", "%s, skipping", ddl->error->message);
    sql_error_clear(ddl->error);
    return STATUS_NOT_FOUND;
}

/* These have no stored descriptor, but IF EXISTS must not report them as missing. */
static enum status refuse_built_in(struct ddl *ddl, bool is_schema,
                                   const struct ast_relation *name) {
    if (!is_schema && sql_system_has_table(ddl->context, name->schema, name->name))
        return ddl_deny(ddl, "permission denied: \"%s\" is a system catalog", name->name);
    if (!is_schema || (!sql_system_has_schema(name->name) && strcmp(name->name, "public") != 0))
        return STATUS_OK;
    if (ddl->statement->kind == AST_DROP)
        return sql_error_set(ddl->error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                             "cannot drop schema %s because it is required by the database system",
                             name->name);
    return sql_error_set(
        ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s SCHEMA %s is not supported",
        ddl->statement->kind == AST_COMMENT ? "COMMENT ON" : "this form of ALTER", name->name);
}

enum status ddl_find_object(struct ddl *ddl, enum ast_relation_kind kind,
                            const struct ast_relation *name, bool if_exists,
                            const struct sql_object **out, struct sql_part *part) {
    struct sql_catalog_name found;
    enum status status = sql_catalog_read_name(ddl->catalog, kind == AST_SCHEMA ? "" : name->schema,
                                               name->name, &found, ddl->error);
    if (status == STATUS_NOT_FOUND) {
        TRY(refuse_built_in(ddl, kind == AST_SCHEMA, name));
        return report_missing(ddl, kind, name, if_exists);
    }
    TRY(status);
    TRY(sql_catalog_view_read_object(ddl->catalog, found.table_id, out, ddl->error));
    *part = sql_whole(found.table_id);
    const struct sql_table *table = sql_object_relation(*out);
    for (uint32_t i = 0; table && i < table->index_count; i++)
        if (table->indexes[i].id == found.index_id)
            *part = (struct sql_part){found.table_id, SQL_PART_INDEX, i};
    if (sql_kind_is_found_as(ddl_kind_of(*out, *part), kind)) return STATUS_OK;
    return report_missing(ddl, kind, name, if_exists);
}

enum status ddl_find_constraint(struct ddl *ddl, const struct sql_table *table, const char *name,
                                struct sql_part *out) {
    if (sql_table_find_constraint(table, name, out)) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_OBJECT,
                         "constraint \"%s\" for table \"%s\" does not exist", name,
                         table->object.name);
}

enum status ddl_find_column(struct ddl *ddl, const struct sql_table *table, const char *name,
                            const struct sql_table_column **out) {
    int place = sql_table_find_column(table, name);
    *out = place < 0 ? NULL : &table->columns[place];
    if (*out) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_COLUMN,
                         "column \"%s\" of relation \"%s\" does not exist", name,
                         table->object.name);
}

enum status ddl_refuse_kind(struct ddl *ddl, const char *name, enum ast_relation_kind wanted) {
    return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not %s %s", name,
                         wanted == AST_INDEX ? "an" : "a",
                         wanted == AST_DOMAIN ? "domain" : sql_kind(wanted)->name);
}

enum status ddl_require_free(struct ddl *ddl, enum ast_relation_kind kind, const char *schema,
                             const char *name) {
    struct sql_catalog_name existing;
    enum ast_relation_kind taken_by;
    enum status status = sql_catalog_read_name(ddl->catalog, schema, name, &existing, ddl->error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    status = sql_catalog_read_kind(ddl->catalog, existing, &taken_by, ddl->error);
    TRY(status == STATUS_NOT_FOUND ? sql_error_from_status(ddl->error, STATUS_CONFLICT) : status);
    const struct sql_kind *row = sql_kind(sql_kind_is(taken_by, AST_TYPE) ? AST_TYPE : kind);
    return sql_error_set(ddl->error, row->duplicate, "%s \"%s\" already exists",
                         row->relkind ? "relation" : row->name, name);
}

static const char *visible_name(struct ddl *ddl, const char *schema, const char *name) {
    for (const char *const *at = ddl->catalog->path; schema && *at; at++)
        if (strcmp(*at, schema) == 0) schema = NULL;
    return sql_quote_qualified(ddl->arena, schema, name);
}

const char *ddl_describe_name(struct ddl *ddl, enum ast_relation_kind kind, const char *schema,
                              const char *name) {
    return arena_printf(ddl->arena, "%s %s", sql_kind(kind)->name,
                        kind == AST_SCHEMA ? name : visible_name(ddl, schema, name));
}

const char *ddl_describe(struct ddl *ddl, const struct sql_object *object, struct sql_part part) {
    struct arena *arena = ddl->arena;
    const char *whole =
        ddl_describe_name(ddl, object->kind, object->schema, sql_object_name(object));
    const struct sql_table *table = sql_object_relation(object);
    struct sql_shape shape = sql_object_shape(object);
    uint32_t at = part.place;
    switch (part.kind) {
    case SQL_PART_TRIGGER:
        return arena_printf(arena, "trigger %s on %s", table->triggers[at]->name, whole);
    case SQL_PART_FOREIGN_KEY:
        return arena_printf(arena, "constraint %s on %s", table->foreign_keys[at].name, whole);
    case SQL_PART_DEFAULT:
        return arena_printf(arena, "default value for column %s of %s", shape.columns[at].name,
                            whole);
    case SQL_PART_CHECK:
        return arena_printf(arena, "constraint %s on %s", shape.checks[at].name, whole);
    case SQL_PART_INDEX:
        if (!table->indexes[at].constraint)
            return ddl_describe_name(ddl, AST_INDEX, object->schema, table->indexes[at].name);
        return arena_printf(arena, "constraint %s on %s", table->indexes[at].name, whole);
    case SQL_PART_COLUMN:
        return arena_printf(arena, "column %s of %s", shape.columns[at].name, whole);
    case SQL_PART_WHOLE:
        break;
    }
    const RoutineDescriptor *function = sql_object_routine(object);
    if (!function) return whole;
    const char *args = "";
    for (size_t i = 0; i < function->n_args; i++) {
        enum sql_type type = sql_routine_type(sql_argument_oid(function->args[i]));
        const struct sql_enum *own =
            sql_copies_find_type(&object->copies, (struct sql_enum_key){.type = type});
        args = arena_printf(arena, "%s%s%s", args, i > 0 ? "," : "",
                            own ? visible_name(ddl, own->schema, own->name)
                                : sql_build_type_name(ddl_build(ddl), type));
    }
    return arena_printf(arena, "%s(%s)", whole, args);
}

void ddl_warn_broken(struct ddl *ddl, const char *dependent) {
    sql_notice(
        ddl->context, SQL_WARNING, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
        arena_printf(ddl->arena, "%s depends on an object that was dropped or changed", dependent));
}

enum status ddl_lose_meaning(struct ddl *ddl, const struct sql_object *object,
                             const struct sql_text *text) {
    const char *dependent = ddl_describe(ddl, object, text->part);
    if (text->form == SQL_TEXT_RULE || text->form == SQL_TEXT_QUERY)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "a change that alters the meaning of %s is not supported", dependent);
    ddl_warn_broken(ddl, dependent);
    return STATUS_OK;
}
