/* sql_binder_with.c - WITH: queries that have names.
 *
 * Names are looked for from the last one back, before those of tables. A query with UNION that
 * refers to itself in its last part is a recursive one: its columns are known as soon as the parts
 * before are bound, and there it means the rows that were found last. */
#include "sql_binder_internal.h"

enum { STEPS_A_NAME = 20 }; /* to compare it with another */

static enum status check_name(struct binder *binder, const struct ast_with *with, size_t at) {
    for (size_t i = 0; i < at; i++) {
        if (strcmp(with->items[i].name, with->items[at].name) != 0) continue;
        return sql_error_set_at(binder->error, with->items[at].position, SQLSTATE_DUPLICATE_ALIAS,
                                "WITH query name \"%s\" specified more than once",
                                with->items[at].name);
    }
    return STATUS_OK;
}

enum status bind_with_columns(struct binder *binder, struct bound_with *with,
                              const struct bound_column *columns, uint32_t count) {
    const struct ast_names *names = with->names;
    if (names->count > count) {
        return sql_error_set_at(binder->error, with->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                                "WITH query \"%s\" has %u columns available but %zu columns "
                                "specified",
                                with->name, count, names->count);
    }
    struct bound_column *own =
        arena_dup(binder->arena, columns, sizeof(*columns) * ((size_t)count + 1));
    for (size_t i = 0; i < names->count; i++)
        own[i].name = names->items[i];
    for (uint32_t i = 0; i < count; i++) /* the recursive part cannot wait for a better type */
        if (own[i].type.type == SQL_UNKNOWN) own[i].type = SQL_TYPED(SQL_TEXT);
    with->columns = own;
    with->column_count = count;
    return STATUS_OK;
}

/* The type that a column had when the recursive part was bound must be that of all. */
static enum status check_recursive(struct binder *binder, const struct bound_with *with,
                                   const struct ast_select *query,
                                   const struct bound_column *columns) {
    if (query->order_count > 0 || query->limit != NULL || query->offset != NULL) {
        return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "%s in a recursive query is not implemented",
                             query->order_count > 0 ? "ORDER BY"
                             : query->limit != NULL ? "LIMIT"
                                                    : "OFFSET");
    }
    for (uint32_t i = 0; i < with->column_count; i++) {
        struct sql_typed first = with->columns[i].type, all = columns[i].type;
        if (first.type == all.type && first.typmod == all.typmod) continue;
        const struct sql_expr *value = with->query->relations[0].set->queries[0]->outputs[i].expr;
        (void)sql_error_set_at(
            binder->error, value != NULL ? bound_start(value) : 0, SQLSTATE_DATATYPE_MISMATCH,
            "recursive query \"%s\" column %u has type %s in non-recursive term "
            "but type %s overall",
            with->name, i + 1, sql_type_format(binder->arena, first.type, first.typmod),
            sql_type_format(binder->arena, all.type, all.typmod));
        sql_error_hint(binder->error,
                       "Cast the output of the non-recursive term to the correct type.");
        return STATUS_INVALID;
    }
    return STATUS_OK;
}

/* It knows the queries named before it, and nothing of the rows around it. */
static enum status bind_write(struct binder *binder, const struct ast_with_item *item,
                              struct bound_with *with) {
    struct block *block = binder->block;
    struct bound_with *withs = binder->withs;
    if (binder->writing || binder->views > 0 || (block != NULL && block->around != NULL)) {
        return sql_error_set_at(binder->error, item->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "WITH clause containing a data-modifying statement must be at the "
                                "top level");
    }
    with->write = ARENA_NEW(binder->arena, struct bound_statement);
    binder->writing = true;
    binder->block = NULL;
    with->next = withs;
    if (item->recursive) binder->withs = with; /* to be refused if it refers to itself */
    TRY(bind_with(binder, item->write->with));
    TRY(bind_kind(binder, item->write, with->write));
    binder->block = block;
    binder->writing = false;
    with->complete = true;
    binder->withs = with;
    BIND_APPEND(binder, binder->writes, binder->write_count, with);
    uint32_t count;
    const struct bound_column *columns =
        bound_statement_columns(binder->arena, with->write, &count);
    return bind_with_columns(binder, with, columns, count);
}

static enum status bind_item(struct binder *binder, const struct ast_with_item *item,
                             struct bound_with *with) {
    if (item->write != NULL) return bind_write(binder, item, with);
    bool recursive = item->recursive;
    if (recursive) {
        with->next = binder->withs;
        binder->withs = with;
        if (item->query->set == AST_UNION) binder->recursive = with;
    }
    TRY(bind_select(binder, item->query, SELECT_IN_FROM, &with->query));
    binder->recursive = NULL;
    struct bound_relation all = bound_subquery_relation(binder, with->query, with->name);
    with->recursive = with->references > 0;
    if (with->recursive) TRY(check_recursive(binder, with, item->query, all.columns));
    with->references = 0;
    with->complete = true;
    if (!recursive) {
        with->next = binder->withs;
        binder->withs = with;
    }
    return bind_with_columns(binder, with, all.columns, all.column_count);
}

enum status bind_with(struct binder *binder, const struct ast_with *with) {
    for (size_t i = 1; with != NULL && with->items[0].recursive && i < with->count; i++) {
        struct bound_with ahead = {
            .name = with->items[i].name, .next = binder->withs, .ahead = true};
        binder->withs = arena_dup(binder->arena, &ahead, sizeof(ahead));
    }
    for (size_t i = 0; with != NULL && i < with->count; i++) {
        const struct ast_with_item *item = &with->items[i];
        struct bound_with *bound = ARENA_NEW(binder->arena, struct bound_with);
        *bound = (struct bound_with){.name = item->name,
                                     .names = &item->columns,
                                     .position = item->position,
                                     .home = binder->block,
                                     .materialized = item->materialized};
        TRY(bind_check_count(binder, with->count, "queries in WITH"));
        TRY(check_name(binder, with, i));
        pace_give_way(arena_pace(binder->arena), i * STEPS_A_NAME);
        TRY(bind_item(binder, item, bound));
    }
    return STATUS_OK;
}

/* Between the reference and the WITH clause stands an expression. */
static bool is_within_expression(const struct binder *binder, const struct bound_with *with) {
    for (const struct block *block = binder->block; block != with->home; block = block->around) {
        if (!block->in_from) return true;
    }
    return false;
}

/* Whoever reads what a recursion found last, or a query that uses an outer row, has other rows each
 * time, too. The recursive query as a whole has not. */
static void mark_readers(struct binder *binder, const struct bound_with *with) {
    if (with->complete && (with->write || !with->query->correlated)) return;
    for (struct block *block = binder->block; block != with->home; block = block->around)
        block->select->correlated |= with->complete || block->around != with->home;
}

enum status bind_with_reference(struct binder *binder, const struct ast_from *from,
                                struct bound_relation *out, bool *found) {
    struct bound_with *with = binder->withs;
    *found = false;
    if (from->relation.schema != NULL) return STATUS_OK;
    for (; with != NULL && strcmp(with->name, from->relation.name) != 0; with = with->next)
        pace_give_way(arena_pace(binder->arena), STEPS_A_NAME);
    if (with == NULL) return STATUS_OK;
    *found = true;
    if (with->ahead) {
        return sql_error_set_at(binder->error, from->relation.position,
                                SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "a reference to a later query of WITH RECURSIVE is not supported");
    }
    if (with->write != NULL && !with->complete) {
        return sql_error_set_at(binder->error, with->position, "42P19",
                                "recursive query \"%s\" must not contain data-modifying statements",
                                with->name);
    }
    with->references++;
    if (with->query && with->query->calls_nextval) binder->effects.nextval_calls++;
    bool within = is_within_expression(binder, with);
    const char *where = with->columns == NULL     ? "within its non-recursive term"
                        : within                  ? "within a subquery"
                        : binder->block->nullable ? "within an outer join"
                        : with->references > 1    ? "more than once"
                                                  : NULL;
    if (!with->complete && where != NULL) {
        return sql_error_set_at(binder->error, from->relation.position, "42P19",
                                "recursive reference to query \"%s\" must not appear %s",
                                with->name, where);
    }
    if (with->write != NULL && with->column_count == 0) {
        return sql_error_set_at(binder->error, from->relation.position,
                                SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "WITH query \"%s\" does not have a RETURNING clause", with->name);
    }
    if (with->complete && with->write == NULL && with->query->correlated && within) {
        return sql_error_set_at(binder->error, from->relation.position,
                                SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "a WITH query that uses an outer query's columns is not supported "
                                "in a subquery");
    }
    mark_readers(binder, with);
    *out = (struct bound_relation){.kind = BOUND_WITH,
                                   .name = from->alias != NULL ? from->alias : with->name,
                                   .with = with,
                                   .last_rows = !with->complete,
                                   .columns = with->columns,
                                   .column_count = with->column_count};
    return STATUS_OK;
}
