/* sql_row_writer.c - rows and their index entries into the transaction, free keys, row ids. Where
 * rows come from is not known here. */
#include "sql_row_writer.h"

#include <assert.h>

#include "mem.h"
#include "sql_planner.h"
#include "sql_shards.h"
#include "txn_bulk.h"
#include "txn_locks.h"

void sql_row_writer_init(struct sql_row_writer *writer, struct arena *arena,
                         struct sql_context *context, const struct sql_table *table, bool alone) {
    *writer = (struct sql_row_writer){
        .context = context, .txn = sql_transaction(context), .table = table, .alone = alone};
    sql_entry_maker_init(&writer->entries, arena, table);
    arena_init_from(&writer->pending_arena, arena->budget);
}

void sql_row_writer_deinit(struct sql_row_writer *writer) {
    arena_deinit(&writer->pending_arena);
    mem_free(writer->pending);
    buf_deinit(&writer->key);
    sql_entry_deinit(&writer->before);
    sql_entry_deinit(&writer->after);
    sql_entry_maker_deinit(&writer->entries);
}

struct slice sql_row_writer_key(struct sql_row_writer *writer, const struct sql_datum *row) {
    const struct sql_table *table = writer->table;
    buf_clear(&writer->key);
    row_key_prefix(&writer->key, sql_table_storage(table), SQL_PRIMARY_INDEX_ID);
    for (uint32_t k = 0; k < table->key_count; k++)
        row_key_put(&writer->key, &row[table->key[k]]);
    sql_shard_key(table, &writer->key);
    return buf_slice(&writer->key);
}

/* ---- writing --------------------------------------------------------------------------------- */

static enum status lower_error(struct sql_error *error, enum status status,
                               const struct error *lower) {
    return status == STATUS_OK ? status : sql_error_from(error, lower);
}

/* The transaction buffers the write until it commits: that is the session's memory. */
static void charge_write(struct sql_context *context, size_t size_bytes) {
    enum { OVERHEAD_BYTES = 128 }; /* of an entry of the buffer */
    size_bytes += OVERHEAD_BYTES;
    (void)pace_step(&context->pace, size_bytes); /* stopped: the next batch is not read */
    context->written_bytes += size_bytes;
    budget_charge(&context->memory, size_bytes);
}

static enum status put(struct sql_row_writer *writer, struct slice key, struct slice value,
                       struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    charge_write(writer->context, key.len + value.len);
    return lower_error(error, txn_put(writer->txn, key, value, &lower), &lower);
}

static enum status put_new(struct sql_row_writer *writer, struct slice key, struct slice value,
                           unsigned flags, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    charge_write(writer->context, key.len + value.len);
    enum status status = txn_put_absent(writer->txn, key, value, flags, &lower);
    if (status == STATUS_EXISTS)
        return sql_duplicate_key_error(&writer->context->clock, writer->table, key, value, error);
    return lower_error(error, status, &lower);
}

static enum status put_later(struct sql_row_writer *writer, const struct sql_entry *entry,
                             struct sql_error *error) {
    TRY(sql_arena_check(&writer->pending_arena, error));
    MEM_GROW(writer->pending, writer->pending_count, writer->pending_capacity);
    writer->pending[writer->pending_count++] = (struct pending_entry){
        arena_dup_slice(&writer->pending_arena, buf_slice(&entry->key)),
        arena_dup_slice(&writer->pending_arena, buf_slice(&entry->value)), entry->unique};
    return STATUS_OK;
}

enum entry_owner { OWNER_THIS_ROW, OWNER_OTHER_ROW, OWNER_NONE };

/* While a unique index is being built, a row's key may belong to another row, or not be there yet.
 * The commit validates the answer, and the lock keeps the backfill and other writers away. */
static enum status find_owner(struct sql_row_writer *writer, uint32_t index,
                              const struct sql_entry *entry, enum entry_owner *owner,
                              struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    *owner = OWNER_THIS_ROW;
    if (writer->table->indexes[index].state == SQL_PUBLIC || !entry->unique) return STATUS_OK;
    txn_write_all_tombstones(writer->txn); /* a sorted build watches this key */
    struct buf found = BUF_INIT;
    unsigned flags = TXN_KEEP;
    if (writer->alone || txn_isolation_level(writer->txn) == TXN_READ_COMMITTED)
        flags |= txn_lock_flags(LOCK_KEY_WRITE) | TXN_RESERVE;
    enum status status = txn_get(writer->txn, buf_slice(&entry->key), flags, &found, &lower);
    if (status != STATUS_OK)
        *owner = OWNER_NONE;
    else if (!row_entry_same_row(buf_slice(&found), buf_slice(&entry->value)))
        *owner = OWNER_OTHER_ROW;
    buf_deinit(&found);
    if (status == STATUS_NOT_FOUND) return STATUS_OK;
    return lower_error(error, status, &lower);
}

static void vacate(struct sql_row_writer *writer, struct slice key) {
    if (txn_owns(writer->txn, key, NULL) || !txn_may_reserve(writer->txn, 1)) return;
    ARENA_GROW(&writer->pending_arena, writer->vacated, writer->vacated_count);
    writer->vacated[writer->vacated_count++] = arena_dup_slice(&writer->pending_arena, key);
}

/* Whether a foreign key could refer to it. */
static bool is_referable(const struct sql_index *index) {
    for (uint32_t i = 0; i < index->column_count; i++)
        if (index->columns[i].expression != NULL) return false;
    return index->unique && index->predicate == NULL;
}

/* A missing entry is deleted too. Otherwise the backfill could add it, and this transaction would
 * take it for a duplicate when it reuses the key. */
static enum status remove_entry(struct sql_row_writer *writer, uint32_t index,
                                const struct sql_entry *entry, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    enum entry_owner owner;
    if (!entry->present) return STATUS_OK;
    TRY(find_owner(writer, index, entry, &owner, error));
    if (owner == OWNER_OTHER_ROW) return STATUS_OK;
    if (index > 0 && entry->unique && !writer->alone) vacate(writer, buf_slice(&entry->key));
    charge_write(writer->context, entry->key.len);
    return lower_error(error, txn_delete(writer->txn, buf_slice(&entry->key), &lower), &lower);
}

/* Nobody has to ask now whether a new key is free: the commit follows at once, or the key is a
 * hidden one, which another attempt would choose anew. */
static bool commit_asks(const struct sql_row_writer *writer, uint32_t index) {
    return writer->alone || writer->table->indexes[index].name == NULL;
}

/* Writes a new row's entry, or queues it for the flush. A unique entry never overwrites another.
 * Unless the check may wait for the commit, the statement itself must report a duplicate. */
static enum status write_entry(struct sql_row_writer *writer, const struct sql_entry *entry,
                               bool may_check_at_commit, struct sql_error *error) {
    struct slice key = buf_slice(&entry->key);
    struct slice value = buf_slice(&entry->value);
    if (!entry->unique) return put(writer, key, value, error);
    if (may_check_at_commit) return put_new(writer, key, value, 0, error);
    return put_later(writer, entry, error);
}

enum status sql_row_writer_insert_entry(struct sql_row_writer *writer, uint32_t index,
                                        const struct sql_datum *row, struct sql_error *error) {
    struct sql_entry *entry = &writer->after;
    TRY(sql_entry_make(&writer->entries, index, row, entry, error));
    if (!entry->present) return STATUS_OK;
    return write_entry(writer, entry, commit_asks(writer, index), error);
}

enum status sql_row_writer_insert(struct sql_row_writer *writer, const struct sql_datum *row,
                                  struct sql_error *error) {
    for (uint32_t i = 0; i < writer->table->index_count; i++)
        TRY(sql_row_writer_insert_entry(writer, i, row, error));
    return STATUS_OK;
}

/* The row itself is always written: others who write it must notice. */
enum status sql_row_writer_update(struct sql_row_writer *writer, const struct sql_datum *old,
                                  const struct sql_datum *row, struct sql_error *error) {
    const struct sql_entry *before = &writer->before;
    const struct sql_entry *after = &writer->after;
    for (uint32_t i = 0; i < writer->table->index_count; i++) {
        TRY(sql_entry_make(&writer->entries, i, old, &writer->before, error));
        TRY(sql_entry_make(&writer->entries, i, row, &writer->after, error));
        struct slice key = buf_slice(&after->key);
        struct slice value = buf_slice(&after->value);
        bool in_place =
            before->present && after->present && slice_equal(buf_slice(&before->key), key);
        /* A row that moves may escape the job that builds the index: it needs its entry now. */
        if (in_place && after->unique && writer->table->indexes[i].state == SQL_WRITE_ONLY)
            in_place = row_entry_same_row(buf_slice(&before->value), value);
        if (in_place) {
            bool stays = i > 0 && slice_equal(buf_slice(&before->value), value);
            if (stays) continue;
            enum entry_owner owner;
            TRY(find_owner(writer, i, after, &owner, error));
            if (owner != OWNER_OTHER_ROW) TRY(put(writer, key, value, error));
            continue;
        }
        /* waits for FOR KEY SHARE */
        if (is_referable(&writer->table->indexes[i]))
            vacate(writer, sql_row_writer_key(writer, old));
        if (after->present) TRY(put_later(writer, after, error));
        if (before->present) TRY(remove_entry(writer, i, before, error));
    }
    return STATUS_OK;
}

/* Deletes the row's entry in every index. Stops at the first failure, and returns it. */
enum status sql_row_writer_delete(struct sql_row_writer *writer, const struct sql_datum *row,
                                  struct sql_error *error) {
    for (uint32_t i = 0; i < writer->table->index_count; i++) {
        TRY(sql_entry_make(&writer->entries, i, row, &writer->before, error));
        TRY(remove_entry(writer, i, &writer->before, error));
    }
    return STATUS_OK;
}

/* ---- flushing -------------------------------------------------------------------------------- */

static enum status lock_vacated(struct sql_row_writer *writer, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    struct arena *arena = &writer->pending_arena;
    if (writer->vacated_count == 0) return STATUS_OK;
    struct txn_value *unused = ARENA_ARRAY(arena, struct txn_value, writer->vacated_count);
    enum status status =
        txn_get_many(writer->txn, writer->vacated, writer->vacated_count,
                     txn_lock_flags(LOCK_KEY_WRITE) | TXN_LOOSE, arena, unused, &lower);
    writer->vacated = NULL;
    writer->vacated_count = 0;
    return lower_error(error, status, &lower);
}

/* Which of the keys are taken, all asked in one round trip. NULL when the commit will ask. */
static enum status read_pending(struct sql_row_writer *writer, struct txn_value **found,
                                struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    struct arena *arena = &writer->pending_arena;
    struct slice *keys = ARENA_ARRAY(arena, struct slice, writer->pending_count);
    uint32_t count = 0;
    *found = NULL;
    for (uint32_t i = 0; i < writer->pending_count; i++)
        if (writer->pending[i].unique) keys[count++] = writer->pending[i].key;
    if (writer->alone || count == 0) return STATUS_OK;
    *found = ARENA_ARRAY(arena, struct txn_value, count);
    bool reserves = !txn_owns(writer->txn, keys[0], NULL) && txn_may_reserve(writer->txn, count);
    unsigned flags = reserves ? txn_lock_flags(LOCK_CHECK) | TXN_RESERVE | TXN_EXISTENCE : 0;
    enum status status = txn_get_many(writer->txn, keys, count, flags, arena, *found, &lower);
    return lower_error(error, status, &lower);
}

enum status sql_row_writer_flush(struct sql_row_writer *writer, struct sql_error *error) {
    struct txn_value *found;
    TRY(sql_arena_check(&writer->pending_arena, error));
    TRY(lock_vacated(writer, error));
    TRY(read_pending(writer, &found, error));
    for (uint32_t i = 0; i < writer->pending_count; i++) {
        const struct pending_entry *entry = &writer->pending[i];
        if (!entry->unique) {
            TRY(put(writer, entry->key, entry->value, error));
            continue;
        }
        if (found != NULL && (found++)->found)
            return sql_duplicate_key_error(&writer->context->clock, writer->table, entry->key,
                                           entry->value, error);
        TRY(put_new(writer, entry->key, entry->value, found ? TXN_WAS_MISSING : 0, error));
    }
    writer->pending_count = 0;
    arena_reset(&writer->pending_arena);
    return STATUS_OK;
}

/* ---- a key that is there already ------------------------------------------------------------- */

/* A key loses the zeros of 1.50, and the text of an array or jsonb value. The fields of its entry
 * have the column then. NULL if they do not. */
static struct sql_datum read_field(struct arena *arena, const struct sql_table_column *column,
                                   struct slice fields) {
    struct row_decoder decoder;
    struct sql_batch batch;
    struct error ignored;
    row_decoder_init(&decoder, arena, 0, NULL, 0, &column->id, &column->type.type, 1);
    sql_batch_init(&batch, arena, &column->type.type, 1, 1);
    if (row_decode(&decoder, SLICE_EMPTY, fields, &batch, 0, arena, &ignored) != STATUS_OK)
        return sql_datum_null(column->type.type);
    return sql_column_get(&batch.columns[0], 0);
}

static void print_key(const struct sql_clock *clock, const struct sql_table *table,
                      const struct sql_index *index, struct slice key, struct slice fields,
                      struct buf *names, struct buf *values) {
    struct arena arena;
    struct slice row_key;
    arena_init(&arena, 0);
    struct reader reader = reader_of(slice_from(key, ROW_KEY_PREFIX_BYTES));
    if (index->id != SQL_PRIMARY_INDEX_ID && !row_entry_read(key, fields, &row_key, &fields))
        fields = SLICE_EMPTY;
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column *column = &index->columns[i];
        struct row_order order = {column->descending, column->nulls_first};
        struct sql_datum value = row_key_get_ordered(&reader, column->type.type, order, &arena);
        if (column->expression == NULL) {
            struct sql_datum exact = read_field(&arena, &table->columns[column->column], fields);
            if (!exact.is_null) value = exact;
        }
        if (i > 0) buf_append_string(names, ", ");
        sql_explain_index_column(table, column, true, names);
        if (i > 0) buf_append_string(values, ", ");
        struct sql_error error; /* the type of an expression may restore what its key has lost */
        if (!value.is_null &&
            sql_datum_apply_typmod(&arena, column->type.typmod, true, &value, &error) == STATUS_OK)
            sql_datum_print(&value, clock, values);
        else
            buf_append_string(values, value.is_null && !reader.failed ? "null" : "...");
    }
    arena_deinit(&arena);
}

static const struct sql_index *index_of_key(const struct sql_table *table, struct slice key) {
    uint64_t storage_id;
    uint32_t id;
    bool known = row_key_read_prefix(key, &storage_id, &id);
    if (!known || storage_id != sql_table_storage(table)) return NULL;
    if (id >= ROW_FIRST_SHARD_ID) return &table->indexes[0];
    for (uint32_t i = 0; i < table->index_count; i++)
        if (table->indexes[i].id == id) return &table->indexes[i];
    return NULL;
}

bool sql_print_entry_key(const struct sql_clock *clock, const struct sql_table *table,
                         struct slice key, struct buf *out) {
    const struct sql_index *index = index_of_key(table, key);
    if (index == NULL || index->name == NULL || index->method == SQL_GIN) return false;
    struct buf values = BUF_INIT;
    buf_append_string(out, "key (");
    print_key(clock, table, index, key, SLICE_EMPTY, out, &values);
    buf_printf(out, ")=(%.*s)", (int)values.len, (const char *)values.data);
    buf_deinit(&values);
    return true;
}

enum status sql_duplicate_key_error(const struct sql_clock *clock, const struct sql_table *table,
                                    struct slice key, struct slice value, struct sql_error *error) {
    const struct sql_index *index = index_of_key(table, key);
    if (index == NULL || index->name == NULL) { /* an earlier statement's key can only be hidden */
        (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                            "a row with the same hidden key exists");
        return STATUS_CONFLICT;
    }
    struct buf names = BUF_INIT;
    struct buf values = BUF_INIT;
    print_key(clock, table, index, key, value, &names, &values);
    (void)sql_error_set(error, SQLSTATE_UNIQUE_VIOLATION,
                        "duplicate key value violates unique constraint \"%s\"", index->name);
    sql_error_blame_schema(error, table->object.schema);
    sql_error_blame(error, table->object.name, "", index->name);
    sql_error_detail(error, "Key (%.*s)=(%.*s) already exists.", (int)names.len,
                     (const char *)names.data, (int)values.len, (const char *)values.data);
    error->key_bytes = (int)(strlen("Key ()=()") + names.len + values.len);
    buf_deinit(&names);
    buf_deinit(&values);
    return STATUS_INVALID;
}
