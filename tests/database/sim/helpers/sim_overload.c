/* sim_overload.c - see the header. */
#include "sim_overload.h"

#include "cairn_node_internal.h"
#include "engine_impl.h"
#include "env_impl.h"
#include "harness.h"
#include "mem.h"

enum { REQUESTS_MAX = 512 };
#define ACCEPTING_NS (100 * NS_PER_MS)

struct request_load {
    struct overload *owner;
    struct run_account account;
    struct run_item item;
    struct env_timer next_slice;
    uint64_t slices;
};

static struct overload {
    struct sim *sim;
    uint64_t node;
    struct env_cleanup cleanup; /* has a place while the faults are installed */

    struct engine_ops engine_ops; /* the engine's own, except for `write` */
    const struct engine_ops *own_ops;
    uint64_t period_ns, since_ns;

    struct request_load requests[REQUESTS_MAX];
    size_t request_count;
    uint64_t turn_ns, busy_ns; /* when the last turn with a slice was, and what it has cost */
} overloads[SIM_CLUSTER_NODES_MAX + 1];

static void forget(struct env_cleanup *cleanup) {
    struct overload *overload = CONTAINER_OF(cleanup, struct overload, cleanup);
    place_leave(&cleanup->place);
    overload->request_count = 0;
}

static struct overload *install(struct sim_cluster *cluster, uint64_t node) {
    struct overload *overload = &overloads[node];
    if (node > cluster->node_count || !sim_is_up(cluster->sim, node)) return NULL;
    if (overload->cleanup.place.among != NULL) return overload;
    *overload = (struct overload){.sim = cluster->sim, .node = node, .cleanup.run = forget};
    (void)places_take(&sim_env(cluster->sim, node)->core->cleanups, &overload->cleanup.place,
                      SIZE_MAX);
    return overload;
}

/* ---- the engine ------------------------------------------------------------------------------ */

static enum status write_slowly(struct engine *engine, const struct write_batch *batch,
                                struct error *error) {
    const struct overload *overload = CONTAINER_OF(engine->ops, struct overload, engine_ops);
    uint64_t elapsed_ns = sim_now_ns(overload->sim) - overload->since_ns;
    if (overload->period_ns > 0 &&
        elapsed_ns % overload->period_ns < overload->period_ns - ACCEPTING_NS)
        return error_set(error, STATUS_BUSY, "the engine plays slow");
    return overload->own_ops->write(engine, batch, error);
}

void overload_slow_engine(struct sim_cluster *cluster, uint64_t node, uint64_t period_ns) {
    struct overload *overload = install(cluster, node);
    if (overload == NULL) return;
    overload->period_ns = period_ns;
    overload->since_ns = sim_now_ns(cluster->sim);
    if (overload->own_ops != NULL) return;
    struct engine *engine = ((struct cairn_node *)sim_node(cluster->sim, node))->engine;
    overload->own_ops = engine->ops;
    overload->engine_ops = *engine->ops;
    overload->engine_ops.write = write_slowly;
    engine->ops = &overload->engine_ops;
}

/* ---- the loop -------------------------------------------------------------------------------- */

static void compute(void *arg) {
    struct request_load *request = arg;
    struct overload *overload = request->owner;
    struct env *env = request->item.env;
    if (overload->turn_ns != sim_now_ns(overload->sim)) overload->busy_ns = 0;
    overload->turn_ns = sim_now_ns(overload->sim);
    overload->busy_ns += NS_PER_MS;
    run_queue_charge(env, NS_PER_MS);
    sim_pause(overload->sim, overload->node, overload->busy_ns);
    request->slices++;
    env_timer_start(env, &request->next_slice, env_now_ns(env)); /* as co_yield does */
}

static void post(void *item) { run_queue_post(item); }

void overload_saturate_loop(struct sim_cluster *cluster, uint64_t node, size_t requests) {
    struct overload *overload = install(cluster, node);
    assert_in_range(requests, 1, REQUESTS_MAX);
    while (overload != NULL && overload->request_count < requests) {
        struct request_load *request = &overload->requests[overload->request_count++];
        *request = (struct request_load){.owner = overload,
                                         .account.is_metered = true,
                                         .item = {.env = sim_env(cluster->sim, node),
                                                  .callback = compute,
                                                  .arg = request,
                                                  .account = &request->account}};
        env_timer_init(&request->next_slice, post, &request->item);
        run_queue_post(&request->item);
    }
}

uint64_t overload_least_slices(uint64_t node) {
    uint64_t least = UINT64_MAX;
    for (size_t i = 0; i < overloads[node].request_count; i++)
        if (overloads[node].requests[i].slices < least) least = overloads[node].requests[i].slices;
    return least;
}

void overload_end(struct sim_cluster *cluster, uint64_t node) {
    struct overload *overload = install(cluster, node);
    if (overload == NULL) return;
    overload->period_ns = 0;
    while (overload->request_count > 0) {
        struct request_load *request = &overload->requests[--overload->request_count];
        env_timer_stop(&request->next_slice);
        run_queue_unpost(&request->item);
    }
}
