/* sql_keys.c - keys of unique index entries, and the locks of a foreign-key check. */
#include "sql_keys.h"

#include "row_codec.h"
#include "sql_fingerprint.h"
#include "sql_shards.h"
#include "txn_locks.h"
#include "txn_predicate.h"

static struct slice move_to_arena(struct buf *key, struct arena *arena) {
    struct slice copy = arena_dup_slice(arena, buf_slice(key));
    buf_deinit(key);
    return copy;
}

struct slice sql_keys_row_of(const struct sql_table *table, struct slice entry_key,
                             struct slice entry_value, struct arena *arena) {
    struct slice row_key, fields;
    struct buf key = BUF_INIT;
    row_key_prefix(&key, sql_table_storage(table), SQL_PRIMARY_INDEX_ID);
    if (row_entry_read(entry_key, entry_value, &row_key, &fields)) buf_append_slice(&key, row_key);
    sql_shard_key(table, &key);
    return move_to_arena(&key, arena);
}

/* The position of an index column in the foreign key; -1 if it is not part of it. */
static int position_in_key(const struct sql_table *parent, const struct sql_foreign_key *key,
                           const struct sql_index_column *column) {
    for (uint32_t i = 0; column->expression == NULL && i < key->column_count; i++)
        if (key->parent_column_ids[i] == parent->columns[column->column].id) return (int)i;
    return -1;
}

static bool has_column(const struct sql_table *parent, const struct sql_foreign_key *key,
                       const struct sql_index *index, int position) {
    for (uint32_t c = 0; c < index->column_count; c++)
        if (position_in_key(parent, key, &index->columns[c]) == position) return true;
    return false;
}

const struct sql_index *sql_keys_referenced_index(const struct sql_table *parent,
                                                  const struct sql_foreign_key *key) {
    for (uint32_t i = 0; i < parent->index_count; i++) {
        const struct sql_index *index = &parent->indexes[i];
        bool fits = index->unique && index->predicate == NULL && index->state == SQL_PUBLIC &&
                    index->column_count == key->column_count;
        for (uint32_t c = 0; fits && c < key->column_count; c++)
            fits = has_column(parent, key, index, (int)c);
        if (fits) return index;
    }
    return NULL;
}

static bool is_signed_integer(enum sql_type type) {
    return type == SQL_INT2 || type == SQL_INT4 || type == SQL_INT8;
}

static bool is_unpadded_text(enum sql_type type) { return type == SQL_TEXT || type == SQL_VARCHAR; }

bool sql_keys_encode_alike(enum sql_type a, enum sql_type b) {
    return a == b || (is_signed_integer(a) && is_signed_integer(b)) ||
           (is_unpadded_text(a) && is_unpadded_text(b));
}

static struct slice entry_key_of(const struct sql_table *parent, const struct sql_foreign_key *key,
                                 const struct sql_index *index, const struct sql_datum *values,
                                 struct arena *arena) {
    struct buf entry = BUF_INIT;
    row_key_prefix(&entry, sql_table_storage(parent), index->id);
    for (uint32_t c = 0; c < index->column_count; c++) {
        const struct sql_index_column *column = &index->columns[c];
        row_key_put_ordered(&entry, &values[position_in_key(parent, key, column)],
                            (struct row_order){column->descending, column->nulls_first});
    }
    if (index->id == SQL_PRIMARY_INDEX_ID) sql_shard_key(parent, &entry);
    return move_to_arena(&entry, arena);
}

/* Writers lock a row before its secondary entries, so the check does too. */
static enum status lock_rows_of(struct txn *txn, const struct sql_table *parent,
                                const struct slice *entries, uint32_t count, struct arena *arena,
                                struct error *error) {
    struct txn_value *values = ARENA_ARRAY(arena, struct txn_value, count);
    struct slice *rows = ARENA_ARRAY(arena, struct slice, count);
    size_t found = 0;
    TRY(txn_get_many(txn, entries, count, txn_lock_flags(LOCK_CHECK) | TXN_LOOSE, arena, values,
                     error));
    for (uint32_t i = 0; i < count; i++)
        if (values[i].found)
            rows[found++] = sql_keys_row_of(parent, entries[i], values[i].value, arena);
    return txn_get_many(txn, rows, found, txn_lock_flags(LOCK_KEY_SHARE) | TXN_LOOSE, arena, values,
                        error);
}

enum status sql_keys_lock_parents(struct txn *txn, const struct sql_table *parent,
                                  const struct sql_foreign_key *key, const struct sql_datum *values,
                                  uint32_t count, struct arena *arena, uint64_t *found,
                                  struct sql_error *error) {
    const struct sql_index *index = sql_keys_referenced_index(parent, key);
    struct slice *entries = ARENA_ARRAY(arena, struct slice, count);
    struct txn_value *read = ARENA_ARRAY(arena, struct txn_value, count);
    struct error lower = {.status = STATUS_OK};
    enum status status = STATUS_OK;
    for (size_t i = 0; i < count; i++)
        entries[i] = entry_key_of(parent, key, index, values + i * key->column_count, arena);
    if (index->id != SQL_PRIMARY_INDEX_ID)
        status = lock_rows_of(txn, parent, entries, count, arena, &lower);
    if (status == STATUS_OK)
        status = txn_get_many(txn, entries, count, txn_lock_flags(LOCK_KEY_SHARE) | TXN_EXISTENCE,
                              arena, read, &lower);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    *found = 0;
    for (uint32_t i = 0; i < count; i++)
        *found += read[i].found;
    return STATUS_OK;
}

enum status sql_keys_exclude_children(struct txn *txn, const struct sql_table *child,
                                      const struct sql_foreign_key *key,
                                      const struct sql_datum *values, uint32_t count,
                                      hlc_timestamp since, struct arena *arena,
                                      struct sql_error *error) {
    uint32_t width = key->column_count, *columns = ARENA_ARRAY(arena, uint32_t, width);
    struct buf start = BUF_INIT, end = BUF_INIT, program = BUF_INIT;
    for (uint32_t c = 0; c < width; c++)
        while (child->columns[columns[c]].id != key->column_ids[c])
            columns[c]++;
    TRY(sql_fingerprint_program(child, columns, width, arena, &program, error));
    sql_index_span(child, SQL_PRIMARY_INDEX_ID, &start, &end);
    struct txn_predicate predicate = {move_to_arena(&start, arena), move_to_arena(&end, arena),
                                      move_to_arena(&program, arena)};
    for (size_t i = 0; i < count; i++)
        txn_exclude(txn, &predicate, sql_fingerprint(values + i * width, width), since);
    return STATUS_OK;
}
