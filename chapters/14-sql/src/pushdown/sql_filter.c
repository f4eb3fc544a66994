/* sql_filter.c - packs a scan's filter at the gateway, and runs it on stored rows at a leader. */
#include "sql_filter.h"

#include <assert.h>

#include "expect.h"
#include "rpc.h"
#include "sql_entry.h"
#include "sql_program.h"
#include "txn_filter.h"

/* Subqueries, stored functions and the checks of domains may read tables or have effects. */
static bool needs_gateway(const struct sql_expr *node) {
    if (node->kind == SQL_EXPR_SUBQUERY || node->kind == SQL_EXPR_OUTER ||
        node->kind == SQL_EXPR_QUANTIFIED || sql_expr_checked_domain(node) ||
        (node->kind == SQL_EXPR_CALL && node->call.function->schema))
        return true;
    return !sql_expr_node_is_immutable(node) && !sql_expr_is_runtime_constant(node);
}

bool sql_filter_is_repeatable(const struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    return plan->kind == SQL_PLAN_SCAN && scan->filter && !scan->points && !scan->recheck &&
           scan->index->id == SQL_PRIMARY_INDEX_ID && !sql_expr_any(scan->filter, needs_gateway);
}

bool sql_filter_pack(const struct sql_plan *plan, struct sql_eval_context context,
                     struct budget *memory, struct buf *out) {
    if (context.clock->rounds_floats) return false;
    struct sql_error ignored = {0};
    struct arena arena;
    arena_init_from(&arena, memory);
    context.arena = &arena;
    enum status status = sql_program_pack(plan, &context, out, &ignored);
    arena_deinit(&arena);
    return status == STATUS_OK && out->len <= TXN_FILTER_BYTES_MAX;
}

static enum status select_rows(struct slice program, Cairn__KvRow *const *rows, uint32_t count,
                               struct arena *arena, struct sql_batch *batch) {
    const struct sql_plan *plan = sql_program_unpack(program, arena);
    if (!plan || plan->kind != SQL_PLAN_SCAN || !plan->scan.filter) return STATUS_INVALID;
    const struct sql_plan_scan *scan = &plan->scan;
    batch->column_count = plan->column_count;
    batch->columns = ARENA_ARRAY(arena, struct sql_column, plan->column_count);
    for (uint32_t c = 0; c < plan->column_count; c++)
        sql_column_init(&batch->columns[c], arena, plan->columns[c].type.type, count);
    struct row_decoder decoder;
    struct error lower;
    sql_entry_decoder_init(&decoder, arena, scan->table, scan->index, scan->columns,
                           plan->column_count);
    for (uint32_t i = 0; i < count; i++)
        TRY(row_decode(&decoder, rpc_slice(rows[i]->key), rpc_slice(rows[i]->value), batch, i,
                       arena, &lower));
    sql_batch_set_rows(batch, count);
    struct sql_eval_context context = {.arena = arena};
    struct sql_error ignored = {0};
    TRY(sql_expr_filter(sql_expr_state_new(arena, scan->filter), &context, batch,
                        ARENA_ARRAY(arena, uint16_t, SQL_BATCH_ROWS), &ignored));
    return sql_arena_check(arena, &ignored);
}

size_t sql_filter_rows(struct slice program, Cairn__KvRow **rows, size_t count, struct pace *pace) {
    enum { MEMORY_BYTES = 64 * 1024 * 1024 };
    struct budget memory;
    struct arena arena;
    struct expect_scope expectations;
    struct sql_batch batch = {0};
    assert(count <= SQL_BATCH_ROWS);
    budget_init(&memory, "range", MEMORY_BYTES, NULL);
    memory.pace = pace;
    arena_init_from(&arena, &memory);
    expect_scope_enter(&expectations, pace, NULL);
    enum status status = select_rows(program, rows, (uint32_t)count, &arena, &batch);
    if (expect_scope_leave(&expectations) == NULL && status == STATUS_OK) {
        count = batch.selection.count;
        for (uint32_t i = 0; i < count; i++)
            rows[i] = rows[sql_selected(batch.selection, i)];
    }
    arena_deinit(&arena);
    budget_deinit(&memory);
    return count;
}
