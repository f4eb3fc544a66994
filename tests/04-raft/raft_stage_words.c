/* raft_stage_words.c - what happens on a stage, in the words of the paper, and as a film.
 *
 * A core says itself why it decides as it does (raft_trace.h). What it does not say is told from
 * what has changed, so that a core that says nothing has a film, too. */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "mem.h"
#include "raft_stage_impl.h"

/* ---- what a node holds ---------------------------------------------------------------------- */

static void add_entry(struct disk *disk, struct raft_entry entry) {
    if (disk->count < STAGE_ENTRIES_MAX) disk->entries[disk->count++] = entry;
}

/* Of a node that runs what it knows, of another one what its disk has. */
static struct disk held_by(const struct actor *actor) {
    if (!actor->up) return actor->disk;
    struct raft_status status = raft_status(actor->raft);
    struct disk held = {.hard_state = {status.term, status.vote}, .start = status.first_index - 1};
    struct raft_entry entry;
    for (uint64_t i = status.first_index; raft_entry_at(actor->raft, i, &entry); i++)
        add_entry(&held, entry);
    return held;
}

/* Those of one side, "1 2 3". */
static void tell_side(const struct raft_configuration *members, enum raft_suffrage only_here,
                      struct buf *out) {
    const char *blank = "";
    for (size_t i = 0; i < members->count; i++) {
        const struct raft_member *member = &members->members[i];
        if (member->suffrage != RAFT_VOTER && member->suffrage != only_here) continue;
        buf_printf(out, "%s%" PRIu64, blank, member->node);
        blank = " ";
    }
}

/* Who votes, as this node sees it. */
static void tell_voters(const struct raft_configuration *members, struct buf *out) {
    if (raft_configuration_is_joint(members)) {
        buf_append_string(out, "jointly ");
        tell_side(members, RAFT_OUTGOING, out);
        buf_append_string(out, " (old) and ");
    }
    tell_side(members, RAFT_INCOMING, out);
    if (raft_configuration_is_joint(members)) buf_append_string(out, " (new)");
}

struct before stage_before(const struct stage *stage, uint64_t node) {
    const struct actor *actor = &stage->actors[node];
    struct before before = {.up = actor->up,
                            .busy = actor->writes != NULL,
                            .answered_read = stage->answered_read,
                            .memory = held_by(actor)};
    if (actor->up) before.status = raft_status(actor->raft);
    if (actor->up) before.members = *raft_configuration(actor->raft);
    return before;
}

/* ---- messages ------------------------------------------------------------------------------- */

static void tell_entries(const struct raft_message *message, struct buf *out) {
    uint64_t last = message->first_index + message->entry_count - 1;
    if (message->entry_count == 1)
        buf_printf(out, "entry %" PRIu64, last);
    else
        buf_printf(out, "entries %" PRIu64 " to %" PRIu64, message->first_index, last);
}

static void tell_append_reply(const struct raft_message *message, struct buf *out) {
    if (message->reject)
        buf_printf(out, "node %" PRIu64 " learns that node %" PRIu64 " rejected its append",
                   message->to, message->from);
    else if (message->match_index > 0)
        buf_printf(out,
                   "node %" PRIu64 " learns that node %" PRIu64 " has its log up to entry %" PRIu64,
                   message->to, message->from, message->match_index);
    else
        buf_printf(out, "node %" PRIu64 " receives a reply from node %" PRIu64, message->to,
                   message->from);
}

static void tell_message(const struct raft_message *message, struct buf *out) {
    uint64_t to = message->to, from = message->from;
    const char *answer = message->reject ? "rejected" : "granted";
    switch (message->type) {
    case RAFT_MESSAGE_PRE_VOTE:
        buf_printf(out, "node %" PRIu64 " receives a pre-vote request from node %" PRIu64, to,
                   from);
        break;
    case RAFT_MESSAGE_PRE_VOTE_REPLY:
        buf_printf(out, "node %" PRIu64 " learns that node %" PRIu64 " %s its pre-vote request", to,
                   from, answer);
        break;
    case RAFT_MESSAGE_VOTE:
        buf_printf(out, "node %" PRIu64 " receives a vote request from node %" PRIu64, to, from);
        break;
    case RAFT_MESSAGE_VOTE_REPLY:
        buf_printf(out, "node %" PRIu64 " learns that node %" PRIu64 " %s its vote request", to,
                   from, answer);
        break;
    case RAFT_MESSAGE_APPEND:
        if (message->entry_count == 0) {
            buf_printf(out, "node %" PRIu64 " receives a heartbeat from node %" PRIu64, to, from);
            break;
        }
        buf_printf(out, "node %" PRIu64 " gets ", to);
        tell_entries(message, out);
        buf_printf(out, " from node %" PRIu64, from);
        break;
    case RAFT_MESSAGE_APPEND_REPLY:
        tell_append_reply(message, out);
        break;
    default:
        buf_printf(out,
                   "node %" PRIu64 " gets a snapshot up to entry %" PRIu64 " from node %" PRIu64,
                   to, message->log_index, from);
    }
}

/* The few words on its arrow. */
static void label_message(const struct raft_message *message, struct buf *out) {
    enum raft_message_type type = message->type;
    if (type == RAFT_MESSAGE_VOTE) {
        buf_printf(out, "vote? term %" PRIu64, message->term);
    } else if (type == RAFT_MESSAGE_VOTE_REPLY) {
        buf_printf(out, "%s, term %" PRIu64, message->reject ? "no" : "yes", message->term);
    } else if (type == RAFT_MESSAGE_APPEND) {
        if (message->entry_count > 0)
            buf_printf(out, "append %" PRIu64, message->log_index + message->entry_count);
        else
            buf_append_string(out, "heartbeat");
        if (message->log_index > 0)
            buf_printf(out, ", prev %" PRIu64 " t%" PRIu64, message->log_index, message->log_term);
    } else if (type == RAFT_MESSAGE_APPEND_REPLY && !message->reject) {
        if (message->match_index == message->log_index)
            buf_append_string(out, "ok");
        else
            buf_printf(out, "stored %" PRIu64, message->match_index);
    } else if (type == RAFT_MESSAGE_APPEND_REPLY && message->hint_index > 0) {
        buf_printf(out, "no, hint %" PRIu64 " t%" PRIu64, message->hint_index, message->hint_term);
    } else if (type == RAFT_MESSAGE_APPEND_REPLY) {
        buf_printf(out, "no, term %" PRIu64, message->term);
    } else {
        buf_append_string(out, raft_message_name(type));
    }
}

/* ---- acts ----------------------------------------------------------------------------------- */

/* What of a node's memory was not on its disk. */
static void tell_loss(const struct disk *memory, const struct disk *disk, struct buf *out) {
    const char *and = " and forgets ";
    if (memory->hard_state.vote != 0 && memory->hard_state.vote != disk->hard_state.vote) {
        buf_printf(out, "%sits vote for node %" PRIu64, and, memory->hard_state.vote);
        and = " and ";
    }
    uint64_t last = memory->start + memory->count, kept = disk->start + disk->count;
    if (last > kept)
        buf_printf(out, "%sentr%s %" PRIu64, and, last > kept + 1 ? "ies from" : "y", kept + 1);
    if (last > kept || and[5] != 'f')
        buf_append_string(out, last > kept + 1 ? " on: they were not on its disk yet"
                                               : ": it was not on its disk yet");
}

static void tell_bare(const struct stage *stage, const struct act *act, const struct before *before,
                      struct buf *out) {
    const struct actor *actor = &stage->actors[act->node];
    if (act->kind == ACT_DELIVER) {
        tell_message(&stage->arrived, out);
        return;
    }
    buf_printf(out, "node %" PRIu64, act->node);
    switch (act->kind) {
    case ACT_TIMEOUT:
        buf_append_string(out,
                          before->status.role == RAFT_LEADER ? " sends heartbeats" : " times out");
        break;
    case ACT_PROPOSE:
        buf_printf(out, " appends a client's value as entry %" PRIu64,
                   before->status.last_index + 1);
        break;
    case ACT_CHANGE:
        buf_append_string(out, " is asked to change the membership");
        break;
    case ACT_READ:
        buf_append_string(out, " receives a read");
        break;
    case ACT_SYNC:
        buf_append_string(out, " completes a write: its disk holds ");
        if (actor->disk.count > 0)
            buf_printf(out, "a log up to entry %" PRIu64 ", of term %" PRIu64,
                       actor->disk.start + actor->disk.count,
                       actor->disk.entries[actor->disk.count - 1].term);
        else
            buf_printf(out, "term %" PRIu64 ", and no entry", actor->disk.hard_state.term);
        break;
    case ACT_CRASH:
        buf_append_string(out, " loses power");
        tell_loss(&before->memory, &actor->disk, out);
        break;
    case ACT_START:
        buf_append_string(out, " restarts from its disk");
        break;
    default:
        buf_printf(out, " compacts its log up to entry %" PRIu64 ", which it has applied",
                   actor->disk.start);
    }
}

/* Decisions about the message itself say more than that it came. Each later decision gets a
 * sentence of its own, so that it does not read as part of the previous one's reason. */
static bool tell_decisions(const struct stage *stage, bool told, struct buf *out) {
    bool decided = false;
    for (size_t i = 0; i < stage->decision_count; i++) {
        if (stage->decisions[i].type == RAFT_CUTS_LOG) continue; /* see tell_cut */
        struct buf text = BUF_INIT;
        raft_decision_text(&stage->decisions[i], &text);
        size_t skip = told && !decided ? strlen("node N") : 0;
        if (told) buf_append_string(out, decided ? ". Then " : ", and");
        buf_append(out, text.data + skip, text.len - skip);
        buf_deinit(&text);
        told = decided = true;
    }
    return told;
}

/* What was in the log before and is not any more, whatever the core says about it. */
static void tell_cut(const struct disk *memory, const struct disk *now, struct buf *out) {
    uint64_t last = memory->start + memory->count, index = now->start + 1;
    if (index <= memory->start) index = memory->start + 1;
    for (; index <= last && index <= now->start + now->count; index++)
        if (memory->entries[index - memory->start - 1].term !=
            now->entries[index - now->start - 1].term)
            break;
    if (index == last)
        buf_printf(out, ", and truncates its own entry %" PRIu64, index);
    else if (index < last)
        buf_printf(out, ", and truncates its own entries %" PRIu64 " to %" PRIu64, index, last);
}

static void tell_lateness(const struct stage *stage, const struct before *before, struct buf *out) {
    if (stage->arrived.from == 0) return;
    if (stage->arrived_again)
        buf_append_string(out, ", for the second time");
    else if (stage->arrived.term < before->status.term)
        buf_printf(out, ", in a late message of term %" PRIu64, stage->arrived.term);
}

static void tell_progress(const struct stage *stage, const struct actor *actor,
                          const struct before *before, struct buf *out) {
    struct raft_status status = raft_status(actor->raft);
    struct disk held = held_by(actor);
    tell_cut(&before->memory, &held, out);
    if (status.role == RAFT_LEADER && before->status.role != RAFT_LEADER)
        buf_printf(out, "; its first entry, %" PRIu64 ", is empty", status.last_index);
    if (status.commit > before->status.commit && status.role == RAFT_LEADER)
        buf_printf(out, ", and commits entry %" PRIu64, status.commit);
    else if (status.commit > before->status.commit)
        buf_printf(out, ", and learns that entry %" PRIu64 " is committed", status.commit);
    if (!raft_configuration_equal(&before->members, raft_configuration(actor->raft))) {
        buf_append_string(out, "; in its configuration the voters are now ");
        tell_voters(raft_configuration(actor->raft), out);
    }
    if (stage->answered_read != before->answered_read)
        buf_append_string(out, ", and answers the read");
    if (actor->writes && !before->busy)
        buf_append_string(out, "; its disk is slow and has not written this yet");
}

void stage_tell(const struct stage *stage, const struct act *act, const struct before *before,
                struct buf *out) {
    const struct actor *actor = &stage->actors[act->node];
    /* What an answer leads to is no word about the answer. */
    bool bare = act->kind == ACT_READ || stage->arrived.type == RAFT_MESSAGE_APPEND_REPLY;
    if (bare) tell_bare(stage, act, before, out);
    if (!tell_decisions(stage, bare, out)) tell_bare(stage, act, before, out);
    if (!actor->up || !before->up) return;
    tell_lateness(stage, before, out);
    tell_progress(stage, actor, before, out);
}

/* ---- the film ------------------------------------------------------------------------------- */

static void write_log(const struct disk *held, struct buf *out) {
    buf_printf(out, "\"start\":%" PRIu64 ",\"log\":[", held->start);
    for (size_t i = 0; i < held->count; i++)
        buf_printf(out, "%s[%" PRIu64 ",%u]", i ? "," : "", held->entries[i].term,
                   held->entries[i].size_bytes);
    buf_append_string(out, "]");
}

/* How much of the log a power failure would leave. */
static uint64_t durable(const struct disk *held, const struct disk *disk) {
    uint64_t index = held->start;
    for (size_t i = 0; i < held->count && index < disk->start + disk->count; i++, index++) {
        const struct raft_entry *there =
            index < disk->start ? NULL : &disk->entries[index - disk->start];
        if (there && there->term != held->entries[i].term) break;
    }
    return index;
}

static void write_node(const struct actor *actor, bool members, struct buf *out) {
    struct disk held = held_by(actor);
    struct raft_status status = {0};
    if (actor->up) status = raft_status(actor->raft);
    buf_printf(out,
               "{\"up\":%s,\"role\":\"%s\",\"term\":%" PRIu64 ",\"vote\":%" PRIu64
               ",\"commit\":%" PRIu64 ",\"durable\":%" PRIu64 ",",
               actor->up ? "true" : "false", actor->up ? raft_role_name(status.role) : "off",
               held.hard_state.term, held.hard_state.vote, status.commit,
               durable(&held, &actor->disk));
    if (members && actor->up) {
        buf_append_string(out, "\"voters\":\"");
        tell_voters(raft_configuration(actor->raft), out);
        buf_append_string(out, "\",");
    }
    write_log(&held, out);
    buf_append_string(out, "}");
}

static void write_step(const struct stage *stage, const struct act *act, struct buf *sentence,
                       struct buf *out) {
    static const char *const kinds[] = {"timeout", "deliver", "propose", "read",  "sync",
                                        "crash",   "start",   "compact", "change"};
    buf_printf(out, "{\"kind\":\"%s\",\"node\":%" PRIu64 ",\"says\":\"%.*s\"", kinds[act->kind],
               act->node, (int)sentence->len, (const char *)sentence->data);
    if (stage->arrived.from > 0) {
        buf_append_string(out, ",\"label\":\"");
        label_message(&stage->arrived, out);
        buf_printf(out, "\",\"from\":%" PRIu64 ",\"message\":\"%s\",\"reject\":%s,\"sent\":%zu",
                   stage->arrived.from, raft_message_name(stage->arrived.type),
                   stage->arrived.reject ? "true" : "false", stage->sent_at);
    }
    buf_append_string(out, ",\"nodes\":[");
    for (size_t i = 1; i <= stage->setting.nodes; i++) {
        if (i > 1) buf_append_string(out, ",");
        write_node(&stage->actors[i], stage->setting.members, out);
    }
    buf_append_string(out, "]}\n");
}

void stage_film(const struct history *history, enum film_format format, int file) {
    struct stage *stage = stage_new(history);
    size_t told = 0;
    for (size_t i = 0; i < history->count; i++) {
        const struct act *act = &history->acts[i];
        struct before before = stage_before(stage, act->node);
        struct buf sentence = BUF_INIT, line = BUF_INIT;
        bool played = stage_act(stage, act);
        if (played) stage_tell(stage, act, &before, &sentence);
        if (played && format == FILM_JSON) write_step(stage, act, &sentence, &line);
        if (played && format == FILM_TEXT)
            buf_printf(&line, "%3zu  %.*s\n", ++told, (int)sentence.len, (char *)sentence.data);
        if (played && write(file, line.data, line.len) < 0) i = history->count;
        buf_deinit(&sentence);
        buf_deinit(&line);
    }
    stage_free(stage);
}
