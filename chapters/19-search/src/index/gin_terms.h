/* gin_terms.h - the terms of a value, and the entries of a row.
 *
 * An entry's key is the index's prefix, one byte for the number of the column, the term as
 * put_ordered_bytes writes it, and the row's key. So the entries of a term are neighbours, in the
 * order of their rows, and two rows never share a key. A term longer than GIN_TERM_BYTES is cut,
 * and gets a hash of the whole. A NULL has no terms. All of this is stored, and must not change.
 *
 * Results are in the arena. Functions that return a status may yield, through the arena's pace
 * (budget.h). */
#ifndef CAIRN_GIN_TERMS_H
#define CAIRN_GIN_TERMS_H

#include "sql_index_method.h"
#include "sql_inverted.h"

enum { GIN_TERM_BYTES = 128, GIN_TERMS_MAX = 65536 /* distinct ones, of one value */ };

/* Zero-filled but for the arena at first. */
struct gin_terms {
    struct arena *arena;
    struct slice *items;
    uint32_t count;
};

/* Appends a term. Borrows its bytes, unless it is longer than GIN_TERM_BYTES and gets truncated. */
void gin_terms_add(struct gin_terms *terms, struct slice term);
/* Sorts the terms in ascending order and removes duplicates. */
enum status gin_terms_sort(struct gin_terms *terms, struct sql_error *error) MUST_CHECK;
/* Adds the terms that an index of this class has for `value`, which must not be NULL. */
enum status gin_terms_of_value(struct gin_terms *terms, enum sql_gin_class class,
                               const struct sql_datum *value, struct sql_error *error) MUST_CHECK;

/* An array has one term for each element that is not NULL. If it has none, it has the empty term
 * instead, which this function does not add. */
enum status gin_terms_of_elements(struct gin_terms *terms, const struct sql_datum *array,
                                  struct sql_error *error) MUST_CHECK;
/* The term of jsonb_ops for a top-level key or string. */
void gin_terms_add_json_key(struct gin_terms *terms, struct slice key);
struct trigrams;
void gin_terms_add_trigrams(struct gin_terms *terms, const struct trigrams *trigrams);

/* Appends what the keys of an index's column begin with. */
void gin_put_column(struct buf *out, const struct sql_table *table, const struct sql_index *index,
                    uint32_t column);
/* As sql_inverted_ops.entries. */
enum status gin_entries(struct arena *arena, const struct sql_table *table,
                        const struct sql_index *index, const struct sql_datum *row,
                        struct sql_entry_list *out, struct sql_error *error) MUST_CHECK;

#endif
