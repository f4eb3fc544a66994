/* backup_service.c - one function for each method. */
#include "backup_service.h"

#include <assert.h>

#include "backup.pb-c.h"
#include "backup_format.h"
#include "cluster_time.h"
#include "feature_level.h"
#include "mem.h"
#include "mvcc_timestamp.h"
#include "restore_filter.h"
#include "row_codec.h"
#include "rpc_service.h"
#include "sql_catalog_store.h"
#include "sql_globals.h"
#include "sql_holds.h"
#include "sql_sweep.h"
#include "txn_bulk.h"
#include "txn_history.h"

enum { CALLS_MAX = 16 };

struct backup_service {
    struct sql_server *sql;
    struct counter *last_backup, *last_broken_chain; /* gauges */
};

struct call {
    const struct backup_service *service;
    struct sql_server *sql;
    struct rpc_job *job;
    const Cairn__BackupRequest *request;
    Cairn__BackupReply reply;
    struct txn *txn; /* committed if the method succeeds */
    struct buf scratch;
};

/* ---- the restore record: table 0 | 31 | 0 -> id | timestamp | finished ----------------------- */

struct restore_record {
    uint64_t id; /* 0: there is none */
    hlc_timestamp timestamp;
    bool finished;
};

static enum status read_record(struct call *call, unsigned flags, struct restore_record *out,
                               struct error *error) {
    *out = (struct restore_record){0};
    enum status status =
        txn_get(call->txn, SQL_CATALOG_KEY(KEY_RESTORE, 0), flags, &call->scratch, error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    struct reader input = reader_of(buf_slice(&call->scratch));
    out->id = get_u64le(&input);
    out->timestamp = get_u64le(&input);
    out->finished = get_u8(&input) != 0;
    if (reader_done(&input)) return STATUS_OK;
    return error_set(error, STATUS_CORRUPT, "the restore record is malformed");
}

static enum status write_record(struct call *call, struct restore_record record,
                                struct error *error) {
    buf_clear(&call->scratch);
    put_u64le(&call->scratch, record.id);
    put_u64le(&call->scratch, record.timestamp);
    put_u8(&call->scratch, record.finished);
    return txn_put(call->txn, SQL_CATALOG_KEY(KEY_RESTORE, 0), buf_slice(&call->scratch), error);
}

/* ---- backup ---------------------------------------------------------------------------------- */

static enum status malformed(struct error *error) {
    return error_set(error, STATUS_INVALID, "malformed backup request");
}

static enum status report_status(struct call *call, struct error *error) {
    struct restore_record record;
    TRY(read_record(call, TXN_LOOSE, &record, error));
    call->reply.now = txn_read_timestamp(call->txn);
    call->reply.feature_level = call->sql->options.features->active_level;
    call->reply.restoring = record.id != 0 && !record.finished;
    call->reply.restored = record.finished;
    buf_clear(&call->scratch);
    clock_steps_encode(cluster_time_steps(call->sql->options.tickets), &call->scratch);
    call->reply.clock_steps = rpc_bytes(buf_slice(&call->scratch));
    return STATUS_OK;
}

/* The command runs elsewhere, often from cron, so the node's metrics are where monitoring can see
 * how it ended. */
static void record_outcome(const struct call *call) {
    call->service->last_backup->value = env_wall_ns(call->sql->options.env) / NS_PER_S;
    if (!call->request->chain_was_broken) return;
    call->service->last_broken_chain->value = call->service->last_backup->value;
    log_warn(env_log(call->sql->options.env), "backup",
             "a backup found its chain broken and started a new one; run cairn backup list");
}

static enum status place_hold(struct call *call, struct error *error) {
    const Cairn__BackupRequest *request = call->request;
    TRY(report_status(call, error));
    if (request->finished) record_outcome(call);
    hlc_timestamp now = call->reply.now, ttl = hlc_from_wall(request->ttl_s * NS_PER_S);
    uint8_t details[sizeof(uint64_t)];
    store_u64le(details, request->backup_timestamp);
    struct sql_hold hold = {.name = arena_printf(&call->job->arena, BACKUP_HOLD_NAME, request->id),
                            .timestamp = request->timestamp,
                            .expiry = ttl < HLC_MAX - now ? now + ttl : HLC_MAX,
                            .details = slice_of(details, sizeof details)};
    return hold.timestamp != 0 ? sql_hold_put(call->txn, &hold, error) : malformed(error);
}

static enum status read_page(struct call *call, struct error *error) {
    const Cairn__BackupRequest *request = call->request;
    if (request->timestamp == 0) return malformed(error);
    struct txn *txn = txn_begin_at(call->sql->options.txns, call->job->request, request->timestamp);
    struct txn_changes cursor = {.resume_after = request->resume_after,
                                 .after = request->after,
                                 .snapshot = request->after == 0};
    const Cairn__KvChangesReply *page = NULL;
    buf_append_slice(&cursor.start, rpc_slice(request->resume_key));
    enum status status = txn_changes_next(txn, &cursor, &call->job->arena, &page, error);
    for (size_t i = 0; status == STATUS_OK && i < page->n_changes; i++) {
        const Cairn__KvChange *change = page->changes[i];
        struct backup_version version = {.key = rpc_slice(change->key),
                                         .value = rpc_slice(change->value),
                                         .timestamp = cursor.snapshot ? 0 : change->timestamp,
                                         .deleted = change->deleted};
        backup_version_encode(&call->scratch, &version);
    }
    call->reply.versions = rpc_bytes(buf_slice(&call->scratch));
    call->reply.resume_key =
        rpc_bytes(arena_dup_slice(&call->job->arena, buf_slice(&cursor.start)));
    call->reply.resume_after = cursor.resume_after;
    call->reply.more = !cursor.done;
    buf_deinit(&cursor.start);
    txn_free(txn);
    if (status != STATUS_CONFLICT) return status;
    return error_set(error, STATUS_OUTDATED,
                     "versions that the backup needs have been garbage collected");
}

/* ---- restore --------------------------------------------------------------------------------- */

static enum status require_absent(struct call *call, struct slice key, struct error *error) {
    enum status status = txn_get(call->txn, key, 0, &call->scratch, error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return error_set(error, STATUS_EXISTS, "the cluster is not empty; restore into a new cluster");
}

static enum status begin_restore(struct call *call, struct error *error) {
    const Cairn__BackupRequest *request = call->request;
    struct restore_record record;
    if (request->id == 0) return malformed(error);
    TRY(read_record(call, 0, &record, error));
    if (record.finished)
        return error_set(error, STATUS_EXISTS,
                         "the cluster is not empty: a restore to %s has already finished",
                         mvcc_timestamp_format(record.timestamp).text);
    if (record.id == request->id) return STATUS_OK;
    if (record.id != 0)
        return error_set(error, STATUS_EXISTS,
                         "another restore is unfinished; repeat it with the same files and "
                         "--at=%s, or use a new cluster",
                         mvcc_timestamp_format(record.timestamp).text);
    /* A cluster's first DDL statement writes these keys, so a concurrent one conflicts. */
    struct slice version_key = SQL_CATALOG_KEY(KEY_VERSION, 0);
    TRY(require_absent(call, version_key, error));
    TRY(require_absent(call, SQL_CATALOG_LAST_ID_KEY, error));
    uint8_t version[sizeof(uint64_t)];
    store_u64be(version, SQL_GLOBALS_RESTORING);
    TRY(txn_put(call->txn, version_key, slice_of(version, sizeof version), error));
    return write_record(
        call, (struct restore_record){.id = request->id, .timestamp = request->timestamp}, error);
}

static enum status read_own_record(struct call *call, unsigned flags, struct restore_record *out,
                                   struct error *error) {
    TRY(read_record(call, flags, out, error));
    if (out->id != 0 && out->id == call->request->id) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "this restore has not begun");
}

static enum status put_versions(struct call *call, struct error *error) {
    struct reader input = reader_of(rpc_slice(call->request->versions));
    for (struct backup_version version; input.len > 0;) {
        if (!backup_version_decode(&input, &version) || version.deleted) return malformed(error);
        TRY(txn_put(call->txn, version.key, version.value, error));
    }
    return STATUS_OK;
}

/* Validating the record would make every batch a two-phase commit. Validating the first key is
 * enough: of two copies of a batch, the second either sees that key or conflicts on it. */
static enum status write_batch(struct call *call, struct error *error) {
    struct reader input = reader_of(rpc_slice(call->request->versions));
    struct backup_version first;
    struct restore_record record;
    if (!backup_version_decode(&input, &first)) return malformed(error);
    TRY(read_own_record(call, TXN_LOOSE, &record, error));
    if (record.finished) return STATUS_OK;
    enum status status = txn_get(call->txn, first.key, 0, &call->scratch, error);
    if (status != STATUS_NOT_FOUND) TRY(status);
    bool is_written = status == STATUS_OK && slice_equal(buf_slice(&call->scratch), first.value);
    txn_use_batches(call->txn, ROW_KEY_PREFIX_BYTES);
    return is_written ? STATUS_OK : put_versions(call, error);
}

static enum status finish_restore(struct call *call, struct error *error) {
    struct restore_record record;
    TRY(read_own_record(call, 0, &record, error));
    if (record.finished) return STATUS_OK;
    record.finished = true;
    TRY(txn_delete(call->txn, SQL_CATALOG_KEY(KEY_VERSION, 0), error));
    TRY(put_versions(call, error));
    return write_record(call, record, error);
}

/* ---- calls ----------------------------------------------------------------------------------- */

static enum status execute(struct call *call, struct error *error) {
    switch (call->job->method) {
    case METHOD_BACKUP_STATUS:
        return report_status(call, error);
    case METHOD_BACKUP_HOLD:
        return place_hold(call, error);
    case METHOD_BACKUP_READ:
        return read_page(call, error);
    case METHOD_RESTORE_BEGIN:
        return begin_restore(call, error);
    case METHOD_RESTORE_WRITE:
        return write_batch(call, error);
    default:
        assert(call->job->method == METHOD_RESTORE_FINISH);
        return finish_restore(call, error);
    }
}

static enum status run_call(void *arg, struct rpc_job *job, struct error *error) {
    const struct backup_service *service = arg;
    struct call call = {.service = service,
                        .sql = service->sql,
                        .job = job,
                        .request = job->message,
                        .reply = CAIRN__BACKUP_REPLY__INIT,
                        .txn = txn_begin(service->sql->options.txns, job->request)};
    enum status status = execute(&call, error);
    if (status == STATUS_OK) status = txn_commit(call.txn, error);
    if (status == STATUS_OK) rpc_pack(&job->reply, &call.reply.base);
    if (status == STATUS_OK && job->method == METHOD_RESTORE_FINISH)
        sql_sweep_wake(call.sql); /* to adopt restored jobs */
    txn_free(call.txn);
    buf_deinit(&call.scratch);
    return status;
}

void backup_serve(struct sql_server *sql, struct rpc_server *server) {
    static const struct rpc_procedure table[] = {
        {METHOD_BACKUP_STATUS, "backup status", run_call, &cairn__backup_request__descriptor, true},
        {METHOD_BACKUP_HOLD, "backup hold", run_call, &cairn__backup_request__descriptor, true},
        {METHOD_BACKUP_READ, "backup read", run_call, &cairn__backup_request__descriptor, true},
        {METHOD_RESTORE_BEGIN, "restore begin", run_call, &cairn__backup_request__descriptor, true},
        {METHOD_RESTORE_WRITE, "restore write", run_call, &cairn__backup_request__descriptor, true},
        {METHOD_RESTORE_FINISH, "restore finish", run_call, &cairn__backup_request__descriptor,
         true}};
    struct backup_service *backups = TASKS_NEW(sql->options.tasks, struct backup_service, NULL);
    backups->sql = sql;
    backups->last_backup =
        metrics_gauge(sql->options.metrics, "cairn_backup_finished_timestamp_seconds",
                      "When a backup last finished through this node; 0 if none has.");
    backups->last_broken_chain = metrics_gauge(
        sql->options.metrics, "cairn_backup_broken_chain_timestamp_seconds",
        "When a backup through this node last found its chain broken; 0 if none has.");
    struct rpc_service service = {table,
                                  ARRAY_LEN(table),
                                  backups,
                                  .message_bytes_max = RPC_UNPACK_MAX_BYTES,
                                  .suspended_max = CALLS_MAX,
                                  .busy = "the node has too many backup requests"};
    rpc_serve(server, sql->options.tasks, &service);
}
