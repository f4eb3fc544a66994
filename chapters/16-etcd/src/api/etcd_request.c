/* etcd_request.c - unpacks and validates requests, and decides where each is evaluated. */
#include "etcd_request.h"

#include "codec.h"
#include "message.h"

static const struct {
    enum etcd_route route; /* RANGE and TXN: refined by their contents */
    const ProtobufCMessageDescriptor *request, *response;
} operations[ETCD_OP_COUNT] = {
    [ETCD_OP_RANGE] = {ETCD_ROUTE_READ, &etcdserverpb__range_request__descriptor,
                       &etcdserverpb__range_response__descriptor},
    [ETCD_OP_PUT] = {ETCD_ROUTE_WRITE, &etcdserverpb__put_request__descriptor,
                     &etcdserverpb__put_response__descriptor},
    [ETCD_OP_DELETE_RANGE] = {ETCD_ROUTE_WRITE, &etcdserverpb__delete_range_request__descriptor,
                              &etcdserverpb__delete_range_response__descriptor},
    [ETCD_OP_TXN] = {ETCD_ROUTE_WRITE, &etcdserverpb__txn_request__descriptor,
                     &etcdserverpb__txn_response__descriptor},
    [ETCD_OP_COMPACT] = {ETCD_ROUTE_WRITE, &etcdserverpb__compaction_request__descriptor,
                         &etcdserverpb__compaction_response__descriptor},
    [ETCD_OP_GRANT] = {ETCD_ROUTE_WRITE, &etcdserverpb__lease_grant_request__descriptor,
                       &etcdserverpb__lease_grant_response__descriptor},
    [ETCD_OP_REVOKE] = {ETCD_ROUTE_WRITE, &etcdserverpb__lease_revoke_request__descriptor,
                        &etcdserverpb__lease_revoke_response__descriptor},
    [ETCD_OP_KEEP_ALIVE] = {ETCD_ROUTE_QUEUE, &etcdserverpb__lease_keep_alive_request__descriptor,
                            &etcdserverpb__lease_keep_alive_response__descriptor},
    [ETCD_OP_TIME_TO_LIVE] = {ETCD_ROUTE_QUEUE,
                              &etcdserverpb__lease_time_to_live_request__descriptor,
                              &etcdserverpb__lease_time_to_live_response__descriptor},
    [ETCD_OP_LEASES] = {ETCD_ROUTE_READ, &etcdserverpb__lease_leases_request__descriptor,
                        &etcdserverpb__lease_leases_response__descriptor},
    [ETCD_OP_ALARM] = {ETCD_ROUTE_WRITE, &etcdserverpb__alarm_request__descriptor,
                       &etcdserverpb__alarm_response__descriptor},
    [ETCD_OP_STATUS] = {ETCD_ROUTE_REPLICA, &etcdserverpb__status_request__descriptor,
                        &etcdserverpb__status_response__descriptor},
    [ETCD_OP_REVISION] = {ETCD_ROUTE_READ, &cairn__etcd_empty__descriptor,
                          &cairn__etcd_revision__descriptor},
    [ETCD_OP_EVENTS] = {ETCD_ROUTE_QUEUE, &cairn__etcd_events_request__descriptor,
                        &cairn__etcd_events__descriptor},
    [ETCD_OP_AWAIT_PURGE] = {ETCD_ROUTE_QUEUE, &cairn__etcd_empty__descriptor,
                             &cairn__etcd_empty__descriptor},
    [ETCD_OP_EXPORT_LEASES] = {ETCD_ROUTE_QUEUE, &cairn__etcd_empty__descriptor,
                               &cairn__etcd_page__descriptor},
    [ETCD_OP_EXPORT_KEYS] = {ETCD_ROUTE_READ, &cairn__etcd_export_request__descriptor,
                             &cairn__etcd_page__descriptor},
    [ETCD_OP_RESTORE] = {ETCD_ROUTE_QUEUE, &cairn__etcd_restore_request__descriptor,
                         &cairn__etcd_empty__descriptor},
    [ETCD_OP_CHECKPOINT] = {ETCD_ROUTE_NONE, &cairn__etcd_lease__descriptor,
                            &cairn__etcd_empty__descriptor},
    [ETCD_OP_PURGE] = {ETCD_ROUTE_NONE, &cairn__etcd_empty__descriptor,
                       &cairn__etcd_empty__descriptor},
};

enum { UNPACKED_MAX_BYTES = 64 * 1024 * 1024 };

/* ---- single operations ---------------------------------------------------------------------- */

/* A bound may be the successor of the longest key. */
static enum etcd_error check_interval(struct etcd_interval interval) {
    if (interval.key.len == 0) return ETCD_EMPTY_KEY;
    if (interval.key.len > ETCD_MAX_KEY_BYTES + 1 ||
        interval.range_end.len > ETCD_MAX_KEY_BYTES + 1)
        return ETCD_KEY_TOO_LARGE;
    return ETCD_OK;
}

static enum etcd_error check_range(const Etcdserverpb__RangeRequest *range) {
    if ((unsigned)range->sort_order > ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__DESCEND ||
        (unsigned)range->sort_target > ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__VALUE)
        return ETCD_INVALID_SORT;
    return check_interval(ETCD_INTERVAL_OF(range));
}

static enum etcd_error check_put(const Etcdserverpb__PutRequest *put) {
    if (put->key.len == 0) return ETCD_EMPTY_KEY;
    if (put->key.len > ETCD_MAX_KEY_BYTES) return ETCD_KEY_TOO_LARGE;
    if (put->ignore_value && put->value.len > 0) return ETCD_VALUE_PROVIDED;
    if (put->ignore_lease && put->lease != 0) return ETCD_LEASE_PROVIDED;
    return ETCD_OK;
}

static enum etcd_error check_compare(const Etcdserverpb__Compare *compare) {
    if ((unsigned)compare->result > ETCDSERVERPB__COMPARE__COMPARE_RESULT__NOT_EQUAL ||
        (unsigned)compare->target > ETCDSERVERPB__COMPARE__COMPARE_TARGET__LEASE)
        return ETCD_MALFORMED;
    return check_interval(ETCD_INTERVAL_OF(compare));
}

/* ---- transactions --------------------------------------------------------------------------- */

struct txn_write {
    struct etcd_interval keys;
    bool is_put;
};

struct txn_check {
    struct arena *arena;
    struct txn_write *writes; /* of all branches, in the order visited */
    size_t write_count, op_count, range_count, serializable_count;
    bool has_duplicate;
};

static enum etcd_error check_txn(struct txn_check *check, const Etcdserverpb__TxnRequest *txn,
                                 size_t max_ops);

static void note_write(struct txn_check *check, struct etcd_interval keys, bool is_put) {
    ARENA_GROW(check->arena, check->writes, check->write_count);
    check->writes[check->write_count++] = (struct txn_write){keys, is_put};
}

/* A key has at most one version per revision. Deletions may overlap: the second finds nothing. */
static bool writes_collide(const struct txn_write *a, const struct txn_write *b) {
    if (a->is_put) return etcd_interval_contains(b->keys, a->keys.key);
    return b->is_put && etcd_interval_contains(a->keys, b->keys.key);
}

static enum etcd_error check_op(struct txn_check *check, const Etcdserverpb__RequestOp *op,
                                size_t max_ops) {
    switch (op->request_case) {
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE:
        check->range_count++;
        if (op->request_range->serializable) check->serializable_count++;
        return check_range(op->request_range);
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT:
        note_write(check, (struct etcd_interval){.key = rpc_slice(op->request_put->key)}, true);
        return check_put(op->request_put);
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE:
        note_write(check, ETCD_INTERVAL_OF(op->request_delete_range), false);
        return check_interval(ETCD_INTERVAL_OF(op->request_delete_range));
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN:
        return check_txn(check, op->request_txn, max_ops);
    default:
        return ETCD_KEY_NOT_FOUND;
    }
}

/* Compares the writes of each operation with those of the operations before it in the branch. */
static enum etcd_error check_branch(struct txn_check *check, Etcdserverpb__RequestOp **ops,
                                    size_t count, size_t max_ops) {
    size_t branch_start = check->write_count;
    for (size_t i = 0; i < count; i++) {
        size_t op_start = check->write_count;
        enum etcd_error error = check_op(check, ops[i], max_ops);
        if (error != ETCD_OK) return error;
        for (size_t a = branch_start; a < op_start; a++)
            for (size_t b = op_start; b < check->write_count; b++)
                check->has_duplicate |= writes_collide(&check->writes[a], &check->writes[b]);
    }
    return ETCD_OK;
}

static enum etcd_error check_txn(struct txn_check *check, const Etcdserverpb__TxnRequest *txn,
                                 size_t max_ops) {
    size_t longest = txn->n_success > txn->n_failure ? txn->n_success : txn->n_failure;
    if (txn->n_compare > longest) longest = txn->n_compare;
    check->op_count += txn->n_compare + txn->n_success + txn->n_failure;
    if (longest > max_ops || check->op_count > ETCD_MAX_TXN_TOTAL_OPS) return ETCD_TOO_MANY_OPS;
    enum etcd_error error = ETCD_OK;
    for (size_t i = 0; i < txn->n_compare && error == ETCD_OK; i++)
        error = check_compare(txn->compare[i]);
    if (error == ETCD_OK)
        error = check_branch(check, txn->success, txn->n_success, max_ops - longest);
    if (error == ETCD_OK)
        error = check_branch(check, txn->failure, txn->n_failure, max_ops - longest);
    return error;
}

static enum etcd_error check_and_route_txn(struct etcd_request *request, struct arena *arena) {
    struct txn_check check = {.arena = arena};
    enum etcd_error error = check_txn(&check, request->message, ETCD_MAX_TXN_OPS);
    bool serializable = check.range_count > 0 && check.serializable_count == check.range_count;
    if (check.write_count == 0)
        request->route = serializable ? ETCD_ROUTE_REPLICA : ETCD_ROUTE_READ;
    return error == ETCD_OK && check.has_duplicate ? ETCD_DUPLICATE_KEY : error;
}

/* Returns the contents of a length-prefixed field, and skips any other. */
static struct slice read_field(struct reader *reader, uint64_t wire_type) {
    if (wire_type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED) return get_bytes(reader);
    if (wire_type == PROTOBUF_C_WIRE_TYPE_VARINT)
        (void)get_varint(reader);
    else
        (void)get_raw(reader, wire_type == PROTOBUF_C_WIRE_TYPE_64BIT ? 8 : 4);
    return SLICE_EMPTY;
}

/* protobuf-c recurses without a limit, so the nesting is measured before it sees the bytes. */
static enum etcd_error check_depth(const ProtobufCMessageDescriptor *type, struct slice bytes,
                                   int depth) {
    if (type == &etcdserverpb__txn_request__descriptor) depth++;
    if (depth > ETCD_MAX_TXN_DEPTH) return ETCD_TOO_MANY_OPS;
    struct reader reader = reader_of(bytes);
    while (reader.len > 0 && reader_ok(&reader)) {
        uint64_t tag = get_varint(&reader);
        struct slice contents = read_field(&reader, tag & 7);
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(type, (unsigned)(tag >> 3));
        if (field == NULL || field->type != PROTOBUF_C_TYPE_MESSAGE) continue;
        enum etcd_error error = check_depth(field->descriptor, contents, depth);
        if (error != ETCD_OK) return error;
    }
    return reader_ok(&reader) ? ETCD_OK : ETCD_MALFORMED;
}

/* ---- requests and replies ------------------------------------------------------------------- */

static enum etcd_error check_and_route(struct etcd_request *request, struct arena *arena) {
    switch (request->op) {
    case ETCD_OP_RANGE:
        if (((Etcdserverpb__RangeRequest *)request->message)->serializable)
            request->route = ETCD_ROUTE_REPLICA;
        return check_range(request->message);
    case ETCD_OP_PUT:
        return check_put(request->message);
    case ETCD_OP_DELETE_RANGE:
        return check_interval(
            ETCD_INTERVAL_OF((Etcdserverpb__DeleteRangeRequest *)request->message));
    case ETCD_OP_TXN:
        return check_and_route_txn(request, arena);
    case ETCD_OP_EVENTS: /* only the feed waits for events; a lagging watcher reads stored ones */
        if (!((Cairn__EtcdEventsRequest *)request->message)->small_only)
            request->route = ETCD_ROUTE_READ;
        return ETCD_OK;
    default:
        return request->route == ETCD_ROUTE_NONE ? ETCD_MALFORMED : ETCD_OK;
    }
}

static struct etcd_request request_of(enum etcd_op op, void *message) {
    return (struct etcd_request){.op = op,
                                 .route = operations[op].route,
                                 .message = message,
                                 .remaining_s = -1,
                                 .count = -1};
}

enum etcd_error etcd_request_parse(struct slice payload, struct arena *arena,
                                   struct etcd_request *out) {
    if (payload.len == 0 || payload.data[0] >= ETCD_OP_COUNT) return ETCD_MALFORMED;
    enum etcd_op op = payload.data[0];
    struct slice bytes = slice_from(payload, 1);
    if (bytes.len > ETCD_MAX_REQUEST_BYTES && op != ETCD_OP_RESTORE) return ETCD_REQUEST_TOO_LARGE;
    if (op == ETCD_OP_TXN) {
        enum etcd_error error = check_depth(operations[op].request, bytes, 0);
        if (error != ETCD_OK) return error;
    }
    *out = request_of(op, message_unpack(operations[op].request, bytes, arena, UNPACKED_MAX_BYTES));
    return out->message == NULL ? ETCD_MALFORMED : check_and_route(out, arena);
}

struct etcd_request etcd_request_new(enum etcd_op op, struct arena *arena) {
    return request_of(op, etcd_message_new(arena, operations[op].request));
}

const ProtobufCMessageDescriptor *etcd_response_descriptor(enum etcd_op op) {
    return operations[op].response;
}

void etcd_reply_begin(struct buf *out, enum etcd_error error, int64_t revision, uint64_t term) {
    put_u8(out, (uint8_t)error);
    put_varint(out, (uint64_t)revision);
    put_varint(out, term);
}

struct etcd_reply etcd_reply_of_error(enum etcd_error error) {
    return (struct etcd_reply){.error = error, .text = etcd_error_text(error)};
}

struct etcd_reply etcd_reply_parse(struct slice bytes) {
    struct reader reader = reader_of(bytes);
    uint8_t error = get_u8(&reader);
    struct etcd_reply reply = etcd_reply_of_error(error < ETCD_ERROR_COUNT ? error : ETCD_INTERNAL);
    reply.revision = (int64_t)get_varint(&reader);
    reply.term = get_varint(&reader);
    reply.response = get_raw(&reader, reader.len);
    return reader_ok(&reader) ? reply : etcd_reply_of_error(ETCD_INTERNAL);
}
