/* array_engine.h - a read-only engine on a sorted array. It counts moves, can fail one, and frees
 * an iterator's key and value as soon as engine.h allows. */
#ifndef CAIRN_ARRAY_ENGINE_H
#define CAIRN_ARRAY_ENGINE_H

#include "engine_impl.h"
#include "store.h"

struct array_engine {
    struct engine base;
    struct store_reader reader; /* every read must use its snapshot and its no_wait */
    struct arena arena;
    struct array_entry {
        struct slice key, value;
    } *entries;
    size_t count;
    uint64_t iterators, moves, seeks; /* so far; a seek is a move too */
    uint64_t failing_move;            /* 0: none */
    enum status failure;
    bool has_prefix_iterator; /* one was created with ENGINE_SAME_PREFIX */
};

void array_engine_init(struct array_engine *engine, bool no_wait);
void array_engine_deinit(struct array_engine *engine);
/* Copies both. Appending in key order is cheapest. */
void array_engine_add(struct array_engine *engine, struct slice key, struct slice value);

#endif
