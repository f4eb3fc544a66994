/* sql_typo.h - tells a mistyped prompt command from the first word of a SQL statement. */
#ifndef CAIRN_SQL_TYPO_H
#define CAIRN_SQL_TYPO_H

#include <string.h>

#include "line_editor.h"
#include "sql_parser.h"

/* Whether the line is a single word with which no statement begins. */
static inline bool sql_line_is_typo(const char *line) {
    if (!line_is_one_word(line)) return false;
    struct arena arena;
    struct ast_script script;
    struct sql_error error = {0};
    arena_init(&arena, 0);
    enum status status = sql_parse(&arena, slice_of_string(line), &script, &error);
    arena_deinit(&arena);
    return status != STATUS_OK && error.position == 1 && strcmp(error.sqlstate, "42601") == 0;
}

#endif
