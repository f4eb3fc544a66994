/* sql_json_internal.h - finds parts of a JSON text without building its tree.
 *
 * The text must be valid and have no white space around it, which then holds for its parts too.
 * Other text gives unspecified results, but is never read out of bounds. The result of a scan is
 * also unspecified if the statement is cancelled meanwhile (its `struct pace` stops), so call
 * sql_arena_check afterwards. Results borrow the text. */
#ifndef CAIRN_SQL_JSON_INTERNAL_H
#define CAIRN_SQL_JSON_INTERNAL_H

#include "sql_json.h"

struct slice json_trim(struct slice text);
enum json_kind json_kind_of(struct slice text);

/* Iterates over the members of an object or the elements of an array. A scalar has neither. */
struct json_scan {
    struct pace *pace;
    struct slice rest;
    bool is_object;
    struct slice name, value; /* with quotes and escapes */
};
struct json_scan json_scan_of(struct pace *pace, struct slice text);
bool json_scan_next(struct json_scan *scan);
uint32_t json_scan_count(struct pace *pace, struct slice text);

/* As json_unescape, for a name or a value that a scan has found. */
enum status json_scan_string(struct arena *arena, struct slice source, struct slice *out,
                             struct sql_error *error) MUST_CHECK;
/* As json_member and json_element; the result is empty if there is none. With `has_unique_names`,
 * the scan stops at the first match. */
enum status json_scan_member(struct arena *arena, struct slice text, struct slice name,
                             bool has_unique_names, struct slice *out,
                             struct sql_error *error) MUST_CHECK;
struct slice json_scan_element(struct pace *pace, struct slice text, int64_t number);

#endif
