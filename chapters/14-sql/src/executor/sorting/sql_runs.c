/* sql_runs.c - a run is a selection of the input's batches, so no row is copied. */
#include "sql_runs.h"

struct sql_runs {
    struct sql_node *node;
    struct sql_presorted presorted;
    struct sql_datum *key;   /* of the current run; NULL before its first row */
    struct sql_batch *input; /* NULL before the first batch and after the last */
    uint32_t next;           /* in its selection */
    struct sql_batch part;
    uint16_t rows[SQL_BATCH_ROWS]; /* the selection of `part` */
};

struct sql_runs *sql_runs_new(struct sql_node *node, struct sql_presorted presorted) {
    if (presorted.count == 0) return NULL;
    struct sql_runs *runs = ARENA_NEW(&node->exec->arena, struct sql_runs);
    runs->node = node;
    runs->presorted = presorted;
    return runs;
}

static struct sql_datum key_value(const struct sql_runs *runs, uint32_t i, uint32_t row) {
    return sql_column_get(&runs->input->columns[runs->presorted.columns[i]], row);
}

static void remember_key(struct sql_runs *runs, uint32_t row) {
    runs->key = ARENA_ARRAY(&runs->node->memory, struct sql_datum, runs->presorted.count);
    for (uint32_t i = 0; i < runs->presorted.count; i++) {
        struct sql_datum value = key_value(runs, i, row);
        runs->key[i] = sql_datum_dup(&runs->node->memory, &value);
    }
}

static bool has_key(const struct sql_runs *runs, uint32_t row) {
    for (uint32_t i = 0; i < runs->presorted.count; i++) {
        struct sql_datum value = key_value(runs, i, row);
        if (value.is_null != runs->key[i].is_null) return false;
        if (!value.is_null && sql_datum_compare(&value, &runs->key[i]) != 0) return false;
    }
    return true;
}

enum status sql_runs_pull(struct sql_runs *runs, struct sql_batch **out, struct sql_error *error) {
    *out = NULL;
    arena_reset(&runs->node->scratch);
    if (!runs->input || runs->next == sql_batch_rows(runs->input)) {
        TRY(sql_exec_pull(runs->node, runs->node->left, &runs->input, error));
        runs->next = 0;
        if (!runs->input) return STATUS_OK;
    }
    uint32_t count = 0;
    for (; runs->next < sql_batch_rows(runs->input); runs->next++) {
        uint32_t row = sql_selected(runs->input->selection, runs->next);
        if (!runs->key)
            remember_key(runs, row);
        else if (!has_key(runs, row))
            break;
        runs->rows[count++] = (uint16_t)row;
    }
    runs->part = *runs->input;
    runs->part.selection = (struct sql_selection){runs->rows, count};
    if (count > 0) *out = &runs->part;
    return STATUS_OK;
}

bool sql_runs_next(struct sql_runs *runs) {
    runs->key = NULL;
    return runs->input != NULL;
}

void sql_runs_reset(struct sql_runs *runs) {
    runs->key = NULL;
    runs->input = NULL;
}
