/* sql_ddl_sequence.c - CREATE SEQUENCE and ALTER SEQUENCE. */
#include "sql_catalog_store.h"
#include "sql_ddl_global.h"
#include "sql_sequences.h"

/* OWNED BY t.c */
static enum status set_owner(struct ddl *ddl, const struct ast_sequence_options *options,
                             struct sql_table *sequence) {
    const struct sql_table *table;
    sequence->owner_id = 0;
    sequence->owner_column_id = 0;
    if (options->owner_column == NULL) return STATUS_OK;
    if (options->owner.name == NULL) {
        (void)sql_error_set(ddl->error, SQLSTATE_SYNTAX_ERROR, "invalid OWNED BY option");
        sql_error_hint(ddl->error, "Specify OWNED BY table.column or OWNED BY NONE.");
        return STATUS_INVALID;
    }
    TRY(ddl_find_relation(ddl, &options->owner, &table));
    const struct sql_object *object = &table->object;
    if (object->kind != AST_TABLE && object->kind != AST_VIEW) {
        (void)sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE,
                            "sequence cannot be owned by relation \"%s\"", object->name);
        sql_error_detail(ddl->error, "This operation is not supported for %ss.",
                         sql_kind(object->kind)->name);
        return STATUS_INVALID;
    }
    if (!ddl_same_lifetime(&sequence->object, object)) {
        return sql_error_set(ddl->error, "55000",
                             "sequence must be in same schema as table it is linked to");
    }
    const struct sql_table_column *column;
    TRY(ddl_find_column(ddl, table, options->owner_column, &column));
    sequence->owner_id = object->id;
    sequence->owner_column_id = column->id;
    /* Nobody searches for the sequences of a table at version 1. */
    return object->version > 1 ? STATUS_OK
                               : sql_catalog_amend_object(ddl->catalog, object, ddl->error);
}

enum status ddl_create_sequence(struct ddl *ddl) {
    const struct ast_sequence *create = ddl->statement->sequence;
    struct sql_table table = {.object.name = create->relation.name};
    struct sql_sequence sequence = {.type = SQL_INT8};
    bool is_free;
    TRY(ddl_choose_schema(ddl, &create->relation, create->temporary, &table.object.schema));
    TRY(ddl_check_free(ddl, table.object.schema, table.object.name, create->if_exists, &is_free));
    if (!is_free) return STATUS_OK;
    TRY(sql_sequence_apply(&create->options, &sequence, ddl->error));
    sql_sequence_describe(&table);
    TRY(ddl_set_unlogged(ddl, &table, create->options.logging == AST_UNLOGGED));
    if (create->options.owned_written) TRY(set_owner(ddl, &create->options, &table));
    TRY(ddl_create_object(ddl, &table.object));
    return sql_sequence_write(ddl->context, table.object.id, &sequence, ddl->error);
}

/* OWNED BY alone does not: nextval stays outside the transaction. */
static bool redefines(const struct ast_sequence_options *options) {
    return options->type != NULL || options->increment.written || options->minimum.written ||
           options->maximum.written || options->start.written || options->restart.written ||
           options->cache.written || options->cycle.written;
}

enum status ddl_alter_sequence(struct ddl *ddl) {
    const struct ast_sequence *alter = ddl->statement->sequence;
    const struct sql_object *object = NULL;
    struct sql_part part;
    enum status status =
        ddl_find_object(ddl, AST_SEQUENCE, &alter->relation, alter->if_exists, &object, &part);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if (object->kind != AST_SEQUENCE)
        return ddl_refuse_kind(ddl, alter->relation.name, AST_SEQUENCE);
    if (redefines(&alter->options))
        TRY(sql_sequence_alter(ddl->context, object->id, &alter->options, ddl->error));
    if (!alter->options.owned_written) return STATUS_OK;
    struct sql_table changed = *sql_object_table(object);
    TRY(set_owner(ddl, &alter->options, &changed));
    return sql_catalog_change_table(ddl->catalog, &changed, ddl->error);
}
