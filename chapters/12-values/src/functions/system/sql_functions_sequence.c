/* sql_functions_sequence.c - nextval, currval, lastval, setval. */
#include <stdckdint.h>

#include "sql_registry.h"
#include "sql_sequence.h"

bool sql_sequence_step(struct sql_sequence *sequence, int64_t *value) {
    int64_t next = sequence->last_value;
    bool up = sequence->increment > 0;
    bool fits = !sequence->is_called || !ckd_add(&next, next, sequence->increment);
    if (!fits || next > sequence->maximum || next < sequence->minimum) {
        if (!sequence->cycle) return false;
        next = up ? sequence->minimum : sequence->maximum;
    }
    *value = sequence->last_value = next;
    sequence->is_called = true;
    return true;
}

static enum status check_source(const struct sql_eval_context *context, struct sql_error *error) {
    if (context->sequences != NULL) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED, "there are no sequences here");
}

/* All rows of a batch that ask the same sequence ask it together. */
static enum status next_values(struct sql_eval_context *context,
                               const struct sql_column *const *args, struct sql_selection rows,
                               struct sql_column *out, struct sql_error *error) {
    const struct sql_sequences *sequences = context->sequences;
    int64_t *values = ARENA_ARRAY(context->arena, int64_t, rows.count);
    TRY(check_source(context, error));
    for (uint32_t i = 0; i < rows.count;) {
        int64_t oid = sql_column_get(args[0], sql_selected(rows, i)).integer;
        uint32_t first = i;
        while (i < rows.count && sql_column_get(args[0], sql_selected(rows, i)).integer == oid)
            i++;
        TRY(sequences->next(sequences->context, (uint32_t)oid, i - first, values + first, error));
    }
    for (uint32_t i = 0; i < rows.count; i++)
        out->integers[sql_selected(rows, i)] = values[i];
    return STATUS_OK;
}

/* lastval() is currval of no sequence. */
static enum status current_value(struct sql_eval_context *context, const struct sql_datum *args,
                                 uint32_t arg_count, struct sql_datum *out,
                                 struct sql_error *error) {
    const struct sql_sequences *sequences = context->sequences;
    TRY(check_source(context, error));
    return sequences->current(sequences->context, arg_count == 0 ? 0 : (uint32_t)args[0].integer,
                              &out->integer, error);
}

static enum status set_value(struct sql_eval_context *context, const struct sql_datum *args,
                             uint32_t arg_count, struct sql_datum *out, struct sql_error *error) {
    const struct sql_sequences *sequences = context->sequences;
    TRY(check_source(context, error));
    out->integer = args[1].integer;
    return sequences->set(sequences->context, (uint32_t)args[0].integer, args[1].integer,
                          arg_count < 3 || args[2].boolean, error);
}

#define ROW(spelled, count, ...)                                                                   \
    {                                                                                              \
        .name = (spelled), .result = SQL_INT8, .arg_count = (count),                               \
        .args = {SQL_REGCLASS, SQL_INT8, SQL_BOOL}, .volatility = SQL_VOLATILE, __VA_ARGS__        \
    }

static const struct sql_function functions[] = {
    ROW("nextval", 1, .vector = next_values),   ROW("currval", 1, .scalar = current_value),
    ROW("lastval", 0, .scalar = current_value), ROW("setval", 2, .scalar = set_value),
    ROW("setval", 3, .scalar = set_value),
};

const struct sql_function_table sql_functions_sequence = {functions, ARRAY_LEN(functions)};
