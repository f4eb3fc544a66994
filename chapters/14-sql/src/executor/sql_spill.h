/* sql_spill.h - rows that do not fit in memory: tapes in a temporary file.
 *
 * A tape is written once and then read once, in the same order. It is a chain of blocks; all tapes
 * of an execution share one file, and a block that has been read is free for the next writer (as in
 * PostgreSQL's logtape.c). Sorts keep their runs on tapes (sql_sorter.h), hash tables their
 * partitions (sql_partitions.h).
 *
 * Invariants
 *  1. The file loses its name as soon as it is open, so it is gone however its user ends.
 *  2. Blocks are written and read on the read lane, one at a time, while the coroutine waits.
 *  3. A node's files have limits for their size and number (53400), and leave room on the disk for
 *     the log (53100).
 *
 * Functions that return a status run on a coroutine and may suspend it. After an error a tape can
 * only be freed. */
#ifndef CAIRN_SQL_SPILL_H
#define CAIRN_SQL_SPILL_H

#include "env.h"
#include "sql_batch.h"

/* An operator reads or writes so many tapes at once. */
enum { SQL_SPILL_WAYS = 8, SQL_SPILL_FILES_MAX = 128 };

/* A node's room for temporary files. */
struct sql_spill_space {
    struct env *env;
    char *dir, *path; /* NULL: nothing may spill */
    uint64_t limit_bytes, used_bytes;
    /* the limit is SQL_SPILL_FILES_MAX unless the owner lowers it */
    uint32_t file_count, file_limit;
};

/* Copies `dir`, which may be NULL. limit_bytes 0: SQL_SPILL_DEFAULT_LIMIT_BYTES. */
void sql_spill_space_init(struct sql_spill_space *space, struct env *env, const char *dir,
                          uint64_t limit_bytes);
void sql_spill_space_deinit(struct sql_spill_space *space);

/* An execution's share of it. */
struct sql_spill {
    struct sql_spill_space *space; /* NULL: nothing may spill */
    struct budget *memory;         /* pays for the tapes' buffers */
    struct sql_spill_file *file;   /* NULL until the first tape is made */
};

/* All tapes must be freed. */
void sql_spill_deinit(struct sql_spill *spill);

struct sql_tape;

/* For rows of these types (borrowed). What it writes is added to *written_bytes, unless that is
 * NULL. */
struct sql_tape *sql_tape_new(struct sql_spill *spill, const enum sql_type *types,
                              uint32_t column_count, uint64_t *written_bytes);
/* Appends one row of the columns. 53100, 53400; 58030 if the disk fails. */
enum status sql_tape_put(struct sql_tape *tape, const struct sql_column *columns, uint32_t row,
                         struct sql_error *error) MUST_CHECK;
/* Ends the writing. The tape holds no buffer until it is read. NULL is fine. */
enum status sql_tape_finish(struct sql_tape *tape, struct sql_error *error) MUST_CHECK;
/* The next rows, valid until the next call; NULL at the end. XX001 if a block is damaged. */
enum status sql_tape_next(struct sql_tape *tape, struct sql_batch **out,
                          struct sql_error *error) MUST_CHECK;
/* NULL is fine. */
void sql_tape_free(struct sql_tape *tape);

#define SQL_SPILL_DEFAULT_LIMIT_BYTES (UINT64_C(16) << 30)

#endif
