/* swim_internal.h - the state of the gossip core, and what its files ask of each other.
 *
 * The health of a member changes in three functions, and nowhere else:
 *
 *     from              to        by              because
 *     alive             suspect   swim_suspect    our probe failed, or somebody else's did
 *     suspect           dead      declare_dead    it has not objected in time
 *     suspect or dead   alive     swim_acquit     it is alive in a later incarnation */
#ifndef CAIRN_SWIM_INTERNAL_H
#define CAIRN_SWIM_INTERNAL_H

#include "mem.h"
#include "phi_accrual.h"
#include "prng.h"
#include "swim.h"

#define SWIM_NEVER UINT64_MAX

/* Another node. */
struct swim_member {
    struct node_entry entry;
    bool seeded;       /* our owner vouches for it */
    uint64_t heard_ns; /* its last message to us; 0: we know it from hearsay */

    /* When its silence has the next consequence: an alive one is suspected, a suspect dies, a dead
     * one is dropped. SWIM_NEVER: nothing is expected of it. */
    uint64_t due_ns;

    /* Pings and suspicion. */
    uint64_t round;       /* the last in which it was probed */
    uint64_t probed_ns;   /* when the last probe began */
    uint64_t answered_ns; /* when the last one began that was answered */
    uint64_t retry_ns;    /* when to ask for help; SWIM_NEVER: no probe is waiting */
    struct phi_accrual link;

    /* Rumours and refutation. */
    unsigned tellings_left; /* how often its entry is still to be passed on */
    bool is_behind;         /* it last spoke of itself in older terms than its entry here */
};

struct swim {
    struct node_entry self;
    struct node_directory directory; /* `self`, and the entries of the members */
    uint64_t *forgotten;
    size_t forgotten_count, forgotten_capacity;
    char contacts[SWIM_CONTACTS_MAX][NODE_ADDRESS_MAX];
    size_t contact_count;

    uint64_t period_ns;
    uint64_t next_period_ns;
    uint64_t round;
    struct phi_accrual all_links;
    uint64_t next_exchange_ns;
    uint64_t join_wait_ns; /* until the next attempt; 0: an exchange has been answered */
    uint64_t deadline_ns;

    bool plain;
    struct prng prng;
    swim_listener listener;
    void *listener_arg;

    /* Of the step that is running. */
    uint64_t now_ns, wall_ns;
    struct swim_update *update;
};

/* ---- swim.c --------------------------------------------------------------------------------- */

/* Each fills in the recipient and the news. */
void swim_send(struct swim *swim, const struct swim_member *to, enum swim_message_type type,
               struct swim_probe probe);
void swim_send_to_contact(struct swim *swim, const char *address);
void swim_answer(struct swim *swim, const struct swim_message *question,
                 enum swim_message_type type);
void swim_report(struct swim *swim, const struct swim_member *member, enum node_change change);

/* ---- swim_members.c ------------------------------------------------------------------------- */

/* The member with an entry, at a position of the directory, with an id. NULL: ourselves, or
 * nobody. */
static inline struct swim_member *swim_member_of(const struct swim *swim,
                                                 struct node_entry *entry) {
    return entry && entry != &swim->self ? CONTAINER_OF(entry, struct swim_member, entry) : NULL;
}
static inline struct swim_member *swim_member_at(const struct swim *swim, size_t position) {
    return swim_member_of(swim, swim->directory.entries[position]);
}
static inline struct swim_member *swim_member_find(const struct swim *swim, uint64_t id) {
    return swim_member_of(swim, node_directory_find(&swim->directory, id));
}

/* Enters it as alive, in incarnation 0. NULL: it was forgotten, or there is no room. */
struct swim_member *swim_member_add(struct swim *swim, const struct node_record *record,
                                    bool may_displace);
void swim_member_drop(struct swim *swim, struct swim_member *member);
/* Enters those whom the message names and we do not know. A plain core reads no more than that. */
void swim_meet(struct swim *swim, const struct swim_message *message);
void swim_seed(struct swim *swim, const struct node_record *record);
void swim_forget(struct swim *swim, uint64_t id);
bool swim_is_forgotten(const struct swim *swim, uint64_t id);

typedef bool (*swim_filter)(const struct swim *swim, const struct swim_member *member);
size_t swim_count(const struct swim *swim, swim_filter fits);
/* Up to `wanted` different members that fit, at random. Returns how many. */
size_t swim_choose(struct swim *swim, swim_filter fits, struct swim_member **out, size_t wanted);
/* log2 of the size of the cluster, rounded up: about the periods that news needs to reach all. */
unsigned swim_spread_periods(const struct swim *swim);

/* ---- swim_probe.c --------------------------------------------------------------------------- */

void swim_probe_next(struct swim *swim);
/* Acts on the member's two times, if they have come. May drop it. */
void swim_probe_tick(struct swim *swim, struct swim_member *member);
/* We did not run for so long. */
void swim_excuse_silence(struct swim *swim, uint64_t lost_ns);
void swim_probe_heard_from(struct swim *swim, struct swim_member *member);
void swim_receive_ping_request(struct swim *swim, const struct swim_message *message);
void swim_receive_ack(struct swim *swim, const struct swim_message *message);
/* Starts the time in which it may object, anew if it is suspect already. */
void swim_suspect(struct swim *swim, struct swim_member *member, uint64_t silent_since_ns);
void swim_acquit(struct swim_member *member);

/* ---- swim_rumour.c -------------------------------------------------------------------------- */

void swim_spread(const struct swim *swim, struct swim_member *member);
/* What a ping or an ack carries. `to` may be NULL. Returns how many entries. */
size_t swim_gather_news(struct swim *swim, const struct swim_member *to,
                        struct node_entry out[SWIM_NEWS_MAX]);
void swim_hear_news(struct swim *swim, const struct swim_message *message);
void swim_update_self(struct swim *swim, const struct node_record *record);

/* ---- swim_exchange.c ------------------------------------------------------------------------ */

void swim_exchange_begin(struct swim *swim);
/* What an exchange carries; `out` has room for the whole directory. Returns how many entries. */
size_t swim_gather_all(const struct swim *swim, struct node_entry *out);
void swim_receive_exchange_reply(struct swim *swim);

/* ---- swim_trace.c --------------------------------------------------------------------------- */

void swim_tell(const struct swim *swim, enum swim_decision_type type, uint64_t peer,
               uint64_t number);

static inline uint64_t swim_ms_since(const struct swim *swim, uint64_t then_ns) {
    return (swim->now_ns - then_ns) / 1000000;
}

#endif
