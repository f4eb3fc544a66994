/* sql_column.c - vectors of values and batches of them: memory, access, comparison. */
#include "sql_column.h"

#include "expect.h"
#include "sql_array.h"
#include "sql_collated.h"
#include "sql_batch.h"
#include "sql_text.h"

static size_t value_size(enum sql_type type) {
    switch (sql_type_storage(type)) {
    case SQL_STORE_INT:
        return sizeof(int64_t);
    case SQL_STORE_FLOAT:
        return sizeof(double);
    case SQL_STORE_BOOL:
        return sizeof(uint8_t);
    case SQL_STORE_NUMERIC:
        return sizeof(struct numeric);
    case SQL_STORE_INTERVAL:
        return sizeof(struct sql_interval);
    case SQL_STORE_BYTES:
        break;
    }
    return sizeof(struct slice);
}

void sql_column_init(struct sql_column *column, struct arena *arena, enum sql_type type,
                     uint32_t capacity) {
    if (!EXPECTED(capacity >= 1 && capacity <= SQL_BATCH_ROWS)) capacity = SQL_BATCH_ROWS;
    *column = (struct sql_column){.type = type, .capacity = capacity, .pace = arena_pace(arena)};
    column->nulls = arena_zalloc(arena, capacity);
    column->values = arena_zalloc(arena, capacity * value_size(type));
}

void sql_column_init_constant(struct sql_column *column, struct arena *arena,
                              const struct sql_datum *value) {
    sql_column_init(column, arena, value->type, 1);
    sql_column_set(column, 0, value);
    column->constant = true;
}

/* Each case builds the result in place. Copying a datum whose fields were just stored stalls the
 * CPU. */
struct sql_datum sql_column_get(const struct sql_column *column, uint32_t row) {
    uint32_t at = sql_column_at(column, row);
    enum sql_type type = column->type;
    if (sql_column_is_null(column, row)) return (struct sql_datum){.type = type, .is_null = true};
    switch (sql_type_storage(type)) {
    case SQL_STORE_INT:
        return (struct sql_datum){.type = type, .integer = column->integers[at]};
    case SQL_STORE_FLOAT:
        return (struct sql_datum){.type = type, .float8 = column->floats[at]};
    case SQL_STORE_BOOL:
        return (struct sql_datum){.type = type, .boolean = column->booleans[at] != 0};
    case SQL_STORE_NUMERIC:
        return (struct sql_datum){.type = type, .numeric = column->numerics[at]};
    case SQL_STORE_INTERVAL:
        return (struct sql_datum){.type = type, .interval = column->intervals[at]};
    case SQL_STORE_BYTES:
        break;
    }
    return (struct sql_datum){.type = type, .text = column->texts[at]};
}

void sql_column_set_null(struct sql_column *column, uint32_t row) {
    if (!EXPECTED(row < column->capacity && !column->constant)) return;
    column->nulls[row] = 1;
    column->may_be_null = true;
}

void sql_column_set(struct sql_column *column, uint32_t row, const struct sql_datum *datum) {
    if (!EXPECTED(row < column->capacity && !column->constant)) return;
    column->nulls[row] = datum->is_null;
    if (datum->is_null) {
        column->may_be_null = true;
        return;
    }
    switch (sql_type_storage(column->type)) {
    case SQL_STORE_INT:
        column->integers[row] = datum->integer;
        break;
    case SQL_STORE_FLOAT:
        column->floats[row] = datum->float8;
        break;
    case SQL_STORE_BOOL:
        column->booleans[row] = datum->boolean;
        break;
    case SQL_STORE_NUMERIC:
        column->numerics[row] = datum->numeric;
        break;
    case SQL_STORE_INTERVAL:
        column->intervals[row] = datum->interval;
        break;
    case SQL_STORE_BYTES:
        column->texts[row] = datum->text;
        break;
    }
}

void sql_column_copy(struct sql_column *to, uint32_t to_row, const struct sql_column *from,
                     uint32_t from_row, struct arena *arena) {
    if (!EXPECTED(to_row < to->capacity && !to->constant)) return;
    uint32_t at = sql_column_at(from, from_row);
    bool null = sql_column_is_null(from, from_row);
    to->nulls[to_row] = null;
    to->may_be_null |= null;
    if (null) return;
    switch (sql_type_storage(to->type)) {
    case SQL_STORE_INT:
        to->integers[to_row] = from->integers[at];
        break;
    case SQL_STORE_FLOAT:
        to->floats[to_row] = from->floats[at];
        break;
    case SQL_STORE_BOOL:
        to->booleans[to_row] = from->booleans[at];
        break;
    case SQL_STORE_NUMERIC:
        to->numerics[to_row] =
            arena != NULL ? numeric_dup(arena, &from->numerics[at]) : from->numerics[at];
        break;
    case SQL_STORE_INTERVAL:
        to->intervals[to_row] = from->intervals[at];
        break;
    case SQL_STORE_BYTES:
        to->texts[to_row] =
            arena != NULL ? arena_dup_slice(arena, from->texts[at]) : from->texts[at];
        break;
    }
}

/* As sql_datum_compare and sql_datum_hash, without making datums: sorts and joins live here. */
int sql_column_compare(const struct sql_column *a, uint32_t a_row, const struct sql_column *b,
                       uint32_t b_row) {
    uint32_t i = sql_column_at(a, a_row);
    uint32_t j = sql_column_at(b, b_row);
    switch (sql_type_storage(a->type)) {
    case SQL_STORE_INT:
        return (a->integers[i] > b->integers[j]) - (a->integers[i] < b->integers[j]);
    case SQL_STORE_FLOAT:
        return sql_float8_compare(a->floats[i], b->floats[j]);
    case SQL_STORE_BOOL:
        return a->booleans[i] - b->booleans[j];
    case SQL_STORE_NUMERIC:
        return numeric_compare(&a->numerics[i], &b->numerics[j]);
    case SQL_STORE_INTERVAL:
        return sql_interval_compare(a->intervals[i], b->intervals[j]);
    case SQL_STORE_BYTES:
        break;
    }
    if (a->type == SQL_BPCHAR) /* common enough to be spared the general way */
        return slice_compare(sql_text_without_blanks(a->texts[i]),
                             sql_text_without_blanks(b->texts[j]));
    if (sql_type_sorted_bytes(a->type) == NULL) return slice_compare(a->texts[i], b->texts[j]);
    if (a->type == SQL_COLLATED) return sql_collated_compare(a->pace, a->texts[i], b->texts[j]);
    struct sql_datum left = sql_column_get(a, a_row);
    struct sql_datum right = sql_column_get(b, b_row);
    return sql_datum_compare_at(a->pace, &left, &right);
}

uint64_t sql_column_hash(const struct sql_column *column, uint32_t row) {
    uint32_t at = sql_column_at(column, row);
    if (!sql_column_is_null(column, row)) {
        switch (sql_type_storage(column->type)) {
        case SQL_STORE_INT:
            return sql_integer_hash(column->integers[at]);
        case SQL_STORE_FLOAT:
            return sql_float8_hash(column->floats[at]);
        case SQL_STORE_BYTES:
            if (sql_type_sorted_bytes(column->type) != NULL) break;
            return checksum64(column->texts[at], 0);
        case SQL_STORE_BOOL:
        case SQL_STORE_NUMERIC:
        case SQL_STORE_INTERVAL:
            break;
        }
    }
    struct sql_datum datum = sql_column_get(column, row);
    if (!datum.is_null && sql_type_is_array(datum.type))
        return sql_array_hash(column->pace, &datum);
    return sql_datum_hash(&datum);
}

/* ---- batches -------------------------------------------------------------------------------- */

void sql_batch_init(struct sql_batch *batch, struct arena *arena, const enum sql_type *types,
                    uint32_t column_count, uint32_t capacity) {
    *batch = (struct sql_batch){.column_count = column_count};
    batch->columns = ARENA_ARRAY(arena, struct sql_column, column_count + 1);
    for (uint32_t i = 0; i < column_count; i++) {
        sql_column_init(&batch->columns[i], arena, types[i], capacity);
    }
}

void sql_batch_set_rows(struct sql_batch *batch, uint32_t row_count) {
    if (!EXPECTED(row_count <= SQL_BATCH_ROWS)) row_count = 0;
    batch->row_count = row_count;
    batch->selection = (struct sql_selection){NULL, row_count};
}

uint64_t sql_batch_text_bytes(const struct sql_batch *batch, uint32_t row) {
    uint64_t bytes = 0;
    for (uint32_t c = 0; c < batch->column_count; c++) {
        const struct sql_column *column = &batch->columns[c];
        if (!column->values) continue; /* a hidden key that is yet to be drawn */
        if (sql_type_storage(column->type) == SQL_STORE_BYTES && !sql_column_is_null(column, row))
            bytes += column->texts[sql_column_at(column, row)].len;
    }
    return bytes;
}

enum status sql_batch_check_width(const struct sql_batch *batch, const struct budget *budget,
                                  struct sql_error *error) {
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++) {
        uint64_t bytes = sql_batch_text_bytes(batch, sql_selected(batch->selection, i));
        if (bytes > budget->limit_bytes) TRY(sql_budget_check(budget, bytes, error));
        /* The row may only be borrowed so far, and many sessions may be about to copy one. */
        if (bytes > BUDGET_BLOCK_MAX_BYTES) TRY(sql_budget_check(budget->parent, bytes, error));
    }
    return STATUS_OK;
}
