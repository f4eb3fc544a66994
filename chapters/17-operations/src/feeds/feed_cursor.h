/* feed_cursor.h - a position in a change feed, and the token that carries it to the client and
 * back. The server keeps no state between calls, so a client may continue on any node. Pure. */
#ifndef CAIRN_FEED_CURSOR_H
#define CAIRN_FEED_CURSOR_H

#include "buf.h"
#include "hlc.h"

struct feed_cursor {
    hlc_timestamp after;        /* everything up to here was sent; 0: the initial scan is pending */
    hlc_timestamp upto;         /* the end of the current interval; 0: not chosen yet */
    uint64_t table_id;          /* tables with smaller IDs are complete in this interval */
    struct buf key;             /* the next key of that table; empty: the table has not begun */
    hlc_timestamp resume_after; /* versions of that key up to this one were sent */
};

/* Appends the token of a cursor that is inside an interval: letters and digits. */
void feed_cursor_format(const struct feed_cursor *cursor, struct buf *out);
/* Tells a token, even a damaged one, from a timestamp. */
bool feed_cursor_is_token(struct slice text);
/* Overwrites an initialized cursor. False if the token is damaged. The checksum only detects
 * accidents: the caller must check that the key belongs to the table. */
bool feed_cursor_parse(struct slice text, struct feed_cursor *cursor) MUST_CHECK;

#endif
