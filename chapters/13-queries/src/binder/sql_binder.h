/* sql_binder.h - from a syntax tree to a bound statement: names found, types settled, rules
 * checked.
 *
 * Every SELECT becomes a block: its relations, numbered, and what joins them. Inner joins need no
 * order: their conditions and WHERE are one list of conjuncts over what is joined. Only an outer
 * join has sides of its own. Pure, but for catalog.find_table, which may suspend the coroutine.
 * Errors have PostgreSQL's codes, wording and positions.
 *
 *  1. A bound expression's column is (relation, index): a FROM item of its own block and a column
 *     of that. Values of enclosing blocks are OUTER: see sql_binder_subquery.c.
 *  2. Expressions are fully typed; casts are nodes. No output has type UNKNOWN.
 *  3. In a grouped block, outputs and having use columns only below aggregates or as (parts of) a
 *     group expression.
 *  4. All parameters have types in the end, or binding fails (42P18). */
#ifndef CAIRN_SQL_BINDER_H
#define CAIRN_SQL_BINDER_H

#include "sql_ast.h"
#include "sql_build.h"
#include "sql_catalog.h"
#include "sql_plan.h"
#include "sql_sequence.h"

/* ---- queries -------------------------------------------------------------------------------- */

enum bound_relation_kind {
    BOUND_TABLE,
    BOUND_SUBQUERY,
    BOUND_SET,
    BOUND_FUNCTION,
    BOUND_WITH,
    BOUND_RECEIVED /* rows that the client sends: COPY FROM */
};

struct bound_column {
    const char *name;
    struct sql_typed type;
    uint64_t table_id;            /* 0: an expression */
    uint32_t column_id;           /* 0: an expression */
    enum sql_collation collation; /* NONE: that of the type */
    uint32_t domain;              /* its OID; 0: none */
    bool is_record;               /* the text of a row, in the statement's final select list */
};

/* Queries whose rows are taken together. */
struct bound_set {
    enum ast_set kind;
    bool all;
    struct bound_select **queries;
    struct sql_expr ***values; /* by query and column: over the query's columns, of one type */
    uint32_t count;
};

/* A query that WITH names, or a statement that writes. */
struct bound_with {
    const char *name;
    struct bound_select *query;    /* or */
    struct bound_statement *write; /* its columns are those of RETURNING */
    const struct bound_column *columns;
    uint32_t column_count;
    uint32_t references;
    bool materialized, recursive;
    struct sql_shared shared; /* the planner's, unless there is but one reference */

    /* While binding: */
    struct bound_with *next; /* an older one */
    const struct ast_names *names;
    int position;
    const struct block *home;
    bool ahead;    /* it stands for a query further on in WITH RECURSIVE, which is not bound yet */
    bool complete; /* false: only its own recursive part can refer to it */
};

/* May LATERAL use an item of FROM that stands before it? Not the table that is written, nor the
 * left side of a RIGHT or FULL join. */
enum bound_reach { BOUND_REACHABLE, BOUND_WRITTEN, BOUND_ACROSS_JOIN };

/* An item of FROM. */
struct bound_relation {
    enum bound_relation_kind kind;
    const char *name; /* the alias, or the table's name */
    const struct sql_table *table;
    const struct bound_select *subquery;
    const struct bound_set *set;
    struct bound_with *with;
    bool last_rows;          /* of a recursive query: those found last */
    struct sql_expr **calls; /* of functions: their rows side by side, then perhaps a number */
    uint32_t call_count;
    bool ordinality;
    bool scalar; /* a function of one column: its name stands for the value, not for a row */
    bool marked; /* its last column is hidden and true: NULL only where an outer join met no row */
    enum bound_reach reach;             /* while the items of FROM behind it are bound */
    const struct bound_column *columns; /* of a table: all, in the descriptor's order */
    uint32_t column_count;
};

/* An output column; those from `visible_count` on serve ORDER BY only. */
struct bound_output {
    struct sql_expr *expr;
    struct bound_column column;
};

/* Inputs that may be joined in any order, and what must be true of a row made of them all. */
struct bound_from {
    uint32_t *relations; /* indexes into the block's */
    uint32_t relation_count;
    struct bound_join **joins; /* outer joins are inputs like the relations */
    uint32_t join_count;
    struct sql_expr **conjuncts; /* of JOIN ... ON, USING and WHERE */
    uint32_t conjunct_count;
};

/* Each row of `left` with those of `right` for which all of `on` is true; with NULLs if there are
 * none. `full`: the rows of `right` that were never met come too. RIGHT is LEFT, mirrored. */
struct bound_join {
    bool full;
    struct bound_from left, right;
    struct sql_expr **on;
    uint32_t on_count;
};

/* A value of the enclosing block that a query is asked with; in the query it is an OUTER. */
struct bound_outer {
    struct sql_expr *value;
    uint32_t slot; /* of all in the statement */
};

struct bound_lock {
    uint32_t relation; /* a table */
    enum ast_lock_wait wait;
    enum ast_lock_strength strength;
};

struct bound_select {
    struct bound_outer *outer;
    uint32_t outer_count;
    bool is_join;       /* as in ast_select */
    bool calls_nextval; /* itself, or in a query that it reads */
    bool fickle;        /* calls functions that have another result each time */
    bool correlated;    /* as written it has an OUTER, perhaps one of the enclosing block's */
    bool tests_any; /* made of x op ANY (query): its output is the test, its relation the query */
    bool tests_exists; /* the planner's: it has no outputs, and one row is as good as many */
    bool for_cursor;   /* set by the planner's caller: the client may fetch only the first rows */
    struct bound_relation *relations;
    uint32_t relation_count;
    struct bound_from from;
    bool grouped;  /* GROUP BY, HAVING or an aggregate */
    bool windowed; /* outputs have functions OVER (...) */
    struct sql_expr **groups;
    uint32_t group_count;
    const struct sql_grouping_sets *sets; /* of `groups`; NULL: a plain GROUP BY */
    struct sql_expr *having;
    /* The planner's: the block's aggregates consume the ORDER BY of this set of relations. */
    uint64_t sorted_inputs;
    struct sql_expr ***rows; /* VALUES: rows[i][output]; then there are no relations */
    size_t row_count;
    struct bound_output *outputs;
    uint32_t output_count, visible_count;
    bool distinct;
    uint32_t *distinct_on; /* outputs: of the rows that are alike in these, the first */
    uint32_t distinct_on_count;
    struct sql_sort_key *order; /* column: an output */
    uint32_t order_count;
    struct sql_expr *limit, *offset; /* BIGINT runtime constants, or NULL */
    bool ties;                       /* and the rows that are like the last one in `order` */
    struct bound_lock *locks;        /* FOR UPDATE: each relation once */
    uint32_t lock_count;
};

/* grouping() is bound as a call of this aggregate, which the planner replaces. */
extern const struct sql_aggregate bound_grouping;

static inline bool bound_is_grouping(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_AGGREGATE && expr->aggregate.aggregate == &bound_grouping;
}
/* Is groups[key] in every grouping set? */
bool bound_always_groups_by(const struct bound_select *select, uint32_t key);

/* ---- statements ----------------------------------------------------------------------------- */

struct bound_assignments {
    struct sql_plan_assignment *items; /* values over the block's relations */
    uint32_t count;
};

/* What an INSERT does about rows whose keys are taken. */
struct bound_conflict {
    uint32_t *indexes; /* into table->indexes: the keys that may be */
    uint32_t index_count;
    bool update;                          /* else the new row is left out */
    struct bound_assignments assignments; /* over the old row and, as relation 1, the new one */
    struct sql_expr *where;               /* or NULL */
};

/* The source yields the visible columns of the table, in order, converted to their types. */
struct bound_insert {
    const struct sql_table *table;
    struct bound_select *source;
    struct bound_conflict *conflict; /* NULL: an error */
    struct bound_select *returning;  /* a block over the table alone; its outputs are RETURNING's */
};

/* `rows` is a block over the table (relation 0) and what it is joined with; its outputs are those
 * of RETURNING. */
struct bound_update {
    const struct sql_table *table;
    struct bound_select *rows;
    struct bound_assignments assignments;
};

struct bound_delete {
    const struct sql_table *table;
    struct bound_select *rows;
};

/* A sequence to be made for a column, whose default it will be. */
struct bound_sequence {
    enum ast_logging logging;
    const char *name;
    uint32_t column;
    struct sql_sequence sequence;
};

/* `table` is complete but for its id and version, the hidden key column included. */
struct bound_create_table {
    bool if_not_exists;
    struct sql_table *table;
    struct bound_sequence *sequences;
    uint32_t sequence_count;
    int position; /* of the name */
};

/* `index` is complete but for its id and state. That its name is free is known only if it was
 * chosen here. */
struct bound_create_index {
    bool if_not_exists, concurrently;
    const struct sql_table *table;
    struct sql_index index;
};

/* What a statement's calls with side effects require of its execution (sql_binder_effects.c). */
enum sql_effects {
    SQL_EFFECTS_NONE,
    SQL_EFFECTS_BATCHED, /* batches are safe, provided that the client fetches every row */
    SQL_EFFECTS_ROW_BY_ROW,
    SQL_EFFECTS_INTERLEAVED /* row by row, and other statements may run between two rows */
};

/* Must LIMIT and OFFSET be evaluated only once? Then no other operator may be given them. */
bool bound_limit_has_effects(const struct bound_select *select);

/* The privileges that a statement needs on one object. */
struct bound_access {
    const struct sql_object *object; /* a relation or a stored function */
    const struct sql_table *view;    /* whose query names the table; NULL: the statement does */
    uint32_t privileges;             /* enum sql_privilege */
    bool named; /* by a client's text, and not only by a stored one: its schema needs USAGE */
};

struct bound_statement {
    struct bound_access *accesses;
    uint32_t access_count;
    enum sql_effects effects;
    bool calls_volatile_routine;      /* or a trigger, which may write and see its writes */
    bool calls_set_config;            /* so each row may be printed with other settings */
    struct sql_subquery **subqueries; /* all, by number */
    uint32_t subquery_count;
    struct bound_with **writes; /* in WITH, in their order */
    uint32_t write_count;
    enum ast_statement_kind kind; /* SELECT, INSERT, UPDATE, DELETE, CREATE_INDEX, CREATE_TABLE */
    struct sql_build *build;      /* the parameters' types */
    uint32_t switches_off;        /* for the planner (sql_switches.h); its caller may set them */
    union {
        struct bound_select *select;
        struct bound_insert *insert;
        struct bound_update *update;
        struct bound_delete *delete_;
        struct bound_create_table *create_table;
        struct bound_create_index *create_index;
    };
};

/* ---- functions ------------------------------------------------------------------------------ */

/* Is it one of the kinds below, which have names for the binder to look up? */
static inline bool sql_needs_binding(enum ast_statement_kind kind) {
    return kind == AST_SELECT || kind == AST_INSERT || kind == AST_UPDATE || kind == AST_DELETE ||
           kind == AST_CREATE_INDEX || kind == AST_CREATE_TABLE;
}

/* Binds SELECT, INSERT, UPDATE, DELETE, CREATE INDEX and CREATE TABLE (42P07 is left to whoever
 * creates it); other kinds need no binding. `build` holds the types declared for parameters
 * (UNKNOWN: to be inferred) and receives the inferred ones; it and the result live in
 * build->arena. */
enum status sql_bind(struct sql_build *build, const struct sql_catalog *catalog,
                     const struct ast_statement *statement, struct bound_statement **out,
                     struct sql_error *error) MUST_CHECK;

/* Turns a bound SELECT into an INSERT of its rows into `table`, which has exactly its columns. */
enum status sql_bind_into(struct bound_statement *statement, const struct sql_table *table,
                          struct sql_error *error) MUST_CHECK;

/* For whoever keeps descriptors as texts: `table->indexes` holds all but the primary key, which is
 * put before them, and their expressions are bound. */
enum status sql_bind_indexes(struct arena *arena, struct sql_table *table,
                             struct sql_error *error) MUST_CHECK;
/* The same for CHECK constraints and generated columns. */
enum status sql_bind_rules(struct arena *arena, struct sql_table *table,
                           struct sql_error *error) MUST_CHECK;
/* Might REINDEX change the index's entries, under these answers (sql_corrections.h)? */
bool sql_index_is_outdated(struct arena *arena, const struct sql_table *table,
                           const struct sql_index *index, enum sql_answers answers);
/* An expression, in SQL, over the columns of one table: column.index is the table's. `clause`, for
 * errors: "index expressions". */
enum status sql_bind_table_expr(struct arena *arena, const struct sql_table *table,
                                const char *text, enum sql_answers answers, const char *clause,
                                struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* The same without folding constants. `build` gets the table's types and functions. */
enum status sql_bind_table_text(struct sql_build *build, const struct sql_table *table,
                                const char *text, const char *clause, struct sql_expr **out,
                                struct sql_error *error) MUST_CHECK;
/* The same for a default, check or index expression of a relation or a domain. */
enum status sql_bind_rule_text(struct sql_build *build, const struct sql_object *object,
                               const char *text, struct sql_expr **out,
                               struct sql_error *error) MUST_CHECK;
/* A column's default, converted to its type. */
enum status sql_bind_default(struct sql_build *build, const struct sql_table_column *column,
                             struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* Gives an untyped literal that is a column's default the column's type, but does not pad or round
 * it: each use does that. Leaves other expressions alone. */
enum status sql_type_default(struct sql_build *build, const struct sql_table_column *column,
                             struct sql_expr **value, struct sql_error *error) MUST_CHECK;
/* The effects of computing these expressions for the same rows. NULL entries are skipped. */
enum sql_effects sql_bind_effects(struct sql_build *build, struct sql_expr *const *exprs,
                                  uint32_t count);
/* The value of a write-only column in an existing row: the one it has, or else its default. */
enum status sql_bind_fill(struct sql_build *build, const struct sql_table *table, uint32_t place,
                          struct sql_expr **out, struct sql_error *error) MUST_CHECK;

/* A runtime constant of any type, cast to text. `clause` names its place in error messages. */
enum status sql_bind_text(struct sql_build *build, const char *clause, const struct ast_expr *expr,
                          struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* Of EXECUTE: runtime constants of the parameters' types. */
enum status sql_bind_arguments(struct sql_build *build, const struct ast_exprs *args,
                               const enum sql_type *types, struct sql_expr **out,
                               struct sql_error *error) MUST_CHECK;
/* "FOR UPDATE" */
const char *sql_lock_clause(const struct ast_lock *lock);
/* 42701 for the names of the columns that every table of PostgreSQL's has. */
enum status sql_check_column_name(const char *name, struct sql_error *error) MUST_CHECK;
/* 42804 if a foreign key's column cannot be compared with the one that it refers to. */
enum status sql_check_reference(struct arena *arena, const char *name,
                                const struct sql_table_column *child,
                                const struct sql_table_column *parent,
                                struct sql_error *error) MUST_CHECK;
/* The type to cast a child's value to, so that it is compared in its parent's; mostly NULL. By
 * themselves = would choose the finer type, and IN either, by the length of its list. */
const char *sql_reference_cast(enum sql_type child, enum sql_type parent);
/* What an action of ALTER TABLE makes of a table (not RENAME of anything but a column): another
 * description, in build->arena; indexes that it adds are the last ones. Its rows, and what belongs
 * to it elsewhere, are the caller's matter. */
enum status sql_bind_alter(struct sql_build *build, const struct sql_catalog *catalog,
                           const struct sql_table *table, const struct ast_alter_action *action,
                           struct bound_create_table **out, struct sql_error *error) MUST_CHECK;
/* Checks that ALTER COLUMN TYPE can convert the rows of `table`, as the statement found it. */
enum status sql_bind_conversion(struct sql_build *build, const struct sql_table *table,
                                const struct ast_alter_action *action,
                                struct sql_error *error) MUST_CHECK;
/* Binds a copy of an index again after columns of its table have changed their types, with the
 * checks of CREATE INDEX. */
enum status sql_bind_retyped_index(struct sql_build *build, const struct sql_table *table,
                                   struct sql_index *index, struct sql_error *error) MUST_CHECK;
/* What the options make of a sequence: of the one that exists, or of one that is zero but for its
 * type. 22023. */
enum status sql_sequence_apply(const struct ast_sequence_options *options,
                               struct sql_sequence *sequence, struct sql_error *error) MUST_CHECK;

/* The columns that a statement returns: of SELECT and RETURNING; else none. */
const struct bound_column *bound_statement_columns(struct arena *arena,
                                                   const struct bound_statement *statement,
                                                   uint32_t *count);

/* Of PREPARE: the types' OIDs. Also finds the enum types that `build` knows. */
enum status sql_bind_types_in(struct sql_build *build, const struct ast_type *const *types,
                              size_t count, uint32_t *oids, struct sql_error *error) MUST_CHECK;

#endif
