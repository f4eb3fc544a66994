/* range_directory.c - a memtable from the first key of each range to its entry.
 *
 * The table copies its values, so they are pointers: an entry stays where it is while others come
 * and go. */
#include "range_directory.h"

#include <assert.h>

#include "mem.h"
#include "memtable.h"

struct range_directory {
    struct memtable *by_start;
};

struct range_directory *range_directory_new(void) {
    struct range_directory *directory = MEM_NEW(struct range_directory);
    directory->by_start = memtable_new(NULL);
    return directory;
}

/* NULL if the iterator is at an end. */
static struct range_entry *entry_at(const struct memtable_iterator *it) {
    struct range_entry *entry = NULL;
    if (memtable_valid(it)) memcpy(&entry, memtable_value(it).data, sizeof(entry));
    return entry;
}

static void entry_free(struct range_entry *entry) {
    mem_free((void *)(uintptr_t)entry->range);
    mem_free(entry);
}

void range_directory_free(struct range_directory *directory) {
    if (!directory) return;
    struct memtable_iterator it = memtable_iterator_of(directory->by_start);
    for (memtable_seek_first(&it); memtable_valid(&it); memtable_next(&it))
        entry_free(entry_at(&it));
    memtable_free(directory->by_start);
    mem_free(directory);
}

/* ---- finding -------------------------------------------------------------------------------- */

struct range_entry *range_directory_below(const struct range_directory *directory, struct slice key,
                                          bool before) {
    struct memtable_iterator it = memtable_iterator_of(directory->by_start);
    if (!before)
        memtable_seek_for_prev(&it, key);
    else if (key.len > 0)
        memtable_seek_before(&it, key);
    else
        memtable_seek_last(&it);
    return entry_at(&it);
}

struct range_entry *range_directory_find(const struct range_directory *directory, struct slice key,
                                         bool before) {
    struct range_entry *entry = range_directory_below(directory, key, before);
    if (!entry) return NULL;
    bool holds = before ? range_holds_before(entry->range, key) : range_holds(entry->range, key);
    return holds ? entry : NULL;
}

struct range_entry *range_directory_next(const struct range_directory *directory,
                                         const struct range_entry *entry) {
    struct memtable_iterator it = memtable_iterator_of(directory->by_start);
    memtable_seek(&it, entry ? entry->range->start : SLICE_EMPTY);
    if (entry) memtable_next(&it);
    return entry_at(&it);
}

/* ---- putting -------------------------------------------------------------------------------- */

/* Of the entries that share a key with the range, the one with the lowest keys; NULL: none does. */
static struct range_entry *first_overlap(const struct range_directory *directory,
                                         const struct range_descriptor *range) {
    struct range_entry *entry = range_directory_below(directory, range->start, false);
    if (entry && range_holds(entry->range, range->start)) return entry;
    entry = range_directory_next(directory, entry);
    return entry && range_overlaps(entry->range, range) ? entry : NULL;
}

/* Frees it. */
static void remove_entry(struct range_directory *directory, struct range_entry *entry) {
    memtable_remove(directory->by_start, entry->range->start);
    entry_free(entry);
}

/* Invariant 2: the range is newer than every entry that shares a key with it. `old` is the first of
 * these. */
static bool is_news(const struct range_directory *directory, const struct range_entry *old,
                    const struct range_descriptor *range) {
    for (; old && range_overlaps(old->range, range); old = range_directory_next(directory, old))
        if (old->range->epoch >= range->epoch) return false;
    return true;
}

/* Invariant 1: every entry that shares a key with the range goes. Returns the note of the leader
 * if one of them has the range's id, else 0. */
static uint64_t remove_overlaps(struct range_directory *directory,
                                const struct range_descriptor *range) {
    uint64_t leader = 0;
    for (struct range_entry *old; (old = first_overlap(directory, range));) {
        if (old->range->id == range->id) leader = old->leader;
        remove_entry(directory, old);
    }
    return leader;
}

bool range_directory_put(struct range_directory *directory, const struct range_descriptor *range) {
    const struct range_entry *old = first_overlap(directory, range);
    if (old && !is_news(directory, old, range)) return false;
    struct range_entry *entry = MEM_NEW(struct range_entry);
    entry->range = range_descriptor_copy(range); /* `range` may be one of those that go */
    if (old) entry->leader = remove_overlaps(directory, entry->range);
    enum status status =
        memtable_put(directory->by_start, entry->range->start, slice_of(&entry, sizeof(entry)));
    assert(status == STATUS_OK); /* the table has no limit */
    (void)status;
    return true;
}

/* ---- looking -------------------------------------------------------------------------------- */

size_t range_directory_count(const struct range_directory *directory) {
    return memtable_count(directory->by_start);
}

void range_directory_check_invariants(const struct range_directory *directory) {
    const struct range_entry *before = NULL;
    struct memtable_iterator it = memtable_iterator_of(directory->by_start);
    memtable_check_invariants(directory->by_start);
    for (memtable_seek_first(&it); memtable_valid(&it); memtable_next(&it)) {
        const struct range_entry *entry = entry_at(&it);
        assert(slice_equal(memtable_key(&it), entry->range->start));
        assert(!before || (before->range->end.len > 0 &&
                           slice_compare(before->range->end, entry->range->start) <= 0));
        before = entry;
    }
}
