/* plain_rocksdb.h - a key-value store on RocksDB's C API, in its simplest form.
 *
 * Keys and values are arbitrary bytes, and may be empty. Every call may wait for the disk.
 *
 * Invariants
 *  1. A write that returned OK survives a power failure.
 *  2. A batch is atomic, and its operations take effect in order.
 *  3. A scan visits the keys in [start, end) in ascending order.
 *  4. Every error from RocksDB reaches the caller as STATUS_IO, with RocksDB's message. */
#ifndef CAIRN_PLAIN_ROCKSDB_H
#define CAIRN_PLAIN_ROCKSDB_H

#include <rocksdb/c.h>

#include "buf.h"
#include "slice.h"
#include "status.h"

struct plain_rocksdb {
    rocksdb_t *db;
    rocksdb_readoptions_t *read_options;   /* for every get and scan */
    rocksdb_writeoptions_t *write_options; /* for every write */
};

/* One operation of a batch: a put or a delete. */
struct plain_rocksdb_op {
    struct slice key;
    struct slice value; /* ignored by a delete */
    bool is_delete;
};

/* Receives one pair of a scan, valid during the call. Returns false to stop the scan. */
typedef bool plain_rocksdb_visitor(void *arg, struct slice key, struct slice value);

/* Opens the database in `directory`, or creates it. RocksDB flushes its memtable whenever that
 * reaches `memtable_bytes`. After a failure there is nothing to close. */
enum status plain_rocksdb_open(struct plain_rocksdb *store, const char *directory,
                               size_t memtable_bytes, struct error *error) MUST_CHECK;

/* Releases everything that plain_rocksdb_open acquired. The caller owns the struct itself. */
void plain_rocksdb_close(struct plain_rocksdb *store);

/* Applies the operations as one durable, atomic batch. Deleting a missing key is not an error. */
enum status plain_rocksdb_write(struct plain_rocksdb *store, const struct plain_rocksdb_op *ops,
                                size_t count, struct error *error) MUST_CHECK;

/* Replaces the contents of `value` with the key's value. NOT_FOUND if there is no such key. */
enum status plain_rocksdb_get(struct plain_rocksdb *store, struct slice key, struct buf *value,
                              struct error *error) MUST_CHECK;

/* Visits the pairs in [start, end) until `visit` returns false. An empty `end` means no limit. */
enum status plain_rocksdb_scan(struct plain_rocksdb *store, struct slice start, struct slice end,
                               plain_rocksdb_visitor *visit, void *arg,
                               struct error *error) MUST_CHECK;

/* Writes the memtable to a new SSTable, and waits until that is done. */
enum status plain_rocksdb_flush(struct plain_rocksdb *store, struct error *error) MUST_CHECK;

/* Provided: turns the error message of a RocksDB call into a status, and frees it. */
static inline MUST_CHECK enum status plain_rocksdb_status(char *message, struct error *error) {
    if (message == NULL) return STATUS_OK;
    enum status status = error_set(error, STATUS_IO, "%s", message);
    rocksdb_free(message);
    return status;
}

#endif
