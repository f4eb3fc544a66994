/* sql_row_store.c - rows in memory, in chunks by column, and a hash index over them. */
#include "sql_row_store.h"

#include "expect.h"

void sql_row_store_init(struct sql_row_store *store, struct arena *arena,
                        const enum sql_type *types, uint32_t column_count) {
    *store = (struct sql_row_store){.arena = arena, .column_count = column_count};
    store->types = arena_dup(arena, types, column_count * sizeof *types);
}

/* The first chunk starts small: most groups and joins of small statements have few rows. */
static uint32_t grown_capacity(uint32_t capacity) {
    uint32_t grown = capacity == 0 ? 8 : capacity * 4;
    return grown < SQL_BATCH_ROWS ? grown : SQL_BATCH_ROWS;
}

static void grow_chunk(struct sql_row_store *store, struct sql_batch *chunk, uint32_t capacity) {
    struct sql_batch grown;
    sql_batch_init(&grown, store->arena, store->types, store->column_count, capacity);
    for (uint32_t c = 0; c < store->column_count; c++) {
        for (uint32_t row = 0; row < chunk->row_count; row++) {
            sql_column_copy(&grown.columns[c], row, &chunk->columns[c], row, NULL);
        }
    }
    sql_batch_set_rows(&grown, chunk->row_count);
    *chunk = grown;
}

static struct sql_batch *chunk_with_room(struct sql_row_store *store) {
    uint32_t used = store->row_count % SQL_BATCH_ROWS;
    if (used == 0) { /* a new chunk */
        ARENA_GROW(store->arena, store->chunks, store->chunk_count);
        struct sql_batch *chunk = ARENA_NEW(store->arena, struct sql_batch);
        uint32_t capacity = store->chunk_count == 0 ? grown_capacity(0) : SQL_BATCH_ROWS;
        sql_batch_init(chunk, store->arena, store->types, store->column_count, capacity);
        store->chunks[store->chunk_count++] = chunk;
        return chunk;
    }
    struct sql_batch *chunk = store->chunks[store->chunk_count - 1];
    bool full = store->column_count > 0 && used == chunk->columns[0].capacity;
    if (full) grow_chunk(store, chunk, grown_capacity(used));
    return chunk;
}

/* Owners look at their budget after a batch, but a batch can name one long value a million times.
 * Far beyond the budget the work is stopped (budget.h), and what is kept matters no more. */
static bool may_copy(struct arena *arena, const struct sql_column *column, uint32_t row) {
    enum { OVERDRAFT_BYTES = 64 << 20 };
    struct pace *pace = arena_pace(arena);
    if (!arena->over_budget || !pace) return true;
    struct sql_datum value = sql_column_get(column, row);
    const struct budget *spent = budget_exceeded(arena->budget, 0);
    if (!spent || sql_datum_steps(&value) == 0) return true;
    if (spent->used_bytes - spent->limit_bytes < OVERDRAFT_BYTES) return true;
    pace->status = STATUS_TOO_LARGE;
    pace->steps = PACE_STEPS;
    return false;
}

uint32_t sql_row_store_append(struct sql_row_store *store, const struct sql_column *const *columns,
                              uint32_t count, uint32_t row) {
    if (!EXPECTED(count <= store->column_count && store->row_count < SQL_ROW_NONE)) count = 0;
    enum { STEPS_A_VALUE = 20 };
    pace_give_way(arena_pace(store->arena), (uint64_t)count * STEPS_A_VALUE);
    struct sql_batch *chunk = chunk_with_room(store);
    uint32_t at = chunk->row_count;
    sql_batch_set_rows(chunk, at + 1);
    for (uint32_t c = 0; c < count; c++) {
        if (may_copy(store->arena, columns[c], row))
            sql_column_copy(&chunk->columns[c], at, columns[c], row, store->arena);
        else
            sql_column_set_null(&chunk->columns[c], at);
    }
    return store->row_count++;
}

/* ---- hash index ------------------------------------------------------------------------------ */

void sql_row_index_init(struct sql_row_index *index, struct arena *arena) {
    *index = (struct sql_row_index){.arena = arena};
}

static void link_row(struct sql_row_index *index, uint32_t number) {
    uint32_t *head = &index->heads[index->hashes[number] & (index->head_count - 1)];
    index->next[number] = *head;
    *head = number;
}

/* Doubles and links all rows again. Touching megabytes of new memory takes milliseconds, so the
 * arrays are not zeroed, and are filled in slices. */
static void grow_index(struct sql_row_index *index) {
    uint32_t capacity = index->capacity == 0 ? 16 : index->capacity * 2;
    uint32_t *next = arena_alloc(index->arena, capacity * sizeof *next);
    const uint64_t *old_hashes = index->hashes;
    index->next = next;
    index->hashes = arena_alloc(index->arena, capacity * sizeof *index->hashes);
    index->capacity = capacity;
    index->head_count = capacity;
    index->heads = arena_alloc(index->arena, capacity * sizeof *index->heads);
    enum { SLICE_HEADS = 4096, STEPS_A_HEAD = 8, STEPS_A_ROW = 16 };
    uint32_t slice = capacity < SLICE_HEADS ? capacity : SLICE_HEADS;
    for (uint32_t first = 0; first < capacity; first += slice) {
        (void)pace_step(arena_pace(index->arena), (uint64_t)slice * STEPS_A_HEAD);
        memset(index->heads + first, 0xFF, slice * sizeof *index->heads);
    }
    for (uint32_t number = 0; number < index->count; number++) {
        (void)pace_step(arena_pace(index->arena), STEPS_A_ROW); /* its owner sees when to stop */
        index->hashes[number] = old_hashes[number];
        link_row(index, number);
    }
}

void sql_row_index_add(struct sql_row_index *index, uint32_t number, uint64_t hash) {
    if (!EXPECTED(number == index->count)) return;
    if (index->count == index->capacity) grow_index(index);
    index->hashes[number] = hash;
    index->count++;
    link_row(index, number);
}

void sql_row_index_reverse(struct sql_row_index *index) {
    if (index->count < 2) return;
    memset(index->heads, 0xFF, index->head_count * sizeof *index->heads);
    for (uint32_t number = index->count; number > 0; number--)
        link_row(index, number - 1);
}

static uint32_t same_hash(const struct sql_row_index *index, uint32_t number, uint64_t hash) {
    while (number != SQL_ROW_NONE && index->hashes[number] != hash)
        number = index->next[number];
    return number;
}

uint32_t sql_row_index_first(const struct sql_row_index *index, uint64_t hash) {
    if (index->count == 0) return SQL_ROW_NONE;
    return same_hash(index, index->heads[hash & (index->head_count - 1)], hash);
}

uint32_t sql_row_index_next(const struct sql_row_index *index, uint32_t number) {
    return same_hash(index, index->next[number], index->hashes[number]);
}

uint64_t sql_row_hash(const struct sql_column *const *columns, uint32_t count, uint32_t row) {
    uint64_t hash = 0;
    for (uint32_t c = 0; c < count; c++) {
        hash = (hash ^ sql_column_hash(columns[c], row)) * UINT64_C(0x9E3779B97F4A7C15);
        hash ^= hash >> 32;
    }
    return hash;
}

bool sql_row_store_equals(const struct sql_row_store *store, uint32_t number, uint32_t first,
                          const struct sql_column *const *columns, uint32_t count, uint32_t row) {
    for (uint32_t c = 0; c < count; c++) {
        const struct sql_column *stored = sql_row_store_column(store, number, first + c);
        uint32_t at = number % SQL_BATCH_ROWS;
        bool stored_null = sql_column_is_null(stored, at);
        bool null = sql_column_is_null(columns[c], row);
        if (stored_null != null) return false;
        if (!null && sql_column_compare(stored, at, columns[c], row) != 0) return false;
    }
    return true;
}

static uint32_t find_row(const struct sql_row_store *store, const struct sql_row_index *index,
                         const struct sql_column *const *columns, uint32_t row, uint64_t hash) {
    uint32_t number = sql_row_index_first(index, hash);
    while (number != SQL_ROW_NONE &&
           !sql_row_store_equals(store, number, 0, columns, store->column_count, row)) {
        number = sql_row_index_next(index, number);
    }
    return number;
}

uint32_t sql_row_set_find(const struct sql_row_store *store, const struct sql_row_index *index,
                          const struct sql_column *const *columns, uint32_t row) {
    return find_row(store, index, columns, row, sql_row_hash(columns, store->column_count, row));
}

bool sql_row_set_add(struct sql_row_store *store, struct sql_row_index *index,
                     const struct sql_column *const *columns, uint32_t row, uint32_t *number) {
    uint64_t hash = sql_row_hash(columns, store->column_count, row);
    *number = find_row(store, index, columns, row, hash);
    if (*number != SQL_ROW_NONE) return false;
    *number = sql_row_store_append(store, columns, store->column_count, row);
    sql_row_index_add(index, *number, hash);
    return true;
}
