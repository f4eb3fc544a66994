/* feed_delivery.h - the two ways to send a feed: an endless COPY, or a result of bounded size. */
#ifndef CAIRN_FEED_DELIVERY_H
#define CAIRN_FEED_DELIVERY_H

#include "feed_catalog.h"
#include "feed_options.h"

/* Runs READ FEED or COPY (READ FEED), from options->cursor or else from the feed's position. On the
 * session's coroutine. */
enum status feed_deliver(struct sql_context *context, const struct sql_execution_request *request,
                         const struct feed_definition *feed, const struct feed_options *options,
                         struct arena *arena, char *tag, struct sql_error *error) MUST_CHECK;
/* Sends one result row. */
enum status feed_give_row(struct sql_context *context, const struct sql_datum *values,
                          uint32_t count, struct sql_error *error) MUST_CHECK;

#endif
