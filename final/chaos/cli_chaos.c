/* cli_chaos.c - `cairn chaos`: injects faults into a scratch cluster under a bank workload.
 *
 * Signals go only to child processes that have not been reaped, so their IDs cannot be reused. */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cairn_node.h"
#include "chaos_bank.h"
#include "chaos_proxy.h"
#include "cli.h"
#include "cli_launch.h"
#include "cli_progress.h"
#include "env_uv.h"

enum { EXIT_VIOLATION = 1, EXIT_USAGE = 2, EXIT_INCOMPLETE = 3 };
enum fault {
    FAULT_KILL,
    FAULT_PAUSE,
    FAULT_PARTITION,
    FAULT_NO_OUTPUT,
    FAULT_NO_INPUT,
    FAULT_KINDS
};
static const char *const fault_names[FAULT_KINDS] = {"kill", "pause", "partition", "no-output",
                                                     "no-input"};

/* Before each fault. A node that has just restarted does not vote for one election timeout. */
#define SETTLE_NS NS_PER_S
/* After the failover: the new leaders commit writes that the victim must not contradict. */
#define HOLD_NS (300 * NS_PER_MS)

struct chaos {
    struct cli_scratch_options options; /* with the defaults filled in */
    char dir[CLI_PATH_BYTES];
    struct cli_launch launch;
    struct env *env;
    struct chaos_proxy *proxy;
    struct chaos_bank *bank;
    pid_t *pids; /* those of the launch, by node; 0: not running */
    bool interrupted;
    unsigned faults;
    uint64_t failover_sum_ms, failover_max_ms;
};

static bool start_node(struct chaos *chaos, unsigned node) {
    struct cli_node_setup setup = {
        .program = chaos->options.program, .flags = *chaos->options.node_flags, .is_scratch = true};
    struct cli_dir dir = chaos->launch.dir;
    char flag[64];
    snprintf(flag, sizeof(flag), "--port=%u", dir.port + node - 1);
    cli_set_node_flag(&setup.flags, flag);
    dir.port = (uint16_t)(dir.port + dir.nodes); /* peers use the proxy */
    snprintf(flag, sizeof(flag), "--advertise=127.0.0.1:%u", dir.port + node - 1);
    cli_set_node_flag(&setup.flags, flag);
    chaos->pids[node] = cli_process_start(&dir, &setup, node, dir.nodes);
    return chaos->pids[node] > 0;
}

static bool is_running(struct chaos *chaos, unsigned node) {
    if (chaos->pids[node] > 0 && waitpid(chaos->pids[node], NULL, WNOHANG) != 0)
        chaos->pids[node] = 0;
    return chaos->pids[node] > 0;
}

static void signal_node(struct chaos *chaos, unsigned node, int number) {
    if (!is_running(chaos, node)) return;
    kill(chaos->pids[node], number);
    if (number != SIGKILL) return;
    waitpid(chaos->pids[node], NULL, 0);
    chaos->pids[node] = 0;
}

/* The leader of the clock, on which every commit depends; node 1 during an election. */
static unsigned choose_victim(struct chaos *chaos) {
    uint64_t leader = 0;
    for (unsigned node = 1; node <= chaos->options.nodes && leader == 0; node++) {
        struct cli_endpoint endpoint = cli_launch_endpoint(&chaos->launch, node);
        struct cli_reply reply;
        if (cli_call(chaos->launch.connection, &endpoint, &cli_status_request, &reply) != STATUS_OK)
            continue;
        const NodeStatus *status = reply.message;
        for (size_t k = 0; status && k < status->n_groups; k++)
            if (status->groups[k]->group == CAIRN_CLOCK_GROUP) leader = status->groups[k]->leader;
    }
    return leader >= 1 && leader <= chaos->options.nodes ? (unsigned)leader : 1;
}

/* Waits until `count` nodes have each acknowledged a transfer sent after this call began. */
static bool await_transfers(struct chaos *chaos, unsigned count) {
    uint64_t start_ns = env_now_ns(chaos->env);
    while (env_now_ns(chaos->env) - start_ns < chaos->options.wait_s * NS_PER_S) {
        unsigned progressed = 0, running = 0;
        for (unsigned node = 1; node <= chaos->options.nodes; node++) {
            progressed += chaos_bank_progress_ns(chaos->bank, node) > start_ns;
            running += is_running(chaos, node);
        }
        if (progressed >= count) return true;
        if (running < count) {
            fputs("cairn: a node has exited unexpectedly\n", stderr);
            return false;
        }
        cli_pause(chaos->env, 2 * NS_PER_MS);
    }
    fprintf(stderr, "cairn: transfers did not resume within %u s\n", chaos->options.wait_s);
    return false;
}

static bool run_fault(struct chaos *chaos, enum fault fault) {
    cli_pause(chaos->env, SETTLE_NS);
    unsigned victim = choose_victim(chaos);
    uint64_t start_ns = env_now_ns(chaos->env);
    if (fault == FAULT_PARTITION)
        chaos_proxy_isolate(chaos->proxy, victim);
    else if (fault == FAULT_NO_OUTPUT)
        chaos_proxy_hold(chaos->proxy, victim, 0);
    else if (fault == FAULT_NO_INPUT)
        chaos_proxy_hold(chaos->proxy, 0, victim);
    else
        signal_node(chaos, victim, fault == FAULT_KILL ? SIGKILL : SIGSTOP);
    uint64_t injected_ns = env_now_ns(chaos->env);
    if (!await_transfers(chaos, 1)) return false;
    uint64_t failover_ms = (env_now_ns(chaos->env) - start_ns) / NS_PER_MS;
    printf("%-9s node %u: transfers resumed after %" PRIu64 " ms\n", fault_names[fault], victim,
           failover_ms);
    chaos->faults++;
    chaos->failover_sum_ms += failover_ms;
    if (failover_ms > chaos->failover_max_ms) chaos->failover_max_ms = failover_ms;

    cli_pause(chaos->env, HOLD_NS);
    if (chaos_bank_progress_ns(chaos->bank, victim) > injected_ns) {
        fprintf(stderr, "cairn: node %u acknowledged a transfer without a quorum\n", victim);
        return false;
    }
    chaos_proxy_isolate(chaos->proxy, 0);
    signal_node(chaos, victim, SIGCONT);
    if (fault == FAULT_KILL && !start_node(chaos, victim)) return false;
    return await_transfers(chaos, chaos->options.nodes);
}

static int print_report(const struct chaos *chaos, const struct chaos_report *report) {
    printf("\ntransfers: %" PRIu64 " acknowledged, %" PRIu64 " aborted, %" PRIu64 " unanswered\n",
           report->acknowledged, report->aborted, report->unknown);
    if (chaos->faults > 0)
        printf("failover: %" PRIu64 " ms on average, %" PRIu64 " ms at worst\n",
               chaos->failover_sum_ms / chaos->faults, chaos->failover_max_ms);
    printf("lost writes: %" PRIu64 "\nunexpected writes: %" PRIu64 "\nwrong balances: %" PRIu64
           "\nwrong totals: %" PRIu64 " of %" PRIu64 " reads\n",
           report->lost, report->unexpected, report->wrong_balances, report->wrong_totals,
           report->audits);
    if (report->lost || report->unexpected || report->wrong_balances || report->wrong_totals)
        return EXIT_VIOLATION;
    return report->audits > 0 ? 0 : EXIT_INCOMPLETE;
}

static int incomplete(const char *reason) {
    fprintf(stderr, "cairn: %s\n", reason);
    return EXIT_INCOMPLETE;
}

static int run_faults(struct chaos *chaos) {
    const struct cli_scratch_options *options = &chaos->options;
    struct chaos_report report;
    struct error error;
    for (unsigned node = 1; node <= options->nodes; node++)
        if (!start_node(chaos, node)) return EXIT_INCOMPLETE;
    if (!cli_await_serving(&chaos->launch, 1, options->nodes)) return EXIT_INCOMPLETE;
    if (chaos_bank_start(chaos->bank, &error) != STATUS_OK) return incomplete(error.message);
    if (!await_transfers(chaos, options->nodes)) return EXIT_VIOLATION;
    for (unsigned i = 0; i < options->faults && !chaos->interrupted; i++)
        if (!run_fault(chaos, (enum fault)(i % FAULT_KINDS))) return EXIT_VIOLATION;
    if (chaos_bank_verify(chaos->bank, &report, &error) != STATUS_OK)
        return incomplete(error.message);
    int status = print_report(chaos, &report);
    return status == 0 && chaos->interrupted ? incomplete("interrupted") : status;
}

static void on_terminate(void *arg) {
    struct chaos *chaos = arg;
    fputs("cairn: stopping after the current fault\n", stderr);
    chaos->interrupted = true;
}

static int run_in_scratch_directory(struct chaos *chaos) {
    const struct cli_scratch_options *options = &chaos->options;
    env_uv_on_terminate(chaos->env, on_terminate, chaos);
    if (!mkdtemp(chaos->dir)) {
        fprintf(stderr, "cairn: cannot create %s: %s\n", chaos->dir, strerror(errno));
        return EXIT_INCOMPLETE;
    }
    chaos->bank = chaos_bank_new(chaos->env, options->port, options->nodes);
    int status = run_faults(chaos);
    chaos_bank_free(chaos->bank);
    for (unsigned node = 1; node <= options->nodes; node++)
        signal_node(chaos, node, SIGKILL);
    bool keeps = status == EXIT_VIOLATION || (status != 0 && !chaos->interrupted);
    if (keeps || !cli_remove_dir(chaos->dir))
        fprintf(stderr, "cairn: the data and logs are kept in %s\n", chaos->dir);
    return status;
}

static int run_with_proxy(struct chaos *chaos) {
    struct error error;
    if (!cli_ports_are_free(&chaos->launch.dir, chaos->env)) return EXIT_INCOMPLETE;
    chaos->proxy = chaos_proxy_new(chaos->env, chaos->options.port, chaos->options.nodes, &error);
    if (!chaos->proxy) return incomplete(error.message);
    int status = run_in_scratch_directory(chaos);
    chaos_proxy_free(chaos->proxy);
    return status;
}

int cli_chaos(const struct cli_scratch_options *options) {
    const char *temporary = getenv("TMPDIR");
    struct chaos chaos = {
        .options = {.port = options->port ? options->port : CLI_DEFAULT_CHAOS_PORT,
                    .nodes = options->nodes ? options->nodes : CLI_DEFAULT_NODES,
                    .faults = options->faults ? options->faults : CLI_DEFAULT_CHAOS_FAULTS,
                    .node_flags = options->node_flags,
                    .wait_s = options->wait_s,
                    .program = options->program}};
    if (chaos.options.nodes < 3 || chaos.options.port + 2 * chaos.options.nodes - 1 > UINT16_MAX) {
        fputs("cairn: chaos needs at least 3 nodes, and two ports for each\n", stderr);
        return EXIT_USAGE;
    }
    snprintf(chaos.dir, sizeof(chaos.dir), "%.300s/cairn-chaos-XXXXXX",
             temporary && *temporary ? temporary : "/tmp");
    setvbuf(stdout, NULL, _IOLBF, 0);
    struct cli_dir dir = {
        .path = chaos.dir, .port = chaos.options.port, .nodes = chaos.options.nodes};
    chaos.launch = (struct cli_launch){
        .connection = cli_connection_of_dir(&dir), .dir = dir, .wait_s = options->wait_s};
    chaos.env = chaos.launch.connection->env;
    chaos.pids = chaos.launch.started;
    int status = run_with_proxy(&chaos);
    cli_connection_close(chaos.launch.connection);
    return status;
}
