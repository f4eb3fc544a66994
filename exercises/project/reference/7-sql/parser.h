/* parser.h - the syntax tree of a statement. All of it is allocated in the statement's arena. */
#ifndef PROJECT_PARSER_H
#define PROJECT_PARSER_H

#include "arena.h"

enum { COLUMNS_MAX = 16 };

enum type { TYPE_INT, TYPE_TEXT, TYPE_BOOL };

struct value {
    int64_t integer;  /* of INT and BOOL */
    const char *text; /* NULL unless the type is TEXT */
};

enum expr_kind {
    EXPR_LITERAL,
    EXPR_COLUMN,
    EXPR_OR,
    EXPR_AND,
    EXPR_EQ,
    EXPR_NE,
    EXPR_LT,
    EXPR_LE,
    EXPR_GT,
    EXPR_GE,
    EXPR_ADD,
    EXPR_SUBTRACT
};

struct expr {
    enum expr_kind kind;
    struct value literal;
    const char *table, *column; /* `table` is NULL in an unqualified name */
    struct expr *left, *right;
    enum type type;          /* set by expr_bind */
    size_t source, position; /* set by expr_bind: a column's table in the scope, and its place */
};

struct expr_list {
    struct expr **items;
    size_t count;
};

struct column {
    const char *name;
    enum type type;
};

/* The first column is the primary key. */
struct table {
    const char *name;
    struct column columns[COLUMNS_MAX];
    size_t column_count;
};

enum statement_kind { STATEMENT_CREATE, STATEMENT_INSERT, STATEMENT_UPDATE, STATEMENT_SELECT };

struct statement {
    enum statement_kind kind;
    struct table table;     /* only CREATE TABLE has more than the name */
    struct expr_list *rows; /* of INSERT */
    size_t row_count;
    struct expr_list targets; /* the columns that UPDATE sets */
    struct expr_list values;  /* their new values, or the SELECT list, which is empty for "*" */
    const char *joined;       /* the second table, or NULL */
    struct expr *where;       /* includes the join condition; may be NULL */
};

/* Whether the first word is that of a SQL statement. */
bool parser_recognizes(struct arena *arena, const char *text);
/* Returns INVALID for a syntax error. */
enum status parser_parse(struct arena *arena, const char *text, struct statement *out,
                         struct error *error) MUST_CHECK;

#endif
