/* test_notify_model.c - an outbox and a listener against arrays, for generated calls. */
#include <inttypes.h>
#include <stdio.h>

#include "buf.h"
#include "mem.h"
#include "notify_listener.h"
#include "property.h"

enum { CALLS_MAX = 30, INTERVALS_MAX = 6, OFFERS_MAX = 5 };

static const char *const channels[] = {"a", "ab"};

static void expect_text(int invariant, const char *what, struct buf *expected, struct buf *actual) {
    assert_holds(invariant, slice_equal(buf_slice(expected), buf_slice(actual)),
                 "%s holds [%.*s ] instead of [%.*s ]", what, (int)actual->len,
                 actual->len ? (const char *)actual->data : "", (int)expected->len,
                 expected->len ? (const char *)expected->data : "");
    buf_deinit(expected);
    buf_deinit(actual);
}

/* ---- the outbox ------------------------------------------------------------------------------ */

static const char *const actions[] = {"OUTBOX_NOTIFY", "OUTBOX_LISTEN", "OUTBOX_UNLISTEN"};

struct command {
    enum outbox_action action;
    const char *channel, *payload;
};

struct outbox_model {
    struct command commands[CALLS_MAX + 1];
    size_t ends_bytes[CALLS_MAX + 2]; /* the size of the first i commands */
    size_t count;
};

static void add(struct outbox *outbox, struct outbox_model *model, struct command command) {
    size_t size_bytes =
        model->ends_bytes[model->count] + notify_size_bytes(command.channel, command.payload);
    bool repeats = false;
    for (size_t i = 0; i < model->count && command.action == OUTBOX_NOTIFY; i++)
        repeats |= model->commands[i].action == OUTBOX_NOTIFY &&
                   strcmp(model->commands[i].channel, command.channel) == 0 &&
                   strcmp(model->commands[i].payload, command.payload) == 0;
    bool fits = size_bytes <= OUTBOX_BYTES_MAX;
    assert_status(repeats || fits ? STATUS_OK : STATUS_TOO_LARGE,
                  outbox_add(outbox, command.action, command.channel, command.payload));
    if (repeats || !fits) return;
    model->commands[model->count++] = command;
    model->ends_bytes[model->count] = size_bytes;
}

static void write_command(struct buf *text, struct command command) {
    buf_printf(text, " %s(%s,%.8s)", actions[command.action] + strlen("OUTBOX_"), command.channel,
               command.payload);
}

static void check_outbox(const struct outbox *outbox, const struct outbox_model *model) {
    struct buf expected = BUF_INIT, actual = BUF_INIT;
    for (size_t i = 0; i < model->count; i++)
        write_command(&expected, model->commands[i]);
    for (const struct outbox_entry *entry = outbox->entries; entry; entry = entry->next)
        write_command(&actual, (struct command){entry->action, entry->channel, entry->payload});
    expect_text(1, "the outbox", &expected, &actual);
    assert_model(1, model->count, outbox->count);
    assert_model(1, model->ends_bytes[model->count], outbox->size_bytes);
}

/* The commands that it has at first are never rolled back. */
static void use_outbox(struct outbox *outbox, struct outbox_model *model) {
    static const char *const payloads[] = {"", "b", "bc"};
    size_t kept = model->count;
    for (size_t i = 0; draw_more(i, CALLS_MAX); i++) {
        if (draw_chance(25)) {
            model->count = kept + draw_below(model->count - kept + 1);
            note("outbox_roll_back(&outbox, %zu)", model->count);
            outbox_roll_back(outbox, model->count);
        } else {
            struct command command = {(enum outbox_action)(draw_below(4) % 3), NULL, ""};
            command.channel = draw_from(channels);
            if (command.action == OUTBOX_NOTIFY) command.payload = draw_from(payloads);
            note("outbox_add(&outbox, %s, \"%s\", \"%s\")", actions[command.action],
                 command.channel, command.payload);
            add(outbox, model, command);
        }
        check_outbox(outbox, model);
    }
    note("outbox_roll_back(&outbox, 0)");
    outbox_roll_back(outbox, model->count = 0);
    check_outbox(outbox, model);
}

PROPERTY_TEST("outbox.2", 1, any_commands_and_rollbacks_leave_what_a_list_would_hold, 200) {
    use_outbox(&(struct outbox){0}, &(struct outbox_model){0});
}

PROPERTY_TEST("outbox.2", 1, any_commands_fill_an_outbox_to_its_last_byte_and_no_further, 5) {
    static char payload[OUTBOX_BYTES_MAX];
    struct outbox outbox = {0};
    struct outbox_model model = {0};
    size_t room_bytes = NOTIFY_OVERHEAD_BYTES + 1 + draw_below(2);
    size_t length = OUTBOX_BYTES_MAX - room_bytes - notify_size_bytes("a", "");
    memset(payload, 'x', length);
    payload[length] = '\0';
    note("outbox_add of a notification that leaves %zu bytes; each entry counts %d and its text",
         room_bytes, NOTIFY_OVERHEAD_BYTES);
    add(&outbox, &model, (struct command){OUTBOX_NOTIFY, "a", payload});
    use_outbox(&outbox, &model);
}

/* ---- the listener ---------------------------------------------------------------------------- */

/* Compares the three fields as one big-endian number. */
static int order_of(const struct notification *a, const struct notification *b) {
    char keys[2][48];
    for (int i = 0; i < 2; i++, a = b)
        (void)snprintf(keys[i], sizeof(keys[i]), "%016" PRIx64 "%016" PRIx64 "%08x", a->committed,
                       a->transaction, a->sequence);
    return strcmp(keys[0], keys[1]);
}

static struct notification draw_notification(hlc_timestamp first, hlc_timestamp last) {
    struct notification notification = {.committed = draw_u64(first, last), .payload = "p"};
    notification.transaction = draw_u64(0, UINT64_MAX);
    notification.sequence = (uint32_t)draw_u64(0, UINT32_MAX);
    notification.sender_pid = (uint32_t)draw_below(2);
    notification.channel = draw_from(channels);
    return notification;
}

static void note_notification(const char *before, const struct notification *n, const char *after) {
    note("%s{.committed = %" PRIu64 ", .transaction = %" PRIu64
         ", .sequence = %u, .channel = \"%s\"}%s",
         before, n->committed, n->transaction, n->sequence, n->channel, after);
}

PROPERTY_TEST("outbox.4", 3, any_two_notifications_are_ordered_by_their_first_difference, 1500) {
    struct notification a = draw_notification(1, HLC_MAX), b = draw_notification(1, HLC_MAX);
    if (draw_bool()) b.committed = a.committed;
    if (draw_bool()) b.transaction = a.transaction;
    note_notification("a = ", &a, "");
    note_notification("b = ", &b, "");
    assert_model(3, order_of(&a, &b) < 0, notification_precedes(&a, &b));
}

struct listener_model {
    hlc_timestamp since[ARRAY_LEN(channels)], resolved;    /* since is HLC_MAX if not subscribed */
    struct notification queue[INTERVALS_MAX * OFFERS_MAX]; /* in commit order */
    size_t ready, count;                                   /* the first `ready` are resolved */
    bool failed;
};

static void subscribe(struct listener *listener, struct listener_model *model, size_t channel,
                      hlc_timestamp since) {
    struct outbox_entry entry = {.action = OUTBOX_LISTEN, .channel = channels[channel]};
    note("LISTEN %s commits, with since = %" PRIu64, entry.channel, since);
    listener_subscribe(listener, &(struct outbox){.entries = &entry}, since);
    model->since[channel] = since;
}

static void check_listener(const struct listener *listener, const struct listener_model *model) {
    struct buf expected = BUF_INIT, actual = BUF_INIT;
    size_t size_bytes = 0;
    assert_model(4, model->failed, listener->failed);
    for (size_t i = 0; i < model->count; i++) {
        const struct notification *n = &model->queue[i];
        size_bytes += notify_size_bytes(n->channel, n->payload);
        if (i < model->ready)
            buf_printf(&expected, " %" PRIu64 "/%" PRIu64 "/%u", n->committed, n->transaction,
                       n->sequence);
    }
    for (const struct queued_notification *at = listener->ready; at; at = at->next)
        buf_printf(&actual, " %" PRIu64 "/%" PRIu64 "/%u", at->notification.committed,
                   at->notification.transaction, at->notification.sequence);
    expect_text(3, "as committed/transaction/sequence, `ready`", &expected, &actual);
    assert_model(2, model->resolved, listener->resolved);
    if (model->failed) return; /* it may keep or drop what is pending */
    size_t pending_count = 0;
    for (const struct queued_notification *at = listener->pending; at; at = at->next)
        pending_count++;
    assert_model(2, model->count - model->ready, pending_count);
    assert_model(2, size_bytes, listener->size_bytes);
}

static void offer(struct listener *listener, struct listener_model *model, struct notification n) {
    bool wanted =
        n.committed > model->since[n.channel != channels[0]] && n.committed > model->resolved;
    size_t at = model->ready, filler_bytes = draw_chance(3) ? LISTENER_BYTES_MAX : 0;
    while (at < model->count && order_of(&model->queue[at], &n) < 0)
        at++;
    if (at < model->count && order_of(&model->queue[at], &n) == 0) return; /* offered already */
    note_notification("listener_offer(&listener, ", &n, filler_bytes ? "), without room" : ")");
    listener->size_bytes += filler_bytes;
    listener_offer(listener, &n);
    listener->size_bytes -= filler_bytes;
    model->failed |= wanted && filler_bytes > 0;
    if (!wanted || model->failed) return;
    memmove(&model->queue[at + 1], &model->queue[at], (model->count++ - at) * sizeof(n));
    model->queue[at] = n;
}

static void read_interval(struct listener *listener, struct listener_model *model,
                          hlc_timestamp last) {
    hlc_timestamp after = model->resolved;
    if (draw_bool()) after = draw_u64(0, draw_chance(30) ? last : after);
    hlc_timestamp upto = draw_u64(after, last);
    for (size_t i = 0; after < upto && draw_more(i, OFFERS_MAX); i++) {
        offer(listener, model, draw_notification(after + 1, upto));
        check_listener(listener, model);
    }
    if (draw_chance(25)) {
        note("listener_abandon(&listener)");
        listener_abandon(listener);
        model->count = model->ready;
        return;
    }
    note("listener_resolve(&listener, %" PRIu64 ", %" PRIu64 ")", after, upto);
    listener_resolve(listener, after, upto);
    model->failed |= after > model->resolved;
    if (model->failed) return;
    model->ready = model->count;
    if (upto > model->resolved) model->resolved = upto;
}

PROPERTY_TEST("outbox.6", 2, any_intervals_deliver_each_notification_once_and_in_order, 1500) {
    hlc_timestamp last = draw_chance(30) ? HLC_MAX - 1 : 12;
    struct listener listener = {0};
    struct listener_model model = {.since[1] = HLC_MAX, .resolved = draw_u64(1, last / 2)};
    subscribe(&listener, &model, 0, model.resolved);
    for (size_t i = 0; draw_more(i, INTERVALS_MAX); i++) {
        if (model.since[1] == HLC_MAX && draw_chance(40))
            subscribe(&listener, &model, 1, draw_u64(model.resolved, last));
        read_interval(&listener, &model, last);
        check_listener(&listener, &model);
    }
    listener_deinit(&listener);
}
