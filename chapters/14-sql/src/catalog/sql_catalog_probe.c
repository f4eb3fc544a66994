/* sql_catalog_probe.c - see sql_catalog_probe.h. */
#include "sql_catalog_probe.h"

#include <ctype.h>
#include <utlist.h>

#include "codec.h"
#include "sql_catalog_expiry.h"
#include "sql_catalog_internal.h"
#include "sql_globals.h"
#include "txn_history.h"
#include "txn_rows.h"

enum { TERMINATOR_BYTES = 2 }; /* that put_ordered_bytes appends */

/* The slot that the rest of a name stands for: "" is 1, and "2" is 2. 0: none. */
static uint32_t slot_of(struct slice suffix) {
    uint32_t slot = suffix.len == 0;
    for (size_t i = 0; i < suffix.len; i++) {
        slot = 10 * slot + suffix.data[i] - '0';
        if (!isdigit(suffix.data[i]) || slot > SQL_SLOTS_MAX) return 0;
    }
    return slot;
}

static enum status scan_slots(struct txn *txn, struct txn_scan names, uint32_t *slots,
                              struct sql_error *error) {
    struct txn_rows rows = txn_rows_open(txn, names);
    struct error lower;
    while (txn_rows_next(&rows, &lower)) {
        struct slice suffix = slice_from(rows.row->key, names.start.len);
        uint32_t slot = slot_of(slice_of(suffix.data, suffix.len - TERMINATOR_BYTES));
        if (slot != 0 && catalog_decode_name(rows.row->value).index_id == 0)
            *slots |= 1U << (slot - 1);
    }
    return txn_rows_close(&rows) == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* In a transaction of its own, so that the session's takes no snapshot and validates nothing. */
static enum status read_probe(struct sql_context *context, struct txn_scan names,
                              struct catalog_probe *probe, struct sql_error *error) {
    struct txn_manager *txns = context->server->options.txns;
    struct txn *txn = txn_is_historical(context->txn)
                          ? txn_begin_at(txns, &context->request, txn_read_timestamp(context->txn))
                          : txn_begin(txns, &context->request);
    enum status status = scan_slots(txn, names, &probe->slots, error);
    probe->read_at = txn_read_timestamp(txn);
    txn_free(txn);
    return status;
}

static enum status probe_names(struct sql_context *context, struct txn_scan names, bool fresh,
                               struct catalog_probe *out, struct sql_error *error) {
    const struct sql_catalog_view *view = &context->catalog;
    /* A read of the past must also work where the catalog's leader cannot be reached. */
    bool historical = view->txn && txn_is_historical(view->txn);
    if (!historical)
        TRY(sql_catalog_poll(context->server, &context->request, SQL_GLOBALS_MAX_AGE_NS, error));
    uint64_t hash = checksum64(names.start, 0);
    struct catalog_probe *cached = &view->cache->probes[hash % CATALOG_PROBES], probe = *cached;
    if (fresh || probe.hash != hash || !sql_catalog_is_current(view, probe.read_at)) {
        probe = (struct catalog_probe){.hash = hash};
        TRY(read_probe(context, names, &probe, error));
        if (!historical) *cached = probe;
    }
    *out = probe;
    return STATUS_OK;
}

/* The plan that is being bound expires when a function is created after `read_at`. */
static void note_probe(const struct sql_catalog_view *view, hlc_timestamp read_at) {
    struct sql_catalog_pins *pins = view->pins;
    if (!pins) return;
    /* A plan with the narrower scope expires too, but never polls. */
    bool historical = view->txn && txn_is_historical(view->txn);
    enum sql_name_scope scope = historical ? SQL_SCOPE_SESSION : SQL_SCOPE_CLUSTER;
    if (!pins->missed || read_at < pins->missed_at) pins->missed_at = read_at;
    if (scope > pins->missed) pins->missed = scope;
}

/* ---- within a schema change ------------------------------------------------------------------ */

struct sql_listed_name {
    const char *schema, *name;
    struct catalog_probe probe;
    struct sql_listed_name *next;
};

static const struct sql_listed_name *find_listed(const struct sql_definition_scope *scope,
                                                 const char *schema, const char *name) {
    for (const struct sql_listed_name *at = scope ? scope->names : NULL; at; at = at->next)
        if (strcmp(at->schema, schema) == 0 && strcmp(at->name, name) == 0) return at;
    return NULL;
}

/* The slot of a dropped function is reused, so the node's descriptor for it may be another's. */
static enum status renew_descriptors(struct sql_catalog_view *view,
                                     const struct sql_listed_name *listed,
                                     struct sql_error *error) {
    struct sql_catalog_pins pins = {0}, *outer = view->pins;
    const struct sql_object *found;
    enum status status = STATUS_OK;
    bool moved;
    view->pins = &pins;
    for (uint32_t slot = 1; slot <= SQL_SLOTS_MAX && status == STATUS_OK; slot++) {
        if (!(listed->probe.slots & 1U << (slot - 1))) continue;
        const char *key = slot == 1
                              ? listed->name
                              : arena_printf(view->definition->arena, "%s%u", listed->name, slot);
        status = sql_catalog_view_find(view, listed->schema, key, &found, error);
        if (status == STATUS_NOT_FOUND) status = STATUS_OK; /* this transaction has dropped it */
    }
    view->pins = outer;
    if (status == STATUS_OK) status = catalog_renew(view, &pins, &moved, error);
    sql_catalog_pins_release(&pins);
    return status;
}

static enum status add_listed(struct sql_catalog_view *view, const char *schema, const char *name,
                              struct catalog_probe probe, struct sql_error *error) {
    struct arena *arena = view->definition->arena;
    struct sql_listed_name *listed = ARENA_NEW(arena, struct sql_listed_name);
    *listed = (struct sql_listed_name){
        .schema = arena_strdup(arena, schema), .name = arena_strdup(arena, name), .probe = probe};
    LL_PREPEND(view->definition->names, listed);
    return renew_descriptors(view, listed, error);
}

/* ---- the interface --------------------------------------------------------------------------- */

enum status sql_catalog_probe_slots(struct sql_context *context, const char *schema,
                                    const char *name, bool fresh, uint32_t *slots,
                                    struct sql_error *error) {
    struct sql_catalog_view *view = &context->catalog;
    struct buf end = BUF_INIT;
    *slots = 0;
    if (strncmp(schema, "pg_", strlen("pg_")) == 0) return STATUS_OK; /* these have no functions */
    catalog_put_name_key(&end, view->database_id, schema, name);
    end.len -= TERMINATOR_BYTES;
    buf_append_byte(&end, '9' + 1);
    struct txn_scan names = {
        .start = slice_of(end.data, end.len - 1), .end = buf_slice(&end), .flags = TXN_LOOSE};
    const struct sql_listed_name *listed = find_listed(view->definition, schema, name);
    struct catalog_probe probe = listed ? listed->probe : (struct catalog_probe){0};
    enum status status = listed ? STATUS_OK : probe_names(context, names, fresh, &probe, error);
    if (status == STATUS_OK) note_probe(view, probe.read_at);
    *slots = probe.slots;
    if (status == STATUS_OK && !listed && fresh && view->definition)
        status = add_listed(view, schema, name, probe, error);
    if (status == STATUS_OK && view->txn && view->changed &&
        txn_has_written(view->txn, names.start, names.end))
        status = scan_slots(view->txn, names, slots, error);
    buf_deinit(&end);
    return status;
}

enum status sql_catalog_probe(struct sql_context *context, const char *schema, const char *name,
                              struct sql_error *error) {
    uint32_t slots;
    TRY(sql_catalog_probe_slots(context, schema, name, false, &slots, error));
    return slots != 0 ? STATUS_OK : STATUS_NOT_FOUND;
}
