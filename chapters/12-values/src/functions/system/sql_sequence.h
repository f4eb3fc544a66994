/* sql_sequence.h - sequences: numbers that are given out once.
 *
 * The arithmetic is here and pure. Where the last number is kept, and that no two sessions get the
 * same, is the matter of whoever implements struct sql_sequences, which functions ask. */
#ifndef CAIRN_SQL_SEQUENCE_H
#define CAIRN_SQL_SEQUENCE_H

#include "sql_datum.h"

struct sql_sequence {
    enum sql_type type; /* INT2, INT4, INT8: how far it may go */
    int64_t increment, minimum, maximum, start;
    int64_t cache; /* values that a session takes at a time */
    bool cycle;
    int64_t last_value;
    bool is_called; /* false: last_value is the next one */
};

/* The next value; false if there is none (and it does not begin again). */
bool sql_sequence_step(struct sql_sequence *sequence, int64_t *value) MUST_CHECK;

/* `oid`: of the sequence. May suspend the coroutine; errors are PostgreSQL's. */
struct sql_sequences {
    void *context;
    /* count values, in the order in which they were given out */
    enum status (*next)(void *context, uint32_t oid, uint32_t count, int64_t *values,
                        struct sql_error *error);
    /* the one that this session got last; oid 0: of any sequence */
    enum status (*current)(void *context, uint32_t oid, int64_t *value, struct sql_error *error);
    enum status (*set)(void *context, uint32_t oid, int64_t value, bool is_called,
                       struct sql_error *error);
};

#endif
