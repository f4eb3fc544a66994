/* sql_references_settle.c - checks the keys that a statement has noted, or runs their action. */
#include "buf.h"
#include "sql_acl.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_inner.h"
#include "sql_keys.h"
#include "sql_references_internal.h"
#include "txn_locks.h"
#include "txn_predicate.h"
#include "txn_snapshot.h"

enum { KEYS_AT_ONCE = 500 };

/* ---- asking ---------------------------------------------------------------------------------- */

/* How the commit validates what a question has read. */
enum validation {
    VALIDATE_SPANS,
    VALIDATE_SEARCH, /* by a predicate if the plan reads more rows than match */
    VALIDATE_LATER   /* by a search that follows */
};

struct question {
    struct sql_context *context;
    struct reference *item;           /* a copy, with the descriptors of renew_tables */
    enum ast_reference_action action; /* of the key when the rows were written */
    uint32_t first, count;            /* keys that are asked about */
    uint32_t role;                    /* see struct sql_inner */
    bool restricted;                  /* likewise */
    bool dropped;                     /* the foreign key is gone, and nothing is left to do */
    struct arena arena;
    struct sql_catalog_pins pins;
    struct sql_inner inner;
    hlc_timestamp moment; /* at which `inner` read */
};

static enum status fetch_table(struct sql_context *context, const struct sql_table **table,
                               struct sql_error *error) {
    const struct sql_table *found;
    TRY(sql_catalog_view_find_id(&context->catalog, (*table)->object.id, &found, error));
    if (context->catalog.changed || found->object.version >= (*table)->object.version)
        *table = found;
    return STATUS_OK;
}

/* NOT_FOUND if the key was dropped. One that was made anew has checked all rows. */
static enum status fetch_key(struct question *question, struct sql_error *error) {
    struct reference *item = question->item;
    const struct sql_foreign_key *key = NULL;
    TRY(fetch_table(question->context, &item->child, error));
    for (uint32_t k = 0; k < item->child->foreign_key_count; k++) {
        const struct sql_foreign_key *each = &item->child->foreign_keys[k];
        if (sql_references_same_key(each, item->key) &&
            (!key || strcmp(each->name, item->key->name) == 0))
            key = each;
    }
    if (!key) return STATUS_NOT_FOUND;
    item->key = key;
    enum status status = fetch_table(question->context, &item->parent, error);
    for (uint32_t c = 0; status == STATUS_OK && c < key->column_count; c++)
        if (!sql_references_column(item->parent, key->parent_column_ids[c]))
            status = STATUS_NOT_FOUND;
    /* The two descriptors disagree, so one of them is out of date. */
    return status == STATUS_NOT_FOUND ? sql_error_from_status(error, STATUS_CONFLICT) : status;
}

/* A trigger, a later statement or another session may have changed the tables since they were
 * pinned. Fetches them again by ID, as the next internal statement will see them. */
static enum status renew_tables(struct question *question, struct sql_error *error) {
    struct sql_catalog_view *catalog = &question->context->catalog;
    struct sql_catalog_pins *outer = catalog->pins;
    catalog->pins = &question->pins;
    struct txn_snapshot snapshot = txn_snapshot_push(catalog->txn);
    enum status status = fetch_key(question, error);
    txn_snapshot_pop(catalog->txn, snapshot);
    catalog->pins = outer;
    question->dropped = status == STATUS_NOT_FOUND;
    return status;
}

static struct sql_datum key_value(const struct reference *item, uint32_t row, uint32_t column) {
    return sql_column_get(sql_row_store_column(&item->rows, row, column), row % SQL_BATCH_ROWS);
}

static enum sql_type column_type(const struct sql_table *table, uint32_t id) {
    return sql_references_column(table, id)->type.type;
}

static struct ast_expr *parameter(struct arena *arena, uint32_t place) {
    struct ast_expr *node = tree_node(arena, AST_PARAM, NULL, 0);
    node->param_number = place + 1;
    return node;
}

/* `type` may be NULL. */
static struct ast_expr *cast_to(struct arena *arena, struct ast_expr *value, const char *type) {
    return type ? tree_cast(arena, value, (struct ast_type){.name = type}) : value;
}

/* a IN ($1) AND b IN ($2), or a IN ($1, $2, ...): the rows of a table that have these keys. */
static struct ast_expr *condition(struct question *question, bool of_parent) {
    const struct reference *item = question->item;
    uint32_t width = item->key->column_count;
    struct arena *arena = &question->arena;
    struct ast_expr **tests = ARENA_ARRAY(arena, struct ast_expr *, width);
    struct ast_expr **args = ARENA_ARRAY(arena, struct ast_expr *, (size_t)question->count + 1);
    for (uint32_t c = 0; c < width; c++) {
        const struct sql_table_column *child = sql_references_column(item->child,
                                                                     item->key->column_ids[c]),
                                      *parent = sql_references_column(
                                          item->parent, item->key->parent_column_ids[c]);
        const char *type = sql_reference_cast(child->type.type, parent->type.type);
        args[0] = of_parent ? tree_column(arena, parent->name)
                            : cast_to(arena, tree_column(arena, child->name), type);
        for (uint32_t i = 0; i < question->count; i++)
            args[i + 1] = cast_to(arena, parameter(arena, i * width + c), type);
        tests[c] = tree_node(arena, AST_IN, args, (size_t)question->count + 1);
    }
    return tree_and(arena, tests, width);
}

/* Values of the keys, and behind them those that a parent has now, if the statement wants them. */
static enum status ask(struct question *question, const struct ast_statement *statement,
                       enum validation validation, struct sql_error *error) {
    const struct reference *item = question->item;
    uint32_t width =
        item->updated && question->count == 1 ? item->rows.column_count : item->key->column_count;
    struct sql_datum *values =
        ARENA_ARRAY(&question->arena, struct sql_datum, (size_t)width * question->count);
    for (uint32_t i = 0; i < question->count * width; i++)
        values[i] = key_value(item, question->first + i / width, i % width);
    question->inner = (struct sql_inner){.statement = statement,
                                         .tables = {item->child, item->parent},
                                         .values = values,
                                         .value_count = question->count * width,
                                         .arena = &question->arena,
                                         .sees_write_only = true,
                                         .role = question->role,
                                         .restricted = question->restricted,
                                         .by_predicate = validation != VALIDATE_SPANS,
                                         .unvalidated = validation == VALIDATE_LATER};
    /* Children may have been committed while the statement waited for their parent's lock. */
    struct txn *txn = question->context->txn;
    struct txn_snapshot snapshot = txn_snapshot_push(txn);
    enum status status = sql_inner_run(question->context, &question->inner, error);
    question->moment = txn_read_timestamp(txn);
    txn_snapshot_pop(txn, snapshot);
    if (statement->kind != AST_SELECT)
        sql_catalog_view_keep(&question->context->catalog, &question->pins);
    return status;
}

/* SELECT target FROM table WHERE the rows have the keys. */
static enum status ask_query(struct question *question, struct ast_select *select, bool of_parent,
                             struct ast_expr *target, enum validation validation,
                             struct sql_error *error) {
    select->targets = &(struct ast_target){.value = target};
    select->target_count = 1;
    select->where = condition(question, of_parent);
    return ask(question, &(struct ast_statement){.kind = AST_SELECT, .select = select}, validation,
               error);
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
    struct ast_expr *all = tree_node(&question->arena, AST_CALL, NULL, 0);
    all->name = "count";
    all->star = true;
    bool searches = !of_parent && may_use_predicate(question);
    TRY(ask_query(question, tree_select(&question->arena, of_parent ? PARENT : CHILD, NULL),
                  of_parent, all, searches ? VALIDATE_SEARCH : VALIDATE_SPANS, error));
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
    struct ast_select key = {.target_count = item->key->column_count};
    key.targets = ARENA_ARRAY(arena, struct ast_target, key.target_count);
    for (uint32_t c = 0; c < item->key->column_count; c++) {
        const struct sql_table_column *column =
            sql_references_column(item->parent, item->key->parent_column_ids[c]);
        bool alike = sql_keys_encode_alike(item->rows.types[c], column->type.type);
        key.targets[c].name = column->name;
        key.targets[c].value = cast_to(arena, parameter(arena, c),
                                       alike ? NULL : sql_type_info(column->type.type)->name);
    }
    struct ast_from from = {.kind = AST_FROM_SUBQUERY, .depth = 1, .alias = "k", .subquery = &key};
    struct ast_select select = {.from = (struct ast_from *[]){&from}, .from_count = 1};
    return ask_query(question, &select, true, tree_node(arena, AST_STAR, NULL, 0), VALIDATE_SPANS,
                     error);
}

/* Whether parents are found by their keys. A query could name only one composite key at a time. */
static bool looks_up_parents(const struct reference *item) {
    return !item->from_parent && sql_keys_referenced_index(item->parent, item->key) != NULL;
}

static enum status count_parents(struct question *question, uint64_t *count,
                                 struct sql_error *error) {
    const struct reference *item = question->item;
    struct txn *txn = question->context->txn;
    if (!looks_up_parents(item)) return count_rows(question, true, count, error);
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
        buf_printf(&names, "%s%s", separator, sql_references_column(written, ids[i])->name);
        buf_append_string(&shown, separator);
        sql_datum_print(&values[i], clock, &shown);
    }
    if (from_parent) {
        (void)sql_error_set(error, "23503",
                            "update or delete on table \"%s\" violates foreign key constraint "
                            "\"%s\" on table \"%s\"",
                            parent->object.name, key->name, child->object.name);
    } else {
        (void)sql_error_set(error, "23503",
                            "insert or update on table \"%s\" violates foreign key constraint "
                            "\"%s\"",
                            child->object.name, key->name);
    }
    sql_error_blame_schema(error, child->object.schema);
    sql_error_blame(error, child->object.name, "", key->name);
    sql_error_detail(error, "Key (%.*s)=(%.*s) is %s table \"%s\".", (int)names.len,
                     (const char *)names.data, (int)shown.len, (const char *)shown.data,
                     from_parent ? "still referenced from" : "not present in",
                     from_parent ? child->object.name : parent->object.name);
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

/* There may be no child without its parent: whichever side was written. For many keys first the
 * question whose answer is mostly enough; then, if need be, one by one. */
static enum status check_keys(struct question *question, struct sql_error *error) {
    uint64_t parents = 0, children = 0;
    bool from_parent = question->item->from_parent;
    if (from_parent) TRY(count_rows(question, false, &children, error));
    if (from_parent && children == 0) return STATUS_OK;
    /* RESTRICT does not let another parent take the place of the one that is gone. */
    if (question->action != AST_RESTRICT) TRY(count_parents(question, &parents, error));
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

/* SET a = NULL, b = NULL */
static struct ast_assignments assignments(struct question *question) {
    const struct sql_foreign_key *key = question->item->key;
    struct arena *arena = &question->arena;
    struct ast_assignment *items = ARENA_ARRAY(arena, struct ast_assignment, key->column_count);
    enum ast_expr_kind constant = question->action == AST_SET_NULL ? AST_NULL : AST_DEFAULT;
    for (uint32_t i = 0; i < key->column_count; i++) {
        items[i].column = sql_references_column(question->item->child, key->column_ids[i])->name;
        items[i].value = question->action == AST_CASCADE ? parameter(arena, key->column_count + i)
                                                         : tree_node(arena, constant, NULL, 0);
    }
    return (struct ast_assignments){items, key->column_count};
}

/* A key that may yet be taken back must not change rows. */
static enum status postpone(struct question *question, struct sql_error *error) {
    uint64_t children;
    TRY(count_rows(question, false, &children, error));
    return children == 0 ? STATUS_OK : sql_alter_refuse_busy(question->item->child, error);
}

static enum status change_children(struct question *question, const struct ast_statement *change,
                                   struct sql_error *error) {
    if (!may_use_predicate(question)) return ask(question, change, VALIDATE_SPANS, error);
    TRY(ask(question, change, VALIDATE_LATER, error));
    hlc_timestamp since = question->moment;
    if (question->inner.by_predicate && question->inner.rows == 0)
        return exclude_children(question, since, error);
    /* A child may have changed before it was locked, which is no conflict. If none is left
     * now, it is enough to validate this second search. */
    uint64_t left;
    TRY(renew_tables(question, error));
    TRY(count_rows(question, false, &left, error));
    return left == 0 ? STATUS_OK : exclude_children(question, since, error);
}

static enum status act(struct question *question, struct sql_error *error) {
    if (question->item->key->state == SQL_WRITE_ONLY) return postpone(question, error);
    bool deletes = question->action == AST_CASCADE && !question->item->updated;
    /* The child's owner wrote its triggers, and the defaults and checks that an update
     * evaluates. Whoever writes the parent trusts only the parent's owner. */
    uint32_t owner = sql_acl_owner(&question->item->child->object.acl);
    bool trusted = owner == sql_acl_owner(&question->item->parent->object.acl) ||
                   owner == question->context->identity.role || owner == SQL_ROLE_ADMINISTRATOR;
    question->restricted =
        question->context->restrictions == 0 && (question->item->restricted || !trusted);
    if (!deletes || question->item->child->trigger_count > 0 || question->restricted)
        question->role = owner;
    if (deletes) {
        struct ast_delete rows = {.relation = tree_table(CHILD),
                                  .where = condition(question, false)};
        return change_children(
            question, &(struct ast_statement){.kind = AST_DELETE, .delete_ = &rows}, error);
    }
    struct ast_update update = {.relation = tree_table(CHILD),
                                .assignments = assignments(question),
                                .where = condition(question, false)};
    TRY(change_children(question, &(struct ast_statement){.kind = AST_UPDATE, .update = &update},
                        error));
    if (question->action != AST_SET_DEFAULT) return STATUS_OK;
    TRY(renew_tables(question, error));
    return check_keys(question, error); /* the default may be the very key that is gone */
}

/* Settles the keys from question->first on, as many as one statement can name. */
static enum status settle_some(struct question *question, struct sql_error *error) {
    struct sql_context *context = question->context;
    const struct reference *item = question->item;
    /* A lookup by key runs no statement, and the parent's fence protects it. */
    if (context->catalog.changed || item->whole_table || !looks_up_parents(item))
        TRY(renew_tables(question, error));
    if (item->whole_table)
        return sql_references_validate(context, item->child, item->parent, item->key,
                                       &context->memory, error);
    bool checks = question->action == AST_NO_ACTION || question->action == AST_RESTRICT;
    bool one_by_one = (item->key->column_count > 1 && !looks_up_parents(item)) ||
                      (!checks && item->updated) || needs_conversion(item);
    uint32_t left = item->rows.row_count - question->first, most = one_by_one ? 1 : KEYS_AT_ONCE;
    question->count = left < most ? left : most;
    return checks ? check_keys(question, error) : act(question, error);
}

enum status references_settle_item(struct sql_context *context, const struct reference *item,
                                   struct sql_error *error) {
    if (item->chained) { /* its children would move on with those of the other */
        return sql_error_set(
            error, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "ON UPDATE CASCADE to a key that a later row gives up is not supported");
    }
    uint32_t first = 0;
    do {
        struct reference copy = *item;
        struct question question = {
            .context = context, .item = &copy, .action = references_action(item), .first = first};
        arena_init_from(&question.arena, &context->memory);
        enum status status = settle_some(&question, error);
        arena_deinit(&question.arena);
        sql_catalog_pins_release(&question.pins);
        if (question.dropped) return STATUS_OK;
        TRY(status);
        first = question.first + question.count;
        sql_statement_go_on(context); /* millions of keys may take longer than one deadline */
    } while (first < item->rows.row_count);
    return STATUS_OK;
}
