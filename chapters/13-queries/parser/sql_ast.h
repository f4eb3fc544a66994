/* sql_ast.h - what a statement says, as the grammar sees it: names not looked up, nothing typed.
 *
 * The parser builds it, the binder reads it, nobody changes it. Everything lives in the arena that
 * was given to the parser and dies with it. Plain data, no pointers back up.
 *
 *  1. `position` is the 1-based *character* (not byte) at which the construct's token starts in
 *     the text given to the parser, as PostgreSQL reports it; 0 means none.
 *  2. Identifiers are NUL-terminated, already folded to lower case unless they were quoted, and
 *     cut to SQL_NAME_MAX bytes as PostgreSQL does.
 *  3. No tree is deeper than SQL_DEPTH_MAX, whatever the text: whoever walks it may recurse.
 *     AND, OR, IN and VALUES are lists, so that their length costs no depth.
 *  4. Operators are named as PostgreSQL names them: LIKE is "~~", NOT ILIKE "!~~*", != "<>". */
#ifndef CAIRN_SQL_AST_H
#define CAIRN_SQL_AST_H

#include "slice.h"
#include "sql_collation.h"
#include "sql_kinds.h"
#include "sql_window.h"

enum {
    SQL_NAME_MAX = 63,   /* bytes, without the NUL: NAMEDATALEN - 1 */
    SQL_DEPTH_MAX = 128, /* nesting of expressions: what fits a coroutine's stack under ASan */
    SQL_PARAM_MAX = 65535
};

enum ast_expr_kind {
    AST_INTEGER, /* integer: fits int8; text: its digits */
    AST_NUMERIC, /* text: decimal digits, point, exponent; perhaps a leading '-' */
    AST_STRING,  /* text: after unescaping; its type is unknown until the context says */
    AST_BOOLEAN, /* truth */
    AST_NULL,
    AST_PARAM,         /* param_number */
    AST_COLUMN,        /* name, with table if written; `schema` if written too */
    AST_STAR,          /* `*`, or `table.*`; the only thing in a target list that is no value */
    AST_DEFAULT,       /* the word DEFAULT in VALUES or SET */
    AST_UNARY,         /* op, args[0] */
    AST_BINARY,        /* op, args[0], args[1]; LIKE and ILIKE too */
    AST_AND,           /* args, 2 or more */
    AST_OR,            /* args, 2 or more */
    AST_NOT,           /* args[0] */
    AST_IS_NULL,       /* args[0]; negated: IS NOT NULL */
    AST_IS_TRUE,       /* args[0]; negated: IS NOT TRUE */
    AST_IS_FALSE,      /* args[0] */
    AST_IS_UNKNOWN,    /* args[0] */
    AST_DISTINCT_FROM, /* args[0], args[1]; negated: IS NOT DISTINCT FROM */
    AST_BETWEEN,       /* args[0] BETWEEN args[1] AND args[2]; symmetric */
    AST_IN,            /* args[0] IN (args[1]...) */
    AST_CASE,          /* operand or NULL; args: when, then, when, then...; else_result or NULL */
    AST_COALESCE,      /* args */
    AST_NULLIF,        /* args[0], args[1] */
    AST_GREATEST,      /* args */
    AST_LEAST,         /* args */
    AST_CAST,          /* args[0], type; all three spellings */
    AST_ROW,           /* args, 2 or more: (a, b); only to be compared */
    AST_ARRAY,         /* args: the elements; perhaps arrays themselves */
    /* args[0][args[1]:args[2]][...]; one node twice: no slice; DEFAULT: left out; name: of a field,
     * else NULL */
    AST_SUBSCRIPT,
    AST_QUANTIFIED, /* args[0] op ANY (args[1]); negated: ALL */
    AST_SUBQUERY,   /* query, in parentheses: its one value */
    AST_EXISTS,     /* query */
    AST_COLLECT,    /* ARRAY(query) */
    AST_ANY,        /* args[0] op ANY (query); IN is = ANY; negated: NOT IN */
    AST_ALL,        /* args[0] op ALL (query) */
    AST_CALL,       /* name (schema), args, star, distinct, filter, over */
    AST_GROUPING,   /* grouping(args) */
    /* Only in GROUP BY, with args. There, an AST_ROW is a set of keys, and may be empty. */
    AST_ROLLUP,
    AST_CUBE,
    AST_GROUPING_SETS
};

/* A type as written, except that the grammar's own words are resolved to catalog names: INTEGER
 * is "int4", CHARACTER VARYING "varchar", FLOAT(24) "float4". */
struct ast_type {
    const char *schema; /* NULL if not written */
    const char *name;
    const int64_t *modifiers; /* the numbers in parentheses */
    size_t modifier_count;
    bool array;
    bool has_typmod; /* copied from a descriptor: `typmod` stands for the modifiers */
    int32_t typmod;
    int position;
};

struct ast_exprs {
    struct ast_expr **items;
    size_t count;
};

/* Which members count follows from `kind`; the list above says. Kept small: a long INSERT is made
 * of hundreds of thousands of these. */
struct ast_expr {
    enum ast_expr_kind kind;
    int position;         /* of the operator for operators, else of the first token */
    uint32_t depth;       /* 1 for a leaf */
    bool negated;         /* IS NOT ..., NOT IN, NOT BETWEEN */
    bool symmetric;       /* BETWEEN SYMMETRIC */
    bool is_plain_call;   /* written as name(...), unlike TRIM or AT TIME ZONE */
    bool star, distinct;  /* count(*), count(DISTINCT x) */
    bool within;          /* mode() WITHIN GROUP (ORDER BY x): x is the last argument, too */
    bool ordered;         /* string_agg(x, ',' ORDER BY y): `over` has but the order */
    uint8_t syntax_level; /* the feature level at which every node can parse it */
    struct ast_exprs args;
    union {
        struct {
            struct slice text;
            int64_t integer;
        };
        bool truth;
        uint32_t param_number; /* from 1 */
        struct {
            const char *op;
            struct ast_select *query;
        };
        struct {
            const char *schema;
            union {
                const char *table; /* the qualifier of a column or a star; NULL if not written */
                const struct ast_window *over; /* of a call; NULL: none */
            };
            const char *name;        /* of a column or function */
            struct ast_expr *filter; /* FILTER (WHERE ...) */
        };
        struct {
            struct ast_expr *operand;
            struct ast_expr *else_result;
        };
        const struct ast_type *type;
    };
};

/* A table's name where one is used. */
struct ast_relation {
    const char *schema; /* NULL if not written */
    const char *name;
    int position;
};

struct ast_names {
    const char **items;
    int *positions;
    size_t count;
};

enum ast_from_kind {
    AST_FROM_TABLE,    /* relation */
    AST_FROM_SUBQUERY, /* subquery */
    AST_FROM_FUNCTION, /* calls: one, or those of ROWS FROM, side by side; ordinality */
    AST_FROM_JOIN      /* join, left, right; at most one of on, using_columns, natural */
};

/* How two tables are joined: which of them keep the rows that meet none of the other's. */
enum ast_join { AST_JOIN_INNER, AST_JOIN_LEFT, AST_JOIN_RIGHT, AST_JOIN_FULL };

struct ast_from {
    enum ast_from_kind kind;
    int position;
    uint32_t depth;
    const char *alias;                   /* NULL if none */
    struct ast_names alias_columns;      /* AS a(x, y) */
    const struct ast_type **alias_types; /* AS a(x int, y text); NULL if not written */
    struct ast_relation relation;
    struct ast_select *subquery;
    bool lateral; /* the subquery may use what stands before it */
    struct ast_exprs calls;
    bool ordinality;    /* WITH ORDINALITY */
    int alias_position; /* of a function: where its alias is or would be */
    enum ast_join join;
    bool natural;
    struct ast_from *left, *right;
    struct ast_expr *on;
    struct ast_names using_columns;
};

struct ast_target {
    struct ast_expr *value;
    const char *name; /* AS name, or NULL */
    int position;
    int alias_position; /* where that name is or would be */
};

enum ast_nulls { AST_NULLS_DEFAULT, AST_NULLS_FIRST, AST_NULLS_LAST };

struct ast_order {
    struct ast_expr *value;
    bool descending;
    enum ast_nulls nulls;
    const char *op; /* after USING; NULL: there is none */
    int op_position;
};

/* OVER (...), or an item of WINDOW. */
struct ast_window {
    const char *name; /* in WINDOW */
    int position;
    const char *base; /* the window that it begins with, or NULL */
    bool whole;       /* OVER w: it is that */
    struct ast_exprs partition;
    struct ast_order *order;
    size_t order_count;
    bool has_frame;
    struct sql_frame frame;
    struct ast_expr *start, *end; /* x PRECEDING, x FOLLOWING; or NULL */
};

enum ast_lock_strength { AST_KEY_SHARE, AST_SHARE, AST_NO_KEY_UPDATE, AST_UPDATE_LOCK };
enum ast_lock_wait { AST_LOCK_WAIT, AST_LOCK_SKIP, AST_LOCK_NOWAIT };

/* FOR UPDATE and its kin. */
struct ast_lock {
    enum ast_lock_strength strength;
    enum ast_lock_wait wait;
    struct ast_names of; /* count 0: all */
};

/* A query that WITH names. */
struct ast_with_item {
    const char *name;
    int position;
    struct ast_names columns;
    bool materialized; /* AS MATERIALIZED */
    bool recursive;
    struct ast_select *query;          /* or */
    const struct ast_statement *write; /* INSERT, UPDATE, DELETE */
};

struct ast_with {
    struct ast_with_item *items;
    size_t count;
    int position;
};

enum ast_set { AST_SET_NONE, AST_UNION, AST_INTERSECT, AST_EXCEPT };

/* SELECT; or VALUES (rows != NULL); or a set operation (set != NONE) on two operands or more. The
 * latter two have order_by, limit and offset besides, and nothing else. */
struct ast_select {
    int position;
    const struct ast_with *with; /* NULL: none */
    enum ast_set set;
    bool all;
    struct ast_select **operands;
    size_t operand_count;
    uint32_t depth; /* of set operations in each other */
    bool distinct;
    struct ast_exprs distinct_on;
    struct ast_target *targets; /* may be none: SELECT FROM t is valid */
    size_t target_count;
    struct ast_from **from; /* separated by commas */
    size_t from_count;
    bool has_as_of; /* the expression is in the statement */
    struct ast_expr *where;
    struct ast_exprs group_by;
    struct ast_expr *having;
    struct ast_window **windows;
    size_t window_count;
    struct ast_exprs *rows;
    size_t row_count;
    struct ast_order *order_by;
    size_t order_count;
    struct ast_expr *limit; /* NULL: all */
    bool ties;              /* WITH TIES */
    struct ast_expr *offset;
    struct ast_lock *locks;
    size_t lock_count;
};

/* SET; (a, b) = (x, y) has become a = x, b = y. */
struct ast_assignment {
    const char *column;
    int position, row_column, row_width; /* the last two: in (a, b) = (query); else 0 */
    struct ast_expr *value;
};

struct ast_assignments {
    struct ast_assignment *items;
    size_t count;
};

/* ON CONFLICT. Which index: by columns or by constraint, or any. */
struct ast_conflict {
    int position;
    struct ast_exprs target; /* columns and expressions of an index */
    struct ast_expr *target_where;
    const char *constraint;
    bool update; /* else DO NOTHING */
    struct ast_assignments assignments;
    struct ast_expr *where;
};

/* Which wins in an identity column: the value given, or the next one of its sequence. */
enum ast_overriding { AST_OVERRIDING_NOTHING, AST_OVERRIDING_SYSTEM, AST_OVERRIDING_USER };

struct ast_insert {
    struct ast_relation relation;
    const char *alias;
    struct ast_names columns; /* count 0: not written */
    enum ast_overriding overriding;
    struct ast_select *source; /* NULL: DEFAULT VALUES */
    struct ast_conflict *conflict;
    struct ast_target *returning;
    size_t returning_count;
};

struct ast_update {
    struct ast_relation relation;
    const char *alias;
    struct ast_assignments assignments;
    struct ast_from **from;
    size_t from_count;
    struct ast_expr *where;
    struct ast_target *returning;
    size_t returning_count;
};

struct ast_delete {
    struct ast_relation relation;
    const char *alias;
    struct ast_from **from; /* USING */
    size_t from_count;
    struct ast_expr *where;
    struct ast_target *returning;
    size_t returning_count;
};

/* A number among the options of a sequence. */
struct ast_sequence_number {
    bool written;
    bool none; /* NO MINVALUE, RESTART without a number */
    int64_t value;
};

enum ast_logging { AST_LOGGING_DEFAULT, AST_LOGGED, AST_UNLOGGED };

struct ast_sequence_options {
    const struct ast_type *type; /* NULL if not written */
    struct ast_sequence_number increment, minimum, maximum, start, restart, cache, cycle;
    struct ast_relation name; /* SEQUENCE NAME, of an identity; name NULL: not written */
    enum ast_logging logging; /* also of an identity */
    bool owned_written;
    struct ast_relation owner; /* OWNED BY a column of it; name NULL: NONE */
    const char *owner_column;
};

/* What a column holds when a statement gives it no value. */
enum ast_generation {
    AST_DEFAULTED,      /* default_value, or NULL */
    AST_STORED,         /* GENERATED ALWAYS AS (default_value) STORED */
    AST_IDENTITY,       /* GENERATED BY DEFAULT AS IDENTITY: the next value of a sequence */
    AST_IDENTITY_ALWAYS /* GENERATED ALWAYS AS IDENTITY */
};

/* COLLATE "C" */
struct ast_collate {
    enum sql_collation collation; /* NONE: not written */
    int position;
};

struct ast_column_def {
    const char *name;
    int position;
    const struct ast_type *type;
    struct ast_collate collate;
    bool not_null; /* NOT NULL written */
    bool null;     /* NULL written */
    enum ast_generation generation;
    struct ast_expr *default_value;              /* NULL if none */
    struct slice default_text;                   /* its source text */
    const struct ast_sequence_options *identity; /* of an identity column */
};

/* (name = value, ...) behind WITH or SET; (name, ...) behind RESET. */
struct ast_parameters {
    const char **names, **values;
    size_t count;
    bool reset;
};

/* Is the stored item, "name=value", among the first `count` of them? */
static inline bool ast_parameters_name(const struct ast_parameters *parameters, size_t count,
                                       const char *item) {
    for (size_t i = 0; i < count; i++) {
        size_t length = strlen(parameters->names[i]);
        if (strncmp(item, parameters->names[i], length) == 0 && item[length] == '=') return true;
    }
    return false;
}

enum ast_constraint_kind { AST_PRIMARY_KEY, AST_UNIQUE, AST_CHECK, AST_FOREIGN_KEY };

enum ast_reference_action {
    AST_NO_ACTION,
    AST_RESTRICT,
    AST_CASCADE,
    AST_SET_NULL,
    AST_SET_DEFAULT
};

/* Of a table. One that is written behind a column is the same with that column named. */
struct ast_constraint {
    enum ast_constraint_kind kind;
    const char *name; /* CONSTRAINT name, or NULL */
    int position;
    struct ast_names columns;  /* of a key */
    struct ast_names included; /* INCLUDE; count 0: not written */
    bool nulls_not_distinct;
    struct ast_parameters parameters; /* of a key's index */
    struct ast_expr *check;
    struct slice check_text; /* its source text, without the parentheses */
    struct ast_relation references;
    struct ast_names referenced; /* count 0: the primary key */
    enum ast_reference_action on_update, on_delete;
    bool deferrable, deferred;
    bool not_valid;
    const char *index; /* USING INDEX, in place of `columns`; NULL: not written */
};

/* Storage parameters. 0: not written. */
enum { AST_OPTION_RESET = -1 };
struct ast_table_options {
    int hash_shards, replicas;
    const char *leader_region; /* "": RESET */
};

/* The options of LIKE that copy something. */
enum ast_like_option {
    AST_LIKE_COMMENTS = 1 << 0,
    AST_LIKE_CONSTRAINTS = 1 << 1,
    AST_LIKE_DEFAULTS = 1 << 2,
    AST_LIKE_GENERATED = 1 << 3,
    AST_LIKE_IDENTITY = 1 << 4,
    AST_LIKE_INDEXES = 1 << 5,
    AST_LIKE_STORAGE = 1 << 6,
    AST_LIKE_COMPRESSION = 1 << 7
};

struct ast_like {
    struct ast_relation relation;
    unsigned including;    /* enum ast_like_option */
    size_t columns_before; /* how many column definitions precede it */
};

enum ast_on_commit { AST_ON_COMMIT_DEFAULT, AST_PRESERVE_ROWS, AST_DELETE_ROWS, AST_DROP_TABLE };

struct ast_create_table {
    struct ast_like *likes;
    size_t like_count;
    bool unlogged;
    enum ast_on_commit on_commit;
    struct ast_relation relation;
    bool if_not_exists, temporary;
    struct ast_column_def *columns;
    size_t column_count;
    struct ast_constraint *constraints;
    size_t constraint_count;
    struct ast_table_options options;
};

/* A column's name or an expression, and the way of sorting. */
struct ast_index_column {
    struct ast_order order;
    struct slice text; /* of the expression, in SQL */
    struct ast_collate collate;
    const char *operator_class; /* without its schema; NULL: not written */
};

struct ast_create_index {
    bool unique, concurrently, if_not_exists, nulls_not_distinct;
    const char *name; /* NULL: to be chosen */
    struct ast_relation relation;
    const char *method; /* "btree" if not written */
    struct ast_index_column *columns;
    size_t column_count;
    struct ast_names included;
    struct ast_parameters parameters;
    struct ast_expr *where;
    struct slice where_text;
};

struct ast_drop_index {
    bool concurrently, if_exists, cascade;
    struct ast_relation *relations;
    size_t relation_count;
};

struct ast_reindex {
    enum { AST_REINDEX_RELATION, AST_REINDEX_SCHEMA, AST_REINDEX_DATABASE } scope;
    struct ast_relation relation; /* a schema or a database has only a name */
    bool is_index;
    bool concurrently;
};

enum ast_alter_kind {
    AST_ADD_COLUMN,        /* add, if_exists: IF NOT EXISTS */
    AST_ADD_CONSTRAINT,    /* add */
    AST_ADD_IDENTITY,      /* name, column: its generation and identity */
    AST_DROP_COLUMN,       /* name, if_exists, cascade */
    AST_DROP_CONSTRAINT,   /* the same */
    AST_CHANGE_DEFAULT,    /* name, column: its default, or none */
    AST_SET_NOT_NULL,      /* name */
    AST_DROP_NOT_NULL,     /* name */
    AST_SET_TYPE,          /* name, column: its type, and USING in place of the default */
    AST_SET_OPTIONS,       /* options */
    AST_SET_LOGGED,        /* nothing */
    AST_SET_UNLOGGED,      /* nothing */
    AST_RENAME_TABLE,      /* new_name or new_schema; of any kind of object */
    AST_RENAME_COLUMN,     /* name, new_name */
    AST_RENAME_CONSTRAINT, /* name, new_name */

    AST_VALIDATE_CONSTRAINT, /* name */
    AST_ALTER_CONSTRAINT,    /* name, deferrable, deferred */
    AST_SET_STATISTICS,      /* name, statistics_target */
    AST_SET_COLUMN_OPTIONS,  /* name, parameters; RESET too */
    AST_SET_INDEX_OPTIONS,   /* parameters; RESET too */
    AST_SET_IDENTITY,        /* name, column: its identity, and any new generation */
    AST_DROP_IDENTITY,       /* name, if_exists */
    AST_DROP_EXPRESSION,     /* the same */
    AST_CLUSTER_ON,          /* name: of an index; NULL: SET WITHOUT CLUSTER */
    AST_CLUSTER,             /* the statement CLUSTER; name: of an index, or NULL */
};

struct ast_alter_action {
    enum ast_alter_kind kind;
    const char *name, *new_name, *new_schema;
    bool if_exists, cascade;
    struct ast_column_def column;
    struct ast_create_table *add; /* a table of this column or constraint alone */
    bool deferrable, deferred;
    int32_t statistics_target;
    struct ast_parameters parameters;
    struct ast_table_options options;
};

struct ast_alter_table {
    enum ast_relation_kind kind; /* the word behind ALTER: others than tables are only renamed */
    struct ast_relation relation;
    bool if_exists;
    struct ast_alter_action *actions;
    size_t action_count;
};

/* CREATE SEQUENCE, ALTER SEQUENCE. */
struct ast_sequence {
    struct ast_relation relation;
    bool if_exists; /* CREATE: IF NOT EXISTS */
    struct ast_sequence_options options;
    bool temporary;
};

/* CREATE [MATERIALIZED] VIEW, CREATE TABLE ... AS, SELECT ... INTO. */
struct ast_create_as {
    enum ast_relation_kind kind;
    struct ast_relation relation;
    bool replace, if_not_exists;
    bool temporary, unlogged;
    enum ast_on_commit on_commit;
    bool no_data;             /* WITH NO DATA */
    struct ast_names columns; /* count 0: not written */
    const char *query;        /* its text */
    int query_position;       /* of the text's first character */
    struct ast_table_options options;
};

/* REFRESH MATERIALIZED VIEW */
struct ast_refresh {
    struct ast_relation relation;
    bool concurrently, no_data;
};

struct ast_create_schema {
    const char *name, *owner; /* the latter: AUTHORIZATION, or NULL */
    bool if_not_exists;
};

/* COMMENT ON, ALTER ... OWNER TO. */
struct ast_annotation {
    enum ast_relation_kind kind;
    struct ast_relation relation;
    const char *column, *constraint; /* both NULL: the object itself */
    const char *comment, *owner;     /* NULL: none */
    bool if_exists;                  /* OWNER TO only */
};

/* CREATE TYPE ... AS ENUM, ALTER TYPE. */
struct ast_enum {
    struct ast_relation name;
    const char **labels; /* CREATE */
    size_t label_count;
    enum { AST_ENUM_ADD_VALUE, AST_ENUM_RENAME_VALUE } action;
    const char *new_label;
    const char *old_label; /* the renamed label, or the neighbor of the new one; may be NULL */
    bool before, if_not_exists;
};

/* CREATE, DROP and COMMENT ON EXTENSION. */
struct ast_extension {
    const char *tag;
    struct ast_names names;
    bool drop, if_exists;
};

struct ast_truncate {
    struct ast_relation *relations;
    size_t relation_count;
    bool restart; /* RESTART IDENTITY */
    bool cascade;
};

struct ast_drop {
    enum ast_relation_kind kind;
    bool if_exists, cascade;
    struct ast_relation *relations;
    size_t relation_count;
};

enum ast_isolation {
    AST_ISOLATION_DEFAULT,
    AST_READ_UNCOMMITTED,
    AST_READ_COMMITTED,
    AST_REPEATABLE_READ,
    AST_SERIALIZABLE
};

enum ast_access { AST_ACCESS_DEFAULT, AST_READ_WRITE, AST_READ_ONLY };

/* BEGIN, COMMIT, ROLLBACK, savepoints, SET TRANSACTION, SET SESSION CHARACTERISTICS. */
struct ast_transaction {
    enum ast_isolation isolation;
    enum ast_access access;
    bool deferrable, not_deferrable;
    bool start;            /* START TRANSACTION rather than BEGIN: another command tag */
    bool chain;            /* AND CHAIN */
    const char *savepoint; /* SAVEPOINT, ROLLBACK TO, RELEASE: its name */
};

/* SET, SHOW, RESET. The value of SET as text; a list is joined by ", " as PostgreSQL shows it. */
struct ast_variable {
    const char *name;  /* lower case; "all" for SHOW ALL and RESET ALL */
    const char *value; /* NULL: to the default */
    bool local;        /* SET LOCAL */
    int position;
};

struct ast_copy_option {
    const char *name; /* "delimiter" */
    int position;
    const char *value;      /* NULL: not written */
    struct ast_names names; /* of columns */
    bool star;              /* all columns */
};

struct ast_copy {
    bool from; /* FROM STDIN, else TO STDOUT */
    struct ast_relation relation;
    struct ast_names columns;          /* count 0: all */
    const struct ast_statement *query; /* NULL: the relation */
    struct ast_expr *where;
    struct ast_copy_option *options;
    size_t option_count;
};

enum ast_fetch {
    AST_FETCH_ON,       /* the next `rows`, or backwards if there are less than 0 */
    AST_FETCH_ROW,      /* row number `rows`, from the end if it is negative */
    AST_FETCH_FROM_HERE /* the one that is so many further on */
};

/* Prepared statements and cursors: PREPARE, EXECUTE, DEALLOCATE; DECLARE, FETCH, MOVE, CLOSE. */
struct ast_named {
    const char *name;                      /* NULL: all */
    const struct ast_statement *statement; /* that gets the name */
    const struct ast_type **types;         /* of $1, $2... */
    size_t type_count;
    struct ast_exprs args;             /* EXECUTE */
    const struct ast_explain *explain; /* of EXPLAIN EXECUTE, without a statement; else NULL */
    bool scroll, hold;
    enum ast_fetch fetch;
    int64_t rows;
};

/* Numbered as in PostgreSQL. The numbers are stored, and sent between nodes. */
enum ast_table_lock {
    AST_LOCK_ACCESS_SHARE = 1,
    AST_LOCK_ROW_SHARE,
    AST_LOCK_ROW_EXCLUSIVE,
    AST_LOCK_SHARE_UPDATE_EXCLUSIVE,
    AST_LOCK_SHARE,
    AST_LOCK_SHARE_ROW_EXCLUSIVE,
    AST_LOCK_EXCLUSIVE,
    AST_LOCK_ACCESS_EXCLUSIVE
};

/* VACUUM, ANALYZE, CLUSTER without a table, LOCK TABLE, SET CONSTRAINTS. */
struct ast_tables {
    const char *command;
    bool analyze;
    enum ast_table_lock mode;
    bool nowait, deferred;
    struct ast_relation *items; /* none: all */
    size_t count;
};

enum ast_feed_action {
    AST_FEED_READ,
    AST_FEED_COPY,
    AST_FEED_CREATE,
    AST_FEED_ACKNOWLEDGE,
    AST_FEED_DROP,
    AST_HOLD_DROP,
    AST_HOLD_SHOW
};

enum ast_feed_option {
    AST_FEED_CURSOR,
    AST_FEED_INITIAL_SCAN,
    AST_FEED_UNTIL,
    AST_FEED_MAX_ROWS,
    AST_FEED_WAIT,
    AST_FEED_TTL,
    AST_FEED_OPTIONS
};

/* Change feeds and GC holds. */
struct ast_feed {
    enum ast_feed_action action;
    const char *name; /* NULL: not written */
    bool if_exists;   /* CREATE: IF NOT EXISTS */
    struct ast_relation *tables;
    size_t table_count;
    struct ast_expr *options[AST_FEED_OPTIONS]; /* NULL: not written */
};

struct ast_explain {
    bool analyze, verbose, json; /* the last: FORMAT JSON */
    bool costs, timing, summary; /* true unless they are turned off */
    const struct ast_statement *statement;
};

/* In no particular order. Each has a row in sql_statement_table.c (14-sql). */
enum ast_statement_kind {
    AST_SELECT,
    AST_INSERT,
    AST_UPDATE,
    AST_DELETE,
    AST_CREATE_INDEX,
    AST_CREATE_TABLE,
    AST_CREATE_AS,
    AST_CREATE_SCHEMA,
    AST_TRUNCATE,
    AST_REFRESH,
    AST_CREATE_TYPE,
    AST_ALTER_TYPE,
    AST_EXTENSION,
    AST_COMMENT,
    AST_SET_OWNER,
    AST_ALTER_TABLE,
    AST_CREATE_SEQUENCE,
    AST_ALTER_SEQUENCE,
    AST_DROP,
    AST_DROP_INDEX,
    AST_REINDEX,
    AST_DATABASE, /* CREATE, ALTER, DROP */
    AST_ROLE,     /* likewise */
    AST_GRANT,    /* and REVOKE */
    AST_BEGIN,
    AST_COMMIT,
    AST_ROLLBACK,
    AST_SAVEPOINT,
    AST_ROLLBACK_TO,
    AST_RELEASE,
    AST_SET_TRANSACTION,
    AST_SET_SESSION_CHARACTERISTICS,
    AST_SET,
    AST_RESET,
    AST_SHOW,
    AST_SHOW_TABLES,  /* Cairn's own: what our prompt's \dt asks for */
    AST_SHOW_JOBS,    /* Cairn's own: changes of tables that take long */
    AST_CANCEL_JOB,   /* Cairn's own */
    AST_SHOW_COLUMNS, /* Cairn's own: SHOW COLUMNS FROM t, for \d t */
    AST_SET_CONSTRAINTS,
    AST_DISCARD,
    AST_UNLISTEN,
    AST_EXPLAIN,
    AST_COPY,
    AST_FEED,
    AST_PREPARE,
    AST_EXECUTE,
    AST_DEALLOCATE,
    AST_DECLARE,
    AST_FETCH,
    AST_MOVE,
    AST_CLOSE,
    AST_LOCK_TABLE,
    AST_TABLES, /* VACUUM, ANALYZE, CLUSTER without a table */
    AST_PLUGIN  /* of a later chapter (struct sql_grammar), which supplies its row */
};

struct ast_statement {
    enum ast_statement_kind kind;
    struct slice text;      /* its source, without the semicolon; borrows from the parser's input */
    uint32_t param_count;   /* the highest $n in it */
    bool ignores_duplicate; /* it is the body of a DO that catches 42710 */
    const struct ast_with *with;  /* of INSERT, UPDATE, DELETE; NULL: none */
    const struct ast_expr *as_of; /* AS OF SYSTEM TIME; NULL: none */
    bool as_of_has_parameters;
    union {
        struct ast_select *select;
        struct ast_insert *insert;
        struct ast_update *update;
        struct ast_delete *delete_;
        struct ast_create_table *create_table;
        struct ast_create_as *create_as;
        struct ast_create_schema *create_schema;
        struct ast_truncate *truncate;
        struct ast_refresh *refresh;
        struct ast_enum *enumeration;
        struct ast_extension *extension;
        struct ast_annotation *annotation;
        struct ast_alter_table *alter_table;
        struct ast_sequence *sequence; /* CREATE, ALTER */
        struct ast_drop *drop;
        struct ast_create_index *create_index;
        struct ast_drop_index *drop_index;
        struct ast_reindex *reindex;
        struct ast_global *global; /* sql_ast_access.h */
        struct ast_grant *grant;
        struct ast_transaction *transaction;
        struct ast_variable *variable;
        struct ast_relation *relation; /* SHOW COLUMNS */
        struct ast_explain *explain;
        struct ast_copy *copy;
        struct ast_feed *feed;
        struct ast_named *named;
        struct ast_tables *tables;
        struct {
            const struct sql_statement_kind *row;
            const void *tree;
        } plugin;
        uint64_t job_id;
        bool discard_all; /* else PLANS, SEQUENCES or TEMP, of which there is nothing to discard */
    };
};

/* The statements of one query string, in order; empty ones between semicolons are left out. */
struct ast_script {
    struct ast_statement **statements;
    size_t count;
    const char **notices; /* for the client: names that were cut */
    size_t notice_count;
    struct ast_names databases; /* the first parts of three-part names, for the caller to check */
    bool has_unicode_string;    /* U&'...', which older releases cannot read in a stored text */
};

#endif
