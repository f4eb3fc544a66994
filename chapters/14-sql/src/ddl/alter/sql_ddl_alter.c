/* sql_ddl_alter.c - ALTER TABLE: one action after the other, each on the table as the one before
 * has left it. sql_ddl_alter_passes.c decides their order.
 *
 * The new description comes from sql_bind_alter. What rows must be looked at, or written, is done
 * here and now, in the statement's transaction: by statements within it (sql_inner.h). Or it is
 * left to a job, which lets others write meanwhile (sql_ddl_alter_job.c). */
#include <stdio.h>

#include "mem.h"
#include "sql_access.h"
#include "sql_binder.h"
#include "sql_ddl_alter.h"
#include "sql_index_ddl.h"
#include "sql_inner.h"
#include "sql_job.h"
#include "sql_parser.h"
#include "sql_placement.h"
#include "sql_references.h"
#include "sql_row_rules.h"
#include "sql_run.h"
#include "sql_sequences.h"
#include "sql_system.h"
#include "sql_tree.h"

/* ---- looking at rows ------------------------------------------------------------------------- */

/* Rows need a look. True: a job will see to it. */
static bool leave_to_job(struct alter *alter) {
    if (alter->mode == ALTER_ONLINE) alter->mode = ALTER_BY_JOB;
    return alter->mode == ALTER_BY_JOB;
}

enum status alter_check_unchanged(struct ddl *ddl, const struct sql_table *table,
                                  txn_savepoint_id since) {
    bool changed = sql_catalog_was_written(ddl->catalog, table->object.id, since);
    for (uint32_t k = 0; k < table->foreign_key_count; k++)
        changed |= sql_catalog_was_written(ddl->catalog, table->foreign_keys[k].parent_id, since);
    if (!changed) return STATUS_OK;
    return sql_error_set(ddl->error, "55006",
                         "a function cannot change table \"%s\", or a table that it references, "
                         "while it is being altered",
                         table->object.name);
}

/* Is there a row for which the condition holds? `role` evaluates it; 0: the caller. */
static enum status find_row(struct alter *alter, struct ast_expr *condition, uint32_t role,
                            bool *found) {
    struct ddl *ddl = alter->ddl;
    struct ast_expr one = {.kind = AST_INTEGER, .depth = 1, .integer = 1};
    struct ast_statement query = {.kind = AST_SELECT, .select = tree_select(ddl->arena, 0, NULL)};
    struct sql_inner inner = {.arena = ddl->arena,
                              .statement = &query,
                              .tables = {alter->table},
                              .role = role,
                              .restricted = role != 0};
    txn_savepoint_id since = txn_savepoint(ddl->catalog->txn);
    query.select->targets = &(struct ast_target){.value = &one};
    query.select->target_count = 1;
    query.select->where = condition;
    query.select->limit = &one;
    TRY(sql_inner_run(ddl->context, &inner, ddl->error));
    *found = inner.first != NULL;
    return alter_check_unchanged(ddl, alter->table, since);
}

static enum status check_not_null(struct alter *alter, const struct sql_table_column *column) {
    bool found;
    struct ast_expr *value = tree_column(alter->ddl->arena, column->name);
    TRY(find_row(alter, tree_node(alter->ddl->arena, AST_IS_NULL, &value, 1), 0, &found));
    return found ? sql_refuse_old_null(alter->table, column, alter->ddl->error) : STATUS_OK;
}

enum status alter_check_condition(struct alter *alter, const struct sql_table_check *check,
                                  bool is_stored) {
    uint32_t owner = sql_acl_owner(&alter->table->object.acl);
    bool as_owner = is_stored && owner != alter->ddl->context->identity.role;
    bool found;
    struct ast_expr *condition;
    struct arena *arena = alter->ddl->arena;
    const char *text = check->text;
    TRY(sql_parse_rule(arena, &text, &condition, alter->ddl->error));
    TRY(find_row(alter, tree_node(arena, AST_NOT, &condition, 1), as_owner ? owner : 0, &found));
    return found ? sql_refuse_old_row(alter->table, check, alter->ddl->error) : STATUS_OK;
}

/* For a rule that no job will check in the rows that open transactions have written. */
static enum status stop_sparing(struct alter *alter) {
    if (alter->writers == SQL_EXCLUDE_WRITERS) return STATUS_OK;
    alter->writers = SQL_EXCLUDE_WRITERS;
    return alter_save(alter, alter->table);
}

/* Rows that were there before must obey what is new. VALIDATE CONSTRAINT relies on all open
 * transactions obeying a check that is not valid. */
static enum status check_rows(struct alter *alter, const struct sql_table *before) {
    const struct sql_table *table = alter->table;
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        bool is_new = column->id >= before->next_column_id;
        bool holds =
            column->hidden || (is_new ? column->missing != NULL : before->columns[i].not_null);
        bool all_null = is_new && !column->default_text && !column->domain; /* one row tells */
        if (!column->not_null || holds || (!all_null && leave_to_job(alter))) continue;
        TRY(check_not_null(alter, column));
        TRY(stop_sparing(alter));
    }
    for (uint32_t i = 0; i < table->check_count; i++) {
        bool is_new = sql_table_find_check(before, table->checks[i].name) < 0;
        if (is_new && table->checks[i].not_valid)
            TRY(stop_sparing(alter));
        else if (is_new && !leave_to_job(alter))
            TRY(alter_check_condition(alter, &table->checks[i], false));
    }
    return STATUS_OK;
}

/* Whether a column of the key is new, and NULL in every row. Such rows refer to nothing. */
static bool has_null_column(const struct alter *alter, const struct sql_foreign_key *key) {
    const struct ast_alter_table *statement = alter->ddl->statement->alter_table;
    for (size_t i = 0; i < statement->action_count; i++) /* it may have had another default */
        if (statement->actions[i].kind == AST_CHANGE_DEFAULT) return false;
    for (uint32_t i = 0; i < key->column_count; i++) {
        const struct sql_table_column *column =
            sql_references_column(alter->table, key->column_ids[i]);
        if (column->id >= alter->original->next_column_id && !sql_column_has_default(column))
            return true;
    }
    return false;
}

static enum status add_foreign_keys(struct alter *alter, const struct sql_table *before) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *table = alter->table;
    /* Also those that list it: their fences must rise. */
    TRY(ddl_tell_parents(ddl, NULL, table, SQL_EXCLUDE_WRITERS));
    TRY(sql_catalog_view_read_id(ddl->catalog, table->object.id, &alter->table, ddl->error));
    for (uint32_t i = before->foreign_key_count; i < table->foreign_key_count; i++) {
        const struct sql_foreign_key *key = &table->foreign_keys[i];
        sql_references_reset_mode(ddl->context, table->object.id, key->name);
        if (!key->not_valid && !has_null_column(alter, key) && !leave_to_job(alter))
            TRY(ddl_check_foreign_key(ddl, table, key));
    }
    return STATUS_OK;
}

/* Stores the new description but for its new indexes, which are then added and filled one by
 * one. */
static enum status save_and_check(struct alter *alter, const struct sql_table *changed) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *before = alter->table;
    struct sql_table first = *changed;
    first.index_count = before->index_count;
    first.next_index_id = before->next_index_id;
    first.storage_id = before->storage_id; /* a rewrite may have changed these three */
    first.spread_shards = before->spread_shards;
    first.spread_from = before->spread_from;
    TRY(alter_save(alter, &first));
    TRY(check_rows(alter, before));
    if (changed->foreign_key_count > before->foreign_key_count)
        TRY(add_foreign_keys(alter, before));
    for (uint32_t i = before->index_count; i < changed->index_count; i++) {
        struct sql_table with_index;
        if (changed->indexes[i].primary) {
            TRY(alter_add_key(alter, &changed->indexes[i]));
            continue;
        }
        TRY(sql_catalog_append_index(ddl->catalog, alter->table, &changed->indexes[i],
                                     alter->writers, ddl->arena, &with_index, ddl->error));
        TRY(sql_catalog_view_read_id(ddl->catalog, changed->object.id, &alter->table, ddl->error));
        if (leave_to_job(alter)) continue;
        TRY(sql_index_fill(ddl->context, alter->table, ddl->arena->budget, ddl->error));
        TRY(sql_catalog_view_read_id(ddl->catalog, changed->object.id, &alter->table, ddl->error));
    }
    return STATUS_OK;
}

/* ---- ADD COLUMN ------------------------------------------------------------------------------ */

/* The default is computed once for all rows, unless each must have its own. */
static enum status fill_missing(struct alter *alter, struct sql_table_column *column,
                                bool *each_row) {
    struct ddl *ddl = alter->ddl;
    struct sql_expr *value;
    struct sql_datum missing;
    *each_row = column->generation != AST_DEFAULTED || column->sequence_id != 0;
    if ((!column->default_text && !column->domain) || *each_row) return STATUS_OK;
    TRY(sql_bind_default(ddl_build(ddl), column, &value, ddl->error));
    *each_row = sql_expr_is_volatile(value);
    if (*each_row) return STATUS_OK;
    struct sql_eval_context eval =
        sql_run_eval_context(ddl->context, &(struct sql_execution_request){0}, ddl->arena);
    txn_savepoint_id since = txn_savepoint(ddl->catalog->txn);
    /* A default that violates the domain is an error only if a row gets it. */
    bool has_rows = true;
    if (sql_expr_checked_domain(value)) TRY(find_row(alter, NULL, 0, &has_rows));
    if (!has_rows) alter->writers = SQL_EXCLUDE_WRITERS; /* their rows would get it unchecked */
    TRY(sql_expr_eval_datum(has_rows ? value : value->args[0], &eval, &missing, ddl->error));
    TRY(alter_check_unchanged(ddl, alter->table, since));
    if (!missing.is_null) column->missing = arena_dup(ddl->arena, &missing, sizeof(missing));
    return STATUS_OK;
}

static enum status add_column(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    const struct ast_column_def *def = &alter->action->add->columns[0];
    struct bound_create_table *bound;
    bool each_row;
    if (alter_find_column(alter, def->name) != NULL) {
        const char *what = arena_printf(ddl->arena, "column \"%s\" of relation", def->name);
        if (alter->action->if_exists) {
            ddl_notice_skip(ddl, SQLSTATE_DUPLICATE_COLUMN, what, alter->table->object.name,
                            "already exists");
            return STATUS_OK;
        }
        return sql_error_set(ddl->error, SQLSTATE_DUPLICATE_COLUMN, "%s \"%s\" already exists",
                             what, alter->table->object.name);
    }
    TRY(alter_describe(alter, &bound));
    struct sql_table_column *columns = (struct sql_table_column *)(uintptr_t)bound->table->columns;
    struct sql_table_column *column = &columns[sql_table_find_column(bound->table, def->name)];
    TRY(fill_missing(alter, column, &each_row));
    if (!each_row || leave_to_job(alter)) return save_and_check(alter, bound->table);
    bool not_null = column->not_null;
    column->not_null = false;
    struct sql_sequence_mark step = sql_sequences_mark(ddl->context, ddl->arena);
    TRY(alter_rewrite(alter, bound->table, NULL));
    sql_sequences_end_step(ddl->context, step);
    column->not_null = not_null;
    return save_and_check(alter, bound->table);
}

/* ---- all ------------------------------------------------------------------------------------- */

/* Nothing but another description, which the rows may contradict. */
static enum status change_description(struct alter *alter) {
    struct bound_create_table *bound;
    TRY(alter_describe(alter, &bound));
    return save_and_check(alter, bound->table);
}

static enum status add_constraint(struct alter *alter) {
    const struct ast_constraint *constraint = &alter->action->add->constraints[0];
    return constraint->index != NULL ? alter_adopt_index(alter) : change_description(alter);
}

/* With other shards the rows have other keys. Other replicas are the placer's business. */
static enum status set_options(struct alter *alter) {
    struct sql_table changed = *alter->table;
    TRY(ddl_take_options(alter->ddl, &changed, alter->action->options));
    TRY(sql_placement_write(alter->ddl->catalog->txn, &changed, alter->ddl->error));
    TRY(sql_placement_check(alter->ddl->catalog->txn, &changed, alter->ddl->error));
    if (changed.hash_shards == alter->table->hash_shards) return alter_save(alter, &changed);
    return alter_rewrite(alter, &changed, NULL);
}

/* Of all that can be wrong PostgreSQL points only at the type of a new column, and at USING
 * INDEX. */
static enum status forget_position(struct alter *alter, enum status status) {
    struct sql_error *error = alter->ddl->error;
    bool keeps = alter->action->kind == AST_ADD_COLUMN &&
                 strcmp(error->sqlstate, SQLSTATE_UNDEFINED_OBJECT) == 0;
    keeps |= alter->action->kind == AST_ADD_CONSTRAINT && alter->action->add->constraints[0].index;
    if (status != STATUS_OK && !keeps) error->position = 0;
    return status;
}

enum status alter_act(struct alter *alter, const struct ast_alter_action *action) {
    static enum status (*const actions[])(struct alter * alter) = {
        [AST_ADD_COLUMN] = add_column,
        [AST_ADD_CONSTRAINT] = add_constraint,
        [AST_ADD_IDENTITY] = change_description,
        [AST_DROP_COLUMN] = alter_drop_column,
        [AST_DROP_CONSTRAINT] = alter_drop_constraint,
        [AST_CHANGE_DEFAULT] = change_description,
        [AST_SET_NOT_NULL] = change_description,
        [AST_DROP_NOT_NULL] = change_description,
        [AST_SET_TYPE] = alter_set_type,
        [AST_SET_OPTIONS] = set_options,
        [AST_SET_LOGGED] = alter_set_logging,
        [AST_SET_UNLOGGED] = alter_set_logging,
        [AST_RENAME_COLUMN] = change_description,
        [AST_RENAME_CONSTRAINT] = alter_rename_constraint,
        [AST_VALIDATE_CONSTRAINT] = alter_validate_constraint,
        [AST_ALTER_CONSTRAINT] = alter_constraint_timing,
        [AST_SET_STATISTICS] = alter_set_statistics,
        [AST_SET_STORAGE] = alter_set_storage,
        [AST_SET_COLUMN_OPTIONS] = alter_column_options,
        [AST_SET_IDENTITY] = alter_set_identity,
        [AST_DROP_IDENTITY] = alter_drop_identity,
        [AST_DROP_EXPRESSION] = alter_drop_expression,
        [AST_CLUSTER_ON] = alter_cluster,
        [AST_CLUSTER] = alter_cluster,
    };
    alter->action = action;
    return forget_position(alter, actions[action->kind](alter));
}

/* As in PostgreSQL's manual, "ALTER TABLE". */
static enum ast_table_lock lock_of(const struct ast_alter_action *action) {
    switch (action->kind) {
    case AST_VALIDATE_CONSTRAINT:
    case AST_SET_STATISTICS:
    case AST_SET_COLUMN_OPTIONS:
    case AST_CLUSTER_ON:
    case AST_CLUSTER:
        return AST_LOCK_SHARE_UPDATE_EXCLUSIVE;
    case AST_SET_OPTIONS:
        return action->options.hash_shards != 0 ? AST_LOCK_ACCESS_EXCLUSIVE
                                                : AST_LOCK_SHARE_UPDATE_EXCLUSIVE;
    case AST_ADD_CONSTRAINT:
        return action->add->constraints[0].kind == AST_FOREIGN_KEY ? AST_LOCK_SHARE_ROW_EXCLUSIVE
                                                                   : AST_LOCK_ACCESS_EXCLUSIVE;
    default:
        return AST_LOCK_ACCESS_EXCLUSIVE;
    }
}

static enum ast_table_lock strongest_lock(const struct ast_alter_table *statement) {
    enum ast_table_lock mode = AST_LOCK_SHARE_UPDATE_EXCLUSIVE;
    for (size_t i = 0; i < statement->action_count; i++) {
        if (lock_of(&statement->actions[i]) > mode) mode = lock_of(&statement->actions[i]);
    }
    return mode;
}

/* Its query decides its columns, and it has no constraints. */
static enum status check_materialized(struct ddl *ddl, const struct sql_table *view) {
    const struct ast_alter_table *statement = ddl->statement->alter_table;
    for (size_t i = 0; i < statement->action_count; i++) {
        enum ast_alter_kind kind = statement->actions[i].kind;
        if (kind == AST_RENAME_COLUMN || kind == AST_SET_OPTIONS || kind == AST_SET_STATISTICS ||
            kind == AST_SET_STORAGE || kind == AST_SET_COLUMN_OPTIONS || kind == AST_CLUSTER_ON ||
            kind == AST_CLUSTER)
            continue;
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE,
                             "this ALTER action cannot be performed on materialized view \"%s\"",
                             view->object.name);
    }
    return STATUS_OK;
}

/* As in PostgreSQL, ALTER TABLE also does what other kinds of relation allow. */
static bool accepts_kind(const struct ast_alter_table *statement, enum ast_relation_kind kind) {
    const struct ast_alter_action *first = statement->actions;
    if (sql_kind_is(kind, statement->kind)) return true;
    if (first->kind == AST_RENAME_COLUMN) return sql_kind(kind)->has_row_type;
    if (first->kind == AST_RENAME_TABLE)
        return (statement->kind == AST_TABLE || statement->kind == AST_INDEX) &&
               (kind != AST_INDEX || first->new_name);
    if (kind == AST_SEQUENCE)
        return statement->action_count == 1 &&
               (first->kind == AST_SET_LOGGED || first->kind == AST_SET_UNLOGGED);
    return statement->kind == AST_TABLE && sql_kind(kind)->has_rows;
}

/* An online change admits writers even when it is repeated, for it loses no conflict to them. */
static enum status lock_table(const struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    enum ast_table_lock mode = strongest_lock(ddl->statement->alter_table);
    if (alter->mode == ALTER_ONLINE && !ddl_adds_foreign_key(ddl->statement))
        return sql_lock_for_change(ddl->context, alter->table, mode, true, ddl->error);
    return ddl_lock(ddl, alter->table, mode);
}

/* Writers are spared by what a job can check, and by what PostgreSQL lets run beside them. */
static enum status run_actions(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *before = alter->table;
    bool spares = alter->mode == ALTER_ONLINE ? !ddl_adds_foreign_key(ddl->statement)
                                              : strongest_lock(ddl->statement->alter_table) ==
                                                    AST_LOCK_SHARE_UPDATE_EXCLUSIVE;
    alter->writers = spares ? SQL_SPARE_WRITERS : SQL_EXCLUDE_WRITERS;
    struct sql_sequence_mark start = sql_sequences_mark(ddl->context, ddl->arena);
    enum status status = alter_run_passes(alter);
    sql_sequences_end_steps(ddl->context, start);
    if (status == STATUS_OK && alter->mode == ALTER_BY_JOB) status = alter_by_job(alter, before);
    return status;
}

static enum status alter_index(struct alter *alter, uint32_t place) {
    struct ddl *ddl = alter->ddl;
    TRY(sql_alter_refuse_busy(alter->table, ddl->error));
    alter->writers = SQL_SPARE_WRITERS;
    return (alter->action->new_name ? alter_rename_index : alter_index_options)(alter, place);
}

enum status ddl_alter_table(struct ddl *ddl) {
    const struct ast_alter_table *statement = ddl->statement->alter_table;
    const struct ast_alter_action *first = statement->actions;
    const struct sql_object *object;
    struct sql_part part;
    enum status status = ddl_find_object(ddl, statement->kind, &statement->relation,
                                         statement->if_exists, &object, &part);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if (!accepts_kind(statement, ddl_kind_of(object, part)))
        return ddl_refuse_kind(ddl, statement->relation.name, statement->kind);
    if (part.kind != SQL_PART_INDEX && first->kind == AST_RENAME_TABLE)
        return ddl_rename(ddl, object, first->new_schema, first->new_name);
    const struct sql_table *before = sql_object_table(object);
    struct alter alter = {.ddl = ddl, .table = before};
    if (part.kind == SQL_PART_INDEX) {
        alter.action = first;
        return alter_index(&alter, part.place);
    }
    TRY(sql_access_check_session(ddl->context, &before->object, ddl->error));
    if (before->object.kind == AST_MATERIALIZED_VIEW) TRY(check_materialized(ddl, before));
    TRY(alter_choose_mode(&alter));
    TRY(lock_table(&alter));
    TRY(sql_alter_refuse_busy(before, ddl->error));
    if (statement->actions[0].new_name == NULL) /* other names do not disturb a cursor */
        TRY(ddl_refuse_use(ddl, &before->object, "ALTER TABLE"));
    return run_actions(&alter);
}
