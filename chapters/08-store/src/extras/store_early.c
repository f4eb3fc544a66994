/* store_early.c - a batch that the leader applies before it is in the log.
 *
 * The second phase of a commit over several ranges decides nothing: the transaction was committed
 * when the last range had prepared it, and whoever leads this one will write the same versions. So
 * the leader writes them at once and lets the next transaction at the rows. A hot row is then held
 * for one round of replication instead of two, and the entry can wait for company (piggyback.h).
 *
 * From then on the store *owes* the entry to the log (invariant 5). Whatever is evaluated next may
 * have seen the versions, and must not get there first. If the leadership ends before, the
 * transaction is still prepared, and the next leader takes its latches and decides it again. */
#include "store_early.h"

#include "mem.h"
#include "store_internal.h"

/* Larger ones are not worth writing twice. */
enum { EARLY_BYTES_MAX = 16 * 1024 };

/* The versions alone: records and the range's own state keep to the order of the log. */
static enum status write_versions(struct operation *operation) {
    struct store *store = operation->store;
    struct write_batch versions;
    write_batch_init(&versions);
    struct slice rest = write_batch_encoded(&operation->batch);
    struct write_op op;
    while (write_batch_next(&rest, &op))
        if (op.kind == WRITE_PUT && op.key.data[0] == STORE_SPACE_DATA)
            write_batch_put(&versions, op.key, op.value);
    store_note_engine_changed(store);
    enum status status = engine_write(store->engine, &versions, &operation->error);
    rest = write_batch_encoded(&versions);
    while (status == STATUS_OK && store->watch && write_batch_next(&rest, &op))
        store->watch(store->watch_arg, &op);
    write_batch_deinit(&versions);
    return status;
}

bool operation_apply_early(struct operation *operation) {
    struct store *store = operation->store;
    if (store->suspends_early || operation->batch.bytes.len > EARLY_BYTES_MAX) return false;
    struct held_latches *held = held_latches_keep_borders(store, operation->decided);
    if (!held || write_versions(operation) != STATUS_OK) return false;
    latches_release(&store->latches, &held->guard);
    operation_carry_out_effects(operation);
    operation->is_early = true;
    store->owed_count++;
    counter_add(store->early_total, 1);
    return true;
}

void store_suspend_early(struct store *store, bool suspends) { store->suspends_early = suspends; }

/* A transaction that was applied early keeps the borders latched until its entry is applied. */
bool store_has_early_writes(const struct store *store) {
    for (const struct held_latches *held = store->held; held != NULL; held = held->next)
        if (held->is_inherited || held->borders.active) return true;
    return false;
}

static void on_departure(struct rider *rider) {
    struct operation *operation = CONTAINER_OF(rider, struct operation, rider);
    struct store *store = operation->store;
    if (!operation_is_current(operation)) {
        operation_fail_wait(operation, STATUS_NOT_LEADER);
        return;
    }
    operation_propose(operation);
    if (operation->proposal.refusal == STATUS_OK)
        store->owed_count--;
    else
        store->owed_refusal = operation->proposal.refusal;
}

static void defer(struct operation *operation) {
    struct store *store = operation->store;
    operation_enter(operation, OPERATION_DEFERRED);
    operation->rider.depart = on_departure;
    piggyback_join(store->options.piggyback, store->env, &operation->rider);
}

bool operation_defer_if_foregone(struct operation *operation) {
    struct piggyback *piggyback = operation->store->options.piggyback;
    if (piggyback && operation->evaluation.is_foregone && operation_apply_early(operation)) {
        defer(operation);
        return true;
    }
    piggyback_depart(piggyback);
    return false;
}

bool operation_defer_if_owed(struct operation *operation) {
    bool refused = operation->proposal.refusal != STATUS_OK;
    if (!operation->is_early || !refused || !operation_is_current(operation)) return false;
    defer(operation);
    return true;
}
