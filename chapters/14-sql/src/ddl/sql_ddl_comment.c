/* sql_ddl_comment.c - COMMENT ON, OWNER TO and extensions. */
#include "sql_catalog_store.h"
#include "sql_ddl_global.h"
#include "sql_system.h"

/* With `any_relation`, TABLE stands for any relation but an index. */
static enum status find_annotated(struct ddl *ddl, bool any_relation, const struct sql_object **out,
                                  struct sql_part *part) {
    const struct ast_annotation *on = ddl->statement->annotation;
    TRY(ddl_find_object(ddl, on->kind, &on->relation, on->if_exists, out, part));
    if (sql_kind_is(ddl_kind_of(*out, *part), on->kind) ||
        (any_relation && on->kind == AST_TABLE && part->kind == SQL_PART_WHOLE))
        return STATUS_OK;
    return ddl_refuse_kind(ddl, on->relation.name, on->kind);
}

enum status ddl_set_owner(struct ddl *ddl) {
    const struct ast_annotation *on = ddl->statement->annotation;
    const struct sql_object *object;
    if (on->kind == AST_SCHEMA && strcmp(on->relation.name, "public") == 0)
        return ddl_change_owner(ddl, NULL, on->owner);
    enum status status = find_annotated(ddl, true, &object, &(struct sql_part){0});
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return ddl_change_owner(ddl, object, on->owner);
}

/* These point *out to the comment that the statement sets. They leave it if that is the
 * object's. */
static enum status find_in_table(struct ddl *ddl, const struct sql_table *table,
                                 struct sql_part part, const char *const **out) {
    const struct ast_annotation *on = ddl->statement->annotation;
    if (on->column) {
        const struct sql_table_column *column;
        TRY(ddl_find_column(ddl, table, on->column, &column));
        *out = &column->comment;
    }
    if (on->constraint) TRY(ddl_find_constraint(ddl, table, on->constraint, &part));
    if (part.kind == SQL_PART_CHECK) *out = &table->checks[part.place].comment;
    if (part.kind == SQL_PART_FOREIGN_KEY) *out = &table->foreign_keys[part.place].comment;
    if (part.kind == SQL_PART_INDEX)
        *out = on->constraint ? &table->indexes[part.place].constraint_comment
                              : &table->indexes[part.place].comment;
    return part.kind == SQL_PART_WHOLE ? STATUS_OK : sql_alter_refuse_busy(table, ddl->error);
}

static enum status find_in_domain(struct ddl *ddl, const struct sql_domain *domain,
                                  const char *const **out) {
    const char *name = ddl->statement->annotation->constraint;
    if (!name) return STATUS_OK;
    for (uint32_t i = 0; i < domain->check_count; i++) {
        *out = &domain->checks[i].comment;
        if (strcmp(domain->checks[i].name, name) == 0) return STATUS_OK;
    }
    return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_OBJECT,
                         "constraint \"%s\" for domain %s does not exist", name,
                         domain->object.name);
}

enum status ddl_comment(struct ddl *ddl) {
    const struct ast_annotation *on = ddl->statement->annotation;
    const struct sql_object *object;
    struct sql_part part;
    TRY(find_annotated(ddl, on->column || on->constraint, &object, &part));
    TRY(ddl_lock_object(ddl, object, AST_LOCK_SHARE_UPDATE_EXCLUSIVE));
    object = sql_object_copy(ddl->arena, object);
    const char *const *comment = &object->comment;
    if (sql_is_relation(object)) TRY(find_in_table(ddl, sql_object_table(object), part, &comment));
    if (object->kind == AST_DOMAIN) TRY(find_in_domain(ddl, sql_object_domain(object), &comment));
    *SQL_EDIT(const char *, *comment) = on->comment;
    return ddl_annotate(ddl, object);
}

/* The built-in extensions are always installed, and there are no others. */
enum status ddl_extension(struct ddl *ddl) {
    const struct ast_extension *statement = ddl->statement->extension;
    for (size_t i = 0; i < statement->names.count; i++) {
        const char *name = statement->names.items[i];
        if (sql_system_has_extension(name)) {
            if (statement->drop) ddl_notice_skip(ddl, "00000", "extension", name, "is built in");
        } else if (statement->drop && statement->if_exists) {
            ddl_notice_skip(ddl, "00000", "extension", name, "does not exist");
        } else {
            (void)sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "extension \"%s\" is not available", name);
            sql_error_hint(ddl->error, "pg_available_extensions lists the built-in extensions.");
            return STATUS_UNSUPPORTED;
        }
    }
    return STATUS_OK;
}
