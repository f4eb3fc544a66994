/* cairnd_flags.c - the table of cairnd's flags, their help text, and the checks between them. */
#include "cairnd_flags.h"

#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "address.h"
#include "engine.h"
#include "mem.h"
#include "node_registry.h"
#include "placer.h"

/* One of the pointers is set, and determines how the value is read. */
struct flag {
    const char *name;
    bool *enabled; /* takes no value */
    const char **text;
    size_t *size_bytes;
    uint64_t *duration_ns;
    bool (*set)(struct cairnd_flags *flags, const char *value);
    void (*print)(void); /* takes no value, and ends the process */
    bool value_is_optional;
};

static _Noreturn PRINTF_LIKE(1, 2) void refuse(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    fputs("cairnd: ", stderr);
    vfprintf(stderr, format, arguments);
    fputs("\ncairnd: see cairnd --help\n", stderr);
    va_end(arguments);
    exit(2);
}

static void print_version(void) { puts("cairnd " CAIRN_VERSION); }

static void print_usage(void) {
    printf("usage: cairnd --port=P --data=DIR [--found | --join=HOST:PORT,...]\n"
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
           "  --log-format=FORMAT   text or json (text)\n"
           "  --otlp-endpoint=URL   export traces over OTLP/HTTP, e.g. to http://127.0.0.1:4318\n"
           "  --trace-sample=RATE   fraction of statements that are traced, 0 to 1 (0.001)\n"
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

static bool set_node_id(struct cairnd_flags *flags, const char *value) {
    return parse_number(value, NODE_ID_MAX, &flags->node.node_id) && flags->node.node_id > 0;
}

static bool set_port(struct cairnd_flags *flags, const char *value) {
    uint64_t port;
    if (!parse_number(value, UINT16_MAX, &port)) return false;
    flags->node.port = (uint16_t)port;
    return true;
}

static bool set_found(struct cairnd_flags *flags, const char *value) {
    flags->node.found = true;
    return value == NULL || parse_addresses(value, &flags->founders);
}

static bool set_join(struct cairnd_flags *flags, const char *value) {
    if (*value == '\0') flags->node.found = true;
    return parse_addresses(value, &flags->join);
}

static bool set_host(struct cairnd_flags *flags, const char *value) {
    mem_free(flags->host);
    flags->node.host = flags->host = address_canonicalize(mem_strdup(value));
    return true;
}

static bool set_locality(struct cairnd_flags *flags, const char *value) {
    return locality_parse(value, &flags->node.locality, NULL) == STATUS_OK;
}

static bool set_range_load(struct cairnd_flags *flags, const char *value) {
    return parse_number(value, UINT32_MAX, &flags->node.range_load_per_s);
}

static bool set_election_timeout(struct cairnd_flags *flags, const char *value) {
    return setting_parse_time(value, ELECTION_TIMEOUT_MIN_MS, &flags->node.min_election_timeout_ms);
}

static bool set_feature_level(struct cairnd_flags *flags, const char *value) {
    uint64_t level;
    if (!parse_number(value, FEATURE_LEVEL_MAX, &level)) return false;
    flags->node.limits_feature_level = true;
    flags->node.max_feature_level = (uint32_t)level;
    return true;
}

static bool set_log_level(struct cairnd_flags *flags, const char *value) {
    return log_level_parse(value, &flags->log_level);
}

static bool set_log_format(struct cairnd_flags *flags, const char *value) {
    flags->logs_json = strcmp(value, "json") == 0;
    return flags->logs_json || strcmp(value, "text") == 0;
}

static bool set_collector(struct cairnd_flags *flags, const char *value) {
    struct error error;
    flags->collector.port = 0;
    if (*value != '\0' && otlp_endpoint_parse(value, &flags->collector, &error) != STATUS_OK)
        refuse("--otlp-endpoint: %s", error.message);
    return true;
}

static bool set_sample_rate(struct cairnd_flags *flags, const char *value) {
    char *end;
    double rate = flags->trace_sample_rate = strtod(value, &end);
    return end != value && *end == '\0' && rate >= 0 && rate <= 1;
}

static bool apply_flag(const struct flag *flag, const char *value, struct cairnd_flags *flags) {
    if (flag->set != NULL) return flag->set(flags, value);
    if (flag->size_bytes != NULL) return parse_size(value, flag->size_bytes);
    if (flag->duration_ns != NULL) return parse_duration(value, flag->duration_ns);
    if (flag->text != NULL) {
        *flag->text = value;
        return *value != '\0';
    }
    if (flag->enabled != NULL) {
        *flag->enabled = true;
        return true;
    }
    flag->print();
    exit(0);
}

static void apply_arguments(int argc, char **argv, const struct flag *table, size_t count,
                            struct cairnd_flags *flags) {
    enum { FIRST_CODE = 256 }; /* above getopt's own results */
    struct option *options = mem_zalloc((count + 1) * sizeof *options);
    for (size_t i = 0; i < count; i++) {
        options[i] = (struct option){table[i].name, required_argument, NULL, FIRST_CODE + (int)i};
        if (table[i].enabled != NULL || table[i].print != NULL) options[i].has_arg = no_argument;
        if (table[i].value_is_optional) options[i].has_arg = optional_argument;
    }
    for (int code; (code = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        if (code < FIRST_CODE) refuse("invalid command line");
        const struct flag *flag = &table[code - FIRST_CODE];
        if (!apply_flag(flag, optarg, flags))
            refuse("\"%s\" is not a value for --%s", optarg, flag->name);
    }
    mem_free(options);
    if (optind < argc) refuse("what is \"%s\"?", argv[optind]);
}

static void read_flags(int argc, char **argv, struct cairnd_flags *flags) {
    struct cairn_node_options *node = &flags->node;
    const struct flag table[] = {
        {"port", .set = set_port},
        {"data", .text = &node->data_dir},
        {"found", .set = set_found, .value_is_optional = true},
        {"join", .set = set_join},
        {"node-id", .set = set_node_id},
        {"host", .set = set_host},
        {"certs", .text = &node->certs_dir},
        {"insecure", .enabled = &flags->insecure},
        {"advertise", .text = &node->advertise},
        {"locality", .set = set_locality},
        {"engine", .text = &node->engine},
        {"cache", .size_bytes = &node->cache_bytes},
        {"sql-memory", .size_bytes = &node->sql_memory_bytes},
        {"sql-disk", .size_bytes = &node->sql_disk_bytes},
        {"analyze-after", .duration_ns = &node->analyze_after_ns},
        {"retention", .duration_ns = &node->retention_ns},
        {"snapshot-hold", .duration_ns = &node->snapshot_hold_ns},
        {"etcd-quota", .size_bytes = &node->etcd_quota_bytes},
        {"range-size", .size_bytes = &node->range_size_bytes},
        {"range-load", .set = set_range_load},
        {"leaders-apart", .enabled = &node->leaders_apart},
        {"dead-after", .duration_ns = &node->dead_after_ns},
        {"placed-by-hand", .enabled = &node->placed_by_hand},
        {"min-election-timeout", .set = set_election_timeout},
        {"simulated-network", .text = &flags->simulated_network},
        {"max-feature-level", .set = set_feature_level},
        {"strict-databases", .enabled = &node->strict_databases},
        {"log-level", .set = set_log_level},
        {"log-format", .set = set_log_format},
        {"otlp-endpoint", .set = set_collector},
        {"trace-sample", .set = set_sample_rate},
        {"version", .print = print_version},
        {"help", .print = print_usage},
        /* Abbreviations that a release accepted and that would otherwise be ambiguous. */
        {"a", .text = &node->advertise},
        {"c", .size_bytes = &node->cache_bytes},
        {"d", .text = &node->data_dir},
        {"e", .text = &node->engine},
        {"l", .set = set_log_level},
        {"lo", .set = set_log_level},
        {"log", .set = set_log_level},
        {"log-", .set = set_log_level},
        {"p", .set = set_port},
    };
    apply_arguments(argc, argv, table, ARRAY_LEN(table), flags);
}

bool cairnd_listens_on_loopback(const struct cairnd_flags *flags) {
    const char *host = flags->node.host;
    bool is_ip4 = host != NULL && host[strspn(host, "0123456789.")] == '\0';
    return host == NULL || (is_ip4 && strncmp(host, "127.", 4) == 0) || strcmp(host, "::1") == 0 ||
           strcmp(host, "localhost") == 0;
}

static void check_flags(const struct cairnd_flags *flags) {
    bool secure = flags->node.certs_dir != NULL;
    if (flags->node.port == 0) refuse("--port is missing");
    if (flags->node.data_dir == NULL) refuse("--data is missing");
    if (secure && flags->insecure) refuse("a node takes --certs or --insecure, not both");
    if (!secure && !flags->insecure && !cairnd_listens_on_loopback(flags))
        refuse("whoever reaches --host=%s could read and write everything; if that is meant, "
               "add --insecure; otherwise use --certs=DIR",
               flags->node.host);
}

void cairnd_flags_parse(int argc, char **argv, struct cairnd_flags *flags) {
    *flags = (struct cairnd_flags){.log_level = LOG_INFO,
                                   .trace_sample_rate = 0.001,
                                   .node.implicit_bootstrap = true,
                                   .node.analyze_after_ns = 60 * NS_PER_S,
                                   .node.range_load_per_s = RANGE_LOAD_DEFAULT_PER_S};
    const char *range_size = getenv("CAIRN_RANGE_SIZE"); /* so that tests need not load much */
    if (range_size != NULL && !parse_size(range_size, &flags->node.range_size_bytes))
        fprintf(stderr, "cairnd: CAIRN_RANGE_SIZE=%s is ignored\n", range_size);
    read_flags(argc, argv, flags);
    check_flags(flags);
    flags->node.founders = flags->founders.items;
    flags->node.founder_count = flags->founders.count;
    flags->node.join = flags->join.items;
    flags->node.join_count = flags->join.count;
}

void cairnd_flags_deinit(struct cairnd_flags *flags) {
    mem_free(flags->host);
    mem_free(flags->founders.text);
    mem_free(flags->join.text);
}
