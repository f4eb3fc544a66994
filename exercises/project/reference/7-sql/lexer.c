/* lexer.c - the first character of a token determines its kind. */
#include "lexer.h"

#include <ctype.h>

#include "text.h"

/* Two quotes inside a string stand for one. */
static struct token scan_string(struct arena *arena, const char **input) {
    char *text = arena_zalloc(arena, strlen(*input));
    size_t len = 0;
    for (const char *at = *input + 1; *at; at++) {
        if (*at == '\'' && *++at != '\'') {
            *input = at;
            return (struct token){TOKEN_STRING, text};
        }
        text[len++] = *at;
    }
    ++*input;
    return (struct token){TOKEN_SYMBOL, "'"};
}

static bool is_word_character(char c) { return isalnum((unsigned char)c) || c == '_'; }

struct token lexer_next(struct arena *arena, const char **input) {
    *input += strspn(*input, " ");
    const char *start = *input;
    if (*start == '\0') return (struct token){TOKEN_END, "end of input"};
    if (*start == '\'') return scan_string(arena, input);

    enum token_kind kind = TOKEN_SYMBOL;
    size_t len = 1;
    if (is_word_character(*start)) {
        kind = isdigit((unsigned char)*start) ? TOKEN_INTEGER : TOKEN_WORD;
        while (is_word_character(start[len]))
            len++;
    } else if (text_after(start, "<=") || text_after(start, ">=") || text_after(start, "<>")) {
        len = 2;
    }
    *input += len;
    char *text = arena_string(arena, slice_of(start, len));
    for (size_t i = 0; i < len; i++)
        text[i] = (char)tolower((unsigned char)text[i]);
    return (struct token){kind, text};
}
