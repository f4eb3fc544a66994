/* sql_grammar.h - the parser's state and building blocks, for the built-in grammar and plug-ins.
 *
 * Errors are sticky: the first one is kept, and from then on every token is TOKEN_END, so all loops
 * end and all functions return. After an error a function returns a partial result or NULL, and
 * sql_parse reports `status` at the end. Check parser_failed before you dereference a result. */
#ifndef CAIRN_SQL_GRAMMAR_H
#define CAIRN_SQL_GRAMMAR_H

#include "sql_lexer.h"
#include "sql_parser.h"

enum { PARSER_LOOKAHEAD = 3 };

/* The AS OF SYSTEM TIME clause of the current statement. */
struct parser_as_of {
    const struct ast_expr *expr; /* NULL: none so far */
    struct slice text;
    int position;
    bool has_parameters;
};

struct parser {
    struct arena *arena;
    struct sql_lexer lexer;
    struct sql_error *error;
    enum status status;                        /* of the first failure */
    struct sql_token tokens[PARSER_LOOKAHEAD]; /* a ring; tokens[first] is the current one */
    uint32_t first;
    uint32_t token_count; /* read ahead */
    uint32_t depth;
    uint32_t tallest; /* the greatest expression depth since parser_subquery began */
    uint32_t param_count;
    struct parser_as_of as_of;
    struct parser_into *into;   /* NULL: the statement cannot be a SELECT INTO */
    struct ast_names databases; /* as in ast_script */
    size_t last_end;            /* offset of the byte after the last consumed token */
};

static inline bool parser_failed(const struct parser *parser) {
    return parser->status != STATUS_OK;
}

/* ---- tokens --------------------------------------------------------------------------------- */

/* The token `n` places ahead; 0 is the current one. */
const struct sql_token *parser_peek(struct parser *parser, uint32_t n);
void parser_advance(struct parser *parser);

bool parser_at(struct parser *parser, enum sql_keyword keyword);
bool parser_at_self(struct parser *parser, char self);
bool parser_at_operator(struct parser *parser, const char *name);
bool parser_at_ahead(struct parser *parser, uint32_t n, enum sql_keyword keyword);
/* Is the current token this unquoted word, whether or not the word is a keyword? */
bool parser_at_word(struct parser *parser, const char *word);
/* Each of these consumes the current token and returns true if the token matches. A `self` is a
 * token of one character, such as a comma. */
bool parser_accept_word(struct parser *parser, const char *word);
bool parser_accept(struct parser *parser, enum sql_keyword keyword);
bool parser_accept_self(struct parser *parser, char self);
bool parser_accept_operator(struct parser *parser, const char *name);
/* Each of these consumes the current token if it matches, and otherwise sets a syntax error. */
void parser_expect(struct parser *parser, enum sql_keyword keyword);
void parser_expect_self(struct parser *parser, char self);
int parser_position(struct parser *parser);
/* parser_begin returns the offset of the current token. parser_text_from returns the source text
 * from such an offset to the end of the last consumed token. */
size_t parser_begin(struct parser *parser);
struct slice parser_text_from(const struct parser *parser, size_t begin);

/* ---- failing -------------------------------------------------------------------------------- */

/* Fails with 42601 'syntax error at or near "x"', at the current token. */
void parser_syntax_error(struct parser *parser);
/* Fails with 0A000 "WHAT is not supported". */
void parser_refuse(struct parser *parser, int position, const char *what);
/* Calls parser_refuse if the current token is `keyword`. */
void parser_refuse_if(struct parser *parser, enum sql_keyword keyword, const char *what);
/* Fails with 0A000, naming `command` and the current word, as in "CREATE TRIGGER is not supported".
 * Sets a syntax error if the current token is not a word. */
void parser_refuse_word(struct parser *parser, int position, const char *command);
struct parser_refusal {
    enum sql_keyword keyword;
    const char *what;
};
void parser_refuse_any(struct parser *parser, const struct parser_refusal *list, size_t count);
void parser_error(struct parser *parser, int position, const char *sqlstate, const char *format,
                  ...) PRINTF_LIKE(4, 5);
/* Call these on entry to and exit from every recursive function. parser_enter fails with 54001 if
 * the nesting exceeds SQL_DEPTH_MAX. */
void parser_enter(struct parser *parser);
void parser_leave(struct parser *parser);

/* ---- names: PostgreSQL's ColId, type_function_name, ColLabel --------------------------------- */

bool parser_at_name(struct parser *parser);
bool parser_at_name_ahead(struct parser *parser, uint32_t n);
bool parser_at_function_name(struct parser *parser);
const char *parser_name(struct parser *parser);
const char *parser_label(struct parser *parser);
struct ast_relation parser_relation(struct parser *parser);
/* a, b, c */
struct ast_names parser_names(struct parser *parser);
/* (a, b, c) */
struct ast_names parser_name_list(struct parser *parser);

/* ---- productions ---------------------------------------------------------------------------- */

/* Room for one more item: returns `items`, or a larger copy. Capacities are 4, 8, 16... */
void *parser_grow(struct parser *parser, void *items, size_t count, size_t item_size);
/* Parses any expression (a_expr in PostgreSQL's grammar). */
struct ast_expr *parser_expr(struct parser *parser);
/* Parses a primary expression (c_expr in PostgreSQL's grammar). */
struct ast_expr *parser_primary(struct parser *parser);
/* Parses a type name (Typename in PostgreSQL's grammar). */
const struct ast_type *parser_type(struct parser *parser);
/* Consumes IF EXISTS, or IF NOT EXISTS if `no` is true. Returns whether it was there. */
bool parser_if_exists(struct parser *parser, bool no);
/* SET ... or RESET ... within ALTER DATABASE or ALTER ROLE. */
const struct ast_variable *parser_stored_setting(struct parser *parser);
void parser_do(struct parser *parser, struct ast_statement *statement);

#endif
