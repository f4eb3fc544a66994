/* recent_writes.c - the ring of recent writes. The newest are looked at first. */
#include "recent_writes.h"

#include "codec.h"
#include "mem.h"

/* Comparisons that one question may cost: about what some tens of seeks in an engine cost. */
enum { MAX_COMPARISONS = 4096 };
/* Most of a node's ranges are written now and then. */
enum { FIRST_CAPACITY = 64 };

struct recent_write {
    hlc_timestamp timestamp;
    hlc_timestamp largest; /* of this write and all that were added before it */
    bool retracted;
    uint8_t *key;
    size_t key_len;
    size_t key_capacity;
};

/* The newest write among all keys whose hashes lead here. */
struct bucket {
    hlc_timestamp timestamp;
    uint64_t key_hash;
};

struct recent_writes {
    struct recent_write *ring;
    struct bucket *buckets;       /* as many as the ring has places */
    size_t capacity, count, next; /* next: where the next write goes */
    size_t capacity_max;
    size_t key_bytes; /* that the ring's places have room for */
    size_t added;     /* since the last trim */
    hlc_timestamp oldest;
    hlc_timestamp dropped; /* the newest write that has left the ring, or was never added */
    uint64_t term;
};

struct recent_writes *recent_writes_new(size_t capacity) {
    struct recent_writes *recent = MEM_NEW(struct recent_writes);
    recent->capacity = capacity < FIRST_CAPACITY ? capacity : FIRST_CAPACITY;
    recent->capacity_max = capacity;
    recent->ring = mem_zalloc(recent->capacity * sizeof(*recent->ring));
    recent->buckets = mem_zalloc(recent->capacity * sizeof(*recent->buckets));
    recent->oldest = HLC_MAX;
    return recent;
}

void recent_writes_free(struct recent_writes *recent) {
    if (recent == NULL) return;
    for (size_t i = 0; i < recent->capacity; i++)
        mem_free(recent->ring[i].key);
    mem_free(recent->ring);
    mem_free(recent->buckets);
    mem_free(recent);
}

void recent_writes_enter_term(struct recent_writes *recent, uint64_t term, hlc_timestamp applied) {
    if (term == recent->term) return;
    recent->term = term;
    recent->count = 0;
    recent->oldest = applied; /* nothing of this term was evaluated yet */
}

/* The i-th write, the newest being the first. */
static struct recent_write *write_at(const struct recent_writes *recent, size_t i) {
    return &recent
                ->ring[i <= recent->next ? recent->next - i : recent->next + recent->capacity - i];
}

/* The write that comes last need not be the newest (invariant 2). */
static void note_in_bucket(struct recent_writes *recent, const struct recent_write *write) {
    uint64_t hash = checksum64(slice_of(write->key, write->key_len), 0);
    struct bucket *bucket = &recent->buckets[hash % recent->capacity];
    if (write->timestamp >= bucket->timestamp) *bucket = (struct bucket){write->timestamp, hash};
}

/* Anew, for a ring of another size. */
static void fill_buckets(struct recent_writes *recent) {
    mem_free(recent->buckets);
    recent->buckets = mem_zalloc(recent->capacity * sizeof(*recent->buckets));
    for (size_t i = 1; i <= recent->count; i++)
        note_in_bucket(recent, write_at(recent, i));
}

/* The ring is full: the oldest write, which is the next to go, becomes the first of a larger
 * one. */
static void grow(struct recent_writes *recent) {
    size_t capacity = 2 * recent->capacity;
    if (capacity > recent->capacity_max) capacity = recent->capacity_max;
    struct recent_write *ring = mem_zalloc(capacity * sizeof(*ring));
    for (size_t i = 0; i < recent->count; i++)
        ring[i] = *write_at(recent, recent->count - i);
    mem_free(recent->ring);
    recent->ring = ring;
    recent->capacity = capacity;
    recent->next = recent->count;
    fill_buckets(recent);
}

static void shrink(struct recent_writes *recent) {
    recent_writes_forget(recent, 0);
    for (size_t i = 0; i < recent->capacity; i++)
        mem_free(recent->ring[i].key);
    mem_free(recent->ring);
    if (recent->capacity > FIRST_CAPACITY) recent->capacity = FIRST_CAPACITY;
    recent->ring = mem_zalloc(recent->capacity * sizeof(*recent->ring));
    recent->next = recent->key_bytes = 0;
    fill_buckets(recent);
}

void recent_writes_trim(struct recent_writes *recent) {
    if (recent->capacity > FIRST_CAPACITY && recent->added < recent->capacity / 8) shrink(recent);
    recent->added = 0;
}

void recent_writes_add(struct recent_writes *recent, struct slice key, hlc_timestamp timestamp) {
    recent->added++;
    if (recent->key_bytes > RECENT_KEY_BYTES_MAX) shrink(recent);
    if (recent->count == recent->capacity && recent->capacity < recent->capacity_max) grow(recent);
    struct recent_write *write = &recent->ring[recent->next];
    hlc_timestamp largest = recent->count > 0 ? write_at(recent, 1)->largest : 0;
    if (recent->count == recent->capacity) {
        if (write->timestamp > recent->oldest) recent->oldest = write->timestamp;
        if (write->timestamp > recent->dropped) recent->dropped = write->timestamp;
    } else {
        recent->count++;
    }
    recent->next = (recent->next + 1) % recent->capacity;
    if (key.len > write->key_capacity) {
        write->key = mem_realloc(write->key, key.len);
        recent->key_bytes += key.len - write->key_capacity;
        write->key_capacity = key.len;
    }
    if (key.len > 0) memcpy(write->key, key.data, key.len);
    write->key_len = key.len;
    write->timestamp = timestamp;
    write->largest = timestamp > largest ? timestamp : largest;
    write->retracted = false;
    note_in_bucket(recent, write);
}

void recent_writes_retract(struct recent_writes *recent, uint64_t term, hlc_timestamp timestamp) {
    if (term != recent->term) return;
    for (size_t i = 1; i <= recent->count && write_at(recent, i)->largest >= timestamp; i++) {
        if (write_at(recent, i)->timestamp == timestamp) write_at(recent, i)->retracted = true;
    }
}

void recent_writes_forget(struct recent_writes *recent, hlc_timestamp timestamp) {
    hlc_timestamp largest = recent->count > 0 ? write_at(recent, 1)->largest : 0;
    recent->count = 0;
    if (timestamp < largest) timestamp = largest;
    if (timestamp > recent->oldest) recent->oldest = timestamp;
    if (timestamp > recent->dropped) recent->dropped = timestamp;
}

void recent_writes_raise_bound(struct recent_writes *recent, hlc_timestamp applied) {
    recent_writes_forget(recent, 0);
    if (applied > recent->oldest) recent->oldest = applied;
}

struct write_history write_history_begin(const struct recent_writes *recent, hlc_timestamp after,
                                         hlc_timestamp upto, size_t span_count) {
    return (struct write_history){.recent = recent,
                                  .after = after,
                                  .upto = upto,
                                  .span_count = span_count,
                                  .is_incomplete = after < recent->oldest};
}

bool write_history_next(struct write_history *history, struct slice *key,
                        hlc_timestamp *timestamp) {
    while (!history->is_incomplete && history->visited < history->recent->count) {
        const struct recent_write *write = write_at(history->recent, ++history->visited);
        if (write->largest <= history->after) break;
        if (write->timestamp > history->upto || write->retracted) continue;
        if (write->timestamp > history->after) history->comparisons += history->span_count;
        history->is_incomplete = history->comparisons > MAX_COMPARISONS;
        if (history->is_incomplete) break;
        *key = slice_of(write->key, write->key_len);
        *timestamp = write->timestamp;
        return true;
    }
    return false;
}

enum recent_answer recent_writes_changed(const struct recent_writes *recent,
                                         const struct span *spans, size_t count,
                                         hlc_timestamp after, hlc_timestamp upto,
                                         struct slice *key) {
    struct write_history history = write_history_begin(recent, after, upto, count);
    hlc_timestamp timestamp;
    while (write_history_next(&history, key, &timestamp))
        for (size_t i = 0; i < count && timestamp > after; i++)
            if (span_contains(&spans[i], *key)) return RECENT_CHANGED;
    return history.is_incomplete ? RECENT_UNKNOWN : RECENT_UNCHANGED;
}

bool recent_writes_may_follow(const struct recent_writes *recent, const struct span *span,
                              hlc_timestamp after) {
    if (recent->dropped > after) return true;
    struct write_history history = {
        .recent = recent, .after = after, .upto = HLC_MAX, .span_count = 1};
    struct slice key;
    hlc_timestamp timestamp;
    while (write_history_next(&history, &key, &timestamp))
        if (timestamp > after && span_contains(span, key)) return true;
    return history.is_incomplete;
}

hlc_timestamp recent_writes_newest(const struct recent_writes *recent, struct slice key) {
    uint64_t hash = checksum64(key, 0);
    const struct bucket *bucket = &recent->buckets[hash % recent->capacity];
    return bucket->key_hash == hash && bucket->timestamp > recent->oldest ? bucket->timestamp : 0;
}

bool recent_writes_list(const struct recent_writes *recent, const struct span *span,
                        hlc_timestamp after, hlc_timestamp upto, struct arena *arena,
                        struct slice **keys, size_t *count) {
    *keys = NULL;
    *count = 0;
    if (after < recent->oldest) return false;
    for (size_t i = 1; i <= recent->count && write_at(recent, i)->largest > after; i++) {
        const struct recent_write *write = write_at(recent, i);
        struct slice key = slice_of(write->key, write->key_len);
        if (write->timestamp <= after || write->timestamp > upto || !span_contains(span, key))
            continue;
        ARENA_GROW(arena, *keys, *count);
        (*keys)[(*count)++] = arena_dup_slice(arena, key);
    }
    return true;
}
