/* test_released_functions.c - functions that a release offered, and that Cairn no longer calls. */
#include "harness.h"
#include "naive_ranges.h"
#include "session_fixture.h"
#include "sql_catalog_store.h"
#include "sql_routine.h"
#include "sql_session_internal.h"
#include "sql_table_locks.h"
#include "sql_tree.h"
#include "txn_buffer.h"
#include "write_set.h"

TEST("1", 0, a_cleared_list_of_ranges_is_empty) {
    struct naive_ranges list = {0};
    naive_ranges_note(&list, &(struct range_descriptor){.id = 1});
    assert_int_equal(1, list.count);
    naive_ranges_clear(&list);
    assert_int_equal(0, list.count);
}

TEST("1", 0, write_set_undo_drops_only_later_writes) {
    struct write_set set;
    struct error error;
    struct slice first = SLICE_LITERAL("a"), second = SLICE_LITERAL("b");
    write_set_init(&set, 1, 4096);
    assert_ok(write_set_add(&set, first, first, false, false, &error), &error);
    uint64_t mark = write_set_mark(&set);
    assert_ok(write_set_add(&set, second, second, false, false, &error), &error);
    write_set_undo(&set, mark);
    assert_non_null(write_set_find(&set, first, UINT64_MAX));
    assert_null(write_set_find(&set, second, UINT64_MAX));
    write_set_deinit(&set);
}

TEST("1", 0, the_message_of_a_full_write_buffer_is_recognized) {
    struct write_set set;
    struct error error;
    write_set_init(&set, 1, 100);
    assert_status(STATUS_TOO_LARGE, write_set_check_room(&set, 200, &error));
    assert_true(txn_buffer_is_full_message(error.message));
    assert_false(txn_buffer_is_full_message("the key is too long"));
    write_set_deinit(&set);
}

TEST("1", 0, a_type_is_bound_by_its_name) {
    struct arena arena = {0};
    struct sql_error error = {0};
    const struct ast_type *type = &(struct ast_type){.name = "int8"};
    struct sql_typed typed;
    uint32_t oid = 0;
    assert_status(STATUS_OK,
                  sql_bind_type(&(struct sql_build){.arena = &arena}, type, &typed, &error));
    assert_int_equal(SQL_INT8, typed.type);
    assert_status(STATUS_OK, sql_bind_types(&arena, &type, 1, &oid, &error));
    assert_int_equal(20, oid);
    arena_deinit(&arena);
}

TEST("1", 0, tree_string_makes_a_literal) {
    struct arena arena = {0};
    const struct ast_expr *node = tree_string(&arena, "it's");
    assert_int_equal(AST_STRING, node->kind);
    assert_true(slice_equal(SLICE_LITERAL("it's"), node->text));
    arena_deinit(&arena);
}

TEST("1", 0, the_error_about_a_busy_table_gives_its_id) {
    struct sql_table_column column = {.state = SQL_WRITE_ONLY};
    struct sql_table table = {.id = 42, .name = "t", .columns = &column, .column_count = 1};
    struct sql_error error = {0};
    assert_int_equal(0, sql_catalog_busy_table(NULL, &error));
    assert_status(STATUS_CONFLICT, sql_alter_refuse_busy(&table, &error));
    assert_int_equal(42, sql_catalog_busy_table(NULL, &error));
    sql_error_clear(&error);
}

SQL_TEST("1", 0, excluding_writers_takes_the_exclusive_lock) {
    struct sql_context *context = &client->session->context;
    struct sql_error error = {0};
    const struct sql_table *table;
    struct client writer;
    client_open(&writer, client->fixture);
    run(client, "CREATE TABLE t (id int PRIMARY KEY)");
    run(client, "BEGIN; SELECT * FROM t");
    struct sql_catalog_pins pins = {0};
    context->catalog.pins = &pins;
    assert_status(STATUS_OK, sql_catalog_view_find(&context->catalog, NULL, "t", &table, &error));
    assert_true(sql_table_locks_may_exclude_writers(context, table));

    run(&writer, "BEGIN; INSERT INTO t VALUES (1)");
    assert_true(sql_table_locks_exclude_writers_now(context, table, &error) != STATUS_OK);
    assert_string_equal("55P03", error.sqlstate);
    run(&writer, "ROLLBACK; BEGIN");

    assert_status(STATUS_OK, sql_table_locks_exclude_writers(context, table, &error));
    assert_false(sql_table_locks_may_exclude_writers(context, table));
    assert_fails("55P03", &writer, "LOCK t IN ROW EXCLUSIVE MODE NOWAIT");
    context->catalog.pins = NULL;
    sql_catalog_pins_release(&pins);
    client_close(&writer);
}
