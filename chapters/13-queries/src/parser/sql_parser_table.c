/* sql_parser_table.c - what a table is made of: columns and constraints, in CREATE TABLE and in
 * ALTER TABLE.
 *
 * A constraint behind a column and one that stands by itself end up in the same list. What is wrong
 * between the clauses of one column (NULL and NOT NULL, two defaults) is found here; what needs the
 * other columns is found by whoever binds the statement. */
#include "mem.h"
#include "sql_parser_internal.h"

/* ---- constraints ----------------------------------------------------------------------------- */

static const struct parser_refusal refused_constraints[] = {
    {KW_EXCLUDE, "EXCLUDE constraints are"},
};

static enum ast_reference_action reference_action(struct parser *parser) {
    if (parser_accept(parser, KW_RESTRICT)) return AST_RESTRICT;
    if (parser_accept(parser, KW_CASCADE)) return AST_CASCADE;
    if (parser_accept(parser, KW_NO)) {
        parser_expect(parser, KW_ACTION);
        return AST_NO_ACTION;
    }
    parser_expect(parser, KW_SET);
    enum ast_reference_action action = AST_SET_NULL;
    if (parser_accept(parser, KW_DEFAULT)) {
        action = AST_SET_DEFAULT;
    } else {
        parser_expect(parser, KW_NULL);
    }
    if (parser_at_self(parser, '(')) {
        parser_refuse(parser, parser_position(parser), "SET NULL or DEFAULT of some columns is");
    }
    return action;
}

/* REFERENCES t (a, b) ON DELETE ... ON UPDATE ... */
static void references(struct parser *parser, struct ast_constraint *constraint) {
    parser_expect(parser, KW_REFERENCES);
    constraint->references = parser_relation(parser);
    if (parser_at_self(parser, '(')) constraint->referenced = parser_name_list(parser);
    if (parser_accept(parser, KW_MATCH) && !parser_accept(parser, KW_SIMPLE)) {
        parser_refuse(parser, parser_position(parser), "MATCH FULL or PARTIAL is");
    }
    while (parser_accept(parser, KW_ON)) {
        if (parser_accept(parser, KW_DELETE)) {
            constraint->on_delete = reference_action(parser);
        } else {
            parser_expect(parser, KW_UPDATE);
            constraint->on_update = reference_action(parser);
        }
    }
}

static void check(struct parser *parser, struct ast_constraint *constraint) {
    parser_expect(parser, KW_CHECK);
    parser_expect_self(parser, '(');
    size_t begin = parser_begin(parser);
    constraint->check = parser_expr(parser);
    constraint->check_text = parser_text_from(parser, begin);
    parser_expect_self(parser, ')');
    parser_refuse_if(parser, KW_NO, "NO INHERIT is");
}

/* DEFERRABLE and the like. Behind a column, NOT VALID is not among them. */
static void attributes(struct parser *parser, struct ast_constraint *constraint, bool of_column) {
    bool immediate = false, not_deferrable = false;
    int position = parser_position(parser);
    for (;;) {
        int at = parser_position(parser);
        bool negated =
            parser_at(parser, KW_NOT) && (parser_at_ahead(parser, 1, KW_DEFERRABLE) ||
                                          (!of_column && parser_at_ahead(parser, 1, KW_VALID)));
        if (negated) parser_advance(parser);
        if (parser_accept(parser, KW_DEFERRABLE)) {
            *(negated ? &not_deferrable : &constraint->deferrable) = true;
        } else if (negated && parser_accept(parser, KW_VALID)) {
            constraint->not_valid = true;
        } else if (!parser_accept(parser, KW_INITIALLY)) {
            break;
        } else if (parser_accept(parser, KW_DEFERRED)) {
            constraint->deferred = true;
        } else {
            parser_expect(parser, KW_IMMEDIATE);
            immediate = true;
        }
        if (not_deferrable && constraint->deferred)
            parser_error(parser, at, SQLSTATE_SYNTAX_ERROR,
                         "constraint declared INITIALLY DEFERRED must be DEFERRABLE");
        if ((not_deferrable && constraint->deferrable) || (immediate && constraint->deferred))
            parser_error(parser, at, SQLSTATE_SYNTAX_ERROR, "conflicting constraint properties");
    }
    constraint->deferrable |= constraint->deferred;
    if (constraint->not_valid && constraint->kind != AST_CHECK &&
        constraint->kind != AST_FOREIGN_KEY)
        parser_error(parser, 0, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "%s constraints cannot be marked NOT VALID",
                     constraint->kind == AST_UNIQUE ? "UNIQUE" : "PRIMARY KEY");
    if (!constraint->deferrable || constraint->kind == AST_FOREIGN_KEY) return;
    if (constraint->kind != AST_CHECK)
        parser_refuse(parser, position, "DEFERRABLE unique and primary key constraints are");
    parser_error(parser, position, SQLSTATE_SYNTAX_ERROR, "misplaced DEFERRABLE clause");
}

void parser_constraint_attributes(struct parser *parser, struct ast_constraint *constraint) {
    attributes(parser, constraint, false);
}

/* What follows the name. `column`: behind which it stands, or NULL. False if there is none here. */
static bool constraint_body(struct parser *parser, struct ast_constraint *constraint,
                            const struct ast_names *column) {
    constraint->position = parser_position(parser);
    parser_refuse_any(parser, refused_constraints, ARRAY_LEN(refused_constraints));
    if (column == NULL) parser_refuse_if(parser, KW_NOT, "NOT NULL as a table constraint is");
    if (column != NULL) constraint->columns = *column;
    if (parser_at(parser, KW_CHECK)) {
        constraint->kind = AST_CHECK;
        check(parser, constraint);
    } else if (parser_at(parser, column != NULL ? KW_REFERENCES : KW_FOREIGN)) {
        constraint->kind = AST_FOREIGN_KEY;
        if (parser_accept(parser, KW_FOREIGN)) {
            parser_expect(parser, KW_KEY);
            constraint->columns = parser_name_list(parser);
        }
        references(parser, constraint);
    } else if (parser_at(parser, KW_PRIMARY) || parser_at(parser, KW_UNIQUE)) {
        constraint->kind = parser_at(parser, KW_UNIQUE) ? AST_UNIQUE : AST_PRIMARY_KEY;
        parser_advance(parser);
        if (constraint->kind == AST_PRIMARY_KEY)
            parser_expect(parser, KW_KEY);
        else
            constraint->nulls_not_distinct = parser_nulls_not_distinct(parser);
        if (column == NULL && !constraint->nulls_not_distinct && parser_accept(parser, KW_USING)) {
            parser_expect(parser, KW_INDEX);
            constraint->index = parser_name(parser);
        } else if (column == NULL) {
            constraint->columns = parser_name_list(parser);
            constraint->included = parser_included(parser);
        }
        if (!constraint->index && parser_accept(parser, KW_WITH))
            constraint->parameters = parser_parameters(parser, false);
        if (!constraint->index && parser_accept(parser, KW_USING)) {
            parser_expect(parser, KW_INDEX);
            if (!parser_at_word(parser, "tablespace")) parser_syntax_error(parser);
            parser_tablespace(parser);
        }
    } else {
        return false;
    }
    attributes(parser, constraint, column != NULL);
    return true;
}

static void add_constraint(struct parser *parser, struct ast_create_table *table,
                           const struct ast_constraint *constraint) {
    table->constraints = parser_grow(parser, table->constraints, table->constraint_count,
                                     sizeof(*table->constraints));
    table->constraints[table->constraint_count++] = *constraint;
}

static void table_constraint(struct parser *parser, struct ast_create_table *table) {
    struct ast_constraint constraint = {0};
    int position = parser_position(parser);
    if (parser_accept(parser, KW_CONSTRAINT)) constraint.name = parser_name(parser);
    if (!constraint_body(parser, &constraint, NULL)) parser_syntax_error(parser);
    constraint.position = position;
    add_constraint(parser, table, &constraint);
}

/* ---- columns --------------------------------------------------------------------------------- */

/* A column has one source of values. Each kind's name; and where there are two of it. */
static void set_generation(struct parser *parser, struct ast_column_def *column, int position,
                           const char *table, enum ast_generation generation) {
    static const struct {
        const char *one, *two;
    } names[] = {{"default", "default values"},
                 {"generation expression", "generation clauses"},
                 {"identity", "identity specifications"},
                 {"identity", "identity specifications"}};
    bool set = column->default_value != NULL || column->generation != AST_DEFAULTED;
    const char *before = names[column->generation].one;
    const char *now = names[generation].one;
    bool generated_last = generation == AST_STORED || column->generation == AST_DEFAULTED;
    if (set && before == now) {
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR,
                     "multiple %s specified for column \"%s\" of table \"%s\"",
                     names[generation].two, column->name, table);
    } else if (set) {
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR,
                     "both %s and %s specified for column \"%s\" of table \"%s\"",
                     generated_last ? before : now, generated_last ? now : before, column->name,
                     table);
    }
    column->generation = generation;
}

static void column_value(struct parser *parser, struct ast_column_def *column, bool restricted) {
    size_t begin = parser_begin(parser);
    column->default_value = restricted ? parser_restricted_expr(parser) : parser_expr(parser);
    column->default_text = parser_text_from(parser, begin);
}

/* The options that only the sequence of an identity column has. pg_dump writes them. */
static void identity_options(struct parser *parser, struct ast_sequence_options *options) {
    for (;;) {
        if (parser_accept(parser, KW_SEQUENCE)) {
            parser_expect(parser, KW_NAME);
            options->name = parser_relation(parser);
        } else if (parser_accept_word(parser, "logged")) {
            options->logging = AST_LOGGED;
        } else if (parser_accept(parser, KW_UNLOGGED)) {
            options->logging = AST_UNLOGGED;
        } else {
            return;
        }
    }
}

/* GENERATED ALWAYS AS (value) STORED, GENERATED ALWAYS or BY DEFAULT AS IDENTITY (options) */
void parser_generated(struct parser *parser, struct ast_column_def *column, int position,
                      const char *table) {
    bool always = !parser_accept(parser, KW_BY);
    parser_expect(parser, always ? KW_ALWAYS : KW_DEFAULT);
    parser_expect(parser, KW_AS);
    if (always && parser_accept_self(parser, '(')) {
        set_generation(parser, column, position, table, AST_STORED);
        column_value(parser, column, false);
        parser_expect_self(parser, ')');
        if (!parser_accept(parser, KW_STORED))
            parser_refuse(parser, position, "virtual generated columns are");
        return;
    }
    parser_expect(parser, KW_IDENTITY);
    set_generation(parser, column, position, table, always ? AST_IDENTITY_ALWAYS : AST_IDENTITY);
    struct ast_sequence_options *options = ARENA_NEW(parser->arena, struct ast_sequence_options);
    column->identity = options;
    if (!parser_accept_self(parser, '(')) return;
    do {
        identity_options(parser, options);
    } while (parser_sequence_option(parser, options));
    parser_expect_self(parser, ')');
}

/* One clause behind a column's type; false if there is none here. */
static bool column_clause(struct parser *parser, struct ast_create_table *table,
                          struct ast_column_def *column) {
    struct ast_constraint constraint = {0};
    if (parser_accept(parser, KW_CONSTRAINT)) constraint.name = parser_name(parser);
    int position = parser_position(parser);
    struct ast_names itself = {.items = &column->name, .positions = &column->position, .count = 1};
    if (parser_accept(parser, KW_NOT)) {
        parser_expect(parser, KW_NULL);
        column->not_null = true;
    } else if (parser_accept(parser, KW_NULL)) {
        column->null = true;
    } else if (parser_accept(parser, KW_DEFAULT)) {
        set_generation(parser, column, position, table->relation.name, AST_DEFAULTED);
        column_value(parser, column, true);
    } else if (parser_accept(parser, KW_GENERATED)) {
        parser_generated(parser, column, position, table->relation.name);
    } else if (constraint.name == NULL && parser_at(parser, KW_COLLATE)) {
        if (column->collate.collation != SQL_COLLATION_NONE)
            parser_error(parser, position, SQLSTATE_SYNTAX_ERROR,
                         "multiple COLLATE clauses not allowed");
        column->collate = parser_collation(parser);
    } else if (constraint_body(parser, &constraint, &itself)) {
        add_constraint(parser, table, &constraint);
    } else {
        if (constraint.name != NULL) parser_syntax_error(parser);
        return false;
    }
    if (column->null && column->not_null) {
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR,
                     "conflicting NULL/NOT NULL declarations for column \"%s\" of table \"%s\"",
                     column->name, table->relation.name);
    }
    return !parser_failed(parser);
}

/* Constraints name their column: it has a place of its own, whatever becomes of the list. */
static void column_def(struct parser *parser, struct ast_create_table *table) {
    struct ast_column_def *column = ARENA_NEW(parser->arena, struct ast_column_def);
    column->position = parser_position(parser);
    column->name = parser_name(parser);
    column->type = parser_type(parser);
    while (column_clause(parser, table, column)) {
    }
    table->columns = parser_grow(parser, table->columns, table->column_count, sizeof(*column));
    table->columns[table->column_count++] = *column;
}

/* A domain takes a column's clauses. The binder refuses those that need a table. */
void parser_create_domain(struct parser *parser, struct ast_statement *statement) {
    struct ast_create_table *create = ARENA_NEW(parser->arena, struct ast_create_table);
    struct ast_column_def *value = ARENA_NEW(parser->arena, struct ast_column_def);
    statement->kind = AST_CREATE_DOMAIN;
    statement->create_table = create;
    create->relation = parser_relation(parser);
    create->columns = value;
    create->column_count = 1;
    (void)parser_accept(parser, KW_AS);
    value->name = "value";
    value->type = parser_type(parser);
    while (!parser_at(parser, KW_GENERATED) && column_clause(parser, create, value)) {
    }
}

/* ---- the list -------------------------------------------------------------------------------- */

bool parser_at_table_constraint(struct parser *parser) {
    return parser_at(parser, KW_CONSTRAINT) || parser_at(parser, KW_PRIMARY) ||
           parser_at(parser, KW_UNIQUE) || parser_at(parser, KW_CHECK) ||
           parser_at(parser, KW_FOREIGN) ||
           (parser_at(parser, KW_NOT) && parser_peek(parser, 1)->keyword == KW_NULL) ||
           (parser_at(parser, KW_EXCLUDE) && !parser_at_name_ahead(parser, 1));
}

bool parser_names_without_types(struct parser *parser, struct ast_names *out) {
    if (!parser_at_self(parser, '(') || !parser_at_name_ahead(parser, 1)) return false;
    const struct sql_token *after = parser_peek(parser, 2);
    if (after->self != ',' && after->self != ')') return false;
    *out = parser_name_list(parser);
    if (!parser_at(parser, KW_AS) && !parser_at(parser, KW_WITH) &&
        !parser_at(parser, KW_WITHOUT) && !parser_at(parser, KW_ON) &&
        !parser_at_word(parser, "tablespace"))
        parser_syntax_error(parser);
    return true;
}

void parser_table_element(struct parser *parser, struct ast_create_table *table) {
    if (parser_at_table_constraint(parser)) {
        table_constraint(parser, table);
    } else {
        column_def(parser, table);
    }
}

static unsigned like_option(struct parser *parser) {
    static const struct {
        const char *word;
        unsigned options;
    } words[] = {{"all", ~0U},
                 {"comments", AST_LIKE_COMMENTS},
                 {"compression", AST_LIKE_COMPRESSION},
                 {"constraints", AST_LIKE_CONSTRAINTS},
                 {"defaults", AST_LIKE_DEFAULTS},
                 {"generated", AST_LIKE_GENERATED},
                 {"identity", AST_LIKE_IDENTITY},
                 {"indexes", AST_LIKE_INDEXES},
                 {"statistics", 0}, /* there are no extended statistics */
                 {"storage", AST_LIKE_STORAGE}};
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        if (parser_accept_word(parser, words[i].word)) return words[i].options;
    }
    parser_syntax_error(parser);
    return 0;
}

/* After the word LIKE. */
static void like_clause(struct parser *parser, struct ast_create_table *table) {
    struct ast_like like = {.relation = parser_relation(parser),
                            .columns_before = table->column_count};
    for (;;) {
        if (parser_accept(parser, KW_INCLUDING))
            like.including |= like_option(parser);
        else if (parser_accept(parser, KW_EXCLUDING))
            like.including &= ~like_option(parser);
        else
            break;
    }
    table->likes = parser_grow(parser, table->likes, table->like_count, sizeof(like));
    table->likes[table->like_count++] = like;
}

void parser_table_elements(struct parser *parser, struct ast_create_table *table) {
    parser_expect_self(parser, '(');
    if (parser_accept_self(parser, ')')) return;
    do {
        if (parser_accept(parser, KW_LIKE))
            like_clause(parser, table);
        else
            parser_table_element(parser, table);
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
}
