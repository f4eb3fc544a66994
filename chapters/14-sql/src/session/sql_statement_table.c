/* sql_statement_table.c - the table of statement kinds, and its accessors. */
#include "sql_statement_table.h"

#include "sql_cursor.h"
#include "sql_ddl_object.h"
#include "sql_savepoint.h"
#include "sql_transaction.h"
#include "sql_utility.h"

/* ---- names that depend on the statement ------------------------------------------------------ */

static const char *drop_tag(const struct ast_statement *s) {
    return ast_kind_words(s->drop->kind)->drop_tag;
}
static const char *alter_tag(const struct ast_statement *s) {
    if (s->alter_table->actions[0].kind == AST_CLUSTER) return "CLUSTER";
    return ast_kind_words(s->alter_table->kind)->alter_tag;
}
static const char *owner_tag(const struct ast_statement *s) {
    return ast_kind_words(s->annotation->kind)->alter_tag;
}
static const char *extension_tag(const struct ast_statement *s) { return s->extension->tag; }
static const char *global_tag(const struct ast_statement *s) { return s->global->tag; }
static const char *tables_tag(const struct ast_statement *s) { return s->tables->command; }

static const char *view_tag(const struct ast_statement *s) {
    if (s->create_as->kind == AST_MATERIALIZED_VIEW) return "CREATE MATERIALIZED VIEW";
    return s->create_as->kind == AST_VIEW ? "CREATE VIEW" : NULL;
}

static const char *grant_tag(const struct ast_statement *s) {
    static const char *const tags[2][2] = {{"GRANT", "REVOKE"}, {"GRANT ROLE", "REVOKE ROLE"}};
    if (s->grant->defaults) return "ALTER DEFAULT PRIVILEGES";
    return tags[s->grant->target == AST_ON_ROLE][s->grant->revoke];
}

static const char *select_writes(const struct ast_statement *s) {
    return s->select->lock_count > 0 ? "SELECT FOR UPDATE" : NULL;
}

static const char *copy_writes(const struct ast_statement *s) {
    return s->copy->from ? "COPY FROM" : NULL;
}

static enum status role_or_owned(struct ddl *ddl) {
    return ddl->statement->global->owners.count > 0 ? ddl_owned(ddl) : ddl_role(ddl);
}

/* ---- the table ------------------------------------------------------------------------------- */

#define COLUMNS(...) .columns = ((const char *const[]){__VA_ARGS__, NULL})

enum {
    QUERY = SQL_PLANNED | SQL_REPLANS | SQL_EXECUTABLE,
    SETTING = SQL_NO_SNAPSHOT | SQL_NO_DATABASE,
    ENDING = SQL_CONTROL | SQL_ENDS_FAILURE
};

/* Tag, flags, privilege, run; then what is optional. */
static const struct sql_statement_kind kinds[] = {
    [AST_SELECT] = {"SELECT", QUERY, sql_rule_query, sql_command_plan,
                    .describe = sql_describe_plan, .writes_as = select_writes},
    [AST_INSERT] = {"INSERT", QUERY | SQL_WRITES, sql_rule_query, sql_command_plan,
                    .describe = sql_describe_plan},
    [AST_UPDATE] = {"UPDATE", QUERY | SQL_WRITES, sql_rule_query, sql_command_plan,
                    .describe = sql_describe_plan},
    [AST_DELETE] = {"DELETE", QUERY | SQL_WRITES, sql_rule_query, sql_command_plan,
                    .describe = sql_describe_plan},
    [AST_COPY] = {"COPY", SQL_PLANNED, sql_rule_query, sql_command_copy,
                  .describe = sql_describe_copy, .writes_as = copy_writes},
    [AST_EXPLAIN] = {"EXPLAIN", SQL_PLANNED, sql_rule_query, sql_command_plan,
                     .describe = sql_describe_explain},

    [AST_CREATE_TABLE] = {"CREATE TABLE", SQL_DDL, sql_rule_anyone, .ddl = ddl_create_table},
    [AST_CREATE_AS] = {"CREATE TABLE AS", SQL_DDL, sql_rule_anyone, .ddl = ddl_create_as,
                       .tag_of = view_tag},
    [AST_ALTER_TABLE] = {NULL, SQL_DDL, sql_rule_alter_table, .ddl = ddl_alter_table,
                         .tag_of = alter_tag},
    [AST_TRUNCATE] = {"TRUNCATE TABLE", SQL_DDL, sql_rule_anyone, .ddl = ddl_truncate},
    [AST_REFRESH] = {"REFRESH MATERIALIZED VIEW", SQL_DDL, sql_rule_refresh, .ddl = ddl_refresh},
    [AST_DROP] = {NULL, SQL_DDL, sql_rule_drop, .ddl = ddl_drop, .tag_of = drop_tag},
    [AST_CREATE_INDEX] = {"CREATE INDEX", SQL_DDL | SQL_REBINDS, sql_rule_create_index,
                          sql_command_create_index, .describe = sql_describe_index},
    [AST_DROP_INDEX] = {"DROP INDEX", SQL_DDL, sql_rule_drop_index, .ddl = ddl_drop_index},
    [AST_REINDEX] = {"REINDEX", SQL_DDL, sql_rule_reindex, .ddl = ddl_reindex},
    [AST_CREATE_SCHEMA] = {"CREATE SCHEMA", SQL_DDL, sql_rule_create_schema,
                           .ddl = ddl_create_schema},
    [AST_CREATE_SEQUENCE] = {"CREATE SEQUENCE", SQL_DDL, sql_rule_sequence,
                             .ddl = ddl_create_sequence},
    [AST_ALTER_SEQUENCE] = {"ALTER SEQUENCE", SQL_DDL, sql_rule_sequence,
                            .ddl = ddl_alter_sequence},
    [AST_CREATE_TYPE] = {"CREATE TYPE", SQL_DDL, sql_rule_anyone, .ddl = ddl_create_type},
    [AST_CREATE_DOMAIN] = {"CREATE DOMAIN", SQL_DDL, sql_rule_anyone, .ddl = ddl_create_domain},
    [AST_ALTER_TYPE] = {"ALTER TYPE", SQL_DDL, sql_rule_alter_type, .ddl = ddl_alter_type},
    [AST_EXTENSION] = {NULL, SQL_DDL, sql_rule_anyone, .ddl = ddl_extension,
                       .tag_of = extension_tag},
    [AST_COMMENT] = {"COMMENT", SQL_DDL, sql_rule_annotation, .ddl = ddl_comment},
    [AST_SET_OWNER] = {NULL, SQL_DDL, sql_rule_annotation, .ddl = ddl_set_owner,
                       .tag_of = owner_tag},
    [AST_GRANT] = {NULL, SQL_DDL, sql_rule_anyone, .ddl = ddl_grant, .tag_of = grant_tag},
    [AST_DATABASE] = {NULL, SQL_DDL | SQL_GLOBAL, sql_rule_anyone, .ddl = ddl_database,
                      .tag_of = global_tag},
    [AST_ROLE] = {NULL, SQL_DDL | SQL_GLOBAL, sql_rule_anyone, .ddl = role_or_owned,
                  .tag_of = global_tag},

    [AST_BEGIN] = {"BEGIN", SQL_CONTROL, .run = sql_command_begin},
    [AST_COMMIT] = {"COMMIT", ENDING, .run = sql_command_end},
    [AST_ROLLBACK] = {"ROLLBACK", ENDING, .run = sql_command_end},
    [AST_SAVEPOINT] = {"SAVEPOINT", SQL_CONTROL, .run = sql_command_savepoint},
    [AST_ROLLBACK_TO] = {"ROLLBACK", ENDING, .run = sql_command_rollback_to},
    [AST_RELEASE] = {"RELEASE", SQL_CONTROL, .run = sql_command_release},
    [AST_SET_TRANSACTION] = {"SET", SQL_CONTROL, .run = sql_command_set_transaction},
    [AST_SET_SESSION_CHARACTERISTICS] = {"SET", SQL_CONTROL, .run = sql_command_set_defaults},

    [AST_PREPARE] = {"PREPARE", 0, sql_rule_anyone, .run = sql_command_prepare},
    [AST_EXECUTE] = {"EXECUTE", SQL_PLANNED | SQL_REPLANS, sql_rule_anyone, sql_command_execute,
                     .describe = sql_describe_execute},
    [AST_DEALLOCATE] = {"DEALLOCATE", 0, sql_rule_anyone, .run = sql_command_deallocate},
    [AST_DECLARE] = {"DECLARE CURSOR", 0, sql_rule_anyone, sql_command_declare,
                     .describe = sql_describe_declare},
    [AST_FETCH] = {"FETCH", 0, sql_rule_anyone, sql_command_fetch, .describe = sql_describe_fetch},
    [AST_MOVE] = {"MOVE", 0, sql_rule_anyone, .run = sql_command_fetch},
    [AST_CLOSE] = {"CLOSE CURSOR", 0, sql_rule_anyone, .run = sql_command_close},

    [AST_SET] = {"SET", SETTING, sql_rule_anyone, .run = sql_command_set},
    [AST_RESET] = {"RESET", SETTING, sql_rule_anyone, .run = sql_command_reset},
    [AST_SHOW] = {"SHOW", SETTING, sql_rule_anyone, sql_command_show,
                  .describe = sql_describe_show},
    [AST_SHOW_TABLES] = {"SHOW", 0, sql_rule_anyone, sql_command_show_tables,
                         COLUMNS("schema", "name")},
    [AST_SHOW_JOBS] = {"SHOW", 0, sql_rule_anyone, sql_command_show_jobs,
                       COLUMNS("job", "what", "rows", "state", "node", "error")},
    [AST_CANCEL_JOB] = {"CANCEL JOB", SQL_NO_SNAPSHOT, sql_rule_anyone,
                        .run = sql_command_cancel_job},
    [AST_SHOW_COLUMNS] = {"SHOW", 0, sql_rule_anyone, sql_command_show_columns,
                          COLUMNS("column", "type", "nullable", "default", "primary_key")},
    [AST_SET_CONSTRAINTS] = {"SET CONSTRAINTS", 0, sql_rule_anyone,
                             .run = sql_command_set_constraints},
    [AST_DISCARD] = {"DISCARD", SQL_NO_SNAPSHOT, sql_rule_anyone, .run = sql_command_discard},
    [AST_UNLISTEN] = {"UNLISTEN", SQL_NO_SNAPSHOT, sql_rule_anyone, .run = sql_command_unlisten},
    [AST_LOCK_TABLE] = {"LOCK TABLE", SQL_NO_SNAPSHOT, sql_rule_anyone,
                        .run = sql_command_lock_table},
    [AST_TABLES] = {NULL, 0, sql_rule_anyone, sql_command_tables, .tag_of = tables_tag},
    [AST_FEED] = {"", SQL_OWN_SNAPSHOTS, sql_rule_feed, sql_command_feed,
                  .describe = sql_describe_feed},
};

/* ---- reading it ------------------------------------------------------------------------------ */

const struct sql_statement_kind *sql_statement_kind(const struct ast_statement *statement) {
    static const struct sql_statement_kind missing = {"", .run = sql_command_unsupported};
    if (statement->kind == AST_PLUGIN) return statement->plugin.row;
    if (statement->kind >= ARRAY_LEN(kinds)) return &missing;
    const struct sql_statement_kind *kind = &kinds[statement->kind];
    return kind->run || kind->ddl ? kind : &missing;
}

bool sql_statement_is(const struct ast_statement *statement, unsigned flags) {
    return (sql_statement_kind(statement)->flags & flags) != 0;
}

static const char *statement_tag(const struct ast_statement *statement) {
    const struct sql_statement_kind *kind = sql_statement_kind(statement);
    if (statement->ignores_duplicate) return "DO";
    const char *tag = kind->tag_of ? kind->tag_of(statement) : NULL;
    return tag ? tag : kind->tag;
}

const char *sql_statement_writes_as(const struct ast_statement *statement) {
    const struct sql_statement_kind *kind = sql_statement_kind(statement);
    if (kind->flags & (SQL_WRITES | SQL_DDL)) return statement_tag(statement);
    return kind->writes_as ? kind->writes_as(statement) : NULL;
}

enum status sql_statement_authorize(struct sql_session *session,
                                    const struct sql_prepared *prepared, struct sql_error *error) {
    const struct sql_statement_kind *kind = sql_statement_kind(prepared->statement);
    struct sql_rule_check check = {.context = &session->context,
                                   .statement = prepared->statement,
                                   .bound = prepared->bound,
                                   .error = error};
    return sql_access_check_statement(check, kind->privilege, kind->flags & SQL_DDL);
}

enum status sql_statement_dispatch(struct sql_session *session,
                                   const struct sql_execution_request *request, bool *suspended,
                                   char *tag, struct sql_error *error) {
    const struct ast_statement *statement = request->prepared->statement;
    const struct sql_statement_kind *kind = sql_statement_kind(statement);
    struct sql_command command = {session, request, statement, NULL, tag, suspended, error};
    session->context.frame.tag_rows = 0;
    if (kind->flags & SQL_PLANNED) return kind->run(&command);
    sql_set_tag(tag, statement_tag(statement));
    /* COMMIT frees the portal, and with it request->memory. */
    if (kind->flags & SQL_CONTROL) return kind->run(&command);
    struct arena arena;
    arena_init_from(&arena, request->memory);
    command.arena = &arena;
    enum status status =
        kind->run ? kind->run(&command)
                  : sql_ddl_execute(&session->context, kind->ddl, request, &arena, tag, error);
    arena_deinit(&arena);
    return status;
}
