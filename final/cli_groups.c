/* cli_groups.c - what all nodes say of their ranges, as one table: a row a range, and one for the
 * clock. */
#include <inttypes.h>
#include <stdio.h>

#include "cairn_node.h"
#include "cli.h"
#include "mem.h"

/* A group, put together from what its members say. */
struct group_seen {
    uint64_t id, leader, term, commit, applied; /* applied: by whoever is furthest behind */
    size_t replicas;
};

static void see(struct group_seen *seen, const GroupStatus *status) {
    if (status->term >= seen->term && status->leader != 0) seen->leader = status->leader;
    if (status->term > seen->term) seen->term = status->term;
    if (status->commit_index > seen->commit) seen->commit = status->commit_index;
    if (seen->replicas == 0 || status->applied_index < seen->applied)
        seen->applied = status->applied_index;
    seen->replicas++;
}

/* Each node tells its groups in ascending order of their ids; next[i] is the place in that list.
 * False: there are no more. */
static bool see_next(const NodeStatus *const *nodes, size_t count, size_t *next,
                     struct group_seen *out) {
    *out = (struct group_seen){.id = UINT64_MAX};
    for (size_t i = 0; i < count; i++)
        if (nodes[i] != NULL && next[i] < nodes[i]->n_groups &&
            nodes[i]->groups[next[i]]->group < out->id)
            out->id = nodes[i]->groups[next[i]]->group;
    for (size_t i = 0; i < count; i++)
        if (nodes[i] != NULL && next[i] < nodes[i]->n_groups &&
            nodes[i]->groups[next[i]]->group == out->id)
            see(out, nodes[i]->groups[next[i]++]);
    return out->replicas > 0;
}

static void add_row(struct cli_table *table, const struct group_seen *seen) {
    uint64_t lag = seen->commit > seen->applied ? seen->commit - seen->applied : 0;
    if (seen->id == CAIRN_CLOCK_GROUP)
        cli_table_printf(table, "clock");
    else if (seen->id == CAIRN_SYSTEM_RANGE)
        cli_table_printf(table, "system");
    else
        cli_table_printf(table, "%" PRIu64, seen->id);
    if (seen->leader != 0)
        cli_table_printf(table, "%" PRIu64, seen->leader);
    else
        cli_table_printf(table, "-");
    cli_table_printf(table, "%zu", seen->replicas);
    cli_table_printf(table, "%" PRIu64, seen->term);
    cli_table_printf(table, "%" PRIu64, seen->commit);
    cli_table_printf(table, "%" PRIu64, lag);
}

void cli_print_groups(const NodeStatus *const *nodes, size_t count) {
    static const char *const header[] = {"range", "leader", "replicas up", "term", "commit", "lag"};
    size_t *next = mem_zalloc(count * sizeof(*next));
    struct group_seen seen;
    struct cli_table table;
    struct buf out = BUF_INIT;
    cli_table_init(&table, ARRAY_LEN(header));
    for (size_t i = 0; i < ARRAY_LEN(header); i++) {
        cli_table_printf(&table, "%s", header[i]);
        table.right_aligned[i] = true;
    }
    size_t groups = 0;
    for (; see_next(nodes, count, next, &seen); groups++)
        add_row(&table, &seen);
    cli_table_render(&table, false, &out);
    if (groups > 3) printf("\n%.*s", (int)out.len, (const char *)out.data);
    buf_deinit(&out);
    cli_table_deinit(&table);
    mem_free(next);
}
