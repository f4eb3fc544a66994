/* sql_binder_internal.h - what the files of the binder share; nobody else includes it. */
#ifndef CAIRN_SQL_BINDER_INTERNAL_H
#define CAIRN_SQL_BINDER_INTERNAL_H

#include "sql_ast_access.h"
#include "sql_binder.h"
#include "sql_build_internal.h"
#include "sql_domain.h"
#include "sql_overload.h"

/* ---- scopes: what names may refer to -------------------------------------------------------- */

/* A column that an unqualified name or `*` may mean. */
struct scope_column {
    const char *name;
    uint32_t relation;
    uint32_t index;
    struct sql_expr *merged; /* of two by JOIN ... USING: instead of relation and index; or NULL */
};

struct scope {
    struct scope_column *columns; /* in the order of `*` */
    size_t column_count;
    uint32_t *relations; /* that a qualified name may mean */
    size_t relation_count;
};

/* The query block that is being bound. */
struct block {
    struct block *around;        /* whose columns it may use too; NULL: none */
    bool in_from;                /* it is a FROM item of that, not part of an expression */
    struct bound_select *select; /* its relations; NULL if there can be none */
    struct bound_from *from;     /* where relations and conditions go; NULL: to select->from */
    struct scope scope;
    const char *clause;     /* what aggregates are forbidden in, "WHERE"; NULL: they are allowed */
    const char *no_columns; /* what columns are forbidden in; NULL: they are allowed */
    bool no_queries;        /* nor are queries allowed in `clause` */
    const char *no_rows;    /* what functions that return rows are forbidden in, besides `clause` */
    /* they are allowed in `clause`: GROUP BY, or the only row of an INSERT */
    bool may_fan_out;
    bool has_aggregates;
    uint32_t named_group_count; /* the groups after these follow from a primary key */
    bool inserts;               /* it holds ON CONFLICT and RETURNING of an INSERT */
    bool nullable;              /* the side of an outer join that may be NULLs is being bound */
    struct ast_window *windows; /* of the clause WINDOW */
    size_t window_count;
    const struct sql_table *target; /* of an INSERT: not in scope, but known to hints */
    uint32_t row_nesting; /* the binder's `nesting` at which a call may return a row; 0: none */
    uint32_t set_calls;   /* of set-returning functions */
    struct sql_expr **written_keys; /* by key of ORDER BY: what has its collation; NULL: ~<~ */
    bool prints_set;      /* the rows of one of them become texts */
};

/* Of lists whose members are each compared with those before them. */
enum { BIND_LIST_MAX = 4096 };
enum { BIND_NODES_MAX = 1000000 }; /* in all expressions of a statement; leaves do not count */

/* The calls with side effects that have been bound so far. */
struct bind_effects {
    enum sql_effects level;
    struct sequence_use *sequences;
    uint32_t sequence_count;
    uint32_t nextval_calls;
    bool calls_set_config;
};

struct binder {
    struct sql_enum *enums; /* the enum types that the statement names */
    uint32_t enum_count;
    RoutineDescriptor **routines; /* and the stored functions */
    uint32_t routine_count;
    const RoutineDescriptor *default_of; /* whose default argument is being bound, or NULL */
    bool calls_volatile_routine;
    bool names_index;       /* the expression is not evaluated, but compared with an index's */
    bool prefers_built_ins; /* as a pinned text does (sql_overload.h) */
    struct sql_build *build;
    struct arena *arena;
    const struct sql_catalog *catalog;
    struct sql_error *error;
    struct block *block;   /* innermost */
    uint32_t nesting;      /* calls of bind_expr under way */
    uint32_t views;        /* that are being bound, one within the other */
    uint32_t gather_count; /* aggregates and window functions so far */
    uint32_t nodes_left;   /* of the statement's BIND_NODES_MAX */
    uint32_t outer_count;  /* values that queries are asked with */
    uint32_t fickle_calls;
    struct bind_effects effects;
    const struct sql_table *view; /* the innermost one that is being bound, or NULL */
    struct bound_access *accesses;
    uint32_t access_count;
    struct sql_subquery **subqueries;
    uint32_t subquery_count;
    struct bound_with *withs;     /* that can be referred to, the newest first */
    struct bound_with *recursive; /* its set operation is the next to be bound */
    struct bound_with **writes;   /* of the statement, in WITH */
    uint32_t write_count;
    const struct ast_expr *json_arg;    /* the last argument of a JSON function that was begun */
    const struct ast_expr *json_target; /* the select list of a subquery that is such an argument */
    const struct ast_target *final_targets; /* the select list that the client receives, or NULL */
    bool writing;                           /* one of them is being bound */
};

/* 54001 if `count` of `what` are more than BIND_LIST_MAX; 53200 if they have not fitted. */
enum status bind_check_count(struct binder *binder, size_t count, const char *what) MUST_CHECK;
/* For a built-in name that release 0.13 lacks: 0A000 below feature level 10, since a descriptor
 * could store it. The text of a view, such as a system view, may use it at any level. */
enum status bind_check_new_name(struct binder *binder, const char *name, int position) MUST_CHECK;

/* What relations and conditions are added to at this moment. */
struct bound_from *bind_from_here(struct binder *binder);
/* Adds a relation to the block; *scope is what it brings. */
enum status scope_of_relation(struct binder *binder, struct bound_relation relation,
                              const struct ast_names *alias_columns,
                              struct scope *scope) MUST_CHECK;
/* `left` and what `right` has; 42712 if a name is in both. */
enum status scope_concat(struct binder *binder, const struct scope *left, const struct scope *right,
                         struct scope *out) MUST_CHECK;
/* The same, whatever their names. */
struct scope scope_both(struct binder *binder, const struct scope *left, const struct scope *right);
void scope_set_reach(struct binder *binder, const struct scope *scope, enum bound_reach reach);
/* The relations of a table. */
struct bound_relation bound_table_relation(struct binder *binder, const struct sql_table *table,
                                           const char *alias);
struct bound_relation bound_subquery_relation(struct binder *binder,
                                              const struct bound_select *subquery,
                                              const char *alias);
/* The query that a view stands for, with the names of the view's columns: sql_binder_view.c. */
enum status bind_view(struct binder *binder, const struct sql_table *view, const char *alias,
                      struct bound_relation *out) MUST_CHECK;
/* Notes that the statement needs these privileges. */
void bind_require(struct binder *binder, const struct sql_object *object, uint32_t privileges);
/* 42P01 if there is none. */
enum status bind_table(struct binder *binder, const struct ast_relation *relation,
                       const struct sql_table **out) MUST_CHECK;
/* The same for a table to be written to: 0A000 for a view, 42809 for a sequence. */
enum status bind_written_table(struct binder *binder, const struct ast_relation *relation,
                               const struct sql_table **out) MUST_CHECK;
enum status bind_column(struct binder *binder, const struct ast_expr *name,
                        struct sql_expr **out) MUST_CHECK;
/* sql_binder_system.c: ctid of relation `number` of this block, which is a table. */
enum status bind_ctid(struct binder *binder, uint32_t number, int position,
                      struct sql_expr **out) MUST_CHECK;
/* NOT_FOUND, with no error, unless the column is xmax and has a meaning here. */
enum status bind_xmax(struct binder *binder, const struct ast_expr *name,
                      struct sql_expr **out) MUST_CHECK;
/* xmin of the relation with this number, which is a system table. */
enum status bind_xmin(struct binder *binder, uint32_t number, int position,
                      struct sql_expr **out) MUST_CHECK;
/* `t` or `t.*`, as a JSON object. NOT_FOUND, with no error: it is something else. */
enum status bind_whole_row(struct binder *binder, const struct ast_expr *name,
                           struct sql_expr **out) MUST_CHECK;
/* sql_binder_whole_row.c: the object for relation `number` of this block, which `star` names. */
enum status bind_row_as_json(struct binder *binder, const struct ast_expr *star, uint32_t number,
                             struct sql_expr **out) MUST_CHECK;
/* Calls an internal function with more arguments than a call can be written with. */
enum status bind_variadic_call(struct binder *binder, const char *name, struct sql_expr **args,
                               size_t count, int position, struct sql_expr **out) MUST_CHECK;
/* As bind_args, but JSON functions take whole rows too. *name: the function to call. */
enum status bind_call_args(struct binder *binder, const struct ast_expr *call,
                           struct sql_expr ***out, const char **name) MUST_CHECK;
/* Adds PostgreSQL's hint to "column does not exist": what may have been meant. */
void hint_column(struct binder *binder, const struct ast_expr *name);
/* The columns that `*` or `t.*` stands for, as positions in scope.columns. */
enum status scope_star(struct binder *binder, const struct ast_expr *star,
                       struct scope_column **out, size_t *count) MUST_CHECK;
/* For who wants the text with them written out (sql_expansion.h). */
void note_star(struct binder *binder, const struct ast_expr *star,
               const struct scope_column *columns, size_t count);
struct sql_expr *scope_column_expr(struct binder *binder, const struct scope_column *column,
                                   int position);
/* The same for a column that was found by its name. */
struct sql_expr *scope_named_expr(struct binder *binder, const struct scope_column *column,
                                  int position);
/* Index of a visible column of `table`, 42703 'column "x" of relation "t" does not exist'. */
enum status bind_target_column(struct binder *binder, const struct sql_table *table,
                               const char *name, int position, uint32_t *out) MUST_CHECK;

/* ---- stored functions and their variables: sql_binder_routine.c ------------------------------ */

/* Builds a call of a stored function that fits it. Without a descriptor, it is a table's copy. */
enum status bind_routine_call(struct binder *binder, const struct ast_expr *call,
                              const struct sql_stored_function *descriptor, struct sql_expr **args,
                              struct sql_expr **out) MUST_CHECK;
/* What a call of a stored function points to. */
struct stored_function {
    struct sql_function function;
    RoutineDescriptor routine;    /* with the actual types of this call */
    struct bound_column *columns; /* routine.n_columns of them */
    const char *refuses_index;    /* why a new index cannot have the call; NULL: it can */
};
/* sql_binder_signature.c: the parameter for each argument, or NULL if the routine cannot take
 * them. */
struct sql_parameter *bind_fit(struct binder *binder, const struct ast_expr *call,
                               const RoutineDescriptor *routine, struct sql_expr *const *args);
/* Replaces the polymorphic types in stored->routine, and sets the function's parameters. `inputs`
 * gets the arguments in the order of the input parameters, and stays NULL for omitted ones. */
enum status bind_signature(struct binder *binder, const struct ast_expr *call,
                           struct stored_function *stored, struct sql_expr **args,
                           struct sql_expr **inputs) MUST_CHECK;
/* The parameters of make_interval, the only built-in function whose parameters have names. */
const RoutineDescriptor *bind_interval_signature(struct arena *arena);
/* 42601 for a repeated name, or a positional argument after a named one. */
enum status bind_check_argument_names(struct binder *binder,
                                      const struct ast_expr *call) MUST_CHECK;
enum call_failure { CALL_UNDEFINED, CALL_AMBIGUOUS, CALL_OF_OTHER_CLASS };
enum status bind_refuse_call(struct binder *binder, const struct ast_expr *call,
                             struct sql_expr *const *args, enum call_failure failure) MUST_CHECK;
/* Sets the columns of a function that returns rows. */
enum status bind_result_columns(struct binder *binder, struct stored_function *stored) MUST_CHECK;
/* sql_binder_expr.c: adds the schema to the name of a type or function, for the error message. */
enum status bind_qualify(struct binder *binder, const char *schema, int position,
                         const char **name) MUST_CHECK;
/* sql_binder_overload.c: the stored function that a call means, or the built-in one `name`. */
enum status bind_find_call(struct binder *binder, const struct ast_expr *call, const char *name,
                           struct sql_expr **args, struct sql_call_options options,
                           struct sql_expr **out) MUST_CHECK;
/* What a call means. Without a routine it is built-in, or there is no such function. */
struct call_choice {
    const RoutineDescriptor *routine;
    const struct sql_stored_function *descriptor; /* NULL for a table's copy */
    bool is_ambiguous;
};
/* The choice for a call that is not pinned. */
enum status bind_resolve_call(struct binder *binder, const struct ast_expr *call,
                              struct sql_expr *const *args, bool prefers_built_ins,
                              struct call_choice *out) MUST_CHECK;
bool bind_has_user_schema(const struct ast_expr *call);
/* Built-in functions that calls may qualify with any schema. */
#define UUID_FUNCTIONS " gen_random_uuid uuid_generate_v4 "
/* sql_binder_pin.c: is the text that is being bound from a descriptor? */
bool bind_is_pinned(const struct binder *binder);
/* The function whose default argument or RETURN body that text is, or NULL. */
const RoutineDescriptor *bind_routine_of_text(const struct binder *binder);
/* Replaces the call's schema, name and mark. */
void bind_respell_call(struct arena *arena, struct sql_expansions *edits,
                       const struct ast_expr *call, const char *name);
/* The choice for a qualified call in such a text, or for one with a mark. */
enum status bind_follow_pin(struct binder *binder, const struct ast_expr *call,
                            struct sql_expr *const *args, struct call_choice *out) MUST_CHECK;
/* sql_binder_shown.c: adds the call to expansions->shown if it has rivals. */
enum status bind_note_shown(struct binder *binder, const struct ast_expr *call,
                            struct sql_expr *const *args,
                            const RoutineDescriptor *routine) MUST_CHECK;
/* Releases up to 0.7 kept the schema of public.uuid_generate_v4() in a rule, but meant the built-in
 * function. Such a call gets the schema pg_catalog, unless the table has a copy of the function. */
enum status bind_qualify_uuid_calls(struct arena *arena, const struct sql_table *table,
                                    const char **text, struct sql_error *error) MUST_CHECK;
/* A column, a parameter or a variable. */
enum status bind_name(struct binder *binder, const struct ast_expr *name,
                      struct sql_expr **out) MUST_CHECK;
/* sql_binder_aggregate.c: completes `fold`, the call of a user-defined aggregate that was bound as
 * if it were a function. `first_slot` is as in bind_place_aggregate. */
enum status bind_user_aggregate(struct binder *binder, const struct ast_expr *call,
                                struct sql_call_options options, uint32_t first_slot,
                                struct sql_expr *fold) MUST_CHECK;
/* The last argument of a stored function's call. */
struct sql_expr *bind_definition_argument(struct binder *binder, const RoutineDescriptor *routine);
/* The fields of the record variable `r` or `r.*`, as an AST_ROW. NULL if it is something else. */
struct ast_expr *bind_variable_fields(struct binder *binder, const struct ast_expr *name);
/* Is it a star, or the name of a record or relation that no column or variable hides? */
bool bind_may_name_row(struct binder *binder, const struct ast_expr *name);
/* As bind_whole_row, for a record variable too. */
enum status bind_record_as_json(struct binder *binder, const struct ast_expr *name,
                                struct sql_expr **out) MUST_CHECK;

/* ---- expressions ---------------------------------------------------------------------------- */

enum status bind_expr(struct binder *binder, const struct ast_expr *expr,
                      struct sql_expr **out) MUST_CHECK;
/* pg_typeof yields the type's name as text, on which stored expressions rely. This converts `expr`
 * to regtype if it is such a call: for a result column, or where an OID is wanted. */
enum status bind_as_regtype(struct binder *binder, const struct ast_expr *written,
                            struct sql_expr **expr) MUST_CHECK;
/* In a clause that takes no aggregates: restores binder->block->clause. */
enum status bind_expr_in(struct binder *binder, const struct ast_expr *expr, const char *clause,
                         struct sql_expr **out) MUST_CHECK;
/* (a, b) = (c, d), (a, b) IN ((c, d), (e, f)) and the like: sql_binder_row.c. */
bool is_row_comparison(const struct ast_expr *expr);
enum status bind_row_comparison(struct binder *binder, const struct ast_expr *expr,
                                struct sql_expr **out) MUST_CHECK;
/* left op right, for rows value by value; one value each: any operator. */
enum status bind_row_operator(struct binder *binder, const char *op, struct sql_expr **left,
                              struct sql_expr **right, uint32_t count, int position,
                              struct sql_expr **out) MUST_CHECK;
/* A query within an expression. */
enum status bind_subquery(struct binder *binder, const struct ast_expr *expr,
                          struct sql_expr **out) MUST_CHECK;
/* `value`, or (SELECT value) if it is volatile and uses no row, so that it is evaluated once. */
struct sql_expr *bind_once(struct binder *binder, struct sql_expr *value);
/* The query of SET (a, b) = (query): an expression for each of its `width` columns. */
enum status bind_row_query(struct binder *binder, const struct ast_expr *expr, uint32_t width,
                           struct sql_expr ***out) MUST_CHECK;
/* A value of the block around `block`, as `block` sees it. */
struct sql_expr *bind_outer(struct binder *binder, struct block *block, struct sql_expr *value);
/* All arguments, into an array of the arena. */
enum status bind_args(struct binder *binder, const struct ast_expr *expr,
                      struct sql_expr ***out) MUST_CHECK;
/* A condition, which must be boolean; ANDs are taken apart and appended to *list. */
enum status bind_condition(struct binder *binder, const struct ast_expr *expr, const char *clause,
                           const char *aggregate_clause, struct sql_expr ***list,
                           uint32_t *count) MUST_CHECK;
enum status bind_type(struct binder *binder, const struct ast_type *type,
                      struct sql_typed *out) MUST_CHECK;
/* See sql_bind_declared_type. */
enum status bind_declared_type(struct binder *binder, const struct ast_type *type,
                               struct sql_typed *out, uint32_t *domain) MUST_CHECK;
/* COLLATE on a column or an index. *out is NONE unless it changes the collation that the value
 * has anyway: `inherited`, or that of the type. 42804 for a type that has none. */
enum status bind_collation(struct binder *binder, struct ast_collate collate, enum sql_type type,
                           enum sql_collation inherited, enum sql_collation *out) MUST_CHECK;
/* sql_binder_collation.c: applies the COLLATE after `written`, if any, to its bound value. It is
 * ignored on a type that has no collation. */
enum status bind_collate(struct binder *binder, const struct ast_expr *written,
                         struct sql_expr *value) MUST_CHECK;
/* For each column and each finished expression: notes a linguistic collation. In a linguistic
 * database it gives values of the type `name` the collation "C". */
void bind_note_collation(struct binder *binder, struct sql_expr *value);
/* ORDER BY x USING ~<~ */
static inline bool bind_orders_by_bytes(const struct ast_order *item) {
    return item->op && item->op[0] == '~';
}
/* Adds a hidden output for each key of ORDER BY and DISTINCT ON with a linguistic collation. */
enum status bind_collate_order(struct binder *binder) MUST_CHECK;
/* Applies the collation to min, max and the sort that DISTINCT implies. Then places the aggregate,
 * as bind_place_aggregate does. */
enum status bind_finish_aggregate(struct binder *binder, uint32_t first_slot,
                                  struct sql_expr **out) MUST_CHECK;
/* PostgreSQL's FigureColname: "?column?" if nothing better. */
const char *bind_output_name(const struct ast_expr *expr);
/* Where an expression's text starts: the leftmost position in it; 0 if there is none. */
int bound_start(const struct sql_expr *expr);
/* The first such node, parents before children; NULL if there is none. */
const struct sql_expr *bound_find(const struct sql_expr *expr, enum sql_expr_kind kind);

/* ---- queries -------------------------------------------------------------------------------- */

enum {
    SELECT_KEEP_UNKNOWN = 1, /* outputs of type UNKNOWN stay so: INSERT ... SELECT */
    SELECT_IN_FROM = 2
};

enum status bind_select(struct binder *binder, const struct ast_select *select, unsigned flags,
                        struct bound_select **out) MUST_CHECK;
/* UNION and the like, as a relation of the block around it. */
enum status bind_set(struct binder *binder, const struct ast_select *select,
                     struct bound_relation *out) MUST_CHECK;
/* The statement as it is, without its WITH: sql_binder.c. */
enum status bind_kind(struct binder *binder, const struct ast_statement *statement,
                      struct bound_statement *out) MUST_CHECK;
/* Queries that have names, until binder->withs is set back. */
enum status bind_with(struct binder *binder, const struct ast_with *with) MUST_CHECK;
/* *found: the relation is one of these. */
enum status bind_with_reference(struct binder *binder, const struct ast_from *from,
                                struct bound_relation *out, bool *found) MUST_CHECK;
/* From now on it can be referred to. */
enum status bind_with_columns(struct binder *binder, struct bound_with *with,
                              const struct bound_column *columns, uint32_t count) MUST_CHECK;
/* A function in FROM. */
enum status bind_function(struct binder *binder, const struct ast_from *from,
                          struct bound_relation *out) MUST_CHECK;
/* 0A000 if the call returns rows where it must not. */
enum status bind_check_rows(struct binder *binder, const struct sql_expr *call) MUST_CHECK;
/* The first call in `expr` that returns rows, or NULL. */
const struct sql_expr *bound_find_rows(const struct sql_expr *expr);
/* 0A000 if something below `expr` does. */
enum status bind_refuse_rows(struct binder *binder, const struct sql_expr *expr,
                             const char *message) MUST_CHECK;
/* An item of a select list. It may be a whole row if the query is a JSON function's argument. */
enum status bind_select_item(struct binder *binder, const struct ast_expr *value,
                             struct sql_expr **out) MUST_CHECK;
/* The columns of `*` as outputs. */
enum status bind_star(struct binder *binder, const struct ast_expr *star) MUST_CHECK;
/* Sort, group, distinct: sql_binder_group.c. */
enum status bind_order(struct binder *binder, const struct ast_select *select) MUST_CHECK;
enum status bind_groups(struct binder *binder, const struct ast_select *select) MUST_CHECK;
enum status bind_distinct(struct binder *binder, const struct ast_select *select) MUST_CHECK;
/* An expression of GROUP BY. *key: its index in the block's groups. */
enum status bind_group_key(struct binder *binder, const struct ast_expr *item,
                           uint32_t *key) MUST_CHECK;
/* sql_binder_grouping_sets.c */
bool bind_is_grouping_set(const struct ast_expr *item);
enum status bind_grouping_sets(struct binder *binder, const struct ast_select *select) MUST_CHECK;
enum status bind_grouping_call(struct binder *binder, const struct ast_expr *call,
                               struct sql_expr **out) MUST_CHECK;
/* An aggregate belongs to the innermost query whose columns it mentions. Queries within that one
 * receive its result as an outer value, in place of those that it added, from `first_slot` on. */
enum status bind_place_aggregate(struct binder *binder, struct block *block, uint32_t first_slot,
                                 struct sql_expr **out) MUST_CHECK;
/* 42883 if values of the key's type cannot be ordered, or told apart. */
enum status bind_check_comparable(struct binder *binder, const struct sql_expr *key,
                                  bool ordered) MUST_CHECK;
/* The same for an item of ORDER BY, whose USING must name an ordering operator of that type. */
enum status bind_check_order(struct binder *binder, const struct ast_order *item,
                             struct sql_expr *key) MUST_CHECK;
/* string_agg(x, ',' ORDER BY y) */
enum status bind_fold_order(struct binder *binder, const struct ast_expr *call,
                            struct sql_expr *aggregate) MUST_CHECK;
enum status bind_check_groups(struct binder *binder) MUST_CHECK;
/* A number of rows: BIGINT, without columns. */
enum status bind_count(struct binder *binder, const struct ast_expr *expr, const char *clause,
                       struct sql_expr **out) MUST_CHECK;
/* The clause WINDOW, before the select list; and a call, *out, that is OVER one. */
enum status bind_windows(struct binder *binder, const struct ast_select *select) MUST_CHECK;
enum status bind_over(struct binder *binder, const struct ast_expr *call,
                      struct sql_expr **out) MUST_CHECK;
/* FOR UPDATE and its kin, when the rest is bound: sql_binder_lock.c. */
enum status bind_locks(struct binder *binder, const struct ast_select *select) MUST_CHECK;
/* Items of FROM, behind what the block's scope has already. */
enum status bind_from(struct binder *binder, struct ast_from *const *items,
                      size_t count) MUST_CHECK;
/* A select list, appended to the block's outputs; then literals that nothing gave a type are
 * text. */
enum status bind_targets(struct binder *binder, const struct ast_target *targets,
                         size_t count) MUST_CHECK;
enum status bind_settle_outputs(struct binder *binder) MUST_CHECK;
/* Appends an output. */
struct bound_output *bind_add_output(struct binder *binder, struct sql_expr *expr,
                                     const char *name);

enum status bind_insert(struct binder *binder, const struct ast_insert *insert,
                        struct bound_insert **out) MUST_CHECK;
/* As a SELECT or an INSERT. */
enum status bind_copy(struct binder *binder, const struct ast_copy *copy,
                      struct bound_statement *out) MUST_CHECK;
/* In a block that knows the table. */
enum status bind_conflict(struct binder *binder, const struct ast_conflict *conflict,
                          struct bound_insert *insert) MUST_CHECK;
enum status bind_assignments(struct binder *binder, const struct sql_table *table,
                             const struct ast_assignments *assignments,
                             struct bound_assignments *out) MUST_CHECK;
enum status bind_update(struct binder *binder, const struct ast_update *update,
                        struct bound_update **out) MUST_CHECK;
enum status bind_delete(struct binder *binder, const struct ast_delete *delete_,
                        struct bound_delete **out) MUST_CHECK;
enum status bind_create_table(struct binder *binder, const struct ast_create_table *create,
                              struct bound_create_table **out) MUST_CHECK;
enum status bind_foreign_key(struct binder *binder, const struct ast_constraint *constraint,
                             struct sql_table *table) MUST_CHECK;
/* For ALTER TABLE: columns alone, with their defaults; what needs the whole table (`first`: the
 * place of the first of them); constraints, added to it. */
enum status bind_columns(struct binder *binder, const struct ast_create_table *create,
                         const struct sql_table *table, struct sql_table_column *columns,
                         struct bound_create_table *out) MUST_CHECK;
enum status bind_stored(struct binder *binder, const struct ast_create_table *create,
                        const struct sql_table *table, struct sql_table_column *columns,
                        uint32_t first) MUST_CHECK;
enum status bind_constraints(struct binder *binder, const struct ast_create_table *create,
                             struct sql_table *table) MUST_CHECK;
/* A default must bind without columns and fit the column's type by assignment. Sets the column's
 * default_text and sequence_id. */
enum status check_default(struct binder *binder, const struct ast_column_def *def,
                          struct sql_table_column *column) MUST_CHECK;
enum status bind_create_index(struct binder *binder, const struct ast_create_index *create,
                              struct bound_create_index **out) MUST_CHECK;
/* 42704 if values of this type cannot be part of a key. */
enum status bind_check_indexable(struct binder *binder, enum sql_type type) MUST_CHECK;
/* Adds the index of a UNIQUE constraint; of several alike in one CREATE TABLE only the first. */
enum status bind_unique(struct binder *binder, const struct ast_constraint *constraint,
                        struct sql_table *table) MUST_CHECK;
/* "t_a_check": cut so that all of it fits. column: or NULL. */
const char *bind_object_name(struct binder *binder, const char *table, const char *column,
                             const char *label);
/* The first of table_columns_label, table_columns_label1, ... that no relation has; columns NULL:
 * without them. */
enum status bind_free_name(struct binder *binder, const struct sql_table *table,
                           const char *columns, const char *label, const char **out) MUST_CHECK;

/* ---- what tables say about their rows: sql_binder_rules.c ------------------------------------ */

/* The value of a column that is not given: its default, or NULL. */
enum status bind_default(struct binder *binder, const struct sql_table_column *column,
                         struct sql_expr **out) MUST_CHECK;
/* Writes the column's type into a default that is an untyped literal, so that it keeps its value
 * when the column gets another type. */
enum status bind_pin_default(struct binder *binder, struct sql_table_column *column) MUST_CHECK;
/* 428C9 if only DEFAULT may be assigned to the column. */
enum status bind_check_assignable(struct binder *binder, const struct sql_table_column *column,
                                  bool insert) MUST_CHECK;
/* A condition or a value over the columns of one row. clause: "check constraints". */
enum status bind_over_row(struct binder *binder, const struct sql_table *table,
                          const struct ast_expr *expr, const char *clause,
                          struct sql_expr **out) MUST_CHECK;
/* The row over which the rules of a relation or a domain are bound. It only resolves names. */
const struct sql_table *bind_rule_row(struct arena *arena, const struct sql_object *object);
/* The text of such an expression, to be read the same in every session (sql_expansion.h). */
enum status bind_kept_text(const struct binder *binder, const struct sql_table *table,
                           struct slice written, const char **out) MUST_CHECK;
/* For a column that is written (old).a: 0A000 if it cannot be used here. */
enum status bind_check_parenthesized_field(struct binder *binder,
                                           const struct ast_expr *expr) MUST_CHECK;

#define BIND_APPEND(binder, items, count, item)                                                    \
    (ARENA_GROW((binder)->arena, (items), (count)), (items)[(count)++] = (item))

/* The sequence that gives a serial or identity column its values. */
enum status bind_column_sequence(struct binder *binder, const struct ast_column_def *def,
                                 const struct sql_table *table, bool serial,
                                 struct sql_table_column *column,
                                 struct bound_sequence *out) MUST_CHECK;

/* ---- domains (sql_binder_domain.c) ----------------------------------------------------------- */

/* The column "value" of the domain with this OID. */
enum status bind_domain_value(struct binder *binder, uint32_t domain,
                              const struct sql_table_column **out) MUST_CHECK;
/* Sets the column's type, domain and collation. */
enum status bind_column_type(struct binder *binder, const struct ast_column_def *def,
                             struct sql_table_column *column) MUST_CHECK;
/* As sql_build_domain, and records the side effects of the checks. */
enum status bind_domain(struct binder *binder, uint32_t domain, struct sql_expr **value) MUST_CHECK;
/* Before a cast to a domain or its array, whose base type and modifier are `type`. As in
 * PostgreSQL, an untyped parameter and the text of an array are read as input, so a value that is
 * too long is an error (22001). The cast itself would truncate it. */
enum status bind_domain_input(struct binder *binder, struct sql_typed type,
                              struct sql_expr **value) MUST_CHECK;
/* Converts a value to the column's type and domain. */
enum status bind_column_value(struct binder *binder, const struct sql_table_column *column,
                              struct sql_expr *value, struct sql_expr **out) MUST_CHECK;
enum status bind_param(struct binder *binder, const struct ast_expr *param,
                       struct sql_expr **out) MUST_CHECK;

/* ---- side effects (sql_binder_effects.c) ----------------------------------------------------- */

/* Records a call. Any other node is ignored. */
void bind_effects_of_call(struct binder *binder, const struct sql_expr *call);
void bind_effects_of_routine(struct binder *binder, const RoutineDescriptor *routine);
/* Records the calls in an expression that another binder has bound. */
void bind_effects_of_rule(struct binder *binder, const struct sql_expr *expr);
/* Records the calls of the table's triggers, checks and generated columns for such a write. */
void bind_effects_of_write(struct binder *binder, const struct sql_table *table,
                           enum sql_row_event event);
/* Records a query block in which nextval occurs so many times, nested queries included. */
void bind_effects_of_select(struct binder *binder, const struct bound_select *select,
                            uint32_t nextval_calls);
/* Records that whoever reads `query` may stop before its last row. */
void bind_effects_of_partial_read(struct binder *binder, const struct bound_select *query);

/* ---- rows as lists of fields (sql_binder_fields.c) ------------------------------------------- */

struct row_fields {
    struct sql_expr *present; /* evaluates to NULL if the whole row is NULL */
    struct sql_expr **values;
    const char **names;
    uint32_t count;
};
/* A constructor, a record variable or a relation's row. NOT_FOUND, with no error, for anything
 * else. `flattens`: a row in a constructor counts as its fields, as `t.*` always does. */
enum status bind_row_fields(struct binder *binder, const struct ast_expr *row, bool flattens,
                            struct row_fields *out) MUST_CHECK;
/* (row).name; and (row).* as outputs. */
enum status bind_field(struct binder *binder, const struct ast_expr *field,
                       struct sql_expr **out) MUST_CHECK;
enum status bind_all_fields(struct binder *binder, const struct ast_expr *star) MUST_CHECK;
/* As bind_expr, but a row becomes its text, and then *is_row is set. */
enum status bind_or_print(struct binder *binder, const struct ast_expr *expr, struct sql_expr **out,
                          bool *is_row) MUST_CHECK;
/* Makes the call yield no row for a NULL row. False unless it returns a single row. */
bool bind_omit_null_row(struct binder *binder, struct sql_expr *call);
/* 0A000 if the query would sort or group the text of a row in place of the row. */
enum status bind_check_records(struct binder *binder, const struct bound_select *select) MUST_CHECK;
/* The rows of VALUES, with the fields of record variables in place of `r.*`. */
const struct ast_exprs *bind_values_rows(struct binder *binder, const struct ast_select *values);
/* sql_binder_row.c: IS NULL and IS DISTINCT FROM of rows, and = and <> of whole rows. NOT_FOUND,
 * with no error, for anything else. */
enum status bind_row_test(struct binder *binder, const struct ast_expr *expr,
                          struct sql_expr **out) MUST_CHECK;
/* sql_binder_function.c: does the node call a function whose result is a row, or a set of rows? */
bool bound_returns_record(const struct sql_expr *call);
/* 0A000 if a set of printed rows could be padded, which would look like rows of NULLs. */
enum status bind_check_padding(struct binder *binder, int position) MUST_CHECK;
/* Gives a first column that is declared as anyelement the call's type. Other nodes stay as they
 * are. */
void bind_polymorphic_column(struct binder *binder, struct sql_expr *call);
/* sql_binder_subquery.c: (SELECT value). `call` is the part of it whose arguments belong to the
 * current block. */
struct sql_expr *bind_call_as_subquery(struct binder *binder, struct sql_expr *value,
                                       struct sql_expr *call);

/* ---- JSON to records (sql_binder_record.c) --------------------------------------------------- */

struct bound_record {
    const struct ast_from *source; /* yields the JSON objects */
    struct bound_column *fields;   /* NULL: the FROM item is no such function, and is `source` */
    uint32_t field_count;
};
enum status bind_record(struct binder *binder, const struct ast_from *from,
                        struct bound_record *out) MUST_CHECK;
/* Replaces the block's first output, an object, with its fields. */
enum status bind_record_fields(struct binder *binder, const struct bound_record *record) MUST_CHECK;

#endif
