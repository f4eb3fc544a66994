/* headline.c - finds the covers of the query, widens the best of them, and prints those.
 *
 * A cover is the shortest passage that begins at a given hit and satisfies the query. A hit is a
 * token that matches a leaf of the query. */
#include "headline.h"

#include "matcher.h"
#include "mem.h"
#include "pace_sort.h"
#include "scan.h"
#include "sql_datetime.h"
#include "sql_text.h"

enum { STEPS_PER_TOKEN = 20 };

struct options {
    int64_t min_words, max_words, short_word, max_fragments;
    struct slice start, stop, delimiter;
    bool highlight_all;
};

struct piece {
    struct text_token token;
    uint32_t words_before, hits_before; /* so that a passage is measured in constant time */
    bool shown;
};

/* Tokens, both included. */
struct passage {
    uint32_t first, last;
};

struct headline {
    struct arena *arena;
    struct options options;
    struct piece *pieces; /* one more than `count`, for the totals */
    uint32_t count;
    struct passage *covers;
    size_t cover_count;
};

/* ---- options --------------------------------------------------------------------------------- */

static struct slice take_until(struct slice *rest, const char *ends) {
    struct slice taken = slice_of(rest->data, 0);
    while (taken.len < rest->len && !is_blank(rest->data[taken.len]) &&
           !strchr(ends, rest->data[taken.len]))
        taken.len++;
    *rest = slice_from(*rest, taken.len);
    return taken;
}

/* In quotes of either kind, a quote is doubled. */
static bool take_value(struct arena *arena, struct slice *rest, struct slice *out) {
    uint8_t quote = scan_peek(*rest);
    if (quote != '"' && quote != '\'') {
        *out = take_until(rest, ",");
        return out->len > 0;
    }
    uint8_t *value = arena_alloc(arena, rest->len);
    *out = slice_of(value, 0);
    for (*rest = slice_from(*rest, 1); rest->len > 0; *rest = slice_from(*rest, 1)) {
        if (scan_take(rest, quote) && scan_peek(*rest) != quote) return true;
        value[out->len++] = rest->data[0];
    }
    return false;
}

static enum status set_option(struct options *options, struct slice name, struct slice value,
                              struct sql_error *error) {
    const struct {
        const char *name;
        int64_t *number;
        struct slice *text;
    } table[] = {{" MinWords ", &options->min_words, NULL},
                 {" MaxWords ", &options->max_words, NULL},
                 {" ShortWord ", &options->short_word, NULL},
                 {" MaxFragments ", &options->max_fragments, NULL},
                 {" StartSel ", NULL, &options->start},
                 {" StopSel ", NULL, &options->stop},
                 {" FragmentDelimiter ", NULL, &options->delimiter}};
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct sql_datum number;
        if (!sql_is_among(name, table[i].name)) continue;
        if (table[i].text) {
            *table[i].text = value;
            return STATUS_OK;
        }
        TRY(sql_datum_parse(NULL, NULL, SQL_TYPED(SQL_INT4), value, &number, error));
        *table[i].number = number.integer;
        return STATUS_OK;
    }
    options->highlight_all = sql_is_among(value, " 1 on true t y yes ");
    if (sql_is_among(name, " HighlightAll ")) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "unrecognized headline parameter: \"%.*s\"", (int)name.len,
                         (const char *)name.data);
}

static enum status parse_options(struct arena *arena, struct slice text, struct options *options,
                                 struct sql_error *error) {
    enum { OPTIONS_MAX_BYTES = 4096 };
    *options = (struct options){.min_words = 15,
                                .max_words = 35,
                                .short_word = 3,
                                .start = SLICE_LITERAL("<b>"),
                                .stop = SLICE_LITERAL("</b>"),
                                .delimiter = SLICE_LITERAL(" ... ")};
    if (text.len > OPTIONS_MAX_BYTES)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "headline options are too long (max %d bytes)", OPTIONS_MAX_BYTES);
    for (struct slice rest = text; (rest = scan_blanks(rest)).len > 0;) {
        if (scan_take(&rest, ',')) continue;
        struct slice name = take_until(&rest, "="), value;
        rest = scan_blanks(rest);
        bool has_value = scan_take(&rest, '=');
        rest = scan_blanks(rest);
        if (!has_value || !take_value(arena, &rest, &value))
            return sql_search_syntax_error("invalid parameter list format", text, error);
        TRY(set_option(options, name, value, error));
    }
    const char *problem = options->min_words >= options->max_words
                              ? "MinWords should be less than MaxWords"
                          : options->min_words <= 0    ? "MinWords should be positive"
                          : options->short_word < 0    ? "ShortWord should be >= 0"
                          : options->max_fragments < 0 ? "MaxFragments should be >= 0"
                                                       : NULL;
    if (!problem || options->highlight_all) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", problem);
}

/* ---- passages -------------------------------------------------------------------------------- */

static bool may_go_on(const struct headline *h) {
    return pace_step(arena_pace(h->arena), STEPS_PER_TOKEN) && !h->arena->over_budget;
}

static int64_t words_in(const struct headline *h, struct passage passage) {
    return h->pieces[passage.last + 1].words_before - h->pieces[passage.first].words_before;
}

static int64_t hits_in(const struct headline *h, struct passage passage) {
    return h->pieces[passage.last + 1].hits_before - h->pieces[passage.first].hits_before;
}

static bool is_hit(const struct headline *h, uint32_t at) {
    return hits_in(h, (struct passage){at, at}) > 0;
}

/* A passage should begin and end with a hit or with a word that is not short. */
static bool is_good_edge(const struct headline *h, uint32_t at) {
    const struct text_token *token = &h->pieces[at].token;
    bool is_word =
        (token->kind == TOKEN_WORD || token->kind == TOKEN_LITERAL) && !token->is_compound;
    return is_hit(h, at) || (is_word && (int64_t)token->text.len > h->options.short_word);
}

/* Lengthens it to so many words, but not beyond the token `limit` or into what is shown already. */
static struct passage lengthen(const struct headline *h, struct passage passage, int64_t words,
                               uint32_t limit) {
    while (passage.last < limit && words_in(h, passage) < words &&
           !h->pieces[passage.last + 1].shown && may_go_on(h))
        passage.last++;
    return passage;
}

static void show(struct headline *h, struct passage passage) {
    for (uint32_t at = passage.first; at <= passage.last && may_go_on(h); at++)
        h->pieces[at].shown = true;
}

/* ---- covers ---------------------------------------------------------------------------------- */

/* Returns the number of occurrences. Their `word` is the index of the token. */
static size_t read_document(struct headline *h, struct analyzer *analyzer, struct sql_tsquery query,
                            struct occurrence **occurrences) {
    struct piece next = {0};
    struct slice lexeme;
    size_t count = 0;
    for (; may_go_on(h) && analyzer_next(analyzer, &next.token, &lexeme); h->count++) {
        size_t before = count;
        for (uint32_t i = 0; lexeme.len > 0 && i < query.count; i++) {
            if (query.nodes[i].kind != SQL_TSQUERY_LEXEME || !leaf_matches(&query.nodes[i], lexeme))
                continue;
            ARENA_GROW(h->arena, *occurrences, count);
            (*occurrences)[count++] = (struct occurrence){h->count, i, {analyzer->position, 0}};
        }
        (void)pace_step(arena_pace(h->arena), (uint64_t)query.count * STEPS_PER_TOKEN);
        ARENA_GROW(h->arena, h->pieces, h->count);
        h->pieces[h->count] = next;
        next.words_before += next.token.kind >= TOKEN_MARKUP && !next.token.is_compound;
        next.hits_before += count > before;
    }
    ARENA_GROW(h->arena, h->pieces, h->count);
    h->pieces[h->count] = next;
    return count;
}

/* Covers have a greatest length, or the search would take quadratic time. */
static void find_covers(struct headline *h, struct analyzer *analyzer, struct sql_tsquery query) {
    struct occurrence *occurrences = NULL;
    size_t count = read_document(h, analyzer, query, &occurrences), limit = 0, last;
    if (h->arena->over_budget) return;
    struct matcher *matcher = matcher_new(h->arena, query, occurrences, count);
    int64_t tokens_per_fragment = h->options.max_words > 10 ? 10 * h->options.max_words : 100;
    int64_t fragments = h->options.max_fragments > 0 ? h->options.max_fragments : 1;
    for (size_t i = 0; i < count && may_go_on(h); i++) {
        uint32_t first = occurrences[i].word;
        if (i > 0 && occurrences[i - 1].word == first) continue;
        while (
            limit + 1 < count &&
            (limit < i || (occurrences[limit + 1].word - first) / fragments < tokens_per_fragment))
            limit++;
        if (!matcher_find_cover(matcher, i, limit, &last)) continue;
        ARENA_GROW(h->arena, h->covers, h->cover_count);
        h->covers[h->cover_count++] = (struct passage){first, occurrences[last].word};
    }
}

/* ---- one excerpt ----------------------------------------------------------------------------- */

static bool wants_more(const struct headline *h, struct passage passage, uint32_t edge) {
    int64_t words = words_in(h, passage);
    return words < h->options.max_words &&
           (words < h->options.min_words || !is_good_edge(h, edge)) && may_go_on(h);
}

/* Cuts a long cover. Extends a short one to the right, and if the document ends, to the left. */
static struct passage excerpt_of(const struct headline *h, struct passage cover) {
    struct passage passage =
        lengthen(h, (struct passage){cover.first, cover.first}, h->options.max_words, cover.last);
    if (words_in(h, passage) >= h->options.max_words) {
        while (words_in(h, passage) > h->options.min_words && !is_good_edge(h, passage.last))
            passage.last--;
        return passage;
    }
    while (passage.last + 1 < h->count && wants_more(h, passage, passage.last))
        passage.last++;
    if (words_in(h, passage) >= h->options.min_words) return passage;
    while (passage.first > 0 && wants_more(h, passage, passage.first))
        passage.first--;
    return passage;
}

/* The best has its whole cover, then the most hits, then a good end. */
static void show_best_excerpt(struct headline *h) {
    struct passage best = {0};
    int64_t best_score = -1;
    for (size_t i = 0; i < h->cover_count && may_go_on(h); i++) {
        struct passage passage = excerpt_of(h, h->covers[i]);
        int64_t score = (passage.last >= h->covers[i].last ? INT64_C(1) << 40 : 0) +
                        2 * hits_in(h, passage) + is_good_edge(h, passage.last);
        if (score <= best_score) continue;
        best = passage;
        best_score = score;
    }
    show(h, best);
}

/* ---- fragments ------------------------------------------------------------------------------- */

/* A part of a cover that begins and ends with a hit. */
struct fragment {
    struct passage passage;
    int64_t hits, words;
    int64_t number; /* decides ties */
};

static int compare_fragments(const void *a, const void *b) {
    const struct fragment *x = a, *y = b;
    int64_t order = y->hits != x->hits     ? y->hits - x->hits
                    : x->words != y->words ? x->words - y->words
                                           : x->number - y->number;
    return (order > 0) - (order < 0);
}

/* Takes a fragment of at most MaxWords from the front of a cover. */
static struct fragment take_fragment(const struct headline *h, struct passage *cover) {
    while (!is_hit(h, cover->first))
        cover->first++;
    struct passage passage = {cover->first, cover->first};
    passage = lengthen(h, passage, h->options.max_words, cover->last);
    while (!is_hit(h, passage.last))
        passage.last--;
    cover->first = passage.last + 1;
    return (struct fragment){passage, hits_in(h, passage), words_in(h, passage), 0};
}

/* Widens it to MaxWords, with at most half of the new words on its left. */
static struct passage widen(const struct headline *h, struct fragment fragment) {
    struct passage passage = fragment.passage;
    int64_t words = fragment.words + (h->options.max_words - fragment.words) / 2;
    while (passage.first > 0 && words_in(h, passage) < words &&
           !h->pieces[passage.first - 1].shown && may_go_on(h))
        passage.first--;
    while (!is_good_edge(h, passage.first))
        passage.first++;
    passage = lengthen(h, passage, h->options.max_words, h->count - 1);
    while (!is_good_edge(h, passage.last))
        passage.last--;
    return passage;
}

static bool is_any_shown(const struct headline *h, struct passage passage) {
    for (uint32_t at = passage.first; at <= passage.last && may_go_on(h); at++)
        if (h->pieces[at].shown) return true;
    return false;
}

/* The best have the most hits, then the fewest words. They do not overlap. */
static void show_best_fragments(struct headline *h) {
    struct fragment *fragments = NULL;
    size_t count = 0;
    for (size_t i = 0; i < h->cover_count; i++) {
        for (struct passage rest = h->covers[i]; rest.first <= rest.last && may_go_on(h);) {
            ARENA_GROW(h->arena, fragments, count);
            fragments[count] = take_fragment(h, &rest);
            fragments[count].number = (int64_t)count;
            count++;
        }
    }
    pace_sort(arena_pace(h->arena), fragments, count, sizeof *fragments, compare_fragments);
    int64_t wanted = h->options.max_fragments;
    for (size_t i = 0; i < count && wanted > 0 && may_go_on(h); i++) {
        if (is_any_shown(h, fragments[i].passage)) continue;
        show(h, widen(h, fragments[i]));
        wanted--;
    }
}

/* ---- printing -------------------------------------------------------------------------------- */

/* A compound is printed as its parts. */
static enum status print(const struct headline *h, struct buf *out, struct sql_error *error) {
    bool any_shown = false;
    for (uint32_t at = 0; at < h->count && may_go_on(h); at++) {
        const struct text_token *token = &h->pieces[at].token;
        if (!h->pieces[at].shown) continue;
        if (any_shown && !h->pieces[at - 1].shown) buf_append_slice(out, h->options.delimiter);
        any_shown = true;
        if (token->is_compound) continue;
        bool is_dropped = token->kind == TOKEN_TAG && !h->options.highlight_all;
        if (is_hit(h, at)) buf_append_slice(out, h->options.start);
        buf_append_slice(out, is_dropped ? SLICE_LITERAL(" ") : token->text);
        if (is_hit(h, at)) buf_append_slice(out, h->options.stop);
        TRY(sql_text_may_grow(h->arena, out, error));
    }
    return sql_arena_check(h->arena, error);
}

enum status headline_make(struct analyzer *analyzer, struct slice document, struct slice query,
                          struct slice options, struct buf *out, struct sql_error *error) {
    struct headline h = {.arena = analyzer->arena};
    TRY(parse_options(h.arena, options, &h.options, error));
    analyzer_start(analyzer, document);
    find_covers(&h, analyzer, sql_tsquery_open(h.arena, query));
    if (h.count == 0) return sql_arena_check(h.arena, error);
    if (h.options.highlight_all && h.options.max_fragments == 0)
        show(&h, (struct passage){0, h.count - 1});
    else if (h.cover_count == 0)
        show(&h, lengthen(&h, (struct passage){0, 0}, h.options.min_words, h.count - 1));
    else if (h.options.max_fragments == 0)
        show_best_excerpt(&h);
    else
        show_best_fragments(&h);
    return print(&h, out, error);
}
