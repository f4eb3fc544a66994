/* cli_commands.c - the table of commands, from which all help is printed. */
#include "cli_commands.h"

#include <stdio.h>
#include <string.h>

#include "cairnd_flags.h"
#include "certificate.h"
#include "cli_defaults.h"
#include "cli_region.h"
#include "cluster_settings.h"
#include "feed_options.h"

/* The numeric defaults as string literals. The second macro expands its argument first. */
#define QUOTE(token) #token
#define TEXT_OF(macro) QUOTE(macro)
#define WAIT_S_TEXT TEXT_OF(CLI_DEFAULT_WAIT_S)
#define PORT_TEXT TEXT_OF(CLI_DEFAULT_PORT)
#define CERTIFICATE_DAYS_TEXT TEXT_OF(CERTIFICATE_DEFAULT_DAYS)
#define NODES_TEXT TEXT_OF(CLI_DEFAULT_NODES)
#define ROUND_TRIP_MS_TEXT TEXT_OF(CLI_DEFAULT_ROUND_TRIP_MS)
#define LOG_LINES_TEXT TEXT_OF(CLI_DEFAULT_LOG_LINES)
#define CA_DAYS_TEXT TEXT_OF(CERTIFICATE_CA_DEFAULT_DAYS)
#define CHAOS_FAULTS_TEXT TEXT_OF(CLI_DEFAULT_CHAOS_FAULTS)
#define CHAOS_PORT_TEXT TEXT_OF(CLI_DEFAULT_CHAOS_PORT)
#define BACKUP_TTL_HOURS_TEXT TEXT_OF(CLI_DEFAULT_BACKUP_TTL_HOURS)

#define DIR_FLAG "  --dir=DIR     directory of the local cluster (default: " CLI_DEFAULT_DIR ")\n"
#define DATABASE_FLAG                                                                              \
    "  --database=DB the database to connect to (default: " CLI_DEFAULT_DATABASE ")\n"
#define SPARE_FLAG "  --force       continue even if another node is down or does not keep up\n"
#define WAIT_FLAG "  --wait=S      timeout in seconds, 1 to 3600 (default: " WAIT_S_TEXT ")\n"
#define FROM_FLAG "  --from=PATH   the backup directory\n"
#define RETRY_FLAG "  --wait=S      seconds to retry after a failure (default: " WAIT_S_TEXT ")\n"
#define CONNECT_FLAGS                                                                              \
    "  --host=H      host of any node (default: " CLI_DEFAULT_HOST ")\n"                           \
    "  --port=P      its port (default: the first port of the cluster in DIR, or " PORT_TEXT       \
    ")\n" DIR_FLAG                                                                                 \
    "  --certs=C     use TLS with these certificates (default: DIR/certs, or $CAIRN_CERTS)\n"      \
    "  --user=NAME   log in with this user's certificate, or else $CAIRN_PASSWORD\n"
#define CERTS_FLAG                                                                                 \
    "  --certs=DIR   certificate directory (default: $CAIRN_CERTS, " CLI_DEFAULT_DIR               \
    "/certs, or certs)\n"
#define ISSUE_FLAGS                                                                                \
    CERTS_FLAG                                                                                     \
    "  --output=DIR  write the files there instead, with a copy of ca.crt\n"                       \
    "  --ttl=TIME    validity, such as 90d (default: " CERTIFICATE_DAYS_TEXT "d)\n"                \
    "  --force       replace an existing certificate and key\n"
#define FAILOVER_FLAGS                                                                             \
    CONNECT_FLAGS                                                                                  \
    "  --host=A,B:P  fail over among these nodes; the default port is that of --port\n"
#define KV_FLAGS                                                                                   \
    FAILOVER_FLAGS "  --nodes=N     fail over among N ports from P on (default: all in DIR, or 1 " \
                   "with --port)\n"

static void append_node_flags(struct buf *out) {
    enum { WIDTH = 88 };
    buf_append_string(out, "\nPassed on to the nodes (see cairnd --help):");
    size_t column = WIDTH;
    for (const struct cairnd_flag *flag = cairnd_flag_table; flag->name != NULL; flag++) {
        if (!flag->forwarded) continue;
        char text[WIDTH];
        size_t len = (size_t)snprintf(text, sizeof(text), "  --%s%s%s", flag->name,
                                      flag->value ? "=" : "", flag->value ? flag->value : "");
        column = column + len > WIDTH ? len : column + len;
        buf_printf(out, "%s%s", column == len ? "\n" : "", text);
    }
    buf_append_byte(out, '\n');
}

static void append_settings(struct buf *out) {
    buf_append_string(out, "\nSettings:\n");
    cluster_settings_help(out);
}

const struct cli_command cli_commands[] = {
    {"cluster", "start", "", cli_cluster_start, "Start a cluster on this machine",
     "Creates the cluster if DIR has none; otherwise starts the nodes that are not running.\n",
     "  --nodes=N     number of nodes, 1 to 15 (default: " NODES_TEXT ")\n"
     "  --gateways=N  also start N gateway nodes, which hold no replicas; 15 nodes in all\n"
     "  --secure      require TLS and authentication from now on; creates DIR/certs\n"
     "  --certs=C     the same, with existing certificates\n"
     "  --regions=A,B,...\n"
     "                assign the nodes to these simulated regions in turn; A is the home region\n"
     "  --round-trip=MS\n"
     "                round trip between those regions, 1 to 300 (default: " ROUND_TRIP_MS_TEXT
     ")\n"
     "  --port=P      port of node 1; node k listens on P+k-1 (default: " PORT_TEXT
     ")\n" DIR_FLAG WAIT_FLAG,
     append_node_flags},
    {"cluster", "add", "", cli_cluster_add, "Add a node to the local cluster",
     "The node listens on the next port. Replicas move to it automatically.\n",
     "  --gateways=N  add N gateway nodes instead, which hold no replicas\n" DIR_FLAG WAIT_FLAG,
     append_node_flags},
    {"cluster", "restart", "", cli_cluster_restart, "Restart the local nodes one at a time",
     "Each node is drained first, so the cluster stays available.\n", SPARE_FLAG DIR_FLAG WAIT_FLAG,
     append_node_flags},
    {"cluster", "stop", "", cli_cluster_stop, "Stop the local nodes", "Their data stays in DIR.\n",
     DIR_FLAG, NULL},
    {"cluster", "status", "", cli_cluster_status, "Show the local processes and their health",
     "The exit status is 1 if a node is not running.\n", DIR_FLAG, NULL},
    {"cluster", "logs", "[NODE]", cli_cluster_logs, "Show the logs of the local nodes",
     "NODE selects one node by its ID.\n",
     "  --lines=N     show the last N lines of each log (default: " LOG_LINES_TEXT ")\n"
     "  --follow      keep printing new lines until interrupted\n" DIR_FLAG,
     NULL},
    {"cluster", "wait", "", cli_cluster_wait, "Wait until rebalancing has finished", "",
     CONNECT_FLAGS WAIT_FLAG, NULL},
    {"cluster", "settings", "", cli_cluster_settings, "Show the cluster-wide settings", "",
     CONNECT_FLAGS, NULL},
    {"cluster", "set", "NAME VALUE", cli_cluster_set, "Change a cluster-wide setting",
     "Nodes apply it within seconds. The VALUE default resets it.\n", CONNECT_FLAGS,
     append_settings},
    {"cluster", "level", "", cli_cluster_level, "Show the feature levels of the nodes",
     "A node can be rolled back to any release that supports the level in its format column.\n",
     CONNECT_FLAGS, NULL},
    {"cluster", "upgrade", "", cli_cluster_upgrade, "Activate the feature level of this release",
     "Every node must be up and run this release. Afterwards no older release can join the\n"
     "cluster or open its data. If the command is interrupted, run it again.\n",
     CONNECT_FLAGS WAIT_FLAG, NULL},

    {"cert", "ca", "", cli_cert_ca, "Create a certificate authority",
     "Writes ca.crt and ca.key. Whoever has ca.key controls the cluster; nodes do not need it.\n",
     CERTS_FLAG "  --ttl=TIME    validity (default: " CA_DAYS_TEXT "d)\n", NULL},
    {"cert", "node", "[HOST...]", cli_cert_node, "Create a node certificate",
     "Writes node.crt and node.key. List every name and address at which the node is reached.\n"
     "localhost, 127.0.0.1 and ::1 are always included.\n",
     ISSUE_FLAGS, NULL},
    {"cert", "client", "USER", cli_cert_client, "Create a client certificate",
     "Writes client.USER.crt and client.USER.key. USER is cairn for the administrator, pg_monitor\n"
     "for Prometheus, or a role that can log in.\n",
     ISSUE_FLAGS, NULL},
    {"cert", "list", "", cli_cert_list, "List certificates with their expiry dates", "", CERTS_FLAG,
     NULL},

    {"sql", NULL, "", cli_sql, "Open a SQL prompt or run a script",
     "Reads a script from standard input if that is not a terminal.\n"
     "COPY uses standard input and output. The exit status is 1 if any statement failed.\n",
     "  -c SQL        run these statements and exit; several -c run in order, in one "
     "session\n"
     "  --nodes=N     fail over among N ports from P on\n" DATABASE_FLAG CONNECT_FLAGS,
     NULL},

    {"feed", NULL, "TABLE...", cli_feed, "Print the changes of tables as JSON lines",
     "Runs until interrupted, and resumes on another node after a failure. TIME is a resolved\n"
     "timestamp, a date and time, a negative interval such as -5m, or now.\n"
     "Omit TABLE to resume a named feed whose tables were renamed or dropped.\n",
     "  --initial-scan  start with the existing rows, unless the feed resumes\n"
     "  --cursor=TIME start after this time (default: now)\n"
     "  --until=TIME  exit at this time, which must not be in the future\n"
     "  --name=NAME   create or resume a named feed, whose position the cluster stores\n"
     "  --ttl=TIME    how long a new named feed keeps unread changes (default: " FEED_DEFAULT_TTL
     ")\n" RETRY_FLAG DATABASE_FLAG KV_FLAGS,
     NULL},

    {"kv", NULL, "", cli_kv_prompt, "Open a key-value prompt",
     "Its commands also work as arguments: cairn kv put, get, delete, scan or watch. The keys are\n"
     "those of the etcd API. The exit status is 1 for a missing key and 3 for other failures.\n",
     KV_FLAGS, NULL},
    {"kv", "put", "KEY VALUE", cli_kv_put, "Store a value",
     "The VALUE - reads standard input. Put -- before other arguments that start with a dash.\n",
     "  --ttl=TIME    delete the key after this time: 30s, 5m, 2h or 7d\n" KV_FLAGS, NULL},
    {"kv", "get", "KEY", cli_kv_get, "Print a value",
     "A pipe or a file receives exactly the stored bytes. The exit status is 1 for a missing "
     "key.\n",
     KV_FLAGS, NULL},
    {"kv", "delete", "KEY", cli_kv_delete, "Delete a key",
     "The exit status is 1 for a missing key.\n", KV_FLAGS, NULL},
    {"kv", "scan", "[PREFIX]", cli_kv_scan, "List keys and values",
     "Prints key, tab and value on each line. Control characters and backslashes become \\xNN.\n",
     KV_FLAGS, NULL},
    {"kv", "watch", "[PREFIX]", cli_kv_watch, "Print changes until interrupted",
     "Prints the revision, PUT or DELETE, the key and the value, separated by tabs.\n",
     "  --revision=N  start with this revision (default: the next)\n" KV_FLAGS, NULL},

    {"status", NULL, "", cli_status, "Show the health of the cluster",
     "Reports nodes that are down or lagging, and how many more failures can be tolerated.\n"
     "The exit status is 1 if some range has no quorum of nodes that can write.\n",
     CONNECT_FLAGS, NULL},
    {"check", NULL, "", cli_check, "Verify replicas and indexes",
     "Compares the replicas of each range, and each index with its table, while the cluster\n"
     "serves. It changes nothing. The exit status is 1 for a difference or damage, and 3 if\n"
     "something could not be checked.\n",
     CONNECT_FLAGS
     "  --wait=S      seconds to retry a range or index that is busy (default: " WAIT_S_TEXT ")\n",
     NULL},
    {"chaos", NULL, "", cli_chaos, "Test a scratch cluster under faults",
     "Starts a temporary cluster without TLS on this machine. Under a bank workload, it kills,\n"
     "pauses and partitions the leader in turn, and cuts its links in one direction at a time.\n"
     "It reports failover times and lost writes.\n"
     "The exit status is 1 for wrong data or a failed recovery, and 3 if there is no verdict.\n",
     "  --faults=N    number of faults, 1 to 1000 (default: " CHAOS_FAULTS_TEXT ")\n"
     "  --nodes=N     number of nodes, 3 to 15 (default: " NODES_TEXT ")\n"
     "  --port=P      first port; each node needs two (default: " CHAOS_PORT_TEXT ")\n" WAIT_FLAG,
     append_node_flags},

    {"node", "list", "", cli_node_list, "List the nodes with their state and replicas", "",
     CONNECT_FLAGS, NULL},
    {"node", "drain", "NODE", cli_node_drain, "Transfer a node's leaderships to other nodes",
     "The node can then be stopped without an election.\n", SPARE_FLAG CONNECT_FLAGS WAIT_FLAG,
     NULL},
    {"node", "remove", "NODE", cli_node_remove, "Remove a node permanently",
     "Its replicas are moved to other nodes first.\n", SPARE_FLAG CONNECT_FLAGS WAIT_FLAG, NULL},
    {"node", "resume", "NODE", cli_node_resume, "Cancel a drain or an unfinished removal", "",
     CONNECT_FLAGS, NULL},

    {"region", "list", "", cli_region_list, "List the regions with their nodes and leaders",
     "A region is needed for quorum if it has half or more of the voters of some range.\n",
     CONNECT_FLAGS, NULL},
    {"region", "evacuate", "REGION", cli_region_evacuate, "Move all leaders out of a region",
     "Its nodes are drained and keep their replicas. If interrupted, run it again.\n",
     "  --remove      also move the replicas, and remove the nodes permanently\n" SPARE_FLAG
         CONNECT_FLAGS WAIT_FLAG,
     NULL},
    {"region", "resume", "REGION", cli_region_resume, "Cancel the evacuation of a region", "",
     CONNECT_FLAGS, NULL},
    {"range", "list", "", cli_range_list, "List the ranges with their leader, size and load", "",
     CONNECT_FLAGS, NULL},
    {"range", "split", "KEY...", cli_range_split, "Split a range at a key",
     "The key /104/1/42 is row 42 of table 104. Automatic merges keep this boundary.\n"
     "Several keys are taken in order, until one fails.\n",
     CONNECT_FLAGS, NULL},
    {"range", "transfer", "RANGE NODE", cli_range_transfer, "Transfer the leadership of a range",
     "The rebalancer may move it again unless the nodes run with --leaders-apart.\n",
     "  --force       transfer even if transactions would lose their row locks\n" CONNECT_FLAGS,
     NULL},
    {"range", "merge", "LEFT RIGHT", cli_range_merge, "Merge two adjacent ranges",
     "Their replicas must be on the same nodes.\n", CONNECT_FLAGS, NULL},
    {"range", "move", "RANGE FROM TO", cli_range_move, "Move a replica to another node",
     "The rebalancer may move it again unless the nodes run with --placed-by-hand.\n",
     CONNECT_FLAGS WAIT_FLAG, NULL},

    {"backup", NULL, "", cli_backup, "Back up a running cluster",
     "The first backup in a directory is full. Later ones hold the changes since the previous "
     "one.\n"
     "If the command is interrupted, run it again. See also: cairn backup list, backup verify.\n",
     "  --to=PATH     the backup directory; created if it is missing\n"
     "  --full        also write a new full backup, so that older files can be deleted\n"
     "  --ttl=TIME    how long the cluster keeps old versions for the next backup "
     "(default: " BACKUP_TTL_HOURS_TEXT "h)\n" RETRY_FLAG FAILOVER_FLAGS,
     NULL},
    {"backup", "list", "[PATH]", cli_backup_list, "List backups and the times that they cover",
     "Needs no cluster. The exit status is 1 if a file is missing or has a damaged header.\n",
     FROM_FLAG, NULL},
    {"backup", "verify", "[PATH]", cli_backup_verify, "Check all files of a backup directory",
     "Needs no cluster. The exit status is 1 if a file is missing or damaged.\n", FROM_FLAG, NULL},
    {"restore", NULL, "", cli_restore, "Restore a backup into a new cluster",
     "The cluster must be running and unused. If the command is interrupted, run it again.\n"
     "TIME is a date and time (UTC unless it has an offset), a negative interval such as -5m,\n"
     "or a value of cluster_logical_timestamp().\n",
     FROM_FLAG
     "  --at=TIME     restore the state at this time (default: the latest backup)\n" RETRY_FLAG
         CONNECT_FLAGS,
     NULL},
    {"snapshot", "restore", "FILE", cli_snapshot_restore, "Load a snapshot of the etcd keys",
     "FILE was written by etcdctl snapshot save from a Cairn cluster. The target cluster must be\n"
     "running and must never have stored an etcd key. An interrupted restore can be repeated.\n",
     CONNECT_FLAGS, NULL},
    {"migrate", NULL, "OLD NEW CAIRND", cli_migrate, "Copy the data of release 0.1",
     "OLD is the data directory of a stopped node, or a directory that holds those of a cluster.\n"
     "It is not modified. NEW is created with the same layout. CAIRND is the old server binary;\n"
     "make migrate FROM=OLD DIR=NEW builds it and runs this command.\n",
     "  --port=P      first port of the new cluster; the migration needs two per node "
     "(default: " PORT_TEXT ")\n" WAIT_FLAG,
     append_node_flags},
    {"recover", NULL, "DIR...", cli_recover, "Build a new cluster after a majority is lost",
     "Each DIR is the data directory of a surviving node, which must be stopped. Acknowledged\n"
     "writes may be lost. Without --output, only prints what would be kept and lost.\n",
     "  --output=DIR  write the first node of the new cluster there, and fence the survivors\n"
     "  --force       continue even if some ranges have no surviving replica\n",
     NULL},

    {0},
};

const struct cli_command *cli_command_find(const char *name, const char *next) {
    const struct cli_command *one_word = NULL;
    bool has_actions = false;
    for (const struct cli_command *command = cli_commands; command->name; command++) {
        if (strcmp(command->name, name) != 0) continue;
        has_actions |= command->action != NULL;
        if (command->action == NULL)
            one_word = command;
        else if (next != NULL && strcmp(command->action, next) == 0)
            return command;
    }
    return has_actions && next != NULL ? NULL : one_word;
}

int cli_command_arguments_max(const struct cli_command *command) {
    int count = command->arguments[0] != '\0';
    for (const char *at = command->arguments; *at != '\0'; at++)
        count += *at == ' ';
    return count;
}

struct synopsis {
    char text[80];
};

static struct synopsis synopsis_of(const struct cli_command *command) {
    struct synopsis synopsis;
    snprintf(synopsis.text, sizeof(synopsis.text), "%s%s%s%s%s", command->name,
             command->action ? " " : "", command->action ? command->action : "",
             command->arguments[0] ? " " : "", command->arguments);
    return synopsis;
}

void cli_command_print_help(const struct cli_command *command) {
    printf("usage: cairn %s [flags]\n\n%s.\n%s\n%s", synopsis_of(command).text, command->summary,
           command->details, command->flags);
    if (command->append_help == NULL) return;
    struct buf text = BUF_INIT;
    command->append_help(&text);
    fwrite(text.data, 1, text.len, stdout);
    buf_deinit(&text);
}

bool cli_commands_print(const char *name) {
    bool found = false;
    for (const struct cli_command *command = cli_commands; command->name; command++) {
        if (name != NULL && strcmp(command->name, name) != 0) continue;
        if (!found) puts("usage: cairn COMMAND [flags]\n");
        found = true;
        printf("  %-26s %s\n", synopsis_of(command).text, command->summary);
    }
    if (found)
        puts("\ncairn COMMAND --help describes a command; cairn --version prints the version.");
    return found;
}
