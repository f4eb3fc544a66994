/* store_lookup.c - the iterator with which commands look up single keys.
 *
 * To make one takes a reference to every memtable and file of the engine, which costs more than the
 * look-up itself. So the loop's is kept from one evaluation to the next, and after a write it is
 * refreshed where the engine can do that. What it costs: the files and versions that it sees cannot
 * go. Hence it ends when the store is no longer the leader's, and once in a while. */
#include <assert.h>

#include "store_internal.h"

static struct engine_iterator *make(const struct store_reader *reader) {
    struct engine_iterator_options options = {.snapshot = reader->snapshot,
                                              .flags = ENGINE_SAME_PREFIX |
                                                       (reader->no_wait ? ENGINE_NO_WAIT : 0)};
    return engine_iterator_new(reader->engine, &options);
}

struct engine_iterator *store_lookup_begin(const struct store_reader *reader) {
    struct kept_iterator *kept = reader->kept;
    if (kept == NULL || kept->lent) return make(reader);
    if (kept->is_stale && kept->it != NULL && !engine_iterator_refresh(kept->it)) {
        engine_iterator_free(kept->it);
        kept->it = NULL;
    }
    if (kept->it == NULL) kept->it = make(reader);
    kept->is_stale = false;
    kept->lent = true;
    return kept->it;
}

void store_lookup_end(const struct store_reader *reader, struct engine_iterator *it) {
    struct kept_iterator *kept = reader->kept;
    if (kept != NULL && kept->it == it) {
        kept->lent = false;
        if (engine_iterator_valid(it) || engine_iterator_status(it, NULL) == STATUS_OK) return;
        kept->it = NULL; /* a failed iterator may stay failed */
    }
    engine_iterator_free(it);
}

void store_note_engine_changed(struct store *store) {
    assert(!store->kept.lent);
    store->kept.is_stale = true;
}

void store_drop_iterator(struct store *store) {
    assert(!store->kept.lent);
    engine_iterator_free(store->kept.it);
    store->kept.it = NULL;
}
