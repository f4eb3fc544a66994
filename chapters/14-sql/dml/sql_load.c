/* sql_load.c - portions of rows, each in a transaction of its own. */
#include "sql_load.h"

#include "sql_savepoint.h"
#include "sql_statement.h"

enum { PORTION_BYTES = 2 << 20 };

static struct sql_catalog_name storage_of(const struct sql_load *load) {
    return (struct sql_catalog_name){.table_id = sql_table_storage(load->writer->table)};
}

static void begin_portion(struct sql_load *load) {
    load->portion = txn_begin_beside(load->writer->session->txn);
    load->writer->txn = load->portion;
}

void sql_load_begin(struct sql_load *load, struct sql_row_writer *writer) {
    struct sql_session *session = writer->session;
    struct buf start = BUF_INIT;
    struct buf end = BUF_INIT;
    txn_savepoint_id since;
    *load = (struct sql_load){.writer = writer, .buffered_bytes = session->written_bytes};
    row_key_prefix(&start, storage_of(load).table_id, 0);
    row_key_prefix(&end, storage_of(load).table_id, UINT32_MAX);
    if (txn_owns(session->txn, buf_slice(&start), &since) &&
        sql_savepoint_latest(session) <= since &&
        !txn_has_written(session->txn, buf_slice(&start), buf_slice(&end))) {
        load->noted = sql_catalog_was_noted(session->txn, storage_of(load));
        writer->alone = true;
        begin_portion(load);
    }
    buf_deinit(&start);
    buf_deinit(&end);
}

static enum status note(const struct sql_load *load, struct sql_error *error) {
    const struct sql_server_options *options = &load->writer->session->server->options;
    struct error lower;
    struct sql_catalog_dropped dropped = {.what = storage_of(load),
                                          .node_id = options->node_id,
                                          .since_ms = env_wall_ns(options->env) / NS_PER_MS};
    enum status status = sql_catalog_put_dropped(load->portion, &dropped, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static enum status commit_portion(struct sql_load *load, struct sql_error *error) {
    struct sql_session *session = load->writer->session;
    if (!load->noted && load->committed == 0) TRY(note(load, error));
    enum status status = sql_catalog_commit_beside(load->portion, error);
    if (status == STATUS_EXISTS) {
        status = sql_duplicate_key_error(&session->clock, load->writer->table,
                                         txn_failed_key(load->portion), error);
    }
    TRY(status);
    if (txn_has_writes(load->portion)) load->committed = txn_commit_timestamp(load->portion);
    budget_release(&session->memory, session->written_bytes - load->buffered_bytes);
    session->written_bytes = load->buffered_bytes;
    sql_statement_go_on(session);
    txn_free(load->portion);
    begin_portion(load);
    return STATUS_OK;
}

enum status sql_load_step(struct sql_load *load, struct sql_error *error) {
    uint64_t bytes = load->writer->session->written_bytes - load->buffered_bytes;
    return load->portion == NULL || bytes < PORTION_BYTES ? STATUS_OK : commit_portion(load, error);
}

/* The session's transaction sees what was committed for it, and needs it. */
static enum status take_over(struct sql_load *load, struct sql_error *error) {
    struct txn *txn = load->writer->session->txn;
    struct error lower;
    if (!load->noted && load->committed == 0) {
        enum status status = txn_take_writes(txn, load->portion, &lower);
        return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
    }
    TRY(commit_portion(load, error));
    enum status status =
        load->committed == 0 ? STATUS_OK : txn_catch_up(txn, load->committed, &lower);
    if (status == STATUS_OK && !load->noted)
        status = sql_catalog_forget_dropped(txn, storage_of(load), &lower);
    if (status == STATUS_NOT_FOUND) return sql_error_from_status(error, STATUS_CONFLICT);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

enum status sql_load_end(struct sql_load *load, enum status status, struct sql_error *error) {
    if (load->portion == NULL) return status;
    if (status == STATUS_OK) status = take_over(load, error);
    txn_free(load->portion);
    load->portion = NULL;
    load->writer->txn = load->writer->session->txn;
    return status;
}
