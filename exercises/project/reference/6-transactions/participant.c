/* participant.c - snapshot reads, validation and locks. */
#include "participant.h"

struct intent {
    bool writes;
    const char *span;
    const char *key, *value; /* of a write */
};

static int64_t parse_timestamp(const char *text) { return strtoll(text, NULL, 10); }

static void advance_clock(struct participant *participant, int64_t timestamp) {
    if (timestamp > participant->clock) participant->clock = timestamp;
}

/* Parses the first line of *intents and steps past it. False at the end. */
static bool next_intent(struct arena *arena, const char **intents, struct intent *out) {
    const char *end = strchr(*intents, '\n');
    if (!end) return false;
    char *rest = arena_string(arena, slice_of(*intents + 1, (size_t)(end - *intents - 1)));
    *out = (struct intent){.writes = **intents == 'W', .span = rest};
    if (out->writes) {
        out->key = text_split(&rest, KEY_END);
        out->value = rest;
        out->span = arena_printf(arena, "%s" KEY_END, out->key);
    }
    *intents = end + 1;
    return true;
}

static bool conflicts(struct intent a, struct intent b) {
    return (a.writes || b.writes) && (text_after(a.span, b.span) || text_after(b.span, a.span));
}

/* Ignores the locks of transactions that started after `horizon`. */
static const char *find_lock(const struct participant *participant, struct arena *arena,
                             struct intent wanted, int64_t horizon) {
    for (size_t i = 0; i < participant->prepared.count; i++) {
        const char *holder = participant->prepared.entries[i].key;
        const char *intents = participant->prepared.entries[i].value;
        if (parse_timestamp(holder) > horizon) continue;
        for (struct intent held; next_intent(arena, &intents, &held);)
            if (conflicts(held, wanted)) return arena_printf(arena, "LOCKED %s", holder);
    }
    return NULL;
}

/* A prepared writer may already have committed below this snapshot, so the read must wait for
 * it. */
static const char *read_span(struct participant *participant, struct arena *arena, int64_t snapshot,
                             const char *span) {
    const char *reply = find_lock(participant, arena, (struct intent){.span = span}, snapshot);
    if (reply) return reply;
    advance_clock(participant, snapshot);
    struct buf rows = BUF_INIT;
    buf_append_string(&rows, "OK\n");
    mvcc_scan(&participant->versions, span, snapshot, &rows);
    reply = arena_string(arena, buf_slice(&rows));
    buf_deinit(&rows);
    return reply;
}

/* Validating the writes too stops a late copy of this command from installing them twice. */
static const char *prepare(struct participant *participant, struct arena *arena, const char *txn,
                           const char *intents) {
    if (map_get(&participant->prepared, txn)) return "OK";
    const char *rest = intents;
    for (struct intent intent; next_intent(arena, &rest, &intent);) {
        if (mvcc_changed_since(&participant->versions, intent.span, parse_timestamp(txn)))
            return "ABORTED conflict with a concurrent write";
        const char *locked = find_lock(participant, arena, intent, INT64_MAX);
        if (locked) return locked;
    }
    map_put(&participant->prepared, txn, intents);
    return "OK";
}

static const char *finish(struct participant *participant, struct arena *arena, const char *txn,
                          int64_t timestamp) {
    const char *intents = map_get(&participant->prepared, txn);
    if (intents && timestamp > 0) {
        for (struct intent intent; next_intent(arena, &intents, &intent);)
            if (intent.writes)
                mvcc_write(&participant->versions, intent.key, timestamp, intent.value);
        advance_clock(participant, timestamp);
    }
    map_remove(&participant->prepared, txn);
    return "OK";
}

const char *participant_apply(struct participant *participant, struct arena *arena,
                              const char *line) {
    char *rest = arena_strdup(arena, line);
    const char *verb = text_split(&rest, " ");
    const char *txn = text_split(&rest, " ");
    if (!rest) return NULL;
    if (text_equal(verb, "READ")) return read_span(participant, arena, parse_timestamp(txn), rest);
    if (text_equal(verb, "PREPARE")) return prepare(participant, arena, txn, rest);
    if (text_equal(verb, "FINISH")) return finish(participant, arena, txn, parse_timestamp(rest));
    return NULL;
}

const char *participant_check_locks(const struct participant *participant, struct arena *arena,
                                    const char *key, bool writes) {
    struct intent intent = {.writes = writes, .span = arena_printf(arena, "%s" KEY_END, key)};
    return find_lock(participant, arena, intent, INT64_MAX);
}

void participant_write(struct participant *participant, const char *key, const char *value) {
    mvcc_write(&participant->versions, key, participant->clock + 1, value);
}

void participant_save(const struct participant *participant, struct buf *out) {
    put_varint(out, (uint64_t)participant->clock);
    map_save(&participant->versions, out);
    map_save(&participant->prepared, out);
}

void participant_load(struct participant *participant, struct reader *in) {
    participant->clock = (int64_t)get_varint(in);
    map_load(&participant->versions, in);
    map_load(&participant->prepared, in);
}
