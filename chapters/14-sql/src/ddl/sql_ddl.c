/* sql_ddl.c - statements that change the catalog: what they share. */
#include "sql_ddl.h"

#include <stdarg.h>
#include <stdio.h>

#include "mem.h"
#include "node_directory.h"
#include "sql_access.h"
#include "sql_catalog_store.h"
#include "sql_ddl_global.h"
#include "sql_overload.h"
#include "sql_references.h"
#include "sql_row_version.h"
#include "sql_system.h"

struct sql_build *ddl_build(struct ddl *ddl) {
    const struct sql_server *server = ddl->context->server;
    struct sql_build *build = ARENA_NEW(ddl->arena, struct sql_build);
    struct sql_objects *objects = arena_dup(ddl->arena, &ddl->context->objects, sizeof *objects);
    if (objects->overloads) objects->overloads = objects->overloads->for_ddl;
    *build = (struct sql_build){.arena = ddl->arena,
                                .clock = &ddl->context->clock,
                                .locale = ddl->context->catalog.locale,
                                .answers = sql_server_answers(server),
                                .row_versions = sql_row_versions_enabled(server->options.features),
                                .below_level_10 =
                                    !feature_enabled(server->options.features, FEATURE_LEVEL_10),
                                .objects = objects,
                                .params_fixed = true};
    return build;
}

static void warn_of_ids(struct ddl *ddl) {
    uint64_t used = ddl->catalog->newest_id;
    ddl->catalog->newest_id = 0;
    if (used <= SQL_CATALOG_ID_MAX / 2) return;
    sql_notice(ddl->context, SQL_WARNING, "01000",
               arena_printf(ddl->arena, "the cluster can create only %llu more objects",
                            (unsigned long long)(SQL_CATALOG_ID_MAX - used)));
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
    struct sql_definition_scope definition = {.arena = arena}, *outer = context->catalog.definition;
    sql_transaction(context);
    context->catalog.pins = &pins;
    context->catalog.definition = &definition;
    enum status status = run(&ddl);
    context->catalog.definition = outer;
    if (status == STATUS_INVALID && ddl.statement->ignores_duplicate) {
        error->position = 0; /* it is relative to the body of the DO */
        if (strcmp(error->sqlstate, "42710") == 0) status = STATUS_OK;
    }
    status = sql_references_settle(context, status, error);
    if (status == STATUS_OK) warn_of_ids(&ddl);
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

static bool has_foreign_key(const struct ast_create_table *table) {
    for (size_t i = 0; table != NULL && i < table->constraint_count; i++)
        if (table->constraints[i].kind == AST_FOREIGN_KEY) return true;
    return false;
}

bool ddl_adds_foreign_key(const struct ast_statement *statement) {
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
    if (mode >= AST_LOCK_SHARE_ROW_EXCLUSIVE && ddl_adds_foreign_key(ddl->statement))
        return sql_lock_for_change(ddl->context, table, AST_LOCK_EXCLUSIVE, false, ddl->error);
    /* A rewrite that has lost a conflict would lose it again while the table is busy. */
    bool admits_writers = ddl->alone && !ddl->context->retry.is_retry;
    return sql_lock_for_change(ddl->context, table, mode, admits_writers, ddl->error);
}

enum status ddl_annotate(struct ddl *ddl, const struct sql_object *object) {
    return sql_catalog_change_object(ddl->catalog, object, SQL_SPARE_WRITERS, ddl->error);
}

enum status ddl_check_free(struct ddl *ddl, const char *schema, const char *name,
                           bool if_not_exists, bool *is_free) {
    enum status status = ddl_require_free(ddl, AST_TABLE, schema, name);
    *is_free = status == STATUS_OK;
    if (*is_free || !if_not_exists || strcmp(ddl->error->sqlstate, SQLSTATE_DUPLICATE_TABLE) != 0)
        return status;
    sql_error_clear(ddl->error);
    ddl_notice_skip(ddl, SQLSTATE_DUPLICATE_TABLE, "relation", name, "already exists");
    return STATUS_OK;
}

/* An unknown region is no error, so that a dump can be loaded into any cluster. */
static enum status check_leader_region(struct ddl *ddl, const char *region) {
    const struct sql_server_options *server = &ddl->context->server->options;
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
