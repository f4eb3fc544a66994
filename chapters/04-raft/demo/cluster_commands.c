/* cluster_commands.c - commands that show the Raft groups and cut their links. */
#include "cluster_commands.h"

#include <inttypes.h>
#include <stdio.h>

#include "line_editor.h"
#include "shell_client.h"

enum { ISOLATE_ATTEMPTS = 3 };
#define SETTLE_NS (SHELL_TIMEOUT_S * NS_PER_S)
#define STATUS_SETTLE_NS (3 * NS_PER_S) /* short, because a faulty Raft may never settle */

unsigned cluster_find_leader(void) { return cluster_await_leader(FIRST_GROUP); }

void cluster_after_line(enum status status) {
    const char *cause = launcher_is_outage(status) ? cluster_missing_majority() : NULL;
    launcher_after_line(cause == NULL ? status : STATUS_OK); /* one explanation is enough */
    if (cause != NULL) puts(cause);
}

void cluster_print_groups(void (*print_heading)(uint64_t group)) {
    cluster_settle(STATUS_SETTLE_NS);
    if (cluster_view.count > 0)
        puts("  node  role           term  last index  last term  commit  applied");
    for (size_t i = 0; i < cluster_view.count; i++) {
        const struct group_view *group = &cluster_view.groups[i];
        if (print_heading != NULL) print_heading(group->newest.group);
        for (unsigned node = 1; node <= SERVERS_MAX; node++) {
            const struct raft_status *raft = &group->nodes[node];
            if (!nodes_contain(group->reporters, node)) continue;
            printf("%6u  %-13s %5" PRIu64 " %11" PRIu64 " %10" PRIu64 " %7" PRIu64 " %8" PRIu64,
                   node, raft_role_name(raft->role), raft->term, raft->last_index, raft->last_term,
                   raft->commit, raft->applied);
            puts(nodes_contain(cluster_view.isolation.nodes, node) ? "  isolated" : "");
        }
    }
}

static enum status run_status(void *arg, const struct slice *words, struct error *error) {
    TRY(launcher_status(arg, words, error));
    cluster_print_groups(NULL);
    return STATUS_OK;
}

static void set_isolated(unsigned nodes) {
    cluster_view.isolation = (struct raft_isolation){.nodes = nodes};
    cluster_settle(SETTLE_NS);
    shell_client_reset(); /* an outage may have used up the retry budget */
}

static void isolate(unsigned nodes) {
    set_isolated(cluster_view.isolation.nodes | nodes);
    for (unsigned node = 1; node <= SERVERS_MAX; node++)
        if (nodes_contain(nodes, node))
            printf("node %u is isolated: Raft messages to and from it are dropped\n", node);
}

static enum status run_isolate(void *arg, const struct slice *words, struct error *error) {
    unsigned nodes;
    (void)arg;
    TRY(launcher_parse_nodes(words[1], &nodes, error));
    isolate(nodes);
    return STATUS_OK;
}

/* An isolated leader steps down within 250 ms. On a busy machine the write may arrive too late and
 * be refused. The links are then restored, and the experiment starts again. */
enum status cluster_isolate_and_put(const struct prompt_store *keys, uint64_t group,
                                    const struct slice *words, struct error *error) {
    unsigned before = cluster_view.isolation.nodes;
    enum status status = STATUS_OK;
    if (!line_is(shell_printable(words[1]), "leader"))
        return error_set(error, STATUS_INVALID, "usage: isolate leader KEY VALUE");
    TRY(shell_check_pair(words[2], words[3], error));
    for (int attempt = 0; attempt < ISOLATE_ATTEMPTS; attempt++) {
        cluster_settle(STATUS_SETTLE_NS);
        unsigned leader = cluster_await_leader(group);
        if (leader == 0) return error_set(error, STATUS_UNAVAILABLE, "there is no leader");
        /* Only this group at first, because the write may need another one for its timestamp. */
        cluster_view.isolation = (struct raft_isolation){before, 1U << leader, group};
        cluster_settle(0);
        shell_client.only_node = leader;
        status = keys->put(keys->arg, words[2], words[3], error);
        shell_client.only_node = 0;
        if (status == STATUS_OK || status == STATUS_UNKNOWN_OUTCOME) {
            isolate(1U << leader);
            printf("its reply to the write: %s\n", status_name(status));
            return STATUS_OK;
        }
        set_isolated(before);
    }
    return status;
}

static enum status run_isolate_and_put(void *arg, const struct slice *words, struct error *error) {
    (void)arg;
    return cluster_isolate_and_put(shell.top.keys, FIRST_GROUP, words, error);
}

static enum status run_heal(void *arg, const struct slice *words, struct error *error) {
    (void)arg, (void)words, (void)error;
    set_isolated(0);
    return shell_acknowledge(STATUS_OK);
}

/* The leader may take a second to reconnect. If the other follower were killed before that, the
 * leader would lose its majority and step down. */
enum status cluster_restart(void *arg, const struct slice *words, struct error *error) {
    TRY(launcher_restart(arg, words, error));
    cluster_settle(STATUS_SETTLE_NS);
    return STATUS_OK;
}

static enum status restart_and_warn(void *arg, const struct slice *words, struct error *error) {
    TRY(cluster_restart(arg, words, error));
    puts("warning: a restarted node has forgotten its vote and its log, which is unsafe");
    return STATUS_OK;
}

const struct prompt_command cluster_commands[] = {
    {"status", 1, 1, run_status,
     "status               which nodes are up; their roles, terms and log indexes"},
    {"isolate", 4, 4, run_isolate_and_put, NULL},
    {"isolate", 2, 2, run_isolate,
     "isolate N            drop Raft messages to and from node N; other calls still reach it\n"
     "  isolate leader KEY VALUE   also send the leader a write, before it steps down"},
    {"heal", 1, 1, run_heal, "heal                 end all isolation"},
    {"restart", 1, 2, restart_and_warn, NULL},
    {0},
};
