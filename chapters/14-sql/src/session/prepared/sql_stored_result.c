/* sql_stored_result.c - stores the rows of a utility statement, and returns them in portions. */
#include "sql_stored_result.h"

#include "sql_portal.h"
#include "sql_row_store.h"
#include "sql_spill.h"
#include "sql_statement.h"

constexpr size_t MEMORY_BYTES_MAX = 1 << 20;

struct sql_stored_result {
    struct arena arena;
    struct sql_row_store first_rows;
    const struct sql_column **columns; /* of the batch being added; NULL before the first one */
    struct sql_spill spill;
    struct sql_tape *later_rows; /* NULL: all rows are in memory */

    uint32_t next_chunk;           /* of first_rows */
    const struct sql_batch *batch; /* the one being returned, or NULL */
    uint32_t next_row;             /* of that batch */
    uint16_t selected[SQL_BATCH_ROWS];
};

void sql_stored_result_free(struct sql_stored_result *result) {
    if (result == NULL) return;
    sql_tape_free(result->later_rows);
    sql_spill_deinit(&result->spill);
    arena_deinit(&result->arena);
    budget_give(result->spill.memory, result, sizeof(*result));
}

/* ---- storing --------------------------------------------------------------------------------- */

static void take_columns(struct sql_stored_result *result, const struct sql_batch *batch) {
    uint32_t count = batch->column_count;
    if (result->columns == NULL) {
        enum sql_type *types = ARENA_ARRAY(&result->arena, enum sql_type, count + 1);
        for (uint32_t c = 0; c < count; c++)
            types[c] = batch->columns[c].type;
        sql_row_store_init(&result->first_rows, &result->arena, types, count);
        result->columns = ARENA_ARRAY(&result->arena, const struct sql_column *, count + 1);
    }
    for (uint32_t c = 0; c < count; c++)
        result->columns[c] = &batch->columns[c];
}

enum status sql_stored_result_add(struct sql_stored_result *result, const struct sql_batch *batch,
                                  struct sql_error *error) {
    struct sql_row_store *store = &result->first_rows;
    take_columns(result, batch);
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++) {
        uint32_t row = sql_selected(batch->selection, i);
        bool is_full = result->arena.used_bytes > MEMORY_BYTES_MAX;
        if (is_full && result->later_rows == NULL && result->spill.space != NULL)
            result->later_rows =
                sql_tape_new(&result->spill, store->types, store->column_count, NULL);
        if (result->later_rows != NULL)
            TRY(sql_tape_put(result->later_rows, batch->columns, row, error));
        else
            (void)sql_row_store_append(store, result->columns, store->column_count, row);
    }
    return sql_arena_check(&result->arena, error);
}

static enum status store_rows(struct sql_session *session,
                              const struct sql_execution_request *request,
                              struct sql_error *error) {
    struct sql_portal *portal = request->portal;
    struct sql_spill_space *space = session->context.server->spill;
    struct sql_stored_result *result = budget_take(request->memory, sizeof(*result));
    *result = (struct sql_stored_result){
        .spill = {.space = space->dir != NULL ? space : NULL, .memory = request->memory}};
    arena_init_from(&result->arena, request->memory);
    bool suspended = false;
    portal->stored = session->storing = result;
    enum status status = sql_statement_dispatch(session, request, &suspended, portal->tag, error);
    session->storing = NULL;
    TRY(status);
    return sql_tape_finish(result->later_rows, error);
}

/* ---- returning ------------------------------------------------------------------------------- */

/* Sets result->batch to a batch with rows left, or to NULL at the end. */
static enum status find_rows(struct sql_stored_result *result, struct sql_error *error) {
    if (result->batch != NULL && result->next_row < result->batch->row_count) return STATUS_OK;
    struct sql_batch *next = NULL;
    if (result->next_chunk < result->first_rows.chunk_count)
        next = result->first_rows.chunks[result->next_chunk++];
    else if (result->later_rows != NULL)
        TRY(sql_tape_next(result->later_rows, &next, error));
    result->batch = next;
    result->next_row = 0;
    return STATUS_OK;
}

/* Returns at most `limit` rows to the client, and adds their number to *given. */
static enum status give_rows(struct sql_context *context, struct sql_stored_result *result,
                             uint64_t limit, uint64_t *given, struct sql_error *error) {
    while (*given < limit) {
        TRY(find_rows(result, error));
        if (result->batch == NULL) break;
        struct sql_batch part = *result->batch;
        uint32_t count = 0;
        for (; result->next_row < part.row_count && *given < limit; ++*given)
            result->selected[count++] = (uint16_t)result->next_row++;
        part.selection = (struct sql_selection){result->selected, count};
        TRY(sql_give_rows(context, &part, error));
    }
    return STATUS_OK;
}

bool sql_stored_result_is_needed(const struct sql_execution_request *request) {
    const struct ast_statement *statement = request->prepared->statement;
    if (request->portal == NULL) return false;
    if (request->portal->stored != NULL) return true;
    if (request->max_rows == 0 || !sql_prepared_returns_rows(request->prepared)) return false;
    if (statement->kind == AST_EXECUTE) return statement->named->explain != NULL;
    return !sql_statement_is(statement, SQL_PLANNED);
}

enum status sql_stored_result_run(struct sql_session *session,
                                  const struct sql_execution_request *request, bool *suspended,
                                  char *tag, struct sql_error *error) {
    struct sql_portal *portal = request->portal;
    uint64_t limit = request->max_rows > 0 ? request->max_rows : UINT64_MAX;
    uint64_t given = 0;
    enum status status = portal->stored == NULL ? store_rows(session, request, error) : STATUS_OK;
    if (status == STATUS_OK)
        status = give_rows(&session->context, portal->stored, limit, &given, error);
    *suspended = status == STATUS_OK && given == limit;
    if (!*suspended) {
        sql_stored_result_free(portal->stored);
        portal->stored = NULL;
    }
    /* As in PostgreSQL, the tag counts only the rows of this execution. */
    if (request->prepared->statement->kind == AST_FETCH)
        sql_set_counted_tag(&session->context, tag, "FETCH", given);
    else
        sql_set_tag(tag, portal->tag);
    return status;
}
