/* dedup.h - at-most-once execution (Ongaro's thesis, section 6.3).
 *
 * `clients` maps a client's name to its latest sequence number and the reply to it. The table is
 * part of the state machine, so it is recovered and replicated together with the data. */
#ifndef PROJECT_DEDUP_H
#define PROJECT_DEDUP_H

#include "command.h"
#include "map.h"

/* The reply to a duplicate, valid as long as `arena`; NULL if the command is new. */
const char *dedup_lookup(const struct map *clients, struct arena *arena,
                         const struct command *command);
void dedup_record(struct map *clients, struct arena *arena, const struct command *command,
                  const char *reply);

#endif
