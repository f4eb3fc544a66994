/* notify.c - the statements and functions, and what happens when their transaction ends. */
#include "notify.h"

#include "mem.h"
#include "notify_relay.h"
#include "notify_store.h"
#include "rpc_service.h"
#include "sql_plugin_api.h"
#include "txn_history.h"

enum { PAYLOAD_BYTES_MAX = 7999 /* as in PostgreSQL */, CHANNELS_MAX = 4000 };

struct notify_session {
    struct outbox outbox;
    struct subscriber subscriber;
    hlc_timestamp since;      /* of the subscriptions that are being committed */
    hlc_timestamp own_commit; /* it has notified itself then, and not waited for it yet; or 0 */
};

/* NULL until the session's first command. */
static struct notify_session *state_of(struct sql_context *context) {
    return *sql_plugin_session_state(context, &notify_plugin);
}

static struct relay *relay_of(const struct sql_context *context) {
    return sql_plugin_node_state(context->server, &notify_plugin);
}

/* ---- commands -------------------------------------------------------------------------------- */

static enum status record(struct sql_context *context, enum outbox_action action,
                          const char *channel, const char *payload, struct sql_error *error) {
    struct notify_session *state = state_of(context);
    if (state == NULL && action == OUTBOX_UNLISTEN) return STATUS_OK;
    if (state == NULL) {
        *sql_plugin_session_state(context, &notify_plugin) = state = MEM_NEW(struct notify_session);
        state->subscriber.context = context;
        state->outbox.memory = state->subscriber.listener.memory = &context->memory;
    }
    (void)sql_transaction(context);
    /* AS OF SYSTEM TIME replaces a transaction without queries, which would empty the outbox. */
    sql_modes_note_query(sql_session_of(context));
    if (outbox_add(&state->outbox, action, channel, payload) != STATUS_OK)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "the notifications of a transaction exceed %d MiB",
                             OUTBOX_BYTES_MAX >> 20);
    return sql_budget_check(&context->memory, 0, error);
}

static enum status notify(struct sql_context *context, struct slice channel, struct slice payload,
                          struct arena *arena, struct sql_error *error) {
    const char *problem = NULL;
    if (payload.len > PAYLOAD_BYTES_MAX) problem = "payload string too long";
    if (channel.len > SQL_NAME_MAX) problem = "channel name too long";
    if (channel.len == 0) problem = "channel name cannot be empty";
    if (problem) return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", problem);
    /* As in PostgreSQL, READ ONLY does not forbid it. */
    if (txn_is_historical(context->txn)) return sql_modes_check_write(context, "NOTIFY", error);
    return record(context, OUTBOX_NOTIFY, arena_string(arena, channel),
                  arena_string(arena, payload), error);
}

struct notify_tree {
    const char *channel; /* "" for the * of UNLISTEN */
    struct slice payload;
};

static enum status run_notify(struct sql_command *command) {
    const struct notify_tree *tree = command->statement->plugin.tree;
    return notify(sql_session_context(command->session), slice_of_string(tree->channel),
                  tree->payload, command->arena, command->error);
}

static enum status run_listen(struct sql_command *command) {
    const struct notify_tree *tree = command->statement->plugin.tree;
    struct sql_context *context = sql_session_context(command->session);
    if (context->sink->notification == NULL)
        return sql_error_set(command->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "this statement is not supported");
    return record(context, OUTBOX_LISTEN, tree->channel, "", command->error);
}

static enum status run_unlisten(struct sql_command *command) {
    const struct notify_tree *tree = command->statement->plugin.tree;
    return record(sql_session_context(command->session), OUTBOX_UNLISTEN, tree->channel, "",
                  command->error);
}

static enum status discard(struct sql_context *context, struct sql_error *error) {
    return record(context, OUTBOX_UNLISTEN, "", "", error);
}

static bool parse(struct parser *parser, struct ast_statement *statement) {
    static const struct sql_statement_kind rows[] = {
        [OUTBOX_NOTIFY] = {"NOTIFY", SQL_NO_SNAPSHOT, sql_rule_anyone, .run = run_notify},
        [OUTBOX_LISTEN] = {"LISTEN", SQL_NO_SNAPSHOT, sql_rule_anyone, .run = run_listen},
        [OUTBOX_UNLISTEN] = {"UNLISTEN", SQL_NO_SNAPSHOT, sql_rule_anyone, .run = run_unlisten}};
    enum outbox_action action = OUTBOX_NOTIFY;
    if (parser_accept(parser, KW_LISTEN))
        action = OUTBOX_LISTEN;
    else if (parser_accept(parser, KW_UNLISTEN))
        action = OUTBOX_UNLISTEN;
    else if (!parser_accept(parser, KW_NOTIFY))
        return false;
    struct notify_tree *tree = ARENA_NEW(parser->arena, struct notify_tree);
    bool all = action == OUTBOX_UNLISTEN && parser_accept_operator(parser, "*");
    tree->channel = all ? "" : parser_name(parser);
    if (action == OUTBOX_NOTIFY && parser_accept_self(parser, ',')) {
        if (parser_peek(parser, 0)->kind != TOKEN_STRING) parser_syntax_error(parser);
        tree->payload = parser_peek(parser, 0)->value;
        parser_advance(parser);
    }
    statement->kind = AST_PLUGIN;
    statement->plugin.row = &rows[action];
    statement->plugin.tree = tree;
    return true;
}

/* ---- functions ------------------------------------------------------------------------------- */

static struct slice text_or_empty(const struct sql_datum *value) {
    return value->is_null ? SLICE_EMPTY : value->text;
}

static enum status answer(struct sql_context *context, enum sql_question question,
                          const struct sql_datum *args, uint32_t arg_count, struct arena *arena,
                          struct sql_datum *out, struct sql_error *error) {
    (void)arg_count;
    if (question == SQL_ASK_TO_NOTIFY)
        return notify(context, text_or_empty(&args[0]), text_or_empty(&args[1]), arena, error);
    if (question != SQL_ASK_CHANNEL) return STATUS_NOT_FOUND;
    const struct notify_session *state = state_of(context);
    const struct subscription *at = state ? state->subscriber.listener.subscriptions : NULL;
    for (int64_t number = 1; at != NULL && number < args[0].integer; number++)
        at = at->hh.next;
    out->is_null = at == NULL;
    if (at != NULL) out->text = arena_dup_slice(arena, slice_of_string(at->channel));
    return STATUS_OK;
}

/* ---- transactions ---------------------------------------------------------------------------- */

static uint64_t mark(struct sql_context *context) {
    return state_of(context) != NULL ? state_of(context)->outbox.count : 0;
}

static void roll_back(struct sql_context *context, uint64_t count) {
    if (state_of(context) != NULL) outbox_roll_back(&state_of(context)->outbox, count);
}

/* A nearly full disk still accepts tombstones, because deletions make room. These do not. */
static enum status check_disk(const struct sql_context *context, struct sql_error *error) {
    struct engine *engine = context->server->options.engine;
    if (txn_has_writes(context->txn) || engine == NULL) return STATUS_OK;
    if (engine_writable(engine) != STATUS_NO_SPACE) return STATUS_OK;
    return sql_error_from_status(error, STATUS_NO_SPACE);
}

static enum status store_notifications(struct sql_context *context, const struct outbox *outbox,
                                       struct sql_error *error) {
    struct notification notification = {.transaction = (uint64_t)sql_rowid_next(context->server),
                                        .sender_pid = context->pid};
    TRY(check_disk(context, error));
    for (const struct outbox_entry *entry = outbox->entries; entry; entry = entry->next) {
        struct error cause;
        if (entry->action != OUTBOX_NOTIFY) continue;
        notification.sequence++;
        notification.channel = entry->channel;
        notification.payload = entry->payload;
        if (notify_store_put(context->txn, context->catalog.database_id, &notification, &cause) !=
            STATUS_OK)
            return sql_error_from(error, &cause);
        if (!pace_step(&context->pace, PACE_STEPS / 1000))
            return sql_pace_check(&context->pace, error);
    }
    return STATUS_OK;
}

static enum status before_commit(struct sql_context *context, struct sql_error *error) {
    struct notify_session *state = state_of(context);
    if (state == NULL) return STATUS_OK;
    const struct listener *listener = &state->subscriber.listener;
    size_t listens = 0, channels = HASH_COUNT(listener->subscriptions);
    for (const struct outbox_entry *entry = state->outbox.entries; entry; entry = entry->next) {
        if (entry->action != OUTBOX_LISTEN) continue;
        listens++;
        if (listener_find(listener, entry->channel) == NULL) channels++;
    }
    if (channels > CHANNELS_MAX)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a session can listen on at most %d channels", CHANNELS_MAX);
    if (listens > 0)
        TRY(relay_prepare(relay_of(context), &state->subscriber, &state->since, error));
    if (state->outbox.notifications == NULL) return STATUS_OK;
    return store_notifications(context, &state->outbox, error);
}

static bool notifies_itself(const struct notify_session *state) {
    for (const struct outbox_entry *at = state->outbox.notifications; at; at = at->hh.next)
        if (listener_find(&state->subscriber.listener, at->channel) != NULL) return true;
    return false;
}

static void end_transaction(struct sql_context *context, bool succeeded, hlc_timestamp committed) {
    struct notify_session *state = state_of(context);
    if (state == NULL || state->outbox.count == 0) return;
    if (succeeded) listener_subscribe(&state->subscriber.listener, &state->outbox, state->since);
    relay_update(relay_of(context), &state->subscriber);
    if (succeeded && state->outbox.notifications != NULL) relay_wake_all(relay_of(context));
    if (succeeded && notifies_itself(state)) state->own_commit = committed;
    outbox_roll_back(&state->outbox, 0);
}

/* ---- sessions and the node ------------------------------------------------------------------- */

/* There is no statement that could fail, so the error ends the session, as in PostgreSQL. */
static enum status check_encoding(struct sql_context *context, const struct notification *next) {
    struct sql_converter *converter = context->client_text.converter;
    const char *texts[] = {next->channel, next->payload};
    struct buf converted = BUF_INIT;
    struct sql_error error = {0};
    enum status status = STATUS_OK;
    for (size_t i = 0; converter && i < ARRAY_LEN(texts) && status == STATUS_OK; i++)
        status =
            sql_convert(converter, SQL_FROM_UTF8, slice_of_string(texts[i]), &converted, &error);
    buf_deinit(&converted);
    if (status == STATUS_OK || context->sink->terminate == NULL) return status;
    sql_error_hint(&error, "It is in a notification. Set client_encoding to UTF8 to receive it.");
    if (context->sink->flush) (void)context->sink->flush(context->sink_arg); /* the earlier ones */
    context->sink->terminate(context->sink_arg, &error);
    return status;
}

/* As in PostgreSQL, a session gets its own notifications before it is told that it is ready. What
 * is resolved while the client is reading waits for the next call. */
static bool deliver(struct sql_context *context) {
    struct notify_session *state = state_of(context);
    if (state == NULL) return false;
    struct listener *listener = &state->subscriber.listener;
    if (state->own_commit == 0 && listener_peek(listener) == NULL) return false;
    relay_await(relay_of(context), &state->subscriber, state->own_commit);
    state->own_commit = 0;
    const hlc_timestamp last = listener->resolved;
    const struct notification *next = NULL;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && (next = listener_peek(listener)) && next->committed <= last) {
        status = check_encoding(context, next);
        if (status == STATUS_OK)
            status = context->sink->notification(context->sink_arg, next->sender_pid, next->channel,
                                                 next->payload);
        listener_pop(listener);
        if (status == STATUS_OK && co_should_yield()) status = co_yield();
    }
    return true;
}

static void end_session(struct sql_context *context) {
    struct notify_session *state = state_of(context);
    if (state == NULL) return;
    outbox_roll_back(&state->outbox, 0);
    listener_deinit(&state->subscriber.listener);
    relay_update(relay_of(context), &state->subscriber);
    mem_free(state);
    *sql_plugin_session_state(context, &notify_plugin) = NULL;
}

static void *start(struct sql_server *server) { return relay_new(server); }

static void stop(void *relay) { relay_free(relay); }

const struct sql_plugin notify_plugin = {.parse = parse,
                                         .start = start,
                                         .stop = stop,
                                         .end_session = end_session,
                                         .discard = discard,
                                         .deliver = deliver,
                                         .mark = mark,
                                         .roll_back = roll_back,
                                         .before_commit = before_commit,
                                         .end_transaction = end_transaction,
                                         .answer = answer};

static enum status wake(void *relay, struct rpc_job *job, struct error *error) {
    (void)job, (void)error;
    relay_wake(relay);
    return STATUS_OK;
}

void notify_serve(struct sql_server *server, struct rpc_server *rpc) {
    static const struct rpc_procedure row = {METHOD_NOTIFY_WAKE, "notify wake", .run = wake};
    struct relay *relay = sql_plugin_node_state(server, &notify_plugin);
    rpc_serve(rpc, server->options.tasks,
              &(struct rpc_service){&row, 1, .arg = relay, .is_one_way = true});
}
