/* sql_traffic.c - see sql_traffic.h. */
#include "sql_traffic.h"

#include <stdio.h>
#include <string.h>

#include "harness.h"
#include "mem.h"

#define POLL_INTERVAL_NS (5 * NS_PER_MS)

enum { STALLED_READ_LIMIT_BYTES = 4096 };

static void count_outcome(struct sql_traffic *traffic, struct sim_client *client,
                          enum sim_outcome outcome) {
    struct outcome_counts *counts = &traffic->arrivals.counts;
    if (outcome == SIM_OK) {
        counts->succeeded++;
        if (traffic->options.rows != NULL)
            assert_slice_equal(slice_of_string(traffic->options.rows), buf_slice(&client->rows));
        return;
    }
    if (outcome == SIM_UNKNOWN)
        counts->unknown++;
    else
        counts->failed++;
    memcpy(traffic->last_sqlstate, client->sqlstate, sizeof traffic->last_sqlstate);
    if (strncmp(client->sqlstate, "XX", 2) == 0)
        fail_msg("SQLSTATE %s: %s", client->sqlstate, traffic->options.statement);
    if (strcmp(client->sqlstate, "53200") == 0) traffic->out_of_memory++;
    /* The session may be inside a failed transaction block. */
    sim_client_deinit(client);
    sim_client_init(client, traffic->arrivals.cluster);
}

static void schedule_poll(struct sql_traffic *traffic) {
    struct env *env = traffic->arrivals.env;
    if (!env_timer_started(&traffic->poll))
        env_timer_start(env, &traffic->poll, env_deadline_ns(env, POLL_INTERVAL_NS));
}

static void poll_clients(void *arg) {
    struct sql_traffic *traffic = arg;
    for (size_t i = 0; i < traffic->pool_size; i++) {
        if (!traffic->pool[i].busy) continue;
        struct sim_client *client = &traffic->pool[i].client;
        enum sim_outcome outcome = sim_client_look(client);
        if (outcome != SIM_RUNNING) {
            traffic->pool[i].busy = false;
            count_outcome(traffic, client, outcome);
            continue;
        }
        if (traffic->options.stops_reading && client->asked) {
            stream_set_read_limit(client->stream, STALLED_READ_LIMIT_BYTES);
            stream_pause(client->stream);
        }
        schedule_poll(traffic);
    }
}

/* NULL if the pool is exhausted. */
static struct pooled_client *find_idle(struct sql_traffic *traffic, uint64_t machine) {
    for (size_t i = 0; i < traffic->pool_size; i++) {
        struct pooled_client *pooled = &traffic->pool[i];
        if (!pooled->busy && (pooled->client.stream == NULL || pooled->client.node == machine))
            return pooled;
    }
    if (traffic->pool_size == SQL_TRAFFIC_CONNECTIONS) return NULL;
    struct pooled_client *added = &traffic->pool[traffic->pool_size++];
    sim_client_init(&added->client, traffic->arrivals.cluster);
    return added;
}

static void start_statement(void *arg, uint64_t machine) {
    struct sql_traffic *traffic = arg;
    struct pooled_client *pooled = find_idle(traffic, machine);
    bool is_any_running = env_timer_started(&traffic->poll);
    if (pooled == NULL || (traffic->options.one_at_a_time && is_any_running)) {
        traffic->arrivals.counts.failed++;
        return;
    }
    int key = (int)prng_between(sim_prng(traffic->arrivals.cluster->sim), 1, traffic->options.keys);
    char *sql = mem_printf(traffic->options.statement, key, key);
    pooled->client.role = traffic->options.role;
    sim_client_start(&pooled->client, machine, sql, traffic->options.timeout_ns);
    mem_free(sql);
    pooled->busy = true;
    schedule_poll(traffic);
}

struct sql_traffic *sql_traffic_new(struct sim_cluster *cluster,
                                    struct sql_traffic_options options) {
    struct sql_traffic *traffic = MEM_NEW(struct sql_traffic);
    if (options.keys == 0) options.keys = 1;
    if (options.timeout_ns == 0) options.timeout_ns = 5 * NS_PER_S;
    traffic->options = options;
    arrivals_init(&traffic->arrivals, cluster, start_statement, traffic);
    env_timer_init(&traffic->poll, poll_clients, traffic);
    return traffic;
}

void sql_traffic_free(struct sql_traffic *traffic) {
    arrivals_set_rate(&traffic->arrivals, 0);
    env_timer_stop(&traffic->poll);
    for (size_t i = 0; i < traffic->pool_size; i++)
        sim_client_deinit(&traffic->pool[i].client);
    mem_free(traffic);
}
