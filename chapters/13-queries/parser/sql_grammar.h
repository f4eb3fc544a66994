/* sql_grammar.h - the parser's state and building blocks, for the built-in grammar and plug-ins.
 *
 * Failing is sticky: the first error is kept, from then on every token is TOKEN_END, so that all
 * loops end and all functions return. A function returns whatever it has (perhaps NULL); sql_parse
 * looks at `status` in the end. Whoever dereferences a result asks parser_failed before. */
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
    uint32_t tallest; /* tree since parser_subquery began */
    uint32_t param_count;
    struct parser_as_of as_of;
    struct parser_into *into;   /* NULL: the statement cannot be a SELECT INTO */
    struct ast_names databases; /* as in ast_script */
    size_t last_end;            /* byte behind the token consumed last */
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
/* Consume it if it is there. */
/* A word that is no keyword of ours, or may not be. */
bool parser_at_word(struct parser *parser, const char *word);
bool parser_accept_word(struct parser *parser, const char *word);
bool parser_accept(struct parser *parser, enum sql_keyword keyword);
bool parser_accept_self(struct parser *parser, char self);
bool parser_accept_operator(struct parser *parser, const char *name);
/* Consume it or fail. */
void parser_expect(struct parser *parser, enum sql_keyword keyword);
void parser_expect_self(struct parser *parser, char self);
int parser_position(struct parser *parser);
/* Where the current token begins; and the text from there to the last token consumed. */
size_t parser_begin(struct parser *parser);
struct slice parser_text_from(const struct parser *parser, size_t begin);

/* ---- failing -------------------------------------------------------------------------------- */

/* 42601 'syntax error at or near "x"', at the current token. */
void parser_syntax_error(struct parser *parser);
/* 0A000 "WHAT is not supported". */
void parser_refuse(struct parser *parser, int position, const char *what);
/* If the keyword is the current token. */
void parser_refuse_if(struct parser *parser, enum sql_keyword keyword, const char *what);
/* The same for `command` with the word that is the current token: "CREATE" and TRIGGER. */
void parser_refuse_word(struct parser *parser, int position, const char *command);
struct parser_refusal {
    enum sql_keyword keyword;
    const char *what;
};
void parser_refuse_any(struct parser *parser, const struct parser_refusal *list, size_t count);
void parser_error(struct parser *parser, int position, const char *sqlstate, const char *format,
                  ...) PRINTF_LIKE(4, 5);
/* Around every function that recurses. parser_enter fails with 54001 at the bound. */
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
/* a_expr */
struct ast_expr *parser_expr(struct parser *parser);
/* c_expr */
struct ast_expr *parser_primary(struct parser *parser);
/* Typename */
const struct ast_type *parser_type(struct parser *parser);
/* IF EXISTS, or (if `no`) IF NOT EXISTS. */
bool parser_if_exists(struct parser *parser, bool no);
/* SET ... or RESET ... within ALTER DATABASE or ALTER ROLE. */
const struct ast_variable *parser_stored_setting(struct parser *parser);
void parser_do(struct parser *parser, struct ast_statement *statement);

#endif
