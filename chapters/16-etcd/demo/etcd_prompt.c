/* etcd_prompt.c - each command is one gRPC call on a connection of its own. The loop runs only
 * while a command waits for a response, so a watch's events are queued until `next` asks for
 * them. */
#include "etcd_prompt.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "codec.h"
#include "env_uv.h"
#include "etcd_api.h"
#include "grpc_channel.h"
#include "grpc_wire.h"
#include "line_editor.h"
#include "mem.h"
#include "message.h"
#include "prompt.h"
#include "redirect.h"

enum { WORDS_MAX = 5, TEXT_MAX = 1024, TIMEOUT_S = 10 };

/* One call and the responses that have not been shown yet. */
struct inbox {
    struct env *env;
    struct grpc_channel *channel;
    struct grpc_client_call *call; /* NULL once it has ended */
    struct buf frames;
    struct grpc_result result;
};

struct session {
    struct env *env;
    char host[RPC_ADDRESS_MAX];
    uint16_t port;
    bool shows_wire;
    struct inbox watch;
    struct arena watch_arena;
    const Etcdserverpb__WatchResponse *events;
    size_t next_event;
    /* Of the current command. Arguments that were not given are empty and 0. */
    struct arena arena;
    struct slice words[WORDS_MAX];
    int64_t numbers[WORDS_MAX];
};

/* ---- calls ---------------------------------------------------------------------------------- */

static void show_frame(const struct session *session, char direction, struct slice message) {
    if (!session->shows_wire) return;
    struct buf frame = BUF_INIT;
    grpc_frame_write(&frame, message);
    putchar(direction);
    for (size_t i = 0; i < frame.len; i++)
        printf(i == 1 || i == GRPC_PREFIX_BYTES ? " | %02x" : " %02x", frame.data[i]);
    putchar('\n');
    buf_deinit(&frame);
}

static void on_message(void *arg, struct slice message) {
    struct inbox *inbox = arg;
    grpc_frame_write(&inbox->frames, message);
    env_stop(inbox->env);
}

static void on_end(void *arg, const struct grpc_result *result) {
    struct inbox *inbox = arg;
    inbox->call = NULL;
    inbox->result = *result;
    env_stop(inbox->env);
}

static void inbox_open(struct session *session, struct inbox *inbox, const char *method,
                       const ProtobufCMessage *request) {
    struct grpc_call_options options = {
        .path = arena_printf(&session->arena, "/etcdserverpb.%s", method),
        .on_message = on_message,
        .on_end = on_end,
        .arg = inbox};
    uint8_t *packed = arena_alloc(&session->arena, protobuf_c_message_get_packed_size(request));
    struct slice message = slice_of(packed, protobuf_c_message_pack(request, packed));
    if (session->shows_wire) printf("> POST %s\n", options.path);
    show_frame(session, '>', message);
    inbox->env = session->env;
    inbox->channel = grpc_channel_new(session->env, session->host, session->port);
    inbox->call = grpc_channel_start(inbox->channel, &options);
    grpc_client_send(inbox->call, message);
}

static void inbox_close(struct inbox *inbox) {
    if (inbox->channel != NULL) grpc_channel_free(inbox->channel);
    buf_deinit(&inbox->frames);
    *inbox = (struct inbox){0};
}

static void on_timeout(void *env) { env_stop(env); }

/* The next response, or NULL after saying why there is none. */
static const void *inbox_take(struct session *session, struct inbox *inbox,
                              const ProtobufCMessageDescriptor *type, struct arena *arena) {
    struct env_timer timeout;
    struct slice message;
    env_timer_init(&timeout, on_timeout, session->env);
    env_timer_start(session->env, &timeout, env_deadline_ns(session->env, TIMEOUT_S * NS_PER_S));
    while (inbox->frames.len == 0 && inbox->call != NULL && env_timer_started(&timeout))
        env_run(session->env);
    env_timer_stop(&timeout);
    if (grpc_frame_read(buf_slice(&inbox->frames), SIZE_MAX, &message) != STATUS_OK) {
        if (inbox->call != NULL)
            printf("nothing within %d s\n", TIMEOUT_S);
        else
            printf("error %d: %s\n", inbox->result.code, inbox->result.text);
        return NULL;
    }
    show_frame(session, '<', message);
    const void *response = message_unpack(type, message, arena, GRPC_MAX_RESPONSE_BYTES);
    buf_consume(&inbox->frames, GRPC_PREFIX_BYTES + message.len);
    if (response == NULL) puts("malformed response");
    return response;
}

static const void *call(struct session *session, const char *method,
                        const ProtobufCMessage *request, const ProtobufCMessageDescriptor *type) {
    struct inbox inbox = {0};
    inbox_open(session, &inbox, method, request);
    grpc_client_half_close(inbox.call);
    const void *response = inbox_take(session, &inbox, type, &session->arena);
    inbox_close(&inbox);
    return response;
}

/* ---- keys ----------------------------------------------------------------------------------- */

static const char *text_of(struct session *session, ProtobufCBinaryData bytes) {
    return slice_print(rpc_slice(bytes), arena_alloc(&session->arena, TEXT_MAX), TEXT_MAX);
}

static void print_outcome(const char *outcome, const Etcdserverpb__ResponseHeader *header) {
    printf("%s, revision %" PRId64 "\n", outcome, header != NULL ? header->revision : 0);
}

static void select_prefix(struct session *session, ProtobufCBinaryData *key,
                          ProtobufCBinaryData *range_end) {
    struct slice prefix = session->words[1];
    struct buf end = BUF_INIT;
    *key = rpc_bytes(prefix.len > 0 ? prefix : SLICE_LITERAL("\0"));
    *range_end =
        rpc_bytes(put_prefix_end(&end, prefix) ? arena_dup_slice(&session->arena, buf_slice(&end))
                                               : ETCD_UNBOUNDED);
    buf_deinit(&end);
}

static void read_range(struct session *session, bool is_prefix) {
    Etcdserverpb__RangeRequest request = ETCDSERVERPB__RANGE_REQUEST__INIT;
    request.key = rpc_bytes(session->words[1]);
    request.revision = session->numbers[2];
    if (is_prefix) select_prefix(session, &request.key, &request.range_end);
    const Etcdserverpb__RangeResponse *response =
        call(session, "KV/Range", &request.base, &etcdserverpb__range_response__descriptor);
    if (response == NULL) return;
    for (size_t i = 0; i < response->n_kvs; i++) {
        const Mvccpb__KeyValue *kv = response->kvs[i];
        printf("%s = %s (created %" PRId64 ", modified %" PRId64 ", version %" PRId64,
               text_of(session, kv->key), text_of(session, kv->value), kv->create_revision,
               kv->mod_revision, kv->version);
        if (kv->lease != 0) printf(", lease %" PRId64, kv->lease);
        puts(")");
    }
    if (is_prefix || response->n_kvs == 0)
        print_outcome(arena_printf(&session->arena, "%zu found", response->n_kvs),
                      response->header);
}

static void run_get(struct session *session) { read_range(session, false); }

static void run_list(struct session *session) { read_range(session, true); }

static Etcdserverpb__PutRequest put_request(const struct session *session, size_t value_word) {
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    request.key = rpc_bytes(session->words[1]);
    request.value = rpc_bytes(session->words[value_word]);
    request.lease = session->numbers[value_word + 1];
    return request;
}

static void run_put(struct session *session) {
    Etcdserverpb__PutRequest request = put_request(session, 2);
    const Etcdserverpb__PutResponse *response =
        call(session, "KV/Put", &request.base, &etcdserverpb__put_response__descriptor);
    if (response != NULL) print_outcome("OK", response->header);
}

static void run_cas(struct session *session) {
    Etcdserverpb__PutRequest put = put_request(session, 3);
    Etcdserverpb__Compare compare = ETCDSERVERPB__COMPARE__INIT, *compares = &compare;
    compare.key = put.key;
    compare.target = ETCDSERVERPB__COMPARE__COMPARE_TARGET__MOD;
    compare.target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_MOD_REVISION;
    compare.mod_revision = session->numbers[2];
    Etcdserverpb__RequestOp op = ETCDSERVERPB__REQUEST_OP__INIT, *ops = &op;
    op.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
    op.request_put = &put;
    Etcdserverpb__TxnRequest request = ETCDSERVERPB__TXN_REQUEST__INIT;
    request.n_compare = request.n_success = 1;
    request.compare = &compares;
    request.success = &ops;
    const Etcdserverpb__TxnResponse *response =
        call(session, "KV/Txn", &request.base, &etcdserverpb__txn_response__descriptor);
    if (response != NULL)
        print_outcome(response->succeeded ? "OK" : "comparison failed", response->header);
}

static void run_delete(struct session *session) {
    Etcdserverpb__DeleteRangeRequest request = ETCDSERVERPB__DELETE_RANGE_REQUEST__INIT;
    request.key = rpc_bytes(session->words[1]);
    const Etcdserverpb__DeleteRangeResponse *response = call(
        session, "KV/DeleteRange", &request.base, &etcdserverpb__delete_range_response__descriptor);
    if (response != NULL) print_outcome(response->deleted > 0 ? "OK" : "0 found", response->header);
}

static void run_compact(struct session *session) {
    Etcdserverpb__CompactionRequest request = ETCDSERVERPB__COMPACTION_REQUEST__INIT;
    request.revision = session->numbers[1];
    if (call(session, "KV/Compact", &request.base, &etcdserverpb__compaction_response__descriptor))
        puts("OK");
}

/* ---- the watch ------------------------------------------------------------------------------ */

static bool receive_events(struct session *session) {
    arena_reset(&session->watch_arena);
    const Etcdserverpb__WatchResponse *response = inbox_take(
        session, &session->watch, &etcdserverpb__watch_response__descriptor, &session->watch_arena);
    session->events = response;
    session->next_event = 0;
    if (response == NULL || !response->canceled) return response != NULL;
    if (response->compact_revision != 0)
        printf("cancelled: compacted at revision %" PRId64 "\n", response->compact_revision);
    else
        printf("cancelled: %s\n", response->cancel_reason);
    inbox_close(&session->watch);
    return false;
}

static void run_watch(struct session *session) {
    Etcdserverpb__WatchCreateRequest create = ETCDSERVERPB__WATCH_CREATE_REQUEST__INIT;
    select_prefix(session, &create.key, &create.range_end);
    create.start_revision = session->numbers[2];
    Etcdserverpb__WatchRequest request = ETCDSERVERPB__WATCH_REQUEST__INIT;
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
    request.create_request = &create;
    inbox_close(&session->watch);
    inbox_open(session, &session->watch, "Watch/Watch", &request.base);
    if (receive_events(session)) print_outcome("watching", session->events->header);
}

static void run_next(struct session *session) {
    if (session->watch.channel == NULL) {
        puts("INVALID: start a watch first");
        return;
    }
    for (int64_t i = 0; i == 0 || i < session->numbers[1]; i++) {
        while (session->events == NULL || session->next_event == session->events->n_events)
            if (!receive_events(session)) return;
        const Mvccpb__Event *event = session->events->events[session->next_event++];
        printf("revision %" PRId64 ": ", event->kv->mod_revision);
        if (event->type == MVCCPB__EVENT__EVENT_TYPE__DELETE)
            printf("DELETE %s\n", text_of(session, event->kv->key));
        else
            printf("PUT %s = %s\n", text_of(session, event->kv->key),
                   text_of(session, event->kv->value));
    }
}

/* ---- leases --------------------------------------------------------------------------------- */

static void print_lease(int64_t id, bool exists, int64_t ttl_s) {
    if (exists)
        printf("lease %" PRId64 ", %" PRId64 " s left\n", id, ttl_s);
    else
        puts("no such lease");
}

static void run_grant(struct session *session) {
    Etcdserverpb__LeaseGrantRequest request = ETCDSERVERPB__LEASE_GRANT_REQUEST__INIT;
    request.ttl = session->numbers[1];
    request.id = session->numbers[2];
    const Etcdserverpb__LeaseGrantResponse *response =
        call(session, "Lease/LeaseGrant", &request.base,
             &etcdserverpb__lease_grant_response__descriptor);
    if (response != NULL) print_lease(response->id, true, response->ttl);
}

static void run_keep(struct session *session) {
    Etcdserverpb__LeaseKeepAliveRequest request = ETCDSERVERPB__LEASE_KEEP_ALIVE_REQUEST__INIT;
    request.id = session->numbers[1];
    const Etcdserverpb__LeaseKeepAliveResponse *response =
        call(session, "Lease/LeaseKeepAlive", &request.base,
             &etcdserverpb__lease_keep_alive_response__descriptor);
    if (response != NULL) print_lease(response->id, response->ttl > 0, response->ttl);
}

static void run_ttl(struct session *session) {
    Etcdserverpb__LeaseTimeToLiveRequest request = ETCDSERVERPB__LEASE_TIME_TO_LIVE_REQUEST__INIT;
    request.id = session->numbers[1];
    const Etcdserverpb__LeaseTimeToLiveResponse *response =
        call(session, "Lease/LeaseTimeToLive", &request.base,
             &etcdserverpb__lease_time_to_live_response__descriptor);
    if (response != NULL) print_lease(response->id, response->ttl >= 0, response->ttl);
}

static void run_revoke(struct session *session) {
    Etcdserverpb__LeaseRevokeRequest request = ETCDSERVERPB__LEASE_REVOKE_REQUEST__INIT;
    request.id = session->numbers[1];
    const Etcdserverpb__LeaseRevokeResponse *response =
        call(session, "Lease/LeaseRevoke", &request.base,
             &etcdserverpb__lease_revoke_response__descriptor);
    if (response != NULL) print_outcome("OK", response->header);
}

/* ---- the prompt ----------------------------------------------------------------------------- */

static void run_wire(struct session *session) {
    session->shows_wire = !slice_equal(session->words[1], SLICE_LITERAL("off"));
}

static const struct etcd_command {
    const char *name, *arguments;
    const char *types; /* of the arguments: t for text, n for a number */
    size_t required;
    void (*run)(struct session *session);
    const char *help;
} commands[] = {
    {"put", "KEY VALUE [LEASE]", "ttn", 2, run_put, "store a value"},
    {"get", "KEY [REV]", "tn", 1, run_get, "read a key, now or at a revision"},
    {"list", "[PREFIX] [REV]", "tn", 0, run_list, "read the keys with a prefix"},
    {"delete", "KEY", "t", 1, run_delete, "delete a key"},
    {"cas", "KEY REV VALUE [LEASE]", "tntn", 3, run_cas, "put if last modified at REV (0: absent)"},
    {"compact", "REV", "n", 1, run_compact, "discard the history before a revision"},
    {"watch", "PREFIX [REV]", "tn", 1, run_watch, "start a watch, in place of the last one"},
    {"next", "[COUNT]", "n", 0, run_next, "wait for the watch's next events"},
    {"grant", "SECONDS [LEASE]", "nn", 1, run_grant, "create a lease"},
    {"keep", "LEASE", "n", 1, run_keep, "renew a lease"},
    {"ttl", "LEASE", "n", 1, run_ttl, "show the time that a lease has left"},
    {"revoke", "LEASE", "n", 1, run_revoke, "end a lease and delete its keys"},
    {"wire", "on|off", "t", 1, run_wire, "show each message: flag | length | protobuf"},
};

static bool read_arguments(struct session *session, const struct etcd_command *command,
                           size_t count) {
    if (count < command->required || count > strlen(command->types)) return false;
    for (size_t i = 1; i < WORDS_MAX; i++) {
        session->numbers[i] = 0;
        if (i > count) session->words[i] = SLICE_EMPTY;
        if (i > count || command->types[i - 1] != 'n') continue;
        char *text = arena_string(&session->arena, session->words[i]), *end;
        errno = 0;
        session->numbers[i] = strtoll(text, &end, 10);
        if (errno != 0 || end == text || *end != '\0') return false;
    }
    return true;
}

static void run_words(struct session *session, size_t count) {
    bool is_help = slice_equal(session->words[0], SLICE_LITERAL("help"));
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        const struct etcd_command *command = &commands[i];
        if (is_help) printf("%-8s%-24s%s\n", command->name, command->arguments, command->help);
        if (!slice_equal(session->words[0], slice_of_string(command->name))) continue;
        if (read_arguments(session, command, count - 1))
            command->run(session);
        else
            printf("INVALID: usage: %s %s\n", command->name, command->arguments);
        return;
    }
    puts(is_help ? "quit" : UNKNOWN_COMMAND);
}

bool etcd_prompt_run(const char *address) {
    struct session session = {0};
    if (!address_split(address, session.host, &session.port)) return false;
    struct log log;
    log_init_null(&log);
    session.env = env_uv_new(&log);
    arena_init(&session.arena, 0);
    arena_init(&session.watch_arena, 0);
    struct buf storage = BUF_INIT;
    line_editor_greet("put greeting hello");
    for (const char *line; (line = line_editor_read_command("etcd> ")) != NULL;) {
        struct error error;
        size_t count;
        if (prompt_split(line, &storage, session.words, WORDS_MAX, &count, &error) != STATUS_OK)
            printf("INVALID: %s\n", error.message);
        else if (count > 0)
            run_words(&session, count);
        arena_reset(&session.arena);
    }
    inbox_close(&session.watch);
    buf_deinit(&storage);
    arena_deinit(&session.arena);
    arena_deinit(&session.watch_arena);
    env_uv_free(session.env);
    return true;
}
