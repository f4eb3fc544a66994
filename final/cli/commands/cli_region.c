/* cli_region.c - `cairn region list`, `evacuate` and `resume`; `cairn cluster settings` and
 * `set`. */
#include "cli_region.h"

#include <inttypes.h>
#include <stdio.h>

#include "cli_node.h"
#include "cluster_settings.pb-c.h"
#include "level_service.h"
#include "mem.h"

static struct locality locality_of(const Cairn__NodeSummary *node) {
    struct locality locality;
    return locality_parse(node->locality, &locality, NULL) == STATUS_OK ? locality
                                                                        : (struct locality){0};
}

struct region {
    uint64_t nodes[NODES_AT_ONCE_MAX]; /* those that are not removed */
    size_t count, up, active;
    size_t usable_outside; /* nodes of other regions that are up and active */
    uint64_t replicas, leaders, needed_by;
    bool leads_clock;
};

static struct region summarize_region(const Cairn__NodeSummaries *all, const char *name) {
    struct region region = {0};
    for (size_t i = 0; i < all->n_nodes && region.count < NODES_AT_ONCE_MAX; i++) {
        const Cairn__NodeSummary *node = all->nodes[i];
        struct locality locality = locality_of(node);
        if (node->standing == NODE_REMOVED || strcmp(locality.region, name) != 0) {
            region.usable_outside += node->alive && node->standing == NODE_ACTIVE && !node->gateway;
            continue;
        }
        region.nodes[region.count++] = node->node_id;
        if (node->alive) region.up++;
        region.active += node->standing == NODE_ACTIVE;
        region.replicas += node->replicas;
        region.leaders += node->leaders;
        region.needed_by = node->needing_region;
        if (node->leads_clock) region.leads_clock = true;
    }
    return region;
}

static enum status find_region(struct talk *talk, const char *name, struct region *out) {
    const Cairn__NodeSummaries *all = NULL;
    if (name == NULL || !locality_name_is_valid(name))
        return error_set(&talk->error, STATUS_INVALID,
                         "expected the name of a region: see cairn region list");
    TRY(fetch_nodes(talk, &all));
    *out = summarize_region(all, name);
    if (out->count > 0) return STATUS_OK;
    return error_set(&talk->error, STATUS_NOT_FOUND,
                     "no node is in region %s: see cairn region list", name);
}

/* ---- showing -------------------------------------------------------------------------------- */

static const char *region_state(const struct region *region) {
    if (region->up == 0) return "down";
    if (region->active > 0) return "active";
    return region->leaders > 0 || region->leads_clock ? "evacuating" : "evacuated";
}

/* `needed_by` assumes that all replicas in other regions are up. */
static const char *region_need(const struct region *region, bool replicas_are_down) {
    if (region->needed_by > 0) return "yes";
    return replicas_are_down && region->up > 0 ? "possibly" : "no";
}

static void add_region(struct cli_table *table, const char *name, const struct region *region,
                       const char *home, bool replicas_are_down) {
    bool is_home = name[0] != '\0' && strcmp(name, home) == 0;
    cli_table_printf(table, "%s%s", name[0] != '\0' ? name : "(none)", is_home ? " (home)" : "");
    cli_table_printf(table, "%s", region_state(region));
    cli_table_printf(table, "%zu of %zu", region->up, region->count);
    cli_table_printf(table, "%" PRIu64, region->replicas);
    cli_table_printf(table, "%" PRIu64 "%s", region->leaders,
                     region->leads_clock ? " and the timestamp oracle" : "");
    cli_table_printf(table, "%s", region_need(region, replicas_are_down));
    table->rows++;
}

static void print_regions(const Cairn__NodeSummaries *all,
                          const struct cluster_settings *settings) {
    static const char *const header[] = {"region",   "state", "nodes up",
                                         "replicas", "leads", "needed for quorum"};
    struct cli_table table;
    struct buf out = BUF_INIT;
    cli_table_init(&table, ARRAY_LEN(header));
    for (size_t i = 0; i < ARRAY_LEN(header); i++)
        cli_table_printf(&table, "%s", header[i]);
    for (size_t i = 0; i < all->n_nodes; i++) {
        if (all->nodes[i]->standing == NODE_REMOVED) continue;
        struct locality locality = locality_of(all->nodes[i]);
        struct region region = summarize_region(all, locality.region);
        if (region.nodes[0] == all->nodes[i]->node_id)
            add_region(&table, locality.region, &region, settings->home_region,
                       all->ranges_with_silent_replica > 0);
    }
    cli_table_render(&table, false, &out);
    printf("%.*s", (int)out.len, (const char *)out.data);
    if (all->ranges_with_silent_replica > 0)
        puts("some replicas are down, so any other region may be needed for a quorum");
    buf_deinit(&out);
    cli_table_deinit(&table);
}

static void print_settings(const Cairn__NodeSummaries *all,
                           const struct cluster_settings *settings) {
    (void)all;
    struct buf text = BUF_INIT;
    cluster_settings_print(settings, &text);
    fwrite(text.data, 1, text.len, stdout);
    buf_deinit(&text);
}

static int show(const struct cli_options *options,
                void (*print)(const Cairn__NodeSummaries *, const struct cluster_settings *)) {
    struct talk talk;
    const Cairn__NodeSummaries *all = NULL;
    struct cluster_settings settings;
    begin_talk(&talk, options);
    enum status status = fetch_nodes(&talk, &all);
    if (status == STATUS_OK)
        status = cluster_settings_decode(rpc_slice(all->settings), &settings, &talk.error);
    if (status == STATUS_OK) {
        print(all, &settings);
        if (all->may_be_old) puts("the system range does not answer, so this may be out of date");
    }
    return end_talk(&talk, status);
}

int cli_region_list(const struct cli_options *options) { return show(options, print_regions); }

int cli_cluster_settings(const struct cli_options *options) {
    return show(options, print_settings);
}

/* ---- evacuate, resume ----------------------------------------------------------------------- */

static enum status set_region_state(struct talk *talk, const char *name, enum node_standing state) {
    struct region region = {0};
    TRY(find_region(talk, name, &region));
    size_t needed = state == NODE_LEAVING ? REPLICATION_FACTOR : 1;
    if (state != NODE_ACTIVE && region.usable_outside < needed)
        return error_set(
            &talk->error, STATUS_INVALID,
            "cannot evacuate %s: other regions have %zu active nodes, and need at least %zu", name,
            region.usable_outside, needed);
    for (size_t i = 0; state == NODE_LEAVING && i < region.count; i++)
        TRY(await_spare(talk, region.nodes[i]));
    for (size_t i = 0; i < region.count; i++)
        TRY(tell_wish(talk, region.nodes[i], state));
    /* Twice: a transfer that was already under way may reach a node after its first check. */
    for (size_t i = 0; state != NODE_ACTIVE && i < 2 * region.count; i++)
        TRY(await_wish(talk, region.nodes[i % region.count], state));
    return STATUS_OK;
}

static int change_region(const struct cli_options *options, enum node_standing state,
                         const char *outcome) {
    struct talk talk;
    begin_talk(&talk, options);
    enum status status = set_region_state(&talk, options->arguments[0], state);
    if (status == STATUS_OK) printf("region %s %s\n", options->arguments[0], outcome);
    return end_talk(&talk, status);
}

int cli_region_evacuate(const struct cli_options *options) {
    if (options->remove)
        return change_region(options, NODE_LEAVING, "is removed: its nodes stop by themselves");
    return change_region(
        options, NODE_DRAINING,
        "leads nothing; its replicas still vote. cairn region resume puts it back to work");
}

int cli_region_resume(const struct cli_options *options) {
    return change_region(options, NODE_ACTIVE, "is active");
}

/* ---- set ------------------------------------------------------------------------------------ */

static enum status send_setting(struct talk *talk, const char *name, const char *value) {
    Cairn__SettingChange change = CAIRN__SETTING_CHANGE__INIT;
    struct buf payload = BUF_INIT;
    struct slice reply;
    change.name = arena_strdup(&talk->arena, name);
    change.value = arena_strdup(&talk->arena, value);
    rpc_pack(&payload, &change.base);
    enum status status = ask_any(talk, METHOD_SET_SETTING, buf_slice(&payload), &reply);
    buf_deinit(&payload);
    if (status == STATUS_OK) printf("%s is set to %s\n", name, value);
    return status;
}

int cli_change_setting(const struct cli_options *options, const char *name, const char *value) {
    struct talk talk;
    begin_talk(&talk, options);
    return end_talk(&talk, send_setting(&talk, name, value));
}

static enum status check_and_send_setting(struct talk *talk, const char *name, const char *value) {
    struct cluster_settings settings = cluster_settings_default();
    struct region region;
    if (value == NULL)
        return error_set(&talk->error, STATUS_INVALID,
                         "cluster set takes a name and a value: see cairn cluster set --help");
    TRY(cluster_settings_set(&settings, name, value, &talk->error));
    if (settings.home_region[0] != '\0') TRY(find_region(talk, value, &region));
    return send_setting(talk, name, value);
}

int cli_cluster_set(const struct cli_options *options) {
    struct talk talk;
    begin_talk(&talk, options);
    return end_talk(&talk,
                    check_and_send_setting(&talk, options->arguments[0], options->arguments[1]));
}
