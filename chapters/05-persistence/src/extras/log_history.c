/* log_history.c - see the header. */
#include "log_history.h"

#include <string.h>

static Cairn__LogMark mark_of(uint64_t incarnation, uint64_t nonce, uint64_t position) {
    Cairn__LogMark mark = CAIRN__LOG_MARK__INIT;
    mark.incarnation = incarnation;
    mark.nonce = nonce;
    mark.position = position;
    return mark;
}

Cairn__LogMark log_mark_copy(const Cairn__LogMark *mark) {
    return mark_of(mark->incarnation, mark->nonce, mark->position);
}

const Cairn__LogMark *log_history_current(const struct log_history *history) {
    return history->count > 0 ? &history->starts[history->count - 1] : NULL;
}

void log_history_begin(struct log_history *history, uint64_t nonce, uint64_t position) {
    const Cairn__LogMark *current = log_history_current(history);
    Cairn__LogMark start = mark_of(current ? current->incarnation + 1 : 1, nonce, position);
    if (history->count == LOG_HISTORY_MAX) {
        history->count--;
        memmove(history->starts, history->starts + 1, history->count * sizeof(start));
    }
    history->starts[history->count++] = start;
}

bool log_history_contains(const struct log_history *history, uint64_t end,
                          const Cairn__LogMark *mark) {
    if (history->count == 0) return false;
    const Cairn__LogMark *oldest = &history->starts[0];
    if (mark->incarnation < oldest->incarnation) return mark->position <= oldest->position;
    uint64_t i = mark->incarnation - oldest->incarnation;
    if (i >= history->count || history->starts[i].nonce != mark->nonce) return false;
    return mark->position <= (i + 1 < history->count ? history->starts[i + 1].position : end);
}

Cairn__LogHistory *log_history_to_wire(const struct log_history *history, struct arena *arena) {
    Cairn__LogHistory *wire = ARENA_NEW(arena, Cairn__LogHistory);
    cairn__log_history__init(wire);
    wire->n_starts = history->count;
    wire->starts = ARENA_ARRAY(arena, Cairn__LogMark *, history->count);
    for (size_t i = 0; i < history->count; i++)
        wire->starts[i] = arena_dup(arena, &history->starts[i], sizeof(history->starts[i]));
    return wire;
}

bool log_history_from_wire(const Cairn__LogHistory *wire, struct log_history *out) {
    if (!wire || wire->n_starts > LOG_HISTORY_MAX) return false;
    for (size_t i = 0; i < wire->n_starts; i++) {
        if (wire->starts[i]->incarnation != wire->starts[0]->incarnation + i) return false;
        out->starts[i] = log_mark_copy(wire->starts[i]);
    }
    out->count = wire->n_starts;
    return true;
}
