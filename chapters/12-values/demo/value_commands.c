/* value_commands.c - prints what the calculator computes. */
#include "value_commands.h"

#include "line_editor.h"

void values_compute(struct slice line, const struct slice *functions, const struct row_order *key) {
    struct arena arena;
    struct buf out = BUF_INIT;
    struct sql_error error = {.sqlstate = ""};
    arena_init(&arena, LINE_BUDGET_BYTES);
    enum status status = functions ? sql_calculator_functions(&arena, *functions, &out, &error)
                                   : sql_calculate(&arena, line, key, &out, &error);
    if (status != STATUS_OK && line_editor_is_interactive() &&
        line_is_one_word((const char *)line.data))
        buf_printf(&out, "ERROR %s: %s; try help\n", error.sqlstate, error.message);
    else if (status != STATUS_OK)
        sql_error_print(&error, line, &out);
    if (functions && out.len == 0) buf_append_string(&out, "(none)\n");
    prompt_print(&out);
    buf_deinit(&out);
    arena_deinit(&arena);
}

static enum status run_calc(void *arg, const struct slice *words, struct error *error) {
    bool as_key = slice_equal(words[0], SLICE_LITERAL("key"));
    (void)arg, (void)error;
    values_compute(words[1], NULL, as_key ? &(struct row_order){0} : NULL);
    return STATUS_OK;
}

const struct prompt_command value_commands[] = {
    {"calc", 0, 0, run_calc, "calc WORDS           compute, with the operator last: calc 1.10 2 *"},
    {"key", 0, 0, run_calc,
     "key VALUES           encode values as keys that sort correctly: key 9 10"},
    {0},
};
