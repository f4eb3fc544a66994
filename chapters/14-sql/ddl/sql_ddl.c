/* sql_ddl.c - statements that change the catalog: what they share, and CREATE TABLE. */
#include "sql_ddl.h"

#include <stdarg.h>
#include <stdio.h>

#include "feature_level.h"
#include "mem.h"
#include "node_directory.h"
#include "sql_access.h"
#include "sql_ast_walk.h"
#include "sql_catalog_store.h"
#include "sql_datetime.h"
#include "sql_ddl_alter.h"
#include "sql_ddl_global.h"
#include "sql_placement.h"
#include "sql_references.h"
#include "sql_sequences.h"
#include "sql_system.h"

struct sql_build *ddl_build(struct ddl *ddl) {
    struct sql_build *build = ARENA_NEW(ddl->arena, struct sql_build);
    *build = (struct sql_build){.arena = ddl->arena,
                                .clock = &ddl->context->clock,
                                .unicode = ddl->context->catalog.unicode,
                                .objects = &ddl->context->objects,
                                .params_fixed = true};
    return build;
}

enum status sql_ddl_execute(struct sql_context *context, ddl_statement *run,
                            const struct sql_execution_request *request, struct arena *arena,
                            char *tag, struct sql_error *error) {
    struct sql_catalog_pins pins = {0};
    struct ddl ddl = {.context = context,
                      .prepared = request->prepared,
                      .statement = request->prepared->statement,
                      .alone = sql_is_alone(context, request->last),
                      .catalog = &context->catalog,
                      .arena = arena,
                      .tag = tag,
                      .error = error};
    sql_transaction(context);
    context->catalog.pins = &pins;
    enum status status = run(&ddl);
    if (status == STATUS_INVALID && ddl.statement->ignores_duplicate) {
        error->position = 0; /* it is relative to the body of the DO */
        if (strcmp(error->sqlstate, "42710") == 0) status = STATUS_OK;
    }
    status = sql_references_settle(context, status, error);
    context->catalog.pins = NULL;
    sql_catalog_pins_release(&pins);
    return status;
}

/* ---- what they share ------------------------------------------------------------------------- */

void ddl_notice(struct ddl *ddl, const char *sqlstate, const char *format, ...) {
    char message[SQL_MESSAGE_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    sql_notice(ddl->context, SQL_NOTICE, sqlstate, message);
}

void ddl_notice_skip(struct ddl *ddl, const char *sqlstate, const char *what, const char *name,
                     const char *why) {
    ddl_notice(ddl, sqlstate, "%s \"%s\" %s, skipping", what, name, why);
}

static enum status require_level(struct ddl *ddl, uint32_t level, const char *feature) {
    struct error lower;
    enum status status =
        feature_require(ddl->context->server->options.features, level, feature, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(ddl->error, &lower);
}

enum status ddl_require_level_2(struct ddl *ddl, const char *feature) {
    return require_level(ddl, FEATURE_LEVEL_2, feature);
}

enum status ddl_require_level_3(struct ddl *ddl, const char *feature) {
    return require_level(ddl, FEATURE_LEVEL_3, feature);
}

static bool has_foreign_key(const struct ast_create_table *table) {
    for (size_t i = 0; table != NULL && i < table->constraint_count; i++)
        if (table->constraints[i].kind == AST_FOREIGN_KEY) return true;
    return false;
}

static bool adds_foreign_key(const struct ast_statement *statement) {
    if (statement->kind == AST_CREATE_TABLE) return has_foreign_key(statement->create_table);
    for (size_t i = 0;
         statement->kind == AST_ALTER_TABLE && i < statement->alter_table->action_count; i++)
        if (has_foreign_key(statement->alter_table->actions[i].add)) return true;
    return false;
}

enum status ddl_lock(struct ddl *ddl, const struct sql_table *table, enum ast_table_lock mode) {
    if (ddl->statement == NULL) return STATUS_OK; /* a job, or the removal of temporary objects */
    /* A new foreign key waits for all whom its fences would fail. They include the writers of the
     * parent's other children, which hold ROW SHARE. */
    if (mode >= AST_LOCK_SHARE_ROW_EXCLUSIVE && adds_foreign_key(ddl->statement) &&
        feature_enabled(ddl->context->server->options.features, FEATURE_LEVEL_2))
        return sql_lock_for_change(ddl->context, table, AST_LOCK_EXCLUSIVE, false, ddl->error);
    /* A rewrite that has lost a conflict would lose it again while the table is busy. */
    bool admits_writers = ddl->alone && !ddl->context->retried;
    return sql_lock_for_change(ddl->context, table, mode, admits_writers, ddl->error);
}

enum status ddl_find(struct ddl *ddl, const struct ast_relation *relation,
                     const struct sql_table **out) {
    return sql_catalog_view_read(ddl->catalog, relation->schema, relation->name, out, ddl->error);
}

enum status ddl_find_existing(struct ddl *ddl, const struct ast_relation *relation,
                              const struct sql_table **out) {
    enum status status = ddl_find(ddl, relation, out);
    if (status != STATUS_NOT_FOUND) return status;
    return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" does not exist",
                         relation->name);
}

enum status ddl_find_all(struct ddl *ddl, const char *schema, struct sql_catalog_tables *out) {
    ddl->catalog->changed = true; /* soon: what is read now must still be true then */
    return sql_catalog_read_schema(ddl->catalog, schema, ddl->arena, out, ddl->error);
}

enum status ddl_search_all(struct ddl *ddl, struct sql_catalog_tables *out) {
    ddl->catalog->loose = feature_enabled(ddl->context->server->options.features, FEATURE_LEVEL_3);
    enum status status = ddl_find_all(ddl, NULL, out);
    ddl->catalog->loose = false;
    return status;
}

enum status ddl_check_free(struct ddl *ddl, const char *schema, const char *name,
                           bool if_not_exists, bool *is_free) {
    struct sql_catalog_name existing;
    enum status status = sql_catalog_read_name(ddl->catalog, schema, name, &existing, ddl->error);
    *is_free = status == STATUS_NOT_FOUND;
    if (*is_free) return STATUS_OK;
    TRY(status);
    if (!if_not_exists) {
        return sql_error_set(ddl->error, SQLSTATE_DUPLICATE_TABLE, "relation \"%s\" already exists",
                             name);
    }
    ddl_notice_skip(ddl, SQLSTATE_DUPLICATE_TABLE, "relation", name, "already exists");
    return STATUS_OK;
}

/* An unknown region is no error, so that a dump can be loaded into any cluster. */
static enum status check_leader_region(struct ddl *ddl, const char *region) {
    const struct sql_server_options *server = &ddl->context->server->options;
    struct error lower;
    if (feature_require(server->features, FEATURE_LEVEL_1, "leader_region", &lower) != STATUS_OK)
        return sql_error_from(ddl->error, &lower);
    if (server->nodes && !node_directory_has_region(server->nodes, region))
        ddl_notice(ddl, SQLSTATE_UNDEFINED_OBJECT,
                   "no node is in region \"%s\"; leader_region has no effect until one joins",
                   region);
    return STATUS_OK;
}

enum status ddl_take_options(struct ddl *ddl, struct sql_table *table,
                             struct ast_table_options options) {
    if (options.leader_region != NULL) {
        table->leader_region = options.leader_region[0] != '\0' ? options.leader_region : NULL;
        if (table->leader_region) TRY(check_leader_region(ddl, table->leader_region));
    }
    if (options.hash_shards != 0)
        table->hash_shards = options.hash_shards > 0 ? (uint8_t)options.hash_shards : 0;
    if (options.replicas != 0)
        table->replicas = options.replicas > 0 ? (uint8_t)options.replicas : 0;
    return STATUS_OK;
}

/* ---- CREATE TABLE ---------------------------------------------------------------------------- */

static enum status create_column_sequence(struct ddl *ddl, const struct bound_sequence *bound,
                                          const struct sql_table *table,
                                          struct sql_table_column *column) {
    struct sql_table sequence = {.schema = table->schema,
                                 .name = bound->name,
                                 .acl.owner = table->acl.owner,
                                 .owner_id = table->id,
                                 .owner_column_id = column->id};
    bool is_free;
    TRY(ddl_check_free(ddl, sequence.schema, sequence.name, false, &is_free));
    sql_sequence_describe(&sequence);
    bool inherits = bound->logging == AST_LOGGING_DEFAULT;
    TRY(ddl_set_unlogged(ddl, &sequence,
                         inherits ? table->unlogged : bound->logging == AST_UNLOGGED));
    TRY(ddl_create_object(ddl, &sequence));
    TRY(sql_sequence_write(ddl->context, sequence.id, &bound->sequence, ddl->error));
    column->default_text =
        arena_printf(ddl->arena, "nextval('%u'::regclass)", sql_table_oid(sequence.id));
    column->sequence_id = sequence.id;
    return STATUS_OK;
}

enum status ddl_create_column_sequences(struct ddl *ddl, const struct bound_create_table *bound,
                                        const struct sql_table *table) {
    /* bound for this execution */
    struct sql_table_column *columns = (struct sql_table_column *)(uintptr_t)bound->table->columns;
    for (uint32_t i = 0; i < bound->sequence_count; i++) {
        const struct bound_sequence *sequence = &bound->sequences[i];
        TRY(create_column_sequence(ddl, sequence, table, &columns[sequence->column]));
    }
    return STATUS_OK;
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
        TRY(alter_describe(&(struct alter){.ddl = ddl, .action = &action, .table = table}, &bound));
        *table = *bound->table;
    }
    return STATUS_OK;
}

static enum status bind_table(struct ddl *ddl, const char *schema,
                              const struct bound_create_table **out) {
    struct sql_catalog catalog = {.context = ddl->context, .find_table = sql_system_find_table};
    struct bound_statement *bound;
    ddl->catalog->changed = true; /* soon; the cache may hold names that are free by now */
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
    TRY(ddl_like_expand(ddl, &sources));
    TRY(bind_table(ddl, schema, &create));
    struct sql_table table = *create->table;
    TRY(ddl_take_options(ddl, &table, written->options));
    TRY(ddl_set_unlogged(ddl, &table, written->unlogged));
    TRY(ddl_check_references(ddl, NULL, &table));
    TRY(sql_catalog_new_id(ddl->catalog, &table.id, ddl->error));
    TRY(ddl_set_on_commit(ddl, &table, written->on_commit));
    TRY(ddl_create_column_sequences(ddl, create, &table));
    TRY(bind_late_defaults(ddl, &table));
    struct sql_foreign_key *keys =
        arena_dup(ddl->arena, table.foreign_keys, table.foreign_key_count * sizeof *keys);
    for (uint32_t i = 0; i < table.foreign_key_count; i++)
        if (keys[i].parent_id == 0) keys[i].parent_id = table.id;
    table.foreign_keys = keys;
    TRY(ddl_create_object(ddl, &table));
    /* A rule such as 't'::regclass binds here, but would make the descriptor unreadable. */
    TRY(sql_catalog_read_uncached(ddl->catalog->txn, table.id, ddl->arena, &(struct sql_table){0},
                                  ddl->error));
    TRY(sql_placement_check(ddl->catalog->txn, &table, ddl->error));
    TRY(ddl_tell_parents(ddl, NULL, &table));
    return ddl_like_finish(ddl, sources, &table);
}
