/* etcd_layout.h - how the etcd key space is stored.
 *
 * Everything lies in the span of table 1, which is never split. A row is an MVCC version (mvcc.h)
 * of the key  table id | section | row key, with a revision in place of the timestamp.
 *
 *   section       row key           value (integers are varints)
 *   ATTACHMENTS   lease id | key    empty
 *   EVENTS        revision          an etcd_change for each key that the revision changed
 *   KEYS          key               create revision, version, lease, then the client's value
 *   LEASES        lease id          etcd_lease_row
 *   STATE         empty             etcd_state
 *
 * Only KEYS has history. The other rows are overwritten in place, at revision 0.
 *
 * Revisions are stored above every ticket that the clock can issue. To SQL readers and the MVCC
 * garbage collector these versions lie in the future, so they neither see nor delete them. Pure. */
#ifndef CAIRN_ETCD_LAYOUT_H
#define CAIRN_ETCD_LAYOUT_H

#include "codec.h"
#include "etcd_api.h"
#include "store.h"

/* SQL tables start at 100. */
#define ETCD_SPAN_START SLICE_LITERAL("\0\0\0\0\0\0\0\1")
#define ETCD_SPAN_END SLICE_LITERAL("\0\0\0\0\0\0\0\2")
#define ETCD_SPAN span_range(STORE_SPACE_DATA, ETCD_SPAN_START, ETCD_SPAN_END)

/* The timestamp of revision 0. */
#define ETCD_TIMESTAMP_BASE (UINT64_C(0xFF) << 56)
#define ETCD_MAX_REVISION ((INT64_C(1) << 56) - 2)

enum etcd_section {
    ETCD_ATTACHMENTS = 'a',
    ETCD_EVENTS = 'e',
    ETCD_KEYS = 'k',
    ETCD_LEASES = 'l',
    ETCD_STATE = 's'
};

struct etcd_state {
    int64_t revision;
    int64_t compacted;   /* reads below this revision are refused */
    int64_t purged;      /* versions superseded up to this revision have been deleted */
    uint64_t size_bytes; /* counted against the quota */
    uint64_t alarm_member;
    uint64_t snapshot_id, restored_pages; /* of the restore, if there was one */
    bool alarm, restoring;
};
/* The state of an empty span. */
#define ETCD_STATE_INIT ((struct etcd_state){.revision = 1, .compacted = -1, .purged = -1})

struct etcd_change {
    struct slice key;
    bool deleted;
    int64_t previous_revision; /* of the version that it supersedes; 0: the key did not exist */
    uint64_t previous_bytes;   /* its etcd_version_bytes */
};

struct etcd_lease_row {
    int64_t ttl_s;
    int64_t checkpoint_s; /* at most this much was left; 0: no checkpoint since the last renewal */
    uint64_t key_weight;  /* of the attached keys */
};

/* What a lease, and a version with its event, count against the quota. */
enum { ETCD_LEASE_BYTES = 64 };
uint64_t etcd_version_bytes(size_t key_len, size_t value_len);
/* The approximate size of the key in a write batch, where zero bytes are escaped. */
uint64_t etcd_key_weight(struct slice key);

/* Whether the store's range contains the whole span. */
bool etcd_span_is_in(const struct store *store);
/* The row key of a revision or a lease id. */
struct slice etcd_number_key(int64_t number, uint8_t out[8]);

/* Encoders append. Decoders borrow from their input and return false if it is malformed. */
void etcd_state_encode(struct buf *out, const struct etcd_state *state);
bool etcd_state_decode(struct slice value, struct etcd_state *out) MUST_CHECK;
void etcd_change_encode(struct buf *out, const struct etcd_change *change);
bool etcd_change_decode(struct reader *reader, struct etcd_change *out) MUST_CHECK;
void etcd_lease_encode(struct buf *out, const struct etcd_lease_row *lease);
bool etcd_lease_decode(struct slice value, struct etcd_lease_row *out) MUST_CHECK;
/* All fields but key and mod_revision. */
void etcd_kv_encode(struct buf *out, const Mvccpb__KeyValue *kv);
bool etcd_kv_decode(struct slice value, Mvccpb__KeyValue *out) MUST_CHECK;

#endif
