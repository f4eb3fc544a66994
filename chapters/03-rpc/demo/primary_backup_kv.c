/* primary_backup_kv.c - carries out the effects of primary_backup.h: engine, connections, clients,
 * timer. Must not decide anything about roles. */
#include "primary_backup_kv.h"

#include <inttypes.h>

#include "mem.h"
#include "primary_backup.pb-c.h"
#include "redirect.h"
#include "rpc_client.h"

/* What waits for the sync at the end of the turn: a message to the other node, or an answer. */
struct outgoing {
    struct rpc_call *call; /* NULL: a message */
    enum status status;
    struct buf message;
};

struct primary_backup_kv {
    struct rpc_context *rpc;
    struct engine *engine;
    struct simple_kv *reader;
    struct primary_backup *pb;
    struct rpc_client *other; /* NULL: a primary that no backup has called yet */
    struct pb_effects effects;
    struct outgoing *outgoing;
    size_t outgoing_count, outgoing_capacity;
    bool unsynced;
    bool rival_said; /* in the log: once is enough */
    uint64_t tick_ns;
    struct env_timer timer;
    struct env_turn_hook hook;
};

static struct log *log_of(const struct primary_backup_kv *kv) { return env_log(kv->rpc->env); }

static uint64_t now_ns(const struct primary_backup_kv *kv) { return env_now_ns(kv->rpc->env); }

static const char *other_address(const struct primary_backup_kv *kv) {
    return kv->other ? rpc_client_address(kv->other) : "";
}

/* ---- the store ------------------------------------------------------------------------------ */

/* OK, BUSY or NO_SPACE; a node whose engine is beyond use must stop. */
static enum status write_engine(struct primary_backup_kv *kv, const struct write_batch *batch) {
    struct error error;
    enum status status = engine_write(kv->engine, batch, &error);
    if (status == STATUS_OK)
        kv->unsynced = true;
    else if (status != STATUS_BUSY && status != STATUS_NO_SPACE)
        env_fatal(kv->rpc->env, "cannot apply a write: %s", error.message);
    return status;
}

static enum status apply(struct primary_backup_kv *kv, struct slice write) {
    struct error error;
    struct write_batch batch;
    write_batch_init(&batch);
    enum status status = write_batch_append_encoded(&batch, write, &error);
    if (status == STATUS_OK)
        status = write_engine(kv, &batch);
    else
        env_fatal(kv->rpc->env, "the other node sent a malformed write: %s", error.message);
    write_batch_deinit(&batch);
    return status;
}

/* Adds a put, or with `deletes` a deletion, of every key that is there. */
static void add_all(const struct primary_backup_kv *kv, struct write_batch *batch, bool deletes) {
    const struct engine_iterator_options everything = {0};
    struct engine_iterator *it = engine_iterator_new(kv->engine, &everything);
    for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it)) {
        if (deletes)
            write_batch_delete(batch, engine_iterator_key(it));
        else
            write_batch_put(batch, engine_iterator_key(it), engine_iterator_value(it));
    }
    struct error error;
    if (engine_iterator_status(it, &error) != STATUS_OK)
        env_fatal(kv->rpc->env, "cannot read the store: %s", error.message);
    engine_iterator_free(it);
}

/* Everything that only this node had is gone afterwards, answered or not. */
static enum status load_copy(struct primary_backup_kv *kv, struct slice copy) {
    struct error error;
    struct write_batch batch;
    write_batch_init(&batch);
    add_all(kv, &batch, true);
    size_t before = batch.count;
    enum status status = write_batch_append_encoded(&batch, copy, &error);
    if (status == STATUS_OK)
        status = write_engine(kv, &batch);
    else
        env_fatal(kv->rpc->env, "the other node sent a malformed copy: %s", error.message);
    if (status == STATUS_OK)
        log_info(log_of(kv), "pair", "copy loaded keys=%zu before=%zu", batch.count - before,
                 before);
    write_batch_deinit(&batch);
    return status;
}

/* ---- effects -------------------------------------------------------------------------------- */

static struct outgoing *queue(struct primary_backup_kv *kv) {
    MEM_GROW(kv->outgoing, kv->outgoing_count, kv->outgoing_capacity);
    struct outgoing *outgoing = &kv->outgoing[kv->outgoing_count++];
    *outgoing = (struct outgoing){0};
    return outgoing;
}

static void queue_message(struct primary_backup_kv *kv, const struct pb_message *message,
                          struct slice payload) {
    PrimaryBackupMessage packed = PRIMARY_BACKUP_MESSAGE__INIT;
    packed.kind = message->kind;
    packed.history = message->history;
    packed.position = message->position;
    packed.payload = rpc_bytes(payload);
    rpc_pack(&queue(kv)->message, &packed.base);
}

/* TOO_LARGE, and said, if it does not fit into a frame. */
static enum status queue_copy(struct primary_backup_kv *kv, const struct pb_message *message) {
    struct write_batch batch;
    write_batch_init(&batch);
    add_all(kv, &batch, false);
    struct slice copy = write_batch_encoded(&batch);
    bool fits = copy.len + FRAME_HANDSHAKE_LIMIT <= kv->rpc->payload_limit_bytes;
    if (fits)
        queue_message(kv, message, copy);
    else
        log_error(log_of(kv), "pair",
                  "no copy for the backup: %zu bytes do not fit into a frame of %zu", copy.len,
                  kv->rpc->payload_limit_bytes);
    write_batch_deinit(&batch);
    return fits ? STATUS_OK : STATUS_TOO_LARGE;
}

static void queue_answer(struct primary_backup_kv *kv, const struct pb_effect *effect) {
    struct outgoing *outgoing = queue(kv);
    outgoing->call = (struct rpc_call *)(uintptr_t)effect->request;
    outgoing->status = effect->status;
}

static void say(struct primary_backup_kv *kv, const struct pb_effect *effect) {
    const char *other = other_address(kv);
    switch (effect->kind) {
    case PB_TAKE_OVER:
        log_warn(log_of(kv), "pair", "taking over position=%" PRIu64 ": nothing heard from %s",
                 pb_position(kv->pb), other);
        break;
    case PB_ALONE:
        log_warn(log_of(kv), "pair", "continuing without the backup at %s", other);
        break;
    case PB_JOINED:
        log_info(log_of(kv), "pair", "the backup at %s follows position=%" PRIu64, other,
                 pb_position(kv->pb));
        break;
    default: /* PB_RIVAL */
        if (!kv->rival_said)
            log_error(log_of(kv), "pair", "%s also claims to be the primary: the data may differ",
                      other);
        kv->rival_said = true;
        break;
    }
}

static enum status carry_out_one(struct primary_backup_kv *kv, const struct pb_effect *effect) {
    switch (effect->kind) {
    case PB_APPLY:
        return apply(kv, effect->message.payload);
    case PB_SEND_COPY:
        return queue_copy(kv, &effect->message);
    case PB_LOAD_COPY:
        return load_copy(kv, effect->message.payload);
    case PB_ANSWER:
        queue_answer(kv, effect);
        break;
    case PB_SEND:
        queue_message(kv, &effect->message, effect->message.payload);
        break;
    case PB_TAKE_OVER:
    case PB_ALONE:
    case PB_JOINED:
    case PB_RIVAL:
        say(kv, effect);
        break;
    }
    return STATUS_OK;
}

/* Of one event. Not OK: why the write or the copy that it led to could not be done. */
static enum status carry_out(struct primary_backup_kv *kv) {
    enum status result = STATUS_OK;
    for (size_t i = 0; i < kv->effects.count; i++) {
        struct pb_effect effect = kv->effects.items[i];
        enum status status = carry_out_one(kv, &effect);
        if (status == STATUS_OK) continue;
        kv->effects.count = i + 1;
        pb_not_done(kv->pb, effect.kind, &kv->effects);
        result = status;
    }
    pb_effects_clear(&kv->effects);
    return result;
}

static void send_answer(const struct primary_backup_kv *kv, const struct outgoing *outgoing) {
    struct error error;
    if (outgoing->status == STATUS_OK) {
        rpc_reply(outgoing->call, SLICE_EMPTY);
        return;
    }
    if (outgoing->status == STATUS_NOT_LEADER)
        (void)redirect_set(&error, 1, other_address(kv));
    else
        (void)error_set(&error, outgoing->status, "%s", status_text(outgoing->status));
    rpc_reply_error(outgoing->call, &error);
}

/* Invariant 1: nothing leaves before the sync. What cannot be sent is dropped, and sent again by a
 * later tick. */
static void on_turn_end(void *arg) {
    struct primary_backup_kv *kv = arg;
    struct error error;
    if (kv->unsynced && engine_sync(kv->engine, &error) != STATUS_OK) {
        env_fatal(kv->rpc->env, "cannot make writes durable: %s", error.message);
        return;
    }
    kv->unsynced = false;
    for (size_t i = 0; i < kv->outgoing_count; i++) {
        struct outgoing *outgoing = &kv->outgoing[i];
        if (outgoing->call)
            send_answer(kv, outgoing);
        else if (kv->other)
            (void)rpc_send(kv->other, PRIMARY_BACKUP_METHOD__PRIMARY_BACKUP_MESSAGE,
                           buf_slice(&outgoing->message));
        buf_deinit(&outgoing->message);
    }
    kv->outgoing_count = 0;
}

/* ---- events --------------------------------------------------------------------------------- */

static void on_tick(void *arg) {
    struct primary_backup_kv *kv = arg;
    pb_tick(kv->pb, now_ns(kv), &kv->effects);
    (void)carry_out(kv);
    env_timer_start(kv->rpc->env, &kv->timer, now_ns(kv) + kv->tick_ns);
}

static enum status dial(struct primary_backup_kv *kv, const char *address, struct error *error) {
    char host[RPC_ADDRESS_MAX];
    uint16_t port;
    if (!address_split(address, host, &port))
        return error_set(error, STATUS_INVALID, "\"%s\" is not of the form HOST:PORT", address);
    rpc_client_free(kv->other);
    kv->other = rpc_client_new(kv->rpc, host, port, NULL);
    return STATUS_OK;
}

static void on_message(void *arg, const struct rpc_identity *peer, struct slice payload) {
    struct primary_backup_kv *kv = arg;
    struct error error;
    if (peer->listen_address[0] == 0) return; /* a client */
    if (strcmp(peer->listen_address, other_address(kv)) != 0 &&
        dial(kv, peer->listen_address, &error) != STATUS_OK)
        return;
    if (!rpc_client_connected(kv->other)) return; /* it says so again, when we can answer */
    struct arena arena;
    arena_init(&arena, 2 * kv->rpc->payload_limit_bytes);
    const PrimaryBackupMessage *packed = (const PrimaryBackupMessage *)rpc_unpack(
        &primary_backup_message__descriptor, payload, &arena);
    if (packed && packed->kind >= PB_UPDATE && packed->kind <= PB_COPY) {
        struct pb_message message = {(enum pb_message_kind)packed->kind, packed->history,
                                     packed->position, rpc_slice(packed->payload)};
        pb_receive(kv->pb, &message, now_ns(kv), &kv->effects);
        (void)carry_out(kv); /* what was not done is sent again */
    }
    arena_deinit(&arena);
}

static void write_one(struct primary_backup_kv *kv, struct rpc_call *call, struct slice payload,
                      bool deletes) {
    struct arena arena;
    const SimpleKvRequest *request = simple_kv_unpack(call, payload, &arena);
    if (!request) return;
    struct write_batch batch;
    write_batch_init(&batch);
    if (deletes)
        write_batch_delete(&batch, rpc_slice(request->key));
    else
        write_batch_put(&batch, rpc_slice(request->key), rpc_slice(request->value));
    struct error error;
    enum status status = engine_writable(kv->engine);
    if (status == STATUS_OK) {
        pb_write(kv->pb, (uint64_t)(uintptr_t)call, write_batch_encoded(&batch), &kv->effects);
        status = carry_out(kv);
    }
    if (status != STATUS_OK) {
        (void)error_set(&error, status, "%s", status_text(status));
        rpc_reply_error(call, &error);
    }
    write_batch_deinit(&batch);
    arena_deinit(&arena);
}

static void on_put(void *arg, struct rpc_call *call, struct slice payload) {
    write_one(arg, call, payload, false);
}

static void on_delete(void *arg, struct rpc_call *call, struct slice payload) {
    write_one(arg, call, payload, true);
}

/* True if the call may be read for here; else it has been answered. */
static bool serves_reads(struct primary_backup_kv *kv, struct rpc_call *call) {
    if (pb_role(kv->pb) == PB_PRIMARY) return true;
    struct error error;
    (void)redirect_set(&error, 1, other_address(kv));
    rpc_reply_error(call, &error);
    return false;
}

static void on_get(void *arg, struct rpc_call *call, struct slice payload) {
    struct primary_backup_kv *kv = arg;
    if (serves_reads(kv, call)) simple_kv_get(kv->reader, call, payload);
}

static void on_scan(void *arg, struct rpc_call *call, struct slice payload) {
    struct primary_backup_kv *kv = arg;
    if (serves_reads(kv, call)) simple_kv_scan(kv->reader, call, payload);
}

/* ---- lifetime ------------------------------------------------------------------------------- */

static void register_methods(struct primary_backup_kv *kv, struct rpc_server *server) {
    const struct rpc_method methods[] = {
        {SIMPLE_KV_METHOD__SIMPLE_KV_GET, "get", on_get, NULL, kv},
        {SIMPLE_KV_METHOD__SIMPLE_KV_PUT, "put", on_put, NULL, kv},
        {SIMPLE_KV_METHOD__SIMPLE_KV_DELETE, "delete", on_delete, NULL, kv},
        {SIMPLE_KV_METHOD__SIMPLE_KV_SCAN, "scan", on_scan, NULL, kv},
        {PRIMARY_BACKUP_METHOD__PRIMARY_BACKUP_MESSAGE, "pair", NULL, on_message, kv},
    };
    for (size_t i = 0; i < ARRAY_LEN(methods); i++)
        rpc_server_register(server, &methods[i]);
}

enum status primary_backup_kv_new(const struct primary_backup_kv_options *options,
                                  struct primary_backup_kv **out, struct error *error) {
    struct primary_backup_kv *kv = MEM_NEW(struct primary_backup_kv);
    struct env *env = options->rpc->env;
    uint64_t silence_ns =
        options->silence_ns ? options->silence_ns : PRIMARY_BACKUP_KV_SILENCE_MS * NS_PER_MS;
    struct pb_options pb = {.role = options->backup_of ? PB_BACKUP : PB_PRIMARY,
                            .wait_for_backup = options->wait_for_backup,
                            .silence_ns = silence_ns};
    while (pb.history == 0)
        env_random_bytes(env, &pb.history, sizeof(pb.history));
    kv->rpc = options->rpc;
    kv->engine = options->engine;
    kv->tick_ns = silence_ns / PRIMARY_BACKUP_KV_TICKS_PER_SILENCE;
    if (options->backup_of && dial(kv, options->backup_of, error) != STATUS_OK) {
        mem_free(kv);
        return STATUS_INVALID;
    }
    kv->reader = simple_kv_new(env, options->engine, NULL);
    kv->pb = pb_new(&pb, now_ns(kv));
    register_methods(kv, options->server);
    kv->hook = (struct env_turn_hook){.callback = on_turn_end, .arg = kv, .order = TURN_REPLY};
    env_turn_hook_add(env, &kv->hook);
    env_timer_init(&kv->timer, on_tick, kv);
    env_timer_start(env, &kv->timer, now_ns(kv) + kv->tick_ns);
    *out = kv;
    return STATUS_OK;
}

void primary_backup_kv_free(struct primary_backup_kv *kv) {
    if (!kv) return;
    env_timer_stop(&kv->timer);
    env_turn_hook_remove(kv->rpc->env, &kv->hook);
    rpc_client_free(kv->other);
    pb_stop(kv->pb, &kv->effects);
    (void)carry_out(kv);
    struct error error;
    (void)error_set(&error, STATUS_UNKNOWN_OUTCOME, "the node stopped before the write was done");
    for (size_t i = 0; i < kv->outgoing_count; i++) {
        if (kv->outgoing[i].call) rpc_reply_error(kv->outgoing[i].call, &error);
        buf_deinit(&kv->outgoing[i].message);
    }
    mem_free(kv->outgoing);
    pb_effects_deinit(&kv->effects);
    pb_free(kv->pb);
    simple_kv_free(kv->reader);
    mem_free(kv);
}

enum pb_role primary_backup_kv_role(const struct primary_backup_kv *kv) { return pb_role(kv->pb); }
bool primary_backup_kv_alone(const struct primary_backup_kv *kv) { return pb_alone(kv->pb); }
