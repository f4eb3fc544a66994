/* sql_shards.h - the rows of a table WITH (hash_shards = n): where they lie, and how they are read
 * as if they lay together.
 *
 * A row's key says in the place of the index which shard has it (row_codec.h), and the hash ring
 * chooses that by the rest of the key. So whoever knows a whole key finds its row in one range, and
 * whoever decodes a key notices nothing. A span of keys has a piece in every shard: a scan merges
 * them, and the planner may go on believing that rows come in the order of their keys. The entries
 * of other indexes are not sharded.
 *
 * A table without a primary key may get its shards later (sql_spreader.h). They lie inside its
 * primary index, behind the older rows. The hash leaves out the low bits of a row ID's time, so the
 * rows of one INSERT or of one portion of a COPY go to one or two shards, not to all. */
#ifndef CAIRN_SQL_SHARDS_H
#define CAIRN_SQL_SHARDS_H

#include "row_codec.h"
#include "sql_catalog.h"
#include "txn.h"

enum { SQL_ROWID_KEY_BYTES = ROW_KEY_PREFIX_BYTES + 1 + sizeof(int64_t) };
/* Of a row of a table without a primary key. */
int64_t sql_rowid_of_key(struct slice key);

/* `key` is the whole key of a row, under SQL_PRIMARY_INDEX_ID: moves it to its shard, if the
 * table has shards. */
void sql_shard_key(const struct sql_table *table, struct buf *key);
/* Moves a key, or the bound of a span, from SQL_PRIMARY_INDEX_ID to this hash shard. */
void sql_shard_move(uint8_t *key, unsigned shard);
/* Overwrites both with the bounds of all keys of an index. */
void sql_index_span(const struct sql_table *table, uint32_t index_id, struct buf *start,
                    struct buf *end);

/* Embedded in its owner; zero-filled it is closed. */
struct sql_shard_scan {
    struct txn *txn;
    struct txn_scan scan;
    struct shard_cursor *shards;
    unsigned shard_count;
    bool spread;            /* the first cursor is for the rows that are older than the shards */
    struct txn_row *merged; /* the last page; NULL: one cursor reads all shards */
};

/* As txn_scan_open, txn_scan_next and txn_scan_close, over all shards of the table. The scan's keys
 * are under SQL_PRIMARY_INDEX_ID, and it has no limit; what it points to stays until it is closed.
 * With a program, results and rows come in no order. */
void sql_shard_scan_open(struct sql_shard_scan *scan, struct txn *txn,
                         const struct sql_table *table, const struct txn_scan *unsharded);
enum status sql_shard_scan_next(struct sql_shard_scan *scan, const struct txn_row **rows,
                                size_t *count, struct error *error) MUST_CHECK;
void sql_shard_scan_close(struct sql_shard_scan *scan);
/* As txn_scan_set_program, for a scan that was opened with a program. */
void sql_shard_scan_set_program(struct sql_shard_scan *scan, struct slice program);

#endif
