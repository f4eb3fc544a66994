/* sql_portal.c - portals: binding values, running in portions, closing. */
#include "sql_portal.h"

#include <stdio.h>
#include <string.h>
#include <utlist.h>

#include "mem.h"
#include "sql_catalog_store.h"
#include "sql_references.h"
#include "sql_run.h"
#include "sql_statement.h"
#include "sql_stored_result.h"
#include "sql_transaction.h"

struct sql_portal *sql_session_portal(struct sql_session *session, const char *name) {
    struct sql_portal *portal = session->portal_index.unnamed;
    if (name[0] != '\0') HASH_FIND_STR(session->portal_index.named, name, portal);
    return portal;
}

static void add_portal(struct sql_session *session, struct sql_portal *portal) {
    struct sql_portal_index *index = &session->portal_index;
    if (portal->name[0] == '\0')
        index->unnamed = portal;
    else
        HASH_ADD_KEYPTR(hh, index->named, portal->name, (unsigned)strlen(portal->name), portal);
    DL_PREPEND(session->portals, portal);
    session->portal_count++;
}

static void close_portal(struct sql_session *session, struct sql_portal *portal) {
    struct sql_portal_index *index = &session->portal_index;
    struct sql_portal **list = portal->held ? &index->held : &session->portals;
    if (portal == index->unnamed)
        index->unnamed = NULL;
    else
        HASH_DEL(index->named, portal);
    DL_DELETE(*list, portal);
    session->portal_count--;
    sql_run_free(portal->run);
    sql_stored_result_free(portal->stored);
    sql_prepared_release(portal->prepared);
    arena_deinit(&portal->arena);
    budget_deinit(&portal->memory);
    mem_free(portal);
}

void sql_session_close_portal(struct sql_session *session, const char *name) {
    struct sql_portal *portal = sql_session_portal(session, name);
    if (portal != NULL) close_portal(session, portal);
}

void sql_portals_close(struct sql_session *session, enum sql_portals which) {
    for (struct sql_portal *portal = session->portals, *next; portal != NULL; portal = next) {
        bool stays = (which == SQL_PORTALS_DECLARED && !portal->declared) ||
                     (which == SQL_PORTALS_SUSPENDED && (portal->hold || !portal->run)) ||
                     (which == SQL_PORTALS_COMMIT && portal->hold);
        next = portal->next;
        if (!stays) close_portal(session, portal);
    }
    if (which != SQL_PORTALS_ALL && which != SQL_PORTALS_DECLARED) return;
    while (session->portal_index.held != NULL)
        close_portal(session, session->portal_index.held);
}

/* Of the statements from `running` outward, only one counts that needs all of `privileges`. */
static bool is_in_use(const struct sql_session *session, const struct sql_object *object,
                      const struct sql_running *running, uint32_t privileges, struct arena *arena) {
    for (const struct sql_portal *portal = session->portals; portal != NULL;
         portal = portal->next) {
        if (portal->run == NULL || portal->prepared->statement->kind != AST_SELECT) continue;
        struct sql_catalog_objects read = sql_catalog_pinned(&portal->prepared->pins, arena);
        for (size_t i = 0; i < read.count; i++)
            if (read.items[i]->id == object->id) return true;
    }
    for (const struct sql_running *at = running; at; at = at->outer) {
        for (uint32_t i = 0; i < at->bound->access_count; i++) {
            const struct bound_access *access = &at->bound->accesses[i];
            if (access->object->id == object->id && (access->privileges & privileges) == privileges)
                return true;
        }
    }
    return false;
}

bool sql_portals_read_table(const struct sql_session *session, const struct sql_table *table) {
    struct arena arena = {0};
    bool reads = is_in_use(session, &table->object, session->context.running->outer,
                           SQL_PRIVILEGE_SELECT, &arena);
    arena_deinit(&arena);
    return reads;
}

enum status sql_portals_refuse_use(const struct sql_session *session,
                                   const struct sql_object *object, const char *command,
                                   struct arena *arena, struct sql_error *error) {
    if (sql_has_rows(object) && is_in_use(session, object, session->context.running, 0, arena))
        return sql_error_set(
            error, "55006",
            "cannot %s \"%s\" because it is being used by active queries in this session", command,
            object->name);
    if (!sql_references_wait(&session->context, object->id)) return STATUS_OK;
    return sql_error_set(error, "55006", "cannot %s \"%s\" because it has pending trigger events",
                         command, object->name);
}

void sql_portals_hold(struct sql_session *session) {
    struct sql_portal *held = NULL;
    for (struct sql_portal *portal = session->portals, *next; portal != NULL; portal = next) {
        next = portal->next;
        if (!portal->hold) continue;
        DL_DELETE(session->portals, portal);
        DL_APPEND(held, portal);
        portal->held = true;
        portal->savepoints = 0;
    }
    DL_CONCAT(held, session->portal_index.held);
    session->portal_index.held = held;
}

static void close_since(struct sql_session *session, struct sql_portal *portal,
                        unsigned savepoints) {
    while (portal != NULL) {
        struct sql_portal *next = portal->next;
        if (portal->savepoints >= savepoints) close_portal(session, portal);
        portal = next;
    }
}

void sql_portals_close_since(struct sql_session *session, unsigned savepoints) {
    close_since(session, session->portals, savepoints);
    close_since(session, session->portal_index.held, savepoints); /* one whose Execute failed */
}

void sql_portals_adopt(struct sql_session *session, unsigned savepoints) {
    for (struct sql_portal *portal = session->portals; portal != NULL; portal = portal->next)
        if (portal->savepoints > savepoints) portal->savepoints = savepoints;
}

static bool is_unresolved(const struct sql_datum *value, enum sql_type type) {
    return value->type != type && (sql_type_enum(type) || sql_type_has_names(type));
}

static enum status resolve_value(struct sql_portal *portal, uint32_t i, struct sql_error *error) {
    const struct sql_build *build = &portal->prepared->build;
    struct sql_eval_context context = {.arena = &portal->arena, .objects = build->objects};
    struct sql_datum value = portal->unresolved[i];
    enum sql_type type = build->param_types[i];
    struct sql_enum_key key = {.type = sql_type_enum(type)};
    const struct sql_enum *enumeration;
    if (!is_unresolved(&value, type)) return STATUS_OK;
    if (!key.type)
        return sql_cast_datum(&context, &value, SQL_TYPED(type), SQL_CAST_EXPLICIT,
                              &portal->values[i], error);
    portal->session->context.catalog.pins = &portal->prepared->pins;
    enum status status = sql_build_find_enum(build, key, &enumeration, error);
    portal->session->context.catalog.pins = NULL;
    TRY(status);
    TRY(sql_cast_to_enum(&context, enumeration, type, &value, error));
    portal->values[i] = sql_datum_dup(&portal->arena, &value);
    return STATUS_OK;
}

enum status sql_portal_resolve(struct sql_portal *portal, struct sql_error *error) {
    for (uint32_t i = 0; portal->unresolved && i < portal->prepared->build.param_count; i++)
        TRY(resolve_value(portal, i, error));
    return STATUS_OK;
}

enum status sql_session_bind(struct sql_session *session, const char *name,
                             struct sql_prepared *prepared, const struct sql_datum *values,
                             struct sql_portal **out, struct sql_error *error) {
    struct sql_context *context = &session->context;
    if (context->state == TRANSACTION_FAILED && prepared->statement != NULL &&
        !sql_statement_is(prepared->statement, SQL_ENDS_FAILURE)) {
        return sql_refuse_failed(error);
    }
    if (name[0] != '\0' && sql_session_portal(session, name) != NULL) {
        sql_transaction_fail(session);
        return sql_error_set(error, "42P03", "portal \"%s\" already exists", name);
    }
    if (name[0] != '\0' && session->portal_count >= SQL_PREPARED_MAX) {
        sql_transaction_fail(session);
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a session can have at most %d portals", SQL_PREPARED_MAX);
    }
    sql_session_close_portal(session, name);
    struct sql_portal *portal = MEM_NEW(struct sql_portal);
    size_t count = sql_prepared_parameter_count(prepared);
    sql_statement_budget(context, &context->memory, &portal->memory);
    arena_init_from(&portal->arena, &portal->memory);
    portal->values = ARENA_ARRAY(&portal->arena, struct sql_datum, count + 1);
    for (size_t i = 0; i < count; i++)
        portal->values[i] = sql_datum_dup(&portal->arena, &values[i]);
    for (size_t i = 0; i < count && !portal->unresolved; i++) {
        if (is_unresolved(&values[i], prepared->build.param_types[i]))
            portal->unresolved = arena_dup(&portal->arena, portal->values, count * sizeof(*values));
    }
    portal->session = session;
    portal->name = arena_strdup(&portal->arena, name);
    portal->savepoints = context->savepoint_count;
    portal->prepared = sql_prepared_for_portal(session, prepared, &portal->arena);
    add_portal(session, portal);
    *out = portal;
    enum status status = sql_budget_check(&portal->memory, 0, error);
    if (status != STATUS_OK) sql_transaction_fail(session); /* closes it */
    return status;
}

void sql_portal_become(struct sql_portal *portal, struct sql_prepared *executed) {
    executed->references++;
    sql_prepared_release(portal->prepared);
    portal->prepared = executed;
    portal->unresolved = NULL;
}

const struct sql_prepared *sql_portal_prepared(const struct sql_portal *portal) {
    return portal->prepared;
}

bool sql_portal_defer_description(struct sql_portal *portal) {
    const struct sql_prepared *prepared = portal->prepared;
    /* The session and this portal refer to it: no other portal relies on its columns. */
    portal->describes = prepared == sql_session_prepared(portal->session, "") &&
                        prepared->references <= 2 && prepared->plan && prepared->column_count > 0 &&
                        prepared->statement->kind != AST_COPY && !portal->run && !portal->done;
    return portal->describes;
}

enum status sql_portal_start(struct sql_portal *portal, struct sql_error *error) {
    const struct ast_statement *statement = portal->prepared->statement;
    if (statement == NULL || statement->kind != AST_SELECT) return STATUS_OK;
    struct sql_execution_request request = {.prepared = portal->prepared,
                                            .values = portal->values,
                                            .memory = &portal->memory,
                                            .only_starts = true,
                                            .portal = portal,
                                            .max_rows = 1}; /* Execute may stop after any row */
    char tag[SQL_TAG_MAX];
    bool suspended;
    portal->prepared->describes_anew = false;
    return sql_statement_run(portal->session, &request, &suspended, tag, error);
}

/* COMMIT and ROLLBACK free the portals, this one too: nothing of it is touched after they ran. */
static enum status execute_portal(struct sql_portal *portal,
                                  const struct sql_execution_request *request, bool *suspended,
                                  char *tag, struct sql_error *error) {
    struct sql_session *session = portal->session;
    bool control = sql_statement_is(portal->prepared->statement, SQL_CONTROL);
    request->prepared->references++; /* EXECUTE may replace the portal's statement */
    enum status status = sql_statement_run(session, request, suspended, tag, error);
    sql_prepared_release(request->prepared);
    if (control || status != STATUS_OK || *suspended) return status;
    portal->done = true;
    memcpy(portal->tag, tag, sizeof(portal->tag));
    return STATUS_OK;
}

enum status sql_portal_execute(struct sql_portal *portal, uint64_t max_rows, bool last,
                               bool *suspended, char *tag, struct sql_error *error) {
    *suspended = false;
    tag[0] = '\0';
    const struct ast_statement *statement = portal->prepared->statement;
    if (statement == NULL) return STATUS_OK;
    if (portal->done) { /* as in PostgreSQL, it returns no rows when it is executed again */
        snprintf(tag, SQL_TAG_MAX, "%s",
                 statement->kind == AST_SELECT  ? "SELECT 0"
                 : statement->kind == AST_FETCH ? "FETCH 0"
                                                : portal->tag);
        return STATUS_OK;
    }
    if (statement->kind == AST_COPY) max_rows = 0; /* its data is not a result */
    struct sql_execution_request request = {.prepared = portal->prepared,
                                            .values = portal->values,
                                            .memory = &portal->memory,
                                            .last = last,
                                            .portal = portal,
                                            .describe = portal->describes,
                                            .max_rows = max_rows};
    portal->describes = false;
    portal->prepared->describes_anew = request.describe;
    return execute_portal(portal, &request, suspended, tag, error);
}
