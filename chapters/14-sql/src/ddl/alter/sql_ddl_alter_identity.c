/* sql_ddl_alter_identity.c - ALTER COLUMN: SET GENERATED, RESTART and the other options of an
 * identity column's sequence, DROP IDENTITY and DROP EXPRESSION. */
#include "sql_ddl_alter.h"
#include "sql_path.h"
#include "sql_sequences.h"

/* *out is NULL if IF EXISTS skips the column. */
static enum status find_generated(struct alter *alter, const struct sql_table_column **out) {
    const char *name = alter->action->name;
    bool stored = alter->action->kind == AST_DROP_EXPRESSION;
    TRY(ddl_find_column(alter->ddl, alter->table, name, out));
    if (stored ? (*out)->generation == AST_STORED : (*out)->generation >= AST_IDENTITY)
        return STATUS_OK;
    *out = NULL;
    const char *message =
        arena_printf(alter->ddl->arena, "column \"%s\" of relation \"%s\" is not %s column", name,
                     alter->table->object.name, stored ? "a stored generated" : "an identity");
    if (!alter->action->if_exists) return sql_error_set(alter->ddl->error, "55000", "%s", message);
    ddl_notice(alter->ddl, "00000", "%s, skipping", message);
    return STATUS_OK;
}

static enum status save_generation(struct alter *alter, const struct sql_table_column *column,
                                   enum ast_generation generation) {
    struct sql_table changed = *alter->table;
    struct sql_table_column *columns =
        arena_dup(alter->ddl->arena, changed.columns, changed.column_count * sizeof(*columns));
    struct sql_table_column *copy = &columns[column - changed.columns];
    copy->generation = generation;
    if (generation == AST_DEFAULTED) {
        copy->default_text = NULL;
        copy->sequence_id = 0;
    }
    changed.columns = columns;
    return alter_save(alter, &changed);
}

enum status alter_sequence(struct alter *alter, const struct sql_table_column *column,
                           const struct ast_sequence_options *options) {
    struct sql_context *context = alter->ddl->context;
    if (sql_path_temporary_node(alter->table->object.schema) == 0)
        TRY(context->upcalls->lock.writers(context, alter->table->object.id, alter->ddl->error));
    return sql_sequence_alter(context, column->sequence_id, options, alter->ddl->error);
}

enum status alter_set_identity(struct alter *alter) {
    const struct ast_column_def *wanted = &alter->action->column;
    const struct sql_table_column *column;
    TRY(find_generated(alter, &column));
    if (column == NULL) return STATUS_OK;
    if (wanted->identity != NULL) TRY(alter_sequence(alter, column, wanted->identity));
    if (wanted->generation == AST_DEFAULTED) return STATUS_OK;
    return save_generation(alter, column, wanted->generation);
}

enum status alter_drop_identity(struct alter *alter) {
    const struct sql_table_column *column;
    TRY(find_generated(alter, &column));
    if (column == NULL) return STATUS_OK;
    uint64_t sequence_id = column->sequence_id;
    TRY(save_generation(alter, column, AST_DEFAULTED));
    return ddl_drop_ids(alter->ddl, (struct sql_catalog_ids){.items = &sequence_id, .count = 1},
                        false);
}

enum status alter_drop_expression(struct alter *alter) {
    const struct sql_table_column *column;
    TRY(find_generated(alter, &column));
    return column ? save_generation(alter, column, AST_DEFAULTED) : STATUS_OK;
}
