/* sql_exec_demand.c - how many rows of an operator are certain to be consumed.
 *
 * Reading too many rows only costs time, but others notice a row that is locked and never returned:
 * the workers of a queue would find it empty. So an operator that locks asks before each batch. The
 * answer comes from the operators above it, and at the top from the client's row limit. */
#include "sql_exec_internal.h"

enum consumption {
    CONSUMES_ALL,      /* the operator reads the whole input before it yields a row */
    CONSUMES_AS_MANY,  /* it yields at most one row for each row of the input */
    CONSUMES_STEPWISE, /* one row of the input may yield all the rows that are wanted */
};

static enum consumption consumption_of(const struct sql_node *node, const struct sql_node *input) {
    const struct sql_plan *plan = node->plan;
    switch (plan->kind) {
    case SQL_PLAN_SORT:
        return plan->sort.presorted.count > 0 ? CONSUMES_STEPWISE : CONSUMES_ALL;
    case SQL_PLAN_AGGREGATE:
        return plan->aggregate.presorted.count > 0 ? CONSUMES_AS_MANY : CONSUMES_ALL;
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
        return input == node->left ? CONSUMES_STEPWISE : CONSUMES_ALL;
    case SQL_PLAN_APPLY:
        return input == node->left ? CONSUMES_STEPWISE : CONSUMES_AS_MANY;
    case SQL_PLAN_ROWS:
        return CONSUMES_STEPWISE;
    case SQL_PLAN_WINDOW:
    case SQL_PLAN_EXPAND:
    case SQL_PLAN_INTERSECT:
    case SQL_PLAN_EXCEPT:
    case SQL_PLAN_BROADCAST:
        return CONSUMES_ALL;
    default:
        return CONSUMES_AS_MANY;
    }
}

static uint64_t demand_of(const struct sql_node *node, bool is_certain) {
    const struct sql_node *consumer = node->consumer;
    if (!consumer) return node->root_demand > 0 ? node->root_demand : SQL_ALL_ROWS;
    enum consumption consumption = consumption_of(consumer, node);
    if (consumption == CONSUMES_ALL) return SQL_ALL_ROWS;
    uint64_t demand = demand_of(consumer, is_certain);
    if (consumer->plan->kind == SQL_PLAN_LIMIT) return sql_exec_limit_demand(consumer, demand);
    bool is_limited = demand <= UINT32_MAX; /* FETCH ALL and a lone OFFSET count down from more */
    return consumption == CONSUMES_STEPWISE && is_limited && is_certain ? 1 : demand;
}

uint64_t sql_exec_demand(const struct sql_node *node) { return demand_of(node, true); }

uint64_t sql_exec_likely_demand(const struct sql_node *node) { return demand_of(node, false); }
