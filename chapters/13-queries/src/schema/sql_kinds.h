/* sql_kinds.h - what differs between the kinds of catalog object.
 *
 * Each row of SQL_KINDS (sql_ast_kinds.h) names a struct sql_kind. The code that stores, renames
 * and drops objects works through it. Everything here is pure, and results live in `arena`. */
#ifndef CAIRN_SQL_KINDS_H
#define CAIRN_SQL_KINDS_H

#include "sql_ast_access.h"

struct sql_object;
struct sql_table;
struct sql_copies;
struct sql_needs;
struct sql_texts;

enum { SQL_RANK_MAX = 3 };

struct sql_kind {
    const char *name;                  /* in messages */
    uint32_t class_oid;                /* of the system catalog that lists it */
    const char *undefined, *duplicate; /* SQLSTATEs */
    const char *relkind;               /* in pg_class; NULL: it is not a relation */
    enum ast_grant_target grant_target;
    size_t size_bytes; /* of its struct, which begins with a struct sql_object */
    bool has_rows;
    bool has_row_type; /* a relation whose columns users declare */
    bool is_lockable;  /* by LOCK TABLE */
    int rank;          /* a descriptor embeds copies only of objects of a higher rank */

    /* The operations on the object's own definition. NULL: there is nothing to do. */

    /* The stored form lists the definition as the first of the copies. Makes that list. */
    void (*put_definition)(struct arena *arena, const struct sql_object *object,
                           struct sql_copies *stored);
    /* Fills in the kind's own members from the stored form, and takes the definition out of
     * object->copies. False if the stored form is damaged. */
    bool (*take_definition)(const struct sql_table *stored, struct sql_object *object);
    /* Gives a shallow copy a definition that may be edited. */
    void (*copy)(struct arena *arena, struct sql_object *copy);
    /* Follows a change of copy->schema or copy->name. */
    void (*rename)(struct arena *arena, struct sql_object *copy);
    /* Adds the SQL texts that a rename of another object must rewrite. */
    void (*list_texts)(struct arena *arena, const struct sql_object *object, struct sql_texts *out);
    /* Adds the objects that it depends on, other than those in `uses`. */
    void (*list_needs)(struct arena *arena, const struct sql_object *object, struct sql_needs *out);
    /* Adds what a descriptor that uses the object must hold. Required if the rank is not 0. */
    void (*embed)(struct arena *arena, const struct sql_object *object, struct sql_copies *into);
};

#define X(kind, operations, tag, word) extern const struct sql_kind operations;
SQL_KINDS(X)
#undef X

static inline const struct sql_kind *sql_kind(enum ast_relation_kind kind) {
#define X(kind, operations, tag, word) &(operations),
    static const struct sql_kind *const kinds[] = {SQL_KINDS(X)};
#undef X
    return kinds[kind];
}

/* May a statement about the kind `written` name an object of this kind? A domain is a type too. */
static inline bool sql_kind_is(enum ast_relation_kind kind, enum ast_relation_kind written) {
    return kind == written || (kind == AST_DOMAIN && written == AST_TYPE);
}

/* Does such a statement find the name at all? As in PostgreSQL, a type is no relation, and only a
 * relation with a row type is a type. */
static inline bool sql_kind_is_found_as(enum ast_relation_kind kind,
                                        enum ast_relation_kind written) {
    uint32_t class = sql_kind(written)->class_oid;
    return class == sql_kind(kind)->class_oid ||
           (class == sql_kind(AST_TYPE)->class_oid && sql_kind(kind)->has_row_type);
}

static inline bool sql_kind_may_embed(enum ast_relation_kind kind, enum ast_relation_kind other) {
    return sql_kind(kind)->rank < sql_kind(other)->rank;
}

#endif
