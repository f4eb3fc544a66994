/* sql_array.h - arrays: values of one type in up to six dimensions, numbered from any number on.
 *
 * In columns, in rows and between nodes an array is bytes: its dimensions, then each element as
 * rows store it (row_codec.h). Functions open it, which makes a datum of every element, and close
 * what they have made. An array without elements has no dimensions. */
#ifndef CAIRN_SQL_ARRAY_H
#define CAIRN_SQL_ARRAY_H

#include "codec.h"
#include "sql_datum.h"

enum { SQL_ARRAY_DIMENSIONS_MAX = 6 };

struct sql_array {
    enum sql_type element;
    uint32_t dimensions;
    uint32_t lengths[SQL_ARRAY_DIMENSIONS_MAX];
    int32_t first[SQL_ARRAY_DIMENSIONS_MAX]; /* the number of the first element */
    uint32_t count;                          /* the product of the lengths */
    struct sql_datum *elements;              /* the last dimension's index runs fastest */
};

/* All but the elements: they follow in the reader (row_element_get), for who needs one at a
 * time. */
struct reader sql_array_read(const struct sql_datum *datum, struct sql_array *out);
/* Text and digits borrow from `datum`, the rest is in `arena`. 53200 when that is spent. */
enum status sql_array_open(struct arena *arena, const struct sql_datum *datum,
                           struct sql_array *out, struct sql_error *error) MUST_CHECK;
/* out->type and out->text; in `arena`. */
enum status sql_array_close(struct arena *arena, const struct sql_array *array,
                            struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* One dimension, numbered from 1, of `count` elements; borrows them. */
struct sql_array sql_array_of(enum sql_type element, struct sql_datum *elements, uint32_t count);

/* Arrays of one shape become the parts of one with a dimension more; 2202E with `message` if their
 * shapes differ or one is NULL. out->type is set. */
enum status sql_array_nest(struct arena *arena, const struct sql_datum *args, uint32_t count,
                           const char *message, struct sql_datum *out,
                           struct sql_error *error) MUST_CHECK;
/* The values that an item of a list stands for, of which some have the type `type`: itself, or all
 * of its elements, if it is an array of such. */
enum status sql_array_members(struct arena *arena, struct sql_datum *item, enum sql_type type,
                              struct sql_array *out, struct sql_error *error) MUST_CHECK;
/* Appends `bracket` for each dimension that begins (behind it: ends) at element `i`. */
void sql_array_put_edges(const struct sql_array *array, uint32_t i, char bracket, struct buf *out);
/* As sql_datum_compare and sql_datum_hash, at a pace (pace_give_way), which may be NULL. */
int sql_array_compare(struct pace *pace, const struct sql_datum *a, const struct sql_datum *b);
uint64_t sql_array_hash(struct pace *pace, const struct sql_datum *value);
/* The modifier is that of the elements. */
enum status sql_array_apply_typmod(struct arena *arena, int32_t typmod, bool explicit_cast,
                                   struct sql_datum *datum, struct sql_error *error) MUST_CHECK;

#endif
