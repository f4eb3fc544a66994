/* data_range.c - see the header. */
#include "data_range.h"

#include "codec.h"
#include "leader_check.h"
#include "leader_commands.h"
#include "leader_draw.h"
#include "mem.h"

struct data_range {
    struct env *env;
    struct mvcc_store mvcc;
    struct leader_commands commands;
    struct leader_draws draws;
    struct mvcc_collector *old_versions;
    struct leader_collector *records; /* these two from data_range_serve on */
    struct leader_resolver *undecided;
};

static void *open(void *arg, const struct range_descriptor *range) {
    struct data_range_parts *parts = arg;
    struct data_range *data = MEM_NEW(struct data_range);
    struct store_options options = {.env = parts->env,
                                    .engine = parts->engine,
                                    .tickets = parts->tickets,
                                    .piggyback = &parts->piggyback,
                                    .lane_reply_bytes = &parts->lane_reply_bytes,
                                    .has_clock_alone = parts->has_clock_alone,
                                    .range = range->id,
                                    .start = range->start,
                                    .end = range->end,
                                    .metrics = parts->metrics};
    mvcc_store_init(&data->mvcc, &options, 0);
    data->mvcc.digester = parts->digester;
    data->mvcc.shelf.cache = data->mvcc.sampled.cache = parts->row_cache;
    leader_commands_register(&data->commands, &data->mvcc, parts->metrics);
    data->commands.budget = &parts->budget;
    data->commands.features = parts->features;
    leader_draws_register(&data->draws, data->mvcc.store);
    store_held_count_in(data->mvcc.store, &parts->budget.usage);
    if (parts->extend != NULL) parts->extend(parts->extend_arg, data->mvcc.store);
    data->env = parts->env;
    struct mvcc_collector_options collector = {.env = parts->env,
                                               .mvcc = &data->mvcc,
                                               .engine = parts->engine,
                                               .ages = &parts->ages,
                                               .metrics = parts->metrics,
                                               .retention_ns = parts->retention_ns,
                                               .hold_limit = parts->hold_limit,
                                               .hold_limit_arg = parts->hold_limit_arg,
                                               .next_slice_ns = &parts->next_gc_slice_ns};
    data->old_versions = mvcc_collector_new(&collector);
    return data;
}

void data_range_serve(void *arg, struct kv *kv) {
    struct data_range *data = arg;
    data->records = leader_collector_new(data->env, &data->commands, kv);
    data->undecided = leader_resolver_new(data->env, &data->commands, kv);
}

enum status data_range_check_invariants(const void *arg, struct error *error) {
    return leader_check_invariants(&((const struct data_range *)arg)->commands, error);
}

static struct store *store_of(void *data) { return ((struct data_range *)data)->mvcc.store; }

static enum status widened(void *arg, struct error *error) {
    struct data_range *data = arg;
    data->commands.floor_term = 0;
    leader_draws_forget(&data->draws);
    return mvcc_store_reload(&data->mvcc, error);
}

static void stop(void *arg) {
    const struct data_range *data = arg;
    leader_collector_free(data->records);
    leader_resolver_free(data->undecided);
    mvcc_collector_free(data->old_versions);
}

static void free_data(void *arg) {
    struct data_range *data = arg;
    mvcc_store_deinit(&data->mvcc);
    leader_draws_forget(&data->draws);
    mem_free(data);
}

const struct range_machine data_range_machine = {
    .open = open, .store = store_of, .widened = widened, .stop = stop, .free = free_data};

/* Of a version's key, say: the timestamp behind the user key is left alone. */
static void decode_user_key(struct buf *out, struct slice engine_key) {
    struct reader reader = reader_of(engine_key);
    get_ordered_bytes(&reader, out);
}

const struct range_layout data_range_layout = {.spaces = {STORE_SPACE_DATA, STORE_SPACE_RECORDS,
                                                          STORE_SPACE_RECORDS + 1,
                                                          STORE_SPACE_RECORDS + 2},
                                               .is_versioned = true,
                                               .encode = put_ordered_bytes,
                                               .decode = decode_user_key};
