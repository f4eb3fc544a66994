/* node.c - chapter 13's node: what becomes of a statement, step by step, without a row being read.
 *
 *     query> plan select name from stone where id = 7 */
#include <stdio.h>

#include "line_editor.h"
#include "mem.h"
#include "naive_arithmetic.h"
#include "prompt.h"
#include "query_commands.h"
#include "sql_typo.h"

static int usage(FILE *out, int exit_status) {
    fputs("usage: node\n"
          "A prompt that shows how a statement becomes a plan; help says how. It takes no flags.\n",
          out);
    return exit_status;
}

static void print_help(void) {
    puts("tokens STATEMENT    the lexer's tokens\n"
         "tree STATEMENT      the parser's tree\n"
         "bound STATEMENT     the tree with resolved columns, types and casts\n"
         "plan STATEMENT      how it would be run\n"
         "STATEMENT           all four; create table adds a table as well\n"
         "tables              list the tables\n"
         "naive 1 + 2 * 3     evaluate it in two ways that ignore precedence\n"
         "help                quit");
}

static void print_tables(const struct sql_memory_catalog *tables) {
    for (size_t i = 0; i < tables->count; i++) {
        const struct sql_table *table = tables->tables[i];
        struct arena arena;
        arena_init(&arena, 0);
        printf("%s (", table->object.name);
        for (uint32_t c = 0; c < table->column_count; c++) {
            const struct sql_table_column *column = &table->columns[c];
            printf("%s%s %s", c > 0 ? ", " : "", column->name,
                   sql_type_format(&arena, column->type.type, column->type.typmod));
        }
        for (uint32_t k = 0; k < table->key_count; k++)
            printf("%s%s", k > 0 ? ", " : "; key ", table->columns[table->key[k]].name);
        puts(")");
        arena_deinit(&arena);
    }
}

static bool on_line(void *arg, const char *text) {
    struct slice rest;
    if (prompt_command_is(text, "quit", &rest)) return false;
    if (prompt_command_is(text, "help", &rest)) {
        print_help();
        return true;
    }
    if (prompt_command_is(text, "tables", &rest)) {
        print_tables(arg);
        return true;
    }
    if (prompt_command_is(text, "naive", &rest)) {
        naive_arithmetic_show((const char *)rest.data);
        return true;
    }
    static const char *const steps[] = {"tokens", "tree", "bound", "plan"};
    const struct sql_memory_catalog *tables = arg;
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        if (!prompt_command_is(text, steps[i], &rest)) continue;
        query_show(&tables->catalog, slice_of_string(steps[i]), rest);
        return true;
    }
    if (sql_line_is_typo(text))
        puts(UNKNOWN_COMMAND);
    else
        query_show(&tables->catalog, SLICE_EMPTY, slice_of(text, strcspn(text, "\r\n")));
    return true;
}

int main(int argc, char **argv) {
    if (shell_is_requested(argc, argv)) return shell_main(&query_layer, argc, argv);
    if (argc > 1) return strcmp(argv[1], "--help") == 0 ? usage(stdout, 0) : usage(stderr, 2);
    line_editor_greet("select 1 + 2");
    prompt_lines("query> ", on_line, query_sample_tables());
    return 0;
}
