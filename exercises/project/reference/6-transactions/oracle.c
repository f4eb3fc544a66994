/* oracle.c - a replicated counter, and a table whose entries are written once. */
#include "oracle.h"

static const char *next_timestamp(struct oracle *oracle, struct arena *arena) {
    oracle->clock += 2;
    return arena_printf(arena, "%" PRIu64, oracle->clock);
}

const char *oracle_apply(struct oracle *oracle, struct arena *arena, const char *line) {
    if (text_equal(line, "TIMESTAMP")) return next_timestamp(oracle, arena);
    const char *arguments = text_after(line, "DECIDE ");
    if (!arguments) return NULL;
    char *rest = arena_strdup(arena, arguments);
    const char *txn = text_split(&rest, " ");
    bool commit = text_equal(text_split(&rest, " "), "commit");
    if (!map_get(&oracle->decisions, txn))
        map_put(&oracle->decisions, txn, commit ? next_timestamp(oracle, arena) : "0");
    return arena_strdup(arena, map_get(&oracle->decisions, txn));
}

void oracle_save(const struct oracle *oracle, struct buf *out) {
    put_varint(out, oracle->clock);
    map_save(&oracle->decisions, out);
}

void oracle_load(struct oracle *oracle, struct reader *in) {
    oracle->clock = get_varint(in);
    map_load(&oracle->decisions, in);
}
