/* etcd_history.c - the event index, which serves watches and drives compaction.
 *
 * Compact only records a revision. The leader then purges in the background: each change names the
 * version that it superseded, so the cost depends on the number of changes, not of keys. */
#include "etcd_model.h"

enum {
    FIRST_EVENT_REVISION = 2,
    PAGE_WORK = ETCD_LOOP_WORK_MAX * 3 / 4,
    SMALL_INDEX_ROW_BYTES = 64 * 1024,
    SMALL_PAGE_BYTES = 8 * 1024 * 1024,
    PURGE_WRITES = 2048 /* per batch, rounded up to a whole revision */
};

static enum status scan_index(struct etcd_view *view, int64_t first, int64_t last,
                              etcd_row_visitor visit, void *arg) {
    uint8_t start[8], end[8];
    struct etcd_interval revisions = {etcd_number_key(first < 0 ? 0 : first, start),
                                      etcd_number_key(last + 1, end)};
    return etcd_view_scan(view, ETCD_EVENTS, revisions, 0, visit, arg);
}

static int64_t revision_of(const struct etcd_row *row) {
    struct reader reader = reader_of(row->key);
    return (int64_t)get_u64be(&reader);
}

/* ---- events --------------------------------------------------------------------------------- */

struct event_page {
    const Cairn__EtcdEventsRequest *request;
    Cairn__EtcdEvents *response;
    size_t count; /* of events, including those of an unfinished revision */
};

/* Compacted history is served until it is purged, so that a compaction does not cancel watchers
 * that are only a moment behind. */
static enum status report_missing(struct etcd_view *view, int64_t revision) {
    if (revision < view->state.compacted) return etcd_fail(view, ETCD_COMPACTED);
    return etcd_corrupt(view, "event");
}

static enum status read_event(struct etcd_view *view, const struct etcd_change *change,
                              int64_t revision, bool with_previous, Mvccpb__Event *event) {
    Mvccpb__KeyValue kv = MVCCPB__KEY_VALUE__INIT;
    if (change->deleted) {
        event->type = MVCCPB__EVENT__EVENT_TYPE__DELETE;
        kv.key = rpc_bytes(change->key);
        kv.mod_revision = revision;
    } else {
        TRY(etcd_key_get(view, change->key, revision, &kv));
        if (kv.mod_revision != revision) return report_missing(view, revision);
    }
    TRY(etcd_kv_keep(view, &view->arena, &kv, &event->kv));
    if (!with_previous || change->previous_revision == 0) return STATUS_OK;
    TRY(etcd_key_get(view, change->key, change->previous_revision, &kv));
    if (kv.mod_revision == change->previous_revision)
        return etcd_kv_keep(view, &view->arena, &kv, &event->prev_kv);
    return revision == view->state.compacted ? STATUS_OK : report_missing(view, revision);
}

static enum status read_revision(struct etcd_view *view, const struct etcd_row *row, void *arg) {
    struct event_page *page = arg;
    Cairn__EtcdEvents *response = page->response;
    int64_t revision = response->last_revision + 1;
    if (revision_of(row) != revision) return report_missing(view, revision);
    for (struct reader changes = reader_of(row->value); changes.len > 0;) {
        bool is_large =
            row->value.len > SMALL_INDEX_ROW_BYTES || view->response_bytes > SMALL_PAGE_BYTES;
        if (is_large && page->request->small_only) return etcd_fail(view, ETCD_RESPONSE_TOO_LARGE);
        struct etcd_change change;
        if (!etcd_change_decode(&changes, &change)) return etcd_corrupt(view, "event");
        if (!etcd_interval_contains(ETCD_INTERVAL_OF(page->request), change.key)) continue;
        Mvccpb__Event *event = etcd_message_new(&view->arena, &mvccpb__event__descriptor);
        TRY(read_event(view, &change, revision, page->request->prev_kv, event));
        ARENA_GROW(&view->arena, response->events, page->count);
        response->events[page->count++] = event;
    }
    response->n_events = page->count;
    response->last_revision = revision;
    bool full = view->response_bytes >= ETCD_PAGE_BYTES || view->work >= PAGE_WORK;
    return full ? ETCD_SCAN_STOP : STATUS_OK;
}

/* A page ends before a revision that cannot be read. The next page reports the reason. */
enum status etcd_eval_events(struct etcd_view *view, const Cairn__EtcdEventsRequest *request,
                             Cairn__EtcdEvents *response) {
    int64_t first = request->start_revision;
    if (first < FIRST_EVENT_REVISION) first = FIRST_EVENT_REVISION;
    response->last_revision = first - 1;
    if (first > view->state.revision) return STATUS_OK;
    struct event_page page = {.request = request, .response = response};
    enum status status = scan_index(view, first, view->state.revision, read_revision, &page);
    bool advanced = response->last_revision >= first;
    if (status == STATUS_OK && !advanced) status = report_missing(view, first);
    if (view->failure == ETCD_OK) return status;
    if (!advanced) {
        response->too_large = view->failure == ETCD_RESPONSE_TOO_LARGE;
        response->resume_revision = response->too_large ? first + 1 : view->state.compacted;
    }
    view->failure = ETCD_OK;
    return STATUS_OK;
}

/* ---- compaction ----------------------------------------------------------------------------- */

enum status etcd_eval_compact(struct etcd_view *view,
                              const Etcdserverpb__CompactionRequest *request) {
    if (request->revision <= view->state.compacted) return etcd_fail(view, ETCD_COMPACTED);
    if (request->revision > view->state.revision) return etcd_fail(view, ETCD_FUTURE_REVISION);
    view->state.compacted = request->revision;
    return STATUS_OK;
}

/* A watch may still start at the compacted revision, so its index row and tombstones stay until the
 * next compaction. A tombstone is removed after the version that it hides. */
static enum status purge_revision(struct etcd_view *view, const struct etcd_row *row, void *arg) {
    size_t *writes = arg;
    int64_t revision = revision_of(row);
    bool first_visit = revision > view->state.purged;
    bool obsolete = revision < view->stored.compacted;
    for (struct reader changes = reader_of(row->value); changes.len > 0; *writes += 2) {
        struct etcd_change change;
        if (!etcd_change_decode(&changes, &change)) return etcd_corrupt(view, "event");
        if (first_visit && change.previous_revision != 0) {
            etcd_view_purge(view, ETCD_KEYS, change.key, change.previous_revision);
            view->state.size_bytes -= change.previous_bytes;
        }
        if (obsolete && change.deleted) {
            etcd_view_purge(view, ETCD_KEYS, change.key, revision);
            view->state.size_bytes -= etcd_version_bytes(change.key.len, 0);
        }
    }
    if (obsolete) etcd_view_purge(view, ETCD_EVENTS, row->key, 0);
    view->state.purged = revision;
    *writes += row->value.len / 512; /* long keys count for more */
    return *writes >= PURGE_WRITES ? ETCD_SCAN_STOP : STATUS_OK;
}

/* Uses the stored revision: readers must be refused before the first version disappears. */
enum status etcd_eval_purge(struct etcd_view *view) {
    size_t writes = 0;
    TRY(scan_index(view, view->state.purged, view->stored.compacted, purge_revision, &writes));
    if (writes < PURGE_WRITES) view->state.purged = view->stored.compacted;
    return STATUS_OK;
}
