/* etcd_revision.c - the rules for revisions, versions and comparisons. */
#include "etcd_revision.h"

Mvccpb__KeyValue etcd_next_version(const Mvccpb__KeyValue *previous,
                                   const Etcdserverpb__PutRequest *put, int64_t revision) {
    Mvccpb__KeyValue next = MVCCPB__KEY_VALUE__INIT;
    next.key = put->key;
    next.value = put->ignore_value ? previous->value : put->value;
    next.lease = put->ignore_lease ? previous->lease : put->lease;
    next.create_revision = etcd_kv_exists(previous) ? previous->create_revision : revision;
    next.mod_revision = revision;
    next.version = previous->version + 1;
    return next;
}

enum etcd_error etcd_check_revision(int64_t requested, int64_t current, int64_t compacted) {
    if (requested <= 0) return ETCD_OK;
    if (requested > current) return ETCD_FUTURE_REVISION;
    return requested < compacted ? ETCD_COMPACTED : ETCD_OK;
}

static int order_of(int64_t a, int64_t b) { return (a > b) - (a < b); }

/* Negative, zero or positive as the key's field is below, equal to or above the operand. An operand
 * that is missing or belongs to another target counts as zero or empty. */
static int compare_target(const Etcdserverpb__Compare *compare, const Mvccpb__KeyValue *kv) {
    /* The operand fields are numbered in the order of the targets. */
    bool has_operand = (int)compare->target_union_case ==
                       ETCDSERVERPB__COMPARE__TARGET_UNION_VERSION + (int)compare->target;
    switch (compare->target) {
    case ETCDSERVERPB__COMPARE__COMPARE_TARGET__VERSION:
        return order_of(kv->version, has_operand ? compare->version : 0);
    case ETCDSERVERPB__COMPARE__COMPARE_TARGET__CREATE:
        return order_of(kv->create_revision, has_operand ? compare->create_revision : 0);
    case ETCDSERVERPB__COMPARE__COMPARE_TARGET__MOD:
        return order_of(kv->mod_revision, has_operand ? compare->mod_revision : 0);
    case ETCDSERVERPB__COMPARE__COMPARE_TARGET__LEASE:
        return order_of(kv->lease, has_operand ? compare->lease : 0);
    default:
        return slice_compare(rpc_slice(kv->value),
                             has_operand ? rpc_slice(compare->value) : SLICE_EMPTY);
    }
}

bool etcd_compare_holds(const Etcdserverpb__Compare *compare, const Mvccpb__KeyValue *kv) {
    if (compare->target == ETCDSERVERPB__COMPARE__COMPARE_TARGET__VALUE && !etcd_kv_exists(kv))
        return false;
    int order = compare_target(compare, kv);
    switch (compare->result) {
    case ETCDSERVERPB__COMPARE__COMPARE_RESULT__EQUAL:
        return order == 0;
    case ETCDSERVERPB__COMPARE__COMPARE_RESULT__GREATER:
        return order > 0;
    case ETCDSERVERPB__COMPARE__COMPARE_RESULT__LESS:
        return order < 0;
    default:
        return order != 0;
    }
}

static bool is_within(int64_t revision, int64_t min, int64_t max) {
    return revision >= min && (max == 0 || revision <= max);
}

bool etcd_passes_filters(const Etcdserverpb__RangeRequest *range, const Mvccpb__KeyValue *kv) {
    return is_within(kv->mod_revision, range->min_mod_revision, range->max_mod_revision) &&
           is_within(kv->create_revision, range->min_create_revision, range->max_create_revision);
}
