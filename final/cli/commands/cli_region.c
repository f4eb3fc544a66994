/* cli_region.c - `cairn region list`, `evacuate` and `resume`; `cairn cluster settings` and
 * `set`. */
#include <inttypes.h>
#include <stdio.h>

#include "cli.h"
#include "cli_drain.h"
#include "cli_json.h"
#include "cli_membership.h"
#include "cli_table.h"
#include "cli_text.h"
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
    uint64_t replicas, leaders, needed_by, clock_replicas;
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
        region.clock_replicas += (bool)node->holds_clock;
        region.leaders += node->leaders;
        region.needed_by = node->needing_region;
        if (node->leads_clock) region.leads_clock = true;
    }
    return region;
}

static enum status find_region(struct cli_connection *connection, const char *name,
                               struct region *out) {
    const Cairn__NodeSummaries *all = NULL;
    TRY(cli_fetch_members(connection, &all));
    *out = summarize_region(all, name);
    if (out->count > 0) return STATUS_OK;
    return error_set(&connection->error, STATUS_NOT_FOUND,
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
    cli_table_printf(table, "%" PRIu64, region->replicas + region->clock_replicas);
    cli_table_printf(table, "%" PRIu64 "%s", region->leaders + region->leads_clock,
                     region->leads_clock ? ", including the clock" : "");
    cli_table_printf(table, "%s", region_need(region, replicas_are_down));
}

static json_t *region_json(const char *name, const struct region *region, const char *home,
                           bool replicas_are_down) {
    const char *need = region_need(region, replicas_are_down);
    return json_pack("{so sb ss sI sI sI sI sb so}", "region", cli_json_text(name), "home",
                     name[0] != '\0' && strcmp(name, home) == 0, "state", region_state(region),
                     "nodes_up", JSON_INT(region->up), "node_count", JSON_INT(region->count),
                     "replicas", JSON_INT(region->replicas), "leads", JSON_INT(region->leaders),
                     "leads_oracle", region->leads_clock, "needed_for_quorum",
                     strcmp(need, "possibly") == 0 ? json_null()
                                                   : json_boolean(region->needed_by > 0));
}

static enum status fetch_settings(struct cli_connection *connection,
                                  const Cairn__NodeSummaries **all,
                                  struct cluster_settings *settings) {
    TRY(cli_fetch_members(connection, all));
    return cluster_settings_decode(rpc_slice((*all)->settings), settings, &connection->error);
}

static void warn_if_outdated(const Cairn__NodeSummaries *all) {
    if (all->may_be_old) puts("the system range does not answer, so this may be out of date");
}

int cli_region_list(struct cli_connection *connection, bool json) {
    static const char *const header[] = {"region",   "state", "nodes up",
                                         "replicas", "leads", "needed for quorum"};
    const Cairn__NodeSummaries *all = NULL;
    struct cluster_settings settings;
    struct cli_table table;
    if (cli_report(connection, fetch_settings(connection, &all, &settings)) != 0) return 1;
    bool are_down = all->ranges_with_silent_replica > 0;
    json_t *rows = json_array();
    cli_table_init_named(&table, header, ARRAY_LEN(header));
    for (size_t i = 0; i < all->n_nodes; i++) {
        if (all->nodes[i]->standing == NODE_REMOVED) continue;
        struct locality locality = locality_of(all->nodes[i]);
        struct region region = summarize_region(all, locality.region);
        if (region.nodes[0] != all->nodes[i]->node_id) continue;
        json_array_append_new(
            rows, region_json(locality.region, &region, settings.home_region, are_down));
        add_region(&table, locality.region, &region, settings.home_region, are_down);
    }
    cli_json_print_either(
        json, json_pack("{so sb}", "regions", rows, "may_be_outdated", all->may_be_old), &table);
    if (json) return 0;
    if (are_down) puts("some replicas are down, so any other region may be needed for a quorum");
    warn_if_outdated(all);
    return 0;
}

int cli_cluster_settings(struct cli_connection *connection, bool json) {
    const Cairn__NodeSummaries *all = NULL;
    struct cluster_settings settings;
    struct buf text = BUF_INIT;
    if (cli_report(connection, fetch_settings(connection, &all, &settings)) != 0) return 1;
    if (json) {
        cli_json_print(json_pack(
            "{so sI sI so sb}", "check_interval_ms",
            cli_json_count(settings.check_interval_ms != INTERVAL_OFF, settings.check_interval_ms),
            "clock_bound_ms", JSON_INT(settings.clock_bound_ms), "election_timeout_ms",
            JSON_INT(settings.election_timeout_ms), "home_region",
            cli_json_text(settings.home_region), "may_be_outdated", all->may_be_old));
        return 0;
    }
    cluster_settings_print(&settings, &text);
    (void)fwrite(text.data, 1, text.len, stdout);
    buf_deinit(&text);
    warn_if_outdated(all);
    return 0;
}

/* ---- evacuate, resume ----------------------------------------------------------------------- */

static enum status set_region_state(struct cli_connection *connection,
                                    const struct cli_region_options *options,
                                    enum node_standing state) {
    const char *name = options->region;
    struct region region = {0};
    TRY(find_region(connection, name, &region));
    size_t needed = state == NODE_LEAVING ? REPLICATION_FACTOR : 1;
    if (state != NODE_ACTIVE && region.usable_outside < needed)
        return error_set(
            &connection->error, STATUS_INVALID,
            "cannot evacuate %s: other regions have %zu active nodes, and need at least %zu", name,
            region.usable_outside, needed);
    for (size_t i = 0; state == NODE_LEAVING && !options->force && i < region.count; i++)
        TRY(cli_await_spare(connection, region.nodes[i]));
    if (state == NODE_LEAVING)
        TRY(cli_begin_removal(connection, region.nodes, region.count, options->client_wait_s));
    for (size_t i = 0; state != NODE_LEAVING && i < region.count; i++) {
        if (state == NODE_ACTIVE) cli_resume_clients(connection, region.nodes[i]);
        TRY(cli_set_standing(connection, region.nodes[i], state));
    }
    /* Twice: a transfer that was already under way may reach a node after its first check. */
    for (size_t i = 0; state != NODE_ACTIVE && i < 2 * region.count; i++)
        TRY(cli_await_standing(connection, region.nodes[i % region.count], state, options->wait_s));
    return STATUS_OK;
}

static int change_region(struct cli_connection *connection,
                         const struct cli_region_options *options, enum node_standing state,
                         const char *outcome) {
    if (options->region == NULL || !locality_name_is_valid(options->region))
        return cli_usage_error("expected the name of a region: see cairn region list");
    enum status status = set_region_state(connection, options, state);
    if (status == STATUS_OK) printf("region %s %s\n", options->region, outcome);
    return cli_report(connection, status);
}

int cli_region_evacuate(struct cli_connection *connection,
                        const struct cli_region_options *options) {
    if (options->remove)
        return change_region(connection, options, NODE_LEAVING,
                             "is removed: its nodes stop by themselves");
    return change_region(
        connection, options, NODE_DRAINING,
        "leads nothing; its replicas still vote. cairn region resume puts it back to work");
}

int cli_region_resume(struct cli_connection *connection, const struct cli_region_options *options) {
    return change_region(connection, options, NODE_ACTIVE, "is active");
}

/* ---- set ------------------------------------------------------------------------------------ */

int cli_cluster_set(struct cli_connection *connection, const struct cli_setting_options *options) {
    const char *name = options->name, *value = options->value;
    struct cluster_settings settings = cluster_settings_default();
    struct region region;
    if (value == NULL)
        return cli_usage_error(
            "cluster set takes a name and a value: see cairn cluster set --help");
    if (cluster_settings_set(&settings, name, value, &connection->error) != STATUS_OK)
        return cli_usage_error("%s", connection->error.message);
    enum status status =
        settings.home_region[0] != '\0' ? find_region(connection, value, &region) : STATUS_OK;
    if (status == STATUS_OK) status = cli_change_setting(connection, name, value);
    return cli_report(connection, status);
}
