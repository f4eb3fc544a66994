/* sql_write_limit.c - see sql_write_limit.h. */
#include "sql_write_limit.h"

#include "txn_buffer.h"

enum { LIMIT_BYTES_MAX = 1 << 30 };

size_t sql_write_limit(const struct sql_context *context) {
    uint64_t limit_bytes = context->memory.limit_bytes / 8 * 7;
    if (limit_bytes < TXN_MAX_BUFFERED_BYTES || !context->server->options.large_transactions)
        return TXN_MAX_BUFFERED_BYTES;
    return limit_bytes < LIMIT_BYTES_MAX ? (size_t)limit_bytes : LIMIT_BYTES_MAX;
}

/* An outer statement may be a bulk load, whose writes are in other transactions. */
void sql_write_limit_refund(struct sql_context *context) {
    if (context->txn == NULL || context->frame.outer != NULL) return;
    size_t buffered_bytes = txn_buffer_bytes(context->txn);
    if (buffered_bytes >= context->written_bytes) return;
    budget_release(&context->memory, context->written_bytes - buffered_bytes);
    context->written_bytes = buffered_bytes;
}

void sql_write_limit_advise(const struct sql_context *context, struct sql_error *error) {
    bool fills_session = error->cause == CAUSE_SESSION_MEMORY &&
                         context->written_bytes > context->memory.limit_bytes / 2;
    if (!fills_session && error->cause != CAUSE_WRITE_LIMIT) return;
    sql_error_hint(error,
                   "Split the work into smaller transactions%s. COPY into an empty table has no "
                   "limit, nor has CREATE INDEX outside a transaction block.",
                   context->server->options.large_transactions
                       ? ", or raise --sql-memory on all nodes to allow up to 1 GiB"
                       : "");
}
