/* routine_overload.c - see routine_overload.h. */
#include "routine_overload.h"

#include "routine_call.h"
#include "routine_statements.h"
#include "sql_access.h"
#include "sql_ast_walk.h"
#include "sql_binder.h"
#include "sql_catalog_probe.h"
#include "sql_path.h"
#include "sql_plugin_api.h"
#include "sql_rights.h"

struct search {
    struct sql_context *context;
    struct arena *arena;
    struct sql_error *error;
};

static enum status require_no_overload(void *arg, const struct ast_expr *node) {
    const struct search *search = arg;
    if (!node->is_plain_call) return STATUS_OK;
    const char *key = sql_routine_key(search->arena, node->name), *named[] = {node->schema, NULL};
    for (const char *const *at = node->schema ? named : search->context->catalog.path; *at; at++)
        if (sql_catalog_probe(search->context, *at, key, search->error) != STATUS_NOT_FOUND)
            return STATUS_EXISTS;
    return STATUS_OK;
}

bool routine_may_be_overloaded(struct sql_context *context, struct arena *arena,
                               const struct ast_expr *expr) {
    struct sql_error ignored; /* the caller then binds with the catalog, which reports it */
    struct search search = {.context = context, .arena = arena, .error = &ignored};
    return context && ast_expr_walk(expr, require_no_overload, &search) != STATUS_OK;
}

bool routine_path_hides_catalog(const struct sql_context *context) {
    if (!context || !context->catalog.path[0]) return false;
    for (const char *const *at = context->catalog.path + 1; *at; at++)
        if (strcmp(*at, "pg_catalog") == 0) return true;
    return false;
}

static bool is_catalog_first(const struct sql_objects *objects) {
    return !routine_path_hides_catalog(sql_session_context(objects->context));
}

/* ---- listing --------------------------------------------------------------------------------- */

/* *out is NULL unless the key names a function. */
static enum status read_slot(const struct search *search, const char *schema, const char *key,
                             bool validated, const struct sql_stored_function **out) {
    struct sql_context *context = search->context;
    const struct sql_object *found;
    enum status status =
        validated ? sql_catalog_view_read(&context->catalog, schema, key, &found, search->error)
                  : context->objects.find_routine(context->objects.context, schema, key, &found,
                                                  search->error);
    *out = status == STATUS_OK && sql_object_routine(found) ? sql_object_function(found) : NULL;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void add(struct arena *arena, struct sql_overloads *list,
                const struct sql_stored_function *descriptor, uint32_t position) {
    ARENA_GROW(arena, list->items, list->count);
    list->items[list->count++] =
        (struct sql_overload){.descriptor = descriptor, .position = position};
}

/* Schemas have even positions, so that the extensions can stand just after public. Unless `fresh`,
 * the slots come from the node's cache. */
static enum status list_slots(const struct sql_build *build, const char *schema, const char *name,
                              enum sql_overload_search how, bool fresh, struct sql_overloads *out,
                              struct sql_error *error) {
    struct sql_context *context = sql_session_context(build->objects->context);
    const struct search search = {.context = context, .arena = build->arena, .error = error};
    const struct sql_owner_path *owner_path = schema ? NULL : context->catalog.owner_path;
    const char *key = sql_routine_key(build->arena, name), *named[] = {schema, NULL};
    const struct sql_stored_function *first = NULL, *found;
    bool validated = how == SQL_SEARCH_VALIDATED;
    uint32_t position = 2;
    *out = (struct sql_overloads){.extension_position = UINT32_MAX};
    /* In a schema change, the probe renews the cached descriptors, so none is read before it. */
    bool probes_first = context->catalog.definition && !validated;
    if (how != SQL_SEARCH_CACHED && !probes_first)
        TRY(read_slot(&search, schema, key, validated, &first));
    for (const char *const *at = schema ? named : context->catalog.path; *at; at++, position += 2) {
        uint32_t slots = 0;
        bool has_first = first && strcmp(first->object.schema, *at) == 0;
        if (!out->catalog_position && strcmp(*at, "pg_catalog") == 0)
            out->catalog_position = position;
        if (strcmp(*at, "public") == 0) out->extension_position = position + 1;
        if (has_first) add(build->arena, out, first, position);
        TRY(sql_catalog_probe_slots(context, *at, key, fresh, &slots, error));
        for (uint32_t slot = 1; slots != 0; slot++, slots >>= 1) {
            if (!(slots & 1) || (slot == 1 && has_first)) continue;
            TRY(read_slot(&search, *at, sql_slot_key(build->arena, name, slot), validated, &found));
            if (!found && !fresh) return list_slots(build, schema, name, how, true, out, error);
            if (found && !(owner_path && owner_path->hides(owner_path, &found->object)))
                add(build->arena, out, found, position);
        }
    }
    return STATUS_OK;
}

/* Equal names need not be rivals, so the binder compares the two paths, and not each lookup. */
static enum status list_on_path(const struct sql_build *build, const char *schema, const char *name,
                                enum sql_overload_search how, bool fresh, struct sql_overloads *out,
                                struct sql_error *error) {
    struct sql_catalog_view *view = &sql_session_context(build->objects->context)->catalog;
    const char *const *caller_path = view->caller_path;
    view->caller_path = NULL;
    enum status status = list_slots(build, schema, name, how, fresh, out, error);
    view->caller_path = caller_path;
    out->replaces_caller_path = caller_path && !schema;
    return status;
}

static enum status list_afresh(const struct sql_build *build, const char *schema, const char *name,
                               enum sql_overload_search how, struct sql_overloads *out,
                               struct sql_error *error) {
    return list_on_path(build, schema, name, how, true, out, error);
}

/* The query of a new view or table is bound by the session, and not with ddl_build. */
static enum status list(const struct sql_build *build, const char *schema, const char *name,
                        enum sql_overload_search how, struct sql_overloads *out,
                        struct sql_error *error) {
    bool fresh = how >= SQL_SEARCH_FRESH || (build->expansions && build->expansions->is_stored) ||
                 sql_session_context(build->objects->context)->catalog.definition;
    return list_on_path(build, schema, name, how, fresh, out, error);
}

static enum status list_for_caller(const struct sql_build *build, const char *schema,
                                   const char *name, enum sql_overload_search how,
                                   struct sql_overloads *out, struct sql_error *error) {
    struct sql_catalog_view *view = &sql_session_context(build->objects->context)->catalog;
    const struct sql_owner_path *owner_path = view->owner_path;
    const char *const *path = view->path;
    view->owner_path = NULL;
    view->path = view->caller_path;
    enum status status = list(build, schema, name, how, out, error);
    view->owner_path = owner_path;
    view->path = path;
    return status;
}

/* ---- trust ----------------------------------------------------------------------------------- */

/* The ID of the function around the call, also around its EXECUTE, or 0. */
static uint64_t caller_of(const struct sql_build *build) {
    struct sql_context *context = sql_session_context(build->objects->context);
    const RoutineDescriptor *caller = build->variables ? build->variables->routine : NULL;
    if (caller && caller->id != 0) return caller->id;
    return routine_session_of(context)->running;
}

static bool is_in_function(const struct sql_build *build) { return caller_of(build) != 0; }

/* The role that wrote the call: the owner of the function around it, or else the current role. */
static enum status find_author(struct sql_context *context, const struct sql_build *build,
                               uint32_t *out, struct sql_error *error) {
    const struct sql_object *descriptor;
    uint64_t id = caller_of(build);
    *out = context->identity.role;
    if (id == 0) return STATUS_OK;
    enum status status =
        context->objects.find_by_id(context->objects.context, id, &descriptor, error);
    if (status == STATUS_OK) *out = sql_acl_owner(&descriptor->acl);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* it is being created */
}

static enum status trust(struct sql_build *build, const struct sql_stored_function *function,
                         enum sql_trust *out, struct sql_error *error) {
    struct sql_context *context = sql_session_context(build->objects->context);
    struct sql_rights_key key = {.id = function->object.id,
                                 .role = context->identity.role,
                                 .moment = context->catalog.changed ? SQL_IN_TRANSACTION
                                                                    : SQL_AT_PRESENT};
    struct sql_object_rights rights = {.uses_schema = true};
    uint32_t owner = sql_acl_owner(&function->object.acl), author;
    build->only_for_role = key.role;
    if (key.role != SQL_ROLE_ADMINISTRATOR || owner != SQL_ROLE_ADMINISTRATOR)
        TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, error));
    if (key.role != SQL_ROLE_ADMINISTRATOR) TRY(sql_rights_find(context, key, 0, &rights, error));
    *out = rights.uses_schema ? SQL_TRUSTED : SQL_NO_USAGE;
    if (!rights.uses_schema || owner == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    const RoleDescriptor *role = sql_role_by_oid(context->identity.globals, owner);
    if (role && (role->attributes & SQL_SUPERUSER)) return STATUS_OK;
    TRY(find_author(context, build, &author, error));
    if (owner != author) *out = SQL_UNTRUSTED;
    return STATUS_OK;
}

/* ---- indexes --------------------------------------------------------------------------------- */

static bool are_called_by(struct sql_build *build, const RoutineDescriptor *routine) {
    struct sql_context *context = routine_context_of(build->objects);
    struct routine_entry *entry;
    struct sql_error ignored = {0};
    struct pl_frame frame;
    if (!context || routine->bound_body ||
        routine_acquire(context, routine, &entry, &ignored) != STATUS_OK)
        return false;
    routine_open_frame(&frame, entry, context, build->arena, &ignored);
    bool needs_catalog = pl_effects(&frame) == SQL_EFFECTS_INTERLEAVED;
    bool has_rival =
        (needs_catalog || entry->function.may_overload) && pl_may_call_overload(&frame);
    if (has_rival) build->only_for_role = context->identity.role;
    pl_frame_deinit(&frame);
    routine_release(entry);
    return has_rival && needs_catalog;
}

/* ---- signatures ------------------------------------------------------------------------------ */

static enum status find(const struct sql_build *build, const char *text,
                        enum ast_routine_class class, const struct sql_stored_function **out,
                        struct sql_error *error) {
    struct sql_context *context = sql_session_context(build->objects->context);
    struct ddl ddl = {
        .context = context, .catalog = &context->catalog, .arena = build->arena, .error = error};
    struct ast_signature signature;
    TRY(routine_parse_signature(build->arena, slice_of_string(text), class, &signature, error));
    return routine_find(&ddl, &signature, false, out);
}

#define SHARED_OPS                                                                                 \
    .is_catalog_first = is_catalog_first, .trust = trust, .is_in_function = is_in_function,        \
    .are_called_by = are_called_by, .find = find, .list_for_caller = list_for_caller
static const struct sql_overload_ops for_ddl = {SHARED_OPS, .list = list_afresh};
const struct sql_overload_ops routine_overloads = {SHARED_OPS, .list = list, .for_ddl = &for_ddl};
