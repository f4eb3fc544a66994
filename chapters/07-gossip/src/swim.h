/* swim.h - who is there, and who has stopped answering: the membership protocol, without I/O.
 *
 * After Das, Gupta and Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group
 * Membership Protocol" (2002). A node sends as many messages in a large cluster as in a small one:
 *
 *   swim_probe.c     Once a period a node pings one other. Without an answer it asks three more to
 *                    try. Still none: the node is suspect, and dead unless it objects in time.
 *   swim_rumour.c    News rides on those pings and their answers. A node that hears itself
 *                    suspected objects by raising its incarnation, which overrules all said before.
 *   swim_exchange.c  On joining, and now and then, two nodes tell each other all that they know.
 *   swim_members.c   Who is let into the directory, and who leaves it.
 *
 * Two things differ from the paper. Death is never taken on hearsay: it counts as a suspicion, and
 * every node waits for the objection itself, so that the halves of a healed partition do not bury
 * each other. And death is not final: a later incarnation overrules it.
 *
 * Invariants
 *  1. Once a period a node probes another, and in each round everybody who is not dead.
 *  2. A probe fails only when it has not been answered by any route, for a period at least, and for
 *     as long as earlier answers give reason to wait.
 *  3. A node is dead only after it was suspect here for a whole timeout, during which we ran.
 *  4. Only a node itself raises its incarnation, and in an entry the incarnation never falls.
 *  5. A node that is not alive becomes alive only by a later incarnation.
 *  6. Whatever was said of a node, it can overrule it.
 *  7. A message other than an exchange has at most SWIM_NEWS_MAX entries, and a piece of news is
 *     passed on O(log n) times.
 *  8. A node that was forgotten never returns to the directory.
 *
 * Members are trusted to mean well; one that does not can disturb the others while it goes on, but
 * leaves nothing behind that does not heal. Pure: time comes with the events, chance from a
 * seed. */
#ifndef CAIRN_SWIM_H
#define CAIRN_SWIM_H

#include "arena.h"
#include "node_directory.h"
#include "swim_trace.h"

enum {
    SWIM_RUMOURS_MAX = 8,
    SWIM_NEWS_MAX = SWIM_RUMOURS_MAX + 2, /* with the entries of sender and recipient */
    SWIM_CONTACTS_MAX = 16
};

enum swim_message_type {
    SWIM_PING,         /* to the target, from the prober or from a helper */
    SWIM_ACK,          /* back the way the ping came */
    SWIM_PING_REQUEST, /* from the prober to a helper */
    SWIM_EXCHANGE,     /* all that the sender knows */
    SWIM_EXCHANGE_REPLY
};

/* Says who wants to know of whom, and is repeated in every message that it causes, so that a helper
 * has nothing to remember. */
struct swim_probe {
    uint64_t prober, target;
    uint64_t began_ns; /* by the prober's clock */
};

struct swim_message {
    enum swim_message_type type;
    uint64_t to;             /* 0: whoever lives at the address */
    struct swim_probe probe; /* not in exchanges */
    /* At least one: the first is the sender's own. Their records pass node_record_check;
     * `silent_since_ns` does not travel. */
    const struct node_entry *news;
    size_t news_count;
};

/* ---- in ------------------------------------------------------------------------------------- */

enum swim_event_type {
    SWIM_TICK,    /* swim_deadline_ns has come; earlier does no harm */
    SWIM_RECEIVE, /* `message` */
    SWIM_UPDATE,  /* `record` is our own from now on */
    SWIM_SEED,    /* id and address of `record` belong to the cluster (gossip_seed) */
    SWIM_FORGET   /* the id of `record` does not, and never will */
};

struct swim_event {
    enum swim_event_type type;
    uint64_t now_ns;  /* monotonic */
    uint64_t wall_ns; /* since 1970; only bounds the incarnations that are believed */
    const struct swim_message *message;
    const struct node_record *record;
};

/* ---- out ------------------------------------------------------------------------------------ */

/* May be lost, late, or delivered twice. */
struct swim_letter {
    struct swim_message message;
    const char *address;
    bool is_answer; /* to the message of this step, for its sender; at most one is */
};

struct swim_change {
    enum node_change change;
    struct node_entry node; /* afterwards */
};

/* Zero-filled at first. Steps add to it; all that it points to is in its arena. */
struct swim_update {
    struct swim_letter *letters;
    size_t letter_count;
    struct swim_change *changes;
    size_t change_count;
    struct arena arena;
};

/* Frees what it holds; it is empty again. */
void swim_update_clear(struct swim_update *update);

/* ---- the core ------------------------------------------------------------------------------- */

struct swim;

struct swim_options {
    struct node_record self;
    uint64_t now_ns;
    uint64_t period_ns; /* all other times are multiples of it; > 0 */
    uint64_t seed;
    /* Pings and suspicion alone: it learns who is there, but neither tells nor hears what anybody
     * thinks of anybody. A suspicion is then never lifted. For the first lesson and its tests. */
    bool plain;
    swim_listener listener; /* may be NULL */
    void *listener_arg;
};

struct swim *swim_new(const struct swim_options *options);
void swim_free(struct swim *swim); /* NULL is fine */

/* An address at which to look for the cluster; copied. False: there are SWIM_CONTACTS_MAX
 * others. */
bool swim_add_contact(struct swim *swim, const char *address) MUST_CHECK;
/* Borrows from `event` only until it returns. */
void swim_step(struct swim *swim, const struct swim_event *event, struct swim_update *update);
/* When the next SWIM_TICK is due. Every step may change it. */
uint64_t swim_deadline_ns(const struct swim *swim);

/* Valid as long as the core; the entries of other nodes until the next step. */
const struct node_directory *swim_directory(const struct swim *swim);
const struct node_entry *swim_self(const struct swim *swim);

/* Asserts what must hold between two steps. */
void swim_check_invariants(const struct swim *swim);

#endif
