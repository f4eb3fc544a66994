/* swim.c - the life of a gossip core: events are handed to the file that knows them, and what that
 * wants to say is put into letters. No rule of the protocol lives here. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "swim_internal.h"

struct swim *swim_new(const struct swim_options *options) {
    assert(options->period_ns > 0);
    struct swim *swim = MEM_NEW(struct swim);
    swim->self = (struct node_entry){.record = options->self, .incarnation = 1};
    node_directory_add(&swim->directory, &swim->self);
    prng_seed(&swim->prng, options->seed);
    swim->plain = options->plain;
    swim->listener = options->listener;
    swim->listener_arg = options->listener_arg;
    swim->period_ns = options->period_ns;
    swim->round = 1;
    /* Until we know better, the network is taken to be a poor one. */
    swim->all_links.mean_ns = options->period_ns / 5;
    swim->join_wait_ns = options->period_ns / 8 + 1;
    swim->now_ns = swim->deadline_ns = swim->next_exchange_ns = options->now_ns;
    /* Nodes that were started together do not ping in step. */
    swim->next_period_ns = options->now_ns + prng_between(&swim->prng, 1, options->period_ns);
    return swim;
}

void swim_free(struct swim *swim) {
    if (!swim) return;
    for (size_t i = 0; i < swim->directory.count; i++)
        mem_free(swim_member_at(swim, i));
    node_directory_deinit(&swim->directory);
    mem_free(swim->forgotten);
    mem_free(swim);
}

bool swim_add_contact(struct swim *swim, const char *address) {
    for (size_t i = 0; i < swim->contact_count; i++) {
        if (strcmp(swim->contacts[i], address) == 0) return true;
    }
    if (swim->contact_count == SWIM_CONTACTS_MAX) return false;
    snprintf(swim->contacts[swim->contact_count++], NODE_ADDRESS_MAX, "%s", address);
    return true;
}

uint64_t swim_deadline_ns(const struct swim *swim) { return swim->deadline_ns; }
const struct node_directory *swim_directory(const struct swim *swim) { return &swim->directory; }
const struct node_entry *swim_self(const struct swim *swim) { return &swim->self; }

/* ---- out ------------------------------------------------------------------------------------ */

void swim_update_clear(struct swim_update *update) {
    arena_deinit(&update->arena);
    *update = (struct swim_update){0};
}

static void post(struct swim *swim, struct swim_message message, const char *address,
                 bool is_answer) {
    struct swim_update *update = swim->update;
    bool tells_all = message.type == SWIM_EXCHANGE || message.type == SWIM_EXCHANGE_REPLY;
    size_t room = tells_all ? swim->directory.count : SWIM_NEWS_MAX;
    struct node_entry *news = arena_alloc(&update->arena, room * sizeof(*news));
    message.news = news;
    if (tells_all)
        message.news_count = swim_gather_all(swim, news);
    else if (swim->plain)
        news[message.news_count++] = swim->self;
    else
        message.news_count = swim_gather_news(swim, swim_member_find(swim, message.to), news);
    ARENA_GROW(&update->arena, update->letters, update->letter_count);
    update->letters[update->letter_count++] =
        (struct swim_letter){.message = message,
                             .address = arena_strdup(&update->arena, address),
                             .is_answer = is_answer};
}

void swim_send(struct swim *swim, const struct swim_member *to, enum swim_message_type type,
               struct swim_probe probe) {
    struct swim_message message = {.type = type, .to = to->entry.record.id, .probe = probe};
    post(swim, message, to->entry.record.address, false);
}

void swim_send_to_contact(struct swim *swim, const char *address) {
    post(swim, (struct swim_message){.type = SWIM_EXCHANGE}, address, false);
}

/* To the address that the sender has now, which its entry may not have yet. */
void swim_answer(struct swim *swim, const struct swim_message *question,
                 enum swim_message_type type) {
    const struct node_record *sender = &question->news[0].record;
    struct swim_message message = {.type = type, .to = sender->id, .probe = question->probe};
    post(swim, message, sender->address, true);
}

void swim_report(struct swim *swim, const struct swim_member *member, enum node_change change) {
    struct swim_update *update = swim->update;
    ARENA_GROW(&update->arena, update->changes, update->change_count);
    update->changes[update->change_count++] = (struct swim_change){change, member->entry};
}

/* ---- in ------------------------------------------------------------------------------------- */

static void receive(struct swim *swim, const struct swim_message *message) {
    assert(message->news_count > 0);
    uint64_t from = message->news[0].record.id;
    if (from == swim->self.record.id || swim_is_forgotten(swim, from)) return;
    /* We live where another node used to, and must not keep it alive. */
    if (message->to != 0 && message->to != swim->self.record.id) {
        swim_tell(swim, SWIM_IS_NOT_MEANT, from, message->to);
        return;
    }

    /* The news first, so that an answer carries our objection to it. */
    if (swim->plain)
        swim_meet(swim, message);
    else
        swim_hear_news(swim, message);
    switch (message->type) {
    case SWIM_PING:
        swim_answer(swim, message, SWIM_ACK);
        break;
    case SWIM_ACK:
        swim_receive_ack(swim, message);
        break;
    case SWIM_PING_REQUEST:
        swim_receive_ping_request(swim, message);
        break;
    case SWIM_EXCHANGE:
        swim_answer(swim, message, SWIM_EXCHANGE_REPLY);
        break;
    case SWIM_EXCHANGE_REPLY:
        swim_receive_exchange_reply(swim);
        break;
    }
    struct swim_member *sender = swim_member_find(swim, from);
    if (sender) swim_probe_heard_from(swim, sender);
}

static void tick(struct swim *swim) {
    /* Backwards, because a member may be dropped. */
    for (size_t i = swim->directory.count; i-- > 0;) {
        struct swim_member *member = swim_member_at(swim, i);
        if (member) swim_probe_tick(swim, member);
    }
    if (swim->now_ns >= swim->next_period_ns) {
        swim->next_period_ns = swim->now_ns + swim->period_ns;
        /* Also when nothing has changed: no record with our name on it stays the newest. */
        swim->self.edition++;
        swim_probe_next(swim);
    }
    if (swim->now_ns >= swim->next_exchange_ns) swim_exchange_begin(swim);
}

/* A step that comes long after its deadline shows that this node was paused, or starved. The
 * answers may be waiting in its sockets, so it takes a moment more to read them. */
static void notice_stall(struct swim *swim) {
    if (swim->now_ns <= swim->deadline_ns + swim->period_ns / 5) return;
    swim_tell(swim, SWIM_WAS_STALLED, 0, swim_ms_since(swim, swim->deadline_ns));
    swim_excuse_silence(swim, swim->now_ns - swim->deadline_ns + swim->period_ns / 5);
}

static uint64_t earlier(uint64_t a_ns, uint64_t b_ns) { return a_ns < b_ns ? a_ns : b_ns; }

static uint64_t next_deadline_ns(const struct swim *swim) {
    uint64_t next_ns = earlier(swim->next_period_ns, swim->next_exchange_ns);
    for (size_t i = 0; i < swim->directory.count; i++) {
        const struct swim_member *member = swim_member_at(swim, i);
        if (member) next_ns = earlier(next_ns, earlier(member->retry_ns, member->due_ns));
    }
    return next_ns > swim->now_ns ? next_ns : swim->now_ns;
}

void swim_step(struct swim *swim, const struct swim_event *event, struct swim_update *update) {
    assert(event->now_ns >= swim->now_ns);
    swim->now_ns = event->now_ns;
    swim->wall_ns = event->wall_ns;
    swim->update = update;
    notice_stall(swim);
    switch (event->type) {
    case SWIM_TICK:
        tick(swim);
        break;
    case SWIM_RECEIVE:
        receive(swim, event->message);
        break;
    case SWIM_UPDATE:
        swim_update_self(swim, event->record);
        break;
    case SWIM_SEED:
        swim_seed(swim, event->record);
        break;
    case SWIM_FORGET:
        swim_forget(swim, event->record->id);
        break;
    }
    swim->deadline_ns = next_deadline_ns(swim);
    swim->update = NULL;
}

void swim_check_invariants(const struct swim *swim) {
    const struct node_directory *directory = &swim->directory;
    assert(directory->count <= NODE_DIRECTORY_MAX);
    assert(node_directory_find(directory, swim->self.record.id) == &swim->self);
    assert(swim->self.health == NODE_ALIVE && swim->self.incarnation > 0);
    for (size_t i = 0; i < swim->forgotten_count; i++)
        assert(!node_directory_find(directory, swim->forgotten[i]));
    for (size_t i = 0; i < directory->count; i++) {
        const struct node_entry *entry = directory->entries[i];
        const struct swim_member *member = swim_member_at(swim, i);
        assert(i == 0 || directory->entries[i - 1]->record.id < entry->record.id);
        if (!member) continue;
        assert(entry->incarnation > 0 || (member->seeded && entry->health != NODE_ALIVE));
        assert(entry->incarnation > 0 || member->tellings_left == 0);
        bool is_probed = member->retry_ns != SWIM_NEVER, is_due = member->due_ns != SWIM_NEVER;
        if (entry->health == NODE_ALIVE)
            assert(is_probed == is_due && "a living member has both retry_ns and due_ns, or none");
        else
            assert(!is_probed && "a suspect or dead member has no retry_ns");
        if (entry->health == NODE_SUSPECT) assert(is_due && "a suspect has a due_ns"); /* 3 */
    }
}
