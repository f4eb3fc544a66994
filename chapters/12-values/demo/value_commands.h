/* value_commands.h - the calculator's commands, for both prompts of this chapter. */
#ifndef CAIRN_VALUE_COMMANDS_H
#define CAIRN_VALUE_COMMANDS_H

#include "shell.h"
#include "sql_calculator.h"

enum { LINE_BUDGET_BYTES = 64 * 1024 * 1024 };

extern const struct shell_layer values_layer;
extern const struct prompt_command value_commands[];

/* Prints the result or the error of sql_calculator_functions if `functions` is not NULL, and
 * otherwise of sql_calculate. `line` must lie in a NUL-terminated string. */
void values_compute(struct slice line, const struct slice *functions, const struct row_order *key);

#endif
