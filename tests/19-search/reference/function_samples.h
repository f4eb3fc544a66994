/* function_samples.h - arguments of every type for test_function_memory.c.
 *
 * Most values of a variable-length type repeat one unit up to a given size. The units are those
 * that some function expands: separators, escapes, template fields, large exponents. */
#ifndef CAIRN_FUNCTION_SAMPLES_H
#define CAIRN_FUNCTION_SAMPLES_H

#include "sql_datum.h"

enum { SAMPLES_MAX = 96 };

struct samples {
    struct sql_datum values[SAMPLES_MAX];
    const char *names[SAMPLES_MAX];
    size_t count; /* 0: the type has none */
};

/* Fills one entry for each of the SQL_TYPE_COUNT types. No value is larger than about
 * `size_bytes`. The values live in `arena`. */
void samples_make(struct arena *arena, size_t size_bytes, struct samples *by_type);
/* Replaces `out` by texts from which values of the type are read. */
void samples_as_texts(struct arena *arena, size_t size_bytes, enum sql_type type,
                      struct samples *out);

#endif
