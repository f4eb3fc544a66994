/* sql_job_row.c - reading, writing and listing the catalog rows of jobs. */
#include "sql_job_row.h"

#include "cluster_time.h"
#include "rpc.h"
#include "sql_catalog_store.h"
#include "txn_rows.h"

static uint64_t now_ms(const struct sql_server *server) {
    hlc_timestamp now = cluster_time_timestamp(server->options.tickets, server->options.env);
    return hlc_to_wall_ns(now) / NS_PER_MS;
}

enum status sql_job_write(struct sql_server *server, struct txn *txn, JobDescriptor *job,
                          struct error *error) {
    struct buf value = BUF_INIT;
    job->node_id = server->options.node_id;
    job->lease_until_ms = now_ms(server) + SQL_JOB_LEASE_NS / NS_PER_MS;
    job_descriptor__pack(job, buf_extend(&value, job_descriptor__get_packed_size(job)));
    enum status status = txn_put(txn, SQL_CATALOG_KEY(KEY_JOB, job->id), buf_slice(&value), error);
    buf_deinit(&value);
    return status;
}

bool sql_job_is_leased(const struct sql_server *server, const JobDescriptor *job) {
    return job->lease_until_ms >= now_ms(server);
}

static JobDescriptor *unpack(struct slice value, struct arena *arena) {
    return (JobDescriptor *)rpc_unpack(&job_descriptor__descriptor, value, arena);
}

enum status sql_job_read(struct txn *txn, uint64_t id, unsigned flags, struct arena *arena,
                         JobDescriptor **out, struct error *error) {
    struct buf value = BUF_INIT;
    enum status status =
        txn_get(txn, SQL_CATALOG_KEY(KEY_JOB, id), TXN_KEEP | flags, &value, error);
    if (status == STATUS_OK) *out = unpack(buf_slice(&value), arena);
    if (status == STATUS_OK && *out == NULL)
        status = error_set(error, STATUS_CORRUPT, "a job's descriptor is damaged");
    buf_deinit(&value);
    return status;
}

enum status sql_job_list(struct txn *txn, struct arena *arena, JobDescriptor ***jobs, size_t *count,
                         struct error *error) {
    struct txn_rows rows = txn_rows_open(txn, (struct txn_scan){SQL_CATALOG_SPAN(KEY_JOB)});
    for (*jobs = NULL, *count = 0; txn_rows_next(&rows, error);) {
        JobDescriptor *job = unpack(rows.row->value, arena);
        if (job == NULL) continue;
        ARENA_GROW(arena, *jobs, *count);
        (*jobs)[(*count)++] = job;
    }
    return txn_rows_close(&rows);
}

bool sql_job_has_failed(const JobDescriptor *job) { return job->sqlstate[0] != '\0'; }

enum status sql_job_refuse_undoing(struct txn *txn, uint64_t table_id, struct sql_error *error) {
    struct arena arena = {0};
    struct error lower;
    JobDescriptor **jobs;
    size_t count;
    bool found = false;
    enum status status = sql_job_list(txn, &arena, &jobs, &count, &lower);
    for (size_t i = 0; i < count; i++)
        found |= jobs[i]->table_id == table_id && sql_job_has_failed(jobs[i]) && !jobs[i]->finished;
    arena_deinit(&arena);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    if (!found) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                        "a failed change of the table is being undone");
    sql_error_set_cause(error, CAUSE_TABLE_BUSY, table_id);
    return STATUS_CONFLICT;
}
