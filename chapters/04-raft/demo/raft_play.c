/* raft_play.c - the nodes of raft_play.h: a core each, a disk that syncs when it is told to, and a
 * network that keeps its messages until somebody says what becomes of them. */
#include "raft_play.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mem.h"
#include "raft.h"
#include "raft_play_changes.h"
#include "raft_play_trace.h"

#define MS UINT64_C(1000000)
enum {
    MAX_NODES = 5,
    MAX_ENTRIES = 128,
    MAX_FLIGHT = 256,
    PROPOSED_MAX = 16,
    SLEEP_AFTER_MS = 500
};

struct disk {
    struct raft_hard_state hard_state;
    uint64_t start, start_term, applied;
    struct raft_entry entries[MAX_ENTRIES];
    size_t count;
    size_t voters;    /* where the members are fixed: nodes 1 to this one; 0: all */
    uint64_t replica; /* 0: none yet, or the members are fixed */
    struct raft_configuration configuration; /* at `start` */
};

struct node {
    struct raft *raft;
    struct raft_update update;
    struct disk disk, unsynced; /* unsynced: as it will be after the sync */
    uint64_t persist_last, install_index, install_term;
    uint64_t applied, deadline_ns;
    struct raft_message waiting[MAX_FLIGHT]; /* for the sync */
    size_t waiting_count;
    bool dirty, paused;
    uint64_t paused_ns, lag_ns;       /* since when; how far its clock is behind */
    struct raft_configuration staged; /* came with the last snapshot */
};

struct flight {
    struct raft_message message;
    struct raft_entry entries[MAX_ENTRIES];
};

struct raft_play {
    struct node nodes[MAX_NODES + 1];
    size_t node_count;
    bool cut[MAX_NODES + 1][MAX_NODES + 1]; /* no message gets through, from and to */
    uint64_t now_ns;
    struct flight flight[MAX_FLIGHT];
    size_t flight_count;
    bool started, plain, leases, sleepy, brief, hasty, trusting, stopwatch;
    size_t founders; /* 0: the members are fixed */
    struct play_changes changes;
    bool in_pre_vote; /* the current step handles a pre-vote request */
    struct buf *out;  /* of the command that runs */
};

/* ---- narrating ------------------------------------------------------------------------------ */

static void say_message(struct raft_play *play, uint64_t id, const char *how,
                        const struct raft_message *message) {
    if (play->brief) return;
    buf_printf(play->out, "  %d: %s ", (int)id, how);
    raft_message_dump(message, play->out);
}

/* Why, in a node's own words. */
static void say_decision(void *arg, const struct raft_decision *decision) {
    struct raft_play *play = arg;
    play_print_decision(decision, play->in_pre_vote, play->out);
}

static void say_state(struct raft_play *play, uint64_t id) {
    const struct node *node = &play->nodes[id];
    const struct raft_update *update = &node->update;
    struct raft_status status = raft_status(node->raft);
    if (update->role_changed)
        buf_printf(play->out, "  %d: is %s, term %d, leader %d\n", (int)id,
                   raft_role_name(status.role), (int)status.term, (int)status.leader);
    if (update->hard_state_changed)
        buf_printf(play->out, "  %d: persist term=%d vote=%d\n", (int)id,
                   (int)update->hard_state.term, (int)update->hard_state.vote);
    if (update->persist_first <= update->persist_last)
        buf_printf(play->out, "  %d: persist entries %d..%d\n", (int)id, (int)update->persist_first,
                   (int)update->persist_last);
}

static void say_update(struct raft_play *play, uint64_t id) {
    const struct raft_update *update = &play->nodes[id].update;
    if (!play->brief) say_state(play, id);
    if (update->install.index > 0)
        buf_printf(play->out, "  %d: install snapshot %d/%d\n", (int)id, (int)update->install.index,
                   (int)update->install.term);
    for (size_t i = 0; i < update->message_count; i++)
        say_message(play, id, update->messages[i].after_persist ? "send when durable" : "send",
                    &update->messages[i].message);
    for (size_t i = 0; !play->brief && i < update->snapshot_to_count; i++)
        buf_printf(play->out, "  %d: request a snapshot for %d\n", (int)id,
                   (int)update->snapshot_to[i]);
    for (size_t i = 0; i < update->read_count; i++)
        buf_printf(play->out, "  %d: read %d may proceed at %d\n", (int)id,
                   (int)update->reads[i].read_id, (int)update->reads[i].index);
    for (size_t i = 0; i < update->failed_read_count; i++)
        buf_printf(play->out, "  %d: read %d failed\n", (int)id, (int)update->failed_reads[i]);
}

/* ---- carrying out --------------------------------------------------------------------------- */

static void copy_entry(const struct node *node, uint64_t index, struct raft_entry *out) {
    bool there = raft_entry_at(node->raft, index, out);
    assert(there);
    (void)there;
}

/* A network that is full loses what comes next. */
static void fly(struct raft_play *play, struct node *node, const struct raft_message *message) {
    if (play->flight_count == MAX_FLIGHT) return;
    struct flight *flight = &play->flight[play->flight_count++];
    flight->message = *message;
    flight->message.changes = NULL; /* the core's own; they are looked up again on arrival */
    for (uint32_t i = 0; message->type == RAFT_MESSAGE_APPEND && i < message->entry_count; i++)
        copy_entry(node, message->first_index + i, &flight->entries[i]);
}

static void write_unsynced(struct node *node) {
    const struct raft_update *update = &node->update;
    struct disk *disk = &node->unsynced;
    if (update->hard_state_changed) disk->hard_state = update->hard_state;
    for (uint64_t i = update->persist_first; i <= update->persist_last; i++) {
        disk->count = (size_t)(i - disk->start);
        copy_entry(node, i, &disk->entries[disk->count - 1]);
        node->persist_last = i;
    }
    if (update->install.index > 0) {
        node->install_index = update->install.index;
        node->install_term = update->install.term;
    }
    node->dirty = node->dirty || update->hard_state_changed || update->install.index > 0 ||
                  update->persist_first <= update->persist_last;
}

static void finish(struct raft_play *play, uint64_t id) {
    struct node *node = &play->nodes[id];
    raft_finish(node->raft, &node->update);
    raft_check_invariants(node->raft);
    say_update(play, id);
    play_changes_keep(&play->changes, node->raft, &node->update);
    write_unsynced(node);
    for (size_t i = 0; i < node->update.message_count; i++) {
        const struct raft_outgoing *outgoing = &node->update.messages[i];
        if (!outgoing->after_persist || !node->dirty || play->hasty)
            fly(play, node, &outgoing->message);
        else if (node->waiting_count < MAX_FLIGHT)
            node->waiting[node->waiting_count++] = outgoing->message;
    }
    node->deadline_ns = node->update.deadline_ns;
    if (node->deadline_ns != UINT64_MAX) node->deadline_ns += node->lag_ns;
    raft_update_clear(&node->update);
}

static void step(struct raft_play *play, uint64_t id, struct raft_event event) {
    struct node *node = &play->nodes[id];
    event.now_ns = play->now_ns - node->lag_ns;
    play->in_pre_vote = event.message != NULL && event.message->type == RAFT_MESSAGE_PRE_VOTE;
    enum status status = raft_step(node->raft, &event, &node->update);
    if (status != STATUS_OK) buf_printf(play->out, "  %d: %s\n", (int)id, status_name(status));
}

static void step_and_finish(struct raft_play *play, uint64_t id, struct raft_event event) {
    step(play, id, event);
    finish(play, id);
}

static void start(struct raft_play *play, uint64_t id) {
    struct node *node = &play->nodes[id];
    uint64_t ids[MAX_NODES];
    for (size_t i = 0; i < play->node_count; i++)
        ids[i] = i + 1;
    size_t voters = node->disk.voters;
    struct raft_options options = {
        .node_id = id,
        .voters = ids,
        .voter_count = voters > 0 && voters < play->node_count ? voters : play->node_count,
        .seed = id,
        .now_ns = play->now_ns,
        .hard_state = node->disk.hard_state,
        .log_start_index = node->disk.start,
        .log_start_term = node->disk.start_term,
        .entries = node->disk.entries,
        .entry_count = node->disk.count,
        .applied_index = node->disk.applied,
        .plain = play->plain,
        .leases = play->leases,
        .sleep_after_ns = play->sleepy ? SLEEP_AFTER_MS * MS : 0,
        .listener = say_decision,
        .listener_arg = play};
    struct raft_change *changes =
        play_changes_of(&play->changes, node->disk.start + 1, node->disk.entries, node->disk.count,
                        &options.change_count);
    if (play->founders > 0) {
        options.voter_count = 0;
        options.configuration = &node->disk.configuration;
        options.replica_id = node->disk.replica;
        options.changes = changes;
    }
    struct error error;
    enum status status = raft_new(&options, &node->raft, &error);
    mem_free(changes);
    if (status != STATUS_OK) {
        buf_printf(play->out, "  %d: does not start: %s\n", (int)id, error.message);
        return;
    }
    raft_update_init(&node->update);
    node->unsynced = node->disk;
    node->applied = node->disk.applied;
    node->persist_last = node->install_index = 0;
    node->waiting_count = 0;
    node->dirty = node->paused = false;
    node->lag_ns = 0;
    finish(play, id);
}

static void stop(struct node *node) {
    raft_free(node->raft);
    raft_update_deinit(&node->update);
    node->raft = NULL;
}

/* ---- commands ------------------------------------------------------------------------------- */

static bool runs(const struct node *node) { return node->raft && !node->paused; }

static bool direction_matches(const struct raft_message *message, const char *argument) {
    int from, to;
    if (sscanf(argument, "%d->%d", &from, &to) != 2) return true;
    return message->from == (uint64_t)from && message->to == (uint64_t)to;
}

/* A node that appends whatever comes: the message is made to fit the end of its log. */
static void make_fit(const struct node *node, struct raft_message *message) {
    struct raft_status status = raft_status(node->raft);
    message->log_index = status.last_index;
    message->log_term = status.last_term;
    message->first_index = status.last_index + 1;
}

/* A node that holds no replica makes the one that a leader's append is for. */
static void join(struct raft_play *play, const struct raft_message *message) {
    struct node *node = &play->nodes[message->to];
    if (message->type != RAFT_MESSAGE_APPEND || message->to_replica == 0 || node->disk.replica != 0)
        return;
    node->disk.replica = message->to_replica;
    buf_printf(play->out, "  %d: joins as replica %d\n", (int)message->to,
               (int)message->to_replica);
    start(play, message->to);
}

static void receive(struct raft_play *play, struct raft_message *message) {
    size_t count;
    struct raft_change *changes = play_changes_of(&play->changes, message->first_index,
                                                  message->entries, message->entry_count, &count);
    message->changes = changes;
    message->change_count = (uint32_t)count;
    say_message(play, message->to, "receive", message);
    step_and_finish(play, message->to,
                    (struct raft_event){.type = RAFT_EVENT_MESSAGE, .message = message});
    mem_free(changes);
}

/* Takes the messages that are in flight now; those sent in answer wait for the next command. */
static size_t take_flight(struct raft_play *play, const char *argument, bool deliver) {
    size_t count = play->flight_count, taken = 0;
    struct flight *flight = mem_dup(play->flight, count * sizeof(*flight));
    play->flight_count = 0;
    for (size_t i = 0; i < count; i++)
        if (!direction_matches(&flight[i].message, argument))
            play->flight[play->flight_count++] = flight[i];
    for (size_t i = 0; i < count; i++) {
        struct raft_message *message = &flight[i].message;
        if (!direction_matches(message, argument)) continue;
        taken++;
        if (!deliver || play->cut[message->from][message->to]) continue;
        join(play, message);
        if (!runs(&play->nodes[message->to])) continue;
        message->entries = flight[i].entries;
        if (play->trusting && message->type == RAFT_MESSAGE_APPEND && message->entry_count > 0)
            make_fit(&play->nodes[message->to], message);
        receive(play, message);
    }
    mem_free(flight);
    return taken;
}

static bool sync_node(struct raft_play *play, uint64_t id) {
    struct node *node = &play->nodes[id];
    if (!runs(node) || !node->dirty) return false;
    node->dirty = false;
    if (node->install_index > 0) {
        node->unsynced.start = node->unsynced.applied = node->install_index;
        node->unsynced.start_term = node->install_term;
        node->unsynced.count = 0;
        node->unsynced.configuration = node->staged;
    }
    node->disk = node->unsynced;
    if (!play->brief) buf_printf(play->out, "  %d: synced\n", (int)id);
    for (size_t i = 0; i < node->waiting_count; i++)
        fly(play, node, &node->waiting[i]);
    node->waiting_count = 0;
    if (node->persist_last > 0) {
        const struct raft_entry *last =
            &node->disk.entries[node->persist_last - node->disk.start - 1];
        step(play, id,
             (struct raft_event){
                 .type = RAFT_EVENT_PERSISTED, .index = node->persist_last, .term = last->term});
        node->persist_last = 0;
    }
    if (node->install_index > 0) {
        node->applied = node->install_index;
        step(play, id,
             (struct raft_event){.type = RAFT_EVENT_SNAPSHOT_INSTALLED,
                                 .index = node->install_index,
                                 .term = node->install_term,
                                 .configuration = &node->disk.configuration});
        node->install_index = 0;
    }
    finish(play, id);
    return true;
}

static bool apply_node(struct raft_play *play, uint64_t id) {
    struct node *node = &play->nodes[id];
    if (!runs(node)) return false;
    struct raft_status status = raft_status(node->raft);
    uint64_t commit = status.commit < status.persisted ? status.commit : status.persisted;
    if (commit <= node->applied) return false;
    if (!play->brief)
        buf_printf(play->out, "  %d: apply %d..%d\n", (int)id, (int)node->applied + 1, (int)commit);
    node->applied = commit;
    step_and_finish(play, id, (struct raft_event){.type = RAFT_EVENT_APPLIED, .index = commit});
    return true;
}

/* Other 0: from everybody. */
static void set_cut(struct raft_play *play, uint64_t id, uint64_t other, bool cut) {
    for (uint64_t each = 1; each <= play->node_count; each++)
        if (other == 0 || other == each) play->cut[id][each] = play->cut[each][id] = cut;
}

static void settle(struct raft_play *play) {
    for (bool busy = true; busy;) {
        busy = take_flight(play, "", true) > 0;
        for (uint64_t id = 1; id <= play->node_count; id++)
            busy |= sync_node(play, id);
        for (uint64_t id = 1; id <= play->node_count; id++)
            busy |= apply_node(play, id);
    }
}

static void pass(struct raft_play *play, uint64_t ms) {
    play->now_ns += ms * MS;
    for (uint64_t id = 1; id <= play->node_count; id++)
        if (runs(&play->nodes[id]) && play->nodes[id].deadline_ns <= play->now_ns)
            step_and_finish(play, id, (struct raft_event){.type = RAFT_EVENT_TICK});
}

/* From deadline to deadline, with everything settled between. */
static void run(struct raft_play *play, uint64_t ms) {
    uint64_t end_ns = play->now_ns + ms * MS;
    settle(play);
    while (play->now_ns < end_ns) {
        uint64_t next_ns = end_ns;
        for (uint64_t id = 1; id <= play->node_count; id++)
            if (runs(&play->nodes[id]) && play->nodes[id].deadline_ns < next_ns)
                next_ns = play->nodes[id].deadline_ns;
        /* A deadline that has passed already must not stop the time. */
        play->now_ns = next_ns > play->now_ns ? next_ns : play->now_ns + MS;
        pass(play, 0);
        settle(play);
    }
}

static void propose(struct raft_play *play, uint64_t id, uint32_t count) {
    struct raft_entry entries[PROPOSED_MAX] = {{0}};
    for (uint32_t i = 0; i < count; i++)
        entries[i] = (struct raft_entry){.type = RAFT_ENTRY_NORMAL, .size_bytes = 10};
    step_and_finish(play, id,
                    (struct raft_event){.type = RAFT_EVENT_PROPOSE, .propose = {entries, count}});
}

/* The argument is "1 1,2,3,4l". */
static void change_members(struct raft_play *play, uint64_t id, const char *argument) {
    struct raft_configuration wanted = play_parse_members(argument + strcspn(argument, " "));
    for (size_t i = 0; i < wanted.count; i++) {
        if (wanted.members[i].node <= play->node_count) continue;
        buf_printf(play->out, "  there is no such node\n");
        return;
    }
    step_and_finish(play, id,
                    (struct raft_event){.type = RAFT_EVENT_CHANGE, .change.wanted = &wanted});
}

static void staged(struct raft_play *play, uint64_t id, uint64_t to, bool ok) {
    struct node *node = &play->nodes[id];
    if (ok && to <= play->node_count)
        play->nodes[to].staged = *raft_configuration_at(node->raft, node->applied);
    uint64_t term = node->disk.start_term;
    if (node->applied > node->disk.start)
        term = node->disk.entries[node->applied - node->disk.start - 1].term;
    step_and_finish(play, id,
                    (struct raft_event){.type = RAFT_EVENT_SNAPSHOT_SENT,
                                        .node = to,
                                        .index = node->applied,
                                        .term = term,
                                        .ok = ok});
}

static void compact(struct raft_play *play, uint64_t id, uint64_t index) {
    struct disk *disk = &play->nodes[id].disk;
    size_t dropped = (size_t)(index - disk->start);
    disk->start_term = disk->entries[dropped - 1].term;
    disk->count -= dropped;
    memmove(disk->entries, disk->entries + dropped, disk->count * sizeof(disk->entries[0]));
    disk->start = index;
    disk->applied = index;
    disk->configuration = *raft_configuration_at(play->nodes[id].raft, index);
    play->nodes[id].unsynced = *disk;
    step_and_finish(play, id, (struct raft_event){.type = RAFT_EVENT_COMPACT, .index = index});
}

/* "term=3 vote=1 log=1,1,3 applied=1" */
static void set_disk(struct disk *disk, const char *text) {
    const char *at;
    if ((at = strstr(text, "term="))) disk->hard_state.term = strtoul(at + 5, NULL, 10);
    if ((at = strstr(text, "vote="))) disk->hard_state.vote = strtoul(at + 5, NULL, 10);
    if ((at = strstr(text, "applied="))) disk->applied = strtoul(at + 8, NULL, 10);
    if ((at = strstr(text, "voters="))) disk->voters = strtoul(at + 7, NULL, 10);
    if (!(at = strstr(text, "log="))) return;
    char *end;
    for (at += strlen("log=");; at = end + 1) {
        uint64_t term = strtoul(at, &end, 10);
        if (end == at) return;
        if (disk->count == MAX_ENTRIES / 2) return;
        disk->entries[disk->count++] =
            (struct raft_entry){.term = term, .type = RAFT_ENTRY_NORMAL, .size_bytes = 10};
        if (*end != ',') return;
    }
}

static void status_of(struct raft_play *play, uint64_t id) {
    struct buf text = BUF_INIT;
    raft_dump(play->nodes[id].raft, &text);
    for (size_t at = 0; at < text.len;) {
        const char *line = (const char *)text.data + at;
        size_t len = (size_t)((const char *)memchr(line, '\n', text.len - at) - line);
        buf_printf(play->out, "  %.*s\n", (int)len, line);
        at += len + 1;
    }
    buf_deinit(&text);
}

/* "  node 2  follower  term 3  vote 1  log 1 1 3  committed 2" */
static void look_at(struct raft_play *play, uint64_t id) {
    const struct node *node = &play->nodes[id];
    if (!node->raft) {
        buf_printf(play->out, "  node %d  down\n", (int)id);
        return;
    }
    struct raft_status status = raft_status(node->raft);
    buf_printf(play->out, "  node %d  %-9s  term %d  vote %d  committed %d  log", (int)id,
               raft_role_name(status.role), (int)status.term, (int)status.vote, (int)status.commit);
    if (status.first_index > 1) buf_printf(play->out, " (%d dropped)", (int)status.first_index - 1);
    for (uint64_t i = status.first_index; i <= status.last_index; i++) {
        struct raft_entry entry;
        copy_entry(node, i, &entry);
        buf_printf(play->out, " %d", (int)entry.term);
    }
    if (play->founders > 0) {
        buf_append_string(play->out, status.removed ? "  removed" : "  members ");
        if (!status.removed) raft_configuration_dump(raft_configuration(node->raft), play->out);
    }
    buf_append_byte(play->out, '\n');
}

/* The read that everybody writes first: whoever leads answers from what it has. */
static void peek(struct raft_play *play, uint64_t id) {
    const struct node *node = &play->nodes[id];
    if (raft_status(node->raft).role == RAFT_LEADER)
        buf_printf(play->out, "  %d: answers as of entry %d\n", (int)id, (int)node->applied);
    else
        buf_printf(play->out, "  %d: ask the leader\n", (int)id);
}

static void clear(struct raft_play *play) {
    for (size_t id = 1; id <= MAX_NODES; id++)
        if (play->nodes[id].raft) stop(&play->nodes[id]);
    play_changes_deinit(&play->changes);
    *play = (struct raft_play){.now_ns = 1000 * MS, .out = play->out};
}

static void found_group(struct raft_play *play, size_t founders) {
    static const uint64_t ids[MAX_NODES] = {1, 2, 3, 4, 5};
    play->founders = founders < play->node_count ? founders : play->node_count;
    for (uint64_t id = 1; id <= play->founders; id++) {
        play->nodes[id].disk.replica = id;
        play->nodes[id].disk.configuration = raft_configuration_of(ids, play->founders);
    }
}

static void form_cluster(struct raft_play *play, uint64_t count, const char *words) {
    if (count == 0 || count > MAX_NODES) {
        buf_printf(play->out, "  a cluster has 1 to %d nodes\n", MAX_NODES);
        return;
    }
    clear(play);
    play->node_count = count;
    play->plain = strstr(words, "plain") != NULL;
    play->leases = strstr(words, "leases") != NULL;
    play->sleepy = strstr(words, "sleepy") != NULL;
    play->brief = strstr(words, "brief") != NULL;
    play->hasty = strstr(words, "hasty") != NULL;
    play->trusting = strstr(words, "trusting") != NULL;
    play->stopwatch = strstr(words, "stopwatch") != NULL;
    const char *founders = strstr(words, "founders=");
    if (founders) found_group(play, strtoul(founders + strlen("founders="), NULL, 10));
}

/* The nodes start with the first command that is about more than their disks. */
static void start_all(struct raft_play *play) {
    if (play->started) return;
    play->started = true;
    for (uint64_t id = 1; id <= play->node_count; id++)
        if (play->founders == 0 || id <= play->founders) start(play, id);
}

static void wipe(struct node *node) {
    stop(node);
    node->disk = (struct disk){0};
}

/* Pauses a node that runs, and resumes one that is paused. */
static void toggle_pause(struct raft_play *play, uint64_t id) {
    struct node *node = &play->nodes[id];
    node->paused = !node->paused;
    if (node->paused) {
        node->paused_ns = play->now_ns;
    } else if (play->stopwatch) {
        node->lag_ns += play->now_ns - node->paused_ns;
        finish(play, id);
    }
}

static void time_out(struct raft_play *play, uint64_t id) {
    struct node *node = &play->nodes[id];
    if (node->deadline_ns > play->now_ns) play->now_ns = node->deadline_ns;
    step_and_finish(play, id, (struct raft_event){.type = RAFT_EVENT_TICK});
}

/* What a person may ask for, and the core would take for a bug of its shell. */
static const char *objection(const struct raft_play *play, const char *verb, uint64_t id,
                             uint64_t number) {
    if (id == 0) return "no such command";
    if (id > play->node_count) return "there is no such node";
    const struct node *node = &play->nodes[id];
    bool starts = strcmp(verb, "start") == 0;
    if (starts && node->raft) return "it is running";
    if (!starts && !node->raft) return "it is down";
    if (strcmp(verb, "resume") == 0) return node->paused ? NULL : "it is running";
    if (!starts && node->paused) return "it is paused";
    if (strcmp(verb, "timeout") == 0 && node->deadline_ns == UINT64_MAX) return "it has no timer";
    if (strcmp(verb, "propose") == 0 && number > PROPOSED_MAX) return "too many entries at once";
    if ((strcmp(verb, "propose") == 0 || strcmp(verb, "members") == 0) &&
        raft_status(node->raft).last_index - node->disk.start + number >= MAX_ENTRIES / 2)
        return "its log is full";
    if (strcmp(verb, "compact") == 0 && (number <= node->disk.start || number > node->applied))
        return "only applied entries can be compacted";
    return NULL;
}

static bool run_on_node(struct raft_play *play, const char *verb, uint64_t id, uint64_t number) {
    struct raft_event event = {.type = RAFT_EVENT_READ, .read_id = number};
    if (strcmp(verb, "timeout") == 0)
        time_out(play, id);
    else if (strcmp(verb, "propose") == 0)
        propose(play, id, number > 0 ? (uint32_t)number : 1);
    else if (strcmp(verb, "read") == 0)
        step_and_finish(play, id, event);
    else if (strcmp(verb, "transfer") == 0)
        step_and_finish(play, id, (struct raft_event){.type = RAFT_EVENT_TRANSFER, .node = number});
    else if (strcmp(verb, "wake") == 0)
        step_and_finish(play, id, (struct raft_event){.type = RAFT_EVENT_WAKE});
    else if (strcmp(verb, "peek") == 0)
        peek(play, id);
    else if (strcmp(verb, "sync") == 0)
        sync_node(play, id);
    else if (strcmp(verb, "apply") == 0)
        apply_node(play, id);
    else if (strcmp(verb, "compact") == 0)
        compact(play, id, number);
    else if (strcmp(verb, "stage") == 0)
        staged(play, id, number, true);
    else if (strcmp(verb, "lose") == 0)
        staged(play, id, number, false);
    else if (strcmp(verb, "crash") == 0)
        stop(&play->nodes[id]);
    else if (strcmp(verb, "pause") == 0 || strcmp(verb, "resume") == 0)
        toggle_pause(play, id);
    else if (strcmp(verb, "wipe") == 0)
        wipe(&play->nodes[id]);
    else if (strcmp(verb, "start") == 0)
        start(play, id);
    else if (strcmp(verb, "cut") == 0 || strcmp(verb, "heal") == 0)
        set_cut(play, id, number, verb[0] == 'c');
    else if (strcmp(verb, "status") == 0)
        status_of(play, id);
    else
        return false;
    return true;
}

static bool run_on_all(struct raft_play *play, const char *verb, const char *argument) {
    if (strcmp(verb, "deliver") == 0)
        take_flight(play, argument, true);
    else if (strcmp(verb, "drop") == 0)
        take_flight(play, argument, false);
    else if (strcmp(verb, "settle") == 0)
        settle(play);
    else if (strcmp(verb, "pass") == 0)
        pass(play, strtoul(argument, NULL, 10));
    else if (strcmp(verb, "run") == 0)
        run(play, strtoul(argument, NULL, 10));
    else if (strcmp(verb, "look") == 0)
        for (uint64_t id = 1; id <= play->node_count; id++)
            look_at(play, id);
    else
        return false;
    return true;
}

/* Runs the first election, and reports only its winner. */
static void elect_first_leader(struct raft_play *play) {
    struct buf *out = play->out, unshown = BUF_INIT;
    play->out = &unshown;
    start_all(play);
    run(play, 500);
    play->out = out;
    buf_deinit(&unshown);
    for (uint64_t id = 1; id <= play->node_count; id++) {
        if (!runs(&play->nodes[id])) continue;
        struct raft_status status = raft_status(play->nodes[id].raft);
        if (status.role == RAFT_LEADER)
            buf_printf(out, "  node %d leads in term %d\n", (int)id, (int)status.term);
    }
}

void raft_play_run(struct raft_play *play, const char *command, struct buf *out) {
    char verb[16] = "", argument[128] = "";
    unsigned long first = 0, second = 0;
    sscanf(command, "%15s %127[^\n]", verb, argument);
    sscanf(argument, "%lu %lu", &first, &second);
    play->out = out;
    if (strcmp(verb, "cluster") == 0) {
        form_cluster(play, first, argument);
        if (first == play->node_count && strstr(argument, "elected")) elect_first_leader(play);
        return;
    }
    if (strcmp(verb, "node") == 0 && !play->started && first > 0 && first <= play->node_count) {
        set_disk(&play->nodes[first].disk, argument);
        return;
    }
    start_all(play);
    if (run_on_all(play, verb, argument)) return;
    const char *why = objection(play, verb, first, second);
    if (why)
        buf_printf(out, "  %s: %s\n", command, why);
    else if (strcmp(verb, "members") == 0)
        change_members(play, first, argument);
    else if (!run_on_node(play, verb, first, second))
        buf_printf(out, "  no such command: %s\n", command);
}

struct raft_play *raft_play_new(void) {
    struct raft_play *play = MEM_NEW(struct raft_play);
    clear(play);
    return play;
}

void raft_play_free(struct raft_play *play) {
    clear(play);
    mem_free(play);
}
