/* cli_region_local.c - see the header. */
#include "cli_region_local.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "mem.h"

enum { LIST_BYTES_MAX = CLI_NODES_MAX * LOCALITY_NAME_MAX };

bool cli_regions_parse(const char *list, struct cli_regions *regions) {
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

static FILE *open_in_dir(const struct cli_dir *dir, const char *name, const char *mode) {
    char path[CLI_PATH_BYTES];
    snprintf(path, sizeof(path), "%.400s/%s", dir->path, name);
    return fopen(path, mode);
}

bool cli_regions_load(const struct cli_dir *dir, struct cli_regions *out) {
    char line[LIST_BYTES_MAX + 16], *list;
    FILE *file = open_in_dir(dir, "regions", "re");
    *out = (struct cli_regions){0};
    if (file == NULL) return false;
    bool has_line = fgets(line, sizeof(line), file) != NULL;
    fclose(file);
    if (!has_line) return false;
    line[strcspn(line, "\n")] = '\0';
    out->round_trip_ms = (unsigned)strtoul(line, &list, 10);
    return *list == ' ' && cli_regions_parse(list + 1, out);
}

static bool write_in_dir(const struct cli_dir *dir, const char *name, const struct buf *text) {
    FILE *file = open_in_dir(dir, name, "we");
    bool written = file != NULL && (text->len == 0 || fwrite(text->data, text->len, 1, file) == 1);
    if (file != NULL && fclose(file) != 0) written = false;
    if (!written)
        fprintf(stderr, "cairn: cannot write %s/%s: %s\n", dir->path, name, strerror(errno));
    return written;
}

static bool save_regions(const struct cli_dir *dir, const char *list,
                         const struct cli_regions *regions) {
    struct buf names = BUF_INIT, rules = BUF_INIT;
    buf_printf(&names, "%u %s\n", regions->round_trip_ms, list);
    for (unsigned a = 0; a < CLI_NODES_MAX; a++)
        for (unsigned b = a + 1; b < CLI_NODES_MAX && dir->port + b <= UINT16_MAX; b++)
            if (a % regions->count != b % regions->count)
                buf_printf(&rules, "%u %u %u\n", dir->port + a, dir->port + b,
                           regions->round_trip_ms);
    bool saved = write_in_dir(dir, "network", &rules) && write_in_dir(dir, "regions", &names);
    buf_deinit(&names);
    buf_deinit(&rules);
    return saved;
}

static bool refuse(const char *reason) {
    fprintf(stderr, "cairn: %s\n", reason);
    return false;
}

bool cli_regions_prepare(const struct cli_dir *dir, const char *list, unsigned round_trip_ms,
                         bool is_new) {
    struct cli_regions given = {.round_trip_ms = round_trip_ms}, stored;
    if (list == NULL) return true;
    bool is_valid = cli_regions_parse(list, &given);
    assert(is_valid);
    if (given.count > dir->nodes) return refuse("there are more regions than nodes: raise --nodes");
    if (is_new) {
        if (given.round_trip_ms == 0) given.round_trip_ms = CLI_DEFAULT_ROUND_TRIP_MS;
        return cli_file_may_replace(dir, "network", "^([0-9]+ [0-9]+ ([0-9]+|cut)\n)+$") &&
               cli_file_may_replace(dir, "regions", "^[0-9]+ [^ \n]+\n$") &&
               save_regions(dir, list, &given);
    }
    bool same = cli_regions_load(dir, &stored) &&
                memcmp(given.names, stored.names, sizeof(given.names)) == 0 &&
                (given.round_trip_ms == 0 || given.round_trip_ms == stored.round_trip_ms);
    return same || refuse("the regions of a cluster are fixed when it is created: leave out "
                          "--regions and --round-trip, or give another --dir");
}

void cli_regions_add_flags(const struct cli_dir *dir, unsigned node, char **argv) {
    struct cli_regions regions;
    char flag[CLI_PATH_BYTES];
    if (!cli_regions_load(dir, &regions)) return;
    snprintf(flag, sizeof(flag), "--locality=region=%s", regions.names[(node - 1) % regions.count]);
    argv[0] = mem_strdup(flag);
    snprintf(flag, sizeof(flag), "--simulated-network=%.400s/network", dir->path);
    argv[1] = mem_strdup(flag);
    /* The first election comes before any setting can be stored. */
    snprintf(flag, sizeof(flag), "--min-election-timeout=%ums", 3 * regions.round_trip_ms);
    if (regions.round_trip_ms >= 100) argv[2] = mem_strdup(flag);
}
