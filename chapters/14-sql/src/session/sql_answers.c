/* sql_answers.c - what SQL functions ask of the session (sql_object.h): settings, the snapshot,
 * advisory locks and sleep. Questions about the catalog go on to pg_catalog/. */
#include "sql_access.h"
#include "sql_activity_service.h"
#include "sql_advisory.h"
#include "sql_catalog_enum.h"
#include "sql_history.h"
#include "sql_locks.h"
#include "sql_offload.h"
#include "sql_settings.h"
#include "sql_system.h"
#include "sql_system_globals.h"

static enum status show_setting(struct sql_session *session, const struct sql_datum *args,
                                uint32_t arg_count, struct arena *arena, struct sql_datum *out,
                                struct sql_error *error) {
    const char *name = arena_string(arena, args[0].text);
    const char *value = sql_session_show(session, name);
    bool may_lack = arg_count > 1 && args[1].boolean;
    out->is_null = value == NULL;
    if (value != NULL) out->text = arena_dup_slice(arena, slice_of_string(value));
    if (value != NULL || may_lack) return STATUS_OK;
    return sql_settings_unknown(name, error);
}

static enum status set_setting(struct sql_session *session, const struct sql_datum *args,
                               struct arena *arena, struct sql_datum *out,
                               struct sql_error *error) {
    if (args[0].is_null) return sql_error_set(error, "22004", "SET requires parameter name");
    const char *name = arena_string(arena, args[0].text);
    TRY(sql_budget_check(&session->context.memory, 0, error));
    /* An inner statement may run as another role, which must not become the session's. */
    if (sql_settings_is_role(name) &&
        (session->context.frame.runs_inner || session->context.borrowed_roles > 0))
        return sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                             "cannot set parameter \"%s\" within an internal statement", name);
    if (sql_settings_is_role(name)) TRY(system_read_globals(&session->context, error));
    sql_settings_remember(session, name, !args[2].is_null && args[2].boolean);
    TRY(args[1].is_null ? sql_settings_reset(session, name, error)
                        : sql_session_set(session, name, arena_string(arena, args[1].text), error));
    return show_setting(session, args, 1, arena, out, error);
}

static enum status reset_statements(struct sql_context *context, struct arena *arena,
                                    struct sql_error *error) {
    Cairn__SessionList empty;
    if (!sql_role_has(context, SQL_SUPERUSER))
        return sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                             "permission denied for function pg_stat_statements_reset");
    return sql_activity_statements(context, true, arena, &empty, error);
}

static enum status seed_random(struct sql_seeded_random *random, double seed) {
    random->is_seeded = true;
    prng_seed(&random->prng, (uint64_t)(int64_t)(seed * 0x1p62));
    return STATUS_OK;
}

static enum status draw_random(struct sql_seeded_random *random, struct sql_datum *out) {
    out->is_null = !random->is_seeded;
    if (random->is_seeded) out->float8 = prng_unit(&random->prng);
    return STATUS_OK;
}

static enum status answer(void *arg, enum sql_question asked, const struct sql_datum *args,
                          uint32_t arg_count, struct arena *arena, struct sql_datum *out,
                          struct sql_error *error) {
    struct sql_session *session = arg;
    if (asked == SQL_ASK_RANDOM) return draw_random(&session->random, out);
    if (asked == SQL_ASK_TO_SEED) return seed_random(&session->random, args[0].float8);
    if (asked == SQL_ASK_SETTING) return show_setting(session, args, arg_count, arena, out, error);
    if (asked == SQL_ASK_TO_SET) return set_setting(session, args, arena, out, error);
    if (asked == SQL_ASK_SNAPSHOT)
        return sql_history_snapshot(&session->context, arena, out, error);
    if (asked == SQL_ASK_TO_LOCK) return sql_advisory_ask(session, args, arg_count, out, error);
    if (asked == SQL_ASK_BLOCKERS)
        return system_blocking_pids(&session->context, (uint32_t)args[0].integer, arena, out,
                                    error);
    if (asked == SQL_ASK_TO_SLEEP) return sql_activity_sleep(session, args[0].float8, error);
    if (asked == SQL_ASK_TO_RESET) return reset_statements(&session->context, arena, error);
    return sql_system_answer(&session->context, asked, args, arg_count, arena, out, error);
}

static enum status find_enum(void *arg, struct sql_enum_key key, const struct sql_enum **out,
                             struct sql_error *error) {
    struct sql_context *context = &((struct sql_session *)arg)->context;
    TRY(sql_catalog_find_enum(&context->catalog, key, out, error));
    if (!key.needs_usage || !(*out)->domain) return STATUS_OK;
    return sql_access_check_schema(context, sql_roles_current(context), (*out)->schema,
                                   SQL_PRIVILEGE_USAGE, error);
}

static enum status find_routine(void *arg, const char *schema, const char *key,
                                const struct sql_object **out, struct sql_error *error) {
    struct sql_context *context = &((struct sql_session *)arg)->context;
    struct sql_catalog_view *view = &context->catalog;
    struct sql_catalog_pins *pins = view->pins;
    if (!view->txn) return STATUS_NOT_FOUND;
    if (!pins) view->pins = &view->used;
    enum status status = sql_catalog_view_find(view, schema, key, out, error);
    view->pins = pins;
    return status == STATUS_OK && (*out)->kind != AST_FUNCTION ? STATUS_NOT_FOUND : status;
}

static enum status find_by_id(void *arg, uint64_t id, const struct sql_object **out,
                              struct sql_error *error) {
    struct sql_catalog_view *view = &((struct sql_session *)arg)->context.catalog;
    struct sql_catalog_pins *pins = view->pins;
    if (!pins) view->pins = &view->used;
    enum status status = sql_catalog_view_find_object(view, id, out, error);
    view->pins = pins;
    return status;
}

static enum status offload(void *arg, void (*run)(void *data), void *data, size_t size_bytes,
                           struct sql_error *error) {
    return sql_offload(&((struct sql_session *)arg)->context, run, data, size_bytes, error);
}

struct sql_objects sql_session_objects(struct sql_session *session) {
    return (struct sql_objects){session,
                                answer,
                                find_enum,
                                find_routine,
                                offload,
                                find_by_id,
                                sql_plugins_overloads(session->context.server)};
}
