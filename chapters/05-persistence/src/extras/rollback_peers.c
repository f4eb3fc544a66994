/* rollback_peers.c - the guard between nodes: screens handshakes, stamps Raft messages, and acts on
 * evidence against this node. The state is kept by rollback_guard.c. */
#include <inttypes.h>

#include "directory_fence.h"
#include "mem.h"
#include "rollback_internal.h"

#define PROBE_TIMEOUT_NS (5 * NS_PER_S)

/* Valid until the next message is unpacked; NULL if it is malformed. */
static const void *guard_unpack(struct rollback_guard *guard,
                                const ProtobufCMessageDescriptor *type, struct slice bytes) {
    arena_reset(&guard->arena);
    return rpc_unpack(type, bytes, &guard->arena);
}

/* All zero until there is a control file. */
static Cairn__LogMark own_mark(const struct rollback_guard *guard) {
    const Cairn__LogMark *start = log_history_current(&guard->history);
    Cairn__LogMark mark = CAIRN__LOG_MARK__INIT;
    if (!start) return mark;
    mark = *start;
    mark.position = log_store_synced(guard->log);
    return mark;
}

/* ---- evidence against this node ------------------------------------------------------------- */

/* Invariant 3. Frees `reason`. */
static void fence_and_stop(struct rollback_guard *guard, char *reason) {
    struct error error;
    if (directory_fence_set(guard->env, guard->data_dir, reason, &error) != STATUS_OK)
        log_error(env_log(guard->env), "rollback", "cannot fence the directory error=\"%s\"",
                  error.message);
    env_fatal(guard->env, "%s", reason);
    mem_free(reason);
}

/* False if the node stops. */
static bool verify_own_mark(struct rollback_guard *guard, uint64_t witness,
                            const Cairn__LogMark *mark) {
    uint64_t self = guard->rpc->self.node_id;
    if (log_history_contains(&guard->history, log_store_synced(guard->log), mark)) return true;
    fence_and_stop(guard,
                   mem_printf("this data directory is an old copy: node %" PRIu64
                              " has seen a later state of node %" PRIu64
                              ". Unless the original still exists, start with an empty directory "
                              "and --join, then run \"cairn node remove %" PRIu64
                              "\" and \"cairn check\"",
                              witness, self, self));
    return false;
}

static void on_refused(void *arg, struct slice detail) {
    struct rollback_guard *guard = arg;
    const struct rpc_identity *self = &guard->rpc->self;
    const Cairn__RollbackEvidence *evidence =
        guard_unpack(guard, &cairn__rollback_evidence__descriptor, detail);
    char address[MEMBER_ADDRESS_MAX];
    if (!evidence || self->cluster_id == 0) return;
    if (evidence->replaced_cluster_id == self->cluster_id) {
        fence_and_stop(guard, mem_strdup(FENCE_REPLACED_REASON));
    } else if (evidence->missing) {
        (void)verify_own_mark(guard, evidence->witness, evidence->missing);
    } else if (evidence->duplicate_nonce && evidence->duplicate_nonce == own_mark(guard).nonce) {
        slice_print(slice_of_string(evidence->running_at), address, sizeof(address));
        fence_and_stop(guard, mem_printf("this data directory is a clone: node %" PRIu64
                                         " is already running at %s. To add a node, start it with "
                                         "an empty directory and --join",
                                         self->node_id, address));
    }
}

/* ---- two processes with one identity -------------------------------------------------------- */

static void on_probe(void *arg, struct rpc_call *call, struct slice payload) {
    Cairn__LogMark mark = own_mark(arg);
    (void)payload;
    rpc_reply_message(call, &mark.base);
}

static void on_probe_answered(void *arg, enum status status, struct slice reply,
                              const struct error *error) {
    struct guarded_peer *peer = arg;
    (void)error;
    peer->probe = NULL;
    if (status != STATUS_OK) return;
    const Cairn__LogMark *mark = guard_unpack(peer->guard, &cairn__log_mark__descriptor, reply);
    if (mark && mark->nonce != peer->claimant_nonce) peer->duplicate_nonce = peer->claimant_nonce;
}

/* An up-to-date clone looks like a restart, and an open connection may be a dead one. Only an
 * answer to a call made after the claimant has appeared proves that two processes run. Until the
 * answer comes or the connection breaks, the claimant has to wait. */
static enum status check_predecessor_ended(struct guarded_peer *peer, uint64_t nonce,
                                           Cairn__RollbackEvidence *evidence, struct error *error) {
    struct rollback_guard *guard = peer->guard;
    struct rpc_client *client = guard->peers ? peers_client(guard->peers, peer->node_id) : NULL;
    if (!client || !rpc_client_connected(client)) return STATUS_OK;
    if (peer->duplicate_nonce == nonce) {
        evidence->duplicate_nonce = nonce;
        evidence->running_at = (char *)rpc_client_address(client);
        return error_set(error, STATUS_IN_USE, "node %" PRIu64 " is already running at %s",
                         peer->node_id, evidence->running_at);
    }
    if (!peer->probe) {
        struct request request = request_init(env_deadline_ns(guard->env, PROBE_TIMEOUT_NS));
        peer->claimant_nonce = nonce;
        peer->probe =
            rpc_call(client, METHOD_LOG_MARK, SLICE_EMPTY, &request, on_probe_answered, peer);
    }
    /* CLOSED is not logged: this is normal after a power failure. */
    return error_set(error, STATUS_CLOSED,
                     "the previous process of node %" PRIu64 " is still connected", peer->node_id);
}

/* ---- handshakes ----------------------------------------------------------------------------- */

static void write_history(void *arg, struct buf *out) {
    const struct rollback_guard *guard = arg;
    struct arena arena;
    arena_init(&arena, 0);
    rpc_pack(out, &log_history_to_wire(&guard->history, &arena)->base);
    arena_deinit(&arena);
}

static enum status screen_member(struct rollback_guard *guard, const struct rpc_identity *peer,
                                 struct slice bytes, Cairn__RollbackEvidence *evidence,
                                 struct error *error) {
    struct log_history history;
    if (!log_history_from_wire(guard_unpack(guard, &cairn__log_history__descriptor, bytes),
                               &history))
        return error_set(error, STATUS_INVALID, "malformed log history");
    const Cairn__LogMark *start = log_history_current(&history);
    if (peer->node_id == guard->rpc->self.node_id) {
        if (!start || start->nonce == own_mark(guard).nonce) return STATUS_OK;
        return error_set(error, STATUS_IN_USE, "another process claims to be node %" PRIu64,
                         peer->node_id);
    }
    struct guarded_peer *known = guard_find_peer(guard, peer->node_id);
    /* An unrelated directory is for the membership check to refuse. */
    if (known && known->instance_id != peer->instance_id) return STATUS_OK;
    if (known && !log_history_contains(&history, UINT64_MAX, &known->mark)) {
        evidence->missing = &known->mark;
        /* CLOSED is not logged. An empty history is normal in a new cluster: the handshake was
         * sent just before the peer began one. The peer checks the evidence in either case. */
        return error_set(error, start ? STATUS_CORRUPT : STATUS_CLOSED,
                         "node %" PRIu64 " presents an older state than it has had before",
                         peer->node_id);
    }
    if (!start) return STATUS_OK;
    if (known && start->nonce != known->mark.nonce)
        TRY(check_predecessor_ended(known, start->nonce, evidence, error));
    (void)guard_note_mark(guard, peer, start);
    return STATUS_OK;
}

static enum status screen_handshake(void *arg, const struct rpc_identity *peer, struct slice bytes,
                                    struct buf *detail, struct error *error) {
    struct rollback_guard *guard = arg;
    Cairn__RollbackEvidence evidence = CAIRN__ROLLBACK_EVIDENCE__INIT;
    enum status status = STATUS_OK;
    if (peer->node_id == 0 || peer->cluster_id == 0) return STATUS_OK;
    if (peer->cluster_id == guard->rpc->self.cluster_id) {
        status = screen_member(guard, peer, bytes, &evidence, error);
    } else if (peer->cluster_id == guard->replaced_cluster_id) {
        evidence.replaced_cluster_id = peer->cluster_id;
        status = error_set(error, STATUS_INVALID,
                           "node %" PRIu64 " belongs to the cluster that this one has replaced",
                           peer->node_id);
    }
    evidence.witness = guard->rpc->self.node_id;
    if (status != STATUS_OK) rpc_pack(detail, &evidence.base);
    return status;
}

struct rpc_extension guard_extension(struct rollback_guard *guard) {
    return (struct rpc_extension){
        .write = write_history, .check = screen_handshake, .on_refused = on_refused, .arg = guard};
}

/* ---- stamps --------------------------------------------------------------------------------- */

/* A vote or an acknowledgement leaves after its sync, so the stamp covers what it promises. */
static bool send_stamped(void *self, uint64_t to, struct slice message) {
    struct rollback_guard *guard = self;
    Cairn__LogMark mark = own_mark(guard);
    if (mark.incarnation == 0) return peers_transport_ops.send(guard->peers, to, message);
    struct rpc_client *client = peers_client(guard->peers, to);
    struct guarded_peer *known = guard_find_peer(guard, to);
    Cairn__RaftStamp stamp = CAIRN__RAFT_STAMP__INIT;
    stamp.sender = &mark;
    stamp.receiver = known ? &known->mark : NULL;
    buf_clear(&guard->scratch);
    rpc_pack_head(&guard->scratch, &stamp.base);
    return client && rpc_send2(client, METHOD_RAFT_STAMPED, buf_slice(&guard->scratch), message);
}

static void forward_chunk(void *self, uint64_t to, struct slice chunk,
                          void (*done)(void *arg, enum status status), void *arg) {
    const struct rollback_guard *guard = self;
    peers_transport_ops.send_chunk(guard->peers, to, chunk, done, arg);
}

const struct raft_transport_ops rollback_guard_transport_ops = {.send = send_stamped,
                                                                .send_chunk = forward_chunk};

/* The echo of our own mark reveals a rollback without a restart, as when a virtual machine is
 * reverted together with its memory. */
static void on_stamped(void *arg, const struct rpc_identity *from, struct slice payload) {
    struct rollback_guard *guard = arg;
    struct slice message;
    if (from->node_id == 0 || from->cluster_id != guard->rpc->self.cluster_id) return;
    arena_reset(&guard->arena);
    const Cairn__RaftStamp *stamp = (Cairn__RaftStamp *)rpc_unpack_head(
        &cairn__raft_stamp__descriptor, payload, &guard->arena, &message);
    if (!stamp || !stamp->sender || !guard_note_mark(guard, from, stamp->sender)) return;
    if (stamp->receiver && !verify_own_mark(guard, from->node_id, stamp->receiver)) return;
    peers_receive(guard->peers, from, message);
}

void rollback_guard_attach(struct rollback_guard *guard, struct peers *peers,
                           struct rpc_server *server) {
    struct rpc_method stamped = {.id = METHOD_RAFT_STAMPED,
                                 .name = "stamped raft message",
                                 .on_message = on_stamped,
                                 .arg = guard};
    struct rpc_method probe = {
        .id = METHOD_LOG_MARK, .name = "log mark", .on_call = on_probe, .arg = guard};
    guard->peers = peers;
    rpc_server_register(server, &stamped);
    rpc_server_register(server, &probe);
}
