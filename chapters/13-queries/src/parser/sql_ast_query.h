/* sql_ast_query.h - the syntax trees of expressions, queries, INSERT, UPDATE and DELETE.
 *
 * Part of sql_ast.h, which states the invariants. */
#ifndef CAIRN_SQL_AST_QUERY_H
#define CAIRN_SQL_AST_QUERY_H

#include "slice.h"
#include "sql_ast_kinds.h"
#include "sql_collation.h"
#include "sql_window.h"

enum {
    SQL_NAME_MAX = 63,   /* bytes, without the NUL: NAMEDATALEN - 1 */
    SQL_DEPTH_MAX = 128, /* nesting of expressions: what fits a coroutine's stack under ASan */
    SQL_PARAM_MAX = 65535
};

/* The overloads of a name in a schema are numbered from 1 (sql_overload.h). #0 is SQL_ANY_SLOT. */
enum { SQL_SLOTS_MAX = 32, SQL_ANY_SLOT = UINT8_MAX };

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
    AST_ROW,           /* args: (a, b) or ROW(a) */
    AST_ARRAY,         /* args: the elements; perhaps arrays themselves */
    /* args[0][args[1]:args[2]][...]. If both bounds are the same node, this is a subscript and not
     * a slice. An omitted bound is AST_DEFAULT. `name` is the name of a field, or NULL. */
    AST_SUBSCRIPT,
    AST_QUANTIFIED, /* args[0] op ANY (args[1]); negated: ALL */
    AST_SUBQUERY,   /* query, in parentheses: its one value */
    AST_EXISTS,     /* query */
    AST_COLLECT,    /* ARRAY(query) */
    AST_ANY,        /* args[0] op ANY (query); IN is = ANY; negated: NOT IN */
    AST_ALL,        /* args[0] op ALL (query) */
    AST_CALL,       /* name (schema), args, star, distinct, filter, over */
    AST_FIELD,      /* (args[0]).name; star: (args[0]).* */
    AST_GROUPING,   /* grouping(args) */
    AST_NAMED,      /* name => args[0]; only as an argument of AST_CALL */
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

/* An expression. The comments in enum ast_expr_kind say which members each kind uses. Keep this
 * struct small: a long INSERT has hundreds of thousands of nodes. */
struct ast_expr {
    enum ast_expr_kind kind;
    int position;                /* of the operator for operators, else of the first token */
    uint32_t depth;              /* 1 for a leaf */
    bool negated;                /* IS NOT ..., NOT IN, NOT BETWEEN */
    bool symmetric;              /* BETWEEN SYMMETRIC */
    bool is_plain_call;          /* written as name(...), unlike TRIM or AT TIME ZONE */
    bool of_procedure;           /* the call of a CALL statement */
    bool star, distinct;         /* count(*), count(DISTINCT x) */
    bool within;                 /* mode() WITHIN GROUP (ORDER BY x): x is the last argument, too */
    bool ordered;                /* string_agg(x, ',' ORDER BY y): `over` holds only the order */
    bool is_parenthesized_field; /* (old).a */
    uint8_t slot;                /* of a call with a mark, as in public.f#2(x); 0: it has none */
    enum sql_collation collation; /* the COLLATE after it, or NONE */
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

/* An argument of a call, without its name. */
static inline const struct ast_expr *ast_argument_value(const struct ast_expr *argument) {
    return argument->kind == AST_NAMED ? argument->args.items[0] : argument;
}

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

/* The join type, which says which side keeps the rows that have no match. */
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
    bool lateral; /* LATERAL: the subquery may refer to earlier FROM items */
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
    const char *base; /* the named window that this one extends, or NULL */
    bool whole;       /* OVER w, without parentheses: exactly the window `base` */
    struct ast_exprs partition;
    struct ast_order *order;
    size_t order_count;
    bool has_frame;
    struct sql_frame frame;
    struct ast_expr *start, *end; /* x PRECEDING, x FOLLOWING; or NULL */
};

enum ast_lock_strength { AST_KEY_SHARE, AST_SHARE, AST_NO_KEY_UPDATE, AST_UPDATE_LOCK };
enum ast_lock_wait { AST_LOCK_WAIT, AST_LOCK_SKIP, AST_LOCK_NOWAIT };

/* A locking clause: FOR UPDATE, FOR NO KEY UPDATE, FOR SHARE or FOR KEY SHARE. */
struct ast_lock {
    enum ast_lock_strength strength;
    enum ast_lock_wait wait;
    struct ast_names of; /* count 0: all */
};

/* A common table expression: one item of WITH. */
struct ast_with_item {
    const char *name;
    int position;
    struct ast_names columns;
    bool materialized; /* AS MATERIALIZED */
    bool recursive;
    struct ast_select *query;          /* either this or `write` is set */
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
    uint32_t depth; /* nesting depth of set operations */
    bool distinct;
    struct ast_exprs distinct_on;
    struct ast_target *targets; /* may be none: SELECT FROM t is valid */
    size_t target_count;
    struct ast_from **from; /* separated by commas */
    size_t from_count;
    bool is_join;   /* it stands for a join with an alias, and its `*` was not written */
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

/* One assignment of SET. The parser turns (a, b) = (x, y) into a = x, b = y. */
struct ast_assignment {
    const char *column;
    int position, row_column, row_width; /* the last two: in (a, b) = (query); else 0 */
    struct ast_expr *value;
};

struct ast_assignments {
    struct ast_assignment *items;
    size_t count;
};

/* ON CONFLICT. `target` or `constraint` selects the unique index; with neither, any applies. */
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

#endif
