/* linearizable.c - the search of linearizable.h. */
#include "linearizable.h"

#include "mem.h"

/* Where the search has been: these operations done, this value in the key. */
struct place {
    uint64_t done, value;
};

struct search {
    const struct key_op *ops;
    size_t count;
    uint64_t steps_left;
    struct place *places; /* a hash table; `done` 0 is an empty slot */
    size_t place_count, capacity;
};

/* ---- where it has been ---------------------------------------------------------------------- */

static struct place *find_slot(const struct search *search, struct place place) {
    uint64_t hash =
        (place.done ^ place.value * UINT64_C(0x9e3779b97f4a7c15)) * UINT64_C(0xd6e8feb86659fd93);
    size_t at = (size_t)(hash >> 32) & (search->capacity - 1);
    while (search->places[at].done != 0 &&
           (search->places[at].done != place.done || search->places[at].value != place.value))
        at = (at + 1) & (search->capacity - 1);
    return &search->places[at];
}

static void grow_places(struct search *search) {
    struct search larger = *search;
    larger.capacity = search->capacity > 0 ? 2 * search->capacity : 256;
    larger.places = mem_zalloc(larger.capacity * sizeof(*larger.places));
    for (size_t i = 0; i < search->capacity; i++)
        if (search->places[i].done != 0) *find_slot(&larger, search->places[i]) = search->places[i];
    mem_free(search->places);
    *search = larger;
}

/* Whether the search was here before; from now on it was. */
static bool was_here(struct search *search, uint64_t done, uint64_t value) {
    if (done == 0) return false; /* the beginning */
    if (2 * search->place_count >= search->capacity) grow_places(search);
    struct place *slot = find_slot(search, (struct place){done, value});
    if (slot->done != 0) return true;
    *slot = (struct place){done, value};
    search->place_count++;
    return false;
}

/* ---- the search ----------------------------------------------------------------------------- */

static bool is_done(uint64_t done, size_t op) { return (done >> op & 1) != 0; }

/* The earliest answer among the operations that are not done: what began after it cannot be next.
 * KEY_OP_PENDING: none of them was answered. */
static uint64_t earliest_answer(const struct search *search, uint64_t done) {
    uint64_t earliest = KEY_OP_PENDING;
    for (size_t i = 0; i < search->count; i++)
        if (!is_done(done, i) && search->ops[i].answered < earliest)
            earliest = search->ops[i].answered;
    return earliest;
}

/* Can the rest of the history happen, with these operations done and `value` in the key? */
static enum verdict search_from(struct search *search, uint64_t done, uint64_t value) {
    uint64_t earliest = earliest_answer(search, done);
    if (earliest == KEY_OP_PENDING) return VERDICT_YES; /* what is left need not have happened */
    if (search->steps_left == 0) return VERDICT_UNKNOWN;
    search->steps_left--;
    if (was_here(search, done, value)) return VERDICT_NO;
    for (size_t i = 0; i < search->count; i++) {
        const struct key_op *op = &search->ops[i];
        if (is_done(done, i) || op->began > earliest) continue;
        if (!op->writes && op->value != value) continue;
        enum verdict verdict = search_from(search, done | UINT64_C(1) << i, op->value);
        if (verdict != VERDICT_NO) return verdict;
    }
    return VERDICT_NO;
}

enum verdict linearizable(const struct key_op *ops, size_t count, uint64_t steps_max) {
    if (count > KEY_OPS_MAX) return VERDICT_UNKNOWN;
    struct search search = {.ops = ops, .count = count, .steps_left = steps_max};
    enum verdict verdict = search_from(&search, 0, 0);
    mem_free(search.places);
    return verdict;
}
