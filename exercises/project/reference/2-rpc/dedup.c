/* dedup.c - an entry of the client table is the text "sequence reply". */
#include "dedup.h"

const char *dedup_lookup(const struct map *clients, struct arena *arena,
                         const struct command *command) {
    const char *entry = map_get(clients, command->client);
    if (!entry) return NULL;
    char *reply = arena_strdup(arena, entry);
    int64_t latest = strtoll(text_split(&reply, " "), NULL, 10);
    if (command->sequence > latest) return NULL;
    return command->sequence == latest ? reply : "ERROR stale sequence number";
}

void dedup_record(struct map *clients, struct arena *arena, const struct command *command,
                  const char *reply) {
    map_put(clients, command->client,
            arena_printf(arena, "%" PRId64 " %s", command->sequence, reply));
}
