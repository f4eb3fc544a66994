/* node.c - chapter 12's node: a calculator over the types and functions of SQL, in postfix order.
 *
 *     values> 1.10 2 *
 *     2.20   numeric */
#include <stdio.h>

#include "line_editor.h"
#include "prompt.h"
#include "sql_batch_demo.h"
#include "sql_calculator.h"
#include "value_commands.h"

static int usage(FILE *out, int exit_status) {
    fputs("usage: node\n"
          "A prompt that computes: 1.10 2 *   help shows more. It keeps nothing and takes no "
          "flags.\n",
          out);
    return exit_status;
}

static void print_help(void) {
    puts("Operands come first, then the operator:\n"
         "  1.10 2 *        'slate' upper      2 10 power      '12' int4 3 +\n"
         "  null 1 +        2.5 numeric(8,2)   'a' 'b' ||      'it''s' length\n"
         "key WORDS         computes, and shows each value as a column of a key; desc WORDS: "
         "descending\n"
         "eval [WORDS]      shows a sample batch, and an expression's value for each row\n"
         "where WORDS       filters that batch: where kilos 10 > pieces isnull or\n"
         "naive WORDS       the same with a wrong evaluator\n"
         "functions NAME    list functions by a LIKE pattern: functions %pad, functions %\n"
         "help              quit");
}

/* A line without its end. */
static struct slice text_of(const char *line) { return slice_of(line, strcspn(line, "\r\n")); }

static void compute_batch(enum sql_batch_demo_mode mode, struct slice line) {
    struct arena arena;
    struct buf out = BUF_INIT;
    struct sql_error error = {.sqlstate = ""};
    arena_init(&arena, LINE_BUDGET_BYTES);
    if (sql_batch_demo_run(&arena, mode, line, &out, &error) != STATUS_OK)
        buf_printf(&out, "ERROR %s: %s\n", error.sqlstate, error.message);
    prompt_print(&out);
    buf_deinit(&out);
    arena_deinit(&arena);
}

static bool on_line(void *arg, const char *line) {
    struct slice rest;
    (void)arg;
    if (prompt_command_is(line, "quit", &rest)) return false;
    if (prompt_command_is(line, "help", &rest))
        print_help();
    else if (prompt_command_is(line, "key", &rest))
        values_compute(rest, NULL, &(struct row_order){0});
    else if (prompt_command_is(line, "desc", &rest))
        values_compute(rest, NULL, &(struct row_order){.descending = true, .nulls_first = true});
    else if (prompt_command_is(line, "eval", &rest))
        compute_batch(SQL_BATCH_DEMO_EVAL, rest);
    else if (prompt_command_is(line, "where", &rest))
        compute_batch(SQL_BATCH_DEMO_WHERE, rest);
    else if (prompt_command_is(line, "naive", &rest))
        compute_batch(SQL_BATCH_DEMO_NAIVE, rest);
    else
        values_compute(text_of(line), prompt_command_is(line, "functions", &rest) ? &rest : NULL,
                       NULL);
    return true;
}

int main(int argc, char **argv) {
    if (shell_is_requested(argc, argv)) return shell_main(&values_layer, argc, argv);
    if (argc > 1) return strcmp(argv[1], "--help") == 0 ? usage(stdout, 0) : usage(stderr, 2);
    line_editor_greet("1.10 2 *");
    prompt_lines("values> ", on_line, NULL);
    return 0;
}
