/* cli_region_local.c - the simulated regions of `cairn cluster start --regions`.
 *
 * DIR/regions holds the round trip and the names: "150 eu,us,asia". Nodes are assigned to them in
 * turn. DIR/network (simulated_network.h) also covers the nodes that may be added later. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli_defaults.h"
#include "cli_process.h"
#include "cli_region.h"
#include "locality.h"
#include "mem.h"

enum { LIST_BYTES_MAX = CLI_NODES_MAX * LOCALITY_NAME_MAX };

struct local_regions {
    char names[CLI_NODES_MAX][LOCALITY_NAME_MAX];
    unsigned count, round_trip_ms;
};

static bool parse_names(const char *list, struct local_regions *regions) {
    do {
        size_t len = strcspn(list, ",");
        if (regions->count == CLI_NODES_MAX || len >= LOCALITY_NAME_MAX) return false;
        char *name = regions->names[regions->count];
        snprintf(name, LOCALITY_NAME_MAX, "%.*s", (int)len, list);
        if (!locality_name_is_valid(name)) return false;
        for (unsigned i = 0; i < regions->count; i++)
            if (strcmp(regions->names[i], name) == 0) return false;
        regions->count++;
        list += len;
    } while (*list++ == ',');
    return true;
}

static FILE *open_in_dir(const struct cli_options *options, const char *name, const char *mode) {
    char path[CLI_PATH_BYTES];
    snprintf(path, sizeof(path), "%.400s/%s", options->dir, name);
    return fopen(path, mode);
}

/* False: the cluster has no simulated regions. */
static bool load_regions(const struct cli_options *options, struct local_regions *out) {
    char line[LIST_BYTES_MAX + 16], *list;
    FILE *file = open_in_dir(options, "regions", "re");
    *out = (struct local_regions){0};
    if (file == NULL) return false;
    bool has_line = fgets(line, sizeof(line), file) != NULL;
    fclose(file);
    if (!has_line) return false;
    line[strcspn(line, "\n")] = '\0';
    out->round_trip_ms = (unsigned)strtoul(line, &list, 10);
    return *list == ' ' && parse_names(list + 1, out);
}

static bool write_in_dir(const struct cli_options *options, const char *name,
                         const struct buf *text) {
    FILE *file = open_in_dir(options, name, "we");
    bool written = file != NULL && (text->len == 0 || fwrite(text->data, text->len, 1, file) == 1);
    if (file != NULL && fclose(file) != 0) written = false;
    if (!written)
        fprintf(stderr, "cairn: cannot write %s/%s: %s\n", options->dir, name, strerror(errno));
    return written;
}

static bool save_regions(const struct cli_options *options, const struct local_regions *regions) {
    struct buf names = BUF_INIT, rules = BUF_INIT;
    buf_printf(&names, "%u %s\n", regions->round_trip_ms, options->regions);
    for (unsigned a = 0; a < CLI_NODES_MAX; a++)
        for (unsigned b = a + 1; b < CLI_NODES_MAX && options->port + b <= UINT16_MAX; b++)
            if (a % regions->count != b % regions->count)
                buf_printf(&rules, "%u %u %u\n", options->port + a, options->port + b,
                           regions->round_trip_ms);
    bool saved =
        write_in_dir(options, "network", &rules) && write_in_dir(options, "regions", &names);
    buf_deinit(&names);
    buf_deinit(&rules);
    return saved;
}

static bool refuse(const char *reason) {
    fprintf(stderr, "cairn: %s\n", reason);
    return false;
}

bool cli_regions_prepare(const struct cli_options *options, bool is_new) {
    struct local_regions given = {.round_trip_ms = options->round_trip_ms}, stored;
    if (options->regions == NULL)
        return options->round_trip_ms == 0 || refuse("--round-trip needs --regions");
    if (!parse_names(options->regions, &given))
        return refuse("--regions takes up to 15 different names of letters, digits, '.', '-' or "
                      "'_', such as eu,us,asia");
    if (given.count > options->nodes)
        return refuse("there are more regions than nodes: raise --nodes");
    if (is_new) {
        if (given.round_trip_ms == 0) given.round_trip_ms = CLI_DEFAULT_ROUND_TRIP_MS;
        return cli_file_may_replace(options, "network", "^([0-9]+ [0-9]+ ([0-9]+|cut)\n)+$") &&
               cli_file_may_replace(options, "regions", "^[0-9]+ [^ \n]+\n$") &&
               save_regions(options, &given);
    }
    bool same = load_regions(options, &stored) &&
                memcmp(given.names, stored.names, sizeof(given.names)) == 0 &&
                (given.round_trip_ms == 0 || given.round_trip_ms == stored.round_trip_ms);
    return same || refuse("the regions of a cluster are fixed when it is created: leave out "
                          "--regions and --round-trip, or give another --dir");
}

void cli_regions_add_flags(const struct cli_options *options, unsigned node, char **argv) {
    struct local_regions regions;
    char flag[CLI_PATH_BYTES];
    if (!load_regions(options, &regions)) return;
    snprintf(flag, sizeof(flag), "--locality=region=%s", regions.names[(node - 1) % regions.count]);
    argv[0] = mem_strdup(flag);
    snprintf(flag, sizeof(flag), "--simulated-network=%.400s/network", options->dir);
    argv[1] = mem_strdup(flag);
    /* The first election comes before any setting can be stored. */
    snprintf(flag, sizeof(flag), "--min-election-timeout=%ums", 3 * regions.round_trip_ms);
    if (regions.round_trip_ms >= 100) argv[2] = mem_strdup(flag);
}

bool cli_regions_configure(const struct cli_options *options) {
    struct local_regions regions;
    if (!load_regions(options, &regions)) return true;
    for (unsigned r = 0; r < regions.count; r++) {
        printf("region %s: port%s", regions.names[r],
               r + regions.count < options->nodes ? "s" : "");
        for (unsigned k = r; k < options->nodes; k += regions.count)
            printf(" %u", options->port + k);
        printf("\n");
    }
    printf("a round trip between regions takes %u ms\n", regions.round_trip_ms);
    bool is_far = regions.round_trip_ms > CLI_DEFAULT_ROUND_TRIP_MS;
    return cli_change_setting(options, "election_timeout", is_far ? "2s" : "1s") == 0 &&
           cli_change_setting(options, "clock_bound", is_far ? "1s" : "500ms") == 0 &&
           cli_change_setting(options, "home_region", regions.names[0]) == 0;
}
