/* sql_switches.h - the planner's optional rewrites and choices, each with its setting.
 *
 * With any of them off a query has the same answer, though perhaps more slowly. The chapter's
 * README describes each. */
#ifndef CAIRN_SQL_SWITCHES_H
#define CAIRN_SQL_SWITCHES_H

#include <stdint.h>

#define SQL_SWITCHES(X)                                                                            \
    X(VIEW_MERGE, "enable_view_merge")                                                             \
    X(CONDITION_PUSHDOWN, "enable_condition_pushdown")                                             \
    X(MINMAX, "enable_minmax")                                                                     \
    X(LIMIT_PUSHDOWN, "enable_limit_pushdown")                                                     \
    X(OUTER_JOIN_REDUCTION, "enable_outer_join_reduction")                                         \
    X(DERIVED_CONDITIONS, "enable_derived_conditions")                                             \
    X(SEQSCAN, "enable_seqscan")                                                                   \
    X(INDEXSCAN, "enable_indexscan")                                                               \
    X(INDEXONLYSCAN, "enable_indexonlyscan")                                                       \
    X(BITMAPSCAN, "enable_bitmapscan")                                                             \
    X(SORT, "enable_sort")                                                                         \
    X(SEMIJOIN, "enable_semijoin")                                                                 \
    X(MATERIAL, "enable_material")                                                                 \
    X(JOIN_SEARCH, "enable_join_search")                                                           \
    X(HASHJOIN, "enable_hashjoin")                                                                 \
    X(NESTLOOP, "enable_nestloop")                                                                 \
    X(FIRST_ROWS, "enable_first_rows")                                                             \
    X(INCREMENTAL_SORT, "enable_incremental_sort")                                                 \
    X(ALTERNATIVES, "enable_alternatives")                                                         \
    X(MEMOIZE, "enable_memoize")                                                                   \
    X(RANGE_PUSHDOWN, "enable_range_pushdown")                                                     \
    X(BROADCAST_JOIN, "enable_broadcast_join")

#define SQL_SWITCH_CONSTANT(name, setting) SQL_SWITCH_##name,
enum sql_switch { SQL_SWITCHES(SQL_SWITCH_CONSTANT) SQL_SWITCH_COUNT };

/* `off` has bit i set if switch i is off. */
static inline bool sql_switch_is_on(uint32_t off, enum sql_switch which) {
    return (off >> which & 1) == 0;
}

#endif
