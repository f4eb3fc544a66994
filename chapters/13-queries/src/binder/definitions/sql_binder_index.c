/* sql_binder_index.c - indexes: what they go by, and what they are called. */
#include "mem.h"
#include "sql_binder_internal.h"
#include "sql_datetime.h"
#include "sql_index_method.h"
#include "sql_lexer.h"
#include "sql_parser.h"
#include "sql_parts.h"
#include "sql_routine.h"

enum { INDEX_COLUMNS_MAX = 32 };

/* ---- expressions over a table's columns ------------------------------------------------------ */

/* Folding turns `a = NULL` into NULL, but schema changes must know that the rule depends on a. */
static bool keeps_columns(const struct sql_expr *written, const struct sql_expr *folded) {
    for (uint32_t i = 0; i < written->arg_count; i++)
        if (!keeps_columns(written->args[i], folded)) return false;
    return written->kind != SQL_EXPR_COLUMN || sql_expr_uses_column(folded, written->column.index);
}

enum status sql_bind_table_text(struct sql_build *build, const struct sql_table *table,
                                const char *text, const char *clause, struct sql_expr **out,
                                struct sql_error *error) {
    struct arena *arena = build->arena;
    build->params_fixed = build->sees_write_only = true;
    build->enums = table->object.copies.enums;
    build->enum_count = table->object.copies.enum_count;
    build->routines = table->object.copies.routines;
    build->routine_count = table->object.copies.routine_count;
    build->locale = table->object.locale;
    struct bound_select select = {0};
    struct block block = {.select = &select};
    struct binder binder = {.build = build,
                            .arena = arena,
                            .error = error,
                            .block = &block,
                            .nodes_left = BIND_NODES_MAX};
    struct ast_expr *parsed = NULL;
    TRY(sql_parse_expression(arena, slice_of_string(text), &parsed, error));
    TRY(scope_of_relation(&binder, bound_table_relation(&binder, table, NULL), NULL, &block.scope));
    return bind_expr_in(&binder, parsed, clause, out);
}

enum status sql_bind_table_expr(struct arena *arena, const struct sql_table *table,
                                const char *text, enum sql_answers answers, const char *clause,
                                struct sql_expr **out, struct sql_error *error) {
    struct sql_build build = {.arena = arena, .answers = answers};
    TRY(sql_bind_table_text(&build, table, text, clause, out, error));
    struct sql_expr *folded = sql_expr_fold(arena, sql_expr_copy(arena, *out));
    if (keeps_columns(*out, folded)) *out = folded;
    return STATUS_OK;
}

/* What an index keeps must depend on the row alone. `what`: "index expression". */
struct constancy {
    const struct sql_build *build;
    const char *what;
    bool is_folded; /* it has one value, like `a = NULL`, in every time zone */
    struct sql_error *error;
    enum status status;
};

static enum status check_routine(const struct constancy *constancy, const struct sql_expr *call) {
    const char *reason = ((const struct stored_function *)call->call.function)->refuses_index;
    TRY(sql_routine_check_indexable(call, constancy->error));
    if (!reason) return STATUS_OK;
    return sql_error_set(constancy->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "function %s is not supported in an index, because %s",
                         call->call.function->name, reason);
}

/* The name of a regclass, or of its kin, comes from the catalog and can change. */
static bool looks_up_name(const struct sql_expr *node) {
    if (node->kind != SQL_EXPR_CAST) return false;
    enum sql_type from = node->args[0]->type, to = node->type;
    if (sql_type_is_array(from) && sql_type_is_array(to))
        return sql_type_has_names(from) && sql_type_is_string(sql_type_element(to));
    return sql_type_is_object(from) && sql_type_is_string(to);
}

static bool orders_linguistically(const struct sql_build *build, const struct sql_expr *node) {
    if (node->kind == SQL_EXPR_QUANTIFIED) node = node->quantified.test->args[0];
    if (!sql_expr_calls_immutable_routine(node)) return node->type == SQL_COLLATED;
    RoutineDescriptor routine = *sql_expr_routine(node);
    routine.collation = sql_expr_input_collation(node);
    return routine.self_contained && sql_routine_collates && sql_routine_collates(build, &routine);
}

static bool is_constant_part(void *arg, struct sql_expr *node) {
    struct constancy *constancy = arg;
    bool takes_zone = node->kind == SQL_EXPR_CAST && node->type == SQL_TIMESTAMPTZ;
    if (node->kind == SQL_EXPR_PARAM) {
        constancy->status =
            sql_error_set_at(constancy->error, node->position, SQLSTATE_UNDEFINED_PARAMETER,
                             "there is no parameter $%u", node->param + 1);
    } else if (orders_linguistically(constancy->build, node)) {
        constancy->status =
            sql_error_set(constancy->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "ordering by a linguistic collation is not supported in an %s",
                          constancy->what);
        sql_error_hint(constancy->error, "The order may change with the library's version. Add "
                                         "COLLATE \"C\" to the values that are compared.");
    } else if (sql_expr_calls_immutable_routine(node)) {
        constancy->status = check_routine(constancy, node);
    } else if ((sql_expr_node_may_be_stored(node) && !looks_up_name(node)) ||
               (constancy->is_folded && takes_zone)) {
        return true;
    } else if (node->kind == SQL_EXPR_CALL && strcmp(node->call.function->name, "timezone") == 0) {
        constancy->status = sql_error_set(
            constancy->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "AT TIME ZONE in %s is supported only with an interval or an abbreviation like 'UTC'",
            constancy->what);
    } else {
        constancy->status = sql_error_set(
            constancy->error, "42P17", "functions in %s must be marked IMMUTABLE", constancy->what);
    }
    return constancy->status == STATUS_OK;
}

static enum status check_constancy(struct binder *binder, struct sql_expr *expr, const char *what) {
    struct constancy constancy = {.build = binder->build, .what = what, .error = binder->error};
    constancy.is_folded =
        sql_expr_fold(binder->arena, sql_expr_copy(binder->arena, expr))->kind == SQL_EXPR_CONST;
    (void)sql_expr_walk(expr, is_constant_part, &constancy);
    return constancy.status;
}

/* ---- descriptors ----------------------------------------------------------------------------- */

static struct sql_index primary_index(struct arena *arena, const struct sql_table *table) {
    struct sql_index_column *columns =
        ARENA_ARRAY(arena, struct sql_index_column, table->key_count);
    for (uint32_t i = 0; i < table->key_count; i++) {
        columns[i] = (struct sql_index_column){.column = table->key[i],
                                               .type = table->columns[table->key[i]].type};
    }
    return (struct sql_index){.id = SQL_PRIMARY_INDEX_ID,
                              .name = table->key_name,
                              .columns = columns,
                              .column_count = table->key_count,
                              .unique = true,
                              .constraint = table->key_name != NULL};
}

/* The expressions of one index that was stored as text. */
static enum status bind_texts(struct arena *arena, const struct sql_table *table,
                              struct sql_index *index, struct sql_error *error) {
    struct sql_expr *expr = NULL;
    struct sql_index_column *columns =
        arena_dup(arena, index->columns, sizeof(*columns) * index->column_count);
    for (uint32_t i = 0; i < index->column_count; i++) {
        if (columns[i].expression == NULL) continue;
        TRY(sql_bind_table_expr(arena, table, columns[i].expression, index->answers,
                                "index expressions", &expr, error));
        columns[i].bound = index->method == SQL_HASH ? sql_hash_wrap(arena, expr) : expr;
    }
    index->columns = columns;
    if (index->predicate == NULL) return STATUS_OK;
    TRY(sql_bind_table_expr(arena, table, index->predicate, index->answers, "index predicates",
                            &expr, error));
    index->bound_predicate = expr;
    return STATUS_OK;
}

enum status sql_bind_indexes(struct arena *arena, struct sql_table *table,
                             struct sql_error *error) {
    struct sql_index *indexes = ARENA_ARRAY(arena, struct sql_index, table->index_count + 1);
    indexes[0] = primary_index(arena, table);
    for (uint32_t i = 0; i < table->index_count; i++) {
        indexes[i + 1] = table->indexes[i];
        TRY(bind_texts(arena, table, &indexes[i + 1], error));
    }
    table->indexes = indexes;
    table->index_count++;
    return STATUS_OK;
}

bool sql_index_is_outdated(struct arena *arena, const struct sql_table *table,
                           const struct sql_index *index, enum sql_answers answers) {
    struct sql_index rebuilt = *index;
    rebuilt.answers = answers;
    if (index->answers <= answers) return false;
    if (bind_texts(arena, table, &rebuilt, &(struct sql_error){0}) != STATUS_OK) return true;
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_expr *bound = index->columns[i].bound;
        if (bound && !sql_expr_equal(bound, rebuilt.columns[i].bound)) return true;
    }
    return index->predicate && !sql_expr_equal(index->bound_predicate, rebuilt.bound_predicate);
}

/* ---- names ----------------------------------------------------------------------------------- */

/* Is it that of a relation, or of an index of the table that is being made? */
static enum status is_taken(struct binder *binder, const struct sql_table *table, const char *name,
                            bool *taken) {
    const struct sql_object *other;
    struct sql_error why = {0};
    *taken = strcmp(name, table->object.name) == 0;
    for (uint32_t i = 0; i < table->index_count; i++)
        *taken |= table->indexes[i].name != NULL && strcmp(name, table->indexes[i].name) == 0;
    if (*taken) return STATUS_OK;
    enum status status = binder->catalog->find_table(binder->catalog->context, table->object.schema,
                                                     name, &other, &why);
    *taken =
        status == STATUS_OK || strcmp(why.sqlstate, SQLSTATE_WRONG_OBJECT_TYPE) == 0; /* an index */
    if (*taken || status == STATUS_NOT_FOUND) return STATUS_OK;
    *binder->error = why;
    return status;
}

enum status bind_free_name(struct binder *binder, const struct sql_table *table,
                           const char *columns, const char *label, const char **out) {
    bool taken = true;
    for (unsigned pass = 0; taken; pass++) {
        const char *numbered = pass == 0 ? label : arena_printf(binder->arena, "%s%u", label, pass);
        *out = bind_object_name(binder, table->object.name, columns, numbered);
        TRY(is_taken(binder, table, *out, &taken));
    }
    return STATUS_OK;
}

static bool is_among(const char *const *names, size_t count, const char *name) {
    for (size_t i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0) return true;
    return false;
}

/* The columns' part of an index's name: a_b_a1, each name once. */
static const char *joined_names(struct binder *binder, const char **names, size_t count) {
    struct buf joined = BUF_INIT;
    for (size_t i = 0; i < count && joined.len < SQL_NAME_MAX; i++) {
        const char *name = names[i];
        for (unsigned pass = 1; is_among(names, i, name); pass++)
            name = arena_printf(binder->arena, "%s%u", names[i], pass);
        names[i] = name;
        if (i > 0) buf_append_byte(&joined, '_');
        buf_append_string(&joined, name);
    }
    const char *out = arena_string(binder->arena, buf_slice(&joined));
    buf_deinit(&joined);
    return out;
}

enum status bind_check_indexable(struct binder *binder, enum sql_type type) {
    if (sql_type_is_comparable(type)) return STATUS_OK;
    (void)sql_error_set(binder->error, SQLSTATE_UNDEFINED_OBJECT,
                        "data type %s has no default operator class for access method \"btree\"",
                        sql_type_info(type)->format_name);
    sql_error_hint(binder->error, "You must specify an operator class for the index or define a "
                                  "default operator class for the data type.");
    return STATUS_INVALID;
}

/* ---- UNIQUE ---------------------------------------------------------------------------------- */

/* Columns named in a constraint, as indexes into the table's. */
static enum status bind_named(struct binder *binder, const struct sql_table *table,
                              const struct ast_names *names, int position, uint32_t *out) {
    for (size_t i = 0; i < names->count; i++) {
        int column = sql_table_find_column(table, names->items[i]);
        if (column < 0) {
            return sql_error_set_at(binder->error, position, SQLSTATE_UNDEFINED_COLUMN,
                                    "column \"%s\" named in key does not exist", names->items[i]);
        }
        out[i] = (uint32_t)column;
    }
    return STATUS_OK;
}

/* The columns of an index by name, all ascending. */
static struct sql_index_column *plain_columns(struct arena *arena, const struct sql_table *table,
                                              const uint32_t *columns, uint32_t count) {
    struct sql_index_column *out = ARENA_ARRAY(arena, struct sql_index_column, count);
    for (uint32_t i = 0; i < count; i++) {
        out[i].column = columns[i];
        out[i].type = table->columns[columns[i]].type;
    }
    return out;
}

static enum status check_distinct(struct binder *binder, const struct ast_constraint *constraint,
                                  const uint32_t *columns) {
    for (uint32_t i = 0; i < constraint->columns.count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            if (columns[i] != columns[j]) continue;
            return sql_error_set_at(binder->error, constraint->position, SQLSTATE_DUPLICATE_COLUMN,
                                    "column \"%s\" appears twice in unique constraint",
                                    constraint->columns.items[i]);
        }
    }
    return STATUS_OK;
}

static bool same_columns(const struct sql_index *a, const struct sql_index *b) {
    if (a->column_count != b->column_count || a->included_count != b->included_count) return false;
    if (a->nulls_not_distinct != b->nulls_not_distinct) return false;
    for (uint32_t i = 0; i < a->column_count; i++)
        if (a->columns[i].column != b->columns[i].column) return false;
    for (uint32_t i = 0; i < a->included_count; i++)
        if (a->included[i] != b->included[i]) return false;
    return true;
}

static enum status name_unique(struct binder *binder, const struct sql_table *table,
                               const struct ast_constraint *constraint, struct sql_index *index) {
    size_t columns = constraint->columns.count;
    size_t count = columns + constraint->included.count;
    const char **names = ARENA_ARRAY(binder->arena, const char *, count);
    index->name = constraint->name;
    if (constraint->name != NULL) return STATUS_OK;
    for (size_t i = 0; i < count; i++) {
        names[i] =
            i < columns ? constraint->columns.items[i] : constraint->included.items[i - columns];
    }
    return bind_free_name(binder, table, joined_names(binder, names, count), "key", &index->name);
}

enum status bind_unique(struct binder *binder, const struct ast_constraint *constraint,
                        struct sql_table *table) {
    uint32_t count = (uint32_t)constraint->columns.count;
    uint32_t *columns = ARENA_ARRAY(binder->arena, uint32_t, count);
    uint32_t *included = ARENA_ARRAY(binder->arena, uint32_t, constraint->included.count);
    TRY(bind_named(binder, table, &constraint->columns, constraint->position, columns));
    TRY(bind_named(binder, table, &constraint->included, constraint->position, included));
    TRY(check_distinct(binder, constraint, columns));
    for (uint32_t i = 0; i < count; i++)
        TRY(bind_check_indexable(binder, table->columns[columns[i]].type.type));
    struct sql_index index = {.id = table->next_index_id,
                              .columns = plain_columns(binder->arena, table, columns, count),
                              .column_count = count,
                              .included = included,
                              .included_count = (uint32_t)constraint->included.count,
                              .unique = true,
                              .constraint = true,
                              .nulls_not_distinct = constraint->nulls_not_distinct};
    TRY(sql_index_set_options(binder->arena, &constraint->parameters, &index, binder->error));
    /* CREATE TABLE merges equal keys, except those that LIKE copies, which have no position. */
    for (uint32_t i = 0;
         i < table->index_count && table->object.id == 0 && constraint->position > 0; i++)
        if (same_columns(&table->indexes[i], &index)) return STATUS_OK;
    TRY(name_unique(binder, table, constraint, &index));
    struct sql_index *indexes =
        ARENA_ARRAY(binder->arena, struct sql_index, table->index_count + 1);
    memcpy(indexes, table->indexes, sizeof(*indexes) * table->index_count);
    indexes[table->index_count++] = index;
    table->indexes = indexes;
    table->next_index_id++;
    return STATUS_OK;
}

/* ---- CREATE INDEX ---------------------------------------------------------------------------- */

static enum status refuse_for_method(struct binder *binder, const struct sql_index *index,
                                     const char *what) {
    return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "access method \"%s\" does not support %s",
                         sql_index_methods[index->method].name, what);
}

/* USING gist builds an inverted index, which answers the same searches of a tsvector. */
static bool is_gist(const struct ast_create_index *create) {
    return create->method && strcmp(create->method, "gist") == 0;
}

static enum status bind_method(struct binder *binder, const struct ast_create_index *create,
                               struct sql_index *index) {
    const char *name = is_gist(create) ? "gin" : create->method;
    while (index->method < SQL_INDEX_METHODS &&
           strcmp(name, sql_index_methods[index->method].name) != 0)
        index->method++;
    if (strcmp(name, "spgist") == 0)
        return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "access method \"%s\" is not supported", name);
    if (index->method == SQL_INDEX_METHODS)
        return sql_error_set(binder->error, SQLSTATE_UNDEFINED_OBJECT,
                             "access method \"%s\" does not exist", name);
    if (index->method == SQL_BTREE) return STATUS_OK;
    if (create->unique) return refuse_for_method(binder, index, "unique indexes");
    if (create->included.count > 0) return refuse_for_method(binder, index, "included columns");
    if (create->column_count > 1 && !sql_index_methods[index->method].multicolumn)
        return refuse_for_method(binder, index, "multicolumn indexes");
    for (size_t i = 0; i < create->column_count; i++) {
        const struct ast_order *order = &create->columns[i].order;
        if (order->descending) return refuse_for_method(binder, index, "ASC/DESC options");
        if (order->nulls != AST_NULLS_DEFAULT)
            return refuse_for_method(binder, index, "NULLS FIRST/LAST options");
    }
    return STATUS_OK;
}

/* Checks the column's operator class, and keeps its name unless it is the default. The btree
 * classes of strings are accepted for any type, and then ignored. */
static enum status bind_operator_class(struct binder *binder, enum sql_index_method method,
                                       struct sql_index_column *column) {
    static const char of_strings[] = " text_ops varchar_ops bpchar_ops text_pattern_ops "
                                     "varchar_pattern_ops bpchar_pattern_ops ";
    const char *name = column->operator_class;
    struct sql_operator_class found;
    column->operator_class = NULL;
    if (method == SQL_BTREE || column->type.type == SQL_ARRAY(SQL_POINT))
        TRY(bind_check_indexable(binder, column->type.type));
    if (method == SQL_BTREE && name == NULL) return STATUS_OK;
    enum status status = sql_operator_class_find(binder->arena, method, column->type.type, name,
                                                 &found, binder->error);
    if (status != STATUS_OK) {
        if (method != SQL_BTREE || !sql_is_among(slice_of_string(name), of_strings)) return status;
        sql_error_clear(binder->error);
        return STATUS_OK;
    }
    if (!found.is_default) column->operator_class = name;
    return STATUS_OK;
}

/* From the column as it is declared to the column as it is stored. */
static enum status finish_column(struct binder *binder, const struct sql_table *table,
                                 enum sql_index_method method, struct sql_index_column *column) {
    TRY(bind_operator_class(binder, method, column));
    if (method != SQL_HASH) return STATUS_OK;
    if (column->expression == NULL)
        column->expression = sql_quote_name(binder->arena, table->columns[column->column].name);
    column->type = SQL_TYPED(SQL_BYTEA);
    return STATUS_OK;
}

/* A column, also in parentheses, or an expression. */
static enum status bind_index_column(struct binder *binder, const struct sql_table *table,
                                     const struct ast_index_column *from,
                                     struct sql_index_column *out) {
    const struct ast_order *order = &from->order;
    struct sql_expr *expr = NULL;
    bool named = order->value->kind == AST_COLUMN && order->value->table == NULL;
    if (named && sql_table_find_column(table, order->value->name) < 0) {
        return sql_error_set(binder->error, SQLSTATE_UNDEFINED_COLUMN,
                             "column \"%s\" does not exist", order->value->name);
    }
    TRY(bind_expr_in(binder, order->value, "index expressions", &expr));
    TRY(sql_build_output(binder->build, expr, &expr, binder->error));
    TRY(check_constancy(binder, expr, "index expression"));
    *out = (struct sql_index_column){.type = {expr->type, expr->typmod},
                                     .operator_class = from->operator_class,
                                     .descending = order->descending,
                                     .nulls_first = order->nulls == AST_NULLS_DEFAULT
                                                        ? order->descending
                                                        : order->nulls == AST_NULLS_FIRST};
    struct ast_collate collate = {from->collate.collation, 0}; /* as PostgreSQL: no position */
    TRY(bind_collation(binder, collate, expr->type, sql_expr_collation(expr), &out->collation));
    if (expr->kind == SQL_EXPR_COLUMN) {
        out->column = expr->column.index;
    } else {
        TRY(bind_kept_text(binder, table, from->text, &out->expression));
    }
    return STATUS_OK;
}

static enum status bind_included(struct binder *binder, const struct sql_table *table,
                                 const struct ast_names *names, struct sql_index *index) {
    uint32_t *included = ARENA_ARRAY(binder->arena, uint32_t, names->count);
    index->included = included;
    for (size_t i = 0; i < names->count; i++) {
        int column = sql_table_find_column(table, names->items[i]);
        if (column < 0) {
            return sql_error_set(binder->error, SQLSTATE_UNDEFINED_COLUMN,
                                 "column \"%s\" does not exist", names->items[i]);
        }
        included[index->included_count++] = (uint32_t)column;
    }
    return STATUS_OK;
}

static enum status bind_predicate(struct binder *binder, const struct sql_table *table,
                                  const struct ast_create_index *create, struct sql_index *index) {
    struct sql_expr *expr = NULL;
    if (create->where == NULL) return STATUS_OK;
    TRY(bind_expr_in(binder, create->where, "index predicates", &expr));
    TRY(sql_build_boolean(binder->build, expr, "WHERE", &expr, binder->error));
    TRY(check_constancy(binder, expr, "index predicate"));
    return bind_kept_text(binder, table, create->where_text, &index->predicate);
}

/* The new index may name types that the table has not used so far. */
static struct sql_table with_named_enums(struct binder *binder, const struct sql_table *table) {
    struct sql_table typed = *table;
    for (uint32_t i = 0; i < table->object.copies.enum_count; i++)
        BIND_APPEND(binder, binder->enums, binder->enum_count, table->object.copies.enums[i]);
    typed.object.copies.enums = binder->enums;
    typed.object.copies.enum_count = binder->enum_count;
    for (uint32_t i = 0; i < table->object.copies.routine_count; i++)
        BIND_APPEND(binder, binder->routines, binder->routine_count,
                    table->object.copies.routines[i]);
    typed.object.copies.routines = binder->routines;
    typed.object.copies.routine_count = binder->routine_count;
    return typed;
}

static enum status name_index(struct binder *binder, const struct sql_table *table,
                              const struct ast_create_index *create, struct sql_index *index) {
    size_t count = create->column_count + create->included.count;
    const char **names = ARENA_ARRAY(binder->arena, const char *, count);
    index->name = create->name;
    if (create->name != NULL) return STATUS_OK;
    for (size_t i = 0; i < count; i++) {
        names[i] = i < create->column_count ? bind_output_name(create->columns[i].order.value)
                                            : create->included.items[i - create->column_count];
        if (strcmp(names[i], "?column?") == 0) names[i] = "expr";
    }
    return bind_free_name(binder, table, joined_names(binder, names, count), "idx", &index->name);
}

static enum status bind_index(struct binder *binder, const struct ast_create_index *create,
                              const struct sql_table *table, struct sql_index *index) {
    struct sql_index_column *columns =
        ARENA_ARRAY(binder->arena, struct sql_index_column, create->column_count);
    TRY(scope_of_relation(binder, bound_table_relation(binder, table, NULL), NULL,
                          &binder->block->scope));
    TRY(bind_method(binder, create, index));
    index->nulls_not_distinct = create->nulls_not_distinct;
    TRY(sql_index_set_options(binder->arena, &create->parameters, index, binder->error));
    if (create->column_count + create->included.count > INDEX_COLUMNS_MAX) {
        return sql_error_set(binder->error, SQLSTATE_TOO_MANY_COLUMNS,
                             "cannot use more than %d columns in an index", INDEX_COLUMNS_MAX);
    }
    for (size_t i = 0; i < create->column_count; i++) {
        TRY(bind_index_column(binder, table, &create->columns[i], &columns[i]));
        if (is_gist(create) && columns[i].type.type != SQL_TSVECTOR)
            return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "access method \"gist\" is not supported, except on a tsvector");
        TRY(finish_column(binder, table, index->method, &columns[i]));
    }
    index->columns = columns;
    index->column_count = (uint32_t)create->column_count;
    index->unique = create->unique;
    index->answers = binder->build->answers;
    TRY(bind_included(binder, table, &create->included, index));
    TRY(bind_predicate(binder, table, create, index));
    struct sql_table typed = with_named_enums(binder, table);
    TRY(bind_texts(binder->arena, &typed, index, binder->error));
    return name_index(binder, table, create, index);
}

static enum status check_kind(struct binder *binder, const struct sql_table *table) {
    if (sql_has_rows(&table->object)) return STATUS_OK;
    (void)sql_error_set(binder->error, SQLSTATE_WRONG_OBJECT_TYPE,
                        "cannot create index on relation \"%s\"", table->object.name);
    sql_error_detail(binder->error, "This operation is not supported for %ss.",
                     sql_kind(table->object.kind)->name);
    return STATUS_INVALID;
}

enum status bind_create_index(struct binder *binder, const struct ast_create_index *create,
                              struct bound_create_index **out) {
    struct block block = {.select = ARENA_NEW(binder->arena, struct bound_select),
                          .no_queries = true};
    struct ast_relation relation = create->relation;
    relation.position = 0; /* as PostgreSQL: the error points to nothing */
    *out = ARENA_NEW(binder->arena, struct bound_create_index);
    (*out)->if_not_exists = create->if_not_exists;
    (*out)->concurrently = create->concurrently;
    TRY(bind_table(binder, &relation, &(*out)->table));
    TRY(check_kind(binder, (*out)->table));
    binder->block = &block;
    enum status status = bind_index(binder, create, (*out)->table, &(*out)->index);
    binder->block = NULL;
    return status;
}

/* ---- ALTER COLUMN TYPE ----------------------------------------------------------------------- */

static enum status bind_text_again(struct binder *binder, const struct sql_table *table,
                                   const char *text, const char *what, struct sql_expr **out) {
    struct ast_expr *parsed = NULL;
    TRY(sql_parse_rule(binder->arena, &text, &parsed, binder->error));
    TRY(bind_over_row(binder, table, parsed, what, out));
    return check_constancy(binder, *out, what);
}

static enum status retype_column(struct binder *binder, const struct sql_table *table,
                                 struct sql_index_column *column) {
    struct sql_expr *expr = NULL;
    if (column->expression != NULL) {
        TRY(bind_text_again(binder, table, column->expression, "index expression", &expr));
        TRY(sql_build_output(binder->build, expr, &expr, binder->error));
        column->type = (struct sql_typed){expr->type, expr->typmod};
    }
    if (expr != NULL && expr->kind == SQL_EXPR_COLUMN) { /* a cast to what is now its type */
        column->expression = NULL;
        column->column = expr->column.index;
    }
    if (column->expression == NULL) column->type = table->columns[column->column].type;
    enum sql_collation inherited =
        expr ? sql_expr_collation(expr) : table->columns[column->column].collation;
    return bind_collation(binder, (struct ast_collate){column->collation, 0}, column->type.type,
                          inherited, &column->collation);
}

enum status sql_bind_retyped_index(struct sql_build *build, const struct sql_table *table,
                                   struct sql_index *index, struct sql_error *error) {
    struct binder binder = {
        .build = build, .arena = build->arena, .error = error, .nodes_left = BIND_NODES_MAX};
    struct sql_expr *predicate = NULL;
    struct sql_index_column *columns =
        arena_dup(build->arena, index->columns, sizeof(*columns) * index->column_count);
    index->columns = columns;
    if (index->predicate != NULL) {
        TRY(bind_text_again(&binder, table, index->predicate, "index predicate", &predicate));
        TRY(sql_build_boolean(build, predicate, "WHERE", &predicate, error));
    }
    for (uint32_t i = 0; i < index->column_count; i++) {
        TRY(retype_column(&binder, table, &columns[i]));
        TRY(finish_column(&binder, table, index->method, &columns[i]));
    }
    return STATUS_OK;
}
