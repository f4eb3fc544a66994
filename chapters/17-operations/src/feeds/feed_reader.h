/* feed_reader.h - reads the changes of a feed's tables, one interval at a time.
 *
 * The reader pulls pages from the ranges and passes them to its client. Ranges and writers know
 * nothing about it, so a slow client delays only its own reader. On the session's coroutine. */
#ifndef CAIRN_FEED_READER_H
#define CAIRN_FEED_READER_H

#include "feed_catalog.h"
#include "feed_cursor.h"

/* Zero-filled, except for the first group of fields. */
struct feed_reader {
    struct sql_context *context;
    struct budget *memory;
    const struct feed_definition *feed;
    struct feed_cursor cursor;
    /* Reaching either limit stops the reader, even inside an interval. */
    uint64_t max_messages, max_bytes;
    /* Delivers a message, which it may modify. May suspend. */
    enum status (*emit)(struct sql_context *context, struct buf *message, struct sql_error *error);

    uint64_t messages, size_bytes; /* emitted so far */
    struct txn *base;              /* reads at cursor.after, and holds back garbage collection */
    struct txn *head;              /* the same at cursor.upto */
};

/* Emits the rest of the current interval, or else a new one that ends at `target` or at an earlier
 * schema change. Afterwards cursor.upto is 0 unless a limit was reached. Fails if changes have been
 * garbage collected (72000), or a table does not exist in the interval (42P01). */
enum status feed_reader_advance(struct feed_reader *reader, hlc_timestamp target,
                                struct sql_error *error) MUST_CHECK;
/* Emits the resolved timestamp, or the token for continuing an unfinished interval. */
enum status feed_reader_checkpoint(struct feed_reader *reader, struct sql_error *error) MUST_CHECK;
void feed_reader_deinit(struct feed_reader *reader);
/* Sets and returns the error 72000 (snapshot too old): the changes after `position` have been
 * garbage collected. */
enum status feed_too_old(hlc_timestamp position, struct sql_error *error) MUST_CHECK;

#endif
