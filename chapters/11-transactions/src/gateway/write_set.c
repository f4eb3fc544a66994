/* write_set.c - the buffer of a transaction's writes: a sorted list of keys, each with a chain of
 * versions. Undone writes leave an entry without versions, which stays unless it is pruned. */
#include "write_set.h"

#include <assert.h>

#include "mem.h"

struct write_entry {
    struct write_entry *prev, *next;
    struct write_version *newest; /* NULL: all undone */
    uint32_t key_len;
    bool is_indexed;
    uint8_t key[];
};

enum { ENTRY_OVERHEAD_BYTES = 128, ENTRIES_PER_INDEXED = 8 };

size_t write_set_cost_bytes(size_t key_len, size_t value_len) {
    return key_len + value_len + ENTRY_OVERHEAD_BYTES;
}

void write_set_init(struct write_set *set, uint64_t seed, size_t limit_bytes) {
    *set = (struct write_set){.seed = seed, .limit_bytes = limit_bytes};
    prng_seed(&set->prng, seed);
}

void write_set_deinit(struct write_set *set) {
    for (struct write_entry *entry = set->first, *next; entry != NULL; entry = next) {
        next = entry->next;
        for (struct write_version *version = entry->newest, *older; version; version = older) {
            older = version->older;
            mem_free(version);
        }
        mem_free(entry);
    }
    memtable_free(set->index);
    mem_free(set->log);
    *set = (struct write_set){0};
}

/* ---- entries -------------------------------------------------------------------------------- */

static struct slice key_of(const struct write_entry *entry) {
    return slice_of(entry->key, entry->key_len);
}

static bool is_at_or_below(const struct write_entry *entry, struct slice key) {
    return entry != NULL && slice_compare(key_of(entry), key) <= 0;
}

static struct write_entry *find_indexed_floor(const struct write_set *set, struct slice key) {
    if (set->index == NULL) return NULL;
    struct memtable_iterator it = memtable_iterator_of(set->index);
    memtable_seek_for_prev(&it, key);
    if (!memtable_valid(&it)) return NULL;
    struct write_entry *entry;
    assert(memtable_value(&it).len == sizeof entry);
    memcpy(&entry, memtable_value(&it).data, sizeof entry);
    return entry;
}

/* The last entry at or below the key; NULL if there is none. */
static struct write_entry *find_floor(const struct write_set *set, struct slice key) {
    if (is_at_or_below(set->last, key)) return set->last;
    for (size_t i = 0; i < WRITE_SET_FINGERS; i++) {
        struct write_entry *finger = set->fingers[i];
        if (is_at_or_below(finger, key) && !is_at_or_below(finger->next, key)) return finger;
    }
    struct write_entry *floor = find_indexed_floor(set, key);
    for (struct write_entry *next = floor != NULL ? floor->next : set->first;
         is_at_or_below(next, key); next = next->next)
        floor = next;
    return floor;
}

static struct write_entry *find_entry(const struct write_set *set, struct slice key) {
    struct write_entry *floor = find_floor(set, key);
    return floor != NULL && slice_equal(key_of(floor), key) ? floor : NULL;
}

/* A finger follows its ascending keys. Any other new entry replaces the fingers in turn. */
static void move_finger(struct write_set *set, struct write_entry *entry) {
    size_t i = 0;
    while (i < WRITE_SET_FINGERS && set->fingers[i] != entry->prev)
        i++;
    if (i == WRITE_SET_FINGERS) i = set->next_finger++ % WRITE_SET_FINGERS;
    set->fingers[i] = entry;
}

static void add_to_index(struct write_set *set, struct write_entry *entry) {
    struct memtable_options options = {.seed = set->seed};
    if (set->index == NULL) set->index = memtable_new(&options);
    enum status status = memtable_put(set->index, key_of(entry), slice_of(&entry, sizeof entry));
    assert(status == STATUS_OK); /* it has no limit */
    (void)status;
    entry->is_indexed = true;
}

static struct write_entry *get_or_add_entry(struct write_set *set, struct slice key) {
    struct write_entry *prev = find_floor(set, key);
    if (prev != NULL && slice_equal(key_of(prev), key)) return prev;
    struct write_entry *next = prev != NULL ? prev->next : set->first;
    struct write_entry *entry = mem_alloc(sizeof *entry + key.len);
    *entry = (struct write_entry){.prev = prev, .next = next, .key_len = (uint32_t)key.len};
    if (key.len > 0) memcpy(entry->key, key.data, key.len);
    *(prev != NULL ? &prev->next : &set->first) = entry;
    *(next != NULL ? &next->prev : &set->last) = entry;
    set->key_count++;
    move_finger(set, entry);
    if (prng_u64(&set->prng) % ENTRIES_PER_INDEXED == 0) add_to_index(set, entry);
    return entry;
}

/* ---- versions ------------------------------------------------------------------------------- */

static void log_add(struct write_set *set, struct write_entry *entry) {
    MEM_GROW(set->log, set->log_len, set->log_capacity);
    set->log[set->log_len++] = entry;
}

enum status write_set_check_room(const struct write_set *set, size_t more_bytes,
                                 struct error *error) {
    if (set->bytes + more_bytes <= set->limit_bytes) return STATUS_OK;
    error_set(error, STATUS_TOO_LARGE, "the transaction's writes are over its limit of %zu bytes",
              set->limit_bytes);
    error_set_cause(error, CAUSE_WRITE_LIMIT);
    return STATUS_TOO_LARGE;
}

enum status write_set_add(struct write_set *set, struct slice key, struct slice value, bool deleted,
                          bool must_be_absent, struct error *error) {
    TRY(write_set_check_room(set, write_set_cost_bytes(key.len, value.len), error));
    struct write_entry *entry = get_or_add_entry(set, key);
    struct write_version *newest = entry->newest;
    bool replace = newest != NULL && newest->number > set->barrier;
    struct write_version *version = mem_alloc(sizeof *version + value.len);
    *version = (struct write_version){.older = replace ? newest->older : newest,
                                      .number = replace ? newest->number : ++set->number,
                                      .deleted = deleted,
                                      .must_be_absent = must_be_absent ||
                                                        (newest != NULL && newest->must_be_absent),
                                      .value_len = value.len};
    if (value.len > 0) memcpy(version->value, value.data, value.len);
    entry->newest = version;
    set->bytes += value.len;
    version->inserted = newest != NULL && newest->inserted;
    if (replace) {
        set->bytes -= newest->value_len;
        mem_free(newest);
    } else {
        set->bytes += key.len + ENTRY_OVERHEAD_BYTES;
        log_add(set, entry);
    }
    return STATUS_OK;
}

void write_set_mark_inserted(struct write_set *set) {
    set->log[set->log_len - 1]->newest->inserted = true;
}

static const struct write_version *newest_upto(const struct write_entry *entry, uint64_t upto) {
    const struct write_version *version = entry->newest;
    while (version != NULL && version->number > upto)
        version = version->older;
    return version;
}

const struct write_version *write_set_find(const struct write_set *set, struct slice key,
                                           uint64_t upto) {
    const struct write_entry *entry = find_entry(set, key);
    return entry == NULL ? NULL : newest_upto(entry, upto);
}

uint64_t write_set_mark(struct write_set *set) {
    set->barrier = set->number;
    return set->number;
}

bool write_set_undo_some(struct write_set *set, uint64_t number, size_t count) {
    while (set->log_len > 0) {
        struct write_entry *entry = set->log[set->log_len - 1];
        struct write_version *version = entry->newest;
        if (version->number <= number) break;
        if (count-- == 0) return true;
        entry->newest = version->older;
        /* The key's length was counted with the version; what stays counted is on the safe side. */
        set->bytes -= version->value_len + (version->older != NULL ? ENTRY_OVERHEAD_BYTES : 0);
        mem_free(version);
        set->log_len--;
    }
    /* A number, once used, is not used again: cursors and savepoints compare them. */
    return false;
}

struct write_entry *write_set_prune(struct write_set *set, struct write_entry *entry) {
    struct write_entry *prev = entry->prev, *next = entry->next;
    if (entry->newest != NULL) return next;
    *(prev != NULL ? &prev->next : &set->first) = next;
    *(next != NULL ? &next->prev : &set->last) = prev;
    set->key_count--;
    set->bytes -= write_set_cost_bytes(entry->key_len, 0);
    memset(set->fingers, 0, sizeof set->fingers);
    if (entry->is_indexed) memtable_remove(set->index, key_of(entry));
    mem_free(entry);
    return next;
}

bool write_set_empty(const struct write_set *set) { return set->log_len == 0; }

/* ---- in order ------------------------------------------------------------------------------- */

static void skip_invisible(struct write_iterator *it, bool reverse) {
    while (it->at != NULL && newest_upto(it->at, it->upto) == NULL)
        it->at = reverse ? it->at->prev : it->at->next;
}

static const struct write_entry *find_below(const struct write_set *set, struct slice key) {
    const struct write_entry *floor = find_floor(set, key);
    return floor != NULL && slice_equal(key_of(floor), key) ? floor->prev : floor;
}

struct write_iterator write_set_seek(const struct write_set *set, struct slice key, bool reverse,
                                     uint64_t upto) {
    struct write_iterator it = {.at = reverse ? set->last : set->first, .upto = upto};
    if (key.len > 0) {
        const struct write_entry *below = find_below(set, key);
        if (reverse)
            it.at = below;
        else if (below != NULL)
            it.at = below->next;
    }
    skip_invisible(&it, reverse);
    return it;
}

bool write_iterator_valid(const struct write_iterator *it) { return it->at != NULL; }

void write_iterator_next(struct write_iterator *it, bool reverse) {
    it->at = reverse ? it->at->prev : it->at->next;
    skip_invisible(it, reverse);
}

struct slice write_iterator_key(const struct write_iterator *it) {
    return key_of(it->at);
}

const struct write_version *write_iterator_version(const struct write_iterator *it) {
    return newest_upto(it->at, it->upto);
}
