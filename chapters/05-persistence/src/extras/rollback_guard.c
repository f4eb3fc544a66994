/* rollback_guard.c - the guard's state, and when it is saved in the control file. What nodes say to
 * each other is in rollback_peers.c. */
#include <inttypes.h>

#include "mem.h"
#include "rollback_internal.h"

#define SAVE_DELAY_NS (200 * NS_PER_MS)
#define RETRY_DELAY_NS (10 * NS_PER_S)
enum { MESSAGE_MEMORY_BYTES = 256 * 1024 };

/* ---- saving --------------------------------------------------------------------------------- */

/* Valid until the scratch buffer is used again. */
static struct slice encode_state(struct rollback_guard *guard) {
    Cairn__ControlData data = CAIRN__CONTROL_DATA__INIT;
    struct arena arena;
    arena_init(&arena, 0);
    data.history = log_history_to_wire(&guard->history, &arena);
    data.synced_position = log_store_synced(guard->log);
    data.replaced_cluster_id = guard->replaced_cluster_id;
    data.n_peers = guard->known_count;
    data.peers = ARENA_ARRAY(&arena, Cairn__PeerMark *, data.n_peers);
    for (size_t i = 0; i < data.n_peers; i++) {
        Cairn__PeerMark *peer = data.peers[i] = ARENA_NEW(&arena, Cairn__PeerMark);
        cairn__peer_mark__init(peer);
        peer->node_id = guard->known[i]->node_id;
        peer->instance_id = guard->known[i]->instance_id;
        peer->mark = &guard->known[i]->mark;
    }
    buf_clear(&guard->scratch);
    rpc_pack(&guard->scratch, &data.base);
    arena_deinit(&arena);
    return buf_slice(&guard->scratch);
}

/* A stale control file detects less but accuses nobody, so the node keeps serving. */
static void postpone_writes(struct rollback_guard *guard, const struct error *error) {
    log_warn(env_log(guard->env), "rollback", "cannot write the control file error=\"%s\"",
             error->message);
    guard->retry_ns = env_deadline_ns(guard->env, RETRY_DELAY_NS);
}

static bool write_state(struct rollback_guard *guard) {
    struct error error;
    if (!guard->control || env_now_ns(guard->env) < guard->retry_ns) return false;
    if (control_file_write(guard->control, encode_state(guard), &error) != STATUS_OK) {
        postpone_writes(guard, &error);
        return false;
    }
    guard->saved_position = log_store_synced(guard->log);
    return true;
}

static void save_soon(struct rollback_guard *guard) {
    if (guard->control && !env_timer_started(&guard->save_timer))
        env_timer_start(guard->env, &guard->save_timer, env_deadline_ns(guard->env, SAVE_DELAY_NS));
}

static void save_now(struct rollback_guard *guard) {
    if (write_state(guard)) {
        env_timer_stop(&guard->save_timer);
        control_file_sync_start(guard->control);
    } else {
        save_soon(guard);
    }
}

static void on_save_due(void *arg) {
    struct rollback_guard *guard = arg;
    if (control_file_is_syncing(guard->control))
        save_soon(guard);
    else
        save_now(guard);
}

/* ---- the marks of peers --------------------------------------------------------------------- */

struct guarded_peer *guard_find_peer(const struct rollback_guard *guard, uint64_t node_id) {
    for (size_t i = 0; i < guard->known_count; i++)
        if (guard->known[i]->node_id == node_id) return guard->known[i];
    return NULL;
}

/* NULL if the table is full. */
static struct guarded_peer *add_guarded_peer(struct rollback_guard *guard, uint64_t node_id,
                                             uint64_t instance_id) {
    if (guard->known_count == GUARD_PEERS_MAX) return NULL;
    struct guarded_peer *peer = guard->known[guard->known_count++] = MEM_NEW(struct guarded_peer);
    *peer = (struct guarded_peer){.guard = guard,
                                  .node_id = node_id,
                                  .instance_id = instance_id,
                                  .mark = CAIRN__LOG_MARK__INIT};
    return peer;
}

bool guard_note_mark(struct rollback_guard *guard, const struct rpc_identity *peer,
                     const Cairn__LogMark *mark) {
    struct guarded_peer *known = guard_find_peer(guard, peer->node_id);
    if (!known) known = add_guarded_peer(guard, peer->node_id, peer->instance_id);
    if (!known) return true;
    if (mark->incarnation > known->mark.incarnation) {
        known->mark = log_mark_copy(mark);
        save_now(guard);
    } else if (mark->nonce != known->mark.nonce) {
        return false;
    } else if (mark->position > known->mark.position) {
        known->mark.position = mark->position;
        save_soon(guard);
    }
    return true;
}

void rollback_guard_forget(struct rollback_guard *guard, uint64_t node_id) {
    for (size_t i = 0; i < guard->known_count; i++) {
        struct guarded_peer *peer = guard->known[i];
        if (peer->node_id != node_id) continue;
        if (peer->probe) rpc_cancel(peer->probe);
        guard->known[i] = guard->known[--guard->known_count];
        mem_free(peer);
        save_soon(guard);
        return;
    }
}

/* ---- incarnations --------------------------------------------------------------------------- */

static void add_incarnation(struct rollback_guard *guard) {
    uint64_t nonce = 0;
    while (nonce == 0)
        env_random_bytes(guard->env, &nonce, sizeof(nonce));
    log_history_begin(&guard->history, nonce, log_store_synced(guard->log));
}

static void on_control_created(void *arg, struct control_file *control, const struct error *error) {
    struct rollback_guard *guard = arg;
    guard->control = control;
    if (control)
        guard->history = guard->first;
    else
        postpone_writes(guard, error);
    guard->first.count = 0;
    save_soon(guard); /* marks may have arrived meanwhile */
}

/* The node belongs to a cluster. Invariant 1: the history stays empty until the file is durable. */
static void begin_first_incarnation(struct rollback_guard *guard) {
    if (guard->first.count > 0 || env_now_ns(guard->env) < guard->retry_ns) return;
    add_incarnation(guard);
    control_file_create_start(guard->env, guard->data_dir, encode_state(guard), on_control_created,
                              guard);
    guard->first = guard->history;
    guard->history.count = 0;
}

/* A node that cannot record a new incarnation continues the previous one. */
static enum status begin_next_incarnation(struct rollback_guard *guard, struct error *error) {
    struct log_history previous = guard->history;
    add_incarnation(guard);
    if (!write_state(guard)) {
        guard->history = previous;
        return STATUS_OK;
    }
    save_soon(guard); /* into the other slot, in case this one is damaged later */
    return control_file_sync(guard->control, error);
}

/* Output leaves after the turn's hooks. So the control file names a segment before any record in it
 * is acknowledged. */
static void on_turn_end(void *arg) {
    struct rollback_guard *guard = arg;
    uint64_t synced = log_store_synced(guard->log);
    if (!guard->control) {
        if (log_store_node(guard->log)->cluster_id != 0) begin_first_incarnation(guard);
    } else if (synced > guard->saved_position) {
        if (log_store_segment_start(guard->log, synced - 1) >= guard->saved_position)
            save_now(guard);
        else
            save_soon(guard);
    }
}

/* ---- opening and closing -------------------------------------------------------------------- */

static bool decode_state(struct rollback_guard *guard, struct slice bytes) {
    const Cairn__ControlData *data =
        (Cairn__ControlData *)rpc_unpack(&cairn__control_data__descriptor, bytes, &guard->arena);
    if (!data || (data->history && !log_history_from_wire(data->history, &guard->history)))
        return false;
    guard->saved_position = data->synced_position;
    guard->replaced_cluster_id = data->replaced_cluster_id;
    for (size_t i = 0; i < data->n_peers; i++) {
        const Cairn__PeerMark *saved = data->peers[i];
        struct guarded_peer *peer = add_guarded_peer(guard, saved->node_id, saved->instance_id);
        if (!peer || !saved->mark) return false;
        peer->mark = log_mark_copy(saved->mark);
    }
    return true;
}

static enum status load_state(struct rollback_guard *guard, struct error *error) {
    enum status status =
        control_file_open(guard->env, guard->data_dir, &guard->scratch, &guard->control, error);
    if (status == STATUS_NOT_FOUND) return STATUS_OK;
    TRY(status);
    if (!decode_state(guard, buf_slice(&guard->scratch)))
        return error_set(error, STATUS_CORRUPT, "%s/control is malformed", guard->data_dir);
    if (log_store_synced(guard->log) < guard->saved_position)
        return error_set(error, STATUS_CORRUPT,
                         "the end of the WAL is missing: it was synced to position %" PRIu64
                         " but ends at %" PRIu64 ". Put the newest segments back, or replace this "
                         "node (an empty directory and --join), or see \"cairn recover\"",
                         guard->saved_position, log_store_synced(guard->log));
    return STATUS_OK;
}

static struct rollback_guard *new_guard(struct env *env, struct log_store *log,
                                        const char *data_dir) {
    struct rollback_guard *guard = MEM_NEW(struct rollback_guard);
    guard->env = env;
    guard->log = log;
    guard->data_dir = data_dir;
    arena_init(&guard->arena, MESSAGE_MEMORY_BYTES);
    env_timer_init(&guard->save_timer, on_save_due, guard);
    return guard;
}

static void free_guard(struct rollback_guard *guard) {
    env_timer_stop(&guard->save_timer);
    control_file_close(guard->control);
    for (size_t i = 0; i < guard->known_count; i++)
        mem_free(guard->known[i]);
    buf_deinit(&guard->scratch);
    arena_deinit(&guard->arena);
    mem_free(guard);
}

enum status rollback_guard_open(struct rpc_context *rpc, struct log_store *log,
                                const char *data_dir, struct rollback_guard **out,
                                struct error *error) {
    struct rollback_guard *guard = new_guard(rpc->env, log, data_dir);
    guard->rpc = rpc;
    enum status status = load_state(guard, error);
    if (status == STATUS_OK && guard->control) status = begin_next_incarnation(guard, error);
    if (status != STATUS_OK) {
        free_guard(guard);
        return status;
    }
    guard->hook = (struct env_turn_hook){.callback = on_turn_end, .arg = guard, .order = TURN_RAFT};
    env_turn_hook_add(guard->env, &guard->hook);
    guard->extension = guard_extension(guard);
    rpc->extension = &guard->extension;
    *out = guard;
    return STATUS_OK;
}

void rollback_guard_close(struct rollback_guard *guard) {
    if (!guard) return;
    if (env_timer_started(&guard->save_timer)) (void)write_state(guard);
    guard->rpc->extension = NULL;
    env_turn_hook_remove(guard->env, &guard->hook);
    free_guard(guard);
}

bool rollback_guard_suspects(struct env *env, struct log_store *log, const char *data_dir) {
    struct rollback_guard *guard = new_guard(env, log, data_dir);
    enum status status = load_state(guard, NULL);
    free_guard(guard);
    return status != STATUS_OK;
}

enum status rollback_guard_lock_out(struct env *env, const char *data_dir, uint64_t cluster_id,
                                    struct error *error) {
    Cairn__ControlData data = CAIRN__CONTROL_DATA__INIT;
    struct buf bytes = BUF_INIT;
    data.replaced_cluster_id = cluster_id;
    rpc_pack(&bytes, &data.base);
    enum status status = control_file_create(env, data_dir, buf_slice(&bytes), error);
    buf_deinit(&bytes);
    return status;
}
