/* etcd_snapshot_format.h - the file that the Snapshot call streams. Pure.
 *
 *   "cairn etcd snapshot 1\n"
 *   pages     each a varint length and a packed EtcdPage; all but the last have `more` set
 *   zeros     up to a multiple of 512 bytes
 *   SHA-256   of everything before it
 *
 * etcdctl checks for the padding and the digest when it saves a snapshot. */
#ifndef CAIRN_ETCD_SNAPSHOT_FORMAT_H
#define CAIRN_ETCD_SNAPSHOT_FORMAT_H

#include "etcd_api.h"

struct etcd_snapshot_writer;

/* Each function appends the next bytes of the file to `out`. */
struct etcd_snapshot_writer *etcd_snapshot_begin(struct buf *out);
void etcd_snapshot_add_page(struct etcd_snapshot_writer *writer, struct slice page,
                            struct buf *out);
void etcd_snapshot_end(struct etcd_snapshot_writer *writer, struct buf *out);
void etcd_snapshot_writer_free(struct etcd_snapshot_writer *writer);

struct etcd_snapshot_reader {
    struct slice rest;
    uint64_t snapshot_id, page_number;
};

/* Verifies the whole file, which the reader borrows. INVALID: the file is not a Cairn snapshot.
 * CORRUPT: it is truncated or does not match its checksum. */
enum status etcd_snapshot_open(struct slice file, struct etcd_snapshot_reader *out,
                               struct error *error) MUST_CHECK;
/* Builds the request that restores the next page, in the arena. CORRUPT: the page is malformed. */
enum status etcd_snapshot_next(struct etcd_snapshot_reader *reader, struct arena *arena,
                               Cairn__EtcdRestoreRequest *out, struct error *error) MUST_CHECK;

#endif
