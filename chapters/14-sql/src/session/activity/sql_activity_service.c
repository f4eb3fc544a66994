/* sql_activity_service.c - both ends of the calls that list and signal sessions. */
#include "sql_activity_service.h"

#include <inttypes.h>

#include "mem.h"
#include "peers.h"
#include "rpc_client.h"
#include "rpc_service.h"
#include "sql_statement_stats.h"
#include "sql_table_locks.h"

enum { REQUEST_BYTES_MAX = 1024 };    /* unpacked */
enum { FORWARDED_CANCELS_MAX = 128 }; /* in flight; further ones are dropped */
#define CALL_TIMEOUT_NS (2 * NS_PER_S)

/* ---- at the session's node ------------------------------------------------------------------- */

static void list_local(struct sql_server *server, const Cairn__SessionListRequest *request,
                       struct arena *arena, Cairn__SessionList *list) {
    if (request->clears_statements) sql_statement_stats_clear(&server->registry.statements);
    if (request->statements)
        sql_statement_stats_list(&server->registry.statements, arena, list);
    else
        sql_activity_list_local(server, request->locks, arena, list);
}

static enum status serve_list(void *server, struct rpc_job *job, struct error *error) {
    const Cairn__SessionListRequest *request = job->message;
    Cairn__SessionList list = CAIRN__SESSION_LIST__INIT;
    struct rpc_call *call = rpc_job_take_call(job);
    (void)error;
    if (request->table_id != 0)
        sql_table_locks_announce(server, request->table_id, &job->arena, &list);
    else
        list_local(server, request, &job->arena, &list);
    if (request->table_id != 0 ||
        !rpc_shed_reply(call, cairn__session_list__get_packed_size(&list)))
        rpc_reply_message(call, &list.base);
    return STATUS_OK;
}

static enum status serve_signal(void *server, struct rpc_job *job, struct error *error) {
    if (sql_activity_signal_local(server, job->message)) return STATUS_OK;
    return error_set(error, STATUS_NOT_FOUND, "no such session");
}

void sql_activity_serve(struct sql_server *server, struct rpc_server *rpc, struct peers *peers) {
    static const struct rpc_procedure table[] = {
        {METHOD_SESSION_LIST, "session list", serve_list,
         .takes = &cairn__session_list_request__descriptor},
        {METHOD_SESSION_SIGNAL, "session signal", serve_signal,
         .takes = &cairn__session_signal_request__descriptor}};
    struct rpc_service service = {table, ARRAY_LEN(table), server,
                                  .message_bytes_max = REQUEST_BYTES_MAX};
    rpc_serve(rpc, server->options.tasks, &service);
    server->registry.peers = peers;
}

/* ---- at the gateway -------------------------------------------------------------------------- */

struct list_call {
    uint64_t node_id;
    struct co *co;
    struct arena *arena;
    struct rpc_pending *pending;     /* NULL: it has ended */
    const Cairn__SessionList *reply; /* NULL: it has failed */
};

static struct request call_request(const struct sql_context *context) {
    struct request request = context->request;
    request.deadline_ns = env_deadline_ns(context->server->options.env, CALL_TIMEOUT_NS);
    return request;
}

static void on_listed(void *arg, enum status status, struct slice reply,
                      const struct error *error) {
    struct list_call *call = arg;
    (void)error;
    call->pending = NULL;
    if (status == STATUS_OK)
        call->reply =
            (Cairn__SessionList *)rpc_unpack(&cairn__session_list__descriptor, reply, call->arena);
    co_wake(call->co);
}

/* Asks all peers in parallel. No call is pending afterwards. A transaction may announce thousands
 * of locks, so a node that has missed one announcement is skipped until it is heard again. */
static enum status list_peers(struct sql_server *server, const Cairn__SessionListRequest *message,
                              struct request request, bool is_periodic, struct arena *arena,
                              struct list_call *calls, size_t count) {
    struct peers *peers = server->registry.peers;
    uint64_t heard_since_ns = message->table_id != 0 ? server->registry.unanswered_ns : 0;
    for (size_t i = 0; i < count; i++) {
        calls[i] =
            (struct list_call){.node_id = peers_at(peers, i), .co = co_self(), .arena = arena};
        struct rpc_client *client = is_periodic ? peers_data_client(peers, calls[i].node_id)
                                                : peers_client(peers, calls[i].node_id);
        if (client && rpc_client_heard_ns(client) >= heard_since_ns)
            calls[i].pending = rpc_call_message(client, METHOD_SESSION_LIST, &message->base,
                                                &request, on_listed, &calls[i]);
    }
    enum status status = STATUS_OK;
    for (size_t i = 0; i < count; i++) {
        while (calls[i].pending && status == STATUS_OK)
            status = co_await();
        if (calls[i].pending) rpc_cancel(calls[i].pending);
    }
    return status;
}

static void append_reply(const Cairn__SessionList *reply, struct arena *arena,
                         Cairn__SessionList *out) {
    for (size_t s = 0; s < reply->n_sessions; s++) {
        ARENA_GROW(arena, out->sessions, out->n_sessions);
        out->sessions[out->n_sessions++] = reply->sessions[s];
    }
    for (size_t s = 0; s < reply->n_statements; s++) {
        ARENA_GROW(arena, out->statements, out->n_statements);
        out->statements[out->n_statements++] = reply->statements[s];
    }
}

size_t sql_activity_poll(struct sql_server *server, const Cairn__SessionListRequest *message,
                         struct request request, struct arena *arena, Cairn__SessionList *out) {
    size_t count = peers_count(server->registry.peers), missing = count;
    struct list_call *calls = ARENA_ARRAY(arena, struct list_call, count);
    cairn__session_list__init(out);
    list_local(server, message, arena, out);
    if (list_peers(server, message, request, true, arena, calls, count) != STATUS_OK) return count;
    for (size_t i = 0; i < count; i++) {
        if (!calls[i].reply) continue;
        append_reply(calls[i].reply, arena, out);
        missing--;
    }
    return missing;
}

/* Appends the answers of the other nodes to `out`. */
static enum status gather(struct sql_context *context, const Cairn__SessionListRequest *message,
                          bool warns, struct arena *arena, Cairn__SessionList *out,
                          bool *all_answered, struct sql_error *error) {
    struct peers *peers = context->server->registry.peers;
    size_t count = peers ? peers_count(peers) : 0;
    struct list_call *calls = ARENA_ARRAY(arena, struct list_call, count);
    enum status status =
        list_peers(context->server, message, call_request(context), false, arena, calls, count);
    if (context->cancel.cancelled) status = STATUS_CANCELLED;
    if (status != STATUS_OK) return sql_error_from_status(error, status);
    TRY(sql_arena_check(arena, error));
    *all_answered = true;
    for (size_t i = 0; i < count; i++) {
        const Cairn__SessionList *reply = calls[i].reply;
        *all_answered &= reply != NULL;
        if (!reply && warns)
            sql_notice(context, SQL_WARNING, "01000",
                       arena_printf(arena, "node %" PRIu64 " did not answer; its %s are not %s",
                                    calls[i].node_id,
                                    message->statements ? "statements" : "sessions",
                                    message->clears_statements ? "reset" : "listed"));
        if (reply) append_reply(reply, arena, out);
    }
    return STATUS_OK;
}

static enum status list_cluster(struct sql_context *context,
                                const Cairn__SessionListRequest *message, bool warns,
                                struct arena *arena, Cairn__SessionList *out,
                                struct sql_error *error) {
    struct sql_server *server = context->server;
    bool all_answered;
    cairn__session_list__init(out);
    list_local(server, message, arena, out);
    if (!server->registry.peers || peers_count(server->registry.peers) == 0) return STATUS_OK;
    return gather(context, message, warns, arena, out, &all_answered, error);
}

enum status sql_activity_list(struct sql_context *context, bool locks, bool warns,
                              struct arena *arena, Cairn__SessionList *out,
                              struct sql_error *error) {
    Cairn__SessionListRequest message = CAIRN__SESSION_LIST_REQUEST__INIT;
    message.locks = locks;
    return list_cluster(context, &message, warns, arena, out, error);
}

enum status sql_activity_statements(struct sql_context *context, bool clears, struct arena *arena,
                                    Cairn__SessionList *out, struct sql_error *error) {
    Cairn__SessionListRequest message = CAIRN__SESSION_LIST_REQUEST__INIT;
    message.statements = true;
    message.clears_statements = clears;
    TRY(list_cluster(context, &message, true, arena, out, error));
    sql_statement_stats_merge(out);
    return STATUS_OK;
}

enum status sql_activity_announce(struct sql_context *context, uint64_t table_id,
                                  struct arena *arena, Cairn__SessionList *out, bool *all_answered,
                                  struct sql_error *error) {
    Cairn__SessionListRequest message = CAIRN__SESSION_LIST_REQUEST__INIT;
    message.table_id = table_id;
    cairn__session_list__init(out);
    uint64_t start_ns = env_now_ns(context->server->options.env);
    TRY(gather(context, &message, false, arena, out, all_answered, error));
    if (!*all_answered) context->server->registry.unanswered_ns = start_ns;
    sql_table_locks_announce(context->server, table_id, arena, out);
    return STATUS_OK;
}

static uint64_t node_of(uint32_t pid) { return (pid - 1) / SQL_PIDS_PER_NODE + 1; }

/* NULL unless the pid belongs to another node of the cluster. */
static struct rpc_client *client_of(const struct sql_server *server, uint32_t pid) {
    return server->registry.peers ? peers_client(server->registry.peers, node_of(pid)) : NULL;
}

static enum status send_signal(struct rpc_client *client,
                               const Cairn__SessionSignalRequest *message, struct request request,
                               struct error *error) {
    struct buf payload = BUF_INIT, reply = BUF_INIT;
    rpc_pack(&payload, &message->base);
    enum status status =
        rpc_call_co(client, METHOD_SESSION_SIGNAL, buf_slice(&payload), &request, &reply, error);
    buf_deinit(&payload);
    buf_deinit(&reply);
    return status;
}

void sql_server_cancel(struct sql_server *server, uint32_t pid, uint32_t key) {
    struct rpc_client *client = client_of(server, pid);
    struct request request = {.deadline_ns = env_deadline_ns(server->options.env, CALL_TIMEOUT_NS)};
    struct error ignored;
    Cairn__SessionSignalRequest message = CAIRN__SESSION_SIGNAL_REQUEST__INIT;
    message.pid = pid;
    message.signal = CAIRN__SESSION_SIGNAL__CANCEL_WITH_KEY;
    message.cancel_key = key;
    if (!client) {
        (void)sql_activity_signal_local(server, &message);
    } else if (server->registry.forwarded_cancels < FORWARDED_CANCELS_MAX) {
        server->registry.forwarded_cancels++;
        (void)send_signal(client, &message, request, &ignored);
        server->registry.forwarded_cancels--;
    }
}

bool sql_activity_release_escalated(struct sql_context *context, uint32_t pid, uint64_t table_id) {
    struct rpc_client *client = client_of(context->server, pid);
    struct error ignored;
    Cairn__SessionSignalRequest message = CAIRN__SESSION_SIGNAL_REQUEST__INIT;
    message.pid = pid;
    message.signal = CAIRN__SESSION_SIGNAL__RELEASE_ESCALATED;
    message.table_id = table_id;
    if (!client) return sql_activity_signal_local(context->server, &message);
    return send_signal(client, &message, call_request(context), &ignored) != STATUS_NOT_FOUND;
}

enum status sql_activity_signal(struct sql_context *context, uint32_t pid,
                                Cairn__SessionSignal signal, bool *found, struct sql_error *error) {
    struct sql_server *server = context->server;
    struct rpc_client *client = client_of(server, pid);
    struct error lower;
    Cairn__SessionSignalRequest message = CAIRN__SESSION_SIGNAL_REQUEST__INIT;
    message.pid = pid;
    message.signal = signal;
    if (!client) {
        *found = sql_activity_signal_local(server, &message);
        return context->cancel.cancelled ? sql_error_from_status(error, STATUS_CANCELLED)
                                         : STATUS_OK;
    }
    enum status status = send_signal(client, &message, call_request(context), &lower);
    *found = status == STATUS_OK;
    if (*found || status == STATUS_NOT_FOUND) return STATUS_OK;
    if (status == STATUS_CANCELLED) return sql_error_from_status(error, status);
    return sql_error_set(error, "58000", "could not signal PID %u on node %" PRIu64 ": %s", pid,
                         node_of(pid), lower.message);
}
