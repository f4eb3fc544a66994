/* sql_binder_alter.c - ALTER TABLE: another description of a table, made from the one that it has.
 *
 * What happens to the rows, and to other tables, is not decided here. Columns keep their ids, so
 * that rows need no look when columns come and go. */
#include "mem.h"
#include "sql_ast_walk.h"
#include "sql_binder_internal.h"
#include "sql_lexer.h"
#include "sql_parser.h"
#include "sql_parts.h"

struct alter {
    struct binder *binder;
    const struct ast_alter_action *action;
    struct sql_table *table;          /* the new description */
    struct sql_table_column *columns; /* its columns: room for one more */
    struct bound_create_table *out;
};

/* ---- places of columns ----------------------------------------------------------------------- */

static void insert_column(struct alter *alter, uint32_t place, struct sql_table_column column) {
    for (uint32_t i = alter->table->column_count++; i > place; i--)
        alter->columns[i] = alter->columns[i - 1];
    alter->columns[place] = column;
    sql_table_shift_columns(alter->table, place, 1);
}

/* The column that the action names. */
static enum status find_column(struct alter *alter, uint32_t *place) {
    return bind_target_column(alter->binder, alter->table, alter->action->name, 0, place);
}

/* ---- ADD ------------------------------------------------------------------------------------- */

/* Described as an index: whoever changes the table moves the rows to it. */
static enum status add_primary_key(struct alter *alter, const struct ast_constraint *constraint) {
    struct sql_table *table = alter->table;
    struct ast_constraint unique = *constraint;
    bool exists = table->key_name != NULL;
    for (uint32_t i = 0; i < table->index_count; i++)
        exists |= table->indexes[i].primary;
    if (exists) {
        return sql_error_set(alter->binder->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                             "multiple primary keys for table \"%s\" are not allowed",
                             table->object.name);
    }
    if (unique.name == NULL) TRY(bind_free_name(alter->binder, table, NULL, "pkey", &unique.name));
    TRY(bind_unique(alter->binder, &unique, table));
    struct sql_index *index =
        (struct sql_index *)(uintptr_t)&table->indexes[table->index_count - 1];
    index->primary = true;
    for (uint32_t i = 0; i < index->column_count; i++)
        alter->columns[index->columns[i].column].not_null = true;
    return STATUS_OK;
}

static enum status add_constraints(struct alter *alter) {
    const struct ast_create_table *add = alter->action->add;
    for (size_t i = 0; i < add->constraint_count; i++) {
        if (add->constraints[i].kind == AST_PRIMARY_KEY)
            TRY(add_primary_key(alter, &add->constraints[i]));
    }
    return bind_constraints(alter->binder, add, alter->table);
}

static enum status add_column(struct alter *alter) {
    const struct ast_create_table *add = alter->action->add;
    struct sql_table *table = alter->table;
    struct sql_table_column column;
    uint32_t place = 0;
    while (place < table->column_count && !table->columns[place].hidden)
        place++;
    TRY(bind_columns(alter->binder, add, table, &column, alter->out));
    column.id = table->next_column_id++;
    insert_column(alter, place, column);
    for (uint32_t i = 0; i < alter->out->sequence_count; i++)
        alter->out->sequences[i].column = place;
    TRY(bind_stored(alter->binder, add, table, alter->columns, place));
    return add_constraints(alter);
}

/* ---- changes of a column --------------------------------------------------------------------- */

static enum status set_default(struct alter *alter) {
    uint32_t place;
    TRY(find_column(alter, &place));
    struct sql_table_column *column = &alter->columns[place];
    struct ast_column_def def = alter->action->column;
    if (column->generation != AST_DEFAULTED) {
        return sql_error_set(alter->binder->error, SQLSTATE_SYNTAX_ERROR,
                             "column \"%s\" of relation \"%s\" is %s column", column->name,
                             alter->table->object.name,
                             column->generation == AST_STORED ? "a generated" : "an identity");
    }
    column->default_text = NULL;
    column->sequence_id = 0;
    if (def.default_value == NULL) return STATUS_OK;
    return check_default(alter->binder, &def, column);
}

static enum status add_identity(struct alter *alter) {
    struct bound_sequence sequence = {0};
    TRY(find_column(alter, &sequence.column));
    struct sql_table_column *column = &alter->columns[sequence.column];
    const char *obstacle = !column->not_null
                               ? "must be declared NOT NULL before identity can be added"
                           : column->generation >= AST_IDENTITY ? "is already an identity column"
                           : column->default_text != NULL       ? "already has a default value"
                                                                : NULL;
    TRY(bind_column_sequence(alter->binder, &alter->action->column, alter->table, false, column,
                             &sequence));
    if (obstacle != NULL) {
        return sql_error_set(alter->binder->error, "55000", "column \"%s\" of relation \"%s\" %s",
                             column->name, alter->table->object.name, obstacle);
    }
    column->generation = alter->action->column.generation;
    BIND_APPEND(alter->binder, alter->out->sequences, alter->out->sequence_count, sequence);
    return STATUS_OK;
}

static bool is_key(const struct sql_table *table, uint32_t place) {
    for (uint32_t k = 0; k < table->key_count; k++) {
        if (table->key[k] == place) return true;
    }
    return false;
}

static enum status set_null(struct alter *alter) {
    uint32_t place;
    TRY(find_column(alter, &place));
    struct sql_table_column *column = &alter->columns[place];
    column->not_null = alter->action->kind == AST_SET_NOT_NULL;
    if (column->not_null) return STATUS_OK;
    if (is_key(alter->table, place)) {
        return sql_error_set(alter->binder->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                             "column \"%s\" is in a primary key", column->name);
    }
    if (column->generation == AST_DEFAULTED || column->generation == AST_STORED) return STATUS_OK;
    return sql_error_set(alter->binder->error, SQLSTATE_SYNTAX_ERROR,
                         "column \"%s\" of relation \"%s\" is an identity column", column->name,
                         alter->table->object.name);
}

enum status sql_bind_conversion(struct sql_build *build, const struct sql_table *table,
                                const struct ast_alter_action *action, struct sql_error *error) {
    struct binder binder = {
        .build = build, .arena = build->arena, .error = error, .nodes_left = BIND_NODES_MAX};
    const struct ast_expr *using = action->column.default_value;
    struct sql_expr *value = NULL;
    struct sql_typed type;
    uint32_t place;
    if (using) TRY(bind_over_row(&binder, table, using, "transform expressions", &value));
    TRY(bind_target_column(&binder, table, action->name, 0, &place));
    const struct sql_table_column *column = &table->columns[place];
    if (using && column->generation == AST_STORED) {
        (void)sql_error_set(error, "42611",
                            "cannot specify USING when altering type of generated column");
        sql_error_detail(error, "Column \"%s\" is a generated column.", column->name);
        return STATUS_INVALID;
    }
    TRY(bind_type(&binder, action->column.type, &type));
    if (!using) value = sql_build_column(build, 0, place, column->type, column->name, 0);
    TRY(sql_build_coerce(build, value, type, SQL_CAST_ASSIGNMENT, &value, error));
    if (value)
        return sql_expr_check_folded(build->arena, sql_expr_fold(build->arena, value), error);
    const char *name = sql_build_type_name(build, type.type);
    (void)sql_error_set(error, SQLSTATE_DATATYPE_MISMATCH,
                        "%scolumn \"%s\" cannot be cast automatically to type %s",
                        using ? "result of USING clause for " : "", column->name, name);
    if (!sql_type_enum(type.type)) name = sql_type_format(build->arena, type.type, type.typmod);
    if (using) {
        sql_error_hint(error, "You might need to add an explicit cast.");
    } else if (column->generation != AST_STORED) {
        sql_error_hint(error, "You might need to specify \"USING %s::%s\".",
                       sql_quote_name(build->arena, column->name), name);
    }
    return STATUS_INVALID;
}

/* Only the type is another one: whoever changes the rows gives the column its new id. */
static enum status set_type(struct alter *alter) {
    struct binder *binder = alter->binder;
    struct sql_expr *ignored;
    uint32_t place;
    TRY(find_column(alter, &place));
    struct sql_table_column *column = &alter->columns[place];
    const char *written = column->default_text;
    TRY(bind_pin_default(binder, column));
    TRY(bind_column_type(binder, &alter->action->column, column));
    column->options.storage = 0;
    if (column->domain && column->generation >= AST_IDENTITY)
        return sql_error_set(binder->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "identity column type must be smallint, integer, or bigint");
    if (is_key(alter->table, place)) TRY(bind_check_indexable(binder, column->type.type));
    enum status status = bind_default(binder, column, &ignored);
    if (status != STATUS_INVALID ||
        strcmp(binder->error->sqlstate, SQLSTATE_DATATYPE_MISMATCH) != 0)
        return status;
    /* Unlike PostgreSQL, we read a literal without a cast as the new type. */
    column->default_text = written;
    sql_error_clear(binder->error);
    status = bind_default(binder, column, &ignored);
    if (status != STATUS_INVALID) return status;
    return sql_error_set(binder->error, SQLSTATE_DATATYPE_MISMATCH,
                         "default for column \"%s\" cannot be cast automatically to type %s",
                         column->name, sql_build_type_name(binder->build, column->type.type));
}

/* ---- RENAME ---------------------------------------------------------------------------------- */

struct column_rename {
    const struct alter *alter;
    struct sql_expansions edits;
};

static enum status note_column(void *arg, const struct ast_expr *node) {
    struct column_rename *rename = arg;
    struct arena *arena = rename->alter->binder->arena;
    const struct ast_alter_action *action = rename->alter->action;
    if (node->kind == AST_COLUMN && strcmp(node->name, action->name) == 0)
        sql_expansions_add(arena, &rename->edits,
                           (struct sql_expansion){node->position, 1,
                                                  sql_quote_name(arena, action->new_name), true});
    return STATUS_OK;
}

static enum status rename_in(struct alter *alter, const char **text) {
    struct binder *binder = alter->binder;
    struct column_rename rename = {.alter = alter};
    struct ast_expr *expr = NULL;
    TRY(sql_parse_expression(binder->arena, slice_of_string(*text), &expr, binder->error));
    TRY(ast_expr_walk(expr, note_column, &rename));
    return sql_expand(binder->arena, slice_of_string(*text), &rename.edits, text, binder->error);
}

static enum status rename_column(struct alter *alter) {
    struct sql_table *table = alter->table;
    int place = sql_table_find_column(table, alter->action->name);
    if (place < 0) {
        return sql_error_set(alter->binder->error, SQLSTATE_UNDEFINED_COLUMN,
                             "column \"%s\" does not exist", alter->action->name);
    }
    TRY(sql_check_column_name(alter->action->new_name, alter->binder->error));
    if (sql_table_find_column(table, alter->action->new_name) >= 0) {
        return sql_error_set(alter->binder->error, SQLSTATE_DUPLICATE_COLUMN,
                             "column \"%s\" of relation \"%s\" already exists",
                             alter->action->new_name, table->object.name);
    }
    struct sql_texts texts = sql_object_texts(alter->binder->arena, &table->object);
    for (size_t i = 0; i < texts.count; i++)
        if (texts.items[i].form == SQL_TEXT_RULE) TRY(rename_in(alter, texts.items[i].text));
    alter->columns[place].name = alter->action->new_name;
    table->renames = table->query != NULL;
    return STATUS_OK;
}

/* ---- all ------------------------------------------------------------------------------------- */

enum status sql_bind_alter(struct sql_build *build, const struct sql_catalog *catalog,
                           const struct sql_table *table, const struct ast_alter_action *action,
                           struct bound_create_table **out, struct sql_error *error) {
    static enum status (*const actions[])(struct alter * alter) = {
        [AST_ADD_COLUMN] = add_column,       [AST_ADD_CONSTRAINT] = add_constraints,
        [AST_CHANGE_DEFAULT] = set_default,  [AST_SET_NOT_NULL] = set_null,
        [AST_DROP_NOT_NULL] = set_null,      [AST_SET_TYPE] = set_type,
        [AST_RENAME_COLUMN] = rename_column, [AST_ADD_IDENTITY] = add_identity,
    };
    struct binder binder = {.build = build,
                            .arena = build->arena,
                            .catalog = catalog,
                            .error = error,
                            .nodes_left = BIND_NODES_MAX};
    struct alter alter = {.binder = &binder, .action = action};
    alter.columns =
        ARENA_ARRAY(build->arena, struct sql_table_column, (size_t)table->column_count + 1);
    memcpy(alter.columns, table->columns, sizeof(*alter.columns) * table->column_count);
    alter.table = sql_table_copy(build->arena, table);
    alter.table->columns = alter.columns;
    alter.out = ARENA_NEW(build->arena, struct bound_create_table);
    alter.out->table = alter.table;
    *out = alter.out;
    return actions[action->kind](&alter);
}
