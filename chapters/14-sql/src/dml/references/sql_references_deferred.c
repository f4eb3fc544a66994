/* sql_references_deferred.c - the foreign key checks that wait for the commit or SET CONSTRAINTS.
 *
 * They form a list to which a transaction only appends, so ROLLBACK TO cuts off its end. A change
 * of one key's mode is an entry of the same list, and is undone in the same way. */
#include <utlist.h>

#include "mem.h"
#include "sql_references_internal.h"

struct key_mode {
    const struct key_mode *older;
    uint64_t child_id;
    const char *name; /* NULL: all keys */
    enum constraints_mode mode;
};

static bool applies_to(const struct key_mode *mode, const struct reference *item) {
    return !mode->name ||
           (mode->child_id == item->child->object.id && strcmp(mode->name, item->key->name) == 0);
}

static const struct key_mode *latest_modes(const struct sql_context *context) {
    return context->deferral.last ? context->deferral.last->modes : NULL;
}

bool references_is_deferred(const struct sql_context *context, const struct reference *item) {
    const struct key_mode *set = latest_modes(context);
    while (set && !applies_to(set, item))
        set = set->older;
    enum constraints_mode mode = set ? set->mode : context->deferral.mode;
    if (mode == CONSTRAINTS_AS_DECLARED) return item->key->deferred;
    return item->key->deferrable && mode == CONSTRAINTS_DEFERRED;
}

/* Where the list of the deferred goes on behind `one`; NULL: where it begins. */
static struct sql_references **deferred_behind(struct sql_context *context,
                                               struct sql_references *one) {
    return one ? &one->next : &context->deferred;
}

void references_defer(struct sql_context *context, struct sql_references *references) {
    references->modes = latest_modes(context);
    LL_APPEND_ELEM(context->deferred, context->deferral.last, references);
    context->deferral.last = references;
}

static void add_mode(struct sql_context *context, struct key_mode mode) {
    struct sql_references *entry = MEM_NEW(struct sql_references);
    arena_init_from(&entry->arena, &context->memory);
    arena_init_from(&entry->keys, &context->memory);
    references_defer(context, entry);
    mode.older = entry->modes;
    if (mode.name) mode.name = arena_strdup(&entry->arena, mode.name);
    entry->modes = arena_dup(&entry->arena, &mode, sizeof mode);
}

/* A key that has been made immediate since `entry` was deferred was checked at that time. */
static bool is_pending(const struct sql_context *context, const struct sql_references *entry,
                       const struct reference *item) {
    for (const struct key_mode *set = latest_modes(context); set != entry->modes; set = set->older)
        if (set->mode == CONSTRAINTS_IMMEDIATE && applies_to(set, item)) return false;
    return item->rows.row_count > 0 || item->whole_table;
}

static enum status check_pending(struct sql_context *context, const struct key_mode *which,
                                 struct sql_error *error) {
    for (struct sql_references *at = *deferred_behind(context, context->deferral.checked); at;
         at = at->next) {
        for (size_t i = 0; i < at->count; i++)
            if (applies_to(which, &at->items[i]) && is_pending(context, at, &at->items[i]))
                TRY(references_settle_item(context, &at->items[i], error));
    }
    return STATUS_OK;
}

enum status sql_references_settle_deferred(struct sql_context *context, struct sql_error *error) {
    struct sql_deferral *deferral = &context->deferral;
    TRY(check_pending(context, &(struct key_mode){0}, error));
    deferral->checked = deferral->last;
    if (context->savepoint_count == 0 && !context->frame.outer) /* no undo mark points into it */
        sql_references_go_back(context, (struct sql_deferral){.mode = deferral->mode});
    return STATUS_OK;
}

enum status sql_references_set_mode(struct sql_context *context, uint64_t child_id,
                                    const char *name, bool deferred, struct sql_error *error) {
    struct key_mode set = {.child_id = child_id,
                           .name = name,
                           .mode = deferred ? CONSTRAINTS_DEFERRED : CONSTRAINTS_IMMEDIATE};
    if (!name) context->deferral.mode = set.mode;
    if (!deferred)
        TRY(name ? check_pending(context, &set, error)
                 : sql_references_settle_deferred(context, error));
    if (name || latest_modes(context)) add_mode(context, set);
    return sql_budget_check(&context->memory, 0, error);
}

void sql_references_reset_mode(struct sql_context *context, uint64_t child_id, const char *name) {
    struct key_mode set = {.child_id = child_id, .name = name, .mode = context->deferral.mode};
    if (latest_modes(context)) add_mode(context, set);
}

bool sql_references_wait(const struct sql_context *context, uint64_t table_id) {
    const struct sql_references *checked = context->deferral.checked;
    for (const struct sql_references *at = checked ? checked->next : context->deferred; at;
         at = at->next) {
        for (size_t i = 0; i < at->count; i++) {
            const struct reference *item = &at->items[i];
            const struct sql_table *written = item->from_parent ? item->parent : item->child;
            if (written->object.id == table_id && is_pending(context, at, item)) return true;
        }
    }
    return false;
}

void sql_references_go_back(struct sql_context *context, struct sql_deferral to) {
    references_free_list(deferred_behind(context, to.last));
    context->deferral = to;
}

void sql_references_forget(struct sql_context *context) {
    references_free_list(&context->frame.references);
    sql_references_go_back(context, (struct sql_deferral){0});
}
