/* memtable_model.h - a memtable beside its model: an array with a slot for each possible key.
 * Keys are named by their position in the table's order. */
#ifndef CAIRN_MEMTABLE_MODEL_H
#define CAIRN_MEMTABLE_MODEL_H

#include "memtable.h"

enum { MODEL_KEYS = 10, NO_KEY = -1, ENTRY_OVERHEAD_BYTES = 256 };

struct model {
    struct memtable *table;
    struct memtable_options options;
    struct model_entry {
        bool present;
        struct slice value;
    } entries[MODEL_KEYS];
};

enum read_kind { GET, SEEK, SEEK_FOR_PREV, SEEK_BEFORE, SEEK_FIRST, SEEK_LAST, READ_KINDS };

struct read {
    enum read_kind kind;
    int key;
};

struct result {
    bool found;
    struct slice key, value;
};

/* Draws the seed and the order. */
struct model model_new(unsigned flags, size_t limit_bytes);
struct slice model_key(const struct model *model, int key);
struct slice model_draw_value(void);
/* The first key that is present, going from `key` in direction +1 or -1; or NO_KEY. */
int model_nearest(const struct model *model, int key, int direction);

/* These change both the table and the model. A put returns false if it met the limit. */
bool model_put(struct model *model, int key, struct slice value);
void model_remove(struct model *model, int key);

struct result result_at(const struct memtable_iterator *it);
struct result model_entry(const struct model *model, int key);
struct result model_read(const struct model *model, struct read read);
struct result table_read(const struct model *model, struct read read);
bool same_result(struct result a, struct result b);
/* Valid until the next call. */
const char *describe_read(const struct model *model, struct read read);
void expect_result(const char *call, struct result expected, struct result actual);

#endif
