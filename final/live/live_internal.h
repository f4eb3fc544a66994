/* live_internal.h - the parts of the cluster of live.h. For these files and no one else:
 *
 *   live.c            the cluster, its time, and the commands
 *   live_terminal.c   what is said, and what a scenario expects to be said
 *   live_session.c    the clients that speak SQL
 *   live_errand.c     what an operator asks for: splits, merges, moves, tickets
 *   live_view.c       `show`: ranges, votes, gossip and Raft's roles, as news and as a table
 *   live_labels.c     `show`: the names of messages on the network
 *   live_inside.c     a look into one node: its engine, its directory of ranges
 *   live_state.c      all of it as JSON, for the page */
#ifndef CAIRN_LIVE_INTERNAL_H
#define CAIRN_LIVE_INTERNAL_H

#include "cli_answer.h"
#include "live.h"
#include "live_browser.h"
#include "rpc_client.h"
#include "sim_cluster.h"

enum { LIVE_FOUNDERS = 3, LIVE_NODES_MAX = 4, LIVE_SESSIONS = 6, LIVE_NAME_MAX = 16 };

/* What `show` has turned on. */
enum {
    SHOW_RANGES = 1,
    SHOW_VOTES = 2,
    SHOW_GOSSIP = 4,
    SHOW_MESSAGES = 8,
    SHOW_RAFT = 16,
    SHOW_ROUTING = 32
};
enum { SHOW_LABELS = SHOW_VOTES | SHOW_RAFT | SHOW_ROUTING, LIVE_LABELS = 32 };

struct live_label {
    uint64_t number, from, to; /* as in its sim_message */
    enum { LABEL_OTHER, LABEL_RAFT, LABEL_VOTE_REQUEST, LABEL_VOTE, LABEL_READ } kind;
    uint64_t request_id;     /* of a request whose reply gets a label; otherwise 0 */
    uint64_t range;          /* of such a request, and of its reply */
    hlc_timestamp timestamp; /* of a yes vote, and of a decision to commit; otherwise 0 */
    char text[32];
};

struct live_labels {
    struct live_label ring[LIVE_LABELS]; /* the latest */
    uint64_t count;
    uint64_t decoded; /* the highest message number so far */
};

struct live_terminal {
    struct buf text, log; /* for the caller of live.h */
    struct buf heard;     /* the lines of both since the last command, less those looked at */
    struct buf expected;  /* empty: nothing is */
    struct buf forbidden; /* until the next caption, a text in each line */
    uint64_t give_up_ns;
};

struct live_statement {
    struct slice sql;
    uint64_t rounds;  /* 0: once. Else so often, with the round's number in place of each $n */
    bool is_pipeline; /* Parse, Bind and Execute for each part between semicolons, and one Sync */
    bool in_background;
};

struct live_session {
    char name[LIVE_NAME_MAX]; /* empty: the terminal's own, which is the first; or not in use */
    struct sql_client *client;
    uint64_t node; /* that it asks */
    enum { SESSION_QUIET, SESSION_CONNECTING, SESSION_ASKING } state;
    uint64_t give_up_ns, dial_again_ns; /* while it is CONNECTING; 0: the dial is under way */
    uint64_t remark_ns;                 /* when it says that it waits; 0: it will not */
    struct live_statement statement;    /* its text is in `sql` */
    struct buf sql, round_sql;
    uint64_t round;
    struct cli_answer answer;
};

struct live_errand {
    enum { ERRAND_NONE, ERRAND_PAUSES, ERRAND_CALLS, ERRAND_DRAWS } state;
    uint64_t node; /* that is asked, or was last */
    struct metrics *metrics;
    struct rpc_context rpc;
    struct rpc_client *client;
    uint32_t method;
    struct buf payload;
    uint64_t again_ns, give_up_ns;
    struct error refusal; /* the most telling so far */
    struct ticket_wait ticket;
    hlc_timestamp last_ticket;
};

struct live {
    struct sim_cluster cluster;
    uint64_t node_count, start_ns;
    uint64_t it; /* the node that the last fault named; 0: none */
    bool cut[LIVE_NODES_MAX + 1][LIVE_NODES_MAX + 1];
    struct live_terminal terminal;
    struct live_session sessions[LIVE_SESSIONS];
    struct live_session *foreground; /* whose answer the last line waits for; or NULL */
    struct live_errand errand;
    struct live_browser browser;
    struct live_labels labels;
    unsigned shown;
    struct buf facts, old_facts; /* of what is shown, a line each */
};

/* The clients' machine comes after those of the founders, and so before that of node 4. */
static inline uint64_t live_machine(uint64_t node) { return node + (node > LIVE_FOUNDERS); }
/* 0: the clients', or none. */
static inline uint64_t live_node_on(uint64_t machine) {
    return machine == LIVE_FOUNDERS + 1 ? 0 : machine - (machine > LIVE_FOUNDERS);
}
static inline uint64_t live_now_ns(const struct live *live) {
    return sim_now_ns(live->cluster.sim);
}
/* NULL while it is off. */
static inline struct cairn_node *live_node(const struct live *live, uint64_t node) {
    return sim_node(live->cluster.sim, live_machine(node));
}
/* Of the range whose logs the page draws; 0: none. */
static inline uint64_t live_leader(const struct live *live) {
    return live_node_on(sim_cluster_leader(&live->cluster));
}

/* Each part has a function `_look`, which takes its next step if that is due. They are called after
 * every event of the simulation. */

/* ---- live_terminal.c ------------------------------------------------------------------------- */

/* Says each line of `text`, behind "NAME: " unless the name is empty. */
void live_say(struct live *live, const char *name, struct slice text);
/* Lets expectations see a whole line, which the terminal does not show. */
void live_terminal_hear(struct live *live, struct slice line);
/* For the log of the simulation, with the terminal as its argument. */
void live_terminal_log(void *arg, struct slice line);
void live_terminal_expect(struct live *live, const char *text);
void live_terminal_forbid(struct live *live, const char *text);
void live_terminal_look(struct live *live);
void live_terminal_deinit(struct live_terminal *terminal);

/* ---- live_session.c -------------------------------------------------------------------------- */

/* The session of that name, a new one if there is none. NULL: there are too many. */
struct live_session *live_session_named(struct live *live, struct slice name);
/* If it is connected elsewhere, or still waits, it hangs up first. */
void live_session_ask(struct live *live, struct live_session *session, uint64_t node,
                      const struct live_statement *statement);
void live_session_look(struct live *live, struct live_session *session);
void live_session_hang_up(struct live_session *session);
void live_session_deinit(struct live_session *session);

/* ---- live_errand.c --------------------------------------------------------------------------- */

/* One at a time: each gives up the one before it. The first asks the nodes in turn, until one
 * answers the method or refuses it for good. */
void live_errand_call(struct live *live, uint32_t method, const ProtobufCMessage *message);
void live_errand_draw(struct live *live, uint64_t node);
void live_errand_look(struct live *live);
void live_errand_stop(struct live_errand *errand);
void live_errand_deinit(struct live_errand *errand);

/* ---- live_labels.c --------------------------------------------------------------------------- */

/* Labels the messages that the last event has sent, and reports them in the order of sending. */
void live_labels_look(struct live *live);
/* Appends a line with the latest vote of each range that has sent one recently. */
void live_print_votes(const struct live *live, struct buf *out);
/* Of the sim_message with that number; "" if it has none. */
const char *live_label_of(const struct live *live, uint64_t number);

/* ---- live_view.c, live_inside.c -------------------------------------------------------------- */

/* Says the facts that are not in live->facts yet. */
void live_view_look(struct live *live);
/* Appends a JSON array of rows, each an array of texts: a name, a remark, and a cell a node. */
void live_view_table(const struct live *live, struct buf *out);

/* These append lines for people. The node is in the cluster. */
void live_print_versions(struct cairn_node *node, struct buf *out);
void live_print_keys(struct cairn_node *node, struct buf *out);
void live_print_directory(struct cairn_node *node, struct buf *out);
/* Parts of lines: "from /101/1/5 to the last", "12:00:00.020" and "12:00:00.020+3". */
void live_print_span(const struct range_descriptor *range, struct buf *out);
void live_print_time(uint64_t wall_ns, struct buf *out);
void live_print_ticket(hlc_timestamp ticket, struct buf *out);
/* The first line of `text` without its end, and `text` moved behind it. */
struct slice live_take_line(struct slice *text);

#endif
