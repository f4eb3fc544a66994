/* cli_statement.h - gathers lines of SQL until a line ends a statement, for every SQL prompt.
 *
 * As in psql, a semicolon does not count inside quotes, comments, parentheses, or the BEGIN ... END
 * of a function or procedure. The text need not be valid SQL, or even UTF-8. Each byte is scanned
 * once. No I/O. */
#ifndef CAIRN_CLI_STATEMENT_H
#define CAIRN_CLI_STATEMENT_H

#include "buf.h"

/* What a text does to the transaction block, if it runs to its end. */
enum cli_block_effect { CLI_KEEPS_BLOCK, CLI_OPENS_BLOCK, CLI_ENDS_BLOCK };

/* Zero-filled is empty. */
struct cli_statement {
    struct buf text; /* empty as long as there were only blank lines and complete comments */
    unsigned copies; /* COPY ... FROM STDIN statements in it: so many blocks of data follow */
    enum cli_block_effect block; /* of its complete statements */
    bool ends_a_block;           /* one of them does, even if a later one opens another */
    bool starts_with_begin;
    unsigned count; /* of its statements, including an unfinished one */
    /* One of them changes what later ones mean: SET for the session, RESET, DISCARD, set_config,
     * or a new temporary table. */
    bool has_setting;
    bool escapes_in_all_strings; /* set by the owner while standard_conforming_strings is off */

    /* The state of the scanner at the end of the text. */
    size_t quote_at, quote_len; /* the open quote in `text`; length 0: none */
    bool backslash_escapes;     /* it is E'...' */
    size_t comment_depth, parentheses;
    size_t body_depth;                /* a routine's BEGIN, and each CASE in it */
    enum cli_block_effect next_block; /* of the unfinished statement */
    enum cli_place {
        CLI_NO_TOKEN,
        CLI_AFTER_SEMICOLON,
        CLI_IN_COPY,
        CLI_AFTER_COPY_FROM,
        CLI_AFTER_CREATE,
        CLI_BEFORE_TABLE_NAME,
        CLI_AFTER_INSERT,
        CLI_AFTER_SELECT_INTO,
        CLI_IN_ROUTINE,
        CLI_AFTER_SET,
        CLI_IN_BLOCK_END,
        CLI_IN_STATEMENT
    } place;
};

/* Appends a line, given without its end. True: the text now ends with a complete statement. */
bool cli_statement_add_line(struct cli_statement *statement, struct slice line);
/* The same, but stops at a backslash outside quotes and comments, and leaves the rest in `line`. */
bool cli_statement_add_sql(struct cli_statement *statement, struct slice *line);
/* Like cli_statement_add_sql, but also stops at the end of the first statement. */
bool cli_statement_add_one(struct cli_statement *statement, struct slice *line);
/* What is open at the end of the text, as in psql's prompt: a quote (', " or $), a comment (*), a
 * parenthesis, or only the statement (-). An empty text gives =. */
char cli_statement_prompt_mark(const struct cli_statement *statement);
/* Frees the text; the statement is empty again. */
void cli_statement_reset(struct cli_statement *statement);

#endif
