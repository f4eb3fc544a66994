/* analyzer.c - lexemes, and the documents and queries that are made of them. */
#include "analyzer.h"

#include <stdlib.h>
#include <strings.h>

#include "mem.h"
#include "scan.h"
#include "sql_json.h"
#include "sql_text.h"
#include "sql_unicode.h"
#include "stemmer.h"

enum {
    STEPS_PER_WORD = 300,
    STEMMED_MAX_BYTES = 1000 /* as in PostgreSQL: a longer word is only put in lower case */
};

/* Snowball's list as PostgreSQL uses it, in byte order. */
/* clang-format off */
static const char *const stop_words[] = {
    "a", "about", "above", "after", "again", "against", "all", "am", "an", "and", "any", "are",
    "as", "at", "be", "because", "been", "before", "being", "below", "between", "both", "but",
    "by", "can", "did", "do", "does", "doing", "don", "down", "during", "each", "few", "for",
    "from", "further", "had", "has", "have", "having", "he", "her", "here", "hers", "herself",
    "him", "himself", "his", "how", "i", "if", "in", "into", "is", "it", "its", "itself", "just",
    "me", "more", "most", "my", "myself", "no", "nor", "not", "now", "of", "off", "on", "once",
    "only", "or", "other", "our", "ours", "ourselves", "out", "over", "own", "s", "same", "she",
    "should", "so", "some", "such", "t", "than", "that", "the", "their", "theirs", "them",
    "themselves", "then", "there", "these", "they", "this", "those", "through", "to", "too",
    "under", "until", "up", "very", "was", "we", "were", "what", "when", "where", "which",
    "while", "who", "whom", "why", "will", "with", "you", "your", "yours", "yourself",
    "yourselves",
};
/* clang-format on */

/* ---- lexemes --------------------------------------------------------------------------------- */

void analyzer_open(struct analyzer *analyzer, struct arena *arena, struct slice configuration) {
    *analyzer = (struct analyzer){
        .arena = arena, .is_english = !slice_equal(configuration, SLICE_LITERAL("simple"))};
}

void analyzer_close(struct analyzer *analyzer) { buf_deinit(&analyzer->lowered); }

void analyzer_start(struct analyzer *analyzer, struct slice text) {
    analyzer->tokenizer = (struct tokenizer){.text = text, .pace = arena_pace(analyzer->arena)};
}

/* Followed by a NUL. */
static struct slice lower(struct slice text, struct buf *out) {
    enum { GROWTH_MAX = 4 };
    size_t len = 0;
    buf_reserve(out, GROWTH_MAX * text.len + 1);
    while (text.len > 0) {
        uint8_t byte = text.data[0];
        if (byte >= 0x80) {
            len += sql_utf8_encode(sql_unicode_lower(sql_utf8_take(&text)), out->data + len);
            continue;
        }
        out->data[len++] = is_letter(byte) ? byte | 0x20 : byte;
        text = slice_of(text.data + 1, text.len - 1);
    }
    out->data[len] = 0;
    return slice_of(out->data, len);
}

static int compare_stop_word(const void *word, const void *entry) {
    return strcmp(word, *(const char *const *)entry);
}

/* The length without a final ', 's or 's'. Only ts_lexize passes words with apostrophes. */
static size_t without_possessive(struct slice word) {
    size_t len = word.len - (word.len > 2 && word.data[word.len - 1] == '\'');
    return len > 2 && memcmp(word.data + len - 2, "'s", 2) == 0 ? len - 2 : len;
}

struct slice analyzer_lexeme(struct analyzer *analyzer, struct slice text) {
    struct slice word = lower(text, &analyzer->lowered);
    if (!analyzer->is_english || text.len > STEMMED_MAX_BYTES) return word;
    if (bsearch(word.data, stop_words, ARRAY_LEN(stop_words), sizeof *stop_words,
                compare_stop_word))
        return SLICE_EMPTY;
    size_t start = word.len > 2 && word.data[0] == '\'';
    size_t len = stemmer_stem(analyzer->lowered.data + start, without_possessive(word) - start);
    return slice_of(word.data + start, len);
}

bool analyzer_next(struct analyzer *analyzer, struct text_token *token, struct slice *lexeme) {
    *lexeme = SLICE_EMPTY;
    if (!tokenizer_next(&analyzer->tokenizer, token)) return false;
    if (token->kind < TOKEN_WORD || token->text.len > SQL_LEXEME_MAX_BYTES) return true;
    struct slice word = token->kind == TOKEN_WORD ? analyzer_lexeme(analyzer, token->text)
                                                  : lower(token->text, &analyzer->lowered);
    analyzer->position++;
    if (word.len <= SQL_LEXEME_MAX_BYTES) *lexeme = word;
    return pace_step(arena_pace(analyzer->arena), STEPS_PER_WORD);
}

/* ---- documents ------------------------------------------------------------------------------- */

/* tsvector_update_trigger separates its columns with NULs. Each is tokenized by itself. */
static enum status add_text(struct analyzer *analyzer, struct sql_tsvector_builder *builder,
                            struct slice text, struct sql_error *error) {
    struct text_token token;
    struct slice lexeme;
    bool found = false;
    for (size_t at = 0, len; at < text.len; at += len + 1) {
        len = strnlen((const char *)text.data + at, text.len - at);
        analyzer_start(analyzer, slice_of(text.data + at, len));
        while (analyzer_next(analyzer, &token, &lexeme)) {
            if (lexeme.len == 0) continue;
            found = true;
            TRY(sql_tsvector_add(builder, lexeme, (struct sql_position){analyzer->position, 0},
                                 error));
        }
    }
    analyzer->position += found; /* a phrase does not reach into the next text */
    return STATUS_OK;
}

static enum status add_json(struct analyzer *analyzer, struct sql_tsvector_builder *builder,
                            struct slice text, struct sql_error *error) {
    struct json *node;
    TRY(json_parse(analyzer->arena, text, &node, error));
    while (node && pace_step(arena_pace(analyzer->arena), STEPS_PER_WORD)) {
        if (node->kind == JSON_STRING) TRY(add_text(analyzer, builder, node->text, error));
        if (node->kind >= JSON_ARRAY && node->first) {
            node = node->first;
            continue;
        }
        while (node->parent && !node->next)
            node = node->parent;
        node = node->next;
    }
    return STATUS_OK;
}

enum status analyze_document(struct analyzer *analyzer, struct slice text, bool is_json,
                             struct slice *out, struct sql_error *error) {
    struct sql_tsvector_builder builder;
    sql_tsvector_begin(&builder, analyzer->arena);
    builder.positions_max--; /* as in PostgreSQL, so that ranks agree */
    enum status status = (is_json ? add_json : add_text)(analyzer, &builder, text, error);
    return sql_tsvector_end(&builder, status, out, error);
}

/* ---- queries --------------------------------------------------------------------------------- */

/* Pushes one operand: the lexemes of word.text, joined by `join`. */
static enum status push_words(struct analyzer *analyzer, struct sql_tsquery_builder *builder,
                              struct sql_tsquery_node word, enum sql_tsquery_kind join,
                              struct sql_error *error) {
    struct text_token token;
    uint32_t previous = 0;
    for (analyzer_start(analyzer, word.text); analyzer_next(analyzer, &token, &word.text);) {
        if (word.text.len == 0) continue;
        sql_tsquery_push_lexeme(builder, word);
        if (previous > 0) sql_tsquery_apply(builder, join, analyzer->position - previous);
        previous = analyzer->position;
        TRY(sql_tsquery_check(builder, analyzer->arena, error));
    }
    if (previous == 0) sql_tsquery_push_stop_word(builder);
    return STATUS_OK;
}

static enum status push_phrase(void *analyzer, struct sql_tsquery_builder *builder,
                               struct sql_tsquery_node word, struct sql_error *error) {
    return push_words(analyzer, builder, word, SQL_TSQUERY_PHRASE, error);
}

/* The word "or", if something follows it. */
static bool take_or(struct slice *rest) {
    if (rest->len < 3 || strncasecmp((const char *)rest->data, "or", 2) != 0) return false;
    struct slice after = slice_from(*rest, 2);
    uint32_t next = sql_utf8_take(&after);
    if (next == '-' || next == '_' || sql_unicode_is_alphanumeric(next)) return false;
    if (scan_blanks(after).len == 0) return false;
    *rest = slice_from(*rest, 2);
    return true;
}

/* A text in double quotes, or one that ends at a blank or at punctuation of to_tsquery. */
static struct slice take_term(struct slice *rest, struct pace *pace) {
    bool quoted = scan_take(rest, '"');
    const char *ends = quoted ? "\"" : "\" \t\n\v\f\r" SQL_TSQUERY_DELIMITERS;
    struct slice term = slice_of(rest->data, !quoted);
    while (term.len < rest->len && !strchr(ends, rest->data[term.len]) && pace_step(pace, 10))
        term.len++;
    *rest = slice_from(*rest, term.len);
    if (quoted) (void)scan_take(rest, '"');
    return term;
}

/* Terms are joined by AND unless "or" stands between them, and a minus sign negates one. */
static enum status push_web_search(struct analyzer *analyzer, struct sql_tsquery_builder *builder,
                                   struct slice rest, struct sql_error *error) {
    bool after_term = false;
    while (rest.len > 0) {
        if (is_blank(rest.data[0]) || strchr("!&|()<", rest.data[0])) {
            rest = slice_from(rest, 1);
        } else if (after_term) {
            sql_tsquery_defer(builder, take_or(&rest) ? SQL_TSQUERY_OR : SQL_TSQUERY_AND, 0);
            after_term = false;
        } else if (scan_take(&rest, '-')) {
            sql_tsquery_defer(builder, SQL_TSQUERY_NOT, 0);
        } else {
            struct sql_tsquery_node term = {.text = take_term(&rest, arena_pace(analyzer->arena))};
            TRY(push_phrase(analyzer, builder, term, error));
            after_term = true;
        }
        TRY(sql_tsquery_check(builder, analyzer->arena, error));
    }
    if (!after_term) sql_tsquery_push_stop_word(builder);
    return STATUS_OK;
}

enum status analyze_query(struct analyzer *analyzer, enum query_syntax syntax, struct slice text,
                          struct slice *out, struct sql_error *error) {
    if (syntax == QUERY_OPERATORS)
        return sql_tsquery_parse(analyzer->arena, text, push_phrase, analyzer, out, error);
    struct sql_tsquery_builder builder = {0};
    enum sql_tsquery_kind join = syntax == QUERY_PHRASE ? SQL_TSQUERY_PHRASE : SQL_TSQUERY_AND;
    enum status status =
        syntax == QUERY_WEB
            ? push_web_search(analyzer, &builder, text, error)
            : push_words(analyzer, &builder, (struct sql_tsquery_node){.text = text}, join, error);
    return sql_tsquery_end(&builder, analyzer->arena, status, out, error);
}
