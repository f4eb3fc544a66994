/* sql_expansion.h - what short forms in a text stand for, and the text with them written out.
 *
 * `SELECT * FROM t` says something else once t has another column, or the search path another t. A
 * view must not: it is kept as `SELECT t.a, t.b FROM public.t`. Likewise '2024-01-01' is another
 * moment in another time zone: it is kept with its offset. */
#ifndef CAIRN_SQL_EXPANSION_H
#define CAIRN_SQL_EXPANSION_H

#include "arena.h"
#include "buf.h"
#include "slice.h"
#include "sql_datum.h"
#include "sql_error.h"

/* As a number of tokens: a function's name with its schema and mark, up to the parenthesis. */
enum { SQL_FUNCTION_NAME_TOKENS = INT32_MAX };

struct sql_expansion {
    int position;
    int tokens; /* of what it takes the place of: `t.*`, `t.a`, a string; 0: it goes before them */
    const char *text;
    bool is_name; /* replaces a name */
};

/* A place in the text that may have to change when an object is renamed. */
struct sql_mention {
    enum {
        SQL_MENTION_FROM,    /* a relation in FROM; `name` is NULL if it has an alias */
        SQL_MENTION_NAME,    /* any other name of an object */
        SQL_MENTION_LABEL,   /* a function's name before that of argument number `value` */
        SQL_MENTION_LITERAL, /* `value` is of an enum type, or of regclass or its kin */
        SQL_MENTION_OUTPUT,  /* where the alias of an output or function called `name` is missing */
        /* the alias of a function that returns the rows of a relation; `name` is the function's if
         * that alias is missing */
        SQL_MENTION_RESULT,
    } kind;
    int position;
    uint64_t id; /* of the object's descriptor; 0: it has none */
    const char *name;
    struct sql_datum value;
};

/* Noted by the binder (struct sql_build). */
struct sql_expansions {
    struct sql_expansion *items;
    size_t count;
    uint64_t *tables; /* the ids of those that the text names */
    size_t table_count;
    struct sql_mention *mentions;
    size_t mention_count;
    uint64_t meaning; /* a hash of the columns that its names stand for, and of their types */
    bool needs_keys;  /* it shows columns that follow from a primary key in its GROUP BY */
    bool is_stored;   /* the text is new, and goes into a descriptor */
    bool of_rule;     /* the text speaks of one table's row, and is kept with that table */
    bool is_pinned;   /* the text has been written out already */
    struct sql_shown_calls *shown; /* sql_overload.h; NULL: the text is not to be printed */
};

void sql_expansions_add(struct arena *arena, struct sql_expansions *expansions,
                        struct sql_expansion expansion);

/* Adds the IDs of the mentioned objects to a list without duplicates, made by ARENA_GROW. */
void sql_mentioned_ids(struct arena *arena, const struct sql_expansions *expansions, uint64_t **ids,
                       size_t *count);

/* Rewrites the text, which must be one that could be parsed. */
enum status sql_expand(struct arena *arena, struct slice text, struct sql_expansions *expansions,
                       const char **out, struct sql_error *error) MUST_CHECK;

#endif
