/* raft_snapshot.c - what replaces the log's beginning (Raft 7).
 *
 * The core moves no snapshot bytes. On the leader it says who needs a snapshot; the shell stages
 * one at that node and reports it by SNAPSHOT_SENT, then the core sends SNAPSHOT. On the follower
 * the core answers that message by update.install; until SNAPSHOT_INSTALLED the old log stays as it
 * is, nothing is stored in it, and the node does not stand for election.
 *
 * Invariants
 *  1. Only what is applied leaves a log, which remembers the index and term of the last such entry.
 *  2. A log that has the snapshot's last entry stays as it is.
 *  3. A node that installs a snapshot claims nothing of it yet, stores no entries, and does not
 *     stand for election.
 *  4. Once it is installed, the log begins right behind it. */
#include <assert.h>

#include "raft_internal.h"

/* A follower that says nothing of a staged snapshot for so many election timeouts lost it. */
enum { PATIENCE = 10 };

enum status raft_on_compact(struct raft *raft, const struct raft_event *event,
                            struct raft_update *update) {
    (void)update;
    assert(event->index <= raft->applied);
    if (event->index > raft->log.start_index) raft_log_compact(&raft->log, event->index);
    return STATUS_OK;
}

/* ---- leader --------------------------------------------------------------------------------- */

/* Whether to start a transfer now: the follower's next entry has been discarded, no transfer to it
 * is under way, and we are not waiting for its reply to a probe. */
static bool needs_snapshot(const struct raft *raft, const struct progress *progress) {
    if (progress->next > raft->log.start_index) return false;
    return progress->state == PROGRESS_REPLICATE ||
           (progress->state == PROGRESS_PROBE && !progress->probe_sent);
}

/* Asks the shell to send the follower a snapshot, once. */
static void request_snapshot(struct raft *raft, struct progress *progress,
                             struct raft_update *update) {
    assert(update->snapshot_to_count < RAFT_MAX_VOTERS);
    raft_tell(raft, RAFT_NEEDS_SNAPSHOT, progress->node, progress->next, raft->log.start_index + 1);
    progress_need_snapshot(progress);
    update->snapshot_to[update->snapshot_to_count++] = progress->node;
}

static void post_snapshot(struct raft *raft, struct progress *progress,
                          struct raft_update *update) {
    struct raft_message *message = raft_post(raft, update, RAFT_MESSAGE_SNAPSHOT, progress->node);
    message->log_index = progress->snapshot_index;
    message->log_term = progress->snapshot_term;
    progress_told(progress, 0, raft->now_ns);
}

/* In place of a heartbeat: repeats what is staged there, or gives it up when the follower was
 * silent about it for too long. */
static void remind_of_snapshot(struct raft *raft, struct progress *progress,
                               struct raft_update *update) {
    if (raft->now_ns >= progress->snapshot_ns + PATIENCE * raft->election_timeout_ns)
        progress_snapshot_failed(progress);
    else
        post_snapshot(raft, progress, update);
}

void raft_send_snapshots(struct raft *raft, struct raft_update *update) {
    bool is_compacted = raft->log.start_index > 0;
    for (size_t i = 0; i < raft->quorum.peer_count; i++) {
        struct progress *progress = &raft->quorum.peers[i];
        if (is_compacted && needs_snapshot(raft, progress))
            request_snapshot(raft, progress, update);
        else if (progress->snapshot_index > 0 && raft_heartbeat_due(raft, progress))
            remind_of_snapshot(raft, progress, update);
    }
}

enum status raft_on_snapshot_sent(struct raft *raft, const struct raft_event *event,
                                  struct raft_update *update) {
    struct progress *progress = raft_quorum_peer(&raft->quorum, event->node);
    /* The report may come after a change of leader, or after the follower caught up. */
    if (raft->role != RAFT_LEADER || !progress || progress->state != PROGRESS_SNAPSHOT)
        return STATUS_OK;
    if (!event->ok) {
        progress_snapshot_failed(progress);
        return STATUS_OK;
    }
    assert(event->index > 0 && event->term > 0);
    progress_snapshot_staged(progress, event->index, event->term, raft->now_ns);
    post_snapshot(raft, progress, update);
    return STATUS_OK;
}

bool raft_hear_installing(struct raft *raft, const struct raft_message *message,
                          struct raft_update *update) {
    (void)update;
    struct progress *progress = raft_quorum_peer(&raft->quorum, message->from);
    if (raft->role == RAFT_LEADER && !message->reject && message->hint_index > 0 &&
        message->hint_index == progress->snapshot_index)
        progress->snapshot_ns = raft->now_ns;
    return false;
}

/* ---- follower ------------------------------------------------------------------------------- */

/* The old log stays as it is, and we claim nothing of the new one yet. */
static void answer_installing(struct raft *raft, const struct raft_message *message,
                              struct raft_update *update) {
    struct raft_message *reply = raft_post(raft, update, RAFT_MESSAGE_APPEND_REPLY, message->from);
    reply->log_index = message->log_index;
    reply->hint_index = raft->install.index;
}

/* Keeps the log if it has what the snapshot covers (Raft 7). */
static void take_snapshot(struct raft *raft, const struct raft_message *message,
                          struct raft_update *update) {
    if (raft_log_has(&raft->log, message->log_index, message->log_term)) {
        raft->commit = message->log_index;
        return;
    }
    raft->install = (struct raft_install){message->log_index, message->log_term};
    update->install.index = message->log_index;
    update->install.term = message->log_term;
}

enum status raft_on_snapshot(struct raft *raft, const struct raft_message *message,
                             struct raft_update *update) {
    if (message->log_index == 0 || message->log_term > message->term) return STATUS_INVALID;
    TRY(raft_follow(raft, message->from));
    /* An update either installs or persists entries; the leader reminds us. */
    if (update->persist_first <= update->persist_last) return STATUS_OK;
    /* Installing already: a repetition, or another leader's, which will ask again. */
    if (raft->install.index == 0 && message->log_index > raft->commit)
        take_snapshot(raft, message, update);
    if (raft->install.index > 0)
        answer_installing(raft, message, update);
    else
        raft_accept(raft, message, message->log_index, update);
    return STATUS_OK;
}

bool raft_append_meanwhile(struct raft *raft, const struct raft_message *message,
                           struct raft_update *update) {
    if (raft->install.index == 0) return false;
    if (raft_follow(raft, message->from) == STATUS_OK) answer_installing(raft, message, update);
    return true;
}

bool raft_tick_meanwhile(struct raft *raft, const struct raft_event *event,
                         struct raft_update *update) {
    (void)event;
    (void)update;
    if (raft->install.index == 0) return false;
    if (raft->now_ns >= raft->election_deadline_ns) raft_reset_election_deadline(raft);
    return true;
}

/* The disk may still report a write to the old log, which says nothing about the new one. */
static void restart_durable_index(struct raft *raft, uint64_t index) {
    raft->durable.index = index;
    raft->durable.term_floor = raft->term;
}

enum status raft_on_snapshot_installed(struct raft *raft, const struct raft_event *event,
                                       struct raft_update *update) {
    assert(raft->install.index > 0 && event->index == raft->install.index &&
           event->term == raft->install.term);
    raft_log_reset(&raft->log, event->index, event->term);
    raft->commit = raft->applied = event->index;
    restart_durable_index(raft, event->index);
    raft->install = (struct raft_install){0};
    if (raft->leader == 0) return STATUS_OK;
    struct raft_message *reply =
        raft_post_after_persist(raft, update, RAFT_MESSAGE_APPEND_REPLY, raft->leader);
    reply->match_index = event->index;
    return STATUS_OK;
}
