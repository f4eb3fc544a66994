/* engine_model.h - random operations on an engine and on a sorted array, which must agree. */
#ifndef CAIRN_ENGINE_MODEL_H
#define CAIRN_ENGINE_MODEL_H

#include "engine_fixture.h"

struct model_options {
    uint64_t seed;
    unsigned read_flags; /* 0 or ENGINE_NO_WAIT */
    bool no_deleted_ranges;
};

/* Writes, reads, walks, takes snapshots, flushes and reopens. The store must be empty at first. */
void compare_with_model(struct fixture *f, const struct model_options *options);

#endif
