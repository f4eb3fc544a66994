/* pl_parser.h - what the files of the PL/pgSQL parser share. It reads SQL's tokens, and its
 * failures are sticky in the same way (sql_grammar.h). */
#ifndef CAIRN_PL_PARSER_H
#define CAIRN_PL_PARSER_H

#include "pl_program.h"
#include "sql_plugin_api.h"

struct pl_parser {
    struct parser sql;
    struct sql_grammar grammar;
    struct pl_program *program;
    const struct pl_variable *scope;
    const struct pl_statement *around; /* the innermost statement that is being parsed */
    unsigned depth;
    int line;
    size_t counted; /* bytes whose lines are counted */
};

#define PL_APPEND(pl, array, count, ...)                                                           \
    ((array) = parser_grow(&(pl)->sql, (array), (count), sizeof(*(array))),                        \
     (array)[(count)++] = (__VA_ARGS__))

/* `tokens` lists words or symbols, each between blanks: " loop while ". If the current token is one
 * of them, pl_at returns true, and pl_accept also consumes it. pl_expect consumes it or sets a
 * syntax error. */
bool pl_at(struct pl_parser *pl, const char *tokens);
bool pl_accept(struct pl_parser *pl, const char *tokens);
void pl_expect(struct pl_parser *pl, const char *tokens);
/* Fails with 0A000 if the current token is one of `tokens`. `what` names the unsupported feature,
 * and ends with "is" or "are". */
void pl_refuse_at(struct pl_parser *pl, const char *tokens, const char *what);
/* Returns the line number of the current token. */
int pl_line(struct pl_parser *pl);
/* Consumes a string constant and returns its value. */
const char *pl_string(struct pl_parser *pl);

/* Skips to one of the tokens outside parentheses, or to a semicolon, and returns what it passed. */
const char *pl_read_until(struct pl_parser *pl, const char *tokens);
/* Parses one SQL statement. NULL after a failure. */
const struct pl_query *pl_query_of(struct pl_parser *pl, const char *text);
/* Skips an expression as pl_read_until does, and parses it. Returns NULL after a failure. */
const struct pl_query *pl_expression(struct pl_parser *pl, const char *tokens);

/* Brings a variable into scope. */
struct pl_variable *pl_declare(struct pl_parser *pl, const char *name, const char *label);
/* After DECLARE, up to BEGIN. */
void pl_parse_declarations(struct pl_parser *pl, struct pl_statement *block);
/* Appends a variable or a field that may be assigned to. */
void pl_parse_target(struct pl_parser *pl, struct pl_statement *statement);

/* A block with its label, or any other statement. NULL for `NULL;`. */
struct pl_statement *pl_parse_statement(struct pl_parser *pl);
/* Each of these begins after its keyword, and stops before the semicolon. */
typedef void pl_parse_rest(struct pl_parser *pl, struct pl_statement *statement);
pl_parse_rest pl_parse_raise, pl_parse_assert, pl_parse_diagnostics, pl_parse_return,
    pl_parse_perform, pl_parse_execute;
/* These begin at the first token. */
pl_parse_rest pl_parse_assignment, pl_parse_sql, pl_parse_call;
/* USING x, y; each ends at one of the tokens. */
void pl_parse_using(struct pl_parser *pl, struct pl_statement *statement, const char *tokens);
/* Parses an error condition, either SQLSTATE 'code' or a name, and returns its SQLSTATE. */
const char *pl_parse_condition(struct pl_parser *pl);

#endif
