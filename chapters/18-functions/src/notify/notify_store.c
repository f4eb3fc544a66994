/* notify_store.c - encodes notifications as keys, and reads them as a change feed does. */
#include "notify_store.h"

#include "codec.h"
#include "rpc.h"
#include "txn_history.h"

#define SPAN_START SLICE_LITERAL("\0\0\0\0\0\0\0\2\0\0\0\1")
#define SPAN_END SLICE_LITERAL("\0\0\0\0\0\0\0\2\0\0\0\2")
#define CALL_TIMEOUT_NS (10 * NS_PER_S)

struct request notify_background_request(struct env *env) {
    return request_init(env_deadline_ns(env, CALL_TIMEOUT_NS));
}

enum status notify_store_put(struct txn *txn, uint64_t database_id,
                             const struct notification *notification, struct error *error) {
    struct buf key = BUF_INIT;
    buf_append_slice(&key, SPAN_START);
    put_u64be(&key, notification->transaction);
    put_u32be(&key, notification->sequence);
    put_u64be(&key, database_id);
    put_u32be(&key, notification->sender_pid);
    buf_append(&key, notification->channel, strlen(notification->channel) + 1);
    buf_append(&key, notification->payload, strlen(notification->payload) + 1);
    enum status status = txn_delete(txn, buf_slice(&key), error);
    buf_deinit(&key);
    return status;
}

/* The first read of a transaction chooses its timestamp. */
enum status notify_store_now(struct txn_manager *txns, const struct request *request,
                             hlc_timestamp *out, struct error *error) {
    struct txn *txn = txn_begin(txns, request);
    struct buf unused = BUF_INIT;
    enum status status = txn_peek(txn, SPAN_START, &unused, error);
    *out = txn_read_timestamp(txn);
    buf_deinit(&unused);
    txn_free(txn);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status visit_change(const Cairn__KvChange *change, notify_visitor *visit, void *arg,
                                struct error *error) {
    struct reader key = reader_of(rpc_slice(change->key));
    struct notification notification = {.committed = change->timestamp};
    (void)get_raw(&key, SPAN_START.len);
    notification.transaction = get_u64be(&key);
    notification.sequence = get_u32be(&key);
    uint64_t database_id = get_u64be(&key);
    notification.sender_pid = get_u32be(&key);
    notification.channel = (const char *)get_cstring(&key).data;
    notification.payload = (const char *)get_cstring(&key).data;
    if (!reader_done(&key))
        return error_set(error, STATUS_CORRUPT, "a stored notification is malformed");
    visit(arg, database_id, &notification);
    return STATUS_OK;
}

enum status notify_store_read(const struct sql_server_options *options, hlc_timestamp after,
                              hlc_timestamp upto, notify_visitor *visit, void *arg,
                              struct error *error) {
    struct request request = notify_background_request(options->env);
    struct txn *txn = txn_begin_at(options->txns, &request, upto);
    struct txn_changes cursor = {.end = SPAN_END, .after = after};
    struct arena arena;
    arena_init(&arena, 0);
    buf_append_slice(&cursor.start, SPAN_START);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && !cursor.done) {
        const Cairn__KvChangesReply *page = NULL;
        arena_reset(&arena);
        request = notify_background_request(options->env);
        txn_set_request(txn, &request);
        status = txn_changes_next(txn, &cursor, &arena, &page, error);
        for (size_t i = 0; status == STATUS_OK && i < page->n_changes; i++)
            status = visit_change(page->changes[i], visit, arg, error);
    }
    buf_deinit(&cursor.start);
    arena_deinit(&arena);
    txn_free(txn);
    return status;
}
