/* sql_references.c - what statements have done to foreign keys, noted and settled. */
#include "sql_references.h"

#include "buf.h"
#include "mem.h"
#include "row_codec.h"
#include "sql_acl.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_inner.h"
#include "sql_keys.h"
#include "sql_lexer.h"
#include "sql_references_internal.h"
#include "sql_write_scope.h"
#include "txn_locks.h"
#include "txn_predicate.h"

enum { KEYS_AT_ONCE = 500 };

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
        if (table->referrers[i] != table->id)
            TRY(find_other(context, table->referrers[i], &child, error));
        for (uint32_t k = 0; k < child->foreign_key_count; k++) {
            if (child->foreign_keys[k].parent_id != table->id) continue;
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
        if (key->parent_id != table->id) TRY(find_other(context, key->parent_id, &parent, error));
        add_reference(context, references, key, table, parent, false);
    }
    return STATUS_OK;
}

enum status sql_references_new(struct sql_context *context, const struct sql_table *table,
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
    enum status status = find_other(context, table->id, &pinned, error);
    /* The rows that will be noted have the columns of `table`. */
    if (status == STATUS_OK && !context->catalog.changed && pinned->version != table->version)
        status = sql_error_from_status(error, STATUS_CONFLICT);
    if (status == STATUS_OK && pinned->version != table->version) plan = NULL;
    /* Stricter levels verify each descriptor only once, and repeat only their first statement if
     * one is out of date. So it is better to find that out early. */
    if (txn_isolation_level(context->txn) != TXN_READ_COMMITTED) plan = NULL;
    if (status == STATUS_OK) status = add_parents(context, references, pinned, plan, error);
    if (status == STATUS_OK && sql_write_may_affect_children(plan))
        status = add_children(context, references, pinned, error);
    context->catalog.pins = outer;
    if (status == STATUS_OK) {
        *out = references;
    } else {
        free_references(references);
    }
    return status;
}

/* Locks the table that the check reads, so that a migration of it waits for this transaction. */
static enum status lock_other(struct sql_context *context, const struct reference *item,
                              struct sql_error *error) {
    return sql_lock_table(context, item->from_parent ? item->child : item->parent,
                          AST_LOCK_ROW_SHARE, error);
}

enum status sql_references_prepare(struct sql_context *context, const struct sql_table *table,
                                   struct sql_error *error) {
    struct sql_references *references;
    TRY(sql_references_new(context, table, NULL, &references, error));
    if (references == NULL) return STATUS_OK;
    enum status status = STATUS_OK;
    for (size_t i = 0; i < references->count && status == STATUS_OK; i++) {
        const struct reference *item = &references->items[i];
        if (!item->from_parent) status = lock_other(context, item, error);
    }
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

/* ---- asking ---------------------------------------------------------------------------------- */

/* How the commit validates what a question has read. */
enum validation {
    VALIDATE_SPANS,
    VALIDATE_SEARCH, /* by a predicate if the plan reads more rows than match */
    VALIDATE_LATER   /* by a search that follows */
};

struct question {
    struct sql_context *context;
    const struct reference *item;
    uint32_t first, count; /* keys that are asked about */
    uint32_t role;         /* see struct sql_inner */
    struct arena arena;
    struct sql_inner inner;
    hlc_timestamp moment; /* at which `inner` read */
};

static const char *name_table(struct arena *arena, const struct sql_table *table) {
    return sql_quote_qualified(arena, table->schema, table->name);
}

static const char *name_column(struct arena *arena, const struct sql_table *table, uint32_t id) {
    return sql_quote_name(arena, table->columns[place_of(table, id)].name);
}

static struct sql_datum key_value(const struct reference *item, uint32_t row, uint32_t column) {
    return sql_column_get(sql_row_store_column(&item->rows, row, column), row % SQL_BATCH_ROWS);
}

static enum sql_type column_type(const struct sql_table *table, uint32_t id) {
    return table->columns[place_of(table, id)].type.type;
}

/* "a" = $1 AND "b" = $2, or "a" IN ($1, $2, ...): the rows of a table that have these keys. */
static const char *condition(struct question *question, bool of_parent) {
    const struct sql_foreign_key *key = question->item->key;
    const struct sql_table *table = of_parent ? question->item->parent : question->item->child;
    const uint32_t *ids = of_parent ? key->parent_column_ids : key->column_ids;
    struct arena *arena = &question->arena;
    struct buf text = BUF_INIT;
    for (uint32_t c = 0; c < key->column_count; c++) {
        const char *type =
            sql_reference_cast(column_type(question->item->child, key->column_ids[c]),
                               column_type(question->item->parent, key->parent_column_ids[c]));
        const char *cast = type ? arena_printf(arena, "::%s", type) : "";
        buf_printf(&text, "%s%s%s IN (", c > 0 ? " AND " : "", name_column(arena, table, ids[c]),
                   of_parent ? "" : cast);
        for (uint32_t i = 0; i < question->count; i++)
            buf_printf(&text, "%s$%u%s", i > 0 ? ", " : "", i * key->column_count + c + 1, cast);
        buf_append_byte(&text, ')');
    }
    const char *copy = arena_string(arena, buf_slice(&text));
    buf_deinit(&text);
    return copy;
}

/* Values of the keys, and behind them those that a parent has now, if the statement wants them. */
static enum status ask(struct question *question, const char *text, enum validation validation,
                       struct sql_error *error) {
    const struct reference *item = question->item;
    uint32_t width =
        item->updated && question->count == 1 ? item->rows.column_count : item->key->column_count;
    struct sql_datum *values =
        ARENA_ARRAY(&question->arena, struct sql_datum, (size_t)width * question->count);
    for (uint32_t i = 0; i < question->count * width; i++)
        values[i] = key_value(item, question->first + i / width, i % width);
    question->inner = (struct sql_inner){.text = text,
                                         .values = values,
                                         .value_count = question->count * width,
                                         .arena = &question->arena,
                                         .sees_write_only = true,
                                         .role = question->role,
                                         .by_predicate = validation != VALIDATE_SPANS,
                                         .unvalidated = validation == VALIDATE_LATER};
    /* Children may have been committed while the statement waited for their parent's lock. */
    struct txn *txn = question->context->txn;
    hlc_timestamp moment = txn_read_timestamp(txn);
    txn_move_statement(txn, 0);
    enum status status = sql_inner_run(question->context, &question->inner, error);
    question->moment = txn_read_timestamp(txn);
    if (moment != 0) txn_move_statement(txn, moment);
    return status;
}

/* Whether the search for a parent's children can be validated by exclude_children. */
static bool may_use_predicate(const struct question *question) {
    const struct reference *item = question->item;
    for (uint32_t c = 0; c < item->key->column_count; c++)
        if (!sql_keys_encode_alike(item->rows.types[c],
                                   column_type(item->child, item->key->column_ids[c])))
            return false;
    return item->from_parent && !question->context->catalog.changed &&
           txn_may_exclude(question->context->txn, question->count);
}

static struct sql_datum *keys_of(struct question *question) {
    uint32_t width = question->item->key->column_count;
    struct sql_datum *values =
        ARENA_ARRAY(&question->arena, struct sql_datum, (size_t)width * question->count);
    for (uint32_t i = 0; i < width * question->count; i++)
        values[i] = key_value(question->item, question->first + i / width, i % width);
    return values;
}

static enum status exclude_children(struct question *question, hlc_timestamp since,
                                    struct sql_error *error) {
    return sql_keys_exclude_children(question->context->txn, question->item->child,
                                     question->item->key, keys_of(question), question->count, since,
                                     &question->arena, error);
}

static enum status count_rows(struct question *question, bool of_parent, uint64_t *count,
                              struct sql_error *error) {
    const struct sql_table *table = of_parent ? question->item->parent : question->item->child;
    const char *text =
        arena_printf(&question->arena, "SELECT count(*) FROM %s WHERE %s",
                     name_table(&question->arena, table), condition(question, of_parent));
    bool searches = !of_parent && may_use_predicate(question);
    TRY(ask(question, text, searches ? VALIDATE_SEARCH : VALIDATE_SPANS, error));
    *count = (uint64_t)question->inner.first[0].integer;
    return question->inner.by_predicate ? exclude_children(question, question->moment, error)
                                        : STATUS_OK;
}

static bool needs_conversion(const struct reference *item) {
    for (uint32_t c = 0; !item->from_parent && c < item->key->column_count; c++) {
        enum sql_type type = column_type(item->parent, item->key->parent_column_ids[c]);
        if (!sql_keys_encode_alike(item->rows.types[c], type)) return true;
    }
    return false;
}

/* One key in the parent's types, as the first row of the answer; none if they cannot express it. */
static enum status convert_key(struct question *question, struct sql_error *error) {
    const struct reference *item = question->item;
    struct arena *arena = &question->arena;
    const char *list = "";
    for (uint32_t c = 0; c < item->key->column_count; c++) {
        uint32_t id = item->key->parent_column_ids[c];
        enum sql_type type = column_type(item->parent, id);
        const char *cast = sql_keys_encode_alike(item->rows.types[c], type)
                               ? ""
                               : arena_printf(arena, "::\"%s\"", sql_type_info(type)->name);
        list = arena_printf(arena, "%s%s$%u%s AS %s", list, c > 0 ? ", " : "", c + 1, cast,
                            name_column(arena, item->parent, id));
    }
    return ask(question,
               arena_printf(arena, "SELECT * FROM (SELECT %s) k WHERE %s", list,
                            condition(question, true)),
               VALIDATE_SPANS, error);
}

/* Whether parents are found by their keys. A query could name only one composite key at a time. */
static bool looks_up_parents(const struct txn *txn, const struct reference *item) {
    return !item->from_parent && txn_has_lock_modes(txn) &&
           sql_keys_referenced_index(item->parent, item->key) != NULL;
}

static enum status count_parents(struct question *question, uint64_t *count,
                                 struct sql_error *error) {
    const struct reference *item = question->item;
    struct txn *txn = question->context->txn;
    if (!looks_up_parents(txn, item)) return count_rows(question, true, count, error);
    struct sql_datum *values = keys_of(question);
    if (needs_conversion(item)) {
        TRY(convert_key(question, error));
        values = question->inner.first;
    }
    return sql_keys_lock_parents(txn, item->parent, item->key, values, values ? question->count : 0,
                                 &question->arena, count, error);
}

/* ---- errors ---------------------------------------------------------------------------------- */

enum status sql_references_refuse(const struct sql_clock *clock, const struct sql_table *child,
                                  const struct sql_table *parent, const struct sql_foreign_key *key,
                                  bool from_parent, const struct sql_datum *values,
                                  struct sql_error *error) {
    const struct sql_table *written = from_parent ? parent : child;
    const uint32_t *ids = from_parent ? key->parent_column_ids : key->column_ids;
    struct buf names = BUF_INIT;
    struct buf shown = BUF_INIT;
    for (uint32_t i = 0; i < key->column_count; i++) {
        const char *separator = i > 0 ? ", " : "";
        buf_printf(&names, "%s%s", separator, written->columns[place_of(written, ids[i])].name);
        buf_append_string(&shown, separator);
        sql_datum_print(&values[i], clock, &shown);
    }
    if (from_parent) {
        (void)sql_error_set(error, "23503",
                            "update or delete on table \"%s\" violates foreign key constraint "
                            "\"%s\" on table \"%s\"",
                            parent->name, key->name, child->name);
    } else {
        (void)sql_error_set(error, "23503",
                            "insert or update on table \"%s\" violates foreign key constraint "
                            "\"%s\"",
                            child->name, key->name);
    }
    sql_error_blame(error, child->name, "", key->name);
    sql_error_detail(error, "Key (%.*s)=(%.*s) is %s table \"%s\".", (int)names.len,
                     (const char *)names.data, (int)shown.len, (const char *)shown.data,
                     from_parent ? "still referenced from" : "not present in",
                     from_parent ? child->name : parent->name);
    buf_deinit(&names);
    buf_deinit(&shown);
    return STATUS_INVALID;
}

static enum status refuse(struct question *question, struct sql_error *error) {
    const struct reference *item = question->item;
    struct sql_datum *values =
        ARENA_ARRAY(&question->arena, struct sql_datum, item->key->column_count);
    for (uint32_t i = 0; i < item->key->column_count; i++)
        values[i] = key_value(item, question->first, i);
    return sql_references_refuse(&question->context->clock, item->child, item->parent, item->key,
                                 item->from_parent, values, error);
}

/* ---- settling -------------------------------------------------------------------------------- */

static enum ast_reference_action action_of(const struct reference *item) {
    if (!item->from_parent) return AST_NO_ACTION;
    return item->updated ? item->key->on_update : item->key->on_delete;
}

/* There may be no child without its parent: whichever side was written. For many keys first the
 * question whose answer is mostly enough; then, if need be, one by one. */
static enum status check_keys(struct question *question, struct sql_error *error) {
    uint64_t parents = 0, children = 0;
    bool from_parent = question->item->from_parent;
    if (from_parent) TRY(count_rows(question, false, &children, error));
    if (from_parent && children == 0) return STATUS_OK;
    /* RESTRICT does not let another parent take the place of the one that is gone. */
    if (action_of(question->item) != AST_RESTRICT) TRY(count_parents(question, &parents, error));
    if (parents == question->count) return STATUS_OK;
    if (question->count == 1) {
        if (!from_parent) TRY(count_rows(question, false, &children, error));
        return children == 0 ? STATUS_OK : refuse(question, error);
    }
    uint32_t first = question->first;
    uint32_t count = question->count;
    question->count = 1;
    for (uint32_t i = 0; i < count; i++) {
        question->first = first + i;
        TRY(check_keys(question, error));
    }
    return STATUS_OK;
}

/* SET "a" = NULL, "b" = NULL */
static const char *assignments(struct question *question, enum ast_reference_action action) {
    const struct sql_foreign_key *key = question->item->key;
    const char *text = "";
    for (uint32_t i = 0; i < key->column_count; i++) {
        const char *value = action == AST_SET_NULL ? "NULL"
                            : action == AST_SET_DEFAULT
                                ? "DEFAULT"
                                : arena_printf(&question->arena, "$%u", key->column_count + i + 1);
        text = arena_printf(
            &question->arena, "%s%s%s = %s", text, i > 0 ? ", " : "",
            name_column(&question->arena, question->item->child, key->column_ids[i]), value);
    }
    return text;
}

/* A key that may yet be taken back must not change rows. */
static enum status postpone(struct question *question, struct sql_error *error) {
    uint64_t children;
    TRY(count_rows(question, false, &children, error));
    return children == 0 ? STATUS_OK : sql_alter_refuse_busy(question->item->child, error);
}

static enum status change_children(struct question *question, const char *text,
                                   struct sql_error *error) {
    if (!may_use_predicate(question)) return ask(question, text, VALIDATE_SPANS, error);
    TRY(ask(question, text, VALIDATE_LATER, error));
    hlc_timestamp since = question->moment;
    if (question->inner.by_predicate && question->inner.rows == 0)
        return exclude_children(question, since, error);
    /* A child may have changed before it was locked, which is no conflict. If none is left
     * now, it is enough to validate this second search. */
    uint64_t left;
    TRY(count_rows(question, false, &left, error));
    return left == 0 ? STATUS_OK : exclude_children(question, since, error);
}

static enum status act(struct question *question, enum ast_reference_action action,
                       struct sql_error *error) {
    struct arena *arena = &question->arena;
    const char *child = name_table(arena, question->item->child);
    const char *rows = condition(question, false);
    if (question->item->key->state == SQL_WRITE_ONLY) return postpone(question, error);
    bool deletes = action == AST_CASCADE && !question->item->updated;
    /* The child's owner wrote its triggers, and the defaults and checks that an update
     * evaluates. */
    if (!deletes || question->item->child->trigger_count > 0)
        question->role = sql_acl_owner(&question->item->child->acl);
    if (deletes)
        return change_children(question,
                               arena_printf(arena, "DELETE FROM %s WHERE %s", child, rows), error);
    const char *values = assignments(question, action);
    TRY(change_children(
        question, arena_printf(arena, "UPDATE %s SET %s WHERE %s", child, values, rows), error));
    /* The default may be the very key that is gone. */
    return action == AST_SET_DEFAULT ? check_keys(question, error) : STATUS_OK;
}

static enum status settle_item(struct sql_context *context, const struct reference *item,
                               struct sql_error *error) {
    enum ast_reference_action action = action_of(item);
    bool checks = action == AST_NO_ACTION || action == AST_RESTRICT;
    bool one_by_one = (item->key->column_count > 1 && !looks_up_parents(context->txn, item)) ||
                      (!checks && item->updated);
    if (item->whole_table) {
        return sql_references_validate(context, item->child, item->parent, item->key,
                                       &context->memory, error);
    }
    if (item->chained) { /* its children would move on with those of the other */
        return sql_error_set(
            error, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "ON UPDATE CASCADE to a key that a later row gives up is not supported");
    }
    uint32_t step = one_by_one || needs_conversion(item) ? 1 : KEYS_AT_ONCE;
    for (uint32_t first = 0; first < item->rows.row_count; first += step) {
        struct question question = {.context = context, .item = item, .first = first};
        uint32_t left = item->rows.row_count - first;
        question.count = left < step ? left : step;
        arena_init_from(&question.arena, &context->memory);
        enum status status = checks ? check_keys(&question, error) : act(&question, action, error);
        arena_deinit(&question.arena);
        TRY(status);
    }
    return STATUS_OK;
}

/* Those that can wait stay; then *deferred. */
static enum status settle_one(struct sql_context *context, struct sql_references *references,
                              bool *deferred, struct sql_error *error) {
    if (references->work.run) return references->work.run(references->work.arg, error);
    TRY(sql_arena_check(&references->keys, error));
    for (size_t i = 0; i < references->count; i++) {
        struct reference *item = &references->items[i];
        if (item->rows.row_count == 0 && !item->whole_table) continue;
        /* Also for a deferred key: a COMMIT that waited for a migration could not be repeated. */
        TRY(lock_other(context, item, error));
        if (item->deferred && action_of(item) == AST_NO_ACTION) {
            *deferred = true;
            continue;
        }
        TRY(settle_item(context, item, error));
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

/* The transaction may have given tables and columns other names since, and their old ones to
 * others. A key that it has dropped asks for nothing; one that it has made anew was checked. */
enum status references_settle_late(struct sql_context *context, struct reference item,
                                   struct sql_error *error) {
    if (!context->catalog.changed) return settle_item(context, &item, error);
    enum status status =
        sql_catalog_view_find_id(&context->catalog, item.child->id, &item.child, error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    for (uint32_t k = 0; k < item.child->foreign_key_count; k++) {
        if (!sql_references_same_key(&item.child->foreign_keys[k], item.key)) continue;
        TRY(find_other(context, item.parent->id, &item.parent, error));
        return settle_item(context, &item, error);
    }
    return STATUS_OK;
}
