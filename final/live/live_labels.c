/* live_labels.c - names the messages of the protocol that a scenario shows, by decoding the bytes
 * on the simulated network. The nodes take no part in it.
 *
 * `show raft` labels the messages of range 16's Raft group, except heartbeats and their replies.
 * `show votes` labels those of two-phase commit, and the gateway's reply to the client.
 * `show routing` labels the reads of tables that a node sends to another, and their replies.
 *
 * When a labelled message is sent, it becomes a line such as "node 3 -> node 1: PREPARE", which a
 * scenario can expect. The terminal shows these lines, except Raft's, which are too many. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster.h"
#include "command_ids.h"
#include "kv_router.h"
#include "live_internal.h"
#include "pg_frontend.h"
#include "raft_wire.h"
#include "store.pb-c.h"
#include "txn.pb-c.h"

#define SET_TEXT(label, ...) snprintf((label)->text, sizeof((label)->text), __VA_ARGS__)

/* The labelled messages that one event has sent. */
struct sent_labels {
    const struct live *live;
    struct live_label items[LIVE_LABELS];
    size_t count;
    uint64_t newest; /* the highest number of any message */
};

/* ---- decoding -------------------------------------------------------------------------------- */

static void label_raft(struct live_label *label, struct slice bytes, struct arena *arena) {
    struct raft_wire_message wire;
    if (raft_wire_decode(bytes, arena, &wire) != STATUS_OK || wire.group != CAIRN_TABLES_RANGE)
        return;
    const struct raft_message *message = &wire.message;
    enum raft_message_type type = message->type;
    const char *election = type < RAFT_MESSAGE_VOTE ? "pre-vote" : "vote";
    if (type == RAFT_MESSAGE_PRE_VOTE || type == RAFT_MESSAGE_VOTE)
        SET_TEXT(label, "%s?", election);
    else if (type == RAFT_MESSAGE_PRE_VOTE_REPLY || type == RAFT_MESSAGE_VOTE_REPLY)
        SET_TEXT(label, "%s: %s", election, message->reject ? "no" : "yes");
    else if (type == RAFT_MESSAGE_APPEND && message->entry_count > 0)
        SET_TEXT(label, "append %" PRIu64, message->log_index + message->entry_count);
    else if (type == RAFT_MESSAGE_APPEND_REPLY && message->reject && message->hint_index > 0)
        SET_TEXT(label, "append rejected");
    else if (type == RAFT_MESSAGE_APPEND_REPLY && message->match_index > message->log_index)
        SET_TEXT(label, "stored %" PRIu64, message->match_index);
    else if (type == RAFT_MESSAGE_SNAPSHOT || type == RAFT_MESSAGE_TIMEOUT_NOW)
        SET_TEXT(label, "%s", raft_message_name(type));
    if (*label->text) label->kind = LABEL_RAFT;
}

static void label_decision(struct live_label *label, struct slice bytes, struct arena *arena) {
    const Cairn__TxnDecide *decide =
        (const Cairn__TxnDecide *)rpc_unpack(&cairn__txn_decide__descriptor, bytes, arena);
    if (!decide) return;
    SET_TEXT(label, "DECIDE %s", decide->commit_timestamp ? "commit" : "abort");
    label->timestamp = decide->commit_timestamp;
}

static void label_command(unsigned shown, struct live_label *label, const struct frame *frame,
                          struct arena *arena) {
    struct slice rest;
    const Cairn__StoreExecute *head = (const Cairn__StoreExecute *)rpc_unpack_head(
        &cairn__store_execute__descriptor, frame->payload, arena, &rest);
    if (!head) return;
    bool asks_for_vote = head->command == TXN_PREPARE || head->command == TXN_PROBE;
    bool reads = head->command == MVCC_GET || head->command == MVCC_SCAN;
    if ((shown & SHOW_VOTES) && asks_for_vote) {
        SET_TEXT(label, "%s", head->command == TXN_PREPARE ? "PREPARE" : "PROBE");
        label->kind = LABEL_VOTE_REQUEST;
    } else if ((shown & SHOW_ROUTING) && reads && head->range >= CAIRN_TABLES_RANGE) {
        SET_TEXT(label, "read range %" PRIu64, head->range);
        label->kind = LABEL_READ;
    } else {
        if ((shown & SHOW_VOTES) && head->command == TXN_DECIDE) label_decision(label, rest, arena);
        return;
    }
    label->request_id = frame->request_id;
    label->range = head->range;
}

static void label_vote(struct live_label *label, struct slice bytes, struct arena *arena) {
    const Cairn__TxnCommitReply *vote = (const Cairn__TxnCommitReply *)rpc_unpack(
        &cairn__txn_commit_reply__descriptor, bytes, arena);
    if (!vote) return;
    bool yes = vote->outcome == CAIRN__TXN_OUTCOME__TXN_PREPARED ||
               vote->outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED;
    SET_TEXT(label, "vote: %s", yes ? "yes" : "no");
    label->kind = LABEL_VOTE;
    label->timestamp = yes ? vote->commit_timestamp : 0;
}

/* NULL if the request has no label. */
static const struct live_label *request_of(const struct live_labels *labels,
                                           const struct live_label *reply, uint64_t request_id) {
    for (const struct live_label *sent = labels->ring; sent < labels->ring + LIVE_LABELS; sent++)
        if (sent->request_id == request_id && sent->from == reply->to && sent->to == reply->from)
            return sent;
    return NULL;
}

static void label_reply(const struct live_labels *labels, struct live_label *label,
                        const struct frame *frame, struct arena *arena) {
    const struct live_label *request = request_of(labels, label, frame->request_id);
    if (!request) return;
    struct slice rest;
    const Cairn__StoreExecuteReply *head = (const Cairn__StoreExecuteReply *)rpc_unpack_head(
        &cairn__store_execute_reply__descriptor, frame->payload, arena, &rest);
    if (!head) return;
    label->range = request->range;
    if (head->not_leader)
        SET_TEXT(label, "NOT_LEADER");
    else if (head->missing)
        SET_TEXT(label, "WRONG_RANGE");
    else if (request->kind == LABEL_VOTE_REQUEST)
        label_vote(label, rest, arena);
    else
        SET_TEXT(label, "OK");
}

/* A message of the simulator can hold several frames. The first that has a label names it. */
static void label_frames(const struct live *live, struct live_label *label, struct slice rest) {
    struct frame frame;
    struct error error;
    struct arena arena;
    size_t size_bytes;
    arena_init(&arena, 0);
    while (!*label->text &&
           frame_decode(rest, rest.len, &frame, &size_bytes, &error) == STATUS_OK) {
        if (frame.method == METHOD_RAFT_MESSAGE && (live->shown & SHOW_RAFT))
            label_raft(label, frame.payload, &arena);
        else if (frame.kind == FRAME_REPLY)
            label_reply(&live->labels, label, &frame, &arena);
        else if (frame.method == METHOD_STORE_EXECUTE)
            label_command(live->shown, label, &frame, &arena);
        rest = slice_from(rest, size_bytes);
    }
    arena_deinit(&arena);
}

/* Of a gateway's answers, only the tag COMMIT and errors get a label. */
static void label_answer(struct live_label *label, struct slice rest) {
    struct pg_answer answer;
    struct error error;
    size_t size_bytes;
    while (pg_answer_decode(rest, rest.len, &answer, &size_bytes, &error) == STATUS_OK) {
        struct slice tag, none;
        if (answer.type == 'E')
            SET_TEXT(label, "ERROR");
        else if (answer.type == 'C' && pg_answer_strings(answer.body, &tag, &none) &&
                 slice_equal(tag, SLICE_LITERAL("COMMIT")))
            SET_TEXT(label, "COMMIT");
        rest = slice_from(rest, size_bytes);
    }
}

static void label_message(void *arg, const struct sim_message *message) {
    struct sent_labels *sent = arg;
    const struct live *live = sent->live;
    if (message->number <= live->labels.decoded) return;
    if (message->number > sent->newest) sent->newest = message->number;
    struct live_label label = {.number = message->number, .from = message->from, .to = message->to};
    if (live_node_on(message->to) != 0)
        label_frames(live, &label, message->data);
    else if (live->shown & SHOW_VOTES)
        label_answer(&label, message->data);
    if (*label.text && sent->count < LIVE_LABELS) sent->items[sent->count++] = label;
}

/* ---- reporting ------------------------------------------------------------------------------- */

static void print_text(const struct live_label *label, struct buf *out) {
    buf_append_string(out, label->text);
    if (label->timestamp != 0) {
        buf_append_string(out, " @");
        live_print_ticket(label->timestamp, out);
    }
    buf_append_byte(out, '\n');
}

static void report(struct live *live, const struct live_label *label) {
    struct buf line = BUF_INIT;
    buf_printf(&line, "node %" PRIu64 " -> ", live_node_on(label->from));
    if (live_node_on(label->to) != 0)
        buf_printf(&line, "node %" PRIu64 ": ", live_node_on(label->to));
    else
        buf_append_string(&line, "client: ");
    print_text(label, &line);
    if (label->kind == LABEL_RAFT)
        live_terminal_hear(live, buf_slice(&line));
    else
        live_say(live, "", buf_slice(&line));
    buf_deinit(&line);
}

static int compare_numbers(const void *a, const void *b) {
    const struct live_label *left = a, *right = b;
    return (left->number > right->number) - (left->number < right->number);
}

void live_labels_look(struct live *live) {
    if (!(live->shown & SHOW_LABELS)) return;
    struct live_labels *labels = &live->labels;
    struct sent_labels sent = {.live = live, .newest = labels->decoded};
    sim_each_message(live->cluster.sim, label_message, &sent);
    labels->decoded = sent.newest;
    qsort(sent.items, sent.count, sizeof(sent.items[0]), compare_numbers);
    for (size_t i = 0; i < sent.count; i++) {
        labels->ring[labels->count++ % LIVE_LABELS] = sent.items[i];
        report(live, &sent.items[i]);
    }
}

static bool is_latest_vote(const struct live_labels *labels, const struct live_label *vote) {
    for (const struct live_label *other = labels->ring; other < labels->ring + LIVE_LABELS; other++)
        if (other->kind == LABEL_VOTE && other->range == vote->range &&
            other->number > vote->number)
            return false;
    return vote->kind == LABEL_VOTE;
}

void live_print_votes(const struct live *live, struct buf *out) {
    const struct live_labels *labels = &live->labels;
    for (size_t i = 0; i < LIVE_LABELS; i++) { /* the oldest first */
        const struct live_label *label = &labels->ring[(labels->count + i) % LIVE_LABELS];
        if (!is_latest_vote(labels, label)) continue;
        buf_printf(out, "range %" PRIu64 ", ", label->range);
        print_text(label, out);
    }
}

const char *live_label_of(const struct live *live, uint64_t number) {
    for (size_t i = 0; i < LIVE_LABELS; i++)
        if (live->labels.ring[i].number == number) return live->labels.ring[i].text;
    return "";
}
