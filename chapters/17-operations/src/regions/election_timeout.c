/* election_timeout.c - the shell around timeout_core.h. It has no timer between changes. */
#include "election_timeout.h"

#include "cluster_settings.h"
#include "replica_sleep.h"

#define POLL_INTERVAL_NS (50 * NS_PER_MS)

static uint32_t stored_ms(const struct election_timeout *timeout) {
    return log_store_node(timeout->log)->timeout_extension_ms;
}

static void store_timeout(struct election_timeout *timeout) {
    struct node_state state = *log_store_node(timeout->log);
    state.timeout_extension_ms = timeout->change.current.timeout_ms;
    if (state.timeout_extension_ms != stored_ms(timeout) &&
        log_store_writable(timeout->log) == STATUS_OK)
        timeout->durable_from = log_store_set_node(timeout->log, &state) + 1;
}

static void advance(void *arg) {
    struct election_timeout *timeout = arg;
    struct timeout_change *change = &timeout->change;
    struct raft_extension before = change->current;
    bool is_durable = log_store_synced(timeout->log) >= timeout->durable_from;
    timeout_change_advance(change, is_durable ? stored_ms(timeout) : 0, env_now_ns(timeout->env));
    struct raft_extension after = change->current;
    if (after.timeout_ms != before.timeout_ms || after.promised_ms != before.promised_ms)
        replica_set_extend_timeout(timeout->replicas, after);
    timeout->gauge->value = change->base_ns / NS_PER_MS + after.timeout_ms;
    store_timeout(timeout);
    if (after.timeout_ms != change->target_ms || after.promised_ms != change->target_ms)
        env_timer_start(timeout->env, &timeout->timer,
                        env_deadline_ns(timeout->env, POLL_INTERVAL_NS));
}

void election_timeout_set(struct election_timeout *timeout, uint32_t setting_ms) {
    uint32_t wanted_ms = setting_ms > timeout->min_ms ? setting_ms : timeout->min_ms;
    timeout->change.target_ms = wanted_ms - ELECTION_TIMEOUT_MIN_MS;
    advance(timeout);
}

void election_timeout_start(struct election_timeout *timeout, uint64_t base_ns,
                            struct metrics *metrics) {
    timeout->change.base_ns = base_ns != 0 ? base_ns : RAFT_ELECTION_TIMEOUT_NS;
    timeout->change.promises_end_ns =
        env_deadline_ns(timeout->env, timeout->change.base_ns + stored_ms(timeout) * NS_PER_MS);
    timeout->gauge = metrics_gauge(metrics, "cairn_election_timeout_milliseconds",
                                   "The election timeout in force on this node.");
    env_timer_init(&timeout->timer, advance, timeout);
    election_timeout_set(timeout, ELECTION_TIMEOUT_MIN_MS + stored_ms(timeout));
}

void election_timeout_stop(struct election_timeout *timeout) { env_timer_stop(&timeout->timer); }
