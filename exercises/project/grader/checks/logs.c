/* logs.c - the rules for a node's log and commit index. */
#include <utlist.h>

#include "moments.h"
#include "replicas.h"

static unsigned count_holders(unsigned node, struct position entry) {
    unsigned count = 0;
    FOR_EACH_MEMBER(member, node) count += holds(&replicas[member], entry);
    return count;
}

void logs_read(struct change *change) {
    struct replica *replica = change->replica;
    const struct report *now = &replica->report, *old = &change->old;
    struct group *group = change->group;
    while (replica->term_count <= now->last_index) {
        MEM_GROW(replica->terms, replica->term_count, replica->term_capacity);
        replica->terms[replica->term_count++] = 0;
    }
    while (group->slot_count <= now->last_index) {
        MEM_GROW(group->slots, group->slot_count, group->slot_capacity);
        group->slots[group->slot_count++] = (struct slot){0};
    }
    bool rereads = replica->has_restarted || now->snapshot_index != old->snapshot_index;
    uint64_t first = rereads || old->commit_index < now->snapshot_index ? now->snapshot_index
                                                                        : old->commit_index;
    change->first_new = now->last_index + 1;
    if (now->last_index < old->last_index)
        change->removed = (struct position){change->first_new, replica->terms[change->first_new]};
    for (uint64_t index = now->last_index; index >= first && index > 0; index--) {
        uint64_t term = now->term_at(now->log, index);
        bool had = index >= old->snapshot_index && index <= old->last_index;
        if (had && replica->terms[index] == term) continue;
        if (had) change->removed = (struct position){index, replica->terms[index]};
        replica->terms[index] = term;
        change->first_new = index;
        if (!replica->has_restarted)
            group->slots[index].stored_us[change->node % GROUP_SIZE] = cluster_now_us();
    }
}

[[noreturn]] static void fail_matching(const struct change *change, uint64_t index,
                                       const struct version *known) {
    const struct replica *replica = change->replica;
    bool follows_snapshot = index > 1 && index - 1 == replica->report.snapshot_index;
    const char *advice = "A follower must check the index and term of the preceding entry, and "
                         "remove a conflicting entry with all that follow it.";
    if (follows_snapshot)
        advice = "That is the last entry of its snapshot. A snapshot must keep that entry's term, "
                 "and the entries after it may stay only if the log had that entry.";
    else if (replica->has_restarted)
        advice = "It has just recovered this log from its disk.";
    const char *witness = known->node == change->node ? "Earlier, in its own log,"
                                                      : mem_printf("On node %u", known->node);
    invariants_blame_entry(change->node, index);
    invariants_fail(follows_snapshot ? "" : step_of(change, "3.3"), change->node,
                    "logs that share an entry are identical up to it",
                    "Node %u has " ENTRY " after one of term %" PRIu64
                    ". %s it came after one of term %" PRIu64 ". %s",
                    change->node, index, replica->terms[index], replica->terms[index - 1], witness,
                    known->previous_term, advice);
}

static void check_matching(const struct change *change, uint64_t index) {
    const uint64_t *terms = change->replica->terms;
    struct version *known;
    LL_SEARCH_SCALAR(change->group->slots[index].versions, known, term, terms[index]);
    if (!known) {
        known = MEM_NEW(struct version);
        *known = (struct version){terms[index], terms[index - 1], .node = change->node};
        LL_PREPEND(change->group->slots[index].versions, known);
    } else if (known->previous_term != terms[index - 1]) {
        fail_matching(change, index, known);
    }
}

static const char *describe_loss(const struct change *change) {
    const struct replica *replica = change->replica;
    const char *when = replica->has_restarted ? "In a restart"
                       : replica->report.snapshot_index != change->old.snapshot_index
                           ? "With a new snapshot"
                           : mem_printf("In term %" PRIu64, replica->report.term);
    return mem_printf("%s, node %u lost " ENTRY ". Its log ended with " ENTRY
                      ", and now ends with " ENTRY ".",
                      when, change->node, ENTRY_OF(change->removed), ENTRY_OF(change->old_last),
                      ENTRY_OF(last_of(replica)));
}

static bool leader_has_removed_entry(const struct change *change) {
    uint64_t term = change->replica->report.term;
    /* Entries of one term come from one leader, so they cannot conflict with each other. */
    if (change->old_last.term == term) return true;
    FOR_EACH_MEMBER(member, change->node) {
        const struct replica *leader = &replicas[member];
        if (leader->report.role == REPORT_LEADER && leader->report.term == term &&
            change->old.term == term && change->removed.index > leader->report.snapshot_index &&
            holds(leader, change->removed))
            return true;
    }
    return false;
}

static void check_removal(const struct change *change) {
    const struct replica *replica = change->replica;
    const struct group *group = change->group;
    bool is_replaced = change->first_new <= replica->report.last_index;
    const char *advice = "A message that arrives late or twice must not shorten the log.";
    if (replica->has_restarted)
        advice = "An entry must be durable before it is acknowledged or counted, and both "
                 "compaction and recovery must keep it.";
    else if (replica->report.snapshot_index != change->old.snapshot_index)
        advice = "Entries that follow from a snapshot must stay, also if it arrives late.";
    else if (is_replaced)
        advice = "Has it accepted entries from the leader of an earlier term?";
    if (!replica->has_restarted && leader_has_removed_entry(change))
        invariants_fail(step_of(change, is_replaced ? "" : "3.3"), change->node,
                        "a node removes entries only where they conflict with its leader's",
                        "%s Its leader has that entry. %s", describe_loss(change), advice);
    if (count_holders(change->node, group->committed) > group_size() / 2) return;
    invariants_blame_entry(change->node, change->removed.index);
    invariants_fail(step_of(change, ""), change->node, "a committed entry stays on a majority",
                    "%s But node %u has committed up to " ENTRY ". %s", describe_loss(change),
                    group->committed_by, ENTRY_OF(group->committed), advice);
}

static void check_log(const struct change *change) {
    const struct replica *replica = change->replica;
    const struct report *now = &replica->report;
    const struct group *group = change->group;
    unsigned node = change->node;
    if (last_of(replica).term > now->term)
        invariants_fail(step_of(change, ""), node, "no entry has a later term than its node",
                        "Node %u is in term %" PRIu64 ", and has " ENTRY ".", node, now->term,
                        ENTRY_OF(last_of(replica)));
    const struct slot *base = &group->slots[now->snapshot_index];
    if (base->is_committed && base->committed_term != replica->terms[now->snapshot_index])
        invariants_fail(
            "", node, "a snapshot keeps the index and term of its last entry",
            "The snapshot of node %u ends with " ENTRY ", but that entry has term %" PRIu64 ".",
            node, now->snapshot_index, replica->terms[now->snapshot_index], base->committed_term);
    if (change->removed.index > 0) check_removal(change);
    for (uint64_t index = change->first_new; index <= now->last_index; index++)
        if (index > now->snapshot_index) check_matching(change, index);
}

static void check_new_commit(const struct change *change, struct position entry) {
    const struct report *now = &change->replica->report;
    unsigned node = change->node, holders = count_holders(node, entry);
    bool leads = now->role == REPORT_LEADER;
    if (holders <= group_size() / 2)
        invariants_fail(step_of(change, "3.3"), node, "only an entry on a majority is committed",
                        "Node %u has committed " ENTRY ", which %u of %u nodes have. %s", node,
                        ENTRY_OF(entry), holders, group_size(),
                        leads ? "It is the leader: check what followers acknowledge, how it sets "
                                "their match indexes, and how it counts them."
                              : "It is not the leader, and no leader has committed that far.");
    if (leads && change->old.role == REPORT_LEADER && entry.term < now->term &&
        holders < group_size())
        invariants_fail("3.5", node, "a leader counts replicas only for entries of its own term",
                        "Node %u leads term %" PRIu64 ", and has committed " ENTRY
                        ". A later leader could still overwrite it (Figure 8).",
                        node, now->term, ENTRY_OF(entry));
    change->group->committed = entry;
    change->group->committed_in_term = now->term;
    change->group->committed_by = node;
    moment_happens(MOMENT_COMMITS, node, 0);
}

static void check_commit(const struct change *change) {
    const struct replica *replica = change->replica;
    const struct report *now = &replica->report;
    uint64_t commit =
        now->commit_index > now->snapshot_index ? now->commit_index : now->snapshot_index;
    if (commit > now->last_index)
        invariants_fail(
            step_of(change, "3.3"), change->node, "a node commits only entries that it has",
            "The commit index of node %u is %" PRIu64 ", but its log ends with " ENTRY ".",
            change->node, commit, ENTRY_OF(last_of(replica)));
    if (commit > change->group->committed.index)
        check_new_commit(change, (struct position){commit, replica->terms[commit]});
    uint64_t first = replica->has_restarted ? 0 : change->old.commit_index;
    for (uint64_t index = commit; index >= first && index >= now->snapshot_index && index > 0;
         index--) {
        struct slot *slot = &change->group->slots[index];
        if (slot->is_committed && slot->committed_term != replica->terms[index]) {
            invariants_blame_entry(change->node, index);
            invariants_fail(step_of(change, "3.3"), change->node,
                            "all nodes commit the same entry at each index",
                            "Node %u has committed " ENTRY ", but the group has committed one of "
                            "term %" PRIu64 " there. A follower may commit only as far as its log "
                            "is known to match the leader's.",
                            change->node, index, replica->terms[index], slot->committed_term);
        }
        slot->is_committed = true;
        slot->committed_term = replica->terms[index];
    }
}

void logs_check(const struct change *change) {
    check_log(change);
    check_commit(change);
}
