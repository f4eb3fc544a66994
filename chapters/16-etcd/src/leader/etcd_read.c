/* etcd_read.c - reads at the leader.
 *
 * A Range reports the number of keys in its whole interval, whatever its limit. To keep paging
 * through a large interval linear, the leader remembers how many keys follow a page. */
#include "etcd_leader_internal.h"
#include "etcd_read_budget.h"
#include "mem.h"

enum { CACHED_COUNTS = 16 };

struct etcd_count_cache {
    struct cached_count {
        struct buf name; /* from name_interval */
        int64_t count;
    } entries[CACHED_COUNTS];
    size_t next;
};

struct leader_read {
    struct etcd_request request;
    struct slice rest; /* names the interval of the next page; empty if there is none */
    int64_t rest_count;
    struct etcd_admission admission;
};

/* The key comes last, so appending a zero byte names the interval that starts after it. */
static void name_interval(struct buf *out, int64_t revision, struct etcd_interval keys) {
    put_varint(out, (uint64_t)revision);
    put_bytes(out, keys.range_end);
    buf_append_slice(out, keys.key);
}

static int64_t find_count(const struct etcd_count_cache *cache,
                          const Etcdserverpb__RangeRequest *range) {
    if (cache == NULL || range->revision <= 0) return -1;
    struct buf name = BUF_INIT;
    int64_t count = -1;
    name_interval(&name, range->revision, ETCD_INTERVAL_OF(range));
    for (size_t i = 0; i < CACHED_COUNTS; i++)
        if (slice_equal(buf_slice(&name), buf_slice(&cache->entries[i].name)))
            count = cache->entries[i].count;
    buf_deinit(&name);
    return count;
}

static void note_rest(struct evaluation *evaluation, struct etcd_view *view,
                      const Etcdserverpb__RangeResponse *response) {
    struct leader_read *read = evaluation->decoded;
    const Etcdserverpb__RangeRequest *range = read->request.message;
    if (!response->more || !etcd_range_is_page(range)) return;
    struct etcd_interval from_last = {rpc_slice(response->kvs[response->n_kvs - 1]->key),
                                      rpc_slice(range->range_end)};
    buf_clear(&view->scratch);
    name_interval(&view->scratch, range->revision > 0 ? range->revision : view->state.revision,
                  from_last);
    put_u8(&view->scratch, 0);
    read->rest = arena_dup_slice(evaluation->arena, buf_slice(&view->scratch));
    read->rest_count = response->count - (int64_t)response->n_kvs;
}

/* On the loop. */
static void cache_rest(struct evaluation *evaluation) {
    struct etcd_leader *leader = evaluation->command->context;
    const struct leader_read *read = evaluation->decoded;
    if (read->rest.len == 0) return;
    if (leader->counts == NULL) leader->counts = MEM_NEW(struct etcd_count_cache);
    struct cached_count *entry = &leader->counts->entries[leader->counts->next++ % CACHED_COUNTS];
    buf_clear(&entry->name);
    buf_append_slice(&entry->name, read->rest);
    entry->count = read->rest_count;
}

static void submit_read(struct evaluation *evaluation, struct env_work *work) {
    const struct etcd_leader *leader = evaluation->command->context;
    struct leader_read *read = evaluation->decoded;
    etcd_read_budget_submit(leader->options.read_budget, &read->admission,
                            evaluation_request(evaluation), work);
}

static void back_from_lane(struct evaluation *evaluation) {
    const struct etcd_leader *leader = evaluation->command->context;
    struct leader_read *read = evaluation->decoded;
    if (evaluation->submit != NULL)
        etcd_read_budget_release(leader->options.read_budget, &read->admission);
    cache_rest(evaluation);
}

/* Applied events are final and need no barrier. The answer that there are none does: a sleeping
 * leader does not notice that it was replaced, and would keep its watchers waiting forever. */
static bool needs_barrier(const struct etcd_leader *leader, const struct etcd_request *request) {
    if (request->op != ETCD_OP_EVENTS) return request->route == ETCD_ROUTE_READ;
    const Cairn__EtcdEventsRequest *poll = request->message;
    return poll->start_revision > leader->state.revision;
}

static enum status read_declare(struct evaluation *evaluation, struct error *error) {
    const struct etcd_leader *leader = evaluation->command->context;
    struct leader_read *read = ARENA_NEW(evaluation->arena, struct leader_read);
    struct etcd_request *request = &read->request;
    if (etcd_request_parse(evaluation->payload, evaluation->arena, request) != ETCD_OK ||
        (request->route > ETCD_ROUTE_READ && request->op != ETCD_OP_EVENTS))
        return error_set(error, STATUS_INVALID, "malformed etcd read");
    if (request->op == ETCD_OP_RANGE) request->count = find_count(leader->counts, request->message);
    evaluation->decoded = read;
    evaluation->needs_barrier = needs_barrier(leader, request);
    evaluation->back_from_lane = back_from_lane;
    declaration_add(evaluation, ETCD_SPAN, SPAN_READ);
    return STATUS_OK;
}

static bool is_feed_poll(const struct etcd_request *request) {
    return request->op == ETCD_OP_EVENTS &&
           ((const Cairn__EtcdEventsRequest *)request->message)->small_only;
}

static void choose_lane(struct evaluation *evaluation, const struct etcd_view *view) {
    const struct etcd_leader *leader = evaluation->command->context;
    struct leader_read *read = evaluation->decoded;
    evaluation->is_long = view->has_scanned && !is_feed_poll(&read->request);
    etcd_admission_plan(&read->admission, &read->request, view);
    if (read->admission.size_bytes > 0 && leader->options.read_budget != NULL)
        evaluation->submit = submit_read;
}

static enum status read_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct leader_read *read = evaluation->decoded;
    TRY(etcd_admission_check(&read->admission, error));
    struct etcd_context context = {.term = evaluation->term};
    struct etcd_outcome outcome = {0};
    struct etcd_view view;
    enum status status = etcd_view_open(&view, &evaluation->reader, error);
    etcd_admission_limit(&read->request, &view);
    if (status == STATUS_OK)
        status = etcd_evaluate(&view, &context, &read->request, evaluation->reply, &outcome);
    if (outcome.response != NULL && read->request.op == ETCD_OP_RANGE)
        note_rest(evaluation, &view, outcome.response);
    if (status == STATUS_WOULD_BLOCK) choose_lane(evaluation, &view);
    if (evaluation->reader.snapshot == NULL) cache_rest(evaluation);
    etcd_view_close(&view);
    return status;
}

void etcd_read_init(struct etcd_leader *leader) {
    leader->read_command = (struct command){.id = ETCD_COMMAND_READ,
                                            .kind = COMMAND_READ,
                                            .name = "etcd_read",
                                            .context = leader,
                                            .declare = read_declare,
                                            .evaluate = read_evaluate};
    store_register(leader->store, &leader->read_command);
}

void etcd_read_deinit(struct etcd_leader *leader) {
    for (size_t i = 0; leader->counts != NULL && i < CACHED_COUNTS; i++)
        buf_deinit(&leader->counts->entries[i].name);
    mem_free(leader->counts);
}
