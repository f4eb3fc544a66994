/* txn_prefetch.c - see txn_prefetch.h. txn_scan_limit_spans is in txn_scan.c, with the cursor. */
#include "txn_prefetch.h"

#include "feature_level.h"
#include "rpc.h"
#include "txn_internal.h"

bool txn_may_limit_spans(const struct txn *txn) {
    return feature_enabled(txn->manager->features, FEATURE_LEVEL_10);
}

void txn_record_span(struct txn *txn, struct slice start, struct slice end) {
    static const Cairn__KvScanReply no_rows = CAIRN__KV_SCAN_REPLY__INIT;
    txn_keep_piece(txn, 0, start, end, &no_rows);
}

void txn_record_key(struct txn *txn, struct slice key, bool found) {
    ProtobufCBinaryData bytes = rpc_bytes(key);
    Cairn__KvValue value = CAIRN__KV_VALUE__INIT;
    Cairn__KvGetReply reply = CAIRN__KV_GET_REPLY__INIT;
    value.found = found;
    reply.values = &(Cairn__KvValue *){&value};
    reply.n_values = 1;
    txn_keep_keys(txn, 0, &bytes, &reply);
}
