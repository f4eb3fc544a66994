/* etcd_export.c - copies the key space out in pages, and loads such pages into an empty one.
 *
 * Leases have no history, so the first page reads all of them and fixes the revision. The keys are
 * then read at that revision, from whichever node leads. */
#include "etcd_model.h"

enum status etcd_eval_export_leases(struct etcd_view *view, Cairn__EtcdPage *page) {
    struct etcd_lease_list list;
    TRY(etcd_lease_list(view, &list));
    page->revision = view->state.revision;
    page->more = true;
    page->n_leases = list.count;
    page->leases = ARENA_ARRAY(&view->arena, Cairn__EtcdLease *, list.count);
    for (size_t i = 0; i < list.count; i++) {
        page->leases[i] = etcd_message_new(&view->arena, &cairn__etcd_lease__descriptor);
        page->leases[i]->id = list.items[i].id;
        page->leases[i]->ttl_s = list.items[i].row.ttl_s;
    }
    return STATUS_OK;
}

static enum status export_row(struct etcd_view *view, const struct etcd_row *row, void *arg) {
    Cairn__EtcdPage *page = arg;
    page->more = view->response_bytes >= ETCD_PAGE_BYTES;
    if (page->more) return ETCD_SCAN_STOP;
    Mvccpb__KeyValue kv;
    TRY(etcd_kv_of_row(view, row, &kv));
    ARENA_GROW(&view->arena, page->kvs, page->n_kvs);
    return etcd_kv_keep(view, &view->arena, &kv, &page->kvs[page->n_kvs++]);
}

enum status etcd_eval_export_keys(struct etcd_view *view, const Cairn__EtcdExportRequest *request,
                                  Cairn__EtcdPage *page) {
    if (request->revision <= 0 || request->after_key.len > ETCD_MAX_KEY_BYTES)
        return etcd_fail(view, ETCD_MALFORMED);
    TRY(etcd_fail(
        view, etcd_check_revision(request->revision, view->state.revision, view->state.compacted)));
    buf_clear(&view->scratch);
    buf_append_slice(&view->scratch, rpc_slice(request->after_key));
    put_u8(&view->scratch, 0);
    struct etcd_interval rest = {buf_slice(&view->scratch), ETCD_UNBOUNDED};
    page->revision = request->revision;
    return etcd_view_scan(view, ETCD_KEYS, rest, request->revision, export_row, page);
}

static bool is_valid_kv(const Mvccpb__KeyValue *kv, int64_t revision) {
    return kv->key.len > 0 && kv->key.len <= ETCD_MAX_KEY_BYTES &&
           kv->value.len <= ETCD_MAX_REQUEST_BYTES && kv->version > 0 && kv->version <= revision &&
           kv->create_revision > 1 && kv->create_revision <= kv->mod_revision &&
           kv->mod_revision <= revision;
}

static enum status load_page(struct etcd_view *view, const Cairn__EtcdPage *page) {
    for (size_t i = 0; i < page->n_leases; i++)
        TRY(etcd_lease_create(view, page->leases[i]->id, page->leases[i]->ttl_s));
    for (size_t i = 0; i < page->n_kvs; i++) {
        const Mvccpb__KeyValue *kv = page->kvs[i];
        if (!is_valid_kv(kv, page->revision) || view->key_weight > 2 * (uint64_t)ETCD_PAGE_BYTES)
            return etcd_fail(view, ETCD_MALFORMED);
        view->key_weight += etcd_key_weight(rpc_slice(kv->key)) + kv->value.len;
        etcd_key_store(view, kv);
        TRY(etcd_lease_move_key(view, rpc_slice(kv->key), 0, kv->lease));
    }
    return STATUS_OK;
}

/* Watches and the purge expect an event row at the compacted revision. */
static void skip_revisions(struct etcd_view *view, int64_t last_known) {
    struct etcd_state *state = &view->state;
    uint8_t key[8];
    state->compacted = state->revision = last_known + ETCD_RESTORE_REVISION_GAP;
    etcd_view_put(view, ETCD_EVENTS, etcd_number_key(state->revision, key), 0, SLICE_EMPTY);
}

void etcd_eval_recover(struct etcd_view *view) {
    if (!view->state.restoring) skip_revisions(view, view->state.revision);
}

static void finish_restore(struct etcd_view *view, int64_t snapshot_revision) {
    skip_revisions(view, snapshot_revision);
    view->state.purged = view->state.compacted;
    view->state.restoring = false;
}

/* The revision is still the first one, or a recovery has found no other. */
static bool is_unused(const struct etcd_state *state) {
    return (state->revision == 1 || state->revision == 1 + ETCD_RESTORE_REVISION_GAP) &&
           state->size_bytes == 0 && state->restored_pages == 0;
}

/* A page that is already loaded is skipped, so an interrupted restore can be repeated. */
enum status etcd_eval_restore(struct etcd_view *view, const Cairn__EtcdRestoreRequest *request) {
    struct etcd_state *state = &view->state;
    const Cairn__EtcdPage *page = request->page;
    if (page == NULL || page->revision < 1 || page->revision > ETCD_MAX_REVISION / 2)
        return etcd_fail(view, ETCD_MALFORMED);
    if (request->page_number == 0 && !state->restoring) {
        if (!is_unused(state)) return etcd_fail(view, ETCD_NOT_EMPTY);
        state->restoring = true;
        state->snapshot_id = request->snapshot_id;
    }
    if (request->snapshot_id != state->snapshot_id)
        return etcd_fail(view, state->restoring ? ETCD_RESTORING : ETCD_NOT_EMPTY);
    if (request->page_number < state->restored_pages) return STATUS_OK;
    if (request->page_number > state->restored_pages || !state->restoring)
        return etcd_fail(view, ETCD_MALFORMED);
    TRY(load_page(view, page));
    state->restored_pages++;
    if (!page->more) finish_restore(view, page->revision);
    return STATUS_OK;
}
