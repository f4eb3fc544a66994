/* sql_json_path.h - a subset of the SQL/JSON path language: PostgreSQL 15, section 9.16.2.
 *
 *   path       [lax | strict] (value | predicate)
 *   predicate  value comparison value | exists (value) | ! (predicate) | predicate && predicate
 *              | predicate || predicate | value like_regex string [flag string]
 *   value      literal | ($ | @ | $name) accessor...
 *   accessor   .name | .* | [integer] | [last] | [*] | ? (predicate)
 *
 * A value of type jsonpath is stored as its canonical text, and parsed again for each use. */
#ifndef CAIRN_SQL_JSON_PATH_H
#define CAIRN_SQL_JSON_PATH_H

#include "sql_json.h"
#include "sql_regex.h"

/* Limits the number of nodes in a path, and thereby the recursion depth of code that walks it. */
enum { JSON_PATH_NODES_MAX = 128 };

enum json_path_kind {
    /* A value begins with one of these. */
    JSON_PATH_ROOT,
    JSON_PATH_CURRENT,
    JSON_PATH_VARIABLE, /* name */
    JSON_PATH_LITERAL,  /* literal */
    /* Accessors follow it through `next`. */
    JSON_PATH_MEMBER, /* name */
    JSON_PATH_ALL_MEMBERS,
    JSON_PATH_ELEMENT, /* index */
    JSON_PATH_LAST_ELEMENT,
    JSON_PATH_ALL_ELEMENTS,
    JSON_PATH_FILTER, /* left */
    /* Predicates: first those of one operand, then the binary ones by descending precedence. */
    JSON_PATH_EXISTS,     /* left */
    JSON_PATH_NOT,        /* left */
    JSON_PATH_LIKE_REGEX, /* left, regex; literal: the pattern; name: the flags */
    JSON_PATH_COMPARISON, /* left, right; name: == != < <= > >= */
    JSON_PATH_AND,        /* left, right, name */
    JSON_PATH_OR          /* the same */
};

struct json_path_node {
    enum json_path_kind kind;
    struct slice name;
    int32_t index;
    struct json *literal;
    struct sql_regex *regex;
    struct json_path_node *left, *right, *next;
};

struct json_path {
    bool strict;
    struct json_path_node *top;
};

static inline bool json_path_is_predicate(const struct json_path_node *node) {
    return node->kind >= JSON_PATH_EXISTS;
}

/* The tree lives in `arena` and borrows `text`, which is valid UTF-8. 42601 for a syntax error,
 * 0A000 for a construct outside the subset, 54001 beyond JSON_PATH_NODES_MAX, 2201B for a
 * malformed regular expression. */
enum status json_path_parse(struct arena *arena, struct slice text, struct json_path *out,
                            struct sql_error *error) MUST_CHECK;
/* The same, with these rules for its regular expressions. */
enum status json_path_parse_in_locale(struct arena *arena, struct slice text,
                                      struct sql_regex_rules rules, struct json_path *out,
                                      struct sql_error *error) MUST_CHECK;

#endif
