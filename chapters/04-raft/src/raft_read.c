/* raft_read.c - linearizable reads without writing to the log (ReadIndex; Thesis 6.4).
 *
 * A read may be answered from the state at the commit index of a moment at which this node was
 * surely the leader. It was if a majority answers, in its term, a message sent after that moment.
 * All reads of a turn share one round of such messages; the number of the round travels with every
 * append and comes back with every answer, so that a lost round is made up for by the next one.
 *
 * Invariants
 *  1. A read sees every write that anybody was told of before the read came.
 *  2. It goes on when a majority has echoed, in the leader's term, a round that began after it
 *     came.
 *  3. A round begins only when an entry of the leader's own term is committed.
 *  4. A read whose leader stops leading fails. */
#include <string.h>

#include "mem.h"
#include "raft_internal.h"

/* ---- leader --------------------------------------------------------------------------------- */

enum status raft_on_read(struct raft *raft, const struct raft_event *event,
                         struct raft_update *update) {
    (void)update;
    struct raft_reads *reads = &raft->reads;
    if (raft->role != RAFT_LEADER) return STATUS_NOT_LEADER;
    if (!raft_leader_ready(raft)) raft_tell(raft, RAFT_READ_WAITS, 0, 0, 0);
    MEM_GROW(reads->waiting, reads->count, reads->capacity);
    reads->waiting[reads->count++] = (struct raft_read){.id = event->read_id};
    return STATUS_OK;
}

static uint64_t echoed_by(const struct progress *peer) { return peer->read_round; }

/* Lets the reads go whose round a majority has echoed. */
static void release_reads(struct raft *raft, struct raft_update *update) {
    struct raft_reads *reads = &raft->reads;
    uint64_t confirmed = raft_quorum_reached(&raft->quorum, reads->round, echoed_by);
    size_t done = 0;
    for (; done < reads->count; done++) {
        const struct raft_read *oldest = &reads->waiting[done];
        if (oldest->round == 0 || oldest->round > confirmed) break;
        raft_update_read(update, oldest->id, oldest->index);
    }
    if (done == 0) return;
    reads->count -= done;
    memmove(reads->waiting, reads->waiting + done, reads->count * sizeof(*reads->waiting));
}

/* Reads from `first` on wait for a round. It begins now, unless the commit index may still lag
 * behind what earlier leaders acknowledged. */
static void begin_round(struct raft *raft, size_t first, struct raft_update *update) {
    struct raft_reads *reads = &raft->reads;
    if (!raft_leader_ready(raft)) return;
    reads->round++;
    for (size_t i = first; i < reads->count; i++) {
        reads->waiting[i].round = reads->round;
        reads->waiting[i].index = raft->commit;
    }
    for (size_t i = 0; i < raft->quorum.peer_count; i++)
        raft->quorum.peers[i].hurry = true;
    release_reads(raft, update); /* alone, we are a majority */
}

void raft_begin_read_round(struct raft *raft, struct raft_update *update) {
    size_t first = raft->reads.count;
    while (first > 0 && raft->reads.waiting[first - 1].round == 0)
        first--;
    if (first < raft->reads.count) begin_round(raft, first, update);
}

bool raft_hear_echo(struct raft *raft, const struct raft_message *message,
                    struct raft_update *update) {
    struct progress *progress = raft_quorum_peer(&raft->quorum, message->from);
    if (raft->role != RAFT_LEADER || message->read_round <= progress->read_round) return false;
    if (message->read_round > raft->reads.round) return true; /* we began no such round */
    progress->extension_ms = message->extension_ms;
    progress->read_round = message->read_round;
    release_reads(raft, update);
    return false;
}

void raft_fail_reads(struct raft *raft, struct raft_update *update) {
    for (size_t i = 0; i < raft->reads.count; i++)
        raft_update_failed_read(update, raft->reads.waiting[i].id);
    raft->reads.count = 0;
}

/* ---- follower ------------------------------------------------------------------------------- */

bool raft_hear_read_round(struct raft *raft, const struct raft_message *message,
                          struct raft_update *update) {
    (void)update;
    struct raft_reads *reads = &raft->reads;
    if (reads->heard_term != raft->term) {
        reads->heard_term = raft->term;
        reads->heard = reads->echoed = 0;
    }
    if (message->read_round > reads->heard) reads->heard = message->read_round;
    return false;
}

/* Every answer to the leader carries the round. If all of them wait for the disk, a new round is
 * echoed alone: that claims nothing about the log. */
static void echo_round(struct raft *raft, struct raft_update *update) {
    struct raft_message echo = {.type = RAFT_MESSAGE_APPEND_REPLY};
    bool answers = false, at_once = false;
    for (size_t i = 0; i < update->message_count; i++) {
        struct raft_outgoing *outgoing = &update->messages[i];
        struct raft_message *message = &outgoing->message;
        if (message->type != RAFT_MESSAGE_APPEND_REPLY || message->term != raft->term) continue;
        message->read_round = raft->reads.heard;
        answers = true;
        at_once = at_once || !outgoing->after_persist;
        echo = *message;
    }
    if (!answers) return;
    if (!at_once && raft->reads.heard > raft->reads.echoed) {
        echo.match_index = 0;
        *raft_post(raft, update, echo.type, echo.to) = echo;
    }
    raft->reads.echoed = raft->reads.heard;
}

/* ---- both ----------------------------------------------------------------------------------- */

static void stamp_appends(const struct raft *raft, struct raft_update *update) {
    for (size_t i = 0; i < update->message_count; i++) {
        struct raft_message *message = &update->messages[i].message;
        if (message->term == raft->term &&
            (message->type == RAFT_MESSAGE_APPEND || message->type == RAFT_MESSAGE_SNAPSHOT))
            message->read_round = raft->reads.round;
    }
}

void raft_stamp_read_round(struct raft *raft, struct raft_update *update) {
    if (raft->role == RAFT_LEADER) {
        if (raft->reads.round > 0) stamp_appends(raft, update);
    } else if (raft->reads.heard > 0 && raft->reads.heard_term == raft->term) {
        echo_round(raft, update);
    }
}
