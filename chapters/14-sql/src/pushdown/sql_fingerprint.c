/* sql_fingerprint.c - see sql_fingerprint.h. */
#include "sql_fingerprint.h"

#include "sql_entry.h"
#include "sql_program.h"

uint64_t sql_fingerprint(const struct sql_datum *values, uint32_t count) {
    struct buf key = BUF_INIT;
    for (uint32_t i = 0; i < count; i++)
        row_key_put(&key, &values[i]);
    uint64_t hash = checksum64(buf_slice(&key), 0);
    buf_deinit(&key);
    return hash;
}

enum status sql_fingerprint_program(const struct sql_table *table, const uint32_t *columns,
                                    uint32_t count, struct arena *arena, struct buf *out,
                                    struct sql_error *error) {
    struct sql_plan_column *output = ARENA_ARRAY(arena, struct sql_plan_column, count);
    for (uint32_t i = 0; i < count; i++)
        output[i].type = table->columns[columns[i]].type;
    struct sql_plan plan = {.kind = SQL_PLAN_SCAN,
                            .column_count = count,
                            .columns = output,
                            .scan = {.table = table, .columns = columns}};
    return sql_program_pack(&plan, NULL, out, error);
}

static bool fingerprint_scanned(const struct sql_plan *plan, struct slice key, struct slice value,
                                struct arena *arena, uint64_t *out) {
    uint32_t count = plan->column_count;
    struct sql_batch batch = {.row_count = 1, .column_count = count};
    struct sql_datum *values = ARENA_ARRAY(arena, struct sql_datum, count);
    struct row_decoder decoder;
    struct error ignored;
    batch.columns = ARENA_ARRAY(arena, struct sql_column, count);
    for (uint32_t i = 0; i < count; i++)
        sql_column_init(&batch.columns[i], arena, plan->columns[i].type.type, 1);
    sql_entry_decoder_init(&decoder, arena, plan->scan.table, plan->scan.index, plan->scan.columns,
                           count);
    if (row_decode(&decoder, key, value, &batch, 0, arena, &ignored) != STATUS_OK) return false;
    for (uint32_t i = 0; i < count; i++)
        values[i] = sql_column_get(&batch.columns[i], 0);
    *out = sql_fingerprint(values, count);
    return true;
}

bool sql_fingerprint_row(struct slice program, struct slice key, struct slice value,
                         uint64_t *out) {
    enum { MEMORY_BYTES = 64 * 1024 * 1024 };
    struct budget memory;
    struct arena arena;
    budget_init(&memory, "range", MEMORY_BYTES, NULL);
    arena_init_from(&arena, &memory);
    const struct sql_plan *plan = sql_program_unpack(program, &arena);
    bool known =
        plan && plan->kind == SQL_PLAN_SCAN && fingerprint_scanned(plan, key, value, &arena, out);
    arena_deinit(&arena);
    budget_deinit(&memory);
    return known;
}
