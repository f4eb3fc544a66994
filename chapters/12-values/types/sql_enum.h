/* sql_enum.h - enum types: ordered sets of labels, defined by CREATE TYPE.
 *
 * A value is stored as its sort key, a zero byte and its label. So it is compared, indexed and
 * printed without the catalog, also at the ranges; only input needs the type's definition. There is
 * always room between two sort keys, so adding a label changes no stored value. Renaming a label
 * does, and rewrites the tables. PostgreSQL makes the opposite choice: it stores an OID, and looks
 * up the label for output.
 *
 * Nothing here reads the catalog. Results live in `arena` or borrow from the definition. */
#ifndef CAIRN_SQL_ENUM_H
#define CAIRN_SQL_ENUM_H

#include "sql_datum.h"

enum { SQL_ENUM_LABELS_MAX = 2000 };

/* A domain (sql_domain.h) is named, numbered and found like an enum type, so it has such an entry
 * too. It has no labels, and no value has its `type`. */
struct sql_enum {
    enum sql_type type;
    const char *schema, *name;
    const struct slice *values; /* in ascending order */
    uint32_t count;
    const struct sql_table *domain; /* its descriptor; NULL: it is an enum type */
};

/* Identifies an enum type: by name, or by `type` if the name is NULL. */
struct sql_enum_key {
    enum sql_type type;
    const char *schema, *name;
    bool needs_usage; /* a user wrote the name: a domain requires USAGE on its schema */
};
/* NULL if none of the definitions matches. A name matches only with its schema. */
const struct sql_enum *sql_enum_search(const struct sql_enum *enums, uint32_t count,
                                       struct sql_enum_key key);

struct slice sql_enum_label(struct slice value);
/* The index in `values`, or -1. */
int sql_enum_find(const struct sql_enum *enumeration, struct slice label);
/* A new value that sorts between two others. An empty slice stands for no bound. */
struct slice sql_enum_between(struct arena *arena, struct slice low, struct slice high,
                              struct slice label);
/* The same sort key with another label. */
struct slice sql_enum_relabel(struct arena *arena, struct slice value, struct slice label);
/* Gives a value, or an array of values, the labels that their sort keys have in this definition.
 * 22P02 if it lacks a key, and then *value is unchanged. */
enum status sql_enum_renew(struct arena *arena, const struct sql_enum *enumeration,
                           struct sql_datum *value, struct sql_error *error) MUST_CHECK;

/* Input takes two steps. It is parsed as this type: text or text[] for enums, else `type`. */
struct sql_typed sql_enum_input_type(struct sql_typed type);
/* Then the text, or array of texts, is converted in place. 22P02 for an unknown label. */
enum status sql_enum_convert(struct arena *arena, const struct sql_enum *enumeration,
                             struct sql_datum *value, struct sql_error *error) MUST_CHECK;

#endif
