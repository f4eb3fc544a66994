/* sql_parts.h - the parts of a descriptor, and the SQL texts that are stored in them. */
#ifndef CAIRN_SQL_PARTS_H
#define CAIRN_SQL_PARTS_H

#include "sql_catalog.h"

/* A part can depend only on parts of the kinds listed after its own, so parts are dropped in this
 * order. */
enum sql_part_kind {
    SQL_PART_TRIGGER,
    SQL_PART_FOREIGN_KEY,
    SQL_PART_DEFAULT,
    SQL_PART_CHECK,
    SQL_PART_INDEX,
    SQL_PART_COLUMN,
    SQL_PART_WHOLE
};

/* A catalog object, or a part of one that can be dropped separately. */
struct sql_part {
    uint64_t id; /* of the descriptor */
    enum sql_part_kind kind;
    uint32_t place; /* index in the descriptor's list of that kind; for a default, its column's */
};

static inline struct sql_part sql_whole(uint64_t id) {
    return (struct sql_part){id, SQL_PART_WHOLE, 0};
}

/* Is `inner` the same as `outer`, or a part of it? */
static inline bool sql_part_contains(struct sql_part outer, struct sql_part inner) {
    return outer.id == inner.id && (outer.kind == SQL_PART_WHOLE ||
                                    (outer.kind == inner.kind && outer.place == inner.place));
}

/* The parts that a relation and a domain both have. A domain's one column is its VALUE. */
struct sql_shape {
    const struct sql_table_column *columns;
    const struct sql_table_check *checks;
    uint32_t column_count, check_count;
};

/* Borrows from the object. It is empty for the other kinds. */
struct sql_shape sql_object_shape(const struct sql_object *object);

/* False if the table has no constraint of this name. */
bool sql_table_find_constraint(const struct sql_table *table, const char *name,
                               struct sql_part *out);

/* Copies the descriptor and its lists of parts. SQL_EDIT casts away the const of a member of such a
 * copy. */
struct sql_table *sql_table_copy(struct arena *arena, const struct sql_table *table);
struct sql_object *sql_object_copy(struct arena *arena, const struct sql_object *object);
#define SQL_EDIT(type, member) ((type *)(uintptr_t)&(member))
/* Makes a pointer point to a copy of its `count` items. */
#define SQL_COPY(arena, items, count)                                                              \
    ((items) = arena_dup(arena, items, (count) * sizeof(*(items))))
#define SQL_REMOVE(items, count, place)                                                            \
    memmove(SQL_EDIT(void, (items)[place]), &(items)[(place) + 1],                                 \
            (--(count) - (place)) * sizeof(*(items)))
/* Removes a part from a result of sql_table_copy. Nothing may depend on the part, and the parts
 * after it move up. A primary key is replaced by the hidden key, so the caller must then rewrite
 * the rows. */
void sql_table_remove(struct arena *arena, struct sql_table *copy, struct sql_part part);
/* Appends a hidden column with the next ID, and makes it the primary key. */
void sql_table_use_hidden_key(struct arena *arena, struct sql_table *copy);
/* Renames a result of sql_object_copy. A NULL `schema` or `name` stays unchanged. */
void sql_object_rename(struct arena *arena, struct sql_object *copy, const char *schema,
                       const char *name);
/* Returns the object's name as statements write it. For a function this differs from the
 * descriptor's name (sql_routine_key). */
const char *sql_object_name(const struct sql_object *object);
/* Returns the object's kind as messages name it, such as "table" or "procedure". */
const char *sql_object_noun(const struct sql_object *object);
/* Adjusts keys and indexes after a column was inserted (1) or removed (-1) at `place`. */
void sql_table_shift_columns(struct sql_table *copy, uint32_t place, int by);

/* ---- dependencies ---------------------------------------------------------------------------- */

/* What dropping the referenced object does to the dependent. */
enum sql_strength {
    SQL_DEPENDS_NORMAL,      /* CASCADE drops it; otherwise the statement fails */
    SQL_DEPENDS_EMBEDDED,    /* the same, and its descriptor holds a copy of the object */
    SQL_DEPENDS_WEAK,        /* CASCADE drops it; otherwise it is left broken, with a warning */
    SQL_DEPENDS_REPLACEABLE, /* CASCADE drops it; otherwise it uses an equivalent object */
    SQL_DEPENDS_AUTO,        /* it is dropped silently */
    SQL_DEPENDS_INTERNAL,    /* the same, and it cannot be dropped alone */
};

/* The objects that a definition depends on. */
struct sql_needs {
    struct sql_need {
        uint64_t id;
        enum sql_strength strength;
    } *items;
    size_t count;
};

/* Does nothing if `id` is 0. */
void sql_needs_add(struct arena *arena, struct sql_needs *needs, uint64_t id,
                   enum sql_strength strength);

/* ---- stored texts ---------------------------------------------------------------------------- */

enum sql_text_form {
    SQL_TEXT_RULE,      /* a default, generated column, check, index key or predicate */
    SQL_TEXT_QUERY,     /* of a view */
    SQL_TEXT_BODY,      /* the query of a function that was written as RETURN expression */
    SQL_TEXT_ARGUMENT,  /* the default of a function's argument */
    SQL_TEXT_CONDITION, /* the WHEN of a trigger */
};

struct sql_text {
    struct sql_part part;
    enum sql_text_form form;
    const char **text;            /* points into the descriptor; writable if that is a copy */
    enum sql_type type;           /* to which its value is assigned, or UNKNOWN */
    const struct sql_expr *bound; /* of a rule that can use columns, in a decoded descriptor */
};

struct sql_texts {
    struct sql_text *items;
    size_t count;
};

/* Does nothing if the text is NULL or empty. */
void sql_texts_add(struct arena *arena, struct sql_texts *texts, struct sql_text text);
/* Lists the descriptor's SQL texts whose names were resolved at definition, which excludes quoted
 * function bodies. A view's query or a function's body comes first. */
struct sql_texts sql_object_texts(struct arena *arena, const struct sql_object *object);

#endif
