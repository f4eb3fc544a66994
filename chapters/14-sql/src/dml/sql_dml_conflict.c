/* sql_dml_conflict.c - INSERT ... ON CONFLICT: new rows whose keys may be taken.
 *
 * All keys of a batch are locked and read in one round trip, whether there are rows or not: of two
 * clients that insert the same row one waits, and then finds the other's. Only a row that DO
 * UPDATE may change stays locked. A key that was free must still be so at the commit. */
#include "mem.h"
#include "sql_dml_internal.h"
#include "sql_keys.h"
#include "sql_references.h"
#include "txn_locks.h"

/* A batch of new rows and what is in their way. Arrays go by the place of a new row in the
 * selection, unless said otherwise; an empty slice stands for what is not there. */
struct conflicts {
    struct slice *wanted; /* what may be taken: a key for each of the plan's indexes */
    struct slice *keys;   /* of the rows that have taken it */
    struct txn_value *found;
    struct sql_batch both; /* the rows that are there, beside the new ones: numbered as the input */
    uint32_t *places;      /* of the former */
    uint16_t *rows;
    bool *update; /* by number: of the rows found, those that WHERE lets through */
};

/* Reads the keys that are not empty. */
static enum status read_keys(struct dml *dml, const struct slice *keys, uint32_t count,
                             unsigned flags, struct txn_value *found, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    struct arena *scratch = &dml->scratch;
    struct slice *list = ARENA_ARRAY(scratch, struct slice, count);
    struct txn_value *values = ARENA_ARRAY(scratch, struct txn_value, count);
    uint32_t asked = 0;
    for (uint32_t i = 0; i < count; i++)
        if (keys[i].len > 0) list[asked++] = keys[i];
    enum status status = txn_get_many(dml->writer.txn, list, asked, flags, scratch, values, &lower);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    for (uint32_t i = 0; i < count; i++)
        if (keys[i].len > 0) found[i] = *values++;
    return STATUS_OK;
}

static enum status make_wanted(struct dml *dml, const struct sql_batch *batch, struct slice *wanted,
                               struct sql_error *error) {
    const struct sql_plan_conflict *plan = dml->plan->conflict;
    struct sql_entry *entry = &dml->writer.after;
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++) {
        dml_take_inserted(dml, sql_selected(batch->selection, i));
        for (uint32_t a = 0; a < plan->index_count; a++, wanted++) {
            TRY(sql_entry_make(&dml->writer.entries, plan->indexes[a], dml->row, entry, error));
            if (entry->present && entry->unique)
                *wanted = arena_dup_slice(&dml->scratch, buf_slice(&entry->key));
        }
    }
    return STATUS_OK;
}

static bool probes_rows(const struct sql_plan_conflict *plan) {
    return plan->index_count == 1 && plan->indexes[0] == 0;
}

/* A secondary entry is not locked before its row: DELETE locks them in the opposite order. With one
 * snapshot for the transaction, DO NOTHING must not yield to a row that is newer than it. */
static unsigned probe_flags(const struct dml *dml) {
    const struct sql_plan_conflict *plan = dml->plan->conflict;
    unsigned flags = TXN_RESERVE | TXN_KEEP;
    unsigned any_version = txn_isolation_level(dml->writer.txn) == TXN_SNAPSHOT ? 0 : TXN_EXISTENCE;
    if (!plan->update) return flags | txn_lock_flags(LOCK_CHECK) | any_version | TXN_TENTATIVE;
    return flags | txn_lock_flags(probes_rows(plan) ? LOCK_NO_KEY_UPDATE : LOCK_CHECK);
}

/* Finds conflicts->keys. *changed: they differ from what they were. */
static enum status probe(struct dml *dml, uint32_t count, struct conflicts *conflicts,
                         struct txn_value *taken, bool *changed, struct sql_error *error) {
    const struct sql_plan_conflict *plan = dml->plan->conflict;
    TRY(read_keys(dml, conflicts->wanted, count * plan->index_count, probe_flags(dml), taken,
                  error));
    *changed = false;
    for (uint32_t row = 0; row < count; row++) {
        struct slice key = SLICE_EMPTY;
        for (uint32_t a = 0; a < plan->index_count && key.len == 0; a++) {
            uint32_t i = row * plan->index_count + a;
            if (!taken[i].found) continue;
            key = conflicts->wanted[i];
            if (plan->indexes[a] != 0)
                key = sql_keys_row_of(dml->writer.table, key, taken[i].value, &dml->scratch);
        }
        *changed |= !slice_equal(key, conflicts->keys[row]);
        conflicts->keys[row] = key;
    }
    return STATUS_OK;
}

static enum status find_rows(struct dml *dml, const struct sql_batch *batch,
                             struct conflicts *conflicts, struct sql_error *error) {
    const struct sql_plan_conflict *plan = dml->plan->conflict;
    struct arena *scratch = &dml->scratch;
    uint32_t count = sql_batch_rows(batch);
    uint32_t wanted_count = count * plan->index_count;
    struct txn_value *taken = ARENA_ARRAY(scratch, struct txn_value, wanted_count);
    bool changed;
    conflicts->wanted = ARENA_ARRAY(scratch, struct slice, wanted_count);
    conflicts->keys = ARENA_ARRAY(scratch, struct slice, count);
    TRY(make_wanted(dml, batch, conflicts->wanted, error));
    TRY(probe(dml, count, conflicts, taken, &changed, error));
    conflicts->found = taken;
    if (!plan->update || probes_rows(plan)) return STATUS_OK;
    /* A row may give up its entry before it is locked. Serializable validation notices that. */
    do {
        conflicts->found = ARENA_ARRAY(scratch, struct txn_value, count);
        TRY(read_keys(dml, conflicts->keys, count, txn_lock_flags(LOCK_NO_KEY_UPDATE),
                      conflicts->found, error));
        if (!changed || txn_isolation_level(dml->writer.txn) == TXN_SERIALIZABLE) break;
        TRY(probe(dml, count, conflicts, taken, &changed, error));
        for (uint32_t i = 0; i < count; i++)
            changed |= conflicts->keys[i].len > 0 && !conflicts->found[i].found;
    } while (changed);
    return STATUS_OK;
}

/* Puts the rows that were found beside the new ones. */
static enum status pair_rows(struct dml *dml, const struct sql_batch *batch,
                             struct conflicts *conflicts, struct sql_error *error) {
    const struct sql_table *table = dml->plan->conflict->existing;
    struct arena *scratch = &dml->scratch;
    struct row_decoder decoder;
    struct sql_batch *both = &conflicts->both;
    uint32_t own = table->column_count, new_count = dml->writer.table->column_count;
    *both = (struct sql_batch){.row_count = batch->row_count, .column_count = own + new_count};
    both->columns = ARENA_ARRAY(scratch, struct sql_column, both->column_count);
    conflicts->places = ARENA_ARRAY(scratch, uint32_t, own);
    conflicts->rows = ARENA_ARRAY(scratch, uint16_t, SQL_BATCH_ROWS);
    for (uint32_t c = 0; c < own; c++) {
        sql_column_init(&both->columns[c], scratch, table->columns[c].type.type, batch->row_count);
        conflicts->places[c] = c;
    }
    for (uint32_t c = 0; c < new_count; c++) {
        bool unset = table->columns[c].hidden; /* the new row has no rowid yet */
        both->columns[own + c] = unset ? both->columns[c] : dml->inserted.rows.columns[c];
    }
    sql_entry_decoder_init(&decoder, scratch, table, &table->indexes[0], conflicts->places, own);
    uint32_t count = 0;
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++) {
        struct error lower = {.status = STATUS_OK};
        uint32_t at = sql_selected(batch->selection, i);
        if (!conflicts->found[i].found) continue;
        enum status status = row_decode(&decoder, conflicts->keys[i], conflicts->found[i].value,
                                        both, at, scratch, &lower);
        if (status != STATUS_OK) return sql_error_from(error, &lower);
        conflicts->rows[count++] = (uint16_t)at;
    }
    both->selection = (struct sql_selection){conflicts->rows, count};
    return STATUS_OK;
}

/* Which of the rows found are to be updated, and to what. */
static enum status plan_updates(struct dml *dml, struct sql_eval_context *context,
                                const struct sql_batch *batch, struct conflicts *conflicts,
                                struct sql_error *error) {
    struct sql_batch *both = &conflicts->both;
    const struct sql_expr *where = dml->plan->conflict->where;
    TRY(pair_rows(dml, batch, conflicts, error));
    if (where != NULL) {
        struct sql_expr_state *state = sql_expr_state_new(&dml->scratch, where);
        TRY(sql_expr_filter(state, context, both, conflicts->rows, error));
    }
    conflicts->update = ARENA_ARRAY(&dml->scratch, bool, batch->row_count);
    if (sql_batch_rows(both) == 0) return STATUS_OK;
    TRY(dml_assign(dml, context, both, conflicts->places, error));
    for (uint32_t i = 0; i < sql_batch_rows(&dml->changed.rows); i++)
        conflicts->update[sql_selected(dml->changed.rows.selection, i)] = true;
    return STATUS_OK;
}

/* Whether an earlier row of this statement has written a key that a new one wants. */
static bool wants_written(struct dml *dml, const struct slice *wanted) {
    for (uint32_t a = 0; a < dml->plan->conflict->index_count; a++)
        if (wanted[a].len > 0 && dml_was_written(dml, wanted[a])) return true;
    return false;
}

/* The probe preceded the writes of this batch, so it is repeated: 21000 unless they have left all
 * of the wanted keys free. */
static enum status check_released(struct dml *dml, const struct slice *wanted,
                                  struct sql_error *error) {
    uint32_t count = dml->plan->conflict->index_count;
    struct txn_value *now = ARENA_ARRAY(&dml->scratch, struct txn_value, count);
    bool taken = false;
    TRY(sql_row_writer_flush(&dml->writer, error));
    TRY(read_keys(dml, wanted, count, probe_flags(dml), now, error));
    for (uint32_t a = 0; a < count; a++)
        taken |= now[a].found;
    if (!taken) return STATUS_OK;
    (void)sql_error_set(error, "21000",
                        "ON CONFLICT DO UPDATE command cannot affect row a second time");
    sql_error_hint(error, "Ensure that no rows proposed for insertion within the same command have "
                          "duplicate constrained values.");
    return STATUS_INVALID;
}

static enum status insert(struct dml *dml, const struct slice *wanted, uint32_t at,
                          struct sql_error *error) {
    dml_take_inserted(dml, at);
    (void)dml_mark_written(dml, sql_row_writer_key(&dml->writer, dml->row));
    for (uint32_t a = 0; a < dml->plan->conflict->index_count; a++)
        if (wanted[a].len > 0) (void)dml_mark_written(dml, wanted[a]);
    dml_count(dml, at);
    TRY(dml_note(dml, NULL, dml->row, error));
    return sql_row_writer_insert(&dml->writer, dml->row, error);
}

/* Updates the row under `key`, and marks the keys that it has afterwards too. */
static enum status update(struct dml *dml, const struct conflicts *conflicts, struct slice key,
                          const struct slice *wanted, uint32_t at, struct sql_error *error) {
    const struct sql_plan_conflict *plan = dml->plan->conflict;
    struct sql_entry *entry = &dml->writer.after;
    (void)dml_mark_written(dml, key);
    TRY(dml_replace(dml, &conflicts->both, conflicts->places, at, error));
    sql_returning_set_xmax(&dml->returning, at, true);
    (void)dml_mark_written(dml, sql_row_writer_key(&dml->writer, dml->row));
    for (uint32_t a = 0; a < plan->index_count; a++) {
        if (plan->indexes[a] == 0) continue;
        TRY(sql_entry_make(&dml->writer.entries, plan->indexes[a], dml->row, entry, error));
        if (entry->present && entry->unique && !slice_equal(buf_slice(&entry->key), wanted[a]))
            (void)dml_mark_written(dml, buf_slice(&entry->key));
    }
    return STATUS_OK;
}

/* A row that a function of this statement has written counts as written by the statement. */
static void mark_nested_writes(struct dml *dml, const struct conflicts *conflicts, uint32_t count) {
    struct sql_context *context = dml->context;
    for (uint32_t i = 0; i < count && context->writes_begun != dml->writes_begun; i++) {
        struct slice key = conflicts->keys[i];
        if (key.len > 0 && txn_has_written_since(context->txn, key, context->running->since))
            (void)dml_mark_written(dml, key);
    }
}

enum status dml_insert_or(struct dml *dml, struct sql_eval_context *context,
                          const struct sql_batch *batch, struct sql_error *error) {
    struct conflicts conflicts = {0};
    const struct sql_plan_conflict *plan = dml->plan->conflict;
    TRY(find_rows(dml, batch, &conflicts, error));
    if (plan->update) mark_nested_writes(dml, &conflicts, sql_batch_rows(batch));
    dml->read_at = txn_savepoint(dml->writer.txn);
    if (plan->update) TRY(plan_updates(dml, context, batch, &conflicts, error));
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++) {
        uint32_t at = sql_selected(batch->selection, i);
        const struct slice *wanted = &conflicts.wanted[i * plan->index_count];
        struct slice holder = conflicts.keys[i];
        bool stale = holder.len > 0 ? dml_was_written(dml, holder) : wants_written(dml, wanted);
        if (!plan->update && (stale || holder.len > 0)) continue;
        if (stale) TRY(check_released(dml, wanted, error));
        if (stale || holder.len == 0)
            TRY(insert(dml, wanted, at, error));
        else if (conflicts.update[at])
            TRY(update(dml, &conflicts, holder, wanted, at, error));
    }
    return sql_row_writer_flush(&dml->writer, error);
}
