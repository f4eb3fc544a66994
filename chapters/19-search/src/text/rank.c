/* rank.c - see rank.h. */
#include "rank.h"

#include <math.h>

#include "matcher.h"
#include "pace_sort.h"

enum { STEPS_PER_POSITION = 30 };

struct ranking {
    struct arena *arena;
    const float *weights;
    struct lexemes lexemes;
    struct sql_tsquery query;
};

static struct ranking open_ranking(struct arena *arena, const struct rank_request *request) {
    return (struct ranking){arena, request->weights, lexemes_open(arena, request->vector),
                            sql_tsquery_open(arena, request->query)};
}

static bool may_go_on(const struct ranking *ranking, uint64_t positions) {
    return pace_step(arena_pace(ranking->arena), STEPS_PER_POSITION * (positions + 1)) &&
           !ranking->arena->over_budget;
}

/* A lexeme without positions counts as one word at the end of the document. */
static uint32_t word_count(const struct sql_lexeme *lexeme) {
    return lexeme->position_count > 0 ? lexeme->position_count : 1;
}

static struct sql_position word_at(const struct sql_lexeme *lexeme, uint32_t index) {
    return lexeme->position_count > 0 ? sql_lexeme_position(lexeme, index)
                                      : (struct sql_position){SQL_POSITION_MAX, 0};
}

static double document_length(struct lexemes lexemes) {
    uint32_t length = 0;
    for (uint32_t i = 0; i < lexemes.count; i++)
        length += word_count(&lexemes.items[i]);
    return length;
}

/* ---- ts_rank --------------------------------------------------------------------------------- */

static int compare_leaves(const void *a, const void *b) {
    const struct sql_tsquery_node *x = a, *y = b;
    return slice_compare(x->text, y->text);
}

/* Replaces the query by its leaves, in order and with each text once. */
static void keep_distinct_leaves(struct ranking *ranking) {
    struct sql_tsquery_node *nodes = ranking->query.nodes;
    uint32_t leaves = 0, kept = 0;
    for (uint32_t i = ranking->query.count; i-- > 0;)
        leaves += nodes[i].kind == SQL_TSQUERY_LEXEME;
    struct sql_tsquery_node *sorted = ARENA_ARRAY(ranking->arena, struct sql_tsquery_node, leaves);
    for (uint32_t i = ranking->query.count; i-- > 0;)
        if (nodes[i].kind == SQL_TSQUERY_LEXEME) sorted[kept++] = nodes[i];
    pace_sort(arena_pace(ranking->arena), sorted, leaves, sizeof *sorted, compare_leaves);
    ranking->query.count = 0;
    for (uint32_t i = 0; i < leaves; i++)
        if (i == 0 || compare_leaves(&sorted[i - 1], &sorted[i]) != 0)
            nodes[ranking->query.count++] = sorted[i];
}

/* The nth occurrence counts 1/n² of its weight, but the heaviest counts in full. The sum of that
 * series, π²/6, scales the result. */
static double frequency_score(const struct ranking *ranking, const struct sql_lexeme *lexeme) {
    const double series_sum = 1.64493406685;
    float sum = 0, heaviest = -1, heaviest_share = 0;
    for (uint32_t n = 1; n <= word_count(lexeme); n++) {
        float weight = ranking->weights[word_at(lexeme, n - 1).weight];
        float share = weight / (float)(n * n);
        sum += share;
        if (weight <= heaviest) continue;
        heaviest = weight;
        heaviest_share = share;
    }
    return (heaviest + sum - heaviest_share) / series_sum;
}

static float rank_alternatives(const struct ranking *ranking) {
    float rank = 0;
    for (uint32_t i = 0; i < ranking->query.count; i++) {
        struct lexemes found = lexemes_find(ranking->lexemes, &ranking->query.nodes[i]);
        for (uint32_t f = 0; f < found.count && may_go_on(ranking, word_count(&found.items[f]));
             f++)
            rank = (float)(rank + frequency_score(ranking, &found.items[f]));
    }
    return rank / (float)ranking->query.count;
}

static float nearness(uint32_t distance) {
    enum { FAR = 100 };
    if (distance == 0 || distance > FAR) return 1e-30F;
    return (float)(1 / (1.005 + 0.05 * exp(distance / 1.5 - 2)));
}

/* Every pair of occurrences is evidence, combined like independent probabilities. `rank` is
 * negative before the first. */
static float add_pairs(const struct ranking *ranking, const struct sql_lexeme *a,
                       const struct sql_lexeme *b, float rank) {
    for (uint32_t i = 0; i < word_count(a) && may_go_on(ranking, word_count(b)); i++) {
        for (uint32_t j = 0; j < word_count(b); j++) {
            struct sql_position x = word_at(a, i), y = word_at(b, j);
            uint32_t distance = x.number > y.number ? x.number - y.number : y.number - x.number;
            if (distance == 0 && a->position_count > 0 && b->position_count > 0) continue;
            float evidence =
                sqrtf(ranking->weights[x.weight] * ranking->weights[y.weight] * nearness(distance));
            rank = rank < 0 ? evidence : (float)(1 - (1.0 - rank) * (1.0 - evidence));
        }
    }
    return rank;
}

/* Pairs each lexeme with the last one of every earlier leaf. */
static float rank_conjunction(const struct ranking *ranking) {
    struct sql_lexeme *earlier =
        ARENA_ARRAY(ranking->arena, struct sql_lexeme, ranking->query.count);
    uint32_t earlier_count = 0;
    float rank = -1;
    for (uint32_t i = 0; i < ranking->query.count; i++) {
        struct lexemes found = lexemes_find(ranking->lexemes, &ranking->query.nodes[i]);
        for (uint32_t f = 0; f < found.count && may_go_on(ranking, 0); f++)
            for (uint32_t e = 0; e < earlier_count; e++)
                rank = add_pairs(ranking, &found.items[f], &earlier[e], rank);
        if (found.count > 0) earlier[earlier_count++] = found.items[found.count - 1];
    }
    return rank < 0 ? 1e-20F : rank;
}

float rank_by_frequency(struct arena *arena, const struct rank_request *request) {
    struct ranking ranking = open_ranking(arena, request);
    if (ranking.lexemes.count == 0 || ranking.query.count == 0) return 0;
    enum sql_tsquery_kind root = ranking.query.nodes[ranking.query.count - 1].kind;
    keep_distinct_leaves(&ranking);
    bool needs_all = root == SQL_TSQUERY_AND || root == SQL_TSQUERY_PHRASE;
    float rank = needs_all && ranking.query.count > 1 ? rank_conjunction(&ranking)
                                                      : rank_alternatives(&ranking);
    double length = document_length(ranking.lexemes), lexemes = ranking.lexemes.count;
    if (request->normalization & RANK_BY_LOG_LENGTH) rank = (float)(rank / log2(length + 1));
    if (request->normalization & RANK_BY_LENGTH) rank /= (float)length;
    if (request->normalization & RANK_BY_LEXEMES) rank /= (float)lexemes;
    if (request->normalization & RANK_BY_LOG_LEXEMES) rank = (float)(rank / log2(lexemes + 1));
    if (request->normalization & RANK_BY_ITSELF_PLUS_ONE) rank /= rank + 1;
    return rank;
}

/* ---- ts_rank_cd ------------------------------------------------------------------------------ */

struct occurrences {
    struct occurrence *items;
    size_t count;
};

static int compare_occurrences(const void *a, const void *b) {
    const struct occurrence *x = a, *y = b;
    int order = (int)x->position.number - (int)y->position.number;
    if (order == 0) order = (int)x->position.weight - (int)y->position.weight;
    return order != 0 ? order : (int)x->word - (int)y->word;
}

/* `word` is the index of the lexeme. */
static void add_occurrences(const struct ranking *ranking, uint32_t leaf, struct occurrences *all) {
    const struct sql_tsquery_node *node = &ranking->query.nodes[leaf];
    struct lexemes found = lexemes_find(ranking->lexemes, node);
    for (const struct sql_lexeme *lexeme = found.items;
         lexeme < found.items + found.count && may_go_on(ranking, lexeme->position_count);
         lexeme++) {
        for (uint32_t p = 0; p < lexeme->position_count; p++) {
            struct sql_position position = sql_lexeme_position(lexeme, p);
            if (!leaf_admits_weight(node, position.weight)) continue;
            ARENA_GROW(ranking->arena, all->items, all->count);
            all->items[all->count++] =
                (struct occurrence){(uint32_t)(lexeme - ranking->lexemes.items), leaf, position};
        }
    }
}

/* Numbers the matching words consecutively. */
static struct occurrences find_occurrences(const struct ranking *ranking) {
    struct occurrences all = {0};
    for (uint32_t i = 0; i < ranking->query.count; i++)
        if (ranking->query.nodes[i].kind == SQL_TSQUERY_LEXEME) add_occurrences(ranking, i, &all);
    if (ranking->arena->over_budget) return (struct occurrences){0};
    pace_sort(arena_pace(ranking->arena), all.items, all.count, sizeof *all.items,
              compare_occurrences);
    uint32_t word = 0;
    for (size_t i = 0; i < all.count && may_go_on(ranking, 0); i++) {
        bool ends_word =
            i + 1 == all.count || compare_occurrences(&all.items[i], &all.items[i + 1]);
        all.items[i].word = word;
        word += ends_word;
    }
    return all;
}

/* The harmonic mean of the matching words' weights, less for every other word among them. */
static double cover_score(const struct ranking *ranking, const struct occurrence *first,
                          const struct occurrence *last) {
    double inverse_sum = 0;
    for (const struct occurrence *at = first; at <= last; at++)
        if (at == first || at->word != at[-1].word)
            inverse_sum += 1.0 / ranking->weights[at->position.weight];
    uint32_t gaps = last->word - first->word, span = last->position.number - first->position.number;
    uint32_t others = span >= gaps ? span - gaps : gaps / 2; /* words may share a position */
    return (gaps + 1) / inverse_sum / (others + 1);
}

float rank_by_covers(struct arena *arena, const struct rank_request *request) {
    struct ranking ranking = open_ranking(arena, request);
    struct occurrences all = find_occurrences(&ranking);
    if (all.count == 0) return 0;
    struct matcher *matcher = matcher_new(arena, ranking.query, all.items, all.count);
    double rank = 0, covers = 0, previous_middle = 0, inverse_distances = 0;
    size_t from = 0, first, last;
    while (from < all.count && matcher_find_cover(matcher, from, all.count - 1, &last) &&
           matcher_find_cover(matcher, last, from, &first)) {
        rank += cover_score(&ranking, &all.items[first], &all.items[last]);
        double middle = (all.items[first].position.number + all.items[last].position.number) / 2.0;
        if (covers++ > 0 && middle > previous_middle)
            inverse_distances += 1 / (middle - previous_middle);
        previous_middle = middle;
        for (from = first; from < all.count && all.items[from].word == all.items[first].word;)
            from++;
    }
    double length = document_length(ranking.lexemes), lexemes = ranking.lexemes.count;
    if (request->normalization & RANK_BY_LOG_LENGTH) rank /= log(length + 1);
    if (request->normalization & RANK_BY_LENGTH) rank /= length;
    if (request->normalization & RANK_BY_COVER_DISTANCE && inverse_distances > 0)
        rank /= covers / inverse_distances;
    if (request->normalization & RANK_BY_LEXEMES) rank /= lexemes;
    if (request->normalization & RANK_BY_LOG_LEXEMES) rank /= log2(lexemes + 1);
    if (request->normalization & RANK_BY_ITSELF_PLUS_ONE) rank /= rank + 1;
    return (float)rank;
}
