/* cli_status.c - `cairn status`, and `cairn cluster status`, which adds the local processes. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "address.h"
#include "cairn_node.h"
#include "cli.h"
#include "cli_process.h"
#include "cli_survey.h"
#include "cli_table.h"
#include "fault_tolerance.h"
#include "mem.h"
#include "node_status.pb-c.h"
#include "node_warnings.h"

/* ---- the table ------------------------------------------------------------------------------- */

/* Ends the summary with the reason, if the group cannot commit writes. */
static bool print_outage(const struct cli_group *group, size_t storage_nodes) {
    size_t quorum = group->voters / 2 + 1;
    if (group->voters_up < quorum && group->voters == storage_nodes)
        printf("%zu are needed to read and write\n", quorum);
    else if (group->voters_up < quorum)
        printf("but only %zu of the %zu that hold group %" PRIu64 "\n", group->voters_up,
               group->voters, group->id);
    else if (group->voters_syncing < quorum)
        printf("but too few have a working disk to write\n");
    else if (group->voters_storing < quorum || group->voters_leading == 0)
        printf("but too few have the disk space to write\n");
    else
        return false;
    return true;
}

/* Ends the summary with how many more nodes may fail. Returns whether every group can commit. */
static bool print_margin(const struct cli_survey *seen) {
    for (size_t i = 0; i < seen->groups.count; i++) {
        const struct cli_group *group = &seen->groups.items[i];
        bool awaits_snapshot = group->voters == 0;
        if (!awaits_snapshot && print_outage(group, seen->storage_nodes)) return false;
    }
    size_t may_fail = census_may_fail(seen->census);
    bool misses_groups = census_misses_groups(seen->census);
    if (seen->groups.count == 0)
        printf("and none of them holds data\n");
    else if (misses_groups)
        printf("but some ranges are on none of them\n");
    else if (may_fail == 0)
        printf("no other may fail\n");
    else
        printf("%zu more may fail\n", may_fail);
    return !misses_groups;
}

static void print_stuck_replicas(const struct census *census, uint64_t node_id) {
    const struct census_range *group;
    size_t stuck = 0;
    for (size_t g = 0; (group = census_group_at(census, g)) != NULL; g++) {
        for (size_t i = 0; group->led && i < group->replica_count; i++) {
            const struct census_replica *replica = &group->replicas[i];
            stuck += replica->node_id == node_id && !replica->learner &&
                     (replica->stuck || !replica->active);
        }
    }
    if (stuck > 0)
        printf("node %" PRIu64 " does not keep up with the leader in %zu group%s\n", node_id, stuck,
               stuck == 1 ? "" : "s");
}

static void print_storage_trouble(const NodeStatus *status) {
    if (status->storage == STORAGE_LOW || status->storage == STORAGE_FULL)
        printf("node %" PRIu64 " cannot %s: only %.1f MiB of its disk are free\n", status->node_id,
               status->storage == STORAGE_FULL ? "write" : "lead",
               (double)status->disk_free_bytes / (1024.0 * 1024.0));
    if (status->damage[0] != '\0')
        printf("node %" PRIu64 " is damaged, run cairn check: %s\n", status->node_id,
               status->damage);
}

static bool is_among(const char *text, char *const *texts, size_t count) {
    while (count-- > 0)
        if (strcmp(text, texts[count]) == 0) return true;
    return false;
}

static void print_warnings(const struct cli_nodes *cluster, struct cli_survey *seen) {
    char **printed = NULL, **warnings;
    size_t printed_count = 0;
    for (size_t i = 0; i < cluster->count; i++) {
        if (seen->status[i] == NULL) continue;
        print_storage_trouble(seen->status[i]);
        print_stuck_replicas(seen->census, cluster->items[i].id);
        size_t count = node_warnings(seen->status[i], &seen->arena, &warnings);
        for (size_t k = 0; k < count; k++) {
            if (is_among(warnings[k], printed, printed_count)) continue;
            puts(warnings[k]);
            ARENA_GROW(&seen->arena, printed, printed_count);
            printed[printed_count++] = warnings[k];
        }
    }
}

static const char *state_of(const NodeStatus *status) {
    if (status->stopping) return "stopping";
    return status->storage == STORAGE_OK ? "up"
                                         : storage_state_name((enum storage_state)status->storage);
}

/* "3 d", "5 h", "12 min", "40 s" */
static void add_duration(struct cli_table *table, uint64_t duration_ms) {
    uint64_t seconds = duration_ms / 1000;
    if (seconds >= 48 * 3600)
        cli_table_printf(table, "%" PRIu64 " d", seconds / 86400);
    else if (seconds >= 2 * 3600)
        cli_table_printf(table, "%" PRIu64 " h", seconds / 3600);
    else if (seconds >= 120)
        cli_table_printf(table, "%" PRIu64 " min", seconds / 60);
    else
        cli_table_printf(table, "%" PRIu64 " s", seconds);
}

static const char *const header[] = {"node",     "address", "state", "uptime", "clients",
                                     "replicas", "leads",   "lag",   "log"};

static void add_blanks(struct cli_table *table, size_t count) {
    while (count-- > 0)
        cli_table_printf(table, "-");
}

static void add_row(struct cli_table *table, const struct cli_node *node, const NodeStatus *status,
                    const struct cli_share *share) {
    char address[ADDRESS_DISPLAY_MAX];
    cli_table_printf(table, "%" PRIu64, node->id);
    cli_table_printf(table, "%s", address_display(node->address, address));
    if (status == NULL || status->cluster_id == 0) {
        cli_table_printf(table, status == NULL ? "down" : "starting");
        add_blanks(table, 2);
        cli_table_printf(table, node->gateway ? "gateway" : "-");
        add_blanks(table, ARRAY_LEN(header) - 6);
        return;
    }
    cli_table_printf(table, "%s", state_of(status));
    add_duration(table, status->uptime_ms);
    cli_table_printf(table, "%" PRIu64, status->sql_clients);
    if (node->gateway)
        cli_table_printf(table, "gateway");
    else
        cli_table_printf(table, "%zu", share->replicas);
    cli_table_printf(table, "%zu", share->leads);
    cli_table_printf(table, "%" PRIu64, share->lag);
    cli_table_printf(table, "%.1f MiB", (double)status->log_bytes / (1024.0 * 1024.0));
}

static void print_table(const struct cli_nodes *cluster, const struct cli_survey *seen) {
    struct cli_table table;
    cli_table_init_named(&table, header, ARRAY_LEN(header));
    for (size_t c = 0; c < ARRAY_LEN(header); c++)
        table.right_aligned[c] = c == 0 || c >= 3;
    for (size_t i = 0; i < cluster->count; i++) {
        add_row(&table, &cluster->items[i], seen->status[i], &seen->groups.shares[i]);
    }
    cli_table_print(&table);
}

/* Returns whether every group can commit. */
static bool print_survey(struct cli_survey *seen) {
    printf("cluster %016" PRIx64 ": %zu of %zu nodes up, ", seen->cluster.cluster_id, seen->up,
           seen->storage_nodes);
    bool has_quorum = print_margin(seen);
    if (seen->groups.count > 0) cli_groups_print_verdict(&seen->groups);
    if (seen->gateways > 0) printf("%zu of %zu gateways up\n", seen->gateways_up, seen->gateways);
    print_warnings(&seen->cluster, seen);
    print_table(&seen->cluster, seen);
    putchar('\n');
    if (seen->groups.count > 0) cli_groups_print_table(&seen->groups);
    return has_quorum;
}

int cli_status(struct cli_connection *connection) {
    struct cli_survey seen;
    bool has_quorum = false;
    enum status status = cli_survey_take(connection, &seen);
    if (status == STATUS_OK && seen.cluster.cluster_id == 0)
        printf("the cluster is not formed yet: nodes wait for each other\n");
    else if (status == STATUS_OK)
        has_quorum = print_survey(&seen);
    cli_survey_deinit(&seen);
    return cli_report(connection, status) == 0 && has_quorum ? 0 : 1;
}

int cli_cluster_status(struct cli_connection *connection) {
    const struct cli_dir *dir = &connection->target.dir;
    unsigned up = 0, down = 0;
    for (unsigned node = 1; node <= dir->nodes; node++) {
        pid_t pid = cli_process_pid(dir, node);
        if (pid > 0) {
            up++;
            printf("node %u runs, pid %ld, port %u%s\n", cli_process_id(dir, node), (long)pid,
                   dir->port + node - 1, cli_process_is_gateway(dir, node) ? ", as a gateway" : "");
        } else if (cli_process_runs(dir, node)) {
            up++;
            printf("node %u runs, but cairn cannot stop or restart it from here\n",
                   cli_process_id(dir, node));
        } else if (cli_process_is_removed(dir, node)) {
            printf("node %u was removed from the cluster\n", cli_process_id(dir, node));
        } else {
            down++;
            bool is_unknown = cli_process_state(dir, node) == CLI_PROCESS_UNKNOWN;
            printf("node %u %s\n", cli_process_id(dir, node),
                   is_unknown ? "may be running; this user cannot tell" : "does not run");
        }
    }
    if (up == 0) return 1;
    return cli_status(connection) == 0 && down == 0 ? 0 : 1;
}
