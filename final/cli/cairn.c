/* cairn.c - the command line: reads flags, calls the command. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli.h"
#include "mem.h"

static const char usage_text[] =
    "usage: cairn COMMAND [flags]\n"
    "\n"
    "  cluster start    start the nodes of a cluster on this machine\n"
    "  cluster add      start one more, which joins it\n"
    "  cluster restart  drain, stop and start them, one at a time, while clients go on\n"
    "  cluster wait     until replicas and leaders are where they should be\n"
    "  cluster stop     stop them\n"
    "  cluster status   which of them run, and what they say\n"
    "  sql              a SQL prompt; -c SQL runs it and ends\n"
    "  status           who is down, who lags, how the ranges are, and how much more may fail\n"
    "  node list        every node: where it is, whether it is up, what it holds and leads\n"
    "  node drain N     let others lead what it leads, so that it can be stopped unnoticed\n"
    "  node remove N    move its replicas elsewhere, then take it out of the cluster for good\n"
    "  node resume N    undo a drain, or a removal that is not complete yet\n"
    "  range list       where the data is cut; each range's leader, nodes, size and load\n"
    "  range split KEY  cut a range in two: /104/1/42 is the row 42 of table 104; the cut stays\n"
    "  range merge LEFT RIGHT\n"
    "                   make one range of two neighbours that are on the same nodes\n"
    "  range transfer RANGE NODE\n"
    "                   let that node lead the range; it stays there only with --leaders-apart\n"
    "  range move RANGE FROM TO\n"
    "                   move a replica between nodes; it stays only with cairnd --placed-by-hand\n"
    "\n"
    "  --port=P         of the first node, or of the node to talk to (9001); node k listens on "
    "P+k-1\n"
    "  --host=H         of the node to talk to (127.0.0.1)\n"
    "  --nodes=N        how many nodes (3)\n"
    "  --dir=DIR        data, logs and pid files of the cluster (data); it remembers nodes and "
    "port\n"
    "  --engine=KIND, --range-size=SIZE, --dead-after=TIME, --retention=TIME, --cache=SIZE,\n"
    "  --range-load=N, --sql-memory=SIZE, --log-level=L, --leaders-apart\n"
    "                   passed on to the nodes that are started: see cairnd --help\n"
    "  --force          transfer a range though transactions would lose their row locks;\n"
    "                   restart nodes though another one is down\n"
    "  --wait=S         seconds that the nodes have to begin serving, to drain, leave or rest "
    "(60)\n";

static int usage_error(const char *format, const char *what) {
    fprintf(stderr, "cairn: ");
    fprintf(stderr, format, what);
    fprintf(stderr, "\ncairn: see cairn help\n");
    return 2;
}

enum { PASSED_ON = 256 }; /* what getopt says of a flag that is for cairnd */

static void pass_on(const struct option *flag, const char *value, struct cli_options *options) {
    char text[sizeof(options->node_flags.items[0])];
    snprintf(text, sizeof(text), "--%s%s%s", flag->name, value ? "=" : "", value ? value : "");
    cli_set_node_flag(&options->node_flags, text);
}

/* 0, or the exit status. */
static int parse_flags(int argc, char **argv, struct cli_options *options) {
    static const struct option flags[] = {
        {"port", required_argument, NULL, 'p'},
        {"host", required_argument, NULL, 'h'},
        {"nodes", required_argument, NULL, 'n'},
        {"dir", required_argument, NULL, 'd'},
        {"command", required_argument, NULL, 'c'},
        {"wait", required_argument, NULL, 'w'},
        {"force", no_argument, NULL, 'f'},
        {"engine", required_argument, NULL, PASSED_ON},
        {"range-size", required_argument, NULL, PASSED_ON},
        {"range-load", required_argument, NULL, PASSED_ON},
        {"dead-after", required_argument, NULL, PASSED_ON},
        {"retention", required_argument, NULL, PASSED_ON},
        {"cache", required_argument, NULL, PASSED_ON},
        {"sql-memory", required_argument, NULL, PASSED_ON},
        {"log-level", required_argument, NULL, PASSED_ON},
        {"leaders-apart", no_argument, NULL, PASSED_ON},
        {"help", no_argument, NULL, 'H'},
        {NULL, 0, NULL, 0},
    };
    unsigned long value;
    int flag, index = 0;
    while ((flag = getopt_long(argc, argv, "c:p:h:", flags, &index)) != -1) {
        switch (flag) {
        case 'p':
            if (!cli_parse_number(optarg, UINT16_MAX, &value))
                return usage_error("--port=%s is not a port", optarg);
            options->port = (uint16_t)value;
            break;
        case 'n':
            if (!cli_parse_number(optarg, CLI_NODES_MAX, &value))
                return usage_error("--nodes=%s: 1 to 15 nodes", optarg);
            options->nodes = (unsigned)value;
            break;
        case 'w':
            if (!cli_parse_number(optarg, 3600, &value))
                return usage_error("--wait=%s: 1 to 3600 seconds", optarg);
            options->wait_s = (unsigned)value;
            break;
        case 'h':
            options->host = optarg;
            break;
        case 'd':
            options->dir = optarg;
            break;
        case PASSED_ON:
            pass_on(&flags[index], optarg, options);
            break;
        case 'c':
            if (options->sql) return usage_error("%s", "give -c once, with ; between statements");
            options->sql = optarg;
            break;
        case 'f':
            options->force = true;
            break;
        case 'H':
            fputs(usage_text, stdout);
            exit(0);
        default: /* getopt has said what is wrong */
            fputs("cairn: see cairn help\n", stderr);
            return 2;
        }
    }
    return 0;
}

struct command {
    const char *name, *action; /* "cluster", "start" */
    int arguments_max;
    int (*run)(const struct cli_options *options);
};

static const struct command commands[] = {
    {"cluster", "start", 0, cli_cluster_start},
    {"cluster", "add", 0, cli_cluster_add},
    {"cluster", "restart", 0, cli_cluster_restart},
    {"cluster", "stop", 0, cli_cluster_stop},
    {"cluster", "status", 0, cli_cluster_status},
    {"cluster", "wait", 0, cli_cluster_wait},
    {"sql", NULL, 0, cli_sql},
    {"status", NULL, 0, cli_status},
    {"node", "list", 0, cli_node_list},
    {"node", "drain", 1, cli_node_drain},
    {"node", "remove", 1, cli_node_remove},
    {"node", "resume", 1, cli_node_resume},
    {"range", "list", 0, cli_range_list},
    {"range", "split", 1, cli_range_split},
    {"range", "transfer", 2, cli_range_transfer},
    {"range", "merge", 2, cli_range_merge},
    {"range", "move", 3, cli_range_move},
};

static int refuse_command(const char *name) {
    char actions[128];
    int len = 0;
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        if (strcmp(commands[i].name, name) != 0) continue;
        if (!commands[i].action) return usage_error("%s takes only flags", name);
        if (len == 0) len = snprintf(actions, sizeof(actions), "%s takes one of:", name);
        len += snprintf(actions + len, sizeof(actions) - (size_t)len, " %s", commands[i].action);
    }
    return len > 0 ? usage_error("%s", actions) : usage_error("there is no command \"%s\"", name);
}

int main(int argc, char **argv) {
    struct cli_options options = {
        .host = "127.0.0.1", .dir = "data", .wait_s = 60, .program = argv[0]};
    int status = parse_flags(argc, argv, &options);
    if (status != 0) return status;
    cli_recall_cluster(&options);
    const char *name = optind < argc ? argv[optind] : "help";
    const char *action = optind + 1 < argc ? argv[optind + 1] : NULL;
    for (int i = 0; i < (int)ARRAY_LEN(options.arguments) && optind + 2 + i < argc; i++)
        options.arguments[i] = argv[optind + 2 + i];
    if (strcmp(name, "help") == 0) {
        fputs(usage_text, stdout);
        return 0;
    }
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        const struct command *command = &commands[i];
        if (strcmp(command->name, name) != 0) continue;
        bool matches = command->action == NULL
                           ? action == NULL
                           : action != NULL && strcmp(command->action, action) == 0;
        if (!matches) continue;
        int end = optind + 2 + command->arguments_max;
        if (end < argc) return usage_error("unexpected argument \"%s\"", argv[end]);
        return command->run(&options);
    }
    return refuse_command(name);
}
