/* sql_entry.c - rows into keys and values, for all indexes alike. */
#include "sql_entry.h"

#include "sql_shards.h"
#include "txn.h"

/* An index on expressions is treated as an index on the columns of a row of their results. */
struct computed_row {
    struct sql_index index;
    struct sql_datum *values; /* by column of the index */
};

/* What lies where in an index. */
struct index_shape {
    struct row_field *fields; /* of the value, by column id */
    uint32_t *field_columns;  /* fields[i] is this column of the table */
    bool *in_key;             /* fields[i] is stored only where the key is not exact */
    uint32_t field_count;
    struct sql_expr_state **exprs; /* by column of the index; NULL: a column of the table */
    struct sql_expr_state *predicate;
    struct computed_row *computed; /* NULL unless one of `exprs` is set */
};

void sql_entry_deinit(struct sql_entry *entry) {
    buf_deinit(&entry->key);
    buf_deinit(&entry->value);
}

/* ---- shapes ---------------------------------------------------------------------------------- */

static bool is_listed(const uint32_t *columns, uint32_t count, uint32_t column) {
    for (uint32_t i = 0; i < count; i++) {
        if (columns[i] == column) return true;
    }
    return false;
}

/* Is the column in the keys of the index? Behind its own columns are those of the table's key. */
static bool is_in_key(const struct sql_table *table, const struct sql_index *index,
                      uint32_t column) {
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column *key = &index->columns[i];
        if (key->expression == NULL && key->column == column) return true;
    }
    return is_listed(table->key, table->key_count, column);
}

/* By ascending id: a column that has got another type has a new id in its old place. */
static void add_field(struct index_shape *shape, const struct sql_table_column *column,
                      uint32_t place, bool in_key, bool rows) {
    uint32_t at = shape->field_count++;
    for (; at > 0 && shape->fields[at - 1].column_id > column->id; at--) {
        shape->fields[at] = shape->fields[at - 1];
        shape->field_columns[at] = shape->field_columns[at - 1];
        shape->in_key[at] = shape->in_key[at - 1];
    }
    shape->fields[at] =
        (struct row_field){.column_id = column->id, .keep_null = rows && column->missing != NULL};
    shape->field_columns[at] = place;
    /* An absent field would be read as the column's `missing` value. */
    shape->in_key[at] = in_key && !shape->fields[at].keep_null;
}

static struct computed_row *computed_row_new(struct arena *arena, const struct sql_index *index) {
    struct computed_row *computed = ARENA_NEW(arena, struct computed_row);
    struct sql_index_column *columns =
        ARENA_ARRAY(arena, struct sql_index_column, index->column_count);
    for (uint32_t i = 0; i < index->column_count; i++) {
        columns[i] = index->columns[i];
        columns[i].column = i;
    }
    computed->index = *index;
    computed->index.columns = columns;
    computed->values = ARENA_ARRAY(arena, struct sql_datum, index->column_count);
    return computed;
}

static void lay_out(struct index_shape *shape, struct arena *arena, const struct sql_table *table,
                    const struct sql_index *index) {
    bool rows = index->id == SQL_PRIMARY_INDEX_ID;
    shape->fields = ARENA_ARRAY(arena, struct row_field, table->column_count);
    shape->field_columns = ARENA_ARRAY(arena, uint32_t, table->column_count);
    shape->in_key = ARENA_ARRAY(arena, bool, table->column_count);
    for (uint32_t c = 0; c < table->column_count; c++) {
        bool in_key = is_in_key(table, index, c);
        bool stored = in_key ? row_key_may_lose(table->columns[c].type.type)
                             : rows || is_listed(index->included, index->included_count, c);
        if (stored) add_field(shape, &table->columns[c], c, in_key, rows);
    }
    shape->exprs = ARENA_ARRAY(arena, struct sql_expr_state *, index->column_count);
    for (uint32_t i = 0; i < index->column_count; i++) {
        if (index->columns[i].bound == NULL) continue;
        shape->exprs[i] = sql_expr_state_new(arena, index->columns[i].bound);
        if (shape->computed == NULL) shape->computed = computed_row_new(arena, index);
    }
    if (index->bound_predicate != NULL)
        shape->predicate = sql_expr_state_new(arena, index->bound_predicate);
}

static bool computes(const struct sql_table *table) {
    for (uint32_t i = 0; i < table->index_count; i++) {
        if (table->indexes[i].bound_predicate != NULL) return true;
        for (uint32_t c = 0; c < table->indexes[i].column_count; c++)
            if (table->indexes[i].columns[c].bound != NULL) return true;
    }
    return false;
}

void sql_entry_maker_init(struct sql_entry_maker *maker, struct arena *arena,
                          const struct sql_table *table) {
    *maker = (struct sql_entry_maker){.table = table};
    maker->shapes = ARENA_ARRAY(arena, struct index_shape, table->index_count);
    for (uint32_t i = 0; i < table->index_count; i++)
        lay_out(&maker->shapes[i], arena, table, &table->indexes[i]);
    arena_init_from(&maker->scratch, arena->budget);
    if (!computes(table)) return;
    enum sql_type *types = ARENA_ARRAY(arena, enum sql_type, table->column_count);
    for (uint32_t c = 0; c < table->column_count; c++)
        types[c] = table->columns[c].type.type;
    sql_batch_init(&maker->row, arena, types, table->column_count, 1);
    sql_batch_set_rows(&maker->row, 1);
}

void sql_entry_maker_deinit(struct sql_entry_maker *maker) { arena_deinit(&maker->scratch); }

/* ---- expressions ----------------------------------------------------------------------------- */

static enum status compute(struct sql_entry_maker *maker, struct sql_expr_state *state,
                           const struct sql_datum *row, struct sql_datum *out,
                           struct sql_error *error) {
    struct sql_eval_context context = {.arena = &maker->scratch};
    const struct sql_column *result;
    for (uint32_t c = 0; c < maker->row.column_count; c++)
        sql_column_set(&maker->row.columns[c], 0, &row[c]);
    TRY(sql_expr_eval(state, &context, &maker->row, &result, error));
    *out = sql_column_get(result, 0);
    return STATUS_OK;
}

/* ---- entries --------------------------------------------------------------------------------- */

/* Appends the row's value for each column of the index to the entry's key, and sets out->unique.
 * `out` is reused from one entry to the next. */
static void put_indexed_values(const struct sql_index *index, const struct sql_datum *row,
                               struct sql_entry *out) {
    out->unique = index->unique;
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column *column = &index->columns[i];
        const struct sql_datum *value = &row[column->column];
        struct row_order order = {column->descending, column->nulls_first};
        if (value->is_null) out->unique = false;
        row_key_put_ordered(&out->key, value, order);
    }
}

/* The same for any index of the table. Its columns may be expressions, which can fail. */
static enum status put_columns(struct sql_entry_maker *maker, uint32_t number,
                               const struct sql_datum *row, struct sql_entry *out,
                               struct sql_error *error) {
    const struct sql_index *index = &maker->table->indexes[number];
    const struct index_shape *shape = &maker->shapes[number];
    struct computed_row *computed = shape->computed;
    if (computed != NULL) {
        for (uint32_t i = 0; i < index->column_count; i++) {
            if (shape->exprs[i] == NULL)
                computed->values[i] = row[index->columns[i].column];
            else
                TRY(compute(maker, shape->exprs[i], row, &computed->values[i], error));
        }
        index = &computed->index;
        row = computed->values;
    }
    put_indexed_values(index, row, out);
    return STATUS_OK;
}

/* Adds the row's primary key to a secondary entry, whose key ends with the indexed values. */
static void put_row_key(const struct sql_table *table, const struct sql_datum *row,
                        struct sql_entry *out) {
    struct buf row_key = BUF_INIT;
    for (uint32_t k = 0; k < table->key_count; k++)
        row_key_put(&row_key, &row[table->key[k]]);
    row_entry_put(&out->key, &out->value, buf_slice(&row_key), !out->unique);
    buf_deinit(&row_key);
}

static void put_fields(struct index_shape *shape, const struct sql_datum *row, struct buf *out) {
    for (uint32_t i = 0; i < shape->field_count; i++) {
        struct sql_datum value = row[shape->field_columns[i]];
        if (shape->in_key[i] && row_key_is_exact(&value)) value = sql_datum_null(value.type);
        shape->fields[i].value = value; /* NULL is left out */
    }
    row_value_encode(out, shape->fields, shape->field_count);
}

enum status sql_entry_make(struct sql_entry_maker *maker, uint32_t index,
                           const struct sql_datum *row, struct sql_entry *out,
                           struct sql_error *error) {
    const struct sql_table *table = maker->table;
    struct index_shape *shape = &maker->shapes[index];
    buf_clear(&out->key);
    buf_clear(&out->value);
    arena_reset(&maker->scratch);
    out->present = table->indexes[index].method != SQL_GIN; /* see sql_inverted.h */
    if (!out->present) return STATUS_OK;
    if (shape->predicate != NULL) {
        struct sql_datum holds;
        TRY(compute(maker, shape->predicate, row, &holds, error));
        out->present = !holds.is_null && holds.boolean;
        if (!out->present) return STATUS_OK;
    }
    row_key_prefix(&out->key, sql_table_storage(table), table->indexes[index].id);
    TRY(put_columns(maker, index, row, out, error));
    if (table->indexes[index].nulls_not_distinct) out->unique = table->indexes[index].unique;
    if (index == 0) sql_shard_key(table, &out->key);
    if (index > 0) put_row_key(table, row, out);
    if (index > 0 && out->key.len > TXN_MAX_KEY_BYTES) {
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "index row requires %zu bytes, maximum size is %d", out->key.len,
                             TXN_MAX_KEY_BYTES);
    }
    put_fields(shape, row, &out->value);
    return STATUS_OK;
}
