/* range_directory.c - your own design. The contract is in the header and in
 * chapters/09-sharding/lessons/lab.md. */
#include "range_directory.h"

#include <assert.h>

#include "mem.h"
#include "range_descriptor.h"

/* Define struct range_directory here. */

struct range_directory *range_directory_new(void) { TODO("1", "create an empty directory"); }

void range_directory_free(struct range_directory *directory) { TODO("1", "free the directory"); }

bool range_directory_put(struct range_directory *directory, const struct range_descriptor *range) {
    TODO("1", "add a copy of the descriptor, unless it is stale");
}

struct range_entry *range_directory_next(const struct range_directory *directory,
                                         const struct range_entry *entry) {
    TODO("1", "return the next entry in key order");
}

size_t range_directory_count(const struct range_directory *directory) {
    TODO("1", "count the entries");
}

struct range_entry *range_directory_below(const struct range_directory *directory, struct slice key,
                                          bool before) {
    TODO("2", "find the last entry that starts at or below a key");
}

struct range_entry *range_directory_find(const struct range_directory *directory, struct slice key,
                                         bool before) {
    TODO("2", "find the entry that holds a key");
}

/* The rest is provided. It works with any design, and you may change it. */

/* The tests call this after each put. Add the invariants of your structure. */
void range_directory_check_invariants(const struct range_directory *directory) {
    const struct range_entry *entry = range_directory_next(directory, NULL);
    while (entry) {
        const struct range_entry *next = range_directory_next(directory, entry);
        assert(!next || !range_overlaps(entry->range, next->range));
        entry = next;
    }
}
