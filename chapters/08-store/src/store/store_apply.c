/* store_apply.c - the store as a state machine: what the replicator calls.
 *
 * Applying is mechanical: the leader has evaluated, every node appends the batch. What is kept
 * beside the data is a *bound* on all commit timestamps so far. It is written only when a
 * timestamp passes it, and then a step ahead, so that it costs next to nothing: a node that
 * restarts takes the bound for the last timestamp, which is harmless, because later ones have to
 * be larger than either. Every node writes the same bounds at the same entries, because they
 * depend on the entries alone. */
#include "codec.h"
#include "loop_monitor.h"
#include "mem.h"
#include "rpc.h"
#include "store.pb-c.h"
#include "store_internal.h"
#include "store_takeover.h"

/* 100 ms of the clock's wall part (hlc.h: units of 2^-16 s above 16 bits of counter). */
#define BOUND_STEP ((UINT64_C(65536) / 10) << 16)

struct slice store_pack_entry(struct store *store, const struct operation *operation) {
    Cairn__StoreEntry entry = CAIRN__STORE_ENTRY__INIT;
    entry.command = operation->evaluation.command->id;
    entry.term = store->term;
    entry.commit_timestamp = operation->stamp;
    entry.sequence = operation->sequence;
    entry.effect = rpc_bytes(operation->effect);
    buf_clear(&store->entry);
    rpc_pack_head(&store->entry, &entry.base);
    buf_append_slice(&store->entry, write_batch_encoded(&operation->batch));
    return buf_slice(&store->entry);
}

enum status store_load_bound(struct store *store, struct error *error) {
    struct buf value = BUF_INIT;
    uint8_t key[STORE_LOCAL_KEY_BYTES];
    enum status status = engine_get(
        store->engine, NULL, store_local_key(store->options.range, 't', key), 0, &value, error);
    if (status == STATUS_OK && value.len != 8) {
        status = error_set(error, STATUS_CORRUPT, "the timestamp bound has %zu bytes", value.len);
    } else if (status == STATUS_OK) {
        store->bound = load_u64le(value.data);
    } else if (status == STATUS_NOT_FOUND) {
        store->bound = 0;
        status = STATUS_OK;
    }
    if (status == STATUS_OK && store->bound > store->applied_timestamp) {
        store->applied_timestamp = store->applying_timestamp = store->bound;
    }
    buf_deinit(&value);
    return status;
}

static void raise_bound(struct store *store, hlc_timestamp timestamp, struct write_batch *batch) {
    if (timestamp <= store->bound) return;
    store->bound = timestamp + BOUND_STEP;
    uint8_t key[STORE_LOCAL_KEY_BYTES], value[8];
    store_u64le(value, store->bound);
    write_batch_put(batch, store_local_key(store->options.range, 't', key),
                    slice_of(value, sizeof value));
}

/* The entry of this node's operation has no effect: its answer is to say so. */
static void note_rejection(struct store *store, const struct applied_entry *applied,
                           const Cairn__StoreEntry *entry) {
    counter_add(store->rejected_total, 1);
    log_warn(env_log(store->env), "store", "entry of another term index=%llu command=%u",
             (unsigned long long)applied->index, (unsigned)entry->command);
    if (!applied->own) return;
    for (struct operation *o = store->first; o != NULL; o = o->next) {
        if (o->state == OPERATION_PROPOSED && o->sequence == entry->sequence) operation_reject(o);
    }
}

static void note_data_writes(struct store *store, struct slice writes) {
    struct write_op op;
    while (write_batch_next(&writes, &op)) {
        if (op.key.len == 0 || op.key.data[0] != STORE_SPACE_DATA) {
            store_note_closed(store, &op);
            continue;
        }
        if (op.kind == WRITE_PUT) {
            store->churn.put_bytes += op.key.len + op.value.len;
            store_marks_add(&store->marks, op.key, op.key.len + op.value.len);
        } else {
            store->churn.deletions++;
            store_marks_discard(&store->marks);
        }
        store->applying = true;
        if (store->watch) store->watch(store->watch_arg, &op);
    }
}

void store_note_upheaval(const struct store *store) {
    static const uint8_t start = STORE_SPACE_DATA, end = STORE_SPACE_DATA + 1;
    struct write_op all = {WRITE_DELETE_RANGE, slice_of(&start, 1), slice_of(&end, 1)};
    if (store->watch) store->watch(store->watch_arg, &all);
}

/* ---- effects -------------------------------------------------------------------------------- */

static void note_effect(struct store *store, const struct applied_entry *applied,
                        struct slice bytes) {
    struct waiting_effect *waiting = mem_alloc(sizeof(*waiting) + bytes.len);
    memcpy(waiting->bytes, bytes.data, bytes.len);
    waiting->next = NULL;
    waiting->effect = (struct store_effect){
        .index = applied->index, .bytes = slice_of(waiting->bytes, bytes.len), .own = applied->own};
    *store->effects_end = waiting;
    store->effects_end = &waiting->next;
}

static void take_first_effect(struct store *store, bool tell) {
    struct waiting_effect *waiting = store->effects;
    store->effects = waiting->next;
    if (store->effects == NULL) store->effects_end = &store->effects;
    if (tell && store->owner != NULL) store->owner->on_effect(store->owner_arg, &waiting->effect);
    mem_free(waiting);
}

void store_drop_effects(struct store *store) {
    while (store->effects != NULL)
        take_first_effect(store, false);
}

/* ---- what the replicator calls -------------------------------------------------------------- */

static enum status corrupt_entry(const struct applied_entry *applied, struct error *error) {
    if (error != NULL) error->status = STATUS_CORRUPT;
    (void)error_prefix(error, "entry %llu of the log", (unsigned long long)applied->index);
    return STATUS_CORRUPT;
}

/* What the store keeps track of when an entry takes effect. */
static void note_writes(struct store *store, const struct applied_entry *applied,
                        const Cairn__StoreEntry *entry, struct slice writes,
                        struct write_batch *batch) {
    counter_add(store->applied_total, 1);
    note_data_writes(store, writes);
    if (entry->effect.len > 0) note_effect(store, applied, rpc_slice(entry->effect));
    raise_bound(store, entry->commit_timestamp, batch);
    if (entry->commit_timestamp > store->applying_timestamp)
        store->applying_timestamp = entry->commit_timestamp;
}

/* Adds the `writes` of a committed entry to the turn's batch, unless they were evaluated in another
 * term (entry->term) than the one that the log has them in (applied->term): invariant 4. OK in both
 * cases; CORRUPT if the writes are malformed. */
static enum status apply_writes(struct store *store, const struct applied_entry *applied,
                                const Cairn__StoreEntry *entry, struct slice writes,
                                struct write_batch *batch, struct error *error) {
    if (entry->term != applied->term) {
        note_rejection(store, applied, entry);
        return STATUS_OK;
    }
    if (write_batch_append_encoded(batch, writes, error) != STATUS_OK)
        return corrupt_entry(applied, error);
    note_writes(store, applied, entry, writes, batch);
    return STATUS_OK;
}

static enum status apply(void *self, const struct applied_entry *applied, struct write_batch *batch,
                         struct error *error) {
    struct store *store = self;
    struct slice writes;
    arena_reset(&store->apply_arena);
    const Cairn__StoreEntry *entry = (Cairn__StoreEntry *)rpc_unpack_head(
        &cairn__store_entry__descriptor, applied->payload, &store->apply_arena, &writes);
    if (entry == NULL) {
        return error_set(error, STATUS_CORRUPT, "entry %llu of the log is not one of the store's",
                         (unsigned long long)applied->index);
    }
    return apply_writes(store, applied, entry, writes, batch, error);
}

static void note_change(const struct store *store) {
    if (store->owner) store->owner->on_change(store->owner_arg);
}

static void applied(void *self, uint64_t index) {
    struct store *store = self;
    (void)index;
    store_note_engine_changed(store);
    store->applying = false;
    store->applied_timestamp = store->applying_timestamp;
    note_change(store);
    while (store->effects != NULL)
        take_first_effect(store, true);
    /* Last: a timestamp that was closed after a split holds only for the narrower span. */
    store->closed_timestamp.applied = store->closed_timestamp.applying;
}

static void set_leads(struct store *store, bool leads) {
    store->leads = leads;
    if (store->owner) store->owner->on_load(store->owner_arg, leads, store->commands_per_s);
    store_drop_iterator(store);
}

bool store_takeover_continues(const struct store *store, struct txn_id *last) {
    if (store->takeover_continues) *last = store->held->txn;
    return store->takeover_continues;
}

static void take_over(void *arg) {
    struct store *store = arg;
    struct error error;
    struct loop_task outer = loop_task_begin(store->env, "takeover", store->options.range);
    enum status status = store->restore ? store->restore(store->restore_arg, &error) : STATUS_OK;
    loop_task_end(store->env, outer);
    store->takeover_continues = status == STATUS_WOULD_BLOCK;
    if (status == STATUS_WOULD_BLOCK) {
        env_timer_start(store->env, &store->takeover, env_now_ns(store->env));
    } else if (status != STATUS_OK) {
        env_fatal(store->env, "cannot take the latches of undecided transactions: %s",
                  error.message);
    } else {
        set_leads(store, true);
        note_change(store);
        if (store->options.has_clock_alone) ticket_heard(store->options.tickets, store->bound);
        store_notify_extension(store);
    }
}

static void on_leader(void *self, bool leads, uint64_t term) {
    struct store *store = self;
    env_timer_stop(&store->takeover);
    store->takeover_continues = false;
    if (!leads) {
        set_leads(store, false);
        store->owed_count = 0;
        lock_table_clear(store->locks);
        operations_abandon(store);
        held_latches_release_all(store);
        store_notify_extension(store);
        return;
    }
    store->term = term;
    if (store->applied_timestamp < store->bound)
        store->applied_timestamp = store->applying_timestamp = store->bound;
    env_timer_init(&store->takeover, take_over, store);
    take_over(store);
}

static void restored(void *self, uint64_t index) {
    struct store *store = self;
    (void)index;
    store_drop_iterator(store);
    store_note_upheaval(store);
    store_marks_discard(&store->marks);
    struct error error;
    if (store_load_bound(store, &error) != STATUS_OK)
        env_fatal(store->env, "the timestamp bound cannot be read: %s", error.message);
    if (store_load_closed(store, &error) != STATUS_OK)
        env_fatal(store->env, "the closed timestamp cannot be read: %s", error.message);
    note_change(store);
    if (store->owner != NULL) store->owner->on_restored(store->owner_arg);
}

const struct state_machine_ops store_state_machine = {
    .apply = apply, .applied = applied, .on_leader = on_leader, .restored = restored};
