/* test_sql_catalog_entry.c - when a node trusts a cached descriptor, and how it finds out that
 * another node has changed the table. */
#include "query_checks.h"

#include "harness.h"
#include "sql_catalog_entry.h"
#include "sql_catalog_internal.h"
#include "sql_session_internal.h"
#include "txn_fence.h"
#include "txn_history.h"

/* ---- transactions and entries, without SQL --------------------------------------------------- */

static struct txn *begin_at(struct client *client, hlc_timestamp past) {
    struct txn_manager *txns = sql_solo_server(client->fixture->solo)->options.txns;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    return past ? txn_begin_at(txns, &request, past) : txn_begin(txns, &request);
}

static struct txn *begin(struct client *client) { return begin_at(client, 0); }

static enum status read_key(struct txn *txn, struct slice key) {
    struct buf value = BUF_INIT;
    struct error error;
    enum status status = txn_get(txn, key, 0, &value, &error);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Reads a key of no table. */
static hlc_timestamp take_snapshot(struct txn *txn) {
    assert_status(STATUS_OK, read_key(txn, SLICE_LITERAL("elsewhere")));
    return txn_read_timestamp(txn);
}

static hlc_timestamp now(struct client *client) {
    struct txn *txn = begin(client);
    hlc_timestamp snapshot = take_snapshot(txn);
    txn_free(txn);
    return snapshot;
}

static struct sql_catalog_entry entry_of(hlc_timestamp from, hlc_timestamp until) {
    static struct sql_table table = {
        .object = {.id = 500, .version = 7, .schema = "public", .name = "t"}};
    return (struct sql_catalog_entry){
        .object = &table.object, .from = from, .until = until, .state = ENTRY_CACHED};
}

/* Valid until the next call. */
static struct slice prefix_of(const struct sql_catalog_entry *entry) {
    static uint8_t bytes[TABLE_PREFIX_BYTES];
    return catalog_table_prefix(entry->object, bytes);
}

static void commit_fence(struct txn *txn, const struct sql_catalog_entry *entry) {
    struct error error;
    txn_raise_fence(txn, prefix_of(entry));
    assert_ok(txn_put(txn, SLICE_LITERAL("descriptor"), SLICE_LITERAL("new"), &error), &error);
    assert_ok(txn_commit(txn, &error), &error);
}

static void expect_usable(bool usable, struct sql_catalog_view view, hlc_timestamp from,
                          hlc_timestamp until, const char *rule) {
    struct sql_catalog_entry entry = entry_of(from, until);
    if (catalog_entry_is_usable(&view, &entry) != usable)
        fail_msg("%s, but the entry is %s", rule, usable ? "refused" : "used");
}

SQL_TEST("catalog.1", 1, an_entry_is_used_beyond_the_time_for_which_it_is_known) {
    struct sql_catalog_view view = {.txn = begin(client)};
    expect_usable(true, view, 10, 20, "A transaction without a snapshot will read after `from`");
    hlc_timestamp snapshot = take_snapshot(view.txn);
    expect_usable(true, view, snapshot - 20, snapshot - 10,
                  "A snapshot after `until` is the normal case, which the ranges will check");
    expect_usable(true, view, snapshot, snapshot, "An entry is valid at `from` itself");
    txn_free(view.txn);
}

SQL_TEST("catalog.1", 1, an_older_snapshot_does_not_use_a_newer_entry) {
    struct sql_catalog_view view = {.txn = begin(client)};
    hlc_timestamp snapshot = take_snapshot(view.txn);
    expect_usable(false, view, snapshot + 1, snapshot + 10,
                  "At a snapshot before `from` the table may have been different, and no range "
                  "would object");
    txn_free(view.txn);
}

SQL_TEST("catalog.1", 2, a_historical_read_uses_an_entry_only_within_its_interval) {
    hlc_timestamp past = now(client);
    struct sql_catalog_view view = {.txn = begin_at(client, past)};
    const char *rule = "A historical read cannot rely on fences, and must lie within [from, until]";
    expect_usable(false, view, past - 20, past - 1, rule);
    expect_usable(false, view, past + 1, past + 20, rule);
    expect_usable(true, view, past, past, "A historical read at `from` or `until` is covered");
    txn_free(view.txn);
}

SQL_TEST("catalog.1", 3, a_transaction_that_has_changed_the_catalog_bypasses_the_cache) {
    struct sql_catalog_view view = {.txn = begin(client), .changed = true};
    const char *rule = "A transaction must see its own schema changes, which no cache has";
    expect_usable(false, view, 10, 20, rule);
    hlc_timestamp snapshot = take_snapshot(view.txn);
    expect_usable(false, view, snapshot - 10, snapshot + 10, rule);
    txn_free(view.txn);
}

SQL_TEST("catalog.2", 4, a_range_refuses_a_descriptor_from_before_its_fence) {
    hlc_timestamp known = now(client);
    struct sql_catalog_entry entry = entry_of(known, known);
    struct txn *change = begin(client), *txn = begin(client);
    commit_fence(change, &entry);
    take_snapshot(txn);
    catalog_entry_expect(txn, &entry);
    if (read_key(txn, prefix_of(&entry)) != STATUS_CONFLICT)
        fail_msg("The table was changed after the entry's `until`, but its range served a read. "
                 "The transaction must claim no more than the node knows");
    txn_free(change);
    txn_free(txn);
}

SQL_TEST("catalog.2", 4, a_transaction_claims_all_that_the_node_knows) {
    struct sql_catalog_entry entry = entry_of(10, 20);
    struct txn *txn = begin(client);
    catalog_entry_expect(txn, &entry);
    hlc_timestamp claimed = txn_version_since(txn, prefix_of(&entry), entry.object->version);
    if (claimed != entry.until)
        fail_msg("The entry has version 7, and is valid from 10 until 20. The transaction must "
                 "expect that version as of 20, not %llu (0: not at all)",
                 (unsigned long long)claimed);
    txn_free(txn);
}

/* A transaction that uses the entry and has not read anything. */
static struct sql_catalog_view use(struct client *client, struct sql_catalog_entry **entry) {
    struct sql_catalog_view view = {.cache = sql_solo_server(client->fixture->solo)->catalog,
                                    .txn = begin(client),
                                    .used = {.entries = entry, .count = 1}};
    catalog_entry_expect(view.txn, *entry);
    return view;
}

static void end(const struct sql_catalog_view *view) {
    catalog_learn(view);
    txn_free(view->txn);
}

SQL_TEST("catalog.3", 5, only_a_visit_to_the_tables_range_extends_its_entry) {
    hlc_timestamp known = now(client);
    struct sql_catalog_entry entry = entry_of(known, known), *used = &entry;
    struct sql_catalog_view view = use(client, &used);
    take_snapshot(view.txn);
    end(&view);
    if (entry.until != known)
        fail_msg("`until` has moved, although no range of the table has confirmed the entry");
    view = use(client, &used);
    assert_status(STATUS_OK, read_key(view.txn, prefix_of(&entry)));
    hlc_timestamp confirmed = txn_read_timestamp(view.txn);
    end(&view);
    if (entry.until != confirmed)
        fail_msg("The table's range has confirmed the entry, so `until` must advance to that time");
}

SQL_TEST("catalog.3", 5, a_slow_transaction_does_not_shorten_an_entry) {
    hlc_timestamp known = now(client);
    struct sql_catalog_entry entry = entry_of(known, known), *used = &entry;
    struct sql_catalog_view slow = use(client, &used);
    hlc_timestamp later = entry.until = now(client);
    end(&slow);
    if (entry.until != later)
        fail_msg(
            "Another transaction had confirmed the entry for longer; `until` must not go back");
}

SQL_TEST("catalog.3", 5, a_schema_change_does_not_confirm_the_entry_that_it_replaces) {
    hlc_timestamp known = now(client);
    struct sql_catalog_entry entry = entry_of(known, known), *used = &entry;
    struct sql_catalog_view view = use(client, &used);
    assert_status(STATUS_OK, read_key(view.txn, prefix_of(&entry)));
    view.changed = true;
    commit_fence(view.txn, &entry);
    end(&view);
    if (entry.until != known)
        fail_msg("A transaction that changed the table has extended the old entry. Statements that "
                 "still hold it could now pass the new fence");
}

/* ---- two nodes ------------------------------------------------------------------------------- */

/* A second node, as far as the catalog goes: a session with a cache of its own. */
struct node {
    struct client client;
    struct sql_catalog_cache *cache;
    struct sql_catalog_pins pins; /* they keep entries alive after their eviction */
};

/* Looks the table up and reads from its range. *read: the status of that read. */
static const struct sql_catalog_entry *visit(struct client *client, struct sql_catalog_cache *cache,
                                             struct sql_catalog_pins *pins, enum status *read) {
    struct sql_catalog_view view;
    const struct sql_object *table;
    struct sql_error error;
    struct txn *txn = begin(client);
    sql_catalog_view_init(&view, cache);
    sql_catalog_view_begin(&view, txn);
    view.pins = pins;
    assert_status(STATUS_OK, sql_catalog_view_find(&view, NULL, "t", &table, &error));
    const struct sql_catalog_entry *entry = view.used.entries[0];
    *read = read_key(txn, prefix_of(entry));
    sql_catalog_view_end(&view);
    txn_free(txn);
    return entry;
}

static void open_node(struct node *node, struct client *client) {
    query_succeeds(client, "CREATE TABLE t (id int PRIMARY KEY)");
    *node = (struct node){.cache = sql_catalog_cache_new(client->fixture->env, 0)};
    client_open(&node->client, client->fixture);
    node->client.session->context.catalog.cache = node->cache;
}

static void close_node(struct node *node) {
    client_close(&node->client);
    sql_catalog_pins_release(&node->pins);
    sql_catalog_cache_free(node->cache);
}

SQL_TEST("catalog.3", 6, a_node_reads_the_descriptor_of_an_unchanged_table_once) {
    struct node other;
    enum status read;
    open_node(&other, client);
    const struct sql_catalog_entry *first = visit(client, other.cache, &other.pins, &read);
    if (visit(client, other.cache, &other.pins, &read) != first)
        fail_msg("Nothing has changed, but the second transaction has read the catalog again");
    close_node(&other);
}

SQL_TEST("catalog.3", 6, a_refusal_evicts_the_entry) {
    struct node other;
    enum status read;
    open_node(&other, client);
    visit(client, other.cache, &other.pins, &read);
    query_succeeds(client, "ALTER TABLE t ADD COLUMN v int");
    const struct sql_catalog_entry *refused = visit(client, other.cache, &other.pins, &read);
    assert_status(STATUS_CONFLICT, read);
    if (refused->state != ENTRY_PRIVATE)
        fail_msg("A range has refused the entry, but it is still cached: every retry would fail");
    close_node(&other);
}

SQL_TEST("catalog.3", 6, a_schema_change_evicts_the_entry_on_its_own_node) {
    struct node other;
    enum status read;
    open_node(&other, client);
    visit(client, other.cache, &other.pins, &read);
    query_succeeds(&other.client, "ALTER TABLE t ADD COLUMN v int");
    visit(client, other.cache, &other.pins, &read);
    if (read != STATUS_OK)
        fail_msg("This node has changed the table itself, but still caches the old descriptor");
    close_node(&other);
}

SQL_TEST("catalog.3", 4, a_statement_obeys_a_constraint_that_another_node_has_added) {
    struct node other;
    open_node(&other, client);
    query_succeeds(&other.client, "INSERT INTO t VALUES (1)");
    query_succeeds(client, "ALTER TABLE t ADD COLUMN v int DEFAULT 0 CHECK (v >= 0)");
    query_returns(&other.client, "SELECT * FROM t", "1|0");
    query_succeeds(client, "ALTER TABLE t ADD CHECK (id > 0)");
    query_fails(&other.client, "INSERT INTO t VALUES (-1)", "violates check constraint");
    close_node(&other);
}
