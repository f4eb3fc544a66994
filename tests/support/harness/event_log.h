/* event_log.h - records what happens in a test's fixture, for a film of the failing run.
 *
 * If $CAIRN_EVENTS names a file, the first line of that file lists the lanes, and each further line
 * is an event in the format of exercises/tool/films/film.py. Otherwise nothing is recorded. Every
 * line is written at once, so a crash loses none. Lanes count from 1. Text must need no escaping in
 * JSON. */
#ifndef CAIRN_EVENT_LOG_H
#define CAIRN_EVENT_LOG_H

#include <stddef.h>
#include <stdint.h>

enum { EVENT_LANES_MAX = 8, EVENT_FACTS_MAX = 8, EVENT_TEXT_BYTES = 256 };

/* Discards the previous run's events. The lanes are "NOUN 1" to "NOUN count", and then `client`,
 * unless it is NULL. Events in other lanes are ignored. */
void event_log_begin(const char *noun, size_t count, const char *client);
void event_log_end(void);
bool event_log_is_on(void);

/* Sets the JSON object that later events show for this lane. */
void event_log_set_state(uint64_t lane, const char *object);
/* `text` continues a sentence that begins with the lane's name: "loses power". */
void event_log_local(uint64_t lane, const char *text);
/* The same, unless this text is the last that was recorded for the lane's fact of that number. */
void event_log_fact(uint64_t lane, size_t fact, const char *text);
/* Omits a message that repeats the previous one on its link, as heartbeats do. */
void event_log_message(uint64_t from, uint64_t to, const char *text, bool lost);

#endif
