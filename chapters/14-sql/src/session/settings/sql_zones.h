/* sql_zones.h - the machine's time zones, and which one a session's clock shows.
 *
 * All that /usr/share/zoneinfo has is read when the node starts, half a megabyte: no statement
 * waits for a disk because of a name. Where there is nothing, there is UTC, and the rules that
 * clients write ("CET-1CEST,M3.5.0,M10.5.0/3"). */
#ifndef CAIRN_SQL_ZONES_H
#define CAIRN_SQL_ZONES_H

#include "env.h"
#include "sql_session_internal.h"

struct sql_zones;

struct sql_zones *sql_zones_read(struct env *env);
void sql_zones_free(struct sql_zones *zones);
const struct time_zones *sql_zones_known(const struct sql_zones *zones);

/* SET TIME ZONE: another value is to be kept in place of *value, as in "+2", 'europe/berlin'. It is
 * written to `spelled`. 22023 if there is no such zone. */
enum { SQL_ZONE_SPELLED_MAX = 80 };
enum status sql_zone_spell(const struct sql_session *session, const char **value,
                           char spelled[SQL_ZONE_SPELLED_MAX], struct sql_error *error) MUST_CHECK;
/* Sets the session's clock by a value that was spelled. */
void sql_zone_changed(struct sql_session *session, const char *value);

#endif
