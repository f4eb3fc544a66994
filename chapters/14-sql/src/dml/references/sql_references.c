/* sql_references.c - what statements have done to foreign keys, noted and settled. */
#include "sql_references.h"

#include "buf.h"
#include "mem.h"
#include "row_codec.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_inner.h"
#include "sql_references_internal.h"
#include "sql_write_scope.h"
#include "txn_locks.h"

static void free_references(struct sql_references *references) {
    if (references == NULL) return;
    if (references->work.free) references->work.free(references->work.arg);
    sql_catalog_pins_release(&references->pins);
    arena_deinit(&references->keys);
    arena_deinit(&references->arena);
    mem_free(references);
}

void references_free_list(struct sql_references **list) {
    while (*list != NULL) {
        struct sql_references *first = *list;
        *list = first->next;
        free_references(first);
    }
}

/* ---- noting ---------------------------------------------------------------------------------- */

static uint32_t place_of(const struct sql_table *table, uint32_t column_id) {
    uint32_t place = 0;
    while (table->columns[place].id != column_id)
        place++;
    return place;
}

static void add_reference(struct sql_context *context, struct sql_references *references,
                          const struct sql_foreign_key *key, const struct sql_table *child,
                          const struct sql_table *parent, bool from_parent) {
    struct arena *arena = &references->arena;
    const struct sql_table *written = from_parent ? parent : child;
    bool is_later = from_parent ? key->enabled_on_parent : key->enabled_on_child;
    if (written->references_disabled && !is_later && key->state == SQL_PUBLIC) return;
    const uint32_t *ids = from_parent ? key->parent_column_ids : key->column_ids;
    uint32_t width = from_parent ? 2 * key->column_count : key->column_count;
    enum sql_type *types = ARENA_ARRAY(arena, enum sql_type, width);
    ARENA_GROW(arena, references->items, references->count);
    struct reference *item = &references->items[references->count++];
    *item = (struct reference){
        .key = key, .child = child, .parent = parent, .from_parent = from_parent};
    item->places = ARENA_ARRAY(arena, uint32_t, key->column_count);
    for (uint32_t i = 0; i < key->column_count; i++)
        item->places[i] = place_of(written, ids[i]);
    for (uint32_t i = 0; i < width; i++)
        types[i] = written->columns[item->places[i % key->column_count]].type.type;
    item->restricted = context->restrictions > 0;
    item->deferred = references_is_deferred(context, item);
    sql_row_store_init(&item->rows, &references->keys, types, width);
    sql_row_index_init(&item->index, &references->keys);
    sql_row_store_init(&item->moved, &references->keys, types, key->column_count);
    sql_row_index_init(&item->moved_index, &references->keys);
}

/* A descriptor that is out of date may mention a table that is gone: then all is repeated. */
static enum status find_other(struct sql_context *context, uint64_t id,
                              const struct sql_table **out, struct sql_error *error) {
    enum status status = sql_catalog_view_find_id(&context->catalog, id, out, error);
    if (status != STATUS_NOT_FOUND) return status;
    return sql_error_set(error, SQLSTATE_UNDEFINED_TABLE, "could not open relation with OID %u",
                         sql_table_oid(id));
}

/* The keys that refer to the table, from the descriptors of those who do. */
static enum status add_children(struct sql_context *context, struct sql_references *references,
                                const struct sql_table *table, struct sql_error *error) {
    for (uint32_t i = 0; i < table->referrer_count; i++) {
        const struct sql_table *child = table;
        if (table->referrers[i] != table->object.id)
            TRY(find_other(context, table->referrers[i], &child, error));
        for (uint32_t k = 0; k < child->foreign_key_count; k++) {
            if (child->foreign_keys[k].parent_id != table->object.id) continue;
            add_reference(context, references, &child->foreign_keys[k], child, table, true);
        }
    }
    return STATUS_OK;
}

static enum status add_parents(struct sql_context *context, struct sql_references *references,
                               const struct sql_table *table, const struct sql_plan *plan,
                               struct sql_error *error) {
    for (uint32_t k = 0; k < table->foreign_key_count; k++) {
        const struct sql_foreign_key *key = &table->foreign_keys[k];
        const struct sql_table *parent = table;
        if (!sql_write_may_need_parent(plan, key)) continue;
        if (key->parent_id != table->object.id)
            TRY(find_other(context, key->parent_id, &parent, error));
        add_reference(context, references, key, table, parent, false);
    }
    return STATUS_OK;
}

static enum status new_with_parents(struct sql_context *context, const struct sql_table *table,
                                    const struct sql_plan *plan, struct sql_references **out,
                                    struct sql_error *error) {
    struct sql_catalog_pins *outer = context->catalog.pins;
    *out = NULL;
    if (table->foreign_key_count + table->referrer_count == 0) return STATUS_OK;
    struct sql_references *references = MEM_NEW(struct sql_references);
    const struct sql_table *pinned;
    arena_init_from(&references->arena, &context->memory);
    arena_init_from(&references->keys, &context->memory);
    context->catalog.pins = &references->pins;
    enum status status = find_other(context, table->object.id, &pinned, error);
    /* The rows that will be noted have the columns of `table`. */
    if (status == STATUS_OK && !context->catalog.changed &&
        pinned->object.version != table->object.version) {
        status = sql_error_from_status(error, STATUS_CONFLICT);
        sql_catalog_forget(context->server->catalog, &table->object);
        sql_error_set_cause(error, CAUSE_LOCK_QUEUE,
                            table->object.id); /* the statement is bound again */
    }
    if (status == STATUS_OK && pinned->object.version != table->object.version) plan = NULL;
    /* Stricter levels verify each descriptor only once, and repeat only their first statement if
     * one is out of date. So it is better to find that out early. That does not go for children:
     * there may be hundreds, and each costs a request. */
    bool is_strict = txn_isolation_level(context->txn) != TXN_READ_COMMITTED;
    if (status == STATUS_OK)
        status = add_parents(context, references, pinned, is_strict ? NULL : plan, error);
    context->catalog.pins = outer;
    if (status != STATUS_OK) {
        free_references(references);
        return status;
    }
    if (sql_write_may_affect_children(plan)) references->lazy_parent = pinned;
    *out = references;
    return STATUS_OK;
}

static enum status load_children(struct sql_context *context, struct sql_references *references,
                                 struct sql_error *error) {
    struct sql_catalog_pins *outer = context->catalog.pins;
    const struct sql_table *table = references->lazy_parent;
    references->lazy_parent = NULL;
    context->catalog.pins = &references->pins;
    enum status status = add_children(context, references, table, error);
    context->catalog.pins = outer;
    return status;
}

enum status sql_references_new(struct sql_context *context, const struct sql_table *table,
                               const struct sql_plan *plan, struct sql_references **out,
                               struct sql_error *error) {
    TRY(new_with_parents(context, table, plan, out, error));
    if (*out == NULL || (*out)->lazy_parent == NULL) return STATUS_OK;
    bool is_same_version = (*out)->lazy_parent->object.version == table->object.version;
    if (is_same_version && !sql_write_removes_keys(plan)) return STATUS_OK;
    enum status status = load_children(context, *out, error);
    if (status == STATUS_OK) return STATUS_OK;
    free_references(*out);
    *out = NULL;
    return status;
}

/* Locks the table that the check reads, so that a migration of it waits for this transaction. */
static enum status lock_other(struct sql_context *context, const struct reference *item,
                              struct sql_error *error) {
    return sql_lock_table(context, item->from_parent ? item->child : item->parent,
                          AST_LOCK_KEY_CHECK, error);
}

enum status sql_references_prepare(struct sql_context *context, const struct sql_table *table,
                                   struct sql_error *error) {
    struct sql_references *references;
    TRY(new_with_parents(context, table, NULL, &references, error));
    if (references == NULL) return STATUS_OK;
    enum status status = STATUS_OK;
    for (size_t i = 0; i < references->count && status == STATUS_OK; i++)
        status = lock_other(context, &references->items[i], error);
    free_references(references);
    return status;
}

static bool has_null(const struct reference *item, const struct sql_datum *row) {
    for (uint32_t i = 0; i < item->key->column_count; i++) {
        if (row[item->places[i]].is_null) return true;
    }
    return false;
}

/* 1.0 and 1.00 are equal, but children have to follow from one to the other. */
static bool is_identical(const struct sql_datum *a, const struct sql_datum *b) {
    struct buf first = BUF_INIT, second = BUF_INIT;
    sql_datum_send(a, &first);
    sql_datum_send(b, &second);
    bool identical = slice_equal(buf_slice(&first), buf_slice(&second));
    buf_deinit(&first);
    buf_deinit(&second);
    return identical;
}

static bool same_key(const struct reference *item, const struct sql_datum *a,
                     const struct sql_datum *b) {
    for (uint32_t i = 0; i < item->key->column_count; i++) {
        const struct sql_datum *x = &a[item->places[i]];
        const struct sql_datum *y = &b[item->places[i]];
        if (x->is_null || y->is_null || sql_datum_compare(x, y) != 0) return false;
        if (item->from_parent && row_key_may_lose(x->type) && !is_identical(x, y)) return false;
    }
    return true;
}

static void note(struct sql_references *references, struct reference *item,
                 const struct sql_datum *old_row, const struct sql_datum *new_row) {
    struct arena *arena = &references->keys;
    uint32_t count = item->key->column_count;
    const struct sql_datum *first = item->from_parent ? old_row : new_row;
    uint32_t number;
    if (item->whole_table || first == NULL || has_null(item, first)) return;
    /* A job validates a new key by updates that change nothing. */
    bool validates = !item->from_parent && item->key->state != SQL_PUBLIC && !item->key->not_valid;
    if (!validates && old_row != NULL && new_row != NULL && same_key(item, old_row, new_row))
        return;
    struct sql_column *columns = ARENA_ARRAY(arena, struct sql_column, item->rows.column_count);
    const struct sql_column **pointers =
        ARENA_ARRAY(arena, const struct sql_column *, item->rows.column_count);
    for (uint32_t i = 0; i < item->rows.column_count; i++) {
        const struct sql_datum *row = i < count ? first : new_row;
        struct sql_datum value =
            row != NULL ? row[item->places[i % count]] : sql_datum_null(item->rows.types[i]);
        sql_column_init_constant(&columns[i], arena, &value);
        pointers[i] = &columns[i];
    }
    item->updated = item->from_parent && new_row != NULL;
    (void)sql_row_set_add(&item->rows, &item->index, pointers, 0, &number);
    if (!item->updated || item->key->on_update != AST_CASCADE) return;
    item->chained |= !sql_row_set_add(&item->moved, &item->moved_index, pointers, 0, &number);
    (void)sql_row_set_add(&item->moved, &item->moved_index, pointers + count, 0, &number);
}

/* Children refer to the columns of a unique index. */
static bool removes_key(const struct sql_table *table, const struct sql_datum *old_row,
                        const struct sql_datum *new_row) {
    if (old_row == NULL || new_row == NULL) return old_row != NULL;
    for (uint32_t i = 0; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        for (uint32_t c = 0; index->unique && c < index->column_count; c++) {
            if (index->columns[c].expression) continue;
            const struct sql_datum *before = &old_row[index->columns[c].column];
            const struct sql_datum *after = &new_row[index->columns[c].column];
            if (!before->is_null && (after->is_null || !is_identical(before, after))) return true;
        }
    }
    return false;
}

enum status sql_references_expect(struct sql_context *context, struct sql_references *references,
                                  const struct sql_datum *old_row, const struct sql_datum *new_row,
                                  struct sql_error *error) {
    bool is_due = references && references->lazy_parent &&
                  removes_key(references->lazy_parent, old_row, new_row);
    return is_due ? load_children(context, references, error) : STATUS_OK;
}

void sql_references_note(struct sql_references *references, const struct sql_datum *old_row,
                         const struct sql_datum *new_row) {
    for (size_t i = 0; references != NULL && i < references->count; i++)
        note(references, &references->items[i], old_row, new_row);
}

void sql_references_check_whole_table(struct sql_references *references, bool has_older_rows) {
    if (references == NULL) return;
    for (size_t i = 0; has_older_rows && i < references->count; i++)
        if (!references->items[i].from_parent && references->items[i].key->not_valid) return;
    for (size_t i = 0; i < references->count; i++) {
        struct reference *item = &references->items[i];
        item->whole_table = !item->from_parent;
        item->rows = (struct sql_row_store){0};
    }
    arena_deinit(&references->keys);
    arena_init_from(&references->keys, references->arena.budget);
}

/* ---- settling -------------------------------------------------------------------------------- */

/* The AFTER triggers of a key's action run as the child's owner, like the action itself. */
static enum status run_work(struct sql_context *context, const struct sql_references *references,
                            struct sql_error *error) {
    const struct sql_queued_work *work = &references->work;
    bool restricts = references->restricted && context->restrictions == 0;
    return sql_inner_call(context, references->role, restricts, work->schema, work->run, work->arg,
                          error);
}

/* Those that can wait stay; then *deferred. */
static enum status settle_one(struct sql_context *context, struct sql_references *references,
                              bool *deferred, struct sql_error *error) {
    if (references->work.run) return run_work(context, references, error);
    TRY(sql_arena_check(&references->keys, error));
    for (size_t i = 0; i < references->count; i++) {
        struct reference *item = &references->items[i];
        if (item->rows.row_count == 0 && !item->whole_table) continue;
        /* Also for a deferred key: a COMMIT that waited for a migration could not be repeated. */
        TRY(lock_other(context, item, error));
        if (item->deferred && references_action(item) == AST_NO_ACTION) {
            *deferred = true;
            continue;
        }
        TRY(references_settle_item(context, item, error));
        item->rows.row_count = 0;
        item->whole_table = false;
    }
    return STATUS_OK;
}

static void append(struct sql_references **list, struct sql_references *references) {
    while (*list != NULL)
        list = &(*list)->next;
    *list = references;
}

void sql_references_add(struct sql_context *context, struct sql_references *references) {
    if (references != NULL) append(&context->frame.references, references);
}

void sql_references_add_work(struct sql_context *context, struct sql_queued_work work) {
    struct sql_references *references = MEM_NEW(struct sql_references);
    references->work = work;
    references->role = context->identity.role;
    references->restricted = context->restrictions > 0;
    append(&context->frame.references, references);
}

enum status sql_references_settle(struct sql_context *context, enum status status,
                                  struct sql_error *error) {
    if (context->frame.runs_inner && status == STATUS_OK) return STATUS_OK; /* the caller settles */
    while (context->frame.references != NULL && status == STATUS_OK) {
        struct sql_references *first = context->frame.references;
        bool deferred = false;
        context->frame.references = first->next;
        first->next = NULL;
        status = settle_one(context, first, &deferred, error);
        if (deferred && status == STATUS_OK) {
            references_defer(context, first);
        } else {
            free_references(first);
        }
    }
    references_free_list(&context->frame.references);
    return status;
}
