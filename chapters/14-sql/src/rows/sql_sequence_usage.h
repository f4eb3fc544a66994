/* sql_sequence_usage.h - which sequences are busy on this node.
 *
 * A sequence is busy once nextval has been called 16 times without a pause of 100 ms. Only a busy
 * sequence reserves a window (sql_sequence_store.h). After such a pause, a coroutine writes the
 * true last value back, so that a quiet sequence loses no values when its leader changes.
 *
 * On the loop; nothing here suspends. */
#ifndef CAIRN_SQL_SEQUENCE_USAGE_H
#define CAIRN_SQL_SEQUENCE_USAGE_H

#include <stdint.h>

struct sql_server;

/* Bracket each call of nextval. Returns whether the sequence is busy, which it never is below
 * feature level 8, or if no coroutine is free. */
bool sql_sequence_usage_begin(struct sql_server *server, uint64_t id);
void sql_sequence_usage_end(struct sql_server *server, uint64_t id);

/* For a node whose sessions have ended: starts to write back every window without that pause. */
void sql_sequence_usage_write_back(struct sql_server *server);
/* Whether a window may still have to be written back. A node that stops should wait for that. */
bool sql_sequence_usage_any_busy(const struct sql_server *server);
/* After the last session has ended. Windows that are still open stay so. */
void sql_sequence_usage_stop(struct sql_server *server);

#endif
