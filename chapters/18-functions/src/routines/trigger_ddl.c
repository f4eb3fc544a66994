/* trigger_ddl.c - CREATE, ALTER, DROP and COMMENT ON TRIGGER, and ENABLE and DISABLE TRIGGER.
 *
 * A trigger is part of its table's descriptor, so each of these raises the table's fence. */
#include <stdlib.h>

#include "routine_statements.h"
#include "sql_ast_walk.h"
#include "sql_datetime.h"
#include "sql_lexer.h"
#include "sql_plugin_api.h"
#include "sql_roles.h"
#include "trigger.h"

#define INVALID_DEFINITION "42P17"

enum { TRIGGERS_MAX = 200 }; /* each has one of its table's OIDs */

static const struct ast_trigger *tree_of(const struct ddl *ddl) {
    return ddl->statement->plugin.tree;
}

/* ---- conditions ------------------------------------------------------------------------------ */

/* Gives the replacement of the column name in new.column or old.column. */
typedef enum status replace_column(void *arg, bool is_new, const char *column, const char **out);

static bool is_name(const struct sql_token *token) {
    return token->kind == TOKEN_IDENTIFIER || token->kind == TOKEN_KEYWORD;
}

static enum status replace_columns(struct arena *arena, const char *text, replace_column *replace,
                                   void *arg, const char **out, struct sql_error *error) {
    struct sql_token record = {0}, dot = {0}, token;
    struct sql_lexer lexer;
    const char *copied = text;
    *out = "";
    sql_lexer_init(&lexer, arena, slice_of_string(text));
    for (;; record = dot, dot = token) {
        const char *column;
        do /* (new).a counts as new.a */
            TRY(sql_lexer_next(&lexer, &token, error));
        while (token.self == ')');
        if (token.kind == TOKEN_END) break;
        if (!is_name(&record) || dot.self != '.' || !is_name(&token)) continue;
        if (strcmp(record.name, "new") != 0 && strcmp(record.name, "old") != 0) continue;
        TRY(replace(arg, record.name[0] == 'n', token.name, &column));
        const char *begin = (const char *)token.source.data;
        *out = arena_printf(arena, "%s%.*s%s", *out, (int)(begin - copied), copied,
                            sql_quote_name(arena, column));
        copied = begin + token.source.len;
        TRY(sql_arena_check(arena, error));
    }
    *out = arena_printf(arena, "%s%s", *out, copied);
    return STATUS_OK;
}

static enum status name_by_id(void *table, bool is_new, const char *id, const char **out) {
    const struct sql_table_column *column =
        sql_table_public_column(table, (uint32_t)strtoul(id, NULL, 10));
    (void)is_new;
    *out = column ? column->name : id;
    return STATUS_OK;
}

enum status trigger_condition_text(const struct sql_table *table, const TriggerDescriptor *trigger,
                                   struct arena *arena, const char **out, struct sql_error *error) {
    struct sql_table copy = *table;
    return replace_columns(arena, trigger->condition, name_by_id, &copy, out, error);
}

struct new_trigger {
    struct ddl *ddl;
    const struct sql_table *table;
    TriggerDescriptor *trigger;
};

/* Generated columns are computed after the BEFORE triggers. */
static enum status check_new_column(const struct new_trigger *made, uint32_t place) {
    if (!made->trigger->before || made->table->columns[place].generation != AST_STORED)
        return STATUS_OK;
    return sql_error_set(made->ddl->error, INVALID_DEFINITION,
                         "BEFORE trigger's WHEN condition cannot reference NEW generated columns");
}

static enum status id_by_name(void *arg, bool is_new, const char *name, const char **out) {
    struct new_trigger *made = arg;
    struct ddl *ddl = made->ddl;
    TriggerDescriptor *trigger = made->trigger;
    int place = sql_table_find_column(made->table, name);
    if (place < 0 && sql_check_column_name(name, NULL) != STATUS_OK)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "system column \"%s\" is not supported", name);
    if (place < 0)
        return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_COLUMN, "column %s.%s does not exist",
                             is_new ? "new" : "old", name);
    if (trigger->events & (is_new ? SQL_ON_DELETE : SQL_ON_INSERT))
        return sql_error_set(ddl->error, INVALID_DEFINITION,
                             "%s trigger's WHEN condition cannot reference %s values",
                             is_new ? "DELETE" : "INSERT", is_new ? "NEW" : "OLD");
    if (is_new) TRY(check_new_column(made, (uint32_t)place));
    ARENA_GROW(ddl->arena, trigger->condition_of, trigger->n_condition_of);
    trigger->condition_of[trigger->n_condition_of++] = made->table->columns[place].id;
    *out = arena_printf(ddl->arena, "%u", made->table->columns[place].id);
    return STATUS_OK;
}

static enum status refuse_call(struct ddl *ddl, const char *name) {
    return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "function %s is not supported in a trigger's WHEN condition", name);
}

static bool is_whole_new(const struct ast_expr *expr) {
    if (expr->kind == AST_STAR) return expr->table && strcmp(expr->table, "new") == 0;
    return expr->kind == AST_COLUMN && !expr->table && strcmp(expr->name, "new") == 0;
}

/* A condition runs no statement, so that it never affects how rows are batched. */
static enum status check_simple(void *arg, const struct ast_expr *expr) {
    const struct new_trigger *made = arg;
    struct ddl *ddl = made->ddl;
    if (made->trigger->per_statement && (expr->kind == AST_COLUMN || expr->kind == AST_STAR))
        return sql_error_set(ddl->error, INVALID_DEFINITION,
                             "statement trigger's WHEN condition cannot reference column values");
    for (uint32_t place = 0; is_whole_new(expr) && place < made->table->column_count; place++)
        TRY(check_new_column(made, place));
    if (expr->kind >= AST_SUBQUERY && expr->kind <= AST_ALL)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "cannot use subquery in trigger WHEN condition");
    if (expr->kind == AST_CALL && ((expr->schema && strcmp(expr->schema, "pg_catalog") != 0) ||
                                   !sql_function_exists(slice_of_string(expr->name))))
        return refuse_call(ddl, expr->name);
    return STATUS_OK;
}

static enum status set_condition(struct new_trigger *made, const char *text) {
    struct ddl *ddl = made->ddl;
    made->trigger->n_condition_of = 0;
    made->trigger->condition_of = NULL;
    TRY(replace_columns(ddl->arena, text, id_by_name, made, &text, ddl->error));
    made->trigger->condition = routine_text(ddl, text);
    return STATUS_OK;
}

static enum status bind_condition(struct new_trigger *made) {
    struct ddl *ddl = made->ddl;
    struct routine_entry *entry;
    struct bound_statement *bound;
    struct pl_frame frame;
    char *text;
    TRY(ast_expr_walk(tree_of(ddl)->condition, check_simple, made));
    TRY(set_condition(made, tree_of(ddl)->condition_text));
    TRY(trigger_acquire_condition(ddl->context, made->table, made->trigger, ddl->arena, &entry,
                                  ddl->error));
    routine_open_frame(&frame, entry, ddl->context, ddl->arena, ddl->error);
    trigger_pass_no_rows(&frame, made->table, made->trigger);
    enum status status =
        routine_pin_query(ddl, &frame, &bound, &text, &made->trigger->uses, &made->trigger->n_uses);
    pl_frame_deinit(&frame);
    routine_release(entry);
    TRY(status);
    if (bound->access_count > 0)
        return refuse_call(ddl, sql_object_routine(bound->accesses->object)->name);
    text[strlen(text) - strlen(TRIGGER_THEN)] = '\0';
    return set_condition(made, text + strlen("SELECT " TRIGGER_WHEN));
}

/* ---- a table's list -------------------------------------------------------------------------- */

/* A copy with a list of its own, which has room for one more. With IF EXISTS, NOT_FOUND. */
static enum status open_table(struct ddl *ddl, struct sql_table *out) {
    const struct ast_trigger *tree = tree_of(ddl);
    const struct sql_statement_kind *row = ddl->statement->plugin.row;
    const struct sql_table *table;
    if (sql_system_has_table(ddl->context, tree->table.schema, tree->table.name))
        return sql_error_set(ddl->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                             "permission denied: \"%s\" is a system catalog", tree->table.name);
    enum status status =
        sql_catalog_read_relation(ddl->catalog, &tree->table, tree->if_exists, &table, ddl->error);
    if (status == STATUS_NOT_FOUND)
        ddl_notice_skip(ddl, "00000", "relation", tree->table.name, "does not exist");
    TRY(status);
    if (table->object.kind != AST_TABLE && row != &trigger_drop && row != &trigger_comment)
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is a %s",
                             table->object.name, sql_kind(table->object.kind)->name);
    *out = *table;
    out->triggers = ARENA_ARRAY(ddl->arena, TriggerDescriptor *, table->trigger_count + 1);
    for (uint32_t i = 0; i < table->trigger_count; i++)
        out->triggers[i] = arena_dup(ddl->arena, table->triggers[i], sizeof(TriggerDescriptor));
    if (row == &trigger_create)
        return sql_access_check_table(ddl->context, &table->object, SQL_PRIVILEGE_TRIGGER,
                                      ddl->error);
    return routine_require_owner(ddl, &table->object);
}

/* trigger_count if there is none. */
static uint32_t place_of(const struct sql_table *table, const char *name) {
    uint32_t place = 0;
    while (place < table->trigger_count && strcmp(table->triggers[place]->name, name) != 0)
        place++;
    return place;
}

static enum status find_trigger(struct ddl *ddl, const struct sql_table *table, const char *name,
                                uint32_t *place) {
    *place = place_of(table, name);
    if (*place < table->trigger_count) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_OBJECT,
                         "trigger \"%s\" for table \"%s\" does not exist", name,
                         table->object.name);
}

static enum status check_free(struct ddl *ddl, const struct sql_table *table, const char *name) {
    if (place_of(table, name) == table->trigger_count) return STATUS_OK;
    return sql_error_set(ddl->error, "42710", "trigger \"%s\" for relation \"%s\" already exists",
                         name, table->object.name);
}

static int compare_names(const void *a, const void *b) {
    return strcmp((*(TriggerDescriptor *const *)a)->name, (*(TriggerDescriptor *const *)b)->name);
}

/* Triggers fire in the order of their names. */
static enum status save_table(struct ddl *ddl, struct sql_table *table) {
    const struct sql_table *stored;
    TRY(ddl_find_relation(ddl, &tree_of(ddl)->table, &stored));
    TRY(ddl_lock(ddl, stored, AST_LOCK_SHARE_ROW_EXCLUSIVE));
    TRY(sql_alter_refuse_busy(table, ddl->error));
    qsort(table->triggers, table->trigger_count, sizeof(TriggerDescriptor *), compare_names);
    return sql_catalog_change_table(ddl->catalog, table, ddl->error);
}

/* ---- the statements -------------------------------------------------------------------------- */

static enum status bind_columns(struct new_trigger *made) {
    struct ddl *ddl = made->ddl;
    const struct ast_names *columns = &tree_of(ddl)->columns;
    TriggerDescriptor *trigger = made->trigger;
    trigger->update_of = ARENA_ARRAY(ddl->arena, uint32_t, columns->count + 1);
    for (size_t i = 0; i < columns->count; i++) {
        const struct sql_table_column *column;
        TRY(ddl_find_column(ddl, made->table, columns->items[i], &column));
        if (sql_trigger_uses_column(trigger, column->id))
            return sql_error_set(ddl->error, SQLSTATE_DUPLICATE_COLUMN,
                                 "column \"%s\" specified more than once", columns->items[i]);
        trigger->update_of[trigger->n_update_of++] = column->id;
    }
    return STATUS_OK;
}

static enum status bind_function(struct ddl *ddl, TriggerDescriptor *trigger) {
    const struct ast_trigger *tree = tree_of(ddl);
    const struct sql_stored_function *descriptor;
    trigger->n_args = tree->args.count;
    trigger->args = ARENA_ARRAY(ddl->arena, char *, tree->args.count + 1);
    for (size_t i = 0; i < tree->args.count; i++)
        trigger->args[i] = routine_text(ddl, tree->args.items[i]);
    if (strcmp(tree->function.name, TRIGGER_SEARCH_FUNCTION) == 0 &&
        (!tree->function.schema || strcmp(tree->function.schema, "pg_catalog") == 0))
        return STATUS_OK;
    if (sql_is_among(slice_of_string(tree->function.name),
                     " suppress_redundant_updates_trigger tsvector_update_trigger_column "))
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "function %s is not supported", tree->function.name);
    TRY(routine_find(ddl, &(struct ast_signature){.name = tree->function, .has_args = true}, false,
                     &descriptor));
    TRY(sql_access_check_table(ddl->context, &descriptor->object, SQL_PRIVILEGE_EXECUTE,
                               ddl->error));
    if (descriptor->function->result_oid != SQL_TRIGGER_OID)
        return sql_error_set(ddl->error, INVALID_DEFINITION, "function %s must return type trigger",
                             tree->function.name);
    trigger->function_id = descriptor->object.id;
    return STATUS_OK;
}

static enum status create_trigger(struct ddl *ddl) {
    const struct ast_trigger *tree = tree_of(ddl);
    TriggerDescriptor trigger = TRIGGER_DESCRIPTOR__INIT;
    struct sql_table table = {0};
    struct new_trigger made = {ddl, &table, &trigger};
    TRY(open_table(ddl, &table));
    trigger.name = routine_text(ddl, tree->name);
    trigger.enabled = routine_text(ddl, "O");
    trigger.events = tree->events;
    trigger.before = tree->before;
    trigger.per_statement = tree->per_statement;
    if (!tree->per_statement && (tree->events & SQL_ON_TRUNCATE))
        return ROUTINE_REFUSE(ddl, "TRUNCATE FOR EACH ROW triggers are not supported");
    TRY(bind_columns(&made));
    if (tree->condition) TRY(bind_condition(&made));
    TRY(bind_function(ddl, &trigger));
    if (!tree->replace) TRY(check_free(ddl, &table, tree->name));
    uint32_t place = place_of(&table, tree->name);
    if (place == TRIGGERS_MAX)
        return sql_error_set(ddl->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a table can have at most %d triggers", TRIGGERS_MAX);
    if (place < table.trigger_count) trigger.comment = table.triggers[place]->comment;
    table.trigger_count += place == table.trigger_count;
    table.triggers[place] = &trigger;
    return save_table(ddl, &table);
}

/* ALTER TRIGGER and COMMENT ON TRIGGER. */
static enum status change_trigger(struct ddl *ddl) {
    const struct ast_trigger *tree = tree_of(ddl);
    struct sql_table table = {0};
    uint32_t place = 0;
    TRY(open_table(ddl, &table));
    TRY(find_trigger(ddl, &table, tree->name, &place));
    if (tree->new_name) {
        TRY(check_free(ddl, &table, tree->new_name));
        table.triggers[place]->name = routine_text(ddl, tree->new_name);
    } else {
        table.triggers[place]->comment = routine_text(ddl, tree->comment);
    }
    return save_table(ddl, &table);
}

static enum status drop_trigger(struct ddl *ddl) {
    const struct ast_trigger *tree = tree_of(ddl);
    struct sql_table table = {0};
    uint32_t place = 0;
    enum status status = open_table(ddl, &table);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if (tree->if_exists && place_of(&table, tree->name) == table.trigger_count) {
        ddl_notice(ddl, "00000", "trigger \"%s\" for relation \"%s\" does not exist, skipping",
                   tree->name, table.object.name);
        return STATUS_OK;
    }
    TRY(find_trigger(ddl, &table, tree->name, &place));
    sql_table_remove(ddl->arena, &table,
                     (struct sql_part){table.object.id, SQL_PART_TRIGGER, place});
    return save_table(ddl, &table);
}

/* Ends the exemption of the keys that were added after the last DISABLE TRIGGER ALL on the table
 * `id`. Returns whether `child` had any. */
static bool disable_later_keys(struct ddl *ddl, struct sql_table *child, uint64_t id) {
    struct sql_foreign_key *keys =
        arena_dup(ddl->arena, child->foreign_keys, child->foreign_key_count * sizeof(*keys));
    bool changed = false;
    child->foreign_keys = keys;
    for (struct sql_foreign_key *key = keys; key < keys + child->foreign_key_count; key++) {
        changed |= key->parent_id == id && key->enabled_on_parent;
        key->enabled_on_child &= child->object.id != id;
        key->enabled_on_parent &= key->parent_id != id;
    }
    return changed;
}

static enum status disable_all_keys(struct ddl *ddl, struct sql_table *table) {
    (void)disable_later_keys(ddl, table, table->object.id);
    for (uint32_t i = 0; i < table->referrer_count; i++) {
        struct sql_table child = {0};
        if (table->referrers[i] == table->object.id) continue;
        TRY(sql_catalog_read_uncached(ddl->catalog->txn, table->referrers[i], ddl->arena, &child,
                                      ddl->error));
        if (disable_later_keys(ddl, &child, table->object.id))
            TRY(sql_catalog_change_table(ddl->catalog, &child, ddl->error));
    }
    return STATUS_OK;
}

/* PostgreSQL enforces foreign keys with triggers, so ALL includes them. */
static enum status switch_references(struct ddl *ddl, bool disable, struct sql_table *table) {
    disable &= table->foreign_key_count + table->referrer_count > 0;
    if (!disable && !table->references_disabled) return STATUS_OK;
    if (!sql_role_has(ddl->context, SQL_SUPERUSER))
        return sql_error_set(ddl->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                             "must be superuser to disable or enable foreign keys");
    table->references_disabled = disable;
    if (disable) TRY(disable_all_keys(ddl, table));
    return STATUS_OK;
}

static enum status apply_switch(struct ddl *ddl, const struct ast_trigger_switch *action,
                                struct sql_table *table) {
    uint32_t place = 0;
    if (action->all) TRY(switch_references(ddl, action->enabled[0] == 'D', table));
    if (action->name) TRY(find_trigger(ddl, table, action->name, &place));
    for (uint32_t i = 0; i < table->trigger_count; i++)
        if (!action->name || i == place)
            table->triggers[i]->enabled = routine_text(ddl, action->enabled);
    return STATUS_OK;
}

static enum status switch_triggers(struct ddl *ddl) {
    const struct ast_trigger *tree = tree_of(ddl);
    struct sql_table table = {0};
    enum status status = open_table(ddl, &table);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    bool was_disabled = table.references_disabled;
    for (size_t i = 0; i < tree->switch_count; i++)
        TRY(apply_switch(ddl, &tree->switches[i], &table));
    bool changed = table.trigger_count > 0 || table.references_disabled || was_disabled;
    return changed ? save_table(ddl, &table) : STATUS_OK;
}

const struct sql_statement_kind
    trigger_create = {"CREATE TRIGGER", SQL_DDL, sql_rule_anyone, .ddl = create_trigger},
    trigger_rename = {"ALTER TRIGGER", SQL_DDL, sql_rule_anyone, .ddl = change_trigger},
    trigger_comment = {"COMMENT", SQL_DDL, sql_rule_anyone, .ddl = change_trigger},
    trigger_drop = {"DROP TRIGGER", SQL_DDL, sql_rule_anyone, .ddl = drop_trigger},
    trigger_switch = {"ALTER TABLE", SQL_DDL, sql_rule_anyone, .ddl = switch_triggers};
