/* memtable.c - your own design. The contract is in the header and in
 * chapters/01-wal/lessons/lab.md. */
#include "memtable.h"

#include <assert.h>
#include <stdatomic.h>

#include "mem.h"

/* Define struct memtable and struct memtable_node here. */

struct memtable *memtable_new(const struct memtable_options *options) {
    TODO("1", "create an empty table");
}

void memtable_free(struct memtable *table) { TODO("1", "free the table"); }

enum status memtable_put(struct memtable *table, struct slice key, struct slice value) {
    TODO("1", "add or replace an entry");
}

bool memtable_remove(struct memtable *table, struct slice key) { TODO("1", "remove an entry"); }

bool memtable_get(const struct memtable *table, struct slice key, struct slice *value) {
    TODO("1", "look a key up");
}

void memtable_clear(struct memtable *table) { TODO("1", "remove and free all entries"); }

size_t memtable_count(const struct memtable *table) { TODO("1", "count the keys"); }

void memtable_seek_first(struct memtable_iterator *it) { TODO("2", "go to the first key"); }

void memtable_seek_last(struct memtable_iterator *it) { TODO("2", "go to the last key"); }

void memtable_seek(struct memtable_iterator *it, struct slice key) {
    TODO("2", "go to the first key >= key");
}

void memtable_seek_for_prev(struct memtable_iterator *it, struct slice key) {
    TODO("2", "go to the last key <= key");
}

void memtable_seek_before(struct memtable_iterator *it, struct slice key) {
    TODO("2", "go to the last key < key");
}

void memtable_next(struct memtable_iterator *it) { TODO("2", "go to the next key"); }

struct slice memtable_key(const struct memtable_iterator *it) {
    TODO("2", "return the current key");
}

struct slice memtable_value(const struct memtable_iterator *it) {
    TODO("2", "return the current value");
}

void memtable_scan(const struct memtable *table, struct slice start, struct slice end,
                   bool (*visit)(void *arg, struct slice key, struct slice value), void *arg) {
    TODO("2", "visit the keys of a span");
}

size_t memtable_bytes(const struct memtable *table) {
    TODO("3", "report the memory of the entries");
}

size_t memtable_estimate_count(const struct memtable *table, struct slice start, struct slice end) {
    TODO("3", "estimate the number of keys in a span");
}

uint64_t memtable_mark(const struct memtable *table) {
    TODO("4", "return a mark for a reader that starts now");
}

void memtable_reclaim(struct memtable *table, uint64_t oldest_mark) {
    TODO("4", "free the entries that no reader can be on");
}

/* The rest is provided. It works with any design, and you may change it. */

struct memtable_iterator memtable_iterator_of(const struct memtable *table) {
    return (struct memtable_iterator){table, NULL};
}

void memtable_prev(struct memtable_iterator *it) { memtable_seek_before(it, memtable_key(it)); }

/* From group 2 on, the tests call this after each change. Add the invariants of your structure. */
void memtable_check_invariants(const struct memtable *table) {
    size_t count = 0;
    struct memtable_iterator it = memtable_iterator_of(table);
    for (memtable_seek_first(&it); memtable_valid(&it); memtable_next(&it))
        count++;
    assert(count == memtable_count(table));
}
