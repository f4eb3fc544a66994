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

/* The definition of an enum type. A domain (sql_domain.h) is named, numbered and looked up like an
 * enum type, so a domain has such a definition too, but without labels. No value has a domain's
 * `type`. */
struct sql_enum {
    enum sql_type type;
    const char *schema, *name;
    const struct slice *values; /* in ascending order */
    uint32_t count;
    const struct sql_domain *domain; /* its descriptor; NULL: it is an enum type */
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
/* Returns the index in `values` of the value with this label, or -1 if there is none. */
int sql_enum_find(const struct sql_enum *enumeration, struct slice label);
/* A new value that sorts between two others. An empty slice stands for no bound. */
struct slice sql_enum_between(struct arena *arena, struct slice low, struct slice high,
                              struct slice label);
/* The same sort key with another label. */
struct slice sql_enum_relabel(struct arena *arena, struct slice value, struct slice label);
/* Replaces the label of a value, or of each element of an array, by the label that its sort key has
 * in `enumeration`. Fails with 22P02, and leaves *value unchanged, if the definition lacks a sort
 * key. */
enum status sql_enum_renew(struct arena *arena, const struct sql_enum *enumeration,
                           struct sql_datum *value, struct sql_error *error) MUST_CHECK;

/* The first step of input: returns the type as which to parse the input. That is text for an enum,
 * text[] for an array of enums, and otherwise `type`. */
struct sql_typed sql_enum_input_type(struct sql_typed type);
/* The second step: converts the parsed text, or array of texts, to enum values in place. Fails with
 * 22P02 for an unknown label. */
enum status sql_enum_convert(struct arena *arena, const struct sql_enum *enumeration,
                             struct sql_datum *value, struct sql_error *error) MUST_CHECK;

#endif
