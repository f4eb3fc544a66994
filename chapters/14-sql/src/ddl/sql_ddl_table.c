/* sql_ddl_table.c - CREATE TABLE, and the binding of new columns that ALTER TABLE shares. */
#include "sql_access.h"
#include "sql_ast_walk.h"
#include "sql_datetime.h"
#include "sql_ddl_alter.h"
#include "sql_placement.h"
#include "sql_sequences.h"
#include "sql_system.h"

static enum status create_column_sequence(struct ddl *ddl, const struct bound_sequence *bound,
                                          const struct sql_table *table,
                                          struct sql_table_column *column) {
    struct sql_table sequence = {
        .object.schema = table->object.schema,
        .object.name = bound->name,
        .object.acl.owner = table->object.version > 0 ? sql_acl_owner(&table->object.acl) : 0,
        .owner_id = table->object.id,
        .owner_column_id = column->id};
    TRY(ddl_require_free(ddl, AST_SEQUENCE, sequence.object.schema, sequence.object.name));
    sql_sequence_describe(&sequence);
    bool inherits = bound->logging == AST_LOGGING_DEFAULT;
    TRY(ddl_set_unlogged(ddl, &sequence,
                         inherits ? table->unlogged : bound->logging == AST_UNLOGGED));
    TRY(ddl_create_object(ddl, &sequence.object));
    TRY(sql_sequence_write(ddl->context, sequence.object.id, &bound->sequence, ddl->error));
    column->default_text =
        arena_printf(ddl->arena, "nextval('%u'::regclass)", sql_table_oid(sequence.object.id));
    column->sequence_id = sequence.object.id;
    return STATUS_OK;
}

static enum status create_column_sequences(struct ddl *ddl, const struct bound_create_table *bound,
                                           const struct sql_table *table) {
    /* bound for this execution */
    struct sql_table_column *columns = (struct sql_table_column *)(uintptr_t)bound->table->columns;
    for (uint32_t i = 0; i < bound->sequence_count; i++) {
        const struct bound_sequence *sequence = &bound->sequences[i];
        TRY(create_column_sequence(ddl, sequence, table, &columns[sequence->column]));
    }
    return STATUS_OK;
}

/* `written`, which may be NULL, has just been bound as a part of `table`. */
static enum status check_names(struct ddl *ddl, const struct sql_table *table,
                               const struct ast_create_table *written) {
    struct sql_context *context = ddl->context;
    for (size_t i = 0; written && i < written->column_count; i++)
        TRY(sql_access_check_names(context, table, written->columns[i].default_value, ddl->error));
    for (size_t i = 0; written && i < written->constraint_count; i++)
        TRY(sql_access_check_names(context, table, written->constraints[i].check, ddl->error));
    return STATUS_OK;
}

static enum status describe_action(struct alter *alter, struct bound_create_table **out) {
    struct ddl *ddl = alter->ddl;
    struct sql_catalog catalog = {.context = ddl->context, .find_table = sql_system_find_table};
    TRY(sql_bind_alter(ddl_build(ddl), &catalog, alter->table, alter->action, out, ddl->error));
    TRY(ddl_check_references(ddl, alter->table, (*out)->table));
    return create_column_sequences(ddl, *out, (*out)->table);
}

enum status alter_describe(struct alter *alter, struct bound_create_table **out) {
    struct ddl *ddl = alter->ddl;
    ddl->catalog->changed = true; /* soon; the cache may hold names that are free by now */
    TRY(describe_action(alter, out));
    TRY(check_names(ddl, (*out)->table, alter->action->add));
    /* Only a USING expression names columns, and it means the old ones. */
    const struct sql_table *row = alter->action->kind == AST_SET_TYPE ? alter->original : NULL;
    return sql_access_check_names(ddl->context, row, alter->action->column.default_value,
                                  ddl->error);
}

static bool is_sequence_call(const struct ast_expr *node) {
    return node->kind == AST_CALL &&
           sql_is_among(slice_of_string(node->name), " nextval currval setval ");
}

/* A default may name the sequence of a serial column of the same table. Such defaults are left out
 * at first, and bound when the sequences exist. */
static bool is_late_default(const struct ast_column_def *column) {
    return column->generation == AST_DEFAULTED &&
           ast_expr_any(column->default_value, is_sequence_call);
}

static const struct ast_statement *without_late_defaults(struct ddl *ddl) {
    struct ast_statement *statement = arena_dup(ddl->arena, ddl->statement, sizeof(*statement));
    struct ast_create_table *create =
        arena_dup(ddl->arena, statement->create_table, sizeof(*create));
    struct ast_expr *null = ARENA_NEW(ddl->arena, struct ast_expr);
    null->kind = AST_NULL;
    statement->create_table = create;
    create->columns =
        arena_dup(ddl->arena, create->columns, create->column_count * sizeof(*create->columns));
    for (size_t i = 0; i < create->column_count; i++) {
        if (is_late_default(&create->columns[i])) create->columns[i].default_value = null;
    }
    return statement;
}

static enum status bind_late_defaults(struct ddl *ddl, struct sql_table *table) {
    const struct ast_create_table *create = ddl->statement->create_table;
    for (size_t i = 0; i < create->column_count; i++) {
        const struct ast_column_def *column = &create->columns[i];
        struct ast_alter_action action = {
            .kind = AST_CHANGE_DEFAULT, .name = column->name, .column = *column};
        struct bound_create_table *bound;
        if (!is_late_default(column)) continue;
        TRY(describe_action(&(struct alter){.ddl = ddl, .action = &action, .table = table},
                            &bound));
        *table = *bound->table;
    }
    return STATUS_OK;
}

static enum status bind_table(struct ddl *ddl, const char *schema,
                              const struct bound_create_table **out) {
    struct sql_catalog catalog = {.context = ddl->context, .find_table = sql_system_find_table};
    struct bound_statement *bound;
    const struct ast_statement *statement = without_late_defaults(ddl);
    statement->create_table->relation.schema = schema;
    TRY(sql_bind(ddl_build(ddl), &catalog, statement, &bound, ddl->error));
    *out = bound->create_table;
    return STATUS_OK;
}

enum status ddl_create_table(struct ddl *ddl) {
    const struct ast_create_table *written = ddl->statement->create_table;
    const struct bound_create_table *create;
    const struct sql_table **sources = NULL;
    const char *schema;
    bool is_free;
    TRY(ddl_choose_schema(ddl, &written->relation, written->temporary, &schema));
    TRY(ddl_check_free(ddl, schema, written->relation.name, written->if_not_exists, &is_free));
    if (!is_free) return STATUS_OK;
    ddl->catalog->changed = true; /* soon; the cache may hold names that are free by now */
    TRY(ddl_like_expand(ddl, &sources));
    TRY(bind_table(ddl, schema, &create));
    struct sql_table table = *create->table;
    TRY(ddl_take_options(ddl, &table, written->options));
    TRY(ddl_set_unlogged(ddl, &table, written->unlogged));
    TRY(ddl_check_references(ddl, NULL, &table));
    TRY(sql_catalog_new_id(ddl->catalog, &table.object.id, ddl->error));
    TRY(ddl_set_on_commit(ddl, &table, written->on_commit));
    TRY(create_column_sequences(ddl, create, &table));
    TRY(bind_late_defaults(ddl, &table));
    TRY(check_names(ddl, &table, written));
    struct sql_foreign_key *keys =
        arena_dup(ddl->arena, table.foreign_keys, table.foreign_key_count * sizeof *keys);
    for (uint32_t i = 0; i < table.foreign_key_count; i++)
        if (keys[i].parent_id == 0) keys[i].parent_id = table.object.id;
    table.foreign_keys = keys;
    TRY(ddl_create_object(ddl, &table.object));
    /* A rule such as 't'::regclass binds here, but would make the descriptor unreadable. */
    TRY(sql_catalog_read_uncached(ddl->catalog->txn, table.object.id, ddl->arena,
                                  &(struct sql_table){0}, ddl->error));
    TRY(sql_placement_check(ddl->catalog->txn, &table, ddl->error));
    TRY(ddl_tell_parents(ddl, NULL, &table, SQL_EXCLUDE_WRITERS));
    return ddl_like_finish(ddl, sources, &table);
}
