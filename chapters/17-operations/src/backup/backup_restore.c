/* backup_restore.c - verifies a chain, and writes its rows to a new cluster in batches.
 *
 * A node skips a batch whose first row exists. So a repeated run must cut the same batches, and the
 * restore's id covers everything that they depend on. */
#include "backup.h"
#include "backup_etcd.h"
#include "backup_merge.h"
#include "feature_level.h"
#include "restore_filter.h"
#include "sql_catalog_store.h"

enum { BATCH_DEFAULT_BYTES = 512 * 1024, BATCHES_IN_FLIGHT = 4 };
/* Raise it when the filter or the batching changes. */
enum { BATCHING_VERSION = 2 };

struct restore {
    struct backup_client *client;
    const struct backup_chain *chain;
    const struct backup_observer *observer;
    struct restore_result *result;
    struct env *env;
    size_t batch_bytes;
    uint64_t total_bytes;
    Cairn__BackupRequest request; /* with the id and the timestamp */
    struct restore_filter filter;
    struct buf batch;
    struct backup_call calls[BATCHES_IN_FLIGHT];
    size_t batch_count;
};

enum status backup_verify(struct env *env, const struct backup_file *file,
                          const struct backup_observer *observer, struct error *error) {
    struct backup_reader reader = backup_reader_of(env, file, BACKUP_VERSIONS);
    enum status status = backup_etcd_load(env, file, NULL, error);
    while (status == STATUS_OK && !reader.done) {
        if (reader.rest.len == 0)
            backup_report_progress(observer, "verifying", reader.offset, reader.end);
        status = backup_reader_next(&reader, error);
    }
    backup_reader_deinit(&reader);
    return status;
}

static enum status send_batch(struct restore *restore, uint32_t method, struct error *error) {
    struct backup_call *call = &restore->calls[restore->batch_count++ % BATCHES_IN_FLIGHT];
    TRY(backup_call_await(call, error));
    restore->request.versions = rpc_bytes(buf_slice(&restore->batch));
    backup_call_start(restore->client, method, &restore->request, call);
    buf_clear(&restore->batch);
    return STATUS_OK;
}

static enum status send_rows(struct restore *restore, enum restore_phase phase,
                             struct backup_merge *merge, struct restore_filter *filter,
                             struct error *error) {
    while (!merge->done) {
        struct backup_version row = {.key = buf_slice(&merge->key)};
        enum restore_phase row_phase = RESTORE_NEVER;
        if (phase != RESTORE_DATA && slice_compare(row.key, SQL_CATALOG_END) >= 0) break;
        TRY(restore_filter_classify(filter, row.key, &merge->value, &row_phase, error));
        if (row_phase == phase) {
            row.value = buf_slice(&merge->value);
            backup_version_encode(&restore->batch, &row);
            restore->result->key_count++;
        }
        if (phase != RESTORE_FINISH && restore->batch.len >= restore->batch_bytes) {
            TRY(send_batch(restore, METHOD_RESTORE_WRITE, error));
            if (phase == RESTORE_DATA)
                backup_report_progress(restore->observer, "restoring", merge->read_bytes,
                                       restore->total_bytes);
        }
        TRY(backup_merge_next(merge, error));
    }
    if (phase == RESTORE_FINISH) return send_batch(restore, METHOD_RESTORE_FINISH, error);
    return restore->batch.len > 0 ? send_batch(restore, METHOD_RESTORE_WRITE, error) : STATUS_OK;
}

/* Returns when all rows of the phase are committed. */
static enum status run_phase(struct restore *restore, enum restore_phase phase,
                             struct error *error) {
    struct backup_merge merge;
    enum status status = backup_merge_open(restore->env, restore->chain, &merge, error);
    if (status == STATUS_OK) status = send_rows(restore, phase, &merge, &restore->filter, error);
    for (size_t i = 0; status == STATUS_OK && i < BATCHES_IN_FLIGHT; i++)
        status = backup_call_await(&restore->calls[i], error);
    backup_merge_close(&merge);
    return status;
}

static enum status verify_chain(struct restore *restore, uint32_t cluster_level,
                                struct error *error) {
    const struct backup_chain *chain = restore->chain;
    for (size_t i = 0; i < chain->count; i++) {
        const struct backup_file *file = &chain->entries[i].file;
        uint64_t level = file->manifest.feature_level;
        if (level > cluster_level || level > FEATURE_LEVEL_MAX)
            return error_set(error, STATUS_UNSUPPORTED,
                             "%s needs a release and a cluster with feature level %" PRIu64,
                             file->path, level);
        TRY(backup_verify(restore->env, file, restore->observer, error));
        restore->total_bytes += file->manifest.size_bytes - file->manifest.versions_offset;
        if (file->manifest.upto <= chain->at) restore->result->etcd_source = file;
    }
    return STATUS_OK;
}

static uint64_t restore_id(const struct restore *restore) {
    struct buf inputs = BUF_INIT;
    put_u64le(&inputs, restore->chain->entries[restore->chain->count - 1].file.manifest.id);
    put_u64le(&inputs, restore->chain->at);
    put_u64le(&inputs, restore->batch_bytes);
    uint64_t id = checksum64(buf_slice(&inputs), BATCHING_VERSION) | 1;
    buf_deinit(&inputs);
    return id;
}

static enum status run_restore(struct restore *restore, struct error *error) {
    struct backup_client *client = restore->client;
    Cairn__BackupReply cluster;
    TRY(backup_client_status(client, &restore->filter.arena, &cluster, error));
    TRY(verify_chain(restore, cluster.feature_level, error));
    /* If an earlier run has begun or finished, the etcd keys are its own. */
    if (!cluster.restoring && !cluster.restored) TRY(backup_etcd_require_unused(client, error));
    restore->request.id = restore_id(restore);
    restore->request.timestamp = restore->chain->at;
    TRY(backup_client_run(client, METHOD_RESTORE_BEGIN, &restore->request, error));
    TRY(backup_etcd_load(restore->env, restore->result->etcd_source, client, error));
    TRY(run_phase(restore, RESTORE_DATA, error));
    TRY(run_phase(restore, RESTORE_CATALOG, error));
    /* Any earlier, leases would expire before their owners can connect. */
    TRY(backup_etcd_finish(restore->env, restore->result->etcd_source, client, error));
    TRY(backup_client_status(client, &restore->filter.arena, &cluster, error));
    restore->filter.backup_at = restore->chain->at;
    restore->filter.now = cluster.now;
    return run_phase(restore, RESTORE_FINISH, error);
}

enum status backup_restore(struct backup_client *client, const struct restore_options *options,
                           const struct backup_observer *observer, struct restore_result *out,
                           struct error *error) {
    struct restore restore = {.client = client,
                              .chain = &options->chain,
                              .observer = observer,
                              .result = out,
                              .env = client->rpc->env,
                              .batch_bytes = options->batch_bytes,
                              .request = CAIRN__BACKUP_REQUEST__INIT};
    if (restore.batch_bytes == 0) restore.batch_bytes = BATCH_DEFAULT_BYTES;
    *out = (struct restore_result){0};
    enum status status = run_restore(&restore, error);
    for (size_t i = 0; i < BATCHES_IN_FLIGHT; i++)
        backup_call_deinit(&restore.calls[i]);
    restore_filter_deinit(&restore.filter);
    buf_deinit(&restore.batch);
    return status;
}
