/* routine_overload.c - see routine_overload.h. */
#include "routine_overload.h"

#include "feature_level.h"
#include "routine_call.h"
#include "sql_access.h"
#include "sql_ast_walk.h"
#include "sql_binder.h"
#include "sql_catalog_probe.h"
#include "sql_dependencies.h"
#include "sql_path.h"
#include "sql_plugin_api.h"
#include "sql_rights.h"

struct search {
    struct sql_context *context;
    struct arena *arena;
    struct sql_error *error;
    const RoutineDescriptor *caller; /* whose body has the call; or NULL */
};

static enum status probe(const struct search *search, const char *schema, const char *key) {
    if (strncmp(schema, "pg_", strlen("pg_")) == 0) return STATUS_NOT_FOUND;
    return sql_catalog_probe(search->context, schema, key, search->error);
}

static enum status require_no_overload(void *arg, const struct ast_expr *node) {
    const struct search *search = arg;
    if (!node->is_plain_call) return STATUS_OK;
    const char *key = sql_routine_key(search->arena, node->name), *named[] = {node->schema, NULL};
    for (const char *const *at = node->schema ? named : search->context->catalog.path; *at; at++)
        if (probe(search, *at, key) != STATUS_NOT_FOUND) return STATUS_EXISTS;
    return STATUS_OK;
}

bool routine_may_be_overloaded(struct sql_context *context, struct arena *arena,
                               const struct ast_expr *expr) {
    struct sql_error ignored; /* the caller then binds with the catalog, which reports it */
    struct search search = {.context = context, .arena = arena, .error = &ignored};
    return context && feature_enabled(context->server->options.features, FEATURE_LEVEL_6) &&
           ast_expr_walk(expr, require_no_overload, &search) != STATUS_OK;
}

/* NOT_FOUND if the function's owner would capture the calls of another role. */
static enum status check_trusted(const struct search *search, const struct sql_table *function) {
    struct sql_context *context = search->context;
    const struct sql_table *caller;
    uint32_t owner = sql_acl_owner(&function->acl);
    if (owner == context->identity.role || owner == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, search->error));
    const RoleDescriptor *role = sql_role_by_oid(context->identity.globals, owner);
    if (role && (role->attributes & SQL_SUPERUSER)) return STATUS_OK;
    if (!search->caller || search->caller->id == 0) return STATUS_NOT_FOUND;
    TRY(sql_catalog_view_find_id(&context->catalog, search->caller->id, &caller, search->error));
    return sql_acl_owner(&caller->acl) == owner ? STATUS_OK : STATUS_NOT_FOUND;
}

/* NOT_FOUND if the current role lacks USAGE on the function's schema. */
static enum status check_usable(const struct search *search, const struct sql_table *function) {
    struct sql_context *context = search->context;
    struct sql_rights_key key = {function->id, context->identity.role,
                                 context->catalog.changed ? SQL_IN_TRANSACTION : SQL_AT_PRESENT};
    struct sql_object_rights rights;
    if (key.role == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, search->error));
    TRY(sql_rights_find(context, key, 0, &rights, search->error));
    return rights.uses_schema ? STATUS_OK : STATUS_NOT_FOUND;
}

/* NOT_FOUND if an index uses the caller. The index computes it without the catalog, and queries
 * must agree with the index. */
static enum status check_not_indexed(const struct search *search) {
    const RoutineDescriptor *caller = search->caller;
    if (!caller || !caller->self_contained || caller->volatility != SQL_IMMUTABLE) return STATUS_OK;
    struct sql_catalog_view view = search->context->catalog;
    struct sql_catalog_tables tables;
    struct sql_graph graph;
    view.loose = true;
    TRY(sql_catalog_read_all(&view, search->arena, &tables, search->error));
    TRY(sql_graph_build(search->arena, tables, &graph, search->error));
    const struct sql_graph_node *node = sql_graph_find(&graph, caller->id);
    for (size_t i = 0; node && i < node->dependents.count; i++)
        if (node->dependents.items[i].dependent.kind == SQL_PART_INDEX) return STATUS_NOT_FOUND;
    return STATUS_OK;
}

static enum status find_in_schema(const struct search *search, const char *schema, const char *name,
                                  const struct sql_table **out) {
    const struct sql_objects *objects = &search->context->objects;
    const char *key = sql_routine_key(search->arena, name);
    TRY(probe(search, schema, key));
    return objects->find_routine(objects->context, schema, key, out, search->error);
}

static enum status find_on_path(const struct search *search, struct sql_build *build,
                                const char *name, const struct sql_table **out) {
    enum status status = STATUS_NOT_FOUND;
    for (const char *const *at = search->context->catalog.path; *at; at++) {
        status = find_in_schema(search, *at, name, out);
        if (status == STATUS_OK) {
            build->only_for_role = search->context->identity.role;
            status = check_trusted(search, *out);
        }
        if (status == STATUS_OK) status = check_usable(search, *out);
        if (status != STATUS_NOT_FOUND) break;
    }
    return status == STATUS_OK ? check_not_indexed(search) : status;
}

static enum status find(struct sql_build *build, const struct ast_expr *call,
                        const struct sql_table **out, struct sql_error *error) {
    struct sql_context *context = routine_context_of(build->objects);
    if (!context) return STATUS_NOT_FOUND;
    struct sql_catalog_pins *pins = context->catalog.pins;
    struct arena scratch;
    struct search search = {context, &scratch, error,
                            build->variables ? build->variables->routine : NULL};
    arena_init_from(&scratch, build->arena->budget);
    if (!pins) context->catalog.pins = &context->catalog.used;
    enum status status = call->schema ? find_in_schema(&search, call->schema, call->name, out)
                                      : find_on_path(&search, build, call->name, out);
    context->catalog.pins = pins;
    arena_deinit(&scratch);
    return status;
}

static bool are_called_by(const struct sql_build *build, const RoutineDescriptor *routine) {
    struct sql_context *context = routine_context_of(build->objects);
    struct routine_entry *entry;
    struct sql_error ignored = {0};
    struct pl_frame frame;
    if (!context || routine->bound_body ||
        routine_acquire(context, routine, &entry, &ignored) != STATUS_OK)
        return false;
    routine_open_frame(&frame, entry, context, build->arena, &ignored);
    struct search search = {context, &frame.scratch, &ignored, routine};
    bool calls = pl_may_call_overload(&frame) && check_not_indexed(&search) != STATUS_NOT_FOUND &&
                 pl_effects(&frame) == SQL_EFFECTS_INTERLEAVED;
    pl_frame_deinit(&frame);
    routine_release(entry);
    return calls;
}

const struct sql_overload_ops routine_overloads = {find, are_called_by};
