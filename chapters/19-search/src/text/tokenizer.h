/* tokenizer.h - divides a text into words, numbers, addresses, markup and blanks.
 *
 * It recognizes what PostgreSQL's default parser does. A hyphenated word and a URL are compounds:
 * each is returned whole, and then in parts. All other tokens together are exactly the text. Stored
 * values and indexes depend on these rules, so changing them needs a feature level. */
#ifndef CAIRN_TOKENIZER_H
#define CAIRN_TOKENIZER_H

#include "budget.h"
#include "slice.h"

enum token_kind {
    TOKEN_BLANK,  /* also punctuation, and the contents of <script> and <style> */
    TOKEN_TAG,    /* <a href="x">, <!-- comment --> */
    TOKEN_MARKUP, /* &amp; and http:// */
    /* The others are searchable. */
    TOKEN_WORD,   /* letters only */
    TOKEN_NUMBER, /* -1.5e3, and versions such as 8.3.0 */
    TOKEN_LITERAL /* words with digits, hosts, URLs, e-mail addresses, paths */
};

struct text_token {
    enum token_kind kind;
    struct slice text;
    bool is_compound;
};

/* Set `text`, which is valid UTF-8, and `pace`, which may be NULL. The rest is zero at first. */
struct tokenizer {
    struct slice text;
    struct pace *pace;
    size_t at;
    size_t host_end, url_end; /* of the URL whose parts are being returned */
    size_t hyphenated_end;    /* likewise; 0: there was none */
    bool in_script;
};

/* Reads the next token. Returns false at the end of the text, or if the statement is cancelled
 * (`pace` has stopped). May suspend. */
bool tokenizer_next(struct tokenizer *tokenizer, struct text_token *out);

#endif
