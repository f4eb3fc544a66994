/* matcher.c - a query is evaluated from its leaves up, on sets of positions.
 *
 * Below a phrase operator, the value of a node is the set of positions at which its matches end.
 * NOT complements a set, AND and OR intersect and unite two, and a phrase intersects them after
 * shifting the left one. Elsewhere only two sets occur, everywhere and nowhere, and the same
 * operations are Boolean logic. */
#include "matcher.h"

#include "pace_sort.h"

enum { STEPS_PER_NODE = 20, STEPS_PER_POSITION = 5 };

struct positions {
    uint32_t *items; /* ascending; may repeat */
    uint32_t count;
    uint32_t width;  /* a match begins so many positions before its end */
    bool complement; /* the set is all positions but these */
    bool unknown;    /* a lexeme is there, but its positions were stripped */
};

struct matcher {
    struct arena *arena;
    struct sql_tsquery query;
    struct positions *values; /* by node; those of the leaves are the input */
    bool *in_phrase;
    const struct occurrence *occurrences;
    uint32_t **slots; /* by occurrence: its place among the positions of its leaf */
};

/* ---- lexemes --------------------------------------------------------------------------------- */

struct lexemes lexemes_open(struct arena *arena, struct slice vector) {
    uint32_t count = sql_tsvector_count(vector);
    struct lexemes all = {arena_alloc(arena, (count + 1) * sizeof *all.items), 0};
    struct reader reader = sql_tsvector_read(vector);
    while (all.count < count && sql_tsvector_next(&reader, &all.items[all.count]) &&
           pace_step(arena_pace(arena), STEPS_PER_NODE))
        all.count++;
    return all;
}

bool leaf_matches(const struct sql_tsquery_node *leaf, struct slice lexeme) {
    return leaf->prefix ? slice_has_prefix(lexeme, leaf->text) : slice_equal(lexeme, leaf->text);
}

bool leaf_admits_weight(const struct sql_tsquery_node *leaf, uint32_t weight) {
    return leaf->weights == 0 || leaf->weights & 1U << weight;
}

/* How many lexemes sort before the leaf's text, or else match it too. */
static uint32_t count_before(struct lexemes all, const struct sql_tsquery_node *leaf,
                             bool or_matching) {
    uint32_t low = 0, high = all.count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        struct slice text = all.items[middle].text;
        if (slice_compare(text, leaf->text) < 0 || (or_matching && leaf_matches(leaf, text)))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct lexemes lexemes_find(struct lexemes all, const struct sql_tsquery_node *leaf) {
    uint32_t first = count_before(all, leaf, false);
    return (struct lexemes){all.items + first, count_before(all, leaf, true) - first};
}

/* ---- sets of positions ----------------------------------------------------------------------- */

static bool is_empty(const struct positions *set) {
    return set->count == 0 && !set->complement && !set->unknown;
}

static bool apply(enum sql_tsquery_kind kind, bool left, bool right) {
    return kind == SQL_TSQUERY_OR ? left || right : left && right;
}

/* Skips the items that equal `position` when they are shifted. Is the position in the set? */
static bool take_position(struct positions *set, uint32_t shift, uint32_t position) {
    bool listed = false;
    for (; set->count > 0 && set->items[0] + shift == position; set->items++, set->count--)
        listed = true;
    return listed != set->complement;
}

static struct positions combine(struct arena *arena, const struct sql_tsquery_node *node,
                                struct positions left, struct positions right) {
    enum sql_tsquery_kind kind = node->kind;
    if (!apply(kind, !is_empty(&left), !is_empty(&right))) return (struct positions){0};
    if (left.unknown || right.unknown) return (struct positions){.unknown = true};
    if (is_empty(&left)) return right;
    if (is_empty(&right)) return left;
    /* The operands of AND and OR begin at the same position. */
    struct positions out = {.width = left.width > right.width ? left.width : right.width,
                            .complement = apply(kind, left.complement, right.complement)};
    if (kind == SQL_TSQUERY_PHRASE) out.width = left.width + node->distance + right.width;
    uint32_t left_shift = out.width - left.width;
    uint32_t right_shift = kind == SQL_TSQUERY_PHRASE ? 0 : out.width - right.width;
    size_t most = (size_t)left.count + right.count;
    if (most > 0) out.items = arena_alloc(arena, most * sizeof *out.items);
    while (left.count + right.count > 0 && pace_step(arena_pace(arena), STEPS_PER_POSITION)) {
        uint32_t a = left.count > 0 ? left.items[0] + left_shift : UINT32_MAX;
        uint32_t b = right.count > 0 ? right.items[0] + right_shift : UINT32_MAX;
        uint32_t position = a < b ? a : b;
        bool in_left = take_position(&left, left_shift, position);
        bool in_right = take_position(&right, right_shift, position);
        if (apply(kind, in_left, in_right) != out.complement) out.items[out.count++] = position;
    }
    return out;
}

/* ---- evaluation ------------------------------------------------------------------------------ */

static struct matcher *new_matcher(struct arena *arena, struct sql_tsquery query) {
    struct matcher *matcher = ARENA_NEW(arena, struct matcher);
    *matcher = (struct matcher){.arena = arena,
                                .query = query,
                                .values = ARENA_ARRAY(arena, struct positions, query.count + 1),
                                .in_phrase = ARENA_ARRAY(arena, bool, query.count + 1)};
    for (uint32_t i = query.count; i-- > 0;) {
        const struct sql_tsquery_node *node = &query.nodes[i];
        if (node->kind == SQL_TSQUERY_LEXEME) continue;
        matcher->in_phrase[node->left] = matcher->in_phrase[node->right] =
            matcher->in_phrase[i] || node->kind == SQL_TSQUERY_PHRASE;
    }
    return matcher;
}

/* As its parent sees it. Without positions, a lexeme matches and a phrase does not. */
static struct positions value_of(const struct matcher *matcher, uint32_t node) {
    struct positions value = matcher->values[node];
    if (matcher->in_phrase[node]) return value;
    bool is_leaf = matcher->query.nodes[node].kind == SQL_TSQUERY_LEXEME;
    return (struct positions){.complement = value.unknown ? is_leaf : !is_empty(&value)};
}

static bool evaluate(struct matcher *matcher) {
    struct arena scratch;
    arena_init_from(&scratch, matcher->arena->budget);
    uint32_t count = matcher->query.count;
    for (uint32_t i = 0; i < count && !scratch.over_budget; i++) {
        const struct sql_tsquery_node *node = &matcher->query.nodes[i];
        if (node->kind == SQL_TSQUERY_LEXEME) continue;
        struct positions value = value_of(matcher, node->right);
        if (node->kind == SQL_TSQUERY_NOT)
            value.complement = !value.complement;
        else
            value = combine(&scratch, node, value_of(matcher, node->left), value);
        matcher->values[i] = value;
    }
    matcher->arena->over_budget |= scratch.over_budget;
    arena_deinit(&scratch);
    (void)pace_step(arena_pace(matcher->arena), (uint64_t)count * STEPS_PER_NODE);
    return count > 0 && value_of(matcher, count - 1).complement;
}

static bool may_go_on(const struct arena *arena, uint64_t steps) {
    return pace_step(arena_pace(arena), steps) && !arena->over_budget;
}

static int compare_positions(const void *a, const void *b) {
    return (int)*(const uint32_t *)a - (int)*(const uint32_t *)b;
}

/* Outside a phrase, one position is enough. */
static struct positions positions_of(struct arena *arena, struct lexemes found,
                                     const struct sql_tsquery_node *leaf, bool in_phrase) {
    struct positions set = {0};
    for (uint32_t i = 0; i < found.count; i++) {
        const struct sql_lexeme *lexeme = &found.items[i];
        if (!may_go_on(arena, STEPS_PER_POSITION * (1UL + lexeme->position_count))) break;
        if (lexeme->position_count == 0) return (struct positions){.unknown = true};
        for (uint32_t p = 0; p < lexeme->position_count; p++) {
            struct sql_position position = sql_lexeme_position(lexeme, p);
            if (!leaf_admits_weight(leaf, position.weight)) continue;
            ARENA_GROW(arena, set.items, set.count);
            set.items[set.count++] = position.number;
            if (!in_phrase) return set;
        }
    }
    if (found.count > 1)
        pace_sort(arena_pace(arena), set.items, set.count, sizeof *set.items, compare_positions);
    return set;
}

bool text_matches(struct arena *arena, struct slice vector, struct slice query) {
    struct matcher *matcher = new_matcher(arena, sql_tsquery_open(arena, query));
    struct lexemes all = lexemes_open(arena, vector);
    for (uint32_t i = 0; i < matcher->query.count && may_go_on(arena, STEPS_PER_NODE); i++) {
        const struct sql_tsquery_node *node = &matcher->query.nodes[i];
        if (node->kind != SQL_TSQUERY_LEXEME) continue;
        matcher->values[i] =
            positions_of(arena, lexemes_find(all, node), node, matcher->in_phrase[i]);
    }
    return evaluate(matcher);
}

/* ---- covers ---------------------------------------------------------------------------------- */

/* Gives each leaf an array of all its positions. Its value in a window is a part of that array. */
struct matcher *matcher_new(struct arena *arena, struct sql_tsquery query,
                            const struct occurrence *occurrences, size_t count) {
    struct matcher *matcher = new_matcher(arena, query);
    matcher->occurrences = occurrences;
    matcher->slots = ARENA_ARRAY(arena, uint32_t *, count + 1);
    for (size_t i = 0; i < count; i++)
        matcher->values[occurrences[i].leaf].count++;
    for (uint32_t i = 0; i < query.count; i++)
        matcher->values[i].items = ARENA_ARRAY(arena, uint32_t, matcher->values[i].count + 1);
    for (size_t i = 0; i < count; i++) {
        matcher->slots[i] = matcher->values[occurrences[i].leaf].items++;
        *matcher->slots[i] = occurrences[i].position.number;
        pace_give_way(arena_pace(arena), STEPS_PER_POSITION);
    }
    return matcher;
}

bool matcher_find_cover(struct matcher *matcher, size_t from, size_t to, size_t *reached) {
    const struct occurrence *occurrences = matcher->occurrences;
    memset(matcher->values, 0, matcher->query.count * sizeof *matcher->values);
    for (size_t at = from, next; may_go_on(matcher->arena, STEPS_PER_POSITION); at = next) {
        struct positions *leaf = &matcher->values[occurrences[at].leaf];
        if (leaf->count++ == 0 || to < from) leaf->items = matcher->slots[at];
        next = to < from ? at - 1 : at + 1;
        *reached = at;
        if (at == to) return evaluate(matcher);
        if (occurrences[next].word != occurrences[at].word && evaluate(matcher)) return true;
    }
    return false;
}
