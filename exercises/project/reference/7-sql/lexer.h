/* lexer.h - splits SQL into tokens. */
#ifndef PROJECT_LEXER_H
#define PROJECT_LEXER_H

#include "arena.h"

enum token_kind { TOKEN_END, TOKEN_WORD, TOKEN_INTEGER, TOKEN_STRING, TOKEN_SYMBOL };

struct token {
    enum token_kind kind;
    const char *text; /* a word in lower case; a string without its quoting */
};

/* Returns the token at *input and steps past it. A stray character is a symbol, which the parser
 * rejects; so is the quote of an unterminated string. */
struct token lexer_next(struct arena *arena, const char **input);

#endif
