/* cairnd.c - the node as a process: flags, signals, exit status. */
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "address.h"
#include "cairn_node.h"
#include "engine.h"
#include "env_uv.h"
#include "mem.h"
#include "node_registry.h"
#include "placer.h"
#include "redirect.h"
#include "simulated_network.h"

/* Of the machine's memory, for the engines' caches of all nodes on it. The files that they read lie
 * in the system's cache, too, compressed. */
enum { CACHE_SHARE = 4 };
/* Of the same memory, for what statements hold: results, sorts, what is prepared. */
enum { SQL_SHARE = 4 };

/* jemalloc reads this when the process starts; MALLOC_CONF in the environment overrides it. A
 * transaction touches a little memory in very many places, and on pages of 2 MiB the processor
 * seldom has to look an address up. (Other processors may have far larger ones, and go without.)
 * The rest keeps such pages from wasting memory: all threads share two heaps, and what is free goes
 * back to the system even while the node is idle. */
#ifdef __x86_64__
const char *malloc_conf = "thp:always,metadata_thp:auto,narenas:2,background_thread:true";
#else
const char *malloc_conf = "narenas:2,background_thread:true";
#endif

struct address_list {
    const char *items[RAFT_MAX_VOTERS];
    size_t count;
    char *text; /* a copy to take apart: ps shows argv */
};

struct flags {
    struct cairn_node_options node;
    struct address_list founders, join;
    bool insecure;
    enum log_level level;
    const char *simulated_network;
};

static void usage(FILE *out) {
    fprintf(out,
            "usage: cairnd --port=P --data=DIR [--found | --join=HOST:PORT,...]\n"
            "\n"
            "Runs one node. Defaults are in parentheses. SIZE: 512M, 2G. TIME: 30s, 10m, 2h.\n"
            "\n"
            "  --port=P              port for clients and other nodes\n"
            "  --data=DIR            data directory; created if missing\n"
            "  --found               bootstrap a new cluster, unless DIR belongs to one\n"
            "  --found=A,B,...       bootstrap it together with the nodes at these addresses\n"
            "  --join=A,B,...        join the cluster of these nodes; optional on a restart\n"
            "  --node-id=N           requested node ID, 1 to 4095; granted if never used before.\n"
            "                        Implies --found without --join, or if --join lists this\n"
            "                        node and all listed nodes are empty and started this way\n"
            "  --host=H              address to listen on (127.0.0.1)\n"
            "  --certs=DIR           require TLS and authentication, with ca.crt, node.crt and\n"
            "                        node.key from DIR; SIGHUP reloads them\n"
            "  --insecure            allow any --host; whoever can connect has full access\n"
            "  --advertise=A         HOST:PORT at which other nodes reach this one\n"
            "  --locality=L          failure domains: region=eu,zone=a,host=x, or some of these\n"
            "  --engine=KIND         storage engine: %s (rocksdb)\n"
            "  --cache=SIZE          block and row cache (a quarter of RAM, divided among the\n"
            "                        nodes of --found or --join on this host)\n"
            "  --sql-memory=SIZE     memory for statements and their results (as for --cache)\n"
            "  --sql-disk=SIZE       temporary disk space for sorts and hash tables (16G)\n"
            "  --analyze-after=TIME  delay before a changed table is analyzed (1m)\n"
            "  --retention=TIME      how long old row versions and snapshots stay readable (10m)\n"
            "  --snapshot-hold=TIME  how long a read-only transaction keeps its snapshot (6h)\n"
            "  --etcd-quota=SIZE     refuse etcd puts above this size, history included (2G)\n"
            "  --range-size=SIZE     split ranges above this size (64M)\n"
            "  --range-load=N        with more than 3 nodes, split ranges that sustain N requests\n"
            "                        per second; 0 disables this (10000)\n"
            "  --leaders-apart       disable the automatic placement of leaders\n"
            "  --dead-after=TIME     replace the replicas of a node unreachable for so long (5m)\n"
            "  --placed-by-hand      disable rebalancing; move replicas with cairn range move\n"
            "  --min-election-timeout=TIME\n"
            "                        overrides a lower election_timeout setting (250ms)\n"
            "  --simulated-network=FILE\n"
            "                        delay or cut connections to other nodes, for experiments\n"
            "  --max-feature-level=N act like a release that supports no higher feature level\n"
            "  --strict-databases    refuse database names that were never created\n"
            "  --log-level=LEVEL     debug, info, warn or error (info)\n"
            "  --version             print the version and exit\n",
            engine_kinds());
}

static bool parse_number(const char *text, uint64_t max, uint64_t *out) {
    char *end;
    unsigned long long value = strtoull(text, &end, 10);
    if (*text < '0' || *text > '9' || *end != '\0' || value > max) return false;
    *out = value;
    return true;
}

/* "4096", "512M", "2G". */
static bool parse_size(const char *text, size_t *out) {
    static const char units[] = "KMG";
    char *end;
    unsigned long long value = strtoull(text, &end, 10);
    const char *unit = *end != '\0' ? strchr(units, *end) : NULL;
    unsigned shift = unit != NULL ? 10 * (unsigned)(unit - units + 1) : 0;
    if (unit != NULL) end++;
    if (*text < '0' || *text > '9' || *end != '\0' || value == 0 || value > SIZE_MAX >> shift)
        return false;
    *out = (size_t)value << shift;
    return true;
}

/* "30s", "10m", "2h". */
static bool parse_duration(const char *text, uint64_t *out_ns) {
    static const char units[] = "smh";
    static const uint64_t seconds[] = {1, 60, 3600};
    char *end;
    unsigned long long value = strtoull(text, &end, 10);
    const char *unit = *end != '\0' ? strchr(units, *end) : NULL;
    if (*text < '0' || *text > '9' || unit == NULL || end[1] != '\0') return false;
    if (value == 0 || value > 1000 * 1000) return false;
    *out_ns = value * seconds[unit - units] * NS_PER_S;
    return true;
}

/* Nodes of the cluster that share this machine, as far as the flags tell: at least this one. */
static size_t nodes_here(const struct cairn_node_options *node) {
    char advertised[RPC_ADDRESS_MAX], host[RPC_ADDRESS_MAX];
    uint16_t port;
    const char *own = node->host != NULL ? node->host : "127.0.0.1";
    if (node->advertise != NULL && address_split(node->advertise, advertised, &port))
        own = advertised;
    const char *const *others = node->found ? node->founders : node->join;
    size_t count = 0;
    for (size_t i = 0; i < (node->found ? node->founder_count : node->join_count); i++) {
        if (address_split(others[i], host, &port) && strcmp(host, own) == 0) count++;
    }
    return count > 0 ? count : 1;
}

static bool parse_addresses(const char *text, struct address_list *list) {
    mem_free(list->text);
    *list = (struct address_list){.text = mem_strdup(text)};
    char *rest = list->text;
    for (char *part; (part = strsep(&rest, ",")) != NULL;) {
        if (*part == '\0') continue;
        if (list->count == RAFT_MAX_VOTERS) return false;
        list->items[list->count++] = part;
    }
    return list->count > 0 || *text == '\0';
}

static bool parse_flag(struct flags *flags, int flag, char *value) {
    uint64_t number;
    switch (flag) {
    case 'n':
        return parse_number(value, NODE_ID_MAX, &flags->node.node_id) && flags->node.node_id > 0;
    case 'p':
        if (!parse_number(value, UINT16_MAX, &number)) return false;
        flags->node.port = (uint16_t)number;
        return true;
    case 'd':
        flags->node.data_dir = value;
        return *value != '\0';
    case 'j':
        if (*value == '\0') flags->node.found = true;
        return parse_addresses(value, &flags->join);
    case 'F':
        flags->node.found = true;
        return value == NULL || parse_addresses(value, &flags->founders);
    case 'H':
        flags->node.host = address_canonicalize(value);
        return true;
    case 'C':
        flags->node.certs_dir = value;
        return *value != '\0';
    case 'i':
        flags->insecure = true;
        return true;
    case 'a':
        flags->node.advertise = value;
        return true;
    case 'L':
        return locality_parse(value, &flags->node.locality, NULL) == STATUS_OK;
    case 'e':
        flags->node.engine = value;
        return true;
    case 'c':
        return parse_size(value, &flags->node.cache_bytes);
    case 's':
        return parse_size(value, &flags->node.sql_memory_bytes);
    case 'T':
        return parse_size(value, &flags->node.sql_disk_bytes);
    case 'Z':
        return parse_duration(value, &flags->node.analyze_after_ns);
    case 'r':
        return parse_duration(value, &flags->node.retention_ns);
    case '@':
        return parse_duration(value, &flags->node.snapshot_hold_ns);
    case 'K':
        return parse_size(value, &flags->node.etcd_quota_bytes);
    case 'R':
        return parse_size(value, &flags->node.range_size_bytes);
    case 'Q':
        return parse_number(value, UINT32_MAX, &flags->node.range_load_per_s);
    case 'D':
        return parse_duration(value, &flags->node.dead_after_ns);
    case 'M':
        if (!parse_number(value, FEATURE_LEVEL_MAX, &number)) return false;
        flags->node.limits_feature_level = true;
        flags->node.max_feature_level = (uint32_t)number;
        return true;
    case 'N':
        flags->node.strict_databases = true;
        return true;
    case 'E':
        return setting_parse_time(value, ELECTION_TIMEOUT_MIN_MS,
                                  &flags->node.min_election_timeout_ms);
    case 'W':
        flags->simulated_network = value;
        return true;
    case 'B':
        flags->node.placed_by_hand = true;
        return true;
    case 'A':
        flags->node.leaders_apart = true;
        return true;
    case 'l':
        return log_level_parse(value, &flags->level);
    default:
        return false;
    }
}

static bool only_this_machine_reaches(const char *host) {
    bool is_ip4 = host != NULL && host[strspn(host, "0123456789.")] == '\0';
    return host == NULL || (is_ip4 && strncmp(host, "127.", 4) == 0) || strcmp(host, "::1") == 0 ||
           strcmp(host, "localhost") == 0;
}

/* Serving other machines without certificates must be requested explicitly. */
static void check_host(const struct flags *flags) {
    bool secure = flags->node.certs_dir != NULL;
    if (secure && flags->insecure) {
        fputs("cairnd: a node takes --certs or --insecure, not both\n", stderr);
        exit(2);
    }
    if (secure || flags->insecure || only_this_machine_reaches(flags->node.host)) return;
    fprintf(stderr,
            "cairnd: whoever reaches --host=%s could read and write everything; if that is meant, "
            "add --insecure; otherwise use --certs=DIR\n",
            flags->node.host);
    exit(2);
}

/* Exits with status 2 and a line that names the flag. */
static void parse_flags(int argc, char **argv, struct flags *flags) {
    static const struct option options[] = {
        {"node-id", required_argument, NULL, 'n'},
        {"port", required_argument, NULL, 'p'},
        {"data", required_argument, NULL, 'd'},
        {"found", optional_argument, NULL, 'F'},
        {"join", required_argument, NULL, 'j'},
        {"host", required_argument, NULL, 'H'},
        {"advertise", required_argument, NULL, 'a'},
        {"locality", required_argument, NULL, 'L'},
        {"engine", required_argument, NULL, 'e'},
        {"log-level", required_argument, NULL, 'l'},
        {"certs", required_argument, NULL, 'C'},
        {"insecure", no_argument, NULL, 'i'},
        {"cache", required_argument, NULL, 'c'},
        {"sql-memory", required_argument, NULL, 's'},
        {"sql-disk", required_argument, NULL, 'T'},
        {"analyze-after", required_argument, NULL, 'Z'},
        {"retention", required_argument, NULL, 'r'},
        {"snapshot-hold", required_argument, NULL, '@'},
        {"etcd-quota", required_argument, NULL, 'K'},
        {"range-size", required_argument, NULL, 'R'},
        {"range-load", required_argument, NULL, 'Q'},
        {"leaders-apart", no_argument, NULL, 'A'},
        {"strict-databases", no_argument, NULL, 'N'},
        {"dead-after", required_argument, NULL, 'D'},
        {"min-election-timeout", required_argument, NULL, 'E'},
        {"simulated-network", required_argument, NULL, 'W'},
        {"placed-by-hand", no_argument, NULL, 'B'},
        {"max-feature-level", required_argument, NULL, 'M'},
        {"version", no_argument, NULL, 'V'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    int flag;
    while ((flag = getopt_long(argc, argv, "", options, NULL)) != -1) {
        if (flag == 'h') {
            usage(stdout);
            exit(0);
        }
        if (flag == 'V') {
            puts("cairnd " CAIRN_VERSION);
            exit(0);
        }
        if (flag == '?' || !parse_flag(flags, flag, optarg)) {
            if (flag != '?')
                fprintf(stderr, "cairnd: \"%s\" is not a value for that flag\n", optarg);
            fprintf(stderr, "cairnd: see cairnd --help\n");
            exit(2);
        }
    }
    const char *missing = flags->node.port == 0          ? "--port"
                          : flags->node.data_dir == NULL ? "--data"
                                                         : NULL;
    if (missing != NULL || optind < argc) {
        if (missing != NULL) fprintf(stderr, "cairnd: %s is missing\n", missing);
        if (optind < argc) fprintf(stderr, "cairnd: what is \"%s\"?\n", argv[optind]);
        fprintf(stderr, "cairnd: see cairnd --help\n");
        exit(2);
    }
    check_host(flags);
    flags->node.founders = flags->founders.items;
    flags->node.founder_count = flags->founders.count;
    flags->node.join = flags->join.items;
    flags->node.join_count = flags->join.count;
}

static void flags_deinit(struct flags *flags) {
    mem_free(flags->founders.text);
    mem_free(flags->join.text);
}

struct process {
    struct env *env;
    struct cairn_node *node;
};

/* Exits if the file is unusable. NULL without the flag. */
static struct simulated_network *simulate_network(struct env *env, const struct flags *flags) {
    struct simulated_network *network = NULL;
    struct error error;
    if (flags->simulated_network == NULL ||
        simulated_network_install(env, flags->simulated_network, flags->node.port, &network,
                                  &error) == STATUS_OK)
        return network;
    fprintf(stderr, "cairnd: %s\n", error.message);
    exit(2);
}

static void on_clients_gone(void *arg) {
    struct process *process = arg;
    env_stop(process->env);
}

static void on_drained(void *arg) {
    struct process *process = arg;
    cairn_node_shutdown(process->node, on_clients_gone, process);
}

static void on_terminate(void *arg) {
    struct process *process = arg;
    log_info(env_log(process->env), "node", "stopping");
    cairn_node_drain_grpc(process->node, on_drained, process);
}

static void on_reload(void *node) { cairn_node_reload_certificates(node); }

int main(int argc, char **argv) {
    struct flags flags = {.level = LOG_INFO,
                          .node.implicit_bootstrap = true,
                          .node.analyze_after_ns = 60 * NS_PER_S,
                          .node.range_load_per_s = RANGE_LOAD_DEFAULT_PER_S};
    const char *range_size = getenv("CAIRN_RANGE_SIZE"); /* so that tests need not load much */
    if (range_size != NULL && !parse_size(range_size, &flags.node.range_size_bytes))
        fprintf(stderr, "cairnd: CAIRN_RANGE_SIZE=%s is ignored\n", range_size);
    parse_flags(argc, argv, &flags);
    if (flags.node.certs_dir != NULL) signal(SIGHUP, SIG_IGN); /* until the node can reload */
    flags.node.cpu_ns = env_uv_cpu_ns;

    uint64_t memory_bytes = env_uv_memory_bytes() / nodes_here(&flags.node);
    if (flags.node.cache_bytes == 0) flags.node.cache_bytes = memory_bytes / CACHE_SHARE;
    if (flags.node.sql_memory_bytes == 0) flags.node.sql_memory_bytes = memory_bytes / SQL_SHARE;

    struct log log;
    struct error error;
    log_init_stderr(&log, flags.level);
    if (flags.node.found) log.node_id = flags.node.node_id; /* else it is only a wish */
    struct process process = {.env = env_uv_new(&log)};
    struct simulated_network *network = simulate_network(process.env, &flags);
    flags.node.descriptor_limit = env_uv_descriptor_limit();
    if (cairn_node_start(process.env, &flags.node, &process.node, &error) != STATUS_OK) {
        fprintf(stderr, "cairnd: %s\n", error.message);
        simulated_network_remove(network);
        env_uv_free(process.env);
        flags_deinit(&flags);
        return 1;
    }
    if (flags.node.certs_dir != NULL)
        env_uv_on_reload(process.env, on_reload, process.node);
    else if (!only_this_machine_reaches(flags.node.host))
        log_warn(env_log(process.env), "node",
                 "serves whoever reaches it: there are no passwords and no encryption");
    env_uv_on_terminate(process.env, on_terminate, &process);
    env_run(process.env);
    env_uv_settle(process.env);
    cairn_node_stop(process.node);
    simulated_network_remove(network);
    env_uv_free(process.env);
    flags_deinit(&flags);
    return 0;
}
