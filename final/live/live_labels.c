/* live_labels.c - names the messages of the protocol that a scenario shows, by decoding the bytes
 * on the simulated network. The nodes take no part in it.
 *
 * `show raft` labels the messages of range 16's Raft group, except heartbeats and their replies.
 * `show votes` labels those of two-phase commit. */
#include <inttypes.h>
#include <stdio.h>

#include "cluster.h"
#include "command_ids.h"
#include "kv_router.h"
#include "live_internal.h"
#include "raft_wire.h"
#include "store.pb-c.h"
#include "txn.pb-c.h"

#define SET_TEXT(label, ...) snprintf((label)->text, sizeof((label)->text), __VA_ARGS__)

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
}

static void label_command(struct live_label *label, const struct frame *frame,
                          struct arena *arena) {
    struct slice rest;
    const Cairn__StoreExecute *head = (const Cairn__StoreExecute *)rpc_unpack_head(
        &cairn__store_execute__descriptor, frame->payload, arena, &rest);
    if (head && head->command == TXN_DECIDE) {
        const Cairn__TxnDecide *decide =
            (const Cairn__TxnDecide *)rpc_unpack(&cairn__txn_decide__descriptor, rest, arena);
        if (decide) SET_TEXT(label, "DECIDE %s", decide->commit_timestamp ? "commit" : "abort");
    } else if (head && (head->command == TXN_PREPARE || head->command == TXN_PROBE)) {
        SET_TEXT(label, "%s", head->command == TXN_PREPARE ? "PREPARE" : "PROBE");
        label->request_id = frame->request_id;
    }
}

/* The reply to a PREPARE or a PROBE is a vote. */
static void label_reply(const struct live_labels *labels, struct live_label *label,
                        const struct frame *frame, struct arena *arena) {
    bool is_vote = false;
    for (const struct live_label *sent = labels->ring; sent < labels->ring + LIVE_LABELS; sent++)
        is_vote |= sent->request_id == frame->request_id && sent->from == label->to &&
                   sent->to == label->from;
    if (!is_vote) return;
    struct slice rest;
    const Cairn__StoreExecuteReply *head = (const Cairn__StoreExecuteReply *)rpc_unpack_head(
        &cairn__store_execute_reply__descriptor, frame->payload, arena, &rest);
    if (!head || head->not_leader || head->missing) return;
    const Cairn__TxnCommitReply *vote = (const Cairn__TxnCommitReply *)rpc_unpack(
        &cairn__txn_commit_reply__descriptor, rest, arena);
    if (!vote) return;
    bool yes = vote->outcome == CAIRN__TXN_OUTCOME__TXN_PREPARED ||
               vote->outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED;
    SET_TEXT(label, "vote: %s", yes ? "yes" : "no");
}

/* A message of the simulator can hold several frames. The first that has a label names it. */
static void label_message(void *arg, const struct sim_message *message) {
    struct live *live = arg;
    struct live_labels *labels = &live->labels;
    if (message->number <= labels->decoded) return;
    if (message->number > labels->newest) labels->newest = message->number;
    struct live_label label = {.number = message->number, .from = message->from, .to = message->to};
    struct slice rest = message->data;
    struct frame frame;
    struct error error;
    struct arena arena;
    size_t size_bytes;
    arena_init(&arena, 0);
    while (!*label.text && frame_decode(rest, rest.len, &frame, &size_bytes, &error) == STATUS_OK) {
        if (frame.method == METHOD_RAFT_MESSAGE && (live->shown & SHOW_RAFT))
            label_raft(&label, frame.payload, &arena);
        else if (frame.kind == FRAME_REPLY)
            label_reply(labels, &label, &frame, &arena);
        else if (frame.method == METHOD_STORE_EXECUTE && (live->shown & SHOW_VOTES))
            label_command(&label, &frame, &arena);
        rest = slice_from(rest, size_bytes);
    }
    arena_deinit(&arena);
    if (*label.text) labels->ring[labels->count++ % LIVE_LABELS] = label;
}

void live_labels_look(struct live *live) {
    if (!(live->shown & SHOW_LABELS)) return;
    sim_each_message(live->cluster.sim, label_message, live);
    live->labels.decoded = live->labels.newest;
}

const char *live_label_of(const struct live *live, uint64_t number) {
    for (size_t i = 0; i < LIVE_LABELS; i++)
        if (live->labels.ring[i].number == number) return live->labels.ring[i].text;
    return "";
}
