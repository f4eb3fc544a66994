/* etcd_revision.h - the rules for revisions, versions and comparisons. Pure.
 *
 * The revision counts the changes to the whole key space. A key records the revision that created
 * it, the revision that last modified it, and its version: the number of puts since its creation.
 * A key that does not exist is represented by a KeyValue whose numbers are all zero. */
#ifndef CAIRN_ETCD_REVISION_H
#define CAIRN_ETCD_REVISION_H

#include "etcd_api.h"

static inline bool etcd_kv_exists(const Mvccpb__KeyValue *kv) { return kv->version > 0; }

/* The key after `put` is applied at `revision`. Borrows bytes from both arguments. */
Mvccpb__KeyValue etcd_next_version(const Mvccpb__KeyValue *previous,
                                   const Etcdserverpb__PutRequest *put, int64_t revision);

/* Whether a read at `requested` can be served: ETCD_OK, ETCD_FUTURE_REVISION or ETCD_COMPACTED.
 * Zero or less means the current revision. The compacted revision itself is still readable. */
enum etcd_error etcd_check_revision(int64_t requested, int64_t current, int64_t compacted);

/* Whether the key satisfies the comparison. A key that does not exist has no value, so every
 * comparison of its value is false, NOT_EQUAL included. */
bool etcd_compare_holds(const Etcdserverpb__Compare *compare, const Mvccpb__KeyValue *kv);

/* Whether the key is within the request's bounds on revisions. They are inclusive; 0 is none. */
bool etcd_passes_filters(const Etcdserverpb__RangeRequest *range, const Mvccpb__KeyValue *kv);

#endif
