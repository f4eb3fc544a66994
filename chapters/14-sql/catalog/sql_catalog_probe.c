/* sql_catalog_probe.c - see sql_catalog_probe.h. */
#include "sql_catalog_probe.h"

#include "codec.h"
#include "sql_catalog_expiry.h"
#include "sql_catalog_internal.h"
#include "sql_globals.h"
#include "txn_history.h"
#include "txn_locks.h"

/* In a transaction of its own, so that the session's takes no snapshot and validates nothing. */
static enum status read_probe(struct sql_context *context, struct slice key,
                              struct catalog_probe *probe, struct sql_error *error) {
    struct txn_manager *txns = context->server->options.txns;
    struct txn *txn = txn_is_historical(context->txn)
                          ? txn_begin_at(txns, &context->request, txn_read_timestamp(context->txn))
                          : txn_begin(txns, &context->request);
    struct buf value = BUF_INIT;
    struct error lower;
    enum status status = txn_peek(txn, key, &value, &lower);
    probe->exists = status == STATUS_OK;
    probe->read_at = txn_read_timestamp(txn);
    buf_deinit(&value);
    txn_free(txn);
    return probe->exists || status == STATUS_NOT_FOUND ? STATUS_OK : sql_error_from(error, &lower);
}

static enum status probe_key(struct sql_context *context, struct slice key,
                             struct sql_error *error) {
    const struct sql_catalog_view *view = &context->catalog;
    if (view->txn && view->changed && txn_has_written_since(view->txn, key, 0)) return STATUS_OK;
    /* A read of the past must also work where the catalog's leader cannot be reached. */
    bool historical = view->txn && txn_is_historical(view->txn);
    if (!historical)
        TRY(sql_catalog_poll(context->server, &context->request, SQL_GLOBALS_MAX_AGE_NS, error));
    uint64_t hash = checksum64(key, 0);
    struct catalog_probe *slot = &view->cache->probes[hash % CATALOG_PROBES], probe = *slot;
    if (probe.hash != hash || !sql_catalog_is_current(view, probe.read_at)) {
        probe.hash = hash;
        TRY(read_probe(context, key, &probe, error));
        if (!historical) *slot = probe;
    }
    struct sql_catalog_pins *pins = view->pins;
    /* A plan with the narrower scope expires too, but never polls. */
    enum sql_name_scope scope = historical ? SQL_SCOPE_SESSION : SQL_SCOPE_CLUSTER;
    if (pins) {
        if (!pins->missed || probe.read_at < pins->missed_at) pins->missed_at = probe.read_at;
        if (scope > pins->missed) pins->missed = scope;
    }
    return probe.exists ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status sql_catalog_probe(struct sql_context *context, const char *schema, const char *name,
                              struct sql_error *error) {
    struct buf key = BUF_INIT;
    catalog_put_name_key(&key, context->catalog.database_id, schema, name);
    enum status status = probe_key(context, buf_slice(&key), error);
    buf_deinit(&key);
    return status;
}
