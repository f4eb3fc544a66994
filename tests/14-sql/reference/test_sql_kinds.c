/* test_sql_kinds.c - objects that are no relations, in memory and in their stored form. */
#include "harness.h"
#include "rpc.h"
#include "session_fixture.h"
#include "sql_catalog.pb-c.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_store.h"
#include "sql_session_internal.h"

/* Reads the object that was created as the `number`th, from 1. */
static const struct sql_object *read_object(struct client *client, uint64_t number,
                                            struct arena *arena) {
    struct request request = request_init(REQUEST_NO_DEADLINE);
    struct txn *txn = txn_begin(client->session->context.server->options.txns, &request);
    const struct sql_object *object;
    struct sql_error error;
    assert_status(STATUS_OK, sql_catalog_read_object(txn, SQL_RESERVED_ID_MAX + number, arena,
                                                     &object, &error));
    txn_free(txn);
    return object;
}

static const TableDescriptor *stored_form(const struct sql_object *object, struct arena *arena) {
    struct buf bytes = BUF_INIT;
    sql_object_encode(object, &bytes);
    const void *wire = rpc_unpack(&table_descriptor__descriptor, buf_slice(&bytes), arena);
    buf_deinit(&bytes);
    return wire;
}

/* Every release refuses a descriptor without a key. */
SQL_TEST("1", 0, a_schema_type_or_domain_has_a_key_only_when_stored) {
    struct arena arena = {0};
    run(client, "CREATE SCHEMA s; CREATE TYPE e AS ENUM ('a'); CREATE DOMAIN d AS int");
    for (uint64_t number = 1; number <= 3; number++) {
        const struct sql_object *object = read_object(client, number, &arena);
        assert_null(sql_object_relation(object));
        const TableDescriptor *wire = stored_form(object, &arena);
        assert_int_equal(1, wire->n_key);
        assert_int_equal(object->kind == AST_DOMAIN, wire->key[0]);
        assert_int_equal(1, wire->columns[wire->key[0]]->id);
        assert_true(wire->columns[wire->key[0]]->hidden);
    }
    arena_deinit(&arena);
}

SQL_TEST("1", 0, a_definition_is_among_the_copies_only_when_stored) {
    struct arena arena = {0};
    run(client, "CREATE TYPE e AS ENUM ('a'); CREATE DOMAIN d AS e");
    const struct sql_domain *domain = sql_object_domain(read_object(client, 2, &arena));
    assert_string_equal("d", domain->type->name);
    assert_int_equal(1, domain->object.copies.enum_count);
    assert_string_equal("e", domain->object.copies.enums[0].name);
    const TableDescriptor *wire = stored_form(&domain->object, &arena);
    assert_int_equal(2, wire->n_enums);
    assert_string_equal("d", wire->enums[0]->name);
    assert_int_equal(0, wire->enums[0]->domain.len);
    assert_string_equal("e", wire->enums[1]->name);
    arena_deinit(&arena);
}
