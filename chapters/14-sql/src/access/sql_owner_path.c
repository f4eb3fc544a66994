/* sql_owner_path.c - see sql_owner_path.h. */
#include "sql_owner_path.h"

#include "sql_lexer.h"
#include "sql_path.h"
#include "sql_roles.h"

/* Can `role` change the object, although it cannot act as `owner`? */
static bool controls(const struct sql_context *context, uint32_t role,
                     const struct sql_object *object, uint32_t owner) {
    return sql_role_is_member(context, role, sql_acl_owner(&object->acl)) &&
           !sql_role_is_member(context, role, owner);
}

static bool hides(const struct sql_owner_path *path, const struct sql_object *object) {
    const struct sql_context *context = path->context;
    uint32_t owner = sql_acl_owner(&object->acl);
    if (owner == path->owner || owner == context->identity.role) return false;
    if (sql_path_temporary_node(object->schema) != 0) return true;
    for (const struct sql_owner_path *at = path; at; at = at->outer)
        if (controls(context, at->caller, object, path->owner)) return true;
    return controls(context, context->identity.session_role, object, path->owner);
}

static const char *path_among(SettingDescriptor *const *settings, size_t count,
                              const char *otherwise) {
    for (size_t i = 0; i < count; i++)
        if (strcmp(settings[i]->name, "search_path") == 0) return settings[i]->value;
    return otherwise;
}

static const char *configured_path(const struct sql_context *context) {
    const DatabaseDescriptor *database =
        sql_database_by_id(context->identity.globals, context->catalog.database_id);
    const DatabaseDescriptor *holder = context->identity.globals->databases[0];
    const char *path =
        path_among(holder->all_role_settings, holder->n_all_role_settings, "\"$user\"");
    return database ? path_among(database->settings, database->n_settings, path) : path;
}

/* Like a function's SET clause. `function_schema` may be NULL. */
static enum status run_with(struct sql_owner_path path, const char *function_schema,
                            sql_owner_code *run, void *arg, struct sql_error *error) {
    struct sql_context *context = path.context;
    struct arena arena = {0};
    const char *before = arena_strdup(&arena, sql_setting(context, "search_path"));
    const struct sql_setting_undo *mark = context->upcalls->settings.mark(context);
    path.rest = function_schema ? arena_printf(&arena, "%s, %s",
                                               sql_quote_name(&arena, function_schema), path.rest)
                                : arena_printf(&arena, "%s, public", configured_path(context));
    path.text =
        arena_printf(&arena, "%s, %s", sql_quote_name(&arena, path.table_schema), path.rest);
    path.outer = context->catalog.owner_path;
    context->catalog.owner_path = &path;
    enum status status = context->upcalls->settings.set(context, "search_path", path.text, error);
    if (status == STATUS_OK) status = run(arg, error);
    context->catalog.owner_path = path.outer;
    enum status restored = context->upcalls->settings.leave(context, mark, "search_path", before,
                                                            status == STATUS_OK ? error : NULL);
    sql_path_changed(context, sql_setting(context, "search_path")); /* even if a SET stays */
    arena_deinit(&arena);
    return status == STATUS_OK ? restored : status;
}

const char *const *sql_owner_path_of_caller(const struct sql_context *context,
                                            struct arena *arena) {
    if (context->catalog.caller_path) return context->catalog.caller_path;
    const char **names = ARENA_ARRAY(arena, const char *, SQL_PATH_MAX + 2);
    size_t count = 0;
    for (const char *const *at = context->path.names; *at; at++)
        names[count++] = arena_strdup(arena, *at);
    names[count] = NULL;
    return names;
}

enum status sql_owner_path_run(struct sql_context *context, uint32_t caller,
                               const char *const *caller_path, const char *table_schema,
                               sql_owner_code *run, void *arg, struct sql_error *error) {
    struct sql_owner_path path = {.context = context,
                                  .hides = hides,
                                  .caller = caller,
                                  .owner = context->identity.role,
                                  .table_schema = table_schema,
                                  .caller_path = caller_path};
    return run_with(path, NULL, run, arg, error);
}

enum status sql_owner_path_call(struct sql_context *context, const char *schema,
                                sql_owner_code *run, void *arg, struct sql_error *error) {
    const struct sql_owner_path *path = context->catalog.owner_path;
    bool extends =
        path && schema[0] != '\0' && strcmp(sql_setting(context, "search_path"), path->text) == 0;
    for (const char *const *at = context->path.names; extends && *at; at++)
        extends = strcmp(*at, schema) != 0;
    return extends ? run_with(*path, schema, run, arg, error) : run(arg, error);
}
