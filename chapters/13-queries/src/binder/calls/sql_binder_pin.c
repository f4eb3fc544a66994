/* sql_binder_pin.c - the calls in pinned texts (sql_overload.h): following and editing their
 * marks. */
#include "sql_ast_walk.h"
#include "sql_binder_internal.h"
#include "sql_datetime.h"
#include "sql_lexer.h"
#include "sql_parser.h"
#include "sql_parts.h"
#include "sql_planner.h"

static const char *marked_name(struct arena *arena, const char *schema, const char *name,
                               uint32_t slot) {
    name = sql_quote_qualified(arena, schema, name);
    return slot == 0 ? name : arena_printf(arena, "%s#%u", name, slot == SQL_ANY_SLOT ? 0 : slot);
}

const char *sql_routine_pinned_name(struct arena *arena, const RoutineDescriptor *routine) {
    return marked_name(arena, routine->schema, routine->name, routine->slot);
}

void bind_respell_call(struct arena *arena, struct sql_expansions *edits,
                       const struct ast_expr *call, const char *name) {
    struct sql_expansion edit = {.position = call->position,
                                 .tokens = SQL_FUNCTION_NAME_TOKENS,
                                 .text = name,
                                 .is_name = true};
    sql_expansions_add(arena, edits, edit);
}

/* ---- following a mark ------------------------------------------------------------------------ */

bool bind_is_pinned(const struct binder *binder) {
    const struct sql_build *build = binder->build;
    if (build->stored_text || (build->expansions && build->expansions->is_pinned)) return true;
    /* The rules of a table are bound without a catalog. */
    return build->variables ? build->variables->is_stored : !build->objects;
}

const RoutineDescriptor *bind_routine_of_text(const struct binder *binder) {
    const struct sql_variables *variables = binder->build->variables;
    if (binder->default_of || binder->view) return binder->default_of;
    return variables && variables->is_stored ? variables->routine : NULL;
}

RoutineDescriptor *sql_find_pinned_copy(RoutineDescriptor *const *copies, uint32_t count,
                                        const struct ast_expr *call) {
    for (uint32_t i = 0; call->schema && i < count; i++) {
        if (strcmp(copies[i]->name, call->name) == 0 &&
            strcmp(copies[i]->schema, call->schema) == 0 &&
            sql_same_slot(copies[i]->slot, call->slot))
            return copies[i];
    }
    return NULL;
}

/* False if the text belongs to a view or function that does not depend on this object. */
static bool may_use(const struct binder *binder, uint64_t id) {
    const RoutineDescriptor *routine = bind_routine_of_text(binder);
    if (!routine && !binder->view) return true;
    const uint64_t *uses = routine ? routine->uses : binder->view->object.uses;
    size_t count = routine ? routine->n_uses : binder->view->object.use_count;
    for (size_t i = 0; i < count; i++)
        if (uses[i] == id) return true;
    return false;
}

enum status bind_follow_pin(struct binder *binder, const struct ast_expr *call,
                            struct sql_expr *const *args, struct call_choice *out) {
    const struct sql_build *build = binder->build;
    const struct sql_objects *objects = build->objects;
    const RoutineDescriptor *user = bind_routine_of_text(binder);
    binder->build->may_overload = true;
    if (call->slot == SQL_ANY_SLOT) return bind_resolve_call(binder, call, args, false, out);
    struct call_choice pin = {
        .routine = sql_find_pinned_copy(build->routines, build->routine_count, call)};
    if (!pin.routine && objects && objects->find_routine) {
        const struct sql_object *found;
        enum status status = objects->find_routine(
            objects->context, call->schema, sql_slot_key(binder->arena, call->name, call->slot),
            &found, binder->error);
        if (status != STATUS_NOT_FOUND) TRY(status);
        if (status == STATUS_OK) {
            pin.descriptor = sql_object_function(found);
            pin.routine = pin.descriptor->function;
        }
    }
    bool fits = pin.routine && bind_fit(binder, call, pin.routine, args);
    bool is_known = fits && may_use(binder, pin.routine->id);
    /* Releases up to 0.7 kept the schema of these, but meant the built-in function. */
    if (sql_is_among(slice_of_string(call->name), UUID_FUNCTIONS)) fits = is_known;
    /* A function outlives those that it calls, and they may be created again in other slots. */
    else if (user && objects && (!fits || (!is_known && user->n_uses > 0)))
        return bind_resolve_call(binder, call, args, false, out);
    *out = fits ? pin : (struct call_choice){0};
    return STATUS_OK;
}

/* ---- editing marks --------------------------------------------------------------------------- */

struct respelling {
    struct arena *arena;
    const struct sql_table *table;
    struct sql_expansions edits;
};

static enum status respell(struct respelling *text, const struct ast_expr *call, const char *schema,
                           uint32_t slot) {
    bind_respell_call(text->arena, &text->edits, call,
                      marked_name(text->arena, schema, call->name, slot));
    return STATUS_OK;
}

static enum status edit_calls(struct respelling *respelling,
                              enum status (*edit)(void *respelling, const struct ast_expr *node),
                              const char **text, struct sql_error *error) {
    struct ast_expr *parsed;
    TRY(sql_parse_expression(respelling->arena, slice_of_string(*text), &parsed, error));
    TRY(ast_expr_walk(parsed, edit, respelling));
    return sql_expand(respelling->arena, slice_of_string(*text), &respelling->edits, text, error);
}

static enum status pin_explicitly(void *respelling, const struct ast_expr *node) {
    if (!node->is_plain_call || node->slot != 0) return STATUS_OK;
    return bind_has_user_schema(node) ? respell(respelling, node, node->schema, 1)
           : node->schema             ? STATUS_OK
                                      : respell(respelling, node, "pg_catalog", 0);
}

enum status sql_parse_rule(struct arena *arena, const char **text, struct ast_expr **out,
                           struct sql_error *error) {
    TRY(edit_calls(&(struct respelling){.arena = arena}, pin_explicitly, text, error));
    return sql_parse_expression(arena, slice_of_string(*text), out, error);
}

static enum status qualify_uuid_call(void *respelling, const struct ast_expr *node) {
    const struct sql_table *table = ((struct respelling *)respelling)->table;
    if (!node->is_plain_call || !node->schema ||
        !sql_is_among(slice_of_string(node->name), UUID_FUNCTIONS) ||
        sql_find_pinned_copy(table->object.copies.routines, table->object.copies.routine_count,
                             node))
        return STATUS_OK;
    return respell(respelling, node, "pg_catalog", 0);
}

enum status bind_qualify_uuid_calls(struct arena *arena, const struct sql_table *table,
                                    const char **text, struct sql_error *error) {
    if (!*text || !strchr(*text, '.') || !strcasestr(*text, "uuid")) return STATUS_OK;
    return edit_calls(&(struct respelling){.arena = arena, .table = table}, qualify_uuid_call, text,
                      error);
}

static enum status mark_unresolved(void *respelling, const struct ast_expr *node) {
    if (!node->is_plain_call || !bind_has_user_schema(node)) return STATUS_OK;
    return respell(respelling, node, node->schema, SQL_ANY_SLOT);
}

enum status sql_mark_unresolved(struct arena *arena, const char **text, struct sql_error *error) {
    return edit_calls(&(struct respelling){.arena = arena}, mark_unresolved, text, error);
}

/* ---- ALTER COLUMN TYPE ----------------------------------------------------------------------- */

static bool keeps_type(void *respelling, struct sql_expr *node) {
    const struct sql_table *table = ((struct respelling *)respelling)->table;
    if (node->kind != SQL_EXPR_COLUMN) return true;
    const struct sql_table_column *column = &table->columns[node->column.index];
    return node->type == column->type.type && node->domain == column->domain;
}

static bool unpin_if_retyped(void *arg, struct sql_expr *node) {
    struct respelling *respelling = arg;
    if (!sql_expr_routine(node) || sql_expr_walk(node, keeps_type, respelling)) return true;
    struct stored_function *copy = arena_dup(respelling->arena, node->call.function, sizeof *copy);
    copy->routine.slot = SQL_ANY_SLOT;
    node->call.function = &copy->function;
    return true;
}

enum status sql_retype_rule(struct sql_build *build, const struct sql_table *table,
                            const struct sql_expr *bound, const char **out, bool *switched,
                            struct sql_error *error) {
    struct arena *arena = build->arena;
    struct binder binder = {
        .build = build, .arena = arena, .error = error, .nodes_left = BIND_NODES_MAX};
    struct sql_expr *unpinned = sql_expr_copy(arena, bound);
    struct ast_expr *ignored;
    (void)sql_expr_walk(unpinned, unpin_if_retyped,
                        &(struct respelling){.arena = arena, .table = table});
    const char *old = *out = sql_expr_stored_text(arena, bound);
    const char *text = sql_expr_stored_text(arena, unpinned);
    if (strcmp(text, old) == 0) return STATUS_OK;
    TRY(sql_parse_rule(arena, &text, &ignored, error));
    TRY(bind_kept_text(&binder, table, slice_of_string(text), out));
    text = *out; /* the two are compared with all their pins written out */
    TRY(sql_parse_rule(arena, &text, &ignored, error));
    TRY(sql_parse_rule(arena, &old, &ignored, error));
    *switched |= strcmp(text, old) != 0;
    return STATUS_OK;
}
