/* store_closed.c - reads at or below the closed timestamp, which any replica can serve.
 *
 * A higher layer closes a timestamp by writing it under the range's local key 'c'. It guarantees
 * that every version at or below it comes earlier in the log. A replica that has applied the entry
 * needs no ticket, no latches and no proof of leadership to read there. */
#include "codec.h"
#include "store_internal.h"

hlc_timestamp store_closed_timestamp(const struct store *store) {
    return store->closed_timestamp.applied;
}

enum status store_load_closed(struct store *store, struct error *error) {
    struct buf value = BUF_INIT;
    uint8_t key[STORE_LOCAL_KEY_BYTES];
    enum status status = engine_get(
        store->engine, NULL, store_local_key(store->options.range, 'c', key), 0, &value, error);
    if (status == STATUS_OK && value.len != sizeof(hlc_timestamp))
        status = error_set(error, STATUS_CORRUPT, "the closed timestamp has %zu bytes", value.len);
    store->closed_timestamp.applied = status == STATUS_OK ? load_u64le(value.data) : 0;
    store->closed_timestamp.applying = store->closed_timestamp.applied;
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void store_note_closed(struct store *store, const struct write_op *op) {
    uint8_t key[STORE_LOCAL_KEY_BYTES];
    if (op->kind == WRITE_PUT && op->value.len == sizeof(hlc_timestamp) &&
        slice_equal(op->key, store_local_key(store->options.range, 'c', key)))
        store->closed_timestamp.applying = load_u64le(op->value.data);
}

bool store_may_serve_closed(struct store *store, uint32_t command_id) {
    if (store->closed_timestamp.applied == 0 || store->frozen) return false;
    const struct command *command = store_command(store, command_id);
    struct replicator *replicator = store->replicator;
    return command != NULL && command->kind == COMMAND_READ &&
           (replicator->ops->is_readable == NULL || replicator->ops->is_readable(replicator));
}

bool operation_admit_closed(struct operation *operation) {
    struct store *store = operation->store;
    struct evaluation *evaluation = &operation->evaluation;
    if (evaluation->ticket > store->closed_timestamp.applied ||
        !store_may_serve_closed(store, evaluation->command->id))
        return false;
    operation->is_closed_read = true;
    evaluation->on_follower = !store->leads;
    counter_add(store->closed_timestamp.follower_reads, evaluation->on_follower);
    return true;
}

/* These reads never wait, so a caller that reads key after key would hold the event loop. Sending
 * one to the read lane now and then lets the loop turn. */
void operation_read_closed(struct operation *operation) {
    enum { READS_PER_YIELD = 64 };
    if (++operation->store->closed_timestamp.reads % READS_PER_YIELD != 0) {
        operation_evaluate(operation);
        return;
    }
    operation_enter(operation, OPERATION_EVALUATING);
    operation_go_to_lane(operation);
}
