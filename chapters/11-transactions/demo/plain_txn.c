/* plain_txn.c - the gateway's half of a transaction. plain_txn.h has the contract. */
#include "plain_txn.h"

/* Takes a snapshot, and starts with an empty read set and write buffer. */
enum status plain_txn_begin(struct plain_txn *txn, struct plain_gateway *gateway,
                            struct error *error) {
    TRY(gateway_timestamp(gateway, &txn->snapshot, error));
    txn->gateway = gateway;
    txn->reads = memtable_new(NULL);
    txn->writes = memtable_new(NULL);
    return STATUS_OK;
}

/* No leader knows about an open transaction, so there is nobody to notify. */
void plain_txn_end(struct plain_txn *txn) {
    memtable_free(txn->reads);
    memtable_free(txn->writes);
}

/* Buffers the byte BUFFERED_PUT followed by the value. */
enum status plain_txn_put(struct plain_txn *txn, struct slice key, struct slice value) {
    struct buf entry = BUF_INIT;
    buf_append_byte(&entry, BUFFERED_PUT);
    buf_append_slice(&entry, value);
    enum status status = memtable_put(txn->writes, key, buf_slice(&entry));
    buf_deinit(&entry);
    return status;
}

/* Buffers a tombstone: the byte BUFFERED_DELETE alone. */
enum status plain_txn_delete(struct plain_txn *txn, struct slice key) {
    uint8_t tombstone = BUFFERED_DELETE;
    return memtable_put(txn->writes, key, slice_of(&tombstone, 1));
}

/* The transaction sees its snapshot, with its own writes on top. */
enum status plain_txn_get(struct plain_txn *txn, struct slice key, struct buf *value,
                          struct error *error) {
    struct slice entry;
    if (memtable_get(txn->writes, key, &entry)) {
        if (entry.data[0] == BUFFERED_DELETE) return STATUS_NOT_FOUND;
        buf_append_slice(value, slice_from(entry, 1));
        return STATUS_OK;
    }
    TRY(memtable_put(txn->reads, key, SLICE_EMPTY));
    return gateway_read(txn->gateway, key, txn->snapshot, value, error);
}

/* The leader validates the reads and applies the writes, in one step. */
enum status plain_txn_commit(struct plain_txn *txn, struct error *error) {
    if (memtable_count(txn->writes) == 0) return STATUS_OK;
    bool committed;
    TRY(gateway_commit(txn->gateway, txn->snapshot, txn->reads, txn->writes, &committed, error));
    if (committed) return STATUS_OK;
    return error_set(error, STATUS_CONFLICT, "a key that this transaction read has changed");
}
