/* feed_key.h - writes the columns of a stored primary key as JSON.
 *
 * A deletion has no row, so everything is decoded from the key itself. Two keys get the same text
 * only if they are equal. */
#ifndef CAIRN_FEED_KEY_H
#define CAIRN_FEED_KEY_H

#include "row_codec.h"
#include "sql_registry.h"

/* Reads one key column and appends its value. On malformed bytes `key` enters its failed state, and
 * the output is undefined. Fails with 53200 if the memory budget is exceeded. May suspend, to let
 * other coroutines run. */
enum status feed_key_put_column(struct reader *key, enum sql_type type,
                                const struct sql_clock *clock, struct arena *scratch,
                                struct buf *out, struct sql_error *error) MUST_CHECK;

#endif
