/* live_state.c - the cluster of live.h as a JSON object, from which the page draws each frame. */
#include <inttypes.h>

#include "live_internal.h"
#include "raft_internal.h"

enum { ENTRIES_SHOWN = 8, MESSAGES_SHOWN = 48 };

static double ms_since_start(const struct live *live, uint64_t at_ns) {
    return ((double)at_ns - (double)live->start_ns) / (double)NS_PER_MS;
}

/* The last entries as [index, term, size in bytes]: stones on the pile. */
static void append_entries(const struct raft *raft, uint64_t last, struct buf *out) {
    struct raft_entry entry;
    const char *comma = "";
    uint64_t first = last > ENTRIES_SHOWN ? last - ENTRIES_SHOWN + 1 : 1;
    buf_append_string(out, ",\"entries\":[");
    for (uint64_t index = first; index <= last; index++) {
        if (!raft_entry_at(raft, index, &entry)) continue;
        buf_printf(out, "%s[%" PRIu64 ",%" PRIu64 ",%u]", comma, index, entry.term,
                   (unsigned)entry.size_bytes);
        comma = ",";
    }
    buf_append_byte(out, ']');
}

/* The time until its election timeout, in steps of 10 ms. A leader or a sleeping node has none. */
static void append_timeout(const struct live *live, const struct raft *raft, uint64_t machine,
                           struct buf *out) {
    uint64_t now_ns = env_now_ns(sim_env(live->cluster.sim, machine));
    if (raft_status(raft).role == RAFT_LEADER || raft_status(raft).asleep) return;
    uint64_t left_ns =
        raft->election_deadline_ns > now_ns ? raft->election_deadline_ns - now_ns : 0;
    buf_printf(out, ",\"timeout\":%" PRIu64, left_ns / (10 * NS_PER_MS) * 10);
}

static void append_node(const struct live *live, uint64_t id, struct buf *out) {
    const struct raft *raft = sim_cluster_raft(&live->cluster, live_machine(id));
    const char *zone = live->cluster.options[live_machine(id)].locality.zone;
    buf_printf(out, "{\"id\":%" PRIu64 ",\"up\":%s", id, live_node(live, id) ? "true" : "false");
    if (*zone != '\0') buf_printf(out, ",\"zone\":\"%s\"", zone);
    if (raft) {
        struct raft_status status = raft_status(raft);
        buf_printf(out,
                   ",\"role\":\"%s\",\"term\":%" PRIu64 ",\"vote\":%" PRIu64 ",\"leader\":%" PRIu64
                   ",\"commit\":%" PRIu64 ",\"applied\":%" PRIu64 ",\"last\":%" PRIu64,
                   raft_role_name(status.role), status.term, status.vote, status.leader,
                   status.commit, status.applied, status.last_index);
        append_entries(raft, status.last_index, out);
        if (live->shown & SHOW_RAFT) append_timeout(live, raft, live_machine(id), out);
    }
    buf_append_byte(out, '}');
}

struct message_list {
    const struct live *live;
    struct buf *out;
    unsigned count;
};

/* [number, from, to, sent, arrives, bytes, label]; arrives -1: held behind a cut; node 0: the
 * terminal. */
static void append_message(void *arg, const struct sim_message *message) {
    struct message_list *list = arg;
    if (list->count == MESSAGES_SHOWN) return;
    buf_printf(list->out, "%s[%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%.3f,%.3f,%zu,\"%s\"]",
               list->count++ > 0 ? "," : "", message->number, live_node_on(message->from),
               live_node_on(message->to), ms_since_start(list->live, message->sent_ns),
               message->arrives_ns ? ms_since_start(list->live, message->arrives_ns) : -1.0,
               message->size_bytes, live_label_of(list->live, message->number));
}

void live_state(const struct live *live, struct buf *out) {
    const char *comma = "";
    buf_printf(out, "{\"ms\":%.3f,\"leader\":%" PRIu64 ",\"asking\":%s",
               ms_since_start(live, live_now_ns(live)), live_leader(live),
               live_is_asking(live) ? "true" : "false");
    buf_append_string(out, ",\"nodes\":[");
    for (uint64_t id = 1; id <= live->node_count; id++) {
        if (id > 1) buf_append_byte(out, ',');
        append_node(live, id, out);
    }
    buf_append_string(out, "],\"cut\":[");
    for (uint64_t a = 1; a <= live->node_count; a++)
        for (uint64_t b = a + 1; b <= live->node_count; b++) {
            if (!live->cut[a][b]) continue;
            buf_printf(out, "%s[%" PRIu64 ",%" PRIu64 "]", comma, a, b);
            comma = ",";
        }
    buf_append_string(out, "],\"messages\":[");
    struct message_list list = {.live = live, .out = out};
    sim_each_message(live->cluster.sim, append_message, &list);
    buf_append_string(out, "],\"table\":");
    live_view_table(live, out);
    buf_append_byte(out, '}');
}
