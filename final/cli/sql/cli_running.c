/* cli_running.c - the progress of a statement: its COPY data, or that it waits for a majority. */
#include "cairn_node.h"
#include "cli_progress.h"
#include "cli_prompt_internal.h"

static struct {
    const struct prompt *prompt;
    uint64_t copied_bytes;
    struct cli_ask ask;
    bool lacks_majority;
} running;

static void show_activity(void) {
    if (prompt_interrupted)
        cli_progress_set("canceling; press Ctrl-C again to close the connection");
    else if (running.lacks_majority)
        cli_progress_set("waiting for a majority of the nodes; see cairn status");
    else if (running.copied_bytes > 0)
        cli_progress_set("copied %.1f MiB", (double)running.copied_bytes / (1 << 20));
    else
        cli_progress_set("running");
}

static bool lacks_majority(struct slice reply) {
    struct arena arena;
    arena_init(&arena, 0);
    const NodeStatus *node = (NodeStatus *)rpc_unpack(&node_status__descriptor, reply, &arena);
    bool lacks = node != NULL &&
                 (node->first_range == NODE_STATUS__REACH__UNREACHED || node->clock_is_stuck);
    for (size_t i = 0; node != NULL && i < node->n_groups; i++)
        lacks |= node->groups[i]->leader == 0;
    arena_deinit(&arena);
    return lacks;
}

/* Asks the node for its status, again after each answer. In secure mode, it answers only the
 * administrator. */
static void refresh(void *arg) {
    const struct prompt *prompt = running.prompt;
    struct cli_ask *ask = &running.ask;
    (void)arg;
    bool is_unanswered = ask->client != NULL && (!ask->answered || ask->status != STATUS_OK);
    if (!is_unanswered)
        running.lacks_majority = ask->answered && lacks_majority(buf_slice(&ask->reply));
    show_activity();
    if (is_unanswered) return;
    cli_asks_deinit(ask, 1);
    cli_call_begin(prompt->connection, &prompt->node, &cli_status_request, ask);
}

void prompt_progress_begin(const struct prompt *prompt) {
    running.prompt = prompt;
    cli_progress_begin(prompt->connection->env, "running", refresh, NULL);
}

void prompt_progress_add(size_t copied_bytes) {
    running.copied_bytes += copied_bytes;
    show_activity();
}

void prompt_progress_end(void) {
    cli_progress_end();
    cli_asks_deinit(&running.ask, 1);
    memset(&running, 0, sizeof(running));
}
