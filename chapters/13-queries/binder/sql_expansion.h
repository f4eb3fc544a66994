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
#include "sql_enum.h"
#include "sql_error.h"

struct sql_expansion {
    int position;
    int tokens; /* of what it takes the place of: `t.*`, `t.a`, a string; 0: it goes before them */
    const char *text;
    bool is_name; /* replaces the name of a type or function */
};

/* Where a FROM clause names a table. */
struct sql_table_mention {
    uint64_t table_id;
    int position;
    bool has_alias;
};

/* Noted by the binder (struct sql_build). */
struct sql_expansions {
    struct sql_expansion *items;
    size_t count;
    uint64_t *tables; /* the ids of those that the text names */
    size_t table_count;
    struct sql_table_mention *mentions;
    size_t mention_count;
    const struct sql_enum *renamed; /* write this type with its new name and labels; may be NULL */
    uint64_t meaning; /* a hash of the columns that its names stand for, and of their types */
    bool needs_keys;  /* it shows columns that follow from a primary key in its GROUP BY */
    bool is_stored;   /* the text is new, and goes into a descriptor */
    bool of_rule;     /* the text speaks of one table's row, and is kept with that table */
    const struct sql_expr **object_names; /* its regclass and regtype literals, as constants */
    size_t object_name_count;
};

void sql_expansions_add(struct arena *arena, struct sql_expansions *expansions,
                        struct sql_expansion expansion);

/* Appends the text, which must be one that could be parsed. */
enum status sql_expand(struct arena *arena, struct slice text, struct sql_expansions *expansions,
                       struct buf *out, struct sql_error *error) MUST_CHECK;

#endif
