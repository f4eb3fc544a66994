/* test_sql_catalog_model.c - every kind of transaction on a cache of several descriptors. */
#include <inttypes.h>

#include "mem.h"
#include "property.h"
#include "query_checks.h"
#include "sql_catalog_entry.h"
#include "sql_catalog_internal.h"
#include "sql_session_internal.h"
#include "txn_fence.h"
#include "txn_history.h"

enum { TABLES = 3 };

static struct txn *begin_at(struct client *client, hlc_timestamp past) {
    struct txn_manager *txns = sql_solo_server(client->fixture->solo)->options.txns;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    return past ? txn_begin_at(txns, &request, past) : txn_begin(txns, &request);
}

/* False if the range refuses. Without an entry, it reads a key of no table. */
static bool read_table(struct txn *txn, const struct sql_catalog_entry *entry) {
    uint8_t bytes[TABLE_PREFIX_BYTES];
    struct slice key = entry ? catalog_table_prefix(entry->object, bytes) : SLICE_LITERAL("other");
    struct buf value = BUF_INIT;
    struct error error;
    enum status status = txn_get(txn, key, 0, &value, &error);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND;
}

static void check_interval(const struct sql_catalog_view *view, hlc_timestamp now) {
    static const int64_t offsets[] = {
        0, -1, 1, -70000, 70000, -(INT64_C(1) << 32), INT64_C(1) << 32};
    bool historical = txn_is_historical(view->txn), reads = txn_read_timestamp(view->txn) != 0;
    for (size_t i = 0; i < ARRAY_LEN(offsets) * ARRAY_LEN(offsets); i++) {
        int64_t from = offsets[i / ARRAY_LEN(offsets)], until = offsets[i % ARRAY_LEN(offsets)];
        struct sql_catalog_entry entry = {
            .from = now + (uint64_t)from, .until = now + (uint64_t)until, .state = ENTRY_CACHED};
        if (from > until || (!reads && until > 0)) continue;
        bool fits = !view->changed && from <= 0 && (!historical || until >= 0);
        assert_holds(view->changed ? 3
                     : historical  ? 2
                                   : 1,
                     catalog_entry_is_usable(view, &entry) == fits,
                     "an entry with from = T%+" PRId64 " and until = T%+" PRId64 " must %sfit",
                     from, until, fits ? "" : "not ");
    }
}

static void check_fit(struct client *client) {
    static const char *const kinds[] = {"has no snapshot yet", "has its snapshot at T",
                                        "is historical, and reads at T"};
    size_t kind = draw_below(ARRAY_LEN(kinds));
    struct txn *reader = begin_at(client, 0);
    assert_true(read_table(reader, NULL));
    hlc_timestamp now = txn_read_timestamp(reader);
    struct sql_catalog_view view = {.txn = kind == 1 ? reader : begin_at(client, kind ? now : 0)};
    view.changed = kind < 2 && draw_bool();
    note("at time T, a transaction %s%s", kinds[kind],
         view.changed ? "; it has changed the catalog" : "");
    check_interval(&view, now);
    if (view.txn != reader) txn_free(view.txn);
    txn_free(reader);
}

EXHAUSTIVE_TEST("catalog.1", 1, every_kind_of_transaction_uses_exactly_the_entries_that_fit_it) {
    fixture_test(check_fit);
}

/* A node other than the client's. */
struct node {
    struct client *client;
    struct sql_catalog_cache *cache;
    struct sql_catalog_pins pins;                    /* they keep evicted entries alive */
    const struct sql_catalog_entry *entries[TABLES]; /* the latest of each table; NULL: evicted */
    bool altered[TABLES];                            /* since that entry was read */
};

static const char *const tables[TABLES] = {"t0", "t1", "t2"};

static void open_view(struct node *node, struct sql_catalog_view *view) {
    sql_catalog_view_init(view, node->cache);
    sql_catalog_view_begin(view, begin_at(node->client, 0));
    view->pins = &node->pins;
}

static void close_view(struct sql_catalog_view *view) {
    struct txn *txn = view->txn;
    sql_catalog_view_end(view);
    txn_free(txn);
}

static void look_up(struct node *node, struct sql_catalog_view *view, size_t t) {
    const struct sql_object *object;
    struct sql_error error;
    assert_status(STATUS_OK, sql_catalog_view_find(view, NULL, tables[t], &object, &error));
    for (size_t i = 0; i < view->used.count; i++)
        if (view->used.entries[i]->object == object) node->entries[t] = view->used.entries[i];
}

/* A transaction of one read. Returns its snapshot. */
static hlc_timestamp visit(struct node *node, size_t t) {
    struct sql_catalog_view view;
    open_view(node, &view);
    look_up(node, &view, t);
    assert_holds(4, read_table(view.txn, node->entries[t]),
                 "the range refuses the current descriptor of %s", tables[t]);
    hlc_timestamp snapshot = txn_read_timestamp(view.txn);
    close_view(&view);
    node->altered[t] = false;
    return snapshot;
}

struct usage {
    bool used, read;
    hlc_timestamp from, until; /* of the entry, before the transaction ends */
};

static void check_entry(struct node *node, size_t t, struct usage usage, hlc_timestamp snapshot,
                        bool changed, bool refused) {
    const struct sql_catalog_entry *entry = node->entries[t];
    bool evicted = usage.used && (changed || refused);
    hlc_timestamp confirmed = usage.read && snapshot > usage.until ? snapshot : usage.until;
    assert_holds(6, (entry->state == ENTRY_PRIVATE) == evicted, "the entry of %s must %s",
                 tables[t], evicted ? "be evicted" : "stay");
    assert_holds(5, entry->from == usage.from, "`from` of %s has changed", tables[t]);
    if (changed || (refused && entry->until == usage.until)) confirmed = usage.until;
    assert_holds(5, entry->until == confirmed, "`until` of %s must %s", tables[t],
                 confirmed == usage.until ? "stay as it was" : "advance to the snapshot");
    if (evicted) node->entries[t] = NULL;
}

static void check_transaction(struct node *node) {
    struct sql_catalog_view view;
    struct usage usages[TABLES] = {0};
    bool refused = false;
    open_view(node, &view);
    note("a transaction on the node:");
    for (size_t t = 0; t < TABLES; t++)
        if ((usages[t].used = draw_chance(70))) look_up(node, &view, t);
    for (size_t t = 0; t < TABLES; t++) {
        if (!usages[t].used) continue;
        bool reads = !refused && draw_bool();
        note("  uses the cached descriptor of %s%s", tables[t],
             reads ? ", and reads the table" : "");
        usages[t].read = reads && read_table(view.txn, node->entries[t]);
        assert_holds(4, !reads || usages[t].read != node->altered[t], "the range %s the read",
                     node->altered[t] ? "must refuse" : "refuses");
        refused |= reads && node->altered[t];
    }
    for (size_t t = 0; t < TABLES; t++) {
        if (!node->altered[t] && draw_chance(20)) {
            note("  is overtaken by a later transaction that reads %s", tables[t]);
            (void)visit(node, t);
        }
        usages[t].from = node->entries[t]->from;
        usages[t].until = node->entries[t]->until;
    }
    bool changed = view.changed = draw_chance(15);
    hlc_timestamp snapshot = txn_read_timestamp(view.txn);
    note("  %sends", changed ? "changes the catalog, and " : "");
    close_view(&view);
    for (size_t t = 0; t < TABLES; t++)
        check_entry(node, t, usages[t], snapshot, changed, refused);
}

static void open_node(struct node *node, struct client *client) {
    *node =
        (struct node){.client = client, .cache = sql_catalog_cache_new(client->fixture->env, 0)};
    query_succeeds(client,
                   "CREATE TABLE t0 (a int PRIMARY KEY); CREATE TABLE t1 (a int PRIMARY KEY);"
                   "CREATE TABLE t2 (a int PRIMARY KEY)");
}

static void close_node(struct node *node) {
    sql_catalog_pins_release(&node->pins);
    sql_catalog_cache_free(node->cache);
}

static void alter(struct node *node, size_t t, size_t number) {
    char *statement = mem_printf("ALTER TABLE %s ADD COLUMN c%zu int", tables[t], number);
    note("on another node: %s", statement);
    query_succeeds(node->client, statement);
    node->altered[t] = true;
    mem_free(statement);
}

static void check_transactions(struct client *client) {
    struct node node;
    open_node(&node, client);
    for (size_t i = 0; draw_more(i, 20); i++) {
        for (size_t t = 0; t < TABLES; t++)
            if (!node.entries[t]) (void)visit(&node, t);
        if (draw_chance(20)) alter(&node, draw_below(TABLES), i);
        check_transaction(&node);
    }
    close_node(&node);
}

PROPERTY_TEST("catalog.3", 5, any_transaction_extends_or_evicts_exactly_the_entries_that_it_used,
              12) {
    fixture_test(check_transactions);
}

SQL_TEST("catalog.3", 6, the_worked_trace_of_the_catalog_lesson_holds) {
    struct node node;
    struct sql_catalog_view view;
    open_node(&node, client);
    hlc_timestamp at_10 = visit(&node, 0);
    const struct sql_catalog_entry *first = node.entries[0];
    assert_holds(5, first->from == at_10 && first->until == at_10, "the entry is not [10, 10]");
    hlc_timestamp at_15 = visit(&node, 0);
    assert_holds(5, first->from == at_10 && first->until == at_15, "the entry is not [10, 15]");
    alter(&node, 0, 0);
    open_view(&node, &view);
    look_up(&node, &view, 0);
    assert_holds(4, !read_table(view.txn, first), "the range must refuse the read at 24");
    close_view(&view);
    assert_holds(6, first->state == ENTRY_PRIVATE, "the refused entry is still cached");
    hlc_timestamp at_25 = visit(&node, 0);
    assert_holds(6, node.entries[0]->from == at_25 && node.entries[0]->until == at_25,
                 "the new entry is not [25, 25]");
    close_node(&node);
}
