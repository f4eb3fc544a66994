/* machine.h - the state machine. It is deterministic and does no I/O: the same commands in the same
 * order produce the same state and replies. A zero-filled machine is empty. */
#ifndef PROJECT_MACHINE_H
#define PROJECT_MACHINE_H

#include "arena.h"
#include "map.h"
#if STAGE >= 6
#include "oracle.h"
#include "participant.h"
#endif

struct machine {
#if STAGE >= 6
    struct participant data;
    struct oracle oracle;
#else
    struct map data;
#endif
#if STAGE >= 2
    struct map clients; /* see dedup.h */
#endif
};

/* Executes a command. The reply is valid as long as `arena`. */
const char *machine_apply(struct machine *machine, struct arena *arena, const char *line);
#if STAGE >= 4
/* Appends a snapshot of the whole state. */
void machine_save(const struct machine *machine, struct buf *out);
/* Replaces the whole state with a snapshot. */
void machine_load(struct machine *machine, struct slice snapshot);
#endif

#endif
