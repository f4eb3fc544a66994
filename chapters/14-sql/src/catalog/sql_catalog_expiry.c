/* sql_catalog_expiry.c - see sql_catalog_expiry.h. */
#include "sql_catalog_expiry.h"

#include "sql_catalog_internal.h"
#include "sql_path.h"
#include "txn_marker.h"

/* No object has the ID 0, so nothing else writes markers here. */
#define MARKER_PREFIX SQL_CATALOG_KEY(KEY_DEPENDENTS, 0)

static enum sql_name_scope scope_of(const char *schema, const char *name) {
    bool temporary = sql_path_temporary_node(schema[0] != '\0' ? schema : name) != 0;
    return temporary ? SQL_SCOPE_SESSION : SQL_SCOPE_CLUSTER;
}

void catalog_note_miss(const struct sql_catalog_view *view, const char *schema, const char *name) {
    struct sql_catalog_pins *pins = view->pins;
    if (!pins) return;
    if (pins->missed == SQL_SCOPE_NONE) pins->missed_at = txn_read_timestamp(view->txn);
    if (scope_of(schema, name) > pins->missed) pins->missed = scope_of(schema, name);
}

enum status catalog_note_change(struct sql_catalog_view *view, const char *schema, const char *name,
                                struct sql_error *error) {
    enum sql_name_scope scope = scope_of(schema, name);
    struct error lower;
    if (scope > view->outdates) view->outdates = scope;
    if (scope == SQL_SCOPE_SESSION) return STATUS_OK;
    enum status status = txn_put_marker(view->txn, MARKER_PREFIX, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static void advance(hlc_timestamp *moment, hlc_timestamp to) {
    if (to > *moment) *moment = to;
}

void catalog_expire(struct sql_catalog_view *view) {
    hlc_timestamp committed = txn_commit_timestamp(view->txn);
    if (view->outdates == SQL_SCOPE_SESSION) advance(&view->changed_at, committed);
    if (view->outdates == SQL_SCOPE_CLUSTER) advance(&view->cache->expiry.changed_at, committed);
    view->outdates = SQL_SCOPE_NONE;
}

enum status sql_catalog_poll(struct sql_server *server, const struct request *request,
                             uint64_t max_age_ns, struct sql_error *error) {
    struct catalog_expiry *expiry = &server->catalog->expiry;
    uint64_t now_ns = env_now_ns(server->options.env);
    if (expiry->polled_at != 0 && expiry->polled_ns > server->globals.revoked_ns &&
        now_ns - expiry->polled_ns < max_age_ns)
        return STATUS_OK;
    struct txn *txn = txn_begin(server->options.txns, request);
    struct error lower;
    bool found;
    enum status status = txn_poll_marker(txn, MARKER_PREFIX, expiry->polled_at, &found, &lower);
    hlc_timestamp now = txn_read_timestamp(txn);
    txn_free(txn);
    if (status != STATUS_OK && status != STATUS_WOULD_BLOCK) return sql_error_from(error, &lower);
    if (found) advance(&expiry->changed_at, now);
    if (status == STATUS_OK) advance(&expiry->polled_at, now);
    if (now_ns > expiry->polled_ns) expiry->polled_ns = now_ns;
    return STATUS_OK;
}

bool sql_catalog_is_current(const struct sql_catalog_view *view, hlc_timestamp read_at) {
    return read_at != 0 && read_at >= view->changed_at && read_at >= view->cache->expiry.changed_at;
}
