/* sql_json.h - texts of JSON: taken apart, put in PostgreSQL's canonical form, compared.
 *
 * A value of type json is its text as it was given. One of type jsonb is a text too, the canonical
 * one: members by length and bytes of their names, each name once, numbers as numeric prints them,
 * one blank behind `:` and `,`. So both types share all that is below, and a part of a canonical
 * text is canonical.
 *
 * Nothing here recurses: how deep values are nested is limited by memory alone. Trees live in the
 * arena given and borrow the text. Work goes on at the pace of the arena, whose budget is checked;
 * errors are PostgreSQL's (22P02 with the token that is wrong). */
#ifndef CAIRN_SQL_JSON_H
#define CAIRN_SQL_JSON_H

#include "arena.h"
#include "buf.h"
#include "sql_error.h"

/* In the order in which jsonb sorts. */
enum json_kind {
    JSON_NULL,
    JSON_STRING,
    JSON_NUMBER,
    JSON_FALSE,
    JSON_TRUE,
    JSON_ARRAY,
    JSON_OBJECT
};

struct json {
    enum json_kind kind;
    bool is_member;
    uint32_t count;      /* of elements or members */
    struct slice source; /* its text, with quotes and escapes */
    struct slice name;   /* of a member; unescaped */
    union {
        struct slice text; /* what a string stands for */
        struct {
            struct json *first, *last; /* elements or members; NULL: there are none */
        };
    };
    struct json *parent, *next; /* NULL: the whole; the last one */
};

enum status json_parse(struct arena *arena, struct slice text, struct json **out,
                       struct sql_error *error) MUST_CHECK;
/* Is it JSON? More lenient than json_parse, as type json is: "\ud800" is no text, but JSON. */
enum status json_check(struct arena *arena, struct slice text, struct sql_error *error) MUST_CHECK;

/* The member of that name, the last one if there are several, or the element of that number,
 * counted from 0, or from the end if it is negative. NULL: there is none. */
struct json *json_member(const struct json *node, struct slice name);
struct json *json_element(const struct json *node, int64_t number);

/* What a string stands for; borrows if it has no escapes. 22P05 for \u0000, 22P02 for half of a
 * surrogate pair. */
enum status json_unescape(struct arena *arena, struct slice source, struct slice *out,
                          struct sql_error *error) MUST_CHECK;
/* Appends `text` as a string: in quotes, with escapes. */
void json_put_string(struct pace *pace, struct slice text, struct buf *out);

/* Makes a tree canonical: orders the members, of those of one name the last one stays. 22003 for
 * numbers that are too large for numeric. */
enum status json_canonize(struct arena *arena, struct json *top,
                          struct sql_error *error) MUST_CHECK;
/* Appends the canonical form of a text. */
enum status json_put_canonical(struct arena *arena, struct slice text, struct buf *out,
                               struct sql_error *error) MUST_CHECK;
/* Appends a tree: in canonical form if its text was, on many lines, or without null members. */
enum json_style { JSON_PLAIN, JSON_PRETTY, JSON_WITHOUT_NULLS };
enum status json_print(struct arena *arena, const struct json *top, enum json_style style,
                       struct buf *out, struct sql_error *error) MUST_CHECK;

/* Appends bytes that sort as canonical texts do by the operators of jsonb. */
void json_put_sorted(struct slice text, struct buf *out);

#endif
