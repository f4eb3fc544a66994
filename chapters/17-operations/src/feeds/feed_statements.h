/* feed_statements.h - executes the statements for change feeds and GC holds.
 *
 *   feed_execute
 *     feed_options_evaluate            the WITH clause
 *     feed_resolve_tables, feed_load   the tables and the position
 *     feed_deliver                     polls, as a COPY or as one result
 *       feed_origin_check              starts over after a restore or a recovery
 *       feed_reader_advance            one interval, by the rules of feed_rules.h
 *         feed_encode_change           one message */
#ifndef CAIRN_FEED_STATEMENTS_H
#define CAIRN_FEED_STATEMENTS_H

#include "sql_session.h"

/* Executes one statement; for sql_server_options.execute_feed. */
enum status feed_execute(struct sql_session *session, const struct sql_execution_request *request,
                         struct arena *arena, char *tag, struct sql_error *error) MUST_CHECK;

#endif
