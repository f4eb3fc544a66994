/* command.h - the parser for single-key requests. */
#ifndef PROJECT_COMMAND_H
#define PROJECT_COMMAND_H

#include "arena.h"

enum command_kind {
    COMMAND_GET,
    COMMAND_PUT,
    COMMAND_DEL,
#if STAGE >= 2
    COMMAND_ADD,
#endif
};

struct command {
    enum command_kind kind;
    const char *key;
    const char *value; /* of PUT; otherwise "" */
#if STAGE >= 2
    int64_t amount;     /* of ADD */
    const char *client; /* NULL without the prefix ONCE */
    int64_t sequence;
#endif
};

/* Returns NULL on success, or the ERROR reply. The strings of `out` are allocated in `arena`. */
const char *command_parse(struct arena *arena, const char *line, struct command *out);

#endif
