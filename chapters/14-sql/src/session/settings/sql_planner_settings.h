/* sql_planner_settings.h - the planner's settings, as rows for the table in sql_settings.c.
 *
 * The switches of sql_switches.h and plan_cache_mode take effect. PostgreSQL's other planner
 * settings are accepted because applications set them, and have no effect. */
#ifndef CAIRN_SQL_PLANNER_SETTINGS_H
#define CAIRN_SQL_PLANNER_SETTINGS_H

#include "sql_context.h"
#include "sql_setting_types.h"
#include "sql_switches.h"

#define SQL_SETTING_ROW(name, initial, kind) {name, initial, .type = sql_planner_##kind},
#define SQL_SWITCH_ROW(constant, name) SQL_SETTING_ROW(name, "on", flag)

#define SQL_PLANNER_SETTINGS                                                                       \
    SQL_SWITCHES(SQL_SWITCH_ROW)                                                                   \
    SQL_SETTING_ROW("constraint_exclusion", "partition", exclusion)                                \
    SQL_SETTING_ROW("cpu_index_tuple_cost", "0.005", cost)                                         \
    SQL_SETTING_ROW("cpu_operator_cost", "0.0025", cost)                                           \
    SQL_SETTING_ROW("cpu_tuple_cost", "0.01", cost)                                                \
    SQL_SETTING_ROW("cursor_tuple_fraction", "0.1", cost)                                          \
    SQL_SETTING_ROW("default_statistics_target", "100", count)                                     \
    SQL_SETTING_ROW("effective_cache_size", "4GB", pages)                                          \
    SQL_SETTING_ROW("enable_async_append", "on", flag)                                             \
    SQL_SETTING_ROW("enable_gathermerge", "on", flag)                                              \
    SQL_SETTING_ROW("enable_hashagg", "on", flag)                                                  \
    SQL_SETTING_ROW("enable_mergejoin", "on", flag)                                                \
    SQL_SETTING_ROW("enable_parallel_append", "on", flag)                                          \
    SQL_SETTING_ROW("enable_parallel_hash", "on", flag)                                            \
    SQL_SETTING_ROW("enable_partition_pruning", "on", flag)                                        \
    SQL_SETTING_ROW("enable_partitionwise_aggregate", "off", flag)                                 \
    SQL_SETTING_ROW("enable_partitionwise_join", "off", flag)                                      \
    SQL_SETTING_ROW("enable_tidscan", "on", flag)                                                  \
    SQL_SETTING_ROW("force_parallel_mode", "off", flag)                                            \
    SQL_SETTING_ROW("from_collapse_limit", "8", count)                                             \
    SQL_SETTING_ROW("geqo", "on", flag)                                                            \
    SQL_SETTING_ROW("geqo_effort", "5", count)                                                     \
    SQL_SETTING_ROW("geqo_generations", "0", count)                                                \
    SQL_SETTING_ROW("geqo_pool_size", "0", count)                                                  \
    SQL_SETTING_ROW("geqo_seed", "0", cost)                                                        \
    SQL_SETTING_ROW("geqo_selection_bias", "2", cost)                                              \
    SQL_SETTING_ROW("geqo_threshold", "12", count)                                                 \
    SQL_SETTING_ROW("jit_above_cost", "100000", cost)                                              \
    SQL_SETTING_ROW("jit_inline_above_cost", "500000", cost)                                       \
    SQL_SETTING_ROW("jit_optimize_above_cost", "500000", cost)                                     \
    SQL_SETTING_ROW("join_collapse_limit", "8", count)                                             \
    SQL_SETTING_ROW("min_parallel_index_scan_size", "512kB", pages)                                \
    SQL_SETTING_ROW("min_parallel_table_scan_size", "8MB", pages)                                  \
    SQL_SETTING_ROW("parallel_setup_cost", "1000", cost)                                           \
    SQL_SETTING_ROW("parallel_tuple_cost", "0.1", cost)                                            \
    SQL_SETTING_ROW("plan_cache_mode", "auto", cache_mode)                                         \
    SQL_SETTING_ROW("random_page_cost", "4", cost)                                                 \
    SQL_SETTING_ROW("recursive_worktable_factor", "10", cost)                                      \
    SQL_SETTING_ROW("seq_page_cost", "1", cost)

sql_setting_type sql_planner_flag, sql_planner_cost, sql_planner_count, sql_planner_pages,
    sql_planner_exclusion, sql_planner_cache_mode;

/* If `name` is a setting that takes effect, applies its canonical `value`. */
void sql_planner_setting_changed(struct sql_context *context, const char *name, const char *value);

#endif
