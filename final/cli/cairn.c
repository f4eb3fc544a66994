/* cairn.c - the command line: reads flags, calls the command. */
#include <assert.h>
#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "address.h"
#include "cairn_node.h"
#include "cairnd_flags.h"
#include "cli_commands.h"
#include "cli_defaults.h"
#include "cli_endpoints.h"
#include "cli_region.h"
#include "cli_security.h"
#include "mem.h"
#include "rest_request.h"

static int usage_error(const char *format, const char *what) {
    fprintf(stderr, "cairn: ");
    fprintf(stderr, format, what);
    fprintf(stderr, "\ncairn: see cairn help\n");
    return 2;
}

enum { FEED_NAME = 420, FEED_CURSOR, FEED_UNTIL, FEED_INITIAL_SCAN, DATABASE };
enum { BACKUP_TO = 440, BACKUP_FROM, BACKUP_AT, BACKUP_FULL };

static const struct option flags[] = {
    {"port", required_argument, NULL, 'p'},
    {"host", required_argument, NULL, 'h'},
    {"nodes", required_argument, NULL, 'n'},
    {"gateways", required_argument, NULL, 'g'},
    {"dir", required_argument, NULL, 'd'},
    {"secure", no_argument, NULL, 'X'},
    {"certs", required_argument, NULL, 'C'},
    {"user", required_argument, NULL, 'U'},
    {"command", required_argument, NULL, 'c'},
    {"wait", required_argument, NULL, 'w'},
    {"faults", required_argument, NULL, 'Z'},
    {"force", no_argument, NULL, 'f'},
    {"output", required_argument, NULL, 'o'},
    {"lines", required_argument, NULL, 'l'},
    {"regions", required_argument, NULL, 'G'},
    {"round-trip", required_argument, NULL, 'D'},
    {"remove", no_argument, NULL, 'v'},
    {"ttl", required_argument, NULL, 'T'},
    {"name", required_argument, NULL, FEED_NAME},
    {"cursor", required_argument, NULL, FEED_CURSOR},
    {"until", required_argument, NULL, FEED_UNTIL},
    {"database", required_argument, NULL, DATABASE},
    {"initial-scan", no_argument, NULL, FEED_INITIAL_SCAN},
    {"to", required_argument, NULL, BACKUP_TO},
    {"from", required_argument, NULL, BACKUP_FROM},
    {"at", required_argument, NULL, BACKUP_AT},
    {"full", no_argument, NULL, BACKUP_FULL},
    {"revision", required_argument, NULL, 'R'},
    {"follow", no_argument, NULL, 'F'},
    {"version", no_argument, NULL, 'V'},
    {"help", no_argument, NULL, 'H'},
    /* Abbreviations that a release accepted and that would otherwise be ambiguous. */
    {"c", required_argument, NULL, 'c'},
    {"d", required_argument, NULL, 'd'},
    {"f", no_argument, NULL, 'f'},
    {"fo", no_argument, NULL, 'f'},
    {"n", required_argument, NULL, 'n'},
};

/* The same for flags that are passed on to the nodes. */
static const char *const node_abbreviations[][2] = {{"e", "engine"},
                                                    {"lo", "log-level"},
                                                    {"log", "log-level"},
                                                    {"log-", "log-level"},
                                                    {"re", "retention"},
                                                    {"s", "sql-memory"},
                                                    {"ra", "range-size"},
                                                    {"ran", "range-size"},
                                                    {"rang", "range-size"},
                                                    {"range", "range-size"},
                                                    {"range-", "range-size"},
                                                    {"m", "max-feature-level"},
                                                    {"ma", "max-feature-level"},
                                                    {"max", "max-feature-level"},
                                                    {"max-", "max-feature-level"}};

/* Writes the options for getopt to `out`, which must be zeroed. */
static void list_options(struct option *out) {
    memcpy(out, flags, sizeof(flags));
    struct option *next = out + ARRAY_LEN(flags);
    for (size_t i = 0; i < ARRAY_LEN(node_abbreviations); i++)
        *next++ = cairnd_flag_option(node_abbreviations[i][0], node_abbreviations[i][1]);
    for (const struct cairnd_flag *flag = cairnd_flag_table; flag->name != NULL; flag++) {
        assert(flag - cairnd_flag_table < CLI_NODE_FLAGS_MAX);
        if (flag->forwarded) *next++ = cairnd_flag_option(flag->name, flag->name);
    }
}

/* 0, or the exit status. */
static int pass_on(const char *name, const char *value, struct cli_options *options) {
    char text[sizeof(options->node_flags.items[0])];
    int len = snprintf(text, sizeof(text), "--%s%s%s", name, value ? "=" : "", value ? value : "");
    if ((size_t)len >= sizeof(text))
        return usage_error("--%s is too long: at most 127 bytes, including its name", name);
    cli_set_node_flag(&options->node_flags, text);
    return 0;
}

/* The next three return 0, the exit status, or OTHER_FLAG if the flag is not theirs. */
enum { OTHER_FLAG = -1 };

static int parse_numeric_flag(int flag, struct cli_options *options) {
    unsigned long value;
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
    case 'g':
        value = 0;
        if (strcmp(optarg, "0") != 0 && !cli_parse_number(optarg, CLI_NODES_MAX - 1, &value))
            return usage_error("--gateways=%s: 0 to 14 gateways", optarg);
        options->gateways = (unsigned)value;
        options->has_gateways = true;
        break;
    case 'w':
        if (!cli_parse_number(optarg, 3600, &value))
            return usage_error("--wait=%s: 1 to 3600 seconds", optarg);
        options->wait_s = (unsigned)value;
        break;
    case 'Z':
        if (!cli_parse_number(optarg, 1000, &value))
            return usage_error("--faults=%s: 1 to 1000 faults", optarg);
        options->faults = (unsigned)value;
        break;
    case 'l':
        if (!cli_parse_number(optarg, 1000000000, &value))
            return usage_error("--lines=%s: 1 to 1000000000 lines", optarg);
        options->log_lines = (unsigned)value;
        break;
    case 'D':
        if (!cli_parse_number(optarg, CLI_ROUND_TRIP_MAX_MS, &value))
            return usage_error("--round-trip=%s: 1 to 300 milliseconds", optarg);
        options->round_trip_ms = (unsigned)value;
        break;
    case 'T':
        if (!ttl_parse(slice_of_string(optarg), &options->ttl_s))
            return usage_error("--ttl=%s: expected a time such as 30s, 5m, 2h or 7d", optarg);
        break;
    case 'R':
        if (!cli_parse_number(optarg, LONG_MAX, &value))
            return usage_error("--revision=%s: expected a positive number", optarg);
        options->revision = (int64_t)value;
        break;
    default:
        return OTHER_FLAG;
    }
    return 0;
}

static int parse_feed_or_backup_flag(int flag, struct cli_options *options) {
    switch (flag) {
    case FEED_NAME:
        options->feed.name = optarg;
        break;
    case FEED_CURSOR:
        options->feed.cursor = optarg;
        break;
    case FEED_UNTIL:
        options->feed.until = optarg;
        break;
    case FEED_INITIAL_SCAN:
        options->feed.initial_scan = true;
        break;
    case BACKUP_TO:
        options->backup.to = optarg;
        break;
    case BACKUP_FROM:
        options->backup.from = optarg;
        break;
    case BACKUP_AT:
        options->backup.at = optarg;
        break;
    case BACKUP_FULL:
        options->backup.full = true;
        break;
    default:
        return OTHER_FLAG;
    }
    return 0;
}

static int parse_general_flag(int flag, struct cli_options *options) {
    switch (flag) {
    case 'G':
        options->regions = optarg;
        break;
    case 'v':
        options->remove = true;
        break;
    case DATABASE:
        options->database = optarg;
        break;
    case 'F':
        options->follow = true;
        break;
    case 'h':
        options->host = cli_is_host_list(optarg) ? optarg : address_canonicalize(optarg);
        break;
    case 'd':
        options->dir = optarg;
        break;
    case 'X':
        options->secure = true;
        break;
    case 'C':
        if (*optarg == '\0') return usage_error("%s", "--certs needs a directory");
        options->certs = optarg;
        break;
    case 'U':
        options->user = optarg;
        break;
    case 'c':
        if (options->sql_count == CLI_SQL_MAX)
            return usage_error("%s", "-c is given more than 256 times");
        options->sql[options->sql_count++] = optarg;
        break;
    case 'o':
        if (*optarg == '\0') return usage_error("%s", "--output needs a directory");
        options->output = optarg;
        break;
    case 'f':
        options->force = true;
        break;
    case 'H':
        options->help = true;
        break;
    case 'V':
        puts("cairn " CAIRN_VERSION);
        exit(0);
    default:
        return OTHER_FLAG;
    }
    return 0;
}

/* 0, or the exit status. */
static int parse_flags(int argc, char **argv, struct cli_options *options) {
    struct option all[ARRAY_LEN(flags) + ARRAY_LEN(node_abbreviations) + CLI_NODE_FLAGS_MAX + 1] = {
        0};
    list_options(all);
    int flag, status = 0;
    while (status == 0 && (flag = getopt_long(argc, argv, "c:p:h:", all, NULL)) != -1) {
        if (flag >= CAIRND_FLAG_FIRST_CODE) {
            status =
                pass_on(cairnd_flag_table[flag - CAIRND_FLAG_FIRST_CODE].name, optarg, options);
            continue;
        }
        status = parse_numeric_flag(flag, options);
        if (status == OTHER_FLAG) status = parse_feed_or_backup_flag(flag, options);
        if (status == OTHER_FLAG) status = parse_general_flag(flag, options);
    }
    if (status != OTHER_FLAG) return status;
    fputs("cairn: see cairn help\n", stderr); /* getopt has said what is wrong */
    return 2;
}

static int refuse_command(const char *name) {
    char actions[256];
    int len = 0;
    for (const struct cli_command *command = cli_commands; command->name; command++) {
        if (strcmp(command->name, name) != 0 || command->action == NULL) continue;
        if (len == 0) len = snprintf(actions, sizeof(actions), "%s takes one of:", name);
        len += snprintf(actions + len, sizeof(actions) - (size_t)len, " %s", command->action);
    }
    return len > 0 ? usage_error("%s", actions) : usage_error("there is no command \"%s\"", name);
}

/* `words` ends with NULL, as argv does. */
static int print_help(char **words) {
    const struct cli_command *command = words[0] ? cli_command_find(words[0], words[1]) : NULL;
    if (command == NULL) return cli_commands_print(words[0]) ? 0 : refuse_command(words[0]);
    cli_command_print_help(command);
    return 0;
}

static bool takes_host_list(const struct cli_command *command) {
    return command->run == cli_feed || command->run == cli_backup || command->run == cli_restore ||
           strcmp(command->name, "kv") == 0;
}

int main(int argc, char **argv) {
    struct cli_options options = {.host = CLI_DEFAULT_HOST,
                                  .database = CLI_DEFAULT_DATABASE,
                                  .wait_s = CLI_DEFAULT_WAIT_S,
                                  .log_lines = CLI_DEFAULT_LOG_LINES,
                                  .program = argv[0]};
    int status = parse_flags(argc, argv, &options);
    if (status != 0) return status;
    bool has_dir = options.dir != NULL;
    if (!has_dir) options.dir = CLI_DEFAULT_DIR;
    char **words = argv + optind;
    if (words[0] != NULL && strcmp(words[0], "help") == 0) return print_help(words + 1);
    if (words[0] == NULL || options.help) return print_help(words);

    const struct cli_command *command = cli_command_find(words[0], words[1]);
    if (command == NULL) return refuse_command(words[0]);
    char **arguments = words + (command->action ? 2 : 1);
    int max = cli_command_arguments_max(command);
    assert(max <= (int)ARRAY_LEN(options.arguments));
    if (max == 0 && !command->action && arguments[0] != NULL)
        return usage_error("%s takes only flags", command->name);
    if (strstr(command->arguments, "...")) options.list = (const char *const *)arguments;
    for (int i = 0; !options.list && arguments[i] != NULL; i++) {
        if (i == max) return usage_error("unexpected argument \"%s\"", arguments[i]);
        options.arguments[i] = arguments[i];
    }
    if (cli_is_host_list(options.host) && !takes_host_list(command))
        return usage_error("%s takes a single --host", command->name);
    if (command->run == cli_chaos) return cli_chaos(&options); /* uses no existing cluster */
    /* Otherwise a mistyped --dir would reach whichever cluster has the default port. */
    bool relies_on_dir =
        has_dir && options.port == 0 && strcmp(options.host, CLI_DEFAULT_HOST) == 0;
    if (!cli_recall_cluster(&options) && relies_on_dir && cli_command_connects(command)) {
        fprintf(stderr, "cairn: %s holds no local cluster; check --dir, or give --port\n",
                options.dir);
        return 1;
    }
    status = cli_security_open(command, &options) ? command->run(&options) : 2;
    cli_security_close();
    return status;
}
