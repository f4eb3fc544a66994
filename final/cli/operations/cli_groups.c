/* cli_groups.c - see the header. Each node tells its groups in ascending order of their ids, so the
 * lists are merged in one pass. */
#include "cli_groups.h"

#include <inttypes.h>
#include <stdio.h>

#include "cairn_node.h"
#include "cli_range_name.h"
#include "cli_table.h"
#include "cli_text.h"
#include "mem.h"
#include "node_warnings.h"

/* ---- gathering ------------------------------------------------------------------------------ */

struct gathering {
    const NodeStatus *const *nodes;
    size_t count;
    size_t *next;             /* by node: the place in its list */
    const GroupStatus **said; /* by node: of the group at hand; NULL: nothing */
};

/* Fills `said` for the next group. False: there are no more. */
static bool take_next_group(struct gathering *all) {
    const GroupStatus *lowest = NULL;
    for (size_t i = 0; i < all->count; i++) {
        const NodeStatus *node = all->nodes[i];
        all->said[i] = node && all->next[i] < node->n_groups ? node->groups[all->next[i]] : NULL;
        if (all->said[i] && (!lowest || all->said[i]->group < lowest->group)) lowest = all->said[i];
    }
    for (size_t i = 0; i < all->count; i++) {
        if (all->said[i] && all->said[i]->group == lowest->group)
            all->next[i]++;
        else
            all->said[i] = NULL;
    }
    return lowest != NULL;
}

/* A node that was away may still tell of a replica that has been moved since. */
static const GroupStatus *furthest_ahead(const struct gathering *all) {
    const GroupStatus *best = NULL;
    for (size_t i = 0; i < all->count; i++)
        if (all->said[i] && (!best || all->said[i]->commit_index > best->commit_index))
            best = all->said[i];
    return best;
}

static bool is_voter(const GroupStatus *status, uint64_t node_id) {
    for (size_t i = 0; i < status->n_voters; i++)
        if (status->voters[i] == node_id) return true;
    return false;
}

static struct cli_group see_group(const struct gathering *all, struct cli_share *shares) {
    const GroupStatus *best = furthest_ahead(all);
    struct cli_group group = {
        .id = best->group, .commit = best->commit_index, .voters = best->n_voters};
    bool is_clock = group.id == CAIRN_CLOCK_GROUP;
    size_t leader = all->count;
    for (size_t i = 0; i < all->count; i++)
        if (all->said[i] && all->said[i]->term > group.term) group.term = all->said[i]->term;
    for (size_t i = 0; i < all->count; i++) {
        const GroupStatus *said = all->said[i];
        if (!said) continue;
        uint64_t node_id = all->nodes[i]->node_id;
        if (said->leader == node_id && said->term == group.term) leader = i;
        if (!is_voter(best, node_id)) continue;
        uint64_t lag = group.commit > said->applied_index ? group.commit - said->applied_index : 0;
        uint32_t storage = all->nodes[i]->storage;
        group.voters_up++;
        group.voters_connected += !all->nodes[i]->cut_off;
        group.voters_storing += storage != STORAGE_FULL;
        group.voters_syncing += !node_disk_hangs(all->nodes[i]);
        group.voters_leading += storage != STORAGE_LOW && storage != STORAGE_FULL;
        shares[i].replicas++;
        shares[i].holds_clock |= is_clock;
        if (lag > group.lag) group.lag = lag;
        if (lag > shares[i].lag) shares[i].lag = lag;
    }
    /* A leader that sleeps does not notice that its majority is gone. */
    if (leader == all->count || group.voters_up <= group.voters / 2) return group;
    group.leader = all->nodes[leader]->node_id;
    shares[leader].leads++;
    shares[leader].leads_clock |= is_clock;
    return group;
}

struct cli_groups cli_groups_gather(const NodeStatus *const *nodes, size_t count,
                                    struct arena *arena) {
    struct cli_groups groups = {.shares = ARENA_ARRAY(arena, struct cli_share, count)};
    struct gathering all = {.nodes = nodes,
                            .count = count,
                            .next = ARENA_ARRAY(arena, size_t, count),
                            .said = ARENA_ARRAY(arena, const GroupStatus *, count)};
    while (take_next_group(&all)) {
        ARENA_GROW(arena, groups.items, groups.count);
        groups.items[groups.count++] = see_group(&all, groups.shares);
    }
    return groups;
}

/* ---- printing ------------------------------------------------------------------------------- */

void cli_groups_print_verdict(const struct cli_groups *groups, struct buf *out) {
    const struct cli_group *clock = NULL;
    size_t leaderless = 0, short_handed = 0;
    for (size_t i = 0; i < groups->count; i++) {
        const struct cli_group *group = &groups->items[i];
        if (group->id == CAIRN_CLOCK_GROUP) clock = group;
        leaderless += group->leader == 0;
        short_handed += group->voters_up < group->voters;
    }
    buf_printf(out, "%zu range%s: %zu without a leader, %zu with too few replicas up%s\n",
               groups->count, cli_plural(groups->count), leaderless, short_handed,
               clock && clock->leader != 0 ? "" : "; the timestamp oracle has no leader");
}

static void add_row(struct cli_table *table, const struct cli_group *group) {
    cli_table_printf(table, "%s", cli_range_name(group->id).text);
    if (group->leader != 0)
        cli_table_printf(table, "%" PRIu64, group->leader);
    else
        cli_table_printf(table, "-");
    cli_table_printf(table, "%zu of %zu", group->voters_up, group->voters);
    cli_table_printf(table, "%" PRIu64, group->term);
    cli_table_printf(table, "%" PRIu64, group->commit);
    cli_table_printf(table, "%" PRIu64, group->lag);
    cli_table_printf(table, "%" PRIu64, group->id);
}

void cli_groups_print_table(const struct cli_groups *groups) {
    static const char *const header[] = {"range",  "leader", "replicas up", "term",
                                         "commit", "lag",    "id"};
    struct cli_table table;
    cli_table_init_named(&table, header, ARRAY_LEN(header));
    for (size_t i = 0; i < ARRAY_LEN(header); i++)
        table.right_aligned[i] = true;
    for (size_t i = 0; i < groups->count; i++)
        add_row(&table, &groups->items[i]);
    cli_table_print(&table);
}
