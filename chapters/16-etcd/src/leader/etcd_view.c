/* etcd_view.c - merges the engine's rows with the overlay, and turns the overlay into a batch. */
#include "etcd_view.h"

#include <assert.h>

#include "mem.h"

enum { PREFIX_BYTES = 9 }; /* table id and section */

enum row_action { ROW_PUT, ROW_TOMBSTONE, ROW_REMOVE };

/* Positions in view->writes count from 1; 0 means none. */
struct etcd_write {
    struct slice key, value; /* the key has its prefix */
    int64_t revision;
    size_t previous; /* the write to the same key that this one hides */
    enum row_action action;
    bool indexed;
};

static hlc_timestamp timestamp_of(int64_t revision) {
    return ETCD_TIMESTAMP_BASE + (uint64_t)revision;
}

static struct slice full_key(struct buf *out, unsigned section, struct slice key) {
    buf_clear(out);
    buf_append_slice(out, ETCD_SPAN_START);
    put_u8(out, (uint8_t)section);
    buf_append_slice(out, key);
    return buf_slice(out);
}

int64_t etcd_view_revision(const struct etcd_view *view) {
    return view->state.revision + (view->changes.len > 0);
}

enum status etcd_fail(struct etcd_view *view, enum etcd_error failure) {
    view->failure = failure;
    return failure == ETCD_OK ? STATUS_OK : STATUS_INVALID;
}

enum status etcd_corrupt(struct etcd_view *view, const char *what) {
    error_set(view->error, STATUS_CORRUPT, "etcd data is damaged: malformed or missing %s", what);
    return STATUS_CORRUPT;
}

/* ---- the overlay ---------------------------------------------------------------------------- */

static size_t newest_write(const struct etcd_view *view, struct slice key) {
    struct slice position;
    if (view->overlay == NULL || !memtable_get(view->overlay, key, &position)) return 0;
    return load_u64le(position.data);
}

static void set_newest_write(struct etcd_view *view, struct slice key, size_t position) {
    uint8_t value[8];
    store_u64le(value, position);
    if (view->overlay == NULL) view->overlay = memtable_new(NULL);
    enum status status = memtable_put(view->overlay, key, slice_of(value, sizeof value));
    assert(status == STATUS_OK);
}

/* False, leaving *out alone, if the overlay has no write to the key at or below `revision`. */
static bool read_overlay(const struct etcd_view *view, struct slice key, int64_t revision,
                         struct etcd_row *out) {
    for (size_t at = newest_write(view, key); at != 0; at = view->writes[at - 1].previous) {
        const struct etcd_write *write = &view->writes[at - 1];
        if (write->revision > revision) continue;
        *out = (struct etcd_row){slice_from(write->key, PREFIX_BYTES), write->value,
                                 write->revision, write->action == ROW_PUT};
        return true;
    }
    return false;
}

static void add_write(struct etcd_view *view, enum etcd_section section, struct etcd_write write) {
    write.key = arena_dup_slice(&view->arena, full_key(&view->key, section, write.key));
    write.value = arena_dup_slice(&view->arena, write.value);
    if (write.indexed) {
        write.previous = newest_write(view, write.key);
        set_newest_write(view, write.key, view->write_count + 1);
    }
    MEM_GROW(view->writes, view->write_count, view->write_capacity);
    view->writes[view->write_count++] = write;
}

/* Events are read only after they are applied, so they need no index. */
void etcd_view_put(struct etcd_view *view, enum etcd_section section, struct slice key,
                   int64_t revision, struct slice value) {
    struct etcd_write write = {.key = key,
                               .value = value,
                               .revision = revision,
                               .action = ROW_PUT,
                               .indexed = section != ETCD_EVENTS};
    add_write(view, section, write);
}

void etcd_view_delete(struct etcd_view *view, enum etcd_section section, struct slice key,
                      int64_t revision) {
    enum row_action action = section == ETCD_KEYS ? ROW_TOMBSTONE : ROW_REMOVE;
    struct etcd_write write = {.key = key, .revision = revision, .action = action, .indexed = true};
    add_write(view, section, write);
}

void etcd_view_purge(struct etcd_view *view, enum etcd_section section, struct slice key,
                     int64_t revision) {
    struct etcd_write write = {.key = key, .revision = revision, .action = ROW_REMOVE};
    add_write(view, section, write);
}

/* ---- reading -------------------------------------------------------------------------------- */

static enum status count_work(struct etcd_view *view, const struct etcd_row *row) {
    view->work += 1 + (row->key.len + row->value.len) / 1024;
    bool too_long = view->points.reader.no_wait && view->work > ETCD_LOOP_WORK_MAX;
    return too_long ? STATUS_WOULD_BLOCK : STATUS_OK;
}

/* A version below the base was written before the span was reserved, and is not an etcd row. */
static struct etcd_row stored_row(struct slice key, struct mvcc_version version) {
    if (version.timestamp < ETCD_TIMESTAMP_BASE) return (struct etcd_row){.key = key};
    return (struct etcd_row){key, version.value, (int64_t)(version.timestamp - ETCD_TIMESTAMP_BASE),
                             version.found};
}

/* The state is read through the same iterator as the keys. The store refreshes that iterator only
 * after a whole entry is applied, so a direct get could return a revision that it lacks. */
enum status etcd_view_get(struct etcd_view *view, enum etcd_section section, struct slice key,
                          int64_t revision, struct etcd_row *out) {
    struct slice full = full_key(&view->key, section, key);
    if (read_overlay(view, full, revision, out)) return count_work(view, out);
    struct mvcc_version version;
    TRY(mvcc_points_read(&view->points, full, timestamp_of(revision), &version, view->error));
    *out = stored_row(key, version);
    return count_work(view, out);
}

static struct etcd_row scanned_row(const struct mvcc_scan *scan) {
    struct mvcc_version version = {mvcc_scan_version(scan), !mvcc_scan_is_tombstone(scan),
                                   mvcc_scan_value(scan)};
    return stored_row(slice_from(mvcc_scan_key(scan), PREFIX_BYTES), version);
}

static enum status merge_rows(struct etcd_view *view, struct mvcc_scan *scan,
                              const struct mvcc_scan_options *bounds, int64_t revision,
                              etcd_row_visitor visit, void *arg) {
    struct memtable_iterator written = {.table = view->overlay};
    if (view->overlay != NULL) memtable_seek(&written, bounds->start);
    bool has_stored = mvcc_scan_next(scan);
    for (;;) {
        if (!has_stored) TRY(mvcc_scan_status(scan, view->error));
        bool has_written =
            memtable_valid(&written) && slice_compare(memtable_key(&written), bounds->end) < 0;
        if (!has_stored && !has_written) return STATUS_OK;
        int order = has_stored ? -1 : 1;
        if (has_stored && has_written)
            order = slice_compare(mvcc_scan_key(scan), memtable_key(&written));
        struct etcd_row row = {0};
        if (order <= 0) row = scanned_row(scan);
        if (order >= 0) (void)read_overlay(view, memtable_key(&written), revision, &row);
        TRY(count_work(view, &row));
        if (row.found) TRY(visit(view, &row, arg));
        if (order <= 0) has_stored = mvcc_scan_next(scan);
        if (order >= 0) memtable_next(&written);
    }
}

static enum status scan_interval(struct etcd_view *view, enum etcd_section section,
                                 struct etcd_interval keys, int64_t revision,
                                 etcd_row_visitor visit, void *arg) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    bool unbounded = slice_equal(keys.range_end, ETCD_UNBOUNDED);
    struct mvcc_scan_options options = {.start = full_key(&start, section, keys.key),
                                        .end = unbounded ? full_key(&end, section + 1, SLICE_EMPTY)
                                                         : full_key(&end, section, keys.range_end),
                                        .tombstones = true, /* they count as work */
                                        .timestamp = timestamp_of(revision)};
    struct mvcc_scan *scan = mvcc_scan_new(&view->points.reader, &options);
    enum status status = merge_rows(view, scan, &options, revision, visit, arg);
    mvcc_scan_free(scan);
    buf_deinit(&start);
    buf_deinit(&end);
    return status;
}

enum status etcd_view_scan(struct etcd_view *view, enum etcd_section section,
                           struct etcd_interval keys, int64_t revision, etcd_row_visitor visit,
                           void *arg) {
    enum status status = STATUS_OK;
    if (keys.range_end.len == 0) {
        struct etcd_row row;
        TRY(etcd_view_get(view, section, keys.key, revision, &row));
        if (row.found) status = visit(view, &row, arg);
    } else if (etcd_interval_contains(keys, keys.key)) {
        view->has_scanned = true;
        status = scan_interval(view, section, keys, revision, visit, arg);
    }
    return status == ETCD_SCAN_STOP ? STATUS_OK : status;
}

/* ---- requests and batches ------------------------------------------------------------------- */

static void begin_request(struct etcd_view *view) {
    view->committed = view->state;
    view->committed_count = view->write_count;
    view->failure = ETCD_OK;
    view->key_weight = view->response_bytes = 0;
    view->grows = false;
    buf_clear(&view->changes);
}

void etcd_view_commit(struct etcd_view *view) {
    if (view->changes.len > 0) {
        uint8_t key[8];
        view->state.revision++;
        etcd_view_put(view, ETCD_EVENTS, etcd_number_key(view->state.revision, key), 0,
                      buf_slice(&view->changes));
    }
    begin_request(view);
}

void etcd_view_rollback(struct etcd_view *view) {
    while (view->write_count > view->committed_count) {
        const struct etcd_write *write = &view->writes[--view->write_count];
        if (write->indexed) set_newest_write(view, write->key, write->previous);
    }
    view->state = view->committed;
    begin_request(view);
}

static void flush_write(struct etcd_view *view, const struct etcd_write *write,
                        struct write_batch *batch) {
    hlc_timestamp timestamp = timestamp_of(write->revision);
    if (write->action == ROW_PUT) {
        mvcc_write_put(batch, write->key, timestamp, write->value);
    } else if (write->action == ROW_TOMBSTONE) {
        mvcc_write_delete(batch, write->key, timestamp);
    } else {
        buf_clear(&view->key);
        mvcc_encode(&view->key, write->key, timestamp);
        write_batch_delete(batch, buf_slice(&view->key));
    }
}

/* A lease's row is rewritten for every key that it gains or loses. Only the last write counts. */
static bool is_overwritten(const struct etcd_view *view, size_t position) {
    const struct etcd_write *write = &view->writes[position - 1];
    return write->key.data[PREFIX_BYTES - 1] == ETCD_LEASES &&
           newest_write(view, write->key) != position;
}

void etcd_view_flush(struct etcd_view *view, struct write_batch *batch) {
    for (size_t i = 0; i < view->committed_count; i++)
        if (!is_overwritten(view, i + 1)) flush_write(view, &view->writes[i], batch);
    struct buf before = BUF_INIT, after = BUF_INIT;
    etcd_state_encode(&before, &view->stored);
    etcd_state_encode(&after, &view->committed);
    if (!slice_equal(buf_slice(&before), buf_slice(&after)))
        mvcc_write_put(batch, full_key(&view->key, ETCD_STATE, SLICE_EMPTY), timestamp_of(0),
                       buf_slice(&after));
    buf_deinit(&before);
    buf_deinit(&after);
}

enum status etcd_view_open(struct etcd_view *view, const struct store_reader *reader,
                           struct error *error) {
    *view = (struct etcd_view){.error = error, .stored = ETCD_STATE_INIT};
    arena_init(&view->arena, 0);
    mvcc_points_init(&view->points, reader);
    struct etcd_row row;
    TRY(etcd_view_get(view, ETCD_STATE, SLICE_EMPTY, 0, &row));
    if (row.found && !etcd_state_decode(row.value, &view->stored))
        return etcd_corrupt(view, "state");
    view->state = view->committed = view->stored;
    return STATUS_OK;
}

void etcd_view_close(struct etcd_view *view) {
    mvcc_points_deinit(&view->points);
    memtable_free(view->overlay);
    mem_free(view->writes);
    buf_deinit(&view->key);
    buf_deinit(&view->changes);
    buf_deinit(&view->scratch);
    arena_deinit(&view->arena);
}
