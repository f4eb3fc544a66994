/* swim_rumour.c - rumours and refutation: what is passed on, and which of two stories is believed
 * (SWIM 3.2, 4.1 and 4.2).
 *
 * A rumour is a node's entry as somebody else has it. Of two, the later incarnation wins. Within
 * one incarnation bad news beats good news, and the record of the later edition is kept. */
#include <assert.h>

#include "swim_internal.h"

/* With 3 log2 n tellings by each who has heard it, hardly a rumour misses anybody. */
enum { TELLINGS_FACTOR = 3 };

/* ---- telling -------------------------------------------------------------------------------- */

void swim_spread(const struct swim *swim, struct swim_member *member) {
    member->tellings_left = TELLINGS_FACTOR * swim_spread_periods(swim);
}

/* Those that were told least often, by insertion into a short sorted list. */
static size_t freshest_rumours(const struct swim *swim, const struct swim_member *except,
                               struct swim_member *out[SWIM_RUMOURS_MAX + 1]) {
    size_t count = 0;
    for (size_t i = 0; i < swim->directory.count; i++) {
        struct swim_member *member = swim_member_at(swim, i);
        if (!member || member == except || member->tellings_left == 0) continue;
        size_t at = count;
        for (; at > 0 && out[at - 1]->tellings_left < member->tellings_left; at--)
            out[at] = out[at - 1];
        out[at] = member;
        if (count < SWIM_RUMOURS_MAX) count++;
    }
    return count;
}

/* Stores the entries that a message to this member carries besides our own, and returns how many:
 * its own entry if it has something to refute, and then the updates. */
static size_t piggyback_updates(struct swim *swim, const struct swim_member *to,
                                struct node_entry *out) {
    size_t count = 0;
    if (to->entry.health != NODE_ALIVE) out[count++] = to->entry;
    if (to->entry.health == NODE_DEAD) return count;

    struct swim_member *rumours[SWIM_RUMOURS_MAX + 1];
    size_t rumour_count = freshest_rumours(swim, to, rumours);
    for (size_t i = 0; i < rumour_count; i++) {
        out[count++] = rumours[i]->entry;
        rumours[i]->tellings_left--;
    }
    return count;
}

size_t swim_gather_news(struct swim *swim, const struct swim_member *to,
                        struct node_entry out[SWIM_NEWS_MAX]) {
    static const struct swim_member unknown = {.entry.health = NODE_ALIVE};
    size_t count = 0;
    /* Our own entry is in every message: that is how loads and refutations set out. */
    out[count++] = swim->self;
    if (!to) {
        to = &unknown;
    } else if (to->entry.incarnation == 0) {
        /* We have never heard from it, so it has nothing to refute. */
        if (to->entry.health == NODE_DEAD) return count;
        to = &unknown;
    } else if (to->is_behind && to->entry.health == NODE_ALIVE) {
        /* It restarted before anybody suspected it, and must override its earlier entry. */
        out[count++] = to->entry;
    }
    return count + piggyback_updates(swim, to, out + count);
}

/* ---- of ourselves --------------------------------------------------------------------------- */

static bool is_later(const struct node_entry *a, const struct node_entry *b) {
    return a->incarnation != b->incarnation ? a->incarnation > b->incarnation
                                            : a->edition > b->edition;
}

static void begin_incarnation(struct swim *swim, uint64_t incarnation) {
    swim->self.incarnation = incarnation;
    swim->self.edition = 0;
}

/* We object to being doubted, and to a record that is later than our own. The second is how a node
 * that stores nothing overtakes its life before the restart. */
static void hear_of_self(struct swim *swim, const struct node_entry *rumour) {
    if (rumour->incarnation < swim->self.incarnation) return;
    if (rumour->health == NODE_ALIVE && !is_later(rumour, &swim->self)) return;
    begin_incarnation(swim, rumour->incarnation + 1);
    swim_tell(swim, SWIM_REFUTES, 0, swim->self.incarnation);
}

/* A new load is a new edition, which nobody passes on as news. */
void swim_update_self(struct swim *swim, const struct node_record *record) {
    assert(record->id == swim->self.record.id);
    if (node_record_same_but_for_load(record, &swim->self.record))
        swim->self.edition++;
    else
        begin_incarnation(swim, swim->self.incarnation + 1);
    swim->self.record = *record;
}

/* ---- of others ------------------------------------------------------------------------------ */

/* Invariant 6. Nobody could overrule the largest incarnation there is, and any fixed limit would be
 * that largest one. So the limit rises, by one a millisecond: far faster than nodes object. */
static bool is_plausible(const struct swim *swim, const struct node_entry *rumour) {
    return rumour->incarnation > 0 && rumour->incarnation <= UINT32_MAX + swim->wall_ns / 1000000;
}

/* Clears a suspicion or a death. Does nothing to a member that is alive. */
static void mark_alive(struct swim *swim, struct swim_member *member,
                       const struct node_entry *rumour) {
    if (member->entry.health == NODE_ALIVE) return;
    if (member->entry.incarnation > 0) /* its first message refutes nothing */
        swim_tell(swim, SWIM_ACQUITS, rumour->record.id, rumour->incarnation);
    swim_acquit(member);
}

/* Starts the member's suspicion timeout, or restarts it. */
static void mark_suspect(struct swim *swim, struct swim_member *member,
                         const struct node_entry *rumour) {
    if (member->entry.health == NODE_ALIVE)
        swim_tell(swim, SWIM_HEARS_OF_SILENCE, rumour->record.id, rumour->incarnation);
    swim_suspect(swim, member, swim->now_ns);
}

/* Decides the member's health by a rumour. The entry still has the incarnation that we knew. */
static void judge(struct swim *swim, struct swim_member *member, const struct node_entry *rumour) {
    const struct node_entry *entry = &member->entry;
    if (rumour->incarnation < entry->incarnation) return;
    bool is_new_incarnation = rumour->incarnation > entry->incarnation;
    if (rumour->health == NODE_ALIVE) {
        if (is_new_incarnation) mark_alive(swim, member, rumour);
    } else if (entry->health == NODE_ALIVE) {
        mark_suspect(swim, member, rumour);
    } else if (entry->health == NODE_SUSPECT && is_new_incarnation) {
        /* It has refuted the suspicion that we knew of, and gets a full timeout for this one. */
        mark_suspect(swim, member, rumour);
    }
}

static void report_difference(struct swim *swim, const struct swim_member *member,
                              const struct node_entry *before) {
    const struct node_entry *after = &member->entry;
    if (before->incarnation == 0) {
        swim_report(swim, member, after->health == NODE_ALIVE ? NODE_JOINED : NODE_CHANGED);
    } else if (after->health == NODE_ALIVE && before->health != NODE_ALIVE) {
        swim_report(swim, member, NODE_RETURNED);
    } else {
        if (!node_record_same_but_for_load(&before->record, &after->record))
            swim_report(swim, member, NODE_CHANGED);
        if (after->health != before->health) swim_report(swim, member, NODE_SUSPECTED);
    }
}

/* Returns whether it was news that others should hear. */
static bool hear_of_member(struct swim *swim, struct swim_member *member,
                           const struct node_entry *rumour) {
    struct node_entry *entry = &member->entry;
    struct node_entry before = *entry;
    judge(swim, member, rumour);
    if (is_later(rumour, entry)) {
        entry->record = rumour->record;
        entry->incarnation = rumour->incarnation;
        entry->edition = rumour->edition;
    }
    report_difference(swim, member, &before);
    return entry->health != before.health || entry->incarnation != before.incarnation ||
           !node_record_same_but_for_load(&entry->record, &before.record);
}

void swim_hear_news(struct swim *swim, const struct swim_message *message) {
    /* What a newcomer is told on joining is news to nobody else. */
    bool is_welcome = message->type == SWIM_EXCHANGE_REPLY && swim->join_wait_ns > 0;
    for (size_t i = 0; i < message->news_count; i++) {
        const struct node_entry *rumour = &message->news[i];
        bool is_first_hand = i == 0;
        if (!is_plausible(swim, rumour)) {
            swim_tell(swim, SWIM_DISBELIEVES, rumour->record.id, rumour->incarnation);
            continue;
        }
        if (rumour->record.id == swim->self.record.id) {
            hear_of_self(swim, rumour);
            continue;
        }
        /* Only the living are let in, or those that one node has buried would come from the
         * next. */
        struct swim_member *member = swim_member_find(swim, rumour->record.id);
        if (!member && rumour->health == NODE_ALIVE)
            member = swim_member_add(swim, &rumour->record, is_first_hand);
        if (!member) continue;
        if (hear_of_member(swim, member, rumour) && !is_welcome) swim_spread(swim, member);
        if (is_first_hand) member->is_behind = is_later(&member->entry, rumour);
    }
}
