/* analyzer.h - turns the tokens of a text into lexemes, by a configuration.
 *
 * `simple` puts each searchable token in lower case. `english` also drops stop words and reduces
 * the other words to their stems. Everything here may yield, through the arena's pace
 * (budget.h). */
#ifndef CAIRN_ANALYZER_H
#define CAIRN_ANALYZER_H

#include "sql_tsquery.h"
#include "tokenizer.h"

struct analyzer {
    struct arena *arena; /* of results */
    bool is_english;     /* otherwise the configuration is `simple` */
    struct tokenizer tokenizer;
    struct buf lowered;
    uint32_t position; /* of the last searchable token, from 1; stop words count */
};

/* `configuration` is the value of a regconfig. */
void analyzer_open(struct analyzer *analyzer, struct arena *arena, struct slice configuration);
void analyzer_close(struct analyzer *analyzer);

/* Goes on with another text. The position is not reset. */
void analyzer_start(struct analyzer *analyzer, struct slice text);
/* Returns the next token and its lexeme, which is valid until the next call. The lexeme is empty
 * for a stop word, and for a token that is not searchable or is too long. Returns false at the end,
 * or if the statement is cancelled (the arena's pace has stopped). */
bool analyzer_next(struct analyzer *analyzer, struct text_token *token, struct slice *lexeme);
/* The same for a text that is taken as one word. */
struct slice analyzer_lexeme(struct analyzer *analyzer, struct slice text);

/* to_tsvector of a text, or of all strings in a JSON text. */
enum status analyze_document(struct analyzer *analyzer, struct slice text, bool is_json,
                             struct slice *out, struct sql_error *error) MUST_CHECK;

enum query_syntax {
    QUERY_OPERATORS, /* to_tsquery */
    QUERY_PLAIN,     /* plainto_tsquery */
    QUERY_PHRASE,    /* phraseto_tsquery */
    QUERY_WEB        /* websearch_to_tsquery */
};

/* Only QUERY_OPERATORS has syntax errors. */
enum status analyze_query(struct analyzer *analyzer, enum query_syntax syntax, struct slice text,
                          struct slice *out, struct sql_error *error) MUST_CHECK;

#endif
