/* test_sql_identity.c - the last object IDs, and labels that their enum lacks. */
#include "codec.h"
#include "harness.h"
#include "session_fixture.h"
#include "sql_catalog_store.h"
#include "sql_check.h"
#include "sql_session_internal.h"

static struct txn *begin(struct client *client, struct request *request) {
    *request = request_init(REQUEST_NO_DEADLINE);
    return txn_begin(client->session->context.server->options.txns, request);
}

static void set_last_id(struct client *client, uint64_t id) {
    struct request request;
    struct txn *txn = begin(client, &request);
    uint8_t value[sizeof(id)];
    store_u64le(value, id);
    assert_status(STATUS_OK,
                  txn_put(txn, SQL_CATALOG_LAST_ID_KEY, slice_of(value, sizeof(value)), NULL));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

SQL_TEST("1", 0, create_warns_from_half_of_the_ids_and_fails_after_the_last) {
    set_last_id(client, SQL_CATALOG_ID_MAX / 2 - 1);
    assert_answer("CREATE TABLE\n", client, "CREATE TABLE early (a int)");
    assert_answer_has("can create only", client, "CREATE TABLE late (a int)");
    set_last_id(client, SQL_CATALOG_ID_MAX - 2);
    assert_answer_has("only 1 more", client, "CREATE TYPE size AS ENUM ('small')");
    assert_answer_has("only 0 more", client, "CREATE TABLE last (s size PRIMARY KEY, a size[])");
    assert_fails("54000", client, "CREATE TABLE beyond (a int)");

    assert_answer("TRUNCATE TABLE\n", client, "TRUNCATE last");
    assert_answer("INSERT 0 1\n", client, "INSERT INTO last VALUES ('small', '{small}')");
    assert_answer("ALTER TYPE\n", client, "ALTER TYPE size RENAME VALUE 'small' TO 'tiny'");
    assert_answer_has("tiny", client, "SELECT a FROM last WHERE s = 'tiny'");
    assert_answer_has("\nsize\n", client,
                      "SELECT format_type(atttypid, NULL) FROM pg_attribute "
                      "WHERE attrelid = 'last'::regclass AND attname = 's'");
    assert_answer_has("\nlast\n", client, "SELECT 'last'::regclass::oid::regclass");
}

SQL_TEST("1", 0, a_check_counts_the_labels_that_their_enum_lacks) {
    struct request request;
    struct sql_error error;
    struct sql_table before, after;
    struct arena arena = {0};
    const uint64_t id = SQL_RESERVED_ID_MAX + 2;
    run(client, "CREATE TYPE state AS ENUM ('open', 'paid'); CREATE TABLE t (s state, a state[]); "
                "INSERT INTO t VALUES ('open', '{paid,NULL,open}'), ('paid', NULL)");
    struct txn *txn = begin(client, &request);
    assert_status(STATUS_OK, sql_catalog_read_uncached(txn, id, &arena, &before, &error));
    txn_free(txn);
    run(client, "ALTER TYPE state RENAME VALUE 'open' TO 'due'");
    txn = begin(client, &request);
    assert_status(STATUS_OK, sql_catalog_read_uncached(txn, id, &arena, &after, &error));
    for (int is_damaged = 0; is_damaged < 2; is_damaged++) {
        struct sql_check_page page = {.index_id = SQL_PRIMARY_INDEX_ID, .limit = 10};
        if (is_damaged) after.object.copies = before.object.copies;
        assert_status(STATUS_OK, sql_check_page(txn, &after, &page, &arena, &error));
        assert_int_equal(2, page.scanned);
        assert_int_equal(is_damaged ? 2 : 0, page.mismatches);
        assert_true(!is_damaged || slice_equal(page.first_mismatch, slice_of_string("due")));
    }
    txn_free(txn);
    arena_deinit(&arena);
}
