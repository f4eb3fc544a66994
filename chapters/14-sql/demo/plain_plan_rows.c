/* plain_plan_rows.c - decodes, copies and checks rows for plain_plan.c. */
#include "plain_plan.h"

#include <utlist.h>

/* A row's value, as row_codec.c writes it. A tag is KINDS times the distance from the previous
 * column ID, plus the field's kind. The kinds that are not listed have no bytes after the tag. */
enum { VALUE_VERSION = 1, KINDS = 8 };
enum { KIND_INT = 0, KIND_FLOAT = 1, KIND_BYTES = 4, KIND_NUMERIC = 5, KIND_INTERVAL = 6 };

struct plain_row_reader plain_read_row(const struct plain_operator *scan,
                                       const struct txn_row *pair) {
    struct reader key = reader_of(slice_from(pair->key, ROW_KEY_PREFIX_BYTES));
    struct plain_row_reader reader = {.rest = reader_of(pair->value)};
    reader.key = row_key_get(&key, scan->scope.columns[0].type, scan->db->arena);
    if (get_u8(&reader.rest) != VALUE_VERSION || !reader_done(&key)) reader.rest.failed = true;
    return reader;
}

/* Only a dropped column can have left a value of another type in the row. */
static void skip_value(struct reader *rest, uint64_t kind) {
    if (kind == KIND_FLOAT) (void)get_u64le(rest);
    if (kind == KIND_NUMERIC) (void)get_bytes(rest);
    for (int part = 0; kind == KIND_INTERVAL && part < 3; part++)
        (void)get_varint(rest);
}

bool plain_read_field(struct plain_row_reader *reader) {
    struct reader *rest = &reader->rest;
    while (rest->len > 0 && reader_ok(rest)) {
        uint64_t tag = get_varint(rest);
        reader->field.column_id += (uint32_t)(tag / KINDS);
        if (tag % KINDS == KIND_BYTES) {
            reader->field.value = sql_datum_text(SQL_TEXT, get_bytes(rest));
            return reader_ok(rest);
        }
        if (tag % KINDS == KIND_INT) {
            uint64_t zigzag = get_varint(rest); /* 0, 1, 2, 3 stand for 0, -1, 1, -2 */
            reader->field.value = sql_datum_int(SQL_INT8, (int64_t)((zigzag >> 1) ^ -(zigzag & 1)));
            return reader_ok(rest);
        }
        skip_value(rest, tag % KINDS);
    }
    return false;
}

enum status plain_read_status(const struct plain_row_reader *reader, struct error *error) {
    return reader_ok(&reader->rest) ? STATUS_OK
                                    : error_set(error, STATUS_CORRUPT, "a stored row is malformed");
}

struct slice plain_row_key(const struct plain_operator *scan, const struct sql_datum *primary_key) {
    struct plain_sql *db = scan->db;
    buf_clear(&db->key);
    row_key_prefix(&db->key, scan->table->object.id, SQL_PRIMARY_INDEX_ID);
    if (primary_key != NULL) row_key_put(&db->key, primary_key);
    return arena_dup_slice(db->arena, buf_slice(&db->key));
}

struct sql_datum *plain_copy_row(const struct plain_operator *op) {
    struct sql_datum *copy = ARENA_ARRAY(op->db->arena, struct sql_datum, op->scope.count);
    for (size_t i = 0; i < op->scope.count; i++)
        copy[i] = sql_datum_dup(op->db->arena, &op->row[i]);
    return copy;
}

enum status plain_push_row(struct plain_sql *db, struct plain_row_list **list,
                           const struct sql_datum *row, struct error *error) {
    struct plain_row_list *first = ARENA_NEW(db->arena, struct plain_row_list);
    first->row = row;
    LL_PREPEND(*list, first);
    return arena_check(db->arena, error);
}

enum status plain_check_row(const struct sql_table *table, const struct sql_datum *row,
                            struct error *error) {
    if (table->referrer_count > 0)
        return error_set(error, STATUS_INVALID, "plain SQL does not support foreign keys");
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        enum sql_type type = column->type.type;
        if (row[i].is_null && column->not_null)
            return error_set(error, STATUS_INVALID, "column \"%s\" cannot be NULL", column->name);
        if (!row[i].is_null && type != SQL_TEXT && !sql_type_holds(type, row[i].integer))
            return error_set(error, STATUS_INVALID, "column \"%s\" is out of range", column->name);
    }
    return STATUS_OK;
}
