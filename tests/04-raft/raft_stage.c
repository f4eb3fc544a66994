/* raft_stage.c - see raft_stage.h. Each node has the shell that raft.h asks for, reduced to what
 * matters: a disk whose writes may be under way, and a state machine that only counts. */
#include "raft_stage_impl.h"

#include <stdlib.h>
#include <string.h>

#include "harness.h"
#include "mem.h"

#define MS UINT64_C(1000000)

/* ---- the network ---------------------------------------------------------------------------- */

static void post(struct stage *stage, const struct actor *actor,
                 const struct raft_message *message) {
    struct letter letter = {.message = *message, .sent_at = stage->act};
    stage_check_vote(stage, message);
    /* The whole commit index, as in Figure 2. Our leaders send less; a follower must not need
     * it. */
    if (message->type == RAFT_MESSAGE_APPEND && raft_status(actor->raft).role == RAFT_LEADER)
        letter.message.commit = raft_status(actor->raft).commit;
    if (message->type == RAFT_MESSAGE_APPEND && message->entry_count > 0) {
        letter.entries = mem_zalloc(message->entry_count * sizeof(*letter.entries));
        for (uint32_t i = 0; i < message->entry_count; i++)
            if (!raft_entry_at(actor->raft, message->first_index + i, &letter.entries[i])) break;
    }
    if (message->change_count > 0)
        letter.changes =
            mem_dup(message->changes, message->change_count * sizeof(*message->changes));
    MEM_GROW(stage->letters, stage->letter_count, stage->letter_capacity);
    stage->letters[stage->letter_count++] = letter;
}

static struct letter *find_letter(struct stage *stage, const struct act *act) {
    size_t back = act->back;
    for (size_t i = stage->letter_count; i-- > 0;) {
        const struct raft_message *message = &stage->letters[i].message;
        if (message->to == act->node && message->from == act->from && message->type == act->type &&
            back-- == 0)
            return &stage->letters[i];
    }
    return NULL;
}

const struct raft_message *stage_message(const struct stage *stage, size_t number, bool *arrived) {
    if (number >= stage->letter_count) return NULL;
    *arrived = stage->letters[number].arrived;
    return &stage->letters[number].message;
}

struct act stage_delivery(const struct stage *stage, size_t number) {
    const struct raft_message *message = &stage->letters[number].message;
    struct act act = {
        .kind = ACT_DELIVER, .node = message->to, .from = message->from, .type = message->type};
    for (size_t i = number + 1; i < stage->letter_count; i++) {
        const struct raft_message *later = &stage->letters[i].message;
        act.back += later->to == act.node && later->from == act.from && later->type == act.type;
    }
    return act;
}

/* ---- the disk ------------------------------------------------------------------------------- */

static void write_entries(struct disk *disk, const struct actor *actor) {
    const struct raft_update *update = &actor->update;
    for (uint64_t i = update->persist_first; i <= update->persist_last; i++) {
        size_t at = (size_t)(i - disk->start - 1);
        if (i <= disk->start || at >= STAGE_ENTRIES_MAX) return;
        if (!raft_entry_at(actor->raft, i, &disk->entries[at])) return;
        disk->count = at + 1;
    }
}

static const struct raft_change *find_change(const struct stage *stage, uint64_t index,
                                             uint64_t term) {
    for (size_t i = 0; i < stage->change_count; i++)
        if (stage->changes[i].change.index == index && stage->changes[i].term == term)
            return &stage->changes[i].change;
    return NULL;
}

/* Index and term name an entry, so one list serves all disks: the leader that writes it first says
 * what it holds. */
static void note_changes(struct stage *stage, const struct actor *actor) {
    struct raft_entry entry;
    for (uint64_t i = actor->update.persist_first; i <= actor->update.persist_last; i++) {
        if (!raft_entry_at(actor->raft, i, &entry) || entry.type != RAFT_ENTRY_CONFIGURATION ||
            find_change(stage, i, entry.term))
            continue;
        MEM_GROW(stage->changes, stage->change_count, stage->change_capacity);
        stage->changes[stage->change_count++] =
            (struct known_change){entry.term, {i, *raft_configuration_at(actor->raft, i)}};
    }
}

/* Returns how many. */
static size_t read_changes(const struct stage *stage, const struct disk *disk,
                           struct raft_change *out) {
    size_t count = 0;
    for (size_t i = 0; i < disk->count; i++)
        if (disk->entries[i].type == RAFT_ENTRY_CONFIGURATION)
            out[count++] = *find_change(stage, disk->start + i + 1, disk->entries[i].term);
    return count;
}

static struct pending *begin_write(struct actor *actor) {
    const struct raft_update *update = &actor->update;
    struct pending **tail = &actor->writes, *write = MEM_NEW(struct pending);
    write->after = actor->disk;
    for (; *tail; tail = &(*tail)->next)
        write->after = (*tail)->after;
    *tail = write;
    if (update->hard_state_changed) write->after.hard_state = update->hard_state;
    if (update->persist_first <= update->persist_last) {
        write_entries(&write->after, actor);
        write->index = update->persist_last;
        write->term = write->after.count ? write->after.entries[write->after.count - 1].term : 0;
    }
    if (update->install.index > 0) {
        write->installs = true;
        write->after.start = write->index = update->install.index;
        write->after.start_term = write->term = update->install.term;
        write->after.count = 0;
    }
    write->messages = mem_alloc((update->message_count + 1) * sizeof(*write->messages));
    return write;
}

static struct pending *take_write(struct actor *actor) {
    struct pending *write = actor->writes;
    actor->writes = write->next;
    return write;
}

static void write_free(struct pending *write) {
    mem_free(write->messages);
    mem_free(write);
}

/* ---- a turn --------------------------------------------------------------------------------- */

/* What a core refuses as impossible is dropped, as a shell does. */
static enum status step(struct stage *stage, struct actor *actor, struct raft_event event) {
    event.now_ns = stage->now_ns;
    enum status status = raft_step(actor->raft, &event, &actor->update);
    stage_check(stage, actor);
    return status;
}

static void end_write(struct stage *stage, struct actor *actor) {
    struct pending *write = take_write(actor);
    actor->disk = write->after;
    for (size_t i = 0; i < write->message_count; i++)
        post(stage, actor, &write->messages[i]);
    if (write->installs) actor->applied = write->index;
    if (write->index > 0)
        (void)step(stage, actor,
                   (struct raft_event){.type = write->installs ? RAFT_EVENT_SNAPSHOT_INSTALLED
                                                               : RAFT_EVENT_PERSISTED,
                                       .index = write->index,
                                       .term = write->term});
    write_free(write);
}

static void send_or_keep(struct stage *stage, struct actor *actor) {
    const struct raft_update *update = &actor->update;
    struct pending *write = NULL;
    if (stage->setting.members) note_changes(stage, actor);
    if (update->hard_state_changed || update->persist_first <= update->persist_last ||
        update->install.index > 0)
        write = begin_write(actor);
    for (size_t i = 0; i < update->message_count; i++) {
        const struct raft_outgoing *outgoing = &update->messages[i];
        if (outgoing->after_persist && !write && actor->writes) write = begin_write(actor);
        if (outgoing->after_persist && write)
            write->messages[write->message_count++] = outgoing->message;
        else
            post(stage, actor, &outgoing->message);
    }
}

static bool apply(struct stage *stage, struct actor *actor) {
    uint64_t commit = actor->update.commit;
    if (commit <= actor->applied) return false;
    while (actor->applied < commit)
        stage_check_applied(stage, actor, ++actor->applied);
    return true;
}

/* The state as applied now is put at the follower at once. */
static bool stage_snapshots(struct stage *stage, struct actor *actor, const uint64_t *to,
                            size_t count) {
    for (size_t i = 0; i < count; i++) {
        struct actor *follower = &stage->actors[to[i]];
        struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_SENT, .node = to[i]};
        event.ok = follower->up && actor->applied > 0;
        event.index = actor->applied;
        event.term = stage->committed[actor->applied].entry.term;
        if (event.ok) {
            follower->staged_index = event.index;
            follower->staged_term = event.term;
        }
        (void)step(stage, actor, event);
    }
    return count > 0;
}

/* Carries out one update; true if that led to further steps. */
static bool carry_out(struct stage *stage, struct actor *actor) {
    struct raft_update *update = &actor->update;
    uint64_t snapshot_to[RAFT_MAX_VOTERS];
    size_t snapshots = update->snapshot_to_count;
    memcpy(snapshot_to, update->snapshot_to, sizeof(snapshot_to));
    send_or_keep(stage, actor);
    bool applied = apply(stage, actor);
    for (size_t i = 0; i < update->read_count; i++)
        stage_check_read(stage, actor, &update->reads[i]);
    actor->deadline_ns = update->deadline_ns;
    raft_update_clear(update);
    if (applied)
        (void)step(stage, actor,
                   (struct raft_event){.type = RAFT_EVENT_APPLIED, .index = actor->applied});
    return stage_snapshots(stage, actor, snapshot_to, snapshots) || applied;
}

static void end_turn(struct stage *stage, struct actor *actor, bool lazy) {
    bool more = true;
    while (more) {
        raft_finish(actor->raft, &actor->update);
        more = carry_out(stage, actor);
        while (!lazy && actor->writes) {
            end_write(stage, actor);
            more = true;
        }
    }
}

/* ---- acts ----------------------------------------------------------------------------------- */

static void listen(void *arg, const struct raft_decision *decision) {
    struct stage *stage = arg;
    if (stage->decision_count < ARRAY_LEN(stage->decisions))
        stage->decisions[stage->decision_count++] = *decision;
}

static bool start(struct stage *stage, struct actor *actor) {
    if (actor->up) return false;
    const struct disk *disk = &actor->disk;
    struct raft_options options = {.node_id = actor->id,
                                   .voters = stage->voters,
                                   .voter_count = stage->setting.nodes,
                                   .seed = actor->id,
                                   .now_ns = stage->now_ns,
                                   .max_append_bytes = stage->setting.small_appends ? 1 : 0,
                                   .hard_state = disk->hard_state,
                                   .log_start_index = disk->start,
                                   .log_start_term = disk->start_term,
                                   .entries = disk->entries,
                                   .entry_count = disk->count,
                                   .applied_index = disk->start,
                                   .plain = stage->setting.plain,
                                   .listener = listen,
                                   .listener_arg = stage};
    struct raft_change changes[STAGE_ENTRIES_MAX];
    if (stage->setting.members) {
        options.voter_count = 0;
        options.configuration = &stage->first_members;
        options.changes = changes;
        options.change_count = read_changes(stage, disk, changes);
    }
    struct error error = {0};
    assert_ok(raft_new(&options, &actor->raft, &error), &error);
    actor->up = true;
    actor->applied = disk->start;
    actor->seen = raft_status(actor->raft);
    raft_update_init(&actor->update);
    end_turn(stage, actor, false);
    return true;
}

static bool crash(struct stage *stage, struct actor *actor) {
    if (!actor->up) return false;
    while (actor->writes)
        write_free(take_write(actor));
    raft_free(actor->raft);
    raft_update_deinit(&actor->update);
    actor->raft = NULL;
    actor->up = false;
    stage_forget_unseen_leader(stage, actor);
    return true;
}

static bool deliver(struct stage *stage, struct actor *actor, const struct act *act) {
    struct letter *letter = find_letter(stage, act);
    if (!letter) return false;
    struct raft_message message = letter->message;
    if (message.type == RAFT_MESSAGE_SNAPSHOT &&
        (actor->staged_index != message.log_index || actor->staged_term != message.log_term))
        return false;
    message.entries = letter->entries;
    message.changes = letter->changes;
    stage->arrived = message;
    stage->arrived_again = letter->arrived;
    letter->arrived = true;
    stage->sent_at = letter->sent_at;
    (void)step(stage, actor, (struct raft_event){.type = RAFT_EVENT_MESSAGE, .message = &message});
    return true;
}

static bool propose(struct stage *stage, struct actor *actor) {
    struct raft_entry entry = {.type = RAFT_ENTRY_NORMAL,
                               .size_bytes = (uint32_t)stage->values + 1};
    struct raft_event event = {.type = RAFT_EVENT_PROPOSE,
                               .propose = {.entries = &entry, .count = 1}};
    if (raft_status(actor->raft).role != RAFT_LEADER) return false;
    stage->values++;
    return step(stage, actor, event) == STATUS_OK;
}

static bool change(struct stage *stage, struct actor *actor, unsigned voters) {
    const struct raft_configuration *now = raft_configuration(actor->raft);
    struct raft_configuration wanted = {0};
    if (!stage->setting.members || raft_status(actor->raft).role != RAFT_LEADER) return false;
    for (size_t i = 0; i < now->count; i++) {
        struct raft_member member = now->members[i];
        if (voters >> member.node & 1) member.suffrage = RAFT_VOTER;
        if (voters >> member.node & 1 || member.suffrage == RAFT_LEARNER)
            wanted.members[wanted.count++] = member;
    }
    struct raft_event event = {.type = RAFT_EVENT_CHANGE, .change.wanted = &wanted};
    return step(stage, actor, event) == STATUS_OK;
}

static bool ask_to_read(struct stage *stage, struct actor *actor) {
    if (raft_status(actor->raft).role != RAFT_LEADER) return false;
    struct raft_event event = {.type = RAFT_EVENT_READ, .read_id = ++stage->read_count};
    stage->reads[event.read_id] = (struct asked_read){actor->id, stage->committed_count};
    return step(stage, actor, event) == STATUS_OK;
}

static bool compact(struct stage *stage, struct actor *actor) {
    struct disk *disk = &actor->disk;
    uint64_t index = raft_status(actor->raft).applied;
    if (stage->setting.members) return false; /* `first_members` are those at the log's start */
    if (actor->writes || index <= disk->start || index > disk->start + disk->count) return false;
    size_t dropped = (size_t)(index - disk->start);
    disk->start_term = disk->entries[dropped - 1].term;
    disk->start = index;
    disk->count -= dropped;
    memmove(disk->entries, disk->entries + dropped, disk->count * sizeof(*disk->entries));
    return step(stage, actor, (struct raft_event){.type = RAFT_EVENT_COMPACT, .index = index}) ==
           STATUS_OK;
}

static bool pass_time(struct stage *stage, struct actor *actor) {
    if (actor->deadline_ns > stage->now_ns) stage->now_ns = actor->deadline_ns;
    (void)step(stage, actor, (struct raft_event){.type = RAFT_EVENT_TICK});
    return true;
}

static bool has_room(const struct actor *actor) {
    struct raft_status status = raft_status(actor->raft);
    return status.last_index + 4 < STAGE_ENTRIES_MAX && status.term + 2 < STAGE_TERMS_MAX;
}

static bool act_on_running(struct stage *stage, struct actor *actor, const struct act *act) {
    switch (act->kind) {
    case ACT_TIMEOUT:
        return pass_time(stage, actor);
    case ACT_DELIVER:
        return deliver(stage, actor, act);
    case ACT_PROPOSE:
        return propose(stage, actor);
    case ACT_READ:
        return ask_to_read(stage, actor);
    case ACT_COMPACT:
        return compact(stage, actor);
    case ACT_CHANGE:
        return change(stage, actor, act->voters);
    default:
        return false;
    }
}

static bool play(struct stage *stage, const struct act *act) {
    struct actor *actor = &stage->actors[act->node];
    if (act->kind == ACT_START) return start(stage, actor);
    if (!actor->up) return false;
    if (act->kind == ACT_CRASH) return crash(stage, actor);
    if (act->kind == ACT_SYNC) {
        if (!actor->writes) return false;
        end_write(stage, actor);
    } else if (!has_room(actor) || !act_on_running(stage, actor, act)) {
        return false;
    }
    end_turn(stage, actor, act->lazy || actor->writes);
    return true;
}

bool stage_act(struct stage *stage, const struct act *act) {
    stage->arrived = (struct raft_message){0};
    stage->decision_count = 0;
    bool played = play(stage, act);
    stage->act++;
    return played;
}

/* ---- the stage ------------------------------------------------------------------------------ */

struct stage *stage_new(const struct history *history) {
    struct stage *stage = MEM_NEW(struct stage);
    stage->setting = *history;
    stage->now_ns = 1000 * MS;
    for (size_t i = 0; i < history->nodes; i++)
        stage->voters[i] = i + 1;
    stage->first_members = raft_configuration_of(stage->voters, history->nodes);
    for (size_t i = STAGE_FIRST_VOTERS; i < history->nodes; i++)
        stage->first_members.members[i].suffrage = RAFT_LEARNER;
    for (uint64_t id = 1; id <= history->nodes; id++) {
        stage->actors[id].id = id;
        start(stage, &stage->actors[id]);
    }
    return stage;
}

void stage_free(struct stage *stage) {
    for (uint64_t id = 1; id <= stage->setting.nodes; id++)
        crash(stage, &stage->actors[id]);
    for (size_t i = 0; i < stage->letter_count; i++) {
        mem_free(stage->letters[i].entries);
        mem_free(stage->letters[i].changes);
    }
    mem_free(stage->changes);
    mem_free(stage->letters);
    mem_free(stage);
}

struct raft_status stage_status(const struct stage *stage, uint64_t node) {
    const struct actor *actor = &stage->actors[node];
    return actor->up ? raft_status(actor->raft) : (struct raft_status){0};
}

bool stage_is_writing(const struct stage *stage, uint64_t node) {
    return stage->actors[node].writes != NULL;
}

const struct verdict *stage_verdict(const struct stage *stage) { return &stage->verdict; }

struct verdict stage_play(const struct history *history) {
    struct stage *stage = stage_new(history);
    for (size_t i = 0; i < history->count && stage->verdict.broken == PROMISE_KEPT; i++) {
        (void)stage_act(stage, &history->acts[i]);
    }
    struct verdict verdict = stage->verdict;
    stage_free(stage);
    return verdict;
}
