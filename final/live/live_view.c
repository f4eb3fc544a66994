/* live_view.c - what `show` shows: the ranges, their votes, Raft's roles, and what gossip believes.
 *
 * Each is a list of facts, a sentence a line, made anew after every event from what the nodes have
 * in memory. The terminal says those that are new. So a state that lasts for one round trip, such
 * as a joint configuration, leaves a line that a reader can study and a scenario can expect. The
 * same goes to the page as a table. */
#include <inttypes.h>
#include <string.h>

#include "json_string.h"
#include "live_internal.h"

enum { GROUPS_MAX = 16 }; /* more are not shown */

/* ---- the Raft groups ------------------------------------------------------------------------- */

/* As the replica sees it that is furthest ahead. */
struct group {
    uint64_t id, node;
    const struct raft *raft;
    const struct local_range *range; /* NULL: it is the clock */
};

struct groups {
    struct group items[GROUPS_MAX]; /* the clock, then the ranges in the order of their keys */
    size_t count;
};

static bool is_ahead(const struct raft *raft, const struct raft *other) {
    struct raft_status a = raft_status(raft), b = raft_status(other);
    if (a.term != b.term) return a.term > b.term;
    if ((a.role == RAFT_LEADER) != (b.role == RAFT_LEADER)) return a.role == RAFT_LEADER;
    return a.last_index > b.last_index;
}

static bool comes_before(const struct group *a, const struct group *b) {
    if (!a->range || !b->range) return !a->range;
    return slice_compare(a->range->descriptor->start, b->range->descriptor->start) < 0;
}

static void note_replica(struct groups *groups, struct group seen) {
    for (size_t i = 0; i < groups->count; i++) {
        if (groups->items[i].id != seen.id) continue;
        if (is_ahead(seen.raft, groups->items[i].raft)) groups->items[i] = seen;
        return;
    }
    if (groups->count == GROUPS_MAX) return;
    size_t at = groups->count++;
    for (; at > 0 && comes_before(&seen, &groups->items[at - 1]); at--)
        groups->items[at] = groups->items[at - 1];
    groups->items[at] = seen;
}

static void find_groups(const struct live *live, struct groups *out) {
    out->count = 0;
    for (uint64_t id = 1; id <= live->node_count; id++) {
        struct cairn_node *node = live_node(live, id);
        const struct ranges *ranges = node ? cairn_node_ranges(node) : NULL;
        if (!ranges) continue;
        struct replica *clock = cairn_node_clock(node);
        if (clock) note_replica(out, (struct group){RANGE_ID_CLOCK, id, replica_raft(clock), NULL});
        for (size_t i = 0; i < ranges_count(ranges); i++) {
            const struct local_range *range = ranges_at(ranges, i);
            note_replica(out, (struct group){range->id, id, replica_raft(range->replica), range});
        }
    }
}

/* 0: none. */
static uint64_t leader_of(const struct group *group) {
    return raft_status(group->raft).role == RAFT_LEADER ? group->node : 0;
}

static const struct raft_member *member_on(const struct group *group, uint64_t node) {
    return raft_configuration_find(raft_configuration(group->raft), node);
}

static bool awaits_decision(const struct group *group) {
    return group->range && store_status(group->range->store).undecided > 0;
}

static void print_name(const struct group *group, struct buf *out) {
    if (group->range)
        buf_printf(out, "range %" PRIu64, group->id);
    else
        buf_append_string(out, "the clock");
}

/* ---- facts ----------------------------------------------------------------------------------- */

static void state_range(const struct live *live, const struct group *group, struct buf *out) {
    if (group->range) {
        buf_printf(out, "range %" PRIu64 ": ", group->id);
        live_print_span(group->range->descriptor, out);
        buf_append_byte(out, '\n');
    }
    print_name(group, out);
    buf_append_string(out, " is on nodes");
    for (uint64_t id = 1; id <= live->node_count; id++) {
        const struct raft_member *member = member_on(group, id);
        if (member) buf_printf(out, " %" PRIu64, id);
        if (member && member->suffrage != RAFT_VOTER)
            buf_printf(out, "(%s)", raft_suffrage_name(member->suffrage));
    }
    buf_append_byte(out, '\n');
    if (leader_of(group) == 0) return;
    print_name(group, out);
    buf_printf(out, " is led by node %" PRIu64 "\n", leader_of(group));
}

/* Only a leader knows. */
static void state_vote(const struct group *group, struct buf *out) {
    if (!group->range || leader_of(group) == 0) return;
    buf_printf(out, "range %" PRIu64 " %s\n", group->id,
               awaits_decision(group) ? "has voted yes, and keeps the latches"
                                      : "has nothing undecided");
}

/* In range 16, and in the words of the playground of 04-raft. */
static void state_role(const struct live *live, uint64_t node, struct buf *out) {
    const struct raft *raft = sim_cluster_raft(&live->cluster, live_machine(node));
    if (!raft) return;
    struct raft_status status = raft_status(raft);
    buf_printf(out, "node %" PRIu64 " ", node);
    if (status.role == RAFT_LEADER)
        buf_append_string(out, "has a majority of votes, and leads");
    else if (status.role == RAFT_CANDIDATE)
        buf_append_string(out, "starts an election, and votes for itself");
    else if (status.role != RAFT_FOLLOWER)
        buf_append_string(out, "times out, and starts a pre-vote");
    else if (status.leader != 0)
        buf_printf(out, "follows node %" PRIu64, status.leader);
    else if (status.vote != 0 && status.vote != node)
        buf_printf(out, "has voted for node %" PRIu64, status.vote);
    else
        buf_append_string(out, "knows no leader");
    buf_printf(out, " in term %" PRIu64 "\n", status.term);
}

/* NULL: the node is off, or has not heard of the other. */
static const struct node_entry *belief(const struct live *live, uint64_t node, uint64_t other) {
    const struct cairn_node *believer = live_node(live, node);
    const struct node_directory *directory = believer ? cairn_node_directory(believer) : NULL;
    const struct node_entry *entry = directory ? node_directory_find(directory, other) : NULL;
    return entry && entry->incarnation > 0 ? entry : NULL;
}

static void print_belief(const struct node_entry *entry, struct buf *out) {
    buf_printf(out, "%s/%" PRIu64, node_health_name(entry->health), entry->incarnation);
}

static void state_beliefs(const struct live *live, uint64_t node, struct buf *out) {
    const char *comma = "";
    if (!belief(live, node, node)) return;
    buf_printf(out, "node %" PRIu64 " believes:", node);
    for (uint64_t other = 1; other <= live->node_count; other++) {
        if (!belief(live, node, other)) continue;
        buf_printf(out, "%s %" PRIu64 " ", comma, other);
        print_belief(belief(live, node, other), out);
        comma = ",";
    }
    buf_append_byte(out, '\n');
}

static bool has_line(struct slice text, struct slice line) {
    while (text.len > 0)
        if (slice_equal(live_take_line(&text), line)) return true;
    return false;
}

void live_view_look(struct live *live) {
    struct groups groups = {.count = 0};
    buf_swap(&live->facts, &live->old_facts);
    buf_clear(&live->facts);
    if (live->shown & (SHOW_RANGES | SHOW_VOTES)) find_groups(live, &groups);
    for (size_t i = 0; i < groups.count; i++) {
        if (live->shown & SHOW_RANGES) state_range(live, &groups.items[i], &live->facts);
        if (live->shown & SHOW_VOTES) state_vote(&groups.items[i], &live->facts);
    }
    for (uint64_t id = 1; (live->shown & SHOW_GOSSIP) && id <= live->node_count; id++)
        state_beliefs(live, id, &live->facts);
    for (uint64_t id = 1; (live->shown & SHOW_RAFT) && id <= live->node_count; id++)
        state_role(live, id, &live->facts);
    struct slice facts = buf_slice(&live->facts), old = buf_slice(&live->old_facts);
    if (slice_equal(facts, old)) return;
    while (facts.len > 0) {
        struct slice fact = live_take_line(&facts);
        if (!has_line(old, fact)) live_say(live, "", fact);
    }
}

/* ---- the table ------------------------------------------------------------------------------- */

static const char *part_in(const struct live *live, const struct group *group, uint64_t node) {
    const struct raft_member *member = member_on(group, node);
    if (!member) return "";
    if (member->suffrage != RAFT_VOTER) return raft_suffrage_name(member->suffrage);
    if (!live_node(live, node)) return "off";
    if (leader_of(group) != node) return "follower";
    return awaits_decision(group) ? "prepared" : "leader";
}

static void append_group_row(const struct live *live, const struct group *group, struct buf *out) {
    buf_append_string(out, "[\"");
    print_name(group, out);
    buf_append_string(out, "\",");
    struct buf span = BUF_INIT;
    if (group->id == CAIRN_SYSTEM_RANGE)
        buf_append_string(&span, "the catalog");
    else if (group->range)
        live_print_span(group->range->descriptor, &span);
    json_string_append(out, buf_slice(&span));
    buf_deinit(&span);
    for (uint64_t id = 1; id <= live->node_count; id++)
        buf_printf(out, ",\"%s\"", part_in(live, group, id));
    buf_append_string(out, "],");
}

static void append_gossip_row(const struct live *live, uint64_t other, struct buf *out) {
    buf_printf(out, "[\"thinks node %" PRIu64 " is\",\"", other);
    for (uint64_t id = 1; id <= live->node_count; id++) {
        buf_append_string(out, "\",\"");
        if (belief(live, id, other)) print_belief(belief(live, id, other), out);
    }
    buf_append_string(out, "\"],");
}

void live_view_table(const struct live *live, struct buf *out) {
    struct groups groups = {.count = 0};
    if (live->shown & (SHOW_RANGES | SHOW_VOTES)) find_groups(live, &groups);
    buf_append_byte(out, '[');
    for (size_t i = 0; i < groups.count; i++)
        append_group_row(live, &groups.items[i], out);
    for (uint64_t id = 1; (live->shown & SHOW_GOSSIP) && id <= live->node_count; id++)
        append_gossip_row(live, id, out);
    if (out->data[out->len - 1] == ',') out->len--;
    buf_append_byte(out, ']');
}
