/* grpc_guard.c - acts as the service of the client's call, and as the transport of a second call to
 * the protected service. Error codes and texts are etcd's, since its clients compare them. */
#include "grpc_guard.h"

#include "codec.h"
#include "etcd_api.h"
#include "etcd_rpc.pb-c.h"
#include "mem.h"
#include "message.h"
#include "places.h"

/* Of all calls that wait for a verdict. Beyond these, a call gets "too many requests". */
enum { WAITING_CALLS_MAX = 16384, HELD_BYTES_MAX = 128 * 1024 * 1024 };
enum { LOGIN_REQUEST_MAX_BYTES = 16 * 1024 };

struct grpc_guard {
    struct grpc_service service;
    struct grpc_method *methods; /* those of `target` in the same order */
    const struct grpc_service *target;
    struct env *env;
    struct authenticator *authenticator;
    struct places waiting, ended;
    size_t held_bytes;
    struct env_task reaper; /* a call may end deep inside its own event, so it is freed later */
};

enum guard_state { GUARD_CHECKING, GUARD_FORWARDING, GUARD_ENDED };

struct guarded_call {
    struct grpc_guard *guard;
    struct grpc_call *outer, inner; /* inner.method is NULL for Authenticate */
    enum guard_state state;
    enum access_right right;
    struct credentials credentials;
    struct buf held; /* length-prefixed messages that arrived before the verdict */
    bool half_closed;
    uint64_t revocations; /* at the last check */
    struct buf unsent;    /* length-prefixed replies that wait for the next one */
    struct env_timer recheck;
    struct place place;
};

static void release_held(struct guarded_call *call) {
    call->guard->held_bytes -= call->held.len;
    buf_deinit(&call->held);
}

static void reap(void *arg) {
    struct grpc_guard *guard = arg;
    for (struct place *place = guard->ended.oldest, *next; place != NULL; place = next) {
        struct guarded_call *call = CONTAINER_OF(place, struct guarded_call, place);
        next = place->newer;
        release_held(call);
        buf_deinit(&call->unsent);
        buf_deinit(&call->credentials.password);
        mem_free(call);
    }
    guard->ended = (struct places){0};
}

static void end_call(struct guarded_call *call) {
    call->state = GUARD_ENDED;
    env_timer_stop(&call->recheck);
    (void)places_take(&call->guard->ended, &call->place, SIZE_MAX);
    env_post(call->guard->env, &call->guard->reaper);
}

/* ---- towards the protected service ---------------------------------------------------------- */

static struct guarded_call *call_of(const struct grpc_call *inner) {
    return CONTAINER_OF(inner, struct guarded_call, inner);
}

static void inner_send(struct grpc_call *inner, struct slice message) {
    struct guarded_call *call = call_of(inner);
    struct grpc_guard *guard = call->guard;
    if (!inner->method->client_streaming ||
        call->revocations == authenticator_revocations(guard->authenticator)) {
        grpc_call_send(call->outer, message);
        return;
    }
    if (call->unsent.len == 0) env_timer_start(guard->env, &call->recheck, env_now_ns(guard->env));
    put_bytes(&call->unsent, message);
}

static void inner_finish(struct grpc_call *inner, enum grpc_code code, const char *text) {
    struct guarded_call *call = call_of(inner);
    end_call(call);
    if (code == GRPC_OK && call->unsent.len > 0)
        grpc_call_finish(call->outer, GRPC_UNAVAILABLE, "the roles have changed; try again");
    else
        grpc_call_finish(call->outer, code, text);
}

static bool inner_writable(const struct grpc_call *inner) {
    return call_of(inner)->unsent.len == 0 && grpc_call_writable(call_of(inner)->outer);
}

static bool inner_congested(const struct grpc_call *inner) {
    return grpc_call_congested(call_of(inner)->outer);
}

static size_t inner_unsent_bytes(const struct grpc_call *inner) {
    return grpc_call_unsent_bytes(call_of(inner)->outer);
}

static const char *inner_metadata(const struct grpc_call *inner, const char *name) {
    return grpc_call_metadata(call_of(inner)->outer, name);
}

static void start_forwarding(struct guarded_call *call) {
    call->state = GUARD_FORWARDING;
    grpc_call_open(&call->inner);
    struct reader held = reader_of(buf_slice(&call->held));
    while (call->state == GUARD_FORWARDING && held.len > 0)
        grpc_call_deliver(&call->inner, get_bytes(&held));
    release_held(call);
    if (call->state == GUARD_FORWARDING && call->half_closed) grpc_call_half_close(&call->inner);
}

static void release_unsent(struct guarded_call *call) {
    struct reader unsent = reader_of(buf_slice(&call->unsent));
    while (call->state == GUARD_FORWARDING && unsent.len > 0)
        grpc_call_send(call->outer, get_bytes(&unsent));
    buf_deinit(&call->unsent);
    if (call->state == GUARD_FORWARDING) grpc_call_resume(&call->inner);
}

/* ---- verdicts ------------------------------------------------------------------------------- */

static void refuse(struct guarded_call *call, enum grpc_code code, const char *text) {
    if (call->state == GUARD_FORWARDING) grpc_call_cancel(&call->inner);
    inner_finish(&call->inner, code, text);
}

static void refuse_login(struct guarded_call *call, enum status status) {
    enum etcd_error transient = status == STATUS_BUSY ? ETCD_TOO_MANY_REQUESTS : ETCD_NO_LEADER;
    if (status == STATUS_UNSUPPORTED)
        refuse(call, GRPC_UNAUTHENTICATED, "this node requires TLS");
    else if (status == STATUS_NOT_FOUND)
        refuse(call, GRPC_UNAUTHENTICATED, "etcdserver: user name is empty");
    else if (status != STATUS_INVALID)
        refuse(call, etcd_error_code(transient), etcd_error_text(transient));
    else if (call->credentials.kind == CREDENTIALS_TOKEN)
        refuse(call, GRPC_UNAUTHENTICATED, "etcdserver: invalid auth token");
    else
        refuse(call, call->inner.method == NULL ? GRPC_INVALID_ARGUMENT : GRPC_UNAUTHENTICATED,
               "etcdserver: authentication failed, invalid user ID or password");
}

static void send_token(struct guarded_call *call, const struct identity *identity) {
    Etcdserverpb__ResponseHeader header = ETCDSERVERPB__RESPONSE_HEADER__INIT;
    Etcdserverpb__AuthenticateResponse response = ETCDSERVERPB__AUTHENTICATE_RESPONSE__INIT;
    struct buf token = BUF_INIT;
    token_create(call->credentials.user, identity->client_key,
                 env_wall_ns(call->guard->env) / NS_PER_S + TOKEN_LIFETIME_S, &token);
    response.header = &header;
    response.token = (char *)token.data;
    grpc_call_send_message(call->outer, &response.base);
    inner_finish(&call->inner, GRPC_OK, "");
    buf_deinit(&token);
}

static void check_call(void *arg) {
    struct guarded_call *call = arg;
    struct grpc_guard *guard = call->guard;
    struct identity identity;
    place_leave(&call->place);
    enum status status = authenticator_check(guard->authenticator, call->outer->socket,
                                             &call->credentials, &identity);
    if (status == STATUS_WOULD_BLOCK && guard->waiting.count >= WAITING_CALLS_MAX)
        status = STATUS_BUSY;
    if (status == STATUS_WOULD_BLOCK) {
        (void)places_take(&guard->waiting, &call->place, SIZE_MAX);
    } else if (status == STATUS_INVALID || (status != STATUS_OK && call->state == GUARD_CHECKING)) {
        refuse_login(call, status);
    } else if (status == STATUS_OK && (identity.rights & call->right) != call->right) {
        refuse(call, GRPC_PERMISSION_DENIED, "etcdserver: permission denied");
    } else if (call->inner.method == NULL) {
        send_token(call, &identity);
    } else {
        if (call->inner.method->server_streaming)
            env_timer_start(guard->env, &call->recheck,
                            env_deadline_ns(guard->env, GRPC_GUARD_RECHECK_S * NS_PER_S));
        call->revocations = authenticator_revocations(guard->authenticator);
        if (call->unsent.len > 0) release_unsent(call);
        if (call->state == GUARD_CHECKING) start_forwarding(call);
    }
}

void grpc_guard_resume(struct grpc_guard *guard) {
    for (size_t left = guard->waiting.count; left > 0 && guard->waiting.count > 0; left--)
        check_call(CONTAINER_OF(guard->waiting.oldest, struct guarded_call, place));
}

/* ---- towards the client --------------------------------------------------------------------- */

static enum status read_login_request(struct guarded_call *call, struct slice message) {
    struct arena arena;
    arena_init(&arena, 0);
    const Etcdserverpb__AuthenticateRequest *request = (const void *)message_unpack(
        call->outer->method->request, message, &arena, LOGIN_REQUEST_MAX_BYTES);
    bool valid = request != NULL &&
                 credentials_of_password(slice_of_string(request->name),
                                         slice_of_string(request->password), &call->credentials);
    arena_deinit(&arena);
    return valid ? STATUS_OK : STATUS_INVALID;
}

static enum status read_metadata(struct guarded_call *call) {
    const char *header = grpc_call_metadata(call->outer, "token");
    if (header == NULL) header = grpc_call_metadata(call->outer, "authorization");
    return authenticator_read(call->guard->authenticator, call->outer->socket,
                              slice_of_string(header != NULL ? header : ""), &call->credentials);
}

/* `request` is the message of a unary call. */
static void start_check(struct guarded_call *call, struct slice request) {
    const struct access_rule *rule = access_rule_find(slice_of_string(call->outer->method->path));
    call->right = rule->lists_if_empty && request.len == 0 ? RIGHT_LOGIN : rule->right;
    enum status status =
        call->inner.method == NULL ? read_login_request(call, request) : read_metadata(call);
    if (status == STATUS_OK)
        check_call(call);
    else
        refuse_login(call, status);
}

static void on_open(struct grpc_call *outer) {
    static const struct grpc_call_ops ops = {inner_send,     inner_finish,    inner_writable,
                                             inner_metadata, inner_congested, inner_unsent_bytes};
    struct grpc_guard *guard = outer->service->context;
    size_t index = (size_t)(outer->method - guard->methods);
    struct guarded_call *call = MEM_NEW(struct guarded_call);
    outer->state = call;
    call->guard = guard;
    call->outer = outer;
    call->inner = (struct grpc_call){.ops = &ops,
                                     .service = guard->target,
                                     .deadline_ns = outer->deadline_ns,
                                     .socket = outer->socket};
    if (outer->method->request != &etcdserverpb__authenticate_request__descriptor)
        call->inner.method = &guard->target->methods[index];
    env_timer_init(&call->recheck, check_call, call);
    if (outer->method->client_streaming) start_check(call, SLICE_EMPTY);
}

static void hold(struct guarded_call *call, struct slice message) {
    size_t old_len = call->held.len;
    put_bytes(&call->held, message);
    call->guard->held_bytes += call->held.len - old_len;
    if (call->guard->held_bytes > HELD_BYTES_MAX) refuse_login(call, STATUS_BUSY);
}

static void on_message(struct grpc_call *outer, struct slice message) {
    struct guarded_call *call = outer->state;
    if (!outer->method->client_streaming) start_check(call, message);
    if (call->state == GUARD_FORWARDING)
        grpc_call_deliver(&call->inner, message);
    else if (call->state == GUARD_CHECKING)
        hold(call, message);
}

static void on_half_close(struct grpc_call *outer) {
    struct guarded_call *call = outer->state;
    call->half_closed = true;
    if (call->state == GUARD_FORWARDING) grpc_call_half_close(&call->inner);
}

static void on_writable(struct grpc_call *outer) {
    struct guarded_call *call = outer->state;
    if (call->state == GUARD_FORWARDING) grpc_call_resume(&call->inner);
}

static void on_cancel(struct grpc_call *outer) {
    struct guarded_call *call = outer->state;
    if (call->state == GUARD_FORWARDING) grpc_call_cancel(&call->inner);
    end_call(call);
}

struct grpc_guard *grpc_guard_new(struct env *env, struct authenticator *authenticator,
                                  const struct grpc_service *target) {
    static const struct grpc_handler handler = {on_open, on_message, on_half_close, on_writable,
                                                on_cancel};
    size_t count = target->method_count;
    struct grpc_guard *guard = MEM_NEW(struct grpc_guard);
    guard->methods = mem_alloc(count * sizeof(*guard->methods));
    for (size_t i = 0; i < count; i++) {
        guard->methods[i] = target->methods[i];
        guard->methods[i].handler = &handler;
    }
    guard->service = (struct grpc_service){guard->methods, count, guard};
    guard->target = target;
    guard->env = env;
    guard->authenticator = authenticator;
    guard->reaper = (struct env_task){.callback = reap, .arg = guard};
    return guard;
}

void grpc_guard_free(struct grpc_guard *guard) {
    if (guard == NULL) return;
    env_unpost(guard->env, &guard->reaper);
    reap(guard);
    mem_free(guard->methods);
    mem_free(guard);
}

const struct grpc_service *grpc_guard_service(const struct grpc_guard *guard) {
    return &guard->service;
}
