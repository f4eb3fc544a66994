/* sql_binder_scope.c - names of tables and columns: what is visible where, and what is meant.
 *
 * A scope lists the columns that an unqualified name may mean, in the order of `*`, and the
 * relations that a qualifier may name. JOIN ... ON sees what its two sides bring; everything else
 * sees what the whole FROM brings. */
#include "codec.h"
#include "sql_binder_internal.h"
#include "sql_lexer.h"

/* ---- relations ------------------------------------------------------------------------------ */

struct bound_relation bound_table_relation(struct binder *binder, const struct sql_table *table,
                                           const char *alias) {
    struct bound_column *columns =
        ARENA_ARRAY(binder->arena, struct bound_column, table->column_count + 1);
    for (uint32_t i = 0; i < table->column_count; i++) {
        columns[i] = (struct bound_column){.name = table->columns[i].name,
                                           .type = table->columns[i].type,
                                           .table_id = table->object.id,
                                           .column_id = table->columns[i].id,
                                           .collation = table->columns[i].collation,
                                           .domain = table->columns[i].domain};
    }
    /* As in PostgreSQL, the checks of a domain order VALUE by the database's collation. */
    if (table->object.kind == AST_DOMAIN &&
        (sql_collation_is_linguistic(columns[0].collation) ||
         sql_collation_is_linguistic(binder->build->locale.collation)))
        columns[0].collation = SQL_COLLATION_NONE;
    return (struct bound_relation){.kind = BOUND_TABLE,
                                   .name = alias != NULL ? alias : table->object.name,
                                   .table = table,
                                   .columns = columns,
                                   .column_count = table->column_count};
}

struct bound_relation bound_subquery_relation(struct binder *binder,
                                              const struct bound_select *subquery,
                                              const char *alias) {
    struct bound_column *columns =
        ARENA_ARRAY(binder->arena, struct bound_column, subquery->visible_count + 1);
    for (uint32_t i = 0; i < subquery->visible_count; i++) {
        columns[i] = subquery->outputs[i].column;
    }
    return (struct bound_relation){.kind = BOUND_SUBQUERY,
                                   .name = alias,
                                   .subquery = subquery,
                                   .columns = columns,
                                   .column_count = subquery->visible_count};
}

static bool is_hidden(const struct binder *binder, const struct bound_relation *relation,
                      uint32_t place) {
    if (relation->kind != BOUND_TABLE)
        return relation->marked && place + 1 == relation->column_count;
    const struct sql_table_column *column = &relation->table->columns[place];
    return binder->build->sees_write_only ? column->hidden : !sql_column_is_visible(column);
}

static uint32_t visible_count(const struct binder *binder, const struct bound_relation *relation) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < relation->column_count; i++)
        count += !is_hidden(binder, relation, i);
    return count;
}

/* FROM t AS a(x, y): the columns' names from the left. */
static enum status rename_columns(struct binder *binder, struct bound_relation *relation,
                                  const struct ast_names *names) {
    uint32_t available = visible_count(binder, relation);
    if (names->count > available) {
        return sql_error_set(binder->error, SQLSTATE_INVALID_COLUMN_REFERENCE,
                             "table \"%s\" has %u columns available but %zu columns specified",
                             relation->name, available, names->count);
    }
    struct bound_column *columns =
        arena_dup(binder->arena, relation->columns, sizeof(*columns) * relation->column_count);
    for (uint32_t place = 0, i = 0; i < names->count; place++)
        if (!is_hidden(binder, relation, place)) columns[place].name = names->items[i++];
    relation->columns = columns;
    return STATUS_OK;
}

struct bound_from *bind_from_here(struct binder *binder) {
    struct block *block = binder->block;
    return block->from != NULL ? block->from : &block->select->from;
}

enum status scope_of_relation(struct binder *binder, struct bound_relation relation,
                              const struct ast_names *alias_columns, struct scope *scope) {
    struct bound_select *select = binder->block->select;
    if (alias_columns != NULL && alias_columns->count > 0) {
        TRY(rename_columns(binder, &relation, alias_columns));
    }
    struct bound_from *from = bind_from_here(binder);
    uint32_t number = select->relation_count;
    BIND_APPEND(binder, select->relations, select->relation_count, relation);
    BIND_APPEND(binder, from->relations, from->relation_count, number);
    *scope = (struct scope){0};
    scope->columns =
        ARENA_ARRAY(binder->arena, struct scope_column, (size_t)relation.column_count + 1);
    for (uint32_t i = 0; i < relation.column_count; i++) {
        if (is_hidden(binder, &relation, i)) continue;
        scope->columns[scope->column_count++] =
            (struct scope_column){relation.columns[i].name, number, i, NULL};
    }
    scope->relations = ARENA_ARRAY(binder->arena, uint32_t, 1);
    scope->relations[0] = number;
    scope->relation_count = 1;
    return STATUS_OK;
}

static const struct bound_relation *relation_at(const struct binder *binder, uint32_t number) {
    return &binder->block->select->relations[number];
}

/* Two tables of the same name in different schemas may stand side by side if neither has an
 * alias. */
static bool names_conflict(const struct bound_relation *a, const struct bound_relation *b) {
    if (strcmp(a->name, b->name) != 0) return false;
    bool plain = a->kind == BOUND_TABLE && b->kind == BOUND_TABLE &&
                 a->name == a->table->object.name && b->name == b->table->object.name;
    return !plain || a->table->object.id == b->table->object.id;
}

void scope_set_reach(struct binder *binder, const struct scope *scope, enum bound_reach reach) {
    for (size_t i = 0; i < scope->relation_count; i++)
        binder->block->select->relations[scope->relations[i]].reach = reach;
}

enum status scope_concat(struct binder *binder, const struct scope *left, const struct scope *right,
                         struct scope *out) {
    for (size_t i = 0; i < left->relation_count; i++) {
        for (size_t j = 0; j < right->relation_count; j++) {
            const struct bound_relation *a = relation_at(binder, left->relations[i]);
            const struct bound_relation *b = relation_at(binder, right->relations[j]);
            if (!names_conflict(a, b)) continue;
            return sql_error_set(binder->error, SQLSTATE_DUPLICATE_ALIAS,
                                 "table name \"%s\" specified more than once", b->name);
        }
    }
    enum { STEPS_A_COLUMN = 50 };
    struct pace *pace = arena_pace(binder->arena);
    *out = scope_both(binder, left, right);
    (void)pace_step(pace, (out->column_count + out->relation_count) * STEPS_A_COLUMN);
    return sql_pace_check(pace, binder->error);
}

struct scope scope_both(struct binder *binder, const struct scope *left,
                        const struct scope *right) {
    struct scope both = {0};
    both.column_count = left->column_count + right->column_count;
    both.columns = ARENA_ARRAY(binder->arena, struct scope_column, both.column_count + 1);
    both.relation_count = left->relation_count + right->relation_count;
    both.relations = ARENA_ARRAY(binder->arena, uint32_t, both.relation_count + 1);
    for (size_t i = 0; i < both.column_count; i++) {
        both.columns[i] =
            i < left->column_count ? left->columns[i] : right->columns[i - left->column_count];
    }
    for (size_t i = 0; i < both.relation_count; i++) {
        both.relations[i] = i < left->relation_count ? left->relations[i]
                                                     : right->relations[i - left->relation_count];
    }
    return both;
}

/* ---- what short forms stand for -------------------------------------------------------------- */

static void note(struct binder *binder, int position, int tokens, const char *text) {
    sql_expansions_add(binder->arena, binder->build->expansions,
                       (struct sql_expansion){position, tokens, text, false});
}

static bool repeats_name(const struct scope_column *columns, size_t count) {
    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < i; j++)
            if (strcmp(columns[i].name, columns[j].name) == 0) return true;
    return false;
}

void note_star(struct binder *binder, const struct ast_expr *star,
               const struct scope_column *columns, size_t count) {
    struct buf text = BUF_INIT;
    if (binder->build->expansions == NULL || star->position == 0) return;
    /* TABLE on a WITH query whose columns cannot be named. They cannot change either. */
    if (star->name != NULL && repeats_name(columns, count)) return;
    for (size_t i = 0; i < count; i++) {
        if (i > 0) buf_append_string(&text, ", ");
        if (columns[i].merged == NULL) {
            sql_put_identifier(&text, relation_at(binder, columns[i].relation)->name);
            buf_append_byte(&text, '.');
        }
        sql_put_identifier(&text, columns[i].name);
    }
    int tokens = star->table == NULL ? 1 : star->schema == NULL ? 3 : 5;
    note(binder, star->position, tokens, arena_string(binder->arena, buf_slice(&text)));
    buf_deinit(&text);
}

/* The rules of a table must hold under another name: t.a is kept as a. */
static void note_qualified(struct binder *binder, const struct ast_expr *name) {
    const struct sql_expansions *expansions = binder->build->expansions;
    if (!expansions || !expansions->of_rule) return;
    note(binder, name->position, name->schema ? 5 : 3, sql_quote_name(binder->arena, name->name));
}

/* ---- tables --------------------------------------------------------------------------------- */

enum status bind_table(struct binder *binder, const struct ast_relation *relation,
                       const struct sql_table **out) {
    const struct sql_object *found;
    enum status status = binder->catalog->find_table(binder->catalog->context, relation->schema,
                                                     relation->name, &found, binder->error);
    if (status == STATUS_OK && !sql_is_relation(found)) status = STATUS_NOT_FOUND;
    if (status == STATUS_OK) {
        *out = sql_object_table(found);
        if (strcmp(found->name, "element_types") == 0 &&
            strcmp(found->schema, "information_schema") == 0)
            TRY(bind_check_new_name(binder, found->name, relation->position));
        struct sql_expansions *expansions = binder->build->expansions;
        if (expansions == NULL) return STATUS_OK;
        BIND_APPEND(binder, expansions->tables, expansions->table_count, (*out)->object.id);
        if (relation->schema == NULL)
            note(binder, relation->position, 0,
                 arena_printf(binder->arena, "%s.",
                              sql_quote_name(binder->arena, (*out)->object.schema)));
        return STATUS_OK;
    }
    if (status != STATUS_NOT_FOUND) {
        sql_error_locate(binder->error, relation->position);
        return status;
    }
    if (relation->schema != NULL) {
        return sql_error_set_at(binder->error, relation->position, SQLSTATE_UNDEFINED_TABLE,
                                "relation \"%s.%s\" does not exist", relation->schema,
                                relation->name);
    }
    return sql_error_set_at(binder->error, relation->position, SQLSTATE_UNDEFINED_TABLE,
                            "relation \"%s\" does not exist", relation->name);
}

enum status bind_written_table(struct binder *binder, const struct ast_relation *relation,
                               const struct sql_table **out) {
    TRY(bind_table(binder, relation, out));
    if ((*out)->object.kind == AST_TABLE) return STATUS_OK;
    if ((*out)->object.kind == AST_VIEW)
        return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "writing to a view is not supported");
    return sql_error_set(binder->error, SQLSTATE_WRONG_OBJECT_TYPE, "cannot change %s \"%s\"",
                         sql_kind((*out)->object.kind)->name, relation->name);
}

enum status bind_target_column(struct binder *binder, const struct sql_table *table,
                               const char *name, int position, uint32_t *out) {
    int index = sql_table_find_column(table, name);
    if (index < 0) {
        return sql_error_set_at(binder->error, position, SQLSTATE_UNDEFINED_COLUMN,
                                "column \"%s\" of relation \"%s\" does not exist", name,
                                table->object.name);
    }
    *out = (uint32_t)index;
    return STATUS_OK;
}

/* Does `qualifier`, perhaps with a schema, name this relation? */
static bool is_named(const struct bound_relation *relation, const char *schema,
                     const char *qualifier) {
    if (schema == NULL) return strcmp(relation->name, qualifier) == 0;
    return relation->kind == BOUND_TABLE && relation->name == relation->table->object.name &&
           strcmp(relation->table->object.schema, schema) == 0 &&
           strcmp(relation->name, qualifier) == 0;
}

static enum status invalid_reference(struct binder *binder, const struct ast_expr *name,
                                     const char *alias) {
    (void)sql_error_set_at(binder->error, name->position, SQLSTATE_UNDEFINED_TABLE,
                           "invalid reference to FROM-clause entry for table \"%s\"", name->table);
    if (alias != NULL) {
        sql_error_hint(binder->error, "Perhaps you meant to reference the table alias \"%s\".",
                       alias);
    } else {
        sql_error_hint(binder->error,
                       "There is an entry for table \"%s\", but it cannot be referenced from this "
                       "part of the query.",
                       name->table);
    }
    return STATUS_INVALID;
}

/* Nothing in scope has this name: perhaps it is elsewhere in FROM, or hidden by its alias. */
static enum status missing_relation(struct binder *binder, const struct ast_expr *name) {
    for (const struct block *block = binder->block; block != NULL; block = block->around) {
        const struct bound_select *select = block->select;
        for (uint32_t i = 0; select != NULL && i < select->relation_count; i++) {
            const struct bound_relation *relation = &select->relations[i];
            if (is_named(relation, name->schema, name->table)) {
                return invalid_reference(binder, name, NULL);
            }
            if (relation->kind == BOUND_TABLE &&
                strcmp(relation->table->object.name, name->table) == 0) {
                return invalid_reference(binder, name, relation->name);
            }
        }
        if (block->target != NULL && strcmp(block->target->object.name, name->table) == 0) {
            return invalid_reference(binder, name, NULL);
        }
    }
    return sql_error_set_at(binder->error, name->position, SQLSTATE_UNDEFINED_TABLE,
                            "missing FROM-clause entry for table \"%s\"", name->table);
}

/* NOT_FOUND if the scope has none, without an error. */
static enum status find_relation(struct binder *binder, const struct ast_expr *name,
                                 uint32_t *out) {
    const struct scope *scope = &binder->block->scope;
    size_t found = 0;
    for (size_t i = 0; i < scope->relation_count; i++) {
        if (!is_named(relation_at(binder, scope->relations[i]), name->schema, name->table))
            continue;
        *out = scope->relations[i];
        found++;
    }
    if (found == 1) return STATUS_OK;
    if (found == 0) return STATUS_NOT_FOUND;
    return sql_error_set_at(binder->error, name->position, "42P09",
                            "table reference \"%s\" is ambiguous", name->table);
}

/* ---- columns -------------------------------------------------------------------------------- */

struct sql_expr *scope_column_expr(struct binder *binder, const struct scope_column *column,
                                   int position) {
    if (column->merged != NULL) {
        struct sql_expr *merged = arena_dup(binder->arena, column->merged, sizeof(*merged));
        merged->position = position;
        return merged;
    }
    const struct bound_relation *relation = relation_at(binder, column->relation);
    const struct bound_column *bound = &relation->columns[column->index];
    if (relation->kind == BOUND_TABLE)
        bind_require(binder, &relation->table->object, SQL_PRIVILEGE_SELECT);
    struct sql_expr *expr = sql_build_column(binder->build, column->relation, column->index,
                                             bound->type, bound->name, position);
    expr->collation = bound->collation;
    expr->domain = bound->domain;
    bind_note_collation(binder, expr);
    return expr;
}

struct sql_expr *scope_named_expr(struct binder *binder, const struct scope_column *column,
                                  int position) {
    struct sql_expansions *expansions = binder->build->expansions;
    if (expansions != NULL && column->merged == NULL) {
        const struct bound_column *bound =
            &relation_at(binder, column->relation)->columns[column->index];
        uint64_t what[] = {column->relation,
                           bound->table_id,
                           bound->column_id,
                           bound->type.type,
                           (uint64_t)bound->type.typmod,
                           bound->domain};
        expansions->meaning = checksum64(slice_of(what, sizeof(what)), expansions->meaning);
    }
    return scope_column_expr(binder, column, position);
}

/* What every table has beside its columns: its OID. NULL, as its key, where an outer join met no
 * row. */
static enum status bind_tableoid(struct binder *binder, uint32_t number, int position,
                                 struct sql_expr **out) {
    const struct sql_table *table = relation_at(binder, number)->table;
    struct scope_column key = {.relation = number, .index = table->key[0]};
    struct sql_datum oid = sql_datum_int(SQL_OID, sql_table_oid(table->object.id));
    struct sql_expr *value = sql_build_const(binder->build, oid, position);
    struct sql_expr *met = NULL;
    TRY(sql_build_test(binder->build, SQL_EXPR_IS_NULL, true, false,
                       scope_column_expr(binder, &key, position), position, &met, binder->error));
    return sql_build_case(binder->build, NULL, &met, &value, 1, NULL, position, out, binder->error);
}

static bool is_tableoid(struct binder *binder, const struct ast_expr *name, uint32_t number) {
    return strcmp(name->name, "tableoid") == 0 && relation_at(binder, number)->kind == BOUND_TABLE;
}

static bool is_xmin(struct binder *binder, const struct ast_expr *name, uint32_t number) {
    const struct bound_relation *relation = relation_at(binder, number);
    return strcmp(name->name, "xmin") == 0 && relation->kind == BOUND_TABLE &&
           relation->table->object.id >= SQL_SYSTEM_TABLES;
}

static enum status missing_column(struct binder *binder, const struct ast_expr *name) {
    struct sql_error *error = binder->error;
    if (strcmp(name->name, "tableoid") != 0 && sql_check_column_name(name->name, NULL) != STATUS_OK)
        return sql_error_set_at(error, name->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "system column \"%s\" is not supported", name->name);
    if (name->table != NULL)
        (void)sql_error_set_at(error, name->position, SQLSTATE_UNDEFINED_COLUMN,
                               "column %s.%s does not exist", name->table, name->name);
    else
        (void)sql_error_set_at(error, name->position, SQLSTATE_UNDEFINED_COLUMN,
                               "column \"%s\" does not exist", name->name);
    hint_column(binder, name);
    return STATUS_INVALID;
}

static enum status bind_qualified(struct binder *binder, const struct ast_expr *name,
                                  struct sql_expr **out) {
    uint32_t number = 0;
    TRY(find_relation(binder, name, &number));
    note_qualified(binder, name);
    const struct bound_relation *relation = relation_at(binder, number);
    struct scope_column column = {.relation = number};
    size_t found = 0;
    for (uint32_t i = 0; i < relation->column_count; i++) {
        if (is_hidden(binder, relation, i) || strcmp(relation->columns[i].name, name->name) != 0)
            continue;
        column.index = i;
        found++;
    }
    if (found > 1) {
        return sql_error_set_at(binder->error, name->position, SQLSTATE_AMBIGUOUS_COLUMN,
                                "column reference \"%s\" is ambiguous", name->name);
    }
    if (found == 0 && is_tableoid(binder, name, number))
        return bind_tableoid(binder, number, name->position, out);
    if (found == 0 && strcmp(name->name, "ctid") == 0 && relation->kind == BOUND_TABLE)
        return bind_ctid(binder, number, name->position, out);
    if (found == 0 && is_xmin(binder, name, number))
        return bind_xmin(binder, number, name->position, out);
    if (found == 0) return missing_column(binder, name);
    *out = scope_named_expr(binder, &column, name->position);
    return STATUS_OK;
}

/* A name without a table, in the current block. NOT_FOUND, without an error, if it is not here. */
static enum status bind_unqualified(struct binder *binder, const struct ast_expr *name,
                                    struct sql_expr **out) {
    const struct scope *scope = &binder->block->scope;
    const struct scope_column *column = NULL;
    for (size_t i = 0; i < scope->column_count; i++) {
        if (strcmp(scope->columns[i].name, name->name) != 0) continue;
        if (column != NULL) {
            return sql_error_set_at(binder->error, name->position, SQLSTATE_AMBIGUOUS_COLUMN,
                                    "column reference \"%s\" is ambiguous", name->name);
        }
        column = &scope->columns[i];
    }
    if (column == NULL && scope->relation_count == 1 &&
        is_tableoid(binder, name, scope->relations[0]))
        return bind_tableoid(binder, scope->relations[0], name->position, out);
    if (column == NULL) return STATUS_NOT_FOUND;
    *out = scope_named_expr(binder, column, name->position);
    return STATUS_OK;
}

/* An unqualified ctid. It must not reach an outer block while this one has a table. */
static enum status bind_bare_ctid(struct binder *binder, const struct ast_expr *name,
                                  struct sql_expr **out) {
    const struct scope *scope = &binder->block->scope;
    uint32_t tables = 0, number = 0;
    for (size_t i = 0; i < scope->relation_count; i++) {
        if (relation_at(binder, scope->relations[i])->kind != BOUND_TABLE) continue;
        number = scope->relations[i];
        tables++;
    }
    enum status status = bind_unqualified(binder, name, out);
    bool is_tid = status == STATUS_OK && (*out)->type == SQL_TID;
    if (tables == 0 || (status != STATUS_NOT_FOUND && !is_tid)) return status;
    if (tables == 1 && !is_tid) return bind_ctid(binder, number, name->position, out);
    return sql_error_set_at(binder->error, name->position, SQLSTATE_AMBIGUOUS_COLUMN,
                            "column reference \"ctid\" is ambiguous");
}

static enum status bind_bare_xmin(struct binder *binder, const struct ast_expr *name,
                                  struct sql_expr **out) {
    const struct scope *scope = &binder->block->scope;
    enum status status = bind_unqualified(binder, name, out);
    if (status != STATUS_NOT_FOUND || scope->relation_count != 1 ||
        !is_xmin(binder, name, scope->relations[0]))
        return status;
    return bind_xmin(binder, scope->relations[0], name->position, out);
}

/* Looks for a name in the current block only. */
typedef enum status bind_here(struct binder *binder, const struct ast_expr *name,
                              struct sql_expr **out);

static bool may_name_relation(const struct ast_expr *name) {
    return name->kind == AST_STAR ? name->table != NULL : name->kind == AST_COLUMN && !name->table;
}

/* `t` as a relation's name is `t.*`. */
static struct ast_expr star_of(const struct ast_expr *name) {
    if (name->kind == AST_STAR) return *name;
    return (struct ast_expr){.kind = AST_STAR, .position = name->position, .table = name->name};
}

static enum status bind_scalar_here(struct binder *binder, const struct ast_expr *star,
                                    struct sql_expr **out) {
    struct scope_column column = {0};
    TRY(find_relation(binder, star, &column.relation));
    if (!relation_at(binder, column.relation)->scalar)
        return sql_error_set_at(binder->error, star->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "a whole row is not supported here");
    *out = scope_column_expr(binder, &column, star->position);
    return STATUS_OK;
}

/* EXISTS: the relation is here, but it is a scalar. */
static enum status bind_row_here(struct binder *binder, const struct ast_expr *star,
                                 struct sql_expr **out) {
    uint32_t number = 0;
    TRY(find_relation(binder, star, &number));
    if (relation_at(binder, number)->scalar) return STATUS_EXISTS;
    return bind_row_as_json(binder, star, number, out);
}

/* A value of this block is wanted in one within it. */
static enum status check_reach(struct binder *binder, const struct sql_expr *value, int position) {
    const struct sql_expr *column = bound_find(value, SQL_EXPR_COLUMN);
    if (column == NULL) return STATUS_OK;
    const struct bound_relation *relation = relation_at(binder, column->column.relation);
    if (relation->reach == BOUND_REACHABLE) return STATUS_OK;
    (void)invalid_reference(
        binder, &(struct ast_expr){.table = relation->name, .position = position}, NULL);
    memcpy(binder->error->sqlstate, SQLSTATE_INVALID_COLUMN_REFERENCE,
           sizeof(binder->error->sqlstate));
    if (relation->reach == BOUND_WRITTEN) return STATUS_INVALID;
    binder->error->hint[0] = '\0';
    sql_error_detail(binder->error,
                     "The combining JOIN type must be INNER or LEFT for a LATERAL reference.");
    return STATUS_INVALID;
}

/* In this block, or else in those around it. */
static enum status bind_outward(struct binder *binder, bind_here *here, const struct ast_expr *name,
                                struct sql_expr **out) {
    struct block *block = binder->block;
    enum status status = here(binder, name, out);
    if (status != STATUS_NOT_FOUND || block->around == NULL) return status;
    binder->block = block->around;
    status = bind_outward(binder, here, name, out);
    if (status == STATUS_OK) status = check_reach(binder, *out, name->position);
    binder->block = block;
    if (status == STATUS_OK) *out = bind_outer(binder, block, *out);
    return status;
}

enum status bind_column(struct binder *binder, const struct ast_expr *name, struct sql_expr **out) {
    if (binder->block->no_columns != NULL) {
        return sql_error_set_at(binder->error, name->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "cannot use column reference in %s", binder->block->no_columns);
    }
    enum status status = name->kind == AST_COLUMN ? bind_xmax(binder, name, out) : STATUS_NOT_FOUND;
    if (name->kind == AST_COLUMN && status == STATUS_NOT_FOUND) {
        bind_here *bare = strcmp(name->name, "ctid") == 0 ? bind_bare_ctid : bind_unqualified;
        if (strcmp(name->name, "xmin") == 0) bare = bind_bare_xmin;
        status = bind_outward(binder, name->table ? bind_qualified : bare, name, out);
    }
    if (status == STATUS_NOT_FOUND && may_name_relation(name)) {
        struct ast_expr star = star_of(name);
        status = bind_outward(binder, bind_scalar_here, &star, out);
    }
    if (status != STATUS_NOT_FOUND) return status;
    return name->table != NULL ? missing_relation(binder, name) : missing_column(binder, name);
}

/* The name of a column, in whatever block, goes before that of a relation. */
enum status bind_whole_row(struct binder *binder, const struct ast_expr *name,
                           struct sql_expr **out) {
    if (!may_name_relation(name) || binder->block->no_columns) return STATUS_NOT_FOUND;
    if (name->kind == AST_COLUMN &&
        bind_outward(binder, bind_unqualified, name, out) != STATUS_NOT_FOUND)
        return STATUS_NOT_FOUND;
    struct ast_expr star = star_of(name);
    enum status status = bind_outward(binder, bind_row_here, &star, out);
    return status == STATUS_EXISTS ? STATUS_NOT_FOUND : status;
}

enum status scope_star(struct binder *binder, const struct ast_expr *star,
                       struct scope_column **out, size_t *count) {
    const struct scope *scope = &binder->block->scope;
    *out = scope->columns;
    *count = scope->column_count;
    if (star->table == NULL) {
        if (scope->relation_count > 0) return STATUS_OK;
        return sql_error_set_at(binder->error, star->position, SQLSTATE_SYNTAX_ERROR,
                                "SELECT * with no tables specified is not valid");
    }
    uint32_t number = 0;
    enum status status = find_relation(binder, star, &number);
    if (status == STATUS_NOT_FOUND) return missing_relation(binder, star);
    TRY(status);
    const struct bound_relation *relation = relation_at(binder, number);
    *out = ARENA_ARRAY(binder->arena, struct scope_column, (size_t)relation->column_count + 1);
    *count = 0;
    for (uint32_t i = 0; i < relation->column_count; i++) {
        if (is_hidden(binder, relation, i)) continue;
        (*out)[(*count)++] = (struct scope_column){relation->columns[i].name, number, i, NULL};
    }
    return STATUS_OK;
}
