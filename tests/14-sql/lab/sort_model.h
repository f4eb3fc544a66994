/* sort_model.h - a sorter in an execution of its own, beside an array of the rows that it was
 * given. A row is (a int8, b text, position int4, padding text). a and b may be NULL. */
#ifndef CAIRN_SORT_MODEL_H
#define CAIRN_SORT_MODEL_H

#include "sql_sorter.h"

enum { COLUMN_A, COLUMN_B, COLUMN_POSITION, COLUMN_PADDING, COLUMNS, NULL_VALUE = -1 };

struct row {
    int a, b; /* b stands for a letter */
    int position;
    size_t padding_bytes;
};

struct sorting {
    struct pace pace;
    struct budget memory;
    struct sql_spill_space space;
    struct sql_exec exec;
    struct sql_measure measure;
    struct sql_node node;
    struct sql_error error;
    struct sql_sort_key keys[2];
    uint32_t key_count;
    uint64_t wanted;
    struct sql_sorter *sorter;
    struct row *rows;
    size_t count, capacity;
};

/* Runs `body` on a coroutine, as the functions below require. Fails if a sorter has leaked. */
void on_coroutine(void (*body)(void));

/* Ascending by a, with a spill space and without limits. Change that before sorting_start. */
struct sorting *sorting_new(void);
/* Puts the temporary file on an env of env_fault.h, which lasts until on_coroutine returns. */
struct env *sorting_use_faulty_disk(struct sorting *s);
void sorting_start(struct sorting *s);
void sorting_reset(struct sorting *s);
void sorting_free(struct sorting *s);

/* Adds one batch, and assigns the positions. With `sparse`, every other row is unselected, and a
 * column whose values are all equal is constant. */
enum status sorting_add(struct sorting *s, const struct row *rows, uint32_t count, bool sparse);
/* Reads the wanted rows and compares them with a stable sort, unless the sorter fails. */
enum status sorting_check(struct sorting *s);
/* Valid until the second call after this one. */
const char *describe_row(struct row row);

#endif
