/* etcd_range.c - Range: counts, filters, sorts and limits the keys of an interval. */
#include <stdlib.h>

#include "etcd_model.h"
#include "mem.h"

#define SORT_ORDER(name) ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__##name
#define SORT_TARGET(name) ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__##name

struct candidate {
    const Etcdserverpb__RangeRequest *request; /* qsort passes no context */
    Mvccpb__KeyValue *kv;
};

struct selection {
    const Etcdserverpb__RangeRequest *request;
    size_t limit;
    bool count_is_known;
    int64_t key_count;
    bool more;
    struct candidate *candidates;
    size_t count, capacity;
    struct arena scratch;  /* holds the candidates if they have to be sorted */
    uint64_t bytes_before; /* view->response_bytes at the start */
};

static bool needs_sort(const Etcdserverpb__RangeRequest *request) {
    return request->sort_target != SORT_TARGET(KEY) || request->sort_order == SORT_ORDER(DESCEND);
}

static bool has_filters(const Etcdserverpb__RangeRequest *request) {
    return request->min_mod_revision != 0 || request->max_mod_revision != 0 ||
           request->min_create_revision != 0 || request->max_create_revision != 0;
}

bool etcd_range_is_page(const Etcdserverpb__RangeRequest *request) {
    return request->limit > 0 && !needs_sort(request) && !has_filters(request);
}

/* Whether only the first limit + 1 matches are candidates. etcd also does this for a sort target
 * without a sort order. */
static bool takes_first_matches(const Etcdserverpb__RangeRequest *request) {
    return !needs_sort(request) ||
           (request->sort_order == SORT_ORDER(NONE) && !has_filters(request));
}

static int64_t target_difference(const Etcdserverpb__RangeRequest *request,
                                 const Mvccpb__KeyValue *a, const Mvccpb__KeyValue *b) {
    switch (request->sort_target) {
    case SORT_TARGET(VERSION):
        return a->version - b->version;
    case SORT_TARGET(CREATE):
        return a->create_revision - b->create_revision;
    case SORT_TARGET(MOD):
        return a->mod_revision - b->mod_revision;
    case SORT_TARGET(VALUE):
        return slice_compare(rpc_slice(a->value), rpc_slice(b->value));
    default:
        return slice_compare(rpc_slice(a->key), rpc_slice(b->key));
    }
}

/* Ties are in ascending key order. */
static int compare_candidates(const void *left, const void *right) {
    const struct candidate *a = left, *b = right;
    int64_t difference = target_difference(a->request, a->kv, b->kv);
    if (difference == 0) return slice_compare(rpc_slice(a->kv->key), rpc_slice(b->kv->key));
    if (a->request->sort_order == SORT_ORDER(DESCEND)) difference = -difference;
    return difference < 0 ? -1 : 1;
}

/* Sorts the candidates, drops those beyond the limit and copies the rest to `arena`. */
static enum status keep_best(struct etcd_view *view, struct selection *selection,
                             struct arena *arena) {
    struct candidate *candidates = selection->candidates;
    if (selection->count > 1)
        qsort(candidates, selection->count, sizeof *candidates, compare_candidates);
    if (selection->count > selection->limit) selection->count = selection->limit;
    view->response_bytes = selection->bytes_before;
    for (size_t i = 0; i < selection->count; i++)
        TRY(etcd_kv_keep(view, arena, candidates[i].kv, &candidates[i].kv));
    return STATUS_OK;
}

/* A sort with a limit holds at most about twice the limit in memory. */
static enum status add_candidate(struct etcd_view *view, struct selection *selection,
                                 const Mvccpb__KeyValue *kv) {
    struct candidate candidate = {.request = selection->request};
    struct arena *arena = needs_sort(selection->request) ? &selection->scratch : &view->arena;
    TRY(etcd_kv_keep(view, arena, kv, &candidate.kv));
    MEM_GROW(selection->candidates, selection->count, selection->capacity);
    selection->candidates[selection->count++] = candidate;
    if (selection->count > selection->limit) selection->more = true;
    if (selection->count / 2 <= selection->limit) return STATUS_OK;
    struct arena old = selection->scratch;
    arena_init(&selection->scratch, 0);
    enum status status = keep_best(view, selection, &selection->scratch);
    arena_deinit(&old);
    return status;
}

static enum status select_row(struct etcd_view *view, const struct etcd_row *row, void *arg) {
    struct selection *selection = arg;
    const Etcdserverpb__RangeRequest *request = selection->request;
    selection->key_count++;
    if (request->count_only || (selection->more && takes_first_matches(request)))
        return selection->count_is_known ? ETCD_SCAN_STOP : STATUS_OK;
    Mvccpb__KeyValue kv;
    TRY(etcd_kv_of_row(view, row, &kv));
    if (!etcd_passes_filters(request, &kv)) return STATUS_OK;
    if (request->keys_only && request->sort_target != SORT_TARGET(VALUE)) kv.value.len = 0;
    return add_candidate(view, selection, &kv);
}

static enum status select_keys(struct etcd_view *view, struct selection *selection,
                               Etcdserverpb__RangeResponse *response) {
    const Etcdserverpb__RangeRequest *request = selection->request;
    int64_t revision = request->revision > 0 ? request->revision : etcd_view_revision(view);
    TRY(etcd_view_scan(view, ETCD_KEYS, ETCD_INTERVAL_OF(request), revision, select_row,
                       selection));
    if (needs_sort(request)) TRY(keep_best(view, selection, &view->arena));
    response->more = selection->more;
    response->n_kvs = selection->more ? selection->limit : selection->count;
    response->kvs = ARENA_ARRAY(&view->arena, Mvccpb__KeyValue *, response->n_kvs);
    for (size_t i = 0; i < response->n_kvs; i++) {
        response->kvs[i] = selection->candidates[i].kv;
        if (request->keys_only) response->kvs[i]->value.len = 0;
    }
    return STATUS_OK;
}

enum status etcd_eval_range(struct etcd_view *view, const Etcdserverpb__RangeRequest *request,
                            int64_t known_count, Etcdserverpb__RangeResponse *response) {
    TRY(etcd_fail(
        view, etcd_check_revision(request->revision, view->state.revision, view->state.compacted)));
    struct selection selection = {.request = request,
                                  .limit = request->limit > 0 ? (size_t)request->limit : SIZE_MAX,
                                  .count_is_known = known_count >= 0,
                                  .bytes_before = view->response_bytes};
    arena_init(&selection.scratch, 0);
    enum status status = select_keys(view, &selection, response);
    response->count = selection.count_is_known ? known_count : selection.key_count;
    arena_deinit(&selection.scratch);
    mem_free(selection.candidates);
    return status;
}
