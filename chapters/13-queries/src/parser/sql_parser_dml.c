/* sql_parser_dml.c - INSERT, UPDATE, DELETE. */
#include "sql_parser_internal.h"

static void returning(struct parser *parser, struct ast_target **targets, size_t *count) {
    if (parser_accept(parser, KW_RETURNING)) parser_targets(parser, targets, count);
}

/* A column to be assigned. Fields and elements of it are PostgreSQL's, not ours. */
static const char *assigned_column(struct parser *parser) {
    const char *name = parser_name(parser);
    if (parser_at_self(parser, '.') || parser_at_self(parser, '[')) {
        parser_refuse(parser, parser_position(parser), "assigning to a part of a column is");
    }
    return name;
}

static void assigned_columns(struct parser *parser, struct ast_names *names) {
    parser_expect_self(parser, '(');
    do {
        names->items = parser_grow(parser, names->items, names->count, sizeof(*names->items));
        names->positions =
            parser_grow(parser, names->positions, names->count, sizeof(*names->positions));
        names->positions[names->count] = parser_position(parser);
        names->items[names->count++] = assigned_column(parser);
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
}

static void add_assignment(struct parser *parser, struct ast_assignments *list, const char *column,
                           int position, struct ast_expr *value) {
    list->items = parser_grow(parser, list->items, list->count, sizeof(*list->items));
    list->items[list->count++] =
        (struct ast_assignment){.column = column, .position = position, .value = value};
}

/* (a, b) = (x, y), or (a, b) = (SELECT x, y), one by one. */
static void assign_row(struct parser *parser, struct ast_assignments *list) {
    struct ast_names names = {0};
    assigned_columns(parser, &names);
    if (!parser_accept_operator(parser, "=")) parser_syntax_error(parser);
    int position = parser_position(parser);
    struct ast_expr *row = parser_expr(parser);
    if (parser_failed(parser)) return;
    bool is_query = row->kind == AST_SUBQUERY;
    if (row->kind != AST_ROW && !is_query) {
        parser_error(parser, row->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "source for a multiple-column UPDATE item must be a sub-SELECT or ROW() "
                     "expression");
    } else if (!is_query && row->args.count != names.count) {
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR,
                     "number of columns does not match number of values");
    }
    for (size_t i = 0; i < names.count && !parser_failed(parser); i++) {
        add_assignment(parser, list, names.items[i], names.positions[i],
                       is_query ? row : row->args.items[i]);
        if (!is_query) continue;
        list->items[list->count - 1].row_column = (int)i;
        list->items[list->count - 1].row_width = (int)names.count;
    }
}

/* Behind SET. */
static void assignments(struct parser *parser, struct ast_assignments *list) {
    do {
        int position = parser_position(parser);
        if (parser_at_self(parser, '(')) {
            assign_row(parser, list);
            continue;
        }
        const char *column = assigned_column(parser);
        if (!parser_accept_operator(parser, "=")) parser_syntax_error(parser);
        add_assignment(parser, list, column, position, parser_expr(parser));
    } while (parser_accept_self(parser, ','));
}

/* A column or an expression of the index that is meant. */
static void conflict_target(struct parser *parser, struct ast_conflict *conflict, int position) {
    do {
        struct ast_expr *element = parser_primary(parser);
        if (!parser_failed(parser)) element->position = position; /* errors point at the list */
        parser_append(parser, &conflict->target, element);
        if (parser_at(parser, KW_ASC) || parser_at(parser, KW_DESC)) {
            parser_error(parser, position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                         "ASC/DESC is not allowed in ON CONFLICT clause");
        }
        parser_refuse_if(parser, KW_COLLATE, "COLLATE in ON CONFLICT is");
        if (parser_at_name(parser)) {
            parser_refuse(parser, parser_position(parser), "an operator class in ON CONFLICT is");
        }
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
    if (parser_accept(parser, KW_WHERE)) conflict->target_where = parser_expr(parser);
}

static struct ast_conflict *on_conflict(struct parser *parser) {
    int position = parser_position(parser);
    if (!parser_accept(parser, KW_ON)) return NULL;
    struct ast_conflict *conflict = ARENA_NEW(parser->arena, struct ast_conflict);
    conflict->position = position;
    parser_expect(parser, KW_CONFLICT);
    int target = parser_position(parser);
    if (parser_accept_self(parser, '(')) {
        conflict_target(parser, conflict, target);
    } else if (parser_accept(parser, KW_ON)) {
        parser_expect(parser, KW_CONSTRAINT);
        conflict->constraint = parser_name(parser);
    }
    parser_expect(parser, KW_DO);
    if (parser_accept(parser, KW_NOTHING)) return conflict;
    parser_expect(parser, KW_UPDATE);
    parser_expect(parser, KW_SET);
    conflict->update = true;
    assignments(parser, &conflict->assignments);
    if (parser_accept(parser, KW_WHERE)) conflict->where = parser_expr(parser);
    return conflict;
}

void parser_insert(struct parser *parser, struct ast_statement *statement) {
    struct ast_insert *insert = ARENA_NEW(parser->arena, struct ast_insert);
    statement->kind = AST_INSERT;
    statement->insert = insert;
    parser_expect(parser, KW_INSERT);
    parser_expect(parser, KW_INTO);
    insert->relation = parser_relation(parser);
    if (parser_accept(parser, KW_AS)) insert->alias = parser_name(parser);
    /* A parenthesis opens the columns or a query. */
    const struct sql_token *behind = parser_peek(parser, 1);
    if (parser_at_self(parser, '(') && !parser_at_select(parser, 1) && behind->self != '(') {
        assigned_columns(parser, &insert->columns);
    }
    if (parser_accept(parser, KW_OVERRIDING)) {
        bool user = parser_accept(parser, KW_USER);
        if (!user) parser_expect(parser, KW_SYSTEM);
        insert->overriding = user ? AST_OVERRIDING_USER : AST_OVERRIDING_SYSTEM;
        parser_expect(parser, KW_VALUE);
    }
    if (parser_at(parser, KW_DEFAULT) && insert->columns.count == 0) {
        parser_advance(parser);
        parser_expect(parser, KW_VALUES);
    } else {
        insert->source = parser_select(parser);
    }
    insert->conflict = on_conflict(parser);
    returning(parser, &insert->returning, &insert->returning_count);
}

/* UPDATE t x SET, DELETE FROM t x: the alias needs no AS. */
static const char *target_alias(struct parser *parser) {
    if (parser_accept(parser, KW_AS)) return parser_name(parser);
    if (parser_at(parser, KW_SET) || !parser_at_name(parser)) return NULL;
    return parser_name(parser);
}

static struct ast_relation target_relation(struct parser *parser) {
    (void)parser_accept(parser, KW_ONLY);
    struct ast_relation relation = parser_relation(parser);
    (void)parser_accept_operator(parser, "*");
    return relation;
}

static struct ast_expr *where(struct parser *parser) {
    if (!parser_accept(parser, KW_WHERE)) return NULL;
    if (parser_at(parser, KW_CURRENT) && parser_at_ahead(parser, 1, KW_OF)) {
        parser_refuse(parser, parser_position(parser), "WHERE CURRENT OF is");
    }
    return parser_expr(parser);
}

void parser_update(struct parser *parser, struct ast_statement *statement) {
    struct ast_update *update = ARENA_NEW(parser->arena, struct ast_update);
    statement->kind = AST_UPDATE;
    statement->update = update;
    parser_expect(parser, KW_UPDATE);
    update->relation = target_relation(parser);
    update->alias = target_alias(parser);
    parser_expect(parser, KW_SET);
    assignments(parser, &update->assignments);
    if (parser_accept(parser, KW_FROM)) parser_from(parser, &update->from, &update->from_count);
    update->where = where(parser);
    returning(parser, &update->returning, &update->returning_count);
}

void parser_delete(struct parser *parser, struct ast_statement *statement) {
    struct ast_delete *delete_ = ARENA_NEW(parser->arena, struct ast_delete);
    statement->kind = AST_DELETE;
    statement->delete_ = delete_;
    parser_expect(parser, KW_DELETE);
    parser_expect(parser, KW_FROM);
    delete_->relation = target_relation(parser);
    delete_->alias = target_alias(parser);
    if (parser_accept(parser, KW_USING)) parser_from(parser, &delete_->from, &delete_->from_count);
    delete_->where = where(parser);
    returning(parser, &delete_->returning, &delete_->returning_count);
}

const struct ast_statement *parser_write(struct parser *parser, const struct ast_with *with) {
    struct ast_statement *statement = ARENA_NEW(parser->arena, struct ast_statement);
    statement->with = with;
    if (parser_at(parser, KW_INSERT))
        parser_insert(parser, statement);
    else if (parser_at(parser, KW_UPDATE))
        parser_update(parser, statement);
    else
        parser_delete(parser, statement);
    return statement;
}
