/* plain_sql.c - tables and rows as keys and values. plain_sql.h has the contracts. */
#include "plain_sql.h"

#include "row_codec.h"

/* Stores two pairs: name -> ID, and ID -> descriptor. */
enum status plain_create_table(struct plain_sql *db, struct sql_table *table, struct error *error) {
    TRY(plain_assign_id(db, table, error));
    struct slice id = plain_encode_id(db, table->object.id);
    struct slice descriptor = plain_encode_table(db, table);
    TRY(plain_sql_put_absent(db->txn, plain_name_key(db, table->object.name), id, 0, error));
    return plain_sql_put(db->txn, plain_descriptor_key(db, table->object.id), descriptor, error);
}

/* The binder calls this for each table that a statement names. */
enum status plain_find_table(struct plain_sql *db, const char *name, struct sql_table *table,
                             struct error *error) {
    TRY(plain_sql_get(db->txn, plain_name_key(db, name), 0, &db->value, error));
    uint64_t id = plain_decode_id(buf_slice(&db->value));
    TRY(plain_sql_get(db->txn, plain_descriptor_key(db, id), 0, &db->value, error));
    return plain_decode_table(db, buf_slice(&db->value), table, error);
}

/* Stores one pair: table ID, index ID and primary key -> the other columns. */
enum status plain_insert_row(struct plain_sql *db, const struct sql_table *table,
                             const struct sql_datum *row, struct error *error) {
    buf_clear(&db->key);
    row_key_prefix(&db->key, table->object.id, SQL_PRIMARY_INDEX_ID);
    row_key_put(&db->key, &row[0]);

    struct row_field *fields = ARENA_ARRAY(db->arena, struct row_field, table->column_count - 1);
    for (uint32_t i = 1; i < table->column_count; i++)
        fields[i - 1] = (struct row_field){.column_id = table->columns[i].id, .value = row[i]};
    buf_clear(&db->value);
    row_value_encode(&db->value, fields, table->column_count - 1);

    return plain_sql_put_absent(db->txn, buf_slice(&db->key), buf_slice(&db->value), 0, error);
}

/* The executor calls this whenever it needs another row of a table. */
enum status plain_next_row(struct plain_table_scan *scan, const struct txn_row **row,
                           struct error *error) {
    *row = NULL;
    while (scan->row_count == 0) {
        if (scan->cursor == NULL) {
            if (scan->next_span == scan->span_count) return STATUS_OK;
            scan->cursor = plain_sql_scan_open(scan->txn, &scan->spans[scan->next_span++]);
        }
        TRY(plain_sql_scan_next(scan->cursor, &scan->rows, &scan->row_count, error));
        if (scan->row_count == 0) {
            plain_sql_scan_close(scan->cursor);
            scan->cursor = NULL;
        }
    }
    *row = scan->rows++;
    scan->row_count--;
    return STATUS_OK;
}

/* Takes a statement from its text to its commit. */
enum status plain_run_statement(struct plain_sql *db, struct slice text, struct error *error) {
    struct ast_statement *tree;
    struct bound_statement *bound;
    TRY(plain_parse(db, text, &tree, error));
    TRY(plain_bind(db, tree, &bound, error));
    if (bound->kind == AST_CREATE_TABLE) {
        TRY(plain_create_table(db, bound->create_table->table, error));
        return plain_sql_commit(db->txn, error);
    }

    TRY(plain_start_query(db, bound, error));
    for (;;) {
        const struct sql_datum *row;
        TRY(plain_fetch_result(db, &row, error));
        if (row == NULL) return plain_sql_commit(db->txn, error);
        if (bound->kind == AST_INSERT)
            TRY(plain_insert_row(db, bound->insert->table, row, error));
        else
            plain_print_result(db, row);
    }
}
